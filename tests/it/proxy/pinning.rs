//! Pinning: an app accepts exactly the certificates that it names, from a server that has their key.

use std::io;
use std::sync::Arc;

use rcgen::{BasicConstraints, CertificateParams, IsCa, KeyPair};
use sha2::{Digest as _, Sha256};
use sojourn_base::hex;
use sojourn_base::tls_provider::tls_provider;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio_rustls::TlsAcceptor;
use tokio_rustls::rustls::crypto::ring::sign::any_supported_type;
use tokio_rustls::rustls::pki_types::PrivateKeyDer;
use tokio_rustls::rustls::sign::{CertifiedKey, SingleCertAndKey};
use tokio_rustls::rustls::version::{TLS12, TLS13};
use tokio_rustls::rustls::{ServerConfig, SupportedProtocolVersion};

use super::*;
use crate::fixtures::agents::documents::DocumentServer;
use crate::fixtures::http_wire::{ManualService, Wire};
use crate::harness::eventually;

/// A server whose self-signed certificate has expired, has another name, and is that of an authority.
pub(super) struct Appliance {
    pub url: String,
    pub fingerprint: String,
}

impl Appliance {
    pub async fn start(version: &'static SupportedProtocolVersion, has_key: bool) -> Self {
        let mut params = CertificateParams::new(["appliance".to_owned()]).expect("set the name");
        params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        params.not_after = rcgen::date_time_ymd(2001, 1, 1);
        let mut key = KeyPair::generate().expect("create a key");
        let certificate = params.self_signed(&key).expect("sign").der().clone();
        if !has_key {
            key = KeyPair::generate().expect("create another key");
        }
        let fingerprint = format!("sha256:{}", hex::encode(&Sha256::digest(&certificate)));
        let key = any_supported_type(&PrivateKeyDer::Pkcs8(key.serialize_der().into()));
        let certified = CertifiedKey::new(vec![certificate], key.expect("read the key"));
        let config = ServerConfig::builder_with_provider(tls_provider())
            .with_protocol_versions(&[version])
            .expect("choose the version of TLS")
            .with_no_client_auth()
            .with_cert_resolver(Arc::new(SingleCertAndKey::from(certified)));
        let tls = TlsAcceptor::from(Arc::new(config));
        let service = ManualService::start().await;
        let url = service.url.replace("http:", "https:");
        tokio::spawn(async move {
            loop {
                tokio::spawn(respond(tls.clone(), service.accept().await));
            }
        });
        Self { url, fingerprint }
    }
}

async fn respond(tls: TlsAcceptor, wire: Wire) -> io::Result<()> {
    let mut stream = tls.accept(wire.0).await?;
    loop {
        let mut request = Vec::new();
        while !request.ends_with(b"\r\n\r\n") {
            request.push(stream.read_u8().await?);
        }
        stream.write_all(b"HTTP/1.1 204 No Content\r\n\r\n").await?;
        stream.flush().await?;
    }
}

async fn pin(node: &TestNode, fingerprint: &str) {
    let setting = format!("apps.wiki.upstream_cert={fingerprint}");
    node.done(&["settings", "set", &setting]).await;
}

pub(super) async fn expect_in_status(node: &TestNode, text: &str) {
    let is_shown = async || {
        node.run_with(&["status", "--json"], "")
            .await
            .out
            .contains(text)
    };
    eventually(text, is_shown).await;
}

fn other_fingerprint() -> String {
    format!("sha256:{}", "ab".repeat(32))
}

#[tokio::test]
async fn pinned_certificate_needs_no_name_issuer_or_date() {
    let appliance = Appliance::start(&TLS13, true).await;
    let (node, ada) = site(&appliance.url).await;
    expect_in_status(&node, &appliance.fingerprint).await;
    expect_in_status(&node, "--upstream-cert").await;
    pin(&node, &appliance.fingerprint).await;
    assert_eq!(status(get(&ada, "/")).await, 204);
    // not even the open connection is used
    pin(&node, &other_fingerprint()).await;
    assert_eq!(status(get(&ada, "/")).await, 502);
}

#[tokio::test]
async fn pin_excludes_certificates_of_trusted_authorities() {
    let server = DocumentServer::start().await;
    let upstream = server.url.trim_end_matches("/client.json");
    let (node, ada) = site_with(upstream, &[("outbound.ca_file", server.ca_file())]).await;
    pin(&node, &other_fingerprint()).await;
    assert_eq!(status(get(&ada, "/client.json")).await, 502);
}

#[tokio::test]
async fn pinned_certificate_without_its_key_is_refused() {
    for version in [&TLS12, &TLS13] {
        let appliance = Appliance::start(version, false).await;
        let (node, _) = site(&appliance.url).await;
        pin(&node, &appliance.fingerprint).await;
        expect_in_status(&node, "BadSignature").await;
    }
}
