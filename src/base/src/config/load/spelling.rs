//! Spelling: finds the name that someone meant, for the hints of unknown settings.

/// Words that people use for a setting, and the last part of its name. They are too different for
/// [`closest_match`].
const SYNONYMS: [(&str, &str); 4] = [
    ("color", "accent"),
    ("colour", "accent"),
    ("maxmemory", "memory_max"),
    ("sender", "from"),
];

/// The name of a setting or variable, with our word in place of a synonym at its end.
pub fn replace_synonym(name: &str) -> String {
    for (synonym, word) in SYNONYMS {
        if let Some(start) = name.strip_suffix(synonym) {
            return format!("{start}{word}");
        }
        if let Some(start) = name.strip_suffix(synonym.to_ascii_uppercase().as_str()) {
            return format!("{start}{}", word.to_ascii_uppercase());
        }
    }
    name.to_owned()
}

/// The most similar word in `known`, if one is similar enough to be meant.
pub fn closest_match<'a>(word: &str, known: impl Iterator<Item = &'a str>) -> Option<&'a str> {
    let scored = known.map(|k| (strsim::damerau_levenshtein(word, k), k));
    let (distance, best) = scored.min_by_key(|(distance, _)| *distance)?;
    (distance <= word.chars().count().max(6) / 2).then_some(best)
}

/// The hint for an unknown name. `what` introduces the list of all names: "the keys of a rule".
pub fn suggest<'a>(name: &str, what: &str, known: impl Iterator<Item = &'a str>) -> String {
    let known: Vec<&str> = known.collect();
    let all = format!("{what} are {}", known.join(", "));
    match closest_match(name, known.into_iter()) {
        Some(similar) => format!("did you mean {similar}? {all}"),
        None => all,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn closest_match_finds_typos_only() {
        let find = |word| closest_match(word, ["sessions.idle", "sessions.prefix"].into_iter());
        assert_eq!(find("session.idle"), Some("sessions.idle"));
        assert_eq!(find("sessions.idel"), Some("sessions.idle"));
        assert_eq!(find("xq"), None);
    }
}
