//! Targets: which requests a key, a guest link or an agent's token is made for.
//!
//! A key covers a request if public access rules with its targets would let the request pass. So
//! every defence of `access` against paths with several readings also protects keys.

use std::collections::BTreeSet;

use sojourn_access::{
    AccessDecision, AccessRules, AccessTarget, Credential, Fit, ServiceRequest, Subject,
};
use sojourn_base::config::{AccessRule, Policy, RuleScope, Target};
use sojourn_store::state::User;

/// The methods that IANA's registry lists as safe.
const READING_METHODS: [&str; 7] = [
    "GET", "OPTIONS", "PROPFIND", "QUERY", "REPORT", "SEARCH", "TRACE",
];

/// The targets of one key, prepared for requests.
pub(crate) struct Coverage {
    host: String,
    rules: AccessRules,
}

impl Coverage {
    pub fn of(targets: &[String]) -> Self {
        Self::of_targets(targets.iter().filter_map(|text| Target::parse(text).ok()))
    }

    /// All requests to a host at a decoded path and below.
    pub fn of_path(host: &str, path: &str) -> Self {
        let target = Target {
            path: path.trim_end_matches('/').to_owned(),
            ..RuleScope::Host(host.to_owned()).into()
        };
        Self::of_targets(std::iter::once(target))
    }

    fn of_targets(targets: impl Iterator<Item = Target>) -> Self {
        let open = |target| AccessRule {
            target,
            policy: Policy::public(),
        };
        let rules: Vec<AccessRule> = targets.map(open).collect();
        let host = rules.first().map(|rule| rule.target.scope.to_string());
        Self {
            host: host.unwrap_or_default(),
            rules: AccessRules::new(&rules),
        }
    }

    pub fn host(&self) -> &str {
        &self.host
    }

    pub fn covers(&self, target: &AccessTarget<'_>) -> bool {
        self.rules.rule_on(target).decide(&Subject::assumed(None)) == AccessDecision::PassAnonymous
    }

    pub fn fit(&self, request: &ServiceRequest<'_>) -> Fit {
        if request.target.host() != self.host {
            return Fit::OtherService;
        }
        let is_covered = request.targets().all(|target| self.covers(target))
            && (!request.opens_websocket || self.allows_writing(&request.target));
        if is_covered {
            Fit::Covered
        } else {
            Fit::SameService
        }
    }

    /// Whether it covers the target's path with any method that writes.
    fn allows_writing(&self, target: &AccessTarget<'_>) -> bool {
        // a target without methods covers this one, too
        let mut methods = BTreeSet::from(["POST"]);
        self.rules
            .list_named(&self.host, &mut BTreeSet::new(), &mut methods);
        let writing = methods.iter().filter(|it| !READING_METHODS.contains(it));
        writing
            .filter_map(|method| target.with_method(method).ok())
            .any(|write| self.covers(&write))
    }
}

/// Why a key cannot open a target. The first variant is the easiest to overcome.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Obstacle {
    NeedsSecondFactor,
    /// The rule has `max_age`, which no key meets.
    NeedsRecentAuthentication,
    /// The maker may not open it.
    NoAccess,
    /// The rule lacks `keys`, `passes` or `agents`.
    NotAccepted,
}

/// What keeps this credential out of a page, whichever network it comes from.
pub(crate) fn find_obstacle(
    rules: &AccessRules,
    page: &AccessTarget<'_>,
    maker: &User,
    credential: Credential<'_>,
) -> Option<Obstacle> {
    let ruling = rules.rule_on(page);
    let is_accepted = if matches!(credential, Credential::GuestPass { .. }) {
        ruling.accepts_passes()
    } else if matches!(credential, Credential::Agent { .. }) {
        ruling.accepts_agents()
    } else {
        ruling.accepts_keys()
    };
    let assumed = Subject::assumed(Some(maker));
    let holder = Subject {
        credential,
        ..assumed
    };
    if !is_accepted {
        Some(Obstacle::NotAccepted)
    } else if ruling.decide(&assumed) != AccessDecision::Pass {
        Some(Obstacle::NoAccess)
    } else if ruling.demand().max_age_secs.is_some() {
        Some(Obstacle::NeedsRecentAuthentication)
    } else {
        (!holder.meets(ruling.demand())).then_some(Obstacle::NeedsSecondFactor)
    }
}

/// Like [`find_obstacle`], but `None` if the credential opens any part of the target. A key for a
/// whole host is of use even if only `/dav` accepts keys.
pub(super) fn find_obstacle_within(
    rules: &AccessRules,
    target: &Target,
    maker: &User,
    credential: Credential<'_>,
) -> Option<Obstacle> {
    let host = target.scope.to_string();
    let coverage = Coverage::of(&[target.to_string()]);
    let mut paths = BTreeSet::from([target.path.as_str()]);
    let mut methods = BTreeSet::from(["GET"]);
    methods.extend(target.methods.iter().map(String::as_str));
    rules.list_named(&host, &mut paths, &mut methods);
    let mut easiest = Some(Obstacle::NotAccepted);
    for path in &paths {
        for method in &methods {
            let page = AccessTarget::probe(&host, path, method);
            if coverage.covers(&page) {
                easiest = easiest.min(find_obstacle(rules, &page, maker, credential));
            }
        }
    }
    easiest
}
