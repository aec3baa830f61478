//! Cluster: nodes on a simulated network, with one signed-in user.

use super::network::{Link, Network};
use super::user::{CATCH_UP_PATIENCE, CountingUser};
use crate::fixtures::processes::free_address;
use crate::harness::TestBrowser;
use crate::harness::program::{NodeProcess, NodeSetup};
use crate::kit::cluster::{join_token, leads, node_id, votes};
use crate::kit::wait::until;
use crate::process::cluster::leading;

type Settings = &'static [(&'static str, &'static str)];

/// Keeps a busy machine from causing an election, after which the data in transit is sent again.
pub const STEADY_LEADER: (&str, &str) = ("SOJOURN_CLUSTER_ROUND_TRIP", "600ms");
/// How many entries a node keeps when it purges its log.
pub const KEPT_LOG_ENTRIES: usize = 1_000;

pub struct LinkedCluster {
    pub nodes: Vec<NodeProcess>,
    pub setups: Vec<NodeSetup>,
    pub network: Network,
    pub user: CountingUser,
    settings: Settings,
}

impl LinkedCluster {
    /// Starts a single voter. It and all later nodes get these variables.
    pub async fn one_voter(settings: Settings) -> Self {
        let mut network = Network::start();
        let setup = configure(network.place(0, None), 0, settings);
        let node = setup.start();
        let user = CountingUser::sign_up(&node).await;
        Self {
            nodes: vec![node],
            setups: vec![setup],
            network,
            user,
            settings,
        }
    }

    /// Starts three voters with this link between each two.
    pub async fn three_voters(link: Option<Link>, settings: Settings) -> Self {
        let mut cluster = Self::one_voter(settings).await;
        for count in [2, 3] {
            cluster.join(link, &[]);
            until("the new node votes", || votes(&cluster.setups[0], count));
        }
        cluster
    }

    /// Adds a node named `node-NUMBER`, and waits until it is ready.
    pub fn join(&mut self, link: Option<Link>, flags: &[&str]) {
        let setup = self.network.place(self.setups.len(), link);
        self.join_placed(setup, flags);
    }

    /// Adds a learner that no node can dial, and returns its number.
    pub fn join_site(&mut self, link: Link) -> usize {
        let at = self.setups.len();
        let setup = self
            .network
            .place(at, Some(link))
            .with("SOJOURN_CLUSTER_LISTEN", "")
            .with("SOJOURN_CLUSTER_ADVERTISE", "");
        self.join_placed(setup, &["--learner"]);
        at
    }

    fn join_placed(&mut self, setup: NodeSetup, flags: &[&str]) {
        let at = self.setups.len();
        self.setups.push(configure(setup, at, self.settings));
        let token = join_token(&self.setups[0]);
        let mut args = vec!["serve", "--join", token.as_str()];
        args.extend_from_slice(flags);
        self.start(at, &args);
    }

    pub fn connect_redis(&self, at: usize) -> redis::Connection {
        redis::Client::open(format!("unix://{}", redis_socket(&self.setups[at])))
            .and_then(|client| client.get_connection())
            .expect("connect to the Redis port")
    }

    /// How many entries the log of a node without a link holds.
    pub async fn log_entries(&self, at: usize) -> usize {
        let url = format!(
            "http://{}",
            self.setups[at].setting("SOJOURN_METRICS_LISTEN")
        );
        let (_, metrics) = TestBrowser::at(&url).page("/metrics").await;
        let value = metrics
            .lines()
            .find_map(|line| line.strip_prefix("sojourn_log_entries_kept "));
        value
            .expect("find the metric")
            .parse()
            .expect("parse the metric")
    }

    /// Starts a node that is missing from `nodes`, and waits until it is ready.
    pub fn start(&mut self, at: usize, args: &[&str]) {
        let starting = self.setups[at].spawn_with(args);
        let node = starting
            .ready_within(CATCH_UP_PATIENCE)
            .unwrap_or_else(|_starting| panic!("node {at} does not get ready"))
            .unwrap_or_else(|ended| panic!("node {at} did not start: {}", ended.log));
        self.nodes.insert(at, node);
    }
}

/// A Unix socket, because the node may be in another network namespace.
fn redis_socket(setup: &NodeSetup) -> String {
    setup
        .data()
        .with_file_name("redis.sock")
        .display()
        .to_string()
}

fn configure(setup: NodeSetup, at: usize, settings: Settings) -> NodeSetup {
    let socket = redis_socket(&setup);
    let named = setup
        .with("SOJOURN_METRICS_LISTEN", &free_address())
        .with("SOJOURN_REDIS_LISTEN", &socket)
        .with("SOJOURN_CLUSTER_NAME", &format!("node-{at}"));
    settings
        .iter()
        .fold(named, |setup, &(name, value)| setup.with(name, value))
}

/// Transfers leadership to this voter. Retries, because that is refused until it has caught up.
pub fn transfer_to(setup: &NodeSetup) {
    let id = node_id(setup);
    until("the chosen node leads", || {
        setup.run(&["cluster", "transfer", &id]);
        leads(setup)
    });
}

pub fn change_leader(voters: &[NodeSetup]) {
    transfer_to(&voters[(leading(voters) + 1) % voters.len()]);
}
