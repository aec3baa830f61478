//! Groups: what the settings say about a group, in a table `[groups.NAME]`.
//!
//! Accounts store their groups themselves, so a group needs no table to exist. `members` names people
//! who may not have an account yet: each joins once the address is verified.

use super::access::group_name_error;
use super::layers::MergedSettings;
use super::mail;
use super::member::{Member, ValueKind};
use super::problem::SettingsProblem;
use super::table_reader::{TableReader, read_tables};
use crate::limits;

pub(super) const MEMBERS: [Member; 2] = [
    Member::new("description", ValueKind::Text, "what the group is for"),
    Member::new(
        "members",
        ValueKind::List,
        "e-mail addresses; each account joins once its address is verified, and leaves when the address leaves this \
         list",
    ),
];

/// Checks the tables of all groups.
pub(super) fn check_groups(merged: &MergedSettings, problems: &mut Vec<SettingsProblem>) {
    read_tables(merged, "groups", &[], problems, check_group);
}

fn check_group(table: &mut TableReader<'_>) {
    if let Some(why) = group_name_error(&table.key.name) {
        table.refuse("", "has a name that cannot be used", why.to_string());
    }
    table.text("description", limits::DESCRIPTION_CHARS_MAX);
    let members = table.texts("members");
    if let Some(wrong) = members.iter().find(|it| mail::parse_address(it).is_err()) {
        let hint = format!("\"{wrong:.64}\" is none; `sojourn group join` also takes user names");
        table.refuse("members", "is not a list of e-mail addresses", hint);
    }
}
