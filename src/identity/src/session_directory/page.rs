//! Page: sessions in the order of the index, for the console and the API.

use std::cmp::Reverse;

use sojourn_base::error::{Error, ObjectKind, Result};
use sojourn_store::state::app_keys::ALL_UNNAMED_KEYS;
use sojourn_store::state::{AppKeys, Entry, SessionOwner, SessionPosition};

use super::{SessionDirectory, handle_of, is_only_of_account, to_session};
use crate::actor::Actor;
use crate::permission::Permission;
use crate::users::email_address::normalize_email;
use crate::{LiveSession, Session};

/// Whose sessions a page has.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum SessionSource<'a> {
    All,
    /// Those that Sojourn created.
    Sojourn,
    /// Those of clients without an app, outside namespaces.
    NoApp,
    App(&'a str),
}

#[derive(Debug, Clone, Copy)]
pub struct SessionQuery<'a> {
    pub source: SessionSource<'a>,
    /// The ID in the sessions, or the email address of a user of Sojourn.
    pub user: Option<&'a str>,
    /// Whether to leave out the sessions without a user.
    pub is_signed_in: bool,
    /// [`SessionPage::next`] of the page before.
    pub from: SessionPosition,
    pub limit: usize,
}

/// Which sessions come first.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum SessionOrder {
    Newest,
    LastSaved,
    Largest,
}

impl SessionOrder {
    fn rank(self, entry: &Entry) -> i64 {
        match self {
            Self::Newest => entry.started_at(),
            Self::LastSaved => entry.stamp(),
            Self::Largest => i64::try_from(entry.content_len()).unwrap_or(i64::MAX),
        }
    }

    /// Holds only about twice `limit` sessions at a time.
    fn take_first(
        self,
        sessions: impl Iterator<Item = (SessionPosition, Entry)>,
        limit: usize,
    ) -> Vec<(SessionPosition, Entry)> {
        let mut sessions = sessions.peekable();
        let mut first: Vec<(SessionPosition, Entry)> = Vec::new();
        while sessions.peek().is_some() {
            first.extend(sessions.by_ref().take(limit + 1));
            first.sort_by_cached_key(|(_, entry)| Reverse(self.rank(entry)));
            first.truncate(limit);
        }
        first
    }
}

#[derive(Debug, Clone)]
pub struct SessionPage {
    /// With its position, a session is found again without a scan.
    pub sessions: Vec<(SessionPosition, LiveSession)>,
    pub next: Option<SessionPosition>,
    /// Whether sessions may be missing, because the cluster is still indexing them.
    pub is_incomplete: bool,
}

/// A [`SessionSource`] with the keys of its app.
enum Selection {
    All,
    Sojourn,
    Keys(AppKeys),
}

impl Selection {
    fn owner(&self) -> SessionOwner<'_> {
        match self {
            Self::All => SessionOwner::Any,
            Self::Sojourn => SessionOwner::Sojourn,
            Self::Keys(keys) => SessionOwner::App(keys),
        }
    }
}

impl SessionDirectory {
    /// # Errors
    /// `Forbidden`; `NotFound` or `Conflict` if there is no such app at the Redis port.
    pub async fn page(&self, actor: Actor<'_>, query: SessionQuery<'_>) -> Result<SessionPage> {
        self.sorted_page(actor, query, None).await
    }

    /// With an `order`, it reads all sessions that match, and there is no next page.
    ///
    /// # Errors
    /// As [`Self::page`].
    pub async fn sorted_page(
        &self,
        actor: Actor<'_>,
        query: SessionQuery<'_>,
        order: Option<SessionOrder>,
    ) -> Result<SessionPage> {
        actor.require(Permission::ReadPeople, self.log.now())?;
        let selection = self.select(query.source)?;
        let is_incomplete = !self.is_indexed(&selection);
        let account = self.find_account(query.user).await?;
        let user = query.user.map(str::to_owned);
        let SessionQuery {
            from,
            limit,
            is_signed_in,
            ..
        } = query;
        let found = self.read(move |live| {
            let find = |user| {
                let found = live.stored.find(selection.owner(), user, from);
                let is_wanted =
                    move |entry: &Entry| !is_signed_in || entry.session_user().is_some();
                found.filter(move |(_, entry)| is_wanted(entry) && live.contains(entry))
            };
            let of_account = account.as_deref().map(|account| {
                find(Some(account)).filter(|(_, entry)| is_only_of_account(entry, user.as_deref()))
            });
            if let Some(order) = order {
                let all = find(user.as_deref()).chain(of_account.into_iter().flatten());
                return order.take_first(all, limit);
            }
            let mut found: Vec<(SessionPosition, Entry)> =
                find(user.as_deref()).take(limit + 1).collect();
            if let Some(of_account) = of_account {
                found.extend(of_account.take(limit + 1));
                found.sort_by_key(|(position, _)| *position);
            }
            found
        });
        let mut found = found.await?;
        let next = found.get(limit).map(|(position, _)| *position);
        found.truncate(limit);
        let (positions, entries): (Vec<_>, Vec<_>) = found.into_iter().unzip();
        Ok(SessionPage {
            sessions: positions
                .into_iter()
                .zip(self.describe(entries).await?)
                .collect(),
            next,
            is_incomplete,
        })
    }

    /// Like [`Self::page`], but it never leaves out a session of the app.
    ///
    /// # Errors
    /// Also `Unavailable` while the app's sessions are indexed.
    pub async fn complete_page(
        &self,
        actor: Actor<'_>,
        query: SessionQuery<'_>,
    ) -> Result<SessionPage> {
        actor.require(Permission::ReadPeople, self.log.now())?;
        if let SessionSource::App(app) = query.source {
            self.indexed_keys_of_app(app).await?;
        }
        self.page(actor, query).await
    }

    /// The live session with this handle, which a page has shown at `position`.
    ///
    /// # Errors
    /// `Forbidden`; `NotFound` if it has ended or has another user now.
    pub async fn find_at(
        &self,
        actor: Actor<'_>,
        position: SessionPosition,
        handle: &str,
    ) -> Result<Session> {
        actor.require(Permission::ReadPeople, self.log.now())?;
        let handle = handle.to_owned();
        let found = self.read(move |live| {
            let mut there = live.stored.find_at(position);
            there.find(|entry| handle_of(entry) == handle && live.contains(entry))
        });
        found
            .await?
            .map(to_session)
            .ok_or(Error::NotFound(ObjectKind::Session))
    }

    /// The live session of an app with this handle. Reads all sessions of the app.
    ///
    /// # Errors
    /// As [`Self::complete_page`]; `NotFound`.
    pub async fn find_in_app(&self, actor: Actor<'_>, app: &str, handle: &str) -> Result<Session> {
        actor.require(Permission::ReadPeople, self.log.now())?;
        let keys = self.indexed_keys_of_app(app).await?;
        let handle = handle.to_owned();
        let found =
            self.read(move |live| live.of_app(&keys).find(|entry| handle_of(entry) == handle));
        found
            .await?
            .map(to_session)
            .ok_or(Error::NotFound(ObjectKind::Session))
    }

    fn select(&self, source: SessionSource<'_>) -> Result<Selection> {
        Ok(match source {
            SessionSource::All => Selection::All,
            SessionSource::Sojourn => Selection::Sojourn,
            SessionSource::NoApp => Selection::Keys(ALL_UNNAMED_KEYS.clone()),
            SessionSource::App(name) => Selection::Keys(self.keys_of_app(name)?),
        })
    }

    fn is_indexed(&self, selection: &Selection) -> bool {
        let rules = self.state.generation().entries.sessions().rules;
        match selection {
            Selection::Sojourn => true,
            Selection::All => rules.is_some_and(|rules| rules.are_applied()),
            Selection::Keys(keys) => rules.is_some_and(|rules| rules.are_applied_to(keys)),
        }
    }

    /// The other name of the account with this email address or ID. Sessions can have either.
    pub(super) async fn find_account(&self, user: Option<&str>) -> Result<Option<String>> {
        let Some(user) = user else { return Ok(None) };
        let other = match normalize_email(user) {
            Ok(email) => self
                .users
                .find_by_email(email)
                .await?
                .map(|row| row.user.id.clone()),
            Err(_) => self
                .users
                .find_by_id(user.to_owned())
                .await?
                .map(|row| row.user.email.clone()),
        };
        Ok(other.filter(|other| other != user))
    }
}
