//! Program: runs the binary as a separate process, with its own data directory and free ports.
//!
//! The process inherits no environment variables. Dropping a process kills it and waits for its
//! end, because a process that outlived its test would keep using the directory.

use std::fs;
use std::io::{BufRead, BufReader, Read, Write};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, ExitStatus, Stdio};
use std::sync::Arc;
use std::sync::mpsc::{Receiver, RecvTimeoutError, channel};
use std::thread::JoinHandle;
use std::time::{Duration, Instant};

use parking_lot::Mutex;
use rustix::process::{Pid, Signal, kill_process};
use serde_json::Value;
use tempfile::TempDir;

use crate::harness::TestBrowser;

/// The longest wait for any event, chosen for a busy machine.
pub const PATIENCE: Duration = Duration::from_secs(60);

/// The data directory and the settings of a node.
pub struct NodeSetup {
    /// The program; normally that of the current build.
    binary: PathBuf,
    dir: TempDir,
    settings: Vec<(&'static str, String)>,
    /// A command that runs the node as its argument, such as `ip netns exec …`.
    wrapper: Vec<String>,
}

/// The exit status and the output of a command.
pub struct CommandOutput {
    pub status: i32,
    pub out: String,
    pub err: String,
}

impl NodeSetup {
    /// An empty data directory. Local proxies are trusted, so that tests can choose the client
    /// address.
    pub fn new() -> Self {
        let settings = [
            ("SOJOURN_WEB_LISTEN", "127.0.0.1:0"),
            ("SOJOURN_METRICS_LISTEN", ""),
            ("SOJOURN_CLUSTER_LISTEN", "127.0.0.1:0"),
            ("SOJOURN_WEB_TRUSTED_PROXIES", "127.0.0.0/8"),
        ];
        let settings = settings
            .map(|(name, value)| (name, value.to_owned()))
            .to_vec();
        let dir = tempfile::tempdir().expect("create a directory");
        Self {
            binary: env!("CARGO_BIN_EXE_sojourn").into(),
            dir,
            settings,
            wrapper: Vec::new(),
        }
    }

    /// Runs the node through this command, such as `ip netns exec …`.
    pub fn inside(self, command: &[&str]) -> Self {
        Self {
            wrapper: command.iter().map(|word| (*word).to_owned()).collect(),
            ..self
        }
    }

    /// Adds a setting as an environment variable.
    pub fn with(mut self, variable: &'static str, value: &str) -> Self {
        self.settings.retain(|(name, _)| *name != variable);
        self.settings.push((variable, value.to_owned()));
        self
    }

    /// The value of one of its variables.
    pub fn setting(&self, variable: &str) -> &str {
        let found = self.settings.iter().find(|(name, _)| *name == variable);
        &found.expect("find the variable").1
    }

    /// Drops all settings, for a node that has a configuration file and a network of its own.
    pub fn without_settings(mut self) -> Self {
        self.settings.clear();
        self
    }

    /// Uses the program of another build from now on.
    pub fn set_binary(&mut self, binary: &Path) {
        binary.clone_into(&mut self.binary);
    }

    /// The data directory. The program creates it.
    pub fn data(&self) -> PathBuf {
        self.dir.path().join("node")
    }

    /// A file beside the data directory.
    pub fn file(&self, name: &str) -> PathBuf {
        self.dir.path().join(name)
    }

    /// A command with this node's settings, not started.
    pub fn command(&self, args: &[&str]) -> Command {
        self.prepare(Command::new(&self.binary), args)
    }

    /// The command that starts the node, through the wrapper if there is one.
    fn node(&self, args: &[&str]) -> Command {
        let Some((program, words)) = self.wrapper.split_first() else {
            return self.command(args);
        };
        let mut command = Command::new(program);
        command.args(words).arg(&self.binary);
        self.prepare(command, args)
    }

    fn prepare(&self, mut command: Command, args: &[&str]) -> Command {
        command
            .args(args)
            .env_clear()
            .envs(self.settings.iter().map(|(name, value)| (name, value)));
        command
            .env("SOJOURN_DATA", self.data())
            .current_dir(self.dir.path());
        command
            .stdin(Stdio::null())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped());
        command
    }

    /// Runs a command and waits for its end.
    pub fn run(&self, args: &[&str]) -> CommandOutput {
        wait_for_output(self.command(args).spawn().expect("run the binary"), b"")
    }

    /// Runs a command with this standard input and waits for its end.
    pub fn run_with(&self, args: &[&str], input: &[u8]) -> CommandOutput {
        wait_for_output(
            self.command(args)
                .stdin(Stdio::piped())
                .spawn()
                .expect("run the binary"),
            input,
        )
    }

    /// Runs a command, asserts that it succeeds and returns its output.
    pub fn done(&self, args: &[&str]) -> String {
        let output = self.run(args);
        assert_eq!(output.status, 0, "{args:?}: {}{}", output.out, output.err);
        output.out
    }

    /// Runs a command with `--json`, asserts that it succeeds and returns the parsed output.
    pub fn json(&self, args: &[&str]) -> Value {
        let text = self.done(&[args, &["--json"]].concat());
        serde_json::from_str(&text).unwrap_or_else(|e| panic!("{args:?}: {e}: {text}"))
    }

    /// Starts a node and returns before it is ready.
    pub fn spawn(&self) -> StartingNode {
        self.spawn_with(&["serve"])
    }

    /// Starts a node with these arguments and returns before it is ready.
    pub fn spawn_with(&self, args: &[&str]) -> StartingNode {
        StartingNode::of(self.node(args))
    }

    /// Starts a node and waits until it is ready.
    pub fn start(&self) -> NodeProcess {
        self.spawn()
            .ready()
            .unwrap_or_else(|failed| panic!("the node did not start: {}", failed.log))
    }

    /// Starts a node and asserts that it exits with an error.
    pub fn refused(&self) -> FailedStart {
        match self.spawn().ready() {
            Ok(_) => panic!("the node started"),
            Err(failed) => failed,
        }
    }

    /// Copies the data directory to that of another setup. No process may be using it.
    pub fn copy_to(&self, other: &Self) {
        copy(&self.data(), &other.data());
    }
}

fn wait_for_output(mut child: Child, input: &[u8]) -> CommandOutput {
    // writing fails if the command does not read its input, which is no error
    let _ = child.stdin.take().map(|mut stdin| stdin.write_all(input));
    let output = child.wait_with_output().expect("wait for the command");
    let text = |bytes: Vec<u8>| String::from_utf8(bytes).expect("read the output as UTF-8");
    CommandOutput {
        status: output.status.code().unwrap_or(-1),
        out: text(output.stdout),
        err: text(output.stderr),
    }
}

/// Whether all threads of a process have followed SIGSTOP.
pub fn is_stopped(pid: u32) -> bool {
    let threads = fs::read_dir(format!("/proc/{pid}/task")).expect("list the threads");
    let mut states = threads
        .flatten()
        .flat_map(|thread| fs::read_to_string(thread.path().join("stat")));
    states.all(|state| state.contains(") T "))
}

/// Copies a directory with its files and subdirectories.
pub fn copy(from: &Path, to: &Path) {
    fs::create_dir_all(to).expect("create a directory");
    for item in fs::read_dir(from).expect("read the directory") {
        let item = item.expect("read a directory entry");
        let path = item.path();
        let target = to.join(item.file_name());
        let kind = item.file_type().expect("read the file type");
        if kind.is_dir() {
            copy(&path, &target);
        } else if kind.is_file() {
            fs::copy(&path, &target).expect("copy the file");
        }
    }
}

/// A node that is not ready yet.
pub struct StartingNode {
    program: NodeProcess,
    ready: Receiver<String>,
}

/// The exit status and the log of a node that did not start.
pub struct FailedStart {
    pub status: Option<i32>,
    pub log: String,
}

impl StartingNode {
    fn of(mut command: Command) -> Self {
        let mut child = command.spawn().expect("run the binary");
        let lines = Arc::new(Mutex::new(Vec::new()));
        let (send, ready) = channel();
        let err = child.stderr.take().expect("take the output pipe");
        let kept = lines.clone();
        let err = std::thread::spawn(move || {
            for line in BufReader::new(err).lines().map_while(Result::ok) {
                let read: Value = serde_json::from_str(&line).unwrap_or_default();
                kept.lock().push(line);
                if let ("ready", Some(address)) = (
                    read["message"].as_str().unwrap_or_default(),
                    read["address"].as_str(),
                ) {
                    // the receiver is gone if a node reports a second address
                    let _ = send.send(address.to_owned());
                }
            }
        });
        let mut out = child.stdout.take().expect("take the output pipe");
        let kept = lines.clone();
        let out = std::thread::spawn(move || {
            let mut text = String::new();
            if out.read_to_string(&mut text).is_ok() && !text.is_empty() {
                kept.lock().push(text);
            }
        });
        let program = NodeProcess {
            child,
            url: String::new(),
            lines,
            readers: vec![err, out],
        };
        Self { program, ready }
    }

    /// Waits until the node is ready or has ended.
    pub fn ready(self) -> Result<NodeProcess, FailedStart> {
        self.ready_within(PATIENCE).unwrap_or_else(|starting| {
            panic!(
                "the node neither started nor ended: {}",
                starting.program.log()
            )
        })
    }

    /// Waits at most this long until the node is ready or has ended. Returns itself after a
    /// timeout.
    pub fn ready_within(
        mut self,
        time: Duration,
    ) -> Result<Result<NodeProcess, FailedStart>, Box<Self>> {
        match self.ready.recv_timeout(time) {
            Ok(address) => {
                self.program.url = format!("http://{address}");
                Ok(Ok(self.program))
            }
            Err(RecvTimeoutError::Timeout) => Err(Box::new(self)),
            Err(RecvTimeoutError::Disconnected) => {
                let status = self.program.wait().code();
                Ok(Err(FailedStart {
                    status,
                    log: self.program.log(),
                }))
            }
        }
    }

    /// Sends SIGKILL and waits for the end.
    pub fn kill(self) {
        self.program.kill();
    }
}

/// A node in its own process.
pub struct NodeProcess {
    child: Child,
    /// The address of its HTTP server.
    pub url: String,
    lines: Arc<Mutex<Vec<String>>>,
    readers: Vec<JoinHandle<()>>,
}

impl NodeProcess {
    /// All output so far, of both streams.
    pub fn log(&self) -> String {
        self.lines.lock().join("\n")
    }

    /// The process ID.
    pub fn id(&self) -> u32 {
        self.child.id()
    }

    /// A browser without cookies.
    pub fn visitor(&self) -> TestBrowser {
        TestBrowser::at(&self.url)
    }

    /// Sends a signal to the process.
    pub fn signal(&self, signal: Signal) {
        let pid = Pid::from_raw(self.child.id().cast_signed()).expect("read the process ID");
        kill_process(pid, signal).expect("signal the process");
    }

    /// Sends SIGKILL and waits for the end of the process.
    pub fn kill(mut self) {
        self.child.kill().expect("kill the process");
        self.wait();
    }

    /// Sends SIGTERM, waits for the end and returns the exit status.
    pub fn stop(mut self) -> Option<i32> {
        self.signal(Signal::TERM);
        self.wait().code()
    }

    /// Waits for the end of the process and of its output.
    pub fn wait(&mut self) -> ExitStatus {
        let until = Instant::now() + PATIENCE;
        let status = loop {
            match self.child.try_wait().expect("wait for the process") {
                Some(status) => break status,
                None if Instant::now() > until => {
                    panic!("the process does not end: {}", self.log())
                }
                None => std::thread::sleep(Duration::from_millis(2)),
            }
        };
        for reader in self.readers.drain(..) {
            // ends, because the process has closed the pipe
            let _ = reader.join();
        }
        status
    }
}

impl Drop for NodeProcess {
    fn drop(&mut self) {
        const SHOWN_LINES: usize = 25;
        if std::thread::panicking() {
            let status = self.child.try_wait();
            let lines = self.lines.lock();
            let last = lines[lines.len().saturating_sub(SHOWN_LINES)..].join("\n");
            eprintln!("node {} ({status:?}) wrote last:\n{last}", self.url);
        }
        // fails if the process has ended already
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}
