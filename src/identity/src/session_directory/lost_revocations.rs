//! Lost revocations: what an upgrade of the rules for sessions would change for the live sessions of apps.
//!
//! The cluster does not upgrade by itself while there are any, so nobody loses a revocation silently.

use std::collections::BTreeMap;
use std::io;

use serde::{Deserialize, Serialize};
use sojourn_store::decide::{Overlay, preview_verdict};
use sojourn_store::state::key::split_database;
use sojourn_store::state::{Entry, SessionRules, Users};

use super::{LiveSessions, account_of};

/// Keys of one app that the upgrade concerns in one way.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct LostRevocations {
    /// Empty for the keys that no app has.
    pub app: String,
    pub keys: u64,
    #[serde(default)]
    pub loss: Loss,
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Loss {
    /// Before format 13, any key with the ID of an account is revoked with it. These have no mark of a session.
    #[default]
    Account,
    /// They are sessions now, and will be ordinary keys.
    Mark,
    /// They will have another user, or none.
    User,
    /// They will belong to an account whose sessions have been revoked before, and so will end.
    Session,
}

/// Counts keys by app, loss and, if that matters, the ID of their account.
pub(super) struct LossCounter {
    future_rules: SessionRules,
    counts: BTreeMap<(String, Loss, Option<String>), u64>,
}

impl LossCounter {
    pub fn new(future_rules: SessionRules) -> Self {
        Self {
            future_rules,
            counts: BTreeMap::new(),
        }
    }

    pub fn add(&mut self, live: &LiveSessions<'_>, app: Option<&String>, entry: &Entry) {
        // without rules, only the keys of accounts can be revoked at all
        let account = account_of(entry).filter(|_| live.stored.rules.is_none());
        if let Some(loss) = self.find_loss(live, entry) {
            let app = app.cloned().unwrap_or_default();
            *self.counts.entry((app, loss, account)).or_default() += 1;
        }
    }

    fn find_loss(&self, live: &LiveSessions<'_>, entry: &Entry) -> Option<Loss> {
        split_database(entry.key())?;
        if !entry.is_string() || !entry.is_live(live.now) || entry.is_created_by_sojourn() {
            return None;
        }
        let view = Overlay::new(live.entries, live.now).with_users(live.users);
        let future = preview_verdict(&view, &self.future_rules, entry);
        let user = entry.session_user();
        if !future.is_marked_as_session() {
            return match live.stored.rules {
                // also a key that only an epoch hides, because the upgrade would show it again
                None => user.map(|_| Loss::Account),
                Some(_) => live.contains(entry).then_some(Loss::Mark),
            };
        }
        if !live.stored.is_live(entry, live.now) {
            None
        } else if !live.stored.is_live(&future, live.now) {
            Some(Loss::Session)
        } else {
            let keeps_user = user.is_none() || user.as_deref() == future.session_user().as_deref();
            (!keeps_user).then_some(Loss::User)
        }
    }

    pub fn is_empty(&self) -> bool {
        self.counts.is_empty()
    }

    /// Nothing revokes the keys of an ID that no account has, so those are left out.
    pub fn finish(self, users: &Users) -> io::Result<Vec<LostRevocations>> {
        let mut by_app: BTreeMap<(String, Loss), u64> = BTreeMap::new();
        for ((app, loss, account), keys) in self.counts {
            let is_unknown = match account {
                Some(id) => users.email_of(&id)?.is_none(),
                None => false,
            };
            if !is_unknown {
                *by_app.entry((app, loss)).or_default() += keys;
            }
        }
        let lost = by_app
            .into_iter()
            .map(|((app, loss), keys)| LostRevocations { app, keys, loss });
        Ok(lost.collect())
    }
}
