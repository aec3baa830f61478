//! Adoption: the rules that format 10 stored for an app become its own values.
//!
//! It happens when the groups of the app are set, or when a file names those in effect. Each step is kept only
//! if the table stays the same. A rule that cannot be adopted stays below the app's values.

use std::collections::BTreeSet;

use sojourn_base::config::{
    AppConfig, Aspect, Member, OwnAccess, Setting, SettingValues, Site, Target, Value, ValueKey,
};
use sojourn_store::state::format;

use super::keep::find_stricter;
use super::rules::with_exemptions;
use super::{EditKind, Intent, give};
use crate::table::Table;
use crate::table::rows::{list_within, policy_for};

/// Which rules an attempt removes.
#[derive(Clone, Copy, PartialEq)]
enum Reach {
    HostAndPath,
    Host,
    Path,
    /// The app gets only the conditions, so that `--replace` keeps them.
    Nothing,
}

struct Candidate<'a> {
    app: &'a AppConfig,
    /// The old rules for its hosts, its path and its sign-in.
    rules: Vec<Target>,
    /// The values in effect.
    access: OwnAccess,
    /// Whether the change sets its groups, and whether to other ones.
    is_named: bool,
    is_changed: bool,
}

struct Adoption<'a> {
    intent: &'a Intent,
    table: &'a Table,
}

/// The values after adoption; `None` if there is nothing to adopt.
pub(super) fn adopt(
    before: &SettingValues,
    table: &Table,
    intent: &Intent,
) -> Option<SettingValues> {
    if intent.old_rules.is_empty()
        || matches!(intent.kind, EditKind::UndoLast | EditKind::UndoEarlier)
    {
        return None;
    }
    let adoption = Adoption { intent, table };
    let mut waiting: Vec<Candidate<'_>> = table
        .apps
        .iter()
        .filter_map(|app| adoption.find_candidate(app))
        .collect();
    waiting.first()?;
    let sites = waiting.iter().flat_map(|it| it.app.sites()).collect();
    let mut values = before.clone();
    for reach in [Reach::HostAndPath, Reach::Host, Reach::Path, Reach::Nothing] {
        // all at once, because a file may have thousands of apps
        let mut trying = std::mem::take(&mut waiting);
        while !trying.is_empty() {
            let (trial, failed) = adoption.attempt(&values, &trying, reach);
            if failed.is_empty() {
                values = trial;
                break;
            }
            let has_failed =
                |it: &mut Candidate<'_>| sites_of(it.app).any(|site| failed.contains(&site));
            let count = waiting.len();
            waiting.extend(trying.extract_if(.., has_failed));
            if waiting.len() == count {
                waiting.append(&mut trying);
            }
        }
    }
    Some(adoption.drop_copies(values, &sites))
}

fn sites_of(app: &AppConfig) -> impl Iterator<Item = Site> {
    app.sites().into_iter().chain(Site::of_app(&app.name))
}

impl<'a> Adoption<'a> {
    fn may_remove(&self, target: &Target) -> bool {
        self.intent.old_rules.contains(target)
            && self.intent.file.policy_at(target).is_none()
            && self.intent.entered.policy_at(target).is_none()
    }

    fn find_candidate(&self, app: &'a AppConfig) -> Option<Candidate<'a>> {
        let Self { intent, table } = self;
        let key = Member::AppGroups.of(&app.name);
        let is_file = intent.kind != EditKind::Command;
        let is_named = intent.entered.sets(&key);
        // before format 11 nothing adopted is stored, but the app must be told apart from what the file changes
        let matters = intent.format >= format::OWN_ACCESS
            || intent.entered.rules().next().is_some()
            || intent.entered.of_setting(Setting::Apps).next().is_some();
        let is_due = is_file && matters && app.wanted.is_none();
        let groups = if is_named {
            intent.entered.plain(&key)
        } else {
            intent.file.plain(&key).filter(|_| is_due)
        }?;
        let mut rules = vec![Target::from(Site::App(app.name.clone()))];
        let mut place = None;
        for tenant in table.tenancies(&app.name) {
            let host = Target::from(tenant.url.site.clone());
            let is_alone = !table.is_shared(&host.site);
            // an app with groups has chosen its place
            let has_host = is_alone && (app.wanted.is_none() || tenant.has_whole_host());
            if has_host || is_file && !tenant.claim.is_client {
                rules.push(host.clone());
            }
            rules.extend(
                Some(tenant.url.clone()).filter(|it| *it != host && !tenant.claim.is_client),
            );
            place = place.or(if has_host && !host.site.is_loopback() {
                Some(host)
            } else {
                tenant.place.clone()
            });
        }
        rules.retain(|it| self.may_remove(it));
        rules.first()?;
        let access = place.map_or_else(
            || table.access_of(app),
            |it| OwnAccess::of(&policy_for(&it, &table.rows)),
        );
        let is_changed = access.0.get(&Aspect::Groups)? != groups;
        (is_named || !is_changed).then_some(Candidate {
            app,
            rules,
            access,
            is_named,
            is_changed,
        })
    }

    /// Returns the values with these apps adopted, and the sites at which that fails.
    fn attempt(
        &self,
        values: &SettingValues,
        candidates: &[Candidate<'_>],
        reach: Reach,
    ) -> (SettingValues, BTreeSet<Site>) {
        let mut trial = values.clone();
        let mut failed = BTreeSet::new();
        for Candidate {
            app, rules, access, ..
        } in candidates
        {
            let is_removed = |it: &&Target| match reach {
                Reach::HostAndPath | Reach::Nothing => true,
                Reach::Host => it.is_whole_site(),
                Reach::Path => !it.is_whole_site() || matches!(it.site, Site::App(_)),
            };
            for rule in rules.iter().filter(is_removed) {
                trial.set(&ValueKey::Rule(rule.clone()), Value::UNSET);
            }
            if !rules.iter().any(|it| is_removed(&it)) {
                failed.extend(sites_of(app));
            }
            let is_shared = app.sites().iter().any(|it| self.table.is_shared(it));
            if self.intent.kind == EditKind::Command
                && is_shared
                && app.wanted.is_none()
                && !app.has_callbacks()
            {
                trial.set(&Member::AppWholeHost.of(&app.name), false);
            }
            give(&app.name, &access.without(&access.options()), &mut trial);
        }
        let bare = self.intent.table(&trial);
        if reach == Reach::Nothing {
            trial = values.clone();
        }
        for Candidate {
            app,
            access,
            is_named,
            rules,
            ..
        } in candidates
        {
            let inherited = bare.access_at_place(app);
            let mut own = access
                .options()
                .without(&inherited)
                .select(|it, _| inherited.has(it));
            // a copy that misses a condition stays for `status` to name
            if !is_named
                && (reach == Reach::Nothing || !find_stricter(&inherited, access).is_empty())
            {
                failed.extend(sites_of(app));
            }
            if reach == Reach::Nothing {
                own = own.conditions().select(Aspect::restricts);
            }
            give(&app.name, &own, &mut trial);
            let keeps_host = |it: &Target| {
                it.is_whole_site()
                    && self.table.tenants(&it.site).len() == 1
                    && trial.policy_at(it).is_some()
            };
            if rules.iter().any(keeps_host)
                && app.sites().iter().all(|it| !self.table.is_shared(it))
            {
                trial.set(&Member::AppWholeHost.of(&app.name), true);
            }
        }
        let adopted = self.intent.table(&trial);
        for rule in trial.rules_of(candidates.iter().flat_map(|it| it.app.sites())) {
            if self.table.rows.policy_at(&rule.target) == Some(&rule.policy) {
                let policy = with_exemptions(&rule.target, &rule.policy, &adopted);
                trial.insert_rule(rule.target, policy);
            }
        }
        let before = self.intent.table(values).rows;
        let after = self.intent.table(&trial).rows;
        let changed = candidates.iter().filter(|it| it.is_changed);
        let changed: BTreeSet<&Target> = changed.flat_map(|it| &it.rules).collect();
        for row in list_differences(&before, &after) {
            // a row that repeats its host only refuses `%2F`, and must not keep the earlier groups in
            let is_repeated = changed.contains(&row)
                && !row.is_whole_site()
                && list_within(&row, &before) == list_within(&row, &after);
            if !is_repeated {
                failed.insert(row.site);
            }
        }
        (trial, failed)
    }

    /// Removes the rules for pages that the table computes anyway.
    fn drop_copies(&self, values: SettingValues, sites: &BTreeSet<Site>) -> SettingValues {
        let wanted = self.intent.table(&values).rows;
        let mut copies = values.rules_of(sites.iter().cloned());
        copies.retain(|it| !it.target.is_whole_site() && self.may_remove(&it.target));
        while !copies.is_empty() {
            let mut trial = values.clone();
            for copy in &copies {
                trial.set(&ValueKey::Rule(copy.target.clone()), Value::UNSET);
            }
            let differing = list_differences(&wanted, &self.intent.table(&trial).rows);
            if differing.is_empty() {
                return trial;
            }
            if copies
                .extract_if(.., |it| differing.contains(&it.target))
                .count()
                == 0
            {
                break;
            }
        }
        values
    }
}

fn list_differences(one: &SettingValues, other: &SettingValues) -> BTreeSet<Target> {
    let targets = one.rules().chain(other.rules()).map(|it| it.0);
    targets
        .filter(|it| one.policy_at(it) != other.policy_at(it))
        .cloned()
        .collect()
}
