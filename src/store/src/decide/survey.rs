//! Survey: whether a revocation by user can reach all her sessions in an app.
//!
//! `SOJOURN.REVOKE`, the command line, the API and the console all ask here, so they fail in the same cases. The
//! leader may be deciding a command meanwhile, so it reads only a sample. The index is in the order of hashes, so
//! its first rows are one.

use std::collections::HashMap;
use std::iter;

use sojourn_base::limits::{REDIS_USER_SESSIONS_MAX, REDIS_VALUE_BYTES_MAX};

use super::Overlay;
use crate::session_formats::{
    count_content_bytes, find_likely_users, find_likely_users_in_fields, is_cached_from_sql,
    may_contain_id, may_contain_id_in_fields,
};
use crate::state::{AppKeys, Entry, Key, SessionOwner, SessionPosition};

/// Most rows of the index that are read to find a session with a user.
const ROWS_MAX: usize = 8 * REDIS_USER_SESSIONS_MAX;
/// Most sessions that are parsed, and their bytes.
const PARSED_SESSIONS_MAX: usize = 500;
const PARSED_BYTES_MAX: usize = 512 << 10;
/// With so many IDs at one path in the sample, the given one may be there in a session outside it.
const IDS_OF_COMMON_PATH: usize = 5;

/// Why a revocation by user revokes nothing.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Obstacle {
    /// It could sign out the wrong person.
    SeveralKinds,
    /// The app has unreadable sessions, and no other has a user.
    Unreadable,
    /// No session has a known user, but the app seems to keep its users at this path.
    UsersAt(String),
    /// No session has a known user, nobody has said where the app keeps its users, and a session may have this ID.
    NoUsers,
}

#[derive(Debug, Clone, Default)]
pub struct Survey {
    pub obstacle: Option<Obstacle>,
    /// Whether the app has sessions, but none with a known user.
    pub finds_no_users: bool,
    /// Without an obstacle, `status` must report these, so that one odd session cannot break every password reset.
    pub has_unreadable: bool,
    /// Whether the app's SQL database may have sessions that Sojourn lacks.
    pub has_sessions_in_sql: bool,
    /// Whether a session of the app has a known user.
    pub(super) has_users: bool,
    /// The work that it has taken.
    pub(super) read_rows: usize,
    pub(super) parsed_bytes: usize,
}

impl Survey {
    /// `found` has the keys of the user's sessions.
    pub fn take<'k>(
        view: &Overlay<'_>,
        keys: &AppKeys,
        user: &str,
        found: impl Iterator<Item = &'k [u8]>,
    ) -> Self {
        let stored = view.sessions();
        let mut survey = Self {
            has_unreadable: stored.has_unreadable(keys, view.now),
            ..Self::default()
        };
        let mut has_users = false;
        for key in found {
            has_users = true;
            survey.has_sessions_in_sql |= is_cached_from_sql(key);
        }
        let mut without_user = Vec::new();
        let rows = stored.find(SessionOwner::App(keys), None, SessionPosition::default());
        for (_, entry) in rows.take(ROWS_MAX) {
            survey.read_rows += 1;
            survey.has_sessions_in_sql |= is_cached_from_sql(entry.key());
            if !entry.is_live(view.now) {
                continue;
            }
            has_users |= entry.session_user().is_some();
            if has_users {
                break;
            }
            without_user.push(entry);
        }
        // if its users are under other keys now, the app has changed its engine
        survey.has_sessions_in_sql |= !has_users && has_had_sessions_in_sql(view, keys);
        survey.has_users = has_users;
        survey.finds_no_users = !has_users && !without_user.is_empty();
        survey.obstacle = if stored.has_several_user_kinds(keys) {
            Some(Obstacle::SeveralKinds)
        } else if has_users {
            None
        } else if let Some(path) = survey.find_user_path(&without_user, user) {
            Some(Obstacle::UsersAt(path))
        } else if survey.has_unreadable {
            Some(Obstacle::Unreadable)
        } else {
            let has_paths = view
                .session_rules()
                .is_some_and(|rules| rules.has_user_paths(keys));
            (!has_paths && survey.may_miss_user(&without_user, user)).then_some(Obstacle::NoUsers)
        };
        survey
    }

    /// Whether the SQL database of this app may have sessions that Sojourn lacks.
    pub fn finds_sessions_in_sql(view: &Overlay<'_>, keys: &AppKeys) -> bool {
        Self::take(view, keys, "", iter::empty()).has_sessions_in_sql
    }

    /// Whether one of these sessions may have the ID. They may be those of visitors, so that alone must not fail a
    /// password reset.
    fn may_miss_user(&mut self, sessions: &[Entry], user: &str) -> bool {
        // `find_user_path` has read the same sessions
        let is_sample = self.read_rows == ROWS_MAX
            || sessions.len() > PARSED_SESSIONS_MAX
            || self.parsed_bytes > PARSED_BYTES_MAX;
        if is_sample {
            return !sessions.is_empty();
        }
        self.parsed_bytes *= 2;
        sessions.iter().any(|session| {
            if session.is_string() {
                !session.value().is_empty() && may_contain_id(session.value(), user)
            } else {
                may_contain_id_in_fields(session, user)
            }
        })
    }

    fn find_user_path(&mut self, sessions: &[Entry], user: &str) -> Option<String> {
        let mut counts: HashMap<String, usize> = HashMap::new();
        for (parsed, session) in sessions.iter().enumerate() {
            if parsed == PARSED_SESSIONS_MAX || self.parsed_bytes > PARSED_BYTES_MAX {
                let commonest = counts.into_iter().map(|(path, ids)| (ids, path)).max();
                return commonest
                    .and_then(|(ids, path)| (ids >= IDS_OF_COMMON_PATH).then_some(path));
            }
            let likely_users = if session.is_string() {
                self.parsed_bytes += count_content_bytes(session.value());
                find_likely_users(session.value())
            } else {
                self.parsed_bytes += session.content_len().min(REDIS_VALUE_BYTES_MAX);
                find_likely_users_in_fields(session)
            };
            for likely in likely_users {
                if likely.id == user {
                    return Some(likely.path);
                }
                *counts.entry(likely.path).or_default() += 1;
            }
        }
        None
    }
}

/// After `cache.clear()`, no key shows it any more.
fn has_had_sessions_in_sql(view: &Overlay<'_>, keys: &AppKeys) -> bool {
    keys.prefixes().iter().any(|prefix| {
        let record = Key::sessions_in_sql(keys.namespace(), prefix);
        view.unexpired(&record).is_some()
    })
}
