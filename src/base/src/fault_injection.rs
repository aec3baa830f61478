//! Fault injection: deliberate bugs that show whether the tests detect them (mutation testing).
//!
//! The bugs exist only in builds with the feature `planted`, which releases never have; other
//! builds remove them at compile time. `SOJOURN_PLANTED` names the one that is active.
//! `tests/mutations` runs the tests against each.

/// Whether snapshots are written, and the log before them is purged, so often that a short test run
/// covers it.
pub const FREQUENT_SNAPSHOTS: bool = cfg!(feature = "planted");

/// A deliberate bug.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Fault {
    /// Log entries are acknowledged before they are on disk.
    AckBeforeFsync,
    /// Reads never check the age of the state.
    SkipFreshness,
    /// Reads check the age of the state first, and read later.
    FreshnessFirst,
    /// After a refresh, a node answers with what it read before it.
    KeepStaleRead,
    /// A read counts as fresh if the node has caught up before its end.
    LateConfirmation,
    /// The marker of a client's recent write is ignored.
    IgnoreOwnWrites,
    /// A revoked session leaves no tombstone.
    DropTombstone,
    /// A new leader decides before it has applied the entries of earlier terms.
    EarlyLeadership,
    /// Operations with an unknown outcome are retried.
    RetryUnknown,
    /// A node sends an Op again once it knows of a later term, before it has applied an entry of it.
    EarlyRetry,
    /// A leader decides an Op that was sent to it in an earlier term.
    AcceptEarlierTerm,
    /// A leader counts a follower as the confirmation of a read, whatever its term.
    SkipTerm,
    /// A commit does not wait for the holders of read leases.
    SkipGate,
    /// A follower commits early, although the holder of another lease may not know of the entry.
    SkipWitness,
    /// The leader forgets that a follower may have committed an entry.
    IgnorePermit,
    /// A read under a lease ignores the entries that its node has not applied.
    IgnoreUnapplied,
    /// The entries of a new leader count while leases of the old one still run.
    SkipPromise,
    /// Nobody compares the history of a member with that of the leader.
    SkipHistory,
    /// An installed snapshot is merged into the old state.
    MergeSnapshot,
    /// A start ignores what the snapshot and the account database contain.
    ForgetApplied,
    /// A start treats committed entries as applied.
    SkipReplay,
    /// Deadlines follow the wall clock.
    WallClock,
    /// The leader raises the cluster's format although a member cannot read it.
    EarlyUpgrade,
    /// A transaction that a limit refuses keeps the effects of its first commands.
    PartialTransaction,
    /// The log entry of a long step has only its first 10,000 effects.
    PartialBulk,
    /// A node does not send a subscriber the messages that it has missed during its move.
    SkipMissedMessages,
    /// The leader does not record the writes of a connector's lane.
    NoLaneRecord,
    /// The leader runs the writes of a lane that has moved to another node.
    OldGeneration,
    /// A node submits a write before the connector has the replies to the commands before it.
    EarlyWrite,
}

#[cfg(feature = "planted")]
const NAMES: &[(&str, Fault)] = &[
    ("ack-before-fsync", Fault::AckBeforeFsync),
    ("skip-freshness", Fault::SkipFreshness),
    ("freshness-first", Fault::FreshnessFirst),
    ("keep-stale-read", Fault::KeepStaleRead),
    ("late-confirmation", Fault::LateConfirmation),
    ("ignore-own-writes", Fault::IgnoreOwnWrites),
    ("drop-tombstone", Fault::DropTombstone),
    ("early-tenure", Fault::EarlyLeadership),
    ("retry-unknown", Fault::RetryUnknown),
    ("early-retry", Fault::EarlyRetry),
    ("earlier-term", Fault::AcceptEarlierTerm),
    ("skip-term", Fault::SkipTerm),
    ("skip-gate", Fault::SkipGate),
    ("skip-witness", Fault::SkipWitness),
    ("ignore-permit", Fault::IgnorePermit),
    ("ignore-unapplied", Fault::IgnoreUnapplied),
    ("skip-promise", Fault::SkipPromise),
    ("skip-history", Fault::SkipHistory),
    ("merge-snapshot", Fault::MergeSnapshot),
    ("forget-applied", Fault::ForgetApplied),
    ("skip-replay", Fault::SkipReplay),
    ("wall-clock", Fault::WallClock),
    ("early-upgrade", Fault::EarlyUpgrade),
    ("partial-exec", Fault::PartialTransaction),
    ("partial-bulk", Fault::PartialBulk),
    ("skip-missed", Fault::SkipMissedMessages),
    ("no-lane-record", Fault::NoLaneRecord),
    ("old-generation", Fault::OldGeneration),
    ("early-write", Fault::EarlyWrite),
];

/// Whether this fault is active.
#[cfg(feature = "planted")]
pub fn is_injected(fault: Fault) -> bool {
    static ACTIVE: std::sync::LazyLock<Option<Fault>> = std::sync::LazyLock::new(|| {
        let name = std::env::var("SOJOURN_PLANTED")
            .ok()
            .filter(|name| !name.is_empty())?;
        let found = NAMES.iter().find(|(known, _)| *known == name);
        Some(found.expect("find the fault that SOJOURN_PLANTED names").1)
    });
    *ACTIVE == Some(fault)
}

/// Delay between a check that comes too early and the read after it. Every third one exceeds the
/// default `max_staleness`.
#[cfg(feature = "planted")]
pub fn injected_delay() -> std::time::Duration {
    static CALLS: std::sync::atomic::AtomicU32 = std::sync::atomic::AtomicU32::new(0);
    let is_long = CALLS
        .fetch_add(1, std::sync::atomic::Ordering::Relaxed)
        .is_multiple_of(3);
    std::time::Duration::from_millis(if is_long { 1_050 } else { 0 })
}

/// Multiplies the time of read leases by `SOJOURN_LEASE_FACTOR`, so that they can outlast an election.
#[cfg(feature = "planted")]
pub fn lease_factor() -> u32 {
    static FACTOR: std::sync::LazyLock<u32> = std::sync::LazyLock::new(|| {
        let factor = std::env::var("SOJOURN_LEASE_FACTOR").ok();
        factor.and_then(|text| text.parse().ok()).unwrap_or(1)
    });
    *FACTOR
}

/// Always 1: this build has no faults.
#[cfg(not(feature = "planted"))]
pub const fn lease_factor() -> u32 {
    1
}

/// No delay: this build has no faults.
#[cfg(not(feature = "planted"))]
pub const fn injected_delay() -> std::time::Duration {
    std::time::Duration::ZERO
}

/// Always false: this build has no faults.
#[cfg(not(feature = "planted"))]
#[inline(always)]
pub const fn is_injected(_: Fault) -> bool {
    false
}
