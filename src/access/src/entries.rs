//! Entries: the apps and rules of the settings, each at the targets that it covers.
//!
//! An app covers its URL, and with `whole_host` its host. An OIDC client covers its sign-in, `app:NAME`. Without an
//! upstream, it covers the hosts of its callbacks instead of its URL, but only those that no other app is on.
//!
//! An app and the rule for exactly its target are one entry. If they disagree, they stay two, which must both allow a
//! request.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use sojourn_base::config::{
    AccessRule, AppConfig, Policy, RuleOptions, RuleScope, SettingValues, Target, WholeHost,
};

use super::entry::Entry;
use super::{AccessRules, AccessTarget, OTHER_METHOD, Ruling, common_networks};

/// The apps and rules at one moment.
#[derive(Debug, Default)]
pub struct AccessEntries {
    /// Sorted by name.
    pub apps: Vec<AppConfig>,
    pub rules: Arc<AccessRules>,
    /// By the names of the apps.
    targets: BTreeMap<String, Vec<Target>>,
}

impl AccessEntries {
    pub fn of(values: &SettingValues) -> Self {
        Self::new(&values.to_rules(), values.to_apps())
    }

    /// The entries that these settings would have after `sojourn app open` for all apps.
    pub fn of_reopened(values: &SettingValues) -> Self {
        let mut apps = values.to_apps();
        for app in &mut apps {
            app.is_closed = false;
        }
        Self::new(&values.to_rules(), apps)
    }

    pub fn new(rules: &[AccessRule], mut apps: Vec<AppConfig>) -> Self {
        apps.sort_by(|one, other| one.name.cmp(&other.name));
        let targets = list_targets(&apps);
        let mut entries = Self {
            rules: Arc::new(list_entries(rules, &apps, &targets).into_iter().collect()),
            apps,
            targets,
        };
        if entries.apps.iter().any(|app| app.is_closed) {
            entries.rules = Arc::new(entries.close_apps());
        }
        entries
    }

    fn close_apps(&self) -> AccessRules {
        let is_closed = |name: &str| self.app(name).is_some_and(|app| app.is_closed);
        let close = |entry: &Entry| {
            let mut entry = entry.clone();
            if self.owners(entry.target()).into_iter().any(is_closed) {
                entry.close();
            }
            entry
        };
        self.rules.entries().map(close).collect()
    }

    pub fn app(&self, name: &str) -> Option<&AppConfig> {
        let at = self
            .apps
            .binary_search_by(|app| app.name.as_str().cmp(name));
        self.apps.get(at.ok()?)
    }

    /// All entries, sorted by their targets.
    pub fn list(&self) -> Vec<&Entry> {
        let mut entries: Vec<&Entry> = self.rules.entries().collect();
        entries.sort_by_key(|entry| (entry.target(), &entry.app));
        entries
    }

    /// The target and the policy of each entry, sorted.
    pub fn to_rules(&self) -> Vec<AccessRule> {
        let entries = self.list().into_iter();
        entries.map(|entry| entry.rule.clone()).collect()
    }

    /// The targets that an app covers. The first is where people enter it: its sign-in, or else its URL.
    pub fn targets_of(&self, name: &str) -> &[Target] {
        self.targets.get(name).map_or(&[], Vec::as_slice)
    }

    /// The entries with exactly this target. There are several if apps differ only in their port.
    pub fn at(&self, target: &Target) -> Vec<&Entry> {
        let mut entries = self.around(target);
        entries.retain(|entry| {
            let own = entry.target();
            own.scope == target.scope
                && own.path.eq_ignore_ascii_case(&target.path)
                && own.methods == target.methods
        });
        entries
    }

    /// The entries that cover all of a target, including those with exactly that target.
    pub fn around(&self, target: &Target) -> Vec<&Entry> {
        if let RuleScope::App(name) = &target.scope {
            return self.rules.sign_in_entries(name).iter().collect();
        }
        let host = target.scope.to_string();
        let entries = self
            .rules
            .list_around(&host, &target.path, None)
            .into_iter();
        entries
            .filter(|entry| entry.target().includes(target))
            .collect()
    }

    /// The innermost app that covers all of a target. There are several if apps differ only in their port.
    pub fn owners(&self, target: &Target) -> Vec<&str> {
        let mut entries = self.around(target);
        entries.retain(|entry| entry.app.is_some());
        let innermost = entries.iter().map(|entry| entry.depth().path).max();
        entries.retain(|entry| Some(entry.depth().path) == innermost);
        let names = entries.into_iter().filter_map(|entry| entry.app.as_deref());
        names.collect()
    }

    /// The entries of an app and of its rules. Those of inner apps are not among them.
    pub fn pages_of(&self, name: &str) -> Vec<&Entry> {
        let targets = self.targets_of(name);
        let scopes: BTreeSet<&RuleScope> = targets.iter().map(|target| &target.scope).collect();
        let mut pages = Vec::new();
        for scope in scopes {
            match scope {
                RuleScope::App(name) => pages.extend(self.rules.sign_in_entries(name)),
                RuleScope::Host(host) | RuleScope::Subdomains(host) => {
                    let at_host = self.rules.entries_for(host);
                    // hundreds of apps can share a host, and finding the owners of a rule takes much longer
                    pages.extend(at_host.filter(|entry| {
                        let page = entry.target();
                        page.scope == *scope && targets.iter().any(|own| own.includes(page))
                    }));
                }
            }
        }
        pages.retain(|entry| match &entry.app {
            Some(app) => app == name,
            None => self.owners(entry.target()).contains(&name),
        });
        pages.sort_by_key(|entry| entry.target());
        pages
    }

    /// The ruling for a target itself, and not for the entries inside it. For several methods, all must pass.
    pub fn rule_on_target(&self, target: &Target) -> Ruling<'_> {
        if let RuleScope::App(name) = &target.scope {
            return self.rules.rule_on_sign_in(name);
        }
        let host = target.scope.to_string();
        let other = target.methods.is_empty().then_some(OTHER_METHOD);
        let methods = target.methods.iter().map(String::as_str).chain(other);
        let probes = methods.map(|method| AccessTarget::probe(&host, &target.path, method));
        probes.map(|probe| self.rules.rule_on(&probe)).collect()
    }

    /// The ruling for who may enter an app: sign in to an OIDC client, or else open its URL. `None` if it has neither.
    pub fn rule_on_app(&self, name: &str) -> Option<Ruling<'_>> {
        let mut entrance = self.targets_of(name).first()?.clone();
        if !matches!(entrance.scope, RuleScope::App(_)) {
            entrance.methods = vec!["GET".to_owned()];
        }
        Some(self.rule_on_target(&entrance))
    }
}

/// The host and the path in the URL of an app.
pub fn target_of_url(app: &AppConfig) -> Option<Target> {
    parse_page(&app.url)
}

/// The host and the path of a web URL. If no rule could name that path, only the host.
pub fn parse_page(url: &str) -> Option<Target> {
    let page = AccessTarget::of_url(url).ok()?;
    let path = page.path().unwrap_or_default();
    let target = Target::parse(&format!("{}{path}", page.host()));
    let target = target.or_else(|_| Target::parse(page.host())).ok()?;
    matches!(target.scope, RuleScope::Host(_)).then_some(target)
}

/// The target with its path in lower case. Targets that differ only in that cover the same requests.
pub(crate) fn fold_case(target: &Target) -> Target {
    Target {
        path: target.path.to_ascii_lowercase(),
        ..target.clone()
    }
}

/// The stored rule for the path of a target, in any letter case, and for one of its methods.
pub(crate) fn find_rule_at(values: &SettingValues, target: &Target) -> Option<AccessRule> {
    let mut above = values.rules_above(&target.scope, &target.path).into_iter();
    let (target, policy) = above.find(|(other, _)| other.competes_with(target))?;
    Some(AccessRule {
        target: target.clone(),
        policy: policy.clone(),
    })
}

/// Whether the entries for its URL protect an app. An OIDC client without an upstream is protected by its sign-in.
pub fn is_behind_proxy(app: &AppConfig) -> bool {
    !app.has_callbacks() || app.route.is_some()
}

/// The pages of an app's callbacks and of its URL. Those of an OIDC client on the user's own device say nothing.
pub fn list_web_pages(app: &AppConfig) -> Vec<Target> {
    let urls = app.connection.callbacks.iter().chain([&app.url]);
    let pages = urls.filter_map(|url| parse_page(url));
    pages
        .filter(|page| !app.is_client() || !page.scope.is_loopback())
        .collect()
}

/// The targets that each app covers, by its name.
fn list_targets(apps: &[AppConfig]) -> BTreeMap<String, Vec<Target>> {
    let mut apps_by_host: BTreeMap<RuleScope, BTreeSet<&str>> = BTreeMap::new();
    for app in apps {
        for page in list_web_pages(app) {
            apps_by_host
                .entry(page.scope)
                .or_default()
                .insert(&app.name);
        }
    }
    let is_alone = |scope: &RuleScope| apps_by_host.get(scope).is_some_and(|apps| apps.len() == 1);
    let mut by_name = BTreeMap::new();
    for app in apps {
        let mut targets = Vec::new();
        if app.is_client() {
            targets.push(RuleScope::App(app.name.clone()).into());
        }
        if app.is_client() && app.route.is_none() {
            let hosts = list_web_pages(app).into_iter().map(|page| page.scope);
            let hosts: BTreeSet<RuleScope> = hosts.filter(is_alone).collect();
            targets.extend(hosts.into_iter().map(Target::from));
        } else if let Some(url) = target_of_url(app) {
            let has_host = app.whole_host == WholeHost::Yes && !app.is_client();
            let host = (has_host && !url.is_whole_scope()).then(|| url.scope.clone().into());
            targets.push(url);
            targets.extend(host);
        }
        by_name.insert(app.name.clone(), targets);
    }
    by_name
}

fn list_entries(
    rules: &[AccessRule],
    apps: &[AppConfig],
    targets: &BTreeMap<String, Vec<Target>>,
) -> Vec<Entry> {
    let by_target: BTreeMap<Target, &AccessRule> = rules
        .iter()
        .map(|rule| (fold_case(&rule.target), rule))
        .collect();
    let mut joined = BTreeSet::new();
    let mut apart = BTreeSet::new();
    let mut entries = Vec::new();
    for app in apps {
        for target in &targets[&app.name] {
            let own = own_policy(app, target);
            let policy = match by_target.get(&fold_case(target)) {
                Some(rule) if let Some(policy) = join(app, &own, &rule.policy) => {
                    joined.insert(&rule.target);
                    policy
                }
                Some(rule) => {
                    apart.insert(&rule.target);
                    close_without_groups(app, own)
                }
                None => close_without_groups(app, own),
            };
            let target = target.clone();
            let mut entry = Entry::from(AccessRule { target, policy });
            entry.app = Some(app.name.clone());
            if matches!(entry.target().scope, RuleScope::App(_)) {
                entry.callbacks = list_web_pages(app);
            }
            entries.push(entry);
        }
    }
    let is_own_entry =
        |rule: &&AccessRule| !joined.contains(&rule.target) || apart.contains(&rule.target);
    entries.extend(rules.iter().filter(is_own_entry).cloned().map(Entry::from));
    entries
}

/// What an app's own settings say about one of its targets. Without `groups`, it has every approved user.
fn own_policy(app: &AppConfig, target: &Target) -> Policy {
    let is_sign_in = matches!(target.scope, RuleScope::App(_));
    let access = if is_sign_in {
        app.access.for_sign_in()
    } else {
        app.access.clone()
    };
    let policy = access.apply_to(&Policy::everyone());
    if policy.is_clients_only() {
        // a value is invalid
        return Policy::closed();
    }
    let dropped = access.conditions().emptied();
    Policy {
        exempt: dropped
            .aspects()
            .chain(app.exempt.conditions.clone())
            .collect(),
        exempts_paths: app.exempt.paths && !is_sign_in && target.is_whole_scope(),
        ..policy
    }
}

fn close_without_groups(app: &AppConfig, own: Policy) -> Policy {
    if app.wanted.is_some() {
        return own;
    }
    let closed = own.to_closed();
    own.with_permits_of(closed)
}

/// The one policy of an app and of the rule for exactly its target. `None` if they disagree.
fn join(app: &AppConfig, own: &Policy, rule: &Policy) -> Option<Policy> {
    let [of_app, of_rule] = [own, rule].map(Policy::options);
    let agrees_on_people = if rule.is_public() {
        // an OIDC client guards its pages by its sign-in
        app.is_client() || app.wanted.is_none() && !of_app.has_conditions()
    } else {
        app.wanted.is_none() || own.people() == rule.people()
    };
    if own.is_closed() || !agrees_on_people {
        return None;
    }
    let networks = if of_app.networks.is_empty() || of_rule.networks.is_empty() {
        unite(of_app.networks, of_rule.networks)
    } else {
        let common = common_networks(&of_app.networks, &of_rule.networks);
        Some(common).filter(|common| !common.is_empty())?
    };
    let options = RuleOptions {
        demand: of_app.demand.and(of_rule.demand),
        networks,
        public_networks: unite(of_app.public_networks, of_rule.public_networks),
        keys: of_app.keys || of_rule.keys,
        passes: of_app.passes || of_rule.passes,
        agents: of_app.agents || of_rule.agents,
        device_tokens: of_app.device_tokens || of_rule.device_tokens,
        clients: unite(of_app.clients, of_rule.clients),
    };
    Some(Policy {
        signs: own.signs || rule.signs,
        exempt: own.exempt.union(&rule.exempt).copied().collect(),
        exempts_paths: own.exempts_paths || rule.exempts_paths,
        ..rule.clone().with_options(&options)
    })
}

fn unite<Item: Ord>(one: Vec<Item>, other: Vec<Item>) -> Vec<Item> {
    let all: BTreeSet<Item> = one.into_iter().chain(other).collect();
    all.into_iter().collect()
}
