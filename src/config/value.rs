//! Value: converts the values of settings from text and to text.
//!
//! Flags and variables contain text, from which the value is parsed. Messages and `sojourn config
//! print` write it as TOML or JSON.

use figment::value::Value;

use super::schema::SettingKind;

/// Converts the text of a flag or variable to the type that the settings file would contain.
/// Invalid text stays text, which is reported when the setting is read.
pub(super) fn parse_text_value(kind: SettingKind, text: &str) -> Value {
    if kind.is_list() {
        let parts = text
            .split([',', '\n'])
            .map(str::trim)
            .filter(|part| !part.is_empty());
        return Value::from(parts.map(Value::from).collect::<Vec<_>>());
    }
    match (kind, text) {
        (SettingKind::Number(..), _) => text
            .parse::<u64>()
            .map_or_else(|_| text.into(), Value::from),
        (SettingKind::Boolean | SettingKind::BooleanOrAuto, "true") => true.into(),
        (SettingKind::Boolean | SettingKind::BooleanOrAuto, "false") => false.into(),
        _ => text.into(),
    }
}

/// Writes a value as TOML. Basic strings of TOML have the same escapes as JSON, except that DEL
/// must be escaped too.
pub(super) fn value_to_toml(value: &Value) -> String {
    match value {
        Value::Dict(_, members) => {
            let members = members
                .iter()
                .map(|(key, value)| format!("{key} = {}", value_to_toml(value)));
            format!("{{ {} }}", members.collect::<Vec<_>>().join(", "))
        }
        Value::Array(_, items) => format!(
            "[{}]",
            items
                .iter()
                .map(value_to_toml)
                .collect::<Vec<_>>()
                .join(", ")
        ),
        other => value_to_json(other)
            .to_string()
            .replace('\u{7f}', "\\u007f"),
    }
}

pub(super) fn value_to_json(value: &Value) -> serde_json::Value {
    serde_json::to_value(value).unwrap_or_default()
}

/// What TOML cannot express becomes an empty table, which no setting with a single value accepts.
pub(super) fn json_to_value(json: &serde_json::Value) -> Value {
    Value::serialize(json).unwrap_or_else(|_| figment::value::Dict::new().into())
}
