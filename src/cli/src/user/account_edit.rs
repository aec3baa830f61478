//! Account edit: `sojourn user set` and `sojourn user groups`.

use std::io::{self, IsTerminal as _, Write};
use std::path::PathBuf;

use clap::builder::NonEmptyStringValueParser;
use clap::{ArgGroup, Args};
use sojourn_base::locale::Locale;
use sojourn_control::UserRequest;
use sojourn_control::protocol::{
    AccountView, Expiry, ImportOptions, LanguageEdit, UserEdit, parse_expiry,
};

use super::account_import::{change_groups, parse_pair, split_all_groups};
use super::account_output::{
    load_account, load_with_open_apps, print_account, warn_of_apps, warn_of_similar_groups,
};
use crate::terminal::confirmation::confirm;
use crate::terminal::hints::quote;
use crate::terminal::output::replace_control_chars;
use crate::{CommonArgs, Failure};

#[derive(Debug, Args)]
#[command(group(ArgGroup::new("fields").required(true).multiple(true)))]
pub(crate) struct UserSetArgs {
    /// Email address or username of the account
    #[arg(value_parser = NonEmptyStringValueParser::new())]
    email: String,
    /// New username; '' removes it
    #[arg(long, value_name = "NAME", group = "fields")]
    username: Option<String>,
    /// New first name
    #[arg(long, value_name = "NAME", group = "fields")]
    first_name: Option<String>,
    /// New last name
    #[arg(long, value_name = "NAME", group = "fields")]
    last_name: Option<String>,
    /// New value of an attribute; NAME= removes it; can be repeated
    #[arg(long, value_name = "NAME=TEXT", value_parser = parse_pair, group = "fields")]
    attribute: Vec<(String, String)>,
    /// Disable the account at the end of this day (UTC), or at an RFC 3339 time; 'never' removes
    /// the date
    #[arg(long, value_name = "DATE", value_parser = parse_until, group = "fields")]
    until: Option<Expiry>,
    /// New language of the account's emails, such as de or pt-BR; '' removes it
    #[arg(long, value_name = "TAG", value_parser = parse_tag_or_nothing, group = "fields")]
    language: Option<String>,
}

pub(super) fn parse_language(text: &str) -> Result<Locale, String> {
    Locale::from_tag_or_name(text)
        .ok_or_else(|| format!("write one of {}", Locale::TAGS.join(", ")))
}

fn parse_tag_or_nothing(text: &str) -> Result<String, String> {
    match text {
        "" => Ok(String::new()),
        text => parse_language(text).map(|locale| locale.to_string()),
    }
}

pub(super) fn parse_until(text: &str) -> Result<Expiry, &'static str> {
    parse_expiry(text).map_err(|_| "write it like 2030-01-31, 2030-01-31T17:00:00+01:00 or never")
}

impl UserSetArgs {
    pub(crate) fn run(self, common: &CommonArgs, out: &mut dyn Write) -> Result<(), Failure> {
        let edit = UserEdit {
            first_name: self.first_name,
            last_name: self.last_name,
            username: self.username,
            attributes: self.attribute.into_iter().collect(),
            expiry: self.until,
            language: self.language.map(LanguageEdit::Set),
            ..UserEdit::default()
        };
        let email = self.email;
        let user: AccountView = common.call_node(UserRequest::Edit { email, edit })?;
        print_account(&user, out)?;
        if self.until.is_some() && user.expires_at.is_some() {
            let apps = load_with_open_apps(common, &user.email)?.open_apps;
            warn_of_apps(&format!("after that date, {}", user.email), &apps, out)?;
        }
        Ok(())
    }
}

#[derive(Debug, Args)]
#[command(group(ArgGroup::new("changes").multiple(true).conflicts_with("groups")))]
pub(crate) struct UserGroupsArgs {
    /// Email address or username of the account
    #[arg(value_parser = NonEmptyStringValueParser::new(), required_unless_present = "file")]
    email: Option<String>,
    /// All groups of the user, each as an argument or separated by commas; other groups are removed
    groups: Vec<String>,
    /// Add to these groups, separated by commas, and keep the others
    #[arg(long, value_name = "GROUPS", group = "changes")]
    add: Vec<String>,
    /// Remove from these groups, separated by commas, and keep the others
    #[arg(long, value_name = "GROUPS", group = "changes")]
    remove: Vec<String>,
    /// Change everyone in this file: a list of email addresses, or a file for `user import`; -
    /// reads standard input
    #[arg(long, conflicts_with = "email", requires = "changes")]
    file: Option<PathBuf>,
    /// Show what would happen to everyone in the file, and change nothing
    #[arg(long, requires = "file", conflicts_with = "email")]
    dry_run: bool,
    /// Do not ask before the user is removed from all groups
    #[arg(long)]
    yes: bool,
}

impl UserGroupsArgs {
    pub(crate) fn run(self, common: &CommonArgs, out: &mut dyn Write) -> Result<(), Failure> {
        let add_groups = split_all_groups(&self.add);
        let remove_groups = split_all_groups(&self.remove);
        if let Some(group) = add_groups.iter().find(|it| remove_groups.contains(it)) {
            return Err(Failure::Usage(format!(
                "--add and --remove both name {}\n  hint: name each group once",
                replace_control_chars(group)
            )));
        }
        if let Some(file) = &self.file {
            let options = ImportOptions {
                is_dry_run: self.dry_run,
                add_groups,
                remove_groups,
                ..ImportOptions::default()
            };
            return change_groups(common, file, options, out);
        }
        let email = self.email.unwrap_or_default();
        if self.add.is_empty() && self.remove.is_empty() {
            let groups = split_all_groups(&self.groups);
            if groups.is_empty() && !self.yes && io::stdin().is_terminal() {
                confirm_removal_from_all(common, &email)?;
            }
            return replace_groups(common, email, groups, out);
        }
        let edit = UserEdit {
            add_groups,
            remove_groups,
            ..UserEdit::default()
        };
        let user: AccountView = common.call_node(UserRequest::Edit { email, edit })?;
        print_groups(common, &user, out)
    }
}

/// Without names, the command looks like a query.
fn confirm_removal_from_all(common: &CommonArgs, email: &str) -> Result<(), Failure> {
    let user = load_account(common, email)?;
    let question = format!(
        "Remove {} from all groups ({})?",
        user.email,
        user.groups.join(", ")
    );
    if user.groups.is_empty() || confirm(&replace_control_chars(&question))? {
        return Ok(());
    }
    let hint = "`sojourn user show EMAIL` lists the groups of a user";
    Err(Failure::Other(format!(
        "the groups were not changed\n  hint: {hint}"
    )))
}

/// Names the removed groups on standard error, because scripts read standard output.
fn replace_groups(
    common: &CommonArgs,
    email: String,
    groups: Vec<String>,
    out: &mut dyn Write,
) -> Result<(), Failure> {
    let before = load_account(common, &email)?;
    let user: AccountView = common.call_node(UserRequest::Groups { email, groups })?;
    let mut removed = before.groups;
    removed.retain(|group| !user.groups.contains(group));
    if !removed.is_empty() {
        let report = format!("removed {} from {}", user.email, removed.join(", "));
        let command = format_join_command(common, &user.email, &removed);
        eprintln!(
            "{}\n  hint: this puts the user back: {}",
            replace_control_chars(&report),
            replace_control_chars(&command)
        );
    }
    print_groups(common, &user, out)
}

/// The command that adds a user to these groups on the same node. Unlike other hints, it is not in
/// backticks, because the name of a group may contain one.
fn format_join_command(common: &CommonArgs, email: &str, groups: &[String]) -> String {
    let mut words = vec!["sojourn user groups".to_owned()];
    if let Some(file) = &common.config {
        words.push(format!("--config={}", quote(&file.to_string_lossy())));
    }
    if let Some(directory) = &common.data {
        words.push(format!("--data={}", quote(directory)));
    }
    words.push(format!("--add={}", quote(&groups.join(","))));
    if email.starts_with('-') {
        words.push("--".to_owned());
    }
    words.push(quote(email));
    words.join(" ")
}

fn print_groups(
    common: &CommonArgs,
    user: &AccountView,
    out: &mut dyn Write,
) -> Result<(), Failure> {
    let names = if user.groups.is_empty() {
        "no group".to_owned()
    } else {
        user.groups.join(", ")
    };
    writeln!(
        out,
        "{} is in {}",
        replace_control_chars(&user.email),
        replace_control_chars(&names)
    )?;
    warn_of_similar_groups(common, &user.groups, out)
}
