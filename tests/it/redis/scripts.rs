//! Scripts: `EVAL`, `EVALSHA` and `SCRIPT` on every node, and locks built with scripts.

use sojourn_base::limits::REDIS_SCRIPTS_MAX;
use sojourn_store::decide::redis::sha1_hex;
use sojourn_store::decide::{CompareAndSet, Op};
use sojourn_store::replicated_log::ReplicatedLog as _;
use sojourn_store::state::Key;

use super::{start_node_with_password, start_three_nodes};
use crate::fixtures::redis::wire::{RespClient, encode_command};
use crate::fixtures::redis::{
    add_namespace, connect, connect_new_app, connect_to, start_open_node,
};
use crate::harness::{TestNode, tuning};

/// The script with which phpredis releases a lock.
const UNLOCK: &str = "if redis.call(\"get\",KEYS[1]) == ARGV[1] then return redis.call(\"del\",KEYS[1]) else return 0 end";

#[tokio::test]
async fn scripts_of_a_bundle_last_until_a_flush() {
    let node = start_open_node().await;
    let bundle = Op::CompareAndSet(CompareAndSet {
        key: Key::scripts(""),
        expected: None,
        value: Some(b"\x08\0\0\0return 7"[..].into()),
    });
    let stored = node.running().log().submit(bundle).await;
    stored.expect("store the bundle");
    let mut client = connect(&node).await;
    let hash = sha1_hex(b"return 7");
    client.run(&["SCRIPT", "LOAD", "return 8"]).await;
    assert_eq!(client.run(&["EVALSHA", &hash, "0"]).await, ":7");
    assert_eq!(client.run_line("SCRIPT FLUSH").await, "+OK");
    assert_eq!(client.run(&["SCRIPT", "EXISTS", &hash]).await, "[:0]");
}

#[tokio::test]
async fn evalsha_finds_scripts_run_or_loaded_before() {
    let cluster = start_three_nodes().await;
    let mut one = connect(&cluster.nodes[0]).await;
    let mut other = connect(&cluster.nodes[1]).await;
    const SHA: &str = "e0e1f9fabfc9d4800c877a703b823ac0578ff8db";
    const NOSCRIPT: &str = "-NOSCRIPT No matching script. Please use EVAL.";
    assert_eq!(one.run_line(&format!("EVALSHA {SHA} 0")).await, NOSCRIPT);
    assert_eq!(one.run(&["EVAL", "return 1", "0"]).await, ":1");
    assert_eq!(
        one.run_line(&format!("EVALSHA {} 0", SHA.to_uppercase()))
            .await,
        ":1"
    );
    assert_eq!(other.run_line(&format!("EVALSHA {SHA} 0")).await, ":1");
    assert_eq!(
        one.run(&["SCRIPT", "LOAD", "return 1"]).await,
        format!("${SHA}")
    );
    assert_eq!(other.run_line(&format!("EVALSHA {SHA} 0")).await, ":1");
    assert_eq!(other.run_line(&format!("EVALSHA_RO {SHA} 0")).await, ":1");
    assert_eq!(
        other.run_line(&format!("SCRIPT EXISTS {SHA} abc")).await,
        "[:1, :0]"
    );
    let replies = other
        .pipeline(&[
            "MULTI",
            &format!("EVALSHA {SHA} 0"),
            "EVALSHA abc 0",
            "EXEC",
        ])
        .await;
    assert_eq!(replies[3], format!("[:1, {NOSCRIPT}]"));
    assert_eq!(other.run_line("SCRIPT FLUSH").await, "+OK");
    assert_eq!(other.run_line(&format!("EVALSHA {SHA} 0")).await, NOSCRIPT);
    assert_eq!(
        one.run_line("EVALSHA abc").await,
        "-ERR wrong number of arguments for 'evalsha' command"
    );
}

/// Runs as many different texts as the store of an app takes.
pub async fn fill_script_store(client: &mut RespClient) {
    run_new_texts(client, "first").await;
}

async fn run_new_texts(client: &mut RespClient, name: &str) {
    let lines =
        Vec::from_iter((0..REDIS_SCRIPTS_MAX).map(|n| format!("EVAL return({n})--{name} 0")));
    let replies = client
        .pipeline(&Vec::from_iter(lines.iter().map(String::as_str)))
        .await;
    assert_eq!(replies.last(), Some(&format!(":{}", REDIS_SCRIPTS_MAX - 1)));
}

async fn has_scripts(client: &mut RespClient, texts: &[&str]) -> String {
    let hashes = Vec::from_iter(texts.iter().map(|text| sha1_hex(text.as_bytes())));
    client
        .run_line(&format!("SCRIPT EXISTS {}", hashes.join(" ")))
        .await
}

#[tokio::test]
async fn new_text_for_each_call_displaces_nothing() {
    let mut node = start_node_with_password().await;
    let (password, mut blog) = connect_new_app(&node, "blog").await;
    let used_bytes = |node: &TestNode| {
        node.running()
            .log()
            .state()
            .generation()
            .entries
            .used_bytes()
    };
    let before = used_bytes(&node);
    blog.pipeline(&["EVAL return'loaded' 0", "SCRIPT LOAD return'loaded'"])
        .await;
    fill_script_store(&mut blog).await;
    assert!(used_bytes(&node) < before + 10_000);

    let applied = node.running().log().applied_index();
    run_new_texts(&mut blog, "later").await;
    assert!(node.running().log().applied_index() < applied + 10);
    assert_eq!(blog.run_line("EVAL return'used' 0").await, "$used");
    assert_eq!(
        blog.run(&["EVALSHA", &sha1_hex(b"return'used'"), "0"])
            .await,
        "$used"
    );
    let (shop_password, mut shop) = connect_new_app(&node, "shop").await;
    shop.run_line("EVAL return'shop' 0").await;

    node.restart().await;
    let mut client = connect(&node).await;
    client.run(&["AUTH", &shop_password]).await;
    assert_eq!(has_scripts(&mut client, &["return'shop'"]).await, "[:1]");
    client.run(&["AUTH", &password]).await;
    let texts = [
        "return'loaded'",
        "return'used'",
        "return(0)--first",
        "return(1)--first",
        "return(1)--later",
    ];
    assert_eq!(
        has_scripts(&mut client, &texts).await,
        "[:1, :1, :0, :1, :0]"
    );
    client.run_line("SCRIPT FLUSH").await;
    assert_eq!(
        has_scripts(&mut client, &texts).await,
        "[:0, :0, :0, :0, :0]"
    );
}

#[tokio::test]
async fn removed_app_leaves_no_scripts() {
    let node = TestNode::start().await;
    let mut old = connect_to(&add_namespace(&node, "shop").await).await;
    old.pipeline(&["EVAL return(1) 0", "SCRIPT LOAD return(2)"])
        .await;
    node.done(&["app", "remove", "shop", "--delete-keys"]).await;
    let mut new = connect_to(&add_namespace(&node, "shop").await).await;
    assert_eq!(
        has_scripts(&mut new, &["return(1)", "return(2)"]).await,
        "[:0, :0]"
    );
}

#[tokio::test]
async fn only_lock_owner_can_release_lock() {
    let cluster = start_three_nodes().await;
    let mut one = connect(&cluster.nodes[0]).await;
    let mut other = connect(&cluster.nodes[1]).await;
    assert_eq!(one.run_line("SET lock mine NX PX 30000").await, "+OK");
    assert_eq!(other.run_line("SET lock theirs NX PX 30000").await, "_");
    assert_eq!(
        other.run(&["EVAL", UNLOCK, "1", "lock", "theirs"]).await,
        ":0"
    );
    assert_eq!(other.run_line("GET lock").await, "$mine");
    assert_eq!(one.run(&["EVAL", UNLOCK, "1", "lock", "mine"]).await, ":1");
    assert_eq!(other.run_line("SET lock theirs NX PX 30000").await, "+OK");
}

#[tokio::test]
async fn script_replies_keep_their_bytes() {
    let node = start_open_node().await;
    let mut client = connect(&node).await;
    let sha = "3509abef2dfe5d7eb9a38fd6b8f8db4acde16bd5";
    for (script, expected) in [
        (r"return redis.status_reply('a\255b')", &b"+a\xffb\r\n"[..]),
        (r"return redis.error_reply('a\255b')", b"-ERR a\xffb\r\n"),
        (r"return {ok = '\1\255\n'}", b"+\x01\xff \r\n"),
        (
            r"return {'\255', {err = 'a\255b'}}",
            b"*2\r\n$1\r\n\xff\r\n-a\xffb\r\n",
        ),
    ] {
        client
            .send_bytes(&encode_command(&[b"EVAL", script.as_bytes(), b"0"]))
            .await;
        let mut reply = vec![0; expected.len()];
        client.read_exact(&mut reply).await;
        assert_eq!(
            reply.escape_ascii().to_string(),
            expected.escape_ascii().to_string()
        );
    }
    let script = r"error({err = 'a\255b'})";
    client
        .send_bytes(&encode_command(&[b"EVAL", script.as_bytes(), b"0"]))
        .await;
    let expected = [
        &b"-a\xffb script: "[..],
        sha.as_bytes(),
        b", on @user_script:1.\r\n",
    ]
    .concat();
    let mut reply = vec![0; expected.len()];
    client.read_exact(&mut reply).await;
    assert_eq!(
        reply.escape_ascii().to_string(),
        expected.escape_ascii().to_string()
    );
}

#[tokio::test]
async fn scripts_keep_pipeline_order() {
    let node = start_open_node().await;
    let mut client = connect(&node).await;
    let increment = b"return redis.call('incr', KEYS[1])";
    let mut packet = encode_command(&[b"SET", b"n", b"1"]);
    packet.extend(encode_command(&[b"EVAL", increment, b"1", b"n"]));
    packet.extend(encode_command(&[b"GET", b"n"]));
    packet.extend(encode_command(&[
        b"EVAL_RO",
        b"return redis.call('get', KEYS[1])",
        b"1",
        b"n",
    ]));
    packet.extend(encode_command(&[b"EVAL_RO", increment, b"1", b"n"]));
    packet.extend(encode_command(&[b"GET", b"n"]));
    client.send_bytes(&packet).await;
    let mut replies = Vec::new();
    for _ in 0..6 {
        replies.push(client.read_reply().await);
    }
    assert_eq!(replies[..4], ["+OK", ":2", "$2", "$2"]);
    assert!(replies[4].starts_with('-'), "{}", replies[4]);
    assert_eq!(replies[5], "$2");
}

#[tokio::test]
async fn apps_have_separate_scripts() {
    let node = start_node_with_password().await;
    let mut blog = connect_new_app(&node, "blog").await.1;
    let mut shop = connect_new_app(&node, "shop").await.1;
    let script = "return 1";
    assert_eq!(blog.run(&["EVAL", script, "0"]).await, ":1");
    let loaded = blog.run(&["SCRIPT", "LOAD", "return 2"]).await;
    let digests = format!("e0e1f9fabfc9d4800c877a703b823ac0578ff8db {}", &loaded[1..]);
    assert_eq!(
        blog.run_line(&format!("SCRIPT EXISTS {digests}")).await,
        "[:1, :1]"
    );
    assert_eq!(
        shop.run_line(&format!("SCRIPT EXISTS {digests}")).await,
        "[:0, :0]"
    );
    assert!(
        shop.run_line(&format!("EVALSHA {} 0", &loaded[1..]))
            .await
            .starts_with("-NOSCRIPT")
    );
    assert_eq!(shop.run(&["EVAL", script, "0"]).await, ":1");
    assert_eq!(blog.run_line("SCRIPT FLUSH").await, "+OK");
    assert_eq!(
        blog.run_line(&format!("SCRIPT EXISTS {digests}")).await,
        "[:0, :0]"
    );
    assert_eq!(
        shop.run_line(&format!("SCRIPT EXISTS {digests}")).await,
        "[:1, :0]"
    );
}

#[tokio::test]
async fn script_uses_undeclared_keys_of_its_app_once() {
    let cluster = start_three_nodes().await;
    let follower = &cluster.nodes[(cluster.leader().await + 1) % 3];
    let mut blog = connect_new_app(follower, "blog").await.1;
    let count = "return{redis.call('incr',KEYS[1]),redis.call('incr',ARGV[1])}";
    let eval = format!("EVAL {count} 1 blog:a blog:b");
    assert_eq!(
        blog.pipeline(&["INCR blog:a", &eval, &eval, "INCR blog:b"])
            .await,
        [":1", "[:2, :1]", "[:3, :2]", ":3"]
    );
    let replies = blog
        .pipeline(&["MULTI", "INCR blog:a", &eval, "EXEC"])
        .await;
    assert_eq!(replies[3], "[:4, [:5, :4]]");
    let foreign = blog
        .run_line(&format!("EVAL {count} 1 blog:a shop:b"))
        .await;
    assert!(foreign.starts_with("-NOPERM"), "{foreign}");
}

/// The commands of this script are more work than one step may do, but take little time.
#[tokio::test]
async fn script_beyond_one_step_finishes() {
    let node = TestNode::tuned(tuning::patient_writes(), &[("redis.listen", "127.0.0.1:0")]).await;
    let mut client = connect(&node).await;
    let script = "local keys = {} for i = 1, 500 do keys[i] = 'none' end \
                  local runs = redis.call('INCR', KEYS[1]) \
                  for _ = 1, 42 do redis.call('DEL', unpack(keys)) end return runs";
    assert_eq!(client.run(&["EVAL", script, "1", "runs"]).await, ":1");
    assert_eq!(client.run_line("INCR runs").await, ":2");
}

#[tokio::test]
async fn status_names_app_whose_scripts_hit_limits() {
    const USE_TOO_MUCH_MEMORY: &str = "redis.call('SET', KEYS[1], string.rep('x', 64e6))";
    let node = start_node_with_password().await;
    let (_, mut shop) = connect_new_app(&node, "shop").await;
    let (_, mut blog) = connect_new_app(&node, "blog").await;
    let read_status = async || node.run_with(&["status"], "").await.out;
    blog.run(&["EVAL", "error('its own bug')", "0"]).await;
    assert!(!read_status().await.contains("Lua"));
    shop.run(&["EVAL", USE_TOO_MUCH_MEMORY, "1", "shop:jobs"])
        .await;
    let status = read_status().await;
    assert!(status.contains("user shop has hit a limit"), "{status}");
    assert!(!status.contains("blog"), "{status}");
    node.pass(301);
    assert!(!read_status().await.contains("Lua"));
}

const INCREMENT: &str = "return redis.call('INCR', KEYS[1])";

#[tokio::test]
async fn pipelined_evalsha_shares_commits() {
    let node = start_open_node().await;
    let mut client = connect(&node).await;
    let sha = client.run(&["SCRIPT", "LOAD", INCREMENT]).await;
    let command = format!("EVALSHA {} 1 hits", &sha[1..]);
    let before = node.status().await.applied;
    assert_eq!(client.pipeline(&[&*command; 64]).await[63], ":64");
    // background jobs may write, too
    let commits = node.status().await.applied - before;
    assert!(commits <= 8, "{commits}");
}

#[tokio::test]
async fn noscript_keeps_its_place_in_a_pipeline() {
    const NOSCRIPT: &str = "-NOSCRIPT No matching script. Please use EVAL.";
    let node = start_open_node().await;
    let mut client = connect(&node).await;
    let sha = client.run(&["SCRIPT", "LOAD", INCREMENT]).await;
    let by_hash = format!("EVALSHA {} 1 hits", &sha[1..]);
    let by_text = format!("EVAL \"{INCREMENT}\" 1 hits");
    let dialogue = [
        (&*by_hash, ":1"),
        ("EVALSHA unknown 0", NOSCRIPT),
        ("GET hits", "$1"),
        (&by_hash, ":2"),
        ("SCRIPT FLUSH", "+OK"),
        (&by_hash, NOSCRIPT),
        (&by_text, ":3"),
        (&by_hash, ":4"),
    ];
    let commands = dialogue.map(|(command, _)| format!("{command}\r\n"));
    client.send_bytes(commands.concat().as_bytes()).await;
    for (command, reply) in dialogue {
        assert_eq!(client.read_reply().await, reply, "{command}");
    }
}

#[tokio::test]
async fn each_pipelined_script_has_its_own_limits() {
    const WRITE_3_MB: &str =
        "for _, key in ipairs(KEYS) do redis.call('SETRANGE', key, 1e6, 'x') end return 1";
    let node = start_open_node().await;
    let mut client = connect(&node).await;
    let sha = client.run(&["SCRIPT", "LOAD", WRITE_3_MB]).await;
    let [first, second] = ["a b c", "d e f"].map(|keys| format!("EVALSHA {} 3 {keys}", &sha[1..]));
    assert_eq!(client.pipeline(&[&first, &second]).await, [":1", ":1"]);
}

#[tokio::test]
async fn script_that_returns_limit_error_runs_once() {
    const SCRIPT: &str = "redis.call('INCR', KEYS[1]) return {err = 'ERR key is too long'}";
    let node = start_open_node().await;
    let mut client = connect(&node).await;
    let sha = client.run(&["SCRIPT", "LOAD", SCRIPT]).await;
    let command = format!("EVALSHA {} 1 runs", &sha[1..]);
    let replies = client.pipeline(&["SET a 1", &command, "GET runs"]).await;
    assert_eq!(replies[2], "$1");
}
