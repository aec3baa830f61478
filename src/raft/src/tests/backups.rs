//! Tests of a backup that is written while records are applied.

use std::sync::mpsc;

use parking_lot::Mutex;
use sojourn_base::clock::Millis;
use sojourn_store::decide::{Call, Commands, Scope};
use sojourn_store::state::{Entries, Notification, NotificationReceiver, Record, snapshot};

use super::*;

/// So many that their record is not applied on an async thread.
const KEYS: usize = 2_000;

/// Holds up a large record before it counts as applied, until the sender is dropped.
struct SlowReceiver(Mutex<mpsc::Receiver<()>>);

impl NotificationReceiver for SlowReceiver {
    fn receive(&self, _: u64, _: Millis, _: &Notification) {}

    fn record_applied(&self, record: &Record, _: &Entries) {
        if record
            .changes
            .iter()
            .any(|change| change.effects.len() >= KEYS)
        {
            let _ = self.0.lock().recv_timeout(Duration::from_secs(10));
        }
    }
}

fn set_all_keys() -> Op {
    let pairs = (0..KEYS).flat_map(|n| [n.to_string(), "value".to_owned()]);
    Op::RunCommands(Box::new(Commands {
        scope: Scope::of_admin(),
        calls: vec![Call::new(std::iter::once("MSET".to_owned()).chain(pairs))],
        watched: Vec::new(),
        is_atomic: false,
    }))
}

fn count_keys_in(backup: &Path) -> usize {
    let entries = Entries::new();
    snapshot::read(backup, &entries, None).expect("read the entries");
    for (index, record) in snapshot::read_records(backup).expect("read the records") {
        for effect in record.changes.iter().flat_map(|change| &change.effects) {
            entries.apply(effect, index);
        }
    }
    let keys = (0..KEYS).map(|n| Key::new(n.to_string()));
    keys.filter(|key| entries.get(key).is_some()).count()
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (.ci/run)"]
async fn backup_has_all_of_a_record_or_nothing() {
    let (dir, node) = RunningLog::create().await;
    // so many that the snapshot outlasts the write, and gets some of its keys
    let filler = Entry::plain(&[0; 1_000], NEVER, NOW);
    for n in 0..60_000 {
        let key = Key::session("bulk:", &n.to_string());
        node.state.generation().entries.put(&key, &filler, 1);
    }
    node.begin("first", "u1").await;
    let (release, released) = mpsc::channel();
    node.state
        .subscribe(Arc::new(SlowReceiver(released.into())));

    let path = dir.path().join("backup");
    let backup = async {
        node.log.backup(&path, None).await.expect("write a backup");
        drop(release);
    };
    let is_writing_snapshot = || {
        let files = std::fs::read_dir(dir.path().join("snapshots")).expect("list the snapshots");
        let mut paths = files.flatten().map(|file| file.path());
        paths.any(|path| path.extension().is_some_and(|ending| ending == "partial"))
    };
    let write = async {
        while !is_writing_snapshot() && !path.exists() {
            tokio::time::sleep(Duration::from_millis(1)).await;
        }
        // on a slow machine, the caller gives up while the record is held
        let _ = node.log.submit(set_all_keys()).await;
    };
    tokio::join!(backup, write);
    let count = count_keys_in(&path);
    assert!(count == 0 || count == KEYS, "the backup has {count} keys");
}
