//! Balancers: three nodes restart one by one behind each balancer of
//! `docs/operate/load-balancers.md`, and clients notice nothing. HAProxy and nginx also pass the
//! traffic of apps behind the built-in proxy.
//!
//! The balancers run with the settings of this page and of `compose.yaml`, in which the tests change
//! only addresses and TLS. `rolling` does the same with `nginx.conf`.

use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use reqwest::StatusCode;
use tokio::task::JoinSet;

use super::front::{RunningProxy, dir, replace_all};
use crate::fixtures::http_wire::{Head, ManualService, Wire};
use crate::fixtures::processes::free_address;
use crate::harness::program::PATIENCE;
use crate::harness::{PASSWORD, TestBrowser};
use crate::process::rolling::{ClientImpact, Nginx, restart_each, three_behind, use_cluster};

const GUIDE: &str = include_str!("../../../../docs/operate/load-balancers.md");
const COMPOSE: &str = include_str!("../../../../cluster/compose.yaml");
const CLIENTS: usize = 4;
const POLL_INTERVAL: Duration = Duration::from_millis(50);
/// Three health checks of a balancer. A node that stops waits only for those who have asked it
/// regularly.
const ACQUAINTANCE: Duration = Duration::from_secs(3);

/// The addresses of the nodes and of the balancer.
struct Addresses {
    nodes: [String; 3],
    listen: String,
}

impl Addresses {
    /// The example of the guide in this language, with the real addresses.
    fn adapt(&self, language: &str, changes: &[(&str, &str)]) -> String {
        let (_, rest) = GUIDE
            .split_once(&format!("```{language}\n"))
            .expect("find the example");
        let (example, _) = rest.split_once("```").expect("find its end");
        let nodes = ["10.0.0.7:3000", "10.0.0.8:3000", "10.0.0.9:3000"];
        let nodes: Vec<_> = nodes
            .into_iter()
            .zip(self.nodes.iter().map(String::as_str))
            .collect();
        let settings = replace_all(&replace_all(example, &nodes), changes);
        // a health check must never reach a machine that has the address of an example
        assert!(!settings.contains("10.0.0."), "{settings}");
        settings
    }
}

/// Restarts the nodes one by one behind a balancer, while clients read and write.
async fn check_restarts(start: impl FnOnce(&Addresses) -> RunningProxy) {
    let listen = free_address();
    let (setups, mut programs, nodes) = three_behind(&listen);
    let balancer = start(&Addresses { nodes, listen });
    wait_until_it_balances(&balancer).await;
    tokio::time::sleep(ACQUAINTANCE).await;
    let started = Instant::now();
    let is_over = Arc::new(AtomicBool::new(false));
    let mut clients = JoinSet::new();
    for number in 0..CLIENTS {
        let mut visitor = TestBrowser::at(&balancer.url);
        let email = format!("person{number}@example.com");
        visitor.sign_up(&email).await;
        let answer = visitor.sign_in(&email, PASSWORD).await;
        assert_eq!(answer.status(), StatusCode::OK);
        clients.spawn(use_cluster(visitor, started, is_over.clone()));
    }
    let restarting = tokio::task::spawn_blocking(move || {
        restart_each(&setups, &mut programs);
        // returned, so that the nodes run until the clients have stopped
        (setups, programs)
    });
    let _running = restarting.await.expect("restart the nodes");
    is_over.store(true, Ordering::Relaxed);
    let impacts = clients.join_all().await.into_iter();
    let impact = impacts.fold(ClientImpact::default(), ClientImpact::merge);
    let requests = impact.checks + impact.writes;
    println!("{requests} requests through {}", balancer.name);
    assert!(requests > 100);
    assert!(
        impact.failures.is_empty(),
        "{} of {requests} requests through {} failed:\n{}",
        impact.failures.len(),
        balancer.name,
        impact.failures.join("\n")
    );
}

/// Some balancers listen before they have read all settings.
async fn wait_until_it_balances(balancer: &RunningProxy) {
    // a node would take requests for /readyz as those of a balancer that asks more often
    let url = format!("{}/healthz", balancer.url);
    let deadline = Instant::now() + PATIENCE;
    while !reqwest::get(&url)
        .await
        .is_ok_and(|answer| answer.status() == StatusCode::OK)
    {
        assert!(
            Instant::now() < deadline,
            "{} reaches no node",
            balancer.name
        );
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs reverse proxies (.ci/run)"]
async fn haproxy_hides_restarts_of_nodes() {
    check_restarts(start_haproxy).await;
}

fn start_haproxy(addresses: &Addresses) -> RunningProxy {
    let bind = format!("bind {}", addresses.listen);
    let shipped = "bind :443 ssl crt /etc/haproxy/id.example.com.pem alpn h2,http/1.1";
    let changes = [
        (shipped, bind.as_str()),
        ("Proto https", "Proto http"),
        ("id.example.com", addresses.listen.as_str()),
    ];
    let settings = addresses.adapt("haproxy", &changes);
    let dir = dir();
    let file = write(dir.path(), "haproxy.cfg", &settings);
    let args = ["-db", "-f", &file];
    RunningProxy::run("haproxy", &args, (dir, addresses.listen.clone()))
}

#[tokio::test]
#[ignore = "needs reverse proxies (.ci/run)"]
async fn haproxy_passes_the_traffic_of_apps() {
    check_app_traffic(start_haproxy).await;
}

#[tokio::test]
#[ignore = "needs reverse proxies (.ci/run)"]
async fn nginx_passes_the_traffic_of_apps() {
    check_app_traffic(|addresses| Nginx::start(&addresses.nodes, &addresses.listen)).await;
}

/// Sends an app's requests through a balancer, with one mock in place of all nodes.
async fn check_app_traffic<T>(start: impl FnOnce(&Addresses) -> T) {
    let node = ManualService::start().await;
    let addresses = Addresses {
        nodes: std::array::from_fn(|_| node.url.replace("http://", "")),
        listen: free_address(),
    };
    let _balancer = start(&addresses);
    let listen = &addresses.listen;
    let exchanges = async {
        let (mut client, mut app, _) = pass_request(listen, &node, "GET", "").await;
        app.write("HTTP/1.1 503 Busy\r\nConnection: close\r\nContent-Length: 4\r\n\r\nonce")
            .await;
        assert_eq!(client.head().await.subject(), "503");
        client.expect("once").await;

        let upgrade = "Connection: Upgrade\r\nUpgrade: websocket\r\n";
        let offer = format!("{upgrade}Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n");
        let (_client, _app, head) = pass_request(listen, &node, "GET", &offer).await;
        assert_eq!(head.values("upgrade"), ["websocket"]);
        assert_eq!(head.values("connection").concat().to_lowercase(), "upgrade");

        let length = "Content-Length: 2000000\r\n";
        let (mut client, mut app, _) = pass_request(listen, &node, "POST", length).await;
        let upload = "a".repeat(2_000_000);
        tokio::join!(client.write(&upload), app.expect(&upload));
        let event = "5\r\nevent\r\n";
        app.write(format!(
            "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n{event}"
        ))
        .await;
        assert_eq!(client.head().await.subject(), "200");
        client.expect(event).await;
    };
    let finished = tokio::time::timeout(PATIENCE, exchanges).await;
    finished.expect("pass each message on, without a retry or buffering");
}

/// Returns the client's connection, the node's, and the head that the node has received.
async fn pass_request(
    listen: &str,
    node: &ManualService,
    method: &str,
    more: &str,
) -> (Wire, Wire, Head) {
    let mut client = Wire::connect(listen).await;
    let head = format!("{method} / HTTP/1.1\r\nHost: wiki.example.com\r\n{more}\r\n");
    client.write(head).await;
    loop {
        let (mut wire, head) = node.request().await;
        if head.subject() != "/readyz" {
            return (client, wire, head);
        }
        wire.write("HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n")
            .await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "is slow and needs reverse proxies (tests/all)"]
async fn caddy_hides_restarts_of_nodes() {
    check_restarts(|addresses| {
        let site = format!("http://{} {{\n\tbind 127.0.0.1", addresses.listen);
        let settings = addresses.adapt("caddyfile", &[("id.example.com {", &site)]);
        let settings = format!("{{\n\tadmin off\n}}\n{settings}");
        let dir = dir();
        let file = write(dir.path(), "Caddyfile", &settings);
        let args = ["run", "--adapter", "caddyfile", "--config", &file];
        RunningProxy::run("caddy", &args, (dir, addresses.listen.clone()))
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs Traefik (tests/all)"]
async fn traefik_hides_restarts_of_nodes() {
    check_restarts(|addresses| {
        let changes = [("id.example.com", "127.0.0.1"), ("      tls: {}\n", "")];
        let settings = addresses.adapt("yaml", &changes);
        let dir = dir();
        let file = write(dir.path(), "sojourn.yaml", &settings);
        let args = [
            format!("--entrypoints.websecure.address={}", addresses.listen),
            format!("--providers.file.filename={file}"),
            "--global.checknewversion=false".to_owned(),
            "--global.sendanonymoususage=false".to_owned(),
        ];
        let args = args.each_ref().map(String::as_str);
        RunningProxy::run("traefik", &args, (dir, addresses.listen.clone()))
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "is slow and needs reverse proxies (tests/all)"]
async fn nginx_of_compose_hides_restarts_of_nodes() {
    check_restarts(|addresses| {
        let (_, rest) = COMPOSE.split_once("content: |\n").expect("find nginx");
        let (settings, _) = rest.split_once("\nnetworks:").expect("find its end");
        let [one, two, three] = addresses.nodes.each_ref().map(String::as_str);
        let changes = [
            ("$$", "$"),
            ("one:3000", one),
            ("two:3000", two),
            ("three:3000", three),
            ("listen 8080", &format!("listen {}", addresses.listen)),
            // names of containers; nginx 1.27 and newer look them up again
            (" resolve;", ";"),
            ("resolver 127.0.0.11 valid=1s ipv6=off;", ""),
        ];
        let settings = replace_all(settings, &changes);
        // what the image of nginx has around it
        let settings = format!(
            "daemon off; pid nginx.pid; events {{}} http {{ access_log off; \
             client_body_temp_path temp; proxy_temp_path temp; fastcgi_temp_path temp; \
             uwsgi_temp_path temp; scgi_temp_path temp; {settings} }}"
        );
        let dir = dir();
        let file = write(dir.path(), "nginx.conf", &settings);
        let prefix = dir.path().display().to_string();
        let args = ["-p", &prefix, "-c", &file, "-e", "stderr"];
        RunningProxy::run("nginx", &args, (dir, addresses.listen.clone()))
    })
    .await;
}

/// Writes a file and returns its path.
fn write(dir: &Path, name: &str, content: &str) -> String {
    let path = dir.join(name);
    std::fs::write(&path, content).expect("write the settings");
    path.display().to_string()
}
