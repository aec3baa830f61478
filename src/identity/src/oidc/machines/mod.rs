//! Machines: services that call other services as themselves (client credentials, RFC 6749, 4.4).
//!
//! A machine gets a signed identity for one host (`resource`), with a MAC in it (`token`). Nothing is stored,
//! so a single token cannot be revoked; it lasts five minutes. The token says only who calls: the access
//! rules decide about each request.
//!
//! Verifying a signature takes longer than a whole session check, so each node remembers the tokens that it
//! has verified. Expiry and revocation are checked each time.

mod resource;
mod token;

use std::collections::HashMap;
use std::future::ready;
use std::sync::Arc;

use parking_lot::RwLock;
use serde::Serialize;
use sojourn_access::MACHINE_PREFIX;
use sojourn_base::clock::Millis;
use sojourn_base::error::Result;
use sojourn_store::replicated_log::ReplicatedLog;
use token::MacSecrets;
pub use token::MachineClaims;

use super::client::{ClientRequest, read_credentials};
use super::signing_keys::SigningKeyStore;
use super::token_host::is_for_asker;
use super::{OAuth, OauthError, refuse};
use crate::apps::{AppPasswordDigest, Apps, digest_password};
use crate::audit::recorder::Recorder;
use crate::audit::security_log::SecurityLog;
use crate::audit::security_log::event::{Event, MachineCall};
use crate::local::live_config::LiveConfig;
use crate::local::sealed::Sealer;
use crate::tokens::signed_identity::{SignedIdentities, TOKEN_TYPE};

pub const MACHINE_GRANT_TYPE: &str = "client_credentials";
const KEY_PURPOSE: &str = "access tokens of machines";
/// About 12 MB.
const VERIFIED_TOKENS_MAX: usize = 10_000;

/// The answer to a machine. It names no scope, because some libraries fail if that differs from their request.
#[derive(Serialize)]
pub struct MachineTokenResponse {
    pub access_token: String,
    pub token_type: &'static str,
    /// Seconds until the token expires.
    pub expires_in: i64,
}

/// Issues and checks the tokens of machines.
pub struct Machines {
    pub(crate) log: Arc<dyn ReplicatedLog>,
    pub(crate) config: Arc<LiveConfig>,
    pub(crate) security_log: Arc<SecurityLog>,
    pub(crate) sealer: Arc<Sealer>,
    pub(crate) recorder: Arc<Recorder>,
    pub(crate) apps: Arc<Apps>,
    pub(crate) signing_keys: Arc<SigningKeyStore>,
    pub(crate) signed_identities: Arc<SignedIdentities>,
    pub(crate) verified: RwLock<VerifiedTokens>,
}

/// A JWT with our issuer and the subject of a machine. It may be forged.
pub struct MachineToken<'a> {
    text: &'a str,
    claims: Arc<MachineClaims>,
    /// What its MAC was made with, if this node has verified that and the signature.
    made_with: Option<MacSecrets>,
}

/// Tokens with a valid signature, their claims, and what their MAC was made with.
#[derive(Default)]
pub(crate) struct VerifiedTokens(HashMap<Box<str>, (Arc<MachineClaims>, MacSecrets)>);

impl OAuth {
    /// Answers a request with the grant type [`MACHINE_GRANT_TYPE`].
    ///
    /// # Errors
    /// `Refused`: `invalid_client`, `invalid_request`, `invalid_target`, `unauthorized_client`.
    pub async fn issue_machine_token(
        &self,
        request: ClientRequest<'_>,
    ) -> Result<MachineTokenResponse, OauthError> {
        let app = self.authenticate_oauth_app(&request).await?;
        if !app.client.is_machine {
            let why = "This app is not a service account. For an app with a secret, an admin can change that with `sojourn app \
                       set NAME --machine`.";
            return Err(refuse("unauthorized_client", why));
        }
        let (_, secret) = read_credentials(&request)?;
        let secret = digest_password(secret.as_bytes());
        self.machines.issue(&app.name, &secret, &request).await
    }
}

impl Machines {
    async fn issue(
        &self,
        name: &str,
        secret: &AppPasswordDigest,
        request: &ClientRequest<'_>,
    ) -> Result<MachineTokenResponse, OauthError> {
        let settings = self.config.active.load_full();
        let host = resource::choose_host(name, request.fields, &settings.access_rules)?;
        let call = MachineCall {
            client_id: name,
            host: &host,
            address: request.client.address,
        };
        if !settings.access_rules.admits_machine_at(name, &host) {
            self.security_log
                .report_limited(Event::MachineTokenRefused(call), "machine tokens");
            return Err(resource::not_named_error(name, &host));
        }
        let secrets = MacSecrets {
            key: self.sealer.token_key(KEY_PURPOSE),
            client_secret: *secret,
        };
        let id_inputs = [secrets.key, secrets.client_secret].concat();
        let make_id = |exp| secrets.make_id(name, &host, exp);
        let claims = self.signed_identities.machine_claims(name, &host);
        let (token, expires_in) = self
            .signed_identities
            .sign(claims, &id_inputs, make_id)
            .await?;
        let subject = format!("{MACHINE_PREFIX}{name}");
        self.recorder
            .note_first_use(&subject, &host, Event::MachineTokenIssued(call));
        Ok(MachineTokenResponse {
            access_token: String::from_utf8_lossy(&token).into_owned(),
            token_type: "Bearer",
            expires_in,
        })
    }

    /// `None` for any text but the token of a machine, valid or not.
    pub fn recognize<'t>(&self, text: &'t [u8], issuer: &str) -> Option<MachineToken<'t>> {
        let text = token::as_jwt(text)?;
        let known = self.verified.read().0.get(text).cloned();
        let (claims, made_with) = match known.filter(|(claims, _)| claims.iss == issuer) {
            Some((claims, secrets)) => (claims, Some(secrets)),
            None => (
                MachineClaims::read_unverified(text.as_bytes(), issuer)?.into(),
                None,
            ),
        };
        Some(MachineToken {
            text,
            claims,
            made_with,
        })
    }

    /// The claims of a token; `None` if it is forged or revoked, or had expired at `asked_at` in cluster time.
    ///
    /// # Errors
    /// `Unavailable` if this node cannot confirm that its data is current.
    pub async fn verify(
        &self,
        token: MachineToken<'_>,
        asked_at: Millis,
    ) -> Result<Option<Arc<MachineClaims>>> {
        let wall_secs = (self.log.wall_clock() - (self.log.now() - asked_at)).div_euclid(1_000);
        if token.claims.exp <= wall_secs {
            return Ok(None);
        }
        let find = || ready(Ok(self.find_valid_secrets(&token)));
        let Some(secrets) = self.log.read_fresh_or_stale(find).await? else {
            return Ok(None);
        };
        if token.made_with.is_none() {
            let keys = Box::pin(self.signing_keys.load_signing_keys()).await?;
            if keys.verify_token(TOKEN_TYPE, token.text).is_none() {
                return Ok(None);
            }
            self.verified.write().insert(&token, secrets, wall_secs);
        }
        Ok(Some(token.claims))
    }

    /// Like [`verify`](Self::verify), for a service that asks by itself. No rule decides about its request, so
    /// the rules must still let the machine pass somewhere at its host.
    pub(super) async fn introspect(
        &self,
        token: MachineToken<'_>,
        asking_app: &str,
        url: &str,
    ) -> Result<Option<Arc<MachineClaims>>> {
        let Some(claims) = self.verify(token, self.log.now()).await? else {
            return Ok(None);
        };
        let settings = self.config.load();
        let host = claims.host();
        let is_active = is_for_asker(host, &settings.apps, asking_app, url)
            && settings.access_rules.admits_machine_at(claims.name(), host);
        Ok(is_active.then_some(claims))
    }

    /// What the token's MAC was made with, if that is still valid.
    fn find_valid_secrets(&self, token: &MachineToken<'_>) -> Option<MacSecrets> {
        let client = self
            .apps
            .oauth_app(token.claims.name())?
            .oauth
            .filter(|it| it.is_machine)?;
        let key = self.sealer.token_key(KEY_PURPOSE);
        let mut valid = client
            .secrets
            .iter()
            .map(|&client_secret| MacSecrets { key, client_secret });
        valid.find(|it| token.made_with == Some(*it) || it.has_made(&token.claims))
    }
}

impl VerifiedTokens {
    fn insert(&mut self, token: &MachineToken<'_>, secrets: MacSecrets, wall_secs: i64) {
        if self.0.len() >= VERIFIED_TOKENS_MAX {
            self.0.retain(|_, (claims, _)| claims.exp > wall_secs);
        }
        if self.0.len() < VERIFIED_TOKENS_MAX {
            self.0
                .insert(token.text.into(), (token.claims.clone(), secrets));
        }
    }
}
