//! Held changes: takes changes out of a plan if a wrong filter or missing rights could have caused them.
//!
//! Example: a typo in `user_filter` hides 40 of 100 users. Their accounts stay enabled until an operator
//! confirms. Missing entries and each group are judged separately, so one hold delays nothing else.
//! An entry that is marked as disabled always disables its account.

use std::collections::{BTreeSet, HashMap};

use sojourn_base::config::LdapConfig;
use sojourn_base::limits::ldap::{UNCONFIRMED_LOSSES_MAX, UNCONFIRMED_LOSSES_PERCENT};

use super::gaps::describe_uses;
use super::plan::Plan;
use super::record::Fingerprint;
use super::rules::Rules;
use super::skip::{Reason, Skip};
use super::step::Step;
use crate::audit::security_log::ldap_action::LdapAction;

/// Removes likely mistakes from the plan, such as disabling many accounts or emptying a large group.
///
/// Returns the ids of the accounts that stay enabled although their entries are missing. `earlier` is that
/// result of the previous sync.
pub(super) fn hold_likely_mistakes(
    plan: &mut Plan,
    earlier: &BTreeSet<Fingerprint>,
    rules: &Rules,
) -> BTreeSet<Fingerprint> {
    let held = judge_missing(plan, earlier);
    plan.steps
        .retain(|step| !held.contains(&Fingerprint::of(&step.after.id)));
    if plan.lacks_most_users() {
        // it may have found the wrong people, whose accounts would then outnumber the missing ones
        plan.steps.retain(|step| match step.action() {
            LdapAction::Disable => true,
            LdapAction::SignOut => step
                .user_before()
                .is_some_and(|it| it.email == step.after.email),
            LdapAction::Link => rules.chosen_users.contains(&step.after.id),
            LdapAction::Add | LdapAction::Enable | LdapAction::Update => false,
        });
    }
    hold_groups(plan, &rules.directory);
    plan.steps.retain(|step| step.is_needed(&rules.directory));
    held
}

fn is_many(losses: usize, plan: &Plan) -> bool {
    losses > UNCONFIRMED_LOSSES_MAX && losses * 100 > plan.enabled * UNCONFIRMED_LOSSES_PERCENT
}

/// Whether an entry was skipped because its stable ID or its disabled flag cannot be read.
///
/// Such an entry may belong to an account whose entry seems to be missing.
fn is_unreadable(skip: &Skip) -> bool {
    matches!(skip.reason, Reason::UnknownState | Reason::NoId)
}

fn judge_missing(plan: &mut Plan, earlier: &BTreeSet<Fingerprint>) -> BTreeSet<Fingerprint> {
    if plan.finds_no_users {
        plan.add_hold(
            "the search finds no users",
            "check kind, base_dn and user_filter, and that bind_dn may read users and their id_attribute",
        );
        return plan.missing.clone();
    }
    if !plan.missing.is_empty() && plan.skipped.iter().any(is_unreadable) {
        plan.add_hold(
            "accounts would be disabled while some entries have no readable ID or state",
            "let bind_dn read id_attribute and userAccountControl, or leave these entries out with user_filter",
        );
        return plan.missing.clone();
    }
    // those who went missing together wait together, and do not shield a later leaver
    let mut held = &plan.missing & earlier;
    if held.len() <= UNCONFIRMED_LOSSES_MAX {
        held.clear();
    }
    if plan.lacks_most_users() || is_many(plan.missing.len() - held.len(), plan) {
        held.clone_from(&plan.missing);
    }
    if !held.is_empty() {
        let message = format!(
            "{} of {} accounts would be disabled because their entries are missing",
            held.len(),
            plan.enabled
        );
        plan.add_hold(
            &message,
            "check base_dn and user_filter, and what bind_dn may read",
        );
    }
    held
}

fn hold_groups(plan: &mut Plan, directory: &LdapConfig) {
    let mut losses: Vec<Vec<String>> = plan
        .steps
        .iter()
        .map(|it| it.lost_groups(directory))
        .collect();
    let mut counts: HashMap<String, usize> = HashMap::new();
    for group in losses.iter().flatten() {
        *counts.entry(group.clone()).or_default() += 1;
    }
    let partial = plan.partial_groups.as_ref();
    counts.retain(|group, count| {
        is_many(*count, plan) || partial.is_some_and(|it| !it.contains(group))
    });
    // many small groups can vanish at once, too
    let others = losses
        .iter()
        .filter(|lost| lost.iter().any(|it| !counts.contains_key(it)));
    if !plan.lacks_most_users() && !is_many(others.count(), plan) {
        for lost in &mut losses {
            lost.retain(|group| counts.contains_key(group));
        }
    }
    let held = losses.iter().filter(|lost| !lost.is_empty()).count();
    if held > 0 {
        let message = format!("{held} of {} accounts would lose groups", plan.enabled);
        let mut gone = plan.missing_groups.clone();
        gone.retain(|group, _| losses.iter().any(|lost| lost.contains(group)));
        let mut hint = "check group_filter, and that bind_dn may read groups".to_owned();
        if !gone.is_empty() {
            let groups = describe_uses(&gone);
            hint = format!(
                "the directory no longer has {groups}; after a rename, admit the new name first; otherwise {hint}"
            );
        }
        plan.add_hold(&message, &hint);
    }
    for (step, lost) in plan.steps.iter_mut().zip(losses) {
        if !lost.is_empty() {
            step.keep_groups(lost);
        }
    }
}

/// The held changes: the `wanted` steps, or parts of them, that are not among the `applied` ones.
///
/// They keep the order of `wanted`, in which the steps that disable an account come first.
pub(super) fn list_held(wanted: &[Step], applied: &[Step]) -> Vec<Step> {
    // a new account has no id yet
    let applied: HashMap<_, _> = applied
        .iter()
        .map(|it| ((&it.after.id, &it.after.email), it))
        .collect();
    let mut held = Vec::new();
    for step in wanted.iter().filter(|step| !step.is_bookkeeping()) {
        match applied.get(&(&step.after.id, &step.after.email)) {
            Some(done) if done.after == step.after => {}
            Some(done) if step.action() != LdapAction::Disable => held.push(Step {
                after: step.after.clone(),
                ..Step::keeping(done.account_after())
            }),
            Some(_) | None => held.push(step.clone()),
        }
    }
    held
}
