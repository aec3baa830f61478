//! cjson: the JSON library of scripts. It reads and writes what Redis's does: control characters in
//! strings, bytes that are not UTF-8, and `NaN`.

use mlua::{Lua, LuaString, MultiValue, Table, Value};
use sojourn_base::limits::SCRIPT_RESULT_BYTES_MAX;

use super::budget::{self, BudgetExceeded};
use super::convert::create_string;
use crate::decide::redis::number::format_digits;

/// Deepest nesting when encoding, and when decoding.
const ENCODED_DEPTH_MAX: usize = 128;
const DECODED_DEPTH_MAX: usize = 1_000;
/// From [`SPARSE_FROM`] positions on, an array with more than `SPARSE_RATIO` positions for each
/// item is rejected as too sparse.
const SPARSE_RATIO: usize = 2;
const SPARSE_FROM: usize = 10;

/// Why encoding or decoding failed.
enum CjsonError {
    /// The script's argument is invalid.
    Invalid(String),
    Lua(mlua::Error),
}

impl From<mlua::Error> for CjsonError {
    fn from(error: mlua::Error) -> Self {
        Self::Lua(error)
    }
}

impl From<BudgetExceeded> for CjsonError {
    fn from(exceeded: BudgetExceeded) -> Self {
        Self::Lua(exceeded.into())
    }
}

fn invalid<T>(message: impl Into<String>) -> Result<T, CjsonError> {
    Err(CjsonError::Invalid(message.into()))
}

/// A value or an error message; the prelude raises the message in the script.
type CjsonResult = mlua::Result<(Option<Value>, Option<String>)>;

fn to_cjson_result(result: Result<Value, CjsonError>) -> CjsonResult {
    match result {
        Ok(value) => Ok((Some(value), None)),
        Err(CjsonError::Invalid(message)) => Ok((None, Some(message))),
        Err(CjsonError::Lua(error)) => Err(error),
    }
}

pub(super) fn encode(lua: &Lua, values: &MultiValue) -> CjsonResult {
    let mut out = Vec::new();
    let encoded = single_argument(values, "encode")
        .and_then(|value| write_value(value, ENCODED_DEPTH_MAX, &mut out));
    to_cjson_result(encoded.and_then(|()| Ok(Value::String(create_string(lua, &out)?))))
}

pub(super) fn decode(lua: &Lua, values: &MultiValue) -> CjsonResult {
    to_cjson_result(single_argument(values, "decode").and_then(|value| {
        match lua.coerce_string(value.clone())? {
            Some(text) => parse(lua, &text.as_bytes()),
            None => {
                let name = if value.is_light_userdata() {
                    "userdata"
                } else {
                    value.type_name()
                };
                invalid(format!(
                    "bad argument #1 to 'decode' (string expected, got {name})"
                ))
            }
        }
    }))
}

/// The only argument of a function.
fn single_argument<'v>(values: &'v MultiValue, function: &str) -> Result<&'v Value, CjsonError> {
    match values.len() {
        1 => Ok(&values[0]),
        _ => invalid(format!(
            "bad argument #1 to '{function}' (expected 1 argument)"
        )),
    }
}

/// Fails as Lua does when its memory is full. Unless the script catches that, its writes are undone.
fn check_size(out: &[u8]) -> Result<(), CjsonError> {
    if out.len() > SCRIPT_RESULT_BYTES_MAX {
        return Err(mlua::Error::MemoryError("not enough memory".into()).into());
    }
    Ok(())
}

fn write_value(value: &Value, depth: usize, out: &mut Vec<u8>) -> Result<(), CjsonError> {
    budget::spend(1)?;
    check_size(out)?;
    match value {
        Value::Nil => out.extend_from_slice(b"null"),
        Value::LightUserData(pointer) if pointer.0.is_null() => out.extend_from_slice(b"null"),
        Value::Boolean(flag) => out.extend_from_slice(if *flag { b"true" } else { b"false" }),
        Value::Number(n) if !n.is_finite() => {
            return invalid("Cannot serialise number: must not be NaN or Inf");
        }
        Value::Number(n) => out.extend_from_slice(format_number(*n).as_bytes()),
        Value::Integer(n) => out.extend_from_slice(format_number(*n as f64).as_bytes()),
        Value::String(text) => write_string(&text.as_bytes(), out)?,
        Value::Table(_) if depth == 0 => return invalid("Cannot serialise, excessive depth"),
        Value::Table(table) => match list_length(table)? {
            Some(length) => write_list(table, length, depth - 1, out)?,
            None => write_object(table, depth - 1, out)?,
        },
        other => {
            return invalid(format!(
                "Cannot serialise {}: type not supported",
                other.type_name()
            ));
        }
    }
    Ok(())
}

/// Formats a number with 14 digits, as Lua does.
fn format_number(n: f64) -> String {
    format_digits(n, 14)
}

/// The length of a table that is an array; `None` for other tables.
fn list_length(table: &Table) -> Result<Option<usize>, CjsonError> {
    let mut last_index = 0_usize;
    let mut count = 0;
    for pair in table.pairs::<Value, Value>() {
        budget::spend(1)?;
        // Luau returns whole numbers as integers
        let Ok((Value::Integer(at), _)) = pair else {
            return Ok(None);
        };
        let Some(at) = usize::try_from(at).ok().filter(|at| *at > 0) else {
            return Ok(None);
        };
        last_index = last_index.max(at);
        count += 1;
    }
    if last_index > count * SPARSE_RATIO && last_index > SPARSE_FROM {
        return invalid("Cannot serialise table: excessively sparse array");
    }
    Ok((count > 0).then_some(last_index))
}

fn write_list(
    table: &Table,
    length: usize,
    depth: usize,
    out: &mut Vec<u8>,
) -> Result<(), CjsonError> {
    for at in 1..=length {
        out.push(if at == 1 { b'[' } else { b',' });
        write_value(&table.raw_get(at)?, depth, out)?;
    }
    out.push(b']');
    Ok(())
}

fn write_object(table: &Table, depth: usize, out: &mut Vec<u8>) -> Result<(), CjsonError> {
    out.push(b'{');
    for (at, pair) in table.pairs::<Value, Value>().enumerate() {
        let (name, member) = pair?;
        if at > 0 {
            out.push(b',');
        }
        match &name {
            Value::String(text) => write_string(&text.as_bytes(), out)?,
            Value::Number(n) => write_string(format_number(*n).as_bytes(), out)?,
            Value::Integer(n) => write_string(format_number(*n as f64).as_bytes(), out)?,
            _ => return invalid("Cannot serialise table: table key must be a number or string"),
        }
        out.push(b':');
        write_value(&member, depth, out)?;
    }
    out.push(b'}');
    Ok(())
}

fn write_string(text: &[u8], out: &mut Vec<u8>) -> Result<(), CjsonError> {
    budget::spend_bytes(text.len())?;
    out.push(b'"');
    for byte in text {
        // escapes make a string up to six times as long
        check_size(out)?;
        match byte {
            b'"' | b'\\' | b'/' => out.extend_from_slice(&[b'\\', *byte]),
            b'\n' => out.extend_from_slice(b"\\n"),
            b'\r' => out.extend_from_slice(b"\\r"),
            b'\t' => out.extend_from_slice(b"\\t"),
            0x08 => out.extend_from_slice(b"\\b"),
            0x0c => out.extend_from_slice(b"\\f"),
            0..=0x1f | 0x7f => {
                const DIGITS: &[u8; 16] = b"0123456789abcdef";
                out.extend_from_slice(b"\\u00");
                out.extend([byte >> 4, byte & 15].map(|digit| DIGITS[usize::from(digit)]));
            }
            _ => out.push(*byte),
        }
    }
    out.push(b'"');
    Ok(())
}

/// An array or object that is being decoded; an object with the name of its next member.
struct OpenContainer {
    table: Table,
    name: Option<LuaString>,
}

/// Decodes a JSON text. Nesting uses a stack of its own, because it may be deeper than the thread's
/// stack allows.
fn parse(lua: &Lua, text: &[u8]) -> Result<Value, CjsonError> {
    budget::spend_bytes(text.len())?;
    let mut parser = CjsonParser {
        lua,
        text,
        position: 0,
    };
    let mut containers: Vec<OpenContainer> = Vec::new();
    loop {
        budget::spend(1)?;
        let mut value = match parser.next_non_blank() {
            b'[' | b'{' if containers.len() == DECODED_DEPTH_MAX => {
                let depth = DECODED_DEPTH_MAX + 1;
                let at = parser.position + 1;
                return invalid(format!(
                    "Found too many nested data structures ({depth}) at character {at}"
                ));
            }
            bracket @ (b'[' | b'{') => {
                parser.position += 1;
                let table = lua.create_table()?;
                let is_object = bracket == b'{';
                if !parser.consume(if is_object { b'}' } else { b']' }) {
                    containers.push(OpenContainer {
                        table,
                        name: is_object.then(|| parser.parse_member_name()).transpose()?,
                    });
                    continue;
                }
                Value::Table(table)
            }
            b'"' => Value::String(parser.parse_string()?),
            _ => parser.parse_literal()?,
        };
        // a value may complete the containers around it
        loop {
            let Some(OpenContainer { table, name }) = containers.pop() else {
                return if parser.next_non_blank() == 0 {
                    Ok(value)
                } else {
                    parser.fail_expected("the end")
                };
            };
            let is_object = name.is_some();
            match name {
                Some(name) => table.raw_set(name, value)?,
                None => table.raw_push(value)?,
            }
            if parser.consume(b',') {
                containers.push(OpenContainer {
                    table,
                    name: is_object.then(|| parser.parse_member_name()).transpose()?,
                });
                break;
            }
            if !parser.consume(if is_object { b'}' } else { b']' }) {
                return parser.fail_expected(if is_object {
                    "comma or object end"
                } else {
                    "comma or array end"
                });
            }
            value = Value::Table(table);
        }
    }
}

struct CjsonParser<'t> {
    lua: &'t Lua,
    text: &'t [u8],
    position: usize,
}

impl CjsonParser<'_> {
    /// The next byte; 0 at the end of the text.
    fn current_byte(&self) -> u8 {
        self.text.get(self.position).copied().unwrap_or(0)
    }

    /// Skips whitespace; returns the next byte.
    fn next_non_blank(&mut self) -> u8 {
        while matches!(self.current_byte(), b' ' | b'\t' | b'\n' | b'\r') {
            self.position += 1;
        }
        self.current_byte()
    }

    fn consume(&mut self, expected: u8) -> bool {
        let is_next = self.next_non_blank() == expected;
        self.position += usize::from(is_next);
        is_next
    }

    fn fail_expected<T>(&self, what: &str) -> Result<T, CjsonError> {
        invalid(format!(
            "Expected {what} but found invalid token at character {}",
            self.position + 1
        ))
    }

    /// Parses a member's name and the colon after it.
    fn parse_member_name(&mut self) -> Result<LuaString, CjsonError> {
        if self.next_non_blank() != b'"' {
            return self.fail_expected("object key string");
        }
        let name = self.parse_string()?;
        if self.consume(b':') {
            Ok(name)
        } else {
            self.fail_expected("colon")
        }
    }

    fn parse_string(&mut self) -> Result<LuaString, CjsonError> {
        let mut text = Vec::new();
        loop {
            self.position += 1;
            match self.current_byte() {
                0 => return self.fail_expected("the end of a string"),
                b'"' => break,
                b'\\' => {
                    self.position += 1;
                    text.push(match self.current_byte() {
                        escaped @ (b'"' | b'\\' | b'/') => escaped,
                        b'b' => 0x08,
                        b'f' => 0x0c,
                        b'n' => b'\n',
                        b'r' => b'\r',
                        b't' => b'\t',
                        b'u' => {
                            let Some(character) = self.parse_unicode_escape() else {
                                return self.fail_expected("unicode escape code");
                            };
                            text.extend_from_slice(character.encode_utf8(&mut [0; 4]).as_bytes());
                            continue;
                        }
                        _ => return self.fail_expected("escape code"),
                    });
                }
                byte => text.push(byte),
            }
        }
        self.position += 1;
        Ok(create_string(self.lua, &text)?)
    }

    /// Parses `uXXXX`, or two of these for a surrogate pair. Ends at the last digit.
    fn parse_unicode_escape(&mut self) -> Option<char> {
        let first = self.parse_utf16_unit()?;
        let is_surrogate =
            (0xd800..0xdc00).contains(&first) && self.text[self.position + 1..].starts_with(b"\\u");
        self.position += if is_surrogate { 2 } else { 0 };
        let second = if is_surrogate {
            Some(self.parse_utf16_unit()?)
        } else {
            None
        };
        char::decode_utf16([first].into_iter().chain(second))
            .next()?
            .ok()
    }

    fn parse_utf16_unit(&mut self) -> Option<u16> {
        let digits = self
            .text
            .get(self.position + 1..self.position + 5)
            .filter(|digits| digits.iter().all(u8::is_ascii_hexdigit))?;
        self.position += 4;
        u16::from_str_radix(std::str::from_utf8(digits).ok()?, 16).ok()
    }

    /// Parses a number, `true`, `false` or `null`.
    fn parse_literal(&mut self) -> Result<Value, CjsonError> {
        let rest = &self.text[self.position.min(self.text.len())..];
        let is_in_word = |byte: &&u8| byte.is_ascii_alphanumeric() || b"+-.".contains(byte);
        let length = rest.iter().take_while(is_in_word).count();
        let value = match std::str::from_utf8(&rest[..length]).unwrap_or_default() {
            "true" => Some(Value::Boolean(true)),
            "false" => Some(Value::Boolean(false)),
            "null" => Some(Value::NULL),
            word => word
                .parse()
                .ok()
                .filter(|_| !word.starts_with('.'))
                .map(Value::Number),
        };
        let Some(value) = value else {
            return self.fail_expected("value");
        };
        self.position += length;
        Ok(value)
    }
}
