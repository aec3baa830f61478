//! Cache writes: refuses a write to a cache for which other keys have left too little room.
//!
//! The eviction for that write would take the cache's newest entries, which may be locks. Sessions, lists, sets,
//! sorted sets and streams are no part of a cache, so they are still written.

use bytes::Bytes;

use super::command_table::CommandSpec;
use super::txn::Txn;
use super::value_size::is_session;
use crate::decide::eviction::is_starved;

impl Txn<'_, '_> {
    /// Whether this command would write a string or a hash to such a cache.
    pub(super) fn writes_to_starved_cache(&self, spec: &CommandSpec, call: &[Bytes]) -> bool {
        let Some(caches) = self.overlay.entries.app_caches() else {
            return false;
        };
        // a refusal would remove the lock that a script or a transaction has tried to take
        let is_held = |raw: &[u8]| spec.only_creates(call) && self.live(raw).is_some();
        let is_refused = |raw: &[u8], string: Option<&[u8]>| {
            let mut caches = caches.iter();
            caches.any(|cache| {
                cache.rule.covers_key(self.database(), raw) && is_starved(self.overlay, cache)
            }) && !is_held(raw)
                && self.changes_cached_value(raw, string)
        };
        match (spec.name, call) {
            ("set" | "setnx" | "getset", [_, raw, value, ..])
            | ("setex" | "psetex", [_, raw, _, value]) => is_refused(raw, Some(value)),
            ("mset" | "msetnx", [_, pairs @ ..]) => {
                let (pairs, _) = pairs.as_chunks();
                pairs
                    .iter()
                    .any(|[raw, value]| is_refused(raw, Some(value)))
            }
            ("hset" | "hmset", [_, raw, pairs @ ..]) => {
                let has_field = |name: &[u8]| pairs.iter().step_by(2).any(|field| field == name);
                is_refused(raw, None) && !self.would_be_hash_session(raw, has_field)
            }
            (
                "append" | "setrange" | "bitfield" | "incr" | "incrby" | "incrbyfloat" | "decr"
                | "decrby" | "hsetnx" | "hincrby" | "hincrbyfloat",
                [_, raw, ..],
            ) => is_refused(raw, None),
            _ => false,
        }
    }

    /// `string` is the new value, if the command has all of it. The same value again renews a lock.
    fn changes_cached_value(&self, raw: &[u8], string: Option<&[u8]>) -> bool {
        let is_renewal = |value: &[u8]| {
            self.live(raw)
                .is_some_and(|old| old.is_string() && old.value() == value)
        };
        match string {
            Some(value) => !is_renewal(value) && !is_session(self, raw, value),
            None => !self.is_session(raw),
        }
    }
}
