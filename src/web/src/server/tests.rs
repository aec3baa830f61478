//! Tests of the server: complete requests through the real listener, with routes made for the
//! tests.

use std::net::SocketAddr;
use std::time::Duration;

use sojourn_base::error::Result;
use sojourn_base::logging::captured_log::capture_thread_log;
use sojourn_http::HttpListener;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpListener, TcpStream};

use super::listener::serve;
use super::*;
use crate::{BodyType, Route};

mod disconnected;
mod request_limits;

async fn echo(_context: &WebContext, request: &Request) -> Result<HttpResponse> {
    Ok(response::text(StatusCode::OK, request.body.clone()))
}

async fn fail(_context: &WebContext, request: &Request) -> Result<HttpResponse> {
    Err(match request.param("how") {
        "panic" => panic!("on purpose"),
        "broken" => Error::Internal("the cause".to_owned()),
        "unknown" => Error::NotSignedIn,
        "slow" => {
            tokio::time::sleep(Duration::from_secs(3_600)).await;
            Error::Full
        }
        _ => Error::RateLimited {
            retry_after_secs: 7,
        },
    })
}

async fn show_request(_context: &WebContext, request: &Request) -> Result<HttpResponse> {
    let host = request.header(header::HOST).unwrap_or_default();
    Ok(response::text(
        StatusCode::OK,
        format!("{} {host} {}", request.client_address, request.query),
    ))
}

fn table() -> RouteTable {
    RouteTable::new(vec![
        Route::json(Method::GET, "/", BodyType::Empty, |d, r| {
            Box::pin(show_request(d, r))
        }),
        Route::json(Method::GET, "/who", BodyType::Empty, |d, r| {
            Box::pin(show_request(d, r))
        }),
        Route::json(Method::POST, "/json", BodyType::Json, |d, r| {
            Box::pin(echo(d, r))
        }),
        Route::json(Method::POST, "/none", BodyType::Empty, |d, r| {
            Box::pin(echo(d, r))
        }),
        Route::json(Method::PATCH, "/merge", BodyType::MergePatch, |d, r| {
            Box::pin(echo(d, r))
        }),
        Route::json(Method::POST, "/both", BodyType::JsonOrForm, |d, r| {
            Box::pin(echo(d, r))
        }),
        Route::page(Method::POST, "/form", |d, r| Box::pin(echo(d, r))),
        Route::json(Method::POST, "/open", BodyType::Form, |d, r| {
            Box::pin(echo(d, r))
        })
        .for_all_origins(),
        Route::page(Method::GET, "/page/{how}", |d, r| Box::pin(fail(d, r))),
        Route::json(Method::GET, "/api/{how}", BodyType::Empty, |d, r| {
            Box::pin(fail(d, r))
        }),
    ])
}

async fn start_site(public_url: &str) -> SocketAddr {
    let mut context = WebContext::with_stub_identity(public_url);
    context.settings.trusted_proxies = vec!["127.0.0.0/8".parse().unwrap()];
    listen(WebServer::with_routes(context, table())).await
}

async fn listen(server: WebServer) -> SocketAddr {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap();
    tokio::spawn(serve(
        Arc::new(server),
        HttpListener::plain(listener),
        Box::pin(std::future::pending()),
    ));
    address
}

/// Sends a request with `head` (without `Host`) and `body`, and reads until the connection closes.
async fn send(address: SocketAddr, head: &str, body: &[u8]) -> String {
    let mut stream = TcpStream::connect(address).await.unwrap();
    let (line, rest) = head.split_once('\n').unwrap_or((head, ""));
    let rest = rest
        .lines()
        .map(|line| format!("{}\r\n", line.trim()))
        .collect::<String>();
    let head = format!("{line} HTTP/1.1\r\nHost: here\r\nConnection: close\r\n{rest}\r\n");
    stream.write_all(head.as_bytes()).await.unwrap();
    let _ = stream.write_all(body).await;
    let mut received = Vec::new();
    let _ = stream.read_to_end(&mut received).await;
    String::from_utf8_lossy(&received).into_owned()
}

/// Sends a body with its length.
async fn send_body(address: SocketAddr, head: &str, body: &[u8]) -> String {
    send(
        address,
        &format!("{head}\ncontent-length: {}", body.len()),
        body,
    )
    .await
}

fn status(text: &str) -> u16 {
    let code = text.split(' ').nth(1).and_then(|code| code.parse().ok());
    code.unwrap_or_else(|| panic!("no response: {text:?}"))
}

#[tokio::test]
async fn every_response_has_security_headers() {
    let address = start_site("https://id.a.example").await;
    for head in [
        "GET /who",
        "GET /nowhere",
        "GET /json",
        "GET /api/broken",
        "OPTIONS /who",
        "POST /json",
        "HEAD /who",
    ] {
        let text = send(address, head, b"").await.to_lowercase();
        for header in [
            "content-security-policy: default-src 'none'",
            "x-content-type-options: nosniff",
            "x-frame-options: deny",
            "referrer-policy: same-origin",
            "cross-origin-opener-policy: same-origin",
            "cross-origin-resource-policy: same-origin",
            "strict-transport-security: max-age=31536000; includesubdomains",
            "cache-control: no-store",
        ] {
            assert!(text.contains(header), "{head}: {header} is not in {text}");
        }
        assert!(
            !text.contains("\r\nserver:") && !text.contains("access-control-"),
            "{text}"
        );
    }
}

#[tokio::test]
async fn sign_in_pages_keep_their_opener() {
    let address = start_site("http://here").await;
    for (path, keeps_opener) in [
        ("/oauth/authorize?x=/", true),
        ("/login", true),
        ("/login/verify", true),
        ("/auth/corp/callback", true),
        ("/account/confirm/corp", true),
        ("/account", false),
        ("/authentic", false),
        ("/admin/login", false),
    ] {
        let text = send(address, &format!("GET {path}"), b"").await;
        assert_eq!(
            !text.contains("cross-origin-opener-policy"),
            keeps_opener,
            "{path}: {text}"
        );
    }
}

#[tokio::test]
async fn head_options_and_wrong_methods_are_answered() {
    let address = start_site("http://here").await;
    let head = send(address, "HEAD /who?a=b", b"").await;
    let get = send(address, "GET /who?a=b", b"").await;
    assert!(get.ends_with("127.0.0.1 here a=b"), "{get}");
    assert!(
        head.contains("content-length: 18\r\n") && head.ends_with("\r\n\r\n"),
        "{head}"
    );
    for method in ["PUT", "TRACE", "FOO", "DELETE"] {
        let text = send(address, &format!("{method} /who"), b"").await;
        assert_eq!(status(&text), 405, "{method}");
        assert!(text.contains("allow: GET, HEAD, OPTIONS\r\n"), "{text}");
    }
    let options = send(address, "OPTIONS /json", b"").await;
    assert_eq!(status(&options), 204);
    assert!(options.contains("allow: OPTIONS, POST\r\n"), "{options}");
    assert_eq!(status(&send(address, "CONNECT here:80", b"").await), 405);
    assert_eq!(status(&send(address, "OPTIONS *", b"").await), 404);
    assert_eq!(status(&send(address, "GET http://here", b"").await), 200);
}

#[tokio::test]
async fn other_origins_use_only_open_routes() {
    let address = start_site("http://here").await;
    let send_from = async |head: &str, content_type: &str| {
        let from = "origin: https://app.example\nsec-fetch-site: cross-site";
        send_body(
            address,
            &format!("{head}\n{from}\ncontent-type: {content_type}"),
            b"a=b",
        )
        .await
    };
    let form = "application/x-www-form-urlencoded";
    let requests = [
        ("OPTIONS /open", form, 204),
        ("POST /open", form, 200),
        ("POST /open", "text/plain", 415),
    ];
    for (head, content_type, code) in requests {
        let text = send_from(head, content_type).await;
        assert_eq!(status(&text), code, "{head}");
        assert!(
            text.contains("access-control-allow-origin: *\r\n"),
            "{text}"
        );
        assert!(
            text.contains("access-control-allow-headers: Authorization, Content-Type, MCP-Protocol-Version\r\n"),
            "{text}"
        );
        assert!(!text.contains("access-control-allow-credentials"), "{text}");
    }
    for (head, code) in [("OPTIONS /form", 204), ("POST /form", 403)] {
        let text = send_from(head, form).await;
        assert_eq!(status(&text), code, "{head}");
        assert!(!text.contains("access-control-"), "{text}");
    }
}

#[tokio::test]
async fn errors_are_pages_only_for_people() {
    let address = start_site("http://here").await;
    for (head, code, is_page) in [
        ("GET /page/busy\naccept: text/html", 429, true),
        ("GET /page/busy", 429, false),
        ("GET /api/busy\naccept: text/html", 429, false),
        ("GET /nowhere\naccept: text/html", 404, true),
        ("GET /api/v9/x\naccept: text/html", 404, false),
        ("GET /nowhere\naccept: application/json", 404, false),
    ] {
        let text = send(address, head, b"").await;
        assert_eq!(status(&text), code, "{head}");
        assert_eq!(text.contains("content-type: text/html"), is_page, "{head}");
        assert_eq!(
            text.contains("content-type: application/problem+json"),
            !is_page,
            "{head}"
        );
        assert_eq!(text.contains("retry-after: 7\r\n"), code == 429);
    }
}

#[tokio::test]
async fn missing_sign_in_redirects_only_pages() {
    let address = start_site("http://here").await;
    let page = send(address, "GET /page/unknown?a=b&c", b"").await;
    assert_eq!(status(&page), 303);
    assert!(
        page.contains("location: /login?next=%2Fpage%2Funknown%3Fa%3Db%26c\r\n"),
        "{page}"
    );
    let api = send(address, "GET /api/unknown", b"").await;
    assert_eq!(status(&api), 401);
    assert!(
        api.contains("www-authenticate: Cookie realm=\"sojourn\"\r\n"),
        "{api}"
    );
    assert!(
        !send(address, "GET /api/busy", b"")
            .await
            .contains("www-authenticate")
    );
}

#[tokio::test]
async fn panic_is_answered_and_connection_stays_open() {
    let address = start_site("http://here").await;
    let mut stream = TcpStream::connect(address).await.unwrap();
    for _ in 0..2 {
        stream
            .write_all(b"GET /api/panic HTTP/1.1\r\nHost: here\r\n\r\n")
            .await
            .unwrap();
        let mut received = Vec::new();
        while !received.ends_with(b"}") {
            assert_ne!(stream.read_buf(&mut received).await.unwrap(), 0);
        }
        let text = String::from_utf8(received).unwrap();
        assert_eq!(status(&text), 500);
        assert!(
            text.contains("request_id") && !text.contains("purpose"),
            "{text}"
        );
    }
}

#[tokio::test(start_paused = true)]
async fn slow_handler_or_body_times_out() {
    let address = start_site("http://here").await;
    let post = "POST /json\ncontent-type: application/json\ncontent-length: 10";
    for (head, body, code, limit) in [
        ("GET /api/slow", "", 504, limits::REQUEST_TIMEOUT),
        (post, "{", 408, limits::BODY_TIMEOUT),
    ] {
        let started_at = tokio::time::Instant::now();
        assert_eq!(status(&send(address, head, body.as_bytes()).await), code);
        assert!((limit..limit * 2).contains(&started_at.elapsed()), "{head}");
    }
}

#[tokio::test]
async fn routes_accept_only_their_content_types() {
    let address = start_site("http://here").await;
    let cases = [
        ("POST /json", "application/json", 200),
        ("POST /json", "text/plain", 415),
        ("POST /json", "application/x-www-form-urlencoded", 415),
        ("POST /json", "application/json; charset=latin1", 415),
        (
            "POST /json",
            "application/json\ncontent-encoding: gzip",
            415,
        ),
        (
            "POST /json",
            "application/json\ncontent-type: text/plain",
            415,
        ),
        ("PATCH /merge", "application/merge-patch+json", 200),
        ("PATCH /merge", "application/json", 200),
        ("PATCH /merge", "text/json", 415),
        ("POST /both", "application/x-www-form-urlencoded", 200),
        ("POST /both", "multipart/form-data; boundary=x", 415),
        ("POST /form", "application/x-www-form-urlencoded", 200),
        ("POST /form", "application/json", 415),
        ("POST /none", "text/plain", 415),
        ("POST /none", "application/json", 200),
    ];
    for (head, media, code) in cases {
        let text = send_body(address, &format!("{head}\ncontent-type: {media}"), b"{}").await;
        assert_eq!(status(&text), code, "{head} {media}");
    }
    assert_eq!(status(&send_body(address, "POST /json", b"{}").await), 415);
    assert_eq!(
        status(&send_body(address, "POST /none\ncontent-type: text/plain", b"").await),
        200
    );
}

#[tokio::test]
async fn latin1_and_empty_forms_are_read() {
    let address = start_site("http://here").await;
    let head = "POST /both\ncontent-type: application/x-www-form-urlencoded; charset=ISO-8859-1";
    let text = send_body(address, head, b"a=%E9%26%25E9&b=\xfc%").await;
    assert!(text.ends_with("a=é%26%25E9&b=ü%"), "{text}");
    let text = send_body(address, "POST /form\ncontent-type: application/json", b"").await;
    assert_eq!(status(&text), 200);
}

#[tokio::test]
async fn cross_site_changes_are_refused() {
    let address = start_site("https://login.example").await;
    for (headers, code) in [
        ("origin: https://login.example", 200),
        ("origin: http://here", 200),
        ("x-forwarded-proto: https\norigin: https://here", 200),
        ("x-forwarded-proto: https\norigin: http://here", 403),
        ("origin: https://evil.example", 403),
        ("origin: null", 403),
        ("sec-fetch-site: same-site", 403),
        ("sec-fetch-site: cross-site", 403),
        ("sec-fetch-site: same-origin", 200),
        ("x: y", 200),
    ] {
        let text = send_body(
            address,
            &format!("POST /json\ncontent-type: application/json\n{headers}"),
            b"{}",
        )
        .await;
        assert_eq!(status(&text), code, "{headers}");
    }
    assert_eq!(
        status(&send(address, "GET /who\nsec-fetch-site: cross-site", b"").await),
        200
    );
}

#[tokio::test]
async fn wrong_public_url_is_logged_once() {
    let (captured, _until_the_end) = capture_thread_log();
    let address = start_site("http://localhost:3000").await;
    let form = "POST /json\ncontent-type: application/json\norigin:";
    let text = send_body(address, &format!("{form} https://evil.example"), b"{}").await;
    assert!(
        status(&text) == 403 && text.contains("from another site") && !text.contains("public_url"),
        "{text}"
    );
    let log = captured.take_lines();
    assert!(
        log.contains("sojourn::security") && log.contains("/json") && log.contains("127.0.0.1"),
        "{log}"
    );
    assert!(!log.contains("public_url"));
    for expected in [1, 0] {
        let text = send_body(address, &format!("{form} https://here"), b"{}").await;
        assert!(
            status(&text) == 403 && text.contains("set public_url"),
            "{text}"
        );
        let log = captured.take_lines();
        assert_eq!(
            log.matches("hint: set public_url").count(),
            expected,
            "{log}"
        );
    }
}

#[tokio::test]
async fn body_above_the_limit_is_refused() {
    let address = start_site("http://here").await;
    let json = "POST /json\ncontent-type: application/json";
    let full = vec![b'x'; limits::BODY_BYTES_MAX];
    let text = send_body(address, json, &full).await;
    assert_eq!(status(&text), 200);
    assert!(text.ends_with(std::str::from_utf8(&full).unwrap()));
    for extra in [1, 100_000, 500_000] {
        let long = vec![b'x'; limits::BODY_BYTES_MAX + extra];
        assert_eq!(
            status(&send_body(address, json, &long).await),
            413,
            "{extra}"
        );
        let chunk = [
            format!("{:x}\r\n", long.len()).as_bytes(),
            &long,
            b"\r\n0\r\n\r\n",
        ]
        .concat();
        let text = send(
            address,
            &format!("{json}\ntransfer-encoding: chunked"),
            &chunk,
        )
        .await;
        assert_eq!(status(&text), 413, "{extra}, in chunks");
    }
    for declared in ["1073741824", "70000\nexpect: 100-continue"] {
        let text = send(address, &format!("{json}\ncontent-length: {declared}"), b"").await;
        assert_eq!(status(&text), 413, "{declared}");
    }
}

#[tokio::test]
async fn incomplete_body_is_no_internal_error() {
    let address = start_site("http://here").await;
    let head = "POST /json\ncontent-type: application/json\ntransfer-encoding: chunked";
    let text = send(address, head, b"zz\r\n{}\r\n").await;
    assert!(text.is_empty() || status(&text) == 400, "{text}");
    let mut stream = TcpStream::connect(address).await.unwrap();
    stream
        .write_all(b"POST /json HTTP/1.1\r\nHost: here\r\nContent-Length: 10\r\n\r\n{")
        .await
        .unwrap();
    drop(stream);
    assert_eq!(status(&send(address, "GET /who", b"").await), 200);
}

#[tokio::test]
async fn handler_receives_real_address_and_host() {
    let address = start_site("http://here").await;
    for (head, seen) in [
        (
            "GET /who\nx-forwarded-for: 6.6.6.6, 1.2.3.4, 127.0.0.9",
            "1.2.3.4 here ",
        ),
        ("GET /who\nx-forwarded-for: nonsense", "127.0.0.1 here "),
        ("GET http://there/who", "127.0.0.1 there "),
    ] {
        let text = send(address, head, b"").await;
        assert!(text.ends_with(seen), "{text}");
    }
    assert_eq!(
        status(&send(address, "GET /who\nhost: there", b"").await),
        400
    );
}

/// Sends bytes unchanged and reads until the connection closes.
async fn send_raw(address: SocketAddr, bytes: &[u8]) -> String {
    let mut stream = TcpStream::connect(address).await.unwrap();
    stream.write_all(bytes).await.unwrap();
    let mut received = Vec::new();
    let _ = timeout(Duration::from_secs(60), stream.read_to_end(&mut received))
        .await
        .expect("wait for the end");
    String::from_utf8_lossy(&received).into_owned()
}

#[tokio::test]
async fn missing_or_invalid_host_is_refused() {
    let address = start_site("http://here").await;
    for (head, code) in [
        ("GET /who HTTP/1.1", 400),
        ("GET /nowhere HTTP/1.1", 400),
        ("GET /who HTTP/1.1\r\nHost:", 400),
        ("GET /who HTTP/1.1\r\nHost: a b", 400),
        ("GET /who HTTP/1.1\r\nHost: a/b", 400),
        ("GET /who HTTP/1.1\r\nHost: user@here", 400),
        ("GET /who HTTP/1.1\r\nHost: h\u{fc}re", 400),
        ("GET http://user@here/who HTTP/1.1\r\nHost: here", 400),
        ("GET http://here/who HTTP/1.1", 200),
        ("GET /who HTTP/1.1\r\nHost: [2001:db8::1]:3000", 200),
        ("GET /who HTTP/1.1\r\nHost: xn--bcher-kva.example.:80", 200),
        ("GET /who HTTP/1.0", 200),
    ] {
        let text = send_raw(
            address,
            format!("{head}\r\nConnection: close\r\n\r\n").as_bytes(),
        )
        .await;
        assert_eq!(status(&text), code, "{head}");
        assert!(text.contains("x-content-type-options"), "{head}");
    }
}

#[tokio::test]
async fn connection_closes_after_body_of_ambiguous_length() {
    let address = start_site("http://here").await;
    let head = "POST /json HTTP/1.1\r\nHost: here\r\nContent-Type: application/json\r\n";
    let smuggled = "GET /who HTTP/1.1\r\nHost: here\r\n\r\n";
    for lengths in [
        "Content-Length: 7\r\nTransfer-Encoding: chunked\r\n",
        "Transfer-Encoding: chunked\r\nContent-Length: 7\r\n",
        "Transfer-Encoding: chunked\r\n",
    ] {
        let bytes = format!("{head}{lengths}\r\n2\r\n{{}}\r\n0\r\n\r\n{smuggled}");
        let text = send_raw(address, bytes.as_bytes()).await;
        assert!(
            status(&text) == 200 && text.contains("connection: close\r\n"),
            "{text}"
        );
        assert_eq!(text.matches("HTTP/1.1 ").count(), 1, "{text}");
    }
}

/// An HTTP/2 request as bytes: the preface, empty settings, and `GET /` for the authority `there`
/// (RFC 9113, RFC 7541).
const HTTP2: &[u8] = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\
    \x00\x00\x00\x04\x00\x00\x00\x00\x00\
    \x00\x00\x0a\x01\x05\x00\x00\x00\x01\x82\x86\x84\x41\x05there";

#[tokio::test(start_paused = true)]
async fn http2_authority_is_the_host() {
    let address = start_site("http://here").await;
    let mut stream = TcpStream::connect(address).await.unwrap();
    stream.write_all(HTTP2).await.unwrap();
    let started_at = tokio::time::Instant::now();
    let mut received = Vec::new();
    let _ = stream.read_to_end(&mut received).await;
    assert!(
        String::from_utf8_lossy(&received).contains("127.0.0.1 there"),
        "{}",
        String::from_utf8_lossy(&received)
    );
    // this client answers no pings, so the server closes the connection
    assert!(started_at.elapsed() < limits::KEEP_ALIVE_TIMEOUT + 2 * limits::PING_INTERVAL);
}

#[tokio::test]
async fn metrics_listener_serves_only_metrics() {
    let web = start_site("http://here").await;
    send(web, "GET /who", b"").await;
    send(web, "GET /nowhere", b"").await;
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap();
    tokio::spawn(metrics_listener::serve(
        HttpListener::plain(listener),
        std::future::pending(),
    ));
    let page = send(address, "GET /metrics", b"").await;
    assert!(
        page.contains("sojourn_http_requests_total{method=\"GET\",route=\"/who\",status=\"2xx\"}"),
        "{page}"
    );
    assert!(page.contains("route=\"other\",status=\"4xx\""));
    assert!(
        page.contains("sojourn_http_connections ")
            && page.contains("sojourn_http_request_seconds_bucket")
    );
    assert!(!page.contains("nowhere"));
    assert_eq!(status(&send(address, "GET /", b"").await), 404);
    assert_eq!(status(&send(address, "GET /profile", b"").await), 404);
    assert!(page.contains("content-type: text/plain; version=0.0.4\r\n"));
    assert_eq!(status(&send(address, "HEAD /metrics?a=b", b"").await), 200);
    for unknown in ["GET /metrics/", "POST /", "OPTIONS *", "CONNECT here:80"] {
        assert_eq!(status(&send(address, unknown, b"").await), 404, "{unknown}");
    }
    let refusal = send(address, "POST /metrics", b"").await;
    assert_eq!(status(&refusal), 405);
    assert!(refusal.contains("allow: GET, HEAD\r\n"), "{refusal}");
    assert_eq!(status(&send(web, "GET /metrics", b"").await), 404);
}
