//! Bounds: the server limits what clients send, queue and leave unread, so that a client cannot
//! slow down others.

use sojourn_base::clock::tick_timer::TickTimer;
use sojourn_base::limits::{
    REDIS_APP_CONNECTIONS_MAX, REDIS_APP_OUTPUT_BUFFER_BYTES, REDIS_APP_UNFINISHED_BYTES_MAX,
    REDIS_AUTH_TIMEOUT, REDIS_BATCH_REPLY_BYTES_MAX, REDIS_OUTPUT_BUFFER_BYTES,
    REDIS_UNAUTHENTICATED_CONNECTIONS_MAX, REDIS_VALUE_BYTES_MAX,
};

use super::{PASSWORD, start_node_with_password};
use crate::fixtures::redis::wire::{RespClient, encode_command};
use crate::fixtures::redis::{connect, connect_new_app, start_open_node};
use crate::harness::eventually;

#[tokio::test]
async fn http_clients_are_disconnected() {
    for node in [start_open_node().await, start_node_with_password().await] {
        for request in [
            "GET / HTTP/1.1\r\nHost: x\r\n\r\n",
            "POST / HTTP/1.1\r\nContent-Length: 20\r\n\r\nSET k v\r\n",
        ] {
            let mut client = connect(&node).await;
            client.send_bytes(request.as_bytes()).await;
            let reply = client.read_until_closed().await;
            assert!(!reply.contains("+OK"), "{reply}");
        }
    }
}

#[tokio::test]
async fn invalid_lengths_are_rejected_before_their_data() {
    let node = start_open_node().await;
    for (request, expected) in [
        (
            "*1000000000\r\n",
            "-ERR Protocol error: invalid multibulk length\r\n",
        ),
        (
            "*1\r\n$1000000000\r\n",
            "-ERR Protocol error: invalid bulk length\r\n",
        ),
        (
            "*1\r\n$-5\r\n",
            "-ERR Protocol error: invalid bulk length\r\n",
        ),
        (
            "*2\r\n$4\r\nPING\r\n*1\r\n",
            "-ERR Protocol error: expected '$', got '*'\r\n",
        ),
        (
            "*1\r\n*1\r\n*1\r\n*1\r\n",
            "-ERR Protocol error: expected '$', got '*'\r\n",
        ),
        (
            "set k \"a\r\n",
            "-ERR Protocol error: unbalanced quotes in request\r\n",
        ),
    ] {
        let mut client = connect(&node).await;
        client.send_bytes(request.as_bytes()).await;
        assert_eq!(client.read_until_closed().await, expected, "{request}");
    }
    let mut client = connect(&node).await;
    client.send_bytes(&vec![b'x'; 70_000]).await;
    assert_eq!(
        client.read_until_closed().await,
        "-ERR Protocol error: too big inline request\r\n"
    );
}

#[tokio::test]
async fn oversized_commands_keep_the_connection() {
    let node = start_open_node().await;
    let mut client = connect(&node).await;
    let long = "x".repeat(9 << 20);
    for (oversized, error) in [
        (format!("SET k {long} EX 60"), "-ERR string exceeds"),
        (format!("PUBLISH room {long}"), "-ERR string exceeds"),
    ] {
        let replies = client.pipeline(&["SET k v", &oversized, "GET k"]).await;
        assert!(replies[1].starts_with(error), "{replies:?}");
        assert_eq!([&replies[0], &replies[2]], ["+OK", "$v"]);
        let transaction = ["MULTI", "DEL k", &oversized, "EXEC", "GET k"];
        let replies = client.pipeline(&transaction).await;
        assert!(replies[3].starts_with("-EXECABORT"), "{replies:?}");
        assert_eq!(replies[4], "$v");
    }
}

#[tokio::test]
async fn unauthenticated_clients_may_send_little() {
    let node = start_node_with_password().await;
    for (request, expected) in [
        (
            "*11\r\n",
            "-ERR Protocol error: unauthenticated multibulk length\r\n",
        ),
        (
            "*2\r\n$4\r\nAUTH\r\n$16385\r\n",
            "-ERR Protocol error: unauthenticated bulk length\r\n",
        ),
    ] {
        let mut client = connect(&node).await;
        client.send_bytes(request.as_bytes()).await;
        assert_eq!(client.read_until_closed().await, expected);
    }
    // after some commands without AUTH, the server closes the connection
    let mut client = connect(&node).await;
    let start = TickTimer::start();
    client
        .send_bytes(&b"*1\r\n$4\r\nPING\r\n".repeat(100_000))
        .await;
    let reply = client.read_until_closed().await;
    assert!(reply.matches("-NOAUTH").count() <= 100, "{}", reply.len());
    assert!(start.elapsed() < REDIS_AUTH_TIMEOUT / 2);
}

#[tokio::test]
async fn long_command_in_many_packets_is_answered() {
    let node = start_open_node().await;
    let mut client = connect(&node).await;
    let names: Vec<String> = (0..20_000).map(|n| format!("key:{n}")).collect();
    let words: Vec<&[u8]> = std::iter::once(&b"DEL"[..])
        .chain(names.iter().map(|name| name.as_bytes()))
        .collect();
    for chunk in encode_command(&words).chunks(200) {
        client.send_bytes(chunk).await;
    }
    assert_eq!(client.read_reply().await, ":0");
}

#[tokio::test]
async fn commands_before_protocol_error_are_answered() {
    let node = start_open_node().await;
    let mut client = connect(&node).await;
    client.send_bytes(b"*1\r\n$4\r\nPING\r\n*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$1\r\nv\r\n*x\r\n*1\r\n$4\r\nPING\r\n").await;
    assert_eq!(
        client.read_until_closed().await,
        "+PONG\r\n+OK\r\n-ERR Protocol error: invalid multibulk length\r\n"
    );
    assert_eq!(connect(&node).await.run_line("GET k").await, "$v");
}

/// The bytes of unread replies of each connection.
async fn unread_bytes_per_client(operator: &mut RespClient) -> Vec<usize> {
    let list = operator.run_line("CLIENT LIST").await;
    let bytes = list
        .split(' ')
        .filter_map(|field| field.strip_prefix("omem="));
    bytes
        .map(|bytes| bytes.parse().expect("parse the number"))
        .collect()
}

#[tokio::test]
async fn unread_replies_of_an_app_are_bounded() {
    const CLIENTS: usize = 60;
    let node = start_node_with_password().await;
    let mut operator = connect(&node).await;
    operator.run(&["AUTH", PASSWORD]).await;
    let (password, mut blog) = connect_new_app(&node, "blog").await;
    let (_, mut shop) = connect_new_app(&node, "shop").await;
    let value = "x".repeat(REDIS_VALUE_BYTES_MAX - 100);
    assert_eq!(blog.run(&["SET", "blog:large", &value]).await, "+OK");
    assert_eq!(shop.run(&["SET", "shop:large", &value]).await, "+OK");
    let read = encode_command(&[b"GETRANGE", b"blog:large", b"0", b"-1"]).repeat(128);
    let mut silent = Vec::new();
    for _ in 0..CLIENTS {
        let mut client = connect(&node).await;
        assert_eq!(client.run(&["AUTH", "blog", &password]).await, "+OK");
        client.send_bytes(&read).await;
        silent.push(client);
    }
    let total = async |operator: &mut RespClient| {
        unread_bytes_per_client(operator)
            .await
            .iter()
            .sum::<usize>()
    };
    eventually("many replies are unread", async || {
        total(&mut operator).await > REDIS_APP_OUTPUT_BUFFER_BYTES * 3 / 4
    })
    .await;
    for _ in 0..100 {
        let unread = unread_bytes_per_client(&mut operator).await;
        assert!(
            unread
                .iter()
                .all(|bytes| *bytes < REDIS_BATCH_REPLY_BYTES_MAX + 2 * REDIS_VALUE_BYTES_MAX),
            "{unread:?}"
        );
        assert!(
            unread.iter().sum::<usize>()
                <= REDIS_APP_OUTPUT_BUFFER_BYTES + CLIENTS * REDIS_OUTPUT_BUFFER_BYTES,
            "{unread:?}"
        );
    }
    // other apps get their replies, and so do small reads of this app
    assert_eq!(
        shop.run_line("GETRANGE shop:large 0 -1").await.len(),
        value.len() + 1
    );
    assert_eq!(
        blog.run_line("GETRANGE blog:large 0 9").await,
        "$xxxxxxxxxx"
    );
    // a client that reads gets all its replies
    silent.truncate(1);
    for _ in 0..128 {
        assert_eq!(
            silent[0]
                .try_read_raw_reply()
                .await
                .map(|reply| reply.len()),
            Some(value.len() + "$1048476\r\n\r\n".len())
        );
    }
    assert_eq!(
        blog.run_line("GETRANGE blog:large 0 -1").await.len(),
        value.len() + 1
    );
}

#[tokio::test]
async fn connection_is_closed_when_unread_writes_fill_up() {
    let node = start_node_with_password().await;
    let (password, mut blog) = connect_new_app(&node, "blog").await;
    blog.run(&[
        "SET",
        "blog:large",
        &"x".repeat(REDIS_VALUE_BYTES_MAX - 100),
    ])
    .await;
    let script =
        b"local all = {} for n = 1, 7 do all[n] = redis.call('get', KEYS[1]) end return all";
    let eval = encode_command(&[b"EVAL", script, b"1", b"blog:large"]);
    let mut silent = Vec::new();
    loop {
        assert!(
            silent.len() <= REDIS_APP_OUTPUT_BUFFER_BYTES / (7 * REDIS_VALUE_BYTES_MAX) + 1,
            "the connection was never closed"
        );
        let mut client = connect(&node).await;
        assert_eq!(client.run(&["AUTH", "blog", &password]).await, "+OK");
        client.send_bytes(&eval.repeat(2)).await;
        let mut sign = [0];
        client.read_exact(&mut sign).await;
        if sign == *b"-" {
            let reply = client.read_until_closed().await;
            assert!(
                reply.starts_with("ERR done, but the reply is lost"),
                "{reply}"
            );
            break;
        }
        silent.push(client);
    }
    assert_eq!(blog.run_line("SET blog:small x").await, "+OK");
}

#[tokio::test]
#[ignore = "is slow (.ci/run)"]
async fn app_connections_are_bounded() {
    let node = start_node_with_password().await;
    let (password, first) = connect_new_app(&node, "blog").await;
    let auth = ["AUTH", "blog", &password];
    let mut clients = vec![first];
    while clients.len() < REDIS_APP_CONNECTIONS_MAX {
        clients.push(connect(&node).await);
        assert_eq!(
            clients
                .last_mut()
                .expect("read the new client")
                .run(&auth)
                .await,
            "+OK"
        );
    }
    let mut extra_client = connect(&node).await;
    assert_eq!(
        extra_client.run(&auth).await,
        "-ERR max number of clients of this app reached"
    );
    assert_eq!(
        extra_client.run_line("GET blog:1").await,
        "-NOAUTH Authentication required."
    );
    connect_new_app(&node, "shop").await;
    // a second AUTH on the same connection is not counted again
    assert_eq!(clients[0].run(&auth).await, "+OK");
    assert_eq!(clients[0].run_line("RESET").await, "+RESET");
    assert_eq!(extra_client.run(&auth).await, "+OK");
}

#[tokio::test]
async fn unfinished_commands_of_an_app_are_bounded() {
    const UNFINISHED_COMMANDS_ERROR: &str =
        "-ERR clients of this app have sent too much that is not answered yet";
    /// Each argument of a queued command counts this much more than its length.
    const ARGUMENT_BYTES: usize = 64;
    let node = start_node_with_password().await;
    let (password, mut first) = connect_new_app(&node, "blog").await;
    let value = vec![b'x'; REDIS_VALUE_BYTES_MAX];
    let set: [&[u8]; 3] = [b"SET", b"blog:1", &value];
    let client_bytes = 7 * set
        .iter()
        .map(|argument| argument.len() + ARGUMENT_BYTES)
        .sum::<usize>();
    let transaction = [encode_command(&[b"MULTI"]), encode_command(&set).repeat(7)].concat();
    let queue = async || {
        let mut client = connect(&node).await;
        client.run(&["AUTH", "blog", &password]).await;
        client.send_bytes(&transaction).await;
        let mut last = String::new();
        for _ in 0..8 {
            last = client.try_read_reply().await.unwrap_or(last);
        }
        (client, last)
    };
    let mut clients = Vec::new();
    let refused = loop {
        let (client, last) = queue().await;
        if last != "+QUEUED" || clients.len() > 50 {
            break last;
        }
        clients.push(client);
    };
    assert_eq!(refused, UNFINISHED_COMMANDS_ERROR);
    assert_eq!(clients.len(), REDIS_APP_UNFINISHED_BYTES_MAX / client_bytes);
    // incomplete commands count, too
    let incomplete = [
        &b"*9\r\n"[..],
        &encode_command(&[&value]).split_off(4).repeat(7),
    ]
    .concat();
    first.send_bytes(&incomplete).await;
    assert_eq!(
        first.read_until_closed().await,
        format!("{UNFINISHED_COMMANDS_ERROR}\r\n")
    );
    connect_new_app(&node, "shop")
        .await
        .1
        .send_bytes(&incomplete)
        .await;
    clients.clear();
    eventually("closed connections free their share", async || {
        queue().await.1 == "+QUEUED"
    })
    .await;
}

#[tokio::test]
async fn new_connection_evicts_oldest_unauthenticated_one() {
    let node = start_node_with_password().await;
    let mut authenticated = connect(&node).await;
    assert_eq!(authenticated.run(&["AUTH", PASSWORD]).await, "+OK");
    let mut idle = Vec::new();
    for _ in 0..=REDIS_UNAUTHENTICATED_CONNECTIONS_MAX {
        idle.push(connect(&node).await);
    }
    assert_eq!(
        idle[0].read_until_closed().await,
        "-ERR max number of clients reached\r\n"
    );
    assert_eq!(
        idle[1].run_line("PING").await,
        "-NOAUTH Authentication required."
    );
    assert_eq!(connect(&node).await.run(&["AUTH", PASSWORD]).await, "+OK");
    assert_eq!(authenticated.run_line("PING").await, "+PONG");
}

#[tokio::test]
async fn connection_commands_have_bounded_argument_counts() {
    let node = start_open_node().await;
    let mut client = connect(&node).await;
    for line in [
        "SCRIPT EXISTS",
        "PUBSUB NUMSUB",
        "UNSUBSCRIBE",
        "INFO",
        "CLIENT LIST ID",
    ] {
        let words = line
            .split(' ')
            .chain(std::iter::repeat_n("1", 99_000))
            .collect::<Vec<_>>();
        let reply = client.run(&words).await;
        assert!(
            reply.starts_with("-ERR too many arguments for"),
            "{line}: {reply}"
        );
    }
    let words = ["SCRIPT", "EXISTS"]
        .into_iter()
        .chain(std::iter::repeat_n("1", 10_000))
        .collect::<Vec<_>>();
    assert_eq!(client.run(&words).await.matches(":0").count(), 10_000);
}

#[tokio::test]
async fn long_pipelines_do_not_delay_other_apps() {
    const CLIENTS: usize = 50;
    const COMMANDS: usize = 1_000;
    let node = start_node_with_password().await;
    let mut operator = connect(&node).await;
    operator.run(&["AUTH", PASSWORD]).await;
    let (password, _) = connect_new_app(&node, "blog").await;
    let (_, mut shop) = connect_new_app(&node, "shop").await;
    let mut busy = Vec::new();
    for _ in 0..CLIENTS {
        let mut client = connect(&node).await;
        assert_eq!(client.run(&["AUTH", "blog", &password]).await, "+OK");
        busy.push(client);
    }
    let pipeline = encode_command(&[b"GET", b"blog:none"]).repeat(COMMANDS);
    for client in &mut busy {
        client.send_bytes(&pipeline).await;
    }
    assert_eq!(shop.run_line("GET shop:none").await, "_");
    let stats = operator.run_line("INFO stats").await;
    let processed = stats
        .lines()
        .find_map(|line| line.strip_prefix("total_commands_processed:"))
        .expect("find the number of commands");
    let processed: usize = processed.parse().expect("parse the number");
    assert!(
        processed < CLIENTS * COMMANDS / 20,
        "{processed} commands ran before that of the other app"
    );
    for client in &mut busy {
        for _ in 0..COMMANDS {
            assert_eq!(client.read_reply().await, "_");
        }
    }
}

#[tokio::test]
async fn info_replies_in_transaction_are_bounded() {
    let node = start_open_node().await;
    let mut client = connect(&node).await;
    assert_eq!(client.run(&["MULTI"]).await, "+OK");
    for _ in 0..1_000 {
        assert_eq!(client.run(&["INFO"]).await, "+QUEUED");
    }
    let reply = client.run(&["EXEC"]).await;
    assert!(
        reply.len() < 1 << 20 && reply.contains("the reply would be too large"),
        "{}",
        reply.len()
    );
}
