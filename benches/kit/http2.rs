//! HTTP/2: sends requests over TLS from a child process, on several streams of each connection.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Instant;

use bytes::Bytes;
use http_body_util::{BodyExt as _, Empty};
use hyper::client::conn::http2::{SendRequest, handshake};
use hyper::{Request, StatusCode, Uri};
use hyper_util::rt::{TokioExecutor, TokioIo};
use serde::{Deserialize, Serialize};
use sojourn_base::tls_provider::tls_provider;
use tokio::net::TcpStream;
use tokio::time::timeout_at;
use tokio_rustls::TlsConnector;
use tokio_rustls::rustls::pki_types::pem::PemObject as _;
use tokio_rustls::rustls::pki_types::{CertificateDer, ServerName};
use tokio_rustls::rustls::{ClientConfig, RootCertStore};

use super::child::{self, BenchProcess};
use super::figures::Histogram;
use super::load::{LoadMeasurement, MeasuredSpan, RESPONSE_TIMEOUT, WARM_UP};
use super::node::ScratchDir;

/// Role of the child process.
pub const ROLE: &str = "http2-load";
const STREAMS_PER_CONNECTION: usize = 4;

/// The paths of a self-signed certificate and of its key.
pub struct Certificate {
    pub cert: String,
    pub key: String,
}

impl Certificate {
    pub fn create(scratch: &ScratchDir, hosts: &[&str]) -> Self {
        let hosts: Vec<String> = hosts.iter().map(|host| (*host).to_owned()).collect();
        let made = rcgen::generate_simple_self_signed(hosts).expect("create a certificate");
        let cert = scratch.path("cert.pem").display().to_string();
        let key = scratch.path("key.pem").display().to_string();
        std::fs::write(&cert, made.cert.pem()).expect("write the certificate");
        std::fs::write(&key, made.signing_key.serialize_pem()).expect("write the key");
        Self { cert, key }
    }
}

/// Input of the child process: what to send, and for how long.
#[derive(Serialize, Deserialize)]
pub struct Http2Load {
    pub address: SocketAddr,
    /// The path of the server's certificate.
    pub cert: String,
    pub url: String,
    /// One request is open for each of these.
    pub cookies: Vec<String>,
    /// The expected body of each response.
    pub body: Vec<u8>,
    pub millis: u64,
}

impl Http2Load {
    /// Runs the load in a child process and returns its measurement.
    pub fn run(&self) -> LoadMeasurement {
        BenchProcess::start(ROLE, self).receive()
    }
}

/// The child process.
pub fn run_child() {
    let load: Http2Load = child::read_input();
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()
        .expect("create a runtime");
    child::write_result(&runtime.block_on(drive(&load)));
}

async fn drive(load: &Http2Load) -> LoadMeasurement {
    let span = MeasuredSpan::after(WARM_UP, load.millis);
    let mut streams = Vec::new();
    // a browser sends the same cookie on all streams
    for cookies in load.cookies.chunks(STREAMS_PER_CONNECTION) {
        let sender = connect(load).await;
        let request = Request::get(load.url.as_str())
            .header("user-agent", "bench")
            .header("accept", "*/*")
            .header("cookie", &cookies[0])
            .body(Empty::<Bytes>::new())
            .expect("build the request");
        for _ in cookies {
            let requests = send_requests(sender.clone(), request.clone(), load.body.clone(), span);
            streams.push(tokio::spawn(requests));
        }
    }
    let deadline = span.until + RESPONSE_TIMEOUT;
    let measured = timeout_at(deadline.into(), span.measure(streams)).await;
    measured.expect("wait for the last responses")
}

async fn connect(load: &Http2Load) -> SendRequest<Empty<Bytes>> {
    let mut roots = RootCertStore::empty();
    let root = CertificateDer::from_pem_file(&load.cert).expect("read the certificate");
    roots.add(root).expect("trust the certificate");
    let mut config = ClientConfig::builder_with_provider(tls_provider())
        .with_safe_default_protocol_versions()
        .expect("choose the versions of TLS")
        .with_root_certificates(roots)
        .with_no_client_auth();
    config.alpn_protocols = vec![b"h2".to_vec()];
    let url: Uri = load.url.parse().expect("parse the URL");
    let host = url.host().expect("find the host").to_owned();
    let name = ServerName::try_from(host).expect("parse the host");
    let stream = TcpStream::connect(load.address).await;
    let stream = stream.expect("connect to the server");
    stream.set_nodelay(true).expect("set TCP_NODELAY");
    let connector = TlsConnector::from(Arc::new(config));
    let stream = connector.connect(name, stream).await.expect("begin TLS");
    let begun = handshake(TokioExecutor::new(), TokioIo::new(stream)).await;
    let (sender, connection) = begun.expect("begin HTTP/2");
    tokio::spawn(connection);
    sender
}

async fn send_requests(
    mut sender: SendRequest<Empty<Bytes>>,
    request: Request<Empty<Bytes>>,
    expected: Vec<u8>,
    span: MeasuredSpan,
) -> Histogram {
    let mut times = Histogram::default();
    loop {
        let start = Instant::now();
        if start >= span.until {
            return times;
        }
        let response = sender.send_request(request.clone()).await;
        let response = response.expect("read a response");
        assert_eq!(response.status(), StatusCode::OK);
        let body = response.into_body().collect().await.expect("read a body");
        span.record(&mut times, start);
        assert_eq!(body.to_bytes(), expected);
    }
}
