//! Child: runs the bench program again, as a child process with another role.
//!
//! The name of the role is in an environment variable, and its input is one line of JSON on
//! standard input. The child writes its results as lines of JSON to standard output: a server its
//! address, a load generator its measurements.

use std::io::{BufRead as _, BufReader, Write as _};
use std::path::PathBuf;
use std::process::{ChildStdout, Command, Stdio};

use serde::Serialize;
use serde::de::DeserializeOwned;

use super::shared::process::Process;

const ROLE_VARIABLE: &str = "SOJOURN_BENCH_ROLE";

/// The role of this process; `None` in the bench itself.
pub fn role() -> Option<String> {
    std::env::var(ROLE_VARIABLE).ok()
}

/// The path of the running bench.
pub fn program() -> PathBuf {
    std::env::current_exe().expect("find the path of this program")
}

/// Reads the input of this child process.
pub fn read_input<T: DeserializeOwned>() -> T {
    let mut line = String::new();
    std::io::stdin()
        .read_line(&mut line)
        .expect("read standard input");
    serde_json::from_str(&line).expect("parse the input")
}

/// Sends a result to the bench.
pub fn write_result(result: &impl Serialize) {
    println!(
        "{}",
        serde_json::to_string(result).expect("encode the result")
    );
}

/// A child process with a role; killed when dropped.
pub struct BenchProcess {
    process: Process,
    out: BufReader<ChildStdout>,
}

impl BenchProcess {
    /// Starts a child with this role and input.
    pub fn start(role: &str, input: &impl Serialize) -> Self {
        Self::launch(Command::new(program()), role, input)
    }

    /// Like [`start`](Self::start), with the command that runs this program.
    pub fn launch(mut command: Command, role: &str, input: &impl Serialize) -> Self {
        let mut process = command
            .env(ROLE_VARIABLE, role)
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()
            .map(Process::killed_on_drop)
            .expect("start a child process");
        let line = serde_json::to_string(input).expect("encode the input");
        writeln!(
            process.stdin.as_mut().expect("open standard input"),
            "{line}"
        )
        .expect("send the input");
        let out = BufReader::new(process.stdout.take().expect("open standard output"));
        Self { process, out }
    }

    /// Waits for the next result.
    pub fn receive<T: DeserializeOwned>(&mut self) -> T {
        let mut line = String::new();
        self.out.read_line(&mut line).expect("read a result");
        serde_json::from_str(&line)
            .unwrap_or_else(|e| panic!("a child process failed: {e}: {line:?}"))
    }

    pub fn pid(&self) -> u32 {
        self.process.id()
    }
}
