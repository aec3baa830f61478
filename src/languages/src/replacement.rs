//! Replacement: an operator's own words for a text.
//!
//! They have the syntax of the files in `templates/texts`, and the `outline` of the original. They
//! stay text: they can contain no tags but the original's, and pages escape their `&` and `"`.

use std::borrow::Cow;
use std::collections::BTreeMap;

use fluent_bundle::FluentResource;
use fluent_syntax::ast::{Entry, Message};
use sojourn_base::config::ReplacedText;
use sojourn_base::limits;
use sojourn_base::locale::Locale;

use super::language::{Bundle, Language};
use super::outline::Outline;

/// Fluent's parser calls itself for each opening brace and parenthesis.
const BRACKETS_MAX: usize = 48;

/// Where the words of a text go.
#[derive(Debug, Clone, Copy)]
pub(super) enum Output {
    /// Into a page, as they are.
    Html,
    /// Into plain text, or to a template that escapes them.
    Plain,
}

/// The replaced texts of one language.
pub(super) struct Replacements {
    plain: Bundle,
    html: Bundle,
}

impl Replacements {
    /// `None` if no valid text is in this language.
    pub fn new(locale: Locale, texts: &[ReplacedText]) -> Option<Self> {
        let valid = texts
            .iter()
            .filter(|it| it.locale == locale && check(&it.id, &it.words).is_ok());
        let source: String = valid.map(|it| to_message(&it.id, &it.words)).collect();
        if source.is_empty() {
            return None;
        }
        let parse = || FluentResource::try_new(source.clone()).ok();
        let language = Language::of(locale);
        Some(Self {
            plain: language.new_bundle(parse()?, None),
            html: language.new_bundle(parse()?, Some(escape)),
        })
    }

    pub fn bundle(&self, output: Output) -> &Bundle {
        match output {
            Output::Html => &self.html,
            Output::Plain => &self.plain,
        }
    }
}

/// [`check`] has made sure that each `<` and `>` belongs to a tag of the original.
fn escape(words: &str) -> Cow<'_, str> {
    words.replace('&', "&amp;").replace('"', "&quot;").into()
}

/// The words as a message of a Fluent file. All lines are indented, so none can begin another one.
fn to_message(id: &str, words: &str) -> String {
    let lines: Vec<&str> = words.trim().lines().collect();
    format!("{id} = {}\n", lines.join("\n "))
}

/// The script and other texts depend on the form of dates and durations.
fn is_fixed(id: &str) -> bool {
    id.starts_with("time-")
}

impl Language {
    /// The built-in texts that an operator can replace, by id, in the syntax of a replacement.
    pub fn replaceable_texts(&self) -> BTreeMap<String, String> {
        let mut texts: Vec<(String, String)> = Vec::new();
        for line in self.source().lines().filter(|line| !line.is_empty()) {
            let is_continued = line.starts_with([' ', '}']);
            if is_continued && let Some((_, words)) = texts.last_mut() {
                words.push('\n');
                words.push_str(line);
            } else if let Some((id, words)) = line.split_once('=') {
                texts.push((id.trim().to_owned(), words.trim().to_owned()));
            }
        }
        texts.into_iter().filter(|(id, _)| !is_fixed(id)).collect()
    }
}

fn find_original(id: &str) -> Result<Outline<'static>, String> {
    if is_fixed(id) {
        return Err("dates and durations cannot be replaced".into());
    }
    let hint = "use the id of a text in templates/texts/en.ftl, such as signin-title";
    Outline::of_original(id).ok_or_else(|| hint.into())
}

/// Checks that the text with this id can be replaced. The error is a hint.
pub(super) fn check_id(id: &str) -> Result<(), String> {
    find_original(id).map(|_| ())
}

/// Checks an operator's words. The error follows the name of the setting.
pub(super) fn check(id: &str, words: &str) -> Result<(), String> {
    let original = find_original(id)?;
    let chars_max = limits::REPLACED_TEXT_CHARS_MAX;
    if words.chars().count() > chars_max {
        return Err(format!("has more than {chars_max} characters"));
    }
    if words.matches(['{', '(']).count() > BRACKETS_MAX {
        return Err("has too many brackets".into());
    }
    let invalid = || "is not valid Fluent syntax".to_owned();
    let resource = FluentResource::try_new(to_message(id, words)).map_err(|_| invalid())?;
    let entries: Vec<_> = resource.entries().collect();
    let outline = match entries[..] {
        [
            Entry::Message(Message {
                value: Some(pattern),
                attributes,
                ..
            }),
        ] if attributes.is_empty() => Outline::of(pattern)?,
        _ => return Err(invalid()),
    };
    if outline.has_reference {
        return Err("refers to another text".into());
    }
    outline.check_against(&original)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn originals_are_valid_replacements() {
        for locale in Locale::ALL {
            let texts = Language::of(*locale).replaceable_texts();
            assert!(texts["signin-no-match"].ends_with("\n}"), "{locale}");
            for (id, words) in texts {
                assert_eq!(check(&id, &words), Ok(()), "{locale}: {id}");
            }
        }
    }
}
