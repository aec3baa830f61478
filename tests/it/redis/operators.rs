//! Operators: `INFO`, `CLIENT`, `CONFIG` and `COMMAND`, which people and monitoring tools use.

use crate::fixtures::redis::wire::RespClient;
use crate::fixtures::redis::{connect, start_open_node};
use crate::harness::program::NodeSetup;
use crate::harness::{TestNode, eventually, free_address};
use crate::kit::redis_server::RedisServer;

/// Reads a number from a section of `INFO`.
pub(super) async fn info_number(client: &mut RespClient, section: &str, name: &str) -> u64 {
    let reply = client.run(&["INFO", section]).await;
    let line = reply
        .lines()
        .find_map(|line| line.strip_prefix(&format!("{name}:")));
    line.unwrap_or_else(|| panic!("{name} is missing in {reply}"))
        .parse()
        .expect("parse the number")
}

/// The line of `CLIENT LIST` for the connection with this name.
async fn client_list_line(client: &mut RespClient, name: &str) -> String {
    let reply = client.run_line("CLIENT LIST").await;
    let line = reply
        .lines()
        .find(|line| line.contains(&format!(" name={name} ")));
    line.unwrap_or_else(|| panic!("{name} is missing in {reply}"))
        .to_owned()
}

#[tokio::test]
async fn commands_and_errors_are_counted() {
    let node = start_open_node().await;
    let mut client = connect(&node).await;
    let mut other = connect(&node).await;
    let commands = info_number(&mut client, "stats", "total_commands_processed").await;
    let errors = info_number(&mut client, "stats", "total_error_replies").await;
    other
        .pipeline(&["SET a 1", "GET a", "NOSUCH", "PING"])
        .await;
    // commands of closed connections stay counted
    drop(other);
    eventually("the connection is closed", async || {
        client.run_line("CLIENT LIST").await.lines().count() == 1
    })
    .await;
    assert!(info_number(&mut client, "stats", "total_commands_processed").await >= commands + 6);
    assert_eq!(
        info_number(&mut client, "stats", "total_error_replies").await,
        errors + 1
    );
    let before = info_number(&mut client, "stats", "total_commands_processed").await;
    client.pipeline(&["GET a", "GET a", "GET a"]).await;
    assert_eq!(
        info_number(&mut client, "stats", "total_commands_processed").await,
        before + 4,
        "three GET and one INFO"
    );
    info_number(&mut client, "stats", "instantaneous_ops_per_sec").await;
}

#[tokio::test]
async fn info_counts_all_and_expiring_keys() {
    let node = start_open_node().await;
    let mut client = connect(&node).await;
    client
        .pipeline(&[
            "SET a 1",
            "SET b 1 EX 100",
            "SADD c x",
            "SELECT 3",
            "SET d 1 EX 100",
        ])
        .await;
    let reply = client.run_line("INFO keyspace").await;
    let lines: Vec<&str> = reply.lines().skip(1).collect();
    assert_eq!(
        lines,
        [
            "db0:keys=3,expires=1,avg_ttl=0",
            "db3:keys=1,expires=1,avg_ttl=0"
        ]
    );
    node.pass(100);
    let reply = client.run_line("INFO keyspace").await;
    assert_eq!(
        reply.lines().skip(1).collect::<Vec<_>>(),
        ["db0:keys=2,expires=0,avg_ttl=0"]
    );
    // more keys than INFO counts at once
    for batch in 0..6 {
        let mset = (0..500).fold("MSET".to_owned(), |line, n| {
            format!("{line} k{batch}-{n} x")
        });
        client.run_line(&mset).await;
    }
    let reply = client.run_line("INFO keyspace").await;
    let lines: Vec<&str> = reply.lines().skip(1).collect();
    assert_eq!(
        lines,
        [
            "db0:keys=2,expires=0,avg_ttl=0",
            "db3:keys=3000,expires=0,avg_ttl=0"
        ]
    );
}

#[tokio::test]
async fn client_list_shows_last_command() {
    let node = start_open_node().await;
    let mut busy = connect(&node).await;
    let mut other = connect(&node).await;
    busy.run_line("CLIENT SETNAME busy").await;
    assert!(
        client_list_line(&mut other, "busy")
            .await
            .contains(" cmd=client|setname ")
    );
    eventually("the client is idle", async || {
        !client_list_line(&mut other, "busy")
            .await
            .contains(" idle=0 ")
    })
    .await;
    busy.run_line("GET x").await;
    let shown = client_list_line(&mut other, "busy").await;
    assert!(
        shown.contains(" idle=0 ") && shown.contains(" multi=-1 ") && shown.contains(" cmd=get "),
        "{shown}"
    );
    busy.pipeline(&["MULTI", "SET x 1", "INCR x"]).await;
    let shown = client_list_line(&mut other, "busy").await;
    assert!(
        shown.contains(" flags=x ") && shown.contains(" multi=2 ") && shown.contains(" cmd=incr "),
        "{shown}"
    );
    busy.run_line("EXEC").await;
    let shown = client_list_line(&mut other, "busy").await;
    assert!(
        shown.contains(" multi=-1 ") && shown.contains(" cmd=exec "),
        "{shown}"
    );
    busy.run_line("SUBSCRIBE news").await;
    let shown = client_list_line(&mut other, "busy").await;
    assert!(
        shown.contains(" flags=P ")
            && shown.contains(" sub=1 ")
            && shown.contains(" cmd=subscribe "),
        "{shown}"
    );
    assert!(
        other
            .run_line("CLIENT INFO")
            .await
            .contains(" cmd=client|info ")
    );
}

#[tokio::test]
async fn client_list_shows_the_library() {
    let node = start_open_node().await;
    let mut client = connect(&node).await;
    let replies = client
        .pipeline(&[
            "CLIENT SETINFO LIB-NAME ioredis",
            "client setinfo lib-ver 5.8.1",
            "CLIENT SETINFO colour red",
            "RESET",
        ])
        .await;
    assert_eq!(
        replies,
        ["+OK", "+OK", "-ERR Unrecognized option 'colour'", "+RESET"]
    );
    assert_eq!(
        client.run(&["CLIENT", "SETINFO", "lib-name", "a b"]).await,
        "-ERR lib-name cannot contain spaces, newlines or special characters."
    );
    let line = client.run_line("CLIENT INFO").await;
    assert!(
        line.ends_with(" lib-name=ioredis lib-ver=5.8.1\n"),
        "{line}"
    );
}

/// The replies of `INFO stats` and `COMMAND` that must be those of Redis, and the frame of `HELP`.
async fn check_help_and_counts(client: &mut RespClient) {
    for command in
        "ACL CLIENT COMMAND CONFIG LATENCY MEMORY OBJECT PUBSUB SCRIPT SLOWLOG".split(' ')
    {
        let help = client.run(&[command, "help"]).await;
        assert!(
            help.starts_with(&format!("[+{command} <subcommand> ")),
            "{help}"
        );
        assert!(help.contains(", +HELP, +    Print"), "{help}");
        let name = command.to_lowercase();
        assert_eq!(
            client.run(&[command, "HELP", "me"]).await,
            format!("-ERR wrong number of arguments for '{name}|help' command")
        );
    }
    let replies = client.pipeline(&["MULTI", "OBJECT HELP", "EXEC"]).await;
    assert!(
        replies[2].starts_with("[[+OBJECT <subcommand> "),
        "{replies:?}"
    );

    assert!(
        client
            .run_line("COMMAND INFO EVALSHA")
            .await
            .starts_with("[[$evalsha, :-3, ")
    );
    assert!(
        client
            .run_line("COMMAND LIST")
            .await
            .contains("$evalsha_ro")
    );
    assert_eq!(
        client.run_line("COMMAND GETKEYS EVALSHA abc 1 k v").await,
        "[$k]"
    );

    let reads = [
        "SET a 1",
        "HSET h f v",
        "GET a",
        "GET x",
        "MGET a x y",
        "EXISTS a h x",
        "HGET h other",
        "HGETALL x",
        "TTL a",
        "MULTI",
        "GET a",
        "EXEC",
    ];
    client.pipeline(&reads).await;
    assert_eq!(info_number(client, "stats", "keyspace_hits").await, 7);
    assert_eq!(info_number(client, "stats", "keyspace_misses").await, 5);
}

#[tokio::test]
async fn help_and_hit_counts_match_redis() {
    let node = start_open_node().await;
    check_help_and_counts(&mut connect(&node).await).await;
}

#[tokio::test]
#[ignore = "needs redis-server (.ci/run)"]
async fn redis_has_the_same_help_and_counts() {
    let redis = RedisServer::start(&[]);
    check_help_and_counts(&mut RespClient::connect(redis.address).await).await;
}

#[tokio::test]
async fn writes_are_refused_at_maxmemory() {
    let node = TestNode::with(&[
        ("redis.listen", "127.0.0.1:0"),
        ("sessions.memory_max", "16MiB"),
    ])
    .await;
    let mut client = connect(&node).await;
    let maxmemory = info_number(&mut client, "memory", "maxmemory").await;
    assert_eq!(
        client.run_line("CONFIG GET maxmemory").await,
        format!("[$maxmemory, ${maxmemory}]")
    );
    for number in 0.. {
        let reply = client
            .run_line(&format!("SETRANGE k{number} 499999 x"))
            .await;
        if reply != ":500000" {
            assert!(reply.starts_with("-OOM"), "{reply}");
            break;
        }
    }
    let used = info_number(&mut client, "memory", "used_memory").await;
    assert!(
        used.abs_diff(maxmemory) < 1_100_000,
        "{used} of {maxmemory}"
    );
}

#[tokio::test]
async fn log_names_large_session_without_its_id() {
    const ID: &str = "Zq7secretOfTheVisitor";
    let address = free_address();
    let setup = NodeSetup::new().with("SOJOURN_REDIS_LISTEN", &address.to_string());
    let node = setup.start();
    let mut client = RespClient::connect(address).await;
    let key = format!("sess:{ID}");
    let digest = client
        .run(&["EVAL", "return redis.sha1hex(ARGV[1])", "0", &key])
        .await;
    let session = format!("{{{}}}", " ".repeat(1_100_000));
    let reply = client.run(&["SET", &key, &session]).await;
    assert!(reply.starts_with("-ERR string exceeds"), "{reply}");
    // so large that the decoder skips it
    let reply = client.run(&["SET", &key, &"x".repeat(9_000_000)]).await;
    assert!(reply.starts_with("-ERR string exceeds"), "{reply}");
    eventually("both writes are logged", async || {
        node.log().matches(&digest[1..13]).count() == 2
    })
    .await;
    let log = node.log();
    assert!(log.contains("sess:…") && !log.contains(&ID[..6]), "{log}");
}

#[tokio::test]
async fn client_kill_filters_by_type_and_user() {
    let node = start_open_node().await;
    let mut client = connect(&node).await;
    let mut subscriber = connect(&node).await;
    assert_eq!(client.run_line("CLIENT KILL TYPE pubsub").await, ":0");
    subscriber.run_line("SUBSCRIBE news").await;
    assert_eq!(client.run_line("CLIENT KILL TYPE pubsub").await, ":1");
    assert_eq!(subscriber.try_read_reply().await, None);
    assert_eq!(client.run_line("CLIENT KILL TYPE replica").await, ":0");
    assert_eq!(
        client.run_line("CLIENT KILL TYPE nosuch").await,
        "-ERR Unknown client type 'nosuch'"
    );
    assert_eq!(
        client.run_line("CLIENT KILL USER nobody").await,
        "-ERR No such user 'nobody'"
    );
    assert_eq!(
        client.run_line("CLIENT KILL USER default").await,
        ":0",
        "the calling client is not closed"
    );
}

#[tokio::test]
async fn config_set_accepts_unchanged_values() {
    let node = start_open_node().await;
    let mut client = connect(&node).await;
    assert_eq!(client.run_line("CONFIG SET timeout 0").await, "+OK");
    assert_eq!(
        client.run_line("CONFIG SET timeout 0 appendonly yes").await,
        "+OK"
    );
    let failed = |name: &str, why: &str| {
        format!("-ERR CONFIG SET failed (possibly related to argument '{name}') - {why}")
    };
    let twice = "CONFIG SET timeout 0 appendonly yes TIMEOUT 0";
    assert_eq!(
        client.run_line(twice).await,
        failed("TIMEOUT", "duplicate parameter")
    );
    let twice = "CONFIG SET notify-keyspace-events KEA notify-keyspace-events A";
    assert_eq!(
        client.run_line(twice).await,
        failed("notify-keyspace-events", "duplicate parameter")
    );
    assert_eq!(
        client.run_line("CONFIG SET timeout 7").await,
        failed("timeout", "can't set immutable config")
    );
    assert_eq!(
        client.run_line("CONFIG SET databases 16").await,
        failed("databases", "can't set immutable config")
    );
    assert_eq!(
        client.run_line("CONFIG SET timeout 0 x").await,
        "-ERR syntax error"
    );
    assert_eq!(
        client.run_line("CONFIG GET NOTIFY-keyspace-events").await,
        "[$NOTIFY-keyspace-events, $]"
    );
    assert_eq!(
        client.run_line("CONFIG GET NOTIFY-*").await,
        "[$notify-keyspace-events, $]"
    );
    assert_eq!(
        client.run_line("CONFIG GET timeout TIMEOUT time*").await,
        "[$timeout, $0]"
    );
}

#[tokio::test]
async fn command_docs_describe_commands() {
    let node = start_open_node().await;
    let mut client = connect(&node).await;
    assert_eq!(client.run_line("COMMAND DOCS nosuch").await, "[]");
    client.run_line("HELLO 3").await;
    assert_eq!(
        client.run_line("COMMAND DOCS get nosuch").await,
        "{$get: {$summary: $Reads a string, $group: $string, $arguments: [{$name: $key, $type: $string}]}}"
    );
    let all = client.run_line("COMMAND").await;
    assert_eq!(client.run_line("COMMAND INFO").await, all);
}

#[tokio::test]
async fn expired_keys_are_counted() {
    let node = start_open_node().await;
    let mut client = connect(&node).await;
    client
        .pipeline(&["SET a 1 PX 60000", "SET b 1", "SADD c x"])
        .await;
    assert_eq!(info_number(&mut client, "stats", "expired_keys").await, 0);
    node.pass(60);
    // an expired key is counted when it is removed, here because it is overwritten
    client.pipeline(&["SET a 2", "SET b 2", "DEL c"]).await;
    eventually("the expired key is counted", async || {
        info_number(&mut client, "stats", "expired_keys").await == 1
    })
    .await;
    let metrics = async || {
        reqwest::get(node.metrics_url())
            .await
            .expect("get metrics")
            .text()
            .await
            .expect("read the text")
    };
    eventually("the metric is reported", async || {
        metrics().await.contains("redis_expired_keys_total")
    })
    .await;
}

#[tokio::test]
async fn encoding_options_are_stored() {
    let node = start_open_node().await;
    let mut client = connect(&node).await;
    let mut other = connect(&node).await;
    assert_eq!(
        client
            .run_line("CONFIG SET hash-max-ziplist-entries 7 set-max-intset-entries 9")
            .await,
        "+OK"
    );
    assert_eq!(
        other.run_line("CONFIG GET hash-max-listpack-entries").await,
        "[$hash-max-listpack-entries, $7]"
    );
    assert_eq!(
        other.run_line("CONFIG GET zset-max-ziplist-value").await,
        "[$zset-max-ziplist-value, $64]"
    );
}
