//! Export: writes the keys of an app as the Redis commands that create them, for `redis-cli --pipe`.
//!
//! An export holds the entries that were live when it began. They are immutable, so a large collection stays
//! consistent over any number of pages. The commands are those of Redis 4, or of Redis 5 for streams, and small enough
//! for Sojourn's own port.

use serde::{Deserialize, Serialize};
use sojourn_base::clock::Millis;
use sojourn_base::error::{Error, ObjectKind, Result};
use sojourn_store::decide::redis::{Stream, StreamId, member_arguments};
use sojourn_store::state::key::split_database;
use sojourn_store::state::{Entry, EntryKind, NEVER};

use super::Keyspace;
use super::app_keys::{find_app, operator_scope};
use super::import::messages::Base64Bytes;
use super::listing::scan_undisturbed;

/// Bytes after which a page ends. With one value of the largest size, it still fits into a response.
const PAGE_BYTES: usize = 512 << 10;
/// Most members that one command adds, and the bytes after which it ends.
const COMMAND_MEMBERS_MAX: usize = 1_000;
const COMMAND_BYTES: usize = 256 << 10;

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ExportPage {
    /// Whole commands in RESP.
    pub commands: Base64Bytes,
    /// The number of keys that these commands complete.
    pub keys: u64,
    pub is_last: bool,
    /// The highest number of a database with keys in this page.
    pub highest_db: u8,
}

pub struct KeyExport {
    /// The entries that are left, with their databases. The next one is last.
    entries: Vec<(u8, Entry)>,
    /// How many members of the next entry are written.
    members_written: usize,
    selected: Option<u8>,
    /// See `ReplicatedLog::unix_epoch`.
    unix_epoch: Millis,
}

impl KeyExport {
    /// # Errors
    /// `NotFound`; `Conflict` if the app does not use the Redis port; `Unavailable` if no leader answers.
    pub async fn begin(keyspace: &Keyspace, name: &str) -> Result<Self> {
        let app = find_app(keyspace, name).await?;
        let app = app.ok_or(Error::NotFound(ObjectKind::App))?;
        if !app.has_redis_access() {
            return Err(Error::Conflict(format!(
                "the app {name} has no keys at the Redis port\nhint: `sojourn app list` shows which apps have"
            ).into()));
        }
        let scope = operator_scope(app.keys);
        let entries = scan_undisturbed(keyspace, &scope, |reader| {
            let mut entries = reader.live_entries();
            // a server that refuses `SELECT` puts all keys into database 0, whose own must come last then
            entries.sort_unstable_by_key(|(db, _)| *db);
            entries
        });
        Ok(Self {
            entries: entries.await?,
            members_written: 0,
            selected: None,
            unix_epoch: keyspace.log.unix_epoch(),
        })
    }

    pub fn next_page(&mut self) -> ExportPage {
        let mut out = Vec::new();
        let mut keys = 0;
        let highest_db = self.entries.last().map_or(0, |(db, _)| *db);
        while out.len() < PAGE_BYTES
            && let Some((db, entry)) = self.entries.pop()
        {
            if self.selected.replace(db) != Some(db) {
                write_command(&mut out, &[b"SELECT", db.to_string().as_bytes()]);
            }
            if self.write_part(&mut out, &entry) {
                keys += 1;
            } else {
                self.entries.push((db, entry));
            }
        }
        ExportPage {
            commands: Base64Bytes(out),
            keys,
            is_last: self.entries.is_empty(),
            highest_db,
        }
    }

    /// Writes a string, or the next members of a collection. Returns whether the key is complete.
    fn write_part(&mut self, out: &mut Vec<u8>, entry: &Entry) -> bool {
        let raw = split_database(entry.key()).map_or(entry.key(), |(_, raw)| raw);
        if !entry.is_string() && self.members_written == 0 {
            write_command(out, &[b"DEL", raw]);
        }
        let is_complete = if let Some(stream) = Stream::of(entry) {
            self.write_stream_entry(out, raw, &stream)
        } else if let Some(command) = adding_command(entry.kind()) {
            self.write_members(out, command, raw, entry)
        } else {
            write_command(out, &[b"SET", raw, entry.value()]);
            true
        };
        if !is_complete {
            return false;
        }
        if entry.deadline() != NEVER {
            // a date, so that an output that is saved and loaded later extends no session
            let date = entry.deadline().saturating_sub(self.unix_epoch);
            write_command(out, &[b"PEXPIREAT", raw, date.to_string().as_bytes()]);
        }
        true
    }

    /// Writes one command. Returns whether it has the last member.
    fn write_members(
        &mut self,
        out: &mut Vec<u8>,
        command: &[u8],
        raw: &[u8],
        entry: &Entry,
    ) -> bool {
        let mut members = member_arguments(entry, self.members_written).peekable();
        let mut arguments = Vec::new();
        let mut bytes = 0;
        for member in members.by_ref().take(COMMAND_MEMBERS_MAX) {
            bytes += member.iter().map(|word| word.len()).sum::<usize>();
            arguments.extend(member);
            self.members_written += 1;
            if bytes >= COMMAND_BYTES {
                break;
            }
        }
        let mut words = vec![command, raw];
        words.extend(arguments.iter().map(|word| &**word));
        write_command(out, &words);
        let is_complete = members.peek().is_none();
        if is_complete {
            self.members_written = 0;
        }
        is_complete
    }

    /// Writes the next entry of a stream, or else its last ID. Returns whether the stream is complete.
    fn write_stream_entry(&mut self, out: &mut Vec<u8>, raw: &[u8], stream: &Stream) -> bool {
        if let Some(entry) = stream.entries(self.members_written..usize::MAX).next() {
            let id = entry.id.to_string();
            let mut words: Vec<&[u8]> = vec![b"XADD", raw, id.as_bytes()];
            words.extend(entry.words());
            write_command(out, &words);
            self.members_written += 1;
            return false;
        }
        if self.members_written == 0 {
            // only a command for consumer groups would create an empty stream directly
            write_command(out, &[b"XADD", raw, b"MAXLEN", b"0", b"0-1", b"", b""]);
        }
        // Sojourn would refuse to lower the ID from 0-1
        if stream.last_id() > StreamId::MIN {
            let last_id = stream.last_id().to_string();
            write_command(out, &[b"XSETID", raw, last_id.as_bytes()]);
        }
        self.members_written = 0;
        true
    }
}

/// The command that adds many members to a collection; `None` for a string and for a stream.
fn adding_command(kind: EntryKind) -> Option<&'static [u8]> {
    match kind {
        EntryKind::Hash => Some(b"HSET"),
        EntryKind::List => Some(b"RPUSH"),
        EntryKind::Set => Some(b"SADD"),
        EntryKind::SortedSet => Some(b"ZADD"),
        EntryKind::Plain | EntryKind::Session | EntryKind::Tombstone | EntryKind::Stream => None,
    }
}

fn write_command(out: &mut Vec<u8>, words: &[&[u8]]) {
    out.extend_from_slice(format!("*{}\r\n", words.len()).as_bytes());
    for word in words {
        out.extend_from_slice(format!("${}\r\n", word.len()).as_bytes());
        out.extend_from_slice(word);
        out.extend_from_slice(b"\r\n");
    }
}
