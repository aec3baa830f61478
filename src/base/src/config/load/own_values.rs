//! Own values: what a node's file, variables and secret files say about the settings of its cluster.

use std::collections::BTreeMap;
use std::path::Path;

use super::Settings;
use super::assemble::read_rules_of_file;
use super::read::SettingsReader;
use super::sources::SettingsSources;
use super::written::WrittenSettings;
use crate::config::access::read_rules;
use crate::config::kind::{Collection, ValueKind};
use crate::config::problem::SettingsProblem;
use crate::config::schema::Setting;
use crate::config::sections::apps::read_app;
use crate::config::sections::branding::Logo;
use crate::config::typed::Config;
use crate::config::value_key::ValueKey;
use crate::config::values::SettingValues;

/// The shared values that the sources of one node name, also if they are defaults.
#[derive(Debug, Clone, Default)]
pub struct OwnValues {
    pub values: SettingValues,
    /// The variable or flag of each value that is not from the file.
    pub outside_file: BTreeMap<ValueKey, String>,
    /// Logos that cannot be read, and why. They have not left the settings.
    pub unreadable: Vec<(ValueKey, SettingsProblem)>,
    /// Why the file's apps and rules are missing from `values`. They have not left the settings either.
    pub entry_problems: Vec<SettingsProblem>,
    /// The keys of those apps and rules.
    pub invalid_entries: Vec<ValueKey>,
}

impl OwnValues {
    /// Also returns the problems of rules and apps.
    pub(crate) fn collect(written: &WrittenSettings) -> (Self, Vec<SettingsProblem>) {
        let mut read = SettingsReader::of_node(written);
        read.tables(Collection::Apps, read_app);
        let mut problems = read.problems;
        read_rules_of_file(written, &mut problems);
        let mut own = Self {
            outside_file: written.outside_file.clone(),
            entry_problems: written.entry_problems.clone(),
            invalid_entries: written.invalid_entries.clone(),
            ..Self::default()
        };
        own.outside_file.retain(|key, _| key.setting().is_shared());
        for (key, value) in written.values.iter() {
            let path = written.values.text(key);
            if *key == ValueKey::Setting(Setting::Access) {
                for rule in read_rules(&value.to_json(), "", &mut Vec::new()) {
                    own.values.insert_rule(rule.target, rule.policy);
                }
            } else if key.kind() == ValueKind::Logo && !path.is_empty() {
                match Logo::read(Path::new(path)) {
                    Ok(logo) => own.values.insert_logo(key.clone(), logo),
                    Err(problem) => own.unreadable.push((key.clone(), problem)),
                }
            } else if key.setting().is_shared() {
                let value = value.to_json().into_owned();
                problems.extend(own.values.enter(key.clone(), value).err());
            }
        }
        (own, problems)
    }

    /// Whether the file has apps or access rules, valid or not.
    pub fn has_entries(&self) -> bool {
        !self.entry_problems.is_empty() || self.values.keys().any(|key| key.entry().is_some())
    }

    /// Whether the file names any shared value. One that does not is as good as missing: a package's
    /// example, or what a failed template has left.
    pub fn has_file(&self) -> bool {
        let unreadable = self.unreadable.iter().map(|(key, _)| key);
        let mut keys = self.values.keys().chain(unreadable);
        keys.any(|key| !self.outside_file.contains_key(key))
    }
}

impl Config {
    /// Whether this canonical path is the settings file.
    pub fn is_read_from(&self, path: &Path) -> bool {
        let file = self.sources.file.canonicalize();
        file.is_ok_and(|file| file == path)
    }

    /// The shared values of the settings file as it is now; `None` if it has an error. Blocks.
    pub fn read_file_again(&self) -> Option<OwnValues> {
        let sources = SettingsSources::from_process(Some(self.sources.file.clone()));
        Settings::merge(&sources).ok()?.to_own_values().ok()
    }

    /// The shared values that the sources of these settings name. Reads the logos.
    pub fn own_values(&self) -> OwnValues {
        OwnValues::collect(&self.sources).0
    }
}
