//! Languages: which ones pages and emails can have, and the texts that the operator has replaced.
//!
//! Each replaced text has a table `[texts.ID]`, with a key for each language. The translator checks
//! it, because only that knows the original.

use crate::config::kind::Collection;
use crate::config::load::read::SettingsReader;
use crate::config::load::table_reader::TableReader;
use crate::config::schema::Setting;
use crate::config::value_key::ValueKey;
use crate::locale::Locale;
use crate::text;

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LanguageConfig {
    pub default: Locale,
    /// In the order of [`Locale::ALL`]. It contains the default.
    pub offered: Vec<Locale>,
    pub replaced: Vec<ReplacedText>,
}

/// The operator's words for one text in one language, in the syntax of Fluent.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ReplacedText {
    pub id: String,
    pub locale: Locale,
    pub words: String,
}

impl Default for LanguageConfig {
    fn default() -> Self {
        Self {
            default: Locale::English,
            offered: Locale::ALL.to_vec(),
            replaced: Vec::new(),
        }
    }
}

pub(crate) fn read_languages(read: &mut SettingsReader<'_>) -> LanguageConfig {
    let default = read.parsed(Setting::LanguagesDefault, parse_tag);
    let listed = read.list(Setting::LanguagesOffered, parse_tag);
    if !listed.is_empty() && !listed.contains(&default) {
        let why = format!("lacks the default language, \"{default}\"");
        let hint = "add it to the list, or set languages.default to a language in the list";
        read.refuse(&ValueKey::Setting(Setting::LanguagesOffered), &why, hint);
    }
    let is_offered = |it: &Locale| listed.is_empty() || listed.contains(it) || *it == default;
    let replaced = read.tables(Collection::Texts, read_replaced_texts);
    LanguageConfig {
        default,
        offered: Locale::ALL.iter().copied().filter(is_offered).collect(),
        replaced: replaced.into_iter().flatten().collect(),
    }
}

fn parse_tag(tag: &str) -> Result<Locale, String> {
    Locale::from_tag(tag).ok_or_else(|| match Locale::from_tag_or_name(tag) {
        Some(similar) => format!("did you mean \"{similar}\"?"),
        None => format!("the languages are {}", Locale::TAGS.join(", ")),
    })
}

/// The valid texts of one table.
fn read_replaced_texts(table: &mut TableReader<'_, '_>) -> Vec<ReplacedText> {
    let translator = text::translator();
    if let Some(Err(hint)) = translator.map(|it| (it.check_id)(table.name)) {
        table.refuse_name(hint);
        return Vec::new();
    }
    let mut replaced = Vec::new();
    for member in Collection::Texts.members() {
        let words = table.text(member);
        let Some(locale) = Locale::from_tag(member.name()).filter(|_| !words.is_empty()) else {
            continue;
        };
        match translator.map(|it| (it.check_replacement)(table.name, &words)) {
            Some(Err(why)) => {
                let hint = "start from the original in templates/texts, and change only its words";
                table.refuse(member, &why, hint);
            }
            Some(Ok(())) | None => replaced.push(ReplacedText {
                id: table.name.to_owned(),
                locale,
                words,
            }),
        }
    }
    replaced
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::config::schema::Member;

    #[test]
    fn texts_have_a_key_for_each_language() {
        let keys: Vec<&str> = Collection::Texts.members().map(Member::name).collect();
        assert_eq!(keys, Locale::TAGS);
    }
}
