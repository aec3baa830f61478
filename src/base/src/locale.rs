//! Locale: names a language that pages and emails can have.
//!
//! The words of each are in `sojourn-languages`. Accounts and queued emails store the tag, so a
//! node can read data that names a language which only a newer version has.

use std::fmt;

/// Defines [`Locale`] from rows of `Variant = "tag", "own name", "English name";`.
macro_rules! locales {
    ($($variant:ident = $tag:literal, $own_name:literal, $english_name:literal;)*) => {
        /// A language, in the order of the language switch.
        #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
        pub enum Locale {
            $($variant),*
        }

        impl Locale {
            pub const ALL: &[Self] = &[$(Self::$variant),*];
            /// The tags of [`Locale::ALL`].
            pub const TAGS: &[&str] = &[$($tag),*];

            /// The language tag (BCP 47).
            pub const fn tag(self) -> &'static str {
                Self::TAGS[self as usize]
            }

            /// What its speakers call it.
            pub fn own_name(self) -> &'static str {
                match self {
                    $(Self::$variant => $own_name),*
                }
            }

            pub fn english_name(self) -> &'static str {
                match self {
                    $(Self::$variant => $english_name),*
                }
            }
        }
    };
}

locales! {
    English = "en", "English", "English";
    German = "de", "Deutsch", "German";
    Spanish = "es", "Español", "Spanish";
    French = "fr", "Français", "French";
    Italian = "it", "Italiano", "Italian";
    Dutch = "nl", "Nederlands", "Dutch";
    Polish = "pl", "Polski", "Polish";
    Portuguese = "pt-BR", "Português (Brasil)", "Portuguese (Brazil)";
    Turkish = "tr", "Türkçe", "Turkish";
    Arabic = "ar", "العربية", "Arabic";
    Japanese = "ja", "日本語", "Japanese";
    Chinese = "zh-Hans", "简体中文", "Chinese (Simplified)";
}

impl Locale {
    /// The language with exactly this tag.
    pub fn from_tag(tag: &str) -> Option<Self> {
        Self::ALL.iter().copied().find(|it| it.tag() == tag)
    }

    /// The language for a tag as browsers, apps and other programs write it: German for `de-AT`
    /// and `de_DE`, Brazilian Portuguese for `pt`. There is none for Traditional Chinese.
    pub fn closest_to(tag: &str) -> Option<Self> {
        let mut subtags = tag.trim().split(['-', '_']);
        let language = subtags.next()?;
        let is_same = |own: &str| own.eq_ignore_ascii_case(language);
        let mut all = Self::ALL.iter().copied();
        let found = all.find(|it| it.tag().split('-').next().is_some_and(is_same))?;
        let second = subtags.next().unwrap_or_default();
        let is_traditional = ["Hant", "TW", "HK", "MO"]
            .iter()
            .any(|it| it.eq_ignore_ascii_case(second));
        (found != Self::Chinese || !is_traditional).then_some(found)
    }

    /// The language that an operator or a file means by a tag or a name: `de`, `German`, `Deutsch`.
    pub fn from_tag_or_name(text: &str) -> Option<Self> {
        let text = text.trim().to_lowercase();
        let is_name = |name: &str| {
            let name = name.to_lowercase();
            name == text || name.split(" (").next() == Some(&text)
        };
        let mut all = Self::ALL.iter().copied();
        all.find(|it| is_name(it.own_name()) || is_name(it.english_name()))
            .or_else(|| Self::closest_to(&text))
    }
}

impl fmt::Display for Locale {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.tag())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn tags_and_names_find_their_language() {
        for (text, tag) in [
            ("de-AT", Some("de")),
            ("DE_de", Some("de")),
            ("pt", Some("pt-BR")),
            ("zh-CN", Some("zh-Hans")),
            ("zh-Hans-HK", Some("zh-Hans")),
            ("zh-TW", None),
            ("zh-hant", None),
            (" français ", Some("fr")),
            ("Portuguese", Some("pt-BR")),
            ("den", None),
            ("*", None),
            ("", None),
        ] {
            let found = Locale::from_tag_or_name(text);
            assert_eq!(found.map(Locale::tag), tag, "{text}");
        }
    }
}
