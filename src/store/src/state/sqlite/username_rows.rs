//! User name rows: which user has, or had, each user name.
//!
//! Services find their data by the user name, so it must never mean another person. A row therefore
//! stays when its user is renamed or deleted. Services get the id of a user without a user name, so
//! no user name is the id of another user, either. Ids that could be user names get a row when their
//! user is deleted.

use std::io;

use rusqlite::types::ValueRef;
use rusqlite::{Connection, OptionalExtension as _};
use serde::{Deserialize, Serialize};

use super::frame_rows::FrameRow;
use crate::state::{UserRow, codec};

/// A user name, and the id of the only user who can have it.
#[derive(Serialize, Deserialize)]
pub struct UsernameRow {
    pub name: String,
    pub user: String,
    /// Whether the name was only the id of this user, and never their user name.
    pub is_id: bool,
}

impl FrameRow for UsernameRow {
    const TABLE: &'static str = "usernames";

    const SCHEMA: &'static str = "
        CREATE TABLE usernames (
            frame BLOB NOT NULL, crc INTEGER NOT NULL, name TEXT PRIMARY KEY, user TEXT NOT NULL,
            is_id INTEGER NOT NULL
        ) STRICT, WITHOUT ROWID;
    ";

    fn encode(&self) -> Vec<u8> {
        codec::encode(self)
    }

    fn decode(frame: &[u8]) -> io::Result<Self> {
        codec::decode(frame)
    }

    fn columns(&self) -> Vec<ValueRef<'_>> {
        vec![
            self.name.as_str().into(),
            self.user.as_str().into(),
            ValueRef::Integer(self.is_id.into()),
        ]
    }
}

/// The id of the user for whom this name is reserved. The user may be deleted.
pub fn find_owner(c: &Connection, name: &str) -> rusqlite::Result<Option<String>> {
    let row = c
        .prepare_cached("SELECT * FROM usernames WHERE name = ?1")?
        .query_row([name], UsernameRow::read)
        .optional()?;
    Ok(row.map(|row| row.user))
}

/// Whether services could take this id for the user name of another user.
pub fn is_name_of_other(c: &Connection, id: &str) -> rusqlite::Result<bool> {
    // many services ignore capital letters
    let owner = find_owner(c, &id.to_ascii_lowercase())?;
    Ok(owner.is_some_and(|owner| owner != id))
}

/// Whether the user with this id can have the name. Log entries are applied by this rule, so it
/// must never change.
pub fn is_free_for(c: &Connection, name: &str, user: &str) -> rusqlite::Result<bool> {
    const IS_ID: &str = "SELECT EXISTS (SELECT 1 FROM users WHERE id = ?1 AND id <> ?2)";
    if let Some(owner) = find_owner(c, name)? {
        return Ok(owner == user);
    }
    let is_id: bool = c
        .prepare_cached(IS_ID)?
        .query_row([name, user], |row| row.get(0))?;
    Ok(!is_id)
}

/// Like [`is_free_for`], but the name must also differ from ids with capital letters, which many
/// services ignore. `identity` asks this before it submits a change.
pub fn is_free_in_any_case(c: &Connection, name: &str, user: &str) -> rusqlite::Result<bool> {
    // the index has only the rows with `id <> lower(id)`
    const IS_ID: &str =
        "SELECT EXISTS (SELECT 1 FROM users WHERE lower(id) = ?1 AND id <> lower(id) AND id <> ?2)";
    if let Some(owner) = find_owner(c, name)? {
        return Ok(owner == user);
    }
    let is_id: bool = c
        .prepare_cached(IS_ID)?
        .query_row([name, user], |row| row.get(0))?;
    Ok(!is_id && is_free_for(c, name, user)?)
}

/// Reserves a name that is free for this user.
pub fn reserve(c: &Connection, name: &str, user: &str) -> rusqlite::Result<()> {
    let row = UsernameRow {
        name: name.to_owned(),
        user: user.to_owned(),
        is_id: false,
    };
    row.write(c, "INSERT OR REPLACE").map(|_| ())
}

/// Reserves the id of a user as a name, unless that name is reserved already.
pub fn reserve_id(c: &Connection, user: &str) -> rusqlite::Result<()> {
    let row = UsernameRow {
        name: user.to_ascii_lowercase(),
        user: user.to_owned(),
        is_id: true,
    };
    row.write(c, "INSERT OR IGNORE").map(|_| ())
}

/// The user who has this name now.
pub fn find_user(c: &Connection, name: &str) -> rusqlite::Result<Option<UserRow>> {
    const SQL: &str = "SELECT * FROM users WHERE id = (SELECT user FROM usernames WHERE name = ?1)";
    let row = c
        .prepare_cached(SQL)?
        .query_row([name], UserRow::read)
        .optional()?;
    Ok(row.filter(|row| row.user.username == name))
}

/// Whether any user has, or had, a user name.
pub fn has_any(c: &Connection) -> rusqlite::Result<bool> {
    c.prepare_cached("SELECT EXISTS (SELECT 1 FROM usernames WHERE is_id = 0)")?
        .query_row([], |row| row.get(0))
}
