//! History: a node serves only what the leader's log contains.
//!
//! Raft assumes that a quorum never forgets. Voters whose disks are put back to a snapshot do, and
//! then use terms and indexes a second time. So in each term and on each new connection, the `leader` asks the
//! `member` for a `summary` of its log before it sends entries or confirms reads. `marks` keep the
//! comparison possible after the log was purged, and `checks` remembers the comparisons that have passed.
//! A voter that has diverged stops for good. A learner sets its data `aside`, and copies the leader's.

pub mod aside;
pub mod checks;
pub mod leader;
pub mod marks;
pub mod member;
mod summary;
