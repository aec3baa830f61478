//! Propose: how the leader turns Ops into log entries.
//!
//! An Op waits in the fair queue until its keys are free. The proposer decides it and appends the
//! result to the log. A node that does not lead forwards its Ops to the leader. `op_queues`
//! connects these tasks with their callers. `attempt_batch` says what becomes of an Op whose leader
//! fails.

mod attempt_batch;
mod decided_record;
pub(crate) mod expiry;
pub(crate) mod fair_queue;
pub(crate) mod forwarder;
pub(crate) mod leadership;
pub(crate) mod op_queues;
pub(crate) mod open_attempts;
mod pause;
pub(crate) mod pending_op;
pub(crate) mod proposer;
mod stopwatch;
