//! Odd requests: random paths, headers and bodies, by HTTP/1.1 and HTTP/2.
//!
//! The upstream gets a request once and unchanged if forward auth allows it, and otherwise nothing.
//! `TEST_SEED` repeats a run.

use bytes::Bytes;
use futures_util::stream;
use http_body_util::{BodyExt as _, StreamBody};
use hyper::body::Frame;
use hyper::header::{HeaderMap, HeaderName, HeaderValue};
use hyper_util::rt::{TokioExecutor, TokioIo};

use super::*;
use crate::fixtures::http_wire::{EchoService, Wire};
use crate::fixtures::seeded_rng::SeededRng;

const ROUNDS: usize = 300;
const SEGMENTS: &str =
    "open open open a admin .. . %2e%2e %61dmin a%2Fb a%5Cb ..; a;b %252e %C3%BC % a.json ";
const QUERIES: &str = "? ?a=/../admin ?%zz&& ?_method=PUT ?authorization=copy  ";
const CLAIMS: &str = "Remote-User Remote-Groups Remote-Jwt Remote-Own X-Forwarded-For X-Forwarded-Host \
    X-Forwarded-Uri X-Original-URL X-Rewrite-URL X-Real-IP Forwarded Proxy Sojourn-Token";
/// An upstream that misreads the length would take it for a request.
const BODY: &str = "GET /admin HTTP/1.1\r\nHost: wiki.example.com\r\n\r\n";

#[derive(Debug)]
struct OddRequest {
    method: &'static str,
    target: String,
    claims: Vec<String>,
    /// `None`: the body has a length.
    trailers: Option<Vec<String>>,
}

fn pick(rng: &mut SeededRng, words: &'static str) -> &'static str {
    let words = Vec::from_iter(words.split(' '));
    words[rng.below(words.len() as u64) as usize]
}

fn pick_claims(rng: &mut SeededRng) -> Vec<String> {
    let count = rng.below(6);
    let claim = |_| {
        let name = pick(rng, CLAIMS).replace('-', pick(rng, "- - _ ."));
        if rng.below(2) == 0 {
            name.to_uppercase()
        } else {
            name
        }
    };
    (0..count).map(claim).collect()
}

fn forge(names: &[String]) -> HeaderMap {
    let value = HeaderValue::from_static("forged");
    let line = |name: &String| {
        (
            name.parse::<HeaderName>().expect("parse the name"),
            value.clone(),
        )
    };
    names.iter().map(line).collect()
}

impl OddRequest {
    fn new(rng: &mut SeededRng) -> Self {
        let segments = Vec::from_iter((0..=rng.below(3)).map(|_| pick(rng, SEGMENTS)));
        Self {
            method: pick(rng, "GET POST PUT DELETE"),
            target: format!("/{}{}", segments.join("/"), pick(rng, QUERIES)),
            claims: pick_claims(rng),
            trailers: (rng.below(3) > 0).then(|| pick_claims(rng)),
        }
    }

    async fn send_by_http1(&self, node: &TestNode, browser: &TestBrowser) -> bool {
        let lines = |names: &[String]| {
            String::from_iter(names.iter().map(|it| format!("{it}: forged\r\n")))
        };
        let mut more =
            lines(&self.claims) + "Connection: Remote-Email, Content-Length, Transfer-Encoding\r\n";
        let body = match &self.trailers {
            Some(trailers) => {
                more += "Content-Length: 0\r\nTransfer-Encoding: chunked\r\n";
                more += &format!("Trailer: {}\r\n", trailers.join(", "));
                format!("{:x}\r\n{BODY}\r\n0\r\n{}\r\n", BODY.len(), lines(trailers))
            }
            None => {
                more += &format!("Content-Length: {}\r\n", BODY.len());
                BODY.to_owned()
            }
        };
        let request = format!("{} {}", self.method, self.target);
        let mut client = begin(node, browser, &request, &more).await;
        client.write(body).await;
        client.head().await.subject() == "200"
    }

    async fn send_by_http2(&self, node: &TestNode, browser: &TestBrowser) -> bool {
        let mut frames = vec![Frame::data(Bytes::from_static(BODY.as_bytes()))];
        let mut request = hyper::Request::builder()
            .method(self.method)
            .uri(format!("http://{WIKI}{}", self.target));
        match &self.trailers {
            Some(trailers) => frames.push(Frame::trailers(forge(trailers))),
            None => request = request.header("content-length", BODY.len()),
        }
        for (name, value) in &browser.cookies {
            request = request.header("cookie", format!("{name}={value}"));
        }
        let body = StreamBody::new(stream::iter(frames.into_iter().map(Ok::<_, !>)));
        let mut request = request.body(body).expect("build the request");
        request.headers_mut().extend(forge(&self.claims));
        let stream = TokioIo::new(Wire::connect(&node.url).await.0);
        let handshake = hyper::client::conn::http2::handshake(TokioExecutor::new(), stream).await;
        let (mut sender, connection) = handshake.expect("begin HTTP/2");
        tokio::spawn(connection);
        let response = sender.send_request(request).await.expect("get a response");
        let has_passed = response.status() == 200;
        assert!(!has_passed || response.collect().await.is_ok());
        has_passed
    }

    /// The email address that forward auth names, if it allows the request.
    async fn ask_forward_auth(&self, browser: &TestBrowser) -> Option<String> {
        let check = browser
            .clone()
            .from([127, 0, 0, 3])
            .request(Method::GET, "/api/authz/forward-auth")
            .header("x-forwarded-method", self.method)
            .header("x-forwarded-host", WIKI)
            .header("x-forwarded-uri", &self.target);
        let response = send(check).await;
        let email = response.headers().get("remote-email")?;
        Some(email.to_str().expect("read the header").to_owned())
    }
}

#[tokio::test]
#[ignore = "is slow (.ci/run)"]
async fn upstream_gets_exactly_the_checked_request() {
    let (mut rng, seed) = SeededRng::seeded();
    println!("TEST_SEED={seed}");
    let service = EchoService::start().await;
    let (node, ada) = site_with(&service.url, &[("web.trusted_proxies", "127.0.0.3")]).await;
    let browsers = [ada, node.visitor()];
    let mut passed = 0;
    for _ in 0..ROUNDS {
        let request = OddRequest::new(&mut rng);
        let browser = &browsers[rng.below(2) as usize];
        let has_passed = if rng.below(2) == 0 {
            request.send_by_http1(&node, browser).await
        } else {
            request.send_by_http2(&node, browser).await
        };
        let allowed = request.ask_forward_auth(browser).await;
        let received = service.take();
        assert_eq!(has_passed, allowed.is_some(), "{request:?}");
        assert_eq!(received.len(), usize::from(has_passed), "{request:?}");
        for ((head, body), email) in received.iter().zip(&allowed) {
            let line = format!("{} {} HTTP/1.1\r\n", request.method, request.target);
            assert!(
                head.0.starts_with(&line) && !head.0.contains("forged"),
                "{head:?}"
            );
            assert_eq!(head.values("remote-email"), [email]);
            assert_eq!(head.values("host"), [WIKI]);
            assert_eq!(head.values("cookie").join("|"), browser.cookie_header());
            assert_eq!(body, BODY, "{request:?}");
            passed += 1;
        }
    }
    assert!((ROUNDS / 10..ROUNDS * 9 / 10).contains(&passed), "{passed}");
}
