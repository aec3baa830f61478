//! Hosts: starts the reports of this node about upstreams and ACME certificates.
//!
//! Unlike the rest of the status, they need the cluster's settings, so they begin when `identity` is open.

use std::sync::Arc;

use parking_lot::Mutex;
use sojourn_identity::Identity;
use sojourn_store::raft::RaftLog;
use tokio::sync::watch;

use super::certificate_checks::CertificatesNote;
use super::notes::StatusNote;
use super::upstream_probes::{UpstreamProber, Upstreams, UpstreamsNote};

/// Adds the notes to the status of this node. Returns what makes the workers that probe the upstreams.
pub fn watch_hosts(identity: &Identity, log: &RaftLog) -> impl Fn() -> UpstreamProber + use<> {
    let note = Arc::<Mutex<UpstreamsNote>>::default();
    let published = note.clone();
    StatusNote::publish(log, move || {
        vec![StatusNote::Upstreams(published.lock().clone())]
    });
    if identity.config.snapshot().web.acme {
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
    let config = identity.config.clone();
    move || UpstreamProber::new(config.clone(), upstreams.clone(), note.clone())
}
