//! Metrics upkeep: the job for the metrics that are cheap to measure.

use std::sync::Arc;

use metrics::describe_gauge;
use sojourn_base::error::Result;
use sojourn_certificates::{CertificateHealth, Certificates};
use sojourn_identity::Identity;
use sojourn_raft::RaftLog;
use sojourn_store::jobs::Worker;
use sojourn_store::replicated_log::BoxFuture;

use super::app_memory::AppMemory;
use super::checks::job_checks::measure_jobs;
use super::labelled_gauge::LabelledGauge;
use super::metrics::measure_readiness;

const ACME_EXPIRES: &str = "sojourn_acme_certificate_expires_timestamp_seconds";
const ACME_LIFETIME: &str = "sojourn_acme_certificate_lifetime_seconds";
const APP_MEMORY: &str = "sojourn_app_memory_bytes";
const APP_CACHE: &str = "sojourn_app_cache_bytes";
const APP_SHARE: &str = "sojourn_app_share_bytes";

pub struct MetricsUpkeep {
    identity: Arc<Identity>,
    certificates: Arc<Certificates>,
    log: Arc<RaftLog>,
    expiries: LabelledGauge<1>,
    lifetimes: LabelledGauge<1>,
    used_bytes: LabelledGauge<1>,
    cached_bytes: LabelledGauge<1>,
    share_bytes: LabelledGauge<1>,
}

impl MetricsUpkeep {
    pub fn new(
        identity: Arc<Identity>,
        certificates: Arc<Certificates>,
        log: Arc<RaftLog>,
    ) -> Self {
        Self {
            identity,
            certificates,
            log,
            expiries: LabelledGauge::new(ACME_EXPIRES, ["host"]),
            lifetimes: LabelledGauge::new(ACME_LIFETIME, ["host"]),
            used_bytes: LabelledGauge::new(APP_MEMORY, ["app"]),
            cached_bytes: LabelledGauge::new(APP_CACHE, ["app"]),
            share_bytes: LabelledGauge::new(APP_SHARE, ["app"]),
        }
    }

    async fn measure_apps(&mut self) {
        describe_gauge!(APP_MEMORY, "memory that the keys of an app use");
        describe_gauge!(
            APP_CACHE,
            "the part of sojourn_app_memory_bytes that can be evicted"
        );
        describe_gauge!(
            APP_SHARE,
            "the app's memory limit, up to which sojourn_app_memory_bytes may grow"
        );
        let apps = AppMemory::collect(self.log.state()).await;
        let by_app = |bytes: fn(&AppMemory) -> u64| {
            let series = |memory: &AppMemory| ([memory.app.clone()], bytes(memory) as f64);
            apps.iter().map(series).collect()
        };
        self.used_bytes.replace(by_app(|app| app.used_bytes));
        self.cached_bytes.replace(by_app(|app| app.cached_bytes));
        self.share_bytes.replace(by_app(|app| app.share_bytes));
    }

    fn measure_certificates(&mut self) -> Result<()> {
        describe_gauge!(
            ACME_EXPIRES,
            "when the ACME certificate of the host expires; NaN once the host is no longer served"
        );
        describe_gauge!(
            ACME_LIFETIME,
            "total lifetime of the ACME certificate of the host; NaN once the host is no longer served"
        );
        let mut certificates = self.certificates.list()?;
        certificates.retain(|it| it.health != CertificateHealth::Unused);
        let lifetimes = certificates.iter().filter_map(|it| {
            let lifetime_ms = it.expires_at? - it.begins_at?;
            Some(([it.host.clone()], lifetime_ms as f64 / 1_000.0))
        });
        self.lifetimes.replace(lifetimes.collect());
        let values = certificates
            .into_iter()
            .filter_map(|it| Some(([it.host], it.expires_at? as f64 / 1_000.0)));
        self.expiries.replace(values.collect());
        Ok(())
    }
}

impl Worker for MetricsUpkeep {
    fn run(&mut self) -> BoxFuture<'_, Result<()>> {
        Box::pin(async {
            sojourn_web::server::metrics::run_upkeep();
            measure_jobs(self.log.jobs());
            self.measure_apps().await;
            measure_readiness(&self.identity).await;
            if self.identity.config.snapshot().web.acme {
                self.measure_certificates()?;
            }
            Ok(())
        })
    }
}
