//! Leftovers: the values that Sojourn has written to keep a URL closed, and that must never grant access.
//!
//! `settings apply --replace` leaves the record of a dropped app with the rules for its pages, and a restore leaves rules
//! and groups. They outrank the settings around them, so `narrowing` limits them at every change. A value stops being a
//! leftover when an admin or a file sets it.
//!
//! The list is a note in the record.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use sojourn_access::Audience;
use sojourn_access::edit::EditKind;
use sojourn_access::table::rows::policy_for;
use sojourn_base::config::{SettingValues, Value, ValueKey};

use super::record::SettingsRecord;
use super::{Draft, StoredSettings};

const SLOT: &str = "leftovers";

/// The sets also have keys without a value, which an undo may bring back.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Leftovers {
    pub of_dropped_apps: BTreeSet<ValueKey>,
    pub of_restore: BTreeSet<ValueKey>,
    /// The URLs, groups and options of the file's apps that a restore could not add or move. Its rules stand in for them.
    pub unapplied_apps: SettingValues,
    /// The revision of the last change by a restore, or of the undo of that.
    pub restored_at: u64,
    /// The keys that a restore has changed, until an operator has accepted or replaced their values.
    pub undecided: BTreeSet<ValueKey>,
    /// `of_restore` and `undecided` as they were before `restored_at`, for its undo.
    pub before_restore: [BTreeSet<ValueKey>; 2],
    /// By revision, the keys that a change has taken out of `of_dropped_apps` and `of_restore`, for its undo.
    claimed: BTreeMap<u64, [BTreeSet<ValueKey>; 2]>,
    /// If the record's `decided_at` is later, a node that does not keep this list may have run `--replace`.
    decided_at: u64,
}

impl Leftovers {
    /// `file` has the values of this node's configuration, which are no leftovers.
    pub fn read(stored: &StoredSettings, file: &SettingValues) -> Self {
        let mut leftovers: Self = stored.record.read_note(SLOT);
        if leftovers.decided_at < stored.record.decided_at {
            leftovers.decided_at = stored.record.decided_at;
            leftovers
                .of_dropped_apps
                .extend(guess_dropped(stored, file));
        }
        leftovers
    }

    pub fn write(&self, record: &mut SettingsRecord) {
        record.write_note(SLOT, self);
    }

    /// Takes note of a change that is complete, but not narrowed yet.
    pub(super) fn follow(&mut self, before: &StoredSettings, draft: &Draft) {
        let kind = draft.intent.kind;
        let is_changed = |key: &ValueKey| !before.values.agrees_with(&draft.values, key);
        let opens = draft.access.iter().any(|report| !report.gains.is_empty());
        let is_claimed = |key: &ValueKey| {
            let is_rewritten = is_changed(key) && (opens || !before.values.contains(key));
            let is_set = draft.intent.entered.sets(key) || is_rewritten;
            let is_undo = matches!(kind, EditKind::UndoLast | EditKind::UndoEarlier);
            is_set && draft.values.contains(key) && !is_undo
        };
        let undone = draft.undone_revision;
        let returned = undone.and_then(|revision| self.claimed.remove(&revision));
        let sets = [&mut self.of_dropped_apps, &mut self.of_restore];
        for (at, keys) in sets.into_iter().enumerate() {
            for key in keys.iter().filter(|key| is_claimed(key)) {
                let claimed = self.claimed.entry(before.record.revision + 1).or_default();
                claimed[at].insert(key.clone());
            }
            keys.retain(|key| before.record.knows(key) && !is_claimed(key));
            keys.extend(returned.iter().flat_map(|sets| sets[at].clone()));
        }
        let oldest = before
            .record
            .history
            .first()
            .map_or(0, |change| change.revision);
        self.claimed.retain(|revision, _| *revision >= oldest);
        self.of_dropped_apps.extend(draft.vacated.iter().cloned());
        if draft.undone_revision == Some(self.restored_at) {
            let [of_restore, undecided] = &mut self.before_restore;
            std::mem::swap(&mut self.of_restore, of_restore);
            std::mem::swap(&mut self.undecided, undecided);
            self.restored_at = before.record.revision + 1;
        } else {
            let is_kept = draft.record.kept_at > before.record.kept_at;
            let is_decided = kind == EditKind::Replace || is_kept;
            self.undecided.retain(|key| !is_decided && !is_changed(key));
        }
        self.decided_at = draft.record.decided_at;
    }

    /// The values of the backup for the keys that a restore has changed, and that are still as it has left them.
    pub(super) fn list_backup_values(&self, stored: &StoredSettings) -> SettingValues {
        let history = stored.record.history.iter();
        let restore = history.filter(|change| change.revision == self.restored_at);
        let earlier = restore
            .flat_map(|change| &change.values)
            .filter_map(|value| {
                let key = value.key.parse().ok();
                let key: ValueKey = key.filter(|key| self.undecided.contains(key))?;
                let earlier: Value = stored.open(&key, value.before.as_ref())?;
                Some((key, earlier))
            });
        earlier.collect()
    }
}

/// The records and rules that an earlier version's `--replace` may have left.
///
/// These do not say who wrote them. Such a record has only groups and conditions, always has `whole_host`, and is not
/// newer than the last `settings apply`. The rules for its pages admit no more than the record.
fn guess_dropped(stored: &StoredSettings, file: &SettingValues) -> Vec<ValueKey> {
    let table = stored.table();
    let is_old = |key: &ValueKey| stored.record.changed_at(key) <= stored.record.decided_at;
    let mut keys = Vec::new();
    for app in table.hosts.values().flatten().filter(|app| app.is_removed) {
        let own = &app.access.own;
        let has_shape = !app.access.whole_host.is_auto() && *own == own.for_sign_in();
        if !has_shape || !is_old(&app.removed_key()) {
            continue;
        }
        keys.push(app.removed_key());
        let admitted = Audience::from(&policy_for(&app.url, &table.rows));
        for (page, rule) in stored.values.rules_at(app.url.scope.clone()) {
            let key = ValueKey::Rule(page.clone());
            let is_its_page = table.owner(page).is_some_and(|owner| owner.url == app.url);
            let restricts = !rule.is_public() && !Audience::from(rule).exceeds(&admitted);
            let is_inner = !page.is_whole_scope() && *page != app.url;
            if is_its_page && is_inner && restricts && is_old(&key) && !file.contains(&key) {
                keys.push(key);
            }
        }
    }
    keys
}
