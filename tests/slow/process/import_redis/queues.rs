//! Queues: an import fails if it leaves jobs behind in Redis, and only then.

use super::shop::{Shop, assert_ends};
use crate::kit::redis_server::RedisServer;

#[test]
#[ignore = "needs redis-server (.ci/run)"]
fn following_import_names_the_jobs_that_it_has_not_copied() {
    let shop = Shop::start();
    let redis = RedisServer::start(&[]);
    redis.run(&[
        "RPUSH mails same",
        "RPUSH done first",
        "ZADD delayed 1 first",
        "ZADD hits 1 a",
        "EXPIRE hits 900",
    ]);
    let following = shop.follow(&redis.server_url(), &[]);
    for line in [
        "LPOP mails",
        "LPOP done",
        "ZREM delayed first",
        "ZADD hits 2 b",
    ] {
        shop.run(line);
    }
    redis.run(&[
        "RPUSH mails same",
        "ZADD delayed 2 second 3 third",
        "ZADD hits 3 c",
        "SET last 1",
    ]);
    let output = following.interrupt();
    assert_ends(
        &output,
        1,
        ": 2 in delayed (database 0), 1 in mails (database 0)\n",
    );
    assert_ends(&output, 1, "do not stop Redis yet");
    assert_eq!(shop.keys(), ["hits", "last"]);

    // the old workers have emptied the queues
    redis.run(&["DEL mails done delayed"]);
    assert_eq!(shop.import(&redis.server_url(), &[]).status, 0);
}

#[test]
#[ignore = "needs redis-server (.ci/run)"]
fn later_import_compares_with_what_is_here() {
    let shop = Shop::start();
    let redis = RedisServer::start(&[]);
    let url = redis.server_url();
    let many: String = (0..500)
        .map(|number| format!(" element-{number}"))
        .collect();
    redis.run(&["ZADD scores 1 ada", &format!("RPUSH long{many}")]);
    shop.import(&url, &[]);
    for line in [
        "ZADD scores 5 ada 2 bob",
        "LPUSH long ours",
        "RPUSH mails ours",
    ] {
        shop.run(line);
    }
    assert_eq!(shop.import(&url, &[]).status, 0);

    redis.run(&["RPUSH mails theirs", "RPUSH long element-7"]);
    assert_ends(
        &shop.import(&url, &[]),
        1,
        ": 1 in long (database 0), 1 in mails (database 0)\n",
    );
}

#[test]
#[ignore = "needs redis-server (.ci/run)"]
fn jobs_copied_into_an_emptied_queue_cause_a_warning() {
    let shop = Shop::start();
    let redis = RedisServer::start(&[]);
    redis.run(&["SET setting 1"]);
    shop.import(&redis.server_url(), &[]);
    shop.run("RPUSH mails ours");
    shop.run("LPOP mails");
    redis.run(&["RPUSH mails theirs"]);
    assert_ends(
        &shop.import(&redis.server_url(), &[]),
        0,
        "a job may be lost or run twice",
    );
    assert_eq!(shop.keys(), ["mails", "setting"]);
}

#[test]
#[ignore = "needs redis-server (.ci/run)"]
fn queues_that_cannot_be_copied_are_named() {
    let shop = Shop::start();
    let redis = RedisServer::start(&[]);
    let url = redis.server_url();
    redis.run(&[
        r#"EVAL "for job = 0, 100000 do redis.call('RPUSH', 'long', job) end" 0"#,
        r#"EVAL "redis.call('ZADD', 'wide', 1, string.rep('x', 2000000))" 0"#,
        "XGROUP CREATE events workers $ MKSTREAM",
        "SET other 1",
    ]);
    let output = shop.import(&url, &[]);
    assert_ends(&output, 1, ": long (database 0), wide (database 0)\n");
    assert_ends(&output, 1, "do not stop Redis yet");
    assert_eq!(shop.keys(), ["other"]);

    redis.run(&["LTRIM long 0 9", "EXPIRE wide 900"]);
    assert_ends(
        &shop.import(&url, &[]),
        0,
        "warning: 1 key without an expiry could not be copied",
    );
}
