//! Copies: finds whom the converted entries admit although nobody has written that into them, and where it comes from.
//!
//! In 0.6.0, a revocation at the source reached these pages. The cluster stores this list, so that it still does.

use std::collections::BTreeSet;

use sojourn_access::entries::list_web_pages;
use sojourn_access::impact::find_own_policy;
use sojourn_access::{AccessEntries, CopiedPermit, Entry};
use sojourn_base::config::{Collection, Policy, RuleScope, SettingValues, Target, ValueKey, Who};

use super::old_access::find_at;

/// `converted` was made from the `written` values.
pub fn list_copies(written: &SettingValues, converted: &SettingValues) -> BTreeSet<CopiedPermit> {
    let [written, converted] = [written, converted].map(Settings::of);
    let mut copies = BTreeSet::new();
    for entry in converted
        .values
        .keys()
        .filter(|key| key.entry().as_ref() == Some(key))
    {
        for who in converted.list_admitted(entry) {
            if written.list_admitted(entry).contains(&who) {
                continue;
            }
            let mut sources = list_sources(entry, &who, &written, &converted);
            sources.extend(list_future_sources(entry, &who, &written, &converted));
            for source in sources {
                copies.insert(CopiedPermit {
                    entry: entry.clone(),
                    source,
                    who: who.clone(),
                });
            }
        }
    }
    copies
}

struct Settings<'a> {
    values: &'a SettingValues,
    entries: AccessEntries,
}

impl<'a> Settings<'a> {
    fn of(values: &'a SettingValues) -> Self {
        let entries = AccessEntries::of_reopened(values);
        Self { values, entries }
    }

    /// Whom an app or a rule names itself. A rule with `inherit` and without groups names no people.
    fn list_admitted(&self, entry: &ValueKey) -> Vec<Who> {
        let policy = find_own_policy(entry, self.values, &self.entries);
        let Policy {
            permits, inherits, ..
        } = policy.unwrap_or_else(Policy::closed);
        let mut admitted: Vec<Who> = permits.into_iter().map(|permit| permit.who).collect();
        admitted.retain(|who| *who != Who::Nobody);
        if inherits {
            admitted.retain(|who| *who != Who::ApprovedUser);
        }
        admitted
    }

    /// The targets of an app or a rule. A sign-in comes with its callbacks.
    fn list_pages(&self, entry: &ValueKey) -> Vec<Target> {
        let mut pages = match entry {
            ValueKey::Rule(target) => vec![target.clone()],
            _ => self.entries.targets_of(entry.name()).to_vec(),
        };
        for page in pages.clone() {
            if let RuleScope::App(name) = &page.scope {
                pages.extend(self.entries.app(name).into_iter().flat_map(list_web_pages));
            }
        }
        pages
    }

    /// The target at which an app or a rule admits `who`. An app's URL comes before its sign-in, which has its name.
    fn find_target(&self, entry: &ValueKey, who: &Who) -> Option<Target> {
        if let ValueKey::Rule(target) = entry {
            return Some(target.clone());
        }
        let targets = self.entries.targets_of(entry.name());
        let mut urls = targets
            .iter()
            .filter(|target| matches!(target.scope, RuleScope::Host(_)));
        let url = urls.find(|url| {
            self.entries
                .at(url)
                .iter()
                .all(|found| found.policy().admits(who))
        });
        url.or(targets.first()).cloned()
    }

    /// The sign-ins of the clients with a callback or a URL at this host.
    fn list_sign_ins_at(&self, host: &RuleScope) -> impl Iterator<Item = &Entry> {
        let entries = self.entries.rules.entries();
        entries.filter(move |entry| entry.callbacks.iter().any(|page| page.scope == *host))
    }

    /// The keys of an entry's app and of its rule.
    fn list_keys(&self, entry: &Entry) -> impl Iterator<Item = ValueKey> {
        let app = entry.app.as_deref().map(|name| Collection::Apps.of(name));
        let rule = find_at(entry.target(), self.values);
        app.into_iter()
            .chain(rule.map(|rule| ValueKey::Rule(rule.target.clone())))
    }
}

/// The innermost entries around a copy that admit `who`. Without a written one, all written ones of its host do too.
fn list_sources(
    copy: &ValueKey,
    who: &Who,
    written: &Settings<'_>,
    converted: &Settings<'_>,
) -> BTreeSet<Target> {
    let list_naming = |entry: &Entry, settings: &Settings<'_>| -> Vec<Target> {
        let keys = converted.list_keys(entry);
        keys.filter(|key| key != copy && settings.list_admitted(key).contains(who))
            .filter_map(|key| converted.find_target(&key, who))
            .collect()
    };
    let mut sources = BTreeSet::new();
    let mut is_explained = false;
    let pages = converted.list_pages(copy);
    for page in &pages {
        let mut around = converted.entries.around(page);
        around.retain(|entry| !list_naming(entry, converted).is_empty());
        // an app and the rule at its URL can both be copies, and would be each other's only source
        let is_twin =
            |entry: &Entry| entry.target() == page && list_naming(entry, written).is_empty();
        for &entry in &around {
            let hides =
                |inner: &&Entry| is_inside(inner.target(), entry.target()) && !is_twin(inner);
            if !around.iter().any(hides) {
                sources.extend(list_naming(entry, converted));
            }
            is_explained |= !list_naming(entry, written).is_empty();
        }
    }
    for page in pages.iter().filter(|_| !is_explained) {
        for entry in converted.entries.rules.entries_for(&page.scope.to_string()) {
            sources.extend(list_naming(entry, written));
        }
        // a client that shares its host has no entry there
        if matches!(who, Who::Member(_)) {
            let sign_ins = converted.list_sign_ins_at(&page.scope);
            sources.extend(sign_ins.flat_map(|sign_in| list_naming(sign_in, written)));
        }
    }
    sources
}

/// The entries around a copied rule that name no groups, but in 0.6.0 decided there as soon as they had some.
///
/// These are its app, if the rule is for every approved user, and the rules of wildcards for its path.
fn list_future_sources(
    copy: &ValueKey,
    who: &Who,
    written: &Settings<'_>,
    converted: &Settings<'_>,
) -> Vec<Target> {
    let ValueKey::Rule(page) = copy else {
        return Vec::new();
    };
    let owners = converted.entries.owners(page);
    let is_closed_owner = |entry: &Entry| {
        owners.iter().any(|owner| entry.is_of_app(owner)) && entry.policy().is_closed()
    };
    let is_open_path_of_wildcard = |target: &Target| {
        let rule = written.values.policy_at(target);
        target.scope != page.scope
            && !target.path.is_empty()
            && rule.is_some_and(|rule| rule.admits(&Who::ApprovedUser))
    };
    let mut around = converted.entries.around(page);
    around.retain(|entry| match who {
        Who::ApprovedUser => is_closed_owner(entry),
        Who::Member(_) => is_open_path_of_wildcard(entry.target()),
        _ => false,
    });
    around.iter().map(|entry| entry.target().clone()).collect()
}

fn is_inside(inner: &Target, outer: &Target) -> bool {
    let mut scopes = inner.scope.with_wildcards();
    inner != outer && outer.includes(inner) && scopes.any(|scope| scope == outer.scope)
}
