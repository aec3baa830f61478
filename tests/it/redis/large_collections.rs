//! Large collections: random commands get the replies of redis-server, while collections grow beyond the
//! size at which they change by member and shrink again, and while the node restarts.

use std::collections::{BTreeMap, BTreeSet};

use super::start_three_nodes;
use crate::fixtures::redis::wire::RespClient;
use crate::fixtures::redis::{connect, start_open_node};
use crate::fixtures::seeded_rng::SeededRng;
use crate::kit::redis_server::RedisServer;

const COMMANDS_PER_RUN: usize = 2_000;
const COMMANDS_PER_RESTART: usize = 500;
/// Members are drawn from this many names.
const NAMES: u64 = 3_000;

/// Commands with placeholders. `h`, `s`, `z` and `l` are one of two keys of that type, `m` a member, `f`
/// a score, `n` a rank and `c` a count. Words after `*` are repeated for a run of members, and `a/b` is one
/// of these words. All members of `lex` have the same score.
const SHAPES: &[&str] = &[
    "HSET h * m f",
    "HDEL h * m",
    "HMGET h * m",
    "HSET/HSETNX/HINCRBY h m n",
    "HGET/HEXISTS/HSTRLEN/HDEL h m",
    "HLEN/HKEYS/HVALS/HGETALL h",
    "SADD/SREM/SMISMEMBER s * m",
    "SADD/SREM/SISMEMBER s m",
    "SCARD/SMEMBERS s",
    "SMOVE s s m",
    "SINTER/SUNION/SDIFF s s",
    "SINTERSTORE/SUNIONSTORE/SDIFFSTORE s s s",
    "SINTERCARD 2 s s",
    "SINTERCARD 2 s s LIMIT c",
    "SUNIONSTORE/SDIFFSTORE s0 s0 few",
    "ZINTERSTORE/ZUNIONSTORE z 2 z few WEIGHTS 2 -1 AGGREGATE SUM/MIN/MAX",
    "SADD few m m m",
    "ZADD z CH/GT/NX * f m",
    "ZREM/ZMSCORE z * m",
    "ZINCRBY/ZADD z f m",
    "ZSCORE/ZRANK/ZREVRANK/ZREM z m",
    "ZRANGE/ZREVRANGE z n n WITHSCORES",
    "ZRANGEBYSCORE/ZREVRANGEBYSCORE z f f LIMIT c n",
    "ZCOUNT/ZREMRANGEBYSCORE z f f",
    "ZREMRANGEBYRANK z n n",
    "ZPOPMIN/ZPOPMAX z c",
    "ZUNIONSTORE/ZINTERSTORE z 2 z s",
    "ZADD lex * 0 m",
    "ZREMRANGEBYLEX lex - +",
    "ZRANGEBYLEX/ZREVRANGEBYLEX/ZLEXCOUNT/ZREMRANGEBYLEX lex [m (m",
    "LPUSH/RPUSH l * m",
    "RPUSH l * same m",
    "LPUSH/RPUSHX l m",
    "LPOP/RPOP l c",
    "LINDEX l n",
    "LRANGE/LTRIM l n n",
    "LSET l n m",
    "LREM l n same",
    "LREM l 0 same",
    "LINSERT l BEFORE/AFTER m m",
    "LPOS l same RANK n COUNT 3",
    "LPOS l m MAXLEN c",
    "LMOVE l l LEFT/RIGHT LEFT/RIGHT",
    "RENAME/RENAMENX s s",
    "RENAME l l",
    "COPY z z REPLACE",
    "EXPIREAT h 4000000000",
    "EXPIRETIME/PERSIST h",
];

/// For each key, the commands that count and list its members.
pub(super) const KEYS: [(&str, &str, &str); 9] = [
    ("h0", "HLEN", "HGETALL h0"),
    ("h1", "HLEN", "HGETALL h1"),
    ("s0", "SCARD", "SMEMBERS s0"),
    ("s1", "SCARD", "SMEMBERS s1"),
    ("z0", "ZCARD", "ZRANGE z0 0 -1 WITHSCORES"),
    ("z1", "ZCARD", "ZRANGE z1 0 -1 WITHSCORES"),
    ("lex", "ZCARD", "ZRANGE lex 0 -1"),
    ("l0", "LLEN", "LRANGE l0 0 -1"),
    ("l1", "LLEN", "LRANGE l1 0 -1"),
];

fn member(number: u64) -> String {
    format!("member-{:013}", number % NAMES)
}

fn random_word(rng: &mut SeededRng, word: &str, number: u64) -> String {
    let mut one_of = |choices: &[u64]| choices[rng.below(choices.len() as u64) as usize];
    let range = one_of(&[3, 200, 3_000]);
    match word {
        "h" | "s" | "z" | "l" => format!("{word}{}", rng.below(2)),
        "m" | "[m" | "(m" => format!("{}{}", &word[..word.len() - 1], member(number)),
        "f" => format!("{}.5", rng.below(100) as i64 - 20),
        "n" => (rng.below(2 * range) as i64 - range as i64).to_string(),
        "c" => rng.below(range).to_string(),
        _ => {
            let choices: Vec<_> = word.split('/').collect();
            choices[rng.below(choices.len() as u64) as usize].to_owned()
        }
    }
}

pub(super) fn random_command(rng: &mut SeededRng) -> String {
    let shape = SHAPES[rng.below(SHAPES.len() as u64) as usize];
    let (once, repeated) = shape.split_once(" * ").unwrap_or((shape, ""));
    let mut words = Vec::new();
    for word in once.split(' ') {
        let number = rng.below(NAMES);
        words.push(random_word(rng, word, number));
    }
    let first = rng.below(NAMES);
    let count = [2, 60, 60, 300, 1_500, NAMES][rng.below(6) as usize];
    for number in first..first + count {
        let group = repeated.split_terminator(' ');
        words.extend(group.map(|word| random_word(rng, word, number)));
    }
    words.join(" ")
}

/// The items of a formatted reply.
fn items(reply: &str) -> Vec<&str> {
    let list = reply.trim_matches(['~', '[', ']', '{', '}']);
    list.split_terminator(", ").collect()
}

/// Sends a command to both servers, and returns the reply, which must be the same.
pub(super) async fn run_on_both(clients: &mut [RespClient; 2], line: &str) -> String {
    let reply = clients[0].run_line(line).await;
    let expected = clients[1].run_line(line).await;
    let [mut ours, mut theirs] = [items(&reply), items(&expected)];
    if reply.starts_with(['~', '{']) || line.starts_with("HKEYS") || line.starts_with("HVALS") {
        ours.sort_unstable();
        theirs.sort_unstable();
    }
    assert!(
        ours == theirs,
        "{line:.200}\nSojourn {reply:.500}\nRedis   {expected:.500}"
    );
    reply
}

/// The items of all pages of a scan.
async fn scan_all(client: &mut RespClient, command: &str, key: &str) -> BTreeSet<String> {
    let mut all = BTreeSet::new();
    let mut cursor = "0".to_owned();
    loop {
        let reply = client
            .run(&[command, key, &cursor, "MATCH", "*1", "COUNT", "200"])
            .await;
        let (next, page) = reply[2..].split_once(", ").expect("split the page");
        let page = items(page);
        let words_per_member = if command == "SSCAN" { 1 } else { 2 };
        all.extend(page.chunks(words_per_member).map(|member| member.join(" ")));
        if next == "0" {
            return all;
        }
        cursor = next.to_owned();
    }
}

#[tokio::test]
#[ignore = "is slow and needs redis-server (tests/all)"]
async fn large_collections_match_redis_across_restarts() {
    let (mut rng, seed) = SeededRng::seeded();
    eprintln!("TEST_SEED={seed}");
    let mut node = start_open_node().await;
    let server = RedisServer::start(&[]);
    let mut clients = [
        connect(&node).await,
        RespClient::connect(server.address).await,
    ];
    // for each type, whether a key has become large, and small again
    let mut crossings = BTreeSet::new();
    let mut was_large = BTreeMap::new();
    for round in 0..COMMANDS_PER_RUN / COMMANDS_PER_RESTART {
        for client in &mut clients {
            client.run_line("HELLO 3").await;
        }
        for sent in 0..COMMANDS_PER_RESTART {
            let line = random_command(&mut rng);
            run_on_both(&mut clients, &line).await;
            if let Some((key, count, _)) = KEYS
                .iter()
                .find(|(key, ..)| line.split(' ').nth(1) == Some(key))
            {
                let count = run_on_both(&mut clients, &format!("{count} {key}")).await;
                let count: usize = count[1..].parse().expect("parse the count");
                let is_large = count > 512;
                if !(65..=512).contains(&count)
                    && was_large.insert(key, is_large) == Some(!is_large)
                {
                    crossings.insert((key.trim_end_matches(['0', '1']), is_large));
                }
            }
            // a backup writes a snapshot, so the restart replays only the commands after it
            if round % 2 == 1 && sent == COMMANDS_PER_RESTART / 2 {
                let file = node.data().with_file_name(format!("backup{round}"));
                node.done(&["backup", &file.display().to_string()]).await;
            }
        }
        node.restart().await;
        clients[0] = connect(&node).await;
        clients[0].run_line("HELLO 3").await;
        for (_, _, list) in KEYS {
            run_on_both(&mut clients, list).await;
        }
        for (command, key) in [("HSCAN", "h0"), ("SSCAN", "s0"), ("ZSCAN", "z0")] {
            let ours = scan_all(&mut clients[0], command, key).await;
            assert_eq!(ours, scan_all(&mut clients[1], command, key).await);
        }
    }
    let has_crossed = |kind| [true, false].map(|is_large| crossings.contains(&(kind, is_large)));
    assert_eq!(["h", "l", "s", "z"].map(has_crossed), [[true; 2]; 4]);
}

#[tokio::test]
async fn edits_reach_waiters_watchers_and_caches_on_other_nodes() {
    let cluster = start_three_nodes().await;
    let mut writer = connect(&cluster.nodes[0]).await;
    let mut waiter = connect(&cluster.nodes[1]).await;
    let mut reader = connect(&cluster.nodes[2]).await;
    let members: Vec<_> = (0..300).map(member).collect();
    writer
        .run_line(&format!("RPUSH staged {}", members.join(" ")))
        .await;
    reader
        .pipeline(&["HELLO 3", "CLIENT TRACKING ON", "LLEN staged"])
        .await;
    waiter.run_line("WATCH staged").await;

    assert_eq!(writer.run_line("LPUSH staged first").await, ":301");
    assert_eq!(reader.read_reply().await, ">[$invalidate, [$staged]]");
    let replies = waiter.pipeline(&["MULTI", "LPOP staged", "EXEC"]).await;
    assert_eq!(replies[2], "_");

    let rename = async {
        let is_waiting = async || {
            reader
                .run_line("INFO clients")
                .await
                .contains("blocked_clients:1")
        };
        crate::harness::eventually("the client waits", is_waiting).await;
        writer.run_line("RENAME staged queue").await
    };
    let mut waiter = connect(&cluster.nodes[2]).await;
    let (popped, _) = tokio::join!(waiter.run_line("BLPOP queue 0"), rename);
    assert_eq!(popped, "[$queue, $first]");
}
