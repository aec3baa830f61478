//! Token: the token endpoint, and the end of tokens (RFC 7009).
//!
//! An app exchanges a code or a refresh token for new tokens. `refresh` decides whether a refresh
//! token is valid. `device` and `machines` answer the other two grant types.

use std::fmt;

use serde::Serialize;
use sojourn_base::error::Result;
use sojourn_store::state::Key;

use super::client::ClientRequest;
use super::code::RedeemedCode;
use super::grant::{GrantEnd, LiveGrant, StoredGrant};
use super::token_format::{AccessToken, AccessTokenKind, RefreshToken};
use super::{OAuth, OauthError, OauthScopes, find_field, refuse};
use crate::{AppTokenInfo, IntrospectionResult};

pub const DEVICE_GRANT_TYPE: &str = "urn:ietf:params:oauth:grant-type:device_code";

/// The answer to an app, which `web` sends as JSON.
#[derive(Clone, Serialize)]
pub struct TokenResponse {
    pub access_token: String,
    pub token_type: &'static str,
    /// Seconds until the access token expires.
    pub expires_in: u64,
    pub refresh_token: String,
    /// Only with the scope `openid`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub id_token: Option<String>,
    pub scope: String,
}

/// Leaves out the tokens.
impl fmt::Debug for TokenResponse {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "TokenResponse({})", self.scope)
    }
}

/// What the tokens of one answer contain.
pub(super) struct TokenContent<'a> {
    pub scopes: OauthScopes,
    pub refresh_token: String,
    /// From the authorization request; empty in the answer to a refresh token.
    pub nonce: &'a str,
}

impl OAuth {
    /// Exchanges a code or a refresh token for new tokens.
    ///
    /// # Errors
    /// `Refused`: `invalid_client`, `invalid_grant`, `invalid_request`, `invalid_scope`,
    /// `invalid_target`, `unauthorized_client`, `unsupported_grant_type`.
    pub async fn exchange_token(
        &self,
        request: ClientRequest<'_>,
    ) -> Result<TokenResponse, OauthError> {
        let app = self.authenticate_oauth_app(&request).await?;
        match find_field(request.fields, "grant_type") {
            "authorization_code" => {
                let RedeemedCode {
                    live,
                    refresh_token,
                    nonce,
                } = self.redeem_code(&app, &request).await?;
                let content = TokenContent {
                    scopes: live.stored.grant.scopes,
                    refresh_token,
                    nonce: &nonce,
                };
                self.issue_tokens(&live, content).await
            }
            "refresh_token" => self.refresh_tokens(&app, request.fields).await,
            "" => Err(refuse(
                "invalid_request",
                "The parameter grant_type is missing.",
            )),
            _ => Err(refuse(
                "unsupported_grant_type",
                format!(
                    "Use the grant_type authorization_code, refresh_token, client_credentials or {DEVICE_GRANT_TYPE}."
                ),
            )),
        }
    }

    pub(super) async fn issue_tokens(
        &self,
        live: &LiveGrant,
        content: TokenContent<'_>,
    ) -> Result<TokenResponse, OauthError> {
        let kind = if live.stored.grant.is_of_agent() {
            AccessTokenKind::Agent
        } else if live.stored.grant.host.is_some() {
            AccessTokenKind::Device
        } else {
            AccessTokenKind::App
        };
        let lifetime_ms = self.access_token_lifetime_ms(&live.stored.grant);
        let access_token =
            self.create_access_token(kind, &live.stored.id, content.scopes, lifetime_ms);
        let id_token = if content.scopes.contains(OauthScopes::OPENID) {
            Some(self.create_id_token(live, &content, &access_token).await?)
        } else {
            None
        };
        Ok(TokenResponse {
            access_token,
            token_type: "Bearer",
            expires_in: lifetime_ms.unsigned_abs() / 1_000,
            refresh_token: content.refresh_token,
            id_token,
            scope: content.scopes.names().join(" "),
        })
    }

    /// What an access token permits; `None` if it is invalid, or if the user may no longer enter
    /// the app.
    ///
    /// # Errors
    /// `Unavailable` if this node cannot confirm that its data is current.
    pub(crate) async fn introspect_app_token(
        &self,
        text: &str,
        caller: &str,
        resource: &str,
    ) -> Result<Option<IntrospectionResult>> {
        let kind = AccessTokenKind::of_app(text);
        let find = |id: String| async move { self.find_live_grant(&id).await };
        let found = AccessToken::read_with_grant(&self.sealer, kind, text, find).await?;
        let Some((token, live)) = found else {
            return Ok(None);
        };
        if !live.is_active_for(&self.config, caller, resource) {
            return Ok(None);
        }
        let lifetime_ms = self.access_token_lifetime_ms(&live.stored.grant);
        let has_userinfo = caller == live.app.name && token.scopes.contains(OauthScopes::OPENID);
        let claims = has_userinfo.then(|| self.grant_claims(&live, token.scopes));
        Ok(Some(IntrospectionResult {
            user: live.user,
            scopes: None,
            issued_at: (token.expires_at - lifetime_ms).min(self.log.now()),
            expires_at: Some(token.expires_at),
            app: Some(AppTokenInfo {
                client_id: live.app.name,
                scopes: token.scopes.names(),
                claims: claims.unwrap_or_default(),
            }),
        }))
    }

    /// Ends the grant of an access token or a refresh token. An unknown token is no error, because
    /// it is invalid already.
    ///
    /// # Errors
    /// `Refused` if the app's credentials are wrong, or if the token belongs to another app.
    pub async fn revoke_app_token(&self, request: ClientRequest<'_>) -> Result<(), OauthError> {
        let app = self.authenticate_oauth_app(&request).await?;
        let text = find_field(request.fields, "token");
        if text.is_empty() {
            return Err(refuse("invalid_request", "The parameter token is missing."));
        }
        if self
            .machines
            .recognize(text.as_bytes(), &self.issuer())
            .is_some()
        {
            let why = "A single token of a service account cannot be revoked. Replacing its secret revokes all of them.";
            return Err(refuse("unsupported_token_type", why));
        }
        let refresh = RefreshToken::parse(text);
        let id = match &refresh {
            Some(token) => token.grant.clone(),
            None => match AccessToken::read(&self.sealer, AccessTokenKind::of(text), text).await? {
                Some(token) => token.grant,
                None => return Ok(()),
            },
        };
        // this node may not know the grant yet
        self.log.refresh().await?;
        let entry = self.state.live_entry(&Key::grant(&id), self.log.now());
        let Some(stored) = entry.and_then(|entry| StoredGrant::read(id, &entry)) else {
            return Ok(());
        };
        if refresh.is_some_and(|token| !stored.grant.has_issued(&token.secret, self.log.now()))
            || stored.grant.end != GrantEnd::No
        {
            return Ok(());
        }
        if stored.grant.app != app.name {
            return Err(refuse(
                "unauthorized_client",
                "The token belongs to another app.",
            ));
        }
        Ok(self.end_grant(stored, GrantEnd::Revoked).await?)
    }
}
