//! Syntax error: says where a settings file is not valid TOML, and how to correct it.
//!
//! The parser's own report quotes the line, which may contain a secret. So this one has only the
//! number of the line, and those names that cannot be a secret without its quotes.

use crate::config::problem::{SettingsProblem, hide_unusual_names};
use crate::config::schema::Setting;

pub(super) fn describe_syntax_error(
    text: &str,
    source: &str,
    error: &toml::de::Error,
) -> SettingsProblem {
    let span = error.span().unwrap_or_default();
    let earlier = &text[..text.floor_char_boundary(span.start)];
    let number = earlier.matches('\n').count() + 1;
    let line = text.lines().nth(number - 1).unwrap_or_default().trim();
    let section = match earlier.lines().rev().find_map(parse_header) {
        Some(name) if !line.starts_with('[') => format!(" in [{}]", hide_unusual_names(name)),
        _ => String::new(),
    };
    let place = format!("{source} is not valid TOML: line {number}{section}");
    if error.message() == "duplicate key" {
        let name = hide_unusual_names(text.get(span).unwrap_or_default().trim_matches('"'));
        let message = format!("{place}: duplicate key `{name}`");
        return SettingsProblem::new(message, duplicate_hint(earlier, line));
    }
    let why = hide_quoted_values(error.message());
    SettingsProblem::new(format!("{place}: {why}"), syntax_hint(line))
}

/// The name of the section that this line begins.
fn parse_header(line: &str) -> Option<&str> {
    let (name, _) = line.trim().strip_prefix('[')?.split_once(']')?;
    // `[[access]]` has two brackets
    Some(name.trim_prefix('['))
}

/// The parser puts a number that is too large between back quotes, and that number may be a secret.
fn hide_quoted_values(message: &str) -> String {
    let parts = message.split('`').enumerate();
    let parts = parts.map(|(at, part)| match at % 2 {
        1 if part.contains(char::is_alphanumeric) => hide_unusual_names(part),
        _ => part.into(),
    });
    parts.collect::<Vec<_>>().join("`")
}

fn duplicate_hint(earlier: &str, line: &str) -> String {
    let Some(section) = parse_header(line) else {
        return "this setting is there twice: remove one of them".into();
    };
    match find_dotted_setting(earlier, section) {
        Some(name) => format!(
            "{name} above has already begun this section: move it below [{section}], without the part before the dot"
        ),
        None => "this section is there twice: write all its settings below one of them".into(),
    }
}

/// A setting of this section that `earlier` writes like `web.listen = …`.
fn find_dotted_setting(earlier: &str, section: &str) -> Option<&'static str> {
    let keys = earlier.lines().filter_map(|line| line.split_once('='));
    keys.filter_map(|(key, _)| Setting::find(key.trim()))
        .find(|setting| setting.section() == section)
        .map(Setting::name)
}

/// How to correct a line that the parser cannot read.
fn syntax_hint(line: &str) -> &'static str {
    let value = line.split_once('=').map(|(_, value)| value.trim_start());
    if line.contains(['“', '”', '„', '‘', '’']) {
        return "use straight quotes: idle = \"30m\"";
    }
    if line.contains(['\u{a0}', '\u{202f}']) {
        return "the line has a no-break space, as text that was copied from a page does: type a normal one";
    }
    match value {
        None if line.starts_with('[') => {
            "write the name of a section in brackets, alone in its line: [sessions]"
        }
        None if line.contains(':') => "write = between a setting and its value: idle = \"30m\"",
        None => {
            "each line must be a section, such as [sessions], or a setting with its value: idle = \"30m\""
        }
        Some(value) if value.starts_with('"') && value.contains('\\') => {
            "in double quotes, a backslash begins an escape: write it twice, or use single quotes"
        }
        Some(value) if value.starts_with(['"', '\'']) => {
            "end the text with the same quote, and write nothing after it"
        }
        Some(value) if value.starts_with(['[', '{']) => {
            "write each text in quotes, and commas between them: [\"a\", \"b\"]"
        }
        Some(_) => "write text in quotes: idle = \"30m\"",
    }
}
