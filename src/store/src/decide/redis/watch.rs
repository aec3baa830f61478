//! Watch: the version of a key at `WATCH`, and whether the key has changed by `EXEC`.

use bytes::Bytes;
use serde::{Deserialize, Serialize};

use super::scope::Scope;
use super::txn::Txn;
use crate::state::{Entries, Key};

/// Marks the version of a missing key. No log index reaches it.
const MISSING_AT: u64 = 1 << 62;

/// A key of `WATCH`, with its version at that time.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct WatchedKey {
    pub db: u8,
    pub raw: Bytes,
    /// Log index of the key's last write. If the key did not exist: `MISSING_AT` plus the applied
    /// index, or 0 if it only has to be missing again.
    pub index: u64,
}

impl WatchedKey {
    /// Makes a missing key count as changed even if it is created and then removed.
    /// No record may have been applied since the key was read.
    pub fn detect_brief_existence(&mut self, entries: &Entries) {
        if self.index == 0 {
            self.index = MISSING_AT + entries.recent_writes().index();
        }
    }

    /// Makes the transaction fail, whatever happens to the key.
    pub fn mark_as_changed(&mut self) {
        // no log is this long
        self.index = MISSING_AT - 1;
    }

    /// The internal key, for a transaction with this scope.
    pub(crate) fn key_in(&self, scope: &Scope) -> Key {
        Key::in_database(scope.database_at(self.db), &self.raw)
    }

    pub(super) fn has_changed(&self, txn: &Txn<'_, '_>) -> bool {
        let version = self.missing_at().map_or(self.index, |_| 0);
        txn.version(self.db, &self.raw) != version || self.may_have_existed(txn)
    }

    /// Whether the key was missing, and may have been written since.
    fn may_have_existed(&self, txn: &Txn<'_, '_>) -> bool {
        self.missing_at()
            .is_some_and(|index| !txn.overlay.is_missing_since(&self.key_in(txn.scope), index))
    }

    /// If the key was missing: the log index at that time.
    pub(crate) fn missing_at(&self) -> Option<u64> {
        // `u64::MAX` is the version of a write in flight
        (MISSING_AT..u64::MAX)
            .contains(&self.index)
            .then(|| self.index - MISSING_AT)
    }
}
