//! Channels: messages and keyspace events reach subscribers on every node.

use super::dialogue::{Step, play_on_cluster, play_on_redis};
use super::start_three_nodes;
use crate::fixtures::redis::{connect, start_open_node};

#[tokio::test]
async fn messages_reach_subscribers_on_every_node() {
    let cluster = start_three_nodes().await;
    let mut resp2 = connect(&cluster.nodes[0]).await;
    let mut resp3 = connect(&cluster.nodes[2]).await;
    assert_eq!(
        resp2.run_line("SUBSCRIBE news").await,
        "[$subscribe, $news, :1]"
    );
    resp3.run_line("HELLO 3").await;
    assert_eq!(
        resp3.run_line("PSUBSCRIBE n*").await,
        ">[$psubscribe, $n*, :1]"
    );
    let mut publisher = connect(&cluster.nodes[1]).await;
    assert!(
        publisher
            .run_line("PUBLISH news hello")
            .await
            .starts_with(':')
    );
    assert_eq!(resp2.read_reply().await, "[$message, $news, $hello]");
    assert_eq!(resp3.read_reply().await, ">[$pmessage, $n*, $news, $hello]");
    // RESP3 clients may run any command while subscribed
    assert_eq!(resp3.run_line("SET k v").await, "+OK");
    let reply = resp2.run_line("GET k").await;
    assert!(
        reply.starts_with("-ERR Can't execute 'get': only (P|S)SUBSCRIBE"),
        "{reply}"
    );
    assert_eq!(resp2.run_line("PING").await, "[$pong, $]");
    assert_eq!(
        resp2.run_line("UNSUBSCRIBE news").await,
        "[$unsubscribe, $news, :0]"
    );
    assert_eq!(resp2.run_line("GET k").await, "$v");
}

#[tokio::test]
async fn keyspace_events_are_published_when_enabled() {
    let cluster = start_three_nodes().await;
    let mut subscriber = connect(&cluster.nodes[0]).await;
    assert_eq!(
        subscriber
            .run_line("CONFIG SET notify-keyspace-events Egx")
            .await,
        "+OK"
    );
    assert_eq!(
        subscriber
            .run_line("SUBSCRIBE __keyevent@0__:del __keyevent@0__:expired")
            .await,
        "[$subscribe, $__keyevent@0__:del, :1]"
    );
    assert_eq!(
        subscriber.read_reply().await,
        "[$subscribe, $__keyevent@0__:expired, :2]"
    );
    let mut other = connect(&cluster.nodes[1]).await;
    assert_eq!(
        other.run_line("CONFIG GET notify-keyspace-events").await,
        "[$notify-keyspace-events, $gxE]"
    );
    other.run_line("SET a 1").await;
    assert_eq!(other.run_line("DEL a").await, ":1");
    assert_eq!(
        subscriber.read_reply().await,
        "[$message, $__keyevent@0__:del, $a]"
    );
    assert_eq!(other.run_line("SET b 1 PX 60000").await, "+OK");
    cluster.pass(60_000);
    assert_eq!(
        subscriber.read_reply().await,
        "[$message, $__keyevent@0__:expired, $b]"
    );
}

#[tokio::test]
async fn flush_publishes_no_event_per_key() {
    let node = start_open_node().await;
    let mut subscriber = connect(&node).await;
    let mut client = connect(&node).await;
    client
        .run_line("CONFIG SET notify-keyspace-events EA")
        .await;
    subscriber.run_line("PSUBSCRIBE __keyevent@*").await;
    for (key, flush) in [("a", "FLUSHDB"), ("b", "FLUSHALL"), ("c", "FLUSHDB ASYNC")] {
        client.run_line(&format!("SET {key} 1")).await;
        assert_eq!(client.run_line(flush).await, "+OK");
        assert_eq!(client.run_line(&format!("EXISTS {key}")).await, ":0");
        assert_eq!(
            subscriber.read_reply().await,
            format!("[$pmessage, $__keyevent@*, $__keyevent@0__:set, ${key}]")
        );
    }
    client.pipeline(&["SET d 1", "DEL d"]).await;
    assert_eq!(
        subscriber.read_reply().await,
        "[$pmessage, $__keyevent@*, $__keyevent@0__:set, $d]"
    );
    assert_eq!(
        subscriber.read_reply().await,
        "[$pmessage, $__keyevent@*, $__keyevent@0__:del, $d]"
    );
    // the internal command of a flush is not available to clients
    for line in ["flushed d", "FLUSHED d"] {
        assert!(
            client
                .run_line(line)
                .await
                .starts_with("-ERR unknown command")
        );
    }
    let reply = client
        .run(&["EVAL", "return redis.call('flushed', KEYS[1])", "1", "d"])
        .await;
    assert!(
        reply.starts_with("-ERR Unknown Redis command called from script"),
        "{reply}"
    );
}

#[tokio::test]
async fn already_expired_value_publishes_all_events() {
    let node = start_open_node().await;
    let mut subscriber = connect(&node).await;
    let mut client = connect(&node).await;
    client
        .pipeline(&["SET k v", "CONFIG SET notify-keyspace-events EA"])
        .await;
    subscriber.run_line("PSUBSCRIBE __keyevent@*").await;
    assert_eq!(
        client.pipeline(&["SET k w EXAT 1", "GET k"]).await,
        ["+OK", "_"]
    );
    for event in ["set", "expire", "expired"] {
        assert_eq!(
            subscriber.read_reply().await,
            format!("[$pmessage, $__keyevent@*, $__keyevent@0__:{event}, $k]")
        );
    }
}

#[tokio::test]
async fn pubsub_command_lists_subscriptions() {
    let node = start_open_node().await;
    let mut subscriber = connect(&node).await;
    subscriber.run_line("SUBSCRIBE a").await;
    subscriber.run_line("PSUBSCRIBE p*").await;
    let mut other = connect(&node).await;
    assert_eq!(other.run_line("PUBSUB CHANNELS").await, "[$a]");
    assert_eq!(
        other.run_line("PUBSUB NUMSUB a b").await,
        "[$a, :1, $b, :0]"
    );
    assert_eq!(other.run_line("PUBSUB NUMPAT").await, ":1");
    assert_eq!(other.run_line("PUBLISH a x").await, ":1");
    drop(subscriber);
    crate::harness::eventually("the subscriptions have ended", async || {
        other.run_line("PUBSUB CHANNELS").await == "[]"
    })
    .await;
}

/// The events of class `n`, and their place among those of class `g`.
const NEW_KEYS: &[Step] = &[
    (0, "CONFIG SET notify-keyspace-events Kng", "+OK"),
    (1, "SUBSCRIBE __keyspace@0__:k", "[$subscribe, …"),
    (0, "SET k 1", "+OK"),
    (1, "", "[$message, $__keyspace@0__:k, $new]"),
    (0, "INCR k", ":2"),
    (0, "SADD other a", ":1"),
    (0, "SUNIONSTORE k other", ":1"),
    (0, "DEL k", ":1"),
    (1, "", "[$message, $__keyspace@0__:k, $del]"),
    (0, "RPUSH k a", ":1"),
    (1, "", "[$message, $__keyspace@0__:k, $new]"),
    (0, "RPUSH k b", ":2"),
    (0, "COPY other k REPLACE", ":1"),
    (1, "", "[$message, $__keyspace@0__:k, $new]"),
    (1, "", "[$message, $__keyspace@0__:k, $copy_to]"),
    (0, "RENAME other k", "+OK"),
    (1, "", "[$message, $__keyspace@0__:k, $new]"),
    (1, "", "[$message, $__keyspace@0__:k, $rename_to]"),
];

#[tokio::test]
async fn new_keys_are_published() {
    play_on_cluster(&start_three_nodes().await, NEW_KEYS).await;
}

#[tokio::test]
#[ignore = "needs redis-server (.ci/run)"]
async fn redis_publishes_the_expected_new_keys() {
    play_on_redis(NEW_KEYS).await;
}
