//! Language: the built-in texts of one language, and how it writes the values within them.

use std::borrow::Cow;
use std::cell::Cell;
use std::io::Read as _;
use std::sync::OnceLock;

use flate2::bufread::DeflateDecoder;
use fluent_bundle::concurrent::FluentBundle;
use fluent_bundle::{FluentResource, FluentValue};
use sojourn_base::locale::Locale;

use super::{direction, pseudo};

/// The file `templates/texts/TAG.ftl`, as `build.rs` has compressed it.
macro_rules! texts {
    ($tag:literal) => {
        include_bytes!(concat!(env!("OUT_DIR"), "/", $tag, ".deflate"))
    };
}

const ENGLISH_TEXTS: &[u8] = texts!("en");

/// All languages, in the order of [`Locale::ALL`].
///
/// English does not group digits, because the JSON API and the command line show its texts.
static LANGUAGES: [Language; Locale::ALL.len()] = [
    Language::new(Locale::English, ENGLISH_TEXTS, ""),
    Language::new(Locale::German, texts!("de"), "."),
    Language::new(Locale::Spanish, texts!("es"), "."),
    Language::new(Locale::French, texts!("fr"), "\u{202f}"),
    Language::new(Locale::Italian, texts!("it"), "."),
    Language::new(Locale::Dutch, texts!("nl"), "."),
    Language::new(Locale::Polish, texts!("pl"), "\u{a0}"),
    Language::new(Locale::Portuguese, texts!("pt-BR"), "."),
    Language::new(Locale::Turkish, texts!("tr"), "."),
    Language::new(Locale::Arabic, texts!("ar"), ",").right_to_left(),
    Language::new(Locale::Japanese, texts!("ja"), ",").family_name_first(),
    Language::new(Locale::Chinese, texts!("zh-Hans"), ",").family_name_first(),
];

static PSEUDO_LANGUAGES: [Language; 2] = [
    Language::pseudo("en-XA", pseudo::lengthen),
    Language::pseudo("ar-XB", pseudo::write_right_to_left).right_to_left(),
];

thread_local! {
    /// The language in which this thread renders right now. `spoken` sets it.
    pub(super) static SPOKEN: Cell<&'static Language> = Cell::new(Language::english());
}

/// Shorter numbers are written without a separator in every language. So are years.
const GROUPED_DIGITS_MIN: usize = 5;

pub(super) type Bundle = FluentBundle<FluentResource>;

/// Changes the words of a text, but not its arguments.
pub(super) type Transform = fn(&str) -> Cow<'_, str>;

/// A language that pages and emails can have.
pub struct Language {
    /// For the attribute `lang` (BCP 47).
    pub tag: &'static str,
    /// `None` for a pseudo-language, which nobody can choose or store.
    pub locale: Option<Locale>,
    is_right_to_left: bool,
    /// Whether forms ask for the family name before the given name.
    pub(super) has_family_name_first: bool,
    /// Stands between groups of three digits.
    digit_separator: &'static str,
    compressed: &'static [u8],
    transform: Option<Transform>,
    /// Parsed when the first reader needs it.
    bundle: OnceLock<Bundle>,
}

impl Language {
    const fn new(locale: Locale, compressed: &'static [u8], digit_separator: &'static str) -> Self {
        Self {
            tag: locale.tag(),
            locale: Some(locale),
            is_right_to_left: false,
            has_family_name_first: false,
            digit_separator,
            compressed,
            transform: None,
            bundle: OnceLock::new(),
        }
    }

    const fn pseudo(tag: &'static str, transform: Transform) -> Self {
        let mut language = Self::new(Locale::English, ENGLISH_TEXTS, "");
        language.tag = tag;
        language.locale = None;
        language.transform = Some(transform);
        language
    }

    const fn right_to_left(mut self) -> Self {
        self.is_right_to_left = true;
        self
    }

    const fn family_name_first(mut self) -> Self {
        self.has_family_name_first = true;
        self
    }

    pub fn of(locale: Locale) -> &'static Self {
        &LANGUAGES[locale as usize]
    }

    /// The language of the admin console, the JSON API and the command line.
    pub fn english() -> &'static Self {
        Self::of(Locale::English)
    }

    /// The pseudo-language with this tag.
    pub(super) fn find_pseudo(tag: &str) -> Option<&'static Self> {
        let mut all = PSEUDO_LANGUAGES.iter();
        all.find(|it| it.tag.eq_ignore_ascii_case(tag))
    }

    /// For the attribute `dir`.
    pub fn direction(&self) -> &'static str {
        if self.is_right_to_left { "rtl" } else { "ltr" }
    }

    /// Completes a page, or the HTML part of an email, that was rendered in this language.
    pub fn finish_html(&self, html: String) -> String {
        if self.is_right_to_left {
            direction::replace_marks_with_tags(&html)
        } else {
            html
        }
    }

    /// How this language writes a value within a text; `None` if it is written as it is.
    fn format_value(&self, value: &FluentValue<'_>) -> Option<String> {
        match value {
            FluentValue::String(text) if self.is_right_to_left => direction::isolate(text),
            FluentValue::Number(number) => self.group_digits(&number.as_string()),
            _ => None,
        }
    }

    fn group_digits(&self, number: &str) -> Option<String> {
        if number.len() < GROUPED_DIGITS_MIN || !number.bytes().all(|b| b.is_ascii_digit()) {
            return None;
        }
        let mut grouped = String::new();
        for (position, digit) in number.char_indices() {
            if position > 0 && (number.len() - position).is_multiple_of(3) {
                grouped.push_str(self.digit_separator);
            }
            grouped.push(digit);
        }
        Some(grouped)
    }

    pub(super) fn bundle(&self) -> &Bundle {
        self.bundle
            .get_or_init(|| self.new_bundle(self.parse(), self.transform))
    }

    /// Its file, without the comments.
    pub(super) fn source(&self) -> String {
        let mut source = String::new();
        DeflateDecoder::new(self.compressed)
            .read_to_string(&mut source)
            .expect("decompress the texts of a language");
        source.shrink_to_fit();
        source
    }

    /// The built-in texts. A test parses those of every language.
    pub(super) fn parse(&self) -> FluentResource {
        FluentResource::try_new(self.source())
            .map_err(|(_, errors)| errors)
            .expect("parse the texts of a language")
    }

    /// A bundle with these texts and the plural rules of this language.
    pub(super) fn new_bundle(&self, texts: FluentResource, transform: Option<Transform>) -> Bundle {
        // pseudo-languages count like English
        let tag = self.locale.unwrap_or(Locale::English).tag();
        let locale = tag.parse().expect("parse the tag of a language");
        let mut bundle = FluentBundle::new_concurrent(vec![locale]);
        // Fluent would also isolate the hour and the minute of a time, which would swap them
        bundle.set_use_isolating(false);
        bundle.set_transform(transform);
        bundle.set_formatter(Some(|value, _| format_value(value)));
        bundle.add_resource_overriding(texts);
        bundle
    }
}

/// Fluent calls this for each value that it writes.
pub(super) fn format_value(value: &FluentValue<'_>) -> Option<String> {
    SPOKEN.get().format_value(value)
}
