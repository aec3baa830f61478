//! Spoken: the language in which this thread renders a page or an email right now.

use std::cell::RefCell;
use std::mem::DropGuard;
use std::sync::Arc;

use fluent_bundle::{FluentArgs, FluentValue};
use sojourn_base::error::{Error, Result};
use sojourn_base::text::{Argument, NamedText};

use super::language::{Bundle, Language, SPOKEN};
use super::replacement::{Output, Replacements};

thread_local! {
    /// The operator's texts in the language [`SPOKEN`].
    static REPLACEMENTS: RefCell<Option<Arc<Replacements>>> = const { RefCell::new(None) };
}

impl Language {
    /// Runs `render` with the built-in texts of this language.
    pub fn speak<T>(&'static self, render: impl FnOnce() -> T) -> T {
        speak(self, None, render)
    }
}

pub(super) fn speak<T>(
    language: &'static Language,
    replacements: Option<Arc<Replacements>>,
    render: impl FnOnce() -> T,
) -> T {
    super::install();
    let previous = (SPOKEN.replace(language), REPLACEMENTS.replace(replacements));
    // also after a panic, which the server survives
    let _restore = DropGuard::new(previous, |(language, replacements)| {
        SPOKEN.set(language);
        REPLACEMENTS.set(replacements);
    });
    render()
}

/// A text that cannot be written shows its id: that tells more than a failed request.
pub(super) fn translate(NamedText { id, arguments }: &NamedText) -> String {
    let values = arguments.iter().map(|(name, argument)| match argument {
        Argument::Number(number) => (*name, FluentValue::from(number)),
        Argument::Text(text) => (*name, FluentValue::from(text.to_string())),
    });
    format(id, &values.collect(), Output::Plain).unwrap_or_else(|error| {
        tracing::error!(%error, "cannot write a text");
        (*id).to_owned()
    })
}

/// The words of a text: the operator's, or else the built-in ones, or else the English ones.
///
/// # Errors
/// `Internal` if the id is unknown, or an argument is missing.
pub(super) fn format(id: &str, arguments: &FluentArgs<'_>, output: Output) -> Result<String> {
    let replaced = REPLACEMENTS.with_borrow(|replacements| {
        format_in(replacements.as_ref()?.bundle(output), id, arguments)?.ok()
    });
    replaced
        .map(Ok)
        .or_else(|| format_in(SPOKEN.get().bundle(), id, arguments))
        .or_else(|| format_in(Language::english().bundle(), id, arguments))
        .unwrap_or_else(|| Err(Error::internal("unknown text", id)))
}

/// `None` if the bundle lacks the text.
fn format_in(bundle: &Bundle, id: &str, arguments: &FluentArgs<'_>) -> Option<Result<String>> {
    let pattern = bundle.get_message(id)?.value()?;
    let mut words = String::new();
    let mut errors = Vec::new();
    // `format_pattern` would pass the whole text to `format_value`
    let written = bundle.write_pattern(&mut words, pattern, Some(arguments), &mut errors);
    written.ok()?;
    Some(match errors.first() {
        None => Ok(words),
        Some(error) => Err(Error::internal(id, error)),
    })
}
