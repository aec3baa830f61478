//! User changes: submits changes to users, and tells why the leader refused one.
//!
//! A change can demand that a session is still live, or that the user's credentials have not
//! changed since they were read. So requests that run at the same time, on any nodes, cannot
//! undo each other's protection.

use sojourn_base::error::{Error, ObjectKind, Result};
use sojourn_base::limits;
use sojourn_base::text::text;
use sojourn_store::decide::{Condition, EndUserSessions, Op, Outcome};
use sojourn_store::state::UserChange;

use super::UserStore;
use crate::audit::security_log::event::Event;
use crate::local::derived_id::may_be_derived;
use crate::permission::{has_role_error, not_plain_error};
use crate::users::username::{could_be_username, username_taken_error};
use crate::{Session, UserOutcome, Visitor};

impl UserStore {
    pub(crate) async fn change_user(
        &self,
        change: UserChange,
        end: Option<EndUserSessions>,
        event: Event<'_>,
    ) -> Result<UserOutcome> {
        self.submit_user_change(Op::ChangeUser { change, end }, event)
            .await
    }

    /// Submits a user change for a visitor, unless their session ends before the leader decides it.
    /// So an operator who disables or recovers an account wins against requests under way.
    pub(crate) async fn change_user_if_signed_in(
        &self,
        visitor: &Visitor,
        change: UserChange,
        end: Option<EndUserSessions>,
        event: Event<'_>,
    ) -> Result<UserOutcome> {
        let (_, session) = visitor.require_signed_in()?;
        let op = Box::new(Op::ChangeUser { change, end });
        self.submit_user_change(
            Op::IfSessionLive {
                session: session.key.clone(),
                op,
            },
            event,
        )
        .await
    }

    /// Applies a change to a user, who must exist.
    pub(crate) async fn apply_user_change(
        &self,
        change: UserChange,
        end: Option<EndUserSessions>,
        event: Event<'_>,
    ) -> Result<()> {
        check_user_outcome(self.change_user(change, end, event).await?)
    }

    /// Changes how the user of this session signs in, and ends all of their other sessions.
    ///
    /// The leader refuses it if the account has changed since `epoch` was read, and then nothing
    /// changes. SQLite answers only after the sessions have ended. So the caller first looks for
    /// what SQLite would refuse.
    ///
    /// # Errors
    /// `NotSignedIn` if this session has ended; `Conflict` if the account has changed, or one of
    /// `conditions` fails.
    pub(crate) async fn change_credentials(
        &self,
        session: &Session,
        epoch: u64,
        change: UserChange,
        mut conditions: Vec<Condition>,
        event: Event<'_>,
    ) -> Result<UserOutcome> {
        let user = session
            .meta()
            .user()
            .map(|user| user.to_string())
            .ok_or(Error::NotSignedIn)?;
        conditions.push(Condition::Epoch {
            user: user.clone(),
            epoch,
        });
        let end = EndUserSessions {
            user: user.clone(),
            keep: Some(session.key.clone()),
        };
        let op = Op::When {
            conditions,
            op: Box::new(Op::ChangeUser {
                change,
                end: Some(end),
            }),
            change: None,
        };
        match self.submit_user_change(op, event).await {
            Err(Error::NotSignedIn) if self.is_signed_in_by(session, &user) => {
                let why = text!("refusal-done-already");
                Err(Error::Conflict(why))
            }
            outcome => outcome,
        }
    }

    /// Whether the session is live, so that something else was the reason for a refusal.
    fn is_signed_in_by(&self, session: &Session, user: &str) -> bool {
        let entry = self.state.live_entry(&session.key, self.log.now());
        entry.and_then(|entry| entry.session_meta_ref()?.epoch())
            == Some(self.state.epoch(user, self.log.now()))
    }

    /// Every change of an account passes through here. `event` is stored with it, and logged if it
    /// takes effect.
    pub(crate) async fn submit_user_change(&self, op: Op, event: Event<'_>) -> Result<UserOutcome> {
        let of_groups = find_group_change(&op).cloned();
        match self.log.submit(self.recorder.with_event(op, event)).await? {
            Outcome::User(outcome) => {
                if outcome == UserOutcome::Done {
                    event.log();
                    if let Some(change) = &of_groups {
                        Event::GroupsChanged(change).log();
                    }
                }
                Ok(outcome)
            }
            // the visitor's session has ended
            Outcome::Gone => Err(Error::NotSignedIn),
            Outcome::Full => Err(Error::Full),
            other => Err(Error::Internal(format!(
                "unexpected outcome of a user change: {other:?}"
            ))),
        }
    }

    /// Extends an `Op` that deletes a user, so that nobody gets their id as a user name, or from a
    /// directory's sync. Other Ops stay as they are.
    pub(crate) fn with_id_reserved(mut op: Op) -> Op {
        if let Op::ChangeUser { change, .. } = &mut op
            && let UserChange::Delete { user } = &*change
            && (could_be_username(user) || may_be_derived(user))
        {
            let reserve = UserChange::ReserveId { user: user.clone() };
            *change = UserChange::Together(vec![change.clone(), reserve]);
        }
        op
    }

    /// Submits an `Op` that ends sessions.
    pub(crate) async fn submit_end_of_sessions(
        &self,
        op: Op,
        event: Option<Event<'_>>,
    ) -> Result<()> {
        self.submit_counted_end(op, event).await.map(drop)
    }

    /// The same, and returns how many live sessions the leader has ended.
    ///
    /// `None` if the `Op` has had an effect, and its record in the user's history has replaced that number.
    pub(crate) async fn submit_counted_end(
        &self,
        op: Op,
        event: Option<Event<'_>>,
    ) -> Result<Option<u64>> {
        let op = self
            .recorder
            .with_stored(op, event.and_then(Event::to_stored));
        let ended = match self.log.submit(op).await? {
            Outcome::Ended(count) => Some(count),
            Outcome::User(UserOutcome::Done) => None,
            // the admin's session has ended, or the right
            Outcome::Gone => return Err(Error::NotSignedIn),
            other => {
                return Err(Error::Internal(format!(
                    "unexpected outcome of ending sessions: {other:?}"
                )));
            }
        };
        event.into_iter().for_each(Event::log);
        Ok(ended)
    }
}

/// The part of an `Op` that names groups.
fn find_group_change(op: &Op) -> Option<&UserChange> {
    fn find(change: &UserChange) -> Option<&UserChange> {
        match change {
            UserChange::SetGroups { .. } => Some(change),
            UserChange::Edit { edit, .. }
                if edit.add_groups.len() + edit.remove_groups.len() > 0 =>
            {
                Some(change)
            }
            UserChange::Together(changes) => changes.iter().find_map(find),
            _ => None,
        }
    }
    match op {
        Op::ChangeUser { change, .. } => find(change),
        Op::IfSessionLive { op, .. } | Op::When { op, .. } => find_group_change(op),
        _ => None,
    }
}

/// Maps the outcome of a change to one user, who must exist.
pub(crate) fn check_user_outcome(outcome: UserOutcome) -> Result<()> {
    match outcome {
        UserOutcome::Done => Ok(()),
        UserOutcome::NotFound => Err(Error::NotFound(ObjectKind::User)),
        UserOutcome::InvalidLink => Err(Error::NotFound(ObjectKind::Link)),
        UserOutcome::Conflict => Err(address_taken_error()),
        UserOutcome::UsernameTaken => Err(username_taken_error()),
        UserOutcome::TooManyGroups => Err(too_many_groups_error()),
        UserOutcome::HasRole => Err(has_role_error()),
        UserOutcome::NotPlain => Err(not_plain_error()),
        UserOutcome::AdminCannotExpire => Err(admin_cannot_expire_error()),
        UserOutcome::AdminExists => Err(Error::Conflict(text!("refusal-admin-exists"))),
        other => Err(Error::Internal(format!(
            "unexpected outcome of a user change: {other:?}"
        ))),
    }
}

pub(crate) fn address_taken_error() -> Error {
    Error::Conflict(text!("refusal-email-taken"))
}

pub(crate) fn admin_cannot_expire_error() -> Error {
    Error::Invalid {
        field: "expires_at",
        message: text!("refusal-expiry-admin"),
    }
}

pub(crate) fn too_many_groups_error() -> Error {
    Error::Invalid {
        field: "groups",
        message: text!("refusal-groups-full", count = limits::GROUPS_MAX),
    }
}

pub(crate) fn all_sessions_of(user: String) -> Option<EndUserSessions> {
    Some(EndUserSessions { user, keep: None })
}
