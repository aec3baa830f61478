//! Unlinked: tracks the entries of local accounts, so that `status` reports when such a user leaves.
//!
//! Example: Ada is an admin, so no sync links her account. Nor does a sync disable it: an equal email address
//! does not prove that the entry is hers, and she may be the only local admin. The sync remembers the entry's
//! ID, because a colleague often inherits the address.

use std::collections::{BTreeMap, HashMap, HashSet};
use std::io;

use sojourn_base::error::{Error, Result};
use sojourn_base::limits::ldap::{
    LISTED_LOCAL_ACCOUNTS_MAX, NAMES_IN_STATUS_MAX, UNLINKED_ACCOUNTS_MAX,
};
use sojourn_store::state::codec::Framed;
use sojourn_store::state::{State, Users};

use super::Ldap;
use super::accounts::{KnownAccounts, load_link};
use super::entry::Person;
use super::gaps::join_names;
use super::read::Listing;
use super::record::{Fingerprint, Record};
use super::report::LocalAccount;
use super::sync_state::{ACCOUNTS_RECORD, MatchedEntry, Presence, SyncState};
use crate::User;
use crate::users::user_store::replaceable::is_replaceable;

/// The enabled, unlinked accounts that match an entry or once did, each with the state of that entry.
///
/// Accounts whose entries are disabled or missing come first.
pub(super) fn find_unlinked<'a>(
    listing: &Listing,
    known: &'a KnownAccounts,
) -> Vec<(&'a User, MatchedEntry)> {
    let mut by_id: BTreeMap<Fingerprint, &Person> = BTreeMap::new();
    let mut by_email: HashMap<&String, &Person> = HashMap::new();
    // an active entry replaces a disabled one with the same address
    let (active, disabled): (Vec<&Person>, Vec<&Person>) = listing
        .people
        .iter()
        .partition(|person| person.disabled.is_none());
    for person in disabled.into_iter().chain(active) {
        by_id.extend(person.ids().map(|id| (Fingerprint::of(id), person)));
        by_email.extend(person.emails.iter().map(|email| (email, person)));
    }
    let mut unlinked = Vec::new();
    for account in known.list.iter().filter(|it| it.link.is_none()) {
        let user = &*account.row.user;
        let earlier = known.remembered.unlinked.get(&user.id);
        let matched = by_id
            .get(&Fingerprint::of(&user.id))
            .or(by_email.get(&user.email));
        let id = earlier
            .map(|it| it.id)
            .or(matched.map(|it| Fingerprint::of(&it.id)));
        let Some(id) = id.filter(|_| !user.disabled && !is_replaceable(user)) else {
            continue;
        };
        let presence = match earlier.map(|it| it.presence) {
            Some(left @ (Presence::Left | Presence::Acknowledged)) if listing.trust.may_lag() => {
                left
            }
            _ if by_id.get(&id).is_some_and(|it| it.disabled.is_none()) => Presence::Active,
            Some(Presence::Acknowledged) => Presence::Acknowledged,
            Some(Presence::Left | Presence::Active) | None => Presence::Left,
        };
        unlinked.push((user, MatchedEntry { id, presence }));
    }
    unlinked.sort_by_key(|&(user, entry)| (entry.presence, &user.email));
    unlinked
}

pub(super) fn remember(
    unlinked: &[(&User, MatchedEntry)],
) -> BTreeMap<String, Framed<MatchedEntry>> {
    let first = unlinked.iter().take(UNLINKED_ACCOUNTS_MAX);
    first
        .map(|(user, entry)| (user.id.clone(), Framed(*entry)))
        .collect()
}

/// Lists the enabled local accounts that match no entry, for a dry run; at most `LISTED_LOCAL_ACCOUNTS_MAX`.
pub(super) fn list_unmatched(
    users: &Users,
    known: &KnownAccounts,
) -> io::Result<Vec<LocalAccount>> {
    let ids: HashSet<&str> = known.list.iter().map(|it| &*it.row.user.id).collect();
    let mut rows = users.list("", (ids.len() + LISTED_LOCAL_ACCOUNTS_MAX) as u32)?;
    rows.retain(|row| !row.user.disabled && !ids.contains(&*row.user.id));
    let first = rows.iter().take(LISTED_LOCAL_ACCOUNTS_MAX);
    Ok(first.map(|row| LocalAccount::of(&row.user, None)).collect())
}

/// The enabled accounts that match an entry or once did, but are not linked, as `sojourn status` names them.
///
/// Leavers are listed apart from the rest. Each list is cut off after about `NAMES_IN_STATUS_MAX` accounts.
#[derive(Debug, Clone, Default)]
pub struct UnlinkedNames {
    /// The accounts whose entries are disabled or missing, unless an operator has run `sojourn ldap keep`.
    pub leavers: Vec<UnlinkedLeaver>,
    /// The email addresses of the remaining accounts, separated by commas.
    pub others: String,
}

#[derive(Debug, Clone)]
pub struct UnlinkedLeaver {
    pub id: String,
    pub email: String,
}

impl UnlinkedNames {
    /// Loads the last sync's unlinked accounts, and returns a function that looks up their email addresses.
    ///
    /// That function blocks on the users' database.
    pub fn prepare(state: &State) -> impl FnOnce(&Users) -> io::Result<Self> + use<> {
        let record = Record::load(state, ACCOUNTS_RECORD);
        move |users: &Users| Self::look_up(&record.decode::<SyncState>().unwrap_or_default(), users)
    }

    fn look_up(remembered: &SyncState, users: &Users) -> io::Result<Self> {
        let (mut leavers, mut others) = (Vec::new(), Vec::new());
        for (id, entry) in &remembered.unlinked {
            let has_left = entry.presence == Presence::Left;
            let named = if has_left {
                leavers.len()
            } else {
                others.len()
            };
            if named <= NAMES_IN_STATUS_MAX
                && let Some(row) = users.peek(id)?
                && !row.user.disabled
                && load_link(users, id)?.is_none()
            {
                let email = row.user.email.clone();
                if has_left {
                    leavers.push(UnlinkedLeaver {
                        id: id.clone(),
                        email,
                    });
                } else {
                    others.push(email);
                }
            }
        }
        Ok(Self {
            leavers,
            others: join_names(others),
        })
    }
}

impl Ldap {
    /// Runs `sojourn ldap keep`: `status` stops reporting that these unlinked users have left.
    ///
    /// # Errors
    /// `NotFound`; `Conflict` unless each is an unlinked account whose entry is disabled or gone; those of
    /// the log.
    pub async fn keep_accounts(&self, logins: &[String]) -> Result<()> {
        self.log.refresh().await?;
        let record = Record::load(&self.state, ACCOUNTS_RECORD);
        let mut remembered: SyncState = record.decode().unwrap_or_default();
        for login in logins {
            let row = self.users.require_account(login).await?;
            let entry = remembered.unlinked.get_mut(&row.user.id);
            let Some(Framed(entry)) = entry.filter(|entry| entry.presence != Presence::Active)
            else {
                let why = format!(
                    "{} is not an unlinked account whose entry is disabled or gone\nhint: `sojourn status` names those",
                    row.user.email
                );
                return Err(Error::Conflict(why.into()));
            };
            entry.presence = Presence::Acknowledged;
        }
        if !record.replace(&*self.log, &remembered).await? {
            let why = "a sync is running at the same time\nhint: try again";
            return Err(Error::Unavailable(why.into()));
        }
        Ok(())
    }

    /// Removes from `emails` the unlinked accounts whose entries are disabled or gone, as for alerts.
    ///
    /// Accounts that an operator has kept stay. This reads only local state, so it works without a leader.
    ///
    /// # Errors
    /// `Internal`.
    pub async fn without_leavers(&self, emails: Vec<String>) -> Result<Vec<String>> {
        if self.directory().is_none() {
            return Ok(emails);
        }
        let record = Record::load(&self.state, ACCOUNTS_RECORD);
        let others = self.users.query(move |users| {
            let remembered: SyncState = record.decode().unwrap_or_default();
            let mut others = Vec::new();
            for email in emails {
                let row = users.by_email(&email.to_lowercase())?;
                let entry = row.and_then(|row| remembered.unlinked.get(&row.user.id));
                if entry.is_none_or(|entry| entry.presence != Presence::Left) {
                    others.push(email);
                }
            }
            Ok(others)
        });
        others.await
    }
}
