//! Marshal: reads what Ruby's `Marshal.dump` writes, also inside an entry of Rails' cache.
//!
//! A symbol or an object that has occurred before is written as its number, so the reader numbers them as
//! Ruby does. Ruby's `doc/marshal.rdoc` describes the format.

use super::document::{Document, Shape, Value, little_endian};

/// Bounds the recursion. Rails refuses parameters that are nested more than 100 levels deep.
const NESTING_MAX: usize = 256;
/// From Rails 7.1 on, a cache entry has a header: one of these, its expiry as a double, and the length of its version.
const CACHE_SIGNATURE: &[u8] = b"\0\x11\x01";
const COMPRESSED_CACHE_SIGNATURE: &[u8] = b"\0\x11\x81";
const CACHE_EXPIRY_BYTES: usize = 8;

pub(super) fn read<'a>(document: &mut Document<'a>, bytes: &'a [u8]) -> Option<Value<'a>> {
    if let Some(header) = bytes.strip_prefix(CACHE_SIGNATURE) {
        return read_dump(document, skip_header(header)?);
    }
    // Rails 7.0 dumps an array of the value and its expiry
    if let Some(dump) = bytes.strip_prefix(b"\0") {
        let entry = read_dump(document, dump)?;
        return document.get(entry, "0");
    }
    // earlier versions dump an `ActiveSupport::Cache::Entry`
    let root = read_dump(document, bytes)?;
    Some(document.get(root, "@value").unwrap_or(root))
}

/// The zlib stream in a compressed entry of Rails' cache, in its formats 6.1 and 7.1.
pub(super) fn find_compressed(bytes: &[u8]) -> Option<&[u8]> {
    if let Some(header) = bytes.strip_prefix(COMPRESSED_CACHE_SIGNATURE) {
        return skip_header(header);
    }
    let mut document = Document::new();
    let entry = read_dump(&mut document, bytes)?;
    match (
        document.get(entry, "@compressed")?,
        document.get(entry, "@value")?,
    ) {
        (Value::TRUE, Value::Text(stream)) => Some(stream),
        _ => None,
    }
}

/// What follows the expiry and the version of a cache entry.
fn skip_header(header: &[u8]) -> Option<&[u8]> {
    let (version_bytes, rest) = header.get(CACHE_EXPIRY_BYTES..)?.split_first_chunk()?;
    // -1 stands for no version
    let version_bytes = usize::try_from(i32::from_le_bytes(*version_bytes)).unwrap_or(0);
    rest.get(version_bytes..)
}

fn read_dump<'a>(document: &mut Document<'a>, bytes: &'a [u8]) -> Option<Value<'a>> {
    let mut reader = Reader {
        document,
        rest: bytes.strip_prefix(b"\x04\x08")?,
        symbols: Vec::new(),
        objects: Vec::new(),
        depth: 0,
    };
    let value = reader.read_value()?;
    reader.rest.is_empty().then_some(value)
}

struct Reader<'d, 'a> {
    document: &'d mut Document<'a>,
    rest: &'a [u8],
    symbols: Vec<&'a [u8]>,
    objects: Vec<Value<'a>>,
    depth: usize,
}

impl<'a> Reader<'_, 'a> {
    fn read_value(&mut self) -> Option<Value<'a>> {
        if self.depth == NESTING_MAX {
            return None;
        }
        self.document.count_step()?;
        self.depth += 1;
        let kind = *self.rest.split_off_first()?;
        let value = self.read_kind(kind);
        self.depth -= 1;
        value
    }

    fn read_kind(&mut self, kind: u8) -> Option<Value<'a>> {
        match kind {
            b'0' => Some(Value::NULL),
            b'T' => Some(Value::TRUE),
            b'F' => Some(Value::FALSE),
            b'i' => self.read_integer().map(Value::Integer),
            b'l' => self.read_bignum().map(|number| self.register(number)),
            b'"' => self
                .read_bytes()
                .map(|text| self.register(Value::Text(text))),
            // a float, a class and a module
            b'f' | b'c' | b'm' => self
                .read_bytes()
                .map(|word| self.register(Value::Word(word))),
            // a regular expression, with a byte for its options
            b'/' => {
                let source = self.read_bytes()?;
                self.rest.split_off_first()?;
                Some(self.register(Value::Word(source)))
            }
            b':' => {
                let name = self.read_bytes()?;
                self.symbols.push(name);
                Some(Value::Text(name))
            }
            b';' => {
                let number = self.read_count()?;
                self.symbols.get(number).copied().map(Value::Text)
            }
            b'@' => {
                let number = self.read_count()?;
                self.objects.get(number).copied()
            }
            b'[' => self.read_array(),
            b'{' => self.read_map(),
            // a hash with a default value
            b'}' => self.read_map().filter(|_| self.read_value().is_some()),
            // an object and a struct, after the name of their class
            b'o' | b'S' => self.read_value().and_then(|_| self.read_map()),
            // a subclass of a built-in class, and an object that a module extends
            b'C' | b'e' => self.read_value().and_then(|_| self.read_value()),
            // an object that dumps itself as another value
            b'U' | b'd' => {
                self.read_value()?;
                self.register(Value::SKIPPED);
                self.read_value()
            }
            b'u' => self
                .skip_custom_bytes()
                .map(|()| self.register(Value::SKIPPED)),
            b'I' => self.read_with_variables(),
            _ => None,
        }
    }

    /// Reads a value and skips its instance variables, such as the encoding of a string.
    fn read_with_variables(&mut self) -> Option<Value<'a>> {
        // an object that dumps itself as bytes, such as a `Time`, gets its number after its variables
        if let Some(rest) = self.rest.strip_prefix(b"u") {
            self.rest = rest;
            self.skip_custom_bytes()?;
            self.read_pairs(Value::SKIPPED)?;
            return Some(self.register(Value::SKIPPED));
        }
        let value = self.read_value()?;
        self.read_pairs(Value::SKIPPED).map(|()| value)
    }

    fn skip_custom_bytes(&mut self) -> Option<()> {
        self.read_value()?;
        self.read_bytes().map(drop)
    }

    fn read_array(&mut self) -> Option<Value<'a>> {
        let array = self.document.add_container(Shape::List);
        self.register(array);
        for _ in 0..self.read_count()? {
            let element = self.read_value()?;
            self.document.add_element(array, element);
        }
        Some(array)
    }

    fn read_map(&mut self) -> Option<Value<'a>> {
        let map = self.document.add_container(Shape::Map);
        self.register(map);
        self.read_pairs(map).map(|()| map)
    }

    fn read_pairs(&mut self, map: Value<'a>) -> Option<()> {
        for _ in 0..self.read_count()? {
            let name = self.read_value()?;
            let value = self.read_value()?;
            self.document.add_member(map, name, value);
        }
        Some(())
    }

    fn register(&mut self, object: Value<'a>) -> Value<'a> {
        self.objects.push(object);
        object
    }

    /// A small number is one byte, offset by 5. Otherwise that byte has the sign, and says how many follow.
    fn read_integer(&mut self) -> Option<i64> {
        let first = i64::from(self.rest.split_off_first()?.cast_signed());
        match first {
            5.. => Some(first - 5),
            ..=-5 => Some(first + 5),
            _ => {
                let width = first.unsigned_abs() as usize;
                let number = little_endian(self.rest.split_off(..width)?).cast_signed();
                Some(number - (i64::from(first < 0) << (8 * width)))
            }
        }
    }

    /// An ID from 2^30 on is written like this: a sign, and words of two bytes.
    fn read_bignum(&mut self) -> Option<Value<'a>> {
        let is_positive = *self.rest.split_off_first()? == b'+';
        let length = self.read_count()?.checked_mul(2)?;
        let bytes = self.rest.split_off(..length)?;
        let number = (is_positive && length <= 8).then(|| little_endian(bytes));
        let number = number.and_then(|number| i64::try_from(number).ok());
        Some(number.map_or(Value::SKIPPED, Value::Integer))
    }

    fn read_count(&mut self) -> Option<usize> {
        usize::try_from(self.read_integer()?).ok()
    }

    fn read_bytes(&mut self) -> Option<&'a [u8]> {
        let length = self.read_count()?;
        self.rest.split_off(..length)
    }
}
