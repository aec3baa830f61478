//! App rules: turns the rules in which format 10 stored an app's access into the app's own settings.
//!
//! Format 10 stored the wiki's groups as a rule for `wiki.example.com`; later formats store `apps.wiki.groups`. A step
//! is kept only if the computed table stays the same. A rule that cannot be adopted stays stored, and so does one that
//! the leader's file has. `impact` refuses a later revocation that such a rule would outlast.

use std::collections::BTreeSet;

use sojourn_access::edit::{give, with_exemptions};
use sojourn_access::table::rows::policy_for;
use sojourn_access::table::{AppAtHost, Table};
use sojourn_base::config::{
    AppConfig, Aspect, Member, OwnAccess, RuleScope, SettingValues, Target, Value, ValueKey,
    WholeHost,
};
use sojourn_base::error::{Error, Result};
use sojourn_identity::Identity;
use sojourn_identity::settings::StoredAccess;
use sojourn_raft::RaftLog;

pub(super) async fn run(identity: &Identity, _log: &RaftLog) -> Result<()> {
    // up to format 14, the records of dropped apps have missed revocations
    skip_if_refused(identity.settings_store.narrow_leftovers().await)?;
    skip_if_refused(identity.settings.restate_access(adopt).await)
}

/// A refusal would recur for ever, and the stored rules work as they are.
fn skip_if_refused(written: Result<()>) -> Result<()> {
    match written {
        Err(error @ (Error::Invalid { .. } | Error::Conflict(_))) => {
            tracing::warn!(%error, "cannot convert the access rules of apps, so they stay as they are");
            Ok(())
        }
        written => written,
    }
}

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
    /// The groups and options in effect for the app, which the migration must preserve.
    access: OwnAccess,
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
    old_table: &'a Table,
    old_rules: &'a BTreeSet<Target>,
    file: &'a SettingValues,
}

/// The settings after migrating apps' rules of format 10 into app settings.
///
/// The rule `wiki.example.com` with `groups = ["staff"]`, for example, becomes `apps.wiki.groups`. Access stays the
/// same.
fn adopt(stored: &StoredAccess<'_>) -> SettingValues {
    let mut values = stored.values.clone();
    // an inner app may adopt its rules only once the app around it has, and a repeated run must find nothing left
    for _ in &stored.table.apps {
        let mut old_rules = stored.old_rules.clone();
        old_rules.retain(|target| values.policy_at(target).is_some());
        let adopted = adopt_once(&StoredAccess {
            values: &values,
            table: &Table::of(&values),
            old_rules,
            file: stored.file,
        });
        if adopted == values {
            break;
        }
        values = adopted;
    }
    values
}

fn adopt_once(stored: &StoredAccess<'_>) -> SettingValues {
    let adoption = Adoption {
        old_table: stored.table,
        old_rules: &stored.old_rules,
        file: stored.file,
    };
    let mut values = stored.values.clone();
    let apps = stored.table.apps.iter();
    let mut waiting: Vec<_> = apps
        .filter_map(|app| adoption.find_candidate(app))
        .collect();
    if waiting.is_empty() {
        return values;
    }
    let hosts = waiting
        .iter()
        .flat_map(|candidate| candidate.app.scopes())
        .collect();
    for reach in [Reach::HostAndPath, Reach::Host, Reach::Path, Reach::Nothing] {
        waiting = adoption.adopt_where_possible(waiting, reach, &mut values);
    }
    adoption.drop_copies(values, &hosts)
}

impl<'a> Adoption<'a> {
    fn may_remove(&self, target: &Target) -> bool {
        self.old_rules.contains(target) && self.file.policy_at(target).is_none()
    }

    fn find_candidate(&self, app: &'a AppConfig) -> Option<Candidate<'a>> {
        let rules = self.list_old_rules(app);
        if app.wanted.is_some() || rules.is_empty() {
            return None;
        }
        let access = self.access_in_effect(app);
        access
            .has(Aspect::Groups)
            .then_some(Candidate { app, rules, access })
    }

    /// Whether the file gives `app` groups. Unlike those of a command, these are also the default for a shared host.
    fn has_groups_in_file(&self, app: &AppConfig) -> bool {
        self.file.contains(&Member::AppGroups.of(&app.name))
    }

    /// Whether the rule for the whole host of `at_host` protects only that app, so that the app may adopt that rule.
    fn has_host(&self, at_host: &AppAtHost) -> bool {
        !self.old_table.is_shared(&at_host.url.scope)
    }

    /// The rules in which format 10 may have stored an app's access: for its sign-in, its hosts and its path.
    ///
    /// Rules that the file names are left out, because the migration must not remove them.
    fn list_old_rules(&self, app: &AppConfig) -> Vec<Target> {
        let mut rules = vec![Target::from(RuleScope::App(app.name.clone()))];
        for at_host in self.old_table.hosts_of(&app.name) {
            let has_pages = !at_host.access.is_client;
            let covers_host_by_file = has_pages && self.has_groups_in_file(app);
            if self.has_host(at_host) || covers_host_by_file {
                rules.push(at_host.url.scope.clone().into());
            }
            if has_pages && !at_host.url.is_whole_scope() {
                rules.push(at_host.url.clone());
            }
        }
        rules.retain(|rule| self.may_remove(rule));
        rules
    }

    /// The groups and options that protect `app`, which the migration stores in the app.
    ///
    /// They are read at the host or path that the app will cover, or at the sign-in of an OIDC client without pages.
    fn access_in_effect(&self, app: &AppConfig) -> OwnAccess {
        let table = self.old_table;
        let place = table.hosts_of(&app.name).into_iter().find_map(|at_host| {
            let scope = &at_host.url.scope;
            if self.has_host(at_host) && !scope.is_loopback() {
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
    /// All apps are tried together, because a cluster may have thousands of apps, and each attempt computes tables.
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
        let without_options = Table::of(&attempt.values);
        if reach == Reach::Nothing {
            attempt.values = values.clone();
        }
        for candidate in candidates {
            let inherited = without_options.access_at_place(candidate.app);
            adopt_options(candidate, &inherited, reach, &mut attempt.values);
            if reach != Reach::Nothing {
                self.keep_whole_host(candidate, &mut attempt.values);
            }
        }
        self.exempt_pages(candidates, &mut attempt.values);
        let changed_rows = list_differences(&self.old_table.rows, &Table::of(&attempt.values).rows);
        attempt
            .failed_scopes
            .extend(changed_rows.into_iter().map(|row| row.scope));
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
        if !self.has_groups_in_file(app)
            && self.old_table.shares_a_host(app)
            && !app.has_callbacks()
        {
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
        let table = Table::of(values);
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

    /// Removes the old rules for paths on `hosts` that are redundant, because the table computes the same rule anyway.
    ///
    /// An example is a rule for `wiki.example.com/admin` that format 10 copied from `*.example.com/admin`.
    fn drop_copies(&self, values: SettingValues, hosts: &BTreeSet<RuleScope>) -> SettingValues {
        let mut copies = values.rules_of(hosts.iter().cloned());
        copies.retain(|rule| !rule.target.is_whole_scope() && self.may_remove(&rule.target));
        while !copies.is_empty() {
            let mut trial = values.clone();
            for copy in &copies {
                trial.set(&ValueKey::Rule(copy.target.clone()), Value::UNSET);
            }
            let differing = list_differences(&self.old_table.rows, &Table::of(&trial).rows);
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
    values: &mut SettingValues,
) {
    let mut own = candidate.access.options().conflicting_with(inherited);
    if reach == Reach::Nothing {
        own = own.conditions().restricting();
    }
    give(&candidate.app.name, &own, values);
}

fn list_differences(one: &SettingValues, other: &SettingValues) -> BTreeSet<Target> {
    let targets = one.rules().chain(other.rules()).map(|(target, _)| target);
    targets
        .filter(|target| one.policy_at(target) != other.policy_at(target))
        .cloned()
        .collect()
}

#[cfg(test)]
mod tests;
