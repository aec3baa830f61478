//! Departures: the URLs that apps leave in a change, and where their pages go.

use std::collections::BTreeSet;

use sojourn_base::config::{AppConfig, RuleScope, Target};

use crate::AccessEntries;
use crate::entries::{fold_case, list_web_pages, target_of_url};

/// An app that no longer covers a URL.
pub(super) struct Departure {
    pub name: String,
    pub left: Vec<Target>,
    /// Whether it is removed, or has another address. If not, it only covers less, as without `whole_host`.
    pub has_moved: bool,
    /// Where its pages go. For each page, the first one that covers it applies.
    pub shifts: Vec<Shift>,
}

/// The pages below one URL are now below another one.
pub(super) struct Shift {
    pub from: Target,
    pub to: Target,
}

impl Departure {
    pub fn list(before: &AccessEntries, after: &AccessEntries) -> Vec<Self> {
        let apps = before.apps.iter();
        apps.filter_map(|app| Self::of(app, before, after))
            .collect()
    }

    fn of(old: &AppConfig, before: &AccessEntries, after: &AccessEntries) -> Option<Self> {
        let left = list_urls_only_in(before, after, &old.name);
        if left.is_empty() {
            return None;
        }
        let app = after.app(&old.name);
        let moved = app.filter(|app| has_other_address(old, app));
        let mut shifts = Vec::new();
        if let Some(app) = moved {
            if let (Some(from), Some(to)) = (find_covered_url(old), find_covered_url(app))
                && left.contains(&from)
            {
                shifts.push(Shift { from, to });
            }
            let came = list_urls_only_in(after, before, &old.name);
            let old_hosts = left.iter().filter(|url| url.is_whole_scope()).cloned();
            let new_hosts = came.into_iter().filter(Target::is_whole_scope);
            shifts.extend(
                old_hosts
                    .zip(new_hosts)
                    .map(|(from, to)| Shift { from, to }),
            );
        }
        Some(Self {
            name: old.name.clone(),
            left,
            has_moved: app.is_none() || moved.is_some(),
            shifts,
        })
    }

    /// Where a page is after the move. `None` if the app has no such page any more.
    pub fn shift(&self, page: &Target) -> Option<Target> {
        let mut shifts = self.shifts.iter();
        let Shift { from, to } = shifts.find(|shift| is_inside(page, &shift.from))?;
        Some(Target {
            scope: to.scope.clone(),
            path: format!("{}{}", to.path, &page.path[from.path.len()..]),
            methods: page.methods.clone(),
        })
    }
}

/// Whether a page is at or below a URL.
pub(super) fn is_inside(page: &Target, url: &Target) -> bool {
    page.scope == url.scope && url.includes(page)
}

/// The URLs that an app covers with these `entries`, but not with the `others`.
pub(super) fn list_urls_only_in(
    entries: &AccessEntries,
    others: &AccessEntries,
    name: &str,
) -> Vec<Target> {
    let known: Vec<Target> = others.targets_of(name).iter().map(fold_case).collect();
    let mut urls = entries.targets_of(name).to_vec();
    urls.retain(|url| matches!(url.scope, RuleScope::Host(_)) && !known.contains(&fold_case(url)));
    urls
}

/// The hosts of an app's URL and of its callbacks.
pub(super) fn list_hosts(app: &AppConfig) -> BTreeSet<RuleScope> {
    let pages = list_web_pages(app).into_iter();
    pages.map(|page| page.scope).collect()
}

fn has_other_address(old: &AppConfig, app: &AppConfig) -> bool {
    target_of_url(old) != target_of_url(app) || list_hosts(old) != list_hosts(app)
}

/// An OIDC client without an upstream covers hosts instead of its URL.
fn find_covered_url(app: &AppConfig) -> Option<Target> {
    target_of_url(app).filter(|_| !app.is_client() || app.route.is_some())
}
