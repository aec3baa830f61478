//! Learners: what it costs to join, restart, catch up and idle behind a slow link.

use std::fs;
use std::path::PathBuf;
use std::time::{Duration, Instant};

use sojourn_base::limits::REDIS_LARGE_VALUE_BYTES_MAX;

use super::cluster::{KEPT_LOG_ENTRIES, LinkedCluster, STEADY_LEADER, change_leader};
use super::network::{Link, OVERSEAS};
use super::user::CountingUser;
use crate::fixtures::processes::place;
use crate::fixtures::seeded_rng::SeededRng;
use crate::harness::eventually;
use crate::harness::program::NodeSetup;
use crate::kit::cluster::join_token;
use crate::kit::node::ready;
use crate::kit::wait::until;

const THIN: Link = Link {
    round_trip_ms: 40,
    mbit_per_sec: 2,
};
const SATELLITE: Link = Link {
    round_trip_ms: 600,
    mbit_per_sec: 1,
};

/// The learner's number, after three voters.
const LEARNER: usize = 3;
const MEGABYTE: u64 = 1_000_000;
const VALUE_BYTES: u64 = 10_000;
/// Longer than `cluster.max_staleness`, and than any connection may be silent.
const CUT_DURATION: Duration = Duration::from_secs(17);

/// Three voters on a LAN, and a learner behind a link.
struct Edge {
    cluster: LinkedCluster,
    link: Link,
    redis: redis::Connection,
    rng: SeededRng,
}

impl Edge {
    fn new(cluster: LinkedCluster, link: Link) -> Self {
        Self {
            redis: cluster.connect_redis(0),
            cluster,
            link,
            rng: SeededRng::seeded().0,
        }
    }

    async fn join(&mut self) {
        self.write(MEGABYTE).await;
        let link = Some(self.link);
        let carried = self
            .measure("join, 1 MB", |it| it.join(link, &["--learner"]))
            .await;
        assert_sent_once(carried, MEGABYTE);
    }

    async fn restart(&mut self) {
        self.stop_learner();
        let carried = self.measure("restart", start_learner).await;
        assert!(carried < MEGABYTE / 2, "the data was sent again");
    }

    async fn catch_up_by_log(&mut self) {
        self.stop_learner();
        self.write(3 * MEGABYTE).await;
        let carried = self.measure("log, 3 MB", start_learner).await;
        assert_sent_once(carried, 3 * MEGABYTE);
    }

    /// A new leader must first find out where the learner's log ends.
    async fn catch_up_from_new_leader(&mut self) {
        self.stop_learner();
        self.write(3 * MEGABYTE).await;
        change_leader(&self.cluster.setups[..LEARNER]);
        let carried = self
            .measure("log of a new leader, 3 MB", start_learner)
            .await;
        assert_sent_once(carried, 3 * MEGABYTE);
    }

    async fn catch_up_by_snapshot(&mut self) {
        self.stop_learner();
        assert_eq!(
            snapshot(&self.cluster.setups[LEARNER]),
            None,
            "an earlier step did not use the log"
        );
        for number in 0..KEPT_LOG_ENTRIES + 10 {
            self.set("filler", &number.to_be_bytes());
        }
        self.cluster.user.write(&self.cluster.nodes[0]).await;
        // a backup writes a snapshot, after which the node purges its log
        for voter in &self.cluster.setups[..LEARNER] {
            until("the voter writes a backup", || {
                voter.run(&["backup", "backup"]).status == 0
            });
        }
        // a leader postpones purging entries that it is trying to send
        change_leader(&self.cluster.setups[..LEARNER]);
        let carried = self.measure("snapshot", start_learner).await;
        let received =
            snapshot(&self.cluster.setups[LEARNER]).expect("find the learner's snapshot");
        let log = self.cluster.nodes[LEARNER].log();
        assert!(!log.contains("snapshot written"), "{log}");
        let size = fs::metadata(received).expect("read the size").len();
        assert_sent_once(carried, size);
    }

    /// Returns the value, which takes longer on the link than any connection may be silent.
    async fn receive_largest_value(&mut self) -> Vec<u8> {
        let value: Vec<u8> = (0..REDIS_LARGE_VALUE_BYTES_MAX)
            .map(|_| self.rng.below(256) as u8)
            .collect();
        let before = self.cluster.network.carried_bytes();
        self.set("page", &value);
        self.cluster.user.write(&self.cluster.nodes[0]).await;
        self.measure("value, 8 MiB", |_| {}).await;
        let carried = self.cluster.network.carried_bytes() - before;
        assert_sent_once(carried, value.len() as u64);
        value
    }

    fn assert_learner_has(&self, value: &[u8]) {
        let mut learner = self.cluster.connect_redis(LEARNER);
        until("the learner has the value", || {
            let stored = redis::cmd("GET").arg("page").query::<Vec<u8>>(&mut learner);
            stored.is_ok_and(|stored| stored == value)
        });
    }

    async fn recover_from_cut(&mut self) {
        self.cluster.network.cut();
        self.write(MEGABYTE).await;
        tokio::time::sleep(CUT_DURATION).await;
        let served = self.cluster.user.read(&self.cluster.nodes[LEARNER]).await;
        assert_eq!(served, None, "the learner serves stale data");
        let carried = self.measure("cut, 1 MB", |it| it.network.restore()).await;
        assert_sent_once(carried, MEGABYTE);
    }

    fn stop_learner(&mut self) {
        assert_eq!(self.cluster.nodes.remove(LEARNER).stop(), Some(0));
    }

    /// Writes incompressible values, and then the user's counter. Each call uses the same keys.
    async fn write(&mut self, bytes: u64) {
        for key in 0..bytes / VALUE_BYTES {
            let value: Vec<u8> = (0..VALUE_BYTES)
                .map(|_| self.rng.below(256) as u8)
                .collect();
            self.set(&format!("cart:{key}"), &value);
        }
        self.cluster.user.write(&self.cluster.nodes[0]).await;
    }

    fn set(&mut self, key: &str, value: &[u8]) {
        until("the voters accept a write", || {
            redis::cmd("SET")
                .arg(key)
                .arg(value)
                .exec(&mut self.redis)
                .is_ok()
        });
    }

    /// Returns the bytes on the link from `connect` until the learner has served and written.
    async fn measure(&mut self, step: &str, connect: impl FnOnce(&mut LinkedCluster)) -> u64 {
        let cluster = &mut self.cluster;
        let before = cluster.network.carried_bytes();
        let started = Instant::now();
        connect(cluster);
        cluster.user.wait_for(&cluster.nodes[LEARNER]).await;
        let elapsed = started.elapsed();
        cluster.user.write(&cluster.nodes[LEARNER]).await;
        let carried = cluster.network.carried_bytes() - before;
        println!(
            "{} ms, {} Mbit/s: {step}: serves after {elapsed:.1?}, {} kB on the link",
            self.link.round_trip_ms,
            self.link.mbit_per_sec,
            carried / 1_000
        );
        carried
    }
}

fn start_learner(cluster: &mut LinkedCluster) {
    cluster.start(LEARNER, &["serve"]);
}

/// The lower bound shows that the data did not bypass the link.
#[track_caller]
fn assert_sent_once(carried: u64, size: u64) {
    assert!(
        (size..2 * size).contains(&carried),
        "the link carried {carried} bytes to deliver {size}"
    );
}

fn snapshot(setup: &NodeSetup) -> Option<PathBuf> {
    let files = fs::read_dir(setup.data().join("snapshots")).ok()?;
    let mut paths = files.flatten().map(|file| file.path());
    paths.find(|path| path.extension().is_some_and(|it| it == "snapshot"))
}

async fn run_all_steps(cluster: LinkedCluster, link: Link) {
    let mut edge = Edge::new(cluster, link);
    edge.join().await;
    edge.restart().await;
    edge.catch_up_by_log().await;
    edge.catch_up_from_new_leader().await;
    edge.catch_up_by_snapshot().await;
    edge.recover_from_cut().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (.ci/run)"]
async fn sites_without_cluster_ports_are_well() {
    let core = place();
    let mut running = vec![core.start()];
    let mut user = CountingUser::sign_up(&running[0]).await;
    let sites = [(); 2].map(|()| NodeSetup::new().with("SOJOURN_CLUSTER_LISTEN", ""));
    for site in &sites {
        let token = join_token(&core);
        running.push(ready(site.spawn_with(&[
            "serve",
            "--join",
            &token,
            "--learner",
        ])));
    }
    user.visit(&running).await;
    for setup in sites.iter().chain([&core]) {
        until("all is well", || setup.run(&["status"]).status == 0);
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow and needs Python (tests/all)"]
async fn thin_link_carries_the_log_once() {
    let cluster = LinkedCluster::three_voters(None, &[STEADY_LEADER]).await;
    let mut edge = Edge::new(cluster, THIN);
    edge.join().await;
    edge.catch_up_from_new_leader().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow and needs Python (tests/links)"]
async fn thin_link_carries_each_transfer_once() {
    run_all_steps(
        LinkedCluster::three_voters(None, &[STEADY_LEADER]).await,
        THIN,
    )
    .await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow and needs Python (tests/links)"]
async fn thin_link_carries_the_largest_value_once() {
    let cluster = LinkedCluster::three_voters(None, &[STEADY_LEADER]).await;
    let mut edge = Edge::new(cluster, THIN);
    edge.join().await;
    let value = edge.receive_largest_value().await;
    edge.assert_learner_has(&value);
    edge.catch_up_by_snapshot().await;
    edge.assert_learner_has(&value);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow and needs Python (tests/links)"]
async fn overseas_link_carries_each_transfer_once() {
    run_all_steps(
        LinkedCluster::three_voters(None, &[STEADY_LEADER]).await,
        OVERSEAS,
    )
    .await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow and needs Python (tests/links)"]
async fn satellite_link_carries_each_transfer_once() {
    let cluster = LinkedCluster::three_voters(
        None,
        &[STEADY_LEADER, ("SOJOURN_CLUSTER_MAX_STALENESS", "10s")],
    )
    .await;
    run_all_steps(cluster, SATELLITE).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow and needs Python (tests/links)"]
async fn idle_learner_uses_little_traffic() {
    const WINDOW: Duration = Duration::from_secs(30);
    const WINDOWS_MAX: usize = 4;
    // headers and retransmissions double the traffic, and relays count neither
    let counts_packets = std::env::var_os("TEST_LOSS_PERCENT").is_some();
    let bytes_per_sec_max = if counts_packets { 4_000 } else { 2_500 };
    let mut cluster = LinkedCluster::three_voters(None, &[]).await;
    cluster.join(Some(THIN), &["--learner"]);
    cluster.user.visit(&cluster.nodes).await;
    // the first window follows the join, and a slow machine causes elections; then a later window decides
    let is_quiet = (0..WINDOWS_MAX).any(|_| {
        let started = Instant::now();
        let before = cluster.network.carried_bytes();
        std::thread::sleep(WINDOW);
        let rate = (cluster.network.carried_bytes() - before) / started.elapsed().as_secs();
        println!("idle learner: {rate} bytes/s");
        rate <= bytes_per_sec_max
    });
    assert!(
        is_quiet,
        "no window had at most {bytes_per_sec_max} bytes/s"
    );
    cluster.user.visit(&cluster.nodes).await;

    // subscribers are rarely asked for now, so the learner has to announce them
    let mut publisher = cluster.connect_redis(0);
    let mut subscriber = cluster.connect_redis(LEARNER);
    let mut subscriber = subscriber.as_pubsub();
    subscriber.subscribe("news").expect("subscribe");
    eventually("a voter counts the subscriber", async || {
        let receivers = redis::cmd("PUBLISH")
            .arg(&["news", "x"])
            .query::<u64>(&mut publisher);
        receivers.is_ok_and(|count| count == 1)
    })
    .await;
}
