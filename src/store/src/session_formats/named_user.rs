//! Named user: whom a session names that Sojourn created, or shares with an app.
//!
//! That is `passport.user` in JSON, which is the ID or an object with the member `sub` or `id`. Otherwise it is
//! one of [`USER_ID_MEMBERS`], which outside JSON must be a string. These are the members that visitors cannot
//! write through the API.
//!
//! Only an ID in `passport.user` itself can sign a user in, because nothing but the app writes it. An object may
//! be the profile of an identity provider, with an ID that the provider chose.

use std::fmt;

use memchr::memmem;
use serde::de::value::MapAccessDeserializer;
use serde::de::{IgnoredAny, MapAccess, SeqAccess, Visitor};
use serde::{Deserialize, Deserializer};

use super::document::Value;
use super::formats::{Format, Parsed};
use super::raw_members::{self, RawMember};

/// Members that contain a user id, the most specific first.
pub const USER_ID_MEMBERS: [&str; 3] = ["_auth_user_id", "_user_id", "user_id"];

/// The longest accepted user id, in bytes.
const USER_ID_BYTES_MAX: usize = 128;

#[derive(Deserialize)]
struct ForeignSessionJson {
    passport: Option<PassportMember>,
    #[serde(rename = "_auth_user_id")]
    django: Option<ClaimedId>,
    #[serde(rename = "_user_id")]
    flask: Option<ClaimedId>,
    user_id: Option<ClaimedId>,
}

#[derive(Deserialize)]
struct PassportMember {
    user: Option<ClaimedId>,
}

/// A user as an object: the claims of an ID token, or a profile.
#[derive(Deserialize)]
struct UserObject {
    sub: Option<ClaimedId>,
    id: Option<ClaimedId>,
}

/// The value of a member that can name a user.
enum ClaimedId {
    /// A string or a number.
    Plain(String),
    /// Inside an object.
    InObject(String),
    /// No user.
    Other,
}

impl ClaimedId {
    fn plain(self) -> Option<String> {
        match self {
            Self::Plain(id) => Some(id),
            Self::InObject(_) | Self::Other => None,
        }
    }
}

impl<'de> Deserialize<'de> for ClaimedId {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_any(IdVisitor)
    }
}

struct IdVisitor;

impl<'de> Visitor<'de> for IdVisitor {
    type Value = ClaimedId;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a user id")
    }

    fn visit_str<E>(self, text: &str) -> Result<Self::Value, E> {
        Ok(ClaimedId::Plain(text.to_owned()))
    }

    fn visit_i64<E>(self, number: i64) -> Result<Self::Value, E> {
        Ok(ClaimedId::Plain(number.to_string()))
    }

    fn visit_u64<E>(self, number: u64) -> Result<Self::Value, E> {
        Ok(i64::try_from(number).map_or(ClaimedId::Other, |number| {
            ClaimedId::Plain(number.to_string())
        }))
    }

    fn visit_f64<E>(self, _: f64) -> Result<Self::Value, E> {
        Ok(ClaimedId::Other)
    }

    fn visit_bool<E>(self, _: bool) -> Result<Self::Value, E> {
        Ok(ClaimedId::Other)
    }

    fn visit_unit<E>(self) -> Result<Self::Value, E> {
        Ok(ClaimedId::Other)
    }

    fn visit_seq<A: SeqAccess<'de>>(self, list: A) -> Result<Self::Value, A::Error> {
        IgnoredAny.visit_seq(list).map(|_| ClaimedId::Other)
    }

    fn visit_map<A: MapAccess<'de>>(self, map: A) -> Result<Self::Value, A::Error> {
        let UserObject { sub, id } = UserObject::deserialize(MapAccessDeserializer::new(map))?;
        let id = [sub, id].into_iter().flatten().find_map(ClaimedId::plain);
        Ok(id.map_or(ClaimedId::Other, ClaimedId::InObject))
    }
}

/// The user whom a session names.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ClaimedUser {
    pub user: String,
    /// Whether `passport.user` is this id. Only then can the session sign the user in.
    pub is_passport_id: bool,
}

/// Finds the user whom a session's value names.
pub fn claimed_user(value: &[u8]) -> Option<ClaimedUser> {
    let found = if value.first() == Some(&b'{') {
        find_in_json(value)
    } else {
        find_in_binary(value).map(|user| (user, false))
    };
    let (user, is_passport_id) = found?;
    is_user_id(&user).then_some(ClaimedUser {
        user,
        is_passport_id,
    })
}

pub(super) fn is_user_id(text: &str) -> bool {
    !text.is_empty() && text.len() <= USER_ID_BYTES_MAX
}

/// Whether a value is a JSON object in which every member for a user is missing or unset.
///
/// That [`claimed_user`] finds nobody says less: `{"passport":{"user":{"_id":7}}}` has a user.
pub(crate) fn names_nobody(value: &[u8]) -> bool {
    raw_members::list(value).is_some_and(|members| !members.iter().any(may_name_user))
}

fn may_name_user(member: &RawMember<'_>) -> bool {
    if !is_set(member, &["passport"]) {
        return is_set(member, &USER_ID_MEMBERS) || is_set(member, &["user", "userId"]);
    }
    raw_members::list(member.value.as_bytes())
        .is_none_or(|passport| passport.iter().any(|inner| is_set(inner, &["user"])))
}

/// Whether a member has one of these names, and no value that apps write at sign-out.
fn is_set(member: &RawMember<'_>, names: &[&str]) -> bool {
    member.name.is_one_of(names) && !matches!(member.value, "null" | "false" | r#""""#)
}

/// The user id, and whether it is the value of `passport.user`.
fn find_in_json(value: &[u8]) -> Option<(String, bool)> {
    // a quick check first, because most values contain neither word
    let contains = |word: &str| memmem::find(value, word.as_bytes()).is_some();
    if !contains("passport") && !contains("user_id") {
        return None;
    }
    let session: ForeignSessionJson = serde_json::from_slice(value).ok()?;
    match session.passport.and_then(|passport| passport.user) {
        Some(ClaimedId::Plain(user)) => return Some((user, true)),
        Some(ClaimedId::InObject(user)) => return Some((user, false)),
        Some(ClaimedId::Other) | None => {}
    }
    let mut others = [session.django, session.flask, session.user_id]
        .into_iter()
        .flatten();
    others.find_map(ClaimedId::plain).map(|user| (user, false))
}

fn find_in_binary(value: &[u8]) -> Option<String> {
    // a quick check first: each name ends in it
    memmem::find(value, b"user_id")?;
    match find_id_member(&parse_binary(value)?, &USER_ID_MEMBERS)? {
        Value::Text(text) => String::from_utf8(text.to_vec()).ok(),
        _ => None,
    }
}

fn parse_binary(value: &[u8]) -> Option<Parsed<'_>> {
    let is_map = matches!(value, [0x81..=0x8f | 0xde | 0xdf, ..]);
    let first = if is_map {
        Format::MessagePack
    } else {
        Format::Pickle
    };
    first
        .parse(value)
        .or_else(|| Format::PhpSession.parse(value))
}

/// The first of these members that is a string or an integer.
fn find_id_member<'a>(parsed: &Parsed<'a>, names: &[&str]) -> Option<Value<'a>> {
    let mut values = names
        .iter()
        .filter_map(|name| parsed.document.get(parsed.root, name));
    values.find(|value| matches!(value, Value::Text(_) | Value::Integer(_)))
}

#[cfg(test)]
mod tests {
    use super::*;

    const ID: &str = "0199a1b2-c3d4-7abc-8abc-0123456789ab";

    fn user_of(value: impl AsRef<[u8]>) -> Option<String> {
        claimed_user(value.as_ref()).map(|claimed| claimed.user)
    }

    #[test]
    fn json_sessions_name_their_user() {
        for value in [
            format!(r#"{{"cookie":{{"path":"/"}},"passport":{{"user":"{ID}"}}}}"#),
            format!(r#"{{"_auth_user_id":"{ID}","_auth_user_hash":"x"}}"#),
            format!(r#"{{"a":[1,{{"b":2}}],"_user_id":"{ID}"}}"#),
            format!(r#"{{"user_id":"{ID}"}}"#),
        ] {
            assert_eq!(user_of(&value).as_deref(), Some(ID), "{value}");
        }
        assert_eq!(
            user_of(r#"{"passport":{"user":17}}"#).as_deref(),
            Some("17")
        );
        let is_passport_id =
            |value: &str| claimed_user(value.as_bytes()).map(|claimed| claimed.is_passport_id);
        assert_eq!(
            is_passport_id(r#"{"user_id":"a","passport":{"user":"b"}}"#),
            Some(true)
        );
        assert_eq!(
            is_passport_id(r#"{"user_id":"a","passport":{}}"#),
            Some(false)
        );
    }

    #[test]
    fn passport_objects_name_their_user() {
        for (object, user) in [
            (
                r#"{"id":"a","displayName":"Ada","emails":[{"value":"ada@example.com"}]}"#,
                Some("a"),
            ),
            (r#"{"id":7,"sub":"a"}"#, Some("a")),
            (r#"{"sub":null,"id":7}"#, Some("7")),
            (r#"{"sub":{"id":"a"},"name":"b"}"#, None),
            (r#"{"user_id":"a"}"#, None),
            ("{}", None),
        ] {
            let value = format!(r#"{{"cookie":{{"path":"/"}},"passport":{{"user":{object}}}}}"#);
            let expected = user.map(|user| ClaimedUser {
                user: user.into(),
                is_passport_id: false,
            });
            assert_eq!(claimed_user(value.as_bytes()), expected, "{object}");
        }
        assert_eq!(
            user_of(r#"{"user_id":{"id":"a"}}"#),
            None,
            "only Passport's user is an object"
        );
    }

    #[test]
    fn binary_sessions_name_their_user() {
        let with = |before: &[u8], after: &[u8]| [before, ID.as_bytes(), after].concat();
        // msgpack.packb({"_fresh": True, "_user_id": ID}), pickle.dumps({"_auth_user_id": ID}) of
        // protocols 4 and 2
        let msgpack = with(b"\x82\xa6_fresh\xc3\xa8_user_id\xd9\x24", b"");
        let pickle4 = with(
            b"\x80\x04\x95\x43\0\0\0\0\0\0\0}\x94\x8c\x0d_auth_user_id\x94\x8c\x24",
            b"\x94s.",
        );
        let pickle2 = with(
            b"\x80\x02}q\0X\x0d\0\0\0_auth_user_idq\x01X\x24\0\0\0",
            b"q\x02s.",
        );
        let php = with(b"a|i:1;user_id|s:36:\"", b"\";b|i:2;");
        for value in [msgpack, pickle4, pickle2, php] {
            assert_eq!(
                user_of(&value).as_deref(),
                Some(ID),
                "{}",
                String::from_utf8_lossy(&value)
            );
        }
    }

    #[test]
    fn apps_own_user_is_somebody() {
        for value in [r#"{"userId":17}"#, r#"{"cookie":{},"user":{"name":"Ada"}}"#] {
            assert!(!names_nobody(value.as_bytes()), "{value}");
        }
        assert!(names_nobody(br#"{"user":null,"basket":[1]}"#));
    }

    #[test]
    fn sessions_without_user_name_none() {
        let texts = r#"{ {} [1] {"passport":{}} {"passport":{"user":null}} {"passport":{"user":[1]}}
            {"passport":"user"} {"my_user_idx":"a"} user_id user_id|s:999:"x" xuser_id|s:1:"x""#;
        let others = [&b""[..], b"\x8c\x0d_auth_user_id\x94\x8c\xff"];
        for value in texts.split_whitespace().map(str::as_bytes).chain(others) {
            assert_eq!(user_of(value), None, "{}", String::from_utf8_lossy(value));
        }
    }
}
