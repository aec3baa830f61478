//! Metrics: reports the log's totals to Prometheus, once a second.
//!
//! The recorder may be installed after the log is opened. To lose nothing that happened before, the
//! store keeps the totals, and each call registers the names again.

use std::sync::atomic::Ordering;

use metrics::{counter, describe_counter, describe_gauge, gauge};
use openraft::LogIdOptionExt as _;
use sojourn_store::state::Entries;

use super::context::RaftContext;

const LOG_COMMITS: &str = "sojourn_log_commits_total";
const LOG_ENTRIES: &str = "sojourn_log_entries_total";
const LOG_ENTRIES_KEPT: &str = "sojourn_log_entries_kept";
const LOG_BYTES: &str = "sojourn_log_bytes_total";
const STATE_ENTRIES: &str = "sojourn_entries";
const STATE_BYTES: &str = "sojourn_entries_bytes";
const PEER_REQUESTS: &str = "sojourn_cluster_requests_total";
const LEASED_READS: &str = "sojourn_leased_reads_total";
const EARLY_COMMITS: &str = "sojourn_early_commits_total";
const CLOCK_OFFSET: &str = "sojourn_clock_offset_seconds";

/// Sets all metrics of the log and the state.
pub fn update(context: &RaftContext, entries: &Entries) {
    let store = &context.store;
    describe_counter!(
        LOG_COMMITS,
        "writes of the Raft log to disk, one fsync each"
    );
    describe_counter!(LOG_ENTRIES, "log entries written to disk");
    describe_counter!(LOG_BYTES, "bytes of log entries written to disk");
    describe_counter!(PEER_REQUESTS, "requests received from other nodes");
    describe_counter!(
        LEASED_READS,
        "batches of Redis reads that a read lease has spared a request to another node"
    );
    describe_counter!(
        EARLY_COMMITS,
        "log entries that this follower has committed without waiting for the leader"
    );
    describe_gauge!(LOG_ENTRIES_KEPT, "log entries that are not purged yet");
    describe_gauge!(
        STATE_ENTRIES,
        "sessions and other entries in memory, approximately"
    );
    describe_gauge!(
        STATE_BYTES,
        "memory used by entries, in the bytes that sessions.memory_max limits"
    );
    describe_gauge!(
        CLOCK_OFFSET,
        "how far the wall clock is ahead of cluster time, which is used for expiry"
    );
    let (purged, last) = store.purged_and_last();
    gauge!(LOG_ENTRIES_KEPT).set(last.next_index().saturating_sub(purged.next_index()) as f64);
    let written = store.counters();
    counter!(LOG_COMMITS).absolute(written.writes());
    counter!(LOG_ENTRIES).absolute(written.entries());
    counter!(LOG_BYTES).absolute(written.bytes());
    counter!(PEER_REQUESTS).absolute(context.requests_received.load(Ordering::Relaxed));
    counter!(LEASED_READS).absolute(context.lease.leased_reads());
    counter!(EARLY_COMMITS).absolute(context.early_commits.count());
    gauge!(STATE_ENTRIES).set(entries.count() as f64);
    gauge!(STATE_BYTES).set(entries.used_bytes() as f64);
    gauge!(CLOCK_OFFSET).set(context.clock.wall_offset_ms() as f64 / 1_000.0);
}
