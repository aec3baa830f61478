//! Slow disk: makes the fsyncs of a process take longer, with a small library that the process
//! loads.

use std::fs;
use std::path::PathBuf;
use std::sync::LazyLock;

use super::preload::compile_library;

static LIBRARY: LazyLock<PathBuf> =
    LazyLock::new(|| compile_library("slow_disk", include_bytes!("slow_disk.c")));

/// A disk whose fsyncs can be made to take longer.
pub struct SlowDisk {
    /// The file that `slow_disk.c` reads.
    control: PathBuf,
}

impl SlowDisk {
    /// The disk of a process that gets the [`environment`](Self::environment). `control` is a file
    /// for this purpose.
    pub fn controlled_by(control: PathBuf) -> Self {
        Self { control }
    }

    /// The variables that a process on this disk needs.
    pub fn environment(&self) -> [(&'static str, PathBuf); 2] {
        [
            ("LD_PRELOAD", LIBRARY.to_path_buf()),
            ("SLOW_DISK", self.control.clone()),
        ]
    }

    /// Makes each fsync take this much longer from now on.
    pub fn set_delay(&self, ms: u64) {
        // a rename, because a process may be reading the file
        let draft = self.control.with_extension("draft");
        fs::write(&draft, ms.to_string())
            .and_then(|()| fs::rename(&draft, &self.control))
            .expect("write the delay");
    }

    /// How many fsyncs took longer so far.
    pub fn slow_fsyncs(&self) -> u64 {
        let mut count = self.control.clone().into_os_string();
        count.push(".count");
        fs::metadata(count).map_or(0, |count| count.len())
    }
}
