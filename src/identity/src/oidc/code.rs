//! Code: the authorization code, which an app exchanges for tokens.
//!
//! It is a sealed token, so nothing is stored until the app redeems it. The `Op` that creates the
//! grant also records the use of the code: of two redemptions on any nodes, the leader accepts one.
//! The second one may come from a thief, and ends the grant.
//!
//! A code ends with the session in which it was made, and when the user's epoch rises. So a new
//! password ends older codes, too.

use std::future::ready;
use std::ops::RangeInclusive;

use serde::{Deserialize, Serialize};
use sha2::{Digest as _, Sha256};
use sojourn_base::error::Result;
use sojourn_base::{limits, random};
use sojourn_store::state::Key;
use subtle::ConstantTimeEq as _;

use super::agents::{check_same_resource, name_service};
use super::client::{ClientRequest, OauthApp};
use super::grant::{Grant, GrantEnd, LiveGrant, StoredGrant};
use super::lost_access::mark_second_factor;
use super::redirect_uri::spellings;
use super::request::{AuthorizationRequest, RedirectTarget};
use super::token_format::RefreshToken;
use super::{Fields, OAuth, OauthError, OauthScopes, find_field, refuse};
use crate::audit::security_log::event::{AgentGrant, Event};
use crate::local::sealed::{Purpose, Unsealed};
use crate::{Session, User};

/// Lengths of the secret that PKCE proves (RFC 7636, 4.1).
const VERIFIER_CHARS: RangeInclusive<usize> = 43..=128;

#[derive(Serialize, Deserialize)]
struct CodeContent {
    app: String,
    user: String,
    session: Key,
    /// SHA-256 of the redirect URI, which can be long.
    redirect_digest: [u8; 32],
    scopes: OauthScopes,
    nonce: String,
    challenge: Option<[u8; 32]>,
    agent: CodeAgent,
}

/// What the user has allowed an agent. Empty for an operator's app.
#[derive(Default, Serialize, Deserialize)]
pub(super) struct CodeAgent {
    pub resource: String,
    pub name: String,
    /// As in [`Grant::server`].
    pub server: String,
}

/// A new grant, and what only the first answer needs.
pub(super) struct RedeemedCode {
    pub live: LiveGrant,
    pub refresh_token: String,
    pub nonce: String,
}

impl OAuth {
    /// The code with which the app can act for the user of this session.
    pub(super) fn create_code(
        &self,
        target: &RedirectTarget,
        request: &AuthorizationRequest,
        user: &User,
        session: &Session,
        agent: CodeAgent,
    ) -> String {
        let content = CodeContent {
            app: target.app.name.clone(),
            user: user.id.clone(),
            session: session.key.clone(),
            redirect_digest: Sha256::digest(&target.uri).into(),
            scopes: request.scopes,
            nonce: request.nonce.clone(),
            challenge: request.challenge,
            agent,
        };
        self.sealer.seal(
            Purpose::AuthorizationCode,
            limits::openid::AUTHORIZATION_CODE_LIFETIME,
            &content,
        )
    }

    /// Exchanges a code for a grant.
    ///
    /// # Errors
    /// `invalid_grant` if the code is not valid for this request, or if it was used before.
    pub(super) async fn redeem_code(
        &self,
        app: &OauthApp,
        request: &ClientRequest<'_>,
    ) -> Result<RedeemedCode, OauthError> {
        let code: Unsealed<CodeContent> = self
            .sealer
            .unseal(
                Purpose::AuthorizationCode,
                find_field(request.fields, "code"),
            )
            .map_err(|_| {
                refuse(
                    "invalid_grant",
                    "The code is invalid or has expired. It is valid once, for one minute.",
                )
            })?;
        check_code(&code.content, app, request.fields)?;
        check_same_resource(&code.content.agent.resource, request.fields)?;
        if !self.is_code_used(&code) {
            if let Some(redeemed) = self.create_grant(&code, app, request).await? {
                return Ok(redeemed);
            }
            // another node may have redeemed it
            self.log.refresh().await?;
        }
        if !self.is_code_used(&code) {
            return Err(refuse(
                "invalid_grant",
                "The user has signed out, or may not enter this app.",
            ));
        }
        self.end_grant_of_code(&code).await?;
        Err(refuse(
            "invalid_grant",
            "The code was used before. All tokens that it led to are invalid now.",
        ))
    }

    /// `None` if the code was used meanwhile, if the session has ended, or if the user may not
    /// enter the app.
    async fn create_grant(
        &self,
        code: &Unsealed<CodeContent>,
        app: &OauthApp,
        request: &ClientRequest<'_>,
    ) -> Result<Option<RedeemedCode>, OauthError> {
        let find_session = || {
            ready(Ok(self
                .state
                .live_entry(&code.content.session, self.log.now())))
        };
        let Some(session) = self.log.read_fresh(find_session).await? else {
            return Ok(None);
        };
        if self.is_outdated(code) {
            return Ok(None);
        }
        let secret = random::bytes::<32>();
        let content = &code.content;
        let grant = Grant {
            redirect_uri: find_field(request.fields, "redirect_uri").to_owned(),
            scopes: content.scopes,
            code_digest: *code.digest(),
            resource: content.agent.resource.clone(),
            agent_name: content.agent.name.clone(),
            server: content.agent.server.clone(),
            ..Grant::new(app, &content.user, &session, &secret, self.log.now())
        };
        let Some(live) = self.check_grant(StoredGrant::new(grant)).await? else {
            return Ok(None);
        };
        if live.stored.grant.is_of_agent() {
            let rate_limits = &self.agents.rate_limits;
            rate_limits
                .try_add_token(&live.stored.grant.user, request.client)
                .await?;
        }
        let grant = &live.stored.grant;
        let Grant { user, app, .. } = grant;
        let address = request.client.address;
        let handle = grant.handle();
        let host = name_service(app, &grant.resource);
        let event = if grant.is_of_agent() {
            Event::AgentAllowed {
                grant: AgentGrant {
                    user,
                    handle: &handle,
                    name: &grant.agent_name,
                    host: &host,
                },
                client_id: app,
                resource: grant.allowed_url(),
                callback: &grant.redirect_uri,
                address,
            }
        } else {
            Event::SignedInToApp { user, app, address }
        };
        let unused = code.unused(self.log.now());
        if !self.store_new_grant(&live.stored, unused, event).await? {
            return Ok(None);
        }
        mark_second_factor(self, &live).await;
        let refresh_token = RefreshToken {
            grant: live.stored.id.clone(),
            secret,
        }
        .to_text();
        Ok(Some(RedeemedCode {
            live,
            refresh_token,
            nonce: code.content.nonce.clone(),
        }))
    }

    /// Whether the user's epoch has risen since the code was made. The session may live on under
    /// the new one.
    fn is_outdated(&self, code: &Unsealed<CodeContent>) -> bool {
        let lifetime_ms = i64::try_from(limits::openid::AUTHORIZATION_CODE_LIFETIME.as_millis())
            .unwrap_or(i64::MAX);
        let epoch = self
            .state
            .live_entry(&Key::epoch(&code.content.user), self.log.now());
        epoch.is_some_and(|epoch| code.expires_at.saturating_sub(lifetime_ms) < epoch.stamp())
    }

    fn is_code_used(&self, code: &Unsealed<CodeContent>) -> bool {
        self.state
            .live_entry(&Key::used(code.digest()), self.log.now())
            .is_some()
    }

    async fn end_grant_of_code(&self, code: &Unsealed<CodeContent>) -> Result<()> {
        let CodeContent {
            app, user, agent, ..
        } = &code.content;
        let app = &name_service(app, &agent.resource);
        let event = Event::AuthorizationCodeReused { user, app };
        self.security_log
            .report_limited(event, "authorization codes");
        let grant = self
            .grants_of(user)
            .into_iter()
            .find(|stored| stored.grant.code_digest == *code.digest());
        match grant.filter(|stored| stored.grant.end == GrantEnd::No) {
            Some(stored) => self.end_grant(stored, GrantEnd::Revoked).await,
            None => Ok(()),
        }
    }
}

/// Checks that a code belongs to the request that redeems it.
fn check_code(code: &CodeContent, app: &OauthApp, fields: &Fields) -> Result<(), OauthError> {
    let invalid = |why: &str| Err(refuse("invalid_grant", why));
    if code.app != app.name {
        return invalid("The code was made for another app.");
    }
    let digests =
        spellings(find_field(fields, "redirect_uri")).map(|uri| Sha256::digest(uri).into());
    if !digests.contains(&code.redirect_digest) {
        return invalid("The redirect_uri is not the one of the authorization request.");
    }
    let verifier = find_field(fields, "code_verifier");
    let Some(challenge) = &code.challenge else {
        // an attacker may have removed the challenge from the request (RFC 9700, 4.8)
        return if verifier.is_empty() {
            Ok(())
        } else {
            invalid(
                "There is a code_verifier, but the authorization request had no code_challenge.",
            )
        };
    };
    let digest: [u8; 32] = Sha256::digest(verifier).into();
    if VERIFIER_CHARS.contains(&verifier.len()) && bool::from(digest.ct_eq(challenge)) {
        Ok(())
    } else {
        invalid("The code_verifier does not match the code_challenge of the authorization request.")
    }
}
