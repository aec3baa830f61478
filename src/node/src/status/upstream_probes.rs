//! Upstream probes: each node tries to connect to the upstream of every app, and tells the others.
//!
//! A probe sends no request. It runs after each change of the upstreams, and then at an interval, so
//! that a command which asks the cluster never waits for more than one round.

use std::collections::BTreeMap;
use std::sync::Arc;

use futures_util::{StreamExt as _, stream};
use metrics::describe_gauge;
use parking_lot::Mutex;
use ring::digest;
use serde::{Deserialize, Serialize};
use sojourn_base::config::{Config, Origin};
use sojourn_base::error::Result;
use sojourn_base::hex;
use sojourn_http::upstream::{UpstreamError, check_upstream};
use sojourn_identity::LiveConfig;
use sojourn_store::jobs::Worker;
use sojourn_store::replicated_log::BoxFuture;
use tokio::sync::watch;

use super::labelled_gauge::LabelledGauge;

/// Probes at once. Each may wait for the whole connect timeout.
const PROBES_MAX: usize = 64;
/// Failures that a node reports. Every answer about its status carries them.
const REPORTED_MAX: usize = 100;

const UPSTREAM_UP: &str = "sojourn_upstream_up";

/// The apps behind the built-in proxy, with their upstreams.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Upstreams(Vec<(String, Origin)>);

/// What a node reports about its last round of probes.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct UpstreamsNote {
    /// The [`Upstreams::digest`] of that round.
    pub probed_upstreams: String,
    pub failures: Vec<UpstreamFailure>,
}

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct UpstreamFailure {
    pub app: String,
    pub upstream: String,
    pub cause: FailureCause,
}

/// Each text has the details.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum FailureCause {
    /// The node has no `proxy.networks`.
    ProxyOff,
    OutsideNetworks(String),
    /// No setting allows the address.
    NeverAllowed(String),
    Unreachable(String),
}

impl Upstreams {
    pub fn of(config: &Config) -> Self {
        let apps = config.proxied_apps();
        let apps = apps.map(|(app, route)| (app.name.clone(), route.upstream.clone()));
        Self(apps.collect())
    }

    /// Equal on all nodes that have the same upstreams.
    pub fn digest(&self) -> String {
        let mut hash = digest::Context::new(&digest::SHA256);
        for (app, upstream) in &self.0 {
            hash.update(format!("{app} {upstream}\n").as_bytes());
        }
        hex::encode(&hash.finish().as_ref()[..8])
    }
}

/// Keeps the note and the metrics up to date.
pub struct UpstreamProber {
    config: Arc<LiveConfig>,
    upstreams: watch::Receiver<Upstreams>,
    note: Arc<Mutex<UpstreamsNote>>,
    gauge: LabelledGauge,
}

impl UpstreamProber {
    pub fn new(
        config: Arc<LiveConfig>,
        upstreams: watch::Receiver<Upstreams>,
        note: Arc<Mutex<UpstreamsNote>>,
    ) -> Self {
        describe_gauge!(
            UPSTREAM_UP,
            "whether this node can connect to the upstream of the app; NaN once the app has none"
        );
        Self {
            config,
            upstreams,
            note,
            gauge: LabelledGauge::new(UPSTREAM_UP, "app"),
        }
    }

    /// One round, which starts over if the upstreams change meanwhile.
    async fn probe_current(&mut self) -> (Upstreams, Vec<UpstreamFailure>) {
        loop {
            let current = self.upstreams.borrow_and_update().clone();
            tokio::select! {
                failures = probe_all(&current, self.config.snapshot()) => return (current, failures),
                Ok(()) = self.upstreams.changed() => {}
            }
        }
    }
}

impl Worker for UpstreamProber {
    fn run(&mut self) -> BoxFuture<'_, Result<()>> {
        Box::pin(async {
            let (probed, mut failures) = self.probe_current().await;
            self.gauge.replace(measure(&probed, &failures));
            failures.truncate(REPORTED_MAX);
            *self.note.lock() = UpstreamsNote {
                probed_upstreams: probed.digest(),
                failures,
            };
            Ok(())
        })
    }

    fn is_urgent(&self) -> bool {
        self.upstreams.has_changed().unwrap_or(false)
    }
}

async fn probe(config: Arc<Config>, upstream: Origin) -> Result<(), FailureCause> {
    let result = check_upstream(&config, &upstream).await;
    result.map_err(|error| match error {
        UpstreamError::ProxyOff => FailureCause::ProxyOff,
        UpstreamError::OutsideNetworks(_) => FailureCause::OutsideNetworks(error.to_string()),
        UpstreamError::ReservedAddress(_) | UpstreamError::OwnPort(_) => {
            FailureCause::NeverAllowed(error.to_string())
        }
        UpstreamError::Unreachable(why) => FailureCause::Unreachable(why),
    })
}

/// The failures, sorted by app.
async fn probe_all(upstreams: &Upstreams, config: Arc<Config>) -> Vec<UpstreamFailure> {
    let mut probes = Vec::new();
    for (app, upstream) in upstreams.0.clone() {
        let result = probe(config.clone(), upstream.clone());
        probes.push(async move {
            Some(UpstreamFailure {
                cause: result.await.err()?,
                app,
                upstream: upstream.to_string(),
            })
        });
    }
    let results: Vec<_> = stream::iter(probes).buffered(PROBES_MAX).collect().await;
    results.into_iter().flatten().collect()
}

fn measure(upstreams: &Upstreams, failures: &[UpstreamFailure]) -> BTreeMap<String, f64> {
    let values = upstreams.0.iter().map(|(app, _)| {
        let is_up = failures.iter().all(|failure| failure.app != *app);
        (app.clone(), f64::from(u8::from(is_up)))
    });
    values.collect()
}
