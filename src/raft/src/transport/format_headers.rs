//! Format headers: each message names the format that its sender's cluster writes, and the newest
//! that the sender reads.
//!
//! So a node refuses a message that it cannot read before it decodes it, and names the version of
//! the program that can. It also refuses requests of nodes that could not read what the cluster
//! writes, such as an old program that wants to join. The first version of the program sends
//! neither header, and reads and writes format 1.

use std::io;
use std::sync::Arc;

use arc_swap::ArcSwap;
use hyper::header::HeaderValue;
use hyper::{HeaderMap, StatusCode};
use sojourn_store::state::format::{ClusterFormat, check_readable};

use super::refusal::RpcRefusal;

/// The header with the format that the sender's cluster writes, and the version of the program that
/// introduced it.
const FORMAT_HEADER: &str = "sojourn-format";
/// The header with the newest format that the sender reads.
const NEWEST_HEADER: &str = "sojourn-reads";
/// What nodes without these headers read and write.
const DEFAULT_FORMAT: u32 = 1;

/// What this node says in the headers of each message.
pub struct FormatHeaders {
    /// The newest format that this node reads.
    pub newest: u32,
    newest_header: HeaderValue,
    /// The format that the cluster writes, and its header.
    written: ArcSwap<(ClusterFormat, HeaderValue)>,
}

impl FormatHeaders {
    /// Headers of a node that reads formats up to `newest`, in a cluster that writes `format`.
    pub fn new(newest: u32, format: ClusterFormat) -> Arc<Self> {
        Arc::new(Self {
            newest,
            newest_header: HeaderValue::from(newest),
            written: ArcSwap::from_pointee(with_header(format)),
        })
    }

    /// The number of the format that this node names.
    pub fn written(&self) -> u32 {
        self.written.load().0.number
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

    /// Checks that this node can read a request with these headers, and that the caller can read
    /// what the cluster writes.
    ///
    /// # Errors
    /// See [`check_readable`].
    pub fn check_request(&self, headers: &HeaderMap) -> Result<(), RpcRefusal> {
        self.check_message(headers).map_err(refusal)?;
        check_caller(headers, &self.written.load().0)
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
    (number.parse().unwrap_or(DEFAULT_FORMAT), version)
}

#[cfg(test)]
mod tests {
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

    #[test]
    fn unreadable_format_is_refused_with_its_version() {
        let check = |server: &FormatHeaders, caller: &FormatHeaders| {
            let mut headers = HeaderMap::new();
            caller.add_to(&mut headers);
            server
                .check_request(&headers)
                .map_err(|refusal| (refusal.status, refusal.reason))
        };
        assert!(check(&node(2, 1), &node(3, 2)).is_ok() && check(&node(3, 2), &node(2, 1)).is_ok());
        for (server, caller) in [(node(2, 2), node(3, 3)), (node(3, 3), node(2, 2))] {
            let (status, reason) =
                check(&server, &caller).expect_err("check an unreadable request");
            assert_eq!(status, StatusCode::UPGRADE_REQUIRED);
            assert!(
                reason.contains("format 3, which Sojourn 0.9.0") && reason.contains("hint: "),
                "{reason}"
            );
        }
    }

    #[test]
    fn caller_without_headers_reads_only_first_format() {
        assert!(node(2, 1).check_request(&HeaderMap::new()).is_ok());
        assert!(node(2, 2).check_request(&HeaderMap::new()).is_err());
        assert!(node(1, 1).check_message(&HeaderMap::new()).is_ok());
    }
}
