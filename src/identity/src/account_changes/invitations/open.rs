//! Open invitations: the list of those that can still be used.
//!
//! An invitation is a sealed link, so the list is kept beside it: one entry for each address, among
//! the grants, which end by themselves. An entry is shown only while its link works. It replaces
//! the link for a user who has confirmed the email address in another way. An entry also
//! keeps the groups that it names from being removed. It outlives its link, so that a repeated
//! invitation finds its terms.
//!
//! The list also has the invitations of imports (`welcome`). Invitations from before it existed are
//! not in it, but work.

use std::collections::BTreeSet;
use std::io;

use bytes::Bytes;
use futures_util::future::join_all;
use sojourn_base::clock::Millis;
use sojourn_base::error::{Error, ObjectKind, Result};
use sojourn_base::limits;
use sojourn_base::locale::Locale;
use sojourn_store::decide::{Op, Outcome};
use sojourn_store::state::codec::{self, Framed};
use sojourn_store::state::{Entry, Expiry, Generation, Key, NEVER, State, Users};

use super::terms::InvitationTerms;
use super::welcome::{
    forget_mailed_welcomes, is_anyone_waiting_for_welcome, is_waiting_for_welcome,
};
use super::{Invitations, invitation_lifetime_ms};
use crate::account_changes::account_view::AccountView;
use crate::actor::Actor;
use crate::email::listed_invitation::{
    ID_START, ListedInvitation, OpenInvitation, StoredInvitation, VALUE_START,
};
use crate::email::mail_link_purpose::MailLinkPurpose;
use crate::email::mail_links::{LinkContent, OpenedLink};
use crate::local::uuid_v7::new_uuid;
use crate::permission::Permission;
use crate::users::email_address::normalize_email;
use crate::users::user_store::replaceable::is_replaceable;

/// How often an entry is written if another invitation for the address is stored at the same time.
const TRIES_MAX: usize = 5;
/// Imports list no further invitations once there are this many grants, so that they leave room for
/// apps and for single invitations.
const IMPORT_GRANTS_MAX: usize = limits::openid::GRANTS_MAX / 4;
/// How long the terms of an invitation are remembered after its link has expired.
const TERMS_RETENTION_MS: Millis = 90 * 86_400_000;

/// What the list knows about the link of an invitation.
pub(super) struct ListedLink {
    pub is_usable: bool,
    pub deadline: Millis,
}

impl Invitations {
    /// Up to `limit` invitations that can still be used, sorted by address, starting after `after`.
    ///
    /// # Errors
    /// `Internal`.
    pub async fn list_invitations(&self, after: &str, limit: usize) -> Result<Vec<OpenInvitation>> {
        let generation = self.state.generation();
        // the first address after it
        let from = format!("{after}\0");
        let listed = self.iter_listed_invitations(&generation, &from);
        self.describe_open(listed, limit).await
    }

    /// The invitations that name a group, sorted by address. That includes expired ones, whose groups a repeat keeps.
    pub(crate) async fn list_invitations_with_groups(&self) -> Result<Vec<OpenInvitation>> {
        let entries = self.state.generation().entries.grants_with_prefix(ID_START);
        let now = self.log.now();
        let mut listed = Vec::new();
        for (id, entry) in entries {
            listed.extend(ListedInvitation::read(&id, &entry).filter(|invitation| {
                let stored = &invitation.stored;
                now < entry.deadline()
                    && !stored.groups.is_empty()
                    && stored.inviter.is_current(&self.state, now)
            }));
        }
        listed.sort_by(|one, other| one.email.cmp(&other.email));
        self.describe_open(listed.into_iter(), usize::MAX).await
    }

    /// The invitations that can still be used to create an account, which excludes those of imports.
    ///
    /// # Errors
    /// `Internal`.
    pub async fn list_sign_up_invitations(&self) -> Result<Vec<OpenInvitation>> {
        let mut listed = Vec::from_iter(self.iter_listed_invitations(&self.state.generation(), ""));
        listed.retain(|invitation| invitation.stored.account.is_none());
        self.describe_open(listed.into_iter(), usize::MAX).await
    }

    /// The first `limit` of these entries that can still be used.
    async fn describe_open(
        &self,
        mut listed: impl Iterator<Item = ListedInvitation>,
        limit: usize,
    ) -> Result<Vec<OpenInvitation>> {
        let mut found = Vec::new();
        while found.len() < limit {
            let next: Vec<ListedInvitation> = listed.by_ref().take(limit - found.len()).collect();
            if next.is_empty() {
                break;
            }
            let described = self.users.query(move |users| {
                let described = next.into_iter().map(|listed| describe(listed, users));
                described.collect::<io::Result<Vec<_>>>()
            });
            found.extend(described.await?.into_iter().flatten());
        }
        let with_date = |open: OpenInvitation| OpenInvitation {
            expires_at: self.log.to_date(open.expires_at),
            ..open
        };
        Ok(found.into_iter().map(with_date).collect())
    }

    /// Lists invitations; see [`Invitations::list_invitations`].
    ///
    /// # Errors
    /// As for [`Actor::require`].
    pub async fn list_invitations_as_admin<'a>(
        &self,
        actor: impl Into<Actor<'a>>,
        after: &str,
        limit: usize,
    ) -> Result<Vec<OpenInvitation>> {
        actor
            .into()
            .require(Permission::ReadPeople, self.log.now())?;
        self.list_invitations(after, limit).await
    }

    /// Checks that another invitation can be stored.
    pub(super) fn check_room_for_invitation(&self) -> Result<()> {
        let listed = self.state.generation().entries.grants_with_prefix(ID_START);
        if listed.len() < limits::INVITATIONS_MAX {
            Ok(())
        } else {
            Err(Error::Full)
        }
    }

    /// Adds a new invitation to the list, in the place of earlier ones for the address.
    pub(super) async fn list_invitation(&self, id: &str, content: &LinkContent) -> Result<()> {
        let stored = StoredInvitation {
            id: id.to_owned(),
            epoch: content.epoch,
            makes_admin: content.makes_admin,
            inviter: content.inviter.clone(),
            secret: Some(self.sealer.secret_id()),
            account: None,
            groups: content.groups.clone(),
            account_expires_at: content.account_expires_at,
            language: content.language.clone(),
            retention_ms: TERMS_RETENTION_MS,
        };
        self.store_invitation(&content.email, stored).await
    }

    /// Adds the invitations of imported accounts to the list. A failure is only logged, because
    /// their links work without an entry.
    pub(crate) async fn list_welcomes(&self, actor: Actor<'_>, accounts: Vec<&AccountView>) {
        let has_room = self.state.generation().entries.grant_count() < IMPORT_GRANTS_MAX;
        if !has_room {
            return;
        }
        let writes = accounts.into_iter().map(|account| {
            let stored = StoredInvitation {
                id: new_uuid(self.log.now()),
                epoch: self.state.epoch(&account.id, self.log.now()),
                makes_admin: false,
                inviter: Framed(self.inviter_role(actor)),
                secret: Some(self.sealer.secret_id()),
                account: Some(account.id.clone()),
                groups: Vec::new(),
                account_expires_at: None,
                language: String::new(),
                retention_ms: 0,
            };
            self.store_invitation(&account.email, stored)
        });
        if let Some(error) = join_all(writes).await.into_iter().find_map(Result::err) {
            tracing::warn!(%error, "could not list all invitations of an import");
        }
    }

    async fn store_invitation(&self, email: &str, stored: StoredInvitation) -> Result<()> {
        let frame = codec::encode(&stored);
        let value = Bytes::from([&[VALUE_START], &frame[..]].concat());
        let ttl_ms = invitation_lifetime_ms() + stored.retention_ms;
        self.replace_entry(email, Some(value), ttl_ms).await
    }

    /// The terms of the last invitation for this email address, unless it was used or withdrawn.
    ///
    /// Its link may have expired, or have been revoked by a new cluster secret or a restore.
    pub(super) async fn find_earlier_terms(&self, email: &str) -> Result<InvitationTerms> {
        // another node may have made it just now
        self.log.refresh().await?;
        let Some(listed) = self.mail_links.find_listed(email) else {
            return Ok(InvitationTerms::default());
        };
        // the groups that a former admin chose end with the role, but the date only restricts
        let keeps_groups = listed
            .stored
            .inviter
            .is_current(&self.state, self.log.now());
        let stored = listed.stored;
        Ok(InvitationTerms {
            makes_admin: stored.makes_admin,
            expiry: stored.account_expires_at.map(Expiry::At),
            groups: if keeps_groups {
                stored.groups
            } else {
                Vec::new()
            },
            language: Locale::from_tag_or_name(&stored.language),
        })
    }

    /// The link of the listed invitation for this address. `None` if none is listed.
    pub(super) fn find_listed_link(&self, email: &str) -> Option<ListedLink> {
        let listed = self.mail_links.find_listed(email)?;
        Some(ListedLink {
            is_usable: self.mail_links.is_usable(&listed),
            deadline: listed.deadline,
        })
    }

    /// The id of the imported account that has an open invitation for this address.
    pub(super) async fn find_welcomed_account(&self, email: &str) -> Result<Option<String>> {
        let listed = self
            .mail_links
            .find_listed(email)
            .filter(|listed| self.mail_links.is_usable(listed));
        let Some(account) = listed.and_then(|listed| listed.stored.account) else {
            return Ok(None);
        };
        self.users
            .query(move |users| {
                let is_waiting = is_waiting_for_welcome(users, &account)?;
                Ok(is_waiting.then_some(account))
            })
            .await
    }

    /// Opens the invitation to create an account with this address, without its link.
    ///
    /// Before using it, the caller verifies that the address is the user's.
    pub(crate) async fn open_invitation_for(&self, email: &str) -> Result<Option<OpenedLink>> {
        // another node may have made it just now
        self.log.refresh().await?;
        let Some((content, _)) = self.mail_links.find_invitation_link(email) else {
            return Ok(None);
        };
        // as a link, it passes the same checks as the one that the user got
        let purpose = MailLinkPurpose::Invite;
        let token = self
            .mail_links
            .seal_link_token(purpose, purpose.lifetime(), &content);
        match self.mail_links.open_mail_link(&token).await {
            Err(Error::NotFound(_)) => Ok(None),
            opened => opened.map(Some),
        }
    }

    /// Withdraws the invitation for this email address, even an expired one. Returns whether there was any.
    ///
    /// # Errors
    /// Those of [`Invitations::withdraw_invitations`].
    pub async fn withdraw_if_invited(&self, actor: Actor<'_>, email: &str) -> Result<bool> {
        self.log.refresh().await?;
        let is_invited =
            normalize_email(email).is_ok_and(|email| self.mail_links.find_listed(&email).is_some());
        if is_invited {
            self.withdraw_invitations(actor, email).await?;
        }
        Ok(is_invited)
    }

    /// Removes what the list has for this address, whose invitations have ended.
    pub(super) async fn remove_from_list(&self, email: &str) {
        if let Err(error) = self
            .replace_entry(email, None, invitation_lifetime_ms())
            .await
        {
            tracing::warn!(%error, "an invitation that has ended stays in the store until it expires");
        }
    }

    async fn replace_entry(&self, email: &str, value: Option<Bytes>, ttl_ms: Millis) -> Result<()> {
        let id = format!("{ID_START}{email}");
        for _ in 0..TRIES_MAX {
            let current = self.state.live_entry(&Key::grant(&id), self.log.now());
            if current.is_none() && value.is_none() {
                return Ok(());
            }
            let expected = current.map(|entry| Bytes::copy_from_slice(entry.value()));
            match self
                .log
                .submit(Op::PutGrant {
                    id: id.clone(),
                    expected,
                    value: value.clone(),
                    ttl_ms,
                })
                .await?
            {
                Outcome::Done => return Ok(()),
                Outcome::Full => return Err(Error::Full),
                // another request has replaced it
                Outcome::Gone => self.log.refresh().await?,
                other => {
                    return Err(Error::Internal(format!(
                        "unexpected outcome of an invitation: {other:?}"
                    )));
                }
            }
        }
        Err(Error::Unavailable(
            "other invitations for this address are made at the same time".into(),
        ))
    }

    /// The address for which an invitation was made, by its id or by the address itself.
    ///
    /// # Errors
    /// `Invalid`; `NotFound` if no open invitation has this id.
    pub(super) async fn find_invited_address(&self, name: &str) -> Result<String> {
        if name.contains('@') {
            return normalize_email(name);
        }
        // another node may have made it just now
        self.log.refresh().await?;
        let generation = self.state.generation();
        let found = self
            .iter_listed_invitations(&generation, "")
            .find(|invitation| invitation.stored.id == name);
        found
            .map(|invitation| invitation.email)
            .ok_or(Error::NotFound(ObjectKind::Invitation))
    }

    /// The id of the open invitation with this id or address, for the log. `None` if there is none.
    ///
    /// # Errors
    /// `Unavailable` if the leader cannot be reached.
    pub async fn find_invitation_id(&self, name: &str) -> Result<Option<String>> {
        self.log.refresh().await?;
        let email = normalize_email(name).unwrap_or_default();
        let is_named = |invitation: &ListedInvitation| {
            invitation.stored.id == name || invitation.email == email
        };
        let generation = self.state.generation();
        Ok(self
            .iter_listed_invitations(&generation, "")
            .find(is_named)
            .map(|invitation| invitation.stored.id))
    }

    /// The entries whose links are valid, sorted by address, from the first one that does not sort
    /// before `from`.
    fn iter_listed_invitations<'a>(
        &'a self,
        generation: &'a Generation,
        from: &str,
    ) -> impl Iterator<Item = ListedInvitation> + 'a {
        let entries = generation.entries.iter_grants_from(ID_START, from);
        let listed = entries.filter_map(|(id, entry)| ListedInvitation::read(&id, &entry));
        listed.filter(|listed| self.mail_links.is_usable(listed))
    }
}

/// The invitations that were open when a backup was made.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct RestoredInvitations {
    /// Those of `sojourn user invite` and of admins.
    pub single: Vec<OpenInvitation>,
    /// The number of imported accounts that were invited.
    pub imported: usize,
    /// Whether an account waits for its first password. Older backups do not list its invitation.
    pub has_waiting_accounts: bool,
}

/// Revokes the open invitations in a restored state, and lets the next import invite people again.
///
/// It raises their epochs, which also ends the links that were sealed without a salt.
pub(crate) fn restore_invitations(state: &State) -> io::Result<RestoredInvitations> {
    let now = state.stamp();
    let generation = state.generation();
    let mut single = Vec::new();
    let mut addresses = Vec::new();
    let mut imported = forget_mailed_welcomes(&generation, now)?;
    for (id, entry) in generation.entries.grants_with_prefix(ID_START) {
        let Some(listed) = ListedInvitation::read(&id, &entry) else {
            continue;
        };
        if listed.stored.account.is_some() {
            generation.entries.remove(&Key::grant(&id));
        } else {
            // the entry keeps its terms for a repeat
            addresses.push(listed.epoch_owner());
        }
        if !listed.is_current(state, now) {
            continue;
        }
        let account = listed.stored.account.clone();
        match (describe(listed, &generation.users)?, account) {
            (Some(_), Some(account)) => imported.push(account),
            (Some(open), None) => single.push(open),
            (None, _) => {}
        }
    }
    let imported = BTreeSet::from_iter(imported);
    // a new epoch would also remove the keys of apps that name the user
    let has_no_keys = |user: &&String| generation.entries.sessions_of_user(user, now).is_empty();
    let accounts = imported.iter().filter(has_no_keys).cloned();
    for owner in addresses.into_iter().chain(accounts) {
        let raised = state.epoch(&owner, now) + 1;
        let entry = Entry::plain(&raised.to_le_bytes(), NEVER, now);
        generation
            .entries
            .put(&Key::epoch(&owner), &entry, state.applied());
    }
    Ok(RestoredInvitations {
        single,
        imported: imported.len(),
        has_waiting_accounts: is_anyone_waiting_for_welcome(&generation.users)?,
    })
}

/// The invitation as people see it. `None` if it cannot be used, because the address has
/// another account, the imported user can sign in, or its inviter is no active admin.
fn describe(invitation: ListedInvitation, users: &Users) -> io::Result<Option<OpenInvitation>> {
    let ListedInvitation {
        email,
        mut stored,
        deadline,
    } = invitation;
    let holder = users.by_email(&email)?;
    let is_open = match &stored.account {
        Some(account) => {
            holder.as_ref().is_some_and(|row| row.user.id == *account)
                && is_waiting_for_welcome(users, account)?
        }
        None => holder.as_ref().is_none_or(|row| is_replaceable(&row.user)),
    };
    if !is_open {
        return Ok(None);
    }
    // an imported account has these already, and an admin may have changed them since
    if let Some(imported) = holder.filter(|_| stored.account.is_some()) {
        stored.groups.clone_from(&imported.user.groups);
        stored.account_expires_at = imported.user.expires_at;
    }
    let invited_by = if stored.inviter.admin.is_empty() {
        None
    } else {
        let row = users.by_id(&stored.inviter.admin)?;
        match row.filter(|row| Permission::Manage.is_held_by(&row.user) && !row.user.disabled) {
            Some(row) => Some(row.user.email.clone()),
            None => return Ok(None),
        }
    };
    Ok(Some(OpenInvitation {
        id: stored.id,
        email,
        admin: stored.makes_admin,
        invited_by,
        expires_at: deadline,
        groups: stored.groups,
        account_expires_at: stored.account_expires_at,
        language: stored.language,
    }))
}
