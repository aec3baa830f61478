//! Same replies: random pipelines go to redis-server, and through a connector that keeps moving.
//!
//! The commands change and show all that a connection holds. None of them is among those for which
//! `docs/reference/connector.md` lets a move close the connection, so every reply must arrive.

use sojourn_store::decide::redis::sha1_hex;

use super::TestConnector;
use super::faulty_link::Fault;
use super::moves::Shop;
use crate::fixtures::redis::add_namespace;
use crate::fixtures::redis::wire::{RespClient, encode_command};
use crate::fixtures::seeded_rng::{SeededRng, fuzz_factor};
use crate::harness::TestCluster;
use crate::kit::redis_server::RedisServer;
use crate::redis::compatibility::supported_shapes;
use crate::redis::random_commands::{CommandGenerator, has_no_order, sorted};

const ROUNDS: u64 = 60;
const CLIENTS: usize = 4;
/// A move may change their replies or close their connection, or [`Pair`] sends them in its own order.
const LEFT_OUT: [&str; 6] = ["CONFIG", "CLIENT", "WATCH", "MULTI", "EXEC", "DISCARD"];
/// More than the window of a channel.
const LARGE_VALUE_BYTES: usize = 300_000;

type Command = Vec<Vec<u8>>;

/// A client behind the connector, and its twin at a redis-server of its own.
struct Pair {
    moving: RespClient,
    steady: RespClient,
    generator: CommandGenerator,
    /// The hashes of the scripts that it has sent. Like ioredis, it never sends one twice.
    scripts: Vec<String>,
    is_in_transaction: bool,
    unanswered: Vec<Command>,
    _server: RedisServer,
}

fn command(line: &str) -> Command {
    line.split(' ').map(Vec::from).collect()
}

impl Pair {
    async fn connect(connector: &TestConnector, url: &str, rng: SeededRng) -> Self {
        let server = RedisServer::start(&[]);
        let mut moving = connector.connect(url).await;
        let mut shapes = supported_shapes(&mut moving).await;
        shapes.retain(|shape| !LEFT_OUT.iter().any(|name| shape.starts_with(name)));
        Self {
            moving,
            steady: RespClient::connect(server.address).await,
            generator: CommandGenerator { rng, shapes },
            scripts: Vec::new(),
            is_in_transaction: false,
            unanswered: Vec::new(),
            _server: server,
        }
    }

    fn next_command(&mut self) -> Command {
        let rng = &mut self.generator.rng;
        let number = rng.below(1_000);
        let line = match rng.below(24) {
            0..3 => {
                self.is_in_transaction = !self.is_in_transaction;
                if self.is_in_transaction {
                    "MULTI"
                } else {
                    "EXEC"
                }
                .to_owned()
            }
            3..6 if !self.scripts.is_empty() => {
                let sha = &self.scripts[number as usize % self.scripts.len()];
                format!("EVALSHA {sha} 1 counter")
            }
            // an aborted transaction would not run it
            3..8 if !self.is_in_transaction => {
                let call = if number.is_multiple_of(2) {
                    "incr"
                } else {
                    "get"
                };
                let text = format!("return{{redis.call('{call}',KEYS[1]),{number}}}");
                self.scripts.push(sha1_hex(text.as_bytes()));
                format!("EVAL {text} 1 counter")
            }
            6..9 => format!(
                "SET large {} GET",
                "x".repeat(LARGE_VALUE_BYTES + number as usize)
            ),
            // the node's Bloom filter would often take a hash of zeros for that of a script which was sent
            9 => format!("EVALSHA {} 0", sha1_hex(b"never sent")),
            10 => format!("CLIENT SETNAME n{number}"),
            11 => "CLIENT GETNAME".to_owned(),
            12 => format!("SELECT {}", number % 3),
            13 if !self.is_in_transaction => format!("HELLO {}", 2 + number % 2),
            14 => format!("RPUSH jobs {number}"),
            15 => "BLPOP jobs 0.01".to_owned(),
            _ => return self.generator.next(),
        };
        command(&line)
    }

    async fn send_pipeline(&mut self) {
        for _ in 0..=self.generator.rng.below(8) {
            let command = self.next_command();
            let bytes = encode_command(&Vec::from_iter(command.iter().map(Vec::as_slice)));
            self.steady.send_bytes(&bytes).await;
            self.moving.send_bytes(&bytes).await;
            self.unanswered.push(command);
        }
    }

    async fn compare_replies(&mut self, context: &str) {
        for command in self.unanswered.drain(..) {
            let shown = format!(
                "{context}: {:.100}",
                command.join(&b' ').escape_ascii().to_string()
            );
            let expected = self
                .steady
                .try_read_raw_reply()
                .await
                .expect("read from Redis");
            let reply = self.moving.try_read_raw_reply().await;
            let reply = reply.unwrap_or_else(|| panic!("{shown}: the connection has closed"));
            // the reply to `HELLO` has the client's ID
            let is_same = reply == expected
                || (command[0] == b"HELLO" && reply[0] == expected[0])
                || (has_no_order(&command) && sorted(&reply) == sorted(&expected));
            assert!(
                is_same,
                "{shown}\nSojourn {:.500}\nRedis   {:.500}",
                reply.escape_ascii().to_string(),
                expected.escape_ascii().to_string()
            );
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs redis-server (.ci/run)"]
async fn replies_match_redis_while_the_connector_moves() {
    let (mut rng, seed) = SeededRng::seeded();
    let mut cluster = TestCluster::start(3).await;
    let mut urls = Vec::new();
    for number in 0..CLIENTS {
        urls.push(add_namespace(&cluster.nodes[0], &format!("app{number}")).await);
    }
    let connector = TestConnector::of(&cluster.nodes[0]).await;
    let mut pairs = Vec::new();
    for url in &urls {
        pairs.push(Pair::connect(&connector, url, rng.split()).await);
    }
    for round in 0..ROUNDS * fuzz_factor() {
        // otherwise the clients pause during the move, also inside their transactions
        let is_in_flight = rng.below(2) == 0;
        let has_move = rng.below(3) == 0;
        let leader = cluster.leader().await;
        let talk = async {
            for pair in &mut pairs {
                pair.send_pipeline().await;
            }
            for pair in &mut pairs {
                pair.compare_replies(&format!("seed {seed}, round {round}"))
                    .await;
            }
        };
        let restart = async {
            if has_move {
                cluster.nodes[leader].restart().await;
            }
        };
        if is_in_flight {
            tokio::join!(talk, restart);
        } else {
            restart.await;
            talk.await;
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow and needs redis-server (tests/all)"]
async fn replies_match_redis_while_links_break() {
    let (mut rng, seed) = SeededRng::seeded();
    let Shop {
        node,
        link,
        connector,
        mut direct,
        ..
    } = Shop::start().await;
    let mut pairs = Vec::new();
    for number in 0..CLIENTS {
        let url = add_namespace(&node, &format!("app{number}")).await;
        pairs.push(Pair::connect(&connector, &url, rng.split()).await);
    }
    for round in 0..ROUNDS * fuzz_factor() {
        let fault =
            [Fault::Cut, Fault::LoseReplies, Fault::HoldCommands].get(rng.below(8) as usize);
        let switch = fault.map(|fault| link.apply(*fault));
        let talk = pairs.iter_mut().map(async |pair| {
            pair.send_pipeline().await;
            pair.compare_replies(&format!("seed {seed}, round {round}"))
                .await;
        });
        let cut = async {
            // meanwhile the node runs some of the commands
            for _ in 0..rng.below(5) {
                direct.run_line("INCR commits").await;
            }
            if let Some(switch) = switch {
                switch.send_replace(Fault::Cut);
            }
        };
        tokio::join!(futures_util::future::join_all(talk), cut);
    }
}
