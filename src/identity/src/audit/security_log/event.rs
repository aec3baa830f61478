//! Event: everything that the security log and the audit log report, and every change of an account or a setting.
//!
//! An event names users by id and clients by IP address. It never contains what was typed: an "email
//! address" may be a password in the wrong field.

use std::net::{IpAddr, SocketAddr};

use sojourn_access::impact::AccessChange;
use sojourn_access::{AccessDecision, AppAccess};
use sojourn_base::clock::Millis;
use sojourn_base::text::Text;
use sojourn_store::state::{AuthMethods, Factor, PersonalAccessToken, UserChange};

use super::ldap_action::LdapAction;
use crate::account_changes::administration::action::AdminAction;
use crate::actor::Actor;
use crate::email::mail_link_purpose::MailLinkPurpose;
use crate::settings_store::record::SettingsRevision;

type UserId<'a> = &'a str;

/// What was done to an account.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum AccountChange {
    Action(AdminAction),
    Add,
    /// Names, user name, attributes or groups.
    Edit,
    SetGroups,
    SetEmail,
    SetPassword,
    EndSession,
    SendRecoveryLink,
    /// Disabled, because its expiry date has come.
    Expire,
    /// Joined a group whose list of members has had its email address for some time.
    JoinByList,
}

/// What a user has allowed an AI agent.
#[derive(Clone, Copy)]
pub struct AgentGrant<'a> {
    pub user: UserId<'a>,
    pub handle: &'a str,
    /// What the agent calls itself.
    pub name: &'a str,
    /// Of the service.
    pub host: &'a str,
}

/// A machine, and the host that it wants to reach.
#[derive(Clone, Copy)]
pub struct MachineCall<'a> {
    pub client_id: &'a str,
    pub host: &'a str,
    pub address: IpAddr,
}

#[derive(Clone, Copy)]
#[must_use = "log it, or submit it with its change"]
pub enum Event<'a> {
    // sign-in
    SignedIn(UserId<'a>, IpAddr),
    /// Any sign-in, also by a link or right after a sign-up.
    SessionBegun {
        user: UserId<'a>,
        methods: AuthMethods,
        device: &'a str,
        address: IpAddr,
    },
    SecondFactorRequired(UserId<'a>, IpAddr),
    Reauthenticated(UserId<'a>, IpAddr),
    ReauthenticatedByEmail(UserId<'a>, IpAddr),
    SignedInToApp {
        user: UserId<'a>,
        app: &'a str,
        address: IpAddr,
    },
    /// The first token of a day that a machine gets for a host.
    MachineTokenIssued(MachineCall<'a>),
    /// With the name of the app.
    RedisAuthenticated(Option<&'a str>, SocketAddr),

    // what people change in their own accounts
    SignedUp(UserId<'a>, IpAddr),
    EmailChanged(UserId<'a>),
    PasswordChanged(UserId<'a>, IpAddr),
    PasswordSetByLink(UserId<'a>, IpAddr),
    MailLinkUsed(UserId<'a>, MailLinkPurpose, IpAddr),
    FirstAdminCreated(UserId<'a>, IpAddr),
    PromotedToFirstAdmin(UserId<'a>, IpAddr),
    OwnAccountDeleted {
        user: UserId<'a>,
        was_privileged: bool,
    },
    FactorAdded {
        factor: &'a Factor,
        /// The factors that it replaces.
        lost: &'a [&'a Factor],
        address: IpAddr,
    },
    FactorsRemoved(&'a [&'a Factor]),
    RecoveryCodesMade(UserId<'a>),
    SecondStepChosen {
        user: UserId<'a>,
        is_demanded: bool,
    },
    ProviderLinked {
        user: UserId<'a>,
        provider: &'a str,
        address: IpAddr,
    },
    ProviderUnlinked {
        user: UserId<'a>,
        provider: &'a str,
        address: IpAddr,
    },
    TokenIssued {
        token: &'a PersonalAccessToken,
        actor: Actor<'a>,
    },
    TokenRevoked {
        token: &'a str,
        actor: Actor<'a>,
    },
    /// The first request of a day that a key has opened.
    KeyUsed {
        key: &'a PersonalAccessToken,
        host: &'a str,
        address: IpAddr,
    },
    /// A guest link has admitted a browser.
    GuestLinkUsed {
        link: &'a PersonalAccessToken,
        host: &'a str,
        address: IpAddr,
    },
    AgentAllowed {
        grant: AgentGrant<'a>,
        client_id: &'a str,
        resource: &'a str,
        callback: &'a str,
        /// The agent's own.
        address: IpAddr,
    },
    AgentRevoked(AgentGrant<'a>, Actor<'a>),
    /// The first request of a day that an agent's token has opened.
    AgentUsed(AgentGrant<'a>, IpAddr),
    /// The user has allowed a device to sign in, or has refused that.
    DeviceAnswered {
        user: UserId<'a>,
        app: &'a str,
        is_allowed: bool,
        /// The browser's.
        address: IpAddr,
        device_address: IpAddr,
        /// The host that the device wants to call.
        host: Option<&'a str>,
    },
    AppDisconnected {
        user: UserId<'a>,
        app: &'a str,
    },
    SessionRevoked {
        user: UserId<'a>,
        handle: &'a str,
    },
    SessionsRevoked {
        user: UserId<'a>,
        count: u64,
    },

    // administration
    AccountChanged(Actor<'a>, UserId<'a>, AccountChange),
    /// A further line for a change that names groups.
    GroupsChanged(&'a UserChange),
    /// It names no email address, because `activity forget` would not find it here.
    AccountsImported {
        actor: Actor<'a>,
        /// The groups that any of the new accounts has.
        groups: &'a [String],
        invites: bool,
    },
    /// An account that existed before gets a link for its first password.
    InvitedByImport(Actor<'a>, UserId<'a>),
    /// The owner of an account that cannot sign in yet.
    OwnerInvited(Actor<'a>, UserId<'a>),
    ChangedByImport(Actor<'a>, UserId<'a>),
    Invited {
        actor: Actor<'a>,
        invitation: &'a str,
        email: &'a str,
        makes_admin: bool,
        groups: &'a [String],
        account_expires_at: Option<Millis>,
    },
    InvitationWithdrawn {
        actor: Actor<'a>,
        invitation: Option<&'a str>,
        email: &'a str,
    },
    /// Sessions of an app, which belong to no user of Sojourn or are selected by the app's ID of a user.
    AppSessionsRevoked {
        actor: Actor<'a>,
        app: &'a str,
        /// The ID in the sessions, or empty.
        app_user: &'a str,
        /// Empty unless it is one session.
        handle: &'a str,
    },
    /// All sessions of an app, with the number of the live ones.
    AllAppSessionsRevoked {
        actor: Actor<'a>,
        app: &'a str,
        count: u64,
    },
    /// An admin has seen the data in a session.
    SessionRead {
        actor: Actor<'a>,
        app: &'a str,
        /// Empty unless it belongs to a user of Sojourn.
        user: UserId<'a>,
        handle: &'a str,
    },
    SettingsChanged(&'a SettingsRevision, &'a [AccessChange]),
    SettingsConfirmed(&'a SettingsRevision),
    OperatorCommand {
        /// The Unix user.
        uid: u32,
        command: &'a str,
        user: Option<UserId<'a>>,
        name: Option<&'a str>,
    },
    /// A command that changes nodes or backups, and so has no `Op` with an event.
    NodeCommand {
        uid: u32,
        command: &'a str,
        node: &'a str,
    },
    /// A copy of all data has left the node.
    BackupMade {
        uid: u32,
    },
    ActivityForgotten(Actor<'a>, UserId<'a>),
    /// With the host.
    CertificateRequested(Actor<'a>, &'a str),

    // what Sojourn changes by itself
    FirstAdminLinkMade,
    PasswordRehashed(UserId<'a>),
    UpdatedByProvider(UserId<'a>),
    ChangedByDirectory {
        user: UserId<'a>,
        provider: &'a str,
        action: LdapAction,
    },
    LdapSyncFailed {
        provider: &'a str,
        reason: &'a str,
    },
    LdapSyncHeld {
        provider: &'a str,
        reason: &'a str,
    },
    ProviderGroupsLapsed {
        user: UserId<'a>,
        provider: &'a str,
    },
    /// The leader has removed a member that was silent.
    NodeRemoved {
        node: u64,
        name: &'a str,
        reason: &'a str,
    },
    CertificateIssued {
        host: &'a str,
        expires_at: Millis,
    },
    CertificateFailed {
        host: &'a str,
        reason: &'a str,
        /// Whether it is the first failure since the last success.
        is_first: bool,
    },

    // refused credentials
    SignInRefused(Option<UserId<'a>>, IpAddr),
    FactorRefused(UserId<'a>, IpAddr),
    ReauthenticationRefused(UserId<'a>, IpAddr),
    PasswordChangeRefused(UserId<'a>, IpAddr),
    /// The password is correct, but the directory demands a new one.
    PasswordMustChange {
        user: UserId<'a>,
        reason: &'a str,
        address: IpAddr,
    },
    /// The password is correct, but the directory limits the account to certain hours or computers.
    SignInRestricted(UserId<'a>, IpAddr),
    PasskeyRefused {
        user: UserId<'a>,
        reason: &'a str,
        address: IpAddr,
    },
    UnknownPasskeyRefused(IpAddr),
    PasskeyCounterStalled {
        user: UserId<'a>,
        factor: &'a str,
    },
    MailedCodeRefused(MailLinkPurpose, IpAddr),
    ProviderAnswerRefused {
        provider: &'a str,
        reason: &'a str,
    },
    TokenLacksSecondFactor {
        user: UserId<'a>,
        token: &'a str,
    },
    /// With the name of the app, if it exists.
    AppCredentialsRefused(Option<&'a str>, IpAddr),
    AuthorizationCodeReused {
        user: UserId<'a>,
        app: &'a str,
    },
    RefreshTokenReused {
        user: UserId<'a>,
        app: &'a str,
    },
    ForgedCookie(IpAddr),
    /// With the host at which it arrived.
    TicketMisdirected(&'a str, IpAddr),
    RedisPasswordRefused(SocketAddr),

    // refused requests
    RateLimited {
        address: IpAddr,
        what: &'a str,
        wait_ms: i64,
    },
    RedisThrottled(SocketAddr),
    AppDenied {
        user: UserId<'a>,
        app: &'a str,
        access: AppAccess,
        address: Option<IpAddr>,
    },
    ForwardAuthDenied {
        user: Option<UserId<'a>>,
        host: &'a str,
        verdict: AccessDecision,
        address: IpAddr,
        /// The id of the key or the agent that asked for the user.
        token: Option<&'a str>,
    },
    /// A machine has asked for a token that the rules do not give it.
    MachineTokenRefused(MachineCall<'a>),
    /// Forward auth has refused a valid token.
    MachineDenied(MachineCall<'a>, AccessDecision),
    AmbiguousRequestRefused(&'a Text, IpAddr),
    RequestForbidden {
        user: Option<UserId<'a>>,
        method: &'a str,
        route: &'a str,
        address: IpAddr,
    },
    CrossSiteRequestRefused {
        method: &'a str,
        route: &'a str,
        address: IpAddr,
    },
}
