//! npm: decides which libraries the `npm install` of a guide brings.
//!
//! By default, these are the pinned ones that `.ci/run` has installed, so that a new release of a
//! library cannot fail a commit. With `TEST_LATEST_LIBRARIES=1`, the real npm asks its registry, as
//! it does for a reader. The nightly workflow sets that.

use std::env;
use std::os::unix::fs::symlink;

use super::Machine;
use crate::tools::node_modules;

const PINNED_NPM: &str = concat!(
    env!("CARGO_MANIFEST_DIR"),
    "/tests/manual/guides/pinned_npm"
);

pub(super) fn provide(machine: &mut Machine) {
    if env::var_os("TEST_LATEST_LIBRARIES").is_some() {
        // the machine has a home directory of its own, but needs the developer's registry and its CA
        let settings = format!("{}/.npmrc", env::var("HOME").expect("read HOME"));
        machine
            .environment
            .push(("NPM_CONFIG_USERCONFIG", settings));
        if let Ok(file) = env::var("NODE_EXTRA_CA_CERTS") {
            machine.environment.push(("NODE_EXTRA_CA_CERTS", file));
        }
    } else {
        symlink(PINNED_NPM, machine.root.join("bin/npm")).expect("link npm");
        let packages = node_modules().display().to_string();
        machine.environment.push(("PINNED_PACKAGES", packages));
    }
}
