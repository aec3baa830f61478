//! Audit: what happened, and who did it.
//!
//! A service reports an event to `security_log`, which writes a log line. `recorder` stores the event in
//! the audit log, and `activity` searches that.

pub mod activity;
pub(crate) mod calendar;
pub(crate) mod recorder;
pub(crate) mod security_log;
