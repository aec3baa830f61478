//! Visitors: send requests to an app, and check every answer.
//!
//! Ada gets her cookie from `/start/ada`. Her third request is `/save/3`, and must be answered with
//! `ada 3`. The name comes from her session. Where a route writes, the number comes from the stored
//! counter, the delivered message or the task's result, so that a lost write fails the bench.
//!
//! The measured requests bypass the HTTP library. With one worker, its time would add to that of each
//! request and bring all ratios closer to 1, above all in a debug build of this bench.

use std::net::SocketAddr;
use std::time::{Duration, Instant};

use futures_util::future::join_all;
use reqwest::header::SET_COOKIE;
use reqwest::{Client, StatusCode};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpStream;
use tokio::time::timeout;

use crate::kit::figures::Histogram;

/// The first request also waits for Celery's worker to start.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(60);

/// A browser with a session, which sends one request after another.
pub struct Visitor {
    app: SocketAddr,
    route: &'static str,
    name: String,
    cookie: String,
    requests: u64,
}

impl Visitor {
    pub async fn start(app: SocketAddr, route: &'static str, name: String) -> Self {
        let client = Client::builder()
            .no_proxy()
            .timeout(RESPONSE_TIMEOUT)
            .build()
            .expect("create an HTTP client");
        let request = client.get(format!("http://{app}/start/{name}"));
        let response = request.send().await.expect("start a session");
        assert_eq!(response.status(), StatusCode::OK);
        let header = response.headers()[SET_COOKIE]
            .to_str()
            .expect("decode the cookie");
        let cookie = header.split(';').next().unwrap_or(header).to_owned();
        // express-session completes the response only after it has saved the session
        response.bytes().await.expect("read the response");
        Self {
            app,
            route,
            name,
            cookie,
            requests: 0,
        }
    }

    /// In HTTP/1.0, so that no response is chunked.
    fn next_request(&mut self) -> String {
        self.requests += 1;
        format!(
            "GET /{}/{} HTTP/1.0\r\nHost: {}\r\nConnection: keep-alive\r\nCookie: {}\r\n\r\n",
            self.route, self.requests, self.app, self.cookie
        )
    }

    async fn send_until(&mut self, deadline: Instant) -> Histogram {
        let mut times = Histogram::default();
        // only for this round, because Node.js closes idle connections after five seconds
        let mut open_stream: Option<TcpStream> = None;
        while Instant::now() < deadline {
            let request = self.next_request();
            let start = Instant::now();
            let mut stream = match open_stream.take() {
                Some(stream) => stream,
                None => TcpStream::connect(self.app)
                    .await
                    .expect("connect to the app"),
            };
            stream
                .write_all(request.as_bytes())
                .await
                .expect("send a request");
            let response = Response::read(&mut stream).await;
            times.record(start.elapsed());
            let expected = format!("{} {}", self.name, self.requests);
            assert_eq!(response.body, expected, "/{}", self.route);
            open_stream = response.is_kept_alive.then_some(stream);
        }
        times
    }
}

struct Response {
    body: String,
    is_kept_alive: bool,
}

impl Response {
    async fn read(stream: &mut TcpStream) -> Self {
        let mut received = String::new();
        let mut chunk = [0_u8; 1_024];
        loop {
            let count = stream.read(&mut chunk).await.expect("read the response");
            received.push_str(&String::from_utf8_lossy(&chunk[..count]));
            let is_closed = count == 0;
            if let Some(response) = Self::parse(&received, is_closed) {
                return response;
            }
            assert!(!is_closed, "the response is incomplete: {received}");
        }
    }

    /// `None` while more is to come. A response without a length ends with its connection.
    fn parse(received: &str, is_closed: bool) -> Option<Self> {
        let (head, body) = received.split_once("\r\n\r\n")?;
        let is_complete = content_length(head).map_or(is_closed, |length| body.len() >= length);
        is_complete.then(|| Self {
            body: body.to_owned(),
            is_kept_alive: head.contains("Connection: keep-alive"),
        })
    }
}

fn content_length(head: &str) -> Option<usize> {
    let (_, rest) = head.split_once("Content-Length: ")?;
    rest.lines().next()?.parse().ok()
}

/// Sends requests for this long, waits for the last answers, and returns all response times.
pub async fn send_requests(visitors: &mut [Visitor], duration: Duration) -> Histogram {
    let deadline = Instant::now() + duration;
    let loops = visitors
        .iter_mut()
        .map(|visitor| visitor.send_until(deadline));
    let finished = timeout(duration + RESPONSE_TIMEOUT, join_all(loops)).await;
    let mut all = Histogram::default();
    for times in finished.expect("wait for the responses") {
        all.merge(&times);
    }
    all
}
