//! Delimited text: splits lines into cells, as RFC 4180, Excel and databases write them.
//!
//! The crate `csv` does not say whether a cell had quotes, which tells the name "NULL" from a
//! missing value. It also has no limit for a record, and takes a quote after padding as text.

use super::Row;
use super::escapes::unescape_char;
use crate::record::{Sink, Step, Value};
use crate::text::Text;
use crate::{FileError, RECORD_BYTES_MAX};

#[derive(Clone, Copy)]
pub struct Dialect {
    pub separator: char,
    pub has_escapes: bool,
}

/// The separator that a line like `sep=;` names for Excel.
pub fn named_separator(line: &str) -> Option<char> {
    let (start, rest) = line.trim_start_matches('"').split_at_checked(4)?;
    rest.chars()
        .next()
        .filter(|_| start.eq_ignore_ascii_case("sep="))
}

impl Dialect {
    pub fn read(self, text: &mut Text, each: Sink<Row>) -> Step {
        while let Some(line) = text.whole_line()? {
            let is_fence = line.text.starts_with("```");
            if is_fence || line.number == 1 && named_separator(&line.text).is_some() {
                continue;
            }
            let mut splitter = Splitter {
                dialect: self,
                text,
                record: line.text,
                at: 0,
                line: line.number,
            };
            each(Row {
                line: line.number,
                cells: splitter.cells()?,
            })?;
        }
        Ok(())
    }
}

/// Splits one record, and reads further lines if a cell goes on.
struct Splitter<'a, 'f> {
    dialect: Dialect,
    text: &'a mut Text<'f>,
    record: String,
    at: usize,
    line: u64,
}

impl Splitter<'_, '_> {
    fn cells(&mut self) -> Result<Vec<Value>, FileError> {
        let mut cells = vec![self.cell()?];
        while self.take_char().is_some() {
            cells.push(self.cell()?);
        }
        Ok(cells)
    }

    /// Reads up to the next separator.
    fn cell(&mut self) -> Result<Value, FileError> {
        let start = self.at;
        let separator = self.dialect.separator;
        let rest = self
            .rest()
            .trim_start_matches(|c: char| c.is_whitespace() && c != separator);
        // Excel keeps the zeros of ="007"
        let quoted = rest.strip_prefix('"').or_else(|| rest.strip_prefix("=\""));
        if let Some(quoted) = quoted.filter(|quoted| self.opens_quotes(quoted)) {
            self.at = self.record.len() - quoted.len();
            return self.quoted_cell();
        }
        let text = self.unquoted_text()?;
        let raw = &self.record[start..self.at];
        Ok(if raw == text || raw == "\\N" {
            Value::from_unquoted(raw)
        } else {
            Value::from_database(&text)
        })
    }

    /// With tabs, Excel puts some cells in quotes, but databases write quotes as they are.
    fn opens_quotes(&self, after_quote: &str) -> bool {
        if self.dialect.separator != '\t' {
            return true;
        }
        let cell = after_quote
            .split('\t')
            .next()
            .unwrap_or_default()
            .trim_end();
        let inner = cell.replace("\\\"", "").replace("\"\"", "");
        match inner.find('"') {
            Some(end) => end == inner.len() - 1,
            None => !self.dialect.has_escapes,
        }
    }

    fn quoted_cell(&mut self) -> Result<Value, FileError> {
        let first_line = self.text.line;
        let mut text = String::new();
        loop {
            match self.take_char_of_any_line()? {
                '"' if self.rest().starts_with('"') => text.extend(self.take_char()),
                '"' => break,
                '\\' if self.dialect.has_escapes => {
                    text.push(unescape_char(self.take_char_of_any_line()?))
                }
                c => text.push(c),
            }
        }
        let after = self.unquoted_text()?;
        // the quote of a later row has closed this one, and the rows between would be lost
        if self.text.line != first_line && !after.trim().is_empty() {
            return Err(FileError::without_end(self.line));
        }
        text += &after;
        let formula = text.strip_circumfix("=\"", '"');
        Ok(Value::from_database(formula.unwrap_or(&text)))
    }

    fn unquoted_text(&mut self) -> Result<String, FileError> {
        let mut text = String::new();
        while let Some(c) = self
            .rest()
            .chars()
            .next()
            .filter(|c| *c != self.dialect.separator)
        {
            self.at += c.len_utf8();
            if c == '\\' && self.dialect.has_escapes {
                text.push(unescape_char(self.take_char_of_any_line()?));
            } else {
                text.push(c);
            }
        }
        Ok(text)
    }

    fn rest(&self) -> &str {
        &self.record[self.at..]
    }

    fn take_char(&mut self) -> Option<char> {
        let c = self.rest().chars().next()?;
        self.at += c.len_utf8();
        Some(c)
    }

    fn take_char_of_any_line(&mut self) -> Result<char, FileError> {
        if let Some(c) = self.take_char() {
            return Ok(c);
        }
        let next = self
            .text
            .cut_line()?
            .ok_or_else(|| FileError::without_end(self.line))?;
        self.record.push('\n');
        self.at += 1;
        self.record += &next.text;
        if self.record.len() > RECORD_BYTES_MAX {
            return Err(FileError::too_long(self.line));
        }
        Ok('\n')
    }
}
