//! Outage: notices that the mail server accepts no email at all.
//!
//! The outbox cannot tell, because it forgets a mail that was sent, and gives up one that was
//! refused. So the leader records the failures since the last success in a setting. Unknown
//! recipients are not recorded: strangers can cause those, and the server works. Temporary failures
//! are no outage, but a stall, which `status` tolerates for a while.
//!
//! A server without failures may never have been tried, so a marker records that it has accepted an email.

use serde::{Deserialize, Serialize};
use sha2::{Digest as _, Sha256};
use sojourn_base::clock::Millis;
use sojourn_base::config::MailConfig;
use sojourn_base::error::Result;
use sojourn_store::decide::{CompareAndSet, Op};
use sojourn_store::state::{Key, State, codec};

use super::{MailFailure, MailFailureCause, Outbox};
use crate::users::rate_limit::marker_budget;

/// Refusals for this many different recipients in a row are not about the recipients.
const REFUSED_RECIPIENTS_MIN: usize = 3;
/// A server that cannot be used for this long is not merely restarting.
const UNUSABLE_MS_MAX: i64 = 3_600_000;
/// Time for which the cluster remembers that a server has accepted an email.
const SUCCESS_LIFETIME_MS: i64 = 400 * 86_400_000;

fn success_key(mail: &MailConfig) -> Key {
    Key::attempts("mail-server", &mail.server_address())
}

fn key() -> Key {
    Key::setting("mail_outage")
}

/// The failures since the server last accepted a mail. It is a frame: add new fields at the end.
#[derive(Serialize, Deserialize)]
struct FailureStreak {
    started_at: Millis,
    /// Short digests of the email addresses whose mails were refused.
    recipients: Vec<Vec<u8>>,
    /// The last answer of the server, once it is certain that it accepts nothing.
    outage: Option<String>,
    /// The same digests for the recipients that were deferred.
    deferred: Vec<Vec<u8>>,
    /// The time of the first failure that was not about a single recipient.
    stalled_since: Option<Millis>,
}

/// Adds a recipient. Returns whether they are now too many to be the cause.
fn add_recipient(recipients: &mut Vec<Vec<u8>>, to: &str) -> bool {
    let digest = Sha256::digest(to)[..4].to_vec();
    if !recipients.contains(&digest) {
        recipients.push(digest);
        recipients.truncate(REFUSED_RECIPIENTS_MIN);
    }
    recipients.len() == REFUSED_RECIPIENTS_MIN
}

fn read_streak(state: &State) -> Option<FailureStreak> {
    codec::decode(state.generation().entries.get(&key())?.value()).ok()
}

/// Why the mail server accepts no email; `None` if it does, as far as the cluster knows.
pub(super) fn find_outage(state: &State) -> Option<String> {
    read_streak(state)?.outage
}

/// Since when emails fail for a reason that concerns them all, without a success in between.
pub(super) fn find_stall(state: &State) -> Option<Millis> {
    read_streak(state)?.stalled_since
}

impl Outbox {
    /// Remembers on this node that a test has failed. The settings may be saved only later.
    pub fn record_failed_test(&self, tested: &MailConfig) {
        let config = self.config.snapshot();
        let mut failed = self.failed_tests.lock();
        failed.retain(|mail| mail != tested && config.mail.as_ref() == Some(mail));
        failed.push(tested.clone());
    }

    /// Records that an email was sent with these settings, and forgets their failed test.
    pub async fn record_success(&self, working: &MailConfig) {
        self.failed_tests.lock().retain(|mail| mail != working);
        if self.has_accepted_mail(working) {
            return;
        }
        let marker = marker_budget(success_key(working), SUCCESS_LIFETIME_MS);
        if let Err(error) = self.log.submit(Op::ConsumeAttempts(vec![marker])).await {
            tracing::debug!(%error, "could not record that the mail server works");
        }
    }

    /// Whether a server is saved that has accepted neither an email nor a test.
    pub fn is_untested(&self) -> bool {
        let config = self.config.snapshot();
        let saved = config.mail.as_ref();
        saved.is_some_and(|saved| !self.has_accepted_mail(saved))
    }

    fn has_accepted_mail(&self, mail: &MailConfig) -> bool {
        let marker = self.state.live_entry(&success_key(mail), self.log.now());
        marker.is_some()
    }

    /// Whether the saved server has an outage, or has failed its last test from this node.
    pub fn is_known_to_fail(&self) -> bool {
        let config = self.config.snapshot();
        let Some(saved) = &config.mail else {
            return false;
        };
        find_outage(&self.state).is_some() || self.failed_tests.lock().contains(saved)
    }

    /// Records a failure if it may be that of all mails.
    ///
    /// # Errors
    /// `Unavailable`, `OutcomeUnknown`.
    pub async fn record_failure(&self, to: &str, failure: &MailFailure) -> Result<()> {
        let now = self.log.now();
        let mut streak = read_streak(&self.state).unwrap_or(FailureStreak {
            started_at: now,
            recipients: Vec::new(),
            outage: None,
            deferred: Vec::new(),
            stalled_since: None,
        });
        let records_stalls = self.log.is_upgraded();
        let is_outage = match failure.cause {
            MailFailureCause::Temporary
            | MailFailureCause::SendingLimit
            | MailFailureCause::RecipientDeferred
                if records_stalls =>
            {
                false
            }
            MailFailureCause::Temporary
            | MailFailureCause::SendingLimit
            | MailFailureCause::RecipientDeferred
            | MailFailureCause::UnknownRecipient => return Ok(()),
            MailFailureCause::SenderRefused => true,
            MailFailureCause::ServerUnusable => {
                // a single recipient may have begun the streak long ago
                let began_at = if records_stalls {
                    streak.stalled_since.unwrap_or(now)
                } else {
                    streak.started_at
                };
                now - began_at > UNUSABLE_MS_MAX
            }
            MailFailureCause::Refused => add_recipient(&mut streak.recipients, to),
        };
        let stalls = match failure.cause {
            MailFailureCause::RecipientDeferred => add_recipient(&mut streak.deferred, to),
            cause => !cause.is_permanent(),
        };
        if stalls && records_stalls {
            streak.stalled_since.get_or_insert(now);
        }
        if is_outage {
            // it is logged, and the log must not contain the address
            streak.outage = Some(failure.reason.replace(to, "the recipient"));
        }
        self.store_streak(Some(streak)).await
    }

    /// Records an alert that reached nobody. Like a refused sender, that is an outage at once.
    ///
    /// # Errors
    /// `Unavailable`, `OutcomeUnknown`.
    pub async fn record_undelivered_alert(&self, to: &str, failure: &MailFailure) -> Result<()> {
        let outage = MailFailure {
            cause: MailFailureCause::SenderRefused,
            reason: format!("an alert reached no recipient: {}", failure.reason),
        };
        self.record_failure(to, &outage).await
    }

    /// Forgets earlier failures, because a mail was accepted or email was turned off. Does nothing
    /// unless this node leads.
    ///
    /// # Errors
    /// `Unavailable`, `OutcomeUnknown`.
    pub async fn end_mail_outage(&self) -> Result<()> {
        if !self.log.is_leader() || read_streak(&self.state).is_none() {
            return Ok(());
        }
        self.store_streak(None).await
    }

    async fn store_streak(&self, streak: Option<FailureStreak>) -> Result<()> {
        let stored = self.state.generation().entries.get(&key());
        let swap = CompareAndSet {
            key: key(),
            expected: stored.map(|entry| entry.value().to_vec().into()),
            value: streak.map(|streak| codec::encode(&streak).into()),
        };
        self.log.submit(Op::CompareAndSet(swap)).await.map(|_| ())
    }
}
