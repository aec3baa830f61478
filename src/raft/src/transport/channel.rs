//! Channel: carries the frequent, short calls to a peer in one request that stays open.
//!
//! A request of its own costs a call three writes to sockets, several tasks, and the coding of its headers. In a
//! channel, a call and its answer are one message each, in the bodies of that request and its response. Answers come in
//! any order, and name their call by its number. A long answer comes in pieces, between those of others.
//!
//! The peer treats each call as a request with the headers of the channel, so it checks the same. A call that has
//! certainly not run is left to a request of its own, which reports the reason.

use std::collections::HashMap;
use std::collections::hash_map::Entry;
use std::pin::pin;
use std::sync::Arc;

use bytes::{Buf as _, BufMut as _, Bytes, BytesMut};
use futures_util::future::BoxFuture;
use futures_util::{FutureExt as _, Stream, StreamExt as _, stream};
use http_body_util::{BodyExt as _, StreamBody};
use hyper::body::{Frame, Incoming};
use hyper::client::conn::http2::SendRequest;
use hyper::{HeaderMap, Request, StatusCode};
use parking_lot::Mutex;
use sojourn_store::state::codec;
use tokio::sync::{mpsc, oneshot};

use super::opener::{RpcBody, full_body};
use super::refusal::{RpcRefusal, RpcResult, to_status_and_body};

/// Most calls that wait to be sent, and most that a peer works on.
const CALLS_MAX: usize = 256;
/// Most bytes of the content of a message.
const CONTENT_BYTES_MAX: usize = 64 << 10;
/// The tag of a piece of an answer that more pieces follow.
const INCOMPLETE: u16 = 0;
/// The number of a call that needs no answer. As an answer, it says that no unanswered call has run or will run.
const UNNUMBERED: u64 = 0;
/// Bytes of a [`Message`] before its content.
const HEAD_BYTES: usize = size_of::<u32>() + size_of::<u64>() + size_of::<u16>();

/// The caller's end.
pub struct Channel {
    calls: mpsc::Sender<Bytes>,
    callers: Arc<Mutex<Callers>>,
}

#[derive(Default)]
struct Callers {
    /// Whether the peer has accepted the channel, and has not ended it.
    is_open: bool,
    last_number: u64,
    waiting: HashMap<u64, Caller>,
}

struct Caller {
    end: oneshot::Sender<CallEnd>,
    /// The pieces of its answer so far.
    answer: Vec<u8>,
}

impl Callers {
    fn pass(&mut self, piece: &Message) {
        let Entry::Occupied(mut caller) = self.waiting.entry(piece.number) else {
            return;
        };
        let answer = &mut caller.get_mut().answer;
        answer.extend_from_slice(&piece.content);
        if answer.len() > codec::FRAME_MAX {
            caller.remove();
        } else if let Ok(status) = StatusCode::from_u16(piece.tag) {
            let Caller { end, answer } = caller.remove();
            // fails if the caller has stopped waiting
            let _ = end.send(CallEnd::Answered(status, answer));
        }
    }
}

pub enum CallEnd {
    Answered(StatusCode, Vec<u8>),
    NotRun,
    /// The connection has failed, and the call may have run.
    Lost,
}

/// On the wire: the length of the content (u32), the number (u64), the tag (u16), and the content.
struct Message {
    number: u64,
    /// In a call, the length of the route with which the content begins. In the last piece of an answer, the HTTP status.
    tag: u16,
    content: Bytes,
}

impl Channel {
    /// Begins to open a channel with this request. Until the peer has accepted it, calls do not run.
    pub fn open(sender: SendRequest<RpcBody>, request: Request<()>) -> Self {
        let (calls, mut queue) = mpsc::channel(CALLS_MAX);
        let body = to_body(stream::poll_fn(move |cx| queue.poll_recv(cx)));
        let callers = Arc::default();
        let request = request.map(|()| body);
        tokio::spawn(pass_answers(sender, request, Arc::clone(&callers)));
        Self { calls, callers }
    }

    pub async fn call(&self, route: &str, body: &[u8]) -> CallEnd {
        let Ok(place) = self.calls.reserve().await else {
            return CallEnd::NotRun;
        };
        let Some((number, end)) = self.add_caller() else {
            return CallEnd::NotRun;
        };
        place.send(encode_call(number, route, body));
        end.await.unwrap_or(CallEnd::Lost)
    }

    /// Sends a call whose answer nobody needs. Returns `false` if the channel cannot take it.
    pub fn notify(&self, route: &str, body: &[u8]) -> bool {
        let is_open = self.callers.lock().is_open;
        let call = encode_call(UNNUMBERED, route, body);
        is_open && self.calls.try_send(call).is_ok()
    }

    fn add_caller(&self) -> Option<(u64, oneshot::Receiver<CallEnd>)> {
        let mut callers = self.callers.lock();
        if !callers.is_open {
            return None;
        }
        let (sender, end) = oneshot::channel();
        callers.last_number += 1;
        let number = callers.last_number;
        let answer = Vec::new();
        callers.waiting.insert(
            number,
            Caller {
                end: sender,
                answer,
            },
        );
        Some((number, end))
    }
}

/// Sends the request of a channel, and passes its answers to their callers until it ends.
async fn pass_answers(
    mut sender: SendRequest<RpcBody>,
    request: Request<RpcBody>,
    callers: Arc<Mutex<Callers>>,
) {
    let response = sender.send_request(request).await;
    drop(sender);
    let Some(response) = response.ok().filter(|it| it.status() == StatusCode::OK) else {
        return;
    };
    callers.lock().is_open = true;
    let mut answers = pin!(read_messages(response.into_body()));
    let mut has_ended_in_order = false;
    while let Some(answer) = answers.next().await {
        has_ended_in_order = answer.number == UNNUMBERED;
        callers.lock().pass(&answer);
    }
    let unanswered = std::mem::take(&mut *callers.lock()).waiting;
    for caller in unanswered.into_values().filter(|_| has_ended_in_order) {
        let _ = caller.end.send(CallEnd::NotRun);
    }
}

/// The body of the response to the request of a channel. After `closing`, it answers only the calls that have begun.
pub fn serve(
    request: Request<Incoming>,
    closing: impl Future<Output = ()> + Send + 'static,
    respond: impl Fn(Request<RpcBody>) -> BoxFuture<'static, RpcResult> + Send + 'static,
) -> RpcBody {
    let (head, body) = request.into_parts();
    let calls = read_messages(body).take_until(closing);
    let answers = calls.flat_map_unordered(CALLS_MAX, move |call| {
        let number = call.number;
        let response = match to_request(call, &head.headers) {
            Ok(request) => respond(request),
            Err(refusal) => Box::pin(async { Err(refusal) }),
        };
        response
            .map(move |result| to_pieces(number, result))
            .flatten_stream()
    });
    to_body(answers.chain(stream::iter([encode(UNNUMBERED, 0, &[])])))
}

fn to_request(mut call: Message, headers: &HeaderMap) -> Result<Request<RpcBody>, RpcRefusal> {
    let route_len = usize::from(call.tag).min(call.content.len());
    let route = call.content.split_to(route_len);
    let request = Request::post(&*route).body(full_body(call.content));
    let mut request = request.map_err(|e| RpcRefusal::internal(&e))?;
    *request.headers_mut() = headers.clone();
    Ok(request)
}

fn to_pieces(number: u64, result: RpcResult) -> impl Stream<Item = Bytes> + Unpin {
    let (status, body) = to_status_and_body(result);
    let mut unsent = (number != UNNUMBERED).then_some(body);
    stream::iter(std::iter::from_fn(move || {
        let mut rest = unsent.take()?;
        let piece = rest.split_to(rest.len().min(CONTENT_BYTES_MAX));
        let tag = if rest.is_empty() {
            status.as_u16()
        } else {
            INCOMPLETE
        };
        unsent = (tag == INCOMPLETE).then_some(rest);
        Some(encode(number, tag, &[&piece]))
    }))
}

fn encode_call(number: u64, route: &str, body: &[u8]) -> Bytes {
    encode(number, route.len() as u16, &[route.as_bytes(), body])
}

fn encode(number: u64, tag: u16, content: &[&[u8]]) -> Bytes {
    let len: usize = content.iter().map(|part| part.len()).sum();
    let mut message = Vec::with_capacity(HEAD_BYTES + len);
    message.put_u32(len as u32);
    message.put_u64(number);
    message.put_u16(tag);
    content.iter().for_each(|part| message.put_slice(part));
    message.into()
}

fn to_body(messages: impl Stream<Item = Bytes> + Send + 'static) -> RpcBody {
    StreamBody::new(messages.map(|message| Ok(Frame::data(message)))).boxed_unsync()
}

/// Ends with the body, at an error, or at a message that is too long.
fn read_messages(body: Incoming) -> impl Stream<Item = Message> + Send {
    let reader = MessageReader {
        body,
        buffer: BytesMut::new(),
    };
    stream::unfold(reader, MessageReader::next)
}

struct MessageReader {
    body: Incoming,
    buffer: BytesMut,
}

impl MessageReader {
    async fn next(mut self) -> Option<(Message, Self)> {
        self.fill(HEAD_BYTES).await?;
        let len = self.buffer.get_u32() as usize;
        let number = self.buffer.get_u64();
        let tag = self.buffer.get_u16();
        if len > CONTENT_BYTES_MAX {
            return None;
        }
        self.fill(len).await?;
        let content = self.buffer.split_to(len).freeze();
        let message = Message {
            number,
            tag,
            content,
        };
        Some((message, self))
    }

    async fn fill(&mut self, len: usize) -> Option<()> {
        while self.buffer.len() < len {
            let data = self.body.frame().await?.ok()?.into_data().ok()?;
            self.buffer.extend_from_slice(&data);
        }
        Some(())
    }
}
