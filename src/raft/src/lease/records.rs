//! Records: which voters may hold a lease from this node, and of which entries they know.

use std::collections::BTreeMap;
use std::time::Duration;

use parking_lot::Mutex;
use tokio::sync::Notify;
use tokio::time::{Instant, sleep_until};

use super::timers::record_time;
use crate::types::NodeId;

/// About how long the leader takes at most until it sends the entry with a forwarded Op.
const FORWARD_TIME: Duration = Duration::from_millis(10);

#[derive(Default)]
pub struct Records {
    table: Mutex<Table>,
    /// Wakes those who wait for a holder to learn of an entry.
    has_learned: Notify,
}

#[derive(Default)]
struct Table {
    /// The term of the records. Those of an earlier one have ended before this node leads again (`promises`).
    term: u64,
    holders: BTreeMap<NodeId, Record>,
    /// How many `Drain`s exist.
    drains: usize,
}

struct Record {
    until: Instant,
    /// The holder knows of the entries up to this index.
    known_index: u64,
    /// The holder gets no lease before this, because writes have waited for it.
    refused_until: Instant,
    is_being_told: bool,
    /// When Ops of the holder last arrived.
    forwarded_at: Option<Instant>,
}

/// A holder that must learn of an entry before that is committed, unless its record ends first.
#[derive(Clone, Copy)]
pub struct UnawareHolder {
    pub id: NodeId,
    pub until: Instant,
}

/// This node grants no lease until all of these are dropped.
pub struct Drain<'a>(&'a Records);

impl Records {
    /// Begins or renews a record. Returns `false` if the holder gets no lease.
    pub fn renew(&self, holder: NodeId, term: u64) -> bool {
        let now = Instant::now();
        let mut table = self.table.lock();
        if table.drains > 0 || term < table.term {
            return false;
        }
        if term > table.term {
            table.term = term;
            table.holders.clear();
        }
        let record = table.holders.entry(holder).or_insert(Record {
            until: now,
            known_index: 0,
            refused_until: now,
            is_being_told: false,
            forwarded_at: None,
        });
        let is_granted = record.refused_until <= now;
        if is_granted {
            record.until = now + record_time();
        }
        is_granted
    }

    /// How long the last record still runs.
    pub fn time_left(&self) -> Duration {
        let last_end = self.last_end();
        last_end.map_or(Duration::ZERO, |end| end - Instant::now())
    }

    fn last_end(&self) -> Option<Instant> {
        let table = self.table.lock();
        table.holders.values().map(|record| record.until).max()
    }

    /// Stops granting leases, and waits until all records have ended.
    pub async fn drain(&self) -> Drain<'_> {
        self.table.lock().drains += 1;
        let drain = Drain(self);
        if let Some(end) = self.last_end() {
            sleep_until(end).await;
        }
        drain
    }

    /// The holders that may not know of the entry with this index.
    pub fn find_unaware(&self, index: u64) -> Vec<UnawareHolder> {
        let table = self.table.lock();
        let holders = table.holders.iter();
        let unaware = holders
            .filter(|(_, record)| record.known_index < index && Instant::now() < record.until);
        unaware
            .map(|(&id, record)| UnawareHolder {
                id,
                until: record.until,
            })
            .collect()
    }

    pub fn note_forward(&self, holder: NodeId, term: u64) {
        self.update(holder, term, |record| {
            record.forwarded_at = Some(Instant::now());
        });
    }

    /// The holders whose Ops are probably in the next entry.
    pub fn find_forwarders(&self) -> Vec<NodeId> {
        let is_recent = |at: Instant| at.elapsed() < FORWARD_TIME;
        let table = self.table.lock();
        let holders = table.holders.iter();
        let forwarders = holders.filter(|(_, record)| {
            record.forwarded_at.is_some_and(is_recent) && Instant::now() < record.until
        });
        forwarders.map(|(id, _)| *id).collect()
    }

    /// Notes that a node has acknowledged the entries of `term` up to `index`, or their announcement.
    pub fn note_known(&self, holder: NodeId, term: u64, index: u64) {
        let raise = |record: &mut Record| record.known_index = record.known_index.max(index);
        if self.update(holder, term, raise).is_some() {
            self.has_learned.notify_waiters();
        }
    }

    pub async fn wait_until_known(&self, holder: NodeId, term: u64, index: u64) {
        loop {
            // created first, so that it cannot miss a change
            let has_learned = self.has_learned.notified();
            if self.update(holder, term, |record| record.known_index) >= Some(index) {
                return;
            }
            has_learned.await;
        }
    }

    /// Gives a holder no lease before `until`.
    pub fn refuse(&self, holder: NodeId, term: u64, until: Instant) {
        self.update(holder, term, |record| {
            record.refused_until = until;
        });
    }

    /// Notes whether an announcement to a holder is in flight. Returns whether that has changed.
    pub fn set_being_told(&self, holder: NodeId, term: u64, is_being_told: bool) -> bool {
        let replace =
            |record: &mut Record| std::mem::replace(&mut record.is_being_told, is_being_told);
        self.update(holder, term, replace) == Some(!is_being_told)
    }

    fn update<T>(
        &self,
        holder: NodeId,
        term: u64,
        change: impl FnOnce(&mut Record) -> T,
    ) -> Option<T> {
        let mut table = self.table.lock();
        let is_current = table.term == term;
        let record = table.holders.get_mut(&holder).filter(|_| is_current);
        record.map(change)
    }
}

impl Drop for Drain<'_> {
    fn drop(&mut self) {
        self.0.table.lock().drains -= 1;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn unaware_ids(records: &Records, index: u64) -> Vec<NodeId> {
        let unaware = records.find_unaware(index);
        unaware.iter().map(|holder| holder.id).collect()
    }

    #[tokio::test(start_paused = true)]
    async fn holder_is_awaited_until_it_knows_or_its_record_ends() {
        let records = Records::default();
        assert!(records.renew(1, 5) && records.renew(2, 5));
        records.note_known(1, 5, 10);
        records.note_known(2, 4, 10);
        assert_eq!(unaware_ids(&records, 10), [2]);
        assert_eq!(unaware_ids(&records, 11), [1, 2]);
        tokio::time::advance(record_time()).await;
        assert!(unaware_ids(&records, 11).is_empty());
    }

    #[tokio::test(start_paused = true)]
    async fn drain_outlasts_all_records() {
        let records = Records::default();
        assert!(records.renew(1, 5));
        let drain = records.drain().await;
        assert_eq!(records.time_left(), Duration::ZERO);
        assert!(!records.renew(1, 5));
        drop(drain);
        assert!(records.renew(1, 5));
        assert!(
            !records.renew(1, 4),
            "the request of an earlier term is late"
        );
    }
}
