//! Covering: what the entries around one request say about it. This is the whole model of access.
//!
//! 1. An entry replaces the entries around it: it says who is allowed, and with which credentials. Inside an app, only
//!    the app and its own rules can do that.
//! 2. Entries that merely overlap must all allow the request.
//! 3. Conditions add up. An entry can be exempt from those around it, and a public one drops them all.
//! 4. A wildcard admits nobody to a host that has an app.
//!
//! All nodes must decide alike, so a change of the result must wait until a rolling upgrade is complete.

use std::collections::BTreeSet;

use smallvec::SmallVec;
use sojourn_base::config::{Aspect, Condition, Demand, Network, Permit, Who};

use super::AccessDecision;
use super::audience::common_networks;
use super::entry::Entry;
use super::permits::{admits_anonymously, decide_by_identity, decide_sum};
use super::subject::Subject;

/// The entries that cover a request.
pub type Around<'r> = SmallVec<&'r Entry, 4>;

#[derive(Debug, Clone, PartialEq)]
pub(super) struct Covering<'r> {
    /// All of them must allow the request. There is at least one.
    deciding: Around<'r>,
    inherited: SmallVec<InheritedCondition<'r>, 1>,
    /// Whether only the permits for signed-in people apply.
    pub is_for_people: bool,
}

/// A condition that applies to a request, although its entry does not say who is allowed there.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct InheritedCondition<'r> {
    pub entry: &'r Entry,
    pub condition: &'r Condition,
}

/// Removes the wildcards' rules for paths, if the entry for the whole host is exempt from them.
fn drop_exempt_paths(around: &mut Around<'_>) {
    let app_path = find_app_path(around).unwrap_or_default();
    if app_path == 0 && is_exempt_from_paths(around.iter().copied()) {
        around.retain(|entry| entry.depth().is_at_exact_host() || entry.depth().path == 0);
    }
}

/// Whether these entries have one for a whole host, and all such ones have `exempt = ["paths"]`.
pub(super) fn is_exempt_from_paths<'r>(entries: impl Iterator<Item = &'r Entry>) -> bool {
    let whole_hosts = entries.filter(|entry| entry.depth().is_whole_host());
    whole_hosts.map(|entry| entry.policy().exempts_paths).min() == Some(true)
}

/// The length of the path of the innermost app.
fn find_app_path(around: &[&Entry]) -> Option<usize> {
    let apps = around.iter().filter(|entry| entry.app.is_some());
    apps.map(|entry| entry.depth().path).max()
}

impl<'r> Covering<'r> {
    /// `None` if these entries admit nobody, because none of them covers the request.
    #[inline]
    pub fn of(around: Around<'r>, host_has_app: bool) -> Option<Self> {
        let is_covered = |entry: &&Entry| !host_has_app || entry.depth().is_at_exact_host();
        around.iter().any(is_covered).then(|| Self::resolve(around))
    }

    #[inline]
    fn resolve(around: Around<'r>) -> Self {
        if around.len() > 1 {
            return Self::resolve_nested(around);
        }
        Self {
            deciding: around,
            inherited: SmallVec::new(),
            is_for_people: false,
        }
    }

    fn resolve_nested(mut around: Around<'r>) -> Self {
        drop_exempt_paths(&mut around);
        let app_path = find_app_path(&around);
        let is_own = |entry: &Entry| {
            let depth = entry.depth();
            app_path.is_none_or(|path| depth.is_at_exact_host() && depth.path >= path)
        };
        let replaces = |inner: &Entry, outer: &Entry| {
            is_own(inner) && inner.depth().is_strictly_within(outer.depth())
        };
        let decides = |entry: &Entry| !around.iter().any(|inner| replaces(inner, entry));
        let is_exempt = |inner: &Entry, aspect: Aspect| {
            let is_app = inner.app.is_some() && Some(inner.depth().path) == app_path;
            // apps that differ only in their port must agree
            let mut peers = around.iter().filter(|peer| peer.depth() == inner.depth());
            peers.all(|peer| peer.policy().exempt.contains(&aspect)) && (is_app || decides(inner))
        };
        let mut covering = Self {
            deciding: SmallVec::new(),
            inherited: SmallVec::new(),
            is_for_people: false,
        };
        for &entry in &around {
            if decides(entry) {
                covering.deciding.push(entry);
                continue;
            }
            for condition in entry.conditions() {
                let mut inner = around.iter().filter(|inner| replaces(inner, entry));
                if !inner.any(|inner| is_exempt(inner, condition.aspect())) {
                    let inherited = InheritedCondition { entry, condition };
                    covering.inherited.push(inherited);
                }
            }
        }
        covering
    }

    /// Adds the conditions at another page, except the `exempt` ones.
    pub fn inherit(&mut self, around_page: Around<'r>, exempt: &BTreeSet<Aspect>) {
        for inherited in Self::resolve(around_page).conditions() {
            if !exempt.contains(&inherited.condition.aspect())
                && !self.inherited.contains(&inherited)
            {
                self.inherited.push(inherited);
            }
        }
    }

    pub fn deciding(&self) -> &[&'r Entry] {
        &self.deciding
    }

    /// Without the deciding entries that are not wanted. `None` if that leaves none.
    pub fn filter(mut self, is_wanted: impl Fn(&Entry) -> bool) -> Option<Self> {
        self.deciding.retain(|entry| is_wanted(entry));
        (!self.deciding.is_empty()).then_some(self)
    }

    /// The deciding entries that are not public.
    fn restricting(&self) -> impl Iterator<Item = &'r Entry> {
        let deciding = self.deciding.iter().copied();
        deciding.filter(|entry| !entry.policy().is_public())
    }

    fn is_public(&self) -> bool {
        self.restricting().next().is_none()
    }

    /// The conditions that come from the entries around those that decide.
    pub fn inherited(&self) -> &[InheritedCondition<'r>] {
        if self.is_public() {
            &[]
        } else {
            &self.inherited
        }
    }

    /// The conditions of the deciding entries, and of those around them.
    fn conditions(&self) -> impl Iterator<Item = InheritedCondition<'r>> {
        let own = self.deciding.iter().flat_map(|&entry| {
            let conditions = entry.conditions().iter();
            conditions.map(move |condition| InheritedCondition { entry, condition })
        });
        own.chain(self.inherited.iter().copied())
    }

    /// How a person must have authenticated.
    pub fn demand(&self) -> Demand {
        let conditions = self.conditions().filter(|_| !self.is_public());
        let demands = conditions.map(|inherited| Demand::of(inherited.condition));
        demands.fold(Demand::default(), Demand::and)
    }

    #[inline]
    pub fn decide(&self, subject: &Subject<'_>) -> AccessDecision {
        if self.is_for_people && subject.credential.needs_own_permit() {
            return AccessDecision::Forbidden;
        }
        let decision = self.decide_by_identity(subject);
        if decision == AccessDecision::Pass || self.is_for_people {
            return decision;
        }
        let is_open = |entry: &&Entry| admits_anonymously(entry.policy(), subject);
        if self.deciding.iter().all(is_open) {
            return AccessDecision::PassAnonymous;
        }
        decision
    }

    fn decide_by_identity(&self, subject: &Subject<'_>) -> AccessDecision {
        let by_entries = self
            .restricting()
            .map(|entry| decide_by_identity(entry.policy(), subject));
        match by_entries.max() {
            None => decide_by_identity(self.deciding[0].policy(), subject),
            Some(AccessDecision::Waits) => AccessDecision::Waits,
            Some(decision) if self.deciding.len() == 1 && self.inherited.is_empty() => decision,
            Some(decision) => {
                let inherited = self.inherited.iter().map(|inherited| inherited.condition);
                decision.max(decide_sum(inherited, self.demand(), subject))
            }
        }
    }

    /// The permits of each deciding entry, with all conditions that apply.
    pub fn list_permits(&self) -> Vec<Vec<Permit>> {
        let demand = self.demand();
        let networks = self.find_networks();
        let restrict = |permit: &Permit| {
            let mut conditions = match &permit.who {
                Who::Nobody => return None,
                _ if self.is_for_people && !permit.is_for_people() => return None,
                Who::ApprovedUser | Who::Member(_) => demand.conditions(),
                Who::Client(_) => Vec::new(),
                Who::Anyone | Who::KeyHolder | Who::Guest | Who::Agent | Who::Device => {
                    return Some(permit.clone());
                }
            };
            if networks.as_ref().is_some_and(Vec::is_empty) {
                return None;
            }
            conditions.extend(networks.clone().map(Condition::Network));
            let who = permit.who.clone();
            Some(Permit { who, conditions })
        };
        let policies = self.deciding.iter().map(|entry| entry.policy());
        policies
            .map(|policy| policy.permits.iter().filter_map(restrict).collect())
            .collect()
    }

    /// The addresses that meet all conditions; `None`: all do.
    fn find_networks(&self) -> Option<Vec<Network>> {
        let lists = self
            .conditions()
            .filter_map(|inherited| match inherited.condition {
                Condition::Network(networks) => Some(networks.clone()),
                Condition::SecondFactor | Condition::AuthenticatedWithin(_) => None,
            });
        lists.reduce(|one, other| common_networks(&one, &other))
    }
}
