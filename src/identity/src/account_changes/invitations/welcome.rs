//! Welcome: the invitation for a person whose account was imported.
//!
//! Its link sets the first password, as that of a recovery does. It is valid for a week instead of
//! an hour, so it works only while the account has no other way to sign in. Like every invitation,
//! it is revoked when the admin who made it loses the role.

use std::io;
use std::sync::Arc;

use sojourn_base::clock::Millis;
use sojourn_base::error::{Error, Result};
use sojourn_base::limits;
use sojourn_store::decide::{AttemptBudget, RefundAttempts};
use sojourn_store::state::codec::Framed;
use sojourn_store::state::{Generation, Key, NEVER, UserRow, Users};
use tokio::time::{Duration, Instant, sleep};

use super::Invitations;
use crate::User;
use crate::account_changes::one_time_link::{OneTimeLink, OneTimeLinkPurpose};
use crate::actor::Actor;
use crate::audit::security_log::event::Event;
use crate::email::mail_link_purpose::MailLinkPurpose;
use crate::email::mail_links::LinkContent;
use crate::email::outbox::{AppReturn, MailKind};
use crate::email::welcome_marker::{current_marker_key, marker_key};
use crate::users::rate_limit::marker_budget;
use crate::users::user_store::app_invitation::can_sign_in;

const LIFETIME_MS: i64 = limits::INVITATION_LIFETIME.as_millis() as i64;
/// Number of queued emails from which a page invites no more people, because it cannot wait as an
/// import does. With one more batch, there is still room for the emails that strangers request.
const PAGE_MAILS_WAITING_MAX: usize = limits::STRANGER_MAILS_MAX / 2;
/// How often an import looks whether mails have left.
const OUTBOX_CHECK_INTERVAL: Duration = Duration::from_millis(250);

/// Whether a user has a valid invitation by email.
pub(crate) struct WelcomeStatus {
    pub is_mailed: bool,
    /// When the first entry expires on which this answer depends.
    pub valid_until: Millis,
}

/// Whether a welcome link would let the user with this id in.
pub(super) fn is_waiting_for_welcome(users: &Users, id: &str) -> io::Result<bool> {
    match users.by_id(id)? {
        Some(row) => Ok(!row.user.disabled && !can_sign_in(users, &row)?),
        None => Ok(false),
    }
}

/// Whether any enabled account has no way to sign in. Reads all accounts if none does.
pub(super) fn is_anyone_waiting_for_welcome(users: &Users) -> io::Result<bool> {
    const PAGE_ROWS: u32 = 1_000;
    let mut after = String::new();
    loop {
        let rows = users.list(&after, PAGE_ROWS)?;
        for row in &rows {
            if !row.user.disabled && !can_sign_in(users, row)? {
                return Ok(true);
            }
        }
        match rows.last() {
            Some(last) => after.clone_from(&last.user.email),
            None => return Ok(false),
        }
    }
}

/// Forgets who was mailed a welcome link, in a restored state. Returns the ids of those who had not
/// used it.
pub(super) fn forget_mailed_welcomes(
    generation: &Generation,
    now: Millis,
) -> io::Result<Vec<String>> {
    let prefix = marker_key("");
    let mut waiting = Vec::new();
    for entry in generation.entries.iter_entries() {
        let Some(name) = entry.key().strip_prefix(prefix.as_bytes()) else {
            continue;
        };
        let name = String::from_utf8_lossy(name);
        let user = name.split(' ').next().unwrap_or_default().to_owned();
        if entry.is_live(now) && is_waiting_for_welcome(&generation.users, &user)? {
            generation.entries.remove(&marker_key(&name));
            waiting.push(user);
        }
    }
    Ok(waiting)
}

impl Invitations {
    /// The user with this id, if a welcome link still works for them.
    pub(crate) async fn find_welcomed_user(&self, id: String) -> Result<Option<Arc<UserRow>>> {
        self.users
            .query(move |users| match users.by_id(&id)? {
                Some(row) if !can_sign_in(users, &row)? => Ok(Some(row)),
                _ => Ok(None),
            })
            .await
    }

    /// A link that the operator hands over.
    pub(crate) fn make_welcome_link(&self, actor: Actor<'_>, user: &User) -> OneTimeLink {
        let now = self.log.now();
        let content = LinkContent {
            email: user.email.clone(),
            user: user.id.clone(),
            epoch: self.state.epoch(&user.id, now),
            inviter: Framed(self.inviter_role(actor)),
            ..LinkContent::default()
        };
        let purpose = MailLinkPurpose::Welcome;
        OneTimeLink {
            url: self
                .mail_links
                .seal_mail_link(purpose, purpose.lifetime(), &content),
            expires_at: self.log.to_date(now + LIFETIME_MS),
            purpose: OneTimeLinkPurpose::Invitation,
        }
    }

    /// Whether an invitation that was emailed to the user with this id and address is still valid.
    pub(crate) fn is_welcome_mailed(&self, id: &str, email: &str) -> bool {
        self.welcome_status(id, email).is_mailed
    }

    /// Like [`is_welcome_mailed`](Self::is_welcome_mailed), for a caller that keeps the answer.
    pub(crate) fn welcome_status(&self, id: &str, email: &str) -> WelcomeStatus {
        let marked_until = self.marker_deadline(&self.mailed_key(id, email));
        let Some(link) = self.find_listed_link(email) else {
            return WelcomeStatus {
                is_mailed: marked_until.is_some(),
                valid_until: marked_until.unwrap_or(NEVER),
            };
        };
        // the marker of an older release names no address, so only the list can confirm it
        let marked_until = marked_until.or_else(|| self.marker_deadline(&marker_key(id)));
        WelcomeStatus {
            is_mailed: link.is_usable && marked_until.is_some(),
            valid_until: link.deadline.min(marked_until.unwrap_or(NEVER)),
        }
    }

    fn mailed_key(&self, id: &str, email: &str) -> Key {
        current_marker_key(&self.state, self.log.now(), id, email)
    }

    /// `None` if the marker is missing or has expired.
    fn marker_deadline(&self, key: &Key) -> Option<Millis> {
        let marker = self.state.live_entry(key, self.log.now())?;
        Some(marker.deadline())
    }

    /// Queues the invitation: a link, or the news that the user's password works here.
    ///
    /// # Errors
    /// `NotSignedIn` if the actor has lost their session or role; `Full`, `Unavailable`,
    /// `OutcomeUnknown`.
    pub(crate) async fn mail_welcome(
        &self,
        actor: Actor<'_>,
        user: &User,
        has_password: bool,
        event: Option<Event<'_>>,
    ) -> Result<()> {
        let key = self.mailed_key(&user.id, &user.email);
        if self.marker_deadline(&key).is_some() {
            let refund = RefundAttempts {
                reset: vec![key.clone()],
                decrement: Vec::new(),
            };
            self.rate_limits.refund_attempts(refund).await;
        }
        let once = AttemptBudget {
            key,
            free_attempts: 1,
            backoff_ms: LIFETIME_MS,
            backoff_max_ms: LIFETIME_MS,
            forget_after_ms: LIFETIME_MS,
        };
        let kind = if has_password {
            MailKind::Moved
        } else {
            MailKind::Welcome
        };
        let inviter = self.inviter_role(actor);
        let queued = self
            .outbox
            .queue_welcome(actor, inviter, once, kind, user, event);
        match queued.await {
            // another import has just queued it
            Err(Error::RateLimited { .. }) => Ok(()),
            queued => queued,
        }
    }

    /// Queues an app's invitation. Its earlier links stay valid.
    ///
    /// # Errors
    /// `RateLimited` after too many emails to this address; `Full`, `Unavailable`, `OutcomeUnknown`.
    pub(crate) async fn mail_app_invitation(
        &self,
        actor: Actor<'_>,
        user: &User,
        app: &AppReturn,
    ) -> Result<()> {
        let key = self.mailed_key(&user.id, &user.email);
        // the marker of an admin's invitation would refuse another one
        let marker = self
            .marker_deadline(&key)
            .is_none()
            .then(|| marker_budget(key, LIFETIME_MS));
        self.outbox
            .queue_app_invitation(actor, marker, user, app)
            .await
    }

    /// Checks that a page can queue a batch of invitations now.
    ///
    /// # Errors
    /// `Conflict` if email is off, or too many emails are queued.
    pub(crate) fn check_can_mail_welcomes(&self) -> Result<()> {
        if !self.outbox.is_enabled() {
            return Err(Error::Conflict(
                "nobody was invited, because no mail server is configured".into(),
            ));
        }
        let waiting = self.outbox.count_mails_except_to_strangers();
        if waiting >= PAGE_MAILS_WAITING_MAX {
            let why = format!(
                "these people were not invited, because {waiting} emails still wait to be sent; try again in a few minutes"
            );
            return Err(Error::Conflict(why.into()));
        }
        Ok(())
    }

    /// Waits until few mails wait, so that an import of any size leaves room for other mails.
    ///
    /// # Errors
    /// `Conflict` if no mails leave.
    pub(crate) async fn wait_for_outbox(&self) -> Result<()> {
        let mut fewest = usize::MAX;
        let mut progressed_at = Instant::now();
        loop {
            let waiting = self.state.generation().entries.mail_count();
            if waiting < limits::IMPORT_MAILS_WAITING_MAX {
                return Ok(());
            }
            if waiting < fewest {
                fewest = waiting;
                progressed_at = Instant::now();
            }
            if progressed_at.elapsed() > limits::IMPORT_MAILS_TIMEOUT {
                return Err(Error::Conflict(format!(
                    "{waiting} mails wait, and none leaves\nhint: /admin shows the answer of the mail server; correct \
                     mail.smtp"
                ).into()));
            }
            sleep(OUTBOX_CHECK_INTERVAL).await;
        }
    }
}
