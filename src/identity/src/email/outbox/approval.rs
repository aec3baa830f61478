//! Approval: where a new user wanted to go, kept for the mail that reports the approval.
//!
//! It is an entry among the grants, which end by themselves. Without it, the mail leads to the
//! start page.

use bytes::Bytes;
use sojourn_base::limits;
use sojourn_store::decide::Op;
use sojourn_store::state::{Key, format};

use super::Outbox;
use crate::Session;

/// The beginning of the ids of the entries, before the user's id. Grants of apps have no space.
const ID_START: &str = "approval ";
/// The first byte of each value. No frame begins like this, so it is never read as an app's grant.
const VALUE_START: u8 = b'a';

impl Outbox {
    /// Keeps the page at which the user of a new session continues after the approval, unless one
    /// is kept already. Does nothing for an approved user.
    pub async fn keep_next_for_approval(&self, session: &Session, next: &str) {
        let Some(id) = session.meta().user().map(|id| id.to_string()) else {
            return;
        };
        let Ok(user) = self.users.load(id).await else {
            return;
        };
        let is_wanted = !user.approved && self.is_enabled();
        let fits = (1..=limits::MAIL_NEXT_BYTES_MAX).contains(&next.len());
        // strangers can sign up
        let has_room =
            self.state.generation().entries.grant_count() < limits::openid::GRANTS_MAX / 4;
        if !is_wanted || !fits || !has_room || self.log.needs(format::MAIL_CODES).is_err() {
            return;
        }
        let op = Op::PutGrant {
            id: format!("{ID_START}{}", user.id),
            expected: None,
            value: Some(Bytes::from([&[VALUE_START], next.as_bytes()].concat())),
            ttl_ms: i64::try_from(limits::APPROVAL_NEXT_LIFETIME.as_millis()).unwrap_or(i64::MAX),
        };
        if let Err(error) = self.log.submit(op).await {
            tracing::debug!(%error, "could not keep the page for after an approval");
        }
    }

    /// The page at which this user continues after the approval.
    pub(super) fn find_next_after_approval(&self, user: &str) -> Option<String> {
        let key = Key::grant(&format!("{ID_START}{user}"));
        let entry = self.state.live_entry(&key, self.log.now())?;
        let next = entry.value().strip_prefix(&[VALUE_START])?;
        String::from_utf8(next.to_vec()).ok()
    }
}
