//! Finish: `sojourn import --finish` frees the records of deleted keys, and keeps later imports out.

use serde_json::json;

use super::shop::{Shop, assert_ends, query};
use crate::kit::redis_server::RedisServer;
use crate::kit::wait::until;

const NOTE: &str = "is not finished, so records of deleted keys use";

fn used_bytes(shop: &Shop) -> u64 {
    let apps = shop.setup.json(&["app", "list"]);
    apps[0]["used_bytes"].as_u64().expect("read the bytes")
}

#[test]
#[ignore = "needs redis-server (.ci/run)"]
fn finished_move_frees_its_records_and_leaves_no_new_ones() {
    let shop = Shop::start();
    let redis = RedisServer::start(&[]);
    let url = redis.server_url();
    redis.run(&["MSET deleted 1 reused 1 stays 1", "SELECT 3", "SET other 1"]);
    shop.import(&url, &[]);
    shop.run("DEL deleted reused");
    shop.run("SET reused 2");
    query::<u32>(&format!("{}/3", shop.url), "DEL other");
    for command in [&["status"][..], &["app", "show", "shop"]] {
        let shown = shop.setup.done(command);
        assert!(shown.contains(&format!("{NOTE} 2 KiB")), "{shown}");
    }

    let finish = ["import", "--finish", "--app", "shop"];
    assert_eq!(shop.setup.json(&finish), json!({"records": 3}));
    assert_eq!(shop.keys(), ["reused", "stays"]);
    assert!(!shop.setup.done(&["status"]).contains(NOTE));
    shop.run("DEL reused stays");
    until("all memory is free", || used_bytes(&shop) == 0);
    assert_eq!(shop.setup.json(&finish), json!({"records": 0}));

    assert_ends(
        &shop.import(&url, &[]),
        1,
        "the move of these keys is finished",
    );
    assert!(shop.keys().is_empty());
    assert_eq!(shop.import(&url, &["--yes"]).status, 0);
    shop.run("DEL deleted");
    assert_eq!(shop.import(&url, &[]).status, 0);
    assert_eq!(shop.keys(), ["reused", "stays"]);
}

#[test]
#[ignore = "needs redis-server (.ci/run)"]
fn running_import_stops_at_the_end_of_its_move() {
    let shop = Shop::start();
    let redis = RedisServer::start(&[]);
    redis.run(&["SET signed-out 1"]);
    let following = shop.follow(&redis.server_url(), &[]);
    shop.run("DEL signed-out");
    shop.setup.done(&["import", "--finish", "--app", "shop"]);
    assert_ends(&following.interrupt(), 1, "the move has been finished");
    assert!(shop.keys().is_empty());

    shop.setup.done(&["app", "remove", "shop", "--delete-keys"]);
    shop.setup.done(&["app", "add", "shop", "--redis"]);
    assert_eq!(shop.import(&redis.server_url(), &[]).status, 0);
}

#[test]
#[ignore = "needs redis-server (.ci/run)"]
fn each_prefix_finishes_by_itself() {
    let shop = Shop::start();
    let setup = &shop.setup;
    let redis = RedisServer::start(&[]);
    let source = redis.server_url();
    redis.run(&["MSET blog:a 1 wiki:a 1"]);
    let add_app = |name: &str| {
        let added = setup.json(&["app", "add", name, "--prefix", &format!("{name}:"), "--yes"]);
        let password = added["password"].as_str().expect("read the password");
        format!(
            "redis://{name}:{password}@{}",
            setup.setting("SOJOURN_REDIS_LISTEN")
        )
    };
    let [blog, wiki] = ["blog", "wiki"].map(add_app);
    setup.done(&["import", &source]);
    query::<u32>(&blog, "DEL blog:a");
    query::<u32>(&wiki, "DEL wiki:a");

    assert_ends(
        &setup.run(&["import", "--finish"]),
        2,
        "give --app NAME, or --prefix",
    );
    assert_eq!(
        setup.json(&["import", "--finish", "--prefix", "blog:"]),
        json!({"records": 1})
    );
    let status = setup.done(&["status"]);
    assert!(
        status.contains(&format!("wiki {NOTE}")) && !status.contains(&format!("blog {NOTE}")),
        "{status}"
    );
    assert_ends(&setup.run(&["import", &source]), 1, "is finished");
    setup.done(&["import", &source, "--prefix", "wiki:"]);
    assert!(!query::<bool>(&wiki, "EXISTS wiki:a"));
}
