//! Old values: removes a cached value that an app has tried in vain to replace.
//!
//! Redis has none of Sojourn's limits, so cache libraries ignore the error, and would go on reading the old value.
//! A missing one they compute again. Sessions and all other keys stay as they are.

use bytes::Bytes;

use super::reply::{CommandResult, Reply};
use super::txn::Txn;
use crate::decide::notify::KeyspaceEvent;

/// `outdated key …`: a node has refused a command with these keys.
pub(super) fn remove_outdated(txn: &mut Txn<'_, '_>, args: &[Bytes]) -> CommandResult {
    args.iter().for_each(|raw| remove_if_cached(txn, raw));
    Ok(Reply::OK)
}

pub(super) fn remove_if_cached(txn: &mut Txn<'_, '_>, raw: &[u8]) {
    let Some(entry) = txn.live(raw).filter(|_| txn.scope.may_access(raw)) else {
        return;
    };
    // an entry of the same record has no key yet
    let entry = match entry.key() {
        [] => entry.with_key(&txn.key(raw), 0),
        _ => entry,
    };
    if txn.overlay.entries.is_cached(&entry) {
        txn.remove(raw, KeyspaceEvent::DEL);
    }
}
