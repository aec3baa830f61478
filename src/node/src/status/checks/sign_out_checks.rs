//! Sign-out checks: users who have lost access to an app, and stay signed in until an operator confirms.

use serde::{Deserialize, Serialize};
use sojourn_identity::SignOuts;

use crate::status::ClusterFacts;
use crate::status::finding::StatusFinding;
use crate::status::problem::Subject;

/// Only the leader adds it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SignOutsNote {
    pub held_sign_outs: Vec<SignOuts>,
}

pub fn check_held_sign_outs(facts: &ClusterFacts) -> Vec<StatusFinding> {
    let hint = "if that is a mistake, undo the change; otherwise confirm on the app's Access tab in the console, or \
                with `sojourn app sign-out NAME`";
    let notes = facts.sign_out_notes.iter();
    let held = notes.flat_map(|(_, note)| &note.held_sign_outs);
    held.map(|held| {
        StatusFinding::new(held.describe_hold(), hint).about(Subject::App(held.app.clone()))
    })
    .collect()
}
