//! Decision: splits the changes of a sync into those to write now and those to hold, as a pure function.

use std::collections::HashSet;

use super::accounts::{Account, KnownAccounts};
use super::confirmation::{Findings, Unconfirmed, keep_displaced_groups};
use super::fallback::{find_outdated, hold_admissions, spare_newcomers};
use super::gaps::LdapGap;
use super::held_changes::{hold_likely_mistakes, list_held};
use super::matching::{assign_shared_addresses, report_hidden_ids};
use super::plan::{Plan, make_plan};
use super::primary_server::Trust;
use super::read::Listing;
use super::report::LocalAccount;
use super::rules::Rules;
use super::status::FALLBACK_HINT;
use super::step::Step;
use super::sync_state::SyncState;
use super::unlinked::{find_unlinked, remember};

#[derive(Default)]
pub(super) struct Decision {
    /// The plan without the held changes: the sync writes these steps now.
    pub plan: Plan,
    /// The changes that wait for an operator's confirmation, or until the primary server answers again.
    pub held: Vec<Step>,
    pub local: Vec<LocalAccount>,
    pub gaps: Vec<LdapGap>,
    pub remembered: SyncState,
    /// How far the server that was read is trusted after this sync. A new primary server can reach `Full`.
    pub trust: Trust,
    pub has_spared_newcomers: bool,
    /// What to store once nothing waits for a confirmation any more. `None` leaves the record unchanged.
    pub findings: Option<Findings>,
}

pub(super) fn decide(
    mut listing: Listing,
    known: &KnownAccounts,
    rules: &Rules,
    unconfirmed: &Unconfirmed,
) -> Decision {
    let is_first_sync = known.list.iter().all(|account| account.link.is_none());
    let accepts_new_server = rules.is_confirmed || is_first_sync;
    if listing.trust == Trust::NewFirst && accepts_new_server {
        listing.trust = Trust::Full;
    }
    let mut unlinked = find_unlinked(&listing, known);
    report_hidden_ids(&mut listing, &known.list);
    assign_shared_addresses(&mut listing, &known.list);
    let lasting = unconfirmed.leave_out_copies(&mut listing);
    let must_wait = unconfirmed.holds_sync(&listing);
    let mut decision = Decision {
        plan: make_plan(&listing, known, rules),
        trust: listing.trust,
        ..Decision::default()
    };
    let outdated = match listing.trust {
        Trust::NewFirst => find_outdated(&listing, known, rules),
        Trust::Full | Trust::Fallback => Vec::new(),
    };
    let wanted = decision.plan.steps.clone();
    if !rules.is_confirmed {
        if must_wait {
            decision.hold_unconfirmed(listing, known, rules, unconfirmed);
        }
        decision.remembered.missing =
            hold_likely_mistakes(&mut decision.plan, &known.remembered.missing, rules);
        if decision.trust.may_lag() {
            decision.has_spared_newcomers = spare_newcomers(&mut decision.plan, rules);
        }
    }
    decision.remembered.sources = std::mem::take(&mut decision.plan.sources);
    let mut would_grant = false;
    if decision.trust.may_lag() && !is_first_sync {
        would_grant = hold_admissions(&mut decision.plan, known, rules);
    }
    decision.held = list_held(&wanted, &decision.plan.steps);
    match decision.trust {
        Trust::NewFirst => decision.judge_new_server(would_grant, outdated),
        Trust::Fallback if would_grant => decision.plan.add_hold(
            "the first server in urls cannot be read, and another one would grant access",
            FALLBACK_HINT,
        ),
        Trust::Fallback | Trust::Full => {}
    }
    let ends_wait = must_wait && decision.leaves_nothing_to_confirm();
    if rules.is_confirmed || ends_wait {
        decision.findings = Some(lasting);
    }
    let linked: HashSet<&str> = decision.plan.steps.iter().map(|it| &*it.after.id).collect();
    unlinked.retain(|(user, _)| !linked.contains(&*user.id));
    decision.remembered.unlinked = remember(&unlinked);
    for (user, entry) in unlinked {
        decision
            .local
            .push(LocalAccount::of(user, Some(entry.presence)));
    }
    decision.gaps = list_gaps(&decision.plan, rules);
    decision
}

fn list_gaps(plan: &Plan, rules: &Rules) -> Vec<LdapGap> {
    let provider = &rules.directory.name;
    let mut gaps = Vec::new();
    if rules.reports_unseen_passwords {
        gaps.extend(LdapGap::of_unseen_passwords(
            provider,
            plan.unseen_passwords.clone(),
        ));
    }
    if !plan.finds_no_users {
        gaps.extend(LdapGap::of_missing_groups(provider, &plan.missing_groups));
    }
    gaps
}

impl Decision {
    /// Trusts a new primary server if its data would grant no access; otherwise adds a hold to the plan.
    ///
    /// Other held changes or unread groups may hide a grant, so they also prevent trust. So do `outdated`
    /// accounts, such as one whose last password change the server lacks.
    fn judge_new_server(&mut self, would_grant: bool, mut outdated: Vec<&Account>) {
        let is_all_known = self.plan.hold.is_none() && self.plan.partial_groups.is_none();
        if is_all_known && !would_grant && outdated.is_empty() {
            self.trust = Trust::Full;
            return;
        }
        self.plan.add_hold(
            "the first server in urls has changed, and grants no access yet because it may lag",
            "check that it has all changes of the former one, or leavers get back in",
        );
        if outdated.iter().any(|account| account.link.is_some()) {
            self.plan.add_hold(
                "it does not show the last password change of some users",
                "after a confirmation, their earlier passwords may work again",
            );
        }
        let named: HashSet<&str> = self.held.iter().map(|step| &*step.after.id).collect();
        outdated.retain(|account| !named.contains(&*account.row.user.id));
        let unnamed = outdated.into_iter().cloned();
        self.held.extend(unnamed.map(Step::keeping));
    }

    /// Holds every change that an unconfirmed finding may cause, by planning again.
    fn hold_unconfirmed(
        &mut self,
        mut listing: Listing,
        known: &KnownAccounts,
        rules: &Rules,
        unconfirmed: &Unconfirmed,
    ) {
        unconfirmed.ignore_marks(&mut listing, &known.list);
        let mut without = make_plan(&listing, known, rules);
        hold_admissions(&mut without, known, rules);
        keep_displaced_groups(&mut without, rules);
        if !list_held(&self.plan.steps, &without.steps).is_empty() {
            self.plan = Plan {
                finds_no_users: self.plan.finds_no_users,
                ..without
            };
            self.plan.add_hold(
                "since the upgrade, the sync can find more users, groups or disabled entries",
                "check who would gain or lose access",
            );
        }
    }

    /// Whether the trusted server has shown the whole directory, and the sync holds nothing.
    fn leaves_nothing_to_confirm(&self) -> bool {
        self.plan.hold.is_none() && self.plan.partial_groups.is_none() && !self.trust.may_lag()
    }

    /// Whether the sync found users, and disables every linked account whose entry is missing.
    pub fn is_complete(&self) -> bool {
        !self.plan.finds_no_users
            && self.remembered.missing.is_empty()
            && !self.has_spared_newcomers
    }
}
