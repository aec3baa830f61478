//! Restored: before its first request, a restored node closes what its configuration file closes.
//!
//! The backup may be older than the file, or newer, and nothing says which. So the node computes a *limit*: the
//! backup's settings with the file applied. It serves only once no page that the file covers admits anybody whom the
//! limit refuses. The comparison that reports every change of access decides that.
//!
//! To get there, the node adds the file's missing apps and closed rules, as far as they let nobody new into a URL. Then
//! it removes public rules, so that their pages follow their app again, and narrows the rules that are still too wide.

use std::collections::BTreeSet;

use sojourn_access::edit::EditKind;
use sojourn_access::entries::target_of_url;
use sojourn_access::impact::list_wider_pages;
use sojourn_access::table::Table;
use sojourn_access::table::rows::{find_rule, policy_for};
use sojourn_access::{Audience, common_policy};
use sojourn_base::config::{
    Collection, Policy, RuleScope, SettingValues, Target, Value, ValueKey, Who,
};
use sojourn_base::error::{Error, Hinted, Result};

use super::apply::replace_rivals;
use super::views::SettingsChange;
use super::{AccessChange, Settings};
use crate::actor::Actor;
use crate::settings_store::StoredSettings;

/// How often rules are narrowed. A narrower rule can reveal another, such as a wildcard's behind a host's.
const ROUNDS_MAX: usize = 8;
/// A group without members. The sign-in to an OIDC client gets it, because no rule can close that to everyone.
const NOBODY: &str = "closed-by-restore";

impl Settings {
    /// Closes what this node's file closes and the restored settings do not. Returns the changes that it has made.
    ///
    /// # Errors
    /// `Conflict` if a URL stays more open than the file says, so that the node must not serve; those of the log.
    pub async fn close_after_restore(&self) -> Result<Vec<SettingsChange>> {
        self.log.refresh().await?;
        let mut changes = Vec::new();
        // otherwise the node uses its file
        if !self.settings_store.stored_settings().is_in_cluster() {
            return Ok(changes);
        }
        let missing = self.select_missing().await?;
        if !missing.is_empty() {
            changes.push(self.submit_own(EditKind::File, &missing, false).await?);
        }
        let stored = self.settings_store.stored_settings();
        let own = &self.own_values.values;
        let limit = Limit::new(own, &stored);
        for (target, _) in limit.list_narrower_rules(stored.table()).rules() {
            let rule = stored.values.policy_at(target);
            if rule.is_some_and(Policy::is_public) && own.policy_at(target).is_none() {
                let removal = SettingValues::single(ValueKey::Rule(target.clone()), Value::UNSET);
                if self.opens_nothing(&removal, stored.table()).await? {
                    changes.push(self.submit_own(EditKind::File, &removal, false).await?);
                }
            }
        }
        for _ in 0..ROUNDS_MAX {
            let stored = self.settings_store.stored_settings();
            let rules = limit.list_narrower_rules(stored.table());
            let Some(first) = rules.rules().next().map(|(target, _)| target.to_string()) else {
                return Ok(changes);
            };
            let mut narrowed = self.narrow(rules.clone(), stored.table()).await;
            if matches!(narrowed, Err(Error::Invalid { .. } | Error::Conflict(_))) {
                narrowed = self.narrow(close_fully(&rules), stored.table()).await;
            }
            match narrowed {
                Err(refusal @ (Error::Invalid { .. } | Error::Conflict(_))) => {
                    return Err(still_open_error(&first, &Hinted::parse(refusal).message));
                }
                change => changes.push(change?),
            }
        }
        Err(still_open_error("a URL", "other rules keep it open"))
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
        match self.submit_own(EditKind::File, values, true).await {
            Ok(change) => Ok(!change.access.iter().any(|gain| opens_url(gain, backup))),
            Err(Error::Invalid { .. } | Error::Conflict(_)) => Ok(false),
            Err(error) => Err(error),
        }
    }

    /// Stores narrower `rules`, and keeps the pages closed whose stricter rules these outrank.
    ///
    /// A rule for `/reports` outranks one for `POST` on the whole host, so `POST /reports` needs a rule too.
    async fn narrow(&self, mut rules: SettingValues, table: &Table) -> Result<SettingsChange> {
        for rule in rules.to_rules() {
            if matches!(rule.target.scope, RuleScope::App(_)) && rule.policy.is_clients_only() {
                rules.insert_rule(rule.target, Policy::for_groups([NOBODY]));
            }
        }
        for _ in 0..ROUNDS_MAX {
            let preview = self.submit_own(EditKind::Command, &rules, true).await?;
            let mut gains = preview.access;
            gains.retain(|change| {
                change.opens && !change.after.groups.contains(&vec![NOBODY.to_owned()])
            });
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
                    let earlier = policy_for(&page, &table.rows);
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

/// The file's apps and closed rules that the cluster lacks. An app that was removed before the backup stays removed.
fn list_missing(own: &SettingValues, stored: &StoredSettings) -> BTreeSet<ValueKey> {
    let apps = own.names_in(Collection::Apps.setting());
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

/// The most that a restored node may admit.
struct Limit {
    /// The file alone. It says nothing about the pages that it does not cover.
    file: Table,
    /// The backup with the file applied. It keeps the apps, closed rules and options that only the backup has.
    merged: Table,
}

impl Limit {
    fn new(own: &SettingValues, backup: &StoredSettings) -> Self {
        let format = backup.table().format;
        let file = Table::compute(own, format);
        let mut change = own.clone();
        replace_rivals(&backup.values, &mut change);
        let mut values = backup.values.clone();
        // the operator may have deleted a public rule from the file since the backup
        let open_rules = backup.values.rules();
        let open_rules = open_rules.filter(|(_, rule)| rule.admits(&Who::Anyone));
        // and a rule for an app's URL or sign-in would outrank the app's groups
        let with_access = file.apps.iter().filter(|app| !app.access.is_empty());
        let entries = with_access.flat_map(|app| {
            let sign_in = RuleScope::of_app(&app.name).map(Target::from);
            target_of_url(app).into_iter().chain(sign_in)
        });
        for target in open_rules.map(|(page, _)| page.clone()).chain(entries) {
            values.set(&ValueKey::Rule(target), Value::UNSET);
        }
        values.apply(&change);
        let merged = Table::compute(&values, format);
        Self { file, merged }
    }

    /// For each target where `table` exceeds the limit, a rule that satisfies both.
    fn list_narrower_rules(&self, table: &Table) -> SettingValues {
        let mut targets = list_wider_pages(&self.merged, table);
        targets.retain(|page| {
            find_rule(page, &self.file.rows).is_some() || self.file.owner(page).is_some()
        });
        // a client without groups of its own follows its pages, so these come first
        if targets.is_empty() {
            targets = self.list_wider_sign_ins(table);
        }
        let mut rules = SettingValues::default();
        for target in targets {
            let current = find_policy(&target, table);
            let narrowed = common_policy(&current, &find_policy(&target, &self.merged));
            // a row's other values, such as `sign`, stay
            let row = table.rows.policy_at(&target).cloned();
            let rule = row.unwrap_or_else(Policy::everyone);
            rules.insert_rule(target, rule.with_permits_of(narrowed));
        }
        rules
    }

    fn list_wider_sign_ins(&self, table: &Table) -> Vec<Target> {
        let clients = self.merged.apps.iter().filter(|app| app.is_client());
        clients
            .filter(|client| self.file.app(&client.name).is_some())
            .filter_map(|client| RuleScope::of_app(&client.name).map(Target::from))
            .filter(|sign_in| {
                let current = Audience::from(&find_policy(sign_in, table));
                current.exceeds(&Audience::from(&find_policy(sign_in, &self.merged)))
            })
            .collect()
    }
}

/// The same targets, closed to everyone. The cluster may accept that where it refuses the `rules` themselves, for
/// example because they name a machine that it lacks.
fn close_fully(rules: &SettingValues) -> SettingValues {
    let mut closed = SettingValues::default();
    for (target, rule) in rules.rules() {
        let policy = rule.clone().with_permits_of(Policy::clients_only());
        closed.insert_rule(target.clone(), policy);
    }
    closed
}

/// The policy in effect at a page, or at the sign-in to an OIDC client.
fn find_policy(target: &Target, table: &Table) -> Policy {
    let policy = match &target.scope {
        RuleScope::App(name) => match table.app(name).filter(|app| app.is_client()) {
            Some(client) => table.access_of(client).apply_to(&Policy::clients_only()),
            None => Policy::clients_only(),
        },
        RuleScope::Host(_) | RuleScope::Subdomains(_) => policy_for(target, &table.rows),
    };
    if policy.groups().eq([NOBODY]) {
        Policy::clients_only()
    } else {
        policy
    }
}

fn still_open_error(target: &str, cause: &str) -> Error {
    let message = format!(
        "the backup has {target} more open than this node's configuration file, and the node cannot close it: {cause}\n\
         hint: stop your reverse proxy, start the node without the apps and access rules in its file, put them back, \
         and run `sojourn settings apply FILE`"
    );
    Error::Conflict(message.into())
}
