//! Problem words: rewords a problem of the settings for a page.
//!
//! Pages get the checks of the configuration file, and so its messages: `branding.accent = "red" is not a
//! colour such as "#1f5a86", or "" for the default`. Here keys become labels, and advice about the file's
//! syntax is dropped.

use sojourn_base::config::{HIDDEN_VALUE, ValueKey};
use sojourn_base::error::Hinted;
use sojourn_base::text::{Argument, NamedText, Text};

use super::setting_words::{name_key, rule_label, show_value};

/// A hint with one of these is about files or commands.
const SIGNS_OF_SYNTAX: [&str; 7] = [
    " = ",
    "`",
    "[",
    "quotes",
    "the default is",
    "\"auto\"",
    "templates/",
];

/// The message as whole sentences.
pub(super) fn reword(message: &Text) -> String {
    match message {
        Text::Sentence(inner) => reword(inner),
        Text::Named(named) => {
            reword_named(named).unwrap_or_else(|| reword_problem(&message.to_string()))
        }
        Text::Verbatim(text) => reword_problem(text),
    }
}

/// Like [`reword`], but it keeps the whole hint, for a refusal that no field of the page can fix.
pub(super) fn reword_with_commands(message: &Text) -> String {
    let hinted = Hinted::parse(message);
    match hinted.hint {
        Some(hint) => format!("{} {}", reword_problem(&hinted.message), to_sentence(hint)),
        None => reword(message),
    }
}

/// `problem` may have a second line with `hint:`.
pub(super) fn reword_problem(problem: &str) -> String {
    let Hinted { message, hint } = Hinted::parse(problem);
    let hint = hint.unwrap_or_default();
    let (message, _) = message
        .split_once(r#", or "" for "#)
        .unwrap_or((&message, ""));
    let is_for_pages = |part: &&str| !SIGNS_OF_SYNTAX.iter().any(|sign| part.contains(sign));
    let hint: Vec<&str> = hint.split("; ").filter(is_for_pages).collect();
    let message = message.replace(r#""auto" or "#, "");
    // an OIDC client has a member `public`, too
    let is_about_rule = message.split(' ').next().and_then(rule_label).is_some()
        && !message.starts_with("public is ");
    let parts = [message, hint.join("; ")].map(|part| replace_keys(part.trim(), is_about_rule));
    let sentences = parts.into_iter().filter(|part| !part.is_empty());
    let sentences = sentences.map(to_sentence);
    sentences.collect::<Vec<_>>().join(" ")
}

fn to_sentence(fragment: String) -> String {
    // `into_sentence` adds no full stop after a closing quote
    let stop = if fragment.ends_with('”') { "." } else { "" };
    Text::from(fragment + stop).into_sentence().to_string()
}

/// The refusals that quote JSON or name flags of commands.
fn reword_named(named: &NamedText) -> Option<String> {
    let argument = |name: &str| {
        named.arguments.iter().find_map(|argument| match argument {
            (found, Argument::Text(text)) if *found == name => Some(text.to_string()),
            _ => None,
        })
    };
    match named.id {
        "refusal-settings-changed-meanwhile" => {
            let key: ValueKey = argument("key")?.parse().ok()?;
            let value = serde_json::from_str(&argument("value")?).ok()?;
            let now = match (&key, show_value(&key, &value)) {
                (ValueKey::Setting(_) | ValueKey::Member(..), shown) if !shown.is_empty() => {
                    format!(" (now: {shown})")
                }
                _ => String::new(),
            };
            let name = name_key(&key);
            Some(format!(
                "Somebody changed {name} meanwhile{now}. Nothing was saved; save again to replace it."
            ))
        }
        "refusal-settings-changed-again" => {
            let name = name_key(&argument("key")?.parse().ok()?);
            Some(format!(
                "This cannot be undone, because {name} has changed again. Undo the later change first."
            ))
        }
        _ => None,
    }
}

/// Replaces `key` by its label, and `key = "value"` by the label with the value in parentheses.
///
/// Some members of rules are everyday words, such as `public`. These are keys only if the problem `is_about_rule`.
fn replace_keys(text: &str, is_about_rule: bool) -> String {
    let mut words = split_words(text).into_iter().peekable();
    let mut reworded: Vec<String> = Vec::new();
    while let Some(word) = words.next() {
        let (bare, mut end) = split_punctuation(word);
        // a host such as access.example.com is no key
        let may_be_key =
            bare.contains(['.', '_']) && (!bare.starts_with("access.") || bare.contains('"'));
        let key = bare.parse::<ValueKey>().ok().filter(|_| may_be_key);
        let has_value = words.peek() == Some(&"=");
        let follows_link = reworded
            .last()
            .is_none_or(|last| ["and", "with", "in"].contains(&last.as_str()));
        let is_member = has_value || bare.contains('_') || (is_about_rule && follows_link);
        let mut name = match (key, rule_label(bare)) {
            (Some(key), _) => name_key(&key),
            (None, Some(label)) if is_member => format!("“{label}”"),
            (None, None) if has_value && ["host", "path"].contains(&bare) => format!("the {bare}"),
            (None, _) => {
                reworded.push(strip_syntax(word));
                continue;
            }
        };
        if words.next_if_eq(&"=").is_some() {
            let value;
            (value, end) = split_punctuation(words.next().unwrap_or_default());
            if value != HIDDEN_VALUE {
                name = format!("{name} ({})", strip_syntax(value));
            }
        }
        reworded.push(name + end);
    }
    reworded.join(" ")
}

/// Splits at blanks outside of quotes and brackets.
fn split_words(text: &str) -> Vec<&str> {
    let (mut is_quoted, mut is_listed) = (false, false);
    let words = text.split(|letter: char| {
        is_quoted ^= letter == '"';
        if !is_quoted && matches!(letter, '[' | ']') {
            is_listed = letter == '[';
        }
        letter.is_whitespace() && !is_quoted && !is_listed
    });
    words.collect()
}

fn split_punctuation(word: &str) -> (&str, &str) {
    word.split_at(word.trim_end_matches([',', ';', ':', '.']).len())
}

fn strip_syntax(word: &str) -> String {
    word.replace("[\"", "").replace("\"]", "").replace('"', "")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn keys_become_labels() {
        for (problem, expected) in [
            (
                "branding.accent = \"red\" is not a colour such as \"#1f5a86\", or \"\" for the default\nhint: the default is \"\"",
                "“Colour” (red) is not a colour such as #1f5a86.",
            ),
            (
                "sessions.idle = \"2d\" is longer than sessions.lifetime = \"1d\"\nhint: lower sessions.idle",
                "“Idle timeout” (2d) is longer than “Lifetime” (1d). Lower “Idle timeout”.",
            ),
            (
                "public and factor contradict each other\nhint: public_networks opens a rule to some networks only",
                "“Anyone, without a sign-in” and “Require a second factor” contradict each other. \
                 “Without a sign-in from these networks” opens a rule to some networks only.",
            ),
            (
                "path = \"/*\" is not a valid path",
                "The path (/*) is not a valid path.",
            ),
            (
                "apps.wiki.url is not on access.example.com; see web.tls_cert",
                "“URL” is not on access.example.com; see web.tls_cert.",
            ),
        ] {
            assert_eq!(reword_problem(problem), expected);
        }
    }
}
