//! Keep: gives an app, as its own, the values that a change would otherwise take from it.

use std::cell::LazyCell;
use std::collections::BTreeSet;

use sojourn_base::config::{AppConfig, Aspect, Member, OwnAccess, Policy, Setting, Site, ValueKey};
use sojourn_base::error::{Error, Result};
use sojourn_base::text::text;

use super::{Edit, EditKind, give};
use crate::entries::{audiences, rule_on_app, target_of_url};
use crate::table::Table;
use crate::table::rows::with_conditions_of;
use crate::{AccessRules, AccessTarget, Audience};

impl Edit<'_> {
    pub(super) fn keep(&mut self, name: &str, access: &OwnAccess) {
        if access.is_empty() {
            return;
        }
        give(name, access, self.values);
        let lines: Vec<_> = access
            .0
            .iter()
            .map(|(it, value)| format!("{} = {value}", it.name()))
            .collect();
        self.notes.push(format!(
            "the app {name} keeps {} as its own\n  hint: add that to [apps.{name}] if a file defines the app; \
             `sojourn settings unset apps.{name}.KEY` lets it inherit",
            lines.join(" and ")
        ));
    }

    /// Like [`keep`](Self::keep), and its groups reach no other app.
    fn keep_apart(&mut self, app: &AppConfig, access: &OwnAccess, table: &Table) {
        let is_shared = app.sites().iter().any(|site| table.is_shared(site));
        if access.has(Aspect::Groups) && is_shared && app.whole_host.is_none() {
            self.values.set(&Member::AppWholeHost.of(&app.name), false);
        }
        self.keep(&app.name, access);
    }

    /// A moved app keeps the restrictions that it had, and a new one those that its URL had.
    pub(super) fn keep_restrictions(&mut self, names: &BTreeSet<String>) {
        let table = self.intent.table(self.values);
        for app in names.iter().filter_map(|name| table.app(name)) {
            let earlier = self.earlier.app(&app.name);
            if self.is_decided_by_change(app, &table) {
                continue;
            }
            let was = self.earlier.access_of(earlier.unwrap_or(app));
            let now = table.access_of(app);
            let mut lost = find_stricter(&was, &now);
            // the rules for its pages may have closed the new host
            let had_groups = was.people().is_some_and(|was| match now.people() {
                Some(now) => Audience::from(&now).exceeds(&Audience::from(&was)),
                None => earlier.is_some(),
            });
            lost.0.extend(
                was.without(&now)
                    .select(|it, _| it == Aspect::Groups && had_groups)
                    .0,
            );
            if earlier.is_none() && self.intent.kind == EditKind::File {
                lost = lost.select(|it, _| self.is_unknown_to_file(it, app));
            }
            let is_said = |it: Aspect| {
                self.intent.entered.contains(&it.member().of(&app.name))
                    || earlier.is_some_and(|app| app.access.has(it))
            };
            self.keep_apart(
                app,
                &lost.select(|it, _| !is_said(it) && !now.is_empty()),
                &table,
            );
        }
    }

    /// Whether a new app enters the pages of one that has this value from elsewhere than the file.
    fn is_unknown_to_file(&self, aspect: Aspect, app: &AppConfig) -> bool {
        let owner = target_of_url(app).and_then(|url| self.earlier.owner(&url));
        owner.is_some_and(|it| {
            it.claim.access.has(aspect) && !self.intent.file.contains(&aspect.member().of(&it.name))
        })
    }

    /// Whether the change also writes the rule for an app's new place.
    fn is_decided_by_change(&self, app: &AppConfig, table: &Table) -> bool {
        rule_on_app(&table.rules_for(app), app).is_some_and(|ruling| {
            ruling.rules().any(|it| {
                let written = self.intent.entered.policy_at(&it.target);
                written.is_some() && written != self.before.policy_at(&it.target)
            })
        })
    }

    /// A change of one app leaves the others on its hosts as they are.
    pub(super) fn keep_neighbours(&mut self, moved: &BTreeSet<String>) -> Result<()> {
        let is_command = self.intent.kind == EditKind::Command;
        let keys = self.intent.entered.keys();
        let rules = keys.filter_map(|key| {
            if let ValueKey::Rule(it) = key {
                Some(&it.site)
            } else {
                None
            }
        });
        let written: BTreeSet<&Site> = rules.filter(|_| is_command).collect();
        let named: BTreeSet<&str> = self
            .intent
            .entered
            .of_setting(Setting::Apps)
            .map(|it| it.0.name())
            .chain(moved.iter().map(String::as_str))
            .collect();
        if named.is_empty() {
            return Ok(());
        }
        let earlier = self.earlier;
        let table = self.intent.table(self.values);
        let apps = named
            .iter()
            .flat_map(|name| [earlier.app(name), table.app(name)])
            .flatten();
        let sites: BTreeSet<Site> = apps.flat_map(AppConfig::sites).collect();
        let before = LazyCell::new(|| earlier.rules());
        let after = LazyCell::new(|| table.rules());
        let is_affected = |app: &&AppConfig| {
            let own = app.sites();
            let mut deciding = own
                .iter()
                .flat_map(Site::with_wildcards)
                .chain(Site::of_app(&app.name));
            !named.contains(app.name.as_str())
                && own.iter().any(|it| sites.contains(it))
                && !deciding.any(|it| written.contains(&it))
                && differs(app, &before, &after)
        };
        let affected: Vec<&AppConfig> = table.apps.iter().filter(is_affected).collect();
        if affected.is_empty() {
            return Ok(());
        }
        for app in &affected {
            let was = earlier.access_of(app);
            let mut lost = was.without(&table.access_of(app));
            if lost.has(Aspect::Groups) {
                // an app with groups does not inherit these
                lost.0.extend(
                    was.select(|it, value| {
                        matches!(it, Aspect::PublicNetworks | Aspect::Clients)
                            && *value != it.empty()
                    })
                    .0,
                );
            }
            self.keep_apart(app, &lost, &table);
        }
        let table = self.intent.table(self.values);
        let after = table.rules();
        match affected
            .iter()
            .find(|app| differs(app, &before, &after) || has_rival(&app.name, &table))
        {
            Some(app) => Err(neighbour_error(&app.name)),
            None => Ok(()),
        }
    }

    /// `--replace` keeps the conditions that no file has set, as far as they are stricter than inherited ones.
    pub(super) fn keep_conditions(&mut self) {
        let table = self.intent.table(self.values);
        let apps = self.earlier.apps.iter();
        for earlier in apps.filter(|app| !app.access.conditions().is_empty()) {
            let is_renamed = |it: &&AppConfig| !it.url.is_empty() && it.url == earlier.url;
            let same = table.app(&earlier.name);
            let Some(app) = same.or_else(|| table.apps.iter().find(is_renamed)) else {
                continue;
            };
            let own = earlier.access.select(|it, _| {
                !app.access.has(it)
                    && !self
                        .intent
                        .offered
                        .contains(&it.member().of(&earlier.name).to_string())
            });
            let inherited = table.access_at_place(app);
            if !inherited.is_empty() {
                self.keep(&app.name, &find_stricter(&own, &inherited));
            }
        }
    }
}

/// What the conditions in `own` add to the `inherited` ones. Networks without a common address stay as they are.
pub(super) fn find_stricter(own: &OwnAccess, inherited: &OwnAccess) -> OwnAccess {
    let base = inherited.conditions().apply_to(&Policy::everyone());
    let added = own.conditions().apply_to(&Policy::everyone());
    let both = with_conditions_of(added.options(), &base.options());
    OwnAccess::of(&added.with_options(&both)).without(&OwnAccess::of(&base))
}

/// Whether other people may enter an app, more may open its URL, or its `sign` differs. Apps behind the
/// built-in proxy share `sign` with their host.
fn differs(app: &AppConfig, before: &AccessRules, after: &AccessRules) -> bool {
    audiences(before, app) != audiences(after, app)
        || AccessTarget::of_url(&app.url).is_ok_and(|url| {
            after
                .rule_on(&url)
                .audience()
                .exceeds(&before.rule_on(&url).audience())
                || app.route.is_none() && after.signs(url.host()) != before.signs(url.host())
        })
}

/// Whether another app has the same pages, and sets one of this app's values differently.
pub fn has_rival(name: &str, table: &Table) -> bool {
    table.tenancies(name).into_iter().any(|own| {
        let mut others = table
            .tenants(&own.url.site)
            .iter()
            .filter(|it| !it.is_remnant);
        others.any(|other| {
            let places = own.place.as_ref().zip(other.place.as_ref());
            let own = &own.claim.access;
            let other = &other.claim.access;
            places.is_some_and(|(one, another)| one.competes_with(another))
                && own.without(other).0.keys().any(|it| other.has(*it))
        })
    })
}

pub fn neighbour_error(name: &str) -> Error {
    Error::Invalid {
        field: "groups",
        message: text!("refusal-app-neighbour", name = name),
    }
}
