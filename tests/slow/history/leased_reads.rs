//! Leased reads: counts the reads that nodes have answered under a read lease, by their metrics.
//!
//! A node updates the metric once a second, and starts again from zero after a kill. So the total is a lower bound.

use std::time::{Duration, Instant};

use tokio::time::sleep;

use super::cluster::FaultyCluster;
use super::network::SLOTS;

const METRIC: &str = "sojourn_leased_reads_total";
const EARLY_COMMITS: &str = "sojourn_early_commits_total";
const REQUEST_TIMEOUT: Duration = Duration::from_secs(2);
/// Longer than a node gets no lease after a write had to wait for it.
const HOLDERS_TIMEOUT: Duration = Duration::from_secs(12);
const POLL_INTERVAL: Duration = Duration::from_millis(250);

/// The leased reads of a run. Without `ClusterPlan::is_leased`, no node is asked.
#[derive(Default)]
pub struct LeasedReads {
    http: reqwest::Client,
    /// By slot: what its node has reported last.
    last_counts: [u64; SLOTS],
    total: u64,
}

impl LeasedReads {
    /// Adds what the nodes have counted since the last call.
    pub async fn update(&mut self, cluster: &FaultyCluster) {
        for slot in cluster.unpaused() {
            if let Some(count) = self.ask(cluster, slot).await {
                let last = std::mem::replace(&mut self.last_counts[slot], count);
                self.total += count.checked_sub(last).unwrap_or(count);
            }
        }
    }

    /// What the node of this slot has counted since its start; `None` if it does not answer.
    pub async fn ask(&self, cluster: &FaultyCluster, slot: usize) -> Option<u64> {
        parse_leased_reads(&self.fetch_metrics(cluster, slot).await?)
    }

    /// The same for the entries that it has committed without the leader.
    pub async fn ask_early_commits(&self, cluster: &FaultyCluster, slot: usize) -> Option<u64> {
        parse_counter(&self.fetch_metrics(cluster, slot).await?, EARLY_COMMITS)
    }

    async fn fetch_metrics(&self, cluster: &FaultyCluster, slot: usize) -> Option<String> {
        let request = self.http.get(cluster.metrics_url(slot)?);
        let response = request.timeout(REQUEST_TIMEOUT).send().await.ok()?;
        response.text().await.ok()
    }

    /// Waits until every node has answered reads under a lease again. Returns whether that happened in time.
    pub async fn wait_for_holders(&mut self, cluster: &FaultyCluster) -> bool {
        let begun = Instant::now();
        self.update(cluster).await;
        let before = self.last_counts;
        while begun.elapsed() < HOLDERS_TIMEOUT {
            sleep(POLL_INTERVAL).await;
            self.update(cluster).await;
            let mut slots = cluster.unpaused().into_iter();
            if slots.all(|slot| self.last_counts[slot] > before[slot]) {
                return true;
            }
        }
        false
    }

    /// Prints the total. Panics if the cluster should use leases, and has not.
    pub fn report(&self, cluster: &FaultyCluster) {
        if cluster.plan.is_leased {
            println!("at least {} batches of reads were leased", self.total);
            assert!(
                self.total > 0,
                "no read was leased; logs: {}",
                cluster.keep_logs()
            );
        }
    }
}

/// The number of leased reads in the metrics of a node.
pub fn parse_leased_reads(metrics: &str) -> Option<u64> {
    parse_counter(metrics, METRIC)
}

fn parse_counter(metrics: &str, name: &str) -> Option<u64> {
    let count = metrics.lines().find_map(|line| line.strip_prefix(name))?;
    count.trim().parse().ok()
}
