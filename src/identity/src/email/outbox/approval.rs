//! Approval: where a new user is to continue, kept for the mail that reports the approval.
//!
//! It is the page that the user wanted, or that an app's invitation names; a repeated invitation leads
//! there too. It is an entry among the grants, which end by themselves. Without it, the mail leads to
//! the start page.

use bytes::Bytes;
use sojourn_base::limits;
use sojourn_store::decide::Op;
use sojourn_store::state::Key;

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
        if !user.approved && self.is_enabled() {
            self.keep_next(&user.id, next, None).await;
        }
    }

    /// Keeps the page at which this new user continues, unless another one than `earlier` is kept.
    pub(super) async fn keep_next(&self, user: &str, next: &str, earlier: Option<&str>) {
        let fits = (1..=limits::MAIL_NEXT_BYTES_MAX).contains(&next.len());
        // strangers can sign up
        let has_room =
            self.state.generation().entries.grant_count() < limits::openid::GRANTS_MAX / 4;
        if !fits || !has_room {
            return;
        }
        let op = Op::PutGrant {
            id: format!("{ID_START}{user}"),
            expected: earlier.map(to_value),
            value: Some(to_value(next)),
            ttl_ms: i64::try_from(limits::APPROVAL_NEXT_LIFETIME.as_millis()).unwrap_or(i64::MAX),
        };
        if let Err(error) = self.log.submit(op).await {
            tracing::debug!(%error, "could not keep the page at which a new user continues");
        }
    }

    /// The page at which this new user continues.
    pub(super) fn find_kept_next(&self, user: &str) -> Option<String> {
        let key = Key::grant(&format!("{ID_START}{user}"));
        let entry = self.state.live_entry(&key, self.log.now())?;
        let next = entry.value().strip_prefix(&[VALUE_START])?;
        String::from_utf8(next.to_vec()).ok()
    }
}

fn to_value(next: &str) -> Bytes {
    Bytes::from([&[VALUE_START], next.as_bytes()].concat())
}
