//! Socket: the stream below hyper, which records what hyper does not report about an exchange.
//!
//! It also hides write errors during an upload. A service may answer 413 and close without reading the
//! body, and hyper would give up before it has read that answer. Reading then reports the closed connection.

use std::io::{self, IoSlice};
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::Relaxed;
use std::task::{Context, Poll};

use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};

use super::connect::Stream;

pub(super) struct Socket {
    pub stream: Box<dyn Stream>,
    pub traffic: Arc<Traffic>,
}

/// What has happened on a socket during its current exchange.
#[derive(Default)]
pub(super) struct Traffic {
    is_upload: AtomicBool,
    has_read: AtomicBool,
    is_write_blocked: AtomicBool,
    has_write_failed: AtomicBool,
}

impl Traffic {
    pub fn begin_exchange(&self, is_upload: bool) {
        self.is_upload.store(is_upload, Relaxed);
        self.has_read.store(false, Relaxed);
    }

    /// Whether any byte of a response has arrived.
    pub fn has_read(&self) -> bool {
        self.has_read.load(Relaxed)
    }

    /// Whether the socket has taken everything that hyper has tried to write.
    pub fn is_flushed(&self) -> bool {
        !self.is_write_blocked.load(Relaxed) && !self.has_write_failed.load(Relaxed)
    }

    /// Returns the result for hyper, which is `success` in place of a hidden error.
    fn record_write<T>(&self, result: Poll<io::Result<T>>, success: T) -> Poll<io::Result<T>> {
        self.is_write_blocked.store(result.is_pending(), Relaxed);
        if matches!(result, Poll::Ready(Err(_))) && self.is_upload.load(Relaxed) {
            self.has_write_failed.store(true, Relaxed);
            return Poll::Ready(Ok(success));
        }
        result
    }
}

impl AsyncRead for Socket {
    fn poll_read(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        let before = buffer.filled().len();
        let result = Pin::new(&mut self.stream).poll_read(cx, buffer);
        if buffer.filled().len() > before {
            self.traffic.has_read.store(true, Relaxed);
        }
        result
    }
}

impl AsyncWrite for Socket {
    fn poll_write(
        self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        self.poll_write_vectored(cx, &[IoSlice::new(bytes)])
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        slices: &[IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        let length: usize = slices.iter().map(|slice| slice.len()).sum();
        // the service must not get a body with a gap
        if self.traffic.has_write_failed.load(Relaxed) {
            return Poll::Ready(Ok(length));
        }
        let stream = Pin::new(&mut self.stream);
        // `send` costs the kernel less than `writev`, which goes through the file layer
        let result = if let [only] = slices {
            stream.poll_write(cx, only)
        } else {
            stream.poll_write_vectored(cx, slices)
        };
        self.traffic.record_write(result, length)
    }

    fn is_write_vectored(&self) -> bool {
        self.stream.is_write_vectored()
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        let result = Pin::new(&mut self.stream).poll_flush(cx);
        self.traffic.record_write(result, ())
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_shutdown(cx)
    }
}
