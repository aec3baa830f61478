//! Load: the steps from the sources of settings to a `Config`, for nodes and for commands.

mod assemble;
mod environment;
mod nesting;
pub(super) mod own_values;
pub(super) mod read;
pub(super) mod settings_file;
pub(super) mod sources;
pub(super) mod spelling;
mod syntax_error;
pub(super) mod table_reader;
pub(super) mod written;

use std::sync::Arc;

use super::access::list_targets;
use super::kind::Collection;
use super::print::{self, PrintedSetting};
use super::problem::{SettingsProblem, SettingsProblems};
use super::schema::Setting;
use super::typed::Config;
use super::value_key::ValueKey;
use own_values::OwnValues;
use settings_file::read_file;
use sources::SettingsSources;
use written::WrittenSettings;

const ENTRY_SETTINGS: [Setting; 2] = [Setting::Apps, Setting::Access];

impl Config {
    /// Reads and checks all settings.
    ///
    /// # Errors
    /// All problems of the settings.
    pub fn load(sources: &SettingsSources) -> Result<Self, SettingsProblems> {
        Settings::merge(sources)?.validate()
    }

    /// Like [`Config::load`], but leaves all apps and access rules out if only they have problems.
    ///
    /// A node can run without them, because its cluster has its own. [`Config::entry_problems`] says what was wrong.
    ///
    /// # Errors
    /// All problems of the settings, if any is not about apps or rules.
    pub fn load_for_node(sources: &SettingsSources) -> Result<Self, SettingsProblems> {
        Self::load(sources).or_else(|problems| {
            let rest = sources.read(&ENTRY_SETTINGS).and_then(|mut written| {
                written.entry_problems.clone_from(&problems.0);
                let whole_file = read_file(&sources.file, &mut Vec::new());
                written.invalid_entries = list_entries(&whole_file);
                Settings(Arc::new(written)).validate()
            });
            rest.map_err(|_| problems)
        })
    }

    /// Leaves all apps and access rules out, because of a `problem` that was found after loading.
    pub fn set_entries_aside(&mut self, problem: SettingsProblem) {
        let written = Arc::make_mut(&mut self.sources);
        written.invalid_entries = list_entries(written);
        let is_other = |key: &ValueKey| !ENTRY_SETTINGS.contains(&key.setting());
        written.values = written.values.select(is_other);
        written.entry_problems.push(problem);
        self.apps.clear();
        self.access.clear();
    }

    /// Why the apps and access rules of the file were left out, if they were.
    pub fn entry_problems(&self) -> Option<SettingsProblems> {
        let problems = &self.sources.entry_problems;
        (!problems.is_empty()).then(|| SettingsProblems(problems.clone()))
    }
}

/// The keys of the apps and rules, whether or not they are valid.
fn list_entries(written: &WrittenSettings) -> Vec<ValueKey> {
    let rows = written.values.get(&ValueKey::Setting(Setting::Access));
    let targets = rows
        .into_iter()
        .flat_map(|rows| list_targets(&rows.to_json()));
    let keys = written.values.keys();
    let apps = keys.filter(|key| matches!(key, ValueKey::Table(Collection::Apps, _)));
    targets.map(ValueKey::Rule).chain(apps.cloned()).collect()
}

/// Merged values of all sources, before they are checked.
pub struct Settings(Arc<WrittenSettings>);

impl Settings {
    /// Merges all sources.
    ///
    /// # Errors
    /// All unreadable files, unknown keys and unknown variables.
    pub fn merge(sources: &SettingsSources) -> Result<Self, SettingsProblems> {
        sources.read(&[]).map(|written| Self(Arc::new(written)))
    }

    /// Converts the settings to their types and checks them.
    ///
    /// # Errors
    /// All invalid values.
    pub fn validate(&self) -> Result<Config, SettingsProblems> {
        let (config, problems) = Config::of_node(&self.0);
        SettingsProblems(problems).or(config)
    }

    /// All settings as TOML with comments, without secrets.
    ///
    /// # Errors
    /// All invalid values.
    pub fn to_toml(&self) -> Result<String, SettingsProblems> {
        Ok(print::settings_to_toml(&self.validate()?))
    }

    /// A settings file to start from: every setting with its default, as a comment.
    pub fn defaults_to_toml() -> String {
        print::defaults_to_toml()
    }

    /// All settings as rows for JSON, without secrets.
    ///
    /// # Errors
    /// All invalid values.
    pub fn to_rows(&self) -> Result<Vec<PrintedSetting>, SettingsProblems> {
        Ok(print::settings_to_rows(&self.validate()?))
    }

    /// The shared values, without the check as a whole: the cluster may have what they lack.
    ///
    /// # Errors
    /// Rules, tables and logos that cannot be read.
    pub fn to_own_values(&self) -> Result<OwnValues, SettingsProblems> {
        let (own, mut problems) = OwnValues::collect(&self.0);
        problems.extend(own.unreadable.iter().map(|(_, problem)| problem.clone()));
        SettingsProblems(problems).or(own)
    }

    /// The settings of one machine that the file names.
    pub fn machine_settings_in_file(&self) -> Vec<&'static str> {
        let is_in_file = |setting: &Setting| {
            let key = ValueKey::Setting(*setting);
            self.0.values.contains(&key) && !self.0.outside_file.contains_key(&key)
        };
        let of_machine = Setting::all().filter(|setting| !setting.is_shared());
        of_machine.filter(is_in_file).map(Setting::name).collect()
    }
}
