//! Subscribers: a move loses and repeats no message, or it closes the connection.

use std::time::Duration;

use sojourn_base::limits::connector::{MESSAGE_MS, MOVED_TOPIC_BYTES_MAX};

use super::faulty_link::Fault;
use super::moves::Shop;
use super::{TestConnector, send_lines};
use crate::fixtures::redis::wire::RespClient;
use crate::fixtures::redis::{add_namespace, connect_to};
use crate::harness::{TestCluster, eventually, free_address};

async fn subscribe(shop: &Shop, channel: &str) -> RespClient {
    let mut subscriber = shop.client().await;
    subscriber.run(&["SUBSCRIBE", channel]).await;
    subscriber
}

/// Checks the next messages. RESP3 marks them as pushes, which this ignores.
async fn expect(subscriber: &mut RespClient, messages: &[&str]) {
    for message in messages {
        let reply = subscriber.read_reply().await;
        assert_eq!(reply.trim_start_matches('>'), *message);
    }
}

/// Makes the node drop the messages so far.
async fn outlast_history(shop: &mut Shop) {
    shop.node.pass(MESSAGE_MS / 1_000 + 5);
    assert_eq!(shop.direct.run_line("SET time passes").await, "+OK");
}

#[tokio::test]
async fn lost_messages_of_all_kinds_arrive_once() {
    for hello in ["HELLO 2", "HELLO 3"] {
        let mut shop = Shop::start().await;
        shop.direct
            .run_line("CONFIG SET notify-keyspace-events E$")
            .await;
        let mut subscriber = shop.client().await;
        let setup = [
            hello,
            "SUBSCRIBE news",
            "PSUBSCRIBE n*",
            "SSUBSCRIBE news",
            "SUBSCRIBE __keyevent@0__:set",
        ];
        subscriber.pipeline(&setup).await;
        shop.direct.run_line("PUBLISH next before").await;
        expect(&mut subscriber, &["[$pmessage, $n*, $next, $before]"]).await;

        shop.link.apply(Fault::LoseReplies);
        let lost = [
            "PUBLISH news one",
            "PUBLISH other two",
            "SPUBLISH news three",
            "SET k v",
        ];
        shop.direct.pipeline(&lost).await;
        shop.link.apply(Fault::Cut);
        let missed = [
            "[$message, $news, $one]",
            "[$pmessage, $n*, $news, $one]",
            "[$smessage, $news, $three]",
            "[$message, $__keyevent@0__:set, $k]",
        ];
        expect(&mut subscriber, &missed).await;
        assert_eq!(shop.direct.run_line("PUBLISH next after").await, ":1");
        expect(&mut subscriber, &["[$pmessage, $n*, $next, $after]"]).await;
    }
}

#[tokio::test]
async fn move_brings_no_message_outside_a_subscription() {
    let mut shop = Shop::start().await;
    let mut subscriber = subscribe(&shop, "ended").await;
    shop.direct.run_line("PUBLISH news early").await;
    subscriber
        .pipeline(&["SUBSCRIBE news", "UNSUBSCRIBE ended"])
        .await;
    shop.link.apply(Fault::LoseReplies);
    shop.direct
        .pipeline(&["PUBLISH ended late", "PUBLISH news due"])
        .await;
    send_lines(&mut subscriber, &["UNSUBSCRIBE"]).await;
    shop.link.apply(Fault::Cut);
    expect(
        &mut subscriber,
        &["[$message, $news, $due]", "[$unsubscribe, $news, :0]"],
    )
    .await;
    assert_eq!(subscriber.run_line("PING").await, "+PONG");
}

#[tokio::test]
async fn app_with_prefix_gets_only_own_events() {
    let mut shop = Shop::with(&[("redis.listen", &free_address().to_string())]).await;
    let [mut blog, mut wiki] = [
        connect_with_prefix(&shop, "blog").await,
        connect_with_prefix(&shop, "wiki").await,
    ];
    let mut subscriber = RespClient::connect(shop.connector.address).await;
    subscriber.run(&["AUTH", &blog.password]).await;
    subscriber.run_line("PSUBSCRIBE *").await;
    shop.link.apply(Fault::LoseReplies);
    shop.direct.run_line("PUBLISH news foreign").await;
    assert_eq!(wiki.client.run_line("SET wiki:k v").await, "+OK");
    assert_eq!(blog.client.run_line("SET blog:k v").await, "+OK");
    shop.link.apply(Fault::Cut);
    expect(
        &mut subscriber,
        &["[$pmessage, $*, $__keyevent@0__:set, $blog:k]"],
    )
    .await;
}

struct AppWithPrefix {
    password: String,
    client: RespClient,
}

/// Adds an app that has events for its strings, and connects it directly.
async fn connect_with_prefix(shop: &Shop, name: &str) -> AppWithPrefix {
    let password = shop.node.app(name, &format!("{name}:")).await;
    let mut client = RespClient::connect(shop.node.redis()).await;
    assert_eq!(client.run(&["AUTH", &password]).await, "+OK");
    client
        .run_line("CONFIG SET notify-keyspace-events E$")
        .await;
    AppWithPrefix { password, client }
}

#[tokio::test]
async fn subscribed_writer_gets_its_reply_and_message() {
    let mut shop = Shop::start().await;
    let mut client = shop.client().await;
    client
        .pipeline(&[
            "HELLO 3",
            "SUBSCRIBE news",
            "MULTI",
            "PUBLISH news own",
            "INCR n",
        ])
        .await;
    shop.lose_replies(&mut client, &["EXEC"], "GET n", "$1")
        .await;
    shop.link.apply(Fault::Cut);
    expect(&mut client, &["[$message, $news, $own]"]).await;
    let reply = client.read_reply().await;
    assert!(reply.ends_with(", :1]"), "{reply}");
    assert_eq!(client.run_line("GET n").await, "$1");
}

#[tokio::test]
async fn backlog_beyond_the_window_arrives_in_order() {
    let mut shop = Shop::start().await;
    let mut subscriber = subscribe(&shop, "news").await;
    shop.link.apply(Fault::LoseReplies);
    let payloads = Vec::from_iter((0..300).map(|number| format!("{number:02000}")));
    let lines = Vec::from_iter(
        payloads
            .iter()
            .map(|payload| format!("PUBLISH news {payload}")),
    );
    shop.direct
        .pipeline(&Vec::from_iter(lines.iter().map(String::as_str)))
        .await;
    shop.link.apply(Fault::Cut);
    for payload in payloads {
        assert!(subscriber.read_reply().await == format!("[$message, $news, ${payload}]"));
    }
}

#[tokio::test]
async fn restarted_node_still_has_the_messages() {
    let mut shop = Shop::start().await;
    let mut subscriber = subscribe(&shop, "news").await;
    shop.link.apply(Fault::LoseReplies);
    shop.direct.run_line("PUBLISH news before").await;
    shop.node.restart().await;
    shop.client().await.run_line("PUBLISH news after").await;
    expect(
        &mut subscriber,
        &["[$message, $news, $before]", "[$message, $news, $after]"],
    )
    .await;
}

#[tokio::test(flavor = "multi_thread")]
async fn subscriber_outlasts_a_restart_of_each_node() {
    let mut cluster = TestCluster::start(3).await;
    let url = add_namespace(&cluster.nodes[0], "shop").await;
    let connector = TestConnector::of(&cluster.nodes[0]).await;
    let mut publisher = connector.connect(&url).await;
    let mut subscriber = connector.connect(&url).await;
    subscriber.run_line("SUBSCRIBE news").await;
    let mut count = 0;
    for node in &mut cluster.nodes {
        let publish = async {
            for _ in 0..50 {
                count += 1;
                let reply = publisher.run_line(&format!("PUBLISH news {count}")).await;
                assert!(reply.starts_with(':'), "{reply}");
            }
        };
        tokio::join!(publish, node.restart());
    }
    for number in 1..=count {
        expect(&mut subscriber, &[&format!("[$message, $news, ${number}]")]).await;
    }
}

#[tokio::test]
async fn dropped_message_closes_the_connection() {
    let mut shop = Shop::start().await;
    let mut subscriber = subscribe(&shop, "news").await;
    shop.link.apply(Fault::LoseReplies);
    shop.direct.run_line("PUBLISH news dropped").await;
    outlast_history(&mut shop).await;
    shop.direct.run_line("PUBLISH news kept").await;
    shop.link.apply(Fault::Cut);
    assert_eq!(subscriber.try_read_reply().await, None);
}

#[tokio::test]
async fn idle_subscriber_outlasts_messages_for_others() {
    let mut shop = Shop::start().await;
    // nothing shows when the node reports the position, so a stalled machine gets another try
    let survives = async || {
        let mut subscriber = subscribe(&shop, "news").await;
        shop.direct.run_line("PUBLISH other dropped").await;
        tokio::time::sleep(Duration::from_millis(1_200)).await;
        outlast_history(&mut shop).await;
        shop.link.apply(Fault::Cut);
        shop.direct.run_line("PUBLISH news later").await;
        subscriber.try_read_reply().await.as_deref() == Some("[$message, $news, $later]")
    };
    eventually("the subscriber survives a move", survives).await;
}

#[tokio::test]
async fn replaced_password_gets_no_missed_message() {
    let shop = Shop::start().await;
    let mut subscriber = subscribe(&shop, "news").await;
    shop.link.apply(Fault::LoseReplies);
    let url = shop.node.done(&["app", "rotate", "shop"]).await;
    connect_to(url.trim_end())
        .await
        .run_line("PUBLISH news secret")
        .await;
    shop.link.apply(Fault::Cut);
    assert_eq!(subscriber.try_read_reply().await, None);
}

#[tokio::test]
async fn only_subscriptions_beyond_the_limit_prevent_a_move() {
    let mut shop = Shop::start().await;
    let fitting_count = MOVED_TOPIC_BYTES_MAX / 1_010;
    let [mut fitting, mut larger] = [shop.client().await, shop.client().await];
    for (subscriber, count) in [
        (&mut fitting, fitting_count),
        (&mut larger, fitting_count + 2),
    ] {
        for number in 0..count {
            subscriber
                .run(&["SUBSCRIBE", &format!("{number:01000}")])
                .await;
        }
    }
    shop.link.apply(Fault::Cut);
    assert_eq!(larger.try_read_reply().await, None);
    let channel = "0".repeat(1_000);
    shop.direct.run(&["PUBLISH", &channel, "news"]).await;
    expect(&mut fitting, &[&format!("[$message, ${channel}, $news]")]).await;
}
