//! Recognition: applies the table of frameworks to a key and its value.
//!
//! Only members at known paths decide, so form input, URLs and filters in a session never do.

use std::borrow::Cow;
use std::sync::LazyLock;

use memchr::memmem::Finder;

use super::compression::{self, decompress};
use super::document::{Document, Shape, Value};
use super::formats::{self, Format, Parsed};
use super::frameworks::{FRAMEWORKS, Framework, ID_TOKEN_PATHS, Mark, PASSPORT_USER, UNKNOWN};
use super::json;
use super::named_user::is_user_id;
use super::path::Search;
use super::session_keys::{ends_with_php_id, find_binary_id, is_encrypted_by_laravel};

/// The [kind](FoundUser::kind) of a session in which a `*` matches several users.
pub const SEVERAL_KINDS: u32 = u32::MAX;

/// If a path ends at an object, the first of these members is the user.
const ID_MEMBERS: [&str; 6] = ["id", "_id", "userId", "username", "email", "sub"];
/// The same for Passport, which often has the claims of an ID token.
const PASSPORT_ID_MEMBERS: [&str; 6] = ["sub", "id", "_id", "userId", "username", "email"];
/// The same for a user of Sojourn, whose ID is the `sub` of an ID token.
const SOJOURN_ID_MEMBERS: [&str; 6] = ["sub", "id", "_id", "userId", "email", "username"];

/// What the settings say about a key.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct KeyRules<'r> {
    /// How much of the key is the prefix of its app.
    pub prefix_len: usize,
    /// Whether it is a session whatever its value is.
    pub has_session_prefix: bool,
    /// They replace the paths of the framework, unless there are none.
    pub user_paths: &'r [String],
    pub has_sojourn_users: bool,
    /// Those of the ID tokens whose subject is wanted.
    pub issuers: &'r [String],
}

impl<'r> KeyRules<'r> {
    /// The paths of the user in a session of this framework, in the order in which they are tried.
    pub(super) fn user_paths_for(
        &self,
        framework: &Framework,
    ) -> impl Iterator<Item = &'r str> + use<'r> {
        let of_operator = self.user_paths;
        let of_framework = framework
            .user_paths()
            .filter(move |_| of_operator.is_empty());
        let of_framework = of_framework.map(|path| -> &'r str { path });
        of_operator.iter().map(String::as_str).chain(of_framework)
    }

    /// The members that may have the ID, if this path ends at an object.
    pub(super) fn id_members(&self, path: &str) -> &'static [&'static str] {
        match path {
            _ if self.has_sojourn_users => &SOJOURN_ID_MEMBERS,
            PASSPORT_USER => &PASSPORT_ID_MEMBERS,
            _ => &ID_MEMBERS,
        }
    }
}

pub struct Recognised<'r> {
    pub framework: &'static Framework,
    /// If not, the session may have a user although none is found.
    pub is_readable: bool,
    pub user: Option<FoundUser<'r>>,
    /// The subject of its ID token, if that is from one of [`KeyRules::issuers`].
    pub subject: Option<String>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct FoundUser<'r> {
    pub id: String,
    pub path: &'r str,
    /// The name that a `*` in the path has matched.
    pub(super) matched_name: Option<String>,
    /// A checksum of that name, or 0. Devise's admin 17 and its user 17 differ only in this.
    pub kind: u32,
    /// Whether JSON has the ID at `passport.user` itself. Only then can the session sign the user in.
    pub is_passport_id: bool,
}

impl FoundUser<'_> {
    /// Its path, with the name that a `*` has matched.
    pub fn exact_path(&self) -> String {
        let names = self.path.split('/').map(|name| match &self.matched_name {
            Some(matched) if name.contains('*') => matched,
            _ => name,
        });
        names.collect::<Vec<_>>().join("/")
    }
}

/// `None` if the string `value` at the app's key `raw` is no session.
pub(crate) fn recognise<'r>(
    raw: &[u8],
    value: &[u8],
    rules: &KeyRules<'r>,
) -> Option<Recognised<'r>> {
    let is_marked_by_key = is_marked_by_key(raw, value, rules);
    // caches compress too, and inflating their values would cost every write
    let content = if is_marked_by_key {
        decompress(value)
    } else {
        Cow::Borrowed(value)
    };
    let parsed = if is_marked_by_key || may_have_member_mark(value) {
        formats::parse(&content)
    } else {
        let is_candidate = Format::candidates(value).contains(&Format::PhpSession);
        Some(is_candidate.then(|| Format::PhpSession.parse(value))??)
    };
    let mut search = Search::new();
    let mut has_mark = |mark: &Mark| {
        has_key_mark(mark, raw, value, rules)
            || parsed
                .as_ref()
                .is_some_and(|parsed| has_value_mark(&mut search, parsed, mark))
    };
    let marked = FRAMEWORKS
        .iter()
        .find(|row| row.marks.iter().any(&mut has_mark));
    let framework = marked.or(rules.has_session_prefix.then_some(&UNKNOWN))?;
    let parsed = parsed.as_ref();
    Some(Recognised {
        framework,
        is_readable: parsed.is_some() || value.is_empty(),
        user: parsed.and_then(|parsed| find_user(&mut search, raw, parsed, framework, rules)),
        subject: parsed.and_then(|parsed| find_subject(&mut search, parsed, rules.issuers)),
    })
}

/// How many bytes [`recognise`] inflates.
pub(crate) fn count_inflated_bytes(raw: &[u8], value: &[u8], rules: &KeyRules<'_>) -> usize {
    if is_marked_by_key(raw, value, rules) {
        compression::count_inflated_bytes(value)
    } else {
        0
    }
}

fn is_marked_by_key(raw: &[u8], value: &[u8], rules: &KeyRules<'_>) -> bool {
    let mut marks = FRAMEWORKS.iter().flat_map(|row| row.marks);
    rules.has_session_prefix || marks.any(|mark| has_key_mark(mark, raw, value, rules))
}

fn has_key_mark(mark: &Mark, raw: &[u8], value: &[u8], rules: &KeyRules<'_>) -> bool {
    match mark {
        Mark::Key(_, is_match) => {
            is_match(raw) || rules.prefix_len > 0 && is_match(&raw[rules.prefix_len..])
        }
        Mark::EncryptedByLaravel => is_encrypted_by_laravel(raw, value),
        Mark::OwnId => find_binary_id(raw, value).is_some(),
        Mark::Members(_) | Mark::OnlyMembers(_) | Mark::PhpFormat | Mark::Fields(_) => false,
    }
}

/// Whether the value has a format in which a user could be found. An encrypted one has not.
pub fn is_readable(value: &[u8]) -> bool {
    value.is_empty() || formats::parse(&decompress(value)).is_some()
}

/// A quick check that spares most other values a reader: a mark needs each of its names somewhere in the bytes.
fn may_have_member_mark(value: &[u8]) -> bool {
    static NAMES: LazyLock<Vec<(&Mark, Vec<Finder<'static>>)>> = LazyLock::new(|| {
        let marks = FRAMEWORKS.iter().flat_map(|row| row.marks);
        let with_names = marks.filter_map(|mark| match mark {
            Mark::Members(paths) | Mark::OnlyMembers(paths) => {
                let names = paths.iter().flat_map(|path| path.split(['/', '*']));
                Some((mark, names.map(Finder::new).collect()))
            }
            Mark::PhpFormat
            | Mark::Key(..)
            | Mark::EncryptedByLaravel
            | Mark::Fields(_)
            | Mark::OwnId => None,
        });
        with_names.collect()
    });
    // these two readers refuse other values at their first bytes
    let is_php = matches!(Format::candidates(value), [] | [Format::PhpSession, ..]);
    !is_php
        && NAMES.iter().any(|(mark, names)| {
            may_begin_like(mark, value) && names.iter().all(|name| name.find(value).is_some())
        })
}

/// Cached JSON often has words such as `created` and `session`, but its first member rules their mark out.
fn may_begin_like(mark: &Mark, value: &[u8]) -> bool {
    let (Mark::OnlyMembers(names), [Format::Json, ..]) = (mark, Format::candidates(value)) else {
        return true;
    };
    json::read_first_name(value)
        .is_some_and(|first| names.iter().any(|name| *name.as_bytes() == *first))
}

fn has_value_mark(search: &mut Search, parsed: &Parsed<'_>, mark: &Mark) -> bool {
    let Parsed { document, root, .. } = parsed;
    let mut has_all = |paths: &[&str]| paths.iter().all(|path| search.has(document, *root, path));
    match mark {
        Mark::Members(paths) => has_all(paths),
        Mark::OnlyMembers(names) => {
            document.len(*root) == Some(names.len() as u32) && has_all(names)
        }
        Mark::PhpFormat => parsed.format == Format::PhpSession,
        Mark::Key(..) | Mark::EncryptedByLaravel | Mark::Fields(_) | Mark::OwnId => false,
    }
}

fn find_user<'r>(
    search: &mut Search,
    raw: &[u8],
    parsed: &Parsed<'_>,
    framework: &Framework,
    rules: &KeyRules<'r>,
) -> Option<FoundUser<'r>> {
    // Laravel's cache shares the prefix of its sessions, and a cached row looks like a session of `php_serialize`
    let may_be_cached = framework.marks.is_empty() && parsed.format == Format::PhpValue;
    let is_named_by_operator = !rules.user_paths.is_empty() && ends_with_php_id(raw);
    if may_be_cached && !is_named_by_operator {
        return None;
    }
    rules
        .user_paths_for(framework)
        .find_map(|path| find_at(search, parsed, framework, path, rules.id_members(path)))
}

pub(super) fn find_at<'r>(
    search: &mut Search,
    parsed: &Parsed<'_>,
    framework: &Framework,
    path: &'r str,
    id_members: &[&str],
) -> Option<FoundUser<'r>> {
    let mut found: Option<FoundUser<'r>> = None;
    let is_passports = path == PASSPORT_USER && parsed.format == Format::Json;
    let is_in_object = || {
        let passport = parsed.document.get(parsed.root, "passport");
        passport.is_some_and(|passport| parsed.document.shape(passport).is_some())
    };
    let mut visitor = |document: &Document<'_>, value: Value<'_>, matched: Option<&[u8]>| {
        let whole = to_id(value);
        let is_passport_id = is_passports && whole.is_some() && is_in_object();
        let Some(id) = whole.or_else(|| find_id_in(document, value, framework, id_members)) else {
            return;
        };
        let kind = match found {
            Some(_) => SEVERAL_KINDS,
            None => matched.map_or(0, crc32fast::hash),
        };
        found = Some(FoundUser {
            id,
            path,
            matched_name: matched.map(|name| String::from_utf8_lossy(name).into_owned()),
            kind,
            is_passport_id,
        });
    };
    search.visit(&parsed.document, parsed.root, path, None, &mut visitor);
    found
}

fn find_subject(search: &mut Search, parsed: &Parsed<'_>, issuers: &[String]) -> Option<String> {
    if issuers.is_empty() {
        return None;
    }
    let mut paths = ID_TOKEN_PATHS.iter();
    paths.find_map(|token| read_subject(search, parsed, token, issuers))
}

/// The subject of the ID token at this path, if one of `issuers` has made it. The empty path is that of the root.
pub(super) fn read_subject(
    search: &mut Search,
    parsed: &Parsed<'_>,
    token: &str,
    issuers: &[String],
) -> Option<String> {
    let mut read_claim = |name: &str| {
        let path = format!("{token}/{name}");
        search.text(&parsed.document, parsed.root, path.trim_start_matches('/'))
    };
    read_claim("iss").filter(|issuer| issuers.contains(issuer))?;
    read_claim("sub").filter(|subject| is_user_id(subject))
}

/// The ID of a user who is stored as an object.
fn find_id_in(
    document: &Document<'_>,
    user: Value<'_>,
    framework: &Framework,
    id_members: &[&str],
) -> Option<String> {
    let member = |name: &str| {
        let id = document.get(user, name)?;
        // Symfony's `Uuid` and `Ulid`
        to_id(document.get(id, "uid").unwrap_or(id))
    };
    let may_be_list =
        framework.may_store_user_as_list() && document.shape(user) == Some(Shape::Object);
    let first_element = || member("0").filter(|_| may_be_list);
    // openid-client's strategy for Passport
    let in_claims = || to_id(document.get(document.get(user, "claims")?, "sub")?);
    let named = id_members.iter().copied().find_map(member);
    named.or_else(first_element).or_else(in_claims)
}

pub(super) fn to_id(value: Value<'_>) -> Option<String> {
    if let Value::Integer(number) = value {
        return Some(number.to_string());
    }
    let text = String::from_utf8(value.text()?.into_owned()).ok()?;
    is_user_id(&text).then_some(text)
}
