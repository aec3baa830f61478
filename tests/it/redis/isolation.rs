//! Isolation: clients in two namespaces and in the unnamed keyspace send random commands to one node. Each
//! must get the replies, messages and notifications that it gets from a node of its own.

use sojourn_redis::keyspace::all_commands;
use sojourn_store::jobs::Job;

use super::random_commands::{CommandGenerator, SHAPES, has_no_order, run_raw, sorted};
use super::{PASSWORD, start_node_with_password};
use crate::fixtures::redis::wire::RespClient;
use crate::fixtures::redis::{add_namespace, connect, connect_to};
use crate::fixtures::seeded_rng::SeededRng;
use crate::harness::TestNode;

const COMMANDS: usize = 3_000;
/// One name begins with the other. `None` is the user `default`.
const PARTIES: [Option<&str>; 3] = [Some("shop"), Some("shop.2"), None];

/// What the comparison with Redis leaves out. Counts are so high that nothing is left to chance.
const FURTHER_SHAPES: &[&str] = &[
    "BLMOVE k k LEFT RIGHT 0.001",
    "BLPOP k k 0.001",
    "BRPOP k 0.001",
    "BRPOPLPUSH k k 0.001",
    "BZPOPMAX k 0.001",
    "BZPOPMIN k 0.001",
    "CONFIG GET notify-keyspace-events",
    "CONFIG SET notify-keyspace-events KEA/KEA/Kg$/Elshz",
    "EVAL return(redis.call('keys','*')) 0",
    "EVAL return(redis.call('incr',KEYS[1])) 1 k",
    "EVAL return(redis.call('publish','news',ARGV[1])) 0 v",
    "EVAL_RO return(redis.call('dbsize')) 0",
    "EXPIRETIME k",
    "FLUSHALL",
    "FLUSHDB",
    "HINCRBYFLOAT k m f",
    "HRANDFIELD k 100",
    "HSCAN k 0",
    "INCRBYFLOAT k f",
    "INFO keyspace",
    "PEXPIRETIME k",
    "PTTL k",
    "PUBLISH news v",
    "PUBSUB NUMPAT",
    "RANDOMKEY",
    "SCAN 0 COUNT 1000",
    "SELECT 0/1/15",
    "SET \0ns:shop\0\0a v",
    "SET \0shop v",
    "SET k {\"cookie\":{},\"userId\":17}",
    "SOJOURN.REVOKE 17",
    "SOJOURN.SESSIONS 17",
    "SPOP k 100",
    "SPUBLISH news v",
    "SRANDMEMBER k 100",
    "SSCAN k 0",
    "TIME",
    "TTL k",
    "XADD k 1-* m v",
    "XDEL k 1-0/1-1",
    "XLEN k",
    "XRANGE k - +",
    "XREAD STREAMS k k 0 1-0",
    "XREVRANGE k + -",
    "XSETID k 1-5",
    "XTRIM k MAXLEN 1",
    "ZLEXCOUNT k - +",
    "ZRANGEBYLEX k - +",
    "ZREMRANGEBYLEX k [m1 [m2",
    "ZREVRANGEBYLEX k + -",
];

struct Clients {
    commands: RespClient,
    subscriber: RespClient,
}

impl Clients {
    async fn open(node: &TestNode, app: Option<&str>) -> Self {
        let [commands, mut subscriber] = match app {
            Some(name) => {
                let url = add_namespace(node, name).await;
                [connect_to(&url).await, connect_to(&url).await]
            }
            None => [
                connect_as_default(node).await,
                connect_as_default(node).await,
            ],
        };
        node.run_job(Job::SessionIndex).await;
        subscriber.run_line("PSUBSCRIBE *").await;
        subscriber.run_line("SSUBSCRIBE news").await;
        Self {
            commands,
            subscriber,
        }
    }

    /// All messages and notifications so far.
    async fn read_messages(&mut self) -> Vec<String> {
        self.commands
            .pipeline(&["DISCARD", "PUBLISH the end"])
            .await;
        let mut messages = Vec::new();
        loop {
            let message = self.subscriber.read_reply().await;
            if message.ends_with("$the, $end]") {
                return messages;
            }
            messages.push(message);
        }
    }
}

async fn connect_as_default(node: &TestNode) -> RespClient {
    let mut client = connect(node).await;
    assert_eq!(client.run(&["AUTH", PASSWORD]).await, "+OK");
    client
}

#[test]
fn shapes_cover_every_command_of_the_table() {
    let names: Vec<String> = [SHAPES, FURTHER_SHAPES]
        .concat()
        .iter()
        .flat_map(|shape| shape.split(' ').take(1).flat_map(|names| names.split('/')))
        .map(str::to_lowercase)
        .collect();
    for spec in all_commands() {
        assert!(
            names.iter().any(|name| name == spec.name),
            "add a shape for {}",
            spec.name
        );
    }
}

#[tokio::test]
#[ignore = "is slow (.ci/run)"]
async fn each_keyspace_behaves_as_if_it_were_alone() {
    let (rng, seed) = SeededRng::seeded();
    let mut shapes = [SHAPES, FURTHER_SHAPES].concat();
    // it would close the subscribers
    shapes.retain(|shape| !shape.starts_with("CLIENT KILL"));
    let mut generator = CommandGenerator { rng, shapes };
    let shared_node = start_node_with_password().await;
    let mut parties = Vec::new();
    for app in PARTIES {
        let own_node = start_node_with_password().await;
        let shared = Clients::open(&shared_node, app).await;
        let alone = Clients::open(&own_node, app).await;
        parties.push(Party {
            app,
            shared,
            alone,
            is_in_multi: false,
            _own_node: own_node,
        });
    }
    for party in &mut parties {
        party
            .compare(
                &["CONFIG", "SET", "notify-keyspace-events", "KEA"].map(Vec::from),
                seed,
            )
            .await;
    }
    for _ in 0..COMMANDS {
        let party = generator.rng.below(PARTIES.len() as u64) as usize;
        parties[party].compare(&generator.next(), seed).await;
    }
    for party in &mut parties {
        let expected = party.alone.read_messages().await;
        assert!(expected.len() > 20, "too few messages to compare");
        assert_eq!(
            party.shared.read_messages().await,
            expected,
            "seed {seed}, {:?}",
            party.app
        );
    }
}

struct Party {
    app: Option<&'static str>,
    shared: Clients,
    alone: Clients,
    is_in_multi: bool,
    _own_node: TestNode,
}

impl Party {
    async fn compare(&mut self, call: &[Vec<u8>], seed: u64) {
        let name = String::from_utf8_lossy(&call[0]);
        let is_unpredictable = ["RANDOMKEY", "TIME", "EXPIRETIME", "PEXPIRETIME"].contains(&&*name);
        if is_unpredictable && self.is_in_multi {
            return;
        }
        self.is_in_multi = match &*name {
            "MULTI" => true,
            "EXEC" | "DISCARD" => false,
            _ => self.is_in_multi,
        };
        let reply = run_raw(&mut self.shared.commands, call).await;
        let expected = run_raw(&mut self.alone.commands, call).await;
        let is_same = if name == "RANDOMKEY" && reply != expected {
            let key = reply
                .split(|byte| *byte == b'\n')
                .nth(1)
                .unwrap_or_default();
            self.alone
                .commands
                .run_bytes(&[b"EXISTS", key.trim_ascii_end()])
                .await
                == ":1"
        } else if is_unpredictable {
            // the clocks of the nodes differ, so this compares the type, and whether a key has a deadline
            reply[..2] == expected[..2]
        } else {
            reply == expected || has_no_order(call) && sorted(&reply) == sorted(&expected)
        };
        assert!(
            is_same,
            "seed {seed}, {:?}: {}\nshared {}\nalone  {}",
            self.app,
            call.join(&b' ').escape_ascii(),
            reply.escape_ascii(),
            expected.escape_ascii()
        );
    }
}
