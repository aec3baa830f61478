//! Outline: the placeholders, links and variants of a text, without its words.
//!
//! A replacement or a translation must have the outline of the English original. Otherwise it could
//! drop a code or the host name that people should check, or add markup to a page.

use std::collections::{BTreeMap, BTreeSet};

use fluent_syntax::ast::{
    Expression, InlineExpression, Pattern, PatternElement, Variant, VariantKey,
};

use super::language::Language;

/// Tags that only mark words. Every other tag is a link.
const MARKUP_TAGS: [&str; 4] = ["strong", "em", "code", "bdi"];
/// Placeholders that a text may leave out.
const OPTIONAL_PLACEHOLDERS: [&str; 2] = ["name", "count"];
/// Placeholders whose variants differ between languages. Those of all others are words such as
/// `[true]`, which the code chooses.
const NUMBERS: [&str; 5] = ["count", "month", "digits", "seconds", "all"];
/// The plural categories of CLDR.
const PLURAL_FORMS: [&str; 6] = ["zero", "one", "two", "few", "many", "other"];
/// Each selection multiplies the readings of a text.
const READINGS_MAX: usize = 64;

/// All the ways in which a text can be read.
pub(super) struct Outline<'a> {
    pub readings: Vec<Reading<'a>>,
    /// Whether it includes another text, as a date includes the name of its month.
    pub has_reference: bool,
}

/// A text after one variant of each selection was chosen.
#[derive(Clone, Default)]
pub(super) struct Reading<'a> {
    /// The key of the chosen variant, by the placeholder that selects it.
    pub choices: BTreeMap<&'a str, &'a str>,
    /// The placeholders that it shows.
    pub placeholders: BTreeSet<&'a str>,
    /// Its words and tags, with `_` for each placeholder.
    words: String,
}

impl<'a> Outline<'a> {
    /// The outline of a built-in English text.
    pub fn of_original(id: &str) -> Option<Outline<'static>> {
        let pattern = Language::english().bundle().get_message(id)?.value()?;
        Outline::of(pattern).ok()
    }

    /// # Errors
    /// Says what is wrong, after the name of the text: it uses more of Fluent than our texts may.
    pub fn of(pattern: &'a Pattern<&'a str>) -> Result<Self, String> {
        let mut outline = Self {
            readings: vec![Reading::default()],
            has_reference: false,
        };
        outline.add_pattern(pattern)?;
        Ok(outline)
    }

    fn add_pattern(&mut self, pattern: &'a Pattern<&'a str>) -> Result<(), String> {
        for element in &pattern.elements {
            match element {
                PatternElement::TextElement { value } => self.add_words(value),
                PatternElement::Placeable { expression } => self.add_expression(expression)?,
            }
        }
        Ok(())
    }

    fn add_words(&mut self, words: &str) {
        for reading in &mut self.readings {
            reading.words.push_str(words);
        }
    }

    fn add_expression(&mut self, expression: &'a Expression<&'a str>) -> Result<(), String> {
        let placeholder = match expression {
            Expression::Inline(InlineExpression::VariableReference { id }) => id.name,
            Expression::Inline(InlineExpression::MessageReference {
                id,
                attribute: None,
            }) if id.name.starts_with("time-month") => {
                self.has_reference = true;
                "month"
            }
            Expression::Select {
                selector: InlineExpression::VariableReference { id },
                variants,
            } => return self.add_selection(id.name, variants),
            Expression::Inline(_) | Expression::Select { .. } => {
                return Err("has braces without a placeholder such as { $name }".into());
            }
        };
        self.add_words("_");
        for reading in &mut self.readings {
            reading.placeholders.insert(placeholder);
        }
        Ok(())
    }

    fn add_selection(
        &mut self,
        selector: &'a str,
        variants: &'a [Variant<&'a str>],
    ) -> Result<(), String> {
        let before = std::mem::take(&mut self.readings);
        for variant in variants {
            let (VariantKey::Identifier { name: key } | VariantKey::NumberLiteral { value: key }) =
                variant.key;
            let mut branch = Self {
                readings: before.clone(),
                has_reference: false,
            };
            for reading in &mut branch.readings {
                reading.choices.insert(selector, key);
            }
            branch.add_pattern(&variant.value)?;
            self.has_reference |= branch.has_reference;
            self.readings.extend(branch.readings);
            if self.readings.len() > READINGS_MAX {
                return Err("has too many variants".into());
            }
        }
        Ok(())
    }

    /// Checks that this text can take the place of `original`.
    ///
    /// # Errors
    /// Says what is wrong, after the name of the text.
    pub fn check_against(&self, original: &Outline<'_>) -> Result<(), String> {
        if let Some(name) = self.names().difference(&original.names()).next() {
            return Err(format!("has the unknown placeholder {{ ${name} }}"));
        }
        let own = self.word_variants();
        let wanted = original.word_variants();
        if let Some((selector, key)) = wanted.difference(&own).next() {
            return Err(format!("lacks the variant [{key}] of ${selector}"));
        }
        if let Some((selector, key)) = own.difference(&wanted).next() {
            return Err(format!("has the unknown variant [{key}] of ${selector}"));
        }
        let mut readings = self.readings.iter();
        readings.try_for_each(|reading| reading.check_against(original))
    }

    /// The placeholders that it shows or selects by.
    pub fn names(&self) -> BTreeSet<&'a str> {
        let readings = self.readings.iter();
        let names = readings.flat_map(|it| it.placeholders.iter().chain(it.choices.keys()));
        names.copied().collect()
    }

    /// The selectors and keys of all variants, except the forms of numbers.
    fn word_variants(&self) -> BTreeSet<(&'a str, &'a str)> {
        let choices = self.readings.iter().flat_map(|it| it.choices.clone());
        choices.filter(|it| !is_form_of_number(*it)).collect()
    }
}

impl Reading<'_> {
    fn check_against(&self, original: &Outline<'_>) -> Result<(), String> {
        if self.words.contains(char::is_control) {
            return Err("has a line break or a control character within a sentence".into());
        }
        let tags = self.tags()?;
        let originals = original.readings.iter();
        let originals: Vec<_> = originals.filter(|it| self.applies_with(it)).collect();
        let Some(first) = originals.first() else {
            return Err("has variants that the original cannot have together".into());
        };
        let is_needed = |name: &&&str| {
            !OPTIONAL_PLACEHOLDERS.contains(name)
                && originals.iter().all(|it| it.placeholders.contains(**name))
        };
        let mut needed = first.placeholders.iter().filter(is_needed);
        if let Some(name) = needed.find(|name| !self.placeholders.contains(**name)) {
            return Err(format!("lacks the placeholder {{ ${name} }}"));
        }
        let original_tags = first.tags()?;
        let mut missing = original_tags.iter().filter(|tag| !tags.contains(tag));
        if let Some(tag) = missing.find(|tag| !MARKUP_TAGS.contains(tag)) {
            return Err(format!("lacks the link <{tag}>…</{tag}>"));
        }
        let count = |list: &[&str], tag: &str| list.iter().filter(|it| **it == tag).count();
        let mut own = tags.iter();
        match own.find(|tag| count(&tags, tag) > count(&original_tags, tag)) {
            Some(tag) => Err(format!("has a tag <{tag}> that the original does not have")),
            None => Ok(()),
        }
    }

    /// Whether the same arguments can lead to both readings.
    fn applies_with(&self, other: &Reading<'_>) -> bool {
        self.choices.iter().all(|(selector, key)| {
            let Some(other_key) = other.choices.get(selector) else {
                return true;
            };
            // `[0]` has a meaning of its own, whereas plural forms differ between languages
            let is_exact = |key: &str| key.parse::<u32>().is_ok();
            other_key == key
                || NUMBERS.contains(selector) && (is_exact(key) || !is_exact(other_key))
        })
    }

    /// The names of its tags. Each encloses some words, and no other tag.
    fn tags(&self) -> Result<Vec<&str>, String> {
        let malformed = || "has a < or > that is not part of a pair of tags".to_owned();
        let mut tags = Vec::new();
        let mut rest = self.words.as_str();
        while let Some(start) = rest.find(['<', '>']) {
            let opened = rest[start..].strip_prefix('<').ok_or_else(malformed)?;
            let (tag, inside) = opened.split_once('>').ok_or_else(malformed)?;
            let closed = inside.split_once(&format!("</{tag}>"));
            let (label, after) = closed.ok_or_else(malformed)?;
            if label.trim().is_empty() || label.contains(['<', '>']) {
                return Err(malformed());
            }
            tags.push(tag);
            rest = after;
        }
        Ok(tags)
    }
}

fn is_form_of_number((selector, key): (&str, &str)) -> bool {
    NUMBERS.contains(&selector) && (PLURAL_FORMS.contains(&key) || key.parse::<u32>().is_ok())
}
