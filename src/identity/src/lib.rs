//! Accounts, sign-in, sessions, OIDC and cluster-wide settings.
//!
//! It reads the state of `sojourn-store`, and submits every change to the replicated log as an `Op`.
//! It serves neither HTTP nor the Redis protocol.
//!
//! # Services
//!
//! Each service is a struct whose fields are all that it may use. [`Identity`] builds them from the
//! bottom up, so a service can hold only those that come before it in this table.
//!
//! | folder | services |
//! |---|---|
//! | `local` | [`LiveConfig`], [`Replica`], [`AccessControl`], [`Sealer`] |
//! | `audit` | [`Recorder`], [`SecurityLog`] |
//! | `users` | [`UserStore`], [`RateLimits`], [`Admins`] |
//! | `sessions` | [`Tickets`], [`Sessions`] |
//! | `email` | [`MailLinks`], [`Outbox`] |
//! | `settings_store` | [`SettingsStore`] |
//! | `session_directory` | [`SessionDirectory`], [`SessionCensus`] |
//! | `ldap` | [`ldap::Ldap`] |
//! | `apps` | [`Apps`] |
//! | `webhooks` | [`Webhooks`] |
//! | `tokens` | [`AccessTokens`], [`keys::Keys`], [`SecretPages`], [`SignedIdentities`] |
//! | `oidc` | [`SigningKeyStore`], [`Machines`], [`OAuth`], [`OpenApps`], [`LostAccess`], [`DeviceFlow`] |
//! | `authentication` | [`ProviderTokens`], [`SessionRenewal`], [`Factors`], [`SignIn`], [`Providers`] |
//! | `account_changes` | [`Invitations`], [`Accounts`], [`Administration`], [`AccountImport`] |
//! | `settings` | [`Settings`] |
//!
//! [`Invitations`] comes before [`Providers`], because a first sign-in can accept an invitation.
//! [`Activity`] is in `audit`, but comes after `users`, because it looks up the people in events.
//! [`SignedIdentities`] comes after [`SigningKeyStore`], and [`ldap::LdapSync`] after `account_changes`.
//!
//! Decisions are pure functions beside the services: [`sojourn_access`] for a request or a change of
//! the settings, [`restore`] for a backup. Four types are shared by all: [`Actor`],
//! [`Permission`], [`Event`] and [`sojourn_access::Subject`].
//!
//! # Decisions and their cost
//!
//! - **Session metadata says who is signed in**, never the session's value, because apps can write
//!   the value through Redis. An app's `passport.user` is trusted only if the app was added with
//!   `--may-sign-in`, only for other services, and never for an admin.
//! - **Managing the account needs the account cookie.** Apps on the same domain receive the session
//!   cookie, so that cookie only identifies the session. Passwords, tokens and `/admin` also
//!   require the account cookie, which only this host receives.
//! - **Changing credentials needs recent authentication.** The session metadata records how and
//!   when the user authenticated. After ten minutes, they must re-authenticate, with a second
//!   factor if they have one. That renews the account cookie. The cost is one more form.
//! - **Each user has a session epoch.** A sign-in reads it before it verifies the password, and the
//!   leader refuses to begin a session under an older one. So a password change, a new second
//!   factor or a sign-out everywhere wins against a sign-in in progress.
//! - **A sign-in that waits for its second factor is not stored.** The browser holds an encrypted
//!   token, so every node can finish it. The `Op` that begins the session records token and code as
//!   used, so no two nodes accept the same code.
//! - **Read first, then check freshness.** A node that may be behind asks the leader. Without an
//!   answer it refuses (503) rather than accept a session that may be revoked.
//! - **Attempts are counted in the log before the password is hashed.** This costs a commit per
//!   sign-in, but limits hold on every node and after a restart.
//! - **Known and unknown email addresses get the same answer after the same time**, so sign-in does
//!   not reveal who has an account. The cost is a hash for each unknown address.

mod account_changes;
mod actor;
pub mod apps;
mod audit;
mod authentication;
mod crypto_costs;
mod email;
pub mod ldap;
mod local;
mod oidc;
mod permission;
mod session_directory;
mod sessions;
pub mod settings;
mod settings_store;
#[cfg(any(test, feature = "test-helpers"))]
mod test_costs;
#[cfg(any(test, feature = "test-helpers"))]
pub mod test_log;
#[cfg(test)]
mod test_server;
mod tokens;
mod users;
mod visitor;
mod webhooks;
mod wiring;

use std::net::IpAddr;

pub use account_changes::account_import;
pub use account_changes::account_import::{
    AccountImport, AccountImportReport, EarlierRows, ImportOptions, ImportRow, ImportedAccount,
    Interface, Invite, RejectedRow, RowResult,
};
pub use account_changes::account_view::{AccountOverview, AccountView};
pub use account_changes::accounts;
pub use account_changes::accounts::expiry::parse_expiry;
pub use account_changes::accounts::history::{ChangeView, ChangedBy, HistoryView};
pub use account_changes::accounts::language_tag::parse_language;
pub use account_changes::accounts::links::LinkPurpose;
pub use account_changes::accounts::own_account::EmailChange;
pub use account_changes::accounts::own_password::PasswordChange;
pub use account_changes::accounts::verification::MailLink;
pub use account_changes::accounts::{Accounts, SignUp};
pub use account_changes::administration;
pub use account_changes::administration::action::AdminAction;
pub use account_changes::administration::bulk::BulkAction;
pub use account_changes::administration::creation::CreatedAccount;
pub use account_changes::administration::operator::{MailDelivery, OperatorSignUp};
pub use account_changes::administration::search::{
    FoundPeople, PeopleCounts, PeopleOrder, PeopleSearch, PersonView,
};
pub use account_changes::administration::{AccountSearchResult, Administration};
pub use account_changes::invitations::terms::InvitationTerms;
pub use account_changes::invitations::{Invitation, Invitations};
pub use account_changes::one_time_link::{OneTimeLink, OneTimeLinkPurpose};
pub use account_changes::restore;
pub use actor::{Actor, Backend};
pub use audit::activity;
pub use audit::activity::Activity;
pub use audit::recorder::Recorder;
pub use audit::security_log::SecurityLog;
pub use audit::security_log::event::{AccountChange, AgentGrant, Event, MachineCall};
pub use authentication::factors;
pub use authentication::factors::{
    AddedFactor, ConfirmationWays, FactorAuthentication, FactorType, FactorView, Factors,
    PasskeyChallenge, PasskeyOccasion, SecondStep, TotpSetup,
};
pub use authentication::providers::kept_tokens::ProviderTokens;
pub use authentication::providers::{
    ProviderAccountView, ProviderButton, ProviderCallback, ProviderHealth, ProviderLink,
    ProviderOutcome, ProviderRedirect, ProviderToken, Providers,
};
pub use authentication::session_renewal::SessionRenewal;
pub use authentication::signin::second_factor::PendingSignIn;
pub use authentication::signin::step_up::Reauthentication;
pub use authentication::signin::{PasswordSignIn, SignIn, SignInStep};
pub use tokens::access_tokens::{
    AccessTokenRequest, AccessTokens, GuestLinkDetails, IssuedToken, OwnedToken, TokenDetails,
    permitted_scopes,
};

pub use apps::token_format::{PREFIX as TOKEN_PREFIX, prefix_of as token_prefix_of};
pub use apps::{AppDetails, AppRegistration, Apps};
pub use crypto_costs::CryptoCosts;
pub use email::listed_invitation::OpenInvitation;
pub use email::mail_link_purpose::MailLinkPurpose;
pub use email::mail_links::{MailLinks, OldMailLink};
pub use email::outbox::{
    AppReturn, AskedMail, CodeRefusal, FailedMail, MailAsker, MailDetail, MailFailure,
    MailFailureCause, MailKind, MailServerToken, MailTicket, MailedFactor, Outbox, OutboxSummary,
    RenderableMail,
};
pub use local::access_control::AccessControl;
pub use local::cookie;
pub use local::http_client::{HttpClient, UpstreamSender};
pub use local::live_config::LiveConfig;
pub use local::metrics::describe_sign_ins;
pub use local::replica::Replica;
pub use local::sealed::{Sealer, decrypt, encrypt};
pub use oidc::introspection::{AppTokenInfo, IntrospectionResult, TokenHolder};
pub use oidc::signing_keys::SigningKeyStore;
pub use oidc::{
    AGENT_TOKEN_PREFIX, AgentPrompt, AgentRefusal, AgentRegistration, AgentResource, Agents,
    AllowedAgent, AuthorizationStep, ClientRequest, ConnectedApp, ConsentAnswer, ConsentPrompt,
    DeniedAuthorization, Fields, FormAnswer, LogoutStep, OAuth, OauthError, TokenResponse,
    ValidAgent, WayBack,
};
pub use oidc::{
    DEVICE_GRANT_TYPE, DEVICE_PATH, DEVICE_TOKEN_PREFIX, DeviceAuthorization, DeviceFlow,
    DevicePrompt, DeviceStep, ValidDevice,
};
pub use oidc::{LostAccess, OpenApps, SignOuts};
pub use oidc::{MACHINE_GRANT_TYPE, MachineClaims, MachineToken, MachineTokenResponse, Machines};
pub use permission::{Permission, is_privileged};
pub use session_directory::SessionDirectory;
pub use session_directory::census::{AppCounts, Census, SessionCensus, StoreSample};
pub use session_directory::data::escape_invisible;
pub use session_directory::list::{ListedSessions, SessionList};
pub use session_directory::page::{SessionOrder, SessionPage, SessionQuery, SessionSource};
pub use session_directory::prefix_usage::{PrefixCounter, PrefixUsage, find_prefix_len};
pub use session_directory::revoke::RevokedSessions;
pub use sessions::events::{
    Delivery, EventId, EventStream, SessionEventBuffer, StoredSessionEvent,
};
pub use sessions::list::LiveSession;
pub use sessions::tickets::{Arrival, BindDigest, NewGuestCookie, Tickets};
pub use sessions::user_agent::split_device_label;
pub use sessions::{SessionGrant, Sessions};
pub use settings::Settings;
pub use settings_store::conversion::Conversion;
pub use settings_store::old_settings::{OldSettings, RemovedApp};
pub use settings_store::{ChangeWay, Consent, Consequences, SettingsStore};
use sojourn_base::locale::Locale;
pub use sojourn_store::jobs::Worker;
pub use sojourn_store::replicated_log::{BoxFuture, Consistency};
pub use sojourn_store::state::{
    Attributes, AuthMethod, Authentication, ChangeKind, Expiry, LanguageEdit, Profile, Role,
    Scopes, SessionEvent, SessionPosition, TokenKind, User, UserEdit, UserOutcome,
};
pub use tokens::keys;
pub use tokens::secret_pages::SecretPages;
pub use tokens::signed_identity::SignedIdentities;
pub use users::admins::Admins;
pub use users::email_address::normalize_email;
pub use users::full_name::split_full_name;
pub use users::index::filter::{PeopleFilter, PeopleView, RoleFilter, Since};
pub use users::index::folding::SearchWords;
pub use users::index::pasted::{ListedPerson, split_pasted_list};
pub use users::person_name::is_in_family_first_script;
pub use users::rate_limit::{DeviceCookie, RateLimits};
pub use users::user_store::UserStore;
pub use visitor::{Cookies, Session, Visitor};
pub use webhooks::Webhooks;
pub use wiring::{Identity, IdentitySettings};

/// What a request tells about its sender: address, user agent, device cookie and language.
#[derive(Debug, Clone)]
pub struct Client {
    /// The peer's address, or the one that a trusted proxy reports.
    pub address: IpAddr,
    /// The `User-Agent` header, or empty.
    pub user_agent: String,
    pub device_cookie: DeviceCookie,
    /// The language in which it reads pages, if it asks for one of several that are offered.
    pub language: Option<Locale>,
    /// Its answer to "Stay signed in"; `None` if the request has none.
    pub remember: Option<bool>,
}

/// The browser in which a session may begin. The visitor's current session ends with that.
#[derive(Clone, Copy)]
pub struct Browser<'a> {
    pub visitor: &'a Visitor,
    pub client: &'a Client,
}

#[cfg(test)]
mod tests;
