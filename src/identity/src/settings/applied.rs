//! Applied: what the cluster remembers of the files that its apps and rules came from.
//!
//! A restore compares the node's file with the `last_start` in the backup. That does not know a file which
//! `settings apply` has read from another path, or which another node has started with. This note does.
//!
//! A note can make a restore take a value for no edit, and leave an admin's grant. So it has a digest only while that is
//! true: the cluster has taken the value from a file, and neither an undo nor another file's edit has touched the key
//! since. Otherwise the key is in doubt, and a restore takes any file's value for an edit.

use std::collections::{BTreeMap, BTreeSet};

use sojourn_base::config::{Setting, SettingValues, Value, ValueKey};

use super::digests::digest;
use crate::settings_store::{Draft, SettingsRecord, StoredSettings};

/// The digests of the apps and rules as the last file that named them had them; `None` if that file removed one.
type AppliedValues = BTreeMap<ValueKey, Option<String>>;

/// The note in the cluster's record that has the [`AppliedValues`].
const APPLIED_SLOT: &str = "applied";

/// Stands for the digest of a key that is in doubt. It matches no value, and no deletion.
const IN_DOUBT: &str = "?";

pub(super) fn is_of_access(key: &ValueKey) -> bool {
    matches!(key.setting(), Setting::Access | Setting::Apps) && !key.kind().is_secret()
}

/// Notes which apps and rules a `change` takes from the draft's file. The node that makes a backup may never see that file.
///
/// `own` is this node's configuration. A value that the cluster and `own` already have needs no note.
pub(super) fn note_applied(
    before: &StoredSettings,
    own: &SettingValues,
    draft: &mut Draft,
    change: &SettingValues,
) {
    if !before.is_in_cluster() {
        return;
    }
    let file = &draft.intent.file;
    let earlier: AppliedValues = draft.record.read_note(APPLIED_SLOT);
    let mut values = before.values.clone();
    values.apply(change);
    let mut keys = before.values.differences(&values);
    // the cluster adds exemptions to a rule, so a file that repeats it seems to change it
    keys.retain(|key| match (before.values.get(key), file.get(key)) {
        (Some(Value::Rule(stored)), Some(Value::Rule(rule))) => stored.plain() != *rule,
        (stored, value) => stored != value,
    });
    // such as a grant of an admin that the file now repeats
    let has_access = own.keys().any(is_of_access);
    let is_adopted = |key: &&ValueKey| {
        let differs_from_own = has_access && !file.agrees_with(own, key);
        change.contains(key) && (differs_from_own || earlier.contains_key(key))
    };
    keys.extend(file.keys().filter(is_adopted).cloned());
    let mut applied = earlier.clone();
    for key in keys.into_iter().filter(is_of_access) {
        let noted = file.get(&key).map(|value| digest(&key, value));
        applied.insert(key, noted);
    }
    if applied != earlier {
        applied.retain(|key, _| values.contains(key) || before.record.knows(key));
        draft.record.write_note(APPLIED_SLOT, &applied);
    }
}

/// Puts those of the `keys` in doubt for which an undo or an edit has other `values` than their notes.
pub(super) fn doubt_applied(
    keys: &BTreeSet<ValueKey>,
    values: &SettingValues,
    record: &mut SettingsRecord,
) {
    let earlier: AppliedValues = record.read_note(APPLIED_SLOT);
    let mut applied = earlier.clone();
    for (key, noted) in &mut applied {
        let is_touched = keys.contains(key) || keys.contains(&key.table());
        let value = values.get(key).filter(|value| !value.is_unset());
        if is_touched && *noted != value.map(|value| digest(key, value)) {
            *noted = Some(IN_DOUBT.to_owned());
        }
    }
    if applied != earlier {
        record.write_note(APPLIED_SLOT, &applied);
    }
}

/// Brings the `digests` of a node's configuration up to date with the files that the `cluster` has taken since.
pub(super) fn follow_files(digests: &mut BTreeMap<String, String>, cluster: &SettingsRecord) {
    for (key, noted) in cluster.read_note::<AppliedValues>(APPLIED_SLOT) {
        match noted {
            Some(digest) => digests.insert(key.to_string(), digest),
            None => digests.remove(&key.to_string()),
        };
    }
}
