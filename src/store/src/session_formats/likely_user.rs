//! Likely user: finds the members of a session whose paths suggest a user's ID, such as `account/id`.
//!
//! It is a guess, so it never decides whose session it is. It only makes a revocation fail that would miss the user,
//! and keeps a cache from evicting the session.

use memchr::memmem;

use super::compression::decompress;
use super::document::{Document, Value};
use super::fields::{Fields, first_fields};
use super::formats;
use super::recognition::to_id;

/// Most members of one session that are read. A pickle can contain itself.
const MEMBERS_MAX: usize = 256;
const DEPTH_MAX: usize = 5;
const NAME_BYTES_MAX: usize = 48;

#[rustfmt::skip] // a list of words
const PERSONS: &[&str] = &[
    "account", "acct", "admin", "agent", "auth", "authenticated", "client", "customer", "employee", "identity",
    "loggedin", "me", "member", "operator", "owner", "person", "player", "principal", "profile", "staff", "student",
    "subject", "user", "userdata", "userinfo", "usr",
];
#[rustfmt::skip] // a list of words
const IDENTIFIERS: &[&str] = &[
    "accountid", "email", "guid", "id", "key", "login", "name", "number", "pk", "sub", "uid", "userid", "username",
    "uuid",
];
/// They may stand between a person and an identifier, as in `user/data/id`.
const CONTAINERS: &[&str] = &["0", "attributes", "claims", "data", "info"];
/// What a visitor has typed is kept under such names.
const INPUTS: &[&str] = &[
    "filter", "filters", "flash", "form", "input", "params", "query",
];

pub(crate) struct LikelyUser {
    pub path: String,
    pub id: String,
}

pub(crate) fn find_likely_users(session: &[u8]) -> Vec<LikelyUser> {
    let mut walk = Walk::default();
    if let Some(parsed) = formats::parse(&decompress(session)) {
        walk.visit(&parsed.document, parsed.root);
    }
    walk.found
}

pub(crate) fn find_likely_users_in_fields(session: &impl Fields) -> Vec<LikelyUser> {
    let mut walk = Walk::default();
    for (name, value) in first_fields(session) {
        if let Some(parsed) = formats::parse_field(value) {
            walk.visit_member(&parsed.document, Value::Text(name), parsed.root);
        }
    }
    walk.found
}

/// Whether a value of a session has this ID, alone or as a word. Also true if the session is too large to tell.
pub(crate) fn may_contain_id(session: &[u8], id: &str) -> bool {
    formats::parse(&decompress(session))
        .is_none_or(|parsed| may_contain(&parsed.document, parsed.root, id))
}

pub(crate) fn may_contain_id_in_fields(session: &impl Fields, id: &str) -> bool {
    first_fields(session).any(|(_, value)| match formats::parse_field(value) {
        Some(parsed) => may_contain(&parsed.document, parsed.root, id),
        None => has_word(value, id),
    })
}

fn may_contain(document: &Document<'_>, root: Value<'_>, id: &str) -> bool {
    let mut values = vec![root];
    let mut members_read = 0;
    while let Some(value) = values.pop() {
        let text = value
            .text()
            .or_else(|| to_id(value).map(|id| id.into_bytes().into()));
        if text.is_some_and(|text| has_word(&text, id)) {
            return true;
        }
        for member in document.members(value) {
            members_read += 1;
            if members_read > MEMBERS_MAX {
                return true;
            }
            // Express keeps the date of the expiry in `cookie`
            let is_skipped =
                to_id(member.name).is_some_and(|name| name == "cookie" || is_input(&name));
            if !is_skipped {
                values.push(member.value);
            }
        }
    }
    false
}

/// Finds `17` in `user:17`, but not in `170`.
fn has_word(text: &[u8], word: &str) -> bool {
    let is_boundary = |byte: Option<&u8>| !byte.is_some_and(u8::is_ascii_alphanumeric);
    memmem::find_iter(text, word)
        .any(|at| is_boundary(text[..at].last()) && is_boundary(text.get(at + word.len())))
}

#[derive(Default)]
struct Walk {
    /// The path of the present value.
    names: Vec<String>,
    members_read: usize,
    found: Vec<LikelyUser>,
}

impl Walk {
    fn visit(&mut self, document: &Document<'_>, container: Value<'_>) {
        for member in document.members(container) {
            if self.members_read == MEMBERS_MAX {
                return;
            }
            self.members_read += 1;
            self.visit_member(document, member.name, member.value);
        }
    }

    fn visit_member(&mut self, document: &Document<'_>, name: Value<'_>, value: Value<'_>) {
        let Some(name) = to_id(name).filter(|name| may_lead_to_user(name)) else {
            return;
        };
        self.names.push(name);
        match to_id(value) {
            Some(id) if suggests_user(&self.names) => {
                let path = self.names.join("/");
                self.found.push(LikelyUser { path, id });
            }
            None if self.names.len() < DEPTH_MAX => self.visit(document, value),
            Some(_) | None => {}
        }
        self.names.pop();
    }
}

/// An error shows the name, and an operator pastes it into a command.
fn may_lead_to_user(name: &str) -> bool {
    let is_plain = |byte: u8| byte.is_ascii_alphanumeric() || b"_-.:".contains(&byte);
    name.len() <= NAME_BYTES_MAX && name.bytes().all(is_plain) && !is_input(name)
}

fn is_input(name: &str) -> bool {
    split_words(name).any(|word| INPUTS.contains(&word.as_str()))
}

/// Whether the path ends in a person, in a person's identifier, or in an identifier that belongs to nothing else.
fn suggests_user(names: &[String]) -> bool {
    // Devise names a scope in the middle, as in `warden.user.vendor.key`
    let is_of_warden = |name: &String| name.starts_with("warden.user.") && name.ends_with(".key");
    if let [name, first, second] = names
        && is_of_warden(name)
    {
        return first == "0" && second == "0";
    }
    let mut words: Vec<String> = names.iter().flat_map(|name| split_words(name)).collect();
    let mut has_identifier = false;
    while let Some(word) = words.pop() {
        if IDENTIFIERS.contains(&word.as_str()) {
            has_identifier = true;
        } else if !CONTAINERS.contains(&word.as_str()) {
            return PERSONS.contains(&word.as_str());
        }
    }
    has_identifier
}

/// The words of `current_userId`, in lower case.
fn split_words(name: &str) -> impl Iterator<Item = String> {
    let is_one_word =
        |before: &u8, after: &u8| !(before.is_ascii_lowercase() && after.is_ascii_uppercase());
    name.split(['_', '-', '.', ':'])
        .flat_map(move |part| part.as_bytes().chunk_by(is_one_word))
        .map(|word| String::from_utf8_lossy(word).to_lowercase())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn is_found(path: &str) -> bool {
        let wrap = |inner: String, name: &str| format!(r#"{{"{name}":{inner}}}"#);
        let session = path.rsplit('/').fold("17".to_owned(), wrap);
        let found = find_likely_users(session.as_bytes());
        found
            .iter()
            .any(|user| user.path == path && user.id == "17")
    }

    #[test]
    fn only_paths_of_persons_suggest_a_user() {
        let of_users = "account/id account accountID uid id __id currentUser auth/member/data/pk customer_number \
                        warden.user.vendor.key/0/0";
        for path in of_users.split(' ') {
            assert!(is_found(path), "{path}");
        }
        let of_others = "cart/id cart/0/id visits user/cart_id user/visits _old_input/user_id guest_id data $(x)/user \
                         sessionId";
        for path in of_others.split(' ') {
            assert!(!is_found(path), "{path}");
        }
    }
}
