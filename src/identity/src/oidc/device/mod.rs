//! Device: a user signs in to a command line or a television from another browser (RFC 8628).
//!
//! The device gets two `codes`, and the cluster stores its `request`. The user types the short code and
//! answers (`approval`), while the device asks for the result with the long one (`poll`). That is an
//! ordinary grant. If the device has named a `resource`, its tokens also open that host (`access`).
//!
//! An attacker can begin the flow and send the code to a victim. So each app needs `device`, the user is always
//! asked, and there is no `verification_uri_complete`.

mod access;
mod approval;
mod codes;
mod poll;
mod request;

use std::future::ready;
use std::net::IpAddr;
use std::sync::Arc;

pub use access::ValidDevice;
pub use approval::{DevicePrompt, DeviceStep};
use codes::{UserCode, digest_device_code};
use parking_lot::Mutex;
use poll::PollTimes;
pub(crate) use request::remove_device_requests;
use request::{DeviceRequest, StoredRequest};
use serde::Serialize;
use sojourn_access::clients::AppAccess;
use sojourn_access::{Credential, Subject};
use sojourn_base::error::{Error, Result};
use sojourn_base::limits::openid::{DEVICE_CODE_LIFETIME, DEVICE_POLL_INTERVAL};
use sojourn_store::replicated_log::ReplicatedLog;
use sojourn_store::state::State;
use sojourn_store::state::codec::Framed;

use super::client::{ClientRequest, OauthApp};
use super::request::AuthorizationRequest;
use super::token_host::find_asked_host;
use super::{Fields, OAuth, OauthError, refuse};
use crate::apps::Apps;
use crate::audit::recorder::Recorder;
use crate::audit::security_log::SecurityLog;
use crate::local::live_config::LiveConfig;
use crate::local::sealed::Sealer;
use crate::users::rate_limit::RateLimits;

/// The page on which people type the code.
pub const DEVICE_PATH: &str = "/device";

/// The answer to a device that begins a sign-in. It contains a secret, so it has no `Debug`.
#[derive(Serialize)]
pub struct DeviceAuthorization {
    pub device_code: String,
    pub user_code: String,
    pub verification_uri: String,
    /// Seconds, like `interval`.
    pub expires_in: u64,
    pub interval: u64,
}

/// The steps of the device flow.
pub struct DeviceFlow {
    pub(crate) state: Arc<State>,
    pub(crate) log: Arc<dyn ReplicatedLog>,
    pub(crate) config: Arc<LiveConfig>,
    pub(crate) security_log: Arc<SecurityLog>,
    pub(crate) sealer: Arc<Sealer>,
    pub(crate) recorder: Arc<Recorder>,
    pub(crate) rate_limits: Arc<RateLimits>,
    pub(crate) apps: Arc<Apps>,
    pub(crate) oauth: Arc<OAuth>,
    /// Held while requests are counted and one is added. So a burst exceeds a limit only by what other nodes
    /// add at the same time.
    pub(crate) adding: tokio::sync::Mutex<()>,
    pub(crate) polls: Mutex<PollTimes>,
}

/// The parameters that apply besides `scope`. Others are ignored (RFC 8628, section 3.1).
const OPTIONS: [&str; 6] = [
    "acr_values",
    "claims",
    "max_age",
    "nonce",
    "prompt",
    "resource",
];

impl DeviceFlow {
    /// Begins the sign-in of a device. `address_for_rules` is `None` if only the address of a proxy is known.
    ///
    /// # Errors
    /// `Refused`: `access_denied`, `invalid_client`, `invalid_request`, `unauthorized_client`.
    /// `RateLimited` if too many requests are open.
    pub async fn authorize_device(
        &self,
        request: ClientRequest<'_>,
        address_for_rules: Option<IpAddr>,
    ) -> Result<DeviceAuthorization, OauthError> {
        let app = self.oauth.authenticate_oauth_app(&request).await?;
        check_allows_device(&app)?;
        let mut fields = request.fields.to_vec();
        fields.retain(|(name, _)| name == "scope" || OPTIONS.contains(&name.as_str()));
        let asked = AuthorizationRequest::parse_without_callback(&fields)?;
        let host = self.find_accepting_host(&fields);
        self.check_can_be_allowed(&app, host.as_deref(), address_for_rules)?;
        let code = UserCode::generate();
        let device_code = code.new_device_code();
        let new = DeviceRequest {
            digest: digest_device_code(&device_code),
            app: app.name,
            app_created_at: app.created_at,
            scopes: asked.scopes,
            address: request.client.address,
            address_for_rules,
            answer: None,
            nonce: asked.nonce,
            wanted: Framed(asked.wanted),
            host,
        };
        let _adding = self.adding.lock().await;
        if let Some(wait_ms) = new.find_wait(&self.state, self.log.now()) {
            return Err(self
                .rate_limits
                .rate_limit_error("device request", request.client, wait_ms)
                .into());
        }
        if !self.oauth.submit_grant(new.creation_op(&code)).await? {
            return Err(
                Error::Unavailable("another device has the same random code".into()).into(),
            );
        }
        Ok(DeviceAuthorization {
            device_code,
            user_code: code.to_display(),
            verification_uri: format!("{}{DEVICE_PATH}", self.oauth.issuer()),
            expires_in: DEVICE_CODE_LIFETIME.as_secs(),
            interval: DEVICE_POLL_INTERVAL.as_secs(),
        })
    }

    /// The host in `resource`, if it is the only one and accepts device tokens.
    ///
    /// Anything else is ignored, because programs also name services that verify tokens themselves.
    fn find_accepting_host(&self, fields: &Fields) -> Option<String> {
        let host = find_asked_host(fields, &["resource"]).ok()??;
        let settings = self.config.load();
        let is_closed = settings.access_rules.list_open_to_devices(&host).is_empty();
        (!is_closed).then_some(host)
    }

    /// Refuses what no user could allow, before it takes a place among the open requests.
    fn check_can_be_allowed(
        &self,
        app: &OauthApp,
        host: Option<&str>,
        address: Option<IpAddr>,
    ) -> Result<(), OauthError> {
        let device = Subject {
            credential: Credential::None,
            address,
            ..Subject::assumed(None)
        };
        let at_app = self.oauth.decide_app_access(device, app);
        let at_host = host.map(|host| access::decide_host_access(&self.config, device, host));
        if at_app == AppAccess::OutsideNetworks || at_host == Some(AppAccess::OutsideNetworks) {
            let why = "The access rules refuse devices in this network.";
            return Err(refuse("access_denied", why));
        }
        Ok(())
    }

    /// Asks the leader before it returns `None`.
    async fn find_device_request(&self, code: &UserCode) -> Result<Option<StoredRequest>> {
        let find = || ready(Ok(StoredRequest::find(&self.state, code, self.log.now())));
        self.log.read_fresh(find).await
    }
}

fn check_allows_device(app: &OauthApp) -> Result<(), OauthError> {
    if app.client.allows_device {
        return Ok(());
    }
    let why = "This app may not use the device flow. An admin can allow it with `sojourn app set NAME --device`.";
    Err(refuse("unauthorized_client", why))
}
