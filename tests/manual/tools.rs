//! Tools: where `.ci/run` has installed what the tests of the manual need.

use std::path::{Path, PathBuf};

pub fn target_directory() -> &'static Path {
    Path::new(env!("CARGO_TARGET_TMPDIR"))
        .parent()
        .expect("find the target directory")
}

pub fn node_modules() -> PathBuf {
    target_directory().join("clients/node_modules")
}
