//! Merge: computes which single values a node's file, variables and secret files change in the cluster at startup.
//!
//! This is a three-way merge, value by value, and a pure function. The base is the node's last start.
//!
//! | the value | result |
//! |---|---|
//! | is the same | nothing, so an old file changes nothing |
//! | differs | the cluster takes it, unless the cluster's value has changed since the last start |
//! | is named for the first time | the cluster takes it, unless it has any record of this key |
//! | is missing, and so is its source | nothing: it is *absent*, which is not an edit |
//! | was deleted from the file | it returns to its default, unless the cluster's has changed |
//! | was deleted, and is a provider or a group | it stays: without it, more people might get in |
//!
//! A value that the cluster does not take is *held*, and `status` reports it. A node that remembers no
//! last start, such as one that has just joined, submits nothing. Apps and rules follow `file_entries` instead, and so do
//! the single values of an app that only one side has.

use std::collections::BTreeSet;

use sojourn_base::config::{OwnValues, Setting, SettingValues, Value, ValueKey};

use super::digests::{digest, digest_all};
use super::last_start::LastStart;
use crate::settings_store::{SettingsRecord, StoredSettings};

/// The cluster's side of the merge: the stored values, and their revisions.
#[derive(Clone, Copy)]
pub(super) struct Cluster<'a> {
    pub values: &'a SettingValues,
    pub record: &'a SettingsRecord,
}

/// The result of comparing a node's configuration with its last start and with the cluster.
pub(super) struct Merge {
    pub change: SettingValues,
    /// Keys that the operator edited or deleted locally, but whose value in the cluster stays.
    /// `status` reports them.
    pub held: BTreeSet<ValueKey>,
    /// What the node remembers for its next start. The caller fills in `revision` and `findings`.
    pub start: LastStart,
}

impl<'a> From<&'a StoredSettings> for Cluster<'a> {
    fn from(stored: &'a StoredSettings) -> Self {
        Self {
            values: &stored.values,
            record: &stored.record,
        }
    }
}

impl Cluster<'_> {
    /// Whether the node's local value for `key` differs from the cluster's.
    pub fn differs(self, own: &SettingValues, key: &ValueKey) -> bool {
        !own.agrees_with(self.values, key)
    }

    /// Whether the merge decides about `key`.
    pub fn merges(self, own: &SettingValues, key: &ValueKey) -> bool {
        let table = key.table();
        let is_in_both = own.contains(&table) && self.values.contains(&table);
        key.entry().is_none() && (key.setting() != Setting::Apps || is_in_both)
    }

    /// Whether the cluster still has a value whose file, variable or flag went missing at revision `since`.
    /// False once somebody has changed the value, or has run `sojourn settings keep`.
    pub fn misses(self, key: &ValueKey, since: u64) -> bool {
        since >= self.record.kept_at
            && self.values.contains(key)
            && self.record.changed_at(key) <= since
    }
}

/// The edits and deletions that the cluster did not take at `start`, and that are still unresolved.
/// A later change of the value resolves one, and so does an operator's `settings keep`. Each key comes
/// with the revision at which it was recorded.
pub(super) fn open_findings<'a>(
    start: &'a LastStart,
    own: &'a SettingValues,
    cluster: Cluster<'a>,
) -> impl Iterator<Item = (ValueKey, u64)> {
    start.findings.iter().filter_map(move |(key, revision)| {
        let key: ValueKey = key.parse().ok()?;
        let is_open = if own.contains(&key) {
            *revision >= cluster.record.decided_at && cluster.differs(own, &key)
        } else {
            *revision >= cluster.record.kept_at && cluster.values.contains(&key)
        };
        let is_unchanged = cluster.record.changed_at(&key) <= *revision;
        (is_open && is_unchanged && cluster.merges(own, &key)).then_some((key, *revision))
    })
}

pub(super) fn merge(own: &OwnValues, last: Option<&LastStart>, cluster: Cluster<'_>) -> Merge {
    let sources = own.outside_file.iter();
    let start = LastStart {
        digests: digest_all(&own.values),
        configuration: Some(digest_all(&own.values)),
        sources: Some(
            sources
                .map(|(key, it)| (key.to_string(), it.clone()))
                .collect(),
        ),
        ..LastStart::default()
    };
    let mut merge = Merge {
        change: SettingValues::default(),
        held: BTreeSet::new(),
        start,
    };
    let Some(last) = last else {
        let differing = own
            .values
            .keys()
            .filter(|key| cluster.merges(&own.values, key) && cluster.differs(&own.values, key));
        merge.held = differing.cloned().collect();
        return merge;
    };
    let last = last.in_view_of(cluster.record.decided_at);
    let sides = Sides { own, last, cluster };
    let deleted = sides.sort_out_absent(&mut merge.start);
    sides.offer_edits(&deleted, &mut merge);
    sides.offer_deletions(&deleted, &mut merge);
    let former = last
        .former
        .iter()
        .cloned()
        .chain(deleted.iter().map(ValueKey::to_string));
    let is_needed = |key: &String| {
        cluster.record.slots.contains_key(key) && !merge.start.digests.contains_key(key)
    };
    merge.start.former = former.filter(is_needed).collect();
    merge
}

/// The three inputs of the merge: the node's configuration now, at its last start, and the cluster's.
struct Sides<'a> {
    own: &'a OwnValues,
    last: &'a LastStart,
    cluster: Cluster<'a>,
}

impl Sides<'_> {
    /// Returns the keys that the operator has deleted from the file since the last start.
    ///
    /// A value whose whole source is missing, such as an unset variable, is not deleted but absent.
    /// `start` gets its old digest, so that the value is no edit when the variable returns.
    fn sort_out_absent(&self, start: &mut LastStart) -> BTreeSet<ValueKey> {
        let Self { own, last, cluster } = self;
        let has_file = own.has_file();
        let mut deleted = BTreeSet::new();
        for (name, earlier) in &last.digests {
            let present = start.digests.get(name).cloned();
            let variable = last.variable_of(name);
            if present.is_some() && (variable.is_none() || start.variable_of(name).is_some()) {
                continue;
            }
            let Ok(key) = name.parse::<ValueKey>() else {
                continue;
            };
            let since = last.absent.get(name).copied();
            let is_of_entries = matches!(key.setting(), Setting::Apps | Setting::Access);
            let is_unreadable = own.unreadable.iter().any(|it| it.0 == key)
                || is_of_entries && !own.entry_problems.is_empty();
            let is_of_file = variable.is_none() && last.sources.is_some();
            if is_of_file && has_file && !is_unreadable {
                deleted.insert(key);
                continue;
            }
            // A value of the file takes the place of a missing variable only if it is equal, or with its
            // first edit after the variable's absence was settled.
            let shadowed = last.shadowed.get(name);
            let is_settled = since.is_some_and(|since| !cluster.misses(&key, since));
            if let Some(present) = &present
                && (present == earlier || is_settled && shadowed.is_some_and(|it| it != present))
            {
                continue;
            }
            start.digests.insert(name.clone(), earlier.clone());
            if !is_of_file && !is_unreadable {
                let sources = start.sources.get_or_insert_default();
                sources.insert(name.clone(), variable.cloned().unwrap_or_default());
                let in_file = has_file.then(|| present.unwrap_or_default());
                start
                    .shadowed
                    .extend(in_file.or(shadowed.cloned()).map(|it| (name.clone(), it)));
            }
            if !is_unreadable {
                start
                    .absent
                    .insert(name.clone(), since.unwrap_or(cluster.record.revision));
            }
        }
        deleted
    }

    fn is_edited(&self, key: &ValueKey, start: &LastStart) -> bool {
        let name = key.to_string();
        self.cluster.merges(&self.own.values, key)
            && start.digests.get(&name) != self.last.digests.get(&name)
    }

    /// Whether a local edit of `key` conflicts with the cluster.
    ///
    /// It does if somebody changed the value there after this node's last start. It also does if the
    /// node names the key for the first time, and the cluster has or had a value.
    fn is_contested(&self, key: &ValueKey) -> bool {
        let Cluster { values, record } = self.cluster;
        let is_known = record.knows(key) || values.contains(key);
        let is_first = !self.last.has_offered(&key.to_string());
        record.changed_at(key) > self.last.revision || is_first && is_known
    }

    fn offer_edits(&self, deleted: &BTreeSet<ValueKey>, merge: &mut Merge) {
        let own = &self.own.values;
        let edited = own.keys().filter(|key| self.is_edited(key, &merge.start));
        // a server that has left the file is another server, too
        let is_of_server =
            |key: &&ValueKey| key.server_with_secret().is_some() && own.contains(&key.table());
        let edited: Vec<&ValueKey> = edited.chain(deleted.iter().filter(is_of_server)).collect();
        let differs = |key: &ValueKey| self.cluster.differs(own, key);
        let is_absent = |key: &ValueKey| merge.start.absent.contains_key(&key.to_string());
        let mut offered = BTreeSet::new();
        for unit in edited
            .into_iter()
            .map(|key| unit_of(key, own, self.cluster.values))
        {
            if unit
                .iter()
                .any(|key| differs(key) && (self.is_contested(key) || is_absent(key)))
            {
                merge.held.extend(unit.into_iter().filter(differs));
            } else {
                offered.extend(unit);
            }
        }
        merge.change = select_or_unset(own, &offered);
    }

    fn offer_deletions(&self, deleted: &BTreeSet<ValueKey>, merge: &mut Merge) {
        let Self { own, last, cluster } = self;
        for key in deleted {
            if !cluster.merges(&own.values, key) {
                continue;
            }
            let present = cluster.values.get(key).map(|value| digest(key, value));
            let is_of_file = present.as_ref() == last.digests.get(&key.to_string())
                && cluster.record.changed_at(key) <= last.revision;
            let table = key.table();
            if outlives_file(&table) && !own.values.contains(&table) {
                merge.held.insert(table);
            } else if is_of_file && !merge.held.contains(key) {
                merge.change.insert(key.clone(), Value::UNSET);
            }
        }
    }
}

/// Whether a provider or a group stays in the cluster when it is deleted from the file.
/// Removing a provider's limits could let more people in, and other settings depend on groups.
fn outlives_file(table: &ValueKey) -> bool {
    matches!(table.setting(), Setting::Providers | Setting::Groups)
}

/// Lists the keys that must be applied together with `key`, or not at all.
///
/// A provider's server goes with its secret, and a table that the cluster lacks with all its members.
pub(super) fn unit_of(
    key: &ValueKey,
    own: &SettingValues,
    cluster: &SettingValues,
) -> Vec<ValueKey> {
    let table = key.table();
    if !matches!(table, ValueKey::Table(..)) {
        return vec![table];
    }
    if cluster.contains(&table) {
        return key
            .server_with_secret()
            .map_or_else(|| vec![key.clone()], Vec::from);
    }
    own.of_table(&table).map(|(key, _)| key.clone()).collect()
}

/// Builds a change that sets each of `keys` to its value in `own`, or unsets the key if `own` has none.
pub(super) fn select_or_unset(own: &SettingValues, keys: &BTreeSet<ValueKey>) -> SettingValues {
    let mut change = own.select(|key| keys.contains(key));
    let lacking = keys.iter().filter(|key| !own.contains(key));
    lacking.for_each(|key| change.insert(key.clone(), Value::UNSET));
    change
}
