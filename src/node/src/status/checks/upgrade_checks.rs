//! Upgrade checks: what an upgrade waits for.
//!
//! An upgrade may take days, and scripts that restart one node after another wait until all is
//! well. So these findings are notes, not problems. A node that cannot serve meanwhile reports that
//! itself, and a migration that keeps failing is a failing job.

use crate::migrate::Hold;
use crate::status::ClusterFacts;
use crate::status::finding::StatusFinding;

const COMPLETE_HINT: &str =
    "`sojourn cluster upgrade` completes the upgrade now; after that, no node can be downgraded";

pub fn check_upgrade(facts: &ClusterFacts) -> Vec<StatusFinding> {
    let upgrade = &facts.upgrade;
    let format = upgrade.format;
    let newest = upgrade.newest;
    if facts.upgrade_hold == Some(Hold::Behind) {
        // it knows too little
        return Vec::new();
    }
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
    if let Some(hold) = facts.upgrade_hold {
        let cause = hold.describe_upgrade(facts.migration.as_ref());
        let message = format!("the upgrade to format {newest} waits for {cause}");
        findings.push(StatusFinding::new(message, hold.remedy()));
    }
    if findings.is_empty() && format < newest {
        let message =
            format!("the cluster still writes format {format}, and format {newest} within an hour");
        findings.push(StatusFinding::new(message, COMPLETE_HINT));
    }
    findings
}

#[cfg(test)]
mod tests {
    use sojourn_control::protocol::UpgradeBlock;

    use super::*;
    use crate::status::checks::run_all;
    use crate::status::checks::tests::facts;

    fn upgrading(hold: Option<Hold>) -> ClusterFacts {
        let mut facts = facts();
        facts.upgrade.newest = 5;
        facts.upgrade_hold = hold;
        facts
    }

    fn list_notes(facts: &ClusterFacts) -> Vec<String> {
        let (problems, mut notes) = run_all(facts);
        assert!(problems.is_empty(), "{problems:?}");
        notes.retain(|note| note.kind == "upgrade_waits");
        notes.into_iter().map(|note| note.message).collect()
    }

    #[test]
    fn upgrade_without_a_hold_is_automatic() {
        let automatic = "the cluster still writes format 4, and format 5 within an hour";
        assert_eq!(list_notes(&upgrading(None)), [automatic]);
    }

    #[test]
    fn upgrade_waits_for_operator_and_older_nodes() {
        let mut facts = upgrading(Some(Hold::NoSettings));
        facts.upgrade.blocked_by.push(UpgradeBlock {
            id: 3,
            address: String::new(),
            reason: "it is older".to_owned(),
        });
        let expected = [
            "the upgrade to format 5 waits for three: it is older",
            "the upgrade to format 5 waits for `sojourn cluster upgrade`, which makes its node's file the \
             cluster-wide settings; compare the files first, because access rules that only other nodes have stop \
             applying",
        ];
        assert_eq!(list_notes(&facts), expected);
    }

    #[test]
    fn node_that_catches_up_reports_no_upgrade() {
        assert!(list_notes(&upgrading(Some(Hold::Behind))).is_empty());
    }
}
