//! Sources: which app or written rule each value of a row comes from.

use std::collections::BTreeMap;

use sojourn_base::config::{
    AccessRule, AccessValue, AppConfig, Aspect, OwnAccess, RuleScope, SettingValues, Target,
};

use super::rows::{Rule, find_rule, list_covering};
use super::{AppAtHost, Table};
use crate::AccessTarget;

/// By the name of a value: the target of a rule, `the app NAME`, or `the former app NAME`.
pub type Sources = BTreeMap<String, String>;

/// Each source in words, such as "MFA, from *.example.com".
pub fn describe_sources(sources: &Sources) -> Vec<String> {
    let describe = |aspect: Aspect| {
        let what = if aspect == Aspect::Factor {
            "MFA".to_owned()
        } else {
            aspect.name().replace('_', " ")
        };
        Some(format!("{what}, from {}", sources.get(aspect.name())?))
    };
    Aspect::ALL.into_iter().filter_map(describe).collect()
}

/// An app or a rule from which a row may have its values.
struct Candidate {
    label: String,
    access: OwnAccess,
}

impl Candidate {
    fn of_rule(rule: Rule<'_>) -> Self {
        Self {
            label: rule.target.to_string(),
            access: OwnAccess::of(rule.policy),
        }
    }

    fn of_app(app: &AppAtHost, access: OwnAccess) -> Self {
        let kind = if app.is_removed { "former app" } else { "app" };
        let label = format!("the {kind} {}", app.name);
        Self { label, access }
    }
}

impl Table {
    /// The source of each value that a row names. The table was computed from `values`.
    ///
    /// One row can decide for several apps, so `url` says which page is meant.
    pub fn find_sources(&self, row: &AccessRule, url: &str, values: &SettingValues) -> Sources {
        let mut candidates = Vec::new();
        let mut pages = vec![self.narrow_to(&row.target, url)];
        if let RuleScope::App(name) = &row.target.scope
            && let Some(app) = self.app(name)
        {
            candidates.push(Candidate {
                label: format!("the app {name}"),
                access: app.access.clone(),
            });
            pages.extend(list_sign_in_pages(app));
        }
        for page in &pages {
            candidates.extend(self.list_candidates(page, values));
        }
        let mut sources = Sources::new();
        for value in OwnAccess::named_by(&row.policy).values() {
            if let Some(source) = choose_source(value, &candidates) {
                sources.insert(value.aspect().name().to_owned(), source.label.clone());
            }
        }
        sources
    }

    /// The page at `url` if the row with the target `row` decides that page, or else `row` itself.
    fn narrow_to(&self, row: &Target, url: &str) -> Target {
        let page = parse_page(url)
            .filter(|page| find_rule(page, &self.rows).is_some_and(|rule| rule.target == row));
        page.unwrap_or_else(|| row.clone())
    }

    /// The rules and apps that may supply a page's values, the nearest first. Rules for whole scopes come last.
    fn list_candidates(&self, page: &Target, values: &SettingValues) -> Vec<Candidate> {
        let (for_scopes, for_pages): (Vec<_>, Vec<_>) = list_covering(page, values)
            .into_iter()
            .partition(|rule| rule.target.is_whole_scope());
        let mut for_pages = for_pages.into_iter().peekable();
        let mut candidates = Vec::new();
        for app in self.apps_around(page) {
            let is_at_path = app.url.includes(page);
            while let Some(rule) =
                for_pages.next_if(|rule| !is_at_path || app.url.includes(rule.target))
            {
                candidates.push(Candidate::of_rule(rule));
            }
            candidates.push(Candidate::of_app(app, app.access.own.clone()));
        }
        candidates.extend(for_pages.map(Candidate::of_rule));
        for app in self.apps_at(&page.scope) {
            if app.covers_rest_of_host {
                candidates.push(Candidate::of_app(app, app.access.own.only(Aspect::Groups)));
            }
        }
        candidates.extend(for_scopes.into_iter().map(Candidate::of_rule));
        candidates
    }
}

/// The callbacks and the URL of a client, from whose rules its sign-in inherits.
fn list_sign_in_pages(app: &AppConfig) -> impl Iterator<Item = Target> {
    let urls = app.connection.callbacks.iter().chain([&app.url]);
    urls.filter_map(|url| parse_page(url))
}

pub(crate) fn parse_page(url: &str) -> Option<Target> {
    let url = AccessTarget::of_url(url).ok()?;
    Target::parse(&format!("GET {}{}", url.host(), url.path()?)).ok()
}

/// The first candidate with exactly this value, or else the first that sets its aspect. An intersection of
/// networks, for example, equals none of its sources.
fn choose_source<'c>(value: &AccessValue, candidates: &'c [Candidate]) -> Option<&'c Candidate> {
    let aspect = value.aspect();
    let mut setting = candidates
        .iter()
        .filter(|source| source.access.get(aspect).is_some_and(|set| !set.is_empty()));
    let exact = setting
        .clone()
        .find(|source| source.access.get(aspect) == Some(value));
    exact.or_else(|| setting.next())
}
