//! Framing: bodies of HTTP/1.1, written and read in pieces. `None` means that the connection broke.

use std::fmt;
use std::hash::{DefaultHasher, Hasher as _};

use bytes::Bytes;
use tokio::io::{AsyncBufReadExt as _, AsyncReadExt as _, AsyncWriteExt as _};
use tokio::task::yield_now;

use crate::fixtures::http_wire::{Head, Wire};

/// Bytes that a failed assertion does not print.
#[derive(Default, PartialEq, Eq)]
pub struct Content(pub Bytes);

impl fmt::Debug for Content {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut hasher = DefaultHasher::new();
        hasher.write(&self.0);
        write!(f, "{} bytes, hash {:x}", self.0.len(), hasher.finish())
    }
}

/// How the reader finds the end of a body.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Framing {
    Length,
    Chunked,
    Close,
}

#[derive(Debug)]
pub struct Body {
    pub content: Content,
    pub framing: Framing,
    pub write_bytes: usize,
    /// The reader lets all other tasks run after this many bytes, so a small number makes it slow.
    pub read_bytes: usize,
}

impl Body {
    pub fn header_line(&self) -> String {
        match self.framing {
            Framing::Length => format!("Content-Length: {}\r\n", self.content.0.len()),
            Framing::Chunked => "Transfer-Encoding: chunked\r\n".to_owned(),
            Framing::Close => String::new(),
        }
    }

    pub async fn write(&self, wire: &mut Wire) -> Option<()> {
        self.write_first(wire, self.content.0.len()).await?;
        if self.framing == Framing::Chunked {
            wire.0.write_all(b"0\r\n\r\n").await.ok()?;
        }
        Some(())
    }

    pub async fn write_first(&self, wire: &mut Wire, length: usize) -> Option<()> {
        for piece in self.content.0[..length].chunks(self.write_bytes) {
            if self.framing == Framing::Chunked {
                let size = format!("{:x}\r\n", piece.len());
                let chunk = [size.as_bytes(), piece, b"\r\n"].concat();
                wire.0.write_all(&chunk).await.ok()?;
            } else {
                wire.0.write_all(piece).await.ok()?;
            }
        }
        Some(())
    }
}

/// Reads the body that follows `head`, at most `step` bytes at a time.
pub async fn read_body(wire: &mut Wire, head: &Head, step: usize) -> Option<Content> {
    let mut bytes = Vec::new();
    if !head.values("transfer-encoding").is_empty() {
        loop {
            let mut line = String::new();
            wire.0.read_line(&mut line).await.ok()?;
            let length = usize::from_str_radix(line.trim(), 16).ok()?;
            bytes.append(&mut read_exactly(wire, length, step).await?);
            wire.0.read_exact(&mut [0; 2]).await.ok()?;
            if length == 0 {
                break;
            }
        }
    } else if let Some(length) = head.values("content-length").pop() {
        let length = length.parse().expect("parse the length");
        bytes = read_exactly(wire, length, step).await?;
    } else if head.0.starts_with("HTTP/") {
        wire.0.read_to_end(&mut bytes).await.ok()?;
    }
    Some(Content(bytes.into()))
}

async fn read_exactly(wire: &mut Wire, length: usize, step: usize) -> Option<Vec<u8>> {
    let mut bytes = vec![0; length];
    for piece in bytes.chunks_mut(step) {
        wire.0.read_exact(piece).await.ok()?;
        yield_now().await;
    }
    Some(bytes)
}
