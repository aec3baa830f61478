//! Entry: an app's URL or a rule. It covers a host or a wildcard, a path, and perhaps some methods.

use sojourn_base::config::{AccessRule, Condition, Policy, RuleScope, Target};

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Entry {
    pub rule: AccessRule,
    /// The app whose URL or sign-in it is. `None` for a rule, also inside an app.
    pub app: Option<String>,
    /// For the sign-in to an OIDC client: the pages whose conditions apply to it.
    pub callbacks: Vec<Target>,
    /// Those in its policy.
    conditions: Vec<Condition>,
    depth: Depth,
}

/// How narrow an entry is. Of two entries that cover one request, this tells whether one is inside the other.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Depth {
    /// The length of a wildcard's domain. An exact host is deeper than all.
    pub host: usize,
    pub path: usize,
    pub names_methods: bool,
}

impl Depth {
    const EXACT_HOST: usize = usize::MAX;

    fn of(target: &Target) -> Self {
        Self {
            host: match &target.scope {
                RuleScope::Subdomains(domain) => domain.len(),
                RuleScope::Host(_) | RuleScope::App(_) => Self::EXACT_HOST,
            },
            path: target.path.len(),
            names_methods: !target.methods.is_empty(),
        }
    }

    pub fn is_at_exact_host(self) -> bool {
        self.host == Self::EXACT_HOST
    }

    pub fn is_whole_host(self) -> bool {
        self.is_at_exact_host() && self.path == 0 && !self.names_methods
    }

    pub fn is_within(self, outer: Self) -> bool {
        self.host >= outer.host
            && self.path >= outer.path
            && self.names_methods >= outer.names_methods
    }

    pub fn is_strictly_within(self, outer: Self) -> bool {
        self.is_within(outer) && self != outer
    }
}

impl Entry {
    pub fn target(&self) -> &Target {
        &self.rule.target
    }

    pub fn policy(&self) -> &Policy {
        &self.rule.policy
    }

    /// The conditions that it sets itself.
    pub fn conditions(&self) -> &[Condition] {
        &self.conditions
    }

    pub fn is_of_app(&self, name: &str) -> bool {
        self.app.as_deref() == Some(name)
    }

    pub(crate) fn depth(&self) -> Depth {
        self.depth
    }

    /// Makes it admit nobody. Its conditions still apply to the entries inside it.
    pub(crate) fn close(&mut self) {
        let closed = self.rule.policy.to_closed();
        self.rule.policy.permits = closed.permits;
    }
}

impl From<AccessRule> for Entry {
    fn from(rule: AccessRule) -> Self {
        Self {
            conditions: rule.policy.options().conditions(),
            depth: Depth::of(&rule.target),
            rule,
            app: None,
            callbacks: Vec::new(),
        }
    }
}
