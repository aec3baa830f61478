//! Java: reads what `ObjectOutputStream` writes, which is Spring Session's default for each field.
//!
//! An object becomes a map of its fields, with the name of its class in `@class`, as Jackson writes it. The maps and
//! lists of `java.util` and boxed integers become plain values, so that one path fits both formats.
//!
//! The work is linear in the bytes: each value takes at least one, and a class has few superclasses.
//! The grammar is in chapter 6 of the Java Object Serialization Specification.

use std::rc::Rc;

use super::document::{Document, Shape, Value};

pub(super) const CLASS_MEMBER: &str = "@class";

const HEADER: &[u8] = b"\xac\xed\x00\x05";
/// The number of the first object to which a stream can refer.
const FIRST_HANDLE: usize = 0x7e_0000;
/// Most objects and class descriptions inside each other. A security context has about ten.
const NESTING_MAX: usize = 100;
const SUPERCLASSES_MAX: usize = 20;

const NULL: u8 = 0x70;
const REFERENCE: u8 = 0x71;
const CLASS_DESCRIPTION: u8 = 0x72;
const OBJECT: u8 = 0x73;
const STRING: u8 = 0x74;
const ARRAY: u8 = 0x75;
const CLASS: u8 = 0x76;
const BLOCK: u8 = 0x77;
const END_OF_BLOCKS: u8 = 0x78;
const LONG_BLOCK: u8 = 0x7a;
const LONG_STRING: u8 = 0x7c;
const PROXY_DESCRIPTION: u8 = 0x7d;
const ENUM: u8 = 0x7e;

/// Flags of a class. With either, an object has data that the class has written itself.
const HAS_WRITE_METHOD: u8 = 1;
const IS_EXTERNALIZABLE: u8 = 4;

/// They write their keys and values in turns.
const MAPS: [&[u8]; 4] = [
    b"java.util.HashMap",
    b"java.util.Hashtable",
    b"java.util.TreeMap",
    b"java.util.concurrent.ConcurrentHashMap",
];

pub(super) fn read<'a>(document: &mut Document<'a>, bytes: &'a [u8]) -> Option<Value<'a>> {
    let mut reader = Reader {
        document,
        rest: bytes.strip_prefix(HEADER)?,
        handles: Vec::new(),
    };
    let value = reader.read_value(NESTING_MAX)?;
    reader.rest.is_empty().then_some(value)
}

#[derive(Default)]
struct Class<'a> {
    /// Empty for a proxy.
    name: &'a [u8],
    flags: u8,
    fields: Vec<Field<'a>>,
}

impl Class<'_> {
    /// Whether its fields are only the internals of a collection.
    fn is_of_java_util(&self) -> bool {
        self.name.starts_with(b"java.util.")
    }
}

struct Field<'a> {
    name: &'a [u8],
    type_code: u8,
}

/// A class after all its superclasses, which is the order of an object's data.
type Lineage<'a> = Vec<Rc<Class<'a>>>;

#[derive(Clone)]
enum Handle<'a> {
    Value(Value<'a>),
    Class(Lineage<'a>),
}

/// `levels` is always how much deeper the stream may still nest.
struct Reader<'d, 'a> {
    document: &'d mut Document<'a>,
    rest: &'a [u8],
    handles: Vec<Handle<'a>>,
}

impl<'a> Reader<'_, 'a> {
    fn read_value(&mut self, levels: usize) -> Option<Value<'a>> {
        let levels = levels.checked_sub(1)?;
        match self.read_byte()? {
            NULL => Some(Value::NULL),
            REFERENCE => match self.read_reference()? {
                Handle::Value(value) => Some(value),
                Handle::Class(_) => None,
            },
            STRING => self.read_string(2),
            LONG_STRING => self.read_string(8),
            OBJECT => self.read_object(levels),
            ARRAY => self.read_array(levels),
            ENUM => {
                self.read_lineage(levels)?;
                let handle = self.add_handle(Value::SKIPPED);
                let name = self.read_value(levels)?;
                self.handles[handle] = Handle::Value(name);
                Some(name)
            }
            CLASS => {
                self.read_lineage(levels)?;
                self.add_handle(Value::SKIPPED);
                Some(Value::SKIPPED)
            }
            _ => None,
        }
    }

    fn read_string(&mut self, width: usize) -> Option<Value<'a>> {
        let text = Value::Text(self.read_with_length(width)?);
        self.add_handle(text);
        Some(text)
    }

    fn read_object(&mut self, levels: usize) -> Option<Value<'a>> {
        let lineage = self.read_lineage(levels)?;
        let own_class = lineage.last()?;
        let object = self.document.add_container(Shape::Map);
        let handle = self.add_handle(object);
        if !own_class.is_of_java_util() {
            let name = Value::Text(CLASS_MEMBER.as_bytes());
            self.document
                .add_member(object, name, Value::Text(own_class.name));
        }
        if own_class.flags & IS_EXTERNALIZABLE != 0 {
            self.read_own_data(levels)?;
            return Some(object);
        }
        for class in &lineage {
            self.read_members(object, class, levels)?;
        }
        let value = self.find_wrapped(object, own_class).unwrap_or(object);
        self.handles[handle] = Handle::Value(value);
        Some(value)
    }

    /// Reads the part of an object that one of its classes declares.
    fn read_members(&mut self, object: Value<'a>, class: &Class<'a>, levels: usize) -> Option<()> {
        for field in &class.fields {
            let value = self.read_typed(field.type_code, levels)?;
            if !class.is_of_java_util() || self.document.shape(value).is_some() {
                self.document
                    .add_member(object, Value::Text(field.name), value);
            }
        }
        if class.flags & HAS_WRITE_METHOD == 0 {
            return Some(());
        }
        let values = self.read_own_data(levels)?;
        if MAPS.contains(&class.name) {
            let (pairs, _) = values.as_chunks::<2>();
            for [name, value] in pairs {
                self.document.add_member(object, *name, *value);
            }
        } else {
            for (number, value) in (0..).zip(values) {
                self.document
                    .add_member(object, Value::Integer(number), value);
            }
        }
        Some(())
    }

    /// The number in a boxed integer, or the collection behind an unmodifiable or synchronized view.
    fn find_wrapped(&self, object: Value<'a>, class: &Class<'a>) -> Option<Value<'a>> {
        let member = |name: &str| self.document.get(object, name);
        match class.name {
            b"java.lang.Integer" | b"java.lang.Long" | b"java.lang.Short" => member("value"),
            name if name.starts_with(b"java.util.Collections$") => {
                member("m").or_else(|| member("c"))
            }
            _ => None,
        }
    }

    fn read_array(&mut self, levels: usize) -> Option<Value<'a>> {
        let lineage = self.read_lineage(levels)?;
        // the class has a name such as `[I`
        let type_code = *lineage.last()?.name.get(1)?;
        let array = self.document.add_container(Shape::List);
        self.add_handle(array);
        for _ in 0..self.read_number(4)? {
            let element = self.read_typed(type_code, levels)?;
            self.document.add_element(array, element);
        }
        Some(array)
    }

    /// A field, or an element of an array.
    fn read_typed(&mut self, type_code: u8, levels: usize) -> Option<Value<'a>> {
        match type_code {
            b'L' | b'[' => self.read_value(levels),
            b'B' => self.read_integer(1),
            b'S' => self.read_integer(2),
            b'I' => self.read_integer(4),
            b'J' => self.read_integer(8),
            b'Z' => match self.read_byte()? {
                0 => Some(Value::FALSE),
                _ => Some(Value::TRUE),
            },
            b'C' => self.take(2).map(|_| Value::SKIPPED),
            b'F' => self.take(4).map(|_| Value::SKIPPED),
            b'D' => self.take(8).map(|_| Value::SKIPPED),
            _ => None,
        }
    }

    /// The objects among what a class has written itself. Only that class knows what the other bytes mean.
    fn read_own_data(&mut self, levels: usize) -> Option<Vec<Value<'a>>> {
        let mut values = Vec::new();
        loop {
            let length_width = match *self.rest.first()? {
                END_OF_BLOCKS => return self.read_byte().map(|_| values),
                BLOCK => 1,
                LONG_BLOCK => 4,
                _ => {
                    values.push(self.read_value(levels)?);
                    continue;
                }
            };
            self.read_byte()?;
            self.read_with_length(length_width)?;
        }
    }

    fn read_lineage(&mut self, levels: usize) -> Option<Lineage<'a>> {
        let levels = levels.checked_sub(1)?;
        let is_proxy = match self.read_byte()? {
            NULL => return Some(Vec::new()),
            REFERENCE => {
                return match self.read_reference()? {
                    Handle::Class(lineage) => Some(lineage),
                    Handle::Value(_) => None,
                };
            }
            CLASS_DESCRIPTION => false,
            PROXY_DESCRIPTION => true,
            _ => return None,
        };
        // the handle becomes a class only at the end, so no class can be its own superclass
        let handle = self.add_handle(Value::SKIPPED);
        let class = if is_proxy {
            self.read_proxy_class()?
        } else {
            self.read_class(levels)?
        };
        self.read_own_data(levels)?;
        let mut lineage = self.read_lineage(levels)?;
        if lineage.len() > SUPERCLASSES_MAX {
            return None;
        }
        lineage.push(Rc::new(class));
        self.handles[handle] = Handle::Class(lineage.clone());
        Some(lineage)
    }

    fn read_class(&mut self, levels: usize) -> Option<Class<'a>> {
        let name = self.read_with_length(2)?;
        let _serial_version = self.take(8)?;
        let flags = self.read_byte()?;
        let mut fields = Vec::new();
        for _ in 0..self.read_number(2)? {
            let type_code = self.read_byte()?;
            let name = self.read_with_length(2)?;
            if matches!(type_code, b'L' | b'[') {
                let _type_name = self.read_value(levels)?;
            }
            fields.push(Field { name, type_code });
        }
        Some(Class {
            name,
            flags,
            fields,
        })
    }

    /// It has only the names of its interfaces.
    fn read_proxy_class(&mut self) -> Option<Class<'a>> {
        for _ in 0..self.read_number(4)? {
            self.read_with_length(2)?;
        }
        Some(Class::default())
    }

    fn add_handle(&mut self, value: Value<'a>) -> usize {
        self.handles.push(Handle::Value(value));
        self.handles.len() - 1
    }

    fn read_reference(&mut self) -> Option<Handle<'a>> {
        let number = usize::try_from(self.read_number(4)?).ok()?;
        self.handles.get(number.checked_sub(FIRST_HANDLE)?).cloned()
    }

    fn read_integer(&mut self, width: usize) -> Option<Value<'a>> {
        let unused_bits = 64 - 8 * width;
        let number = (self.read_number(width)? << unused_bits).cast_signed();
        Some(Value::Integer(number >> unused_bits))
    }

    /// Bytes after their length, which has `width` bytes.
    fn read_with_length(&mut self, width: usize) -> Option<&'a [u8]> {
        let length = usize::try_from(self.read_number(width)?).ok()?;
        self.take(length)
    }

    /// With the highest byte first.
    fn read_number(&mut self, width: usize) -> Option<u64> {
        let bytes = self.take(width)?.iter();
        Some(bytes.fold(0, |number, byte| number << 8 | u64::from(*byte)))
    }

    fn read_byte(&mut self) -> Option<u8> {
        self.rest.split_off_first().copied()
    }

    fn take(&mut self, length: usize) -> Option<&'a [u8]> {
        self.rest.split_off(..length)
    }
}
