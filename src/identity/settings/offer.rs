//! Offer: what a node's file, variables and secret files change in the cluster when it starts.
//!
//! The node compares each value with that of its last start.
//!
//! | the value | the cluster's value since the last start | result |
//! |---|---|---|
//! | is the same | | nothing, so an old file changes nothing |
//! | is new or differs | has not changed | the cluster takes it |
//! | is new or differs | has changed, too | the cluster's stays; `status` names both |
//! | is gone | is still that of the file | it returns to its default |
//! | is gone, and is a rule, a provider, a group or an app | | it stays; `status` says so |
//!
//! Without a last start, a node offers nothing, and `status` names what its file has otherwise.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use serde::{Deserialize, Serialize};
use serde_json::Value as Json;
use sha2::{Digest as _, Sha256};

use super::ChosenFile;
use super::host_rules::{covers, hosts_of_app};
use crate::config::{AccessRule, OwnValues, SharedValues, ValueKey};
use crate::error::{Error, Result};
use crate::hex;
use crate::identity::Identity;
use crate::identity::settings_store::{Author, StoredSettings};

/// What a node remembers of a start, in its data directory.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct LastStart {
    /// The revision of the cluster's settings after the offer.
    revision: u64,
    /// The digest of each value, by its key.
    digests: BTreeMap<String, String>,
    /// The values that the cluster did not take or remove, each with the revision at that time.
    findings: BTreeMap<String, u64>,
    /// Why the cluster has refused the offer as a whole; otherwise empty.
    refusal: String,
    /// After a refusal: what counts as this start once an operator has decided. Until then, `revision`
    /// and `digests` are those of the start before, so that the next one offers everything again.
    once_decided: Option<Box<LastStart>>,
}

/// What an operator should know about one node's file and the cluster's settings.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Disagreements {
    pub conflicts: Vec<Conflict>,
    /// Why the cluster has not taken these values, if not because it has newer ones.
    pub refusal: String,
    /// The rules, providers, groups and apps that have left the file.
    pub vanished: Vec<String>,
    /// What is wrong with the cluster's settings on this node.
    pub problems: Vec<String>,
}

/// A value of a file that does not count. Secrets are hidden.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Conflict {
    pub key: String,
    pub file: Json,
    pub cluster: Json,
}

#[derive(Default)]
struct Offer {
    change: SharedValues,
    /// Values that differ or are gone, and change nothing.
    held: BTreeSet<ValueKey>,
}

fn digest(key: &ValueKey, value: &Json) -> String {
    hex::encode(&Sha256::digest(format!("{key} {value}"))[..16])
}

impl LastStart {
    fn has(&self, key: &ValueKey, value: Option<&Json>) -> bool {
        self.digests.get(&key.to_string()) == value.map(|value| digest(key, value)).as_ref()
    }

    /// This start, as far as the next offer is concerned.
    fn in_view_of(&self, cluster: &StoredSettings) -> &Self {
        let start = self.once_decided.as_deref();
        let is_decided = |start: &&Self| start.revision < cluster.record.decided_at;
        start.filter(is_decided).unwrap_or(self)
    }

    /// The findings that nobody has settled, by a later change or a decision.
    fn open_findings(
        &self,
        own: &SharedValues,
        cluster: &StoredSettings,
    ) -> impl Iterator<Item = (ValueKey, u64)> {
        let record = &cluster.record;
        self.findings.iter().filter_map(move |(key, revision)| {
            let key: ValueKey = key.parse().ok()?;
            let is_open = if own.contains(&key) {
                *revision >= record.decided_at && !own.agrees_with(&cluster.values, &key)
            } else {
                *revision >= record.kept_at && key.outlives_file() && cluster.values.contains(&key)
            };
            (is_open && record.changed_at(&key) <= *revision).then_some((key, *revision))
        })
    }
}

impl Offer {
    fn plan(own: &OwnValues, last: Option<&LastStart>, cluster: &StoredSettings) -> Self {
        let differs = |key: &ValueKey| !own.values.agrees_with(&cluster.values, key);
        let Some(last) = last else {
            let keys = own.values.iter().map(|(key, _)| key);
            return Self {
                change: SharedValues::default(),
                held: keys.filter(|key| differs(key)).cloned().collect(),
            };
        };
        let last = last.in_view_of(cluster);
        let is_newer = |key: &ValueKey| cluster.record.changed_at(key) > last.revision;
        let mut held = BTreeSet::new();
        let mut offered = BTreeSet::new();
        for unit in edited_units(&own.values, last, &cluster.values) {
            if unit.iter().any(|key| differs(key) && is_newer(key)) {
                held.extend(unit.into_iter().filter(differs));
            } else {
                offered.extend(unit);
            }
        }
        let mut change = own.values.select(|key| offered.contains(key));
        let lacking = offered.iter().filter(|key| !own.values.contains(key));
        lacking.for_each(|key| change.insert(key.clone(), Json::Null));
        let replaced = find_replaced_rules(&cluster.values, &change).into_iter();
        let replaced: BTreeSet<_> = replaced.map(|(old, _)| ValueKey::of_rule(&old)).collect();
        let is_unreadable = |key: &ValueKey| own.unreadable.iter().any(|it| it.0 == *key);
        let earlier = last.digests.keys().filter_map(|key| key.parse().ok());
        for key in earlier.filter(|key| !own.values.contains(key) && !is_unreadable(key)) {
            let is_of_file = last.has(&key, cluster.values.get(&key)) && !is_newer(&key);
            let table = key.table();
            if !table.outlives_file() || own.values.contains(&table) {
                if is_of_file && !held.contains(&key) {
                    change.insert(key, Json::Null);
                }
            } else if is_of_file && replaced.contains(&key) {
                change.insert(key, Json::Null);
            } else {
                held.insert(table);
            }
        }
        Self { change, held }
    }
}

/// The values that were edited since the last start, in units that count together or not at all: a
/// provider's server with its secret, and all of a table that the cluster lacks. An app brings the rules
/// for its hosts that the cluster lacks, too: without them, everyone could enter.
fn edited_units(
    own: &SharedValues,
    last: &LastStart,
    cluster: &SharedValues,
) -> Vec<Vec<ValueKey>> {
    let is_of_server = |key: &ValueKey| {
        key.secret_of_server().is_some() || key.setting == "providers" && key.kind().is_secret()
    };
    let earlier = last.digests.keys().filter_map(|key| key.parse().ok());
    // a server that has left the file is another server, too
    let gone = earlier.filter(|key: &ValueKey| is_of_server(key) && own.contains(&key.table()));
    let keys = own.iter().map(|(key, _)| key.clone()).chain(gone);
    let edited = keys.filter(|key| !last.has(key, own.get(key)));
    let is_lacking = |rule: &AccessRule| !cluster.contains(&ValueKey::of_rule(rule));
    let lacking_rules: Vec<AccessRule> = own.rules().filter(is_lacking).collect();
    let lacking_rules_of = |table: &ValueKey| -> Vec<ValueKey> {
        if table.setting != "apps" {
            return Vec::new();
        }
        let hosts = hosts_of_app(own, &table.name);
        let applies = |rule: &&AccessRule| hosts.iter().any(|host| covers(rule, host));
        let rules = lacking_rules.iter().filter(applies);
        rules.map(ValueKey::of_rule).collect()
    };
    let unit_of = |key: ValueKey| {
        let table = key.table();
        if !key.member.is_empty() && !cluster.contains(&table) {
            let members = own.of_table(&table).map(|(key, _)| key.clone());
            members.chain(lacking_rules_of(&table)).collect()
        } else if is_of_server(&key) {
            table.members().filter(is_of_server).collect()
        } else {
            vec![key]
        }
    };
    edited.map(unit_of).collect()
}

/// The rules that new ones replace under another name: for the same path, with other methods or
/// capital letters. Each comes with the rule for those of its methods that no new one names.
pub(super) fn find_replaced_rules(
    cluster: &SharedValues,
    new: &SharedValues,
) -> Vec<(AccessRule, Option<AccessRule>)> {
    let place = |rule: &AccessRule| format!("{}{}", rule.host, rule.path.to_ascii_lowercase());
    let mut by_place: BTreeMap<String, Vec<AccessRule>> = BTreeMap::new();
    for rule in new.rules() {
        by_place.entry(place(&rule)).or_default().push(rule);
    }
    let with_rest = |old: AccessRule| {
        let rivals = by_place.get(&place(&old))?;
        rivals.iter().find(|rival| rival.competes_with(&old))?;
        let mut rest = old.clone();
        let is_taken = |method: &String| rivals.iter().any(|it| it.methods.contains(method));
        rest.methods.retain(|method| !is_taken(method));
        Some((old, Some(rest).filter(|rest| !rest.methods.is_empty())))
    };
    let is_gone = |old: &AccessRule| !new.contains(&ValueKey::of_rule(old));
    cluster
        .rules()
        .filter(is_gone)
        .filter_map(with_rest)
        .collect()
}

impl Identity {
    /// Offers the cluster what was edited since the last start. Returns what to remember of this one.
    ///
    /// # Errors
    /// `Conflict` while the nodes keep to their files; those of the log.
    pub async fn offer_settings(&self, last: Option<&LastStart>) -> Result<LastStart> {
        let own = &self.own_values;
        let offered = self.write_settings(Author::File, |before, draft| {
            before.check_is_in_cluster()?;
            let Offer { change, held } = Offer::plan(own, last, before);
            self.apply_and_check(Author::File, before, draft, &change)?;
            Ok(held)
        });
        let earlier = last.cloned().unwrap_or_default();
        let (held, mut start) = match offered.await {
            Ok((held, change)) => (held, self.describe_start(&earlier, change.revision)),
            Err(refusal @ (Error::Invalid { .. } | Error::Conflict(_)))
                if self.stored_settings().is_in_cluster() =>
            {
                let cluster = self.stored_settings();
                let Offer { change, mut held } = Offer::plan(own, last, &cluster);
                held.extend(change.iter().map(|(key, _)| key.clone()));
                let this_start = self.describe_start(&earlier, cluster.record.revision);
                let start = LastStart {
                    refusal: refusal.to_string().replace("\nhint: ", "; "),
                    once_decided: Some(Box::new(this_start)),
                    ..earlier.in_view_of(&cluster).clone()
                };
                (held, start)
            }
            Err(error) => return Err(error),
        };
        let cluster = self.stored_settings();
        let open = earlier.open_findings(&own.values, &cluster);
        let new = held.into_iter().map(|key| (key, cluster.record.revision));
        let findings = open.chain(new);
        start.findings = findings.map(|(key, at)| (key.to_string(), at)).collect();
        Ok(start)
    }

    fn describe_start(&self, earlier: &LastStart, revision: u64) -> LastStart {
        let own = &self.own_values;
        let values = own.values.iter();
        let digests = values.map(|(key, value)| (key.to_string(), digest(key, value)));
        let unreadable = own.unreadable.iter().map(|(key, _)| key.to_string());
        let kept =
            unreadable.filter_map(|key| Some((key.clone(), earlier.digests.get(&key)?.clone())));
        LastStart {
            revision,
            digests: digests.chain(kept).collect(),
            ..LastStart::default()
        }
    }

    /// The last start as if it had read the file that `settings apply` has made count at `revision`.
    /// So the next edit of this file counts, also one that takes this one back. `None` if it is not the
    /// file of this node.
    pub fn record_applied_file(
        &self,
        last: &LastStart,
        file: &ChosenFile,
        revision: u64,
    ) -> Option<LastStart> {
        let is_own = !file.is_dry_run && self.own_config.is_read_from(Path::new(&file.path));
        let values = file.values.as_ref().filter(|_| is_own)?.iter();
        let values = values.filter(|(key, _)| !self.own_values.outside_file.contains(key));
        let mut start = last.in_view_of(&self.stored_settings()).clone();
        start.revision = revision;
        let digests = values.map(|(key, value)| (key.to_string(), digest(key, value)));
        start.digests.extend(digests);
        Some(start)
    }

    /// Whether this node's values differ from those of its last start.
    pub fn has_edited_settings(&self, last: &LastStart) -> bool {
        self.describe_start(last, last.revision).digests != last.digests
    }

    /// What still stands between this node's file and the cluster. `start` is the result of its offer.
    pub fn find_disagreements(&self, start: &LastStart) -> Disagreements {
        let own = &self.own_values.values;
        let cluster = self.stored_settings();
        let findings = start.open_findings(own, &cluster).map(|(key, _)| key);
        let (differing, vanished): (Vec<_>, Vec<_>) = findings.partition(|key| own.contains(key));
        // a table that the cluster lacks says it all
        let is_named =
            |key: &&ValueKey| key.member.is_empty() || cluster.values.contains(&key.table());
        let conflict = |key: &ValueKey| Conflict {
            key: key.to_string(),
            file: key.show(own.get(key)),
            cluster: key.show(cluster.values.get(key)),
        };
        let unreadable = cluster.unreadable.iter();
        let unreadable = unreadable.map(|key| format!("{key} cannot be decrypted; enter it again"));
        let active = self.settings();
        let problems = active.problems.iter().map(|it| it.message.clone());
        Disagreements {
            conflicts: differing.iter().filter(is_named).map(conflict).collect(),
            refusal: start.refusal.clone(),
            vanished: vanished.iter().map(ValueKey::to_string).collect(),
            problems: problems.chain(unreadable).collect(),
        }
    }
}
