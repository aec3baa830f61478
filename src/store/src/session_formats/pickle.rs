//! Pickle: reads a `dict` that Python has pickled with protocol 2 or later.
//!
//! A pickle is a program for a stack machine (`pickletools` lists its opcodes). This follows the stack, but
//! builds no instance of a class.

use super::document::{Document, Shape, Value, little_endian};

struct Machine<'d, 'a> {
    document: &'d mut Document<'a>,
    rest: &'a [u8],
    /// The outer `dict` is at its bottom.
    stack: Vec<Value<'a>>,
    /// The length of the stack at each open `MARK`.
    marks: Vec<usize>,
    memo: Vec<Value<'a>>,
}

pub(super) fn read<'a>(document: &mut Document<'a>, bytes: &'a [u8]) -> Option<Value<'a>> {
    // PROTO, perhaps a FRAME, and EMPTY_DICT
    let ([0x80, 4..=5, 0x95, _, _, _, _, _, _, _, _, b'}', rest @ ..]
    | [0x80, 2..=5, b'}', rest @ ..]) = bytes
    else {
        return None;
    };
    let dict = document.add_container(Shape::Map);
    let mut machine = Machine {
        document,
        rest,
        stack: vec![dict],
        marks: Vec::new(),
        memo: Vec::new(),
    };
    // STOP
    while machine.rest != b"." {
        machine.document.count_step()?;
        machine.step()?;
    }
    (machine.stack == [dict]).then_some(dict)
}

impl<'a> Machine<'_, 'a> {
    #[rustfmt::skip] // a table: opcodes with the same effect on the stack in each row
    fn step(&mut self) -> Option<()> {
        match *self.rest.split_off_first()? {
            // strings, with a length of 1, 4 or 8 bytes
            0x8c | b'U' => self.push_text(1),
            b'X' | b'T' => self.push_text(4),
            0x8d => self.push_text(8),
            // BININT1, BININT2 and BININT, which has a sign
            b'K' => self.push_integer(1),
            b'M' => self.push_integer(2),
            b'J' => self.push_integer(4),
            // LONG1
            0x8a => self.push_long(),
            // bytes, LONG4 and BINFLOAT
            b'C' => self.read_counted(1).and_then(|_| self.replace(0)),
            b'B' | 0x8b => self.read_counted(4).and_then(|_| self.replace(0)),
            0x8e | 0x96 => self.read_counted(8).and_then(|_| self.replace(0)),
            b'G' => self.read_number(8).and_then(|_| self.replace(0)),
            // GLOBAL: a module and a name
            b'c' => self.skip_line().and_then(|()| self.skip_line()).and_then(|()| self.replace(0)),
            b'N' => self.push(Value::NULL),
            0x88 => self.push(Value::TRUE),
            0x89 => self.push(Value::FALSE),
            // an empty dict, list, tuple and set
            b'}' => self.push_container(Shape::Map),
            b']' | b')' | 0x8f => self.push_container(Shape::List),
            // tuples of 1 to 3 items
            code @ 0x85..=0x87 => self.make_tuple(self.stack.len().checked_sub(usize::from(code - 0x84))?),
            // objects: REDUCE, NEWOBJ, STACK_GLOBAL and NEWOBJ_EX
            b'R' | 0x81 | 0x93 => self.replace(2),
            0x92 => self.replace(3),
            // APPEND; then BUILD and POP
            b'a' => self.append(self.stack.len().checked_sub(1)?),
            b'b' | b'0' => self.stack.pop().map(drop),
            // MARK
            b'(' => {
                self.marks.push(self.stack.len());
                Some(())
            }
            // TUPLE and FROZENSET; then APPENDS, ADDITEMS and POP_MARK
            b't' | 0x91 => self.marks.pop().and_then(|mark| self.make_tuple(mark)),
            b'e' | 0x90 => self.marks.pop().and_then(|mark| self.append(mark)),
            b'1' => self.marks.pop().map(|mark| self.stack.truncate(mark)),
            // SETITEM and SETITEMS
            b's' => self.set_items(self.stack.len().checked_sub(2)?),
            b'u' => self.marks.pop().and_then(|mark| self.set_items(mark)),
            // MEMOIZE, BINPUT and LONG_BINPUT; then BINGET and LONG_BINGET
            0x94 => self.memoize(self.memo.len() as u64),
            b'q' => self.read_number(1).and_then(|index| self.memoize(index)),
            b'r' => self.read_number(4).and_then(|index| self.memoize(index)),
            b'h' => self.push_memoized(1),
            b'j' => self.push_memoized(4),
            // FRAME
            0x95 => self.read_number(8).map(drop),
            _ => None,
        }
    }

    fn push_text(&mut self, width: usize) -> Option<()> {
        let text = self.read_counted(width)?;
        self.push(Value::Text(text))
    }

    fn push_integer(&mut self, width: usize) -> Option<()> {
        let number = self.read_number(width)? as i32;
        self.push(Value::Integer(number.into()))
    }

    /// Two's complement, with the lowest byte first.
    fn push_long(&mut self) -> Option<()> {
        let value = match self.read_counted(1)? {
            bytes @ [.., 0..0x80] if bytes.len() <= 8 => {
                Value::Integer(little_endian(bytes) as i64)
            }
            _ => Value::SKIPPED,
        };
        self.push(value)
    }

    fn push_memoized(&mut self, width: usize) -> Option<()> {
        let index = usize::try_from(self.read_number(width)?).ok()?;
        self.push(*self.memo.get(index)?)
    }

    /// Python numbers the objects in order.
    fn memoize(&mut self, index: u64) -> Option<()> {
        let value = *self.stack.last()?;
        (index == self.memo.len() as u64).then(|| self.memo.push(value))
    }

    /// Replaces the top `count` items by one that is neither a string nor an integer.
    fn replace(&mut self, count: usize) -> Option<()> {
        self.stack.truncate(self.stack.len().checked_sub(count)?);
        self.stack.push(Value::SKIPPED);
        Some(())
    }

    fn push(&mut self, value: Value<'a>) -> Option<()> {
        self.stack.push(value);
        Some(())
    }

    fn push_container(&mut self, shape: Shape) -> Option<()> {
        let container = self.document.add_container(shape);
        self.push(container)
    }

    /// Replaces the items from `first` on by a list of them.
    fn make_tuple(&mut self, first: usize) -> Option<()> {
        let tuple = self.document.add_container(Shape::List);
        self.move_items(first, tuple)?;
        self.push(tuple)
    }

    /// Moves the items from `first` on into the list below them.
    fn append(&mut self, first: usize) -> Option<()> {
        self.move_items(first, *self.stack.get(first.checked_sub(1)?)?)
    }

    fn move_items(&mut self, first: usize, list: Value<'a>) -> Option<()> {
        for item in self.stack.get(first..)? {
            self.document.add_element(list, *item);
        }
        self.stack.truncate(first);
        Some(())
    }

    /// Moves the keys and values from `first` on into the `dict` below them.
    fn set_items(&mut self, first: usize) -> Option<()> {
        let dict = *self.stack.get(first.checked_sub(1)?)?;
        let (pairs, _) = self.stack.get(first..)?.as_chunks();
        for [key, value] in pairs {
            self.document.add_member(dict, *key, *value);
        }
        self.stack.truncate(first);
        Some(())
    }

    fn read_number(&mut self, width: usize) -> Option<u64> {
        self.rest.split_off(..width).map(little_endian)
    }

    fn read_counted(&mut self, width: usize) -> Option<&'a [u8]> {
        let length = usize::try_from(self.read_number(width)?).ok()?;
        self.rest.split_off(..length)
    }

    fn skip_line(&mut self) -> Option<()> {
        let length = memchr::memchr(b'\n', self.rest)?;
        self.rest.split_off(..=length).map(drop)
    }
}
