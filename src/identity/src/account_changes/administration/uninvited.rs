//! Uninvited: people who have an account, but neither a way to sign in nor an invitation.
//!
//! An import without invitations leaves them. They get the link that it would have sent (`welcome`).

use sojourn_base::clock::Millis;
use sojourn_base::error::{Error, Result};
use sojourn_store::state::StateVersion;

use super::Administration;
use super::operator::check_is_enabled;
use crate::User;
use crate::account_changes::account_view::AccountView;
use crate::account_changes::invitations::Invitations;
use crate::actor::Actor;
use crate::audit::security_log::event::Event;
use crate::local::sealed::SecretId;
use crate::permission::Permission;
use crate::users::index::People;
use crate::users::index::filter::PeopleView;

/// The longest time for which a count is reused, because dates follow a wall clock that can jump.
const COUNT_LIFETIME_MS: i64 = 60_000;

/// The result of the last count, which takes a hash and several lookups for each account.
#[derive(Clone, Copy)]
pub(crate) struct UninvitedCount {
    count: u64,
    inputs: CountInputs,
    valid_until: Millis,
}

/// What the count depends on, besides the time.
#[derive(Clone, Copy, PartialEq, Eq)]
struct CountInputs {
    state: StateVersion,
    /// A new cluster secret revokes all invitations.
    secret: SecretId,
}

impl UninvitedCount {
    fn new(people: &People, invitations: &Invitations, inputs: CountInputs) -> Self {
        let now = invitations.log.now();
        let date = invitations.log.to_date(now);
        let mut count = 0;
        let mut valid_until = now + COUNT_LIFETIME_MS;
        for (id, person) in people.iter() {
            if PeopleView::CannotSignIn.selects(person, date) {
                let welcome = invitations.welcome_status(id, &person.email);
                count += u64::from(!welcome.is_mailed);
                valid_until = valid_until.min(welcome.valid_until);
            }
        }
        Self {
            count,
            inputs,
            valid_until,
        }
    }
}

impl Administration {
    /// How many people cannot sign in, and have no valid invitation by email.
    ///
    /// # Errors
    /// As for [`Actor::require`].
    pub async fn count_uninvited(&self, actor: Actor<'_>) -> Result<u64> {
        actor.require(Permission::ReadPeople, self.log.now())?;
        let invitations = self.invitations.clone();
        let inputs = CountInputs {
            state: invitations.state.internal_version(),
            secret: invitations.sealer.secret_id(),
        };
        let last = *self.last_uninvited.lock();
        if let Some(last) = last
            && last.inputs == inputs
            && self.log.now() < last.valid_until
        {
            return Ok(last.count);
        }
        let counted = self
            .user_index
            .read(move |people| UninvitedCount::new(people, &invitations, inputs))
            .await?;
        *self.last_uninvited.lock() = Some(counted);
        Ok(counted.count)
    }

    /// Emails the user a link that sets the first password. The caller has checked the permission.
    ///
    /// # Errors
    /// `Conflict` if the user must not get one, or already has one.
    pub(super) async fn invite_owner(&self, actor: Actor<'_>, user: &User) -> Result<()> {
        let invitations = &self.invitations;
        check_is_enabled(user)?;
        // the leader disables it a little later
        if user.is_due_to_expire(self.log.to_date(self.log.now())) {
            return Err(Error::Conflict("this account has expired".into()));
        }
        if self.ldap.manages(&user.id).await? {
            return Err(Error::Conflict(
                "this person signs in with their password from the directory".into(),
            ));
        }
        if invitations
            .find_welcomed_user(user.id.clone())
            .await?
            .is_none()
        {
            return Err(Error::Conflict("this person can already sign in".into()));
        }
        if invitations.is_welcome_mailed(&user.id, &user.email) {
            let why = "this person has an invitation that is still valid; to send another, withdraw it first";
            return Err(Error::Conflict(why.into()));
        }
        let event = Event::OwnerInvited(actor, &user.id);
        invitations
            .mail_welcome(actor, user, false, Some(event))
            .await?;
        let account = AccountView::of_user(user, "");
        invitations.list_welcomes(actor, vec![&account]).await;
        Ok(())
    }
}
