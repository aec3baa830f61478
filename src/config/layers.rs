//! Layers: the sources of settings, in rising priority: defaults, the settings file, environment
//! variables, flags.
//!
//! figment merges them and records the source of each value. Each layer is first checked against
//! the schema, so that a misspelled key is an error instead of a setting that silently keeps its
//! default.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::fmt;
use std::path::{Path, PathBuf};

use figment::Figment;
use figment::providers::{Format as _, Toml};
use figment::value::{Dict, Value};

use super::branding::{Logo, LogoSource};
use super::layer::SettingsLayer;
use super::problem::SettingsProblems;
use super::schema::{self, SETTINGS, Setting};
use super::settings_file::SettingsFile;
use super::value::parse_text_value;
use super::{environment, settings_file};

/// Name of the lowest layer.
pub(super) const DEFAULTS: &str = "the defaults";
/// Name of the layer with the values of a cluster.
pub(super) const CLUSTER: &str = "the cluster";

/// The sources of settings, in rising priority.
#[derive(Debug, Clone)]
pub struct SettingsSources {
    pub file: SettingsFile,
    /// Names and values of environment variables; only `SOJOURN_*` matters.
    pub environment: Vec<(OsString, OsString)>,
    /// Key, value and name of each flag that was given.
    pub flags: Vec<(&'static str, String, &'static str)>,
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

    /// Merges all layers.
    ///
    /// # Errors
    /// All unreadable files, unknown keys and unknown variables.
    pub(super) fn merge(&self) -> Result<MergedSettings, SettingsProblems> {
        let mut problems = Vec::new();
        let mut merged = Figment::from(default_layer());
        let file = settings_file::read_layer(&self.file, &mut problems);
        let file_name = file.source.clone();
        merged = merged.merge(file);
        for layer in environment::read_layers(&self.environment, &mut problems) {
            merged = merged.merge(layer);
        }
        for (key, value, flag) in &self.flags {
            let setting = schema::find_setting(key).expect("find the setting of a flag");
            merged = merged.merge(SettingsLayer::single(
                flag,
                setting,
                parse_text_value(setting.kind, value),
            ));
        }
        if !problems.is_empty() {
            return Err(SettingsProblems(problems));
        }
        Ok(MergedSettings::new(merged, MainSource::File(file_name)))
    }
}

/// The values of all sources.
pub(super) struct MergedSettings {
    figment: Figment,
    /// Taken out of `figment` once, which would copy all access rules for each value that it finds.
    values: Value,
    main_source: MainSource,
}

enum MainSource {
    /// The settings file with this name. Logos are paths.
    File(String),
    /// The values of a cluster. Logos are the ids of these.
    Cluster(BTreeMap<String, Logo>),
}

/// Prints no values: some are secrets.
impl fmt::Debug for MergedSettings {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("MergedSettings")
    }
}

impl MergedSettings {
    fn new(figment: Figment, main_source: MainSource) -> Self {
        let values = figment
            .find_value("")
            .expect("merge the values of the layers");
        Self {
            figment,
            values,
            main_source,
        }
    }

    /// The values of a cluster on top of the defaults.
    pub fn of_cluster(layer: SettingsLayer, logos: BTreeMap<String, Logo>) -> Self {
        let figment = Figment::from(default_layer()).merge(layer);
        Self::new(figment, MainSource::Cluster(logos))
    }

    pub fn find(&self, key: &str) -> Option<&Value> {
        self.values.find_ref(key)
    }

    /// The logo that a setting names. A value of the cluster never names a file.
    pub fn find_logo(&self, value: PathBuf) -> Option<LogoSource> {
        match &self.main_source {
            _ if value.as_os_str().is_empty() => None,
            MainSource::File(_) => Some(LogoSource::File(value)),
            MainSource::Cluster(logos) => {
                let logo = logos.get(value.to_str()?)?;
                Some(LogoSource::Stored(logo.clone()))
            }
        }
    }

    /// The name of the source of one of these values.
    pub fn source_of_value(&self, value: &Value) -> &str {
        let metadata = self.figment.get_metadata(value.tag());
        metadata.map_or(DEFAULTS, |metadata| &metadata.name)
    }

    pub fn is_default(&self, value: &Value) -> bool {
        self.source_of_value(value) == DEFAULTS
    }

    pub fn is_from_file(&self, value: &Value) -> bool {
        matches!(&self.main_source, MainSource::File(name) if name == self.source_of_value(value))
    }

    /// The path of the settings file, whether or not it exists.
    pub fn file(&self) -> Option<&Path> {
        match &self.main_source {
            MainSource::File(name) => Some(Path::new(name)),
            MainSource::Cluster(_) => None,
        }
    }
}

fn default_layer() -> SettingsLayer {
    SettingsLayer {
        source: DEFAULTS.into(),
        values: SETTINGS.iter().map(|s| (s.key, default_value(s))).collect(),
    }
}

/// The parsed default of a setting.
pub(super) fn default_value(setting: &Setting) -> Value {
    let parsed = Toml::from_str::<Dict>(&format!("v = {}", setting.default));
    parsed
        .ok()
        .and_then(|mut d| d.remove("v"))
        .expect("parse the default as TOML")
}

/// The value of a setting, or its default.
pub(super) fn setting_value(merged: &MergedSettings, setting: &Setting) -> Value {
    merged
        .values
        .find_ref(setting.key)
        .cloned()
        .unwrap_or_else(|| default_value(setting))
}

/// The name of the source of a value: a file, a variable, a flag or the defaults.
pub(super) fn source_name(merged: &MergedSettings, key: &str) -> String {
    let value = merged.find(key);
    let source = value.map_or(DEFAULTS, |value| merged.source_of_value(value));
    source.to_owned()
}
