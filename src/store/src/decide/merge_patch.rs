//! Merge patch: changes members of a session's JSON value.
//!
//! Applies an RFC 7396 merge patch, then adds to integer members. A value that is no JSON object
//! stays unchanged. A session that continues another one takes over its members.
//!
//! The value belongs to the app, so every member that the operation does not name keeps its bytes.

use std::borrow::Cow;
use std::collections::BTreeMap;

use serde_json::{Map, Value};

use crate::session_formats::USER_ID_MEMBERS;
use crate::session_formats::raw_members::Reader;

/// Members that do not belong to the app.
pub const RESERVED_MEMBERS: [&str; 2] = ["cookie", "passport"];

type Patch = Map<String, Value>;

/// The app's members of `old`, and the reserved ones of `new`; `None` if either is no JSON object.
pub(super) fn take_over_members(old: &[u8], new: &[u8]) -> Option<String> {
    let mut object = Object::parse(old, &Patch::new())?;
    let mut reserved = Object::parse(new, &Patch::new())?;
    for name in RESERVED_MEMBERS.map(str::as_bytes) {
        object.members.remove(name);
        object.members.extend(reserved.members.remove_entry(name));
    }
    Some(object.to_json())
}

/// Merges `merge` into `value` and adds `increments` to its members; `None` if either is no JSON
/// object.
pub fn apply_merge_patch(
    value: &[u8],
    merge: &str,
    increments: &[(String, i64)],
) -> Option<String> {
    let patch: Patch = serde_json::from_str(merge).ok()?;
    let mut object = Object::parse(value, &patch)?;
    object.merge(&patch);
    for (name, by) in increments {
        let count: i64 = match object.remove(name) {
            Some(Content::Text(text)) => text.parse().unwrap_or(0),
            Some(Content::Object(_)) | None => 0,
        };
        let sum = count.saturating_add(*by);
        object.insert(name, Content::Text(sum.to_string().into()));
    }
    Some(object.to_json())
}

/// A JSON object that is parsed only as deep as a patch reaches.
#[derive(Default)]
struct Object<'a> {
    /// By decoded name. Of two members with one name, the last wins, as in JavaScript.
    members: BTreeMap<Cow<'a, [u8]>, Member<'a>>,
}

struct Member<'a> {
    quoted_name: Cow<'a, str>,
    content: Content<'a>,
}

enum Content<'a> {
    /// The text of any JSON value.
    Text(Cow<'a, str>),
    /// An object into which the patch is merged.
    Object(Object<'a>),
}

impl Content<'_> {
    fn can_be_decoded(&self) -> bool {
        match self {
            Self::Text(text) => serde_json::from_str::<Value>(text).is_ok(),
            Self::Object(object) => serde_json::from_str::<Value>(&object.to_json()).is_ok(),
        }
    }
}

impl<'a> Object<'a> {
    fn parse(json: &'a [u8], patch: &Patch) -> Option<Self> {
        let mut reader = Reader::new(json)?;
        let object = Self::read(&mut reader, patch)?;
        (reader.is_at_end() && !object.hides_its_user()).then_some(object)
    }

    /// Whether half an emoji keeps Sojourn from reading whom this session names. Such a
    /// value could pass to another user, and its app could not sign anybody out.
    fn hides_its_user(&self) -> bool {
        self.members.iter().any(|(name, member)| {
            let Ok(name) = str::from_utf8(name) else {
                return true;
            };
            let may_name_user = name == "passport" || USER_ID_MEMBERS.contains(&name);
            may_name_user && !member.content.can_be_decoded()
        })
    }

    /// Recurses no deeper than `patch`, whose depth `serde_json` has limited.
    fn read(reader: &mut Reader<'a>, patch: &Patch) -> Option<Self> {
        let mut members = BTreeMap::new();
        reader.read_object(|reader, name| {
            let inner_patch = str::from_utf8(&name.decoded)
                .ok()
                .and_then(|name| patch.get(name)?.as_object());
            let content = match inner_patch.filter(|_| reader.is_at_object()) {
                Some(inner_patch) => Content::Object(Self::read(reader, inner_patch)?),
                None => Content::Text(reader.read_value()?.into()),
            };
            let quoted_name = name.text.into();
            members.insert(
                name.decoded,
                Member {
                    quoted_name,
                    content,
                },
            );
            Some(())
        })?;
        Some(Self { members })
    }

    fn merge(&mut self, patch: &'a Patch) {
        for (name, value) in patch {
            let old = self.remove(name);
            if let Value::Object(inner_patch) = value {
                let mut inner = match old {
                    Some(Content::Object(inner)) => inner,
                    Some(Content::Text(_)) | None => Self::default(),
                };
                inner.merge(inner_patch);
                self.insert(name, Content::Object(inner));
            } else if !value.is_null() {
                self.insert(name, Content::Text(value.to_string().into()));
            }
        }
    }

    fn remove(&mut self, name: &str) -> Option<Content<'a>> {
        Some(self.members.remove(name.as_bytes())?.content)
    }

    fn insert(&mut self, name: &'a str, content: Content<'a>) {
        let quoted_name = Value::from(name).to_string().into();
        let member = Member {
            quoted_name,
            content,
        };
        self.members.insert(name.as_bytes().into(), member);
    }

    fn to_json(&self) -> String {
        let mut json = String::new();
        self.write(&mut json);
        json
    }

    fn write(&self, json: &mut String) {
        json.push('{');
        for (at, member) in self.members.values().enumerate() {
            if at > 0 {
                json.push(',');
            }
            json.push_str(&member.quoted_name);
            json.push(':');
            match &member.content {
                Content::Text(text) => json.push_str(text),
                Content::Object(inner) => inner.write(json),
            }
        }
        json.push('}');
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The examples of RFC 7396, appendix A, that concern objects.
    #[test]
    fn patches_merge_as_in_rfc_7396() {
        let cases = [
            (r#"{"a":"b"}"#, r#"{"a":"c"}"#, r#"{"a":"c"}"#),
            (r#"{"a":"b"}"#, r#"{"b":"c"}"#, r#"{"a":"b","b":"c"}"#),
            (r#"{"a":"b"}"#, r#"{"a":null}"#, r#"{}"#),
            (r#"{"a":["b"]}"#, r#"{"a":"c"}"#, r#"{"a":"c"}"#),
            (
                r#"{"a":{"b":"c"}}"#,
                r#"{"a":{"b":"d","c":null}}"#,
                r#"{"a":{"b":"d"}}"#,
            ),
            (
                r#"{}"#,
                r#"{"a":{"bb":{"ccc":null}}}"#,
                r#"{"a":{"bb":{}}}"#,
            ),
        ];
        for (value, patch, expected) in cases {
            assert_eq!(
                apply_merge_patch(value.as_bytes(), patch, &[]).as_deref(),
                Some(expected),
                "{value} + {patch}"
            );
        }
    }

    #[test]
    fn members_that_are_not_named_keep_their_bytes() {
        let deep = format!(r#""z":{}{}"#, "[".repeat(10_000), "]".repeat(10_000));
        for kept in [
            r#""z":"Happy birthday \ud83d""#,
            r#""z":{"\ud83d":1}"#,
            r#""z":1234567890123456789012345"#,
            r#""\u007a":{"y": 1.10, "x": 1e999}"#,
            &deep,
        ] {
            let old = format!(r#"{{"a":{{"b":1,{kept}}},{kept}}}"#);
            assert_eq!(
                apply_merge_patch(old.as_bytes(), r#"{"a":{"b":2}}"#, &[]),
                Some(format!(r#"{{"a":{{"b":2,{kept}}},{kept}}}"#))
            );
            assert_eq!(
                take_over_members(format!("{{{kept}}}").as_bytes(), br#"{"cookie":1}"#),
                Some(format!(r#"{{"cookie":1,{kept}}}"#))
            );
        }
    }

    #[test]
    fn values_that_hide_their_user_are_refused() {
        for value in [
            r#"{"user_id":"bob","\ud83d":1}"#,
            r#"{"user_id":"bob\ud83d"}"#,
            r#"{"passport":{"user":"bob","\ud83d":1}}"#,
        ] {
            let patch = r#"{"passport":{"user":"ada"}}"#;
            assert_eq!(apply_merge_patch(value.as_bytes(), patch, &[]), None);
            assert_eq!(take_over_members(value.as_bytes(), patch.as_bytes()), None);
        }
    }

    #[test]
    fn reserved_members_are_dropped_in_every_spelling() {
        let old = br#"{"passport":1,"p\u0061ssport":2,"a":3,"passport":4}"#;
        assert_eq!(take_over_members(old, b"{}").as_deref(), Some(r#"{"a":3}"#));
    }

    #[test]
    fn values_other_than_objects_are_rejected() {
        assert_eq!(apply_merge_patch(b"[1]", "{}", &[]), None);
        assert_eq!(apply_merge_patch(b"{}", "[1]", &[]), None);
        assert_eq!(apply_merge_patch(b"\xff", "{}", &[]), None);
    }

    #[test]
    fn members_without_integers_count_as_zero() {
        let increments = [("beers".to_owned(), 1)];
        assert_eq!(
            apply_merge_patch(br#"{"beers":"x"}"#, "{}", &increments).as_deref(),
            Some(r#"{"beers":1}"#)
        );
        assert_eq!(
            apply_merge_patch(br#"{"beers":41}"#, "{}", &increments).as_deref(),
            Some(r#"{"beers":42}"#)
        );
    }
}
