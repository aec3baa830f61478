//! Hosts: starts the reports of this node about upstreams and ACME certificates.
//!
//! Unlike the rest of the status, they need the cluster's settings, so they begin when `identity` is open.

use std::sync::Arc;
use std::time::Duration;

use metrics::describe_gauge;
use parking_lot::Mutex;
use sojourn_base::config::{Config, Origin};
use sojourn_http::upstream::{UpstreamError, check_upstream};
use sojourn_identity::{CertificateHealth, Identity};
use sojourn_store::raft::RaftLog;
use tokio::sync::watch;
use tokio::time::sleep;

use super::certificate_checks::CertificatesNote;
use super::metrics::LabelledGauge;
use super::notes::StatusNote;
use super::upstream_probes::{self, FailureCause, Upstreams, UpstreamsNote};

const MEASURE_INTERVAL: Duration = Duration::from_secs(5);

const ACME_EXPIRES: &str = "sojourn_acme_certificate_expires_timestamp_seconds";

/// Adds the notes to the status of this node. Returns the task that keeps them and the metrics current.
pub fn watch_hosts(identity: Arc<Identity>, log: &RaftLog) -> impl Future<Output = ()> + use<> {
    let note = Arc::<Mutex<UpstreamsNote>>::default();
    let published = note.clone();
    StatusNote::publish(log, move || {
        vec![StatusNote::Upstreams(published.lock().clone())]
    });
    let has_acme = identity.config.snapshot().web.acme;
    if has_acme {
        let service = Arc::downgrade(&identity.certificates);
        StatusNote::publish(log, move || {
            let certificates = service.upgrade().and_then(|service| service.list().ok());
            let note = certificates.map(CertificatesNote::new);
            note.map(StatusNote::Certificates).into_iter().collect()
        });
    }
    let (sender, upstreams) = watch::channel(Upstreams::default());
    identity.settings.on_settings(move |config| {
        let current = Upstreams::of(config);
        if *sender.borrow() != current {
            sender.send_replace(current);
        }
    });
    async move {
        let probe = |upstream| probe(identity.config.snapshot(), upstream);
        let probes = upstream_probes::run(upstreams, probe, note);
        if has_acme {
            tokio::join!(probes, measure_certificates(&identity));
        } else {
            probes.await;
        }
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

async fn measure_certificates(identity: &Identity) {
    describe_gauge!(
        ACME_EXPIRES,
        "when the ACME certificate of the host expires; NaN once the host is no longer served"
    );
    let mut expiries = LabelledGauge::new(ACME_EXPIRES, "host");
    loop {
        if let Ok(mut certificates) = identity.certificates.list() {
            certificates.retain(|it| it.health != CertificateHealth::Unused);
            let values = certificates
                .into_iter()
                .filter_map(|it| Some((it.host, it.expires_at? as f64 / 1_000.0)));
            expiries.replace(values.collect());
        }
        sleep(MEASURE_INTERVAL).await;
    }
}
