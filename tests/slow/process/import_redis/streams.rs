//! Streams: the import and the export keep their entries, their last ID and their TTL.

use redis::Value;

use super::export::export;
use super::parse_summary;
use super::shop::{Shop, query};
use crate::kit::redis_server::RedisServer;

/// Asserts that both servers have the same streams. No entry has the last ID of its stream.
fn assert_copied(source_url: &str, target_url: &str) {
    for key in ["events", "emptied", "long"] {
        let range = format!("XRANGE {key} - +");
        let [original, copied] = [source_url, target_url].map(|url| query::<Value>(url, &range));
        assert!(original == copied, "{key} has other entries");
        let ttl: i64 = query(target_url, &format!("TTL {key}"));
        let expected = if key == "long" {
            -1..=-1
        } else {
            3_000..=3_600
        };
        assert!(expected.contains(&ttl), "{key} has the TTL {ttl}");
        let next_id: String = query(target_url, &format!("XADD {key} 7-* job next"));
        assert_eq!(next_id, "7-10", "{key}");
    }
}

#[test]
#[ignore = "needs redis-server (.ci/run)"]
fn streams_move_in_and_out_unchanged() {
    let [old, new] = [RedisServer::start(&[]), RedisServer::start(&[])];
    old.run(&[
        r#"XADD events 1-1 job first job again "" "\x00\xff\r\n""#,
        "XADD events 7-1 job second",
        "EXPIRE events 3600",
        "XADD emptied MAXLEN 0 7-9 job gone",
        "EXPIRE emptied 3600",
        r#"EVAL "for job = 1, 2500 do redis.call('XADD', 'long', '5-*', 'job', job) end" 0"#,
        "XADD long 7-9 job gone",
        "XDEL long 5-1000 7-9",
    ]);
    // the export must replace it, although its ID is higher
    new.run(&["XADD events 9-9 job replaced"]);

    let shop = Shop::start();
    let import = || {
        let output = shop.import(&old.server_url(), &["--json"]);
        assert_eq!(output.status, 0, "{}", output.err);
        assert!(!output.err.contains("XADD"), "{}", output.err);
        let summary = parse_summary(&output.out);
        ["copied", "same", "skipped"].map(|count| summary[count].clone())
    };
    assert_eq!(import(), [3, 0, 0]);
    // this changes nothing but the last ID
    old.run(&["XADD events 7-9 job gone", "XDEL events 7-9"]);
    assert_eq!(import(), [1, 2, 0]);

    // as when an app is renamed
    let renamed = shop.setup.done(&["app", "add", "store", "--redis"]);
    let renamed = renamed.trim_end();
    export(&shop.setup, "shop", renamed);
    export(&shop.setup, "shop", &new.server_url());
    for target_url in [shop.url.as_str(), renamed, &new.server_url()] {
        assert_copied(&old.server_url(), target_url);
    }
}
