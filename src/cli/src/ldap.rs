//! `sojourn ldap`: syncs with the directory, and links existing accounts to its entries.

use std::io::Write;
use std::path::PathBuf;

use clap::Subcommand;
use sojourn_base::config::Setting;
use sojourn_control::LdapRequest;
use sojourn_control::protocol::LdapReport;

use super::settings::file_commands::read_file;
use super::terminal::output::{self, Table};
use super::user::account_output::warn_of_apps;
use super::{CommonArgs, Failure};

#[derive(Debug, Subcommand)]
pub(super) enum LdapCommand {
    /// Sync people and groups now, and list the changes and the skipped entries
    #[command(after_help = "\
Examples:
  sojourn ldap sync --dry-run --file sojourn.toml
  sojourn ldap sync

The leader syncs every five minutes. Doubtful changes are held, for example if most users are missing or a large group \
is gone. The other changes are made, and the exit status is 1. A dry run also fails if the directory does not show \
password changes, or lacks a group that an app admits.")]
    Sync {
        /// List the changes, but do not make them
        #[arg(long)]
        dry_run: bool,
        /// Use the directory of this configuration file, before its settings are applied
        #[arg(long, requires = "dry_run")]
        file: Option<PathBuf>,
        /// Also make the held changes
        #[arg(long, conflicts_with = "dry_run")]
        confirm: bool,
        /// Print JSON
        #[arg(long)]
        json: bool,
    },
    /// Link accounts to the entries that have their email addresses
    #[command(after_help = "\
Example:
  sojourn ldap link ada@example.com bob@example.com

Anyone who knows the entry's password gets the account, with its role. The account keeps its ID, groups, keys and \
second factors, and loses its local password and its sessions.")]
    Link {
        /// Email addresses or usernames of the accounts
        #[arg(value_name = "EMAIL", required = true)]
        emails: Vec<String>,
        /// Print JSON
        #[arg(long)]
        json: bool,
    },
    /// Keep local accounts that `status` reports because their entries are disabled or gone
    #[command(after_help = "Example:\n  sojourn ldap keep ada@example.com")]
    Keep {
        /// Email addresses or usernames of the accounts
        #[arg(value_name = "EMAIL", required = true)]
        emails: Vec<String>,
    },
}

impl LdapCommand {
    pub(super) fn run(self, common: &CommonArgs, out: &mut dyn Write) -> Result<(), Failure> {
        let (request, json) = match self {
            Self::Sync {
                dry_run: true,
                file,
                json,
                ..
            } => {
                let values = file.map(|file| read_file(&file, false)).transpose()?;
                let file = values.map(|it| it.select(|key| key.setting() == Setting::Providers));
                (LdapRequest::Preview { file }, json)
            }
            Self::Sync { confirm, json, .. } => (
                LdapRequest::Sync {
                    is_confirmed: confirm,
                },
                json,
            ),
            Self::Link { emails, json } => (LdapRequest::Link { emails }, json),
            Self::Keep { emails } => {
                common.call_node::<()>(LdapRequest::Keep { emails })?;
                return Ok(writeln!(
                    out,
                    "these accounts are no longer reported as leavers"
                )?);
            }
        };
        let is_link = matches!(request, LdapRequest::Link { .. });
        let is_dry_run = matches!(request, LdapRequest::Preview { .. });
        let report: LdapReport = common.call_node(request)?;
        if json {
            output::print_json(out, &report)?;
        } else {
            print_report(&report, is_dry_run, out)?;
            warn_of_apps("the users who lose their sessions", &report.open_apps, out)?;
        }
        for gap in &report.gaps {
            eprintln!("warning: {}\n  hint: {}", gap.message, gap.hint);
        }
        if let Some(hold) = report.hold {
            let mut hint = hold.hint.clone();
            if hold.is_confirmable() {
                hint += "; if this is right, run `sojourn ldap sync --confirm`";
            }
            return Err(Failure::because("the sync is held", hold.message, &hint));
        }
        if is_dry_run && !report.gaps.is_empty() {
            return Err(Failure::Reported);
        }
        if is_link && report.skipped.len() + report.postponed > 0 {
            return Err(Failure::Reported);
        }
        Ok(())
    }
}

fn print_report(report: &LdapReport, is_dry_run: bool, out: &mut dyn Write) -> Result<(), Failure> {
    let (held, changes): (Vec<_>, Vec<_>) = report.changes.iter().partition(|it| it.is_held);
    for (heads, list) in [
        (&["CHANGE", "ACCOUNT", "DETAILS"], &changes),
        (&["HELD CHANGE", "ACCOUNT", "DETAILS"], &held),
    ] {
        if list.is_empty() {
            continue;
        }
        let rows = list.iter();
        let rows = rows.map(|it| {
            vec![
                it.action.name().to_owned(),
                it.email.clone(),
                it.details.clone(),
            ]
        });
        Table::new(heads).print_rows(out, rows.collect())?;
        writeln!(out)?;
    }
    if !report.skipped.is_empty() {
        let rows = report.skipped.iter();
        let rows = rows.map(|it| vec![it.dn.clone(), it.email.clone(), it.reason.clone()]);
        Table::new(&["SKIPPED ENTRY", "EMAIL", "REASON"]).print_rows(out, rows.collect())?;
        writeln!(out)?;
    }
    if !report.local_accounts.is_empty() {
        let rows = report.local_accounts.iter();
        let rows = rows.map(|it| vec![it.email.clone(), it.details.clone()]);
        Table::new(&["LOCAL ACCOUNT", "DETAILS"]).print_rows(out, rows.collect())?;
        writeln!(out)?;
    }
    let LdapReport {
        server,
        users,
        groups,
        ..
    } = report;
    let changes = changes.len();
    let skipped = report.skipped.len();
    let changed = if is_dry_run {
        "would change"
    } else {
        "changed"
    };
    writeln!(
        out,
        "{server}: users {users}, groups {groups}, {changed} {changes}, skipped {skipped}"
    )?;
    if report.postponed > 0 {
        eprintln!(
            "warning: accounts that changed meanwhile were left out: {}\n  hint: run the command again",
            report.postponed
        );
    }
    Ok(())
}
