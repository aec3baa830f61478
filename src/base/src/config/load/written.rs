//! Written: the settings as the sources of one node have them, before they are checked.
//!
//! Defaults are not among them. Logos are paths, and the secrets of apps are not digests yet.

use std::collections::BTreeMap;
use std::fmt;
use std::path::PathBuf;

use serde_json::Value as Json;

use crate::config::problem::SettingsProblem;
use crate::config::value::Value;
use crate::config::value_key::ValueKey;
use crate::config::values::SettingValues;

/// The source of values that no source names.
pub(crate) const DEFAULTS: &str = "the defaults";

#[derive(Clone, Default)]
pub(crate) struct WrittenSettings {
    /// The path of the settings file, whether or not it exists.
    pub file: PathBuf,
    /// `access` has the list of all rules.
    pub values: SettingValues,
    /// The variable or flag of each value that is not from the file.
    pub outside_file: BTreeMap<ValueKey, String>,
    /// Problems of tables. They are reported together with invalid values.
    pub problems: Vec<SettingsProblem>,
    /// Why the apps and rules of the file are not among the values. Empty if they are.
    pub entry_problems: Vec<SettingsProblem>,
    /// The keys of those apps and rules.
    pub invalid_entries: Vec<ValueKey>,
}

/// Prints no values: some are secrets.
impl fmt::Debug for WrittenSettings {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("WrittenSettings")
    }
}

impl WrittenSettings {
    /// Adds the value of a variable or a flag, in the place of earlier ones.
    pub fn override_with(&mut self, source: &str, key: ValueKey, value: Json) {
        if key.member().is_some() && !self.values.contains(&key.table()) {
            self.values.insert(key.table(), Value::table());
            self.outside_file.insert(key.table(), source.to_owned());
        }
        self.outside_file.insert(key.clone(), source.to_owned());
        self.values.insert(key, value);
    }

    /// The file, the variable or the flag that a value is from.
    pub fn source_of(&self, key: &ValueKey) -> Option<String> {
        let of_file = || {
            self.values
                .contains(key)
                .then(|| self.file.display().to_string())
        };
        self.outside_file.get(key).cloned().or_else(of_file)
    }
}
