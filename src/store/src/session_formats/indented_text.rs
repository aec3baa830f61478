//! Indented text: shows a value of any readable format to an operator, with a line for each member.

use super::compression::decompress;
use super::document::{DEPTH_MAX, Document, Value};
use super::fields::{Fields, first_fields};
use super::formats;

/// Spring Security saves a request in a field with this in its name, with all its cookies and headers.
const SAVED_REQUEST: &[u8] = b"SAVED_REQUEST";
const HIDDEN: &[u8] = b"[hidden]";

/// The lines of a value, up to about `bytes_max`. They may contain any bytes. `None` if the value is unreadable.
pub fn to_indented_text(value: &[u8], bytes_max: usize) -> Option<Vec<Vec<u8>>> {
    let value = decompress(value);
    let parsed = formats::parse(&value)?;
    let mut text = Text {
        lines: Vec::new(),
        bytes_left: bytes_max,
    };
    text.add_members(&parsed.document, parsed.root, 0);
    Some(text.lines)
}

/// The same for the first fields of a hash. An unreadable value is shown as it is, and a saved request is hidden.
pub fn fields_to_indented_text(hash: &impl Fields, bytes_max: usize) -> Vec<Vec<u8>> {
    let mut text = Text {
        lines: Vec::new(),
        bytes_left: bytes_max,
    };
    for (name, value) in first_fields(hash) {
        let (value, parsed) = match memchr::memmem::find(name, SAVED_REQUEST) {
            Some(_) => (HIDDEN, None),
            None => (value, formats::parse_field(value)),
        };
        let name = Value::Text(name);
        match parsed {
            Some(parsed) => text.add_member(&parsed.document, name, parsed.root, 0),
            None => text.add_member(&Document::new(), name, Value::Text(value), 0),
        }
    }
    text.lines
}

struct Text {
    lines: Vec<Vec<u8>>,
    bytes_left: usize,
}

impl Text {
    fn add_members(&mut self, document: &Document<'_>, container: Value<'_>, depth: usize) {
        // a pickle can contain itself
        if depth > DEPTH_MAX {
            return;
        }
        let members: Vec<_> = document.members(container).collect();
        for member in members.into_iter().rev() {
            self.add_member(document, member.name, member.value, depth);
        }
    }

    fn add_member(
        &mut self,
        document: &Document<'_>,
        name: Value<'_>,
        value: Value<'_>,
        depth: usize,
    ) {
        if self.bytes_left == 0 {
            return;
        }
        let text = value.text();
        // Symfony keeps its token as a serialized string
        let serialized = text.as_deref().filter(|text| text.starts_with(b"O:"));
        let inner = serialized.and_then(formats::parse);
        let mut line = [b"  ".repeat(depth), describe(name), b":".to_vec()].concat();
        if inner.is_none() && document.shape(value).is_none() {
            line.push(b' ');
            line.extend(describe(value));
        }
        let read_bytes = line.len().max(serialized.map_or(0, <[u8]>::len));
        self.bytes_left = self.bytes_left.saturating_sub(read_bytes);
        self.lines.push(line);
        match inner {
            Some(inner) => self.add_members(&inner.document, inner.root, depth + 1),
            None => self.add_members(document, value, depth + 1),
        }
    }
}

fn describe(value: Value<'_>) -> Vec<u8> {
    match value {
        Value::Text(_) | Value::Escaped(_) => value.text().unwrap_or_default().into_owned(),
        Value::Integer(number) => number.to_string().into_bytes(),
        Value::Word(word) => word.to_vec(),
        Value::Container(_) => describe(Value::SKIPPED),
    }
}
