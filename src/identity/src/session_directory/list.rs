//! List: sessions in the order of their handles, and one session by its handle or ID, for the command line.

use sojourn_base::error::{Error, ObjectKind, Result};
use sojourn_store::state::key::split_database;
use sojourn_store::state::{Entry, SessionOwner, SessionPosition};

use super::{LiveSessions, SessionDirectory, handle_of, is_only_of_account, to_session};
use crate::{LiveSession, Session};

/// A shorter text could be the end of a key by chance.
const SESSION_ID_BYTES_MIN: usize = 16;

/// Which sessions to list.
#[derive(Debug, Clone, Copy)]
pub enum ListedSessions<'a> {
    All,
    /// By the email address or the username of a user of Sojourn.
    OfAccount(&'a str),
    /// With the app's own ID of a user.
    OfApp {
        app: &'a str,
        user: Option<&'a str>,
    },
}

/// Sessions that operators read page by page. To select and sort them again for each page would take ever longer.
#[derive(Debug)]
pub struct SessionList(std::vec::IntoIter<Entry>);

impl SessionList {
    pub fn is_empty(&self) -> bool {
        self.0.as_slice().is_empty()
    }

    fn new(entries: impl Iterator<Item = Entry>, after: &str) -> Self {
        let is_after = |entry: &Entry| after.is_empty() || *handle_of(entry) > *after;
        let mut listed: Vec<Entry> = entries.filter(is_after).collect();
        listed.sort_by_cached_key(handle_of);
        Self(listed.into_iter())
    }
}

impl SessionDirectory {
    /// The live sessions whose handles are after `after`, for [`Self::read_list`].
    ///
    /// # Errors
    /// `NotFound` if there is no such user or app; for an app, `Unavailable` until its sessions are indexed.
    pub async fn list(&self, listed: ListedSessions<'_>, after: &str) -> Result<SessionList> {
        let after = after.to_owned();
        match listed {
            ListedSessions::All => {
                self.read(move |live| SessionList::new(live.scan(), &after))
                    .await
            }
            ListedSessions::OfAccount(login) => {
                let account = self.users.require_account(login).await?;
                let sessions = self.sessions.live_sessions_of(&account.user);
                Ok(SessionList::new(
                    sessions.into_iter().map(|session| session.entry),
                    &after,
                ))
            }
            ListedSessions::OfApp { app, user } => {
                let entries = self
                    .list_in_app(app, user, |live, entry| live.contains(entry))
                    .await?;
                self.read(move |_| SessionList::new(entries.into_iter(), &after))
                    .await
            }
        }
    }

    /// The wanted sessions of an app, or of one user there: by the app's ID, or by the email address of an account.
    pub(super) async fn list_in_app(
        &self,
        app: &str,
        user: Option<&str>,
        is_wanted: fn(&LiveSessions<'_>, &Entry) -> bool,
    ) -> Result<Vec<Entry>> {
        let keys = self.indexed_keys_of_app(app).await?;
        let account = self.find_account(user).await?;
        let user = user.map(str::to_owned);
        // bulk work may have renamed a session, and stored neither key so far
        self.state.read_keys(&keys, || ()).await?;
        self.read(move |live| {
            let find = |user| {
                let found =
                    live.stored
                        .find(SessionOwner::App(&keys), user, SessionPosition::default());
                found
                    .map(|(_, entry)| entry)
                    .filter(|entry| is_wanted(live, entry))
            };
            let mut found: Vec<Entry> = find(user.as_deref()).collect();
            if account.is_some() {
                found.extend(
                    find(account.as_deref())
                        .filter(|entry| is_only_of_account(entry, user.as_deref())),
                );
            }
            found
        })
        .await
    }

    /// Takes up to `limit` sessions from a list, without those that have ended meanwhile.
    ///
    /// # Errors
    /// `Internal`.
    pub async fn read_list(
        &self,
        list: &mut SessionList,
        limit: usize,
    ) -> Result<Vec<LiveSession>> {
        let mut rest = std::mem::take(&mut list.0);
        let (page, rest) = self
            .read(move |live| {
                let entries = rest.by_ref().filter_map(|entry| live.get(entry.key()));
                (entries.take(limit).collect(), rest)
            })
            .await?;
        list.0 = rest;
        self.describe(page).await
    }

    /// The live session with this handle, ID or key.
    ///
    /// # Errors
    /// `NotFound`; `Conflict` if several sessions have this ID.
    pub async fn find(&self, name: &str) -> Result<Session> {
        let own_key = self.config.session_key(name);
        let name = name.to_owned();
        let found = self.read(move |live| {
            if let Some(own) = live.get(own_key.as_bytes()) {
                return vec![own];
            }
            let mut by_id = Vec::new();
            for entry in live.scan() {
                if handle_of(&entry) == name {
                    return vec![entry];
                }
                by_id.extend(has_id(&entry, &name).then_some(entry));
            }
            by_id
        });
        let mut found = found.await?;
        if found.len() > 1 {
            let why = "several sessions have this ID\nhint: name one by its handle, from `sojourn session list`";
            return Err(Error::Conflict(why.into()));
        }
        found
            .pop()
            .map(to_session)
            .ok_or(Error::NotFound(ObjectKind::Session))
    }
}

/// Libraries put a prefix of their own before the ID, and not all end it with a colon.
fn has_id(entry: &Entry, id: &str) -> bool {
    split_database(entry.key()).is_some_and(|(_, raw)| {
        raw == id.as_bytes() || id.len() >= SESSION_ID_BYTES_MIN && raw.ends_with(id.as_bytes())
    })
}
