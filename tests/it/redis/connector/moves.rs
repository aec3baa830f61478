//! Moves: a link breaks while commands are under way, and the client continues on a new one.

use sojourn_base::limits::REDIS_APP_CONNECTIONS_MAX;
use sojourn_store::state::Key;

use super::faulty_link::{Fault, FaultyLink};
use super::{TestConnector, send_lines};
use crate::fixtures::redis::wire::{RespClient, encode_command};
use crate::fixtures::redis::{add_namespace, connect_to, split_url};
use crate::harness::{TestNode, eventually, free_address};

/// An app whose connector reaches the only node over a faulty link.
pub(super) struct Shop {
    pub node: TestNode,
    pub link: FaultyLink,
    pub connector: TestConnector,
    pub url: String,
    /// Sees what has really happened.
    pub direct: RespClient,
}

impl Shop {
    pub async fn start() -> Self {
        Self::with(&[]).await
    }

    pub async fn with(settings: &[(&'static str, &str)]) -> Self {
        let cluster_port = free_address();
        let link = FaultyLink::to(cluster_port).await;
        let [listen, advertise] = [cluster_port, link.address].map(|address| address.to_string());
        let mut all = vec![
            ("cluster.listen", listen.as_str()),
            ("cluster.advertise", advertise.as_str()),
        ];
        all.extend_from_slice(settings);
        let node = TestNode::with(&all).await;
        let url = add_namespace(&node, "shop").await;
        Self {
            connector: TestConnector::of(&node).await,
            direct: connect_to(&url).await,
            node,
            link,
            url,
        }
    }

    pub async fn client(&self) -> RespClient {
        self.connector.connect(&self.url).await
    }

    pub async fn wait_for(&mut self, line: &str, expected: &str) {
        eventually(line, async || self.direct.run_line(line).await == expected).await;
    }

    /// Returns once the node has lost the clients of the connector.
    pub async fn cut_link(&mut self) {
        self.link.apply(Fault::Cut);
        let have_left = async || self.direct.run_line("CLIENT LIST").await.lines().count() == 1;
        eventually("the clients have left", have_left).await;
    }

    /// Sends commands whose replies are lost, and returns once `line` shows that they have run.
    pub async fn lose_replies(
        &mut self,
        client: &mut RespClient,
        commands: &[&str],
        line: &str,
        expected: &str,
    ) {
        self.link.apply(Fault::LoseReplies);
        send_lines(client, commands).await;
        self.wait_for(line, expected).await;
    }
}

#[tokio::test]
async fn write_whose_reply_is_lost_runs_once() {
    let mut shop = Shop::start().await;
    let mut client = shop.client().await;
    let script = "EVAL return(redis.call('INCR','n')) 0";
    for (commands, count, replies) in [
        (&["INCR n"][..], "$1", &[":1"][..]),
        (&[script], "$2", &[":2"]),
        (
            &["INCR n", "GET n", "INCR n", "GET n"],
            "$4",
            &[":3", "$3", ":4", "$4"],
        ),
    ] {
        shop.lose_replies(&mut client, commands, "GET n", count)
            .await;
        shop.link.apply(Fault::Cut);
        for reply in replies {
            assert_eq!(client.read_reply().await, *reply);
        }
        assert_eq!(shop.direct.run_line("GET n").await, count);
    }
}

#[tokio::test]
async fn transaction_whose_reply_is_lost_runs_once() {
    let mut shop = Shop::start().await;
    let mut client = shop.client().await;
    let queued = [
        "INCR before",
        "WATCH n",
        "MULTI",
        "INCR n",
        "ECHO local",
        "SELECT 1",
    ];
    client.pipeline(&queued).await;
    shop.lose_replies(&mut client, &["EXEC"], "GET n", "$1")
        .await;
    shop.link.apply(Fault::Cut);
    assert_eq!(client.read_reply().await, "[:1, $local, +OK]");
    assert!(client.run_line("CLIENT INFO").await.contains(" db=1 "));
    assert_eq!(shop.direct.run_line("MGET before n").await, "[$1, $1]");
}

#[tokio::test]
async fn popped_element_reaches_its_client() {
    let mut shop = Shop::start().await;
    let mut worker = shop.client().await;
    shop.direct.run_line("LPUSH jobs one two").await;
    shop.lose_replies(&mut worker, &["BRPOP jobs 0"], "LLEN jobs", ":1")
        .await;
    shop.link.apply(Fault::Cut);
    assert_eq!(worker.read_reply().await, "[$jobs, $one]");
    assert_eq!(shop.direct.run_line("LRANGE jobs 0 -1").await, "[$two]");
}

#[tokio::test]
async fn refused_pop_is_repeated_with_its_pipeline() {
    let shop = Shop::start().await;
    let password = shop.node.app("blog", "blog:").await;
    let mut client = RespClient::connect(shop.connector.address).await;
    assert_eq!(client.run(&["AUTH", &password]).await, "+OK");
    shop.link.apply(Fault::LoseReplies);
    send_lines(&mut client, &["BRPOP foreign 1", "INCR blog:n"]).await;
    let has_run = async || {
        shop.node
            .running()
            .log()
            .state()
            .live_entry(&Key::new("blog:n"), 0)
            .is_some()
    };
    eventually("the pipeline has run", has_run).await;
    shop.link.apply(Fault::Cut);
    assert!(client.read_reply().await.starts_with("-NOPERM"));
    assert_eq!(client.read_reply().await, ":1");
}

#[tokio::test]
async fn blank_line_is_no_unanswered_command() {
    let shop = Shop::start().await;
    let mut client = shop.client().await;
    client.send_bytes(b"INCR n\r\n\r\n").await;
    assert_eq!(client.read_reply().await, ":1");
    // the round trip of another client comes after the last checkpoint
    let mut tracking = shop.client().await;
    tracking.pipeline(&["HELLO 3", "CLIENT TRACKING ON"]).await;
    shop.node.pass(120);
    shop.link.apply(Fault::Cut);
    assert_eq!(tracking.try_read_reply().await, None);
    assert_eq!(client.run_line("INCR n").await, ":2");
}

#[tokio::test]
async fn read_is_not_repeated_after_a_later_write() {
    let mut shop = Shop::start().await;
    let mut client = shop.client().await;
    let mut later = shop.client().await;
    client.run_line("SET k value").await;
    shop.link.apply(Fault::LoseReplies);
    send_lines(&mut client, &["GET k", "DEL k"]).await;
    shop.lose_replies(&mut later, &["INCR n"], "GET n", "$1")
        .await;
    shop.link.apply(Fault::Cut);
    assert_eq!(
        [client.read_reply().await, client.read_reply().await],
        ["$value", ":1"]
    );
}

#[tokio::test]
async fn woken_node_runs_no_old_command() {
    let mut shop = Shop::start().await;
    let mut client = shop.client().await;
    let paused = shop.link.apply(Fault::HoldCommands);
    send_lines(&mut client, &["INCR n"]).await;
    // all tasks share this thread, so the connector has sent the command long before this is committed
    shop.direct.run_line("SET other value").await;
    paused.send_replace(Fault::HoldAndCut);
    assert_eq!(client.read_reply().await, ":1");

    paused.send_replace(Fault::None);
    let has_ended = async || shop.direct.run_line("CLIENT LIST").await.lines().count() == 2;
    eventually("the old connection has ended", has_ended).await;
    assert_eq!(client.run_line("GET n").await, "$1");
}

#[tokio::test]
async fn unknown_outcome_closes_the_connection() {
    let mut shop = Shop::start().await;
    let mut client = shop.client().await;
    shop.lose_replies(&mut client, &["INCR n"], "GET n", "$1")
        .await;
    // the record of the write has expired
    shop.node.pass(120);
    shop.link.apply(Fault::Cut);
    assert_eq!(client.try_read_reply().await, None);
    assert_eq!(shop.direct.run_line("GET n").await, "$1");

    let mut client = shop.client().await;
    shop.lose_replies(&mut client, &["FLUSHDB"], "DBSIZE", ":0")
        .await;
    shop.direct.run_line("SET later value").await;
    shop.link.apply(Fault::Cut);
    assert_eq!(client.try_read_reply().await, None);
    assert_eq!(shop.direct.run_line("DBSIZE").await, ":1");
}

#[tokio::test]
async fn move_restores_what_it_can_and_closes_trackers() {
    let shop = Shop::start().await;
    let mut plain = shop.client().await;
    plain
        .pipeline(&["HELLO 3", "SELECT 3", "CLIENT SETNAME cart"])
        .await;
    let mut queueing = shop.client().await;
    queueing.pipeline(&["INCR n", "MULTI", "INCR n"]).await;
    let mut watching = shop.client().await;
    watching.run_line("WATCH k").await;
    let mut tracking = shop.client().await;
    tracking.pipeline(&["HELLO 3", "CLIENT TRACKING ON"]).await;

    shop.link.apply(Fault::Cut);
    assert_eq!(tracking.try_read_reply().await, None);
    let info = plain.run_line("CLIENT INFO").await;
    for expected in [" name=cart ", " db=3 ", " user=shop ", " resp=3 "] {
        assert!(info.contains(expected), "{info}");
    }
    assert_eq!(
        queueing.pipeline(&["INCR n", "EXEC"]).await,
        ["+QUEUED", "[:2, :3]"]
    );
    let replies = watching.pipeline(&["MULTI", "SET k value", "EXEC"]).await;
    assert_eq!(replies, ["+OK", "+QUEUED", "_"]);
}

#[tokio::test]
async fn move_does_not_revive_a_replaced_password() {
    let shop = Shop::start().await;
    let mut client = shop.client().await;
    shop.link.apply(Fault::LoseReplies);
    shop.node.done(&["app", "rotate", "shop"]).await;
    shop.link.apply(Fault::Cut);
    assert_eq!(client.try_run(&["GET", "k"]).await, None);
}

#[tokio::test]
async fn large_open_transaction_moves() {
    let mut shop = Shop::start().await;
    let mut client = shop.client().await;
    client.run_line("MULTI").await;
    assert_eq!(
        client.run(&["SET", "page", &"x".repeat(500_000)]).await,
        "+QUEUED"
    );
    shop.cut_link().await;
    assert_eq!(client.run_line("EXEC").await, "[+OK]");
}

#[tokio::test]
async fn reset_connection_keeps_its_library_and_no_rights() {
    let mut shop = Shop::start().await;
    let mut client = shop.client().await;
    client
        .pipeline(&["CLIENT SETINFO LIB-NAME mine", "RESET"])
        .await;
    shop.cut_link().await;
    assert!(client.run_line("GET k").await.starts_with("-NOAUTH"));
    assert_eq!(client.run(&["AUTH", split_url(&shop.url).1]).await, "+OK");
    assert!(
        client
            .run_line("CLIENT INFO")
            .await
            .contains("lib-name=mine")
    );
}

#[tokio::test]
async fn abandoned_write_does_not_undo_a_newer_one() {
    let mut shop = Shop::start().await;
    let mut impatient = shop.client().await;
    let paused = shop.link.apply(Fault::HoldCommands);
    send_lines(&mut impatient, &["SET session old"]).await;
    drop(impatient);
    // all tasks share this thread, so the connector has sent the command long before this is committed
    shop.direct.run_line("SET other value").await;
    let log = shop.node.running().log();
    let applied = log.applied_index();
    paused.send_replace(Fault::HoldAndCut);
    eventually("the lane has moved", async || log.applied_index() > applied).await;
    let mut next = shop.client().await;
    assert_eq!(next.run_line("SET session new").await, "+OK");

    paused.send_replace(Fault::None);
    let has_ended = async || shop.direct.run_line("CLIENT LIST").await.lines().count() == 2;
    eventually("the old connection has ended", has_ended).await;
    assert_eq!(next.run_line("GET session").await, "$new");
}

#[tokio::test]
async fn large_write_abandoned_without_node_never_runs() {
    let mut shop = Shop::start().await;
    let mut impatient = shop.client().await;
    shop.node.stop().await;
    let command = encode_command(&[b"SET", b"large", &vec![b'x'; 1 << 20]]);
    impatient.send_bytes(&command).await;
    drop(impatient);
    shop.node.open().await;
    let mut next = shop.client().await;
    let is_alone = async || next.run_line("CLIENT LIST").await.lines().count() == 1;
    eventually("no other client is left", is_alone).await;
    assert_eq!(next.run_line("EXISTS large").await, ":0");
}

#[tokio::test]
async fn write_outlasts_a_jump_of_the_clocks() {
    let shop = Shop::start().await;
    let mut client = shop.client().await;
    assert_eq!(client.run_line("INCR n").await, ":1");
    shop.node.pass(86_400);
    assert_eq!(client.run_line("INCR n").await, ":2");
}

#[tokio::test]
async fn restore_closes_connections() {
    let mut shop = Shop::start().await;
    let backup = shop.node.data().with_file_name("backup");
    let backup = backup.to_str().expect("read the path");
    shop.node.done(&["backup", backup]).await;
    let mut idle = shop.client().await;
    idle.run_line("SET written yes").await;
    let mut writer = shop.client().await;
    shop.lose_replies(&mut writer, &["INCR n"], "GET n", "$1")
        .await;
    shop.node.stop().await;
    std::fs::remove_dir_all(shop.node.data()).expect("remove the data");
    shop.node.done(&["restore", backup]).await;
    shop.node.open().await;
    assert_eq!(idle.try_run(&["GET", "written"]).await, None);
    assert_eq!(writer.try_read_reply().await, None);
    assert_eq!(shop.client().await.run_line("EXISTS n written").await, ":0");
}

#[tokio::test]
#[ignore = "is slow (.ci/run)"]
async fn moved_client_exceeds_the_limit_of_its_app() {
    let mut shop = Shop::start().await;
    let mut moved = shop.client().await;
    shop.cut_link().await;
    let mut others = Vec::new();
    for _ in 1..REDIS_APP_CONNECTIONS_MAX {
        others.push(connect_to(&shop.url).await);
    }
    assert_eq!(moved.run_line("INCR n").await, ":1");
    let mut new = RespClient::connect(shop.connector.address).await;
    let refusal = new.run(&["AUTH", split_url(&shop.url).1]).await;
    assert_eq!(refusal, "-ERR max number of clients of this app reached");
}
