//! Access check: the answer whether a person or a machine may open something, and its reason in words.

use serde::{Deserialize, Serialize};
use sojourn_access::{Enforcer, Ruling};
use sojourn_base::config::{Aspect, RuleScope};
use utoipa::ToSchema;

use super::access_step::AccessStep;
use super::views::RuleView;
use crate::User;

/// Whether a person may open something, and why.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct AccessCheck {
    /// What the rules say. `enforced_by` says who applies them.
    pub allowed: bool,
    pub reason: AccessReason,
    /// The reason in words.
    pub message: String,
    /// The rules that decide; all of them must allow it. Empty if none matches.
    pub rules: Vec<RuleView>,
    /// The OIDC clients on this host. Their names ask about the sign-in to them, which their own rules may decide.
    pub clients: Vec<String>,
    /// What was checked, in order: the account, which rules match, whom they let in, and their conditions.
    #[serde(default)]
    #[schema(required = true)]
    pub steps: Vec<AccessStep>,
    /// Who applies the rules.
    // optional only because nodes of earlier versions do not send it
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub enforced_by: Option<Enforcer>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum AccessReason {
    Public,
    /// Only nodes of earlier versions answer this, and allow the request.
    NoRule,
    ApprovedUser,
    Member,
    SignInRequired,
    SecondFactorMissing,
    Disabled,
    NotApproved,
    NotMember,
    NoRuleForPath,
    Ambiguous,
    PublicNetwork,
    OutsideNetworks,
    /// A rule has `networks`, and the question names no address.
    AddressUnknown,
    /// A rule has `factor = 2`, and the account has no second factor.
    RuleNeedsSecondFactor,
    /// The user could open it in a browser, but not with the credential that the question names.
    CredentialRefused,
    /// The rules name the machine.
    Machine,
    MachineNotNamed,
    /// A rule has `clients_only`, and the question is about a person.
    ClientsOnly,
    /// No app and no rule names the host.
    NoRuleForHost,
    /// The app or the rule admits nobody.
    Closed,
}

impl AccessReason {
    /// Whether a condition of this kind can cause a denial for this reason.
    pub(super) fn may_be_due_to(self, condition: Aspect) -> bool {
        if matches!(self, Self::OutsideNetworks | Self::AddressUnknown) {
            condition == Aspect::Networks
        } else if self == Self::RuleNeedsSecondFactor {
            condition == Aspect::Factor
        } else {
            self == Self::CredentialRefused
        }
    }

    /// Why these entries admit nobody at all, if they do.
    pub(super) fn of_entries(ruling: &Ruling<'_>) -> Option<Self> {
        if ruling.lacks_rule_for_host() {
            Some(Self::NoRuleForHost)
        } else if ruling.lacks_rule_for_path() {
            Some(Self::NoRuleForPath)
        } else {
            let is_closed = ruling.rules().any(|rule| rule.policy.is_closed());
            is_closed.then_some(Self::Closed)
        }
    }
}

impl AccessCheck {
    /// Adds a step that the message repeats.
    pub(super) fn add_remark(&mut self, step: AccessStep) {
        self.message = format!("{}; {}", self.message, step.summary);
        if !step.detail.is_empty() {
            self.message = format!("{}: {}", self.message, step.detail);
        }
        self.steps.push(step);
    }

    /// Records who enforces the rules. If that is left to the app, adds a caveat to the message.
    pub(super) fn with_enforcer(mut self, enforcer: Enforcer) -> Self {
        if let Some(caveat) = enforcer.caveat().filter(|_| enforcer == Enforcer::App) {
            self.message = format!("{}; but {caveat}", self.message);
        }
        self.enforced_by = Some(enforcer);
        self
    }
}

pub(super) fn describe(reason: AccessReason, ruling: &Ruling<'_>, user: Option<&User>) -> String {
    let audience = ruling.audience().to_view();
    let who = user.map_or("", |user| &user.email);
    let groups = user
        .map(|user| user.groups.join(", "))
        .filter(|it| !it.is_empty());
    let groups = groups.unwrap_or_else(|| "no group".to_owned());
    match reason {
        AccessReason::Public => "it is public".to_owned(),
        AccessReason::NoRuleForHost => "no app or rule covers this host".to_owned(),
        AccessReason::NoRule
        | AccessReason::Closed
        | AccessReason::ApprovedUser
        | AccessReason::CredentialRefused
        | AccessReason::Machine
        | AccessReason::ClientsOnly => {
            format!("it is open to {audience}")
        }
        AccessReason::Member | AccessReason::NotMember => {
            format!("it is open to {audience}, and {who} is in {groups}")
        }
        AccessReason::SignInRequired => format!("it needs a sign-in, and is open to {audience}"),
        AccessReason::SecondFactorMissing => {
            format!("users.mfa demands a second factor, and {who} has none yet")
        }
        AccessReason::Disabled => format!("the account of {who} is disabled"),
        AccessReason::NotApproved => format!("the account of {who} waits for approval"),
        AccessReason::NoRuleForPath => {
            "rules name this host, but none matches this path and method".to_owned()
        }
        AccessReason::MachineNotNamed => {
            "a service account passes only where the deciding rule names it in clients".to_owned()
        }
        AccessReason::PublicNetwork => "this address needs no sign-in".to_owned(),
        AccessReason::OutsideNetworks => {
            format!("it is open to {audience}, and this address is outside")
        }
        AccessReason::AddressUnknown => {
            format!("it is open to {audience}, and the question names no IP address")
        }
        AccessReason::RuleNeedsSecondFactor => {
            format!("it asks for a second factor, and {who} has none yet")
        }
        AccessReason::Ambiguous => {
            "services could read this request in different ways, so it is refused".to_owned()
        }
    }
}

pub(super) fn describe_match(reason: AccessReason, ruling: &Ruling<'_>) -> AccessStep {
    if reason == AccessReason::Ambiguous {
        let detail = "services could read its path or method in different ways";
        return AccessStep::new(false, "the request is ambiguous", detail);
    }
    if ruling.lacks_rule_for_path() {
        let detail = "requests that no app or rule covers are denied";
        return AccessStep::new(false, "no rule matches this path and method", detail);
    }
    let targets = ruling.rules().map(|rule| match &rule.target.scope {
        RuleScope::App(name) => format!("the app {name}"),
        RuleScope::Host(_) | RuleScope::Subdomains(_) => rule.target.to_string(),
    });
    match targets.collect::<Vec<_>>().as_slice() {
        [] => {
            let detail = "requests that no app or rule covers are denied";
            AccessStep::new(false, "no rule names this host", detail)
        }
        [target] => {
            let summary = format!("the rule for {target} decides");
            AccessStep::new(true, summary, "no more specific rule matches")
        }
        targets => {
            let summary = format!("the rules for {} decide", targets.join(" and "));
            AccessStep::new(true, summary, "each of them must allow it")
        }
    }
}
