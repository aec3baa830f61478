//! Import: reads the files that operators have, and turns their accounts into import rows.
//!
//! The node checks and stores these rows.
//!
//! The reader of a format only yields records, which are values with names (`record`). `import`
//! has it read the file twice. The first pass finds out what each column holds (`survey`), so that
//! `plan` can give it a field or stop with a message. The second pass builds the rows (`account`).
//! Reading again costs time, but keeps one record in memory and finds the errors of a file before
//! its first account is returned. A silent misread is the worst result: what is ambiguous is an
//! error, and what is assumed or left out is in the notes. So is a password that was not enough by
//! itself (`safeguards`). Messages never quote a line or a hash.

mod account;
mod column_names;
mod dates;
mod exports;
mod format;
mod group_lists;
mod group_names;
mod import;
mod json;
mod ldif;
mod person_names;
mod plan;
mod record;
mod remarks;
mod safeguards;
mod samples;
mod spreadsheet;
mod sql;
mod status;
mod survey;
mod table_choice;
mod tables;
mod tally;
#[cfg(test)]
mod tests;
mod text;
mod unsafe_passwords;
mod yes_no;

use std::io::{self, Read, Seek};
use std::ops::ControlFlow;

use import::Import;
use record::Step;
use sojourn_identity::{ImportRow, Interface, RejectedRow};
use text::TextFile;

/// The longest record, in bytes. A longer one usually means that a quote is missing.
const RECORD_BYTES_MAX: usize = 128 << 10;
/// Most columns of a file, which bounds the memory of the first pass.
const COLUMNS_MAX: usize = 2_000;
/// The deepest nesting in JSON, YAML and XML. Keycloak's exports have about ten levels.
const NESTING_MAX: usize = 64;

/// The format of a file, for `--format`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum FileFormat {
    /// A table as text, with any separator, or as `mysql` and `psql` print it.
    Csv,
    /// JSON lines, an array, or the export of a program.
    Json,
    Ldif,
    /// A dump of MySQL, PostgreSQL or SQL Server.
    Sql,
    /// The users of Authelia.
    Yaml,
    /// An .xlsx or .ods file.
    Spreadsheet,
    /// Lines of `ADDRESS:HASH`.
    Htpasswd,
}

/// How to read a date like 01/02/2024, for `--dates`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum DateOrder {
    DayFirst,
    MonthFirst,
}

/// What becomes of a password that is temporary, or whose user has a second factor.
#[derive(Debug, Clone, Copy, PartialEq, Eq, serde::Serialize)]
#[serde(rename_all = "lowercase")]
pub enum UnsafePasswords {
    /// The account is imported without it.
    Drop,
    /// It is imported, and signs in by itself.
    Keep,
}

/// What the operator says about a file.
#[derive(Debug, Clone, Default)]
pub struct ReadOptions {
    pub format: Option<FileFormat>,
    /// A label of the WHATWG Encoding Standard, such as `windows-1250`. By default UTF-8; a byte-order mark wins.
    pub encoding: Option<String>,
    pub dates: Option<DateOrder>,
    /// The sheet of a workbook or the table of a dump.
    pub table: Option<String>,
    /// The names of the columns, separated by commas, for a table without a header row.
    pub header: Option<String>,
    /// Names of columns, each with the field or attribute that it fills.
    pub columns: Vec<(String, String)>,
    /// Names of columns that are left out.
    pub ignored: Vec<String>,
    /// The name and the label of each attribute that the operator has defined.
    pub attributes: Vec<(String, String)>,
    /// The scheme of hashes that do not name theirs.
    pub hash_scheme: String,
    /// The hash parameters of a Firebase project.
    pub firebase_parameters: String,
    /// Reads only addresses and user names, and passes over all other columns.
    pub only_names: bool,
    /// When bans and expiries are judged, in milliseconds since the Unix epoch; by default, now.
    pub now: Option<i64>,
    /// Receives the warnings about columns before the first record. The notes repeat them.
    pub warn: Option<fn(&str)>,
    /// What the statuses mean that are not understood otherwise.
    pub statuses: Vec<StatusChoice>,
    /// Without a choice, a file with such passwords is an error.
    pub unsafe_passwords: Option<UnsafePasswords>,
    pub interface: Interface,
}

/// What the operator says about a status such as `On Leave`.
#[derive(Debug, Clone, serde::Serialize)]
pub struct StatusChoice {
    /// `None`: in every column.
    pub column: Option<String>,
    pub value: String,
    pub is_disabled: bool,
}

/// One of the distinct values in a column of statuses.
#[derive(Debug, Clone, serde::Serialize)]
pub struct FileStatus {
    pub value: String,
    /// `None` until the operator says what it means.
    pub is_disabled: Option<bool>,
    /// Whether it is understood without a [`StatusChoice`].
    pub is_known: bool,
}

/// A column of a file, and how it is read.
#[derive(Debug, Clone, serde::Serialize)]
pub struct FileColumn {
    pub name: String,
    /// The field or attribute that it fills.
    pub field: Option<String>,
    /// Whether the operator must give it a field or leave it out.
    pub is_unknown: bool,
    /// Whether [`ReadOptions`] names it.
    pub is_chosen: bool,
    /// Whether it may say who is blocked or unverified, but is not read that way.
    pub may_hold_status: bool,
    /// Its first distinct values, unless they may be secrets. Only the console gets these and `statuses`.
    pub samples: Vec<String>,
    /// Empty unless it is read as a status.
    pub statuses: Vec<FileStatus>,
}

/// Why a file cannot be read, and what the operator can do.
#[derive(Debug)]
pub struct FileError {
    pub why: String,
    pub hint: String,
    /// Whether only [`ReadOptions::unsafe_passwords`] is missing.
    pub needs_password_choice: bool,
    /// Replaces a `hint` that names flags of the command.
    console_hint: Option<&'static str>,
}

impl FileError {
    fn new(why: impl Into<String>, hint: impl Into<String>) -> Self {
        Self {
            why: why.into(),
            hint: hint.into(),
            needs_password_choice: false,
            console_hint: None,
        }
    }

    /// The hint that can be followed in this interface.
    pub fn hint_for(&self, interface: Interface) -> &str {
        interface
            .choose(None, self.console_hint)
            .unwrap_or(&self.hint)
    }

    fn in_console(mut self, hint: &'static str) -> Self {
        self.console_hint = Some(hint);
        self
    }

    fn too_long(line: u64) -> Self {
        let kib = RECORD_BYTES_MAX >> 10;
        Self::new(
            format!("the record at line {line} is too long: it has more than {kib} KiB"),
            "is a quote missing?",
        )
    }

    fn without_end(line: u64) -> Self {
        Self::new(
            format!("the record at line {line} has no end"),
            "is a quote missing, or is the file cut off?",
        )
    }

    fn too_deep(line: u64) -> Self {
        Self::new(
            format!("the record at line {line} has more than {NESTING_MAX} levels"),
            "is a closing bracket missing?",
        )
    }

    fn too_many_columns() -> Self {
        Self::new(
            format!("the file has more than {COLUMNS_MAX} columns"),
            "export only the columns that describe accounts",
        )
    }
}

impl From<io::Error> for FileError {
    fn from(error: io::Error) -> Self {
        Self::new(
            format!("cannot read the file: {error}"),
            "is it a regular file?",
        )
    }
}

/// An account of the file, or why a row is none.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum FileRecord {
    Account(Box<ImportRow>),
    Rejected(RejectedRow),
}

/// Calls `each` for every record of the file, in order, until it breaks. Returns notes for the
/// operator on how the file was read.
///
/// The file is read from its start, up to six times. Only the last pass calls `each`.
///
/// # Errors
/// If the file as a whole is damaged or ambiguous. Unless the file changes or the disk fails, this
/// happens before the first call of `each`.
pub fn read_accounts(
    file: impl Read + Seek,
    options: &ReadOptions,
    each: &mut dyn FnMut(FileRecord) -> ControlFlow<()>,
) -> Result<Vec<String>, FileError> {
    read_accounts_and_columns(file, options, &mut Vec::new(), each)
}

/// Like [`read_accounts`], and lists the file's `columns`, even if they make it ambiguous.
///
/// # Errors
/// As for [`read_accounts`].
pub fn read_accounts_and_columns(
    mut file: impl Read + Seek,
    options: &ReadOptions,
    columns: &mut Vec<FileColumn>,
    each: &mut dyn FnMut(FileRecord) -> ControlFlow<()>,
) -> Result<Vec<String>, FileError> {
    let mut import = Import::new(options, each)?;
    let step = read_file(&mut file, &mut import);
    columns.append(&mut import.columns);
    record::finish(step)?;
    Ok(import.into_notes())
}

/// A file that can be read more than once.
trait Input: Read + Seek {}

impl<T: Read + Seek> Input for T {}

fn read_file(file: &mut dyn Input, import: &mut Import) -> Step {
    let options = import.options;
    let is_zip = format::is_zip(file)?;
    if is_zip && options.format.is_none() || options.format == Some(FileFormat::Spreadsheet) {
        return spreadsheet::read(file, import);
    }
    let mut file = TextFile::open(file, options.encoding.as_deref())?;
    import.set_encoding(file.encoding);
    let head = file.head()?;

    let format = match options.format {
        Some(format) => format,
        None => format::of_text(&head)?,
    };
    match format {
        FileFormat::Csv | FileFormat::Spreadsheet => tables::read(&mut file, &head, import),
        FileFormat::Json => json::read(&mut file, &head, import),
        FileFormat::Ldif => ldif::read(&mut file, import),
        FileFormat::Sql => sql::read(&mut file, &head, import),
        FileFormat::Yaml => exports::authelia::read(&mut file, import),
        FileFormat::Htpasswd => exports::htpasswd::read(&mut file, import),
    }
}
