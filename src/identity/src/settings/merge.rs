//! Merge: computes what a node's file, variables and secret files change in the cluster at startup.
//!
//! This is a three-way merge, value by value, and a pure function. The base is the node's last start.
//!
//! | the value | result |
//! |---|---|
//! | is the same | nothing, so an old file changes nothing |
//! | differs | the cluster takes it, unless the cluster's value has changed since the last start |
//! | is named for the first time | the cluster takes it, unless it has any record of this key |
//! | is missing, and so is its source | nothing: it is *absent*, which is not an edit |
//! | was deleted from the file | it returns to its default, unless the cluster's has changed |
//! | was deleted, and is a public rule | the same, but its host keeps a rule |
//! | was deleted, and is another rule, a provider, a group, an app or its restriction | it stays: without it, more people might get in |
//!
//! A value that the cluster does not take is *held*, and `status` reports it. A node that remembers no
//! last start, such as one that has just joined, submits nothing. `restored` has its own rules.

use std::collections::{BTreeMap, BTreeSet};

use sojourn_access::table::Table;
use sojourn_access::table::rows::policy_for;
use sojourn_base::config::{
    AccessValue, Aspect, Collection, Member, OwnValues, Policy, RuleScope, Setting, SettingValues,
    Target, Value, ValueKey,
};

use super::digests::{digest, digest_all, digest_implied_rules, digest_named};
use super::last_start::LastStart;
use crate::settings_store::SettingsRecord;

/// The cluster's side of the merge: the stored values, their revisions, and the computed access rules.
#[derive(Clone, Copy)]
pub(super) struct Cluster<'a> {
    pub values: &'a SettingValues,
    pub record: &'a SettingsRecord,
    pub table: &'a Table,
}

/// The result of comparing a node's configuration with its last start and with the cluster.
pub(super) struct Merge {
    pub change: SettingValues,
    /// Keys that the operator edited or deleted locally, but whose value in the cluster stays.
    /// `status` reports them.
    pub held: BTreeSet<ValueKey>,
    /// What the node remembers for its next start. The caller fills in `revision` and `findings`.
    pub start: LastStart,
}

impl Cluster<'_> {
    /// Lists `key` and the other keys whose stored values can determine its effective value.
    ///
    /// For example, the rule `access.wiki.example.com` may be computed from `apps.wiki.groups`.
    /// Conversely, an app without groups or options gets them from the rules for its hosts.
    pub fn stored_keys(self, key: &ValueKey) -> Vec<ValueKey> {
        let mut keys = vec![key.clone()];
        if let ValueKey::Rule(target) = key {
            let sources = self.table.source_apps(target).into_iter();
            let mut apps: Vec<_> = sources
                .filter(|app| !app.is_removed)
                .map(|app| &app.name)
                .collect();
            if let RuleScope::App(name) = &target.scope
                && self.table.rows.contains(key)
            {
                apps.push(name);
            }
            for name in apps {
                keys.extend(Aspect::ALL.map(|it| it.member().of(name)));
            }
        } else if key.is_own_access()
            && let Some(app) = self.table.app(key.name()).filter(|it| it.access.is_empty())
        {
            let scopes = app.scopes().into_iter().chain(RuleScope::of_app(&app.name));
            keys.extend(scopes.map(|scope| ValueKey::Rule(scope.into())));
        }
        keys
    }

    /// The cluster's value for `key`, in a form that can be compared with a file's.
    /// Includes computed rules, and the groups that an app inherits.
    pub fn get(self, key: &ValueKey) -> Option<Value> {
        let ValueKey::Member(Member::AppGroups, name) = key else {
            return self
                .values
                .get(key)
                .or_else(|| self.table.rows.get(key))
                .cloned();
        };
        let policy = self.table.stated_groups(self.table.app(name)?)?;
        Some(policy.groups().collect::<Vec<_>>().into())
    }

    /// Whether the node's local value for `key` differs from the cluster's.
    pub fn differs(self, own: &SettingValues, key: &ValueKey) -> bool {
        if let Some(Value::Rule(rule)) = own.get(key)
            && let Some(Value::Rule(stored)) = self.values.get(key)
            && rule.is_plain()
            && !stored.inherits
        {
            // the cluster adds exemptions
            return *rule != stored.plain();
        }
        if let ValueKey::Rule(target) = key
            && self.record.knows(key)
            && !self.values.contains(key)
            && let Some(row) = self.table.rows.policy_at(target)
        {
            // the rule may have become the groups of an app
            return own.policy_at(target) != Some(row);
        }
        match key.member() {
            Some(Member::AppGroups) => self.get(key).as_ref() != own.get(key),
            _ => !own.agrees_with(self.values, key),
        }
    }

    pub fn changed_at(self, key: &ValueKey) -> u64 {
        let keys = self.stored_keys(key).into_iter().chain([key.table()]);
        keys.map(|it| self.record.changed_at(&it))
            .max()
            .unwrap_or_default()
    }

    /// Whether a public rule covers the app's URL, so that the app needs no sign-in once it has no groups.
    fn has_public_host(self, app: &str) -> bool {
        let mut at_host = self.table.hosts_of(app).into_iter();
        at_host.any(|app| policy_for(&app.url, self.values).is_public())
    }

    /// Whether the cluster has a value for `key`, or remembers its removal.
    fn knows(self, key: &ValueKey) -> bool {
        if key.is_own_access() && key.member() != Some(Member::AppGroups) {
            return self.record.knows(key);
        }
        let keys = self.stored_keys(key);
        keys.iter()
            .any(|it| self.record.knows(it) || self.values.contains(it))
    }

    /// Whether the cluster still has a value whose file, variable or flag went missing at revision `since`.
    /// False once somebody has changed the value, or has run `sojourn settings keep`.
    pub fn misses(self, key: &ValueKey, since: u64) -> bool {
        since >= self.record.kept_at && self.get(key).is_some() && self.changed_at(key) <= since
    }
}

pub(super) fn merge(own: &OwnValues, last: Option<&LastStart>, cluster: Cluster<'_>) -> Merge {
    let sources = own.outside_file.iter();
    let start = LastStart {
        digests: digest_all(&own.values),
        configuration: Some(digest_named(&own.values)),
        sources: Some(
            sources
                .map(|(key, it)| (key.to_string(), it.clone()))
                .collect(),
        ),
        ..LastStart::default()
    };
    let mut merge = Merge {
        change: SettingValues::default(),
        held: BTreeSet::new(),
        start,
    };
    let Some(last) = last else {
        let differing = own
            .values
            .keys()
            .filter(|key| cluster.differs(&own.values, key));
        merge.held = differing.cloned().collect();
        return merge;
    };
    let last = last.in_view_of(cluster.record.decided_at);
    let sides = Sides { own, last, cluster };
    let deleted = sides.sort_out_absent(&mut merge.start);
    sides.offer_edits(&deleted, &mut merge);
    sides.offer_deletions(&deleted, &mut merge);
    let former = last
        .former
        .iter()
        .cloned()
        .chain(deleted.iter().map(ValueKey::to_string));
    let is_needed = |key: &String| {
        cluster.record.slots.contains_key(key) && !merge.start.digests.contains_key(key)
    };
    merge.start.former = former.filter(is_needed).collect();
    merge
}

/// The three inputs of the merge: the node's configuration now, at its last start, and the cluster's.
struct Sides<'a> {
    own: &'a OwnValues,
    last: &'a LastStart,
    cluster: Cluster<'a>,
}

impl Sides<'_> {
    /// Returns the keys that the operator has deleted from the file since the last start.
    ///
    /// A value whose whole source is missing, such as an unset variable, is not deleted but absent.
    /// `start` gets its old digest, so that the value is no edit when the variable returns.
    fn sort_out_absent(&self, start: &mut LastStart) -> BTreeSet<ValueKey> {
        let Self { own, last, cluster } = self;
        let has_file = own.has_file();
        let mut deleted = BTreeSet::new();
        for (name, earlier) in &last.digests {
            let mut present = start.digests.get(name).cloned();
            present.take_if(|digest| digest != earlier && self.is_deleted_rule(name, earlier));
            let variable = last.variable_of(name);
            if present.is_some() && (variable.is_none() || start.variable_of(name).is_some()) {
                continue;
            }
            let Ok(key) = name.parse::<ValueKey>() else {
                continue;
            };
            let since = last.absent.get(name).copied();
            let is_unreadable = own.unreadable.iter().any(|it| it.0 == key);
            let is_of_file = variable.is_none() && last.sources.is_some();
            if is_of_file && has_file && !is_unreadable {
                deleted.insert(key);
                continue;
            }
            // A value of the file takes the place of a missing variable only if it is equal, or with its
            // first edit after the variable's absence was settled.
            let shadowed = last.shadowed.get(name);
            let is_settled = since.is_some_and(|since| !cluster.misses(&key, since));
            if let Some(present) = &present
                && (present == earlier || is_settled && shadowed.is_some_and(|it| it != present))
            {
                continue;
            }
            start.digests.insert(name.clone(), earlier.clone());
            if !is_of_file && !is_unreadable {
                let sources = start.sources.get_or_insert_default();
                sources.insert(name.clone(), variable.cloned().unwrap_or_default());
                let in_file = has_file.then(|| present.unwrap_or_default());
                start
                    .shadowed
                    .extend(in_file.or(shadowed.cloned()).map(|it| (name.clone(), it)));
            }
            if !is_unreadable {
                start
                    .absent
                    .insert(name.clone(), since.unwrap_or(cluster.record.revision));
            }
        }
        deleted
    }

    /// Whether the operator deleted the `[[access]]` rule `name`, although an app's `groups` still
    /// imply one.
    /// The implied rule has the same key, so the deletion would otherwise look like an edit. `earlier`
    /// is the rule's digest at the last start.
    fn is_deleted_rule(&self, name: &str, earlier: &str) -> bool {
        let key = name
            .parse()
            .ok()
            .filter(|key| !self.own.values.contains(key));
        key.is_some_and(|key| match self.cluster.values.get(&key) {
            Some(stored @ Value::Rule(rule)) => {
                let could_be_implied = *rule == Policy::for_groups(rule.groups());
                !could_be_implied && digest(&key, stored) == earlier
            }
            Some(Value::Plain(_)) | None => false,
        })
    }

    fn is_edited(&self, key: &ValueKey, start: &LastStart) -> bool {
        let name = key.to_string();
        if key.member() == Some(Member::AppGroups) && !self.last.digests.contains_key(&name) {
            // an older version has remembered only the rules, or the file had them written out
            let implied = self.implied_rules(key);
            let is_same =
                |(rule, digest): &(String, String)| self.last.digests.get(rule) == Some(digest);
            let was_stored = |(rule, _): &(String, String)| {
                rule.parse().is_ok_and(|key| {
                    self.cluster.record.knows(&key) && !self.own.values.contains(&key)
                })
            };
            let may_be_old = self.last.sources.is_none()
                || implied.iter().all(was_stored) && self.cluster.differs(&self.own.values, key);
            return implied.is_empty() || !implied.iter().all(is_same) || !may_be_old;
        }
        if let ValueKey::Rule(target) = key
            && !self.cluster.record.knows(key)
            && self.cluster.table.rows.policy_at(target) == self.own.values.policy_at(target)
        {
            // the last start may remember it only as implied by the groups of an app
            return true;
        }
        start.digests.get(&name) != self.last.digests.get(&name)
    }

    fn implied_rules(&self, key: &ValueKey) -> Vec<(String, String)> {
        let app = self.own.values.read_app(key.name()).ok().flatten();
        app.iter().flat_map(digest_implied_rules).collect()
    }

    /// Whether a local edit of `key` conflicts with the cluster.
    ///
    /// It does if somebody changed the value there after this node's last start. It also does if the
    /// node names the key for the first time, and the cluster has or had a value.
    fn is_contested(&self, key: &ValueKey) -> bool {
        let mut has_offered = self.last.has_offered(&key.to_string());
        if key.member() == Some(Member::AppGroups) {
            if self.is_only_adopted(key) {
                return false;
            }
            has_offered |= self
                .implied_rules(key)
                .iter()
                .any(|it| self.last.has_offered(&it.0));
        }
        self.cluster.changed_at(key) > self.last.revision || !has_offered && self.cluster.knows(key)
    }

    /// Whether the cluster's last change of an app's `groups` only stored what this node's file already
    /// said.
    /// Such a change does not conflict with a later edit of the file.
    fn is_only_adopted(&self, key: &ValueKey) -> bool {
        let Cluster { values, record, .. } = self.cluster;
        let name = key.to_string();
        let at = record.changed_at(key);
        let changes = record.history.iter().filter(|it| it.revision == at);
        let mut written = changes.flat_map(|it| &it.values);
        written.any(|it| it.key == name && it.before.is_none())
            && record.changed_at(&key.table()) <= self.last.revision
            && values.get(key).map(|it| digest(key, it)).as_ref() == self.last.digests.get(&name)
    }

    fn offer_edits(&self, deleted: &BTreeSet<ValueKey>, merge: &mut Merge) {
        let own = &self.own.values;
        let edited = own.keys().filter(|key| self.is_edited(key, &merge.start));
        // a server that has left the file is another server, too
        let is_of_server =
            |key: &&ValueKey| key.server_with_secret().is_some() && own.contains(&key.table());
        let edited: Vec<&ValueKey> = edited.chain(deleted.iter().filter(is_of_server)).collect();
        let differs = |key: &ValueKey| self.cluster.differs(own, key);
        let is_absent = |key: &ValueKey| merge.start.absent.contains_key(&key.to_string());
        let mut offered = BTreeSet::new();
        for unit in edited
            .into_iter()
            .map(|key| unit_of(key, own, self.cluster.values))
        {
            if unit
                .iter()
                .any(|key| differs(key) && (self.is_contested(key) || is_absent(key)))
            {
                merge.held.extend(unit.into_iter().filter(differs));
            } else {
                offered.extend(unit);
            }
        }
        merge.change = select_or_unset(own, &offered);
    }

    fn offer_deletions(&self, deleted: &BTreeSet<ValueKey>, merge: &mut Merge) {
        let Self { own, last, cluster } = self;
        let replaced = find_replaced_rules(cluster.values, &merge.change);
        let mut public = Vec::new();
        for key in deleted {
            let present = cluster.values.get(key);
            let is_of_file = present.map(|it| digest(key, it)).as_ref()
                == last.digests.get(&key.to_string())
                && cluster.changed_at(key) <= last.revision;
            let table = key.table();
            match (key, present) {
                (ValueKey::Rule(target), Some(Value::Rule(policy)))
                    if is_of_file && policy.is_public() =>
                {
                    merge.change.insert(key.clone(), Value::UNSET);
                    public.push((target, policy));
                }
                (ValueKey::Rule(target), Some(Value::Rule(policy)))
                    if is_of_file && replaced.contains_key(target) =>
                {
                    merge.change.insert(key.clone(), Value::UNSET);
                    if let Some(Some(rest)) = replaced.get(target) {
                        merge.change.insert_rule(rest.clone(), policy.clone());
                        merge.held.insert(ValueKey::Rule(rest.clone()));
                    }
                }
                (ValueKey::Member(member, _), Some(Value::Plain(value)))
                    if *member != Member::AppGroups
                        && own.values.contains(&table)
                        && (*member == Member::AppWholeHost
                            || member.aspect().is_some_and(|aspect| {
                                AccessValue::from_json(aspect, value).restricts()
                            })) =>
                {
                    merge.held.insert(key.clone());
                }
                (ValueKey::Member(Member::AppGroups, name), _) if own.values.contains(&table) => {
                    if present.is_some_and(|it| *it.to_json() == Aspect::Groups.empty())
                        && is_of_file
                        && !cluster.has_public_host(name)
                    {
                        merge.change.insert(key.clone(), Value::UNSET);
                    } else if present.is_some() {
                        merge.held.insert(key.clone());
                    }
                    merge
                        .held
                        .extend(RuleScope::of_app(name).map(|scope| ValueKey::Rule(scope.into())));
                }
                _ if outlives_file(&table) && !own.values.contains(&table) => {
                    _ = merge.held.insert(table)
                }
                _ if is_of_file && !merge.held.contains(key) => {
                    merge.change.insert(key.clone(), Value::UNSET)
                }
                _ => {}
            }
        }
        keep_hosts_closed(&public, cluster.values, merge);
    }
}

/// Whether a rule, provider, group or app stays in the cluster when it is deleted from the file.
/// Removing a rule or a provider's limits could let more people in, and other settings depend on groups
/// and apps.
fn outlives_file(table: &ValueKey) -> bool {
    matches!(
        table.setting(),
        Setting::Access | Setting::Providers | Setting::Groups | Setting::Apps
    )
}

/// Keeps a removed public rule as a rule for signed-in users, if its host would be left without any rule.
///
/// A host without rules is open to every approved user. So deleting its only rule, such as a public
/// `/health`, would open all other paths.
fn keep_hosts_closed(removed: &[(&Target, &Policy)], cluster: &SettingValues, merge: &mut Merge) {
    if removed.is_empty() {
        return;
    }
    let mut after = cluster.clone();
    after.apply(&merge.change);
    let after = Table::of(&after).rows;
    for (target, policy) in removed {
        if target
            .scope
            .with_wildcards()
            .all(|scope| after.rules_at(scope).next().is_none())
        {
            let policy = (*policy).clone().with_permits_of(Policy::everyone());
            merge.change.insert_rule((*target).clone(), policy);
            merge.held.insert(ValueKey::Rule((*target).clone()));
        }
    }
}

/// Lists the keys that must be applied together with `key`, or not at all.
///
/// A provider's server goes with its secret, and a table that the cluster lacks with all its members. A
/// new app also brings the new rules for its hosts: without them, everyone could enter.
pub(super) fn unit_of(
    key: &ValueKey,
    own: &SettingValues,
    cluster: &SettingValues,
) -> Vec<ValueKey> {
    let table = key.table();
    let ValueKey::Table(collection, name) = &table else {
        return vec![table];
    };
    if cluster.contains(&table) {
        return key
            .server_with_secret()
            .map_or_else(|| vec![key.clone()], Vec::from);
    }
    let mut unit: Vec<ValueKey> = own.of_table(&table).map(|(key, _)| key.clone()).collect();
    if let (Collection::Apps, Ok(Some(app))) = (collection, own.read_app(name)) {
        let hosts = app.scopes();
        let scopes = hosts
            .iter()
            .flat_map(RuleScope::with_wildcards)
            .chain(RuleScope::of_app(name));
        let rules = scopes.flat_map(|scope| own.rules_at(scope));
        let keys = rules.map(|(target, _)| ValueKey::Rule(target.clone()));
        unit.extend(keys.filter(|key| !cluster.contains(key)));
    }
    unit
}

/// Builds a change that sets each of `keys` to its value in `own`, or unsets the key if `own` has none.
pub(super) fn select_or_unset(own: &SettingValues, keys: &BTreeSet<ValueKey>) -> SettingValues {
    let mut change = own.select(|key| keys.contains(key));
    let lacking = keys.iter().filter(|key| !own.contains(key));
    lacking.for_each(|key| change.insert(key.clone(), Value::UNSET));
    change
}

/// Finds the cluster's rules that a `new` rule for the same path replaces under a different key.
///
/// The keys differ in their methods or in the case of the path. Each old target maps to what remains of
/// it: a new `POST /a` leaves `GET /a` of an old rule for both methods. `None` if nothing remains.
pub(super) fn find_replaced_rules(
    cluster: &SettingValues,
    new: &SettingValues,
) -> BTreeMap<Target, Option<Target>> {
    let place = |target: &Target| (target.scope.clone(), target.path.to_ascii_lowercase());
    let mut by_place: BTreeMap<_, Vec<&Target>> = BTreeMap::new();
    for (target, _) in new.rules() {
        by_place.entry(place(target)).or_default().push(target);
    }
    let with_rest = |old: &Target| {
        let rivals = by_place.get(&place(old))?;
        rivals.iter().find(|rival| rival.competes_with(old))?;
        let mut rest = old.clone();
        rest.methods
            .retain(|method| !rivals.iter().any(|it| it.methods.contains(method)));
        Some((
            old.clone(),
            Some(rest).filter(|rest| !rest.methods.is_empty()),
        ))
    };
    let old = cluster.rules().map(|(target, _)| target);
    old.filter(|old| new.policy_at(old).is_none())
        .filter_map(with_rest)
        .collect()
}
