//! Serving: the certificate for each TLS handshake.
//!
//! Anyone can cause a handshake, so nothing here writes. Each one reads the state, and therefore gets
//! a new certificate as soon as this node has applied it.

use std::sync::Arc;

use sojourn_base::listen::{CertificateSource, ChallengeLookup};
use tokio_rustls::rustls::sign::CertifiedKey;

use super::{Certificates, x509};

impl Certificates {
    /// After a change of `acme.wildcard`, the other certificate serves until the wanted one arrives.
    pub(super) fn find_covering(&self, host: &str) -> Option<Arc<CertifiedKey>> {
        let config = self.config.snapshot();
        self.find_issued(config.acme.certificate_name(host))
            .or_else(|| self.find_issued(host))
            .or_else(|| self.find_issued(&format!("*.{}", host.split_once('.')?.1)))
    }

    fn find_issued(&self, host: &str) -> Option<Arc<CertifiedKey>> {
        self.load(host).ok()?.certificate.clone()
    }
}

impl CertificateSource for Certificates {
    fn find(&self, host: Option<&str>) -> Option<Arc<CertifiedKey>> {
        if let Some(certificate) = host.and_then(|host| self.find_covering(host)) {
            return Some(certificate);
        }
        let config = self.config.snapshot();
        if host.is_some_and(|host| config.certificate_hosts().contains(&host)) {
            return None;
        }
        self.find_covering(config.public_url.host())
    }

    fn find_challenge<'a>(&'a self, host: &'a str) -> ChallengeLookup<'a> {
        Box::pin(async move {
            // the CA connects right after the leader has stored the challenge, and one refusal fails
            // the order
            self.log.refresh().await.ok()?;
            let digest = self.load(host).ok()?.record.pending_order()?.challenge?;
            x509::challenge_certificate(host, &digest).ok()
        })
    }
}
