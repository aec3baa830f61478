//! Offered: the languages that the operator offers, and which of them a reader gets.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;

use sojourn_base::config::LanguageConfig;
use sojourn_base::limits;
use sojourn_base::locale::Locale;

use super::language::Language;
use super::replacement::Replacements;
use super::spoken;

/// The languages of a cluster, with the texts that its operator has replaced.
#[derive(Clone)]
pub struct Languages {
    default: Locale,
    offered: Vec<Locale>,
    replacements: BTreeMap<Locale, Arc<Replacements>>,
}

impl Languages {
    pub fn new(config: &LanguageConfig) -> Self {
        let replacements = config.offered.iter().filter_map(|locale| {
            let replacements = Replacements::new(*locale, &config.replaced)?;
            Some((*locale, Arc::new(replacements)))
        });
        Self {
            default: config.default,
            offered: config.offered.clone(),
            replacements: replacements.collect(),
        }
    }

    /// The language of readers who name none that is offered.
    pub fn default_language(&self) -> &'static Language {
        Language::of(self.default)
    }

    pub fn offered(&self) -> &[Locale] {
        &self.offered
    }

    /// Whether there is more than one language.
    pub fn has_choice(&self) -> bool {
        self.offered.len() > 1
    }

    /// The offered language that is closest to a tag. It is never a pseudo-language.
    pub fn find(&self, tag: &str) -> Option<&'static Language> {
        let locale = Locale::closest_to(tag).filter(|it| self.offered.contains(it));
        locale.map(Language::of)
    }

    /// The first offered language in an app's `ui_locales` (OpenID Connect Core, 3.1.2.1).
    pub fn find_first(&self, ui_locales: &str) -> Option<&'static Language> {
        let tags = ui_locales.split(' ').take(limits::ACCEPTED_LANGUAGES_MAX);
        without_implied_chinese(tags).find_map(|tag| self.find(tag))
    }

    /// The language that an `Accept-Language` header prefers (RFC 9110, section 12.5.4). Only this
    /// header can name a pseudo-language.
    pub fn negotiate(&self, header: &str) -> Option<&'static Language> {
        let entries = header.split(',').take(limits::ACCEPTED_LANGUAGES_MAX);
        let mut ranges: Vec<(&str, f32)> = entries.filter_map(parse_weighted_range).collect();
        ranges.sort_by(|(_, one), (_, other)| other.total_cmp(one));
        without_implied_chinese(ranges.into_iter().map(|(range, _)| range))
            .find_map(|range| Language::find_pseudo(range).or_else(|| self.find(range)))
    }

    /// Runs `render` with all texts in this language, including the operator's.
    pub fn speak<T>(&self, language: &'static Language, render: impl FnOnce() -> T) -> T {
        let replacements = language.locale.and_then(|it| self.replacements.get(&it));
        spoken::speak(language, replacements.cloned(), render)
    }
}

/// An entry of `Accept-Language` with its weight; `None` if the reader does not accept it.
fn parse_weighted_range(entry: &str) -> Option<(&str, f32)> {
    let (range, weight) = entry.split_once(';').unwrap_or((entry, "q=1"));
    let weight = weight.trim().trim_start_matches(['q', 'Q', '=']);
    let weight: f32 = weight.parse().ok()?;
    (weight > 0.0).then_some((range.trim(), weight))
}

/// Leaves out a bare `zh` after Traditional Chinese. Browsers add it to `zh-TW` by themselves, so it
/// does not ask for Simplified Chinese.
fn without_implied_chinese<'t>(
    tags: impl Iterator<Item = &'t str>,
) -> impl Iterator<Item = &'t str> {
    let is_chinese = |tag: &str| tag.eq_ignore_ascii_case("zh");
    let mut has_traditional = false;
    tags.filter(move |tag| {
        let language = tag.split(['-', '_']).next().unwrap_or_default();
        has_traditional |= is_chinese(language) && Locale::closest_to(tag).is_none();
        !(has_traditional && is_chinese(tag))
    })
}

impl Default for Languages {
    fn default() -> Self {
        Self::new(&LanguageConfig::default())
    }
}

impl fmt::Debug for Languages {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.offered.fmt(f)
    }
}
