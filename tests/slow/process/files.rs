//! Files: one node of three restarts with damaged, outdated or missing files, and the other two
//! continue.
//!
//! The node either rebuilds the file and logs that, or refuses to start with an error that names
//! the file and says what to do. It never votes with an incomplete log, or serves incomplete data.
//! Finally, a new node replaces it, as `docs/operate/recovery.md` describes. The test takes a
//! minute.

use std::fs;
use std::path::{Path, PathBuf};

use tempfile::TempDir;

use super::load::{BackgroundLoad, Pourer};
use crate::fixtures::observer::Observer;
use crate::fixtures::processes::{place, three};
use crate::fixtures::seeded_rng::SeededRng;
use crate::harness::program::{NodeProcess, NodeSetup, copy};
use crate::kit::cluster::{nodes, votes};
use crate::kit::node::ready;
use crate::kit::wait::until;

/// Number of log entries after which a snapshot purges the first ones, so that only the snapshot
/// contains them.
const ENTRIES: u64 = 2_100;
/// Number of clients that write these entries.
const POURERS: u64 = 8;

/// A damage to a file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum FileDamage {
    Gone,
    Emptied,
    Halved,
    /// Without its last byte.
    Cut,
    /// With a flipped bit in a byte that is not zero.
    Flipped,
    /// An intact version from before the last writes.
    Older,
}

impl FileDamage {
    /// Returns the damaged content; `None` if the file is removed.
    fn apply(self, mut bytes: Vec<u8>, older: &[u8], rng: &mut SeededRng) -> Option<Vec<u8>> {
        match self {
            Self::Gone => return None,
            Self::Emptied => bytes.clear(),
            Self::Halved => bytes.truncate(bytes.len() / 2),
            Self::Cut => bytes.truncate(bytes.len() - 1),
            Self::Flipped => {
                let used: Vec<usize> = (0..bytes.len()).filter(|at| bytes[*at] != 0).collect();
                bytes[used[rng.below(used.len() as u64) as usize]] ^= 1 << rng.below(8);
            }
            Self::Older => return Some(older.to_vec()),
        }
        Some(bytes)
    }
}

/// The damaged node, its intact files, and what it must know after a restart.
struct DamagedNode<'a> {
    setup: &'a NodeSetup,
    /// The files after the last successful run. Older ones must not come back, because the cluster
    /// has newer entries.
    intact: TempDir,
    observer: &'a Observer,
    pourers: &'a [Pourer],
    /// Whether the node is killed instead of stopped.
    kills: bool,
    /// The log file before the last run.
    older_log: Vec<u8>,
}

impl DamagedNode<'_> {
    fn end(&self, node: NodeProcess) {
        if self.kills {
            node.kill();
        } else {
            assert_eq!(node.stop(), Some(0));
        }
    }

    /// Saves the current files.
    fn save(&mut self) {
        self.intact = tempfile::tempdir().expect("create a directory");
        copy(&self.setup.data(), self.intact.path());
    }

    /// Restores the saved files.
    fn restore(&self) {
        fs::remove_dir_all(self.setup.data()).expect("remove the data directory");
        copy(self.intact.path(), &self.setup.data());
    }

    /// Finds the saved file whose name ends with `suffix`, unless it is empty.
    fn file(&self, suffix: &str) -> Option<PathBuf> {
        let directory =
            |name: &str| fs::read_dir(self.intact.path().join(name)).expect("read the directory");
        let mut all = directory("")
            .chain(directory("snapshots"))
            .map(|item| item.expect("read the directory").path());
        let found = all.find(|path| path.to_str().is_some_and(|path| path.ends_with(suffix)))?;
        (found.metadata().expect("read the file size").len() > 0).then_some(found)
    }

    /// Starts the node with a damaged file. Returns whether it started, and its log.
    async fn start_damaged(
        &mut self,
        file: &Path,
        damage: FileDamage,
        rng: &mut SeededRng,
    ) -> (bool, String) {
        self.restore();
        let target = self.setup.data().join(
            file.strip_prefix(self.intact.path())
                .expect("get the relative path"),
        );
        match damage.apply(fs::read(file).expect("read the file"), &self.older_log, rng) {
            Some(bytes) => fs::write(target, bytes).expect("write the file"),
            None => fs::remove_file(target).expect("remove the file"),
        }
        let what = format!("{} {damage:?}, kills: {}", file.display(), self.kills);
        match self.setup.spawn().ready() {
            Ok(node) => {
                until("the node votes", || votes(self.setup, 3));
                for pourer in self.pourers {
                    pourer.look(&node.url).await;
                }
                let missing = self.observer.missing(&node).await;
                assert!(missing.is_empty(), "{what}: {missing:?}");
                let log = node.log();
                self.end(node);
                self.save();
                (true, log)
            }
            Err(ended) => {
                let name = file
                    .file_name()
                    .and_then(|name| name.to_str())
                    .expect("get the file name");
                let names_file = ended.log.contains(name.trim_end_matches("-wal"))
                    || (damage == FileDamage::Gone && ended.log.contains("snapshots"));
                let is_clear = names_file
                    && ended.log.contains("hint: ")
                    && ended.log.contains("a new join token");
                assert!(
                    ended.status == Some(1) && is_clear,
                    "{what}: status {:?}: {}",
                    ended.status,
                    ended.log
                );
                (false, ended.log)
            }
        }
    }
}

/// Starts the node with each damage of each file.
async fn check_damages(damaged: &mut DamagedNode<'_>, rng: &mut SeededRng) {
    use FileDamage::{Cut, Emptied, Flipped, Gone, Halved, Older};
    let mut started = 0;
    let mut refused = 0;
    for suffix in ["log.redb", "log.journal", ".snapshot", ".db", ".db-wal"] {
        let older: &[FileDamage] = if suffix == "log.redb" { &[Older] } else { &[] };
        for damage in [Gone, Emptied, Halved, Cut, Flipped, Flipped]
            .iter()
            .chain(older)
        {
            let Some(file) = damaged.file(suffix) else {
                continue;
            };
            let (is_started, log) = damaged.start_damaged(&file, *damage, rng).await;
            (started, refused) = (
                started + u32::from(is_started),
                refused + u32::from(!is_started),
            );
            let what = format!("{} {damage:?}", file.display());
            let is_flip = *damage == Flipped;
            assert!(
                !is_started || is_flip || suffix != "log.redb",
                "{what}: the node votes with this log: {log}"
            );
            assert!(
                !is_started || is_flip || suffix != ".snapshot",
                "{what}: the node starts without it: {log}"
            );
            // the node can rebuild only the users' database; without its journal, the log replays
            // the missing changes
            let is_rebuilt = is_started && log.contains("rebuilding it from the snapshot");
            assert!(
                is_rebuilt || ![Gone, Emptied].contains(damage) || suffix != ".db",
                "{what}: {log}"
            );
            assert!(is_started || !suffix.starts_with(".db"), "{what}: {log}");
        }
    }
    println!(
        "kills: {}: {started} started, {refused} refused",
        damaged.kills
    );
    damaged.restore();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
#[ignore = "needs root for failing disks (tests/all)"]
async fn damaged_files_stop_only_the_affected_node() {
    let (mut rng, seed) = SeededRng::seeded();
    println!("TEST_SEED={seed}");
    let (setups, mut programs) = three();
    let mut observer = Observer::of_some_life(&programs[0]).await;
    let eve = Pourer::new(&programs[1], "eve", 0)
        .await
        .visitor
        .a_while_later();
    let mut pourers = Vec::new();
    for number in 0..POURERS {
        pourers.push(Pourer::new(&programs[0], &format!("pourer{number}"), 100).await);
    }
    let urls: Vec<String> = programs.iter().map(|program| program.url.clone()).collect();
    let load = BackgroundLoad::start(
        pourers
            .into_iter()
            .zip(urls.iter().map(String::as_str).cycle()),
        &eve,
        &[],
    );
    let applied = || {
        nodes(&setups[2])
            .iter()
            .find(|node| node["is_this"] == true)?["applied"]
            .as_u64()
    };
    // counted in entries, because several pours can share one
    for tenths in 1..=10 {
        // in steps, so that a slow machine has time for each
        until("the log grows", || applied() > Some(ENTRIES * tenths / 10));
    }
    setups[2].done(&["backup", &setups[2].file("backup").display().to_string()]);
    (pourers, _) = load.end().await;
    observer.person(&programs[1], "dora@example.com").await;
    observer.count().await;

    let others: Vec<&str> = urls[..2].iter().map(String::as_str).collect();
    let other_pourers = [
        Pourer::new(&programs[0], "walt", 0).await,
        Pourer::new(&programs[1], "wilma", 0).await,
    ];
    let load = BackgroundLoad::start(
        other_pourers.into_iter().zip(others.iter().copied()),
        &eve,
        &others,
    );
    for kills in [false, true] {
        let intact = TempDir::new().expect("create a directory");
        let setup = &setups[2];
        let observer = &observer;
        let pourers = &pourers[..];
        let mut damaged = DamagedNode {
            setup,
            intact,
            observer,
            pourers,
            kills,
            older_log: Vec::new(),
        };
        damaged.end(programs.remove(2));
        let read = |name: &str| fs::read(damaged.setup.data().join(name)).expect("read the file");
        let older_log = read("log.redb");
        let mark = read("log.mark");
        // Another run, so that the older log lacks entries. The mark must change twice: after a
        // kill, it is behind the log, and the first change only corrects that.
        let node = damaged.setup.start();
        let mut marks = vec![mark];
        until("the node has written", || {
            marks.push(read("log.mark"));
            marks.dedup();
            marks.len() > 2
        });
        damaged.older_log = older_log;
        // a clean stop moves the entries of the journal into the log file, so the older log lacks
        // them
        assert_eq!(node.stop(), Some(0));
        damaged.end(damaged.setup.start());
        damaged.save();
        check_damages(&mut damaged, &mut rng).await;
        programs.push(setups[2].start());
        until("the node votes", || votes(&setups[2], 3));
    }
    let (other_pourers, checks) = load.end().await;
    let gap = other_pourers
        .iter()
        .map(|pourer| pourer.longest)
        .max()
        .unwrap_or_default();
    println!("{checks} checks at the other nodes, at most {gap:?} without a write");
    programs.remove(2).kill();
    replace_lost_node(&setups, &programs, &observer).await;
}

/// Replaces the third node, which is lost forever. Its id is never used again.
async fn replace_lost_node(setups: &[NodeSetup; 3], programs: &[NodeProcess], observer: &Observer) {
    let ids = || {
        nodes(&setups[0])
            .iter()
            .map(|node| node["id"].to_string())
            .collect::<Vec<_>>()
    };
    let lost = nodes(&setups[0])
        .iter()
        .find(|node| node["answers"] == false)
        .expect("find the lost node")["id"]
        .to_string();
    let copied = tempfile::tempdir().expect("create a directory");
    copy(&setups[2].data(), copied.path());

    // with an empty directory, the node neither returns to the cluster nor founds another one
    fs::remove_dir_all(setups[2].data()).expect("remove the data directory");
    let Err(ended) = setups[2].spawn().ready() else {
        panic!("the node starts without its data")
    };
    assert!(
        ended.status == Some(1) && ended.log.contains("holds no data"),
        "{}",
        ended.log
    );
    assert!(
        votes(&setups[0], 2),
        "the cluster accepts the new node as the lost one"
    );

    setups[0].done(&["cluster", "remove", &lost]);
    let token = setups[1].done(&["cluster", "token"]).trim().to_owned();
    let new = ready(setups[2].spawn_with(&["serve", "--join", &token]));
    until("the new node votes", || votes(&setups[0], 3));
    assert!(
        ids().len() == 3 && !ids().contains(&lost),
        "{:?} after the removal of {lost}",
        ids()
    );
    for node in programs.iter().chain([&new]) {
        observer.finds_all(node).await;
    }
    // if the disk of the lost node returns, the cluster rejects the node
    let old = place();
    copy(copied.path(), &old.data());
    let (status, log) = match old.spawn().ready() {
        Ok(mut node) => (node.wait().code(), node.log()),
        Err(ended) => (ended.status, ended.log),
    };
    assert!(
        status == Some(1) && log.contains("removed from its cluster"),
        "{log}"
    );
}
