//! Waiting people: tells each admin, at most once a day, that people wait for approval.
//!
//! The email is queued together with a counter in the log, so a new leader does not send it again.
//! The counter also tells when the last one was queued. The next email follows only if somebody
//! has signed up since, or after a month: a sign-up that nobody declines must not nag every day.

use sojourn_base::clock::{DAY_MS, Millis};
use sojourn_base::error::{Error, Result};
use sojourn_store::decide::AttemptBudget;
use sojourn_store::state::Key;

use super::{MailKind, Outbox};

const REMINDER_MS: Millis = 30 * DAY_MS;
/// Most waiting accounts that are read. If there are more, some are taken to be new.
const WAITING_ROWS_MAX: u32 = 1_000;

impl Outbox {
    /// Queues the email for each admin who is due one.
    pub async fn report_waiting_people(&self) -> Result<()> {
        if !self.is_enabled() {
            return Ok(());
        }
        let mut admins = self.users.query(|users| users.list_active_admins()).await?;
        let day_ago = self.log.now().saturating_sub(DAY_MS);
        admins.retain(|row| {
            row.user.verified && self.find_last_report(&row.user.id) <= Some(day_ago)
        });
        if admins.is_empty() {
            return Ok(());
        }
        let Some(newest) = self.find_newest_waiting().await? else {
            return Ok(());
        };
        for row in admins {
            if self.find_last_report(&row.user.id) > Some(newest) {
                continue;
            }
            let daily = AttemptBudget {
                key: counter_key(&row.user.id),
                free_attempts: 1,
                backoff_ms: DAY_MS,
                backoff_max_ms: DAY_MS,
                forget_after_ms: REMINDER_MS,
            };
            match self
                .queue_mail_within(daily, MailKind::PeopleWait, &row.user)
                .await
            {
                // the last leader has just queued it
                Err(Error::RateLimited { .. }) => {}
                queued => queued?,
            }
        }
        Ok(())
    }

    /// When the newest of the waiting people signed up; `None` if nobody waits.
    async fn find_newest_waiting(&self) -> Result<Option<Millis>> {
        let (rows, count) = self
            .users
            .query(|users| users.list_unapproved(WAITING_ROWS_MAX))
            .await?;
        if count > u64::from(WAITING_ROWS_MAX) {
            return Ok(Some(self.log.now()));
        }
        Ok(rows.last().map(|row| row.user.created_at))
    }

    /// When the last email was queued for this admin; `None` if that was over a month ago.
    fn find_last_report(&self, admin: &str) -> Option<Millis> {
        let counter = self.state.live_entry(&counter_key(admin), self.log.now())?;
        Some(counter.stamp())
    }
}

fn counter_key(admin: &str) -> Key {
    Key::attempts("people-wait-mail", admin)
}
