//! Texts: finds the texts of pages and emails by their wording, and shows their originals.
//!
//! `settings` saves an edited text like any other table.

use std::collections::{BTreeMap, BTreeSet};

use serde::Serialize;
use sojourn_base::config::Setting;
use sojourn_base::locale::Locale;
use sojourn_identity::settings::SettingsView;
use sojourn_languages::Language;

/// How many texts a search lists.
const FOUND_MAX: usize = 50;

/// The built-in words of one text in one language.
#[derive(Debug, Clone, Serialize)]
pub(super) struct Original {
    tag: &'static str,
    direction: &'static str,
    words: String,
    /// Whether people can choose its language.
    is_offered: bool,
}

impl Original {
    fn new(locale: Locale, words: String, offered: &[Locale]) -> Self {
        Self {
            tag: locale.tag(),
            direction: Language::of(locale).direction(),
            words,
            is_offered: offered.contains(&locale),
        }
    }

    /// Those of one text, by language tag. Empty if no text with this id can be replaced.
    pub fn of_text(id: &str, offered: &[Locale]) -> BTreeMap<&'static str, Self> {
        let originals = Locale::ALL.iter().filter_map(|&locale| {
            let words = Language::of(locale).replaceable_texts().remove(id)?;
            Some((locale.tag(), Self::new(locale, words, offered)))
        });
        originals.collect()
    }
}

/// The texts that a search has found; without a search, the edited ones.
#[derive(Debug, Clone, Serialize)]
pub(super) struct TextList {
    query: String,
    rows: Vec<TextRow>,
    /// Including those that are not listed.
    total: usize,
}

#[derive(Debug, Clone, Serialize)]
struct TextRow {
    id: String,
    language: &'static str,
    original: Original,
    /// Empty if the text is not edited in this language.
    replacement: String,
}

impl TextList {
    /// Searches English, the offered languages and those with edited texts.
    pub fn find(query: &str, settings: &SettingsView, offered: &[Locale]) -> Self {
        let replacements = list_replacements(settings);
        let folded = fold(query);
        let wanted: BTreeSet<&str> = folded.split_whitespace().collect();
        let mut rows = Vec::new();
        for &locale in Locale::ALL {
            let edited = replacements.get(&locale);
            let is_searched = locale == Locale::English || offered.contains(&locale);
            if edited.is_none() && (wanted.is_empty() || !is_searched) {
                continue;
            }
            for (id, words) in Language::of(locale).replaceable_texts() {
                let replacement = edited.and_then(|it| it.get(id.as_str()).copied());
                let is_listed = if wanted.is_empty() {
                    replacement.is_some()
                } else {
                    id == folded.trim()
                        || has_all(&words, &wanted)
                        || replacement.is_some_and(|it| has_all(it, &wanted))
                };
                if is_listed {
                    rows.push(TextRow {
                        replacement: replacement.unwrap_or_default().to_owned(),
                        id,
                        language: locale.english_name(),
                        original: Original::new(locale, words, offered),
                    });
                }
            }
        }
        if wanted.is_empty() {
            rows.sort_by(|one, other| one.id.cmp(&other.id));
            return Self::new("", rows, usize::MAX);
        }
        let mut seen = BTreeSet::new();
        rows.retain(|row| seen.insert(row.id.clone()));
        // the shortest text is the closest match
        rows.sort_by_key(|row| row.original.words.len());
        Self::new(query, rows, FOUND_MAX)
    }

    fn new(query: &str, mut rows: Vec<TextRow>, rows_max: usize) -> Self {
        let total = rows.len();
        rows.truncate(rows_max);
        Self {
            query: query.to_owned(),
            rows,
            total,
        }
    }
}

/// The operator's words, by language and id.
fn list_replacements(settings: &SettingsView) -> BTreeMap<Locale, BTreeMap<&str, &str>> {
    let mut replacements: BTreeMap<Locale, BTreeMap<&str, &str>> = BTreeMap::new();
    for it in &settings.values {
        if it.key.setting() == Setting::Texts
            && let Some(locale) = Locale::from_tag(it.key.field())
            && let Some(words) = it.value.as_str()
            && !words.is_empty()
        {
            let of_language = replacements.entry(locale).or_default();
            of_language.insert(it.key.name(), words);
        }
    }
    replacements
}

fn has_all(text: &str, wanted: &BTreeSet<&str>) -> bool {
    let text = fold(text);
    wanted.iter().all(|word| text.contains(*word))
}

/// Case does not matter, and keyboards have no typographic apostrophe.
fn fold(text: &str) -> String {
    text.to_lowercase().replace('’', "'")
}
