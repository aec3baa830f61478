//! Rolling: all nodes of a cluster restart in turn behind nginx without sticky sessions, and
//! clients notice nothing.
//!
//! nginx runs with `cluster/nginx.conf`, in which the test changes only addresses and paths.

use std::net::TcpStream;
use std::os::unix::fs::PermissionsExt;
use std::process::{Command, Stdio};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use reqwest::{Method, StatusCode};
use serde_json::json;
use tempfile::TempDir;
use tokio::task::JoinSet;

use crate::fixtures::chromium::{Chromium, JavaScript};
use crate::fixtures::processes::{free_address, place};
use crate::harness::program::{NodeProcess, NodeSetup, PATIENCE};
use crate::harness::{PASSWORD, TestBrowser};
use crate::kit::cluster::{together, votes};
use crate::kit::process::Process;
use crate::kit::wait::until;

/// Number of signed-in clients.
const CLIENTS: usize = 8;
/// Number of restarts of each node unless `TEST_ROUNDS` is set. `TEST_ROUNDS=20` finds rare
/// failures.
const ROUNDS: usize = 2;
/// Pause of each client between two requests. Two cores can serve this load in a debug build.
const PAUSE: Duration = Duration::from_millis(10);

/// An nginx that balances load over three nodes.
pub struct Nginx {
    /// On SIGTERM, it also ends its workers.
    _master: Process,
    pub url: String,
    _dir: TempDir,
}

impl Nginx {
    /// Starts nginx at `listen`, in front of the nodes with these addresses.
    pub fn start(nodes: &[String], listen: &str) -> Option<Self> {
        let dir = tempfile::tempdir().expect("create a directory");
        // if nginx runs as root, its workers run as another user
        std::fs::set_permissions(dir.path(), PermissionsExt::from_mode(0o755))
            .expect("set the mode");
        let mut config = include_str!("../../../cluster/nginx.conf").to_owned();
        let temp_path = dir.path().join("nginx").display().to_string();
        let shipped = [
            "127.0.0.1:3000",
            "127.0.0.1:3010",
            "127.0.0.1:3020",
            "127.0.0.1:8080",
            "/tmp/sojourn-nginx",
        ];
        let replacements = [&nodes[0], &nodes[1], &nodes[2], listen, &temp_path];
        for (shipped, replacement) in shipped.into_iter().zip(replacements) {
            assert!(
                config.contains(shipped),
                "cluster/nginx.conf does not contain {shipped}"
            );
            config = config.replace(shipped, replacement);
        }
        // nodes that restart refuse connections, and thousands of lines would hide a failure
        let logged = "error_log stderr warn;";
        assert!(config.contains(logged), "cluster/nginx.conf logs elsewhere");
        config = config.replace(logged, "error_log stderr crit;");
        let file = dir.path().join("nginx.conf");
        std::fs::write(&file, config).expect("write the file");
        let file = file.to_str().expect("get the path as UTF-8");
        let mut command = Command::new("nginx");
        command.args([
            "-p",
            dir.path().to_str().expect("get the path as UTF-8"),
            "-c",
            file,
            "-e",
            "stderr",
        ]);
        let master = command
            .stdin(Stdio::null())
            .stdout(Stdio::null())
            .spawn()
            .map(Process::terminated_on_drop);
        let master = master.unwrap_or_else(|e| {
            panic!("nginx: {e}\nhint: apt-get install nginx-light, as tests/all does")
        });
        until("nginx listens", || TcpStream::connect(listen).is_ok());
        Some(Self {
            _master: master,
            url: format!("http://{listen}"),
            _dir: dir,
        })
    }
}

/// What the clients observed.
#[derive(Default)]
pub struct ClientImpact {
    pub checks: u64,
    pub writes: u64,
    pub failures: Vec<String>,
    slowest_check: Duration,
    write_latencies: Vec<Duration>,
}

impl ClientImpact {
    pub fn merge(mut self, other: Self) -> Self {
        self.checks += other.checks;
        self.writes += other.writes;
        self.failures.extend(other.failures);
        self.write_latencies.extend(other.write_latencies);
        self.slowest_check = self.slowest_check.max(other.slowest_check);
        self
    }
}

/// Reads and writes until `is_over`.
pub async fn use_cluster(
    mut visitor: TestBrowser,
    started: Instant,
    is_over: Arc<AtomicBool>,
) -> ClientImpact {
    let mut impact = ClientImpact::default();
    while !is_over.load(Ordering::Relaxed) {
        let sent = Instant::now();
        match visitor.request(Method::GET, "/profile").send().await {
            Ok(response) if response.status() == StatusCode::OK => visitor.keep(response.headers()),
            other => impact.failures.push(format!(
                "check after {:?}: {}",
                started.elapsed(),
                describe(other).await
            )),
        }
        impact.checks += 1;
        impact.slowest_check = impact.slowest_check.max(sent.elapsed());
        tokio::time::sleep(PAUSE).await;
        impact.writes += 1;
        let sent = Instant::now();
        let write = visitor
            .request(Method::PATCH, "/api/v1/session")
            .json(&json!({"writes": impact.writes}));
        match write.send().await {
            Ok(response) if response.status() == StatusCode::OK => {
                visitor.keep(response.headers());
                impact.write_latencies.push(sent.elapsed());
                let read = visitor
                    .session()
                    .await
                    .map(|session| session["data"]["client"]["writes"].clone());
                if read != Some(json!(impact.writes)) {
                    impact
                        .failures
                        .push(format!("wrote {}, but read {read:?}", impact.writes));
                }
            }
            other => impact.failures.push(format!(
                "write after {:?}: {}",
                started.elapsed(),
                describe(other).await
            )),
        }
        tokio::time::sleep(PAUSE).await;
    }
    impact
}

async fn describe(response: reqwest::Result<reqwest::Response>) -> String {
    match response {
        Ok(response) => format!(
            "{} {}",
            response.status(),
            response.text().await.unwrap_or_default()
        ),
        Err(e) => format!("{e:?}"),
    }
}

/// Starts a cluster of three nodes. Their HTTP addresses stay the same, and their public URL is
/// that of nginx.
pub fn three_behind(listen: &str) -> ([NodeSetup; 3], Vec<NodeProcess>, [String; 3]) {
    let addresses = [free_address(), free_address(), free_address()];
    let at = |address: &String| {
        place()
            .with("SOJOURN_WEB_LISTEN", address)
            .with("SOJOURN_PUBLIC_URL", &format!("http://{listen}"))
    };
    let setups = [at(&addresses[0]), at(&addresses[1]), at(&addresses[2])];
    let nodes = together(&setups);
    (setups, nodes, addresses)
}

/// Signs in with a browser and clicks until `is_over`. Returns the number of clicks.
async fn browse(chromium: &Chromium, url: &str, is_over: &AtomicBool) -> usize {
    let browser = chromium.browser_at(url, JavaScript::Off).await;
    browser.open("/login").await;
    browser.fill("#signin-email", "person0@example.com").await;
    browser.fill("#signin-password", PASSWORD).await;
    browser.press("main form button[type=submit]").await;
    let mut clicks = 0;
    while !is_over.load(Ordering::Relaxed) {
        browser.open("/").await;
        browser.press("#pour").await;
        clicks += 1;
        assert_eq!(browser.text("#beers").await, clicks.to_string());
        browser.open("/home").await;
        assert_eq!(browser.path().await, "/home", "the browser was signed out");
    }
    browser.close().await;
    clicks
}

/// Restarts each node after the previous one votes again.
pub fn restart_each(setups: &[NodeSetup; 3], programs: &mut Vec<NodeProcess>) {
    for (at, setup) in setups.iter().enumerate() {
        let stopped = Instant::now();
        assert_eq!(programs.remove(at).stop(), Some(0));
        let stop_time = stopped.elapsed();
        programs.insert(at, setup.start());
        until("the node is ready", || {
            setup.run(&["healthcheck"]).status == 0
        });
        until("the node votes", || votes(setup, 3));
        println!(
            "node {at}: stopped in {stop_time:?}, votes again after {:?}",
            stopped.elapsed()
        );
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
#[ignore = "needs nginx and Chromium (.ci/run)"]
async fn sessions_survive_rolling_restart_behind_nginx() {
    let listen = free_address();
    let (setups, mut programs, addresses) = three_behind(&listen);
    let nginx = Nginx::start(&addresses, &listen).expect("start nginx");
    let started = Instant::now();
    let is_over = Arc::new(AtomicBool::new(false));
    let mut clients = JoinSet::new();
    for number in 0..CLIENTS {
        let mut visitor = TestBrowser::at(&nginx.url);
        let email = format!("person{number}@example.com");
        visitor.sign_up(&email).await;
        assert_eq!(
            visitor.sign_in(&email, PASSWORD).await.status(),
            StatusCode::OK
        );
        clients.spawn(use_cluster(visitor, started, is_over.clone()));
    }
    let all_restarted = is_over.clone();
    let rounds = std::env::var("TEST_ROUNDS")
        .ok()
        .and_then(|n| n.parse().ok())
        .unwrap_or(ROUNDS);
    let restarting = tokio::task::spawn_blocking(move || {
        (0..rounds).for_each(|_| restart_each(&setups, &mut programs));
        all_restarted.store(true, Ordering::Relaxed);
        // returned, so that the nodes run until the clients have stopped
        (setups, programs)
    });
    let chromium = Chromium::start().await;
    let clicks = browse(&chromium, &nginx.url, &is_over).await;
    println!("{clicks} browser clicks");
    drop(chromium);
    let _running = restarting.await.expect("restart the nodes");
    let mut impact = clients
        .join_all()
        .await
        .into_iter()
        .fold(ClientImpact::default(), ClientImpact::merge);
    impact.write_latencies.sort();
    let latency = |permille: usize| {
        impact.write_latencies[(impact.write_latencies.len() - 1) * permille / 1000]
    };
    println!(
        "{} checks, slowest {:?}; {} writes, p50 {:?} p99 {:?} p99.9 {:?} slowest {:?}",
        impact.checks,
        impact.slowest_check,
        impact.writes,
        latency(500),
        latency(990),
        latency(999),
        latency(1000)
    );
    assert!(
        started.elapsed() < PATIENCE * 3 && impact.checks > 200,
        "{} checks",
        impact.checks
    );
    let failures = &impact.failures;
    let requests = impact.checks + impact.writes;
    assert!(
        failures.is_empty(),
        "{} of {requests} requests failed:\n{}",
        failures.len(),
        failures.join("\n")
    );
}
