//! Bar: keeps every sign-in out of the key of a revoked session.
//!
//! Most frameworks take a new ID when the key is missing, so it stays missing. The others save a visitor's session
//! there, with the token of the sign-in form, and the bar admits that. It is an entry of its own, so nothing that
//! happens to that session lifts it. The lock of the key covers it too.
//!
//! Its value is `until` in 8 bytes, followed by the paths and any empty session if it admits visitors. A shorter value
//! is still read: it is empty or a checksum of the paths in 4 bytes, and its entry expires at `until`.

use sojourn_base::clock::Millis;

use super::Overlay;
use crate::state::key::split_database;
use crate::state::{Effect, Entry, Key, LATE_SAVE_MS, codec};

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Bar {
    pub since: Millis,
    pub until: Millis,
    /// Imports stay out until then, also if sign-ins do not: the old server still has the session.
    kept_until: Millis,
    visitors: Visitors,
    /// What `GET` answers while the key is missing, if the app would otherwise load the session from SQL.
    empty_session: Option<Vec<u8>>,
}

/// By other paths for users than those at the revocation, a late save could look like a visitor's.
#[derive(Debug, Clone, PartialEq, Eq)]
enum Visitors {
    Refused,
    /// Admitted while the app's paths have this checksum. It is only read.
    ByChecksum(u32),
    /// Admitted if these paths find no user either. None stand for those of the framework.
    ByPaths(Vec<String>),
}

impl Bar {
    pub fn new(
        view: &Overlay<'_>,
        key: &Key,
        until: Millis,
        kept_until: Millis,
        admits_visitors: bool,
    ) -> Self {
        let visitors = if admits_visitors {
            Visitors::ByPaths(user_paths(view, key).to_vec())
        } else {
            Visitors::Refused
        };
        Self {
            since: view.now,
            until,
            kept_until,
            visitors,
            empty_session: None,
        }
    }

    /// The app then keeps the ID, so the bar must admit visitors.
    pub fn with_empty_session(self, value: Option<&[u8]>) -> Self {
        Self {
            empty_session: value.map(<[u8]>::to_vec),
            ..self
        }
    }

    /// `None` if it has none.
    pub fn without_empty_session(mut self) -> Option<Self> {
        self.empty_session.take().map(|_| self)
    }

    pub fn into_empty_session(self) -> Option<Vec<u8>> {
        self.empty_session
    }

    pub fn at(view: &Overlay<'_>, key: &Key) -> Option<Self> {
        Self::read(view, key).filter(|bar| view.now < bar.until)
    }

    pub fn keeps_imports_out(view: &Overlay<'_>, key: &Key) -> bool {
        Self::read(view, key).is_some()
    }

    fn read(view: &Overlay<'_>, key: &Key) -> Option<Self> {
        let entry = view.unexpired(&Key::bar(key))?;
        let mut empty_session = None;
        let (until, visitors) = match entry.value().split_first_chunk() {
            Some((until, [])) => (Millis::from_le_bytes(*until), None),
            Some((until, paths)) => {
                let (paths, stored) = codec::decode(paths).ok().unzip();
                empty_session = stored.flatten();
                (Millis::from_le_bytes(*until), paths.map(Visitors::ByPaths))
            }
            None => {
                let checksum = entry.value().try_into().map(u32::from_le_bytes);
                (entry.deadline(), checksum.map(Visitors::ByChecksum).ok())
            }
        };
        Some(Self {
            since: entry.stamp(),
            until,
            kept_until: entry.deadline(),
            visitors: visitors.unwrap_or(Visitors::Refused),
            empty_session,
        })
    }

    /// Whether this entry may be stored at `key`: a readable session without a user, whose framework needs that.
    ///
    /// It admits no hash while a late save may come. That has only some of the fields, so it looks like a visitor's session.
    pub fn admits(&self, view: &Overlay<'_>, key: &Key, session: &Entry) -> bool {
        let may_be_admitted = session.reading().is_some_and(|reading| {
            let keeps_id = reading.framework().ids.reuses_missing() || self.empty_session.is_some();
            reading.is_readable && keeps_id
        });
        let may_be_late_part =
            !session.is_string() && view.now < self.since.saturating_add(LATE_SAVE_MS);
        if !may_be_admitted || may_be_late_part || session.session_user().is_some() {
            return false;
        }
        let present = user_paths(view, key);
        match &self.visitors {
            Visitors::Refused => false,
            Visitors::ByChecksum(remembered) => *remembered == checksum(present),
            Visitors::ByPaths(remembered) => {
                remembered == present || !has_user(view, key, session, remembered)
            }
        }
    }

    /// Stores it. A bar that is there never becomes shorter or weaker.
    pub fn into_effect(mut self, view: &Overlay<'_>, key: &Key) -> Effect {
        if let Some(existing) = Self::read(view, key) {
            self.until = self.until.max(existing.until);
            self.kept_until = self.kept_until.max(existing.kept_until);
            // Django would ask SQL if the key no longer read as an empty session
            let may_refuse = view.now < existing.until && self.empty_session.is_none();
            if may_refuse && self.visitors != existing.visitors {
                self.visitors = Visitors::Refused;
            }
        }
        let visitors = match &self.visitors {
            Visitors::Refused | Visitors::ByChecksum(_) => Vec::new(),
            Visitors::ByPaths(paths) if self.empty_session.is_none() => codec::encode(paths),
            Visitors::ByPaths(paths) => codec::encode(&(paths, &self.empty_session)),
        };
        let value = [&self.until.to_le_bytes()[..], &visitors].concat();
        Effect::Put(
            Key::bar(key),
            Entry::plain(&value, self.kept_until, view.now),
        )
    }
}

fn user_paths<'v>(view: &'v Overlay<'_>, key: &Key) -> &'v [String] {
    let place = view.session_rules().zip(split_database(key.as_bytes()));
    place.map_or(&[], |(rules, (db, raw))| rules.user_paths_of(db, raw))
}

fn has_user(view: &Overlay<'_>, key: &Key, session: &Entry, paths: &[String]) -> bool {
    let place = view.session_rules().zip(split_database(key.as_bytes()));
    place.is_none_or(|(rules, (db, raw))| rules.finds_user_at(paths, db, raw, session))
}

fn checksum(paths: &[String]) -> u32 {
    crc32fast::hash(paths.join("\n").as_bytes())
}
