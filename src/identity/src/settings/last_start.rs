//! Last start: what a node remembers, in its data directory, of the configuration that it last started
//! with.
//!
//! The next start compares against this to find the operator's edits, and so does a restore of the node's backup. Only digests are stored, no
//! values. Keys are text, because another version may know other keys.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use sojourn_base::config::{OwnValues, ValueKey};

use super::applied::{follow_files, is_of_access};
use super::digests::digest;
use crate::settings_store::SettingsRecord;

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
}

impl LastStart {
    /// The record that the next merge uses as its base: `self`, or `once_decided` after a resolved refusal.
    /// `decided_at` is the revision of the operator's last `settings keep` or `settings apply`.
    pub(super) fn in_view_of(&self, decided_at: u64) -> &Self {
        let start = self.once_decided.as_deref();
        start.filter(|it| it.revision < decided_at).unwrap_or(self)
    }

    /// The keys that `own` has added, edited or deleted since this start; `None` if an older version wrote the record.
    pub(super) fn list_edited(&self, own: &OwnValues) -> Option<BTreeSet<ValueKey>> {
        Some(self.list_differing(self.configuration.as_ref()?, own))
    }

    /// Whether `own` has added, edited or lost this key, whatever its source was; `None` as for [`Self::list_edited`].
    pub(super) fn has_other_value(&self, key: &ValueKey, own: &OwnValues) -> Option<bool> {
        let earlier = self.configuration.as_ref()?.get(&key.to_string());
        let present = own.values.get(key).map(|value| digest(key, value));
        Some(earlier != present.as_ref())
    }

    /// Like [`Self::list_edited`], but compares apps and rules with the newest file that the `cluster` has got, from any
    /// node or path.
    pub(super) fn list_unseen(
        &self,
        own: &OwnValues,
        cluster: &SettingsRecord,
    ) -> Option<BTreeSet<ValueKey>> {
        let mut earlier = self.configuration.clone()?;
        if own.values.keys().any(is_of_access) {
            follow_files(&mut earlier, cluster);
        }
        Some(self.list_differing(&earlier, own))
    }

    /// The keys in which `own` differs from the `earlier` digests.
    ///
    /// A value whose file or variable is missing is not deleted, and a deleted table stands for its members.
    fn list_differing(
        &self,
        earlier: &BTreeMap<String, String>,
        own: &OwnValues,
    ) -> BTreeSet<ValueKey> {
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
        keys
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
