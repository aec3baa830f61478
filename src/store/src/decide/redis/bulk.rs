//! Bulk: the limits of a long step, which may change very many keys.
//!
//! An ordinary step checks its limits before each command, and may exceed them by one. But one command of a long step
//! can write as much as all others, so these limits are checked after each command. The step is then undone.

use sojourn_base::limits::{
    BULK_KEYS_MAX, BULK_WRITE_BYTES_MAX, FLUSHED_KEYS_MAX, REDIS_NEW_COLLECTION_BYTES_MAX,
};

use super::reply::{Reply, errors};
use super::scope::AppScope;
use super::txn::Txn;
use crate::decide::RunMode;

/// Whether the step may write more bytes than an ordinary one. The last release cannot receive such a log entry.
pub(super) fn may_write_bulk(txn: &Txn<'_, '_>) -> bool {
    txn.run_mode() == RunMode::Long && txn.overlay.is_upgraded
}

pub(super) fn new_collection_bytes_max(txn: &Txn<'_, '_>) -> usize {
    if may_write_bulk(txn) {
        BULK_WRITE_BYTES_MAX
    } else {
        REDIS_NEW_COLLECTION_BYTES_MAX
    }
}

/// Checks that a flush may remove so many keys in this step.
pub(super) fn check_flush(txn: &Txn<'_, '_>, key_count: usize) -> Result<(), Reply> {
    if key_count > BULK_KEYS_MAX {
        Err(errors::too_many_changed_keys())
    } else if key_count > FLUSHED_KEYS_MAX && txn.run_mode() != RunMode::Long {
        Err(errors::too_many_keys_to_flush())
    } else {
        Ok(())
    }
}

/// Whether a long step has a higher limit than the one with this error.
pub(super) fn needs_long_step(error: &Reply) -> bool {
    *error == errors::too_much_written() || *error == errors::too_many_keys_to_flush()
}

/// The error for the limit that a long step has exceeded, if any.
pub(super) fn find_excess(txn: &Txn<'_, '_>) -> Option<Reply> {
    if txn.run_mode() != RunMode::Long {
        None
    } else if txn.effects.changed_key_count() > BULK_KEYS_MAX {
        Some(errors::too_many_changed_keys())
    } else if txn.overlay.has_read_too_much() {
        Some(errors::too_many_read_keys())
    } else if txn.effects.bytes() > BULK_WRITE_BYTES_MAX {
        Some(errors::too_much_written_in_bulk())
    } else {
        let bytes = txn.overlay.bulk_growth()?;
        (!has_memory_for(txn, bytes)).then(errors::out_of_memory)
    }
}

/// Whether these bytes fit into the store and into the app's share, once caches are evicted.
fn has_memory_for(txn: &Txn<'_, '_>, bytes: u64) -> bool {
    let entries = txn.overlay.entries;
    let fits_share = |app: &AppScope| {
        let used = entries.bytes_used_by_app(&app.keys);
        let kept = used.saturating_sub(entries.cached_bytes_of(&app.keys));
        kept + bytes <= txn.overlay.memory_percent(u64::from(app.share))
    };
    txn.overlay.has_room_for_bulk(bytes) && txn.scope.app.as_ref().is_none_or(fits_share)
}
