//! App try: how far an admin came who tried to sign in to an app, to see whether it is connected.
//!
//! The admin's browser carries it as a sealed token, so every node can continue it and nothing is stored.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use sojourn_base::clock::Millis;

use crate::local::sealed::{Purpose, Sealer};
use crate::visitor::Visitor;

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct AppTry {
    /// The name of the app.
    pub app: String,
    /// The public handle of the admin's session.
    pub session: String,
    pub started_at: Millis,
    pub outcome: TryOutcome,
    /// The wrong value, or the error. It comes from a request, so anybody may have chosen it.
    pub detail: String,
}

/// The last thing that a node saw of a try.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum TryOutcome {
    /// Neither the app nor its proxy has asked yet.
    Started,
    /// The app used a client id that no app has.
    UnknownClient,
    /// The app named a redirect URI that is not one of its callbacks.
    WrongCallback,
    /// The request of the app or the proxy was invalid.
    BadRequest,
    /// The access rules do not let the admin in.
    Denied,
    /// The browser returned to the app with a code.
    CodeSent,
    /// The app has exchanged that code for tokens.
    SignedIn,
    /// The proxy is not in `web.trusted_proxies`.
    UntrustedProxy,
    /// The proxy asked without the session cookie.
    NoCookie,
    /// The proxy asked, and the admin may pass.
    Passed,
}

impl AppTry {
    /// Time for a restart of the app between two tries.
    pub const LIFETIME: Duration = Duration::from_secs(3_600);
    /// The token must fit into a cookie.
    const DETAIL_CHARS_MAX: usize = 200;

    #[must_use]
    pub fn with_outcome(self, outcome: TryOutcome, detail: &str) -> Self {
        let detail = detail.chars().take(Self::DETAIL_CHARS_MAX).collect();
        Self {
            outcome,
            detail,
            ..self
        }
    }

    pub fn belongs_to(&self, visitor: &Visitor) -> bool {
        let session = visitor.session.as_ref();
        session.is_some_and(|session| session.handle() == self.session)
    }
}

impl Sealer {
    pub fn seal_try(&self, app_try: &AppTry) -> String {
        self.seal(Purpose::AppTry, AppTry::LIFETIME, app_try)
    }

    /// `None` if the token is forged or has expired.
    pub fn unseal_try(&self, token: &str) -> Option<AppTry> {
        Some(self.unseal(Purpose::AppTry, token).ok()?.content)
    }
}
