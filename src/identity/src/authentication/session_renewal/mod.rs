//! Session renewal: gives a session new cookies after re-authentication or a change of credentials.
//!
//! In two cases the session continues under a new id, because apps and thieves may have copies of
//! the session cookie:
//! - It had one factor and now has two. The copies must not gain the new level.
//! - A change has revoked the user's other sessions. The copies must be revoked with them.
//!
//! The user stays signed in to apps, and the session keeps its data, its expiry time, and the time
//! of its last authentication.

mod same_person;

use std::sync::Arc;

use sojourn_base::clock::Millis;
use sojourn_base::error::{Error, Result};
use sojourn_base::random;
use sojourn_store::decide::{Op, Outcome, RefundAttempts};
use sojourn_store::replicated_log::ReplicatedLog;
use sojourn_store::state::{AuthMethod, AuthMethods, Authentication, State};

use crate::authentication::checked_authentication::{
    CheckedAuthentication, gone_error, refuse_if_used,
};
use crate::authentication::providers::kept_tokens::ProviderTokens;
use crate::local::live_config::LiveConfig;
use crate::oidc::OAuth;
use crate::sessions::{Continuation, NewSession, ProvedUser, SessionGrant, Sessions};
use crate::users::rate_limit::DeviceCookie;
use crate::users::user_store::UserStore;
use crate::visitor::{Session, Visitor, digest_account_cookie, new_account_cookie};
use crate::{Browser, Client};

/// How often a session tries to continue while the user's other sessions end again and again.
const CONTINUE_TRIES: usize = 3;

/// Continues a session with new cookies, together with its grants and tokens.
pub struct SessionRenewal {
    pub(crate) state: Arc<State>,
    pub(crate) log: Arc<dyn ReplicatedLog>,
    pub(crate) config: Arc<LiveConfig>,
    pub(crate) users: Arc<UserStore>,
    pub(crate) sessions: Arc<Sessions>,
    pub(crate) oauth: Arc<OAuth>,
    pub(crate) provider_tokens: Arc<ProviderTokens>,
}

impl SessionRenewal {
    /// Records a re-authentication in the visitor's session and renews the account cookie.
    ///
    /// # Errors
    /// As for [`Visitor::require_account_cookie`]; `NotSignedIn` if the session has ended;
    /// `InvalidCredentials` if the code, passkey response or link was used meanwhile.
    pub(crate) async fn renew_authentication(
        &self,
        checked: CheckedAuthentication,
        browser: Browser<'_>,
    ) -> Result<SessionGrant> {
        let session = self.reload_session(browser.visitor)?;
        let previous = session.meta().authentication();
        let renewed = Authentication {
            methods: previous.methods.renewed_by(checked.methods),
            at: self.log.now(),
        };
        let gains_level = renewed.has_two_factors() && !previous.has_two_factors();
        if gains_level {
            let checked = CheckedAuthentication {
                methods: renewed.methods,
                ..checked
            };
            return self
                .continue_session(&session, checked, renewed.at, browser)
                .await;
        }
        let (user, _) = browser.visitor.require_account_cookie()?;
        let account_cookie = new_account_cookie(&user.id);
        let account_cookie_digest = digest_account_cookie(&account_cookie);
        let op = Op::RenewAuthentication {
            session: session.key.clone(),
            authentication: renewed,
            account_cookie_digest,
        };
        match self.log.submit(refuse_if_used(op, &checked)).await? {
            Outcome::Session(entry) => {
                let session = Session { entry, ..session };
                let is_outdated = browser.visitor.is_cookie_outdated;
                Ok(SessionGrant {
                    session_cookie: if is_outdated {
                        self.config.load().signer.sign(&session.sid)
                    } else {
                        String::new()
                    },
                    account_cookie,
                    max_age_secs: session
                        .meta()
                        .remember()
                        .then(|| session.expires_in_secs(self.log.now())),
                    device_cookie: DeviceCookie::default(),
                    session,
                })
            }
            Outcome::Gone => Err(gone_error(Some(&checked))),
            // the second factor was removed or used meanwhile
            Outcome::User(_) => Err(Error::InvalidCredentials),
            Outcome::Full => Err(Error::Full),
            other => Err(Error::Internal(format!(
                "unexpected outcome of a new proof: {other:?}"
            ))),
        }
    }

    /// The visitor's session as it is now. It may have changed since the request began: a change of
    /// credentials raises its epoch.
    fn reload_session(&self, visitor: &Visitor) -> Result<Session> {
        let (_, session) = visitor.require_account_cookie()?;
        let entry = self
            .state
            .live_entry(&session.key, self.log.now())
            .ok_or(Error::NotSignedIn)?;
        Ok(Session {
            entry,
            ..session.clone()
        })
    }

    /// Gives the visitor's session a new id and new cookies, after a change that has ended the
    /// user's other sessions. `proved` are the methods that the user has proved by this change.
    ///
    /// This is the last step of a change: requests with the old cookies fail from now on. If the
    /// session has ended, the browser keeps its cookies: perhaps an equal request has continued it,
    /// and its answer has the new ones.
    ///
    /// # Errors
    /// As for [`Visitor::require_account_cookie`]; `InvalidCredentials` if the user's sessions end
    /// again and again; `Unavailable`; `OutcomeUnknown`.
    pub(crate) async fn replace_cookies(
        &self,
        proved: AuthMethods,
        browser: Browser<'_>,
    ) -> Result<SessionGrant> {
        let (_, session) = browser.visitor.require_account_cookie()?;
        let mut result = Err(Error::InvalidCredentials);
        for _ in 0..CONTINUE_TRIES {
            result = self.try_to_replace_cookies(proved, browser).await;
            // another change has raised the epoch meanwhile
            if !matches!(result, Err(Error::InvalidCredentials)) {
                break;
            }
        }
        match result {
            Err(Error::NotSignedIn) => Ok(SessionGrant::without_cookies(session.clone())),
            result => result,
        }
    }

    async fn try_to_replace_cookies(
        &self,
        proved: AuthMethods,
        browser: Browser<'_>,
    ) -> Result<SessionGrant> {
        let (user, _) = browser.visitor.require_account_cookie()?;
        let session = self.reload_session(browser.visitor)?;
        let previous = session.meta().authentication();
        let (mut methods, at) = if proved == AuthMethods::NONE {
            (previous.methods, previous.at)
        } else {
            (previous.methods.renewed_by(proved), self.log.now())
        };
        if (Authentication { methods, at }).has_two_factors()
            && !self.users.has_confirmed_device(&user.id).await?
        {
            // the last one was removed, and a policy may demand one later
            methods = first_factors(methods);
        }
        let checked = CheckedAuthentication {
            methods,
            conditions: Vec::new(),
            change: None,
        };
        self.continue_session(&session, checked, at, browser).await
    }

    /// Like [`replace_cookies`](Self::replace_cookies), for a change that is complete and must not
    /// be reported as a failure. If the session cannot continue under a new id, the browser keeps
    /// its cookies.
    pub(crate) async fn replace_cookies_if_possible(
        &self,
        proved: AuthMethods,
        browser: Browser<'_>,
    ) -> Result<SessionGrant> {
        let (user, session) = browser.visitor.require_account_cookie()?;
        let result = self.replace_cookies(proved, browser).await;
        Ok(result.unwrap_or_else(|error| {
            tracing::warn!(user = user.id, %error, "copies of a session's cookies may still be valid");
            SessionGrant::without_cookies(session.clone())
        }))
    }

    /// Continues the visitor's session under a new id with this authentication. Data and expiry stay.
    async fn continue_session(
        &self,
        session: &Session,
        checked: CheckedAuthentication,
        proved_at: Millis,
        browser: Browser<'_>,
    ) -> Result<SessionGrant> {
        let (user, _) = browser.visitor.require_account_cookie()?;
        let meta = session.meta();
        let epoch = meta.epoch().ok_or(Error::NotSignedIn)?;
        let sid = random::token::<24>();
        let next = self.config.session_key(&sid);
        self.oauth
            .continue_grants(session, &next, meta.absolute_deadline)
            .await?;
        self.provider_tokens.continue_tokens(session, &next).await;
        let new_session = NewSession {
            user: Some(ProvedUser {
                user,
                epoch,
                auth_method: AuthMethod::Password,
                checked,
            }),
            // for leaders of an earlier version: others take the data from the old session when it
            // ends
            data: session.data(),
            remember: Some(meta.remember()),
            refund: RefundAttempts::default(),
            sid: Some(sid),
            continues: Some(Continuation {
                lifetime_ms: meta.absolute_deadline - self.log.now(),
            }),
            proved_at: Some(proved_at),
        };
        self.sessions.begin_session(new_session, browser).await
    }

    /// Ends the visitor's other sessions, and copies of this one: it continues with new cookies.
    /// Returns how many others have ended.
    ///
    /// # Errors
    /// As for [`Visitor::require_account_cookie`]; `NotSignedIn` if the session has ended;
    /// `OutcomeUnknown` if the others have ended, but perhaps not the copies.
    pub async fn end_other_sessions(
        &self,
        visitor: &Visitor,
        client: &Client,
    ) -> Result<(u64, SessionGrant)> {
        let (user, session) = visitor.require_account_cookie()?;
        let ended = self.sessions.end_sessions_of(user, Some(session)).await?;
        match self
            .replace_cookies(AuthMethods::NONE, Browser { visitor, client })
            .await
        {
            Ok(grant) => Ok((ended, grant)),
            Err(error) => {
                tracing::warn!(user = user.id, %error, "copies of a session's cookies may still be valid");
                Err(Error::OutcomeUnknown)
            }
        }
    }
}

/// These methods without second factors.
fn first_factors(methods: AuthMethods) -> AuthMethods {
    let first = [
        AuthMethods::PASSWORD,
        AuthMethods::LINK,
        AuthMethods::PROVIDER,
    ];
    let proved = first
        .into_iter()
        .filter(|method| methods.contains(*method))
        .reduce(AuthMethods::with);
    // after a sign-in with a passkey alone: an authentication without methods would be read as missing
    proved.unwrap_or(AuthMethods::PASSWORD)
}
