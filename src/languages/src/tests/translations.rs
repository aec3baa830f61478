//! Compares each translation with the English texts. `tests/texts.rs` compares those with the code.

use std::collections::{BTreeMap, BTreeSet};

use fluent_bundle::FluentResource;
use fluent_syntax::ast::Entry;
use sojourn_base::locale::Locale;

use crate::Language;
use crate::outline::Outline;

/// The plural categories of CLDR that whole numbers below a million have.
fn plural_forms(locale: Locale) -> &'static [&'static str] {
    match locale {
        Locale::English
        | Locale::German
        | Locale::Spanish
        | Locale::French
        | Locale::Italian
        | Locale::Dutch
        | Locale::Portuguese => &["one", "other"],
        Locale::Polish => &["one", "few", "many"],
        Locale::Arabic => &["zero", "one", "two", "few", "many", "other"],
        // Turkish nouns stay singular after a number
        Locale::Turkish | Locale::Japanese | Locale::Chinese => &[],
    }
}

fn outlines(resource: &FluentResource) -> BTreeMap<&str, Outline<'_>> {
    let mut outlines = BTreeMap::new();
    for entry in resource.entries() {
        let Entry::Message(message) = entry else {
            panic!("not a message: {entry:?}");
        };
        let id = message.id.name;
        let outline = Outline::of(message.value.as_ref().expect(id)).expect(id);
        assert!(
            outlines.insert(id, outline).is_none(),
            "{id} is there twice"
        );
    }
    outlines
}

fn keys_of<'a>(outline: &Outline<'a>, selector: &str) -> BTreeSet<&'a str> {
    let readings = outline.readings.iter();
    readings
        .filter_map(|it| it.choices.get(selector).copied())
        .collect()
}

fn compare(locale: Locale, outline: &Outline<'_>, original: &Outline<'_>) -> Result<(), String> {
    outline.check_against(original)?;
    // unlike an operator, a translator keeps the optional placeholders, too
    let names = outline.names();
    let mut shown = original.readings.iter().flat_map(|it| &it.placeholders);
    if let Some(name) = shown.find(|name| !names.contains(**name)) {
        return Err(format!("lacks ${name}"));
    }
    for selector in original.names() {
        let own = keys_of(outline, selector);
        let english = keys_of(original, selector);
        let mut wanted: Vec<&str> = english
            .iter()
            .copied()
            .filter(|key| key.parse::<u32>().is_ok())
            .collect();
        if own.contains("one") || english.contains("one") {
            wanted.extend(plural_forms(locale));
        }
        let is_present = |key: &str| own.contains(key) || key == "zero" && own.contains("0");
        if let Some(key) = wanted.into_iter().find(|key| !is_present(key)) {
            return Err(format!("lacks the form [{key}] of ${selector}"));
        }
    }
    Ok(())
}

#[test]
fn every_language_has_the_outline_of_english() {
    let english = Language::english().parse();
    let originals = outlines(&english);
    let mut violations = Vec::new();
    for &locale in Locale::ALL {
        let language = Language::of(locale);
        assert_eq!(language.locale, Some(locale));
        let resource = language.parse();
        let mut translated = outlines(&resource);
        for (id, original) in &originals {
            let outline = translated.remove(id).ok_or_else(|| "is missing".to_owned());
            if let Err(why) = outline.and_then(|outline| compare(locale, &outline, original)) {
                violations.push(format!("{locale}.ftl: {id} {why}"));
            }
        }
        violations.extend(
            translated
                .keys()
                .map(|id| format!("{locale}.ftl: {id} is unused")),
        );
    }
    assert!(violations.is_empty(), "\n{}\n", violations.join("\n"));
}
