//! Node: runs the Sojourn binary, sends HTTP requests to it, and reads the memory and processor
//! time of a process.

use std::fs;
use std::io::{Read as _, Write as _};
use std::net::{SocketAddr, TcpStream};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use super::load::LoadUser;
use super::shared::node::NodeSetup;
use super::shared::ports::free_address;
use super::shared::process::Process;
use super::shared::wait::poll;

/// How long a node may take until it is ready.
const READY_TIMEOUT: Duration = Duration::from_secs(180);
/// How long the memory of a process needs to settle.
pub const SETTLE_TIME: Duration = Duration::from_secs(3);
/// The password of all users in the benches.
pub const PASSWORD: &str = "correct horse battery";

/// A running node; killed when dropped.
pub struct Node {
    process: Process,
    pub address: SocketAddr,
    /// Time from the start of the process until the node was ready.
    pub ready_after: Duration,
}

impl Node {
    /// Starts a node on `data` and waits until it is ready.
    pub fn start(data: &Path) -> Self {
        Self::with(data, &[])
    }

    /// Starts a node with additional settings, as environment variables.
    pub fn with(data: &Path, settings: &[(&str, &str)]) -> Self {
        Self::of(&single_setup(data, settings), &[])
    }

    /// Starts the node of a setup, with these arguments of `serve`.
    pub fn of(setup: &NodeSetup, args: &[&str]) -> Self {
        let start = Instant::now();
        // a pipe would need a reader, which would take processor time from the node
        let log = setup.data().with_extension("log");
        let child = setup
            .node_command(&[&["serve"], args].concat())
            .stdout(Stdio::null())
            .stderr(fs::File::create(&log).expect("create the log file"))
            .spawn()
            .expect("start the node");
        // a killed process writes no profile for `cluster/packages/all`
        let mut process = match std::env::var_os("LLVM_PROFILE_FILE") {
            Some(_) => Process::terminated_on_drop(child),
            None => Process::killed_on_drop(child),
        };
        let is_in_time = poll(READY_TIMEOUT, Duration::from_millis(2), || {
            setup.is_ready() || process.has_ended()
        });
        assert!(
            is_in_time && !process.has_ended(),
            "the node did not start: {:?}\n{}",
            process.try_wait(),
            fs::read_to_string(log).unwrap_or_default()
        );
        Self {
            process,
            address: setup.web_address(),
            ready_after: start.elapsed(),
        }
    }

    pub fn pid(&self) -> u32 {
        self.process.id()
    }

    /// Kills the node with SIGKILL.
    pub fn kill(mut self) {
        self.process.kill();
    }
}

impl NodeSetup {
    /// The measured binary on `data`, with ports that stay the same when it restarts.
    pub fn measured(data: &Path) -> Self {
        let mut setup = Self::at(data);
        setup.set_binary(&program());
        setup
            .with("SOJOURN_WEB_LISTEN", &free_address().to_string())
            .with("SOJOURN_METRICS_LISTEN", &free_address().to_string())
            .with("SOJOURN_CLUSTER_LISTEN", &free_address().to_string())
    }

    pub fn web_address(&self) -> SocketAddr {
        self.setting("SOJOURN_WEB_LISTEN")
            .parse()
            .expect("parse the address")
    }

    pub fn cluster_address(&self) -> SocketAddr {
        self.setting("SOJOURN_CLUSTER_LISTEN")
            .parse()
            .expect("parse the address")
    }

    fn is_ready(&self) -> bool {
        if self.has_setting("SOJOURN_WEB_TLS_CERT") {
            return self.run(&["healthcheck"]).status == 0;
        }
        let request = "GET /readyz HTTP/1.1\r\nhost: localhost\r\nconnection: close\r\n\r\n";
        reply(self.web_address(), request).is_some_and(|reply| reply.starts_with("HTTP/1.1 200"))
    }
}

/// The setup of a node that no other joins, with additional settings.
pub fn single_setup(data: &Path, settings: &[(&str, &str)]) -> NodeSetup {
    let setup = NodeSetup::measured(data).with("SOJOURN_CLUSTER_LISTEN", "127.0.0.1:0");
    settings.iter().fold(setup, |setup, (variable, value)| {
        setup.with(variable, value)
    })
}

/// The binary that the benches measure: `PROGRAM`, or the one that cargo has built for them.
pub fn program() -> PathBuf {
    std::env::var_os("PROGRAM").map_or_else(|| env!("CARGO_BIN_EXE_sojourn").into(), PathBuf::from)
}

/// Sends a request with `connection: close`, and returns the complete response.
pub fn reply(address: SocketAddr, request: &str) -> Option<String> {
    let mut stream = TcpStream::connect(address).ok()?;
    stream
        .set_read_timeout(Some(Duration::from_secs(30)))
        .ok()?;
    stream.write_all(request.as_bytes()).ok()?;
    let mut reply = String::new();
    stream.read_to_string(&mut reply).ok()?;
    Some(reply)
}

/// Reads a metric without labels from this metrics port; `None` if the node does not report it.
pub fn read_metric(address: SocketAddr, name: &str) -> Option<f64> {
    let request = "GET /metrics HTTP/1.1\r\nhost: localhost\r\nconnection: close\r\n\r\n";
    let metrics = reply(address, request).expect("read the metrics");
    metrics
        .lines()
        .find_map(|line| line.strip_prefix(name)?.strip_prefix(' ')?.parse().ok())
}

/// A complete `POST` request with a JSON body.
pub fn post(path: &str, body: &str, connection: &str) -> String {
    format!(
        "POST {path} HTTP/1.1\r\nhost: localhost\r\nconnection: {connection}\r\ncontent-type: application/json\r\n\
         content-length: {}\r\n\r\n{body}",
        body.len()
    )
}

/// Creates an account.
pub fn sign_up(address: SocketAddr, email: &str) {
    let body = format!(
        r#"{{"email":"{email}","password":"{PASSWORD}","first_name":"Ada","last_name":"Stout"}}"#
    );
    let reply = reply(address, &post("/api/v1/signup", &body, "close")).expect("read the response");
    assert!(reply.starts_with("HTTP/1.1 201"), "{reply}");
}

/// Signs in and returns the value of the `Cookie` header for further requests.
pub fn sign_in(address: SocketAddr, email: &str) -> String {
    let body = format!(r#"{{"email":"{email}","password":"{PASSWORD}"}}"#);
    let reply = reply(address, &post("/api/v1/signin", &body, "close")).expect("read the response");
    assert!(reply.starts_with("HTTP/1.1 200"), "{reply}");
    cookies_of(&reply)
}

/// The cookies that a response sets, as the value of a `Cookie` header.
pub fn cookies_of(reply: &str) -> String {
    let lines = reply
        .lines()
        .filter_map(|line| line.strip_prefix("set-cookie: "));
    lines
        .filter_map(|line| line.split(';').next())
        .collect::<Vec<_>>()
        .join("; ")
}

/// Creates `count` accounts and signs them in. Each user reads their profile.
pub fn readers(address: SocketAddr, count: usize) -> Vec<LoadUser> {
    let reader = |number: usize| {
        let email = format!("reader{number:02}@example.com");
        sign_up(address, &email);
        reader(address, &sign_in(address, &email)).0
    };
    (0..count).map(reader).collect()
}

/// The user with this cookie, who reads their profile, and the expected response.
pub fn reader(address: SocketAddr, cookie: &str) -> (LoadUser, String) {
    // headers that browsers and services typically send
    let request = |connection: &str| {
        format!(
            "GET /profile HTTP/1.1\r\nhost: localhost\r\nuser-agent: bench\r\naccept: */*\r\n{connection}cookie: \
             {cookie}\r\n\r\n"
        )
    };
    let closing = reply(address, &request("connection: close\r\n")).expect("read the response");
    let reply = closing.replace("connection: close\r\n", "");
    assert!(reply.starts_with("HTTP/1.1 200"), "{reply}");
    let body = reply
        .split_once("\r\n\r\n")
        .expect("find the end of the head")
        .1
        .to_owned();
    (
        LoadUser {
            request: request(""),
            body,
            reply_bytes: reply.len(),
        },
        reply,
    )
}

/// The duration of a command, and its peak memory in bytes.
pub struct CommandCost {
    pub duration: Duration,
    pub peak_bytes: u64,
}

/// Runs a command of the binary, which must succeed, and discards its output.
pub fn measure_command(args: &[String]) -> CommandCost {
    const POLL_INTERVAL: Duration = Duration::from_micros(200);
    let start = Instant::now();
    let mut process = Command::new(program())
        .args(args)
        .stdin(Stdio::null())
        .stdout(Stdio::null())
        .spawn()
        .expect("start the command");
    let mut peak_bytes = 0;
    loop {
        let status = process.try_wait().expect("read the status of the command");
        if let Some(status) = status {
            assert!(status.success(), "{args:?}: {status}");
            return CommandCost {
                duration: start.elapsed(),
                peak_bytes,
            };
        }
        // a process that is just ending has no memory
        peak_bytes =
            find_status_bytes(process.id(), "VmHWM:").map_or(peak_bytes, |now| peak_bytes.max(now));
        std::thread::sleep(POLL_INTERVAL);
    }
}

/// Resident memory of a process in bytes.
pub fn rss_bytes(pid: u32) -> u64 {
    status_bytes(pid, "VmRSS:")
}

/// Resident memory of a process in bytes, without the pages of its binary and other files.
pub fn private_bytes(pid: u32) -> u64 {
    status_bytes(pid, "RssAnon:")
}

/// Peak resident memory of a process in bytes, since its start or the last [`reset_peak`].
pub fn peak_bytes(pid: u32) -> u64 {
    status_bytes(pid, "VmHWM:")
}

/// Resets the peak memory of a process to its current memory.
pub fn reset_peak(pid: u32) {
    fs::write(format!("/proc/{pid}/clear_refs"), "5").expect("reset the peak memory");
}

fn status_bytes(pid: u32, name: &str) -> u64 {
    find_status_bytes(pid, name).expect("read the memory of the process")
}

fn find_status_bytes(pid: u32, name: &str) -> Option<u64> {
    let status = fs::read_to_string(format!("/proc/{pid}/status")).ok()?;
    let line = status.lines().find_map(|line| line.strip_prefix(name))?;
    let kilobytes: u64 = line.trim().trim_end_matches(" kB").parse().ok()?;
    Some(kilobytes * 1_024)
}

/// Like [`cpu`], for short intervals. It is exact, but falls when a thread ends.
pub fn cpu_of_live_threads(pid: u32) -> Duration {
    let threads = fs::read_dir(format!("/proc/{pid}/task"))
        .expect("list the threads of the process")
        .flatten();
    let ns = |stat: String| {
        stat.split_whitespace()
            .next()
            .and_then(|ns| ns.parse().ok())
            .unwrap_or(0)
    };
    Duration::from_nanos(
        threads
            .filter_map(|t| fs::read_to_string(t.path().join("schedstat")).ok())
            .map(ns)
            .sum(),
    )
}

/// Processor time of a process, exact to 10 ms.
pub fn cpu(pid: u32) -> Duration {
    const TICK: Duration = Duration::from_millis(10);
    let stat = fs::read_to_string(format!("/proc/{pid}/stat")).expect("read the processor time");
    let (_, fields) = stat.rsplit_once(')').expect("skip the program's name");
    // `utime` and `stime` of proc(5)
    let times = fields.split_whitespace().skip(11).take(2);
    times
        .map(|ticks| TICK * ticks.parse().expect("parse the ticks"))
        .sum()
}

/// Waits up to ten seconds for a process to finish its background work, such as a snapshot.
pub fn wait_until_idle(pid: u32) {
    const INTERVAL: Duration = Duration::from_millis(100);
    for _ in 0..100 {
        let before = cpu_of_live_threads(pid);
        std::thread::sleep(INTERVAL);
        if cpu_of_live_threads(pid).saturating_sub(before) < INTERVAL / 20 {
            return;
        }
    }
}

/// The data directory of one bench, removed when dropped. It is below the target directory, because
/// `/tmp` may be in memory.
pub struct ScratchDir(PathBuf);

impl ScratchDir {
    pub fn new(name: &str) -> Self {
        let path = Path::new(env!("CARGO_TARGET_TMPDIR"))
            .join(format!("bench-{name}-{}", std::process::id()));
        fs::create_dir_all(&path).expect("create a directory");
        Self(path)
    }

    pub fn path(&self, name: &str) -> PathBuf {
        self.0.join(name)
    }
}

impl Drop for ScratchDir {
    fn drop(&mut self) {
        let _ = fs::remove_dir_all(&self.0);
    }
}
