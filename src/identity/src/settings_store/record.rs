//! Record: the settings as the cluster stores them, in one entry.
//!
//! All structs here are frames: add new fields at the end. Keys are stored as their text, so the
//! names of settings never change.

use std::collections::{BTreeMap, BTreeSet};

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use sojourn_access::stored_rule::StoredRule;
use sojourn_base::clock::Millis;
use sojourn_base::config::{Value, ValueKey, ValueKind, ViaNodes};
use sojourn_base::error::{Error, Result};
use sojourn_base::limits;
use sojourn_store::state::codec::{self, Framed};
use sojourn_store::state::sqlite::activity::Way;
use utoipa::ToSchema;

use crate::actor::{Actor, Author};
use crate::local::sealed::{decrypt, encrypt};

/// How many removed values keep the revision of their removal.
const REMOVALS_MAX: usize = 10_000;

#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SettingsRecord {
    /// Rises with each write.
    pub revision: u64,
    pub slots: BTreeMap<String, Slot>,
    /// A value without a slot has not changed since this revision.
    pub forgotten_at: u64,
    /// The revision at which an operator last decided between files and the cluster.
    pub decided_at: u64,
    /// The revision at which an operator last accepted what has left the files.
    pub kept_at: u64,
    /// The last changes, oldest first.
    pub history: Vec<Framed<SettingsRevision>>,
    pub trial: Option<Framed<Trial>>,
    /// By group and address: whether the account has yet to join the group, or to leave it.
    pub pending_members: BTreeMap<(String, String), bool>,
    /// By group and address: the id of the account that has joined.
    pub joined_members: BTreeMap<(String, String), String>,
    /// The logos that are stored. Each has an entry of its own.
    pub logos: BTreeSet<String>,
    /// Those of `joined_members` that were in the group before they were listed, and so stay in it.
    pub prior_members: BTreeSet<(String, String)>,
    /// Whether an app has had a password at the Redis port. The port then stays closed to clients without
    /// one, until an operator opens it.
    pub has_had_redis_app: bool,
    /// By group and address: who has last added it to the list, or removed it. It is kept until the account
    /// has changed, which can be much later, so that the audit log can name them.
    pub member_authors: BTreeMap<(String, String), Framed<Author>>,
    /// Only earlier releases read it.
    pub own_access_since: u64,
    /// An entry outlives the removal of its node.
    pub via_nodes: ViaNodes,
}

/// A value, and when it last changed.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Slot {
    pub revision: u64,
    /// `None` after a removal, and for what an app's own record has.
    pub value: Option<StoredValue>,
}

#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum StoredValue {
    Json(String),
    /// JSON, encrypted with the data key.
    Sealed(Vec<u8>),
    Rule(Framed<StoredRule>),
}

#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SettingsRevision {
    pub revision: u64,
    pub at: Millis,
    pub way: ChangeWay,
    /// The id of the admin, or the name of the node whose file it was; otherwise empty.
    pub by: String,
    pub values: Vec<RecordedValue>,
    /// The earlier nodes of the apps whose `via` it has changed.
    pub via_nodes_before: ViaNodes,
}

#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RecordedValue {
    pub key: String,
    pub before: Option<StoredValue>,
    pub after: Option<StoredValue>,
}

/// How a change of the settings was made.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum ChangeWay {
    /// A node started with an edited file.
    File,
    Command,
    Page,
    Api,
    /// Nobody confirmed a change in time.
    Timeout,
}

/// Changes that are undone unless an admin signs in again and confirms them.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Trial {
    /// When the last of them was made.
    pub since: Millis,
    pub undo_at: Millis,
    pub before: BTreeMap<String, Option<StoredValue>>,
}

impl From<Actor<'_>> for ChangeWay {
    fn from(actor: Actor<'_>) -> Self {
        match actor.way() {
            Way::File => Self::File,
            Way::Command => Self::Command,
            Way::Own | Way::Page | Way::Proxy | Way::Oidc => Self::Page,
            Way::Api => Self::Api,
            Way::System | Way::Directory => Self::Timeout,
        }
    }
}

impl StoredValue {
    /// Whether values of this key are encrypted.
    pub fn needs_key(key: &ValueKey) -> bool {
        key.kind().is_secret() && key.kind() != ValueKind::AppSecret
    }

    /// # Errors
    /// `Internal` for a secret without the data key.
    pub fn new(key: &ValueKey, value: &Value, data_key: Option<&[u8; 32]>) -> Result<Self> {
        let text = match value {
            Value::Rule(policy) => return Ok(Self::Rule(Framed(policy.clone().into()))),
            Value::Plain(json) => json.to_string(),
        };
        if !Self::needs_key(key) {
            return Ok(Self::Json(text));
        }
        let missing = || Error::Internal(format!("{key} cannot be stored without the data key"));
        let data_key = data_key.ok_or_else(missing)?;
        Ok(Self::Sealed(encrypt(
            data_key,
            &context_of(key),
            text.as_bytes(),
        )))
    }

    /// `None` for a secret that this data key does not open.
    pub fn open(&self, key: &ValueKey, data_key: Option<&[u8; 32]>) -> Option<Value> {
        let json = match self {
            Self::Json(text) => serde_json::from_str(text),
            Self::Sealed(sealed) => {
                serde_json::from_slice(&decrypt(data_key?, &context_of(key), sealed)?)
            }
            Self::Rule(Framed(rule)) => return Some(Value::Rule(rule.clone().into())),
        };
        json.ok().map(Value::Plain)
    }
}

/// Binds a secret to its key, so that it cannot be moved to another provider.
fn context_of(key: &ValueKey) -> Vec<u8> {
    format!("setting {key}").into_bytes()
}

impl SettingsRecord {
    pub fn stored_value(&self, key: &ValueKey) -> Option<&StoredValue> {
        self.slots.get(&key.to_string())?.value.as_ref()
    }

    /// A note in the slot `name`, which is no key. Nodes of all versions keep and ignore such a slot.
    pub fn read_note<Note: DeserializeOwned + Default>(&self, name: &str) -> Note {
        match self.slots.get(name).and_then(|slot| slot.value.as_ref()) {
            Some(StoredValue::Json(text)) => serde_json::from_str(text).unwrap_or_default(),
            Some(StoredValue::Sealed(_) | StoredValue::Rule(_)) | None => Note::default(),
        }
    }

    pub fn write_note(&mut self, name: &str, note: &impl Serialize) {
        let value = serde_json::to_string(note).ok().map(StoredValue::Json);
        self.slots
            .insert(name.to_owned(), Slot { revision: 0, value });
    }

    /// Whether the cluster has this value, or remembers its removal.
    pub fn knows(&self, key: &ValueKey) -> bool {
        self.slots.contains_key(&key.to_string())
    }

    /// The revision at which a value last changed, or its table came or went.
    pub fn changed_at(&self, key: &ValueKey) -> u64 {
        let revision_of = |key: &ValueKey| {
            let slot = self.slots.get(&key.to_string());
            slot.map_or(self.forgotten_at, |slot| slot.revision)
        };
        revision_of(key).max(revision_of(&key.table()))
    }

    /// Adds a change to the history, and drops what exceeds the limits.
    pub fn remember(&mut self, change: SettingsRevision) {
        self.history.push(Framed(change));
        while self.history.len() > limits::SETTINGS_HISTORY_MAX
            || self.history.len() > 1
                && codec::encode(&self.history).len() > limits::SETTINGS_HISTORY_BYTES_MAX
        {
            self.history.remove(0);
        }
        let removals = self.slots.values().filter(|slot| slot.value.is_none());
        let mut revisions: Vec<u64> = removals.map(|slot| slot.revision).collect();
        if revisions.len() > REMOVALS_MAX {
            revisions.sort_unstable();
            let limit = revisions[revisions.len() - REMOVALS_MAX / 2];
            let is_kept = |slot: &Slot| slot.value.is_some() || slot.revision > limit;
            self.slots.retain(|_, slot| is_kept(slot));
            self.forgotten_at = limit;
        }
    }

    /// The logos that the history names. An undo may need them.
    pub fn logos_in_history(&self) -> impl Iterator<Item = String> {
        let values = self.history.iter().flat_map(|change| &change.values);
        values.filter_map(|value| {
            // a change can have thousands of rules, whose keys are slow to parse
            let before = value
                .before
                .as_ref()
                .filter(|it| matches!(it, StoredValue::Json(_)))?;
            let key: ValueKey = value.key.parse().ok()?;
            let before = before
                .open(&key, None)
                .filter(|_| key.kind() == ValueKind::Logo)?;
            Some(before.to_json().as_str()?.to_owned())
        })
    }
}
