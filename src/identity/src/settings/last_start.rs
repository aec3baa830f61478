//! Last start: what a node remembers, in its data directory, of the configuration that it last started
//! with.
//!
//! The next start compares against this to find the operator's edits, and so does a restore of the node's backup. Only digests are stored, no
//! values. Keys are text, because another version may know other keys.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use sojourn_base::config::{OwnValues, SettingValues, ValueKey};

use super::digests::digest;
use super::previous_file::{PreviousFile, Standing};

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct LastStart {
    /// The revision of the cluster's settings after the node submitted its edits at that start.
    pub(super) revision: u64,
    /// The digest of each local value, by key. A value whose source is missing keeps its old digest.
    pub(super) digests: BTreeMap<String, String>,
    /// The digests of exactly the values that the configuration had, whether or not the cluster took them.
    /// `None` if an older version wrote this record.
    pub(super) configuration: Option<BTreeMap<String, String>>,
    /// By key, the name of the variable or flag that set a value, for values that were not from the file.
    /// `None` if an older version wrote this record. A name is empty if the value's source has been
    /// missing since that version.
    pub(super) sources: Option<BTreeMap<String, String>>,
    /// The keys whose file, variable or flag is missing, each with the revision at which it went missing.
    pub(super) absent: BTreeMap<String, u64>,
    /// For each key whose variable is missing, the digest of the file's value; empty if the file has none.
    /// A later start uses this to notice that the operator has edited the file's value.
    pub(super) shadowed: BTreeMap<String, String>,
    /// Keys that this node's configuration had at an earlier start, and no longer has.
    pub(super) former: BTreeSet<String>,
    /// The keys whose local edit or deletion the cluster did not take, each with the revision at that time.
    pub(super) findings: BTreeMap<String, u64>,
    /// Why the cluster refused all edits of that start together; empty if it did not.
    pub(super) refusal: String,
    /// After a refusal: the record that replaces this one once an operator runs `settings keep` or `apply`.
    /// Until then, the other fields describe the start before the refusal, so that the next start
    /// submits the same edits again.
    pub(super) once_decided: Option<Box<LastStart>>,
    /// What decides about apps and rules. `None` if an older version wrote this record.
    pub(super) previous: Option<PreviousFile>,
}

impl LastStart {
    /// The record that the next merge uses as its base: `self`, or `once_decided` after a resolved refusal.
    /// `decided_at` is the revision of the operator's last `settings keep` or `settings apply`.
    pub(super) fn in_view_of(&self, decided_at: u64) -> &Self {
        let start = self.once_decided.as_deref();
        start.filter(|it| it.revision < decided_at).unwrap_or(self)
    }

    /// Whether the file does not own its apps and rules yet, because the cluster has others or waits for the upgrade.
    pub fn has_unsettled_entries(&self) -> bool {
        self.previous.as_ref().is_some_and(|previous| {
            previous.standing != Standing::Applied || previous.is_before_upgrade
        })
    }

    /// Whether `status` fails because the cluster lacks apps or rules of the file.
    pub fn has_waiting_entries(&self) -> bool {
        let previous = self.previous.as_ref();
        previous.is_some_and(|previous| previous.standing.obstacle().is_some())
    }

    /// Whether this record is of a file that `settings apply` has stored after the `other` start.
    pub fn supersedes(&self, other: &Self) -> bool {
        let [own, others] = [self, other].map(|start| start.previous.as_ref());
        own.zip(others).is_some_and(|(own, others)| {
            own.standing == Standing::Applied && own.revision > others.revision
        })
    }

    /// Takes back the revisions that a repeated offer has advanced without a change. `first` is the record of the start.
    ///
    /// The file on disk may have been edited since the start, and that edit must not pass for newer than it is.
    pub fn keep_revisions_of(&mut self, first: &Self) {
        self.revision = self.revision.min(first.revision);
        if let Some(previous) = &mut self.previous {
            previous.revision = previous.revision.min(first.revision);
        }
    }

    /// The single values that `own` has added, edited or deleted since this start; `None` if an older version wrote the
    /// record.
    ///
    /// A value whose file or variable is missing is not deleted, and a deleted table stands for its members.
    pub(super) fn list_edited(&self, own: &OwnValues) -> Option<BTreeSet<ValueKey>> {
        let earlier = self.configuration.as_ref()?;
        let mut keys = BTreeSet::new();
        for (key, value) in own.values.iter() {
            if earlier.get(&key.to_string()) != Some(&digest(key, value)) {
                keys.insert(key.clone());
            }
        }
        let of_file = earlier.keys().filter(|key| self.variable_of(key).is_none());
        for key in of_file.filter_map(|key| key.parse::<ValueKey>().ok()) {
            if own.has_file() && !own.values.contains(&key) {
                let has_table = own.values.contains(&key.table());
                keys.insert(if has_table { key } else { key.table() });
            }
        }
        keys.retain(|key| key.entry().is_none());
        Some(keys)
    }

    /// Whether the node's file has had apps or rules.
    pub(super) fn has_entries(&self) -> bool {
        list_entries(&self.digests).next().is_some()
    }

    /// The apps and rules that the node's file has had, and that `file` lacks. No file may have come to own them yet.
    pub(super) fn list_deleted_entries(&self, file: &SettingValues) -> BTreeSet<ValueKey> {
        let mut entries = BTreeSet::new();
        if let Some(previous) = &self.previous {
            entries.extend(previous.entries());
        } else {
            entries.extend(self.configuration.iter().flat_map(list_entries));
            entries.extend(list_entries(&self.digests));
            // these had left the file already, and `status` was failing for them
            entries.extend(list_entries(&self.findings));
            entries.retain(|entry| self.variable_of(&entry.to_string()).is_none());
        }
        entries.retain(|entry| !file.contains(entry));
        entries
    }

    /// Whether `own` has added, edited or lost this key, whatever its source was; `None` as for [`Self::list_edited`].
    pub(super) fn has_other_value(&self, key: &ValueKey, own: &OwnValues) -> Option<bool> {
        let earlier = self.configuration.as_ref()?.get(&key.to_string());
        let present = own.values.get(key).map(|value| digest(key, value));
        Some(earlier != present.as_ref())
    }

    /// Makes the digest of `key` that of the `other` record, which may have none.
    pub(super) fn copy_digest(&mut self, key: &ValueKey, other: Option<&Self>) {
        let name = key.to_string();
        match other.and_then(|other| other.digests.get(&name)) {
            Some(digest) => self.digests.insert(name, digest.clone()),
            None => self.digests.remove(&name),
        };
    }

    /// The name of the variable or flag that set `key`; `None` if the value came from the file.
    pub(super) fn variable_of(&self, key: &str) -> Option<&String> {
        self.sources.as_ref()?.get(key)
    }

    pub(super) fn has_offered(&self, key: &str) -> bool {
        self.digests.contains_key(key) || self.former.contains(key)
    }
}

fn list_entries<T>(by_key: &BTreeMap<String, T>) -> impl Iterator<Item = ValueKey> {
    let keys = by_key.keys().filter_map(|key| key.parse::<ValueKey>().ok());
    keys.filter(|key| key.entry().as_ref() == Some(key))
}
