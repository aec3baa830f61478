//! Advice: what the import tells the operator before the app is switched.

use std::io::{BufRead as _, BufReader, Write as _};
use std::net::{TcpListener, TcpStream};

use super::server::EVENTS;
use super::shop::{Shop, assert_ends};
use crate::kit::redis_server::RedisServer;

const SESSION: &str = r#"'{"cookie":{"originalMaxAge":null},"passport":{"user":7}}'"#;

#[test]
#[ignore = "needs redis-server (.ci/run)"]
fn only_sessions_move_without_a_pause() {
    let shop = Shop::start();
    let redis = RedisServer::start(&EVENTS);
    let advise = |url: &str| std::mem::take(&mut shop.follow(url, &[]).messages);
    let of_nothing = advise(&redis.server_url());
    assert!(of_nothing.contains("next: stop all"), "{of_nothing}");

    redis.run(&[&format!("SET sess:a {SESSION} EX 900")]);
    let mut following = shop.follow(&redis.server_url(), &[]);
    let signal =
        "all keys are copied; following changes until Ctrl-C\n  next: every key is a session";
    assert!(
        following.messages.starts_with(signal),
        "{}",
        following.messages
    );
    assert!(!following.messages.contains("stop"));
    redis.run(&["SELECT 1", "RPUSH jobs mail"]);
    following.wait_for("keys that are no sessions\n  next: stop all");
    drop(following);

    let of_all = advise(&redis.server_url());
    assert!(of_all.contains("all keys are copied"), "{of_all}");
    assert!(of_all.contains("next: stop all"), "{of_all}");
    redis.run(&["SELECT 1", "LTRIM jobs 1 0"]);
    let of_empty_queue = std::mem::take(&mut shop.follow(&redis.server_url(), &["--yes"]).messages);
    assert!(
        of_empty_queue.contains("next: stop all"),
        "{of_empty_queue}"
    );
    redis.run(&["SELECT 1", "SET other 1"]);
    let of_one_database = advise(&redis.url(0));
    assert!(
        of_one_database.contains("may have more; following changes until Ctrl-C\n  next: stop all"),
        "{of_one_database}"
    );
}

#[test]
#[ignore = "needs redis-server (.ci/run)"]
fn lacking_commands_are_named_before_the_signal() {
    let shop = Shop::start();
    let redis = RedisServer::start(&[]);
    redis.run(&[
        "XGROUP CREATE results workers $ MKSTREAM",
        "PFADD visitors ada",
        "DEL results",
        "SAVE",
        "CLIENT UNBLOCK 999999",
        &format!("SET sess:a {SESSION}"),
    ]);
    let messages = &shop.follow(&redis.server_url(), &[]).messages;
    assert!(
        messages.contains("Sojourn lacks: CLIENT UNBLOCK, PFADD, XGROUP\n"),
        "{messages}"
    );
    assert!(messages.contains("without a lifetime"), "{messages}");
    assert!(messages.contains("next: go on only if"), "{messages}");

    redis.run(&["XGROUP CREATE results workers $ MKSTREAM"]);
    let messages = &shop.follow(&redis.server_url(), &[]).messages;
    assert!(
        messages.contains("copied all but 1 key (1 skipped"),
        "{messages}"
    );

    redis.run(&[r#"EVAL "for job = 0, 50000 do redis.call('ZADD', 'completed', job, job) end" 0"#]);
    let messages = &shop.follow(&redis.server_url(), &[]).messages;
    assert!(
        messages.contains("cannot be copied: completed (database 0)"),
        "{messages}"
    );
}

/// Answers like a serverless cache that has one string, for one connection.
fn serve_serverless(stream: &TcpStream, key: &str) {
    let bulk = |text: &str| format!("${}\r\n{text}\r\n", text.len());
    let mut lines = BufReader::new(stream).lines().map_while(Result::ok);
    while let Some(head) = lines.next() {
        let count: usize = head[1..].parse().expect("read the number of words");
        let words: Vec<String> = lines.by_ref().take(2 * count).skip(1).step_by(2).collect();
        let reply = match words[0].as_str() {
            "INFO" => bulk("run_id:0\r\nrole:master\r\n"),
            "SCAN" => format!("*2\r\n{}*1\r\n{}", bulk("0"), bulk(key)),
            "TYPE" if words[1] == key => "+string\r\n".to_owned(),
            "TYPE" => "+none\r\n".to_owned(),
            "GET" => bulk("1"),
            "PTTL" => ":-1\r\n".to_owned(),
            _ => "-ERR unknown command\r\n".to_owned(),
        };
        let mut stream = stream;
        stream.write_all(reply.as_bytes()).expect("send the reply");
    }
}

#[test]
fn second_serverless_cache_deletes_nothing() {
    let shop = Shop::start();
    let [_, second] = ["first", "second"].map(|key| {
        let listener = TcpListener::bind("127.0.0.1:0").expect("open a port");
        let address = listener.local_addr().expect("get the address");
        std::thread::spawn(move || serve_serverless(&listener.accept().expect("accept").0, key));
        shop.import(&format!("redis://{address}/0"), &[])
    });
    assert_ends(&second, 0, "lacks 1 key");
    assert_ends(&second, 0, "cannot know whether Sojourn has all commands");
    assert_eq!(shop.keys(), ["first", "second"]);
}
