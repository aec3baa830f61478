//! Fields: a hash, as the table of frameworks reads it.
//!
//! A hash can have millions of fields. So readers look up the few that they know, or read only the first ones.

use sojourn_base::limits::REDIS_VALUE_BYTES_MAX;

/// Most fields that are read without knowing their names.
const FIELDS_MAX: usize = 256;

pub trait Fields {
    /// The value of the field with this name.
    fn field(&self, name: &[u8]) -> Option<&[u8]>;

    /// All names with their values.
    fn fields(&self) -> impl Iterator<Item = (&[u8], &[u8])>;
}

/// The first fields, until their values have more bytes than a session in a string may have.
pub(super) fn first_fields(hash: &impl Fields) -> impl Iterator<Item = (&[u8], &[u8])> {
    let mut bytes = 0;
    hash.fields()
        .take(FIELDS_MAX)
        .take_while(move |(_, value)| {
            let is_within_limit = bytes <= REDIS_VALUE_BYTES_MAX;
            bytes += value.len();
            is_within_limit
        })
}
