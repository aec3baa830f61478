//! Server text: makes what a directory sends safe to show in reports and log lines.

use crate::users::person_name;

/// Most characters that are kept of a server's text.
const FOREIGN_CHARS_MAX: usize = 160;

/// A server's text, made fit for one line.
pub(super) fn shorten(text: &str) -> String {
    let is_visible = |c: &char| person_name::is_one_line(c.encode_utf8(&mut [0; 4]));
    let visible = text.chars().filter(is_visible);
    visible.take(FOREIGN_CHARS_MAX).collect()
}
