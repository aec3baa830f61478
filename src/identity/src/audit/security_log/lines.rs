//! The line that each event writes. Log collectors depend on its message and its fields.

use sojourn_access::impact::AccessChange;
use sojourn_base::clock::format_rfc3339;
use sojourn_store::state::{Factor, UserChange};

use super::event::{AccountChange, AgentGrant, Event, MachineCall};
use crate::actor::Actor;
use crate::authentication::factors::factor_type::FactorType;
use crate::settings_store::record::SettingsRevision;

const TARGET: &str = "sojourn::security";

/// Keys that one line of the log names.
const LOGGED_KEYS_MAX: usize = 20;

macro_rules! info {
    ($($line:tt)*) => { tracing::info!(target: TARGET, $($line)*) };
}

macro_rules! warn {
    ($($line:tt)*) => { tracing::warn!(target: TARGET, $($line)*) };
}

impl Event<'_> {
    pub fn log(self) {
        self.write(None);
    }

    /// For what clients can cause at will. `allowance` is from [`super::SecurityLog::allow`] or
    /// another limit: the number of lines that were left out, or `None` to leave out this one.
    pub fn log_limited(self, allowance: Option<u64>) {
        if allowance.is_some() {
            self.write(allowance);
        }
    }

    #[rustfmt::skip] // a table: one event in each row
    fn write(self, left_out: Option<u64>) {
        match self {
            Self::SignedIn(user, address) => info!(user, %address, "signed in"),
            Self::SecondFactorRequired(user, address) => info!(user, %address, "a sign-in needs a second factor"),
            Self::Reauthenticated(user, address) => info!(user, %address, "a user proved again who they are"),
            Self::ReauthenticatedByEmail(user, address) => info!(user, %address, "a user proved by mail who they are"),
            Self::SignedInToApp { user, app, address } => info!(user, app, %address, "a user signed in to an app"),
            Self::MachineTokenIssued(MachineCall { client_id, host, address }) =>
                info!(client_id, host, %address, "a machine got a token"),
            Self::RedisAuthenticated(app, address) =>
                info!(app, %address, left_out, "a client authenticated at the Redis port"),

            Self::SignedUp(user, address) => info!(user, %address, "signed up"),
            Self::EmailChanged(user) => info!(user, "the e-mail address was changed"),
            Self::PasswordChanged(user, address) => info!(user, %address, "the password was changed"),
            Self::PasswordSetByLink(user, address) => info!(user, %address, "a link was spent: a password was set"),
            Self::MailLinkUsed(user, purpose, address) => info!(user, ?purpose, %address, "a mailed link was used"),
            Self::FirstAdminCreated(user, address) => warn!(user, %address, "a link was spent: the first admin was made"),
            Self::PromotedToFirstAdmin(user, address) =>
                warn!(user, %address, "a link was spent: a user became the first admin"),
            Self::OwnAccountDeleted { user, .. } => info!(user, "a user deleted their account"),
            Self::FactorAdded { factor, lost, address } => {
                write_removals(lost);
                let Factor { user, id, confirmed, .. } = factor;
                let kind = FactorType::of(factor).to_string();
                info!(user, factor = id, kind, confirmed, %address, "a factor was added");
            }
            Self::FactorsRemoved(factors) => write_removals(factors),
            Self::RecoveryCodesMade(user) => info!(user, "recovery codes were made"),
            Self::SecondStepChosen { user, is_demanded } => info!(user, is_demanded, "the second step was chosen"),
            Self::ProviderLinked { user, provider, address } =>
                info!(user, provider, %address, "an account at a provider was connected"),
            Self::ProviderUnlinked { user, provider, address } =>
                info!(user, provider, %address, "an account at a provider was removed"),
            Self::TokenIssued { token, .. } => info!(user = token.user, token = token.id, "a token was made"),
            Self::TokenRevoked { token, .. } => info!(token, "a token was ended"),
            Self::KeyUsed { key, host, address } => info!(user = key.user, token = key.id, host, %address, "a key was used"),
            Self::GuestLinkUsed { link, host, address } =>
                info!(user = link.user, token = link.id, host, %address, "a guest link admitted a browser"),
            Self::AgentAllowed { grant: AgentGrant { user, handle, .. }, client_id, resource, address, .. } =>
                info!(user, token = handle, client_id, resource, %address, "a user allowed an agent"),
            Self::AgentRevoked(AgentGrant { user, handle, host, .. }, actor) =>
                info!(user, token = handle, host, admin = actor.admin().map(|it| &it.id), "an agent was revoked"),
            Self::AgentUsed(AgentGrant { user, handle, host, .. }, address) =>
                info!(user, token = handle, host, %address, "an agent used a service"),
            Self::DeviceAnswered { user, app, is_allowed, address, device_address, host } =>
                info!(user, app, is_allowed, %address, %device_address, host, "a user answered the request of a device"),
            Self::AppDisconnected { user, app } => info!(user, app, "a user disconnected an app"),
            Self::SessionRevoked { user, handle } => info!(user, session = handle, "a session of a user was ended"),
            Self::SessionsRevoked { user, count } => info!(user, count, "sessions of a user were ended"),

            Self::AccountChanged(_, user, AccountChange::Expire) => info!(user, "an account has expired"),
            Self::AccountChanged(Actor::App(backend), user, change) => match change {
                AccountChange::Action(what) => info!(app = backend.name, user, ?what, "an app changed an account"),
                other => info!(app = backend.name, user, what = format!("{other:?}"), "an app changed an account"),
            },
            // what operators do is in the line of their command
            Self::AccountChanged(actor, user, change) => if let Some(admin) = actor.admin_id() {
                match change {
                    AccountChange::Action(what) => info!(admin, user, ?what, "an admin changed an account"),
                    _ => info!(admin, user, what = format!("{change:?}"), "an admin changed an account"),
                }
            },
            Self::Invited { actor, invitation, makes_admin, .. } => if let Some(admin) = actor.admin() {
                info!(admin = admin.id, invitation, makes_admin, "an admin invited a user");
            },
            Self::InvitationWithdrawn { actor, invitation, .. } => if let Some(admin) = actor.admin() {
                info!(admin = admin.id, invitation, "an admin withdrew an invitation");
            },
            Self::GroupsChanged(change) => write_groups(change),
            Self::ChangedByImport(_, user) => info!(user, "an import changed an account"),
            Self::SettingsChanged(change, access) => write_settings_change(change, access),
            Self::SettingsConfirmed(change) => info!(by = change.by, "a change of the settings was confirmed"),
            Self::OperatorCommand { uid, command, user, name } =>
                info!(uid, command, user, name, "an operator gave a command"),
            Self::BackupMade { uid } => warn!(uid, "an operator made a backup"),
            Self::AppSessionsRevoked { actor, app, app_user, handle } =>
                info!(admin = actor.admin_id(), app, app_user, session = handle, "sessions of an app were revoked"),
            Self::AllAppSessionsRevoked { actor, app, count } =>
                info!(admin = actor.admin_id(), app, count, "sessions of an app were revoked"),
            Self::SessionRead { actor, app, handle, .. } => info!(admin = actor.admin_id(), app, session = handle, "an admin read the data of a session"),
            Self::CertificateRequested(actor, host) => info!(host, admin = actor.admin_id(), "a new certificate was requested"),
            Self::CertificateIssued { host, expires_at } =>
                info!(host, expires_at = format_rfc3339(expires_at), "a certificate was issued"),
            Self::CertificateFailed { host, reason, .. } => warn!(host, reason, "an order of a certificate failed"),
            Self::NodeRemoved { node, name, reason } => warn!(node, name, reason, "the leader removed a silent node"),
            // each has another line
            Self::SessionBegun { .. } | Self::NodeCommand { .. } | Self::ActivityForgotten(..) => {}

            Self::AccountsImported { .. } | Self::InvitedByImport(..) | Self::OwnerInvited(..) | Self::FirstAdminLinkMade
            | Self::PasswordRehashed(_) | Self::UpdatedByProvider(_) => {}
            Self::ChangedByDirectory { user, provider, action } =>
                info!(user, provider, what = action.name(), "the directory changed an account"),
            Self::LdapSyncFailed { provider, reason } => warn!(provider, reason, "a sync with the directory failed"),
            Self::LdapSyncHeld { provider, reason } => warn!(provider, reason, "a sync with the directory was held"),
            Self::ProviderGroupsLapsed { user, provider } => info!(user, provider, "the groups of a provider have lapsed"),

            Self::SignInRefused(user, address) => warn!(user, %address, "a sign-in was refused"),
            Self::FactorRefused(user, address) => warn!(user, %address, "a factor was refused"),
            Self::ReauthenticationRefused(user, address) => warn!(user, %address, "a new proof was refused"),
            Self::PasswordChangeRefused(user, address) => warn!(user, %address, "a change of password was refused"),
            Self::PasswordMustChange { user, reason, address } => info!(user, reason, %address, "the directory demands a new password"),
            Self::SignInRestricted(user, address) => info!(user, %address, "the directory restricts a sign-in"),
            Self::PasskeyRefused { user, reason, address } => warn!(user, reason, %address, left_out, "a passkey was refused"),
            Self::UnknownPasskeyRefused(address) => warn!(%address, left_out, "an unknown passkey was refused"),
            Self::PasskeyCounterStalled { user, factor } => warn!(user, factor, "the counter of a passkey did not increase"),
            Self::MailedCodeRefused(purpose, address) => info!(?purpose, %address, left_out, "a mailed code was wrong"),
            Self::ProviderAnswerRefused { provider, reason } =>
                warn!(provider, reason, left_out, "a provider's answer was refused"),
            Self::TokenLacksSecondFactor { user, token } =>
                info!(user, token, left_out, "a token was refused because its owner lacks a second factor"),
            Self::AppCredentialsRefused(app, address) => warn!(app, %address, left_out, "an app's credentials were refused"),
            Self::AuthorizationCodeReused { user, app } => warn!(user, app, left_out, "an authorization code was used twice"),
            Self::RefreshTokenReused { user, app } => warn!(user, app, left_out, "a replaced refresh token was used"),
            Self::ForgedCookie(address) => warn!(%address, left_out, "a session cookie has a wrong signature"),
            Self::TicketMisdirected(host, address) =>
                warn!(host, %address, left_out, "a ticket arrived at another host or in another browser"),
            Self::RedisPasswordRefused(address) => warn!(%address, left_out, "wrong password on the Redis port"),

            Self::RateLimited { address, what, wait_ms } => warn!(%address, what, wait_ms, left_out, "too many tries"),
            Self::RedisThrottled(address) => warn!(%address, left_out, "too many wrong passwords at the Redis port"),
            Self::AppDenied { user, app, access, .. } => info!(user, app, ?access, left_out, "a user was denied an app"),
            Self::ForwardAuthDenied { user, host, verdict, address, .. } =>
                info!(user, host, ?verdict, %address, left_out, "the proxy check refused a request"),
            Self::MachineTokenRefused(MachineCall { client_id, host, address }) =>
                info!(client_id, host, %address, left_out, "a machine was refused a token"),
            Self::MachineDenied(MachineCall { client_id, host, address }, verdict) =>
                info!(client_id, host, ?verdict, %address, left_out, "the proxy check refused a machine"),
            Self::AmbiguousRequestRefused(why, address) =>
                warn!(%why, %address, left_out, "an ambiguous request to a service was refused"),
            Self::RequestForbidden { user, method, route, address } =>
                warn!(user, %method, route, %address, left_out, "a request was forbidden"),
            Self::CrossSiteRequestRefused { method, route, address } =>
                warn!(%method, route, %address, left_out, "a cross-site request was refused"),
        }
    }
}

fn write_groups(change: &UserChange) {
    let list = |groups: &[String]| (!groups.is_empty()).then(|| groups.join(","));
    let (user, groups, added, removed) = match change {
        UserChange::SetGroups { user, groups } => (user, Some(groups.join(",")), None, None),
        UserChange::Edit { user, edit, .. } => (
            user,
            None,
            list(&edit.add_groups),
            list(&edit.remove_groups),
        ),
        _ => return,
    };
    info!(
        user,
        groups, added, removed, "the groups of an account were changed"
    );
}

fn write_removals(factors: &[&Factor]) {
    for factor in factors {
        let kind = FactorType::of(factor).to_string();
        info!(
            user = factor.user,
            factor = factor.id,
            kind,
            "a factor was removed"
        );
    }
}

fn write_settings_change(change: &SettingsRevision, access: &[AccessChange]) {
    if change.values.is_empty() {
        return;
    }
    let keys = change.values.iter().take(LOGGED_KEYS_MAX);
    let keys = keys.map(|value| &*value.key).collect::<Vec<_>>().join(" ");
    let SettingsRevision {
        revision, way, by, ..
    } = change;
    let count = change.values.len();
    info!(revision, ?way, by, count, keys, "the settings were changed");
    // the edit of a file has no other output
    if !access.is_empty() {
        let first = access.iter().take(LOGGED_KEYS_MAX).map(ToString::to_string);
        let first = first.collect::<Vec<_>>().join("; ");
        let opened = access.iter().filter(|change| change.opens).count();
        let count = access.len();
        warn!(
            revision,
            count, opened, first, "a change of the settings changed who has access"
        );
    }
}
