//! Sending: writes replies to a client that may read them late, or never.
//!
//! redis-py and phpredis send a whole pipeline before they read. So while replies wait, the node reads ahead;
//! otherwise both sides would wait for each other. Beyond the limit, it discards the rest of the pipeline, so
//! that the client gets to the error. A client that has closed its connection still gets its commands run.

use std::future::poll_fn;
use std::io::{self, ErrorKind};
use std::pin::{Pin, pin};
use std::task::{Context, Poll, ready};
use std::time::Duration;

use bytes::BytesMut;
use futures_util::poll;
use sojourn_base::limits::{
    REDIS_APP_READ_AHEAD_BYTES_MAX, REDIS_DISCARDED_REPLY_BYTES_MAX, REDIS_READ_AHEAD_BYTES_MAX,
};
use tokio::time::timeout;

use super::client_session::ClientSession;
use super::connection::RespConnection;
use super::lane_stream::Transport;

/// Largest write buffer that is kept for the next replies.
const KEPT_WRITE_BUFFER_BYTES: usize = 64 << 10;
/// How long replies wait before the node reads ahead. A client that reads while it sends needs no memory for that.
const READ_AHEAD_DELAY: Duration = Duration::from_millis(50);
/// How long they wait at the limit before the pipeline fails. Such a client may only be slow.
const OVERFLOW_DELAY: Duration = Duration::from_secs(3);

impl<S: Transport> RespConnection<S> {
    /// Sends the write buffer, within a time limit.
    pub(super) async fn flush(&mut self, session: &mut ClientSession) -> io::Result<()> {
        if self.write_buffer.is_empty() {
            return Ok(());
        }
        // the system usually takes small replies at once, so most need no timer
        let sent = match poll!(poll_fn(|context| self.poll_send(context))) {
            Poll::Ready(sent) => sent,
            // boxed, so that the task of each client stays small
            Poll::Pending => Box::pin(timeout(self.sending.timeout, self.send_slowly(session)))
                .await
                .unwrap_or_else(|_| {
                    Err(io::Error::new(
                        ErrorKind::TimedOut,
                        "the client does not read",
                    ))
                }),
        };
        if let Err(error) = sent {
            let has_closed = matches!(
                error.kind(),
                ErrorKind::BrokenPipe | ErrorKind::ConnectionReset
            );
            self.sending.discarded_bytes += self.write_buffer.len();
            if !has_closed || self.sending.discarded_bytes > REDIS_DISCARDED_REPLY_BYTES_MAX {
                return Err(error);
            }
        }
        self.sending.sent_bytes = 0;
        if self.write_buffer.capacity() > KEPT_WRITE_BUFFER_BYTES {
            self.write_buffer = BytesMut::new();
        } else {
            self.write_buffer.clear();
        }
        Ok(())
    }

    fn poll_send(&mut self, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        while self.sending.sent_bytes < self.write_buffer.len() {
            let unsent = &self.write_buffer[self.sending.sent_bytes..];
            match ready!(Pin::new(&mut self.stream).poll_write(context, unsent))? {
                0 => return Poll::Ready(Err(ErrorKind::WriteZero.into())),
                length => self.sending.sent_bytes += length,
            }
        }
        // TLS buffers
        Pin::new(&mut self.stream).poll_flush(context)
    }

    /// Sends the rest of the write buffer, and reads meanwhile.
    async fn send_slowly(&mut self, session: &mut ClientSession) -> io::Result<()> {
        if let Ok(sent) =
            timeout(READ_AHEAD_DELAY, poll_fn(|context| self.poll_send(context))).await
        {
            return sent;
        }
        while session.is_authenticated() {
            let is_full = !may_read_ahead(session, self.unfinished_bytes());
            if is_full && !self.sending.has_overflowed && !self.read_buffer.is_empty() {
                if let Ok(sent) =
                    timeout(OVERFLOW_DELAY, poll_fn(|context| self.poll_send(context))).await
                {
                    return sent;
                }
                self.sending.has_overflowed = true;
            }
            let kept_bytes = self.read_buffer.len();
            match poll_fn(|context| self.poll_send_or_read(context)).await? {
                None => return Ok(()),
                Some(0) => break,
                Some(length) => self.sending.read_ahead_bytes += length,
            }
            if self.sending.has_overflowed {
                self.read_buffer.truncate(kept_bytes);
            }
            // a lane always has input ready, and the thread is shared with other clients
            tokio::task::yield_now().await;
        }
        poll_fn(|context| self.poll_send(context)).await
    }

    /// Ready with `None` once all is sent, or with the number of bytes that were read. The next read meets the
    /// end of the input again.
    fn poll_send_or_read(&mut self, context: &mut Context<'_>) -> Poll<io::Result<Option<usize>>> {
        if self.poll_send(context)?.is_ready() {
            return Poll::Ready(Ok(None));
        }
        let read = ready!(pin!(self.read_stream()).poll(context));
        Poll::Ready(Ok(Some(read.unwrap_or(0))))
    }
}

/// Whether the node may read beyond this many bytes while replies wait. That uses only a part of the app's
/// limit, because a client over the limit is closed even if it only reads slowly.
fn may_read_ahead(session: &mut ClientSession, bytes: usize) -> bool {
    session.may_buffer(bytes)
        && bytes <= REDIS_READ_AHEAD_BYTES_MAX
        && session.unfinished_commands.app_bytes() <= REDIS_APP_READ_AHEAD_BYTES_MAX
}
