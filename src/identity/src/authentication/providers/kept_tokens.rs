//! Kept tokens: the provider's access token, for services that call the provider's API on the
//! user's behalf.
//!
//! It is kept only if the provider has `keep_tokens`. It is sealed with the data key, beside the
//! session, and ends with it. Only apps with the permission can read it; browsers never can. An
//! expired token is refreshed by one node at a time, because many providers accept a refresh token
//! only once.
//!
//! The entries are grants whose ids begin with `token:`. They are valid only while the session lives
//! and the settings have their provider with the same issuer. The leader removes those of ended
//! sessions.

use std::future::ready;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use serde::{Deserialize, Serialize};
use sojourn_base::clock::Millis;
use sojourn_base::error::{Error, ObjectKind, Result};
use sojourn_base::{limits, random};
use sojourn_store::decide::{Op, Outcome};
use sojourn_store::replicated_log::ReplicatedLog;
use sojourn_store::state::{AppRecord, Entry, Key, State, codec};

use super::ProviderFailure;
use super::provider::Provider;
use super::token_answer::TokenAnswer;
use crate::audit::security_log::SecurityLog;
use crate::local::live_config::LiveConfig;
use crate::local::sealed::{decrypt, encrypt};
use crate::users::user_store::UserStore;
use crate::visitor::session_handle;
use crate::{Session, Visitor};

/// The beginning of the ids.
const ID_PREFIX: &str = "token:";
/// Remaining lifetime below which a token is refreshed.
const REFRESH_BEFORE_MS: i64 = 60_000;
/// Lifetime of a token that can be refreshed, if the provider names none. A token that cannot be
/// refreshed is then kept as long as its session: those of GitHub never expire.
const ASSUMED_LIFETIME_SECS: i64 = 600;
/// Time that a node has for a refresh: a request for the provider's metadata, one for the tokens,
/// and a commit.
const LEASE_MS: i64 = 25_000;
/// Pause before a node looks again whether another one has refreshed a token, and how often it
/// does.
const LEASE_PAUSE: Duration = Duration::from_millis(250);
const LEASE_PAUSES_MAX: u32 = 60;
/// Age from which tokens are removed if their session is not live. Younger ones may wait for a
/// session to begin.
const REMOVED_FROM_AGE_MS: i64 = 60_000;

/// An access token of a provider, as `POST /api/v1/session/provider-token` answers it.
#[derive(Serialize)]
pub struct ProviderToken {
    /// The name of the provider in the settings.
    pub provider: String,
    pub access_token: String,
    pub token_type: &'static str,
    /// Remaining lifetime in seconds, if the provider has named one or can refresh the token.
    pub expires_in: Option<i64>,
    pub scope: String,
}

/// The value of an entry. It is a frame: add new fields at the end.
#[derive(Clone, Serialize, Deserialize)]
struct StoredTokens {
    /// `None` while the sign-in waits for its second factor.
    session: Option<Key>,
    #[serde(with = "serde_bytes")]
    sealed: Vec<u8>,
    /// Until this time, one node refreshes the tokens, and others wait.
    leased_until: Millis,
}

/// The sealed content of an entry. It is a frame: add new fields at the end.
#[derive(Serialize, Deserialize)]
struct TokenSet {
    provider: String,
    access_token: String,
    /// Empty: the token cannot be refreshed.
    refresh_token: String,
    /// In cluster time.
    expires_at: Option<Millis>,
    scope: String,
    /// The provider's issuer in the settings. Empty in entries that were stored without it.
    issuer: String,
}

/// The tokens of a session, and where they are stored.
struct FoundTokens {
    id: String,
    /// The user, for whom they are sealed.
    user: String,
    entry: Entry,
    stored: StoredTokens,
    tokens: TokenSet,
    provider: Arc<Provider>,
}

impl TokenSet {
    /// The tokens of an answer. A provider that sends no new refresh token accepts the old one
    /// again.
    fn new(
        provider: &Provider,
        answer: TokenAnswer,
        old_refresh_token: String,
        now: Millis,
    ) -> Self {
        let scope = answer.scope();
        let lifetime_secs = answer.lifetime_secs();
        let refresh_token = answer.refresh_token.unwrap_or(old_refresh_token);
        let expires_at = lifetime_secs
            .or((!refresh_token.is_empty()).then_some(ASSUMED_LIFETIME_SECS))
            .map(|secs| now.saturating_add(secs.saturating_mul(1_000)));
        Self {
            provider: provider.config.name.clone(),
            issuer: provider.config.issuer.clone(),
            access_token: answer.access_token.unwrap_or_default(),
            refresh_token,
            expires_at,
            scope,
        }
    }

    /// Whether the provider, as the settings have it now, may still have these tokens kept.
    fn belongs_to(&self, provider: &Provider) -> bool {
        let config = &provider.config;
        config.keep_tokens && (self.issuer.is_empty() || self.issuer == config.issuer)
    }

    fn is_valid(&self, at: Millis) -> bool {
        self.expires_at.is_none_or(|expires_at| at < expires_at)
    }

    fn into_answer(self, now: Millis) -> ProviderToken {
        ProviderToken {
            provider: self.provider,
            access_token: self.access_token,
            token_type: "Bearer",
            expires_in: self.expires_at.map(|at| (at - now).max(0) / 1_000),
            scope: self.scope,
        }
    }
}

/// Keeps and refreshes the access tokens of identity providers.
pub struct ProviderTokens {
    pub(crate) state: Arc<State>,
    pub(crate) log: Arc<dyn ReplicatedLog>,
    pub(crate) config: Arc<LiveConfig>,
    pub(crate) security_log: Arc<SecurityLog>,
    pub(crate) users: Arc<UserStore>,
}

impl ProviderTokens {
    /// Keeps the tokens of a provider until the session begins, if the settings say so. Returns
    /// what [`attach_tokens`](Self::attach_tokens) needs; empty if nothing is kept. A failure must
    /// not prevent the sign-in.
    pub(crate) async fn hold_tokens(
        &self,
        provider: &Provider,
        answer: TokenAnswer,
        user: &str,
    ) -> String {
        if !provider.config.keep_tokens {
            return String::new();
        }
        let id = format!("{ID_PREFIX}{}", random::token::<16>());
        let tokens = TokenSet::new(provider, answer, String::new(), self.log.now());
        let ttl_ms =
            i64::try_from(limits::PENDING_SIGN_IN_LIFETIME.as_millis()).unwrap_or(i64::MAX);
        let held = async {
            let sealed = self.seal_tokens(tokens, user).await?;
            let stored = StoredTokens {
                session: None,
                sealed,
                leased_until: 0,
            };
            self.put_tokens(&id, None, Some(&stored), ttl_ms).await
        };
        match held.await {
            Ok(true) => id,
            Ok(false) => String::new(),
            Err(error) => {
                tracing::warn!(provider = provider.config.name, %error, "could not keep the tokens of a provider");
                String::new()
            }
        }
    }

    /// Moves held tokens to the session that has begun.
    pub(crate) async fn attach_tokens(&self, held: &str, session: &Session) {
        let Some(entry) = Some(held)
            .filter(|id| !id.is_empty())
            .and_then(|id| self.tokens_entry(id))
        else {
            return;
        };
        let moved = async {
            self.copy_tokens(&entry, &session.key, session.meta().absolute_deadline)
                .await?;
            self.put_tokens(held, Some(&entry), None, 0).await
        };
        if let Err(error) = moved.await {
            tracing::warn!(%error, "could not keep the tokens of a provider with a session");
        }
    }

    /// Copies the tokens of a session for `next`, which is about to continue it, so that they are
    /// there when it begins. The leader removes the old ones.
    pub(crate) async fn continue_tokens(&self, session: &Session, next: &Key) {
        let Some(entry) = self.tokens_entry(&tokens_id(&session.key)) else {
            return;
        };
        if let Err(error) = self
            .copy_tokens(&entry, next, session.meta().absolute_deadline)
            .await
        {
            tracing::warn!(%error, "could not keep the tokens of a provider with a session");
        }
    }

    /// Stores the tokens of an entry for a session that ends at this time.
    async fn copy_tokens(
        &self,
        entry: &Entry,
        session: &Key,
        session_ends_at: Millis,
    ) -> Result<bool> {
        let stored: StoredTokens = codec::decode(entry.value())
            .map_err(|e| Error::internal("reading a provider's token", e))?;
        let stored = StoredTokens {
            session: Some(session.clone()),
            leased_until: 0,
            ..stored
        };
        let ttl_ms = session_ends_at.saturating_sub(self.log.now());
        self.put_tokens(&tokens_id(session), None, Some(&stored), ttl_ms)
            .await
    }

    /// The access token of the provider with which the visitor has signed in, refreshed if needed.
    /// Only for apps that were added with `--may-read-tokens`.
    ///
    /// # Errors
    /// `Forbidden` for other apps; `NotSignedIn`; `NotFound` if the session has no token, or the
    /// provider or the settings have revoked it; `Unavailable` if the provider does not answer.
    pub async fn provider_token(
        self: &Arc<Self>,
        app: &AppRecord,
        visitor: &Visitor,
    ) -> Result<ProviderToken> {
        if !app
            .oauth
            .as_ref()
            .is_some_and(|oauth| oauth.may_read_tokens)
        {
            return Err(Error::Forbidden(
                "This app may not read tokens. Add it with --may-read-tokens.".into(),
            ));
        }
        let (user, session) = visitor.require_signed_in()?;
        for _ in 0..LEASE_PAUSES_MAX {
            let found = self.find_tokens(&user.id, session).await?;
            let now = self.log.now();
            let can_be_refreshed = !found.tokens.refresh_token.is_empty();
            if found.tokens.is_valid(
                now + if can_be_refreshed {
                    REFRESH_BEFORE_MS
                } else {
                    0
                },
            ) {
                return Ok(found.tokens.into_answer(now));
            }
            if !can_be_refreshed {
                return Err(no_token());
            }
            if found.stored.leased_until <= now {
                // a task of its own: if the app disconnects, the new refresh token must still be
                // stored
                let service = self.clone();
                let refreshing =
                    tokio::spawn(async move { service.refresh_kept_tokens(found).await });
                let is_refreshed = refreshing
                    .await
                    .map_err(|e| Error::internal("refreshing a provider's token", e))?;
                if is_refreshed? {
                    // the provider may have taken long, and the user may have signed out meanwhile
                    let found = self.find_tokens(&user.id, session).await?;
                    return Ok(found.tokens.into_answer(self.log.now()));
                }
            }
            // another node refreshes them
            tokio::time::sleep(LEASE_PAUSE).await;
        }
        Err(Error::Unavailable(
            "another node refreshes the provider's token".into(),
        ))
    }

    /// The tokens of a session. They are kept a while longer than the session, so it is checked,
    /// too.
    async fn find_tokens(&self, user: &str, session: &Session) -> Result<FoundTokens> {
        let id = tokens_id(&session.key);
        let find = || {
            ready(Ok(self
                .tokens_entry(&id)
                .filter(|_| self.is_signed_in_session(&session.key))))
        };
        let entry = self.log.read_fresh(find).await?.ok_or_else(no_token)?;
        let stored: StoredTokens = codec::decode(entry.value())
            .map_err(|e| Error::internal("reading a provider's token", e))?;
        let opened = decrypt(
            &self.log.data_key().await?,
            &seal_context(user),
            &stored.sealed,
        );
        // `None`: the data key was replaced
        let tokens: TokenSet = opened
            .and_then(|frame| codec::decode(&frame).ok())
            .ok_or_else(no_token)?;
        let provider = self.config.load().providers.find(&tokens.provider);
        let provider = provider
            .filter(|provider| tokens.belongs_to(provider))
            .ok_or_else(no_token)?;
        Ok(FoundTokens {
            id,
            user: user.to_owned(),
            entry,
            stored,
            tokens,
            provider,
        })
    }

    /// Whether the user's connected accounts show that tokens without an issuer are from the
    /// provider's present one. An account at an earlier issuer leaves that in doubt.
    async fn has_only_present_issuer(&self, user: &str, provider: &Provider) -> Result<bool> {
        let metadata = provider
            .metadata()
            .await
            .map_err(|failure| provider.report_failure(failure, &self.security_log))?;
        let (present, others): (Vec<_>, Vec<_>) = self
            .users
            .provider_accounts_of(user)
            .await?
            .into_iter()
            .partition(|account| metadata.is_issuer(&account.issuer));
        let name = &provider.config.name;
        Ok(!present.is_empty() && others.iter().all(|account| account.provider != *name))
    }

    /// Gets new tokens from the provider, and stores them. `false` if another node has begun to.
    async fn refresh_kept_tokens(&self, found: FoundTokens) -> Result<bool> {
        let FoundTokens {
            id,
            user,
            entry,
            stored,
            tokens,
            provider,
        } = found;
        if tokens.issuer.is_empty() && !self.has_only_present_issuer(&user, &provider).await? {
            return Err(no_token());
        }
        let ttl_ms = entry.deadline().saturating_sub(self.log.now());
        let leased = StoredTokens {
            leased_until: self.log.now().saturating_add(LEASE_MS),
            ..stored.clone()
        };
        if !self
            .put_tokens(&id, Some(&entry), Some(&leased), ttl_ms)
            .await?
        {
            return Ok(false);
        }
        let entry = self.tokens_entry(&id).ok_or_else(no_token)?;
        match provider.refresh(&tokens.refresh_token).await {
            Ok(answer) => {
                let new = TokenSet::new(&provider, answer, tokens.refresh_token, self.log.now());
                let sealed = self.seal_tokens(new, &user).await?;
                let renewed = StoredTokens {
                    sealed,
                    leased_until: 0,
                    ..stored
                };
                // `false`: the session has ended
                let is_kept = self
                    .put_tokens(&id, Some(&entry), Some(&renewed), ttl_ms)
                    .await?;
                is_kept.then_some(true).ok_or_else(no_token)
            }
            // the user has withdrawn the permission, or signed out there
            Err(ProviderFailure::Refused(_)) => self
                .put_tokens(&id, Some(&entry), None, 0)
                .await
                .and(Err(no_token())),
            Err(failure) => {
                self.put_tokens(&id, Some(&entry), Some(&stored), ttl_ms)
                    .await?;
                Err(provider.report_failure(failure, &self.security_log))
            }
        }
    }

    async fn seal_tokens(&self, tokens: TokenSet, user: &str) -> Result<Vec<u8>> {
        let frame = codec::encode(&tokens);
        if frame.len() > limits::openid::PROVIDER_TOKENS_BYTES_MAX {
            return Err(Error::Conflict(
                format!("the tokens have {} bytes, which is too much", frame.len()).into(),
            ));
        }
        Ok(encrypt(
            &self.log.data_key().await?,
            &seal_context(user),
            &frame,
        ))
    }

    fn tokens_entry(&self, id: &str) -> Option<Entry> {
        self.state.live_entry(&Key::grant(id), self.log.now())
    }

    /// Writes or removes an entry. `false` if the current one is not `expected`.
    async fn put_tokens(
        &self,
        id: &str,
        expected: Option<&Entry>,
        new: Option<&StoredTokens>,
        ttl_ms: i64,
    ) -> Result<bool> {
        let expected = expected.map(|entry| Bytes::copy_from_slice(entry.value()));
        let value = new.map(|stored| Bytes::from(codec::encode(stored)));
        match self
            .log
            .submit(Op::PutGrant {
                id: id.to_owned(),
                expected,
                value,
                ttl_ms,
            })
            .await?
        {
            Outcome::Done => Ok(true),
            Outcome::Gone => Ok(false),
            Outcome::Full => Err(Error::Full),
            other => Err(Error::Internal(format!(
                "unexpected outcome of a change of tokens: {other:?}"
            ))),
        }
    }

    /// Deletes the tokens whose session has expired or was revoked.
    ///
    /// # Errors
    /// Those of the log.
    pub async fn remove_tokens_of_ended_sessions(&self) -> Result<()> {
        let entries = self
            .state
            .generation()
            .entries
            .grants_with_prefix(ID_PREFIX);
        let may_remove = |entry: &Entry| self.log.now() - entry.stamp() >= REMOVED_FROM_AGE_MS;
        for (id, entry) in entries.into_iter().filter(|(_, entry)| may_remove(entry)) {
            let session = codec::decode::<StoredTokens>(entry.value())
                .ok()
                .and_then(|stored| stored.session);
            let Some(session) = session.filter(|session| !self.is_signed_in_session(session))
            else {
                continue;
            };
            self.remove_tokens_if_ended(&session, &id, &entry).await?;
        }
        Ok(())
    }

    /// Looks again in a fresh state, and removes the tokens only if the session has ended there,
    /// too. This node may have stood still, and not know yet that another one leads.
    async fn remove_tokens_if_ended(&self, session: &Key, id: &str, entry: &Entry) -> Result<()> {
        self.log.refresh().await?;
        if !self.is_signed_in_session(session) {
            self.put_tokens(id, Some(entry), None, 0).await?;
        }
        Ok(())
    }

    /// Whether a session is live, and its user's epoch has not changed since.
    fn is_signed_in_session(&self, session: &Key) -> bool {
        let now = self.log.now();
        let Some(entry) = self.state.live_entry(session, now) else {
            return false;
        };
        let meta = entry.session_meta_or_empty();
        meta.user()
            .zip(meta.epoch())
            .is_some_and(|(user, epoch)| self.state.epoch(&user, now) == epoch)
    }
}

fn no_token() -> Error {
    Error::NotFound(ObjectKind::ProviderToken)
}

/// The id of the entry with the tokens of a session.
fn tokens_id(session: &Key) -> String {
    format!("{ID_PREFIX}{}", session_handle(session))
}

fn seal_context(user: &str) -> Vec<u8> {
    format!("provider tokens of {user}").into_bytes()
}
