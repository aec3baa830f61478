//! Invitations: links with which operators and admins let someone create an approved account.
//!
//! They work without email: the operator copies the link. If email is configured, the link is also
//! sent.
//!
//! All earlier invitations for an email address are revoked when one is made, used or withdrawn,
//! and when an account gives up the address (`invitation_epoch`). So mistakes can be corrected, and
//! a colleague who has left cannot return by an old link. An admin's invitations are revoked when
//! they lose the role (`admins/role`).
//!
//! `open` lists those that can still be used, and `accept` uses one. A repeated invitation keeps the
//! `terms` of the earlier one.

pub(crate) mod accept;
pub(crate) mod open;
pub(crate) mod terms;
pub(crate) mod welcome;

use std::sync::Arc;

use serde::{Deserialize, Serialize};
use sojourn_base::clock::Millis;
use sojourn_base::error::{Error, Result};
use sojourn_base::locale::Locale;
use sojourn_base::text::text;
use sojourn_store::decide::{EndUserSessions, Op};
use sojourn_store::replicated_log::ReplicatedLog;
use sojourn_store::state::{Expiry, State};

use self::terms::InvitationTerms;
use crate::account_changes::accounts::expiry::check_expiry_date;
use crate::account_changes::one_time_link::{OneTimeLink, OneTimeLinkPurpose};
use crate::actor::Actor;
use crate::audit::security_log::event::Event;
use crate::email::invitation_epoch::epoch_owner;
use crate::email::mail_link_purpose::MailLinkPurpose;
use crate::email::mail_links::{LinkContent, MailLinks};
use crate::email::outbox::{MailKind, Outbox};
use crate::local::sealed::Sealer;
use crate::local::uuid_v7::new_uuid;
use crate::permission::Permission;
use crate::sessions::Sessions;
use crate::users::admins::Admins;
use crate::users::admins::role::AdminRole;
use crate::users::email_address::normalize_email;
use crate::users::group_names::normalize_groups;
use crate::users::rate_limit::RateLimits;
use crate::users::user_store::UserStore;
use crate::users::user_store::changes::{address_taken_error, admin_cannot_expire_error};
use crate::users::user_store::replaceable::is_replaceable;

/// Most characters in the groups of an invitation, with a comma between them.
///
/// So its link fits into a sealed token even with the longest email address, and the audit log
/// records all groups.
const GROUPS_CHARS_MAX: usize = 512;

/// A new invitation.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Invitation {
    pub link: OneTimeLink,
    /// Whether it waits to be mailed, too.
    pub mailed: bool,
    /// Names it in lists and in the log.
    #[serde(default)]
    pub id: String,
    /// The groups of the account. Like the date and the language, they may come from an earlier invitation.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub groups: Vec<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub account_expires_at: Option<Millis>,
    /// A tag; may be empty.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub language: String,
    /// Whether it replaces an invitation for an admin, and makes no admin itself.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub drops_admin: bool,
}

/// Invites people, and lists and withdraws invitations.
pub struct Invitations {
    pub(crate) state: Arc<State>,
    pub(crate) log: Arc<dyn ReplicatedLog>,
    pub(crate) sealer: Arc<Sealer>,
    pub(crate) users: Arc<UserStore>,
    pub(crate) rate_limits: Arc<RateLimits>,
    pub(crate) admins: Arc<Admins>,
    pub(crate) sessions: Arc<Sessions>,
    pub(crate) mail_links: Arc<MailLinks>,
    pub(crate) outbox: Arc<Outbox>,
}

impl Invitations {
    /// Invites someone to create an approved account with this address, or an admin's. The policy
    /// for sign-ups does not matter. Earlier invitations for the address are revoked. So is an admin's
    /// invitation when they lose their role.
    ///
    /// # Errors
    /// As for [`Actor::require`]; `Invalid`; `Conflict` if the address has an account; `Full`.
    pub async fn invite<'a>(
        &self,
        actor: impl Into<Actor<'a>>,
        email: &str,
        makes_admin: bool,
    ) -> Result<Invitation> {
        let terms = InvitationTerms {
            makes_admin,
            ..InvitationTerms::default()
        };
        self.invite_on_terms(actor.into(), email, &terms).await
    }

    /// Like [`Invitations::invite`], for an account that may expire, join groups and have a language.
    /// The `terms` that are not given stay as in the earlier invitation for this email address.
    ///
    /// # Errors
    /// As there; `Invalid` for a date that has passed or that an admin's account would get, for a
    /// malformed group name, or for more groups than fit into a link.
    pub async fn invite_on_terms(
        &self,
        actor: Actor<'_>,
        email: &str,
        terms: &InvitationTerms,
    ) -> Result<Invitation> {
        actor.require(Permission::Manage, self.log.now())?;
        let email = normalize_email(email)?;
        let earlier = self.find_earlier_terms(&email).await?;
        let terms = terms.complete(&earlier, self.log.to_date(self.log.now()))?;
        let groups = normalize_groups(terms.groups)?;
        check_groups_fit(&groups)?;
        if let Some(Expiry::At(date)) = terms.expiry {
            if terms.makes_admin {
                return Err(admin_cannot_expire_error());
            }
            check_expiry_date(&*self.log, date)?;
        }
        let drops_admin = earlier.makes_admin && !terms.makes_admin;
        let terms = InvitationTerms { groups, ..terms };
        Ok(Invitation {
            drops_admin,
            ..self.create_invitation(email, terms, actor).await?
        })
    }

    async fn create_invitation(
        &self,
        email: String,
        terms: InvitationTerms,
        actor: Actor<'_>,
    ) -> Result<Invitation> {
        let InvitationTerms {
            makes_admin,
            expiry,
            groups,
            language,
        } = terms;
        let account_expires_at = expiry.and_then(Expiry::date);
        if let Some(holder) = self.users.find_by_email(email.clone()).await? {
            if !is_replaceable(&holder.user) {
                return Err(address_taken_error());
            }
            // an app must not be able to keep a new admin out
            if holder.user.created_by_app && !makes_admin {
                let why = "an app has created an account for this email address, and an invitation would replace it\n\
                           hint: approve it and send a link, with `sojourn user approve` and `sojourn user link`, or delete it first";
                return Err(Error::Conflict(why.into()));
            }
        }
        self.check_room_for_invitation()?;
        let inviter = self.inviter_role(actor);
        let id = new_uuid(self.log.now());
        let event = Event::Invited {
            actor,
            invitation: &id,
            email: &email,
            makes_admin,
            groups: &groups,
            account_expires_at,
        };
        self.replace_invitations(&email, Some(actor), Some(event))
            .await?;
        let epoch = self.state.epoch(&epoch_owner(&email), self.log.now());
        let content = LinkContent {
            account_expires_at,
            groups,
            language: language.map_or("", Locale::tag).to_owned(),
            ..LinkContent::of_invitation(&email, epoch, makes_admin, inviter)
        };
        if let Err(error) = self.list_invitation(&id, &content).await {
            // earlier invitations have ended, and this one works; it can be withdrawn by its
            // address
            tracing::warn!(invitation = id, %error, "could not list an invitation");
        }
        let expires_at = self
            .log
            .to_date(self.log.now())
            .saturating_add(invitation_lifetime_ms());
        let purpose = MailLinkPurpose::Invite;
        let url = self
            .mail_links
            .seal_mail_link(purpose, purpose.lifetime(), &content);
        Ok(Invitation {
            id,
            link: OneTimeLink {
                url,
                expires_at,
                purpose: OneTimeLinkPurpose::Invitation,
            },
            mailed: self.outbox.queue_invitation(&content).await,
            groups: content.groups,
            account_expires_at,
            language: content.language,
            drops_admin: false,
        })
    }

    /// The role with which the invitations of this actor are revoked. An operator needs none.
    fn inviter_role(&self, actor: Actor<'_>) -> AdminRole {
        let role = actor.user().map(|admin| self.admins.admin_role(admin));
        role.unwrap_or_default()
    }

    /// Revokes all invitations for an address. `name` is the address, or the id of one of them. If an
    /// import made the invitation, its account stays.
    ///
    /// # Errors
    /// As for [`Actor::require`]; `Invalid`; `NotFound` if no open invitation has this id; `Conflict`
    /// if the address has an account, because the invitation may have been used.
    pub async fn withdraw_invitations<'a>(
        &self,
        actor: impl Into<Actor<'a>>,
        name: &str,
    ) -> Result<()> {
        let actor = actor.into();
        actor.require(Permission::Manage, self.log.now())?;
        // an operator's command has looked it up for its own line in the log
        let invitation = match actor.admin() {
            Some(_) => self.find_invitation_id(name).await?,
            None => None,
        };
        let email = self.find_invited_address(name).await?;
        let event = Some(Event::InvitationWithdrawn {
            actor,
            invitation: invitation.as_deref(),
            email: &email,
        });
        self.log.refresh().await?;
        if let Some(account) = self.find_welcomed_account(&email).await? {
            // the entry stays, and tells the next import that the invitation was revoked
            return self
                .revoke_links(&email, MailKind::Welcome, account, Some(actor), event)
                .await;
        }
        self.replace_invitations(&email, Some(actor), event).await?;
        self.remove_from_list(&email).await;
        // afterwards, so that no use of an invitation is overlooked
        if self
            .users
            .find_by_email(email)
            .await?
            .is_some_and(|row| !is_replaceable(&row.user))
        {
            return Err(Error::Conflict(text!("refusal-invited-exists")));
        }
        Ok(())
    }

    /// Ends all invitations for this address. Call it before an account is deleted or gets another
    /// address: while the account has the address, invitations for it cannot be used.
    pub(crate) async fn end_invitations(&self, email: &str) -> Result<()> {
        self.replace_invitations(email, None, None).await?;
        self.remove_from_list(email).await;
        Ok(())
    }

    /// Ends all invitations for this address, unless `actor` loses the right before the leader
    /// decides it.
    async fn replace_invitations(
        &self,
        email: &str,
        actor: Option<Actor<'_>>,
        event: Option<Event<'_>>,
    ) -> Result<()> {
        self.revoke_links(email, MailKind::Invite, epoch_owner(email), actor, event)
            .await
    }

    async fn guard_op(&self, actor: Option<Actor<'_>>, op: Op) -> Result<Op> {
        match actor {
            Some(actor) => self.admins.guard_op(actor, op).await,
            None => Ok(op),
        }
    }

    /// Removes the waiting mails of this kind to an address, and raises the epoch of `owner`, which
    /// their links contain.
    async fn revoke_links(
        &self,
        email: &str,
        kind: MailKind,
        owner: String,
        actor: Option<Actor<'_>>,
        event: Option<Event<'_>>,
    ) -> Result<()> {
        // another node may have queued a mail just now
        self.log.refresh().await?;
        let mut mails = self.outbox.find_waiting_mails(email);
        mails.retain(|(_, mail)| mail.kind == kind);
        let has_mails = !mails.is_empty();
        // first, because the leader seals the current epoch into the link of a mail that waits
        for (id, _) in mails {
            let remove = Op::UpdateMail { id, mail: None };
            self.log.submit(self.guard_op(actor, remove).await?).await?;
        }
        let end = Op::EndUserSessions(EndUserSessions {
            user: owner,
            keep: None,
        });
        let ended = self
            .users
            .submit_end_of_sessions(self.guard_op(actor, end).await?, event)
            .await;
        if has_mails {
            ended.map_err(Error::after_earlier_write)
        } else {
            ended
        }
    }
}

fn check_groups_fit(groups: &[String]) -> Result<()> {
    let length = groups.join(",").len();
    if length <= GROUPS_CHARS_MAX {
        return Ok(());
    }
    let message = format!(
        "the group names of an invitation can have at most {GROUPS_CHARS_MAX} characters in all, and these have {length}; hint: choose fewer groups, and add the others once the account exists"
    );
    Err(Error::Invalid {
        field: "groups",
        message: message.into(),
    })
}

pub(crate) fn invitation_lifetime_ms() -> Millis {
    i64::try_from(MailLinkPurpose::Invite.lifetime().as_millis()).unwrap_or(i64::MAX)
}
