//! JSON: reads what JavaScript and Python write, which a strict parser may refuse: `NaN`, or half an emoji.
//!
//! It checks only that brackets and quotes are balanced.

use std::borrow::Cow;

use super::document::{Document, Shape, Token, Tokens, Value};

pub(super) fn read<'a>(document: &mut Document<'a>, bytes: &'a [u8]) -> Option<Value<'a>> {
    let mut reader = Reader { rest: bytes };
    let value = document.read_tokens(&mut reader)?;
    reader.rest.trim_ascii().is_empty().then_some(value)
}

struct Reader<'a> {
    rest: &'a [u8],
}

impl<'a> Tokens<'a> for Reader<'a> {
    fn read_token(&mut self) -> Option<Token<'a>> {
        read_token(&mut self.rest)
    }
}

/// The name of the first member, if the bytes begin with an object that has one.
pub(super) fn read_first_name(mut bytes: &[u8]) -> Option<Cow<'_, [u8]>> {
    match (read_token(&mut bytes)?, read_token(&mut bytes)?) {
        (Token::Open(Shape::Map), Token::Scalar(name)) => name.text(),
        _ => None,
    }
}

fn read_token<'a>(rest: &mut &'a [u8]) -> Option<Token<'a>> {
    let start = rest.iter().position(|byte| !is_separator(*byte))?;
    *rest = &rest[start..];
    let bracket = match rest[0] {
        b'{' => Token::Open(Shape::Map),
        b'[' => Token::Open(Shape::List),
        b'}' | b']' => Token::Close,
        b'"' => return read_string(rest).map(Token::Scalar),
        _ => return read_word(rest).map(Token::Scalar),
    };
    *rest = &rest[1..];
    Some(bracket)
}

fn is_separator(byte: u8) -> bool {
    byte == b',' || byte == b':' || byte.is_ascii_whitespace()
}

fn read_string<'a>(rest: &mut &'a [u8]) -> Option<Value<'a>> {
    let mut end = 1;
    let mut has_escapes = false;
    loop {
        end += memchr::memchr2(b'"', b'\\', rest.get(end..)?)?;
        if rest[end] == b'"' {
            break;
        }
        has_escapes = true;
        end += 2;
    }
    let quoted = rest.split_off(..=end)?;
    Some(if has_escapes {
        Value::Escaped(quoted)
    } else {
        Value::Text(&quoted[1..end])
    })
}

fn read_word<'a>(rest: &mut &'a [u8]) -> Option<Value<'a>> {
    let is_end = |byte: &u8| !byte.is_ascii_alphanumeric() && !matches!(byte, b'+' | b'-' | b'.');
    let length = rest.iter().position(is_end).unwrap_or(rest.len());
    let word = rest.split_off(..length)?;
    if word.first()?.is_ascii_alphabetic() {
        return Some(Value::Word(word));
    }
    let number = str::from_utf8(word).ok()?.parse();
    Some(number.map_or(Value::Word(word), Value::Integer))
}
