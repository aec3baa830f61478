//! Security log: sign-ins, refusals and changes. `event` lists them, `lines` writes them,
//! and `stored` says which of them the audit log keeps.

pub(crate) mod event;
pub(crate) mod ldap_action;
mod lines;
pub(crate) mod stored;

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use sojourn_access::AccessTarget;
use sojourn_base::limits;
use sojourn_base::logging::LogLimit;

use self::event::Event;
use crate::audit::recorder::Recorder;

/// Limits the log lines that clients can cause at will.
pub struct SecurityLog {
    pub(crate) recorder: Arc<Recorder>,
    /// By kind of line.
    pub(crate) log_limits: Mutex<HashMap<&'static str, LogLimit>>,
}

impl SecurityLog {
    /// Logs an event that has no `Op` of its own, and queues it for the audit log.
    pub fn report(&self, event: Event<'_>) {
        self.recorder.queue(event);
        event.log();
    }

    /// Like [`Self::report`], with a limit for the lines of this kind.
    pub fn report_limited(&self, event: Event<'_>, kind: &'static str) {
        self.recorder.queue(event);
        event.log_limited(self.allow(kind));
    }

    /// Like [`Self::report_limited`], for a refusal at a page behind a reverse proxy.
    pub fn report_refusal_at(&self, event: Event<'_>, page: &AccessTarget<'_>) {
        self.recorder.queue_at(event, page);
        event.log_limited(self.allow("proxy"));
    }

    /// Limits security log lines that clients can cause at will. `Some` if a line of this kind may
    /// be written now, with the number of lines dropped since the last one.
    pub fn allow(&self, kind: &'static str) -> Option<u64> {
        let new_limit = || {
            LogLimit::with_lines(
                limits::SECURITY_LOG_LINES_PER_MINUTE,
                Duration::from_secs(60),
            )
        };
        self.log_limits
            .lock()
            .entry(kind)
            .or_insert_with(new_limit)
            .allow()
    }
}
