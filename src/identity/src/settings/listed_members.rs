//! Listed members: adds users to a group, or removes them, when its `members` setting changes.
//!
//! An email address takes effect only once it is verified, because anyone can sign up with any address.
//! The cluster remembers which account joined through each address, because the user may have changed
//! their address by the time the operator removes it from the list.

use sojourn_base::config::{Member, SettingValues};
use sojourn_base::error::shell_word::quote;
use sojourn_base::error::{Error, Result};
use sojourn_store::state::User;
use sojourn_store::state::codec::Framed;

use super::Settings;
use super::groups::membership_edit;
use crate::actor::{Actor, Author};
use crate::audit::security_log::event::AccountChange;
use crate::settings_store::{FindingKind, SettingsFinding, StoredSettings};

/// Warns of each user whom `values` remove from a group's `members`, but who had joined the group in another way.
pub(super) fn warn_of_staying(
    before: &StoredSettings,
    values: &SettingValues,
) -> Vec<SettingsFinding> {
    let mut findings = Vec::new();
    for (group, address) in &before.record.prior_members {
        let key = Member::GroupMembers.of(group);
        let is_listed = |values: &SettingValues| {
            let mut addresses = values.texts(&key).into_iter().flatten();
            addresses.any(|listed| listed.to_lowercase() == *address)
        };
        if is_listed(&before.values) && !is_listed(values) {
            let command = format!("sojourn group leave {} {}", quote(group), quote(address));
            findings.push(SettingsFinding::new(
                FindingKind::RuleEffect,
                format!("{address} stays in the group {group}, because they had joined it before `members` listed them"),
                format!("to remove them, run `{command}`"),
            ));
        }
    }
    findings
}

impl Settings {
    pub(super) async fn settle_pending_members(&self) -> Result<()> {
        self.record_joining_accounts().await?;
        let stored = self.settings_store.stored_settings();
        let record = &stored.record;
        let mut joined = record.joined_members.clone();
        joined.retain(|member, _| record.pending_members.get(member) != Some(&false));
        let mut settled = Vec::new();
        for (member, joins) in &record.pending_members {
            let group = &member.0;
            let Some(id) = record.joined_members.get(member) else {
                settled.extend((!joins).then_some((member, false)));
                continue;
            };
            let has_other_address = || joined.iter().any(|(it, same)| it.0 == *group && same == id);
            let stays = !joins && (record.prior_members.contains(member) || has_other_address());
            if !stays && let Some(user) = if_found(self.users.load(id.clone()).await)? {
                let author = record.member_authors.get(member).map(|Framed(it)| it);
                self.set_membership(author, &user, group, *joins).await?;
            }
            settled.push((member, *joins));
        }
        if settled.is_empty() {
            return Ok(());
        }
        let written = self
            .settings_store
            .write_settings(Actor::System, |_, draft| {
                let record = &mut draft.record;
                for (member, joins) in &settled {
                    if !joins {
                        record.joined_members.remove(member);
                        record.prior_members.remove(member);
                    }
                    if record.pending_members.get(member) == Some(joins) {
                        record.pending_members.remove(member);
                        record.member_authors.remove(member);
                    }
                }
                Ok(())
            });
        written.await.map(drop)
    }

    /// Finds the verified account of each email address that was added to a group's `members`, and
    /// records it.
    ///
    /// This runs before the account joins, to note whether it was already in the group. If a recorded
    /// account was deleted, its address waits for a new account.
    async fn record_joining_accounts(&self) -> Result<()> {
        let stored = self.settings_store.stored_settings();
        let record = &stored.record;
        let mut deleted = Vec::new();
        for (member, id) in &record.joined_members {
            if if_found(self.users.load(id.clone()).await)?.is_none() {
                deleted.push(member);
            }
        }
        let waiting = record.pending_members.iter().filter(|(_, joins)| **joins);
        let waiting = waiting
            .map(|it| it.0)
            .filter(|it| !record.joined_members.contains_key(it));
        let mut found = Vec::new();
        for member in waiting {
            let (group, address) = member;
            let account = if_found(self.users.require_account(address).await)?;
            if let Some(row) = account.filter(|row| row.user.verified) {
                let mut listed = record.joined_members.iter();
                let has_joined_by_list = listed.any(|(it, id)| {
                    it.0 == *group && *id == row.user.id && !record.prior_members.contains(it)
                });
                let is_prior = row.user.groups.contains(group) && !has_joined_by_list;
                found.push((member, row.user.id.clone(), is_prior));
            }
        }
        if deleted.is_empty() && found.is_empty() {
            return Ok(());
        }
        let written = self
            .settings_store
            .write_settings(Actor::System, |_, draft| {
                let record = &mut draft.record;
                for member in &deleted {
                    if record.joined_members.remove(member).is_some() {
                        record.prior_members.remove(member);
                        record
                            .pending_members
                            .entry((*member).clone())
                            .or_insert(true);
                    }
                }
                for (member, id, is_prior) in &found {
                    record.joined_members.insert((*member).clone(), id.clone());
                    record
                        .prior_members
                        .extend(is_prior.then(|| (*member).clone()));
                }
                Ok(())
            });
        written.await.map(drop)
    }

    /// Adds `user` to `group` or removes them, and attributes that to the `author` who edited `members`.
    /// There is no author if the email address joins again with a new account, or if the list was
    /// edited before the cluster was upgraded.
    async fn set_membership(
        &self,
        author: Option<&Author>,
        user: &User,
        group: &String,
        joins: bool,
    ) -> Result<()> {
        if user.groups.contains(group) == joins {
            return Ok(());
        }
        let edit = membership_edit(group, joins);
        let (actor, change) = match author {
            Some(author) => (Actor::Earlier(author), AccountChange::Edit),
            // the owner of an address can repeat this at will, so it must not displace an admin's events
            None if joins => (Actor::System, AccountChange::JoinByList),
            None => (Actor::System, AccountChange::Edit),
        };
        match self
            .accounts
            .submit_edit(actor, &user.id, edit, change)
            .await
        {
            Err(error @ Error::Invalid { .. }) => {
                tracing::warn!(group, %error, "an account cannot join a group of the settings");
                Ok(())
            }
            edited => edited,
        }
    }
}

/// Turns "no such account" into `None`. Other errors stay errors, so that the leader tries again later.
fn if_found<T>(account: Result<T>) -> Result<Option<T>> {
    match account {
        Err(Error::NotFound(_) | Error::Invalid { .. }) => Ok(None),
        account => account.map(Some),
    }
}
