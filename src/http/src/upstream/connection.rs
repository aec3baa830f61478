//! Connection: HTTP/1.1 with an upstream, driven by the task that waits for the response.
//!
//! A task of its own would cost two more wake-ups for each request, and two for each chunk. Nothing drives
//! an idle connection. hyper reads before it writes, and returns the request if the upstream has closed
//! the connection or sent anything meanwhile.

use std::future::poll_fn;
use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::SeqCst;
use std::task::{Context, Poll, Wake, Waker};

use futures_util::future::BoxFuture;
use futures_util::task::AtomicWaker;
use hyper::body::{Body as _, Incoming};
use hyper::client::conn::TrySendError;
use hyper::client::conn::http1::{Builder, SendRequest};
use hyper::{Request, Response};
use hyper_util::rt::TokioIo;
use sojourn_base::limits::proxy::{BUFFER_BYTES_MAX, RESPONSE_HEADERS_MAX};

use super::connect::Stream;
use super::socket::{Socket, Traffic};
use super::upload::Upload;

/// Closes when it is dropped.
pub(super) struct Connection {
    pub traffic: Arc<Traffic>,
    sender: SendRequest<Upload>,
    /// Reads and writes the socket; `None` after its end. Its errors also reach the request or the body.
    driver: Option<BoxFuture<'static, hyper::Result<()>>>,
    relay: Arc<WakeRelay>,
    /// Wakes `relay`.
    waker: Waker,
}

/// Passes a wake-up on only while a task waits.
///
/// hyper's channels have both ends in that task. If it woke itself, Tokio would queue it again and wake
/// another thread.
#[derive(Default)]
struct WakeRelay {
    is_woken: AtomicBool,
    waiting_task: AtomicWaker,
}

impl Wake for WakeRelay {
    fn wake(self: Arc<Self>) {
        self.wake_by_ref();
    }

    fn wake_by_ref(self: &Arc<Self>) {
        self.is_woken.store(true, SeqCst);
        self.waiting_task.wake();
    }
}

impl Connection {
    pub async fn open(stream: Box<dyn Stream>) -> hyper::Result<Self> {
        Self::open_with(Builder::new(), stream).await
    }

    pub async fn open_with(mut builder: Builder, stream: Box<dyn Stream>) -> hyper::Result<Self> {
        let traffic = Arc::new(Traffic::default());
        let socket = Socket {
            stream,
            traffic: traffic.clone(),
        };
        builder
            .max_buf_size(BUFFER_BYTES_MAX)
            .max_headers(RESPONSE_HEADERS_MAX)
            .title_case_headers(true)
            // the client gets both in their regular form (RFC 9112, sections 5.1 and 5.2)
            .allow_spaces_after_header_name_in_responses(true)
            .allow_obsolete_multiline_headers_in_responses(true);
        let (sender, driver) = builder.handshake::<_, Upload>(TokioIo::new(socket)).await?;
        let relay = Arc::new(WakeRelay::default());
        Ok(Self {
            traffic,
            sender,
            driver: Some(Box::pin(driver.with_upgrades())),
            waker: Waker::from(relay.clone()),
            relay,
        })
    }

    /// Waits for the head of the response. The error has the request if hyper has not begun to send it.
    pub async fn send(
        &mut self,
        request: Request<Upload>,
    ) -> Result<Response<Incoming>, Box<TrySendError<Request<Upload>>>> {
        self.traffic.begin_exchange(!request.body().is_end_stream());
        let mut response = pin!(self.sender.try_send_request(request));
        let result = poll_fn(|cx| self.poll_with(cx, |cx| response.as_mut().poll(cx))).await;
        result.map_err(Box::new)
    }

    /// Polls a response or a body of this connection, and moves the bytes that it waits for.
    pub fn poll_with<T>(
        &mut self,
        cx: &Context<'_>,
        mut poll: impl FnMut(&mut Context<'_>) -> Poll<T>,
    ) -> Poll<T> {
        drop(self.relay.waiting_task.take());
        let mut result = poll(&mut Context::from_waker(&self.waker));
        if result.is_pending() {
            self.drive();
            result = poll(&mut Context::from_waker(&self.waker));
        }
        if result.is_pending() {
            self.relay.waiting_task.register(cx.waker());
            if self.relay.is_woken.load(SeqCst) {
                cx.waker().wake_by_ref();
            }
        }
        result
    }

    fn drive(&mut self) {
        self.relay.is_woken.store(false, SeqCst);
        let mut cx = Context::from_waker(&self.waker);
        if let Some(driver) = &mut self.driver
            && driver.as_mut().poll(&mut cx).is_ready()
        {
            self.driver = None;
        }
    }

    /// Call it after the end of a response. Returns whether the connection can take another request.
    pub fn finish_exchange(&mut self) -> bool {
        if !self.sender.is_ready() {
            self.drive();
        }
        self.sender.is_ready()
    }

    /// Drives the current exchange to its end in both directions, and closes the connection.
    pub async fn run_to_end(self) {
        drop(self.sender);
        if let Some(driver) = self.driver {
            let _ = driver.await;
        }
    }
}
