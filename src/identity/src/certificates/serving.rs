//! Serving: the certificate for each TLS handshake.
//!
//! Anyone can cause a handshake, so nothing here writes. Each one reads the state, and therefore gets
//! a new certificate as soon as this node has applied it.

use std::sync::Arc;

use sojourn_base::listen::{CertificateSource, ChallengeLookup};
use tokio_rustls::rustls::sign::CertifiedKey;

use super::{Certificates, x509};

impl Certificates {
    fn find_issued(&self, host: &str) -> Option<Arc<CertifiedKey>> {
        self.load(host).ok()?.certificate.clone()
    }
}

impl CertificateSource for Certificates {
    fn find(&self, host: Option<&str>) -> Option<Arc<CertifiedKey>> {
        if let Some(certificate) = host.and_then(|host| self.find_issued(host)) {
            return Some(certificate);
        }
        let config = self.config.load();
        if host.is_some_and(|host| config.certificate_hosts().contains(&host)) {
            return None;
        }
        self.find_issued(config.public_url.host())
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
