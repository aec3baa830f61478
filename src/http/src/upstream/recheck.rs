//! Recheck: asks at intervals whether a long exchange may continue.
//!
//! It has no task of its own. Whoever moves the exchange's data polls it.

use std::future::poll_fn;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};

use futures_util::future::BoxFuture;
use hyper::{HeaderMap, Method};
use sojourn_base::limits::proxy::RECHECK_INTERVAL;
use tokio::time::{Instant, Sleep, sleep_until};

use crate::endless::{Ending, find_ending};

/// The permission for one exchange with an upstream. It is dropped when the exchange ends.
pub trait Access: Send + Sync {
    /// Whether the request would still be allowed; `false` if that is unknown.
    fn is_still_allowed(self: Arc<Self>, state: ExchangeState) -> BoxFuture<'static, bool>;
}

/// What a check knows about an open exchange.
#[derive(Debug, Clone, Copy, Default)]
pub struct ExchangeState {
    pub(super) ending: Ending,
    /// The client has sent a text or binary WebSocket frame since the last check.
    pub has_client_data: bool,
}

pub(super) struct Recheck {
    access: Arc<dyn Access>,
    pub state: ExchangeState,
    due_at: Instant,
    /// Created by the first poll that needs it.
    timer: Option<Pin<Box<Sleep>>>,
    running: Option<BoxFuture<'static, bool>>,
}

impl Recheck {
    pub fn new(access: Arc<dyn Access>) -> Self {
        Self {
            access,
            state: ExchangeState::default(),
            due_at: Instant::now() + RECHECK_INTERVAL,
            timer: None,
            running: None,
        }
    }

    /// Learns from the request's method and the response's headers whether the exchange is endless.
    pub fn note_response(&mut self, method: &Method, headers: &HeaderMap) {
        if *method == Method::GET {
            self.state.ending = find_ending(headers);
        }
    }

    /// Pending while a check runs. After `true`, the task is woken when the next check is due.
    pub fn poll_is_allowed(&mut self, cx: &mut Context<'_>) -> Poll<bool> {
        let timer = self
            .timer
            .get_or_insert_with(|| Box::pin(sleep_until(self.due_at)));
        while self.running.is_some() || timer.as_mut().poll(cx).is_ready() {
            let check = self.running.get_or_insert_with(|| {
                let state = self.state;
                self.state.has_client_data = false;
                self.access.clone().is_still_allowed(state)
            });
            let is_allowed = ready!(check.as_mut().poll(cx));
            self.running = None;
            if !is_allowed {
                return Poll::Ready(false);
            }
            self.due_at = Instant::now() + RECHECK_INTERVAL;
            timer.as_mut().reset(self.due_at);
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
