//! Metrics upkeep: the job for the metrics that need no answer from another node.

use std::sync::Arc;

use metrics::describe_gauge;
use sojourn_base::error::Result;
use sojourn_identity::{CertificateHealth, Identity};
use sojourn_store::jobs::Worker;
use sojourn_store::raft::RaftLog;
use sojourn_store::replicated_log::BoxFuture;

use super::job_checks::measure_jobs;
use super::labelled_gauge::LabelledGauge;

const ACME_EXPIRES: &str = "sojourn_acme_certificate_expires_timestamp_seconds";

pub struct MetricsUpkeep {
    identity: Arc<Identity>,
    log: Arc<RaftLog>,
    expiries: LabelledGauge<1>,
}

impl MetricsUpkeep {
    pub fn new(identity: Arc<Identity>, log: Arc<RaftLog>) -> Self {
        Self {
            identity,
            log,
            expiries: LabelledGauge::new(ACME_EXPIRES, ["host"]),
        }
    }

    fn measure_certificates(&mut self) -> Result<()> {
        describe_gauge!(
            ACME_EXPIRES,
            "when the ACME certificate of the host expires; NaN once the host is no longer served"
        );
        let mut certificates = self.identity.certificates.list()?;
        certificates.retain(|it| it.health != CertificateHealth::Unused);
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
            if self.identity.config.snapshot().web.acme {
                self.measure_certificates()?;
            }
            Ok(())
        })
    }
}
