//! Tests of what replaces older data: entries after a truncation, and writes whose number was used
//! before.

use std::fs;
use std::os::unix::fs::MetadataExt as _;

use super::*;
use crate::redb_log::journal::{self, Journal, JournalTag};
use crate::redb_log::rows::LogRow;

const TAG: JournalTag = [7; 16];
const PAGE: usize = 4_096;

/// A write of one entry with this value.
fn row(value: impl Into<Vec<u8>>) -> Vec<LogRow> {
    vec![(1, value.into())]
}

/// The rows of the writes after number `last`.
fn rows_after(log: &Path, last: u64) -> io::Result<Vec<Vec<LogRow>>> {
    let writes = journal::read(log, TAG, last)?.expect("find an intact journal");
    Ok(writes.into_iter().map(|write| write.rows).collect())
}

/// The writer may have written an entry that was truncated meanwhile.
#[test]
fn new_entry_stays_in_memory_until_it_is_on_disk() {
    let mut recent = RecentEntries::default();
    let old = Arc::new(entry(1, 0));
    let new = Arc::new(entry(2, 0));
    recent.append(std::slice::from_ref(&old)).unwrap();
    recent.truncate_after(None);
    let more = (1..10_000).map(|index| Arc::new(entry_of_size(2, index, 1)));
    recent
        .append(&[new.clone()].into_iter().chain(more).collect::<Vec<_>>())
        .unwrap();
    recent.mark_in_redb(&[old]);
    recent.evict();
    let found = recent.lookup(0..1, usize::MAX);
    assert!(
        found.on_disk.is_empty(),
        "the disk has the old entry at this index"
    );
    assert_eq!(found.entries, [new]);
}

#[tokio::test]
async fn older_purge_changes_nothing() {
    let (dir, mut store) = log_with(entries(1, 0..=9)).await;
    store.purge(id(1, 6)).await.unwrap();
    store.purge(id(1, 3)).await.unwrap();
    let expected = (Some(id(1, 6)), Some(id(1, 9)));
    assert_eq!(state(&store).await, expected);
    drop(store);
    let store = open(&dir.path);
    assert_eq!(state(&store).await, expected);
    assert_eq!(read(&store, ..).await, entries(1, 7..=9));
}

#[test]
fn half_a_write_is_not_taken_for_its_successor() {
    let dir = dir();
    let mut before = Journal::open(&dir.path, TAG).unwrap();
    for (number, pages) in [(1, 1), (2, 1), (3, 3)] {
        before
            .write(number, None, &row(vec![number as u8; pages * PAGE - 200]))
            .unwrap();
    }
    drop(before);
    // a power cut tears the last write
    let path = dir.path.with_extension("journal");
    let mut torn = fs::read(&path).unwrap();
    torn[3 * PAGE..].fill(0);
    fs::write(&path, torn).unwrap();
    assert_eq!(rows_after(&dir.path, 0).unwrap().len(), 2);

    // redb has the others now, and the number is used again
    let mut after = Journal::open(&dir.path, TAG).unwrap();
    assert_eq!(
        rows_after(&dir.path, 2).unwrap(),
        [[]; 0],
        "the new write has not reached the disk"
    );
    after.write(3, None, &row("new")).unwrap();
    assert_eq!(rows_after(&dir.path, 2).unwrap(), [row("new")]);
}

/// A value of a client can fill whole pages, and stay there after the journal was reset.
#[test]
fn value_of_a_client_cannot_imitate_a_write() {
    // only with the secret tag is the value taken for a write
    for (tag, is_mistaken) in [([8; 16], false), (TAG, true)] {
        let forger = dir();
        Journal::open(&forger.path, tag)
            .unwrap()
            .write(99, None, &row("forged"))
            .unwrap();
        let forged = fs::read(forger.path.with_extension("journal")).unwrap()[..PAGE].to_vec();
        let target = dir();
        let mut journal = Journal::open(&target.path, TAG).unwrap();
        let write_forged = |journal: &mut Journal, padding: usize| {
            journal.reset();
            journal
                .write(
                    1,
                    None,
                    &row([vec![0; PAGE + padding], forged.clone()].concat()),
                )
                .unwrap();
            let bytes = fs::read(target.path.with_extension("journal")).unwrap();
            bytes
                .windows(forged.len())
                .position(|bytes| bytes == forged)
                .unwrap()
        };
        let at = write_forged(&mut journal, 0);
        let at = write_forged(&mut journal, at.next_multiple_of(PAGE) - at);
        assert_eq!(at % PAGE, 0);
        journal.reset();
        journal.write(2, None, &row("new")).unwrap();
        assert_eq!(rows_after(&target.path, 1).is_err(), is_mistaken);
    }
}

#[test]
fn full_disk_has_room_for_the_journal() {
    let dir = dir();
    drop(open(&dir.path));
    let journal = fs::metadata(dir.path.with_extension("journal")).unwrap();
    assert!(
        journal.blocks() * 512 >= journal.len(),
        "{} blocks for {} bytes",
        journal.blocks(),
        journal.len()
    );
}
