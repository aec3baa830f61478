//! Messages: how the command line copies keys of another Redis server into
//! a node.
//!
//! Each message is one line of JSON, so binary data is base64. Each key names a condition for
//! overwriting, so that the import does not undo what an app has written here in the meantime.

use std::collections::BTreeSet;
use std::fmt;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
pub use sojourn_store::decide::redis::StreamId;
use sojourn_store::state::finished_imports::FinishedImports;

/// Binary data as base64 in JSON. `Debug` hides it: it may be secret.
#[derive(Clone, PartialEq, Eq, Hash)]
pub struct Base64Bytes(pub Vec<u8>);

impl fmt::Debug for Base64Bytes {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Base64Bytes({} bytes)", self.0.len())
    }
}

impl Serialize for Base64Bytes {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(&STANDARD.encode(&self.0))
    }
}

impl<'de> Deserialize<'de> for Base64Bytes {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let text = String::deserialize(deserializer)?;
        STANDARD
            .decode(text)
            .map(Self)
            .map_err(serde::de::Error::custom)
    }
}

/// A chunk of keys of another Redis server.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct KeyImportChunk {
    /// The app whose namespace gets the keys; `None`: the unnamed keyspace.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub app: Option<String>,
    pub db: u8,
    /// Whether the users that session values name count as signed in.
    pub may_sign_in: bool,
    pub keys: Vec<ImportedKey>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ImportedKey {
    pub key: Base64Bytes,
    pub holds: ImportedValue,
    /// Remaining lifetime, milliseconds; `None`: no deadline.
    pub ttl_ms: Option<i64>,
    pub over: OverwriteCondition,
    /// Whether the command has seen the key change on the server since it last read it.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_changed: bool,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ImportedValue {
    Text(Base64Bytes),
    /// Fields and their values.
    Hash(Vec<(Base64Bytes, Base64Bytes)>),
    /// Elements, from the left.
    List(Vec<Base64Bytes>),
    Set(Vec<Base64Bytes>),
    /// Members and their scores as text, from the lowest score.
    SortedSet(Vec<(Base64Bytes, Base64Bytes)>),
    /// The key was removed at the source, and is removed here, too.
    Nothing,
    /// Only for a node that [takes streams](EarlierImports::takes_streams).
    Stream(ImportedStream),
}

#[derive(Debug, Clone, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct ImportedStream {
    /// The highest ID that an entry has had.
    pub last_id: StreamId,
    /// From the oldest.
    pub entries: Vec<ImportedEntry>,
}

/// An entry of a stream.
#[derive(Debug, Clone, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct ImportedEntry {
    pub id: StreamId,
    /// Each field, followed by its value.
    pub words: Vec<Base64Bytes>,
}

impl ImportedEntry {
    pub(super) fn word_bytes(&self) -> impl Iterator<Item = &[u8]> {
        self.words.iter().map(|word| word.0.as_slice())
    }
}

impl ImportedValue {
    /// The elements of a list, or the members of a sorted set. Other types are no queues.
    pub fn queue_elements(&self) -> Option<Vec<&Base64Bytes>> {
        match self {
            Self::List(elements) => Some(elements.iter().collect()),
            Self::SortedSet(members) => Some(members.iter().map(|(name, _)| name).collect()),
            Self::Text(_) | Self::Hash(_) | Self::Set(_) | Self::Stream(_) | Self::Nothing => None,
        }
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case", from = "last_release::Condition")]
pub enum OverwriteCondition {
    /// Nothing but an entry that is marked as imported.
    Nothing,
    Anything,
    /// Not even a missing key is written: the import only reports a change.
    Never,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum KeyImportResult {
    #[serde(with = "last_release::version")]
    Written,
    /// The same value existed.
    #[serde(with = "last_release::version")]
    Same,
    /// Another value exists and was kept.
    Kept,
    /// The key belongs to the cache of an app that has already written here, so it is not copied.
    Cached,
    /// The key was rejected.
    Refused { why: String },
}

/// What a key is to its app.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum KeyRole {
    Session,
    Cache,
    Other,
}

/// What became of a key of a chunk.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct MovedKey {
    pub result: KeyImportResult,
    pub role: KeyRole,
    /// Whether it brought a change, although an app has already written here.
    pub is_late: bool,
}

/// What has happened here to the keys of a move.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct MoveState {
    /// Whether an app may have written there.
    pub has_app_written: bool,
    /// Whether the operator has named a cache there.
    pub has_cache: bool,
    /// Whether this node has seen an eviction there since it started.
    pub has_evicted: bool,
}

/// What earlier imports have left in a namespace, or in the unnamed keyspace.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct EarlierImports {
    /// Always true. Only the command line of 0.6.0 reads it.
    pub are_marked: bool,
    /// The databases with imported keys that no app has changed.
    pub databases: BTreeSet<u8>,
    pub sources: Vec<ImportSource>,
    pub finished: FinishedImports,
    /// Whether the next import may send streams: the node knows them, and the upgrade is complete.
    #[serde(default)]
    pub takes_streams: bool,
}

/// A server from which the keys with a prefix were imported into a database. The cluster stores a list of
/// these, so the fields cannot change.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ImportSource {
    pub db: u8,
    pub prefix: String,
    /// Host and port, or the path of a socket.
    pub address: String,
    /// From `INFO server`; it changes at each restart. Empty if the server does not tell.
    pub run_id: String,
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ImportSourcesChange {
    pub added: Vec<ImportSource>,
    pub removed: Vec<ImportSource>,
}

/// A page of the keys that an import may delete.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ImportedKeysPage {
    pub keys: Vec<Base64Bytes>,
    /// As in `SCAN`: 0 after the last page.
    pub next_cursor: u64,
}

/// The keys of one move from Redis.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ImportExtent {
    /// As in [`KeyImportChunk`].
    pub app: Option<String>,
    /// All keys have the empty prefix.
    pub prefixes: Vec<String>,
}

/// A list or a sorted set, as the other Redis server has it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SourceQueue {
    /// As in [`KeyImportChunk`].
    pub app: Option<String>,
    pub db: u8,
    pub key: Base64Bytes,
    pub holds: ImportedValue,
}

/// The shapes that 0.6.0 sends and expects. The first commit after a release deletes them.
mod last_release {
    use serde::Deserialize;

    use super::OverwriteCondition;

    #[derive(Deserialize)]
    #[serde(rename_all = "snake_case")]
    pub(super) enum Condition {
        Nothing,
        /// Means `Nothing`, because every imported entry is marked.
        Version(serde::de::IgnoredAny),
        Anything,
        Never,
    }

    impl From<Condition> for OverwriteCondition {
        fn from(condition: Condition) -> Self {
            match condition {
                Condition::Nothing | Condition::Version(_) => Self::Nothing,
                Condition::Anything => Self::Anything,
                Condition::Never => Self::Never,
            }
        }
    }

    /// The member `version` of a result, which the command line only sends back.
    pub(super) mod version {
        use serde::{Deserialize, Deserializer, Serialize, Serializer};

        #[derive(Serialize, Deserialize)]
        struct Versioned {
            version: u64,
        }

        pub fn serialize<S: Serializer>(serializer: S) -> Result<S::Ok, S::Error> {
            Versioned { version: 0 }.serialize(serializer)
        }

        pub fn deserialize<'de, D: Deserializer<'de>>(deserializer: D) -> Result<(), D::Error> {
            Versioned::deserialize(deserializer).map(drop)
        }
    }
}
