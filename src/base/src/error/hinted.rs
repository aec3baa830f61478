//! Hinted: a message for operators, and what they can do about it.
//!
//! In literals, in stored data and between processes, both are one text: "the disk is full\nhint:
//! make room". Only this file takes such a text apart.

use std::fmt;

const LABEL: &str = "hint: ";

/// A message and its hint. It displays as the text that [`Hinted::parse`] reads.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Hinted {
    pub message: String,
    pub hint: Option<String>,
}

impl Hinted {
    /// Reads a text whose hint, if any, follows a line break or a semicolon.
    pub fn parse(text: impl fmt::Display) -> Self {
        let text = text.to_string();
        match split_at_label(&text) {
            Some((message, hint)) => Self {
                message: message.to_owned(),
                hint: Some(hint.to_owned()),
            },
            None => Self {
                message: text,
                hint: None,
            },
        }
    }

    /// Adds this hint, unless the message has its own.
    #[must_use]
    pub fn or_hint(mut self, hint: impl Into<String>) -> Self {
        self.hint.get_or_insert_with(|| hint.into());
        self
    }

    /// The message, and the indented hint below it.
    pub fn for_terminal(&self) -> String {
        match &self.hint {
            Some(hint) => format!("{}\n  {LABEL}{hint}", self.message),
            None => self.message.clone(),
        }
    }

    /// "the disk is full; hint: make room", for logs and reports.
    pub fn in_one_line(&self) -> String {
        self.join(&format!("; {LABEL}"))
    }

    /// "the disk is full; make room", for a table, or within a message that has its own hint.
    pub fn without_label(&self) -> String {
        self.join("; ")
    }

    fn join(&self, separator: &str) -> String {
        let mut parts = vec![self.message.as_str()];
        let mut rest = self.hint.as_deref();
        // an error that wraps another one may have the hints of both
        while let Some((hint, more)) = rest.and_then(split_at_label) {
            parts.push(hint);
            rest = Some(more);
        }
        parts.extend(rest);
        parts.join(separator)
    }
}

/// Skips a label without its separator, because messages quote other programs: "login_hint: invalid".
fn split_at_label(text: &str) -> Option<(&str, &str)> {
    let mut positions = text.match_indices(LABEL).map(|(at, _)| at);
    let at = positions.find(|at| text[..*at].trim_end_matches(' ').ends_with(['\n', ';']))?;
    let before = text[..at].trim_end_matches([' ', '\n', ';']);
    Some((before, &text[at + LABEL.len()..]))
}

impl fmt::Display for Hinted {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.hint {
            Some(hint) => write!(f, "{}\n{LABEL}{hint}", self.message),
            None => f.write_str(&self.message),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_spelling_converts_to_every_other() {
        for separator in ["\n", "\n  ", "; "] {
            let hinted = Hinted::parse(format!("full{separator}hint: wait; retry"));
            assert_eq!(hinted.to_string(), "full\nhint: wait; retry");
            assert_eq!(hinted.for_terminal(), "full\n  hint: wait; retry");
            assert_eq!(hinted.in_one_line(), "full; hint: wait; retry");
            assert_eq!(hinted.without_label(), "full; wait; retry");
        }
    }

    #[test]
    fn own_hint_wins_over_the_default() {
        let plain = Hinted::parse("full");
        assert_eq!(plain.in_one_line(), "full");
        let hinted = plain.or_hint("wait").or_hint("retry");
        assert_eq!(hinted.hint.as_deref(), Some("wait"));
    }

    #[test]
    fn quoted_label_is_no_hint() {
        let text = "bad login_hint: ada; hint: check login_hint: it is optional";
        assert_eq!(Hinted::parse(text).message, "bad login_hint: ada");
        assert_eq!(Hinted::parse(text).in_one_line(), text);
    }

    #[test]
    fn several_hints_fit_in_one_line() {
        let hinted = Hinted::parse("full\nhint: wait\nhint: retry");
        assert_eq!(hinted.in_one_line(), "full; hint: wait; hint: retry");
    }
}
