//! Report: prints what becomes of the rows of an import, while it runs.
//!
//! A dry run shows every account, so that the operator sees how the file was read. A real import
//! shows only the accounts about which there is something to say.

use std::collections::BTreeSet;
use std::io::{self, Write};

use serde::Serialize;
use sojourn_control::protocol::{
    AccountImportReport, ImportOptions, ImportedAccount, Invite, Profile, RejectedRow, RowResult,
};

use crate::terminal::hints;
use crate::terminal::output::{Table, format_time, replace_control_chars, with_formatted_times};

/// Rejected rows, and accounts with notes, that a real import prints as text; JSON contains all.
const SHOWN_MAX: u64 = 20;
/// Most different groups that are compared with the access rules.
const GROUPS_COMPARED_MAX: usize = 1_000;

const DRY_RUN_HEADER: [&str; 9] = [
    "LINE",
    "ACTION",
    "EMAIL",
    "NAME",
    "USER NAME",
    "GROUPS",
    "PASSWORD",
    "CREATED",
    "DETAILS",
];

/// The counts of an import.
#[derive(Debug, Default, Serialize)]
pub(super) struct Summary {
    added: u64,
    /// Rows whose address or id has an account, changed or not.
    taken: u64,
    changed: u64,
    /// Invitations by mail or as links.
    invited: u64,
    /// Only for JSON.
    refused: Vec<RejectedRow>,
    /// The apps in which the users that it disables may stay signed in.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub open_apps: BTreeSet<String>,
    #[serde(skip)]
    pub rejected: u64,
    /// Accounts whose changes are printed unless there are too many.
    #[serde(skip)]
    noted_changed: u64,
    /// The same for notes without a change. They count separately, so that they hide no change.
    #[serde(skip)]
    noted_unchanged: u64,
    #[serde(skip)]
    mailed: u64,
    /// People who cannot sign in yet.
    #[serde(skip)]
    locked_out: u64,
    /// New accounts whose address is not verified.
    #[serde(skip)]
    unverified: u64,
    /// The groups of the accounts.
    #[serde(skip)]
    pub groups: BTreeSet<String>,
}

impl Summary {
    fn count(&mut self, it: &ImportedAccount) {
        let is_new = it.result == RowResult::Added;
        self.added += u64::from(is_new);
        self.taken += u64::from(!is_new);
        self.changed += u64::from(it.result == RowResult::Changed);
        self.invited += u64::from(it.mailed || it.link.is_some());
        self.mailed += u64::from(it.mailed);
        self.locked_out += u64::from(it.locked_out && !it.account.disabled);
        self.unverified += u64::from(is_new && !it.account.verified);
        if self.groups.len() < GROUPS_COMPARED_MAX {
            self.groups.extend(it.account.groups.iter().cloned());
        }
    }
}

pub(super) struct ReportPrinter<'a> {
    options: &'a ImportOptions,
    json: bool,
    out: &'a mut dyn Write,
    table: Table,
    /// Whether the JSON array of accounts has begun.
    has_json_accounts: bool,
    summary: Summary,
}

impl<'a> ReportPrinter<'a> {
    pub fn new(options: &'a ImportOptions, json: bool, out: &'a mut dyn Write) -> Self {
        Self {
            options,
            json,
            out,
            table: Table::new(&DRY_RUN_HEADER),
            has_json_accounts: false,
            summary: Summary::default(),
        }
    }

    pub fn has_records(&self) -> bool {
        self.summary.added + self.summary.taken + self.summary.rejected > 0
    }

    /// Prints the result of one chunk.
    pub fn add(&mut self, report: AccountImportReport) -> io::Result<()> {
        let AccountImportReport {
            mut accounts,
            refused,
            open_apps,
        } = report;
        self.summary.open_apps.extend(open_apps);
        accounts.iter().for_each(|it| self.summary.count(it));
        if !self.options.is_dry_run {
            accounts.retain(|it| {
                it.link.is_some() || !it.changes.is_empty() || !it.left_alone.is_empty()
            });
        }
        if self.json {
            self.summary.rejected += refused.len() as u64;
            self.summary.refused.extend(refused);
            return accounts
                .iter()
                .try_for_each(|it| self.print_json_account(it));
        }
        if !self.options.is_dry_run {
            accounts.iter().try_for_each(|it| self.print_account(it))?;
        } else if !accounts.is_empty() {
            self.table
                .print_rows(self.out, accounts.iter().map(table_row).collect())?;
        }
        for RejectedRow { line, why, .. } in refused {
            self.summary.rejected += 1;
            if self.options.is_dry_run || self.summary.rejected <= SHOWN_MAX {
                writeln!(self.out, "line {line}: {}", replace_control_chars(&why))?;
            }
        }
        Ok(())
    }

    fn print_account(&mut self, it: &ImportedAccount) -> io::Result<()> {
        let email = replace_control_chars(&it.account.email);
        let notes = hints::complete(&[&it.changes[..], &it.left_alone].concat().join("; "));
        let noted = if it.changes.is_empty() {
            &mut self.summary.noted_unchanged
        } else {
            &mut self.summary.noted_changed
        };
        *noted += u64::from(!notes.is_empty());
        if !notes.is_empty() && *noted <= SHOWN_MAX {
            writeln!(
                self.out,
                "line {}, {email}: {}",
                it.line,
                replace_control_chars(&notes)
            )?;
        }
        match &it.link {
            Some(link) => writeln!(self.out, "{email}  {}", replace_control_chars(&link.url)),
            None => Ok(()),
        }
    }

    fn print_json_account(&mut self, it: &ImportedAccount) -> io::Result<()> {
        let before = if self.has_json_accounts {
            ","
        } else {
            "{\n  \"accounts\": ["
        };
        self.has_json_accounts = true;
        write!(self.out, "{before}\n    {}", with_formatted_times(it)?)
    }

    /// Prints the notes on how the file was read, and the counts.
    pub fn finish(mut self, notes: &[String]) -> io::Result<Summary> {
        if self.json {
            self.finish_json(notes)?;
        } else {
            self.finish_text(notes)?;
        }
        Ok(self.summary)
    }

    fn finish_json(&mut self, notes: &[String]) -> io::Result<()> {
        let accounts_end = if self.has_json_accounts {
            "\n  ]"
        } else {
            "{\n  \"accounts\": []"
        };
        writeln!(self.out, "{accounts_end},")?;
        writeln!(self.out, "  \"notes\": {},", serde_json::to_string(notes)?)?;
        // the members of the summary continue the same object
        let summary = serde_json::to_string_pretty(&self.summary)?;
        writeln!(self.out, "{}", summary.trim_start_matches("{\n"))
    }

    fn finish_text(&mut self, notes: &[String]) -> io::Result<()> {
        let summary = &self.summary;
        if !self.options.is_dry_run {
            let more = summary.noted_changed.saturating_sub(SHOWN_MAX)
                + summary.noted_unchanged.saturating_sub(SHOWN_MAX);
            if more > 0 {
                writeln!(
                    self.out,
                    "… and {more} more accounts; --dry-run lists all before they change"
                )?;
            }
            if summary.rejected > SHOWN_MAX {
                writeln!(
                    self.out,
                    "… and {} more; --json shows all",
                    summary.rejected - SHOWN_MAX
                )?;
            }
        }
        for note in notes {
            writeln!(self.out, "note: {}", replace_control_chars(note))?;
        }
        writeln!(self.out, "{}", self.describe_counts())?;
        for hint in self.find_hints() {
            writeln!(self.out, "{hint}")?;
        }
        Ok(())
    }

    fn describe_counts(&self) -> String {
        let Summary {
            added,
            taken,
            changed,
            invited,
            rejected,
            ..
        } = self.summary;
        let skipped = taken - changed;
        let options = self.options;
        if options.is_dry_run {
            return format!(
                "would add {added}, change {changed}, skip {skipped}, reject {rejected}; nothing was changed"
            );
        }
        if options.adds_no_accounts {
            return format!("changed {changed}, left {skipped} as they were, rejected {rejected}");
        }
        let mut counts = format!(
            "added {added}, skipped {skipped} with an existing address or id, rejected {rejected}"
        );
        if changed > 0 {
            counts += &format!(", changed {changed}");
        }
        if options.invite != Invite::Nobody {
            counts += &format!(", invited {invited}");
        }
        counts
    }

    fn find_hints(&self) -> Vec<String> {
        let summary = &self.summary;
        let options = self.options;
        let mut hints = Vec::new();
        if options.adds_no_accounts {
            return hints;
        }
        if summary.added + summary.changed + summary.rejected + summary.invited == 0 {
            hints.push("nothing to add: all accounts of the file exist already".to_owned());
        }
        if options.invite == Invite::Nobody && summary.locked_out > 0 {
            hints.push(format!(
                "  hint: {} cannot sign in without a password; the same command with --invite lets them choose one",
                count_people(summary.locked_out)
            ));
        }
        if summary.unverified > 0 {
            hints.push(format!(
                "  hint: the file says that the addresses of {} are not verified, so services do not receive them; \
                 add --email-verified only if you know that each address belongs to its person",
                count_people(summary.unverified)
            ));
        }
        if summary.invited > summary.mailed {
            hints.push(
                "  hint: hand over the links above; each works once, within 7 days".to_owned(),
            );
        }
        if summary.mailed > 0 && !options.is_dry_run {
            hints.push(
                "  hint: the emails are queued; /admin shows those that cannot be sent".to_owned(),
            );
        }
        hints
    }
}

fn count_people(count: u64) -> String {
    format!("{count} {}", if count == 1 { "person" } else { "people" })
}

fn table_row(it: &ImportedAccount) -> Vec<String> {
    let account = &it.account;
    let mut details = it.changes.clone();
    let action = match it.result {
        RowResult::Added => "add",
        RowResult::Changed => "change",
        RowResult::Unchanged => "skip",
    };
    if it.result == RowResult::Added {
        details.extend((!account.id.is_empty()).then(|| format!("id {}", account.id)));
        details.extend(
            account
                .attributes
                .iter()
                .map(|(name, text)| format!("{name} {text}")),
        );
        details.extend(account.disabled.then(|| "disabled".to_owned()));
        details.extend((!account.verified).then(|| "address not verified".to_owned()));
    }
    details.extend(it.mailed.then(|| "gets a mail".to_owned()));
    details.extend(it.left_alone.iter().map(|note| hints::complete(note)));
    let scheme = Some(&*account.password_scheme).filter(|scheme| !scheme.is_empty());
    vec![
        it.line.to_string(),
        action.to_owned(),
        account.email.clone(),
        describe_name(&account.profile),
        account.username.clone(),
        account.groups.join(", "),
        scheme.unwrap_or("none").to_owned(),
        format!("{:.10}", format_time(account.created_at)),
        details.join("; "),
    ]
}

/// "Last, First", so that the operator sees how a name was split.
fn describe_name(profile: &Profile) -> String {
    if profile.first_name.is_empty() || profile.last_name.is_empty() {
        return profile.full_name();
    }
    format!("{}, {}", profile.last_name, profile.first_name)
}
