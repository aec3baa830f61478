//! Plan: the entries that decide as the old table does.
//!
//! It visits each page that the rules can tell apart, from the outside in. Apps and written rules keep their entry, with
//! their own conditions. Any other page gets one only if the entries around it would decide differently.

use std::collections::{BTreeMap, BTreeSet};

use sojourn_access::entries::list_web_pages;
use sojourn_access::{
    AccessEntries, AccessRules, AccessTarget, Audience, Entry, OTHER_METHOD, Ruling,
};
use sojourn_base::config::{
    AccessRule, AppConfig, Aspect, Condition, Policy, RuleScope, Setting, SettingValues, Target,
    ValueKey,
};

use super::old_access::{OldAccess, find_at, list_methods};
use super::policies::{are_equivalent, combine, exceeds, intersect, with_conditions};
use super::table::rows::{is_named, list_covering};

/// What an earlier plan has left more open than it was.
#[derive(Default)]
pub struct Gaps {
    /// Each gets an entry. Only the targets matter.
    pub pages: SettingValues,
    /// All their entries close.
    pub scopes: BTreeSet<RuleScope>,
}

/// The conditions of an entry, and those that it drops.
#[derive(Default)]
struct Conditions {
    own: Vec<Condition>,
    exempt: BTreeSet<Aspect>,
}

pub struct Planner<'a> {
    old: &'a OldAccess,
    gaps: &'a Gaps,
    /// The apps at each of their targets, whose path is in lower case.
    apps: BTreeMap<Target, Vec<&'a AppConfig>>,
    /// The targets of the apps, by their scope.
    app_targets: BTreeMap<&'a RuleScope, Vec<&'a Target>>,
    /// The hosts and wildcards in `web.redirect_domains`.
    returns: BTreeSet<RuleScope>,
    /// Each as a rule, also those of apps.
    entries: SettingValues,
}

impl<'a> Planner<'a> {
    /// `apps` says which targets each app will have.
    pub fn new(old: &'a OldAccess, apps: &'a AccessEntries, gaps: &'a Gaps) -> Self {
        let mut planner = Self {
            old,
            gaps,
            apps: BTreeMap::new(),
            app_targets: BTreeMap::new(),
            returns: list_return_scopes(&old.written),
            entries: SettingValues::default(),
        };
        for app in &apps.apps {
            for target in apps.targets_of(&app.name) {
                planner.apps.entry(fold(target)).or_default().push(app);
                let in_scope = planner.app_targets.entry(&target.scope).or_default();
                in_scope.push(target);
            }
        }
        planner
    }

    /// All entries as rules, also those of apps.
    pub fn plan(mut self) -> SettingValues {
        for scope in self.list_scopes() {
            for path in self.list_paths(&scope) {
                let page = Target {
                    path,
                    ..scope.clone().into()
                };
                if let Some(policy) = self.plan_entry(&page) {
                    self.entries.insert_rule(page.clone(), policy);
                }
                self.plan_methods(&page);
            }
        }
        self.entries
    }

    /// Each comes after its wildcards. Sign-ins come last, because the conditions at their callbacks apply.
    fn list_scopes(&self) -> Vec<RuleScope> {
        let table = &self.old.table;
        let rules = table.rows.rules().chain(self.old.written.rules());
        let mut scopes: BTreeSet<&RuleScope> = rules.map(|(target, _)| &target.scope).collect();
        scopes.extend(table.hosts.keys().chain(&self.returns));
        scopes.extend(self.app_targets.keys().copied());
        let mut scopes: Vec<RuleScope> = scopes.into_iter().cloned().collect();
        scopes.sort_by_cached_key(|scope| (is_sign_in(scope), scope.wildcards().count()));
        scopes
    }

    /// The paths that apply to a scope, the outer ones first. Of several spellings, the nearest one is kept.
    fn list_paths(&self, scope: &RuleScope) -> Vec<String> {
        let table = &self.old.table;
        let mut named: Vec<&Target> = self.app_targets.get(scope).cloned().unwrap_or_default();
        for outer in scope.with_wildcards() {
            for rules in [&self.old.written, &table.rows, &self.gaps.pages] {
                named.extend(rules.rules_at(outer.clone()).map(|(target, _)| target));
            }
        }
        named.extend(table.apps_at(scope).iter().map(|app| &app.url));
        let mut paths = BTreeMap::from([(String::new(), String::new())]);
        for target in named {
            let spelling = paths.entry(target.path.to_ascii_lowercase());
            spelling.or_insert_with(|| target.path.clone());
        }
        paths.into_values().collect()
    }

    /// Methods with the same policy share a rule, unless they were written apart.
    fn plan_methods(&mut self, page: &Target) {
        let old = self.old;
        let mut planned: Vec<(Option<&Target>, AccessRule)> = Vec::new();
        let all_rules = [&old.written, &old.table.rows, &self.gaps.pages];
        for method in list_methods(page, &all_rules) {
            let target = Target {
                methods: vec![method.clone()],
                ..page.clone()
            };
            let Some(policy) = self.plan_entry(&target) else {
                continue;
            };
            let written = find_at(&target, &old.written).map(|rule| rule.target);
            let mut earlier = planned.iter_mut();
            match earlier.find(|(source, rule)| *source == written && rule.policy == policy) {
                Some((_, rule)) => rule.target.methods.push(method),
                None => planned.push((written, AccessRule { target, policy })),
            }
        }
        for (_, rule) in planned {
            self.entries.insert_rule(rule.target, rule.policy);
        }
    }

    /// `None` if the page needs no entry.
    fn plan_entry(&self, page: &Target) -> Option<Policy> {
        let around = self.list_around(page);
        let wanted = self.find_wanted(page, !around.is_empty());
        let written = find_at(page, &self.old.written).map(|rule| rule.policy);
        let exempts_paths = !wanted.is_closed() && self.hides_paths(page);
        let signs = self.must_sign(page, written);
        let is_needed = written.is_some()
            || exempts_paths
            || signs
            || self.apps.contains_key(&fold(page))
            || find_at(page, &self.gaps.pages).is_some()
            || self.has_lost_path(page, &around);
        if !is_needed && self.decides_alike(page, &around, &wanted) {
            return None;
        }
        let mut conditions = self.list_written_conditions(page, written);
        let is_nobody = Audience::from(&wanted) == Audience::nobody();
        let policy = if wanted.is_public() || is_nobody && written == Some(&wanted) {
            wanted
        } else if is_nobody {
            wanted.to_closed()
        } else {
            let inherited = self.list_inherited(page, around);
            conditions = choose_conditions(&wanted, &conditions, &inherited);
            with_conditions(&wanted, conditions.own)
        };
        Some(Policy {
            send_groups: written.and_then(|rule| rule.send_groups.clone()),
            signs,
            exempt: conditions.exempt,
            exempts_paths,
            ..policy
        })
    }

    /// Whom the page is to admit. `is_covered` says whether any entry is around it.
    fn find_wanted(&self, page: &Target, is_covered: bool) -> Policy {
        let OldAccess { table, written, .. } = self.old;
        let admitted = intersect(&self.old.list_policies(page));
        let stays_known = is_covered
            || is_sign_in(&page.scope)
            || is_named(&page.scope, &table.rows)
            || self.returns.contains(&page.scope)
            || self.apps.contains_key(&fold(page));
        let is_closed =
            self.gaps.scopes.contains(&page.scope) || table.is_left_behind(page, written);
        if is_closed || !stays_known {
            return admitted.to_closed();
        }
        admitted
    }

    /// Whether the row for a whole host hid its wildcards' rules for paths, so that the host accepted `%2F`.
    fn hides_paths(&self, page: &Target) -> bool {
        let rows = &self.old.table.rows;
        let is_whole_host = matches!(page.scope, RuleScope::Host(_)) && page.is_whole_scope();
        if !is_whole_host || rows.policy_at(page).is_none() {
            return false;
        }
        let has_paths = |scope: RuleScope| {
            rows.rules_at(scope)
                .any(|(target, _)| !target.path.is_empty())
        };
        let mut of_apps = self.app_targets.get(&page.scope).into_iter().flatten();
        of_apps.all(|target| target.path.is_empty())
            && !has_paths(page.scope.clone())
            && page.scope.wildcards().any(has_paths)
    }

    /// Whether the host got a signed identity, and would not without `sign` in its rule.
    fn must_sign(&self, page: &Target, written: Option<&Policy>) -> bool {
        let row = self.old.table.rows.policy_at(page);
        if !page.is_whole_scope() || !row.is_some_and(|row| row.signs) {
            return false;
        }
        let targets = self.app_targets.get(&page.scope).into_iter().flatten();
        let mut apps = targets
            .filter_map(|target| self.apps.get(&fold(target)))
            .flatten();
        written.is_some_and(|rule| rule.signs)
            || !apps.any(|app| app.access.apply_to(&Policy::everyone()).signs)
    }

    /// Whether no entry has the path of the page's row. Such a row restricted other spellings, and refused `%2F`.
    fn has_lost_path(&self, page: &Target, around: &[Entry]) -> bool {
        let has_path = |entry: &Entry| entry.target().path.len() == page.path.len();
        !page.path.is_empty()
            && find_at(page, &self.old.table.rows).is_some()
            && !around.iter().any(has_path)
    }

    fn decides_alike(&self, page: &Target, around: &[Entry], wanted: &Policy) -> bool {
        let is_at_host = |entry: &Entry| entry.target().scope == page.scope;
        let has_app = self.app_targets.contains_key(&page.scope);
        let audience = if has_app && !around.iter().any(is_at_host) {
            Audience::nobody()
        } else {
            let rules: AccessRules = around.iter().cloned().collect();
            rule_on(&rules, page).audience()
        };
        !exceeds(&audience, wanted) && !Audience::from(wanted).exceeds(&audience)
    }

    /// The planned entries that cover a page, or the callbacks of a sign-in.
    fn list_around(&self, page: &Target) -> Vec<Entry> {
        let mut covering = BTreeMap::new();
        for page in self.list_callbacks(page).iter().chain([page]) {
            let rules = list_covering(page, &self.entries).into_iter();
            covering.extend(rules.map(|rule| (rule.target, rule.policy)));
        }
        let rules = covering.into_iter();
        rules
            .map(|(target, policy)| self.to_entry(target, policy.clone()))
            .collect()
    }

    fn list_callbacks(&self, page: &Target) -> Vec<Target> {
        let apps = self.apps.get(page).filter(|_| is_sign_in(&page.scope));
        let apps = apps.into_iter().flatten();
        apps.flat_map(|app| list_web_pages(app)).collect()
    }

    fn to_entry(&self, target: &Target, policy: Policy) -> Entry {
        let target = fold(target);
        let app = self.apps.get(&target).and_then(|apps| apps.first());
        let app = app.map(|app| app.name.clone());
        let callbacks = self.list_callbacks(&target);
        let mut entry = Entry::from(AccessRule { target, policy });
        entry.app = app;
        entry.callbacks = callbacks;
        entry
    }

    /// The conditions that an entry for the page would get from those around it.
    fn list_inherited(&self, page: &Target, mut around: Vec<Entry>) -> Vec<Condition> {
        around.push(self.to_entry(page, Policy::everyone()));
        let rules: AccessRules = around.into_iter().collect();
        let ruling = rule_on(&rules, page);
        let inherited = ruling.inherited_conditions();
        inherited.map(|found| found.condition.clone()).collect()
    }

    /// What the rule and the apps at exactly this page say.
    fn list_written_conditions(&self, page: &Target, written: Option<&Policy>) -> Conditions {
        let mut conditions = Conditions::default();
        if let Some(rule) = written {
            conditions.own = rule.options().conditions();
            conditions.exempt.clone_from(&rule.exempt);
        }
        for app in self.apps.get(&fold(page)).into_iter().flatten() {
            let set = app.access.conditions();
            let options = set.apply_to(&Policy::everyone()).options();
            conditions.own.extend(options.conditions());
            conditions.exempt.extend(set.emptied().aspects());
        }
        conditions.exempt.retain(|aspect| aspect.is_condition());
        conditions
    }
}

/// What an entry must say, so that it has the conditions of `wanted` together with the `inherited` ones.
///
/// It keeps what was `written` if that is enough, and is exempt only if nothing else is.
fn choose_conditions(wanted: &Policy, written: &Conditions, inherited: &[Condition]) -> Conditions {
    let goals = wanted.options().conditions();
    let mut chosen = Conditions::default();
    for aspect in [Aspect::Factor, Aspect::MaxAge, Aspect::Networks] {
        let select = |conditions: &[Condition]| {
            combine(conditions.iter().filter(|one| one.aspect() == aspect))
        };
        let goal = select(&goals);
        // machines have no factors
        let is_moot = wanted.is_clients_only() && aspect != Aspect::Networks;
        let around = select(inherited).filter(|_| !is_moot);
        let suffices = |(own, is_exempt): &(Option<Condition>, bool)| {
            let applying = around.iter().filter(|_| !is_exempt);
            are_equivalent(combine(own.iter().chain(applying)).as_ref(), goal.as_ref())
        };
        let choices = [
            (select(&written.own), written.exempt.contains(&aspect)),
            (None, false),
            (goal.clone(), false),
        ];
        let choice = choices.into_iter().find(suffices);
        let (own, is_exempt) = choice.unwrap_or((goal, true));
        chosen.own.extend(own);
        chosen.exempt.extend(is_exempt.then_some(aspect));
    }
    chosen
}

/// The paths of `rules` are in lower case.
fn rule_on<'r>(rules: &'r AccessRules, page: &Target) -> Ruling<'r> {
    if let RuleScope::App(name) = &page.scope {
        return rules.rule_on_sign_in(name);
    }
    let host = page.scope.to_string();
    let path = page.path.to_ascii_lowercase();
    let method = page.methods.first().map_or(OTHER_METHOD, String::as_str);
    rules.rule_on(&AccessTarget::probe(&host, &path, method))
}

fn is_sign_in(scope: &RuleScope) -> bool {
    matches!(scope, RuleScope::App(_))
}

fn fold(target: &Target) -> Target {
    Target {
        path: target.path.to_ascii_lowercase(),
        ..target.clone()
    }
}

/// For `.example.com`, the host `example.com` stays open too.
fn list_return_scopes(values: &SettingValues) -> BTreeSet<RuleScope> {
    let patterns = values.texts(&ValueKey::Setting(Setting::WebRedirectDomains));
    let mut hosts = Vec::new();
    for pattern in patterns.unwrap_or_default() {
        match pattern.trim().trim_start_matches('*').strip_prefix('.') {
            Some(domain) => hosts.extend([domain.to_owned(), format!("*.{domain}")]),
            None => hosts.push(pattern.to_owned()),
        }
    }
    let targets = hosts.iter().filter_map(|host| Target::parse(host).ok());
    let scopes = targets.map(|target| target.scope);
    scopes.filter(|scope| !is_sign_in(scope)).collect()
}
