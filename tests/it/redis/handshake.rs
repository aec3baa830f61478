//! Handshake: authentication, protocol version, client names, databases and the commands that
//! clients send first.

use super::{PASSWORD, start_node_with_password};
use crate::fixtures::redis::wire::encode_command;
use crate::fixtures::redis::{connect, start_open_node};

const NOAUTH: &str = "-NOAUTH Authentication required.";
const WRONGPASS: &str = "-WRONGPASS invalid username-password pair or user is disabled.";

#[tokio::test]
async fn local_clients_need_no_password_by_default() {
    let node = start_open_node().await;
    let mut client = connect(&node).await;
    assert_eq!(client.run_line("PING").await, "+PONG");
    assert_eq!(client.run_line("set k v").await, "+OK");
    assert_eq!(client.run_line("GeT k").await, "$v");
    assert!(
        client
            .run_line("AUTH x")
            .await
            .starts_with("-ERR AUTH <password> called without any password configured")
    );
    assert_eq!(client.run_line("AUTH default x").await, "+OK");
    assert_eq!(client.run_line("AUTH nobody x").await, WRONGPASS);
}

#[tokio::test]
async fn configured_password_is_required() {
    let node = start_node_with_password().await;
    let mut client = connect(&node).await;
    for line in [
        "PING",
        "GET k",
        "SET k v",
        "INFO",
        "SELECT 1",
        "MULTI",
        "SUBSCRIBE c",
        "EVAL x 0",
    ] {
        let reply = client.run_line(line).await;
        assert!(
            reply == NOAUTH || reply.starts_with("-ERR unknown command 'EVAL'"),
            "{line}: {reply}"
        );
    }
    assert!(
        client
            .run_line("HELLO 3")
            .await
            .starts_with("-NOAUTH HELLO must be called")
    );
    assert_eq!(client.run_line("AUTH wrong").await, WRONGPASS);
    assert_eq!(client.run_line("AUTH default wrong").await, WRONGPASS);
    assert_eq!(
        client.run_line("HELLO 3 AUTH default wrong").await,
        WRONGPASS
    );
    assert_eq!(client.run_line("PING").await, NOAUTH);
    assert_eq!(client.run(&["AUTH", PASSWORD]).await, "+OK");
    assert_eq!(client.run_line("PING").await, "+PONG");
    assert_eq!(client.run_line("RESET").await, "+RESET");
    assert_eq!(client.run_line("PING").await, NOAUTH);
    assert_eq!(client.run_line("QUIT").await, "+OK");
    assert_eq!(client.read_until_closed().await, "");
}

#[tokio::test]
async fn hello_sets_password_name_and_protocol() {
    let node = start_node_with_password().await;
    let mut client = connect(&node).await;
    let reply = client
        .run(&[
            "hello", "3", "AUTH", "default", PASSWORD, "SETNAME", "web-1",
        ])
        .await;
    assert!(
        reply.starts_with("{$server: $redis, $version: $7.0.15, $proto: :3, $id: :"),
        "{reply}"
    );
    assert!(
        reply.ends_with("$mode: $standalone, $role: $master, $modules: []}"),
        "{reply}"
    );
    assert_eq!(client.run_line("CLIENT GETNAME").await, "$web-1");
    assert_eq!(client.run_line("GET nothing").await, "_");
    let reply = client.run_line("HELLO 2").await;
    assert!(
        reply.starts_with("[$server, $redis, $version, $7.0.15, $proto, :2"),
        "{reply}"
    );
    assert_eq!(
        client.run_line("HELLO 4").await,
        "-NOPROTO unsupported protocol version"
    );
    assert_eq!(client.run_line("CONFIG GET save").await, "[$save, $]");
    client.run_line("HELLO 3").await;
    assert_eq!(client.run_line("CONFIG GET save").await, "{$save: $}");
    assert!(
        client
            .run_line("INFO server")
            .await
            .starts_with("=txt:# Server\r\nredis_version:7.0.15\r\n")
    );
}

#[tokio::test]
async fn pipelined_handshake_is_answered_in_order() {
    let node = start_node_with_password().await;
    let mut client = connect(&node).await;
    let auth = ["AUTH", PASSWORD].map(str::as_bytes);
    let large = "x".repeat(20_000);
    let mut packet = encode_command(&auth);
    // larger than unauthenticated clients may send
    packet.extend(encode_command(&[b"SET", b"k", large.as_bytes()]));
    packet.extend_from_slice(
        b"HELLO 3\r\nSELECT 2\r\nCLIENT SETINFO LIB-NAME x\r\nPING\r\nGET k\r\n",
    );
    client.send_bytes(&packet).await;
    assert_eq!(
        (client.read_reply().await, client.read_reply().await),
        ("+OK".into(), "+OK".into())
    );
    assert!(client.read_reply().await.starts_with("{$server"));
    assert_eq!(client.read_reply().await, "+OK");
    assert_eq!(client.read_reply().await, "+OK");
    assert_eq!(
        (client.read_reply().await, client.read_reply().await),
        ("+PONG".into(), "_".into())
    );
}

#[tokio::test]
async fn startup_commands_of_clients_are_answered() {
    let node = start_open_node().await;
    let mut client = connect(&node).await;
    let info = client.run_line("INFO").await;
    for line in [
        "redis_version:7.0.15",
        "loading:0",
        "role:master",
        "redis_mode:standalone",
        "run_id:",
        "tcp_port:",
    ] {
        assert!(info.contains(&format!("\r\n{line}")), "{line}: {info}");
    }
    assert_eq!(
        client.run_line("CLUSTER NODES").await,
        "-ERR This instance has cluster support disabled"
    );
    assert!(
        client
            .run_line("SENTINEL MASTERS")
            .await
            .starts_with("-ERR unknown command 'SENTINEL'")
    );
    assert!(client.run_line("CLIENT ID").await.starts_with(':'));
    assert_eq!(
        client.run_bytes(&[b"ECHO", b"\x00\x01\r\n\x02"]).await,
        "$\u{0}\u{1}\r\n\u{2}"
    );
    assert_eq!(
        client.run_line("CONFIG GET databases").await,
        "[$databases, $16]"
    );
    assert!(client.run_line("CLIENT LIST").await.contains(" resp=2"));
    assert_eq!(client.run_line("ACL WHOAMI").await, "$default");
}

#[tokio::test]
async fn databases_are_separate() {
    let node = start_open_node().await;
    let mut client = connect(&node).await;
    assert_eq!(client.run_line("SET k zero").await, "+OK");
    assert_eq!(client.run_line("SELECT 3").await, "+OK");
    assert_eq!(client.run_line("GET k").await, "_");
    assert_eq!(client.run_line("SET k three").await, "+OK");
    assert_eq!(
        client
            .pipeline(&["SELECT 0", "GET k", "SELECT 3", "GET k"])
            .await,
        ["+OK", "$zero", "+OK", "$three"]
    );
    assert_eq!(
        client.run_line("SELECT 16").await,
        "-ERR DB index is out of range"
    );
    assert_eq!(client.run_line("FLUSHDB").await, "+OK");
    assert_eq!(
        client
            .pipeline(&["DBSIZE", "SELECT 0", "DBSIZE", "FLUSHALL", "DBSIZE"])
            .await,
        [":0", "+OK", ":1", "+OK", ":0"]
    );
}
