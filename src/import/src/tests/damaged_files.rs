//! Damaged files: no change to a sample makes a reader panic, fail late or quote a hash.

use std::io::Read;

use proptest::prelude::*;
use proptest::sample::{Index, select};

use super::workbooks::archive;
use super::*;

/// A part of the hash that most samples have.
const HASH_PART: &str = "FOzOWdzk";

fn sample_names() -> Vec<String> {
    let entries = std::fs::read_dir(SAMPLES).expect("list the samples");
    let names = entries.map(|entry| {
        entry
            .expect("read an entry")
            .file_name()
            .to_string_lossy()
            .into_owned()
    });
    let mut names: Vec<String> = names.collect();
    names.sort();
    names
}

/// Replaces up to `removed` bytes at a place.
type Edit = (Index, usize, String);

fn edit(mut bytes: Vec<u8>, edits: &[Edit]) -> Vec<u8> {
    for (place, removed, inserted) in edits {
        let start = place.index(bytes.len() + 1);
        bytes.splice(start..bytes.len().min(start + removed), inserted.bytes());
    }
    bytes
}

/// Edits one part, because the checksum would find an edit of the archive.
fn edit_workbook(bytes: Vec<u8>, part: Index, edits: &[Edit]) -> Vec<u8> {
    let mut workbook = zip::ZipArchive::new(Cursor::new(bytes)).expect("open the workbook");
    let edited = part.index(workbook.len());
    let mut parts = Vec::new();
    for index in 0..workbook.len() {
        let mut part = workbook.by_index(index).expect("open a part");
        let mut content = Vec::new();
        part.read_to_end(&mut content).expect("read a part");
        let path = String::from_utf8_lossy(part.name_raw()).into_owned();
        parts.push((
            path,
            edit(content, if index == edited { edits } else { &[] }),
        ));
    }
    archive(
        &parts
            .iter()
            .map(|(path, content)| (path.as_str(), content.as_slice()))
            .collect::<Vec<_>>(),
    )
}

proptest! {
    #![proptest_config(ProptestConfig {
        failure_persistence: None,
        ..ProptestConfig::default()
    })]

    #[test]
    fn damaged_samples_are_read_or_refused(
        name in select(sample_names()),
        part: Index,
        edits in prop::collection::vec((any::<Index>(), 0..12_usize, r#"[-\]\["'\\,;|:{}()<>=+*&$ \t\n\r\x0009aé😀]{0,3}"#), 1..5),
    ) {
        let bytes = sample(&name);
        let file = if bytes.starts_with(b"PK") { edit_workbook(bytes, part, &edits) } else { edit(bytes, &edits) };
        let (records, result) = read(file, &options());
        prop_assert!(result.is_ok() || records.is_empty(), "a late error: {result:?}");
        let rejected: Vec<_> = records.iter().filter(|record| matches!(record, FileRecord::Rejected(_))).collect();
        let messages = format!("{result:?} {rejected:?}");
        prop_assert!(!messages.contains(HASH_PART), "{messages}");
    }
}
