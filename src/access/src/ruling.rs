//! Ruling: the rules that match one request. It passes only if all of them allow it.

use std::time::Duration;

use smallvec::SmallVec;
use sojourn_base::config::{AccessRule, Demand, Permit, Policy, Who};
use sojourn_base::logging::LogLimit;
use sojourn_store::state::User;

use super::audience::Audience;
use super::permits::{admits_anonymously, decide_by_identity};
use super::subject::Subject;
use super::{AccessDecision, Ambiguity};

/// How often a user with a similar group is logged.
const SIMILAR_GROUP_LOG_INTERVAL: Duration = Duration::from_secs(600);

#[derive(Debug, Clone, Copy, PartialEq)]
pub(super) enum RuleMatch<'r> {
    Rule(&'r AccessRule),
    /// A rule of which only the permits for signed-in people apply.
    PeopleOnly(&'r AccessRule),
    /// A rule names the host, but none matches this request.
    NoRuleForPath,
    /// No rule names the host.
    NoRuleForHost,
    /// The rule depends on this part of the request, which is unknown or has several readings.
    Ambiguous(Ambiguity),
}

pub(super) type RuleMatches<'r> = SmallVec<RuleMatch<'r>, 2>;

#[derive(Debug)]
pub struct Ruling<'r>(pub(super) RuleMatches<'r>);

impl<'r> RuleMatch<'r> {
    pub fn rule(&self) -> Option<&'r AccessRule> {
        match self {
            Self::Rule(rule) | Self::PeopleOnly(rule) => Some(rule),
            Self::NoRuleForPath | Self::NoRuleForHost | Self::Ambiguous(_) => None,
        }
    }

    pub fn rule_path(&self) -> Option<&str> {
        self.rule().map(|rule| rule.target.path.as_str())
    }

    /// This match without `public_networks`, `keys`, `passes`, `agents`, `device_tokens` and `clients`.
    pub fn for_people(self) -> Self {
        self.rule().map_or(self, Self::PeopleOnly)
    }

    fn decide(self, subject: &Subject<'_>) -> AccessDecision {
        let rule = match (self, subject.user) {
            (Self::Ambiguous(part), _) => return AccessDecision::Ambiguous(part),
            (Self::NoRuleForPath, _) => return AccessDecision::Forbidden,
            (Self::NoRuleForHost | Self::PeopleOnly(_), _)
                if subject.credential.needs_own_permit() =>
            {
                return AccessDecision::Forbidden;
            }
            (Self::NoRuleForHost, None) => return AccessDecision::SignInRequired,
            (Self::NoRuleForHost, Some(user)) if user.approved && !user.disabled => {
                return AccessDecision::Pass;
            }
            (Self::NoRuleForHost, Some(_)) => return AccessDecision::Waits,
            (Self::Rule(rule) | Self::PeopleOnly(rule), _) => rule,
        };
        let decision = decide_by_identity(&rule.policy, subject);
        if decision == AccessDecision::Pass {
            return decision;
        }
        if matches!(self, Self::Rule(_)) && admits_anonymously(&rule.policy, subject) {
            return AccessDecision::PassAnonymous;
        }
        if let (AccessDecision::Forbidden, Some(user)) = (decision, subject.user) {
            warn_of_similar_group(rule, user);
        }
        decision
    }

    fn permits(&self) -> Vec<Permit> {
        match self {
            Self::Rule(rule) => rule.policy.permits.clone(),
            Self::PeopleOnly(rule) => {
                let permits = rule.policy.permits.iter();
                permits
                    .filter(|permit| permit.is_for_people())
                    .cloned()
                    .collect()
            }
            Self::NoRuleForHost => Policy::everyone().permits,
            Self::NoRuleForPath | Self::Ambiguous(_) => Vec::new(),
        }
    }
}

impl<'r> Ruling<'r> {
    /// Whether the subject may pass.
    #[inline]
    pub fn decide(&self, subject: &Subject<'_>) -> AccessDecision {
        let decisions = self.0.iter().map(|found| found.decide(subject));
        decisions.max().unwrap_or(AccessDecision::Forbidden)
    }

    /// All who may pass.
    pub fn audience(&self) -> Audience {
        Audience::of_all(self.0.iter().map(RuleMatch::permits))
    }

    /// How a person must have authenticated for all of these rules.
    pub fn demand(&self) -> Demand {
        let permits = self.rules().flat_map(|rule| &rule.policy.permits);
        permits
            .map(Permit::demand)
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
    pub fn for_people(self) -> Self {
        Self(self.0.into_iter().map(RuleMatch::for_people).collect())
    }

    /// Whether this kind of asker can pass here.
    pub fn accepts(&self, who: &Who) -> bool {
        let allows = |found: &RuleMatch<'_>| matches!(found, RuleMatch::Rule(rule) if rule.policy.admits(who) || rule.policy.is_public());
        self.rules().any(|rule| rule.policy.admits(who)) && self.0.iter().all(allows)
    }

    pub fn rules(&self) -> impl Iterator<Item = &'r AccessRule> {
        self.0.iter().filter_map(RuleMatch::rule)
    }

    /// Whether rules name the host, but none matches the request.
    pub fn lacks_rule_for_path(&self) -> bool {
        self.0.contains(&RuleMatch::NoRuleForPath)
    }
}

impl From<Ambiguity> for Ruling<'_> {
    fn from(part: Ambiguity) -> Self {
        Self([RuleMatch::Ambiguous(part)].into())
    }
}

/// The ruling for who must pass all of these.
impl FromIterator<Self> for Ruling<'_> {
    fn from_iter<Rulings: IntoIterator<Item = Self>>(rulings: Rulings) -> Self {
        let mut all = RuleMatches::new();
        for found in rulings.into_iter().flat_map(|ruling| ruling.0) {
            if !all.contains(&found) {
                all.push(found);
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
