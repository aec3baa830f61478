//! Sessions: creates them, and encodes their initial value.
//!
//! The value is JSON as `express-session` writes it, so that apps in any language can read it:
//! `{"cookie":{"originalMaxAge":…,"expires":…,"secure":true,"httpOnly":true,"path":"/","sameSite":"lax"}, "passport":{"user":"<id>"}, …the app's members…}`.
//! A new value has its members in the order of `express-session`; `secure` is present only if true.
//! After a merge they are sorted by name. Nothing here proves who is signed in: that is in the
//! session metadata. Apps rely on `passport`, so it is absent while the account waits for approval,
//! or the session lacks a second factor that the policy `users.mfa` requires.
//!
//! `edit` changes a session's value, `passport` that member, `list` shows and revokes the sessions
//! of a user, `events` tells services when they begin and end, and `touch_queue` extends those that
//! are used. `tickets` carry a session to hosts that do not receive its cookie.

mod development;
pub(crate) mod edit;
pub(crate) mod events;
pub(crate) mod length;
pub(crate) mod list;
pub(crate) mod liveness;
mod local_tickets;
mod lookup;
pub(crate) mod own_sessions;
mod passport;
pub(crate) mod tickets;
pub(crate) mod touch_queue;
pub(crate) mod user_agent;

use std::fmt;
use std::sync::Arc;

use bytes::Bytes;
use parking_lot::Mutex;
use serde::Serialize;
use serde_json::{Map, Value};
use sojourn_base::clock::{Millis, format_rfc3339};
use sojourn_base::error::{Error, Result};
use sojourn_base::random;
use sojourn_store::decide::{BeginSession, Op, Outcome, ProvedSession, RefundAttempts};
use sojourn_store::replicated_log::ReplicatedLog;
use sojourn_store::state::codec::Framed;
use sojourn_store::state::{AuthMethods, Authentication, Key, SignedIn, State};

use crate::audit::recorder::Recorder;
use crate::audit::security_log::event::Event;
use crate::authentication::checked_authentication::{
    CheckedAuthentication, gone_error, refuse_if_used,
};
use crate::local::live_config::LiveConfig;
use crate::sessions::events::SessionEventBuffer;
use crate::sessions::length::SessionLength;
use crate::sessions::touch_queue::TouchQueue;
use crate::users::rate_limit::RateLimits;
use crate::users::user_store::UserStore;
use crate::visitor::{RESERVED_MEMBERS, digest_account_cookie, new_account_cookie};
use crate::{AuthMethod, Browser, Client, DeviceCookie, Session, User, Visitor, users::rate_limit};

/// A taken session id is drawn again. More collisions would mean that the random generator is
/// broken.
const SESSION_ID_TRIES: usize = 3;

/// A new or changed session, and the cookies that `web` must set for it.
#[derive(Clone)]
pub struct SessionGrant {
    /// The session after the change.
    pub session: Session,
    /// The session cookie, signed and percent-encoded; empty if the browser already has it. Set
    /// when the session begins, and again after the secret changed. Writes alone never set it, like
    /// `express-session` with `rolling: false`: with "remember me" a session's end does not move,
    /// and without it the cookie ends with the browser.
    pub session_cookie: String,
    /// The account cookie; empty unless a user has just signed in or proved again who they are.
    pub account_cookie: String,
    /// Lifetime of these two cookies in seconds; `None` if they end with the browser.
    pub max_age_secs: Option<i64>,
    /// The device cookie, which identifies the browser at the next sign-in; empty to keep the
    /// current one.
    pub device_cookie: DeviceCookie,
}

impl SessionGrant {
    /// A grant for a browser that keeps its cookies.
    pub(crate) fn without_cookies(session: Session) -> Self {
        Self {
            session,
            session_cookie: String::new(),
            account_cookie: String::new(),
            max_age_secs: None,
            device_cookie: DeviceCookie::default(),
        }
    }

    /// Whether the user needed a recovery code in this session.
    pub fn has_used_recovery_code(&self) -> bool {
        self.session
            .meta()
            .authentication()
            .methods
            .contains(AuthMethods::RECOVERY_CODE)
    }
}

/// Never prints the cookies.
impl fmt::Debug for SessionGrant {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self {
            session,
            max_age_secs,
            ..
        } = self;
        f.debug_struct("SessionGrant")
            .field("session", session)
            .field("max_age_secs", max_age_secs)
            .finish_non_exhaustive()
    }
}

/// A session about to begin.
#[derive(Default)]
pub(crate) struct NewSession<'a> {
    /// `None` for an anonymous session.
    pub user: Option<ProvedUser<'a>>,
    /// Members of the value besides `cookie` and `passport`.
    pub data: Map<String, Value>,
    /// Whether the user stays signed in, if an earlier step has decided that; otherwise the client chooses.
    pub remember: Option<bool>,
    /// Attempts that are refunded when the session begins.
    pub refund: RefundAttempts,
    /// Its id, if the caller had to know it before; otherwise it is random.
    pub sid: Option<String>,
    /// Set if it continues the browser's previous session, which must be live until then.
    pub continues: Option<Continuation>,
    /// When the user proved who they are, in cluster time; `None` for now.
    pub proved_at: Option<Millis>,
}

/// What a session takes from the one that it continues under a new id.
pub(crate) struct Continuation {
    /// How long the session can still last.
    pub lifetime_ms: i64,
}

/// A user who has just proved who they are.
pub(crate) struct ProvedUser<'a> {
    pub user: &'a User,
    /// The user's epoch, read before their credentials were verified.
    pub epoch: u64,
    pub auth_method: AuthMethod,
    pub checked: CheckedAuthentication,
}

/// Begins, finds, changes and revokes sessions.
pub struct Sessions {
    pub(crate) state: Arc<State>,
    pub(crate) log: Arc<dyn ReplicatedLog>,
    pub(crate) touch_queue: Arc<TouchQueue>,
    pub(crate) config: Arc<LiveConfig>,
    pub(crate) recorder: Arc<Recorder>,
    pub(crate) users: Arc<UserStore>,
    pub(crate) rate_limits: Arc<RateLimits>,
    pub(crate) events: Arc<SessionEventBuffer>,
    /// The inputs of the last scan of all sessions, if it has found no wrong value.
    pub(crate) checked_passports: Mutex<Option<passport::PassportInputs>>,
}

impl Sessions {
    /// Begins a session with new cookies. The browser's previous session ends; the leader decides
    /// whether its data is kept.
    pub(crate) async fn begin_session(
        &self,
        new_session: NewSession<'_>,
        browser: Browser<'_>,
    ) -> Result<SessionGrant> {
        // the leader disables such an account within a minute
        let date = self.log.to_date(self.log.now());
        if new_session
            .user
            .as_ref()
            .is_some_and(|proved| proved.user.is_due_to_expire(date))
        {
            return Err(Error::InvalidCredentials);
        }
        let account_cookie = match &new_session.user {
            Some(proved) => new_account_cookie(&proved.user.id),
            None => String::new(),
        };
        // the new session replaces only the live one, and no cookie would name the idle one any more
        if let (Some(_), Some(idle)) = (&browser.visitor.session, &browser.visitor.idle_session) {
            self.log.submit(Op::EndSessions(vec![idle.clone()])).await?;
        }
        for _ in 0..SESSION_ID_TRIES {
            let sid = new_session.sid.clone().unwrap_or_else(random::token::<24>);
            let begin = self.begin_session_op(&new_session, &sid, &account_cookie, browser);
            let key = begin.key.clone();
            let max_age_secs = begin.remember.then_some(begin.lifetime_ms / 1_000);
            let mut op = self.with_authentication(begin, &new_session);
            if let (Some(proved), None) = (&new_session.user, &new_session.continues) {
                op = self.users.with_sign_in_recorded(op, proved.user).await?;
                let event = Event::SessionBegun {
                    user: &proved.user.id,
                    methods: proved.checked.methods,
                    device: &user_agent::label(&browser.client.user_agent),
                    address: browser.client.address,
                };
                op = self.recorder.with_event(op, event);
            }
            let outcome = match self.log.submit(op).await {
                Err(Error::OutcomeUnknown) if is_known_by_session(&new_session) => {
                    self.find_begun_session(&key).await
                }
                outcome => outcome,
            };
            match outcome? {
                Outcome::Session(entry) => {
                    if let (Some(proved), Some(locale)) =
                        (&new_session.user, browser.client.language)
                    {
                        self.users.guess_language(proved.user, locale).await;
                    }
                    let session = Session { sid, key, entry };
                    let cookie = self.config.load().signer.sign(&session.sid);
                    return Ok(SessionGrant {
                        session,
                        session_cookie: cookie,
                        account_cookie,
                        max_age_secs,
                        device_cookie: DeviceCookie::default(),
                    });
                }
                Outcome::Taken => {}
                // `User`: the factor is gone. Then the client does not get the cookies of the new
                // session
                Outcome::StaleEpoch | Outcome::User(_) => return Err(Error::InvalidCredentials),
                Outcome::Gone => {
                    return Err(gone_error(
                        new_session.user.as_ref().map(|proved| &proved.checked),
                    ));
                }
                Outcome::Full => return Err(Error::Full),
                Outcome::ClientQuotaExceeded => return Err(Error::ClientQuotaExceeded),
                Outcome::RateLimited { wait_ms } => {
                    return Err(self.rate_limits.rate_limit_error(
                        "session",
                        browser.client,
                        wait_ms,
                    ));
                }
                other => {
                    return Err(Error::Internal(format!(
                        "unexpected outcome of a new session: {other:?}"
                    )));
                }
            }
        }
        Err(Error::Internal(
            "session ids repeat: the random generator is broken".into(),
        ))
    }

    /// The outcome of an `Op` whose answer was lost, if its session has begun. No other one has the
    /// same random id.
    async fn find_begun_session(&self, key: &Key) -> Result<Outcome> {
        self.log
            .refresh()
            .await
            .map_err(|_| Error::OutcomeUnknown)?;
        self.state
            .live_entry(key, self.log.now())
            .map(Outcome::Session)
            .ok_or(Error::OutcomeUnknown)
    }

    pub(crate) fn length_of(&self, new_session: &NewSession<'_>, client: &Client) -> SessionLength {
        let user = new_session.user.as_ref().map(|proved| proved.user);
        let choice = new_session.remember.or(client.remember);
        let mut length = SessionLength::decide(&self.config.load(), user, choice);
        if let Some(continuation) = &new_session.continues {
            length.lifetime_ms = continuation.lifetime_ms;
        }
        length
    }

    fn begin_session_op(
        &self,
        new_session: &NewSession<'_>,
        sid: &str,
        account_cookie: &str,
        browser: Browser<'_>,
    ) -> BeginSession {
        let Browser { visitor, client } = browser;
        let sessions = &self.config.load().sessions;
        let SessionLength {
            is_remembered,
            idle_timeout_ms,
            lifetime_ms,
        } = self.length_of(new_session, client);
        let is_https = self.config.load().public_url.is_https();
        let cookie = ExpressCookie::new(
            is_remembered.then_some(lifetime_ms),
            self.log.to_date(self.log.now()),
            is_https,
        );
        let named_user = new_session.user.as_ref().filter(|proved| {
            let authentication = Authentication {
                methods: proved.checked.methods,
                at: 0,
            };
            self.is_shown_to_apps(proved.user, authentication)
        });
        let value = encode_session(
            named_user.map(|proved| proved.user.id.as_str()),
            cookie,
            &new_session.data,
        );
        let signed_in = new_session.user.as_ref().map(|proved| SignedIn {
            user: proved.user.id.clone(),
            epoch: proved.epoch,
            auth_method: self.recorded_auth_method(proved.auth_method, proved.user),
            account_cookie_digest: digest_account_cookie(account_cookie),
        });
        BeginSession {
            key: self.config.session_key(sid),
            value: Bytes::from(value),
            attempt_budgets: if signed_in.is_none() && self.rate_limits.are_enabled {
                rate_limit::anonymous_session_budgets(client)
            } else {
                Vec::new()
            },
            signed_in,
            idle_timeout_ms,
            lifetime_ms,
            remember: is_remembered,
            address: client.address.to_string(),
            client_label: user_agent::label(&client.user_agent),
            replaces: visitor.revocable_session().cloned(),
            sessions_per_user_max: sessions.per_user_max,
            refund: new_session.refund.clone(),
        }
    }

    /// The `Op` that begins the session. It contains the authentication, and is refused if the
    /// code, passkey response or link was used meanwhile.
    fn with_authentication(&self, begin: BeginSession, new_session: &NewSession<'_>) -> Op {
        let continued = begin
            .replaces
            .clone()
            .filter(|_| new_session.continues.is_some());
        let op = match &new_session.user {
            Some(ProvedUser { checked, .. }) => {
                let proved_at = new_session.proved_at.unwrap_or_else(|| self.log.now());
                let recorded = Authentication {
                    methods: checked.methods,
                    at: proved_at,
                };
                let session = ProvedSession {
                    begin,
                    authentication: recorded,
                };
                refuse_if_used(Op::BeginProvedSession(Box::new(Framed(session))), checked)
            }
            None => Op::BeginSession(Box::new(begin)),
        };
        match continued {
            Some(session) => Op::IfSessionLive {
                session,
                op: Box::new(op),
            },
            None => op,
        }
    }

    /// The sign-in method for the session metadata. For an unapproved account it is `Unapproved`,
    /// however the user signed in, because the metadata decides whose share of the memory the
    /// session uses: that of an approved account, or else that of the client's address. If every
    /// account is approved automatically, only a verified e-mail address counts as approved.
    fn recorded_auth_method(&self, auth_method: AuthMethod, user: &User) -> AuthMethod {
        let is_approved =
            user.approved && (user.verified || !self.config.load().users.auto_approve);
        if is_approved {
            auth_method
        } else {
            AuthMethod::Unapproved
        }
    }

    /// Ends the visitor's live session and their idle one, if they have any.
    ///
    /// # Errors
    /// `Unavailable`, `OutcomeUnknown`.
    pub async fn sign_out(&self, visitor: &Visitor) -> Result<()> {
        let live = visitor.session.iter().map(|session| &session.key);
        let keys: Vec<Key> = live.chain(&visitor.idle_session).cloned().collect();
        if keys.is_empty() {
            return Ok(());
        }
        self.log.submit(Op::EndSessions(keys)).await.map(drop)
    }
}

/// Whether a live session proves that its `Op` has succeeded: it continues another one, whose
/// cookies are invalid then, and no answer of SQLite decides about its authentication.
fn is_known_by_session(new_session: &NewSession<'_>) -> bool {
    new_session.continues.is_some()
        && new_session
            .user
            .as_ref()
            .is_none_or(|proved| proved.checked.change.is_none())
}

#[derive(Serialize)]
struct ExpressSession<'a> {
    cookie: ExpressCookie,
    #[serde(skip_serializing_if = "Option::is_none")]
    passport: Option<ExpressPassport<'a>>,
    #[serde(flatten)]
    data: AppMembers<'a>,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct ExpressCookie {
    original_max_age: Option<i64>,
    expires: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    secure: Option<bool>,
    http_only: bool,
    path: &'static str,
    same_site: &'static str,
}

#[derive(Serialize)]
struct ExpressPassport<'a> {
    user: &'a str,
}

struct AppMembers<'a>(&'a Map<String, Value>);

impl Serialize for AppMembers<'_> {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_map(
            self.0
                .iter()
                .filter(|(name, _)| !RESERVED_MEMBERS.contains(&name.as_str())),
        )
    }
}

impl ExpressCookie {
    /// A cookie that expires after `max_age_ms`, or ends with the browser. express-session compares
    /// its date with the wall clock, so `today` is the present date and not cluster time.
    fn new(max_age_ms: Option<i64>, today: Millis, is_secure: bool) -> Self {
        Self {
            original_max_age: max_age_ms,
            expires: max_age_ms.map(|ms| format_rfc3339(today.saturating_add(ms))),
            secure: is_secure.then_some(true),
            http_only: true,
            path: "/",
            same_site: "lax",
        }
    }
}

/// Encodes a session's value. Leaves out reserved members of `data`.
fn encode_session(
    user_id: Option<&str>,
    cookie: ExpressCookie,
    data: &Map<String, Value>,
) -> String {
    let passport = user_id.map(|user| ExpressPassport { user });
    let session = ExpressSession {
        cookie,
        passport,
        data: AppMembers(data),
    };
    serde_json::to_string(&session).expect("text, numbers and JSON values can be serialized")
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::visitor::decode_app_members;

    fn members(value: Value) -> Map<String, Value> {
        value.as_object().cloned().expect("get the members")
    }

    #[test]
    fn value_matches_express_session_byte_for_byte() {
        let cookie =
            |max_age_ms, is_secure| ExpressCookie::new(max_age_ms, 1_795_229_309_498, is_secure);
        assert_eq!(
            encode_session(Some("1"), cookie(Some(3_600_000), true), &Map::new()),
            r#"{"cookie":{"originalMaxAge":3600000,"expires":"2026-11-21T03:48:29.498Z","secure":true,"httpOnly":true,"path":"/","sameSite":"lax"},"passport":{"user":"1"}}"#
        );
        assert_eq!(
            encode_session(None, cookie(None, false), &Map::new()),
            r#"{"cookie":{"originalMaxAge":null,"expires":null,"httpOnly":true,"path":"/","sameSite":"lax"}}"#
        );
    }

    #[test]
    fn only_app_members_are_decoded() {
        let data = members(
            json!({"beers": 2, "beer": "Left Sock Porter", "passport": {"user": "evil"}, "cookie": 1}),
        );
        let text = encode_session(Some("a\"b"), ExpressCookie::new(None, 0, false), &data);
        let read: Value = serde_json::from_str(&text).expect("parse the value");
        assert_eq!(read["passport"], json!({"user": "a\"b"}));
        assert_eq!(read["cookie"]["path"], "/");
        assert_eq!(text.matches("passport").count(), 1);
        assert_eq!(
            decode_app_members(text.as_bytes()),
            members(json!({"beers": 2, "beer": "Left Sock Porter"}))
        );
    }

    #[test]
    fn invalid_values_have_no_members() {
        for bad in [&b"null"[..], b"[1]", b"\"x\"", b"", b"{", b"\xff", b"{} x"] {
            assert!(decode_app_members(bad).is_empty());
        }
    }
}
