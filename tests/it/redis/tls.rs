//! TLS: the Redis server with a certificate, and certificates that are renewed while the node runs.

use std::net::SocketAddr;
use std::os::unix::fs::symlink;
use std::path::Path;
use std::sync::Arc;
use std::{fs, io};

use rcgen::{CertifiedKey, KeyPair};
use sojourn_base::tls_provider::tls_provider;
use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;
use tokio_rustls::client::TlsStream;
use tokio_rustls::rustls::{ClientConfig, RootCertStore};

use crate::fixtures::redis::wire::RespClient;
use crate::harness::program::NodeSetup;
use crate::harness::{TestNode, eventually, free_address};

fn create_certificate() -> CertifiedKey<KeyPair> {
    rcgen::generate_simple_self_signed(["localhost".to_owned()]).expect("create the certificate")
}

/// Opens a TLS connection. Fails if the server presents another certificate than this one.
async fn connect_tls(
    address: SocketAddr,
    expected: &CertifiedKey<KeyPair>,
) -> io::Result<TlsStream<TcpStream>> {
    let mut roots = RootCertStore::empty();
    roots
        .add(expected.cert.der().clone())
        .expect("trust the certificate");
    let config = ClientConfig::builder_with_provider(tls_provider())
        .with_safe_default_protocol_versions()
        .expect("select the TLS versions")
        .with_root_certificates(roots)
        .with_no_client_auth();
    let stream = TcpStream::connect(address)
        .await
        .expect("connect to the node");
    let name = "localhost".try_into().expect("parse the server name");
    TlsConnector::from(Arc::new(config))
        .connect(name, stream)
        .await
}

#[tokio::test]
async fn tls_port_rejects_plain_connections() {
    let dir = tempfile::tempdir().expect("create a directory");
    let certificate = create_certificate();
    let cert = dir.path().join("cert.pem");
    let key = dir.path().join("key.pem");
    fs::write(&cert, certificate.cert.pem()).expect("write the certificate");
    fs::write(&key, certificate.signing_key.serialize_pem()).expect("write the key");
    let cert = cert.display().to_string();
    let key = key.display().to_string();
    let node = TestNode::with(&[
        ("redis.listen", "127.0.0.1:0"),
        ("redis.tls_cert", &cert),
        ("redis.tls_key", &key),
    ])
    .await;
    let stream = connect_tls(node.redis(), &certificate)
        .await
        .expect("complete the TLS handshake");
    let mut client = RespClient::new(stream);
    let large = "x".repeat(200_000);
    assert_eq!(client.run(&["SET", "k", &large]).await, "+OK");
    assert_eq!(client.run_line("GET k").await, format!("${large}"));
    let mut plain = RespClient::connect(node.redis()).await;
    plain.send_bytes(b"PING\r\n").await;
    assert!(!plain.read_until_closed().await.contains("PONG"));
}

/// Replaces both files at once, as Kubernetes does: the link `..data` then points to a new
/// directory.
fn publish(
    dir: &Path,
    version: &str,
    certificate: &CertifiedKey<KeyPair>,
    key: &CertifiedKey<KeyPair>,
) {
    let files = dir.join(version);
    fs::create_dir_all(&files).expect("create a directory");
    fs::write(files.join("cert.pem"), certificate.cert.pem()).expect("write the certificate");
    fs::write(files.join("key.pem"), key.signing_key.serialize_pem()).expect("write the key");
    symlink(version, dir.join("..new")).expect("create the link");
    fs::rename(dir.join("..new"), dir.join("..data")).expect("replace the link");
}

#[tokio::test]
#[ignore = "is slow (.ci/run)"]
async fn renewed_certificate_is_used_without_restart() {
    let old = create_certificate();
    let new = create_certificate();
    let setup = NodeSetup::new();
    let redis = free_address();
    let dir = setup.file("tls");
    publish(&dir, "1", &old, &old);
    let [cert, key] =
        ["cert.pem", "key.pem"].map(|name| dir.join("..data").join(name).display().to_string());
    let setup = setup
        .with("SOJOURN_WEB_TLS_CERT", &cert)
        .with("SOJOURN_WEB_TLS_KEY", &key)
        .with("SOJOURN_REDIS_LISTEN", &redis.to_string())
        .with("SOJOURN_REDIS_TLS_CERT", &cert)
        .with("SOJOURN_REDIS_TLS_KEY", &key);
    let node = setup.start();
    let web: SocketAddr = node
        .url
        .trim_start_matches("http://")
        .parse()
        .expect("parse the address");
    let mut client = RespClient::new(
        connect_tls(redis, &old)
            .await
            .expect("complete the TLS handshake"),
    );
    assert_eq!(client.run_line("PING").await, "+PONG");

    publish(&dir, "2", &new, &old);
    let warnings = || node.log().matches("cannot reload the certificate").count();
    eventually("a warning for each port", async || warnings() == 2).await;
    for port in [web, redis] {
        connect_tls(port, &old)
            .await
            .expect("get the old certificate");
    }

    publish(&dir, "3", &new, &new);
    for port in [web, redis] {
        eventually("the new certificate", async || {
            connect_tls(port, &new).await.is_ok()
        })
        .await;
    }
    assert_eq!(
        client.run_line("PING").await,
        "+PONG",
        "an open connection was disturbed"
    );
    assert_eq!(warnings(), 2, "{}", node.log());
    assert_eq!(node.stop(), Some(0));
}
