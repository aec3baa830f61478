//! Starting: what a node answers while it is alive and not ready: it reads a long log, waits for
//! other nodes, or for room on its disk.
//!
//! # Decisions
//! - **The HTTP port refuses connections during the first seconds**, and most starts end within
//!   them. A proxy then passes every request to another node, also a `POST`. It would not repeat a
//!   `POST` that was answered with 503. Only a longer start answers `/healthz`, and refuses
//!   everything else with the reason. What restarts a process that is not alive has to be more
//!   patient anyway.
//! - **Commands wait for the start**, except `healthcheck` and `status`, and `cluster status` as
//!   soon as the log is open. `cluster upgrade` runs on a node that waits for it, and all others fail there at once.
//! - **A command that fails without a quorum says so.** Every command passes the gate, so it is said
//!   here, whichever step failed.

use std::os::fd::AsFd as _;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use sojourn_base::config::Config;
use sojourn_base::error::{Error, Result};
use sojourn_base::listen::{BACKLOG, PortAcceptor, wait_for_stop};
use sojourn_base::tasks::Tasks;
use sojourn_control::protocol::{
    ClusterRequest, ControlRequest, ControlResponse, Health, MAJORITY_LOST, NodeRequest,
};
use sojourn_control::{BackupScope, Caller, ControlHandler, ControlServer, ProgressSender};
use sojourn_http::HttpListener;
use sojourn_identity::Identity;
use sojourn_raft::RaftLog;
use sojourn_store::replicated_log::BoxFuture;
use tokio::net::{TcpListener, TcpSocket};
use tokio::sync::watch;
use tokio::time::{Instant, sleep, timeout, timeout_at};

use super::addresses::address_error;
use super::commands::ControlService;
use super::{migrate, status};

/// How long the HTTP port refuses connections. A node with a million sessions starts in two
/// seconds.
pub const REFUSAL_TIME: Duration = Duration::from_secs(3);
/// How long a command waits for the start.
const COMMAND_WAIT: Duration = Duration::from_secs(25);
/// How long a node that cannot start waits for its answers to be sent.
const CLOSE_TIMEOUT: Duration = Duration::from_millis(200);

/// What a node does at the moment, for people and service managers.
#[derive(Debug, Clone)]
pub struct NodeProgress(watch::Sender<NodeState>);

/// One step between the start and the end of a node.
#[derive(Debug, Clone)]
pub struct NodeState {
    /// What the node does or waits for: "it reads its data".
    pub description: String,
    pub stage: NodeStage,
    /// What an operator must do, if waiting does not help.
    pub remedy: Option<&'static str>,
}

impl NodeState {
    /// The description for a command that fails. Without the remedy, its hint would be to try again.
    fn explain(&self) -> String {
        match self.remedy {
            Some(remedy) => format!("{}\nhint: {remedy}", self.description),
            None => self.description.clone(),
        }
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum NodeStage {
    Starting,
    /// The node waits for an operator, or for other nodes, which may be started after it.
    Waiting,
    Ready,
    /// The process ends.
    Stopping,
}

impl Default for NodeProgress {
    fn default() -> Self {
        Self(watch::Sender::new(NodeState {
            description: "it checks its settings".into(),
            stage: NodeStage::Starting,
            remedy: None,
        }))
    }
}

impl NodeProgress {
    /// The node does this now.
    pub fn set(&self, stage: NodeStage, description: impl Into<String>) {
        self.0.send_replace(NodeState {
            description: description.into(),
            stage,
            remedy: None,
        });
    }

    /// Says what ends the present step.
    pub(crate) fn set_remedy(&self, remedy: &'static str) {
        self.0.send_modify(|state| state.remedy = Some(remedy));
    }

    /// Follows the steps.
    pub fn subscribe(&self) -> watch::Receiver<NodeState> {
        self.0.subscribe()
    }
}

/// The servers of a node that starts. Those of the control socket and the metrics remain when it is
/// ready.
pub struct StartingServers {
    pub tasks: Tasks,
    pub stop_signal: watch::Sender<bool>,
    pub commands: Arc<CommandGate>,
    /// Ends the answers on the HTTP port.
    http_stop: watch::Sender<bool>,
}

impl StartingServers {
    /// Serves the control socket.
    pub fn open(control: ControlServer, progress: &NodeProgress) -> Self {
        let stop_signal = watch::Sender::new(false);
        let commands = Arc::new(CommandGate::new(progress.subscribe()));
        let tasks = Tasks::default();
        tasks.spawn_essential(
            "the control socket",
            control.run(commands.clone(), stop_signal.subscribe()),
        );
        Self {
            tasks,
            stop_signal,
            commands,
            http_stop: watch::Sender::new(false),
        }
    }

    /// Serves the HTTP port too, if the start takes longer than `delay`.
    ///
    /// # Errors
    /// The process has too many open files.
    pub fn answer_on_http(
        &mut self,
        web: &TcpSocket,
        tls: Option<PortAcceptor>,
        config: &Config,
        delay: Duration,
    ) -> Result<()> {
        // a second handle, so that the server of the ready node can take over without closing the
        // port
        let socket =
            socket2::Socket::from(web.as_fd().try_clone_to_owned().map_err(address_error)?);
        let config = config.clone();
        let progress = self.commands.progress.clone();
        let reason = move || progress.borrow().description.clone();
        let stop = self.http_stop.subscribe();
        self.tasks.spawn(async move {
            tokio::select! {
                () = sleep(delay) => {}
                () = wait_for_stop(stop.clone()) => return,
            }
            let listener = socket
                .listen(BACKLOG.cast_signed())
                .and_then(|()| TcpListener::from_std(socket.into()));
            match listener {
                Ok(listener) => {
                    let port = HttpListener {
                        tls,
                        ..HttpListener::plain(listener)
                    };
                    let settings = sojourn_web::WebSettings::new(&config);
                    sojourn_web::server::starting::serve(
                        port,
                        settings,
                        reason,
                        wait_for_stop(stop),
                    )
                    .await;
                }
                Err(error) => {
                    tracing::warn!(%error, "the HTTP port does not answer before the node is ready")
                }
            }
        });
        Ok(())
    }

    /// Leaves the HTTP port to the server of the ready node.
    pub fn release_http(&self) {
        self.http_stop.send_replace(true);
    }

    /// Closes all servers, because the node cannot start.
    pub async fn close(self) {
        self.release_http();
        self.stop_signal.send_replace(true);
        if timeout(CLOSE_TIMEOUT, self.tasks.join_all()).await.is_err() {
            // a command still waits for the start
            self.tasks.abort_all();
            self.tasks.join_all().await;
        }
    }
}

/// Passes commands to the node as soon as it can execute them.
pub struct CommandGate {
    progress: watch::Receiver<NodeState>,
    /// The log, once it is open.
    log: OnceLock<Arc<RaftLog>>,
    identity: watch::Sender<Option<Arc<Identity>>>,
    service: watch::Sender<Option<Arc<ControlService>>>,
}

impl CommandGate {
    fn new(progress: watch::Receiver<NodeState>) -> Self {
        Self {
            progress,
            log: OnceLock::new(),
            identity: watch::Sender::new(None),
            service: watch::Sender::new(None),
        }
    }

    /// Lets `cluster status` pass from now on.
    pub fn set_log(&self, log: Arc<RaftLog>) {
        // set once for each start
        let _ = self.log.set(log);
    }

    /// Lets `cluster upgrade` pass from now on.
    pub fn set_identity(&self, identity: Arc<Identity>) {
        self.identity.send_replace(Some(identity));
    }

    /// Lets all commands pass from now on.
    pub fn open(&self, service: ControlService) {
        self.service.send_replace(Some(Arc::new(service)));
    }

    async fn wait_for_service(&self) -> Result<Arc<ControlService>> {
        let is_waiting = self.progress.borrow().stage == NodeStage::Waiting;
        let log = self.log.get();
        if is_waiting && log.is_some_and(|log| log.format_upgrade().is_awaited()) {
            return Err(self.starting_error());
        }
        self.wait_for(&self.service, Instant::now() + COMMAND_WAIT)
            .await
    }

    /// Waits until the start has opened a part of the node.
    async fn wait_for<T>(
        &self,
        part: &watch::Sender<Option<Arc<T>>>,
        deadline: Instant,
    ) -> Result<Arc<T>> {
        let mut part = part.subscribe();
        let opened = timeout_at(deadline, part.wait_for(Option::is_some)).await;
        let opened = opened
            .ok()
            .and_then(std::result::Result::ok)
            .and_then(|part| part.clone());
        opened.ok_or_else(|| self.starting_error())
    }

    fn starting_error(&self) -> Error {
        let reason = self.progress.borrow().explain();
        Error::Unavailable(format!("the node is starting: {reason}"))
    }

    /// Runs `cluster upgrade` on a node that may be waiting for it.
    async fn upgrade_while_starting(&self, caller: &mut Caller) -> Result<ControlResponse> {
        let request = ControlRequest::Cluster(ClusterRequest::Upgrade { check: false });
        let deadline = Instant::now() + COMMAND_WAIT;
        let identity = self.wait_for(&self.identity, deadline).await?;
        let Some(log) = self.log.get().filter(|log| !migrate::may_serve(log)) else {
            let service = self.wait_for(&self.service, deadline).await?;
            return service.handle(request, caller).await;
        };
        let report = migrate::upgrade(&identity, log).await?;
        if report.is_complete()
            && let Ok(service) = self.wait_for(&self.service, deadline).await
        {
            // nothing is left to do, but only a ready node writes the command to the audit log
            service.handle(request, caller).await?;
        }
        Ok(ControlResponse::Upgrade(report))
    }

    /// Names the cause if a command was not carried out because the cluster has no quorum. Other
    /// results pass unchanged.
    async fn explain_lost_quorum<T>(&self, result: Result<T>, hint: &str) -> Result<T> {
        let (Err(Error::Unavailable(_)), Some(log)) = (&result, self.log.get()) else {
            return result;
        };
        let problems = status::report(log).await.problems;
        match problems
            .iter()
            .find(|problem| problem.kind == MAJORITY_LOST)
        {
            Some(lost) => Err(Error::Unavailable(format!(
                "the cluster has no quorum, because {}\nhint: {hint}",
                lost.message
            ))),
            None => result,
        }
    }
}

impl ControlHandler for CommandGate {
    fn handle<'a>(
        &'a self,
        request: ControlRequest,
        caller: &'a mut Caller,
    ) -> BoxFuture<'a, Result<ControlResponse>> {
        Box::pin(async move {
            let is_open = self.service.borrow().is_some();
            match (&request, self.log.get()) {
                (ControlRequest::Node(NodeRequest::Health), _) if !is_open => {
                    let reason = self.progress.borrow().explain();
                    Ok(ControlResponse::Health(Health {
                        ready: false,
                        reason,
                    }))
                }
                (ControlRequest::Cluster(ClusterRequest::Report), log) if !is_open => {
                    let NodeState {
                        description,
                        remedy,
                        ..
                    } = self.progress.borrow().clone();
                    Ok(ControlResponse::ClusterReport(
                        status::report_start(log.map(Arc::as_ref), &description, remedy).await,
                    ))
                }
                (ControlRequest::Cluster(ClusterRequest::Status), Some(log)) if !is_open => {
                    Ok(ControlResponse::Cluster(status::list_nodes(log).await))
                }
                // `cluster status` also asks whether an upgrade waits
                (ControlRequest::Cluster(ClusterRequest::Upgrade { check: true }), Some(log))
                    if !is_open =>
                {
                    let identity = self.identity.borrow().clone();
                    let report = migrate::check(identity.as_deref(), log).await;
                    Ok(ControlResponse::Upgrade(report))
                }
                (ControlRequest::Cluster(ClusterRequest::Upgrade { check: false }), _)
                    if !is_open =>
                {
                    let response = self.upgrade_while_starting(caller).await;
                    let hint = "start the new version on these nodes, then run the command again";
                    self.explain_lost_quorum(response, hint).await
                }
                _ => {
                    let response = match self.wait_for_service().await {
                        Ok(service) => service.handle(request, caller).await,
                        Err(error) => Err(error),
                    };
                    let hint = "nothing was changed; `sojourn status` says what to do";
                    self.explain_lost_quorum(response, hint).await
                }
            }
        })
    }

    fn backup(
        &self,
        scope: BackupScope,
        uid: u32,
        progress: ProgressSender,
    ) -> BoxFuture<'_, Result<tokio::fs::File>> {
        Box::pin(async move {
            let file = self
                .wait_for_service()
                .await?
                .backup(scope, uid, progress)
                .await;
            let hint = "`sojourn backup --stale FILE` saves what this node has; `sojourn status` says what to do";
            self.explain_lost_quorum(file, hint).await
        })
    }
}
