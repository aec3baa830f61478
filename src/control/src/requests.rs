//! Requests: all that commands can ask of a node, by area.
//!
//! On the socket, a request is one flat JSON object. Its member `ask` names the request, and begins
//! with the name of the area. Each action has one request, under a name that the last release knows too.

use serde::de::Error as _;
use serde::{Deserialize, Deserializer, Serialize};
use serde_json::Value;
use sojourn_base::config::{Member, SettingValues, SettingsProblem};
use sojourn_base::error::Error;
use sojourn_identity::PeopleFilter;
use sojourn_identity::activity::ActivityQuery;

use super::protocol::{
    AppChange, AppRegistration, AppSelection, Expiry, GroupRequest, GuestLinkRequest, ImportExtent,
    ImportSourcesChange, KeyImportChunk, KeyRequest, Password, SecretRotation, SettingsRequest,
    SourceQueue, TokenAddRequest, UserAddRequest, UserEdit, UserImportChunk, UserRole,
};

#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[serde(untagged)]
pub enum ControlRequest {
    Node(NodeRequest),
    User(UserRequest),
    Session(SessionRequest),
    App(AppRequest),
    Token(TokenRequest),
    Cluster(ClusterRequest),
    Settings(SettingsRequest),
    Group(GroupRequest),
    Activity(ActivityRequest),
    Certificate(CertificateRequest),
    Ldap(LdapRequest),
}

/// `untagged` would not tell what is wrong with a request, nor that its name is unknown.
impl<'de> Deserialize<'de> for ControlRequest {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let request = Value::deserialize(deserializer)?;
        let name = request.get("ask").and_then(Value::as_str);
        let name = name.ok_or_else(|| D::Error::missing_field("ask"))?;
        let area = name.split('_').next().unwrap_or(name);
        let parsed = match area {
            "user" | "has" => UserRequest::deserialize(request).map(Self::User),
            "session" => SessionRequest::deserialize(request).map(Self::Session),
            "app" | "open" => AppRequest::deserialize(request).map(Self::App),
            "token" => TokenRequest::deserialize(request).map(Self::Token),
            "cluster" => ClusterRequest::deserialize(request).map(Self::Cluster),
            "settings" => SettingsRequest::deserialize(request).map(Self::Settings),
            "group" => GroupRequest::deserialize(request).map(Self::Group),
            "activity" => ActivityRequest::deserialize(request).map(Self::Activity),
            "certificate" => CertificateRequest::deserialize(request).map(Self::Certificate),
            "ldap" => LdapRequest::deserialize(request).map(Self::Ldap),
            // refuses what nobody knows
            _ => NodeRequest::deserialize(request).map(Self::Node),
        };
        parsed.map_err(D::Error::custom)
    }
}

/// What concerns the node that answers, or all of its data.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "ask")]
pub enum NodeRequest {
    /// Whether the node is ready. Response: `Health`.
    #[serde(rename = "health")]
    Health,
    /// Version, ids and counts. Response: `Status`.
    #[serde(rename = "status")]
    Status,
    /// The requests of `sojourn doctor` that reached the forward-auth endpoint. Response:
    /// `Sightings`.
    #[serde(rename = "doctor_seen")]
    DoctorSeen { nonce: String },
    /// Begins to watch for an app's first write to the keys of an import. Response: `Done`.
    #[serde(rename = "begin_move")]
    BeginMove(ImportExtent),
    /// Imports keys of another Redis server. Response: `Moved`.
    #[serde(rename = "move_keys")]
    MoveKeys(KeyImportChunk),
    /// Response: `MoveState`.
    #[serde(rename = "move_state")]
    MoveState(ImportExtent),
    /// What imports have left in the namespace of an app, or in the unnamed keyspace. Response: `EarlierImports`.
    #[serde(rename = "earlier_imports")]
    EarlierImports { app: Option<String> },
    /// Response: `ImportedKeys`.
    #[serde(rename = "imported_keys")]
    ImportedKeys {
        app: Option<String>,
        db: u8,
        cursor: u64,
    },
    /// Records from which servers the imported keys are. Response: `Done`.
    #[serde(rename = "change_import_sources")]
    ChangeImportSources {
        app: Option<String>,
        change: ImportSourcesChange,
    },
    /// How many elements of a queue in another Redis server are missing here. Response: `Keys`.
    #[serde(rename = "missing_elements")]
    MissingElements(SourceQueue),
    /// Ends a move from Redis. Response: `Keys`, with the number of removed records.
    #[serde(rename = "finish_import")]
    FinishImport(ImportExtent),
    /// Admits imports after the end of a move. Response: `Done`.
    #[serde(rename = "resume_import")]
    ResumeImport(ImportExtent),
    /// Begins the export of an app's keys on this connection. Response: `Exported`.
    #[serde(rename = "export_keys")]
    ExportKeys { app: String },
    /// Response: `Exported`.
    #[serde(rename = "continue_export")]
    ContinueExport,
    /// A copy of the whole state. Response: a file, then `Done`.
    #[serde(rename = "backup")]
    Backup(BackupScope),
    /// The public keys in this node's `backup.recipients`. Response: `BackupRecipients`.
    #[serde(rename = "backup_recipients")]
    BackupRecipients,
    /// Makes the next backup by schedule now, on this node. Response: `BackupMade`.
    #[serde(rename = "make_backup")]
    MakeBackup,
}

/// What a backup contains.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum BackupScope {
    /// Everything that the cluster acknowledged before the request.
    Cluster,
    /// What this node has, even if no leader answers.
    Node,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "ask")]
pub enum UserRequest {
    /// Creates an approved and verified account. Response: `UserAdded`, with a
    /// link if no password is given.
    #[serde(rename = "user_add_with_groups")]
    Add(UserAddRequest),
    /// A page of the accounts that a filter selects, by email address, after this cursor. Response: `Users`.
    #[serde(rename = "user_find")]
    List {
        filter: PeopleFilter,
        after: Option<String>,
    },
    /// One account with its factors. Response: `User`.
    #[serde(rename = "user_show")]
    Show {
        email: String,
        /// Whether to search the audit log for its open apps.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        with_open_apps: bool,
    },
    /// Blocks every sign-in and ends the sessions. Response: `User`.
    /// For an address that is only invited, it withdraws the invitation, and the response is `Done`.
    #[serde(rename = "user_disable")]
    Disable { email: String },
    /// Allows sign-in again. Response: `User`.
    #[serde(rename = "user_enable")]
    Enable { email: String },
    /// Deletes the account and ends its sessions. Response: `Done`.
    #[serde(rename = "user_delete")]
    Delete { email: String },
    /// Replaces the password and ends the sessions. Response: `Done`.
    #[serde(rename = "user_set_password")]
    SetPassword { email: String, password: Password },
    /// Creates a one-time link that sets the password. If the account does not exist and there is
    /// no admin, the link makes the first admin. Response: `Link`.
    #[serde(rename = "user_link")]
    Link { email: String },
    /// Mails a link that sets a new password, and waits for the mail server. Response:
    /// `Mail`.
    #[serde(rename = "user_mail_link")]
    MailLink { email: String },
    /// Lets the user pass forward-auth; optionally confirms the e-mail address. Response:
    /// `User`.
    #[serde(rename = "user_approve")]
    Approve { email: String, email_verified: bool },
    /// Grants or revokes the admin role. Response: `User`.
    #[serde(rename = "user_admin")]
    Admin { email: String, admin: bool },
    /// Replaces the user's role, also that of an admin. Response: `User`.
    #[serde(rename = "user_role")]
    Role {
        email: String,
        role: Option<UserRole>,
    },
    /// Whether any admin can sign in. Response: `HasAdmin`.
    #[serde(rename = "has_admin")]
    HasAdmin,
    /// Replaces the user's groups. Response: `User`.
    #[serde(rename = "user_groups")]
    Groups { email: String, groups: Vec<String> },
    /// Removes all passkeys, authenticator apps and recovery codes, and revokes the sessions, keys and
    /// tokens. Response: `User`.
    #[serde(rename = "user_reset_factors")]
    ResetFactors {
        email: String,
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        keeps_tokens: bool,
    },
    /// Invites someone to create an approved account. Earlier invitations for the address end,
    /// and it keeps the terms that it does not name. Response: `Invited`.
    #[serde(rename = "user_invite_with_groups")]
    Invite {
        email: String,
        admin: bool,
        expiry: Expiry,
        /// A tag or a name; may be empty.
        language: String,
        groups: Vec<String>,
        /// Whether `Never` was given. Otherwise it keeps the date of an earlier invitation.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        is_permanent: bool,
    },
    /// Ends all invitations for an address, which may be named by the id of one of them. Response:
    /// `Done`.
    #[serde(rename = "user_withdraw_invitation")]
    WithdrawInvitation { email: String },
    /// A page of the invitations that can still be used, by e-mail address, after this cursor.
    /// Response: `Invitations`.
    #[serde(rename = "user_invitations")]
    Invitations { after: Option<String> },
    /// Adds or changes the accounts of a chunk of a file. Response: `Imported`.
    #[serde(rename = "user_import_unverified_rows")]
    Import(UserImportChunk),
    /// Changes some fields of an account. Response: `User`.
    #[serde(rename = "user_edit")]
    Edit { email: String, edit: UserEdit },
    /// The attributes that accounts can have. Response: `Attributes`.
    #[serde(rename = "user_attributes")]
    Attributes,
}

impl UserRequest {
    /// A page of all accounts.
    pub fn list_all(after: Option<String>) -> Self {
        let filter = PeopleFilter::default();
        Self::List { filter, after }
    }

    /// An invitation that names no further terms.
    pub fn invite(email: String, admin: bool) -> Self {
        Self::Invite {
            email,
            admin,
            expiry: Expiry::Never,
            language: String::new(),
            groups: Vec::new(),
            is_permanent: false,
        }
    }
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "ask")]
pub enum SessionRequest {
    /// A page of live sessions, of one user or of all. Response: `Sessions`.
    #[serde(rename = "session_list")]
    List {
        user: Option<String>,
        after: Option<String>,
    },
    /// One session, by id or handle. Response: `Session`.
    #[serde(rename = "session_show")]
    Show { id: String },
    /// Ends one session, by id or handle. Response: `Ended`.
    #[serde(rename = "session_revoke")]
    Revoke { id: String },
    /// Ends all sessions of a user. Response: `Ended`.
    #[serde(rename = "session_revoke_user")]
    RevokeUser { email: String },
    /// Like `List`, for one app and with its own ID of a user.
    #[serde(rename = "session_list_app")]
    ListOfApp {
        app: String,
        user: Option<String>,
        after: Option<String>,
    },
    /// Revokes the sessions of a user in one app. Response: `Ended`.
    #[serde(rename = "session_revoke_app_user")]
    RevokeAppUser { app: String, user: String },
    /// Revokes all sessions of one app. Response: `Ended`.
    #[serde(rename = "session_revoke_app")]
    RevokeApp { app: String },
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "ask")]
pub enum AppRequest {
    /// The apps that have a record, with what they use. Response: `Apps`.
    #[serde(rename = "app_list")]
    List,
    /// Removes an app. Response: `SettingsChanged`.
    #[serde(rename = "app_remove_with_findings")]
    Remove { name: String },
    /// Makes an app admit nobody, or opens it again. Response: `SettingsChanged`.
    #[serde(rename = "app_set_closed")]
    SetClosed { name: String, is_closed: bool },
    /// Replaces an app's password, or adds a second client secret. Response:
    /// `AppSecret`.
    #[serde(rename = "app_rotate")]
    Rotate { name: String },
    /// Adds a second password or client secret, which is random without `secret`. Response: `AppSecret`.
    #[serde(rename = "app_rotate_with_overlap")]
    RotateWithOverlap {
        name: String,
        secret: Option<Password>,
    },
    /// Ends a rotation: the new password or client secret remains, or with `undo` the previous one.
    /// Response: `Done`.
    #[serde(rename = "app_rotate_end")]
    RotateEnd { name: String, undo: bool },
    /// Like `Rotate`, with a password or client secret that the operator has chosen. Response: `AppSecret`.
    #[serde(rename = "app_rotate_to")]
    RotateTo { name: String, secret: Password },
    /// Replaces the secret that signs an app's webhooks. Response: `AppChanged`.
    #[serde(rename = "app_rotate_webhook")]
    RotateWebhook { name: String, step: SecretRotation },
    /// The Redis clients on all nodes that connect without credentials. Response:
    /// `OpenClients`.
    #[serde(rename = "open_clients")]
    OpenClients,
    /// Apps as the settings have them, also those behind a proxy. Response: `AppViews`.
    ///
    /// A node of the last release ignores the selection, and sends all apps.
    #[serde(rename = "app_show_all")]
    Show {
        #[serde(default)]
        selection: AppSelection,
    },
    /// The upstreams of an app on the nodes that have applied this log index. Response: `Upstreams`.
    #[serde(rename = "app_upstreams")]
    Upstreams { name: String, applied_min: u64 },
    /// Adds or changes an app in the settings. Response: `AppChanged`.
    #[serde(rename = "app_change_with_options")]
    Change(AppChange),
    /// The URL that identifies Sojourn in OpenID Connect. Response: `Issuer`.
    #[serde(rename = "app_issuer")]
    Issuer,
    /// Probes the upstreams that this change would give an app, and changes nothing. Response: `Preflight`.
    #[serde(rename = "app_preflight")]
    Preflight(AppChange),
    /// What keeps an app from connecting to the Redis port of this node. Response: `Findings`.
    #[serde(rename = "app_check_redis_port")]
    CheckRedisPort { name: String },
    /// Asks all nodes whether an app uses its password. Response: `RedisUse`.
    #[serde(rename = "app_redis_use")]
    RedisUse { name: String },
    /// Counts the keys of an app, or those that a removed one has left in its namespace. Response: `Keys`.
    #[serde(rename = "app_count_keys")]
    CountKeys { name: String },
    /// Deletes the keys that a removed app has left in its namespace. Response: `DeletedKeys`.
    #[serde(rename = "app_delete_keys")]
    DeleteKeys { name: String },
    /// Who is signed in to an OIDC app whose rules refuse them. Response: `SignOuts`.
    #[serde(rename = "app_pending_sign_outs")]
    PendingSignOuts,
    /// Signs them out of one app now, also if that waits for a confirmation. Response: `SignOuts`.
    #[serde(rename = "app_sign_out_refused")]
    SignOutRefused { name: String },
}

impl AppRequest {
    /// The change that adds this app. Without `secret`, the node creates one if the app needs it.
    ///
    /// # Errors
    /// `BadRequest` if a value cannot be entered.
    pub fn register(new: AppRegistration, secret: Option<Password>) -> Result<Self, Error> {
        let refuse = |problem: SettingsProblem| Error::BadRequest(problem.to_string().into());
        let mut values = new.to_values().map_err(refuse)?;
        if let Some(Password(secret)) = secret {
            let key = Member::AppSecret.of(&new.name);
            values.enter(key, secret.into()).map_err(refuse)?;
        }
        Ok(Self::Change(AppChange {
            name: new.name,
            is_new: Some(true),
            values,
            ..AppChange::default()
        }))
    }
}

/// Requests about personal access tokens, keys and guest links.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "ask")]
pub enum TokenRequest {
    /// Creates a token. Response: `TokenAdded`.
    #[serde(rename = "token_add")]
    Add(TokenAddRequest),
    /// The tokens of a user. Response: `Tokens`.
    #[serde(rename = "token_list")]
    List { email: String },
    /// A page of all users' tokens, by id, after this cursor. Response: `AllTokens`.
    #[serde(rename = "token_list_all")]
    ListAll { after: Option<String> },
    /// Revokes a token. Response: `Done`.
    #[serde(rename = "token_remove")]
    Remove { id: String },
    /// Creates a key. Response: `TokenAdded`.
    #[serde(rename = "token_add_key")]
    AddKey { email: String, key: KeyRequest },
    /// Creates a guest link. Response: `TokenAdded`, with the link as the secret.
    #[serde(rename = "token_add_guest_link")]
    AddGuestLink {
        email: String,
        link: GuestLinkRequest,
    },
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "ask")]
pub enum ClusterRequest {
    /// The nodes of the cluster. Response: `Cluster`.
    #[serde(rename = "cluster_status")]
    Status,
    /// Whether all is well in the cluster. Response: `ClusterReport`.
    #[serde(rename = "cluster_report")]
    Report,
    /// The nodes that lack the latest writes, and may serve all the same. Response: `StaleNodes`.
    #[serde(rename = "cluster_stale_nodes")]
    StaleNodes,
    /// Creates a join token for this many nodes. Response: `Token`.
    #[serde(rename = "cluster_token")]
    Token { uses: u32, ttl_ms: u64 },
    /// Shows or replaces the token of connectors. Response: `Token`, the one that is valid afterwards.
    #[serde(rename = "cluster_connector_token")]
    ConnectorToken { step: ConnectorTokenStep },
    /// Makes a learner a voter. Response: `Done`.
    #[serde(rename = "cluster_promote")]
    Promote { id: u64 },
    /// Removes a node from the cluster. Response: `Done`.
    #[serde(rename = "cluster_remove")]
    Remove { id: u64 },
    /// Removes the node with this name or id, and withdraws what it held. Response: `Stolen`.
    #[serde(rename = "cluster_remove_stolen")]
    RemoveStolen { node: String, is_unlisted: bool },
    /// Transfers the leadership to this voter. Response: `Done`.
    #[serde(rename = "cluster_transfer")]
    Transfer { id: u64 },
    /// Removes the node that receives this request, which then stops. Response:
    /// `Done`.
    #[serde(rename = "cluster_leave")]
    Leave,
    /// Rotates the cluster's secret. Response: `Rotated`.
    #[serde(rename = "cluster_rotate_secret")]
    RotateSecret,
    /// Replaces the keys that sign tokens. Response: `Done`.
    #[serde(rename = "cluster_rotate_signing_keys")]
    RotateSigningKeys,
    /// Raises the format that the cluster writes; with `check`, only reports it. Response:
    /// `Upgrade`.
    #[serde(rename = "cluster_upgrade")]
    Upgrade { check: bool },
    /// Lets a restored copy act outside the cluster. Response: `Done`.
    #[serde(rename = "cluster_activate")]
    Activate,
    /// Accepts that backups have stopped, or are no longer copied. Response: `Done`.
    #[serde(rename = "cluster_acknowledge_backups")]
    AcknowledgeBackups,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ConnectorTokenStep {
    /// Creates a token only if there is none.
    Show,
    /// Creates a new one, and revokes all others.
    Replace,
    /// Creates a new one. The previous one stays valid until `Finish`.
    Overlap,
    Finish,
}

/// Requests about the audit log.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "ask")]
pub enum ActivityRequest {
    /// A page of events. Response: `Activity`.
    #[serde(rename = "activity_search")]
    Search(Box<ActivityQuery>),
    /// Removes what the events say about a deleted person. Response: `Done`.
    #[serde(rename = "activity_forget")]
    Forget { user: String },
}

/// Requests about the certificates that the cluster obtains by ACME.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "ask")]
pub enum CertificateRequest {
    /// All hosts. Response: `Certificates`.
    #[serde(rename = "certificate_list")]
    List,
    /// Starts an order, and does not wait for its result. Response: `Done`.
    #[serde(rename = "certificate_renew")]
    Renew { host: String },
}

/// Requests about the LDAP directory. Response: `Ldap`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "ask")]
pub enum LdapRequest {
    #[serde(rename = "ldap_sync")]
    Sync { is_confirmed: bool },
    /// Writes nothing. Without the values of a file, it uses the cluster's settings.
    #[serde(rename = "ldap_preview")]
    Preview { file: Option<SettingValues> },
    /// Links the accounts with these email addresses or user names.
    #[serde(rename = "ldap_link")]
    Link { emails: Vec<String> },
    /// Keeps these unlinked accounts, although their entries are disabled or gone.
    #[serde(rename = "ldap_keep")]
    Keep { emails: Vec<String> },
}

/// Lets callers pass a request of an area.
macro_rules! areas {
    ($($area:ident($request:ty))*) => {$(
        impl From<$request> for ControlRequest {
            fn from(request: $request) -> Self {
                Self::$area(request)
            }
        }
    )*};
}

areas! {
    Node(NodeRequest)
    User(UserRequest)
    Session(SessionRequest)
    App(AppRequest)
    Token(TokenRequest)
    Cluster(ClusterRequest)
    Settings(SettingsRequest)
    Group(GroupRequest)
    Activity(ActivityRequest)
    Certificate(CertificateRequest)
    Ldap(LdapRequest)
}
