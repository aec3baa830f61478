//! Wire: a minimal Redis client that shows every reply as text.
//!
//! `+OK`, `-ERR …`, `:1`, `$text`, `_` (null), `,1.5`, `=txt:…`, `[a, b]`, `~[a]` (a set), `>[a]`
//! (a push), `{a: b}` (a map).

use std::net::SocketAddr;
use std::pin::Pin;
use std::time::Duration;

use tokio::io::{AsyncRead, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _};
use tokio::net::TcpStream;

pub use crate::kit::resp::encode_command;
use crate::kit::resp::reply_length;

/// The longest wait for a reply, chosen for a busy machine.
const REPLY_TIMEOUT: Duration = Duration::from_secs(60);

trait ByteStream: AsyncRead + AsyncWrite + Unpin + Send {}
impl<T: AsyncRead + AsyncWrite + Unpin + Send> ByteStream for T {}

/// A connection to a Redis server.
pub struct RespClient {
    stream: Box<dyn ByteStream>,
    buffer: Vec<u8>,
}

impl RespClient {
    /// Connects to this address.
    pub async fn connect(address: SocketAddr) -> Self {
        let stream = TcpStream::connect(address).await.expect("connect to Redis");
        stream.set_nodelay(true).expect("disable Nagle's algorithm");
        Self::new(stream)
    }

    /// Uses an open stream, such as one with TLS.
    pub fn new(stream: impl AsyncRead + AsyncWrite + Unpin + Send + 'static) -> Self {
        Self {
            stream: Box::new(stream),
            buffer: Vec::new(),
        }
    }

    /// Runs a command and returns its reply.
    pub async fn run(&mut self, words: &[&str]) -> String {
        self.run_bytes(&words.iter().map(|word| word.as_bytes()).collect::<Vec<_>>())
            .await
    }

    /// Runs a command and returns its reply; `None` if the connection is closed.
    pub async fn try_run(&mut self, words: &[&str]) -> Option<String> {
        self.send_bytes(&encode_command(
            &words.iter().map(|word| word.as_bytes()).collect::<Vec<_>>(),
        ))
        .await;
        self.try_read_reply().await
    }

    /// Runs a command whose arguments are separated by spaces.
    pub async fn run_line(&mut self, line: &str) -> String {
        self.run(&line.split(' ').collect::<Vec<_>>()).await
    }

    /// Runs a command with binary arguments.
    pub async fn run_bytes(&mut self, words: &[&[u8]]) -> String {
        self.send_bytes(&encode_command(words)).await;
        self.read_reply().await
    }

    /// Sends several commands at once and returns their replies.
    pub async fn pipeline(&mut self, lines: &[&str]) -> Vec<String> {
        let request: Vec<u8> = lines.iter().flat_map(|line| encode_line(line)).collect();
        self.send_bytes(&request).await;
        let mut replies = Vec::new();
        for _ in lines {
            replies.push(self.read_reply().await);
        }
        replies
    }

    /// Sends bytes unchanged.
    pub async fn send_bytes(&mut self, bytes: &[u8]) {
        // the server may close the connection before it has read everything
        let _ = self.stream.write_all(bytes).await;
        let _ = self.stream.flush().await;
    }

    /// Reads the next reply.
    pub async fn read_reply(&mut self) -> String {
        self.try_read_reply().await.expect("read a reply")
    }

    /// Reads the next reply; `None` if the connection is closed.
    pub async fn try_read_reply(&mut self) -> Option<String> {
        Some(format_reply(&self.try_read_raw_reply().await?))
    }

    /// Reads the bytes of the next reply; `None` if the connection is closed.
    pub async fn try_read_raw_reply(&mut self) -> Option<Vec<u8>> {
        loop {
            if let Some(end) = reply_length(&self.buffer) {
                let rest = self.buffer.split_off(end);
                return Some(std::mem::replace(&mut self.buffer, rest));
            }
            // large, because each chunk parses the reply from its start
            let mut chunk = vec![0; 1 << 18];
            let read =
                tokio::time::timeout(REPLY_TIMEOUT, Pin::new(&mut self.stream).read(&mut chunk))
                    .await;
            match read.expect("read a reply in time") {
                Ok(0) | Err(_) => return None,
                Ok(n) => self.buffer.extend_from_slice(&chunk[..n]),
            }
        }
    }

    /// Reads this many bytes.
    pub async fn read_exact(&mut self, bytes: &mut [u8]) {
        let buffered = self.buffer.len().min(bytes.len());
        bytes[..buffered].copy_from_slice(&self.buffer[..buffered]);
        self.buffer.drain(..buffered);
        let read = tokio::time::timeout(
            REPLY_TIMEOUT,
            self.stream.read_exact(&mut bytes[buffered..]),
        )
        .await;
        read.expect("read in time").expect("read the bytes");
    }

    /// Reads until the server closes the connection.
    pub async fn read_until_closed(&mut self) -> String {
        let mut rest = std::mem::take(&mut self.buffer);
        let mut chunk = [0; 4096];
        loop {
            let read = tokio::time::timeout(REPLY_TIMEOUT, self.stream.read(&mut chunk)).await;
            match read.expect("wait for the end of the connection") {
                Ok(0) | Err(_) => return String::from_utf8_lossy(&rest).into_owned(),
                Ok(n) => rest.extend_from_slice(&chunk[..n]),
            }
        }
    }
}

fn encode_line(line: &str) -> Vec<u8> {
    encode_command(&line.split(' ').map(str::as_bytes).collect::<Vec<_>>())
}

/// The text of the line at `at`, and the start of the next line.
fn read_line(bytes: &[u8], at: usize) -> Option<(&str, usize)> {
    let end = bytes[at..].windows(2).position(|two| two == b"\r\n")?;
    Some((
        std::str::from_utf8(&bytes[at..at + end]).expect("read the line as UTF-8"),
        at + end + 2,
    ))
}

fn format_reply(bytes: &[u8]) -> String {
    format_reply_at(bytes, 0).0
}

fn format_reply_at(bytes: &[u8], at: usize) -> (String, usize) {
    let (text, mut next) = read_line(bytes, at).expect("read a complete line");
    let (sign, rest) = text.split_at(1);
    let count: i64 = rest.parse().unwrap_or(-1);
    let mut parts = |count: i64| {
        let mut items = Vec::new();
        for _ in 0..count {
            let (part, after) = format_reply_at(bytes, next);
            items.push(part);
            next = after;
        }
        (items, next)
    };
    match sign {
        "$" | "*" if count < 0 => ("_".into(), next),
        "$" | "=" => {
            let end = next + count as usize;
            (
                format!("{sign}{}", String::from_utf8_lossy(&bytes[next..end])),
                end + 2,
            )
        }
        "*" | "~" | ">" => {
            let (items, next) = parts(count);
            (
                format!("{}[{}]", sign.trim_start_matches('*'), items.join(", ")),
                next,
            )
        }
        "%" => {
            let (items, next) = parts(count * 2);
            let pairs: Vec<_> = items.chunks(2).map(|pair| pair.join(": ")).collect();
            (format!("{{{}}}", pairs.join(", ")), next)
        }
        _ => (text.to_owned(), next),
    }
}
