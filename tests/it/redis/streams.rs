//! Streams: they expire, count against an app's memory and survive like any other key, and readers wait on any node.
//!
//! `same_replies` compares them with those of redis-server.

mod same_replies;

use sojourn_base::limits::REDIS_LARGE_VALUE_BYTES_MAX;

use super::blocking::start_waiter;
use super::caches::{start_shop, store_pages};
use super::start_three_nodes;
use crate::fixtures::redis::{connect, start_open_node};
use crate::harness::{TestCluster, TestNode, tuning};

/// A time in 2096. After an ID with this time, `XADD … *` must count on from that ID, whatever the clock says.
const FUTURE_MS: u64 = 4_000_000_000_000;
const OPEN_PORT: [(&str, &str); 1] = [("redis.listen", "127.0.0.1:0")];
/// Adds 300 entries with the time in `ARGV[1]`, and trims the ten oldest entries.
const FILL_AND_TRIM: &str = "for n = 1, 300 do \
    redis.call('XADD', KEYS[1], ARGV[1] .. '-' .. n, 'job', string.rep('x', 100) .. n) end \
    return redis.call('XTRIM', KEYS[1], 'MAXLEN', redis.call('XLEN', KEYS[1]) - 10)";

/// Extends three streams, and returns their entries. The last ID of each is `TIME-300`, which no entry has any more.
async fn write_streams(node: &TestNode, time_ms: u64) -> Vec<String> {
    let mut client = connect(node).await;
    let fill = ["EVAL", FILL_AND_TRIM, "1", "large", &time_ms.to_string()];
    assert_eq!(client.run(&fill).await, ":10");
    for line in [
        format!("XDEL large {time_ms}-150 {time_ms}-300"),
        "EXPIREAT large 4000000000".to_owned(),
        format!("XADD small {time_ms}-1 job 1 job 2"),
        format!("XADD small {time_ms}-300 job 3"),
        format!("XDEL small {time_ms}-300"),
        format!("XADD emptied MAXLEN 0 {time_ms}-300 job 1"),
    ] {
        let reply = client.run_line(&line).await;
        assert!(!reply.starts_with('-'), "{line}: {reply}");
    }
    read_streams(node, time_ms).await
}

/// Returns the entries of these streams, and checks their last IDs and which of them expire.
async fn read_streams(node: &TestNode, time_ms: u64) -> Vec<String> {
    let mut client = connect(node).await;
    let next_id = format!("${time_ms}-301");
    let mut entries = Vec::new();
    for (key, has_ttl) in [("small", ":0"), ("large", ":1"), ("emptied", ":0")] {
        entries.push(client.run(&["XRANGE", key, "-", "+"]).await);
        // only a write shows the last ID, and a copy leaves the stream as it is
        let copy = format!("COPY {key} copy");
        let probe = [
            copy.as_str(),
            "XADD copy * job 1",
            "PERSIST copy",
            "DEL copy",
        ];
        let replies = client.pipeline(&probe).await;
        assert_eq!(replies, [":1", next_id.as_str(), has_ttl, ":1"], "{key}");
    }
    entries
}

#[tokio::test]
async fn generated_ids_follow_the_clock() {
    let node = start_open_node().await;
    let mut client = connect(&node).await;
    let mut last_id = (0, 0);
    for elapsed_secs in [0, 0, 60, 0] {
        node.pass(elapsed_secs);
        let reply = client.run_line("XADD events MAXLEN ~ 0 * job 1").await;
        let (time_ms, sequence) = reply[1..].split_once('-').expect(&reply);
        let time_ms: i64 = time_ms.parse().expect("parse the time");
        let sequence: u64 = sequence.parse().expect("parse the sequence number");
        assert!(time_ms.abs_diff(node.wall_ms()) < 1_000, "{reply}");
        assert!((time_ms, sequence) > last_id, "{reply} after {last_id:?}");
        last_id = (time_ms, sequence);
        assert_eq!(client.run_line("XLEN events").await, ":0", "~ is exact");
    }
}

#[tokio::test]
async fn streams_expire_with_their_last_id() {
    let node = start_open_node().await;
    write_streams(&node, FUTURE_MS).await;
    let mut client = connect(&node).await;
    for key in ["small", "large", "emptied"] {
        assert_eq!(client.run(&["EXPIRE", key, "60"]).await, ":1");
        node.pass(30);
        let added = client.run(&["XADD", key, "*", "job", "1"]).await;
        assert_eq!(added, format!("${FUTURE_MS}-301"));
        assert_eq!(client.run(&["TTL", key]).await, ":30");
        node.pass(31);
        assert_eq!(client.run(&["TYPE", key]).await, "+none");
        assert_eq!(client.run(&["XADD", key, "1-1", "job", "2"]).await, "$1-1");
        assert_eq!(client.run(&["XLEN", key]).await, ":1");
        assert_eq!(client.run(&["TTL", key]).await, ":-1");
    }
}

#[tokio::test]
async fn streams_survive_restarts_and_a_restore() {
    let mut node = start_open_node().await;
    let entries = write_streams(&node, FUTURE_MS).await;
    node.restart().await;
    assert_eq!(read_streams(&node, FUTURE_MS).await, entries, "by the log");

    node.log().take_snapshot().await.expect("write a snapshot");
    let later_ms = FUTURE_MS + 1;
    let entries = write_streams(&node, later_ms).await;
    node.restart().await;
    let replayed = read_streams(&node, later_ms).await;
    assert_eq!(replayed, entries, "by a snapshot and the log");

    let file = node.data().with_file_name("backup").display().to_string();
    node.done(&["backup", &file]).await;
    let mut restored = TestNode::unopened("");
    restored.token = None;
    restored.done(&["restore", &file]).await;
    restored.set("redis.listen", "127.0.0.1:0");
    restored.open().await;
    assert_eq!(read_streams(&restored, later_ms).await, entries);
}

#[tokio::test(flavor = "multi_thread")]
async fn next_leader_continues_after_the_last_id() {
    let mut cluster = start_three_nodes().await;
    let first = cluster.leader().await;
    let entries = write_streams(&cluster.nodes[first], FUTURE_MS).await;
    cluster.nodes[first].stop().await;
    let next = cluster.leader().await;
    assert_eq!(read_streams(&cluster.nodes[next], FUTURE_MS).await, entries);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (.ci/run)"]
async fn follower_gets_streams_in_a_snapshot() {
    /// More than the leader keeps before a snapshot.
    const LOG_ENTRIES: usize = 1_100;
    let mut cluster = TestCluster::with(1, &OPEN_PORT).await;
    write_streams(&cluster.nodes[0], FUTURE_MS).await;
    let mut client = connect(&cluster.nodes[0]).await;
    for _ in 0..LOG_ENTRIES {
        client.run_line("INCR filler").await;
    }
    drop(client);
    let snapshot = cluster.nodes[0].log().take_snapshot().await;
    let snapshot = snapshot.expect("write a snapshot");
    let later_ms = FUTURE_MS + 1;
    let entries = write_streams(&cluster.nodes[0], later_ms).await;

    cluster.grow().await;
    let name = snapshot.file_name().expect("find the snapshot's name");
    let received = cluster.nodes[1].data().join("snapshots").join(name);
    assert!(received.exists(), "the follower has caught up by the log");
    // only as the leader does it show which last IDs it has
    cluster.nodes[0].done(&["cluster", "leave"]).await;
    cluster.nodes[0].ended().await.expect("leave the cluster");
    cluster.leader().await;
    assert_eq!(read_streams(&cluster.nodes[1], later_ms).await, entries);
}

#[tokio::test]
async fn largest_entry_survives_a_restart() {
    let mut node = TestNode::tuned(tuning::patient_writes(), &OPEN_PORT).await;
    let value = "x".repeat(REDIS_LARGE_VALUE_BYTES_MAX - "result".len());
    let add = ["XADD", "events", "1-1", "result", &value];
    assert_eq!(connect(&node).await.run(&add).await, "$1-1");
    node.restart().await;
    let reply = connect(&node).await.run_line("XRANGE events - +").await;
    let expected = format!("[[$1-1, [$result, ${value}]]]");
    assert!(reply == expected, "{reply:.100}");
}

#[tokio::test]
async fn stream_fills_its_app_and_is_never_evicted() {
    let (node, _, mut shop) = start_shop(&["--cache-db", "0"]).await;
    let result = "x".repeat(10_000);
    let add = ["XADD", "order_events", "1-*", "result", &result];
    assert_eq!(shop.run(&add).await, "$1-0");
    assert_eq!(store_pages(&mut shop, "page:", 0..60).await, 0);
    assert_eq!(shop.run_line("EXISTS page:0").await, ":0");

    // the app's memory holds about 50 entries
    let mut length = 1;
    for _ in 0..60 {
        let reply = shop.run(&add).await;
        if !reply.starts_with("-OOM") {
            assert_eq!(reply, format!("$1-{length}"));
            length += 1;
        }
    }
    assert!((40..60).contains(&length), "{length} entries fit");
    let kept = shop.run_line("XLEN order_events").await;
    assert_eq!(kept, format!(":{length}"));
    let status = node.run_with(&["status"], "").await.out;
    assert!(status.contains("order_events"), "{status}");

    let trimmed = shop.run_line("XTRIM order_events MAXLEN 10").await;
    assert_eq!(trimmed, format!(":{}", length - 10));
    assert_eq!(shop.run(&add).await, format!("$1-{length}"));
    let status = node.run_with(&["status"], "").await.out;
    assert!(!status.contains("order_events"), "{status}");
}

#[tokio::test]
async fn commands_for_consumer_groups_are_explained() {
    let node = start_open_node().await;
    let mut client = connect(&node).await;
    assert_eq!(client.run_line("XADD jobs 1-1 job 1").await, "$1-1");
    for line in [
        "XGROUP CREATE jobs workers $ MKSTREAM",
        "XREADGROUP GROUP workers ada STREAMS jobs >",
        "XACK jobs workers 1-1",
        "XPENDING jobs workers",
        "XCLAIM jobs workers ada 0 1-1",
        "XAUTOCLAIM jobs workers ada 0 0",
        "EVAL return(redis.call('XACK',KEYS[1],'workers','1-1')) 1 jobs",
    ] {
        let reply = client.run_line(line).await;
        let is_explained = reply.starts_with("-ERR") && reply.contains("consumer groups");
        assert!(is_explained, "{line}: {reply}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn new_entry_wakes_all_readers_on_a_follower() {
    const ENTRIES: &str = "[[$2-1, [$job, $new]]]";
    let cluster = start_three_nodes().await;
    let leader = cluster.leader().await;
    let follower = &cluster.nodes[(leader + 1) % 3];
    let mut writer = connect(&cluster.nodes[(leader + 2) % 3]).await;
    assert_eq!(writer.run_line("XADD events 1-1 job old").await, "$1-1");
    let timed_out = writer.run_line("XREAD BLOCK 10 STREAMS events $").await;
    assert_eq!(timed_out, "_");

    let mut readers = Vec::new();
    for line in [
        "XREAD BLOCK 0 STREAMS events $",
        "XREAD BLOCK 0 STREAMS events $",
        "XREAD COUNT 5 BLOCK 600000 STREAMS missing events 0-0 1-1",
    ] {
        readers.push(start_waiter(follower, line, readers.len() + 1).await);
    }
    let mut ahead = start_waiter(follower, "XREAD BLOCK 0 STREAMS events 2-1", 4).await;
    let in_resp3 = "HELLO 3\r\nXREAD BLOCK 0 STREAMS missing $";
    let mut of_missing_key = start_waiter(follower, in_resp3, 5).await;
    of_missing_key.read_reply().await;

    assert_eq!(writer.run_line("XADD events 2-1 job new").await, "$2-1");
    for reader in &mut readers {
        assert_eq!(reader.read_reply().await, format!("[[$events, {ENTRIES}]]"));
    }
    let later = ["XADD events 3-1 job last", "XADD missing 2-1 job new"];
    assert_eq!(writer.pipeline(&later).await, ["$3-1", "$2-1"]);
    let last = "[[$events, [[$3-1, [$job, $last]]]]]";
    assert_eq!(ahead.read_reply().await, last);
    let as_map = format!("{{$missing: {ENTRIES}}}");
    assert_eq!(of_missing_key.read_reply().await, as_map);
}
