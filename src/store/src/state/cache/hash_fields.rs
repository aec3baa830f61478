//! Hash fields: lets the table of frameworks read an entry that is a hash, whether it is packed or large.

use std::iter;

use super::hashed_members::{locate, split_hashed};
use crate::session_formats::Fields;
use crate::state::entry::Entry;
use crate::state::varint::read_string;

/// The entry must be a hash.
impl Fields for Entry {
    fn field(&self, name: &[u8]) -> Option<&[u8]> {
        let found = match self.large() {
            Some(members) => decode_field(locate(members, name).member?),
            None => self.fields().find(|(other, _)| *other == name),
        };
        found.map(|(_, value)| value)
    }

    fn fields(&self) -> impl Iterator<Item = (&[u8], &[u8])> {
        let mut rest = self.value();
        let packed = iter::from_fn(move || take_field(&mut rest));
        let large = self.large().into_iter();
        let items = large.flat_map(|members| members.hashed.iter_from(0));
        packed.chain(items.filter_map(|item| decode_field(split_hashed(item).1)))
    }
}

fn decode_field(mut member: &[u8]) -> Option<(&[u8], &[u8])> {
    take_field(&mut member)
}

fn take_field<'a>(rest: &mut &'a [u8]) -> Option<(&'a [u8], &'a [u8])> {
    read_string(rest).zip(read_string(rest))
}
