//! Network: the interface through which openraft sends its requests to other nodes.
//!
//! openraft asks the factory for a client for each follower and purpose. Log entries go through
//! `pipeline`, and a snapshot is sent as a file.

use std::io;
use std::path::Path;
use std::pin::pin;
use std::sync::Arc;
use std::time::{Duration, Instant};

use bytes::Bytes;
use futures_util::Stream;
use futures_util::future::{self, BoxFuture, Either};
use futures_util::stream::{self, BoxStream};
use http_body_util::{BodyExt as _, StreamBody};
use hyper::body::Frame;
use openraft::errors::{NetworkError, RPCError, ReplicationClosed, StreamingError};
use openraft::network::{RPCOption, RaftNetworkFactory, RaftNetworkV2};
use openraft::raft::{
    AppendEntriesRequest, AppendResult, SnapshotResponse, TransferLeaderRequest,
    TransferLeaderResponse, VoteRequest, VoteResponse,
};
use openraft::{OptionalSend, type_config::alias::VoteOf};
use sojourn_store::state::codec;
use tokio::io::AsyncReadExt as _;
use tokio::time::timeout;

use super::client::{AckedIndexes, ContextSlot, PeerClient, to_unreachable};
use super::pipeline::{self, StreamedAppendResult};
use super::raft_messages::Candidacy;
use super::rivals::OwnCandidacy;
use super::round_trip::RoundTrips;
use super::routes;
use crate::history;
use crate::membership::members::ClusterMembers;
use crate::redb_log::LogStore;
use crate::stable::Stable;
use crate::state_machine::{Snapshot, SnapshotFile};
use crate::transport::connection::CallError;
use crate::transport::opener::RpcBody;
use crate::transport::pool::{ConnectionPool, Priority};
use crate::types::{Member, NodeId, TypeConfig};

/// How many bytes of a snapshot are read at a time.
const CHUNK_BYTES: usize = 256 << 10;
/// How long the comparison of histories may delay a pre-vote. openraft waits 150 ms for that in all.
const COMPARISON_DELAY_MAX: Duration = Duration::from_millis(25);

/// Creates a client for each peer.
pub struct PeerClientFactory {
    pub context: ContextSlot,
    connections: Arc<ConnectionPool>,
    members: Arc<ClusterMembers>,
    round_trips: Arc<RoundTrips>,
    pub own_candidacy: Arc<OwnCandidacy>,
    acked_indexes: Arc<AckedIndexes>,
    store: LogStore,
}

impl PeerClientFactory {
    /// Creates clients that reach `members` over `connections`, and record the `round_trips`.
    /// `store` is this node's log.
    pub fn new(
        connections: Arc<ConnectionPool>,
        members: Arc<ClusterMembers>,
        round_trips: Arc<RoundTrips>,
        store: LogStore,
    ) -> Self {
        Self {
            context: Arc::default(),
            connections,
            members,
            round_trips,
            own_candidacy: Arc::default(),
            acked_indexes: Arc::default(),
            store,
        }
    }

    fn client(&self, target: NodeId, member: &Member, priority: Priority) -> PeerClient {
        PeerClient {
            context: self.context.clone(),
            connections: self.connections.clone(),
            members: self.members.clone(),
            round_trips: self.round_trips.clone(),
            acked_indexes: self.acked_indexes.clone(),
            store: self.store.clone(),
            target,
            initial_member: member.clone(),
            priority,
            own_candidacy: self.own_candidacy.clone(),
            last_heartbeat_at: None,
        }
    }
}

impl RaftNetworkFactory<TypeConfig> for PeerClientFactory {
    type Network = PeerClient;

    async fn new_client(&mut self, target: NodeId, member: &Member) -> PeerClient {
        self.client(target, member, Priority::Log)
    }

    async fn new_heartbeat_client(&mut self, target: NodeId, member: &Member) -> PeerClient {
        self.client(target, member, Priority::Urgent)
    }

    async fn new_snapshot_client(&mut self, target: NodeId, member: &Member) -> PeerClient {
        self.client(target, member, Priority::Bulk)
    }
}

impl PeerClient {
    /// Completes a request for a pre-vote, and says whether this node lacks what the voter has committed.
    ///
    /// A slow comparison must not prevent every election, so it then passes. The leader's check still follows.
    async fn compare_history_during<T>(&self, request: impl Future<Output = T>) -> (T, bool) {
        let Some(context) = self.context() else {
            return (request.await, false);
        };
        let urgent = self.connection(Priority::Urgent);
        let comparison = pin!(history::leader::lacks_history_of(&context, &urgent));
        match future::select(pin!(request), comparison).await {
            Either::Left((answer, comparison)) => {
                let lacks_history = timeout(COMPARISON_DELAY_MAX, comparison).await;
                (answer, lacks_history.unwrap_or(false))
            }
            Either::Right((lacks_history, request)) => (request.await, lacks_history),
        }
    }

    /// Remembers the reason for `sojourn status`, which says by itself that a member cannot be reached.
    fn record_snapshot_failure(&self, index: u64, failed: &CallError) {
        if let Some(context) = self.context()
            && !matches!(failed, CallError::NotSent(_) | CallError::Untrusted(_))
        {
            let failures = &context.snapshot_failures;
            failures.record(self.target, index, failed.to_string());
        }
    }

    /// Checks the voter's history while it votes, so that the first entries of `term` need not wait for that.
    fn check_history_early(&self, term: u64) {
        let Some(context) = self.context() else {
            return;
        };
        let urgent = self.connection(Priority::Urgent);
        let voter = self.target;
        tokio::spawn(async move {
            let now = Instant::now();
            let check = history::leader::check_member(&context, voter, &urgent, term, now);
            // the first entries repeat a check that has failed
            let _ = timeout(context.tuning.timers.answer_timeout(), check).await;
        });
    }
}

impl RaftNetworkV2<TypeConfig> for PeerClient {
    type SnapshotData = SnapshotFile;

    async fn append_entries(
        &mut self,
        rpc: AppendEntriesRequest<TypeConfig>,
        _: RPCOption,
    ) -> Result<AppendResult<TypeConfig>, RPCError<TypeConfig>> {
        self.append(rpc, false).await
    }

    fn stream_append<'s, S>(
        &'s mut self,
        requests: S,
        _: RPCOption,
    ) -> BoxFuture<'s, Result<BoxStream<'s, StreamedAppendResult>, RPCError<TypeConfig>>>
    where
        S: Stream<Item = AppendEntriesRequest<TypeConfig>> + OptionalSend + Unpin + 'static,
    {
        Box::pin(async move {
            if self.priority == Priority::Urgent {
                self.pace_heartbeat().await;
            }
            Ok(pipeline::send_all(self, requests))
        })
    }

    async fn vote(
        &mut self,
        rpc: VoteRequest<TypeConfig>,
        _: RPCOption,
    ) -> Result<VoteResponse<TypeConfig>, RPCError<TypeConfig>> {
        self.check_history_early(rpc.vote.leader_id.term);
        self.ask(routes::VOTE, &Candidacy::new(&rpc))
            .await
            .map(|Stable(response)| response)
    }

    async fn pre_vote(
        &mut self,
        rpc: VoteRequest<TypeConfig>,
        _: RPCOption,
    ) -> Result<VoteResponse<TypeConfig>, RPCError<TypeConfig>> {
        self.own_candidacy.note(&rpc);
        let candidacy = Candidacy::new(&rpc);
        let call = self.ask(routes::PRE_VOTE, &candidacy);
        // this node votes for itself next, and openraft would wait for the disk; see `redb_log::terms`
        let answers = future::join(call, self.store.expect_term(rpc.vote.leader_id.term));
        let ((response, term_on_disk), lacks_history) = self.compare_history_during(answers).await;
        term_on_disk.map_err(|e| RPCError::Network(NetworkError::new(&e)))?;
        let Stable::<VoteResponse<TypeConfig>>(mut response) = response?;
        if response.vote_granted && lacks_history {
            response.vote_granted = false;
            if let Some(context) = self.context() {
                history::leader::log_conflict(&context, self.target);
            }
        }
        Ok(response)
    }

    async fn transfer_leader(
        &mut self,
        rpc: TransferLeaderRequest<TypeConfig>,
        _: RPCOption,
    ) -> Result<TransferLeaderResponse<TypeConfig>, RPCError<TypeConfig>> {
        let response: Result<(), _> = self.ask(routes::TRANSFER, &Stable(rpc)).await?;
        Ok(response.map_err(|Stable(refusal)| refusal))
    }

    async fn full_snapshot(
        &mut self,
        vote: VoteOf<TypeConfig>,
        snapshot: Snapshot,
        cancel: impl Future<Output = ReplicationClosed> + OptionalSend + 'static,
        _: RPCOption,
    ) -> Result<SnapshotResponse<TypeConfig>, StreamingError<TypeConfig>> {
        let network_error = |e: &io::Error| StreamingError::Network(NetworkError::new(e));
        let header = codec::encode(&(Stable((vote, snapshot.meta.clone())), self.promise()));
        let body = snapshot_body(header, &snapshot.snapshot.path)
            .await
            .map_err(|e| network_error(&e))?;
        let sent = pin!(async {
            let connection = self.checked_connection(vote.leader_id.term).await?;
            connection.send(routes::SNAPSHOT, body).await
        });
        match future::select(sent, pin!(cancel)).await {
            Either::Left((Ok(Stable(vote)), _)) => Ok(SnapshotResponse::new(vote)),
            Either::Left((Err(failed), _)) => {
                let index = snapshot.meta.last_log_id.map_or(0, |id| id.index);
                self.record_snapshot_failure(index, &failed);
                // a site can be away for days, and `maintenance` logs that once
                if !self.connections.is_unreachable(self.target) {
                    tracing::warn!(%failed, node = self.target, "cannot send a snapshot to a follower, retrying");
                }
                Err(StreamingError::Unreachable(to_unreachable(&failed)))
            }
            Either::Right((closed, _)) => Err(StreamingError::Closed(closed)),
        }
    }
}

/// A request body with the header's length, the header, and the content of the file.
async fn snapshot_body(header: Vec<u8>, file: &Path) -> io::Result<RpcBody> {
    let file = tokio::fs::File::open(file).await?;
    let mut prefix = (header.len() as u32).to_le_bytes().to_vec();
    prefix.extend_from_slice(&header);
    let prefix = stream::once(future::ready(Ok(Frame::data(Bytes::from(prefix)))));
    let rest = stream::try_unfold(file, async |mut file| {
        let mut chunk = Vec::with_capacity(CHUNK_BYTES);
        let read = (&mut file)
            .take(CHUNK_BYTES as u64)
            .read_to_end(&mut chunk)
            .await?;
        Ok((read > 0).then(|| (Frame::data(Bytes::from(chunk)), file)))
    });
    Ok(StreamBody::new(stream::StreamExt::chain(prefix, rest)).boxed_unsync())
}
