//! `sojourn settings`: shows and changes the settings that all nodes share.
//!
//! Each change prints the earlier values and its number, by which it can be undone.

mod access_check;
pub(crate) mod change_output;
pub(crate) mod file_commands;
pub(crate) mod rule_flags;
pub(crate) mod setting_input;

use std::io::{IsTerminal as _, Write};
use std::path::PathBuf;

use clap::{ArgGroup, Args, Subcommand};
use serde_json::Value as Json;
use sojourn_base::config::{
    Member, Policy, Setting, SettingValues, SettingsProblem, SettingsProblems, Target, Value,
    ValueKey,
};
use sojourn_control::SettingsRequest;
use sojourn_control::protocol::{
    ChangeWay, ChosenFile, SettingsChange, SettingsEdit, SettingsView,
};

use super::terminal::confirmation::confirm;
use super::terminal::output::{self, format_time, replace_control_chars};
use super::user::password_input::read_secret_lines;
use super::{CommonArgs, Failure};
use access_check::CheckArgs;
use change_output::{describe, describe_change, print_change, print_values};
use file_commands::{choose_file, print_diff, release};
use rule_flags::RuleFlags;
use setting_input::enter_text;

#[derive(Debug, Subcommand)]
pub(super) enum SettingsCommand {
    /// Show the effective cluster-wide settings
    #[command(after_help = "\
Examples:
  sojourn settings show
  sojourn settings show access --json

Secrets are never printed. `sojourn config print` shows this node's local configuration, with the meaning of each \
setting.")]
    Show {
        /// Show only keys with this prefix
        key: Option<String>,
        /// Print JSON
        #[arg(long)]
        json: bool,
    },
    /// Change cluster-wide settings, without a restart
    #[command(after_help = "\
Examples:
  sojourn settings set sessions.idle=2h users.mfa=admins
  sojourn settings set branding.logo=logo.svg
  sojourn settings set web.redirect_domains=app.example.com,.example.org
  printf %s \"$SECRET\" | sojourn settings set providers.google.kind=google providers.google.client_id=ID \\
    --stdin providers.google.client_secret

All values are validated and applied atomically. For a logo, the command uploads the file. Repeat a key to give \
several URLs or prefixes of an app.")]
    Set(SetArgs),
    /// Reset settings to their defaults, or remove rules, providers, attributes, groups and apps
    #[command(after_help = "\
Examples:
  sojourn settings unset sessions.idle
  sojourn settings unset providers.google
  sojourn settings unset access.wiki.example.com/admin

Requests that no app or rule covers are denied. Removing a closed rule gives its URL to the app or rule around it.")]
    Unset {
        /// Keys as `sojourn settings show` prints them
        #[arg(required = true, value_name = "KEY")]
        keys: Vec<String>,
        #[command(flatten)]
        options: ChangeOptions,
    },
    /// Add or replace an access rule
    #[command(after_help = "\
Examples:
  sojourn settings allow wiki.example.com --groups staff,guests
  sojourn settings allow wiki/health --public
  sojourn settings allow wiki/api --groups staff --keys --factor 1
  sojourn settings allow 'POST,PUT wiki.example.com/pages' --groups writers
  sojourn settings allow kubectl --groups ops --factor 2
  sojourn settings allow wiki.example.com/admin --groups admins --factor 2 --max-age 15m
  sojourn settings allow photos.example.com --everyone --keys --public-networks 10.1.0.0/16

The name of an app stands for its URL, and a rule for exactly that URL changes the app. A rule replaces the groups and \
credentials around it, but their conditions still apply: --factor 1 or --networks '' drops one. Where rules merely \
overlap, all must allow a request. If the rule exists, what --factor to --sign have set stays until you name that flag \
again, as in --keys=false.")]
    Allow(AllowArgs),
    /// Check whether a user can access a URL or an app, and show the rule that decides
    #[command(after_help = "\
Examples:
  sojourn settings check https://wiki.example.com/admin --user ada@example.com
  sojourn settings check api.example.com/v1/orders --method DELETE
  sojourn settings check kubectl --user ada

The exit status is 0 if access is allowed, and 1 if not. A URL is checked as forward auth would check it. For the \
name of an OIDC client, the command checks whether the user can sign in to it.")]
    Check(CheckArgs),
    /// Apply a configuration file, overriding changes made in the cluster
    #[command(after_help = "\
Examples:
  sojourn settings apply /etc/sojourn/sojourn.toml --dry-run
  sojourn settings apply sojourn.toml --replace
  sojourn settings apply --conflicts

Without a file, it applies the values with which this node started. Environment variables override the file, as they \
do at startup. Settings that are not in the file stay unchanged. The file then owns its rules and the access of its \
apps, so that commands no longer change them. If the nodes still use their local configuration, \
this file becomes the cluster-wide one.")]
    Apply {
        /// The configuration file
        file: Option<PathBuf>,
        /// Also remove what is not in the file, except for the apps and rules that commands have added
        #[arg(long)]
        replace: bool,
        /// Apply only the values that `sojourn status` lists as conflicts of this node
        #[arg(long, conflicts_with_all = ["file", "replace"])]
        conflicts: bool,
        #[command(flatten)]
        options: ChangeOptions,
    },
    /// Show what `apply --replace` would change; the exit status is 1 if there are differences
    #[command(after_help = "Example:\n  sojourn settings diff sojourn.toml")]
    Diff {
        /// The configuration file
        file: PathBuf,
        /// Print JSON
        #[arg(long)]
        json: bool,
    },
    /// Hand apps or rules from the configuration file to the cluster, so that commands and the console can change them
    #[command(after_help = "\
Examples:
  sojourn settings release apps.wiki
  sojourn settings release access.example.com/admin

The rules of an app are released with it. Nodes ignore them in their files, until `sojourn settings apply` takes them \
back.")]
    Release {
        /// Apps and rules, as `sojourn settings show` prints their keys
        #[arg(required = true, value_name = "KEY")]
        keys: Vec<String>,
    },
    /// Resolve conflicts of single values with configuration files in favour of the cluster
    #[command(after_help = "Example:\n  sojourn settings keep")]
    Keep,
    /// List recent changes, newest first
    #[command(after_help = "Example:\n  sojourn settings history --json")]
    History {
        /// Print JSON
        #[arg(long)]
        json: bool,
    },
    /// Undo a change
    #[command(after_help = "Examples:\n  sojourn settings undo\n  sojourn settings undo 12")]
    Undo {
        /// Its number in `sojourn settings history` [default: the last change]
        number: Option<u64>,
        /// Move an app back even if its URL then admits somebody new
        #[arg(long)]
        accept_gains: bool,
        /// Do not ask before the LDAP directory is removed
        #[arg(long)]
        yes: bool,
        /// Print JSON
        #[arg(long)]
        json: bool,
    },
    /// Confirm a change made in the admin console that would otherwise be undone after ten minutes
    #[command(after_help = "Example:\n  sojourn settings confirm")]
    Confirm,
}

#[derive(Debug, Clone, Copy, Args)]
pub(super) struct ChangeOptions {
    /// Check the change and print it, but do not make it
    #[arg(long)]
    dry_run: bool,
    /// Go on even if a moved app, or an entry that a file takes over, admits somebody new
    #[arg(long)]
    accept_gains: bool,
    /// Do not ask before the LDAP directory is removed
    #[arg(long)]
    yes: bool,
    /// Print JSON
    #[arg(long)]
    json: bool,
}

#[derive(Debug, Args)]
pub(super) struct SetArgs {
    /// Keys with their new values
    #[arg(value_name = "KEY=VALUE", required_unless_present = "stdin")]
    values: Vec<String>,
    /// Read the value of this key from standard input; for secrets
    #[arg(long, value_name = "KEY")]
    stdin: Option<String>,
    #[command(flatten)]
    options: ChangeOptions,
}

#[derive(Debug, Args)]
#[command(group = ArgGroup::new("who").required(true))]
pub(super) struct AllowArgs {
    /// Host with optional methods and path, such as 'GET,POST wiki.example.com/api'; the name of
    /// an app stands for its URL
    target: String,
    /// Allow members of these groups, separated by commas
    #[arg(long, value_name = "GROUPS", value_delimiter = ',', group = "who")]
    groups: Vec<String>,
    /// Allow every approved user
    #[arg(long, group = "who")]
    everyone: bool,
    /// Allow everyone, without sign-in
    #[arg(long, group = "who")]
    public: bool,
    /// Allow no person, only the service accounts of --clients
    #[arg(long, group = "who")]
    clients_only: bool,
    /// Send only these groups to the service, separated by commas [default: all]
    #[arg(long, value_name = "GROUPS", value_delimiter = ',')]
    send_groups: Option<Vec<String>>,
    #[command(flatten)]
    flags: RuleFlags,
    #[command(flatten)]
    options: ChangeOptions,
}

impl From<SettingsProblem> for Failure {
    fn from(problem: SettingsProblem) -> Self {
        SettingsProblems::from(problem).into()
    }
}

impl SettingsCommand {
    pub(super) fn run(self, common: &CommonArgs, out: &mut dyn Write) -> Result<(), Failure> {
        let (values, typed_keys, options) = match self {
            Self::Show { key, json } => return show(common, &key.unwrap_or_default(), json, out),
            Self::Set(set) => (set.read_values()?, set.list_keys(), set.options),
            Self::Unset { keys, options } => {
                let unset = keys.iter().map(|key| Ok((key.parse()?, Value::UNSET)));
                let values = unset.collect::<Result<SettingValues, Failure>>()?;
                (values, keys, options)
            }
            Self::Allow(allow) => {
                let edit = SettingsEdit {
                    is_dry_run: allow.options.dry_run,
                    app_options: allow.flags.to_edit(),
                    accepts_gains: allow.options.accept_gains,
                    typed_keys: vec![format!("access.{}", allow.target)],
                    ..allow.to_values(common)?.into()
                };
                return allow
                    .options
                    .submit(common, SettingsRequest::Change(edit), out);
            }
            Self::Check(check) => return check.run(common, out),
            Self::Apply {
                conflicts: true,
                options,
                ..
            } => {
                let is_dry_run = options.dry_run;
                return options.submit(common, SettingsRequest::ApplyConflicts { is_dry_run }, out);
            }
            Self::Apply {
                file,
                replace,
                options,
                ..
            } => {
                let file = ChosenFile {
                    accepts_gains: options.accept_gains,
                    is_dry_run: options.dry_run,
                    ..choose_file(file, replace)?
                };
                return options.submit(common, SettingsRequest::Apply(file), out);
            }
            Self::Diff { file, json } => return print_diff(common, file, json, out),
            Self::Release { keys } => return release(common, &keys, out),
            Self::Keep => {
                common.call_node::<()>(SettingsRequest::Keep)?;
                return Ok(writeln!(out, "the settings of the cluster stay")?);
            }
            Self::History { json } => return print_history(common, json, out),
            Self::Undo {
                number,
                accept_gains,
                yes,
                json,
            } => {
                let options = ChangeOptions {
                    dry_run: false,
                    accept_gains,
                    yes,
                    json,
                };
                let request = SettingsRequest::Undo {
                    revision: number,
                    accepts_gains: accept_gains,
                };
                return options.submit(common, request, out);
            }
            Self::Confirm => {
                common.call_node::<()>(SettingsRequest::Confirm)?;
                return Ok(writeln!(out, "confirmed")?);
            }
        };
        let edit = SettingsEdit {
            is_dry_run: options.dry_run,
            accepts_gains: options.accept_gains,
            typed_keys,
            ..values.into()
        };
        options.submit(common, SettingsRequest::Change(edit), out)
    }
}

impl ChangeOptions {
    fn submit(
        self,
        common: &CommonArgs,
        request: SettingsRequest,
        out: &mut dyn Write,
    ) -> Result<(), Failure> {
        if !self.dry_run && !self.yes {
            confirm_directory_removal(common, &request)?;
        }
        let is_of_file = matches!(request, SettingsRequest::Apply(_));
        let change: SettingsChange = common.call_node(request)?;
        if self.json {
            output::print_json(out, &change)?;
        } else if self.dry_run {
            print_values(&change, out)?;
            eprintln!("  hint: nothing was changed; run it without --dry-run");
        } else if is_of_file && changes_entries(&change) {
            print_values(&change, out)?;
            eprintln!("  hint: to take this back, apply the earlier file with --replace");
        } else {
            print_change(&change, out)?;
        }
        Ok(())
    }
}

/// Whether a change is about apps or rules. No undo changes those of a file.
fn changes_entries(change: &SettingsChange) -> bool {
    let values = change.values.iter();
    let mut keys = values.filter_map(|value| value.key.parse::<ValueKey>().ok());
    keys.any(|key| key.entry().is_some())
}

/// Asks if a request would remove the directory. Nobody would notice at once: its accounts stay enabled.
fn confirm_directory_removal(
    common: &CommonArgs,
    request: &SettingsRequest,
) -> Result<(), Failure> {
    let is_removal =
        |(key, value): (&ValueKey, &Value)| key.setting() == Setting::Providers && value.is_unset();
    let mut dry_run = request.clone();
    match &mut dry_run {
        SettingsRequest::Change(edit) if edit.values.iter().any(is_removal) => {
            edit.is_dry_run = true
        }
        SettingsRequest::Apply(file) if file.replaces_all => file.is_dry_run = true,
        SettingsRequest::Undo { revision, .. } => return confirm_undo(common, *revision),
        _ => return Ok(()),
    }
    let change: SettingsChange = common.call_node(dry_run)?;
    let mut access = change.access.iter();
    let Some(removal) = access.find(|it| it.directory().is_some_and(|(_, place)| place.is_none()))
    else {
        return Ok(());
    };
    ask_to_remove_directory(&removal.to_string())
}

/// Asks if the change that an undo takes back has added the directory. An undo has no dry run.
fn confirm_undo(common: &CommonArgs, revision: Option<u64>) -> Result<(), Failure> {
    let history: Vec<SettingsChange> = common.call_node(SettingsRequest::History)?;
    let is_undone = |change: &SettingsChange| revision.is_none_or(|it| it == change.revision);
    let Some(change) = history.into_iter().find(is_undone) else {
        return Ok(());
    };
    let mut urls = change.values;
    urls.retain(|value| {
        let key = value.key.parse::<ValueKey>();
        key.is_ok_and(|key| key.member() == Some(Member::LdapUrls))
    });
    let had_none = |before: &Json| before.as_array().is_none_or(Vec::is_empty);
    if urls.is_empty() || !urls.iter().all(|value| had_none(&value.before)) {
        return Ok(());
    }
    ask_to_remove_directory(
        "the undo removes the directory, and its accounts become local ones without a password",
    )
}

fn ask_to_remove_directory(removal: &str) -> Result<(), Failure> {
    if std::io::stdin().is_terminal() && confirm(&format!("{removal}. Remove it?"))? {
        return Ok(());
    }
    let hint = "to remove the directory, add --yes";
    Err(Failure::because("nothing was changed", removal, hint))
}

impl SetArgs {
    fn list_keys(&self) -> Vec<String> {
        let pairs = self.values.iter().filter_map(|pair| pair.split_once('='));
        let keys = pairs.map(|(key, _value)| key.trim().to_owned());
        keys.chain(self.stdin.clone()).collect()
    }

    fn read_values(&self) -> Result<SettingValues, Failure> {
        let mut texts: Vec<(ValueKey, String)> = Vec::new();
        for argument in &self.values {
            // the argument may be a secret in the wrong place
            let usage = "an argument has no =\n  hint: write KEY=VALUE, without blanks around =";
            let (key, text) = argument
                .split_once('=')
                .ok_or(Failure::Usage(usage.into()))?;
            let key: ValueKey = key.trim().parse()?;
            if key.kind().is_secret() && !text.is_empty() {
                return Err(Failure::Usage(format!(
                    "{key} is a secret, and other users of this machine can see arguments\n  hint: printf %s \
                     \"$SECRET\" | sojourn settings set --stdin {key}"
                )));
            }
            match texts.iter_mut().find(|(earlier, _)| *earlier == key) {
                Some((_, earlier)) => *earlier = format!("{earlier}\n{text}"),
                None => texts.push((key, text.to_owned())),
            }
        }
        if let Some(key) = &self.stdin {
            texts.push((key.parse()?, read_secret_lines()?));
        }
        let mut values = SettingValues::default();
        for (key, text) in texts {
            enter_text(&mut values, key, &text)?;
        }
        Ok(values)
    }
}

impl AllowArgs {
    fn to_values(&self, common: &CommonArgs) -> Result<SettingValues, Failure> {
        let trim = |names: &Vec<String>| names.iter().map(|name| name.trim().to_owned()).collect();
        let groups: Vec<String> = trim(&self.groups);
        let policy = Policy {
            send_groups: self.send_groups.as_ref().map(trim),
            ..if self.public {
                Policy::public()
            } else if self.clients_only {
                Policy::clients_only()
            } else {
                Policy::for_groups(groups)
            }
        };
        let key = ValueKey::Rule(Target::parse(&self.target)?);
        let enter = |present: &Json| -> Result<SettingValues, Failure> {
            let table = self.flags.to_edit().edit_rule(present, &policy);
            let mut values = SettingValues::default();
            values.enter(key.clone(), table)?;
            Ok(values)
        };
        // a wrong flag is reported even if no node runs; `--networks` may be about machines that the rule has
        let clients = self.clients_only.then_some(["any"]);
        enter(&serde_json::json!({ "clients": clients }))?;
        let settings: SettingsView = common.call_node(SettingsRequest::Show)?;
        let values = enter(&settings.value_of(&key))?;
        Ok(values)
    }
}

fn show(common: &CommonArgs, start: &str, json: bool, out: &mut dyn Write) -> Result<(), Failure> {
    let mut settings: SettingsView = common.call_node(SettingsRequest::Show)?;
    let bare = |key: &str| key.replace('"', "");
    let is_wanted = |key: &ValueKey| bare(&key.to_string()).starts_with(&bare(start));
    settings.values.retain(|it| is_wanted(&it.key));
    if json {
        return Ok(output::print_json(out, &settings)?);
    }
    let has_members = |at: usize, key: &ValueKey| {
        let next = settings.values.get(at + 1);
        next.is_some_and(|next| key.member().is_none() && next.key.table() == *key)
    };
    for (at, it) in settings.values.iter().enumerate() {
        let remark = if it.is_default { "  # default" } else { "" };
        if !has_members(at, &it.key) {
            let line = format!("{} = {}{remark}", it.key, describe(&it.value));
            writeln!(out, "{}", replace_control_chars(&line))?;
        }
    }
    if !settings.in_cluster {
        eprintln!(
            "note: these are the settings of this node; `sojourn status` says why the cluster has none yet"
        );
    }
    if let Some(trial) = settings.trial {
        let keys = replace_control_chars(&trial.keys.join(", "));
        let time = format_time(trial.undo_at);
        eprintln!(
            "note: the change of {keys} is undone at {time}\n  hint: `sojourn settings confirm` keeps it"
        );
    }
    Ok(())
}

fn print_history(common: &CommonArgs, json: bool, out: &mut dyn Write) -> Result<(), Failure> {
    let changes: Vec<SettingsChange> = common.call_node(SettingsRequest::History)?;
    if json {
        return Ok(output::print_json(out, &changes)?);
    }
    for change in changes {
        let by = replace_control_chars(&change.by);
        let author = match change.way {
            ChangeWay::File => format!("the file of {by}"),
            ChangeWay::Command => "a command".to_owned(),
            ChangeWay::Page => format!("{by} on a page"),
            ChangeWay::Api => format!("{by} with a token"),
            ChangeWay::Timeout => "not confirmed in time".to_owned(),
        };
        let time = format_time(change.at);
        writeln!(out, "{}  {time}  {author}", change.revision)?;
        for value in &change.values {
            writeln!(out, "    {}", describe_change(value))?;
        }
    }
    Ok(())
}
