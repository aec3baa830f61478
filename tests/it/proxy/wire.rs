//! Wire: both ends of HTTP/1.1 without a library, so that a test sees the bytes that the proxy sends.

use std::sync::Arc;

use parking_lot::Mutex;
use tokio::io::{AsyncBufReadExt as _, AsyncReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::{TcpListener, TcpStream};

pub struct Wire(pub BufReader<TcpStream>);

/// The first line and the headers of a message.
#[derive(Debug, Clone)]
pub struct Head(pub String);

impl Head {
    /// The target of a request, or the status of a response.
    pub fn subject(&self) -> &str {
        self.0.split(' ').nth(1).expect("read the first line")
    }

    pub fn is_probe(&self) -> bool {
        self.values("user-agent") == ["sojourn-probe"]
    }

    pub fn values(&self, name: &str) -> Vec<&str> {
        let lines = self.0.lines().filter_map(|line| line.split_once(':'));
        let named = lines.filter(|(found, _)| found.eq_ignore_ascii_case(name));
        named.map(|(_, value)| value.trim()).collect()
    }
}

impl Wire {
    pub async fn connect(url: &str) -> Self {
        let stream = TcpStream::connect(url.trim_start_matches("http://")).await;
        Self::new(stream.expect("connect to the node"))
    }

    fn new(stream: TcpStream) -> Self {
        stream.set_nodelay(true).expect("set TCP_NODELAY");
        Self(BufReader::new(stream))
    }

    pub async fn write(&mut self, bytes: impl AsRef<[u8]>) {
        let written = self.0.write_all(bytes.as_ref()).await;
        written.expect("write to the connection");
    }

    /// `None` if the connection closes first.
    async fn read_line(&mut self) -> Option<String> {
        let mut line = String::new();
        self.0.read_line(&mut line).await.ok()?;
        line.ends_with("\r\n").then_some(line)
    }

    async fn read_lines(&mut self) -> Option<String> {
        let mut lines = String::new();
        loop {
            match self.read_line().await?.as_str() {
                "\r\n" => return Some(lines),
                line => lines += line,
            }
        }
    }

    pub async fn try_head(&mut self) -> Option<Head> {
        self.read_lines().await.map(Head)
    }

    pub async fn head(&mut self) -> Head {
        self.try_head().await.expect("read a head")
    }

    async fn read_text(&mut self, length: usize) -> Option<String> {
        let mut bytes = vec![0; length];
        self.0.read_exact(&mut bytes).await.ok()?;
        String::from_utf8(bytes).ok()
    }

    pub async fn expect(&mut self, text: &str) {
        assert_eq!(self.read_text(text.len()).await.as_deref(), Some(text));
    }

    /// The body, followed by its trailers. `None` if it breaks off.
    pub async fn body(&mut self, head: &Head) -> Option<String> {
        if head.values("transfer-encoding").is_empty() {
            let length = head.values("content-length").pop().unwrap_or("0");
            return self.read_text(length.parse().ok()?).await;
        }
        let mut body = String::new();
        loop {
            match usize::from_str_radix(self.read_line().await?.trim(), 16).ok()? {
                0 => return Some(body + &self.read_lines().await?),
                length => body += &self.read_text(length).await?,
            }
            self.read_line().await?;
        }
    }

    /// Waits until the other end closes the connection. Returns what it has still sent.
    pub async fn rest(&mut self) -> String {
        let mut bytes = Vec::new();
        // a reset closes it too
        let _ = self.0.read_to_end(&mut bytes).await;
        String::from_utf8_lossy(&bytes).into_owned()
    }
}

/// A service whose connections the test handles.
pub struct ManualService {
    pub url: String,
    listener: TcpListener,
}

impl ManualService {
    pub async fn start() -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await;
        let listener = listener.expect("bind a free port");
        let url = format!("http://{}", listener.local_addr().expect("read the port"));
        Self { url, listener }
    }

    pub async fn accept(&self) -> Wire {
        Wire::new(self.listener.accept().await.expect("accept").0)
    }

    /// The next connection with a request, and its head. It answers the node's probes meanwhile.
    pub async fn request(&self) -> (Wire, Head) {
        loop {
            let mut wire = self.accept().await;
            match wire.try_head().await {
                Some(head) if head.is_probe() => {
                    _ = wire.0.write_all(b"HTTP/1.1 204 No Content\r\n\r\n").await
                }
                Some(head) => return (wire, head),
                None => {}
            }
        }
    }
}

/// A service that records each request, and responds with its head.
pub struct EchoService {
    pub url: String,
    received: Arc<Mutex<Vec<(Head, String)>>>,
}

impl EchoService {
    pub async fn start() -> Self {
        let service = ManualService::start().await;
        let echo = Self {
            url: service.url.clone(),
            received: Arc::default(),
        };
        let received = echo.received.clone();
        tokio::spawn(async move {
            loop {
                tokio::spawn(echo_requests(service.accept().await, received.clone()));
            }
        });
        echo
    }

    /// The heads and bodies since the last call, without those of probes.
    pub fn take(&self) -> Vec<(Head, String)> {
        let mut received = self.take_with_probes();
        received.retain(|(head, _)| !head.is_probe());
        received
    }

    pub fn take_with_probes(&self) -> Vec<(Head, String)> {
        std::mem::take(&mut self.received.lock())
    }

    /// The only request since the last call.
    pub fn take_one(&self) -> Head {
        let mut received = self.take();
        assert_eq!(received.len(), 1, "{received:?}");
        received.remove(0).0
    }
}

async fn echo_requests(mut wire: Wire, received: Arc<Mutex<Vec<(Head, String)>>>) {
    while let Some(lines) = wire.read_lines().await {
        let head = Head(lines.clone());
        let body = wire.body(&head).await;
        received.lock().push((head, body.unwrap_or_default()));
        let length = lines.len();
        let response = format!("HTTP/1.1 200 OK\r\nContent-Length: {length}\r\n\r\n{lines}");
        if wire.0.write_all(response.as_bytes()).await.is_err() {
            return;
        }
    }
}
