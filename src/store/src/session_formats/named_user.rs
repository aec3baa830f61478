//! Named user: finds the user whom an app's session names, in the formats of common session
//! stores.
//!
//! These places can mean a user of Sojourn ([`claimed_user`]). [`find_own_user`] knows further ones.
//!
//! - JSON: `passport.user` (Passport), which is the id or an object with the member `sub` or `id`,
//!   or one of the members `_auth_user_id` (Django), `_user_id` (Flask-Login) and `user_id`
//! - PHP's own format, MessagePack and pickle: one of those three members, if it is a string. If the session has
//!   none, the first such name anywhere in the bytes that a string follows
//!
//! In any other format, no user is found. That grants nothing: a found user only means that the
//! session is listed for this user and ends with theirs. Only an id in `passport.user` itself can
//! sign a user in, because nothing but the app writes it. Other members may contain a visitor's
//! input, and an object may be the profile of an external provider, with an id that the provider
//! chose.

use std::fmt;

use memchr::memmem;
use serde::de::value::MapAccessDeserializer;
use serde::de::{IgnoredAny, MapAccess, SeqAccess, Visitor};
use serde::{Deserialize, Deserializer};

use super::member::{self, Member, Scalar};
use super::raw_members::{self, RawMember};
use super::{message_pack, php, pickle};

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

fn is_user_id(text: &str) -> bool {
    !text.is_empty() && text.len() <= USER_ID_BYTES_MAX
}

/// Finds a user in the places that have a meaning only within the app: `passport.user._id`, `userId`, `user`
/// or a member of it, and integers in the binary formats. Call it if [`claimed_user`] finds nobody.
pub(crate) fn find_own_user(value: &[u8]) -> Option<String> {
    // a quick check first: each name contains it
    memmem::find(value, b"user")?;
    let found = if value.first() == Some(&b'{') {
        find_own_user_in_json(value)
    } else {
        find_own_user_in_binary(value)
    };
    found.filter(|user| is_user_id(user))
}

fn find_own_user_in_json(value: &[u8]) -> Option<String> {
    let members = raw_members::list(value)?;
    let passport = raw_members::list_inside(&members, "passport").unwrap_or_default();
    let profile = raw_members::list_inside(&passport, "user").unwrap_or_default();
    let user = raw_members::list_inside(&members, "user").unwrap_or_default();
    let places = [
        (&profile, "_id"),
        (&members, "userId"),
        (&user, "id"),
        (&user, "_id"),
        (&user, "username"),
        (&user, "email"),
        (&members, "user"),
    ];
    places.into_iter().find_map(|(object, name)| {
        let id: ClaimedId = serde_json::from_str(raw_members::find(object, name)?).ok()?;
        id.plain()
    })
}

fn find_own_user_in_binary(value: &[u8]) -> Option<String> {
    let members = list_binary_members(value)?;
    let mut names = USER_ID_MEMBERS.iter().chain(&["userId", "user"]);
    names.find_map(|name| match member::find(&members, name)? {
        Scalar::Text(text) => String::from_utf8(text.to_vec()).ok(),
        Scalar::Integer(number) => Some(number.to_string()),
        Scalar::Other => None,
    })
}

pub(super) fn list_binary_members(value: &[u8]) -> Option<Vec<Member<'_>>> {
    pickle::list_members(value)
        .or_else(|| message_pack::list_members(value))
        .or_else(|| php::list_variables(value))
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
    // a member of the session wins over one deeper inside, such as the saved input of a form
    let members = list_binary_members(value).unwrap_or_default();
    let mut values = USER_ID_MEMBERS
        .iter()
        .filter_map(|name| member::find(&members, name));
    match values.find(|value| *value != Scalar::Other) {
        Some(Scalar::Text(text)) => String::from_utf8(text.to_vec()).ok(),
        Some(Scalar::Integer(_) | Scalar::Other) => None,
        None if member::find(&members, "userId").is_some() => None,
        None => search_bytes(value),
    }
}

fn search_bytes(value: &[u8]) -> Option<String> {
    USER_ID_MEMBERS.iter().find_map(|name| {
        let at = memmem::find(value, name.as_bytes())?;
        let before = at.checked_sub(1).map(|before| value[before]);
        // `_user_id` ends in `user_id`
        if before.is_some_and(|byte| {
            byte == b'_' || byte.is_ascii_alphanumeric() && byte != name.len() as u8
        }) {
            return None;
        }
        read_string(&value[at + name.len()..])
    })
}

/// Reads the string at the start of `rest`, in one of the binary formats.
fn read_string(rest: &[u8]) -> Option<String> {
    let text = match rest {
        // PHP: |s:36:"…";
        [b'|', b's', b':', rest @ ..] => read_php_string(rest)?,
        // inside serialised arrays: ";s:36:"…";
        [b'"', b';', b's', b':', rest @ ..] => read_php_string(rest)?,
        // pickle memoises the name first, in different ways
        [0x94, 0x8c, length, rest @ ..] => rest.get(..usize::from(*length))?,
        [b'q', _, b'X', a, b, 0, 0, rest @ ..] => {
            rest.get(..usize::from(u16::from_le_bytes([*a, *b])))?
        }
        [0x8c, length, rest @ ..] => rest.get(..usize::from(*length))?,
        // MessagePack: fixstr, str 8
        [length @ 0xa0..=0xbf, rest @ ..] => rest.get(..usize::from(length & 0x1f))?,
        [0xd9, length, rest @ ..] => rest.get(..usize::from(*length))?,
        _ => return None,
    };
    std::str::from_utf8(text).ok().map(str::to_owned)
}

/// Reads `36:"…"`.
fn read_php_string(rest: &[u8]) -> Option<&[u8]> {
    let colon = rest.iter().take(4).position(|byte| *byte == b':')?;
    let length: usize = std::str::from_utf8(&rest[..colon]).ok()?.parse().ok()?;
    rest[colon + 1..].strip_prefix(b"\"")?.get(..length)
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
        let nested = with(b"auth|a:1:{s:7:\"user_id\";s:36:\"", b"\";}");
        for value in [msgpack, pickle4, pickle2, php, nested] {
            assert_eq!(
                user_of(&value).as_deref(),
                Some(ID),
                "{}",
                String::from_utf8_lossy(&value)
            );
        }
    }

    #[test]
    fn further_places_name_only_the_apps_own_user() {
        let values = r#"{"userId":17} {"user":{"id":"17"}} {"user":{"name":"a","_id":17}}
            {"userId":null,"passport":{"user":{"_id":"17"}}} a|a:1:{s:7:"user_id";s:2:"99";}user_id|i:17; userId|s:2:"17";
            {"user":"17"} {"user":17} {"user":{"email":"a","username":"17"}} {"user":{"email":"17"}}
            {"user":{"username":"a","id":17}} {"user":"a","userId":17} user|s:2:"17";"#;
        for value in values.split_whitespace() {
            assert_eq!(
                find_own_user(value.as_bytes()).as_deref(),
                Some("17"),
                "{value}"
            );
            assert_eq!(user_of(value), None, "{value}");
        }
        for value in [
            r#"{"post":{"userId":17}}"#,
            r#"{"user":""}"#,
            r#"{"user":false}"#,
            r#"{"user":{"name":"Ada"}}"#,
            r#"post|a:1:{s:7:"user_id";i:17;}"#,
        ] {
            assert_eq!(find_own_user(value.as_bytes()), None, "{value}");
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
