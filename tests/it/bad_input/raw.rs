//! Malformed HTTP: odd headers and cookies, broken request lines and smuggled requests, sent as raw
//! bytes.

use reqwest::Method;
use reqwest::header::COOKIE;

use super::{ADA, assert_node_is_intact, node};

#[tokio::test]
async fn odd_headers_cause_no_server_error() {
    let (node, mut ada) = node().await;
    let headers: [(&str, &[u8]); 16] = [
        ("host", b""),
        ("host", b"evil.example"),
        ("host", b"a b"),
        ("host", b"[::1"),
        ("host", b"\xff"),
        ("accept", b"\xff\xfe"),
        ("accept", b";;;,,,q=q=q"),
        ("cookie", b"\xff\xfe=\xff; sojourn"),
        ("cookie", b"sojourn=; sojourn-own=;;;====;"),
        ("cookie", b"sojourn=\"\"; a=\"; b"),
        ("user-agent", b"\xff\x80 \t<script>"),
        ("authorization", b"Bearer \xff"),
        ("content-type", b"\xff"),
        ("sec-fetch-site", b"\xff"),
        ("origin", b"\xff"),
        ("x-forwarded-for", b"\xff, , 999.1.1.1"),
    ];
    for (name, value) in headers {
        for (method, path) in [
            ("GET", "/"),
            ("GET", "/account"),
            ("GET", "/profile"),
            ("POST", "/login"),
            ("POST", "/pour"),
        ] {
            let mut request =
                format!("{method} {path} HTTP/1.1\r\nConnection: close\r\nContent-Length: 0\r\n")
                    .into_bytes();
            if name != "host" {
                request.extend_from_slice(b"Host: x\r\n");
            }
            request.extend_from_slice(&[name.as_bytes(), b": ", value, b"\r\n\r\n"].concat());
            let response = node.raw(&request).await;
            let status: u16 = response
                .split(' ')
                .nth(1)
                .and_then(|s| s.parse().ok())
                .unwrap_or_else(|| panic!("{name}: {response:?}"));
            assert!(
                (200..500).contains(&status),
                "{method} {path} {name}: {response}"
            );
        }
    }
    let many: String = (0..300).map(|n| format!("x-{n}: {n}\r\n")).collect();
    let long = format!("x-long: {}\r\n", "x".repeat(40_000));
    let cookies = format!("cookie: {}\r\n", "sojourn=x; ".repeat(4_000));
    for more in [many, long, cookies] {
        let response = node
            .raw(format!("GET / HTTP/1.1\r\nHost: x\r\n{more}\r\n").as_bytes())
            .await;
        assert!(
            response.starts_with("HTTP/1.1 431 ") || response.starts_with("HTTP/1.1 400 "),
            "{response}"
        );
    }
    let line = node
        .raw(format!("GET /{} HTTP/1.1\r\nHost: x\r\n\r\n", "a".repeat(40_000)).as_bytes())
        .await;
    assert!(
        line.starts_with("HTTP/1.1 414 ") || line.starts_with("HTTP/1.1 431 "),
        "{line}"
    );
    assert_node_is_intact(&node, &mut ada).await;
}

#[tokio::test]
async fn malformed_session_cookies_are_401() {
    let (node, mut ada) = node().await;
    let good = ada.session_cookie().to_owned();
    let cut = &good[..good.len() - 3];
    let long = "s%3A".repeat(2_000);
    let doubled = format!("sojourn={good}; sojourn={good}");
    let cases = [
        (format!("sojourn={good}"), 200),
        (format!("a=b; sojourn={good}; c=d"), 200),
        (format!(" sojourn={good} "), 200),
        (doubled, 200),
        (format!("sojourn={good}; sojourn={cut}"), 200),
        (format!("sojourn=; sojourn={good}"), 200),
        (format!("sojourn={cut}"), 401),
        (format!("sojourn={good}x"), 401),
        (format!("sojourn={good}%00"), 401),
        (format!("SOJOURN={good}"), 401),
        (format!("sojourn ={good};"), 401),
        (format!("xsojourn={good}"), 401),
        (format!("sojourn={long}"), 401),
        ("sojourn".to_owned(), 401),
        ("=".to_owned(), 401),
        (";;;".to_owned(), 401),
    ];
    for (cookie, status) in cases {
        for path in ["/profile", "/api/v1/session"] {
            let request = node
                .visitor()
                .request(Method::GET, path)
                .header(COOKIE, &cookie);
            let actual = request.send().await.expect("send the request").status();
            // parsers disagree about a space before the `=`; both readings are safe
            assert!(
                actual == status || (cookie.starts_with("sojourn =") && actual == 200),
                "{path} {cookie}: {actual}"
            );
        }
    }
    assert_node_is_intact(&node, &mut ada).await;
}

/// Bytes of broken or hostile clients, and the allowed starts of the response. An empty text allows
/// no response.
const RAW: &[(&str, &[&str])] = &[
    ("GET / HTTP/1.1\r\nHost: x\r\n", &[""]),
    ("GET /", &[""]),
    ("\r\n\r\n\r\n", &["", "HTTP/1.1 400"]),
    ("\0\0\0\0\r\n\r\n", &["", "HTTP/1.1 400"]),
    ("hello\r\n\r\n", &["HTTP/1.1 400"]),
    (
        "GET / HTTP/9.9\r\nHost: x\r\n\r\n",
        &["HTTP/1.1 4", "HTTP/1.1 505"],
    ),
    ("GET / HTTP/1.1\r\nHost x\r\n\r\n", &["HTTP/1.1 400"]),
    ("GET / HTTP/1.1\r\nHost : x\r\n\r\n", &["HTTP/1.1 400"]),
    (
        "GET / HTTP/1.1\r\nHost: x\r\n folded: y\r\n\r\n",
        &["HTTP/1.1 400"],
    ),
    (
        "GET / HTTP/1.1\r\nHost: x\r\nHost: y\r\n\r\n",
        &["HTTP/1.1 400"],
    ),
    (
        "GET / HTTP/1.1\r\nHost: x\r\nBad\0Name: y\r\n\r\n",
        &["HTTP/1.1 400"],
    ),
    (
        "GET / HTTP/1.1\r\nHost: x\r\nname: a\0b\r\n\r\n",
        &["HTTP/1.1 400"],
    ),
    ("GET  / HTTP/1.1\r\nHost: x\r\n\r\n", &["HTTP/1.1 400"]),
    ("GET / / HTTP/1.1\r\nHost: x\r\n\r\n", &["HTTP/1.1 400"]),
    ("get / HTTP/1.1\r\nHost: x\r\n\r\n", &["HTTP/1.1 405"]),
    ("G\x01T / HTTP/1.1\r\nHost: x\r\n\r\n", &["HTTP/1.1 400"]),
    (
        "CONNECT evil.example:443 HTTP/1.1\r\nHost: evil.example:443\r\n\r\n",
        &["HTTP/1.1 4"],
    ),
    (
        "OPTIONS * HTTP/1.1\r\nHost: x\r\n\r\n",
        &["HTTP/1.1 2", "HTTP/1.1 4"],
    ),
    (
        "GET http://evil.example/ HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n",
        &["HTTP/1.1 200", "HTTP/1.1 4"],
    ),
    ("GET evil HTTP/1.1\r\nHost: x\r\n\r\n", &["HTTP/1.1 4"]),
    (
        "POST /login HTTP/1.1\r\nHost: x\r\nContent-Length: 5\r\nContent-Length: 6\r\n\r\nabcdef",
        &["HTTP/1.1 400"],
    ),
    (
        "POST /login HTTP/1.1\r\nHost: x\r\nContent-Length: +5\r\n\r\nabcde",
        &["HTTP/1.1 400"],
    ),
    (
        "POST /login HTTP/1.1\r\nHost: x\r\nContent-Length: -1\r\n\r\n",
        &["HTTP/1.1 400"],
    ),
    (
        "POST /login HTTP/1.1\r\nHost: x\r\nContent-Length: 0x5\r\n\r\nabcde",
        &["HTTP/1.1 400"],
    ),
    (
        "POST /login HTTP/1.1\r\nHost: x\r\nContent-Length: 99999999999999999999\r\n\r\n",
        &["HTTP/1.1 4"],
    ),
    (
        "POST /login HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: xchunked\r\n\r\n0\r\n\r\n",
        &["HTTP/1.1 400"],
    ),
    (
        "POST /login HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked, identity\r\n\r\n0\r\n\r\n",
        &["HTTP/1.1 400"],
    ),
    (
        "POST /login HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\nzz\r\n\r\n",
        &["HTTP/1.1 400"],
    ),
    (
        "POST /login HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\nfffffffffffffffff\r\n",
        &["HTTP/1.1 400"],
    ),
    (
        "POST /login HTTP/1.0\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n",
        &["HTTP/1.0 4", "HTTP/1.1 4"],
    ),
    (
        "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\ngarbage that is no frame at all",
        &["", "\0"],
    ),
    (
        "\x16\x03\x01\x02\0\x01\0\x01\u{fc}\x03\x03",
        &["", "HTTP/1.1 400"],
    ),
    ("*1\r\n$4\r\nPING\r\n", &["", "HTTP/1.1 400"]),
];

#[tokio::test]
#[ignore = "is slow (.ci/run)"]
async fn broken_requests_are_refused_or_disconnected() {
    let (node, mut ada) = node().await;
    for (request, allowed) in RAW {
        let response = node.raw(request.as_bytes()).await;
        let is_allowed = allowed.iter().any(|b| {
            if b.is_empty() {
                response.is_empty()
            } else {
                response.starts_with(b)
            }
        });
        assert!(is_allowed, "{request:?}: {response:?}");
        assert!(!response.contains("HTTP/1.1 500"), "{request:?}");
    }
    assert_node_is_intact(&node, &mut ada).await;
}

#[tokio::test]
async fn smuggled_request_is_never_answered() {
    let (node, mut ada) = node().await;
    let hidden = format!(
        "GET /profile HTTP/1.1\r\nHost: x\r\nCookie: sojourn={}\r\n\r\n",
        ada.session_cookie()
    );
    let smuggled = [
        format!(
            "POST /login HTTP/1.1\r\nHost: x\r\nContent-Length: {}\r\n\
             Transfer-Encoding: chunked\r\n\r\n0\r\n\r\n{hidden}",
            hidden.len() + 5
        ),
        format!(
            "POST /login HTTP/1.1\r\nHost: x\r\nContent-Length: 4\r\n\
             Transfer-Encoding: chunked\r\n\r\n5c\r\n{hidden}\r\n0\r\n\r\n"
        ),
        format!(
            "POST /login HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: xchunked\r\nContent-Length: 0\r\n\r\n{hidden}"
        ),
        format!(
            "POST /login HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\
             Transfer-Encoding: x\r\n\r\n0\r\n\r\n{hidden}"
        ),
    ];
    for request in smuggled {
        let response = node.raw(request.as_bytes()).await;
        assert!(
            response.starts_with("HTTP/1.1 4"),
            "{request:?}: {response}"
        );
        assert!(
            !response.contains(ADA),
            "the node answered the hidden request: {request:?}: {response}"
        );
    }
    let garbage = "GET /healthz HTTP/1.1\r\nHost: x\r\n\r\n\0\x01garbage\r\n\r\nGET /healthz HTTP/1.1\r\nHost: x\r\n\r\n";
    let response = node.raw(garbage.as_bytes()).await;
    assert_eq!(
        response.matches("HTTP/1.1 200").count(),
        1,
        "the node stops at the garbage: {response}"
    );
    let pipelined = "GET /healthz HTTP/1.1\r\nHost: x\r\n\r\n".repeat(3);
    assert_eq!(
        node.raw(pipelined.as_bytes())
            .await
            .matches("HTTP/1.1 200")
            .count(),
        3
    );
    assert_node_is_intact(&node, &mut ada).await;
}
