//! Subscribers: every node counts those of all nodes, and shard channels work like channels.

use super::dialogue::{Step, play_on_cluster, play_on_redis};
use super::start_three_nodes;
use crate::fixtures::redis::wire::RespClient;
use crate::fixtures::redis::{connect, start_open_node};
use crate::harness::{TestNode, eventually};

async fn connect_app(node: &TestNode, name: &str, password: &str) -> RespClient {
    let mut client = connect(node).await;
    assert_eq!(client.run(&["AUTH", name, password]).await, "+OK");
    client
}

const DIALOGUE: &[Step] = &[
    (0, "SUBSCRIBE news", "[$subscribe, $news, :1]"),
    (0, "PSUBSCRIBE n*", "[$psubscribe, $n*, :2]"),
    (1, "SUBSCRIBE news", "[$subscribe, $news, :1]"),
    (1, "PSUBSCRIBE n*", "[$psubscribe, $n*, :2]"),
    (1, "PSUBSCRIBE x*", "[$psubscribe, $x*, :3]"),
    (3, "PUBSUB NUMSUB news other", "[$news, :2, $other, :0]"),
    (2, "PUBSUB NUMSUB news", "[$news, :2]"),
    (2, "PUBSUB NUMSUB", "[]"),
    (3, "PUBSUB NUMPAT", ":2"),
    (3, "PUBSUB CHANNELS", "[$news]"),
    (1, "SUBSCRIBE sport", "[$subscribe, $sport, :4]"),
    (2, "PUBSUB CHANNELS s*", "[$sport]"),
    // shard channels have names and counts of their own
    (3, "PUBSUB SHARDNUMSUB news", "[$news, :0]"),
    (0, "SSUBSCRIBE news", "[$ssubscribe, $news, :1]"),
    (2, "HELLO 3", "{…"),
    (2, "SSUBSCRIBE news", ">[$ssubscribe, $news, :1]"),
    (
        3,
        "PUBSUB SHARDNUMSUB news sport",
        "[$news, :2, $sport, :0]",
    ),
    (3, "PUBSUB SHARDCHANNELS", "[$news]"),
    (3, "PUBSUB SHARDCHANNELS s*", "[]"),
    (3, "SPUBLISH news first", ":…"),
    (0, "", "[$smessage, $news, $first]"),
    (2, "", ">[$smessage, $news, $first]"),
    (3, "PUBLISH news second", ":…"),
    (0, "", "[$message, $news, $second]"),
    (0, "", "[$pmessage, $n*, $news, $second]"),
    (1, "", "[$message, $news, $second]"),
    (
        3,
        "EVAL return(redis.call('spublish','news','third')) 0",
        ":…",
    ),
    (2, "", ">[$smessage, $news, $third]"),
    (0, "", "[$smessage, $news, $third]"),
    (2, "SPUBLISH nobody x", ":0"),
    (0, "UNSUBSCRIBE", "[$unsubscribe, $news, :1]"),
    (0, "PUNSUBSCRIBE", "[$punsubscribe, $n*, :0]"),
    (0, "GET k", "-ERR Can't execute 'get': only (P|S)SUBSCRIBE…"),
    (0, "SUNSUBSCRIBE", "[$sunsubscribe, $news, :0]"),
    (0, "SUNSUBSCRIBE", "[$sunsubscribe, _, :0]"),
    (0, "PUBSUB NUMSUB news", "[$news, :1]"),
    (3, "PUBSUB SHARDNUMSUB news", "[$news, :1]"),
    (
        3,
        "SPUBLISH news",
        "-ERR wrong number of arguments for 'spublish' command",
    ),
];

#[tokio::test]
#[ignore = "needs redis-server (.ci/run)"]
async fn redis_gives_the_expected_pubsub_replies() {
    play_on_redis(DIALOGUE).await;
}

#[tokio::test]
async fn pubsub_and_shard_channels_answer_like_redis() {
    let cluster = start_three_nodes().await;
    play_on_cluster(&cluster, DIALOGUE).await;
}

#[tokio::test]
async fn counts_cover_one_app_on_running_nodes() {
    let mut cluster = start_three_nodes().await;
    let blog = cluster.nodes[0].app("blog", "blog:").await;
    let shop = cluster.nodes[0].app("shop", "shop:").await;
    let mut subscribers = Vec::new();
    for node in &cluster.nodes {
        let mut subscriber = connect_app(node, "blog", &blog).await;
        subscriber
            .pipeline(&["SUBSCRIBE chat", "PSUBSCRIBE c*", "SSUBSCRIBE chat"])
            .await;
        subscribers.push(subscriber);
    }
    let leader = cluster.leader().await;
    let mut client = connect_app(&cluster.nodes[leader], "blog", &blog).await;
    let publish = ["PUBLISH chat x", "SPUBLISH chat x", "PUBLISH cats x"];
    eventually("the other nodes have reported", async || {
        client.pipeline(&publish).await == [":6", ":3", ":3"]
    })
    .await;

    let mut other = connect_app(&cluster.nodes[leader], "shop", &shop).await;
    assert_eq!(other.pipeline(&publish).await, [":0", ":0", ":0"]);
    let questions = [
        "PUBSUB CHANNELS",
        "PUBSUB NUMPAT",
        "PUBSUB NUMSUB chat",
        "PUBSUB SHARDCHANNELS",
    ];
    assert_eq!(
        other.pipeline(&questions).await,
        ["[]", ":0", "[$chat, :0]", "[]"]
    );

    cluster.nodes[(leader + 1) % 3].stop().await;
    assert_eq!(
        client.pipeline(&questions).await,
        ["[$chat]", ":1", "[$chat, :2]", "[$chat]"]
    );
    eventually("the stopped node counts no more", async || {
        client.pipeline(&publish).await == [":4", ":2", ":2"]
    })
    .await;
    drop(subscribers);
    eventually("no subscriber is left", async || {
        client.pipeline(&publish).await == [":0", ":0", ":0"]
    })
    .await;
}

#[tokio::test]
async fn scripts_count_receivers_under_any_leader() {
    const SCRIPT: &str = "return {redis.call('publish', 'chat', 'x'), redis.call('spublish', 'chat', 'x'), \
                          redis.call('publish', 'other', 'x')}";
    let mut cluster = start_three_nodes().await;
    cluster.nodes[2].set("redis.listen", "");
    cluster.nodes[2].restart().await;
    let blog = cluster.nodes[0].app("blog", "blog:").await;
    let shop = cluster.nodes[0].app("shop", "shop:").await;
    let mut subscribers = Vec::new();
    for node in &cluster.nodes[..2] {
        let mut subscriber = connect_app(node, "blog", &blog).await;
        subscriber
            .pipeline(&["SUBSCRIBE chat", "PSUBSCRIBE c*", "SSUBSCRIBE chat"])
            .await;
        subscribers.push(subscriber);
    }
    let mut client = connect_app(&cluster.nodes[0], "blog", &blog).await;
    let mut other = connect_app(&cluster.nodes[0], "shop", &shop).await;
    for leader in &cluster.nodes[1..] {
        let id = leader.id().await;
        eventually("the node leads", async || {
            let transfer = sojourn_control::ClusterRequest::Transfer { id };
            cluster.nodes[0].ask(transfer).await.is_ok()
        })
        .await;
        eventually("the script counts the receivers", async || {
            client.run(&["EVAL", SCRIPT, "0"]).await == "[:4, :2, :0]"
        })
        .await;
        assert_eq!(other.run(&["EVAL", SCRIPT, "0"]).await, "[:0, :0, :0]");
    }
}

#[tokio::test]
async fn burst_of_messages_arrives_whole() {
    let node = start_open_node().await;
    let mut subscriber = connect(&node).await;
    subscriber.run_line("SUBSCRIBE chan").await;
    let mut publisher = connect(&node).await;
    // with some of these lengths, the buffer for sending is full in the middle of a message
    for bytes in 1_040..1_072 {
        let payload = "x".repeat(bytes);
        let script = "for _ = 1, 100 do redis.call('publish', 'chan', ARGV[1]) end";
        publisher.run(&["EVAL", script, "0", &payload]).await;
        for _ in 0..100 {
            let expected = format!("[$message, $chan, ${payload}]");
            assert_eq!(subscriber.read_reply().await, expected);
        }
    }
}

#[tokio::test]
async fn busy_subscriber_misses_no_message() {
    let node = start_open_node().await;
    let mut subscriber = connect(&node).await;
    subscriber.run_line("SUBSCRIBE room").await;
    let mut publisher = connect(&node).await;
    let payload = "x".repeat(1_000_000);
    for _ in 0..24 {
        assert_eq!(publisher.run(&["PUBLISH", "room", &payload]).await, ":1");
    }
    for _ in 0..24 {
        let message = subscriber.try_read_raw_reply().await;
        assert!(message.is_some_and(|message| message.len() > payload.len()));
    }
}
