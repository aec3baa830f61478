//! Bit fields: `BITFIELD` and `BITFIELD_RO`, which read and write integers of any width inside a string.
//!
//! Bit 0 is the highest bit of the first byte. Bits beyond the end of the string are zero.

use std::ops::{Range, RangeInclusive};

use bytes::Bytes;
use sojourn_base::limits::REDIS_SKIPPED_BULK_BYTES_MAX;

use super::number::parse_int;
use super::reply::{CommandResult, Reply, errors};
use super::txn::Txn;
use super::value_size::{check_length, check_string};
use super::work_limit::MEMBER_STEPS;
use crate::decide::notify::KeyspaceEvent;
use crate::state::{Entry, NEVER};

/// Offsets begin within the longest string of Redis.
const OFFSETS: Range<usize> = 0..8 * REDIS_SKIPPED_BULK_BYTES_MAX;

/// `BITFIELD key [GET type offset | SET type offset n | INCRBY type offset n | OVERFLOW mode] …`.
pub(super) fn bitfield(txn: &mut Txn<'_, '_>, args: &[Bytes]) -> CommandResult {
    let raw = &args[0];
    let operations = parse_operations(txn, &args[1..])?;
    let writes = operations.iter().filter(|operation| operation.is_write());
    let Some(length) = writes.map(|write| write.field.bytes_needed()).max() else {
        return read_fields(txn, raw, &operations);
    };
    let entry = txn.string(raw)?;
    check_length(length)?;
    let old = entry.as_ref().map_or(&[][..], Entry::value);
    txn.work.charge(old.len().max(length) / 64)?;
    let mut value = old.to_vec();
    value.resize(old.len().max(length), 0);

    let mut replies = Vec::with_capacity(operations.len());
    let mut has_changed = false;
    for operation in &operations {
        let before = operation.field.read(&value);
        let Some(after) = operation.apply_to(before) else {
            replies.push(Reply::Null);
            continue;
        };
        if operation.is_write() {
            operation.field.write(&mut value, after);
            has_changed |= after != before || value.len() > old.len();
        }
        let is_set = matches!(operation.action, Action::Set(_));
        replies.push(Reply::Int(if is_set { before } else { after }));
    }
    // as in Redis, the string grows even if every write overflows
    if has_changed || value.len() > old.len() {
        check_string(txn, raw, &value)?;
        let event = if has_changed {
            KeyspaceEvent::string("setbit")
        } else {
            KeyspaceEvent::NONE
        };
        let deadline = entry.as_ref().map_or(NEVER, Entry::deadline);
        txn.put_string(raw, &value, deadline, event);
    }
    Ok(Reply::Array(replies))
}

/// `BITFIELD_RO key [GET type offset] …`.
pub(super) fn bitfield_ro(txn: &mut Txn<'_, '_>, args: &[Bytes]) -> CommandResult {
    let operations = parse_operations(txn, &args[1..])?;
    if operations.iter().any(Operation::is_write) {
        return Err(Reply::err(
            "ERR BITFIELD_RO only supports the GET subcommand",
        ));
    }
    read_fields(txn, &args[0], &operations)
}

fn read_fields(txn: &Txn<'_, '_>, raw: &[u8], operations: &[Operation]) -> CommandResult {
    let entry = txn.string(raw)?;
    let value = entry.as_ref().map_or(&[][..], Entry::value);
    let read = |operation: &Operation| Reply::Int(operation.field.read(value));
    Ok(Reply::Array(operations.iter().map(read).collect()))
}

fn parse_operations(txn: &Txn<'_, '_>, mut args: &[Bytes]) -> Result<Vec<Operation>, Reply> {
    txn.work.charge(args.len() * MEMBER_STEPS)?;
    let parse_number = |word: &[u8]| parse_int(word).ok_or_else(errors::not_an_integer);
    let mut operations = Vec::new();
    let mut overflow = Overflow::Wrap;
    while let [name, after_name @ ..] = args {
        let (field, action, rest) = match (name.to_ascii_uppercase().as_slice(), after_name) {
            (b"OVERFLOW", [mode, rest @ ..]) => {
                overflow = Overflow::parse(mode)?;
                args = rest;
                continue;
            }
            (b"GET", [kind, offset, rest @ ..]) => (Field::parse(kind, offset)?, Action::Get, rest),
            (b"SET", [kind, offset, number, rest @ ..]) => (
                Field::parse(kind, offset)?,
                Action::Set(parse_number(number)?),
                rest,
            ),
            (b"INCRBY", [kind, offset, number, rest @ ..]) => (
                Field::parse(kind, offset)?,
                Action::Add(parse_number(number)?),
                rest,
            ),
            _ => return Err(errors::syntax()),
        };
        operations.push(Operation {
            field,
            action,
            overflow,
        });
        args = rest;
    }
    Ok(operations)
}

struct Operation {
    field: Field,
    action: Action,
    overflow: Overflow,
}

enum Action {
    Get,
    Set(i64),
    Add(i64),
}

/// What becomes of a number that does not fit its field.
#[derive(Clone, Copy)]
enum Overflow {
    Wrap,
    Saturate,
    Fail,
}

impl Overflow {
    fn parse(word: &[u8]) -> Result<Self, Reply> {
        match word.to_ascii_uppercase().as_slice() {
            b"WRAP" => Ok(Self::Wrap),
            b"SAT" => Ok(Self::Saturate),
            b"FAIL" => Ok(Self::Fail),
            _ => Err(Reply::err("ERR Invalid OVERFLOW type specified")),
        }
    }
}

impl Operation {
    fn is_write(&self) -> bool {
        !matches!(self.action, Action::Get)
    }

    /// The field's next number; `None` if it fails to fit.
    fn apply_to(&self, before: i64) -> Option<i64> {
        let exact = match self.action {
            Action::Get => i128::from(before),
            // as in Redis, a negative number is then too large rather than too small
            Action::Set(number) if !self.field.is_signed => i128::from(number.cast_unsigned()),
            Action::Set(number) => i128::from(number),
            Action::Add(number) => i128::from(before) + i128::from(number),
        };
        let range = self.field.range();
        match self.overflow {
            Overflow::Saturate => Some(exact.clamp(*range.start(), *range.end()) as i64),
            Overflow::Fail if !range.contains(&exact) => None,
            Overflow::Wrap | Overflow::Fail => Some(self.field.wrap(exact)),
        }
    }
}

/// The type and the place of an integer. Each one fits into an `i64`.
struct Field {
    is_signed: bool,
    bits: usize,
    offset: usize,
}

impl Field {
    /// Parses a type such as `u16`, and an offset in bits or, after `#`, in fields of that type.
    fn parse(kind: &[u8], offset: &[u8]) -> Result<Self, Reply> {
        let (is_signed, bits) = match kind
            .split_first()
            .map(|(sign, bits)| (sign, parse_int(bits)))
        {
            Some((b'i', Some(bits @ 1..=64))) => (true, bits as usize),
            Some((b'u', Some(bits @ 1..=63))) => (false, bits as usize),
            _ => {
                return Err(Reply::err(
                    "ERR Invalid bitfield type. Use something like i16 u8. Note that u64 is not supported but i64 is.",
                ));
            }
        };
        let (number, unit) = offset
            .strip_prefix(b"#")
            .map_or((offset, 1), |number| (number, bits));
        let offset = parse_int(number)
            .and_then(|number| usize::try_from(number).ok()?.checked_mul(unit))
            .filter(|offset| OFFSETS.contains(offset))
            .ok_or_else(|| Reply::err("ERR bit offset is not an integer or out of range"))?;
        Ok(Self {
            is_signed,
            bits,
            offset,
        })
    }

    fn positions(&self) -> Range<usize> {
        self.offset..self.offset + self.bits
    }

    fn bytes_needed(&self) -> usize {
        self.positions().end.div_ceil(8)
    }

    fn range(&self) -> RangeInclusive<i128> {
        let count = 1_i128 << self.bits;
        let lowest = if self.is_signed { -count / 2 } else { 0 };
        lowest..=lowest + count - 1
    }

    /// The number in the field's range that has the same lowest bits.
    fn wrap(&self, number: i128) -> i64 {
        let lowest = *self.range().start();
        (lowest + (number - lowest).rem_euclid(1 << self.bits)) as i64
    }

    fn read(&self, value: &[u8]) -> i64 {
        let is_set = |at: usize| value.get(at / 8).is_some_and(|byte| byte & mask(at) != 0);
        let bits = self.positions().map(is_set);
        self.wrap(bits.fold(0, |number, bit| 2 * number + i128::from(bit)))
    }

    /// `value` has the [needed bytes](Self::bytes_needed).
    fn write(&self, value: &mut [u8], number: i64) {
        for (shift, at) in self.positions().rev().enumerate() {
            if (number >> shift) & 1 == 1 {
                value[at / 8] |= mask(at);
            } else {
                value[at / 8] &= !mask(at);
            }
        }
    }
}

/// The bit with this position, within its byte.
fn mask(position: usize) -> u8 {
    0x80 >> (position % 8)
}
