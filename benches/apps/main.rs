//! How many requests per second do whole apps answer with Sojourn, compared with Redis?
//!
//! The part `near` runs each app three times: on Redis with `appendfsync always`, on one node, and on a
//! follower of three nodes. They take turns, and share the cores with their servers and the load. Libraries
//! have their default settings, or those of their README. On Sojourn, the keys are in an app's namespace.
//! Every answer is checked. A commit is one entry of the Raft log, and the CPU time is that of all nodes
//! together.
//!
//! The part `apart` has three machines with a round trip of 1 ms, and a peer with two replicas. It also has
//! rows for the `bare` commands of a session store. `apart.rs` describes its rows and variables.
//!
//! The part `connector` compares apps behind `sojourn connect` with the same apps at a node's own port. Its
//! PHP app needs `php` with phpredis.
//!
//! `cargo bench --bench apps -- limiter "apart django"` runs only the rows with these words in their names.
//! The first run installs the libraries into `target/tmp`, with npm and pip. `ROUNDS=3` and
//! `ROUND_MILLIS=500` shorten a run.

mod apart;
mod app;
mod bare;
mod connector;
#[path = "../kit/mod.rs"]
mod kit;
mod peer;
mod store;
mod visitors;

use std::time::{Duration, Instant};

use app::{App, Framework};
use kit::figures::median;
use kit::node::ScratchDir;
use kit::table::{Table, TargetBound, print_target, print_title, thousands};
use store::Store;
use visitors::{Visitor, send_requests};

/// `ROUNDS=1` gives a quick result, but Node.js is then still optimising the app.
const ROUNDS: usize = 7;
const WARM_UP: Duration = Duration::from_millis(800);
/// A few workers send too few requests for Node.js to optimise the app in the first rounds.
const EXPRESS_WARM_UP: Duration = Duration::from_secs(2);
const ROUND_MILLIS: u64 = 1_000;

static WORKLOADS: [Workload; 7] = [
    Workload::new("express-read", Framework::Express, "read"),
    Workload::new("express-save", Framework::Express, "save"),
    Workload::new("express-limiter", Framework::Express, "limited"),
    Workload::new("express-socket.io", Framework::Express, "broadcast"),
    Workload::new("django-read", Framework::Django, "read"),
    Workload::new("django-save", Framework::Django, "save"),
    Workload::new("celery", Framework::Celery, "task"),
];

/// Requests to one route of an app.
#[derive(Clone, Copy)]
struct Workload {
    name: &'static str,
    framework: Framework,
    route: &'static str,
    /// How many requests are in flight; `None` for as many as keep the app busy.
    workers: Option<usize>,
}

impl Workload {
    const fn new(name: &'static str, framework: Framework, route: &'static str) -> Self {
        Self {
            name,
            framework,
            route,
            workers: None,
        }
    }

    /// The workloads of this part that the command line selects.
    fn select(part: &str, workloads: &[Self]) -> Vec<Self> {
        workloads
            .iter()
            .filter(|workload| kit::is_selected(&format!("{part} {}", workload.name)))
            .copied()
            .collect()
    }

    fn with_workers(&self, workers: usize) -> Self {
        Self {
            workers: Some(workers),
            ..*self
        }
    }

    fn is_about_sessions(&self) -> bool {
        matches!(self.route, "read" | "save")
    }

    /// The number of workers, as the end of a row's name.
    fn suffix(&self) -> String {
        self.workers
            .map_or_else(String::new, |workers| format!(" x{workers}"))
    }

    fn processes(&self) -> usize {
        self.framework.processes(self.workers)
    }

    fn can_share_app_with(&self, other: &Self) -> bool {
        self.framework == other.framework && self.processes() == other.processes()
    }

    fn warm_up(&self) -> Duration {
        if self.framework == Framework::Express && self.workers.is_some() {
            EXPRESS_WARM_UP
        } else {
            WARM_UP
        }
    }

    /// The share of its rate on Redis that the app must reach on one node.
    fn target(&self) -> f64 {
        match self.framework {
            Framework::Express | Framework::Django | Framework::Php => 0.85,
            Framework::Celery => 0.7,
        }
    }
}

/// How long each store is measured in a round.
fn round_duration() -> Duration {
    let millis = std::env::var("ROUND_MILLIS").map_or(ROUND_MILLIS, |text| {
        text.parse().expect("parse ROUND_MILLIS")
    });
    Duration::from_millis(millis)
}

struct Round {
    per_second: f64,
    p99_ms: f64,
    commits_per_request: Option<f64>,
    cpu_us_per_request: f64,
}

/// An app on one of the stores, with the visitors and results of its current workload.
struct Deployment<'a> {
    store: &'a Store,
    app: App,
    visitors: Vec<Visitor>,
    rounds: Vec<Round>,
}

impl<'a> Deployment<'a> {
    fn spawn(workload: &Workload, store: &'a Store, scratch: &ScratchDir) -> Self {
        let log = scratch.path(&format!("app on {}.log", store.name));
        Self {
            store,
            app: App::spawn(workload.framework, workload.processes(), &store.url(), &log),
            visitors: Vec::new(),
            rounds: Vec::new(),
        }
    }

    /// Replaces the visitors, and warms the app up with as many as keep it busy.
    async fn prepare(&mut self, workload: &Workload) {
        self.visitors.clear();
        self.rounds.clear();
        let address = self.app.wait_for_address();
        for number in 0..workload.framework.visitors() {
            let name = format!("visitor{number}");
            let visitor = Visitor::start(address, workload.route, name).await;
            self.visitors.push(visitor);
        }
        send_requests(&mut self.visitors, workload.warm_up()).await;
        if let Some(workers) = workload.workers {
            self.visitors.truncate(workers);
        }
    }

    async fn run_round(&mut self) {
        let commits_before = self.store.commits();
        let cpu_before = self.store.cpu();
        let start = Instant::now();
        let times = send_requests(&mut self.visitors, round_duration()).await;
        let elapsed = start.elapsed();
        let cpu = self.store.cpu() - cpu_before;
        let commits = commits_before.zip(self.store.commits());
        let requests = times.count() as f64;
        self.rounds.push(Round {
            per_second: requests / elapsed.as_secs_f64(),
            p99_ms: times.percentile_us(99.0) / 1_000.0,
            commits_per_request: commits.map(|(before, after)| (after - before) / requests),
            cpu_us_per_request: cpu.as_secs_f64() * 1e6 / requests,
        });
    }

    /// The median rate, relative to the same round of a peer.
    fn ratio(&self, peer: &Self) -> f64 {
        let rounds = self.rounds.iter().zip(&peer.rounds);
        median(rounds.map(|(ours, peer)| ours.per_second / peer.per_second))
    }

    fn median_of(&self, figure: fn(&Round) -> f64) -> f64 {
        median(self.rounds.iter().map(figure))
    }

    fn row(&self, workload: &Workload, peer: &Self) -> [String; 6] {
        let commits: Option<Vec<f64>> = self
            .rounds
            .iter()
            .map(|round| round.commits_per_request)
            .collect();
        [
            format!(
                "{}{}, {}",
                workload.name,
                workload.suffix(),
                self.store.name
            ),
            thousands(self.median_of(|round| round.per_second)),
            format!("{:.2}", self.ratio(peer)),
            format!("{:.1} ms", self.median_of(|round| round.p99_ms)),
            commits.map_or("-".to_owned(), |commits| format!("{:.3}", median(commits))),
            format!("{:.0} µs", self.median_of(|round| round.cpu_us_per_request)),
        ]
    }
}

#[tokio::main(flavor = "current_thread")]
async fn main() {
    print_title("apps: Express, Django and Celery, compared with Redis with appendfsync always");
    let near = Workload::select("near", &WORKLOADS);
    let apart = apart::select_rows();
    let relayed = connector::select_workloads();
    let has_apps =
        !near.is_empty() || !relayed.is_empty() || apart.iter().any(apart::Rows::has_apps);
    if !has_apps && apart.is_empty() {
        let names = WORKLOADS
            .each_ref()
            .map(|workload| workload.name)
            .join(", ");
        println!("  no row has that name\n  hint: the rows are bare, {names}");
        return;
    }
    if has_apps && !app::install_libraries() {
        println!("  cannot install the libraries\n  hint: benches/apps/install has printed why");
        return;
    }
    let scratch = ScratchDir::new("apps");
    if !near.is_empty() {
        compare_near(&near, &scratch).await;
    }
    if !relayed.is_empty() {
        connector::compare_with_direct(&relayed, &scratch).await;
    }
    if !apart.is_empty() {
        apart::compare_with_replicas(&apart, &scratch).await;
    }
}

async fn compare_near(workloads: &[Workload], scratch: &ScratchDir) {
    let Some(redis) = Store::redis(scratch) else {
        return println!("{}", kit::redis::MISSING);
    };
    let stores = [
        redis,
        Store::sojourn(scratch, "one node", 1),
        Store::sojourn(scratch, "follower", 3),
    ];
    let mut table = new_table("app");
    let ratios = compare(workloads, &stores, scratch, &mut table).await;
    table.print();
    for (workload, ratio) in workloads.iter().zip(ratios) {
        let what = format!("{}: rate on one node / on Redis", workload.name);
        print_target(&what, ratio, TargetBound::AtLeast(workload.target()));
    }
    warn_of_new_leader(&stores);
}

fn warn_of_new_leader(stores: &[Store]) {
    if stores.iter().any(Store::has_new_leader) {
        println!(
            "\n  the leader has changed, so the follower's rows may be a leader's\n  hint: use an idle machine"
        );
    }
}

fn new_table(first_column: &str) -> Table {
    Table::new(&[
        first_column,
        "requests/s",
        "ratio",
        "p99",
        "commits/request",
        "server CPU/request",
    ])
}

/// Adds a row for each workload and store. The first store is the peer; returns the ratios of the second.
async fn compare(
    workloads: &[Workload],
    stores: &[Store],
    scratch: &ScratchDir,
    table: &mut Table,
) -> Vec<f64> {
    let mut ratios = Vec::new();
    for group in workloads.chunk_by(Workload::can_share_app_with) {
        let mut deployments: Vec<_> = stores
            .iter()
            .map(|store| Deployment::spawn(&group[0], store, scratch))
            .collect();
        for workload in group {
            measure(workload, &mut deployments).await;
            let peer = &deployments[0];
            ratios.push(deployments[1].ratio(peer));
            for deployment in &deployments {
                table.row(deployment.row(workload, peer));
            }
        }
    }
    ratios
}

async fn measure(workload: &Workload, deployments: &mut [Deployment<'_>]) {
    for deployment in &mut *deployments {
        deployment.prepare(workload).await;
    }
    let count = deployments.len();
    for round in 0..kit::rounds(ROUNDS) {
        // another one begins each time, because the first run can affect the next
        for place in 0..count {
            deployments[(round + place) % count].run_round().await;
        }
    }
}
