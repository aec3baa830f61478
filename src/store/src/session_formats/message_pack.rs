//! MessagePack: reads a value as Flask-Session writes it.

use super::document::{Document, Shape, Token, Tokens, Value};

pub(super) fn read<'a>(document: &mut Document<'a>, bytes: &'a [u8]) -> Option<Value<'a>> {
    let mut reader = Reader {
        rest: bytes,
        unread: Vec::new(),
    };
    let value = document.read_tokens(&mut reader)?;
    reader.rest.is_empty().then_some(value)
}

struct Reader<'a> {
    rest: &'a [u8],
    /// How many values each open container still has. Keys are values, too.
    unread: Vec<u64>,
}

impl<'a> Tokens<'a> for Reader<'a> {
    fn read_token(&mut self) -> Option<Token<'a>> {
        if self.unread.pop_if(|count| *count == 0).is_some() {
            return Some(Token::Close);
        }
        if let Some(count) = self.unread.last_mut() {
            *count -= 1;
        }
        let first = *self.rest.split_off_first()?;
        let (shape, count) = match first {
            0x80..=0x8f => (Shape::Map, 2 * u64::from(first & 0x0f)),
            0x90..=0x9f => (Shape::List, u64::from(first & 0x0f)),
            0xdc..=0xdd => (Shape::List, self.read_number(2 << (first - 0xdc))?),
            0xde..=0xdf => (Shape::Map, 2 * self.read_number(2 << (first - 0xde))?),
            _ => return self.read_scalar(first).map(Token::Scalar),
        };
        self.unread.push(count);
        Some(Token::Open(shape))
    }
}

impl<'a> Reader<'a> {
    fn read_scalar(&mut self, first: u8) -> Option<Value<'a>> {
        let skipped = match first {
            0x00..=0x7f | 0xe0.. => return Some(Value::Integer(first.cast_signed().into())),
            0xcc..=0xcf => {
                let number = i64::try_from(self.read_number(1 << (first - 0xcc))?);
                return Some(number.map_or(Value::SKIPPED, Value::Integer));
            }
            0xd0..=0xd3 => {
                let width: u64 = 1 << (first - 0xd0);
                let unused_bits = 64 - 8 * width;
                let number = (self.read_number(width)? << unused_bits).cast_signed();
                return Some(Value::Integer(number >> unused_bits));
            }
            0xa0..=0xbf => return self.take(u64::from(first & 0x1f)).map(Value::Text),
            0xd9..=0xdb => {
                let length = self.read_number(1 << (first - 0xd9))?;
                return self.take(length).map(Value::Text);
            }
            0xc0 => return Some(Value::NULL),
            0xc2 => return Some(Value::FALSE),
            0xc3 => return Some(Value::TRUE),
            // bytes
            0xc4..=0xc6 => self.read_number(1 << (first - 0xc4))?,
            // extensions, which have a byte for their type
            0xc7..=0xc9 => 1 + self.read_number(1 << (first - 0xc7))?,
            0xd4..=0xd8 => 1 + (1 << (first - 0xd4)),
            // floats
            0xca..=0xcb => 4 << (first - 0xca),
            _ => return None,
        };
        self.take(skipped).map(|_| Value::SKIPPED)
    }

    /// With the highest byte first.
    fn read_number(&mut self, width: u64) -> Option<u64> {
        let bytes = self.take(width)?.iter();
        Some(bytes.fold(0, |number, byte| number << 8 | u64::from(*byte)))
    }

    fn take(&mut self, length: u64) -> Option<&'a [u8]> {
        self.rest.split_off(..usize::try_from(length).ok()?)
    }
}
