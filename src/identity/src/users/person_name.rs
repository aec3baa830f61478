//! Person name: validates the names that users enter. They are shown to the user and to admins, and
//! sent to apps in a header.
//!
//! Any script is allowed; names are trimmed, bounded, and free of characters that could break or
//! reorder a line.

use sojourn_base::error::{Error, Result};
use sojourn_base::limits;
use sojourn_base::text::text;
use sojourn_store::state::Profile;

/// Trims and checks `text`, which may be empty. `field` is named in the error.
///
/// # Errors
/// `Invalid` if the name has more than 100 code points or contains a control character.
pub fn normalize(field: &'static str, text: &str) -> Result<String> {
    let name = text.trim();
    if name.chars().nth(limits::NAME_CHARS_MAX).is_some() {
        return Err(Error::Invalid {
            field,
            message: text!("refusal-name-too-long", count = limits::NAME_CHARS_MAX),
        });
    }
    if !is_one_line(name) {
        return Err(Error::Invalid {
            field,
            message: text!("refusal-name-control"),
        });
    }
    Ok(name.to_owned())
}

/// Whether a full name is in a script that puts the family name first, such as 山田 太郎.
///
/// Such a name is stored whole, as the first name. People also type it with the given name first,
/// so a split could make [`Profile::full_name`] reverse it.
pub fn is_in_family_first_script(full_name: &str) -> bool {
    let mut words = full_name.split_whitespace();
    let first = words.next().unwrap_or_default();
    words.any(|other| is_reordered(first, other) || is_reordered(other, first))
}

fn is_reordered(first_name: &str, last_name: &str) -> bool {
    let profile = Profile::with_names(first_name, last_name);
    profile.full_name() != profile.name_for_apps()
}

/// Whether a text is free of characters that could break or reorder a line.
pub fn is_one_line(text: &str) -> bool {
    !text.chars().any(|c| c.is_control() || is_format(c))
}

/// Line separators and characters that change the text direction. Joiners are allowed, because some
/// scripts need them.
fn is_format(c: char) -> bool {
    matches!(c, '\u{2028}' | '\u{2029}' | '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}')
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_of_any_script_are_trimmed() {
        assert_eq!(
            normalize("first_name", " Ada ").expect("normalize the name"),
            "Ada"
        );
        assert_eq!(normalize("first_name", "").expect("normalize the name"), "");
        assert_eq!(
            normalize("last_name", "O'Brien-Ñandú 李").expect("normalize the name"),
            "O'Brien-Ñandú 李"
        );
        assert!(normalize("last_name", &"李".repeat(100)).is_ok());
    }

    #[test]
    fn long_names_and_control_characters_are_refused() {
        for bad in [
            &*"x".repeat(101),
            "a\0b",
            "a\r\nb",
            "a\u{1b}[31m",
            "a\u{202e}b",
            "a\u{2028}b",
        ] {
            let error = normalize("last_name", bad).expect_err("normalize the name");
            assert!(
                matches!(
                    error,
                    Error::Invalid {
                        field: "last_name",
                        ..
                    }
                ),
                "{error:?}"
            );
        }
    }
}
