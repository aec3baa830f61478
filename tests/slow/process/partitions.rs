//! Partitions: one of three nodes is isolated in both directions or in one, and never serves
//! outdated sessions.
//!
//! Each node runs in its own network namespace. A blackhole route at the sender cuts one direction
//! between two nodes. The test itself can always reach every node, also an isolated one.

use std::path::PathBuf;
use std::process::Command;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

use reqwest::{Method, StatusCode};
use serde_json::{Value, json};
use tokio::task::JoinSet;

use super::load::{BackgroundLoad, PourOutcome, Pourer};
use crate::fixtures::seeded_rng::SeededRng;
use crate::harness::TestBrowser;
use crate::harness::program::{NodeProcess, NodeSetup, PATIENCE};
use crate::kit::cluster::{nodes, together, votes};
use crate::kit::wait::until;

/// Shortest duration of a partition.
const PARTITION_MIN: Duration = Duration::from_secs(2);
/// Longest time without an acknowledged write at the connected nodes while the leader is isolated.
const GAP_MAX: Duration = Duration::from_secs(6);
/// Longest time without an acknowledged write at the connected nodes while a follower is isolated.
const FOLLOWER_GAP_MAX: Duration = Duration::from_secs(4);
/// `cluster.max_staleness`.
const STALENESS: Duration = Duration::from_secs(1);
/// Number of pours that show that the cluster accepts writes.
const POURS_MIN: u64 = 20;
/// Interval of the checks at the isolated node.
const CHECK_INTERVAL: Duration = Duration::from_millis(50);
/// Largest number of new terms while the leader is isolated.
const TERMS_MAX: u64 = 5;

/// A network namespace for each node, and one for the switch that connects them with each other and
/// with the test.
pub struct NamespaceNetwork {
    ip: PathBuf,
    name: String,
    subnet: String,
}

impl NamespaceNetwork {
    /// Creates the namespaces.
    pub fn build() -> Self {
        let known = ["/usr/sbin/ip", "/sbin/ip", "/usr/bin/ip", "/bin/ip"].map(PathBuf::from);
        let ip = known
            .into_iter()
            .find(|path| path.exists())
            .expect("no `ip`\nhint: apt-get install iproute2");
        // several tests of one process may run at the same time
        static BUILT: AtomicU64 = AtomicU64::new(0);
        let mut rng = SeededRng::of(
            u64::from(std::process::id()) | BUILT.fetch_add(1, Ordering::Relaxed) << 32,
        );
        // from the addresses for benchmarks (RFC 2544), which no real network uses
        let subnet = format!("198.{}.{}", 18 + rng.below(2), rng.below(256));
        let net = Self {
            ip,
            name: format!("sj{:05x}", rng.below(1 << 20)),
            subnet,
        };
        let hub = net.hub();
        net.ip(&["netns", "add", &hub]);
        net.inside(&hub, &["link", "add", "switch", "type", "bridge"]);
        net.inside(&hub, &["link", "set", "switch", "up"]);
        let out = net.name.clone();
        net.ip(&[
            "link", "add", &out, "type", "veth", "peer", "name", "out", "netns", &hub,
        ]);
        net.inside(&hub, &["link", "set", "out", "master", "switch", "up"]);
        net.ip(&[
            "address",
            "add",
            &format!("{}/24", net.gateway()),
            "dev",
            &out,
        ]);
        net.ip(&["link", "set", &out, "up"]);
        for at in 0..3 {
            let namespace = net.namespace(at);
            let port = format!("port{at}");
            net.ip(&["netns", "add", &namespace]);
            net.inside(
                &hub,
                &[
                    "link", "add", &port, "type", "veth", "peer", "name", "eth0", "netns",
                    &namespace,
                ],
            );
            net.inside(&hub, &["link", "set", &port, "master", "switch", "up"]);
            net.inside(
                &namespace,
                &[
                    "address",
                    "add",
                    &format!("{}/24", net.address(at)),
                    "dev",
                    "eth0",
                ],
            );
            net.inside(&namespace, &["link", "set", "eth0", "up"]);
            net.inside(&namespace, &["link", "set", "lo", "up"]);
        }
        net
    }

    fn hub(&self) -> String {
        format!("{}-hub", self.name)
    }

    fn namespace(&self, at: usize) -> String {
        format!("{}-{at}", self.name)
    }

    /// The address of the test itself.
    pub fn gateway(&self) -> String {
        format!("{}.1", self.subnet)
    }

    /// The address of a node.
    pub fn address(&self, at: usize) -> String {
        format!("{}.{}", self.subnet, at + 2)
    }

    fn ip(&self, args: &[&str]) {
        let done = Command::new(&self.ip).args(args).output().expect("run ip");
        let error = String::from_utf8_lossy(&done.stderr);
        let hint = "this test needs a machine that permits network namespaces (root, or CAP_NET_ADMIN and CAP_SYS_ADMIN)";
        assert!(
            done.status.success(),
            "ip {}: {error}hint: {hint}",
            args.join(" ")
        );
    }

    fn inside(&self, namespace: &str, args: &[&str]) {
        self.ip(&[&["-n", namespace], args].concat());
    }

    /// The command that runs another one in the namespace of a node.
    pub fn enter(&self, at: usize) -> [String; 4] {
        [
            self.ip.display().to_string(),
            "netns".into(),
            "exec".into(),
            self.namespace(at),
        ]
    }

    /// Creates the setup of a node in its namespace.
    pub fn node_setup(&self, at: usize) -> NodeSetup {
        let address = self.address(at);
        let setup = NodeSetup::new().inside(&self.enter(at).each_ref().map(String::as_str));
        let setup = setup
            .with("SOJOURN_WEB_LISTEN", &format!("{address}:3000"))
            .with("SOJOURN_WEB_DEMO", "true");
        setup.with("SOJOURN_CLUSTER_LISTEN", &format!("{address}:3001"))
    }

    /// Adds or deletes the blackhole route from one node to another. `action` is `add` or `del`.
    fn blackhole(&self, action: &str, (from, to): (usize, usize)) {
        self.inside(
            &self.namespace(from),
            &[
                "route",
                action,
                "blackhole",
                &format!("{}/32", self.address(to)),
            ],
        );
    }

    pub fn cut<'a>(&'a self, links: &[(usize, usize)]) -> NetworkPartition<'a> {
        links.iter().for_each(|link| self.blackhole("add", *link));
        NetworkPartition {
            net: self,
            links: links.to_vec(),
        }
    }
}

impl Drop for NamespaceNetwork {
    fn drop(&mut self) {
        // some may not exist, if `build` failed; the switch and its ports disappear with their
        // namespace
        let names = (0..3).map(|at| self.namespace(at)).chain([self.hub()]);
        for name in names {
            let _ = Command::new(&self.ip)
                .args(["netns", "del", &name])
                .output();
        }
        let _ = Command::new(&self.ip)
            .args(["link", "del", &self.name])
            .output();
    }
}

/// A partition, until it is healed.
pub struct NetworkPartition<'a> {
    net: &'a NamespaceNetwork,
    /// The cut directions: sender and receiver.
    links: Vec<(usize, usize)>,
}

impl NetworkPartition<'_> {
    fn heal(self) {
        self.links
            .iter()
            .for_each(|link| self.net.blackhole("del", *link));
    }
}

/// In which direction a node is isolated.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum PartitionKind {
    Both,
    /// The node can send, but not receive.
    Inbound,
    /// The node can receive, but not send.
    Outbound,
}

impl PartitionKind {
    /// Returns the links to cut, as sender and receiver.
    fn links(self, isolated: usize) -> Vec<(usize, usize)> {
        let others = (0..3).filter(|at| *at != isolated);
        let inbound = others.clone().map(|other| (other, isolated));
        let outbound = others.map(|other| (isolated, other));
        match self {
            Self::Both => inbound.chain(outbound).collect(),
            Self::Inbound => inbound.collect(),
            Self::Outbound => outbound.collect(),
        }
    }
}

/// A cluster of three nodes, and its clients.
struct PartitionedCluster {
    net: NamespaceNetwork,
    setups: [NodeSetup; 3],
    programs: Vec<NodeProcess>,
    /// One for each node. During a partition, they use the connected nodes.
    pourers: Vec<Pourer>,
    /// Tries to write at the isolated node.
    isolated_pourer: Pourer,
    /// A session that stays signed in.
    eve: TestBrowser,
    /// Number of sessions that the test has ended.
    revoked: u32,
}

/// Returns what this node reports about itself.
fn own(setup: &NodeSetup) -> Value {
    nodes(setup)
        .into_iter()
        .find(|node| node["is_this"] == true)
        .expect("find this node")
}

fn term(setup: &NodeSetup) -> u64 {
    own(setup)["term"].as_u64().expect("read the term")
}

impl PartitionedCluster {
    async fn build() -> Self {
        let net = NamespaceNetwork::build();
        let setups = [net.node_setup(0), net.node_setup(1), net.node_setup(2)];
        let programs = together(&setups);
        let mut pourers = Vec::new();
        for (at, node) in programs.iter().enumerate() {
            pourers.push(Pourer::new(node, &format!("pourer{at}"), 0).await);
        }
        let isolated_pourer = Pourer::new(&programs[0], "isolated", 0).await;
        let eve = Pourer::new(&programs[0], "eve", 0)
            .await
            .visitor
            .a_while_later();
        Self {
            net,
            setups,
            programs,
            pourers,
            isolated_pourer,
            eve,
            revoked: 0,
        }
    }

    fn url(&self, at: usize) -> &str {
        &self.programs[at].url
    }

    fn leader(&self) -> usize {
        let leads = |setup: &NodeSetup| own(setup)["role"] == "leader";
        let mut leader = None;
        until("a node leads", || {
            leader = self.setups.iter().position(leads);
            leader.is_some()
        });
        leader.expect("find the leader")
    }

    /// Signs in with a session that the test will end, and uses it at every node.
    async fn sign_in_to_revoke(&mut self) -> TestBrowser {
        self.revoked += 1;
        let revoked_session =
            Pourer::new(&self.programs[0], &format!("revoked{}", self.revoked), 0)
                .await
                .visitor
                .a_while_later();
        for node in &self.programs {
            assert!(revoked_session.at_url(&node.url).is_signed_in().await);
        }
        revoked_session
    }

    /// Isolates a node while clients use the others. After the partition, all nodes must agree.
    async fn check_partition(&mut self, kind: PartitionKind, isolated: usize) {
        let was_leader = self.leader() == isolated;
        let what = format!(
            "{kind:?}, {}",
            if was_leader {
                "the leader"
            } else {
                "a follower"
            }
        );
        let others: Vec<usize> = (0..3).filter(|at| *at != isolated).collect();
        let revoked_session = self.sign_in_to_revoke().await;
        let before = term(&self.setups[others[0]]);
        let urls: Vec<String> = others.iter().map(|at| self.url(*at).to_owned()).collect();
        let urls: Vec<&str> = urls.iter().map(String::as_str).collect();
        let pourers = std::mem::take(&mut self.pourers);
        let load = BackgroundLoad::start(
            pourers.into_iter().zip(urls.iter().copied().cycle()),
            &self.eve,
            &urls,
        );
        until("the load has started", || load.done() > POURS_MIN);
        let started = Instant::now();
        let partition = self.net.cut(&kind.links(isolated));
        let isolated_url = &self.programs[isolated].url;
        let pourer = &mut self.isolated_pourer;
        let refused = check_isolated_node(
            isolated_url,
            pourer,
            &self.eve,
            (revoked_session.clone(), urls[0]),
        )
        .await;
        let done = load.done();
        until("the others accept writes", || {
            load.done() > done + POURS_MIN && started.elapsed() > PARTITION_MIN
        });
        let new_leader = self.leader_of(&others);
        let during = term(&self.setups[others[0]]);
        partition.heal();
        let healed = Instant::now();
        until("all nodes vote", || {
            votes(&self.setups[isolated], 3) && votes(&self.setups[others[0]], 3)
        });
        let eve = self.eve.at_url(self.url(isolated));
        let url = "/profile";
        while eve
            .request(Method::GET, url)
            .send()
            .await
            .expect("check the session")
            .status()
            != StatusCode::OK
        {
            assert!(
                healed.elapsed() < PATIENCE,
                "{what}: the node still rejects sessions after the partition"
            );
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
        // writes have connections of their own, which may take longer to recover
        while self
            .isolated_pourer
            .pour(&self.programs[isolated].url)
            .await
            != PourOutcome::Done
        {
            assert!(
                healed.elapsed() < PATIENCE,
                "{what}: the node accepts no write after the partition"
            );
        }
        let recovery = healed.elapsed();
        let checks;
        (self.pourers, checks) = load.end().await;
        let gap = self
            .pourers
            .iter()
            .map(|pourer| pourer.longest)
            .max()
            .unwrap_or_default();
        let after = term(&self.setups[others[0]]);
        println!(
            "{what}: no write for {gap:?}, recovered in {recovery:?}, terms {before} {during} {after}, {checks} \
             checks, {refused} refused by the isolated node"
        );
        let gap_max = if was_leader {
            GAP_MAX
        } else {
            FOLLOWER_GAP_MAX
        };
        assert!(
            gap < gap_max,
            "{what}: no write was acknowledged for {gap:?}"
        );
        assert!(
            after - before <= if was_leader { TERMS_MAX } else { 0 },
            "{what}: terms {before} to {after}"
        );
        assert!(
            after == during && self.leader() == new_leader,
            "{what}: the leader changed after the partition"
        );
        self.check_all_nodes(&revoked_session).await;
    }

    /// Waits until one of these nodes leads, and returns it.
    fn leader_of(&self, candidates: &[usize]) -> usize {
        let mut leader = None;
        until("a connected node leads", || {
            leader = candidates
                .iter()
                .find(|at| own(&self.setups[**at])["role"] == "leader")
                .copied();
            leader.is_some()
        });
        leader.expect("find the leader")
    }

    /// Checks that all nodes have the same data, and reject the revoked session.
    async fn check_all_nodes(&self, revoked_session: &TestBrowser) {
        for pourer in self.pourers.iter().chain([&self.isolated_pourer]) {
            let mut counts = Vec::new();
            for node in &self.programs {
                counts.push(pourer.look(&node.url).await);
            }
            assert!(counts.iter().all(|count| *count == counts[0]), "{counts:?}");
        }
        for node in &self.programs {
            assert!(
                !revoked_session.at_url(&node.url).is_signed_in().await,
                "a revoked session is accepted"
            );
        }
    }
}

/// Ends a session at another node, and checks the isolated one: within [`STALENESS`], it must
/// reject this session and all others, and it must accept no writes. Returns the number of rejected
/// checks.
async fn check_isolated_node(
    isolated_url: &str,
    pourer: &mut Pourer,
    eve: &TestBrowser,
    (revoked_session, other_url): (TestBrowser, &str),
) -> u32 {
    let isolated = Instant::now();
    let mut checks = JoinSet::new();
    let check = async {
        let signed_out = sign_out(&revoked_session, other_url).await;
        while isolated.elapsed() < PARTITION_MIN || signed_out.elapsed() < STALENESS * 3 / 2 {
            checks.spawn(is_refused(revoked_session.at_url(isolated_url), signed_out));
            checks.spawn(is_refused(eve.at_url(isolated_url), isolated));
            tokio::time::sleep(CHECK_INTERVAL).await;
        }
    };
    let pour = async {
        while isolated.elapsed() < PARTITION_MIN {
            assert_ne!(
                pourer.pour(isolated_url).await,
                PourOutcome::Done,
                "the isolated node accepted a write"
            );
        }
    };
    tokio::join!(check, pour);
    checks.join_all().await.into_iter().map(u32::from).sum()
}

/// Ends a session. Returns the time of the response.
async fn sign_out(session: &TestBrowser, url: &str) -> Instant {
    let started = Instant::now();
    loop {
        let request = session
            .at_url(url)
            .request(Method::POST, "/api/v1/signout")
            .json(&json!({}));
        let status = request.send().await.expect("end the session").status();
        // 401: an earlier attempt ended the session, although its outcome was unknown
        if [StatusCode::NO_CONTENT, StatusCode::UNAUTHORIZED].contains(&status) {
            return Instant::now();
        }
        assert!(started.elapsed() < PATIENCE, "no node ends the session");
        tokio::time::sleep(CHECK_INTERVAL).await;
    }
}

/// Whether the node rejects the session. It must, if `since` is more than [`STALENESS`] ago.
async fn is_refused(visitor: TestBrowser, since: Instant) -> bool {
    let age = since.elapsed();
    let status = visitor
        .request(Method::GET, "/profile")
        .send()
        .await
        .expect("check the session")
        .status();
    let is_refusal = [StatusCode::UNAUTHORIZED, StatusCode::SERVICE_UNAVAILABLE].contains(&status);
    assert!(
        is_refusal || age < STALENESS,
        "unexpected status {status} after {age:?}"
    );
    is_refusal
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
#[ignore = "needs root for network namespaces (tests/all)"]
async fn isolated_node_serves_no_outdated_sessions() {
    let mut cluster = PartitionedCluster::build().await;
    for kind in [
        PartitionKind::Both,
        PartitionKind::Inbound,
        PartitionKind::Outbound,
    ] {
        let leader = cluster.leader();
        cluster.check_partition(kind, leader).await;
        let follower = (cluster.leader() + 1) % 3;
        cluster.check_partition(kind, follower).await;
    }
}
