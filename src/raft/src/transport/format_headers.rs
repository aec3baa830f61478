//! Format headers: each message names the format that its sender's cluster writes, and the newest
//! that the sender reads.
//!
//! So a node refuses a message that it cannot read before it decodes it, and names the version of
//! the program that can. It also refuses requests of nodes that could not read what the cluster
//! writes, such as an old program that wants to join.
//!
//! Data that is too old to serve is converted once, and older programs cannot follow that. So a node
//! with such data does not work with them, whichever side calls. They exchange only reports, so that
//! the older programs can still complete their own upgrade.

use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::{Duration, Instant};

use arc_swap::ArcSwap;
use hyper::header::HeaderValue;
use hyper::{HeaderMap, StatusCode};
use parking_lot::Mutex;
use sojourn_store::state::format::{ClusterFormat, NEWEST, PREVIOUS, check_readable};

use super::refusal::RpcRefusal;
use crate::rpc::routes;

/// The header with the format that the sender's cluster writes, and the version of the program that
/// introduced it.
const FORMAT_HEADER: &str = "sojourn-format";
/// The header with the newest format that the sender reads.
const NEWEST_HEADER: &str = "sojourn-reads";
/// How long after its last message an older program still counts as running.
const OLDER_PEER_MEMORY: Duration = Duration::from_secs(5);

/// What this node says in the headers of each message.
pub struct FormatHeaders {
    /// The newest format that this node reads.
    pub newest: u32,
    newest_header: HeaderValue,
    /// The format that the cluster writes, and its header.
    written: ArcSwap<(ClusterFormat, HeaderValue)>,
    /// The highest format that a peer has named while this node's own was too old.
    highest_of_peers: AtomicU32,
    older_peer: Mutex<Option<OlderPeer>>,
}

/// A peer with an older program, whose data is too old to serve.
#[derive(Clone, Copy)]
struct OlderPeer {
    /// The newest format that it reads.
    reads: u32,
    heard_at: Instant,
}

impl FormatHeaders {
    /// Headers of a node that reads formats up to `newest`, in a cluster that writes `format`.
    pub fn new(newest: u32, format: ClusterFormat) -> Arc<Self> {
        Arc::new(Self {
            newest,
            newest_header: HeaderValue::from(newest),
            written: ArcSwap::from_pointee(with_header(format)),
            highest_of_peers: AtomicU32::new(0),
            older_peer: Mutex::new(None),
        })
    }

    /// Headers of a node that has yet to join.
    pub fn without_data() -> Arc<Self> {
        Self::new(NEWEST, ClusterFormat::default())
    }

    /// Whether this node can serve data in this format, without converting it first.
    pub fn can_serve(&self, format: u32) -> bool {
        format >= PREVIOUS.min(self.newest)
    }

    /// The highest format that this node or a peer has named, as far as that decides [`Self::can_serve`].
    pub fn highest_named(&self) -> u32 {
        let of_peers = self.highest_of_peers.load(Ordering::Relaxed);
        self.written().max(of_peers)
    }

    /// The newest format of an older program that this node has just refused.
    pub fn newest_of_older_peer(&self) -> Option<u32> {
        let peer = (*self.older_peer.lock())?;
        (peer.heard_at.elapsed() < OLDER_PEER_MEMORY).then_some(peer.reads)
    }

    /// The number of the format that this node names.
    pub fn written(&self) -> u32 {
        self.written.load().0.number
    }

    /// Whether all nodes run this release.
    pub fn is_upgraded(&self) -> bool {
        self.written.load().0.is_upgraded()
    }

    /// Names another format from now on.
    pub fn set_written(&self, format: ClusterFormat) {
        self.written.store(Arc::new(with_header(format)));
    }

    /// Adds both headers to a message.
    pub fn add_to(&self, headers: &mut HeaderMap) {
        headers.insert(FORMAT_HEADER, self.written.load().1.clone());
        headers.insert(NEWEST_HEADER, self.newest_header.clone());
    }

    /// Checks that this node can read a message with these headers.
    ///
    /// # Errors
    /// See [`check_readable`].
    pub fn check_message(&self, headers: &HeaderMap) -> io::Result<()> {
        let (number, version) = parse_format(header_text(headers, FORMAT_HEADER));
        check_readable(number, version, self.newest)
    }

    /// Checks that this node can read a request with these headers, and can work with the caller.
    ///
    /// # Errors
    /// See [`check_readable`] and [`Self::check_peer`].
    pub fn check_request(&self, route: &str, headers: &HeaderMap) -> Result<(), RpcRefusal> {
        self.check_message(headers).map_err(refusal)?;
        check_caller(headers, &self.written.load().0)?;
        self.check_peer(route, headers)
    }

    /// Checks the sender of a request or a response, while this node's data may be too old to serve.
    ///
    /// A node that can serve has no reason to: a peer that names an old format is then only behind.
    ///
    /// # Errors
    /// If the peer runs an older program on such data.
    pub fn check_peer(&self, route: &str, headers: &HeaderMap) -> Result<(), RpcRefusal> {
        if self.can_serve(self.written()) {
            return Ok(());
        }
        let (writes, _) = parse_format(header_text(headers, FORMAT_HEADER));
        let (reads, _) = parse_format(header_text(headers, NEWEST_HEADER));
        self.highest_of_peers.fetch_max(writes, Ordering::Relaxed);
        if self.can_serve(writes) || reads >= self.newest {
            return Ok(());
        }
        let heard_at = Instant::now();
        *self.older_peer.lock() = Some(OlderPeer { reads, heard_at });
        if routes::is_report(route) {
            return Ok(());
        }
        let version = env!("CARGO_PKG_VERSION");
        let hint = if self.can_serve(reads) {
            "run `sojourn cluster upgrade` on an old node, or stop all nodes and start the new version"
        } else {
            "stop all nodes, then start the new version"
        };
        Err(RpcRefusal {
            status: StatusCode::UPGRADE_REQUIRED,
            reason: format!(
                "version {version} cannot work with an older node that still writes format {writes}\nhint: {hint}"
            ),
        })
    }
}

/// Checks that the caller with these headers can read what a cluster writes in `format`.
///
/// # Errors
/// See [`check_readable`].
pub fn check_caller(headers: &HeaderMap, format: &ClusterFormat) -> Result<(), RpcRefusal> {
    let (newest, _) = parse_format(header_text(headers, NEWEST_HEADER));
    check_readable(format.number, &format.version, newest).map_err(refusal)
}

fn refusal(e: io::Error) -> RpcRefusal {
    RpcRefusal {
        status: StatusCode::UPGRADE_REQUIRED,
        reason: e.to_string(),
    }
}

fn with_header(format: ClusterFormat) -> (ClusterFormat, HeaderValue) {
    let text = format_text(&format);
    // without a version that no header can contain
    let header = HeaderValue::from_bytes(text.trim_end().as_bytes())
        .unwrap_or_else(|_| HeaderValue::from(format.number));
    (format, header)
}

fn header_text<'a>(headers: &'a HeaderMap, name: &str) -> &'a str {
    headers
        .get(name)
        .and_then(|value| value.to_str().ok())
        .unwrap_or_default()
}

/// A format as headers and the data directory name it: the number, and the version that introduced
/// it.
pub fn format_text(format: &ClusterFormat) -> String {
    format!("{} {}", format.number, format.version)
}

/// Reads number and version from the output of [`format_text`].
pub fn parse_format(text: &str) -> (u32, &str) {
    let (number, version) = text.split_once(' ').unwrap_or((text, ""));
    let unnamed = ClusterFormat::default().number;
    (number.parse().unwrap_or(unnamed), version)
}

#[cfg(test)]
mod tests {
    use sojourn_store::state::format::OLDEST;

    use super::*;

    fn node(newest: u32, written: u32) -> Arc<FormatHeaders> {
        FormatHeaders::new(
            newest,
            ClusterFormat {
                number: written,
                version: "0.9.0".into(),
            },
        )
    }

    fn headers_of(caller: &FormatHeaders) -> HeaderMap {
        let mut headers = HeaderMap::new();
        caller.add_to(&mut headers);
        headers
    }

    fn accepts(server: &FormatHeaders, route: &str, caller: &FormatHeaders) -> bool {
        server.check_request(route, &headers_of(caller)).is_ok()
    }

    #[test]
    fn unreadable_format_is_refused_with_its_version() {
        let old = node(PREVIOUS, PREVIOUS);
        let new = node(NEWEST, PREVIOUS);
        assert!(accepts(&old, routes::APPEND, &new) && accepts(&new, routes::APPEND, &old));
        let upgraded = node(NEWEST, NEWEST);
        for (server, caller) in [(&old, &upgraded), (&upgraded, &old)] {
            let checked = server.check_request(routes::FORMAT, &headers_of(caller));
            let RpcRefusal { status, reason } = checked.expect_err("check an unreadable request");
            assert_eq!(status, StatusCode::UPGRADE_REQUIRED);
            let cause = format!("format {NEWEST}, which Sojourn 0.9.0");
            assert!(
                reason.contains(&cause) && reason.contains("hint: "),
                "{reason}"
            );
        }
    }

    #[test]
    fn older_program_on_old_data_gets_only_reports() {
        let waiting = node(NEWEST, OLDEST);
        assert!(accepts(&waiting, routes::VOTE, &node(NEWEST, OLDEST)));
        assert_eq!(waiting.newest_of_older_peer(), None);

        let older = node(PREVIOUS, OLDEST);
        assert!(!accepts(&waiting, routes::VOTE, &older));
        assert!(accepts(&waiting, routes::FORMAT, &older));
        assert_eq!(waiting.newest_of_older_peer(), Some(PREVIOUS));
        let without_headers = waiting.check_request(routes::VOTE, &HeaderMap::new());
        assert!(without_headers.is_err());

        assert!(accepts(&waiting, routes::VOTE, &node(PREVIOUS, PREVIOUS)));
        assert_eq!(waiting.highest_named(), PREVIOUS);
    }

    #[test]
    fn last_release_can_join_during_a_rolling_upgrade() {
        let joiner = node(PREVIOUS, OLDEST);
        assert!(accepts(&node(NEWEST, PREVIOUS), routes::JOIN, &joiner));
    }
}
