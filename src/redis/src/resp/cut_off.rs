//! Cut off: what the Redis port and the Sentinel port do while no leader answers this node.
//!
//! Such a node can neither read nor write, but apps would stay with it: their connections work. So
//! after some seconds it closes both ports and ends its connections. It opens them as soon as a
//! leader answers. An election is over long before, so it costs no connection.

use std::sync::Arc;
use std::time::Duration;

use sojourn_base::limits::REDIS_CUT_OFF_AFTER;
use sojourn_base::listen::Port;
use sojourn_base::logging::LogLimit;
use tokio::time::{Instant, sleep};

use super::RedisContext;

/// Pause between two checks. The leader normally confirms this node within it. Otherwise the check asks
/// the leader, and waits for two seconds.
const CHECK_INTERVAL: Duration = Duration::from_millis(400);
/// Pause before a port that could not be opened is tried again.
const OPEN_RETRY_DELAY: Duration = Duration::from_secs(1);

static OPEN_FAILURES: LogLimit = LogLimit::new(Duration::from_secs(60));

/// Finds out whether this node is cut off. Never returns.
pub async fn watch_leader_contact(context: Arc<RedisContext>) {
    let mut first_failure = None;
    let replica = &context.identity.replica;
    loop {
        let confirmation = replica.last_confirmation();
        sleep(CHECK_INTERVAL).await;
        // the apps of a single node have nowhere else to go
        if replica.is_single_node()
            || replica.last_confirmation() != confirmation
            || replica.catch_up().await.is_ok()
        {
            first_failure = None;
            if context.set_cut_off(false) {
                tracing::info!("a leader answers again; opening the Redis port");
            }
            continue;
        }
        // counted from the end of the first failure, because this process may have been paused
        let since = *first_failure.get_or_insert_with(Instant::now);
        if since.elapsed() >= REDIS_CUT_OFF_AFTER && context.set_cut_off(true) {
            tracing::warn!(
                "no leader answers; closing the Redis port until one does, so that apps turn to other nodes; hint: \
                 `sojourn status` shows which nodes are missing"
            );
        }
    }
}

impl RedisContext {
    /// Whether no leader has answered for some seconds.
    pub(super) fn is_cut_off(&self) -> bool {
        *self.cut_off.borrow()
    }

    /// Sets whether the ports close and refuse commands. Returns whether this changes anything.
    pub fn set_cut_off(&self, is_cut_off: bool) -> bool {
        self.cut_off
            .send_if_modified(|current| std::mem::replace(current, is_cut_off) != is_cut_off)
    }

    /// Returns when an open port has to close, or a closed one has to open.
    pub(super) async fn wait_until_port_must_change(&self, is_open: bool) {
        let mut cut_off = self.cut_off.subscribe();
        // the sender is a field of `self`, so it cannot be dropped
        let _ = cut_off.wait_for(|is_cut_off| *is_cut_off == is_open).await;
    }
}

/// Opens a port that was closed. If that fails, returns after a pause.
pub(super) async fn reopen(port: &mut Port) {
    let Err(error) = port.open() else { return };
    if OPEN_FAILURES.allow().is_some() {
        let address = port.address();
        tracing::error!(%address, %error, "cannot listen again, retrying; hint: stop the program that uses this address");
    }
    sleep(OPEN_RETRY_DELAY).await;
}
