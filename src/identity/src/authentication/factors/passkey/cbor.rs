//! CBOR (RFC 8949): finds the members of a map, as far as new passkeys need it.
//!
//! Members may have any order, because not all password managers write the canonical one. Items of
//! indefinite length are refused: WebAuthn forbids them.

/// A key or a value of a map.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Item<'a> {
    Integer(i128),
    Bytes(&'a [u8]),
    Text(&'a [u8]),
    /// An array, a map or anything else whose content is skipped.
    Other,
}

// major types
const UNSIGNED: u8 = 0;
const NEGATIVE: u8 = 1;
const BYTES: u8 = 2;
const TEXT: u8 = 3;
const ARRAY: u8 = 4;
const MAP: u8 = 5;
const TAG: u8 = 6;

/// The value of `key` in the map with which `data` begins. `None` if the map is malformed, or has
/// the key not exactly once.
pub fn find_member<'a>(mut data: &'a [u8], key: Item<'_>) -> Option<Item<'a>> {
    let (MAP, members) = read_head(&mut data)? else {
        return None;
    };
    let mut found = None;
    for _ in 0..members {
        let is_wanted = read_item(&mut data)? == key;
        let value = read_item(&mut data)?;
        if is_wanted && found.replace(value).is_some() {
            return None;
        }
    }
    found
}

/// Reads an item, and skips all that it contains. Counts instead of recursing, because the client
/// chooses the depth.
fn read_item<'a>(data: &mut &'a [u8]) -> Option<Item<'a>> {
    let (item, mut unread) = read_without_content(data)?;
    while unread > 0 {
        let (_, contained) = read_without_content(data)?;
        unread = (unread - 1).checked_add(contained)?;
    }
    Some(item)
}

/// Reads an item, and returns how many of the following items it contains.
fn read_without_content<'a>(data: &mut &'a [u8]) -> Option<(Item<'a>, u64)> {
    let (major, argument) = read_head(data)?;
    Some(match major {
        UNSIGNED => (Item::Integer(i128::from(argument)), 0),
        NEGATIVE => (Item::Integer(-1 - i128::from(argument)), 0),
        BYTES => (Item::Bytes(take(data, argument)?), 0),
        TEXT => (Item::Text(take(data, argument)?), 0),
        ARRAY => (Item::Other, argument),
        MAP => (Item::Other, argument.checked_mul(2)?),
        TAG => (Item::Other, 1),
        _ => (Item::Other, 0),
    })
}

/// Reads the major type of an item, and its argument: a value or a length.
fn read_head(data: &mut &[u8]) -> Option<(u8, u64)> {
    let first = *take(data, 1)?.first()?;
    let argument = match first & 0x1f {
        small @ 0..24 => u64::from(small),
        size @ 24..28 => take(data, 1 << (size - 24))?
            .iter()
            .fold(0, |number, byte| number << 8 | u64::from(*byte)),
        _ => return None,
    };
    Some((first >> 5, argument))
}

fn take<'a>(data: &mut &'a [u8], length: u64) -> Option<&'a [u8]> {
    let (taken, rest) = data.split_at_checked(usize::try_from(length).ok()?)?;
    *data = rest;
    Some(taken)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn member_is_found_only_in_complete_maps() {
        let find = |data| find_member(data, Item::Integer(-2));
        // {"a": {1: [true, h'00']}, -2: h'0708'}
        let map = b"\xa2\x61a\xa1\x01\x82\xf5\x41\x00\x21\x58\x02\x07\x08";
        assert_eq!(find(map), Some(Item::Bytes(&[7, 8])));
        for end in 0..map.len() {
            assert_eq!(find(&map[..end]), None, "{end}");
        }
        let twice = b"\xa2\x21\x01\x21\x02";
        let endless = b"\xa1\x21\xbb\xff\xff\xff\xff\xff\xff\xff\xff";
        assert_eq!(find(twice), None);
        assert_eq!(find(endless), None);
    }
}
