//! OAuth: Sojourn as OpenID Provider, for apps that cannot read its sessions.
//!
//! `web` serves the endpoints and calls the functions here. They take the fields of a request as
//! they were sent.
//!
//! # The path of a sign-in to an app
//!
//! 1. The browser brings an authorization request. `request` and `redirect_uri` validate it, and
//!    `authorize` decides whether the visitor must sign in, re-authenticate, or give consent.
//! 2. `code` encrypts the result into an authorization code. Nothing is stored yet.
//! 3. The app authenticates (`client`) and exchanges the code (`token`). This creates a grant
//!    (`grant`): one entry that ends with the session. The app gets an access token and a refresh
//!    token (`token_format`), and an ID token (`id_token`) with the claims that its scopes allow
//!    (`claims`, `scopes`), signed by one of `signing_keys`.
//! 4. Each use of a token checks the grant, the session, and that the user may still access the app
//!    (`app_access`).
//! 5. Apps sign people out through `logout`. When a session expires or is revoked, `back_channel`
//!    tells its apps. `open_apps` names those that cannot be told. `lost_access` signs out whom
//!    an app's rules no longer let in, and `restored_grants` those who signed in before a restore.
//!
//! `connected_apps` lists grants for their users, `continued_grants` keeps them when a session gets
//! a new id, and `discovery` describes the endpoints. `introspection` tells an app whom a token of
//! any kind belongs to. `agents` gives AI agents tokens for a service behind the reverse proxy.
//! `device` replaces steps 1 and 2 for a program without a browser. `machines` gives a service tokens for
//! itself. Both read the host of a token with `token_host`.
//!
//! # Decisions
//!
//! - **The same access check as for forward auth** applies to authorizations and to every use
//!   of a token. So access rules, approval and required MFA apply to all apps.
//! - **Access tokens are not stored.** A token names its grant, and a MAC protects it. The cost: a
//!   single access token cannot be revoked, only its grant.
//! - **Refresh tokens are stored as digests** and survive a new cluster secret. Those of public
//!   apps change with each use, and a stolen one revokes the grant as soon as both copies are used
//!   (`refresh`).
//! - **The grant is the queue for logout tokens.** A new leader finds all that are due, without a
//!   second record.
//! - **An authorization asks for consent only where this protects the user.** Operators add apps,
//!   so they have consented on behalf of all users. But any program on a device can pretend to be a
//!   native app.
//! - **ID tokens contain the claims of the scopes.** OpenID Connect allows this, and many apps
//!   never ask `userinfo`.
//!
//! Deliberately absent: the implicit flow, request objects, dynamic registration of OIDC clients,
//! plain PKCE.

mod agents;
mod app_access;
mod authorize;
mod back_channel;
mod claims;
mod client;
mod code;
mod connected_apps;
mod continued_grants;
mod device;
mod discovery;
mod grant;
mod id_token;
pub(crate) mod introspection;
mod logout;
mod lost_access;
mod machines;
mod open_apps;
mod redirect_uri;
mod refresh;
mod request;
mod restored_grants;
mod scopes;
pub(crate) mod signing_keys;
#[cfg(test)]
mod tests;
mod token;
mod token_format;
mod token_host;
mod wanted_authentication;

use std::sync::Arc;

pub use agents::{
    AgentPrompt, AgentRefusal, AgentRegistration, AgentResource, Agents, AllowedAgent, ValidAgent,
};
pub(crate) use authorize::demanded_age_secs;
pub use authorize::{AuthorizationStep, ConsentAnswer, ConsentPrompt, DeniedAuthorization};
pub use client::ClientRequest;
pub use connected_apps::ConnectedApp;
pub(crate) use device::remove_device_requests;
pub use device::{
    DEVICE_PATH, DeviceAuthorization, DeviceFlow, DevicePrompt, DeviceStep, ValidDevice,
};
pub use logout::{LogoutStep, WayBack};
pub(crate) use lost_access::AccountChanges;
pub use lost_access::{LostAccess, SignOuts};
pub use machines::{
    MACHINE_GRANT_TYPE, MachineClaims, MachineToken, MachineTokenResponse, Machines,
};
pub use open_apps::OpenApps;
pub use request::FormAnswer;
pub(crate) use restored_grants::{end_restored_grants, mark_as_restored};
use scopes::OauthScopes;
use sojourn_base::error::Error;
use sojourn_store::replicated_log::ReplicatedLog;
use sojourn_store::state::State;
pub use token::{DEVICE_GRANT_TYPE, TokenResponse};
pub use token_format::{AGENT_TOKEN_PREFIX, DEVICE_TOKEN_PREFIX};

use crate::apps::Apps;
use crate::audit::recorder::Recorder;
use crate::audit::security_log::SecurityLog;
use crate::local::access_control::AccessControl;
use crate::local::http_client::HttpClient;
use crate::local::live_config::LiveConfig;
use crate::local::sealed::Sealer;
use crate::session_directory::SessionDirectory;
use crate::sessions::Sessions;
use crate::sessions::touch_queue::TouchQueue;
use crate::tokens::access_tokens::AccessTokens;
use crate::users::user_store::UserStore;
use signing_keys::SigningKeyStore;

/// The fields of a form or a query: names and values, decoded. Only `resource` and `audience` repeat.
pub type Fields = [(String, String)];

/// Why a request of an app failed.
#[derive(Debug, thiserror::Error)]
pub enum OauthError {
    /// The app must change something. `code` is the value of `error` in RFC 6749 and OpenID
    /// Connect; `description` is a sentence for the app's developer, in ASCII without quotes and
    /// backslashes.
    #[error("{code}: {description}")]
    Refused {
        code: &'static str,
        description: String,
    },
    /// This server cannot answer at the moment, or the client made too many requests.
    #[error(transparent)]
    Failed(#[from] Error),
}

fn refuse(code: &'static str, description: impl Into<String>) -> OauthError {
    OauthError::Refused {
        code,
        description: description.into(),
    }
}

/// A field's value; empty if it was not sent.
fn find_field<'a>(fields: &'a Fields, name: &str) -> &'a str {
    fields
        .iter()
        .find(|(sent, _)| sent == name)
        .map_or("", |(_, value)| value)
}

/// The OIDC provider: authorization, tokens, grants and logout.
pub struct OAuth {
    pub(crate) state: Arc<State>,
    pub(crate) log: Arc<dyn ReplicatedLog>,
    pub(crate) touch_queue: Arc<TouchQueue>,
    pub(crate) http_client: HttpClient,
    pub(crate) config: Arc<LiveConfig>,
    pub(crate) security_log: Arc<SecurityLog>,
    pub(crate) access: Arc<AccessControl>,
    pub(crate) sealer: Arc<Sealer>,
    pub(crate) recorder: Arc<Recorder>,
    pub(crate) users: Arc<UserStore>,
    pub(crate) sessions: Arc<Sessions>,
    pub(crate) session_directory: Arc<SessionDirectory>,
    pub(crate) apps: Arc<Apps>,
    pub(crate) agents: Arc<Agents>,
    pub(crate) tokens: Arc<AccessTokens>,
    pub(crate) signing_keys: Arc<SigningKeyStore>,
    pub(crate) machines: Arc<Machines>,
}
