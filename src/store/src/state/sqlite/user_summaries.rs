//! User summaries: users with how and when they sign in, read in bulk for lists of people.
//!
//! A reader that keeps such a list in memory learns from [`ChangedUsers`] whom to read again.

use std::collections::HashSet;

use rusqlite::{Connection, params};
use sojourn_base::clock::Millis;

use super::frame_rows::FrameRow;
use super::user_changes;
use super::username_rows::UsernameRow;
use crate::state::{Factor, History, ProviderAccount, UserChange, UserRow};

/// With more changed users, a reader is faster if it reads all again.
const CHANGED_MAX: usize = 20_000;

pub struct UserSummary {
    pub row: UserRow,
    pub factors: Vec<Factor>,
    /// Whether an account at an identity provider is linked.
    pub has_provider: bool,
    /// The start of the day, UTC.
    pub last_sign_in: Option<Millis>,
}

/// The ids of the users whose summaries may have changed; `None` if that is unknown.
#[derive(Default)]
pub struct ChangedUsers(Option<HashSet<String>>);

impl ChangedUsers {
    pub fn note(&mut self, change: &UserChange) {
        let Some(ids) = &mut self.0 else {
            return;
        };
        match change {
            UserChange::Together(changes) | UserChange::Each(changes) => {
                return changes.iter().for_each(|change| self.note(change));
            }
            UserChange::Record {
                change: Some(change),
                ..
            } => return self.note(change),
            UserChange::RecordSignIn { user, .. } => ids.extend([user.clone()]),
            UserChange::LinkProvider { account, .. } => ids.extend([account.user.clone()]),
            other => ids.extend(user_changes::affected_users(other).into_iter().cloned()),
        }
        if ids.len() > CHANGED_MAX {
            self.0 = None;
        }
    }

    /// Returns the ids, and begins a new set.
    pub fn take(&mut self) -> Option<HashSet<String>> {
        self.0.replace(HashSet::new())
    }
}

/// Up to `limit` users, sorted by id, from the id `first` on.
pub fn list(c: &Connection, first: &str, limit: u32) -> rusqlite::Result<Vec<UserSummary>> {
    let summarize = |row| UserSummary {
        row,
        factors: Vec::new(),
        has_provider: false,
        last_sign_in: None,
    };
    let mut users: Vec<UserSummary> = c
        .prepare_cached("SELECT * FROM users WHERE id >= ?1 ORDER BY id LIMIT ?2")?
        .query_map(params![first, limit], |row| {
            UserRow::read(row).map(summarize)
        })?
        .collect::<rusqlite::Result<_>>()?;
    join(
        c,
        &mut users,
        |it: &Factor| &it.user,
        |user, factor| user.factors.push(factor),
    )?;
    join(
        c,
        &mut users,
        |it: &ProviderAccount| &it.user,
        |user, _| user.has_provider = true,
    )?;
    join(
        c,
        &mut users,
        |it: &History| &it.user,
        |user, history| {
            user.last_sign_in = history.last_sign_in;
        },
    )?;
    Ok(users)
}

/// Passes each row of another table to its user, with one query for all of them.
fn join<R: FrameRow>(
    c: &Connection,
    users: &mut [UserSummary],
    owner_of: fn(&R) -> &str,
    add: fn(&mut UserSummary, R),
) -> rusqlite::Result<()> {
    let (Some(first), Some(last)) = (users.first(), users.last()) else {
        return Ok(());
    };
    let sql = format!("SELECT * FROM {} WHERE user BETWEEN ?1 AND ?2", R::TABLE);
    let mut statement = c.prepare_cached(&sql)?;
    for row in statement.query_map([&first.row.user.id, &last.row.user.id], R::read)? {
        let row = row?;
        if let Ok(at) = users.binary_search_by(|it| it.row.user.id.as_str().cmp(owner_of(&row))) {
            add(&mut users[at], row);
        }
    }
    Ok(())
}

/// Up to `limit` present and former user names after `after`, sorted, each with the id of its user.
pub fn list_usernames(
    c: &Connection,
    after: &str,
    limit: u32,
) -> rusqlite::Result<Vec<(String, String)>> {
    c.prepare_cached("SELECT * FROM usernames WHERE name > ?1 ORDER BY name LIMIT ?2")?
        .query_map(params![after, limit], |row| {
            UsernameRow::read(row).map(|it| (it.name, it.user))
        })?
        .collect()
}
