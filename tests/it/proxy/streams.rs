//! Streams: WebSockets and long responses stay open only as long as their access.

use super::*;
use crate::fixtures::http_wire::{EchoService, ManualService, Wire};

const UPGRADE: &str = "Connection: keep-alive, Upgrade\r\nUpgrade: WebSocket\r\n";
const SWITCH: &str = "HTTP/1.1 101 Switching\r\nConnection: upgrade\r\nUpgrade: websocket\r\n\r\n";

/// The two ends of a WebSocket.
pub(super) struct Socket {
    client: Wire,
    upstream: Wire,
}

impl Socket {
    pub async fn open(
        node: &TestNode,
        browser: &TestBrowser,
        service: &ManualService,
        path: &str,
    ) -> Self {
        let mut client = begin(node, browser, &format!("GET {path}"), UPGRADE).await;
        let (mut upstream, head) = service.request().await;
        assert_eq!(head.values("upgrade"), ["websocket"]);
        upstream.write(format!("{SWITCH}hello")).await;
        let head = client.head().await;
        assert_eq!(head.subject(), "101");
        assert_eq!(head.values("connection"), ["Upgrade"]);
        client.expect("hello").await;
        Self { client, upstream }
    }

    pub async fn expect_open(&mut self) {
        self.client.write("ping").await;
        self.upstream.expect("ping").await;
        self.upstream.write("pong").await;
        self.client.expect("pong").await;
    }

    async fn expect_closed(&mut self) {
        assert_eq!(self.client.rest().await, "");
        assert_eq!(self.upstream.rest().await, "");
    }
}

#[tokio::test]
async fn stream_of_machine_outlives_token_but_not_access() {
    let service = ManualService::start().await;
    let (node, _) = site(&service.url).await;
    node.release("apps.wiki").await;
    let billing = crate::machines::Machine::add(&node, "billing").await;
    let allow = ["settings", "allow", WIKI, "--groups", "staff", "--clients"];
    node.done(&[&allow[..], &["billing"]].concat()).await;
    let token = format!(
        "Authorization: Bearer {}\r\n",
        billing.token(&node, WIKI).await
    );
    let mut reader = begin(&node, &node.visitor(), "GET /events", &token).await;
    let (mut events, received) = service.request().await;
    assert_eq!(received.values("remote-user"), ["client:billing"]);
    assert!(received.values("authorization").is_empty());
    events.write("HTTP/1.1 200 OK\r\n\r\n").await;
    let head = reader.head().await;

    node.pass(400);
    skip_timers(30).await;
    let mut late = begin(&node, &node.visitor(), "GET /", &token).await;
    assert_eq!(late.head().await.subject(), "401");
    events.write("event").await;
    reader.expect("5\r\nevent\r\n").await;

    node.done(&[&allow[..], &[""]].concat()).await;
    skip_timers(30).await;
    assert_eq!(reader.body(&head).await, None);
}

#[tokio::test]
async fn sign_out_closes_what_the_user_has_open() {
    let service = ManualService::start().await;
    let (node, mut ada) = site(&service.url).await;
    let mut private = Socket::open(&node, &ada, &service, "/live").await;
    // anyone may enter here, but the service believes that this is Ada
    let mut public = Socket::open(&node, &ada, &service, "/open").await;
    let mut anonymous = Socket::open(&node, &node.visitor(), &service, "/open").await;
    let mut waiting = begin(&node, &ada, "GET /poll", "").await;
    let _unanswered = service.request().await;
    let mut reader = begin(&node, &ada, "GET /events", "").await;
    let (mut events, _) = service.request().await;
    events.write("HTTP/1.1 200 OK\r\n\r\n").await;
    let head = reader.head().await;

    skip_timers(30).await;
    private.expect_open().await;
    public.expect_open().await;
    events.write("event").await;
    reader.expect("5\r\nevent\r\n").await;

    ada.form("/logout", &[]).await;
    skip_timers(30).await;
    private.expect_closed().await;
    public.expect_closed().await;
    anonymous.expect_open().await;
    assert_eq!(reader.body(&head).await, None);
    assert_eq!(events.rest().await, "");
    assert_eq!(waiting.head().await.subject(), "403");
}

#[tokio::test]
async fn recheck_ignores_max_age_and_extends_no_session() {
    let service = ManualService::start().await;
    let (node, ada) = site(&service.url).await;
    let mut socket = Socket::open(&node, &ada, &service, "/pay").await;
    node.pass(40 * 60);
    for _ in 0..3 {
        skip_timers(30).await;
        socket.expect_open().await;
        // a write, behind which a renewal would be applied too
        node.done(&["user", "groups", ADA, "staff"]).await;
    }
    node.pass(40 * 60);
    skip_timers(30).await;
    socket.expect_closed().await;
}

#[tokio::test]
async fn lost_group_or_upstream_closes_a_websocket() {
    let service = ManualService::start().await;
    let (node, ada) = site(&service.url).await;
    let mut for_staff = Socket::open(&node, &ada, &service, "/live").await;
    let mut public = Socket::open(&node, &ada, &service, "/open").await;
    node.done(&["user", "groups", ADA, "staff", "brewers"])
        .await;
    skip_timers(30).await;
    public.expect_open().await;
    node.done(&["user", "groups", ADA, "brewers"]).await;
    skip_timers(30).await;
    for_staff.expect_closed().await;
    public.expect_closed().await;

    let mut anonymous = Socket::open(&node, &node.visitor(), &service, "/open").await;
    let other = EchoService::start().await;
    let setting = format!("apps.wiki.upstream={}", other.url);
    node.done(&["settings", "set", &setting]).await;
    assert_eq!(status(get(&ada, "/open")).await, 200);
    skip_timers(30).await;
    anonymous.expect_closed().await;
}

#[tokio::test]
async fn only_an_offered_websocket_becomes_a_tunnel() {
    let service = ManualService::start().await;
    let (node, ada) = site(&service.url).await;
    let to_h2c = SWITCH.replace("websocket", "h2c");
    let asks_for_h2c =
        "Connection: Upgrade, HTTP2-Settings\r\nUpgrade: h2c\r\nHTTP2-Settings: AA\r\n";
    for (more, response) in [(asks_for_h2c, &*to_h2c), (UPGRADE, &to_h2c), ("", SWITCH)] {
        let mut client = begin(&node, &ada, "GET /", more).await;
        let (mut upstream, head) = service.request().await;
        assert!(
            !head.0.contains("h2c") && !head.0.contains("http2"),
            "{head:?}"
        );
        upstream.write(response).await;
        assert_eq!(client.head().await.subject(), "502");
    }
    // after a declined handshake, the next request is checked
    let mut client = begin(&node, &ada, "GET /", UPGRADE).await;
    let (mut upstream, _) = service.request().await;
    upstream.write("HTTP/1.1 204 No Content\r\n\r\n").await;
    assert_eq!(client.head().await.subject(), "204");
    client
        .write(format!("GET /admin HTTP/1.1\r\nHost: {WIKI}\r\n\r\n"))
        .await;
    assert_eq!(client.head().await.subject(), "401");
}

#[tokio::test]
async fn stopping_node_closes_streams_before_other_responses() {
    let service = ManualService::start().await;
    let (mut node, ada) = site(&service.url).await;
    let mut socket = Socket::open(&node, &ada, &service, "/live").await;
    let mut reader = begin(&node, &ada, "GET /events", "").await;
    let (mut events, _) = service.request().await;
    events
        .write("HTTP/1.1 200 OK\r\nContent-Type: Text/Event-Stream; charset=utf-8\r\n\r\n")
        .await;
    let events_head = reader.head().await;
    let mut downloader = begin(&node, &ada, "GET /file", "").await;
    let (mut file, _) = service.request().await;
    file.write("HTTP/1.1 200 OK\r\n\r\n").await;
    let file_head = downloader.head().await;
    let address = node.url.replace("http://", "");
    let use_socket = async {
        let is_closed = async || tokio::net::TcpStream::connect(&address).await.is_err();
        crate::harness::eventually("the port closes", is_closed).await;
        socket.expect_closed().await;
        assert!(reader.body(&events_head).await.is_some());
        assert_eq!(events.rest().await, "");
        file.write("chunk").await;
        downloader.expect("5\r\nchunk\r\n").await;
        skip_timers(20).await;
        assert_eq!(downloader.body(&file_head).await, None);
    };
    tokio::join!(node.stop(), use_socket);
}
