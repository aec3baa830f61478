//! Leases: what clients notice when the holder of a read lease hangs, and when its clocks stand still meanwhile.

use std::sync::Arc;
use std::time::{Duration, Instant};

use sojourn_base::clock::tick_timer::TickTimer;
use tokio::time::sleep;

use super::cluster::{ClusterPlan, FaultyCluster};
use super::leased_reads::LeasedReads;
use super::network::both_directions;
use super::paused_clocks::PausedClocks;
use crate::fixtures::redis::wire::RespClient;
use crate::harness::eventually;
use crate::harness::program::has_fresh_leases;

const APP: &str = "shop";
const GET: &str = "GET shop:count";
const INCR: &str = "INCR shop:count";

const LEASE_TIME: Duration = Duration::from_millis(50);
/// A write that takes this long has waited for the leader's record of a lease, which lasts 350 ms.
const WAIT_MIN: Duration = Duration::from_millis(200);
/// That record, and time for the write itself on a busy machine.
const WAIT_MAX: Duration = Duration::from_millis(550);
/// By then a follower that may have a lease has one: the leader measures its round trip every second.
const WARM_UP: Duration = Duration::from_secs(2);
/// How long the clocks stand still.
const PAUSE: Duration = Duration::from_secs(2);
/// How long the node stays cut off afterwards, so that only its clocks can end its lease.
const CUT_AFTER_PAUSE: Duration = Duration::from_millis(300);

/// An app that counts at the leader, and reads the count at a follower.
struct Shop {
    cluster: Arc<FaultyCluster>,
    follower: usize,
    writer: RespClient,
    reader: RespClient,
    count: u64,
}

impl Shop {
    async fn start(plan: ClusterPlan) -> Self {
        let cluster = FaultyCluster::start(plan).await;
        let password = cluster.add_app(APP).await;
        let leader = cluster.leader().await.expect("find the leader");
        let follower = (leader + 1) % plan.voters;
        let writer = cluster.connect_app(leader, APP, &password).await;
        let reader = cluster.connect_app(follower, APP, &password).await;
        let mut shop = Self {
            cluster,
            follower,
            writer: writer.expect("connect to the leader"),
            reader: reader.expect("connect to the follower"),
            count: 0,
        };
        shop.write().await;
        shop
    }

    /// Raises the count. Returns how long that took.
    async fn write(&mut self) -> Duration {
        let timer = TickTimer::start();
        self.count += 1;
        assert_eq!(self.writer.run_line(INCR).await, format!(":{}", self.count));
        timer.elapsed()
    }

    /// Reads often enough that the follower asks for a lease, if it may.
    async fn read_repeatedly(&mut self) {
        for _ in 0..20 {
            assert_eq!(self.reader.run_line(GET).await, format!("${}", self.count));
        }
    }

    /// Reads until the follower reports new reads under its lease.
    async fn wait_for_lease(&mut self) {
        let metrics = LeasedReads::default();
        let before = metrics.ask(&self.cluster, self.follower).await.unwrap_or(0);
        eventually("a read is leased", async || {
            let count = metrics.ask(&self.cluster, self.follower).await;
            self.read_repeatedly().await;
            count.is_some_and(|count| count > before)
        })
        .await;
    }

    /// Stops the follower, and returns how long two writes take. Asserts that it then reads their result.
    async fn write_while_follower_hangs(&mut self) -> [Duration; 2] {
        self.cluster.freeze(self.follower).await;
        let times = [self.write().await, self.write().await];
        // it finds this read and the writes at the same time
        self.reader
            .send_bytes(format!("{GET}\r\n").as_bytes())
            .await;
        self.cluster.resume(self.follower);
        assert_eq!(self.reader.read_reply().await, format!("${}", self.count));
        times
    }

    /// Stops the follower and its clocks during a write. Returns how long after the pause each read was sent that
    /// missed the write.
    async fn find_old_reads_after_pause(&mut self) -> Vec<Duration> {
        let old = format!("${}", self.count);
        self.cluster.freeze(self.follower).await;
        let paused_at = Instant::now();
        for (from, to) in both_directions(self.follower) {
            self.cluster.network.block(from, to);
        }
        self.write().await;
        let new = format!("${}", self.count);
        sleep(PAUSE.saturating_sub(paused_at.elapsed())).await;
        PausedClocks::of(&self.cluster.data(self.follower)).hide(paused_at.elapsed());
        self.cluster.resume(self.follower);
        let resumed_at = Instant::now();

        let network = self.cluster.network.clone();
        let reconnect = async {
            sleep(CUT_AFTER_PAUSE).await;
            network.unblock_all();
        };
        let mut old_reads = Vec::new();
        let read = eventually("the follower returns the write", async || {
            let sent_after = resumed_at.elapsed();
            let reply = self.reader.run_line(GET).await;
            if reply == old {
                old_reads.push(sent_after);
            }
            reply == new
        });
        tokio::join!(reconnect, read);
        println!("old reads were sent {old_reads:?} after the pause");

        // no write is lost, also if it comes through this node
        self.count += 1;
        assert_eq!(self.reader.run_line(INCR).await, format!(":{}", self.count));
        assert_eq!(self.writer.run_line(GET).await, format!("${}", self.count));
        old_reads
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (.ci/run)"]
async fn hanging_holder_delays_writes_once() {
    let plan = ClusterPlan {
        is_leased: true,
        ..ClusterPlan::USUAL
    };
    let mut shop = Shop::start(plan).await;
    let mut times = [Duration::ZERO; 2];
    // on a busy machine, the lease may have lapsed
    eventually("a write waits for the holder", async || {
        shop.wait_for_lease().await;
        times = shop.write_while_follower_hangs().await;
        times[0] >= WAIT_MIN
    })
    .await;
    println!("the writes took {times:?}");
    assert!(times[0] < WAIT_MAX && times[1] < WAIT_MIN, "{times:?}");

    // it gets no new lease for now
    shop.read_repeatedly().await;
    let times = shop.write_while_follower_hangs().await;
    assert!(times.iter().all(|time| *time < WAIT_MIN), "{times:?}");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (tests/all)"]
async fn paused_clocks_cause_no_old_fresh_read() {
    let plan = ClusterPlan {
        can_pause_clocks: true,
        ..ClusterPlan::USUAL
    };
    let mut shop = Shop::start(plan).await;
    let begun = Instant::now();
    while begun.elapsed() < WARM_UP {
        shop.read_repeatedly().await;
    }
    let old_reads = shop.find_old_reads_after_pause().await;
    // no real machine without a hypervisor pauses like this
    let limit = if has_fresh_leases() {
        LEASE_TIME
    } else {
        Duration::ZERO
    };
    assert!(old_reads.iter().all(|sent| *sent < limit), "{old_reads:?}");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (tests/all)"]
async fn old_leased_reads_end_soon_after_paused_clocks() {
    let plan = ClusterPlan {
        is_leased: true,
        can_pause_clocks: true,
        ..ClusterPlan::USUAL
    };
    let mut shop = Shop::start(plan).await;
    shop.wait_for_lease().await;
    let old_reads = shop.find_old_reads_after_pause().await;
    assert!(
        old_reads.iter().all(|sent| *sent < LEASE_TIME),
        "{old_reads:?}"
    );
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (.ci/run)"]
async fn all_nodes_read_what_a_follower_has_committed_early() {
    const EARLY_COMMITS_MIN: u64 = 20;
    let plan = ClusterPlan {
        is_leased: true,
        round_trip: Duration::from_millis(2),
        ..ClusterPlan::USUAL
    };
    let cluster = FaultyCluster::start(plan).await;
    let password = cluster.add_app(APP).await;
    let follower = (cluster.leader().await.expect("find the leader") + 1) % plan.voters;
    let mut clients = Vec::new();
    for slot in 0..plan.voters {
        let client = cluster.connect_app(slot, APP, &password).await;
        clients.push(client.expect("connect to the node"));
    }
    let metrics = LeasedReads::default();
    let mut count = 0;
    eventually("the follower commits early", async || {
        for reader in (0..plan.voters).cycle().take(12) {
            count += 1;
            assert_eq!(clients[follower].run_line(INCR).await, format!(":{count}"));
            assert_eq!(clients[reader].run_line(GET).await, format!("${count}"));
            // this has no key to lock
            let set = format!("SET shop:{count} x");
            assert_eq!(clients[follower].run_line(&set).await, "+OK");
            let replies = clients[reader].pipeline(&["MULTI", "DBSIZE", "EXEC"]).await;
            assert_eq!(replies[2], format!("[:{}]", count + 1));
        }
        metrics.ask_early_commits(&cluster, follower).await >= Some(EARLY_COMMITS_MIN)
    })
    .await;
}
