//! Systemd: tells the service manager how the node is (sd_notify(3)).
//!
//! A unit with `Type=notify` counts as started when the ports of the node are open, and web servers start
//! only then. A node must not keep them from starting. So it also counts as started when it waits for
//! other nodes or for an operator, or has taken too long. With `WatchdogSec=`, systemd restarts a node
//! that hangs.

use std::io::{self, IoSlice};
use std::mem::MaybeUninit;
use std::os::fd::BorrowedFd;
use std::os::unix::net::UnixDatagram;
use std::time::Duration;

use rustix::net::{
    SendAncillaryBuffer, SendAncillaryMessage, SendFlags, SocketAddrUnix, sendmsg_addr,
};
use sojourn_node::{NodeProgress, NodePulse, NodeStage};
use tokio::sync::watch;
use tokio::time::{sleep, timeout};

/// How long a start may delay the services that are ordered after the node.
const START_DELAY_MAX: Duration = Duration::from_secs(30);

/// The socket of the service manager, if there is one.
#[derive(Default)]
pub struct ServiceManager(Option<(UnixDatagram, SocketAddrUnix)>);

impl ServiceManager {
    /// Finds the socket that the environment names.
    pub fn from_environment() -> Self {
        let Some(name) = std::env::var("NOTIFY_SOCKET")
            .ok()
            .filter(|name| !name.is_empty())
        else {
            return Self(None);
        };
        let address = match name.strip_prefix('@') {
            #[cfg(target_os = "linux")]
            Some(name) => SocketAddrUnix::new_abstract_name(name.as_bytes()),
            #[cfg(not(target_os = "linux"))]
            Some(_) => return Self(None),
            None => SocketAddrUnix::new(name.as_str()),
        };
        let socket = UnixDatagram::unbound()
            .and_then(|socket| socket.set_nonblocking(true).map(|()| socket));
        match (socket, address.map_err(io::Error::from)) {
            (Ok(socket), Ok(address)) => Self(Some((socket, address))),
            (Err(error), _) | (_, Err(error)) => {
                tracing::warn!(%error, name, "cannot reach the service manager at NOTIFY_SOCKET");
                Self(None)
            }
        }
    }

    pub fn is_present(&self) -> bool {
        self.0.is_some()
    }

    /// Sends lines such as `READY=1`.
    pub fn notify(&self, state: &str) {
        if self.is_present()
            && let Err(error) = self.send(state, &[])
        {
            tracing::debug!(%error, "the service manager does not take messages");
        }
    }

    /// Sends such lines, with at most one open file.
    pub fn send(&self, state: &str, files: &[BorrowedFd<'_>]) -> io::Result<()> {
        let (socket, address) = self.0.as_ref().ok_or(io::ErrorKind::NotConnected)?;
        let mut space = [MaybeUninit::uninit(); rustix::cmsg_space!(ScmRights(1))];
        let mut control = SendAncillaryBuffer::new(&mut space);
        if !files.is_empty() && !control.push(SendAncillaryMessage::ScmRights(files)) {
            return Err(io::ErrorKind::InvalidInput.into());
        }
        let text = [IoSlice::new(state.as_bytes())];
        sendmsg_addr(socket, address, &text, &mut control, SendFlags::empty())?;
        Ok(())
    }

    /// Reports what the node waits for, and lets the watchdog know that it does not hang. Never
    /// returns.
    pub async fn report(&self, progress: &NodeProgress, pulse: watch::Receiver<Option<NodePulse>>) {
        tokio::join!(
            self.report_progress(progress),
            self.limit_start(),
            self.feed_watchdog(pulse)
        );
    }

    async fn limit_start(&self) {
        sleep(START_DELAY_MAX).await;
        // systemd ignores it unless the unit is still starting
        self.notify("READY=1");
    }

    async fn report_progress(&self, progress: &NodeProgress) {
        let mut states = progress.subscribe();
        loop {
            let state = states.borrow_and_update().clone();
            let stage = match state.stage {
                NodeStage::Starting => "",
                NodeStage::Waiting | NodeStage::Ready => "READY=1\n",
                NodeStage::Stopping => "STOPPING=1\n",
            };
            self.notify(&format!("{stage}STATUS={}", state.description));
            // the sender lives as long as `progress`
            let _ = states.changed().await;
        }
    }

    async fn feed_watchdog(&self, pulse: watch::Receiver<Option<NodePulse>>) {
        let variable = |name: &str| std::env::var(name).ok();
        let is_meant =
            variable("WATCHDOG_PID").is_none_or(|id| id == std::process::id().to_string());
        let limit = variable("WATCHDOG_USEC")
            .and_then(|us| us.parse().ok())
            .filter(|us| *us > 0 && is_meant);
        let Some(interval) = limit.map(|us| Duration::from_micros(us) / 2) else {
            return;
        };
        loop {
            let node = pulse.borrow().clone();
            let is_alive = match node {
                Some(node) => timeout(interval / 2, node.beat()).await.is_ok(),
                None => true,
            };
            if is_alive {
                self.notify("WATCHDOG=1");
            } else {
                tracing::error!(
                    "the log does not answer; systemd will restart the node if this lasts"
                );
            }
            sleep(interval / 2).await;
        }
    }
}
