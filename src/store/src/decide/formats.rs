//! Formats: which Ops wait until the upgrade is complete.
//!
//! Until then, any node can run the last release. Such a node stops at a log entry that it cannot read, and refuses
//! a request as a whole if it cannot read one of its Ops.

use super::Op;

impl Op {
    /// Whether the last release cannot read this `Op`, or what it writes.
    pub fn needs_upgrade(&self) -> bool {
        match self {
            Self::KeepForGrants(_) => true,
            Self::IfSessionLive { op, .. } | Self::When { op, .. } | Self::Recorded { op, .. } => {
                op.needs_upgrade()
            }
            Self::BeginSession(_)
            | Self::EditSession(_)
            | Self::TouchSessions(_)
            | Self::EndSessions(_)
            | Self::EndUserSessions(_)
            | Self::ConsumeAttempts(_)
            | Self::RefundAttempts(_)
            | Self::ChangeUser { .. }
            | Self::PutSetting { .. }
            | Self::CompareAndSet(_)
            | Self::GrantUses { .. }
            | Self::ConsumeUse(_)
            | Self::RunCommands(_)
            | Self::ExpireKeys(_)
            | Self::RevokeSessions(_)
            | Self::TransferUse { .. }
            | Self::BeginProvedSession(_)
            | Self::RenewAuthentication { .. }
            | Self::QueueMail(_)
            | Self::UpdateMail { .. }
            | Self::PutGrant { .. }
            | Self::PostponeSessions(_)
            | Self::CompareAndSetAll(_)
            | Self::JudgeSessions(_)
            | Self::SettleTime { .. }
            | Self::RunInLane(..)
            | Self::RevokeVisitorSessions(_)
            | Self::ChangeScripts { .. } => false,
        }
    }
}
