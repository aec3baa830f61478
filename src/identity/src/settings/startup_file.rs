//! Offer: a node that starts submits what `merge` finds, and reports what still stands between its file and
//! the cluster.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};
use serde_json::Value as Json;
use sojourn_access::Audience;
use sojourn_access::edit::EditKind;
use sojourn_access::entries::{rule_on_entry, target_of_url};
use sojourn_access::table::rows::policy_for;
use sojourn_base::config::{Member, SettingValues, ValueKey};
use sojourn_base::error::{Error, Hinted, Result};
use sojourn_store::state::format;

use super::Settings;
use super::apply::replace_rivals;
use super::last_start::LastStart;
use super::merge::{Cluster, Merge, merge, select_or_unset, unit_of};
use super::old_copies::{list_hidden_rules, list_open_copies};
use super::views::SettingsChange;
use crate::actor::Actor;
use crate::settings_store::StoredSettings;

/// What an operator should know about one node's file and the cluster's settings.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Disagreements {
    /// Edits that the cluster has not taken.
    pub conflicts: Vec<Conflict>,
    /// Why it has not, if not because it has newer values.
    pub refusal: String,
    /// What has left the file, and is still in the cluster.
    pub vanished: Vec<String>,
    /// Values whose file, variable or flag is missing.
    pub absent: Vec<String>,
    /// Further values of the file that the cluster has changed since.
    pub drift: Vec<Conflict>,
    /// What is wrong with the cluster's settings on this node.
    pub problems: Vec<String>,
    /// Rules from before format 11 that are more open than those that they probably were copied from.
    pub old_copies: Vec<String>,
    /// Pages at which such a rule hides a wildcard's longer rule, each with the command that corrects it.
    pub gaps: Vec<String>,
}

/// A value of a file that is not in effect. Secrets are hidden.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Conflict {
    pub key: String,
    pub file: Json,
    pub cluster: Json,
}

impl<'a> From<&'a StoredSettings> for Cluster<'a> {
    fn from(stored: &'a StoredSettings) -> Self {
        Self {
            values: &stored.values,
            record: &stored.record,
            table: stored.table(),
        }
    }
}

/// The findings of a start that nobody has settled, by a later change or a decision.
fn open_findings<'a>(
    start: &'a LastStart,
    own: &'a SettingValues,
    cluster: Cluster<'a>,
) -> impl Iterator<Item = (ValueKey, u64)> {
    start.findings.iter().filter_map(move |(key, revision)| {
        let key: ValueKey = key.parse().ok()?;
        let is_open = if own.contains(&key) {
            *revision >= cluster.record.decided_at && cluster.differs(own, &key)
        } else {
            *revision >= cluster.record.kept_at
                && (cluster.values.contains(&key) || cluster.table.rows.contains(&key))
        };
        (is_open && cluster.changed_at(&key) <= *revision).then_some((key, *revision))
    })
}

impl Settings {
    /// Offers the cluster what was edited since the last start. Returns what to remember of this one, and
    /// the change, unless the cluster has refused it.
    ///
    /// # Errors
    /// `Conflict` while the nodes use their own files; those of the log.
    pub async fn offer_settings(
        &self,
        last: Option<&LastStart>,
    ) -> Result<(LastStart, Option<SettingsChange>)> {
        let own = &self.own_values;
        let planned = parking_lot::Mutex::new(None);
        let offered = self.submit_settings(Actor::File, false, |before, draft| {
            before.check_is_in_cluster()?;
            let merged = merge(own, last, before.into());
            // naming a value confirms its trial
            let is_on_trial = |key: &ValueKey| {
                let trial = before.record.trial.as_ref();
                trial.is_some_and(|it| it.before.contains_key(&key.to_string()))
            };
            let mut change = own
                .values
                .select(|it| is_on_trial(it) && own.values.agrees_with(&before.values, it));
            change.extend(&merged.change);
            draft.intent.kind = EditKind::File;
            draft.intent.file.clone_from(&own.values);
            *planned.lock() = Some(merged);
            Ok(change)
        });
        let offered = offered.await;
        let Some(Merge {
            change,
            mut held,
            mut start,
        }) = planned.into_inner()
        else {
            return Err(offered
                .err()
                .unwrap_or(Error::Internal("no offer was made".into())));
        };
        let earlier = last.cloned().unwrap_or_default();
        let stored = self.settings_store.stored_settings();
        let change = match offered {
            Ok(change) => {
                start.revision = change.revision;
                Some(change)
            }
            Err(refusal @ (Error::Invalid { .. } | Error::Conflict(_))) => {
                held.extend(change.keys().cloned());
                start.revision = stored.record.revision;
                start = LastStart {
                    refusal: Hinted::parse(refusal).without_label(),
                    absent: start.absent.clone(),
                    once_decided: Some(Box::new(start)),
                    ..earlier.in_view_of(stored.record.decided_at).clone()
                };
                None
            }
            Err(error) => return Err(error),
        };
        let open = open_findings(&earlier, &own.values, (&*stored).into());
        let new = held.into_iter().map(|key| (key, stored.record.revision));
        start.findings = open
            .chain(new)
            .map(|(key, at)| (key.to_string(), at))
            .collect();
        Ok((start, change))
    }

    /// Resolves the conflicts of this node's start in favour of its file, and nothing else.
    ///
    /// # Errors
    /// Those of [`Settings::change_settings`].
    pub async fn apply_conflicts(
        &self,
        start: &LastStart,
        is_dry_run: bool,
    ) -> Result<SettingsChange> {
        let own = &self.own_values.values;
        self.submit_settings(Actor::Operator, is_dry_run, |before, draft| {
            before.check_is_in_cluster()?;
            let findings = open_findings(start, own, before.into());
            let conflicts = findings.filter(|(key, _)| own.contains(key));
            let keys = conflicts.flat_map(|(key, _)| unit_of(&key, own, &before.values));
            let mut change = select_or_unset(own, &keys.collect());
            replace_rivals(&before.values, &mut change);
            draft.intent.kind = EditKind::File;
            draft.intent.file.clone_from(own);
            Ok(change)
        })
        .await
    }

    /// Whether this node has anything to offer, as far as it knows the cluster's settings.
    pub fn has_edited_settings(&self, last: &LastStart) -> bool {
        let merged = merge(
            &self.own_values,
            Some(last),
            (&*self.settings_store.stored_settings()).into(),
        );
        !merged.change.is_empty() || !merged.held.is_empty()
    }

    /// What stands between this node's file and the cluster. `start` is the result of its offer, if that
    /// is done.
    pub fn find_disagreements(&self, start: Option<&LastStart>) -> Disagreements {
        let stored = self.settings_store.stored_settings();
        let unreadable = stored.unreadable.iter();
        let unreadable = unreadable.map(|key| format!("{key} cannot be decrypted; enter it again"));
        let active = self.config.load();
        let problems = active.problems.iter().map(|it| it.message.clone());
        let compare = |start| compare(start, &self.own_values.values, (&*stored).into());
        Disagreements {
            problems: problems.chain(unreadable).collect(),
            gaps: list_hidden_rules(&stored, &self.own_values.values),
            old_copies: if self.log.format() >= format::OWN_ACCESS {
                list_open_copies(&stored, &self.own_values.values)
            } else {
                Vec::new()
            },
            ..start.map(compare).unwrap_or_default()
        }
    }
}

fn compare(start: &LastStart, own: &SettingValues, cluster: Cluster<'_>) -> Disagreements {
    let findings: BTreeSet<ValueKey> = open_findings(start, own, cluster).map(|it| it.0).collect();
    let absent = start.absent.iter().filter_map(|(name, since)| {
        let key: ValueKey = name.parse().ok()?;
        let is_implied =
            key.member().is_some() && start.absent.contains_key(&key.table().to_string());
        let variable = start.variable_of(name).filter(|it| !it.is_empty());
        let text = variable.map_or_else(|| name.clone(), |it| format!("{name} (from {it})"));
        (!is_implied && cluster.misses(&key, *since)).then_some(text)
    });
    // a table that the cluster lacks says it all
    let is_named =
        |key: &&ValueKey| key.member().is_none() || cluster.values.contains(&key.table());
    let differing = own
        .keys()
        .filter(is_named)
        .filter(|key| cluster.differs(own, key));
    let (conflicts, drift): (Vec<_>, Vec<_>) = differing.partition(|key| findings.contains(key));
    let describe = |key: &ValueKey| Conflict {
        key: key.to_string(),
        file: key.show(own.get(key)),
        cluster: key.show(cluster.get(key).as_ref()),
    };
    let mut drift: Vec<Conflict> = drift.into_iter().map(describe).collect();
    correct_drift_at_paths(own, cluster, &mut drift);
    let vanished = findings.iter().filter(|key| !own.contains(key));
    Disagreements {
        conflicts: conflicts.into_iter().map(describe).collect(),
        refusal: start.refusal.clone(),
        vanished: vanished.map(ValueKey::to_string).collect(),
        absent: absent.collect(),
        drift,
        ..Disagreements::default()
    }
}

/// The rule for a path may admit more than the `groups` of its app, or hold them before format 11.
fn correct_drift_at_paths(own: &SettingValues, cluster: Cluster<'_>, drift: &mut Vec<Conflict>) {
    for app in own.to_apps().iter().filter(|app| !app.is_client()) {
        let Some(wanted) = &app.wanted else {
            continue;
        };
        let Some(url) = target_of_url(app) else {
            continue;
        };
        let rules = cluster.table.rules_for(app);
        let mut deciding = rule_on_entry(&rules, app, &app.url)
            .rules()
            .collect::<Vec<_>>();
        deciding.retain(|it| !it.target.path.is_empty() && own.policy_at(&it.target).is_none());
        let Some(people) = deciding.first().map(|it| it.policy.people()) else {
            continue;
        };
        let key = Member::AppGroups.of(&app.name);
        let name = key.to_string();
        let host = policy_for(&url.scope.into(), &cluster.table.rows);
        if people == *wanted && host.is_clients_only() {
            drift.retain(|it| it.key != name);
        } else if Audience::from(&people).exceeds(&Audience::from(wanted))
            && !people.is_public()
            && !cluster.differs(own, &key)
            && !cluster.differs(own, &Member::AppUrl.of(&app.name))
        {
            let wider = Conflict {
                key: name,
                file: key.show(own.get(&key)),
                cluster: people.groups().collect(),
            };
            // first, because `status` names only a few
            drift.insert(0, wider);
        }
    }
}
