//! Finding: something that the author of a change of the settings should know.
//!
//! The command line, the API and the console show the same list in the same words.

use std::fmt;

use serde::{Deserialize, Serialize};
use sojourn_base::config::SettingsProblem;
use sojourn_base::error::Hinted;
use utoipa::ToSchema;

/// An effect of a change that its author may not expect, or the result of trying a server that it names.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[schema(as = Finding)]
pub struct SettingsFinding {
    pub kind: FindingKind,
    pub message: String,
    /// What to do; may be empty. Backticks enclose commands.
    pub hint: String,
}

/// What a finding is about. Later versions may add kinds.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum FindingKind {
    UnsafeValue,
    Webhook,
    /// Passkeys or OIDC clients depend on the previous URL.
    PublicUrl,
    Certificates,
    OpenRedisPort,
    /// The app cannot connect to the Redis port of this node.
    ClosedRedisPort,
    /// An app can read and change the sessions of all users.
    SessionAccess,
    /// Sojourn cannot enforce the rules for an app.
    AppDecides,
    /// A rule has more or less effect than it seems to have.
    RuleEffect,
    /// The URL of an app does not lead to the built-in proxy.
    WrongPort,
    /// The app runs at an edge site, and its sessions stop when that is cut off.
    SessionsNeedUplink,
    EarlierSecret,
    LaggingNodes,
    UpstreamFails,
    ProviderFails,
    ProviderAnswers,
    /// The session cookies that browsers have stop working.
    SignsUsersOut,
    /// A kind of a later version.
    #[serde(other)]
    Other,
}

impl SettingsFinding {
    pub fn new(kind: FindingKind, message: impl Into<String>, hint: impl Into<String>) -> Self {
        Self {
            kind,
            message: message.into(),
            hint: hint.into(),
        }
    }

    /// Warns that the `prefixes` of an app include the sessions of all users.
    pub fn of_session_access(app: &str, prefixes: &str, may_sign_in: bool) -> Self {
        let claims = if may_sign_in {
            "it can sign users in by writing them into a session, for /profile and forward auth"
        } else {
            "it cannot sign users in by writing them into a session"
        };
        let message = format!(
            "{prefixes} includes user sessions: {app} can read, change and end the session of every user; {claims}"
        );
        let hint = "unless the app shares Sojourn's sign-in, give it a prefix of its own";
        Self::new(FindingKind::SessionAccess, message, hint)
    }

    /// Whether it is bad news.
    pub fn is_warning(&self) -> bool {
        self.kind != FindingKind::ProviderAnswers
    }

    pub(crate) fn of_problems(
        kind: FindingKind,
        problems: impl IntoIterator<Item = SettingsProblem>,
    ) -> impl Iterator<Item = Self> {
        problems
            .into_iter()
            .map(move |problem| Self::new(kind, problem.message, problem.hint))
    }

    pub(crate) fn of_rule_effect(warning: &str) -> Self {
        let Hinted { message, hint } = Hinted::parse(warning);
        Self::new(FindingKind::RuleEffect, message, hint.unwrap_or_default())
    }
}

impl fmt::Display for SettingsFinding {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.hint.as_str() {
            "" => f.write_str(&self.message),
            hint => write!(f, "{}\n  hint: {hint}", self.message),
        }
    }
}
