//! Account import: `sojourn user import`, and `sojourn user groups --file`.
//!
//! `sojourn-import` reads the file (`input`), the node checks and imports its rows, and `report`
//! prints the answers. Only one chunk is in memory at a time, so a file can have millions of rows.

mod input;
mod report;

use std::collections::HashSet;
use std::io::Write;
use std::ops::ControlFlow;
use std::path::{Path, PathBuf};

use clap::Args;
pub(crate) use input::parse_pair;
use input::{ReadArgs, read_file};
use report::ReportPrinter;
use sojourn_base::config::split_groups;
use sojourn_base::error::Hinted;
use sojourn_base::limits;
use sojourn_control::protocol::{
    AccountImportReport, DefinedAttribute, ImportOptions, ImportRow, Invite, RejectedRow,
    UserImportChunk,
};
use sojourn_control::{ControlClient, UserRequest};
use sojourn_import::{FileRecord, ReadOptions, UnsafePasswords};

use super::account_output::{warn_of_apps, warn_of_similar_groups};
use crate::terminal::headings;
use crate::terminal::output::replace_control_chars;
use crate::{CommonArgs, Failure};

#[derive(Debug, Args)]
pub(crate) struct UserImportArgs {
    /// File to import; - reads standard input
    file: PathBuf,
    /// Show what would happen, and change nothing
    #[arg(long)]
    dry_run: bool,
    /// Add everyone in the file to this group; can be repeated
    #[arg(long, value_name = "NAME", visible_alias = "groups")]
    group: Vec<String>,
    /// Rename a group from the file, or leave it out with OLD=; can be repeated
    #[arg(long, value_name = "OLD=NEW", value_parser = parse_pair)]
    rename_group: Vec<(String, String)>,
    /// Invite new people, and those who cannot sign in yet; without a mail server, print their links
    #[arg(long, group = "invites", help_heading = headings::INVITATIONS)]
    invite: bool,
    /// Like --invite, also for people whose invitation is still valid
    #[arg(long, group = "invites", help_heading = headings::INVITATIONS)]
    invite_again: bool,
    /// Print the invitation links even if they are sent by email
    #[arg(long, requires = "invites", help_heading = headings::INVITATIONS)]
    link: bool,
    /// Leave out passwords that are temporary, or whose users have a second factor
    #[arg(long, conflicts_with = "keep_unsafe_passwords")]
    drop_unsafe_passwords: bool,
    /// Import such passwords, although they then sign in by themselves
    #[arg(long)]
    keep_unsafe_passwords: bool,
    /// Derive missing usernames from email addresses
    #[arg(long)]
    derive_usernames: bool,
    /// Mark all email addresses as verified, even if the file says otherwise
    #[arg(long)]
    email_verified: bool,
    /// Remove groups and attributes that are missing from an account's row
    #[arg(long)]
    replace: bool,
    /// Print JSON
    #[arg(long)]
    json: bool,
    #[command(flatten)]
    read: ReadArgs,
}

impl UserImportArgs {
    pub(crate) fn run(self, common: &CommonArgs, out: &mut dyn Write) -> Result<(), Failure> {
        let attributes: Vec<DefinedAttribute> = common.call_node(UserRequest::Attributes)?;
        let invite = if self.invite_again {
            Invite::Again
        } else if self.invite {
            Invite::Once
        } else {
            Invite::Nobody
        };
        let unsafe_passwords = if self.drop_unsafe_passwords {
            Some(UnsafePasswords::Drop)
        } else {
            self.keep_unsafe_passwords.then_some(UnsafePasswords::Keep)
        };
        let options = ImportOptions {
            is_dry_run: self.dry_run,
            add_groups: split_all_groups(&self.group),
            replaces: self.replace,
            derives_usernames: self.derive_usernames,
            verifies_addresses: self.email_verified,
            invite,
            wants_links: self.link,
            ..ImportOptions::default()
        };
        let import = FileImport {
            file: &self.file,
            read: ReadOptions {
                warn: (!self.dry_run).then_some(print_warning as fn(&str)),
                unsafe_passwords,
                ..self.read.into_options(attributes)?
            },
            renamed_groups: self.rename_group,
            options,
            json: self.json,
        };
        import.run(common, out)
    }
}

fn print_warning(warning: &str) {
    eprintln!("{}", replace_control_chars(warning));
}

/// The groups in some arguments, each of which may be a list with commas. Repeats are left out.
pub(super) fn split_all_groups(arguments: &[String]) -> Vec<String> {
    let names = arguments.iter().flat_map(|text| split_groups(text));
    let mut seen = HashSet::new();
    names
        .filter(|name| seen.insert(*name))
        .map(str::to_owned)
        .collect()
}

/// Adds the accounts that a file names to groups, and removes them from others.
pub(super) fn change_groups(
    common: &CommonArgs,
    file: &Path,
    options: ImportOptions,
    out: &mut dyn Write,
) -> Result<(), Failure> {
    let import = FileImport {
        file,
        read: ReadOptions {
            only_names: true,
            ..ReadOptions::default()
        },
        renamed_groups: Vec::new(),
        options: ImportOptions {
            adds_no_accounts: true,
            ..options
        },
        json: false,
    };
    import.run(common, out)
}

struct FileImport<'a> {
    file: &'a Path,
    read: ReadOptions,
    renamed_groups: Vec<(String, String)>,
    options: ImportOptions,
    json: bool,
}

impl FileImport<'_> {
    fn run(self, common: &CommonArgs, out: &mut dyn Write) -> Result<(), Failure> {
        let mut sender = ChunkSender {
            common,
            node: None,
            options: &self.options,
            rows: Vec::new(),
            row_bytes: 0,
            rejected: Vec::new(),
            printer: ReportPrinter::new(&self.options, self.json, out),
        };
        let result = self.send_file(common, &mut sender);
        let printer = sender.printer;
        if !printer.has_records() {
            let mut why = "the file contains no accounts".to_owned();
            for note in result? {
                why += &format!("\n  note: {}", replace_control_chars(&note));
            }
            let hint = "it needs a header and a line for each account; `sojourn user import --help` lists the formats";
            return Err(Failure::Other(format!("{why}\n  hint: {hint}")));
        }
        let summary = printer.finish(result.as_deref().unwrap_or_default())?;
        if !self.json {
            warn_of_apps(
                "the disabled users",
                &Vec::from_iter(summary.open_apps),
                out,
            )?;
            warn_of_similar_groups(common, &Vec::from_iter(summary.groups), out)?;
        }
        result.map_err(|failure| describe_stop(&failure))?;
        if summary.rejected == 0 {
            return Ok(());
        }
        Err(Failure::Other(
            "some records were rejected\n  hint: correct them and run the command again; nothing is done twice".into(),
        ))
    }

    /// Sends all records. Returns the notes on how the file was read.
    fn send_file(
        &self,
        common: &CommonArgs,
        sender: &mut ChunkSender<'_>,
    ) -> Result<Vec<String>, Failure> {
        let mut sent = Ok(());
        let mut unseen: Vec<&String> = self.renamed_groups.iter().map(|(old, _)| old).collect();
        let notes = read_file(common, self.file, &self.read, &mut |mut record| {
            if let FileRecord::Account(row) = &mut record {
                unseen.retain(|old| !row.groups.iter().flatten().any(|group| group == *old));
                row.rename_groups(&self.renamed_groups);
            }
            sent = sender.add(record);
            if sent.is_ok() {
                ControlFlow::Continue(())
            } else {
                ControlFlow::Break(())
            }
        });
        sent?;
        // also the rows before a fault in the file, so that the summary is about all of them
        sender.send()?;
        let mut notes = notes?;
        let unused = |old| format!("--rename-group had no effect: no row has the group {old}");
        notes.extend(unseen.into_iter().map(unused));
        Ok(notes)
    }
}

/// Collects records, and sends them to the node in chunks.
struct ChunkSender<'a> {
    common: &'a CommonArgs,
    /// Connected for the first chunk: the node would not wait while a large file is examined.
    node: Option<ControlClient>,
    options: &'a ImportOptions,
    rows: Vec<ImportRow>,
    row_bytes: usize,
    /// The records between these rows that could not be read.
    rejected: Vec<RejectedRow>,
    printer: ReportPrinter<'a>,
}

impl ChunkSender<'_> {
    fn add(&mut self, record: FileRecord) -> Result<(), Failure> {
        match record {
            FileRecord::Account(row) => {
                self.row_bytes += serde_json::to_vec(&row).map_or(0, |json| json.len());
                self.rows.push(*row);
            }
            FileRecord::Rejected(row) => self.rejected.push(row),
        }
        let is_full = self.rows.len() + self.rejected.len() >= limits::IMPORT_OP_USERS_MAX
            || self.row_bytes >= limits::IMPORT_CHUNK_BYTES_MAX;
        if is_full { self.send() } else { Ok(()) }
    }

    fn send(&mut self) -> Result<(), Failure> {
        let mut report = AccountImportReport::default();
        if !self.rows.is_empty() {
            let chunk = UserImportChunk {
                options: self.options.clone(),
                rows: std::mem::take(&mut self.rows),
            };
            let node = match &mut self.node {
                Some(node) => node,
                unconnected => unconnected.insert(self.common.connect()?),
            };
            report = node.call(UserRequest::Import(chunk))?;
        }
        self.row_bytes = 0;
        report.refused.append(&mut self.rejected);
        report.refused.sort_by_key(|row| row.line);
        Ok(self.printer.add(report)?)
    }
}

/// Why the rest of the file was not imported. The summary above says what was.
fn describe_stop(failure: &Failure) -> Failure {
    let Hinted { message, hint } = Hinted::parse(failure);
    let hint = hint.as_deref().unwrap_or("remove the cause");
    let then = "then import the whole file again; nothing is done twice";
    Failure::Other(format!(
        "the rest of the file was not imported: {message}\n  hint: {hint}; {then}"
    ))
}
