//! `sojourn group`: groups, their members, and what they may open.

use std::io::Write;

use clap::Subcommand;
use serde::Serialize;
use sojourn_control::protocol::{AccountView, GroupChange, GroupView, membership_edit};
use sojourn_control::{GroupRequest, UserRequest};

use super::settings::change_output::print_change;
use super::terminal::output::{self, replace_control_chars};
use super::{CommonArgs, Failure};

#[derive(Debug, Subcommand)]
pub(super) enum GroupCommand {
    /// Add a group, or change its description
    #[command(
        after_help = "Example:\n  sojourn group add staff --description 'Everyone who works here'"
    )]
    Add {
        /// Name of the group; services receive it
        name: String,
        /// What the group is for
        #[arg(long, value_name = "TEXT")]
        description: Option<String>,
    },
    /// List all groups: those defined in the settings, with members, or used in an access rule
    #[command(after_help = "Example:\n  sojourn group list --json")]
    List {
        /// Print JSON
        #[arg(long)]
        json: bool,
    },
    /// Show a group, its members and what it can access
    #[command(after_help = "Example:\n  sojourn group show staff")]
    Show {
        /// Name of the group
        name: String,
        /// Print JSON
        #[arg(long)]
        json: bool,
    },
    /// Add people to a group
    #[command(after_help = "Example:\n  sojourn group join staff ada@example.com bob")]
    Join {
        /// Name of the group
        name: String,
        /// Email addresses or usernames
        #[arg(required = true, value_name = "PERSON")]
        people: Vec<String>,
    },
    /// Remove people from a group
    #[command(after_help = "Example:\n  sojourn group leave staff ada@example.com")]
    Leave {
        /// Name of the group
        name: String,
        /// Email addresses or usernames
        #[arg(required = true, value_name = "PERSON")]
        people: Vec<String>,
    },
    /// Give a group access to a service; if it was open to all users, only this group keeps access
    #[command(after_help = "\
Examples:
  sojourn group allow staff wiki.example.com
  sojourn group allow hr wiki/payroll
  sojourn group allow ops kubectl

The groups that have access there keep it. A page without a rule gets one, which accepts no keys or other credentials. \
To give a page to one group alone, use `sojourn settings allow`.")]
    Allow {
        /// Name of the group
        name: String,
        /// Host with optional methods and path, such as 'GET,POST wiki.example.com/api'; the
        /// name of an app stands for its URL
        #[arg(value_name = "TARGET")]
        target: String,
    },
    /// Remove a group from an app or an access rule that lists several groups
    #[command(after_help = "Example:\n  sojourn group disallow guests wiki.example.com")]
    Disallow {
        /// Name of the group
        name: String,
        /// Host and path, as `sojourn group show` prints them; or the name of an app
        #[arg(value_name = "TARGET")]
        target: String,
    },
    /// Remove a group that has no members and is not used in any access rule
    #[command(after_help = "Example:\n  sojourn group remove guests")]
    Remove {
        /// Name of the group
        name: String,
    },
}

/// A group and the addresses of its members as JSON.
#[derive(Serialize)]
struct ShownGroup {
    #[serde(flatten)]
    group: GroupView,
    people: Vec<String>,
}

impl GroupCommand {
    pub(super) fn run(self, common: &CommonArgs, out: &mut dyn Write) -> Result<(), Failure> {
        let (name, change) = match self {
            Self::List { json } => return print_groups(common, json, out),
            Self::Show { name, json } => return print_group(common, &name, json, out),
            Self::Join { name, people } => return set_membership(common, &name, people, true, out),
            Self::Leave { name, people } => {
                return set_membership(common, &name, people, false, out);
            }
            Self::Add { name, description } => (name, GroupChange::Describe(description)),
            Self::Allow { name, target } => (name, GroupChange::Allow(target)),
            Self::Disallow { name, target } => (name, GroupChange::Disallow(target)),
            Self::Remove { name } => (name, GroupChange::Remove),
        };
        let change = common.call_node(GroupRequest::Change { name, change })?;
        Ok(print_change(&change, out)?)
    }
}

fn set_membership(
    common: &CommonArgs,
    group: &str,
    people: Vec<String>,
    joins: bool,
    out: &mut dyn Write,
) -> Result<(), Failure> {
    let mut node = common.connect()?;
    // a misspelled name must not become a group that opens nothing
    let shown: GroupView = node.call(GroupRequest::Show {
        name: group.to_owned(),
    })?;
    for email in people {
        let edit = membership_edit(group, joins);
        let account: AccountView = node.call(UserRequest::Edit { email, edit })?;
        let state = if joins { "is in" } else { "is not in" };
        let line = format!("{} {state} {group}", account.email);
        writeln!(out, "{}", replace_control_chars(&line))?;
        let email = replace_control_chars(&account.email);
        if joins && !account.verified {
            eprintln!(
                "warning: {email} is not verified, so anybody may have signed up with it\n  hint: check that the account is \
                 that person's; `sojourn group leave` takes it out again"
            );
        }
        if !joins && shown.listed.contains(&account.email) {
            eprintln!(
                "warning: the members of this group in the settings still list {email}\n  hint: remove the address there, too"
            );
        }
    }
    Ok(())
}

fn list_targets(group: &GroupView) -> String {
    let targets: Vec<&str> = group.rules.iter().map(|rule| &*rule.door).collect();
    targets.join(", ")
}

fn print_groups(common: &CommonArgs, json: bool, out: &mut dyn Write) -> Result<(), Failure> {
    let groups: Vec<GroupView> = common.call_node(GroupRequest::List)?;
    let row = |group: GroupView| {
        let targets = list_targets(&group);
        vec![
            group.name,
            group.members.to_string(),
            targets,
            group.description,
        ]
    };
    let header = ["NAME", "MEMBERS", "OPENS", "DESCRIPTION"];
    output::print_list(out, json, [Ok(groups)], &header, row)
}

fn print_group(
    common: &CommonArgs,
    name: &str,
    json: bool,
    out: &mut dyn Write,
) -> Result<(), Failure> {
    let group: GroupView = common.call_node(GroupRequest::Show {
        name: name.to_owned(),
    })?;
    let mut people = Vec::new();
    let request = |after| GroupRequest::Members {
        name: name.to_owned(),
        after,
    };
    for page in common.pages::<AccountView, _>(request)? {
        people.extend(page?.into_iter().map(|account| account.email));
    }
    if json {
        return Ok(output::print_json(out, &ShownGroup { group, people })?);
    }
    let mut pairs = vec![
        ("name", group.name.clone()),
        ("description", group.description.clone()),
        ("opens", list_targets(&group)),
    ];
    pairs.extend(people.into_iter().map(|email| ("member", email)));
    pairs.extend(group.awaited.into_iter().map(|email| ("awaited", email)));
    Ok(output::print_pairs(out, &pairs)?)
}
