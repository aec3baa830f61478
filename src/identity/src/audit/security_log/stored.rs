//! The entry that each event has in the audit log, if any.
//!
//! The store adds the values of the account before and after the change. No entry contains a secret,
//! or a name that was typed but has no account.

use std::net::IpAddr;

use sojourn_access::{AccessDecision, AppAccess, MACHINE_PREFIX};
use sojourn_base::clock::format_rfc3339;
use sojourn_store::state::sqlite::activity::{Action, ActivityEvent, Detail, DetailKey, Way};
use sojourn_store::state::{AuthMethods, Factor, PersonalAccessToken, TokenKind};

use super::event::{AccountChange, AgentGrant, Event, MachineCall};
use super::ldap_action::LdapAction;
use crate::account_changes::administration::action::AdminAction;
use crate::actor::Actor;
use crate::authentication::factors::factor_type::FactorType;

// stored events are recognised by these three, so their wording stays
const SIGN_IN_REFUSED: &str = "wrong password, or the account cannot sign in";
const WRONG_FACTOR: &str = "wrong second factor";
const INVALID_PASSKEY: &str = "invalid passkey";
const WAITS: &str = "the account waits for approval";
const NOT_ALLOWED: &str = "no access rule allows it";
const OUTSIDE_NETWORKS: &str = "the access rule does not allow this IP address";

fn name_refusal(verdict: AccessDecision) -> &'static str {
    match verdict {
        AccessDecision::Waits => WAITS,
        AccessDecision::OutsideNetworks => OUTSIDE_NETWORKS,
        AccessDecision::NotCovered => "the key was not made for this request",
        AccessDecision::Pass
        | AccessDecision::PassAnonymous
        | AccessDecision::SignInRequired
        | AccessDecision::StepUpRequired
        | AccessDecision::Forbidden
        | AccessDecision::Ambiguous(_) => NOT_ALLOWED,
    }
}

fn name_app_refusal(access: AppAccess) -> &'static str {
    match access {
        AppAccess::Waiting => WAITS,
        AppAccess::OutsideNetworks => OUTSIDE_NETWORKS,
        AppAccess::Allowed | AppAccess::StepUpRequired(_) | AppAccess::Forbidden => NOT_ALLOWED,
    }
}

impl Event<'_> {
    #[rustfmt::skip] // a table: one event in each row
    pub(crate) fn to_stored(self) -> Option<ActivityEvent> {
        let entry = match self {
            Self::SessionBegun { user, methods, device, address } =>
                own(Action::SignedIn, user).from(address).with(DetailKey::Methods, name_methods(methods)).with(DetailKey::Device, device),
            Self::SignedUp(user, address) => own(Action::SignedUp, user).from(address),
            Self::EmailChanged(user) => own(Action::AccountChanged, user),
            Self::PasswordChanged(user, address) => own(Action::AccountPasswordSet, user).from(address),
            Self::PasswordSetByLink(user, address) =>
                own(Action::AccountPasswordSet, user).from(address).with(DetailKey::Purpose, "link from an admin"),
            Self::MailLinkUsed(user, purpose, address) =>
                own(Action::AccountLinkUsed, user).from(address).with(DetailKey::Purpose, purpose.describe()),
            Self::FirstAdminCreated(user, address) => own(Action::UserAdded, user).from(address),
            Self::PromotedToFirstAdmin(user, address) => own(Action::UserChanged, user).from(address),
            // sign-ins must not push out the event that names a former admin
            Self::OwnAccountDeleted { user, was_privileged: true } => own(Action::UserDeleted, user),
            Self::OwnAccountDeleted { user, was_privileged: false } => own(Action::AccountDeleted, user),
            Self::FactorAdded { factor, lost, address } =>
                own(Action::AccountFactorAdded, &factor.user).from(address).with(DetailKey::Factor, name_factors(&[factor]))
                    .with(DetailKey::Replaces, name_factors(lost)),
            Self::FactorsRemoved(factors) =>
                own(Action::AccountFactorRemoved, &factors.first()?.user).with(DetailKey::Factor, name_factors(factors)),
            Self::RecoveryCodesMade(user) => own(Action::AccountFactorAdded, user).with(DetailKey::Factor, FactorType::RecoveryCodes),
            Self::SecondStepChosen { user, is_demanded } => own(Action::AccountChanged, user).with(DetailKey::MfaRequired, is_demanded),
            Self::ProviderLinked { user, provider, address } =>
                own(Action::AccountProviderLinked, user).from(address).with(DetailKey::Provider, provider),
            Self::ProviderUnlinked { user, provider, address } =>
                own(Action::AccountProviderUnlinked, user).from(address).with(DetailKey::Provider, provider),
            Self::TokenIssued { token, actor } =>
                by_owner_or_admin(actor, [Action::AccountTokenAdded, Action::TokenAdded]).about(&token.user)
                    .with(DetailKey::Token, &token.id).with(DetailKey::Name, &token.name).with(DetailKey::Scopes, token.scopes.names().collect::<Vec<_>>().join(","))
                    .with_limits_of(token),
            // the store looks up its owner
            Self::TokenRevoked { token, actor } =>
                by_owner_or_admin(actor, [Action::AccountTokenRevoked, Action::TokenRevoked]).with(DetailKey::Token, token),
            Self::KeyUsed { key, host, address } =>
                own(Action::KeyUsed, &key.user).at_app(host, Way::Proxy).from(address).with(DetailKey::Token, &key.id).with(DetailKey::Name, &key.name),
            Self::GuestLinkUsed { link, host, address } =>
                own(Action::GuestLinkUsed, &link.user).at_app(host, Way::Proxy).from(address)
                    .with(DetailKey::Token, &link.id).with(DetailKey::Name, &link.name),
            Self::AgentAllowed { grant, client_id, resource, callback, address } =>
                own(Action::AccountAgentAllowed, grant.user).about_agent(grant).from(address)
                    .with(DetailKey::Resource, resource).with(DetailKey::Callback, callback).with(DetailKey::ClientId, client_id),
            Self::AgentRevoked(grant, actor) =>
                by_owner_or_admin(actor, [Action::AccountAgentRevoked, Action::AgentRevoked]).about_agent(grant),
            Self::AgentUsed(grant, address) =>
                own(Action::AgentUsed, grant.user).about_agent(grant).at_app(grant.host, Way::Proxy).from(address),
            Self::MachineTokenIssued(call) =>
                of_machine(Action::MachineTokenIssued, call, Way::Oidc).with(DetailKey::Token, format!("{MACHINE_PREFIX}{}", call.client_id)),
            Self::DeviceAnswered { user, app, is_allowed, address, device_address, host } =>
                own(if is_allowed { Action::AccountDeviceAllowed } else { Action::AccountDeviceDenied }, user)
                    .at_app(app, Way::Own).from(address).with(DetailKey::DeviceAddress, device_address)
                    .with(DetailKey::Resource, host.unwrap_or_default()),
            Self::AppDisconnected { user, app } => own(Action::AccountAppDisconnected, user).at_app(app, Way::Own),
            Self::SessionRevoked { user, handle } => own(Action::AccountSessionsRevoked, user).with(DetailKey::Session, handle),
            Self::SessionsRevoked { user, .. } => own(Action::AccountSessionsRevoked, user),

            Self::AccountChanged(actor, user, change @ AccountChange::JoinByList) =>
                by(actor, change.action()).about(user).with(DetailKey::Source, "member list"),
            Self::AccountChanged(actor, user, change) =>
                by_owner_or_admin(actor, [Action::AccountChanged, change.action()]).about(user),
            Self::AccountsImported { actor, groups, invites } =>
                by(actor, Action::UsersImported).with(DetailKey::Groups, groups.join(",")).with(DetailKey::Invited, invites),
            Self::InvitedByImport(actor, user) => by(actor, Action::InvitationMade).about(user).with(DetailKey::Source, "import"),
            Self::OwnerInvited(actor, user) => by(actor, Action::InvitationMade).about(user),
            Self::ChangedByImport(actor, user) => by(actor, Action::UserChanged).about(user).with(DetailKey::Source, "import"),
            Self::Invited { actor, invitation, email, makes_admin, groups, account_expires_at } =>
                by(actor, Action::InvitationMade).with(DetailKey::Email, email).with(DetailKey::Invitation, invitation).with(DetailKey::Admin, makes_admin)
                    .with(DetailKey::Groups, groups.join(","))
                    .with(DetailKey::AccountExpiresAt, account_expires_at.map(format_rfc3339).unwrap_or_default()),
            Self::InvitationWithdrawn { actor, email, .. } => by(actor, Action::InvitationWithdrawn).with(DetailKey::Email, email),
            Self::BackupMade { uid } => by(Actor::Operator, Action::BackupMade).with(DetailKey::Uid, uid),
            Self::NodeCommand { uid, command, node } =>
                by(Actor::Operator, Action::CommandRun).with(DetailKey::Command, command).with(DetailKey::Node, node).with(DetailKey::Uid, uid),
            Self::NodeRemoved { node, name, reason } =>
                by(Actor::System, Action::NodeRemoved).with(DetailKey::Node, node).with(DetailKey::Name, name).with(DetailKey::Reason, reason),
            Self::ActivityForgotten(actor, user) => by(actor, Action::ActivityForgotten).about(user),
            Self::AppSessionsRevoked { actor, app, app_user, handle } =>
                by(actor, Action::SessionsRevoked).at_app(app, actor.way()).with(DetailKey::Name, app_user).with(DetailKey::Session, handle),
            Self::AllAppSessionsRevoked { actor, app, count } =>
                by(actor, Action::SessionsRevoked).at_app(app, actor.way()).with(DetailKey::Kind, "everybody").times(count),
            Self::SessionRead { actor, app, user, handle } =>
                by(actor, Action::SessionRead).at_app(app, actor.way()).about(user).with(DetailKey::Session, handle),
            Self::CertificateRequested(actor, host) => by(actor, Action::CertificateRequested).with(DetailKey::Host, host),
            Self::CertificateIssued { host, expires_at } =>
                by(Actor::System, Action::CertificateIssued).with(DetailKey::Host, host).with(DetailKey::ValidUntil, format_rfc3339(expires_at)),
            Self::CertificateFailed { host, reason, is_first: true } =>
                by(Actor::System, Action::CertificateFailed).with(DetailKey::Host, host).with(DetailKey::Reason, reason),
            Self::UpdatedByProvider(user) => by(Actor::System, Action::AccountChanged).about(user),
            Self::ChangedByDirectory { user, provider, action } => by_directory(action.to_stored(), provider).about(user),
            Self::LdapSyncFailed { provider, reason } => by_directory(Action::LdapSyncFailed, provider).with(DetailKey::Reason, reason),
            Self::LdapSyncHeld { provider, reason } => by_directory(Action::LdapSyncHeld, provider).with(DetailKey::Reason, reason),
            Self::ProviderGroupsLapsed { user, provider } =>
                by(Actor::System, Action::AccountChanged).about(user).with(DetailKey::Provider, provider),

            Self::SignInRefused(user, address) => refused(user?, SIGN_IN_REFUSED).from(address),
            Self::FactorRefused(user, address) => refused(user, WRONG_FACTOR).from(address),
            Self::ReauthenticationRefused(user, address) | Self::PasswordChangeRefused(user, address) =>
                refused(user, "wrong password").from(address),
            Self::PasswordMustChange { user, reason, address } => refused(user, reason).from(address),
            Self::SignInRestricted(user, address) =>
                refused(user, "logonHours or userWorkstations in the directory forbids it").from(address),
            Self::PasskeyRefused { user, address, .. } => refused(user, INVALID_PASSKEY).from(address),
            Self::TokenLacksSecondFactor { user, token } =>
                refused(user, "the owner of the token has no second factor").with(DetailKey::Token, token),
            Self::AuthorizationCodeReused { user, app } =>
                refused(user, "an authorization code was used twice").at_app(app, Way::Oidc),
            Self::RefreshTokenReused { user, app } => refused(user, "a replaced refresh token was used").at_app(app, Way::Oidc),
            Self::AppDenied { user, app, access, address } => {
                let entry = refused(user, name_app_refusal(access)).at_app(app, Way::Oidc);
                match address { Some(address) => entry.from(address), None => entry }
            }
            Self::ForwardAuthDenied { user, host, verdict, address, token } =>
                refused(user?, name_refusal(verdict)).at_app(host, Way::Proxy).from(address)
                    .with(DetailKey::Token, token.unwrap_or_default()),
            Self::MachineTokenRefused(call) => of_machine(Action::Refused, call, Way::Oidc).with(DetailKey::Reason, NOT_ALLOWED),
            Self::MachineDenied(call, AccessDecision::NotCovered) =>
                of_machine(Action::Refused, call, Way::Proxy).with(DetailKey::Reason, "the token is for another host"),
            Self::MachineDenied(call, verdict) => of_machine(Action::Refused, call, Way::Proxy).with(DetailKey::Reason, name_refusal(verdict)),
            Self::RequestForbidden { user, method, route, address } =>
                refused(user?, "no permission").from(address).with(DetailKey::Request, format!("{method} {route}")),

            // `SessionBegun`, a visit, or the change itself has the entry
            Self::SignedIn(..) | Self::SignedInToApp { .. } | Self::OperatorCommand { .. } | Self::GroupsChanged(..)
            | Self::SettingsChanged(..) | Self::SettingsConfirmed(_)
            // nothing that an admin could see has changed
            | Self::SecondFactorRequired(..) | Self::Reauthenticated(..) | Self::ReauthenticatedByEmail(..)
            | Self::FirstAdminLinkMade | Self::PasswordRehashed(_) | Self::PasskeyCounterStalled { .. }
            | Self::CertificateFailed { is_first: false, .. }
            // no account is known
            | Self::RedisAuthenticated(..) | Self::UnknownPasskeyRefused(_) | Self::MailedCodeRefused(..)
            | Self::ProviderAnswerRefused { .. } | Self::AppCredentialsRefused(..) | Self::ForgedCookie(_)
            | Self::RedisPasswordRefused(_) | Self::RateLimited { .. } | Self::RedisThrottled(_) | Self::TicketMisdirected(..)
            | Self::AmbiguousRequestRefused(..) | Self::CrossSiteRequestRefused { .. } => return None,
        };
        Some(entry.0)
    }
}

impl AccountChange {
    fn action(self) -> Action {
        match self {
            Self::Add => Action::UserAdded,
            Self::JoinByList => Action::AccountChanged,
            Self::Edit
            | Self::SetGroups
            | Self::SetEmail
            | Self::Action(
                AdminAction::MakeAdmin | AdminAction::RemoveAdmin | AdminAction::SetRole(_),
            ) => Action::UserChanged,
            Self::SetPassword => Action::UserPasswordSet,
            Self::SendRecoveryLink => Action::UserLinkMade,
            Self::EndSession | Self::Action(AdminAction::EndSessions) => {
                Action::UserSessionsRevoked
            }
            Self::Action(AdminAction::Approve | AdminAction::ApproveAndVerify) => {
                Action::UserApproved
            }
            Self::Expire | Self::Action(AdminAction::Disable) => Action::UserDisabled,
            Self::Action(AdminAction::Enable) => Action::UserEnabled,
            Self::Action(AdminAction::ResetFactors | AdminAction::ResetFactorsKeepingTokens) => {
                Action::UserFactorsReset
            }
            Self::Action(AdminAction::Delete) => Action::UserDeleted,
        }
    }
}

impl LdapAction {
    fn to_stored(self) -> Action {
        match self {
            Self::Add => Action::UserAdded,
            Self::Link => Action::UserLinked,
            Self::Update => Action::UserChanged,
            Self::SignOut => Action::UserPasswordSet,
            Self::Disable => Action::UserDisabled,
            Self::Enable => Action::UserEnabled,
        }
    }
}

impl Actor<'_> {
    /// An event of the audit log that names this actor.
    pub(crate) fn new_event(self, action: Action) -> ActivityEvent {
        let address = match self {
            Self::Admin(visitor, _) => visitor.address,
            Self::User(_)
            | Self::Token(_)
            | Self::App(_)
            | Self::Operator
            | Self::File
            | Self::System
            | Self::Earlier(_) => None,
        };
        ActivityEvent {
            actor: self.admin_id().unwrap_or_default().to_owned(),
            app: self.app_name().to_owned(),
            address: address.map(|it| it.to_string()).unwrap_or_default(),
            ..ActivityEvent::new(action, self.way())
        }
    }
}

struct Entry(ActivityEvent);

impl Entry {
    fn about(mut self, user: &str) -> Self {
        user.clone_into(&mut self.0.user);
        self
    }

    fn from(mut self, address: IpAddr) -> Self {
        self.0.address = address.to_string();
        self
    }

    fn at_app(mut self, app: &str, way: Way) -> Self {
        app.clone_into(&mut self.0.app);
        self.0.way = way;
        self
    }

    fn times(mut self, count: u64) -> Self {
        self.0.count = u32::try_from(count).unwrap_or(u32::MAX);
        self
    }

    fn about_agent(mut self, grant: AgentGrant<'_>) -> Self {
        grant.host.clone_into(&mut self.0.app);
        self.about(grant.user)
            .with(DetailKey::Token, grant.handle)
            .with(DetailKey::Name, grant.name)
    }

    /// Adds what a key or a guest link opens.
    fn with_limits_of(self, token: &PersonalAccessToken) -> Self {
        if token.kind() == TokenKind::Token {
            return self;
        }
        let uses = token.guest_link.as_ref().map(|link| link.uses.to_string());
        self.with(DetailKey::Kind, token.kind().name())
            .with(DetailKey::Opens, token.targets.join("; "))
            .with(DetailKey::Uses, uses.unwrap_or_default())
    }

    /// Adds a fact, unless it is empty.
    fn with(mut self, key: DetailKey, value: impl ToString) -> Self {
        let fact = Some(Detail::fact(key, value)).filter(|it| !it.after.is_empty());
        self.0.details.extend(fact);
        self
    }
}

fn by(actor: Actor<'_>, action: Action) -> Entry {
    Entry(actor.new_event(action))
}

fn by_directory(action: Action, provider: &str) -> Entry {
    Entry(ActivityEvent::new(action, Way::Directory)).with(DetailKey::Provider, provider)
}

fn own(action: Action, user: &str) -> Entry {
    Entry(ActivityEvent::new(action, Way::Own)).about(user)
}

fn of_machine(action: Action, call: MachineCall<'_>, way: Way) -> Entry {
    let entry = Entry(ActivityEvent::new(action, way)).at_app(call.host, way);
    entry
        .from(call.address)
        .with(DetailKey::ClientId, call.client_id)
}

/// The actor decides the kind: nothing that people do to their own accounts is among the changes of admins.
fn by_owner_or_admin(actor: Actor<'_>, [of_owner, of_admin]: [Action; 2]) -> Entry {
    match actor {
        Actor::User(_) => by(actor, of_owner),
        Actor::Admin(..)
        | Actor::Token(_)
        | Actor::App(_)
        | Actor::Operator
        | Actor::File
        | Actor::System
        | Actor::Earlier(_) => by(actor, of_admin),
    }
}

/// Whether an event is the refusal of somebody who has not shown that the account is theirs.
pub(crate) fn is_anonymous(event: &ActivityEvent) -> bool {
    let mut details = event.details.iter();
    event.action == Action::Refused
        && details.any(|it| {
            it.is(DetailKey::Reason)
                && [SIGN_IN_REFUSED, WRONG_FACTOR, INVALID_PASSKEY].contains(&&*it.after)
        })
}

fn refused(user: &str, reason: &str) -> Entry {
    own(Action::Refused, user).with(DetailKey::Reason, reason)
}

fn name_factors(factors: &[&Factor]) -> String {
    let name = |factor: &&Factor| match FactorType::of(factor) {
        FactorType::RecoveryCodes => FactorType::RecoveryCodes.to_string(),
        kind => format!("{kind} ({})", factor.name),
    };
    factors.iter().map(name).collect::<Vec<_>>().join(", ")
}

fn name_methods(methods: AuthMethods) -> String {
    let names = [
        (AuthMethods::PASSWORD, "password"),
        (AuthMethods::LINK, "link"),
        (AuthMethods::PROVIDER, "provider"),
        (AuthMethods::PASSKEY, "passkey"),
        (AuthMethods::UNCONFIRMED_PASSKEY, "unconfirmed_passkey"),
        (AuthMethods::TOTP, "totp"),
        (AuthMethods::RECOVERY_CODE, "recovery_code"),
    ];
    let used = names.iter().filter(|(method, _)| methods.contains(*method));
    used.map(|(_, name)| *name).collect::<Vec<_>>().join(",")
}
