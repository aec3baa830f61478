//! Adoption: migrates an app's access from the rules of storage format 10 into the app's settings.
//!
//! Format 10 stored the wiki's groups as a rule for `wiki.example.com`; later formats store `apps.wiki.groups`. An app
//! adopts its old rules when a change sets the app's groups, or when a file names the groups already in effect. A step
//! is kept only if the computed table stays the same. A rule that cannot be adopted stays stored.

use std::collections::BTreeSet;

use serde_json::Value as Json;
use sojourn_base::config::{
    AppConfig, Aspect, Member, OwnAccess, RuleScope, Setting, SettingValues, Target, Value,
    ValueKey, WholeHost,
};
use sojourn_store::state::format;

use super::preserve_access::find_stricter;
use super::rules::with_exemptions;
use super::{EditKind, Intent, give};
use crate::table::rows::{list_within, policy_for};
use crate::table::{AppAtHost, Table};

/// Which of an app's old rules one migration attempt replaces with app settings: for its host, its path, or both.
#[derive(Clone, Copy, PartialEq)]
enum Reach {
    HostAndPath,
    Host,
    Path,
    /// No rule is removed. The app only gets a copy of the conditions, such as MFA, so that `--replace` keeps them.
    Nothing,
}

impl Reach {
    /// Whether a migration attempt with this reach removes `rule`, to see what the app would inherit without the rule.
    ///
    /// `Nothing` removes all old rules for that comparison, and restores them afterwards.
    fn includes(self, rule: &Target) -> bool {
        match self {
            Self::HostAndPath | Self::Nothing => true,
            Self::Host => rule.is_whole_scope(),
            Self::Path => !rule.is_whole_scope() || matches!(rule.scope, RuleScope::App(_)),
        }
    }
}

/// An app whose access is still stored as rules of format 10, which may be migrated into the app's settings.
struct Candidate<'a> {
    app: &'a AppConfig,
    /// The old rules that the migration may remove: those for the app's hosts, its path and its sign-in `app:NAME`.
    rules: Vec<Target>,
    /// The groups and options in effect for the app before the change, which the migration must preserve.
    access: OwnAccess,
    /// Whether the admin's change sets the app's groups.
    enters_groups: bool,
    /// Whether the change gives the app other groups than those in effect now.
    changes_groups: bool,
}

impl Candidate<'_> {
    /// The scopes whose rules can affect the app: each of its hosts, and its sign-in `app:NAME`.
    fn scopes(&self) -> impl Iterator<Item = RuleScope> {
        self.app
            .scopes()
            .into_iter()
            .chain(RuleScope::of_app(&self.app.name))
    }
}

/// The result of a trial migration: the settings after some apps have replaced their old rules with app settings.
struct Attempt {
    values: SettingValues,
    /// The hosts and sign-ins where the trial failed, as by changing access. The trial is kept only if this is empty.
    failed_scopes: BTreeSet<RuleScope>,
}

struct Adoption<'a> {
    intent: &'a Intent,
    old_table: &'a Table,
}

/// The settings after migrating apps' rules of format 10 into app settings; `None` if there is nothing to migrate.
///
/// The rule `wiki.example.com` with `groups = ["staff"]`, for example, becomes `apps.wiki.groups`. Access stays the
/// same.
pub(super) fn adopt(
    old_values: &SettingValues,
    old_table: &Table,
    intent: &Intent,
) -> Option<SettingValues> {
    let is_undo = matches!(intent.kind, EditKind::UndoLast | EditKind::UndoEarlier);
    if intent.old_rules.is_empty() || is_undo {
        return None;
    }
    let adoption = Adoption { intent, old_table };
    let mut waiting: Vec<_> = old_table
        .apps
        .iter()
        .filter_map(|app| adoption.find_candidate(app))
        .collect();
    if waiting.is_empty() {
        return None;
    }
    let hosts = waiting
        .iter()
        .flat_map(|candidate| candidate.app.scopes())
        .collect();
    let mut values = old_values.clone();
    for reach in [Reach::HostAndPath, Reach::Host, Reach::Path, Reach::Nothing] {
        waiting = adoption.adopt_where_possible(waiting, reach, &mut values);
    }
    Some(adoption.drop_copies(values, &hosts))
}

impl<'a> Adoption<'a> {
    fn may_remove(&self, target: &Target) -> bool {
        self.intent.old_rules.contains(target)
            && self.intent.file.policy_at(target).is_none()
            && self.intent.entered.policy_at(target).is_none()
    }

    fn find_candidate(&self, app: &'a AppConfig) -> Option<Candidate<'a>> {
        let key = Member::AppGroups.of(&app.name);
        let enters_groups = self.intent.entered.sets(&key);
        let groups = if enters_groups {
            self.intent.entered.plain(&key)?
        } else {
            self.unstored_groups_in_file(app)?
        };
        let rules = self.list_old_rules(app);
        if rules.is_empty() {
            return None;
        }
        let access = self.access_in_effect(app);
        let changes_groups = access.get(Aspect::Groups)?.to_json() != *groups;
        (enters_groups || !changes_groups).then_some(Candidate {
            app,
            rules,
            access,
            enters_groups,
            changes_groups,
        })
    }

    /// The groups that the file being applied gives `app`, if the cluster does not store any groups in that app yet.
    fn unstored_groups_in_file(&self, app: &AppConfig) -> Option<&'a Json> {
        let intent = self.intent;
        // before format 11 nothing adopted is stored, but the app must be told apart from what the file changes
        let has_effect = intent.format >= format::OWN_ACCESS
            || intent.entered.rules().next().is_some()
            || intent.entered.of_setting(Setting::Apps).next().is_some();
        if intent.is_command() || !has_effect || app.wanted.is_some() {
            return None;
        }
        intent.file.plain(&Member::AppGroups.of(&app.name))
    }

    /// Whether the rule for the whole host of `at_host` protects only `app`, so that the app may adopt that rule.
    ///
    /// The app must be alone on the host, and must either cover the whole host or have no groups yet.
    fn has_host(&self, app: &AppConfig, at_host: &AppAtHost) -> bool {
        // an app that already has groups adopts the host's rule only if it covers the whole host
        let wants_host = app.wanted.is_none() || at_host.has_whole_host();
        wants_host && !self.old_table.is_shared(&at_host.url.scope)
    }

    /// The rules in which format 10 may have stored an app's access: for its sign-in, its hosts and its path.
    ///
    /// Rules that the file or the change names are left out, because the migration must not remove them.
    fn list_old_rules(&self, app: &AppConfig) -> Vec<Target> {
        let mut rules = vec![Target::from(RuleScope::App(app.name.clone()))];
        for at_host in self.old_table.hosts_of(&app.name) {
            let has_pages = !at_host.access.is_client;
            let covers_host_by_file = has_pages && !self.intent.is_command();
            if self.has_host(app, at_host) || covers_host_by_file {
                rules.push(at_host.url.scope.clone().into());
            }
            if has_pages && !at_host.url.is_whole_scope() {
                rules.push(at_host.url.clone());
            }
        }
        rules.retain(|rule| self.may_remove(rule));
        rules
    }

    /// The groups and options that protect `app` before the change, which the migration stores in the app.
    ///
    /// They are read at the host or path that the app will cover, or at the sign-in of an OIDC client without pages.
    fn access_in_effect(&self, app: &AppConfig) -> OwnAccess {
        let table = self.old_table;
        let place = table.hosts_of(&app.name).into_iter().find_map(|at_host| {
            let scope = &at_host.url.scope;
            if self.has_host(app, at_host) && !scope.is_loopback() {
                Some(scope.clone().into())
            } else {
                at_host.place.clone()
            }
        });
        match place {
            Some(place) => OwnAccess::of(&policy_for(&place, &table.rows)),
            None => table.access_of(app),
        }
    }

    /// Migrates the old rules of as many `candidates` as possible in `values`, and returns the apps that failed.
    ///
    /// All apps are tried together, because a file may have thousands of apps, and each attempt computes tables.
    fn adopt_where_possible(
        &self,
        mut candidates: Vec<Candidate<'a>>,
        reach: Reach,
        values: &mut SettingValues,
    ) -> Vec<Candidate<'a>> {
        let mut postponed = Vec::new();
        while !candidates.is_empty() {
            let attempt = self.attempt(values, &candidates, reach);
            if attempt.failed_scopes.is_empty() {
                *values = attempt.values;
                break;
            }
            let (failed, others): (Vec<_>, Vec<_>) =
                candidates.into_iter().partition(|candidate| {
                    candidate
                        .scopes()
                        .any(|scope| attempt.failed_scopes.contains(&scope))
                });
            if failed.is_empty() {
                // any of them may be the cause
                postponed.extend(others);
                break;
            }
            postponed.extend(failed);
            candidates = others;
        }
        postponed
    }

    fn attempt(
        &self,
        values: &SettingValues,
        candidates: &[Candidate<'_>],
        reach: Reach,
    ) -> Attempt {
        let mut attempt = Attempt {
            values: values.clone(),
            failed_scopes: BTreeSet::new(),
        };
        for candidate in candidates {
            self.adopt_groups(candidate, reach, &mut attempt);
        }
        let without_options = self.intent.table(&attempt.values);
        if reach == Reach::Nothing {
            attempt.values = values.clone();
        }
        for candidate in candidates {
            let inherited = without_options.access_at_place(candidate.app);
            adopt_options(candidate, &inherited, reach, &mut attempt);
            self.keep_whole_host(candidate, &mut attempt.values);
        }
        self.exempt_pages(candidates, &mut attempt.values);
        let changed_scopes = self.list_changed_scopes(values, &attempt.values, candidates);
        attempt.failed_scopes.extend(changed_scopes);
        attempt
    }

    /// In a trial migration, removes the app's old rules that `reach` selects, and stores their groups in the app.
    fn adopt_groups(&self, candidate: &Candidate<'_>, reach: Reach, attempt: &mut Attempt) {
        let Candidate { app, rules, .. } = candidate;
        if !rules.iter().any(|rule| reach.includes(rule)) {
            attempt.failed_scopes.extend(candidate.scopes());
        }
        let values = &mut attempt.values;
        for rule in rules.iter().filter(|rule| reach.includes(rule)) {
            values.set(&ValueKey::Rule(rule.clone()), Value::UNSET);
        }
        let gets_first_groups = self.intent.is_command() && app.wanted.is_none();
        if gets_first_groups && self.old_table.shares_a_host(app) && !app.has_callbacks() {
            values.set(&Member::AppWholeHost.of(&app.name), WholeHost::No);
        }
        give(&app.name, &candidate.access.only(Aspect::Groups), values);
    }

    /// Stores `whole_host = true` for a migrated app that is alone on its host, if the host's old rule stays stored.
    ///
    /// That rule would otherwise confine an app at `example.com/wiki` to `/wiki`.
    fn keep_whole_host(&self, candidate: &Candidate<'_>, values: &mut SettingValues) {
        let keeps_host_rule = candidate.rules.iter().any(|rule| {
            rule.is_whole_scope()
                && self.old_table.apps_at(&rule.scope).len() == 1
                && values.policy_at(rule).is_some()
        });
        if keeps_host_rule && !self.old_table.shares_a_host(candidate.app) {
            values.set(
                &Member::AppWholeHost.of(&candidate.app.name),
                WholeHost::Yes,
            );
        }
    }

    /// Exempts the existing rules for pages from the conditions that the migration has stored in their apps.
    ///
    /// If the old rule for `wiki.example.com` required MFA and the rule for `/api` did not, `/api` still needs none.
    fn exempt_pages(&self, candidates: &[Candidate<'_>], values: &mut SettingValues) {
        let table = self.intent.table(values);
        let hosts = candidates
            .iter()
            .flat_map(|candidate| candidate.app.scopes());
        for rule in values.rules_of(hosts) {
            if self.old_table.rows.policy_at(&rule.target) == Some(&rule.policy) {
                let policy = with_exemptions(&rule.target, &rule.policy, &table);
                values.insert_rule(rule.target, policy);
            }
        }
    }

    /// The hosts, wildcards and sign-ins whose computed rules differ before and after a trial migration.
    fn list_changed_scopes(
        &self,
        old_values: &SettingValues,
        new_values: &SettingValues,
        candidates: &[Candidate<'_>],
    ) -> Vec<RuleScope> {
        let old_rows = self.intent.table(old_values).rows;
        let new_rows = self.intent.table(new_values).rows;
        let outdated: BTreeSet<&Target> = candidates
            .iter()
            .filter(|candidate| candidate.changes_groups)
            .flat_map(|candidate| &candidate.rules)
            .collect();
        let mut scopes = Vec::new();
        for row in list_differences(&old_rows, &new_rows) {
            // a row that repeats its host only refuses `%2F`, and must not keep the earlier groups in
            let repeats_host = outdated.contains(&row)
                && !row.is_whole_scope()
                && list_within(&row, &old_rows) == list_within(&row, &new_rows);
            if !repeats_host {
                scopes.push(row.scope);
            }
        }
        scopes
    }

    /// Removes the old rules for paths on `hosts` that are redundant, because the table computes the same rule anyway.
    ///
    /// An example is a rule for `wiki.example.com/admin` that format 10 copied from `*.example.com/admin`.
    fn drop_copies(&self, values: SettingValues, hosts: &BTreeSet<RuleScope>) -> SettingValues {
        let wanted = self.intent.table(&values).rows;
        let mut copies = values.rules_of(hosts.iter().cloned());
        copies.retain(|rule| !rule.target.is_whole_scope() && self.may_remove(&rule.target));
        while !copies.is_empty() {
            let mut trial = values.clone();
            for copy in &copies {
                trial.set(&ValueKey::Rule(copy.target.clone()), Value::UNSET);
            }
            let differing = list_differences(&wanted, &self.intent.table(&trial).rows);
            if differing.is_empty() {
                return trial;
            }
            let tried = copies.len();
            copies.retain(|rule| !differing.contains(&rule.target));
            if copies.len() == tried {
                break;
            }
        }
        values
    }
}

/// In a trial migration, stores in the app the options in effect, such as MFA, that differ from the `inherited` ones.
fn adopt_options(
    candidate: &Candidate<'_>,
    inherited: &OwnAccess,
    reach: Reach,
    attempt: &mut Attempt,
) {
    // an old rule that lacks an inherited condition stays stored, so that `sojourn status` reports it
    let misses_condition = !find_stricter(inherited, &candidate.access).is_empty();
    let needs_entered_groups = reach == Reach::Nothing || misses_condition;
    if needs_entered_groups && !candidate.enters_groups {
        attempt.failed_scopes.extend(candidate.scopes());
    }
    let mut own = candidate.access.options().conflicting_with(inherited);
    if reach == Reach::Nothing {
        own = own.conditions().restricting();
    }
    give(&candidate.app.name, &own, &mut attempt.values);
}

fn list_differences(one: &SettingValues, other: &SettingValues) -> BTreeSet<Target> {
    let targets = one.rules().chain(other.rules()).map(|(target, _)| target);
    targets
        .filter(|target| one.policy_at(target) != other.policy_at(target))
        .cloned()
        .collect()
}
