//! Restored: before its first request, a restored node closes what its configuration file has closed since the backup.
//!
//! The node applies the file's `edits` to a copy of the backup, and calls that "the file". It may be older than the
//! backup, or newer, and nothing says which. So the node only narrows, in four steps:
//!
//! 1. Each app that both have gets the groups and conditions that satisfy both.
//! 2. The node adds the file's missing apps and closed rules, as far as they let nobody new into a URL.
//! 3. It removes the public rules for pages that the file closes, so that these follow their app again.
//! 4. It narrows rules until no page exceeds the `limit`, nor that of the `new_apps`. Otherwise it does not serve.
//!
//! The last step alone would be safe, but rules are harder to read than apps. The steps work on a plan, which is stored
//! as one change, so that one undo takes it back.

mod copy;
mod edits;
mod limit;
mod new_apps;

use std::collections::BTreeSet;

use limit::{Limit, find_in_file};
use new_apps::NewApps;
use sojourn_access::common_policy;
use sojourn_access::edit::EditKind;
use sojourn_access::entries::{is_behind_proxy, target_of_url};
use sojourn_access::impact::AccessReport;
use sojourn_access::table::Table;
use sojourn_access::table::rows::policy_for;
use sojourn_base::config::{
    AccessRule, AppConfig, Collection, Member, Policy, RuleScope, SettingValues, Target, Value,
    ValueKey,
};
use sojourn_base::error::{Error, Hinted, Result};

use super::applied::doubt_applied;
use super::apply::replace_rivals;
use super::{AccessChange, LastStart, Settings};
use crate::actor::Actor;
use crate::settings_store::leftovers::Leftovers;
use crate::settings_store::narrowing::{add_methods, add_rule, find_policy};
use crate::settings_store::{Draft, StoredSettings};

/// How often rules are narrowed. A narrower rule can reveal another, such as a wildcard's behind a host's.
const ROUNDS_MAX: usize = 16;

impl Settings {
    /// Closes what this node's file has closed since the `last` start that the backup remembers, or without one all
    /// that the file closes. Returns how access has changed.
    ///
    /// # Errors
    /// `Conflict` if a URL stays more open than the file says, so that the node must not serve; those of the log.
    pub async fn close_after_restore(&self, last: Option<&LastStart>) -> Result<Vec<AccessChange>> {
        self.log.refresh().await?;
        let stored = self.settings_store.stored_settings();
        let edited = last.and_then(|last| last.list_unseen(&self.own_values, &stored.record));
        let uses_file = !stored.is_in_cluster();
        // where a file from elsewhere differs from an unchanged one, nothing says which is newer, so `status` asks
        let own_edits = last.and_then(|last| last.list_edited(&self.own_values));
        let is_unchanged = own_edits.as_ref().is_some_and(BTreeSet::is_empty);
        if uses_file || is_unchanged || edited.as_ref().is_some_and(BTreeSet::is_empty) {
            return Ok(Vec::new());
        }
        let own = &self.own_values.values;
        let written = self
            .settings_store
            .write_settings(Actor::File, |backup, draft| {
                let file = match &edited {
                    Some(edited) => edits::apply_edits(backup, own, edited),
                    None => own.clone(),
                };
                let mut plan = Plan {
                    settings: self,
                    own,
                    new_apps: NewApps::find(own, &file, backup.table()),
                    file,
                    stored: backup.after(backup.draft()),
                };
                plan.close(backup)?;
                let mut report = AccessReport::default();
                report.compare_again(backup.table(), Table::clone(plan.stored.table()));
                let changes = report.changes.clone();
                *draft = plan.stored.draft();
                if let Some(own_edits) = &own_edits {
                    doubt_applied(own_edits, own, &mut draft.record);
                }
                draft.access = Some(report);
                Ok(changes)
            });
        Ok(written.await?.0)
    }
}

/// The settings of a backup while they are closed, step by step.
struct Plan<'a> {
    settings: &'a Settings,
    /// The node's configuration.
    own: &'a SettingValues,
    file: SettingValues,
    new_apps: NewApps,
    stored: StoredSettings,
}

impl Plan<'_> {
    fn close(&mut self, backup: &StoredSettings) -> Result<()> {
        self.narrow_apps()?;
        let missing = self.select_missing()?;
        self.change(EditKind::File, &missing)?;
        let limit = Limit::new(&self.file, &self.stored);
        self.remove_public_rules(&limit)?;
        self.narrow_rules(&limit)?;
        self.mark_changes(backup)
    }

    /// Notes what has changed, for `status`, and which of that must follow later revocations.
    fn mark_changes(&mut self, backup: &StoredSettings) -> Result<()> {
        let keys = backup.values.differences(&self.stored.values);
        if keys.is_empty() {
            return Ok(());
        }
        let table = self.stored.table().clone();
        let file = Table::of(&self.file);
        let is_leftover = |key: &&ValueKey| {
            let app = table.app(key.name());
            let in_file = app.and_then(|app| find_in_file(app, &file, &table));
            let inherits = key.member() == Some(Member::AppGroups)
                && in_file.is_some_and(|app| app.wanted.is_none());
            inherits || (matches!(key, ValueKey::Rule(_)) && !self.own.contains(key))
        };
        let mut leftovers = Leftovers::read(&self.stored, self.own);
        leftovers.before_restore = [leftovers.of_restore.clone(), leftovers.undecided.clone()];
        leftovers.restored_at = backup.record.revision + 1;
        leftovers
            .of_restore
            .extend(keys.iter().filter(is_leftover).cloned());
        leftovers.unapplied_apps = self.list_unapplied(&file);
        leftovers.undecided.extend(keys);
        leftovers.write(&mut self.stored.record);
        // so that the next change finds nothing to narrow, which would keep this one from being undone
        self.change(EditKind::File, &SettingValues::default())
    }

    /// What decides access at the URLs of the `file`'s apps that the plan lacks, or has elsewhere.
    fn list_unapplied(&self, file: &Table) -> SettingValues {
        let mut values = SettingValues::default();
        for app in file.apps.iter().filter(|app| is_behind_proxy(app)) {
            let url = Member::AppUrl.of(&app.name);
            if app.url.is_empty() || self.file.agrees_with(&self.stored.values, &url) {
                continue;
            }
            for (key, value) in self.file.of_table(&url.table()) {
                if *key == url || key.is_own_access() {
                    values.insert(key.clone(), value.clone());
                }
            }
        }
        values
    }

    fn narrow_apps(&mut self) -> Result<()> {
        let limit = Limit::new(&self.file, &self.stored);
        let mut apps = self.stored.table().apps.clone();
        // inner apps inherit from outer ones
        apps.sort_by_cached_key(|app| target_of_url(app).map(|url| url.path.len()));
        for app in &apps {
            let values = limit.narrow_app(app, self.stored.table());
            if values.is_empty() {
                continue;
            }
            // only a file may also restrict a neighbour that covers the same host
            for kind in [EditKind::Command, EditKind::File] {
                let preview = self.preview(kind, &values)?;
                if preview.is_some_and(|access| !access.iter().any(|change| change.opens)) {
                    self.change(kind, &values)?;
                    break;
                }
            }
        }
        Ok(())
    }

    fn remove_public_rules(&mut self, limit: &Limit) -> Result<()> {
        let mut too_open = limit.list_narrower_rules(self.stored.table());
        too_open.apply(&self.new_apps.list_narrower_rules(self.stored.table()));
        for (target, _) in too_open.rules() {
            let rule = self.stored.values.policy_at(target);
            let is_in_file = self.own.policy_at(target).is_some();
            if is_in_file || !rule.is_some_and(Policy::is_public) {
                continue;
            }
            let removal = SettingValues::single(ValueKey::Rule(target.clone()), Value::UNSET);
            // on a host with other rules, a page without one admits nobody
            let is_wrong = |change: &AccessChange| change.opens || change.after.is_nobody();
            let preview = self.preview(EditKind::File, &removal)?;
            if preview.is_some_and(|access| !access.iter().any(is_wrong)) {
                self.change(EditKind::File, &removal)?;
            }
        }
        Ok(())
    }

    fn narrow_rules(&mut self, limit: &Limit) -> Result<()> {
        let mut tried = SettingValues::default();
        for _ in 0..ROUNDS_MAX {
            let mut rules = limit.list_narrower_rules(self.stored.table());
            // not in the same round, because the rules of the two limits could contradict each other
            if rules.is_empty() {
                rules = self.new_apps.list_narrower_rules(self.stored.table());
            }
            if rules.is_empty() {
                return Ok(());
            }
            // a command stores the rule for an app's URL as its groups, which a wildcard's rule may outrank
            let kind = if rules == tried {
                EditKind::File
            } else {
                EditKind::Command
            };
            match self.narrow(kind, &rules) {
                Err(Error::Invalid { .. } | Error::Conflict(_)) => {
                    for rule in rules.to_rules() {
                        self.narrow_or_close(kind, &rule)?;
                    }
                }
                narrowed => narrowed?,
            }
            tried = rules;
        }
        Err(still_open_error("a URL", "other rules keep it open"))
    }

    /// Adds the `wanted` rule, or else the first stricter one that the cluster accepts.
    fn narrow_or_close(&mut self, kind: EditKind, wanted: &AccessRule) -> Result<()> {
        let mut cause = String::new();
        for AccessRule { target, policy } in list_attempts(wanted, self.stored.table()) {
            let rule = SettingValues::single(ValueKey::Rule(target), Value::Rule(policy));
            match self.narrow(kind, &rule) {
                Err(refusal @ (Error::Invalid { .. } | Error::Conflict(_))) => {
                    cause = Hinted::parse(refusal).message;
                }
                narrowed => return narrowed,
            }
        }
        Err(still_open_error(&wanted.target.to_string(), &cause))
    }

    /// The missing apps and closed rules that the cluster accepts together, and that let nobody new into a URL.
    fn select_missing(&self) -> Result<SettingValues> {
        let file = &self.file;
        let mut missing = list_missing(file, &self.stored);
        let all = file.select(|key| missing.contains(&key.table()));
        if all.is_empty() || self.opens_nothing(&all)? {
            return Ok(all);
        }
        let mut accepted = SettingValues::default();
        // an app may need the rule or the outer app that comes after it
        let mut has_progress = true;
        while has_progress {
            has_progress = false;
            for table in missing.clone() {
                let more = file.select(|key| accepted.contains(key) || key.table() == table);
                if self.opens_nothing(&more)? {
                    accepted = more;
                    has_progress = missing.remove(&table);
                }
            }
        }
        Ok(accepted)
    }

    fn opens_nothing(&self, values: &SettingValues) -> Result<bool> {
        let backup = self.stored.table();
        let preview = self.preview(EditKind::File, values)?;
        Ok(preview.is_some_and(|access| !access.iter().any(|change| opens_url(change, backup))))
    }

    /// Adds narrower `rules`, and keeps the pages closed whose stricter rules these outrank.
    ///
    /// A rule for `/reports` outranks one for `POST` on the whole host, so `POST /reports` needs a rule too. So does the
    /// sign-in to an OIDC client that has inherited MFA from a page which is now closed.
    fn narrow(&mut self, kind: EditKind, wanted: &SettingValues) -> Result<()> {
        let mut rules = SettingValues::default();
        for rule in wanted.to_rules() {
            add_rule(rule.target, rule.policy, self.stored.table(), &mut rules);
        }
        for _ in 0..ROUNDS_MAX {
            let draft = self.draft(kind, &rules)?;
            let mut gains = draft.access.unwrap_or_default().changes;
            gains.retain(|change| change.opens);
            if gains.is_empty() {
                return self.change(kind, &rules);
            }
            let table = self.stored.table();
            let outranking = rules.clone();
            let targets = gains.iter().map(|gain| Target::parse(&gain.target));
            for target in targets.flatten() {
                // the entry of an app behind a proxy follows its pages
                let follows_pages = matches!(&target.scope, RuleScope::App(name)
                    if !table.app(name).is_some_and(AppConfig::is_client));
                if !follows_pages {
                    let earlier = find_policy(&target, table);
                    let policy = common_policy(&earlier, &policy_for(&target, &outranking));
                    add_rule(target, policy, table, &mut rules);
                }
            }
        }
        Err(Error::Conflict("its rule would open another URL".into()))
    }

    /// How `values` would change access. `None` if the cluster refuses them.
    fn preview(&self, kind: EditKind, values: &SettingValues) -> Result<Option<Vec<AccessChange>>> {
        match self.draft(kind, values) {
            Ok(draft) => Ok(Some(draft.access.unwrap_or_default().changes)),
            Err(Error::Invalid { .. } | Error::Conflict(_)) => Ok(None),
            Err(error) => Err(error),
        }
    }

    fn change(&mut self, kind: EditKind, values: &SettingValues) -> Result<()> {
        self.stored = self.stored.after(self.draft(kind, values)?);
        Ok(())
    }

    fn draft(&self, kind: EditKind, values: &SettingValues) -> Result<Draft> {
        let mut change = values.clone();
        replace_rivals(&self.stored.values, &mut change);
        self.settings.plan_at_start(&self.stored, kind, &change)
    }
}

/// The `wanted` rule, and then stricter ones in case the cluster refuses it.
///
/// A rule may name an unknown machine, so another one admits nobody. The table copies `GET *.example.com` to a host, where
/// it may contradict a rule for `GET` and `POST`, so others are for all methods that any rule names.
fn list_attempts(wanted: &AccessRule, table: &Table) -> Vec<AccessRule> {
    let mut attempts = vec![wanted.clone()];
    if !wanted.target.methods.is_empty() {
        let methods = table.rows.rules().flat_map(|(target, _)| &target.methods);
        attempts.push(add_methods(wanted.clone(), methods, table));
    }
    for mut rule in attempts.clone() {
        rule.policy = rule.policy.with_permits_of(Policy::clients_only());
        attempts.push(rule);
    }
    attempts
}

/// The file's apps and closed rules that the cluster lacks. An app that was removed before the backup stays removed,
/// and one that the file has only renamed keeps its name, because two apps cannot disagree at one URL.
fn list_missing(own: &SettingValues, stored: &StoredSettings) -> BTreeSet<ValueKey> {
    let backup = stored.table();
    let file = Table::of(own);
    let mut at_same_url = BTreeSet::new();
    for app in backup.apps.iter().filter(|app| is_behind_proxy(app)) {
        let in_file = find_in_file(app, &file, backup).filter(|other| other.url == app.url);
        at_same_url.extend(in_file.map(|other| other.name.as_str()));
    }
    let apps = own.names_in(Collection::Apps.setting());
    let apps = apps.filter(|name| !at_same_url.contains(name));
    let apps = apps.map(|name| Collection::Apps.of(name));
    let rules = own.rules().filter(|(_, rule)| !rule.is_public());
    apps.filter(|app| !stored.record.knows(app))
        .chain(rules.map(|(target, _)| ValueKey::Rule(target.clone())))
        .filter(|key| !stored.values.contains(key))
        .collect()
}

/// Whether a change lets somebody new in, other than the signed-in users of an app that the `backup` lacks.
fn opens_url(change: &AccessChange, backup: &Table) -> bool {
    let app = change.app().or_else(|| change.device_app());
    let is_of_new_app =
        change.upstream().is_some() || app.is_some_and(|name| backup.app(name).is_none());
    let needs_sign_in = !change.after.public && change.after.options.public_networks.is_empty();
    let is_expected = is_of_new_app && needs_sign_in;
    change.opens && !is_expected
}

fn still_open_error(target: &str, cause: &str) -> Error {
    let message = format!(
        "the backup has {target} more open than this node's configuration file, and the node cannot close it: {cause}\n\
         hint: stop your reverse proxy, start the node without the apps and access rules in its file, put them back, \
         and run `sojourn settings apply FILE`"
    );
    Error::Conflict(message.into())
}
