//! Expiry: the leader disables the accounts whose expiry date has come, like an admin would.
//!
//! So no check of a session or a token has to look at the date, and an account works up to a minute
//! longer.

use sojourn_base::error::Result;
use sojourn_store::decide::Op;
use sojourn_store::state::{UserChange, UserOutcome};

use super::Administration;
use crate::actor::Actor;
use crate::audit::security_log::event::{AccountChange, Event};
use crate::users::user_store::changes::{all_sessions_of, check_user_outcome};

/// Users that are read at once.
const PAGE_ROWS: u32 = 500;

impl Administration {
    /// Disables all accounts that are due.
    ///
    /// # Errors
    /// Those of the log and the database.
    pub async fn disable_expired_accounts(&self) -> Result<()> {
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
