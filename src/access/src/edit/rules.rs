//! Rules: a change of a row of the table goes to the app or the rule that the row comes from.

use sojourn_base::config::{
    AccessRule, AppConfig, Aspect, Collection, Member, OwnAccess, Policy, RuleScope, Setting,
    Target, Value, ValueKey,
};
use sojourn_base::error::{Error, Result};

use super::{Edit, EditKind, give, unset};
use crate::table::rows::{Rule, people_of, tighten};
use crate::table::{AppAtHost, Table};

/// An OIDC client whose own values make up the row `app:NAME`.
struct Client<'a> {
    name: &'a str,
    own: OwnAccess,
}

/// Where the values of an edited row are stored.
#[derive(Clone, Copy, PartialEq)]
enum Destination {
    /// In the apps that the row comes from, and in its written rule.
    Sources,
    /// In a rule, because an app can be neither public nor closed to people.
    RuleWithoutGroups,
    /// In a rule, because a client cannot admit others at this host than elsewhere.
    RuleForOneHost,
}

impl Edit<'_> {
    /// Writes the rows that a command sets or removes back to their sources.
    ///
    /// If the row `wiki.example.com` comes from the app `wiki`, new groups for that row become the app's groups.
    /// A rule alone would have no effect, because the app's values replace those of its host's rule.
    pub(super) fn edit_rows(&mut self) -> Result<()> {
        for (key, value) in self.intent.entered.of_setting(Setting::Access) {
            let ValueKey::Rule(target) = key else {
                continue;
            };
            match value {
                Value::Rule(policy) if policy.inherits => {}
                Value::Rule(policy) => self.write_row(Rule { target, policy }),
                Value::Plain(_) => self.remove_row(target)?,
            }
        }
        Ok(())
    }

    fn write_row(&mut self, row: Rule<'_>) {
        if let Some(client) = self.find_client(row.target) {
            let key = ValueKey::Rule(row.target.clone());
            let old_row = self.old_table.rows.policy_at(row.target);
            // an app cannot hold `send_groups`
            let fits_app = old_row.is_some_and(|old| old.send_groups == row.policy.send_groups);
            if fits_app && self.repeats_groups(row) && !self.old_values.contains(&key) {
                // a rule for the sign-in would hold a copy of the inherited values
                give(client.name, &self.list_changes(row).options(), self.values);
                self.values.set(&key, Value::UNSET);
                return;
            }
            // the app's values replace those of this rule
            let changes = self
                .list_changes(row)
                .select(|aspect| client.own.has(aspect));
            give(client.name, &changes, self.values);
            return;
        }
        let apps = self.old_table.source_apps(row.target);
        let written = self.old_values.policy_at(row.target);
        let is_computed = !apps.is_empty()
            || written.map_or_else(|| self.must_inherit(row.target), |rule| rule.inherits);
        if !is_computed {
            return;
        }
        let mut changes = self.list_changes(row);
        let has_groups = changes.has(Aspect::Groups);
        let has_other_rows = self.keep_other_rows(&apps, !has_groups);
        let destination = if !has_groups {
            Destination::RuleWithoutGroups
        } else if has_other_rows {
            Destination::RuleForOneHost
        } else {
            Destination::Sources
        };
        if destination == Destination::Sources && self.repeats_groups(row) {
            changes = changes.options();
        }
        for app in &apps {
            app.store(edit_app(app, row, &changes, destination), self.values);
        }
        self.store_rule(row, &changes, destination, &apps);
    }

    /// Whether a form has sent back the groups that it showed for this row.
    fn repeats_groups(&self, row: Rule<'_>) -> bool {
        let old_row = self.old_table.rows.policy_at(row.target);
        self.intent.repeats_groups && old_row.is_some_and(|old| old.people() == row.policy.people())
    }

    /// Whether the first rule for a host must leave its apps the rules of the wildcards.
    fn must_inherit(&self, host: &Target) -> bool {
        if !host.is_whole_scope() {
            return false;
        }
        let mut of_wildcards = host
            .scope
            .wildcards()
            .flat_map(|scope| self.old_values.rules_at(scope));
        let would_hide =
            self.intent.keeps_wildcards && of_wildcards.any(|(_, rule)| rule.restricts());
        let apps = self.old_table.apps_at(&host.scope).iter();
        apps.filter(|app| app.place.is_some() && !app.access.own.is_empty())
            .any(|app| would_hide || app.has_whole_host() || app.covers_rest_of_host)
    }

    /// The values that the admin means to set: the groups, the typed flags, and whatever differs from the old row.
    pub(super) fn list_changes(&self, row: Rule<'_>) -> OwnAccess {
        let everyone = Policy::everyone();
        let old_row = self
            .old_table
            .rows
            .policy_at(row.target)
            .unwrap_or(&everyone);
        let all = OwnAccess::of(row.policy);
        let differing = all.without(&OwnAccess::of(old_row));
        all.select(|aspect| {
            aspect == Aspect::Groups || differing.has(aspect) || self.intent.flags.has(aspect)
        })
    }

    /// Stores the part of an edited row that its source `apps` cannot hold, or removes the rule if none is left.
    fn store_rule(
        &mut self,
        row: Rule<'_>,
        changes: &OwnAccess,
        destination: Destination,
        apps: &[&AppAtHost],
    ) {
        let Rule { target, policy } = row;
        let blank = Policy {
            inherits: true,
            ..Policy::everyone()
        };
        let written = self.old_values.policy_at(target);
        let base = written.unwrap_or(&blank);
        let is_shared_host = target.is_whole_scope() && self.old_table.is_shared(&target.scope);
        let holds_groups = apps.is_empty() || written.and_then(people_of).is_some();
        let holds_options = is_shared_host || written.is_some();
        let mut rule = match destination {
            Destination::RuleWithoutGroups => Policy {
                inherits: base.inherits,
                ..policy.clone()
            },
            Destination::RuleForOneHost => {
                let mut all = OwnAccess::of(policy).non_empty();
                all.merge(changes.clone());
                edit_rule(base, &all)
            }
            Destination::Sources if holds_groups => edit_rule(base, changes),
            Destination::Sources if holds_options => edit_rule(base, &changes.options()),
            Destination::Sources => blank.clone(),
        };
        rule.send_groups.clone_from(&policy.send_groups);
        let value = if rule == blank {
            Value::UNSET
        } else {
            Value::Rule(rule)
        };
        self.values.set(&ValueKey::Rule(target.clone()), value);
    }

    /// Removes the values from which a row is computed. The change itself has removed its written rule.
    fn remove_row(&mut self, target: &Target) -> Result<()> {
        let key = ValueKey::Rule(target.clone());
        let is_written = self.old_values.contains(&key);
        let mut apps = self.old_table.source_apps(target);
        let at_host = self.old_table.apps_at(&target.scope).iter();
        apps.extend(at_host.filter(|app| {
            let makes_up_row = !is_written && app.begins_at(target);
            let is_meant = app.url == *target || makes_up_row;
            app.is_removed && is_meant
        }));
        self.keep_other_rows(&apps, false);
        for app in &apps {
            if app.is_removed {
                self.values.set(&app.removed_key(), Value::UNSET);
                self.keep_inner_apps(app);
            } else {
                app.store(self.kept_without_row(app, target), self.values);
            }
        }
        if is_written || !apps.is_empty() || !self.old_table.rows.contains(&key) {
            return Ok(());
        }
        if let Some(client) = self.find_client(target) {
            unset(client.name, &client.own, self.values);
        } else if self.new_table().rows.contains(&key) {
            return Err(computed_row_error(target));
        }
        Ok(())
    }

    /// The values that an app keeps when a row is removed that comes from it.
    ///
    /// It keeps those that the same command sets, and beside a written rule, those that the node's file names.
    fn kept_without_row(&self, app: &AppAtHost, row: &Target) -> OwnAccess {
        let is_written = self.old_values.contains(&ValueKey::Rule(row.clone()));
        app.access.own.select(|aspect| {
            let is_entered = self.intent.entered.sets(&aspect.member().of(&app.name));
            let is_kept_by_file = is_written && self.intent.is_in_file(&app.name, aspect);
            is_entered || is_kept_by_file
        })
    }

    /// Before OIDC clients lose their values at one host, stores their rows for the sign-in and for other hosts.
    ///
    /// `adds_sign_in` includes a sign-in that has no row yet. Returns whether it stored any row.
    fn keep_other_rows(&mut self, apps: &[&AppAtHost], adds_sign_in: bool) -> bool {
        let table = self.old_table;
        let mut rows = Vec::new();
        for app in apps.iter().filter(|app| !app.is_removed) {
            if let Some(client) = table.app(&app.name).filter(|app| app.is_client()) {
                rows.extend(list_rows_elsewhere(client, &app.url.scope, table));
                rows.extend(find_sign_in_row(client, adds_sign_in, table));
            }
        }
        rows.retain(|row| !self.intent.names_rule(&row.target));
        let has_rows = !rows.is_empty();
        for row in rows {
            self.values.insert_rule(row.target, row.policy);
        }
        has_rows
    }

    /// The client whose sign-in this is, if it has values of its own and the change does not remove it.
    fn find_client<'t>(&self, target: &'t Target) -> Option<Client<'t>> {
        let RuleScope::App(name) = &target.scope else {
            return None;
        };
        let own = self.old_table.app(name)?.access.for_sign_in();
        let stays = self.values.contains(&Collection::Apps.of(name));
        (stays && !own.is_empty()).then_some(Client { name, own })
    }

    /// Lets a file's rule for the URL of an app replace the values that the file does not give that app.
    ///
    /// If the wiki got `staff` from a command, and a file now reserves its host for `ops`, the wiki loses `staff`.
    pub(super) fn yield_to_rules(&mut self) {
        for (target, rule) in self.intent.entered.rules() {
            if rule.inherits {
                continue;
            }
            for app in self.old_table.source_apps(target) {
                self.yield_to_rule(app, rule);
            }
            if let Some(Client { name, own }) = self.find_client(target) {
                let kept = self.kept_beside_rule(name, &own, rule);
                unset(name, &own.without(&kept), self.values);
            }
        }
    }

    fn yield_to_rule(&mut self, app: &AppAtHost, rule: &Policy) {
        if app.is_removed {
            // `--replace` has dropped it, and storing it would bring it back
            if self.intent.kind != EditKind::Replace {
                app.store(conditions_beyond(rule, &app.access.own), self.values);
            }
            return;
        }
        let groups = Member::AppGroups.of(&app.name);
        let loses_groups = self.values.contains(&groups) && !self.intent.file.contains(&groups);
        if loses_groups {
            self.keep_other_rows(&[app], false);
        }
        let kept = self.kept_beside_rule(&app.name, &app.access.own, rule);
        app.store(kept, self.values);
    }

    /// The values of an app that a file's rule does not replace: those in the file, and conditions that it lacks.
    fn kept_beside_rule(&self, name: &str, own: &OwnAccess, rule: &Policy) -> OwnAccess {
        let mut kept = own.select(|aspect| self.intent.is_in_file(name, aspect));
        kept.merge(conditions_beyond(rule, own));
        kept
    }

    /// Gives a new rule for a page only the conditions that it names, unless those of its app come with it.
    ///
    /// Scripts rely on that: a rule for `/api` admits tokens although the app requires MFA.
    pub(super) fn exempt_pages(&mut self) {
        if self.intent.keeps_conditions {
            return;
        }
        for (page, rule) in self.intent.entered.rules() {
            if rule.is_plain() && self.values.policy_at(page) == Some(rule) {
                self.exempt_page(page, rule);
            }
        }
    }

    fn exempt_page(&mut self, page: &Target, rule: &Policy) {
        let around = self.old_table.apps_around(page);
        let Some(owner) = around.first() else {
            return;
        };
        // a file that only repeats a rule adds no exemption to it
        let repeated = self
            .old_values
            .policy_at(page)
            .filter(|old| !self.intent.is_command() && old.plain() == *rule);
        let mut rule = with_exemptions(page, rule, self.old_table);
        rule.exempt.retain(|aspect| {
            let mut apps = around.iter();
            let source = apps
                .find(|app| app.access.own.has(*aspect))
                .unwrap_or(owner);
            let key = aspect.member().of(&source.name);
            let still_applies =
                self.values.contains(&key) || self.values.contains(&source.removed_key());
            let comes_with_rule = self.intent.source().contains(&key);
            still_applies
                && !comes_with_rule
                && repeated.is_none_or(|old| old.exempt.contains(aspect))
        });
        if !rule.exempt.is_empty() && repeated.is_none() {
            let names: Vec<_> = rule.exempt.iter().map(|aspect| aspect.name()).collect();
            self.notes.push(format!(
                "{page} is exempt from these conditions of the app {}: {}\n  \
                 hint: to apply them, name them in this rule, as with --factor 2",
                owner.name,
                names.join(", ")
            ));
        }
        self.values.insert_rule(page.clone(), rule);
    }
}

/// The values of an app after an edit of a row that comes from it.
fn edit_app(
    app: &AppAtHost,
    row: Rule<'_>,
    changes: &OwnAccess,
    destination: Destination,
) -> OwnAccess {
    if destination == Destination::Sources {
        let mut own = app.access.own.clone();
        own.merge(changes.clone());
        own
    } else if row.policy.is_public() {
        // the conditions of a public app still protect its other pages
        app.access.own.conditions()
    } else {
        OwnAccess::default()
    }
}

/// The rows for the pages of a client on all its hosts but one.
fn list_rows_elsewhere(client: &AppConfig, except: &RuleScope, table: &Table) -> Vec<AccessRule> {
    let scopes = client.scopes().into_iter().filter(|scope| scope != except);
    let mut rows = table.rows.rules_of(scopes);
    rows.retain(|row| table.is_page_of(&row.target, &client.name));
    rows
}

/// The row `app:NAME`. If the table has none, `adds_missing` builds it from the values in effect.
fn find_sign_in_row(client: &AppConfig, adds_missing: bool, table: &Table) -> Option<AccessRule> {
    let target = Target::from(RuleScope::of_app(&client.name)?);
    let policy = match table.rows.policy_at(&target) {
        Some(row) => row.clone(),
        None if adds_missing => table.access_of(client).apply_to(&Policy::clients_only()),
        None => return None,
    };
    Some(AccessRule { target, policy })
}

/// The conditions of an app that a rule does not name.
fn conditions_beyond(rule: &Policy, own: &OwnAccess) -> OwnAccess {
    own.conditions()
        .restricting()
        .missing_from(&OwnAccess::named_by(rule))
}

fn computed_row_error(target: &Target) -> Error {
    let message = format!(
        "the rule for {target} is computed from other rules and apps\nhint: `sojourn settings check` names them; \
         change these, or replace this rule with `sojourn settings allow`"
    );
    Error::Invalid {
        field: "",
        message: message.into(),
    }
}

/// A rule with these changes. If it inherits, it remembers values such as `factor = 1` in `exempt`.
pub(super) fn edit_rule(rule: &Policy, changes: &OwnAccess) -> Policy {
    let mut rule = changes.apply_to(rule);
    rule.exempt.retain(|aspect| !changes.has(*aspect));
    if rule.inherits {
        rule.exempt.extend(changes.emptied().aspects());
    }
    rule
}

/// The rule for a page, exempt from each condition of its app that would change it.
pub(super) fn with_exemptions(page: &Target, rule: &Policy, table: &Table) -> Policy {
    let mut exempted = rule.clone();
    if !page.is_whole_scope() && !rule.inherits {
        let mut conditions = OwnAccess::default();
        for app in table.apps_around(page).into_iter().rev() {
            conditions.merge(app.access.own.conditions());
        }
        for aspect in conditions.aspects() {
            if tighten(rule, &conditions.only(aspect)) != *rule {
                exempted.exempt.insert(aspect);
            }
        }
    }
    exempted
}
