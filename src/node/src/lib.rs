//! Node: starts all parts of a server in order, wires them together, and shuts them down.
//!
//! # Start
//! 1. Everything that can be wrong with the settings is found before anything is written: TLS
//!    files, the data directory (`data_dir`) and all addresses.
//! 2. A new node that joins a cluster obtains the cluster's secret (`joining`). One that
//!    founds a cluster first looks for an existing one (`founding`).
//!    From here on, `starting` answers commands and health checks.
//! 3. The state is opened, then the replicated log, which replays into it. A new node catches up
//!    with the cluster.
//! 4. `identity` is opened with the cluster's `settings`. Old data waits here until it is converted
//!    (`migrate`). The node then submits any edits of its configuration file to the cluster.
//! 5. `keyspace` is opened, then the servers for HTTP, the Redis protocol, metrics
//!    and the control socket, and the background `jobs`. The first start creates the link
//!    that makes the first admin (`first_admin`).
//!
//! # While it runs
//! `backups` makes scheduled backups. `commands` executes what arrives at the control socket, and
//! logs each command that changes who has access. `status` watches the cluster for operators,
//! and `alerts` emails them its problems.
//! `redis_topology` tells the Sentinel port which node to name, and `connectors` admits
//! `sojourn connect`. On the leader, `certificates` places
//! the orders of ACME. `silent_nodes` removes members that are gone. `redirect` sends plain HTTP to
//! HTTPS. The servers for browsers and apps need nothing else from this crate.
//!
//! # Stop
//! The servers close before the log, so that accepted requests can still commit and each session's
//! last use is recorded. The Redis port closes after the last proxied request, whose app may still
//! save a session. If a load balancer polls a cluster node for readiness, the node first
//! keeps serving until the load balancer has seen that it is stopping. A single node skips this,
//! because no other could answer. A leader hands leadership over before all
//! this. A node that leaves its cluster does the same while it is still a member (`drain`).
//!
//! # Decisions
//! - All addresses are bound first. The Redis port listens when the node is ready, and so does the
//!   HTTP port unless the start takes long (`starting`).
//! - A service manager can keep the socket of the automatic Redis port through a restart. That of
//!   `redis.listen` closes, because its clients may have other addresses to try.
//! - Commands need no password: access to the data directory is the permission. So they work only
//!   on the node's machine.

mod addresses;
mod alerts;
mod backups;
mod certificates;
mod commands;
mod connectors;
mod data_dir;
pub mod dev;
mod disk_room;
mod drain;
pub mod first_admin;
mod first_start;
mod founding;
mod jobs;
mod joining;
mod late_addresses;
mod local_apps;
pub mod memory_limit;
mod migrate;
mod ports;
pub mod private_file;
mod redirect;
mod redis_endpoints;
mod redis_topology;
mod resources;
mod restore;
mod run_history;
mod settings;
mod silent_nodes;
mod site_link;
mod starting;
mod status;
mod stolen;
mod tuning;
mod upstreams;

use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Weak};
use std::time::{Duration, Instant};

use addresses::{BoundAddresses, address_error, with_advertised_address};
use backups::BackupMaker;
use commands::ControlService;
use data_dir::DataDir;
pub use data_dir::temp_backup_path;
use dev::DevServer;
use disk_room::wait_for_room;
use drain::Drain;
pub use first_start::FirstStart;
use founding::DoubtfulFounding;
use futures_util::FutureExt as _;
use futures_util::future::BoxFuture;
pub use joining::JoinOptions;
pub use late_addresses::wait_for_addresses;
use local_apps::LocalApps;
pub use migrate::{MigrationStep, WaitingNode};
use ports::Ports;
use resources::ResourceMonitor;
pub use restore::{BackupStream, RestoreOutcome, RestoreRequest, restore, restore_stream};
use run_history::RunHistory;
use settings::SettingsKeeper;
use settings::restored::PendingRestore;
pub use settings::restored::RestoredAccess;
use sojourn_base::clock::{Clock, SystemClock};
use sojourn_base::config::{Config, ListenAddress, Origin, SettingsProblem};
use sojourn_base::error::{Error, Hinted, Result};
use sojourn_base::limits;
use sojourn_base::listen::{self, Handover, KeptSocket, PortTls};
use sojourn_base::tasks::Tasks;
use sojourn_certificates::Certificates;
use sojourn_control::ControlServer;
use sojourn_http::upstream::UpstreamGroups;
pub use sojourn_identity::restore::{RestoreOptions, RestoreReport};
pub use sojourn_identity::settings::check_file_access;
use sojourn_identity::settings::check_own_access;
use sojourn_identity::{Identity, OneTimeLink, SessionEventBuffer};
use sojourn_mail::MailSettings;
use sojourn_passwords::HashPool;
pub use sojourn_raft::{JoinToken, has_diverged};
use sojourn_raft::{RaftLog, Removal};
use sojourn_redis::keyspace::Keyspace;
use sojourn_redis::keyspace::pubsub::Broker;
use sojourn_redis::resp::RedisContext;
use sojourn_store::replicated_log::ReplicatedLog as _;
use sojourn_store::state::{State, format};
use starting::StartingServers;
pub use starting::{NodeProgress, NodeStage, NodeState};
use status::StatusNote;
use tokio::net::TcpListener;
use tokio::sync::watch;
pub use tuning::Tuning;

/// How long a removed node still answers. Writes that no leader has taken are refused after 2 s.
const REMOVED_WRITES_WAIT: Duration = Duration::from_secs(3);

pub struct RunningNode {
    /// The HTTP server's address, with the actual port.
    pub web: SocketAddr,
    /// The address that redirects to HTTPS, if enabled.
    pub redirect: Option<SocketAddr>,
    /// The address of the metrics, if enabled.
    pub metrics: Option<SocketAddr>,
    /// The Redis server's address, if `redis.listen` names one.
    pub redis: Option<ListenAddress>,
    /// The address of the Sentinel port, if enabled.
    pub sentinel: Option<ListenAddress>,
    pub public_url: Origin,
    pub data: PathBuf,
    /// The link that makes the first admin, while there is none.
    pub first_admin_link: Option<OneTimeLink>,
    /// Only for `sojourn dev`.
    pub dev: Option<DevServer>,
    log: Arc<RaftLog>,
    identity: Arc<Identity>,
    certificates: Arc<Certificates>,
    drain: Arc<Drain>,
    /// Those of the HTTP server, once its port is open.
    upstreams: Arc<UpstreamGroups>,
    /// That of the Redis port and of connectors, once the ports are open.
    redis_context: Option<Arc<RedisContext>>,
    progress: NodeProgress,
    /// Whether the log failed or the node left its cluster.
    has_ended: bool,
    /// Whether it ended because the disk was full or its data has diverged. The process then starts again.
    will_start_again: bool,
    /// Whether it ends because of any other error.
    has_failed: bool,
    history: RunHistory,
    local_apps: Arc<LocalApps>,
    stop_signal: watch::Sender<bool>,
    /// Follows `stop_signal` when the last HTTP request has ended.
    redis_stop_signal: watch::Sender<bool>,
    servers: Tasks,
    _data_dir: DataDir,
}

/// Tells whether a running node still works.
#[derive(Clone)]
pub struct NodePulse(Weak<RaftLog>);

impl NodePulse {
    /// Returns as soon as the log answers, or if the node has stopped.
    pub async fn beat(&self) {
        if let Some(log) = self.0.upgrade() {
            log.answer().await;
        }
    }
}

impl RunningNode {
    /// Watches whether this node works.
    pub fn pulse(&self) -> NodePulse {
        NodePulse(Arc::downgrade(&self.log))
    }

    /// The settings in effect.
    pub fn config(&self) -> Arc<Config> {
        self.identity.config.snapshot()
    }

    /// Its replicated log, through which tests run jobs and elections.
    pub fn log(&self) -> &RaftLog {
        &self.log
    }

    /// Waits until the log fails, an essential task ends, or the node leaves its cluster. Cancel-safe.
    ///
    /// # Errors
    /// What has failed, or that the node was removed from its cluster.
    pub async fn wait_until_ended(&mut self) -> Result<()> {
        let ended = tokio::select! {
            ended = self.wait_for_failure_or_removal() => ended,
            error = self.wait_for_lost_task() => {
                // a failed log ends tasks, too. If it still works, the node stops in the usual way
                self.has_failed = true;
                self.wait_for_failure_or_removal().now_or_never().ok_or(error)?
            }
        };
        self.has_ended = true;
        self.will_start_again =
            matches!(ended, Err(Error::DiskFull(_))) || has_diverged(&self.data);
        self.has_failed = ended.is_err() && !self.will_start_again;
        ended
    }

    async fn wait_for_failure_or_removal(&self) -> Result<()> {
        tokio::select! {
            cause = self.log.wait_for_failure() => Err(disk_room::log_failure(&cause, &self.data)),
            removal = self.log.wait_for_removal() => match removal {
                Removal::Left => Ok(()),
                Removal::Removed | Removal::Cloned | Removal::Diverged | Removal::Outdated => Err(removal.into()),
            },
        }
    }

    async fn wait_for_lost_task(&self) -> Error {
        let name = tokio::select! {
            name = self.servers.wait_for_end() => name,
            name = self.log.wait_for_lost_task() => name,
            name = self.identity.sessions.wait_for_lost_task() => name,
        };
        let hint = "start the node again, and please report this bug with its log";
        Error::Internal(format!("the task for {name} has ended\nhint: {hint}"))
    }

    async fn save_local_apps(&self) {
        let apps = self.local_apps.clone();
        apps.update(
            &self.config(),
            self.redis_context.as_deref(),
            self.log.wall_clock(),
        );
        // it logs its own failure
        let _ = tokio::task::spawn_blocking(move || apps.save()).await;
    }

    /// Drains, closes the servers, lets running requests finish, and closes the log.
    pub async fn stop(mut self) {
        // first, because a platform that allows little time for a stop is no crash
        if !self.has_failed {
            self.history.record_clean_stop();
        }
        // the service manager kills a process that says that it stops, and then runs on
        let stage = if self.will_start_again {
            NodeStage::Starting
        } else {
            NodeStage::Stopping
        };
        self.progress.set(stage, "it finishes what is under way");
        if !self.has_ended && !self.log.is_single_node() {
            if self.log.links().is_needed_for_quorum() {
                tracing::warn!(
                    "the cluster has no quorum without this node; hint: start it again soon"
                );
            }
            self.drain.begin_stop();
            // so that apps learn the next node while this one still serves them, and a kill during the
            // drain causes no election
            self.log.step_down_early().await;
            self.drain.wait_until_noticed().await;
        }
        self.identity.sessions.close_event_streams();
        self.stop_signal.send_replace(true);
        let drained = async {
            self.drain.finish_requests(&self.upstreams).await;
            self.redis_stop_signal.send_replace(true);
            tokio::select! {
                () = self.servers.join_all() => {}
                () = give_up_after_removal(&self.log) => {}
            }
        };
        if tokio::time::timeout(limits::DRAIN_TIMEOUT + Duration::from_secs(5), drained)
            .await
            .is_err()
        {
            tracing::warn!("a server did not stop in time; its connections are closed");
        }
        if !self.has_ended {
            self.drain.flush().await;
            self.save_local_apps().await;
        }
        self.log.shutdown().await;
        if self.will_start_again && !has_diverged(&self.data) {
            let date = self.log.wall_clock();
            alerts::report_full_disk(&self.identity, &mut self.history, date).await;
        }
    }
}

/// Returns once it is no use to wait for writes, because this node was removed. Never returns on a member.
///
/// A removed node applies no more entries, so it cannot answer a write that the leader has taken. Its client should
/// not wait for the timeout of bulk work.
async fn give_up_after_removal(log: &RaftLog) {
    log.wait_for_removal().await;
    tokio::time::sleep(REMOVED_WRITES_WAIT).await;
}

/// Starts a node, and tells `progress` what it waits for. `kept_socket` is for the automatic Redis port.
///
/// # Errors
/// Why it cannot start, with a hint.
#[inline(never)] // keeps its code in this crate; see docs/project/architecture.md
pub fn start(
    config: Config,
    joining: JoinOptions,
    kept_socket: Option<Arc<KeptSocket>>,
    progress: NodeProgress,
) -> BoxFuture<'static, Result<RunningNode>> {
    let clock = Arc::new(SystemClock);
    let tuning = Tuning::production();
    Box::pin(bind_and_open(
        config,
        joining,
        kept_socket,
        clock,
        tuning,
        progress,
    ))
}

/// Starts a node with the clock, the timers and the costs that a test has chosen.
///
/// # Errors
/// See [`start`].
#[inline(never)]
pub fn start_tuned(
    config: Config,
    joining: JoinOptions,
    kept_socket: Option<Arc<KeptSocket>>,
    clock: Arc<dyn Clock>,
    tuning: Tuning,
) -> BoxFuture<'static, Result<RunningNode>> {
    let progress = NodeProgress::default();
    Box::pin(bind_and_open(
        config,
        joining,
        kept_socket,
        clock,
        tuning,
        progress,
    ))
}

async fn bind_and_open(
    mut config: Config,
    mut joining: JoinOptions,
    kept_socket: Option<Arc<KeptSocket>>,
    clock: Arc<dyn Clock>,
    tuning: Tuning,
    progress: NodeProgress,
) -> Result<RunningNode> {
    let started = Instant::now();
    sojourn_languages::install();
    let (tls, redis_tls) = load_tls(&config)?;
    MailSettings::new(&config)?;
    set_invalid_apps_aside(&mut config)?;
    let directory = dev::marker::open_directory(&config)?;
    sojourn_raft::check_format(&config.data)?;
    if let Some(kept) = &kept_socket {
        // first, because a new `redis.listen` may have the same port number
        kept.release_unless_at(config.redis.automatic.as_ref());
    }
    let BoundAddresses {
        web,
        redirect,
        redis,
        sentinel,
        metrics,
        cluster,
    } = BoundAddresses::bind(&config)
        .await
        .map_err(|error| dev::explain_port(error, &config))?;
    let address = web.local_addr().map_err(address_error)?;
    config = config
        .with_development_port(address.port())
        .map_err(|e| Error::Internal(e.to_string()))?;
    config.derive_public_url(address);
    // with the actual port numbers
    config.redis.listen = redis.as_ref().map(|port| port.address().clone());
    config.redis.sentinel_listen = sentinel.as_ref().map(|port| port.address().clone());
    let peers = cluster
        .map(|listener| with_advertised_address(listener, &config))
        .transpose()?;
    if joining.token.is_some() && !joining.is_learner && peers.is_none() {
        let why = "a node that joins a cluster needs an address for the other nodes\nhint: set cluster.listen, or join with --learner";
        return Err(Error::Conflict(why.into()));
    }
    if let Some(token) = &mut joining.token {
        token.proxy = config.proxy_to_nodes();
        let mut peers = config.cluster.peers.clone();
        peers.retain(|peer| !token.addresses.contains(peer));
        token.addresses.extend(peers);
    }
    let control = ControlServer::open(&config.data)?;
    let mut servers = StartingServers::open(control, &progress);
    let ports = Ports {
        web,
        tls,
        acme: certificates::new_acceptor(&config)?,
        handover: config.cluster.accepts_on_https.then(Handover::default),
        redirect,
        redis,
        kept_socket,
        sentinel,
        redis_tls,
        metrics,
    };
    // members that expect another node here must get through before this one founds a cluster
    let awaits_members = config.cluster.accepts_on_https && !joining::has_data(&directory)?;
    let delay = if awaits_members {
        Duration::ZERO
    } else {
        starting::REFUSAL_TIME
    };
    servers.answer_on_http(&ports.web, ports.web_acceptor(), &config, delay)?;
    let startup = Startup {
        config,
        directory,
        started,
        progress,
        joining,
        clock,
        tuning,
        peers,
        ports,
    };
    let opened = startup.open(&mut servers).await;
    if opened.is_err() {
        servers.close().await;
    }
    opened
}

/// A start that has found no fault in the settings, and now opens the data.
struct Startup {
    config: Config,
    directory: DataDir,
    started: Instant,
    progress: NodeProgress,
    joining: JoinOptions,
    clock: Arc<dyn Clock>,
    tuning: Tuning,
    /// The cluster port and its address for other nodes.
    peers: Option<(TcpListener, String)>,
    ports: Ports,
}

impl Startup {
    async fn open(self, servers: &mut StartingServers) -> Result<RunningNode> {
        let Self {
            config,
            directory,
            started,
            progress,
            joining,
            clock,
            tuning,
            peers,
            ports,
        } = self;
        wait_for_room(&config.data, &progress).await;
        sojourn_raft::set_diverged_data_aside(&config.data).await?;
        let handover = ports.handover.clone().unwrap_or_default();
        let starts_empty = joining.token.is_none() && !joining::has_data(&directory)?;
        let has_empty_token = joining.has_empty_token;
        if starts_empty {
            let cluster_port = peers.as_ref().map(|(listener, _)| listener);
            check_own_access(&config)?;
            founding::prepare(&config, has_empty_token, cluster_port, &handover).await?;
        }
        let doubtful_founding = DoubtfulFounding::find(&config);
        let secret = joining::obtain_secret(&directory, &config, joining.token.as_ref()).await?;
        progress.set(NodeStage::Starting, "it reads its data");
        let state = open_state(&config.data).await?;
        let events: Arc<SessionEventBuffer> = Arc::default();
        // subscribed before the log is replayed, so that a client that reconnects after a restart
        // gets the events it missed
        state.subscribe(events.clone());
        let broker = Broker::follow(&state);
        let wants_no_vote = joining.is_learner;
        let raft_settings = raft_settings(
            &config,
            secret,
            peers,
            handover,
            joining,
            progress.clone(),
            tuning.log,
        );
        let log = RaftLog::open(&config.data, state.clone(), clock, raft_settings).await?;
        servers.commands.set_log(log.clone());
        let certificates = [&ports.tls, &ports.redis_tls].into_iter().flatten();
        let certificates = certificates.map(|tls| tls.certificate.clone()).collect();
        let monitor = ResourceMonitor::new(&config, certificates);
        let session_count = monitor.sessions.clone();
        let observations = status::start(&log, &config, monitor);
        let is_newcomer = sojourn_raft::is_newcomer(&log);
        if is_newcomer {
            progress.set(NodeStage::Starting, "it copies the data of the cluster");
            joining::catch_up(&log, &config.cluster).await?;
        }
        dev::marker::check_state(&log, &state, &config).await?;
        if starts_empty && let Some(folder) = &config.backup.folder {
            backups::unrestored::check_folder(&log, folder).await;
        }
        if wants_no_vote && log.is_voter() {
            tracing::warn!(
                "--learner has no effect, because this node is already a voter; hint: remove the flag, or run \
                 `sojourn cluster leave` and join again with --learner and an empty data directory"
            );
        }
        let settings = sojourn_identity::IdentitySettings {
            config,
            hash_threads: HashPool::default_threads(),
            costs: tuning.costs,
            events,
            conversion: Some(migrate::conversion(&log)),
        };
        let data = settings.config.data.clone();
        let identity = Arc::new(Identity::open(state.clone(), log.clone(), settings)?);
        identity.settings.follow_settings();
        let certificates = Arc::new(Certificates::new(state.clone(), log.clone(), &identity));
        if let Some(acceptor) = &ports.acme {
            acceptor.set_source(certificates.clone());
        }
        servers.commands.set_identity(identity.clone());
        migrate::start_job(&log, &identity, tuning.failing_migration);
        let mut restore = PendingRestore::read(&data)?;
        if let Some(restore) = &mut restore {
            restore.upgrade_for_file(&identity, &log).await?;
        }
        let web = ports.web.local_addr().map_err(address_error)?;
        let wait = migrate::Wait {
            node: WaitingNode {
                web,
                log: log.clone(),
            },
            identity: &identity,
            progress: &progress,
            on_wait: tuning.on_wait,
        };
        wait.until_converted().await?;
        if let Some(restore) = restore {
            restore.finish(&identity, &data).await?;
        }
        let keeper = SettingsKeeper::start(identity.clone(), log.clone(), &data).await;
        migrate::guard_upgrade(&log);
        if identity.config.snapshot().development.is_some() {
            settings::apply_development(&identity, &data).await?;
        }
        let config = identity.config.snapshot();
        let uses_file = log.is_single_node() && !sojourn_identity::settings::are_in_cluster(&state);
        // until the upgrade, a file that can be read means what it meant in its release
        if uses_file && (log.is_upgraded() || config.entry_problems().is_some()) {
            // the node would serve by its file, with the rules that the cluster has just refused
            check_own_access(&config)?;
        }
        silent_nodes::start_job(&log, &identity);
        joining::take_seat(&log, is_newcomer, &progress).await?;
        if let Some(tls) = &ports.tls {
            status::watch_coverage(&identity, &log, tls.certificate.clone());
        }
        let keyspace = Arc::new(Keyspace::new(
            state.clone(),
            log.clone(),
            broker,
            config.redis.reads,
        ));
        let first_admin_link = if log.is_single_node() {
            first_admin::get_or_create_link(&identity, &config.data, &config.public_url).await?
        } else {
            // the first node of the cluster printed it
            None
        };
        let mut node = RunningNode {
            web,
            redirect: None,
            metrics: ports
                .metrics
                .as_ref()
                .map(TcpListener::local_addr)
                .transpose()
                .map_err(address_error)?,
            redis: config.redis.listen.clone(),
            sentinel: config.redis.sentinel_listen.clone(),
            public_url: config.public_url.clone(),
            data: config.data.clone(),
            first_admin_link,
            dev: config.development.is_some().then(DevServer::default),
            log: log.clone(),
            identity: identity.clone(),
            certificates: certificates.clone(),
            drain: Arc::new(Drain::new(log.clone(), identity.clone())),
            upstreams: Arc::default(),
            redis_context: None,
            progress: progress.clone(),
            has_ended: false,
            will_start_again: false,
            has_failed: false,
            history: RunHistory::begin(&data, log.wall_clock()),
            local_apps: Arc::new(LocalApps::read(&data)),
            stop_signal: servers.stop_signal.clone(),
            redis_stop_signal: watch::Sender::new(false),
            servers: std::mem::take(&mut servers.tasks),
            _data_dir: directory,
        };
        node.start_email_job();
        let doctor_log = node.open_ports(&config, ports, keyspace.clone(), servers)?;
        if config.web.acme {
            let has_link = node.first_admin_link.is_some();
            certificates::log_missing(&certificates, &config, has_link);
        }
        let backup_maker = BackupMaker::new(log.clone(), &config);
        node.start_jobs(keeper, &backup_maker);
        let start = status::StartFacts {
            has_founded: starts_empty,
            has_empty_token,
            keeps_crashing: node.history.keeps_crashing(),
        };
        let heartbeat_failure =
            status::watch_surroundings(&identity, &log, start, doubtful_founding);
        node.start_alert_job(observations, heartbeat_failure);
        node.start_count_job(session_count);
        servers.commands.open(ControlService {
            identity,
            certificates,
            log,
            keyspace,
            redis: node.redis_context.clone(),
            doctor_log,
            upstreams: node.upstreams.clone(),
            data,
            backup_maker,
            drain: node.drain.clone(),
            started,
        });
        progress.set(
            NodeStage::Ready,
            format!("it serves at {}", config.public_url),
        );
        Ok(node)
    }
}

fn raft_settings(
    config: &Config,
    secret: String,
    listener: Option<(TcpListener, String)>,
    handover: Handover,
    joining: JoinOptions,
    progress: NodeProgress,
    mut tuning: sojourn_raft::LogTuning,
) -> sojourn_raft::RaftSettings {
    tuning.timers = tuning.timers.stretched_for(config.cluster.round_trip);
    sojourn_raft::RaftSettings {
        staleness: staleness_limits(config),
        secret,
        is_secret_configured: config.secret.is_some(),
        listener,
        handover,
        proxy: config.proxy_to_nodes(),
        peers: config.cluster.peers.clone(),
        join_token: joining.token,
        is_permanent_learner: joining.is_learner,
        report_wait: Box::new(move |reason| progress.set(NodeStage::Starting, reason)),
        early_notes: Box::new(StatusNote::lost_writes_in(config.data.clone())),
        newest_format: format::NEWEST,
        tuning,
    }
}

fn staleness_limits(config: &Config) -> sojourn_raft::StalenessLimits {
    sojourn_raft::StalenessLimits {
        max_staleness: config.cluster.max_staleness,
        stale_reads: config.cluster.stale_reads,
        edge_stale_reads: config.cluster.edge_stale_reads,
    }
}

/// Checks how the apps in the settings are connected.
///
/// # Errors
/// `Invalid` for the first app with a problem.
pub fn check_apps(config: &Config) -> Result<()> {
    let mut apps = config.apps.iter();
    apps.try_for_each(|app| sojourn_identity::apps::check_app_connection(app, config))
}

/// Lets a node start without the apps and rules of its file if an app is wrongly connected, and logs why it has none.
fn set_invalid_apps_aside(config: &mut Config) -> Result<()> {
    match check_apps(config) {
        Err(error) if config.development.is_none() => {
            let Hinted { message, hint } = Hinted::parse(error);
            let hint = hint.unwrap_or_else(|| "correct that app".to_owned());
            config.set_entries_aside(SettingsProblem::new(message, hint));
        }
        checked => checked?,
    }
    for problem in config.entry_problems().into_iter().flat_map(|all| all.0) {
        tracing::warn!("{}", Hinted::parse(problem).in_one_line());
    }
    Ok(())
}

/// Checks the TLS files that the settings name. Binds no address and writes nothing.
///
/// # Errors
/// A file cannot be read, or a certificate does not match its key.
pub fn check_tls_files(config: &Config) -> Result<()> {
    load_tls(config).map(|_| ())
}

fn load_tls(config: &Config) -> Result<(Option<PortTls>, Option<PortTls>)> {
    let web = config.web.tls.as_ref();
    let web = web
        .map(|files| sojourn_http::load_tls(&files.cert, &files.key))
        .transpose()?;
    let redis = config.redis.tls.as_ref();
    let redis = redis
        .map(|files| listen::load_tls(&files.cert, &files.key, &[]))
        .transpose()?;
    Ok((web, redis))
}

async fn open_state(data: &Path) -> Result<Arc<State>> {
    let dir = data.to_owned();
    let opened = tokio::task::spawn_blocking(move || State::open(&dir)).await;
    let state = opened.map_err(|e| Error::internal("opening the state", e))?;
    Ok(Arc::new(state.map_err(|e| {
        Error::from_io(&e, format!("{e}\nhint: {}", sojourn_raft::DAMAGE_HINT))
    })?))
}
