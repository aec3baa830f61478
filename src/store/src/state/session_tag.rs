//! Session tag: marks a string or a hash as an app's session that belongs to no user of Sojourn.
//!
//! The leader judges each value once, and stores the tag where other sessions have their metadata. So no other
//! node parses the value. The entry is an ordinary one in every other respect: no epoch reaches it.
//!
//! Layout: length of the prefix · start · [0xff · reading] · user. The numbers have a variable length (`varint`).

use sojourn_base::clock::Millis;

use super::session_reading::SessionReading;
use super::varint::{read_number, unzigzag, write_number, zigzag};

/// Comes before a reading. No user begins with it, because it is not UTF-8.
const READING_MARK: u8 = 0xff;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct SessionTag<'a> {
    /// How much of the key is the prefix of its app; 0 in a namespace, or if no app has the key.
    pub prefix_len: usize,
    pub started_at: Millis,
    pub reading: Option<SessionReading>,
    /// The ID of the app's own user; empty for a visitor. Most readers of a tag never need it as text.
    pub user: &'a [u8],
}

impl<'a> SessionTag<'a> {
    pub(super) fn user_id(&self) -> Option<&'a str> {
        str::from_utf8(self.user)
            .ok()
            .filter(|user| !user.is_empty())
    }

    pub(super) fn pack(&self, out: &mut Vec<u8>) {
        write_number(out, self.prefix_len as u64);
        write_number(out, zigzag(self.started_at));
        if let Some(reading) = self.reading {
            out.push(READING_MARK);
            reading.pack(out);
        }
        out.extend_from_slice(self.user);
    }

    /// `None` if the bytes are empty or damaged.
    #[inline]
    pub(super) fn parse(mut packed: &'a [u8]) -> Option<Self> {
        let prefix_len = usize::try_from(read_number(&mut packed)?).ok()?;
        let started_at = unzigzag(read_number(&mut packed)?);
        let mut reading = None;
        if let Some(rest) = packed.strip_prefix(&[READING_MARK]) {
            packed = rest;
            reading = Some(SessionReading::read(&mut packed)?);
        }
        Some(Self {
            prefix_len,
            started_at,
            reading,
            user: packed,
        })
    }
}
