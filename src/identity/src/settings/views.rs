//! Views: the settings and their changes, as pages, commands and the JSON API show them.
//!
//! No view contains a secret.

use std::collections::BTreeMap;
use std::sync::Arc;

use serde::{Deserialize, Serialize};
use serde_json::Value as Json;
use sojourn_access::impact::AccessChange;
use sojourn_access::{AccessEntries, Entry, OptionsView, Ruling, common_networks};
use sojourn_base::clock::{Millis, rfc3339};
use sojourn_base::config::{
    AccessRule, AppRole, Collection, Condition, Demand, HIDDEN_VALUE, Member, OwnAccess, Setting,
    SettingValues, ValueKey, parse_origin,
};
use sojourn_base::error::Result;
use utoipa::ToSchema;

use super::Settings;
use super::listed_rules::{reopen, with_listed_rules};
use crate::audit::activity::name_account;
use crate::settings_store::{
    ChangeWay, Draft, FindingKind, SettingsFinding, SettingsRecord, SettingsRevision,
    StoredSettings, StoredValue, is_in_app_record,
};

/// The settings that all nodes share.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct SettingsView {
    /// Rises with each change.
    pub revision: u64,
    /// False while the nodes use their own settings files. Then these are the settings of the node that answers.
    pub in_cluster: bool,
    /// Each setting with a single value; then the rules, and the tables with their members.
    pub values: Vec<SettingView>,
    #[schema(required = true)]
    pub trial: Option<TrialView>,
    /// What is allowed but unsafe.
    pub warnings: Vec<String>,
}

/// One value of the settings.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct SettingView {
    #[schema(value_type = String, example = "sessions.idle")]
    pub key: ValueKey,
    /// As in the settings file. A secret is `"(hidden)"`, and a logo the id of its content.
    pub value: Json,
    pub is_default: bool,
}

/// Changes of a page that are undone unless an admin signs in again and confirms them.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct TrialView {
    pub keys: Vec<String>,
    #[serde(with = "rfc3339")]
    #[schema(value_type = String, format = DateTime)]
    pub changed_at: Millis,
    #[serde(with = "rfc3339")]
    #[schema(value_type = String, format = DateTime)]
    pub undo_at: Millis,
}

/// One change of the settings.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct SettingsChange {
    /// The revision of the settings after it. An undo names the change by it.
    pub revision: u64,
    #[serde(with = "rfc3339")]
    #[schema(value_type = String, format = DateTime)]
    pub at: Millis,
    pub way: ChangeWay,
    /// The address of the admin, or the node whose file it was; otherwise empty.
    pub by: String,
    /// Empty if all values were so already.
    pub values: Vec<ValueChange>,
    /// The warnings among `findings`, each as one text. The history has none.
    pub warnings: Vec<String>,
    /// Groups that only the new rules know, and that may be misspelled. The history has none.
    pub empty_groups: Vec<String>,
    /// Who gains and who loses access, and where; gains come first. The history has none.
    #[serde(default)]
    #[schema(required = true)]
    pub access: Vec<AccessChange>,
    /// Unexpected effects, and the results of trying new servers. Missing if there are none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub findings: Vec<SettingsFinding>,
}

/// One value before and after a change. `null`: there is none.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ValueChange {
    pub key: String,
    pub before: Json,
    pub after: Json,
}

/// A value in the history. Its key may be one that only an earlier release had.
fn show_recorded(stored: &StoredSettings, key: &str, value: Option<&StoredValue>) -> Json {
    let Ok(key) = key.parse::<ValueKey>() else {
        return match value {
            Some(StoredValue::Json(text)) => serde_json::from_str(text).unwrap_or_default(),
            Some(StoredValue::Sealed(_) | StoredValue::Rule(_)) => HIDDEN_VALUE.into(),
            None => Json::Null,
        };
    };
    match stored.open(&key, value) {
        Some(value) => key.show(Some(&value).filter(|value| !value.is_unset())),
        None => HIDDEN_VALUE.into(),
    }
}

/// Shows that an identity provider had no kind before it was added, and has none after its removal.
fn without_default_kinds(mut changes: Vec<ValueChange>) -> Vec<ValueChange> {
    for table in changes.clone() {
        let Ok(ValueKey::Table(Collection::Providers, name)) = table.key.parse() else {
            continue;
        };
        let key = Member::ProviderKind.of(&name).to_string();
        let Some(kind) = changes.iter_mut().find(|change| change.key == key) else {
            continue;
        };
        if table.before.is_null() {
            kind.before = Json::Null;
        } else if table.after.is_null() {
            kind.after = Json::Null;
        }
    }
    changes
}

/// An access rule, or the entry of an app.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct RuleView {
    /// The requests that it is about. Its key in the settings is `access.DOOR`.
    #[schema(example = "POST wiki.example.com/admin")]
    pub door: String,
    /// Whether requests pass without a sign-in.
    pub public: bool,
    /// A user must be in one of these; empty: every approved user may pass, unless `clients_only` is set.
    pub groups: Vec<String>,
    /// Whether no person may pass. Missing if it is false.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub clients_only: bool,
    /// Missing if there are none.
    #[serde(default, skip_serializing_if = "OptionsView::is_empty")]
    pub options: OptionsView,
    /// Whether the service gets a signed identity. Missing if it does not.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub sign: bool,
    /// What it does not take from the entries around it. Missing if it takes all.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub exempt: Vec<String>,
    /// Whether it admits nobody, not even service accounts. Then `clients_only` is set too. Missing if it is false.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub closed: bool,
    /// The app whose URL or sign-in it is. Missing for a rule.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub app: Option<String>,
    /// Where its values come from: `the app NAME`, or the target of a rule. Missing for a rule that has only its own.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub from: BTreeMap<String, String>,
}

impl RuleView {
    pub fn of(rule: &AccessRule) -> Self {
        let exempt = rule.policy.list_exemptions().into_iter();
        Self {
            door: rule.target.to_string(),
            public: rule.policy.is_public(),
            groups: rule.policy.groups().map(str::to_owned).collect(),
            options: OptionsView::from(&rule.policy.options()),
            clients_only: rule.policy.is_clients_only(),
            sign: rule.policy.signs,
            exempt: exempt.map(str::to_owned).collect(),
            closed: rule.policy.is_closed(),
            app: None,
            from: BTreeMap::new(),
        }
    }

    pub fn of_entry(entry: &Entry) -> Self {
        let mut view = Self::of(&entry.rule);
        if entry.app.is_some() {
            view.app.clone_from(&entry.app);
            let own = OwnAccess::named_by(entry.policy()).non_empty();
            let names = own.aspects().map(|aspect| aspect.name().to_owned());
            view.from = names.map(|name| (name, name_entry(entry))).collect();
        }
        view
    }

    /// The entries that decide, each with the conditions that those around them add.
    pub(super) fn list_deciding(ruling: &Ruling<'_>) -> Vec<Self> {
        let mut views = Vec::new();
        for entry in ruling.entries() {
            let mut view = Self::of_entry(entry);
            let mut options = entry.policy().options();
            for inherited in ruling.inherited_conditions().filter(|_| !view.public) {
                let condition = inherited.condition;
                options.demand = options.demand.and(Demand::of(condition));
                if let Condition::Network(outer) = condition {
                    let common = common_networks(&options.networks, outer);
                    options.networks = if common.is_empty() {
                        outer.clone()
                    } else {
                        common
                    };
                }
                let name = condition.aspect().name().to_owned();
                view.from.insert(name, name_entry(inherited.entry));
            }
            view.options = OptionsView::from(&options);
            views.push(view);
        }
        views
    }

    /// The rule's options as short phrases for display, such as "sends a signed identity". Omits the
    /// groups.
    pub fn phrases(&self) -> Vec<String> {
        let mut phrases = self.options.phrases();
        phrases.extend(self.sign.then(|| "sends a signed identity".to_owned()));
        if !self.exempt.is_empty() {
            phrases.push(format!("exempt from {}", self.exempt.join(" and ")));
        }
        phrases
    }
}

/// `the app NAME`, or the target of a rule.
pub(super) fn name_entry(entry: &Entry) -> String {
    match &entry.app {
        Some(name) => format!("the app {name}"),
        None => entry.target().to_string(),
    }
}

impl SettingsView {
    /// The value of a key, or its default.
    pub fn value_of(&self, key: &ValueKey) -> Json {
        let found = self.values.iter().find(|it| it.key == *key);
        found.map_or_else(|| key.show(None), |it| it.value.clone())
    }

    /// The names in a collection: `wiki` and `grafana` for the tables `apps.wiki` and `apps.grafana`.
    pub fn names_in(&self, collection: Collection) -> impl Iterator<Item = &str> {
        let keys = self.values.iter().map(|it| &it.key);
        let tables =
            keys.filter(move |key| matches!(key, ValueKey::Table(it, _) if *it == collection));
        tables.map(ValueKey::name)
    }
}

impl SettingsChange {
    pub fn add_findings(&mut self, findings: impl IntoIterator<Item = SettingsFinding>) {
        for finding in findings {
            if finding.is_warning() {
                self.warnings.push(finding.to_string());
            }
            self.findings.push(finding);
        }
    }

    pub fn has_finding(&self, kind: FindingKind) -> bool {
        self.findings.iter().any(|finding| finding.kind == kind)
    }

    /// The names of the apps for which this change sets an upstream or another setting of the built-in
    /// proxy.
    pub fn apps_with_new_upstream(&self) -> Vec<String> {
        let values = self.values.iter().filter(|value| value.after != "");
        let keys = values.filter_map(|value| value.key.parse::<ValueKey>().ok());
        let keys = keys.filter(|key| key.has_role(AppRole::Route));
        let mut names: Vec<String> = keys.map(|key| key.name().to_owned()).collect();
        names.dedup();
        names
    }

    pub(super) fn of_draft(
        before: &StoredSettings,
        draft: &Draft,
        way: ChangeWay,
        at: Millis,
    ) -> Self {
        let describe = |key: ValueKey| ValueChange {
            before: key.show(before.values.get(&key)),
            after: key.show(draft.values.get(&key)),
            key: key.to_string(),
        };
        let keys = draft.changed_keys(before).into_iter();
        Self {
            revision: before.record.revision,
            at,
            way,
            by: String::new(),
            values: without_default_kinds(keys.map(describe).collect()),
            warnings: Vec::new(),
            empty_groups: Vec::new(),
            access: Vec::new(),
            findings: Vec::new(),
        }
    }
}

impl Settings {
    /// The cluster-wide settings in effect, including defaults, with secrets hidden.
    ///
    /// # Errors
    /// `Unavailable` if the leader cannot be reached.
    pub async fn show_settings(&self) -> Result<SettingsView> {
        let (values, entries) = self.load_shown().await?;
        let values = with_listed_rules(&values, &reopen(&values, &entries));
        let stored = self.settings_store.stored_settings();
        // the last release's commands cannot parse new keys
        let is_upgraded = self.log.is_upgraded();
        let in_collections = values
            .keys()
            .filter(|key| key.setting().kind().is_collection())
            .filter(|key| is_upgraded || !key.is_new() || key.entry().is_none());
        let keys = ValueKey::all_settings()
            .filter(|key| is_upgraded || !key.is_new() || values.contains(key))
            .chain(in_collections.cloned());
        let describe = |key: ValueKey| SettingView {
            value: key.show(values.get(&key)),
            is_default: !values.contains(&key),
            key,
        };
        let warnings = self.config.load().warnings();
        Ok(SettingsView {
            revision: stored.record.revision,
            in_cluster: stored.is_in_cluster(),
            values: keys.map(describe).collect(),
            trial: self.describe_trial(&stored.record),
            warnings: warnings.iter().map(ToString::to_string).collect(),
        })
    }

    /// The changes that will be undone unless an admin confirms them. Does not ask the leader.
    pub fn find_trial(&self) -> Option<TrialView> {
        self.describe_trial(&self.settings_store.stored_settings().record)
    }

    /// Whether `public_url` has left this DNS name, as far as the history knows. Not while a change may still be undone
    /// for want of a confirmation. Does not ask the leader.
    pub fn is_former_host(&self, host: &str) -> bool {
        let stored = self.settings_store.stored_settings();
        let key = ValueKey::Setting(Setting::PublicUrl);
        let name = key.to_string();
        let values = stored
            .record
            .history
            .iter()
            .flat_map(|change| &change.values);
        let mut earlier = values
            .filter(|value| value.key == name)
            .filter_map(|value| {
                let url = stored.open(&key, value.before.as_ref())?;
                parse_origin(url.to_json().as_str()?).ok()
            });
        stored.record.trial.is_none()
            && earlier.any(|url| url.has_dns_name() && url.authority().eq_ignore_ascii_case(host))
    }

    /// The revision of the settings that this node has applied; `None` while it uses its local
    /// configuration.
    pub fn settings_revision(&self) -> Option<u64> {
        let stored = self.settings_store.stored_settings();
        stored.is_in_cluster().then_some(stored.record.revision)
    }

    /// Whether the settings are locked, so that only commands and files can change them. Does not ask
    /// the leader.
    pub fn are_settings_locked(&self) -> bool {
        self.settings_store.stored_settings().is_locked()
    }

    /// The history of changes to the settings, newest first.
    ///
    /// # Errors
    /// `Unavailable` if the leader cannot be reached.
    pub async fn list_settings_changes(&self) -> Result<Vec<SettingsChange>> {
        self.log.refresh().await?;
        let stored = self.settings_store.stored_settings();
        let mut changes = Vec::new();
        for change in stored.record.history.iter().rev() {
            let values = change.values.iter().map(|value| ValueChange {
                key: value.key.clone(),
                before: show_recorded(&stored, &value.key, value.before.as_ref()),
                after: show_recorded(&stored, &value.key, value.after.as_ref()),
            });
            changes.push(SettingsChange {
                revision: change.revision,
                at: change.at,
                way: change.way,
                values: without_default_kinds(values.collect()),
                by: self.name_author(change).await?,
                warnings: Vec::new(),
                empty_groups: Vec::new(),
                access: Vec::new(),
                findings: Vec::new(),
            });
        }
        Ok(changes)
    }

    /// The newest settings, and their entries.
    ///
    /// While the cluster has no settings, this adds the node's local configuration, but without the
    /// apps' OIDC, Redis and backend settings, which are not in effect yet.
    pub(super) async fn load_shown(&self) -> Result<(SettingValues, Arc<AccessEntries>)> {
        self.log.refresh().await?;
        let stored = self.settings_store.stored_settings();
        let mut values = stored.values.clone();
        if stored.is_in_cluster() {
            return Ok((values, stored.entries().clone()));
        }
        let own = &self.own_values.values;
        values.apply(&own.select(|key| !is_in_app_record(key)));
        let entries = Arc::new(AccessEntries::of(&values));
        Ok((values, entries))
    }

    /// Names the author of a change for display: an admin's email address, or the node whose file was
    /// edited.
    /// The history stores only an admin's id. The audit log supplies a deleted admin's name while it
    /// has one.
    pub(super) async fn name_author(&self, change: &SettingsRevision) -> Result<String> {
        if !matches!(change.way, ChangeWay::Page | ChangeWay::Api) {
            return Ok(change.by.clone());
        }
        name_account(&self.users, change.by.clone()).await
    }

    fn describe_trial(&self, record: &SettingsRecord) -> Option<TrialView> {
        let trial = record.trial.as_ref()?;
        // a new or removed table stands for its members
        let is_implied = |key: &&String| {
            let table = key.rsplit_once('.').map(|(table, _)| table);
            table.is_some_and(|table| trial.before.contains_key(table))
        };
        let keys = trial.before.keys().filter(|key| !is_implied(key));
        Some(TrialView {
            keys: keys.cloned().collect(),
            changed_at: trial.since,
            undo_at: self.log.to_date(trial.undo_at),
        })
    }
}
