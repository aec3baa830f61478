//! Server text: makes what a directory sends safe to show in reports and log lines.

use crate::users::person_name;

/// Most characters that `shorten` keeps of a text from an LDAP server, such as a DN or an error message.
const FOREIGN_CHARS_MAX: usize = 160;

/// Makes a text from an LDAP server safe to show on one line: drops control characters and limits the length.
pub(super) fn shorten(text: &str) -> String {
    let is_visible = |c: &char| person_name::is_one_line(c.encode_utf8(&mut [0; 4]));
    let visible = text.chars().filter(is_visible);
    visible.take(FOREIGN_CHARS_MAX).collect()
}
