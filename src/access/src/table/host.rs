//! Host: the rows for one host.
//!
//! Each app gets a view: the rows that the host would have if the app were alone there. The table takes the
//! pages of each app from its view, so that no app sees the conditions of another.

use std::collections::BTreeMap;

use sojourn_base::config::{Aspect, OwnAccess, Policy, SettingValues, Target, Value, ValueKey};

use super::app_at_host::AppAtHost;
use super::ceiling::Ceiling;
use super::enclosing::Enclosing;
use super::rows::{
    Rule, admit, find_rule, is_named, list_within, people_of, policy_for, resolve, set_options,
    start_page, tighten,
};

pub(super) struct Host<'a> {
    /// The target for all its paths and methods.
    pub whole: Target,
    /// Its complete rules, and the rows of its wildcards.
    pub complete: SettingValues,
    /// Its rules with `inherit`, the less specific ones first.
    pub inheriting: Vec<Rule<'a>>,
    /// The settings as admins wrote them.
    pub written: &'a SettingValues,
    pub apps: &'a [AppAtHost],
}

/// The apps whose pages begin at one path.
struct Place<'a> {
    target: &'a Target,
    owners: Vec<&'a AppAtHost>,
}

/// The values from which a view is computed.
struct ViewAccess<'a> {
    /// `None`: the rules decide who passes.
    people: Option<Policy>,
    options: OwnAccess,
    /// The start page.
    url: &'a Target,
    /// Where the upstream of these pages begins, if that is at a path.
    route: Option<&'a Target>,
}

impl Host<'_> {
    /// Starts with the view of the whole host, and lays the pages of each app over it, the outer ones first.
    pub fn compute(&self) -> SettingValues {
        let mut places = self.list_places();
        let owners = places.remove("").map_or_else(Vec::new, |host| host.owners);
        let mut rows = self.view_of(&owners, None);
        for owner in owners.iter().filter(|app| app.access.is_routed_by_path) {
            let view = self.view_of(&owners, Some(*owner));
            replace_pages(&owner.url, &view, &mut rows);
        }
        for place in places.into_values() {
            let view = self.view_of(&place.owners, self.find_routed_app(place.target));
            replace_pages(place.target, &view, &mut rows);
        }
        self.sign_for_paths(&mut rows);
        rows
    }

    /// The places by their paths in lower case, because rules match in any letter case.
    fn list_places(&self) -> BTreeMap<String, Place<'_>> {
        let mut places = BTreeMap::new();
        for app in self.apps {
            if let Some(target) = &app.place {
                let path = target.path.to_ascii_lowercase();
                let place = places.entry(path).or_insert(Place {
                    target,
                    owners: Vec::new(),
                });
                place.owners.push(app);
            }
        }
        places
    }

    /// The app at a path whose upstream serves a place.
    fn find_routed_app(&self, place: &Target) -> Option<&AppAtHost> {
        self.apps
            .iter()
            .filter(|app| app.access.is_routed_by_path && app.url.includes(place))
            .max_by_key(|app| app.url.path.len())
    }

    /// Only the row of the host can have `sign`, because its apps share the audience of `Remote-Jwt`.
    fn sign_for_paths(&self, rows: &mut SettingValues) {
        let mut at_paths = self
            .apps
            .iter()
            .filter(|app| app.place.is_some() && !app.has_whole_host());
        if at_paths.any(|app| app.access.own.apply_to(&Policy::everyone()).signs) {
            set_options(&self.whole, &OwnAccess::default(), rows);
            let mut row = policy_for(&self.whole, rows);
            row.signs = true;
            rows.insert_rule(self.whole.clone(), row);
        }
    }

    /// The view of the apps at one place, or without any, of the rest of the host. `routed` serves that place.
    fn view_of(&self, owners: &[&AppAtHost], routed: Option<&AppAtHost>) -> SettingValues {
        let mut own = OwnAccess::default();
        for owner in owners {
            own.merge(owner.access.own.clone());
        }
        let mut route = routed.map(|app| &app.url);
        let people = if let Some(stated) = own.people() {
            let people = self.find_people(owners.iter().copied());
            // behind a route, groups apply even if they repeat those of the wildcard
            people.or(route.is_some().then_some(stated))
        } else if let Some(people) = routed.and_then(|app| app.access.own.people()) {
            // an app without groups does not open the upstream that serves it
            Some(people)
        } else {
            // the groups of another app are only a default, and set no ceiling
            route = None;
            self.find_people(self.apps.iter().filter(|app| app.covers_rest_of_host))
        };
        self.view(&ViewAccess {
            people,
            options: own.options(),
            url: owners.first().map_or(&self.whole, |app| &app.url),
            route,
        })
    }

    /// Whom the groups of these apps admit: nobody if they differ. `None` if they need no row.
    fn find_people<'t>(&self, apps: impl Iterator<Item = &'t AppAtHost>) -> Option<Policy> {
        let apps: Vec<_> = apps
            .filter(|app| app.access.own.has(Aspect::Groups))
            .collect();
        let mut groups = apps.iter().filter_map(|app| app.access.own.people());
        let people = groups.next()?;
        if groups.any(|other| other != people) {
            return Some(Policy::clients_only());
        }
        // where apps share a host and repeat the groups of its wildcard, all rules of that wildcard apply
        let is_shared =
            self.apps.len() > 1 && apps.iter().any(|app| app.access.whole_host.is_auto());
        let may_inherit = is_shared || !is_named(&self.whole.site, &self.complete);
        let is_needless = may_inherit
            && self.inheriting.is_empty()
            && policy_for(&self.whole, &self.complete).people() == people;
        (!is_needless).then_some(people)
    }

    fn view(&self, access: &ViewAccess<'_>) -> SettingValues {
        let ViewAccess {
            people,
            options,
            url,
            route,
        } = access;
        let ceiling = route.zip(people.as_ref()).map(|(route, people)| Ceiling {
            route,
            people,
            options,
            written: self.written,
        });
        let mut rows = self.complete.clone();
        self.add_host_row(people.as_ref(), &mut rows);
        if let Some(Ceiling { route, people, .. }) = &ceiling {
            Enclosing::new(route, &self.complete, &self.inheriting).confine(people, &mut rows);
        }
        // before the pages, which inherit from this row
        if !options.is_empty()
            && let Some(row) = rows.policy_at(&self.whole)
        {
            rows.insert_rule(self.whole.clone(), options.apply_to(row));
        }
        self.add_inheriting_pages(*route, &mut rows);
        if let Some(ceiling) = &ceiling {
            ceiling.enforce(&mut rows);
        }
        if !options.is_empty() {
            self.apply_options(options, url, &mut rows);
        }
        rows
    }

    /// Adds the row for the whole host. The app's `people` win over those of the host's rule.
    fn add_host_row(&self, people: Option<&Policy>, rows: &mut SettingValues) {
        let whole = &self.whole;
        if let Some(rule) = self.inheriting.iter().find(|rule| rule.target == whole) {
            resolve(
                *rule,
                people.cloned().or_else(|| people_of(rule.policy)),
                rows,
            );
        } else if let Some(people) = people {
            admit(whole, people, rows);
        }
    }

    /// Adds the rows for pages with `inherit`. Those above the `route` are left to [`Enclosing`].
    fn add_inheriting_pages(&self, route: Option<&Target>, rows: &mut SettingValues) {
        let route_length = route.map_or(0, |route| route.path.len());
        for rule in &self.inheriting {
            if *rule.target != self.whole && rule.target.path.len() >= route_length {
                resolve(*rule, people_of(rule.policy), rows);
            }
        }
    }

    /// Gives all pages the app's conditions. Options such as `keys` reach only the host's row and the start page.
    fn apply_options(&self, options: &OwnAccess, url: &Target, rows: &mut SettingValues) {
        set_options(&self.whole, options, rows);
        let start = find_rule(&start_page(url), rows).map(|rule| rule.target.clone());
        let openings = options.select(|aspect| !aspect.is_condition());
        for rule in rows.rules_of(std::iter::once(self.whole.site.clone())) {
            if rule.target == self.whole {
                continue;
            }
            let mut row = tighten(&rule.policy, options);
            if start.as_ref() == Some(&rule.target) {
                row.permits = openings.apply_to(&row).permits;
            }
            rows.insert_rule(rule.target, row);
        }
    }
}

/// Lets `rows` decide below a place as the `view` does. A host with a row for a path refuses `%2F`, so it gets
/// none that it does not need.
fn replace_pages(place: &Target, view: &SettingValues, rows: &mut SettingValues) {
    let mut wanted = list_within(place, view);
    let present = list_within(place, rows);
    if wanted == present {
        return;
    }
    if !is_named(&place.site, rows) {
        // the first row for a path would close the rest of the host
        rows.insert_rule(place.site.clone().into(), Policy::everyone());
    }
    if !wanted.keys().any(|page| page.includes(place)) {
        wanted.insert(place.clone(), Policy::clients_only());
    }
    for page in present.into_keys() {
        rows.set(&ValueKey::Rule(page), Value::UNSET);
    }
    for (page, row) in wanted {
        rows.insert_rule(page, row);
    }
}
