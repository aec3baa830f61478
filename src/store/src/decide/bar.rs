//! Bar: keeps every sign-in out of the key of a revoked session.
//!
//! A visitor's session may be stored there, so that the browser can open the sign-in form at once. The bar is an
//! entry of its own, so nothing that happens to that session lifts it. The lock of the key covers it too.

use sojourn_base::clock::Millis;

use super::Overlay;
use crate::state::key::split_database;
use crate::state::{Effect, Entry, Key};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Bar {
    pub until: Millis,
    /// A checksum of the app's paths for users at the revocation; `None` if no visitor is admitted. By other
    /// paths, a late save of the revoked session could look like a visitor's.
    visitors_by: Option<u32>,
}

impl Bar {
    pub fn new(view: &Overlay<'_>, key: &Key, until: Millis, admits_visitors: bool) -> Self {
        Self {
            until,
            visitors_by: admits_visitors.then(|| checksum_of_paths(view, key)),
        }
    }

    pub fn at(view: &Overlay<'_>, key: &Key) -> Option<Self> {
        let entry = view.unexpired(&Key::bar(key))?;
        Some(Self {
            until: entry.deadline(),
            visitors_by: entry.value().try_into().ok().map(u32::from_le_bytes),
        })
    }

    /// Whether this entry may be stored at `key`. Only a readable session without a user may.
    pub fn admits(self, view: &Overlay<'_>, key: &Key, session: &Entry) -> bool {
        let is_readable = session.reading().is_some_and(|reading| reading.is_readable);
        let is_visitors = is_readable && session.session_user().is_none();
        is_visitors && self.visitors_by == Some(checksum_of_paths(view, key))
    }

    /// Stores it. A bar that is there never becomes shorter or weaker.
    pub fn to_effect(mut self, view: &Overlay<'_>, key: &Key) -> Effect {
        if let Some(existing) = Self::at(view, key) {
            self.until = self.until.max(existing.until);
            self.visitors_by = self
                .visitors_by
                .filter(|_| self.visitors_by == existing.visitors_by);
        }
        let value = self.visitors_by.map(u32::to_le_bytes);
        Effect::Put(
            Key::bar(key),
            Entry::plain(value.as_slice().as_flattened(), self.until, view.now),
        )
    }
}

fn checksum_of_paths(view: &Overlay<'_>, key: &Key) -> u32 {
    let place = view.session_rules().zip(split_database(key.as_bytes()));
    let paths = place.map_or(&[][..], |(rules, (db, raw))| rules.user_paths_of(db, raw));
    crc32fast::hash(paths.join("\n").as_bytes())
}
