//! Drain: sends the clients of this node to other nodes, before it stops or leaves its cluster.
//!
//! A node that has left can no longer write, so it closes its HTTP and Redis ports and finishes its
//! requests first. The leader may still refuse to let it go. The node then opens the ports again.
//!
//! The Redis port opens first and closes last, because an app behind the built-in proxy needs its
//! sessions until it has answered its last request.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use futures_util::future::BoxFuture;
use sojourn_base::error::{Error, Result};
use sojourn_base::listen::wait_for_stop;
use sojourn_http::upstream::UpstreamGroups;
use sojourn_identity::Identity;
use sojourn_raft::{MembershipRequest, RaftLog};
use sojourn_web::ReadinessProbes;
use tokio::sync::watch;

/// How long a node of a cluster ends HTTP connections with its responses before it closes them.
/// Proxies use their connections more often than this, so hardly a request meets a connection that
/// closes.
const CONNECTION_NOTICE: Duration = Duration::from_millis(200);

pub struct Drain {
    log: Arc<RaftLog>,
    identity: Arc<Identity>,
    /// Who asks whether this node is ready.
    pub readiness_probes: Arc<ReadinessProbes>,
    /// Whether responses ask clients to reconnect, so that they reach another node.
    pub is_draining: Arc<AtomicBool>,
    /// Whether the node stops, so that a failure to leave must not end the drain.
    is_stopping: AtomicBool,
    pub web_port: PortSwitch,
    pub redis_port: PortSwitch,
}

/// Closes a port for clients while the node is about to leave.
#[derive(Clone, Default)]
pub struct PortSwitch {
    is_paused: watch::Sender<bool>,
    /// The port holds a receiver until its last connection has ended.
    busy: watch::Sender<()>,
}

impl Drain {
    pub fn new(log: Arc<RaftLog>, identity: Arc<Identity>) -> Self {
        Self {
            log,
            identity,
            readiness_probes: Arc::default(),
            is_draining: Arc::default(),
            is_stopping: AtomicBool::new(false),
            web_port: PortSwitch::default(),
            redis_port: PortSwitch::default(),
        }
    }

    /// Like [`begin`](Self::begin), for good.
    pub fn begin_stop(&self) {
        self.is_stopping.store(true, Ordering::Relaxed);
        self.begin();
    }

    /// Reports the node as not ready, while it still serves. Returns `false` if it did so already.
    fn begin(&self) -> bool {
        self.log.set_draining(true);
        self.identity.replica.start_draining();
        !self.is_draining.swap(true, Ordering::Relaxed)
    }

    /// Waits until load balancers and proxies have noticed [`begin`](Self::begin).
    pub async fn wait_until_noticed(&self) {
        self.readiness_probes.wait_until_informed().await;
        tokio::time::sleep(CONNECTION_NOTICE).await;
    }

    /// Waits for the requests at the closing HTTP port, and for those that this node relays as a site.
    pub async fn finish_requests(&self, upstreams: &UpstreamGroups) {
        tokio::join!(self.web_port.wait_until_idle(), upstreams.drain_calls());
    }

    /// Writes what the last requests have left in memory.
    pub async fn flush(&self) {
        let identity = &self.identity;
        tokio::join!(
            identity.sessions.write_last_uses(),
            identity.recorder.flush()
        );
    }

    /// Drains this node and removes it from its cluster. Not cancel-safe.
    ///
    /// # Errors
    /// Those of [`RaftLog::leave`], after which the node serves as before; `Conflict` if it drains already.
    pub async fn leave(self: Arc<Self>, upstreams: Arc<UpstreamGroups>) -> Result<()> {
        let id = self.log.check_leave().await?;
        if !self.begin() {
            let why = "this node is already stopping or leaving\nhint: wait until it has stopped";
            return Err(Error::Conflict(why.into()));
        }
        tracing::info!("draining before this node leaves its cluster");
        if self.log.current_leader() == Some(self.log.node_id()) {
            // now, because Sentinel ports send apps to the leader; leaving tries again, and reports a failure
            let request = MembershipRequest::TransferLeadership { id };
            let _ = self.log.change_membership(request).await;
        }
        self.wait_until_noticed().await;
        self.web_port.set_paused(true);
        self.finish_requests(&upstreams).await;
        self.redis_port.set_paused(true);
        self.redis_port.wait_until_idle().await;
        self.flush().await;
        let left = self.log.leave().await;
        if let Err(error) = &left
            && !self.is_stopping.load(Ordering::Relaxed)
        {
            tracing::warn!(%error, "leaving the cluster has failed, so this node serves again");
            self.redis_port.set_paused(false);
            self.web_port.set_paused(false);
            upstreams.resume_calls();
            self.log.set_draining(false);
            self.identity.replica.stop_draining();
            self.is_draining.store(false, Ordering::Relaxed);
        }
        left
    }
}

impl PortSwitch {
    fn set_paused(&self, is_paused: bool) {
        self.is_paused.send_replace(is_paused);
    }

    async fn wait_until_idle(&self) {
        self.busy.closed().await;
    }

    /// Runs `serve` until the node stops or is about to leave, and again if it has to stay.
    pub async fn serve<L>(
        self,
        stop: watch::Receiver<bool>,
        mut listener: L,
        reopen: impl Fn() -> Result<L>,
        serve: impl Fn(L, BoxFuture<'static, ()>) -> BoxFuture<'static, ()>,
    ) {
        loop {
            let busy = self.busy.subscribe();
            let paused = wait_for_pause(self.is_paused.subscribe(), true, stop.clone());
            serve(listener, paused).await;
            drop(busy);
            wait_for_pause(self.is_paused.subscribe(), false, stop.clone()).await;
            if *stop.borrow() || stop.has_changed().is_err() {
                return;
            }
            listener = match reopen() {
                Ok(listener) => listener,
                Err(error) => {
                    tracing::error!(%error, "cannot open a port again, so this node stops");
                    return;
                }
            };
        }
    }
}

/// Ready when `is_paused` has the expected value, or the node stops.
fn wait_for_pause(
    mut is_paused: watch::Receiver<bool>,
    expected: bool,
    stop: watch::Receiver<bool>,
) -> BoxFuture<'static, ()> {
    Box::pin(async move {
        tokio::select! {
            _ = is_paused.wait_for(|it| *it == expected) => {}
            () = wait_for_stop(stop) => {}
        }
    })
}
