//! Wire: what a node and a site send on a stream. Nodes of two releases must agree on it.
//!
//! The caller's bytes are plain. Those of the site are frames, each after its length in two bytes. The first
//! is the reply to the call, and an empty one is the regular end. Without that, a response that has broken
//! off could look complete, because a cancelled stream ends like any other.

use std::io;
use std::net::IpAddr;
use std::pin::Pin;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use sojourn_base::limits::proxy::CONNECT_TIMEOUT;
use tokio::io::{AsyncRead, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _, ReadBuf};

use crate::upstream::connect::Stream;
use crate::upstream::error::UpstreamError;

/// With its length, such a frame fills one of HTTP/2.
pub const FRAME_BYTES_MAX: usize = (16 << 10) - 2;

/// The first byte of a reply. The cause follows that of a failure.
const AGREED: u8 = 0;
const FAILED_FOR_NOW: u8 = 1;
const REFUSED: u8 = 2;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Purpose {
    /// Connects to the upstream within this time.
    Connect(Duration),
    /// Only asks what the site's probes have found.
    Health,
    /// Asks for the addresses of the upstream's name. They follow the reply. An older site refuses it.
    Addresses,
}

pub struct Call<'a> {
    pub purpose: Purpose,
    pub app: &'a str,
    /// The upstream with its pinned certificates.
    pub server: &'a str,
    /// One of the addresses that the site has listed; `None`: the site chooses.
    pub address: Option<IpAddr>,
}

impl<'a> Call<'a> {
    pub fn encode(&self) -> String {
        let purpose = match self.purpose {
            Purpose::Connect(limit) => limit.as_millis().to_string(),
            Purpose::Health => "health".to_owned(),
            Purpose::Addresses => "addresses".to_owned(),
        };
        let address = self.address.map(|ip| ip.to_string()).unwrap_or_default();
        format!("{purpose}\n{}\n{}\n{address}", self.app, self.server)
    }

    /// Ignores further lines, which a later release may add.
    pub fn decode(text: &'a str) -> Option<Self> {
        let mut lines = text.lines();
        let purpose = match lines.next()? {
            "health" => Purpose::Health,
            "addresses" => Purpose::Addresses,
            ms => Purpose::Connect(Duration::from_millis(ms.parse().ok()?).min(CONNECT_TIMEOUT)),
        };
        Some(Self {
            purpose,
            app: lines.next()?,
            server: lines.next()?,
            address: lines.next().and_then(|line| line.parse().ok()),
        })
    }
}

pub async fn write_frame(to: &mut (impl AsyncWrite + Unpin), content: &[u8]) -> io::Result<()> {
    let length = u16::try_from(content.len()).map_err(io::Error::other)?;
    let frame = [&length.to_be_bytes()[..], content].concat();
    to.write_all(&frame).await?;
    to.flush().await
}

/// Writes one address a line, and the regular end.
pub async fn write_addresses(
    to: &mut (impl AsyncWrite + Unpin),
    addresses: &[IpAddr],
) -> io::Result<()> {
    let lines: Vec<String> = addresses.iter().map(ToString::to_string).collect();
    if !lines.is_empty() {
        write_frame(to, lines.join("\n").as_bytes()).await?;
    }
    write_frame(to, &[]).await
}

/// `None` if the list is incomplete or malformed.
pub async fn read_addresses(from: Box<dyn Stream>) -> Option<Vec<IpAddr>> {
    let mut lines = String::new();
    let mut limited = from.take(FRAME_BYTES_MAX as u64);
    limited.read_to_string(&mut lines).await.ok()?;
    lines.lines().map(|line| line.parse().ok()).collect()
}

pub fn encode_reply(failure: Option<&UpstreamError>) -> Vec<u8> {
    let Some(error) = failure else {
        return vec![AGREED];
    };
    let kind = if error.is_temporary() {
        FAILED_FOR_NOW
    } else {
        REFUSED
    };
    let reply = [kind].into_iter().chain(error.to_string().into_bytes());
    reply.take(FRAME_BYTES_MAX).collect()
}

/// The caller's end of a stream.
pub struct SiteStream {
    stream: Box<dyn Stream>,
    /// A stolen node would not close its streams when it is removed.
    is_member: Box<dyn Fn() -> bool + Send>,
    length: [u8; 2],
    length_bytes_read: usize,
    left_in_frame: usize,
    has_ended: bool,
}

impl SiteStream {
    pub fn new(stream: Box<dyn Stream>, is_member: Box<dyn Fn() -> bool + Send>) -> Self {
        Self {
            stream,
            is_member,
            length: [0; 2],
            length_bytes_read: 0,
            left_in_frame: 0,
            has_ended: false,
        }
    }

    pub async fn read_reply(&mut self) -> io::Result<Result<(), UpstreamError>> {
        let kind = self.read_u8().await?;
        let mut cause = vec![0; self.left_in_frame];
        self.read_exact(&mut cause).await?;
        if kind == AGREED {
            return Ok(Ok(()));
        }
        Ok(Err(UpstreamError::AtSite {
            cause: String::from_utf8_lossy(&cause).into_owned(),
            is_temporary: kind == FAILED_FOR_NOW,
        }))
    }

    fn check_member(&self) -> io::Result<()> {
        if (self.is_member)() {
            return Ok(());
        }
        Err(io::Error::other("the site was removed from the cluster"))
    }
}

/// Reads at least one byte.
fn poll_bytes(
    stream: &mut (impl AsyncRead + Unpin),
    cx: &mut Context<'_>,
    space: &mut [u8],
) -> Poll<io::Result<usize>> {
    let mut buffer = ReadBuf::new(space);
    ready!(Pin::new(stream).poll_read(cx, &mut buffer))?;
    Poll::Ready(match buffer.filled().len() {
        0 => Err(io::ErrorKind::ConnectionReset.into()),
        read => Ok(read),
    })
}

impl AsyncRead for SiteStream {
    fn poll_read(
        self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        let this = self.get_mut();
        this.check_member()?;
        while this.left_in_frame == 0 && !this.has_ended {
            let space = &mut this.length[this.length_bytes_read..];
            this.length_bytes_read += ready!(poll_bytes(&mut this.stream, cx, space))?;
            if this.length_bytes_read == this.length.len() {
                this.length_bytes_read = 0;
                this.left_in_frame = usize::from(u16::from_be_bytes(this.length));
                this.has_ended = this.left_in_frame == 0;
            }
        }
        let wanted = this.left_in_frame.min(buffer.remaining());
        if wanted > 0 {
            let space = buffer.initialize_unfilled_to(wanted);
            let read = ready!(poll_bytes(&mut this.stream, cx, space))?;
            buffer.advance(read);
            this.left_in_frame -= read;
        }
        Poll::Ready(Ok(()))
    }
}

impl AsyncWrite for SiteStream {
    fn poll_write(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        self.check_member()?;
        Pin::new(&mut self.stream).poll_write(cx, bytes)
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_flush(cx)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_shutdown(cx)
    }
}

#[cfg(test)]
mod tests {
    use tokio::io::duplex;

    use super::*;

    #[tokio::test]
    async fn only_the_empty_frame_ends_a_stream() {
        let sent: &'static [u8] = b"\0\x02ab\0\x01c\0\0";
        for length in 0..=sent.len() {
            let (near, mut far) = duplex(1);
            tokio::spawn(async move { far.write_all(&sent[..length]).await });
            let mut stream = SiteStream::new(Box::new(near), Box::new(|| true));
            let mut received = Vec::new();
            let result = stream.read_to_end(&mut received).await;
            assert_eq!(result.ok(), (length == sent.len()).then_some(3));
            assert!(b"abc".starts_with(&received));
        }
    }

    #[tokio::test]
    async fn nothing_passes_to_or_from_removed_site() {
        let (near, mut far) = duplex(64);
        write_frame(&mut far, b"a").await.unwrap();
        let mut stream = SiteStream::new(Box::new(near), Box::new(|| false));
        assert!(stream.read_u8().await.is_err());
        assert!(stream.write_u8(0).await.is_err());
    }
}
