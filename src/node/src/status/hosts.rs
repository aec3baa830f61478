//! Hosts: starts the reports of this node about upstreams and certificates.
//!
//! Unlike the rest of the status, they need the cluster's settings, so they begin when `identity` is open.

use std::sync::Arc;

use sojourn_base::listen::PortCertificate;
use sojourn_certificates::Certificates;
use sojourn_http::upstream::UpstreamGroups;
use sojourn_identity::Identity;
use sojourn_raft::RaftLog;

use super::checks::certificate_checks::CertificatesNote;
use super::checks::https_checks::CoverageNote;
use super::notes::StatusNote;
use super::upstream_note::UpstreamsNote;
use crate::upstreams::probes::UpstreamProber;

/// Adds the note about the certificate in `web.tls_cert` to the status of this node.
pub fn watch_coverage(identity: &Identity, log: &Arc<RaftLog>, certificate: Arc<PortCertificate>) {
    let config = Arc::downgrade(&identity.config);
    let weak_log = Arc::downgrade(log);
    StatusNote::publish(log, move || {
        let Some((config, log)) = config.upgrade().zip(weak_log.upgrade()) else {
            return Vec::new();
        };
        let note = CoverageNote::new(&config.snapshot(), &certificate, log.is_voter());
        vec![StatusNote::Coverage(note)]
    });
}

/// Adds the notes to the status of this node. Returns what makes the workers that probe the upstreams.
pub fn watch_hosts(
    identity: &Identity,
    certificates: &Arc<Certificates>,
    log: &RaftLog,
    upstreams: Arc<UpstreamGroups>,
) -> impl Fn() -> UpstreamProber + use<> {
    let published = upstreams.clone();
    StatusNote::publish(log, move || {
        vec![StatusNote::Upstreams(UpstreamsNote::of(
            &published.snapshot(),
        ))]
    });
    let uses_acme = identity.config.snapshot().web.acme;
    let service = Arc::downgrade(certificates);
    StatusNote::publish(log, move || {
        let note = service
            .upgrade()
            .and_then(|it| CertificatesNote::read(&it, uses_acme));
        note.map(StatusNote::Certificates).into_iter().collect()
    });
    move || UpstreamProber::new(upstreams.clone())
}
