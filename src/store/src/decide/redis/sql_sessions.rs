//! SQL sessions: keeps a revoked session of Django's engine `cached_db` from coming back out of SQL.
//!
//! Django asks SQL whenever the key is missing, so `GET` answers with the empty session in the key's bar. Django then
//! keeps the ID for a visitor, and takes a new one at the next sign-in. It cannot save under an ID whose row is gone.
//! It deletes the key right after the row, so `DEL` makes the key read as missing again.

use sojourn_base::clock::Millis;

use super::reply::Reply;
use super::txn::Txn;
use crate::decide::Remains;
use crate::decide::bar::Bar;
use crate::decide::ending::{Cause, choose_bar, end};
use crate::session_formats::is_cached_from_sql;
use crate::state::{Effect, Entry, Key};

/// How long the record of an app outlasts its sessions, so that few of them have to write it.
const RECORD_SLACK_MS: Millis = 24 * 3_600_000;

impl Txn<'_, '_> {
    /// The reply of `GET` for a key without a live entry.
    pub(super) fn read_missing(&self, raw: &[u8]) -> Reply {
        if !is_cached_from_sql(raw) {
            return Reply::Null;
        }
        let key = self.key(raw);
        let bar = match self.session_with_old_epoch(&key) {
            Some(revoked) => choose_bar(self.overlay, &key, &revoked, Cause::AccountRevoked),
            None => Bar::at(self.overlay, &key),
        };
        bar.and_then(Bar::into_empty_session)
            .map_or(Reply::Null, Reply::bulk)
    }

    /// Call when a client deletes a key, even a missing one. The bar stays.
    pub(super) fn note_deleted_row(&mut self, raw: &[u8]) {
        if !is_cached_from_sql(raw) || self.scope.is_import() {
            return;
        }
        let key = self.key(raw);
        if let Some(revoked) = self.session_with_old_epoch(&key) {
            for effect in end(self.overlay, &key, &revoked, Cause::AccountRevoked) {
                self.add_effect(effect);
            }
        }
        if let Some(bar) = Bar::at(self.overlay, &key).and_then(Bar::without_empty_session) {
            self.add_effect(bar.into_effect(self.overlay, &key));
        }
    }

    /// Call for a dropped save. It has reached SQL, where it may now outlast the bar.
    pub(super) fn renew_bar(&mut self, raw: &[u8], dropped: &Entry) {
        if dropped.session_user().is_none() || !self.overlay.is_upgraded {
            return;
        }
        let key = self.key(raw);
        if let Some(bar) = choose_bar(self.overlay, &key, dropped, Cause::Revoked) {
            self.add_effect(bar.into_effect(self.overlay, &key));
        }
    }

    /// Records that the app has sessions in SQL, for as long as this one may be there. Call for a new session, and
    /// for one that is flushed, whose lifetime may have grown since.
    pub(super) fn note_session_in_sql(&mut self, raw: &[u8], session: &Entry) {
        if !is_cached_from_sql(raw) || !self.overlay.is_upgraded {
            return;
        }
        let of_meta = || session.session_meta_ref()?.prefix_len();
        let prefix_len = session.session_tag().map(|tag| tag.prefix_len);
        let prefix = &raw[..prefix_len.or_else(of_meta).unwrap_or(0)];
        let key = Key::sessions_in_sql(self.scope.namespace(), prefix);
        let record = self.overlay.get(&key);
        if record.is_none_or(|record| record.deadline() < session.deadline()) {
            let deadline = session.deadline().saturating_add(RECORD_SLACK_MS);
            self.add_effect(Effect::Put(key, Entry::plain(&[], deadline, self.now())));
        }
    }

    fn session_with_old_epoch(&self, key: &Key) -> Option<Entry> {
        let entry = self.overlay.get(key)?;
        (Remains::read(self.overlay, &entry) == Some(Remains::OldEpoch)).then_some(entry)
    }
}
