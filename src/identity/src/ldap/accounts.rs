//! Accounts: the stored accounts that a sync compares with the directory.
//!
//! A sync loads only the linked accounts, the unlinked ones that earlier syncs have matched, and those with
//! the ID or an email address of an entry. A cluster may have many more.

use std::collections::{HashMap, HashSet};
use std::io;
use std::sync::Arc;

use sojourn_base::config::LdapConfig;
use sojourn_store::state::{ProviderAccount, UserRow, Users};

use super::SCHEME;
use super::entry::Person;
use super::sync_state::SyncState;
use crate::users::username::normalize_username;

#[derive(Debug, Clone)]
pub(super) struct Account {
    pub row: Arc<UserRow>,
    /// The link to the user's entry; `None` for a local account.
    ///
    /// `provider` in the link is the name that the directory had when the link was last written.
    pub link: Option<ProviderAccount>,
}

impl Account {
    /// The directory's former name, if the directory was renamed after this account's link was written.
    ///
    /// After a rename from `corp` to `hq`, this is `corp`, and the account still has groups like
    /// `corp:staff`.
    pub fn former_provider(&self, directory: &LdapConfig) -> Option<&str> {
        let name = self.link.as_ref()?.provider.as_str();
        (name != directory.name).then_some(name)
    }
}

#[derive(Debug, Default)]
pub(super) struct KnownAccounts {
    pub list: Vec<Account>,
    /// Usernames that are already reserved, each with the id of the only user who may have that name.
    pub username_owners: HashMap<String, String>,
    pub remembered: SyncState,
}

impl KnownAccounts {
    pub fn load_linked(users: &Users) -> io::Result<Self> {
        let mut known = Self::default();
        for link in users.provider_accounts_at(SCHEME)? {
            if let Some(row) = users.peek(&link.user)? {
                let owner = (row.user.username.clone(), row.user.id.clone());
                known.username_owners.extend([owner]);
                let link = Some(link);
                known.list.push(Account { row, link });
            }
        }
        Ok(known)
    }

    /// The stable IDs of the entries to which enabled accounts are linked.
    pub fn list_enabled_ids(&self) -> Vec<String> {
        let enabled = self
            .list
            .iter()
            .filter(|account| !account.row.user.disabled);
        let links = enabled.filter_map(|account| account.link.as_ref());
        links.map(|link| link.subject.clone()).collect()
    }

    /// Adds the accounts that may belong to these directory users, found by stable ID or email address.
    ///
    /// Also adds the unlinked accounts that earlier syncs have matched, and fills `username_owners`.
    pub fn load_named(&mut self, users: &Users, people: &[Person]) -> io::Result<()> {
        let rows = self.list.iter().map(|account| &account.row);
        let emails: HashSet<&str> = rows.clone().map(|row| &*row.user.email).collect();
        let mut ids: HashSet<String> = rows.map(|row| row.user.id.clone()).collect();
        let links = self.list.iter().filter_map(|account| account.link.as_ref());
        let subjects: HashSet<&str> = links.map(|link| &*link.subject).collect();
        let mut rows = Vec::new();
        for id in self.remembered.unlinked.keys() {
            rows.extend(users.peek(id)?);
        }
        for person in people {
            for id in person.ids().filter(|id| !subjects.contains(id)) {
                rows.extend(users.peek(id)?);
            }
            for email in person
                .emails
                .iter()
                .filter(|it| !emails.contains(it.as_str()))
            {
                rows.extend(users.by_email(email)?);
            }
            for name in person.newer_username.iter().chain([&person.username]) {
                let name = normalize_username(name).unwrap_or_default();
                if !self.username_owners.contains_key(&name)
                    && !users.is_username_free_for(&name, "")?
                {
                    // without a row, the name is the id of a user
                    let owner = users.username_owner(&name)?;
                    let owner = owner.unwrap_or_else(|| name.clone());
                    self.username_owners.insert(name, owner);
                }
            }
        }
        for row in rows {
            if ids.insert(row.user.id.clone()) {
                let link = load_link(users, &row.user.id)?;
                self.list.push(Account { row, link });
            }
        }
        Ok(())
    }
}

/// The user's link to the directory. They have at most one.
pub(super) fn load_link(users: &Users, user: &str) -> io::Result<Option<ProviderAccount>> {
    let mut links = users.provider_accounts_of(user)?.into_iter();
    Ok(links.find(ProviderAccount::is_in_directory))
}
