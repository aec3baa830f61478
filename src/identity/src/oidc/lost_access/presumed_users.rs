//! Presumed users: those who may have signed in to an app between a backup and its restore.
//!
//! Their grants are lost. So after a restore, the job marks once each account that an app's rules let in, and a scan
//! takes it for signed in. Whoever gets access later has a grant. While an app's list is incomplete, reports name
//! the app even if they know of nobody.

use std::sync::Arc;

use bytes::Bytes;
use futures_util::future::try_join_all;
use sojourn_base::clock::Millis;
use sojourn_base::error::Result;
use sojourn_store::decide::Op;
use sojourn_store::state::{Entry, Key, State, format};

use super::LostAccess;
use super::decision::Access;
use super::factor_marks::GRANTS_WITH_MARKS_MAX;
use super::rules::judge_best_access;
use crate::oidc::client::OauthApp;
use crate::oidc::restored_grants::{PRESUMED_ID_START, is_recently_restored, unknown_grants_ms};

/// Most marks of one app.
const USERS_MAX: usize = 5_000;
/// Accounts that are read and marked at a time.
const PAGE_ACCOUNTS: u32 = 250;

// None of these values decodes as a grant.
const WITH_ONE_FACTOR: &[u8] = b"one factor";
const WITH_TWO_FACTORS: &[u8] = b"two factors";
/// These are the values of the mark without a user, which is written last.
const COMPLETE: &[u8] = b"complete";
const INCOMPLETE: &[u8] = b"incomplete";

/// The mark of one user in one app.
pub(super) struct PresumedUser {
    pub id: String,
    pub user: String,
    pub entry: Entry,
}

impl PresumedUser {
    /// Whether the app already demanded MFA of them.
    pub fn has_two_factors(&self) -> bool {
        self.entry.value() == WITH_TWO_FACTORS
    }
}

fn mark_id(app: &str, user: &str) -> String {
    format!("{PRESUMED_ID_START}{app}:{user}")
}

/// Whether it may have sessions from before a restore. A device has only tokens.
pub(super) fn has_unknown_sessions(state: &State, app: &OauthApp, now: Millis) -> bool {
    is_recently_restored(state, now) && !app.client.redirect_uris.is_empty()
}

pub(super) fn is_list_complete(state: &State, app: &str, now: Millis) -> bool {
    let end = state.live_entry(&Key::grant(&mark_id(app, "")), now);
    end.is_some_and(|end| end.value() == COMPLETE)
}

pub(super) fn list_presumed_users(state: &State, app: &str, now: Millis) -> Vec<PresumedUser> {
    let start = mark_id(app, "");
    let generation = state.generation();
    let mut presumed = Vec::new();
    for (id, entry) in generation.entries.iter_grants_from(&start, "") {
        let user = id.strip_prefix(&start).unwrap_or_default().to_owned();
        if !user.is_empty() && entry.is_live(now) {
            presumed.push(PresumedUser { id, user, entry });
        }
    }
    presumed
}

impl LostAccess {
    /// The apps that may have sessions from before a restore.
    pub(super) fn list_apps_with_unknown_sessions(&self) -> Vec<OauthApp> {
        let records = self.state.generation().entries.apps();
        let apps = records.into_iter().filter_map(OauthApp::new);
        apps.filter(|app| has_unknown_sessions(&self.state, app, self.log.now()))
            .collect()
    }

    pub(super) fn find_app_with_unknown_sessions(&self, name: &str) -> Option<OauthApp> {
        let mut apps = self.list_apps_with_unknown_sessions().into_iter();
        apps.find(|app| app.name == name)
    }

    /// Marks the users of each such app that has no list yet.
    pub(super) async fn presume_users(&self) -> Result<()> {
        if self.log.format() < format::LASTING_GRANTS {
            return Ok(());
        }
        for app in self.list_apps_with_unknown_sessions() {
            let end = mark_id(&app.name, "");
            let has_list = self
                .state
                .live_entry(&Key::grant(&end), self.log.now())
                .is_some();
            if !has_list {
                let value = if self.mark_users_of(app).await? {
                    COMPLETE
                } else {
                    INCOMPLETE
                };
                self.oauth.submit_grant(put_mark(end, value)).await?;
            }
        }
        Ok(())
    }

    /// Returns whether there was room for all.
    async fn mark_users_of(&self, app: OauthApp) -> Result<bool> {
        let app = Arc::new(app);
        let mut after = String::new();
        let mut marked = 0;
        loop {
            let oauth = self.oauth.clone();
            let app = app.clone();
            let page = self.users.query(move |users| {
                let rows = users.list(&after, PAGE_ACCOUNTS)?;
                let mut marks = Vec::new();
                for row in rows.iter().filter(|row| !row.user.disabled) {
                    let value = match judge_best_access(&oauth, &row.user, &app) {
                        Access::Allowed => WITH_ONE_FACTOR,
                        Access::NeedsSecondFactor => WITH_TWO_FACTORS,
                        Access::Refused => continue,
                    };
                    marks.push(put_mark(mark_id(&app.name, &row.user.id), value));
                }
                Ok((marks, rows.last().map(|row| row.user.email.clone())))
            });
            let (marks, last) = page.await?;
            let Some(last) = last else {
                return Ok(true);
            };
            after = last;
            marked += marks.len();
            let grant_count = self.state.generation().entries.grant_count();
            if marked > USERS_MAX || grant_count >= GRANTS_WITH_MARKS_MAX {
                return Ok(false);
            }
            let mut writes = Vec::new();
            for mark in marks {
                writes.push(self.oauth.submit_grant(mark));
            }
            try_join_all(writes).await?;
        }
    }
}

/// It leaves a mark that exists as it is.
fn put_mark(id: String, value: &'static [u8]) -> Op {
    Op::PutGrant {
        id,
        expected: None,
        value: Some(Bytes::from_static(value)),
        ttl_ms: unknown_grants_ms(),
    }
}
