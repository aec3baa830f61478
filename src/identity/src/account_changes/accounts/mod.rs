//! Accounts: what people do with their own accounts, from sign-up and recovery to deletion.

pub(crate) mod edit;
pub(crate) mod expiry;
pub(crate) mod history;
mod language;
pub(crate) mod language_tag;
pub(crate) mod links;
pub(crate) mod own_account;
pub(crate) mod own_password;
mod recovery;
mod step_up_email;
pub(crate) mod verification;

use std::sync::Arc;

use sojourn_base::error::{Error, Result};
use sojourn_base::text::text;
use sojourn_passwords::HashPool;
use sojourn_passwords::{Requester, rules};
use sojourn_store::replicated_log::ReplicatedLog;
use sojourn_store::state::{NewUser, State, UserChange, UserEdit};

use crate::account_changes::invitations::Invitations;
use crate::actor::Actor;
use crate::audit::security_log::SecurityLog;
use crate::audit::security_log::event::{AccountChange, Event};
use crate::authentication::factors::Factors;
use crate::authentication::providers::Providers;
use crate::authentication::session_renewal::SessionRenewal;
use crate::authentication::signin::SignIn;
use crate::email::mail_links::MailLinks;
use crate::email::outbox::Outbox;
use crate::ldap::Ldap;
use crate::local::live_config::LiveConfig;
use crate::local::uuid_v7::new_uuid;
use crate::sessions::Sessions;
use crate::tokens::access_tokens::AccessTokens;
use crate::users::admins::Admins;
use crate::users::email_address::normalize_email;
use crate::users::rate_limit::RateLimits;
use crate::users::user_store::UserStore;
use crate::users::user_store::changes::check_user_outcome;
use crate::{Client, Profile, User, Visitor, users::person_name, users::rate_limit};

/// A sign-up form, not yet validated.
#[derive(Clone, Default)]
pub struct SignUp {
    pub email: String,
    pub password: String,
    pub profile: Profile,
    /// Counts only if `users.signup_username` asks for it.
    pub username: String,
}

/// What people do with their own accounts, from sign-up to deletion.
pub struct Accounts {
    pub(crate) state: Arc<State>,
    pub(crate) log: Arc<dyn ReplicatedLog>,
    pub(crate) hash_pool: Arc<HashPool>,
    pub(crate) config: Arc<LiveConfig>,
    pub(crate) security_log: Arc<SecurityLog>,
    pub(crate) users: Arc<UserStore>,
    pub(crate) rate_limits: Arc<RateLimits>,
    pub(crate) admins: Arc<Admins>,
    pub(crate) sessions: Arc<Sessions>,
    pub(crate) mail_links: Arc<MailLinks>,
    pub(crate) outbox: Arc<Outbox>,
    pub(crate) ldap: Arc<Ldap>,
    pub(crate) tokens: Arc<AccessTokens>,
    pub(crate) renewal: Arc<SessionRenewal>,
    pub(crate) factors: Arc<Factors>,
    pub(crate) sign_in: Arc<SignIn>,
    pub(crate) providers: Arc<Providers>,
    pub(crate) invitations: Arc<Invitations>,
}

impl Accounts {
    /// Creates an account at once. With mail, [`Accounts::request_sign_up`] comes first instead.
    ///
    /// # Errors
    /// `BadRequest` if a field is empty; `Invalid` for the address, password or names; `Conflict`
    /// if the address is taken, or if the account would make its invitation unusable;
    /// `Forbidden` if sign-up is closed or needs a mailed link; `RateLimited`.
    pub async fn sign_up(&self, form: SignUp, client: &Client) -> Result<Arc<User>> {
        self.check_sign_up_is_open()?;
        if self.outbox.is_enabled() {
            return Err(Error::Forbidden(text!("refusal-signup-needs-link")));
        }
        let edit = self.read_chosen_username(&form.username)?;
        let (user, password) = self.validate_sign_up(form)?;
        let requester = Requester {
            email: &user.email,
            address: Some(client.address),
            is_known: false,
        };
        self.hash_pool.check_capacity(requester)?;
        self.rate_limits.consume_sign_up_attempt(client).await?;
        // a taken address is reported only after the hash, so that a client that disconnects early
        // learns nothing
        let hashed = self.hash_pool.hash(&password, requester).await;
        let added = match hashed {
            Ok(_) if self.would_displace_invitation(&user).await? => {
                Err(Error::Conflict(text!("refusal-invited-needs-link")))
            }
            Ok(password_hash) => {
                let user = NewUser {
                    password_hash,
                    ..user
                };
                let id = user.id.clone();
                let event = Event::SignedUp(&id, client.address);
                self.add_user(user, &edit, event).await
            }
            Err(error) => Err(error),
        };
        let keys = rate_limit::sign_up_keys(client);
        self.rate_limits.refund_if_overloaded(added, keys).await
    }

    /// Whether the address is invited, and the invited person could not replace this unconfirmed account.
    async fn would_displace_invitation(&self, user: &NewUser) -> Result<bool> {
        if !user.approved {
            return Ok(false);
        }
        let invitation = self.invitations.find_open_invitation(&user.email).await?;
        Ok(invitation.is_some())
    }

    /// Validates a sign-up form. Returns the user, still without a password hash, and the password.
    pub(crate) fn validate_sign_up(&self, form: SignUp) -> Result<(NewUser, String)> {
        if form.email.trim().is_empty() || form.password.is_empty() {
            return Err(Error::BadRequest(text!("refusal-fields-missing")));
        }
        let email = normalize_email(&form.email)?;
        self.check_password(&form.password, &email)?;
        let user = NewUser {
            id: new_uuid(self.log.now()),
            profile: form.profile.try_map(person_name::normalize)?,
            email,
            password_hash: String::new(),
            created_at: self.log.now(),
            admin: false,
            approved: self.config.load().users.auto_approve,
            verified: false,
        };
        Ok((user, form.password))
    }

    pub(crate) fn check_password(&self, password: &str, email: &str) -> Result<()> {
        let settings = self.config.load();
        let host = settings.public_url.host();
        let site_name = settings.branding.name.as_str();
        let min_chars = settings.users.password_min;
        rules::check_password(
            password,
            &rules::PasswordContext {
                min_chars,
                email,
                host,
                site_name,
            },
        )
    }

    pub(crate) async fn add_user(
        &self,
        user: NewUser,
        edit: &UserEdit,
        event: Event<'_>,
    ) -> Result<Arc<User>> {
        let id = user.id.clone();
        self.check_username_is_free(&id, edit).await?;
        self.users
            .apply_user_change(edit::add_change(user, edit), None, event)
            .await?;
        self.users.load(id).await
    }

    /// Changes what the visitor says about themselves.
    ///
    /// # Errors
    /// As for [`Visitor::require_account_cookie`]; `Invalid`.
    pub async fn set_profile(&self, visitor: &Visitor, profile: &Profile) -> Result<Arc<User>> {
        let (user, _) = visitor.require_account_cookie()?;
        self.ldap.check_is_local(&user.id).await?;
        if profile.first_name.trim().is_empty() {
            return Err(Error::Invalid {
                field: "first_name",
                message: text!("refusal-first-name-missing"),
            });
        }
        let change = UserChange::SetNames {
            user: user.id.clone(),
            profile: profile.try_map(person_name::normalize)?,
        };
        let event = Event::AccountChanged(Actor::User(user), &user.id, AccountChange::Edit);
        check_user_outcome(
            self.users
                .change_user_if_signed_in(visitor, change, None, event)
                .await?,
        )?;
        self.users.load(user.id.clone()).await
    }
}

#[cfg(test)]
mod tests;
