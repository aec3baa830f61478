//! Startup file: a starting node submits the edits that `merge` finds in its configuration.
//!
//! Afterwards, the node reports to `status` where its configuration and the cluster's settings still
//! differ.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};
use serde_json::Value as Json;
use sojourn_access::Audience;
use sojourn_access::edit::EditKind;
use sojourn_access::entries::{is_behind_proxy, rule_on_entry, target_of_url};
use sojourn_access::impact::{find_unasked_request, list_unasked_public_apps};
use sojourn_access::table::Table;
use sojourn_access::table::rows::{list_covering, policy_for};
use sojourn_base::config::{Collection, Member, SettingValues, SettingsProblem, ValueKey};
use sojourn_base::error::{Error, Hinted, Result};

use super::Settings;
use super::applied::{doubt_applied, note_applied};
use super::apply::replace_rivals;
use super::last_start::LastStart;
use super::merge::{Cluster, Merge, merge, select_or_unset, unit_of};
use super::views::SettingsChange;
use crate::actor::Actor;
use crate::settings_store::StoredSettings;
use crate::settings_store::leftovers::Leftovers;

/// The differences between one node's configuration and the cluster's settings, for `sojourn status`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Disagreements {
    /// Edits in the node's configuration that the cluster did not take.
    pub conflicts: Vec<Conflict>,
    /// Why the cluster refused the edits as a whole. Empty if it did not, as when it merely has newer
    /// values.
    pub refusal: String,
    /// Keys that were deleted from the file but are still in the cluster, such as `apps.wiki`.
    pub vanished: Vec<String>,
    /// Keys whose file, variable or flag is missing on this node. The cluster keeps their values.
    pub absent: Vec<String>,
    /// Values of the file that differ from the cluster's without a conflict, as after an admin's later
    /// change.
    pub drift: Vec<Conflict>,
    /// Cluster-wide values that do not suit this node, and secrets that it cannot decrypt.
    pub problems: Vec<String>,
    pub restore: Option<UndecidedRestore>,
}

/// What the first start after a restore has changed, while no operator has accepted or replaced it.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct UndecidedRestore {
    /// The number with which `settings undo` takes it back; `None` if one of its values has changed again.
    pub revision: Option<u64>,
    pub keys: Vec<String>,
}

/// A key whose value in a node's file differs from the cluster's, with both values. Secrets are hidden.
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

/// The edits and deletions that the cluster did not take at `start`, and that are still unresolved.
/// A later change of the value resolves one, and so does an operator's `settings keep`. Each key comes
/// with the revision at which it was recorded.
pub(super) fn open_findings<'a>(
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

/// Takes the new apps that would be public by their surroundings out of a starting node's edits, and the new public
/// rules around them. A refusal would also drop the edits that close something.
fn hold_public_apps(before: &StoredSettings, last: Option<&LastStart>, merged: &mut Merge) {
    let is_new = |name: &str| {
        let earlier = before.table().app(name).filter(|app| is_behind_proxy(app));
        earlier.and_then(target_of_url).is_none()
    };
    if !merged.change.names_with(Member::AppUrl).any(is_new) {
        return;
    }
    let mut values = before.values.clone();
    values.apply(&merged.change);
    let table = Table::of(&values);
    let rules = table.rules();
    for app in table.apps.iter().filter(|app| is_new(&app.name)) {
        let Some(request) = find_unasked_request(app, &rules, &values) else {
            continue;
        };
        tracing::warn!(
            app = app.name,
            "this app of the file is not added, because it would be public; hint: give it groups, or a public rule \
             for its URL"
        );
        let mut held = vec![Collection::Apps.of(&app.name)];
        if !policy_for(&request, &before.table().rows).is_public() {
            let mut around = list_covering(&request, &merged.change);
            around.retain(|rule| rule.policy.is_public());
            held.extend(
                around
                    .iter()
                    .map(|rule| ValueKey::Rule(rule.target.clone())),
            );
        }
        merged.change = merged.change.select(|key| !held.contains(&key.table()));
        // so that the next start finds the same edits, also the deletions among them
        for key in held
            .iter()
            .flat_map(|table| table.members().chain([table.clone()]))
        {
            merged.start.copy_digest(&key, last);
        }
        merged.held.extend(held);
        merged.held.insert(Member::AppUrl.of(&app.name));
    }
}

/// What a starting node has found in its configuration, and what of that it submits.
struct Offer {
    merged: Merge,
    submitted: SettingValues,
    /// Why it submits only the edits that close.
    refusal: Option<Error>,
}

impl Settings {
    /// Submits to the cluster what the operator edited in this node's configuration since its `last` start.
    ///
    /// If the cluster refuses them as a whole, it still gets those that only close. Returns the record to save for
    /// the next start, and the stored change, which is `None` if the cluster refused all edits.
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
            let mut merged = merge(own, last, before.into());
            hold_public_apps(before, last, &mut merged);
            // naming a value confirms its trial
            let is_on_trial = |key: &ValueKey| {
                let trial = before.record.trial.as_ref();
                trial.is_some_and(|it| it.before.contains_key(&key.to_string()))
            };
            let mut change = own
                .values
                .select(|it| is_on_trial(it) && own.values.agrees_with(&before.values, it));
            change.extend(&merged.change);
            let mut refusal = None;
            if !merged.change.is_empty()
                && let Err(error) = self.plan_at_start(before, EditKind::File, &change)
            {
                refusal = Some(error);
                change = self.select_closing(before, &merged.change);
            }
            draft.intent.kind = EditKind::File;
            draft.intent.is_startup = true;
            draft.intent.file.clone_from(&own.values);
            let edited = last.and_then(|last| last.list_edited(own));
            let edited = edited.unwrap_or_default();
            doubt_applied(&edited, &own.values, &mut draft.record);
            // an edit may only repeat what an admin has changed
            let mut taken = own
                .values
                .select(|key| edited.contains(key) && own.values.agrees_with(&before.values, key));
            taken.extend(&change);
            note_applied(before, &own.values, draft, &taken);
            *planned.lock() = Some(Offer {
                merged,
                submitted: change.clone(),
                refusal,
            });
            Ok(change)
        });
        let offered = offered.await;
        let Some(offer) = planned.into_inner() else {
            return Err(offered
                .err()
                .unwrap_or(Error::Internal("no offer was made".into())));
        };
        let Merge {
            change: edits,
            mut held,
            mut start,
        } = offer.merged;
        let earlier = last.cloned().unwrap_or_default();
        let stored = self.settings_store.stored_settings();
        let (mut change, refusal) = match offered {
            Ok(change) => (Some(change), offer.refusal),
            Err(refusal) => (None, Some(refusal)),
        };
        start.revision = change
            .as_ref()
            .map_or(stored.record.revision, |change| change.revision);
        match refusal {
            None => {}
            Some(refusal @ (Error::Invalid { .. } | Error::Conflict(_))) => {
                let mut base = earlier.in_view_of(stored.record.decided_at).clone();
                change.take_if(|_| offer.submitted.is_empty());
                if change.is_some() {
                    // the next start must take neither these edits for an admin's, nor a conflict for a new edit
                    base.revision = start.revision;
                    for key in offer.submitted.keys().chain(&held) {
                        base.copy_digest(key, Some(&start));
                    }
                }
                let is_taken = |key: &ValueKey| change.is_some() && offer.submitted.contains(key);
                held.extend(edits.keys().filter(|key| !is_taken(key)).cloned());
                start = LastStart {
                    refusal: Hinted::parse(refusal).without_label(),
                    absent: start.absent.clone(),
                    configuration: start.configuration.clone(),
                    once_decided: Some(Box::new(start)),
                    ..base
                };
            }
            Some(error) => return Err(error),
        }
        let open = open_findings(&earlier, &own.values, (&*stored).into());
        let new = held.into_iter().map(|key| (key, stored.record.revision));
        start.findings = open
            .chain(new)
            .map(|(key, at)| (key.to_string(), at))
            .collect();
        Ok((start, change))
    }

    /// Runs `sojourn settings apply --conflicts`: this node's file wins the conflicts found at its `start`.
    /// Other values that differ from the file stay as they are.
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
            note_applied(before, own, draft, &change);
            Ok(change)
        })
        .await
    }

    /// Whether this node's configuration has edits since its `last` start, including conflicting ones.
    /// Compares with the node's copy of the cluster's settings, and does not ask the leader.
    pub fn has_edited_settings(&self, last: &LastStart) -> bool {
        let merged = merge(
            &self.own_values,
            Some(last),
            (&*self.settings_store.stored_settings()).into(),
        );
        !merged.change.is_empty() || !merged.held.is_empty()
    }

    /// Warns of the cluster's apps that are public only because of the site around them.
    pub fn list_unasked_public_apps(&self) -> Vec<SettingsProblem> {
        let stored = self.settings_store.stored_settings();
        list_unasked_public_apps(stored.table(), &stored.values)
    }

    /// Lists where this node's configuration and the cluster's settings disagree, for `sojourn status`.
    /// `start` is the result of [`Settings::offer_settings`]. While that is `None`, no values are compared.
    pub fn find_disagreements(&self, start: Option<&LastStart>) -> Disagreements {
        let stored = self.settings_store.stored_settings();
        let unreadable = stored.unreadable.iter();
        let unreadable = unreadable.map(|key| format!("{key} cannot be decrypted; enter it again"));
        let active = self.config.load();
        let problems = active.problems.iter().map(|it| it.message.clone());
        let leftovers = self.settings_store.read_leftovers(&stored);
        let own = &self.own_values.values;
        let compare = |start| compare(start, own, (&*stored).into(), &leftovers);
        let mut undecided = leftovers.undecided.clone();
        // a new app stands for its settings
        undecided
            .retain(|key| key.member().is_none() || !leftovers.undecided.contains(&key.table()));
        Disagreements {
            restore: (!undecided.is_empty()).then(|| UndecidedRestore {
                revision: Some(leftovers.restored_at).filter(|at| can_undo(&stored, *at)),
                keys: undecided.iter().map(ValueKey::to_string).collect(),
            }),
            problems: problems.chain(unreadable).collect(),
            ..start.map(compare).unwrap_or_default()
        }
    }
}

/// Whether the history has this change, and none of its values has changed since.
fn can_undo(stored: &StoredSettings, revision: u64) -> bool {
    let record = &stored.record;
    let mut history = record.history.iter();
    history
        .find(|change| change.revision == revision)
        .is_some_and(|change| {
            let mut slots = change
                .values
                .iter()
                .filter_map(|value| record.slots.get(&value.key));
            slots.all(|slot| slot.revision == revision)
        })
}

/// Whether Sojourn itself keeps this rule, to protect the URL of an app that is gone.
fn guards_former_url(key: &ValueKey, cluster: Cluster<'_>, leftovers: &Leftovers) -> bool {
    let ValueKey::Rule(target) = key else {
        return false;
    };
    if cluster.values.contains(key) {
        return leftovers.of_dropped_apps.contains(key);
    }
    let owner = cluster.table.owner(target);
    owner.is_some_and(|app| app.is_removed)
}

fn compare(
    start: &LastStart,
    own: &SettingValues,
    cluster: Cluster<'_>,
    leftovers: &Leftovers,
) -> Disagreements {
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
    let vanished = findings
        .iter()
        .filter(|key| !own.contains(key) && !guards_former_url(key, cluster, leftovers));
    Disagreements {
        conflicts: conflicts.into_iter().map(describe).collect(),
        refusal: start.refusal.clone(),
        vanished: vanished.map(ValueKey::to_string).collect(),
        absent: absent.collect(),
        drift,
        ..Disagreements::default()
    }
}

/// Corrects the `drift` of apps at a path, such as `example.com/wiki`, where a rule for the path decides.
///
/// If that rule admits more users than the app's `groups` in the file, this adds an entry. If the rule
/// merely stores those groups, this removes the entry.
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
