//! Node: runs one node in a process of its own, with clocks, a disk and a log reader that the test
//! can disturb.
//!
//! The process is this test program again: an environment variable makes one of its tests run a
//! node. It ends when its standard input closes, so it never outlives the run that started it.
//!
//! `TEST_NEW_BINARY` names a program to run instead, whose clocks the test cannot set.

use std::fs::{File, OpenOptions};
use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::net::SocketAddr;
use std::os::unix::fs::OpenOptionsExt as _;
use std::path::{Path, PathBuf};
use std::process::{ChildStderr, ChildStdin, Command, Stdio};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicI64, Ordering};
use std::sync::mpsc::Sender;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use sojourn_base::clock::{Clock, Millis};
use sojourn_base::config::{Config, Setting, SettingsFile, SettingsSources};
use sojourn_control::{ControlClient, ControlError, ControlRequest, ControlResponse};
use sojourn_node::JoinOptions;

use super::cluster::{ClusterPlan, IDLE_TIMEOUT, SESSION_LIFETIME};
use super::network::base_round_trip;
use super::paused_clocks::{PausedClocks, read_clock_us};
use super::slow_disk::SlowDisk;
use crate::kit::process::Process;

/// The variable that holds the `HistoryNodeSpec` of the process, as JSON.
const SPEC: &str = "SOJOURN_HISTORY_NODE";
/// The line that the process prints when its ports are open.
const READY: &str = "history: ready";
/// The same in the log of another program.
const READY_IN_LOG: &str = r#""message":"ready""#;
/// How long a start may take on a busy machine. After a kill, with slow fsyncs, it can take over 15 s.
const START_TIMEOUT: Duration = Duration::from_secs(40);
/// The same for a new node, which may try a voter that is cut off, and then wait for its seat.
const JOIN_TIMEOUT: Duration = Duration::from_secs(90);
/// How many round trips a start may take in addition: a joining node waits for a snapshot.
const START_ROUND_TRIPS: u32 = 200;
/// Up to this distance, nodes must work without `cluster.round_trip`.
const DEFAULT_ROUND_TRIP: Duration = Duration::from_millis(100);

/// The settings of a node process.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct HistoryNodeSpec {
    pub plan: ClusterPlan,
    pub name: String,
    pub data: PathBuf,
    pub web: String,
    pub redis: String,
    pub metrics: Option<SocketAddr>,
    /// The address on which it accepts peers.
    pub listen: String,
    /// The address to which peers connect: a proxy of `FaultyNetwork`.
    pub advertise: String,
    pub token: Option<String>,
    /// Whether it joins as a permanent learner.
    pub is_learner: bool,
    /// Difference between its wall clock and the machine's, in milliseconds.
    pub clock_offset_ms: i64,
}

/// A running node process. It is killed when this is dropped.
pub struct HistoryNodeProcess {
    child: Process,
    stdin: ChildStdin,
    /// Whether nothing reads its log.
    is_log_unread: Arc<AtomicBool>,
}

impl HistoryNodeProcess {
    /// Starts a process and waits until its ports are open. `on_spawn` gets its ID before that.
    ///
    /// # Errors
    /// If the process ends first or takes too long.
    pub async fn start(
        spec: &HistoryNodeSpec,
        on_spawn: impl FnOnce(u32) + Send + 'static,
    ) -> Result<Self, String> {
        let spec = spec.clone();
        tokio::task::spawn_blocking(move || Self::spawn(&spec, on_spawn))
            .await
            .map_err(|e| e.to_string())?
    }

    fn spawn(spec: &HistoryNodeSpec, on_spawn: impl FnOnce(u32)) -> Result<Self, String> {
        let limit = if spec.data.exists() {
            START_TIMEOUT
        } else {
            JOIN_TIMEOUT
        };
        let log = OpenOptions::new()
            .create(true)
            .append(true)
            .open(log_path(&spec.data))
            .expect("open the log file");
        let mut command = match other_program() {
            Some(program) => serve_command(&program, spec),
            None => test_command(spec),
        };
        let preload = if spec.plan.can_pause_clocks {
            PausedClocks::of(&spec.data).prepare()
        } else {
            disk(&spec.data).environment()
        };
        let mut child = command
            .envs(preload)
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .spawn()
            .map(Process::killed_on_drop)
            .map_err(|e| e.to_string())?;
        on_spawn(child.id());
        let stdin = child.stdin.take().expect("take the piped standard input");
        let stdout = child.stdout.take().expect("take the piped standard output");
        let is_log_unread = Arc::new(AtomicBool::new(false));
        let stderr = child.stderr.take().expect("take the piped log");
        let is_unread = is_log_unread.clone();
        let (sender, ready) = std::sync::mpsc::channel();
        let log_sender = sender.clone();
        std::thread::spawn(move || copy_log(stderr, log, &is_unread, &log_sender));
        std::thread::spawn(move || {
            for line in BufReader::new(stdout).lines().map_while(Result::ok) {
                if line.contains(READY) {
                    // fails if `spawn` has timed out
                    let _ = sender.send(());
                }
            }
        });
        match ready.recv_timeout(limit + START_ROUND_TRIPS * base_round_trip()) {
            Ok(()) => Ok(Self {
                child,
                stdin,
                is_log_unread,
            }),
            Err(why) => {
                child.kill();
                let log = std::fs::read_to_string(log_path(&spec.data)).unwrap_or_default();
                let last: Vec<&str> = log.lines().rev().take(12).collect();
                Err(format!(
                    "the node did not start ({why}); last lines of its log, newest first: {last:#?}"
                ))
            }
        }
    }

    pub fn pid(&self) -> u32 {
        self.child.id()
    }

    /// Sets the difference between its wall clock and the machine's.
    pub fn set_clock_offset(&mut self, ms: i64) {
        // if the process has ended, the next one reads the offset from its spec
        self.send(&format!("wall {ms}"));
    }

    /// Stops its boot clock, or lets it continue from where it stopped.
    pub fn stop_boot_clock(&mut self, is_stopped: bool) {
        self.send(if is_stopped {
            "boot stops"
        } else {
            "boot continues"
        });
    }

    fn send(&mut self, line: &str) {
        // fails if the process has ended
        let _ = writeln!(self.stdin, "{line}").and_then(|()| self.stdin.flush());
    }

    /// Stops reading its log, and fills the pipe so that the next line does not fit. Returns
    /// whether it is full.
    pub fn stop_reading_log(&self) -> bool {
        self.is_log_unread.store(true, Ordering::SeqCst);
        let pipe = format!("/proc/{}/fd/2", self.pid());
        let flags = rustix::fs::OFlags::NONBLOCK.bits().cast_signed();
        let Ok(mut pipe) = OpenOptions::new()
            .write(true)
            .custom_flags(flags)
            .open(pipe)
        else {
            return false;
        };
        let error = std::iter::repeat_with(|| pipe.write(b"\n")).find_map(Result::err);
        error.is_some_and(|e| e.kind() == std::io::ErrorKind::WouldBlock)
    }

    /// Reads its log again.
    pub fn continue_reading_log(&self) {
        self.is_log_unread.store(false, Ordering::SeqCst);
    }

    /// Sends SIGKILL and waits for the end.
    pub fn kill(&mut self) {
        self.child.kill();
    }

    pub fn has_ended(&mut self) -> bool {
        self.child.has_ended()
    }

    pub fn signal(&self, signal: rustix::process::Signal) {
        self.child.signal(signal);
    }
}

/// The program that `TEST_NEW_BINARY` names, if any.
pub fn other_program() -> Option<PathBuf> {
    let path = std::env::var_os("TEST_NEW_BINARY")?;
    Some(std::fs::canonicalize(path).expect("find TEST_NEW_BINARY"))
}

/// The program for connectors and commands.
pub fn program() -> Command {
    let path = other_program().unwrap_or_else(|| env!("CARGO_BIN_EXE_sojourn").into());
    let mut command = Command::new(path);
    command.stdin(Stdio::null());
    command
}

/// The command that runs a node in this test program.
fn test_command(spec: &HistoryNodeSpec) -> Command {
    let mut command = Command::new(std::env::current_exe().expect("find this program"));
    command
        .args([
            "history::node::main_of_a_node",
            "--ignored",
            "--exact",
            "--nocapture",
            "--test-threads=1",
        ])
        .env(SPEC, serde_json::to_string(spec).expect("encode the spec"));
    command
}

/// The command that runs a node in another program.
fn serve_command(program: &Path, spec: &HistoryNodeSpec) -> Command {
    let mut command = Command::new(program);
    command.arg("serve");
    for (setting, value) in settings(spec) {
        command.env(setting.variable(), value);
    }
    if let Some(token) = &spec.token {
        command.env("SOJOURN_JOIN", token);
    }
    if spec.is_learner {
        command.arg("--learner");
    }
    command
}

fn settings(spec: &HistoryNodeSpec) -> Vec<(Setting, String)> {
    let metrics = spec.metrics.map(|address| address.to_string());
    let mut settings = vec![
        (Setting::Data, spec.data.display().to_string()),
        (Setting::WebListen, spec.web.clone()),
        (Setting::ClusterName, spec.name.clone()),
        (Setting::ClusterListen, spec.listen.clone()),
        (Setting::ClusterAdvertise, spec.advertise.clone()),
        (Setting::MetricsListen, metrics.unwrap_or_default()),
        (Setting::RedisListen, spec.redis.clone()),
        (Setting::WebTrustedProxies, "127.0.0.0/8".to_owned()),
        (Setting::UsersAutoApprove, "true".to_owned()),
        (
            Setting::SessionsIdle,
            format!("{}s", IDLE_TIMEOUT.as_secs()),
        ),
        (
            Setting::SessionsLifetime,
            format!("{}s", SESSION_LIFETIME.as_secs()),
        ),
    ];
    if spec.plan.is_leased {
        settings.push((Setting::RedisReads, "leased".to_owned()));
    }
    if base_round_trip() > DEFAULT_ROUND_TRIP {
        let round_trip = format!("{}ms", base_round_trip().as_millis());
        settings.push((Setting::ClusterRoundTrip, round_trip));
    }
    settings
}

/// Copies the log of a process to a file, except while it shall not be read. Tells `ready` when it
/// has seen `READY_IN_LOG`.
fn copy_log(mut stderr: ChildStderr, mut log: File, is_unread: &AtomicBool, ready: &Sender<()>) {
    let mut chunk = [0; 4_096];
    let mut log_of_start = other_program().map(|_| String::new());
    while let Ok(count @ 1..) = stderr.read(&mut chunk) {
        log.write_all(&chunk[..count]).expect("write the log file");
        if let Some(text) = &mut log_of_start {
            text.push_str(&String::from_utf8_lossy(&chunk[..count]));
            if text.contains(READY_IN_LOG) {
                // fails if `spawn` has timed out
                let _ = ready.send(());
                log_of_start = None;
            }
        }
        while is_unread.load(Ordering::SeqCst) {
            std::thread::sleep(Duration::from_millis(5));
        }
    }
}

/// The disk of the node with this data directory.
pub fn disk(data: &Path) -> SlowDisk {
    SlowDisk::controlled_by(data.with_extension("disk"))
}

/// The log file of the node with this data directory.
fn log_path(data: &Path) -> PathBuf {
    data.with_extension("log")
}

/// Sends an operator's command to the node with this data directory.
pub async fn send_command(
    data: PathBuf,
    request: ControlRequest,
    timeout: Duration,
) -> Result<ControlResponse, ControlError> {
    let call = move || ControlClient::connect(&data).and_then(|mut client| client.call(request));
    match tokio::time::timeout(timeout, tokio::task::spawn_blocking(call)).await {
        Ok(Ok(response)) => response,
        Ok(Err(e)) => Err(ControlError::ConnectionFailed(e.to_string())),
        Err(_) => Err(ControlError::ConnectionFailed("no response".into())),
    }
}

/// The machine's clocks. The test can set an offset of the wall clock, and stop the boot clock.
///
/// They are read through libc, where `paused_clocks` can reach them.
#[derive(Default)]
struct SettableClock {
    offset_ms: AtomicI64,
    /// The value of the boot clock while it is stopped; otherwise 0.
    stopped_at_us: AtomicI64,
    /// How long the boot clock was stopped.
    stopped_us: AtomicI64,
}

impl SettableClock {
    fn follow(&self, line: &str) {
        if let Some(ms) = line.strip_prefix("wall ").and_then(|ms| ms.parse().ok()) {
            self.offset_ms.store(ms, Ordering::SeqCst);
        } else if line == "boot stops" {
            self.stopped_at_us.store(self.boot_us(), Ordering::SeqCst);
        } else if line == "boot continues" {
            let stopped_at_us = self.stopped_at_us.load(Ordering::SeqCst);
            if stopped_at_us != 0 {
                self.stopped_us.store(
                    read_clock_us(libc::CLOCK_BOOTTIME) - stopped_at_us,
                    Ordering::SeqCst,
                );
                self.stopped_at_us.store(0, Ordering::SeqCst);
            }
        }
    }
}

impl Clock for SettableClock {
    fn wall_ms(&self) -> Millis {
        read_clock_us(libc::CLOCK_REALTIME) / 1_000 + self.offset_ms.load(Ordering::SeqCst)
    }

    fn boot_us(&self) -> i64 {
        match self.stopped_at_us.load(Ordering::SeqCst) {
            0 => read_clock_us(libc::CLOCK_BOOTTIME) - self.stopped_us.load(Ordering::SeqCst),
            stopped_at_us => stopped_at_us,
        }
    }
}

/// The main function of a node process. `HistoryNodeProcess::spawn` selects it by its path.
#[test]
#[ignore = "runs a node for the history test (not a test)"]
fn main_of_a_node() {
    let Ok(spec) = std::env::var(SPEC) else {
        // started by `--ignored` alone
        return;
    };
    let spec: HistoryNodeSpec = serde_json::from_str(&spec).expect("decode the spec");
    let clock = Arc::new(SettableClock::default());
    clock
        .offset_ms
        .store(spec.clock_offset_ms, Ordering::SeqCst);
    let settable = clock.clone();
    std::thread::spawn(move || {
        for line in std::io::stdin().lines().map_while(Result::ok) {
            settable.follow(&line);
        }
        std::process::exit(0);
    });
    sojourn_base::logging::init().expect("start logging");
    let runtime = tokio::runtime::Builder::new_multi_thread()
        .worker_threads(2)
        .enable_all()
        .build();
    let status = runtime.expect("start a runtime").block_on(run(spec, clock));
    std::process::exit(status);
}

async fn run(spec: HistoryNodeSpec, clock: Arc<SettableClock>) -> i32 {
    let flags = settings(&spec)
        .into_iter()
        .map(|(setting, value)| (setting, value, "test"))
        .collect();
    let file = SettingsFile::Optional("/nonexistent/sojourn.toml".into());
    let config = Config::load(&SettingsSources {
        file,
        environment: Vec::new(),
        flags,
    })
    .expect("load the settings");
    let token = spec
        .token
        .map(|token| token.parse().expect("parse the join token"));
    match sojourn_node::start_tuned(
        config,
        JoinOptions {
            token,
            is_learner: spec.is_learner,
            ..JoinOptions::default()
        },
        None,
        clock,
        sojourn_node::Tuning::production(),
    )
    .await
    {
        Ok(mut node) => {
            println!("{READY}");
            let ended = node.wait_until_ended().await;
            eprintln!("ended: {ended:?}");
            // answers the command that has removed this node
            node.stop().await;
            i32::from(ended.is_err())
        }
        Err(e) => {
            eprintln!("not started: {e}");
            2
        }
    }
}
