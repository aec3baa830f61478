//! Bare commands: what a session store sends for one request, without an app around it.
//!
//! Each client has a connection and a session of its own, waits for each reply, and checks it. One client and
//! fifty send without a pause. Four pause between requests, as the workers of an app do.

use std::time::{Duration, Instant};

use futures_util::future::join_all;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpStream;

use crate::apart::Place;
use crate::kit::figures::{Histogram, median};
use crate::kit::shared::resp::encode_command;
use crate::kit::table::{Table, TargetBound, print_target, thousands};
use crate::store::Store;
use crate::{ROUNDS, WARM_UP, kit, round_duration};

const LIFETIME_SECS: &str = "86400";
const VALUE_BYTES: usize = 300;
const WORKERS: usize = 4;
const MANY_CLIENTS: usize = 50;
/// How long a worker takes for the rest of a request.
const WORKER_PAUSE: Duration = Duration::from_millis(1);

/// The commands of one request.
#[derive(Clone, Copy, PartialEq)]
enum Commands {
    /// As Django reads a session.
    Get,
    /// As Express does.
    GetExpire,
    /// Saves it. Redis also gets a `WAIT`, in the same packet.
    GetSet,
}

/// A load, which each store gets in turn.
#[derive(Clone, Copy, PartialEq)]
pub struct Row {
    commands: Commands,
    clients: usize,
}

impl Row {
    pub fn all() -> impl Iterator<Item = Self> {
        [Commands::Get, Commands::GetExpire, Commands::GetSet]
            .into_iter()
            .flat_map(|commands| {
                [1, WORKERS, MANY_CLIENTS].map(|clients| Self { commands, clients })
            })
    }

    pub fn commands_name(self) -> &'static str {
        match self.commands {
            Commands::Get => "bare-get",
            Commands::GetExpire => "bare-get-expire",
            Commands::GetSet => "bare-get-set",
        }
    }

    /// The number of clients, as the end of a row's name.
    pub fn suffix(self) -> String {
        format!(" x{}", self.clients)
    }

    fn name(self) -> String {
        format!("{}{}", self.commands_name(), self.suffix())
    }

    /// Prints whether a follower meets the target of this row, if it has one.
    fn print_target(self, store: &str, ratios: Figures) {
        let latency = |max| ("latency", ratios.latency_ms, TargetBound::AtMost(max));
        let (figure, ratio, bound) = match (self.commands, self.clients) {
            (Commands::GetExpire, 1) => latency(0.7),
            (Commands::GetExpire, MANY_CLIENTS) => {
                ("rate", ratios.per_second, TargetBound::AtLeast(1.2))
            }
            (Commands::Get | Commands::GetSet, 1) => latency(1.4),
            _ => return,
        };
        let what = format!("{}, {store}: {figure} / that beside a replica", self.name());
        print_target(&what, ratio, bound);
    }

    /// Prints whether workers wait about as long as one client, if this is their row and that one was measured.
    fn print_queueing(self, store: &str, outcomes: &[Outcome]) {
        let latency_of = |clients: usize| {
            let row = Self { clients, ..self };
            let found = outcomes
                .iter()
                .find(|outcome| outcome.row == row && outcome.store == store);
            found.map(|outcome| outcome.ours.latency_ms)
        };
        let (WORKERS, Some(busy), Some(idle)) = (self.clients, latency_of(WORKERS), latency_of(1))
        else {
            return;
        };
        let max = match self.commands {
            // such reads wait for no other node
            Commands::Get | Commands::GetExpire if store.contains("leased") => return,
            Commands::Get | Commands::GetExpire => 1.1,
            Commands::GetSet => 1.15,
        };
        let what = format!("{}, {store}: latency / that of one client", self.name());
        print_target(&what, busy / idle, TargetBound::AtMost(max));
    }
}

#[derive(Clone, Copy)]
struct Figures {
    per_second: f64,
    latency_ms: f64,
}

impl Figures {
    fn median(rounds: &[Self]) -> Self {
        Self {
            per_second: median(rounds.iter().map(|round| round.per_second)),
            latency_ms: median(rounds.iter().map(|round| round.latency_ms)),
        }
    }

    fn relative_to(self, peer: Self) -> Self {
        Self {
            per_second: self.per_second / peer.per_second,
            latency_ms: self.latency_ms / peer.latency_ms,
        }
    }
}

/// The medians of one row on one of Sojourn's stores.
struct Outcome {
    row: Row,
    store: String,
    ours: Figures,
    peer: Figures,
    ratios: Figures,
}

impl Outcome {
    fn new(row: Row, store: &Store, ours: &[Figures], peer: &[Figures]) -> Self {
        let rounds = ours.iter().zip(peer);
        let ratios: Vec<_> = rounds.map(|(ours, peer)| ours.relative_to(*peer)).collect();
        Self {
            row,
            store: store.name.clone(),
            ours: Figures::median(ours),
            peer: Figures::median(peer),
            ratios: Figures::median(&ratios),
        }
    }

    fn cells(&self) -> [String; 7] {
        [
            format!("{}, {}", self.row.name(), self.store),
            format!("{:.2} ms", self.ours.latency_ms),
            format!("{:.2} ms", self.peer.latency_ms),
            format!("{:.2}", self.ratios.latency_ms),
            thousands(self.ours.per_second),
            thousands(self.peer.per_second),
            format!("{:.2}", self.ratios.per_second),
        ]
    }
}

pub struct Client {
    stream: TcpStream,
    key: String,
    saves: u64,
    replicas_to_wait_for: usize,
}

impl Client {
    async fn start(store: &Store, number: usize) -> Self {
        let stream = TcpStream::connect(store.redis_port)
            .await
            .expect("connect to the store");
        stream.set_nodelay(true).expect("set TCP_NODELAY");
        let mut client = Self {
            stream,
            // as long as an ID of express-session
            key: format!("sess:{number:032}"),
            saves: 0,
            replicas_to_wait_for: store.replicas_to_wait_for(),
        };
        if let Some((name, password)) = store.credentials() {
            let request = encode(&["AUTH", name, password]);
            client.exchange(&request, "+OK\r\n").await;
        }
        client.save().await;
        client
    }

    /// Begins like a value of express-session, because Sojourn skips a touch only for a session that it recognises.
    fn value(&self) -> String {
        let start = format!(
            r#"{{"cookie":{{"originalMaxAge":86400000,"path":"/"}},"saves":{},"data":""#,
            self.saves
        );
        format!(r#"{start:x<width$}"}}"#, width = VALUE_BYTES - 2)
    }

    async fn read(&mut self) {
        let expected = format!("${VALUE_BYTES}\r\n{}\r\n", self.value());
        self.exchange(&encode(&["GET", &self.key]), &expected).await;
    }

    async fn touch(&mut self) {
        self.exchange(&encode(&["EXPIRE", &self.key, LIFETIME_SECS]), ":1\r\n")
            .await;
    }

    async fn save(&mut self) {
        self.saves += 1;
        let mut request = encode(&["SET", &self.key, &self.value(), "EX", LIFETIME_SECS]);
        if self.replicas_to_wait_for == 0 {
            return self.exchange(&request, "+OK\r\n").await;
        }
        request.extend(encode(&[
            "WAIT",
            &self.replicas_to_wait_for.to_string(),
            "0",
        ]));
        self.exchange(&request, "+OK\r\n:").await;
        // one digit: how many replicas have the write
        self.stream
            .read_exact(&mut [0; 3])
            .await
            .expect("read the reply to WAIT");
    }

    async fn exchange(&mut self, request: &[u8], expected: &str) {
        self.stream
            .write_all(request)
            .await
            .expect("send a command");
        let mut reply = vec![0; expected.len()];
        let mut length = 0;
        while length < reply.len() {
            let added = self
                .stream
                .read(&mut reply[length..])
                .await
                .expect("read a reply");
            length += added;
            let is_expected = added > 0 && expected.as_bytes().starts_with(&reply[..length]);
            assert!(is_expected, "{}", String::from_utf8_lossy(&reply[..length]));
        }
    }

    async fn send_until(
        &mut self,
        commands: Commands,
        pause: Option<Duration>,
        deadline: Instant,
    ) -> Histogram {
        let mut times = Histogram::default();
        while Instant::now() < deadline {
            let start = Instant::now();
            self.read().await;
            match commands {
                Commands::Get => {}
                Commands::GetExpire => self.touch().await,
                Commands::GetSet => self.save().await,
            }
            times.record(start.elapsed());
            if let Some(pause) = pause {
                // the timers of tokio would wake all workers at the same tick, and they would share each request
                let paused = tokio::task::spawn_blocking(move || std::thread::sleep(pause));
                paused.await.expect("pause");
            }
        }
        times
    }
}

fn encode(words: &[&str]) -> Vec<u8> {
    encode_command(&Vec::from_iter(words.iter().map(|word| word.as_bytes())))
}

async fn run_round(clients: &mut [Client], commands: Commands, duration: Duration) -> Figures {
    let pause = (clients.len() == WORKERS).then_some(WORKER_PAUSE);
    let start = Instant::now();
    let loops = clients
        .iter_mut()
        .map(|client| client.send_until(commands, pause, start + duration));
    let mut all = Histogram::default();
    for times in join_all(loops).await {
        all.merge(&times);
    }
    Figures {
        per_second: all.count() as f64 / start.elapsed().as_secs_f64(),
        latency_ms: all.percentile_us(50.0) / 1_000.0,
    }
}

/// The rounds of each store. They take turns, and another one begins each time.
async fn measure(row: Row, stores: &[Store]) -> Vec<Vec<Figures>> {
    let mut clients = Vec::new();
    for store in stores {
        let mut own = join_all((0..row.clients).map(|number| Client::start(store, number))).await;
        run_round(&mut own, row.commands, WARM_UP).await;
        clients.push(own);
    }
    let mut rounds = vec![Vec::new(); stores.len()];
    for round in 0..kit::rounds(ROUNDS) {
        for turn in 0..stores.len() {
            let at = (round + turn) % stores.len();
            rounds[at].push(run_round(&mut clients[at], row.commands, round_duration()).await);
        }
    }
    rounds
}

/// Prints a table of these rows. The first store is the peer.
pub async fn compare(rows: &[Row], place: Place, stores: &[Store]) {
    let mut outcomes = Vec::new();
    for row in rows {
        let rounds = measure(*row, stores).await;
        for (store, ours) in stores.iter().zip(&rounds).skip(1) {
            outcomes.push(Outcome::new(*row, store, ours, &rounds[0]));
        }
    }
    let mut table = Table::new(&[
        "commands",
        "latency",
        "on the peer",
        "ratio",
        "requests/s",
        "on the peer",
        "ratio",
    ]);
    for outcome in &outcomes {
        table.row(outcome.cells());
    }
    table.print();
    for outcome in &outcomes {
        if place == Place::Follower {
            outcome.row.print_target(&outcome.store, outcome.ratios);
        }
        outcome.row.print_queueing(&outcome.store, &outcomes);
    }
    println!();
}

/// Clients that have each saved and read a session.
pub async fn connect_clients(store: &Store, count: usize) -> Vec<Client> {
    let mut clients = Vec::new();
    for number in 0..count {
        clients.push(Client::start(store, number).await);
    }
    join_all(clients.iter_mut().map(Client::read)).await;
    clients
}

/// By how many milliseconds the second store answers one client later than the first.
pub async fn added_latencies([peer, ours]: &[Store; 2]) -> Vec<(&'static str, f64)> {
    let mut clients = [
        [Client::start(peer, 0).await],
        [Client::start(ours, 1).await],
    ];
    let mut latencies = Vec::new();
    for (name, commands, count) in [
        ("a GET", Commands::Get, 1.0),
        ("each of GET and SET", Commands::GetSet, 2.0),
    ] {
        let mut differences = Vec::new();
        for _ in 0..kit::rounds(ROUNDS) {
            let peer = run_round(&mut clients[0], commands, round_duration() / 4).await;
            let ours = run_round(&mut clients[1], commands, round_duration() / 4).await;
            differences.push((ours.latency_ms - peer.latency_ms) / count);
        }
        latencies.push((name, median(differences)));
    }
    latencies
}
