//! csvde: the entries of a directory as rows of a table, as Active Directory's `csvde` writes them.
//!
//! The values of an attribute share one cell, with semicolons between them. A value that is not
//! ASCII is written in hex, as `X'4dc3bc…'`.

use super::{entries, find_other_class};
use crate::record::{Value, Values, texts};
use crate::tables::escapes::bytes_from_hex;

/// Why the row is no person, or `None` if it is one.
pub fn why_skipped(values: &Values) -> Option<String> {
    let has = |name| texts(values, name).next().is_some();
    if has("objectClass") {
        return find_other_class(values);
    }
    (has("member") || has("groupType")).then(|| "not a person, but a group".to_owned())
}

/// Gives the cells the values that they have in LDIF.
pub fn decode(values: &mut Values) {
    let has_display_name = texts(values, "displayName").next().is_some();
    for (name, value) in values {
        if name.eq_ignore_ascii_case("name") && has_display_name {
            // it repeats the start of the distinguished name, which may be a user name
            *value = Value::Empty;
        } else if value.text().contains("X'") || value.text().contains(r"\\") {
            *value = decode_cell(name, value.text());
        }
    }
}

fn decode_cell(name: &str, cell: &str) -> Value {
    let mut parts = Vec::new();
    for part in cell.split(';') {
        let digits = part.strip_circumfix("X'", '\'');
        match digits.and_then(bytes_from_hex) {
            Some(bytes) => match entries::from_bytes(name, &bytes) {
                unusable @ Value::Unusable(_) => return unusable,
                value => parts.push(value.text().to_owned()),
            },
            // the backslash in `CN=Sales\, North` may be doubled
            None => parts.push(part.replace(r"\\", r"\")),
        }
    }
    Value::from_text(&parts.join(";"))
}
