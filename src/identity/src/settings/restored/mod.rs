//! Restored: before its first request, a restored node closes what its configuration file closes.
//!
//! The backup may be older than the file, or newer, and nothing says which. So the node only narrows, in four steps:
//!
//! 1. Each app that both have gets the groups and conditions that satisfy both.
//! 2. The node adds the file's missing apps and closed rules, as far as they let nobody new into a URL.
//! 3. It removes the public rules for pages that the file closes, so that these follow their app again.
//! 4. It narrows rules until no page exceeds the `limit`. Otherwise it does not serve.
//!
//! The last step alone would be safe. But a rule keeps its groups when the operator later changes those of the app.

mod limit;

use std::collections::BTreeSet;

use limit::{Limit, NOBODY, find_in_file};
use sojourn_access::common_policy;
use sojourn_access::edit::EditKind;
use sojourn_access::entries::{is_behind_proxy, target_of_url};
use sojourn_access::table::Table;
use sojourn_access::table::rows::policy_for;
use sojourn_base::config::{Collection, Policy, RuleScope, SettingValues, Target, Value, ValueKey};
use sojourn_base::error::{Error, Hinted, Result};

use super::apply::replace_rivals;
use super::views::SettingsChange;
use super::{AccessChange, Settings};
use crate::actor::Actor;
use crate::settings_store::StoredSettings;

/// How often rules are narrowed. A narrower rule can reveal another, such as a wildcard's behind a host's.
const ROUNDS_MAX: usize = 8;

impl Settings {
    /// Closes what this node's file closes and the restored settings do not. Returns the changes that it has made.
    ///
    /// # Errors
    /// `Conflict` if a URL stays more open than the file says, so that the node must not serve; those of the log.
    pub async fn close_after_restore(&self) -> Result<Vec<SettingsChange>> {
        self.log.refresh().await?;
        // otherwise the node uses its file
        if !self.settings_store.stored_settings().is_in_cluster() {
            return Ok(Vec::new());
        }
        let mut changes = self.narrow_apps().await?;
        let missing = self.select_missing().await?;
        if !missing.is_empty() {
            changes.push(self.submit_own(EditKind::File, &missing, false).await?);
        }
        let limit = self.find_limit();
        changes.extend(self.remove_public_rules(&limit).await?);
        changes.extend(self.narrow_rules(&limit).await?);
        Ok(changes)
    }

    fn find_limit(&self) -> Limit {
        let stored = self.settings_store.stored_settings();
        Limit::new(&self.own_values.values, &stored)
    }

    async fn narrow_apps(&self) -> Result<Vec<SettingsChange>> {
        let limit = self.find_limit();
        let mut apps = self.settings_store.stored_settings().table().apps.clone();
        // inner apps inherit from outer ones
        apps.sort_by_cached_key(|app| target_of_url(app).map(|url| url.path.len()));
        let mut changes = Vec::new();
        for app in &apps {
            let values = limit.narrow_app(app, self.settings_store.stored_settings().table());
            if values.is_empty() {
                continue;
            }
            let preview = self.preview_own(EditKind::Command, &values).await?;
            if preview.is_some_and(|access| !access.iter().any(admits_somebody_new)) {
                changes.push(self.submit_own(EditKind::Command, &values, false).await?);
            }
        }
        Ok(changes)
    }

    async fn remove_public_rules(&self, limit: &Limit) -> Result<Vec<SettingsChange>> {
        let stored = self.settings_store.stored_settings();
        let mut changes = Vec::new();
        for (target, _) in limit.list_narrower_rules(stored.table()).rules() {
            let rule = stored.values.policy_at(target);
            let is_in_file = self.own_values.values.policy_at(target).is_some();
            if is_in_file || !rule.is_some_and(Policy::is_public) {
                continue;
            }
            let removal = SettingValues::single(ValueKey::Rule(target.clone()), Value::UNSET);
            // on a host with other rules, a page without one admits nobody
            let is_wrong = |change: &AccessChange| change.opens || change.after.is_nobody();
            let preview = self.preview_own(EditKind::File, &removal).await?;
            if preview.is_some_and(|access| !access.iter().any(is_wrong)) {
                changes.push(self.submit_own(EditKind::File, &removal, false).await?);
            }
        }
        Ok(changes)
    }

    async fn narrow_rules(&self, limit: &Limit) -> Result<Vec<SettingsChange>> {
        let mut changes = Vec::new();
        for _ in 0..ROUNDS_MAX {
            let rules = limit.list_narrower_rules(self.settings_store.stored_settings().table());
            if rules.is_empty() {
                return Ok(changes);
            }
            match self.narrow(rules.clone()).await {
                Err(Error::Invalid { .. } | Error::Conflict(_)) => {
                    for (target, policy) in rules.rules() {
                        changes.push(self.narrow_or_close(target, policy).await?);
                    }
                }
                change => changes.push(change?),
            }
        }
        Err(still_open_error("a URL", "other rules keep it open"))
    }

    /// Closes `target` to everyone if the cluster refuses `policy`, for example because it names an unknown machine.
    async fn narrow_or_close(&self, target: &Target, policy: &Policy) -> Result<SettingsChange> {
        let closed = policy.clone().with_permits_of(Policy::clients_only());
        let mut cause = String::new();
        for policy in [policy.clone(), closed] {
            let rule = SettingValues::single(ValueKey::Rule(target.clone()), Value::Rule(policy));
            match self.narrow(rule).await {
                Err(refusal @ (Error::Invalid { .. } | Error::Conflict(_))) => {
                    cause = Hinted::parse(refusal).message;
                }
                change => return change,
            }
        }
        Err(still_open_error(&target.to_string(), &cause))
    }

    /// The missing apps and closed rules that the cluster accepts together, and that let nobody new into a URL.
    async fn select_missing(&self) -> Result<SettingValues> {
        let stored = self.settings_store.stored_settings();
        let own = &self.own_values.values;
        let mut missing = list_missing(own, &stored);
        let all = own.select(|key| missing.contains(&key.table()));
        if all.is_empty() || self.opens_nothing(&all, stored.table()).await? {
            return Ok(all);
        }
        let mut accepted = SettingValues::default();
        // an app may need the rule or the outer app that comes after it
        let mut has_progress = true;
        while has_progress {
            has_progress = false;
            for table in missing.clone() {
                let more = own.select(|key| accepted.contains(key) || key.table() == table);
                if self.opens_nothing(&more, stored.table()).await? {
                    accepted = more;
                    has_progress = missing.remove(&table);
                }
            }
        }
        Ok(accepted)
    }

    async fn opens_nothing(&self, values: &SettingValues, backup: &Table) -> Result<bool> {
        let preview = self.preview_own(EditKind::File, values).await?;
        Ok(preview.is_some_and(|access| !access.iter().any(|change| opens_url(change, backup))))
    }

    /// How `values` would change access. `None` if the cluster refuses them.
    async fn preview_own(
        &self,
        kind: EditKind,
        values: &SettingValues,
    ) -> Result<Option<Vec<AccessChange>>> {
        match self.submit_own(kind, values, true).await {
            Ok(change) => Ok(Some(change.access)),
            Err(Error::Invalid { .. } | Error::Conflict(_)) => Ok(None),
            Err(error) => Err(error),
        }
    }

    /// Stores narrower `rules`, and keeps the pages closed whose stricter rules these outrank.
    ///
    /// A rule for `/reports` outranks one for `POST` on the whole host, so `POST /reports` needs a rule too.
    async fn narrow(&self, mut rules: SettingValues) -> Result<SettingsChange> {
        let stored = self.settings_store.stored_settings();
        for rule in rules.to_rules() {
            if matches!(rule.target.scope, RuleScope::App(_)) && rule.policy.is_clients_only() {
                rules.insert_rule(rule.target, Policy::for_groups([NOBODY]));
            }
        }
        for _ in 0..ROUNDS_MAX {
            let preview = self.submit_own(EditKind::Command, &rules, true).await?;
            let mut gains = preview.access;
            gains.retain(admits_somebody_new);
            if gains.is_empty() {
                return self.submit_own(EditKind::Command, &rules, false).await;
            }
            let outranking = rules.clone();
            for page in gains
                .iter()
                .filter_map(|gain| Target::parse(&gain.target).ok())
            {
                // the entries of apps follow their pages
                if !matches!(page.scope, RuleScope::App(_)) {
                    let earlier = policy_for(&page, &stored.table().rows);
                    let policy = common_policy(&earlier, &policy_for(&page, &outranking));
                    rules.insert_rule(page, policy);
                }
            }
        }
        Err(Error::Conflict("its rule would open another URL".into()))
    }

    async fn submit_own(
        &self,
        kind: EditKind,
        values: &SettingValues,
        is_dry_run: bool,
    ) -> Result<SettingsChange> {
        self.submit_settings(Actor::File, is_dry_run, |before, draft| {
            draft.intent.kind = kind;
            draft.intent.is_startup = true;
            draft.intent.file.clone_from(&self.own_values.values);
            draft.intent.keeps_conditions = kind == EditKind::Command;
            let mut change = values.clone();
            replace_rivals(&before.values, &mut change);
            Ok(change)
        })
        .await
    }
}

/// The file's apps and closed rules that the cluster lacks. An app that was removed before the backup stays removed,
/// and one that the file has only renamed keeps its name, because two apps cannot disagree at one URL.
fn list_missing(own: &SettingValues, stored: &StoredSettings) -> BTreeSet<ValueKey> {
    let backup = stored.table();
    let file = Table::compute(own, backup.format);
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

fn admits_somebody_new(change: &AccessChange) -> bool {
    change.opens && !change.after.groups.contains(&vec![NOBODY.to_owned()])
}

fn still_open_error(target: &str, cause: &str) -> Error {
    let message = format!(
        "the backup has {target} more open than this node's configuration file, and the node cannot close it: {cause}\n\
         hint: stop your reverse proxy, start the node without the apps and access rules in its file, put them back, \
         and run `sojourn settings apply FILE`"
    );
    Error::Conflict(message.into())
}
