//! Groups: their descriptions, their members, and what they may open.
//!
//! A group exists if the settings describe it, a rule or an open invitation names it, or an account is
//! a member. So a file or an undo cannot hide a group that somebody is about to join. Accounts store
//! their groups, which have no column: the user index counts and lists the members.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use sojourn_access::entries::target_of_url;
use sojourn_base::config::{
    Collection, Member, Policy, RuleScope, Setting, SettingValues, Target, Value, ValueKey,
    group_name_error,
};
use sojourn_base::error::{Error, ObjectKind, Result};
use sojourn_base::text::text;
use utoipa::ToSchema;

use super::app_access::{find_named_app, not_a_host_error};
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
    /// If the target was open to every approved user, only this group has access afterwards.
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
        let values = self.load_shown_values().await?;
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
        for rule in RuleView::list(&values.to_rules()) {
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
        self.submit_settings(actor, false, |before, draft| {
            before.check_is_in_cluster()?;
            draft.intent.keeps_conditions = true;
            draft.intent.names_only_groups = true;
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
        self.submit_settings(actor, true, |before, draft| {
            before.check_is_in_cluster()?;
            draft.intent.keeps_conditions = true;
            draft.intent.names_only_groups = true;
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

/// The groups that rules name `after` a change but not `before`, and that have no `[groups.NAME]` table.
/// Such a name may be a typo.
pub(super) fn find_new_names(before: &SettingValues, after: &SettingValues) -> Vec<String> {
    let [earlier, now] = [before, after].map(|values| {
        let groups = values.rules().flat_map(|(_, policy)| policy.groups());
        groups.collect::<BTreeSet<&str>>()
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
        GroupChange::Allow(target) => edit_groups(parse_target(target)?, before, |groups| {
            groups.insert(name.to_owned());
            Ok(())
        })?,
        GroupChange::Disallow(target) => {
            edit_groups(find_owner_of_groups(target, before)?, before, |groups| {
                if !groups.remove(name) {
                    return Err(Error::NotFound(ObjectKind::GroupRule));
                }
                if groups.is_empty() {
                    return Err(Error::Conflict(text!(
                        "refusal-group-last",
                        target = target
                    )));
                }
                Ok(())
            })?
        }
        GroupChange::Remove => {
            let mut rules = before.table().rows.rules().chain(before.values.rules());
            if let Some((target, _)) = rules.find(|it| it.1.groups().any(|group| group == name)) {
                let target = target.to_string();
                return Err(Error::Conflict(text!(
                    "refusal-group-in-rule",
                    target = target
                )));
            }
            for app in &before.table().apps {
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

/// The target from which to take a group: the app itself if `target` is its URL, and there is no rule for that path.
///
/// An app at `/wiki` that covers its whole host has its groups in the rule for that host.
fn find_owner_of_groups(target: &str, before: &StoredSettings) -> Result<Target> {
    let target = parse_target(target)?;
    let table = before.table();
    let has_rule = table.rows.policy_at(&target).is_some();
    let app = table.owner(&target).filter(|app| {
        let is_at_url = app.is_at_path() && app.url == target;
        is_at_url && !app.is_removed && app.access.own.people().is_some()
    });
    Ok(match app {
        Some(app) if !has_rule => RuleScope::App(app.name.clone()).into(),
        Some(_) | None => target,
    })
}

/// Runs `edit` on the groups that may open `target`, and returns the setting values that store the result.
/// `target` is a rule's target, such as `wiki.example.com/admin`, or the name of an app.
fn edit_groups(
    target: Target,
    before: &StoredSettings,
    edit: impl Fn(&mut BTreeSet<String>) -> Result<()>,
) -> Result<SettingValues> {
    let edited = |policy: Option<&Policy>| {
        let mut groups = policy
            .into_iter()
            .flat_map(Policy::groups)
            .map(str::to_owned)
            .collect();
        edit(&mut groups).map(|()| groups)
    };
    let table = before.table();
    let app = match &target.scope {
        RuleScope::App(name) => table.app(name).cloned(),
        RuleScope::Host(_) | RuleScope::Subdomains(_) => {
            find_named_app(&target, &table.rows).and_then(|it| table.app(&it.name).cloned())
        }
    };
    let edit_rule = |target: Target| -> Result<SettingValues> {
        let row = table.rows.policy_at(&target);
        let people = Policy::for_groups(edited(row)?);
        let is_of_app = !table.source_apps(&target).is_empty();
        let present = if is_of_app {
            row
        } else {
            before.values.policy_at(&target)
        };
        let rule = match present {
            Some(rule) => rule
                .clone()
                .with_permits_of(people.with_options(&rule.options())),
            None => Policy {
                inherits: !matches!(target.scope, RuleScope::App(_)),
                ..people
            },
        };
        Ok(SettingValues::single(
            ValueKey::Rule(target),
            Value::Rule(rule),
        ))
    };
    let Some(app) = app else {
        return edit_rule(target);
    };
    let mut values = SettingValues::default();
    let mut policy = table.stated_groups(&app);
    if let Some(url) = target_of_url(&app).filter(|url| !app.is_client() && !url.is_whole_scope()) {
        if table.is_shared(&url.scope) {
            // the rules above an app may hide some of its groups
            let is_own = before.values.policy_at(&url).is_none();
            let own = app.wanted.clone().filter(|_| is_own);
            policy = own.or_else(|| table.access_of(&app).people());
        } else if let Some(rule) = before
            .values
            .policy_at(&url)
            .filter(|it| !it.is_public() && !it.is_clients_only())
        {
            // the app has the whole host, whose groups say whether the edit is possible
            let unchanged =
                SettingValues::single(ValueKey::Rule(url.clone()), Value::Rule(rule.clone()));
            values = edit_rule(url).unwrap_or(unchanged);
        }
    }
    let policy = policy.filter(|_| target.is_whole_scope());
    let groups = edited(Some(&policy.ok_or_else(|| not_a_host_error(&app))?))?;
    values.insert(Member::AppGroups.of(&app.name), Vec::from_iter(groups));
    Ok(values)
}
