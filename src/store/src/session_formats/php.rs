//! PHP: reads what `serialize()` writes, and the sessions of PHP's three serialize handlers.
//!
//! With the default handler, each variable is its name, `|`, and its value: `visits|i:1;name|s:3:"Ada";`.
//! `php_binary` writes the length of the name before it instead, and `php_serialize` writes one array.
//!
//! An object that has occurred before is written as its number, as in `user|r:2;`, so the reader numbers the values as
//! PHP does.

use super::document::{Document, Shape, Token, Tokens, Value};

/// A longer text before a `|` is taken for something else than the name of a variable.
const NAME_BYTES_MAX: usize = 1024;

pub(super) fn read_serialized<'a>(
    document: &mut Document<'a>,
    bytes: &'a [u8],
) -> Option<Value<'a>> {
    let mut reader = Reader::new(bytes);
    let value = document.read_tokens(&mut reader)?;
    reader.rest.is_empty().then_some(value)
}

pub(super) fn read_session<'a>(document: &mut Document<'a>, bytes: &'a [u8]) -> Option<Value<'a>> {
    read_variables(document, bytes, |rest| {
        read_until(rest, b'|', NAME_BYTES_MAX)
    })
}

pub(super) fn read_binary_session<'a>(
    document: &mut Document<'a>,
    bytes: &'a [u8],
) -> Option<Value<'a>> {
    read_variables(document, bytes, |rest| {
        let length = *rest.split_off_first()?;
        rest.split_off(..usize::from(length))
    })
}

/// `None` unless there is at least one variable.
fn read_variables<'a>(
    document: &mut Document<'a>,
    bytes: &'a [u8],
    read_name: fn(&mut &'a [u8]) -> Option<&'a [u8]>,
) -> Option<Value<'a>> {
    let mut reader = Reader::new(bytes);
    let mut session = None;
    while !reader.rest.is_empty() {
        let name = read_name(&mut reader.rest)?;
        if name.is_empty() || name.iter().any(u8::is_ascii_control) {
            return None;
        }
        let value = document.read_tokens(&mut reader)?;
        // only now, because most values that are no session have failed before
        let variables = *session.get_or_insert_with(|| document.add_container(Shape::Map));
        document.add_member(variables, Value::Text(name), value);
    }
    session
}

struct Reader<'a> {
    rest: &'a [u8],
    /// By their numbers, which begin with 1. Names have none.
    values: Vec<Value<'a>>,
    /// An object that serializes itself may use up any count of numbers, so later values get none.
    has_lost_count: bool,
    depth: usize,
    expects_name: bool,
}

impl<'a> Reader<'a> {
    fn new(bytes: &'a [u8]) -> Self {
        Self {
            rest: bytes,
            values: Vec::new(),
            has_lost_count: false,
            depth: 0,
            expects_name: false,
        }
    }

    fn read_value(&mut self) -> Option<Token<'a>> {
        let kind = *self.rest.first()?;
        let token = match kind {
            b'r' | b'R' => Token::Scalar(self.read_reference()?),
            _ => read_literal(&mut self.rest)?,
        };
        self.has_lost_count |= kind == b'C';
        // `R` is another name for the same variable, and `r` another variable with the same object
        if kind != b'R' && !self.has_lost_count {
            self.values.push(match token {
                Token::Scalar(scalar) => scalar,
                Token::Open(_) | Token::Close => Value::SKIPPED,
            });
        }
        Some(token)
    }

    fn read_reference(&mut self) -> Option<Value<'a>> {
        self.rest.split_off_first()?;
        consume(&mut self.rest, b":")?;
        let number = read_count(&mut self.rest, b';')?;
        let value = self.values.get(number.checked_sub(1)?);
        Some(value.copied().unwrap_or(Value::SKIPPED))
    }
}

impl<'a> Tokens<'a> for Reader<'a> {
    fn read_token(&mut self) -> Option<Token<'a>> {
        let token = if consume(&mut self.rest, b"}").is_some() {
            self.depth = self.depth.checked_sub(1)?;
            Token::Close
        } else if self.expects_name {
            self.expects_name = false;
            return read_literal(&mut self.rest);
        } else {
            self.read_value()?
        };
        self.depth += usize::from(matches!(token, Token::Open(_)));
        self.expects_name = self.depth > 0;
        Some(token)
    }

    fn note_container(&mut self, container: Value<'a>) {
        if let Some(last) = self.values.last_mut().filter(|_| !self.has_lost_count) {
            *last = container;
        }
    }
}

/// Reads a scalar, or the beginning of a container.
fn read_literal<'a>(rest: &mut &'a [u8]) -> Option<Token<'a>> {
    if consume(rest, b"N;").is_some() {
        return Some(Token::Scalar(Value::NULL));
    }
    let kind = *rest.split_off_first()?;
    consume(rest, b":")?;
    let scalar = match kind {
        b'i' => {
            let number = str::from_utf8(read_number(rest, b';')?).ok()?.parse();
            number.map_or(Value::SKIPPED, Value::Integer)
        }
        b'b' => match read_number(rest, b';')? {
            b"0" => Value::FALSE,
            _ => Value::TRUE,
        },
        b'd' => Value::Word(read_number(rest, b';')?),
        b's' => Value::Text(read_counted(rest, b"\"", b"\";")?),
        // a case of an enum
        b'E' => Value::Word(read_counted(rest, b"\"", b"\";")?),
        b'a' => return read_opening(rest, Shape::Map),
        b'O' => {
            read_counted(rest, b"\"", b"\":")?;
            return read_opening(rest, Shape::Object);
        }
        // an object that serializes itself
        b'C' => {
            read_counted(rest, b"\"", b"\":")?;
            read_counted(rest, b"{", b"}").map(|_| Value::SKIPPED)?
        }
        _ => return None,
    };
    Some(Token::Scalar(scalar))
}

/// Reads `2:{`.
fn read_opening<'a>(rest: &mut &[u8], shape: Shape) -> Option<Token<'a>> {
    read_number(rest, b':')?;
    consume(rest, b"{").map(|()| Token::Open(shape))
}

/// Reads a length, a colon, and as many bytes between `open` and `close`.
fn read_counted<'a>(rest: &mut &'a [u8], open: &[u8], close: &[u8]) -> Option<&'a [u8]> {
    let length = read_count(rest, b':')?;
    consume(rest, open)?;
    let content = rest.split_off(..length)?;
    consume(rest, close).map(|()| content)
}

fn read_count(rest: &mut &[u8], end: u8) -> Option<usize> {
    str::from_utf8(read_number(rest, end)?).ok()?.parse().ok()
}

fn read_number<'a>(rest: &mut &'a [u8], end: u8) -> Option<&'a [u8]> {
    // `serialize_precision` allows floats with many digits
    const DIGITS_MAX: usize = 128;
    read_until(rest, end, DIGITS_MAX).filter(|digits| !digits.is_empty())
}

fn read_until<'a>(rest: &mut &'a [u8], end: u8, length_max: usize) -> Option<&'a [u8]> {
    let length = memchr::memchr(end, &rest[..rest.len().min(length_max + 1)])?;
    let text = rest.split_off(..length)?;
    consume(rest, &[end]).map(|()| text)
}

fn consume(rest: &mut &[u8], expected: &[u8]) -> Option<()> {
    *rest = rest.strip_prefix(expected)?;
    Some(())
}
