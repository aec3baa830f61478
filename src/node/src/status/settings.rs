//! Settings: finds those that must be equal on all nodes and differ, by the digests that nodes
//! report.
//!
//! Only names of settings and nodes appear anywhere, never values.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use super::self_report::SelfReport;

/// How long settings may differ before the log says so. A restart of all nodes with new settings
/// takes less.
const GRACE_PERIOD: Duration = Duration::from_secs(300);

/// A setting that differs between nodes.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct DifferingSetting {
    pub setting: String,
    /// The nodes whose value most nodes do not have. All nodes, if no value is that of most.
    pub nodes: Vec<u64>,
}

/// Compares the settings of all nodes that answer. A setting that a node does not report is
/// not compared with it, nor one under another key: nodes change the key one after another.
pub fn find_differences(reports: &[(u64, SelfReport)]) -> Vec<DifferingSetting> {
    let settings: BTreeSet<&String> = reports
        .iter()
        .flat_map(|(_, report)| report.settings.keys())
        .collect();
    let keys: BTreeSet<&String> = reports
        .iter()
        .map(|(_, report)| &report.settings_key)
        .collect();
    let mut differing = Vec::new();
    for setting in settings {
        for key in &keys {
            let comparable = reports
                .iter()
                .filter(|(_, report)| report.settings_key == **key);
            let values =
                comparable.filter_map(|(id, report)| Some((*id, report.settings.get(setting)?)));
            let nodes = find_minority(&values.collect::<Vec<_>>());
            if !nodes.is_empty() {
                differing.push(DifferingSetting {
                    setting: setting.clone(),
                    nodes,
                });
            }
        }
    }
    differing
}

/// The nodes that do not have the value of most nodes; none if all values are equal, all if no
/// value has a majority.
fn find_minority(values: &[(u64, &String)]) -> Vec<u64> {
    let mut counts: BTreeMap<&String, usize> = BTreeMap::new();
    for (_, value) in values {
        *counts.entry(value).or_default() += 1;
    }
    let common = counts
        .into_iter()
        .find(|(_, count)| 2 * count > values.len())
        .map(|(value, _)| value);
    values
        .iter()
        .filter(|(_, value)| Some(*value) != common)
        .map(|(id, _)| *id)
        .collect()
}

/// Decides when the log mentions settings that differ.
#[derive(Debug, Default)]
pub struct DifferenceAlarm {
    /// The uptime of this node since which any settings differ.
    since: Option<Duration>,
    logged: Vec<DifferingSetting>,
}

/// What the log has to say.
#[derive(Debug, PartialEq, Eq)]
pub enum DifferenceChange {
    Differ,
    EqualAgain,
}

impl DifferenceAlarm {
    /// Takes the settings that differ at this uptime. Returns what is new and lasts.
    pub fn observe(
        &mut self,
        uptime: Duration,
        differing: &[DifferingSetting],
    ) -> Option<DifferenceChange> {
        if differing.is_empty() {
            self.since = None;
            return (!std::mem::take(&mut self.logged).is_empty())
                .then_some(DifferenceChange::EqualAgain);
        }
        let since = *self.since.get_or_insert(uptime);
        if uptime - since < GRACE_PERIOD || self.logged == differing {
            return None;
        }
        self.logged = differing.to_vec();
        Some(DifferenceChange::Differ)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn report(key: &str, settings: &[(&str, &str)]) -> SelfReport {
        let settings = settings
            .iter()
            .map(|(name, digest)| ((*name).to_owned(), (*digest).to_owned()));
        SelfReport {
            settings_key: key.to_owned(),
            settings: settings.collect(),
            ..SelfReport::default()
        }
    }

    fn differing(setting: &str, nodes: &[u64]) -> DifferingSetting {
        DifferingSetting {
            setting: setting.to_owned(),
            nodes: nodes.to_vec(),
        }
    }

    #[test]
    fn nodes_with_rare_values_are_named() {
        let old = report("k", &[("access", "1"), ("users.mfa", "1")]);
        let new = report("k", &[("access", "2"), ("users.mfa", "1")]);
        let reports = [(7, old.clone()), (8, new.clone()), (9, old.clone())];
        assert_eq!(find_differences(&reports), [differing("access", &[8])]);
        assert_eq!(
            find_differences(&reports[..2]),
            [differing("access", &[7, 8])],
            "nobody knows which is right"
        );
        assert_eq!(find_differences(&[(7, old.clone()), (9, old)]), Vec::new());
    }

    #[test]
    fn unknown_settings_and_other_keys_are_not_compared() {
        let newer = report("k", &[("access", "1"), ("new.setting", "1")]);
        let rotated = report("other", &[("access", "2")]);
        let older = report("k", &[("access", "1")]);
        assert_eq!(
            find_differences(&[
                (1, newer),
                (2, older),
                (3, rotated),
                (4, SelfReport::default())
            ]),
            Vec::new()
        );
    }

    #[test]
    fn log_waits_for_a_rolling_restart() {
        let mut alarm = DifferenceAlarm::default();
        let mut observe = |secs, differing: &[DifferingSetting]| {
            alarm.observe(Duration::from_secs(secs), differing)
        };
        let access = [differing("access", &[7])];
        let mfa = [differing("users.mfa", &[7])];
        assert_eq!(
            [
                observe(10, &access),
                observe(309, &access),
                observe(309, &[])
            ],
            [None, None, None]
        );
        assert_eq!([observe(400, &access), observe(699, &access)], [None, None]);
        assert_eq!(
            [observe(700, &access), observe(701, &access)],
            [Some(DifferenceChange::Differ), None]
        );
        assert_eq!(observe(702, &mfa), Some(DifferenceChange::Differ));
        assert_eq!(
            [observe(703, &[]), observe(704, &[])],
            [Some(DifferenceChange::EqualAgain), None]
        );
    }
}
