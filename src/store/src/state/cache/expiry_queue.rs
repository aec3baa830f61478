//! Expiry queue: finds the entries that expire next, while clients want notifications of them.
//!
//! moka removes expired entries late and without an order, so notifications need a heap of
//! deadlines. The first query builds it from all entries; before that, it costs nothing. Each entry
//! is in it once: if its deadline was moved further away, it is put back when the old one has
//! passed.

use std::cmp::Reverse;
use std::collections::BinaryHeap;
use std::sync::atomic::{AtomicBool, AtomicI64, AtomicU32, Ordering};

use parking_lot::Mutex;
use sojourn_base::clock::Millis;

use super::key_hash::KeyHash;
use crate::state::entry::NEVER;

/// Number of consecutive calls of [`ExpiryQueue::disable_if_unused`] after which the heap is freed:
/// a minute, at ten polls a second. Without this delay, a client that turns notifications off and
/// on would cause a full rebuild each time.
const UNUSED_POLLS_MAX: u32 = 600;
/// The heap is rebuilt when it has twice as many rows as there were entries, but at least this
/// many: rows of removed keys stay until their deadlines.
const REBUILD_ROWS_MIN: usize = 100_000;

/// Deadlines and entries, the earliest first.
struct DeadlineHeap {
    rows: BinaryHeap<Reverse<(Millis, KeyHash)>>,
    /// The heap is rebuilt when it has more rows than this.
    rows_max: usize,
}

/// The deadlines of all entries, while enabled.
#[derive(Default)]
pub struct ExpiryQueue {
    heap: Mutex<Option<DeadlineHeap>>,
    is_enabled: AtomicBool,
    /// Rows up to this time may have been taken. The log can lag behind it: a renewal that is still on its way
    /// to the disk then loses the row of its key.
    taken_until: AtomicI64,
    /// Polls since a client last wanted notifications.
    unused_polls: AtomicU32,
}

impl ExpiryQueue {
    pub fn is_enabled(&self) -> bool {
        self.is_enabled.load(Ordering::Acquire)
    }

    /// Adds an entry in place of one with the deadline `replaced`.
    ///
    /// The entry must be stored already. Otherwise a rebuild that begins right after this call misses it.
    pub fn insert(&self, key_hash: KeyHash, deadline: Millis, replaced: Option<Millis>) {
        if deadline == NEVER || !self.is_enabled() {
            return;
        }
        let taken_until = self.taken_until.load(Ordering::SeqCst);
        let has_row = |old: Millis| taken_until < old && old <= deadline;
        if !replaced.is_some_and(has_row) {
            self.push(deadline, key_hash);
        }
    }

    /// Returns the key hashes of entries that have expired by `now`, at most `max`. The lock is
    /// held for one row at a time, because records are applied meanwhile.
    pub fn take_due(
        &self,
        now: Millis,
        max: usize,
        all: impl FnOnce() -> Vec<(KeyHash, Millis)>,
        deadline: impl Fn(KeyHash) -> Option<Millis>,
    ) -> Vec<KeyHash> {
        self.unused_polls.store(0, Ordering::Relaxed);
        self.taken_until.fetch_max(now, Ordering::SeqCst);
        if self.start_rebuild() {
            let expiring = all().into_iter().filter(|(_, deadline)| *deadline != NEVER);
            self.add_rows(
                expiring
                    .map(|(key_hash, deadline)| Reverse((deadline, key_hash)))
                    .collect(),
            );
        }
        let mut due = Vec::new();
        while due.len() < max
            && let Some(key_hash) = self.pop_due(now)
        {
            match deadline(key_hash) {
                Some(later) if later > now && later != NEVER => self.push(later, key_hash),
                // duplicates are next to each other
                Some(later) if later <= now && due.last() != Some(&key_hash) => due.push(key_hash),
                _ => {}
            }
        }
        due
    }

    /// Call at each poll while no client wants notifications. Frees the heap after
    /// `UNUSED_POLLS_MAX` calls.
    pub fn disable_if_unused(&self) {
        if self.is_enabled()
            && self.unused_polls.fetch_add(1, Ordering::Relaxed) >= UNUSED_POLLS_MAX
        {
            self.disable();
        }
    }

    /// Frees the heap. The next query rebuilds it.
    pub fn disable(&self) {
        self.is_enabled.store(false, Ordering::Release);
        let _freed_after_the_lock = self.heap.lock().take();
    }

    /// Starts a new heap if there is none, or if too many of its rows are outdated. New entries are
    /// added from now on; the caller adds the existing ones.
    fn start_rebuild(&self) -> bool {
        let mut heap = self.heap.lock();
        if heap
            .as_ref()
            .is_some_and(|heap| heap.rows.len() <= heap.rows_max)
        {
            return false;
        }
        self.is_enabled.store(true, Ordering::Release);
        let _freed_after_the_lock = heap.replace(DeadlineHeap {
            rows: BinaryHeap::new(),
            rows_max: usize::MAX,
        });
        drop(heap);
        true
    }

    fn add_rows(&self, mut rows: BinaryHeap<Reverse<(Millis, KeyHash)>>) {
        if let Some(heap) = &mut *self.heap.lock() {
            heap.rows_max = REBUILD_ROWS_MIN.max(2 * rows.len());
            heap.rows.append(&mut rows);
        }
    }

    fn push(&self, deadline: Millis, key_hash: KeyHash) {
        if let Some(heap) = &mut *self.heap.lock() {
            heap.rows.push(Reverse((deadline, key_hash)));
        }
    }

    /// Removes and returns the next row if it has expired.
    fn pop_due(&self, now: Millis) -> Option<KeyHash> {
        let mut heap = self.heap.lock();
        let rows = &mut heap.as_mut()?.rows;
        let Reverse((deadline, key_hash)) = *rows.peek()?;
        (deadline <= now).then(|| {
            rows.pop();
            key_hash
        })
    }
}

#[cfg(test)]
mod tests {
    use std::collections::HashMap;

    use super::*;

    fn key_hash(n: u64) -> KeyHash {
        KeyHash([n, n])
    }

    #[test]
    fn each_expiry_is_reported_once_and_on_time() {
        let queue = ExpiryQueue::default();
        let mut entries: HashMap<u64, Millis> = [(1, 10), (2, 20), (3, NEVER), (4, 15)].into();
        let due = |entries: &HashMap<u64, Millis>, now| {
            let all = || entries.iter().map(|(n, at)| (key_hash(*n), *at)).collect();
            queue.take_due(now, 9, all, |key_hash| entries.get(&key_hash.0[0]).copied())
        };
        assert!(due(&entries, 9).is_empty());
        entries.insert(1, 30); // extended
        entries.remove(&4); // removed
        queue.insert(key_hash(5), 12, None);
        entries.insert(5, 12);
        assert_eq!(due(&entries, 12), [key_hash(5)]);
        queue.insert(key_hash(2), 14, Some(20)); // shortened
        entries.insert(2, 14);
        assert_eq!(due(&entries, 15), [key_hash(2)]);
        entries.remove(&2);
        assert_eq!(due(&entries, 29), []);
        assert_eq!(due(&entries, 30), [key_hash(1)]);
        // written again after it was reported, and before moka removed it
        queue.insert(key_hash(1), 40, Some(30));
        entries.insert(1, 40);
        assert_eq!(due(&entries, 39), []);
        queue.insert(key_hash(1), 41, Some(40));
        entries.insert(1, 41);
        assert_eq!(due(&entries, 41), [key_hash(1)]);
    }

    #[test]
    fn renewal_in_flight_keeps_its_key_in_the_queue() {
        let queue = ExpiryQueue::default();
        let all = || vec![(key_hash(1), 10)];
        assert_eq!(queue.take_due(11, 9, all, |_| Some(10)), [key_hash(1)]);
        // decided at 9, and applied only now
        queue.insert(key_hash(1), 20, Some(10));
        assert_eq!(queue.take_due(20, 9, all, |_| Some(20)), [key_hash(1)]);
    }

    /// Holding the lock while all entries are read would block every record.
    #[test]
    fn records_are_applied_while_deadlines_are_collected() {
        let queue = ExpiryQueue::default();
        let all = || {
            assert!(queue.heap.try_lock().is_some(), "the queue is locked");
            queue.insert(key_hash(2), 11, None);
            vec![(key_hash(1), 10)]
        };
        assert_eq!(queue.take_due(9, 9, all, |_| None), []);
        let deadline = |key_hash: KeyHash| Some(if key_hash.0[0] == 1 { 10 } else { 11 });
        assert_eq!(
            queue.take_due(11, 9, Vec::new, deadline),
            [key_hash(1), key_hash(2)]
        );
    }

    #[test]
    fn heap_is_kept_while_notifications_are_toggled() {
        let queue = ExpiryQueue::default();
        let rebuilds = std::cell::Cell::new(0);
        let poll = || {
            let all = || {
                rebuilds.set(rebuilds.get() + 1);
                Vec::new()
            };
            queue.take_due(9, 9, all, |_| None);
        };
        for _ in 0..100 {
            poll();
            (0..UNUSED_POLLS_MAX / 2).for_each(|_| queue.disable_if_unused());
        }
        assert_eq!(rebuilds.get(), 1);
        (0..=UNUSED_POLLS_MAX).for_each(|_| queue.disable_if_unused());
        assert!(queue.heap.lock().is_none());
        poll();
        assert_eq!(rebuilds.get(), 2);
    }

    #[test]
    fn removed_keys_do_not_fill_the_heap() {
        let queue = ExpiryQueue::default();
        for n in 0..3 * REBUILD_ROWS_MIN as u64 {
            if n % 1_000 == 0 {
                queue.take_due(9, 9, Vec::new, |_| None);
            }
            queue.insert(key_hash(n), 1_000, None);
        }
        let rows = queue.heap.lock().as_ref().map_or(0, |heap| heap.rows.len());
        assert!((1..=REBUILD_ROWS_MIN + 1_000).contains(&rows), "{rows}");
    }
}
