//! Table: which client has read which key, for all apps, and when these keys expire.
//!
//! The thread that applies records holds its lock, so a change costs a few lookups here, however
//! many clients have read the key.

use std::collections::HashMap;
use std::sync::Arc;

use sojourn_base::clock::Millis;
use sojourn_store::state::{Change, Effect, Entries, Key, NEVER, Notification, Record};

use super::TrackerSettings;
use super::app_readers::AppReaders;
use super::deadlines::Deadlines;
use super::delivery::Delivery;
use crate::keyspace::Scope;

#[derive(Default)]
pub struct Table {
    /// By app name; only apps with trackers.
    apps: HashMap<String, AppReaders>,
    /// The deadlines of the keys that clients have read, and all deadlines up to `complete_until`.
    deadlines: Deadlines,
    /// The expiry of keys was announced up to this time.
    announced_until: Millis,
    /// Trackers of prefixes need the deadlines of keys that nobody has read. They were collected up
    /// to this time.
    complete_until: Millis,
}

impl Table {
    /// Adds a tracker, or replaces its settings. Returns the delivery of its app.
    pub fn set_tracker(
        &mut self,
        scope: &Scope,
        id: u64,
        settings: TrackerSettings,
        now: Millis,
    ) -> Arc<Delivery> {
        if !self.has_prefix_trackers() {
            // nobody needs to learn of keys that have expired before
            self.complete_until = self.complete_until.max(now);
            self.announced_until = self.announced_until.max(now);
        }
        let app = self.apps.entry(scope.app_name().to_owned());
        app.or_insert_with(|| AppReaders::new(scope))
            .set_tracker(scope, id, settings)
    }

    /// Removes a tracker. After the last one of an app, returns what was kept for the app.
    pub fn remove_tracker(&mut self, app: &str, id: u64) -> Option<AppReaders> {
        let is_unused = self.apps.get_mut(app)?.remove_tracker(id);
        is_unused.then(|| self.apps.remove(app)).flatten()
    }

    /// Notes that a client is about to read a key.
    pub fn add_reader(&mut self, app: &str, id: u64, key: Key, entries: &Entries, now: Millis) {
        // the read may go by the leader's clock, and find a key that has expired by this node's
        let earliest = now.min(entries.settled_time());
        if let Some(entry) = entries.get(&key).filter(|entry| entry.is_live(earliest)) {
            self.deadlines.set(&key, entry.deadline());
        }
        if let Some(app) = self.apps.get_mut(app) {
            app.add_reader(key, id);
        }
    }

    pub fn key_count(&self, app: &str) -> usize {
        self.apps.get(app).map_or(0, AppReaders::key_count)
    }

    /// Invalidates the keys that an applied record has changed.
    pub fn apply(&mut self, record: &Record, entries: &Entries) {
        for change in &record.changes {
            let origin = origin_of(change);
            for effect in &change.effects {
                let (key, deadline) = match effect {
                    Effect::Put(key, entry) if !entry.is_tombstone() => (key, entry.deadline()),
                    Effect::Edit(key, edit) => (key, edit.head.deadline()),
                    Effect::Put(key, _) | Effect::Remove(key) => (key, NEVER),
                    Effect::Notify(_) => continue,
                };
                if let Some(user) = key.epoch_user() {
                    // a new epoch ends the user's sessions without a write to them
                    for (session, _) in entries.sessions_of_user(user, record.stamp) {
                        self.invalidate(&session, None);
                    }
                } else if !key.is_internal() {
                    let is_still_tracked = self.invalidate(key, origin);
                    let is_needed = is_still_tracked || deadline <= self.complete_until;
                    self.deadlines
                        .set(key, if is_needed { deadline } else { NEVER });
                }
            }
        }
    }

    /// Invalidates a key, except for the tracker `origin`. Returns whether that one has read it.
    fn invalidate(&mut self, key: &Key, origin: Option<u64>) -> bool {
        let mut is_still_tracked = false;
        for app in self.apps.values_mut() {
            is_still_tracked |= app.invalidate(key, origin);
        }
        is_still_tracked
    }

    /// Tells all clients to empty their caches.
    pub fn invalidate_all(&mut self) {
        self.apps.values_mut().for_each(AppReaders::invalidate_all);
        self.deadlines = Deadlines::default();
        self.complete_until = self.complete_until.min(self.announced_until);
    }

    /// Invalidates at most `max` keys that have expired by `now`. Returns whether more are due.
    pub fn expire(&mut self, now: Millis, max: usize, entries: &Entries) -> bool {
        for _ in 0..max {
            let Some(key) = self.deadlines.take_due(now) else {
                self.announced_until = now;
                return false;
            };
            // if it lives on, it was written meanwhile, and `apply` deals with that
            if !entries.get(&key).is_some_and(|entry| entry.is_live(now)) {
                self.invalidate(&key, None);
            }
        }
        true
    }

    /// Makes the table keep all deadlines up to `until`, if trackers of prefixes need more than it
    /// has at `needed_until`. Returns the time after which the caller must collect them.
    pub fn begin_collection(&mut self, needed_until: Millis, until: Millis) -> Option<Millis> {
        let is_due = self.has_prefix_trackers() && self.complete_until < needed_until;
        is_due.then(|| std::mem::replace(&mut self.complete_until, until))
    }

    /// Adds a collected deadline, unless a write has set a newer one.
    pub fn add_collected(&mut self, key: &Key, deadline: Millis) {
        if !self.deadlines.contains(key) {
            self.deadlines.set(key, deadline);
        }
    }

    fn has_prefix_trackers(&self) -> bool {
        self.apps.values().any(AppReaders::has_prefix_trackers)
    }

    pub fn has_trackers(&self) -> bool {
        !self.apps.is_empty()
    }

    /// Whether nothing in the table is needed any more. Collected deadlines are kept while they
    /// last, so that a client cannot cause one collection after another.
    pub fn is_unused(&self, now: Millis) -> bool {
        !self.has_trackers() && self.complete_until <= now
    }
}

/// The tracker whose client has made this change and wants no invalidation for it.
fn origin_of(change: &Change) -> Option<u64> {
    change.effects.iter().rev().find_map(|effect| match effect {
        Effect::Notify(Notification::Origin { tracker }) => Some(*tracker),
        _ => None,
    })
}
