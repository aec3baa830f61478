//! Lists and ends sessions: those of one user, and for operators those of all.

use std::io;
use std::sync::Arc;

use serde::{Deserialize, Serialize};
use sojourn_base::clock::Millis;
use sojourn_base::error::{Error, ObjectKind, Result};
use sojourn_store::decide::{EndUserSessions, Op, Outcome};
use sojourn_store::state::{Entry, Generation, Key, Users};

use super::Sessions;
use crate::actor::Actor;
use crate::audit::security_log::event::{AccountChange, Event};
use crate::visitor::session_handle;
use crate::{Session, User};

/// A live session as its user and operators see it, without its id. All times are dates
/// ([`Identity::to_date`]).
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct LiveSession {
    /// See [`Session::handle`].
    pub handle: String,
    /// E-mail address of its user; empty for an anonymous session.
    pub email: String,
    pub begun: Millis,
    /// When it ends unless it is used again. With `remember`, this is the same as `absolute`.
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
    /// Whether this is the session of the request. Operators have none.
    #[serde(skip)]
    pub is_current: bool,
}

/// Sessions in the order of their handles, which operators read page by page. To select and sort
/// them again for each page would take ever longer.
#[derive(Debug)]
pub struct SessionList(std::vec::IntoIter<Entry>);

impl SessionList {
    pub fn is_empty(&self) -> bool {
        self.0.as_slice().is_empty()
    }
}

impl Sessions {
    /// `email` is the address of its user.
    fn describe_session(&self, session: &Session, email: &str) -> LiveSession {
        let (address, agent) = session
            .entry
            .session_meta()
            .map(|meta| (meta.address, meta.client_label))
            .unwrap_or_default();
        let meta = session.meta();
        LiveSession {
            handle: session.handle(),
            email: email.to_owned(),
            begun: self.log.to_date(meta.started_at),
            expires: self.log.to_date(session.expires_at()),
            absolute: self.log.to_date(meta.absolute_deadline),
            address,
            agent,
            remember: meta.remember(),
            data: None,
            is_current: false,
        }
    }

    /// The user's live sessions, newest first. `current` is the session of the request.
    pub fn list_sessions_of(&self, user: &User, current: Option<&Session>) -> Vec<LiveSession> {
        let sessions = self.live_sessions_of(&user.id);
        let mut summaries: Vec<LiveSession> = sessions
            .iter()
            .map(|session| LiveSession {
                is_current: current.is_some_and(|current| current.key == session.key),
                ..self.describe_session(session, &user.email)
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
            .live_sessions_of(&user.id)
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

    /// The live sessions of one user or of all whose handles are after `after`, for
    /// [`Self::read_page`].
    ///
    /// # Errors
    /// `NotFound` if there is no such user.
    pub async fn list_sessions(&self, address: Option<&str>, after: &str) -> Result<SessionList> {
        let user = match address {
            Some(address) => Some(self.users.require_account(address).await?.user.id.clone()),
            None => None,
        };
        let after = after.to_owned();
        let own = user.map(|user| self.live_sessions_of(&user));
        self.read_live_sessions(move |all| {
            let mut listed: Vec<Entry> = match own {
                Some(own) => own.into_iter().map(|session| session.entry).collect(),
                None => all.collect(),
            };
            if !after.is_empty() {
                listed.retain(|entry| handle_of(entry) > after);
            }
            listed.sort_by_cached_key(handle_of);
            SessionList(listed.into_iter())
        })
        .await
    }

    /// Takes up to `limit` sessions from a list, without those that have ended meanwhile.
    ///
    /// # Errors
    /// `Internal`.
    pub async fn read_page(
        &self,
        list: &mut SessionList,
        limit: usize,
    ) -> Result<Vec<LiveSession>> {
        let filter = self.live_session_filter();
        let live = list.0.by_ref().filter_map(|entry| filter.find(entry.key()));
        self.describe_sessions(live.take(limit).map(to_session).collect())
            .await
    }

    /// The live session with this id or handle.
    ///
    /// # Errors
    /// `NotFound`.
    pub async fn find_session_by_id_or_handle(&self, name: &str) -> Result<Session> {
        let by_id = self
            .live_session_filter()
            .find(self.config.session_key(name).as_bytes());
        let handle = name.to_owned();
        let found = match by_id {
            Some(entry) => Some(entry),
            None => {
                self.read_live_sessions(move |mut all| all.find(|entry| handle_of(entry) == handle))
                    .await?
            }
        };
        found
            .map(to_session)
            .ok_or(Error::NotFound(ObjectKind::Session))
    }

    /// The live session with this id or handle, and the apps' data in it.
    ///
    /// # Errors
    /// `NotFound`.
    pub async fn show_session(&self, name: &str) -> Result<LiveSession> {
        let session = self.find_session_by_id_or_handle(name).await?;
        let data = serde_json::Value::Object(session.data());
        let mut described = self.describe_sessions(vec![session]).await?;
        let described = described
            .pop()
            .ok_or(Error::NotFound(ObjectKind::Session))?;
        Ok(LiveSession {
            data: Some(data),
            ..described
        })
    }

    /// Ends the session with this id or handle.
    ///
    /// # Errors
    /// `NotFound`.
    pub async fn revoke_session(&self, name: &str) -> Result<()> {
        let found = self.find_session_by_id_or_handle(name).await?;
        let user = found
            .meta()
            .user()
            .map(|id| id.to_string())
            .unwrap_or_default();
        let event = Event::AccountChanged(Actor::Operator, &user, AccountChange::EndSession);
        let op = Op::RevokeSessions(vec![found.key]);
        self.users.submit_end_of_sessions(op, Some(event)).await
    }

    /// The number of live sessions.
    ///
    /// # Errors
    /// `Internal`.
    pub async fn count_sessions(&self) -> Result<u64> {
        self.read_live_sessions(|all| all.count() as u64).await
    }

    pub(crate) fn live_sessions_of(&self, user: &str) -> Vec<Session> {
        let now = self.log.now();
        let epoch = self.state.epoch(user, now);
        let sessions = self.state.generation().entries.sessions_of_user(user, now);
        let live = sessions.into_iter().filter_map(|(key, entry)| {
            let is_current = entry.session_meta_ref()?.epoch() == Some(epoch);
            is_current.then(|| Session {
                sid: String::new(),
                key,
                entry,
            })
        });
        live.collect()
    }

    /// Passes the live sessions of all users and apps to `read`, outside the async threads.
    async fn read_live_sessions<T: Send + 'static>(
        &self,
        read: impl FnOnce(Box<dyn Iterator<Item = Entry> + '_>) -> T + Send + 'static,
    ) -> Result<T> {
        let filter = self.live_session_filter();
        let prefix = self.config.load().sessions.prefix.clone().into_bytes();
        let read_all = move || {
            let entries = filter.generation.entries.iter_entries();
            let is_listed =
                |entry: &Entry| entry.key().starts_with(&prefix) && filter.is_live_session(entry);
            read(Box::new(entries.filter(is_listed)))
        };
        tokio::task::spawn_blocking(read_all)
            .await
            .map_err(|e| Error::internal("listing", e))
    }

    fn live_session_filter(&self) -> LiveSessionFilter {
        LiveSessionFilter {
            generation: self.state.generation(),
            now: self.log.now(),
        }
    }

    /// These sessions as operators see them, with the addresses of their users.
    async fn describe_sessions(&self, sessions: Vec<Session>) -> Result<Vec<LiveSession>> {
        let users: Vec<Option<String>> = sessions
            .iter()
            .map(|session| session.meta().user().map(|user| user.to_string()))
            .collect();
        let read_emails = move |users_db: &Users| {
            let read = |user: Option<String>| match user {
                Some(user) => users_db.email_of(&user).map(Option::unwrap_or_default),
                None => Ok(String::new()),
            };
            users.into_iter().map(read).collect::<io::Result<Vec<_>>>()
        };
        let emails = self.users.query(read_emails).await?;
        let described = sessions.iter().zip(&emails);
        Ok(described
            .map(|(session, email)| self.describe_session(session, email))
            .collect())
    }
}

/// Tells which entries are live sessions at one moment.
struct LiveSessionFilter {
    generation: Arc<Generation>,
    now: Millis,
}

impl LiveSessionFilter {
    fn is_live_session(&self, entry: &Entry) -> bool {
        let has_current_epoch = || match entry.session_meta_ref() {
            Some(meta) => meta
                .user()
                .zip(meta.epoch())
                .is_none_or(|(user, epoch)| self.generation.entries.epoch(&user) == epoch),
            None => entry.may_be_foreign_session(),
        };
        entry.is_live(self.now) && has_current_epoch()
    }

    /// The live session with this key.
    fn find(&self, key: &[u8]) -> Option<Entry> {
        let entry = self.generation.entries.get_raw(key)?;
        self.is_live_session(&entry).then_some(entry)
    }
}

fn to_session(entry: Entry) -> Session {
    Session {
        sid: String::new(),
        key: Key::new(entry.key()),
        entry,
    }
}

fn handle_of(entry: &Entry) -> String {
    session_handle(&Key::new(entry.key()))
}
