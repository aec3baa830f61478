//! LDAP checks: what the last sync with the directory has left for an operator.

use sojourn_identity::ldap::{LdapGapKind, LdapProblemKind, LdapStatus, UnlinkedNames};
use sojourn_store::state::State;

use crate::status::ClusterFacts;
use crate::status::finding::{StatusFinding, describe_time};
use crate::status::problem::Subject;

#[derive(Debug, Clone)]
pub struct LdapFacts {
    pub status: LdapStatus,
    are_all_admins_linked: bool,
    unlinked: UnlinkedNames,
}

impl LdapFacts {
    /// `None` without a directory.
    pub async fn collect(state: &State) -> Option<Self> {
        let status = LdapStatus::of_state(state)?;
        let generation = state.generation();
        let name_unlinked = UnlinkedNames::prepare(state);
        let collect = move || Self {
            are_all_admins_linked: LdapStatus::are_all_admins_linked(&generation.users)
                .unwrap_or(false),
            unlinked: name_unlinked(&generation.users).unwrap_or_default(),
            status,
        };
        tokio::task::spawn_blocking(collect).await.ok()
    }

    pub fn has_failed(&self) -> bool {
        let problem = self.status.problem.as_ref();
        problem.is_some_and(|problem| problem.kind != LdapProblemKind::Held)
    }
}

pub fn check_failed_sync(facts: &ClusterFacts) -> Vec<StatusFinding> {
    let hint = "fix the cause, then run `sojourn ldap sync`; until then, people who leave keep their sessions and keys";
    let finding = find_problem(facts, false, hint).or_else(|| find_fallback(facts));
    finding.into_iter().collect()
}

pub fn check_held_sync(facts: &ClusterFacts) -> Vec<StatusFinding> {
    let problem = facts
        .ldap
        .as_ref()
        .and_then(|ldap| ldap.status.problem.as_ref());
    let hint = if problem.is_some_and(|problem| problem.is_confirmable()) {
        "`sojourn ldap sync --dry-run` lists the changes; if they are right, run `sojourn ldap sync --confirm`"
    } else {
        "`sojourn ldap sync --dry-run` lists the changes; they apply once the first server in urls answers"
    };
    find_problem(facts, true, hint).into_iter().collect()
}

fn find_problem(facts: &ClusterFacts, is_held: bool, hint: &'static str) -> Option<StatusFinding> {
    let status = &facts.ldap.as_ref()?.status;
    let problem = status.problem.as_ref();
    let problem = problem.filter(|it| (it.kind == LdapProblemKind::Held) == is_held)?;
    let last = match status.completed_at {
        Some(at) => format!(
            "last complete: {} ago",
            describe_time((facts.now - at).max(0))
        ),
        None => "none was complete yet".to_owned(),
    };
    let message = format!(
        "the sync with the directory {} {} ({last}): {}; {}",
        status.provider,
        if is_held { "is held" } else { "fails" },
        problem.message,
        problem.hint
    );
    Some(StatusFinding::new(message, hint))
}

pub fn check_unseen_passwords(facts: &ClusterFacts) -> Vec<StatusFinding> {
    describe_gap(facts, LdapGapKind::UnseenPasswords)
}

pub fn check_missing_groups(facts: &ClusterFacts) -> Vec<StatusFinding> {
    describe_gap(facts, LdapGapKind::MissingGroup)
}

fn describe_gap(facts: &ClusterFacts, kind: LdapGapKind) -> Vec<StatusFinding> {
    let gaps = facts
        .ldap
        .iter()
        .filter_map(|ldap| ldap.status.find_gap(kind));
    gaps.map(|gap| StatusFinding::new(gap.message.clone(), gap.hint.clone()))
        .collect()
}

pub fn check_conflicts(facts: &ClusterFacts) -> Vec<StatusFinding> {
    let statuses = facts.ldap.iter().map(|ldap| &ldap.status);
    let describe = |status: &LdapStatus| {
        let (name, count) = (&status.provider, status.conflicts);
        let message =
            format!("entries of the directory {name} are skipped because of conflicts: {count}");
        StatusFinding::new(
            message,
            "`sojourn ldap sync --dry-run` lists each with its remedy",
        )
    };
    statuses
        .filter(|it| it.conflicts > 0)
        .map(describe)
        .collect()
}

/// A problem, because the sync misses whoever has left since that server was last up to date.
fn find_fallback(facts: &ClusterFacts) -> Option<StatusFinding> {
    let ldap = facts
        .ldap
        .as_ref()
        .filter(|ldap| ldap.status.is_from_fallback)?;
    let message = format!(
        "the last sync could not read the first server of the directory {}, and used another one",
        ldap.status.provider
    );
    let hint = "repair the first server; until then, disable leavers with `sojourn user disable`, because the other one may lag";
    Some(StatusFinding::new(message, hint))
}

pub fn check_unlinked_leavers(facts: &ClusterFacts) -> Vec<StatusFinding> {
    let Some(ldap) = &facts.ldap else {
        return Vec::new();
    };
    let hint = "run `sojourn user disable EMAIL` if its user has left, or else `sojourn ldap keep EMAIL`; \
                `sojourn ldap sync --dry-run` lists all such accounts";
    let findings = ldap.unlinked.leavers.iter().map(|leaver| {
let message = format!("the local account {} is still enabled: its entry in the directory {} is disabled or gone", leaver.email, ldap.status.provider);
StatusFinding::new(message, hint).about(Subject::Account(leaver.id.clone()))
});
    findings.collect()
}

pub fn check_unlinked_accounts(facts: &ClusterFacts) -> Vec<StatusFinding> {
    let Some(ldap) = facts
        .ldap
        .as_ref()
        .filter(|it| !it.unlinked.others.is_empty())
    else {
        return Vec::new();
    };
    let message = format!(
        "accounts are not linked to their entries in the directory {}, so no sync disables them: {}",
        ldap.status.provider, ldap.unlinked.others
    );
    let hint = "`sojourn ldap sync --dry-run` lists all; `sojourn ldap link EMAIL` links one";
    vec![StatusFinding::new(message, hint)]
}

pub fn check_local_admin(facts: &ClusterFacts) -> Vec<StatusFinding> {
    let describe = |ldap: &LdapFacts| {
        let name = &ldap.status.provider;
        let message =
            format!("no admin has a local account, so all of them depend on the directory {name}");
        StatusFinding::new(message, "add one with `sojourn user add --admin EMAIL`")
    };
    let all = facts.ldap.iter();
    all.filter(|it| it.are_all_admins_linked)
        .map(describe)
        .collect()
}
