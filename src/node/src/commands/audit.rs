//! Audit: logs every command that changes who has access.
//!
//! The line contains the Unix user who ran the command and the account's id. Commands that only
//! read, and commands that failed, are not logged.

use sojourn_control::protocol::ConnectorTokenStep;
use sojourn_control::protocol::Expiry;
use sojourn_control::protocol::{GroupChange, Invitation};
use sojourn_control::{
    ActivityRequest, AppRequest, CertificateRequest, ClusterRequest, ControlRequest,
    ControlResponse, GroupRequest, LdapRequest, NodeRequest, SessionRequest, SettingsRequest,
    TokenRequest, UserRequest,
};
use sojourn_identity::{Event, Identity, Role};

/// A command to log after it succeeds.
#[derive(Default)]
pub struct AuditEntry {
    command: &'static str,
    email: Option<String>,
    /// The account's id, once known.
    user: Option<String>,
    /// The name of its app or group, the id of its token or invitation, or the handle of its session.
    name: Option<String>,
    /// The value of `--app` in a command about keys.
    app: Option<String>,
    /// Whether the audit log learns of it only from here, because it submits no event itself.
    is_about_nodes: bool,
}

impl AuditEntry {
    /// The entry for a request; `None` if the command does not change access. Looks up the
    /// account's id now, because the command may delete the account.
    pub async fn for_request(request: &ControlRequest, identity: &Identity) -> Option<Self> {
        let mut entry = match request {
            ControlRequest::Node(request) => Self::for_node(request),
            ControlRequest::User(request) => Self::for_user(request, identity).await,
            ControlRequest::Session(request) => Self::for_session(request, identity).await,
            ControlRequest::App(request) => Self::for_app(request),
            ControlRequest::Token(request) => Self::for_token(request),
            ControlRequest::Cluster(request) => Self::for_cluster(request),
            ControlRequest::Settings(request) => Self::for_settings(request),
            ControlRequest::Group(request) => Self::for_group(request),
            ControlRequest::Ldap(request) => Self::for_ldap(request),
            ControlRequest::Certificate(CertificateRequest::List) => None,
            ControlRequest::Certificate(CertificateRequest::Renew { host }) => Some(Self {
                name: Some(host.clone()),
                ..Self::command("certificate renew")
            }),
            ControlRequest::Activity(ActivityRequest::Search(_)) => None,
            ControlRequest::Activity(ActivityRequest::Forget { .. }) => {
                Some(Self::command("activity forget"))
            }
        }?;
        entry.find_user(identity).await;
        Some(entry)
    }

    /// The events of the changes name the directory, so the audit log also needs the operator's decisions.
    fn for_ldap(request: &LdapRequest) -> Option<Self> {
        match request {
            LdapRequest::Preview { .. } => None,
            LdapRequest::Sync {
                is_confirmed: false,
            } => Some(Self::command("ldap sync")),
            LdapRequest::Sync { is_confirmed: true } => {
                Some(Self::nodes("ldap sync --confirm", None))
            }
            LdapRequest::Link { .. } => Some(Self::nodes("ldap link", None)),
            LdapRequest::Keep { .. } => Some(Self::nodes("ldap keep", None)),
        }
    }

    fn for_node(request: &NodeRequest) -> Option<Self> {
        match request {
            NodeRequest::Health
            | NodeRequest::Status
            | NodeRequest::DoctorSeen { .. }
            | NodeRequest::BeginMove(_)
            | NodeRequest::MoveKeys(_)
            | NodeRequest::MoveState(_)
            | NodeRequest::EarlierImports { .. }
            | NodeRequest::ImportedKeys { .. }
            | NodeRequest::ChangeImportSources { .. }
            | NodeRequest::MissingElements(_)
            | NodeRequest::ContinueExport
            | NodeRequest::BackupRecipients
            // it is no request like the others, and reports itself
            | NodeRequest::Backup(_) => None,
            NodeRequest::FinishImport(extent) => Some(Self::keys("import --finish", extent.app.clone())),
            NodeRequest::ResumeImport(extent) => Some(Self::keys("import", extent.app.clone())),
            // the output has the IDs of the app's sessions
            NodeRequest::ExportKeys { app } => Some(Self::keys("export", Some(app.clone()))),
            NodeRequest::MakeBackup => Some(Self::nodes("backup --now", None)),
        }
    }

    async fn for_user(request: &UserRequest, identity: &Identity) -> Option<Self> {
        let entry = match request {
            UserRequest::Add(new) if new.admin => Self::account("user add --admin", &new.email),
            UserRequest::Add(new) => Self::account("user add", &new.email),
            UserRequest::Admin { email, admin: true } => Self::account("user admin", email),
            UserRequest::Admin {
                email,
                admin: false,
            } => Self::account("user admin --remove", email),
            UserRequest::Role { email, role } => Self {
                name: Some(role.map_or("none", Role::name).to_owned()),
                ..Self::account("user role", email)
            },
            UserRequest::Approve {
                email,
                email_verified: true,
            } => Self::account("user approve --email-verified", email),
            UserRequest::Approve {
                email,
                email_verified: false,
            } => Self::account("user approve", email),
            UserRequest::Delete { email } => Self::account("user delete", email),
            UserRequest::Disable { email } => Self::account("user disable", email),
            UserRequest::Enable { email } => Self::account("user enable", email),
            UserRequest::Groups { email, .. } => Self::account("user groups", email),
            UserRequest::Invite {
                email, admin: true, ..
            } => Self::account("user invite --admin", email),
            UserRequest::Invite {
                email,
                expiry: Expiry::Never,
                ..
            } => Self::account("user invite", email),
            UserRequest::Invite { email, .. } => Self::account("user invite --until", email),
            UserRequest::WithdrawInvitation { email } => Self {
                name: identity
                    .invitations
                    .find_invitation_id(email)
                    .await
                    .ok()
                    .flatten(),
                ..Self::account("user invite --withdraw", email)
            },
            UserRequest::Link { email } => Self::account("user link", email),
            UserRequest::MailLink { email } => Self::account("user link --mail", email),
            UserRequest::ResetFactors { email, .. } => Self::account("user reset-factors", email),
            UserRequest::SetPassword { email, .. } => Self::account("user set-password", email),
            UserRequest::Import(chunk) if chunk.options.is_dry_run => return None,
            UserRequest::Import(chunk) if chunk.options.adds_no_accounts => {
                Self::command("user groups --file")
            }
            UserRequest::Import(_) => Self::command("user import"),
            UserRequest::Edit { email, edit }
                if edit.add_groups.is_empty() && edit.remove_groups.is_empty() =>
            {
                Self::account("user set", email)
            }
            UserRequest::Edit { email, .. } => Self::account("user groups", email),
            UserRequest::List { .. }
            | UserRequest::Show { .. }
            | UserRequest::Invitations { .. }
            | UserRequest::Attributes
            | UserRequest::HasAdmin => return None,
        };
        Some(entry)
    }

    async fn for_session(request: &SessionRequest, identity: &Identity) -> Option<Self> {
        match request {
            SessionRequest::Revoke { id } => Some(Self::session(id, identity).await),
            SessionRequest::RevokeUser { email } => Some(Self::account("session revoke", email)),
            SessionRequest::RevokeAppUser { app, .. } | SessionRequest::RevokeApp { app } => {
                Some(Self {
                    name: Some(app.clone()),
                    ..Self::command("session revoke --app")
                })
            }
            SessionRequest::List { .. }
            | SessionRequest::ListOfApp { .. }
            | SessionRequest::Show { .. } => None,
        }
    }

    fn for_app(request: &AppRequest) -> Option<Self> {
        let entry = match request {
            AppRequest::Remove { name } => Self::named("app remove", name),
            AppRequest::SetClosed { name, is_closed } => {
                Self::named(if *is_closed { "app close" } else { "app open" }, name)
            }
            AppRequest::DeleteKeys { name } => Self::named("app remove --delete-keys", name),
            AppRequest::SignOutRefused { name } => Self::named("app sign-out", name),
            AppRequest::Rotate { name } | AppRequest::RotateTo { name, .. } => {
                Self::named("app rotate", name)
            }
            AppRequest::RotateWithOverlap { name, .. } => Self::named("app rotate --overlap", name),
            AppRequest::RotateEnd { name, undo: true } => Self::named("app rotate --undo", name),
            AppRequest::RotateEnd { name, undo: false } => Self::named("app rotate --finish", name),
            AppRequest::RotateWebhook { name, .. } => Self::named("app rotate --webhook", name),
            AppRequest::Change(change) => {
                let is_new = change.is_new == Some(true);
                Self::named(if is_new { "app add" } else { "app set" }, &change.name)
            }
            AppRequest::List
            | AppRequest::Show { .. }
            | AppRequest::Upstreams { .. }
            | AppRequest::Preflight(_)
            | AppRequest::CheckRedisPort { .. }
            | AppRequest::RedisUse { .. }
            | AppRequest::CountKeys { .. }
            | AppRequest::PendingSignOuts
            | AppRequest::Issuer
            | AppRequest::OpenClients => return None,
        };
        Some(entry)
    }

    fn for_token(request: &TokenRequest) -> Option<Self> {
        match request {
            TokenRequest::Add(new) => Some(Self::account("token add", &new.email)),
            TokenRequest::AddKey { email, .. } => Some(Self::account("token add", email)),
            TokenRequest::AddGuestLink { email, .. } => Some(Self::account("pass add", email)),
            TokenRequest::Remove { id } => Some(Self::named("token remove", id)),
            TokenRequest::List { .. } | TokenRequest::ListAll { .. } => None,
        }
    }

    fn for_cluster(request: &ClusterRequest) -> Option<Self> {
        match request {
            ClusterRequest::Token { .. } => Some(Self::nodes("cluster token", None)),
            ClusterRequest::ConnectorToken { step } => {
                let command = match step {
                    ConnectorTokenStep::Show => "cluster token --connector",
                    ConnectorTokenStep::Replace => "cluster token --connector --new",
                    ConnectorTokenStep::Overlap => "cluster token --connector --new --overlap",
                    ConnectorTokenStep::Finish => "cluster token --connector --finish",
                };
                Some(Self::nodes(command, None))
            }
            ClusterRequest::Promote { id } => Some(Self::nodes("cluster promote", Some(*id))),
            ClusterRequest::Remove { id } => Some(Self::nodes("cluster remove", Some(*id))),
            ClusterRequest::RemoveStolen { node, .. } => Some(Self {
                name: Some(node.clone()),
                ..Self::nodes("cluster remove --stolen", None)
            }),
            ClusterRequest::Transfer { id } => Some(Self::nodes("cluster transfer", Some(*id))),
            ClusterRequest::RotateSecret => Some(Self::nodes("cluster rotate-secret", None)),
            ClusterRequest::RotateSigningKeys => {
                Some(Self::nodes("cluster rotate-signing-keys", None))
            }
            ClusterRequest::Upgrade { check: false } => Some(Self::nodes("cluster upgrade", None)),
            ClusterRequest::Activate => Some(Self::nodes("cluster activate", None)),
            ClusterRequest::AcknowledgeBackups => Some(Self::nodes("backup --acknowledge", None)),
            // a node that has left can no longer write
            ClusterRequest::Leave
            | ClusterRequest::Status
            | ClusterRequest::Report
            | ClusterRequest::StaleNodes
            | ClusterRequest::Upgrade { check: true } => None,
        }
    }

    fn for_settings(request: &SettingsRequest) -> Option<Self> {
        let command = match request {
            SettingsRequest::Change(edit) if !edit.is_dry_run => "settings set",
            SettingsRequest::Apply(file) if !file.is_dry_run => "settings apply",
            SettingsRequest::ApplyConflicts { is_dry_run: false } => "settings apply",
            SettingsRequest::Keep => "settings keep",
            SettingsRequest::Release { .. } => "settings release",
            SettingsRequest::Undo { .. } => "settings undo",
            SettingsRequest::Confirm => "settings confirm",
            SettingsRequest::Change(_)
            | SettingsRequest::Apply(_)
            | SettingsRequest::ApplyConflicts { .. }
            | SettingsRequest::Check(_)
            | SettingsRequest::Show
            | SettingsRequest::History => return None,
        };
        Some(Self::command(command))
    }

    fn for_group(request: &GroupRequest) -> Option<Self> {
        let GroupRequest::Change { name, change } = request else {
            return None;
        };
        let command = match change {
            GroupChange::Describe(_) => "group add",
            GroupChange::Allow(_) => "group allow",
            GroupChange::Disallow(_) => "group disallow",
            GroupChange::Remove => "group remove",
        };
        Some(Self::named(command, name))
    }

    fn command(command: &'static str) -> Self {
        Self {
            command,
            ..Self::default()
        }
    }

    fn nodes(command: &'static str, node: Option<u64>) -> Self {
        Self {
            name: node.map(|id| id.to_string()),
            is_about_nodes: true,
            ..Self::command(command)
        }
    }

    /// A command about all keys of an app.
    fn keys(command: &'static str, app: Option<String>) -> Self {
        Self {
            app,
            ..Self::nodes(command, None)
        }
    }

    fn account(command: &'static str, email: &str) -> Self {
        Self {
            email: Some(email.to_owned()),
            ..Self::command(command)
        }
    }

    fn named(command: &'static str, name: &str) -> Self {
        Self {
            name: Some(name.to_owned()),
            ..Self::command(command)
        }
    }

    /// The entry for the end of one session. It has the handle, because the argument may be the
    /// secret session id.
    async fn session(id: &str, identity: &Identity) -> Self {
        let _ = identity.replica.catch_up().await;
        let entry = Self::command("session revoke");
        // without a session, the command fails
        let Ok(found) = identity.session_directory.find(id).await else {
            return entry;
        };
        let user = found.meta().user().map(|user| user.to_string());
        Self {
            user,
            name: Some(found.handle()),
            ..entry
        }
    }

    /// Adds what the command has created.
    pub fn with_response(self, response: &ControlResponse) -> Self {
        if let ControlResponse::Invited(Invitation { id, .. }) = response {
            return Self {
                name: Some(id.clone()),
                ..self
            };
        }
        self
    }

    async fn find_user(&mut self, identity: &Identity) {
        if let Some(email) = self.email.as_ref().filter(|_| self.user.is_none()) {
            // the account may be new on another node; without a leader the command fails anyway
            let _ = identity.replica.catch_up().await;
            self.user = identity
                .administration
                .find_account(email)
                .await
                .ok()
                .map(|user| user.id.clone());
        }
    }

    /// Logs that the Unix user `uid` ran the command.
    pub async fn log(mut self, uid: u32, identity: &Identity) {
        // `user add` has just created the account
        self.find_user(identity).await;
        let Self {
            command,
            user,
            name,
            app,
            is_about_nodes,
            ..
        } = self;
        let with_app = app.map(|app| format!("{command} --app {app}"));
        let command = with_app.as_deref().unwrap_or(command);
        if is_about_nodes {
            let node = name.as_deref().unwrap_or_default();
            identity
                .recorder
                .queue(Event::NodeCommand { uid, command, node });
            identity.recorder.flush().await;
        }
        Event::OperatorCommand {
            uid,
            command,
            user: user.as_deref(),
            name: name.as_deref(),
        }
        .log();
    }
}
