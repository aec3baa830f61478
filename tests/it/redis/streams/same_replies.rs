//! Same replies: commands on streams get the replies of redis-server, byte for byte.
//!
//! Nothing has to be ignored. All random streams have IDs in the future, so `*` generates the same ID on
//! both servers. And redis-server gets one entry in each node of a stream, so it trims exactly for `~` too.

use super::FUTURE_MS;
use crate::fixtures::redis::wire::RespClient;
use crate::fixtures::redis::{connect, start_open_node};
use crate::fixtures::seeded_rng::SeededRng;
use crate::kit::redis_server::RedisServer;
use crate::redis::dialogue::{Step, play_on_cluster, play_on_redis};
use crate::redis::random_commands::{CommandGenerator, run_raw};
use crate::redis::start_three_nodes;

const COMMANDS_PER_RUN: u64 = 3_000;
/// The time in the IDs advances by a millisecond after this many commands.
const COMMANDS_PER_MS: u64 = 20;
/// Runs its arguments as a command. It declares half of the keys.
const SCRIPT: [&str; 7] = [
    "EVAL",
    "return redis.pcall(unpack(ARGV))",
    "4",
    "a",
    "b",
    "c",
    "d",
];

/// Half of all commands are among these, so that the streams grow.
///
/// Besides the placeholders of [`CommandGenerator`], `NEW` is an ID with the present time, `OLD` a recent one,
/// `(OLD` the same as an exclusive bound, `BAD` a malformed one, and `LONG` a value of 5 kB.
const ADD_SHAPES: &[&str] = &[
    "XADD k NEW m v",
    "XADD k NEW m LONG m v",
    "XADD k NOMKSTREAM/nomkstream */NEW m v",
];

const OTHER_SHAPES: &[&str] = &[
    "XADD k MAXLEN n NEW m v",
    "XADD k NOMKSTREAM maxlen =/~ n * m v",
    "XADD k MINID =/~ OLD/BAD NOMKSTREAM NEW m v",
    "XADD k MAXLEN =/~ 5 LIMIT 0/1000/-1/x NEW m v",
    "XADD k MAXLEN/LIMIT 5 MINID/MAXLEN OLD NEW m v",
    "XADD k OLD/BAD/0/0-0/-/+/$ m v",
    "XADD k NEW m",
    "XADD k NEW m v m",
    "XTRIM k MAXLEN n",
    "XTRIM k MINID OLD/OLD/NEW/BAD/0/-",
    "XTRIM k MAXLEN/MINID/LIMIT/NOSUCH =/~ 3",
    "XTRIM k MINID ~ OLD LIMIT 0/1000/-1/x",
    "XTRIM k MAXLEN 5 LIMIT/NOMKSTREAM",
    "XDEL k OLD",
    "XDEL k OLD OLD OLD OLD OLD OLD OLD/BAD/+",
    "XLEN k",
    "XRANGE k - +",
    "XRANGE k -/OLD/(OLD +/OLD/(OLD",
    "XRANGE k -/OLD/(OLD + COUNT/count n",
    "XREVRANGE k +/OLD/(OLD -/OLD/(OLD",
    "XREVRANGE k +/OLD/(OLD - COUNT n",
    "XRANGE/XREVRANGE k BAD/(-/(0-0/+/- BAD/(+/(0-0/+/-",
    "XRANGE/XREVRANGE k - + COUNT/NOSUCH",
    "XREAD STREAMS k 0/OLD/OLD/$/BAD/-/>",
    "XREAD COUNT n streams k k 0-0/OLD/$ OLD",
    "XREAD BLOCK 1/1/-1/x COUNT 2 STREAMS k OLD/$",
    "XREAD STREAMS/COUNT/NOSUCH k k OLD",
    "XADD/XTRIM/XDEL/XRANGE/XREVRANGE/XREAD k",
    "TYPE/EXISTS/PERSIST/DEL k",
    "RENAME/RENAMENX/COPY k k",
    "COPY k k REPLACE",
    "EXPIRE k t",
    "GET/LLEN/HGETALL/SCARD/ZCARD/INCR k",
    "SETNX/RPUSH/SADD k x",
    "MULTI",
    "EXEC",
    "EXEC/EXEC/DISCARD",
];

/// Replaces a placeholder that only streams have.
fn fill_in(word: Vec<u8>, now_ms: u64, rng: &mut SeededRng) -> Vec<u8> {
    const SEQUENCES: [&str; 5] = ["", "-0", "-1", "-2", "-*"];
    const MALFORMED: [&str; 6] = ["", "x", "1-", "1-x", "1-2-3", "18446744073709551616"];
    let recent_ms = now_ms - rng.below(8);
    // only `XADD` accepts the last one
    let sequence = SEQUENCES[rng.below(4) as usize];
    let text = match word.as_slice() {
        b"NEW" => format!("{now_ms}{}", SEQUENCES[rng.below(5) as usize]),
        b"OLD" => format!("{recent_ms}{sequence}"),
        b"(OLD" => format!("({recent_ms}{sequence}"),
        b"BAD" => MALFORMED[rng.below(6) as usize].to_owned(),
        b"LONG" => "x".repeat(5_000),
        _ => return word,
    };
    text.into_bytes()
}

fn random_command(generator: &mut CommandGenerator, now_ms: u64) -> Vec<Vec<u8>> {
    let mut command = Vec::new();
    for word in generator.next() {
        command.push(fill_in(word, now_ms, &mut generator.rng));
    }
    // later versions of Redis differ from 7.0 in what `BLOCK` does in a script
    let suits_script = command[0].starts_with(b"X") && command[1] != b"BLOCK";
    if suits_script && generator.rng.below(4) == 0 {
        return [SCRIPT.map(Vec::from).to_vec(), command].concat();
    }
    command
}

#[tokio::test]
#[ignore = "needs redis-server (.ci/run)"]
async fn random_commands_match_redis() {
    let (rng, seed) = SeededRng::seeded();
    let mut shapes = ADD_SHAPES.repeat(OTHER_SHAPES.len() / ADD_SHAPES.len());
    shapes.extend(OTHER_SHAPES);
    let mut generator = CommandGenerator { rng, shapes };
    let mut node = start_open_node().await;
    // at the default rate, a timeout of a millisecond takes a hundred
    let server = RedisServer::start(&["--stream-node-max-entries", "1", "--hz", "500"]);
    let mut sent = Vec::new();
    for hello in ["HELLO 2", "HELLO 3"] {
        // the second run continues with the streams that the node has rebuilt from its log
        node.restart().await;
        let mut node_client = connect(&node).await;
        let mut redis_client = RespClient::connect(server.address).await;
        node_client.run_line(hello).await;
        redis_client.run_line(hello).await;
        for _ in 0..COMMANDS_PER_RUN {
            let now_ms = FUTURE_MS + sent.len() as u64 / COMMANDS_PER_MS;
            let command = random_command(&mut generator, now_ms);
            let line = command.join(&b' ').escape_ascii().to_string();
            sent.push(format!("{line:.200}"));
            let reply = run_raw(&mut node_client, &command).await;
            let expected = run_raw(&mut redis_client, &command).await;
            assert!(
                reply == expected,
                "{hello}, seed {seed}, after {:#?}\nSojourn {}\nRedis   {}",
                &sent[sent.len().saturating_sub(12)..],
                reply.escape_ascii(),
                expected.escape_ascii()
            );
        }
    }
}

/// What random commands leave out: keyspace events, `SCAN`, and the smallest and the largest ID.
const DIALOGUE: &[Step] = &[
    (0, "CONFIG SET notify-keyspace-events Ktn", "+OK"),
    (1, "SUBSCRIBE __keyspace@0__:k", "[$subscribe, …"),
    (0, "XADD k NOMKSTREAM * a 1", "_"),
    (0, "XADD k 0-* a 1", "$0-1"),
    (1, "", "[$message, $__keyspace@0__:k, $new]"),
    (1, "", "[$message, $__keyspace@0__:k, $xadd]"),
    (3, "XTRIM k MAXLEN 1", ":0"),
    (3, "XDEL k 7-7", ":0"),
    (3, "XADD k MAXLEN 1 2 a 2", "$2-0"),
    (1, "", "[$message, $__keyspace@0__:k, $xadd]"),
    (1, "", "[$message, $__keyspace@0__:k, $xtrim]"),
    (0, "XDEL k 2", ":1"),
    (1, "", "[$message, $__keyspace@0__:k, $xdel]"),
    (0, "RPUSH list a", ":1"),
    (3, "SCAN 0 TYPE stream COUNT 1000", "[$0, [$k]]"),
    (3, "SCAN 0 TYPE list COUNT 1000", "[$0, [$list]]"),
    (
        0,
        "XADD k 2-0 a 3",
        "-ERR The ID specified in XADD is equal or smaller…",
    ),
    (0, "XADD k 4000000000000-18446744073709551615 a 3", "$4…"),
    (1, "", "[$message, $__keyspace@0__:k, $xadd]"),
    (0, "XTRIM k MINID 4000000000001", ":1"),
    (1, "", "[$message, $__keyspace@0__:k, $xtrim]"),
    (0, "XADD k * a 4", "$4000000000001-0"),
    (
        0,
        "XADD k 18446744073709551615-18446744073709551615 a 5",
        "$1…",
    ),
    (
        0,
        "XADD k * a 6",
        "-ERR The stream has exhausted the last possible ID…",
    ),
    (
        3,
        "XREAD STREAMS k 18446744073709551615-18446744073709551615",
        "_",
    ),
    (3, "XLEN k", ":2"),
];

#[tokio::test(flavor = "multi_thread")]
async fn streams_publish_events_and_are_listed() {
    play_on_cluster(&start_three_nodes().await, DIALOGUE).await;
}

#[tokio::test]
#[ignore = "needs redis-server (.ci/run)"]
async fn dialogue_matches_redis() {
    play_on_redis(DIALOGUE).await;
}
