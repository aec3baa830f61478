//! Tokens: personal access tokens, with which a program acts for one user.
//!
//! A token is shown once and stored as a digest. Only its owner, with both cookies, or an operator
//! can create and end tokens; a token cannot. Its owner gets a mail about each new one. A check
//! reads memory and writes at most once a day. If `users.mfa` demands a second factor, the tokens
//! of people without one are invalid until they add it, because a token replaces a sign-in.
//!
//! Keys and guest links (`keys`) are stored, listed and revoked here too. Every lookup names the
//! kind that it accepts, so none of them is valid in the place of another.

use std::fmt;
use std::sync::Arc;

use serde::{Deserialize, Serialize};
use sha2::{Digest as _, Sha256};
use sojourn_base::clock::{DAY_MS, Millis, start_of_day};
use sojourn_base::error::{Error, ObjectKind, Result};
use sojourn_base::limits;
use sojourn_base::text::{Text, text};
use sojourn_store::decide::{Op, remaining_uses};
use sojourn_store::replicated_log::ReplicatedLog;
use sojourn_store::state::{Key, PersonalAccessToken, Scopes, State, TokenKind, UserChange};

use crate::actor::Actor;
use crate::apps::token_format::{generate_token, is_well_formed};
use crate::audit::security_log::SecurityLog;
use crate::audit::security_log::event::Event;
use crate::email::outbox::{MailKind, Outbox};
use crate::local::live_config::LiveConfig;
use crate::local::uuid_v7::new_uuid;
use crate::permission::Permission;
use crate::sessions::touch_queue::TouchQueue;
use crate::users::rate_limit::RateLimits;
use crate::users::user_store::UserStore;
use crate::{Client, User, UserOutcome, Visitor, users::person_name};

/// A request for a token, not yet validated.
#[derive(Debug, Clone, Default)]
pub struct AccessTokenRequest {
    /// The user's name for the token.
    pub name: String,
    /// Names of scopes.
    pub scopes: Vec<String>,
    /// How long the token is valid, in milliseconds; `None`: until it is ended.
    pub lifetime_ms: Option<i64>,
}

/// A token as its owner and operators see it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct TokenDetails {
    pub id: String,
    pub name: String,
    /// Names of scopes.
    pub scopes: Vec<String>,
    pub created_at: Millis,
    /// The day of its last use.
    pub last_used: Option<Millis>,
    /// The date on which it expires; `None`: never.
    pub expires_at: Option<Millis>,
    /// What a key or a guest link opens; empty for a token.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub only: Vec<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub guest_link: Option<GuestLinkDetails>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct GuestLinkDetails {
    /// The page to which it leads.
    pub url: String,
    pub uses: u32,
    pub uses_left: u32,
}

impl TokenDetails {
    pub fn kind(&self) -> TokenKind {
        match self.guest_link {
            Some(_) => TokenKind::GuestLink,
            None if self.only.is_empty() => TokenKind::Token,
            None => TokenKind::Key,
        }
    }
}

/// A token in the list of all users' tokens.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct OwnedToken {
    /// The email address of its owner.
    pub email: String,
    #[serde(flatten)]
    pub token: TokenDetails,
}

/// A token that was just created.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct IssuedToken {
    pub token: TokenDetails,
    /// The token itself, which cannot be shown again.
    pub secret: String,
}

/// Hides the secret.
impl fmt::Debug for IssuedToken {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "IssuedToken({})", self.token.id)
    }
}

/// A valid token, after its owner.
pub(crate) type FoundToken = (Arc<User>, Arc<PersonalAccessToken>);

/// Issues, verifies and revokes personal access tokens.
pub struct AccessTokens {
    pub(crate) state: Arc<State>,
    pub(crate) log: Arc<dyn ReplicatedLog>,
    pub(crate) touch_queue: Arc<TouchQueue>,
    pub(crate) config: Arc<LiveConfig>,
    pub(crate) security_log: Arc<SecurityLog>,
    pub(crate) users: Arc<UserStore>,
    pub(crate) rate_limits: Arc<RateLimits>,
    pub(crate) outbox: Arc<Outbox>,
}

impl AccessTokens {
    /// Creates a token for the visitor.
    ///
    /// # Errors
    /// As for [`Visitor::require_recent_authentication`]; `Invalid`; `Conflict` if the account has the
    /// maximum number of tokens; `RateLimited`.
    pub async fn add_token(
        &self,
        visitor: &Visitor,
        request: AccessTokenRequest,
        client: &Client,
    ) -> Result<IssuedToken> {
        let (user, _) = visitor.require_recent_authentication(self.log.now())?;
        self.rate_limits.try_add_token(&user.id, client).await?;
        self.issue_token(Actor::User(user), user, Some(visitor), request)
            .await
    }

    /// Creates a token for the account with this address, for an operator.
    ///
    /// # Errors
    /// `NotFound`; `Invalid` and `Conflict` as for [`AccessTokens::add_token`].
    pub async fn add_token_for(
        &self,
        address: &str,
        request: AccessTokenRequest,
    ) -> Result<IssuedToken> {
        let row = self.users.require_account(address).await?;
        self.issue_token(Actor::Operator, &row.user, None, request)
            .await
    }

    async fn issue_token(
        &self,
        actor: Actor<'_>,
        user: &User,
        visitor: Option<&Visitor>,
        request: AccessTokenRequest,
    ) -> Result<IssuedToken> {
        let (secret, token) =
            self.draft(TokenKind::Token, user, &request.name, request.lifetime_ms)?;
        let scopes = parse_scopes(&request.scopes, user)?;
        let token = PersonalAccessToken { scopes, ..token };
        let change = UserChange::AddToken {
            token: Box::new(token.clone()),
            max: limits::TOKENS_PER_USER_MAX,
        };
        let op = Op::ChangeUser { change, end: None };
        let token = self.submit_new(actor, user, visitor, token, op).await?;
        Ok(IssuedToken { token, secret })
    }

    /// A new secret, and the fields that all kinds have.
    pub(crate) fn draft(
        &self,
        kind: TokenKind,
        user: &User,
        name: &str,
        lifetime_ms: Option<i64>,
    ) -> Result<(String, PersonalAccessToken)> {
        let secret = generate_token(kind);
        let now = self.log.now();
        let token = PersonalAccessToken {
            id: new_uuid(now),
            user: user.id.clone(),
            name: parse_token_name(name)?,
            digest: Sha256::digest(&secret).into(),
            created_at: now,
            expires_at: lifetime_ms.map(|ms| token_expiry(now, ms)).transpose()?,
            ..PersonalAccessToken::default()
        };
        Ok((secret, token))
    }

    /// Submits `op`, which adds `token`, and emails its owner. The visitor's session must still be live.
    pub(crate) async fn submit_new(
        &self,
        actor: Actor<'_>,
        user: &User,
        visitor: Option<&Visitor>,
        token: PersonalAccessToken,
        mut op: Op,
    ) -> Result<TokenDetails> {
        if let Some(visitor) = visitor {
            op = Op::IfSessionLive {
                session: visitor.require_signed_in()?.1.key.clone(),
                op: Box::new(op),
            };
        }
        let event = Event::TokenIssued {
            token: &token,
            actor,
        };
        match self.users.submit_user_change(op, event).await? {
            UserOutcome::Done => {}
            UserOutcome::NotFound if visitor.is_some() => return Err(Error::NotSignedIn),
            UserOutcome::NotFound => return Err(Error::NotFound(ObjectKind::User)),
            UserOutcome::TooManyTokens => {
                let max = limits::TOKENS_PER_USER_MAX;
                return Err(Error::Conflict(text!("refusal-tokens-full", count = max)));
            }
            other => {
                return Err(Error::Internal(format!(
                    "unexpected outcome of a new token: {other:?}"
                )));
            }
        }
        self.outbox
            .queue_mail(MailKind::TokenAdded, &user.email, Some(&user.id))
            .await?;
        Ok(self.describe_token(token))
    }

    pub(crate) fn describe_token(&self, token: PersonalAccessToken) -> TokenDetails {
        let guest_link = token.guest_link.map(|link| {
            let key = Key::used(&token.digest);
            let entry = self.state.live_entry(&key, self.log.now());
            GuestLinkDetails {
                uses: link.uses,
                uses_left: entry.as_ref().map_or(0, remaining_uses),
                url: link.0.url,
            }
        });
        TokenDetails {
            guest_link,
            only: token.targets,
            id: token.id,
            name: token.name,
            scopes: token.scopes.names().map(str::to_owned).collect(),
            created_at: token.created_at,
            last_used: token.last_used,
            expires_at: token.expires_at.map(|at| self.log.to_date(at)),
        }
    }

    /// The visitor's valid tokens, oldest first.
    ///
    /// # Errors
    /// As for [`Visitor::require_account_cookie`].
    pub async fn list_own_tokens(&self, visitor: &Visitor) -> Result<Vec<TokenDetails>> {
        let (user, _) = visitor.require_account_cookie()?;
        self.load_tokens(user.id.clone()).await
    }

    /// The valid tokens of the account with this address, oldest first.
    ///
    /// # Errors
    /// `NotFound`.
    pub async fn list_tokens_for(&self, address: &str) -> Result<Vec<TokenDetails>> {
        let row = self.users.require_account(address).await?;
        self.load_tokens(row.user.id.clone()).await
    }

    /// Up to `limit` valid tokens of all users, sorted by id, starting after `after`.
    ///
    /// # Errors
    /// `Internal`.
    pub async fn list_all_tokens(&self, after: String, limit: u32) -> Result<Vec<OwnedToken>> {
        let now = self.log.now();
        let tokens = self
            .users
            .query(move |users| users.list_tokens(&after, limit, now))
            .await?;
        let owned = tokens.into_iter().map(|(email, token)| OwnedToken {
            email,
            token: self.describe_token(token),
        });
        Ok(owned.collect())
    }

    pub(crate) async fn load_tokens(&self, user: String) -> Result<Vec<TokenDetails>> {
        let now = self.log.now();
        let tokens = self
            .users
            .query(move |users| users.tokens_of(&user))
            .await?;
        Ok(tokens
            .into_iter()
            .filter(|token| token.is_valid_at(now))
            .map(|token| self.describe_token(token))
            .collect())
    }

    /// Ends one of the visitor's tokens.
    ///
    /// # Errors
    /// As for [`Visitor::require_recent_authentication`]; `NotFound` if the token is not theirs.
    pub async fn end_own_token(&self, visitor: &Visitor, id: &str) -> Result<()> {
        let (user, _) = visitor.require_recent_authentication(self.log.now())?;
        self.delete_token(id, Actor::User(user)).await
    }

    /// Ends any user's token.
    ///
    /// # Errors
    /// `NotFound`.
    pub async fn remove_token(&self, id: &str) -> Result<()> {
        self.delete_token(id, Actor::Operator).await
    }

    /// Revokes a token for its owner or for an operator.
    async fn delete_token(&self, id: &str, actor: Actor<'_>) -> Result<()> {
        let change = UserChange::DeleteToken {
            id: id.to_owned(),
            user: actor.user().map(|owner| owner.id.clone()),
        };
        let op = Op::ChangeUser { change, end: None };
        self.submit_revocation(id, actor, op).await
    }

    /// Submits `op`, which deletes the token with this id.
    pub(crate) async fn submit_revocation(&self, id: &str, actor: Actor<'_>, op: Op) -> Result<()> {
        let event = Event::TokenRevoked { token: id, actor };
        match self.users.submit_user_change(op, event).await? {
            UserOutcome::Done => Ok(()),
            UserOutcome::NotFound => Err(Error::NotFound(ObjectKind::Token)),
            other => Err(Error::Internal(format!(
                "unexpected outcome of ending a token: {other:?}"
            ))),
        }
    }

    /// The token's owner and scopes; `None` if the token is invalid or has expired.
    ///
    /// # Errors
    /// `Unavailable` if this node cannot confirm that its data is current.
    pub async fn authenticate_token(&self, token: &str) -> Result<Option<(Arc<User>, Scopes)>> {
        let found = self.find_token(token).await?;
        Ok(found.map(|(user, token)| {
            let scopes = effective_scopes(&user, &token);
            (user, scopes)
        }))
    }

    /// Like [`Self::authenticate_token`], but says why a token is refused.
    ///
    /// # Errors
    /// Also `InvalidToken` and `TokenNeedsFactor`.
    pub async fn require_token(&self, token: &str) -> Result<(Arc<User>, Scopes)> {
        if let Some(found) = self.authenticate_token(token).await? {
            return Ok(found);
        }
        if is_well_formed(token, TokenKind::Token)
            && let Some((user, _)) = self
                .lookup_ignoring_mfa(Sha256::digest(token).into())
                .await?
            && self.lacks_required_factor(&user).await?
        {
            return Err(Error::TokenNeedsFactor);
        }
        Err(Error::InvalidToken)
    }

    /// A valid personal access token and its owner. Records its use.
    pub(crate) async fn find_token(&self, token: &str) -> Result<Option<FoundToken>> {
        let found = self.find_by_secret(token, TokenKind::Token).await?;
        if let Some((_, token)) = &found {
            self.record_token_use(token);
        }
        Ok(found)
    }

    pub(crate) async fn find_by_secret(
        &self,
        secret: &str,
        kind: TokenKind,
    ) -> Result<Option<FoundToken>> {
        if !is_well_formed(secret, kind) {
            return Ok(None);
        }
        self.find_by_digest(Sha256::digest(secret).into(), kind)
            .await
    }

    /// A valid token of this kind, and its owner. Asks the leader before it reports one as unknown.
    pub(crate) async fn find_by_digest(
        &self,
        digest: [u8; 32],
        kind: TokenKind,
    ) -> Result<Option<FoundToken>> {
        let found = self
            .log
            .read_fresh_or_stale(|| self.lookup_token(digest))
            .await?;
        Ok(found.filter(|(_, token)| token.kind() == kind))
    }

    async fn lookup_token(&self, digest: [u8; 32]) -> Result<Option<FoundToken>> {
        let found = self.lookup_ignoring_mfa(digest).await?;
        if let Some((user, token)) = &found
            && self.lacks_required_factor(user).await?
        {
            let event = Event::TokenLacksSecondFactor {
                user: &user.id,
                token: &token.id,
            };
            self.security_log
                .report_limited(event, "token without second factor");
            return Ok(None);
        }
        Ok(found)
    }

    async fn lookup_ignoring_mfa(&self, digest: [u8; 32]) -> Result<Option<FoundToken>> {
        let now = self.log.now();
        let cached = self.state.current().users.cached_token(&digest);
        let token = match cached {
            Some(token) => Some(token),
            None => self.users.query(move |users| users.token(&digest)).await?,
        };
        let Some(token) = token.filter(|token| token.is_valid_at(now)) else {
            return Ok(None);
        };
        let row = self.state.current().users.cached_user(&token.user);
        let row = match row {
            Some(row) => Some(row),
            None => self.users.find_by_id(token.user.clone()).await?,
        };
        let row = row.filter(|row| !self.users.has_expired_in_outage(&row.user));
        let row = row.filter(|row| !row.user.disabled);
        Ok(row.map(|row| (row.user.clone(), token)))
    }

    async fn lacks_required_factor(&self, user: &User) -> Result<bool> {
        Ok(self.config.demands_second_factor(user)
            && !self.users.has_second_factor(&user.id).await?)
    }

    /// Records that the token was used today, once a day.
    pub(crate) fn record_token_use(&self, token: &PersonalAccessToken) {
        let now = self.log.now();
        let day = start_of_day(now);
        if token.last_used.is_none_or(|last| last < day) {
            self.touch_queue.push_token(&token.id, day);
        }
    }
}

/// The scopes that need a permission. Services check the owner's permissions for each request, too.
const PRIVILEGED_SCOPES: [(Scopes, Permission); 3] = [
    (Scopes::ADMIN, Permission::ReadPeople),
    (Scopes::SETTINGS, Permission::ReadAll),
    (Scopes::ACTIVITY, Permission::ReadAll),
];

/// The scopes that a token of this user can have.
pub fn permitted_scopes(user: &User) -> Scopes {
    PRIVILEGED_SCOPES
        .into_iter()
        .filter(|(_, permission)| permission.is_held_by(user))
        .fold(Scopes::PROFILE.with(Scopes::SESSIONS), |all, (scope, _)| {
            all.with(scope)
        })
}

/// The scopes of a token, without those that its owner's present role does not permit.
pub(crate) fn effective_scopes(user: &User, token: &PersonalAccessToken) -> Scopes {
    let forbidden = token.scopes.without(permitted_scopes(user));
    token.scopes.without(forbidden)
}

fn parse_token_name(text: &str) -> Result<String> {
    let name = person_name::normalize("name", text)?;
    if name.is_empty() {
        return Err(invalid_field("name", text!("refusal-token-name")));
    }
    Ok(name)
}

fn parse_scopes(names: &[String], user: &User) -> Result<Scopes> {
    let mut scopes = Scopes::NONE;
    for name in names {
        let scope = Scopes::by_name(name);
        scopes =
            scopes
                .with(scope.ok_or_else(|| {
                    invalid_field("scopes", text!("refusal-token-scope-unknown"))
                })?);
    }
    if scopes == Scopes::NONE {
        return Err(invalid_field(
            "scopes",
            text!("refusal-token-scope-missing"),
        ));
    }
    if let Some(scope) = scopes.without(permitted_scopes(user)).names().next() {
        let message = text!("refusal-token-scope-role", scope = scope);
        return Err(invalid_field("scopes", message));
    }
    Ok(scopes)
}

fn token_expiry(now: Millis, lifetime_ms: i64) -> Result<Millis> {
    let max = i64::try_from(limits::TOKEN_LIFETIME_MAX.as_millis()).unwrap_or(i64::MAX);
    if lifetime_ms <= 0 || lifetime_ms > max {
        let message = text!("refusal-token-lifetime", count = max / DAY_MS);
        return Err(invalid_field("expires", message));
    }
    Ok(now.saturating_add(lifetime_ms))
}

pub(crate) fn invalid_field(field: &'static str, message: Text) -> Error {
    Error::Invalid { field, message }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::wiring::Identity;
    use crate::{AdminAction, OperatorSignUp, SignUp};

    async fn ada(identity: &Identity, admin: bool) -> Arc<User> {
        let form = SignUp {
            email: "ada@example.com".into(),
            password: String::new(),
            ..SignUp::default()
        };
        identity
            .administration
            .add_account(OperatorSignUp {
                form,
                admin,
                ..OperatorSignUp::default()
            })
            .await
            .expect("add the account")
    }

    fn request(scopes: &[&str]) -> AccessTokenRequest {
        let scopes = scopes.iter().map(|name| (*name).to_owned()).collect();
        AccessTokenRequest {
            name: " ci ".into(),
            scopes,
            lifetime_ms: None,
        }
    }

    async fn add(identity: &Identity, scopes: &[&str]) -> Result<IssuedToken> {
        identity
            .tokens
            .add_token_for("Ada@example.com", request(scopes))
            .await
    }

    async fn authenticate(
        identity: &Identity,
        issued: &IssuedToken,
    ) -> Option<(Arc<User>, Scopes)> {
        identity
            .tokens
            .authenticate_token(&issued.secret)
            .await
            .expect("look the token up")
    }

    #[tokio::test]
    async fn token_acts_for_its_owner_until_ended() {
        let (identity, log) = Identity::with_in_memory_log();
        let ada = ada(&identity, false).await;
        let issued = add(&identity, &["profile", "sessions"])
            .await
            .expect("create the token");
        assert_eq!(
            (issued.token.name.as_str(), issued.token.last_used),
            ("ci", None)
        );
        let (user, scopes) = authenticate(&identity, &issued)
            .await
            .expect("find the token");
        assert_eq!(
            (user.id.as_str(), scopes.names().collect::<Vec<_>>()),
            (&*ada.id, vec!["profile", "sessions"])
        );
        assert!(
            identity
                .tokens
                .authenticate_token(&generate_token(TokenKind::Token))
                .await
                .expect("look the token up")
                .is_none()
        );
        let decided = log.decided_count();
        for _ in 0..100 {
            authenticate(&identity, &issued)
                .await
                .expect("find the token");
        }
        assert!(
            log.decided_count() <= decided + 1,
            "use is recorded once a day"
        );
        identity
            .tokens
            .remove_token(&issued.token.id)
            .await
            .expect("end the token");
        assert!(authenticate(&identity, &issued).await.is_none());
        assert!(matches!(
            identity.tokens.remove_token(&issued.token.id).await,
            Err(Error::NotFound(ObjectKind::Token))
        ));
    }

    #[tokio::test]
    async fn token_use_is_recorded_by_day() {
        let (identity, _) = Identity::with_in_memory_log();
        ada(&identity, false).await;
        let issued = add(&identity, &["profile"])
            .await
            .expect("create the token");
        authenticate(&identity, &issued)
            .await
            .expect("find the token");
        let day = start_of_day(identity.now());
        for _ in 0..1_000 {
            if identity
                .tokens
                .list_tokens_for("ada@example.com")
                .await
                .expect("list the tokens")[0]
                .last_used
                == Some(day)
            {
                return;
            }
            tokio::time::sleep(std::time::Duration::from_millis(10)).await;
        }
        panic!("the use was not recorded");
    }

    #[tokio::test]
    async fn invalid_token_requests_are_refused() {
        let (identity, _) = Identity::with_in_memory_log();
        ada(&identity, false).await;
        let valid = || request(&["profile"]);
        let lifetime = |ms| AccessTokenRequest {
            lifetime_ms: Some(ms),
            ..valid()
        };
        for (request, expected) in [
            (request(&[]), "scopes"),
            (request(&["profile", "root"]), "scopes"),
            (request(&["admin"]), "scopes"),
            (
                AccessTokenRequest {
                    name: "  ".into(),
                    ..valid()
                },
                "name",
            ),
            (
                AccessTokenRequest {
                    name: "x".repeat(101),
                    ..valid()
                },
                "name",
            ),
            (lifetime(0), "expires"),
            (lifetime(-1), "expires"),
            (lifetime(i64::MAX), "expires"),
        ] {
            let refused = identity
                .tokens
                .add_token_for("ada@example.com", request)
                .await
                .map(|issued| issued.token);
            assert!(
                matches!(refused, Err(Error::Invalid { field, .. }) if field == expected),
                "{expected}: {refused:?}"
            );
        }
        let unknown = identity
            .tokens
            .add_token_for("bob@example.com", valid())
            .await;
        assert!(matches!(unknown, Err(Error::NotFound(ObjectKind::User))));
    }

    #[tokio::test]
    async fn disabling_an_account_ends_its_tokens() {
        let (identity, _) = Identity::with_in_memory_log();
        ada(&identity, true).await;
        let issued = add(&identity, &["admin"]).await.expect("create the token");
        assert!(
            authenticate(&identity, &issued)
                .await
                .is_some_and(|(_, scopes)| scopes.contains(Scopes::ADMIN))
        );
        identity
            .administration
            .change_account("ada@example.com", AdminAction::Disable)
            .await
            .expect("disable the account");
        assert!(authenticate(&identity, &issued).await.is_none());
        assert!(matches!(
            add(&identity, &["profile"]).await,
            Err(Error::NotFound(ObjectKind::User))
        ));
        identity
            .administration
            .change_account("ada@example.com", AdminAction::Enable)
            .await
            .expect("enable the account");
        assert!(
            authenticate(&identity, &issued).await.is_none(),
            "the token was ended, not suspended"
        );
    }

    #[tokio::test]
    async fn tokens_per_account_are_limited() {
        let (identity, _) = Identity::with_in_memory_log();
        ada(&identity, false).await;
        for _ in 0..limits::TOKENS_PER_USER_MAX {
            add(&identity, &["profile"])
                .await
                .expect("create the token");
        }
        assert!(matches!(
            add(&identity, &["profile"]).await,
            Err(Error::Conflict(_))
        ));
    }
}
