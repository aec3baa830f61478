//! Unlinked: follows the entries of accounts that stay local, so that no leaver goes unnoticed.
//!
//! A sync never disables such an account: an equal email address does not prove that it is the same person,
//! and it may be the only local admin. It remembers the entry's ID, because a colleague often inherits
//! the address.

use std::collections::{BTreeMap, HashMap, HashSet};
use std::io;

use sojourn_base::limits::ldap::{
    LISTED_LOCAL_ACCOUNTS_MAX, NAMES_IN_STATUS_MAX, UNLINKED_ACCOUNTS_MAX,
};
use sojourn_store::state::codec::Framed;
use sojourn_store::state::{State, Users};

use super::accounts::{KnownAccounts, load_link};
use super::entry::Person;
use super::record::{Fingerprint, Record};
use super::remembered::{ACCOUNTS_RECORD, MatchedEntry, Presence, Remembered};
use super::report::{LocalAccount, join_names};
use crate::User;
use crate::users::user_store::replaceable::is_replaceable;

/// The enabled accounts without a link that match an entry or once did, the leavers first.
pub(super) fn find_unlinked<'a>(
    people: &[Person],
    known: &'a KnownAccounts,
    is_confirmed: bool,
) -> Vec<(&'a User, MatchedEntry)> {
    let mut by_id: BTreeMap<Fingerprint, &Person> = BTreeMap::new();
    let mut by_email: HashMap<&String, &Person> = HashMap::new();
    // an active entry replaces a disabled one with the same address
    let (active, disabled): (Vec<&Person>, Vec<&Person>) =
        people.iter().partition(|it| it.disabled.is_none());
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
            _ if by_id.get(&id).is_some_and(|it| it.disabled.is_none()) => Presence::Active,
            Some(Presence::Left) if is_confirmed => Presence::Acknowledged,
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

/// The first enabled accounts that no entry matches.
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

/// The first email addresses of the remembered accounts that are still enabled and not linked.
#[derive(Debug, Clone, Default)]
pub struct UnlinkedNames {
    /// Their entries are disabled or missing, and no operator has confirmed that they stay.
    pub leavers: String,
    pub others: String,
}

impl UnlinkedNames {
    /// Reads the record now. The returned function looks up its accounts, and blocks.
    pub fn prepare(state: &State) -> impl FnOnce(&Users) -> io::Result<Self> + use<> {
        let record = Record::load(state, ACCOUNTS_RECORD);
        move |users: &Users| {
            Self::look_up(&record.decode::<Remembered>().unwrap_or_default(), users)
        }
    }

    fn look_up(remembered: &Remembered, users: &Users) -> io::Result<Self> {
        let (mut leavers, mut others) = (Vec::new(), Vec::new());
        for (id, entry) in &remembered.unlinked {
            let emails = match entry.presence {
                Presence::Left => &mut leavers,
                Presence::Active | Presence::Acknowledged => &mut others,
            };
            if emails.len() <= NAMES_IN_STATUS_MAX
                && let Some(row) = users.peek(id)?
                && !row.user.disabled
                && load_link(users, id)?.is_none()
            {
                emails.push(row.user.email.clone());
            }
        }
        Ok(Self {
            leavers: join_names(leavers),
            others: join_names(others),
        })
    }
}
