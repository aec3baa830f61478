//! Node: runs the binary as a separate process, and runs commands as its operator.

use std::collections::BTreeMap;
use std::io::{BufRead, BufReader, Read, Write};
use std::path::{Path, PathBuf};
use std::process::{Command, ExitStatus, Stdio};
use std::sync::Arc;
use std::sync::mpsc::{Receiver, RecvTimeoutError, channel};
use std::thread::JoinHandle;
use std::time::Duration;

use parking_lot::Mutex;
use rustix::process::Signal;
use serde_json::Value;
use tempfile::TempDir;

use super::process::Process;
use super::wait::{PATIENCE, poll};

/// The data directory and the settings of a node.
pub struct NodeSetup {
    /// The program; normally that of the current build.
    binary: PathBuf,
    data: PathBuf,
    /// If there is one, the program runs in this directory and inherits no environment variables.
    sandbox: Option<TempDir>,
    settings: BTreeMap<String, String>,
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
    /// An empty data directory in a sandbox, and free ports. Local proxies are trusted, so that tests
    /// can choose the client address.
    pub fn new() -> Self {
        let sandbox = tempfile::tempdir().expect("create a directory");
        let mut setup = Self::at(&sandbox.path().join("node"));
        setup.sandbox = Some(sandbox);
        setup
            .with("SOJOURN_WEB_LISTEN", "127.0.0.1:0")
            .with("SOJOURN_METRICS_LISTEN", "")
            .with("SOJOURN_REDIS_LISTEN", "127.0.0.1:0")
            .with("SOJOURN_CLUSTER_LISTEN", "127.0.0.1:0")
            .with("SOJOURN_WEB_TRUSTED_PROXIES", "127.0.0.0/8")
    }

    /// This data directory, without a sandbox and without settings.
    pub fn at(data: &Path) -> Self {
        Self {
            binary: env!("CARGO_BIN_EXE_sojourn").into(),
            data: data.to_owned(),
            sandbox: None,
            settings: BTreeMap::new(),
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
    pub fn with(mut self, variable: &str, value: &str) -> Self {
        self.settings.insert(variable.to_owned(), value.to_owned());
        self
    }

    /// The value of one of its variables.
    pub fn setting(&self, variable: &str) -> &str {
        self.settings.get(variable).expect("find the variable")
    }

    pub fn has_setting(&self, variable: &str) -> bool {
        self.settings.contains_key(variable)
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
        self.data.clone()
    }

    /// A file beside the data directory.
    pub fn file(&self, name: &str) -> PathBuf {
        self.data.with_file_name(name)
    }

    /// A command with this node's settings, not started.
    pub fn command(&self, args: &[&str]) -> Command {
        self.prepare(Command::new(&self.binary), args)
    }

    /// The command that starts the node, through the wrapper if there is one.
    pub fn node_command(&self, args: &[&str]) -> Command {
        let Some((program, words)) = self.wrapper.split_first() else {
            return self.command(args);
        };
        let mut command = Command::new(program);
        command.args(words).arg(&self.binary);
        self.prepare(command, args)
    }

    fn prepare(&self, mut command: Command, args: &[&str]) -> Command {
        if let Some(sandbox) = &self.sandbox {
            command.env_clear().current_dir(sandbox);
        }
        command
            .args(args)
            .envs(&self.settings)
            .env("SOJOURN_DATA", &self.data)
            .stdin(Stdio::null())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped());
        command
    }

    /// Runs a command and waits for its end.
    pub fn run(&self, args: &[&str]) -> CommandOutput {
        run_to_end(&mut self.command(args), b"")
    }

    /// Runs a command with this standard input and waits for its end.
    pub fn run_with(&self, args: &[&str], input: &[u8]) -> CommandOutput {
        run_to_end(self.command(args).stdin(Stdio::piped()), input)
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
        StartingNode::of(self.node_command(args))
    }

    /// Starts a node and waits until it is ready.
    pub fn start(&self) -> NodeProcess {
        ready(self.spawn())
    }

    /// Starts a node and asserts that it exits with an error.
    pub fn refused(&self) -> FailedStart {
        match self.spawn().ready() {
            Ok(_) => panic!("the node started"),
            Err(failed) => failed,
        }
    }
}

/// Runs a command and waits for its end. It gets `input` if its standard input is a pipe.
pub fn run_to_end(command: &mut Command, input: &[u8]) -> CommandOutput {
    command.stdout(Stdio::piped()).stderr(Stdio::piped());
    let mut child = command.spawn().expect("run the binary");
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

/// Waits until the node is ready. Panics if it ends instead.
pub fn ready(starting: StartingNode) -> NodeProcess {
    starting
        .ready()
        .unwrap_or_else(|ended| panic!("the node did not start: {}", ended.log))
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
        let mut child = Process::killed_on_drop(command.spawn().expect("run the binary"));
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

    /// Sends SIGTERM, waits for the end and returns the exit status.
    pub fn stop(self) -> Option<i32> {
        self.program.stop()
    }
}

/// A node in its own process.
pub struct NodeProcess {
    child: Process,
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

    /// Sends a signal to the process.
    pub fn signal(&self, signal: Signal) {
        self.child.signal(signal);
    }

    /// Sends SIGKILL and waits for the end of the process.
    pub fn kill(mut self) {
        self.child.kill();
        self.wait();
    }

    /// Sends SIGTERM, waits for the end and returns the exit status.
    pub fn stop(mut self) -> Option<i32> {
        self.signal(Signal::TERM);
        self.wait().code()
    }

    /// Waits for the end of the process and of its output.
    pub fn wait(&mut self) -> ExitStatus {
        let has_ended = poll(PATIENCE, Duration::from_millis(2), || {
            self.child.has_ended()
        });
        assert!(has_ended, "the process does not end: {}", self.log());
        for reader in self.readers.drain(..) {
            // ends, because the process has closed the pipe
            let _ = reader.join();
        }
        self.child.wait().expect("read the exit status")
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
    }
}
