//! Tracking: clients with a cache learn of every change of the keys that they may have cached.
//!
//! To show that no invalidation comes, a client reads a key, which makes its node catch up, and then
//! sends `PING`: an invalidation would arrive before that reply.

use super::dialogue::{Step, play_on_cluster, play_on_redis};
use super::start_three_nodes;
use crate::fixtures::redis::wire::RespClient;
use crate::fixtures::redis::{connect, connect_new_app, start_open_node};
use crate::harness::TestNode;

const READS: &[Step] = &[
    (0, "HELLO 3", "{…"),
    (0, "CLIENT GETREDIR", ":-1"),
    (
        0,
        "CLIENT TRACKINGINFO",
        "{$flags: ~[$off], $redirect: :-1, $prefixes: []}",
    ),
    (0, "CLIENT TRACKING ON", "+OK"),
    (0, "CLIENT GETREDIR", ":0"),
    (1, "MSET a 1 b 1", "+OK"),
    (0, "MGET a missing", "[$1, _]"),
    (3, "SET a 2", "+OK"),
    (0, "", ">[$invalidate, [$a]]"),
    (1, "SET missing 1", "+OK"),
    (0, "", ">[$invalidate, [$missing]]"),
    // only once, and only keys that were read
    (1, "MSET a 3 b 3", "+OK"),
    (0, "EXISTS none", ":0"),
    (0, "PING", "+PONG"),
    // own writes
    (0, "GET a", "$3"),
    (0, "DEL a", ":1"),
    (0, "", ">[$invalidate, [$a]]"),
    // transactions and scripts
    (0, "MULTI", "+OK"),
    (0, "HGETALL h", "+QUEUED"),
    (0, "EXEC", "[{}]"),
    (1, "HSET h f v", ":1"),
    (0, "", ">[$invalidate, [$h]]"),
    (0, "EVAL_RO return(redis.call('get',KEYS[1])) 1 b", "$3"),
    (1, "EXPIRE b 1000", ":1"),
    (0, "", ">[$invalidate, [$b]]"),
    (0, "GET b", "$3"),
    (0, "CLIENT TRACKING OFF", "+OK"),
    (1, "SET b 4", "+OK"),
    (0, "EXISTS none", ":0"),
    (0, "PING", "+PONG"),
];

const CHOSEN_READS: &[Step] = &[
    (0, "HELLO 3", "{…"),
    (0, "CLIENT TRACKING ON OPTIN", "+OK"),
    (0, "CLIENT CACHING YES", "+OK"),
    (
        0,
        "CLIENT TRACKINGINFO",
        "{$flags: ~[$on, $optin, $caching-yes], $redirect: :0, $prefixes: []}",
    ),
    (0, "GET a", "_"),
    (0, "GET b", "_"),
    (0, "CLIENT CACHING YES", "+OK"),
    (0, "MULTI", "+OK"),
    (0, "PTTL c", "+QUEUED"),
    (0, "GET d", "+QUEUED"),
    (0, "EXEC", "[:-2, _]"),
    (0, "GET e", "_"),
    (1, "MSET b 1 e 1 a 1 d 1", "+OK"),
    (0, "", ">[$invalidate, [$a]]"),
    (0, "", ">[$invalidate, [$d]]"),
    (0, "RESET", "+RESET"),
    (0, "HELLO 3", "{…"),
    (0, "CLIENT TRACKING ON OPTOUT", "+OK"),
    (0, "CLIENT CACHING NO", "+OK"),
    (0, "GET a", "$1"),
    (0, "GET b", "$1"),
    (1, "DEL a b", ":2"),
    (0, "", ">[$invalidate, [$b]]"),
];

const PREFIXES_AND_NO_LOOP: &[Step] = &[
    (0, "HELLO 3", "{…"),
    (
        0,
        "CLIENT TRACKING ON BCAST PREFIX user: PREFIX item: NOLOOP",
        "+OK",
    ),
    (
        0,
        "CLIENT TRACKINGINFO",
        "{$flags: ~[$on, $bcast, $noloop], $redirect: :0, $prefixes: [$item:, $user:]}",
    ),
    (1, "MSET other 1 user:1 1", "+OK"),
    (0, "", ">[$invalidate, [$user:1]]"),
    (0, "SET user:1 2", "+OK"),
    (0, "MULTI", "+OK"),
    (0, "INCR user:1", "+QUEUED"),
    (0, "EXEC", "[:3]"),
    (3, "SET item:1 1", "+OK"),
    (0, "", ">[$invalidate, [$item:1]]"),
    (0, "CLIENT TRACKING OFF", "+OK"),
    // on another node, whose writes are forwarded
    (1, "HELLO 3", "{…"),
    (1, "CLIENT TRACKING ON NOLOOP", "+OK"),
    (1, "MGET a b", "[_, _]"),
    (1, "SET a 1", "+OK"),
    (1, "SET b 1 XX", "_"),
    (3, "SET b 2", "+OK"),
    (1, "", ">[$invalidate, [$b]]"),
    (1, "origin 12345678", "-ERR unknown command 'origin'…"),
];

const REDIRECT: &[Step] = &[
    (
        2,
        "SUBSCRIBE __redis__:invalidate",
        "[$subscribe, $__redis__:invalidate, :1]",
    ),
    (0, "CLIENT TRACKING ON REDIRECT ID2", "+OK"),
    (0, "CLIENT GETREDIR", ":ID2"),
    (0, "GET a", "_"),
    (1, "SET a 1", "+OK"),
    (2, "", "[$message, $__redis__:invalidate, [$a]]"),
    (0, "HELLO 3", "{…"),
    (0, "GET a", "$1"),
    (2, "QUIT", "+OK"),
];

const REFUSALS: &[Step] = &[
    (
        0,
        "CLIENT TRACKING",
        "-ERR wrong number of arguments for 'client|tracking' command",
    ),
    (0, "CLIENT TRACKING MAYBE", "-ERR syntax error"),
    (0, "CLIENT TRACKING ON PREFIX", "-ERR syntax error"),
    (
        0,
        "CLIENT TRACKING ON REDIRECT x",
        "-ERR value is not an integer or out of range",
    ),
    (
        0,
        "CLIENT TRACKING ON REDIRECT -1",
        "-ERR The client ID you want redirect to does not exist",
    ),
    (
        0,
        "CLIENT TRACKING ON REDIRECT ID2 REDIRECT ID2",
        "-ERR A client can only redirect to a single other client",
    ),
    (
        0,
        "CLIENT TRACKING ON PREFIX a",
        "-ERR PREFIX option requires BCAST mode to be enabled",
    ),
    (
        0,
        "CLIENT TRACKING ON BCAST OPTIN",
        "-ERR OPTIN and OPTOUT are not compatible with BCAST",
    ),
    (
        0,
        "CLIENT TRACKING ON OPTIN OPTOUT",
        "-ERR You can't specify both OPTIN mode and OPTOUT mode",
    ),
    (
        0,
        "CLIENT TRACKING ON BCAST PREFIX ab PREFIX a",
        "-ERR Prefix 'ab' overlaps with another provided prefix 'a'. Prefixes for…",
    ),
    (
        0,
        "CLIENT CACHING YES",
        "-ERR CLIENT CACHING can be called only when the client is in tracking mode with OPTIN or…",
    ),
    (0, "CLIENT TRACKING ON OPTIN", "+OK"),
    (
        0,
        "CLIENT CACHING NO",
        "-ERR CLIENT CACHING NO is only valid when tracking is enabled in OPTOUT mode.",
    ),
    (0, "CLIENT CACHING MAYBE", "-ERR syntax error"),
    (
        0,
        "CLIENT TRACKING ON OPTOUT",
        "-ERR You can't switch OPTIN/OPTOUT mode before disabling tracking for this client, and…",
    ),
    (
        0,
        "CLIENT TRACKING ON BCAST",
        "-ERR You can't switch BCAST mode on/off before disabling tracking for this client, and…",
    ),
    (1, "CLIENT TRACKING ON BCAST PREFIX a", "+OK"),
    (
        1,
        "CLIENT TRACKING ON BCAST PREFIX ab",
        "-ERR Prefix 'ab' overlaps with an existing prefix 'a'. Prefixes for…",
    ),
];

const DIALOGUES: [&[Step]; 5] = [
    READS,
    CHOSEN_READS,
    PREFIXES_AND_NO_LOOP,
    REDIRECT,
    REFUSALS,
];

#[tokio::test]
#[ignore = "needs redis-server (.ci/run)"]
async fn redis_gives_the_expected_tracking_replies() {
    for steps in DIALOGUES {
        play_on_redis(steps).await;
    }
}

#[tokio::test]
#[ignore = "is slow (.ci/run)"]
async fn tracking_across_nodes_answers_like_redis() {
    let cluster = start_three_nodes().await;
    for steps in DIALOGUES {
        play_on_cluster(&cluster, steps).await;
    }
    // behind a balancer, the two connections of a client can reach different nodes
    let mut target = connect(&cluster.nodes[1]).await;
    let id = target.run_line("CLIENT ID").await;
    for at in [0, 2] {
        let mut client = connect(&cluster.nodes[at]).await;
        assert_eq!(
            client
                .run(&["CLIENT", "TRACKING", "ON", "REDIRECT", &id[1..]])
                .await,
            "-ERR The client ID you want redirect to does not exist"
        );
    }
}

async fn track(client: &mut RespClient, options: &str) {
    client.run_line("HELLO 3").await;
    assert_eq!(
        client.run_line(&format!("CLIENT TRACKING {options}")).await,
        "+OK"
    );
}

async fn connect_tracking(node: &TestNode, options: &str) -> RespClient {
    let mut client = connect(node).await;
    track(&mut client, options).await;
    client
}

#[tokio::test]
async fn expiry_and_flush_invalidate_keys() {
    let node = start_open_node().await;
    let mut writer = connect(&node).await;
    writer
        .pipeline(&["SET soon 1 EX 10", "SET late 1 EX 1000", "SET kept 1"])
        .await;
    let mut reader = connect_tracking(&node, "ON").await;
    reader.run_line("MGET soon late kept").await;
    // has read nothing
    let mut listener = connect_tracking(&node, "ON BCAST").await;
    for (secs, key) in [(10, "soon"), (990, "late")] {
        node.pass(secs);
        for client in [&mut reader, &mut listener] {
            assert_eq!(
                client.read_reply().await,
                format!(">[$invalidate, [${key}]]")
            );
        }
    }
    writer.run_line("FLUSHDB").await;
    for client in [&mut reader, &mut listener] {
        assert_eq!(client.read_reply().await, ">[$invalidate, [$kept]]");
    }
}

#[tokio::test]
async fn own_write_keeps_the_key_tracked() {
    let node = start_open_node().await;
    let mut client = connect_tracking(&node, "ON NOLOOP").await;
    assert_eq!(
        client.pipeline(&["GET a", "SET a 1 EX 10", "PING"]).await,
        ["_", "+OK", "+PONG"]
    );
    node.pass(10);
    assert_eq!(client.read_reply().await, ">[$invalidate, [$a]]");
}

#[tokio::test]
async fn ended_sessions_of_a_user_are_invalidated() {
    let node = start_open_node().await;
    let ada = node.approved("ada@example.com").await;
    let key = format!("sess:{}", ada.sid());
    let mut client = connect_tracking(&node, "ON").await;
    assert!(client.run(&["GET", &key]).await.starts_with("${"));
    node.done(&["user", "disable", "ada@example.com"]).await;
    assert_eq!(
        client.read_reply().await,
        format!(">[$invalidate, [${key}]]")
    );
    assert_eq!(client.run(&["GET", &key]).await, "_");
}

#[tokio::test]
async fn cached_value_never_outlives_its_change() {
    const WRITES: usize = 100;
    let node = start_open_node().await;
    let mut writer = connect(&node).await;
    let mut reader = connect_tracking(&node, "ON").await;
    let write = async {
        for _ in 0..WRITES {
            writer.run_line("INCR n").await;
        }
    };
    // after a lost invalidation, the reader would wait in vain
    let read = async {
        while reader.run_line("GET n").await != format!("${WRITES}") {
            assert_eq!(reader.read_reply().await, ">[$invalidate, [$n]]");
        }
    };
    tokio::join!(write, read);
}

#[tokio::test]
async fn apps_learn_nothing_of_other_apps() {
    let node = start_open_node().await;
    let (_, mut blog) = connect_new_app(&node, "blog").await;
    let (password, mut shop) = connect_new_app(&node, "shop").await;
    let id = shop.run_line("CLIENT ID").await;
    assert_eq!(
        blog.run(&["CLIENT", "TRACKING", "ON", "REDIRECT", &id[1..]])
            .await,
        "-ERR The client ID you want redirect to does not exist"
    );
    for options in ["ON BCAST", "ON BCAST PREFIX shop:", "ON"] {
        track(&mut blog, options).await;
        assert!(blog.run_line("GET shop:1").await.starts_with("-NOPERM"));
        shop.run_line("INCR shop:1").await;
        assert_eq!(blog.run_line("PING").await, "+PONG");
        assert_eq!(blog.run_line("CLIENT TRACKING OFF").await, "+OK");
    }
    track(&mut blog, "ON BCAST").await;
    assert_eq!(blog.run_line("SET blog:1 1").await, "+OK");
    assert_eq!(blog.read_reply().await, ">[$invalidate, [$blog:1]]");
    // its cache would be wrong for the other app
    assert_eq!(blog.run(&["AUTH", "shop", &password]).await, "+OK");
    assert_eq!(blog.try_read_reply().await, None);
}

#[tokio::test]
async fn client_learns_that_its_redirect_is_broken() {
    let node = start_open_node().await;
    let mut target = connect(&node).await;
    let id = target.run_line("CLIENT ID").await[1..].to_owned();
    let mut client = connect_tracking(&node, &format!("ON REDIRECT {id}")).await;
    client.run_line("GET a").await;
    assert_eq!(target.run_line("RESET").await, "+RESET");
    target.run_line("SET a 1").await;
    assert_eq!(
        client.read_reply().await,
        format!(">[$tracking-redir-broken, :{id}]")
    );
    let line = client.run_line("CLIENT INFO").await;
    assert!(
        line.contains(" flags=tR ") && line.contains(&format!(" redir={id} ")),
        "{line}"
    );
}
