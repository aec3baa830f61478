//! User name: a short name with which a person signs in, and by which services know them.
//!
//! It has no `@`, so it is never an e-mail address. It is ASCII in lower case, so no two names look
//! the same, to people or to services. Operators and admins can give almost any name, because people
//! bring theirs from other programs. People who choose their own follow stricter rules.

use sojourn_base::error::{Error, Result};
use sojourn_base::limits;
use sojourn_base::text::{Text, text};

/// Names to which services give rights, or that would let a stranger pose as the operator.
const RESERVED: [&str; 18] = [
    "abuse",
    "admin",
    "administrator",
    "anonymous",
    "api",
    "git",
    "guest",
    "hostmaster",
    "nobody",
    "operator",
    "owner",
    "postmaster",
    "root",
    "security",
    "superuser",
    "support",
    "system",
    "webmaster",
];

/// How many names [`derive_usernames`] offers with a number.
const NUMBERED_MAX: u32 = 9;

const SIGNS: [char; 3] = ['.', '-', '_'];

/// Trims a user name, makes it lower case and checks it. It may be empty.
///
/// # Errors
/// `Invalid` for `username`.
pub fn normalize_username(text: &str) -> Result<String> {
    let name = text.trim().to_ascii_lowercase();
    let is_allowed = |c: char| c.is_ascii_alphanumeric() || SIGNS.contains(&c);
    if !name.chars().all(is_allowed) {
        return Err(invalid(text!("refusal-username-characters")));
    }
    // in paths and command lines, these mean something else
    if name.starts_with(['.', '-']) {
        return Err(invalid(text!("refusal-username-first-sign")));
    }
    check_length(&name, limits::USERNAME_CHARS_MAX)?;
    Ok(name)
}

/// Like [`normalize_username`], for a name that people choose themselves.
///
/// # Errors
/// `Invalid` for `username`.
pub fn normalize_chosen_username(text: &str) -> Result<String> {
    let name = normalize_username(text)?;
    check_length(&name, limits::CHOSEN_USERNAME_CHARS_MAX)?;
    // a number may be the id of an imported account
    if name.starts_with(|c: char| !c.is_ascii_alphabetic()) {
        return Err(invalid(text!("refusal-username-first-letter")));
    }
    // Gitea and GitLab refuse such names
    if !name.is_empty() && name.split(SIGNS).any(str::is_empty) {
        return Err(invalid(text!("refusal-username-signs")));
    }
    if RESERVED.contains(&name.as_str()) {
        return Err(username_taken_error());
    }
    Ok(name)
}

/// Whether someone might get this id as a user name. A UUID is too long for people to choose, and
/// no operator gives one by accident.
pub fn could_be_username(id: &str) -> bool {
    normalize_username(id).is_ok() && uuid::Uuid::try_parse(id).is_err()
}

/// User names for a normalised address, the best first: `ada.stout`, `ada.stout.example`,
/// `ada.stout2`, and further numbers.
pub fn derive_usernames(email: &str) -> Vec<String> {
    let (local, domain) = email.split_once('@').unwrap_or((email, ""));
    let name = simplify(local);
    if name.is_empty() {
        return Vec::new();
    }
    let site = simplify(domain.split('.').next().unwrap_or_default());
    let mut names = vec![name.clone(), format!("{name}.{site}")];
    names.extend((2..=NUMBERED_MAX).map(|number| format!("{name}{number}")));
    names.retain(|name| {
        name.len() <= limits::USERNAME_CHARS_MAX && !RESERVED.contains(&name.as_str())
    });
    names
}

/// The letters and digits of a part of an address, with single signs between them.
fn simplify(text: &str) -> String {
    let mut name = String::new();
    for c in text.chars().filter(|c| *c != '\'') {
        if c.is_ascii_alphanumeric() {
            name.push(c);
        } else if name.ends_with(|last: char| last.is_ascii_alphanumeric()) {
            name.push(if SIGNS.contains(&c) { c } else { '.' });
        }
    }
    name.trim_end_matches(SIGNS).to_owned()
}

pub fn username_taken_error() -> Error {
    invalid(text!("refusal-username-taken"))
}

fn check_length(name: &str, max: usize) -> Result<()> {
    if name.len() > max {
        return Err(invalid(text!("refusal-username-too-long", count = max)));
    }
    Ok(())
}

fn invalid(message: Text) -> Error {
    Error::Invalid {
        field: "username",
        message,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn operators_give_names_that_people_cannot_choose() {
        for name in [
            "admin",
            "4711",
            "_ada",
            "ada..stout",
            "ada.",
            &"a".repeat(21),
        ] {
            assert_eq!(normalize_username(name).expect(name), name);
            assert!(normalize_chosen_username(name).is_err(), "{name}");
        }
        assert_eq!(
            normalize_chosen_username(" Ada.Stout-2 ").expect("normalize the name"),
            "ada.stout-2"
        );
    }

    #[test]
    fn names_that_could_mislead_are_refused() {
        // the Kelvin sign would become a k in lower case
        for name in [
            "ada@example.com",
            "ada stout",
            "jürgen",
            "\u{212a}ai",
            "..",
            "-rf",
            "a/b",
            &"a".repeat(65),
        ] {
            assert!(normalize_username(name).is_err(), "{name}");
        }
    }

    #[test]
    fn derived_names_are_valid_and_never_reserved() {
        for (email, expected) in [
            (
                "ada.stout@example.com",
                ["ada.stout", "ada.stout.example", "ada.stout2"],
            ),
            (
                "_o'brien+-x-@my-site.org",
                ["obrien.x", "obrien.x.my-site", "obrien.x2"],
            ),
            ("admin@example.com", ["admin.example", "admin2", "admin3"]),
        ] {
            assert_eq!(derive_usernames(email)[..3], expected);
        }
        assert!(derive_usernames("+@example.com").is_empty());
    }
}
