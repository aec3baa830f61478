//! Transactions: `MULTI`, `EXEC` and `WATCH`.

use super::start_three_nodes;
use crate::fixtures::redis::{connect, start_open_node};

#[tokio::test]
async fn queued_commands_run_as_one() {
    let node = start_open_node().await;
    let mut client = connect(&node).await;
    let replies = client
        .pipeline(&[
            "MULTI", "SET a 1", "PING", "INCR a", "GET a", "EXEC", "GET a",
        ])
        .await;
    assert_eq!(
        replies,
        [
            "+OK",
            "+QUEUED",
            "+QUEUED",
            "+QUEUED",
            "+QUEUED",
            "[+OK, +PONG, :2, $2]",
            "$2"
        ]
    );
    assert_eq!(
        client
            .pipeline(&["MULTI", "SET a 5", "DISCARD", "GET a"])
            .await,
        ["+OK", "+QUEUED", "+OK", "$2"]
    );
    assert_eq!(client.pipeline(&["MULTI", "EXEC"]).await, ["+OK", "[]"]);
}

#[tokio::test]
async fn rejected_command_aborts_transaction() {
    let node = start_open_node().await;
    let mut client = connect(&node).await;
    for wrong in ["GET", "NOSUCH", "SUBSCRIBE c"] {
        let replies = client
            .pipeline(&["MULTI", "SET a 1", wrong, "EXEC", "GET a"])
            .await;
        assert!(replies[2].starts_with("-ERR"), "{}", replies[2]);
        assert_eq!(
            replies[3],
            "-EXECABORT Transaction discarded because of previous errors."
        );
        assert_eq!(replies[4], "_");
    }
    // a command that fails in EXEC does not stop the others
    let replies = client
        .pipeline(&["SET s x", "MULTI", "INCR s", "SET b 1", "EXEC"])
        .await;
    assert_eq!(
        replies[4],
        "[-ERR value is not an integer or out of range, +OK]"
    );
    assert_eq!(client.run_line("EXEC").await, "-ERR EXEC without MULTI");
    assert_eq!(
        client.run_line("DISCARD").await,
        "-ERR DISCARD without MULTI"
    );
}

#[tokio::test]
async fn invalid_subcommand_aborts_transaction() {
    let node = start_open_node().await;
    let mut client = connect(&node).await;
    for (wrong, why) in [
        (
            "CLIENT NOSUCH",
            "unknown subcommand 'NOSUCH'. Try CLIENT HELP.",
        ),
        (
            "CLIENT ID x",
            "wrong number of arguments for 'client|id' command",
        ),
        (
            "CONFIG NOSUCH",
            "unknown subcommand 'NOSUCH'. Try CONFIG HELP.",
        ),
        (
            "CONFIG GET",
            "wrong number of arguments for 'config|get' command",
        ),
        (
            "OBJECT NOSUCH k",
            "unknown subcommand 'NOSUCH'. Try OBJECT HELP.",
        ),
        (
            "OBJECT ENCODING",
            "wrong number of arguments for 'object|encoding' command",
        ),
        (
            "SCRIPT LOAD",
            "wrong number of arguments for 'script|load' command",
        ),
        (
            "MEMORY USAGE",
            "wrong number of arguments for 'memory|usage' command",
        ),
        (
            "PUBSUB NUMPAT x",
            "wrong number of arguments for 'pubsub|numpat' command",
        ),
        (
            "COMMAND COUNT x",
            "wrong number of arguments for 'command|count' command",
        ),
        (
            "SLOWLOG NOSUCH",
            "unknown subcommand 'NOSUCH'. Try SLOWLOG HELP.",
        ),
        (
            "LATENCY LATEST x",
            "wrong number of arguments for 'latency|latest' command",
        ),
        (
            "ACL WHOAMI x",
            "wrong number of arguments for 'acl|whoami' command",
        ),
    ] {
        let replies = client
            .pipeline(&["MULTI", "SET a 1", wrong, "EXEC", "GET a", wrong])
            .await;
        assert_eq!(replies[2], format!("-ERR {why}"));
        assert_eq!(
            replies[3..5],
            [
                "-EXECABORT Transaction discarded because of previous errors.",
                "_"
            ]
        );
        assert_eq!(replies[5], replies[2]);
    }
    let replies = client
        .pipeline(&[
            "MULTI",
            "CLIENT LIST FOO BAR",
            "PUBSUB CHANNELS a b",
            "EXEC",
        ])
        .await;
    assert_eq!(replies[1..3], ["+QUEUED", "+QUEUED"]);
    let why =
        "ERR unknown subcommand or wrong number of arguments for 'CHANNELS'. Try PUBSUB HELP.";
    assert_eq!(replies[3], format!("[-ERR syntax error, -{why}]"));
}

#[tokio::test]
async fn transaction_runs_scripts_that_it_loads() {
    let node = start_open_node().await;
    let mut client = connect(&node).await;
    client.run_line("MULTI").await;
    assert_eq!(client.run(&["SCRIPT", "LOAD", "return 7"]).await, "+QUEUED");
    let sha = "59b6ab2fbe0ee4b25733de0f62e6cda4899ef8e9";
    client
        .pipeline(&[
            &format!("EVALSHA {sha} 0"),
            &format!("SCRIPT EXISTS {sha} abc"),
            "SCRIPT FLUSH",
        ])
        .await;
    assert_eq!(
        client.run_line("EXEC").await,
        format!("[${sha}, :7, [:1, :0], +OK]")
    );
    assert_eq!(
        client.run_line(&format!("SCRIPT EXISTS {sha}")).await,
        "[:0]"
    );
}

#[tokio::test]
async fn watch_detects_changes_through_other_nodes() {
    let cluster = start_three_nodes().await;
    let mut one = connect(&cluster.nodes[0]).await;
    let mut other = connect(&cluster.nodes[2]).await;
    assert_eq!(one.run_line("SET k 1").await, "+OK");
    assert_eq!(
        other
            .pipeline(&["WATCH k", "GET k", "MULTI", "SET k 2"])
            .await,
        ["+OK", "$1", "+OK", "+QUEUED"]
    );
    assert_eq!(one.run_line("SET k 9").await, "+OK");
    assert_eq!(other.run_line("EXEC").await, "_");
    assert_eq!(other.run_line("GET k").await, "$9");
    let replies = other
        .pipeline(&["WATCH k nothing", "MULTI", "SET k 3", "EXEC", "GET k"])
        .await;
    assert_eq!(replies, ["+OK", "+OK", "+QUEUED", "[+OK]", "$3"]);
    assert_eq!(one.run_line("GET k").await, "$3");
    let replies = other
        .pipeline(&["WATCH k", "UNWATCH", "SET k 4", "MULTI", "GET k", "EXEC"])
        .await;
    assert_eq!(replies[5], "[$4]");
}

#[tokio::test]
#[ignore = "is slow (.ci/run)"]
async fn watch_detects_key_that_existed_meanwhile() {
    let cluster = start_three_nodes().await;
    let mut other = connect(&cluster.nodes[0]).await;
    let cases = [
        (["SET k 1", "DEL k"], "_"),
        (["RPUSH k a", "LPOP k"], "_"),
        (["SET k 1", "RENAME k moved"], "_"),
        (["SET k 1", "EXPIREAT k 1"], "_"),
        (["SET k 1 PX 1", "PING"], "_"),
        (["SET k 1", "FLUSHALL"], "_"),
        (["SET other 1", "DEL other"], "[+OK, :1]"),
        (["DEL k", "SUNIONSTORE k nothing"], "[+OK, :1]"),
    ];
    for node in &cluster.nodes {
        let mut client = connect(node).await;
        for (meanwhile, expected) in cases {
            assert_eq!(client.run_line("WATCH k").await, "+OK");
            for line in meanwhile {
                other.run_line(line).await;
            }
            cluster.pass(2);
            crate::harness::eventually("the key is missing", async || {
                other.run_line("EXISTS k").await == ":0"
            })
            .await;
            let transaction = ["MULTI", "SET k 2", "DEL k", "EXEC"];
            let replies = client.pipeline(&transaction).await;
            assert_eq!(replies[3], expected, "{meanwhile:?}");
        }
    }
}

#[tokio::test]
async fn transaction_selects_and_watches_across_databases() {
    let node = start_open_node().await;
    let mut client = connect(&node).await;
    let replies = client
        .pipeline(&[
            "MULTI",
            "SET k 0",
            "SELECT 1",
            "SET k 1",
            "SELECT 77",
            "EXEC",
            "GET k",
        ])
        .await;
    assert_eq!(replies[5], "[+OK, +OK, +OK, -ERR DB index is out of range]");
    assert_eq!(replies[6], "$1", "the selected database is kept");
    assert_eq!(client.pipeline(&["SELECT 0", "GET k"]).await[1], "$0");
    let mut other = connect(&node).await;
    let replies = client
        .pipeline(&["WATCH k", "SELECT 1", "WATCH k", "MULTI", "EXEC"])
        .await;
    assert_eq!(replies[4], "[]", "no watched key has changed");
    client.pipeline(&["SELECT 0", "WATCH k", "SELECT 1"]).await;
    assert_eq!(other.run_line("SET k changed").await, "+OK");
    assert_eq!(client.pipeline(&["MULTI", "GET k", "EXEC"]).await[2], "_");
}

#[tokio::test]
async fn unknown_script_in_transaction_does_nothing() {
    let node = start_open_node().await;
    let mut client = connect(&node).await;
    client.run_line("MULTI").await;
    assert_eq!(
        client
            .run(&[
                "EVALSHA",
                "return redis.call('SET', KEYS[1], 'x')",
                "1",
                "k"
            ])
            .await,
        "+QUEUED"
    );
    client.run_line("SET other 1").await;
    assert_eq!(
        client.run_line("EXEC").await,
        "[-NOSCRIPT No matching script. Please use EVAL., +OK]"
    );
    assert_eq!(client.run_line("EXISTS k").await, ":0");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (.ci/run)"]
async fn readers_never_see_partial_mset() {
    let node = start_open_node().await;
    let mut writer = connect(&node).await;
    let mut reader = connect(&node).await;
    let mset =
        |n: usize| (0..500).fold("MSET".to_owned(), |line, key| format!("{line} k{key} {n}"));
    writer.run_line(&mset(0)).await;
    let writes = async {
        for n in 1..=100 {
            assert_eq!(writer.run_line(&mset(n)).await, "+OK");
        }
    };
    let reads = async {
        loop {
            let reply = reader.run_line("MGET k0 k499").await;
            let (first, last) = reply
                .trim_matches(['[', ']'])
                .split_once(", ")
                .expect("read two values");
            assert_eq!(first, last);
        }
    };
    // the reads never end by themselves
    tokio::select! {
        () = writes => {}
        () = reads => {}
    }
}

#[tokio::test]
#[ignore = "is slow (.ci/run)"]
async fn concurrent_transactions_lose_no_update() {
    let cluster = start_three_nodes().await;
    let mut total = 0;
    let addresses: Vec<_> = cluster
        .nodes
        .iter()
        .map(crate::harness::TestNode::redis)
        .collect();
    let tasks = addresses.into_iter().map(|address| async move {
        let mut client = crate::fixtures::redis::wire::RespClient::connect(address).await;
        let mut done = 0;
        for _ in 0..20 {
            client.run_line("WATCH n").await;
            let value: i64 = client
                .run_line("GET n")
                .await
                .trim_start_matches(['$', '_'])
                .parse()
                .unwrap_or(0);
            client.run_line("MULTI").await;
            client.run_line(&format!("SET n {}", value + 1)).await;
            match client.run_line("EXEC").await.as_str() {
                "[+OK]" => done += 1,
                "_" => {}
                other => panic!("{other}"),
            }
        }
        done
    });
    for done in futures_util::future::join_all(tasks).await {
        total += done;
    }
    assert!(total >= 20);
    assert_eq!(
        connect(&cluster.nodes[1]).await.run_line("GET n").await,
        format!("${total}")
    );
}

#[tokio::test]
async fn watched_keys_are_bounded_in_bytes() {
    let node = start_open_node().await;
    let mut client = connect(&node).await;
    let keys: Vec<String> = (0..20)
        .map(|n| format!("{n}{}", "k".repeat(60_000)))
        .collect();
    let few = &keys[..10];
    let many = &keys[10..];
    let watch = |keys: &[String]| [&["WATCH".to_owned()], keys].concat();
    let words = watch(few);
    assert_eq!(
        client
            .run(&words.iter().map(String::as_str).collect::<Vec<_>>())
            .await,
        "+OK"
    );
    let words = watch(many);
    assert_eq!(
        client
            .run(&words.iter().map(String::as_str).collect::<Vec<_>>())
            .await,
        "-ERR too many keys are watched"
    );
}
