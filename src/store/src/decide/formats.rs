//! Formats: what nodes tell each other, and write to the log, until the cluster is upgraded.
//!
//! Until then, any node can run an older program. Such a node stops if the log contains a record
//! that it cannot read. It also refuses a request as a whole if it cannot read one of its Ops. So
//! the leader refuses changes that are too new (`change_format`), and a follower words its Ops for
//! the first version (`for_first_version`).

use std::borrow::Cow;

use super::{BeginSession, Op, Outcome};
use crate::state::format::{
    ACCOUNTS, ACTIVITY, APP_SESSIONS, FRAMED_USERS, FRAMEWORKS, LANES, LASTING_GRANTS, OLDEST,
    STORED_SCRIPTS,
};
use crate::state::{AuthMethod, SignedIn};

/// The first format whose programs can read the change to users that `op` writes to the log.
pub(super) fn change_format(op: &Op) -> u32 {
    match op {
        Op::ChangeUser { change, .. } => change.since_format(),
        Op::IfSessionLive { op, .. }
        | Op::When {
            op, change: None, ..
        } => change_format(op),
        // both changes are combined
        Op::When {
            op,
            change: Some(change),
            ..
        } => ACCOUNTS.max(change.since_format()).max(change_format(op)),
        Op::Recorded { op, .. } => ACTIVITY.max(change_format(op)),
        Op::JudgeSessions(_) => APP_SESSIONS,
        Op::RunInLane(..) => LANES,
        Op::RevokeVisitorSessions(_) => FRAMEWORKS,
        Op::ChangeScripts { .. } => STORED_SCRIPTS,
        Op::KeepForGrants(_) => LASTING_GRANTS,
        _ => OLDEST,
    }
}

/// The outcome as all nodes can read it. One that a node cannot read would spoil those of all Ops
/// in the same response.
pub(super) fn readable_outcome(outcome: Outcome, format: u32) -> Outcome {
    match outcome {
        Outcome::ClientQuotaExceeded if format < FRAMED_USERS => Outcome::Full,
        outcome => outcome,
    }
}

/// Who signs in, as all nodes can read it. The first version would take an unapproved user for the
/// claim of an app, and so for a visitor who is not signed in.
pub(super) fn readable_sign_in(signed_in: SignedIn, format: u32) -> SignedIn {
    match signed_in.auth_method {
        AuthMethod::Unapproved if format < FRAMED_USERS => SignedIn {
            auth_method: AuthMethod::Password,
            ..signed_in
        },
        _ => signed_in,
    }
}

/// The `Op` as a leader with the first version of this program can read it; `None` if it has no
/// such form.
///
/// That version decides an Op without [`Op::IfSessionLive`], even if the session that requested it
/// has just ended.
pub fn for_first_version(op: &Op) -> Option<Cow<'_, Op>> {
    match op {
        Op::BeginSession(begin) => {
            let is_unapproved =
                |signed_in: &SignedIn| signed_in.auth_method == AuthMethod::Unapproved;
            let is_new = begin.attempt_budgets.len() > 1
                || begin.signed_in.as_ref().is_some_and(is_unapproved);
            if !is_new {
                return Some(Cow::Borrowed(op));
            }
            let mut begin = BeginSession::clone(begin);
            begin.signed_in = begin
                .signed_in
                .map(|signed_in| readable_sign_in(signed_in, OLDEST));
            // the first one is that of the client's own address
            begin.attempt_budgets.truncate(1);
            Some(Cow::Owned(Op::BeginSession(Box::new(begin))))
        }
        Op::ChangeUser { change, .. } => {
            (change.since_format() == OLDEST).then_some(Cow::Borrowed(op))
        }
        Op::IfSessionLive { op, .. } => for_first_version(op),
        Op::EditSession(_)
        | Op::TouchSessions(_)
        | Op::EndSessions(_)
        | Op::EndUserSessions(_)
        | Op::ConsumeAttempts(_)
        | Op::RefundAttempts(_)
        | Op::PutSetting { .. }
        | Op::CompareAndSet(_)
        | Op::GrantUses { .. }
        | Op::ConsumeUse(_)
        | Op::RunCommands(_)
        | Op::ExpireKeys(_)
        | Op::RevokeSessions(_) => Some(Cow::Borrowed(op)),
        Op::TransferUse { .. }
        | Op::When { .. }
        | Op::BeginProvedSession(_)
        | Op::RenewAuthentication { .. }
        | Op::QueueMail(_)
        | Op::UpdateMail { .. }
        | Op::PutGrant { .. }
        | Op::PostponeSessions(_)
        | Op::CompareAndSetAll(_)
        | Op::JudgeSessions(_)
        | Op::SettleTime { .. }
        | Op::RunInLane(..)
        | Op::RevokeVisitorSessions(_)
        | Op::ChangeScripts { .. }
        | Op::KeepForGrants(_)
        | Op::Recorded { .. } => None,
    }
}
