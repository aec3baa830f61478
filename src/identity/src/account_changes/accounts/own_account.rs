//! Own account: what users do with their accounts as a whole. They change the address, download
//! their data, and delete the account.

use std::sync::Arc;

use serde::Serialize;
use serde_json::{Value, json};
use sojourn_base::clock::format_rfc3339;
use sojourn_base::error::{Error, Result};
use sojourn_base::text::text;
use sojourn_store::decide::Op;
use sojourn_store::state::{AccountStatus, AuthMethods, Role, UserChange, Users};

use super::Accounts;
use crate::audit::security_log::event::Event;
use crate::email::outbox::{MailAsker, MailKind, MailTicket};
use crate::permission::{Permission, is_privileged};
use crate::users::email_address::normalize_email;
use crate::users::user_store::UserStore;
use crate::users::user_store::changes::{address_taken_error, all_sessions_of, check_user_outcome};
use crate::{Attributes, Browser, Client, Profile, SessionGrant, User, Visitor};

/// Accounts that are read at once when all are searched.
const PAGE_ROWS: u32 = 1_000;

/// What became of a request for another address.
#[derive(Debug)]
pub enum EmailChange {
    /// The address was changed. It is not verified, because there is no mail. The session has new
    /// cookies.
    Done(Box<SessionGrant>),
    /// The address changes when the user opens the link in the mail, or enters its code.
    MailSent(Option<MailTicket>),
    /// Nothing was sent. The user must first show that they read the emails to the current address:
    /// see [`Accounts::request_step_up_email`].
    NeedsCurrentAddress,
}

/// Everything that is stored about a user, without secrets.
#[derive(Serialize)]
struct OwnData<'a> {
    id: &'a str,
    email: &'a str,
    email_verified: bool,
    #[serde(flatten)]
    profile: &'a Profile,
    username: &'a str,
    attributes: &'a Attributes,
    groups: &'a [String],
    admin: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    role: Option<Role>,
    #[serde(skip_serializing_if = "Option::is_none")]
    expires_at: Option<String>,
    #[serde(skip_serializing_if = "str::is_empty")]
    language: &'a str,
    approved: bool,
    created_at: String,
    last_sign_in: Option<String>,
    /// What admins and operators changed. Who it was is data about them.
    changes: Vec<Value>,
    sessions: Vec<Value>,
    tokens: Vec<Value>,
    factors: Vec<Value>,
    connected_accounts: Vec<Value>,
}

impl Accounts {
    /// Changes the visitor's address, and ends their other sessions. With mail, a link to the new
    /// address must confirm it first. Then the answer does not tell whether the address belongs to
    /// someone else, who gets the mail. The link for the current address verifies it.
    ///
    /// # Errors
    /// As for [`Visitor::require_recent_authentication`]; `Invalid`; without mail `Conflict` if the address
    /// is taken; `RateLimited`.
    pub async fn change_email(
        &self,
        visitor: &Visitor,
        email: &str,
        client: &Client,
        asker: Option<MailAsker<'_>>,
    ) -> Result<EmailChange> {
        let (user, session) = visitor.require_recent_authentication(self.log.now())?;
        let email = normalize_email(email)?;
        if email == user.email {
            if user.verified || !self.outbox.is_enabled() {
                return Err(Error::Invalid {
                    field: "email",
                    message: text!("refusal-email-unchanged"),
                });
            }
            let asked = self.request_email_verification(visitor, asker);
            return asked.await.map(EmailChange::MailSent);
        }
        self.ldap.check_is_local(&user.id).await?;
        self.factors.check_beyond_password(user, session).await?;
        if self.outbox.is_enabled() {
            // a thief who knows the password could otherwise redirect the emails that protect the
            // account, and confirm their own second factor
            if user.verified && !session.meta().authentication().exceeds_password() {
                if self.users.has_confirmed_device(&user.id).await? {
                    return Err(Error::StepUpRequired);
                }
                return Ok(EmailChange::NeedsCurrentAddress);
            }
            let asked = self
                .outbox
                .queue_own_mail(MailKind::ChangeEmail, &email, &user.id, asker);
            return asked.await.map(EmailChange::MailSent);
        }
        self.log.refresh().await?;
        let epoch = self.state.epoch(&user.id, self.log.now());
        if self.users.find_by_email(email.clone()).await?.is_some() {
            return Err(address_taken_error());
        }
        self.invitations.end_invitations_of(user).await?;
        let id = user.id.clone();
        let status = AccountStatus {
            verified: Some(false),
            ..AccountStatus::default()
        };
        // the first change marks the address as verified
        let changes = vec![
            UserChange::SetEmail {
                user: id.clone(),
                email,
            },
            UserChange::SetStatus { user: id, status },
        ];
        check_user_outcome(
            self.users
                .change_credentials(
                    session,
                    epoch,
                    UserChange::Together(changes),
                    Vec::new(),
                    Event::EmailChanged(&user.id),
                )
                .await?,
        )?;
        let grant = self
            .renewal
            .replace_cookies_if_possible(AuthMethods::NONE, Browser { visitor, client })
            .await?;
        Ok(EmailChange::Done(Box::new(grant)))
    }

    /// Whether the visitor's account has a password, here or in the directory.
    ///
    /// # Errors
    /// As for [`Visitor::require_account_cookie`].
    pub async fn has_password(&self, visitor: &Visitor) -> Result<bool> {
        let (user, _) = visitor.require_account_cookie()?;
        let row = self
            .users
            .find_by_id(user.id.clone())
            .await?
            .ok_or(Error::NotSignedIn)?;
        Ok(!row.password_hash.is_empty() || self.ldap.manages(&user.id).await?)
    }

    /// Deletes the visitor's account with all of its sessions.
    ///
    /// # Errors
    /// As for [`Visitor::require_recent_authentication`]; `Conflict` for the only admin.
    pub async fn delete_own_account(&self, visitor: &Visitor) -> Result<()> {
        let (user, session) = visitor.require_recent_authentication(self.log.now())?;
        // the next sync would add it again, without its factors and its expiry date
        self.ldap.check_is_local(&user.id).await?;
        let change = UserChange::Delete {
            user: user.id.clone(),
        };
        let mut op = UserStore::with_id_reserved(Op::ChangeUser {
            change,
            end: all_sessions_of(user.id.clone()),
        });
        if Permission::Manage.is_held_by(user) {
            let id = user.id.clone();
            let Some(other) = self
                .users
                .query(move |users| find_other_admin(users, &id))
                .await?
            else {
                let why = text!("refusal-only-admin");
                return Err(Error::Conflict(why));
            };
            // the other admin may leave at the same time
            op = self.admins.only_while_admin(&other, op).await?;
        }
        self.invitations.end_invitations_of(user).await?;
        let op = Op::IfSessionLive {
            session: session.key.clone(),
            op: Box::new(op),
        };
        let event = Event::OwnAccountDeleted {
            user: &user.id,
            was_privileged: is_privileged(user),
        };
        check_user_outcome(self.users.submit_user_change(op, event).await?)
    }

    /// Everything that is stored about the visitor, without secrets.
    ///
    /// # Errors
    /// As for [`Visitor::require_account_cookie`].
    pub async fn export_own_data(&self, visitor: &Visitor) -> Result<Value> {
        let (user, session) = visitor.require_account_cookie()?;
        let sessions = self
            .sessions
            .list_sessions_of(user, Some(session))
            .into_iter()
            .map(|session| {
                json!({
                    "started_at": format_rfc3339(session.begun),
                    "expires_at": format_rfc3339(session.expires),
                    "address": session.address,
                    "client": session.agent,
                    "is_current": session.is_current,
                })
            });
        let tokens = self
            .tokens
            .list_own_tokens(visitor)
            .await?
            .into_iter()
            .map(|token| {
                json!({
                    "name": token.name,
                    "kind": token.kind(),
                    "scopes": token.scopes,
                    "only": token.only,
                    "guest_link": token.guest_link,
                    "created_at": format_rfc3339(token.created_at),
                    "last_used": token.last_used.map(format_rfc3339),
                    "expires_at": token.expires_at.map(format_rfc3339),
                })
            });
        let factors = self
            .factors
            .list_factors(visitor)
            .await?
            .into_iter()
            .map(|factor| {
                json!({
                    "kind": factor.kind,
                    "name": factor.name,
                    "created_at": format_rfc3339(factor.created_at),
                    "last_used": factor.last_used.map(format_rfc3339),
                })
            });
        let connected_accounts = self
            .providers
            .list_provider_accounts(visitor)
            .await?
            .into_iter()
            .map(|account| {
                json!({
                    "provider": account.provider,
                    "account": account.account,
                    "connected_at": format_rfc3339(account.linked_at),
                    "last_used": account.last_used.map(format_rfc3339),
                })
            });
        let history = self.describe_history(&user.id).await?;
        let changes = history.changes.iter();
        let changes = changes.map(|it| json!({"kind": it.kind, "at": format_rfc3339(it.at)}));
        let data = OwnData {
            id: &user.id,
            email: &user.email,
            email_verified: user.verified,
            profile: &user.profile,
            username: &user.username,
            attributes: &user.attributes,
            groups: &user.groups,
            admin: user.admin,
            role: user.role,
            expires_at: user.expires_at.map(format_rfc3339),
            language: &user.language,
            approved: user.approved,
            created_at: format_rfc3339(user.created_at),
            last_sign_in: history.last_sign_in.map(format_rfc3339),
            changes: changes.collect(),
            sessions: sessions.collect(),
            tokens: tokens.collect(),
            factors: factors.collect(),
            connected_accounts: connected_accounts.collect(),
        };
        serde_json::to_value(data)
            .map_err(|e| Error::internal("cannot encode the data of a user", e))
    }
}

/// An active admin besides this user.
fn find_other_admin(users: &Users, id: &str) -> std::io::Result<Option<Arc<User>>> {
    let mut after = String::new();
    loop {
        let rows = users.list(&after, PAGE_ROWS)?;
        if let Some(row) = rows.iter().find(|row| {
            Permission::Manage.is_held_by(&row.user) && !row.user.disabled && row.user.id != id
        }) {
            return Ok(Some(row.user.clone()));
        }
        let Some(last) = rows.last() else {
            return Ok(None);
        };
        after.clone_from(&last.user.email);
    }
}
