//! Stream IDs: how clients write them, and which ID a new entry gets.

use std::fmt;

use serde::{Deserialize, Serialize};

use super::reply::Reply;
use crate::state::varint::{read_number, write_number};

/// Redis refuses a longer ID, even if it only has leading zeros.
const TEXT_BYTES_MAX: usize = 127;

/// The ID of an entry, such as `1800000000000-2`. Entries are in the order of their IDs.
#[derive(
    Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize,
)]
pub struct StreamId {
    /// Milliseconds since 1970, unless the app chooses its own IDs.
    ms: u64,
    sequence: u64,
}

impl StreamId {
    /// It comes before the ID of any entry.
    pub const MIN: Self = Self { ms: 0, sequence: 0 };
    pub(super) const MAX: Self = Self {
        ms: u64::MAX,
        sequence: u64::MAX,
    };

    /// Parses `ms-sequence`, or `ms` for `ms-0`.
    ///
    /// # Errors
    /// Redis's error for an invalid ID.
    pub fn parse(text: &[u8]) -> Result<Self, Reply> {
        Self::parse_with_default(text, 0)
    }

    /// The lowest ID of a range that begins like this. `(` leaves out the ID that follows it.
    pub(super) fn parse_start(text: &[u8]) -> Result<Self, Reply> {
        match text {
            [b'(', excluded @ ..] => Self::parse(excluded)?
                .successor()
                .ok_or_else(|| Reply::err("ERR invalid start ID for the interval")),
            _ => Self::parse_bound(text, 0),
        }
    }

    /// The highest ID of a range that ends like this.
    pub(super) fn parse_end(text: &[u8]) -> Result<Self, Reply> {
        match text {
            [b'(', excluded @ ..] => Self::parse_with_default(excluded, u64::MAX)?
                .predecessor()
                .ok_or_else(|| Reply::err("ERR invalid end ID for the interval")),
            _ => Self::parse_bound(text, u64::MAX),
        }
    }

    fn parse_bound(text: &[u8], default_sequence: u64) -> Result<Self, Reply> {
        match text {
            b"-" => Ok(Self::MIN),
            b"+" => Ok(Self::MAX),
            _ => Self::parse_with_default(text, default_sequence),
        }
    }

    fn parse_with_default(text: &[u8], default_sequence: u64) -> Result<Self, Reply> {
        if text.len() > TEXT_BYTES_MAX {
            return Err(invalid_id());
        }
        let Some(dash) = text.iter().position(|byte| *byte == b'-') else {
            return Ok(Self {
                ms: parse_part(text)?,
                sequence: default_sequence,
            });
        };
        Ok(Self {
            ms: parse_part(&text[..dash])?,
            sequence: parse_part(&text[dash + 1..])?,
        })
    }

    fn successor(self) -> Option<Self> {
        self.to_number().checked_add(1).map(Self::from_number)
    }

    pub(super) fn predecessor(self) -> Option<Self> {
        self.to_number().checked_sub(1).map(Self::from_number)
    }

    fn to_number(self) -> u128 {
        (u128::from(self.ms) << 64) | u128::from(self.sequence)
    }

    fn from_number(number: u128) -> Self {
        Self {
            ms: (number >> 64) as u64,
            sequence: number as u64,
        }
    }

    /// Appends the stored form.
    pub(super) fn pack(self, out: &mut Vec<u8>) {
        write_number(out, self.ms);
        write_number(out, self.sequence);
    }

    /// Takes the stored form from the front of `rest`.
    pub(super) fn unpack(rest: &mut &[u8]) -> Self {
        let ms = read_number(rest).unwrap_or(0);
        let sequence = read_number(rest).unwrap_or(0);
        Self { ms, sequence }
    }

    pub(super) fn to_reply(self) -> Reply {
        Reply::bulk(self.to_string())
    }
}

impl fmt::Display for StreamId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}-{}", self.ms, self.sequence)
    }
}

/// The ID that an `XADD` asks for.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum RequestedId {
    /// `*`
    Automatic,
    /// `ms-*`
    InMillisecond(u64),
    Exact(StreamId),
}

impl RequestedId {
    pub fn parse(text: &[u8]) -> Result<Self, Reply> {
        match text {
            b"*" => Ok(Self::Automatic),
            [ms @ .., b'-', b'*'] => parse_part(ms).map(Self::InMillisecond),
            _ => StreamId::parse(text).map(Self::Exact),
        }
    }

    /// The ID of the entry that follows `last`. `now_ms` counts from 1970, and may be earlier than `last`.
    ///
    /// # Errors
    /// If it would not be higher than `last`.
    pub fn choose(self, last: StreamId, now_ms: u64) -> Result<StreamId, Reply> {
        let Some(successor) = last.successor() else {
            return Err(Reply::err(
                "ERR The stream has exhausted the last possible ID, unable to add more items",
            ));
        };
        let first_in = |ms: u64| StreamId { ms, sequence: 0 };
        let id = match self {
            Self::Automatic => successor.max(first_in(now_ms)),
            Self::InMillisecond(ms) if ms == successor.ms => successor,
            Self::InMillisecond(ms) => first_in(ms),
            Self::Exact(id) => id,
        };
        if id <= last {
            return Err(Reply::err(
                "ERR The ID specified in XADD is equal or smaller than the target stream top item",
            ));
        }
        Ok(id)
    }
}

/// Unlike other integers of Redis, it may have a `+` and leading zeros.
fn parse_part(text: &[u8]) -> Result<u64, Reply> {
    let text = str::from_utf8(text).map_err(|_| invalid_id())?;
    text.parse().map_err(|_| invalid_id())
}

fn invalid_id() -> Reply {
    Reply::err("ERR Invalid stream ID specified as stream command argument")
}
