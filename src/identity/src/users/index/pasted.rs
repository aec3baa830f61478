//! Pasted lists: finds the people in a text from an email, a spreadsheet or a chat.
//!
//! An email address, a user name or an id names one account. A full name does so only if exactly
//! one approved and enabled account has it: anyone can sign up under the name of a colleague.
//! Whatever is only similar is a suggestion, which the admin must accept.

use std::collections::{HashMap, HashSet};

use serde::Serialize;

use super::People;
use super::folding::{SearchWords, name_keys, split_words};
use super::person::Person;
use crate::users::email_address::normalize_email;

/// Each explanation reads all people, so only the first unknown entries get one.
const EXPLAINED_MAX: usize = 20;

/// Whom an entry of a list names.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[serde(tag = "kind", rename_all = "snake_case")]
pub enum ListedPerson {
    Found {
        id: String,
    },
    /// Nobody, but perhaps this person was meant.
    Similar {
        id: String,
        name: String,
        email: String,
    },
    Ambiguous {
        count: usize,
    },
    Unknown,
}

/// Splits a pasted text into email addresses and names, without repetitions.
pub fn split_pasted_list(text: &str) -> Vec<String> {
    // Chinese, Japanese and Arabic keyboards have their own commas and semicolons
    let text = text.replace(['，', '、', '､', '\u{60c}'], ",");
    let parts = text
        .split(['\n', '\r', ';', '；', '\u{61b}'])
        .map(strip_bullet);
    let mut entries: Vec<String> = parts.flat_map(split_part).collect();
    let mut seen = HashSet::new();
    entries.retain(|it| it.contains(char::is_alphanumeric) && seen.insert(it.to_lowercase()));
    entries
}

fn strip_bullet(line: &str) -> &str {
    let line = line.trim();
    let is_bullet = |word: &str| {
        let number = word.strip_suffix(['.', ')']);
        ["-", "*", "•", "–"].contains(&word) || number.is_some_and(|it| it.parse::<u32>().is_ok())
    };
    match line.split_once(char::is_whitespace) {
        Some((first, rest)) if is_bullet(first) => rest,
        _ => line,
    }
}

fn split_part(part: &str) -> Vec<String> {
    let is_full_name = |text: &str| text.split_whitespace().count() > 1;
    let pieces: Vec<&str> = part.split(',').filter(|it| !it.trim().is_empty()).collect();
    if part.contains('@') {
        // in `"Müller, Anna" <anna@example.com>` and in the row of a spreadsheet, the address is enough
        let has_names = !part.contains(['<', '\t']);
        let read = |piece: &&str| match piece {
            _ if piece.contains('@') => find_addresses(piece),
            _ if has_names && is_full_name(piece) => vec![tidy_name(piece)],
            _ => Vec::new(),
        };
        return pieces.iter().flat_map(read).collect();
    }
    match pieces[..] {
        [last, first] if !is_full_name(last) || !is_full_name(first) => vec![tidy_name(part)],
        _ => pieces.into_iter().map(tidy_name).collect(),
    }
}

fn find_addresses(text: &str) -> Vec<String> {
    let words =
        text.split(|it: char| it.is_whitespace() || "<>()[]\":|\u{200b}\u{feff}".contains(it));
    let addresses = words.filter(|word| word.contains('@'));
    addresses
        .map(|it| it.trim_matches(['.', '\'', '@']).to_owned())
        .collect()
}

fn tidy_name(text: &str) -> String {
    let text = text.replace('"', "");
    let words: Vec<&str> = text.split_whitespace().collect();
    words.join(" ").trim_matches(',').to_owned()
}

/// For each name, the approved and enabled people who have it, with their ids.
pub(crate) fn find_people_by_name<'p>(
    people: &'p People,
    names: &[String],
) -> Vec<Vec<(&'p String, &'p Person)>> {
    let mut wanted: HashMap<String, Vec<usize>> = HashMap::new();
    for (at, name) in names.iter().enumerate().filter(|(_, it)| !it.contains('@')) {
        for key in name_keys(name) {
            wanted.entry(key).or_default().push(at);
        }
    }
    // most people lack one of the words, which is much cheaper to see than to fold their names
    let words: HashSet<&str> = wanted.keys().flat_map(|key| key.split(' ')).collect();
    let may_match = |person: &Person| {
        let is_wanted = |word: &&str| words.contains(word);
        if person.name.is_ascii() {
            return split_words(&person.sort_key).all(|word| is_wanted(&word));
        }
        // these have both spellings
        split_words(&person.words).filter(is_wanted).count()
            >= split_words(&person.sort_key).count()
    };
    let mut found = vec![Vec::new(); names.len()];
    for (id, person) in people
        .iter()
        .filter(|(_, it)| it.is_active() && may_match(it))
    {
        let keys = name_keys(&person.name);
        let places: HashSet<_> = keys
            .iter()
            .filter_map(|key| wanted.get(key))
            .flatten()
            .collect();
        for at in places {
            found[*at].push((id, person));
        }
    }
    found
}

/// Whom these entries name, which are no email address, user name or id of any account.
pub(crate) fn match_names(people: &People, entries: &[String]) -> Vec<ListedPerson> {
    let mut explained = 0;
    let describe = |(entry, same_name): (&String, Vec<(&String, &Person)>)| match same_name[..] {
        [(id, _)] => ListedPerson::Found { id: id.clone() },
        [] if explained < EXPLAINED_MAX => {
            explained += 1;
            find_similar(people, entry)
        }
        [] => ListedPerson::Unknown,
        _ => ListedPerson::Ambiguous {
            count: same_name.len(),
        },
    };
    entries
        .iter()
        .zip(find_people_by_name(people, entries))
        .map(describe)
        .collect()
}

fn find_similar(people: &People, entry: &str) -> ListedPerson {
    let email = normalize_email(entry).ok();
    let words = SearchWords::new(entry);
    let is_similar = |person: &Person| match &email {
        Some(email) => {
            person.is_active() && is_one_typo_apart(email.as_bytes(), person.email.as_bytes())
        }
        None => words.are_in_folded(&person.words),
    };
    let similar: Vec<_> = people
        .iter()
        .filter(|(_, person)| is_similar(person))
        .collect();
    match similar[..] {
        [(id, person)] => ListedPerson::Similar {
            id: id.clone(),
            name: person.name.clone(),
            email: person.email.clone(),
        },
        [_, _, ..] if email.is_none() => ListedPerson::Ambiguous {
            count: similar.len(),
        },
        _ => ListedPerson::Unknown,
    }
}

/// Whether one letter is added, missing or wrong, or two neighbours are swapped.
fn is_one_typo_apart(one: &[u8], other: &[u8]) -> bool {
    let common = one.iter().zip(other).take_while(|(a, b)| a == b).count();
    match (&one[common..], &other[common..]) {
        ([a, b, rest @ ..], [c, d, others @ ..]) if (a, b) == (d, c) && rest == others => true,
        (one, other) => {
            let [one_rest, other_rest] = [one, other].map(|it| it.get(1..).unwrap_or_default());
            one_rest == other || one == other_rest || one_rest == other_rest
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lists_are_split_as_people_paste_them() {
        for (text, entries) in [
            (
                "a@example.com, b@example.com c@example.com.",
                "a@example.com|b@example.com|c@example.com",
            ),
            (
                "\"Müller, Anna Lena\" <a@example.com>; Bo <b@example.com>",
                "a@example.com|b@example.com",
            ),
            (
                "Anna Müller\ta@example.com\tField sales\r\n\r\n",
                "a@example.com",
            ),
            ("[a@example.com](mailto:A@example.com)", "a@example.com"),
            (
                "a@x.org，b@x.org、c@x.org；d@x.org",
                "a@x.org|b@x.org|c@x.org|d@x.org",
            ),
            (
                "a@x.org\u{60c}b@x.org\u{61b}c@x.org",
                "a@x.org|b@x.org|c@x.org",
            ),
            ("a@example.com, Bo Berg", "a@example.com|Bo Berg"),
            (
                "1. Müller, Anna\n• Bo\tBerg,\n- @cy\n---",
                "Müller, Anna|Bo Berg|cy",
            ),
            (
                "Anna Müller, Bo Berg\nada, bo, cy",
                "Anna Müller|Bo Berg|ada|bo|cy",
            ),
        ] {
            assert_eq!(split_pasted_list(text).join("|"), entries);
        }
    }
}
