//! User rows: how users and one-time links are stored in SQLite.

use std::io;
use std::sync::Arc;

use rusqlite::types::ValueRef;
use rusqlite::{Connection, OptionalExtension};
use serde::{Deserialize, Serialize};
use sojourn_base::clock::Millis;

use super::frame_rows::FrameRow;
use crate::state::codec::{self, Framed};
use crate::state::{LinkUse, User, UserOutcome, UserRow};

impl FrameRow for UserRow {
    const TABLE: &'static str = "users";

    const SCHEMA: &'static str = "
        CREATE TABLE users (
            frame BLOB NOT NULL, crc INTEGER NOT NULL, id TEXT PRIMARY KEY, email TEXT NOT NULL UNIQUE,
            created_at INTEGER NOT NULL, admin INTEGER NOT NULL, approved INTEGER NOT NULL, disabled INTEGER NOT NULL,
            expires_at INTEGER
        ) STRICT, WITHOUT ROWID;
        CREATE INDEX users_admin ON users (admin) WHERE admin = 1;
        CREATE INDEX users_expiry ON users (expires_at) WHERE expires_at IS NOT NULL AND disabled = 0;
        CREATE INDEX users_lower_id ON users (lower(id)) WHERE id <> lower(id);
    ";

    fn encode(&self) -> Vec<u8> {
        let Self {
            user,
            password_hash,
        } = self;
        codec::encode(&(Framed(user), password_hash))
    }

    fn decode(frame: &[u8]) -> io::Result<Self> {
        let (Framed(user), password_hash) = codec::decode(frame)?;
        Ok(Self {
            user,
            password_hash,
        })
    }

    fn columns(&self) -> Vec<ValueRef<'_>> {
        vec![
            self.user.id.as_str().into(),
            self.user.email.as_str().into(),
            ValueRef::Integer(self.user.created_at),
            ValueRef::Integer(self.user.admin.into()),
            ValueRef::Integer(self.user.approved.into()),
            ValueRef::Integer(self.user.disabled.into()),
            self.user
                .expires_at
                .map_or(ValueRef::Null, ValueRef::Integer),
        ]
    }
}

pub fn find_user(c: &Connection, id: &str) -> rusqlite::Result<Option<UserRow>> {
    c.prepare_cached("SELECT * FROM users WHERE id = ?1")?
        .query_row([id], UserRow::read)
        .optional()
}

/// Modifies a user with `alter`, which must not change the id; returns `false` if there is no such
/// user.
pub fn update_user(
    c: &Connection,
    id: &str,
    alter: impl FnOnce(&mut User, &mut String),
) -> rusqlite::Result<bool> {
    let Some(UserRow {
        user,
        mut password_hash,
    }) = find_user(c, id)?
    else {
        return Ok(false);
    };
    let mut user = User::clone(&user);
    alter(&mut user, &mut password_hash);
    // `INSERT OR REPLACE` would also delete another user with the same address
    c.prepare_cached("DELETE FROM users WHERE id = ?1")?
        .execute([id])?;
    UserRow {
        user: Arc::new(user),
        password_hash,
    }
    .write(c, "INSERT")
}

/// Whether a user with this id exists and is not disabled.
pub fn is_enabled_user(c: &Connection, id: &str) -> rusqlite::Result<bool> {
    const SQL: &str = "SELECT EXISTS (SELECT 1 FROM users WHERE id = ?1 AND disabled = 0)";
    c.prepare_cached(SQL)?.query_row([id], |row| row.get(0))
}

/// Changes the address of a user, and marks it as verified. The address may belong to another user:
/// then nothing changes.
pub fn set_email(c: &Connection, id: &str, email: &str) -> rusqlite::Result<UserOutcome> {
    const SQL: &str = "SELECT EXISTS (SELECT 1 FROM users WHERE email = ?1 AND id <> ?2)";
    if c.prepare_cached(SQL)?
        .query_row([email, id], |row| row.get(0))?
    {
        return Ok(UserOutcome::Conflict);
    }
    let is_found = update_user(c, id, |user, _| {
        email.clone_into(&mut user.email);
        user.verified = true;
    })?;
    Ok(if is_found {
        UserOutcome::Done
    } else {
        UserOutcome::NotFound
    })
}

/// A one-time link.
#[derive(PartialEq, Eq, Serialize, Deserialize)]
pub struct LinkRow {
    pub digest: [u8; 32],
    pub usage: LinkUse,
    pub expires_at: Millis,
}

impl LinkRow {
    /// The user whose password the link sets.
    pub fn user(&self) -> Option<&str> {
        match &self.usage {
            LinkUse::FirstAdmin => None,
            LinkUse::SetPassword(user) => Some(user),
        }
    }
}

impl FrameRow for LinkRow {
    const TABLE: &'static str = "links";

    const SCHEMA: &'static str = "
        CREATE TABLE links (
            frame BLOB NOT NULL, crc INTEGER NOT NULL, digest BLOB PRIMARY KEY, user TEXT, expires_at INTEGER NOT NULL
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
            ValueRef::Blob(&self.digest),
            self.user().into(),
            ValueRef::Integer(self.expires_at),
        ]
    }
}
