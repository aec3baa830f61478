//! Port demand: when the Redis port and the Sentinel port are open.
//!
//! A node that no leader answers can neither read nor write, but apps would stay with it: their connections
//! work. So after some seconds it closes both ports and ends its connections. It opens them as soon as a
//! leader answers. An election is over long before, so it costs no connection.
//!
//! With `redis.listen = "auto"`, the Redis port is open only while some app has a namespace.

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

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(super) struct PortDemand {
    is_needed: bool,
    /// Whether any connector has had a link to this node.
    has_connectors: bool,
    /// Whether no leader has answered for some seconds.
    is_cut_off: bool,
    /// How the last attempt to open the Redis port has ended, unless the port was closed since.
    has_opened: Option<bool>,
}

impl PortDemand {
    fn should_be_open(self) -> bool {
        self.is_needed && !self.is_cut_off
    }
}

/// Finds out whether this node is cut off. Never returns.
pub async fn watch_leader_contact(context: Arc<RedisContext>) {
    context.wait_until_port_is_needed().await;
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
    pub fn is_cut_off(&self) -> bool {
        self.port_demand.borrow().is_cut_off
    }

    /// Sets whether the ports close and refuse commands. Returns whether this changes anything.
    pub fn set_cut_off(&self, is_cut_off: bool) -> bool {
        self.change_demand(|demand| demand.is_cut_off = is_cut_off)
    }

    pub(super) fn set_port_needed(&self, is_needed: bool) {
        self.change_demand(|demand| demand.is_needed = is_needed);
    }

    pub(super) fn set_has_connectors(&self) {
        self.change_demand(|demand| demand.has_connectors = true);
    }

    pub(super) fn set_port_opened(&self, has_opened: Option<bool>) {
        self.change_demand(|demand| demand.has_opened = has_opened);
    }

    fn change_demand(&self, change: impl FnOnce(&mut PortDemand)) -> bool {
        self.port_demand.send_if_modified(|demand| {
            let before = *demand;
            change(demand);
            *demand != before
        })
    }

    /// Whether the Redis port should be open, and cannot be opened.
    pub fn is_port_taken(&self) -> bool {
        let demand = *self.port_demand.borrow();
        demand.should_be_open() && demand.has_opened == Some(false)
    }

    /// Returns once any app may use the Redis port.
    pub async fn wait_until_port_is_needed(&self) {
        self.wait_for_demand(|demand| demand.is_needed).await;
    }

    /// Returns once this node may have clients, at its port or through a connector.
    pub async fn wait_until_clients_are_possible(&self) {
        self.wait_for_demand(|demand| demand.is_needed || demand.has_connectors)
            .await;
    }

    /// Returns once the node has tried to open the Redis port, unless that should be closed.
    pub async fn wait_until_port_is_settled(&self) {
        self.wait_for_demand(|demand| !demand.should_be_open() || demand.has_opened.is_some())
            .await;
    }

    /// Returns when an open port has to close, or a closed one has to open.
    pub(super) async fn wait_until_port_must_change(&self, is_open: bool) {
        self.wait_for_demand(|demand| demand.should_be_open() != is_open)
            .await;
    }

    async fn wait_for_demand(&self, is_expected: impl FnMut(&PortDemand) -> bool) {
        let mut demand = self.port_demand.subscribe();
        // the sender is a field of `self`, so it cannot be dropped
        let _ = demand.wait_for(is_expected).await;
    }
}

/// Opens a port that is closed, and passes on whether it has. If not, returns after a pause.
pub(super) async fn reopen(port: &mut Port, report: impl FnOnce(bool)) {
    let result = port.open();
    report(result.is_ok());
    let Err(error) = result else { return };
    if OPEN_FAILURES.allow().is_some() {
        let address = port.address();
        tracing::error!(
            %address,
            %error,
            "cannot listen for Redis clients, retrying; hint: stop the program that uses this address, or choose \
             another with redis.listen"
        );
    }
    sleep(OPEN_RETRY_DELAY).await;
}
