//! Poll: the token endpoint's answers to a device that waits for its user.
//!
//! A poll only reads, until the one that gets the tokens. Its `Op` creates the grant and records the use of
//! the device code: of two polls on any nodes, the leader accepts one.

use std::collections::HashMap;

use sojourn_access::clients::DEVICE_CALLBACK;
use sojourn_base::clock::Millis;
use sojourn_base::limits::openid::{DEVICE_POLL_INTERVAL, DEVICE_REQUESTS_MAX};
use sojourn_base::random;
use sojourn_store::decide::Condition;
use sojourn_store::state::Key;

use super::DeviceFlow;
use super::codes::{UserCode, digest_device_code};
use super::request::{DeviceAnswer, StoredRequest};
use crate::audit::security_log::event::Event;
use crate::oidc::client::{ClientRequest, OauthApp};
use crate::oidc::grant::{Grant, LiveGrant, StoredGrant};
use crate::oidc::token::{TokenContent, TokenResponse};
use crate::oidc::token_format::RefreshToken;
use crate::oidc::token_host::check_same_host;
use crate::oidc::{OauthError, find_field, refuse};

/// A second less than the interval, because requests take different times to arrive.
const WINDOW_MS: Millis = DEVICE_POLL_INTERVAL.as_millis() as Millis - 1_000;
/// Some libraries send each poll twice: with the client ID in the header, and then in the form.
const POLLS_PER_WINDOW_MAX: u32 = 2;

/// For the digest of each device code: when its window began on this node, and the polls since.
#[derive(Default)]
pub(crate) struct PollTimes(HashMap<[u8; 32], (Millis, u32)>);

impl PollTimes {
    /// Counts a poll for an open request. Returns whether it comes too soon.
    fn count(&mut self, digest: [u8; 32], now: Millis) -> bool {
        if self.0.len() >= DEVICE_REQUESTS_MAX {
            self.0.retain(|_, (since, _)| now - *since < WINDOW_MS);
        }
        let (since, polls) = self.0.entry(digest).or_insert((now, 0));
        if now - *since >= WINDOW_MS {
            (*since, *polls) = (now, 0);
        }
        *polls = polls.saturating_add(1);
        *polls > POLLS_PER_WINDOW_MAX
    }
}

impl DeviceFlow {
    /// Answers a request with the grant type [`DEVICE_GRANT_TYPE`](crate::DEVICE_GRANT_TYPE).
    ///
    /// # Errors
    /// `Refused`: `invalid_client`, `invalid_grant`, `invalid_request`, `unauthorized_client`, and those of
    /// RFC 8628, 3.5.
    pub async fn redeem_device_code(
        &self,
        request: ClientRequest<'_>,
    ) -> Result<TokenResponse, OauthError> {
        let app = self.oauth.authenticate_oauth_app(&request).await?;
        super::check_allows_device(&app)?;
        let device_code = find_field(request.fields, "device_code");
        if device_code.is_empty() {
            return Err(refuse(
                "invalid_request",
                "The parameter device_code is missing.",
            ));
        }
        let invalid = || {
            refuse(
                "invalid_grant",
                "The device code is invalid, or belongs to another app.",
            )
        };
        let code = UserCode::of_device_code(device_code).ok_or_else(invalid)?;
        let digest = digest_device_code(device_code);
        let stored = self.find_device_request(&code).await?;
        self.check_is_unused(&digest)?;
        let expired = || {
            refuse(
                "expired_token",
                "The device code has expired. Ask for a new one.",
            )
        };
        let stored = stored.ok_or_else(expired)?;
        if stored.request.digest != digest || !stored.request.is_of_app(&app) {
            return Err(invalid());
        }
        check_same_host(stored.request.host.as_deref(), request.fields)?;
        let Some(answer) = stored.request.answer.as_deref() else {
            let is_too_soon = self.polls.lock().count(digest, self.log.now());
            return Err(if is_too_soon {
                refuse("slow_down", "Wait longer between two polls.")
            } else {
                refuse("authorization_pending", "The user has not answered yet.")
            });
        };
        if !answer.is_allowed {
            return Err(refuse("access_denied", "The user refused."));
        }
        let secret = random::bytes::<32>();
        let Some(live) = self
            .create_device_grant(&stored, answer, &app, &request, &secret)
            .await?
        else {
            // another node may have redeemed it
            self.log.refresh().await?;
            self.check_is_unused(&digest)?;
            return Err(refuse(
                "access_denied",
                "The user has signed out, or may not enter this app.",
            ));
        };
        // the request can yield nothing more, but would count against the limits until it expires
        if let Err(error) = self
            .oauth
            .submit_grant(stored.replacement_op(None, self.log.now()))
            .await
        {
            tracing::debug!(%error, "could not remove the request of a device");
        }
        let grant = live.stored.id.clone();
        let content = TokenContent {
            scopes: stored.request.scopes,
            refresh_token: RefreshToken { grant, secret }.to_text(),
            nonce: &stored.request.nonce,
        };
        self.oauth.issue_tokens(&live, content).await
    }

    fn check_is_unused(&self, digest: &[u8; 32]) -> Result<(), OauthError> {
        match self.state.live_entry(&Key::used(digest), self.log.now()) {
            Some(_) => Err(refuse("invalid_grant", "The device code was used before.")),
            None => Ok(()),
        }
    }

    /// `None` if the code was used meanwhile, if the session has ended, or if the user may not enter the app.
    async fn create_device_grant(
        &self,
        stored: &StoredRequest,
        answer: &DeviceAnswer,
        app: &OauthApp,
        request: &ClientRequest<'_>,
        secret: &[u8; 32],
    ) -> Result<Option<LiveGrant>, OauthError> {
        let now = self.log.now();
        let Some(session) = self.state.live_entry(&answer.session, now) else {
            return Ok(None);
        };
        let grant = Grant {
            redirect_uri: DEVICE_CALLBACK.to_owned(),
            scopes: stored.request.scopes,
            host: stored.request.host.clone(),
            code_digest: stored.request.digest,
            ..Grant::new(app, &answer.user, &session, secret, now)
        };
        if grant.epoch != answer.epoch {
            return Ok(None);
        }
        let Some(live) = self.oauth.check_grant(StoredGrant::new(grant)).await? else {
            return Ok(None);
        };
        let unused = Condition::Unused {
            key: Key::used(&stored.request.digest),
            ttl_ms: (stored.deadline - now).max(0),
        };
        let event = Event::SignedInToApp {
            user: &answer.user,
            app: &app.name,
            address: request.client.address,
        };
        let is_stored = self
            .oauth
            .store_new_grant(&live.stored, unused, event)
            .await?;
        Ok(is_stored.then_some(live))
    }
}
