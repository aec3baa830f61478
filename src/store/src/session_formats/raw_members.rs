//! Raw members: reads the members of a JSON object, and keeps their text as an app has stored it.
//!
//! A `Value` would round large numbers, and refuse some strings that JavaScript writes, such as half
//! an emoji. The root `Cargo.toml` says why `RawValue` is not available.

use std::borrow::Cow;

use serde::de::IgnoredAny;
use serde_bytes::ByteBuf;
use serde_json::Deserializer;

const WHITESPACE: [char; 4] = [' ', '\t', '\n', '\r'];

/// The name of a member.
pub struct RawName<'a> {
    /// As stored, with quotes and escapes.
    pub text: &'a str,
    /// UTF-8, unless it contains half of a surrogate pair.
    pub decoded: Cow<'a, [u8]>,
}

impl<'a> RawName<'a> {
    fn parse(text: &'a str) -> Option<Self> {
        let content = text.strip_circumfix('"', '"')?;
        let decoded = if content.contains('\\') {
            Cow::Owned(serde_json::from_str::<ByteBuf>(text).ok()?.into_vec())
        } else {
            Cow::Borrowed(content.as_bytes())
        };
        Some(Self { text, decoded })
    }

    pub fn is_one_of(&self, names: &[&str]) -> bool {
        names.iter().any(|name| *name.as_bytes() == *self.decoded)
    }
}

pub struct RawMember<'a> {
    pub name: RawName<'a>,
    pub value: &'a str,
}

/// All members, in their order. `None` unless `json` is an object.
pub fn list(json: &[u8]) -> Option<Vec<RawMember<'_>>> {
    let mut reader = Reader::new(json)?;
    let mut members = Vec::new();
    reader.read_object(|reader, name| {
        let value = reader.read_value()?;
        members.push(RawMember { name, value });
        Some(())
    })?;
    reader.is_at_end().then_some(members)
}

/// The object with only the members that have a wanted name. `None` unless `json` is an object.
pub fn select(json: &[u8], is_wanted: impl Fn(&RawName<'_>) -> bool) -> Option<String> {
    let members: Vec<String> = list(json)?
        .iter()
        .filter(|member| is_wanted(&member.name))
        .map(|member| format!("{}:{}", member.name.text, member.value))
        .collect();
    Some(format!("{{{}}}", members.join(",")))
}

/// Reads JSON in one pass. Its methods return `None` for invalid JSON.
pub(crate) struct Reader<'a> {
    /// Never begins with whitespace.
    unread: &'a str,
}

impl<'a> Reader<'a> {
    pub fn new(json: &'a [u8]) -> Option<Self> {
        let unread = str::from_utf8(json).ok()?.trim_start_matches(WHITESPACE);
        Some(Self { unread })
    }

    pub fn is_at_end(&self) -> bool {
        self.unread.is_empty()
    }

    pub fn is_at_object(&self) -> bool {
        self.unread.starts_with('{')
    }

    /// Reads a value of any depth, without recursion, and returns its text.
    pub fn read_value(&mut self) -> Option<&'a str> {
        let mut values = Deserializer::from_str(self.unread).into_iter::<IgnoredAny>();
        values.next()?.ok()?;
        let (value, rest) = self.unread.split_at_checked(values.byte_offset())?;
        self.unread = rest.trim_start_matches(WHITESPACE);
        Some(value)
    }

    /// Reads an object. `read_member` gets each name, and must read its value.
    pub fn read_object(
        &mut self,
        mut read_member: impl FnMut(&mut Self, RawName<'a>) -> Option<()>,
    ) -> Option<()> {
        self.consume('{')?;
        if self.consume('}').is_some() {
            return Some(());
        }
        loop {
            let name = RawName::parse(self.read_value()?)?;
            self.consume(':')?;
            read_member(self, name)?;
            if self.consume(',').is_none() {
                return self.consume('}');
            }
        }
    }

    fn consume(&mut self, expected: char) -> Option<()> {
        let rest = self.unread.strip_prefix(expected)?;
        self.unread = rest.trim_start_matches(WHITESPACE);
        Some(())
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use serde_json::{Map, Value};

    use super::*;

    #[test]
    fn wanted_members_keep_their_text() {
        let first = r#""ä\ud83d":[ "\ud83d,}"]"#;
        let second = r#""n":123456789012345678901234567890"#;
        let json = format!(r#" {{ {first} , "\u0078" : {{"y":1}},{second}}} "#);
        assert_eq!(
            select(json.as_bytes(), |name| !name.is_one_of(&["x"])),
            Some(format!("{{{first},{second}}}"))
        );
    }

    #[test]
    fn other_values_have_no_members() {
        for json in [
            "",
            "{",
            "[1]",
            "{1:1}",
            r#"{"a":1,}"#,
            r#"{"a" 1}"#,
            r#"{"a":1}{}"#,
        ] {
            assert_eq!(select(json.as_bytes(), |_| true), None, "{json}");
        }
    }

    proptest! {
        #[test]
        fn objects_are_read_as_by_serde(
            json in r#" ?\{( ?"(a|b|\\u0061)" ?: ?(1|null|"x"|\{\}|\[1,?\]) ?,?){0,3}\}[ }]?"#
        ) {
            let decode = |json: &str| serde_json::from_str::<Map<String, Value>>(json).ok();
            let selected = select(json.as_bytes(), |_| true);
            prop_assert_eq!(selected.as_deref().map(decode), decode(&json).map(Some));
        }
    }
}
