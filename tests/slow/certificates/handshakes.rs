//! Handshakes: which certificate a client gets, and that no client causes an order or a write.

use sojourn_control::protocol::CertificateHealth;

use super::relay::ANY;
use super::tls_client::{certificate_of, contains, get, handshake, is_temporary, presented};
use super::{ID, Site, WIKI, list, renew_until_challenged, settled, unopened_node};
use crate::harness::free_address;

const ACME_TLS: &str = "acme-tls/1";
const UNKNOWN: &str = "unknown.example.test";
/// The extension `acmeIdentifier`, marked as critical (RFC 8737, section 6.1).
const ACME_IDENTIFIER: &[u8] = b"\x06\x08\x2b\x06\x01\x05\x05\x07\x01\x1f\x01\x01\xff";

#[tokio::test(flavor = "multi_thread")]
async fn health_checks_work_before_the_first_certificate() {
    let https = free_address();
    let mut node = unopened_node(https, &format!("https://{}/dir", free_address()));
    node.restart().await;
    let view = settled(&node.data(), ID).await;
    assert_eq!(view.health, CertificateHealth::Missing);
    let stream = handshake(https, ID, &[]).await.expect("shake hands");
    assert!(is_temporary(&certificate_of(&stream)));
    let response = get(stream, ID, "/readyz").await;
    assert!(response.starts_with("HTTP/1.1 200"), "{response}");
    assert!(handshake(https, ID, &[ACME_TLS]).await.is_err());
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Pebble (.ci/run)"]
async fn handshakes_cause_no_order_and_no_write() {
    let site = Site::start().await;
    site.add_app("wiki", WIKI).await;
    let wiki = site.issued(WIKI).await;
    let own = site.served(ID).await;
    site.expect_events(&["issued", "issued"]).await;
    let traces = async || {
        let applied = site.node.status().await.applied;
        (applied, site.relay.count(ANY), list(&site.node.data()))
    };
    let before = traces().await;
    for (host, expected) in [
        (ID, &own),
        (WIKI, &wiki),
        ("WIKI.Example.Test", &wiki),
        (UNKNOWN, &own),
        ("a.wiki.example.test", &own),
        ("127.0.0.1", &own),
    ] {
        let stream = handshake(site.https, host, &[]).await.expect("shake hands");
        assert_eq!(certificate_of(&stream), *expected, "{host}");
        let response = get(stream, host, "/.well-known/acme-challenge/a").await;
        assert!(response.starts_with("HTTP/1.1 "), "{host}: {response}");
        let challenge = handshake(site.https, host, &[ACME_TLS]).await;
        assert!(challenge.is_err(), "{host} has a challenge");
    }
    assert_eq!(traces().await, before);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Pebble (.ci/run)"]
async fn only_the_ca_protocol_gets_the_challenge() {
    let site = Site::start().await;
    let held = renew_until_challenged(&site.relay, &site.node.data(), ID).await;
    let old = site.served(ID).await;

    let challenge = handshake(site.https, ID, &[ACME_TLS]).await;
    let challenge = challenge.expect("get the challenge");
    assert!(contains(&certificate_of(&challenge), ACME_IDENTIFIER));
    assert_eq!(get(challenge, ID, "/readyz").await, "");
    for protocols in [
        &[][..],
        &["h2"],
        &["http/1.1"],
        &[ACME_TLS, "http/1.1"],
        &["h2", ACME_TLS],
    ] {
        let stream = handshake(site.https, ID, protocols).await;
        let stream = stream.expect("shake hands");
        assert_eq!(certificate_of(&stream), old, "{protocols:?}");
        let chosen = stream.get_ref().1.alpn_protocol();
        assert_ne!(chosen, Some(ACME_TLS.as_bytes()));
    }
    for host in [UNKNOWN, "127.0.0.1"] {
        assert!(handshake(site.https, host, &[ACME_TLS]).await.is_err());
        assert_eq!(presented(site.https, host).await, old);
    }

    held.release();
    assert_ne!(site.issued(ID).await, old);
    assert!(handshake(site.https, ID, &[ACME_TLS]).await.is_err());
}
