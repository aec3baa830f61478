//! Recheck: asks at intervals whether a long exchange may continue.
//!
//! It has no task of its own. Whoever moves the exchange's data polls it.

use std::future::poll_fn;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};

use futures_util::future::BoxFuture;
use sojourn_base::limits::proxy::RECHECK_INTERVAL;
use tokio::time::{Instant, Sleep, sleep};

/// The permission for one exchange with an upstream.
pub trait Access: Send + Sync {
    /// Whether the request would still be allowed; `false` if that is unknown.
    fn is_still_allowed(self: Arc<Self>) -> BoxFuture<'static, bool>;
}

pub(super) struct Recheck {
    access: Arc<dyn Access>,
    next: Pin<Box<Sleep>>,
    running: Option<BoxFuture<'static, bool>>,
}

impl Recheck {
    pub fn new(access: Arc<dyn Access>) -> Self {
        Self {
            access,
            next: Box::pin(sleep(RECHECK_INTERVAL)),
            running: None,
        }
    }

    /// Pending while a check runs. After `true`, the task is woken when the next check is due.
    pub fn poll_is_allowed(&mut self, cx: &mut Context<'_>) -> Poll<bool> {
        while self.running.is_some() || self.next.as_mut().poll(cx).is_ready() {
            let check = self
                .running
                .get_or_insert_with(|| self.access.clone().is_still_allowed());
            let is_allowed = ready!(check.as_mut().poll(cx));
            self.running = None;
            if !is_allowed {
                return Poll::Ready(false);
            }
            self.next.as_mut().reset(Instant::now() + RECHECK_INTERVAL);
        }
        Poll::Ready(true)
    }

    /// Ready when a check fails.
    pub async fn revoked(&mut self) {
        poll_fn(|cx| match self.poll_is_allowed(cx) {
            Poll::Ready(false) => Poll::Ready(()),
            Poll::Ready(true) | Poll::Pending => Poll::Pending,
        })
        .await;
    }
}
