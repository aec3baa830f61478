//! Restored: before its first request, a restored node closes what its configuration file closes.
//!
//! The backup may be older than the file, or newer, and nothing says which. So a URL that the file protects admits
//! only those whom both admit. This takes three steps:
//!
//! 1. The node adds the file's missing apps and closed rules, as far as they let nobody new into a URL.
//! 2. It removes the public rules for pages that the file closes, so that these follow their app again.
//! 3. It narrows the rules where the cluster is still more open than the file. That covers an app that has moved
//!    or lost a group since the backup, and whatever the other steps had to leave out.

use std::collections::BTreeSet;

use sojourn_access::edit::EditKind;
use sojourn_access::entries::{is_behind_proxy, target_of_url};
use sojourn_access::table::Table;
use sojourn_access::table::rows::{find_rule, policy_for};
use sojourn_access::{Audience, common_policy};
use sojourn_base::config::{
    Collection, OwnAccess, Policy, RuleScope, SettingValues, Target, Value, ValueKey, Who,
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
        for removal in list_public_removals(&self.own_values.values, &stored) {
            if self.opens_nothing(&removal, stored.table()).await? {
                changes.push(self.submit_own(EditKind::File, &removal, false).await?);
            }
        }
        for _ in 0..ROUNDS_MAX {
            let stored = self.settings_store.stored_settings();
            let rules = list_narrower_rules(&self.own_values.values, &stored);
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

/// A removal for each of the cluster's public rules that the file lacks, if the file closes its page.
fn list_public_removals(own: &SettingValues, stored: &StoredSettings) -> Vec<SettingValues> {
    let mut removals = Vec::new();
    for (target, _) in list_narrower_rules(own, stored).rules() {
        let is_public = stored
            .values
            .policy_at(target)
            .is_some_and(Policy::is_public);
        if is_public && own.policy_at(target).is_none() {
            let key = ValueKey::Rule(target.clone());
            removals.push(SettingValues::single(key, Value::UNSET));
        }
    }
    removals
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

/// For each target that the file protects and the cluster has more open, the rule that satisfies both.
///
/// The file says nothing about a page for which only the cluster has a closed rule, or about an option that an app omits.
fn list_narrower_rules(own: &SettingValues, stored: &StoredSettings) -> SettingValues {
    let table = stored.table();
    let file_table = Table::compute(own, table.format);
    let mut rules = SettingValues::default();
    for (target, limit) in list_limits(own, &file_table, stored) {
        let current = find_policy(&target, table);
        let is_wider = |policy: &Policy| Audience::from(&current).exceeds(&Audience::from(policy));
        // within the file, a rule and an app can name the same target, and only one of them decides
        if is_wider(&limit) && is_wider(&find_policy(&target, &file_table)) {
            let earlier = rules.policy_at(&target).unwrap_or(&current);
            let narrowed = common_policy(earlier, &limit);
            // a row's other values, such as `sign`, stay
            let row = table.rows.policy_at(&target).cloned();
            rules.insert_rule(
                target,
                row.unwrap_or_else(Policy::everyone)
                    .with_permits_of(narrowed),
            );
        }
    }
    rules
}

/// The targets of the file's closed rules and apps, and of the cluster's public rules, each with whom the file admits there.
fn list_limits(
    own: &SettingValues,
    file_table: &Table,
    stored: &StoredSettings,
) -> Vec<(Target, Policy)> {
    let table = stored.table();
    let with_values = |target: &Target, access: &OwnAccess| {
        let mut base = find_policy(target, table);
        if base.is_public() {
            base = find_policy(target, file_table);
        }
        (target.clone(), access.apply_to(&base))
    };
    let mut limits = Vec::new();
    for (target, rule) in own.rules().filter(|(_, rule)| !rule.is_public()) {
        for target in split_by_method(target) {
            limits.push(if rule.inherits && !rule.is_clients_only() {
                with_values(&target, &OwnAccess::named_by(rule))
            } else {
                (target, rule.clone())
            });
        }
    }
    // the operator may have deleted a public rule from the file since the backup
    let open_rules = stored
        .values
        .rules()
        .filter(|(_, rule)| rule.admits(&Who::Anyone));
    for (target, _) in open_rules {
        if find_rule(target, &file_table.rows).is_some() || file_table.owner(target).is_some() {
            limits.push((target.clone(), policy_for(target, &file_table.rows)));
        }
    }
    // whether an app covers its whole host also depends on the apps that only the cluster has
    let mut merged = stored.values.clone();
    merged.apply(own);
    let merged = Table::compute(&merged, table.format);
    for app in &file_table.apps {
        let url = target_of_url(app).filter(|_| is_behind_proxy(app));
        let sign_in = RuleScope::of_app(&app.name).filter(|_| app.is_client());
        let places = merged.places_of(&app.name).cloned();
        for target in places.chain(url).chain(sign_in.map(Target::from)) {
            limits.push(with_values(&target, &app.access));
        }
    }
    limits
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

/// The cluster may have another rule for each method of `GET,POST example.com`.
fn split_by_method(target: &Target) -> Vec<Target> {
    if target.methods.is_empty() {
        return vec![target.clone()];
    }
    let with_method = |method: &String| Target {
        methods: vec![method.clone()],
        ..target.clone()
    };
    target.methods.iter().map(with_method).collect()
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
