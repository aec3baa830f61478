//! One-time links: set a password or create the first admin.
//!
//! The token is random and shown once. The database stores its digest, which is valid for an hour
//! of cluster time. Using a link and its effect are one change, so it works only once, on any node.
//! A link for the first admin is refused once there is an admin. A used link signs its user in,
//! because it proves as much as the password that was just set.
//!
//! A link that an admin hands over ends with the admin's role (`admin_role`). Its token names the
//! role after a dot. Nobody can change that, because the stored digest covers the whole token.
//!
//! People press buttons twice, and the browser shows only the second answer. So if another request
//! has just used the link for the same password, this one signs in, too.

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use sha2::{Digest as _, Sha256};
use sojourn_base::error::{Error, ObjectKind, Result};
use sojourn_base::text::text;
use sojourn_base::{limits, random};
use sojourn_passwords::Requester;
use sojourn_store::decide::{Condition, Op};
use sojourn_store::state::{ChangeKind, LinkUse, NewUser, UserChange, codec};

use super::Accounts;
use crate::account_changes::one_time_link::{OneTimeLink, OneTimeLinkPurpose};
use crate::actor::Actor;
use crate::audit::security_log::event::{AccountChange, Event};
use crate::authentication::factors::Factors;
use crate::authentication::providers::Providers;
use crate::email::outbox::MailKind;
use crate::permission::Permission;
use crate::users::admins::role::AdminRole;
use crate::users::email_address::normalize_email;
use crate::users::user_store::changes::{all_sessions_of, check_user_outcome};
use crate::{AuthMethod, Browser, PasswordSignIn, SessionGrant, SignInStep, SignUp};

/// The purpose of a one-time link.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum LinkPurpose {
    /// Creates the first admin.
    FirstAdmin,
    /// Sets the password of the account with this address.
    SetPassword {
        email: String,
        /// Whether the account has a second factor. If so, using the link does not sign the user
        /// in.
        has_second_factor: bool,
        is_admin: bool,
    },
}

/// A link that works after its change was applied.
pub struct NewLink {
    pub link: OneTimeLink,
    pub change: UserChange,
}

impl Accounts {
    /// Creates a link for the first admin; `None` if there is an admin.
    ///
    /// # Errors
    /// `Unavailable`, `OutcomeUnknown`.
    pub async fn create_first_admin_link(&self) -> Result<Option<OneTimeLink>> {
        if self.has_admin().await? {
            return Ok(None);
        }
        // another node may create the first admin meanwhile
        let NewLink { link, change } = self.new_link(LinkUse::FirstAdmin, None);
        match self
            .users
            .apply_user_change(change, None, Event::FirstAdminLinkMade)
            .await
        {
            Ok(()) => Ok(Some(link)),
            Err(Error::Conflict(_)) => Ok(None),
            Err(e) => Err(e),
        }
    }

    /// Whether there is an admin.
    ///
    /// # Errors
    /// `Internal`.
    pub async fn has_admin(&self) -> Result<bool> {
        self.users.query(|users| users.has_admin()).await
    }

    /// Creates a link that sets the password of the account with this address.
    ///
    /// # Errors
    /// `NotFound` if no account has the address; `Invalid` if it is malformed.
    pub async fn create_password_link(&self, address: &str) -> Result<OneTimeLink> {
        let row = self.users.require_account(address).await?;
        self.ldap.check_is_local(&row.user.id).await?;
        let usage = LinkUse::SetPassword(row.user.id.clone());
        let NewLink { link, change } = self.new_link(usage, None);
        let op = Op::ChangeUser { change, end: None };
        self.admins
            .submit_change(
                Actor::Operator,
                op,
                &row.user.id,
                AccountChange::SendRecoveryLink,
                ChangeKind::MadeLink,
            )
            .await
            .map(|()| link)
    }

    /// Makes a link, which ends with this role.
    pub(crate) fn new_link(&self, usage: LinkUse, role: Option<&AdminRole>) -> NewLink {
        let mut token = random::token::<32>();
        if let Some(role) = role {
            token = format!("{token}.{}", URL_SAFE_NO_PAD.encode(codec::encode(role)));
        }
        let now = self.log.now();
        let lifetime = i64::try_from(limits::LINK_LIFETIME.as_millis()).unwrap_or(i64::MAX);
        let expires_at = now.saturating_add(lifetime);
        let url = format!("{}/link/{token}", self.config.load().public_url);
        let link = OneTimeLink {
            url,
            expires_at: self.log.to_date(expires_at),
            purpose: match usage {
                LinkUse::FirstAdmin => OneTimeLinkPurpose::FirstAdmin,
                LinkUse::SetPassword(_) => OneTimeLinkPurpose::SetPassword,
            },
        };
        NewLink {
            link,
            change: UserChange::AddLink {
                digest: digest_link_token(&token),
                usage,
                expires_at,
                now,
            },
        }
    }

    /// The purpose of a one-time link.
    ///
    /// # Errors
    /// `NotFound` if the link is unknown, used or expired.
    pub async fn find_link_purpose(&self, token: &str) -> Result<LinkPurpose> {
        match self.find_link_use(token).await? {
            LinkUse::FirstAdmin if self.has_admin().await? => {
                Err(Error::NotFound(ObjectKind::Link))
            }
            LinkUse::FirstAdmin => Ok(LinkPurpose::FirstAdmin),
            LinkUse::SetPassword(user) => {
                let user = self
                    .users
                    .load(user)
                    .await
                    .map_err(|_| Error::NotFound(ObjectKind::Link))?;
                let has_second_factor = self.sign_in.find_second_factors(&user.id).await?.is_some();
                Ok(LinkPurpose::SetPassword {
                    email: user.email.clone(),
                    has_second_factor,
                    is_admin: Permission::Manage.is_held_by(&user),
                })
            }
        }
    }

    async fn find_link_use(&self, token: &str) -> Result<LinkUse> {
        let digest = digest_link_token(token);
        let find = || {
            let now = self.log.now();
            self.users.query(move |users| users.find_link(&digest, now))
        };
        // the link may have been created or used on another node just now
        let found = self
            .log
            .read_fresh(find)
            .await?
            .ok_or(Error::NotFound(ObjectKind::Link))?;
        // the account may have been linked to its entry since
        if let LinkUse::SetPassword(user) = &found
            && self.ldap.manages(user).await?
        {
            return Err(Error::NotFound(ObjectKind::Link));
        }
        self.admins
            .find_role_conditions(&read_role(token)?)
            .await
            .map(|_| found)
    }

    /// Sets a password by one-time link, ends the user's sessions, tokens and connections with
    /// providers, and signs them in. `None` as for [`crate::SignIn::without_password`].
    ///
    /// # Errors
    /// `NotFound` as for [`Accounts::find_link_purpose`]; `BadRequest` without a password;
    /// `Invalid`; `Conflict` if the account has changed meanwhile.
    pub async fn redeem_password_link(
        &self,
        token: &str,
        password: &str,
        browser: Browser<'_>,
    ) -> Result<Option<SessionGrant>> {
        let address = browser.client.address;
        let LinkUse::SetPassword(id) = self.find_link_use(token).await? else {
            return Err(Error::NotFound(ObjectKind::Link));
        };
        // read before the link is found again: if another request uses it from now on, the epoch
        // rises
        let now = self.log.now();
        let epoch = self.state.epoch(&id, now);
        self.find_link_use(token).await?;
        let user = self
            .users
            .load(id)
            .await
            .map_err(|_| Error::NotFound(ObjectKind::Link))?;
        if password.is_empty() {
            return Err(Error::BadRequest(text!("refusal-fields-missing")));
        }
        self.check_password(password, &user.email)?;
        let requester = Requester {
            email: &user.email,
            address: Some(address),
            is_known: true,
        };
        let hash = self.hash_pool.hash(password, requester).await?;
        let before = self.factors.read_credentials(&user).await?;
        // valid if it was valid when this request began
        let change = UserChange::SpendLink {
            digest: digest_link_token(token),
            user: user.id.clone(),
            hash,
            now,
        };
        let change = Providers::with_providers_unlinked(&user.id, change);
        let change = Factors::without_unconfirmed_factors(&user.id, change);
        let op = Op::ChangeUser {
            change,
            end: all_sessions_of(user.id.clone()),
        };
        match self
            .spend_password_link(
                token,
                Condition::Epoch {
                    user: user.id.clone(),
                    epoch,
                },
                op,
                Event::PasswordSetByLink(&user.id, address),
            )
            .await
        {
            // sessions have not ended
            Err(Error::NotSignedIn) => {
                return self
                    .repeat_password_link(token, &user.email, password, browser)
                    .await;
            }
            spent => spent?,
        }
        self.factors
            .report_removals(MailKind::PasswordChanged, &user, &before)
            .await;
        self.sign_in
            .without_password(&user, AuthMethod::Link, browser)
            .await
    }

    /// Submits the use of a link.
    ///
    /// # Errors
    /// `NotSignedIn` if `unchanged` does not hold, or if the role of the admin who made the link
    /// has just ended.
    async fn spend_password_link(
        &self,
        token: &str,
        unchanged: Condition,
        op: Op,
        event: Event<'_>,
    ) -> Result<()> {
        let mut conditions = self.admins.find_role_conditions(&read_role(token)?).await?;
        conditions.push(unchanged);
        let op = Op::When {
            conditions,
            op: Box::new(op),
            change: None,
        };
        check_user_outcome(self.users.submit_user_change(op, event).await?)
    }

    /// Answers a request with a link that another one has just used.
    async fn repeat_password_link(
        &self,
        token: &str,
        email: &str,
        password: &str,
        browser: Browser<'_>,
    ) -> Result<Option<SessionGrant>> {
        self.log.refresh().await?;
        match self.find_link_use(token).await {
            Ok(_) => Err(Error::Conflict(text!("refusal-account-changed"))),
            Err(error @ Error::NotFound(_)) => {
                self.sign_in_after_repetition(email, password, error, browser)
                    .await
            }
            Err(error) => Err(error),
        }
    }

    /// Signs in someone whose other request has just used the same link and set the same password.
    /// Returns `refusal` if the account has another one. The caller has checked that the link was
    /// valid when this request began, so nobody can guess passwords here.
    pub(super) async fn sign_in_after_repetition(
        &self,
        email: &str,
        password: &str,
        refusal: Error,
        browser: Browser<'_>,
    ) -> Result<Option<SessionGrant>> {
        let row = self.users.find_by_email(email.to_owned()).await?;
        let requester = Requester {
            email,
            address: Some(browser.client.address),
            is_known: true,
        };
        match self.sign_in.verify_password(row, password, requester).await {
            Ok(verified) => {
                self.sign_in
                    .without_password(&verified.row.user, AuthMethod::Link, browser)
                    .await
            }
            Err(Error::InvalidCredentials) => Err(refusal),
            Err(error) => Err(error),
        }
    }

    /// Creates the first admin by one-time link, approved and with a verified address, and signs
    /// them in. If the address has an account, that account becomes the admin, and the form must
    /// contain its password. `None` as for [`crate::SignIn::without_password`].
    ///
    /// # Errors
    /// `NotFound` as for [`Accounts::find_link_purpose`]; `Conflict` if there is an admin;
    /// `BadRequest`; `Invalid`; for an existing account those of [`crate::SignIn::with_password`], and
    /// `Conflict` if it has a second factor.
    pub async fn redeem_first_admin_link(
        &self,
        token: &str,
        form: SignUp,
        browser: Browser<'_>,
    ) -> Result<Option<SessionGrant>> {
        if self.find_link_use(token).await? != LinkUse::FirstAdmin {
            return Err(Error::NotFound(ObjectKind::Link));
        }
        if self
            .users
            .find_by_email(normalize_email(&form.email).unwrap_or_default())
            .await?
            .is_some()
        {
            return self
                .promote_to_first_admin(token, form, browser)
                .await
                .map(Some);
        }
        let address = browser.client.address;
        let (user, password) = self.validate_sign_up(form)?;
        let requester = Requester {
            email: &user.email,
            address: Some(address),
            is_known: true,
        };
        let password_hash = self.hash_pool.hash(&password, requester).await?;
        let user = NewUser {
            password_hash,
            admin: true,
            approved: true,
            verified: true,
            ..user
        };
        let id = user.id.clone();
        let email = user.email.clone();
        let change = UserChange::SpendAdminLink {
            digest: digest_link_token(token),
            user,
            now: self.log.now(),
        };
        let event = Event::FirstAdminCreated(&id, address);
        match self.users.apply_user_change(change, None, event).await {
            Err(refusal @ (Error::NotFound(ObjectKind::Link) | Error::Conflict(_))) => {
                return self
                    .sign_in_after_repetition(&email, &password, refusal, browser)
                    .await;
            }
            added => added?,
        }
        self.sign_in
            .without_password(&*self.users.load(id).await?, AuthMethod::Link, browser)
            .await
    }

    async fn promote_to_first_admin(
        &self,
        token: &str,
        form: SignUp,
        browser: Browser<'_>,
    ) -> Result<SessionGrant> {
        // before the sign-in, which begins a session and ends that of the browser
        if self.has_admin().await? {
            return Err(Error::Conflict(text!("refusal-admin-exists")));
        }
        let credentials = PasswordSignIn {
            email: form.email,
            password: form.password,
        };
        let (user, grant) = match self
            .sign_in
            .with_password(credentials, browser.visitor, browser.client)
            .await?
        {
            SignInStep::SignedIn(user, grant) => (user, grant),
            SignInStep::SecondFactor(_) => {
                let why = text!("refusal-admin-has-factor");
                return Err(Error::Conflict(why));
            }
        };
        let change = UserChange::SpendAdminLinkFor {
            digest: digest_link_token(token),
            user: user.id.clone(),
            now: self.log.now(),
        };
        let event = Event::PromotedToFirstAdmin(&user.id, browser.client.address);
        match self.users.apply_user_change(change, None, event).await {
            // another request of this user has just done it
            Err(_) if Permission::Manage.is_held_by(&*self.users.load(user.id.clone()).await?) => {
                return Ok(grant);
            }
            promoted => promoted?,
        }
        Ok(grant)
    }
}

/// The role of the admin who made a link; empty if it was a command.
fn read_role(token: &str) -> Result<AdminRole> {
    let Some((_, role)) = token.split_once('.') else {
        return Ok(AdminRole::default());
    };
    let frame = URL_SAFE_NO_PAD
        .decode(role)
        .map_err(|_| Error::NotFound(ObjectKind::Link))?;
    codec::decode(&frame).map_err(|_| Error::NotFound(ObjectKind::Link))
}

fn digest_link_token(token: &str) -> [u8; 32] {
    Sha256::digest(token).into()
}
