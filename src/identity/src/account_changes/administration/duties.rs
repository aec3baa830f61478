//! Duties: what the leader does for accounts once a minute.
//!
//! It disables the accounts whose expiry date has come, like an admin would. So no check of a
//! session or a token has to look at the date, and an account works up to a minute longer.
//! It also tells the admins that people wait for approval.

use std::sync::Arc;
use std::time::Duration;

use sojourn_base::error::Result;
use sojourn_store::decide::Op;
use sojourn_store::state::{UserChange, UserOutcome, format};

use super::Administration;
use crate::actor::Actor;
use crate::audit::security_log::event::{AccountChange, Event};
use crate::users::user_store::changes::{all_sessions_of, check_user_outcome};

const INTERVAL: Duration = Duration::from_secs(60);
/// How often a follower looks whether it leads.
const FOLLOWER_INTERVAL: Duration = Duration::from_secs(1);
/// Users that are read at once.
const PAGE_ROWS: u32 = 500;

impl Administration {
    /// Does the duties while this node leads the cluster, until `stop` is ready.
    pub async fn run_duties(self: Arc<Self>, stop: impl Future<Output = ()>) {
        let repeat = async {
            loop {
                // a new leader begins at once: accounts may have expired while the cluster was down
                if self.log.is_leader() {
                    self.do_duties().await;
                    tokio::time::sleep(INTERVAL).await;
                } else {
                    tokio::time::sleep(FOLLOWER_INTERVAL).await;
                }
            }
        };
        tokio::select! {
            () = stop => {}
            () = repeat => {}
        }
    }

    /// Does what is due now, if this node leads the cluster. Failures are only logged.
    pub async fn do_duties(&self) {
        if !self.log.is_leader() || self.log.format() < format::ACTIVITY {
            return;
        }
        if let Err(error) = self.disable_expired_accounts().await {
            tracing::warn!(%error, "could not disable the expired accounts; the next try follows in a minute");
        }
        if let Err(error) = self.outbox.report_waiting_people().await {
            tracing::warn!(%error, "could not tell the admins that people wait for approval; the next try follows in a minute");
        }
    }

    async fn disable_expired_accounts(&self) -> Result<()> {
        loop {
            let now = self.log.to_date(self.log.now());
            let due = self
                .users
                .query(move |users| users.list_expired(now, PAGE_ROWS))
                .await?;
            for row in &due {
                self.disable_if_expired(&row.user.id).await?;
            }
            if due.len() < PAGE_ROWS as usize {
                return Ok(());
            }
        }
    }

    /// Looks again at the account, because an admin may have changed its date since it was listed.
    async fn disable_if_expired(&self, id: &str) -> Result<()> {
        let now = self.log.to_date(self.log.now());
        let row = self.users.find_by_id(id.to_owned()).await?;
        if !row.is_some_and(|row| row.user.is_due_to_expire(now)) {
            return Ok(());
        }
        let change = UserChange::Together(vec![
            UserChange::RequireExpired {
                user: id.to_owned(),
                now,
            },
            UserChange::SetDisabled {
                user: id.to_owned(),
                disabled: true,
            },
        ]);
        let end = all_sessions_of(id.to_owned());
        let event = Event::AccountChanged(Actor::System, id, AccountChange::Expire);
        match self
            .users
            .submit_user_change(Op::ChangeUser { change, end }, event)
            .await?
        {
            // the date was changed at the last moment
            UserOutcome::Conflict => Ok(()),
            outcome => check_user_outcome(outcome),
        }
    }
}
