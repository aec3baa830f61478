//! Output: aligned tables for people, JSON for programs, and progress bars.
//!
//! Names, browser labels and addresses come from users and clients. Control characters in them are
//! replaced, because a terminal would execute escape sequences.

use std::io::{self, IsTerminal, Write};

use indicatif::{ProgressBar, ProgressDrawTarget, ProgressStyle};
use serde::Serialize;
use serde_json::Value;
use sojourn_base::clock::Millis;

use crate::Failure;

/// Spaces between two columns.
const COLUMN_GAP: usize = 2;

/// A table that is printed in batches of rows. Columns may get wider from batch to batch, never
/// narrower.
pub(crate) struct Table {
    header: Option<Vec<String>>,
    widths: Vec<usize>,
}

impl Table {
    pub(crate) fn new(header: &[&str]) -> Self {
        let header: Vec<String> = header.iter().map(|h| (*h).to_owned()).collect();
        Self {
            widths: vec![0; header.len()],
            header: Some(header),
        }
    }

    /// Prints rows; the first call also prints the header.
    pub(crate) fn print_rows(
        &mut self,
        out: &mut dyn Write,
        rows: Vec<Vec<String>>,
    ) -> io::Result<()> {
        let clean = rows
            .into_iter()
            .map(|row| row.iter().map(|cell| replace_control_chars(cell)).collect());
        let all: Vec<Vec<String>> = self.header.take().into_iter().chain(clean).collect();
        for row in &all {
            for (width, cell) in self.widths.iter_mut().zip(row) {
                *width = (*width).max(cell.chars().count());
            }
        }
        // standard output makes a system call for each line that is written by itself
        let mut text = String::new();
        let mut line = String::new();
        for row in &all {
            line.clear();
            for (cell, width) in row.iter().zip(&self.widths) {
                line.push_str(cell);
                line.push_str(&" ".repeat(width - cell.chars().count() + COLUMN_GAP));
            }
            text.push_str(line.trim_end());
            text.push('\n');
        }
        out.write_all(text.as_bytes())
    }
}

/// Prints a table without the columns that are empty in every row. Without rows, it prints the whole header.
pub(crate) fn print_filled_columns(
    out: &mut dyn Write,
    header: &[&str],
    mut rows: Vec<Vec<String>>,
) -> io::Result<()> {
    let mut header = header.to_vec();
    for column in (0..header.len()).rev() {
        if !rows.is_empty() && rows.iter().all(|row| row[column].is_empty()) {
            header.remove(column);
            for row in &mut rows {
                row.remove(column);
            }
        }
    }
    Table::new(&header).print_rows(out, rows)
}

/// Prints names and values, one pair per line.
pub(crate) fn print_pairs(out: &mut dyn Write, pairs: &[(&str, String)]) -> io::Result<()> {
    let width = pairs.iter().map(|(name, _)| name.len()).max().unwrap_or(0);
    for (name, value) in pairs {
        writeln!(
            out,
            "{}",
            format!("{name:width$}  {}", replace_control_chars(value)).trim_end()
        )?;
    }
    Ok(())
}

/// Replaces control characters and characters that change the direction of text, which could
/// mislead a reader.
pub(crate) fn replace_control_chars(text: &str) -> String {
    let unsafe_char = |c: char| {
        c.is_control()
            || matches!(c, '\u{200e}' | '\u{200f}' | '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}')
    };
    text.chars()
        .map(|c| if unsafe_char(c) { '\u{fffd}' } else { c })
        .collect()
}

/// A time in UTC, to the second.
pub(crate) fn format_time(ms: Millis) -> String {
    jiff::Timestamp::from_millisecond(ms).map_or_else(
        |_| "?".into(),
        |t| t.strftime("%Y-%m-%d %H:%M:%SZ").to_string(),
    )
}

/// Prints a value as JSON, with times in RFC 3339.
pub(crate) fn print_json<T: Serialize>(out: &mut dyn Write, value: &T) -> io::Result<()> {
    serde_json::to_writer_pretty(&mut *out, &with_formatted_times(value)?)?;
    writeln!(out)
}

/// Prints a list as a table or as a JSON array, page by page, so that long lists need no memory.
pub(crate) fn print_list<T: Serialize>(
    out: &mut dyn Write,
    json: bool,
    pages: impl IntoIterator<Item = Result<Vec<T>, Failure>>,
    header: &[&str],
    row: impl Fn(T) -> Vec<String>,
) -> Result<(), Failure> {
    if !json {
        let mut table = Table::new(header);
        for page in pages {
            table.print_rows(out, page?.into_iter().map(&row).collect())?;
        }
        return Ok(());
    }
    write!(out, "[")?;
    let mut is_empty = true;
    for page in pages {
        for item in page? {
            let separator = if is_empty { "" } else { "," };
            write!(out, "{separator}\n  {}", with_formatted_times(&item)?)?;
            is_empty = false;
        }
    }
    Ok(writeln!(out, "{}]", if is_empty { "" } else { "\n" })?)
}

/// JSON members that hold milliseconds since the Unix epoch.
const TIME_MEMBERS: [&str; 16] = [
    "saved",
    "new_secret_used_at",
    "previous_secret_used_at",
    "created_at",
    "begun",
    "expires",
    "absolute",
    "last_used",
    "expires_at",
    "account_expires_at",
    "begins_at",
    "begun_at",
    "failed_at",
    "next_at",
    "next_attempt_at",
    "failing_since",
];

/// JSON members that contain others with times. The data of a session is not among them, because it
/// belongs to apps.
const PARENTS_OF_TIMES: [&str; 9] = [
    "factors",
    "link",
    "nodes",
    "resources",
    "certificate",
    "backup",
    "last",
    "uncopied",
    "failure",
];

pub(crate) fn with_formatted_times<T: Serialize>(value: &T) -> io::Result<Value> {
    let mut value = serde_json::to_value(value)?;
    format_times(&mut value);
    Ok(value)
}

fn format_times(value: &mut Value) {
    for name in PARENTS_OF_TIMES {
        match value.get_mut(name) {
            Some(Value::Array(items)) => items.iter_mut().for_each(format_times),
            Some(item @ Value::Object(_)) => format_times(item),
            _ => {}
        }
    }
    for name in TIME_MEMBERS {
        if let Some(member) = value.get_mut(name)
            && let Some(time) = member
                .as_i64()
                .and_then(|ms| jiff::Timestamp::from_millisecond(ms).ok())
        {
            *member = time.to_string().into();
        }
    }
}

/// A progress bar over bytes.
pub(crate) fn byte_progress_bar(what: &'static str, total: u64) -> ProgressBar {
    progress_bar(what, total, "{bytes} of {total_bytes}, {eta} left")
}

/// A progress bar on standard error; hidden if that is not a terminal. `position` is the template
/// of its numbers.
pub(crate) fn progress_bar(what: &'static str, total: u64, position: &str) -> ProgressBar {
    if !io::stderr().is_terminal() {
        return ProgressBar::with_draw_target(Some(total), ProgressDrawTarget::hidden());
    }
    let style = ProgressStyle::with_template(&format!("{{msg}} [{{bar:30}}] {position}"));
    let style = style
        .unwrap_or_else(|_| ProgressStyle::default_bar())
        .progress_chars("=> ");
    ProgressBar::new(total).with_style(style).with_message(what)
}

/// "1 key" or "2 keys".
pub(crate) fn count_keys(count: u64) -> String {
    format!("{count} {}", if count == 1 { "key" } else { "keys" })
}

/// A list for a message. It only counts the names after the first twenty.
pub(crate) fn join_first(mut names: Vec<String>) -> String {
    const SHOWN_MAX: usize = 20;
    if names.len() > SHOWN_MAX {
        let others = names.split_off(SHOWN_MAX).len();
        names.push(format!("and {others} more"));
    }
    names.join(", ")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn printed(print: impl FnOnce(&mut dyn Write) -> io::Result<()>) -> String {
        let mut out = Vec::new();
        print(&mut out).expect("write to memory");
        String::from_utf8(out).expect("decode the output")
    }

    #[test]
    fn table_has_a_header_and_aligned_columns() {
        let row = |a: &str, b: &str| vec![vec![a.to_owned(), b.to_owned()]];
        let output = printed(|out| {
            let mut table = Table::new(&["EMAIL", "NAME"]);
            table.print_rows(out, row("ünï@example.com", "Ü"))?;
            table.print_rows(out, row("b@x.org", ""))
        });
        assert_eq!(
            output,
            "EMAIL            NAME\nünï@example.com  Ü\nb@x.org\n"
        );
        assert_eq!(
            printed(|out| Table::new(&["A", "B"]).print_rows(out, Vec::new())),
            "A  B\n"
        );
    }

    #[test]
    fn control_characters_never_reach_the_terminal() {
        let output =
            printed(|out| print_pairs(out, &[("name", "\u{1b}[2Jx\r\n\u{9b}y\u{202e}".into())]));
        assert_eq!(
            output,
            "name  \u{fffd}[2Jx\u{fffd}\u{fffd}\u{fffd}y\u{fffd}\n"
        );
    }

    #[test]
    fn json_array_of_any_length_is_valid() {
        for items in [&[][..], &["a"], &["a", "b"]] {
            let output = printed(|out| {
                print_list(out, true, [Ok(items.to_vec())], &[], |_| Vec::new())
                    .expect("print the list");
                Ok(())
            });
            assert_eq!(
                serde_json::from_str::<Vec<String>>(&output).expect("parse the output"),
                items
            );
        }
    }

    #[test]
    fn tables_and_json_show_times_in_utc() {
        assert_eq!(format_time(1_700_000_000_123), "2023-11-14 22:13:20Z");
        assert_eq!(format_time(i64::MAX), "?");
        let output =
            printed(|out| print_json(out, &serde_json::json!({"begun": 1_700_000_000_123_i64})));
        assert_eq!(output, "{\n  \"begun\": \"2023-11-14T22:13:20.123Z\"\n}\n");
    }
}
