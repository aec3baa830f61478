//! Accounts, sign-in, sessions, OIDC, access rules and cluster-wide settings.
//!
//! It reads the state of `sojourn-store`, and submits every change to the replicated log as an `Op`.
//! It uses only that crate and `sojourn-base`, and serves neither HTTP nor the Redis protocol.
//!
//! # Services
//!
//! Each service is a struct whose fields are all that it may use. [`Identity`] builds them from the
//! bottom up, so a service can hold only those that come before it in this table.
//!
//! | layer | services |
//! |---|---|
//! | this node | [`LiveConfig`], [`Recorder`], [`SecurityLog`], [`Replica`], [`AccessControl`], [`Sealer`] |
//! | stored accounts | [`UserStore`], [`RateLimits`], [`Admins`], [`Activity`] |
//! | sessions | [`Tickets`], [`Sessions`] |
//! | email | [`MailLinks`], [`Outbox`] |
//! | apps | [`SettingsStore`], [`Apps`], [`AccessTokens`], [`keys::Keys`], [`SigningKeyStore`], [`SignedIdentities`], [`OAuth`] |
//! | authentication | [`ProviderTokens`], [`SessionRenewal`], [`Factors`], [`SignIn`], [`Providers`] |
//! | account changes | [`Invitations`], [`Accounts`], [`Administration`], [`AccountImport`] |
//! | settings | [`Settings`] |
//!
//! Decisions are pure functions beside them: [`access`] for a request, `gate` for a change of the
//! settings, [`restore`] for a backup. Four types are shared by all: [`Actor`], [`Permission`],
//! [`Event`] and [`access::AccessRequest`].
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

pub mod access;
mod access_control;
mod access_tokens;
pub mod account_import;
mod account_view;
pub mod accounts;
pub mod activity;
mod actor;
pub mod administration;
mod admins;
pub mod apps;
mod calendar;
mod checked_proof;
pub mod cookie;
mod directory;
mod email_address;
pub mod factors;
mod gate;
mod http_client;
mod invitation_epoch;
mod invitations;
pub mod keys;
mod live_config;
mod mail_link_purpose;
mod mail_links;
mod metrics;
mod oauth;
mod outbox;
pub mod passwords;
mod permission;
mod person_name;
mod providers;
mod rate_limit;
mod recorder;
mod replica;
pub mod restore;
pub(crate) mod sealed;
mod security_log;
mod session_renewal;
mod sessions;
pub mod settings;
mod settings_store;
mod signed_identity;
mod signin;
#[cfg(any(test, feature = "test-helpers"))]
pub mod test_log;
#[cfg(test)]
mod test_server;
mod tickets;
mod user_store;
mod username;
mod uuid_v7;
mod visitor;
mod wiring;

use std::net::IpAddr;

pub use access_control::AccessControl;
pub use access_tokens::{
    AccessTokenRequest, AccessTokens, GuestLinkDetails, IssuedToken, OwnedToken, TokenDetails,
    permitted_scopes,
};
pub use account_import::{
    AccountImport, AccountImportReport, EarlierRows, ImportOptions, ImportRow, ImportedAccount,
    Invite, RejectedRow, RowResult,
};
pub use account_view::{AccountOverview, AccountView};
pub use accounts::expiry::parse_expiry;
pub use accounts::history::{ChangeView, ChangedBy, HistoryView};
pub use accounts::language_tag::parse_language;
pub use accounts::links::{LinkPurpose, OneTimeLink, OneTimeLinkPurpose};
pub use accounts::own_account::EmailChange;
pub use accounts::own_password::PasswordChange;
pub use accounts::verification::MailLink;
pub use accounts::{Accounts, SignUp};
pub use activity::Activity;
pub use actor::Actor;
pub use administration::action::AdminAction;
pub use administration::bulk::BulkAction;
pub use administration::operator::{MailDelivery, OperatorSignUp};
pub use administration::search::{
    FoundPeople, PeopleCounts, PeopleOrder, PeopleSearch, PersonView,
};
pub use administration::{AccountSearchResult, Administration};
pub use admins::Admins;
pub use apps::token_format::{PREFIX as TOKEN_PREFIX, prefix_of as token_prefix_of};
pub use apps::{AppDetails, AppRegistration, Apps};
pub use directory::filter::{PeopleFilter, PeopleView, RoleFilter, Since};
pub use directory::folding::SearchWords;
pub use directory::pasted::{ListedPerson, split_pasted_list};
pub use factors::{
    AddedFactor, ConfirmationWays, FactorProof, FactorType, FactorView, Factors, PasskeyChallenge,
    PasskeyOccasion, SecondStep, TotpSetup,
};
pub use invitations::open::OpenInvitation;
pub use invitations::{Invitation, InvitationTerms, Invitations};
pub use live_config::LiveConfig;
pub use mail_link_purpose::MailLinkPurpose;
pub use mail_links::{MailLinks, OldMailLink};
pub use metrics::describe_sign_ins;
pub use oauth::introspection::{AppTokenInfo, IntrospectionResult};
pub use oauth::signing_keys::SigningKeyStore;
pub use oauth::{
    AGENT_TOKEN_PREFIX, AgentPrompt, AgentRefusal, AgentRegistration, AgentResource, Agents,
    AllowedAgent, AuthorizationStep, ClientRequest, ConnectedApp, ConsentAnswer, ConsentPrompt,
    DeniedAuthorization, Fields, FormAnswer, LogoutStep, OAuth, OauthError, TokenResponse,
    ValidAgent, WayBack,
};
pub use outbox::{
    AskedMail, CodeRefusal, FailedMail, MailAsker, MailFailure, MailFailureCause, MailKind,
    MailServerToken, MailTicket, MailedFactor, Outbox, OutboxSummary, RenderableMail,
};
pub use permission::{Permission, is_privileged};
pub use providers::kept_tokens::ProviderTokens;
pub use providers::{
    ProviderAccountView, ProviderButton, ProviderCallback, ProviderLink, ProviderOutcome,
    ProviderRedirect, ProviderToken, Providers,
};
pub use rate_limit::{DeviceCookie, RateLimits};
pub use recorder::Recorder;
pub use replica::Replica;
pub use sealed::Sealer;
pub use security_log::SecurityLog;
pub use security_log::event::{AccountChange, AgentGrant, Event};
pub use session_renewal::SessionRenewal;
pub use sessions::edit::RawMembers;
pub use sessions::events::{
    Delivery, EventId, EventStream, SessionEventBuffer, StoredSessionEvent,
};
pub use sessions::list::{LiveSession, SessionList};
pub use sessions::user_agent::split_device_label;
pub use sessions::{SessionGrant, Sessions};
pub use settings::Settings;
pub use settings_store::{ChangeWay, Consent, SettingsStore};
pub use signed_identity::SignedIdentities;
pub use signin::second_factor::PendingSignIn;
pub use signin::step_up::ReauthProof;
pub use signin::{PasswordSignIn, SignIn, SignInStep};
use sojourn_base::locale::Locale;
pub use sojourn_store::replicated_log::Consistency;
pub use sojourn_store::state::{
    Attributes, AuthMethod, ChangeKind, Expiry, LanguageEdit, Profile, Proof, Role, Scopes,
    SessionEvent, TokenKind, User, UserEdit, UserOutcome,
};
pub use tickets::{Arrival, BindDigest, Tickets};
pub use user_store::UserStore;
pub use visitor::{Cookies, Session, Visitor};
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
}

/// The browser in which a session may begin. The visitor's current session ends with that.
#[derive(Clone, Copy)]
pub struct Browser<'a> {
    pub visitor: &'a Visitor,
    pub client: &'a Client,
}

#[cfg(test)]
mod tests;
