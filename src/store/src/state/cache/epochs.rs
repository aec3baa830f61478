//! Epochs: the session epoch of each user, for fast session checks.
//!
//! A copy of the numbers in the epoch entries, updated whenever one is stored or removed. Epoch
//! entries have no deadline, so nothing here expires.

use crate::state::sharded::ShardedMap;
use crate::state::{Entry, key};

/// Epochs by user id.
#[derive(Default)]
pub struct Epochs(ShardedMap<Box<[u8]>, u64>);

impl Epochs {
    /// The epoch of a user; 0 if none is stored.
    pub fn get(&self, user: &str) -> u64 {
        self.0.get(user.as_bytes()).unwrap_or(0)
    }

    /// Stores the epoch of an epoch entry. Other entries are ignored.
    pub fn put(&self, entry: &Entry) {
        if let Some(user) = entry.key().strip_prefix(key::EPOCH_PREFIX.as_bytes()) {
            self.0.insert(user.into(), read_epoch(Some(entry.clone())));
        }
    }

    /// Removes the epoch with this key. Other keys are ignored.
    pub fn remove(&self, key: &[u8]) {
        if let Some(user) = key.strip_prefix(key::EPOCH_PREFIX.as_bytes()) {
            self.0.remove(user);
        }
    }
}

/// The number in an epoch entry; 0 without an entry.
pub fn read_epoch(entry: Option<Entry>) -> u64 {
    entry
        .and_then(|e| e.value().try_into().ok().map(u64::from_le_bytes))
        .unwrap_or(0)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::state::{Entries, Key, NEVER};

    #[test]
    fn latest_epoch_is_returned() {
        let entries = Entries::new();
        let put = |epoch: u64| {
            entries.put(
                &Key::epoch("ada"),
                &Entry::plain(&epoch.to_le_bytes(), NEVER, 1),
                epoch,
            )
        };
        assert_eq!(entries.epoch("ada"), 0);
        for epoch in [1, 2, 7] {
            put(epoch);
            assert_eq!((entries.epoch("ada"), entries.epoch("ad")), (epoch, 0));
        }
        entries.put(
            &Key::new("epoch:ada"),
            &Entry::plain(&9_u64.to_le_bytes(), NEVER, 1),
            8,
        );
        assert_eq!(
            entries.epoch("ada"),
            7,
            "an app's key with a similar name has no effect"
        );
        entries.remove(&Key::epoch("ada"));
        assert_eq!(entries.epoch("ada"), 0);
    }

    #[test]
    fn loaded_entries_restore_epochs() {
        let before = Entries::new();
        let after = Entries::new();
        before.put(
            &Key::epoch("ada"),
            &Entry::plain(&3_u64.to_le_bytes(), NEVER, 1),
            1,
        );
        before.iter_entries().for_each(|entry| after.load(entry));
        assert_eq!(after.epoch("ada"), 3);
    }
}
