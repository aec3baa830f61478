//! Queries: the SQL that both recording and scanning of events need.

use rusqlite::{Connection, OptionalExtension as _};

use super::{Action, ActivityEvent};
use crate::state::sqlite::frame_rows::FrameRow as _;

/// 0 if there is no event.
pub(super) fn newest_id(c: &Connection) -> rusqlite::Result<i64> {
    c.prepare_cached("SELECT coalesce(max(id), 0) FROM activity")?
        .query_row([], |row| row.get(0))
}

/// The newest deletion of an account with this id.
pub(super) fn last_deletion(c: &Connection, user: &str) -> rusqlite::Result<Option<ActivityEvent>> {
    const SQL: &str = "SELECT * FROM activity INDEXED BY activity_deletions
                       WHERE is_deletion = 1 AND user = ?1 ORDER BY id DESC LIMIT 1";
    c.prepare_cached(SQL)?
        .query_row([user], ActivityEvent::read)
        .optional()
}

/// The numbers of these actions, for `IN (…)`.
pub(super) fn action_list<'a>(actions: impl IntoIterator<Item = &'a Action>) -> String {
    let numbers = actions.into_iter().map(|it| (*it as i64).to_string());
    numbers.collect::<Vec<_>>().join(", ")
}
