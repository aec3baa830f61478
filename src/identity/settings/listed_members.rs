//! Listed members: changes the accounts that have entered or left the `members` of a group in the
//! settings.
//!
//! An address counts only once it is verified: anyone can sign up with any. The cluster remembers which
//! account has joined by it, because that account may have another address when it must leave.

use super::groups::membership_edit;
use crate::error::{Error, Result};
use crate::identity::Identity;
use crate::identity::settings_store::Author;
use crate::state::User;

impl Identity {
    pub(super) async fn settle_pending_members(&self) -> Result<()> {
        let stored = self.stored_settings();
        let pending = &stored.record.pending_members;
        let mut joined = stored.record.joined_members.clone();
        let mut settled = Vec::new();
        // first, so that an account stays if its new address replaces the old one
        for (member, _) in pending.iter().filter(|(_, joins)| **joins) {
            let (group, address) = member;
            let account = if_found(self.require_account(address).await)?;
            if let Some(row) = account.filter(|row| row.user.verified) {
                self.set_membership(&row.user, group, true).await?;
                joined.insert(member.clone(), row.user.id.clone());
                settled.push((member, true));
            }
        }
        for (member, _) in pending.iter().filter(|(_, joins)| !**joins) {
            let group = &member.0;
            if let Some(id) = joined.remove(member)
                && !joined
                    .iter()
                    .any(|(it, same)| it.0 == *group && *same == id)
                && let Some(user) = if_found(self.load_user(id).await)?
            {
                self.set_membership(&user, group, false).await?;
            }
            settled.push((member, false));
        }
        if settled.is_empty() {
            return Ok(());
        }
        let written = self.write_settings(Author::Leader, |_, draft| {
            let record = &mut draft.record;
            for (member, joins) in &settled {
                match joined.get(member) {
                    Some(id) => record.joined_members.insert((*member).clone(), id.clone()),
                    None => record.joined_members.remove(member),
                };
                if record.pending_members.get(member) == Some(joins) {
                    record.pending_members.remove(member);
                }
            }
            Ok(())
        });
        written.await.map(drop)
    }

    async fn set_membership(&self, user: &User, group: &String, joins: bool) -> Result<()> {
        if user.groups.contains(group) == joins {
            return Ok(());
        }
        let edit = membership_edit(group, joins);
        match self.edit_account(&user.email, edit).await {
            Err(error @ Error::Invalid { .. }) => {
                tracing::warn!(group, %error, "an account cannot join a group of the settings");
                Ok(())
            }
            edited => edited.map(drop),
        }
    }
}

/// `None` if there is no such account. After any other error, the leader tries again.
fn if_found<T>(account: Result<T>) -> Result<Option<T>> {
    match account {
        Err(Error::NotFound(_) | Error::Invalid { .. }) => Ok(None),
        account => account.map(Some),
    }
}
