//! Keys: credentials that open one host behind the reverse proxy in the name of their maker.
//!
//! A program sends a key with each request. A guest link is a key that browsers exchange for a
//! cookie (`guest_links`). Both are stored as tokens without scopes, so `access_tokens` lists and
//! revokes them. They grant nothing by themselves: a request must be within their `targets`, and
//! the access rules then decide about their maker as they are now.

mod guest_links;
mod targets;
mod typed_targets;

use std::net::IpAddr;
use std::sync::Arc;

pub use guest_links::{GuestArrival, GuestLinkRequest};
use serde::{Deserialize, Serialize};
use sojourn_access::{AccessTarget, Credential, Fit, ServiceRequest};
use sojourn_base::config::{Target, Who};
use sojourn_base::error::{Error, Result};
use sojourn_base::limits;
use sojourn_base::text::text;
use sojourn_store::decide::Op;
use sojourn_store::replicated_log::ReplicatedLog;
use sojourn_store::state::codec::Framed;
use sojourn_store::state::{PersonalAccessToken, TokenKind, User, UserChange};

use self::targets::Obstacle;
pub(crate) use self::targets::{Coverage, find_obstacle};
use super::access_tokens::{AccessTokens, FoundToken, IssuedToken, invalid_field};
use crate::Client;
use crate::actor::Actor;
use crate::audit::recorder::Recorder;
use crate::audit::security_log::event::Event;
use crate::local::live_config::LiveConfig;
use crate::sessions::tickets::Tickets;
use crate::users::rate_limit::RateLimits;
use crate::users::user_store::UserStore;
use crate::visitor::Visitor;

/// A request for a key, not yet validated.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct KeyRequest {
    pub name: String,
    /// URLs, or targets as access rules name them.
    pub only: Vec<String>,
    /// `None`: until it is revoked.
    pub lifetime_ms: Option<i64>,
}

/// Who asks for a new key or guest link.
#[derive(Clone, Copy)]
pub enum Maker<'a> {
    /// A person, for their own account.
    Owner(&'a Visitor, &'a Client),
    /// An operator, for the account with this email address.
    Operator(&'a str),
}

impl Maker<'_> {
    fn actor(self, owner: &Arc<User>) -> Actor<'_> {
        match self {
            Self::Owner(..) => Actor::User(owner),
            Self::Operator(_) => Actor::Operator,
        }
    }
}

/// A valid key or guest link.
pub struct ValidKey {
    pub maker: Arc<User>,
    pub credential: Credential<'static>,
    token: Arc<PersonalAccessToken>,
    coverage: Coverage,
}

impl ValidKey {
    pub fn id(&self) -> &str {
        &self.token.id
    }

    pub fn host(&self) -> &str {
        self.coverage.host()
    }

    pub fn fit(&self, request: &ServiceRequest<'_>) -> Fit {
        self.coverage.fit(request)
    }
}

/// Creates and verifies keys and guest links.
pub struct Keys {
    pub(crate) log: Arc<dyn ReplicatedLog>,
    pub(crate) config: Arc<LiveConfig>,
    pub(crate) recorder: Arc<Recorder>,
    pub(crate) users: Arc<UserStore>,
    pub(crate) rate_limits: Arc<RateLimits>,
    pub(crate) tickets: Arc<Tickets>,
    pub(crate) tokens: Arc<AccessTokens>,
}

impl Keys {
    /// Whether any access rule accepts keys.
    pub fn offers_keys(&self) -> bool {
        self.is_named_by_a_rule(&Who::KeyHolder)
    }

    /// Whether any access rule accepts guest links.
    pub fn offers_guest_links(&self) -> bool {
        self.is_named_by_a_rule(&Who::Guest)
    }

    fn is_named_by_a_rule(&self, who: &Who) -> bool {
        let config = self.config.snapshot();
        config.access.iter().any(|rule| rule.policy.admits(who))
    }

    /// Creates a key.
    ///
    /// # Errors
    /// As for [`AccessTokens::add_token`] and [`AccessTokens::add_token_for`]; `Invalid` also if the
    /// key would open nothing.
    pub async fn add_key(&self, maker: Maker<'_>, request: KeyRequest) -> Result<IssuedToken> {
        let (user, has_two_factors) = self.identify_maker(maker).await?;
        let (secret, draft) =
            self.tokens
                .draft(TokenKind::Key, &user, &request.name, request.lifetime_ms)?;
        let targets = typed_targets::parse_all("only", &request.only)?;
        let rules = &self.config.active.load_full().access_rules;
        let credential = Credential::Key { has_two_factors };
        let obstacles = targets
            .iter()
            .map(|target| targets::find_obstacle_within(rules, target, &user, credential));
        if let Some(obstacle) = obstacles.min().flatten() {
            return Err(obstacle_error("only", obstacle, maker, TokenKind::Key));
        }
        let key = PersonalAccessToken {
            targets: targets.iter().map(Target::to_string).collect(),
            has_two_factors,
            ..draft
        };
        let op = Op::ChangeUser {
            change: add_key_change(&key),
            end: None,
        };
        let token = self
            .tokens
            .submit_new(maker.actor(&user), &user, maker.visitor(), key, op)
            .await?;
        Ok(IssuedToken { token, secret })
    }

    /// The account of a new key, and whether the key has two factors.
    async fn identify_maker(&self, maker: Maker<'_>) -> Result<(Arc<User>, bool)> {
        match maker {
            Maker::Owner(visitor, client) => {
                let (user, session) = visitor.require_recent_authentication(self.log.now())?;
                self.rate_limits.try_add_token(&user.id, client).await?;
                Ok((
                    user.clone(),
                    session.meta().authentication().has_two_factors(),
                ))
            }
            Maker::Operator(email) => {
                let user = self.users.require_account(email).await?.user.clone();
                let has_two_factors = self.has_any_second_factor(&user).await?;
                Ok((user, has_two_factors))
            }
        }
    }

    /// Optional passkeys are included. Only the first question is answered from memory.
    async fn has_any_second_factor(&self, user: &User) -> Result<bool> {
        Ok(self.users.has_second_factor(&user.id).await?
            || self.users.has_confirmed_device(&user.id).await?)
    }

    /// The key with this secret; `None` if it is unknown, revoked or expired.
    ///
    /// # Errors
    /// `Unavailable` if this node cannot confirm that its data is current.
    pub async fn find_key(&self, secret: &str) -> Result<Option<ValidKey>> {
        let found = self.tokens.find_by_secret(secret, TokenKind::Key).await?;
        self.prepare(found).await
    }

    async fn prepare(&self, found: Option<FoundToken>) -> Result<Option<ValidKey>> {
        let Some((maker, token)) = found else {
            return Ok(None);
        };
        let has_two_factors = token.has_two_factors && self.has_any_second_factor(&maker).await?;
        let credential = match token.kind() {
            TokenKind::Key => Credential::Key { has_two_factors },
            TokenKind::GuestLink => Credential::GuestPass { has_two_factors },
            TokenKind::Token => return Ok(None),
        };
        Ok(Some(ValidKey {
            maker,
            credential,
            coverage: Coverage::of(&token.targets),
            token,
        }))
    }

    /// Records that a key has opened an app, once a day. For a guest link, only the date is
    /// recorded: the audit log has an event for each browser that it admitted.
    pub fn note_use(&self, key: &ValidKey, page: &AccessTarget<'_>, address: IpAddr) {
        self.tokens.record_token_use(&key.token);
        if key.token.kind() == TokenKind::Key {
            let host = key.host();
            let key = &*key.token;
            let event = Event::KeyUsed { key, host, address };
            self.recorder.note_first_use_at(&key.id, page, event);
        }
    }
}

impl<'a> Maker<'a> {
    fn visitor(self) -> Option<&'a Visitor> {
        match self {
            Self::Owner(visitor, _) => Some(visitor),
            Self::Operator(_) => None,
        }
    }
}

fn add_key_change(key: &PersonalAccessToken) -> UserChange {
    UserChange::AddKey {
        key: Box::new(Framed(key.clone())),
        max: limits::TOKENS_PER_USER_MAX,
    }
}

fn obstacle_error(
    field: &'static str,
    obstacle: Obstacle,
    maker: Maker<'_>,
    kind: TokenKind,
) -> Error {
    let is_own = maker.visitor().is_some();
    let message = match obstacle {
        Obstacle::NotAccepted if kind == TokenKind::Key => {
            text!("refusal-key-not-accepted", own = is_own)
        }
        Obstacle::NotAccepted => text!("refusal-guest-link-not-accepted", own = is_own),
        Obstacle::NoAccess => text!("refusal-key-no-access"),
        Obstacle::NeedsRecentAuthentication => text!("refusal-key-needs-recent-proof"),
        Obstacle::NeedsSecondFactor => text!("refusal-key-needs-factor", own = is_own),
    };
    invalid_field(field, message)
}
