//! Language tag: reads the language that an operator or an admin has entered for an account.

use sojourn_base::error::{Error, Result};
use sojourn_base::locale::Locale;
use sojourn_store::state::LanguageEdit;

/// The language that an operator or an admin has entered, by its tag or its name; `None` for an
/// empty text.
///
/// # Errors
/// `Invalid` if there is no such language.
pub fn parse_language(text: &str) -> Result<Option<Locale>> {
    match Locale::from_tag_or_name(text) {
        None if !text.trim().is_empty() => Err(Error::Invalid {
            field: "language",
            message: format!("the language must be one of {}", Locale::TAGS.join(", ")).into(),
        }),
        locale => Ok(locale),
    }
}

/// An operator's or an admin's edit with the tag in its stored spelling. They cannot choose for the
/// user.
pub(super) fn normalize_language(edit: &LanguageEdit) -> Result<LanguageEdit> {
    parse_language(edit.tag()).map(set_language)
}

pub(super) fn set_language(locale: Option<Locale>) -> LanguageEdit {
    LanguageEdit::Set(locale.map_or("", Locale::tag).to_owned())
}
