//! Refresh: which refresh tokens are valid, and how those of public apps rotate.
//!
//! An app with a secret keeps its refresh token. A public app gets a new one with each use (RFC
//! 9700, 4.14.2), because a stolen one is enough there. If thief and app both use a token, one of
//! them presents a replaced one, which ends the grant. But an answer can also get lost, or two
//! requests cross each other. So for one minute after its replacement, each token gets the current one.
//!
//! The successor is derived from the token itself and a key in the grant. So a node can repeat an
//! answer, although only digests are stored.

use ring::hmac;
use sha2::{Digest as _, Sha256};
use sojourn_base::clock::Millis;
use sojourn_base::error::Error;
use sojourn_base::limits;
use subtle::ConstantTimeEq as _;

use super::agents::{check_same_resource, name_service};
use super::client::OauthApp;
use super::grant::{Grant, GrantEnd, LiveGrant, StoredGrant};
use super::token::{TokenContent, TokenResponse};
use super::token_format::RefreshToken;
use super::token_host::check_same_host;
use super::{Fields, OAuth, OauthError, OauthScopes, find_field, refuse};
use crate::audit::security_log::event::Event;

/// How often a refresh is tried if others change the grant at the same time.
const TRIES_MAX: usize = 5;

/// Whether a refresh token is valid.
#[derive(Clone, Copy)]
enum RefreshCheck {
    Current,
    /// Replaced a moment ago: the app gets the secret of the current token.
    JustReplaced([u8; 32]),
    /// Replaced earlier, or never valid.
    Invalid,
}

impl Grant {
    fn check_refresh(&self, secret: &[u8; 32], now: Millis) -> RefreshCheck {
        if has_digest(secret, &self.refresh_digest) {
            return RefreshCheck::Current;
        }
        let mut successor = *secret;
        for _ in self.recent_refreshes(now) {
            successor = self.next_secret(&successor);
            if has_digest(&successor, &self.refresh_digest) {
                return RefreshCheck::JustReplaced(successor);
            }
        }
        RefreshCheck::Invalid
    }

    /// When the refresh token was replaced within the last minute, newest first.
    fn recent_refreshes(&self, now: Millis) -> impl Iterator<Item = Millis> {
        let repeat_ms =
            i64::try_from(limits::openid::REFRESH_REPEAT_TIME.as_millis()).unwrap_or(i64::MAX);
        std::iter::once(self.refreshed_at)
            .chain(self.earlier_refreshes.iter().copied())
            .take_while(move |at| now - at < repeat_ms)
    }

    fn may_rotate(&self, now: Millis) -> bool {
        self.recent_refreshes(now).count() < limits::openid::REFRESH_ROTATIONS_MAX
    }

    /// Whether this is the secret of a valid refresh token, or of the one before the current one.
    pub(super) fn has_issued(&self, secret: &[u8; 32], now: Millis) -> bool {
        has_digest(secret, &self.replaced_digest)
            || !matches!(self.check_refresh(secret, now), RefreshCheck::Invalid)
    }

    /// The secret that follows this one.
    fn next_secret(&self, secret: &[u8; 32]) -> [u8; 32] {
        let key = hmac::Key::new(hmac::HMAC_SHA256, &self.rotation_key);
        let mut next = [0; 32];
        next.copy_from_slice(hmac::sign(&key, secret).as_ref());
        next
    }

    /// This grant after its refresh token was replaced.
    fn with_next_secret(&self, secret: &[u8; 32], now: Millis) -> Self {
        Self {
            refresh_digest: Sha256::digest(self.next_secret(secret)).into(),
            replaced_digest: self.refresh_digest,
            refreshed_at: now,
            earlier_refreshes: self.recent_refreshes(now).collect(),
            ..self.clone()
        }
    }
}

fn has_digest(secret: &[u8; 32], expected: &[u8; 32]) -> bool {
    let digest: [u8; 32] = Sha256::digest(secret).into();
    digest.ct_eq(expected).into()
}

impl OAuth {
    pub(super) async fn refresh_tokens(
        &self,
        app: &OauthApp,
        fields: &Fields,
    ) -> Result<TokenResponse, OauthError> {
        let ended = || {
            refuse(
                "invalid_grant",
                "The refresh token is invalid, or the user has signed out.",
            )
        };
        let token = RefreshToken::parse(find_field(fields, "refresh_token")).ok_or_else(ended)?;
        let mut has_asked_leader = false;
        for _ in 0..TRIES_MAX {
            let live = self.find_live_grant(&token.grant).await?;
            let live = live
                .filter(|live| live.stored.grant.app == app.name)
                .ok_or_else(ended)?;
            check_same_resource(&live.stored.grant.resource, fields)?;
            check_same_host(live.stored.grant.host.as_deref(), fields)?;
            let scopes = requested_scopes(&live, fields);
            let grant = &live.stored.grant;
            let now = self.log.now();
            let secret = match grant.check_refresh(&token.secret, now) {
                // with an error, the app would not learn the new token
                RefreshCheck::Current
                    if app.is_public() && scopes.is_ok() && grant.may_rotate(now) =>
                {
                    let rotated = grant.with_next_secret(&token.secret, now);
                    if !self.replace_grant(&live.stored, Some(&rotated)).await? {
                        // the same token was used at the same time
                        self.log.refresh().await?;
                        continue;
                    }
                    grant.next_secret(&token.secret)
                }
                RefreshCheck::Current => {
                    self.renew_offline_grant(&live.stored).await?;
                    token.secret
                }
                RefreshCheck::JustReplaced(current) => current,
                // another node may have issued the token a moment ago
                RefreshCheck::Invalid if !has_asked_leader => {
                    self.log.refresh().await?;
                    has_asked_leader = true;
                    continue;
                }
                RefreshCheck::Invalid => {
                    self.end_stolen_grant(live.stored).await?;
                    return Err(ended());
                }
            };
            let refresh_token = RefreshToken {
                grant: token.grant,
                secret,
            }
            .to_text();
            return self
                .issue_tokens(
                    &live,
                    TokenContent {
                        scopes: scopes?,
                        refresh_token,
                        nonce: "",
                    },
                )
                .await;
        }
        Err(Error::Unavailable("the same refresh token is used many times at once".into()).into())
    }

    async fn renew_offline_grant(&self, stored: &StoredGrant) -> Result<(), OauthError> {
        if stored.needs_renewal(self.log.now()) {
            // if another request changed the grant, it has renewed it, too
            self.replace_grant(stored, Some(&stored.grant)).await?;
        }
        Ok(())
    }

    async fn end_stolen_grant(&self, stored: StoredGrant) -> Result<(), OauthError> {
        let user = &stored.grant.user;
        let app = &name_service(&stored.grant.app, &stored.grant.resource);
        let event = Event::RefreshTokenReused { user, app };
        self.security_log.report_limited(event, "refresh tokens");
        Ok(self.end_grant(stored, GrantEnd::Revoked).await?)
    }
}

/// The scopes that the app asks for, or all that it has. A refresh cannot add any.
fn requested_scopes(live: &LiveGrant, fields: &Fields) -> Result<OauthScopes, OauthError> {
    let granted = live.stored.grant.scopes;
    match find_field(fields, "scope") {
        "" => Ok(granted),
        _ if live.stored.grant.is_of_agent() => Ok(granted),
        names if granted.contains(OauthScopes::parse(names)) => Ok(OauthScopes::parse(names)),
        _ => Err(refuse(
            "invalid_scope",
            "The user did not grant all of these scopes to the app.",
        )),
    }
}
