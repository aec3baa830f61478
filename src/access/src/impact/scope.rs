//! Scope: refuses a change that opens an app or a host that it does not name.
//!
//! `edit` tries to complete a change so that it has no such effect. This check does not rely on that: it compares
//! the gains of the report with what the author has asked for.

use std::collections::BTreeSet;

use sojourn_base::config::{
    AppConfig, Collection, RuleScope, Setting, SettingValues, SettingsProblem, Target, ValueKey,
};
use sojourn_base::error::Result;

use crate::edit::{EditKind, Intent};
use crate::table::{AppAtHost, Table};
use crate::{AccessTarget, invalid_setting};

/// What a change names.
pub(super) struct Scope<'a> {
    intent: &'a Intent,
    old_table: &'a Table,
    /// Apps, and the hosts and wildcards of rules and removed apps.
    scopes: BTreeSet<RuleScope>,
}

impl<'a> Scope<'a> {
    /// `asked` are the values after the change, before `edit` completes them.
    pub fn new(
        old_values: &SettingValues,
        old_table: &'a Table,
        asked: &SettingValues,
        intent: &'a Intent,
    ) -> Self {
        let is_command = intent.kind == EditKind::Command;
        // a rule that a file only repeats explains no gain
        let entered = intent
            .entered
            .keys()
            .filter(|key| is_command || !intent.entered.agrees_with(&old_table.rows, key));
        let changed = old_values.differences(asked);
        let mut scopes: BTreeSet<RuleScope> = entered.filter_map(scope_of).collect();
        scopes.extend(changed.iter().filter_map(scope_of));
        if !is_command {
            let apps = intent.file.of_setting(Setting::Apps);
            scopes.extend(apps.filter_map(|(key, _)| scope_of(key)));
        }
        Self {
            intent,
            old_table,
            scopes,
        }
    }

    /// `gains` are the pages and apps that `table` opens to somebody new.
    pub fn check(mut self, gains: &BTreeSet<Target>, table: &Table) -> Result<()> {
        // it restores exactly the previous settings
        if self.intent.kind == EditKind::UndoLast {
            return Ok(());
        }
        self.scopes
            .extend(self.intent.list_claimed_hosts(table).cloned());
        let Some(gain) = gains.iter().find(|gain| !self.names(gain, table)) else {
            return Ok(());
        };
        let problem = SettingsProblem::new(
            format!("this change would also open {gain}, which it does not name"),
            "first give that app its own groups and conditions with `sojourn app set`, or that host a rule with \
             `sojourn settings allow`; for a file, add them there",
        );
        Err(invalid_setting("", problem))
    }

    fn names(&self, gain: &Target, table: &Table) -> bool {
        self.names_scope(&gain.scope)
            || match &gain.scope {
                RuleScope::App(name) => {
                    table.app(name).is_some_and(|app| self.names_host_of(app))
                        || table
                            .enclosing_apps(name)
                            .any(|outer| self.names_outer_app(outer))
                }
                RuleScope::Host(_) | RuleScope::Subdomains(_) => self.names_app_at(gain, table),
            }
    }

    fn names_app(&self, app: &AppAtHost) -> bool {
        self.scopes.contains(&RuleScope::App(app.name.clone()))
    }

    fn names_outer_app(&self, outer: &AppAtHost) -> bool {
        self.names_app(outer) && self.intent.reaches_inner_apps(outer, self.old_table)
    }

    fn names_scope(&self, scope: &RuleScope) -> bool {
        scope
            .with_wildcards()
            .any(|scope| self.scopes.contains(&scope))
    }

    fn names_host_of(&self, app: &AppConfig) -> bool {
        let urls = app.connection.callbacks.iter().chain([&app.url]);
        urls.filter_map(|url| AccessTarget::of_url(url).ok())
            .map(|url| RuleScope::Host(url.host().to_owned()))
            .chain(app.scopes())
            .any(|scope| self.names_scope(&scope))
    }

    /// Whether a page lies inside a named app, or on its host and belongs to no other.
    fn names_app_at(&self, page: &Target, table: &Table) -> bool {
        let is_named = |app: &AppAtHost| self.names_app(app);
        let protects_page = |app: &AppAtHost| {
            let serves_page = !app.access.is_client && app.url.includes(page);
            let may_serve_page = !app.access.is_routed_by_path && !app.access.own.is_empty();
            let is_affected = serves_page || may_serve_page;
            !app.is_removed && is_affected
        };
        let tables = [self.old_table, table];
        let mut owners = tables.into_iter().filter_map(|table| table.owner(page));
        let mut at_host = tables
            .into_iter()
            .flat_map(|table| table.apps_at(&page.scope));
        let is_free_on_named_host = at_host.any(is_named) && !owners.clone().any(protects_page);
        let is_inside_named = table
            .apps_around(page)
            .into_iter()
            .any(|outer| self.names_outer_app(outer));
        owners.any(is_named) || is_inside_named || is_free_on_named_host
    }
}

fn scope_of(key: &ValueKey) -> Option<RuleScope> {
    match key {
        ValueKey::Rule(target) => Some(target.scope.clone()),
        ValueKey::RemovedApp(name) => Some(Target::parse(name.split_once('@')?.1).ok()?.scope),
        ValueKey::Table(..) | ValueKey::Member(..) => {
            let is_app = key.table() == Collection::Apps.of(key.name());
            is_app.then(|| RuleScope::App(key.name().to_owned()))
        }
        ValueKey::Setting(_) => None,
    }
}
