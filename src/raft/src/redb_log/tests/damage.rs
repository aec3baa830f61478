//! Tests of damaged files: a log is either rejected or complete.

use std::fs;
use std::panic::catch_unwind;

use sojourn_store::state::codec;

use super::*;
use crate::stable::Stable;

const ENTRIES: u64 = 400;
/// This many entries have been moved to redb because the journal was full. The others are in the
/// journal's first pages.
const ENTRIES_IN_REDB: u64 = 257;
const PAGE: usize = 4_096;

/// The contents of a log's files.
#[derive(Clone)]
struct LogFiles {
    log: Vec<u8>,
    journal: Vec<u8>,
    counter: Option<Vec<u8>>,
}

impl LogFiles {
    fn read(path: &Path) -> Self {
        let read = |extension| fs::read(path.with_extension(extension)).unwrap();
        Self {
            log: read("redb"),
            journal: read("journal"),
            counter: Some(read("mark")),
        }
    }

    fn write(&self, path: &Path) {
        fs::write(path, &self.log).unwrap();
        fs::write(path.with_extension("journal"), &self.journal).unwrap();
        if let Some(counter) = &self.counter {
            fs::write(path.with_extension("mark"), counter).unwrap();
        }
    }

    fn without_counter(&self) -> Self {
        Self {
            counter: None,
            ..self.clone()
        }
    }

    /// Sets an older write mark. A power cut can leave one, because the mark is never fsynced.
    fn with_counter(&self, writes: u64) -> Self {
        Self {
            counter: Some([writes.to_le_bytes(), (!writes).to_le_bytes()].concat()),
            ..self.clone()
        }
    }
}

/// Logs with [`ENTRIES`] entries and one more: after a clean stop, and after a kill.
async fn logs() -> [LogFiles; 2] {
    let (dir, mut store) = new_log();
    store.save_vote(&vote(2)).await.unwrap();
    for index in 0..ENTRIES {
        append(&store, vec![entry(2, index)]).await;
    }
    store.save_committed(Some(id(2, 300))).await.unwrap();
    append(&store, entries(2, ENTRIES..=ENTRIES)).await;
    let killed = LogFiles::read(&dir.path);
    drop(store);
    [LogFiles::read(&dir.path), killed]
}

/// Opens damaged files and returns whether they were rejected. A log that opens must have all
/// entries unchanged. Without the write mark, damage to the last write may look like a torn one,
/// and then that write may be missing.
async fn is_rejected(files: &LogFiles, what: &str) -> bool {
    let dir = dir();
    files.write(&dir.path);
    let least_entries = ENTRIES + u64::from(files.counter.is_some());
    let opened = catch_unwind(|| LogStore::open_with_identity(&dir.path, NODE))
        .unwrap_or_else(|_| panic!("panic: {what}"));
    let store = match opened {
        Ok(store) => store,
        Err(e) => {
            let message = e.to_string();
            assert!(
                message.contains("log.redb") && message.contains("; hint: "),
                "{what}: {message}"
            );
            return true;
        }
    };
    assert_eq!(store.identity(), NODE, "{what}");
    assert_eq!(
        store.clone().read_vote().await.unwrap(),
        Some(vote(2)),
        "{what}"
    );
    let found = read(&store, ..).await;
    assert!(
        found.len() as u64 >= least_entries,
        "{what}: {} entries",
        found.len()
    );
    assert_eq!(found, entries(2, 0..=found.len() as u64 - 1), "{what}");
    false
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn truncated_file_is_rejected_or_complete() {
    for files in logs().await {
        let log = &files.log;
        for length in (0..40)
            .map(|n| log.len() * n / 40)
            .chain([1, 4_095, 4_096, log.len() - 1])
        {
            let truncated = LogFiles {
                log: log[..length].to_vec(),
                ..files.clone()
            };
            let is_rejected =
                is_rejected(&truncated, &format!("truncated to {length} bytes")).await;
            assert!(
                is_rejected || length > log.len() / 2,
                "a file of {length} bytes was opened"
            );
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn truncated_journal_is_rejected_if_needed() {
    let [closed, killed] = logs().await;
    let stale = killed.with_counter(ENTRIES_IN_REDB + 1);
    for (files, is_needed) in [(closed, false), (killed, true), (stale, true)] {
        let used = (ENTRIES + 1 - ENTRIES_IN_REDB) as usize * PAGE;
        for length in (0..20).map(|n| used * n / 20) {
            let truncated = LogFiles {
                journal: files.journal[..length].to_vec(),
                ..files.clone()
            };
            let what = format!("journal truncated to {length} of {used} bytes");
            assert_eq!(is_rejected(&truncated, &what).await, is_needed, "{what}");
        }
    }
}

#[tokio::test]
async fn missing_journal_is_recreated_only_after_a_clean_stop() {
    let [closed, killed] = logs().await;
    let stale = killed.with_counter(ENTRIES_IN_REDB + 1);
    for (files, opens) in [
        (&closed, true),
        (&closed.without_counter(), false),
        (&killed, false),
        (&stale, false),
    ] {
        let dir = dir();
        files.write(&dir.path);
        fs::remove_file(dir.path.with_extension("journal")).unwrap();
        if opens {
            assert_eq!(read(&open(&dir.path), ..).await.len() as u64, ENTRIES + 1);
        } else {
            assert_refused(
                &dir.path,
                "log.journal is missing, truncated, or belongs to another log; hint: ",
            );
        }
    }
}

#[tokio::test]
async fn foreign_or_later_journal_is_rejected() {
    let (dir, store) = log_with(entries(1, 0..=2)).await;
    let early = LogFiles::read(&dir.path);
    append(&store, entries(1, 3..=5)).await;
    store.close().await.unwrap();
    let store = open(&dir.path);
    append(&store, entries(1, 6..=7)).await;
    let late = LogFiles::read(&dir.path);
    drop(store);
    let mixed = LogFiles {
        journal: late.journal.clone(),
        ..early.without_counter()
    };
    mixed.write(&dir.path);
    assert_refused(
        &dir.path,
        "writes 1 to 3 between it and log.journal are lost; hint: ",
    );
    let [other, _] = logs().await;
    LogFiles {
        journal: other.journal,
        ..late
    }
    .write(&dir.path);
    assert_refused(
        &dir.path,
        "log.journal is missing, truncated, or belongs to another log; hint: ",
    );
}

#[tokio::test]
async fn log_of_format_1_gets_a_journal() {
    let dir = closed_log(entries(1, 0..=9)).await;
    fs::remove_file(dir.path.with_extension("journal")).unwrap();
    disk::change(&dir.path, |write| {
        write
            .open_table(rows::META_TABLE)
            .unwrap()
            .remove(rows::JOURNAL)
            .unwrap();
        rows::write_meta(write, rows::FORMAT_NAME, &1u32).unwrap();
    });
    let older = fs::read(&dir.path).unwrap();
    let store = open(&dir.path);
    append(&store, entries(1, 10..=10)).await;
    let killed = LogFiles::read(&dir.path);
    drop(store);
    assert_eq!(read(&open(&dir.path), ..).await, entries(1, 0..=10));
    LogFiles {
        log: older,
        ..killed.without_counter()
    }
    .write(&dir.path);
    fs::remove_file(dir.path.with_extension("mark")).unwrap();
    assert_refused(&dir.path, "log.journal belongs to a newer log file; hint: ");
}

/// How many damaged logs were rejected.
#[derive(Default)]
struct Detections {
    all: u32,
    /// Those that would have been opened without the write mark.
    only_by_counter: u32,
}

impl Detections {
    async fn check(&mut self, damaged: &LogFiles, what: &str) {
        let with_counter = is_rejected(damaged, what).await;
        let without_counter = is_rejected(&damaged.without_counter(), what).await;
        self.all += u32::from(with_counter);
        self.only_by_counter += u32::from(with_counter && !without_counter);
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "is slow (.ci/run)"]
async fn flipped_bit_in_the_file_is_detected_or_harmless() {
    let mut detections = Detections::default();
    for (files, name) in logs().await.into_iter().zip(["closed", "killed"]) {
        let header = (0..512).step_by(7);
        let anywhere = (0..160).map(|n| 512 + (n * 7_919 + n * n * 131) % (files.log.len() - 512));
        for at in header.chain(anywhere) {
            let mut flipped = files.clone();
            flipped.log[at] ^= 1 << (at % 8);
            detections
                .check(&flipped, &format!("{name} file, byte {at} flipped"))
                .await;
        }
    }
    assert!(detections.all > 20, "{} flips detected", detections.all);
    assert_eq!(
        detections.only_by_counter, 0,
        "the numbers in the journal reveal lost writes as well as the mark does"
    );
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "is slow (.ci/run)"]
async fn flipped_bit_in_the_journal_is_detected_or_harmless() {
    let mut detections = Detections::default();
    let [_, killed] = logs().await;
    let last = (ENTRIES - ENTRIES_IN_REDB) as usize * PAGE;
    let length = 180;
    let anywhere = (0..120).map(|n| (n * 7_919 % last) / PAGE * PAGE + n * 7 % length);
    for at in anywhere.chain((last..last + length).step_by(3)) {
        let mut flipped = killed.clone();
        flipped.journal[at] ^= 1 << (at % 8);
        detections
            .check(&flipped, &format!("byte {at} of the journal flipped"))
            .await;
    }
    assert!(detections.all > 80, "{} flips detected", detections.all);
    assert!(detections.only_by_counter > 0, "no flip hit the last write");
}

#[tokio::test]
async fn missing_or_outdated_log_is_rejected() {
    let dir = closed_log(entries(1, 0..=9)).await;
    let older = fs::read(&dir.path).unwrap();
    let mut store = open(&dir.path);
    store.save_vote(&vote(9)).await.unwrap();
    drop(store);
    fs::write(&dir.path, older).unwrap();
    assert_refused(
        &dir.path,
        "the last 1 of 3 writes to it and log.journal are lost; hint: ",
    );
    fs::remove_file(&dir.path).unwrap();
    for _ in 0..2 {
        assert_refused(
            &dir.path,
            "the file is missing, but it existed before; hint: ",
        );
        assert!(!dir.path.exists());
    }
}

#[tokio::test]
async fn files_of_other_programs_are_rejected() {
    let dir = dir();
    for bytes in [&b""[..], b"hello", &[0; 70_000]] {
        fs::write(&dir.path, bytes).unwrap();
        let message = refusal(&dir.path).to_string();
        assert!(
            message.contains("log.redb") && message.contains("; hint: "),
            "{message}"
        );
    }
    fs::remove_file(&dir.path).unwrap();
    drop(redb::Database::create(&dir.path).unwrap());
    assert_refused(&dir.path, "; hint: ");
}

#[tokio::test]
async fn log_with_inconsistent_rows_is_rejected() {
    for missing in [0, 5, 8] {
        assert_refused_after(
            "entries are missing: it has 9 rows for entries 0 to 9",
            |write| {
                write
                    .open_table(rows::LOG_TABLE)
                    .unwrap()
                    .remove(missing)
                    .unwrap();
            },
        )
        .await;
    }
    assert_refused_after(
        "it ends before entry 9, but entries before 10 were committed",
        |write| {
            write
                .open_table(rows::LOG_TABLE)
                .unwrap()
                .remove(9)
                .unwrap();
            rows::write_meta(write, rows::COMMITTED, &Stable(Some(id(1, 9)))).unwrap();
        },
    )
    .await;
    for (index, row, expected) in [
        (
            9,
            b"\x01\xff\xff".to_vec(),
            "log entry 9: frame does not decode",
        ),
        (9, b"\x02".to_vec(), "log entry 9: frame of format 2"),
        (
            9,
            codec::encode(&Stable(entry(1, 8))),
            "log entry 9: its row holds entry 8",
        ),
        (
            8,
            codec::encode(&Stable(entry(7, 8))),
            "entry 8 has a later term than the entry after it",
        ),
    ] {
        assert_refused_after(expected, |write| {
            write
                .open_table(rows::LOG_TABLE)
                .unwrap()
                .insert(index, row.as_slice())
                .unwrap();
        })
        .await;
    }
}

#[tokio::test]
async fn damaged_old_row_is_named_when_read() {
    let dir = closed_log(entries(1, 0..=99)).await;
    disk::change(&dir.path, |write| {
        write
            .open_table(rows::LOG_TABLE)
            .unwrap()
            .insert(3, b"\x01\xff".as_slice())
            .unwrap();
    });
    let mut store = open(&dir.path);
    assert_eq!(read(&store, 4..).await.len(), 96);
    let refused = store.try_get_log_entries(0..10).await.unwrap_err();
    assert_eq!(refused.kind(), io::ErrorKind::InvalidData);
    assert!(
        refused.to_string().contains("log.redb: log entry 3: "),
        "{refused}"
    );
}

#[tokio::test]
async fn unknown_format_or_missing_identity_is_rejected() {
    assert_refused_after("its format is 3, this program reads 2; hint: ", |write| {
        rows::write_meta(write, rows::FORMAT_NAME, &3u32).unwrap();
    })
    .await;
    assert_refused_after("row \"node\" is missing", |write| {
        write
            .open_table(rows::META_TABLE)
            .unwrap()
            .remove(rows::NODE)
            .unwrap();
    })
    .await;
}

/// Changes a log with ten entries, which must then be rejected with this message.
async fn assert_refused_after(expected: &str, change: impl FnOnce(&redb::WriteTransaction)) {
    let dir = closed_log(entries(1, 0..=9)).await;
    disk::change(&dir.path, change);
    assert_refused(&dir.path, expected);
}
