//! Locks: which keys the leader locks while an `Op` is decided, until its record is applied.

use super::grants::lockout_key;
use super::redis::{RunsOn, parse_select};
use super::{BeginSession, Call, Commands, Condition, LaneStep, Op, Overlay};
use crate::state::{DeferredChanges, Entry, Key};

/// Most arguments of a batch whose keys are locked one by one; a larger batch locks all keys.
const LOCKED_WORDS_MAX: usize = 20_000;

/// The keys that the leader locks for an [`Op`], from its decision until its record is applied.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Locks {
    Keys(Vec<Key>),
    /// All keys. An `Op` that needs them beforehand runs alone.
    All,
}

impl Locks {
    pub fn key_count(&self) -> usize {
        match self {
            Self::Keys(keys) => keys.len(),
            Self::All => 0,
        }
    }

    /// Adds these keys.
    fn with(self, more: impl IntoIterator<Item = Key>) -> Self {
        match self {
            Self::Keys(mut keys) => {
                keys.extend(more);
                Self::Keys(keys)
            }
            Self::All => Self::All,
        }
    }
}

impl Commands {
    /// The keys that the commands name, in all databases that they select.
    pub fn required_locks(&self) -> Locks {
        if self.word_count() > LOCKED_WORDS_MAX {
            return Locks::All;
        }
        let mut keys: Vec<Key> = self
            .watched
            .iter()
            .map(|watched| watched.key_in(&self.scope))
            .collect();
        let mut db = self.scope.database();
        for call in &self.calls {
            let Some(spec) = call.spec() else {
                // `SELECT` has no specification, because it works on no key
                if let Some(Ok(selected)) = parse_select(&call.0) {
                    db.number = selected;
                }
                continue;
            };
            match spec.keys_of(&call.0) {
                Some(names) => keys.extend(names.iter().map(|raw| Key::in_database(db, raw))),
                None if spec.runs_on != RunsOn::Receiver => return Locks::All,
                None => {}
            }
        }
        keys.sort_unstable();
        keys.dedup();
        Locks::Keys(keys)
    }

    /// Whether a command, such as `DBSIZE`, reads keys that it does not name. It may have no lock for them.
    pub fn lists_keys(&self) -> bool {
        let lists = |call: &Call| {
            call.spec()
                .is_some_and(|spec| spec.keys_of(&call.0).is_none())
        };
        self.calls.iter().any(lists)
    }
}

impl Op {
    /// The keys that its Redis commands need, which do not depend on the state. `None` if it runs none.
    pub fn command_locks(&self) -> Option<Locks> {
        match self {
            Self::RunCommands(commands) => Some(commands.required_locks()),
            Self::RunInLane(commands, step) => Some(locks_in_lane(commands, step)),
            _ => None,
        }
    }

    /// Whether it could see or disturb a deferred change, given that it needs these locks.
    pub fn must_wait_for(&self, deferred: &DeferredChanges, locks: &Locks) -> bool {
        match (self.commands(), locks) {
            (Some(commands), _) => deferred.overlaps(commands.scope.keys()),
            (None, _) if self.ends_user_sessions() && deferred.stores_sessions() => true,
            (None, Locks::Keys(keys)) => keys.iter().any(|key| deferred.may_change(key)),
            (None, Locks::All) => !deferred.is_empty(),
        }
    }

    fn ends_user_sessions(&self) -> bool {
        match self {
            Self::EndUserSessions(_) | Self::ChangeUser { end: Some(_), .. } => true,
            Self::IfSessionLive { op, .. } | Self::When { op, .. } | Self::Recorded { op, .. } => {
                op.ends_user_sessions()
            }
            _ => false,
        }
    }
}

fn locks_in_lane(commands: &Commands, step: &LaneStep) -> Locks {
    let record = step.record_key(commands.scope.app_name());
    commands.required_locks().with([record])
}

/// The keys that `op` needs. Only the applied entries of `view` matter.
pub fn required_locks(op: &Op, view: &Overlay<'_>) -> Locks {
    Locks::Keys(match op {
        Op::RunCommands(commands) => return commands.required_locks(),
        Op::RunInLane(commands, step) => return locks_in_lane(commands, step),
        Op::BeginSession(begin) => keys_of_new_session(begin, view),
        Op::BeginProvedSession(proved) => keys_of_new_session(&proved.begin, view),
        Op::EditSession(edit) => vec![edit.key.clone()],
        Op::TouchSessions(keys)
        | Op::EndSessions(keys)
        | Op::RevokeSessions(keys)
        | Op::RevokeVisitorSessions(keys) => keys.clone(),
        Op::EndUserSessions(end) | Op::ChangeUser { end: Some(end), .. } => {
            let mut keys = keys_of_user(&end.user, view, |_| true);
            keys.extend(view.keys_beyond_epoch_of(&end.user));
            keys.push(lockout_key(&end.user));
            keys
        }
        Op::ConsumeAttempts(budgets) => budgets.iter().map(|b| b.key.clone()).collect(),
        Op::RefundAttempts(refund) => refund
            .reset
            .iter()
            .chain(&refund.decrement)
            .cloned()
            .collect(),
        Op::ChangeUser { end: None, .. } | Op::SettleTime { .. } => Vec::new(),
        Op::PutSetting { name, .. } => vec![Key::setting(name)],
        Op::CompareAndSet(swap) => vec![swap.key.clone()],
        Op::CompareAndSetAll(swaps) => swaps.iter().map(|swap| swap.key.clone()).collect(),
        Op::GrantUses { key, .. } | Op::ConsumeUse(key) => vec![key.clone()],
        Op::TransferUse { from, to } => vec![from.clone(), to.clone()],
        Op::IfSessionLive { session, op } => {
            return required_locks(op, view).with([session.clone()]);
        }
        Op::Recorded { op, .. } => return required_locks(op, view),
        Op::JudgeSessions(keys) if keys.is_empty() => return Locks::All,
        Op::ExpireKeys(keys) | Op::JudgeSessions(keys) => keys.clone(),
        Op::When { conditions, op, .. } => {
            return required_locks(op, view).with(conditions.iter().map(Condition::key));
        }
        Op::RenewAuthentication { session, .. } | Op::KeepForGrants(session) => {
            vec![session.clone()]
        }
        Op::QueueMail(queued) => std::iter::once(Key::mail(&queued.id))
            .chain(queued.budgets.iter().map(|b| b.key.clone()))
            .collect(),
        Op::UpdateMail { id, .. } => vec![Key::mail(id)],
        Op::PutGrant { id, .. } => vec![Key::grant(id)],
        Op::PostponeSessions(postponed) => postponed.keys.clone(),
        // this key stands for all scripts of the app
        Op::ChangeScripts { app, .. } => vec![Key::scripts(app)],
    })
}

fn keys_of_new_session(begin: &BeginSession, view: &Overlay<'_>) -> Vec<Key> {
    let mut keys = vec![begin.key.clone()];
    keys.extend(begin.replaces.clone());
    keys.extend(begin.attempt_budgets.iter().map(|b| b.key.clone()));
    keys.extend(
        begin
            .refund
            .reset
            .iter()
            .chain(&begin.refund.decrement)
            .cloned(),
    );
    if let Some(signed_in) = &begin.signed_in {
        // a sign-in does not end app-created sessions
        keys.extend(keys_of_user(&signed_in.user, view, |session| {
            !session.session_meta_or_empty().is_created_by_app()
        }));
    }
    keys
}

/// The key of a user's epoch, and those of the sessions that may end. No sign-in of the user can be
/// decided while the epoch is locked, so the list stays complete.
fn keys_of_user(user: &str, view: &Overlay<'_>, may_end: impl Fn(&Entry) -> bool) -> Vec<Key> {
    let sessions = view
        .applied_sessions_of(user)
        .into_iter()
        .filter(|(_, session)| may_end(session));
    std::iter::once(Key::epoch(user))
        .chain(sessions.map(|(key, _)| key))
        .collect()
}
