//! Tests of account files, through `read_accounts`, and what they share.
//!
//! A row is compared as one line of text, which names only the fields that say something.

mod columns;
mod damaged_files;
mod delimited;
mod directories;
mod formats;
mod safeguards;
mod samples;
mod status;
mod values;
mod workbooks;

use std::io::Cursor;
use std::ops::ControlFlow;

use sojourn_identity::ImportRow;
use sojourn_passwords::ExportedHash;

use super::{FileError, FileRecord, ReadOptions, UnsafePasswords, read_accounts};

const SAMPLES: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../tests/data/accounts");

fn sample(name: &str) -> Vec<u8> {
    std::fs::read(format!("{SAMPLES}/{name}")).expect("read a sample")
}

fn options() -> ReadOptions {
    ReadOptions {
        attributes: pairs(&[("department", "Team")]),
        // 2026-06-01
        now: Some(1_780_272_000_000),
        ..ReadOptions::default()
    }
}

fn choosing(choice: UnsafePasswords) -> ReadOptions {
    ReadOptions {
        unsafe_passwords: Some(choice),
        ..options()
    }
}

fn pairs(pairs: &[(&str, &str)]) -> Vec<(String, String)> {
    pairs
        .iter()
        .map(|(name, value)| (name.to_string(), value.to_string()))
        .collect()
}

fn read(
    file: impl AsRef<[u8]>,
    options: &ReadOptions,
) -> (Vec<FileRecord>, Result<Vec<String>, FileError>) {
    let mut records = Vec::new();
    let result = read_accounts(Cursor::new(file.as_ref()), options, &mut |record| {
        records.push(record);
        ControlFlow::Continue(())
    });
    (records, result)
}

#[track_caller]
fn rows_with(file: impl AsRef<[u8]>, options: &ReadOptions) -> Vec<String> {
    let (records, result) = read(file, options);
    result.expect("read the file");
    let lines = records.iter().map(|record| match record {
        FileRecord::Account(row) => describe(row),
        FileRecord::Rejected(row) => format!("line {}: {}", row.line, row.why),
    });
    lines.collect()
}

#[track_caller]
fn rows(file: impl AsRef<[u8]>) -> Vec<String> {
    rows_with(file, &options())
}

#[track_caller]
fn notes(file: impl AsRef<[u8]>) -> String {
    read(file, &options()).1.expect("read the file").join("\n")
}

/// Asserts that the file is refused before its first record, with all of these words.
#[track_caller]
fn assert_refused(file: impl AsRef<[u8]>, options: &ReadOptions, words: &[&str]) -> String {
    let (records, result) = read(file, options);
    let FileError { why, hint, .. } = result.expect_err("read a file that must be refused");
    let message = format!("{why}; hint: {hint}");
    assert_eq!(records, [], "{message}");
    assert!(words.iter().all(|word| message.contains(word)), "{message}");
    message
}

fn describe(row: &ImportRow) -> String {
    let time = |at| {
        jiff::Timestamp::from_millisecond(at)
            .expect("convert a time")
            .to_string()
    };
    let hash = row.password.as_ref().map(|hash| match hash {
        ExportedHash::Text { hash, .. } => hash.chars().take(6).collect(),
        ExportedHash::Keycloak { .. } => "keycloak".to_owned(),
        ExportedHash::Auth0(_) => "auth0".to_owned(),
        ExportedHash::Firebase { .. } => "firebase".to_owned(),
    });
    let filled = |text: &String| Some(text.clone()).filter(|text| !text.is_empty());
    let fields = [
        ("id", filled(&row.id)),
        ("user", filled(&row.username)),
        ("first", filled(&row.first_name)),
        ("last", filled(&row.last_name)),
        ("hash", hash),
        ("at", row.created_at.map(time)),
        ("disabled", row.disabled.map(|is| is.to_string())),
        ("verified", row.verified.map(|is| is.to_string())),
        ("groups", row.groups.as_ref().map(|groups| groups.join("+"))),
        ("department", row.attributes.get("department").cloned()),
    ];
    let fields = fields
        .into_iter()
        .filter_map(|(name, value)| Some(format!(" {name}={}", value?)));
    row.email.clone() + &fields.collect::<String>()
}
