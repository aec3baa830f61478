//! Flood: a server on loopback whose response is deeply nested, oversized or endless.
//!
//! It counts the bytes that it could send, which shows how much the client has read at most.

use std::sync::Arc;

use parking_lot::Mutex;
use sojourn_base::listen::load_tls;
use tempfile::NamedTempFile;
use tokio::io::{AsyncRead, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _};
use tokio::net::TcpListener;
use tokio_rustls::TlsAcceptor;

use super::eventually;

/// The head of an HTTP response whose body ends with the connection.
pub const HTTP_OK: &str = "HTTP/1.1 200 OK\r\n\r\n";
/// More than Linux buffers for both ends of a connection.
const SOCKET_BUFFER_BYTES: usize = 48 << 20;
/// Where an endless response stops, so that a failing test does not exhaust the machine.
const ENDLESS_BYTES: usize = 256 << 20;

pub struct Flood {
    start: String,
    repeated: String,
}

impl Flood {
    pub fn once(start: &str, rest: &str) -> Self {
        Self::endless(&[start, rest].concat(), "")
    }

    pub fn endless(start: &str, repeated: &str) -> Self {
        Self {
            start: start.to_owned(),
            repeated: repeated.repeat(1 + (64 << 10) / repeated.len().max(1)),
        }
    }

    /// A deeply nested, an oversized and an endless HTTP response.
    pub fn http() -> [Self; 3] {
        let oversized = "HTTP/1.1 200 OK\r\nContent-Length: 9000000000000\r\n\r\n";
        let chunked = "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n";
        [
            Self::once(HTTP_OK, &format!("{{\"a\":{}", "[".repeat(5_000))),
            Self::endless(oversized, " "),
            Self::endless(chunked, &format!("1000\r\n{}\r\n", " ".repeat(0x1000))),
        ]
    }

    /// Returns the bytes that were sent until the client left; `None` if it made no request.
    async fn send(
        &self,
        mut stream: impl AsyncRead + AsyncWrite + Unpin,
        awaits_request: bool,
    ) -> Option<usize> {
        if awaits_request {
            stream.read_u8().await.ok()?;
        }
        let mut sent = 0;
        let mut part = &self.start;
        while !part.is_empty()
            && sent < ENDLESS_BYTES
            && stream.write_all(part.as_bytes()).await.is_ok()
        {
            sent += part.len();
            part = &self.repeated;
        }
        // an unread request would reset the connection; both fail if the client has left
        let _ = stream.shutdown().await;
        let _ = stream.read_to_end(&mut Vec::new()).await;
        Some(sent)
    }
}

/// An object of 53 KB. With its feature `raw_value`, `serde_json` nests 7,000 levels deep to parse it.
pub fn json_nested_in_strings() -> String {
    let open = "[".repeat(120);
    let close = "]".repeat(120);
    (0..60).fold("0".to_owned(), |inner, _| {
        let escaped = inner.replace('\\', r"\u005c").replace('"', r"\u0022");
        format!(r#"{{"$serde_json::private::RawValue":"{open}{escaped}{close}"}}"#)
    })
}

/// A self-signed certificate for 127.0.0.1.
pub struct LoopbackTls {
    pub acceptor: TlsAcceptor,
    certificate: NamedTempFile,
}

impl LoopbackTls {
    pub fn create() -> Self {
        let made = rcgen::generate_simple_self_signed(["127.0.0.1".to_owned()]);
        let made = made.expect("create a certificate");
        let [certificate, key] = [made.cert.pem(), made.signing_key.serialize_pem()].map(|pem| {
            let file = NamedTempFile::new().expect("create a file");
            std::fs::write(&file, pem).expect("write the file");
            file
        });
        let tls = load_tls(certificate.path(), key.path(), &[]).expect("load the certificate");
        Self {
            acceptor: tls.acceptor.clone(),
            certificate,
        }
    }

    /// The value for `outbound.ca_file`.
    pub fn ca_file(&self) -> &str {
        self.certificate.path().to_str().expect("read the path")
    }
}

pub struct FloodServer {
    pub url: String,
    pub tls: LoopbackTls,
    /// The bytes of the last response that has ended.
    sent: Arc<Mutex<Option<usize>>>,
}

impl FloodServer {
    /// The scheme decides whether it uses TLS, and whether it speaks first.
    pub async fn start(scheme: &str, flood: Flood) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0")
            .await
            .expect("bind a free port");
        let address = listener.local_addr().expect("read the address");
        let server = Self {
            url: format!("{scheme}://{address}"),
            tls: LoopbackTls::create(),
            sent: Arc::default(),
        };
        let is_encrypted = ["https", "smtps"].contains(&scheme);
        let awaits_request = !scheme.starts_with("smtp");
        let acceptor = server.tls.acceptor.clone();
        let sent = server.sent.clone();
        tokio::spawn(async move {
            while let Ok((stream, _)) = listener.accept().await {
                let bytes = if is_encrypted {
                    let Ok(stream) = acceptor.accept(stream).await else {
                        continue;
                    };
                    flood.send(stream, awaits_request).await
                } else {
                    flood.send(stream, awaits_request).await
                };
                if bytes.is_some() {
                    *sent.lock() = bytes;
                }
            }
        });
        server
    }

    /// Waits until the client has left, and asserts that it has not read much more than its limit.
    pub async fn expect_left_within(&self, bytes_max: usize) {
        eventually("the client leaves", async || self.sent.lock().is_some()).await;
        let sent = self.sent.lock().expect("find the count");
        assert!(sent <= bytes_max + SOCKET_BUFFER_BYTES, "{sent} bytes");
    }
}
