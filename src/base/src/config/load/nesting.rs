//! Nesting: finds TOML that is nested too deeply, before it is parsed.
//!
//! The parser allows 80 nested tables, and 80 parts in each of their keys. Together these are
//! thousands of levels, which overflow the stack while the parser builds its result.

use crate::limits::SETTINGS_NESTING_MAX;

/// The number of the first line in which brackets and dotted keys exceed the limit.
pub(super) fn find_too_deep_line(text: &str) -> Option<usize> {
    // the depth just inside each open bracket
    let mut open_brackets = Vec::new();
    let mut depth = 0;
    let mut rest = text.as_bytes();
    while let Some(byte) = rest.first() {
        let mut length = 1;
        match byte {
            b'#' => length = rest.iter().take_while(|byte| **byte != b'\n').count(),
            b'"' | b'\'' => length = string_length(rest),
            b'.' => depth += 1,
            b'[' | b'{' => {
                depth += 1;
                open_brackets.push(depth);
            }
            b']' | b'}' => _ = open_brackets.pop(),
            b',' | b'\n' => depth = open_brackets.last().copied().unwrap_or(0),
            _ => {}
        }
        rest = &rest[length..];
        if depth > SETTINGS_NESTING_MAX {
            return Some(text[..text.len() - rest.len()].lines().count());
        }
    }
    None
}

/// The bytes of the string with which `text` begins, including its quotes.
fn string_length(text: &[u8]) -> usize {
    let quote = text[0];
    let is_multiline = text.starts_with(&[quote; 3]);
    let delimiter_length = if is_multiline { 3 } else { 1 };
    let mut at = delimiter_length;
    while at < text.len() {
        // a multiline string may end in quotes of its own
        let quotes = text[at..].iter().take_while(|byte| **byte == quote).count();
        if quotes >= delimiter_length {
            return at + quotes;
        }
        let is_escape = quote == b'"' && text[at] == b'\\';
        at += if is_escape { 2 } else { 1 };
    }
    text.len()
}
