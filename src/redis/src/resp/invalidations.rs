//! Invalidations: the keys that a client must remove from its cache, on their way to a connection.
//!
//! That is the client's own connection, or another one of the same app on this node (`REDIRECT`).
//! A connection sends them between replies. If too many wait, one invalidation of all keys replaces
//! them.

use std::sync::atomic::{AtomicBool, Ordering};

use bytes::Bytes;
use parking_lot::Mutex;
use sojourn_base::limits::REDIS_INVALIDATION_BYTES_MAX;

use super::encode::Proto;
use crate::keyspace::Reply;
use crate::keyspace::tracking::Invalidation;

/// The channel in which RESP2 clients get invalidations.
const CHANNEL: &str = "__redis__:invalidate";
/// Approximate memory of a waiting key, without its name.
const KEY_BYTES: usize = 32;

/// What waits for one connection.
#[derive(Default)]
pub struct InvalidationQueue {
    /// Lets connections that nobody tracks for skip the lock.
    has_pending: AtomicBool,
    state: Mutex<QueueState>,
}

#[derive(Default)]
struct QueueState {
    /// Rises when the connection ends or changes its user. Routes from before are broken.
    generation: u64,
    pending: Pending,
}

#[derive(Default)]
pub struct Pending {
    keys: Vec<Bytes>,
    bytes: usize,
    is_all: bool,
    /// The id of a connection that no longer takes the invalidations of this client.
    broken_redirect: Option<u64>,
}

impl InvalidationQueue {
    pub fn generation(&self) -> u64 {
        self.state.lock().generation
    }

    /// Queues an invalidation. Returns false if the routes of this generation are broken.
    pub fn add(&self, generation: u64, invalidation: Invalidation, wake: impl FnOnce()) -> bool {
        let mut state = self.state.lock();
        if state.generation != generation {
            return false;
        }
        state.pending.add(invalidation);
        self.mark_pending(wake);
        true
    }

    /// Queues the message that the connection with this id takes no more invalidations.
    pub fn report_broken_redirect(&self, target_id: u64, wake: impl FnOnce()) {
        let mut state = self.state.lock();
        state.pending.broken_redirect = Some(target_id);
        self.mark_pending(wake);
    }

    /// Wakes the connection, unless something was waiting already. The caller holds the lock.
    fn mark_pending(&self, wake: impl FnOnce()) {
        if !self.has_pending.swap(true, Ordering::AcqRel) {
            wake();
        }
    }

    /// Takes what waits, if anything does.
    pub fn take(&self) -> Option<Pending> {
        if !self.has_pending.load(Ordering::Acquire) {
            return None;
        }
        let mut state = self.state.lock();
        self.has_pending.store(false, Ordering::Release);
        Some(std::mem::take(&mut state.pending))
    }

    /// Drops what waits, and breaks all routes to this connection.
    pub fn break_routes(&self) {
        let mut state = self.state.lock();
        state.generation += 1;
        state.pending = Pending::default();
    }
}

impl Pending {
    fn add(&mut self, invalidation: Invalidation) {
        match invalidation {
            Invalidation::Key(_) if self.is_all => {}
            Invalidation::Key(name) if self.bytes + name.len() < REDIS_INVALIDATION_BYTES_MAX => {
                self.bytes += name.len() + KEY_BYTES;
                self.keys.push(name);
            }
            Invalidation::Key(_) | Invalidation::All => {
                self.keys = Vec::new();
                self.is_all = true;
            }
        }
    }

    /// The messages for a client. RESP2 can carry them only while the client is subscribed.
    pub fn into_replies(self, proto: Proto, is_subscribed: bool) -> Vec<Reply> {
        let keys = self.keys.into_iter();
        let lists = keys.map(|name| Reply::Array(vec![Reply::Bulk(name)]));
        let lists = lists.chain(self.is_all.then_some(Reply::Null));
        match proto {
            Proto::Resp3 => {
                let broken = self.broken_redirect.map(|id| {
                    let id = Reply::Int(i64::try_from(id).unwrap_or(i64::MAX));
                    Reply::Push(vec![Reply::bulk("tracking-redir-broken"), id])
                });
                let push = |list| Reply::Push(vec![Reply::bulk("invalidate"), list]);
                lists.map(push).chain(broken).collect()
            }
            Proto::Resp2 if is_subscribed => {
                let message =
                    |list| Reply::Push(vec![Reply::bulk("message"), Reply::bulk(CHANNEL), list]);
                lists.map(message).collect()
            }
            Proto::Resp2 => Vec::new(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn too_many_keys_become_one_invalidation_of_all() {
        let mut pending = Pending::default();
        for _ in 0..REDIS_INVALIDATION_BYTES_MAX / KEY_BYTES + 2 {
            pending.add(Invalidation::Key(Bytes::from_static(b"k")));
        }
        assert_eq!(
            pending.into_replies(Proto::Resp3, false),
            [Reply::Push(vec![Reply::bulk("invalidate"), Reply::Null])]
        );
    }
}
