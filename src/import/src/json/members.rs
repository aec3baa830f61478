//! JSON members: turns the members of an object into the values of a record.
//!
//! The members of an inner object get names like `user_metadata.department`. Deeper ones have no
//! names of their own, because programs use ids as names there.

use serde_json::Value as Json;

use super::objects::Members;
use crate::column_names::key;
use crate::record::{Value, Values};

/// The longest name of an inner object. It is repeated for each of its members.
const PREFIX_BYTES_MAX: usize = 64;

pub fn flatten(members: Members) -> Values {
    let mut values = Vec::with_capacity(members.len());
    for (name, member) in members {
        match member {
            Json::Object(inner) if wrapped(&inner).is_none() && name.len() <= PREFIX_BYTES_MAX => {
                values.extend(
                    inner
                        .iter()
                        .map(|(inner, member)| (format!("{name}.{inner}"), value(member))),
                );
            }
            member => values.push((name, value(&member))),
        }
    }
    values
}

/// Adds a member that the program takes for `false` if it is missing or `null`.
pub fn default_to_false(members: &mut Members, name: &str) {
    let wanted = key(name);
    let is_present = members.get(name).is_some_and(|value| !value.is_null())
        || members.keys().any(|own| own != name && key(own) == wanted);
    if !is_present {
        members.insert(name.to_owned(), false.into());
    }
}

pub fn value(json: &Json) -> Value {
    const NO_TEXT: Value = Value::Unusable("must be text");
    match json {
        Json::Null => Value::Empty,
        Json::Bool(is_true) => Value::Boolean(*is_true),
        Json::Number(number) => Value::Text(number_text(number)),
        Json::String(text) => Value::from_text(text),
        Json::Array(items) => items
            .iter()
            .map(item_text)
            .collect::<Option<_>>()
            .map_or(NO_TEXT, Value::List),
        Json::Object(members) => wrapped(members).map_or(NO_TEXT, value),
    }
}

/// Some exports write the ID 1 as `1.0`, whereas the app has `1`.
fn number_text(number: &serde_json::Number) -> String {
    let text = number.to_string();
    text.trim_suffix(".0").to_owned()
}

/// MongoDB's exports write ids and times as `{"$oid": …}` and `{"$date": …}`.
fn wrapped(members: &Members) -> Option<&Json> {
    ["$oid", "$date", "$numberLong"]
        .iter()
        .find_map(|name| members.get(*name))
}

/// A list of groups may have names, or objects with names. A number is only the id of a group.
fn item_text(item: &Json) -> Option<String> {
    item.get("name").unwrap_or(item).as_str().map(str::to_owned)
}
