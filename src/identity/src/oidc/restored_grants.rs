//! Restored grants: signs users out of OIDC apps, whose own sessions a restore does not touch.
//!
//! The grants in the backup are ended, so that `back_channel` sends their logout tokens. Nobody knows the grants
//! since the backup. So the restore leaves a mark for 30 days, under which the leader records each lockout of a user.
//! Such a record becomes an ended grant for each app with a logout URL, whose token names only the user.
//!
//! None of these entries has a deadline at first, because a restore does not know when its cluster will start.

use bytes::Bytes;
use sojourn_base::clock::Millis;
use sojourn_base::error::Result;
use sojourn_base::limits;
use sojourn_store::decide::{LOCKOUT_ID_START, Op, RESTORE_MARK};
use sojourn_store::replicated_log::ReplicatedLog;
use sojourn_store::state::{Entry, Key, NEVER, State, codec};

use super::client::OauthApp;
use super::grant::{Grant, GrantEnd, StoredGrant, submit_grant};

/// It does not decode as a grant.
const MARK_VALUE: &[u8] = b"restored";
/// Most lockouts that one run of the job handles.
const LOCKOUTS_MAX: usize = 100;

/// Notes in a restored state that it lacks the grants since its backup.
pub(crate) fn mark_as_restored(state: &State) {
    put_without_deadline(state, RESTORE_MARK, MARK_VALUE);
}

/// Ends the grants of a restored state, and removes the kept tokens of identity providers.
pub(crate) fn end_restored_grants(state: &State) {
    let generation = state.generation();
    for (id, entry) in generation.entries.grants() {
        match StoredGrant::read(id.clone(), &entry) {
            Some(StoredGrant { grant, .. }) if !grant.is_of_agent() && !grant.is_logout_sent => {
                let ended = Grant {
                    end: GrantEnd::Disconnected,
                    ..grant
                };
                put_without_deadline(state, &id, &codec::encode(&ended));
            }
            // invitations, return URLs and marks sign nobody in
            None if id.contains(' ') => {}
            _ => generation.entries.remove(&Key::grant(&id)),
        }
    }
}

fn put_without_deadline(state: &State, id: &str, value: &[u8]) {
    let entry = Entry::plain(value, NEVER, state.stamp());
    let generation = state.generation();
    generation
        .entries
        .put(&Key::grant(id), &entry, state.applied());
}

impl StoredGrant {
    /// Whether it waits for a logout token that a restore has made necessary. No other grant lacks a deadline.
    pub(super) fn is_ended_by_restore(&self) -> bool {
        self.deadline == NEVER
    }
}

/// Whether apps may have sessions of which this cluster knows nothing.
pub(super) fn is_recently_restored(state: &State, now: Millis) -> bool {
    state.live_entry(&Key::grant(RESTORE_MARK), now).is_some()
}

/// Whether this app may have such sessions. A device has only tokens.
pub(super) fn has_unknown_sessions(state: &State, app: &OauthApp, now: Millis) -> bool {
    is_recently_restored(state, now) && !app.client.redirect_uris.is_empty()
}

/// Starts the 30 days of a new mark, and turns the recorded lockouts into ended grants.
pub(super) async fn queue_logouts_after_restore(
    state: &State,
    log: &dyn ReplicatedLog,
) -> Result<()> {
    let mark = state.live_entry(&Key::grant(RESTORE_MARK), log.now());
    if mark.is_some_and(|mark| mark.deadline() == NEVER) {
        let time = limits::openid::UNKNOWN_GRANTS_TIME;
        let op = Op::PutGrant {
            id: RESTORE_MARK.to_owned(),
            expected: Some(Bytes::from_static(MARK_VALUE)),
            value: Some(Bytes::from_static(MARK_VALUE)),
            ttl_ms: i64::try_from(time.as_millis()).unwrap_or(i64::MAX),
        };
        submit_grant(log, op).await?;
    }
    if !log.is_upgraded() {
        return Ok(());
    }
    let generation = state.generation();
    let lockouts: Vec<(String, Entry)> = generation
        .entries
        .iter_grants_from(LOCKOUT_ID_START, "")
        .take(LOCKOUTS_MAX)
        .collect();
    for (id, record) in lockouts {
        let user = id.strip_prefix(LOCKOUT_ID_START).unwrap_or_default();
        let records = state.generation().entries.apps();
        let apps: Vec<OauthApp> = records.into_iter().filter_map(OauthApp::new).collect();
        for app in &apps {
            queue_logout_of_user(log, app, user, &record).await?;
        }
        // the record goes last, so that a new leader repeats what may be missing
        remove_record(log, id, &record).await?;
    }
    Ok(())
}

/// Queues a logout token that names only the user, if the app has a logout URL.
async fn queue_logout_of_user(
    log: &dyn ReplicatedLog,
    app: &OauthApp,
    user: &str,
    record: &Entry,
) -> Result<()> {
    if app.client.logout_uri.is_empty() {
        return Ok(());
    }
    // the record takes the place of the session, and nobody gets the refresh token
    let stored = StoredGrant::new(Grant {
        end: GrantEnd::Disconnected,
        is_for_all_sessions: true,
        ..Grant::new(app, user, record, &[0; 32], log.now())
    });
    let op = Op::PutGrant {
        id: stored.id,
        expected: None,
        value: Some(stored.value),
        ttl_ms: NEVER,
    };
    submit_grant(log, op).await.map(drop)
}

/// Does nothing if it has changed since it was read.
async fn remove_record(log: &dyn ReplicatedLog, id: String, record: &Entry) -> Result<()> {
    let op = Op::PutGrant {
        id,
        expected: Some(Bytes::copy_from_slice(record.value())),
        value: None,
        ttl_ms: 0,
    };
    submit_grant(log, op).await.map(drop)
}
