//! Edit: turns what a change says about access into the values that the cluster stores.
//!
//! Admins see the `table`, so a change of one of its rows goes to its source (`rules`). `apps` sets the values
//! of an app, `moves` follows apps that come, move and go, and `keep` writes the only values that nobody typed.
//! `adoption` turns the rules that format 10 stored for an app into its values, and `repeats` keeps groups that are
//! named again from changing a decision.

mod adoption;
mod apps;
mod keep;
mod moves;
mod repeats;
mod rules;

use std::collections::{BTreeMap, BTreeSet};

pub use keep::{has_rival, neighbour_error};
use sojourn_base::config::{OwnAccess, SettingValues, Target, Value, ViaNodes};
use sojourn_base::error::Result;
use sojourn_store::state::format;

use super::OptionsEdit;
use super::table::Table;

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
    /// The rules from before format 11, which may be copies.
    pub old_rules: BTreeSet<Target>,
    /// Before the change, and after it.
    pub via_nodes: [ViaNodes; 2],
    /// The bindings that an undo restores.
    pub restored_via_nodes: ViaNodes,
    /// That of the cluster.
    pub format: u32,
}

impl Intent {
    pub fn table(&self, values: &SettingValues) -> Table {
        Table::compute(values, self.format >= format::APP_RULES)
    }

    /// All that its author has written: the command, or the whole file.
    fn source(&self) -> &SettingValues {
        if self.kind == EditKind::Command {
            &self.entered
        } else {
            &self.file
        }
    }

    /// The values of an app that the change names.
    fn named(&self, app: &str, access: &OwnAccess) -> OwnAccess {
        access.select(|it, _| self.entered.sets(&it.member().of(app)))
    }
}

struct Edit<'a> {
    intent: &'a Intent,
    before: &'a SettingValues,
    /// The table of `before`.
    earlier: &'a Table,
    values: &'a mut SettingValues,
    notes: Vec<String>,
}

/// Completes the `values` after a change. Returns what its author should know.
///
/// # Errors
/// `Invalid` if it would change another app, or removes a row that is only computed.
pub fn complete(
    (before, earlier): (&SettingValues, &Table),
    values: &mut SettingValues,
    intent: &Intent,
) -> Result<Vec<String>> {
    let adopted = adoption::adopt(before, earlier, intent).map(|it| (intent.table(&it), it));
    if let Some((_, adopted)) = &adopted
        && intent.kind != EditKind::Replace
    {
        for key in before
            .differences(adopted)
            .iter()
            .filter(|key| !intent.entered.contains(key))
        {
            values.set(key, adopted.get(key).cloned().unwrap_or(Value::UNSET));
        }
    }
    let (earlier, before) = adopted
        .as_ref()
        .map_or((earlier, before), |it| (&it.0, &it.1));
    let mut edit = Edit {
        intent,
        before,
        earlier,
        values,
        notes: Vec::new(),
    };
    match intent.kind {
        EditKind::Command => {
            edit.edit_rows()?;
            let moved = edit.follow_moves();
            edit.keep_foreign_hosts();
            edit.set_apps();
            edit.keep_neighbours(&moved)?;
            edit.exempt_pages();
        }
        EditKind::File => {
            edit.yield_to_rules();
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
    for aspect in access.0.keys() {
        values.set(&aspect.member().of(app), Value::UNSET);
    }
}

/// Adds to the values of an app.
pub fn give(app: &str, access: &OwnAccess, values: &mut SettingValues) {
    for (aspect, value) in &access.0 {
        values.set(&aspect.member().of(app), value.clone());
    }
}
