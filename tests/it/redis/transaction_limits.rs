//! Transaction limits: a transaction that meets a limit changes nothing, and any other has the effect
//! that it has in redis-server. The leader and a follower answer alike.

use super::large_collections::{KEYS, random_command, run_on_both};
use crate::fixtures::redis::connect;
use crate::fixtures::redis::wire::RespClient;
use crate::fixtures::seeded_rng::SeededRng;
use crate::harness::{TestCluster, tuning};
use crate::kit::redis_server::RedisServer;

const COMMANDS_PER_TRANSACTION: usize = 3;
const MEGABYTE: usize = 1_000_000;

/// Runs commands in a transaction, and returns the reply to `EXEC`.
async fn transact(client: &mut RespClient, lines: &[String]) -> String {
    let lines = lines.iter().map(String::as_str);
    let all: Vec<_> = ["MULTI"].into_iter().chain(lines).chain(["EXEC"]).collect();
    client.pipeline(&all).await.pop().expect("read the replies")
}

/// Commands that meet a limit, with a part of its error.
fn excesses() -> Vec<(&'static str, Vec<String>)> {
    let copies = |count| (0..count).map(|n| format!("COPY large copy{n}")).collect();
    vec![
        (
            "ran for too long",
            vec!["EVAL repeat\tuntil\tfalse 0".into()],
        ),
        ("reply would be too large", vec!["GET large".into(); 70]),
        ("too much is written", copies(105)),
        (
            "maximum allowed size",
            vec!["SETRANGE large 9000000 x".into()],
        ),
    ]
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow and needs redis-server (tests/all)"]
async fn transactions_match_redis_or_change_nothing() {
    let (mut rng, seed) = SeededRng::seeded();
    eprintln!("TEST_SEED={seed}");
    let cluster = TestCluster::tuned(
        3,
        tuning::real_time_limits(),
        &[("redis.listen", "127.0.0.1:0")],
    )
    .await;
    let server = RedisServer::start(&[]);
    let leader = cluster.leader().await;
    for node in [leader, (leader + 1) % 3] {
        let mut clients = [
            connect(&cluster.nodes[node]).await,
            RespClient::connect(server.address).await,
        ];
        for client in &mut clients {
            client.run_line("HELLO 3").await;
            client.run(&["SET", "large", &"x".repeat(MEGABYTE)]).await;
        }
        for (why, excess) in excesses() {
            for at in 0..=COMMANDS_PER_TRANSACTION {
                let lines: Vec<_> = (0..COMMANDS_PER_TRANSACTION)
                    .map(|_| random_command(&mut rng))
                    .collect();
                let excessive = [&lines[..at], &excess, &lines[at..]].concat();
                let reply = transact_patiently(&mut clients[0], &excessive).await;
                assert!(reply.starts_with("-EXECABORT"), "{why}: {reply:.200}");
                assert!(reply.contains(why), "{why}: {reply}");
                assert_same_keys(&mut clients).await;

                let reply = transact_patiently(&mut clients[0], &lines).await;
                assert!(reply.starts_with('['), "{reply}");
                transact(&mut clients[1], &lines).await;
                assert_same_keys(&mut clients).await;
            }
        }
    }
}

/// Repeats a transaction while a slow command of the app still runs.
async fn transact_patiently(client: &mut RespClient, lines: &[String]) -> String {
    for _ in 0..60 {
        let reply = transact(client, lines).await;
        if !reply.starts_with("-TRYAGAIN") {
            return reply;
        }
    }
    panic!("the slow command still runs");
}

async fn assert_same_keys(clients: &mut [RespClient; 2]) {
    run_on_both(clients, "EXISTS copy0").await;
    for (_, _, list) in KEYS {
        run_on_both(clients, list).await;
    }
}

#[tokio::test]
async fn full_memory_refuses_a_transaction_whole_on_every_node() {
    let settings = [
        ("redis.listen", "127.0.0.1:0"),
        ("sessions.memory_max", "8MiB"),
    ];
    let cluster = TestCluster::with(2, &settings).await;
    let fill = |n| format!("SETRANGE filler{n} {MEGABYTE} x");
    let lines = ["INCR n".into(), fill(0), fill(1), fill(2), "INCR n".into()];
    let mut client = connect(&cluster.nodes[0]).await;
    for n in 3..8 {
        assert_eq!(client.run_line(&fill(n)).await, ":1000001");
    }
    for node in &cluster.nodes {
        let mut client = connect(node).await;
        let reply = transact(&mut client, &lines).await;
        assert!(
            reply.starts_with("-EXECABORT Transaction discarded because of: OOM"),
            "{reply}"
        );
        assert_eq!(client.run_line("DBSIZE").await, ":5");
    }
}

#[tokio::test]
#[ignore = "is slow (.ci/run)"]
async fn committed_write_keeps_its_reply_beside_large_ones_on_every_node() {
    let settings = [("redis.listen", "127.0.0.1:0")];
    let cluster = TestCluster::tuned(3, tuning::patient_writes(), &settings).await;
    let leader = cluster.leader().await;
    let lines = ["INCR n".into(), format!("MGET{}", " large".repeat(40))];
    for (count, node) in [(1, leader), (2, (leader + 1) % 3)] {
        let mut client = connect(&cluster.nodes[node]).await;
        client.run(&["SET", "large", &"x".repeat(MEGABYTE)]).await;
        let reply = transact(&mut client, &lines).await;
        assert!(reply.starts_with(&format!("[:{count}, [")), "{reply:.200}");
        assert!(reply.len() > 40 * MEGABYTE);
    }
}
