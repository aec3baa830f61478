//! Folding: compares names as people type them without the right keyboard.
//!
//! Case and accents do not matter. An umlaut has two spellings, so `Müller` finds both `Muller` and
//! `Mueller`, and both find `Müller`.

use sojourn_base::limits;
use unicode_normalization::UnicodeNormalization as _;
use unicode_normalization::char::is_combining_mark;

/// A text in lower case and without accents.
#[derive(Debug, Clone)]
pub(crate) struct Spellings {
    /// With `u` for `ü`.
    short: String,
    /// With `ue` for `ü`, if that differs.
    long: Option<String>,
}

impl Spellings {
    pub fn of(text: &str) -> Self {
        if text.is_ascii() {
            let short = text.to_ascii_lowercase();
            return Self { short, long: None };
        }
        let mut short = String::new();
        let mut long = String::new();
        for letter in text.nfkd().flat_map(char::to_lowercase) {
            let (in_short, in_long) = match letter {
                '\u{308}' if short.ends_with(['a', 'o', 'u']) => ("", "e"),
                '\u{30a}' if short.ends_with('a') => ("", "a"),
                _ if is_combining_mark(letter) => ("", ""),
                // these have no decomposition
                'ø' => ("o", "oe"),
                'ß' => ("ss", "ss"),
                'æ' => ("ae", "ae"),
                'œ' => ("oe", "oe"),
                'þ' => ("th", "th"),
                'đ' | 'ð' => ("d", "d"),
                'ł' => ("l", "l"),
                'ı' => ("i", "i"),
                'ς' => ("σ", "σ"),
                '’' => ("'", "'"),
                _ => {
                    short.push(letter);
                    long.push(letter);
                    continue;
                }
            };
            short.push_str(in_short);
            long.push_str(in_long);
        }
        let long = Some(long).filter(|long| *long != short);
        Self { short, long }
    }

    fn iter(&self) -> impl Iterator<Item = &String> {
        std::iter::once(&self.short).chain(&self.long)
    }

    /// All spellings in one text, to search in.
    pub fn into_text(self) -> String {
        match self.long {
            Some(long) => [&self.short, " ", &long].concat(),
            None => self.short,
        }
    }
}

pub(crate) fn fold(text: &str) -> String {
    Spellings::of(text).short
}

pub(super) fn split_words(text: &str) -> impl Iterator<Item = &str> {
    let words = text.split(|it: char| it.is_whitespace() || ",;<>\"".contains(it));
    words.filter(|word| !word.is_empty())
}

/// Two names are the same if they share a key. The order of their words does not matter.
pub(crate) fn name_keys(name: &str) -> Vec<String> {
    let sorted = |spelling: &String| {
        let mut words: Vec<&str> = split_words(spelling).collect();
        words.sort_unstable();
        words.join(" ")
    };
    let mut keys: Vec<String> = Spellings::of(name).iter().map(sorted).collect();
    keys.retain(|key| !key.is_empty());
    keys
}

/// The words of a search. A text matches if it contains each of them.
#[derive(Debug, Clone)]
pub struct SearchWords(Vec<Spellings>);

impl SearchWords {
    pub fn new(text: &str) -> Self {
        let words = split_words(text).take(limits::SEARCH_WORDS_MAX);
        Self(words.map(Spellings::of).collect())
    }

    pub fn are_in(&self, text: &str) -> bool {
        self.are_in_folded(&Spellings::of(text).into_text())
    }

    pub(crate) fn are_in_folded(&self, text: &str) -> bool {
        let is_found = |word: &Spellings| word.iter().any(|it| text.contains(it.as_str()));
        self.0.iter().all(is_found)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn search_ignores_accents_and_order() {
        for (search, name, is_found) in [
            ("Muller", "Anna Müller", true),
            ("MUELLER", "Anna Müller", true),
            ("Mu\u{308}ller, Anna", "Anna Müller", true),
            ("Müller", "Clara Mueller", true),
            ("Müller", "Élodie Muller", true),
            ("lukasz strauss", "Łukasz Strauß", true),
            ("soeren o'neil", "Søren O’Neil", true),
            ("istanbul", "İstanbul", true),
            ("Mueller", "Élodie Muller", false),
            ("Anna Meier", "Anna Müller", false),
        ] {
            assert_eq!(SearchWords::new(search).are_in(name), is_found, "{search}");
        }
    }
}
