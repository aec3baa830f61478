//! Settings: one truth for all nodes about access rules, providers, branding, limits, groups and apps.
//!
//! # The path of a change
//! 1. A page, a command or the JSON API sends values; `groups` and `apps` word their changes as
//!    values, too. A node that starts offers what was edited in its file (`offer`).
//! 2. `check` looks at the settings as they would be, as a whole.
//! 3. `settings_store` writes them, unless another change came first. Then step 2 runs again.
//! 4. Each node activates them while it applies the log entry (`activation`).
//!
//! `trial` undoes a change that may have locked everyone out, and `views` is what people see.
//!
//! # Decisions
//! - **The newest change wins, value by value.** Each value has the revision of its last change. A node
//!   remembers the revision at its last start, so it can tell an edited file from an old one.
//! - **Nodes keep to their files until the cluster has settings.** The founder of a new cluster brings
//!   them. An upgraded cluster takes them when all files agree, or when an operator chooses one.
//! - **A node never refuses what the cluster has accepted.** If a value does not fit its machine, the
//!   node uses it nevertheless, and `status` says so. Otherwise a page could keep nodes from starting.

mod activation;
mod apps;
mod check;
mod groups;
mod host_rules;
mod listed_members;
mod offer;
mod trial;
mod views;

use serde::{Deserialize, Serialize};
use serde_json::Value as Json;

pub use apps::{AppChange, AppView, ChangedApp, SecretRotation};
pub use groups::{GroupChange, GroupView, membership_edit};
pub use offer::{Conflict, Disagreements, LastStart};
pub use views::{RuleView, SettingView, SettingsChange, SettingsView, TrialView, ValueChange};

use super::Identity;
use super::settings_store::{Author, Draft, StoredSettings, is_in_app_record, settings_key};
use crate::config::{SettingsProblem, SharedValues, ValueKey};
use crate::error::{Error, Result};
use crate::state::State;
use crate::text::text;

/// Values to change.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SettingsEdit {
    pub values: SharedValues,
    /// The revision that the author has seen. A value that has changed since is not overwritten.
    pub revision: Option<u64>,
    /// Whether the change is only checked.
    pub is_dry_run: bool,
}

/// A settings file that an operator has chosen.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ChosenFile {
    /// `None`: the values with which this node started.
    pub values: Option<SharedValues>,
    /// The canonical path of the file; empty if unknown.
    pub path: String,
    /// Whether what the file does not name is removed.
    pub replaces_all: bool,
    pub is_dry_run: bool,
}

impl From<SharedValues> for SettingsEdit {
    fn from(values: SharedValues) -> Self {
        Self {
            values,
            ..Self::default()
        }
    }
}

/// Whether the cluster has settings, so that the nodes no longer keep to their files.
pub fn are_in_cluster(state: &State) -> bool {
    state.current().entries.get(&settings_key()).is_some()
}

/// A problem of a value, for the form field or the member that has this name.
pub fn invalid_setting(field: &'static str, problem: SettingsProblem) -> Error {
    let SettingsProblem { message, hint } = problem;
    let message = format!("{message}\nhint: {hint}").into();
    Error::Invalid { field, message }
}

impl Identity {
    /// Changes values on all nodes.
    ///
    /// # Errors
    /// `Invalid`; `Conflict` if a value has changed since the author's revision, or while the nodes
    /// keep to their files; `Unavailable` until the cluster was upgraded; for an admin, those of
    /// [`Identity::change_account_as_admin`].
    pub async fn change_settings(
        &self,
        author: Author<'_>,
        edit: SettingsEdit,
    ) -> Result<SettingsChange> {
        self.submit_settings(author, edit.is_dry_run, |before, _| {
            before.check_is_in_cluster()?;
            check_is_unchanged(before, &edit.values, edit.revision)?;
            Ok(edit.values.clone())
        })
        .await
    }

    /// Makes the values of a file count, whatever has changed meanwhile. If the nodes still keep to
    /// their files, it becomes the cluster's.
    ///
    /// # Errors
    /// `Invalid`; `Unavailable` until the cluster was upgraded.
    pub async fn apply_settings_file(&self, file: &ChosenFile) -> Result<SettingsChange> {
        let own = &self.own_values;
        let named = file.values.as_ref().unwrap_or(&own.values);
        self.submit_settings(Author::Command, file.is_dry_run, |before, draft| {
            draft.record.decided_at = before.record.revision + 1;
            let mut change = SharedValues::default();
            for (rule, rest) in offer::find_replaced_rules(&before.values, named) {
                change.insert(ValueKey::of_rule(&rule), Json::Null);
                if let Some(rest) = rest.filter(|_| !file.replaces_all) {
                    change.insert_rule(&rest);
                }
            }
            // the file's secret is meant for the file's server, also if that is a default
            let servers = named.iter().flat_map(|(key, _)| key.server_of_secret());
            servers.for_each(|key| change.insert(key, Json::Null));
            if file.replaces_all {
                // `sojourn app` has added these, and no file could bring their secrets back
                let is_of_file = |key: &ValueKey| {
                    let secret = key.with_member("secret");
                    let is_app = key.setting == "apps" && before.values.contains(&secret);
                    let is_credential = key.member.is_empty() || is_in_app_record(key);
                    !(is_app && is_credential && !named.contains(&secret))
                };
                let keys = before.values.iter().map(|(key, _)| key);
                let removed = keys.filter(|key| is_of_file(key));
                removed.for_each(|key| change.insert(key.clone(), Json::Null));
            }
            if file.replaces_all || !before.is_in_cluster() {
                // the command does not see the node's variables
                let is_wanted = |key: &ValueKey| {
                    own.outside_file.contains(key)
                        && (key.member.is_empty()
                            || named.contains(&key.table())
                            || own.outside_file.contains(&key.with_member("client_id")))
                };
                change.extend(&own.values.select(is_wanted));
            }
            change.extend(named);
            Ok(change)
        })
        .await
    }

    /// Gives the cluster the settings of this node, unless it has some.
    ///
    /// # Errors
    /// `Invalid` if they do not fit the apps of the cluster; `Unavailable` until it was upgraded.
    pub async fn found_settings(&self) -> Result<()> {
        let found = self.submit_settings(Author::File, false, |before, _| {
            let own = &self.own_values.values;
            Ok(own.select(|_| !before.is_in_cluster()))
        });
        found.await.map(drop)
    }

    /// Decides for the cluster's values wherever `status` reports that a file differs.
    ///
    /// # Errors
    /// `Conflict` while the nodes keep to their files.
    pub async fn keep_settings(&self) -> Result<()> {
        let written = self.write_settings(Author::Command, |before, draft| {
            draft.record.decided_at = before.record.revision + 1;
            draft.record.kept_at = before.record.revision + 1;
            before.check_is_in_cluster()
        });
        written.await.map(drop)
    }

    /// Takes back a change of the history, or else the last one.
    ///
    /// # Errors
    /// `NotFound`; `Conflict` if one of its values has changed again; those of
    /// [`Identity::change_settings`].
    pub async fn undo_settings(
        &self,
        author: Author<'_>,
        revision: Option<u64>,
    ) -> Result<SettingsChange> {
        self.submit_settings(author, false, |before, _| {
            before.check_is_in_cluster()?;
            let mut history = before.record.history.iter().rev();
            let change = history.find(|change| revision.is_none_or(|it| it == change.revision));
            let change = change.ok_or(Error::NotFound("change"))?;
            let mut undo = SharedValues::default();
            for value in &change.values {
                let changed_again =
                    || Error::Conflict(text!("refusal-settings-changed-again", key = &value.key));
                let key: ValueKey = value.key.parse().map_err(|_| changed_again())?;
                let open = |value: &Option<_>| before.open(&key, value.as_ref());
                // an earlier secret must not reach a later server
                let is_newer = |it: ValueKey| before.record.changed_at(&it) > change.revision;
                if open(&value.after) != Some(before.values.get(&key).cloned())
                    || key.server_of_secret().any(is_newer)
                {
                    return Err(changed_again());
                }
                let earlier = open(&value.before).ok_or_else(changed_again)?;
                undo.insert(key, earlier.unwrap_or_default());
            }
            Ok(undo)
        })
        .await
    }

    /// Checks and writes the values that `prepare` returns for the newest settings.
    async fn submit_settings(
        &self,
        author: Author<'_>,
        is_dry_run: bool,
        prepare: impl Fn(&StoredSettings, &mut Draft) -> Result<SharedValues>,
    ) -> Result<SettingsChange> {
        let edit = |before: &StoredSettings, draft: &mut Draft| {
            let entered = prepare(before, draft)?;
            let warnings = self.apply_and_check(author, before, draft, &entered)?;
            let mut change = SettingsChange::of_draft(before, draft, author.way(), self.now());
            change.warnings = warnings;
            change.empty_groups = groups::find_new_names(&before.values, &draft.values);
            Ok(change)
        };
        if is_dry_run {
            self.log.refresh().await?;
            let before = self.stored_settings();
            let mut change = edit(&before, &mut before.draft())?;
            self.retain_empty_groups(&mut change.empty_groups).await;
            return Ok(change);
        }
        let (mut change, recorded) = self.write_settings(author, edit).await?;
        self.retain_empty_groups(&mut change.empty_groups).await;
        Ok(SettingsChange {
            revision: recorded.revision,
            by: self.name_author(&recorded).await?,
            ..change
        })
    }
}

/// Refuses to overwrite what has changed since the author read the settings.
fn check_is_unchanged(
    before: &StoredSettings,
    values: &SharedValues,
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
