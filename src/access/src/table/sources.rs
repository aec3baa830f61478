//! Sources: which app or written rule each value of a row comes from.

use std::collections::BTreeMap;

use sojourn_base::config::{AccessRule, Aspect, OwnAccess, SettingValues, Site, Target};

use super::Table;
use super::rows::list_covering;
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

impl Table {
    /// `values` are those from which the table was computed.
    pub fn find_sources(&self, row: &AccessRule, values: &SettingValues) -> Sources {
        let mut candidates = Vec::new();
        let mut pages = vec![row.target.clone()];
        if let Site::App(name) = &row.target.site
            && let Some(app) = self.app(name)
        {
            candidates.push((format!("the app {name}"), app.access.clone()));
            let urls = app.connection.callbacks.iter().chain([&app.url]);
            let urls = urls.filter_map(|url| AccessTarget::of_url(url).ok());
            pages.extend(
                urls.filter_map(|it| {
                    Target::parse(&format!("GET {}{}", it.host(), it.path()?)).ok()
                }),
            );
        }
        for page in &pages {
            let (hosts, paths): (Vec<_>, Vec<_>) = list_covering(page, values)
                .into_iter()
                .partition(|it| it.0.is_whole_site());
            candidates.extend(
                paths
                    .iter()
                    .map(|it| (it.0.to_string(), OwnAccess::of(it.1))),
            );
            let owner = self.owner(page).map(|it| (it, it.claim.access.clone()));
            let lenders = self.tenants(&page.site).iter().filter(|it| it.lends);
            let lenders = lenders.map(|it| {
                (
                    it,
                    it.claim.access.select(|aspect, _| aspect == Aspect::Groups),
                )
            });
            for (tenant, access) in owner.into_iter().chain(lenders) {
                let kind = if tenant.is_remnant {
                    "former app"
                } else {
                    "app"
                };
                candidates.push((format!("the {kind} {}", tenant.name), access));
            }
            candidates.extend(
                hosts
                    .iter()
                    .map(|it| (it.0.to_string(), OwnAccess::of(it.1))),
            );
        }
        let mut sources = Sources::new();
        for (aspect, value) in OwnAccess::named_by(&row.policy).0 {
            let mut naming = candidates
                .iter()
                .filter(|it| it.1.0.get(&aspect).is_some_and(|it| *it != aspect.empty()));
            let equal = naming.clone().find(|it| it.1.0[&aspect] == value);
            sources.extend(
                equal
                    .or_else(|| naming.next())
                    .map(|it| (aspect.name().to_owned(), it.0.clone())),
            );
        }
        sources
    }
}
