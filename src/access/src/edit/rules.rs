//! Rules: a change of a row of the table goes to the app or the rule that the row comes from.

use sojourn_base::config::{
    Aspect, Collection, OwnAccess, Policy, Setting, Site, Target, Value, ValueKey,
};
use sojourn_base::error::{Error, Result};

use super::{Edit, EditKind, give, unset};
use crate::table::rows::{people_of, tighten};
use crate::table::{Table, Tenant};

impl Edit<'_> {
    pub(super) fn edit_rows(&mut self) -> Result<()> {
        for (key, value) in self.intent.entered.of_setting(Setting::Access) {
            let ValueKey::Rule(target) = key else {
                continue;
            };
            match value {
                Value::Rule(policy) if policy.inherits => {}
                Value::Rule(policy) => self.write_row(target, policy),
                Value::Plain(_) => self.remove_row(target)?,
            }
        }
        Ok(())
    }

    fn write_row(&mut self, target: &Target, policy: &Policy) {
        let stored = self.before.policy_at(target);
        let authors = self.earlier.authors(target);
        let client = self.find_client(target);
        if authors.is_empty() && client.is_none() && stored.is_none_or(|it| !it.inherits) {
            return;
        }
        let all = OwnAccess::of(policy);
        let shown = self
            .earlier
            .rows
            .policy_at(target)
            .cloned()
            .unwrap_or_else(Policy::everyone);
        let changed = all.without(&OwnAccess::of(&shown));
        let said = all
            .select(|it, _| it == Aspect::Groups || changed.has(it) || self.intent.flags.has(it));
        if let Some((name, own)) = client {
            // the app's values replace those of this rule
            give(name, &said.select(|it, _| own.has(it)), self.values);
            return;
        }
        // an app cannot be public, nor admit others at this host than elsewhere
        let has_groups = said.has(Aspect::Groups);
        let is_split = self.keep_other_rows(&authors, !has_groups);
        let fits_app = has_groups && !is_split;
        for author in &authors {
            let is_owner = author.place.as_ref() == Some(target);
            // the conditions of a public app still protect its other pages
            let mut access = author.claim.access.select(|it, _| {
                fits_app
                    || !is_owner && it != Aspect::Groups
                    || policy.is_public() && it.is_condition()
            });
            access.0.extend(
                said.select(|it, _| fits_app && (is_owner || it == Aspect::Groups))
                    .0,
            );
            author.store(access, self.values);
        }
        let is_shared = target.is_whole_site() && self.earlier.is_shared(&target.site);
        let empty = Policy {
            inherits: true,
            ..Policy::everyone()
        };
        let base = stored.unwrap_or(&empty);
        let mut rule = if !has_groups {
            Policy {
                inherits: base.inherits,
                ..policy.clone()
            }
        } else if is_split {
            edit_rule(
                base,
                &all.select(|it, value| said.has(it) || *value != it.empty()),
            )
        } else if authors.is_empty() || stored.and_then(people_of).is_some() {
            edit_rule(base, &said)
        } else if is_shared || stored.is_some() {
            edit_rule(base, &said.options())
        } else {
            empty.clone()
        };
        rule.send_groups.clone_from(&policy.send_groups);
        let value = if rule == empty {
            Value::UNSET
        } else {
            Value::Rule(rule)
        };
        self.values.set(&ValueKey::Rule(target.clone()), value);
    }

    /// Removes the rule and the values of the app. Beside a written rule, those that the node's file names stay.
    fn remove_row(&mut self, target: &Target) -> Result<()> {
        let key = ValueKey::Rule(target.clone());
        let is_written = self.before.contains(&key);
        let tenants = self.earlier.tenants(&target.site).iter();
        let mut authors = self.earlier.authors(target);
        authors.extend(tenants.filter(|it| it.is_remnant && it.url == *target));
        self.keep_other_rows(&authors, false);
        for author in &authors {
            let is_owner = author.place.as_ref() == Some(target) || author.url == *target;
            let named = author.claim.access.select(|it, _| {
                let key = it.member().of(&author.name);
                !author.is_remnant
                    && (self.intent.entered.sets(&key)
                        || is_written && self.intent.file.contains(&key))
            });
            let kept = author
                .claim
                .access
                .select(|it, _| named.has(it) || !is_owner && it != Aspect::Groups);
            author.store(kept, self.values);
        }
        if is_written || !authors.is_empty() || !self.earlier.rows.contains(&key) {
            return Ok(());
        }
        if let Some((name, own)) = self.find_client(target) {
            unset(name, &own, self.values);
        } else if self.intent.table(self.values).rows.contains(&key) {
            let message = format!(
                "the rule for {target} is computed from other rules and apps\nhint: `sojourn settings check` names them; \
                 change these, or replace this rule with `sojourn settings allow`"
            );
            return Err(Error::Invalid {
                field: "",
                message: message.into(),
            });
        }
        Ok(())
    }

    /// Before these clients lose their values at one host, stores their rows for the sign-in and for other hosts.
    /// `always` includes a sign-in that has no row yet. Returns whether there was any.
    fn keep_other_rows(&mut self, authors: &[&Tenant], always: bool) -> bool {
        let earlier = self.earlier;
        let mut rows = Vec::new();
        for author in authors.iter().filter(|it| !it.is_remnant) {
            let Some(app) = earlier.app(&author.name).filter(|it| it.is_client()) else {
                continue;
            };
            let sites = app.sites().into_iter().filter(|it| *it != author.url.site);
            let pages = earlier.rows.rules_of(sites).into_iter();
            let own = pages.filter(|row| {
                earlier
                    .owner(&row.target)
                    .is_some_and(|it| it.is_app(&app.name))
            });
            rows.extend(own.map(|it| (it.target, it.policy)));
            if let Some(target) = Site::of_app(&app.name).map(Target::from) {
                let in_effect = || earlier.access_of(app).apply_to(&Policy::clients_only());
                let row = earlier.rows.policy_at(&target).cloned();
                rows.extend(
                    row.or_else(|| always.then(in_effect))
                        .map(|it| (target, it)),
                );
            }
        }
        rows.retain(|it| !self.intent.entered.contains(&ValueKey::Rule(it.0.clone())));
        let is_any = !rows.is_empty();
        for (target, row) in rows {
            self.values.insert_rule(target, row);
        }
        is_any
    }

    /// The name and the values of the client whose sign-in this is, if it has any.
    fn find_client<'t>(&self, target: &'t Target) -> Option<(&'t str, OwnAccess)> {
        let Site::App(name) = &target.site else {
            return None;
        };
        let own = self.earlier.app(name)?.access.for_sign_in();
        (!own.is_empty() && self.values.contains(&Collection::Apps.of(name)))
            .then_some((name.as_str(), own))
    }

    /// A file's rule for the place of an app replaces the values that the file does not give that app, except
    /// for conditions that the rule lacks.
    pub(super) fn yield_to_rules(&mut self) {
        let intent = self.intent;
        for (target, rule) in intent.entered.rules().filter(|it| !it.1.inherits) {
            let stays = |name: &str, own: &OwnAccess| {
                own.select(|it, value| {
                    intent.file.contains(&it.member().of(name))
                        || it.is_condition()
                            && it.restricts(value)
                            && !OwnAccess::named_by(rule).has(it)
                })
            };
            for author in self
                .earlier
                .authors(target)
                .into_iter()
                .filter(|it| it.place.as_ref() == Some(target))
                .filter(|it| !it.is_remnant || intent.kind != EditKind::Replace)
            {
                let name = if author.is_remnant { "" } else { &author.name };
                let groups = Aspect::Groups.member().of(name);
                if self.values.contains(&groups) && !intent.file.contains(&groups) {
                    self.keep_other_rows(&[author], false);
                }
                author.store(stays(name, &author.claim.access), self.values);
            }
            if let Some((name, own)) = self.find_client(target) {
                unset(name, &own.without(&stays(name, &own)), self.values);
            }
        }
    }

    /// A new rule for a page has only the conditions that it names, unless those of its app come with it.
    pub(super) fn exempt_pages(&mut self) {
        let intent = self.intent;
        let is_command = intent.kind == EditKind::Command;
        for (page, rule) in intent
            .entered
            .rules()
            .filter(|it| it.1.is_plain() && !intent.keeps_conditions)
        {
            let Some(owner) = self.earlier.owner(page) else {
                continue;
            };
            if owner.claim.access.conditions().is_empty()
                || self.values.policy_at(page) != Some(rule)
            {
                continue;
            }
            let unchanged = self
                .before
                .policy_at(page)
                .filter(|it| !is_command && it.plain() == *rule);
            let mut rule = with_exemptions(page, rule, self.earlier);
            rule.exempt.retain(|aspect| {
                let key = aspect.member().of(&owner.name);
                let stays =
                    self.values.contains(&key) || self.values.contains(&owner.remnant_key());
                stays
                    && !intent.source().contains(&key)
                    && unchanged.is_none_or(|it| it.exempt.contains(aspect))
            });
            if !rule.exempt.is_empty() && unchanged.is_none() {
                let names: Vec<_> = rule.exempt.iter().map(|it| it.name()).collect();
                self.notes.push(format!(
                    "{page} is exempt from these conditions of the app {}: {}\n  hint: to apply them, name them in this rule, as with --factor 2",
                    owner.name, names.join(", ")
                ));
            }
            self.values.insert_rule(page.clone(), rule);
        }
    }
}

/// A rule with these values. If it inherits, it remembers the empty ones.
pub(super) fn edit_rule(rule: &Policy, said: &OwnAccess) -> Policy {
    let mut rule = said.apply_to(rule);
    rule.exempt.retain(|it| !said.has(*it));
    if rule.inherits {
        rule.exempt
            .extend(said.select(|it, value| *value == it.empty()).0.into_keys());
    }
    rule
}

/// The rule for a page, exempt from each condition of its app that would change it.
pub(super) fn with_exemptions(page: &Target, rule: &Policy, table: &Table) -> Policy {
    let mut exempted = rule.clone();
    if let Some(owner) = table
        .owner(page)
        .filter(|_| !page.is_whole_site() && !rule.inherits)
    {
        let own = &owner.claim.access;
        let changes = |aspect: &Aspect| tighten(rule, &own.select(|it, _| it == *aspect)) != *rule;
        exempted
            .exempt
            .extend(own.conditions().0.into_keys().filter(changes));
    }
    exempted
}
