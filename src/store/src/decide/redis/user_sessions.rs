//! User sessions: `SOJOURN.SESSIONS` and `SOJOURN.REVOKE`, with which an app signs a user out everywhere.
//!
//! Both read the index of sessions, in all databases of the app. They never reach a session that Sojourn
//! created. If the index cannot give the whole answer, the reply is an error. A [`Survey`] says when that is so for a
//! revocation.

use bytes::Bytes;
use sojourn_base::limits::{REDIS_USER_SESSIONS_MAX, STEP_WRITE_BYTES_MAX};

use super::reply::{CommandResult, Reply, errors};
use super::txn::Txn;
use super::work_limit::{KEY_STEPS, search_steps};
use crate::decide::app_sessions::record_unread_revocation;
use crate::decide::{Obstacle, Remains, Survey, has_unindexed_hashes};
use crate::state::key::split_database;
use crate::state::{Entry, Key};

/// Most rows of the index that one command reads. They include sessions that have just expired.
const ROWS_MAX: usize = 8 * REDIS_USER_SESSIONS_MAX;

/// A revocation also bars the sessions that have just expired, because a request may still save them.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Expired {
    LeftOut,
    Included,
}

struct FoundSessions {
    sessions: Vec<(Key, Entry)>,
    live_count: usize,
    is_complete: bool,
}

/// `SOJOURN.SESSIONS user`
pub(super) fn list(txn: &mut Txn<'_, '_>, args: &[Bytes]) -> CommandResult {
    let found = find(txn, &args[0], None, Expired::LeftOut)?;
    if !found.is_complete {
        return Err(Reply::err(format!(
            "ERR the user has too many sessions to list: the limit is {REDIS_USER_SESSIONS_MAX}"
        )));
    }
    let mut names: Vec<&[u8]> = found.sessions.iter().map(|(key, _)| name_of(key)).collect();
    names.sort_unstable();
    Ok(Reply::Array(names.into_iter().map(Reply::bulk).collect()))
}

/// `SOJOURN.REVOKE user [KEEP key]`
pub(super) fn revoke(txn: &mut Txn<'_, '_>, args: &[Bytes]) -> CommandResult {
    let kept = match &args[1..] {
        [] => None,
        [word, raw] if word.eq_ignore_ascii_case(b"KEEP") => Some(raw),
        _ => return Err(errors::syntax()),
    };
    txn.scope.check_access(kept.as_slice())?;
    let found = find(txn, &args[0], kept, Expired::Included)?;
    let survey = take_survey(txn, &args[0], &found);
    if let Some(obstacle) = &survey.obstacle {
        return Err(describe_obstacle(obstacle));
    }
    check_kept_key(txn, &found, kept)?;
    if survey.has_unreadable {
        txn.add_effect(record_unread_revocation(txn.overlay, txn.scope.app_name()));
    }
    for (key, entry) in &found.sessions {
        txn.revoke(key, entry);
    }
    let count = found.live_count;
    if !found.is_complete {
        return Err(Reply::err(format!(
            "ERR revoked {count} sessions, but the user may have more; send the command again"
        )));
    }
    // in an app with too many keys to tell, a known user shows that its sessions are strings
    let has_hashes = has_unindexed_hashes(txn.overlay, txn.scope.keys(), ROWS_MAX);
    if has_hashes.unwrap_or(!survey.has_users) {
        return Err(Reply::err(format!(
            "ERR incomplete: revoked {count} sessions, but those in hashes can be revoked only once the upgrade is complete"
        )));
    }
    if survey.has_sessions_in_sql {
        return Err(Reply::err(format!(
            "ERR incomplete: revoked {count} sessions, but Django's engine cached_db may have more in SQL; delete those with SessionStore().delete(KEY)"
        )));
    }
    Ok(Reply::count(count))
}

fn take_survey(txn: &Txn<'_, '_>, user: &[u8], found: &FoundSessions) -> Survey {
    let user = str::from_utf8(user).unwrap_or_default();
    let keys = found.sessions.iter().map(|(key, _)| key.as_bytes());
    let survey = Survey::take(txn.overlay, txn.scope.keys(), user, keys);
    txn.work
        .count(survey.read_rows * KEY_STEPS + search_steps(survey.parsed_bytes));
    survey
}

fn describe_obstacle(obstacle: &Obstacle) -> Reply {
    match obstacle {
        Obstacle::SeveralKinds => Reply::err(
            "ERR not done: this app has several kinds of user, whose IDs may be the same; choose one with `sojourn app set --session-user`",
        ),
        Obstacle::Unreadable => Reply::err(
            "ERR not done: this app has unreadable sessions, for example encrypted ones, and no readable one with a user, so Sojourn cannot tell whose they are",
        ),
        Obstacle::UsersAt(path) => Reply::err(format!(
            "ERR not done: a session without a known user has this ID at {path}; if that is its user, run `sojourn app set NAME --session-user {path}`, and name any other paths of the app too"
        )),
    }
}

/// Refuses a revocation that would also sign out the browser that has asked for it.
fn check_kept_key(
    txn: &Txn<'_, '_>,
    found: &FoundSessions,
    kept: Option<&Bytes>,
) -> Result<(), Reply> {
    let lacks_prefix = |kept: &Bytes| {
        !kept.is_empty()
            && found
                .sessions
                .iter()
                .any(|(key, _)| name_of(key).ends_with(kept))
    };
    if kept.is_some_and(|kept| lacks_prefix(kept) && txn.live(kept).is_none()) {
        return Err(Reply::err(
            "ERR not done: KEEP needs the whole key of the session, with its prefix",
        ));
    }
    Ok(())
}

/// The sessions of a user, except those with the name `kept`.
fn find(
    txn: &Txn<'_, '_>,
    user: &[u8],
    kept: Option<&Bytes>,
    expired: Expired,
) -> Result<FoundSessions, Reply> {
    let keys = txn.scope.keys();
    let rules = txn.overlay.session_rules();
    if !rules.is_some_and(|rules| rules.are_applied_to(keys)) {
        return Err(Reply::err(
            "TRYAGAIN not done: the app's sessions are being indexed, after an upgrade or a change of its settings",
        ));
    }
    // no session has a user that is not UTF-8, or the empty one
    let user = str::from_utf8(user).unwrap_or_default();
    let mut found = FoundSessions {
        sessions: Vec::new(),
        live_count: 0,
        is_complete: true,
    };
    let mut key_bytes = 0;
    for (row, (key, entry)) in txn.overlay.sessions_in_app(keys, user).enumerate() {
        txn.work.count(KEY_STEPS);
        let is_live = entry.is_live(txn.now());
        let is_recent =
            expired == Expired::Included && Remains::has_just_expired(txn.overlay, &entry);
        let is_unrevoked = (is_live || is_recent) && txn.overlay.has_current_epoch(&entry);
        let is_wanted = is_unrevoked && kept.is_none_or(|kept| kept != name_of(&key));
        // a revocation may write each key six times: with a bar, two records for imports and two events
        let is_full =
            found.sessions.len() == REDIS_USER_SESSIONS_MAX || 6 * key_bytes > STEP_WRITE_BYTES_MAX;
        if row == ROWS_MAX || is_wanted && is_full {
            found.is_complete = false;
            break;
        }
        if is_wanted {
            key_bytes += key.as_bytes().len();
            found.live_count += usize::from(is_live);
            found.sessions.push((key, entry));
        }
    }
    Ok(found)
}

fn name_of(key: &Key) -> &[u8] {
    split_database(key.as_bytes()).map_or(&[], |(_, raw)| raw)
}
