//! Lists and revokes the sessions of one account. `session_directory` has those of all accounts and apps.

use serde::{Deserialize, Serialize};
use sojourn_base::clock::Millis;
use sojourn_base::error::{Error, ObjectKind, Result};
use sojourn_store::decide::{EndUserSessions, Op, Outcome};
use sojourn_store::replicated_log::ReplicatedLog;
use sojourn_store::session_formats::{is_cached_from_sql, is_readable};
use sojourn_store::state::{Key, NEVER};

use super::Sessions;
use crate::actor::Actor;
use crate::audit::security_log::event::{AccountChange, Event};
use crate::{Session, User};

/// A live or idle session as its user and operators see it, without its id. All times are dates
/// ([`Identity::to_date`]).
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct LiveSession {
    /// See [`Session::handle`].
    pub handle: String,
    /// Email address of its user; empty unless that is a user of Sojourn.
    pub email: String,
    /// The ID of its user, which may have a meaning only within its app; empty for an anonymous session.
    pub user: String,
    /// Whether an app has created it. Otherwise Sojourn has.
    pub created_by_app: bool,
    /// The app that has its key; several, separated by commas, if they share a prefix. Empty for Sojourn's own
    /// sessions, and in the lists of one account.
    pub app: String,
    /// Size of its value.
    pub bytes: u64,
    /// Whether the app loads it from its SQL database again after it was revoked here.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub cached_from_sql: bool,
    /// Whether Sojourn cannot read its format, so that it may have a user although `user` is empty.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub unreadable: bool,
    /// Whether an app's session without a user is known to be a visitor's, because other sessions of that app have one.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub visitor: bool,
    /// The framework that has written it; empty if only its prefix marks it, or if Sojourn created it.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub framework: String,
    /// Whether it has reached its idle timeout, so that it only keeps its user signed in to OIDC apps.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub idle: bool,
    pub begun: Millis,
    /// When it was last saved or renewed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub saved: Option<Millis>,
    /// When it ends unless it is used again. With `remember` or `idle`, this is the same as `absolute`.
    pub expires: Millis,
    /// When it ends at the latest.
    pub absolute: Millis,
    /// The client's address when the session began.
    pub address: String,
    /// The client's program, as in `Firefox on Linux`.
    pub agent: String,
    pub remember: bool,
    /// The apps' data; present only if a single session was requested.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub data: Option<serde_json::Value>,
    /// In place of `data`, if the value is no JSON object: its beginning, as escaped text.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub text: Option<String>,
    /// With `data`: the value as lines of escaped text, which are indented if its format is readable.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub indented: Option<String>,
    /// Whether this is the session of the request. Operators have none.
    #[serde(skip)]
    pub is_current: bool,
}

impl LiveSession {
    /// Without its app, its user's email address and its data.
    pub(crate) fn of(session: &Session, log: &dyn ReplicatedLog) -> Self {
        let entry = &session.entry;
        let reading = entry.reading();
        let (address, agent) = entry
            .session_meta()
            .map(|meta| (meta.address, meta.client_label))
            .unwrap_or_default();
        let idle = entry.is_idle(log.now());
        let expires_at = if idle {
            entry.grants_end()
        } else {
            session.expires_at()
        };
        Self {
            idle,
            handle: session.handle(),
            user: entry
                .session_user()
                .as_deref()
                .unwrap_or_default()
                .to_owned(),
            created_by_app: !entry.is_created_by_sojourn(),
            bytes: entry.content_len() as u64,
            unreadable: !reading
                .map_or_else(|| is_readable(entry.value()), |reading| reading.is_readable),
            framework: reading
                .map_or("", |reading| reading.framework().name)
                .to_owned(),
            saved: Some(log.to_date(entry.stamp())),
            cached_from_sql: is_cached_from_sql(session.key.as_bytes()),
            begun: log.to_date(entry.started_at()),
            expires: log.to_date(expires_at),
            absolute: log.to_date(entry.lifetime_end()),
            address,
            agent,
            remember: session.meta().remember(),
            ..Self::default()
        }
    }

    /// An app can store a session without an expiry time.
    pub fn has_expiry(&self) -> bool {
        // `NEVER` as a date is off by the offset of cluster time
        self.expires < NEVER / 2
    }
}

impl Sessions {
    /// The user's live and idle sessions, newest first. `current` is the session of the request.
    pub fn list_sessions_of(&self, user: &User, current: Option<&Session>) -> Vec<LiveSession> {
        let sessions = self.live_sessions_of(user);
        let mut summaries: Vec<LiveSession> = sessions
            .iter()
            .map(|session| LiveSession {
                is_current: current.is_some_and(|current| current.key == session.key),
                email: user.email.clone(),
                ..LiveSession::of(session, &*self.log)
            })
            .collect();
        summaries.sort_by(|a, b| b.begun.cmp(&a.begun).then_with(|| a.handle.cmp(&b.handle)));
        summaries
    }

    /// Ends one of the user's sessions.
    ///
    /// # Errors
    /// `NotFound` if the session is not theirs.
    pub async fn end_session_of(&self, user: &User, handle: &str) -> Result<()> {
        let session = self
            .live_sessions_of(user)
            .into_iter()
            .find(|session| session.handle() == handle);
        let session = session.ok_or(Error::NotFound(ObjectKind::Session))?;
        let event = Event::SessionRevoked {
            user: &user.id,
            handle,
        };
        let op = Op::RevokeSessions(vec![session.key]);
        self.users.submit_end_of_sessions(op, Some(event)).await
    }

    /// Ends the user's sessions except `keep`. Returns how many.
    ///
    /// # Errors
    /// `NotSignedIn` if `keep` has ended.
    pub async fn end_sessions_of(&self, user: &User, keep: Option<&Session>) -> Result<u64> {
        let event = Event::SessionsRevoked {
            user: &user.id,
            count: 0,
        };
        self.revoke_all(user, keep, event).await
    }

    /// Revokes all sessions of a user for an operator. Returns how many.
    ///
    /// # Errors
    /// Those of the log.
    pub async fn revoke_sessions_of(&self, user: &User) -> Result<u64> {
        let event = Event::AccountChanged(Actor::Operator, &user.id, AccountChange::EndSession);
        self.revoke_all(user, None, event).await
    }

    async fn revoke_all(
        &self,
        user: &User,
        keep: Option<&Session>,
        event: Event<'_>,
    ) -> Result<u64> {
        let op = Op::EndUserSessions(EndUserSessions {
            user: user.id.clone(),
            keep: keep.map(|session| session.key.clone()),
        });
        match self.log.submit(self.recorder.with_event(op, event)).await? {
            Outcome::Ended(count) => {
                Event::SessionsRevoked {
                    user: &user.id,
                    count,
                }
                .log();
                Ok(count)
            }
            Outcome::Gone => Err(Error::NotSignedIn),
            other => Err(Error::Internal(format!(
                "unexpected outcome of ending sessions: {other:?}"
            ))),
        }
    }

    /// Also the idle ones, and those in which an app names the user by their email address, or only in an ID token.
    pub(crate) fn live_sessions_of(&self, user: &User) -> Vec<Session> {
        let now = self.log.now();
        let generation = self.state.generation();
        let entries = &generation.entries;
        let stored = entries.sessions();
        let mut sessions = entries.sessions_of_user(&user.id, now);
        if user.email != user.id {
            let by_email = entries.sessions_of_user(&user.email, now).into_iter();
            sessions.extend(by_email.filter(|(key, entry)| entry.names_email(key, &user.email)));
        }
        let by_token = stored.find_by_token_subject(&user.id).into_iter();
        sessions.extend(by_token.filter(|(_, entry)| !entry.is_of_user(&user.email)));
        let live = sessions
            .into_iter()
            .filter(|(_, entry)| stored.is_live(entry, now));
        let idle = stored.idle_of_user(&user.id, now).into_iter();
        let idle = idle.map(|entry| (Key::new(entry.key()), entry));
        live.chain(idle)
            .map(|(key, entry)| Session {
                sid: String::new(),
                key,
                entry,
            })
            .collect()
    }
}
