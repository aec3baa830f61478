//! Pipeline: sends the next log entries to a follower before it has acknowledged the last ones.
//!
//! openraft itself waits for each answer. A follower would then get one request in each round trip,
//! and an entry would often wait for a request that only announces what is committed.
//!
//! Responses are returned in the order of the requests. `append_order` keeps this order on the
//! follower. A request that only announces a commit gets none, because it would tell openraft nothing new.

use std::io;

use futures_util::future::BoxFuture;
use futures_util::stream::{self, BoxStream, FuturesOrdered};
use futures_util::{FutureExt as _, Stream, StreamExt as _};
use openraft::errors::{RPCError, Unreachable};
use openraft::raft::AppendResult;

use super::client::PeerClient;
use super::raft_messages::AppendRequest;
use crate::redb_log::approx_entry_bytes;
use crate::transport::connection::SHORT_REQUEST_BYTES_MAX;
use crate::transport::silence::WINDOW_BYTES;
use crate::types::TypeConfig;

/// Most requests in flight to one follower: twice as many as records, because each may be followed
/// by its commit.
const REQUESTS_MAX: usize = 32;
/// While about so many bytes are in flight, no further request is sent. This bounds the memory of a
/// follower that has much to catch up with, and what is sent again after a failure.
const BYTES_MAX: usize = WINDOW_BYTES as usize;

/// How openraft expects the response to one request.
pub type StreamedAppendResult = Result<AppendResult<TypeConfig>, RPCError<TypeConfig>>;

/// The requests of openraft to one follower.
struct Pipeline<'s, S> {
    client: &'s PeerClient,
    /// `None` after the last request, or after a failure.
    requests: Option<S>,
    /// A request that gets no response ends with `None`.
    in_flight: FuturesOrdered<BoxFuture<'s, Option<CompletedAppend>>>,
    bytes_in_flight: usize,
    has_sent: bool,
}

/// The response to one request.
struct CompletedAppend {
    result: StreamedAppendResult,
    /// Whether the follower has all entries of the request.
    is_complete: bool,
    /// The size of the request.
    bytes: usize,
}

/// Sends `requests`, and returns the responses in the same order. Ends after the first failure, as
/// openraft expects.
pub fn send_all<'s, S>(client: &'s PeerClient, requests: S) -> BoxStream<'s, StreamedAppendResult>
where
    S: Stream<Item = AppendRequest> + Send + Unpin + 's,
{
    let pipeline = Pipeline {
        client,
        requests: Some(requests),
        in_flight: FuturesOrdered::new(),
        bytes_in_flight: 0,
        has_sent: false,
    };
    stream::unfold(pipeline, Pipeline::next_response).boxed()
}

impl<S> Pipeline<'_, S>
where
    S: Stream<Item = AppendRequest> + Send + Unpin,
{
    /// Sends requests until the next response arrives. `None` after the last one.
    async fn next_response(mut self) -> Option<(StreamedAppendResult, Self)> {
        loop {
            let may_send = self.may_send();
            let request = tokio::select! {
                // first, because this also sends the requests in flight
                biased;
                Some(response) = self.in_flight.next() => {
                    let Some(response) = response else { continue };
                    self.bytes_in_flight -= response.bytes;
                    if !response.is_complete {
                        self.requests = None;
                        self.in_flight.clear();
                    }
                    return Some((response.result, self));
                }
                request = next_request(&mut self.requests), if may_send => request,
                else => return None,
            };
            match request {
                Some(request) => self.send(request),
                None => self.requests = None,
            }
        }
    }

    fn may_send(&self) -> bool {
        let has_room = self.in_flight.len() < REQUESTS_MAX && self.bytes_in_flight < BYTES_MAX;
        self.requests.is_some() && has_room
    }

    /// Adds a request to those in flight.
    fn send(&mut self, mut request: AppendRequest) {
        let bytes: usize = request.entries.iter().map(approx_entry_bytes).sum();
        self.bytes_in_flight += bytes;
        let client = self.client;
        let follows_unanswered = !self.in_flight.is_empty();
        // the first request finds out what the follower has
        let is_only_commit = self.has_sent && request.entries.is_empty();
        self.has_sent = true;
        if bytes > SHORT_REQUEST_BYTES_MAX
            && !follows_unanswered
            && !client.has_acked_previous(&request)
        {
            // The leader still searches for the end of the follower's log. The answer is the same
            // without the entries, which the follower would probably discard.
            request.entries.clear();
            self.requests = None;
        }
        let response = async move {
            if is_only_commit && client.announce_commit(&request).await {
                return None;
            }
            let last = request.last_log_id();
            let first = request.prev_log_id.map_or(0, |id| id.index + 1);
            let is_optional =
                !request.entries.is_empty() && client.members.is_permanent_learner(client.target);
            let result = tokio::select! {
                biased;
                result = client.append(request, follows_unanswered) => result,
                // openraft purges nothing while it sends older entries, so a link that is slower than
                // the writes would fill the leader's disk. After a failure, it sends a snapshot.
                () = client.store.purge_overdue(first), if is_optional => {
                    let late = io::Error::other("the learner is two snapshots behind");
                    Err(RPCError::Unreachable(Unreachable::new(&late)))
                }
            };
            let is_complete = matches!(&result, Ok(Ok(acknowledged)) if *acknowledged == last);
            Some(CompletedAppend {
                result,
                is_complete,
                bytes,
            })
        };
        self.in_flight.push_back(response.boxed());
    }
}

async fn next_request<S: Stream + Unpin>(requests: &mut Option<S>) -> Option<S::Item> {
    requests.as_mut()?.next().await
}
