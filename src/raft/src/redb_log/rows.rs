//! Rows: the contents of the log file.
//!
//! The table `log` has one row per entry: the log index, and the entry as a `codec` frame. The
//! table `meta` has named values. Rows are decoded when they are read, so damage can be found late;
//! the error then names the index. An entry whose index differs from its row's key is an error too.

use std::fmt::Display;
use std::io;
use std::path::Path;

use redb::{ReadableTable, TableDefinition, WriteTransaction};
use serde::{Serialize, de::DeserializeOwned};
use sojourn_store::state::codec;

use crate::stable::{Stable, StableLayout};
use crate::types::{LogEntry, NodeId};

/// Log index to encoded entry.
pub const LOG_TABLE: TableDefinition<u64, &[u8]> = TableDefinition::new("log");
/// Name to encoded value. The names are the constants below.
pub const META_TABLE: TableDefinition<&str, &[u8]> = TableDefinition::new("meta");

/// The version of the file's layout: the tables and the names in them.
pub const FORMAT_NAME: &str = "format";
/// The layout that this program writes. It also reads version 1, which had no journal.
pub const FORMAT: u32 = 2;
/// The node's [`NodeId`].
pub const NODE: &str = "node";
/// The cluster's id, 16 bytes.
pub const CLUSTER: &str = "cluster";
/// The seed of the node's private key.
pub const SEED: &str = "seed";
/// Whether the node joined an existing cluster.
pub const JOINS: &str = "joins";
/// The tag of the journal's writes; see [`super::journal`].
pub const JOURNAL: &str = "journal";
/// The node's last vote.
pub const VOTE: &str = "vote";
/// The last entry known to be committed when the row was written. Never after the last row of the
/// log.
pub const COMMITTED: &str = "committed";
/// The number of writes; see [`super::write_mark`].
pub const WRITES: &str = "commits";
/// The last purged entry. Rows up to it may still exist for a moment, but do not count.
pub const PURGED: &str = "purged";

/// Most rows that a transaction purges. This takes about a millisecond, which is how long appends
/// may have to wait.
pub const PURGE_ROWS_MAX: u64 = 5_000;

/// A row of the log: the index and the encoded entry.
pub type LogRow = (u64, Vec<u8>);

/// The identity of this node. Created with the log file, before any vote, and never changed.
#[derive(Clone, Copy, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct NodeIdentity {
    /// The node's id.
    pub node: NodeId,
    /// The cluster's id. Nodes of other clusters are rejected.
    pub cluster: [u8; 16],
    /// The seed of the private key by which the node proves who it is to its peers.
    pub seed: [u8; 32],
    /// Whether the node joins an existing cluster. Such a node never creates one of its own.
    pub is_joiner: bool,
}

/// Hides the seed, which is secret.
impl std::fmt::Debug for NodeIdentity {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "NodeIdentity(node {})", self.node)
    }
}

impl NodeIdentity {
    /// Creates a random identity. Node ids have 53 bits, so that JSON can represent them exactly,
    /// and are never 0.
    pub fn generate() -> Self {
        let node = u64::from_le_bytes(sojourn_base::random::bytes()) >> 11;
        Self {
            node: node.max(1),
            cluster: sojourn_base::random::bytes(),
            seed: sojourn_base::random::bytes(),
            is_joiner: false,
        }
    }

    /// Creates a random identity for a node that joins this cluster.
    pub fn generate_joiner(cluster: [u8; 16]) -> Self {
        Self {
            cluster,
            is_joiner: true,
            ..Self::generate()
        }
    }
}

/// Decodes the entry in a row.
///
/// # Errors
/// `InvalidData` with the index, if the row does not decode or contains another entry.
pub fn decode_entry(index: u64, row: &[u8]) -> io::Result<LogEntry> {
    let Stable::<LogEntry>(entry) =
        codec::decode(row).map_err(|e| damage_error(format!("log entry {index}: {e}")))?;
    if entry.log_id.index != index {
        return Err(damage_error(format!(
            "log entry {index}: its row holds entry {}",
            entry.log_id.index
        )));
    }
    Ok(entry)
}

/// Reads a value of the `meta` table, if it exists.
///
/// # Errors
/// `InvalidData` with the name, if the value does not decode. Errors of redb.
pub fn read_meta<T: DeserializeOwned>(
    table: &impl ReadableTable<&'static str, &'static [u8]>,
    name: &str,
) -> io::Result<Option<T>> {
    let Some(row) = table.get(name).map_err(from_redb_error)? else {
        return Ok(None);
    };
    codec::decode(row.value())
        .map(Some)
        .map_err(|e| damage_error(format!("row {name:?}: {e}")))
}

/// Like [`read_meta`], for a type of openraft.
pub fn read_stable_meta<T: StableLayout>(
    table: &impl ReadableTable<&'static str, &'static [u8]>,
    name: &str,
) -> io::Result<Option<T>> {
    Ok(read_meta(table, name)?.map(|Stable(value)| value))
}

/// Writes a value of the `meta` table.
///
/// # Errors
/// Errors of redb.
pub fn write_meta(write: &WriteTransaction, name: &str, value: &impl Serialize) -> io::Result<()> {
    let mut table = write.open_table(META_TABLE).map_err(from_redb_error)?;
    table
        .insert(name, codec::encode(value).as_slice())
        .map_err(from_redb_error)?;
    Ok(())
}

/// Inserts rows into the log.
///
/// # Errors
/// Errors of redb.
pub fn insert_rows(write: &WriteTransaction, rows: &[LogRow]) -> io::Result<()> {
    let mut log = write.open_table(LOG_TABLE).map_err(from_redb_error)?;
    for (index, row) in rows {
        log.insert(index, row.as_slice()).map_err(from_redb_error)?;
    }
    Ok(())
}

/// The error for damaged data.
pub fn damage_error(why: impl Display) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, why.to_string())
}

/// Converts an error of redb: damage becomes `InvalidData`, errors of the disk keep their kind.
pub fn from_redb_error(error: impl Into<redb::Error>) -> io::Error {
    match error.into() {
        redb::Error::Io(e) => e,
        e @ (redb::Error::Corrupted(_)
        | redb::Error::TableTypeMismatch(_)
        | redb::Error::TableIsMultimap(_)
        | redb::Error::TypeDefinitionChanged(_)
        | redb::Error::TableDoesNotExist(_)) => damage_error(e),
        e => io::Error::other(e.to_string()),
    }
}

/// Adds the log file's path and a hint to an error.
pub fn with_path_and_hint(path: &Path, error: &io::Error, hint: &str) -> io::Error {
    io::Error::new(
        error.kind(),
        format!("log {}: {error}; hint: {hint}", path.display()),
    )
}
