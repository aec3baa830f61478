//! Commands: runs the real program as an operator of a node in this process.

use std::process::{Command, Stdio};

use serde_json::Value;

use super::TestNode;
use crate::kit::node::{CommandOutput, run_to_end};

impl TestNode {
    /// Runs a command with this standard input, and waits for its end.
    pub async fn run_with(&self, args: &[&str], input: impl AsRef<[u8]>) -> CommandOutput {
        let mut command = Command::new(env!("CARGO_BIN_EXE_sojourn"));
        command.arg("--data").arg(self.data()).args(args);
        command.env_clear().current_dir(self.dir.path());
        command.stdin(Stdio::piped());
        let input = input.as_ref().to_vec();
        tokio::task::spawn_blocking(move || run_to_end(&mut command, &input))
            .await
            .expect("join the thread")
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

    /// Opens a host or a path to every approved user.
    pub async fn allow_everyone(&self, target: &str) {
        self.done(&["settings", "allow", target, "--everyone"])
            .await;
    }

    /// Hands an app or a rule of the file to the cluster, so that commands can change it.
    pub async fn release(&self, key: &str) {
        self.done(&["settings", "release", key]).await;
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
