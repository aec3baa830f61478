//! Formats: chooses the reader for a value by its first bytes.

use sojourn_base::limits::REDIS_VALUE_BYTES_MAX;

use super::compression::decompress;
use super::document::{Document, Value};
use super::{java, json, marshal, message_pack, php, pickle};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Format {
    Json,
    Pickle,
    MessagePack,
    Marshal,
    /// PHP's default `session.serialize_handler`.
    PhpSession,
    /// The handler `php_binary`.
    PhpBinary,
    /// What `serialize()` writes: for the handler `php_serialize`, and for the caches of Laravel and Symfony.
    PhpValue,
    /// Only for a field of a hash.
    Java,
    /// Only for a field of a hash: UTF-8 without any envelope.
    Text,
}

/// Its root is a container, unless it is a field of a hash.
pub(super) struct Parsed<'a> {
    pub format: Format,
    pub document: Document<'a>,
    pub root: Value<'a>,
}

impl Format {
    /// The formats that a value with this beginning may have, the likeliest first.
    pub fn candidates(bytes: &[u8]) -> &'static [Self] {
        match bytes {
            [] => &[],
            [b'{' | b'[', ..] => &[Self::Json, Self::PhpSession, Self::PhpBinary],
            [0x80, ..] => &[Self::Pickle, Self::MessagePack],
            [0x81..=0x8f, ..] => &[Self::MessagePack],
            // a record of tower-sessions: a list of three, which begins with 16 bytes
            [0x93, 0xc4, 0x10, ..] => &[Self::MessagePack],
            [0xde | 0xdf, ..] => &[Self::MessagePack, Self::PhpSession],
            [4, 8, ..] | [0, 4 | 0x11, ..] => &[Self::Marshal],
            [b'a' | b's' | b'O', b':', ..] => &[Self::PhpValue, Self::PhpSession],
            _ => &[Self::PhpSession, Self::PhpBinary],
        }
    }

    /// `None` for a scalar.
    pub fn parse(self, bytes: &[u8]) -> Option<Parsed<'_>> {
        let parsed = self.read(bytes)?;
        parsed.document.shape(parsed.root)?;
        Some(parsed)
    }

    fn read(self, bytes: &[u8]) -> Option<Parsed<'_>> {
        let mut document = Document::new();
        let read = match self {
            Self::Json => json::read,
            Self::Pickle => pickle::read,
            Self::MessagePack => message_pack::read,
            Self::Marshal => marshal::read,
            Self::PhpSession => php::read_session,
            Self::PhpBinary => php::read_binary_session,
            Self::PhpValue => read_php_value,
            Self::Java => java::read,
            Self::Text => read_text,
        };
        let root = read(&mut document, bytes)?;
        Some(Parsed {
            format: self,
            document,
            root,
        })
    }
}

/// `None` for a scalar, and for a value that is encrypted or still compressed.
pub(super) fn parse(bytes: &[u8]) -> Option<Parsed<'_>> {
    let mut formats = Format::candidates(bytes).iter();
    formats.find_map(|format| format.parse(bytes))
}

/// The value of a field of a hash, which may be a scalar. `None` for other binary data.
pub(super) fn parse_field(bytes: &[u8]) -> Option<Parsed<'_>> {
    if bytes.len() > REDIS_VALUE_BYTES_MAX {
        return None;
    }
    match bytes {
        [0xac, 0xed, ..] => Format::Java.read(bytes),
        [b'"', .., b'"'] | b"null" | b"false" => Format::Json.read(bytes),
        _ => parse(bytes).or_else(|| Format::Text.read(bytes)),
    }
}

/// An empty `dict` in the format of this session of Django. Its caches also read it if they compress other values.
pub(crate) fn to_empty_session(session: &[u8]) -> Option<&'static [u8]> {
    match parse(&decompress(session))?.format {
        Format::Json => Some(b"{}"),
        Format::Pickle => Some(b"\x80\x02}."),
        Format::MessagePack => Some(b"\x80"),
        Format::Marshal
        | Format::PhpSession
        | Format::PhpBinary
        | Format::PhpValue
        | Format::Java
        | Format::Text => None,
    }
}

fn read_text<'a>(_: &mut Document<'a>, bytes: &'a [u8]) -> Option<Value<'a>> {
    let is_binary = |letter: char| letter.is_control() && !letter.is_whitespace();
    let text = str::from_utf8(bytes).ok()?;
    (!text.contains(is_binary)).then_some(Value::Text(bytes))
}

/// Laravel serializes a session, and its cache store serializes that string again.
fn read_php_value<'a>(document: &mut Document<'a>, bytes: &'a [u8]) -> Option<Value<'a>> {
    match php::read_serialized(document, bytes)? {
        Value::Text(inner @ [b'{', ..]) => json::read(document, inner),
        Value::Text(inner) => php::read_serialized(document, inner),
        value => Some(value),
    }
}
