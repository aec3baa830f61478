//! Settings checks: where a node's file and the cluster's settings disagree, and why a cluster has no
//! settings yet.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use sojourn_identity::settings::{Conflict, Disagreements};

use crate::status::ClusterFacts;
use crate::status::finding::StatusFinding;

/// Values that a finding names. A file may differ in thousands of rules.
const NAMED_MAX: usize = 10;
/// Characters of a value that a finding quotes.
const VALUE_CHARS_MAX: usize = 120;

const REFUSED: &str = "the cluster has refused them";

/// What a node reports about its file and the cluster's settings.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SettingsNote {
    /// Its lists have at most one item more than a finding names.
    disagreements: Disagreements,
    /// Why the cluster could not take its settings as the first ones; otherwise empty.
    #[serde(default)]
    founding_refusal: String,
    /// Whether the cluster has no cluster-wide settings.
    #[serde(default)]
    pub uses_own_file: bool,
}

impl SettingsNote {
    pub fn new(mut disagreements: Disagreements, founding_refusal: &str) -> Self {
        disagreements.conflicts.truncate(NAMED_MAX + 1);
        disagreements.vanished.truncate(NAMED_MAX + 1);
        disagreements.absent.truncate(NAMED_MAX + 1);
        disagreements.drift.truncate(NAMED_MAX + 1);
        disagreements.problems.truncate(NAMED_MAX + 1);
        disagreements.waiting.truncate(NAMED_MAX + 1);
        disagreements.closed_apps.truncate(NAMED_MAX + 1);
        Self {
            disagreements,
            founding_refusal: founding_refusal.to_owned(),
            uses_own_file: false,
        }
    }
}

fn list(items: &[String]) -> String {
    let named = items[..items.len().min(NAMED_MAX)].join("; ");
    if items.len() > NAMED_MAX {
        format!("{named}; and more")
    } else {
        named
    }
}

fn describe_conflict(Conflict { key, file, cluster }: &Conflict) -> String {
    let quote = |value: &serde_json::Value| match value {
        serde_json::Value::Null => "missing".to_owned(),
        value => format!("{:.VALUE_CHARS_MAX$}", value.to_string()),
    };
    format!(
        "{key} is {} there, and {} in the cluster",
        quote(file),
        quote(cluster)
    )
}

/// One finding for all nodes of which `describe` says the same.
fn group_nodes<T: Default + Ord>(
    facts: &ClusterFacts,
    describe: impl Fn(&SettingsNote) -> T,
) -> impl Iterator<Item = (Vec<u64>, T)> {
    let mut nodes_by_text = BTreeMap::<T, Vec<u64>>::new();
    for (id, note) in &facts.settings_notes {
        nodes_by_text.entry(describe(note)).or_default().push(*id);
    }
    nodes_by_text.remove(&T::default());
    let groups = nodes_by_text.into_iter();
    groups.map(|(text, nodes)| (nodes, text))
}

/// An empty text gets no hint, so that [`group_nodes`] leaves it out.
fn with_hint(text: String, hint: &'static str) -> (String, &'static str) {
    let hint = if text.is_empty() { "" } else { hint };
    (text, hint)
}

fn describe_all(conflicts: &[Conflict]) -> String {
    list(&conflicts.iter().map(describe_conflict).collect::<Vec<_>>())
}

/// Adds why the cluster has refused a node's edits, if it has.
fn with_refusal(text: String, found: &Disagreements) -> String {
    if text.is_empty() || found.refusal.is_empty() {
        return text;
    }
    format!("{text}; {REFUSED}: {}", found.refusal)
}

/// The edits of a node that conflict with the cluster, and whether the cluster has refused them.
fn describe_edits(note: &SettingsNote) -> (String, bool) {
    let found = &note.disagreements;
    let is_refused = !found.conflicts.is_empty() && !found.refusal.is_empty();
    (
        with_refusal(describe_all(&found.conflicts), found),
        is_refused,
    )
}

/// Why the apps and rules of a node's file are not in effect, and where they differ. Empty if they are.
fn describe_waiting(found: &Disagreements) -> String {
    if found.waiting.is_empty() {
        return found.obstacle.clone();
    }
    format!("{}; {}", found.obstacle, describe_all(&found.waiting))
}

/// Finds edits of a file that are not in effect, missing sources, and values of the cluster that do not fit a node.
pub fn check_disagreements(facts: &ClusterFacts) -> Vec<StatusFinding> {
    let find = |describe: fn(&Disagreements) -> String| {
        group_nodes(facts, move |it| describe(&it.disagreements))
    };
    let waiting = group_nodes(facts, |note| {
        let found = &note.disagreements;
        with_hint(describe_waiting(found), found.hint_for_waiting())
    });
    let waiting = waiting.map(|(ids, (text, hint))| {
        let nodes = facts.call_all(&ids);
        StatusFinding::new(
            format!("the apps and rules in the file of {nodes} are not in effect: {text}"),
            hint,
        )
        .about_nodes(&ids)
    });
    let absent = find(|it| list(&it.absent)).map(|(ids, text)| {
        let nodes = facts.call_all(&ids);
        StatusFinding::new(
            format!("{nodes} started without the file or the variables that set these, which stay in effect: {text}"),
            "restart it with them; or `sojourn settings keep` keeps the values, and `sojourn settings unset KEY` resets one",
        )
        .about_nodes(&ids)
    });
    let conflicts = group_nodes(facts, describe_edits).map(|(ids, (text, is_refused))| {
        let nodes = facts.call_all(&ids);
        let hint = if is_refused {
            "correct the file and restart that node; `sojourn settings keep` drops its edits instead"
        } else {
            "`sojourn settings apply --conflicts` on that node takes these values from its file; `sojourn settings keep` \
             keeps those of the cluster"
        };
        StatusFinding::new(
            format!("the settings of {nodes} differ from those of the cluster, which stay in effect: {text}"),
            hint,
        )
        .about_nodes(&ids)
    });
    let vanished = find(|it| with_refusal(list(&it.vanished), it)).map(|(ids, text)| {
        let nodes = facts.call_all(&ids);
        StatusFinding::new(
            format!("these were removed from the configuration of {nodes}, but are still in effect: {text}"),
            "`sojourn settings unset KEY` removes one, `sojourn settings keep` keeps all",
        )
        .about_nodes(&ids)
    });
    let problems = find(|it| list(&it.problems)).map(|(ids, text)| {
        let nodes = facts.call_all(&ids);
        StatusFinding::new(
            format!("the settings of the cluster do not fit {nodes}: {text}"),
            "change them with `sojourn settings set`, or change the file of that node",
        )
        .about_nodes(&ids)
    });
    waiting
        .chain(absent)
        .chain(conflicts)
        .chain(vanished)
        .chain(problems)
        .collect()
}

/// Finds values of a file that the cluster has changed since. That is how pages and commands work, so it is
/// no problem.
pub fn check_drift(facts: &ClusterFacts) -> Vec<StatusFinding> {
    let drift = group_nodes(facts, |note| {
        let found = &note.disagreements;
        with_hint(describe_all(&found.drift), found.hint_for_drift())
    });
    let findings = drift.map(|(ids, (text, hint))| {
        let nodes = facts.call_all(&ids);
        StatusFinding::new(
            format!("the cluster-wide settings differ from the configuration with which {nodes} started: {text}"),
            hint,
        )
    });
    findings.collect()
}

/// Finds apps that an operator has closed.
pub fn check_closed_apps(facts: &ClusterFacts) -> Vec<StatusFinding> {
    let notes = facts.settings_notes.iter();
    let closed = notes.map(|(_, note)| &note.disagreements.closed_apps).max();
    let closed = closed.filter(|names| !names.is_empty());
    Vec::from_iter(closed.map(|names| {
        StatusFinding::new(
            format!("these apps are closed to everyone: {}", list(names)),
            "`sojourn app open NAME` opens one again",
        )
    }))
}

/// Finds that the cluster has no cluster-wide settings. The nodes work as before, so it is no problem.
pub fn check_files_count(facts: &ClusterFacts) -> Vec<StatusFinding> {
    const IN_FILES: &str = "the nodes still use their own settings files";

    let mut notes = facts.settings_notes.iter();
    if !notes.any(|(_, note)| note.uses_own_file) {
        return Vec::new();
    }
    let refusals = group_nodes(facts, |note| note.founding_refusal.clone());
    let mut findings: Vec<_> = refusals
        .map(|(ids, text)| {
            let nodes = facts.call_all(&ids);
            StatusFinding::new(
                format!("{IN_FILES}, because that of {nodes} is refused: {text}"),
                "correct it and restart that node, or choose another with `sojourn settings apply FILE`",
            )
        })
        .collect();
    if findings.is_empty() {
        findings.push(StatusFinding::new(
            IN_FILES.to_owned(),
            "run `sojourn cluster upgrade` on the node whose file all nodes should use",
        ));
    }
    findings
}
