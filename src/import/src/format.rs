//! Format: tells from the start of a file what kind of file it is.
//!
//! Kinds that cannot be read are named, with the way to a file that can.

use std::io::Read;

use super::exports::htpasswd;
use super::{FileError, FileFormat, Input};

/// How a file begins, what it is then, and the hint.
const UNREADABLE: &[(&[u8], &str, &str)] = &[
    (
        b"\x1f\x8b",
        "compressed with gzip",
        "unpack it: gunzip -c FILE | sojourn user import -",
    ),
    (
        b"\xfd7zXZ\0",
        "compressed with xz",
        "unpack it: xz -dc FILE | sojourn user import -",
    ),
    (
        b"\x28\xb5\x2f\xfd",
        "compressed with zstd",
        "unpack it: zstd -dc FILE | sojourn user import -",
    ),
    (
        b"\xd0\xcf\x11\xe0",
        "an old Excel file (.xls), or a workbook with a password",
        "save it as .xlsx or CSV, without a password",
    ),
    (
        b"PGDMP",
        "an archive of pg_dump",
        "turn it into SQL: pg_restore -f - FILE | sojourn user import -",
    ),
    (
        b"SQLite format 3\0",
        "an SQLite database",
        "export the table: sqlite3 -header -csv FILE 'select * from users'",
    ),
    (
        b"%PDF-",
        "a PDF document",
        "export the list as .xlsx or CSV",
    ),
    (b"\xff\xfe\0\0", "in UTF-32", "save it as UTF-8"),
    (b"\0\0\xfe\xff", "in UTF-32", "save it as UTF-8"),
];

/// Beginnings of lines that only SQL has, in small letters.
const SQL_STARTS: &[&str] = &[
    "create table ",
    "insert into ",
    "insert [",
    "insert ignore into ",
    "replace into ",
    "/*!",
    "-- mysql dump",
    "-- mariadb dump",
    "-- phpmyadmin sql dump",
    "-- postgresql database",
];

/// Whether the file is a zip archive, as workbooks are. Other known binary files are an error.
pub fn is_zip(file: &mut dyn Input) -> Result<bool, FileError> {
    let mut start = Vec::new();
    file.rewind()?;
    file.take(16).read_to_end(&mut start)?;
    match UNREADABLE
        .iter()
        .find(|(magic, ..)| start.starts_with(magic))
    {
        Some((_, kind, hint)) => Err(FileError::new(format!("the file is {kind}"), *hint)),
        None => Ok(start.starts_with(b"PK\x03\x04")),
    }
}

/// The format of the text that begins with `head`.
pub fn of_text(head: &str) -> Result<FileFormat, FileError> {
    let head = head.to_ascii_lowercase();
    let mut lines = head.lines().map(str::trim).filter(|line| !is_remark(line));
    let first = lines.next().unwrap_or_default();
    let second = lines.next().unwrap_or_default();
    let is_json_array = first.strip_prefix('[').is_some_and(|rest| {
        let rest = rest.trim_start();
        rest.is_empty() || rest.starts_with(['{', ']', '"'])
    });
    // in LDIF, a comment can go on in lines that begin with a space
    let unfolded = head
        .lines()
        .find(|line| !line.starts_with(' ') && !is_remark(line));
    let is_ldif =
        unfolded.is_some_and(|line| line.starts_with("dn:") || line.trim_end() == "version: 1");
    let has_users = head.lines().any(|line| {
        let rest = line.strip_prefix("users:").map(str::trim);
        rest.is_some_and(|rest| rest.is_empty() || rest.starts_with(['#', '{']))
    });
    if first.chars().take(2).any(|letter| letter == '\0') {
        Err(FileError::new(
            "the file begins with zero bytes, as UTF-16 without a byte-order mark does",
            "save the file as \"CSV UTF-8\", or name its encoding: --encoding utf-16le or utf-16be",
        )
        .in_console("save the file as \"CSV UTF-8\""))
    } else if first.starts_with('{') || is_json_array {
        Ok(FileFormat::Json)
    } else if ["<?xml", "<!doctype", "<html", "<table"]
        .iter()
        .any(|start| first.starts_with(start))
    {
        Err(FileError::new(
            "the file is XML or HTML",
            "open it in a spreadsheet program, and save it as .xlsx or CSV",
        ))
    } else if head.lines().any(is_sql) {
        Ok(FileFormat::Sql)
    } else if is_ldif {
        Ok(FileFormat::Ldif)
    } else if has_users && (second.is_empty() || second.contains(':') || second.starts_with('-')) {
        Ok(FileFormat::Yaml)
    } else if htpasswd::is_file(&head) {
        Ok(FileFormat::Htpasswd)
    } else {
        Ok(FileFormat::Csv)
    }
}

fn is_remark(line: &str) -> bool {
    line.is_empty()
        || line == "---"
        || ["#", "//", "```"]
            .iter()
            .any(|start| line.starts_with(start))
}

fn is_sql(line: &str) -> bool {
    let is_copy = line.starts_with("copy ") && line.trim_end().ends_with("from stdin;");
    is_copy || SQL_STARTS.iter().any(|start| line.starts_with(start))
}
