//! Rows: the apps that receive webhooks, and the events that wait for them.
//!
//! The stored structs are frames: add new fields and variants at the end.

use std::io;

use rusqlite::types::ValueRef;
use rusqlite::{Connection, params};
use serde::{Deserialize, Serialize};
use sojourn_base::clock::Millis;

use crate::state::codec::{self, Framed};
use crate::state::sqlite::frame_rows::FrameRow;

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum UserEvent {
    Created,
    Updated,
    Deleted,
}

impl UserEvent {
    /// Its `type` in a webhook.
    pub fn name(self) -> &'static str {
        match self {
            Self::Created => "user.created",
            Self::Updated => "user.updated",
            Self::Deleted => "user.deleted",
        }
    }
}

/// An event that an app has not accepted yet.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Delivery {
    pub app: String,
    pub user: String,
    pub event: UserEvent,
    /// The index and the cluster time of the newest log entry that caused it.
    pub index: u64,
    pub stamp: Millis,
    pub failures: u32,
}

/// An app with a webhook. Its times are cluster time.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Receiver {
    pub app: String,
    /// Empty once no event that has failed is left.
    pub last_error: String,
    pub failing_since: Option<Millis>,
    /// How many events have expired, and when the last one did.
    pub dropped: u64,
    pub dropped_at: Option<Millis>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Backlog {
    pub receiver: Receiver,
    pub waiting: u64,
}

/// What became of the events that the leader has sent to an app.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct DeliveryReport {
    pub app: String,
    pub accepted: Vec<Framed<Delivery>>,
    pub failed: Vec<Framed<Delivery>>,
    /// Why the last of `failed` has failed.
    pub error: String,
    pub now: Millis,
    /// After a failure, up to `dropped_max` events from before this time are dropped.
    pub expired_before: Millis,
    pub dropped_max: u32,
}

impl FrameRow for Delivery {
    const TABLE: &'static str = "deliveries";

    const SCHEMA: &'static str = "
        CREATE TABLE deliveries (
            frame BLOB NOT NULL, crc INTEGER NOT NULL, app TEXT NOT NULL, user TEXT NOT NULL, event INTEGER NOT NULL,
            log_index INTEGER NOT NULL, stamp INTEGER NOT NULL, failures INTEGER NOT NULL,
            PRIMARY KEY (app, user, event)
        ) STRICT, WITHOUT ROWID;
        CREATE INDEX deliveries_turn ON deliveries (app, failures, log_index);
        CREATE INDEX deliveries_age ON deliveries (app, stamp);
    ";

    fn encode(&self) -> Vec<u8> {
        codec::encode(self)
    }

    fn decode(frame: &[u8]) -> io::Result<Self> {
        codec::decode(frame)
    }

    fn columns(&self) -> Vec<ValueRef<'_>> {
        vec![
            self.app.as_str().into(),
            self.user.as_str().into(),
            ValueRef::Integer(self.event as i64),
            ValueRef::Integer(self.index.cast_signed()),
            ValueRef::Integer(self.stamp),
            ValueRef::Integer(self.failures.into()),
        ]
    }
}

impl FrameRow for Receiver {
    const TABLE: &'static str = "receivers";

    const SCHEMA: &'static str = "
        CREATE TABLE receivers (frame BLOB NOT NULL, crc INTEGER NOT NULL, app TEXT PRIMARY KEY) STRICT, WITHOUT ROWID;
    ";

    fn encode(&self) -> Vec<u8> {
        codec::encode(self)
    }

    fn decode(frame: &[u8]) -> io::Result<Self> {
        codec::decode(frame)
    }

    fn columns(&self) -> Vec<ValueRef<'_>> {
        vec![self.app.as_str().into()]
    }
}

pub fn list_receivers(c: &Connection) -> rusqlite::Result<Vec<Receiver>> {
    c.prepare_cached("SELECT * FROM receivers ORDER BY app")?
        .query_map([], Receiver::read)?
        .collect()
}

pub fn list_backlogs(c: &Connection) -> rusqlite::Result<Vec<Backlog>> {
    const SQL: &str = "SELECT count(*) FROM deliveries WHERE app = ?1";
    let mut backlogs = Vec::new();
    for receiver in list_receivers(c)? {
        let count: i64 = c.query_row(SQL, [&receiver.app], |row| row.get(0))?;
        let waiting = count.unsigned_abs();
        backlogs.push(Backlog { receiver, waiting });
    }
    Ok(backlogs)
}

pub fn list_next(c: &Connection, app: &str, limit: u32) -> rusqlite::Result<Vec<Delivery>> {
    const SQL: &str =
        "SELECT * FROM deliveries WHERE app = ?1 ORDER BY failures, log_index LIMIT ?2";
    c.prepare_cached(SQL)?
        .query_map(params![app, limit], Delivery::read)?
        .collect()
}
