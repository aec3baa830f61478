//! Visitors: send requests to an app, and check every answer.
//!
//! Ada gets her cookie from `/start/ada`. Her third request is `/save/3`, and must be answered with
//! `ada 3`. The name comes from her session. Where a route writes, the number comes from the stored
//! counter, the delivered message or the task's result, so that a lost write fails the bench.

use std::net::SocketAddr;
use std::time::{Duration, Instant};

use futures_util::future::join_all;
use reqwest::header::{COOKIE, SET_COOKIE};
use reqwest::{Client, StatusCode};

use crate::kit::figures::Histogram;

/// The first request also waits for Celery's worker to start.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(60);

/// A browser with a session, which sends one request after another.
pub struct Visitor {
    client: Client,
    url: String,
    name: String,
    cookie: String,
    requests: u64,
}

impl Visitor {
    pub async fn start(app: SocketAddr, route: &str, name: String) -> Self {
        let client = Client::builder()
            .no_proxy()
            .timeout(RESPONSE_TIMEOUT)
            // Node.js closes idle connections after five seconds, which could fail a request
            .pool_idle_timeout(Duration::from_secs(1))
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
            client,
            url: format!("http://{app}/{route}"),
            name,
            cookie,
            requests: 0,
        }
    }

    async fn send_until(&mut self, deadline: Instant) -> Histogram {
        let mut times = Histogram::default();
        while Instant::now() < deadline {
            self.requests += 1;
            let url = format!("{}/{}", self.url, self.requests);
            let request = self.client.get(&url).header(COOKIE, &self.cookie);
            let start = Instant::now();
            let response = request.send().await.expect("send a request");
            let answer = response.text().await.expect("read the response");
            times.record(start.elapsed());
            assert_eq!(answer, format!("{} {}", self.name, self.requests), "{url}");
        }
        times
    }
}

/// Sends requests for this long, waits for the last answers, and returns all response times.
pub async fn send_requests(visitors: &mut [Visitor], duration: Duration) -> Histogram {
    let deadline = Instant::now() + duration;
    let loops = visitors
        .iter_mut()
        .map(|visitor| visitor.send_until(deadline));
    let mut all = Histogram::default();
    for times in join_all(loops).await {
        all.merge(&times);
    }
    all
}
