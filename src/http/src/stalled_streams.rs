//! Stalled streams: resets an HTTP/2 stream whose client accepts no data, and keeps its connection.
//!
//! hyper does not poll a body while the client's window is full, so the body cannot end itself. It
//! tells the stream's task whom it waits for. That task drops the stream, and h2 sends `RST_STREAM`.
//! Only a response that has to wait for its client gets a timer.

use std::cell::Cell;
use std::future::poll_fn;
use std::pin::{Pin, pin};
use std::task::Poll;
use std::time::Duration;

use hyper::rt::Executor;
use tokio::time::{Sleep, sleep};

/// What a response needs to continue.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Awaited {
    /// It must accept a chunk.
    Client,
    /// It must produce a chunk, which may take any time.
    Body,
}

tokio::task_local! {
    /// Set if the response's body was polled during the current poll of the task.
    static AWAITED: Cell<Option<Awaited>>;
}

/// Tells the task of the current stream that a new wait begins.
pub fn report(awaited: Awaited) {
    // HTTP/1 has no such task. There, `TCP_USER_TIMEOUT` ends a stalled response
    let _ = AWAITED.try_with(|it| it.set(Some(awaited)));
}

/// Runs each HTTP/2 stream in a task of its own.
#[derive(Clone, Copy)]
pub struct StreamExecutor {
    pub stall_timeout: Duration,
}

impl<F: Future + Send + 'static> Executor<F> for StreamExecutor {
    fn execute(&self, stream: F) {
        let watched = run_until_stalled(stream, self.stall_timeout);
        tokio::spawn(AWAITED.scope(Cell::new(None), watched));
    }
}

async fn run_until_stalled(stream: impl Future, stall_timeout: Duration) {
    let mut stream = pin!(stream);
    let mut timer: Pin<&mut Option<Sleep>> = pin!(None);
    poll_fn(|cx| {
        if stream.as_mut().poll(cx).is_ready() {
            return Poll::Ready(());
        }
        match AWAITED.with(Cell::take) {
            Some(Awaited::Client) => timer.set(Some(sleep(stall_timeout))),
            Some(Awaited::Body) => timer.set(None),
            None => {}
        }
        let running = timer.as_mut().as_pin_mut();
        running.map_or(Poll::Pending, |running| running.poll(cx))
    })
    .await;
}
