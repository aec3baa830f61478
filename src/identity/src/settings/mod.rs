//! Settings: the cluster-wide configuration of access rules, providers, branding, limits, groups
//! and apps.
//!
//! # The path of a change
//! 1. A page, a command or the JSON API sends values; `groups` and `apps` express their changes as
//!    values, too (`rule_edits`, `app_access`). At startup, a node submits the edits in its configuration file (`startup_file`,
//!    `merge`), and an operator can `apply` a whole file.
//! 2. `sojourn_access::impact` completes the change, and finds who gains and who loses access.
//! 3. `check` looks at the settings as they would be, as a whole, and lists its findings.
//! 4. `settings_store` writes them, unless another change came first. Then steps 2 and 3 run again.
//! 5. Each node activates them while it applies the log entry (`activation`).
//!
//! `trial` undoes a change that may have locked everyone out, `views` is what people see, and `explain`
//! says why somebody may or may not access something. `user_counts` counts the users whom rules let in.
//!
//! # Terms
//! - A *key* names one *value*: a setting (`sessions.idle`), an access rule
//!   (`access.wiki.example.com`), a *table* (`apps.wiki`) or a *member* of a table (`apps.wiki.url`).
//! - `own` is a node's *local configuration*: its file, environment variables and flags.
//! - An *entry* is an app's URL or a rule. `listed_rules` shows both as rules.
//!
//! # Decisions
//! - **The newest change wins, value by value.** Each value has the revision of its last change. A node
//!   remembers the revision at its last start, so it can tell an edited file from an old one.
//! - **Nodes use their local configuration until the cluster has settings.** The first node of a new
//!   cluster provides them. An older cluster takes them from the node that runs `sojourn cluster upgrade`.
//! - **A node never refuses what the cluster has accepted.** A node also uses a value that conflicts
//!   with its local settings, and `status` reports the conflict. Otherwise a change in the admin
//!   console could keep nodes from starting.

mod access_check;
mod access_step;
mod activation;
mod app_access;
mod app_findings;
mod app_names;
mod apply;
mod apps;
mod check;
mod digests;
mod explain;
mod explain_conditions;
mod explain_credentials;
mod explain_entries;
mod explain_machines;
mod groups;
mod last_start;
mod ldap_filters;
mod ldap_preview;
mod listed_members;
mod listed_rules;
mod merge;
mod planned_route;
mod provider_check;
mod restate;
mod rule_edits;
mod services;
mod startup_file;
#[cfg(test)]
mod tests;
mod trial;
mod undo_checks;
mod user_counts;
mod views;
mod webhooks;

use std::sync::Arc;

pub use access_check::{AccessCheck, AccessReason};
pub use access_step::AccessStep;
pub use app_names::resolve_app_name;
pub use apply::ChosenFile;
pub use apps::{AppChange, AppView, ChangedApp, SecretRotation};
pub use explain::AccessQuestion;
pub use explain_credentials::AskedCredential;
pub use groups::{GroupChange, GroupView, membership_edit};
pub use last_start::LastStart;
use parking_lot::Mutex;
pub use planned_route::PlannedRoute;
pub use restate::StoredAccess;
use serde::{Deserialize, Serialize};
pub use services::ServiceView;
use sojourn_access::EditKind;
pub use sojourn_access::impact::AccessChange;
pub use sojourn_access::{
    AccessEntries, AudienceView, Enforcer, Entry, OptionsEdit, OptionsView, invalid_setting,
};
use sojourn_base::config::{
    Collection, Config, Member, OwnValues, Setting, SettingValues, Value, ValueKey,
};
use sojourn_base::error::{Error, ObjectKind, Result};
use sojourn_base::text::text;
use sojourn_store::replicated_log::ReplicatedLog;
use sojourn_store::state::State;
pub use startup_file::{Conflict, Disagreements, UndecidedRestore};
pub use user_counts::UserCounts;
pub use views::{RuleView, SettingView, SettingsChange, SettingsView, TrialView, ValueChange};
pub use webhooks::WebhookView;

use crate::account_changes::accounts::Accounts;
use crate::account_changes::administration::Administration;
use crate::account_changes::invitations::Invitations;
use crate::actor::Actor;
use crate::ldap::LdapSync;
use crate::local::http_client::HttpClient;
use crate::local::live_config::LiveConfig;
use crate::oidc::signing_keys::SigningKeyStore;
use crate::permission::Permission;
use crate::settings_store::SettingsStore;
use crate::settings_store::record::ChangeWay;
use crate::settings_store::{Draft, StoredSettings, has_redis_app, settings_key};
pub use crate::settings_store::{FindingKind, SettingsFinding};
use crate::users::user_store::UserStore;

/// A request to change settings, from the admin console, a command or the API.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SettingsEdit {
    pub values: SettingValues,
    /// The revision that the author last read. The edit is refused if it would overwrite a newer value.
    pub revision: Option<u64>,
    /// Whether to check the change and report its effects without storing anything.
    pub is_dry_run: bool,
    /// The options to set or remove if a rule in `values` names an app, such as `wiki/hr`, instead of a host.
    /// Its other options stay.
    #[serde(default, skip_serializing_if = "OptionsEdit::is_empty")]
    pub app_options: OptionsEdit,
    /// Whether a move of an app may admit somebody new.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub accepts_gains: bool,
}

impl From<SettingValues> for SettingsEdit {
    fn from(values: SettingValues) -> Self {
        Self {
            values,
            ..Self::default()
        }
    }
}

/// A request to undo a change of the settings.
#[derive(Debug, Clone, Copy, Default)]
pub struct SettingsUndo {
    /// `None`: the last change.
    pub revision: Option<u64>,
    /// Whether moving an app back may admit somebody new.
    pub accepts_gains: bool,
}

impl From<Option<u64>> for SettingsUndo {
    fn from(revision: Option<u64>) -> Self {
        Self {
            revision,
            ..Self::default()
        }
    }
}

/// Whether the cluster stores settings. Until then, each node uses its local configuration.
pub fn are_in_cluster(state: &State) -> bool {
    state.current().entries.get(&settings_key()).is_some()
}

/// Checks that a new cluster could start with the apps and access rules of this configuration.
///
/// # Errors
/// `Invalid` if the `groups` of one app would also give access to another app.
pub fn check_own_access(config: &Config) -> Result<()> {
    assess_first(config.own_values().values)
}

fn assess_first(mut values: SettingValues) -> Result<()> {
    let none = SettingValues::default();
    let intent = Intent {
        kind: EditKind::Replace,
        entered: values.clone(),
        is_first: true,
        ..Intent::default()
    };
    impact::assess(&none, &Table::of(&none), &mut values, &intent).map(drop)
}

/// Like [`check_own_access`], for a file that may belong to an existing cluster.
///
/// Returns warnings, for example if a rule names a machine in `clients` that the file does not define.
/// That is no error, because the cluster may have the machine.
///
/// # Errors
/// As for [`check_own_access`].
pub fn check_file_access(config: &Config) -> Result<Vec<SettingsProblem>> {
    let mut values = config.own_values().values;
    let table = Table::of(&values);
    let named = table.rows.rules().flat_map(|(_, policy)| policy.clients());
    let missing: BTreeSet<String> = named
        .filter(|name| !values.contains(&Member::AppMachine.of(name)))
        .map(str::to_owned)
        .collect();
    let mut warnings = Vec::new();
    for name in &missing {
        values.insert(Collection::Apps.of(name), Value::table());
        values.insert(Member::AppMachine.of(name), true);
        warnings.push(SettingsProblem::new(
            format!("a rule names {name} in clients, but this configuration has no such service account"),
            format!("the cluster must already have it; for a new cluster, set machine = true in [apps.{name}]"),
        ));
    }
    for (scope, at_host) in &table.hosts {
        let host = table.rows.policy_at(&scope.clone().into());
        // an app at the host itself gets a warning of its own
        if at_host.iter().any(|app| app.covers_rest_of_host)
            && !at_host.iter().any(|app| app.has_whole_host())
            && host.is_some_and(Policy::is_clients_only)
        {
            warnings.push(SettingsProblem::new(
                format!(
                    "the apps on {scope} name different groups, so the rest of that host is closed"
                ),
                "to open it, add an [[access]] rule for the host",
            ));
        }
    }
    let apps = table.apps.iter();
    warnings.extend(apps.filter_map(|app| table.explain_app(app, &values)));
    warnings.extend(table.list_conflicts(&values));
    warnings.extend(impact::list_unasked_public_apps(&table, &values));
    warnings.extend(impact::list_url_problems(&table));
    assess_first(values)?;
    Ok(warnings)
}

type SettingsListener = Box<dyn Fn(&Config) + Send + Sync>;

/// Shows, changes and activates the cluster-wide settings, with groups and apps.
pub struct Settings {
    pub(crate) state: Arc<State>,
    pub(crate) log: Arc<dyn ReplicatedLog>,
    pub(crate) http_client: HttpClient,
    /// The configuration with which this node started.
    pub(crate) own_config: Arc<Config>,
    /// The cluster-wide values in `own_config`. The values in effect may differ.
    pub(crate) own_values: Arc<OwnValues>,
    pub(crate) config: Arc<LiveConfig>,
    pub(crate) users: Arc<UserStore>,
    pub(crate) settings_store: Arc<SettingsStore>,
    pub(crate) signing_keys: Arc<SigningKeyStore>,
    pub(crate) invitations: Arc<Invitations>,
    pub(crate) accounts: Arc<Accounts>,
    pub(crate) administration: Arc<Administration>,
    pub(crate) ldap_sync: Arc<LdapSync>,
    /// The callbacks of `on_settings`. Activation holds this lock, so that they get changes in order.
    pub(crate) settings_listeners: Mutex<Vec<SettingsListener>>,
}

impl Settings {
    /// Checks an edit and stores its values in the cluster, for all nodes.
    ///
    /// # Errors
    /// `Invalid`; `Conflict` if a value has changed since the author's revision, while the nodes
    /// use their own files, or if a new setting must wait for the upgrade; for an admin, those of
    /// [`crate::Administration::change_account_as_admin`].
    pub async fn change_settings(
        &self,
        actor: Actor<'_>,
        mut edit: SettingsEdit,
    ) -> Result<SettingsChange> {
        provider_check::trim_issuers(&mut edit.values);
        self.submit_settings(actor, edit.is_dry_run, |before, draft| {
            before.check_is_in_cluster()?;
            check::check_entered_networks(before.entries(), &edit.values)?;
            let password = edit.values.get(&ValueKey::Setting(Setting::RedisPassword));
            let opens_port =
                matches!(actor, Actor::Operator) && password.is_some_and(Value::is_unset);
            if opens_port && !has_redis_app(&before.values) {
                draft.record.has_had_redis_app = false;
            }
            draft.intent.accepts_gains = edit.accepts_gains;
            let mut values = rule_edits::enter_rules(before, &edit.values, &edit.app_options)?;
            app_access::complete_apps(before, &mut values)?;
            check_is_unchanged(before, &values, edit.revision)?;
            Ok(values)
        })
        .await
    }

    /// Stores this node's configuration as the first cluster-wide settings. Does nothing if there are some.
    ///
    /// # Errors
    /// `Invalid` or `Conflict` if the configuration does not fit the cluster's apps; those of the log.
    pub async fn found_settings(&self) -> Result<()> {
        let found = self.submit_settings(Actor::File, false, |before, draft| {
            draft.intent.kind = EditKind::File;
            let own = &self.own_values.values;
            Ok(own.select(|_| !before.is_in_cluster()))
        });
        found.await.map(drop)
    }

    /// Checks that [`Settings::found_settings`] would succeed once the upgrade is complete. Writes nothing.
    ///
    /// # Errors
    /// As for [`Settings::found_settings`].
    pub async fn check_founding(&self) -> Result<()> {
        self.log.refresh().await?;
        let before = self.settings_store.stored_settings();
        if before.is_in_cluster() {
            return Ok(());
        }
        let mut draft = before.draft();
        draft.intent.kind = EditKind::File;
        self.apply_and_check(Actor::File, &before, &mut draft, &self.own_values.values)
    }

    /// Runs `sojourn settings keep`: the cluster's values win wherever a node's file differs.
    /// No value changes, but `status` stops reporting the conflicts.
    ///
    /// # Errors
    /// `Conflict` while the nodes use their own files.
    pub async fn keep_settings(&self) -> Result<()> {
        let written = self
            .settings_store
            .write_settings(Actor::Operator, |before, draft| {
                draft.record.decided_at = before.record.revision + 1;
                draft.record.kept_at = before.record.revision + 1;
                before.check_is_in_cluster()
            });
        written.await.map(drop)
    }

    /// Undoes a change.
    ///
    /// # Errors
    /// `NotFound`; `Conflict` if one of its values has changed again, or its group is in use; those of
    /// [`Settings::change_settings`].
    pub async fn undo_settings(
        &self,
        actor: Actor<'_>,
        undo: impl Into<SettingsUndo>,
    ) -> Result<SettingsChange> {
        let SettingsUndo {
            revision,
            accepts_gains,
        } = undo.into();
        self.check_undo_takes_effect(revision).await?;
        let undone = self.submit_settings(actor, false, |before, draft| {
            draft.intent.accepts_gains = accepts_gains;
            plan_undo(before, draft, revision)
        });
        undone.await
    }

    /// Reports what [`Settings::undo_settings`] would change, and stores nothing.
    ///
    /// # Errors
    /// As for [`Settings::undo_settings`].
    pub async fn preview_undo(&self, actor: Actor<'_>, revision: u64) -> Result<SettingsChange> {
        self.check_undo_takes_effect(Some(revision)).await?;
        self.submit_settings(actor, true, |before, draft| {
            plan_undo(before, draft, Some(revision))
        })
        .await
    }

    /// Checks the values that `prepare` returns, and stores them unless this is a dry run.
    /// `prepare` gets the newest settings, and runs again if another change is stored first.
    async fn submit_settings(
        &self,
        actor: Actor<'_>,
        is_dry_run: bool,
        prepare: impl Fn(&StoredSettings, &mut Draft) -> Result<SettingValues>,
    ) -> Result<SettingsChange> {
        let edit = |before: &StoredSettings, draft: &mut Draft| {
            let entered = prepare(before, draft)?;
            self.apply_and_check(actor, before, draft, &entered)?;
            let staying = listed_members::warn_of_staying(before, &draft.values);
            draft.findings.extend(staying);
            let mut change =
                SettingsChange::of_draft(before, draft, ChangeWay::from(actor), self.log.now());
            change.add_findings(draft.findings.clone());
            if let Some(access) = &draft.access {
                change.access.clone_from(&access.changes);
            }
            change.empty_groups = groups::find_new_names(&before.values, &draft.values);
            Ok(change)
        };
        if is_dry_run {
            // unlike the change itself, its preview needs no recent authentication
            if let Some(user) = actor.user() {
                Permission::Manage.check(user)?;
            }
            self.log.refresh().await?;
            let before = self.settings_store.stored_settings();
            let mut change = edit(&before, &mut before.draft())?;
            self.retain_empty_groups(&mut change.empty_groups).await;
            return Ok(change);
        }
        let (mut change, recorded) = self.settings_store.write_settings(actor, edit).await?;
        if change.access.iter().any(|it| it.closes_public_page()) {
            let nodes = self.log.find_lagging_nodes().await.join(", ");
            if !nodes.is_empty() {
                tracing::warn!(
                    nodes,
                    "a page is no longer public, but some nodes have not applied that"
                );
                let message = format!(
                    "these nodes have not applied the change, and may still serve the page without a sign-in: {nodes}"
                );
                let hint =
                    "they apply it when they reach the leader; `sojourn cluster status` shows them";
                change.add_findings([SettingsFinding::new(
                    FindingKind::LaggingNodes,
                    message,
                    hint,
                )]);
            }
        }
        self.retain_empty_groups(&mut change.empty_groups).await;
        Ok(SettingsChange {
            revision: recorded.revision,
            by: self.name_author(&recorded).await?,
            ..change
        })
    }
}

/// Returns the old values that undo the change with this revision, or the last change for `None`.
/// Fails if one of these values has changed again since.
fn plan_undo(
    before: &StoredSettings,
    draft: &mut Draft,
    revision: Option<u64>,
) -> Result<SettingValues> {
    before.check_is_in_cluster()?;
    let mut history = before.record.history.iter().rev();
    let change = history.find(|change| revision.is_none_or(|it| it == change.revision));
    let change = change.ok_or(Error::NotFound(ObjectKind::Change))?;
    undo_checks::check_is_after_migration(before, change)?;
    let mut undo = SettingValues::default();
    for value in &change.values {
        let changed_again =
            || Error::Conflict(text!("refusal-settings-changed-again", key = &value.key));
        let key: ValueKey = value.key.parse().map_err(|_| changed_again())?;
        let present = before.values.get(&key).cloned().unwrap_or(Value::UNSET);
        // an earlier secret must not reach a later server
        let server = key.server_with_secret().filter(|_| key.kind().is_secret());
        let is_newer = |it: &ValueKey| *it != key && before.record.changed_at(it) > change.revision;
        if before.open(&key, value.after.as_ref()) != Some(present)
            || server.iter().flatten().any(is_newer)
        {
            return Err(changed_again());
        }
        let earlier = before
            .open(&key, value.before.as_ref())
            .ok_or_else(changed_again)?;
        if !earlier.is_unset() {
            draft.findings.extend(warn_of_earlier_secret(&key));
        }
        undo.insert(key, earlier);
    }
    check_leaves_no_later_access(before, &undo, change.revision)?;
    undo_checks::check_keeps_closed(before, &undo, change.revision)?;
    draft
        .findings
        .extend(undo_checks::warn_of_cut_off_apps(before, &undo));
    draft.undone_revision = Some(change.revision);
    draft
        .intent
        .restored_via_nodes
        .clone_from(&change.via_nodes_before);
    draft.intent.kind = EditKind::Undo;
    Ok(undo)
}

fn warn_of_earlier_secret(key: &ValueKey) -> Option<SettingsFinding> {
    let flag = match key.member()? {
        Member::AppSecret => "",
        Member::AppWebhookSecret => " --webhook",
        _ => return None,
    };
    let name = key.name();
    let message = format!("an earlier secret of {name} is valid again");
    let hint = format!("`sojourn app rotate {name}{flag}` replaces it");
    Some(SettingsFinding::new(
        FindingKind::EarlierSecret,
        message,
        hint,
    ))
}

/// Refuses an undo that moves or removes an app whose groups or conditions changed after `revision`.
///
/// Otherwise, undoing "add the wiki" would silently drop a later "only staff may open the wiki".
fn check_leaves_no_later_access(
    before: &StoredSettings,
    undo: &SettingValues,
    revision: u64,
) -> Result<()> {
    let is_moved = |name: &str| {
        let places = [Member::AppUrl, Member::AppCallbacks].map(|it| it.of(name));
        undo.contains(&Collection::Apps.of(name)) || places.iter().any(|it| undo.contains(it))
    };
    let later = before.values.keys().find(|key| {
        key.is_own_access()
            && is_moved(key.name())
            && !undo.contains(key)
            && before.record.changed_at(key) > revision
    });
    later.map_or(Ok(()), |key| {
        let message = text!("refusal-settings-changed-again", key = key.to_string());
        Err(Error::Conflict(message))
    })
}

/// Refuses `values` if they would overwrite a value that changed after `revision`.
/// `revision` is what the author last read; `None` skips the check.
fn check_is_unchanged(
    before: &StoredSettings,
    values: &SettingValues,
    revision: Option<u64>,
) -> Result<()> {
    let Some(revision) = revision else {
        return Ok(());
    };
    let mut after = before.values.clone();
    after.apply(values);
    let mut keys = before.values.differences(&after).into_iter();
    match keys.find(|key| before.record.changed_at(key) > revision) {
        None => Ok(()),
        Some(key) => Err(Error::Conflict(text!(
            "refusal-settings-changed-meanwhile",
            key = key.to_string(),
            value = key.show(before.values.get(&key)).to_string()
        ))),
    }
}
