//! Languages: the texts of all pages and emails, and the choice of the reader's language.
//!
//! Each `language` is one file of [Project Fluent](https://projectfluent.org) in `templates/texts`.
//! It also has the plural forms and the order of dates. The binary contains the files compressed,
//! and a node parses one when its first reader arrives. [`Languages`] are those that the operator
//! offers, with the operator's own texts (`replacement`). `outline` compares a replacement or a
//! translation with its English original.
//!
//! | who | names a text with | gets |
//! |---|---|---|
//! | a template | `t("id", name=value)` | markup; see [`template_functions`] |
//! | Rust code | [`text!("id", name = value)`](sojourn_base::text::text) | a [`Text`], which a template reads as a string |
//!
//! The reader's language applies only within [`Languages::speak`], which renders one page or email.
//! Everywhere else a text is English, so the JSON API, the command line and the log need no care.
//!
//! In a right-to-left language, `direction` isolates each value within a text, so that an email
//! address or a host name keeps its order. Translations need no markup for that.

mod direction;
mod language;
mod offered;
mod outline;
mod pseudo;
mod replacement;
mod spoken;
pub mod template_functions;

pub use language::Language;
pub use offered::Languages;
use sojourn_base::text::{self, Text, Translator};

/// Gives words to every [`Text`] of this process, and lets the settings check replaced texts.
pub fn install() {
    text::install_translator(Translator {
        translate: spoken::translate,
        check_id: replacement::check_id,
        check_replacement: replacement::check,
    });
}

/// The English words of a text, also in a test that has started no node.
pub fn english(text: &Text) -> String {
    Language::english().speak(|| text.to_string())
}

#[cfg(test)]
mod tests;
