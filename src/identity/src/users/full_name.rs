//! Full name: splits a name from an import or a directory into first and last name.
//!
//! No rule fits all names. The last name is the last word, with particles such as `van der`.
//! A name such as 王 伟 is not split.

use super::person_name::is_in_family_first_script;

const PARTICLES: &str =
    "von vom zu zur van der den ter ten de del della di da dos das du des la le el al bin ibn";
/// Generations and degrees, without their dots. `MA` and `BA` are missing, because they are names.
const SUFFIXES: &str = "jr sr ii iii iv phd md mba msc bsc beng meng llm llb dds dvm cpa cfa cissp \
    pmp esq rn";

/// The first and the last name. An addition such as `, MBA` or `(Sales)` stays at the end.
pub fn split_full_name(name: &str) -> (String, String) {
    let name = name.split_whitespace().collect::<Vec<_>>().join(" ");
    let (name, addition) = name.split_at(start_of_addition(&name));
    let (first, last) = split_plain(name);
    if last.is_empty() {
        (first + addition, last)
    } else {
        (first, last + addition)
    }
}

/// Where the degrees and remarks after a name begin; its length if there are none.
fn start_of_addition(name: &str) -> usize {
    let bracket = name.find(" (").or(name.find(" ["));
    let bracket = bracket.filter(|_| name.ends_with([')', ']']));
    let starts = [
        bracket,
        name.find(" - "),
        name.find(" – "),
        name.find(" | "),
    ];
    let mut rest = &name[..starts.into_iter().flatten().min().unwrap_or(name.len())];
    while let Some((before, word)) = rest.rsplit_once([' ', ','])
        && has_word(SUFFIXES, &word.replace('.', "").to_lowercase())
    {
        rest = before.trim_end_matches([' ', ',']);
    }
    rest.len()
}

fn split_plain(name: &str) -> (String, String) {
    if let Some((last, first)) = name.split_once(',') {
        return (first.trim().to_owned(), last.trim().to_owned());
    }
    let words: Vec<&str> = name.split_whitespace().collect();
    // French lists write DUPONT Jean
    let capitals = words.iter().take_while(|word| is_in_capitals(word)).count();
    if (1..words.len()).contains(&capitals) {
        return (words[capitals..].join(" "), words[..capitals].join(" "));
    }
    if words.len() < 2 || is_in_family_first_script(name) {
        return (name.to_owned(), String::new());
    }
    let mut start = words.len() - 1;
    while start > 1 && has_word(PARTICLES, &words[start - 1].to_lowercase()) {
        start -= 1;
    }
    (words[..start].join(" "), words[start..].join(" "))
}

/// Initials such as JP and J.R. do not count.
fn is_in_capitals(word: &str) -> bool {
    word.chars().count() > 2
        && word
            .chars()
            .all(|c| c.is_uppercase() || c == '-' || c == '\'')
}

fn has_word(list: &str, word: &str) -> bool {
    list.split(' ').any(|listed| listed == word)
}
