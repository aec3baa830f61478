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
    LikelyUser, count_content_bytes, find_likely_users, find_likely_users_in_fields,
    is_cached_from_sql, plainly_lacks_id,
};
use crate::state::{AppKeys, Entry, Key, SessionOwner, SessionPosition};

/// Most rows of the index that are read.
const ROWS_MAX: usize = 8 * REDIS_USER_SESSIONS_MAX;
/// The same in an app with known users, where most revocations that find nothing are for somebody who is signed out.
const ROWS_MAX_WITH_USERS: usize = REDIS_USER_SESSIONS_MAX;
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
    /// The user has no known session, but sessions without a known user seem to keep their users at this path.
    UsersAt(String),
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
        let must_search = !has_users && !user.is_empty();
        let mut without_user = Vec::new();
        let rows = stored.find(SessionOwner::App(keys), None, SessionPosition::default());
        for (_, entry) in rows.take(ROWS_MAX) {
            survey.read_rows += 1;
            // the search for an ID must not change this answer
            let is_early = survey.read_rows == 1 || !has_users;
            survey.has_sessions_in_sql |= is_early && is_cached_from_sql(entry.key());
            if !entry.is_live(view.now) {
                continue;
            }
            if entry.session_user().is_some() {
                has_users = true;
            } else {
                without_user.push(entry);
            }
            let is_search_over = !must_search || survey.read_rows >= ROWS_MAX_WITH_USERS;
            if has_users && is_search_over {
                break;
            }
        }
        // if its users are under other keys now, the app has changed its engine
        survey.has_sessions_in_sql |= !has_users && has_had_sessions_in_sql(view, keys);
        survey.has_users = has_users;
        survey.finds_no_users = !has_users && !without_user.is_empty();
        let has_paths = view
            .session_rules()
            .is_some_and(|rules| rules.has_user_paths(keys));
        survey.obstacle = if stored.has_several_user_kinds(keys) {
            Some(Obstacle::SeveralKinds)
        } else if must_search
            && let Some(path) = survey.find_user_path(&without_user, user, has_paths && has_users)
        {
            Some(Obstacle::UsersAt(path))
        } else {
            (survey.has_unreadable && !has_users).then_some(Obstacle::Unreadable)
        };
        survey
    }

    /// Whether the SQL database of this app may have sessions that Sojourn lacks.
    pub fn finds_sessions_in_sql(view: &Overlay<'_>, keys: &AppKeys) -> bool {
        Self::take(view, keys, "", iter::empty()).has_sessions_in_sql
    }

    /// The path at which these sessions seem to name the user.
    ///
    /// If the operator `has_chosen_kind`, Devise's other kinds of user are other people.
    fn find_user_path(
        &mut self,
        sessions: &[Entry],
        user: &str,
        has_chosen_kind: bool,
    ) -> Option<String> {
        let may_have_id =
            |session: &&Entry| !session.is_string() || !plainly_lacks_id(session.value(), user);
        let mut sample = self.parse(sessions.iter().filter(may_have_id));
        let is_user = |likely: &&LikelyUser| {
            let is_other_kind = has_chosen_kind && likely.is_of_devise();
            likely.id == user && !is_other_kind
        };
        if let Some(likely) = sample.users.iter().find(is_user) {
            return Some(likely.path.clone());
        }
        let has_seen_all = sample.is_complete && self.read_rows < ROWS_MAX;
        if self.has_users || has_seen_all {
            return None;
        }
        sample.users.extend(self.parse(sessions.iter()).users);
        find_common_path(sample.users)
    }

    /// Parses the first of these sessions.
    fn parse<'s>(&mut self, sessions: impl Iterator<Item = &'s Entry>) -> Sample {
        let mut users = Vec::new();
        for (parsed, session) in sessions.enumerate() {
            if parsed == PARSED_SESSIONS_MAX || self.parsed_bytes > PARSED_BYTES_MAX {
                return Sample {
                    users,
                    is_complete: false,
                };
            }
            if session.is_string() {
                self.parsed_bytes += count_content_bytes(session.value());
                users.extend(find_likely_users(session.value()));
            } else {
                self.parsed_bytes += session.content_len().min(REDIS_VALUE_BYTES_MAX);
                users.extend(find_likely_users_in_fields(session));
            }
        }
        Sample {
            users,
            is_complete: true,
        }
    }
}

/// The likely users of some sessions.
struct Sample {
    users: Vec<LikelyUser>,
    /// Whether no session was left out.
    is_complete: bool,
}

/// The path with the most IDs, if it has enough to suggest that the app keeps its users there.
fn find_common_path(users: Vec<LikelyUser>) -> Option<String> {
    let mut counts: HashMap<String, usize> = HashMap::new();
    for likely in users {
        *counts.entry(likely.path).or_default() += 1;
    }
    let (ids, path) = counts.into_iter().map(|(path, ids)| (ids, path)).max()?;
    (ids >= IDS_OF_COMMON_PATH).then_some(path)
}

/// After `cache.clear()`, no key shows it any more.
fn has_had_sessions_in_sql(view: &Overlay<'_>, keys: &AppKeys) -> bool {
    keys.prefixes().iter().any(|prefix| {
        let record = Key::sessions_in_sql(keys.namespace(), prefix);
        view.unexpired(&record).is_some()
    })
}
