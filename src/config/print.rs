//! Print: writes all settings as TOML that can be read back, with default and meaning, or as rows
//! for JSON.
//!
//! Secrets are never printed: for a secret that is set, the output has a comment. A `public_url`
//! that is not set is commented out too, because as a setting it would no longer follow
//! `web.listen`.

use figment::value::Value;
use serde::Serialize;

use super::layers::MergedSettings;
use super::member::members_of;
use super::schema::{SETTINGS, Setting, SettingKind};
use super::value::{value_to_json, value_to_toml};
use super::value_key::ValueKey;
use super::{Config, layers};

#[derive(Debug, Serialize)]
pub struct PrintedSetting {
    pub key: &'static str,
    /// Current value; `null` for a secret that is set.
    pub value: Option<serde_json::Value>,
    pub default: serde_json::Value,
    pub source: String,
    pub meaning: &'static str,
}

pub(super) fn settings_to_toml(merged: &MergedSettings, config: &Config) -> String {
    let mut out = String::new();
    let mut section = "";
    for setting in SETTINGS {
        let (setting_section, name) = setting.key.split_once('.').unwrap_or(("", setting.key));
        if setting_section != section {
            section = setting_section;
            out += &format!("\n[{section}]\n");
        }
        let value = effective_value(merged, setting, config);
        // `access = []` would be a TOML error as soon as an operator adds [[access]]
        let is_commented_out = is_derived(setting, config)
            || matches!(setting.kind, SettingKind::AccessRules) && config.access.is_empty();
        let comment = if is_commented_out { "# " } else { "" };
        out += &format!("# {} (default: {})\n", setting.meaning, setting.default);
        if !members_of(setting.key).is_empty() {
            out += &tables_to_toml(merged, setting.key, &value);
        } else if is_hidden(setting, &value) {
            out += &format!(
                "# {name} is set by {}, and hidden\n",
                layers::source_name(merged, setting.key)
            );
        } else {
            let value = if let SettingKind::AccessRules = setting.kind {
                rules_to_toml(&value)
            } else {
                value_to_toml(&value)
            };
            out += &format!("{comment}{name} = {value}\n");
        }
    }
    out
}

/// A settings file that changes nothing: every setting with its default, as a comment.
///
/// The names are complete, so that a single line can lose its `#`, and sections can follow.
pub(super) fn defaults_to_toml() -> String {
    let mut out = String::new();
    let mut section = "";
    for setting in SETTINGS {
        let setting_section = setting
            .key
            .split_once('.')
            .map_or("", |(section, _)| section);
        if setting_section != section {
            section = setting_section;
            out += "\n";
        }
        out += &format!(
            "# {}\n# {} = {}\n",
            setting.meaning, setting.key, setting.default
        );
    }
    out
}

pub(super) fn settings_to_rows(merged: &MergedSettings, config: &Config) -> Vec<PrintedSetting> {
    let row = |setting: &'static Setting| {
        let value = effective_value(merged, setting, config);
        PrintedSetting {
            key: setting.key,
            value: (!is_hidden(setting, &value))
                .then(|| value_to_json(&without_secret_members(setting, value))),
            default: value_to_json(&layers::default_value(setting)),
            source: layers::source_name(merged, setting.key),
            meaning: setting.meaning,
        }
    };
    SETTINGS.iter().map(row).collect()
}

/// Whether the value follows another setting.
fn is_derived(setting: &Setting, config: &Config) -> bool {
    setting.key == "public_url" && config.is_public_url_derived
}

fn effective_value(merged: &MergedSettings, setting: &Setting, config: &Config) -> Value {
    if is_derived(setting, config) {
        config.public_url.to_string().into()
    } else {
        layers::setting_value(merged, setting)
    }
}

fn is_hidden(setting: &Setting, value: &Value) -> bool {
    setting.kind.is_secret() && value_to_toml(value) != setting.default
}

/// Writes a table for each provider, attribute, group or app. They are the last settings before the
/// sections, because a table ends the settings without one.
fn tables_to_toml(merged: &MergedSettings, setting: &'static str, value: &Value) -> String {
    let Some(tables) = value.as_dict().filter(|tables| !tables.is_empty()) else {
        // `providers = {}` would be a TOML error as soon as an operator adds a table
        return format!("# {setting} = {{}}\n");
    };
    let mut out = String::new();
    for (name, members) in tables {
        out += &format!("[{}]\n", ValueKey::of_table(setting, name));
        for (key, value) in members.as_dict().into_iter().flatten() {
            if is_secret_member(setting, key) {
                let source = merged.source_of_value(value);
                out += &format!("# {key} is set by {source}, and hidden\n");
            } else {
                out += &format!("{key} = {}\n", value_to_toml(value));
            }
        }
    }
    out
}

fn is_secret_member(setting: &str, name: &str) -> bool {
    let mut members = members_of(setting).iter();
    members.any(|member| member.name == name && member.kind.is_secret())
}

fn without_secret_members(setting: &Setting, mut value: Value) -> Value {
    if let Value::Dict(_, tables) = &mut value {
        for table in tables.values_mut() {
            if let Value::Dict(_, members) = table {
                members.retain(|name, _| !is_secret_member(setting.key, name));
            }
        }
    }
    value
}

/// Writes rules as TOML, one per line.
fn rules_to_toml(value: &Value) -> String {
    let Some(rows) = value.as_array().filter(|rows| !rows.is_empty()) else {
        return "[]".into();
    };
    let lines: String = rows
        .iter()
        .map(|row| format!("  {},\n", value_to_toml(row)))
        .collect();
    format!("[\n{lines}]")
}
