//! Scope: refuses a change that opens an app or a host that it does not name.
//!
//! `edit` tries to complete a change so that it has no such effect. This check does not rely on that: it compares
//! the gains of the report with what the author has asked for.

use std::collections::BTreeSet;

use sojourn_base::config::{
    AppConfig, Collection, Setting, SettingValues, SettingsProblem, Site, Target, ValueKey,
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
    sites: BTreeSet<Site>,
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
        let mut sites: BTreeSet<Site> = entered.filter_map(site_of).collect();
        sites.extend(changed.iter().filter_map(site_of));
        if !is_command {
            let apps = intent.file.of_setting(Setting::Apps);
            sites.extend(apps.filter_map(|(key, _)| site_of(key)));
        }
        Self {
            intent,
            old_table,
            sites,
        }
    }

    /// `gains` are the pages and apps that `table` opens to somebody new.
    pub fn check(mut self, gains: &BTreeSet<Target>, table: &Table) -> Result<()> {
        // it restores exactly the previous settings
        if self.intent.kind == EditKind::UndoLast {
            return Ok(());
        }
        self.sites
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
        self.names_site(&gain.site)
            || match &gain.site {
                Site::App(name) => {
                    table.app(name).is_some_and(|app| self.names_host_of(app))
                        || table
                            .enclosing_apps(name)
                            .any(|outer| self.names_outer_app(outer))
                }
                Site::Host(_) | Site::Subdomains(_) => self.names_app_at(gain, table),
            }
    }

    fn names_app(&self, app: &AppAtHost) -> bool {
        self.sites.contains(&Site::App(app.name.clone()))
    }

    fn names_outer_app(&self, outer: &AppAtHost) -> bool {
        self.names_app(outer) && self.intent.reaches_inner_apps(outer, self.old_table)
    }

    fn names_site(&self, site: &Site) -> bool {
        site.with_wildcards().any(|site| self.sites.contains(&site))
    }

    fn names_host_of(&self, app: &AppConfig) -> bool {
        let urls = app.connection.callbacks.iter().chain([&app.url]);
        urls.filter_map(|url| AccessTarget::of_url(url).ok())
            .map(|url| Site::Host(url.host().to_owned()))
            .chain(app.sites())
            .any(|site| self.names_site(&site))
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
            .flat_map(|table| table.apps_at(&page.site));
        let is_free_on_named_host = at_host.any(is_named) && !owners.clone().any(protects_page);
        let is_inside_named = table
            .apps_around(page)
            .into_iter()
            .any(|outer| self.names_outer_app(outer));
        owners.any(is_named) || is_inside_named || is_free_on_named_host
    }
}

fn site_of(key: &ValueKey) -> Option<Site> {
    match key {
        ValueKey::Rule(target) => Some(target.site.clone()),
        ValueKey::RemovedApp(name) => Some(Target::parse(name.split_once('@')?.1).ok()?.site),
        ValueKey::Table(..) | ValueKey::Member(..) => {
            let is_app = key.table() == Collection::Apps.of(key.name());
            is_app.then(|| Site::App(key.name().to_owned()))
        }
        ValueKey::Setting(_) => None,
    }
}
