//! Coverage: the hosts that a node serves, but that the certificate in `web.tls_cert` does not name.

use std::collections::BTreeSet;

use tokio_rustls::rustls::client::verify_server_name;
use tokio_rustls::rustls::pki_types::{CertificateDer, ServerName};
use tokio_rustls::rustls::server::ParsedCertificate;

use super::parse::origin::Origin;
use super::parse::pem::read_certificates;
use super::problem::SettingsProblem;
use super::typed::Config;

impl Config {
    /// The hosts of this node for which browsers refuse the chain; none if it cannot be read.
    pub fn find_uncovered_hosts(&self, chain: &[CertificateDer<'_>]) -> BTreeSet<String> {
        let Some(Ok(certificate)) = chain.first().map(ParsedCertificate::try_from) else {
            return BTreeSet::new();
        };
        let routes = self.proxied_apps().map(|(_, route)| route);
        let served = routes.filter(|it| it.via.is_some() || !self.proxy.networks.is_empty());
        let own = (!self.is_public_url_derived).then_some(&self.public_url);
        let origins = served.map(|route| &route.origin).chain(own);
        let hosts = origins.filter(|it| it.is_https()).map(Origin::host);
        let uncovered = hosts.filter(|host| !covers(&certificate, host));
        uncovered.map(str::to_owned).collect()
    }
}

fn covers(certificate: &ParsedCertificate<'_>, host: &str) -> bool {
    let name = ServerName::try_from(host.trim_matches(['[', ']']));
    name.is_ok_and(|name| verify_server_name(certificate, &name).is_ok())
}

pub(super) fn warn_of_uncovered_hosts(config: &Config) -> Vec<SettingsProblem> {
    // behind a load balancer, browsers may never see this certificate
    let files = config.web.tls.as_ref();
    let Some(files) = files.filter(|_| config.web.trusted_proxies.is_empty()) else {
        return Vec::new();
    };
    let chain = read_certificates(&files.cert).unwrap_or_default();
    let file = files.cert.display();
    let hosts = config.find_uncovered_hosts(&chain).into_iter();
    let messages = hosts
        .map(|host| format!("the certificate in web.tls_cert = \"{file}\" does not cover {host}"));
    let hint = "replace it with one that also names this host, or browsers refuse to connect";
    messages.map(|it| SettingsProblem::new(it, hint)).collect()
}
