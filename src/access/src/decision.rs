//! Decision: whether a caller's request may reach a service. Every credential and every proxy ends here.
//!
//! A credential only says who calls, and which requests it was made for. It grants nothing: the
//! rules decide about its user or its machine as they are now.

use super::ruling::Ruling;
use super::{AccessDecision, AccessRules, Credential, ServiceRequest, Subject};

/// Who sends a request to a service.
#[derive(Clone, Copy)]
pub struct Caller<'a> {
    pub subject: Subject<'a>,
    /// How the request relates to what the credential was made for.
    pub fit: Fit,
    /// Whether the proxy's own configuration refuses this caller, like `allowed_groups` of oauth2-proxy.
    pub is_excluded: bool,
}

/// How a request relates to what a credential was made for.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Fit {
    /// It was made for this request, however the service reads the path. A session fits all.
    Covered,
    /// It was made for other requests to the same service. This one is anonymous.
    SameService,
    /// It was made for another service. Even a public page is refused, because the proxy of this
    /// one may pass the credential on.
    OtherService,
}

impl<'a> From<Subject<'a>> for Caller<'a> {
    fn from(subject: Subject<'a>) -> Self {
        Self {
            subject,
            fit: Fit::Covered,
            is_excluded: false,
        }
    }
}

impl AccessRules {
    /// Whether a request may pass. The strictest rule for any of its targets decides.
    #[inline]
    pub fn decide(&self, request: &ServiceRequest<'_>, caller: &Caller<'_>) -> AccessDecision {
        let ruling = self.rule_on_request(request);
        match caller.fit {
            Fit::Covered => {
                let decision = ruling.decide(&caller.subject);
                // a person whom only `public_networks` admits is anonymous, so no list of users applies
                let acts_as_user =
                    decision == AccessDecision::Pass || caller.subject.credential.is_delegated();
                if caller.is_excluded && acts_as_user {
                    decision.max(AccessDecision::Forbidden)
                } else {
                    decision
                }
            }
            Fit::SameService => {
                let anonymous = Subject {
                    user: None,
                    credential: Credential::None,
                    authentication: None,
                    ..caller.subject
                };
                match ruling.decide(&anonymous) {
                    AccessDecision::PassAnonymous => AccessDecision::PassAnonymous,
                    refusal => refusal.max(AccessDecision::NotCovered),
                }
            }
            Fit::OtherService => AccessDecision::NotCovered,
        }
    }

    /// The rules that decide about a request, and about all that it implies.
    #[inline]
    pub fn rule_on_request(&self, request: &ServiceRequest<'_>) -> Ruling<'_> {
        if request.implies_others() {
            request
                .targets()
                .map(|target| self.rule_on(target))
                .collect()
        } else {
            self.rule_on(&request.target)
        }
    }
}
