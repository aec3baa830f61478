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
//! # Files
//! A file owns the apps and rules that it names, until an operator runs `release`. A start plans one `offer`: these
//! entries by `file_entries` and the `previous_file`, and all other values by `merge` and the `last_start`.
//! `closing_edits` are what it still applies of refused values, and `disagreements` what `status` reports.
//! `file_checks` validates the file of a new cluster. `restored_start` and `restored_copy` follow a restore.
//!
//! # Terms
//! - A *key* names one *value*: a setting (`sessions.idle`), an access rule
//!   (`access.wiki.example.com`), a *table* (`apps.wiki`) or a *member* of a table (`apps.wiki.url`).
//! - `own` is a node's *local configuration*: its file, environment variables and flags.
//! - An *entry* is an app's URL or a rule. `listed_rules` shows both as rules.
//!
//! # Decisions
//! - **Of single values, the newest change wins.** Each value has the revision of its last change. A node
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
mod closing_edits;
mod digests;
mod disagreements;
mod explain;
mod explain_conditions;
mod explain_credentials;
mod explain_entries;
mod explain_machines;
mod file_checks;
mod file_entries;
mod groups;
mod last_start;
mod ldap_filters;
mod ldap_preview;
mod listed_members;
mod listed_rules;
mod merge;
mod offer;
mod planned_route;
mod previous_file;
mod provider_check;
mod release;
mod restate;
mod restored_copy;
mod restored_start;
mod rule_edits;
mod rule_port;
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
pub use apps::{AppChange, AppSelection, AppView, ChangedApp, SecretRotation};
pub use disagreements::{Conflict, Disagreements};
pub use explain::AccessQuestion;
pub use explain_credentials::AskedCredential;
pub use explain_entries::explain_uncovered;
pub use file_checks::{check_file_access, check_own_access};
pub use groups::{GroupChange, GroupView, membership_edit};
pub use last_start::LastStart;
use parking_lot::Mutex;
pub use planned_route::PlannedRoute;
pub use restored_start::FileEffects;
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
    /// The keys of `values` as their author has typed them. Only these still have the port in a rule's target.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub typed_keys: Vec<String>,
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
            rule_port::check_keys(&edit.typed_keys, before.entries())?;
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
            if !before.is_in_cluster() {
                file_checks::check_is_readable(&self.own_config)?;
            }
            draft.intent.kind = EditKind::File;
            let own = &self.own_values.values;
            Ok(own.select(|_| !before.is_in_cluster()))
        });
        found.await.map(drop)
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
            // the preview shows them
            draft.intent.accepts_gains = true;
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
