//! Passport: which users apps see that read sessions through Redis.
//!
//! These apps rely on the member `passport` of a session's value. It names the user only if the
//! account is approved and the session has the second factor that `users.mfa` demands, as for
//! services behind a proxy and for OpenID apps.
//!
//! A session begins by this rule. Approvals, new admins and changed settings concern sessions that
//! live, so their values change, too. The leader also looks through all sessions: when it begins to
//! lead, when one of the two settings changes, and then from time to time. The reason for the last
//! is that a sign-in may have read the account just before an approval, and an app may save a value
//! that it has read before the change. So that such a save signs nobody out,
//! `passport.since` tells when Sojourn has added the user to the value of a live session.

use std::sync::Arc;

use serde_json::{Value, json};
use sojourn_base::clock::Millis;
use sojourn_base::config::MfaPolicy;
use sojourn_base::error::{Error, Result};
use sojourn_store::decide::{EditSession, Op, Outcome};
use sojourn_store::jobs::Worker;
use sojourn_store::replicated_log::BoxFuture;
use sojourn_store::session_formats::claimed_user;
use sojourn_store::state::{Authentication, Entry, Key, StateVersion};

use super::Sessions;
use crate::{AuthMethod, User};

/// Most sessions that change between two looks.
const BATCH_MAX: usize = 1_000;

/// What decides whether the values of sessions are right. The passing of time makes none wrong.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) struct PassportInputs {
    state: StateVersion,
    policy: (MfaPolicy, bool),
}

/// Looks through all sessions.
struct PassportWorker {
    sessions: Arc<Sessions>,
    /// `users.mfa` and `users.auto_approve` at the last look; `None` if that has left work undone.
    applied_policy: Option<(MfaPolicy, bool)>,
}

impl Worker for PassportWorker {
    fn run(&mut self) -> BoxFuture<'_, Result<()>> {
        Box::pin(async {
            let policy = self.sessions.passport_policy();
            let changed = self.sessions.update_all_passports().await?;
            self.applied_policy = (changed < BATCH_MAX).then_some(policy);
            Ok(())
        })
    }

    fn is_urgent(&self) -> bool {
        self.applied_policy != Some(self.sessions.passport_policy())
    }
}

impl Sessions {
    /// Whether apps see the user of a session with this authentication. If accounts need no
    /// approval, older ones that wait for it count as approved, too.
    pub(super) fn is_shown_to_apps(&self, user: &User, auth: Authentication) -> bool {
        // an app's waiting account needs an admin's approval, or its owner's acceptance of the invitation
        let is_approved =
            user.approved || self.config.load().users.auto_approve && !user.created_by_app;
        is_approved && (auth.has_two_factors() || !self.config.demands_second_factor(user))
    }

    /// Makes the user's live sessions name them, or not, after their rights have changed. Failures
    /// are only logged, because the leader repeats this.
    pub(crate) async fn update_passports_of(&self, user: &str) {
        let updated = async {
            for (key, _) in self
                .state
                .generation()
                .entries
                .sessions_of_user(user, self.log.now())
            {
                self.correct_passport(key).await?;
            }
            Ok::<_, Error>(())
        };
        if let Err(error) = updated.await {
            tracing::warn!(user, %error, "apps may see the change of an account only in a minute");
        }
    }

    fn passport_policy(&self) -> (MfaPolicy, bool) {
        let config = self.config.load();
        (config.users.mfa, config.users.auto_approve)
    }

    /// The worker that corrects all sessions.
    pub fn passport_worker(self: &Arc<Self>) -> impl Worker + use<> {
        PassportWorker {
            sessions: self.clone(),
            applied_policy: None,
        }
    }

    /// Changes the sessions that name a user whom apps must not see, or hide one whom they must.
    /// Returns how many.
    pub(crate) async fn update_all_passports(self: &Arc<Self>) -> Result<usize> {
        self.log.refresh().await?;
        let inputs = PassportInputs {
            state: self.state.version(),
            policy: self.passport_policy(),
        };
        if *self.checked_passports.lock() == Some(inputs) {
            return Ok(0);
        }
        let service = self.clone();
        let find = move || service.find_wrong_passports();
        let wrong = tokio::task::spawn_blocking(find)
            .await
            .map_err(|e| Error::internal("reading sessions", e))??;
        *self.checked_passports.lock() = wrong.is_empty().then_some(inputs);
        let mut changed = 0;
        let mut hidden = 0;
        for key in wrong {
            // this takes a while, and the account may be another one by now
            self.log.refresh().await?;
            if let Some(is_shown) = self.correct_passport(key).await? {
                changed += 1;
                hidden += usize::from(!is_shown);
            }
        }
        if hidden > 0 {
            tracing::info!(
                sessions = hidden,
                "apps that read sessions through Redis no longer see people who wait for approval or lack the demanded \
                 second factor; hint: approve these people, or set users.auto_approve"
            );
        }
        Ok(changed)
    }

    /// Up to [`BATCH_MAX`] sessions whose value is wrong.
    fn find_wrong_passports(&self) -> Result<Vec<Key>> {
        let generation = self.state.generation();
        let now = self.log.now();
        let mut wrong = Vec::new();
        for entry in generation.entries.iter_entries() {
            if !self.may_have_wrong_passport(&entry, now) {
                continue;
            }
            let Some((user, epoch)) = entry
                .session_meta_ref()
                .and_then(|meta| meta.user().zip(meta.epoch()))
            else {
                continue;
            };
            // a new epoch ends sessions that are still in memory
            if generation.entries.epoch(&user) != epoch {
                continue;
            }
            let row = generation
                .users
                .by_id(&user)
                .map_err(|e| Error::internal("reading users", e))?;
            if row.is_some_and(|row| self.wrong_passport(&row.user, &entry).is_some()) {
                wrong.push(Key::new(entry.key()));
                if wrong.len() == BATCH_MAX {
                    break;
                }
            }
        }
        Ok(wrong)
    }

    /// Whether the user must be looked up to know whether the value is right. Nearly always, it
    /// names an approved user of whom no second factor is missing.
    fn may_have_wrong_passport(&self, entry: &Entry, now: Millis) -> bool {
        let Some(meta) = entry
            .session_meta_ref()
            .filter(|meta| meta.user().is_some() && entry.is_live(now))
        else {
            return false;
        };
        let is_approved = meta.auth_method() != AuthMethod::Unapproved;
        let has_factors =
            self.config.demands_no_factors() || meta.authentication().has_two_factors();
        !(is_approved && has_factors && names_user(entry))
    }

    /// Whether apps must see the user of this session, if its value says the opposite. `None` if it
    /// is right, and for sessions in which an app has signed the user in.
    fn wrong_passport(&self, user: &User, entry: &Entry) -> Option<bool> {
        let meta = entry.session_meta_ref()?;
        if meta.is_created_by_app() || meta.auth_method().is_claimed_by_app() {
            return None;
        }
        let is_shown = self.is_shown_to_apps(user, meta.authentication());
        (is_shown != names_user(entry)).then_some(is_shown)
    }

    /// Makes the value of a session name its user, or nobody, and returns which. `None` if it is
    /// right, if the session has ended, if an app has just signed the user out, or if it has stored
    /// something other than an object. Counts as use of the session.
    async fn correct_passport(&self, key: Key) -> Result<Option<bool>> {
        let Some(entry) = self.state.live_entry(&key, self.log.now()) else {
            return Ok(None);
        };
        let user = entry
            .session_meta_ref()
            .and_then(|meta| meta.user().map(|user| user.to_string()));
        let Some(row) = self.users.find_by_id(user.unwrap_or_default()).await? else {
            return Ok(None);
        };
        let Some(is_shown) = self.wrong_passport(&row.user, &entry) else {
            return Ok(None);
        };
        let passport = if is_shown {
            json!({ "user": row.user.id, "since": self.log.now() })
        } else {
            Value::Null
        };
        // the size hardly changes, and an app may have stored more than a browser could
        let merge = json!({ "passport": passport }).to_string();
        let edit = EditSession {
            key,
            merge,
            increments: Vec::new(),
            value_bytes_max: u64::MAX,
        };
        // a full store refuses longer values: the next look tries it again, and others must still
        // be hidden now
        let outcome = self.log.submit(Op::EditSession(edit)).await?;
        Ok(matches!(outcome, Outcome::Session(_)).then_some(is_shown))
    }
}

fn names_user(entry: &Entry) -> bool {
    claimed_user(entry.value()).is_some_and(|claim| claim.is_passport_id)
}
