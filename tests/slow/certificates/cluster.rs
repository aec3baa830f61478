//! Cluster: three processes behind a round-robin TCP proxy, which are killed and paused during orders.

use std::net::SocketAddr;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use reqwest::Method;
use rustix::process::Signal;
use tokio_rustls::rustls::pki_types::CertificateDer;

use super::balancer::Balancer;
use super::relay::{ANY, CHALLENGE, DOWNLOAD, FINALIZE, Moment, NEW_ACCOUNT, NEW_ORDER, Relay};
use super::tls_client::{contains, get};
use super::{ID, WIKI, find, served, settled};
use crate::fixtures::http_wire::EchoService;
use crate::fixtures::processes::{make_leader, place};
use crate::harness::program::{NodeProcess, NodeSetup};
use crate::harness::{PASSWORD, Pebble, eventually, free_address};
use crate::kit::cluster::{leads, together, votes};
use crate::kit::node::ready;
use crate::kit::wait::until;

struct Cluster {
    programs: Vec<NodeProcess>,
    setups: [NodeSetup; 3],
    https: [SocketAddr; 3],
    balancer: Balancer,
    pebble: Pebble,
    relay: Relay,
    upstream: EchoService,
}

/// A node that knows the CA, but lacks `web.acme`.
pub(super) fn plain_setup(pebble: &Pebble, relay: &Relay) -> NodeSetup {
    let ca_file = pebble.ca_file.display().to_string();
    place()
        .with("SOJOURN_PUBLIC_URL", &format!("https://{ID}"))
        .with("SOJOURN_ACME_ACCEPT_TERMS", "true")
        .with("SOJOURN_ACME_DIRECTORY", &relay.directory)
        .with("SOJOURN_OUTBOUND_CA_FILE", &ca_file)
        .with("SOJOURN_PROXY_NETWORKS", "127.0.0.1")
}

pub(super) fn with_acme(setup: NodeSetup, https: SocketAddr) -> NodeSetup {
    setup
        .with("SOJOURN_WEB_ACME", "true")
        .with("SOJOURN_WEB_LISTEN", &https.to_string())
}

impl Cluster {
    /// Waits until all nodes serve the certificate of `public_url`.
    async fn start() -> Self {
        let https = [(); 3].map(|()| free_address());
        // the first order begins before the others have joined
        let balancer = Balancer::start(&https[..1]).await;
        let pebble = Pebble::start(balancer.address.port()).await;
        let relay = Relay::start(&pebble).await;
        let setups = https.map(|https| with_acme(plain_setup(&pebble, &relay), https));
        let cluster = Self {
            programs: together(&setups),
            setups,
            https,
            balancer,
            pebble,
            relay,
            upstream: EchoService::start().await,
        };
        cluster.shared_certificate(ID).await;
        cluster.balancer.set_nodes(&https);
        cluster.balancer.take_reached();
        cluster
    }

    /// Waits until one of these nodes leads.
    fn leader_among(&self, nodes: &[usize]) -> usize {
        let mut found = None;
        until("a node leads", || {
            found = nodes.iter().copied().find(|at| leads(&self.setups[*at]));
            found.is_some()
        });
        found.expect("find the leader")
    }

    /// The leader first.
    fn roles(&self) -> [usize; 3] {
        let leader = self.leader_among(&[0, 1, 2]);
        [leader, (leader + 1) % 3, (leader + 2) % 3]
    }

    /// Adds an app through this node, and returns its host.
    fn add_app(&self, at: usize, name: &str) -> String {
        let host = format!("{name}.example.test");
        let url = format!("https://{host}");
        let upstream = &self.upstream.url;
        self.setups[at].done(&["app", "add", name, "--url", &url, "--upstream", upstream]);
        host
    }

    /// Waits until the attempt has succeeded, and all nodes serve the same certificate.
    async fn shared_certificate(&self, host: &str) -> CertificateDer<'static> {
        let mut all = Vec::new();
        eventually(&format!("all nodes agree on {host}"), async || {
            all.clear();
            for (setup, https) in self.setups.iter().zip(self.https) {
                assert_eq!(settled(&setup.data(), host).await.last_error, None);
                all.push(served(&self.pebble, https, host).await);
            }
            all.dedup();
            all.len() == 1
        })
        .await;
        all.remove(0)
    }

    /// How many orders were created and finalized.
    fn orders(&self) -> [usize; 2] {
        [NEW_ORDER, FINALIZE].map(|path| self.relay.count(path))
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Pebble (.ci/run)"]
async fn three_nodes_answer_and_serve_without_quorum() {
    let mut cluster = Cluster::start().await;
    let [_, follower, _] = cluster.roles();
    cluster.add_app(follower, "wiki");
    let first = cluster.shared_certificate(WIKI).await;
    let reached = cluster.balancer.take_reached();
    let has_validated = |node| reached.contains(node);
    assert!(cluster.https.iter().all(has_validated), "{reached:?}");

    let setup = &cluster.setups[follower];
    setup.done(&["settings", "allow", WIKI, "--public"]);
    setup.done(&["certificate", "renew", WIKI]);
    let second = cluster.shared_certificate(WIKI).await;
    assert_ne!(first, second);
    for _ in 0..3 {
        let visit = cluster.pebble.visit(cluster.balancer.address, WIKI).await;
        let response = get(visit.expect("reach the wiki"), WIKI, "/page").await;
        assert!(response.starts_with("HTTP/1.1 200"), "{response}");
        assert_eq!(cluster.upstream.take_one().subject(), "/page");
    }
    assert_eq!(cluster.orders(), [3, 3]);
    assert_eq!(cluster.relay.count(NEW_ACCOUNT), 1);

    cluster.programs.truncate(1);
    until("the node has no quorum", || {
        cluster.setups[0].run(&["healthcheck"]).status != 0
    });
    let address = cluster.balancer.address;
    assert_eq!(served(&cluster.pebble, address, WIKI).await, second);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow and needs Pebble (tests/all)"]
async fn order_survives_kill_after_each_step() {
    let mut cluster = Cluster::start().await;
    // with the orders that the host needs in all
    let steps = [
        ("attempt-stored", Moment::Before, NEW_ORDER, 1),
        ("order-created", Moment::After, NEW_ORDER, 2),
        ("order-stored", Moment::Before, CHALLENGE, 1),
        ("validating", Moment::After, CHALLENGE, 1),
        ("validated", Moment::Before, FINALIZE, 1),
        ("finalized", Moment::After, FINALIZE, 1),
        ("downloaded", Moment::After, DOWNLOAD, 1),
    ];
    for (step, moment, path, orders) in steps {
        let [created, finalized] = cluster.orders();
        let [leader, one, other] = cluster.roles();
        if path == CHALLENGE {
            // without a leader, nodes refuse a validation
            cluster.balancer.set_nodes(&[]);
        }
        let held = cluster.relay.hold(moment, path);
        let host = cluster.add_app(one, step);
        held.arrival().await;
        cluster.programs.remove(leader).kill();
        drop(held);
        let successor = &cluster.setups[cluster.leader_among(&[one, other])];
        cluster.balancer.set_nodes(&cluster.https);
        if path == NEW_ORDER {
            // nobody knows whether the CA has counted an order, so the wait of a minute applies
            let view = find(&successor.data(), &host).expect("find the host");
            let now = jiff::Timestamp::now().as_millisecond();
            assert!(view.next_attempt_at > Some(now), "{step}: {view:?}");
            successor.done(&["certificate", "renew", &host]);
        }
        let view = settled(&successor.data(), &host).await;
        assert_eq!(view.last_error, None, "{step}");

        let restarted = cluster.setups[leader].start();
        cluster.programs.insert(leader, restarted);
        until("the killed node votes again", || {
            votes(&cluster.setups[leader], 3)
        });
        cluster.shared_certificate(&host).await;
        let expected = [created + orders, finalized + 1];
        assert_eq!(cluster.orders(), expected, "{step}");
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Pebble (.ci/run)"]
async fn lagging_follower_catches_up_before_it_answers() {
    let cluster = Cluster::start().await;
    for round in 0..3 {
        let [leader, follower, _] = cluster.roles();
        cluster.balancer.set_nodes(&[cluster.https[follower]]);
        cluster.balancer.take_reached();
        // it will know neither the app nor the order when the CA connects
        cluster.programs[follower].signal(Signal::STOP);
        let host = cluster.add_app(leader, &format!("app-{round}"));
        let has_connected = async || !cluster.balancer.take_reached().is_empty();
        eventually("the CA connects to the follower", has_connected).await;
        cluster.programs[follower].signal(Signal::CONT);
        cluster.shared_certificate(&host).await;
    }
    assert_eq!(cluster.orders(), [4, 4]);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Pebble (.ci/run)"]
async fn former_leader_cannot_overwrite_a_newer_certificate() {
    let cluster = Cluster::start().await;
    let [leader, one, other] = cluster.roles();
    let held = cluster.relay.hold(Moment::After, DOWNLOAD);
    cluster.add_app(one, "wiki");
    held.arrival().await;
    cluster.programs[leader].signal(Signal::STOP);
    held.release();
    let others = [one, other].map(|at| cluster.https[at]);
    cluster.balancer.set_nodes(&others);
    let successor = cluster.leader_among(&[one, other]);
    cluster.setups[successor].done(&["certificate", "renew", WIKI]);
    let newer = served(&cluster.pebble, cluster.https[successor], WIKI).await;

    cluster.programs[leader].signal(Signal::CONT);
    // its task takes the next host only when it is done with the old attempt
    until("all nodes vote", || votes(&cluster.setups[leader], 3));
    make_leader(&cluster.setups[leader]);
    cluster.setups[leader].done(&["certificate", "renew", ID]);
    assert_eq!(cluster.shared_certificate(WIKI).await, newer);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Pebble (.ci/run)"]
async fn leader_hands_over_its_order_with_leadership() {
    let cluster = Cluster::start().await;
    let [former, successor, _] = cluster.roles();
    let of_former = cluster.relay.hold(Moment::Before, FINALIZE);
    cluster.add_app(successor, "wiki");
    of_former.arrival().await;
    let of_successor = cluster.relay.hold(Moment::Before, FINALIZE);
    make_leader(&cluster.setups[successor]);
    of_successor.arrival().await;
    // a former leader that still waited for this response would now finalize the order first
    of_former.release();
    until("all nodes vote", || votes(&cluster.setups[former], 3));
    of_successor.release();
    cluster.shared_certificate(WIKI).await;
    assert_eq!(cluster.orders(), [2, 2]);
}

/// How a P-256 key in PKCS #8 begins.
const KEY_START: &[u8] = b"\x30\x81\x87\x02\x01\x00\x30\x13\x06\x07\x2a\x86\x48\xce\x3d";

fn assert_has_no_key(name: &str, content: &[u8]) {
    let hex: Vec<String> = KEY_START.iter().map(|it| format!("{it:02x}")).collect();
    let numbers = format!("{KEY_START:?}").replace(['[', ']'], "");
    let texts = [
        "PRIVATE KEY".to_owned(),
        STANDARD.encode(KEY_START),
        hex.concat(),
        numbers.replace(' ', ""),
        numbers,
    ];
    let forms = texts.iter().map(String::as_bytes).chain([KEY_START]);
    for form in forms {
        assert!(!contains(content, form), "{name} contains a private key");
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Pebble (.ci/run)"]
async fn leader_without_https_orders_and_shows_no_key() {
    const ROOT: &str = "root@example.com";
    let sample =
        rcgen::KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256).expect("create a key");
    assert!(sample.serialize_der().starts_with(KEY_START));
    let https = free_address();
    let pebble = Pebble::start(https.port()).await;
    let relay = Relay::start(&pebble).await;
    let verbose = || plain_setup(&pebble, &relay).with("SOJOURN_LOG", "debug");
    let [first, second] = [verbose(), with_acme(verbose(), https)];
    let leader = first.start();
    let add = ["user", "add", ROOT, "--admin", "--password-stdin"];
    assert_eq!(first.run_with(&add, PASSWORD.as_bytes()).status, 0);
    let mut admin = leader.visitor();
    assert!(admin.sign_in(ROOT, PASSWORD).await.status().is_success());
    let refused = first.run(&["certificate", "renew", ID]).err;
    assert!(
        refused.contains("no running node has web.acme"),
        "{refused}"
    );
    assert_eq!(relay.count(ANY), 0);

    let token = first.done(&["cluster", "token"]);
    let learner = ready(second.spawn_with(&["serve", "--join", token.trim(), "--learner"]));
    assert_eq!(settled(&second.data(), ID).await.last_error, None);
    served(&pebble, https, ID).await;

    for command in [
        "settings show",
        "settings history",
        "certificate list",
        "status",
        "activity",
    ] {
        let args: Vec<&str> = command.split(' ').chain(["--json"]).collect();
        let output = first.run(&args);
        assert!(!output.out.is_empty(), "{command}: {}", output.err);
        assert_has_no_key(command, (output.out + &output.err).as_bytes());
    }
    let scopes = ["--scope", "settings", "--scope", "activity"];
    let token = first.done(&[&["token", "add", ROOT, "--name", "ci"][..], &scopes].concat());
    let api = |path| {
        leader
            .visitor()
            .request(Method::GET, path)
            .bearer_auth(token.trim())
    };
    for request in [
        admin.request(Method::GET, "/admin/system"),
        admin.request(Method::GET, "/admin/settings/acme"),
        api("/api/v1/settings"),
        api("/api/v1/activity"),
    ] {
        let response = request.send().await.expect("send the request");
        let url = response.url().to_string();
        assert_eq!(response.status(), 200, "{url}");
        assert_has_no_key(&url, &response.bytes().await.expect("read the body"));
    }
    assert!(leader.log().contains("a certificate was issued"));
    assert_has_no_key("a log", (leader.log() + &learner.log()).as_bytes());
}
