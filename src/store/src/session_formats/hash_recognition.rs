//! Hash recognition: applies the table of frameworks to a hash.
//!
//! A path begins with the name of a field, and goes on inside that field's value. A hash that is no session costs one
//! lookup of a field.

use super::fields::{Fields, first_fields};
use super::formats::parse_field;
use super::frameworks::{FRAMEWORKS, Framework, ID_TOKEN_PATHS, Mark, SPRING_CONTEXT, UNKNOWN};
use super::path::Search;
use super::recognition::{FoundUser, KeyRules, Recognised, find_at, read_subject};
use super::spring;

/// An IV, a tag and a user's ID need about this much base64. A UUID is shorter.
const CIPHERTEXT_CHARS_MIN: usize = 40;
/// A field with one of these words in its name has a random string, which only looks encrypted.
const NAMES_OF_TOKENS: [&str; 6] = ["csrf", "xsrf", "token", "nonce", "oauth", "verifier"];

/// `None` if a hash with these fields is no session.
pub(crate) fn find_hash_framework(
    has_field: impl Fn(&[u8]) -> bool,
    rules: &KeyRules<'_>,
) -> Option<&'static Framework> {
    let has_all = |names: &[&str]| names.iter().all(|name| has_field(name.as_bytes()));
    let marked = FRAMEWORKS.iter().find(|row| {
        let mut marks = row.marks.iter();
        marks.any(|mark| matches!(mark, Mark::Fields(names) if has_all(names)))
    });
    marked.or(rules.has_session_prefix.then_some(&UNKNOWN))
}

/// `None` if the hash is no session.
pub(crate) fn recognise_hash<'r>(
    hash: &impl Fields,
    rules: &KeyRules<'r>,
) -> Option<Recognised<'r>> {
    let framework = find_hash_framework(|name| hash.field(name).is_some(), rules)?;
    let mut search = Search::new();
    let user = rules
        .user_paths_for(framework)
        .find_map(|path| find_user(&mut search, hash, framework, path, rules));
    Some(Recognised {
        framework,
        is_readable: user.is_some() || !may_hide_user(hash, framework, rules),
        user,
        subject: find_subject(&mut search, hash, rules.issuers),
    })
}

/// The value of the field with which a path begins, and the rest of the path.
fn find_field<'h, 'p>(hash: &'h impl Fields, path: &'p str) -> Option<(&'h [u8], &'p str)> {
    let (name, rest) = path.split_once('/').unwrap_or((path, ""));
    Some((hash.field(name.as_bytes())?, rest))
}

fn find_user<'r>(
    search: &mut Search,
    hash: &impl Fields,
    framework: &Framework,
    path: &'r str,
    rules: &KeyRules<'r>,
) -> Option<FoundUser<'r>> {
    let (value, rest) = find_field(hash, path)?;
    let parsed = parse_field(value)?;
    if path == SPRING_CONTEXT {
        return Some(FoundUser {
            id: spring::find_name(&parsed)?,
            path,
            matched_name: None,
            kind: 0,
            is_passport_id: false,
        });
    }
    let found = find_at(search, &parsed, framework, rest, rules.id_members(path))?;
    Some(FoundUser {
        path,
        // Sojourn reads no hash as one of its own sessions
        is_passport_id: false,
        ..found
    })
}

/// Whether a session in which no user was found may have one.
fn may_hide_user(hash: &impl Fields, framework: &Framework, rules: &KeyRules<'_>) -> bool {
    if framework.marks.is_empty() {
        return first_fields(hash).any(|(name, value)| is_unreadable_field(name, value));
    }
    let has_unreadable_path = rules
        .user_paths_for(framework)
        .filter_map(|path| find_field(hash, path))
        .any(|(value, _)| parse_field(value).is_none());
    let context = hash.field(SPRING_CONTEXT.as_bytes());
    has_unreadable_path || context.is_some_and(spring::may_be_signed_in)
}

/// Unlike a string, a field may be plain text. Text that looks encrypted is unreadable all the same.
fn is_unreadable_field(name: &[u8], value: &[u8]) -> bool {
    let Some(parsed) = parse_field(value) else {
        return true;
    };
    let text = parsed.root.text();
    text.is_some_and(|text| looks_encrypted(&text)) && !names_token(name)
}

/// Whether the text has a long run of base64 or of hexadecimal digits.
fn looks_encrypted(text: &[u8]) -> bool {
    let is_base64 = |byte: &u8| byte.is_ascii_alphanumeric() || b"+/-_".contains(byte);
    let is_random = |run: &[u8]| {
        let has_both_cases =
            run.iter().any(u8::is_ascii_uppercase) && run.iter().any(u8::is_ascii_lowercase);
        has_both_cases || run.iter().all(u8::is_ascii_hexdigit)
    };
    text.split(|byte| !is_base64(byte))
        .any(|run| run.len() >= CIPHERTEXT_CHARS_MIN && is_random(run))
}

fn names_token(name: &[u8]) -> bool {
    let name = String::from_utf8_lossy(name).to_ascii_lowercase();
    name.ends_with("id") || NAMES_OF_TOKENS.iter().any(|word| name.contains(*word))
}

fn find_subject(search: &mut Search, hash: &impl Fields, issuers: &[String]) -> Option<String> {
    if issuers.is_empty() {
        return None;
    }
    ID_TOKEN_PATHS.iter().find_map(|path| {
        let (value, token) = find_field(hash, path)?;
        read_subject(search, &parse_field(value)?, token, issuers)
    })
}
