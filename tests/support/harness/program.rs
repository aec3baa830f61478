//! Program: the kit's nodes, which run the real binary, and what only these tests do with them.

use std::fs;
use std::path::Path;

use crate::harness::TestBrowser;
pub use crate::kit::node::{CommandOutput, NodeProcess, NodeSetup, StartingNode};
pub use crate::kit::wait::PATIENCE;

impl NodeSetup {
    /// Copies the data directory to that of another setup. No process may be using it.
    pub fn copy_to(&self, other: &Self) {
        copy(&self.data(), &other.data());
    }
}

impl NodeProcess {
    /// A browser without cookies.
    pub fn visitor(&self) -> TestBrowser {
        TestBrowser::at(&self.url)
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

/// Whether nodes on this machine take read leases with `redis.reads = "fresh"`: its processor reports no hypervisor.
pub fn has_fresh_leases() -> bool {
    let processors = fs::read_to_string("/proc/cpuinfo").expect("read the processor's flags");
    let mut words = processors.split_whitespace();
    cfg!(target_arch = "x86_64") && !words.any(|word| word == "hypervisor")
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
