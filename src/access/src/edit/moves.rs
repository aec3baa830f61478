//! Moves: apps that come to a place, or leave one.
//!
//! An app leaves a remnant, which decides as the app did, because its service may still run. The next app at
//! that URL takes it over.

use std::collections::BTreeSet;

use serde_json::json;
use sojourn_base::config::{
    AppConfig, Collection, Member, OwnAccess, Policy, RuleOptions, Site, Target, Value, ValueKey,
};

use super::rules::with_exemptions;
use super::{Edit, EditKind, unset};
use crate::Audience;
use crate::entries::entries;
use crate::table::rows::{inherited_options, list_covering, with_conditions_of};
use crate::table::{Table, Tenant};

impl Edit<'_> {
    /// Returns the names of the apps that came, moved or went.
    pub(super) fn follow_moves(&mut self) -> BTreeSet<String> {
        let places = [
            Member::AppUrl,
            Member::AppUpstream,
            Member::AppCallbacks,
            Member::AppDevice,
        ];
        let names = [self.before, &*self.values].map(|it| it.names_in(Collection::Apps.setting()));
        let has_moved = |name: &&str| {
            places
                .iter()
                .any(|it| !self.before.agrees_with(self.values, &it.of(name)))
        };
        let moved: BTreeSet<String> = names
            .into_iter()
            .flatten()
            .filter(has_moved)
            .map(str::to_owned)
            .collect();
        if moved.is_empty() {
            return moved;
        }
        let table = self.intent.table(self.values);
        let mut followed = Vec::new();
        for name in &moved {
            let old = self.earlier.tenancies(name);
            let new = table.tenancies(name);
            for tenant in old
                .iter()
                .filter(|it| !new.iter().any(|new| stays(it, new)))
            {
                self.leave(tenant, &moved);
            }
            let is_new = |it: &&&Tenant| !old.iter().any(|old| stays(old, it));
            if new.iter().all(|it| is_new(&it)) {
                self.set_whole_host(name, None);
            }
            for tenant in new.iter().filter(is_new) {
                followed.extend(self.take_rules_along(tenant, &table));
                self.arrive(tenant, &table);
            }
            if let Some(app) = table.app(name).filter(|app| entries(app).is_empty()) {
                let named = self.intent.named(name, &app.access);
                unset(name, &app.access.without(&named), self.values);
            }
        }
        self.keep_restrictions(&moved);
        let table = self.intent.table(self.values);
        for (page, rule) in followed {
            let rule = with_exemptions(&page, &rule, &table);
            self.values.insert_rule(page, rule);
        }
        moved
    }

    /// Whatever leaves an OIDC client alone on a host must not open that host. An empty remnant prevents it.
    pub(super) fn keep_foreign_hosts(&mut self) {
        let has_groups = |app: &str| self.values.contains(&Member::AppGroups.of(app));
        if !self.values.names_with(Member::AppCallbacks).any(has_groups) {
            return;
        }
        let table = self.intent.table(self.values);
        for tenant in table.hosts.values().flatten() {
            if self.opens_foreign_host(tenant) {
                let mut claim = tenant.claim.clone();
                claim.access = OwnAccess::default();
                claim.whole_host = None;
                self.values.insert(tenant.remnant_key(), json!(claim));
            }
        }
    }

    /// Whether an OIDC client would open a host to its groups although nobody has asked for that.
    fn opens_foreign_host(&self, tenant: &Tenant) -> bool {
        let Tenant { name, claim, .. } = tenant;
        let Some(host) = &tenant.place else {
            return false;
        };
        let Some(people) = claim.access.people() else {
            return false;
        };
        let is_said = |member: Member| self.intent.source().sets(&member.of(name));
        let is_meant = is_said(Member::AppWholeHost)
            || is_said(Member::AppGroups) && claim.whole_host.is_none();
        let mut earlier = self.earlier.tenants(&host.site).iter();
        let is_new = !earlier.any(|it| it.is_app(name));
        let is_its_own = self.earlier.owner(host).is_some_and(|it| {
            it.name == *name || is_new && it.is_remnant && !self.values.contains(&it.remnant_key())
        });
        if !claim.is_client || tenant.is_remnant || is_meant || is_its_own {
            return false;
        }
        list_covering(host, &self.earlier.rows)
            .first()
            .is_some_and(|it| Audience::from(&people).exceeds(&Audience::from(&it.1.people())))
    }

    fn set_whole_host(&mut self, name: &str, whole_host: Option<bool>) {
        let key = Member::AppWholeHost.of(name);
        let is_of_file = self.intent.kind == EditKind::File && self.intent.file.contains(&key);
        if !self.intent.entered.contains(&key) && !is_of_file {
            self.values.set(&key, whole_host);
        }
    }

    fn leave(&mut self, tenant: &Tenant, moved: &BTreeSet<String>) {
        let site = &tenant.url.site;
        let matters = self.earlier.tenants(site).iter().any(|it| {
            let could_have_pages =
                it.place.is_some() || it.name != tenant.name && !site.is_loopback();
            could_have_pages && !it.claim.access.is_empty()
        });
        let row = tenant.place.clone().map(ValueKey::Rule);
        let is_removed = row
            .and_then(|it| self.intent.entered.get(&it))
            .is_some_and(Value::is_unset);
        // it had these pages before it became an OIDC client
        let has_left = tenant.place.is_none() && self.values.contains(&tenant.remnant_key());
        if (matters || tenant.claim.is_routed_by_path) && !is_removed && !has_left {
            let mut claim = tenant.claim.clone();
            let others = self.earlier.tenants(site).iter();
            for other in others.filter(|it| !moved.contains(&it.name)) {
                let theirs = &other.claim.access;
                claim.has_ceded |= other.lends && theirs.people() == tenant.claim.access.people();
                // after a rename, the values must change with the app that stays
                if !other.is_remnant && other.place == tenant.place && other.lends == tenant.lends {
                    claim.access = claim.access.without(theirs);
                }
            }
            if tenant.place.is_none() {
                claim.access = OwnAccess::default();
            } else if tenant.has_whole_host() && !self.earlier.is_shared(site) {
                claim.whole_host = claim.whole_host.or(Some(true));
            }
            self.values.insert(tenant.remnant_key(), json!(claim));
        }
    }

    fn arrive(&mut self, tenant: &Tenant, table: &Table) {
        let name = &tenant.name;
        let site = &tenant.url.site;
        let is_command = self.intent.kind == EditKind::Command;
        let present = self.earlier.tenants(site);
        let can_take_over = |it: &&Tenant| {
            it.is_remnant
                && has_same_url(it, tenant)
                && (!tenant.claim.is_client
                    || it.claim.is_client
                    || present.len() == 1 && !site.is_loopback())
        };
        let remnants: Vec<&Tenant> = present.iter().filter(can_take_over).collect();
        for remnant in &remnants {
            self.values.set(&remnant.remnant_key(), Value::UNSET);
            // an app that moves here gets no openings that it did not have
            let is_new = self.earlier.app(name).is_none();
            let left = remnant.claim.access.select(|it, value| {
                !tenant.claim.access.has(it) && (is_new || it.restricts(value))
            });
            self.keep(name, &left);
            self.set_whole_host(name, remnant.claim.whole_host);
        }
        if !remnants.is_empty() {
            return;
        }
        if is_command && !present.is_empty() && !tenant.claim.is_client {
            self.set_whole_host(name, Some(false));
        }
        if let [owner] = present
            && owner.has_whole_host()
            && owner.claim.whole_host.is_none()
            && !owner.is_remnant
            && table.tenants(site).iter().any(|it| it.is_app(&owner.name))
            && owner.claim.access.0.keys().any(|it| {
                is_command
                    || owner.claim.is_client
                    || !self.intent.file.contains(&it.member().of(&owner.name))
            })
        {
            self.set_whole_host(&owner.name, Some(true));
        }
    }

    /// Written rules follow an app to a host that has no other app and no rule. Public rules and
    /// `public_networks` stay behind. Returns the pages that had no condition from the app.
    fn take_rules_along(&mut self, tenant: &Tenant, table: &Table) -> Vec<(Target, Policy)> {
        let site = &tenant.url.site;
        let mut old_sites = self
            .earlier
            .app(&tenant.name)
            .map(AppConfig::sites)
            .unwrap_or_default();
        old_sites.sort_by_key(|it| table.tenants(it).iter().any(|it| it.is_app(&tenant.name)));
        let is_free = tenant.place.is_some()
            && !table.is_shared(site)
            && self.values.rules_at(site.clone()).next().is_none();
        let has_rules =
            |it: &Site| is_free && it != site && self.before.rules_at(it.clone()).next().is_some();
        let Some(old_site) = old_sites.into_iter().find(has_rules) else {
            return Vec::new();
        };
        let mut pages = Vec::new();
        for (old, rule) in self
            .before
            .rules_at(old_site)
            .filter(|it| !it.1.is_public())
        {
            let target = Target {
                site: site.clone(),
                ..old.clone()
            };
            let own = RuleOptions {
                public_networks: Vec::new(),
                ..rule.options()
            };
            if old.is_whole_site() {
                let mut rule = rule.clone().with_options(&own);
                if !rule.is_clients_only() {
                    let named = OwnAccess::named_by(&rule);
                    let lacking = named.select(|it, _| !tenant.claim.access.has(it));
                    self.keep(&tenant.name, &lacking);
                    rule = rule.plain().with_permits_of(Policy::everyone());
                    rule.signs = false;
                }
                if rule != Policy::everyone() {
                    rule.inherits = true;
                    self.values.insert_rule(target, rule);
                }
                continue;
            }
            let moved = rule.clone().with_options(&with_conditions_of(
                own,
                &inherited_options(&target, &self.earlier.rows),
            ));
            if self.earlier.rows.policy_at(old) == Some(&rule.plain())
                && self
                    .intent
                    .named(&tenant.name, &tenant.claim.access)
                    .conditions()
                    .is_empty()
            {
                pages.push((target.clone(), moved.clone()));
            }
            self.values.insert_rule(target, moved);
        }
        pages
    }
}

/// Whether an app still has its pages. With a whole host, its URL is only the start page.
fn stays(old: &Tenant, new: &Tenant) -> bool {
    old.url.site == new.url.site
        && (old.place == new.place
            || has_same_url(old, new) && old.claim.is_client == new.claim.is_client)
}

/// Routes ignore the letter case of paths.
fn has_same_url(old: &Tenant, new: &Tenant) -> bool {
    old.url == new.url || new.claim.is_routed_by_path && old.url.competes_with(&new.url)
}
