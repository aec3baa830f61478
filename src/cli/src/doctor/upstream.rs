//! Upstream: a stand-in for the service behind the proxy. It records the head of every request and
//! answers "ok".

use std::collections::VecDeque;
use std::io::{Read, Write};
use std::net::{SocketAddr, TcpListener, TcpStream};
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;

use crate::Failure;

const HEAD_BYTES_MAX: usize = 64 << 10;
/// Number of recorded requests: enough for all probes and some health checks of the proxy.
const REQUESTS_MAX: usize = 1_000;
/// How long a connection may be idle.
const READ_TIMEOUT: Duration = Duration::from_secs(10);

/// A request as the proxy sent it.
#[derive(Debug, Clone)]
pub(super) struct UpstreamRequest {
    pub target: String,
    /// Names with their original spelling, and values.
    pub headers: Vec<(String, String)>,
}

impl UpstreamRequest {
    /// The target without its query.
    pub(super) fn path(&self) -> &str {
        self.target.split('?').next().unwrap_or_default()
    }
}

/// The stand-in server. Its threads end with the process.
pub(super) struct StandInUpstream(Arc<Mutex<VecDeque<UpstreamRequest>>>);

impl StandInUpstream {
    pub(super) fn listen(address: SocketAddr) -> Result<Self, Failure> {
        let listener = TcpListener::bind(address).map_err(|e| {
            Failure::because(
                format!("cannot listen on {address}"),
                e,
                "stop the service that uses this address",
            )
        })?;
        let requests = Arc::new(Mutex::new(VecDeque::new()));
        let recorded = requests.clone();
        std::thread::spawn(move || {
            for stream in listener.incoming().flatten() {
                let recorded = recorded.clone();
                // one thread each, because a proxy may open connections before it needs them
                std::thread::spawn(move || serve_request(stream, &recorded));
            }
        });
        Ok(Self(requests))
    }

    /// The last request with this mark in its query.
    pub(super) fn find_request(&self, mark: &str) -> Option<UpstreamRequest> {
        self.0
            .lock()
            .iter()
            .rev()
            .find(|request| request.target.contains(mark))
            .cloned()
    }
}

fn serve_request(mut stream: TcpStream, recorded: &Mutex<VecDeque<UpstreamRequest>>) {
    // errors are ignored: a request that does not arrive is not recorded
    let _ = stream.set_read_timeout(Some(READ_TIMEOUT));
    let Some(head) = read_head(&mut stream) else {
        return;
    };
    let mut lines = head.split("\r\n");
    let target = lines
        .next()
        .and_then(|line| line.split(' ').nth(1))
        .unwrap_or_default()
        .to_owned();
    let header = |line: &str| {
        line.split_once(':')
            .map(|(name, value)| (name.to_owned(), value.trim().to_owned()))
    };
    let request = UpstreamRequest {
        target,
        headers: lines.filter_map(header).collect(),
    };
    {
        let mut recorded = recorded.lock();
        if recorded.len() == REQUESTS_MAX {
            recorded.pop_front();
        }
        recorded.push_back(request);
    }
    let _ =
        stream.write_all(b"HTTP/1.1 200 OK\r\nContent-Length: 3\r\nConnection: close\r\n\r\nok\n");
}

fn read_head(stream: &mut TcpStream) -> Option<String> {
    let mut head = Vec::new();
    let mut buffer = [0; 4096];
    loop {
        let read = match stream.read(&mut buffer) {
            Err(e) if e.kind() == std::io::ErrorKind::Interrupted => continue,
            result => result.ok().filter(|read| *read > 0)?,
        };
        head.extend_from_slice(&buffer[..read]);
        if let Some(end) = head.windows(4).position(|four| four == b"\r\n\r\n") {
            head.truncate(end);
            return Some(String::from_utf8_lossy_owned(head));
        }
        if head.len() > HEAD_BYTES_MAX {
            return None;
        }
    }
}
