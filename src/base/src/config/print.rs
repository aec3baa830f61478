//! Print: writes all settings as TOML that can be read back, with default and meaning, or as rows
//! for JSON.
//!
//! Secrets are never printed: for a secret that is set, the output has a comment. A `public_url`
//! that is not set is commented out too, because as a setting it would no longer follow
//! `web.listen`.

use serde::Serialize;
use serde_json::{Map, Value as Json};

use super::kind::ValueKind;
use super::load::written::DEFAULTS;
use super::schema::Setting;
use super::typed::Config;
use super::value::to_toml;
use super::value_key::ValueKey;

#[derive(Debug, Serialize)]
pub struct PrintedSetting {
    pub key: &'static str,
    /// Current value; `null` for a secret that is set.
    pub value: Option<Json>,
    pub default: Json,
    pub source: String,
    pub meaning: &'static str,
}

pub(super) fn settings_to_toml(config: &Config) -> String {
    let mut out = String::new();
    let mut section = "";
    for setting in Setting::all() {
        if setting.section() != section {
            section = setting.section();
            out += &format!("\n[{section}]\n");
        }
        let default = to_toml(&setting.default_value());
        out += &format!("# {} (default: {default})\n", setting.meaning());
        let name = setting.name().rsplit('.').next().unwrap_or_default();
        out += &match (setting.kind(), shown_value(config, setting)) {
            // without the `#`, it would be a TOML error as soon as an operator adds a rule or a table
            (kind, Some(value)) if kind.is_collection() && value == setting.default_value() => {
                format!("# {name} = {default}\n")
            }
            (ValueKind::Tables(_), _) => tables_to_toml(config, setting),
            (ValueKind::Rules, Some(Json::Array(rows))) => {
                let lines: String = rows
                    .iter()
                    .map(|row| format!("  {},\n", to_toml(row)))
                    .collect();
                format!("{name} = [\n{lines}]\n")
            }
            (_, Some(value)) if is_derived(setting, config) => {
                format!("# {name} = {}\n", to_toml(&value))
            }
            (_, Some(value)) => format!("{name} = {}\n", to_toml(&value)),
            (_, None) => hidden_to_toml(config, &ValueKey::Setting(setting), name),
        };
    }
    out
}

/// A settings file that changes nothing: every setting with its default, as a comment.
///
/// The names are complete, so that a single line can lose its `#`, and sections can follow.
pub(super) fn defaults_to_toml() -> String {
    let mut out = String::new();
    let mut section = "";
    for setting in Setting::all() {
        if setting.section() != section {
            section = setting.section();
            out += "\n";
        }
        let default = to_toml(&setting.default_value());
        out += &format!("# {}\n# {setting} = {default}\n", setting.meaning());
    }
    out
}

pub(super) fn settings_to_rows(config: &Config) -> Vec<PrintedSetting> {
    let written = &config.sources;
    let row = |setting: Setting| {
        let first = written.values.of_setting(setting).next();
        let source = first.and_then(|(key, _)| written.source_of(key));
        PrintedSetting {
            key: setting.name(),
            value: shown_value(config, setting),
            default: setting.default_value(),
            source: source.unwrap_or_else(|| DEFAULTS.to_owned()),
            meaning: setting.meaning(),
        }
    };
    Setting::all().map(row).collect()
}

/// Whether the value follows another setting.
fn is_derived(setting: Setting, config: &Config) -> bool {
    setting == Setting::PublicUrl && config.is_public_url_derived
}

/// `None` for a secret that is set. Tables lack their secrets.
fn shown_value(config: &Config, setting: Setting) -> Option<Json> {
    let values = &config.sources.values;
    if let ValueKind::Tables(collection) = setting.kind() {
        let members_of = |name: &str| -> Map<String, Json> {
            let keys = collection.members().map(|member| member.of(name));
            let shown = keys.filter(|key| !key.kind().is_secret());
            shown
                .filter_map(|key| Some((key.field().to_owned(), values.plain(&key)?.clone())))
                .collect()
        };
        return Some(
            values
                .names_in(setting)
                .map(|name| (name, members_of(name)))
                .collect(),
        );
    }
    match values.plain(&ValueKey::Setting(setting)) {
        _ if is_derived(setting, config) => Some(config.public_url.to_string().into()),
        Some(value) if setting.kind().is_secret() && *value != setting.default_value() => None,
        value => Some(value.cloned().unwrap_or_else(|| setting.default_value())),
    }
}

/// Writes a table for each provider, attribute, group or app. They are the last settings before the
/// sections, because a table ends the settings without one.
fn tables_to_toml(config: &Config, setting: Setting) -> String {
    let values = config.sources.values.of_setting(setting);
    let lines = values.map(|(key, value)| match key.member() {
        None => format!("[{key}]\n"),
        Some(member) if member.kind().is_secret() => hidden_to_toml(config, key, member.name()),
        Some(member) => format!("{member} = {}\n", to_toml(&value.to_json())),
    });
    lines.collect()
}

fn hidden_to_toml(config: &Config, key: &ValueKey, name: &str) -> String {
    let source = config.sources.source_of(key).unwrap_or_default();
    format!("# {name} is set by {source}, and hidden\n")
}
