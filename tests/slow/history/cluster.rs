//! Cluster: the node processes of a run, the network between them, and the state of each.

use std::path::PathBuf;
use std::process::Output;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

use parking_lot::Mutex;
use rustix::process::Signal;
use serde::{Deserialize, Serialize};
use sojourn_control::protocol::{AppRegistration, ClusterNodeDetails, FailureKind, Password, Role};
use sojourn_control::{AppRequest, ClusterRequest, ControlError, ControlRequest, ControlResponse};
use tempfile::TempDir;
use tokio::net::TcpStream;

use super::credentials::NodeAddress;
use super::network::{FaultyNetwork, SLOTS, base_round_trip};
use super::node;
use super::node::{HistoryNodeProcess, HistoryNodeSpec};
use crate::fixtures::redis::wire::RespClient;
use crate::fixtures::seeded_rng::SeededRng;
use crate::harness::free_address;
use crate::harness::program::is_stopped;

/// How many nodes can run beside the usual voters.
const SPARE_SLOTS: usize = 2;
/// When a session ends that nobody uses. Those with "remember me" live on.
pub const IDLE_TIMEOUT: Duration = Duration::from_secs(4);
/// When a session ends that is used. Those with "remember me" live on.
pub const SESSION_LIFETIME: Duration = Duration::from_secs(8);
/// How long the cluster may take to recover from all faults.
pub const RECOVERY_TIMEOUT: Duration = Duration::from_secs(60);
/// How long an operator's command may take.
const COMMAND_TIMEOUT: Duration = Duration::from_secs(8);
/// The same for a change of the members or the leader: longer than a node waits for the leader.
const CHANGE_TIMEOUT: Duration = Duration::from_secs(40);
/// For how long a refused change is repeated.
const CATCH_UP_TIMEOUT: Duration = Duration::from_secs(12);

/// What kind of cluster a test runs.
#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
pub struct ClusterPlan {
    /// How many nodes vote while the membership does not change.
    pub voters: usize,
    /// Whether `redis.reads` is `leased`.
    pub is_leased: bool,
    /// Whether the nodes have `paused_clocks` in place of a slow disk.
    pub can_pause_clocks: bool,
    /// Between any two nodes, unless `TEST_ROUND_TRIP_MS` is longer.
    pub round_trip: Duration,
}

impl ClusterPlan {
    pub const USUAL: Self = Self {
        voters: 3,
        is_leased: false,
        can_pause_clocks: false,
        round_trip: Duration::ZERO,
    };

    /// The usual plan, unless `TEST_VOTERS` or `TEST_LEASED=1` change it.
    pub fn from_environment() -> Self {
        let voters = super::env_number("TEST_VOTERS");
        Self {
            voters: voters.map_or(Self::USUAL.voters, |voters| voters as usize),
            is_leased: super::env_number("TEST_LEASED") == Some(1),
            ..Self::USUAL
        }
    }
}

/// Why a command to change the members or the leader did not succeed.
#[derive(Debug)]
pub enum ChangeError {
    /// The membership must be as before.
    Refused(String),
    /// The change may have been made.
    Failed(String),
}

/// One slot for a node. Its ports stay the same if another node takes the slot.
struct NodeSlot {
    spec: HistoryNodeSpec,
    process: Option<HistoryNodeProcess>,
    is_paused: bool,
    /// How many nodes have joined in this slot; names their data directories.
    joined: usize,
}

/// All slots, and the network that connects them.
pub struct FaultyCluster {
    pub plan: ClusterPlan,
    slots: Vec<Mutex<NodeSlot>>,
    pub network: Arc<FaultyNetwork>,
    pub nodes: Arc<Vec<NodeAddress>>,
    /// By slot: how often its process was paused and resumed. Odd while it is paused.
    pub pauses: Arc<[AtomicU64; SLOTS]>,
    dir: Mutex<Option<TempDir>>,
}

impl FaultyCluster {
    /// Starts the voters and waits until all vote.
    pub async fn start(plan: ClusterPlan) -> Arc<Self> {
        assert!(plan.voters + SPARE_SLOTS <= SLOTS, "too many voters");
        let dir = tempfile::tempdir().expect("create a directory");
        let network = Arc::new(FaultyNetwork::new(base_round_trip().max(plan.round_trip)));
        let mut slots = Vec::new();
        let mut nodes = Vec::new();
        for at in 0..plan.voters + SPARE_SLOTS {
            let web = free_address();
            let redis = free_address();
            let listen = free_address();
            let advertise = network.open_proxy(at, listen).await;
            nodes.push(NodeAddress {
                url: format!("http://{web}"),
                redis: redis.to_string(),
            });
            let spec = HistoryNodeSpec {
                plan,
                name: format!("node{at}"),
                data: dir.path().join(format!("node{at}")),
                web: web.to_string(),
                redis: redis.to_string(),
                metrics: plan.is_leased.then(free_address),
                listen: listen.to_string(),
                advertise: advertise.to_string(),
                token: None,
                is_learner: false,
                clock_offset_ms: 0,
            };
            slots.push(Mutex::new(NodeSlot {
                spec,
                process: None,
                is_paused: false,
                joined: 0,
            }));
        }
        let dir = Mutex::new(Some(dir));
        let cluster = Arc::new(Self {
            plan,
            slots,
            network,
            nodes: Arc::new(nodes),
            pauses: Arc::default(),
            dir,
        });
        cluster.start_node(0).await.expect("start the first node");
        for at in 1..plan.voters {
            cluster.add_node(at).await.expect("add a node");
        }
        cluster
    }

    /// Starts the process of a slot.
    pub async fn start_node(&self, at: usize) -> Result<(), String> {
        let spec = self.slots[at].lock().spec.clone();
        let network = self.network.clone();
        // a node connects to others before it is ready, and no fault would reach an unknown process
        let process = HistoryNodeProcess::start(&spec, move |pid| network.set_pid(at, pid)).await?;
        let mut slot = self.slots[at].lock();
        slot.process = Some(process);
        slot.is_paused = false;
        Ok(())
    }

    /// Creates a join token, which needs a quorum.
    pub async fn create_token(&self, through: usize) -> Result<String, String> {
        let command = ClusterRequest::Token {
            uses: 1,
            ttl_ms: 120_000,
        };
        match self.send_command(through, command).await? {
            ControlResponse::Token(Password(token)) => Ok(token),
            other => Err(format!("{other:?}")),
        }
    }

    /// Starts a new node in a free slot.
    async fn join(&self, at: usize, is_learner: bool) -> Result<(), String> {
        let through = *self.running().first().ok_or("no node runs")?;
        let token = self.create_token(through).await?;
        self.start_new_node(at, token, None, is_learner).await
    }

    /// Starts a node with an empty data directory in a free slot. Without `name`, it gets a new one.
    pub async fn start_new_node(
        &self,
        at: usize,
        token: String,
        name: Option<String>,
        is_learner: bool,
    ) -> Result<(), String> {
        {
            let mut slot = self.slots[at].lock();
            slot.joined += 1;
            let directory = format!("node{at}-{}", slot.joined);
            slot.spec.data.set_file_name(&directory);
            slot.spec.name = name.unwrap_or(directory);
            slot.spec.token = Some(token);
            slot.spec.is_learner = is_learner;
            slot.spec.clock_offset_ms = 0;
        }
        self.start_node(at).await
    }

    /// Has a permanent learner join in a free slot.
    pub async fn add_learner(&self, at: usize) -> Result<(), String> {
        self.join(at, true).await
    }

    /// Has a new node join in a free slot, and waits until it votes.
    pub async fn add_node(&self, at: usize) -> Result<(), String> {
        self.join(at, false).await?;
        let begun = Instant::now();
        while begun.elapsed() < RECOVERY_TIMEOUT {
            let members = self.members(at).await.unwrap_or_default();
            if members
                .iter()
                .any(|member| member.is_this && member.role != Role::Learner)
            {
                return Ok(());
            }
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
        Err("the node did not become a voter".into())
    }

    /// The slots in which a process runs, paused or not.
    pub fn running(&self) -> Vec<usize> {
        (0..self.slots.len())
            .filter(|at| self.slots[*at].lock().process.is_some())
            .collect()
    }

    /// One of the slots in which a process runs, if there is any.
    pub fn pick_running(&self, rng: &mut SeededRng) -> Option<usize> {
        let slots = self.running();
        slots.get(rng.below(slots.len() as u64) as usize).copied()
    }

    /// The slots in which a process runs and is not paused.
    pub fn unpaused(&self) -> Vec<usize> {
        self.running()
            .into_iter()
            .filter(|at| !self.slots[*at].lock().is_paused)
            .collect()
    }

    /// The data directory of the node in this slot.
    pub fn data(&self, at: usize) -> PathBuf {
        self.slots[at].lock().spec.data.clone()
    }

    pub fn name(&self, at: usize) -> String {
        self.slots[at].lock().spec.name.clone()
    }

    /// The URL of the metrics of the node in this slot, if it serves them.
    pub fn metrics_url(&self, at: usize) -> Option<String> {
        let address = self.slots[at].lock().spec.metrics?;
        Some(format!("http://{address}/metrics"))
    }

    /// A slot in which no process runs.
    pub fn free_slot(&self) -> Option<usize> {
        (0..self.slots.len()).find(|at| self.slots[*at].lock().process.is_none())
    }

    pub fn kill(&self, at: usize) {
        if let Some(mut process) = self.slots[at].lock().process.take() {
            process.kill();
        }
    }

    /// Whether the process of this slot has ended by itself. If so, the slot is free.
    pub fn has_ended(&self, at: usize) -> bool {
        let mut slot = self.slots[at].lock();
        let has_ended = slot
            .process
            .as_mut()
            .is_none_or(HistoryNodeProcess::has_ended);
        if has_ended {
            slot.process = None;
        }
        has_ended
    }

    pub fn pause(&self, at: usize) {
        let mut slot = self.slots[at].lock();
        if let Some(process) = &slot.process {
            self.pauses[at].fetch_add(1, Ordering::SeqCst);
            process.signal(Signal::STOP);
            slot.is_paused = true;
        }
    }

    /// Pauses a node, and waits until none of its threads writes any more.
    pub async fn freeze(&self, at: usize) {
        self.pause(at);
        let pid = self.slots[at]
            .lock()
            .process
            .as_ref()
            .map(HistoryNodeProcess::pid);
        while pid.is_some_and(|pid| !is_stopped(pid)) {
            tokio::time::sleep(Duration::from_millis(1)).await;
        }
    }

    pub fn resume(&self, at: usize) {
        let mut slot = self.slots[at].lock();
        if let Some(process) = &slot.process {
            process.signal(Signal::CONT);
        }
        if std::mem::take(&mut slot.is_paused) {
            self.pauses[at].fetch_add(1, Ordering::SeqCst);
        }
    }

    /// Stops the boot clock of the machine of this slot, or lets it continue.
    pub fn stop_boot_clock(&self, at: usize, is_stopped: bool) {
        if let Some(process) = &mut self.slots[at].lock().process {
            process.stop_boot_clock(is_stopped);
        }
    }

    /// Makes each fsync of these nodes take this much longer.
    pub fn slow_disks(&self, slots: &[usize], ms: u64) {
        for at in slots {
            node::disk(&self.slots[*at].lock().spec.data).set_delay(ms);
        }
    }

    /// How many fsyncs of this node took longer so far.
    pub fn slow_fsyncs(&self, at: usize) -> u64 {
        node::disk(&self.slots[at].lock().spec.data).slow_fsyncs()
    }

    /// Stops reading the log of this node. Returns whether no further line fits into the pipe.
    pub fn stop_reading_log(&self, at: usize) -> bool {
        self.slots[at]
            .lock()
            .process
            .as_ref()
            .is_some_and(HistoryNodeProcess::stop_reading_log)
    }

    pub fn continue_reading_log(&self, at: usize) {
        if let Some(process) = &self.slots[at].lock().process {
            process.continue_reading_log();
        }
    }

    pub fn set_clock_offset(&self, at: usize, ms: i64) {
        let mut slot = self.slots[at].lock();
        slot.spec.clock_offset_ms = ms;
        if let Some(process) = &mut slot.process {
            process.set_clock_offset(ms);
        }
    }

    /// Sends an operator's command to the node of this slot.
    pub async fn send_command(
        &self,
        at: usize,
        request: impl Into<ControlRequest>,
    ) -> Result<ControlResponse, String> {
        let response = node::send_command(self.data(at), request.into(), COMMAND_TIMEOUT).await;
        response.map_err(|why| why.to_string())
    }

    /// Adds an app of the Redis port, with its name as key prefix. Returns its password.
    pub async fn add_app(&self, name: &str) -> String {
        let app = AppRegistration {
            name: name.to_owned(),
            prefix: format!("{name}:"),
            may_sign_in: false,
            share: 50,
            oauth: None,
        };
        let request = AppRequest::register(app, None).expect("describe the app");
        match self.send_command(0, request).await {
            Ok(ControlResponse::AppChanged(added)) => added.secret.unwrap_or_default(),
            other => panic!("the app was not added: {other:?}"),
        }
    }

    /// Connects an app to the Redis port of the node of this slot.
    ///
    /// # Errors
    /// Why the app is not authenticated.
    pub async fn connect_app(
        &self,
        at: usize,
        name: &str,
        password: &str,
    ) -> Result<RespClient, String> {
        let stream = TcpStream::connect(&self.nodes[at].redis).await;
        let stream = stream.map_err(|why| format!("no connection: {why}"))?;
        // fails if the node has died meanwhile, and then so does `AUTH`
        let _ = stream.set_nodelay(true);
        let mut client = RespClient::new(stream);
        let reply = client.try_run(&["AUTH", name, password]).await;
        match reply.as_deref() {
            Some("+OK") => Ok(client),
            Some(error) => Err(format!("AUTH: {error}")),
            None => Err("AUTH: the connection was closed".to_owned()),
        }
    }

    /// Runs the program as an operator of the node of this slot.
    pub async fn run_command(&self, at: usize, args: &[&str]) -> Output {
        let mut command = node::program();
        command.args(args).env("SOJOURN_DATA", self.data(at));
        let output = tokio::task::spawn_blocking(move || command.output()).await;
        output
            .expect("join the command's thread")
            .expect("run the command")
    }

    /// Asks the node of this slot once to change the members or the leader.
    pub async fn try_change(&self, at: usize, request: ClusterRequest) -> Result<(), ChangeError> {
        match node::send_command(self.data(at), request.into(), CHANGE_TIMEOUT).await {
            Ok(_) => Ok(()),
            Err(ControlError::Refused(failure)) if failure.kind == FailureKind::Conflict => {
                Err(ChangeError::Refused(failure.message))
            }
            Err(why) => Err(ChangeError::Failed(why.to_string())),
        }
    }

    /// Like `try_change`, but repeats a refused command: nodes may still be catching up.
    pub async fn change(&self, at: usize, request: ClusterRequest) -> Result<(), String> {
        let begun = Instant::now();
        loop {
            match self.try_change(at, request.clone()).await {
                Ok(()) => return Ok(()),
                Err(ChangeError::Refused(_)) if begun.elapsed() < CATCH_UP_TIMEOUT => {
                    tokio::time::sleep(Duration::from_millis(100)).await;
                }
                Err(ChangeError::Refused(why) | ChangeError::Failed(why)) => return Err(why),
            }
        }
    }

    /// The members of the cluster, as the node of this slot sees them.
    pub async fn members(&self, at: usize) -> Option<Vec<ClusterNodeDetails>> {
        match self.send_command(at, ClusterRequest::Status).await {
            Ok(ControlResponse::Cluster(members)) => Some(members),
            _ => None,
        }
    }

    /// The slot of the leader, if a node that is not paused knows one.
    pub async fn leader(&self) -> Option<usize> {
        for at in self.unpaused() {
            let Some(members) = self.members(at).await else {
                continue;
            };
            let leader = members
                .iter()
                .find(|member| member.role == Role::Leader && member.answers);
            if let Some(leader) = leader
                && let Some(slot) = self.slot_of(&leader.address)
            {
                return Some(slot);
            }
        }
        None
    }

    /// The id of the node in this slot.
    pub async fn node_id(&self, at: usize) -> Option<u64> {
        self.members(at)
            .await?
            .into_iter()
            .find(|member| member.is_this)
            .map(|member| member.id)
    }

    /// Removes all members that do not run, by commands to the node of slot `through`.
    pub async fn remove_stopped_members(&self, through: usize) {
        let running = self.running();
        for member in self.members(through).await.unwrap_or_default() {
            if self
                .slot_of(&member.address)
                .is_none_or(|slot| !running.contains(&slot))
            {
                let result = self
                    .change(through, ClusterRequest::Remove { id: member.id })
                    .await;
                println!("node {} does not run and is removed: {result:?}", member.id);
            }
        }
    }

    /// The slot of the node that advertises this address.
    pub fn slot_of(&self, address: &str) -> Option<usize> {
        (0..self.slots.len()).find(|at| self.slots[*at].lock().spec.advertise == address)
    }

    /// Undoes all faults and waits until every node is ready. Panics after `RECOVERY_TIMEOUT`.
    pub async fn recover(&self) {
        // `tests/mutations` searches for this message
        assert!(
            self.recovers_within(RECOVERY_TIMEOUT).await,
            "the cluster did not recover; logs: {}",
            self.keep_logs()
        );
    }

    /// Undoes all faults. Returns whether every node was ready in time.
    pub async fn recovers_within(&self, timeout: Duration) -> bool {
        let begun = Instant::now();
        self.network.unblock_all();
        for at in 0..self.slots.len() {
            self.set_clock_offset(at, 0);
            self.resume(at);
            self.stop_boot_clock(at, false);
            self.continue_reading_log(at);
            self.slow_disks(&[at], 0);
        }
        let http = reqwest::Client::builder()
            .timeout(Duration::from_secs(2))
            .build()
            .expect("build an HTTP client");
        for at in self.running() {
            while !is_ready(&http, &self.nodes[at].url).await {
                if begun.elapsed() > timeout {
                    return false;
                }
                tokio::time::sleep(Duration::from_millis(20)).await;
            }
        }
        true
    }

    /// Keeps logs and data after the test. Prints and returns their directory.
    pub fn keep_logs(&self) -> String {
        let kept = self
            .dir
            .lock()
            .take()
            .map(TempDir::keep)
            .unwrap_or_default();
        println!("kept: {}", kept.display());
        kept.display().to_string()
    }
}

async fn is_ready(http: &reqwest::Client, url: &str) -> bool {
    http.get(format!("{url}/readyz"))
        .send()
        .await
        .is_ok_and(|response| response.status().is_success())
}
