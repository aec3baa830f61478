//! Responses: whatever a server sends, only that exchange fails, with and without TLS.

use std::sync::Arc;
use std::time::Duration;

use rcgen::{BasicConstraints, CertificateParams, IsCa, KeyPair};
use sojourn_base::tls_provider::tls_provider;
use tokio_rustls::TlsAcceptor;
use tokio_rustls::rustls::ServerConfig;
use tokio_rustls::rustls::pki_types::PrivatePkcs8KeyDer;

use crate::fixtures::ldap::server::{RawResponse, TestDirectory, password_of};
use crate::fixtures::ldap::{assert_has, table};
use crate::harness::program::{NodeProcess, NodeSetup};

const SUCCESS: &[u8] = b"\x65\x07\x0a\x01\x00\x04\x00\x04\x00";

fn header(tag: u8, length: usize) -> Vec<u8> {
    let length = u32::try_from(length).expect("fit the length");
    [tag, 0x84]
        .into_iter()
        .chain(length.to_be_bytes())
        .collect()
}

fn element(tag: u8, parts: &[&[u8]]) -> Vec<u8> {
    let content = parts.concat();
    [header(tag, content.len()), content].concat()
}

/// Answers the first search on a connection.
fn message(content: &[u8]) -> Vec<u8> {
    element(0x30, &[b"\x02\x01\x02", content])
}

fn entry(dn: &[u8], attribute: &[u8], value_bytes: usize) -> Vec<u8> {
    let values = element(0x31, &[&element(4, &[&vec![0; value_bytes]])]);
    let attributes = element(
        0x30,
        &[&element(0x30, &[&element(4, &[attribute]), &values])],
    );
    message(&element(0x64, &[&element(4, &[dn]), &attributes]))
}

fn nested(depth: usize) -> Vec<u8> {
    (0..depth)
        .rev()
        .flat_map(|left| header(0x30, 6 * left))
        .collect()
}

fn last_page(control_value: &[u8]) -> Vec<u8> {
    let name = element(4, &[b"1.2.840.113556.1.4.319"]);
    let control = element(0x30, &[&name, &element(4, &[control_value])]);
    message(&[SUCCESS.to_vec(), element(0xa0, &[&control])].concat())
}

/// A directory, with a self-signed certificate if `tls` describes one, and a node that trusts it.
async fn set_up(tls: Option<IsCa>) -> (NodeSetup, TestDirectory) {
    let setup = NodeSetup::new();
    let mut outbound = String::new();
    let mut acceptor = None;
    if let Some(is_ca) = tls {
        let key = KeyPair::generate().expect("create a key");
        let mut params = CertificateParams::new(["127.0.0.1".to_owned()]).expect("name the host");
        params.is_ca = is_ca;
        let certificate = params.self_signed(&key).expect("sign the certificate");
        let file = setup.file("ca.pem");
        std::fs::write(&file, certificate.pem()).expect("write the certificate");
        outbound = format!("[outbound]\nca_file = '{}'\n", file.display());
        let key = PrivatePkcs8KeyDer::from(key.serialize_der());
        let config = ServerConfig::builder_with_provider(tls_provider())
            .with_safe_default_protocol_versions()
            .expect("choose the versions")
            .with_no_client_auth()
            .with_single_cert(vec![certificate.der().clone()], key.into())
            .expect("use the certificate");
        acceptor = Some(TlsAcceptor::from(Arc::new(config)));
    }
    let directory = TestDirectory::start(&["ada"], acceptor).await;
    let toml = format!("{}{outbound}", table(&[&directory.url]));
    std::fs::write(setup.file("sojourn.toml"), toml).expect("write the settings");
    (setup, directory)
}

pub fn peak_mib(node: &NodeProcess) -> u64 {
    let status = std::fs::read_to_string(format!("/proc/{}/status", node.id()));
    let status = status.expect("read the status of the process");
    let line = status.lines().find_map(|it| it.strip_prefix("VmHWM:"));
    let kib = line.and_then(|it| it.split_whitespace().next()?.parse::<u64>().ok());
    kib.expect("read the size") / 1_024
}

/// Each response fails a sync with its cause, and the last one also a sign-in. Nothing else suffers.
async fn assert_harmless(tls: Option<IsCa>, cases: Vec<(RawResponse, &str)>, growth_mib_max: u64) {
    let (setup, directory) = set_up(tls).await;
    let setup = Arc::new(setup);
    let node = setup.start();
    setup.done(&["ldap", "sync"]);
    let password = password_of("ada");
    let mut ada = node.visitor();
    assert_eq!(ada.sign_in("ada", &password).await.status(), 200);
    let before = peak_mib(&node);
    for (response, cause) in cases {
        directory.data().raw_response = Some(Arc::new(response));
        let setup = setup.clone();
        let sync = tokio::task::spawn_blocking(move || setup.run(&["ldap", "sync"]));
        while !sync.is_finished() {
            assert!(ada.is_signed_in().await, "{cause}");
            // leaves the processor to the sync
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
        assert_has(&sync.await.expect("run the sync").err, &[cause, "hint: "]);
    }
    let growth = peak_mib(&node).saturating_sub(before);
    assert!(growth < growth_mib_max, "{growth} MiB");
    assert_eq!(node.visitor().sign_in("ada", &password).await.status(), 401);
    directory.data().raw_response = None;
    setup.done(&["ldap", "sync"]);
    assert!(ada.is_signed_in().await);
    assert!(!node.log().contains("panic"), "{}", node.log());
}

fn bad_responses() -> Vec<(RawResponse, &'static str)> {
    let once = |start| RawResponse {
        start,
        repeated: Vec::new(),
    };
    let oversized = RawResponse {
        start: header(0x30, 0xffff_fff0),
        repeated: vec![0; 1 << 16],
    };
    vec![
        (oversized, "more than 16 MiB"),
        (once(message(&b"\x04\x00".repeat(200_000))), "elements"),
        (once(entry(b"cn=x", b"x", 70_000)), "a value of more than"),
        (once(entry(b"", b"x", 1)), "not LDAP"),
        (once(header(0x30, 0)), "not LDAP"),
        // an empty result code is no success
        (
            once(message(b"\x65\x06\x0a\x00\x04\x00\x04\x00")),
            "not LDAP",
        ),
        (once(last_page(b"")), "not LDAP"),
        (once(last_page(&nested(10_000))), "nested"),
        (once(message(&nested(40_000))), "nested"),
    ]
}

#[tokio::test(flavor = "multi_thread")]
async fn bad_response_fails_only_its_exchange() {
    assert_harmless(None, bad_responses(), 100).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (.ci/run)"]
async fn responses_are_also_limited_with_tls() {
    assert_harmless(Some(IsCa::NoCa), bad_responses(), 100).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (.ci/run)"]
async fn endless_response_stops_at_the_budget() {
    let endless = RawResponse {
        start: Vec::new(),
        repeated: entry(b"cn=x", b"x", 60_000),
    };
    assert_harmless(None, vec![(endless, "more than 262144 KiB in all")], 100).await;
}

/// A read keeps each user's DN and `uid`, to find the members of POSIX groups.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (.ci/run)"]
async fn kept_entries_stay_within_the_stated_memory() {
    let endless = RawResponse {
        start: Vec::new(),
        repeated: entry("cn=x,".repeat(200).as_bytes(), b"uid", 60_000),
    };
    assert_harmless(None, vec![(endless, "more than 262144 KiB in all")], 768).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn listed_certificate_of_a_ca_is_accepted() {
    let (setup, _directory) = set_up(Some(IsCa::Ca(BasicConstraints::Unconstrained))).await;
    let _node = setup.start();
    setup.done(&["ldap", "sync"]);
}
