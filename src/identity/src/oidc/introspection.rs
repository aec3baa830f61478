//! Introspection: tells an app whom a token belongs to (RFC 7662).
//!
//! Accepts personal access tokens, access tokens of apps and of machines, and session cookies, which
//! apps on the same domain receive. For anything else the app learns only that it is not valid, not why.

use std::sync::Arc;

use serde_json::{Map, Value};
use smallvec::SmallVec;
use sojourn_base::clock::Millis;
use sojourn_base::error::Result;

use super::OAuth;
use super::machines::MachineClaims;
use super::token_format::{ACCESS_PREFIX, DEVICE_TOKEN_PREFIX};
use crate::apps::token_format::PREFIX as PERSONAL_PREFIX;
use crate::tokens::access_tokens::effective_scopes;
use crate::{Client, Cookies, Scopes, User};

/// Whom a valid token belongs to.
pub enum TokenHolder {
    User(IntrospectionResult),
    Machine(Arc<MachineClaims>),
}

/// The properties of a user's valid token.
pub struct IntrospectionResult {
    pub user: Arc<User>,
    /// The token's scopes; `None` for a session, which has none.
    pub scopes: Option<Scopes>,
    /// The date on which it was created ([`Identity::to_date`]).
    pub issued_at: Millis,
    /// The date on which it expires; `None` if it has no expiry.
    pub expires_at: Option<Millis>,
    /// Set for an access token that an app got through OpenID Connect.
    pub app: Option<AppTokenInfo>,
}

/// What an app's access token permits. The asking app must not learn more about the user than the
/// scopes allow.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct AppTokenInfo {
    /// The app that got the token.
    pub client_id: String,
    /// Names of scopes in OpenID Connect.
    pub scopes: Vec<&'static str>,
    /// What userinfo gives for the token. Empty if another app asks.
    pub claims: Map<String, Value>,
}

impl OAuth {
    /// Looks up `token` for an app that authenticates with its name and its password or client
    /// secret. `resource` is the URL of the service that got the token, or empty; it applies only to
    /// the tokens that machines and devices have for one host.
    ///
    /// # Errors
    /// `InvalidCredentials` if the app's credentials are wrong; `RateLimited` if that happened too
    /// often; `Unavailable` if this node cannot confirm that its data is current.
    pub async fn introspect(
        &self,
        name: &str,
        password: &str,
        token: &str,
        resource: &str,
        client: &Client,
    ) -> Result<Option<TokenHolder>> {
        self.apps
            .authenticate_client(name, password, client)
            .await?;
        if let Some(token) = self.machines.recognize(token.as_bytes(), &self.issuer()) {
            return Ok(self
                .machines
                .introspect(token, name, resource)
                .await?
                .map(TokenHolder::Machine));
        }
        let found = if token.starts_with(PERSONAL_PREFIX) {
            self.introspect_token(token).await
        } else if token.starts_with(ACCESS_PREFIX) || token.starts_with(DEVICE_TOKEN_PREFIX) {
            self.introspect_app_token(token, name, resource).await
        } else {
            self.introspect_session(token).await
        };
        Ok(found?.map(|result| {
            TokenHolder::User(IntrospectionResult {
                issued_at: self.log.to_date(result.issued_at),
                expires_at: result.expires_at.map(|at| self.log.to_date(at)),
                ..result
            })
        }))
    }

    async fn introspect_token(&self, token: &str) -> Result<Option<IntrospectionResult>> {
        let Some((user, token)) = self.tokens.find_token(token).await? else {
            return Ok(None);
        };
        Ok(Some(IntrospectionResult {
            scopes: Some(effective_scopes(&user, &token)),
            user,
            issued_at: token.created_at,
            expires_at: token.expires_at,
            app: None,
        }))
    }

    /// Counts as use of the session, as if the app had read it through Redis. Another app's claim
    /// about who is signed in does not count, because the asking app relies on Sojourn.
    async fn introspect_session(&self, cookie: &str) -> Result<Option<IntrospectionResult>> {
        let cookies = Cookies {
            session: SmallVec::from([cookie]),
            account: SmallVec::new(),
        };
        let visitor = self.sessions.identify_visitor(&cookies).await?;
        Ok(visitor
            .user
            .zip(visitor.session)
            .map(|(user, session)| IntrospectionResult {
                user,
                scopes: None,
                issued_at: session.meta().started_at,
                expires_at: Some(session.expires_at()),
                app: None,
            }))
    }
}
