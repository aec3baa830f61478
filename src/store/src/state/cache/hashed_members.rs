//! Hashed members: finds a member of a large hash, set or sorted set by its name.
//!
//! An item of the hashed rope is the CRC-32 of a member's name, followed by the encoded member. The items are in the
//! order of that number, and then of the names.

use super::large_collection::LargeCollection;
use crate::state::varint::read_string;

/// The name with which an encoded member begins.
pub(crate) fn name_of(mut member: &[u8]) -> &[u8] {
    read_string(&mut member).unwrap_or_default()
}

/// Splits an item of the hashed rope into its hash and the encoded member.
pub(crate) fn split_hashed(item: &[u8]) -> (u32, &[u8]) {
    item.split_first_chunk()
        .map_or((0, item), |(hash, member)| {
            (u32::from_le_bytes(*hash), member)
        })
}

/// Where a name is in the hashed rope, or would be.
#[derive(Clone, Copy)]
pub(crate) struct Place<'a> {
    pub hash: u32,
    pub rank: usize,
    /// The encoded member, if it exists.
    pub member: Option<&'a [u8]>,
}

pub(crate) fn locate<'a>(members: &'a LargeCollection, name: &[u8]) -> Place<'a> {
    let hash = crc32fast::hash(name);
    let (rank, item) = members.hashed.search(|item| {
        let (other, member) = split_hashed(item);
        other < hash || other == hash && name_of(member) < name
    });
    let member = item.map(|item| split_hashed(item).1);
    Place {
        hash,
        rank,
        member: member.filter(|member| name_of(member) == name),
    }
}
