//! Preserve access: stores in an app the groups and conditions that the app inherited, and would lose by a change.
//!
//! If the wiki inherits MFA from `*.example.com` and moves to `example.org`, Sojourn stores `apps.wiki.factor = 2`.

use std::collections::BTreeSet;
use std::iter::zip;

use sojourn_base::config::{
    AppConfig, Aspect, Member, OwnAccess, Policy, RuleScope, Setting, Target, ValueKey, WholeHost,
};
use sojourn_base::error::{Error, Result};
use sojourn_base::text::text;

use super::{Edit, EditKind, give};
use crate::entries::{audiences, is_behind_proxy, rule_on_app, target_of_url};
use crate::table::rows::with_conditions_of;
use crate::table::{AppAtHost, Table, parse_page};
use crate::{AccessRules, AccessTarget, Audience, common_policy};

impl Edit<'_> {
    /// Stores `access` in the settings of the app `name`, and warns the admin, who did not type these values.
    pub(super) fn keep(&mut self, name: &str, access: &OwnAccess) {
        if access.is_empty() {
            return;
        }
        give(name, access, self.values);
        let lines: Vec<_> = access
            .values()
            .map(|value| format!("{} = {}", value.aspect().name(), value.to_json()))
            .collect();
        self.notes.push(format!(
            "the app {name} keeps {} as its own\n  hint: add that to [apps.{name}] if a file defines the app; \
             `sojourn settings unset apps.{name}.KEY` lets it inherit",
            lines.join(" and ")
        ));
    }

    /// Stores `access` in the app with a warning, like [`keep`](Self::keep), but without affecting other apps.
    ///
    /// On a shared host, an app that gets groups also gets `whole_host = false`, unless that setting has a value.
    /// Otherwise these groups would become the default for the whole host.
    fn keep_apart(&mut self, app: &AppConfig, access: &OwnAccess, table: &Table) {
        if access.has(Aspect::Groups) && table.shares_a_host(app) && app.whole_host.is_auto() {
            self.values
                .set(&Member::AppWholeHost.of(&app.name), WholeHost::No);
        }
        self.keep(&app.name, access);
    }

    /// Stores in each named app the inherited groups and conditions that the change would take away.
    ///
    /// An app that inherited MFA from `*.example.com` gets `factor = 2` when it moves to `example.org`. A new app gets
    /// the restrictions that protected its URL before.
    pub(super) fn keep_restrictions(&mut self, names: &BTreeSet<String>) {
        if names.is_empty() {
            return;
        }
        let table = self.new_table();
        for app in names.iter().filter_map(|name| table.app(name)) {
            if !self.is_decided_by_change(app, &table) {
                let mut lost = self.find_default_of_file(app, &table).unwrap_or_default();
                lost.merge(self.find_lost_restrictions(app, &table));
                self.keep_apart(app, &lost, &table);
            }
        }
    }

    /// When a command makes a shared host public, keeps the sign-in to the OIDC clients on that host restricted.
    ///
    /// A chat that inherited `staff` from `wiki.example.com`, the host of its callback, gets `groups = ["staff"]`.
    pub(super) fn keep_sign_ins(&mut self) {
        for (host, rule) in self.intent.entered.rules() {
            if rule.is_public() && host.is_whole_scope() && self.old_table.is_shared(&host.scope) {
                let apps = self.old_table.apps_at(&host.scope).iter();
                let clients = apps.filter(|app| app.access.is_client && !app.is_removed);
                self.keep_restrictions(&clients.map(|app| app.name.clone()).collect());
            }
        }
    }

    /// When the record of a removed app is deleted, stores in the nested apps the restrictions that they inherited.
    ///
    /// If `/api/users` inherited MFA from the removed app at `/api`, the app at `/api/users` gets `factor = 2`.
    pub(super) fn keep_inner_apps(&mut self, removed: &AppAtHost) {
        let apps = self.old_table.apps_at(&removed.url.scope).iter();
        let inner = apps.filter(|app| {
            let mut enclosing = self.old_table.enclosing_apps(&app.name);
            let is_inside =
                removed.encloses(&app.url) || enclosing.any(|outer| outer.url == removed.url);
            is_inside && !app.is_removed
        });
        self.keep_restrictions(&inner.map(|app| app.name.clone()).collect());
    }

    /// The groups that a file's new app would inherit from another app on its host if the cluster had only that file.
    ///
    /// Say the file gives the wiki `staff`, and adds `/ci` without groups. On a new cluster, `/ci` would inherit
    /// `staff`. Here an earlier command stored `whole_host = false` for the wiki, which prevents that, so this returns
    /// `staff`. `None` if the new app admits nobody extra without these groups.
    fn find_default_of_file(&self, app: &AppConfig, table: &Table) -> Option<OwnAccess> {
        let is_new_in_file = !self.intent.is_command() && self.old_table.app(&app.name).is_none();
        if !is_new_in_file || app.wanted.is_some() || !table.shares_a_host(app) {
            return None;
        }
        let scopes = app.scopes();
        let mut values = None;
        for neighbour in scopes.iter().flat_map(|scope| table.apps_at(scope)) {
            let key = Member::AppWholeHost.of(&neighbour.name);
            let is_set_by_command =
                neighbour.access.whole_host == WholeHost::No && !self.intent.file.contains(&key);
            if is_set_by_command && self.intent.is_in_file(&neighbour.name, Aspect::Groups) {
                values
                    .get_or_insert_with(|| self.values.clone())
                    .set(&key, WholeHost::Auto);
            }
        }
        let default = Table::of(&values?).access_of(app).only(Aspect::Groups);
        let admitted = Audience::from(&table.access_of(app).people()?);
        admitted
            .exceeds(&Audience::from(&default.people()?))
            .then_some(default)
    }

    /// The inherited groups and conditions that `app` would lose as a side effect of the change, such as MFA in a move.
    ///
    /// A new app is compared with what protected its URL before. Values that the change itself names are left out.
    fn find_lost_restrictions(&self, app: &AppConfig, table: &Table) -> OwnAccess {
        let new = table.access_of(app);
        if new.is_empty() {
            return OwnAccess::default();
        }
        let old_app = self.old_table.app(&app.name);
        if old_app.is_none() && !self.takes_pages_unasked(app) {
            return OwnAccess::default();
        }
        let old = self.old_table.access_of(old_app.unwrap_or(app));
        let mut lost = find_stricter(&old, &new);
        let loses_groups = match (old.people(), new.people()) {
            (Some(old), Some(new)) => Audience::from(&new).exceeds(&Audience::from(&old)),
            // the rules for its pages may have closed the new host
            (Some(_), None) => old_app.is_some(),
            (None, _) => false,
        };
        if loses_groups {
            lost.merge(old.only(Aspect::Groups));
        }
        if let Some(old_app) = old_app {
            lost = lost.missing_from(&old_app.access);
        } else if self.intent.kind == EditKind::File {
            lost = lost.select(|aspect| self.is_unknown_to_file(aspect, app));
        }
        lost.select(|aspect| !self.intent.entered.contains(&aspect.member().of(&app.name)))
    }

    /// Whether a new app must keep the restrictions that its URL had, because another app may serve pages there.
    ///
    /// A wiki with the URL `example.com/wiki` may also serve `/ci`, so a new app at `/ci` must not lift the wiki's MFA.
    /// False if the command sets the new app's `whole_host`, or if the wiki is behind the built-in proxy, which sends
    /// the wiki nothing outside `/wiki`.
    fn takes_pages_unasked(&self, app: &AppConfig) -> bool {
        let Some(url) = target_of_url(app).filter(|_| !app.is_client()) else {
            return true;
        };
        let states_extent = self.intent.is_command()
            && self
                .intent
                .entered
                .sets(&Member::AppWholeHost.of(&app.name));
        let had_no_upstream = self
            .old_table
            .owner(&url)
            .is_some_and(|owner| owner.access.is_routed_by_path && !owner.url.includes(&url));
        !states_extent && !had_no_upstream
    }

    /// Whether the app that covered the URL of the new `app` until now has a value for `aspect` that the file lacks.
    ///
    /// For example, an admin turned on MFA for the wiki in the console, and the file now adds an app on that host.
    fn is_unknown_to_file(&self, aspect: Aspect, app: &AppConfig) -> bool {
        let owner = target_of_url(app).and_then(|url| self.old_table.owner(&url));
        owner.is_some_and(|owner| {
            owner.access.own.has(aspect) && !self.intent.is_in_file(&owner.name, aspect)
        })
    }

    /// Whether the change adds or edits a rule that decides who may enter `app`, such as the rule for its new host.
    fn is_decided_by_change(&self, app: &AppConfig, table: &Table) -> bool {
        rule_on_app(&table.rules_for(app), app).is_some_and(|ruling| {
            ruling.rules().any(|rule| {
                let entered = self.intent.entered.policy_at(&rule.target);
                entered.is_some() && entered != self.old_values.policy_at(&rule.target)
            })
        })
    }

    /// Keeps access to the other apps on a host the same when one app there changes. Nested apps still inherit.
    ///
    /// If an OIDC client inherits `staff` from the wiki on its host, and the wiki is opened to `guests`, this stores
    /// `groups = ["staff"]` in the client. If its callback is below the wiki's URL, it does follow the wiki's
    /// restrictions, so that it loses a revoked group too.
    ///
    /// # Errors
    /// `Invalid` if access to another app would still change after these values are stored.
    pub(super) fn keep_neighbours(&mut self, moved: &BTreeSet<String>) -> Result<()> {
        let entered = self.intent.entered.of_setting(Setting::Apps);
        let mut changed: BTreeSet<&str> = entered.map(|(key, _)| key.name()).collect();
        changed.extend(moved.iter().map(String::as_str));
        if changed.is_empty() {
            return Ok(());
        }
        let table = self.new_table();
        let mut neighbours = self.list_neighbours(&changed, &table);
        if neighbours.is_empty() {
            return Ok(());
        }
        let old_rules = self.old_table.rules();
        let new_rules = table.rules();
        let followers = self.list_followers(&neighbours, &changed, &table);
        let is_affected = |app: &AppConfig, rules: &AccessRules| {
            if followers.contains(&app.name) {
                gains(app, &old_rules, rules)
            } else {
                differs(app, &old_rules, rules)
            }
        };
        neighbours.retain(|app| is_affected(app, &new_rules));
        if neighbours.is_empty() {
            return Ok(());
        }
        for app in &neighbours {
            let old = self.old_table.access_of(app);
            let new = table.access_of(app);
            let lost = if followers.contains(&app.name) {
                find_lifted(&old, &new)
            } else {
                find_lost(&old, &new)
            };
            self.keep_apart(app, &lost, &table);
        }

        let final_table = self.new_table();
        let final_rules = final_table.rules();
        for app in neighbours {
            if is_affected(app, &final_rules) || has_conflicting_app(&app.name, &final_table) {
                return Err(neighbour_error(&app.name));
            }
        }
        Ok(())
    }

    /// The names of the `neighbours` that are OIDC clients with a callback below the URL of a `changed` app that stays.
    fn list_followers(
        &self,
        neighbours: &[&AppConfig],
        changed: &BTreeSet<&str>,
        table: &Table,
    ) -> BTreeSet<String> {
        let is_in_changed_app = |page: Target| {
            table.owner(&page).is_some_and(|owner| {
                let was_here = self.old_table.is_page_of(&page, &owner.name);
                let is_changed = !owner.is_removed && changed.contains(owner.name.as_str());
                is_changed && was_here && !owner.access.is_client && owner.url.includes(&page)
            })
        };
        let mut followers = BTreeSet::new();
        for app in neighbours.iter().filter(|app| !is_behind_proxy(app)) {
            let callbacks = app.connection.callbacks.iter();
            if callbacks
                .filter_map(|url| parse_page(url))
                .any(is_in_changed_app)
            {
                followers.insert(app.name.clone());
            }
        }
        followers
    }

    /// The apps that share an old or new host with a `changed` app, and whose access must stay the same.
    ///
    /// Leaves out the apps that the admin means to affect: those nested in a changed app, and those for whose host,
    /// wildcard or sign-in the command names a rule.
    fn list_neighbours<'t>(
        &self,
        changed: &BTreeSet<&str>,
        table: &'t Table,
    ) -> Vec<&'t AppConfig> {
        let changed_hosts: BTreeSet<RuleScope> = changed
            .iter()
            .flat_map(|name| [self.old_table.app(name), table.app(name)])
            .flatten()
            .flat_map(AppConfig::scopes)
            .collect();
        let mut named_scopes = BTreeSet::new();
        for key in self.intent.entered.keys() {
            if let ValueKey::Rule(target) = key
                && self.intent.is_command()
            {
                named_scopes.insert(&target.scope);
            }
        }
        named_scopes.extend(self.intent.list_claimed_hosts(table));
        table
            .apps
            .iter()
            .filter(|app| !changed.contains(app.name.as_str()))
            .filter(|app| {
                app.scopes()
                    .iter()
                    .any(|scope| changed_hosts.contains(scope))
            })
            .filter(|app| !is_decided_at(app, &named_scopes))
            .filter(|app| {
                let mut enclosing = table.enclosing_apps(&app.name);
                !enclosing.any(|outer| {
                    !outer.is_removed
                        && changed.contains(outer.name.as_str())
                        && self.intent.reaches_inner_apps(outer, self.old_table)
                })
            })
            .collect()
    }

    /// When a file replaces all settings, keeps the conditions that admins set on apps outside that file.
    ///
    /// So a deployment does not drop the MFA that an admin turned on in the console. A condition is dropped if the file
    /// once named it, or if the app inherits one that is at least as strict.
    pub(super) fn keep_conditions(&mut self) {
        let table = self.new_table();
        for old in &self.old_table.apps {
            if old.access.conditions().is_empty() {
                continue;
            }
            let Some(app) = find_successor(old, &table) else {
                continue;
            };
            let never_in_file = old.access.missing_from(&app.access).select(|aspect| {
                let key = aspect.member().of(&old.name);
                !self.intent.offered.contains(&key.to_string())
            });
            let inherited = table.access_at_place(app);
            if !inherited.is_empty() {
                self.keep(&app.name, &find_stricter(&never_in_file, &inherited));
            }
        }
    }
}

/// Finds the `old` app in the new `table`: by name, or by URL if the app was renamed.
fn find_successor<'t>(old: &AppConfig, table: &'t Table) -> Option<&'t AppConfig> {
    let mut with_url = table.apps.iter().filter(|app| !app.url.is_empty());
    table
        .app(&old.name)
        .or_else(|| with_url.find(|app| app.url == old.url))
}

/// Whether `scopes` contains a host of the app, a wildcard that covers such a host, or the app's sign-in `app:NAME`.
fn is_decided_at(app: &AppConfig, scopes: &BTreeSet<&RuleScope>) -> bool {
    app.scopes()
        .iter()
        .flat_map(RuleScope::with_wildcards)
        .chain(RuleScope::of_app(&app.name))
        .any(|scope| scopes.contains(&scope))
}

/// The groups and options to store in an app so that it keeps its `old` access instead of getting the `new` one.
fn find_lost(old: &OwnAccess, new: &OwnAccess) -> OwnAccess {
    let mut lost = old.without(new);
    if lost.has(Aspect::Groups) {
        // an app with groups does not inherit these
        lost.merge(old.only(Aspect::PublicNetworks).non_empty());
        lost.merge(old.only(Aspect::Clients).non_empty());
    }
    lost
}

/// The groups and conditions to store in an OIDC client so that it gains nothing by the `new` access.
///
/// It gets the groups that both admit. An app cannot store "nobody", so without a common group it keeps the `old` ones.
fn find_lifted(old: &OwnAccess, new: &OwnAccess) -> OwnAccess {
    let mut lifted = find_stricter(old, new);
    if let (Some(old_people), Some(new_people)) = (old.people(), new.people())
        && Audience::from(&new_people).exceeds(&Audience::from(&old_people))
    {
        lifted.merge(old.only(Aspect::Groups));
        lifted.merge(OwnAccess::of(&common_policy(&old_people, &new_people)).only(Aspect::Groups));
    }
    lifted
}

/// The conditions that an app must store so that `own` applies in addition to the `inherited` conditions.
///
/// If `own` has MFA and `max_age = "1h"`, and `max_age = "15m"` is inherited, the result is only MFA. Two lists of
/// networks are intersected; if they do not overlap, the list in `own` wins.
pub(super) fn find_stricter(own: &OwnAccess, inherited: &OwnAccess) -> OwnAccess {
    let base = inherited.conditions().apply_to(&Policy::everyone());
    let added = own.conditions().apply_to(&Policy::everyone());
    let both = with_conditions_of(added.options(), &base.options());
    OwnAccess::of(&added.with_options(&both)).without(&OwnAccess::of(&base))
}

/// Whether replacing the `old` rules with the `new` ones does more to `app` than to restrict it.
fn gains(app: &AppConfig, old: &AccessRules, new: &AccessRules) -> bool {
    let mut entries = zip(audiences(old, app), audiences(new, app));
    entries.any(|(old, new)| new.exceeds(&old)) || affects_url(app, old, new)
}

/// Whether replacing the `old` rules with the `new` ones changes who may enter `app`, or affects its URL.
fn differs(app: &AppConfig, old: &AccessRules, new: &AccessRules) -> bool {
    audiences(old, app) != audiences(new, app) || affects_url(app, old, new)
}

/// Whether more users may open the URL of `app`, or the signed identity header (`sign`) is turned on or off for its host.
fn affects_url(app: &AppConfig, old: &AccessRules, new: &AccessRules) -> bool {
    let Ok(url) = AccessTarget::of_url(&app.url) else {
        return false;
    };
    let opens_url = new
        .rule_on(&url)
        .audience()
        .exceeds(&old.rule_on(&url).audience());
    // apps behind the built-in proxy share `sign` with their host
    let changes_sign = app.route.is_none() && new.signs(url.host()) != old.signs(url.host());
    opens_url || changes_sign
}

/// Whether the app `name` and another app cover the same pages, but disagree on their groups or on an option.
///
/// Rules ignore ports, so `example.com:8001` for `staff` conflicts with `example.com:8002` for `ops`.
pub fn has_conflicting_app(name: &str, table: &Table) -> bool {
    table.hosts_of(name).into_iter().any(|app| {
        let mut others = table.apps_at(&app.url.scope).iter();
        others.any(|other| !other.is_removed && are_in_conflict(app, other))
    })
}

/// Whether a second app with the same URL overrides the groups or an option of the app `name` at that URL.
///
/// For example, `name` is at `example.com/wiki` and covers the whole host for `staff`, while the second app covers only
/// `/wiki`, for `ops`.
pub fn is_overridden_at_its_url(name: &str, table: &Table) -> bool {
    let mut hosts = table.hosts_of(name).into_iter();
    hosts.any(|app| {
        let owner = table.owner(&app.url).filter(|_| app.is_at_path());
        owner.is_some_and(|owner| {
            !owner
                .access
                .own
                .conflicting_with(&app.access.own)
                .is_empty()
        })
    })
}

fn are_in_conflict(app: &AppAtHost, other: &AppAtHost) -> bool {
    let (Some(place), Some(other_place)) = (&app.place, &other.place) else {
        return false;
    };
    place.competes_with(other_place)
        && !app
            .access
            .own
            .conflicting_with(&other.access.own)
            .is_empty()
}

/// The error that refuses a change because, as a side effect, access to the app `name` would change too.
pub fn neighbour_error(name: &str) -> Error {
    Error::Invalid {
        field: "groups",
        message: text!("refusal-app-neighbour", name = name),
    }
}
