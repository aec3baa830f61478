//! User sessions: `SOJOURN.SESSIONS` and `SOJOURN.REVOKE`, with which an app signs a user out everywhere.
//!
//! Both read the index of sessions, in all databases of the app. They never reach a session that Sojourn
//! created. If the index cannot give the whole answer, the reply is an error.

use bytes::Bytes;
use sojourn_base::limits::{REDIS_USER_SESSIONS_MAX, STEP_WRITE_BYTES_MAX};

use super::reply::{CommandResult, Reply, errors};
use super::txn::Txn;
use super::work_limit::KEY_STEPS;
use crate::state::key::split_database;
use crate::state::{Entry, Key};

/// Most rows of the index that one command reads. They include sessions that have just expired.
const ROWS_MAX: usize = 8 * REDIS_USER_SESSIONS_MAX;

struct FoundSessions {
    sessions: Vec<(Key, Entry)>,
    is_complete: bool,
}

/// `SOJOURN.SESSIONS user`
pub(super) fn list(txn: &mut Txn<'_, '_>, args: &[Bytes]) -> CommandResult {
    let found = find(txn, &args[0], None)?;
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
    let found = find(txn, &args[0], kept)?;
    for (key, entry) in &found.sessions {
        txn.revoke(key, entry);
    }
    let count = found.sessions.len();
    if !found.is_complete {
        return Err(Reply::err(format!(
            "ERR revoked {count} sessions, but the user may have more; send the command again"
        )));
    }
    Ok(Reply::count(count))
}

/// The live sessions of a user, except those with the name `kept`.
fn find(txn: &Txn<'_, '_>, user: &[u8], kept: Option<&Bytes>) -> Result<FoundSessions, Reply> {
    let keys = txn.scope.keys();
    let rules = txn
        .overlay
        .session_rules()
        .ok_or_else(errors::upgrade_needed)?;
    if !rules.are_applied_to(keys) {
        return Err(Reply::err(
            "TRYAGAIN not done: the app's sessions are being indexed, after an upgrade or a change of its settings",
        ));
    }
    // no session has a user that is not UTF-8, or the empty one
    let user = str::from_utf8(user).unwrap_or_default();
    let mut sessions = Vec::new();
    let mut key_bytes = 0;
    for (row, (key, entry)) in txn.overlay.sessions_in_app(keys, user).enumerate() {
        txn.work.count(KEY_STEPS);
        let is_live = entry.is_live(txn.now()) && txn.overlay.has_current_epoch(&entry);
        let is_wanted = is_live && kept.is_none_or(|kept| kept != name_of(&key));
        // a revocation may write each key five times: with two records for imports and two events
        let is_full =
            sessions.len() == REDIS_USER_SESSIONS_MAX || 5 * key_bytes > STEP_WRITE_BYTES_MAX;
        if row == ROWS_MAX || is_wanted && is_full {
            return Ok(FoundSessions {
                sessions,
                is_complete: false,
            });
        }
        if is_wanted {
            key_bytes += key.as_bytes().len();
            sessions.push((key, entry));
        }
    }
    Ok(FoundSessions {
        sessions,
        is_complete: true,
    })
}

fn name_of(key: &Key) -> &[u8] {
    split_database(key.as_bytes()).map_or(&[], |(_, raw)| raw)
}
