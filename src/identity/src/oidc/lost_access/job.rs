//! Job: the leader's worker, which decides when to scan and which sign-outs are due.
//!
//! A scan reads every grant, and the sessions of OIDC apps with `sojourn_users`. So it runs only after a change of the
//! settings, an app or an account, and while somebody is refused. An app can still save a session after the change.
//! So while anything is written, the scan is repeated at intervals that double.

use std::collections::HashMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use sojourn_base::clock::Millis;
use sojourn_base::config::Config;
use sojourn_base::error::Result;
use sojourn_store::jobs::Worker;
use sojourn_store::replicated_log::BoxFuture;
use sojourn_store::state::{
    Entries, Notification, NotificationReceiver, Record, StateVersion, UserChange,
};

use super::LostAccess;
use super::factor_marks::{add_mark, remove_mark};
use super::scan::{AppPlan, Plan, SignOut};
use crate::actor::Actor;

/// How long a refusal must last. So a move between two groups, or a quick undo, signs nobody out.
const REFUSAL_MS_MIN: Millis = 3_000;
const RESCAN_MS_MIN: Millis = 1_000;
const RESCAN_MS_MAX: Millis = 300_000;

/// Counts the log records that may have changed what an account can open.
#[derive(Default)]
pub(crate) struct AccountChanges(AtomicU64);

impl NotificationReceiver for AccountChanges {
    fn receive(&self, _index: u64, _stamp: Millis, _notification: &Notification) {}

    fn record_applied(&self, record: &Record, _entries: &Entries) {
        let changes = record.changes.iter();
        let mut of_users = changes.filter_map(|change| change.user_change.as_ref());
        if !of_users.all(is_routine) {
            self.0.fetch_add(1, Ordering::Release);
        }
    }
}

/// Whether it comes with everyday use, and changes no access. A kind that is missing here only costs a scan.
fn is_routine(change: &UserChange) -> bool {
    match change {
        UserChange::Together(changes) | UserChange::Each(changes) => changes.iter().all(is_routine),
        UserChange::Record { change, .. } => change.as_deref().is_none_or(is_routine),
        UserChange::RecordAll(_)
        | UserChange::RecordQueued(_)
        | UserChange::RecordSignIn { .. }
        | UserChange::RecordChange { .. }
        | UserChange::TrimActivity { .. }
        | UserChange::TouchTokens(_)
        | UserChange::TouchProvider { .. }
        | UserChange::UseFactor { .. }
        | UserChange::Delivered(_) => true,
        _ => false,
    }
}

/// The versions of all that decides about access.
struct AccessVersion {
    config: Arc<Config>,
    apps: u64,
    accounts: u64,
}

impl PartialEq for AccessVersion {
    fn eq(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.config, &other.config)
            && self.apps == other.apps
            && self.accounts == other.accounts
    }
}

/// A scan that has found nobody to sign out.
struct EmptyScan {
    access: AccessVersion,
    state: StateVersion,
    /// When the job first saw this version of `access`.
    changed_at: Millis,
    repeat_at: Millis,
}

#[derive(PartialEq, Eq, Hash)]
struct Refusal {
    app: String,
    user: String,
}

/// The state of the job. A new leader begins without it.
struct SignOutWorker {
    service: Arc<LostAccess>,
    refused_since: HashMap<Refusal, Millis>,
    empty_scan: Option<EmptyScan>,
}

impl LostAccess {
    /// The worker that signs out users whom an app's rules refuse.
    pub fn worker(self: &Arc<Self>) -> impl Worker + use<> {
        SignOutWorker {
            service: self.clone(),
            refused_since: HashMap::new(),
            empty_scan: None,
        }
    }

    fn access_version(&self) -> AccessVersion {
        AccessVersion {
            config: self.config.snapshot(),
            apps: self.state.apps_version(),
            accounts: self.account_changes.0.load(Ordering::Acquire),
        }
    }

    async fn update_marks(&self, plan: &Plan) -> Result<()> {
        for id in plan.needed_marks.difference(&plan.stored_marks) {
            add_mark(&self.oauth, id.clone()).await?;
        }
        for id in plan.stored_marks.difference(&plan.needed_marks) {
            remove_mark(&self.oauth, id.clone()).await?;
        }
        Ok(())
    }
}

impl Worker for SignOutWorker {
    fn run(&mut self) -> BoxFuture<'_, Result<()>> {
        Box::pin(self.sign_out_refused_users())
    }
}

impl SignOutWorker {
    async fn sign_out_refused_users(&mut self) -> Result<()> {
        let service = self.service.clone();
        let access = service.access_version();
        let state = service.state.version();
        let now = service.log.now();
        let mut changed_at = now;
        if let Some(last) = &self.empty_scan
            && last.access == access
        {
            if last.state == state || now < last.repeat_at {
                return Ok(());
            }
            changed_at = last.changed_at;
        }
        self.empty_scan = None;
        if !self.refused_since.is_empty() {
            // a node that stood still may not know of an undo, or of a new leader
            service.log.refresh().await?;
        }
        let mut plan = service.scan().await?;
        let held = plan.apps.iter().filter(|app| app.is_held);
        *service.held.lock() = held.map(AppPlan::to_report).collect();
        let is_empty = plan.apps.is_empty();
        let due = self.select_due(std::mem::take(&mut plan.apps), now);
        let signed_out = service.sign_out(Actor::System, due).await;
        service.update_marks(&plan).await?;
        self.empty_scan = is_empty.then(|| EmptyScan {
            access,
            state,
            changed_at,
            repeat_at: now + (now - changed_at).clamp(RESCAN_MS_MIN, RESCAN_MS_MAX),
        });
        signed_out
    }

    /// Keeps the sign-outs whose refusal has lasted long enough. That time begins only when a hold ends.
    fn select_due(&mut self, mut apps: Vec<AppPlan>, now: Millis) -> Vec<AppPlan> {
        let earlier = std::mem::take(&mut self.refused_since);
        apps.retain(|plan| !plan.is_held);
        for plan in &mut apps {
            plan.sign_outs.retain(|SignOut { user, .. }| {
                let refusal = Refusal {
                    app: plan.app.clone(),
                    user: user.id.clone(),
                };
                let since = earlier.get(&refusal).copied().unwrap_or(now);
                self.refused_since.insert(refusal, since);
                now - since >= REFUSAL_MS_MIN
            });
        }
        apps
    }
}
