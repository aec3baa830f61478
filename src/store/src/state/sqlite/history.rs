//! History: the day of a user's last sign-in, and what admins and operators last changed.
//!
//! It has a table of its own, because only admins read it: the cached row of a user, which every
//! session check needs, stays small and valid. The security log has the complete record.

use std::io;

use rusqlite::types::ValueRef;
use rusqlite::{Connection, OptionalExtension as _};
use serde::{Deserialize, Serialize};
use sojourn_base::clock::Millis;

use super::frame_rows::FrameRow;
use crate::state::codec::{self, Framed};

/// The history of one user.
///
/// It is stored as a frame: add new fields at the end.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct History {
    pub user: String,
    /// The start of the day, UTC; `None` if no sign-in is recorded.
    pub last_sign_in: Option<Millis>,
    /// The newest first.
    pub changes: Vec<Framed<RecordedChange>>,
}

/// Who changed what, and when.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RecordedChange {
    /// Milliseconds since the Unix epoch.
    pub at: Millis,
    /// The id of the admin; `None` for a command of an operator, and for an app.
    pub admin: Option<String>,
    pub kind: ChangeKind,
    /// The name of the app whose backend made the change, or empty.
    pub app: String,
}

/// What an admin or an operator did to an account.
///
/// The log stores the number of each variant: add new ones at the end, with a step of the format.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ChangeKind {
    Approved,
    ApprovedAndVerified,
    Disabled,
    Enabled,
    MadeAdmin,
    RemovedAdmin,
    ResetFactors,
    EndedSessions,
    EndedSession,
    SetGroups,
    SetDetails,
    SetEmail,
    SetPassword,
    /// Got a link that sets the password, to hand it over.
    MadeLink,
}

impl FrameRow for History {
    const TABLE: &'static str = "histories";

    const SCHEMA: &'static str = "
        CREATE TABLE histories (
            frame BLOB NOT NULL, crc INTEGER NOT NULL, user TEXT PRIMARY KEY
        ) STRICT, WITHOUT ROWID;
    ";

    fn encode(&self) -> Vec<u8> {
        codec::encode(self)
    }

    fn decode(frame: &[u8]) -> io::Result<Self> {
        codec::decode(frame)
    }

    fn columns(&self) -> Vec<ValueRef<'_>> {
        vec![self.user.as_str().into()]
    }
}

/// The history of this user; empty if nothing is recorded.
pub fn find(c: &Connection, user: &str) -> rusqlite::Result<History> {
    let found = c
        .prepare_cached("SELECT * FROM histories WHERE user = ?1")?
        .query_row([user], History::read)
        .optional()?;
    Ok(found.unwrap_or_else(|| History {
        user: user.to_owned(),
        ..History::default()
    }))
}

pub fn record_sign_in(c: &Connection, user: &str, day: Millis) -> rusqlite::Result<()> {
    update(c, user, |history| {
        history.last_sign_in = history.last_sign_in.max(Some(day));
    })
}

/// Adds a change, and keeps the newest `max`.
pub fn record_change(
    c: &Connection,
    user: &str,
    change: &RecordedChange,
    max: u32,
) -> rusqlite::Result<()> {
    update(c, user, |history| {
        history.changes.insert(0, Framed(change.clone()));
        history.changes.truncate(max as usize);
    })
}

/// Does nothing if the user was deleted: an import may give the id to another person.
fn update(c: &Connection, user: &str, alter: impl FnOnce(&mut History)) -> rusqlite::Result<()> {
    const SQL: &str = "SELECT 1 FROM users WHERE id = ?1";
    if c.prepare_cached(SQL)?.exists([user])? {
        let mut history = find(c, user)?;
        alter(&mut history);
        history.write(c, "INSERT OR REPLACE")?;
    }
    Ok(())
}

pub fn delete(c: &Connection, user: &str) -> rusqlite::Result<()> {
    c.prepare_cached("DELETE FROM histories WHERE user = ?1")?
        .execute([user])
        .map(|_| ())
}
