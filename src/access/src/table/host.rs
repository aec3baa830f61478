//! Host: the rows for one host.
//!
//! Each app gets a view: the rows that the host would have if the app were alone there. The table takes the
//! pages of each app from its view, so that no app sees the conditions of another.

use std::collections::BTreeMap;

use sojourn_base::config::{OwnAccess, Policy, SettingValues, Target, Value, ValueKey};

use super::ceiling::Ceiling;
use super::enclosing::Enclosing;
use super::rows::{
    admit, is_named, list_covering, list_within, people_of, policy_for, resolve, set_options,
    tighten,
};
use super::tenants::Tenant;

pub(super) struct Host<'a> {
    pub whole: Target,
    /// Its complete rules, and the rows of its wildcards.
    pub complete: SettingValues,
    /// Its rules with `inherit`, the less specific ones first.
    pub inheriting: Vec<(&'a Target, &'a Policy)>,
    /// The settings as admins wrote them.
    pub written: &'a SettingValues,
    pub tenants: &'a [Tenant],
}

impl Host<'_> {
    pub fn compute(&self) -> SettingValues {
        let mut places: BTreeMap<String, (&Target, Vec<&Tenant>)> = BTreeMap::new();
        for tenant in self.tenants {
            if let Some(place) = &tenant.place {
                let entry = places.entry(place.path.to_ascii_lowercase());
                entry.or_insert((place, Vec::new())).1.push(tenant);
            }
        }
        let owners = places.remove("").map(|it| it.1).unwrap_or_default();
        let mut rows = self.view_of(&owners, None);
        for owner in owners.iter().filter(|it| it.claim.is_routed_by_path) {
            let view = self.view_of(&owners, Some(*owner));
            replace_pages(&owner.url, &view, &mut rows);
        }
        for (place, owners) in places.into_values() {
            let view = self.view_of(&owners, self.find_route(place));
            replace_pages(place, &view, &mut rows);
        }
        self.sign_for_paths(&mut rows);
        rows
    }

    /// The app at a path whose upstream serves a place.
    fn find_route(&self, place: &Target) -> Option<&Tenant> {
        let routed = self.tenants.iter().filter(|it| it.claim.is_routed_by_path);
        let enclosing = routed.filter(|it| it.url.includes(place));
        enclosing.max_by_key(|it| it.url.path.len())
    }

    /// Only the row of the host can have `sign`, because its apps share the audience of `Remote-Jwt`.
    fn sign_for_paths(&self, rows: &mut SettingValues) {
        let mut at_paths = self
            .tenants
            .iter()
            .filter(|it| it.place.is_some() && !it.has_whole_host());
        if at_paths.any(|it| it.claim.access.apply_to(&Policy::everyone()).signs) {
            set_options(&self.whole, &OwnAccess::default(), rows);
            let mut row = policy_for(&self.whole, rows);
            row.signs = true;
            rows.insert_rule(self.whole.clone(), row);
        }
    }

    /// The view of the apps at one place, or without any, of the rest of the host.
    fn view_of(&self, owners: &[&Tenant], route: Option<&Tenant>) -> SettingValues {
        let own = OwnAccess(
            owners
                .iter()
                .flat_map(|it| it.claim.access.0.clone())
                .collect(),
        );
        let url = owners.first().map_or(&self.whole, |it| &it.url);
        let options = own.options();
        if let Some(stated) = own.people() {
            let people = self.find_people(owners.iter().copied());
            // behind a route, groups apply even if they repeat those of the wildcard
            let people = people.or(route.map(|_| stated));
            return self.view(people, &options, url, route.map(|it| &it.url));
        }
        // an app without groups does not open the upstream that serves it
        if let Some(route) = route
            && let Some(people) = route.claim.access.people()
        {
            return self.view(Some(people), &options, url, Some(&route.url));
        }
        let lent = self.find_people(self.tenants.iter().filter(|it| it.lends));
        self.view(lent, &options, url, None)
    }

    /// Whom the groups of these apps admit: nobody if they differ. `None` if they need no row.
    fn find_people<'t>(&self, apps: impl Iterator<Item = &'t Tenant>) -> Option<Policy> {
        let lists: Vec<_> = apps
            .filter_map(|it| Some((it.claim.access.people()?, it.claim.whole_host)))
            .collect();
        let (people, _) = lists.first()?;
        if lists.iter().any(|it| it.0 != *people) {
            return Some(Policy::clients_only());
        }
        // where apps share a host and repeat the groups of its wildcard, all rules of that wildcard apply
        let is_shared = self.tenants.len() > 1 && lists.iter().any(|it| it.1.is_none());
        let is_needless = self.inheriting.is_empty()
            && (is_shared || !is_named(&self.whole.site, &self.complete))
            && policy_for(&self.whole, &self.complete).people() == *people;
        (!is_needless).then(|| people.clone())
    }

    /// `route` is where the upstream of these pages begins.
    fn view(
        &self,
        people: Option<Policy>,
        options: &OwnAccess,
        url: &Target,
        route: Option<&Target>,
    ) -> SettingValues {
        let whole = &self.whole;
        let mut rows = self.complete.clone();
        if let Some((_, rule)) = self.inheriting.iter().find(|it| it.0 == whole) {
            resolve(
                whole,
                rule,
                people.clone().or_else(|| people_of(rule)),
                &mut rows,
            );
        } else if let Some(people) = &people {
            admit(whole, people, &mut rows);
        }
        if let Some(route) = route
            && let Some(people) = &people
        {
            Enclosing::new(route, &self.complete, &self.inheriting).confine(people, &mut rows);
        }
        // before the pages, which inherit from this row
        if let Some(row) = rows.policy_at(whole).filter(|_| !options.is_empty()) {
            rows.insert_rule(whole.clone(), options.apply_to(row));
        }
        let pages = self.inheriting.iter().filter(|it| it.0 != whole);
        let route_length = route.map_or(0, |it| it.path.len());
        for (page, rule) in pages.filter(|it| it.0.path.len() >= route_length) {
            resolve(page, rule, people_of(rule), &mut rows);
        }
        if let Some(route) = route
            && let Some(people) = &people
        {
            let ceiling = Ceiling {
                route,
                people,
                options,
                written: self.written,
            };
            ceiling.enforce(&mut rows);
        }
        if options.is_empty() {
            return rows;
        }
        set_options(whole, options, &mut rows);
        let start = Target {
            methods: vec!["GET".into()],
            ..url.clone()
        };
        let start = list_covering(&start, &rows).first().map(|it| it.0.clone());
        let openings = options.select(|it, _| !it.is_condition());
        for rule in rows.rules_of(std::iter::once(whole.site.clone())) {
            if rule.target == *whole {
                continue;
            }
            let mut row = tighten(&rule.policy, options);
            if start.as_ref() == Some(&rule.target) {
                row.permits = openings.apply_to(&row).permits;
            }
            rows.insert_rule(rule.target, row);
        }
        rows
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
    if !wanted.keys().any(|it| it.includes(place)) {
        wanted.insert(place.clone(), Policy::clients_only());
    }
    for page in present.into_keys() {
        rows.set(&ValueKey::Rule(page), Value::UNSET);
    }
    for (page, row) in wanted {
        rows.insert_rule(page, row);
    }
}
