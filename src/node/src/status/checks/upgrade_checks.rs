//! Upgrade checks: what a rolling upgrade waits for, and whether it will change access.
//!
//! An upgrade may take days, and scripts that restart one node after another wait until all is
//! well. So these findings are notes, not problems.

use serde::{Deserialize, Serialize};
use sojourn_identity::settings::AccessChange;

use crate::status::ClusterFacts;
use crate::status::finding::StatusFinding;

const COMPLETE_HINT: &str =
    "`sojourn cluster upgrade` completes the upgrade now; after that, no node can be downgraded";
const REVIEW_HINT: &str = "review the pages that `sojourn cluster upgrade --check` lists; `sojourn cluster upgrade` \
                           completes the upgrade, and after that no node can be downgraded";
const SIGN_OUTS_HINT: &str =
    "`sojourn cluster upgrade --check` names them; `sojourn cluster upgrade` completes the upgrade";
const SESSION_PREFIX_HINT: &str =
    "`sojourn cluster upgrade --check` names the apps, and says what to do";

/// What the upgrade will do to access, from the least to the most serious.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum UpgradeImpact {
    Unchanged,
    OnlyLosses,
    Gains,
}

impl UpgradeImpact {
    pub fn of(changes: &[AccessChange]) -> Self {
        if changes.is_empty() {
            Self::Unchanged
        } else if changes.iter().any(|change| change.opens) {
            Self::Gains
        } else {
            Self::OnlyLosses
        }
    }
}

pub fn check_upgrade(facts: &ClusterFacts) -> Vec<StatusFinding> {
    let upgrade = &facts.upgrade;
    let format = upgrade.format;
    let newest = upgrade.newest;
    if format >= newest {
        return Vec::new();
    }
    // unknown while all nodes with the new version are starting
    let notes = facts.settings_notes.iter();
    let impact = notes.filter_map(|(_, note)| note.upgrade_impact).max();

    let mut findings = Vec::new();
    for block in &upgrade.blocked_by {
        let node = facts.call(block.id);
        let message = format!(
            "the upgrade to format {newest} waits for {node}: {}",
            block.reason
        );
        findings.push(StatusFinding::new(
            message,
            "start the new version on this node, or remove it",
        ));
    }
    let loses_revocations = facts
        .settings_notes
        .iter()
        .any(|(_, note)| note.loses_revocations);
    if loses_revocations {
        let message = format!(
            "the upgrade to format {newest} waits for an operator, because a password reset would no longer revoke \
             some keys of apps"
        );
        findings.push(StatusFinding::new(message, SESSION_PREFIX_HINT));
    }
    let mut notes = facts.settings_notes.iter();
    let signs_users_out = notes.any(|(_, note)| note.signs_users_out);
    if signs_users_out {
        let message = format!(
            "the upgrade to format {newest} waits for an operator, because it would sign users out of apps that \
             refuse them"
        );
        findings.push(StatusFinding::new(message, SIGN_OUTS_HINT));
    }
    let needs_operator = loses_revocations || signs_users_out;
    let is_automatic =
        !needs_operator && impact.is_some_and(|impact| impact != UpgradeImpact::Gains);
    if is_automatic && upgrade.blocked_by.is_empty() {
        let message =
            format!("the cluster still writes format {format}, and format {newest} within an hour");
        findings.push(StatusFinding::new(message, COMPLETE_HINT));
    }
    let message = match impact {
        Some(UpgradeImpact::Unchanged) => return findings,
        Some(UpgradeImpact::OnlyLosses) => {
            format!("the upgrade to format {newest} will restrict access to some pages")
        }
        Some(UpgradeImpact::Gains) => format!(
            "the upgrade to format {newest} waits for an operator, because someone would gain access"
        ),
        None => format!("the cluster still writes format {format}"),
    };
    findings.push(StatusFinding::new(message, REVIEW_HINT));
    findings
}

#[cfg(test)]
mod tests {
    use sojourn_control::protocol::UpgradeBlock;
    use sojourn_identity::settings::Disagreements;

    use super::*;
    use crate::status::SettingsNote;
    use crate::status::checks::run_all;
    use crate::status::checks::tests::facts;

    const AUTOMATIC: &str = "the cluster still writes format 4, and format 5 within an hour";
    const HELD: &str =
        "the upgrade to format 5 waits for an operator, because someone would gain access";

    /// An unfinished upgrade, about which each node reports one of `impacts`.
    fn upgrading(impacts: &[UpgradeImpact]) -> ClusterFacts {
        let mut facts = facts();
        facts.upgrade.newest = 5;
        for (id, impact) in (1..).zip(impacts) {
            let mut note = SettingsNote::new(Disagreements::default(), "", &[]);
            note.upgrade_impact = Some(*impact);
            facts.settings_notes.push((id, note));
        }
        facts
    }

    fn list_notes(facts: &ClusterFacts) -> Vec<String> {
        let (problems, mut notes) = run_all(facts);
        assert!(problems.is_empty(), "{problems:?}");
        notes.retain(|note| note.kind == "upgrade_waits");
        notes.into_iter().map(|note| note.message).collect()
    }

    #[test]
    fn upgrade_without_gains_is_automatic() {
        let facts = upgrading(&[UpgradeImpact::Unchanged]);
        assert_eq!(list_notes(&facts), [AUTOMATIC]);
        let facts = upgrading(&[UpgradeImpact::OnlyLosses]);
        let losses = "the upgrade to format 5 will restrict access to some pages";
        assert_eq!(list_notes(&facts), [AUTOMATIC, losses]);
    }

    #[test]
    fn upgrade_waits_for_operator_and_older_nodes() {
        let mut facts = upgrading(&[UpgradeImpact::Unchanged, UpgradeImpact::Gains]);
        assert_eq!(list_notes(&facts), [HELD]);
        facts.upgrade.blocked_by.push(UpgradeBlock {
            id: 3,
            address: String::new(),
            reason: "it is older".to_owned(),
        });
        let blocked = "the upgrade to format 5 waits for three: it is older";
        assert_eq!(list_notes(&facts), [blocked, HELD]);
    }

    #[test]
    fn starting_node_promises_no_automatic_upgrade() {
        let facts = upgrading(&[]);
        assert_eq!(list_notes(&facts), ["the cluster still writes format 4"]);
    }
}
