//! Revocations: says which requests can take access away.
//!
//! After one of them, a command names the nodes that are cut off and keep serving. Where that depends on
//! the data, as for most settings, the answer is yes.

use super::requests::{
    AppRequest, ClusterRequest, ControlRequest, LdapRequest, SessionRequest, TokenRequest,
    UserRequest,
};
use super::settings_messages::{GroupRequest, SettingsRequest};

impl ControlRequest {
    pub fn may_revoke_access(&self) -> bool {
        match self {
            Self::User(request) => user_may_revoke(request),
            Self::Session(request) => session_may_revoke(request),
            Self::App(request) => app_may_revoke(request),
            Self::Token(request) => matches!(request, TokenRequest::Remove { .. }),
            Self::Cluster(request) => matches!(
                request,
                ClusterRequest::RemoveStolen { .. } | ClusterRequest::RotateSigningKeys
            ),
            Self::Settings(request) => settings_may_revoke(request),
            Self::Group(request) => matches!(request, GroupRequest::Change { .. }),
            Self::Ldap(request) => !matches!(request, LdapRequest::Preview { .. }),
            Self::Node(_) | Self::Activity(_) | Self::Certificate(_) => false,
        }
    }
}

fn user_may_revoke(request: &UserRequest) -> bool {
    use UserRequest as User;
    match request {
        User::Disable { .. }
        | User::Delete { .. }
        | User::SetPassword { .. }
        | User::Role { .. }
        | User::Groups { .. }
        | User::ResetFactors { .. } => true,
        // a new admin may need a second factor
        User::Admin { .. } => true,
        User::Edit { edit, .. } => !edit.remove_groups.is_empty() || edit.expiry.is_some(),
        User::Import(chunk) => !chunk.options.is_dry_run,
        // a node that is cut off accepts no invitation
        User::WithdrawInvitation { .. }
        | User::Add(_)
        | User::Enable { .. }
        | User::Approve { .. }
        | User::Link { .. }
        | User::MailLink { .. }
        | User::Invite { .. }
        | User::List { .. }
        | User::Show { .. }
        | User::HasAdmin
        | User::Invitations { .. }
        | User::Attributes => false,
    }
}

fn session_may_revoke(request: &SessionRequest) -> bool {
    use SessionRequest as Session;
    match request {
        Session::Revoke { .. }
        | Session::RevokeUser { .. }
        | Session::RevokeAppUser { .. }
        | Session::RevokeApp { .. } => true,
        Session::List { .. } | Session::Show { .. } | Session::ListOfApp { .. } => false,
    }
}

fn app_may_revoke(request: &AppRequest) -> bool {
    use AppRequest as App;
    match request {
        // a new app can close a part of another
        App::Change(_)
        | App::Remove { .. }
        | App::Rotate { .. }
        | App::RotateEnd { .. }
        | App::SignOutRefused { .. }
        | App::RotateTo { .. } => true,
        App::SetClosed { is_closed, .. } => *is_closed,
        App::RotateWithOverlap { .. }
        | App::RotateWebhook { .. }
        | App::DeleteKeys { .. }
        | App::List
        | App::OpenClients
        | App::PendingSignOuts
        | App::Show { .. }
        | App::Upstreams { .. }
        | App::Issuer
        | App::Preflight(_)
        | App::CheckRedisPort { .. }
        | App::RedisUse { .. }
        | App::CountKeys { .. } => false,
    }
}

fn settings_may_revoke(request: &SettingsRequest) -> bool {
    use SettingsRequest as Settings;
    match request {
        Settings::Change(edit) => !edit.is_dry_run,
        Settings::Apply(file) => !file.is_dry_run,
        Settings::ApplyConflicts { is_dry_run } => !is_dry_run,
        Settings::Undo { .. } => true,
        Settings::Show
        | Settings::Check(_)
        | Settings::Keep
        | Settings::Release { .. }
        | Settings::History
        | Settings::Confirm => false,
    }
}
