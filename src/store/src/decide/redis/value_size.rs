//! Value size: how long a string, and a member of a collection, may be.
//!
//! A session has a lower limit than other strings. A longer one is refused: stored as an ordinary value,
//! no revocation would find it. A value that is too long for its cache is refused too, because its eviction would
//! take all older keys with it.

use sojourn_base::limits::{
    CACHE_FILL_PERCENT, REDIS_LARGE_VALUE_BYTES_MAX, REDIS_VALUE_BYTES_MAX,
};

use super::reply::{Reply, errors};
use super::txn::Txn;
use super::work_limit::search_steps;
use crate::state::{AppCache, EntryKind};

/// Checks the length of a string, before it is built.
pub(super) fn check_length(length: usize) -> Result<(), Reply> {
    if length > REDIS_LARGE_VALUE_BYTES_MAX {
        return Err(errors::string_too_long());
    }
    Ok(())
}

/// Checks that a string may be written to a key. A command must call this before it writes anything,
/// unless its value is a number.
pub(super) fn check_string(txn: &Txn<'_, '_>, raw: &[u8], value: &[u8]) -> Result<(), Reply> {
    check_length(value.len())?;
    check_fits_cache(txn, raw, value.len())?;
    let rules = txn.overlay.session_rules();
    let inflated = rules.map_or(0, |rules| {
        rules.count_inflated_bytes(txn.database(), raw, value)
    });
    if inflated > 0 {
        txn.work.charge(search_steps(inflated))?;
    }
    if value.len() <= REDIS_VALUE_BYTES_MAX {
        return Ok(());
    }
    txn.work.charge(search_steps(value.len()))?;
    // the readers give up on a value with very many parts, and a session must not outgrow them
    let replaces_session = txn.live(raw).is_some_and(|old| old.is_marked_as_session());
    if replaces_session || is_session(txn, raw, value) {
        return Err(errors::session_too_large());
    }
    Ok(())
}

/// Checks that a key of a cache could keep this many bytes, if the app had no other key.
pub(super) fn check_fits_cache(txn: &Txn<'_, '_>, raw: &[u8], bytes: usize) -> Result<(), Reply> {
    let Some(caches) = txn.overlay.entries.app_caches() else {
        return Ok(());
    };
    let is_too_small = |cache: &AppCache| {
        let share = txn.overlay.memory_percent(cache.rule.share.into());
        bytes as u64 > share / 100 * CACHE_FILL_PERCENT
            && cache.rule.covers_key(txn.database(), raw)
    };
    if caches.iter().any(is_too_small) {
        return Err(errors::out_of_memory());
    }
    Ok(())
}

pub(super) fn is_session(txn: &Txn<'_, '_>, raw: &[u8], value: &[u8]) -> bool {
    txn.live(raw).is_some_and(|old| old.is_created_by_sojourn())
        || txn.find_framework(raw, value).is_some()
}

/// Most bytes of an encoded member of a collection. That of a hash has a name beside its value.
pub(super) fn member_bytes_max(kind: EntryKind) -> usize {
    if kind == EntryKind::Hash {
        REDIS_VALUE_BYTES_MAX + REDIS_LARGE_VALUE_BYTES_MAX
    } else {
        REDIS_VALUE_BYTES_MAX
    }
}
