//! Scan: reads the grants and sessions of all OIDC apps, and plans the sign-outs. It changes nothing.

use std::collections::{BTreeSet, HashMap};
use std::io;
use std::sync::Arc;

use sojourn_base::config::Setting;
use sojourn_base::error::Result;
use sojourn_store::jobs::hold;
use sojourn_store::state::{Entry, User, Users};

use super::LostAccess;
use super::decision::{Access, SessionFacts, judge_sessions, needs_confirmation};
use super::factor_marks::{list_marks, mark_id};
use super::report::{NAMED_USERS_MAX, SignOuts};
use super::rules::judge_access;
use crate::oidc::OAuth;
use crate::oidc::client::OauthApp;
use crate::oidc::grant::{GrantEnd, StoredGrant};
use crate::oidc::restored_grants::has_unknown_sessions;

#[derive(Default)]
pub(super) struct Plan {
    /// Only those with sign-outs.
    pub apps: Vec<AppPlan>,
    pub stored_marks: BTreeSet<String>,
    /// Whether `users.mfa` is undone unless an admin confirms it. No undo brings a session back.
    is_mfa_on_trial: bool,
    pub needed_marks: BTreeSet<String>,
}

/// Sign-outs from one app. An app has two plans if some wait and others do not.
pub(super) struct AppPlan {
    pub app: String,
    /// Sorted by email address.
    pub sign_outs: Vec<SignOut>,
    pub is_held: bool,
    is_reachable: bool,
    is_restored: bool,
    needs_activation: bool,
}

/// What one user loses in one app.
pub(super) struct SignOut {
    pub user: Arc<User>,
    pub grants: Vec<StoredGrant>,
    pub sessions: Vec<Entry>,
}

/// An app, and who is signed in to it.
struct ScannedApp {
    app: OauthApp,
    has_sojourn_users: bool,
    is_reachable: bool,
    is_restored: bool,
    needs_activation: bool,
    /// By the user's ID.
    users: HashMap<String, SignedInUser>,
}

#[derive(Default)]
struct SignedInUser {
    /// `None` until it is read.
    account: Option<Arc<User>>,
    grants: Vec<UsedGrant>,
    sessions: Vec<Entry>,
}

/// A grant under which the app may still serve its user.
struct UsedGrant {
    stored: StoredGrant,
    has_two_factors: bool,
}

impl LostAccess {
    /// A sign-in writes its grant before its mark and its session. So the grants are read last, and a sign-in during
    /// the scan never looks like a session or a mark without a grant.
    pub(super) async fn scan(&self) -> Result<Plan> {
        let settings = self.settings_store.stored_settings();
        let trial = settings.record.trial.as_ref();
        let mut plan = Plan {
            is_mfa_on_trial: trial
                .is_some_and(|trial| trial.before.contains_key(Setting::UsersMfa.name())),
            stored_marks: list_marks(&self.state.generation().entries),
            ..Plan::default()
        };
        let records = self.state.generation().entries.apps();
        let mut apps = Vec::new();
        for app in records.into_iter().filter_map(OauthApp::new) {
            if app.client.signs_people_in() {
                apps.push(self.read_sessions(app).await?);
            }
        }
        if apps.is_empty() {
            return Ok(plan);
        }
        let oauth = self.oauth.clone();
        let planned = self.users.query(move |users| {
            add_grants(&oauth, &mut apps);
            for app in apps {
                plan.judge_app(&oauth, users, app)?;
            }
            Ok(plan)
        });
        planned.await
    }

    async fn read_sessions(&self, app: OauthApp) -> Result<ScannedApp> {
        let accounts = self.session_directory.list_accounts_in(&app.name).await?;
        let is_reachable = !app.client.logout_uri.is_empty() || !accounts.is_empty();
        let mut users: HashMap<String, SignedInUser> = HashMap::new();
        for account in accounts {
            if !account.sessions.is_empty() {
                let signed_in = users.entry(account.user.id.clone()).or_default();
                signed_in.sessions.extend(account.sessions);
                signed_in.account = Some(account.user);
            }
        }
        let is_copy = hold::find_original(&self.state).is_some();
        Ok(ScannedApp {
            is_restored: has_unknown_sessions(&self.state, &app, self.log.now()),
            needs_activation: is_copy && !app.client.logout_uri.is_empty(),
            has_sojourn_users: self.session_directory.has_sojourn_users(&app.name),
            app,
            is_reachable,
            users,
        })
    }
}

fn add_grants(oauth: &OAuth, apps: &mut [ScannedApp]) {
    let generation = oauth.state.generation();
    let entries = &generation.entries;
    let now = oauth.log.now();
    for (id, entry) in entries.grants() {
        let Some(stored) = StoredGrant::read(id, &entry).filter(|_| entry.is_live(now)) else {
            continue;
        };
        let grant = &stored.grant;
        let session = grant.find_session(entries, now);
        let is_valid = session.is_some() || grant.is_valid_offline(entries);
        if !is_valid || grant.end == GrantEnd::Disconnected || grant.is_of_agent() {
            continue;
        }
        let of_session = session.map(|session| session.session_meta_or_empty().authentication());
        let has_two_factors = grant.authentication.has_two_factors()
            || of_session.is_some_and(|authentication| authentication.has_two_factors());
        if let Some(scanned) = apps.iter_mut().find(|other| grant.is_of_app(&other.app)) {
            let signed_in = scanned.users.entry(grant.user.clone()).or_default();
            signed_in.grants.push(UsedGrant {
                stored,
                has_two_factors,
            });
        }
    }
}

impl Plan {
    fn judge_app(&mut self, oauth: &OAuth, users: &Users, scanned: ScannedApp) -> io::Result<()> {
        let app = &scanned.app;
        let signed_in_count = scanned.users.len();
        let mut sign_outs = Vec::new();
        for (id, signed_in) in scanned.users {
            let SignedInUser {
                mut account,
                mut grants,
                mut sessions,
            } = signed_in;
            if account.is_none() {
                account = users.peek(&id)?.map(|row| row.user.clone());
            }
            let Some(user) = account else { continue };
            let access = judge_access(oauth, &user, app);
            if scanned.has_sojourn_users {
                let mark = mark_id(&app.name, &id);
                let verdict = judge_sessions(SessionFacts {
                    access,
                    has_grant_with_two_factors: grants.iter().any(|grant| grant.has_two_factors),
                    has_mark: self.stored_marks.contains(&mark),
                });
                self.needed_marks.extend(verdict.needs_mark.then_some(mark));
                if !verdict.revokes_sessions {
                    sessions.clear();
                }
            }
            grants.retain(|grant| access.refuses(grant.has_two_factors));
            if !grants.is_empty() || !sessions.is_empty() {
                sign_outs.push(SignOut {
                    user,
                    grants: grants.into_iter().map(|grant| grant.stored).collect(),
                    sessions,
                });
            }
        }
        sign_outs.sort_by(|a, b| a.user.email.cmp(&b.user.email));
        let enabled = sign_outs.iter().filter(|sign_out| !sign_out.user.disabled);
        let holds = needs_confirmation(enabled.count(), signed_in_count);
        let waits_for_trial = |user: &User| {
            self.is_mfa_on_trial && judge_access(oauth, user, app) == Access::NeedsSecondFactor
        };
        let (held, due): (Vec<_>, Vec<_>) = sign_outs
            .into_iter()
            .partition(|SignOut { user, .. }| !user.disabled && (holds || waits_for_trial(user)));
        for (sign_outs, is_held) in [(due, false), (held, true)] {
            if !sign_outs.is_empty() {
                self.apps.push(AppPlan {
                    app: app.name.clone(),
                    sign_outs,
                    is_held,
                    is_reachable: scanned.is_reachable,
                    is_restored: scanned.is_restored,
                    needs_activation: scanned.needs_activation,
                });
            }
        }
        Ok(())
    }
}

impl AppPlan {
    pub fn to_report(&self) -> SignOuts {
        let named = self.sign_outs.iter().take(NAMED_USERS_MAX);
        SignOuts {
            app: self.app.clone(),
            count: self.sign_outs.len(),
            users: named.map(|sign_out| sign_out.user.email.clone()).collect(),
            is_held: self.is_held,
            is_reachable: self.is_reachable,
            is_restored: self.is_restored,
            needs_activation: self.needs_activation,
        }
    }
}
