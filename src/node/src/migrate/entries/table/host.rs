//! Host: the rows for one host.
//!
//! Each app gets a view: the rows that the host would have with only this app and those around it. The table takes
//! the pages of each app from its view, so that no app sees the conditions of its neighbours.

use std::collections::BTreeMap;

use sojourn_base::config::{Aspect, OwnAccess, Policy, SettingValues, Target, Value, ValueKey};

use super::app_at_host::AppAtHost;
use super::ceiling::Ceiling;
use super::enclosing::Enclosing;
use super::layers::{Layer, stack};
use super::own_conditions::OwnConditions;
use super::rows::{
    Rule, admit, find_rule, is_named, list_within, people_of, policy_for, reaches_groups, resolve,
    set_options, start_page, tighten,
};

pub(super) struct Host<'a> {
    /// The target for all paths and methods of the host.
    pub whole: Target,
    /// The host's rules without `inherit`, and the computed rows of its wildcards.
    pub complete: SettingValues,
    /// The host's rules with `inherit`, the less specific ones first.
    pub inheriting: Vec<Rule<'a>>,
    /// The settings as admins wrote them.
    pub written: &'a SettingValues,
    pub apps: &'a [AppAtHost],
}

impl Host<'_> {
    /// Computes the host's rows: first for the whole host, then for the pages of each app, the outer apps first.
    pub fn compute(&self) -> SettingValues {
        let layers = self.list_layers();
        let mut rows = self.view(&layers[..1]);
        for layer in &layers[1..] {
            let view = self.view(&self.list_around(layer, &layers));
            self.replace_pages(layer.place, &view, &mut rows);
        }
        self.sign_for_paths(&mut rows);
        rows
    }

    /// The layer of the whole host, which may have no app, and then those at paths, the outer ones first.
    fn list_layers(&self) -> Vec<Layer<'_>> {
        // rules match in any letter case
        let mut by_path = BTreeMap::from([(String::new(), Layer::new(&self.whole))]);
        for app in self.apps {
            if let Some(place) = &app.place {
                let layer = by_path.entry(place.path.to_ascii_lowercase());
                layer.or_insert_with(|| Layer::new(place)).add(app);
            }
        }
        // even an app with the whole host has a path that the host's rules must not open
        let host = by_path[""].clone();
        let mut rest_of_host = host.clone();
        for app in host.apps.iter().filter(|app| app.is_at_path()) {
            let mut own = Layer {
                place: &app.url,
                ..host.clone()
            };
            own.close_openings_for(app, self.written);
            rest_of_host.close_openings_for(app, self.written);
            let layer = by_path.entry(app.url.path.to_ascii_lowercase());
            let layer = layer.or_insert_with(|| own.clone());
            // another app may have the same URL
            layer.values.merge(own.values.missing_from(&layer.values));
        }
        by_path.insert(String::new(), rest_of_host);
        by_path.into_values().collect()
    }

    /// The layers that apply to the pages of `inner`, the outermost first.
    fn list_around<'a>(&'a self, inner: &Layer<'a>, all: &[Layer<'a>]) -> Vec<Layer<'a>> {
        let mut nested: Vec<_> = all.iter().filter(|outer| outer.encloses(inner)).collect();
        nested.push(inner);
        stack(&nested, self.written)
    }

    /// Turns on `sign` for the whole host if an app at a path sets it, since the apps share `Remote-Jwt`'s audience.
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

    /// The users that a view admits: the groups of the layer `with_groups`, or else the host's default groups.
    ///
    /// `None` if the written rules decide alone.
    fn choose_people(&self, with_groups: Option<&Layer<'_>>) -> Option<Policy> {
        let Some(layer) = with_groups else {
            return self.find_people(self.apps.iter().filter(|app| app.covers_rest_of_host));
        };
        // an app's groups keep the wildcard's public pages away, even if they only repeat the wildcard's groups
        let outranks_rules = is_named(&self.whole.scope, &self.complete);
        let needs_row = outranks_rules || find_boundary(layer).is_some();
        self.find_people(layer.apps.iter().copied())
            .or_else(|| layer.values.people().filter(|_| needs_row))
    }

    /// The users that the groups of these apps admit, or nobody if the apps disagree.
    ///
    /// `None` if no app has groups, or if the groups only repeat what the host's or wildcard's rule says.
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
        let may_inherit = is_shared || !is_named(&self.whole.scope, &self.complete);
        let is_needless = may_inherit
            && self.inheriting.is_empty()
            && policy_for(&self.whole, &self.complete).people() == people;
        (!is_needless).then_some(people)
    }

    /// The rows that the host would have with only these nested layers.
    fn view(&self, layers: &[Layer<'_>]) -> SettingValues {
        let with_groups = layers.iter().find(|layer| layer.has_groups());
        let people = self.choose_people(with_groups);
        let boundary = with_groups.and_then(find_boundary);
        let mut options = OwnAccess::default();
        for layer in layers {
            options.merge(layer.values.options());
        }
        let ceiling = boundary.zip(people.as_ref()).map(|(url, people)| Ceiling {
            url,
            people,
            options: &options,
            written: self.written,
        });
        // these replace the conditions of a whole scope, also for the pages that inherit from it
        let conditions = options.conditions();
        let mut rows = self.list_base_rules(boundary, &conditions);
        self.add_host_row(people.as_ref(), &mut rows);
        if let Some(Ceiling { url, people, .. }) = &ceiling {
            Enclosing::new(url, &self.complete, &self.inheriting, &conditions)
                .confine(people, &mut rows);
        }
        // before the pages, which inherit from this row
        if !options.is_empty()
            && let Some(row) = rows.policy_at(&self.whole)
        {
            rows.insert_rule(self.whole.clone(), options.apply_to(row));
        }
        self.add_inheriting_pages(boundary, &mut rows);
        if let Some(ceiling) = &ceiling {
            ceiling.enforce(&mut rows);
        }
        if !options.is_empty() {
            self.apply_options(&options, layers, &mut rows);
        }
        for app in layers {
            let own = OwnConditions {
                app,
                options: &options,
                written: self.written,
            };
            own.enforce(&mut rows);
        }
        rows
    }

    /// The rules without `inherit` from which a view starts, with the apps' `conditions` set on those for whole scopes.
    ///
    /// Public rules for paths above the `boundary` are dropped, so that they do not hide a wildcard's rule from the
    /// app.
    fn list_base_rules(&self, boundary: Option<&Target>, conditions: &OwnAccess) -> SettingValues {
        let mut rows = self.complete.clone();
        let length_min = boundary.map_or(0, |url| url.path.len());
        for (target, rule) in self.complete.rules() {
            if target.is_whole_scope() {
                rows.insert_rule(target.clone(), conditions.apply_to(rule));
            } else if rule.is_public() && target.path.len() < length_min {
                rows.set(&ValueKey::Rule(target.clone()), Value::UNSET);
            }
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

    /// Adds the rows for pages with `inherit`. Those above the `boundary` are left to [`Enclosing`].
    fn add_inheriting_pages(&self, boundary: Option<&Target>, rows: &mut SettingValues) {
        let length_min = boundary.map_or(0, |url| url.path.len());
        for rule in &self.inheriting {
            if *rule.target != self.whole && rule.target.path.len() >= length_min {
                resolve(*rule, people_of(rule.policy), rows);
                if rule.target.methods.is_empty() {
                    self.pass_groups_to_copies(*rule, rows);
                }
            }
        }
    }

    /// Gives the groups of `rule` to the pages below its path for which a wildcard's rule names no groups.
    ///
    /// If the wiki's `/admin` is for `admins`, MFA for `*.example.com/admin/keys` must not open that page to `staff`.
    fn pass_groups_to_copies(&self, rule: Rule<'_>, rows: &mut SettingValues) {
        let Some(people) = people_of(rule.policy).filter(|people| !people.is_public()) else {
            return;
        };
        let wildcards = self.whole.scope.wildcards();
        for (original, policy) in wildcards.flat_map(|scope| self.complete.rules_at(scope)) {
            if !rule.target.includes(original) || policy.people().restricts() {
                continue;
            }
            let page = Target {
                scope: self.whole.scope.clone(),
                ..original.clone()
            };
            let is_copy = self.written.policy_at(&page).is_none()
                && find_rule(&page, &self.complete).is_some_and(|first| first.target == original);
            let Some(copy) = rows.policy_at(&page).filter(|_| is_copy).cloned() else {
                continue;
            };
            if reaches_groups(Rule::from((original, policy)), &self.complete) {
                let permits = people.clone().with_options(&copy.options());
                rows.insert_rule(page, copy.with_permits_of(permits));
            } else {
                rows.set(&ValueKey::Rule(page), Value::UNSET);
            }
        }
    }

    /// Gives all pages the apps' conditions. Options such as `keys` reach only the host's row and an app's start page.
    fn apply_options(&self, options: &OwnAccess, layers: &[Layer<'_>], rows: &mut SettingValues) {
        set_options(&self.whole, options, rows);
        for rule in rows.rules_of(std::iter::once(self.whole.scope.clone())) {
            if rule.target != self.whole {
                rows.insert_rule(rule.target, tighten(&rule.policy, options));
            }
        }
        for layer in layers {
            if let Some(start) = find_rule(&start_page(layer.url()), rows).map(Rule::cloned) {
                let openings = layer
                    .values
                    .options()
                    .select(|aspect| !aspect.is_condition());
                let permits = openings.apply_to(&start.policy);
                rows.insert_rule(start.target, start.policy.with_permits_of(permits));
            }
        }
    }

    /// Replaces the `rows` at and below `place` with those of an app's `view`, unless both already decide alike.
    ///
    /// A host that has a row for a path refuses `%2F` in URLs, so no needless row is added.
    fn replace_pages(&self, place: &Target, view: &SettingValues, rows: &mut SettingValues) {
        let mut wanted = list_within(place, view);
        let present = list_within(place, rows);
        let mut pairs = wanted.values().zip(present.values());
        let is_same = wanted.keys().eq(present.keys())
            && pairs.all(|(one, other)| one.permits == other.permits);
        if is_same {
            return;
        }
        if !is_named(&place.scope, rows) {
            // the first row for a path would close the rest of the host
            rows.insert_rule(place.scope.clone().into(), Policy::everyone());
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
}

/// The path of a layer, such as `/api/users`. Rules above that path must not replace the layer's groups.
fn find_boundary<'a>(layer: &Layer<'a>) -> Option<&'a Target> {
    Some(layer.place).filter(|place| !place.is_whole_scope())
}
