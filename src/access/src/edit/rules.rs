//! Rules: when an admin edits or removes a rule, changes the apps and stored rules that the rule is computed from.
//!
//! Admins see the rows of the computed table. The row `wiki.example.com` may exist only because the app `wiki` has
//! groups, so an edit of that row must change `apps.wiki.groups`.

use sojourn_base::config::{
    AccessRule, AppConfig, Aspect, Collection, Member, OwnAccess, Policy, RuleScope, Setting,
    Target, Value, ValueKey,
};
use sojourn_base::error::{Error, Result};

use super::{Edit, EditKind, give, unset};
use crate::table::rows::{Rule, people_of, tighten};
use crate::table::{AppAtHost, Table};

/// An OIDC client with the groups and conditions set on it, from which its sign-in rule `app:NAME` is computed.
struct Client<'a> {
    name: &'a str,
    own: OwnAccess,
}

/// Where to store an admin's edit of a computed rule: in the apps that the rule comes from, or in a stored rule.
#[derive(Clone, Copy, PartialEq)]
enum Destination {
    /// In the apps that the rule is computed from, and in the stored rule for the same target if there is one.
    Sources,
    /// In a stored rule, because the edit makes the target public or closes it to all users, which no app can express.
    RuleWithoutGroups,
    /// In a stored rule, because the edit is for one host, and an OIDC client's groups would apply everywhere.
    RuleForOneHost,
}

impl Edit<'_> {
    /// Applies each rule that a command sets or removes to the apps and stored rules that the rule is computed from.
    ///
    /// If the rule `wiki.example.com` comes from the app `wiki`, new groups for that rule become the app's groups. A
    /// stored rule alone would have no effect, because an app's values override the rule for its host.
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

    /// Whether a form has submitted this rule with the groups that it already had, so the admin did not edit them.
    fn repeats_groups(&self, row: Rule<'_>) -> bool {
        let old_row = self.old_table.rows.policy_at(row.target);
        self.intent.repeats_groups && old_row.is_some_and(|old| old.people() == row.policy.people())
    }

    /// Whether the first rule for a host needs `inherit`, so that wildcard rules still apply to the host's apps.
    ///
    /// Without `inherit`, a new rule for `wiki.example.com` would override `*.example.com/admin` for the wiki.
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

    /// The values that the admin means to set by submitting the rule `row`, without the options that were only copied.
    ///
    /// These are the groups, the options typed as flags, and any option that differs from the rule in effect before.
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

    /// Stores as a rule the part of an admin's edit that cannot go into the `apps` that `row` is computed from.
    ///
    /// An example is `send_groups`, which apps do not have. If no such part remains, no rule is stored for the target.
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

    /// Finishes removing the rule for `target`, by removing the app settings that the rule is computed from.
    ///
    /// `settings unset access.wiki.example.com` thus also removes `apps.wiki.groups`. The command has already removed
    /// the stored rule, if there was one. Fails for a rule that is only derived from other targets, such as a wildcard.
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

    /// The groups and options that `app` keeps when an admin removes the rule `row`, which is computed from the app.
    ///
    /// The app keeps what the same command sets. If a stored rule existed for `row`, the app also keeps what the node's
    /// configuration file sets.
    fn kept_without_row(&self, app: &AppAtHost, row: &Target) -> OwnAccess {
        let is_written = self.old_values.contains(&ValueKey::Rule(row.clone()));
        app.access.own.select(|aspect| {
            let is_entered = self.intent.entered.sets(&aspect.member().of(&app.name));
            let is_kept_by_file = is_written && self.intent.is_in_file(&app.name, aspect);
            is_entered || is_kept_by_file
        })
    }

    /// Stores the computed rules for the sign-in and the other hosts of each OIDC client among `apps`.
    ///
    /// So a client with callbacks on `a.example.com` and `b.example.com` stays protected at `b` when an edit for `a`
    /// clears its groups. With `adds_sign_in`, the rule `app:NAME` is stored even if the table had none. Returns
    /// whether any rule was stored.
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

    /// The OIDC client that a target such as `app:grafana` names.
    ///
    /// `None` for a host, for a client that sets no groups or conditions, and for a client that the change removes.
    fn find_client<'t>(&self, target: &'t Target) -> Option<Client<'t>> {
        let RuleScope::App(name) = &target.scope else {
            return None;
        };
        let own = self.old_table.app(name)?.access.for_sign_in();
        let stays = self.values.contains(&Collection::Apps.of(name));
        (stays && !own.is_empty()).then_some(Client { name, own })
    }

    /// Lets a file's rule for an app's URL win over the app's settings that are not in the file, by removing those.
    ///
    /// If the wiki got `staff` from a command, and a file now reserves the wiki's host for `ops`, the wiki loses
    /// `staff`. Conditions that the rule does not name, such as MFA, stay.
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

    /// The part of an app's settings (`own`) that stays when a file has a `rule` for the app's URL or sign-in.
    ///
    /// The app keeps what the file also sets for the app, and the conditions, such as MFA, that the rule does not name.
    fn kept_beside_rule(&self, name: &str, own: &OwnAccess, rule: &Policy) -> OwnAccess {
        let mut kept = own.select(|aspect| self.intent.is_in_file(name, aspect));
        kept.merge(conditions_beyond(rule, own));
        kept
    }

    /// Exempts each new rule for a page from the conditions of the page's app that the rule does not name itself.
    ///
    /// Scripts rely on that: a rule for `/api` admits tokens although the app requires MFA. There is no exemption from
    /// a condition that the same command or file also sets on the app.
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

/// The groups and options that `app` should store after an admin edits `row`, a rule that is computed from the app.
///
/// If the `destination` is the app, these are its old values plus `changes`. If a stored rule takes over, the app keeps
/// nothing, except that a public rule leaves the app its conditions.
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

/// The computed rules for the pages that an OIDC client covers, on all hosts of the client other than `except`.
fn list_rows_elsewhere(client: &AppConfig, except: &RuleScope, table: &Table) -> Vec<AccessRule> {
    let scopes = client.scopes().into_iter().filter(|scope| scope != except);
    let mut rows = table.rows.rules_of(scopes);
    rows.retain(|row| table.is_page_of(&row.target, &client.name));
    rows
}

/// The computed rule `app:NAME`, which decides who may sign in to an OIDC client.
///
/// If the table has no such rule, `adds_missing` builds one from the groups and conditions in effect for the client.
fn find_sign_in_row(client: &AppConfig, adds_missing: bool, table: &Table) -> Option<AccessRule> {
    let target = Target::from(RuleScope::of_app(&client.name)?);
    let policy = match table.rows.policy_at(&target) {
        Some(row) => row.clone(),
        None if adds_missing => table.access_of(client).apply_to(&Policy::clients_only()),
        None => return None,
    };
    Some(AccessRule { target, policy })
}

/// The conditions that an app sets (`own`) and `rule` does not mention, such as MFA if the rule has only groups.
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

/// A copy of `rule` with the groups and options in `changes` applied.
///
/// A rule with `inherit` records a value that turns something off, such as `factor = 1`, as `exempt = ["factor"]`.
/// Otherwise the rule would inherit MFA again.
pub(super) fn edit_rule(rule: &Policy, changes: &OwnAccess) -> Policy {
    let mut rule = changes.apply_to(rule);
    rule.exempt.retain(|aspect| !changes.has(*aspect));
    if rule.inherits {
        rule.exempt.extend(changes.emptied().aspects());
    }
    rule
}

/// A copy of the `rule` for `page`, exempt from each condition that the apps around the page would add.
///
/// If the wiki requires MFA and the rule for `/api` does not, the copy has `exempt = ["factor"]`. A rule for a whole
/// host, or with `inherit`, is returned unchanged.
pub fn with_exemptions(page: &Target, rule: &Policy, table: &Table) -> Policy {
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
