//! Fallback: limits a sync with any server but the trusted primary one to taking access away.
//!
//! Such a server may lag. If it has missed that Bob left, it must not enable his account again.

use std::collections::{BTreeMap, HashMap};

use sojourn_base::config::LdapConfig;

use super::accounts::{Account, KnownAccounts};
use super::entry::Person;
use super::plan::Plan;
use super::read::Listing;
use super::record::Fingerprint;
use super::rules::Rules;
use super::step::Step;
use super::sync_state::Presence;
use crate::User;
use crate::audit::security_log::ldap_action::LdapAction;

/// The age up to which an account is so new that its entry may not have reached a lagging server yet.
const NEWCOMER_AGE_MS: i64 = 7 * 86_400_000;

/// Keeps accounts that are under a week old enabled if a server that may lag lacks their entries.
///
/// Disabling would revoke their keys for good. Returns whether any such step was removed from the plan.
pub(super) fn spare_newcomers(plan: &mut Plan, rules: &Rules) -> bool {
    let count = plan.steps.len();
    plan.steps.retain(|step| {
        let is_new = rules.now - step.after.created_at < NEWCOMER_AGE_MS;
        !(is_new && plan.missing.contains(&Fingerprint::of(&step.after.id)))
    });
    let is_any_spared = plan.steps.len() < count;
    if is_any_spared {
        plan.add_hold(
            "a server that may lag lacks the entries of new accounts",
            "confirm only if those users have left",
        );
    }
    is_any_spared
}

/// The accounts for which a new primary server seems to have stale data, although the plan shows no change.
///
/// Either the server lacks the user's last password change, so an old password would work again. Or it still
/// lists an unlinked user who has left, so `status` would stop reporting them.
pub(super) fn find_outdated<'a>(
    listing: &Listing,
    known: &'a KnownAccounts,
    rules: &Rules,
) -> Vec<&'a Account> {
    let mut active: BTreeMap<Fingerprint, &Person> = BTreeMap::new();
    for person in &listing.people {
        if person.disabled.is_none() {
            active.extend(person.ids().map(|id| (Fingerprint::of(id), person)));
        }
    }
    let outdated = known.list.iter().filter(|account| {
        let user = &*account.row.user;
        if let Some(link) = &account.link {
            let person = active.get(&Fingerprint::of(&link.subject));
            return person.is_some_and(|person| {
                let compared =
                    rules
                        .passwords
                        .compare(&user.password_stamp, &person.password, &link.subject);
                compared.may_be_outdated
            });
        }
        let entry = known.remembered.unlinked.get(&user.id);
        let left = entry.filter(|entry| entry.presence == Presence::Left && !user.disabled);
        left.is_some_and(|entry| active.contains_key(&entry.id))
    });
    outdated.collect()
}

/// Removes all that grants access from a plan, such as new accounts and new groups.
/// Returns whether there was any.
pub(super) fn hold_admissions(plan: &mut Plan, known: &KnownAccounts, rules: &Rules) -> bool {
    let accounts: HashMap<&str, &Account> = known
        .list
        .iter()
        .map(|account| (account.row.user.id.as_str(), account))
        .collect();
    let mut is_any_held = false;
    for mut step in std::mem::take(&mut plan.steps) {
        let account = accounts.get(step.after.id.as_str()).copied();
        let Some(account) = account.filter(|_| !is_admission(&step, rules)) else {
            is_any_held = true;
            continue;
        };
        let allowed = without_gains(&step.after, account, &rules.directory);
        is_any_held |= allowed != step.after;
        step.after = allowed;
        // in a swap of email addresses, the step has built on one that is now held
        step.before = Some(account.clone());
        if step.is_needed(&rules.directory) {
            plan.steps.push(step);
        }
    }
    is_any_held
}

/// Whether the step adds, enables or links an account, except for a link that an operator has asked for.
///
/// Adding is included because a lagging server may still list a user who has left and whose account was
/// deleted.
fn is_admission(step: &Step, rules: &Rules) -> bool {
    match step.action() {
        LdapAction::Add | LdapAction::Enable => true,
        LdapAction::Link => !rules.chosen_users.contains(&step.after.id),
        LdapAction::Disable | LdapAction::SignOut | LdapAction::Update => false,
    }
}

/// The account's user with only those changes from `wanted` that grant no access, such as leaving a group.
///
/// The email address and the username stay unchanged, because access rules and apps grant access by them.
fn without_gains(wanted: &User, account: &Account, directory: &LdapConfig) -> User {
    let mut user = User::clone(&account.row.user);
    user.profile.clone_from(&wanted.profile);
    // only an operator's link changes this
    user.approved = wanted.approved;
    if wanted.disabled {
        user.disabled = true;
        user.disabled_by_sync = wanted.disabled_by_sync;
    }
    // the plan has taken only a later one from such a server
    user.password_stamp.clone_from(&wanted.password_stamp);
    user.groups.clone_from(&wanted.groups);
    user.groups
        .retain(|group| is_member(account, group, directory));
    user
}

/// Whether the account is already in `group`.
/// After a rename of the directory, `corp:staff` matches `hq:staff`.
fn is_member(account: &Account, group: &str, directory: &LdapConfig) -> bool {
    let former = match (account.former_provider(directory), group.split_once(':')) {
        (Some(former), Some((_, name))) => format!("{former}:{name}"),
        (None, _) | (_, None) => group.to_owned(),
    };
    let mut groups = account.row.user.groups.iter();
    groups.any(|own| own == group || *own == former)
}
