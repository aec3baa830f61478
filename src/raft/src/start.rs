//! Start: opens the log from its files and makes this node take part in the cluster.
//!
//! The only voter of a cluster leads before it answers any request. A member of a larger cluster
//! starts as a follower and answers reads once it is fresh.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use openraft::async_runtime::WatchReceiver as _;
use openraft::metrics::WaitError;
use openraft::{Config, SnapshotPolicy};
use sojourn_base::clock::Clock;
use sojourn_base::config::OutboundProxy;
use sojourn_base::error::{Error, Result};
use sojourn_base::listen::Handover;
use sojourn_base::tasks::Tasks;
use sojourn_store::jobs::{Job, Jobs, NodeRole, hold};
use sojourn_store::replicated_log::BoxFuture;
use sojourn_store::state::State;
use sojourn_store::state::format::NEWEST;
use tokio::net::TcpListener;
use tokio::sync::watch;

use super::clock_follower::ClockFollower;
use super::cluster_clock::ClusterClock;
use super::context::RaftContext;
use super::history::aside::Divergence;
use super::history::checks::HistoryChecks;
use super::history::marks::{mark_new_terms, mark_term};
use super::history::member::bound_applied;
use super::lease::holder::Holder;
use super::lease::permits::EarlyCommits;
use super::lease::promises::Promises;
use super::lease::records::Records;
use super::maintenance::{Maintenance, MemberMonitor};
use super::member_status::LastStatuses;
use super::membership::LocalMembership;
use super::membership::copied_disk::is_original_running;
use super::membership::join::{self, JoinRequest};
use super::membership::members::{ClusterMembers, OperatorNotes};
use super::membership::removal::{self, Removal, RemovalNotice};
use super::membership::requests::MembershipController;
use super::membership::uplinks::Uplinks;
use super::outage::file::ContactFile;
use super::outage::job::ContactRecorder;
use super::propose::expiry::ExpiryPublisher;
use super::propose::op_queues::OpQueues;
use super::read_index::{Freshness, ReadIndexClient, StalenessLimits};
use super::redb_log::{LogStore, NodeIdentity};
use super::rpc::network::PeerClientFactory;
use super::rpc::round_trip::RoundTrips;
use super::rpc::server::{PeerService, RpcServer};
use super::rpc::snapshot_failures::SnapshotFailures;
use super::secret::cluster_secret::ClusterSecret;
use super::secret::rotation::RotationFollower;
use super::snapshot::backup;
use super::state_machine::StateMachine;
use super::transport::format_headers::FormatHeaders;
use super::transport::join_token::JoinToken;
use super::transport::keys::{Ed25519PublicKey, PrivateKey};
use super::transport::pool::ConnectionPool;
use super::transport::tls;
use super::transport::transfers::Transfers;
use super::tuning::{LogTuning, RaftTimers};
use super::types::{Member, StoredMembership};
use super::upgrade::FormatUpgrader;
use super::upgrade_trigger::UpgradeTrigger;
use super::{Raft, RaftLog, io_error, recovery, run_blocking, stamp, upgrade};

/// How long the only voter may take to read its log and lead.
const START_TIMEOUT: Duration = Duration::from_secs(120);
/// How long the leader may take to contact a new member: it backs off while the member does not
/// answer.
const LEADER_CONTACT_TIMEOUT: Duration = Duration::from_secs(30);

/// How long a new member waits for its first snapshot to begin.
const FIRST_SNAPSHOT_TIMEOUT: Duration = Duration::from_secs(3_600);

/// After this time, a new member says that the leader has not contacted it.
const UNCONTACTED_NOTICE_TIME: Duration = Duration::from_secs(10);

/// Tells the operator why a start takes long.
type WaitReporter = Box<dyn Fn(&str) + Send + Sync>;

/// Settings of the replicated log.
pub struct RaftSettings {
    /// How old the data may be that this node answers with.
    pub staleness: StalenessLimits,
    /// The cluster's secret.
    pub secret: String,
    /// Whether the operator has configured the secret.
    pub is_secret_configured: bool,
    /// The cluster port, and the address (`host:port`) at which other nodes reach it. Without it no
    /// node can join.
    pub listener: Option<(TcpListener, String)>,
    /// The nodes that connect at the HTTPS port.
    pub handover: Handover,
    /// The HTTP proxy for connections to other nodes.
    pub proxy: Option<Arc<OutboundProxy>>,
    /// Further addresses at which members may be.
    pub peers: Vec<String>,
    /// The token of the cluster to join, until this node is a member.
    pub join_token: Option<JoinToken>,
    /// Whether this node never becomes a voter.
    pub is_permanent_learner: bool,
    pub report_wait: WaitReporter,
    /// Notes for its status that this node has before its log is open.
    pub early_notes: OperatorNotes,
    /// The newest format that this node reads: [`NEWEST`]. Tests set others to act as older and
    /// newer programs.
    pub newest_format: u32,
    pub tuning: LogTuning,
}

impl RaftSettings {
    /// Settings of a cluster of one that no node can join.
    pub fn single_node(secret: &str) -> Self {
        let staleness = StalenessLimits {
            max_staleness: Duration::from_secs(1),
            stale_reads: Duration::ZERO,
            edge_stale_reads: Duration::ZERO,
        };
        Self {
            staleness,
            secret: secret.into(),
            is_secret_configured: false,
            listener: None,
            handover: Handover::default(),
            proxy: None,
            peers: Vec::new(),
            join_token: None,
            is_permanent_learner: false,
            report_wait: Box::new(|_| {}),
            early_notes: Box::new(Vec::new),
            newest_format: NEWEST,
            tuning: LogTuning::PRODUCTION,
        }
    }

    /// The membership entry of the node with this key.
    fn own_member(&self, key: &Ed25519PublicKey) -> Member {
        let address = self
            .listener
            .as_ref()
            .map(|(_, advertise)| advertise.clone())
            .unwrap_or_default();
        Member {
            address,
            public_key: key.to_vec(),
            is_permanent_learner: self.is_permanent_learner,
        }
    }
}

impl RaftLog {
    /// Opens the log in `dir` and replays it into `state`.
    ///
    /// A new directory founds a cluster of one, unless it was made to join another cluster. Returns
    /// when the only voter leads, or when a member of a larger cluster takes part.
    ///
    /// # Errors
    /// When a file is damaged or in use by another process, or the disk fails; names the file. When
    /// the cluster to join refuses this node. When the cluster writes a newer format than this
    /// program reads; names the version it needs.
    #[inline(never)] // keeps its code in this crate; see docs/project/architecture.md
    pub fn open(
        dir: &Path,
        state: Arc<State>,
        clock: Arc<dyn Clock>,
        settings: RaftSettings,
    ) -> BoxFuture<'_, Result<Arc<Self>>> {
        Box::pin(Self::start(dir, state, clock, settings))
    }

    async fn start(
        dir: &Path,
        state: Arc<State>,
        clock: Arc<dyn Clock>,
        settings: RaftSettings,
    ) -> Result<Arc<Self>> {
        removal::check_not_removed(dir)?;
        let formats = FormatHeaders::new(
            settings.newest_format,
            upgrade::read_format(dir, settings.newest_format)?,
        );
        let (store, state_machine) = {
            let dir = dir.to_owned();
            run_blocking(move || recovery::recover(&dir, state)).await?
        };
        let full_disk = store.full_disk().clone();
        match Self::start_recovered(dir, store, state_machine, formats, clock, settings).await {
            Err(error) if full_disk.is_set() => Err(Error::DiskFull(error.to_string())),
            started => started,
        }
    }

    async fn start_recovered(
        dir: &Path,
        store: LogStore,
        state_machine: StateMachine,
        formats: Arc<FormatHeaders>,
        clock: Arc<dyn Clock>,
        settings: RaftSettings,
    ) -> Result<Arc<Self>> {
        let identity = store.identity();
        let snapshots = state_machine.snapshots();
        let own_key = PrivateKey::from_seed(&identity.seed);
        let cluster_secret = ClusterSecret::open(
            dir,
            settings.secret.clone(),
            settings.is_secret_configured,
            own_key,
        )?;
        let own_member = settings.own_member(&cluster_secret.certificates.public_key());
        let context = start_raft(
            dir,
            &store,
            state_machine,
            clock.clone(),
            cluster_secret,
            formats,
            &settings,
        )
        .await?;

        context.members.add_operator_notes(settings.early_notes);
        let divergence = Divergence::find_unfinished(dir).map_err(io_error)?;

        let (op_queues, op_tasks) = OpQueues::new(&context);
        let removal_notice = RemovalNotice::new(dir);
        let rpc_server = RpcServer::new();
        let tasks = Tasks::default();
        tasks.spawn_essential("the membership", context.members.follow(&context.raft));
        tasks.spawn(stop_if_cloned(
            context.connections.clone(),
            removal_notice.clone(),
        ));
        tasks.spawn_essential("leadership", op_tasks.leadership_monitor);
        context.raft.run();
        if is_original_running(&context, &own_member, settings.join_token.as_ref()).await? {
            removal_notice.record_as(Removal::Cloned).await;
            return Err(Removal::Cloned.into());
        }
        // the founder of a cluster is never a learner
        if settings.listener.is_some() || identity.is_joiner {
            let service =
                PeerService::new(&context, &op_queues, &removal_notice, &store, &snapshots);
            let uplinks = match &divergence {
                Some(divergence) => Uplinks::new(&context, true, divergence.voters.clone()),
                None => {
                    let addresses = settings
                        .join_token
                        .iter()
                        .flat_map(|token| token.addresses.clone());
                    Uplinks::new(&context, settings.is_permanent_learner, addresses.collect())
                }
            };
            let listener = settings.listener.map(|(listener, _)| listener);
            rpc_server.start(listener, settings.handover, uplinks, service)?;
        }
        let join_request = JoinRequest {
            id: context.id,
            member: own_member.clone(),
            authority: context.cluster_secret.authority(),
        };
        let has_just_joined = if divergence.is_some() {
            wait_for_new_copy(&context, &settings.report_wait).await?;
            true
        } else {
            let token = settings.join_token.as_ref();
            initialize_or_join(
                &context,
                &identity,
                &join_request,
                token,
                &settings.report_wait,
            )
            .await?
        };

        let is_only_voter = lead_if_only_voter(&context, &op_queues).await?;
        let is_learner = context.members.is_permanent_learner(context.id);
        context.connections.set_own_node_learner(is_learner);
        let read_indexes = ReadIndexClient::new(context.clone(), op_queues.leading_term.clone());
        let freshness = Freshness::start(read_indexes, clock, settings.staleness);
        tasks.spawn(expire_reads_when_removed(
            removal_notice.clone(),
            freshness.clone(),
        ));
        if divergence.is_some() {
            tasks.spawn(finish_copy(dir.to_owned(), freshness.clone()));
        }
        tokio::spawn(op_tasks.proposer);
        tokio::spawn(op_tasks.forwarder);
        let controller = MembershipController {
            context: context.clone(),
            op_queues: op_queues.clone(),
        };
        let jobs = new_jobs(&context, &op_queues);
        let log = Arc::new(Self {
            context,
            store,
            freshness,
            op_queues,
            snapshots,
            membership: LocalMembership {
                controller,
                own_member,
                peers: settings.peers,
                has_just_joined,
                removal_notice,
            },
            last_statuses: LastStatuses::default(),
            rpc_server,
            tasks,
            jobs,
        });
        if is_only_voter && log.context.state.applied() == 0 {
            // a new cluster has no node that could go back to an older program
            log.membership
                .controller
                .upgrade_format(UpgradeTrigger::Explicit)
                .await?;
        }
        upgrade::follow_format(&log.context, dir).await?;
        spawn_background_tasks(&log, dir);
        if is_only_voter {
            // before clients write, so that even the shortest term can be told apart
            mark_term(&log.context, &log.op_queues).await;
            sojourn_store::replicated_log::ReplicatedLog::refresh(&*log).await?;
        }
        Ok(log)
    }
}

/// Starts openraft on the recovered files, and returns what most parts of `raft` share.
async fn start_raft(
    dir: &Path,
    store: &LogStore,
    mut state_machine: StateMachine,
    clock: Arc<dyn Clock>,
    cluster_secret: Arc<ClusterSecret>,
    formats: Arc<FormatHeaders>,
    settings: &RaftSettings,
) -> Result<Arc<RaftContext>> {
    let tuning = settings.tuning.clone();
    let identity = store.identity();
    let state = state_machine.state();
    let open_attempts = state_machine.open_attempts();
    let users_applied = state.generation().users.applied();
    let applied_at_start = bound_applied(store, users_applied, state_machine.last_applied());
    let contact_file = {
        let dir = dir.to_owned();
        let store = store.clone();
        let snapshot = state_machine.last_applied();
        run_blocking(move || ContactFile::open(&dir, &store, snapshot)).await?
    };
    state_machine.announce_entries_to(contact_file.clone());
    let mut dialer = tls::build_member_dialer(&cluster_secret.certificates)?;
    dialer.proxy.clone_from(&settings.proxy);
    let connections = Arc::new(ConnectionPool::new(
        dialer,
        &identity.cluster,
        formats.clone(),
        tuning.timers.answer_timeout(),
    ));
    let members = Arc::new(ClusterMembers::empty());
    let round_trips = Arc::new(RoundTrips::default());
    let network = PeerClientFactory::new(
        connections.clone(),
        members.clone(),
        round_trips.clone(),
        store.clone(),
    );
    let own_candidacy = network.own_candidacy.clone();
    let context_slot = network.context.clone();
    let raft = Raft::build(
        identity.node,
        Arc::new(raft_config(tuning.timers)?),
        network,
        store.clone(),
        state_machine,
    )
    .await
    .map_err(|e| Error::internal("the log cannot be opened", e))?;
    let context = Arc::new(RaftContext {
        raft,
        id: identity.node,
        members,
        connections,
        round_trips,
        own_candidacy,
        snapshot_failures: SnapshotFailures::default(),
        abstentions: 0.into(),
        is_draining: false.into(),
        requests_received: 0.into(),
        was_reached: tokio::sync::watch::Sender::new(false),
        incoming: Transfers::default(),
        formats,
        clock: ClusterClock::new(clock.clone(), state.stamp()),
        contact_file,
        history_checks: HistoryChecks::new(),
        lease: Holder::new(clock),
        lease_records: Records::default(),
        early_commits: EarlyCommits::default(),
        promises: Promises::after_start(store.committed(), store.vote().is_some()),
        applied_at_start,
        open_attempts,
        state,
        cluster_secret,
        store: store.clone(),
        tuning,
        question_handlers: parking_lot::Mutex::default(),
        stream_handler: std::sync::OnceLock::new(),
        connector_gate: std::sync::OnceLock::new(),
        receiver_counter: std::sync::OnceLock::new(),
        upgrade_guard: std::sync::OnceLock::new(),
    });
    context_slot.get_or_init(|| Arc::downgrade(&context));
    Ok(context)
}

fn new_jobs(context: &RaftContext, op_queues: &OpQueues) -> Jobs {
    let state = context.state.clone();
    let leading_term = op_queues.leading_term.clone();
    let read_role = move || {
        let leading_term = *leading_term.borrow();
        NodeRole {
            leading_term,
            is_held: hold::find_original(&state).is_some(),
        }
    };
    Jobs::new(read_role, context.tuning.unscheduled_jobs.clone())
}

/// Starts the jobs and tasks that run until the log shuts down.
fn spawn_background_tasks(log: &Arc<RaftLog>, dir: &Path) {
    log.start_job(Job::Clocks, ClockFollower::default);
    log.start_job(Job::LastContact, || ContactRecorder);
    log.start_job(Job::LogMaintenance, Maintenance::default);
    log.start_job(Job::Members, MemberMonitor::default);
    log.start_job(Job::SecretRotation, || RotationFollower);
    log.start_job(Job::ExpiryEvents, || ExpiryPublisher);
    let dir = dir.to_owned();
    log.start_job(Job::FormatUpgrade, move || FormatUpgrader::new(dir.clone()));
    log.tasks
        .spawn(mark_new_terms(log.context.clone(), log.op_queues.clone()));
    let snapshots = log.snapshots.last_attempt.subscribe();
    let purging = backup::purge_after_snapshots(snapshots, Arc::downgrade(log));
    log.tasks.spawn_essential("purging the log", purging);
}

/// Returns whether this node is the only voter; if so, it leads by then.
async fn lead_if_only_voter(context: &RaftContext, op_queues: &OpQueues) -> Result<bool> {
    context
        .members
        .update(&wait_for_membership(&context.raft).await?);
    if context.members.voters() != [context.id] {
        return Ok(false);
    }
    wait_until_leading(&context.raft, op_queues.leading_term.clone()).await?;
    if !context.awaits_upgrade() {
        stamp::expire_after_downtime(context).await?;
    }
    Ok(true)
}

/// Makes this node refuse all reads once it is no longer a member.
async fn expire_reads_when_removed(removal_notice: Arc<RemovalNotice>, freshness: Arc<Freshness>) {
    removal_notice.wait().await;
    freshness.expire();
}

/// Stops a clone for good. Otherwise it would take over whenever the original's link fails.
async fn stop_if_cloned(connections: Arc<ConnectionPool>, removal_notice: Arc<RemovalNotice>) {
    connections.refused_as_clone.notified().await;
    removal_notice.record_as(Removal::Cloned).await;
}

/// Waits until the leader's data begins to arrive at a learner that has set its own aside.
async fn wait_for_new_copy(context: &RaftContext, report_wait: &WaitReporter) -> Result<()> {
    context.members.allow_unverified();
    report_wait(
        "it copies the data of the cluster again; if it was removed meanwhile, it must join as a new node",
    );
    if wait_for_first_members(context, FIRST_SNAPSHOT_TIMEOUT).await {
        return Ok(());
    }
    let why =
        "no leader sends this node the data\nhint: check this node's network, and start it again";
    Err(Error::Unavailable(why.into()))
}

/// Lets later starts go ahead without a leader, once the new copy is complete.
async fn finish_copy(dir: PathBuf, freshness: Arc<Freshness>) {
    while !freshness.catch_up().await {
        tokio::task::yield_now().await;
    }
    if let Err(error) = run_blocking(move || Divergence::finish(&dir)).await {
        tracing::warn!(%error, "the next start will wait for a leader; hint: check the data directory");
    }
}

fn raft_config(timers: RaftTimers) -> Result<Config> {
    let config = Config {
        cluster_name: "sojourn".into(),
        heartbeat_interval: timers.heartbeat_ms,
        election_timeout_min: timers.election_min_ms,
        election_timeout_max: timers.election_max_ms,
        enable_elect: timers.elects_by_timeout,
        install_snapshot_timeout: 60_000,
        snapshot_policy: SnapshotPolicy::Never,
        // openraft counts entries only; `snapshot::backup` purges the log by entries and bytes
        max_in_snapshot_log_to_keep: u64::MAX,
        replication_lag_threshold: 20_000,
        // for learners; `rpc::client` stops a voter that has lost entries before openraft learns of it
        allow_log_reversion: Some(true),
        enable_leader_restore: Some(false),
        // keeps a node that was merely slow from unseating the leader
        enable_pre_vote: Some(true),
        ..Config::default()
    };
    config
        .validate()
        .map_err(|e| Error::internal("invalid Raft settings", e))
}

/// Founds a cluster of one in a new directory, or joins the cluster that the directory was made
/// for.
///
/// The only voter of an existing cluster stands for election at once. Returns whether this node
/// joined just now.
async fn initialize_or_join(
    context: &RaftContext,
    identity: &NodeIdentity,
    join_request: &JoinRequest,
    token: Option<&JoinToken>,
    report_wait: &WaitReporter,
) -> Result<bool> {
    let start_error =
        |e: &dyn std::fmt::Display| Error::internal("the cluster cannot be started", e);
    let raft = &context.raft;
    let JoinRequest { id, member, .. } = join_request;
    if !identity.is_joiner && !raft.is_initialized().await.map_err(|e| start_error(&e))? {
        let initialized = raft
            .initialize(BTreeMap::from([(*id, member.clone())]))
            .await;
        return initialized.map(|()| false).map_err(|e| start_error(&e));
    }
    // a node that was stopped while it joined may know a leader and no members yet
    let knows_members = raft
        .with_raft_state(|state| state.membership_state.effective().nodes().next().is_some())
        .await;
    if identity.is_joiner && !knows_members.map_err(|e| start_error(&e))? {
        context.members.allow_unverified();
        let response = match token {
            Some(token) => Some(
                join::request_membership(
                    token,
                    &PrivateKey::from_seed(&identity.seed),
                    join_request,
                )
                .await,
            ),
            None => None,
        };
        if let Some(Err(e)) = &response {
            tracing::warn!(error = %e, "the request to join failed; waiting in case this node is a member already");
        }
        // The leader contacts a node that was admitted before and stopped without learning of it. A
        // node that is admitted now may need a snapshot first.
        let contact_timeout = if let Some(Ok(())) = response {
            if !wait_for_first_members(context, UNCONTACTED_NOTICE_TIME).await {
                let reason = explain_missing_contact(member);
                tracing::warn!("this node waits to join: {reason}");
                report_wait(reason);
            }
            FIRST_SNAPSHOT_TIMEOUT
        } else {
            LEADER_CONTACT_TIMEOUT
        };
        let refusal = response.and_then(Result::err);
        if wait_for_first_members(context, contact_timeout).await {
            return Ok(true);
        }
        let not_joined = "this node was made to join a cluster and is not a member yet\nhint: start it with --join TOKEN";
        return Err(refusal.unwrap_or_else(|| Error::Internal(not_joined.into())));
    }
    if wait_for_membership(raft).await?.voter_ids().eq([*id]) {
        raft.trigger()
            .elect(false)
            .await
            .map_err(|e| start_error(&e))?;
    }
    Ok(false)
}

/// Names no address, because the HTTP port shows this to anyone.
fn explain_missing_contact(own: &Member) -> &'static str {
    if own.is_permanent_learner {
        "it has no connection to the leader; a learner must reach every voter at its cluster.advertise"
    } else {
        "the leader does not reach it; open its cluster port, or start it with a new join token and either a \
         reachable address in cluster.listen or cluster.advertise, or --learner"
    }
}

/// Waits until the leader has sent a membership: for `limit`, or longer while data is arriving.
async fn wait_for_first_members(context: &RaftContext, limit: Duration) -> bool {
    let wait = context.raft.wait(Some(limit));
    loop {
        match wait
            .metrics(|m| m.membership_config.nodes().next().is_some(), "members")
            .await
        {
            Err(WaitError::Timeout(..)) if context.incoming.is_any_in_progress() => {}
            waited => return waited.is_ok(),
        }
    }
}

/// Waits until the log is read, and returns the membership in it.
async fn wait_for_membership(raft: &Raft) -> Result<StoredMembership> {
    let wait = raft.wait(Some(START_TIMEOUT));
    let metrics = wait
        .metrics(|m| m.membership_config.nodes().next().is_some(), "members")
        .await;
    metrics
        .map(|metrics| (*metrics.membership_config).clone())
        .map_err(|e| Error::internal("the log contains no cluster members", e))
}

/// Waits until this node leads and may decide Ops.
async fn wait_until_leading(
    raft: &Raft,
    mut leading_term: watch::Receiver<Option<u64>>,
) -> Result<()> {
    let led = tokio::time::timeout(START_TIMEOUT, leading_term.wait_for(Option::is_some)).await;
    if led.is_ok_and(|term| term.is_ok()) {
        return Ok(());
    }
    Err(match &raft.metrics().borrow_watched().running_state {
        Err(fatal) => Error::internal("the log failed after it was opened", fatal),
        Ok(()) => {
            Error::Internal("the log is open, but this node was not elected leader in time".into())
        }
    })
}
