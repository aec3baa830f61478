//! Session keys: the names that only a session store gives its keys.

use base64::Engine as _;
use base64::prelude::BASE64_URL_SAFE_NO_PAD;

/// `KEY_PREFIX` of Django's session engine `cache`, after the colon of the cache's version.
const DJANGO_KEY: &[u8] = b":django.contrib.sessions.cache";
/// What follows [`DJANGO_KEY`] with the engine `cached_db`.
const DJANGO_CACHED_DB: &[u8] = b"d_db";
/// The length of the IDs that Django generates.
const DJANGO_ID_CHARS: usize = 32;
const PHPREDIS_KEY: &[u8] = b"PHPREDIS_SESSION:";
/// phpredis locks a session under its key with this suffix.
const PHPREDIS_LOCK: &[u8] = b"_LOCK";

/// What follows the length of a string that Laravel has encrypted: `{"iv":` in base64.
const LARAVEL_ENCRYPTED: &[u8] = b":\"eyJpdiI6";

/// Apps cache encrypted values under these words and a random string, which looks like the ID of a session.
#[rustfmt::skip] // a list of words
const NAMES_OF_CACHED_SECRETS: &[&str] = &[
    "challenge", "code", "confirm", "confirmation", "download", "invitation", "invite", "link", "nonce", "otp",
    "reset", "secret", "state", "token", "verification", "verify",
];

/// In a key of Spring Session, it stands between the namespace and the ID.
const SPRING_KEY: &[u8] = b":sessions:";
/// Spring Session times the expiry of a session, which is a hash, with an empty string under such a key.
const SPRING_TIMER: &[u8] = b":sessions:expires:";

/// How tower-sessions begins a record: a list of three elements, whose first has 16 bytes.
const TOWER_RECORD: &[u8] = b"\x93\xc4\x10";

pub(super) fn is_django_key(raw: &[u8]) -> bool {
    after_django_key(raw).is_some()
}

/// Rack stores a session under its "private ID": a version, and the SHA-256 of the ID in the cookie.
pub(super) fn is_rack_key(raw: &[u8]) -> bool {
    raw.split_last_chunk::<64>().is_some_and(|(start, digest)| {
        let has_version = start == b"2::" || start.ends_with(b":2::");
        has_version && digest.iter().all(u8::is_ascii_hexdigit)
    })
}

/// With `SESSION_ENCRYPT`, Laravel stores a serialized string of base64 under an ID of 40 letters and digits.
pub(super) fn is_encrypted_by_laravel(raw: &[u8], value: &[u8]) -> bool {
    let is_id = |end: &[u8; 40]| end.iter().all(u8::is_ascii_alphanumeric);
    let is_encrypted = |string: &[u8]| {
        let digits = string
            .iter()
            .take_while(|byte| byte.is_ascii_digit())
            .count();
        string[digits..].starts_with(LARAVEL_ENCRYPTED)
    };
    // a cache can have such a value too, under a key such as `token:DIGEST`
    let is_digest = |[before, digest @ ..]: &[u8; 41]| {
        let is_behind_name = before.is_ascii_hexdigit() || b":_.".contains(before);
        is_behind_name && digest.iter().all(u8::is_ascii_hexdigit)
    };
    value.strip_prefix(b"s:").is_some_and(is_encrypted)
        && raw.last_chunk().is_some_and(is_id)
        && !raw.last_chunk().is_some_and(is_digest)
        && !names_cached_secret(&raw[..raw.len() - 40])
}

/// Whether this beginning of a key ends in a word such as `invite:`.
fn names_cached_secret(start: &[u8]) -> bool {
    let mut words = start.rsplit(|byte| !byte.is_ascii_alphanumeric());
    words.find(|word| !word.is_empty()).is_some_and(|word| {
        let singular = word.strip_suffix(b"s").unwrap_or(word);
        let mut names = NAMES_OF_CACHED_SECRETS.iter();
        names.any(|name| name.as_bytes() == singular)
    })
}

/// The bytes with which a record of tower-sessions begins, if they are the ID at the end of its key.
///
/// The ID is a number. The key has it in base64 with the lowest byte first, and the record with the highest.
pub fn find_binary_id<'v>(raw: &[u8], value: &'v [u8]) -> Option<&'v [u8]> {
    let id = value.strip_prefix(TOWER_RECORD)?.first_chunk::<16>()?;
    let in_key = BASE64_URL_SAFE_NO_PAD.encode(u128::from_be_bytes(*id).to_le_bytes());
    raw.ends_with(in_key.as_bytes()).then_some(id.as_slice())
}

pub(crate) fn is_spring_key(raw: &[u8]) -> bool {
    memchr::memmem::find(raw, SPRING_KEY).is_some()
}

pub(crate) fn is_spring_timer(raw: &[u8]) -> bool {
    memchr::memmem::find(raw, SPRING_TIMER).is_some()
}

pub(super) fn is_phpredis_key(raw: &[u8]) -> bool {
    raw.starts_with(PHPREDIS_KEY) && !is_phpredis_lock(raw)
}

/// `session.sid_length` is at least 22.
pub(super) fn ends_with_php_id(raw: &[u8]) -> bool {
    let is_id_char = |byte: &u8| byte.is_ascii_alphanumeric() || matches!(byte, b',' | b'-');
    raw.last_chunk::<22>()
        .is_some_and(|end| end.iter().all(is_id_char))
}

fn is_phpredis_lock(raw: &[u8]) -> bool {
    raw.ends_with(PHPREDIS_LOCK)
}

/// Whether a session store keeps this key under the prefix of its sessions, although it is none.
pub(crate) fn is_beside_a_session(raw: &[u8]) -> bool {
    is_phpredis_lock(raw) || is_spring_timer(raw)
}

/// Whether the app also has this session in its SQL database, and loads it from there when it is missing.
pub fn is_cached_from_sql(raw: &[u8]) -> bool {
    after_django_key(raw).is_some_and(|rest| rest.starts_with(DJANGO_CACHED_DB))
}

fn after_django_key(raw: &[u8]) -> Option<&[u8]> {
    let (start, end) = raw.split_at(memchr::memrchr(b':', raw)?);
    let rest = end.strip_prefix(DJANGO_KEY)?;
    let is_id_char = |byte: &u8| byte.is_ascii_alphanumeric() || *byte == b'_';
    // a `VERSION` may be any string, such as the hash of a commit
    let is_unmistakable =
        start.last().is_some_and(u8::is_ascii_digit) || rest.len() >= DJANGO_ID_CHARS;
    (is_unmistakable && rest.iter().all(is_id_char)).then_some(rest)
}
