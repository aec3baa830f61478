//! Strangers: limits the emails that anonymous requests send to addresses without an account.
//!
//! They leave after the emails of users, have less room in the queue, and share an hourly total. A
//! refusal would reveal that an address has no account, so an email beyond these limits is dropped.
//! Its request still counts against the client, writes to the log once, and gets the usual response.

use sojourn_base::clock::Millis;
use sojourn_base::error::{Error, Result};
use sojourn_base::limits;
use sojourn_store::decide::{AttemptBudget, Op, Outcome};
use sojourn_store::state::{Key, State};

use super::{Outbox, OutgoingMail, codes};
use crate::users::rate_limit::marker_budget;

const HOUR_MS: i64 = 3_600_000;

fn dropped_key() -> Key {
    Key::attempts("stranger-mails", "dropped")
}

/// Whether an email was dropped within the last hour.
pub(super) fn has_dropped_mails(state: &State, now: Millis) -> bool {
    state.live_entry(&dropped_key(), now).is_some()
}

impl Outbox {
    /// Queues or drops the email of an anonymous request. The result does not tell which.
    pub(super) async fn submit_anonymous_mail(
        &self,
        mut mail: OutgoingMail,
        mut budgets: Vec<AttemptBudget>,
    ) -> Result<Outcome> {
        let queued = self.state.generation().entries.mail_count();
        if queued >= limits::REQUESTED_MAILS_MAX {
            return Err(Error::Full);
        }
        let is_to_stranger = self.users.find_by_login(mail.to.clone()).await?.is_none();
        mail.is_to_stranger = is_to_stranger;
        let form = mail.form;
        let total = self.hourly_total();
        let has_room =
            queued < limits::STRANGER_MAILS_MAX && !total.is_used_up(&self.state, self.log.now());
        if has_room || !is_to_stranger {
            let mut charged = budgets.clone();
            if is_to_stranger && self.rate_limits.are_enabled {
                charged.push(total);
            }
            match self.log.submit(self.queue_op(mail, charged)).await? {
                // another request has just reached the total
                Outcome::RateLimited { wait_ms }
                    if budgets.iter().all(|budget| wait_ms > budget.backoff_max_ms) => {}
                outcome => return Ok(outcome),
            }
        }
        budgets.push(marker_budget(dropped_key(), HOUR_MS));
        self.log
            .submit(codes::once_for(form, Op::ConsumeAttempts(budgets)))
            .await
    }

    /// Each hour and each value of the setting has its own counter. So its wait can be longer than that of
    /// any client, which tells the two refusals apart.
    fn hourly_total(&self) -> AttemptBudget {
        const KEPT_MS: i64 = 7 * 24 * HOUR_MS;
        let total = self.config.load().users.stranger_emails_per_hour;
        let hour = self.log.now() / HOUR_MS;
        AttemptBudget {
            key: Key::attempts("stranger-mails", &format!("{hour} {total}")),
            free_attempts: total,
            backoff_ms: KEPT_MS,
            backoff_max_ms: KEPT_MS,
            forget_after_ms: KEPT_MS,
        }
    }

    pub(crate) fn count_mails_except_to_strangers(&self) -> usize {
        let mails = self.read_outbox();
        let to_strangers = mails.iter().filter(|(_, mail)| mail.is_to_stranger).count();
        self.state
            .generation()
            .entries
            .mail_count()
            .saturating_sub(to_strangers)
    }
}
