//! Edit: turns an admin's change of apps or access rules into the settings that the cluster stores.
//!
//! # Example
//!
//! The app `wiki` at `wiki.example.com` has `groups = ["staff"]`. No rule is stored, but the [`Table`] computes one
//! from the app, so the admin sees the rule `wiki.example.com: staff`. The admin now runs:
//!
//! ```text
//! sojourn settings allow wiki.example.com --groups ops
//! ```
//!
//! Stored as typed, this rule would leave the wiki open to `staff`, because an app's groups override the rule for its
//! host. So [`complete`] runs the pass `edit_rows`, which stores `apps.wiki.groups = ["ops"]` and drops the typed
//! rule. The other passes find nothing to do. Afterwards, `impact` reports who gains and who loses access.
//!
//! # Passes
//!
//! The [`EditKind`] selects the passes, which run in this order. Undoing the latest change runs none. `tests` has an
//! example of each.
//!
//! | pass | runs for | without the pass |
//! |---|---|---|
//! | `yield_to_rules` | file, replace | the wiki stays open to `staff`, although the file's rule admits only `ops` |
//! | `edit_rows` | command | the wiki stays open to `staff`, as in the example above |
//! | `release_hosts` | command, file | pages outside `/wiki` stay open to `staff`, despite a new rule for the host |
//! | `keep_sign_ins` | command | making a host public opens its OIDC clients to every approved user |
//! | `follow_moves` | command, file | the old host of a moved app opens to every approved user |
//! | `keep_foreign_hosts` | command, file, replace, earlier undo | a new callback opens its host to a client's groups |
//! | `set_apps` | command | an exempt `/api` stays open without MFA after `app set wiki --factor 2` |
//! | `keep_neighbours` | command, earlier undo | opening the wiki to `guests` also opens an OIDC client on its host |
//! | `revoke_at_paths` | file | the rule for `/wiki` still admits a group that the file takes from the wiki |
//! | `keep_conditions` | replace | a file that never named `factor` turns off MFA that was set in the console |
//! | `exempt_pages` | command, file, replace | nothing opens, but a new rule for `/api` needs MFA and refuses scripts |
//! | `keep_conditions_inherited` | form | nothing opens, but `/hr` keeps the wiki's MFA after the wiki has lost it |
//!
//! # Terms
//!
//! - A *row* is a rule of the computed table. A *written* or *stored* rule is one in the settings.
//! - An app's *values* are the groups and options that are set on the app, and not inherited ([`OwnAccess`]).
//!   *Conditions* are the options `factor` (MFA), `max_age` and `networks`.
//! - A *scope* is what a rule protects: a host, a wildcard, or the sign-in to an OIDC client (`app:NAME`).
//! - A *removed app* is a record that keeps an app's old URL protected, because the service may still run there.

mod apps;
mod inherited;
mod moves;
mod preserve_access;
mod rules;
mod whole_host;

use std::collections::{BTreeMap, BTreeSet};

pub use preserve_access::{has_conflicting_app, is_overridden_at_its_url, neighbour_error};
pub use rules::with_exemptions;
use sojourn_base::config::{
    Aspect, Member, OwnAccess, RuleScope, SettingValues, Target, Value, ValueKey, ViaNodes,
    WholeHost,
};
use sojourn_base::error::Result;

use super::OptionsEdit;
use super::table::{AppAtHost, Table};

/// How a change of the settings was made. The kind selects the passes that [`complete`] runs.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum EditKind {
    /// A command such as `sojourn app set`, a form in the console, or an API call.
    #[default]
    Command,
    /// A configuration file that is merged into the stored settings, as when a node starts.
    File,
    /// A configuration file that replaces all stored settings, as with `sojourn settings apply --replace`.
    Replace,
    /// An undo of the latest change, which restores the previous settings exactly.
    UndoLast,
    /// An undo of an older change, while the changes made since then stay.
    UndoEarlier,
}

/// What the admin asked for in a change of the settings, which a comparison of old and new settings cannot show.
#[derive(Debug, Clone, Default)]
pub struct Intent {
    pub kind: EditKind,
    /// Every setting that the change sets or removes, even if the stored value stays the same.
    pub entered: SettingValues,
    /// The whole configuration file that is being applied. For a command, this is the local file of the node.
    pub file: SettingValues,
    /// The keys that this node's configuration file names or once named, such as `apps.wiki.factor`.
    pub offered: BTreeSet<String>,
    /// The options that a command sets, such as `--factor 2`, by app name. They must be in effect after the change.
    pub options: BTreeMap<String, OptionsEdit>,
    /// The options that the admin typed for a rule, such as `--factor 2`, as opposed to those copied from the old rule.
    pub flags: OwnAccess,
    /// Whether an app's conditions, such as MFA, also apply to the rules that this change adds for the app's pages.
    ///
    /// `sojourn group allow` sets this. Otherwise a new rule for `/api` is exempt from the conditions that it omits.
    pub keeps_conditions: bool,
    /// Whether the command names nothing but a group, as `sojourn group allow` does, and so must lift no condition.
    pub names_only_groups: bool,
    /// Whether a host's first rule gets `inherit`, so that the rules for `*.example.com` still restrict its apps.
    pub keeps_wildcards: bool,
    /// Whether the change comes from a form, which submits a rule's groups even if the admin did not edit them.
    ///
    /// Unchanged groups then stay inherited, instead of being stored in the app or the rule.
    pub repeats_groups: bool,
    /// The rules that were stored before apps had groups of their own, and may be copies of an app's groups.
    pub old_rules: BTreeSet<Target>,
    /// The id of the node that connects to each app's upstream (the setting `via`), before and after the change.
    pub via_nodes: [ViaNodes; 2],
    /// Those of these nodes that are permanent learners after the change.
    pub edge_sites: BTreeSet<u64>,
    /// For an undo: the id of the node that each app's `via` setting meant before the change that is undone.
    pub restored_via_nodes: ViaNodes,
    /// Whether these are the first settings of a cluster. A node must start with a file that earlier versions accepted.
    pub is_first: bool,
    /// Whether a starting node submits the edits of its file. It serves even if they are refused, and then without any.
    pub is_startup: bool,
}

impl Intent {
    /// Whether the apps nested in `outer`, as `/api/users` is in `/api`, are meant to inherit the changes of `outer`.
    ///
    /// They are if `outer` already had this URL, or if a command adds `outer` as a new app. They are not if `outer`
    /// moves here, even back to its own record, or if a file adds it.
    pub fn reaches_inner_apps(&self, outer: &AppAtHost, old_table: &Table) -> bool {
        let is_new = old_table.app(&outer.name).is_none();
        let was_here = old_table.apps_at(&outer.url.scope).iter().any(|old| {
            let had_moved_away = old.is_removed && !is_new;
            old.name == outer.name && old.url == outer.url && !had_moved_away
        });
        was_here || (is_new && self.is_command())
    }

    /// The hosts of the apps for which a command sets `whole_host = true`. Empty for a file or an undo.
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

    /// The settings that the admin wrote: the arguments of a command, or else the whole configuration file.
    fn source(&self) -> &SettingValues {
        if self.is_command() {
            &self.entered
        } else {
            &self.file
        }
    }

    /// The part of an app's `access` that this change sets: only `factor` for `sojourn app set wiki --factor 2`.
    fn entered_for(&self, app: &str, access: &OwnAccess) -> OwnAccess {
        access.select(|aspect| self.entered.sets(&aspect.member().of(app)))
    }

    /// Whether the change sets or removes the rule for a target, such as `wiki.example.com/admin`.
    fn names_rule(&self, target: &Target) -> bool {
        self.entered.contains(&ValueKey::Rule(target.clone()))
    }

    fn is_in_file(&self, app: &str, aspect: Aspect) -> bool {
        self.file.contains(&aspect.member().of(app))
    }
}

/// A change of the settings while [`complete`] adjusts it. Each pass is a method, and has an example in `tests`.
struct Edit<'a> {
    intent: &'a Intent,
    /// The stored settings before the change.
    old_values: &'a SettingValues,
    /// The access rules in effect before the change, computed from `old_values`.
    old_table: &'a Table,
    /// The settings that will be stored: the admin's change, plus what the passes have added so far.
    values: &'a mut SettingValues,
    /// Warnings for the admin about what the passes did, such as storing `factor = 2` in an app that moved.
    notes: Vec<String>,
}

impl Edit<'_> {
    /// Computes the access rules that `self.values` would put into effect. This is slow with thousands of rules.
    fn new_table(&self) -> Table {
        Table::of(self.values)
    }
}

/// Adjusts the settings after an admin's change, so that the change takes effect and opens nothing else.
///
/// `values` already contains the change, and is edited in place. If the wiki moves to another host, for example, this
/// adds a record that keeps the old host protected. Returns warnings for the admin.
///
/// # Errors
/// `Invalid` if the change would also alter access to another app, or removes a rule that is only computed from other
/// rules and apps.
pub fn complete(
    old_values: &SettingValues,
    old_table: &Table,
    values: &mut SettingValues,
    intent: &Intent,
) -> Result<Vec<String>> {
    let mut edit = Edit {
        intent,
        old_values,
        old_table,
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
            edit.keep_conditions_inherited();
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

/// Removes from an app's settings each key that `access` has, such as `factor`, so that the app inherits the value.
fn unset(app: &str, access: &OwnAccess, values: &mut SettingValues) {
    for aspect in access.aspects() {
        values.set(&aspect.member().of(app), Value::UNSET);
    }
}

/// Stores the groups and options in `access` as settings of an app, such as `apps.wiki.factor`. Other keys stay.
pub fn give(app: &str, access: &OwnAccess, values: &mut SettingValues) {
    for value in access.values() {
        values.set(&value.aspect().member().of(app), value.to_json());
    }
}

#[cfg(test)]
mod tests;
