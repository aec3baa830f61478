//! Groups: their descriptions, their members, and what they may open.
//!
//! A group exists if the settings describe it, a rule or an open invitation names it, or an account is
//! a member. So a file or an undo cannot hide a group that somebody is about to join. Accounts store
//! their groups, which have no column: the user index counts and lists the members.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use sojourn_access::{AccessEntries, Entry, OptionsEdit};
use sojourn_base::config::{
    Collection, Member, Policy, Setting, SettingValues, Target, Value, group_name_error,
};
use sojourn_base::error::{Error, ObjectKind, Result};
use sojourn_base::text::text;
use utoipa::ToSchema;

use super::app_access::{complete_apps, no_host_error};
use super::app_names::{find_named_app, resolve_app_name};
use super::listed_rules::{reopen, to_rule_policy};
use super::rule_edits::enter_rules;
use super::rule_port::check_port;
use super::views::{RuleView, SettingsChange};
use super::{Settings, invalid_setting};
use crate::actor::Actor;
use crate::settings_store::StoredSettings;
use crate::{AccountSearchResult, PeopleFilter, UserEdit};

/// A group, and what it may open.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct GroupView {
    pub name: String,
    pub description: String,
    /// The number of accounts in it.
    pub members: u64,
    /// Addresses in the settings that join as soon as they belong to a verified account.
    pub awaited: Vec<String>,
    /// All addresses in its `members` in the settings.
    #[serde(default)]
    #[schema(required = true)]
    pub listed: Vec<String>,
    /// The rules that name it.
    pub rules: Vec<RuleView>,
}

/// A change of a group's description or access, or its removal. Members change through their accounts.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum GroupChange {
    /// Creates the group or sets its description. `None` keeps an existing description.
    Describe(Option<String>),
    /// Gives the group access to a target, such as `wiki.example.com/admin`, or to the app with this name.
    /// Its other groups stay. If the target was open to every approved user, only this group has access afterwards.
    Allow(String),
    /// Removes the group from those that may open this target or app.
    Disallow(String),
    Remove,
}

impl Settings {
    /// All groups, sorted by name.
    ///
    /// # Errors
    /// `Unavailable` if the leader cannot be reached.
    pub async fn show_groups(&self) -> Result<Vec<GroupView>> {
        let (values, entries) = self.load_shown().await?;
        let mut groups: BTreeMap<String, GroupView> = BTreeMap::new();
        for (name, count) in self.administration.user_index.count_members().await? {
            groups.entry(name).or_default().members = count;
        }
        for invitation in self.invitations.list_invitations_with_groups().await? {
            for name in invitation.groups {
                groups.entry(name).or_default();
            }
        }
        for name in values.names_in(Setting::Groups) {
            let group = groups.entry(name.to_owned()).or_default();
            group.description = values.text(&Member::GroupDescription.of(name)).to_owned();
            let listed = values
                .texts(&Member::GroupMembers.of(name))
                .into_iter()
                .flatten();
            group.listed = listed.map(str::to_lowercase).collect();
        }
        let entries = reopen(&values, &entries);
        for rule in entries.list().into_iter().map(RuleView::of_entry) {
            for name in &rule.groups {
                let group = groups.entry(name.to_owned()).or_default();
                group.rules.push(rule.clone());
            }
        }
        for ((name, address), joins) in
            &self.settings_store.stored_settings().record.pending_members
        {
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
        group.ok_or(Error::NotFound(ObjectKind::Group))
    }

    /// Up to `limit` members of a group, sorted by email address, starting after the address `after`.
    ///
    /// # Errors
    /// `Internal`.
    pub async fn list_members(
        &self,
        group: &str,
        after: &str,
        limit: u32,
    ) -> Result<AccountSearchResult> {
        let filter = PeopleFilter {
            groups: vec![group.to_owned()],
            ..PeopleFilter::default()
        };
        self.administration
            .search_accounts(Actor::System, filter, "", after, limit)
            .await
    }

    /// Creates, describes or removes a group, or changes what the group may open.
    ///
    /// # Errors
    /// `NotFound`; `Conflict` if a rule would lose its last group, or if a group that is in use would be
    /// removed; those of [`Settings::change_settings`].
    pub async fn change_group(
        &self,
        actor: Actor<'_>,
        name: &str,
        change: GroupChange,
    ) -> Result<SettingsChange> {
        if let Some(message) = group_name_error(name) {
            let field = "name";
            return Err(Error::Invalid { field, message });
        }
        if change == GroupChange::Remove {
            // accounts would keep the name, and a later group of that name would have members
            let count = self.show_group(name).await?.members;
            if count > 0 {
                return Err(Error::Conflict(text!(
                    "refusal-group-members",
                    count = count
                )));
            }
            self.check_nobody_is_invited(name).await?;
        }
        self.submit_settings(actor, false, |before, _| {
            before.check_is_in_cluster()?;
            to_values(name, &change, before)
        })
        .await
    }

    /// Refuses to remove a group that an open invitation names: the invited user would bring the group
    /// back.
    pub(super) async fn check_nobody_is_invited(&self, group: &str) -> Result<()> {
        // another node may have made one just now
        self.log.refresh().await?;
        let mut open = self.invitations.list_invitations_with_groups().await?;
        open.retain(|invitation| invitation.groups.iter().any(|name| name == group));
        let whom = match &open[..] {
            [] => return Ok(()),
            [only] => only.email.clone(),
            [first, others @ ..] => format!("{} and {} more", first.email, others.len()),
        };
        Err(Error::Conflict(format!(
            "this group is in an open or expired invitation for {whom}; hint: withdraw it first, with `sojourn user invite EMAIL --withdraw`"
        ).into()))
    }

    /// Reports the effects of giving the group `name` access to `target`, and stores nothing.
    ///
    /// # Errors
    /// As for [`Settings::change_group`].
    pub async fn preview_allow(
        &self,
        actor: Actor<'_>,
        name: &str,
        target: &str,
    ) -> Result<SettingsChange> {
        let change = GroupChange::Allow(target.to_owned());
        self.submit_settings(actor, true, |before, _| {
            before.check_is_in_cluster()?;
            to_values(name, &change, before)
        })
        .await
    }

    /// Keeps only the `names` of groups without members, for a warning about misspelled groups.
    /// If counting the members fails, no name is kept, and there is no warning.
    pub(super) async fn retain_empty_groups(&self, names: &mut Vec<String>) {
        if !names.is_empty() {
            let counts = self.administration.user_index.count_members().await;
            names.retain(|name| counts.as_ref().is_ok_and(|it| !it.contains_key(name)));
        }
    }
}

/// The groups that apps or rules name `after` a change but not `before`, and that have no `[groups.NAME]` table.
/// Such a name may be a typo.
pub(super) fn find_new_names(before: &SettingValues, after: &SettingValues) -> Vec<String> {
    let [earlier, now] = [before, after].map(|values| {
        let of_rules = values.rules().flat_map(|(_, policy)| policy.groups());
        let apps = values.names_with(Member::AppGroups);
        let of_apps = apps.filter_map(|name| values.texts(&Member::AppGroups.of(name)));
        of_rules
            .chain(of_apps.flatten())
            .collect::<BTreeSet<&str>>()
    });
    let new = now
        .difference(&earlier)
        .filter(|it| !after.contains(&Collection::Groups.of(it)));
    new.map(|name| (*name).to_owned()).collect()
}

/// Builds the edit that adds a user to `group` if `joins` is true, and otherwise removes them.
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

fn to_values(name: &str, change: &GroupChange, before: &StoredSettings) -> Result<SettingValues> {
    let table = Collection::Groups.of(name);
    Ok(match change {
        GroupChange::Describe(None) => SettingValues::single(table, Value::table()),
        GroupChange::Describe(Some(text)) => {
            SettingValues::single(Member::GroupDescription.of(name), text.trim())
        }
        GroupChange::Allow(target) => store_groups(before, |entries| allow(name, target, entries))?,
        GroupChange::Disallow(target) => {
            store_groups(before, |entries| disallow(name, target, entries))?
        }
        GroupChange::Remove => {
            let entries = reopen(&before.values, before.entries());
            let mut rules = entries.list().into_iter();
            if let Some(entry) = rules.find(|entry| list_groups(entry).contains(name)) {
                let target = entry.target().to_string();
                return Err(Error::Conflict(text!(
                    "refusal-group-in-rule",
                    target = target
                )));
            }
            for app in &entries.apps {
                if app
                    .connection
                    .backend
                    .user_groups
                    .iter()
                    .any(|it| it == name)
                {
                    let why = format!(
                        "the app {} may assign this group\nhint: take it out of the app's user_groups first",
                        app.name
                    );
                    return Err(Error::Conflict(why.into()));
                }
            }
            SettingValues::single(table, Value::UNSET)
        }
    })
}

fn parse_target(target: &str) -> Result<Target> {
    Target::parse(target).map_err(|problem| invalid_setting("door", problem))
}

/// Stores what `edit` enters as `sojourn app set` and `sojourn settings allow` would.
fn store_groups(
    before: &StoredSettings,
    edit: impl Fn(&AccessEntries) -> Result<SettingValues>,
) -> Result<SettingValues> {
    let entries = reopen(&before.values, before.entries());
    let mut values = enter_rules(before, &edit(&entries)?, &OptionsEdit::default())?;
    complete_apps(before, &mut values)?;
    Ok(values)
}

fn allow(group: &str, typed: &str, entries: &AccessEntries) -> Result<SettingValues> {
    let (target, present) = find_entries(typed, entries)?;
    let mut values = SettingValues::default();
    if present.is_empty() {
        // only groups that pass each of the entries around it, because the new rule replaces them all
        let lists = entries.rule_on_target(&target).audience().to_view().groups;
        let mut groups = lists.concat();
        groups.retain(|name| lists.iter().all(|list| list.contains(name)));
        groups.push(group.to_owned());
        values.insert_rule(target, Policy::for_groups(groups));
    }
    for entry in present {
        let mut groups = list_groups(entry);
        groups.insert(group);
        enter_groups(entry, groups, entries, &mut values);
    }
    Ok(values)
}

fn disallow(group: &str, typed: &str, entries: &AccessEntries) -> Result<SettingValues> {
    let (_, present) = find_entries(typed, entries)?;
    let mut values = SettingValues::default();
    for entry in present {
        let mut groups = list_groups(entry);
        if !groups.remove(group) {
            continue;
        }
        // without groups, the entry would admit every approved user
        if groups.is_empty() {
            return Err(Error::Conflict(text!("refusal-group-last", target = typed)));
        }
        enter_groups(entry, groups, entries, &mut values);
    }
    if values.is_empty() {
        return Err(Error::NotFound(ObjectKind::GroupRule));
    }
    Ok(values)
}

/// The target that an operator means, and the entries there. Of apps that differ in their port, a name chooses one.
fn find_entries<'e>(typed: &str, entries: &'e AccessEntries) -> Result<(Target, Vec<&'e Entry>)> {
    check_port("door", typed, entries)?;
    let typed = parse_target(typed)?;
    let app = find_named_app(entries, &typed);
    let target = resolve_app_name(entries, typed.clone());
    if app.is_some() && target == typed {
        return Err(no_host_error());
    }
    let Some(app) = app.filter(|_| typed.is_whole_scope()) else {
        let present = entries.at(&target);
        return Ok((target, present));
    };
    let entrance = entries.targets_of(&app.name).first().unwrap_or(&target);
    let mut present = entries.at(entrance);
    present.retain(|entry| entry.is_of_app(&app.name));
    Ok((target, present))
}

fn list_groups(entry: &Entry) -> BTreeSet<&str> {
    entry.policy().groups().collect()
}

/// Gives an entry these groups, in the app or the rule that has its present ones. Its options stay.
fn enter_groups(
    entry: &Entry,
    groups: BTreeSet<&str>,
    entries: &AccessEntries,
    values: &mut SettingValues,
) {
    let app = entry.app.as_deref().and_then(|name| entries.app(name));
    if let Some(app) = app.filter(|app| app.wanted.is_some() && !entry.policy().is_public()) {
        values.insert(Member::AppGroups.of(&app.name), Vec::from_iter(groups));
        return;
    }
    let people = Policy::for_groups(groups).with_options(&entry.policy().options());
    let policy = to_rule_policy(entry).with_permits_of(people);
    values.insert_rule(entry.target().clone(), policy);
}
