//! Keys: the commands that session stores use, alone and in pipelines.

use super::{PASSWORD, start_node_with_password};
use crate::fixtures::redis::wire::encode_command;
use crate::fixtures::redis::{connect, start_open_node};

#[tokio::test]
async fn session_store_commands_work() {
    let node = start_open_node().await;
    let mut client = connect(&node).await;
    assert_eq!(client.run_line("SET sess:1 a EX 100").await, "+OK");
    assert_eq!(client.run_line("TTL sess:1").await, ":100");
    assert_eq!(client.run_line("EXPIRE sess:1 200").await, ":1");
    assert_eq!(client.run_line("PTTL sess:1").await, ":200000");
    assert_eq!(client.run_line("SETEX sess:2 100 b").await, "+OK");
    assert_eq!(
        client.run_line("MGET sess:1 sess:2 sess:3").await,
        "[$a, $b, _]"
    );
    assert_eq!(client.run_line("SET sess:1 c NX EX 100").await, "_");
    assert_eq!(client.run_line("SET sess:3 c XX EX 100").await, "_");
    assert_eq!(client.run_line("DEL sess:1 sess:2 sess:3").await, ":2");
    assert_eq!(client.run_line("EXPIRE sess:1 100").await, ":0");
}

#[tokio::test]
async fn expired_key_is_gone() {
    let node = start_open_node().await;
    let mut client = connect(&node).await;
    client.run_line("SET k v EX 10").await;
    node.pass(9);
    assert_eq!(client.run_line("GET k").await, "$v");
    node.pass(1);
    assert_eq!(
        client.pipeline(&["GET k", "TTL k", "EXISTS k"]).await,
        ["_", ":-2", ":0"]
    );
}

#[tokio::test]
async fn pipelined_commands_run_in_order() {
    let node = start_open_node().await;
    let mut client = connect(&node).await;
    let lines = [
        "GET n", "INCR n", "GET n", "PING", "INCR n", "GET n", "NOSUCH", "DEL n", "GET n", "ECHO x",
    ];
    let replies = client.pipeline(&lines).await;
    assert_eq!(replies[..6], ["_", ":1", "$1", "+PONG", ":2", "$2"]);
    assert!(
        replies[6].starts_with("-ERR unknown command 'NOSUCH', with args beginning with: "),
        "{}",
        replies[6]
    );
    assert_eq!(replies[7..], [":1", "_", "$x"]);
    let increments: Vec<String> = (0..5_000).map(|n| format!("INCRBY n {n}")).collect();
    let increments: Vec<&str> = increments.iter().map(String::as_str).collect();
    let replies = client.pipeline(&increments).await;
    let mut sum = 0;
    for (n, reply) in replies.iter().enumerate() {
        sum += n;
        assert_eq!(*reply, format!(":{sum}"));
    }
}

#[tokio::test]
async fn values_are_binary_and_bounded() {
    let node = start_open_node().await;
    let mut client = connect(&node).await;
    let value: Vec<u8> = (0..=255).cycle().take(8 << 20).collect();
    assert_eq!(
        client.run_bytes(&[b"SET", b"\x00\xff\r\n", &value]).await,
        "+OK"
    );
    client
        .send_bytes(&encode_command(&[b"GET", b"\x00\xff\r\n"]))
        .await;
    let raw = client.try_read_raw_reply().await.expect("read the reply");
    assert_eq!(
        raw,
        [format!("${}\r\n", value.len()).as_bytes(), &value, b"\r\n"].concat()
    );
    let larger = [value, vec![0]].concat();
    let reply = client.run_bytes(&[b"SET", b"k", &larger]).await;
    assert_eq!(
        reply,
        "-ERR string exceeds maximum allowed size (proto-max-bulk-len)"
    );
    assert_eq!(client.run_line("PING").await, "+PONG");
}

#[tokio::test]
async fn scan_finds_all_keys_including_the_latest() {
    let node = start_open_node().await;
    let mut client = connect(&node).await;
    let names: Vec<String> = (0..300).map(|n| format!("sess:{n}")).collect();
    for name in &names {
        client.run(&["SET", name, "x", "EX", "100"]).await;
    }
    let mut cursor = "0".to_owned();
    let mut found = Vec::new();
    loop {
        let reply = client
            .run(&["SCAN", &cursor, "MATCH", "sess:*", "COUNT", "100"])
            .await;
        let inner = reply
            .strip_circumfix("[$", "]]")
            .expect("split the SCAN reply");
        let (next, page) = inner.split_once(", [").expect("split the SCAN reply");
        found.extend(
            page.split(", ")
                .filter(|name| !name.is_empty())
                .map(|name| name[1..].to_owned()),
        );
        if next == "0" {
            break;
        }
        cursor = next.to_owned();
        assert!(cursor.parse::<u64>().expect("parse the number") < 1 << 53);
    }
    found.sort();
    let mut expected = names.clone();
    expected.sort();
    assert_eq!(found, expected);
    client.run_line("SET one-more x").await;
    assert_eq!(
        client.run_line("SCAN 0 MATCH one-more COUNT 1000").await,
        "[$0, [$one-more]]"
    );
    let words: Vec<&str> = std::iter::once("DEL")
        .chain(names.iter().map(String::as_str))
        .collect();
    assert_eq!(client.run(&words).await, ":300");
    assert_eq!(client.run_line("KEYS *").await, "[$one-more]");
}

#[tokio::test]
async fn repeated_touches_are_rarely_written() {
    let node = start_open_node().await;
    let mut client = connect(&node).await;
    let key = format!("sess:{}", "a".repeat(32));
    client
        .run(&[
            "SET",
            &key,
            r#"{"cookie":{"originalMaxAge":null}}"#,
            "EX",
            "3600",
        ])
        .await;
    assert_eq!(client.run(&["EXPIRE", &key, "3600"]).await, ":1");
    let before = node.status().await.applied;
    for _ in 0..20 {
        node.pass(1);
        assert_eq!(client.run(&["EXPIRE", &key, "3600"]).await, ":1");
    }
    let ttl = client.run(&["TTL", &key]).await;
    assert!(
        (3_600..=3_660).contains(&ttl[1..].parse().expect("parse the number")),
        "{ttl}"
    );
    let log_entries = node.status().await.applied - before;
    assert!(log_entries <= 5, "{log_entries} log entries");
}

#[tokio::test]
async fn only_relative_session_extensions_are_rounded() {
    let node = start_open_node().await;
    let mut client = connect(&node).await;
    let key = format!("sess:{}", "a".repeat(32));
    client
        .run(&[
            "SET",
            &key,
            r#"{"cookie":{"originalMaxAge":null}}"#,
            "EX",
            "3600",
        ])
        .await;
    let ends = client.run(&["PEXPIRETIME", &key]).await;
    let ends: i64 = ends[1..].parse().expect("parse the number");
    for (later, words) in [
        (10_000, vec!["PEXPIREAT"]),
        (20_000, vec!["PEXPIREAT"]),
        (15_000, vec!["PEXPIREAT", "LT"]),
        (31_000, vec!["PEXPIREAT", "GT"]),
        (-500_000, vec!["PEXPIREAT"]),
    ] {
        let deadline = (ends + later).to_string();
        let words: Vec<&str> = [&words[..1], &[&key, &deadline], &words[1..]].concat();
        assert_eq!(client.run(&words).await, ":1");
        assert_eq!(
            client.run(&["PEXPIRETIME", &key]).await,
            format!(":{deadline}")
        );
    }
    for (secs, word) in [
        ("3600", "XX"),
        ("3610", "GT"),
        ("3605", "LT"),
        ("1000", ""),
        ("900", "XX"),
    ] {
        let words: Vec<&str> = ["EXPIRE", &key, secs, word]
            .into_iter()
            .filter(|word| !word.is_empty())
            .collect();
        assert_eq!(client.run(&words).await, ":1");
        assert_eq!(
            client.run(&["TTL", &key]).await,
            format!(":{secs}"),
            "{words:?}"
        );
    }
    client
        .run(&["GETEX", &key, "PXAT", &ends.to_string()])
        .await;
    assert_eq!(client.run(&["PEXPIRETIME", &key]).await, format!(":{ends}"));
    for touch in [
        vec!["EXPIRE", &key, "3700"],
        vec!["PEXPIRE", &key, "3800000"],
        vec!["GETEX", &key, "EX", "3900"],
    ] {
        client.run(&touch).await;
    }
    assert_eq!(
        client.run(&["TTL", &key]).await,
        ":3960",
        "written one minute later than requested, so that the next touches need no write"
    );
}

#[tokio::test]
async fn largest_timestamp_is_a_valid_deadline() {
    let node = start_open_node().await;
    let mut client = connect(&node).await;
    let replies = client
        .pipeline(&[
            "SET k v",
            "PEXPIREAT k 9223372036854775807",
            "GET k",
            "PERSIST k",
        ])
        .await;
    assert_eq!(replies, ["+OK", ":1", "$v", ":1"]);
    let replies = client
        .pipeline(&["SET k v PXAT 9223372036854775807", "TTL k", "EXPIRETIME k"])
        .await;
    assert!(
        replies[0] == "+OK" && replies[1].len() > 10 && replies[2].len() > 10,
        "{replies:?}"
    );
}

#[tokio::test]
async fn inline_commands_are_accepted() {
    let node = start_open_node().await;
    let mut client = connect(&node).await;
    client
        .send_bytes(b"PING\r\nset k \"a b\"\nGET k\r\n\r\nHELLO 3\r\n")
        .await;
    assert_eq!(
        [
            client.read_reply().await,
            client.read_reply().await,
            client.read_reply().await
        ],
        ["+PONG", "+OK", "$a b"]
    );
    assert!(client.read_reply().await.starts_with("{$server"));
}

#[tokio::test]
async fn large_reads_keep_pipeline_order() {
    let node = start_open_node().await;
    let mut client = connect(&node).await;
    let members: Vec<String> = (0..30_000).map(|n| format!("m{n}")).collect();
    let words: Vec<&str> = ["SADD", "s"]
        .into_iter()
        .chain(members.iter().map(String::as_str))
        .collect();
    assert_eq!(client.run(&words).await, ":30000");
    client.pipeline(&["SET a 1", "SET b 2"]).await;
    let replies = client
        .pipeline(&["GET a", "SMEMBERS s", "SISMEMBER s m7", "GET b", "SCARD s"])
        .await;
    assert_eq!(
        (
            replies[0].as_str(),
            replies[2].as_str(),
            replies[3].as_str()
        ),
        ("$1", ":1", "$2")
    );
    assert_eq!(
        (replies[1].matches("$m").count(), replies[4].as_str()),
        (30_000, ":30000")
    );
}

#[tokio::test]
async fn many_keys_are_deleted_at_once() {
    let node = start_node_with_password().await;
    let password = node.app("blog", "blog:").await;
    let mut all = connect(&node).await;
    let mut app = connect(&node).await;
    assert_eq!(all.run(&["AUTH", PASSWORD]).await, "+OK");
    assert_eq!(app.run(&["AUTH", "blog", &password]).await, "+OK");
    let names: Vec<String> = (0..3_000).map(|n| format!("blog:{n}")).collect();
    for chunk in names.chunks(500) {
        let pairs = chunk.iter().flat_map(|name| [name.as_str(), "x"]);
        assert_eq!(
            all.run(&["MSET"].into_iter().chain(pairs).collect::<Vec<_>>())
                .await,
            "+OK"
        );
    }
    assert_eq!(all.run_line("SET shop:1 x").await, "+OK");
    assert_eq!(app.run_line("DBSIZE").await, ":3000");
    assert_eq!(
        app.run_line("KEYS blog:*").await.matches("$blog:").count(),
        3_000
    );
    assert!(app.run_line("RANDOMKEY").await.starts_with("$blog:"));
    let before = node.status().await.applied;
    let words = |command, more: &'static str| {
        let mut words = vec![command, more];
        words.extend(names.iter().map(String::as_str));
        words
    };
    assert!(
        app.run(&words("DEL", "shop:1"))
            .await
            .starts_with("-NOPERM")
    );
    assert_eq!(
        (app.run_line("DBSIZE").await, node.status().await.applied),
        (":3000".into(), before)
    );
    assert_eq!(app.run(&words("UNLINK", "blog:none")).await, ":3000");
    assert_eq!(
        node.status().await.applied,
        before + 1,
        "it is one log entry"
    );
    assert_eq!(
        all.pipeline(&["DBSIZE", "KEYS *"]).await,
        [":1", "[$shop:1]"]
    );
}
