//! A model of who may `GET` a page of `www.example.com` in a browser, written from the manual alone.
//!
//! The steps are those of "How a page is decided" in `docs/reference/access.md`. Paths are canonical.

use super::site::{Access, App, People, Rule, Site};

const NOBODY: People = People::Groups(std::collections::BTreeSet::new());

pub(super) fn decide(site: &Site, path: &str) -> Access {
    let mut rules = Vec::from_iter(site.rules.iter().filter(|rule| covers(rule.path, path)));
    rules.sort_by_key(|rule| (rule.path.len(), !rule.is_wildcard));

    // Step 1: the rules for the whole wildcard and the whole host.
    let mut page = Values::default();
    let mut wildcard = Values::default();
    let mut host_people = None;
    let mut host_needs_mfa = false;
    let mut skips_wildcards = false;
    page.people = site.rules.is_empty().then_some(People::Everyone);
    for rule in rules.iter().filter(|rule| rule.path.is_empty()) {
        page.apply(rule);
        if rule.is_wildcard {
            wildcard.apply(rule);
        } else {
            host_people = rule.people.clone();
            host_needs_mfa = rule.needs_mfa;
            skips_wildcards = !rule.inherits;
        }
    }

    // Step 2: the app's values, or the host's default.
    let sources = app_sources(site, path);
    let whole_host_app = site.apps.iter().find(|app| app.whole_host);
    let default_app = whole_host_app.filter(|_| host_people.is_none());
    let groups_app = sources.groups.or(default_app);
    if let Some(people) = groups_app.and_then(|app| app.people.clone()) {
        host_people = Some(people.clone());
        page.people = Some(people);
        page.people_from = None;
        // the host's rule may have had no effect so far, inside a public wildcard
        page.needs_mfa |= host_needs_mfa;
    }
    let app_mfa = sources.factor.and_then(|app| app.needs_mfa);
    page.needs_mfa = app_mfa.unwrap_or(page.needs_mfa);

    // Step 3: the rules for paths. Those above `path_app` cannot add to its groups.
    let path_app = sources.groups.filter(|app| covers(app.path, path));
    let path_app = path_app.filter(|app| !app.path.is_empty());
    let mut wildcard_restricts = false;
    let mut host_names_mfa = false;
    // in `path_app`, a wildcard's public page does not interrupt the conditions of its other pages
    let mut wildcard_names_mfa = false;
    let mut exemption = None;
    for rule in rules.iter().filter(|rule| !rule.path.is_empty()) {
        let app_below = path_app.filter(|app| is_above(rule.path, app.path));
        let app_people = app_below.and_then(|app| app.people.as_ref());
        let is_public_above_app = is_public(rule) && app_below.is_some();
        let is_overridden = rule.is_wildcard && skips_wildcards;
        // a wildcard's rules inherit from each other, whatever apps a host has
        if rule.is_wildcard {
            wildcard.apply(rule);
        }
        if is_public_above_app || is_overridden {
            continue;
        }
        if rule.is_wildcard {
            let names_groups = matches!(rule.people, Some(People::Groups(_)));
            wildcard_restricts |= names_groups || wildcard.needs_mfa;
            if !is_public(rule) {
                wildcard_names_mfa = needs_mfa_after(rule, wildcard_names_mfa);
            }
            let only_opens = is_public(rule) || !wildcard_restricts;
            if host_people.is_some() && only_opens {
                continue;
            }
            page = wildcard.clone();
            page.needs_mfa |= path_app.is_some() && (host_names_mfa || wildcard_names_mfa);
            if host_people.is_some() && !names_groups {
                page.people = host_people.clone();
            }
            if let Some(People::Groups(app_groups)) = app_people
                && let Some(People::Groups(groups)) = &mut page.people
            {
                groups.retain(|group| app_groups.contains(group));
            }
        } else {
            page.apply(rule);
            skips_wildcards |= !rule.inherits;
            host_names_mfa = needs_mfa_after(rule, host_names_mfa);
            if rule.people.is_some() && !is_closed(rule) {
                page.people = app_people.cloned().or(page.people);
                host_people = page.people.clone();
            }
        }
        exemption = (rule.is_exempt && app_below.is_none()).then_some(rule);
    }

    // Finally, the app's MFA is added again.
    if let Some(app) = sources.factor.filter(|app| app.needs_mfa == Some(true)) {
        // Outside its URL, the app applies as if it were at the host, so no path is above it.
        let app_path = if covers(app.path, path) { app.path } else { "" };
        page.needs_mfa |= !exemption.is_some_and(|rule| may_lift_mfa(rule, app_path));
        let public_rule = page.people_from.filter(|rule| is_public(rule));
        if public_rule.is_some_and(|rule| !may_lift_mfa(rule, app_path)) {
            page.people = Some(People::Everyone);
        }
    }
    Access {
        people: page.people.unwrap_or(NOBODY),
        needs_mfa: page.needs_mfa,
    }
}

/// The result so far. Without `people`, nobody is allowed.
#[derive(Clone, Default)]
struct Values<'a> {
    people: Option<People>,
    people_from: Option<&'a Rule>,
    needs_mfa: bool,
}

impl<'a> Values<'a> {
    fn apply(&mut self, rule: &'a Rule) {
        if rule.people.is_some() {
            self.people = rule.people.clone();
            self.people_from = Some(rule);
        }
        let source = self.people_from;
        let drops_conditions = source.is_some_and(|rule| is_public(rule) || is_closed(rule));
        self.needs_mfa = !drops_conditions && needs_mfa_after(rule, self.needs_mfa);
    }
}

/// The app that sets each value of step 2: the page's own app, or one around it.
#[derive(Default)]
struct Sources<'a> {
    groups: Option<&'a App>,
    factor: Option<&'a App>,
}

fn app_sources<'a>(site: &'a Site, path: &str) -> Sources<'a> {
    let is_below_no_app = !site.apps.iter().any(|app| covers(app.path, path));
    let whole_host_app = site.apps.iter().find(|app| covers_whole_host(site, app));
    if is_below_no_app {
        // Only the app's own values apply here, not those that it inherits from other apps.
        return Sources {
            groups: whole_host_app.filter(|app| app.people.is_some()),
            factor: whole_host_app.filter(|app| app.needs_mfa.is_some()),
        };
    }
    let mut apps = Vec::from_iter(site.apps.iter().filter(|app| covers(app.path, path)));
    apps.sort_by_key(|app| app.path.len());

    let mut sources = Sources::default();
    for app in apps {
        if app.people.is_some() {
            sources.groups = Some(app);
            sources.factor = sources.factor.filter(|outer| !is_exempt(site, app, outer));
        }
        if app.needs_mfa.is_some() {
            sources.factor = Some(app);
        }
    }
    sources
}

fn covers_whole_host(site: &Site, app: &App) -> bool {
    let is_nested = site.apps.iter().any(|outer| is_above(outer.path, app.path));
    let is_confined = app.has_upstream && is_nested;
    app.whole_host && !is_confined
}

/// Whether `inner` lies inside a page that is exempt from the MFA of `outer`.
fn is_exempt(site: &Site, inner: &App, outer: &App) -> bool {
    let host_rules = site.rules.iter().filter(|rule| !rule.is_wildcard);
    let nearest = host_rules
        .filter(|rule| !rule.path.is_empty() && !is_public(rule))
        .filter(|rule| covers(outer.path, rule.path) && is_above(rule.path, inner.path))
        .max_by_key(|rule| rule.path.len());
    outer.needs_mfa == Some(true) && nearest.is_some_and(|rule| rule.is_exempt)
}

fn may_lift_mfa(rule: &Rule, app_path: &str) -> bool {
    let is_whole_wildcard = rule.is_wildcard && rule.path.is_empty();
    !is_whole_wildcard && !is_above(rule.path, app_path)
}

fn needs_mfa_after(rule: &Rule, needed_before: bool) -> bool {
    let inherits_mfa = needed_before && rule.inherits && !rule.is_exempt;
    rule.needs_mfa || inherits_mfa
}

fn is_public(rule: &Rule) -> bool {
    rule.people == Some(People::Public)
}

fn is_closed(rule: &Rule) -> bool {
    rule.people == Some(NOBODY)
}

fn covers(outer: &str, path: &str) -> bool {
    outer == path || is_above(outer, path)
}

/// `/assets` is above `/assets/a.css`, but not above itself or `/assets-old`.
fn is_above(outer: &str, path: &str) -> bool {
    let rest = path.strip_prefix(outer);
    rest.is_some_and(|rest| rest.starts_with('/'))
}
