//! Script checks: the apps whose Lua scripts keep hitting a limit of the Redis port.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use sojourn_redis::resp::RedisContext;

use crate::status::ClusterFacts;
use crate::status::finding::StatusFinding;
use crate::status::problem::Subject;

/// What a node reports about the scripts of its Redis clients.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ScriptsNote {
    /// The last error, by app.
    stopped_scripts: BTreeMap<String, String>,
}

impl ScriptsNote {
    /// `None` if there is nothing to report.
    pub fn of(redis: &RedisContext) -> Option<Self> {
        let stopped_scripts = redis.report_stopped_scripts();
        (!stopped_scripts.is_empty()).then_some(Self { stopped_scripts })
    }
}

pub fn check_stopped_scripts(facts: &ClusterFacts) -> Vec<StatusFinding> {
    let hint = "give each script less to do; for a Laravel queue, set migration_batch_size. This clears \
                five minutes after the last error";
    let notes = facts.script_notes.iter();
    let by_app: BTreeMap<_, _> = notes.flat_map(|(_, note)| &note.stopped_scripts).collect();
    let findings = by_app.into_iter().map(|(app, error)| {
        let message =
            format!("the Lua scripts of the Redis user {app} keep hitting a limit: {error}");
        StatusFinding::new(message, hint).about(Subject::App(app.clone()))
    });
    findings.collect()
}
