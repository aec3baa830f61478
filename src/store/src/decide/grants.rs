//! Grants: what apps may do for users who signed in there through OpenID Connect.
//!
//! Each is an entry with an internal key and a deadline. Only `identity` reads its value. It
//! replaces a value that it has read, so that of two refreshes at the same time, the leader refuses
//! the later one.
//!
//! A restored cluster lacks the grants since its backup. So while it has the [`RESTORE_MARK`], each revocation of all
//! sessions of a user leaves a record, which `identity` turns into logout tokens for all apps.

use sojourn_base::limits::openid::GRANTS_MAX;

use super::overlay::MemoryClass;
use super::{Outcome, Overlay};
use crate::state::{Effect, Entry, Key, NEVER};

/// The id of the entry that a restore leaves among the grants. No user's ID contains a space.
pub const RESTORE_MARK: &str = "restore mark";
/// How the id of a lockout's record begins. The user's ID follows.
pub const LOCKOUT_ID_START: &str = "locked out:";

pub(super) fn lockout_key(user: &str) -> Key {
    Key::grant(&format!("{LOCKOUT_ID_START}{user}"))
}

/// `None` unless the cluster was restored recently, and `user` is an account. Invitations have epochs, too.
pub(super) fn record_lockout(view: &Overlay<'_>, user: &str, epoch: u64) -> Option<Effect> {
    view.live(&Key::grant(RESTORE_MARK))?;
    // it differs for each lockout, and does not decode as a grant
    let value = format!("epoch {epoch}");
    let record = Entry::plain(value.as_bytes(), NEVER, view.now);
    view.may_be_account(user)
        .then(|| Effect::Put(lockout_key(user), record))
}

/// Replaces a grant with `new`, or removes it.
pub(super) fn put_grant(
    view: &Overlay<'_>,
    id: &str,
    expected: Option<&[u8]>,
    new: Option<Entry>,
    effects: &mut Vec<Effect>,
) -> Outcome {
    let key = Key::grant(id);
    let current = view.live(&key);
    if current.as_ref().map(Entry::value) != expected {
        return Outcome::Gone;
    }
    // an existing grant can be replaced without limit: a refresh must work until the end of the
    // session
    let has_room =
        current.is_some() || view.grant_count() < GRANTS_MAX && view.has_room(MemoryClass::Account);
    match new {
        Some(_) if !has_room => return Outcome::Full,
        Some(entry) => effects.push(Effect::Put(key, entry)),
        None if current.is_some() => effects.push(Effect::Remove(key)),
        None => {}
    }
    Outcome::Done
}
