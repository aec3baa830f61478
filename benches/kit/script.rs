//! Script: a peer written for Node, with the packages that the tests use.

use std::io::{BufRead as _, BufReader};
use std::path::Path;
use std::process::{Command, Stdio};

use super::shared::process::Process;

/// What a bench prints without Node or the packages.
pub const MISSING: &str =
    "  Node.js 26 or its packages in target/clients are missing\n  hint: tests/all installs them\n";

/// Lets `import` find the packages in `NODE_PATH`.
pub const NODE_PATH_HOOK: &str =
    concat!(env!("CARGO_MANIFEST_DIR"), "/tests/support/node_path.mjs");

/// A running script; killed when dropped.
pub struct NodeScript {
    _process: Process,
}

impl NodeScript {
    /// Starts a script of this directory, and returns its first line; `None` if Node or a package
    /// is missing.
    pub fn start(name: &str, args: &[&str], variables: &[(&str, &str)]) -> Option<(Self, String)> {
        let packages = Path::new(env!("CARGO_TARGET_TMPDIR"))
            .parent()?
            .join("clients/node_modules");
        let mut process = Command::new("node")
            .args(["--import", NODE_PATH_HOOK])
            .arg(
                Path::new(env!("CARGO_MANIFEST_DIR"))
                    .join("benches/kit")
                    .join(name),
            )
            .args(args)
            .env("NODE_PATH", packages)
            .env("NODE_ENV", "production")
            .envs(variables.iter().copied())
            .stdin(Stdio::null())
            .stdout(Stdio::piped())
            .stderr(Stdio::null())
            .spawn()
            .map(Process::killed_on_drop)
            .ok()?;
        let mut lines = BufReader::new(process.stdout.take()?).lines();
        let script = Self { _process: process };
        // without the packages, the process ends and there is no line
        Some((script, lines.next()?.ok()?))
    }
}
