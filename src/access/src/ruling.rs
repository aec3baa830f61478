//! Ruling: the entries for each reading of one request. It passes only if all of them allow it.

use std::time::Duration;

use smallvec::SmallVec;
use sojourn_base::config::{AccessRule, Demand, Permit, Who};
use sojourn_base::logging::LogLimit;
use sojourn_store::state::User;

use super::audience::Audience;
use super::covering::{Covering, InheritedCondition};
use super::entry::Entry;
use super::subject::Subject;
use super::{AccessDecision, Ambiguity};

/// How often a user with a similar group is logged.
const SIMILAR_GROUP_LOG_INTERVAL: Duration = Duration::from_secs(600);

/// What the entries say about one page that a service may serve for a request.
#[derive(Debug, Clone, PartialEq)]
pub(super) enum Reading<'r> {
    Covered(Covering<'r>),
    /// An entry names the host, but none covers this request.
    NoEntryForPath,
    /// No entry names the host.
    NoEntryForHost,
    /// The entries depend on this part of the request, which is unknown or has several readings.
    Ambiguous(Ambiguity),
}

pub(super) type Readings<'r> = SmallVec<Reading<'r>, 1>;

#[derive(Debug)]
pub struct Ruling<'r>(pub(super) Readings<'r>);

impl<'r> Reading<'r> {
    fn covering(&self) -> Option<&Covering<'r>> {
        match self {
            Self::Covered(covering) => Some(covering),
            Self::NoEntryForPath | Self::NoEntryForHost | Self::Ambiguous(_) => None,
        }
    }

    pub fn deciding(&self) -> impl Iterator<Item = &'r Entry> {
        let deciding = self.covering().map_or(&[][..], Covering::deciding);
        deciding.iter().copied()
    }

    /// Without the deciding entries that are not wanted. `None` if that removes them all.
    pub fn filter(self, is_wanted: impl Fn(&Entry) -> bool) -> Option<Self> {
        match self {
            Self::Covered(covering) => covering.filter(is_wanted).map(Self::Covered),
            Self::NoEntryForPath | Self::NoEntryForHost | Self::Ambiguous(_) => Some(self),
        }
    }

    /// Leaves out `public_networks`, `keys`, `passes`, `agents`, `device_tokens` and `clients`.
    pub fn limit_to_people(&mut self) {
        if let Self::Covered(covering) = self {
            covering.is_for_people = true;
        }
    }

    #[inline]
    fn decide(&self, subject: &Subject<'_>) -> AccessDecision {
        let decision = match self {
            Self::Covered(covering) => covering.decide(subject),
            Self::NoEntryForPath | Self::NoEntryForHost => AccessDecision::Forbidden,
            Self::Ambiguous(part) => AccessDecision::Ambiguous(*part),
        };
        if let (AccessDecision::Forbidden, Some(user)) = (decision, subject.user) {
            for entry in self.deciding() {
                warn_of_similar_group(&entry.rule, user);
            }
        }
        decision
    }

    fn list_permits(&self) -> Vec<Vec<Permit>> {
        self.covering()
            .map_or_else(|| vec![Vec::new()], Covering::list_permits)
    }
}

impl<'r> Ruling<'r> {
    /// Whether the subject may pass.
    #[inline]
    pub fn decide(&self, subject: &Subject<'_>) -> AccessDecision {
        let decisions = self.0.iter().map(|reading| reading.decide(subject));
        decisions.max().unwrap_or(AccessDecision::Forbidden)
    }

    /// All who may pass.
    pub fn audience(&self) -> Audience {
        Audience::of_all(self.0.iter().flat_map(Reading::list_permits))
    }

    /// How a person must have authenticated for all of these rules.
    pub fn demand(&self) -> Demand {
        let coverings = self.0.iter().filter_map(Reading::covering);
        coverings
            .map(Covering::demand)
            .fold(Demand::default(), Demand::and)
    }

    /// Whether a key can pass here, if its maker does.
    pub fn accepts_keys(&self) -> bool {
        self.accepts(&Who::KeyHolder)
    }

    /// Whether a guest pass can pass here, if its maker does.
    pub fn accepts_passes(&self) -> bool {
        self.accepts(&Who::Guest)
    }

    /// Whether an agent can pass here, if its user does.
    pub fn accepts_agents(&self) -> bool {
        self.accepts(&Who::Agent)
    }

    /// Whether the machine with this name can pass here, from the right network.
    pub fn accepts_client(&self, name: &str) -> bool {
        self.accepts(&Who::Client(name.to_owned()))
    }

    /// Whether somebody can pass here whom the service does not know: anyone, an office or a guest.
    pub fn admits_strangers(&self) -> bool {
        let admits = |who| self.rules().any(|rule| rule.policy.admits(&who));
        admits(Who::Anyone) || admits(Who::Guest)
    }

    /// These rules with only their permits for signed-in people.
    #[must_use]
    pub fn for_people(mut self) -> Self {
        self.0.iter_mut().for_each(Reading::limit_to_people);
        self
    }

    /// Whether this kind of asker can pass here.
    pub fn accepts(&self, who: &Who) -> bool {
        let has_all_permits = |reading: &Reading<'_>| {
            let covering = reading.covering();
            covering.is_some_and(|covering| !covering.is_for_people)
        };
        let allows = |rule: &AccessRule| rule.policy.admits(who) || rule.policy.is_public();
        self.rules().any(|rule| rule.policy.admits(who))
            && self.rules().all(allows)
            && self.0.iter().all(has_all_permits)
    }

    /// The entries that say who is allowed.
    pub fn entries(&self) -> impl Iterator<Item = &'r Entry> {
        self.0.iter().flat_map(Reading::deciding)
    }

    /// The targets and policies of its [`entries`](Self::entries). They lack the inherited conditions.
    pub fn rules(&self) -> impl Iterator<Item = &'r AccessRule> {
        self.entries().map(|entry| &entry.rule)
    }

    /// The conditions that the entries around those that decide add.
    pub fn inherited_conditions(&self) -> impl Iterator<Item = InheritedCondition<'r>> {
        let coverings = self.0.iter().filter_map(Reading::covering);
        coverings.flat_map(Covering::inherited).copied()
    }

    /// Whether entries name the host, but none covers the request.
    pub fn lacks_rule_for_path(&self) -> bool {
        self.0.contains(&Reading::NoEntryForPath)
    }

    /// Whether no entry names the host.
    pub fn lacks_rule_for_host(&self) -> bool {
        self.0.contains(&Reading::NoEntryForHost)
    }
}

impl<'r> From<Reading<'r>> for Ruling<'r> {
    fn from(reading: Reading<'r>) -> Self {
        Self([reading].into())
    }
}

impl From<Ambiguity> for Ruling<'_> {
    fn from(part: Ambiguity) -> Self {
        Reading::Ambiguous(part).into()
    }
}

/// The ruling for who must pass all of these.
impl FromIterator<Self> for Ruling<'_> {
    fn from_iter<Rulings: IntoIterator<Item = Self>>(rulings: Rulings) -> Self {
        let mut all = Readings::new();
        for reading in rulings.into_iter().flat_map(|ruling| ruling.0) {
            if !all.contains(&reading) {
                all.push(reading);
            }
        }
        Self(all)
    }
}

/// Helps operators who wonder why a member of `Staff` may not enter what is open to `staff`.
fn warn_of_similar_group(rule: &AccessRule, user: &User) {
    static LIMIT: LogLimit = LogLimit::new(SIMILAR_GROUP_LOG_INTERVAL);
    let Some(group) = rule.policy.find_similar_group(&user.groups) else {
        return;
    };
    if let Some(left_out) = LIMIT.allow() {
        let hint = "group names are case-sensitive: change the name of the user's group, or the name in the access \
                    rule";
        tracing::warn!(user = user.id, %rule, group, left_out, "a user may not pass, but is in a similar group; hint: {hint}");
    }
}
