//! Revocation checks: the apps in which a revocation may have missed a session, or keeps a browser from signing in.

use sojourn_base::clock::Millis;
use sojourn_store::state::app_keys::ALL_UNNAMED_KEYS;
use sojourn_store::state::{AppKeys, AppRecord, DroppedSignIns, Entries, Key};

use crate::status::ClusterFacts;
use crate::status::finding::StatusFinding;
use crate::status::problem::Subject;

/// How long after its last try a browser is reported as locked out.
const LOCKED_OUT_MS: Millis = 5 * 60_000;

const UNREAD_HINT: &str = "`sojourn session list --app NAME` shows their handles; revoke them by these, or sign \
    everybody out with `sojourn session revoke --app NAME --all`. If they are no sessions, correct --session-prefix. \
    This clears when they are gone";
const DROPPED_HINT: &str = "the user can delete the app's cookie and sign in again. To prevent this, have the app take \
    a new session ID at sign-in: PHP needs session_regenerate_id() or session.use_strict_mode = 1, and Flask-Session \
    version 0.7. If the sign-in form keeps a token in the session, also set --session-user";

/// What revocations have left behind in an app.
#[derive(Debug, Clone)]
pub struct RevocationFacts {
    /// `default` for clients without an app.
    app: String,
    has_unread_sessions: bool,
    dropped: Option<DroppedSignIns>,
}

impl RevocationFacts {
    /// All nodes have the same entries, so this asks no other.
    pub fn collect(entries: &Entries, apps: &[AppRecord], now: Millis) -> Vec<Self> {
        let read = |name: &str, keys: &AppKeys| Self {
            app: if name.is_empty() { "default" } else { name }.to_owned(),
            has_unread_sessions: entries.sessions().has_unread_revocation(name, keys, now),
            dropped: DroppedSignIns::read(entries.get(&Key::dropped_sign_ins(name)), now),
        };
        let named = apps.iter().map(|app| read(&app.name, &app.keys));
        named.chain([read("", &ALL_UNNAMED_KEYS)]).collect()
    }

    fn to_finding(&self, message: String, hint: &'static str) -> StatusFinding {
        StatusFinding::new(message, hint).about(Subject::App(self.app.clone()))
    }

    fn is_locked_out(&self, now: Millis) -> bool {
        let repeated_at = self
            .dropped
            .as_ref()
            .and_then(|dropped| dropped.repeated_at);
        repeated_at.is_some_and(|at| now - at < LOCKED_OUT_MS)
    }

    fn describe_drops(&self, consequence: &str) -> Option<StatusFinding> {
        let message = format!(
            "the app {} has saved sessions under a revoked ID, so {consequence} (dropped sign-ins: {})",
            self.app,
            self.dropped.as_ref()?.count
        );
        Some(self.to_finding(message, DROPPED_HINT))
    }
}

pub fn check_unread_sessions(facts: &ClusterFacts) -> Vec<StatusFinding> {
    let apps = facts.revocations.iter();
    let findings = apps.filter(|app| app.has_unread_sessions).map(|app| {
        let message = format!(
            "a revocation could not read all sessions of the app {}, so its user may still be signed in there",
            app.app
        );
        app.to_finding(message, UNREAD_HINT)
    });
    findings.collect()
}

pub fn check_locked_out_browsers(facts: &ClusterFacts) -> Vec<StatusFinding> {
    let apps = facts.revocations.iter();
    apps.filter(|app| app.is_locked_out(facts.now))
        .filter_map(|app| app.describe_drops("a browser cannot sign in there"))
        .collect()
}

/// Only a note, because the browser may have signed in under a new ID since.
pub fn check_dropped_sign_ins(facts: &ClusterFacts) -> Vec<StatusFinding> {
    let apps = facts.revocations.iter();
    apps.filter(|app| !app.is_locked_out(facts.now))
        .filter_map(|app| app.describe_drops("a sign-in there may have failed"))
        .collect()
}
