//! Tenants: the apps and remnants at each host, and which pages each of them has.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::json;
use sojourn_base::config::{
    AppConfig, Aspect, OwnAccess, ProxyRoute, Setting, SettingValues, Site, Target, Value,
    ValueKey, is_at_or_below,
};

use super::rows::people_of;
use crate::entries::target_of_url;

/// An app at one of its hosts, or what it has left there.
#[derive(Debug, Clone)]
pub struct Tenant {
    pub name: String,
    pub is_remnant: bool,
    pub url: Target,
    pub claim: Claim,
    /// Where its pages begin; `None` for an OIDC client that has none here.
    pub place: Option<Target>,
    /// Whether its groups also apply to the rest of the host.
    pub lends: bool,
}

/// What a tenant says about its host. A remnant stores it as JSON.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Claim {
    pub access: OwnAccess,
    pub whole_host: Option<bool>,
    /// Whether its own sign-in protects it.
    pub is_client: bool,
    /// Whether it has left the rest of the host to apps with the same groups.
    pub has_ceded: bool,
    /// Whether it has an upstream, and a path in its URL.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_routed_by_path: bool,
}

impl Tenant {
    pub fn is_app(&self, name: &str) -> bool {
        !self.is_remnant && self.name == name
    }

    pub fn has_whole_host(&self) -> bool {
        self.place.as_ref().is_some_and(Target::is_whole_site)
    }

    /// Whether the built-in proxy answers 404 below its URL.
    pub fn blocks_path(&self) -> bool {
        self.is_remnant && self.claim.is_routed_by_path
    }

    pub fn remnant_key(&self) -> ValueKey {
        ValueKey::RemovedApp(format!("{}@{}", self.name, self.url))
    }

    /// Replaces the values of the app or the remnant.
    pub fn store(&self, access: OwnAccess, values: &mut SettingValues) {
        if !self.is_remnant {
            for aspect in Aspect::ALL {
                let value = access.0.get(&aspect);
                if value != self.claim.access.0.get(&aspect) {
                    values.set(&aspect.member().of(&self.name), value.cloned());
                }
            }
        } else if access.is_empty() {
            values.set(&self.remnant_key(), Value::UNSET);
        } else {
            values.set(
                &self.remnant_key(),
                json!(Claim {
                    access,
                    ..self.claim.clone()
                }),
            );
        }
    }

    fn of_remnant((key, value): (&ValueKey, &Value)) -> Option<Self> {
        let (name, url) = key.name().split_once('@')?;
        Some(Self {
            name: name.to_owned(),
            is_remnant: true,
            url: Target::parse(url).ok()?,
            claim: Claim::deserialize(&*value.to_json()).ok()?,
            place: None,
            lends: false,
        })
    }
}

/// The one of these tenants of a host that has the page at a path.
pub(super) fn find_owner<'t>(
    tenants: impl Iterator<Item = &'t Tenant>,
    path: &str,
) -> Option<&'t Tenant> {
    let places = tenants.filter_map(|it| Some((it.place.as_ref()?, it)));
    places
        .filter(|(place, _)| is_at_or_below(path, &place.path))
        .max_by_key(|(place, it)| (place.path.len(), it.claim.access.0.len()))
        .map(|it| it.1)
}

pub(super) fn list_tenants(
    values: &SettingValues,
    apps: &[AppConfig],
    has_app_rules: bool,
) -> BTreeMap<Site, Vec<Tenant>> {
    let mut hosts: BTreeMap<Site, Vec<Tenant>> = BTreeMap::new();
    for remnant in values
        .of_setting(Setting::Access)
        .filter_map(Tenant::of_remnant)
    {
        hosts
            .entry(remnant.url.site.clone())
            .or_default()
            .push(remnant);
    }
    for app in apps {
        let has_sign_in = has_app_rules && app.has_callbacks() && Site::of_app(&app.name).is_some();
        for site in app.sites() {
            let routed = app.route.as_ref().and_then(ProxyRoute::place);
            let url = routed
                .or_else(|| target_of_url(app))
                .filter(|it| it.site == site);
            let has_path = url.as_ref().is_some_and(|it| !it.is_whole_site());
            let tenant = Tenant {
                name: app.name.clone(),
                is_remnant: false,
                url: url.unwrap_or_else(|| site.clone().into()),
                claim: Claim {
                    access: app.access.clone(),
                    whole_host: app.whole_host,
                    has_ceded: false,
                    is_routed_by_path: has_path && app.route.is_some(),
                    is_client: has_sign_in && !app.is_proxied_at(&site),
                },
                place: None,
                lends: false,
            };
            hosts.entry(site).or_default().push(tenant);
        }
    }
    for (site, tenants) in &mut hosts {
        assign_places(&site.clone().into(), tenants, values);
    }
    hosts
}

fn assign_places(host: &Target, tenants: &mut [Tenant], values: &SettingValues) {
    let has_rule = values.policy_at(host).and_then(people_of).is_some();
    let is_alone = tenants.len() == 1;
    let is_taken = tenants
        .iter()
        .any(|it| !it.claim.is_client && it.url == *host);
    let remnants = tenants.iter().filter(|it| it.is_remnant);
    let former: Vec<String> = remnants.map(|it| it.name.clone()).collect();
    let with_pages = tenants.iter().filter(|it| !it.claim.is_client);
    let urls: Vec<Target> = with_pages.map(|it| it.url.clone()).collect();
    for tenant in tenants {
        let claim = &tenant.claim;
        // if it took the host, the enclosing app would decide about the requests for its upstream
        let is_nested = claim.is_routed_by_path
            && urls.iter().filter(|it| it.includes(&tenant.url)).count() > 1;
        let has_left = former.contains(&tenant.name)
            && claim.is_client
            && (!tenant.is_remnant || claim.access.is_empty());
        let wants_host = !has_left
            && claim.whole_host.unwrap_or(is_alone && !has_rule)
            && !(claim.is_client && host.site.is_loopback());
        tenant.place = if wants_host && !is_taken && !is_nested {
            Some(host.clone())
        } else {
            (!claim.is_client).then(|| tenant.url.clone())
        };
        tenant.lends = !has_rule
            && !claim.has_ceded
            && tenant.place.is_some()
            && claim.whole_host != Some(false)
            && claim.access.has(Aspect::Groups);
    }
}
