//! Records a user's last sign-in, and who changed their account, in the same log entry as the change.
//!
//! What imports and the owners themselves change is not recorded. Unlike the audit log, the history
//! is part of the data that people can download.

use sojourn_base::clock::start_of_day;
use sojourn_base::error::Result;
use sojourn_base::limits;
use sojourn_store::decide::Op;
use sojourn_store::state::codec::Framed;
use sojourn_store::state::{ChangeKind, RecordedChange, User, UserChange};

use super::UserStore;
use crate::actor::Actor;

impl UserStore {
    /// `op`, which begins a session of this user, with the record of the sign-in if it is their
    /// first one today.
    pub(crate) async fn with_sign_in_recorded(&self, op: Op, user: &User) -> Result<Op> {
        let day = start_of_day(self.log.to_date(self.log.now()));
        let id = user.id.clone();
        let history = self.query(move |users| users.history_of(&id)).await?;
        if history.last_sign_in >= Some(day) {
            return Ok(op);
        }
        let user = user.id.clone();
        Ok(with_record(op, UserChange::RecordSignIn { user, day }))
    }

    /// `op`, which changes the user with this id, with the record of that.
    pub(crate) fn with_change_recorded(
        &self,
        op: Op,
        user: &str,
        actor: Actor<'_>,
        kind: ChangeKind,
    ) -> Op {
        let change = RecordedChange {
            at: self.log.to_date(self.log.now()),
            admin: actor.admin_id().map(str::to_owned),
            kind,
            app: actor.app_name().to_owned(),
        };
        let record = UserChange::RecordChange {
            user: user.to_owned(),
            change: Framed(change),
            max: limits::RECORDED_CHANGES_MAX,
        };
        with_record(op, record)
    }
}

/// `op` with a record, which is applied only if `op` has an effect.
fn with_record(op: Op, record: UserChange) -> Op {
    Op::When {
        conditions: Vec::new(),
        op: Box::new(op),
        change: Some(record),
    }
}
