//! Guard: limits the size, the depth and the number of elements of a response before it is parsed.
//!
//! The parser of `ldap3` recurses and allocates without limit. The guard first walks the same bytes,
//! allocating nothing, and accepts only the subset of BER that LDAP uses (RFC 4511, section 5.1).

use ldap3::asn1::{StructureTag, parse_tag};
use sojourn_base::limits::ldap::{
    ELEMENT_OVERHEAD_BYTES, MESSAGE_BYTES_MAX, MESSAGE_DEPTH_MAX, MESSAGE_ELEMENTS_MAX,
    VALUE_BYTES_MAX,
};

/// The bit in a BER element's first byte which says that the element contains further elements.
const CONSTRUCTED: u8 = 0x20;
/// The bits in a BER element's first byte which say that the tag number continues in the next bytes.
const LONG_TAG: u8 = 0x1f;
/// The bit in a BER element's second byte which says that the other bits count the bytes of the length.
const LONG_LENGTH: u8 = 0x80;
/// The nesting depth of attribute values in a search response.
///
/// The guard leaves their length to `response`, which tolerates oversized values of some attributes.
const VALUE_DEPTH: usize = 6;

/// What a server has sent instead of an acceptable response.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum BadResponse {
    #[error("responses that are not LDAP")]
    Malformed,
    #[error(
        "a response that is nested more than {} levels deep",
        MESSAGE_DEPTH_MAX
    )]
    TooDeep,
    #[error("a response of more than {} MiB", MESSAGE_BYTES_MAX >> 20)]
    TooLong,
    #[error("a response with more than {} elements", MESSAGE_ELEMENTS_MAX)]
    TooManyElements,
    #[error("a value of more than {} KiB", VALUE_BYTES_MAX >> 10)]
    ValueTooLong,
    #[error("more than {kib} KiB in all")]
    OverBudget { kib: usize },
}

/// Checks the responses on one connection before they are parsed, and limits their total size.
pub(super) struct Guard {
    budget_bytes: usize,
    spent_bytes: usize,
}

impl Guard {
    pub fn new(budget_bytes: usize) -> Self {
        Self {
            budget_bytes,
            spent_bytes: 0,
        }
    }

    /// Reads a message's length from its first bytes, and charges that length to the byte budget.
    ///
    /// Returns the length including the header, or `None` if `start` does not contain the whole header yet.
    pub fn admit(&mut self, start: &[u8]) -> Result<Option<usize>, BadResponse> {
        let Some((length, rest)) = read_header(start)? else {
            return Ok(None);
        };
        let length = length + (start.len() - rest.len());
        self.charge(length)?;
        Ok(Some(length))
    }

    /// Checks the limits of one BER element and parses it. Each nested element costs some of the byte budget.
    pub fn parse(&mut self, bytes: &[u8]) -> Result<StructureTag, BadResponse> {
        let mut count = 0;
        count_elements(bytes, 1, &mut count)?;
        self.charge(count * ELEMENT_OVERHEAD_BYTES)?;
        match parse_tag(bytes) {
            Ok(([], element)) => Ok(element),
            Ok(_) | Err(_) => Err(BadResponse::Malformed),
        }
    }

    pub fn charge(&mut self, bytes: usize) -> Result<(), BadResponse> {
        self.spent_bytes += bytes;
        if self.spent_bytes > self.budget_bytes {
            let kib = self.budget_bytes >> 10;
            return Err(BadResponse::OverBudget { kib });
        }
        Ok(())
    }
}

/// Reads a BER header.
/// Returns the content's length and the bytes that follow; `None` if the header is cut off.
fn read_header(bytes: &[u8]) -> Result<Option<(usize, &[u8])>, BadResponse> {
    let Some((&[tag, first], rest)) = bytes.split_first_chunk::<2>() else {
        return Ok(None);
    };
    if tag & LONG_TAG == LONG_TAG || first == LONG_LENGTH {
        return Err(BadResponse::Malformed);
    }
    if first < LONG_LENGTH {
        return Ok(Some((usize::from(first), rest)));
    }
    let Some((digits, rest)) = rest.split_at_checked(usize::from(first - LONG_LENGTH)) else {
        return Ok(None);
    };
    let mut length = 0_usize;
    for digit in digits {
        length = length.saturating_mul(256) | usize::from(*digit);
    }
    if length > MESSAGE_BYTES_MAX {
        return Err(BadResponse::TooLong);
    }
    Ok(Some((length, rest)))
}

fn count_elements(mut bytes: &[u8], depth: usize, count: &mut usize) -> Result<(), BadResponse> {
    while let Some(&tag) = bytes.first() {
        if depth > MESSAGE_DEPTH_MAX {
            return Err(BadResponse::TooDeep);
        }
        *count += 1;
        if *count > MESSAGE_ELEMENTS_MAX {
            return Err(BadResponse::TooManyElements);
        }
        let parts = read_header(bytes)?.and_then(|(length, rest)| rest.split_at_checked(length));
        let (content, rest) = parts.ok_or(BadResponse::Malformed)?;
        if tag & CONSTRUCTED != 0 {
            count_elements(content, depth + 1, count)?;
        } else if content.len() > VALUE_BYTES_MAX && depth != VALUE_DEPTH {
            return Err(BadResponse::ValueTooLong);
        }
        bytes = rest;
    }
    Ok(())
}
