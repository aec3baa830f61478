//! Operator: what operators do to accounts through the control socket.
//!
//! Accounts created here are approved, and their addresses count as verified. A change that removes
//! a way to sign in ends the user's sessions in the same log entry.

use std::collections::HashSet;
use std::sync::Arc;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use sojourn_base::clock::Millis;
use sojourn_base::error::{Error, Result};
use sojourn_base::text::text;
use sojourn_passwords::Requester;
use sojourn_passwords::rules::PLACEHOLDER_PASSWORD;
use sojourn_store::decide::Op;
use sojourn_store::state::{Attributes, ChangeKind, NewUser, UserChange, UserEdit, UserRow};

use super::Administration;
use crate::account_changes::account_view::{AccountOverview, AccountView};
use crate::actor::Actor;
use crate::audit::security_log::event::{AccountChange, Event};
use crate::authentication::factors::Factors;
use crate::authentication::providers::Providers;
use crate::email::outbox::MailKind;
use crate::users::group_names::normalize_groups;
use crate::users::user_store::changes::all_sessions_of;
use crate::{AdminAction, SignUp, User};

/// How often, and in which intervals, an operator's command looks whether a mail was sent. A node
/// tries for 15 seconds to reach the mail server.
const MAIL_CHECKS_MAX: usize = 80;
const MAIL_CHECK_INTERVAL: Duration = Duration::from_millis(250);

/// A new account, created by an operator.
#[derive(Default)]
pub struct OperatorSignUp {
    pub form: SignUp,
    pub admin: bool,
    pub attributes: Attributes,
    pub groups: Vec<String>,
}

/// What became of a mail that was just queued.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum MailDelivery {
    /// The mail server has accepted it.
    Accepted,
    /// The mail was not sent yet.
    Waiting,
    /// The mail could not be sent, for this reason. The node tries again.
    Failed(String),
    /// The mail server refused the mail for good, for this reason.
    Refused(String),
}

impl Administration {
    /// Creates an account. With an empty password, the user can sign in only after a link has set
    /// one.
    ///
    /// # Errors
    /// `Invalid`, `Conflict`.
    pub async fn add_account(&self, account: OperatorSignUp) -> Result<Arc<User>> {
        let mut form = account.form;
        let edit = self.accounts.normalize_edit(UserEdit {
            username: Some(form.username.clone()).filter(|name| !name.is_empty()),
            attributes: account.attributes,
            add_groups: account.groups,
            ..UserEdit::default()
        })?;
        let has_password = !form.password.is_empty();
        if !has_password {
            PLACEHOLDER_PASSWORD.clone_into(&mut form.password);
        }
        let (user, password) = self.accounts.validate_sign_up(form)?;
        let requester = Requester {
            email: &user.email,
            address: None,
            is_known: true,
        };
        let password_hash = if has_password {
            self.hash_pool.hash(&password, requester).await?
        } else {
            String::new()
        };
        let user = NewUser {
            password_hash,
            admin: account.admin,
            approved: true,
            verified: true,
            ..user
        };
        let id = user.id.clone();
        let event = Event::AccountChanged(Actor::Operator, &id, AccountChange::Add);
        self.accounts.add_user(user, &edit, event).await
    }

    /// Whether there is an admin who can sign in.
    ///
    /// # Errors
    /// `Internal`.
    pub async fn has_active_admin(&self) -> Result<bool> {
        self.users.query(|users| users.has_active_admin()).await
    }

    /// The number of accounts.
    ///
    /// # Errors
    /// `Internal`.
    pub async fn count_accounts(&self) -> Result<u64> {
        self.users.query(|users| users.count()).await
    }

    /// The ids of the users who must add a second factor: `users.mfa` demands one, and they have
    /// none that counts.
    ///
    /// # Errors
    /// `Internal`.
    pub(crate) async fn find_missing_factors(
        &self,
        users: &[Arc<User>],
    ) -> Result<HashSet<String>> {
        let demanded = users
            .iter()
            .filter(|user| !user.disabled && self.config.demands_second_factor(user));
        let demanded: Vec<String> = demanded.map(|user| user.id.clone()).collect();
        if demanded.is_empty() {
            return Ok(HashSet::new());
        }
        self.users
            .query(move |users| {
                let mut missing = HashSet::new();
                for id in demanded {
                    let factors = users.factors_of(&id)?;
                    if !factors
                        .iter()
                        .any(|factor| factor.confirmed && !factor.is_recovery_codes())
                    {
                        missing.insert(id);
                    }
                }
                Ok(missing)
            })
            .await
    }

    /// The user with this address.
    ///
    /// # Errors
    /// `NotFound`, `Invalid`.
    pub async fn find_account(&self, address: &str) -> Result<Arc<User>> {
        Ok(self.users.require_account(address).await?.user.clone())
    }

    /// The account with this address, its factors and its sessions.
    ///
    /// # Errors
    /// `NotFound`, `Invalid`.
    pub async fn find_account_overview(&self, address: &str) -> Result<AccountOverview> {
        self.describe_account(&*self.users.require_account(address).await?)
            .await
    }

    pub(super) async fn describe_account(&self, row: &UserRow) -> Result<AccountOverview> {
        let user = &row.user;
        let missing = self
            .find_missing_factors(std::slice::from_ref(user))
            .await?;
        Ok(AccountOverview {
            account: AccountView {
                directory: self.ldap.find_provider(&user.id).await?,
                ..AccountView::of(row, !missing.is_empty())
            },
            is_provisionally_disabled: user.is_provisionally_disabled(),
            factors: self.factors.factors_of(&user.id).await?,
            providers: self.providers.describe_provider_accounts(&user.id).await?,
            sessions: self.sessions.list_sessions_of(user, None),
            history: self.accounts.describe_history(&user.id).await?,
        })
    }

    /// These accounts as people see them.
    pub(super) async fn view_accounts(&self, rows: &[UserRow]) -> Result<Vec<AccountView>> {
        let users: Vec<Arc<User>> = rows.iter().map(|row| row.user.clone()).collect();
        let missing = self.find_missing_factors(&users).await?;
        let view = |row: &UserRow| AccountView::of(row, missing.contains(&row.user.id));
        Ok(rows.iter().map(view).collect())
    }

    /// Mails the user a link that sets a new password, and waits some seconds for the mail server.
    ///
    /// # Errors
    /// `NotFound`, `Invalid`; `Conflict` if mail is off or the account is disabled; `RateLimited`.
    pub async fn mail_recovery_link(&self, address: &str) -> Result<MailDelivery> {
        let row = self.users.require_account(address).await?;
        check_is_enabled(&row.user)?;
        self.ldap.check_is_local(&row.user.id).await?;
        if !self.outbox.is_enabled() {
            let hint = "set mail.smtp, or print the link and hand it over";
            return Err(Error::Conflict(
                format!("no mail server is configured\nhint: {hint}").into(),
            ));
        }
        let since = self.log.now();
        self.outbox
            .queue_mail(MailKind::Recover, &row.user.email, Some(&row.user.id))
            .await?;
        let event = Event::AccountChanged(
            Actor::Operator,
            &row.user.id,
            AccountChange::SendRecoveryLink,
        );
        self.recorder.queue(event);
        Ok(self.wait_for_delivery(&row.user.email, since).await)
    }

    /// Waits until the mail that was queued for this address after `since` was sent or has failed.
    async fn wait_for_delivery(&self, email: &str, since: Millis) -> MailDelivery {
        for _ in 0..MAIL_CHECKS_MAX {
            let mut mails = self.outbox.find_waiting_mails(email);
            mails.retain(|(_, mail)| mail.queued_at >= since);
            match mails.pop() {
                None => return MailDelivery::Accepted,
                Some((_, mail)) if mail.is_refused => return MailDelivery::Refused(mail.error),
                Some((_, mail)) if mail.attempts > 0 => return MailDelivery::Failed(mail.error),
                Some(_) => tokio::time::sleep(MAIL_CHECK_INTERVAL).await,
            }
        }
        MailDelivery::Waiting
    }

    /// Deletes an account and ends its sessions.
    ///
    /// # Errors
    /// `NotFound`; `Conflict` if the directory would add it again.
    pub async fn delete_account(&self, address: &str) -> Result<()> {
        let row = self.users.require_account(address).await?;
        self.apply_action(Actor::Operator, &row.user, AdminAction::Delete)
            .await
    }

    /// Replaces the account's groups.
    ///
    /// # Errors
    /// `NotFound`; `Invalid` for a malformed group name or too many groups.
    pub async fn set_account_groups(&self, address: &str, groups: Vec<String>) -> Result<()> {
        let groups = normalize_groups(groups)?;
        let user = self.users.require_account(address).await?.user.id.clone();
        let change = UserChange::SetGroups {
            user: user.clone(),
            groups,
        };
        let op = Op::ChangeUser { change, end: None };
        self.admins
            .submit_change(
                Actor::Operator,
                op,
                &user,
                AccountChange::SetGroups,
                ChangeKind::SetGroups,
            )
            .await
    }

    /// Replaces the account's password, and ends its sessions, tokens and connections with
    /// providers.
    ///
    /// # Errors
    /// `NotFound`, `Invalid`.
    pub async fn set_account_password(&self, address: &str, password: &str) -> Result<()> {
        let row = self.users.require_account(address).await?;
        self.ldap.check_is_local(&row.user.id).await?;
        self.accounts.check_password(password, &row.user.email)?;
        let hash = self
            .hash_pool
            .hash(
                password,
                Requester {
                    email: &row.user.email,
                    address: None,
                    is_known: true,
                },
            )
            .await?;
        let before = self.factors.read_credentials(&row.user).await?;
        let user = row.user.id.clone();
        let change = UserChange::SetPassword {
            user: user.clone(),
            hash,
            only_if: None,
        };
        let change = Providers::with_providers_unlinked(&user, change);
        let change = Factors::without_unconfirmed_factors(&user, change);
        let end = all_sessions_of(user.clone());
        let op = Op::ChangeUser { change, end };
        self.admins
            .submit_change(
                Actor::Operator,
                op,
                &user,
                AccountChange::SetPassword,
                ChangeKind::SetPassword,
            )
            .await?;
        self.factors
            .report_removals(MailKind::PasswordChanged, &row.user, &before)
            .await;
        Ok(())
    }
}

/// Checks that a link to set a password would help the user.
pub(super) fn check_is_enabled(user: &User) -> Result<()> {
    if user.disabled {
        Err(Error::Conflict(text!("refusal-account-disabled")))
    } else {
        Ok(())
    }
}
