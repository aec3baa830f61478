//! Tests of learners that accept no connections.

use futures_util::FutureExt as _;
use sojourn_base::clock::tick_timer::TickTimer;
use sojourn_store::replicated_log::stolen_node_setting;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _, copy_bidirectional};
use tokio::net::TcpStream;
use tokio::sync::watch;
use tokio::time::{sleep, timeout};

use super::*;
use crate::membership::peer_lookup::PeerLookup;
use crate::transport::opener::TlsConnection;
use crate::transport::silence::SILENCE_MAX;
use crate::transport::stream::PeerStream;
use crate::{Removal, StalenessLimits};

const PATIENCE: Duration = Duration::from_secs(60);

async fn eventually(condition: &str, is_met: impl AsyncFn() -> bool) {
    let started = Instant::now();
    while !is_met().await {
        assert!(
            started.elapsed() < PATIENCE,
            "timed out waiting until {condition}"
        );
        sleep(Duration::from_millis(20)).await;
    }
}

async fn listen() -> (TcpListener, String) {
    let listener = TcpListener::bind("127.0.0.1:0").await.expect("bind a port");
    let address = listener.local_addr().expect("read the address").to_string();
    (listener, address)
}

fn without_port() -> RaftSettings {
    RaftSettings {
        tuning: patient_writes(),
        ..RaftSettings::single_node(SECRET)
    }
}

async fn open_node(dir: tempfile::TempDir, settings: RaftSettings) -> RaftTestNode {
    let opened = timeout(PATIENCE, RunningLog::open_with(settings, NOW, dir.path())).await;
    let RunningLog { log, state, clock } = opened.expect("open the node in time");
    RaftTestNode {
        log,
        state,
        clock,
        dir,
    }
}

async fn join_through(member: &RaftTestNode, settings: RaftSettings) -> RaftTestNode {
    let dir = directory();
    let token = member
        .log
        .create_join_token(1, PATIENCE)
        .await
        .expect("create a token");
    let secret = prepare_join(dir.path(), &token)
        .await
        .expect("prepare to join");
    let settings = RaftSettings {
        secret,
        join_token: Some(token),
        ..settings
    };
    open_node(dir, settings).await
}

async fn add_site(member: &RaftTestNode, listener: Option<(TcpListener, String)>) -> RaftTestNode {
    let settings = RaftSettings {
        listener,
        is_permanent_learner: true,
        ..without_port()
    };
    let site = join_through(member, settings).await;
    assert_follows(&site, member).await;
    site
}

async fn stop_node(node: RaftTestNode) -> tempfile::TempDir {
    node.log.shutdown().await;
    node.dir
}

/// Asserts that a new write reaches the site, and that the leader confirms the site's data.
async fn assert_follows(site: &RaftTestNode, writer: &RaftTestNode) {
    let sid = random::token::<9>();
    eventually("the cluster accepts a write", async || {
        writer.log.submit(begin(&sid, &sid, 0)).await.is_ok()
    })
    .await;
    eventually("the site is confirmed", async || {
        site.log.refresh().await.is_ok()
    })
    .await;
    assert!(site.is_live(&sid));
}

async fn remove(leader: &RaftTestNode, id: u64) {
    let removed = leader
        .log
        .change_membership(MembershipRequest::Remove { id });
    removed.await.expect("remove the node");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (.ci/run)"]
async fn commands_at_one_site_include_the_other() {
    let core = RaftTestNode::found_cluster().await;
    // as with the default address, at which every node reaches itself
    let address = core.log.membership.own_member.address.clone();
    let shop = add_site(&core, Some((listen().await.0, address))).await;
    let factory = add_site(&shop, None).await;
    eventually("all nodes answer the site", async || {
        let members = shop.log.member_statuses().await;
        members.iter().filter(|it| it.status.is_some()).count() == 3
    })
    .await;
    assert_eq!(shop.log.other_nodes(), [core.log.node_id()]);
    assert_eq!(shop.log.recent_member_statuses().await.len(), 2);

    let before = core.log.context.members.all();
    for site in [&shop, &factory] {
        let id = site.log.node_id();
        let promoted = core
            .log
            .change_membership(MembershipRequest::Promote { id });
        let error = promoted.await.expect_err("promote a site").to_string();
        assert!(error.contains("does not reach it"), "{error}");
    }
    assert_eq!(core.log.context.members.all(), before);

    // on a slow machine, the command returns before the rotation has ended
    let _ = shop.log.rotate_secret().await;
    eventually("the rotation has ended", async || {
        factory.log.context.cluster_secret.current() != SECRET
            && shop.log.nodes_behind_rotation().await.is_empty()
    })
    .await;
    assert_follows(&factory, &shop).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (.ci/run)"]
async fn site_finds_voters_that_joined_in_its_absence() {
    let one = RaftTestNode::found_cluster().await;
    let two = one.join().await;
    // through a node that does not lead
    let dir = stop_node(add_site(&two, None).await).await;
    let three = one.join().await;
    one.hand_over_to(three.log.node_id()).await;
    let site = open_node(dir, without_port()).await;
    assert_follows(&site, &one).await;

    // without a handover
    three.log.context.raft.shutdown().await.expect("stop Raft");
    three.log.rpc_server.stop().await;
    assert_follows(&site, &one).await;
}

/// Passes connections on. Those that are open at a signal stay open, but carry nothing any more.
async fn route(listener: TcpListener, target: String, forget: watch::Sender<()>) {
    while let Ok((mut near, _)) = listener.accept().await {
        let mut far = TcpStream::connect(&target).await.expect("connect");
        let mut forgotten = forget.subscribe();
        tokio::spawn(async move {
            tokio::select! {
                _ = copy_bidirectional(&mut near, &mut far) => {}
                _ = forgotten.changed() => std::future::pending::<()>().await,
            }
        });
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (.ci/run)"]
async fn forgotten_connections_are_replaced_before_their_timeout() {
    let (listener, target) = listen().await;
    let (router, address) = listen().await;
    let forget = watch::Sender::new(());
    tokio::spawn(route(router, target, forget.clone()));
    let settings = RaftSettings {
        listener: Some((listener, address)),
        ..without_port()
    };
    let core = open_node(directory(), settings).await;
    let site = add_site(&core, None).await;

    forget.send_replace(());
    let started = TickTimer::start();
    assert_follows(&site, &core).await;
    assert!(started.elapsed() < SILENCE_MAX * 2 / 3);
    assert_follows(&site, &site).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (.ci/run)"]
async fn removed_site_is_told_even_after_absence() {
    let core = RaftTestNode::found_cluster().await;
    let present = add_site(&core, None).await;
    let absent = add_site(&core, None).await;
    let id = absent.log.node_id();
    let dir = stop_node(absent).await;
    remove(&core, id).await;
    remove(&core, present.log.node_id()).await;
    for site in [present, open_node(dir, without_port()).await] {
        let removal = timeout(PATIENCE, site.log.wait_for_removal()).await;
        assert_eq!(removal.ok(), Some(Removal::Removed));
    }
}

/// Offers `voter` a reversed connection with the key of `caller`. `None` if it is refused.
async fn offer(caller: &RaftTestNode, voter: &RaftTestNode, priority: u8) -> Option<TlsConnection> {
    let endpoint = PeerEndpoint {
        address: voter.log.membership.own_member.address.clone(),
        key: None,
    };
    let certificates = &caller.log.context.cluster_secret.certificates;
    let dialer = tls::build_member_dialer(certificates).expect("configure TLS");
    let timers = LinkTimers::answering_within(PATIENCE);
    let opener = Arc::new(Opener::new(endpoint, dialer, timers));
    let mut stream = opener
        .dial(&[tls::REVERSED_PROTOCOL])
        .await
        .expect("connect");
    let mut offer = vec![priority];
    offer.extend(caller.log.context.connections.own_process.to_bytes());
    stream.write_all(&offer).await.ok()?;
    stream.flush().await.ok()?;
    stream.read_u8().await.ok()?;
    Some(stream)
}

async fn assert_closed_early(mut stream: TlsConnection) {
    let started = TickTimer::start();
    let _ = stream.read_to_end(&mut Vec::new()).await;
    assert!(started.elapsed() < SILENCE_MAX * 2 / 3);
}

#[tokio::test(flavor = "multi_thread")]
async fn reversed_connection_serves_one_key_until_removal() {
    const BULK: u8 = Priority::Bulk as u8;
    let core = RaftTestNode::found_cluster().await;
    let shop = add_site(&core, None).await;
    let factory = add_site(&core, None).await;
    let is_connected = |site: &RaftTestNode| {
        let connection = core
            .log
            .context
            .connection_to(site.log.node_id(), Priority::Bulk);
        connection.is_some_and(|it| it.open_since().is_some())
    };
    for site in [&shop, &factory] {
        site.wait_until("it is connected", is_connected).await;
        site.log.shutdown().await;
        site.wait_until("it is disconnected", |it| !is_connected(it))
            .await;
    }
    assert!(offer(&core, &core, BULK).await.is_none(), "a voter's key");
    assert!(offer(&shop, &core, u8::MAX).await.is_none(), "no priority");

    let older = offer(&shop, &core, BULK).await.expect("connect");
    shop.wait_until("it is connected", is_connected).await;
    assert!(!is_connected(&factory));
    let newer = offer(&shop, &core, BULK).await.expect("connect again");
    assert_closed_early(older).await;
    assert!(is_connected(&shop));

    remove(&core, shop.log.node_id()).await;
    assert_closed_early(newer).await;
    assert!(offer(&shop, &core, BULK).await.is_none(), "a removed key");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (.ci/run)"]
async fn unreachable_voter_says_why_it_waits() {
    let core = RaftTestNode::found_cluster().await;
    let (_silent, address) = listen().await;
    let (report, mut reason) = watch::channel(String::new());
    let settings = RaftSettings {
        listener: Some((listen().await.0, address)),
        report_wait: Box::new(move |text| drop(report.send_replace(text.to_owned()))),
        ..without_port()
    };
    tokio::select! {
        _ = join_through(&core, settings) => panic!("the node has joined"),
        _ = reason.changed() => {}
    }
    assert!(reason.borrow().starts_with("the leader does not reach it"));
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (.ci/run)"]
async fn cluster_port_refuses_stolen_node_before_rotation() {
    let core = RaftTestNode::found_cluster().await;
    let shop = add_site(&core, None).await;
    let lagging = add_site(&core, None).await;
    let certificates = &shop.log.context.cluster_secret.certificates;
    let open = core.connection_with(certificates);
    let answer = open.call::<_, PeerStatus>(routes::STATUS, &()).await;
    assert!(answer.is_ok());

    // it still answers, but applies nothing more
    lagging
        .log
        .context
        .raft
        .shutdown()
        .await
        .expect("stop Raft");
    let id = shop.log.node_id();
    remove(&core, id).await;
    let report = Op::PutSetting {
        name: stolen_node_setting(id),
        value: "1".into(),
        only_if_absent: true,
    };
    core.log.submit(report).await.expect("report the theft");
    core.wait_until("it is removed", |it| !it.log.has_member(id))
        .await;
    for connection in [
        open,
        core.connection_with(certificates),
        core.connection_as(9),
    ] {
        let answer = connection.call::<_, PeerStatus>(routes::STATUS, &()).await;
        assert!(answer.is_err());
    }

    // without a leader, a voter asks other members about unknown keys
    let context = &core.log.context;
    context.raft.shutdown().await.expect("stop Raft");
    let key = certificates.public_key();
    eventually("the lagging site confirms the stolen key", async || {
        let found = context.ask(lagging.log.node_id(), routes::FIND_KEY, &key);
        let found: Option<Option<u64>> = found.await;
        found == Some(Some(id)) && context.members.is_out_of_touch()
    })
    .await;
    assert_eq!(PeerLookup::new(context.clone()).identify(&key).await, None);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (.ci/run)"]
async fn silent_and_absent_sites_delay_no_write_or_election() {
    let nodes = three_nodes_leader_first().await;
    let (_silent, address) = listen().await;
    for listener in [None, Some((listen().await.0, address))] {
        stop_node(add_site(&nodes[0], listener).await).await;
    }
    // without a handover, and only two of five members are left
    nodes[0]
        .log
        .context
        .raft
        .shutdown()
        .await
        .expect("stop Raft");
    nodes[0].log.rpc_server.stop().await;
    // each wait for the silent site would take seconds
    let writes = async {
        for _ in 0..60 {
            assert_follows(&nodes[1], &nodes[2]).await;
        }
    };
    timeout(PATIENCE, writes).await.expect("elect and write");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (.ci/run)"]
async fn notice_of_one_voter_ends_stale_reads_for_good() {
    let limits = StalenessLimits {
        edge_stale_reads: Duration::from_hours(24),
        ..without_port().staleness
    };
    let one = RaftTestNode::found_cluster().await;
    let two = one.join().await;
    let site = add_site(&one, None).await;
    let id = site.log.node_id();
    site.log.set_staleness(limits);
    let dir = stop_node(site).await;
    let record = std::fs::read(dir.path().join("last-contact"));
    assert!(record.is_ok(), "the site may serve after a restart");
    remove(&one, id).await;
    // one of two voters is too few to make the site stop
    remove(&one, two.log.node_id()).await;
    stop_node(two).await;

    let site = open_node(dir, without_port()).await;
    eventually("stale reads end", async || {
        site.log.last_contact().is_none()
    })
    .await;
    stop_node(one).await;
    let site = open_node(stop_node(site).await, without_port()).await;
    site.log.set_staleness(limits);
    assert_eq!(site.log.last_contact(), None);
}

async fn drain_stream(mut stream: PeerStream) {
    let _ = stream.read_to_end(&mut Vec::new()).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn streams_share_no_connection_with_raft() {
    let core = RaftTestNode::found_cluster().await;
    let shop = add_site(&core, None).await;
    let id = shop.log.node_id();
    shop.log
        .serve_streams(Arc::new(|_, stream| drain_stream(stream).boxed()));
    let open_since =
        |priority: Priority| core.log.context.connection_to(id, priority)?.open_since();
    eventually("all connections are open", async || {
        Priority::ALL.iter().all(|it| open_since(*it).is_some())
    })
    .await;
    let of_raft = [Priority::Urgent, Priority::Log, Priority::Bulk];
    let before = of_raft.map(open_since);
    let stream = core.log.open_stream(id, "call".to_owned()).await;
    let stream = stream.expect("open a stream");

    let _replacement = offer(&shop, &core, Priority::Streams as u8).await;
    let ended = timeout(PATIENCE, drain_stream(stream)).await;
    ended.expect("end the stream with its connection");
    assert_eq!(of_raft.map(open_since), before);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (.ci/run)"]
async fn absent_site_is_reported_as_not_connected() {
    let core = RaftTestNode::found_cluster().await;
    let site = add_site(&core, None).await;
    let id = site.log.node_id();
    stop_node(site).await;
    eventually("the error has the cause", async || {
        let opened = core.log.open_stream(id, String::new()).await;
        opened.is_err_and(|why| why.contains("has not connected"))
    })
    .await;
}
