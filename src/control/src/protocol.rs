//! Protocol: how a node answers at the control socket, as JSON. `requests` has what it answers.
//!
//! Both sides are usually the same version of this program. Unknown fields are ignored and new ones
//! have a default, so that neighbouring versions work together. `failure` recognizes that a node
//! is older than a request. Passwords of people travel only towards the node. Types that contain
//! secrets hide them from `Debug`.

use std::fmt;

use serde::{Deserialize, Serialize};
pub use sojourn_base::locale::Locale;
pub use sojourn_certificates::{CertificateHealth, CertificateView};
pub use sojourn_identity::SignOuts;
pub use sojourn_identity::activity::{ActivityPage, ActivityQuery, ActivityView, CSV_HEADER};
pub use sojourn_identity::apps::OauthDetails;
pub use sojourn_identity::keys::{GuestLinkRequest, KeyRequest};
pub use sojourn_identity::ldap::{LdapAction, LdapReport};
pub use sojourn_identity::settings::{
    AccessChange, AccessCheck, AccessQuestion, AccessReason, AppChange, AppSelection, AppView,
    AskedCredential, ChangedApp, ChosenFile, Enforcer, FindingKind, GroupChange, GroupView,
    OptionsEdit, RuleView, SecretRotation, SettingView, SettingsChange, SettingsEdit,
    SettingsFinding, SettingsView, ValueChange, WebhookView, membership_edit,
};
pub use sojourn_identity::{
    AccountImportReport, AccountView, AppDetails, AppRegistration, Attributes, ChangeWay, Expiry,
    FactorType, FactorView, ImportOptions, ImportRow, ImportedAccount, Invitation, Invite,
    IssuedToken, LanguageEdit, LiveSession, MailDelivery, OneTimeLink, OneTimeLinkPurpose,
    OpenInvitation, OwnedToken, PeopleFilter, PeopleView, Profile, RejectedRow, RevokedSessions,
    Role as UserRole, RoleFilter, RowResult, Since, TokenDetails, TokenKind, UserEdit,
    find_prefix_len, is_in_family_first_script, parse_expiry,
};
pub use sojourn_passwords::{ExportedHash, HASH_SCHEMES};
pub use sojourn_redis::keyspace::export::ExportPage;
pub use sojourn_redis::keyspace::import::messages::{
    Base64Bytes, EarlierImports, ImportExtent, ImportSource, ImportSourcesChange, ImportedEntry,
    ImportedKey, ImportedKeysPage, ImportedStream, ImportedValue, KeyImportChunk, KeyImportResult,
    KeyRole, MoveState, MovedKey, OverwriteCondition, SourceQueue, StreamId,
};
pub use sojourn_redis::resp::has_command;
pub use sojourn_store::replicated_log::{
    RotationProgress, UpgradeBlock, UpgradeStatus, describe_member,
};

pub use super::app_messages::{RedisUse, TokenAddRequest, UnauthenticatedRedisClient};
pub use super::cluster_messages::{
    BackupFailure, BackupStatus, CertificateValidity, ClusterFinding, ClusterNodeDetails,
    ClusterReport, ConnectorDetails, FinishedBackup, MAJORITY_LOST, NodeResources, Role,
    StolenReport, UpgradeReport,
};
pub use super::failure::{ControlFailure, FailureKind};
pub use super::requests::{
    ActivityRequest, AppRequest, BackupScope, CertificateRequest, ClusterRequest,
    ConnectorTokenStep, ControlRequest, LdapRequest, NodeRequest, SessionRequest, TokenRequest,
    UserRequest,
};
pub use super::response_line::ResponseLine;
pub use super::settings_messages::{GroupRequest, SettingsRequest};
pub use super::upstream_messages::{
    PreflightReport, UpstreamOnNode, UpstreamReport, UpstreamState,
};

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct UserAddRequest {
    /// E-mail address, not yet normalized.
    pub email: String,
    #[serde(flatten)]
    pub profile: Profile,
    pub admin: bool,
    /// If absent, the response contains a link that sets it.
    pub password: Option<Password>,
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub username: String,
    #[serde(default, skip_serializing_if = "Attributes::is_empty")]
    pub attributes: Attributes,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub groups: Vec<String>,
}

/// A password, or another secret that is shown once. Hidden from `Debug`.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Password(pub String);

impl fmt::Debug for Password {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Password")
    }
}

/// Some rows of a file with accounts. All chunks of a file travel over one connection.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct UserImportChunk {
    pub options: ImportOptions,
    pub rows: Vec<ImportRow>,
}

/// An attribute that the node's settings define.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct DefinedAttribute {
    pub name: String,
    pub label: String,
    /// The header in which proxies receive it; empty: none.
    pub header: String,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ControlResponse {
    /// Success without details.
    Done,
    Health(Health),
    Status(NodeStatus),
    User(AccountView),
    UserAdded(AddedUser),
    /// A page of accounts; `next` is the cursor of the page after it.
    Users {
        users: Vec<AccountView>,
        next: Option<String>,
    },
    Link(OneTimeLink),
    Invited(Invitation),
    /// A page of invitations; `next` is the cursor of the page after it.
    Invitations {
        invitations: Vec<OpenInvitation>,
        next: Option<String>,
    },
    /// What became of a mail.
    Mail(MailDelivery),
    /// Whether any admin can sign in.
    HasAdmin(bool),
    Imported(AccountImportReport),
    Attributes(Vec<DefinedAttribute>),
    /// A page of sessions; `next` is the cursor of the page after it.
    Sessions {
        sessions: Vec<LiveSession>,
        next: Option<String>,
    },
    Session(LiveSession),
    AppSecret(AppWithSecret),
    Apps(Vec<AppDetails>),
    OpenClients(Vec<UnauthenticatedRedisClient>),
    RedisUse(RedisUse),
    TokenAdded(IssuedToken),
    Tokens(Vec<TokenDetails>),
    /// A page of all users' tokens; `next` is the cursor of the page after it.
    AllTokens {
        tokens: Vec<OwnedToken>,
        next: Option<String>,
    },
    /// The result for each key, in the order of the request.
    Moved(Vec<MovedKey>),
    MoveState(MoveState),
    EarlierImports(EarlierImports),
    ImportedKeys(ImportedKeysPage),
    Exported(ExportPage),
    /// A number of keys at the Redis port.
    Keys(u64),
    /// `None` if the namespace had no entries.
    DeletedKeys(Option<u64>),
    Findings(Vec<SettingsFinding>),
    Cluster(Vec<ClusterNodeDetails>),
    ClusterReport(ClusterReport),
    /// A join token, which an operator copies to a new node.
    Token(Password),
    Rotated(RotationProgress),
    Stolen(StolenReport),
    StaleNodes(Vec<String>),
    SignOuts(Vec<SignOuts>),
    Upgrade(UpgradeReport),
    BackupMade(FinishedBackup),
    BackupRecipients(Vec<String>),
    /// The probes that reached the forward-auth endpoint.
    Sightings(Vec<ReceivedProbe>),
    /// The number of sessions that were ended.
    Ended {
        sessions: u64,
        /// See [`LiveSession::cached_from_sql`].
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        cached_from_sql: bool,
        /// See [`RevokedSessions::unreadable`].
        #[serde(default, skip_serializing_if = "Option::is_none")]
        unreadable: Option<u64>,
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        finds_no_users: bool,
    },
    Settings(SettingsView),
    SettingsChanged(SettingsChange),
    AccessCheck(AccessCheck),
    SettingsChanges(Vec<SettingsChange>),
    Groups(Vec<GroupView>),
    Group(GroupView),
    AppViews(Vec<AppView>),
    Upstreams(UpstreamReport),
    AppChanged(Box<ChangedApp>),
    Issuer(String),
    Activity(ActivityPage),
    Certificates(Vec<CertificateView>),
    Ldap(LdapReport),
    Preflight(PreflightReport),
}

/// The node answered, but not what the command expects.
#[derive(Debug)]
pub struct UnexpectedResponse;

/// Says which response carries what a command expects. Any other fails.
macro_rules! answers {
    ($($answer:ty { $($response:pat => $value:expr,)+ })*) => {$(
        impl TryFrom<ControlResponse> for $answer {
            type Error = UnexpectedResponse;

            fn try_from(response: ControlResponse) -> Result<Self, UnexpectedResponse> {
                match response {
                    $($response => Ok($value),)+
                    _ => Err(UnexpectedResponse),
                }
            }
        }
    )*};
}

answers! {
    () { ControlResponse::Done => (), }
    Health { ControlResponse::Health(health) => health, }
    NodeStatus { ControlResponse::Status(status) => status, }
    Vec<ReceivedProbe> { ControlResponse::Sightings(probes) => probes, }
    Vec<MovedKey> { ControlResponse::Moved(keys) => keys, }
    MoveState { ControlResponse::MoveState(state) => state, }
    EarlierImports { ControlResponse::EarlierImports(earlier) => earlier, }
    ImportedKeysPage { ControlResponse::ImportedKeys(page) => page, }
    ExportPage { ControlResponse::Exported(page) => page, }
    Vec<SettingsFinding> { ControlResponse::Findings(findings) => findings, }
    AccountView { ControlResponse::User(account) => account, }
    AddedUser { ControlResponse::UserAdded(added) => added, }
    (Vec<AccountView>, Option<String>) { ControlResponse::Users { users, next } => (users, next), }
    OneTimeLink { ControlResponse::Link(link) => link, }
    Invitation { ControlResponse::Invited(invitation) => invitation, }
    bool { ControlResponse::HasAdmin(has_admin) => has_admin, }
    AccountImportReport { ControlResponse::Imported(report) => report, }
    Vec<DefinedAttribute> { ControlResponse::Attributes(attributes) => attributes, }
    (Vec<OpenInvitation>, Option<String>) {
        ControlResponse::Invitations { invitations, next } => (invitations, next),
    }
    MailDelivery { ControlResponse::Mail(delivery) => delivery, }
    LiveSession { ControlResponse::Session(session) => session, }
    (Vec<LiveSession>, Option<String>) { ControlResponse::Sessions { sessions, next } => (sessions, next), }
    u64 {
        ControlResponse::Ended { sessions, .. } => sessions,
        ControlResponse::Keys(keys) => keys,
    }
    RevokedSessions {
        ControlResponse::Ended { sessions, cached_from_sql, unreadable, finds_no_users } =>
            RevokedSessions { sessions, cached_from_sql, unreadable: unreadable.unwrap_or(0), finds_no_users, is_incomplete: false },
    }
    Option<u64> { ControlResponse::DeletedKeys(keys) => keys, }
    AppWithSecret { ControlResponse::AppSecret(app) => app, }
    Vec<AppDetails> { ControlResponse::Apps(apps) => apps, }
    RedisUse { ControlResponse::RedisUse(redis_use) => redis_use, }
    Vec<UnauthenticatedRedisClient> { ControlResponse::OpenClients(clients) => clients, }
    IssuedToken { ControlResponse::TokenAdded(token) => token, }
    Vec<TokenDetails> { ControlResponse::Tokens(tokens) => tokens, }
    (Vec<OwnedToken>, Option<String>) { ControlResponse::AllTokens { tokens, next } => (tokens, next), }
    Vec<ClusterNodeDetails> { ControlResponse::Cluster(nodes) => nodes, }
    Password { ControlResponse::Token(token) => token, }
    ClusterReport { ControlResponse::ClusterReport(report) => report, }
    RotationProgress { ControlResponse::Rotated(rotation) => rotation, }
    Vec<String> { ControlResponse::StaleNodes(names) => names, }
    Vec<SignOuts> { ControlResponse::SignOuts(sign_outs) => sign_outs, }
    StolenReport { ControlResponse::Stolen(report) => report, }
    UpgradeReport { ControlResponse::Upgrade(report) => report, }
    FinishedBackup { ControlResponse::BackupMade(backup) => backup, }
    SettingsView { ControlResponse::Settings(settings) => settings, }
    AccessCheck { ControlResponse::AccessCheck(check) => check, }
    SettingsChange { ControlResponse::SettingsChanged(change) => change, }
    Vec<SettingsChange> { ControlResponse::SettingsChanges(changes) => changes, }
    Vec<GroupView> { ControlResponse::Groups(groups) => groups, }
    GroupView { ControlResponse::Group(group) => group, }
    String { ControlResponse::Issuer(issuer) => issuer, }
    PreflightReport { ControlResponse::Preflight(report) => report, }
    UpstreamReport { ControlResponse::Upstreams(report) => report, }
    Vec<AppView> { ControlResponse::AppViews(apps) => apps, }
    ActivityPage { ControlResponse::Activity(page) => page, }
    Vec<CertificateView> { ControlResponse::Certificates(certificates) => certificates, }
    LdapReport { ControlResponse::Ldap(report) => report, }
    ChangedApp { ControlResponse::AppChanged(changed) => *changed, }
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Health {
    pub ready: bool,
    /// Why it is not ready; empty if it is.
    pub reason: String,
}

/// Version, ids and counts of a node.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct NodeStatus {
    pub version: String,
    pub node: String,
    /// Id of the cluster in hexadecimal. A restore changes it.
    pub cluster: String,
    pub ready: bool,
    pub users: u64,
    pub sessions: u64,
    /// Index of the last applied log entry.
    pub applied: u64,
    pub uptime_secs: u64,
}

/// One request of `sojourn doctor`, as the forward-auth endpoint received it.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReceivedProbe {
    /// The headers that describe the original request, the user or the proxy's connection, unchanged.
    pub headers: Vec<(String, String)>,
    /// The client address that was derived for the request.
    pub address: String,
    /// Whether the request was refused because its headers contradict each other.
    pub refused: bool,
}

/// A new account.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct AddedUser {
    pub user: AccountView,
    /// Sets the password; `None` if the request contained one.
    pub link: Option<OneTimeLink>,
}

/// An app and its password or client secret, which is shown only this once.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct AppWithSecret {
    pub app: AppDetails,
    /// Empty for a public app.
    pub password: Password,
    /// The URL that identifies Sojourn in OpenID Connect.
    pub issuer: String,
    /// If it has a namespace and no OAuth client: its URL there, with the password.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub redis_url: Option<Password>,
}
