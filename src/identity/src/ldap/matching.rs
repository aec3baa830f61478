//! Matching: decides which account belongs to each entry.
//!
//! A link decides first. An account without one is linked if it was imported from that very entry, or if
//! the directory is trusted with its email address. Everything else needs an operator.

use std::collections::{HashMap, HashSet};

use uuid::Uuid;

use super::accounts::Account;
use super::entry::Person;
use super::rules::Rules;
use super::skip::Reason;
use crate::User;
use crate::permission::is_privileged;

/// What an entry is to this cluster. Accounts are named by their positions.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Match {
    Linked(usize),
    /// The account is to be linked.
    Found(usize),
    New,
    Refused(Reason),
}

pub(super) struct Matching<'a> {
    /// For each person.
    pub matches: Vec<Match>,
    /// For each person, the email address that their account should have; empty if they have none.
    pub emails: Vec<&'a str>,
    /// The addresses that several people should have.
    pub contested: HashSet<&'a str>,
    /// The account that has each address now.
    pub holders: HashMap<&'a str, usize>,
    /// For each account, whether the directory has its entry.
    pub has_entry: Vec<bool>,
}

fn find_repeated<'a>(texts: impl Iterator<Item = &'a str>) -> HashSet<&'a str> {
    let mut seen = HashSet::new();
    texts.filter(|text| !seen.insert(*text)).collect()
}

impl<'a> Matching<'a> {
    pub fn new(people: &'a [Person], accounts: &'a [Account], rules: &Rules) -> Self {
        let mut by_id = HashMap::new();
        let mut holders = HashMap::new();
        for (at, account) in accounts.iter().enumerate() {
            holders.insert(&*account.row.user.email, at);
            // a link wins against an imported id; other ids than UUIDs may be equal by chance
            if let Some(link) = &account.link {
                by_id.insert(&*link.subject, at);
            } else if Uuid::try_parse(&account.row.user.id).is_ok() {
                by_id.entry(&*account.row.user.id).or_insert(at);
            }
        }
        let mut matching = Self {
            matches: Vec::new(),
            emails: Vec::new(),
            contested: HashSet::new(),
            holders,
            has_entry: vec![false; accounts.len()],
        };
        let repeated_ids = find_repeated(people.iter().map(|person| &*person.id));
        for person in people {
            let at = by_id.get(&*person.id).copied();
            let found = at.map_or(Match::New, |at| {
                matching.has_entry[at] = true;
                match &accounts[at].link {
                    Some(_) => Match::Linked(at),
                    None => check_link(&accounts[at].row.user, None, rules)
                        .map_or_else(Match::Refused, |()| Match::Found(at)),
                }
            });
            matching
                .matches
                .push(if repeated_ids.contains(&*person.id) {
                    Match::Refused(Reason::RepeatedId)
                } else {
                    found
                });
            // the values of an attribute have no order, so an account keeps the one that it has
            let own = at.map(|at| &accounts[at].row.user.email);
            let email = own.filter(|own| person.emails.contains(own));
            let email = email.or(person.emails.first());
            matching.emails.push(email.map_or("", String::as_str));
        }
        matching.contested = find_repeated(matching.emails.iter().copied());
        matching.match_by_email(accounts, rules);
        matching
    }

    fn match_by_email(&mut self, accounts: &[Account], rules: &Rules) {
        for (found, email) in self.matches.iter_mut().zip(&self.emails) {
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
                    let Account { row, link } = &accounts[at];
                    let doubt = find_doubt(&row.user, link.is_some(), rules);
                    let checked = check_link(&row.user, doubt, rules);
                    self.has_entry[at] = checked.is_ok();
                    checked.map_or_else(Match::Refused, |()| Match::Found(at))
                }
            };
        }
    }
}

/// Why an equal email address does not show that the account and the entry are the same person.
fn find_doubt(user: &User, has_link: bool, rules: &Rules) -> Option<Reason> {
    if has_link {
        Some(Reason::AccountOfFormerEntry)
    } else if !rules.directory.trust_email {
        Some(Reason::EmailNotTrusted)
    } else {
        (!user.verified).then_some(Reason::AccountUnverified)
    }
}

/// An operator overrules every doubt, and also links an account with a role.
fn check_link(user: &User, doubt: Option<Reason>, rules: &Rules) -> Result<(), Reason> {
    let role = is_privileged(user).then_some(Reason::AccountHasRole);
    match role.or(doubt) {
        Some(reason) if !rules.chosen_users.contains(&user.id) => Err(reason),
        _ if user.disabled && !rules.may_enable(user) => Err(Reason::AccountDisabled),
        _ => Ok(()),
    }
}
