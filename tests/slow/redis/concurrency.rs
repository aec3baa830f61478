//! Redis concurrency: compares three nodes with redis-server while keys expire under load.
//!
//! Replies differ from run to run, so the test checks `rules` instead of bytes. redis-server goes
//! first, which shows that they are Redis's rules. In each round, the clients of `load`,
//! `renewals`, `waiter` and `subscribers` record a `history`. The seed fixes what each client
//! chooses, but not how the clients interleave. `TEST_NEW_BINARY` names another program to test.

mod command;
mod connection;
mod history;
mod load;
mod renewals;
mod report;
mod round;
mod rules;
mod subscribers;
mod waiter;

use crate::distance::{STEADY_LEADER, new_setup};
use crate::fixtures::redis::split_url;
use crate::fixtures::redis::wire::RespClient;
use crate::fixtures::seeded_rng::SeededRng;
use crate::harness::free_address;
use crate::harness::program::{NodeProcess, NodeSetup};
use crate::kit::cluster::together;
use crate::kit::redis_server::RedisServer;
use connection::Server;
use report::Report;
use round::Round;

/// The waiter and the subscribers visit each node twice.
const ROUNDS_MIN: usize = 6;
/// On a busy machine, fewer cases can be judged, so it can take more rounds to exercise each rule.
const ROUNDS_MAX: usize = 60;

const APP: &str = "shop";

#[tokio::test]
#[ignore = "needs redis-server (.ci/run)"]
async fn concurrent_clients_see_the_rules_of_redis() {
    let redis = RedisServer::start(&[]);
    assert_rules_hold("redis-server", &add_redis_user(&redis).await).await;
    drop(redis);

    let cluster = Cluster::start();
    assert_rules_hold("Sojourn", &cluster.add_app()).await;
}

async fn assert_rules_hold(name: &str, server: &Server) {
    let (mut rng, seed) = SeededRng::seeded();
    let mut report = Report::default();
    for number in 0..ROUNDS_MAX {
        let history = Round { server, number }.run(&mut rng).await;
        report.add(&history);
        if number + 1 >= ROUNDS_MIN && report.is_conclusive() {
            break;
        }
    }
    let summary = format!("{name} with TEST_SEED={seed}, {report}");
    assert!(report.has_passed(), "{summary}");
    println!("{summary}");
}

async fn add_redis_user(redis: &RedisServer) -> Server {
    let password = "password";
    let command = format!("ACL SETUSER {APP} on >{password} allkeys allchannels allcommands");
    let mut client = RespClient::connect(redis.address).await;
    assert_eq!(client.run_line(&command).await, "+OK");
    Server::new(vec![redis.address], APP, password)
}

/// Three processes with real clocks, and with the default of `redis.reads`.
struct Cluster {
    _nodes: Vec<NodeProcess>,
    setups: [NodeSetup; 3],
}

impl Cluster {
    fn start() -> Self {
        let setups = std::array::from_fn(|_| {
            new_setup()
                .with("SOJOURN_CLUSTER_LISTEN", &free_address().to_string())
                .with("SOJOURN_REDIS_LISTEN", &free_address().to_string())
                .with(STEADY_LEADER.0, STEADY_LEADER.1)
        });
        Self {
            _nodes: together(&setups),
            setups,
        }
    }

    fn add_app(&self) -> Server {
        let url = self.setups[0].done(&["app", "add", APP, "--redis", "--yes"]);
        let (user, password, _) = split_url(url.trim_end());
        let addresses = self.setups.iter().map(|setup| {
            let address = setup.setting("SOJOURN_REDIS_LISTEN");
            address.parse().expect("parse the address")
        });
        Server::new(addresses.collect(), user, password)
    }
}
