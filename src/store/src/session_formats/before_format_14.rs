//! Before format 14: how earlier releases recognise a session and its user.
//!
//! Until a cluster is upgraded, each leader must decide as they do. So this file keeps their marks, and their
//! search through the bytes. Later, `decide::ending` asks only whether they knew a revoked session by a mark.

use memchr::memmem;
use sojourn_base::limits::SESSION_VALUE_BYTES_MAX;

use super::document::Value;
use super::formats::Format;
use super::named_user::{
    self, ClaimedUser, USER_ID_MEMBERS, find_id_member, is_user_id, parse_binary, parse_id,
};
use super::raw_members::{self, RawMember};
use super::session_keys::{is_django_key, is_phpredis_key, is_phpredis_lock};

/// How express-session begins every value. Most sessions are known by this, without parsing.
const EXPRESS_START: &[u8] = br#"{"cookie":{"originalMaxAge":"#;
/// What a stored cookie has besides `originalMaxAge`. It never has a name or a value.
const COOKIE_ATTRIBUTES: [&str; 9] = [
    "expires",
    "maxAge",
    "secure",
    "httpOnly",
    "domain",
    "path",
    "sameSite",
    "priority",
    "partitioned",
];
/// Each group of members marks a session: of Django, of Flask-Login, and of Flask.
const MEMBER_MARKS: [&[&str]; 3] = [&["_auth_user_id"], &["_user_id", "_fresh"], &["_permanent"]];

/// Whether only a session store writes this key. `unprefixed` is `raw` without the prefix of its app.
pub(crate) fn is_session_key<'p>(
    raw: &[u8],
    unprefixed: &[u8],
    mut session_prefixes: impl Iterator<Item = &'p String>,
) -> bool {
    if session_prefixes.any(|prefix| raw.starts_with(prefix.as_bytes())) {
        return !is_phpredis_lock(raw);
    }
    is_phpredis_key(raw) || is_phpredis_key(unprefixed) || is_django_key(raw)
}

/// Whether only a session store writes such a value.
pub(crate) fn has_session_mark(value: &[u8]) -> bool {
    let is_php = || Format::PhpSession.parse(value).is_some();
    match value {
        [b'{', ..] => value.starts_with(EXPRESS_START) || has_json_mark(value),
        // pickle and MessagePack
        [0x80..=0xff, ..] => has_python_mark(value) || is_php(),
        _ => is_php(),
    }
}

/// Whether a value looks like one of `express-session`.
pub(crate) fn has_cookie_member(value: &[u8]) -> bool {
    let value = &value[..value.len().min(SESSION_VALUE_BYTES_MAX)];
    value.starts_with(b"{") && contains(value, b"\"cookie\":")
}

fn has_member_mark(has_member: impl Fn(&str) -> bool) -> bool {
    MEMBER_MARKS
        .iter()
        .any(|names| names.iter().all(|name| has_member(name)))
}

fn has_json_mark(value: &[u8]) -> bool {
    // a quick check first, because most other values contain none of these
    let words = ["\"cookie\"", "\"passport\"", "_user_id\"", "\"_permanent\""];
    if !words.iter().any(|word| contains(value, word.as_bytes())) {
        return false;
    }
    let members = raw_members::list(value).unwrap_or_default();
    let inside = |name| raw_members::list_inside(&members, name);
    inside("cookie").is_some_and(|cookie| is_stored_cookie(&cookie))
        || inside("passport").is_some_and(|passport| raw_members::find(&passport, "user").is_some())
        || has_member_mark(|name| raw_members::find(&members, name).is_some())
}

fn is_stored_cookie(cookie: &[RawMember<'_>]) -> bool {
    let is_attribute = |member: &RawMember<'_>| member.name.is_one_of(&COOKIE_ATTRIBUTES);
    raw_members::find(cookie, "originalMaxAge").is_some() || cookie.iter().all(is_attribute)
}

fn has_python_mark(value: &[u8]) -> bool {
    // a quick check first, because most other values contain neither
    if !contains(value, b"_user_id") && !contains(value, b"_permanent") {
        return false;
    }
    parse_binary(value).is_some_and(|parsed| {
        has_member_mark(|name| parsed.document.get(parsed.root, name).is_some())
    })
}

fn contains(value: &[u8], part: &[u8]) -> bool {
    memmem::find(value, part).is_some()
}

/// Like [`named_user::claimed_user`]. If a binary value has no such member, the first one deeper inside is taken.
pub(crate) fn claimed_user(value: &[u8]) -> Option<ClaimedUser> {
    named_user::claimed_user(value).or_else(|| {
        if value.starts_with(b"{") || !contains(value, b"user_id") {
            return None;
        }
        let has_own_member = parse_binary(value).is_some_and(|parsed| {
            find_id_member(&parsed, &USER_ID_MEMBERS).is_some()
                || parsed.document.get(parsed.root, "userId").is_some()
        });
        let user = search_bytes(value).filter(|user| !has_own_member && is_user_id(user))?;
        Some(ClaimedUser {
            user,
            is_passport_id: false,
        })
    })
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
    places
        .into_iter()
        .find_map(|(object, name)| parse_id(raw_members::find(object, name)?))
}

fn find_own_user_in_binary(value: &[u8]) -> Option<String> {
    let parsed = parse_binary(value)?;
    let found = find_id_member(&parsed, &USER_ID_MEMBERS)
        .or_else(|| find_id_member(&parsed, &["userId", "user"]));
    match found? {
        Value::Integer(number) => Some(number.to_string()),
        text => String::from_utf8(text.text()?.into_owned()).ok(),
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

    #[test]
    fn json_is_marked_only_at_its_top_level() {
        let sessions = r#"{"cookie":{}} {"a":1,"cookie":{"path":"/"}} {"passport":{"user":{}}}
            {"cookie":{"name":"sid","originalMaxAge":null}} {"_user_id":"1","_fresh":false}"#;
        let others = r#"{"cookie":"a=b"} {"cookie":{"name":"oatmeal"}} {"headers":{"cookie":{}}}
            {"passport":{"number":7}} {"_user_id":"1"} {"user_id":1} {"row":{"_auth_user_id":"1"}} {"cookie":{}"#;
        for (values, is_marked) in [(sessions, true), (others, false)] {
            for value in values.split_whitespace() {
                assert_eq!(has_session_mark(value.as_bytes()), is_marked, "{value}");
            }
        }
    }

    #[test]
    fn locks_and_similar_names_are_no_session_keys() {
        for (raw, is_session) in [
            (":1:django.contrib.sessions.cacheab12", true),
            ("shop:7:django.contrib.sessions.cached_dbab12", true),
            (":1:django.contrib.sessions.cacheab12:lock", false),
            ("docs:django.contrib.sessions.cache", false),
            ("PHPREDIS_SESSION:ab12", true),
            ("PHPREDIS_SESSION:ab12_LOCK", false),
            ("named:ab12", true),
            ("named:ab12_LOCK", false),
        ] {
            let found = is_session_key(raw.as_bytes(), b"", ["named:".to_owned()].iter());
            assert_eq!(found, is_session, "{raw}");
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
            assert_eq!(claimed_user(value.as_bytes()), None, "{value}");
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
    fn nested_string_is_found_by_searching() {
        let found = claimed_user(br#"auth|a:1:{s:7:"user_id";s:2:"17";}"#);
        assert_eq!(found.map(|claim| claim.user).as_deref(), Some("17"));
    }
}
