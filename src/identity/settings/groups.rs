//! Groups: their descriptions, their members, and what they may open.
//!
//! A group exists if the settings describe it, a rule names it, or an account is in it. Accounts store
//! their groups, which have no column: counting and listing members reads the users in parts.

use std::collections::{BTreeMap, BTreeSet};
use std::io;

use serde::{Deserialize, Serialize};
use serde_json::{Map, Value as Json};
use utoipa::ToSchema;

use super::host_rules::insert_keeping_restrictions;
use super::invalid_setting;
use super::views::{RuleView, SettingsChange};
use crate::config::{AccessRule, SharedValues, ValueKey, group_name_error};
use crate::error::{Error, Result};
use crate::identity::settings_store::Author;
use crate::identity::{AccountSearchResult, Identity, UserEdit};
use crate::state::{UserRow, Users, format};
use crate::text::text;

/// Users that are read at once. Sign-ins get the database in between.
const PART_ROWS: u32 = 500;

/// A group, and what it may open.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct GroupView {
    pub name: String,
    pub description: String,
    /// The number of accounts in it.
    pub members: u64,
    /// Addresses in the settings that join as soon as they belong to a verified account.
    pub awaited: Vec<String>,
    /// The rules that name it.
    pub rules: Vec<RuleView>,
}

/// A change of a group, except of its members.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum GroupChange {
    /// Adds the group. `None` keeps the description of one that exists.
    Describe(Option<String>),
    /// Lets it pass a door. If no group was named there, all others can no longer pass.
    Allow(String),
    /// Takes it out of the rule for a door.
    Disallow(String),
    Remove,
}

impl Identity {
    /// All groups, sorted by name.
    ///
    /// # Errors
    /// `Unavailable` if the leader cannot be reached.
    pub async fn show_groups(&self) -> Result<Vec<GroupView>> {
        let values = self.load_shown_values().await?;
        let mut groups: BTreeMap<String, GroupView> = BTreeMap::new();
        for (name, count) in self.query_users(count_members).await? {
            groups.entry(name).or_default().members = count;
        }
        for (key, _) in values.of_setting("groups") {
            let description = values.text(&key.with_member("description"));
            groups.entry(key.name.clone()).or_default().description = description.to_owned();
        }
        for rule in values.rules() {
            for name in &rule.groups {
                let group = groups.entry(name.clone()).or_default();
                group.rules.push(RuleView::of(&rule));
            }
        }
        for ((name, address), joins) in &self.stored_settings().record.pending_members {
            if let Some(group) = groups.get_mut(name).filter(|_| *joins) {
                group.awaited.push(address.clone());
            }
        }
        let with_name = |(name, group)| GroupView { name, ..group };
        Ok(groups.into_iter().map(with_name).collect())
    }

    /// # Errors
    /// `NotFound`; `Unavailable` if the leader cannot be reached.
    pub async fn show_group(&self, name: &str) -> Result<GroupView> {
        let mut groups = self.show_groups().await?.into_iter();
        let group = groups.find(|group| group.name == name);
        group.ok_or(Error::NotFound("group"))
    }

    /// Up to `limit` members of a group, sorted by address, starting after `after`.
    ///
    /// # Errors
    /// `Internal`.
    pub async fn list_members(
        &self,
        group: &str,
        after: &str,
        limit: u32,
    ) -> Result<AccountSearchResult> {
        let group = group.to_owned();
        let after = after.to_owned();
        let rows = self.query_users(move |users| {
            let mut members = Vec::new();
            read_users(users, after, |row| {
                members.extend(Some(row).filter(|row| row.user.groups.contains(&group)));
                members.len() <= limit as usize
            })?;
            Ok(members)
        });
        self.to_search_result(rows.await?, limit).await
    }

    /// # Errors
    /// `NotFound`; `Conflict` if a rule would lose its last group, or if a group that is in use would be
    /// removed; those of [`Identity::change_settings`].
    pub async fn change_group(
        &self,
        author: Author<'_>,
        name: &str,
        change: GroupChange,
    ) -> Result<SettingsChange> {
        if let Some(message) = group_name_error(name) {
            let field = "name";
            return Err(Error::Invalid { field, message });
        }
        if change == GroupChange::Remove {
            self.log.needs(format::SETTINGS)?;
            // accounts would keep the name, and a later group of that name would have members
            let count = self.show_group(name).await?.members;
            if count > 0 {
                return Err(Error::Conflict(text!(
                    "refusal-group-members",
                    count = count
                )));
            }
        }
        self.submit_settings(author, false, |before, _| {
            before.check_is_in_cluster()?;
            to_values(name, &change, &before.values)
        })
        .await
    }

    /// Removes the groups that have members. It serves a warning, so a failure removes all.
    pub(super) async fn retain_empty_groups(&self, names: &mut Vec<String>) {
        if !names.is_empty() {
            let counts = self.query_users(count_members).await;
            names.retain(|name| counts.as_ref().is_ok_and(|it| !it.contains_key(name)));
        }
    }
}

/// The groups that a change names in rules for the first time, and that no table describes.
pub(super) fn find_new_names(before: &SharedValues, after: &SharedValues) -> Vec<String> {
    let names = |values: &SharedValues| -> BTreeSet<String> {
        let rules = values.of_setting("access");
        let lists = rules.filter_map(|(_, rule)| rule["groups"].as_array());
        let names = lists.flatten().filter_map(Json::as_str);
        names.map(str::to_owned).collect()
    };
    let earlier = names(before);
    let is_described = |name: &String| after.contains(&ValueKey::of_table("groups", name));
    let is_new = |name: &String| !earlier.contains(name) && !is_described(name);
    names(after).into_iter().filter(is_new).collect()
}

/// The edit by which an account joins a group, or leaves it.
pub fn membership_edit(group: &str, joins: bool) -> UserEdit {
    let mut edit = UserEdit::default();
    let list = if joins {
        &mut edit.add_groups
    } else {
        &mut edit.remove_groups
    };
    list.push(group.to_owned());
    edit
}

fn to_values(name: &str, change: &GroupChange, before: &SharedValues) -> Result<SharedValues> {
    let table = ValueKey::of_table("groups", name);
    let find_rule = |door: &str| -> Result<AccessRule> {
        let open = AccessRule::at_door(door).map_err(|it| invalid_setting("door", it))?;
        Ok(before.find_rule(&ValueKey::of_rule(&open)).unwrap_or(open))
    };
    let names_group = |rule: &AccessRule| rule.groups.iter().any(|group| group == name);
    let mut values = SharedValues::default();
    match change {
        GroupChange::Describe(None) => values.insert(table, Map::new().into()),
        GroupChange::Describe(Some(text)) => {
            values.insert(table.with_member("description"), text.trim().into());
        }
        GroupChange::Allow(door) => {
            let mut rule = find_rule(door)?;
            rule.is_public = false;
            rule.groups.push(name.to_owned());
            let rules: Vec<AccessRule> = before.rules().collect();
            insert_keeping_restrictions(&rule, &rules, &mut values);
        }
        GroupChange::Disallow(door) => {
            let mut rule = Some(find_rule(door)?).filter(names_group);
            let rule = rule
                .as_mut()
                .ok_or(Error::NotFound("rule for this group"))?;
            rule.groups.retain(|group| group != name);
            if rule.groups.is_empty() {
                let door = rule.door();
                return Err(Error::Conflict(text!("refusal-group-last", door = door)));
            }
            values.insert_rule(rule);
        }
        GroupChange::Remove => match before.rules().find(names_group) {
            Some(rule) => {
                let door = rule.door();
                return Err(Error::Conflict(text!("refusal-group-in-rule", door = door)));
            }
            None => values.insert(table, Json::Null),
        },
    }
    Ok(values)
}

fn count_members(users: &Users) -> io::Result<BTreeMap<String, u64>> {
    let mut counts = BTreeMap::new();
    read_users(users, String::new(), |row| {
        for group in &row.user.groups {
            *counts.entry(group.clone()).or_default() += 1;
        }
        true
    })?;
    Ok(counts)
}

/// Passes the users after an address to `wants_more`, until it returns false.
fn read_users(
    users: &Users,
    mut after: String,
    mut wants_more: impl FnMut(UserRow) -> bool,
) -> io::Result<()> {
    loop {
        let rows = users.list(&after, PART_ROWS)?;
        let Some(last) = rows.last() else {
            return Ok(());
        };
        after.clone_from(&last.user.email);
        if !rows.into_iter().all(&mut wants_more) {
            return Ok(());
        }
    }
}
