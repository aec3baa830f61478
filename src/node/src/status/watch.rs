//! Watch: keeps the others informed about this node, and looks for problems before an operator asks.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use metrics::{describe_gauge, gauge};
use parking_lot::Mutex;
use sojourn_base::config::Config;
use sojourn_base::error::Result;
use sojourn_control::protocol::ClusterFinding;
use sojourn_raft::{LogWorker, RaftLog};
use sojourn_store::jobs::Job;
use sojourn_store::replicated_log::ReplicatedLog as _;
use tokio::sync::watch::{Receiver, Sender, channel};

use super::ClusterFacts;
use super::checks::job_checks::JobsNote;
use super::checks::link_checks::LinksNote;
use super::checks::resource_checks::RESOURCE_CHECKS;
use super::checks::upstream_checks::{UPSTREAM_UNREACHABLE, list_outages};
use super::checks::{self, job_checks};
use super::notes::StatusNote;
use super::observation::Observations;
use super::self_report::SelfReport;
use super::settings::{DifferenceAlarm, DifferenceChange, DifferingSetting};
use crate::backups::duty::DutyRoster;
use crate::migrate;
use crate::resources::ResourceMonitor;

const SETTING_DIFFERS: &str = "sojourn_setting_differs";

/// Adds this node's report to its status, and starts the job that watches the cluster. The job
/// ends with the log. Returns what it has found last.
pub fn start(
    log: &Arc<RaftLog>,
    config: &Config,
    monitor: ResourceMonitor,
) -> Receiver<Observations> {
    let name = config.cluster.name.clone();
    let is_name_explicit = config.cluster.is_name_explicit;
    let own_name = name.clone();
    let read_resources = {
        let log = Arc::downgrade(log);
        move || {
            let log = log.upgrade()?;
            Some(monitor.read(&log.state().generation().entries))
        }
    };
    let resources = Arc::new(Mutex::new(read_resources().unwrap_or_default()));
    let own_resources = resources.clone();
    let settings = config.digest_backup_settings();
    let weak_log = Arc::downgrade(log);
    StatusNote::publish(log, move || {
        let report = weak_log
            .upgrade()
            .map(|log| SelfReport::new(&log, &own_name, &settings, own_resources.lock().clone()));
        report.map(StatusNote::SelfReport).into_iter().collect()
    });
    let weak_log = Arc::downgrade(log);
    StatusNote::publish(log, move || {
        let Some(log) = weak_log.upgrade() else {
            return Vec::new();
        };
        let mut notes = vec![StatusNote::Links(LinksNote::of(&log))];
        notes.extend(JobsNote::of(log.jobs()).map(StatusNote::Jobs));
        notes
    });
    let (observations, receiver) = channel(Observations::default());
    let latest = receiver.clone();
    StatusNote::publish(log, move || {
        let note = latest.borrow().silence_note();
        note.map(StatusNote::Silence).into_iter().collect()
    });
    let update_resources = Arc::new(move || {
        if let Some(current) = read_resources() {
            *resources.lock() = current;
        }
    });
    log.start_job(Job::Status, move || ClusterWatch {
        name: name.clone(),
        is_name_explicit,
        update_resources: update_resources.clone(),
        differences: DifferenceReports::default(),
        resource_log: ResourceLog::default(),
        duty_roster: DutyRoster::default(),
        observations: observations.clone(),
    });
    receiver
}

struct ClusterWatch {
    name: String,
    is_name_explicit: bool,
    update_resources: Arc<dyn Fn() + Send + Sync>,
    differences: DifferenceReports,
    resource_log: ResourceLog,
    duty_roster: DutyRoster,
    observations: Sender<Observations>,
}

impl LogWorker for ClusterWatch {
    async fn run(&mut self, log: &Arc<RaftLog>) -> Result<()> {
        (self.update_resources)();
        if !migrate::may_serve(log) {
            // otherwise the alerts would find this job stalled after a long wait
            let uptime = log.uptime();
            self.observations
                .send_modify(|last| last.cluster.at = uptime);
            return Ok(());
        }
        // so that a failure of the job `metrics` shows, too
        job_checks::measure_jobs(log.jobs());
        let facts = ClusterFacts::collect(log, log.recent_member_statuses()).await;
        let findings = checks::find_problems(&facts);
        let problems = checks::to_reports(&findings);
        super::metrics::update(&facts, &problems);
        let observations = Observations::new(&facts, &findings, log.is_leader(), log.uptime());
        self.observations.send_replace(observations);
        if log.is_leader() {
            self.resource_log.update(&facts, &problems);
        }
        self.duty_roster.check(log, &facts.nodes).await;
        // a single node needs no name
        if log.is_single_node() {
            self.differences.update(log.uptime(), None);
            return Ok(());
        }
        let name = &self.name;
        match log.publish_name(name, self.is_name_explicit).await {
            Ok(true) => tracing::info!(name, "the cluster knows the name of this node"),
            Ok(false) => {}
            Err(e) => {
                tracing::debug!(error = %e, "the name of this node is not stored in the cluster yet")
            }
        }
        self.differences.update(log.uptime(), Some(&facts));
        Ok(())
    }
}

/// Logs problems that nothing else logs. Only the leader does so, because all nodes see them.
#[derive(Default)]
struct ResourceLog {
    /// The problems that were logged: one of each kind, and one for each upstream.
    logged: BTreeMap<String, ClusterFinding>,
}

impl ResourceLog {
    fn update(&mut self, facts: &ClusterFacts, problems: &[ClusterFinding]) {
        let mut current = list_outages(facts);
        let kinds = RESOURCE_CHECKS.into_iter().map(|(kind, _)| kind);
        for kind in kinds.filter(|kind| *kind != UPSTREAM_UNREACHABLE) {
            let first = problems.iter().find(|problem| problem.kind == kind);
            current.extend(first.map(|problem| (kind.to_owned(), problem.clone())));
        }
        let over = self
            .logged
            .extract_if(.., |key, _| !current.contains_key(key));
        for (_, ClusterFinding { kind, message, .. }) in over {
            tracing::info!(kind, "this problem is over: {message}");
        }
        for (key, problem) in current {
            let ClusterFinding {
                kind,
                message,
                hint,
                ..
            } = &problem;
            if self.logged.get(&key).is_none_or(|it| it.kind != *kind) {
                tracing::warn!(kind, "{message}; hint: {hint}");
                self.logged.insert(key, problem);
            }
        }
    }
}

/// What the metrics and the log have said about settings that differ.
#[derive(Default)]
struct DifferenceReports {
    /// The settings and nodes whose gauge is 1.
    in_metrics: BTreeSet<(String, String)>,
    alarm: DifferenceAlarm,
}

impl DifferenceReports {
    /// Reports what has changed. `facts` is `None` on a single node: nothing can differ from it,
    /// also if the others were removed while something did.
    fn update(&mut self, uptime: Duration, facts: Option<&ClusterFacts>) {
        self.update_metrics(facts);
        let differing = facts
            .map(|facts| facts.differing_settings.as_slice())
            .unwrap_or_default();
        match self.alarm.observe(uptime, differing) {
            Some(DifferenceChange::Differ) => tracing::warn!(
                settings = facts.map(ClusterFacts::describe_differing_settings),
                "settings that must be equal on all nodes differ; hint: compare `sojourn config print` on these nodes, \
                 correct the settings, and restart the nodes one by one"
            ),
            Some(DifferenceChange::EqualAgain) => {
                tracing::info!("the settings of all nodes are equal again")
            }
            None => {}
        }
    }

    /// Sets the gauge of each setting and node that differ to 1, and of those that did before to 0.
    fn update_metrics(&mut self, facts: Option<&ClusterFacts>) {
        describe_gauge!(
            SETTING_DIFFERS,
            "1 for each node and setting whose value differs although it must be the same on all nodes"
        );
        let mut current = BTreeSet::new();
        if let Some(facts) = facts {
            for DifferingSetting { setting, nodes } in &facts.differing_settings {
                current.extend(
                    nodes
                        .iter()
                        .map(|node| (setting.clone(), facts.call(*node))),
                );
            }
        }
        for (setting, node) in self.in_metrics.union(&current) {
            let value = f64::from(u8::from(current.contains(&(setting.clone(), node.clone()))));
            gauge!(SETTING_DIFFERS, "setting" => setting.clone(), "node" => node.clone())
                .set(value);
        }
        self.in_metrics = current;
    }
}

#[cfg(test)]
mod tests {
    use metrics_exporter_prometheus::PrometheusBuilder;

    use super::*;

    #[test]
    fn nothing_differs_after_other_nodes_were_removed() {
        let recorder = PrometheusBuilder::new().build_recorder();
        let handle = recorder.handle();
        let facts = ClusterFacts {
            nodes: Vec::new(),
            has_leader: true,
            differing_settings: vec![DifferingSetting {
                setting: "access".to_owned(),
                nodes: vec![7],
            }],
            ..checks::tests::facts()
        };
        let mut differences = DifferenceReports::default();
        for (facts, value) in [(Some(&facts), 1), (None, 0)] {
            metrics::with_local_recorder(&recorder, || differences.update(Duration::ZERO, facts));
            let line =
                format!("sojourn_setting_differs{{setting=\"access\",node=\"node 7\"}} {value}\n");
            assert!(handle.render().contains(&line), "{}", handle.render());
        }
    }
}
