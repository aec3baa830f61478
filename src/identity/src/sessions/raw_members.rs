//! Raw members: selects members of a JSON object, and keeps their text as an app has stored it.
//!
//! A `Value` would round large numbers, and refuse some strings that JavaScript writes. The root
//! `Cargo.toml` says why `RawValue` is not available.

use serde::de::{DeserializeOwned, IgnoredAny};
use serde_json::Deserializer;

/// The members with a wanted name, each as `"name":value`. `None` unless `json` is an object with
/// members.
pub(super) fn select(json: &[u8], is_wanted: impl Fn(&str) -> bool) -> Option<Vec<&str>> {
    let json = std::str::from_utf8(json).ok()?.trim_ascii();
    let mut unread = json.strip_prefix('{')?.strip_suffix('}')?;
    let mut members = Vec::new();
    loop {
        let (name, rest) = read_first::<String>(unread)?;
        let (_, rest) = read_first::<IgnoredAny>(rest.strip_prefix(':')?)?;
        if is_wanted(&name) {
            members.push(unread[..unread.len() - rest.len()].trim_ascii());
        }
        if rest.is_empty() {
            return Some(members);
        }
        unread = rest.strip_prefix(',')?;
    }
}

/// The value with which `json` begins, and the text after it.
fn read_first<T: DeserializeOwned>(json: &str) -> Option<(T, &str)> {
    let mut values = Deserializer::from_str(json).into_iter::<T>();
    let value = values.next()?.ok()?;
    Some((value, json.get(values.byte_offset()..)?.trim_ascii_start()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn wanted_members_keep_their_text() {
        let wanted = [
            r#""ä" : ["\ud83d,}"]"#,
            r#""n":123456789012345678901234567890"#,
        ];
        let json = format!(r#" {{ {} , "\u0078":{{"y":1}},{}}} "#, wanted[0], wanted[1]);
        assert_eq!(
            select(json.as_bytes(), |name| name != "x"),
            Some(wanted.to_vec())
        );
    }

    #[test]
    fn other_values_have_no_members() {
        for json in [
            "",
            "{",
            "{}",
            "[1]",
            r#"{"a":1,}"#,
            r#"{"a" 1}"#,
            r#"{"a":1}{}"#,
        ] {
            assert_eq!(select(json.as_bytes(), |_| true), None, "{json}");
        }
    }
}
