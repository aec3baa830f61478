//! Service: the files in `cluster/` and what they start.
//!
//! Each test starts the real program the way that its file says, with the commands of the file
//! itself: `systemd` boots a small Debian with the unit, `packages` installs the package in several,
//! and `containers` runs the Compose and Kubernetes clusters from the `image`. All need root.

mod containers;
mod debian;
mod image;
mod packages;
mod systemd;

use std::path::{Path, PathBuf};

use serde_json::Value;

/// A file of the project.
fn project(path: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join(path)
}

/// The strings of a list. Empty if there is none.
fn strings(list: &Value) -> Vec<String> {
    let text = |item: &Value| item.as_str().expect("find a string").to_owned();
    list.as_array()
        .map(|items| items.iter().map(text).collect())
        .unwrap_or_default()
}
