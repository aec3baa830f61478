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
//!   soon as the log is open.
//! - **A command that fails without a quorum says so.** Every command passes the gate, so it is said
//!   here, whichever step failed.

use std::os::fd::AsFd as _;
use std::pin::pin;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use sojourn_base::config::Config;
use sojourn_base::error::{Error, Result};
use sojourn_base::listen::{BACKLOG, PortAcceptor, wait_for_stop};
use sojourn_base::tasks::Tasks;
use sojourn_control::protocol::{
    ClusterRequest, ControlRequest, ControlResponse, Health, MAJORITY_LOST, NodeRequest,
    UpgradeReport,
};
use sojourn_control::{BackupScope, Caller, ControlHandler, ControlServer, ProgressSender};
use sojourn_http::HttpListener;
use sojourn_raft::RaftLog;
use sojourn_store::replicated_log::{BoxFuture, ReplicatedLog as _};
use tokio::net::{TcpListener, TcpSocket};
use tokio::sync::watch;
use tokio::time::{sleep, timeout};

use super::addresses::address_error;
use super::commands::ControlService;
use super::status;

/// How long the HTTP port refuses connections. A node with a million sessions starts in two
/// seconds.
pub const REFUSAL_TIME: Duration = Duration::from_secs(3);
/// How long a command waits for the start.
const COMMAND_WAIT: Duration = Duration::from_secs(25);
/// How long other nodes may take to answer before the node says that it waits for them.
const UNMENTIONED_WAIT: Duration = Duration::from_secs(1);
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

    /// Completes a step that may need other nodes, and says so if it takes long.
    pub async fn wait_for_others<T>(&self, log: &RaftLog, step: impl Future<Output = T>) -> T {
        let mut step = pin!(step);
        if let Ok(done) = timeout(UNMENTIONED_WAIT, step.as_mut()).await {
            return done;
        }
        if !log.is_single_node() {
            self.set(
                NodeStage::Waiting,
                "it waits for the other nodes of the cluster",
            );
        }
        step.await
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
    service: watch::Sender<Option<Arc<ControlService>>>,
}

impl CommandGate {
    fn new(progress: watch::Receiver<NodeState>) -> Self {
        Self {
            progress,
            log: OnceLock::new(),
            service: watch::Sender::new(None),
        }
    }

    /// Lets `cluster status` pass from now on.
    pub fn set_log(&self, log: Arc<RaftLog>) {
        // set once for each start
        let _ = self.log.set(log);
    }

    /// Lets all commands pass from now on.
    pub fn open(&self, service: ControlService) {
        self.service.send_replace(Some(Arc::new(service)));
    }

    async fn wait_for_service(&self) -> Result<Arc<ControlService>> {
        let mut service = self.service.subscribe();
        let opened = timeout(COMMAND_WAIT, service.wait_for(Option::is_some)).await;
        let opened = opened
            .ok()
            .and_then(std::result::Result::ok)
            .and_then(|service| service.clone());
        opened.ok_or_else(|| {
            Error::Unavailable(format!(
                "the node is starting: {}",
                self.progress.borrow().description
            ))
        })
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
                    let reason = self.progress.borrow().description.clone();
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
                    Ok(ControlResponse::Upgrade(UpgradeReport {
                        sign_outs: Vec::new(),
                        lost_revocations: Vec::new(),
                        status: log.upgrade_status().await,
                        access: None,
                    }))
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
