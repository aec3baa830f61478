//! Pebble: the test CA of Let's Encrypt, and a DNS server for it, both on loopback.
//!
//! Every host name resolves to 127.0.0.1, and Pebble validates at one port that the test chooses.
//!
//! A renewal may succeed without a validation. Like real CAs, Pebble reuses a valid authorization:
//! for one order in a hundred, even with `PEBBLE_AUTHZREUSE=0`.

use std::fs;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::Arc;

use serde_json::json;
use sojourn_base::tls_provider::tls_provider;
use tempfile::TempDir;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;
use tokio_rustls::client::TlsStream;
use tokio_rustls::rustls::pki_types::pem::PemObject as _;
use tokio_rustls::rustls::pki_types::{CertificateDer, ServerName};
use tokio_rustls::rustls::{ClientConfig, RootCertStore};

use super::{eventually, free_address};
use crate::kit::process::Process;

/// Both programs end when this is dropped.
pub struct Pebble {
    /// The value for `acme.directory`.
    pub directory: String,
    /// The value for `outbound.ca_file`: the certificate of Pebble's own port.
    pub ca_file: PathBuf,
    /// The key of that certificate.
    pub key_file: PathBuf,
    /// The root of the certificates that it issues, as PEM.
    pub root_file: PathBuf,
    /// Of its ACME server.
    pub address: SocketAddr,
    management: SocketAddr,
    /// The HTTP port at which its DNS server takes records.
    pub dns_management: SocketAddr,
    programs: Vec<Process>,
    _dir: TempDir,
}

impl Pebble {
    /// Of the certificates that it issues.
    pub const LIFETIME_SECS: i64 = 90 * 86_400;

    /// Starts a CA that connects to this port of 127.0.0.1 in the place of port 443.
    pub async fn start(validation_port: u16) -> Self {
        Self::with_resolver(validation_port, None).await
    }

    /// The same, but it asks this DNS server in the place of its own.
    pub async fn with_resolver(validation_port: u16, resolver: Option<&str>) -> Self {
        let dir = tempfile::tempdir().expect("create a directory");
        let file = |name: &str| dir.path().join(name);
        let own = rcgen::generate_simple_self_signed(["127.0.0.1".to_owned()])
            .expect("create a certificate");
        fs::write(file("cert.pem"), own.cert.pem()).expect("write the certificate");
        fs::write(file("key.pem"), own.signing_key.serialize_pem()).expect("write the key");
        let [address, management, dns_management] = [(); 3].map(|()| free_address());
        // `free_address` occupies the UDP port on 127.0.0.1
        let dns = format!("127.0.0.2:{}", free_address().port());
        let config = json!({"pebble": {
            "listenAddress": address,
            "managementListenAddress": management,
            "certificate": file("cert.pem"),
            "privateKey": file("key.pem"),
            "tlsPort": validation_port,
            "certificateValidityPeriod": Self::LIFETIME_SECS,
        }});
        fs::write(file("pebble.json"), config.to_string()).expect("write the configuration");
        let mut name_server = Command::new("pebble-challtestsrv");
        name_server
            .args(["-http01=", "-https01=", "-tlsalpn01=", "-defaultIPv6="])
            .args(["-dns01", &dns, "-management", &dns_management.to_string()]);
        let mut authority = Command::new("pebble");
        authority
            .args(["-strict", "-dnsserver", resolver.unwrap_or(&dns), "-config"])
            .arg(file("pebble.json"))
            // by default, it does each of these at random
            .env("PEBBLE_VA_NOSLEEP", "1")
            .env("PEBBLE_WFE_NONCEREJECT", "0")
            .env("PEBBLE_AUTHZREUSE", "0");
        let mut pebble = Self {
            directory: format!("https://{address}/dir"),
            ca_file: file("cert.pem"),
            key_file: file("key.pem"),
            root_file: file("root.pem"),
            address,
            management,
            dns_management,
            programs: Vec::new(),
            _dir: dir,
        };
        for mut command in [name_server, authority] {
            let started = command
                .stdout(Stdio::null())
                .stderr(Stdio::null())
                .spawn()
                .map(Process::killed_on_drop);
            let program = started.expect("start Pebble; hint: .ci/run installs it");
            pebble.programs.push(program);
        }
        for port in [address, management, dns_management] {
            let listens = async || TcpStream::connect(port).await.is_ok();
            eventually("Pebble listens", listens).await;
        }
        let root = pebble.ask("/roots/0").await;
        fs::write(&pebble.root_file, root).expect("write the root");
        pebble
    }

    /// The body of a response of its management port.
    async fn ask(&self, path: &str) -> String {
        let mut stream = connect_trusting(&self.ca_file, self.management, "127.0.0.1")
            .await
            .expect("connect to Pebble");
        let request = format!("GET {path} HTTP/1.0\r\nHost: pebble\r\n\r\n");
        stream
            .write_all(request.as_bytes())
            .await
            .expect("ask Pebble");
        let mut response = String::new();
        let read = stream.read_to_string(&mut response).await;
        read.expect("read the response");
        let (_, body) = response.split_once("\r\n\r\n").expect("find the body");
        body.to_owned()
    }

    pub async fn has_revoked(&self, certificate: &[u8]) -> bool {
        // the serial number follows two headers of four bytes, the version, and its own tag and length
        let serial = sojourn_base::hex::encode(&certificate[15..][..usize::from(certificate[14])]);
        let answer = self.ask(&format!("/cert-status-by-serial/{serial}")).await;
        let answer: serde_json::Value = serde_json::from_str(&answer).expect("parse the status");
        answer["Status"] == "Revoked"
    }

    /// Connects to a node like a browser that trusts only this CA.
    pub async fn visit(
        &self,
        address: SocketAddr,
        host: &str,
    ) -> std::io::Result<TlsStream<TcpStream>> {
        connect_trusting(&self.root_file, address, host).await
    }

    /// Lets a host resolve only to this address of this machine.
    pub async fn set_address(&self, host: &str, address: &str) {
        for action in ["clear-a", "add-a"] {
            let request = reqwest::Client::new()
                .post(format!("http://{}/{action}", self.dns_management))
                .json(&json!({"host": host, "addresses": [address]}));
            let response = request.send().await.expect("reach the DNS server");
            assert!(response.status().is_success(), "{response:?}");
        }
    }
}

/// Connects with TLS, and trusts only the certificate in the file `root`.
pub async fn connect_trusting(
    root: &Path,
    address: SocketAddr,
    host: &str,
) -> std::io::Result<TlsStream<TcpStream>> {
    let mut roots = RootCertStore::empty();
    let root = CertificateDer::from_pem_file(root).expect("read the root");
    roots.add(root).expect("trust the root");
    let config = ClientConfig::builder_with_provider(tls_provider())
        .with_safe_default_protocol_versions()
        .expect("choose the versions of TLS")
        .with_root_certificates(roots)
        .with_no_client_auth();
    let name = ServerName::try_from(host.to_owned()).expect("parse the host");
    let stream = TcpStream::connect(address).await?;
    TlsConnector::from(Arc::new(config))
        .connect(name, stream)
        .await
}
