//! Damage: a node never starts with incomplete data after one of its files was damaged.
//!
//! Each file of a stopped node is damaged in many ways, each time in a new copy. Either the node
//! starts with everything that it acknowledged, because the damage hit unused or derived data, or
//! it exits with an error that names the file. `TEST_DAMAGES=100` flips more bits.
//!
//! In a test that needs root, a disk also loses what the kernel still shows: [`ThinDisk`].

use std::fs::{self, File};
use std::io::{self, Write as _};
use std::path::{Path, PathBuf};
use std::process::Command;

use super::load::{PourOutcome, Pourer};
use crate::fixtures::observer::Observer;
use crate::fixtures::seeded_rng::SeededRng;
use crate::harness::program::{NodeProcess, NodeSetup};

/// Flipped bits per file unless `TEST_DAMAGES` is set.
const FLIPS: u64 = 4;
/// The page size of both databases.
const PAGE: usize = 4096;

/// A damage to a file.
#[derive(Debug, Clone)]
enum FileCorruption {
    Removed,
    Truncated(usize),
    Flipped { byte: usize, bit: u8 },
    ZeroPage(usize),
}

impl FileCorruption {
    fn apply(&self, file: &Path) {
        let mut bytes = fs::read(file).expect("read the file");
        match *self {
            Self::Removed => return fs::remove_file(file).expect("remove the file"),
            Self::Truncated(length) => bytes.truncate(length),
            Self::Flipped { byte, bit } => bytes[byte] ^= 1 << bit,
            Self::ZeroPage(start) => bytes
                .iter_mut()
                .skip(start)
                .take(PAGE)
                .for_each(|byte| *byte = 0),
        }
        fs::write(file, bytes).expect("write the file");
    }

    /// Returns damages for a file with this content. Flips hit only bytes that are not zero.
    fn all(content: &[u8], flips: u64, rng: &mut SeededRng) -> Vec<Self> {
        let length = content.len();
        let mut all = vec![Self::Removed];
        all.extend([0, length / 2, length.saturating_sub(1)].map(Self::Truncated));
        let used: Vec<usize> = (0..length).filter(|at| content[*at] != 0).collect();
        for _ in 0..flips {
            let byte = used[rng.below(used.len() as u64) as usize];
            all.push(Self::Flipped {
                byte,
                bit: rng.below(8) as u8,
            });
        }
        for _ in 0..flips / 4 {
            let byte = used[rng.below(used.len() as u64) as usize];
            all.push(Self::ZeroPage(byte / PAGE * PAGE));
        }
        all
    }
}

/// Returns the files that contain the state, relative to the data directory.
fn files_of(data: &Path) -> Vec<PathBuf> {
    let mut files = vec![
        PathBuf::from("CURRENT"),
        "log.redb".into(),
        "log.journal".into(),
        "log.mark".into(),
    ];
    let directory = |path: &Path| fs::read_dir(path).expect("read the directory");
    for item in directory(data).chain(directory(&data.join("snapshots"))) {
        let path = item.expect("read the directory").path();
        let name = path
            .file_name()
            .and_then(|name| name.to_str())
            .expect("get the file name")
            .to_owned();
        // without the -shm file, an index of the journal that SQLite rebuilds
        if name.ends_with(".snapshot") || (name.starts_with("users-") && !name.ends_with("-shm")) {
            files.push(
                path.strip_prefix(data)
                    .expect("get the relative path")
                    .to_owned(),
            );
        }
    }
    files
}

/// Number of writes after which a snapshot purges the first log entries, so that only the snapshot
/// contains them.
const WRITES: u64 = 2_100;

/// Starts a node whose log is purged up to a snapshot, with entries after it.
async fn start_with_snapshot(setup: &NodeSetup) -> (NodeProcess, Observer) {
    let node = setup.start();
    let mut observer = Observer::of_some_life(&node).await;
    for _ in 0..WRITES / observer.live.len() as u64 + 1 {
        observer.count().await;
    }
    setup.done(&["backup", &setup.file("backup").display().to_string()]);
    observer.person(&node, "dora@example.com").await;
    observer.count().await;
    (node, observer)
}

/// Starts a damaged copy of a node. Returns the fault if it starts with missing data, or fails
/// without a clear error.
async fn start_damaged(
    setup: &NodeSetup,
    observer: &Observer,
    file: &Path,
    damage: &FileCorruption,
) -> Option<String> {
    let damaged = NodeSetup::new();
    setup.copy_to(&damaged);
    damage.apply(&damaged.data().join(file));
    match damaged.spawn().ready() {
        Ok(node) => {
            let missing = observer.missing(&node).await;
            (!missing.is_empty()).then(|| {
                format!(
                    "{} {damage:?}: the node starts, but {missing:?}",
                    file.display()
                )
            })
        }
        Err(ended) => {
            let name = file
                .file_name()
                .and_then(|name| name.to_str())
                .expect("get the file name");
            // instead of a journal, the error may name its database; instead of a missing snapshot,
            // the directory
            let directory = file
                .parent()
                .and_then(|dir| dir.to_str())
                .filter(|dir| !dir.is_empty());
            let names_file = ended.log.contains(name.trim_end_matches("-wal"))
                || (matches!(damage, FileCorruption::Removed)
                    && directory.is_some_and(|dir| ended.log.contains(dir)));
            // redb panics on some damaged pages; the log then has the caught panic before the error
            let is_clear = ended.status == Some(1) && names_file && ended.log.contains("hint: ");
            (!is_clear).then(|| {
                format!(
                    "{} {damage:?}: status {:?}: {}",
                    file.display(),
                    ended.status,
                    ended.log
                )
            })
        }
    }
}

/// Damages each file in many ways. Panics if any start goes wrong.
async fn check_damages(setup: &NodeSetup, observer: &Observer, files: Vec<PathBuf>) {
    let flips = std::env::var("TEST_DAMAGES")
        .ok()
        .and_then(|n| n.parse().ok())
        .unwrap_or(FLIPS);
    let (mut rng, seed) = SeededRng::seeded();
    println!("TEST_SEED={seed}");
    let mut failures = Vec::new();
    let mut count = 0;
    for file in files {
        let content = fs::read(setup.data().join(&file)).expect("read the file");
        if content.is_empty() {
            continue;
        }
        for damage in FileCorruption::all(&content, flips, &mut rng) {
            failures.extend(start_damaged(setup, observer, &file, &damage).await);
            count += 1;
        }
    }
    assert!(
        failures.is_empty(),
        "{} of {count} damages, TEST_SEED={seed}:\n{}",
        failures.len(),
        failures.join("\n")
    );
    println!("{count} damages");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "is slow (tests/all)"]
async fn stopped_node_detects_damaged_files() {
    let setup = NodeSetup::new();
    let (node, observer) = start_with_snapshot(&setup).await;
    assert_eq!(node.stop(), Some(0));
    let files = files_of(&setup.data());
    assert!(files.len() >= 4, "{files:?}");
    check_damages(&setup, &observer, files).await;
}

#[test]
fn truncated_secret_file_is_refused() {
    let setup = NodeSetup::new();
    drop(setup.start());
    let secret = setup.data().join("secret");
    let content = fs::read_to_string(&secret).expect("read the secret");
    for length in [0, 5] {
        fs::write(&secret, &content[..length]).expect("write the secret");
        let refused = setup.refused();
        assert_eq!(refused.status, Some(1), "{}", refused.log);
        assert!(
            refused.log.contains(&secret.display().to_string()) && refused.log.contains("hint: ")
        );
    }
    fs::write(&secret, &content).expect("write the secret");
    assert_eq!(setup.start().stop(), Some(0));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "is slow (tests/all)"]
async fn killed_node_detects_damaged_files() {
    let setup = NodeSetup::new();
    let (node, observer) = start_with_snapshot(&setup).await;
    node.kill();
    check_damages(&setup, &observer, files_of(&setup.data())).await;
}

/// A disk whose storage can run out below its file system, as in a thin pool or a cloud volume. It
/// lies in memory.
///
/// The kernel then keeps the pages that it could not write, and shows them until the next reboot.
struct ThinDisk {
    /// Has the image of the disk, and the storage for it.
    below: PathBuf,
    mount_point: PathBuf,
}

impl ThinDisk {
    /// The first 24 MB always have their storage; the rest gets it when it is written.
    fn over(mount_point: &Path, below: &Path) -> Self {
        [mount_point, below]
            .iter()
            .for_each(|path| fs::create_dir(path).expect("create a directory"));
        let disk = Self {
            below: below.to_owned(),
            mount_point: mount_point.to_owned(),
        };
        disk.run(
            "mount -t tmpfs -o size=60m tmpfs \"$1\"; truncate -s 24M \"$1/image\"
            mkfs.ext4 -q -b 1024 -J size=4 -E nodiscard,lazy_itable_init=0,resize=200000 \"$1/image\"
            fallocate -l 24M \"$1/image\"; truncate -s 300M \"$1/image\"; resize2fs -f \"$1/image\"
            mount -o loop \"$1/image\" \"$2\"",
        );
        disk
    }

    fn run_out_of_storage(&self) {
        self.run("sync; cat /dev/zero > \"$1/filler\" || true");
    }

    fn get_storage_again(&self) {
        self.run("rm \"$1/filler\"");
    }

    /// Forgets everything that the kernel remembers of the disk. No process may be using it.
    fn reboot(&self) {
        self.run("umount \"$2\"; mount -o loop \"$1/image\" \"$2\"");
    }

    fn run(&self, script: &str) {
        let output = Command::new("sh")
            .args(["-euc", script, "sh"])
            .args([&self.below, &self.mount_point])
            .output();
        let output = output.expect("run a shell");
        let why = String::from_utf8_lossy(&output.stderr);
        assert!(
            output.status.success(),
            "{script}: {why}\nhint: this test needs root, loop devices and e2fsprogs"
        );
    }
}

impl Drop for ThinDisk {
    fn drop(&mut self) {
        // lazily, because a process may still use it; a failure only leaves the mounts behind
        for path in [&self.mount_point, &self.below] {
            let _ = Command::new("umount").arg("--lazy").arg(path).status();
        }
    }
}

fn write_synced(path: &Path, content: &[u8]) -> io::Result<()> {
    let mut file = File::create(path)?;
    file.write_all(content)?;
    file.sync_all()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs root for failing disks (tests/all)"]
async fn restart_after_disk_error_uses_only_the_disk() {
    let setup = NodeSetup::new();
    let disk = ThinDisk::over(&setup.data(), &setup.file("below"));
    let node = setup.start();
    let mut ada = Pourer::new(&node, "ada", 10_000).await;
    for _ in 0..200 {
        assert_eq!(ada.pour(&node.url).await, PourOutcome::Done);
    }
    disk.run_out_of_storage();
    while ada.pour(&node.url).await == PourOutcome::Done {}
    // larger than the part of the disk that has its storage
    let content = vec![b'x'; 40 << 20];
    let unsaved = setup.data().join("unsaved");
    write_synced(&unsaved, &content).expect_err("write without storage");
    let is_shown = || fs::read(&unsaved).is_ok_and(|shown| shown == content);
    // the node has ended, or starts again by itself if the file system calls this a full disk
    node.kill();
    disk.get_storage_again();
    assert!(
        is_shown(),
        "the kernel has noticed the loss by itself, so this test shows nothing"
    );
    let node = setup.start();
    assert!(!is_shown(), "the node reads what only the kernel has");
    for _ in 0..500 {
        assert_eq!(ada.pour(&node.url).await, PourOutcome::Done);
    }
    node.kill();
    disk.reboot();
    let node = setup.start();
    ada.look(&node.url).await;
    assert_eq!(node.stop(), Some(0));
}
