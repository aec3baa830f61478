//! Own values: converts between a node's settings and the values that its cluster shares.
//!
//! [`OwnValues`] is what a node's file, variables and secret files say. [`Config::with_shared`] goes
//! the other way: the cluster's values, with what belongs to this machine.

use std::collections::BTreeSet;
use std::path::Path;

use figment::value::Value;
use serde_json::{Map, Value as Json};

use super::access::{self, AccessRule};
use super::apps::{self, AppConfig};
use super::branding::Logo;
use super::layer::SettingsLayer;
use super::layers::{CLUSTER, MergedSettings};
use super::member::ValueKind;
use super::problem::{SettingsProblem, SettingsProblems};
use super::schema::{SETTINGS, Setting, SettingKind};
use super::shared_values::SharedValues;
use super::value::{json_to_value, value_to_json};
use super::value_key::ValueKey;
use super::{ClusterConfig, Config, RedisConfig, Settings, WebConfig, check};

/// The shared values that the sources of one node name. Defaults count if a source names them.
#[derive(Debug, Clone, Default)]
pub struct OwnValues {
    pub values: SharedValues,
    /// The keys of those that variables or flags name.
    pub outside_file: BTreeSet<ValueKey>,
    /// Logos that cannot be read, and why. They have not left the settings.
    pub unreadable: Vec<(ValueKey, SettingsProblem)>,
}

impl OwnValues {
    fn collect(merged: &MergedSettings) -> (Self, Vec<SettingsProblem>) {
        let mut own = Self::default();
        let mut problems = Vec::new();
        let (_, rules_of_apps) = apps::read_apps(merged, &mut problems);
        let rules = access::read_rules(merged, rules_of_apps, &mut problems);
        rules.iter().for_each(|rule| own.values.insert_rule(rule));
        for setting in SETTINGS.iter().filter(|setting| setting.is_shared()) {
            let Some(value) = merged.find(setting.key) else {
                continue;
            };
            let added = match setting.kind {
                SettingKind::AccessRules => Ok(()),
                kind if kind.is_collection() => own.add_tables(merged, setting, value),
                _ if merged.is_default(value) => Ok(()),
                _ => own.add(merged, ValueKey::of_setting(setting.key), value),
            };
            problems.extend(added.err().filter(|it| !problems.contains(it)));
        }
        (own, problems)
    }

    fn add_tables(
        &mut self,
        merged: &MergedSettings,
        setting: &Setting,
        tables: &Value,
    ) -> Result<(), SettingsProblem> {
        let no_table = || {
            let hint = format!("write [{}.NAME], and its settings below it", setting.key);
            SettingsProblem::new(format!("{} contains no tables", setting.key), hint)
        };
        for (name, members) in tables.as_dict().ok_or_else(no_table)? {
            let table = ValueKey::of_table(setting.key, name);
            self.values.insert(table.clone(), Map::new().into());
            for (member, value) in members.as_dict().ok_or_else(no_table)? {
                if setting.key != "apps" || member != apps::GROUPS_KEY {
                    self.add(merged, table.find_member(member)?, value)?;
                }
            }
        }
        Ok(())
    }

    fn add(
        &mut self,
        merged: &MergedSettings,
        key: ValueKey,
        value: &Value,
    ) -> Result<(), SettingsProblem> {
        if !merged.is_from_file(value) {
            self.outside_file.insert(key.clone());
        }
        let path = value.as_str().filter(|path| !path.is_empty());
        match path.filter(|_| key.kind() == ValueKind::Logo) {
            None => return self.values.enter(key, value_to_json(value)),
            Some(path) => match Logo::read(Path::new(path)) {
                Ok(logo) => self.values.insert_logo(key, logo),
                Err(problem) => self.unreadable.push((key, problem)),
            },
        }
        Ok(())
    }
}

impl Settings {
    /// The shared values, without the check as a whole: the cluster may have what they lack.
    ///
    /// # Errors
    /// Rules, tables and logos that cannot be read.
    pub fn to_shared_values(&self) -> Result<SharedValues, SettingsProblems> {
        let (own, mut problems) = OwnValues::collect(&self.0);
        problems.extend(own.unreadable.into_iter().map(|(_, problem)| problem));
        if problems.is_empty() {
            Ok(own.values)
        } else {
            Err(SettingsProblems(problems))
        }
    }

    /// The settings of one machine that the file names.
    pub fn machine_settings_in_file(&self) -> Vec<&'static str> {
        let of_machine = SETTINGS.iter().filter(|setting| !setting.is_shared());
        let is_in_file = |key: &&str| self.0.find(key).is_some_and(|it| self.0.is_from_file(it));
        of_machine.map(|it| it.key).filter(is_in_file).collect()
    }
}

impl Config {
    /// Whether this canonical path is the settings file.
    pub fn is_read_from(&self, path: &Path) -> bool {
        let file = self.sources.file().map(Path::canonicalize);
        file.is_some_and(|file| file.is_ok_and(|file| file == path))
    }

    /// The shared values that the sources of these settings name. Reads the logos.
    pub fn own_values(&self) -> OwnValues {
        OwnValues::collect(&self.sources).0
    }

    /// These settings with the cluster's values in the place of the shared ones.
    ///
    /// Also returns what is wrong with them on this machine. An invalid value has its default, so
    /// that the settings can be used nevertheless.
    pub fn with_shared(&self, values: &SharedValues) -> (Self, Vec<SettingsProblem>) {
        let (shared, mut problems) = Self::read(merge_shared(values).into());
        let mut config = Self {
            data: self.data.clone(),
            secret: self.secret.clone(),
            web: WebConfig {
                listen: self.web.listen,
                trusted_proxies: self.web.trusted_proxies.clone(),
                tls: self.web.tls.clone(),
                ..shared.web
            },
            cluster: ClusterConfig {
                max_staleness: shared.cluster.max_staleness,
                stale_reads: shared.cluster.stale_reads,
                ..self.cluster.clone()
            },
            redis: RedisConfig {
                password: shared.redis.password,
                delete_guard: shared.redis.delete_guard,
                reads: shared.redis.reads,
                ..self.redis.clone()
            },
            outbound_ca: self.outbound_ca.clone(),
            backup: self.backup.clone(),
            metrics: self.metrics.clone(),
            sources: self.sources.clone(),
            ..shared
        };
        config.derive_public_url(self.web.listen);
        if problems.is_empty() {
            problems = check::check_shared_settings(&config);
        }
        (config, problems.into_iter().map(without_source).collect())
    }
}

impl SharedValues {
    /// The app with this name, if there is one.
    ///
    /// # Errors
    /// The first problem of its table.
    pub fn read_app(&self, name: &str) -> Result<Option<AppConfig>, SettingsProblem> {
        let table = ValueKey::of_table("apps", name);
        let values = self.of_table(&table);
        let values = values.map(|(key, value)| (key.clone(), value.clone()));
        let mut problems = Vec::new();
        let (mut apps, _) = apps::read_apps(&merge_shared(&values.collect()), &mut problems);
        let problem = problems.into_iter().next().map(without_source);
        problem.map_or_else(|| Ok(apps.pop()), Err)
    }
}

/// The values on top of the defaults, as if a file contained them.
fn merge_shared(values: &SharedValues) -> MergedSettings {
    let value_of = |setting: &Setting| match setting.kind {
        SettingKind::AccessRules => {
            let rules = values.of_setting(setting.key);
            let tables = rules.map(|(key, value)| AccessRule::table_at(&key.name, value));
            Some(tables.collect())
        }
        kind if kind.is_collection() => {
            let keys = values.of_setting(setting.key).map(|(key, _)| key);
            let tables = keys.filter(|key| key.member.is_empty());
            let tables = tables.map(|key| (key.name.clone(), Json::from(values.members(key))));
            Some(tables.collect())
        }
        _ => values.get(&ValueKey::of_setting(setting.key)).cloned(),
    };
    let shared = SETTINGS.iter().filter(|setting| setting.is_shared());
    let layer = SettingsLayer {
        source: CLUSTER.into(),
        values: shared
            .filter_map(|setting| Some((setting.key, json_to_value(&value_of(setting)?))))
            .collect(),
    };
    let logos = values.logo_ids();
    let logos = logos.filter_map(|(_, id)| Some((id.to_owned(), values.logo(id)?.clone())));
    MergedSettings::of_cluster(layer, logos.collect())
}

/// All values have the same source, so messages need not name it.
fn without_source(problem: SettingsProblem) -> SettingsProblem {
    let message = problem.message.replace(&format!(" (from {CLUSTER})"), "");
    SettingsProblem { message, ..problem }
}
