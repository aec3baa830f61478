//! Limited stream: a connection that fails once the SMTP server has sent too much.
//!
//! lettre checks the length of a line only when it is complete, and parses a reply again after each
//! line. So bytes limit the memory, and lines the CPU time. Lines can be counted only above TLS, which
//! is why `smtp` does not leave TLS to lettre.

use std::fmt::Debug;
use std::io;
use std::net::SocketAddr;
use std::pin::Pin;
use std::task::{Context, Poll, ready};

use lettre::transport::smtp::client::AsyncTokioStream;
use sojourn_base::limits::{SMTP_REPLIES_BYTES_MAX, SMTP_REPLIES_LINES_MAX};
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};

pub(super) trait Stream: AsyncRead + AsyncWrite + Debug + Send + Sync + Unpin {}

impl<S: AsyncRead + AsyncWrite + Debug + Send + Sync + Unpin> Stream for S {}

#[derive(Debug)]
pub(super) struct LimitedStream {
    stream: Box<dyn Stream>,
    /// Is read before the server's bytes.
    prefix: &'static [u8],
    bytes: usize,
    lines: usize,
}

impl LimitedStream {
    pub fn new(stream: impl Stream + 'static) -> Self {
        Self {
            stream: Box::new(stream),
            prefix: b"",
            bytes: 0,
            lines: 0,
        }
    }

    /// lettre expects a greeting on each stream, but a server does not repeat it after `STARTTLS`.
    pub fn after_starttls(stream: impl Stream + 'static) -> Self {
        Self {
            prefix: b"220 ready\r\n",
            ..Self::new(stream)
        }
    }

    fn check_limits(&self) -> io::Result<()> {
        if self.bytes <= SMTP_REPLIES_BYTES_MAX && self.lines <= SMTP_REPLIES_LINES_MAX {
            return Ok(());
        }
        let kib = SMTP_REPLIES_BYTES_MAX >> 10;
        Err(io::Error::other(format!(
            "the server's replies exceed {kib} KiB or {SMTP_REPLIES_LINES_MAX} lines"
        )))
    }
}

impl AsyncRead for LimitedStream {
    fn poll_read(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buf: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        if !self.prefix.is_empty() {
            return Pin::new(&mut self.prefix).poll_read(cx, buf);
        }
        // after an error, lettre would wait for the reply to `QUIT`
        self.check_limits()?;
        let start = buf.filled().len();
        ready!(Pin::new(&mut self.stream).poll_read(cx, buf))?;
        for byte in &buf.filled()[start..] {
            self.bytes += 1;
            self.lines += usize::from(*byte == b'\n');
        }
        Poll::Ready(self.check_limits())
    }
}

impl AsyncWrite for LimitedStream {
    fn poll_write(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buf: &[u8],
    ) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.stream).poll_write(cx, buf)
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_flush(cx)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_shutdown(cx)
    }
}

impl AsyncTokioStream for LimitedStream {
    /// A connection never asks for it.
    fn peer_addr(&self) -> io::Result<SocketAddr> {
        Err(io::ErrorKind::Unsupported.into())
    }
}
