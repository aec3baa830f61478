//! Redis checks: the apps whose commands keep being refused, and those that fill their share of the memory.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use sojourn_redis::resp::{Harm, RedisContext, RefusalReason, RepeatedRefusal};
use sojourn_store::state::{Entries, State};

use crate::status::ClusterFacts;
use crate::status::finding::StatusFinding;
use crate::status::problem::Subject;

/// How much of its share an app may use without a note, in percent.
const SHARE_USED_MAX: u64 = 80;

/// What a node reports about its Redis clients.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RefusalsNote {
    /// The last error, by app. Version 0.3.0 reads and writes only this member.
    stopped_scripts: BTreeMap<String, String>,
    /// Those with other reasons.
    #[serde(default)]
    refusals: Vec<RepeatedRefusal>,
}

impl RefusalsNote {
    /// `None` if there is nothing to report.
    pub fn of(redis: &RedisContext) -> Option<Self> {
        let mut refusals = redis.report_refusals();
        if refusals.is_empty() {
            return None;
        }
        let stopped_scripts = refusals
            .extract_if(.., |refusal| refusal.reason == RefusalReason::StoppedScript)
            .map(|refusal| (refusal.app, refusal.detail))
            .collect();
        Some(Self {
            stopped_scripts,
            refusals,
        })
    }
}

/// An app that uses most of its share of `sessions.memory_max`.
#[derive(Debug, Clone)]
pub struct FillingShare {
    app: String,
    used_percent: u64,
}

impl FillingShare {
    /// All nodes have the same entries, so this asks no other.
    pub async fn collect(state: &State) -> Vec<Self> {
        let generation = state.generation();
        // the first count after a change of the apps reads all entries
        let found = tokio::task::spawn_blocking(move || Self::find_all(&generation.entries));
        found.await.unwrap_or_default()
    }

    fn find_all(entries: &Entries) -> Vec<Self> {
        let mut found = Vec::new();
        for app in entries.apps() {
            let share_bytes = (entries.memory_max() / 100 * u64::from(app.share)).max(1);
            let used_bytes = entries.bytes_used_by_app(&app.keys);
            let used_percent = used_bytes.saturating_mul(100) / share_bytes;
            if used_percent >= SHARE_USED_MAX {
                found.push(Self {
                    app: app.name,
                    used_percent,
                });
            }
        }
        found
    }

    /// Keys expire all the time, so a share that refuses writes is often just below 100 %.
    fn is_full(&self, facts: &ClusterFacts) -> bool {
        let refused_apps = find_refusals(facts, RefusalReason::OutOfMemory);
        self.used_percent >= 100 || refused_apps.contains_key(&self.app)
    }

    fn to_finding(&self, consequence: &str) -> StatusFinding {
        let Self { app, used_percent } = self;
        let message = format!(
            "the app {app} uses {used_percent} % of its share of sessions.memory_max; {consequence}"
        );
        StatusFinding::new(message, RefusalReason::OutOfMemory.hint())
            .about(Subject::App(app.clone()))
    }
}

pub fn check_full_shares(facts: &ClusterFacts) -> Vec<StatusFinding> {
    let shares = facts.filling_shares.iter();
    shares
        .filter(|share| share.is_full(facts))
        .map(|share| {
            share.to_finding(
                "its new sessions are refused when that is full, so users cannot sign in there",
            )
        })
        .collect()
}

pub fn check_filling_shares(facts: &ClusterFacts) -> Vec<StatusFinding> {
    let shares = facts.filling_shares.iter();
    shares
        .filter(|share| !share.is_full(facts))
        .map(|share| share.to_finding("at 100 %, it can store no new sessions"))
        .collect()
}

/// Refusals that no working app meets. `store_full` and `share_full` report those for lack of memory.
pub fn check_refused_commands(facts: &ClusterFacts) -> Vec<StatusFinding> {
    let mut findings = report_refusals(facts, RefusalReason::ForeignKey);
    findings.extend(report_refusals(facts, RefusalReason::LargeValue));
    findings.extend(report_harm(facts, Harm::OldValue));
    findings.extend(report_harm(facts, Harm::BrokenFeature));
    findings
}

/// Only a note, because some libraries probe for a command on each new connection.
pub fn check_unknown_commands(facts: &ClusterFacts) -> Vec<StatusFinding> {
    report_refusals(facts, RefusalReason::UnknownCommand)
}

/// Only a note, because anybody who reaches the port can cause it.
pub fn check_wrong_passwords(facts: &ClusterFacts) -> Vec<StatusFinding> {
    report_refusals(facts, RefusalReason::WrongPassword)
}

pub fn check_stopped_scripts(facts: &ClusterFacts) -> Vec<StatusFinding> {
    let notes = facts.refusal_notes.iter();
    let by_app: BTreeMap<_, _> = notes.flat_map(|(_, note)| &note.stopped_scripts).collect();
    let findings = by_app.into_iter().map(|(app, error)| {
        let message =
            format!("the Lua scripts of the Redis user {app} keep hitting a limit: {error}");
        StatusFinding::new(message, RefusalReason::StoppedScript.hint())
            .about(Subject::App(app.clone()))
    });
    findings.collect()
}

fn report_refusals(facts: &ClusterFacts, reason: RefusalReason) -> Vec<StatusFinding> {
    let findings = find_refusals(facts, reason)
        .into_iter()
        .map(|(app, detail)| {
            let message = format!("commands of the Redis user {app} keep being refused: {detail}");
            StatusFinding::new(message, reason.hint()).about(Subject::App(app.clone()))
        });
    findings.collect()
}

fn report_harm(facts: &ClusterFacts, harm: Harm) -> Vec<StatusFinding> {
    let notes = facts.refusal_notes.iter();
    let by_app: BTreeMap<_, _> = notes
        .flat_map(|(_, note)| &note.refusals)
        .filter(|refusal| refusal.harm == Some(harm))
        .map(|refusal| (&refusal.app, &refusal.detail))
        .collect();
    let findings = by_app.into_iter().map(|(app, detail)| {
        let message = match harm {
            Harm::OldValue => format!(
                "the Redis user {app} may read an old value, because a write was refused: {detail}"
            ),
            Harm::BrokenFeature => {
                format!("commands of the Redis user {app} keep being refused: {detail}")
            }
        };
        StatusFinding::new(message, harm.hint()).about(Subject::App(app.clone()))
    });
    findings.collect()
}

/// The apps that any node keeps refusing for this reason without a known harm, each with one detail.
fn find_refusals(facts: &ClusterFacts, reason: RefusalReason) -> BTreeMap<&String, &String> {
    let notes = facts.refusal_notes.iter();
    notes
        .flat_map(|(_, note)| &note.refusals)
        .filter(|refusal| refusal.reason == reason && refusal.harm.is_none())
        .map(|refusal| (&refusal.app, &refusal.detail))
        .collect()
}
