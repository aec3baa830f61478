//! Server: answers the requests of other nodes.
//!
//! The TLS handshake has proved which key the caller holds. Each request is checked again: whether
//! the caller is still a member, whether it means this cluster and this node, and whether it votes
//! and appends only in its own name. A removed node therefore loses access in the middle of a
//! connection.

use std::net::IpAddr;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use bytes::Bytes;
use futures_util::FutureExt as _;
use futures_util::future::BoxFuture;
use hyper::{HeaderMap, Method, Request, StatusCode};
use openraft::raft::AppendResult;
use serde::Serialize;
use sojourn_base::error::{Error, Result};
use sojourn_base::hex;
use sojourn_base::listen::Handover;
use sojourn_base::random;
use sojourn_base::tasks::Tasks;
use sojourn_store::decide::{Op, Outcome};
use sojourn_store::state::{codec, snapshot};
use tokio::net::TcpListener;
use tokio::sync::watch;
use tokio::time::timeout;

use super::access::PeerAccess;
use super::append_order::AppendOrder;
use super::body::{TempFile, decode_body, decode_body_within, receive_snapshot};
use super::commit_limit::CommitLimit;
use super::messages::{
    ForwardRequest, ForwardedOpResult, LogEnd, Permit, ReadIndexRequest, ReadIndexResponse,
    TermRequest,
};
use super::raft_messages::{AppendRequest, AppendResponse, Candidacy};
use super::streams::IncomingStreams;
use super::{elections, heartbeat, questions, read_quorum, relay, routes, status};
use crate::context::RaftContext;
use crate::hand_off::hand_off_if_long;
use crate::history::leader::Verdict;
use crate::lease::early_commit;
use crate::membership::addresses::locate_leader;
use crate::membership::join::{JoinInfo, JoinRequest};
use crate::membership::peer_lookup::{PeerIdentity, PeerLookup};
use crate::membership::quorum::Obstacles;
use crate::membership::removal::{Removal, RemovalNotice};
use crate::membership::requests::{MembershipController, MembershipRequest};
use crate::membership::uplinks::{Uplinks, list_voters};
use crate::propose::op_queues::OpQueues;
use crate::propose::pending_op::{Forwarded, PendingOp, ResponseSize};
use crate::redb_log::LogStore;
use crate::snapshot::backup::SnapshotControl;
use crate::stable::Stable;
use crate::state_machine::{Snapshot, SnapshotFile};
use crate::transport::admission::PeerKind;
use crate::transport::connection::PeerConnection;
use crate::transport::connectors::ConnectorAdmission;
use crate::transport::format_headers::FormatHeaders;
use crate::transport::format_headers::check_caller;
use crate::transport::keys::Ed25519PublicKey;
use crate::transport::listener::{self, CallerLink, PeerServer};
use crate::transport::opener::RpcBody;
use crate::transport::pool::{CLUSTER_HEADER, Priority, TARGET_NODE_HEADER};
use crate::transport::refusal::{RpcRefusal, RpcResult};
use crate::transport::tls::{self, PeerPolicy as _};
use crate::types::{LogPosition, NodeId, TypeConfig, Vote};
use crate::{history, lease, run_blocking, upgrade};

/// Most bytes of a request with log entries or Ops.
const ENTRIES_BYTES_MAX: usize = codec::FRAME_MAX;
/// Most bytes of any other request.
const REQUEST_BYTES_MAX: usize = 8 << 20;
/// Most bytes of a request that only identifies a node.
const SMALL_REQUEST_BYTES_MAX: usize = 64 << 10;

/// How long this node's disk may take for entries that have arrived. The leader cannot purge them
/// before it has an answer.
const DISK_TIMEOUT: Duration = Duration::from_secs(60);
/// How long entries may take to arrive from a peer that this node cannot verify yet.
const UNVERIFIED_TIMEOUT: Duration = Duration::from_secs(600);

/// The server on the cluster port, if this node has one, and on the connections that a learner opens.
pub struct RpcServer {
    tasks: Tasks,
    /// Set when this node shall answer no more peers.
    stop: watch::Sender<bool>,
}

impl RpcServer {
    /// Creates a server that does not listen yet.
    pub fn new() -> Self {
        Self {
            tasks: Tasks::default(),
            stop: watch::Sender::new(false),
        }
    }

    /// Starts to answer peers.
    ///
    /// # Errors
    /// `Internal`, if TLS cannot be set up.
    pub fn start(
        &self,
        listener: Option<TcpListener>,
        handover: Handover,
        uplinks: Uplinks,
        service: PeerService,
    ) -> Result<()> {
        let certificates = &service.context.cluster_secret.certificates;
        let acceptor = tls::build_acceptor(certificates, Arc::new(service.access.clone()))?;
        let service = Arc::new(service);
        let server = PeerServer::new(acceptor.clone(), service.clone());
        let uplinks = uplinks.run(server, self.stop.subscribe());
        self.tasks
            .spawn_essential("the connections to voters", uplinks);
        if let Some(listener) = listener {
            let server =
                listener::serve(listener, handover, acceptor, service, self.stop.subscribe());
            self.tasks.spawn_essential("the cluster port", server);
        }
        Ok(())
    }

    /// Answers the requests that it has received, and stops.
    pub async fn stop(&self) {
        self.stop.send_replace(true);
        self.tasks.join_all().await;
    }

    /// Waits until one of its tasks has ended, and returns its name.
    pub async fn wait_for_end(&self) -> &'static str {
        self.tasks.wait_for_end().await
    }
}

/// Answers peers on behalf of this node.
pub struct PeerService {
    context: Arc<RaftContext>,
    /// The cluster's id in hexadecimal.
    cluster_id: String,
    access: PeerAccess,
    peer_lookup: PeerLookup,
    membership_controller: MembershipController,
    op_queues: Arc<OpQueues>,
    removal_notice: Arc<RemovalNotice>,
    append_order: AppendOrder,
    commit_limit: CommitLimit,
    streams: IncomingStreams,
    store: LogStore,
    snapshots: Arc<SnapshotControl>,
}

impl listener::PeerRequestHandler for PeerService {
    fn authorize(
        self: Arc<Self>,
        caller: Ed25519PublicKey,
    ) -> BoxFuture<'static, Option<PeerKind>> {
        async move {
            // a node that has just joined still holds a valid token for a moment
            if self.context.members.id_by_key(&caller).is_none() && self.access.may_join(&caller) {
                Some(PeerKind::Joining)
            } else {
                self.peer_lookup
                    .identify(&caller)
                    .await
                    .map(|_| PeerKind::Member)
            }
        }
        .boxed()
    }

    fn authorization_changes(&self) -> watch::Receiver<()> {
        self.context.members.changes()
    }

    fn is_member(&self, key: &Ed25519PublicKey) -> bool {
        self.context.members.id_by_key(key).is_some()
    }

    fn connection_to_learner(
        &self,
        key: &Ed25519PublicKey,
        priority: Priority,
    ) -> Option<Arc<PeerConnection>> {
        let members = &self.context.members;
        let id = members
            .id_by_key(key)
            .filter(|id| members.is_permanent_learner(*id))?;
        self.context.connection_to(id, priority)
    }

    fn admit_connector(&self, protocol: &[u8], address: IpAddr) -> Option<ConnectorAdmission> {
        self.context.connector_gate.get()?(protocol, address)
    }

    fn formats(&self) -> &FormatHeaders {
        &self.context.formats
    }

    fn handle(
        self: Arc<Self>,
        caller: Ed25519PublicKey,
        link: CallerLink,
        request: Request<RpcBody>,
    ) -> BoxFuture<'static, RpcResult> {
        self.context
            .requests_received
            .fetch_add(1, Ordering::Relaxed);
        async move {
            let route = request.uri().path().to_owned();
            if routes::is_joining(&route) {
                // the listener learns of a new format up to a second later than the log, and a node
                // that joined could not be sent away
                check_caller(request.headers(), &self.context.state.format())?;
                self.context.check_writable().map_err(to_unavailable)?;
            }
            match route.as_str() {
                routes::CLUSTER_ID => {
                    let token = self.access.token_key(&caller);
                    return self
                        .access
                        .check_join(&token)
                        .map(|()| encode(&self.store.identity().cluster));
                }
                routes::BIND_TOKEN => return self.bind_token(&caller, request.into_body()).await,
                routes::JOIN_INFO => return self.join_info(&caller),
                routes::JOIN => return self.join(caller, request.into_body()).await,
                // a new learner does not know the id of the node that it asks
                routes::VOTERS => return self.voters(&caller),
                _ => {}
            }
            let from = self.identify_caller(&caller, request.headers()).await?;
            let opens_stream = request.method() == Method::CONNECT;
            let requires_member = opens_stream || routes::requires_member(&route);
            if from.is_none() && requires_member {
                // expected while this node joins, so it is not logged
                return Err(RpcRefusal::unavailable(&"it does not know the members yet"));
            }
            if routes::claims_learner(&route) && self.may_be_cloned_voter(&caller, link) {
                return Err(RpcRefusal::unavailable(
                    &"this learner follows the voter that it dials itself",
                ));
            }
            if opens_stream {
                return self.streams.accept(&self.context, from, request);
            }
            let (head, body) = request.into_parts();
            match route.as_str() {
                routes::APPEND => self.append_entries(from, body, head.uri.query()).await,
                routes::PERMIT => self.commit_early(from, body).await,
                routes::WITNESS => self.note_witness(from, body).await,
                routes::VOTE => self.vote(from, body).await,
                routes::PRE_VOTE => self.pre_vote(from, body).await,
                routes::TRANSFER => self.transfer_leader(body).await,
                routes::SNAPSHOT => self.install_snapshot(from, body).await,
                routes::READ_INDEX => {
                    let term = read_quorum::parse_term(head.uri.query());
                    self.read_index(from, term, link, body).await
                }
                routes::TERM => self.tell_term(decode_body(body, SMALL_REQUEST_BYTES_MAX).await?),
                routes::HISTORY => encode_result(history::member::summarize(&self.context).await),
                routes::DIVERGED => {
                    let voters = decode_body(body, SMALL_REQUEST_BYTES_MAX).await?;
                    encode_change_result(self.stop_diverged(voters).await)
                }
                routes::FORWARD => self.propose_forwarded(from, body).await,
                routes::CLOCK => Ok(encode(&self.context.clock.reading())),
                routes::MEMBERSHIP => self.change_membership(from, body).await,
                routes::REMOVED => {
                    self.removal_notice.record().await;
                    Ok(encode(&()))
                }
                routes::OBSTACLES => Ok(encode(&Obstacles::of(&self.context))),
                routes::LEADER => Ok(encode(&locate_leader(&self.context))),
                routes::RELAY => {
                    let (id, report) = decode_body(body, SMALL_REQUEST_BYTES_MAX).await?;
                    relay::answer(&self.context, id, report).await
                }
                routes::FIND_KEY => self.find_key(body).await,
                routes::LOST_ENTRIES => self.stop_if_entries_lost(from, body).await,
                routes::TRUST_STATUS => Ok(encode(&self.context.cluster_secret.trust_status())),
                routes::STATUS => Ok(encode(&status::node_status(&self.context))),
                routes::FORMAT => Ok(encode(&upgrade::report_format(&self.context))),
                routes::QUESTION => {
                    let question = decode_body(body, REQUEST_BYTES_MAX).await?;
                    let answer = questions::answer(&self.context, question).await;
                    Ok(encode(&answer))
                }
                other => Err(RpcRefusal {
                    status: StatusCode::NOT_FOUND,
                    reason: format!("unknown route {other}"),
                }),
            }
        }
        .boxed()
    }
}

impl PeerService {
    /// Creates the service of this node.
    pub fn new(
        context: &Arc<RaftContext>,
        op_queues: &Arc<OpQueues>,
        removal_notice: &Arc<RemovalNotice>,
        store: &LogStore,
        snapshots: &Arc<SnapshotControl>,
    ) -> Self {
        Self {
            cluster_id: hex::encode(&store.identity().cluster),
            access: PeerAccess {
                context: context.clone(),
            },
            peer_lookup: PeerLookup::new(context.clone()),
            membership_controller: MembershipController {
                context: context.clone(),
                op_queues: op_queues.clone(),
            },
            context: context.clone(),
            op_queues: op_queues.clone(),
            removal_notice: removal_notice.clone(),
            append_order: AppendOrder::new(),
            commit_limit: CommitLimit::default(),
            streams: IncomingStreams::default(),
            store: store.clone(),
            snapshots: snapshots.clone(),
        }
    }

    fn may_be_cloned_voter(&self, caller: &Ed25519PublicKey, link: CallerLink) -> bool {
        let is_learner = self.context.members.is_permanent_learner(self.context.id);
        let originals = &self.context.connections.original_voters;
        !link.is_reversed && originals.may_reach(caller, is_learner)
    }

    /// Identifies the member that sent a request to this node. `None` while this node cannot verify
    /// members yet.
    async fn identify_caller(
        &self,
        caller: &Ed25519PublicKey,
        headers: &HeaderMap,
    ) -> Result<Option<NodeId>, RpcRefusal> {
        let header = |name: &str| {
            headers
                .get(name)
                .and_then(|value| value.to_str().ok())
                .unwrap_or_default()
        };
        let cluster = header(CLUSTER_HEADER);
        let target = header(TARGET_NODE_HEADER);
        if cluster != self.cluster_id {
            let why = format!(
                "this node belongs to cluster {}, not to {cluster}",
                self.cluster_id
            );
            return Err(RpcRefusal::forbidden(why));
        }
        if target != self.context.id.to_string() {
            return Err(RpcRefusal::forbidden(format!(
                "this is node {}, not {target}",
                self.context.id
            )));
        }
        match self.peer_lookup.identify(caller).await {
            Some(PeerIdentity::Member(id)) => Ok(Some(id)),
            Some(PeerIdentity::Unverified) => Ok(None),
            None => Err(RpcRefusal::forbidden("no member of this cluster".into())),
        }
    }

    async fn append_entries(
        &self,
        from: Option<NodeId>,
        body: RpcBody,
        query: Option<&str>,
    ) -> RpcResult {
        let transfer = self.context.incoming.begin();
        let limit = from.map_or(UNVERIFIED_TIMEOUT, |_| Duration::MAX);
        let (Stable::<AppendRequest>(request), promise, forwarder) =
            decode_body_within(body, ENTRIES_BYTES_MAX, limit).await?;
        drop(transfer);
        check_sender(from, &request.vote)?;
        let promises = &self.context.promises;
        promises.make(request.vote.leader_id.term, promise);
        self.context.note_reached();
        if let (Some(forwarder), Some(last)) = (forwarder, request.last_log_id()) {
            let (term, index) = (request.vote.leader_id.term, last.index);
            early_commit::tell_forwarder(&self.context, forwarder, LogEnd { term, index });
        }
        let follows_unanswered = query == Some(routes::FOLLOWS_UNANSWERED);
        if follows_unanswered {
            let previous = request.prev_log_id.map_or(0, |id| id.index);
            self.append_order
                .wait_for(request.vote, previous, &self.context.incoming)
                .await;
        }
        let appended = timeout(DISK_TIMEOUT, self.append(request, follows_unanswered)).await;
        let result =
            appended.map_err(|_| RpcRefusal::unavailable(&"the disk does not respond"))??;
        if let Ok(last) = result {
            promises.wait_for(last).await;
        }
        Ok(encode(&AppendResponse::new(result)))
    }

    async fn append(
        &self,
        mut request: AppendRequest,
        follows_unanswered: bool,
    ) -> Result<AppendResult<TypeConfig>, RpcRefusal> {
        if history::member::is_contradicted_by(&self.context, &request) {
            let voters = list_voters(&self.context.members).into_values();
            let addresses = voters.map(|voter| voter.address).collect();
            self.stop_diverged(addresses)
                .await
                .map_err(to_unavailable)?;
            return Err(RpcRefusal::unavailable(&"this node has diverged"));
        }
        elections::write_term(&self.store, &request.vote).await?;
        let raft = &self.context.raft;
        let has_entries = !request.entries.is_empty();
        let may_answer_early = !has_entries && !follows_unanswered;
        let vote = request.vote;
        let previous = request.prev_log_id;
        let (_, own_last) = self.store.purged_and_last();
        self.commit_limit
            .apply(&mut request, self.store.vote(), own_last);
        let response = self.append_order.append(raft, request);
        let response = if may_answer_early {
            heartbeat::answer_early(raft, vote, previous, response).await
        } else {
            response.await
        };
        if let Ok(Ok(last)) = &response {
            self.commit_limit.extend(vote, *last);
        }
        if !has_entries && matches!(response, Ok(Ok(_))) {
            self.store.note_heartbeat(&vote);
        }
        response.map_err(|e| RpcRefusal::internal(&e))
    }

    async fn commit_early(&self, from: Option<NodeId>, body: RpcBody) -> RpcResult {
        let permit: Permit = decode_body(body, SMALL_REQUEST_BYTES_MAX).await?;
        let Stable((vote, entry)) = permit.entry;
        check_sender(from, &vote)?;
        let is_usable = early_commit::wait_until_usable(&self.context, &permit).await;
        if is_usable {
            let commit = AppendRequest {
                vote,
                prev_log_id: Some(entry),
                entries: Vec::new(),
                leader_commit: Some(entry),
            };
            // a refusal means that another node leads by now
            let _ = self.append(commit, true).await?;
        }
        Ok(encode(&is_usable))
    }

    async fn note_witness(&self, from: Option<NodeId>, body: RpcBody) -> RpcResult {
        let known = decode_body(body, SMALL_REQUEST_BYTES_MAX).await?;
        if let Some(witness) = from {
            self.context.early_commits.note_witnessed(witness, known);
        }
        Ok(encode(&()))
    }

    async fn stop_diverged(&self, voters: Vec<String>) -> Result<()> {
        history::member::stop_diverged(&self.context, &self.removal_notice, voters).await
    }

    async fn vote(&self, from: Option<NodeId>, body: RpcBody) -> RpcResult {
        let candidacy: Candidacy = decode_body(body, REQUEST_BYTES_MAX).await?;
        let request = candidacy.into_request(self.store.vote());
        check_sender(from, &request.vote)?;
        elections::vote(&self.context.raft, &self.store, request)
            .await
            .map(|response| encode(&Stable(response)))
    }

    async fn pre_vote(&self, from: Option<NodeId>, body: RpcBody) -> RpcResult {
        let candidacy: Candidacy = decode_body(body, REQUEST_BYTES_MAX).await?;
        let request = candidacy.into_request(self.store.vote());
        check_sender(from, &request.vote)?;
        let round_trip = self.context.tuning.timers.round_trip;
        let is_outranked = self.context.own_candidacy.outranks(&request, round_trip);
        let mut response = elections::pre_vote(&self.context.raft, &self.store, request).await?;
        response.vote_granted &= !is_outranked;
        Ok(encode(&Stable(response)))
    }

    async fn transfer_leader(&self, body: RpcBody) -> RpcResult {
        let Stable(request) = decode_body(body, REQUEST_BYTES_MAX).await?;
        let accepted =
            elections::accept_transfer(self.context.raft.clone(), self.store.clone(), request);
        Ok(encode(&accepted.await?.map_err(Stable)))
    }

    /// Receives a snapshot into a temporary file and installs it. It is verified first, because
    /// openraft stops a node that cannot install a snapshot.
    async fn install_snapshot(&self, from: Option<NodeId>, body: RpcBody) -> RpcResult {
        let _transfer = self.context.incoming.begin();
        let path = self
            .snapshots
            .dir
            .join(format!("incoming-{}.partial", random::token::<9>()));
        let file = SnapshotFile::from(TempFile(path.clone()));
        let (Stable((vote, meta)), promise) = receive_snapshot(body, &path)
            .await
            .map_err(|e| RpcRefusal::internal(&e))?;
        check_sender(from, &vote)?;
        self.context.promises.make(vote.leader_id.term, promise);
        elections::write_term(&self.store, &vote).await?;
        run_blocking(move || snapshot::verify(&path))
            .await
            .map_err(|e| damaged_snapshot(&e))?;
        // from here on the state machine owns the file, even if the leader disconnects
        let snapshot = Snapshot {
            meta,
            snapshot: file,
        };
        encode_result(
            self.context
                .raft
                .install_full_snapshot(vote, snapshot)
                .await
                .map(|response| Stable(response.vote)),
        )
    }

    async fn read_index(
        &self,
        from: Option<NodeId>,
        term: Option<u64>,
        link: CallerLink,
        body: RpcBody,
    ) -> RpcResult {
        self.context.note_reached();
        let request: ReadIndexRequest = decode_body(body, REQUEST_BYTES_MAX).await?;
        // only from then on is its cluster time set
        let Some(own_term) = *self.op_queues.leading_term.borrow() else {
            return Err(RpcRefusal::unavailable(&"this node does not lead"));
        };
        if let Some(member) = from {
            self.check_history(member, own_term, link).await?;
        }
        let lease = match from.filter(|_| request.asks_for_lease) {
            Some(holder) => lease::leader::begin_grant(&self.context, holder, own_term).await,
            None => None,
        };
        let confirmed = self.confirm_read(from, term).await?;
        let committed_early =
            early_commit::find_committed_index(&self.context, confirmed.term).await;
        if let Some(from) = from {
            self.context.clock.note_wall_clock(from, request.wall_ms);
        }
        let clock = &self.context.clock;
        Ok(encode(&ReadIndexResponse {
            index: confirmed.index.max(committed_early),
            now: clock.now(),
            wall_lead_ms: Some(clock.wall_lead_ms()),
            lease: lease.filter(|grant| grant.term == confirmed.term),
        }))
    }

    fn tell_term(&self, request: TermRequest) -> RpcResult {
        let TermRequest { announced, promise } = request;
        self.context.promises.make(announced.term, promise);
        self.context.lease.note_announcement(announced);
        // it may have been told that it has forgotten its votes
        if self.removal_notice.is_recorded() {
            return Err(RpcRefusal::unavailable(&"this node stops"));
        }
        Ok(encode(&read_quorum::own_term(&self.context)))
    }

    async fn check_history(
        &self,
        member: NodeId,
        term: u64,
        link: CallerLink,
    ) -> Result<(), RpcRefusal> {
        let context = &self.context;
        let urgent = context.connection_to(member, Priority::Urgent);
        let urgent = urgent.ok_or_else(|| RpcRefusal::unavailable(&"it is no member"))?;
        let check = history::leader::check_member(context, member, &urgent, term, link.opened_at);
        match check
            .await
            .map_err(|error| RpcRefusal::unavailable(&error))?
        {
            Verdict::Passed => Ok(()),
            Verdict::InLaterTerm => Err(RpcRefusal::unavailable(&"this node does not lead")),
        }
    }

    /// Has a quorum confirm that this node leads, and returns the read index.
    async fn confirm_read(
        &self,
        from: Option<NodeId>,
        term: Option<u64>,
    ) -> Result<LogPosition, RpcRefusal> {
        if let Some((follower, term)) = from.zip(term)
            && let Some(index) = read_quorum::confirm_with(&self.context, follower, term).await
        {
            return Ok(LogPosition { index, term });
        }
        let confirmed = self.context.confirm_leadership().await;
        let linearizer = confirmed.map_err(|e| RpcRefusal::unavailable(&e))?;
        Ok(read_quorum::position_of(&linearizer))
    }

    /// Queues the Ops that another node has forwarded for the proposer, and returns their results
    /// once they are applied here.
    async fn propose_forwarded(&self, from: Option<NodeId>, body: RpcBody) -> RpcResult {
        let ForwardRequest { ops, label } = decode_body(body, ENTRIES_BYTES_MAX).await?;
        let label = label.ok_or_else(|| RpcRefusal::unavailable(&"the request names no term"))?;
        self.context.check_writable().map_err(to_unavailable)?;
        if let Some(from) = from {
            self.context.lease_records.note_forward(from, label.term);
        }
        let size = ResponseSize::default();
        let answers = ops.into_iter().enumerate().map(|(position, op)| {
            let forwarded = Forwarded {
                label,
                position,
                response_size: size.clone(),
            };
            let (mut pending, answer) = PendingOp::forwarded(op.into_owned(), forwarded);
            pending.precompute_command_locks();
            pending.enqueue(&self.op_queues.local_ops);
            answer
        });
        let results = answers.map(|answer| async {
            match answer.await {
                Ok(Ok(applied)) => ForwardedOpResult::Done {
                    index: applied.index,
                    outcome: applied.outcome,
                },
                Ok(Err(Error::Unavailable(why))) => ForwardedOpResult::NotAppended(why),
                Ok(Err(_)) | Err(_) => ForwardedOpResult::Unknown,
            }
        });
        let results = futures_util::future::join_all(results).await;
        Ok(hand_off_if_long(size.bytes(), move || encode(&results)))
    }
}

impl PeerService {
    /// Binds one use of the caller's join token to the key of the joining node.
    async fn bind_token(&self, caller: &Ed25519PublicKey, body: RpcBody) -> RpcResult {
        let node: Ed25519PublicKey = decode_body(body, SMALL_REQUEST_BYTES_MAX).await?;
        let from = self.access.token_key(caller);
        let to = self.access.binding_key(&node);
        self.access.check_join(&from)?;
        match self.submit(Op::TransferUse { from, to }).await? {
            Outcome::Done => Ok(encode(&())),
            _ => Err(RpcRefusal::forbidden(
                "the join token has no uses left".into(),
            )),
        }
    }

    /// Returns the cluster's secret to a node that a join token is bound to.
    fn join_info(&self, caller: &Ed25519PublicKey) -> RpcResult {
        self.access.check_join(&self.access.binding_key(caller))?;
        Ok(encode(&JoinInfo {
            secret: self.context.cluster_secret.current(),
            cluster: self.store.identity().cluster,
        }))
    }

    /// Adds a node to the membership that a join token is bound to.
    async fn join(&self, caller: Ed25519PublicKey, body: RpcBody) -> RpcResult {
        let JoinRequest {
            id,
            member,
            authority,
        } = decode_body(body, SMALL_REQUEST_BYTES_MAX).await?;
        if member.public_key != caller {
            return Err(RpcRefusal::forbidden(
                "a node can join only with its own key".into(),
            ));
        }
        let binding = self.access.binding_key(&caller);
        if self.context.members.get(id).as_ref() != Some(&member) {
            self.access.check_join(&binding)?;
            tracing::info!(
                node = id,
                address = member.address,
                "a node joins the cluster"
            );
            let request = MembershipRequest::Join {
                id,
                member,
                authority,
            };
            encode_change_result(self.membership_controller.request(request).await)?;
        }
        // last, so that a node that was interrupted can try again
        self.submit(Op::ConsumeUse(binding)).await?;
        Ok(encode(&()))
    }

    async fn submit(&self, op: Op) -> Result<Outcome, RpcRefusal> {
        self.op_queues.submit(op).await.map_err(to_unavailable)
    }

    /// Lists the voters for a member, unless this node's list may be outdated.
    fn voters(&self, caller: &Ed25519PublicKey) -> RpcResult {
        let members = &self.context.members;
        if members.id_by_key(caller).is_none() || members.is_out_of_touch() {
            return Err(RpcRefusal::unavailable(&"the membership is not confirmed"));
        }
        Ok(encode(&list_voters(members)))
    }

    /// Looks up the member that holds a key, for a node that is out of touch.
    async fn find_key(&self, body: RpcBody) -> RpcResult {
        let key: Ed25519PublicKey = decode_body(body, SMALL_REQUEST_BYTES_MAX).await?;
        Ok(encode(&self.context.members.id_by_key(&key)))
    }

    /// Stops this node if it lacks entries that it has acknowledged: its vote could elect a leader
    /// without them.
    async fn stop_if_entries_lost(&self, from: Option<NodeId>, body: RpcBody) -> RpcResult {
        let (Stable(leader_vote), index): (_, u64) =
            decode_body(body, SMALL_REQUEST_BYTES_MAX).await?;
        check_sender(from, &leader_vote)?;
        let last = self.store.purged_and_last().1.map_or(0, |last| last.index);
        // under a newer leader this node may have truncated them for good reason
        if last < index && self.store.vote() == Some(leader_vote) {
            self.removal_notice.record_as(Removal::Outdated).await;
        }
        Ok(encode(&()))
    }

    async fn change_membership(&self, from: Option<NodeId>, body: RpcBody) -> RpcResult {
        let change: MembershipRequest = decode_body(body, REQUEST_BYTES_MAX).await?;
        if let MembershipRequest::Update { id, .. } = &change
            && from != Some(*id)
        {
            return Err(RpcRefusal::forbidden(format!(
                "only node {id} itself may change its address"
            )));
        }
        encode_change_result(self.membership_controller.execute(change).await)
    }
}

fn encode_change_result(result: Result<()>) -> RpcResult {
    result.map(|()| encode(&())).map_err(|e| match e {
        Error::Conflict(why) => RpcRefusal {
            status: StatusCode::CONFLICT,
            reason: why.to_string(),
        },
        Error::NotFound(what) => RpcRefusal {
            status: StatusCode::NOT_FOUND,
            reason: format!("{what} not found"),
        },
        other => to_unavailable(other),
    })
}

fn to_unavailable(error: Error) -> RpcRefusal {
    match error {
        // only the reason, because the caller builds its own error from it
        Error::Unavailable(why) => RpcRefusal::unavailable(&why),
        other => RpcRefusal::unavailable(&other),
    }
}

fn encode<T: Serialize>(response: &T) -> Bytes {
    Bytes::from(codec::encode(response))
}

fn encode_result<T: Serialize, E: std::fmt::Display>(response: Result<T, E>) -> RpcResult {
    response
        .map(|response| encode(&response))
        .map_err(|e| RpcRefusal::internal(&e))
}

/// Rejects a vote or entries in the name of another node.
fn check_sender(from: Option<NodeId>, vote: &Vote) -> Result<(), RpcRefusal> {
    let claimed = vote.leader_id.voted_for;
    match from {
        Some(from) if from != claimed => Err(RpcRefusal::forbidden(format!(
            "node {from} claims to be node {claimed}"
        ))),
        _ => Ok(()),
    }
}

fn damaged_snapshot(why: &Error) -> RpcRefusal {
    tracing::error!(%why, "the leader's snapshot is damaged; hint: `sojourn backup` on the leader writes a new one");
    RpcRefusal {
        status: StatusCode::UNPROCESSABLE_ENTITY,
        reason: format!("the snapshot is damaged: {why}"),
    }
}
