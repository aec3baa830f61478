//! Comparison: who may pass at one place, before and after a change.

use std::collections::BTreeSet;
use std::fmt;

use serde::{Deserialize, Serialize};
use sojourn_base::config::Target;
use utoipa::ToSchema;

use crate::audience::{Audience, AudienceView};
use crate::{AccessEntries, AccessRules, AccessTarget, OTHER_METHOD};

/// Begins the target of a change that is about a callback of agents.
pub(super) const AGENT_PREFIX: &str = "agent:";

/// Begins the target of a change that is about the device flow of an app.
pub(super) const DEVICE_PREFIX: &str = "device:";

/// Begins the target of a change that is about the upstream of an app.
pub(super) const UPSTREAM_PREFIX: &str = "upstream:";

/// Begins the target of a change that is about the LDAP directory.
pub(super) const DIRECTORY_PREFIX: &str = "directory:";

/// A place where a change lets other people in than before.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct AccessChange {
    /// As the key of a rule names it, `app:NAME` for the entry to an app, `agent:URL` for a callback of AI agents,
    /// `device:NAME` for the device flow of an app, `upstream:URL` for a server behind the built-in proxy,
    /// `directory:NAME PLACE` for what the users of a directory can open, or `directory:NAME` for its removal.
    #[schema(example = "POST wiki.example.com/admin")]
    pub target: String,
    /// Whether somebody can pass who could not.
    pub opens: bool,
    /// Whether somebody can no longer pass.
    pub closes: bool,
    pub before: AudienceView,
    pub after: AudienceView,
}

impl AccessChange {
    /// Whether some requests that passed without a sign-in no longer do.
    pub fn closes_public_page(&self) -> bool {
        let kept = &self.after.options.public_networks;
        let mut networks = self.before.options.public_networks.iter();
        self.closes
            && !self.after.public
            && (self.before.public || networks.any(|network| !kept.contains(network)))
    }

    /// The name of the app, if this is about its entry.
    pub fn app(&self) -> Option<&str> {
        self.target.strip_prefix("app:")
    }

    /// The name of the app, if this is about its device flow.
    pub fn device_app(&self) -> Option<&str> {
        self.target.strip_prefix(DEVICE_PREFIX)
    }

    /// The URL, if this is about an upstream. A method may precede it.
    pub fn upstream(&self) -> Option<&str> {
        self.target.strip_prefix(UPSTREAM_PREFIX)
    }

    /// The name of the directory, and the place that its users can open; no place if it is removed.
    pub fn directory(&self) -> Option<(&str, Option<&str>)> {
        let mut parts = self.target.strip_prefix(DIRECTORY_PREFIX)?.splitn(2, ' ');
        Some((parts.next()?, parts.next()))
    }

    /// The callback, if this is about one of `agents.callbacks`.
    pub fn agent_callback(&self) -> Option<&str> {
        self.target.strip_prefix(AGENT_PREFIX)
    }
}

impl fmt::Display for AccessChange {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Some(callback) = self.agent_callback() {
            let effect = if self.opens {
                "can now ask people for access"
            } else {
                "lose their access for good: after an undo, users must allow them again"
            };
            return write!(f, "AI agents with the callback {callback} {effect}");
        }
        if let Some((name, place)) = self.directory() {
            return match place {
                Some(place) => write!(
                    f,
                    "users of the directory {name} can open {place} (open to {})",
                    self.after
                ),
                None => write!(
                    f,
                    "the accounts of the directory {name} become local ones without a password, and nothing disables those who leave"
                ),
            };
        }
        if let Some(name) = self.device_app() {
            let can = if self.opens {
                "can now"
            } else {
                "can no longer"
            };
            return write!(
                f,
                "{} {can} sign in to the app {name} by the device flow",
                self.after
            );
        }
        match (self.app(), self.upstream()) {
            (Some(name), _) => write!(f, "the app {name}")?,
            (None, Some(url)) => write!(f, "the upstream {url}")?,
            (None, None) => f.write_str(&self.target)?,
        }
        match &self.after {
            after if after.is_nobody() => write!(f, " is now closed to everyone")?,
            after if self.opens => write!(f, " is now open to {after}")?,
            after => write!(f, " is now limited to {after}")?,
        }
        write!(f, " (before: {})", self.before)
    }
}

/// One probe, before and after a change.
pub(super) struct Comparison {
    pub target: String,
    pub before: Audience,
    pub after: Audience,
}

impl Comparison {
    /// Compares one request, or one sign-in.
    pub fn at(target: &Target, before: &AccessEntries, after: &AccessEntries) -> Self {
        Self {
            target: target.to_string(),
            before: before.rule_on_target(target).audience(),
            after: after.rule_on_target(target).audience(),
        }
    }

    /// Compares an old page with a new one. A method has its own comparison only if it differs from all others.
    pub fn of_methods(
        [old, new]: [&Target; 2],
        methods: &BTreeSet<&str>,
        before: &AccessRules,
        after: &AccessRules,
    ) -> Vec<Self> {
        let [old_host, host] = [old, new].map(|page| page.scope.to_string());
        let probe = |method: &str| Self {
            target: format!("{method} {new}").trim_start().to_owned(),
            before: before
                .rule_on(&AccessTarget::probe(&old_host, &old.path, method))
                .audience(),
            after: after
                .rule_on(&AccessTarget::probe(&host, &new.path, method))
                .audience(),
        };
        let others = probe(OTHER_METHOD);
        let differs = |comparison: &Self| {
            comparison.before != others.before || comparison.after != others.after
        };
        let named = methods.iter().filter(|method| **method != OTHER_METHOD);
        let named: Vec<Self> = named.map(|method| probe(method)).filter(differs).collect();
        std::iter::once(others).chain(named).collect()
    }

    pub fn opens(&self) -> bool {
        self.after.exceeds(&self.before) && !self.after.to_view().is_nobody()
    }

    pub fn into_change(self) -> Option<AccessChange> {
        let (opens, closes) = (self.opens(), self.before.exceeds(&self.after));
        (opens || closes).then(|| AccessChange {
            opens,
            closes,
            before: self.before.to_view(),
            after: self.after.to_view(),
            target: self.target,
        })
    }
}
