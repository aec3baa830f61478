//! Listings: `SCAN`, `KEYS`, `DBSIZE` and the like read only their own database, and see each of its keys once.

use std::ops::Range;

use crate::fixtures::redis::wire::RespClient;
use crate::fixtures::redis::{
    add_namespace, connect, connect_new_app, connect_to, start_open_node,
};
use crate::harness::eventually;

/// Deletes the keys that `SCAN` finds, and returns how many.
const DELETE_BY_SCAN: &str = "local cursor, count = '0', 0
    repeat
      local page = redis.call('scan', cursor, 'count', 3)
      for _, key in ipairs(page[2]) do count = count + redis.call('del', key) end
      cursor = page[1]
    until cursor == '0'
    return count";

fn names(prefix: &str, numbers: Range<usize>) -> Vec<String> {
    let mut names: Vec<_> = numbers.map(|n| format!("{prefix}{n}")).collect();
    names.sort();
    names
}

async fn fill(client: &mut RespClient, prefix: &str, numbers: Range<usize>) {
    for chunk in names(prefix, numbers).chunks(1_000) {
        let mut words = vec!["MSET"];
        words.extend(chunk.iter().flat_map(|name| [name.as_str(), "x"]));
        assert_eq!(client.run(&words).await, "+OK");
    }
}

/// The keys of a whole scan, sorted, and the number of its pages.
async fn scan_all(client: &mut RespClient, count: &str) -> (Vec<String>, usize) {
    let mut cursor = "0".to_owned();
    let mut found = Vec::new();
    let mut pages = 0;
    while pages == 0 || cursor != "0" {
        let reply = client.run(&["SCAN", &cursor, "COUNT", count]).await;
        let inner = reply.strip_circumfix("[$", "]]");
        let parts = inner.and_then(|inner| inner.split_once(", ["));
        let (next, page) = parts.expect("split the SCAN reply");
        let page = page.split(", ").filter_map(|name| name.strip_prefix('$'));
        found.extend(page.map(str::to_owned));
        cursor = next.to_owned();
        pages += 1;
    }
    found.sort();
    (found, pages)
}

#[tokio::test]
async fn small_database_is_listed_beside_large_ones() {
    let node = start_open_node().await;
    let mut shop = connect_to(&add_namespace(&node, "shop").await).await;
    let mut blog = connect_to(&add_namespace(&node, "blog").await).await;
    // more than one page may read
    fill(&mut shop, "page:", 0..5_000).await;
    fill(&mut blog, "page:", 0..10).await;
    assert_eq!(
        scan_all(&mut blog, "10").await,
        (names("page:", 0..10), 1),
        "no work goes to the other app's keys"
    );
    let info = blog.run_line("INFO keyspace").await;
    assert!(info.contains("db0:keys=10,expires=0"), "{info}");
    assert_eq!(blog.run(&["EVAL", DELETE_BY_SCAN, "0"]).await, ":10");
    let replies = blog.pipeline(&["DBSIZE", "RANDOMKEY", "FLUSHALL"]).await;
    assert_eq!(replies, [":0", "_", "+OK"]);

    assert_eq!(shop.run_line("DBSIZE").await, ":5000");
    assert_eq!(
        scan_all(&mut shop, "1000").await.0,
        names("page:", 0..5_000)
    );
    let replies = shop.pipeline(&["SELECT 1", "SCAN 0", "FLUSHDB"]).await;
    assert_eq!(replies, ["+OK", "[$0, []]", "+OK"]);
    let info = shop.run_line("INFO keyspace").await;
    assert!(info.contains("db0:keys=5000,"), "{info}");
}

#[tokio::test]
async fn app_with_prefix_passes_over_the_keys_of_others() {
    let node = start_open_node().await;
    let (_, mut shop) = connect_new_app(&node, "shop").await;
    let (_, mut blog) = connect_new_app(&node, "blog").await;
    fill(&mut shop, "shop:", 0..5_000).await;
    let reply = blog.run_line("SCAN 0").await;
    let cursor = reply.strip_circumfix("[$", ", []]");
    let cursor = cursor.expect("find an empty page").parse::<u64>();
    let cursor = cursor.expect("parse the cursor");
    assert!(
        cursor != 0 && cursor.trailing_zeros() >= 36,
        "{cursor:x} shows the position of another app's key"
    );
    fill(&mut blog, "blog:", 0..10).await;
    assert_eq!(scan_all(&mut blog, "100").await.0, names("blog:", 0..10));
    assert_eq!(blog.run_line("DBSIZE").await, ":10");
    assert!(blog.run_line("RANDOMKEY").await.starts_with("$blog:"));
}

#[tokio::test]
async fn transactions_and_scripts_list_their_own_changes() {
    let node = start_open_node().await;
    let mut client = connect(&node).await;
    client.run_line("MSET gone 1 changed 1").await;
    let transaction = [
        "MULTI",
        "DEL gone",
        "MSET changed 2 new 1",
        "DBSIZE",
        "KEYS n*",
        "SCAN 0 MATCH c*",
        "DEL changed",
        "RANDOMKEY",
        "FLUSHDB",
        "DBSIZE",
        "EXEC",
    ];
    let replies = client.pipeline(&transaction).await;
    assert_eq!(
        replies.last().expect("find the reply to EXEC"),
        "[:1, +OK, :2, [$new], [$0, [$changed]], :1, $new, +OK, :0]"
    );

    fill(&mut client, "page:", 0..20).await;
    let script =
        format!("for n = 10, 39 do redis.call('set', 'page:' .. n, 'y') end {DELETE_BY_SCAN}");
    assert_eq!(client.run(&["EVAL", &script, "0"]).await, ":40");
    assert_eq!(client.run_line("DBSIZE").await, ":0");
}

#[tokio::test]
async fn listings_follow_expiry_and_survive_a_restart() {
    let mut node = start_open_node().await;
    let mut client = connect(&node).await;
    fill(&mut client, "page:", 0..30).await;
    client
        .pipeline(&["SET brief 1 EX 5", "SET page:0 y EX 5", "DEL page:1"])
        .await;
    node.pass(10);
    assert_eq!(scan_all(&mut client, "7").await.0, names("page:", 2..30));
    node.log().take_snapshot().await.expect("write a snapshot");
    client.run_line("MSET page:0 z page:1 z page:2 z").await;
    client.run_line("DEL page:29").await;
    let first_page = client.run_line("SCAN 0 COUNT 7").await;

    node.restart().await;
    let mut client = connect(&node).await;
    assert_eq!(scan_all(&mut client, "7").await.0, names("page:", 0..29));
    assert_eq!(client.run_line("SCAN 0 COUNT 7").await, first_page);
}

#[tokio::test]
async fn cursors_of_the_last_release_stay_valid() {
    let node = start_open_node().await;
    let mut client = connect(&node).await;
    fill(&mut client, "page:", 0..30).await;
    let reply = client.run_line("SCAN 0").await;
    let (cursor, _) = reply[2..].split_once(',').expect("find the cursor");
    let cursor: u64 = cursor.parse().expect("parse the cursor");
    // that release keeps the version of its list of keys in the low bits, where 0 means none
    assert!(cursor != 0 && cursor.trailing_zeros() >= 20, "{cursor:x}");
    let with_version = format!("SCAN {}", cursor + 12_345);
    assert_eq!(
        client.run_line(&with_version).await,
        client.run_line(&format!("SCAN {cursor}")).await
    );
    let behind_all = format!("SCAN {}", u64::MAX);
    assert_eq!(client.run_line(&behind_all).await, "[$0, []]");
}

#[tokio::test(flavor = "multi_thread")]
async fn count_of_a_large_database_includes_all_of_a_bulk_change_or_nothing() {
    let node = start_open_node().await;
    let mut writer = connect(&node).await;
    let mut reader = connect(&node).await;
    fill(&mut writer, "page:", 0..5_000).await;
    let added = names("new:", 0..3_000);
    let mut words = vec!["MSET"];
    words.extend(added.iter().flat_map(|name| [name.as_str(), "x"]));
    let write = async { assert_eq!(writer.run(&words).await, "+OK") };
    let count = async {
        let counted = async || match reader.run_line("DBSIZE").await.as_str() {
            ":5000" => false,
            ":8000" => true,
            other => panic!("DBSIZE sees a part of the change: {other}"),
        };
        eventually("the new keys are counted", counted).await;
    };
    tokio::join!(write, count);
}
