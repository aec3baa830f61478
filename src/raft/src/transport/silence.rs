//! Silence: ends a connection on which nothing moves, however long its transfers take.
//!
//! A ping cannot tell that, because on a thin link it waits behind the data. So any byte from the
//! peer is progress, such as the window updates that acknowledge a transfer. So is a full socket
//! that accepts data again. Pings only keep an idle connection from being silent.

use std::io::{self, IoSlice};
use std::pin::Pin;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::time::{Instant, Interval, MissedTickBehavior, interval_at};

/// How long a connection with log entries or snapshots may be silent.
pub const SILENCE_MAX: Duration = Duration::from_secs(15);
/// How many bytes may be in transit unread. The receiver acknowledges each third, which takes 6 s at
/// 1 Mbit/s.
pub const WINDOW_BYTES: u32 = 2 << 20;
/// Silence is counted in ticks, so that a pause of this process is not blamed on the peer.
pub const TICK: Duration = Duration::from_millis(250);

/// A stream that fails with `TimedOut` when it has been silent for too long.
pub struct WatchedStream<S> {
    stream: S,
    is_too_long: Box<dyn FnMut(Duration) -> bool + Send + Sync>,
    ticks: Interval,
    silence: Duration,
    is_full: bool,
    has_timed_out: bool,
}

impl<S: Unpin> WatchedStream<S> {
    /// Calls `is_too_long` with the current silence, several times a second.
    pub fn new(
        stream: S,
        is_too_long: impl FnMut(Duration) -> bool + Send + Sync + 'static,
    ) -> Self {
        let mut ticks = interval_at(Instant::now() + TICK, TICK);
        ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
        Self {
            stream,
            is_too_long: Box::new(is_too_long),
            ticks,
            silence: Duration::ZERO,
            is_full: false,
            has_timed_out: false,
        }
    }

    /// Replaces the rule that the stream was created with.
    pub fn set_limit(&mut self, is_too_long: impl FnMut(Duration) -> bool + Send + Sync + 'static) {
        self.is_too_long = Box::new(is_too_long);
    }

    pub fn get_ref(&self) -> &S {
        &self.stream
    }

    fn poll_timeout<T>(&mut self, cx: &mut Context<'_>) -> Poll<io::Result<T>> {
        while !self.has_timed_out {
            ready!(self.ticks.poll_tick(cx));
            self.has_timed_out = (self.is_too_long)(self.silence);
            self.silence += TICK;
        }
        Poll::Ready(Err(io::ErrorKind::TimedOut.into()))
    }
}

impl<S: AsyncRead + Unpin> AsyncRead for WatchedStream<S> {
    fn poll_read(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        let read = Pin::new(&mut self.stream).poll_read(cx, buffer);
        if read.is_pending() {
            return self.poll_timeout(cx);
        }
        self.silence = Duration::ZERO;
        read
    }
}

impl<S: AsyncWrite + Unpin> AsyncWrite for WatchedStream<S> {
    fn poll_write(
        self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        data: &[u8],
    ) -> Poll<io::Result<usize>> {
        self.poll_write_vectored(cx, &[IoSlice::new(data)])
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        data: &[IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        let written = Pin::new(&mut self.stream).poll_write_vectored(cx, data);
        let was_full = std::mem::replace(&mut self.is_full, written.is_pending());
        if written.is_pending() {
            return self.poll_timeout(cx);
        }
        if was_full {
            self.silence = Duration::ZERO;
        }
        written
    }

    fn is_write_vectored(&self) -> bool {
        self.stream.is_write_vectored()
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
    use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _, duplex};
    use tokio::time::{sleep, timeout};

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn slow_transfer_lasts_until_it_stops() {
        let (near, mut far) = duplex(1);
        let mut near = WatchedStream::new(near, |silence| silence >= SILENCE_MAX);
        let read_slowly = async {
            for _ in 0..9 {
                sleep(SILENCE_MAX / 2).await;
                far.read_u8().await?;
            }
            Ok(())
        };
        tokio::try_join!(near.write_all(&[0; 10]), read_slowly).expect("transfer slowly");
        let error = near.write_u8(0).await.expect_err("write to a silent peer");
        assert_eq!(error.kind(), io::ErrorKind::TimedOut);
    }

    #[tokio::test(start_paused = true)]
    async fn filling_a_buffer_is_no_progress() {
        let (near, _far) = duplex(100);
        let mut near = WatchedStream::new(near, |silence| silence >= SILENCE_MAX);
        let most_of_the_limit = SILENCE_MAX * 2 / 3;
        assert!(timeout(most_of_the_limit, near.read_u8()).await.is_err());
        near.write_u8(0).await.expect("write to the buffer");
        let read = timeout(most_of_the_limit, near.read_u8()).await;
        assert!(matches!(read, Ok(Err(_))), "{read:?}");
    }
}
