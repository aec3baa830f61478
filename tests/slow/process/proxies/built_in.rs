//! Built-in: Sojourn's own proxy as a process, with `sojourn doctor`, Chromium and large bodies.

use std::io::Write as _;
use std::time::Duration;

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use ring::digest::{SHA1_FOR_LEGACY_USE_ONLY, digest};
use tokio::io::{AsyncReadExt as _, copy, repeat, sink};

use super::agents::anonymous_kib;
use crate::fixtures::chromium::Chromium;
use crate::fixtures::http_wire::{ManualService, Wire};
use crate::fixtures::page_check::SUBMIT;
use crate::fixtures::processes::{free_address, place};
use crate::harness::program::{NodeProcess, NodeSetup};
use crate::harness::{PASSWORD, eventually};

const PUBLIC: &str = "[[access]]\nhost = \"127.0.0.1\"\npublic = true\n";
const SIGNED_IN: &str = "groups = []\n";

/// Starts a node whose proxy serves `host`. Returns the app's URL, too.
fn start(
    setup: NodeSetup,
    host: &str,
    upstream: &str,
    rules: &str,
) -> (NodeSetup, NodeProcess, String) {
    let address = free_address();
    let url = format!("http://{}", address.replace("127.0.0.1", host));
    let setup = setup
        .with("SOJOURN_WEB_LISTEN", &address)
        .with("SOJOURN_WEB_TRUSTED_PROXIES", "")
        .with("SOJOURN_PROXY_NETWORKS", "127.0.0.1");
    let file = format!("[apps.app]\nurl = \"{url}\"\nupstream = \"{upstream}\"\n{rules}");
    std::fs::write(setup.file("sojourn.toml"), file).expect("write the file");
    let node = setup.start();
    (setup, node, url)
}

async fn begin(url: &str, method: &str, length: u64) -> Wire {
    let mut client = Wire::connect(url).await;
    let head =
        format!("{method} / HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Length: {length}\r\n\r\n");
    client.write(head).await;
    client
}

#[test]
fn doctor_accepts_the_built_in_proxy() {
    let address = free_address();
    let (setup, _node, url) = start(place(), "127.0.0.1", &format!("http://{address}"), PUBLIC);
    let report = setup.done(&["doctor", &url, "--upstream", &address]);
    for part in [
        "Remote_User",
        "X-Original-URL",
        "can serve other domains",
        "saw 127.0.0.1",
    ] {
        assert!(report.contains(part), "{report}");
    }
    assert!(
        !report.contains("GOT THROUGH") && !report.contains("not seen"),
        "{report}"
    );
}

#[tokio::test]
async fn apps_get_half_of_the_connections() {
    let service = ManualService::start().await;
    // this leaves 64 connections for HTTP
    let setup = place().inside(&["/bin/sh", "-c", "ulimit -n 256 && exec \"$@\"", "sh"]);
    let (_setup, node, url) = start(setup, "127.0.0.1", &service.url, PUBLIC);
    let mut open = Vec::new();
    for _ in 0..32 {
        open.push((begin(&url, "GET", 0).await, service.request().await));
    }
    assert_eq!(begin(&url, "GET", 0).await.head().await.subject(), "503");
    let probe = node.visitor().request(reqwest::Method::GET, "/readyz");
    let response = probe.header("host", "localhost").send().await;
    assert_eq!(response.expect("send the request").status(), 200);
}

/// The most memory that the node has had.
fn peak_kib(node: &NodeProcess) -> u64 {
    let status = std::fs::read_to_string(format!("/proc/{}/status", node.id()));
    let status = status.expect("read the status of the process");
    let line = status.lines().find_map(|it| it.strip_prefix("VmHWM:"));
    let kib = line.and_then(|it| it.split_whitespace().next()?.parse().ok());
    kib.expect("read the size")
}

/// Sends `length` bytes to a reader that begins only after the sender was stuck.
async fn pour(from: &mut Wire, to: &mut Wire, length: u64) {
    let mut zeros = tokio::io::BufReader::with_capacity(1 << 18, repeat(0).take(length));
    let mut sending = std::pin::pin!(tokio::io::copy_buf(&mut zeros, &mut from.0));
    let stuck = tokio::time::timeout(Duration::from_secs(2), &mut sending).await;
    assert!(stuck.is_err(), "the proxy took the body without a reader");
    let (mut body, mut sink) = ((&mut to.0).take(length), sink());
    let (sent, received) = tokio::join!(sending, copy(&mut body, &mut sink));
    assert_eq!((sent.ok(), received.ok()), (Some(length), Some(length)));
}

#[tokio::test]
#[ignore = "is slow (tests/all)"]
async fn large_bodies_and_slow_readers_leave_memory_flat() {
    let service = ManualService::start().await;
    let (_setup, node, url) = start(place(), "127.0.0.1", &service.url, PUBLIC);
    let (upload, download) = (2 << 30, 256 << 20);
    let mut client = begin(&url, "PUT", upload).await;
    let (mut upstream, _) = service.request().await;
    let before = peak_kib(&node);
    pour(&mut client, &mut upstream, upload).await;
    upstream
        .write(format!(
            "HTTP/1.1 200 OK\r\nContent-Length: {download}\r\n\r\n"
        ))
        .await;
    assert_eq!(client.head().await.subject(), "200");
    pour(&mut upstream, &mut client, download).await;
    let growth = peak_kib(&node) - before;
    println!("memory grew by {growth} KiB");
    assert!(growth < 16 << 10, "memory grew by {growth} KiB");
}

#[tokio::test]
#[ignore = "needs 20,000 open files (tests/all)"]
async fn five_thousand_idle_websockets_leave_pages_working() {
    const SOCKETS: u64 = 5_000;
    const UPGRADE: &str = "Connection: Upgrade\r\nUpgrade: websocket\r\n\r\n";
    let service = ManualService::start().await;
    let (setup, node, _) = start(place(), "app.localhost", &service.url, SIGNED_IN);
    let email = "ada@example.com";
    let added = setup.run_with(
        &["user", "add", email, "--password-stdin"],
        PASSWORD.as_bytes(),
    );
    assert_eq!(added.status, 0, "{}", added.err);
    let mut ada = node.visitor();
    assert!(ada.sign_in(email, PASSWORD).await.status().is_success());
    let cookies = ada.a_while_later().cookie_header();
    let head = format!("GET / HTTP/1.1\r\nHost: app.localhost\r\nCookie: {cookies}\r\n");
    let exchange = async |status: &str, last_lines: &str| {
        let mut client = Wire::connect(&node.url).await;
        client.write(format!("{head}{last_lines}")).await;
        let (mut upstream, _) = tokio::select! {
            request = service.request() => request,
            refusal = client.head() => panic!("{refusal:?}"),
        };
        upstream
            .write(format!("HTTP/1.1 {status} OK\r\n{last_lines}"))
            .await;
        assert_eq!(client.head().await.subject(), status);
        (client, upstream)
    };
    // the first thousand reuse the memory of the password hash
    let mut open = Vec::new();
    let mut before = 0;
    let warm_up = 1_000;
    for index in 0..SOCKETS {
        if index == warm_up {
            before = anonymous_kib(&node);
        }
        open.push(exchange("101", UPGRADE).await);
    }
    exchange("204", "\r\n").await;
    for (client, upstream) in &mut open {
        upstream.write("hello").await;
        client.expect("hello").await;
    }
    let after = anonymous_kib(&node);
    let each = after.saturating_sub(before) * 1024 / (SOCKETS - warm_up);
    let report = format!("{each} bytes for each idle WebSocket, {after} KiB for the whole node");
    // the harness captures only the print macros
    writeln!(std::io::stderr(), "{report}").expect("print the result");
    assert!(each < 24 << 10, "{report}");
}

const PAGE: &str = "<link rel=icon href=data:,><p id=state>connecting</p><script>\
    const socket = new WebSocket(`ws://${location.host}/live`);\
    socket.onmessage = (event) => { state.textContent = event.data; };\
    socket.onclose = () => { state.textContent = 'closed'; };</script>";

/// Serves the page, or greets the user on a WebSocket (RFC 6455, section 4.2.2) and keeps it open.
async fn serve_page_or_socket(mut wire: Wire) {
    let Some(head) = wire.try_head().await else {
        return;
    };
    let response = match head.values("sec-websocket-key").pop() {
        Some(key) => {
            let key = format!("{key}258EAFA5-E914-47DA-95CA-C5AB0DC85B11");
            let accept = BASE64_STANDARD.encode(digest(&SHA1_FOR_LEGACY_USE_ONLY, key.as_bytes()));
            let upgrade = "HTTP/1.1 101 Switching\r\nConnection: Upgrade\r\nUpgrade: websocket";
            let email = head.values("remote-email").concat();
            let head = format!("{upgrade}\r\nSec-WebSocket-Accept: {accept}\r\n\r\n");
            [
                head.as_bytes(),
                &[0x81, email.len() as u8],
                email.as_bytes(),
            ]
            .concat()
        }
        None => {
            let head = "HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Type: text/html";
            format!("{head}\r\nContent-Length: {}\r\n\r\n{PAGE}", PAGE.len()).into_bytes()
        }
    };
    wire.write(response).await;
    wire.rest().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "is slow and needs Chromium (tests/all)"]
async fn websocket_in_chromium_closes_after_sign_out() {
    let ada = "ada@example.com";
    let service = ManualService::start().await;
    let (setup, node, url) = start(place(), "app.localhost", &service.url, SIGNED_IN);
    tokio::spawn(async move {
        loop {
            tokio::spawn(serve_page_or_socket(service.accept().await));
        }
    });
    let added = setup.run_with(
        &["user", "add", ada, "--password-stdin"],
        PASSWORD.as_bytes(),
    );
    assert_eq!(added.status, 0, "{}", added.err);
    let chromium = Chromium::start().await;
    let browser = chromium.browser_with_example_hosts(&node.url).await;
    browser.open_url(&url).await;
    browser.fill("#signin-email", ada).await;
    browser.fill("#signin-password", PASSWORD).await;
    browser.press(SUBMIT).await;
    if browser.count("a[href*='app.localhost']").await > 0 {
        // declines the offer of a passkey
        browser.press("a[href*='app.localhost']").await;
    }
    eventually("the socket greets", async || {
        browser.text("#state").await == ada
    })
    .await;
    setup.done(&["session", "revoke", "--user", ada]);
    let is_closed = async {
        while browser.text("#state").await != "closed" {
            tokio::time::sleep(Duration::from_millis(250)).await;
        }
    };
    let closed = tokio::time::timeout(crate::harness::program::PATIENCE, is_closed).await;
    closed.expect("wait for the next check");
    browser.close().await;
}
