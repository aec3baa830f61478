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
const GLANCE_BYTES_MAX: usize = 1 << 10;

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
/// They may stand between a person and an identifier, as in `user/data/id`, or follow a person, as in `acct/no`.
const CONTAINERS: &[&str] = &["0", "attributes", "claims", "data", "info", "no", "nr"];
/// What a visitor has typed is kept under such names.
const INPUTS: &[&str] = &[
    "filter", "filters", "flash", "form", "input", "params", "query",
];

const WARDEN_PREFIX: &str = "warden.user.";

pub(crate) struct LikelyUser {
    pub path: String,
    pub id: String,
}

impl LikelyUser {
    /// Whether Devise keeps one of its kinds of user here.
    pub fn is_of_devise(&self) -> bool {
        self.path.starts_with(WARDEN_PREFIX)
    }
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

/// Whether a glance shows that a session lacks this ID: it is empty, has only Express's cookie, or is JSON without the ID.
pub(crate) fn plainly_lacks_id(session: &[u8], id: &str) -> bool {
    if session.len() > GLANCE_BYTES_MAX {
        return false;
    }
    let cookie = session.strip_prefix(br#"{"cookie":{"#);
    let cookie = cookie.and_then(|rest| rest.strip_suffix(b"}}"));
    let has_only_cookie = cookie.is_some_and(|members| !members.contains(&b'}'));
    // an escape can spell the ID differently
    let is_plain_json = session.starts_with(b"{") && !session.contains(&b'\\');
    let is_json_without_id = is_plain_json && memmem::find(session, id.as_bytes()).is_none();
    session.is_empty() || has_only_cookie || is_json_without_id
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
    let is_of_warden = |name: &String| name.starts_with(WARDEN_PREFIX) && name.ends_with(".key");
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
                        warden.user.vendor.key/0/0 student/id acct/no";
        for path in of_users.split(' ') {
            assert!(is_found(path), "{path}");
        }
        let of_others = "cart/id cart/0/id visits user/cart_id user/visits _old_input/user_id guest_id data $(x)/user \
                         sessionId views no order/no";
        for path in of_others.split(' ') {
            assert!(!is_found(path), "{path}");
        }
    }

    #[test]
    fn glance_skips_no_session_that_has_the_id() {
        for session in ["", r#"{"cookie":{"originalMaxAge":17}}"#, r#"{"uid":18}"#] {
            assert!(plainly_lacks_id(session.as_bytes(), "17"), "{session}");
        }
        for session in [
            r#"{"cookie":{},"student":{"id":17}}"#,
            r#"{"uid":"\u00317"}"#,
            "uid|i:17;",
        ] {
            assert!(!plainly_lacks_id(session.as_bytes(), "17"), "{session}");
        }
    }
}
