//! Probes: each node resolves and tests every upstream, which gives the proxy its instances and their health.
//!
//! A round begins after each change of the upstreams, and then at an interval. It does not wait for its
//! probes, so a silent upstream or name server delays no other.

use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;

use metrics::describe_gauge;
use sojourn_base::error::Result;
use sojourn_http::upstream::{Connector, Health, Instance, UpstreamGroup, UpstreamGroups};
use sojourn_store::jobs::Worker;
use sojourn_store::replicated_log::BoxFuture;
use tokio::sync::Semaphore;
use tokio::task::{AbortHandle, JoinSet};

use crate::status::labelled_gauge::LabelledGauge;

/// Probes at once. Each may wait for the whole connect timeout.
const PROBES_MAX: usize = 64;
/// Lookups at once. Each blocks a thread while its name server is silent.
const LOOKUPS_MAX: usize = 16;
/// While an app's only instance is up and has no `health`, one in this many rounds probes it.
const QUIET_ROUNDS: u64 = 5;

const UPSTREAM_UP: &str = "sojourn_upstream_up";
const UPSTREAM_HEALTHY: &str = "sojourn_upstream_healthy";

pub struct UpstreamProber {
    groups: Arc<UpstreamGroups>,
    /// That of the groups in the last round.
    revision: u64,
    rounds: u64,
    tasks: JoinSet<()>,
    /// The running lookup of each app and name.
    lookups: HashMap<[String; 2], AbortHandle>,
    /// The running probe of each app and instance.
    probes: HashMap<[String; 2], AbortHandle>,
    permits: Arc<Semaphore>,
    lookup_permits: Arc<Semaphore>,
    app_gauge: LabelledGauge<1>,
    upstream_gauge: LabelledGauge<2>,
}

impl UpstreamProber {
    pub fn new(groups: Arc<UpstreamGroups>) -> Self {
        describe_gauge!(
            UPSTREAM_UP,
            "whether any upstream of the app is up on this node; NaN once the app has none"
        );
        describe_gauge!(
            UPSTREAM_HEALTHY,
            "whether the upstream is up on this node; NaN once it is removed"
        );
        Self {
            groups,
            revision: 0,
            rounds: 0,
            tasks: JoinSet::new(),
            lookups: HashMap::new(),
            probes: HashMap::new(),
            permits: Arc::new(Semaphore::new(PROBES_MAX)),
            lookup_permits: Arc::new(Semaphore::new(LOOKUPS_MAX)),
            app_gauge: LabelledGauge::new(UPSTREAM_UP, ["app"]),
            upstream_gauge: LabelledGauge::new(UPSTREAM_HEALTHY, ["app", "upstream"]),
        }
    }

    fn begin_round(&mut self) {
        let groups = self.groups.snapshot();
        if groups.revision != self.revision {
            self.revision = groups.revision;
            self.rounds = 0;
            self.tasks.abort_all();
            self.lookups.clear();
            self.probes.clear();
        }
        while self.tasks.try_join_next().is_some() {}
        self.lookups.retain(|_, task| !task.is_finished());
        self.probes.retain(|_, task| !task.is_finished());
        let is_full_round = self.rounds.is_multiple_of(QUIET_ROUNDS);
        self.rounds += 1;
        for group in groups.by_app.values() {
            let instances = group.instances();
            let route = &group.settings.route;
            let is_watched = instances.len() > 1 || route.health.is_some();
            let is_due = is_full_round || is_watched || !group.is_any_up();
            // a lookup at a site costs traffic on its link
            if is_due || route.via.is_none() {
                for connector in &group.settings.connectors {
                    self.begin_lookup(group.clone(), connector);
                }
            }
            if is_due {
                for instance in instances.iter() {
                    self.begin_probe(group.clone(), instance.clone());
                }
            }
        }
    }

    fn begin_lookup(&mut self, group: Arc<UpstreamGroup>, connector: &Connector) {
        let key = [group.settings.app.clone(), connector.origin().to_string()];
        if !connector.has_name() || self.lookups.contains_key(&key) {
            return;
        }
        let groups = self.groups.clone();
        let connector = connector.clone();
        let permits = self.lookup_permits.clone();
        let lookup = self.tasks.spawn(async move {
            let _permit = permits.acquire().await;
            groups.follow_name(&group, &connector).await;
        });
        self.lookups.insert(key, lookup);
    }

    fn begin_probe(&mut self, group: Arc<UpstreamGroup>, instance: Arc<Instance>) {
        let key = [instance.app.clone(), instance.describe()];
        if self.probes.contains_key(&key) {
            return;
        }
        let permits = self.permits.clone();
        let probe = self.tasks.spawn(async move {
            let _permit = permits.acquire().await;
            group.probe(&instance).await;
        });
        self.probes.insert(key, probe);
    }

    fn measure(&mut self) {
        let mut by_app = BTreeMap::new();
        let mut by_upstream = BTreeMap::new();
        let groups = self.groups.snapshot();
        let instances = groups
            .by_app
            .values()
            .flat_map(|group| group.instances().to_vec());
        for instance in instances
            .filter(|it| it.health() != Health::Unprobed && !it.health().is_at_other_site())
        {
            let value = f64::from(u8::from(instance.is_up()));
            let labels = [instance.app.clone(), instance.origin.clone()];
            let best = by_upstream.entry(labels).or_insert(value);
            *best = value.max(*best);
            let best = by_app.entry([instance.app.clone()]).or_insert(value);
            *best = value.max(*best);
        }
        self.app_gauge.replace(by_app);
        self.upstream_gauge.replace(by_upstream);
    }
}

impl Worker for UpstreamProber {
    fn run(&mut self) -> BoxFuture<'_, Result<()>> {
        Box::pin(async {
            self.begin_round();
            self.measure();
            Ok(())
        })
    }

    fn is_urgent(&self) -> bool {
        self.groups.revision() != self.revision
    }

    fn finish(&mut self) -> BoxFuture<'_, Result<()>> {
        Box::pin(async {
            while self.tasks.join_next().await.is_some() {}
            self.measure();
            Ok(())
        })
    }
}
