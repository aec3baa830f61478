//! Mixed: three nodes are upgraded one by one behind nginx, while people, an app and operators use
//! them.
//!
//! Old and new nodes hand the leadership to each other and send each other snapshots, and one node
//! goes back to the old program and forward again. At each stage, operators run all commands. After
//! the cluster has changed its format, the old program is refused. If both programs write the same
//! format, all nodes are downgraded instead. `tests/mixed` builds both programs and names them in
//! `TEST_OLD_BINARY` and `TEST_NEW_BINARY`.
//!
//! `access` closes an app meanwhile. `bulk` and `streams` send Redis commands that must wait for the upgrade.
//! `features` tries what is new in this format, `subscribers` uses connectors of both programs, and `unfinished`
//! begins with a cluster that never completed its last upgrade.

mod access;
mod bulk;
mod features;
mod handovers;
mod hash_sessions;
pub mod operators;
mod streams;
mod subscribers;
mod unfinished;

use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use reqwest::StatusCode;
use serde_json::json;
use sojourn_base::limits::REDIS_KEY_BYTES_MAX;
use sojourn_store::state::format;
use tokio::net::TcpStream;
use tokio::runtime::Handle;
use tokio::task::JoinSet;

use super::rolling::{ClientImpact, Nginx, use_cluster};
use crate::fixtures::processes::{free_address, make_leader, place};
use crate::fixtures::redis::wire::RespClient;
use crate::harness::program::{NodeProcess, NodeSetup};
use crate::harness::{PASSWORD, TestBrowser, body, eventually};
use crate::kit::cluster::{nodes, together, votes};
use crate::kit::node::ready;
use crate::kit::wait::until;
use operators::{check_all_commands_are_listed, run_all_commands};

/// Number of people who stay signed in.
const PEOPLE: usize = 4;
/// Pause between two requests of a client.
const PAUSE: Duration = Duration::from_millis(20);
/// How long no node may accept a command of the app.
const APP_TIMEOUT: Duration = Duration::from_secs(15);

/// Returns the old and the new program.
pub fn binaries() -> (PathBuf, PathBuf) {
    (binary("TEST_OLD_BINARY"), binary("TEST_NEW_BINARY"))
}

fn binary(variable: &str) -> PathBuf {
    std::env::var_os(variable)
        .unwrap_or_else(|| panic!("{variable} is not set\nhint: tests/mixed runs this test"))
        .into()
}

/// A cluster whose nodes may run different programs.
struct MixedCluster {
    setups: [NodeSetup; 3],
    programs: Vec<NodeProcess>,
    redis: [String; 3],
}

impl MixedCluster {
    /// Starts three nodes of one program, which people reach at `listen` and apps at the addresses
    /// in `redis`.
    fn start(binary: &Path, listen: &str, redis: &[String; 3]) -> Self {
        let setups = std::array::from_fn(|at| {
            let mut setup = place()
                .with("SOJOURN_LOG", handovers::LOG_FILTER)
                .with("SOJOURN_WEB_LISTEN", &free_address())
                .with("SOJOURN_METRICS_LISTEN", "127.0.0.1:0")
                .with("SOJOURN_PUBLIC_URL", &format!("http://{listen}"))
                .with("SOJOURN_REDIS_LISTEN", &redis[at]);
            setup.set_binary(binary);
            setup
        });
        let programs = together(&setups);
        Self {
            setups,
            programs,
            redis: redis.clone(),
        }
    }

    /// The addresses of the HTTP servers.
    fn addresses(&self) -> Vec<String> {
        self.programs
            .iter()
            .map(|node| node.url.trim_start_matches("http://").to_owned())
            .collect()
    }

    /// Restarts a node with this program, and waits until it votes.
    fn restart(&mut self, at: usize, binary: &Path) {
        println!("node {at} continues with {}", binary.display());
        assert_eq!(self.programs.remove(at).stop(), Some(0));
        self.setups[at].set_binary(binary);
        self.programs.insert(at, self.setups[at].start());
        until("the node is ready", || {
            self.setups[at].run(&["healthcheck"]).status == 0
        });
        until("the node votes", || votes(&self.setups[at], 3));
    }

    /// Has a new node join with this program, and leave again. The leader sends it a snapshot,
    /// because both programs were built to purge the log after a few entries.
    fn add_and_remove_node(&self, binary: &Path) {
        println!("a node joins with {}", binary.display());
        let mut setup = place();
        setup.set_binary(binary);
        let token = self.setups[0].done(&["cluster", "token"]).trim().to_owned();
        let mut node = ready(setup.spawn_with(&["serve", "--join", &token]));
        until("the new node votes", || votes(&self.setups[0], 4));
        let count_users =
            |setup: &NodeSetup| setup.json(&["user", "list"]).as_array().map(Vec::len);
        assert_eq!(
            count_users(&setup),
            count_users(&self.setups[0]),
            "the snapshot lacks accounts"
        );
        setup.done(&["cluster", "leave"]);
        assert_eq!(node.wait().code(), Some(0), "{}", node.log());
        until("the new node has left", || {
            nodes(&self.setups[0]).len() == 3
        });
    }

    /// Returns the format that the cluster writes, as this node sees it.
    fn format(&self, at: usize) -> u64 {
        let members = nodes(&self.setups[at]);
        let own = members.iter().find(|node| node["is_this"] == true);
        let number = own.and_then(|node| node["format"].as_u64());
        number.expect("read the format")
    }

    /// Whether the old program, which still runs on all nodes, writes an older format.
    fn writes_old_format(&self) -> bool {
        self.format(0) < u64::from(format::NEWEST)
    }

    /// Checks that the cluster keeps its format while a node runs the old program. This node must
    /// run the new one.
    fn check_upgrade_waits(&self, at: usize) {
        let before = self.format(at);
        if before == u64::from(format::NEWEST) {
            return;
        }
        let listed = nodes(&self.setups[at]);
        assert!(
            listed
                .iter()
                .any(|node| node["version"] != env!("CARGO_PKG_VERSION")),
            "`cluster status` does not show which nodes run the old program: {listed:?}"
        );
        let refused = self.setups[at].run(&["cluster", "upgrade"]);
        let is_explained = refused.status == 1 && refused.out.contains("waits for node");
        assert!(is_explained, "{}{}", refused.out, refused.err);
        assert_eq!(
            self.format(at),
            before,
            "the cluster writes a format that a node cannot read"
        );
    }

    /// Runs all commands of operators on a node. The cluster must still accept writes afterwards.
    fn use_commands(&self, at: usize, stage: &str) {
        let refused = run_all_commands(&self.setups[at], stage);
        println!("{stage}: until the upgrade, node {at} refuses {refused:?}");
        if self.format(at) == u64::from(format::NEWEST) {
            assert!(
                refused.is_empty(),
                "{stage}: both programs write the same format, but a command waits for an upgrade"
            );
        }
        self.setups[at].done(&["user", "add", &format!("after-{stage}@example.com")]);
    }

    /// Sends each node a transaction that exceeds a limit after its first write.
    fn refuse_transactions(&self, app: &str) {
        let add = [
            "app",
            "add",
            app,
            "--prefix",
            &format!("{app}:"),
            "--share",
            "5",
        ];
        // until the upgrade, only the old program adds apps
        let login = format!("AUTH {app} {}", self.setups[0].done(&add).trim());
        let write = format!("SET {app}:first x");
        let excess = format!("SET {app}:{} x", "x".repeat(REDIS_KEY_BYTES_MAX));
        let refuse = async |address: &str| {
            let mut client = RespClient::connect(address.parse().expect("parse the address")).await;
            eventually("the node knows the app", async || {
                client.run_line(&login).await == "+OK"
            })
            .await;
            let mut replies = client.pipeline(&["MULTI", &write, &excess, "EXEC"]).await;
            let reply = replies.pop().expect("read the reply");
            assert!(
                reply.starts_with("-EXECABORT") && reply.contains("key is too long"),
                "{address}: {reply}"
            );
            assert_eq!(
                client.run_line("DBSIZE").await,
                ":0",
                "{address} has a part of a transaction"
            );
        };
        for address in &self.redis {
            Handle::current().block_on(refuse(address));
        }
    }

    /// Upgrades all nodes. Meanwhile, both programs lead, and one node goes back to the old one.
    fn upgrade(&mut self, old: &Path, new: &Path) {
        make_leader(&self.setups[0]);
        self.add_and_remove_node(new);
        self.restart(1, new);
        check_all_commands_are_listed(&self.setups[1]);
        self.use_commands(1, "new-follower");
        make_leader(&self.setups[1]);
        self.refuse_transactions("early");
        self.use_commands(1, "new-leader");
        self.use_commands(0, "old-follower");
        self.add_and_remove_node(old);
        self.restart(2, old);
        self.check_upgrade_waits(1);
        self.restart(2, new);
        self.hand_over_both_ways(0, old);
        make_leader(&self.setups[1]);
        self.restart(1, old);
        self.hand_over_both_ways(2, new);
        make_leader(&self.setups[1]);
        self.check_upgrade_waits(2);
        self.restart(1, new);
        self.restart(0, new);
        self.use_commands(0, "all-new");
        self.setups[1].done(&["cluster", "upgrade"]);
        until("all nodes write the new format", || {
            (0..3).all(|at| self.format(at) == u64::from(format::NEWEST))
        });
        self.refuse_transactions("late");
        assert!(
            run_all_commands(&self.setups[2], "upgraded").is_empty(),
            "a command is refused after the upgrade"
        );
    }

    /// Takes all nodes back to the old program, which must write the same format. Then one is
    /// upgraded again, so that both programs show at the end that nothing was lost.
    fn downgrade(&mut self, old: &Path, new: &Path) {
        self.restart(0, old);
        self.hand_over_both_ways(0, old);
        self.restart(1, old);
        self.hand_over_both_ways(2, new);
        self.restart(2, old);
        self.use_commands(2, "downgraded");
        self.restart(0, new);
    }

    /// Checks that neither the cluster nor a data directory accepts the old program any more.
    fn check_old_program_is_refused(&mut self, old: &Path, new: &Path) {
        let version = self.setups[0].json(&["healthcheck"])["version"]
            .as_str()
            .expect("read the version")
            .to_owned();
        let reason = format!(
            "the cluster writes format {}, which Sojourn {version} introduced",
            self.format(0)
        );
        let mut joining = place();
        joining.set_binary(old);
        let token = self.setups[0].done(&["cluster", "token"]).trim().to_owned();
        let Err(refused) = joining.spawn_with(&["serve", "--join", &token]).ready() else {
            panic!("a node joined with the old program")
        };
        assert!(refused.log.contains(&reason), "{}", refused.log);

        let setup = &mut self.setups[2];
        // also writes a snapshot in the new format
        setup.done(&["backup", &setup.file("backup").display().to_string()]);
        assert_eq!(self.programs.remove(2).stop(), Some(0));
        setup.set_binary(old);
        let refused = setup.refused();
        assert!(refused.log.contains(&reason), "{}", refused.log);
        setup.set_binary(new);
        self.programs.push(setup.start());
        until("the node votes again", || votes(&self.setups[2], 3));
    }
}

/// An app that uses one node, and the next one when its connection ends.
struct App {
    addresses: Vec<SocketAddr>,
    password: String,
    connection: Option<RespClient>,
}

impl App {
    /// Writes numbered keys until `is_over`. Returns how many were acknowledged.
    async fn write_keys(mut self, is_over: Arc<AtomicBool>) -> usize {
        let mut written = 0;
        while !is_over.load(Ordering::Relaxed) {
            let key = format!("shop:{written}");
            let started = Instant::now();
            // repeating the command is safe, whatever became of the first attempt
            while self.try_run(&["SET", &key, "x"]).await.as_deref() != Some("+OK") {
                assert!(started.elapsed() < APP_TIMEOUT, "no node accepts {key}");
                self.connection = None;
                self.addresses.rotate_left(1);
                tokio::time::sleep(PAUSE).await;
            }
            written += 1;
            tokio::time::sleep(PAUSE).await;
        }
        written
    }

    /// Runs a command, after a login if there is no connection. Returns `None` if the node does not
    /// answer.
    async fn try_run(&mut self, command: &[&str]) -> Option<String> {
        if self.connection.is_none() {
            let mut new = RespClient::new(TcpStream::connect(self.addresses[0]).await.ok()?);
            new.try_run(&["AUTH", "shop", &self.password])
                .await
                .filter(|reply| reply == "+OK")?;
            self.connection = Some(new);
        }
        self.connection.as_mut()?.try_run(command).await
    }
}

/// Signs in with new browsers, changes the user's name and signs out, until `is_over`. Returns the
/// number of sign-ins.
async fn sign_in_repeatedly(url: String, is_over: Arc<AtomicBool>) -> usize {
    const EMAIL: &str = "ada@example.com";
    TestBrowser::at(&url).sign_up(EMAIL).await;
    let mut count = 0;
    while !is_over.load(Ordering::Relaxed) {
        let mut browser = TestBrowser::at(&url);
        assert_eq!(
            browser.sign_in(EMAIL, PASSWORD).await.status(),
            StatusCode::OK,
            "sign-in {count}"
        );
        count += 1;
        let name = format!("Ada {count}");
        let saved = browser
            .form(
                "/account/profile",
                &[("first_name", name.as_str()), ("last_name", "")],
            )
            .await;
        assert_eq!(
            saved.status(),
            StatusCode::SEE_OTHER,
            "change {count} of the name"
        );
        assert_eq!(
            body(browser.get("/profile").await).await["first_name"],
            json!(name)
        );
        assert_eq!(
            browser.post("/api/v1/signout", &json!({})).await.status(),
            StatusCode::NO_CONTENT
        );
        tokio::time::sleep(PAUSE).await;
    }
    count
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
#[ignore = "needs the program of a release (tests/mixed)"]
async fn rolling_upgrade_and_downgrade_lose_nothing() {
    let (old, new) = binaries();
    let listen = free_address();
    let redis = [free_address(), free_address(), free_address()];
    let mut cluster = MixedCluster::start(&old, &listen, &redis);
    let nginx = Nginx::start(&cluster.addresses(), &listen).expect("start nginx");
    let password = cluster.setups[0]
        .done(&["app", "add", "shop", "--prefix", "shop:"])
        .trim()
        .to_owned();
    let redis = redis.map(|address| address.parse::<SocketAddr>().expect("parse the address"));
    let started = Instant::now();
    let is_over = Arc::new(AtomicBool::new(false));
    let app = App {
        addresses: redis.to_vec(),
        password: password.clone(),
        connection: None,
    };
    let app = tokio::spawn(app.write_keys(is_over.clone()));
    let signing_in = tokio::spawn(sign_in_repeatedly(nginx.url.clone(), is_over.clone()));
    let mut people = Vec::new();
    let mut clients = JoinSet::new();
    for number in 0..PEOPLE {
        let mut person = TestBrowser::at(&nginx.url);
        let email = format!("person{number}@example.com");
        person.sign_up(&email).await;
        assert_eq!(
            person.sign_in(&email, PASSWORD).await.status(),
            StatusCode::OK
        );
        people.push(person.clone());
        clients.spawn(use_cluster(person, started, is_over.clone()));
    }
    let upgrading = tokio::task::spawn_blocking(move || {
        let is_old_format = cluster.writes_old_format();
        cluster.upgrade(&old, &new);
        if is_old_format {
            cluster.check_old_program_is_refused(&old, &new);
        } else {
            cluster.downgrade(&old, &new);
        }
        // returned, so that the nodes run until the clients have stopped
        cluster
    });
    let cluster = upgrading.await.expect("upgrade the nodes");
    is_over.store(true, Ordering::Relaxed);
    let impact = clients
        .join_all()
        .await
        .into_iter()
        .fold(ClientImpact::default(), ClientImpact::merge);
    let written = app.await.expect("run the app");
    let sign_ins = signing_in.await.expect("sign in");
    println!(
        "{} checks, {} writes, {written} keys, {sign_ins} sign-ins",
        impact.checks, impact.writes
    );
    assert!(impact.failures.is_empty(), "{}", impact.failures.join("\n"));
    assert!(
        impact.checks.min(impact.writes) > 200 && written > 200 && sign_ins > 20,
        "too little load"
    );
    for (node, redis) in cluster.programs.iter().zip(redis) {
        for person in &people {
            assert!(
                person.at_url(&node.url).is_signed_in().await,
                "a person was signed out"
            );
        }
        let mut app = RespClient::connect(redis).await;
        assert_eq!(app.run(&["AUTH", "shop", &password]).await, "+OK");
        assert_eq!(
            app.run_line("DBSIZE").await,
            format!(":{written}"),
            "writes of the app are lost"
        );
    }
}
