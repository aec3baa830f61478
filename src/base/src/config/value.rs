//! Value: what a key of the settings has, and its conversions from and to text.
//!
//! Flags and variables contain text, from which the value is parsed. Messages and `sojourn config
//! print` write it as TOML or JSON.

use std::borrow::Cow;

use serde_json::Value as Json;

use super::access::policy::Policy;
use super::kind::ValueKind;

/// The value of one key.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Value {
    /// In the shape of the settings file. It is checked only together with all other values.
    Plain(Json),
    /// Who passes an access rule.
    Rule(Policy),
}

impl Value {
    /// In a change: returns a value to its default, or removes a rule or a table.
    pub const UNSET: Self = Self::Plain(Json::Null);

    /// The value of a table itself. Its members have keys of their own.
    pub fn table() -> Self {
        Self::Plain(Json::Object(serde_json::Map::new()))
    }

    pub fn is_unset(&self) -> bool {
        matches!(self, Self::Plain(Json::Null))
    }

    /// As files, commands and the JSON API write it.
    pub fn to_json(&self) -> Cow<'_, Json> {
        match self {
            Self::Plain(json) => Cow::Borrowed(json),
            Self::Rule(policy) => Cow::Owned(policy.to_json()),
        }
    }
}

impl<Plain: Into<Json>> From<Plain> for Value {
    fn from(plain: Plain) -> Self {
        Self::Plain(plain.into())
    }
}

/// Converts the text of a flag or variable to the type that the settings file would contain.
/// Invalid text stays text, which is reported when the setting is read.
pub(super) fn parse_text_value(kind: ValueKind, text: &str) -> Json {
    let is_item = |item: &&str| !item.is_empty();
    match (kind, text) {
        (ValueKind::Lines, _) => text.lines().map(str::trim).filter(is_item).collect(),
        (ValueKind::TextOrList, _) if !text.contains([',', '\n']) => text.into(),
        (ValueKind::Databases, _) => {
            // also as the commands print it
            let items = text.trim_matches(['[', ']']).split([',', '\n']);
            let numbers = items.map(str::trim).filter(is_item);
            numbers.map(parse_number).collect()
        }
        _ if kind.is_list() => {
            let items = text.split([',', '\n']);
            items.map(str::trim).filter(is_item).collect()
        }
        (ValueKind::Number(..), _) => parse_number(text),
        (ValueKind::Boolean | ValueKind::BooleanOrAuto, "true") => true.into(),
        (ValueKind::Boolean | ValueKind::BooleanOrAuto, "false") => false.into(),
        _ => text.into(),
    }
}

fn parse_number(text: &str) -> Json {
    text.parse::<u64>().map_or_else(|_| text.into(), Json::from)
}

/// Writes a value as TOML. Basic strings of TOML have the same escapes as JSON, except that DEL
/// must be escaped too.
pub(super) fn to_toml(value: &Json) -> String {
    match value {
        Json::Object(members) if !members.is_empty() => {
            let members = members.iter();
            let members = members.map(|(key, value)| format!("{key} = {}", to_toml(value)));
            format!("{{ {} }}", members.collect::<Vec<_>>().join(", "))
        }
        Json::Array(items) => {
            let items: Vec<String> = items.iter().map(to_toml).collect();
            format!("[{}]", items.join(", "))
        }
        other => other.to_string().replace('\u{7f}', "\\u007f"),
    }
}

/// The items of a [`ValueKind::TextOrList`]; `None` for any other value.
pub(super) fn as_items(value: &Json) -> Option<Vec<&str>> {
    match value.as_str() {
        Some("") => Some(Vec::new()),
        Some(text) => Some(vec![text]),
        None => as_texts(value),
    }
}

/// The items of a list of texts; `None` for any other value.
pub(super) fn as_texts(value: &Json) -> Option<Vec<&str>> {
    value.as_array()?.iter().map(Json::as_str).collect()
}
