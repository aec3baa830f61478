//! Provider: the conversation with one provider, from the URL for the browser to the user's
//! profile.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use serde::{Deserialize, Serialize};
use sha2::{Digest as _, Sha256};
use sojourn_base::clock::Millis;
use sojourn_base::config::{ProviderConfig, ProviderKind};
use sojourn_base::{limits, random};

use super::cached_document::CachedDocument;
use super::health::LastResult;
use super::id_token::{Claims, ExpectedToken, SignedToken};
use super::keys::{KeySet, check_algorithm};
use super::metadata::Metadata;
use super::profile::ProviderProfile;
use super::token_answer::TokenAnswer;
use super::{ProviderFailure, github};
use crate::local::http_client::{HttpClient, encode_fields};

/// Parts of an encrypted token (RFC 7516, section 7.1); a signed one has three.
const ENCRYPTED_TOKEN_PARTS: usize = 5;

/// A provider from the settings, with what it has published.
pub struct Provider {
    pub config: ProviderConfig,
    pub http: HttpClient,
    pub last_result: LastResult,
    metadata: CachedDocument<Metadata>,
    keys: CachedDocument<KeySet>,
    /// Whether an answer has told when its user signed in there.
    has_told_time: AtomicBool,
}

/// Random texts that bind the answer of a provider to one browser and one sign-in.
#[derive(Serialize, Deserialize)]
pub struct SignInSecrets {
    /// Comes back in the URL, and must be that of the browser's cookie.
    pub state: String,
    /// Comes back in the ID token.
    nonce: String,
    /// Proves to the provider who has requested the code (PKCE, RFC 7636).
    verifier: String,
}

impl SignInSecrets {
    pub fn new() -> Self {
        Self {
            state: random::token::<16>(),
            nonce: random::token::<16>(),
            verifier: random::token::<32>(),
        }
    }
}

/// What the browser asks a provider for.
pub struct SignInRequest<'a> {
    pub secrets: &'a SignInSecrets,
    pub redirect_uri: &'a str,
    /// The oldest sign-in there that counts, in seconds: after an older one, the user is asked
    /// again. `None` for any.
    pub max_age_secs: Option<u32>,
    /// Whether Sojourn keeps the provider's tokens, if the settings say so. The user may have to
    /// agree.
    pub may_keep_tokens: bool,
}

/// A code that a provider gave to the browser.
pub struct ReceivedCode<'a> {
    pub code: &'a str,
    /// The issuer that the URL names, if it names one.
    pub issuer: Option<&'a str>,
    pub secrets: &'a SignInSecrets,
    pub redirect_uri: &'a str,
    /// Wall clock of the cluster.
    pub now: Millis,
}

impl Provider {
    pub fn new(config: ProviderConfig, http: HttpClient) -> Self {
        Self {
            config,
            http,
            last_result: LastResult::default(),
            metadata: CachedDocument::default(),
            keys: CachedDocument::default(),
            has_told_time: AtomicBool::new(false),
        }
    }

    pub async fn metadata(&self) -> Result<Arc<Metadata>, ProviderFailure> {
        let fetch = || Metadata::fetch(self.http.clone(), self.config.clone());
        let metadata = self
            .metadata
            .get(limits::openid::PROVIDER_DOCUMENT_LIFETIME, fetch)
            .await;
        self.last_result.record_discovery(metadata.as_ref().err());
        metadata.map_err(ProviderFailure::Unavailable)
    }

    /// The URL at which the user signs in.
    pub fn authorization_url(&self, metadata: &Metadata, request: &SignInRequest<'_>) -> String {
        let SignInRequest {
            secrets,
            redirect_uri,
            max_age_secs,
            may_keep_tokens,
        } = *request;
        let challenge = URL_SAFE_NO_PAD.encode(Sha256::digest(&secrets.verifier));
        let mut scopes = self.scopes(metadata);
        let mut prompts = Vec::new();
        let mut fields: Vec<(&str, &str)> = Vec::new();
        if max_age_secs == Some(0) {
            let knows_login = self.knows_max_age() || self.config.kind == ProviderKind::Microsoft;
            prompts.push(if knows_login {
                "login"
            } else {
                "select_account"
            });
        }
        if self.config.keep_tokens && may_keep_tokens {
            match self.config.kind {
                ProviderKind::Google => {
                    fields.push(("access_type", "offline"));
                    prompts.push("consent");
                }
                ProviderKind::Microsoft => scopes.push("offline_access"),
                // OpenID Connect Core, section 11: without consent, the scope is ignored
                ProviderKind::Oidc if metadata.names_scope("offline_access") => {
                    scopes.push("offline_access");
                    prompts.push("consent");
                }
                _ => {}
            }
        }
        let prompt = prompts.join(" ");
        if !prompt.is_empty() {
            fields.push(("prompt", &prompt));
        }
        let max_age = max_age_secs
            .filter(|_| self.knows_max_age())
            .map(|secs| secs.to_string());
        if let Some(max_age) = &max_age {
            fields.push(("max_age", max_age));
        }
        let scope = scopes.join(" ");
        fields.extend([
            ("response_type", "code"),
            ("client_id", self.config.client_id.as_str()),
            ("redirect_uri", redirect_uri),
            ("scope", scope.as_str()),
            ("state", secrets.state.as_str()),
            ("nonce", secrets.nonce.as_str()),
            ("code_challenge", challenge.as_str()),
            ("code_challenge_method", "S256"),
        ]);
        let endpoint = &metadata.authorization_endpoint;
        format!(
            "{endpoint}{}{}",
            if endpoint.contains('?') { '&' } else { '?' },
            encode_fields(&fields)
        )
    }

    fn scopes<'a>(&'a self, metadata: &Metadata) -> Vec<&'a str> {
        let mut scopes = match self.config.kind {
            ProviderKind::Github => vec!["read:user", "user:email"],
            _ => vec!["openid", "email", "profile"],
        };
        scopes.retain(|scope| *scope == "openid" || metadata.supports_scope(scope));
        scopes.extend(self.config.scopes.iter().map(String::as_str));
        scopes
    }

    /// Whether the provider tells when a user signed in there. Microsoft does if the app's
    /// registration there says so.
    pub fn tells_time_of_sign_in(&self) -> bool {
        self.knows_max_age() || self.has_told_time.load(Ordering::Relaxed)
    }

    /// Whether the provider never tells when a user signed in there, as far as its documents and
    /// its answers show.
    pub fn never_tells_time(&self, metadata: &Metadata) -> bool {
        let is_able = match self.config.kind {
            ProviderKind::Oidc => metadata.may_support_claim("auth_time"),
            _ => self.knows_max_age(),
        };
        !is_able && !self.has_told_time.load(Ordering::Relaxed)
    }

    /// Whether a request can name the oldest sign-in that counts. The answer must then tell when it
    /// was.
    fn knows_max_age(&self) -> bool {
        matches!(
            self.config.kind,
            ProviderKind::Oidc | ProviderKind::Keycloak | ProviderKind::Gitlab
        )
    }

    /// Checks the issuer that the answer in the browser's URL names (RFC 9207). So an answer of one
    /// provider cannot be presented as that of another.
    fn check_issuer(
        &self,
        metadata: &Metadata,
        issuer: Option<&str>,
    ) -> Result<(), ProviderFailure> {
        let is_expected = match issuer {
            None => !metadata.authorization_response_iss_parameter_supported,
            // GitHub names the address of its endpoints
            Some(issuer) if self.config.kind == ProviderKind::Github => {
                issuer.trim_end_matches("/login/oauth") == metadata.issuer
            }
            Some(issuer) => metadata.is_issuer(issuer),
        };
        if is_expected {
            Ok(())
        } else {
            Err(ProviderFailure::Refused(
                "the answer is from another issuer",
            ))
        }
    }

    /// Exchanges a code, and returns whose it is.
    pub async fn identify(
        &self,
        code: &ReceivedCode<'_>,
    ) -> Result<(ProviderProfile, TokenAnswer), ProviderFailure> {
        let metadata = self.metadata().await?;
        self.check_issuer(&metadata, code.issuer)?;
        let grant = [
            ("grant_type", "authorization_code"),
            ("code", code.code),
            ("redirect_uri", code.redirect_uri),
            ("code_verifier", code.secrets.verifier.as_str()),
        ];
        let tokens = self.request_tokens(&metadata, &grant).await;
        if let Err(ProviderFailure::Unavailable(reason)) = &tokens {
            self.last_result.record_suspicion(reason);
        }
        let tokens = tokens?;
        let profile = self.read_profile(&metadata, code, &tokens).await;
        match &profile {
            Ok(_) | Err(ProviderFailure::NotAllowed | ProviderFailure::AddressNotProved) => {
                self.last_result.record_success()
            }
            Err(
                ProviderFailure::Unavailable(reason) | ProviderFailure::UnknownAlgorithm(reason),
            ) => self.last_result.record_failure(reason),
            Err(ProviderFailure::Refused(reason)) => self.last_result.record_suspicion(reason),
        }
        Ok((profile?, tokens))
    }

    async fn read_profile(
        &self,
        metadata: &Metadata,
        code: &ReceivedCode<'_>,
        tokens: &TokenAnswer,
    ) -> Result<ProviderProfile, ProviderFailure> {
        let access_token = tokens.access_token.as_deref().unwrap_or_default();
        let profile = match self.config.kind {
            ProviderKind::Github => {
                let claims =
                    github::fetch_claims(&self.config, &self.http, metadata, access_token).await?;
                ProviderProfile::read(&self.config, &claims)?
            }
            _ => {
                let expected = ExpectedToken {
                    metadata,
                    client_id: &self.config.client_id,
                    nonce: &code.secrets.nonce,
                    now: code.now,
                };
                let claims = self
                    .verify(tokens.id_token.as_deref().unwrap_or_default(), &expected)
                    .await?;
                self.complete_profile(claims, metadata, access_token)
                    .await?
            }
        };
        if profile.authenticated_at_secs.is_some() {
            self.has_told_time.store(true, Ordering::Relaxed);
        }
        Ok(profile)
    }

    /// Exchanges a refresh token.
    pub async fn refresh(&self, refresh_token: &str) -> Result<TokenAnswer, ProviderFailure> {
        let metadata = self.metadata().await?;
        self.request_tokens(
            &metadata,
            &[
                ("grant_type", "refresh_token"),
                ("refresh_token", refresh_token),
            ],
        )
        .await
    }

    async fn verify(
        &self,
        token: &str,
        expected: &ExpectedToken<'_>,
    ) -> Result<Claims, ProviderFailure> {
        if token.split('.').count() == ENCRYPTED_TOKEN_PARTS {
            return Err(ProviderFailure::UnknownAlgorithm(
                "the ID token is encrypted; hint: remove the encryption key of this app at the provider".into(),
            ));
        }
        let token = SignedToken::parse(token)
            .ok_or(ProviderFailure::Refused("the ID token is malformed"))?;
        self.check_signature(&token, expected.metadata).await?;
        token.check(expected).map_err(ProviderFailure::Refused)?;
        Ok(token.claims)
    }

    /// Checks that one of the provider's published keys has signed the token.
    pub async fn check_signature(
        &self,
        token: &SignedToken<'_>,
        metadata: &Metadata,
    ) -> Result<(), ProviderFailure> {
        check_algorithm(&token.header.alg).map_err(ProviderFailure::UnknownAlgorithm)?;
        let mut is_signed = false;
        // The provider may have a new key. Only tokens from its own answers get here, so nobody
        // can cause more requests for keys than for those answers.
        for age_max in [limits::openid::PROVIDER_DOCUMENT_LIFETIME, Duration::ZERO] {
            is_signed = is_signed || self.keys(metadata, age_max).await?.verify(token);
        }
        if !is_signed {
            return Err(ProviderFailure::Refused(
                "the signature of the ID token is wrong",
            ));
        }
        Ok(())
    }

    async fn keys(
        &self,
        metadata: &Metadata,
        age_max: Duration,
    ) -> Result<Arc<KeySet>, ProviderFailure> {
        let fetch = || KeySet::fetch(self.http.clone(), metadata.jwks_uri.clone());
        self.keys
            .get(age_max, fetch)
            .await
            .map_err(ProviderFailure::Unavailable)
    }
}
