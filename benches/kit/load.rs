//! Load: sends HTTP requests over keep-alive connections from a child process, one after another on
//! each connection.
//!
//! The load generator shares the cores with the server that it measures, so it does little per
//! response: it reads the expected number of bytes and compares status and body, without parsing.

use std::io::{Read as _, Write as _};
use std::net::SocketAddr;
use std::time::{Duration, Instant};

use serde::{Deserialize, Serialize};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpStream;
use tokio::task::JoinHandle;
use tokio::time::timeout;

use super::child::{self, BenchProcess};
use super::figures::Histogram;

/// Role of the child process.
pub const ROLE: &str = "load";
/// Time before the measurement starts.
pub const WARM_UP: Duration = Duration::from_millis(300);
/// A response that takes longer fails the bench.
pub const RESPONSE_TIMEOUT: Duration = Duration::from_secs(10);

/// Input of the child process: what to send, and for how long.
#[derive(Clone, Serialize, Deserialize)]
pub struct HttpLoad {
    pub address: SocketAddr,
    /// Each connection belongs to one user. If there are more connections than users, users have
    /// several; if there are fewer, the users of a connection take turns.
    pub users: Vec<LoadUser>,
    pub connections: usize,
    pub millis: u64,
}

/// A user who sends the same request repeatedly.
#[derive(Clone, Serialize, Deserialize)]
pub struct LoadUser {
    /// The complete request.
    pub request: String,
    /// The expected body of each response.
    pub body: String,
    /// The expected length of each response, head and body.
    pub reply_bytes: usize,
}

impl LoadUser {
    /// A user who sends this request. Also returns the head of the response that the server gives
    /// on a keep-alive connection, in lower case.
    pub fn of_request(address: SocketAddr, request: String) -> (Self, String) {
        let mut stream = std::net::TcpStream::connect(address).expect("connect to the server");
        stream
            .write_all(request.as_bytes())
            .expect("send the request");
        let mut head = Vec::new();
        let mut byte = [0];
        while !head.ends_with(b"\r\n\r\n") {
            stream.read_exact(&mut byte).expect("read the head");
            head.push(byte[0]);
        }
        let text = String::from_utf8(head)
            .expect("decode the head")
            .to_ascii_lowercase();
        let length = text
            .lines()
            .find_map(|line| line.strip_prefix("content-length: "));
        let mut body =
            vec![0; length.map_or(0, |length| length.parse().expect("parse the length"))];
        stream.read_exact(&mut body).expect("read the body");
        let reply_bytes = text.len() + body.len();
        (
            Self {
                request,
                body: String::from_utf8(body).expect("decode the body"),
                reply_bytes,
            },
            text,
        )
    }
}

/// The measured rate and response times.
#[derive(Clone, Copy, Serialize, Deserialize)]
pub struct LoadMeasurement {
    pub per_second: f64,
    pub p50_us: f64,
    pub p99_us: f64,
}

/// Only requests that start and end within this span count.
#[derive(Clone, Copy)]
pub struct MeasuredSpan {
    from: Instant,
    pub until: Instant,
}

impl MeasuredSpan {
    /// A span of `millis` that begins after the warm-up.
    pub fn after(warm_up: Duration, millis: u64) -> Self {
        let from = Instant::now() + warm_up;
        Self {
            from,
            until: from + Duration::from_millis(millis),
        }
    }

    /// Records the time since `start`.
    pub fn record(self, times: &mut Histogram, start: Instant) {
        let end = Instant::now();
        if start >= self.from && end <= self.until {
            times.record(end - start);
        }
    }

    /// Waits for all connections, and merges their times.
    pub async fn measure(self, connections: Vec<JoinHandle<Histogram>>) -> LoadMeasurement {
        let mut all = Histogram::default();
        for connection in connections {
            all.merge(&connection.await.expect("run the load of a connection"));
        }
        LoadMeasurement {
            per_second: all.count() as f64 / (self.until - self.from).as_secs_f64(),
            p50_us: all.percentile_us(50.0),
            p99_us: all.percentile_us(99.0),
        }
    }
}

impl HttpLoad {
    /// Runs the load in a child process and returns its measurement.
    pub fn run(&self) -> LoadMeasurement {
        BenchProcess::start(ROLE, self).receive()
    }
}

/// The child process.
pub fn run_child() {
    let load: HttpLoad = child::read_input();
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()
        .expect("create a runtime");
    child::write_result(&runtime.block_on(drive(load)));
}

async fn drive(load: HttpLoad) -> LoadMeasurement {
    let span = MeasuredSpan::after(WARM_UP, load.millis);
    let connect = |connection: usize| {
        let users = load
            .users
            .iter()
            .skip(connection % load.users.len())
            .step_by(load.connections);
        tokio::spawn(send_requests(load.address, users.cloned().collect(), span))
    };
    span.measure((0..load.connections).map(connect).collect())
        .await
}

/// Sends the requests of these users in turn.
async fn send_requests(address: SocketAddr, users: Vec<LoadUser>, span: MeasuredSpan) -> Histogram {
    let mut stream = TcpStream::connect(address)
        .await
        .expect("connect to the server");
    stream.set_nodelay(true).expect("set TCP_NODELAY");
    let mut times = Histogram::default();
    let mut reply = Vec::new();
    for user in users.iter().cycle() {
        let start = Instant::now();
        if start >= span.until {
            break;
        }
        reply.resize(user.reply_bytes, 0);
        stream
            .write_all(user.request.as_bytes())
            .await
            .expect("send a request");
        let read = timeout(RESPONSE_TIMEOUT, stream.read_exact(&mut reply)).await;
        read.expect("wait for a response").expect("read a response");
        span.record(&mut times, start);
        // oauth2-proxy answers checks with 202
        let is_expected =
            reply.starts_with(b"HTTP/1.1 20") && reply.ends_with(user.body.as_bytes());
        assert!(is_expected, "{}", String::from_utf8_lossy(&reply));
    }
    times
}
