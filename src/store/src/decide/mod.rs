//! Decide: turns an `Op`, which a caller requests, into a `Change`, which the log carries.
//!
//! Only the leader runs this module. `raft` calls it for each `Op`, and proposes the resulting
//! changes as one log entry. Every node applies them with `state`, which evaluates no conditions.
//!
//! # From an Op to a Change
//!
//! 1. `identity` and `keyspace` create an [`Op`] (`op`): "begin this session", "run these Redis
//!    commands".
//! 2. [`required_locks`] (`locks`) names its keys. `raft` locks them until the change is applied,
//!    so that no `Op` of a later record can change them in between. Ops of one record may share
//!    keys.
//! 3. [`decide`] reads the entries through an [`Overlay`] (`overlay`): the applied state, and on
//!    top of it the changes that earlier Ops of the same record will make. `sessions` begins,
//!    changes and revokes sessions, `app_sessions` marks those of apps, `ending` writes the `remains` of an
//!    ended one, `survey` and `unindexed_hashes` find what a revocation would miss,
//!    `redis` runs Redis commands and Lua scripts, `attempts` throttles sign-ins,
//!    `conditions` checks one-time tokens, `uses` counts those of join tokens,
//!    `lanes` makes the writes of connectors run once, `stored_scripts` keeps the texts for `EVALSHA`,
//!    `mails` queues emails, and `grants` records what apps may do for users.
//! 4. `op_notifications` adds keyspace events and session events, if a setting enables them
//!    (`notify`).
//! 5. The caller gets an [`Outcome`]. A refusal is an outcome, not an error, and changes nothing.
//!
//! A script or a transaction that needs more keys or more time than it has is undone, and decided
//! again in another [`RunMode`] (`run_mode`, `long_step`). `brief` keeps long decisions off the
//! threads that serve requests.
//!
//! Until the cluster is upgraded, `formats` keeps out of the log what the last release cannot read.
//!
//! # Decisions
//!
//! - **The result depends only on the overlay, the `Op` and the time.** Apart from commands that
//!   pick random members and `math.random`, nothing here is random, and nothing reads a clock, except to stop
//!   commands that run too long. This makes whole histories testable without a cluster.
//! - **Conditions are evaluated once, on the leader.** Followers remove expired entries at
//!   different times and could decide differently. The cost is that every write goes to the leader,
//!   even a `SET … NX` that changes nothing.
//! - **A revoked session leaves a tombstone** until some minutes after its absolute deadline, and
//!   an expired one is treated as a tombstone for as long. Express-style stores save the session at
//!   the end of each request, so a slow request could otherwise re-create it (connect-redis#328).
//!   Each tombstone needs memory until then. An app's session leaves a `bar`, which may admit visitors.
//! - **Signing out everywhere raises the user's epoch.** That revokes all older sessions, even
//!   those that are not in the index of user sessions.
//! - **Memory limits are checked here only.** Applying never refuses a change. Parts of
//!   `memory_max` are reserved, so that anonymous visitors and apps cannot keep users from signing
//!   in. The caches of apps count towards no limit, because `eviction` keeps them within what is left.

mod app_sessions;
mod attempts;
mod bar;
mod brief;
mod conditions;
mod ending;
mod eviction;
mod formats;
mod grants;
mod lane_step;
mod lanes;
mod locks;
mod long_step;
mod mails;
mod merge_patch;
pub mod notify;
mod op;
mod op_notifications;
mod overlay;
mod postpone;
pub mod redis;
mod remains;
mod run_mode;
mod script_change;
mod sessions;
mod stored_scripts;
mod survey;
#[cfg(test)]
mod tests;
mod unindexed_hashes;
mod uses;

use bytes::Bytes;

pub use self::app_sessions::find_misjudged_keys;
pub use self::brief::{BRIEF_TIME_MAX, decide_briefly};
pub use self::ending::{bar_restored_session, choose_empty_session};
pub use self::eviction::{Eviction, Shortage};
pub use self::grants::{LOCKOUT_ID_START, RESTORE_MARK};
pub use self::lane_step::{LaneAction, LaneStep};
pub use self::lanes::LaneRecord;
pub use self::locks::{Locks, required_locks};
pub use self::long_step::LongStep;
pub use self::merge_patch::{RESERVED_MEMBERS, apply_merge_patch};
pub use self::op::{
    AttemptBudget, BeginSession, CompareAndSet, Condition, EditSession, EndUserSessions, Op,
    Outcome, Postponement, ProvedSession, QueuedMail, RefundAttempts,
};
pub use self::overlay::{Overlay, Stopwatch};
pub use self::redis::{Call, Commands, Refusal, Reply, Scope};
pub use self::remains::Remains;
pub use self::run_mode::RunMode;
pub use self::script_change::ScriptChange;
pub use self::stored_scripts::{ScriptHash, has_room_for_script, hash_script};
pub use self::survey::{Obstacle, Survey};
pub use self::unindexed_hashes::has_unindexed_hashes;
pub use self::uses::remaining_uses;

// `self::`, because a crate is called `redis`, too
use self::attempts::{consume_attempts, refund_attempts};
use self::conditions::decide_when;
use self::ending::Cause;
use self::grants::put_grant;
use self::mails::{queue_mail, update_mail};
use self::redis::run_commands;
use self::sessions::{
    begin_session, edit_session, end_sessions, end_user_sessions, keep_for_grants,
    renew_authentication, touch_sessions,
};
use self::uses::{consume_use, grant_uses, transfer_use};
use crate::state::codec::Framed;
use crate::state::sqlite::activity::ActivityEvent;
use crate::state::{Change, Effect, Entry, Key, NEVER, UserChange};

/// Decides one `Op`, and adds its effects to the overlay. After a change to users, the caller adds
/// SQLite's answer to the outcome ([`Outcome::with_user_answer`]). An `Op` whose change another
/// node cannot read yet is refused.
///
/// A caller that sets a [`RunMode`] must ask [`Overlay::take_next_run_mode`] afterwards.
pub fn decide(view: &mut Overlay<'_>, op: &Op) -> (Change, Outcome) {
    if !view.is_upgraded && op.needs_upgrade() {
        return (Change::default(), Outcome::NeedsUpgrade);
    }
    let mut change = Change::default();
    let outcome = match op {
        Op::BeginSession(begin) => begin_session(view, begin, None, &mut change.effects),
        Op::BeginProvedSession(new) => begin_session(
            view,
            &new.begin,
            Some(new.authentication),
            &mut change.effects,
        ),
        Op::EditSession(edit) => edit_session(view, edit, &mut change.effects),
        Op::TouchSessions(keys) => touch_sessions(view, keys, &mut change.effects),
        Op::KeepForGrants(key) => keep_for_grants(view, key, &mut change.effects),
        Op::EndSessions(keys) | Op::RevokeSessions(keys) => {
            end_sessions(view, keys, Cause::Revoked, &mut change.effects)
        }
        Op::RevokeVisitorSessions(keys) => {
            end_sessions(view, keys, Cause::VisitorRevoked, &mut change.effects)
        }
        Op::EndUserSessions(target) => end_user_sessions(view, target, &mut change.effects),
        Op::ConsumeAttempts(budgets) => consume_attempts(view, budgets, &mut change.effects),
        Op::RefundAttempts(refund) => refund_attempts(view, refund, &mut change.effects),
        Op::ChangeUser { change: users, end } => {
            let outcome = end.as_ref().map_or(Outcome::Done, |target| {
                end_user_sessions(view, target, &mut change.effects)
            });
            // `Gone`: the caller's session has ended, so the user must not be changed either
            change.user_change = (outcome != Outcome::Gone).then(|| users.clone());
            outcome
        }
        Op::PutSetting {
            name,
            value,
            only_if_absent,
        } => put_setting(view, name, value, *only_if_absent, &mut change.effects),
        Op::CompareAndSet(swap) => {
            compare_and_set(view, std::slice::from_ref(swap), &mut change.effects)
        }
        Op::CompareAndSetAll(swaps) => compare_and_set(view, swaps, &mut change.effects),
        Op::GrantUses { key, uses, ttl_ms } => {
            grant_uses(view, key, *uses, *ttl_ms, &mut change.effects)
        }
        Op::ConsumeUse(key) => consume_use(view, key, &mut change.effects),
        Op::TransferUse { from, to } => transfer_use(view, from, to, &mut change.effects),
        // commands add their own effects to the overlay
        Op::RunCommands(commands) => {
            let outcome = run_commands(view, commands, &mut change);
            return (change, outcome);
        }
        Op::RunInLane(commands, step) => {
            let outcome = lanes::run_in_lane(view, commands, step, &mut change);
            return (change, outcome);
        }
        // an `Op` that ends the session locks the same key: it is decided before this one, or after
        // this one is applied
        Op::IfSessionLive { session, op } => {
            if view.session(session).is_none() {
                return (change, Outcome::Gone);
            }
            let outer = view.requester.replace(session.clone());
            let decided = decide(view, op);
            view.requester = outer;
            return decided;
        }
        Op::ExpireKeys(keys) => {
            let outcome = op_notifications::expire_keys(view, keys, &mut change.effects);
            return (change, outcome);
        }
        Op::JudgeSessions(keys) => {
            let judged = app_sessions::judge_sessions(view, keys, &mut change.effects);
            return (change, Outcome::Ended(judged));
        }
        Op::SettleTime { .. } => Outcome::Time(view.now),
        Op::When {
            conditions,
            op,
            change: users,
        } => return decide_when(view, conditions, op, users.as_ref()),
        Op::Recorded { event, op } => return decide_recorded(view, event, op),
        Op::RenewAuthentication {
            session,
            authentication,
            account_cookie_digest,
        } => renew_authentication(
            view,
            session,
            *authentication,
            *account_cookie_digest,
            &mut change.effects,
        ),
        Op::QueueMail(queued) => queue_mail(view, queued, &mut change.effects),
        Op::UpdateMail { id, mail } => update_mail(view, id, mail.as_deref(), &mut change.effects),
        Op::PutGrant {
            id,
            expected,
            value,
            ttl_ms,
        } => {
            let new = value
                .as_ref()
                .map(|value| Entry::plain(value, view.now.saturating_add(*ttl_ms), view.now));
            put_grant(view, id, expected.as_deref(), new, &mut change.effects)
        }
        Op::PostponeSessions(postponed) => {
            postpone::postpone_sessions(view, postponed, &mut change.effects)
        }
        Op::ChangeScripts {
            app,
            change: scripts,
        } => {
            change.effects = stored_scripts::change_scripts(view, app, scripts);
            Outcome::Done
        }
    };
    op_notifications::add_notifications(view, op, &mut change.effects);
    for effect in &change.effects {
        view.stage(effect);
    }
    (change, outcome)
}

/// Decides `op`. If it has an effect, its change also stores the event.
fn decide_recorded(view: &mut Overlay<'_>, event: &ActivityEvent, op: &Op) -> (Change, Outcome) {
    let (mut change, outcome) = decide(view, op);
    if !change.is_empty() {
        let mut event = event.clone();
        event.at = view.now.saturating_sub(view.unix_epoch);
        change.user_change = Some(UserChange::Record {
            event: Box::new(Framed(event)),
            change: change.user_change.take().map(Box::new),
        });
    }
    (change, outcome)
}

/// Changes a setting, and returns the value that it has then.
fn put_setting(
    view: &Overlay<'_>,
    name: &str,
    value: &Bytes,
    only_if_absent: bool,
    effects: &mut Vec<Effect>,
) -> Outcome {
    let key = Key::setting(name);
    match view.live(&key) {
        Some(setting) if only_if_absent || setting.value() == value => {
            Outcome::Setting(Bytes::copy_from_slice(setting.value()))
        }
        _ => {
            effects.push(Effect::Put(key, Entry::plain(value, NEVER, view.now)));
            Outcome::Setting(value.clone())
        }
    }
}

fn compare_and_set(
    view: &Overlay<'_>,
    swaps: &[CompareAndSet],
    effects: &mut Vec<Effect>,
) -> Outcome {
    let is_expected = |swap: &CompareAndSet| {
        view.live(&swap.key).as_ref().map(Entry::value) == swap.expected.as_deref()
    };
    if !swaps.iter().all(is_expected) {
        return Outcome::Gone;
    }
    for swap in swaps {
        match &swap.value {
            Some(value) => effects.push(Effect::Put(
                swap.key.clone(),
                Entry::plain(value, NEVER, view.now),
            )),
            None if swap.expected.is_some() => effects.push(Effect::Remove(swap.key.clone())),
            None => {}
        }
    }
    Outcome::Done
}
