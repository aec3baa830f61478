//! Plan: the steps that make the accounts agree with the directory, as a pure function.

use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};

use sojourn_base::limits::GROUPS_MAX;

use super::accounts::{Account, KnownAccounts};
use super::entry::Person;
use super::gaps::GroupUses;
use super::matching::{Match, Matching};
use super::memberships::Memberships;
use super::read::Listing;
use super::record::Fingerprint;
use super::rules::Rules;
use super::skip::{Reason, Skip};
use super::status::{LdapProblem, LdapProblemKind};
use super::step::Step;
use super::sync_state::GroupSources;
use crate::User;
use crate::users::user_store::replaceable::is_replaceable;
use crate::users::username::normalize_username;

#[derive(Debug, Default)]
pub(super) struct Plan {
    /// The account changes, in the order in which they must be written.
    ///
    /// Steps that disable come first. An account gives up an email address before another account takes it.
    pub steps: Vec<Step>,
    pub skipped: Vec<Skip>,
    /// How many active users the directory has.
    pub users: usize,
    /// How many groups `group_filter` selects.
    pub groups: usize,
    pub finds_no_users: bool,
    /// If the POSIX groups could not be read, the names of the groups that could, such as `corp:staff`.
    pub partial_groups: Option<HashSet<String>>,
    /// How many linked accounts are enabled before the sync.
    pub enabled: usize,
    /// The ids of the enabled, linked accounts whose entries were not found, not even as disabled.
    pub missing: BTreeSet<Fingerprint>,
    pub sources: GroupSources,
    /// The groups that apps and access rules admit, and that the sync does not find.
    pub missing_groups: GroupUses,
    /// Whether the server shows the time of any password change.
    pub shows_change_times: bool,
    /// Whether the server is known to write a time whenever a password changes, as with `ppolicy`.
    pub maintains_change_times: bool,
    /// The email addresses of the enabled accounts whose next password change no sync would notice.
    pub unseen_passwords: Vec<String>,
    /// Why some changes are held instead of written; `None` if nothing is held.
    pub hold: Option<LdapProblem>,
}

impl Plan {
    /// Whether the sync finds no users, or over half of the enabled, linked accounts have no entry.
    ///
    /// A single missing entry is not enough, as long as the search finds anybody: that user has probably
    /// left.
    pub fn lacks_most_users(&self) -> bool {
        let missing = self.missing.len();
        self.finds_no_users || missing > 1 && missing * 2 > self.enabled
    }

    pub fn add_hold(&mut self, message: &str, hint: &str) {
        let (message, hint) = match self.hold.take() {
            Some(first) => (
                format!("{}; {message}", first.message),
                format!("{}; {hint}", first.hint),
            ),
            None => (message.to_owned(), hint.to_owned()),
        };
        self.hold = Some(LdapProblem::new(LdapProblemKind::Held, message, &hint));
    }
}

/// Users who wait for a new email address that another account still has, by that address.
///
/// The values are positions in `Planner::people` and `Planner::accounts`.
type Waiting<'a> = BTreeMap<&'a str, (usize, usize)>;

struct Planner<'a> {
    rules: &'a Rules,
    people: &'a [&'a Person],
    accounts: &'a [Account],
    matching: Matching<'a>,
    memberships: Memberships,
    username_owners: HashMap<String, String>,
    may_lag: bool,
    plan: Plan,
}

pub(super) fn make_plan(listing: &Listing, known: &KnownAccounts, rules: &Rules) -> Plan {
    let (people, disabled): (Vec<&Person>, Vec<&Person>) =
        listing.people.iter().partition(|it| it.disabled.is_none());
    let mut plan = Plan {
        skipped: listing.skipped.clone(),
        users: people.len(),
        groups: listing.groups.iter().filter(|it| it.is_selected).count(),
        shows_change_times: listing.shows_change_times(&rules.directory),
        maintains_change_times: listing.others_than_reader(&rules.directory).any(|person| {
            rules
                .passwords
                .proves_maintained_times(&person.password, rules.now)
        }),
        ..Plan::default()
    };
    if listing.lacks_posix_groups() {
        let names = listing
            .groups
            .iter()
            .map(|it| format!("{}:{}", rules.directory.name, it.name));
        plan.partial_groups = Some(names.collect());
    } else {
        plan.missing_groups = rules.group_uses.clone();
        for group in listing.groups.iter().filter(|group| group.is_selected) {
            let name = format!("{}:{}", rules.directory.name, group.name);
            plan.missing_groups.remove(&name);
        }
    }
    let mut planner = Planner {
        rules,
        people: &people,
        accounts: &known.list,
        matching: Matching::new(&people, known, rules),
        memberships: Memberships::new(rules, listing, &known.remembered.sources, &mut plan.skipped),
        username_owners: known.username_owners.clone(),
        may_lag: listing.trust.may_lag(),
        plan,
    };
    let mut marked: HashSet<&str> = disabled.iter().flat_map(|person| person.ids()).collect();
    marked.extend(listing.hidden_leavers.iter().map(String::as_str));
    planner.disable_leavers(&marked);
    planner.update_accounts();
    planner.add_accounts();
    let mut plan = planner.plan;
    let before = known.list.iter().flat_map(|it| &it.row.user.groups);
    let after = plan.steps.iter().flat_map(|it| &it.after.groups);
    plan.sources = planner
        .memberships
        .into_sources(&before.chain(after).collect());
    plan.finds_no_users = people.is_empty() && (marked.is_empty() || !plan.missing.is_empty());
    plan.skipped.extend(
        disabled
            .iter()
            .filter(|it| !it.is_unreported)
            .map(|it| Skip::new(&it.dn, "", Reason::Inactive)),
    );
    plan
}

impl Planner<'_> {
    fn disable_leavers(&mut self, marked: &HashSet<&str>) {
        for (account, has_entry) in self.accounts.iter().zip(&self.matching.has_entry) {
            let user = &account.row.user;
            let Some(link) = account.link.as_ref().filter(|_| !user.disabled) else {
                continue;
            };
            self.plan.enabled += 1;
            if *has_entry {
                continue;
            }
            if !marked.contains(&*link.subject) {
                self.plan.missing.insert(Fingerprint::of(&user.id));
            }
            let mut step = Step::keeping(account.clone());
            step.after.disabled = true;
            step.after.disabled_by_sync = true;
            self.plan.steps.push(step);
        }
    }

    fn update_accounts(&mut self) {
        let mut waiting = Waiting::new();
        let accounts = self.accounts;
        for person in 0..self.people.len() {
            let (Match::Linked(account) | Match::Found(account)) = self.matching.matches[person]
            else {
                continue;
            };
            let email = self.matching.emails[person];
            if email == accounts[account].row.user.email {
                self.update(person, &accounts[account], None);
            } else if email.is_empty() {
                self.update(person, &accounts[account], Some(Reason::NoEmail));
            } else if self.matching.contested.contains(email) {
                self.update(person, &accounts[account], Some(Reason::RepeatedEmail));
            } else if self.matching.holders.contains_key(email) {
                waiting.insert(email, (person, account));
            } else {
                for (person, account) in self.take_chain((person, account), &mut waiting) {
                    self.matching
                        .holders
                        .remove(&*accounts[account].row.user.email);
                    self.update(person, &accounts[account], None);
                }
            }
        }
        while let Some((email, first)) = waiting.pop_first() {
            let chain = self.take_chain(first, &mut waiting);
            let is_cycle = chain
                .last()
                .is_some_and(|it| accounts[it.1].row.user.email == email);
            if is_cycle && let Some(parked) = self.park(&accounts[first.1]) {
                for &(person, account) in &chain[1..] {
                    self.update(person, &accounts[account], None);
                }
                self.update(first.0, &parked, None);
            } else {
                for (person, account) in chain {
                    self.update(person, &accounts[account], Some(Reason::EmailTaken));
                }
            }
        }
    }

    /// Lists the users who can change their email addresses one after another, beginning with `first`.
    ///
    /// If Bob waits for Ada's present address and Cy for Bob's, Ada's chain is Ada, Bob, Cy. Bob and Cy are
    /// removed from `waiting`. Each pair has the positions of a person and of their account.
    fn take_chain(&self, first: (usize, usize), waiting: &mut Waiting<'_>) -> Vec<(usize, usize)> {
        let chain = std::iter::successors(Some(first), |&(_, account)| {
            waiting.remove(&*self.accounts[account].row.user.email)
        });
        chain.collect()
    }

    /// Plans a temporary email address such as `ada@example.com.invalid`, so that users can swap addresses.
    ///
    /// Returns the account with that address. `None` if the account is not linked yet, or is linked under a
    /// former name of the directory: the next sync then does the swap.
    fn park(&mut self, account: &Account) -> Option<Account> {
        if account.link.as_ref()?.provider != self.rules.directory.name {
            return None;
        }
        let mut step = Step::keeping(account.clone());
        // no email is ever delivered there (RFC 2606)
        step.after.email.push_str(".invalid");
        step.after.verified = false;
        let parked = step.account_after();
        self.plan.steps.push(step);
        Some(parked)
    }

    /// Plans the step that updates the account `before` from the entry `people[at]`, if anything differs.
    ///
    /// An `obstacle` is why the account cannot get the entry's email address. The account then keeps its
    /// address, and the report gives that reason.
    fn update(&mut self, at: usize, before: &Account, obstacle: Option<Reason>) {
        let mut step = Step::keeping(before.clone());
        let user = &mut step.after;
        let email = self.matching.emails[at];
        let is_listed = self.people[at].emails.iter().any(|it| it == email);
        let is_trusted = self.rules.directory.trust_email && is_listed;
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
        if matches!(self.matching.matches[at], Match::Found(_)) {
            step.new_subject = Some(self.people[at].id.clone());
            step.invited_aliases = self.find_invited_aliases(at);
            user.approved = true;
        }
        self.copy_entry(at, &mut step);
        if step.is_needed(&self.rules.directory) {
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
                        invited_aliases: self.find_invited_aliases(at),
                        has_new_password: false,
                    };
                    self.copy_invitation(at, &mut step.after);
                    self.copy_entry(at, &mut step);
                    self.plan.steps.push(step);
                }
            }
        }
    }

    /// Finds and reports the further email addresses of `people[at]` that have an open invitation.
    ///
    /// The sync revokes those invitations, because accepting one would give the user a second account. An
    /// invitation to an existing account, such as an imported one, stays.
    fn find_invited_aliases(&mut self, at: usize) -> Vec<String> {
        let mut aliases = self.people[at].emails.clone();
        aliases.retain(|email| {
            let holder = self.matching.holders.get(email.as_str());
            email != self.matching.emails[at]
                && self.rules.invitations.contains_key(email)
                && holder.is_none_or(|it| is_replaceable(&self.accounts[*it].row.user))
        });
        for email in &aliases {
            let skip = Skip::new(&self.people[at].dn, email, Reason::InvitedAlias);
            self.plan.skipped.push(skip);
        }
        aliases
    }

    /// Copies the end date from an open invitation to any address of `people[at]` into the new account.
    ///
    /// The invitation's groups are copied only if the invited address is the account's verified address,
    /// because an entry's further addresses may be shared with others.
    fn copy_invitation(&mut self, at: usize, user: &mut User) {
        let mut emails = self.people[at].emails.iter();
        let Some(invitation) = emails.find_map(|it| self.rules.invitations.get(it)) else {
            return;
        };
        user.expires_at = invitation.account_expires_at;
        if user.verified && invitation.email == user.email {
            user.groups.clone_from(&invitation.groups);
        }
        if invitation.admin || user.groups != invitation.groups {
            self.skip(at, Reason::InvitationInPart);
        }
    }

    /// Copies the name, username, password stamp and groups of the entry `people[at]` into `step.after`.
    fn copy_entry(&mut self, at: usize, step: &mut Step) {
        let person = self.people[at];
        self.copy_password_stamp(person, step);
        let user = &mut step.after;
        user.profile.clone_from(&person.profile);
        if self.rules.implies_first_names
            && let Some(name) = &person.implied_first_name
        {
            user.profile.first_name.clone_from(name);
        }
        match normalize_username(person.newer_username.as_ref().unwrap_or(&person.username)) {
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
        let (mut current, mut groups): (Vec<String>, Vec<String>) =
            user.groups.drain(..).partition(is_from_directory);
        for group in &mut current {
            // the directory may have been renamed
            let end = group.find(':').unwrap_or_default();
            group.replace_range(..end, &directory.name);
        }
        let mut names = self.memberships.groups_of(&person.dn, &current);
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

    /// Updates the password stamp in `step.after`, and notes if the next new password would go unnoticed.
    fn copy_password_stamp(&mut self, person: &Person, step: &mut Step) {
        let watch = &self.rules.passwords;
        let is_new_link = step.new_subject.is_some();
        let known = if is_new_link {
            ""
        } else {
            &step.after.password_stamp
        };
        let compared = watch.compare(known, &person.password, step.subject());
        // a server that may lag is believed only if it shows a later password
        let is_surely_later = compared.is_changed && !compared.may_be_outdated;
        if is_new_link || !self.may_lag || is_surely_later {
            step.after.password_stamp = compared.stamp;
            step.has_new_password = compared.is_changed;
        }
        let expects_time = self.plan.maintains_change_times;
        let user = &step.after;
        if !user.disabled && !watch.covers(&user.password_stamp, &person.password, expects_time) {
            self.plan.unseen_passwords.push(user.email.clone());
        }
    }

    fn skip(&mut self, at: usize, reason: Reason) {
        let skip = Skip::new(&self.people[at].dn, self.matching.emails[at], reason);
        self.plan.skipped.push(skip);
    }
}
