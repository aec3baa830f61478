//! Revoke: one session, all that a user has in one app, or all of an app. No epoch changes, so no other app is
//! affected.
//!
//! A revocation by user fails in the same cases as `SOJOURN.REVOKE`, which a [`Survey`] decides.

use std::collections::BTreeSet;

use bytes::Bytes;
use serde::{Deserialize, Serialize};
use sojourn_base::backend_rights::BackendRights;
use sojourn_base::error::{Error, ObjectKind, Result};
use sojourn_store::decide::{
    Obstacle, Op, Remains, Survey, choose_empty_session, has_unindexed_hashes,
};
use sojourn_store::session_formats::frameworks::SessionIds;
use sojourn_store::session_formats::is_cached_from_sql;
use sojourn_store::state::key::split_database;
use sojourn_store::state::{AppKeys, ChangeKind, Entry, Key};

use super::data::escape_invisible;
use super::{LiveSessions, SessionDirectory, account_of, accounts_of, first_batch};
use crate::Session;
use crate::actor::{Actor, Backend};
use crate::audit::security_log::event::{AccountChange, Event};
use crate::permission::Permission;

/// How often a revocation lists the sessions, if some are gone each time before the leader decides.
const ROUNDS_MAX: usize = 8;

/// What a revocation has done.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct RevokedSessions {
    pub sessions: u64,
    /// See [`crate::LiveSession::cached_from_sql`].
    pub cached_from_sql: bool,
    /// The sessions of the app that a revocation by user could not read. They stay, and may be that user's.
    pub unreadable: u64,
    /// Whether the app has sessions, but Sojourn finds a user in none of them.
    pub finds_no_users: bool,
    /// Whether the app's SQL database may have a session that still works. See [`Self::require_complete`].
    #[serde(skip)]
    pub is_incomplete: bool,
}

impl RevokedSessions {
    /// # Errors
    /// `Conflict` if a user may still be signed in.
    pub fn require_complete(self) -> Result<Self> {
        if !self.is_incomplete {
            return Ok(self);
        }
        let why = format!(
            "the revocation is incomplete, because Django's engine cached_db also loads sessions from SQL (revoked \
             here: {})\nhint: in the app, call SessionStore().delete(KEY) for their rows in the table django_session; \
             the manual's page \"List and revoke an app's sessions\" has the code",
            self.sessions
        );
        Err(Error::Conflict(why.into()))
    }
}

/// The sessions that a revocation in an app is for.
#[derive(Clone, Copy)]
enum Selection<'a> {
    User(&'a str),
    /// The first list decides both fields, because later ones lack the sessions that show them.
    All {
        has_users: bool,
        /// Whether the app's framework keeps its cache under the prefix of its sessions.
        shares_prefix_with_cache: bool,
    },
}

impl<'a> Selection<'a> {
    fn all_of(found: &[Entry]) -> Self {
        let shares_prefix_with_cache = found
            .iter()
            .filter_map(Entry::reading)
            .any(|reading| reading.framework().shares_prefix_with_cache());
        let has_users = found.iter().any(|entry| {
            let is_cached_value = shares_prefix_with_cache && has_only_prefix(entry);
            entry.session_user().is_some() && !is_cached_value
        });
        Self::All {
            has_users,
            shares_prefix_with_cache,
        }
    }

    fn user(self) -> Option<&'a str> {
        match self {
            Self::User(user) => Some(user),
            Self::All { .. } => None,
        }
    }

    fn is_cached_value(self, entry: &Entry) -> bool {
        match self {
            Self::User(_) => false,
            Self::All {
                shares_prefix_with_cache,
                ..
            } => shares_prefix_with_cache && has_only_prefix(entry),
        }
    }

    /// In an app without any known user, all may have one. But a browser that reuses its ID must not be locked out.
    fn is_visitors(self, entry: &Entry) -> bool {
        let Self::All { has_users, .. } = self else {
            return false;
        };
        let Some(reading) = entry.reading().filter(|_| entry.session_user().is_none()) else {
            return false;
        };
        let reuses_id = reading.framework().ids == SessionIds::ReusedUntilSignIn;
        let is_known_visitor = reading.is_readable && has_users;
        is_known_visitor || reuses_id
    }
}

impl SessionDirectory {
    /// # Errors
    /// `Forbidden`, also for support if the session belongs to an account with a role; `Unavailable` for a hash until the
    /// upgrade is complete; `NotFound` if the session is gone, perhaps to another key; those of the log.
    pub async fn revoke(&self, actor: Actor<'_>, session: &Session) -> Result<RevokedSessions> {
        actor.require(Permission::Help, self.log.now())?;
        if !session.entry.is_string() {
            // a leader of the last release would leave it
            self.log.check_upgraded()?;
        }
        for id in accounts_of(&session.entry) {
            self.check_reach(actor, &id).await?;
        }
        let described = self.describe_one(&session.entry).await?;
        let account = account_of(&session.entry).filter(|_| !described.email.is_empty());
        let mut op = Op::RevokeSessions(vec![session.key.clone()]);
        if let Some(id) = account.as_ref().filter(|_| actor.admin().is_some()) {
            op = self
                .users
                .with_change_recorded(op, id, actor, ChangeKind::EndedSession);
        }
        let app_user = escape_invisible(described.user.as_bytes());
        let is_of_app = described.created_by_app && account.is_none();
        let event = if is_of_app {
            Event::AppSessionsRevoked {
                actor,
                app: &described.app,
                app_user: &app_user,
                handle: &described.handle,
            }
        } else {
            Event::AccountChanged(
                actor,
                account.as_deref().unwrap_or_default(),
                AccountChange::EndSession,
            )
        };
        let op = self.admins.guard_op(actor, op).await?;
        if self.users.submit_counted_end(op, Some(event)).await? == Some(0) {
            return Err(Error::NotFound(ObjectKind::Session));
        }
        let empty_session = choose_empty_session(
            self.log.is_upgraded(),
            session.key.as_bytes(),
            &session.entry,
        );
        Ok(RevokedSessions {
            sessions: 1,
            cached_from_sql: described.cached_from_sql,
            is_incomplete: described.cached_from_sql && empty_session.is_none(),
            ..RevokedSessions::default()
        })
    }

    /// Revokes the sessions that name `user` in one app.
    ///
    /// # Errors
    /// As [`Self::revoke`] and [`Self::complete_page`]; `Conflict` for an [`Obstacle`]. After an error of the log,
    /// some sessions may be left.
    pub async fn revoke_in_app(
        &self,
        actor: Actor<'_>,
        app: &str,
        user: &str,
    ) -> Result<RevokedSessions> {
        actor.require(Permission::Help, self.log.now())?;
        self.log.refresh().await?;
        let has_hashes = self.has_unindexed_hashes(app).await?;
        let found = self
            .list_in_app(app, Some(user), may_still_be_saved)
            .await?;
        let keys = self.keys_of_app(app)?;
        let (name, id, sessions) = (app.to_owned(), user.to_owned(), found.clone());
        let survey = move |live: &LiveSessions<'_>| find_doubts(live, &name, &keys, &id, &sessions);
        let doubts = self.read(survey).await??;
        self.check_reach_of_all(actor, &found).await?;
        if doubts.unreadable > 0 {
            self.record_unread_revocation(app).await?;
        }
        let now = self.log.now();
        let live: Vec<&Entry> = found.iter().filter(|entry| entry.is_live(now)).collect();
        let app_user = escape_invisible(user.as_bytes());
        let cached_from_sql = live.iter().any(|entry| is_cached_from_sql(entry.key()));
        let event = (!live.is_empty()).then_some(Event::AppSessionsRevoked {
            actor,
            app,
            app_user: &app_user,
            handle: "",
        });
        let sessions = self
            .revoke_selection(actor, app, Selection::User(user), found, event)
            .await?;
        if has_hashes {
            return Err(describe_unindexed_hashes(app, sessions));
        }
        Ok(RevokedSessions {
            sessions,
            cached_from_sql,
            ..doubts
        })
    }

    /// Revokes all sessions of an app. Its other keys stay.
    ///
    /// # Errors
    /// `Forbidden`, `StepUpRequired`; as [`Self::complete_page`]. After an error of the log, some sessions may be
    /// left.
    pub async fn revoke_all_in_app(&self, actor: Actor<'_>, app: &str) -> Result<RevokedSessions> {
        actor.require(Permission::Manage, self.log.now())?;
        self.log.refresh().await?;
        let has_hashes = self.has_unindexed_hashes(app).await?;
        let mut found = self.list_in_app(app, None, may_still_be_saved).await?;
        let keys = self.keys_of_app(app)?;
        let has_sessions_in_sql = self
            .read(move |live| Survey::finds_sessions_in_sql(&live.view(), &keys))
            .await?;
        let selection = Selection::all_of(&found);
        found.retain(|entry| !selection.is_cached_value(entry));
        let now = self.log.now();
        let live = || found.iter().filter(|entry| entry.is_live(now));
        let cached_from_sql = live().any(|entry| is_cached_from_sql(entry.key()));
        let event = Some(Event::AllAppSessionsRevoked {
            actor,
            app,
            count: live().count() as u64,
        });
        let sessions = self
            .revoke_selection(actor, app, selection, found, event)
            .await?;
        if has_hashes {
            return Err(describe_unindexed_hashes(app, sessions));
        }
        Ok(RevokedSessions {
            sessions,
            cached_from_sql,
            is_incomplete: cached_from_sql || has_sessions_in_sql,
            ..RevokedSessions::default()
        })
    }

    /// Revokes the sessions in `found`, and returns how many live ones the leader has ended.
    ///
    /// A session that the leader misses may have been renamed, so it lists and revokes the selection again then.
    async fn revoke_selection(
        &self,
        actor: Actor<'_>,
        app: &str,
        selection: Selection<'_>,
        mut found: Vec<Entry>,
        event: Option<Event<'_>>,
    ) -> Result<u64> {
        let mut revoked = 0;
        let mut listed_at = self.log.now();
        for _ in 0..ROUNDS_MAX {
            let listed = found
                .iter()
                .filter(|entry| entry.is_live(listed_at))
                .count() as u64;
            let (visitors, others): (Vec<Entry>, Vec<Entry>) = found
                .into_iter()
                .partition(|entry| selection.is_visitors(entry));
            // an `Op` without an effect stores no event
            let mut unstored = event.filter(|_| revoked == 0);
            let mut ended = self
                .revoke_in_batches(actor, &others, Op::RevokeSessions, &mut unstored)
                .await?;
            ended += self
                .revoke_in_batches(actor, &visitors, Op::RevokeVisitorSessions, &mut unstored)
                .await?;
            revoked += ended;
            if ended >= listed {
                return Ok(revoked);
            }
            self.log.refresh().await?;
            listed_at = self.log.now();
            found = self
                .list_in_app(app, selection.user(), may_still_be_saved)
                .await?;
            found.retain(|entry| !selection.is_cached_value(entry));
            if selection.user().is_some() {
                self.check_reach_of_all(actor, &found).await?;
            }
        }
        Err(Error::Unavailable(format!(
            "the revocation may be incomplete, because {app} keeps renaming or deleting the sessions (revoked so far: \
             {revoked})\nhint: revoke again"
        )))
    }

    /// Ask before listing the sessions, because the upgrade may complete in between.
    async fn has_unindexed_hashes(&self, app: &str) -> Result<bool> {
        let keys = self.indexed_keys_of_app(app).await?;
        self.read(move |live| has_unindexed_hashes(&live.view(), &keys, usize::MAX) == Some(true))
            .await
    }

    /// Records that an app has revoked the sessions of one of its users, with `SOJOURN.REVOKE`.
    pub fn record_revocation_by_app(&self, app: &str, user: &[u8]) {
        let backend = Backend {
            name: app.to_owned(),
            created_at: 0,
            rights: BackendRights::default(),
        };
        // without a line in the node's log, because an app can send any number
        self.recorder.queue(Event::AppSessionsRevoked {
            actor: Actor::App(&backend),
            app,
            app_user: &escape_invisible(user),
            handle: "",
        });
    }

    /// Has `status` fail while the app has an unreadable session that it has now.
    pub(super) async fn record_unread_revocation(&self, app: &str) -> Result<()> {
        let record = Op::PutSetting {
            name: Key::name_unread_revocation(app),
            value: Bytes::new(),
            only_if_absent: false,
        };
        self.log.submit(record).await.map(drop)
    }

    /// Returns how many live sessions the leader has ended. The first batch takes the event.
    pub(super) async fn revoke_in_batches(
        &self,
        actor: Actor<'_>,
        sessions: &[Entry],
        to_op: fn(Vec<Key>) -> Op,
        event: &mut Option<Event<'_>>,
    ) -> Result<u64> {
        let keys: Vec<Key> = sessions.iter().map(|entry| Key::new(entry.key())).collect();
        let mut rest = keys.as_slice();
        let mut ended = 0;
        while !rest.is_empty() {
            let batch = first_batch(rest);
            rest = &rest[batch.len()..];
            let op = self.admins.guard_op(actor, to_op(batch)).await?;
            let count = self.users.submit_counted_end(op, event.take()).await?;
            ended += count.unwrap_or(0);
        }
        Ok(ended)
    }

    async fn check_reach_of_all(&self, actor: Actor<'_>, sessions: &[Entry]) -> Result<()> {
        let accounts: BTreeSet<String> = sessions.iter().flat_map(accounts_of).collect();
        for id in &accounts {
            self.check_reach(actor, id).await?;
        }
        Ok(())
    }

    /// `account` is an ID or an email address.
    async fn check_reach(&self, actor: Actor<'_>, account: &str) -> Result<()> {
        let other_name = self.find_account(Some(account)).await?;
        for id in other_name.as_deref().into_iter().chain([account]) {
            match self.admins.check_target(actor, id).await {
                // under a prefix, an app's own users look like those of Sojourn
                Err(Error::NotFound(ObjectKind::User)) => {}
                result => result?,
            }
        }
        Ok(())
    }
}

fn describe_unindexed_hashes(app: &str, revoked: u64) -> Error {
    Error::Unavailable(format!(
        "the revocation is incomplete, because {app} has sessions in hashes, which can be revoked only once the \
         upgrade is complete (revoked so far: {revoked})\nhint: run `sojourn cluster upgrade`, and revoke again"
    ))
}

/// Whether a session is live, or has expired so recently that a request may still save it.
fn may_still_be_saved(live: &LiveSessions<'_>, entry: &Entry) -> bool {
    live.contains(entry) || Remains::has_just_expired(&live.view(), entry)
}

/// Whether only a prefix marks this session.
fn has_only_prefix(entry: &Entry) -> bool {
    entry
        .reading()
        .is_some_and(|reading| reading.framework().marks.is_empty())
}

/// What a revocation by user cannot know about an app. It reads all its sessions only if something is wrong.
fn find_doubts(
    live: &LiveSessions<'_>,
    app: &str,
    keys: &AppKeys,
    user: &str,
    found: &[Entry],
) -> Result<RevokedSessions> {
    let survey = Survey::take(&live.view(), keys, user, found.iter().map(Entry::key));
    let is_unreadable = |entry: &Entry| entry.reading().is_some_and(|reading| !reading.is_readable);
    let mut unreadable = 0;
    if survey.has_unreadable {
        unreadable = live.of_app(keys).filter(is_unreadable).count() as u64;
    }
    let why = match survey.obstacle {
        None => {
            return Ok(RevokedSessions {
                unreadable,
                finds_no_users: survey.finds_no_users,
                is_incomplete: survey.has_sessions_in_sql,
                ..RevokedSessions::default()
            });
        }
        Some(Obstacle::SeveralKinds) => describe_user_kinds(live, app, keys),
        Some(Obstacle::Unreadable) => format!(
            "{app} has unreadable sessions ({unreadable}), for example encrypted ones, and no readable one with a user, \
             so Sojourn cannot tell whose they are\nhint: `sojourn session revoke --app {app} --all` signs everybody out"
        ),
        Some(Obstacle::UsersAt(path)) => format!(
            "nothing was revoked, but a session of {app} without a known user has this ID at {path}\n\
             hint: if that is its user, run `sojourn app set {app} --session-user {path}`, name any other paths of the \
             app too, and revoke again"
        ),
    };
    Err(Error::Conflict(why.into()))
}

/// Names the paths at which the app has users.
fn describe_user_kinds(live: &LiveSessions<'_>, app: &str, keys: &AppKeys) -> String {
    let mut kinds = BTreeSet::new();
    let examples = live.of_app(keys).filter(|entry| {
        entry
            .reading()
            .is_some_and(|reading| reading.user_kind != 0 && kinds.insert(reading.user_kind))
    });
    let find_path = |entry: Entry| {
        let (db, raw) = split_database(entry.key())?;
        let user = live
            .stored
            .rules
            .as_ref()?
            .recognise_entry(db, raw, &entry)?
            .user?;
        Some(escape_invisible(user.exact_path().as_bytes()))
    };
    let paths: BTreeSet<String> = examples.filter_map(find_path).collect();
    format!(
        "{app} has several kinds of user, whose IDs may be the same, so nothing was revoked\nhint: choose one with \
         `sojourn app set {app} --session-user PATH`; its sessions have {}",
        Vec::from_iter(paths).join(" and ")
    )
}
