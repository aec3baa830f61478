//! Edit: turns what a change sets into the values that the cluster stores.
//!
//! Admins see the `table`, so a change of one of its rows goes to its source (`rules`). `apps` sets the values
//! of an app, `moves` follows apps that come, move and go, and `keep` writes the only values that nobody typed.
//! `adoption` turns the rules that format 10 stored for an app into its values, and `whole_host` decides whether an
//! app has the pages outside its URL.

mod adoption;
mod apps;
mod moves;
mod preserve_access;
mod rules;
mod whole_host;

use std::collections::{BTreeMap, BTreeSet};

pub use preserve_access::{has_conflicting_app, is_overridden_at_its_url, neighbour_error};
use sojourn_base::config::{
    Aspect, Member, OwnAccess, RuleScope, SettingValues, Target, Value, ValueKey, ViaNodes,
    WholeHost,
};
use sojourn_base::error::Result;

use super::OptionsEdit;
use super::table::{AppAtHost, Table};

/// Where a change comes from.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum EditKind {
    /// Also a page, or the API.
    #[default]
    Command,
    File,
    /// A file that replaces all settings.
    Replace,
    UndoLast,
    UndoEarlier,
}

/// What the values after a change do not tell about it.
#[derive(Debug, Clone, Default)]
pub struct Intent {
    pub kind: EditKind,
    /// All that it names, also if that stays the same.
    pub entered: SettingValues,
    /// The file that it comes from, or else that of this node.
    pub file: SettingValues,
    /// The keys that the file of this node has ever named.
    pub offered: BTreeSet<String>,
    /// By app: options that must be in effect afterwards.
    pub options: BTreeMap<String, OptionsEdit>,
    /// The options that were typed for a rule. Its others repeat the present row.
    pub flags: OwnAccess,
    /// Whether its rules say only who may open a page, and exempt none.
    pub keeps_conditions: bool,
    /// Whether a host's first rule gets `inherit`, if it would otherwise hide a wildcard's rules from an app.
    pub keeps_wildcards: bool,
    /// Whether groups that equal those of the present row only repeat it, as in a form. They then stay inherited.
    pub repeats_groups: bool,
    /// The rules from before format 11, which may be copies.
    pub old_rules: BTreeSet<Target>,
    /// Before the change, and after it.
    pub via_nodes: [ViaNodes; 2],
    /// The bindings that an undo restores.
    pub restored_via_nodes: ViaNodes,
    /// The cluster's storage format.
    pub format: u32,
}

impl Intent {
    pub fn table(&self, values: &SettingValues) -> Table {
        Table::compute(values, self.format)
    }

    /// Whether the apps inside an `outer` one are meant to change with it: it was there before, or a command adds it.
    pub fn reaches_inner_apps(&self, outer: &AppAtHost, old_table: &Table) -> bool {
        let is_added = self.is_command() && old_table.app(&outer.name).is_none();
        let mut old_apps = old_table.apps_at(&outer.url.scope).iter();
        is_added || old_apps.any(|old| old.name == outer.name && old.url == outer.url)
    }

    /// The hosts that a command names by setting `whole_host = true` for one of their apps.
    pub fn list_claimed_hosts<'t>(&self, table: &'t Table) -> impl Iterator<Item = &'t RuleScope> {
        let names = self.entered.names_with(Member::AppWholeHost);
        names
            .flat_map(|name| table.hosts_of(name))
            .filter(|app| self.is_command() && app.access.whole_host == WholeHost::Yes)
            .map(|app| &app.url.scope)
    }

    fn is_command(&self) -> bool {
        self.kind == EditKind::Command
    }

    /// All that the admin has written: the command, or the whole file.
    fn source(&self) -> &SettingValues {
        if self.is_command() {
            &self.entered
        } else {
            &self.file
        }
    }

    /// Those of an app's values that the change sets.
    fn entered_for(&self, app: &str, access: &OwnAccess) -> OwnAccess {
        access.select(|aspect| self.entered.sets(&aspect.member().of(app)))
    }

    /// Whether the change sets or removes the rule for a target.
    fn names_rule(&self, target: &Target) -> bool {
        self.entered.contains(&ValueKey::Rule(target.clone()))
    }

    fn is_in_file(&self, app: &str, aspect: Aspect) -> bool {
        self.file.contains(&aspect.member().of(app))
    }
}

/// A change that is being completed. Each pass is a method, and has an example in `tests`.
struct Edit<'a> {
    intent: &'a Intent,
    /// The stored settings before the change.
    old_values: &'a SettingValues,
    /// The table that is computed from `old_values`.
    old_table: &'a Table,
    /// The settings after the change and the passes so far.
    values: &'a mut SettingValues,
    /// What the admin should know.
    notes: Vec<String>,
}

impl Edit<'_> {
    /// Computes the table of `values` as they are now. That is slow if there are thousands of rules.
    fn new_table(&self) -> Table {
        self.intent.table(self.values)
    }
}

/// Completes the `values` after a change. Returns what the admin should know.
///
/// # Errors
/// `Invalid` if it would change another app, or removes a row that is only computed.
pub fn complete(
    old_values: &SettingValues,
    old_table: &Table,
    values: &mut SettingValues,
    intent: &Intent,
) -> Result<Vec<String>> {
    // the passes treat an adoption as if it had happened before the change
    let adopted = adoption::adopt(old_values, old_table, intent);
    let adopted_table = adopted.as_ref().map(|adopted| intent.table(adopted));
    if let Some(adopted) = &adopted
        && intent.kind != EditKind::Replace
    {
        for key in old_values.differences(adopted) {
            if !intent.entered.contains(&key) {
                values.set(&key, adopted.get(&key).cloned().unwrap_or(Value::UNSET));
            }
        }
    }
    let mut edit = Edit {
        intent,
        old_values: adopted.as_ref().unwrap_or(old_values),
        old_table: adopted_table.as_ref().unwrap_or(old_table),
        values,
        notes: Vec::new(),
    };
    match intent.kind {
        EditKind::Command => {
            edit.edit_rows()?;
            edit.release_hosts();
            edit.keep_sign_ins();
            let moved = edit.follow_moves();
            edit.keep_foreign_hosts();
            edit.set_apps();
            edit.keep_neighbours(&moved)?;
            edit.exempt_pages();
        }
        EditKind::File => {
            edit.yield_to_rules();
            edit.release_hosts();
            edit.follow_moves();
            edit.keep_foreign_hosts();
            edit.revoke_at_paths();
            edit.exempt_pages();
        }
        EditKind::Replace => {
            edit.yield_to_rules();
            edit.keep_foreign_hosts();
            edit.keep_conditions();
            edit.exempt_pages();
        }
        EditKind::UndoEarlier => {
            edit.keep_foreign_hosts();
            edit.keep_neighbours(&BTreeSet::new())?;
        }
        EditKind::UndoLast => {}
    }
    Ok(edit.notes)
}

/// Lets an app inherit these values again.
fn unset(app: &str, access: &OwnAccess, values: &mut SettingValues) {
    for aspect in access.aspects() {
        values.set(&aspect.member().of(app), Value::UNSET);
    }
}

/// Adds to the values of an app.
fn give(app: &str, access: &OwnAccess, values: &mut SettingValues) {
    for value in access.values() {
        values.set(&value.aspect().member().of(app), value.to_json());
    }
}

#[cfg(test)]
mod tests;
