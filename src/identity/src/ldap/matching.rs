//! Matching: decides which account belongs to each entry.
//!
//! An existing link decides first. A local account is linked if it was imported with the entry's ID, or if
//! `trust_email` is set and its verified email address is one of the entry's. Everything else needs an
//! operator's `sojourn ldap link`.

use std::collections::{BTreeMap, HashMap, HashSet};

use uuid::Uuid;

use super::accounts::{Account, KnownAccounts};
use super::entry::Person;
use super::read::Listing;
use super::record::Fingerprint;
use super::rules::Rules;
use super::skip::{Reason, Skip};
use crate::User;
use crate::permission::is_privileged;

/// Which account belongs to a directory user, if any. The numbers are positions in `KnownAccounts::list`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Match {
    Linked(usize),
    /// The account at this position belongs to the entry, and this sync links the two.
    Found(usize),
    New,
    Refused(Reason),
}

pub(super) struct Matching<'a> {
    /// For each active directory user, in the order of `people`: the account that they have or get, if any.
    pub matches: Vec<Match>,
    /// For each person, the email address that their account should have; empty if they have none.
    pub emails: Vec<&'a str>,
    /// The email addresses that the accounts of several directory users would get. No account changes to one.
    pub contested: HashSet<&'a str>,
    /// For each email address, the position of the account that has it now.
    pub holders: HashMap<&'a str, usize>,
    /// For each account in `KnownAccounts::list`, whether an active entry belongs to it.
    pub has_entry: Vec<bool>,
}

fn find_repeated<'a>(texts: impl Iterator<Item = &'a str>) -> HashSet<&'a str> {
    let mut seen = HashSet::new();
    texts.filter(|text| !seen.insert(*text)).collect()
}

/// Maps each stable ID to a position in `accounts`, by the account's link or its imported UUID.
fn index_by_id(accounts: &[Account]) -> HashMap<&str, usize> {
    let mut by_id = HashMap::new();
    for (at, account) in accounts.iter().enumerate() {
        // a link wins against an imported id; other ids than UUIDs may be equal by chance
        if let Some(link) = &account.link {
            by_id.insert(&*link.subject, at);
        } else if Uuid::try_parse(&account.row.user.id).is_ok() {
            by_id.entry(&*account.row.user.id).or_insert(at);
        }
    }
    by_id
}

/// Reports entries without `entryUUID` that have the email address of an account whose entry seems missing.
///
/// `bind_dn` may merely have lost the right to read that ID. The report makes the sync hold the disabling of
/// the account.
pub(super) fn report_hidden_ids(listing: &mut Listing, accounts: &[Account]) {
    let ids: HashSet<&str> = listing.people.iter().flat_map(Person::ids).collect();
    let mut emails: HashSet<&str> = HashSet::new();
    for Account { row, link } in accounts.iter().filter(|it| !it.row.user.disabled) {
        if let Some(link) = link
            && !ids.contains(link.subject.as_str())
            && Uuid::try_parse(&link.subject).is_ok()
        {
            emails.insert(&row.user.email);
        }
    }
    for person in listing.people.iter().filter(|it| it.has_substitute_id) {
        if person.emails.iter().any(|it| emails.contains(it.as_str())) {
            listing
                .skipped
                .push(Skip::new(&person.dn, "", Reason::NoId));
        }
    }
}

/// Decides who gets the account if several new entries share an email address, and skips the others.
///
/// If `kim` and `adm-kim` both have `kim@example.com`, `kim` wins, because the address has that username.
pub(super) fn assign_shared_addresses(listing: &mut Listing, accounts: &[Account]) {
    let by_id = index_by_id(accounts);
    let mut by_email: BTreeMap<String, Vec<&Person>> = BTreeMap::new();
    for person in listing.people.iter().filter(|it| it.disabled.is_none()) {
        if let Some(email) = person.emails.first().cloned() {
            by_email.entry(email).or_default().push(person);
        }
    }
    let mut skipped = HashSet::new();
    for (email, people) in by_email {
        if people.len() < 2
            || people
                .iter()
                .any(|it| it.ids().any(|id| by_id.contains_key(id)))
        {
            continue;
        }
        let name = email.split('@').next().unwrap_or_default();
        let (named, others): (Vec<&Person>, Vec<&Person>) = people
            .into_iter()
            .partition(|it| it.username.eq_ignore_ascii_case(name));
        if named.len() == 1 {
            for other in others {
                listing
                    .skipped
                    .push(Skip::new(&other.dn, &email, Reason::RepeatedEmail));
                skipped.insert(other.dn.clone());
            }
        }
    }
    listing.people.retain(|it| !skipped.contains(&it.dn));
}

impl<'a> Matching<'a> {
    pub fn new(people: &[&'a Person], known: &'a KnownAccounts, rules: &Rules) -> Self {
        let accounts = &known.list;
        let by_id = index_by_id(accounts);
        let holders = accounts
            .iter()
            .map(|it| &*it.row.user.email)
            .zip(0..)
            .collect();
        let mut matching = Self {
            matches: Vec::new(),
            emails: Vec::new(),
            contested: HashSet::new(),
            holders,
            has_entry: vec![false; accounts.len()],
        };
        let repeated_ids = find_repeated(people.iter().flat_map(|person| person.ids()));
        let shared = find_repeated(people.iter().flat_map(|it| &it.emails).map(String::as_str));
        for &person in people {
            let candidates = person.ids().filter_map(|id| Some((id, *by_id.get(id)?)));
            let best = candidates.min_by_key(|(_, at)| accounts[*at].link.is_none());
            let id = best.map_or(&*person.id, |(id, _)| id);
            let at = best.map(|(_, at)| at);
            let found = at.map_or(Match::New, |at| {
                matching.has_entry[at] = true;
                match &accounts[at].link {
                    Some(_) => Match::Linked(at),
                    None => check_link(&accounts[at].row.user, None, rules)
                        .map_or_else(Match::Refused, |()| Match::Found(at)),
                }
            });
            matching.matches.push(if repeated_ids.contains(id) {
                Match::Refused(Reason::RepeatedId)
            } else {
                found
            });
            // the values of an attribute have no order, so an account keeps the one that it has
            let unshared = person
                .emails
                .iter()
                .filter(|it| !shared.contains(it.as_str()));
            let at = at.or_else(|| matching.find_holder(unshared, accounts, rules));
            let own = at.map(|at| &accounts[at].row.user.email);
            let email =
                own.filter(|own| person.has_substitute_email || person.emails.contains(own));
            let email = email.or(person.emails.first());
            matching.emails.push(email.map_or("", String::as_str));
        }
        matching.contested = find_repeated(matching.emails.iter().copied());
        matching.match_by_email(people, known, rules);
        matching
    }

    /// The position of an account that has one of `emails`, and so could be linked to their entry.
    ///
    /// An account named in `sojourn ldap link` comes first. Otherwise only a local account qualifies.
    fn find_holder<'e>(
        &self,
        emails: impl Iterator<Item = &'e String>,
        accounts: &[Account],
        rules: &Rules,
    ) -> Option<usize> {
        let holders: Vec<usize> = emails
            .filter_map(|it| self.holders.get(it.as_str()).copied())
            .collect();
        let chosen = holders
            .iter()
            .find(|at| rules.chosen_users.contains(&accounts[**at].row.user.id));
        let local = holders.iter().find(|at| accounts[**at].link.is_none());
        chosen.or(local).copied()
    }

    fn match_by_email(&mut self, people: &[&Person], known: &KnownAccounts, rules: &Rules) {
        for ((found, email), person) in self.matches.iter_mut().zip(&self.emails).zip(people) {
            if *found != Match::New {
                continue;
            }
            // the account of another entry may still give up the address
            let holder = self.holders.get(email).copied();
            *found = match holder.filter(|at| !self.has_entry[*at]) {
                _ if email.is_empty() => Match::Refused(Reason::NoEmail),
                _ if self.contested.contains(email) => Match::Refused(Reason::RepeatedEmail),
                None => Match::New,
                Some(at) => {
                    let Account { row, link } = &known.list[at];
                    let earlier = known.remembered.unlinked.get(&row.user.id);
                    let was_others = earlier
                        .is_some_and(|it| person.ids().all(|id| Fingerprint::of(id) != it.id));
                    let obstacle = find_obstacle(&row.user, link.is_some() || was_others, rules);
                    let checked = check_link(&row.user, obstacle, rules);
                    self.has_entry[at] = checked.is_ok();
                    checked.map_or_else(Match::Refused, |()| Match::Found(at))
                }
            };
        }
    }
}

/// Why the sync must not link `user` to an entry by their common email address; `None` if it may.
///
/// Example: `trust_email` is off, or the account once belonged to another entry.
fn find_obstacle(user: &User, had_other_entry: bool, rules: &Rules) -> Option<Reason> {
    if had_other_entry {
        Some(Reason::AccountOfFormerEntry)
    } else if !rules.directory.trust_email {
        Some(Reason::EmailNotTrusted)
    } else {
        (!user.verified).then_some(Reason::AccountUnverified)
    }
}

/// Checks whether the sync may link this account, and otherwise returns the reason.
///
/// An `obstacle` or a role such as admin prevents the link, unless an operator has named the account in
/// `sojourn ldap link`. An account that an admin has disabled is never linked.
fn check_link(user: &User, obstacle: Option<Reason>, rules: &Rules) -> Result<(), Reason> {
    let role = is_privileged(user).then_some(Reason::AccountHasRole);
    match role.or(obstacle) {
        Some(reason) if !rules.chosen_users.contains(&user.id) => Err(reason),
        _ if user.disabled && !rules.may_enable(user) => Err(Reason::AccountDisabled),
        _ => Ok(()),
    }
}
