//! Remains: reads what an ended session has left at its key.
//!
//! [`Remains::read`] is the only function that decodes this, as [`end`](super::ending::end) is the only one that
//! writes it. Some remains are never written: time or an epoch turns a session into them.

use super::Overlay;
use crate::state::{Entry, LATE_SAVE_MS, Provenance};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Remains {
    /// An app's session of a user that has expired in the last five minutes. The app may save it again, so it
    /// refuses no write, but a revocation of its user finds it. Once its expiry is published, it has no value.
    Expired,
    /// A session that Sojourn created has expired or was revoked. It swallows every write.
    OfSojourn,
    /// An app's session whose account has had a revocation. It acts as the bar that nothing has written yet.
    OldEpoch,
    /// It swallows every write.
    Tombstone,
    /// It swallows every write, except a session that the [bar](super::bar::Bar) of its key admits.
    TombstoneOfBar,
    /// No request can still be about to save the session, so it swallows only sessions.
    LapsedTombstone,
}

impl Remains {
    /// `None` if the entry is live, or has simply expired.
    pub fn read(view: &Overlay<'_>, entry: &Entry) -> Option<Self> {
        if entry.is_tombstone() {
            return (view.now < entry.deadline()).then(|| Self::read_tombstone(view, entry));
        }
        let has_expired = entry.deadline() <= view.now;
        let is_revoked = !view.has_current_epoch(entry);
        let has_ended = has_expired || is_revoked;
        if !has_ended || entry.kept_until() <= view.now {
            None
        } else if entry.is_created_by_sojourn() {
            Some(Self::OfSojourn)
        } else if is_revoked {
            Some(Self::OldEpoch)
        } else {
            Some(Self::Expired)
        }
    }

    fn read_tombstone(view: &Overlay<'_>, tombstone: &Entry) -> Self {
        // that of an imported session never lapses, because the next import would copy the session again
        let may_lapse =
            tombstone.provenance() == Provenance::Local && view.session_rules().is_some();
        if tombstone.has_client() {
            Self::OfSojourn
        } else if tombstone.is_tombstone_of_bar() {
            Self::TombstoneOfBar
        } else if may_lapse && view.now - tombstone.stamp() >= LATE_SAVE_MS {
            Self::LapsedTombstone
        } else {
            Self::Tombstone
        }
    }

    /// Whether a revocation must still end this entry, although it is not live.
    pub fn has_just_expired(view: &Overlay<'_>, entry: &Entry) -> bool {
        Self::read(view, entry) == Some(Self::Expired)
    }
}
