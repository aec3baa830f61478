//! Access: whether a device's token for one host is valid, for forward auth and for introspection.
//!
//! It has an ordinary grant, so everything that revokes an app's tokens revokes this one too.

use std::sync::Arc;

use sojourn_access::clients::AppAccess;
use sojourn_access::{Credential, Fit, Ruling, ServiceRequest, Subject};
use sojourn_base::error::Result;

use super::DeviceFlow;
use crate::User;
use crate::local::live_config::LiveConfig;
use crate::oidc::app_access::to_app_access;
use crate::oidc::grant::LiveGrant;
use crate::oidc::token_format::{AccessToken, AccessTokenKind};
use crate::oidc::token_host::is_for_asker;

/// A device with a valid token. The access rules still decide about each request.
pub struct ValidDevice {
    pub user: Arc<User>,
    pub credential: Credential<'static>,
    pub client_id: String,
    host: String,
}

impl ValidDevice {
    fn of(live: LiveGrant) -> Option<Self> {
        let grant = live.stored.grant;
        // a second factor that the browser uses later gives the device nothing
        let has_two_factors = grant.authentication.has_two_factors();
        Some(Self {
            user: live.user,
            credential: Credential::Device { has_two_factors },
            client_id: grant.app,
            host: grant.host?,
        })
    }

    pub fn fit(&self, request: &ServiceRequest<'_>) -> Fit {
        if request.target.host() == self.host {
            Fit::Covered
        } else {
            Fit::OtherService
        }
    }
}

impl DeviceFlow {
    /// The device with this access token; `None` if the token is forged, revoked or expired.
    ///
    /// # Errors
    /// `Unavailable` if this node cannot confirm that its data is current.
    pub async fn find_device(
        &self,
        token: &str,
        extends_session: bool,
    ) -> Result<Option<ValidDevice>> {
        let find = |id: String| async move {
            if extends_session {
                self.oauth.find_live_grant(&id).await
            } else {
                self.log
                    .read_fresh_or_stale(|| self.oauth.lookup_live_grant(&id))
                    .await
            }
        };
        let found =
            AccessToken::read_with_grant(&self.sealer, AccessTokenKind::Device, token, find);
        Ok(found.await?.and_then(|(_, live)| ValidDevice::of(live)))
    }
}

impl LiveGrant {
    /// Whether introspection may call its tokens active. If it has a host, the rules must still let the
    /// device pass somewhere there.
    pub fn is_active_for(&self, config: &LiveConfig, asking_app: &str, url: &str) -> bool {
        let grant = &self.stored.grant;
        let subject = Subject {
            credential: Credential::Grant,
            authentication: Some(grant.authentication),
            ..Subject::assumed(Some(&*self.user))
        };
        grant.host.as_deref().is_none_or(|host| {
            is_for_asker(host, &config.load().apps, asking_app, url)
                && decide_host_access(config, subject, host) == AppAccess::Allowed
        })
    }
}

/// Whether a user may let a device call `host`. One part that accepts its token is enough, because the
/// rules decide again about each request.
pub(super) fn decide_host_access(
    config: &LiveConfig,
    subject: Subject<'_>,
    host: &str,
) -> AppAccess {
    let settings = config.load();
    let rulings = settings.access_rules.list_open_to_devices(host);
    let for_people = rulings.into_iter().map(Ruling::for_people);
    let decisions = for_people.map(|it| (it.decide(&subject), it.demand()));
    let easiest = decisions.min_by_key(|(decision, _)| *decision);
    easiest.map_or(AppAccess::Forbidden, to_app_access)
}
