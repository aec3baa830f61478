//! Tests of the cluster port with real sockets: who can connect, and what happens to requests.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use bytes::Bytes;
use futures_util::FutureExt as _;
use futures_util::future::BoxFuture;
use http_body_util::BodyExt as _;
use hyper::{HeaderMap, Request, StatusCode};
use parking_lot::Mutex;
use sojourn_base::clock::tick_timer::TickTimer;
use sojourn_store::state::codec;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::watch;
use tokio::time::timeout;

use super::admission::PeerKind;
use super::certificates::Certificates;
use super::connection::{CallError, PeerConnection};
use super::format_headers::FormatHeaders;
use super::keys::{Authority, Ed25519PublicKey, PrivateKey};
use super::listener::{self, PeerRequestHandler};
use super::opener::{LinkTimers, Opener, PeerEndpoint, RpcBody};
use super::pool::Priority;
use super::refusal::{RpcRefusal, RpcResult};
use super::tls::{self, Dialer, PeerPolicy};
use crate::rpc::routes;

mod channel;

#[derive(Default)]
struct TestPeerPolicy {
    members: Mutex<Vec<Ed25519PublicKey>>,
    tokens: Mutex<Vec<Ed25519PublicKey>>,
}

impl PeerPolicy for TestPeerPolicy {
    fn is_member(&self, key: &Ed25519PublicKey) -> bool {
        self.members.lock().contains(key)
    }

    fn may_join(&self, key: &Ed25519PublicKey) -> bool {
        self.tokens.lock().contains(key)
    }
}

/// Answers `/whoami` with the caller's key, and counts the requests to `/count` and `/never`.
/// Answers `/term`, which can use a channel, with a text of the requested length.
/// Rejects other routes, and callers that are no longer listed.
struct EchoHandler {
    policy: Arc<TestPeerPolicy>,
    changes: watch::Sender<()>,
    formats: Arc<FormatHeaders>,
    counted: AtomicUsize,
}

impl PeerRequestHandler for EchoHandler {
    fn authorize(
        self: Arc<Self>,
        caller: Ed25519PublicKey,
    ) -> BoxFuture<'static, Option<PeerKind>> {
        let is_authorized = self.policy.is_member(&caller) || self.policy.may_join(&caller);
        async move { is_authorized.then_some(PeerKind::Member) }.boxed()
    }

    fn authorization_changes(&self) -> watch::Receiver<()> {
        self.changes.subscribe()
    }

    fn is_member(&self, key: &Ed25519PublicKey) -> bool {
        self.policy.is_member(key)
    }

    fn connection_to_learner(
        &self,
        _: &Ed25519PublicKey,
        _: Priority,
    ) -> Option<Arc<PeerConnection>> {
        None
    }

    fn formats(&self) -> &FormatHeaders {
        &self.formats
    }

    fn handle(
        self: Arc<Self>,
        caller: Ed25519PublicKey,
        _: listener::CallerLink,
        request: Request<RpcBody>,
    ) -> BoxFuture<'static, RpcResult> {
        async move {
            match request.uri().path() {
                _ if self.clone().authorize(caller).await.is_none() => {
                    Err(RpcRefusal::forbidden("no member".into()))
                }
                "/never" => {
                    self.counted.fetch_add(1, Ordering::Relaxed);
                    std::future::pending().await
                }
                "/whoami" => Ok(Bytes::from(codec::encode(&caller))),
                routes::TERM => {
                    let body = request
                        .into_body()
                        .collect()
                        .await
                        .map_err(|e| RpcRefusal::internal(&e))?;
                    let len: usize = codec::decode(&body.to_bytes()).expect("decode a length");
                    self.counted.fetch_add(1, Ordering::Relaxed);
                    Ok(Bytes::from(codec::encode(&"x".repeat(len))))
                }
                "/count" => {
                    let body = request.into_body().collect().await;
                    body.map_err(|e| RpcRefusal::internal(&e))?;
                    self.counted.fetch_add(1, Ordering::Relaxed);
                    Ok(Bytes::from(codec::encode(&())))
                }
                other => Err(RpcRefusal {
                    status: StatusCode::NOT_FOUND,
                    reason: format!("no {other} here"),
                }),
            }
        }
        .boxed()
    }
}

struct TestPeerServer {
    address: String,
    policy: Arc<TestPeerPolicy>,
    handler: Arc<EchoHandler>,
    key: Ed25519PublicKey,
    certificates: Arc<Certificates>,
    task: tokio::task::JoinHandle<()>,
    stop: tokio::sync::watch::Sender<bool>,
}

fn authority() -> Authority {
    Authority::from_secret(&[7; 32])
}

async fn open() -> TestPeerServer {
    let listener = TcpListener::bind("127.0.0.1:0").await.expect("bind a port");
    let address = listener.local_addr().expect("read the address").to_string();
    let policy = Arc::new(TestPeerPolicy::default());
    let certificates = certificates(&authority(), 1);
    let acceptor = tls::build_acceptor(&certificates, policy.clone()).expect("set up TLS");
    let (stop, stopped) = tokio::sync::watch::channel(false);
    let handler = Arc::new(EchoHandler {
        policy: policy.clone(),
        changes: watch::Sender::new(()),
        formats: FormatHeaders::without_data(),
        counted: AtomicUsize::new(0),
    });
    let task = tokio::spawn(listener::serve(
        listener,
        sojourn_base::listen::Handover::default(),
        acceptor,
        handler.clone(),
        stopped,
    ));
    TestPeerServer {
        address,
        policy,
        handler,
        key: certificates.public_key(),
        certificates,
        task,
        stop,
    }
}

/// A server that knows node 2 as a member.
async fn open_for_member() -> TestPeerServer {
    let server = open().await;
    server.policy.members.lock().push(node(2).public_key());
    server
}

impl TestPeerServer {
    /// A new connection of node 2, on which it has made a call.
    async fn connect_member(&self) -> Arc<PeerConnection> {
        let connection = self.connection(Some(self.key), dialer(&authority(), 2));
        whoami(&connection).await.expect("call the peer");
        connection
    }

    fn connection(&self, key: Option<Ed25519PublicKey>, dialer: Dialer) -> Arc<PeerConnection> {
        let endpoint = PeerEndpoint {
            address: self.address.clone(),
            key,
        };
        let timers = LinkTimers::answering_within(Duration::from_secs(2));
        PeerConnection::new(
            Opener::new(endpoint, dialer, timers),
            HeaderMap::new(),
            FormatHeaders::without_data(),
        )
    }

    async fn whoami(&self, dialer: Dialer) -> Result<Ed25519PublicKey, CallError> {
        whoami(&self.connection(Some(self.key), dialer)).await
    }
}

async fn whoami(connection: &PeerConnection) -> Result<Ed25519PublicKey, CallError> {
    connection.call("/whoami", &()).await
}

fn certificates(authority: &Authority, seed: u8) -> Arc<Certificates> {
    Certificates::new(authority, node(seed)).expect("create a certificate")
}

fn dialer(authority: &Authority, seed: u8) -> Dialer {
    tls::build_member_dialer(&certificates(authority, seed)).expect("set up TLS")
}

fn node(seed: u8) -> PrivateKey {
    PrivateKey::from_seed(&[seed; 32])
}

#[tokio::test]
async fn member_and_server_are_identified_by_their_keys() {
    let server = open_for_member().await;
    let dialer = dialer(&authority(), 2);
    assert_eq!(
        server.whoami(dialer.clone()).await.expect("call the peer"),
        node(2).public_key()
    );
    let refused = server
        .connection(None, dialer.clone())
        .call::<(), ()>("/else", &())
        .await;
    assert!(
        matches!(&refused, Err(CallError::Refused { reason, .. }) if reason == "no /else here"),
        "{refused:?}"
    );
    let different = whoami(&server.connection(Some(node(5).public_key()), dialer)).await;
    assert!(
        matches!(different, Err(CallError::NotSent(_))),
        "{different:?}"
    );
}

#[tokio::test]
async fn unknown_key_cannot_connect() {
    let server = open_for_member().await;
    let other_cluster = dialer(&Authority::from_secret(&[8; 32]), 2);
    assert!(
        server.whoami(other_cluster).await.is_err(),
        "pinned, but signed by another authority"
    );
    let unpinned = dialer(&authority(), 3);
    assert!(
        server.whoami(unpinned).await.is_err(),
        "signed, but not pinned"
    );
    let self_signed =
        tls::build_joining_dialer(&authority().public_key(), &node(2)).expect("set up TLS");
    assert!(
        server.whoami(self_signed).await.is_err(),
        "pinned, but signed by itself"
    );
}

#[tokio::test]
async fn join_token_connects_while_it_is_valid() {
    let server = open().await;
    let token = node(9);
    let joining =
        || tls::build_joining_dialer(&authority().public_key(), &token).expect("set up TLS");
    assert!(server.whoami(joining()).await.is_err());
    server.policy.tokens.lock().push(token.public_key());
    assert_eq!(
        server.whoami(joining()).await.expect("call the peer"),
        token.public_key()
    );
    let other_authority = Authority::from_secret(&[8; 32]).public_key();
    let other_cluster = tls::build_joining_dialer(&other_authority, &token).expect("set up TLS");
    assert!(
        server.whoami(other_cluster).await.is_err(),
        "a token of another cluster does not trust this one"
    );
}

#[tokio::test]
async fn stopped_peer_is_reported_as_not_reached() {
    let server = open_for_member().await;
    let connection = server.connect_member().await;
    server.task.abort();
    let _ = server.task.await;
    assert!(whoami(&connection).await.is_err());
    let again = whoami(&connection).await;
    assert!(matches!(again, Err(CallError::NotSent(_))), "{again:?}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn stopping_peer_leaves_no_outcome_unknown() {
    const ROUNDS: usize = 20;
    const CALLERS: usize = 16;
    for _ in 0..ROUNDS {
        let server = open_for_member().await;
        let connection = server.connect_member().await;
        let callers = (0..CALLERS).map(|_| {
            let connection = connection.clone();
            tokio::spawn(async move {
                let mut answered = 0;
                loop {
                    let call = connection.call::<_, ()>("/count", &1_u64);
                    match timeout(Duration::from_secs(5), call)
                        .await
                        .expect("an answer")
                    {
                        Ok(()) => answered += 1,
                        Err(error) => return (answered, error),
                    }
                }
            })
        });
        let callers: Vec<_> = callers.collect();
        while server.handler.counted.load(Ordering::Relaxed) < CALLERS {
            tokio::task::yield_now().await;
        }
        server.stop.send_replace(true);
        let mut answered = 0;
        for caller in callers {
            let (count, error) = caller.await.expect("wait for a caller");
            answered += count;
            assert!(
                matches!(error, CallError::NotSent(_) | CallError::Unavailable(_)),
                "{error:?}"
            );
        }
        assert_eq!(answered, server.handler.counted.load(Ordering::Relaxed));
    }
}

#[tokio::test]
async fn rotation_accepts_both_authorities_until_its_end() {
    let old = authority();
    let new = Authority::from_secret(&[8; 32]);
    let server = open_for_member().await;
    let both = vec![old.public_key(), new.public_key()];
    let caller = certificates(&old, 2);
    let old_dialer = dialer(&old, 2);
    let connection = server.connection(
        Some(server.key),
        tls::build_member_dialer(&caller).expect("set up TLS"),
    );
    let unrotated = server.connection(Some(server.key), old_dialer.clone());
    whoami(&connection).await.expect("call before the rotation");
    whoami(&unrotated).await.expect("call before the rotation");
    caller.rotate(&old, both.clone()).expect("trust both");
    server
        .certificates
        .rotate(&old, both.clone())
        .expect("trust both");
    whoami(&connection)
        .await
        .expect("call while both nodes present the old certificate");
    server
        .certificates
        .rotate(&new, both.clone())
        .expect("present the new certificate");
    whoami(&connection)
        .await
        .expect("call while only the server presents the new certificate");
    whoami(&unrotated)
        .await
        .expect("call on a connection from before the rotation");
    caller
        .rotate(&new, both)
        .expect("present the new certificate");
    whoami(&connection)
        .await
        .expect("call while both nodes present the new certificate");
    server
        .certificates
        .rotate(&new, vec![new.public_key()])
        .expect("trust only the new authority");
    caller
        .rotate(&new, vec![new.public_key()])
        .expect("trust only the new authority");
    whoami(&connection).await.expect("call after the rotation");
    assert!(
        whoami(&unrotated).await.is_err(),
        "the connection from before the rotation is closed"
    );
    assert!(
        server.whoami(old_dialer).await.is_err(),
        "pinned, but signed by the old authority"
    );
    let joining = tls::build_joining_dialer(&old.public_key(), &node(9)).expect("set up TLS");
    let error = server
        .whoami(joining)
        .await
        .expect_err("a token from before the rotation trusts the old authority");
    assert!(matches!(error, CallError::Untrusted(_)), "{error:?}");
    assert!(
        error
            .to_string()
            .contains(super::connection::NOT_A_CLUSTER_NODE),
        "{error}"
    );
}

#[tokio::test]
#[ignore = "is slow (.ci/run)"]
async fn idle_strangers_do_not_keep_members_out() {
    let server = open_for_member().await;
    let mut strangers = Vec::new();
    for _ in 0..600 {
        strangers.push(TcpStream::connect(&server.address).await.expect("connect"));
    }
    let connection = server.connection(Some(server.key), dialer(&authority(), 2));
    let started = TickTimer::start();
    // the strangers use the same address, which is blocked for up to a second
    while whoami(&connection).await.is_err() {
        assert!(
            started.elapsed() < Duration::from_secs(2),
            "a member is kept out"
        );
        tokio::time::sleep(Duration::from_millis(50)).await;
    }
    let mut garbage = TcpStream::connect(&server.address).await.expect("connect");
    garbage
        .write_all(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n")
        .await
        .expect("send a preface without TLS");
    strangers.push(garbage);
    for mut stranger in strangers {
        let mut read = Vec::new();
        // a reset also ends the connection; 21 is a TLS alert
        let ended = timeout(Duration::from_secs(10), stranger.read_to_end(&mut read)).await;
        assert!(
            ended.is_ok() && read.first().is_none_or(|first| *first == 21),
            "{read:?}"
        );
    }
    whoami(&connection).await.expect("call the peer");
}

#[tokio::test]
async fn excess_connections_evict_the_members_oldest() {
    let server = open_for_member().await;
    let mut connections = Vec::new();
    for _ in 0..40 {
        connections.push(server.connect_member().await);
    }
    let mut open = 40;
    for _ in 0..100 {
        tokio::time::sleep(Duration::from_millis(20)).await;
        let ends = connections
            .iter()
            .map(async |connection| connection.open_since().is_none());
        open = futures_util::future::join_all(ends)
            .await
            .into_iter()
            .filter(|is_closed| !is_closed)
            .count();
        if open == 16 {
            break;
        }
    }
    assert_eq!(open, 16);
    whoami(&connections[0]).await.expect("connect again");
}

#[tokio::test]
async fn evicted_connection_drops_its_pending_requests() {
    let server = open_for_member().await;
    let mut pending = Vec::new();
    for sent in 0..17 {
        let connection = server.connect_member().await;
        let mut call =
            async move { connection.call::<(), Ed25519PublicKey>("/never", &()).await }.boxed();
        // the request must arrive before the next connection is opened
        while server.handler.counted.load(Ordering::Relaxed) == sent {
            let answer = timeout(Duration::from_millis(1), &mut call).await;
            assert!(answer.is_err(), "{answer:?}");
        }
        pending.push(call);
    }
    let first = timeout(Duration::from_secs(5), &mut pending[0])
        .await
        .expect("wait for the evicted connection");
    assert!(
        matches!(first, Err(CallError::OutcomeUnknown(_))),
        "{first:?}"
    );
    assert!(
        timeout(Duration::from_millis(20), &mut pending[1])
            .await
            .is_err(),
        "the other connections stay open"
    );
}

async fn is_closed_soon(connection: &PeerConnection) -> bool {
    for _ in 0..500 {
        if connection.open_since().is_none() {
            return true;
        }
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
    false
}

#[tokio::test]
async fn idle_connection_to_a_silent_peer_ends() {
    let server = open_for_member().await;
    let relay = TcpListener::bind("127.0.0.1:0").await.expect("listen");
    let endpoint = PeerEndpoint {
        address: relay.local_addr().expect("read the address").to_string(),
        key: Some(server.key),
    };
    let dialer = dialer(&authority(), 2);
    let timers = LinkTimers::answering_within(Duration::from_secs(2));
    let connection = PeerConnection::new(
        Opener::new(endpoint, dialer, timers),
        HeaderMap::new(),
        FormatHeaders::without_data(),
    );
    // both stay open after the call, but nothing passes between them
    let mut near = None;
    let mut far = TcpStream::connect(&server.address).await.expect("connect");
    let pass_on = async {
        let near = near.insert(relay.accept().await.expect("accept").0);
        tokio::io::copy_bidirectional(near, &mut far).await
    };
    tokio::select! {
        answer = whoami(&connection) => answer.expect("call the peer"),
        ended = pass_on => panic!("the relay has ended: {ended:?}"),
    };
    assert!(is_closed_soon(&connection).await);
}

#[tokio::test]
async fn removed_member_loses_its_connections() {
    let server = open().await;
    server
        .policy
        .members
        .lock()
        .extend([node(2).public_key(), node(3).public_key()]);
    let removed = server.connection(None, dialer(&authority(), 2));
    let remaining = server.connection(None, dialer(&authority(), 3));
    for connection in [&removed, &remaining] {
        whoami(connection).await.expect("call the peer");
    }
    server.policy.members.lock().remove(0);
    server.handler.changes.send_replace(());
    assert!(
        is_closed_soon(&removed).await,
        "an idle connection is closed as well"
    );
    whoami(&remaining).await.expect("call the peer");
    assert!(remaining.open_since().is_some());
    server.policy.members.lock().clear();
    let refused = whoami(&remaining).await;
    assert!(
        matches!(refused, Err(CallError::Refused { .. })),
        "{refused:?}"
    );
    assert!(
        is_closed_soon(&remaining).await,
        "a refusal triggers a new check of the authorization"
    );
}

#[tokio::test]
async fn refused_certificate_is_no_outage() {
    let server = open_for_member().await;
    let former = Authority::from_secret(&[8; 32]);
    let caller = certificates(&former, 2);
    let both = vec![former.public_key(), authority().public_key()];
    caller.rotate(&former, both).expect("trust both");
    let dialer = tls::build_member_dialer(&caller).expect("set up TLS");
    let connection = server.connection(Some(server.key), dialer);
    let noticed = async {
        while *connection.opener.failure.lock() != Some(super::failure::LinkFailure::OtherSecret) {
            whoami(&connection)
                .await
                .expect_err("call with the former certificate");
        }
    };
    tokio::time::timeout(Duration::from_secs(30), noticed)
        .await
        .expect("notice the refusal");
}
