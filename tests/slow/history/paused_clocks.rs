//! Paused clocks: lets all clocks of a stopped process stand still, as a hypervisor does with those of its guest.
//!
//! A library that the process loads changes what libc returns, and so `Instant`. The program's own `Clock` bypasses
//! libc, but that of a `node` in this test program does not.

use std::fs::OpenOptions;
use std::os::unix::fs::FileExt as _;
use std::path::{Path, PathBuf};
use std::sync::LazyLock;
use std::time::Duration;

use super::preload::compile_library;

static LIBRARY: LazyLock<PathBuf> =
    LazyLock::new(|| compile_library("paused_clocks", include_bytes!("paused_clocks.c")));

/// The clocks of one node.
pub struct PausedClocks {
    /// The file that `paused_clocks.c` reads.
    control: PathBuf,
}

impl PausedClocks {
    /// The clocks of the node with this data directory.
    pub fn of(data: &Path) -> Self {
        Self {
            control: data.with_extension("clocks"),
        }
    }

    /// Sets the clocks right for a new process, and returns the variables that it needs.
    pub fn prepare(&self) -> [(&'static str, PathBuf); 2] {
        self.hide(Duration::ZERO);
        [
            ("LD_PRELOAD", LIBRARY.to_path_buf()),
            ("PAUSED_CLOCKS", self.control.clone()),
        ]
    }

    /// Puts the clocks this far behind the machine's. The process must have been stopped for at least as long.
    pub fn hide(&self, time: Duration) {
        let ns = i64::try_from(time.as_nanos()).expect("convert the time");
        let mut options = OpenOptions::new();
        // in place, because the process has mapped the file
        let file = options
            .write(true)
            .create(true)
            .truncate(false)
            .open(&self.control);
        file.and_then(|file| file.write_all_at(&ns.to_ne_bytes(), 0))
            .expect("write the hidden time");
    }
}

/// Reads a clock through libc, in microseconds.
pub fn read_clock_us(clock: libc::clockid_t) -> i64 {
    // SAFETY: zero is valid for all fields
    let mut time: libc::timespec = unsafe { std::mem::zeroed() };
    // SAFETY: the pointer is valid during the call
    let result = unsafe { libc::clock_gettime(clock, &raw mut time) };
    assert_eq!(result, 0, "the clock cannot be read");
    time.tv_sec * 1_000_000 + time.tv_nsec / 1_000
}
