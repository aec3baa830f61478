//! Instances: the choice among several upstreams, their health, retries, deploys, and what operators see.

use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use futures_util::FutureExt as _;
use parking_lot::Mutex;
use serde_json::Value;
use sojourn_base::logging::captured_log::capture_thread_log;
use sojourn_control::protocol::{UpstreamReport, UpstreamState};
use sojourn_control::{AppRequest, ControlResponse};
use sojourn_store::jobs::Job;
use tokio::io::{AsyncWriteExt as _, BufReader};
use tokio::net::{TcpListener, TcpStream};
use tokio::task::JoinHandle;

use super::*;
use crate::fixtures::http_wire::{Head, ManualService, Wire};
use crate::harness::{TestCluster, eventually, free_address};

/// A service that responds with its URL and the request's body, and closes each connection.
pub struct Service {
    pub url: String,
    pub is_ready: AtomicBool,
    /// Whether it leaves requests open, and closes probes without a response.
    is_hung: AtomicBool,
    pub probes: Mutex<Vec<Head>>,
    heads: Mutex<Vec<Head>>,
    listener: Mutex<Option<JoinHandle<()>>>,
}

impl Service {
    pub async fn start() -> Arc<Self> {
        Self::at(free_address()).await
    }

    async fn at(address: SocketAddr) -> Arc<Self> {
        let listener = TcpListener::bind(address).await.expect("bind the port");
        let service = Arc::new(Self {
            url: format!("http://{address}"),
            is_ready: AtomicBool::new(true),
            is_hung: AtomicBool::new(false),
            probes: Mutex::default(),
            heads: Mutex::default(),
            listener: Mutex::default(),
        });
        let shared = service.clone();
        *service.listener.lock() = Some(tokio::spawn(async move {
            while let Ok((stream, _)) = listener.accept().await {
                tokio::spawn(shared.clone().respond(Wire(BufReader::new(stream))));
            }
        }));
        service
    }

    async fn respond(self: Arc<Self>, mut wire: Wire) -> Option<()> {
        let head = wire.try_head().await?;
        let body = wire.body(&head).await?;
        let received = if head.is_probe() {
            &self.probes
        } else {
            &self.heads
        };
        received.lock().push(head.clone());
        if self.is_hung.load(Ordering::SeqCst) {
            if !head.is_probe() {
                wire.rest().await;
            }
            return None;
        }
        let response = match head.subject().split('?').next()? {
            "/close" => String::new(),
            "/break" => "HTTP/1.1 2".to_owned(),
            "/ready" if !self.is_ready.load(Ordering::SeqCst) => {
                "HTTP/1.1 503 Starting\r\n\r\n".to_owned()
            }
            "/busy" | "/busy/" => "HTTP/1.1 503 Busy\r\n\r\n".to_owned(),
            _ => format!("HTTP/1.1 200 OK\r\n\r\n{}{body}", self.url),
        };
        wire.0.write_all(response.as_bytes()).await.ok()
    }

    async fn stop(&self) {
        let listener = self.listener.lock().take();
        listener.expect("find the listener").abort();
        let address = self.url.trim_start_matches("http://");
        eventually("the port closes", async || {
            TcpStream::connect(address).await.is_err()
        })
        .await;
    }

    pub fn take(&self) -> Vec<Head> {
        std::mem::take(&mut *self.heads.lock())
    }
}

pub async fn deploy(node: &TestNode, upstreams: &[&str], flags: &[&str]) -> String {
    let mut args = vec!["app", "set", "wiki"];
    for &upstream in upstreams {
        args.extend(["--upstream", upstream]);
    }
    args.extend(flags);
    node.done(&args).await
}

/// A wiki with two instances. The first one is Ada's.
async fn pair() -> (TestNode, TestBrowser, [Arc<Service>; 2]) {
    let mut services = [Service::start().await, Service::start().await];
    let (node, ada) = site(&services[0].url).await;
    deploy(&node, &[&services[0].url, &services[1].url], &["--wait"]).await;
    if text(get(&ada, "/")).await != services[0].url {
        services.reverse();
    }
    services[0].take();
    (node, ada, services)
}

pub async fn text(request: RequestBuilder) -> String {
    send(request).await.text().await.expect("read the body")
}

fn order(browser: &TestBrowser) -> RequestBuilder {
    let request = browser.request(Method::POST, "/");
    request.header("host", WIKI).body(" order")
}

async fn json(node: &TestNode, args: &[&str]) -> Value {
    let output = node.run_with(&[args, &["--json"]].concat(), "").await;
    serde_json::from_str(&output.out).expect("parse the output")
}

async fn report(node: &TestNode) -> UpstreamReport {
    let request = AppRequest::Upstreams {
        name: "wiki".to_owned(),
        applied_min: 0,
    };
    let Ok(ControlResponse::Upstreams(report)) = node.ask(request).await else {
        panic!("the node does not report its upstreams");
    };
    report
}

async fn await_state(node: &TestNode, upstream: &str, state: UpstreamState) {
    eventually(&format!("{upstream} is {state:?}"), async || {
        node.run_job(Job::UpstreamProbes).await;
        let states = report(node).await.states;
        states
            .iter()
            .any(|it| it.upstream == upstream && it.state == state)
    })
    .await;
}

/// A request of Ada that waits, because its upstream accepts no connection.
async fn begin_waiting(node: &TestNode, ada: &TestBrowser) -> Wire {
    let mut client = begin(node, ada, "POST /", "Content-Length: 6\r\n").await;
    client.write(" order").await;
    // the node reads this request after the first
    assert_eq!(status(get(ada, "/admin")).await, 403);
    client
}

#[tokio::test]
async fn unsent_request_goes_to_another_instance() {
    let (node, ada, [hers, other]) = pair().await;
    for _ in 0..5 {
        assert_eq!(text(get(&ada, "/")).await, hers.url);
    }
    hers.stop().await;
    assert_eq!(text(order(&ada)).await, format!("{} order", other.url));
    assert_eq!(other.take().len(), 1);

    await_state(&node, &hers.url, UpstreamState::Down).await;
    let found = json(&node, &["status"]).await;
    assert!(found["notes"].to_string().contains("upstream_down"));
    assert!(!found["problems"].to_string().contains("upstream"));
    let shown = node.done(&["app", "show", "wiki"]).await;
    let metrics = text(TestBrowser::at(&node.metrics_url()).request(Method::GET, "")).await;
    for (url, state, value) in [(&hers.url, "down", 0), (&other.url, "up", 1)] {
        assert!(shown.contains(&format!("{url} is {state} on")), "{shown}");
        assert!(metrics.contains(&format!("upstream=\"{url}\"}} {value}\n")));
    }
}

#[tokio::test]
async fn only_safe_requests_are_repeated_and_once() {
    let (node, ada, [hers, other]) = pair().await;
    for (request, more, expected, repeats) in [
        ("GET /close", "", "502", 1),
        ("HEAD /close", "", "502", 1),
        ("OPTIONS /close", "", "502", 1),
        ("POST /close", "", "502", 0),
        ("PUT /close", "", "502", 0),
        ("DELETE /close", "", "502", 0),
        ("GET /close?%5Fmethod=delete", "", "502", 0),
        ("GET /close", "X-HTTP-Method-Override: POST\r\n", "502", 0),
        // the body is the line break that `begin` adds
        ("GET /close", "Content-Length: 2\r\n\r\n", "502", 0),
        ("GET /break", "", "502", 0),
        ("GET /busy", "", "503", 0),
    ] {
        let head = begin(&node, &ada, request, more).await.head().await;
        let outcome = (head.subject(), hers.take().len() + other.take().len());
        assert_eq!(outcome, (expected, 1 + repeats), "{request} {more}");
    }
}

#[tokio::test]
async fn get_survives_a_closing_connection() {
    let service = ManualService::start().await;
    let (node, ada) = site(&service.url).await;
    let mut client = begin(&node, &ada, "GET /page?a=b", "").await;
    let (closing, first) = service.request().await;
    drop(closing);
    let (mut upstream, second) = service.request().await;
    assert_eq!(first.0, second.0);
    upstream.write("HTTP/1.1 204 No Content\r\n\r\n").await;
    assert_eq!(client.head().await.subject(), "204");
}

#[tokio::test]
async fn request_waits_for_a_restart() {
    let address = free_address();
    let (node, ada) = site(&format!("http://{address}")).await;
    let mut client = begin_waiting(&node, &ada).await;
    let service = Service::at(address).await;
    let head = client.head().await;
    assert_eq!(
        client.body(&head).await,
        Some(format!("{} order", service.url))
    );
    assert_eq!(service.take().len(), 1);
}

#[tokio::test]
async fn waiting_request_needs_access_to_new_upstream() {
    let (node, ada) = site(&format!("http://{}", free_address())).await;
    node.release("apps.wiki").await;
    let mut client = begin_waiting(&node, &ada).await;
    let private = Service::start().await;
    deploy(&node, &[&private.url], &["--allow", "admins"]).await;
    // on a slow machine, it has given up before the change
    assert!(["403", "502"].contains(&client.head().await.subject()));
    assert!(private.take().is_empty());
}

#[tokio::test]
async fn unhealthy_instances_are_the_last_resort() {
    let (node, ada, [hers, other]) = pair().await;
    hers.is_ready.store(false, Ordering::SeqCst);
    deploy(&node, &[], &["--health", "/ready"]).await;
    await_state(&node, &hers.url, UpstreamState::Down).await;
    assert_eq!(text(get(&ada, "/")).await, other.url);
    assert!(report(&node).await.missing[0].contains(&hers.url));
    let probe = hers.probes.lock().remove(0);
    assert_eq!(probe.values("x-forwarded-host"), [WIKI]);
    assert_eq!(probe.values("x-forwarded-proto"), ["http"]);
    assert_eq!(probe.values("host"), [WIKI]);
    assert!(probe.values("remote-user").is_empty());

    other.is_ready.store(false, Ordering::SeqCst);
    await_state(&node, &other.url, UpstreamState::Down).await;
    assert_eq!(text(get(&ada, "/")).await, hers.url);
    let problems = json(&node, &["status"]).await["problems"].to_string();
    assert!(problems.contains("is unhealthy"), "{problems}");

    other.is_ready.store(true, Ordering::SeqCst);
    await_state(&node, &other.url, UpstreamState::Up).await;
    assert_eq!(text(get(&ada, "/")).await, other.url);
}

#[tokio::test]
async fn no_retry_or_probe_leaves_the_networks() {
    let outside = TcpListener::bind("127.0.0.2:0").await.expect("bind a port");
    let url = format!("http://{}", outside.local_addr().expect("read the port"));
    let inside = Service::start().await;
    let (node, ada) = site(&inside.url).await;
    deploy(&node, &[&inside.url, &url], &["--health", "/ready"]).await;
    inside.stop().await;
    await_state(&node, &inside.url, UpstreamState::Down).await;
    skip_timers(30).await;
    assert_eq!(status(get(&ada, "/")).await, 502);
    assert!(outside.accept().now_or_never().is_none());
}

#[tokio::test]
async fn removed_upstream_finishes_requests_and_closes_streams() {
    let old = ManualService::start().await;
    let (node, ada) = site(&old.url).await;
    let mut client = begin(&node, &ada, "POST /export", "").await;
    let (mut export, _) = old.request().await;
    let mut reader = begin(&node, &ada, "GET /events", "").await;
    let (mut events, _) = old.request().await;
    events
        .write("HTTP/1.1 200 OK\r\nContent-Type: text/event-stream\r\n\r\n")
        .await;
    reader.head().await;

    let new = Service::start().await;
    deploy(&node, &[&new.url], &[]).await;
    assert_eq!(text(get(&ada, "/")).await, new.url);
    let shown = json(&node, &["app", "show", "wiki"]).await;
    assert!(
        shown["upstreams"].to_string().contains("2 still open"),
        "{shown}"
    );
    skip_timers(30).await;
    events.rest().await;
    let missing = report(&node).await.missing.concat();
    assert!(missing.contains(&format!("{} is draining", old.url)));
    export.write("HTTP/1.1 204 No Content\r\n\r\n").await;
    assert_eq!(client.head().await.subject(), "204");
    assert!(
        deploy(&node, &[&new.url], &["--wait"])
            .await
            .contains("may stop")
    );
}

#[tokio::test]
async fn wait_fails_if_upstreams_change_again() {
    let old = ManualService::start().await;
    let (node, ada) = site(&old.url).await;
    let _client = begin(&node, &ada, "POST /export", "").await;
    let _export = old.request().await;
    let new = Service::start().await;
    let args = ["app", "set", "wiki", "--upstream", &new.url, "--wait"];
    let old_list = [old.url.as_str()];
    let roll_back = async {
        await_state(&node, &old.url, UpstreamState::Draining).await;
        tokio::select! {
            _ = deploy(&node, &old_list, &["--wait"]) => {}
            _ = old.request() => panic!("only probes arrive"),
        }
    };
    let (refusal, ()) = tokio::join!(node.refused(&args), roll_back);
    assert!(refusal.contains("changed again"), "{refusal}");
}

#[tokio::test(flavor = "multi_thread")]
async fn deploys_fail_no_request_on_another_node() {
    let cluster = TestCluster::with(2, &SETTINGS).await;
    let node = &cluster.nodes[0];
    let services = [Service::start().await, Service::start().await];
    node.done(&["app", "add", "wiki", "--url", "http://wiki.example.com"])
        .await;
    deploy(node, &[&services[0].url], &["--wait"]).await;
    let ada = cluster.nodes[1].approved(ADA).await;
    let load = async {
        loop {
            let answer = text(order(&ada)).await;
            assert!(answer.ends_with(" order"), "{answer}");
        }
    };
    let deploys = async {
        for round in 0..4 {
            let old = &services[round % 2];
            let new = &services[1 - round % 2];
            deploy(node, &[&new.url], &["--wait"]).await;
            old.take();
            assert_eq!(text(get(&ada, "/")).await, new.url);
            assert!(old.take().is_empty());
        }
    };
    tokio::select! {
        () = load => {}
        () = deploys => {}
    }
}

#[tokio::test]
async fn log_follows_each_unreachable_upstream() {
    let (log, _capture) = capture_thread_log();
    let addresses = [free_address(), free_address()];
    let [first, second] = addresses.map(|it| format!("http://{it}"));
    let (node, _) = site(&first).await;
    let shop = "http://shop.example.com";
    node.done(&["app", "add", "shop", "--url", shop, "--upstream", &second])
        .await;
    node.run_job(Job::Status).await;
    let _service = Service::at(addresses[0]).await;
    await_state(&node, &first, UpstreamState::Up).await;
    node.run_job(Job::Status).await;
    let lines = log.lines();
    assert!(lines.contains(&format!("{second} of the app shop is unreachable")));
    assert!(lines.contains(&format!("is over: the upstream {first}")));
    assert!(!lines.contains(&format!("is over: the upstream {second}")));
}

#[tokio::test]
async fn request_log_is_optional_and_omits_queries() {
    let (log, _capture) = capture_thread_log();
    let service = Service::start().await;
    let (_silent, ada) = site(&service.url).await;
    send(get(&ada, "/")).await;
    let (node, ada) = site_with(&service.url, &[("proxy.log_requests", "true")]).await;
    send(get(&ada, "/page?token=secret")).await;
    send(get(&ada, "/admin")).await;
    let user = format!("user={} address=127.0.0.1", node.account(ADA).await["id"]);
    let all = log.lines();
    let lines = Vec::from_iter(all.lines().filter(|it| it.contains("handled a request")));
    assert_eq!(lines.len(), 2, "{all}");
    let url = &service.url;
    let passed =
        format!(r#"app="wiki" upstream="{url}" {user} method="GET" path="/page" status=200"#);
    let refused = format!(r#"app="wiki" {user} method="GET" path="/admin" status=403"#);
    assert!(
        lines[0].contains(&passed) && lines[1].contains(&refused),
        "{lines:?}"
    );
    assert!(!all.contains("token=secret"));
}

#[tokio::test]
async fn wait_names_other_apps_of_a_removed_upstream() {
    let old = Service::start().await;
    let new = Service::start().await;
    let (node, _) = site(&old.url).await;
    let url = "http://docs.example.com";
    let add = ["app", "add", "docs", "--url", url, "--upstream", &old.url];
    node.done(&[&add[..], &["--accept-gains"]].concat()).await;
    let said = deploy(&node, &[&new.url], &["--wait"]).await;
    assert!(said.contains("the app docs still uses"), "{said}");
    assert!(!said.contains("may stop"), "{said}");
}

#[tokio::test]
async fn only_safe_requests_leave_a_hung_instance() {
    let (node, ada, [hers, other]) = pair().await;
    hers.is_hung.store(true, Ordering::SeqCst);
    let mut reader = begin(&node, &ada, "GET /page", "").await;
    let _writer = begin(&node, &ada, "POST /order", "").await;
    eventually("both arrive", async || hers.heads.lock().len() == 2).await;
    await_state(&node, &hers.url, UpstreamState::Down).await;
    assert_eq!(text(get(&ada, "/")).await, other.url);
    skip_timers(30).await;
    assert_eq!(reader.head().await.subject(), "200");
    let received = other.take();
    assert_eq!(
        Vec::from_iter(received.iter().map(Head::subject)),
        ["/", "/page"]
    );
}

#[tokio::test]
async fn json_stream_gets_time_and_then_drains() {
    let old = ManualService::start().await;
    let (node, ada) = site(&old.url).await;
    let mut reader = begin(&node, &ada, "GET /feed", "").await;
    let (mut feed, _) = old.request().await;
    feed.write("HTTP/1.1 200 OK\r\nContent-Type: application/x-ndjson\r\n\r\n")
        .await;
    reader.head().await;
    let new = Service::start().await;
    deploy(&node, &[&new.url], &[]).await;
    for _ in 0..2 {
        skip_timers(45).await;
        feed.write("{}\n").await;
        reader.expect("3\r\n{}\n\r\n").await;
    }
    skip_timers(31).await;
    // without the last chunk, so the client cannot take it for complete
    assert_eq!(reader.rest().await, "");
    deploy(&node, &[&new.url], &["--wait"]).await;
}

#[tokio::test]
async fn only_reachable_instance_needs_no_response() {
    let (node, _, [slow, other]) = pair().await;
    slow.is_hung.store(true, Ordering::SeqCst);
    await_state(&node, &slow.url, UpstreamState::Down).await;
    other.stop().await;
    await_state(&node, &slow.url, UpstreamState::Up).await;
}
