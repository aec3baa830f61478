//! Shared port: nodes connect at the HTTPS port, also through an HTTP proxy.

use std::net::SocketAddr;
use std::sync::Arc;

use sojourn_base::listen::NODE_SERVER_NAME;
use sojourn_base::tls_provider::tls_provider;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpStream;
use tokio_rustls::rustls::{ClientConfig, ClientConnection, RootCertStore, version};

use super::files::install_certificate;
use super::http_proxy::{RequestLines, start_proxy};
use crate::harness::{TestNode, free_address};

// the types of TLS records
const ALERT: u8 = 21;
const HANDSHAKE: u8 = 22;

/// A voter that advertises its HTTPS port.
async fn start_core(accepts_nodes: bool) -> TestNode {
    let mut core = TestNode::with(&[("public_url", "https://id.example.test")]).await;
    install_certificate(&mut core, &["id.example.test"]);
    let https = free_address().to_string();
    core.set("web.listen", &https);
    core.set("cluster.listen", &free_address().to_string());
    core.set("cluster.advertise", &https);
    core.set("cluster.accept_on_https", &accepts_nodes.to_string());
    core.restart().await;
    core
}

/// Offers TLS 1.2 byte by byte, and returns the type of the answer. The cluster port refuses that version.
async fn greet_slowly(address: SocketAddr, name: &'static str) -> u8 {
    let config = ClientConfig::builder_with_provider(tls_provider())
        .with_protocol_versions(&[&version::TLS12])
        .unwrap()
        .with_root_certificates(RootCertStore::empty())
        .with_no_client_auth();
    let mut client = ClientConnection::new(Arc::new(config), name.try_into().unwrap()).unwrap();
    let mut hello = Vec::new();
    client.write_tls(&mut hello).unwrap();
    let mut stream = TcpStream::connect(address).await.unwrap();
    stream.set_nodelay(true).unwrap();
    for byte in hello {
        stream.write_u8(byte).await.unwrap();
        tokio::task::yield_now().await;
    }
    stream.read_u8().await.unwrap()
}

#[tokio::test]
async fn server_name_chooses_the_port() {
    let core = start_core(true).await;
    let https = core.running().web;
    assert_eq!(greet_slowly(https, "id.example.test").await, HANDSHAKE);
    assert_eq!(greet_slowly(https, NODE_SERVER_NAME).await, ALERT);
}

#[tokio::test(flavor = "multi_thread")]
async fn learner_joins_through_proxy_and_https_port() {
    let core = start_core(true).await;
    let https = core.running().web.to_string();
    let seen = RequestLines::default();
    let proxy = start_proxy(https.clone(), seen.clone()).await;
    let token = core.token().await;
    let mut shop = TestNode::unopened(&token);
    shop.is_learner = true;
    shop.set("cluster.listen", "");
    shop.set("outbound.proxy", &proxy);
    shop.set("cluster.use_outbound_proxy", "true");
    shop.open().await;
    seen.lock().clear();
    shop.restart().await;
    shop.add_account("ada@example.com").await;
    assert!(seen.lock().contains(&format!("CONNECT {https} HTTP/1.1")));
    assert!(
        TestNode::unopened(&token).try_open().await.is_err(),
        "the token is used up"
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn expected_voter_founds_no_second_cluster() {
    let mut core = start_core(true).await;
    let _shop = core.add_learner(&[("cluster.listen", "")]).await;
    core.stop().await;
    std::fs::remove_dir_all(core.data()).unwrap();
    let refusal = core.try_open().await.unwrap_err().to_string();
    assert!(refusal.contains("a cluster expects"), "{refusal}");
}

#[tokio::test(flavor = "multi_thread")]
async fn failed_join_names_the_missing_setting() {
    let mut core = start_core(false).await;
    let mut shop = TestNode::unopened(&core.token().await);
    let refusal = shop.try_open().await.unwrap_err().to_string();
    assert!(refusal.contains("cluster.accept_on_https"), "{refusal}");
    core.stop().await;
    let refusal = shop.try_open().await.unwrap_err().to_string();
    assert!(refusal.contains("cluster.listen"), "{refusal}");
}
