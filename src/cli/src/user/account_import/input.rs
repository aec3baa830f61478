//! Input: opens a file with accounts, and has the flags that say how to read it.

use std::fs::{self, File};
use std::io::{self, Read, Seek as _};
use std::ops::ControlFlow;
use std::path::{Path, PathBuf};

use clap::builder::{PossibleValue, PossibleValuesParser};
use clap::{Args, ValueEnum};
use sojourn_base::limits;
use sojourn_control::protocol::{DefinedAttribute, HASH_SCHEMES};
use sojourn_import::{DateOrder, FileFormat, FileRecord, ReadOptions, StatusChoice, read_accounts};

use crate::terminal::output::{byte_progress_bar, replace_control_chars};
use crate::{CommonArgs, Failure};

#[derive(Debug, Args)]
#[command(next_help_heading = "Options for files that are not recognized automatically")]
pub(super) struct ReadArgs {
    /// Read a column as a field or attribute, such as 'Abteilung=department'; can be repeated
    #[arg(long, value_name = "NAME=FIELD", value_parser = parse_pair)]
    column: Vec<(String, String)>,
    /// Leave out a column; can be repeated
    #[arg(long, value_name = "NAME")]
    ignore: Vec<String>,
    /// What an unknown status means, such as 'On Leave=active' or 'Former=disabled'; can be repeated
    #[arg(long, value_name = "VALUE=MEANING", value_parser = parse_status)]
    status: Vec<StatusChoice>,
    /// Names of the columns of a file without a header, separated by commas
    #[arg(long, value_name = "NAMES")]
    header: Option<String>,
    /// The sheet of a workbook, or the table of a dump
    #[arg(long, value_name = "NAME")]
    table: Option<String>,
    /// Format of the file [default: detected from its content]
    #[arg(long, value_enum)]
    format: Option<FormatArg>,
    /// Encoding of the file, such as windows-1252 or macintosh [default: UTF-8, or what its byte-order mark says]
    #[arg(long, value_name = "NAME")]
    encoding: Option<String>,
    /// How to read dates such as 01/02/2024
    #[arg(long, value_enum, value_name = "ORDER")]
    dates: Option<DatesArg>,
    /// Algorithm of password hashes that do not identify their own
    #[arg(long, value_name = "SCHEME", value_parser = hash_schemes())]
    hash_scheme: Option<String>,
    /// File with the password hash parameters that Firebase's console shows
    #[arg(long, value_name = "FILE")]
    firebase_parameters: Option<PathBuf>,
}

#[derive(Debug, Clone, Copy, ValueEnum)]
enum FormatArg {
    /// A table as text, with any separator
    Csv,
    /// JSON, with one object per line or in an array
    Jsonl,
    Ldif,
    /// A dump of MySQL, PostgreSQL or SQL Server
    Sql,
    /// The users of Authelia
    Yaml,
    /// A workbook of Excel or LibreOffice
    Spreadsheet,
    /// Lines of ADDRESS:HASH
    Htpasswd,
}

#[derive(Debug, Clone, Copy, ValueEnum)]
enum DatesArg {
    DayFirst,
    MonthFirst,
}

fn hash_schemes() -> PossibleValuesParser {
    let schemes = HASH_SCHEMES.iter();
    PossibleValuesParser::new(schemes.map(|(name, meaning)| PossibleValue::new(name).help(meaning)))
}

/// Splits `NAME=VALUE`. The value may be empty.
pub(crate) fn parse_pair(text: &str) -> Result<(String, String), &'static str> {
    let (name, value) = text
        .split_once('=')
        .ok_or("write a name, then = and its value")?;
    Ok((name.trim().to_owned(), value.trim().to_owned()))
}

fn parse_status(text: &str) -> Result<StatusChoice, &'static str> {
    let (value, meaning) = parse_pair(text)?;
    let is_disabled = match meaning.as_str() {
        "active" => false,
        "disabled" => true,
        _ => return Err("write VALUE=active or VALUE=disabled"),
    };
    Ok(StatusChoice {
        column: None,
        value,
        is_disabled,
    })
}

impl ReadArgs {
    pub(super) fn into_options(
        self,
        attributes: Vec<DefinedAttribute>,
    ) -> Result<ReadOptions, Failure> {
        let read_parameters = |file: PathBuf| {
            // the path is not shown, because the operator may have given the parameters themselves
            fs::read_to_string(file).map_err(|e| {
                let hint = "save the text of Firebase's console in a file, and give its path";
                Failure::because("cannot read the file of --firebase-parameters", e, hint)
            })
        };
        Ok(ReadOptions {
            format: self.format.map(|format| match format {
                FormatArg::Csv => FileFormat::Csv,
                FormatArg::Jsonl => FileFormat::Json,
                FormatArg::Ldif => FileFormat::Ldif,
                FormatArg::Sql => FileFormat::Sql,
                FormatArg::Yaml => FileFormat::Yaml,
                FormatArg::Spreadsheet => FileFormat::Spreadsheet,
                FormatArg::Htpasswd => FileFormat::Htpasswd,
            }),
            encoding: self.encoding,
            dates: self.dates.map(|order| match order {
                DatesArg::DayFirst => DateOrder::DayFirst,
                DatesArg::MonthFirst => DateOrder::MonthFirst,
            }),
            table: self.table,
            header: self.header,
            columns: self.column,
            ignored: self.ignore,
            statuses: self.status,
            attributes: attributes
                .into_iter()
                .map(|it| (it.name, it.label))
                .collect(),
            hash_scheme: self.hash_scheme.unwrap_or_default(),
            firebase_parameters: self
                .firebase_parameters
                .map(read_parameters)
                .transpose()?
                .unwrap_or_default(),
            ..ReadOptions::default()
        })
    }
}

/// Calls `each` for the records of a file, and shows the progress. Returns the notes on how the file
/// was read.
pub(super) fn read_file(
    common: &CommonArgs,
    path: &Path,
    options: &ReadOptions,
    each: &mut dyn FnMut(FileRecord) -> ControlFlow<()>,
) -> Result<Vec<String>, Failure> {
    let (file, bytes) = open_file(common, path)?;
    let bar = byte_progress_bar("importing", bytes);
    let notes = read_accounts(bar.wrap_read(file), options, each);
    bar.finish_and_clear();
    notes.map_err(|error| {
        let why = replace_control_chars(&error.why);
        Failure::Other(format!(
            "{why}\n  hint: {}",
            replace_control_chars(&error.hint)
        ))
    })
}

/// The file and its size. A file is read more than once, so a pipe is first copied to a temporary
/// file, which has no name.
fn open_file(common: &CommonArgs, path: &Path) -> Result<(File, u64), Failure> {
    let unreadable = |e: io::Error| {
        let hint = "give a file with accounts, or - for standard input";
        Failure::because(format!("cannot read {}", path.display()), e, hint)
    };
    let pipe: Box<dyn Read> = if path == Path::new("-") {
        Box::new(io::stdin().lock())
    } else {
        let file = File::open(path).map_err(unreadable)?;
        let metadata = file.metadata().map_err(unreadable)?;
        if metadata.is_file() {
            return Ok((file, metadata.len()));
        }
        Box::new(file)
    };
    let copy = common.create_temporary(|directory| tempfile::tempfile_in(directory))?;
    copy_pipe(pipe, copy).map_err(unreadable)
}

fn copy_pipe(input: impl Read, mut file: File) -> io::Result<(File, u64)> {
    let bytes = io::copy(
        &mut input.take(limits::IMPORT_PIPE_BYTES_MAX + 1),
        &mut file,
    )?;
    if bytes > limits::IMPORT_PIPE_BYTES_MAX {
        return Err(io::Error::other("it is too long for a pipe"));
    }
    file.rewind()?;
    Ok((file, bytes))
}
