//! Commands: runs the real program as an operator of a node in this process.

use std::io::Write as _;
use std::process::{Command, Stdio};

use serde_json::Value;

use super::TestNode;
use crate::program::CommandOutput;

impl TestNode {
    /// Runs a command with this standard input, and waits for its end.
    pub async fn run_with(&self, args: &[&str], input: impl AsRef<[u8]>) -> CommandOutput {
        let mut command = Command::new(env!("CARGO_BIN_EXE_sojourn"));
        command.arg("--data").arg(self.data()).args(args);
        command.env_clear().current_dir(self.dir.path());
        command
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped());
        let input = input.as_ref().to_vec();
        let run = move || {
            let mut child = command.spawn().expect("run the binary");
            // writing fails if the command does not read its input, which is no error
            let _ = child.stdin.take().map(|mut stdin| stdin.write_all(&input));
            child.wait_with_output().expect("wait for the command")
        };
        let output = tokio::task::spawn_blocking(run)
            .await
            .expect("join the thread");
        let text = |bytes| String::from_utf8(bytes).expect("read the output as UTF-8");
        CommandOutput {
            status: output.status.code().unwrap_or(-1),
            out: text(output.stdout),
            err: text(output.stderr),
        }
    }

    /// Runs a command, asserts that it succeeds and returns its output.
    pub async fn done(&self, args: &[&str]) -> String {
        let output = self.run_with(args, "").await;
        assert_eq!(output.status, 0, "{args:?}: {}{}", output.out, output.err);
        output.out
    }

    /// Runs a command, asserts that it fails and returns its message.
    pub async fn refused(&self, args: &[&str]) -> String {
        let output = self.run_with(args, "").await;
        assert_ne!(output.status, 0, "{args:?}: {}", output.out);
        output.err
    }

    /// What `user show --json` prints.
    pub async fn account(&self, name: &str) -> Value {
        let text = self.done(&["user", "show", name, "--json"]).await;
        serde_json::from_str(&text).expect("parse the account")
    }

    /// Imports a file with this content. Returns the report of `--json`, also if rows are refused.
    pub async fn import(&self, file: impl AsRef<[u8]>, flags: &[&str]) -> Value {
        let args = [&["user", "import", "-", "--json"], flags].concat();
        let CommandOutput { status, out, err } = self.run_with(&args, file).await;
        let report: Value =
            serde_json::from_str(&out).unwrap_or_else(|e| panic!("{e}: {out}{err}"));
        let has_refused = report["refused"][0].is_object();
        assert_eq!(status, i32::from(has_refused), "{out}{err}");
        report
    }
}
