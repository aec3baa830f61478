//! Plan: the steps that make the accounts agree with the directory, as a pure function.

use std::collections::{BTreeSet, HashMap};

use sojourn_base::limits::GROUPS_MAX;
use sojourn_base::limits::ldap::{UNCONFIRMED_LOSSES_MAX, UNCONFIRMED_LOSSES_PERCENT};

use super::accounts::{Account, KnownAccounts};
use super::entry::Person;
use super::matching::{Match, Matching};
use super::memberships::Memberships;
use super::read::Listing;
use super::rules::Rules;
use super::skip::{Reason, Skip};
use super::status::{LdapProblem, LdapProblemKind};
use super::step::Step;
use crate::User;
use crate::audit::security_log::ldap_action::LdapAction;
use crate::users::username::normalize_username;

#[derive(Debug, Default)]
pub(super) struct Plan {
    /// An account gives up an email address before another one takes it.
    pub steps: Vec<Step>,
    pub skipped: Vec<Skip>,
    /// The entries that are users, and the selected groups.
    pub users: usize,
    pub groups: usize,
    /// Why an operator must confirm it.
    pub hold: Option<LdapProblem>,
}

struct Planner<'a> {
    rules: &'a Rules,
    people: &'a [Person],
    accounts: &'a [Account],
    matching: Matching<'a>,
    memberships: Memberships,
    username_owners: HashMap<String, String>,
    plan: Plan,
}

pub(super) fn make_plan(listing: Listing, known: KnownAccounts, rules: &Rules) -> Plan {
    let mut plan = Plan {
        skipped: listing.skipped,
        users: listing.people.len(),
        groups: listing.groups.iter().filter(|it| it.is_selected).count(),
        ..Plan::default()
    };
    let mut planner = Planner {
        rules,
        people: &listing.people,
        accounts: &known.list,
        matching: Matching::new(&listing.people, &known.list, rules),
        memberships: Memberships::new(&rules.directory.name, &listing.groups, &mut plan.skipped),
        username_owners: known.username_owners,
        plan,
    };
    let enabled = planner.disable_missing();
    planner.update_accounts();
    planner.add_accounts();
    let mut plan = planner.plan;
    plan.hold = find_hold(&plan, enabled);
    plan
}

/// `enabled` counts the linked accounts that could lose access.
fn find_hold(plan: &Plan, enabled: usize) -> Option<LdapProblem> {
    let is_loss = |step: &&Step| step.takes_access() || step.gets_first_stamp();
    let losses = plan.steps.iter().filter(is_loss).count();
    let is_many =
        losses > UNCONFIRMED_LOSSES_MAX && losses * 100 > enabled * UNCONFIRMED_LOSSES_PERCENT;
    // such an entry may belong to an account that seems to have none
    let is_unreadable = |skip: &Skip| matches!(skip.reason, Reason::UnknownState | Reason::NoId);
    let disables = |step: &Step| step.action() == LdapAction::Disable;
    let (message, hint) = if plan.users == 0 {
        (
            "the search finds no users".to_owned(),
            "check kind, base_dn and user_filter, and that bind_dn may read users and their id_attribute",
        )
    } else if plan.skipped.iter().any(is_unreadable) && plan.steps.iter().any(disables) {
        (
            "accounts would be disabled while some entries have no readable ID or state".to_owned(),
            "let bind_dn read id_attribute and userAccountControl, or leave these entries out with user_filter",
        )
    } else if is_many {
        (
            format!(
                "{losses} of {enabled} accounts would be disabled, be signed out or lose groups"
            ),
            "check base_dn, user_filter and group_filter, and what bind_dn may read",
        )
    } else {
        return None;
    };
    Some(LdapProblem::new(LdapProblemKind::Held, message, hint))
}

impl Planner<'_> {
    /// Returns how many linked accounts are enabled now.
    fn disable_missing(&mut self) -> usize {
        let mut enabled = 0;
        for (account, has_entry) in self.accounts.iter().zip(&self.matching.has_entry) {
            if account.link.is_none() || account.row.user.disabled {
                continue;
            }
            enabled += 1;
            if !has_entry {
                let mut step = Step::keeping(account.clone());
                step.after.disabled = true;
                step.after.disabled_by_sync = true;
                self.plan.steps.push(step);
            }
        }
        enabled
    }

    fn update_accounts(&mut self) {
        // the people whose new email address another account still has
        let mut waiting: HashMap<&str, (usize, usize)> = HashMap::new();
        let accounts = self.accounts;
        for person in 0..self.people.len() {
            let (Match::Linked(account) | Match::Found(account)) = self.matching.matches[person]
            else {
                continue;
            };
            let email = self.matching.emails[person];
            if email == accounts[account].row.user.email {
                self.update(person, account, None);
            } else if email.is_empty() {
                self.update(person, account, Some(Reason::NoEmail));
            } else if self.matching.contested.contains(email) {
                self.update(person, account, Some(Reason::RepeatedEmail));
            } else if self.matching.holders.contains_key(email) {
                waiting.insert(email, (person, account));
            } else {
                let mut next = Some((person, account));
                while let Some((person, account)) = next {
                    let freed = &*accounts[account].row.user.email;
                    self.matching.holders.remove(freed);
                    self.update(person, account, None);
                    next = waiting.remove(freed);
                }
            }
        }
        let stuck: BTreeSet<(usize, usize)> = waiting.into_values().collect();
        for (person, account) in stuck {
            self.update(person, account, Some(Reason::EmailTaken));
        }
    }

    /// With an `obstacle`, the account keeps its email address.
    fn update(&mut self, at: usize, account: usize, obstacle: Option<Reason>) {
        let before = &self.accounts[account];
        let mut step = Step::keeping(before.clone());
        let user = &mut step.after;
        let email = self.matching.emails[at];
        let is_trusted = self.rules.directory.trust_email;
        if let Some(reason) = obstacle {
            self.skip(at, reason);
        } else {
            user.verified = is_trusted || user.verified && user.email == email;
            email.clone_into(&mut user.email);
        }
        if self.rules.may_enable(user) {
            user.disabled = false;
            user.disabled_by_sync = false;
        }
        if self.matching.matches[at] == Match::Found(account) {
            step.new_subject = Some(self.people[at].id.clone());
            user.approved = true;
        }
        self.copy_entry(at, &mut step);
        let is_renamed = before.former_provider(&self.rules.directory).is_some();
        if step.changes_anything() || is_renamed && !step.after.disabled {
            self.plan.steps.push(step);
        }
    }

    fn add_accounts(&mut self) {
        for at in 0..self.people.len() {
            let email = self.matching.emails[at];
            match self.matching.matches[at] {
                Match::Linked(_) | Match::Found(_) => {}
                Match::Refused(reason) => self.skip(at, reason),
                Match::New if self.matching.holders.contains_key(email) => {
                    self.skip(at, Reason::EmailTaken);
                }
                Match::New => {
                    let mut step = Step {
                        before: None,
                        after: User {
                            email: email.to_owned(),
                            approved: true,
                            verified: self.rules.directory.trust_email,
                            ..User::default()
                        },
                        new_subject: Some(self.people[at].id.clone()),
                    };
                    self.copy_entry(at, &mut step);
                    self.plan.steps.push(step);
                }
            }
        }
    }

    /// Gives the account the names, the password stamp and the groups of the entry.
    fn copy_entry(&mut self, at: usize, step: &mut Step) {
        let person = &self.people[at];
        let user = &mut step.after;
        user.profile.clone_from(&person.profile);
        if person.has_new_password(user) {
            user.password_stamp.clone_from(&person.password_stamp);
        }
        match normalize_username(&person.username) {
            Ok(name) if name.is_empty() || name == user.username => {}
            Ok(name) => match self.username_owners.get(&name) {
                Some(owner) if user.id.is_empty() || !owner.eq_ignore_ascii_case(&user.id) => {
                    self.skip(at, Reason::UsernameTaken);
                }
                _ => {
                    self.username_owners.insert(name.clone(), user.id.clone());
                    user.username = name;
                }
            },
            Err(_) => self.skip(at, Reason::UsernameInvalid),
        }
        let directory = &self.rules.directory;
        let before = step.before.as_ref();
        let former = before.and_then(|it| it.former_provider(directory));
        let is_from_directory = |group: &String| {
            let provider = group.split_once(':').map(|it| it.0);
            provider.is_some_and(|it| it == directory.name || Some(it) == former)
        };
        let (current, mut groups): (Vec<_>, Vec<_>) =
            user.groups.drain(..).partition(is_from_directory);
        let mut names = self.memberships.groups_of(&person.dn);
        if user.disabled && former.is_some() {
            // its link cannot be rewritten, so nothing would remember these groups' prefix
            names.clear();
        }
        let room = GROUPS_MAX.saturating_sub(groups.len());
        let is_too_many = names.len() > room;
        if is_too_many {
            // a new group in the directory must not displace one that the user needs
            names.sort_by_cached_key(|name| {
                let is_current = current.iter().any(|group| group == name);
                (
                    !self.rules.needed_groups.contains(*name),
                    !is_current,
                    *name,
                )
            });
        }
        groups.extend(names.into_iter().take(room).map(str::to_owned));
        groups.sort();
        user.groups = groups;
        if is_too_many {
            self.skip(at, Reason::TooManyGroups);
        }
    }

    fn skip(&mut self, at: usize, reason: Reason) {
        let skip = Skip::new(&self.people[at].dn, self.matching.emails[at], reason);
        self.plan.skipped.push(skip);
    }
}
