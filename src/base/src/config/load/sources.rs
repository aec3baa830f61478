//! Sources: where settings come from, in rising priority: the settings file, environment variables,
//! flags.
//!
//! Each is checked against the schema, so that a misspelled key is an error instead of a setting that
//! silently keeps its default.

use std::ffi::OsString;
use std::path::PathBuf;

use super::environment::read_variables;
use super::settings_file::{SettingsFile, read_file_except};
use super::written::WrittenSettings;
use crate::config::problem::SettingsProblems;
use crate::config::schema::Setting;
use crate::config::value::parse_text_value;
use crate::config::value_key::ValueKey;

/// The sources of settings, in rising priority.
#[derive(Debug, Clone)]
pub struct SettingsSources {
    pub file: SettingsFile,
    /// Names and values of environment variables; only `SOJOURN_*` matters.
    pub environment: Vec<(OsString, OsString)>,
    /// Setting, value and name of each flag that was given.
    pub flags: Vec<(Setting, String, &'static str)>,
}

impl SettingsSources {
    /// The environment of this process, and `file` or else `sojourn.toml` in the working directory.
    pub fn from_process(file: Option<PathBuf>) -> Self {
        let file = file.map_or_else(
            || SettingsFile::Optional("sojourn.toml".into()),
            SettingsFile::Required,
        );
        Self {
            file,
            environment: std::env::vars_os().collect(),
            flags: Vec::new(),
        }
    }

    /// Reads all but the `skipped` settings of the file.
    ///
    /// # Errors
    /// All unreadable files, unknown keys and unknown variables.
    pub(crate) fn read(&self, skipped: &[Setting]) -> Result<WrittenSettings, SettingsProblems> {
        let mut problems = Vec::new();
        let mut written = read_file_except(&self.file, skipped, &mut problems);
        read_variables(&self.environment, &mut written, &mut problems);
        for (setting, text, flag) in &self.flags {
            let value = parse_text_value(setting.kind(), text);
            written.override_with(flag, ValueKey::Setting(*setting), value);
        }
        SettingsProblems(problems).or(written)
    }
}
