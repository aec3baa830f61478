//! Lost access: signs users out of an OIDC app when its rules no longer let them open it.
//!
//! Groups, access rules, required MFA, files and the LDAP directory can all cause that. So no change does it itself:
//! the leader's `job` compares who is signed in (`scan`) with the `rules`, by the pure functions in `decision`. It
//! disconnects a refused grant, for which `back_channel` then sends the logout token. With `sojourn_users`, it also
//! revokes the app's sessions. `factor_marks` keeps the end of a grant from doing that. `report` is what people see.
//!
//! # Decisions
//!
//! - **Pending and held sign-outs are not stored.** They follow from the state, so every node can list them, and an
//!   undo needs no cleanup. The cost: a hold also ends when too few refused users are left for it.
//! - **A scan that fails signs nobody out,** and an ID that no account has is left alone.
//! - **Networks and `max_age` do not apply.** They are conditions of a sign-in.
//! - **After a restore, every app is named.** Nobody knows who has signed in since the backup, or who had access then.

mod decision;
mod factor_marks;
mod job;
mod report;
mod rules;
mod scan;

use std::sync::Arc;

use futures_util::future::join_all;
use parking_lot::Mutex;
use sojourn_base::error::{Error, ObjectKind, Result};
use sojourn_store::replicated_log::ReplicatedLog;
use sojourn_store::state::State;

pub(super) use factor_marks::mark_second_factor;
pub(crate) use job::AccountChanges;
pub use report::SignOuts;
use scan::{AppPlan, SignOut};

use super::OAuth;
use super::client::OauthApp;
use super::grant::GrantEnd;
use super::restored_grants::has_unknown_sessions;
use crate::actor::Actor;
use crate::audit::security_log::SecurityLog;
use crate::audit::security_log::event::Event;
use crate::local::live_config::LiveConfig;
use crate::permission::Permission;
use crate::session_directory::SessionDirectory;
use crate::settings_store::SettingsStore;
use crate::users::user_store::UserStore;

/// Users who are signed out at the same time.
const CONCURRENT_USERS_MAX: usize = 64;

/// Signs out the users whom an OIDC app's rules refuse.
pub struct LostAccess {
    pub(crate) state: Arc<State>,
    pub(crate) log: Arc<dyn ReplicatedLog>,
    pub(crate) config: Arc<LiveConfig>,
    pub(crate) security_log: Arc<SecurityLog>,
    pub(crate) settings_store: Arc<SettingsStore>,
    pub(crate) users: Arc<UserStore>,
    pub(crate) session_directory: Arc<SessionDirectory>,
    pub(crate) oauth: Arc<OAuth>,
    pub(crate) account_changes: Arc<AccountChanges>,
    /// What the job has last found to wait for a confirmation.
    pub(crate) held: Mutex<Vec<SignOuts>>,
}

impl LostAccess {
    /// The sign-outs that will happen within seconds, or wait for a confirmation.
    ///
    /// It reads all grants and many sessions. The caller checks that the viewer may see accounts.
    ///
    /// # Errors
    /// `Unavailable` while an app's sessions are being indexed; `Internal`.
    pub async fn list_pending(&self) -> Result<Vec<SignOuts>> {
        let plans = self.scan().await?.apps;
        let mut reports: Vec<SignOuts> = plans.iter().map(AppPlan::to_report).collect();
        for app in self.list_apps_with_unknown_sessions() {
            if reports.iter().all(|report| report.app != app) {
                reports.push(SignOuts::of_unknown_users(app));
            }
        }
        Ok(reports)
    }

    /// The names of the apps that may have sessions from before a restore.
    fn list_apps_with_unknown_sessions(&self) -> Vec<String> {
        let records = self.state.generation().entries.apps();
        let apps = records.into_iter().filter_map(OauthApp::new);
        apps.filter(|app| has_unknown_sessions(&self.state, app, self.log.now()))
            .map(|app| app.name)
            .collect()
    }

    /// The sign-outs that wait for a confirmation. Only the leader knows them without a scan.
    pub fn list_held(&self) -> Vec<SignOuts> {
        if !self.log.is_leader() {
            return Vec::new();
        }
        self.held.lock().clone()
    }

    /// Signs out now all whom an app's rules refuse, also if that is held. Returns who they are.
    ///
    /// # Errors
    /// `Forbidden`; `NotFound`; those of the log, after which some may be left.
    pub async fn confirm(&self, actor: Actor<'_>, app: &str) -> Result<Vec<SignOuts>> {
        actor.require(Permission::Manage, self.log.now())?;
        self.log.refresh().await?;
        let mut plans = self.scan().await?.apps;
        plans.retain(|plan| plan.app == app);
        let config = self.config.snapshot();
        if plans.is_empty() && !config.apps.iter().any(|other| other.name == app) {
            return Err(Error::NotFound(ObjectKind::App));
        }
        for plan in &mut plans {
            plan.is_held = false;
        }
        let mut reports: Vec<SignOuts> = plans.iter().map(AppPlan::to_report).collect();
        if reports.is_empty() {
            let mut unknown = self.list_apps_with_unknown_sessions().into_iter();
            let name = unknown.find(|name| name == app);
            reports.extend(name.map(SignOuts::of_unknown_users));
        }
        self.sign_out(actor, plans).await?;
        Ok(reports)
    }

    /// Stops after the first group of users in which a write has failed.
    async fn sign_out(&self, actor: Actor<'_>, plans: Vec<AppPlan>) -> Result<()> {
        for plan in plans {
            let mut rest = plan.sign_outs.into_iter();
            while !rest.as_slice().is_empty() {
                let mut writes = Vec::new();
                for sign_out in rest.by_ref().take(CONCURRENT_USERS_MAX) {
                    writes.push(self.sign_user_out(actor, &plan.app, sign_out));
                }
                join_all(writes).await.into_iter().collect::<Result<()>>()?;
            }
        }
        Ok(())
    }

    async fn sign_user_out(&self, actor: Actor<'_>, app: &str, sign_out: SignOut) -> Result<()> {
        let SignOut {
            user,
            grants,
            sessions,
        } = sign_out;
        let event = Event::AppSessionsRevoked {
            actor,
            app,
            app_user: &user.id,
            handle: "",
        };
        let directory = &self.session_directory;
        directory
            .revoke_listed(actor, app, &sessions, event)
            .await?;
        for grant in grants {
            self.oauth.end_grant(grant, GrantEnd::Disconnected).await?;
        }
        if sessions.is_empty() {
            self.security_log.report(event);
        }
        Ok(())
    }
}
