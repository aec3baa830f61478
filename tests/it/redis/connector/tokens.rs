//! Tokens: what a connector's token opens, how it is replaced, and what its holder cannot do to a node.

use std::io;
use std::time::Duration;

use bytes::BytesMut;
use sojourn_base::clock::tick_timer::TickTimer;
use sojourn_base::limits::connector::LEASE_MS;
use sojourn_base::listen::NODE_SERVER_NAME;
use sojourn_connector::frames::{Ack, Frame, Open, Pong};
use sojourn_connector::tls::{TokenKeys, client_config};
use sojourn_connector::token::ConnectorToken;
use sojourn_store::jobs::Job;
use tokio::io::{AsyncRead, AsyncWrite, AsyncWriteExt as _};
use tokio::net::{TcpListener, TcpStream};
use tokio_rustls::client::TlsStream;
use tokio_rustls::{TlsAcceptor, TlsConnector};

use super::{TestConnector, print_token};
use crate::fixtures::redis::wire::RespClient;
use crate::fixtures::redis::{add_namespace, start_open_node};
use crate::harness::{TestCluster, TestNode, eventually};
use crate::redis::{PASSWORD, start_node_with_password};

async fn dial(token: &str) -> io::Result<TlsStream<TcpStream>> {
    let token: ConnectorToken = token.parse().expect("parse the token");
    let tls = TlsConnector::from(client_config(&token).expect("set up TLS"));
    let name = NODE_SERVER_NAME.try_into().expect("parse the name");
    tls.connect(name, TcpStream::connect(&token.addresses[0]).await?)
        .await
}

fn encode(frames: &[Frame<'_>]) -> Vec<u8> {
    let mut bytes = BytesMut::new();
    frames.iter().for_each(|frame| frame.encode(1, &mut bytes));
    bytes.to_vec()
}

/// Returns all that the peer has sent before it closed the connection.
async fn send_until_closed(
    mut stream: impl AsyncRead + AsyncWrite + Unpin + Send + 'static,
    bytes: &[u8],
) -> String {
    // the peer may close the connection before it has read everything
    let _ = stream.write_all(bytes).await;
    let _ = stream.flush().await;
    RespClient::new(stream).read_until_closed().await
}

#[tokio::test]
async fn token_alone_opens_nothing() {
    for node in [start_open_node().await, start_node_with_password().await] {
        let connector = TestConnector::of(&node).await;
        let mut client = RespClient::connect(connector.address).await;
        for attempt in [
            &["PING"][..],
            &["RESET"],
            &["AUTH", PASSWORD],
            &["AUTH", "default", PASSWORD],
            &["AUTH", "default", ""],
            &["HELLO", "3", "AUTH", "default", PASSWORD],
        ] {
            client.run(attempt).await;
            let reply = client.run_line("SET k value").await;
            assert!(reply.starts_with("-NOAUTH"), "after {attempt:?}: {reply}");
        }
    }
}

#[tokio::test]
async fn token_of_another_cluster_is_refused() {
    let node = TestNode::start().await;
    let address = node.peers().await.remove(0).address;
    let keys = TokenKeys::from_seeds([1; 32], [2; 32]).expect("create keys");
    let foreign = keys.token(vec![address]).encode();
    assert!(dial(&foreign).await.is_err());
    assert!(dial(&print_token(&node, &[]).await).await.is_ok());
    assert!(dial(&foreign).await.is_err());
}

#[tokio::test]
async fn new_token_ends_the_old_one() {
    let node = TestNode::start().await;
    let url = add_namespace(&node, "shop").await;
    let first = print_token(&node, &[]).await;
    assert_eq!(print_token(&node, &[]).await, first);
    let connector = TestConnector::start(&first);
    let mut subscriber = connector.connect(&url).await;
    subscriber.run_line("SUBSCRIBE news").await;
    // it is closed with its link, while a subscriber waits for another
    let mut tracking = connector.connect(&url).await;
    tracking.pipeline(&["HELLO 3", "CLIENT TRACKING ON"]).await;

    let second = print_token(&node, &["--new", "--overlap"]).await;
    let again = ["cluster", "token", "--connector", "--new", "--overlap"];
    assert!(node.refused(&again).await.contains("--finish"));
    let next = TestConnector::start(&second);
    next.connect(&url).await.run_line("PUBLISH news both").await;
    assert_eq!(subscriber.read_reply().await, "[$message, $news, $both]");
    assert!(dial(&first).await.is_ok());

    let is_listed = async || {
        node.done(&["status"])
            .await
            .contains("has the previous token")
    };
    eventually("the status names the old connector", is_listed).await;
    let finished = node
        .run_with(&["cluster", "token", "--connector", "--finish"], "")
        .await;
    assert_eq!(
        finished.err.matches("warning:").count(),
        1,
        "{}",
        finished.err
    );
    assert_eq!(tracking.try_read_reply().await, None);
    let mut publisher = next.connect(&url).await;
    let has_left = async || publisher.run_line("PUBLISH news late").await == ":0";
    eventually("the subscription has ended", has_left).await;
    assert!(dial(&first).await.is_err() && dial(&second).await.is_ok());
    print_token(&node, &["--new"]).await;
    assert!(dial(&second).await.is_err());
}

#[tokio::test]
async fn token_outlasts_new_members_and_a_new_secret() {
    let mut cluster = TestCluster::start(1).await;
    let url = add_namespace(&cluster.nodes[0], "shop").await;
    let token = print_token(&cluster.nodes[0], &[]).await;
    cluster.grow().await;
    cluster.grow().await;
    cluster.schedule_job(Job::SecretRotation);
    cluster.nodes[0].done(&["cluster", "rotate-secret"]).await;
    let connector = TestConnector::start(&token);
    let mut client = connector.connect(&url).await;
    // the token names only this node
    cluster.nodes[0].stop().await;
    cluster.leader().await;
    assert_eq!(client.run_line("INCR n").await, ":1");
}

#[tokio::test]
async fn node_closes_a_link_that_breaks_the_protocol() {
    let node = TestNode::start().await;
    let token = print_token(&node, &[]).await;
    let lease = Duration::from_millis(LEASE_MS.unsigned_abs());
    let open = Frame::Open(Open::default());
    let too_long = b"\x06\0\0\0\0\0\0\0\x01\xff\xff\xff\xff";
    for input in [
        b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".to_vec(),
        b"\x05\0\0\0\0\0\0\0\x01\0\0\0\x01x".to_vec(),
        encode(&[open.clone(), open.clone()]),
        encode(&[Frame::Pong(Pong::default())]),
        too_long.to_vec(),
    ] {
        let stream = dial(&token).await.expect("dial the node");
        let started = TickTimer::start();
        assert_eq!(send_until_closed(stream, &input).await, "");
        assert!(
            started.elapsed() < lease,
            "the node has waited for the lease to end"
        );
    }
}

#[tokio::test]
async fn connector_closes_a_link_that_breaks_the_protocol() {
    let listener = TcpListener::bind("127.0.0.1:0").await.expect("bind a port");
    let address = listener.local_addr().expect("read the address");
    let keys = TokenKeys::from_seeds([1; 32], [2; 32]).expect("create keys");
    let _connector = TestConnector::start(&keys.token(vec![address.to_string()]).encode());
    let tls = TlsAcceptor::from(keys.server_config().expect("set up TLS"));
    for input in [
        &b"HTTP/1.1 200 OK\r\n\r\n"[..],
        b"\x02\0\0\0\0\0\0\0\0\0\0\0\x01{",
    ] {
        let (stream, _) = listener.accept().await.expect("accept the connector");
        let stream = tls.accept(stream).await.expect("shake hands");
        let heard = send_until_closed(stream, input).await;
        // it would send fifty heartbeats before it gives up on a silent node
        assert!(heard.matches('\x03').count() < 40, "{heard:?}");
    }
}

#[tokio::test]
async fn client_without_a_password_keeps_no_node_waiting() {
    let node = TestNode::start().await;
    let mut link = RespClient::new(
        dial(&print_token(&node, &[]).await)
            .await
            .expect("dial the node"),
    );
    let closes_window = Frame::Ack(Ack {
        consumed: 1,
        answered: 0,
    });
    let frames = [
        Frame::Open(Open::default()),
        closes_window,
        Frame::Data(b"PING\r\n"),
    ];
    link.send_bytes(&encode(&frames)).await;
    let end = encode(&[Frame::End]);
    let mut heard = vec![0; end.len()];
    link.read_exact(&mut heard).await;
    assert_eq!(heard, end);
}
