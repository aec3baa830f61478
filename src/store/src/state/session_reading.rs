//! Session reading: what the table of frameworks has found in an app's session, besides its user.
//!
//! It is stored with the session, so that nothing reads the value twice.

use super::varint::{read_number, write_number};
use crate::session_formats::Recognised;
use crate::session_formats::frameworks::Framework;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct SessionReading {
    /// See [`Framework::number`].
    framework: u8,
    pub is_readable: bool,
    /// See [`FoundUser::kind`](crate::session_formats::FoundUser::kind).
    pub user_kind: u32,
}

impl SessionReading {
    pub(super) fn of(recognised: &Recognised<'_>) -> Self {
        Self {
            framework: recognised.framework.number,
            is_readable: recognised.is_readable,
            user_kind: recognised.user.as_ref().map_or(0, |user| user.kind),
        }
    }

    pub fn framework(self) -> &'static Framework {
        Framework::with_number(self.framework)
    }

    pub(super) fn pack(self, out: &mut Vec<u8>) {
        out.extend([self.framework, self.is_readable.into()]);
        write_number(out, self.user_kind.into());
    }

    pub(super) fn read(packed: &mut &[u8]) -> Option<Self> {
        Some(Self {
            framework: *packed.split_off_first()?,
            is_readable: *packed.split_off_first()? != 0,
            user_kind: u32::try_from(read_number(packed)?).ok()?,
        })
    }
}
