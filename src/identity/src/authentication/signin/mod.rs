//! Sign-in with a password, and what every sign-in has in common.
//!
//! Known and unknown email addresses are treated alike: the attempt is counted, a hash is computed
//! (a dummy one if needed), the answer is the same, and a refusal takes as long as the slowest one.
//! See `HashPool::verify` for what this cannot hide. The user's epoch is read before the password
//! is verified, so that a password change, a new second factor or a sign-out everywhere in between
//! wins.
//!
//! If the account requires MFA, the password only leads to the second factor (`second_factor`).
//! `passkey` signs in without a password, `provider` after a sign-in at an identity provider,
//! `without_password` after a sign-up or a link. `step_up` re-authenticates users who are already
//! signed in. `own_form` has the rules for sign-ins that an app relays.
//!
//! For an account that is linked to an LDAP directory, each of them also asks the directory.
//!
//! An account is identified by its email address or its user name, both normalized. Attempts
//! are counted for each of the two: a common count would tell strangers that they belong together.
//! Windows logon names have any number of spellings. They share a further count with the user name,
//! whose wait is never shown.

mod own_form;
mod passkey;
pub(crate) mod provider;
pub(crate) mod second_factor;
pub(crate) mod step_up;
mod without_password;

use std::sync::Arc;
use std::time::Duration;

use second_factor::{PendingContent, PendingSignIn};
use sojourn_base::error::{Error, Result};
use sojourn_base::limits;
use sojourn_base::text::text;
use sojourn_passwords::HashPool;
use sojourn_passwords::Requester;
use sojourn_store::replicated_log::ReplicatedLog;
use sojourn_store::state::{AuthMethods, FactorKind, State, UserChange, UserRow};
use tokio::time::Instant;

use crate::audit::recorder::Recorder;
use crate::audit::security_log::SecurityLog;
use crate::audit::security_log::event::Event;
use crate::authentication::checked_authentication::CheckedAuthentication;
use crate::authentication::factors::Factors;
use crate::authentication::providers::kept_tokens::ProviderTokens;
use crate::authentication::session_renewal::SessionRenewal;
use crate::email::outbox::MailKind;
use crate::email::outbox::Outbox;
use crate::ldap::{Ldap, LogonName, PasswordVerdict};
use crate::local::live_config::LiveConfig;
use crate::local::metrics::{Refusal, count_sign_in, count_unknown_account};
use crate::local::sealed::Sealer;
use crate::sessions::{NewSession, ProvedUser, SessionGrant};
use crate::users::email_address::normalize_email;
use crate::users::rate_limit::RateLimits;
use crate::users::rate_limit::{ConsumedAttempt, DeviceAccount, DeviceTrust};
use crate::users::user_store::UserStore;
use crate::users::username::normalize_username;
use crate::{AuthMethod, Browser, Client, User, UserOutcome, Visitor};

/// A sign-in form, not yet validated.
#[derive(Clone)]
pub struct PasswordSignIn {
    /// The address, or the user name.
    pub email: String,
    pub password: String,
}

/// The result of a correct password.
#[derive(Debug)]
pub enum SignInStep {
    /// The user is signed in.
    SignedIn(Arc<User>, SessionGrant),
    /// The account demands a second factor, which must follow.
    SecondFactor(PendingSignIn),
}

/// The kinds of second factors that an account has.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct SecondFactors {
    pub has_totp: bool,
    pub has_passkey: bool,
    pub has_recovery_codes: bool,
}

/// A user whose password was verified.
pub(crate) struct VerifiedUser {
    pub row: Arc<UserRow>,
    /// Whether the stored hash should be replaced.
    needs_rehash: bool,
    /// The epoch after the directory was asked, which may have advanced it.
    later_epoch: Option<u64>,
}

/// Signs people in, and lets them re-authenticate.
pub struct SignIn {
    pub(crate) config: Arc<LiveConfig>,
    pub(crate) state: Arc<State>,
    pub(crate) log: Arc<dyn ReplicatedLog>,
    pub(crate) hash_pool: Arc<HashPool>,
    pub(crate) security_log: Arc<SecurityLog>,
    pub(crate) sealer: Arc<Sealer>,
    pub(crate) recorder: Arc<Recorder>,
    pub(crate) users: Arc<UserStore>,
    pub(crate) rate_limits: Arc<RateLimits>,
    pub(crate) outbox: Arc<Outbox>,
    pub(crate) ldap: Arc<Ldap>,
    pub(crate) provider_tokens: Arc<ProviderTokens>,
    pub(crate) renewal: Arc<SessionRenewal>,
    pub(crate) factors: Arc<Factors>,
}

impl SignIn {
    /// Counts the attempt, verifies the password, and begins a session unless a second factor must
    /// follow. The browser's previous session ends.
    ///
    /// The first and the last step are writes to the log. One more between them may replace an old
    /// password hash, and one after them may queue a mail about a new browser.
    ///
    /// # Errors
    /// `InvalidCredentials` if the address or the password is wrong; `RateLimited`; `BadRequest` if
    /// a field is empty; `Invalid` if the directory demands a new password.
    pub async fn with_password(
        &self,
        form: PasswordSignIn,
        visitor: &Visitor,
        client: &Client,
    ) -> Result<SignInStep> {
        self.with_password_via(None, form, Browser { visitor, client })
            .await
    }

    /// Like [`Self::with_password`]. `app` names the app that relays the sign-in from its own form, if any.
    ///
    /// # Errors
    /// Also `Forbidden` if the password is right, but the user must use our sign-in page.
    pub async fn with_password_via(
        &self,
        app: Option<&str>,
        form: PasswordSignIn,
        browser: Browser<'_>,
    ) -> Result<SignInStep> {
        let client = browser.client;
        if form.email.trim().is_empty() || form.password.is_empty() {
            return Err(Error::BadRequest(text!("refusal-fields-missing")));
        }
        if form.password.len() > limits::PASSWORD_BYTES_MAX {
            // no account has such a long password, so there is nothing to count
            return Err(Error::InvalidCredentials);
        }
        // an invalid address belongs to no account and is treated like an unknown one; its case is
        // kept, because folding could turn it into another user's address
        let email = normalize_email(&form.email)
            .or_else(|_| normalize_username(&form.email))
            .unwrap_or_else(|_| form.email.trim().to_owned());
        let device_key = self
            .rate_limits
            .find_device_attempts_key(&email, client)
            .await?;
        let requester = Requester {
            email: &email,
            address: Some(client.address),
            is_known: device_key.is_some(),
        };
        self.hash_pool.check_capacity(requester)?;
        let mut consumed = self
            .rate_limits
            .consume_password_attempt(&email, client, device_key)
            .await?;
        let result = self
            .run_password_step(app, &form, requester, &mut consumed, browser)
            .await;
        self.rate_limits
            .refund_if_overloaded(result, consumed.keys())
            .await
    }

    /// Verifies the password after the attempt was counted. Then begins the session, or asks for
    /// the second factor.
    async fn run_password_step(
        &self,
        app: Option<&str>,
        form: &PasswordSignIn,
        mut requester: Requester<'_>,
        consumed: &mut ConsumedAttempt,
        browser: Browser<'_>,
    ) -> Result<SignInStep> {
        // needs no freshness check: this node has already applied the counted attempt, so its state
        // is current
        let (mut row, mut epoch) = self.find_user_and_epoch_by_login(requester.email).await?;
        let started = Instant::now();
        if row.is_none() {
            let found = self.find_by_logon_name(&mut requester, consumed, browser.client);
            if let Some(id) = Box::pin(found).await? {
                (row, epoch) = self.find_user_and_epoch_by_id(id).await?;
            }
        } else if let Some(found) = row.clone()
            && found.user.email != requester.email
            && !requester.is_known
            && self.ldap.directory_with_logon_names().is_some()
        {
            let counted = self.rate_limits.extend_password_attempt(
                consumed,
                &found.user.id,
                browser.client,
                None,
            );
            if !counted.await? {
                row = None;
            }
        }
        let user_id = row.as_ref().map(|row| row.user.id.clone());
        let address = browser.client.address;
        let mut counting_time = Duration::ZERO;
        if let Some(app) = app {
            let user = row.as_ref().map(|row| &*row.user);
            let (is_counted, time) = self
                .count_relayed_attempt(app, user, consumed, browser.client)
                .await?;
            counting_time = time;
            // as for an unknown name, because a 429 would reveal the role
            row = row.filter(|_| is_counted);
        }
        let started = started + counting_time;
        let verified = self
            .verify_attempt(row, &form.password, requester, Some(&*consumed), started)
            .await
            .inspect_err(|error| {
                if matches!(error, Error::InvalidCredentials) {
                    Refusal::Password.count();
                    if user_id.is_none() {
                        count_unknown_account();
                        self.recorder.queue_decoy(requester.email, address);
                    }
                    let event = Event::SignInRefused(user_id.as_deref(), address);
                    self.security_log.report(event);
                }
            });
        if app.is_some() && verified.is_err() {
            own_form::delay_refusal(counting_time).await;
        }
        let VerifiedUser {
            row,
            needs_rehash,
            later_epoch,
        } = verified?;
        if app.is_some() {
            let checked = self.check_own_form(&row.user).await;
            if matches!(checked, Err(Error::Forbidden(_))) {
                self.rate_limits
                    .refund_attempts(consumed.refund_alone())
                    .await;
            }
            checked?;
        }
        let epoch = later_epoch.unwrap_or(epoch);
        let rehashed = if needs_rehash {
            self.rehash_password(&row, &form.password, requester).await
        } else {
            None
        };
        let refund = consumed.refund_on_success();
        // read after the epoch: a factor that is added from now on raises it, and the leader then
        // refuses the session
        if let Some(factors) = self.find_second_factors(&row.user.id).await? {
            Event::SecondFactorRequired(&row.user.id, address).log();
            let remember = self.stays_signed_in(&row.user, browser.client);
            let is_known_browser = requester.is_known;
            let content = PendingContent {
                user: row.user.id.clone(),
                epoch,
                remember,
                is_known_browser,
                refund,
                is_by_provider: false,
                held_tokens: String::new(),
            };
            return Ok(SignInStep::SecondFactor(
                self.seal_pending_sign_in(&content, factors),
            ));
        }
        let password_hash = rehashed.unwrap_or_else(|| row.password_hash.clone());
        let row = UserRow {
            user: row.user.clone(),
            password_hash,
        };
        let checked = CheckedAuthentication {
            methods: AuthMethods::PASSWORD,
            conditions: Vec::new(),
            change: None,
        };
        let user = Some(ProvedUser {
            user: &row.user,
            epoch,
            auth_method: AuthMethod::Password,
            checked,
        });
        let new_session = NewSession {
            user,
            refund,
            ..NewSession::default()
        };
        let (user, grant) = self
            .begin_session_and_notify_user(&row, new_session, requester.is_known, browser)
            .await?;
        Ok(SignInStep::SignedIn(user, grant))
    }

    /// The kinds of second factors that a sign-in to this account demands; `None` if the password
    /// is enough. Factors that were never confirmed do not count.
    pub(crate) async fn find_second_factors(&self, user: &str) -> Result<Option<SecondFactors>> {
        let id = user.to_owned();
        let factors = self.users.query(move |users| users.factors_of(&id)).await?;
        if factors.is_empty() {
            return Ok(None);
        }
        let row = self.users.find_by_id(user.to_owned()).await?;
        if row.is_some_and(|row| !self.factors.second_step(&row.user, &factors).is_demanded()) {
            return Ok(None);
        }
        let has = |is_kind: fn(&FactorKind) -> bool| {
            factors.iter().any(|f| f.confirmed && is_kind(&f.kind))
        };
        let found = SecondFactors {
            has_totp: has(|kind| matches!(kind, FactorKind::Totp { .. })),
            has_passkey: has(|kind| matches!(kind, FactorKind::Passkey { .. })),
            has_recovery_codes: has(|kind| matches!(kind, FactorKind::RecoveryCodes { .. })),
        };
        Ok(Some(found).filter(|found| found.has_totp || found.has_passkey))
    }

    /// Begins the session of a user who has proved everything that their account demands. Remembers
    /// the browser, and tells the user if it is a new one.
    async fn begin_session_and_notify_user(
        &self,
        row: &UserRow,
        new_session: NewSession<'_>,
        is_known_browser: bool,
        browser: Browser<'_>,
    ) -> Result<(Arc<User>, SessionGrant)> {
        let client = browser.client;
        let grant = self
            .renewal
            .begin_signed_in_session(new_session, browser)
            .await?;
        Event::SignedIn(&row.user.id, client.address).log();
        let auth = grant.session.meta().authentication();
        count_sign_in(auth.methods);
        self.report_recovery_code(&row.user, auth.methods).await?;
        if !is_known_browser {
            self.report_new_device(&row.user).await?;
        }
        let trust = if auth.has_two_factors() {
            DeviceTrust::TwoFactors
        } else {
            DeviceTrust::Password
        };
        let device_cookie = self.rate_limits.issue_trusted_device_cookie(
            &client.device_cookie,
            DeviceAccount::of(row),
            trust,
        );
        Ok((
            row.user.clone(),
            SessionGrant {
                device_cookie,
                ..grant
            },
        ))
    }

    /// Sends a mail about a sign-in from a new browser. Not on the first day of an account, when
    /// people sign in on all their devices.
    async fn report_new_device(&self, user: &User) -> Result<()> {
        let age_ms_min =
            i64::try_from(limits::NEW_DEVICE_MAIL_ACCOUNT_AGE.as_millis()).unwrap_or(i64::MAX);
        // an address that is not verified may be a stranger's
        if !user.verified || self.log.now().saturating_sub(user.created_at) < age_ms_min {
            return Ok(());
        }
        self.outbox
            .queue_mail(MailKind::NewDevice, &user.email, Some(&user.id))
            .await
    }

    /// Sends a mail if one of these methods is a recovery code.
    async fn report_recovery_code(&self, user: &User, methods: AuthMethods) -> Result<()> {
        if methods.contains(AuthMethods::RECOVERY_CODE) {
            self.outbox
                .queue_mail(MailKind::RecoveryCodeUsed, &user.email, Some(&user.id))
                .await?;
        }
        Ok(())
    }

    /// The row for an address or a user name, and the user's epoch.
    async fn find_user_and_epoch_by_login(
        &self,
        login: &str,
    ) -> Result<(Option<Arc<UserRow>>, u64)> {
        let row = self.users.find_by_login(login.to_owned()).await?;
        // an unknown address has an empty id, so that it costs the second query, too
        self.find_user_and_epoch_by_id(row.map(|row| row.user.id.clone()).unwrap_or_default())
            .await
    }

    /// The ID of the user with this Windows logon name. Counts the attempt for their account, and
    /// notes in `requester` whether the browser has signed in to it before.
    async fn find_by_logon_name(
        &self,
        requester: &mut Requester<'_>,
        consumed: &mut ConsumedAttempt,
        client: &Client,
    ) -> Result<Option<String>> {
        let row = match self.ldap.resolve_logon_name(requester.email).await? {
            LogonName::Of(row) => row,
            LogonName::Unknown => return Ok(None),
            LogonName::Unchecked => {
                let refund = consumed.refund_in_outage();
                self.rate_limits.refund_attempts(refund).await;
                return Ok(None);
            }
        };
        let email = &row.user.email;
        let device_key = self
            .rate_limits
            .find_device_attempts_key(email, client)
            .await?;
        requester.is_known = device_key.is_some();
        let counted =
            self.rate_limits
                .extend_password_attempt(consumed, &row.user.id, client, device_key);
        Ok(counted.await?.then(|| row.user.id.clone()))
    }

    /// The row of a user, and their epoch. Reads the epoch first, because it must be older than the
    /// row whose password or factors are verified: if these are replaced or the account is disabled
    /// after the epoch was read, the epoch changes, and the leader begins no session under the old
    /// one.
    async fn find_user_and_epoch_by_id(&self, id: String) -> Result<(Option<Arc<UserRow>>, u64)> {
        let epoch = self.state.epoch(&id, self.log.now());
        Ok((self.users.find_by_id(id).await?, epoch))
    }

    /// Like [`Self::find_user_and_epoch_by_id`], for a sign-in without the password. There is no row
    /// if the account is disabled, here or in its directory.
    async fn find_admitted_user(&self, id: String) -> Result<(Option<Arc<UserRow>>, u64)> {
        let is_admitted = self.ldap.admits(&id).await?;
        let (row, epoch) = self.find_user_and_epoch_by_id(id).await?;
        Ok((row.filter(|row| is_admitted && !row.user.disabled), epoch))
    }

    /// Returns the row if the password is correct and the account is not disabled. A refusal takes
    /// equally long without a row.
    pub(crate) async fn verify_password(
        &self,
        row: Option<Arc<UserRow>>,
        password: &str,
        requester: Requester<'_>,
    ) -> Result<VerifiedUser> {
        self.verify_attempt(row, password, requester, None, Instant::now())
            .await
    }

    /// Like [`Self::verify_password`], but refunds `consumed` if the directory is down. The time of
    /// a refusal is measured from `started`.
    async fn verify_attempt(
        &self,
        row: Option<Arc<UserRow>>,
        password: &str,
        requester: Requester<'_>,
        consumed: Option<&ConsumedAttempt>,
        started: Instant,
    ) -> Result<VerifiedUser> {
        let verdict = match &row {
            Some(row) => self.ldap.verify_password(row, password).await?,
            None => PasswordVerdict::Local,
        };
        if let (PasswordVerdict::Unchecked, Some(consumed)) = (&verdict, consumed) {
            let refund = consumed.refund_in_outage();
            self.rate_limits.refund_attempts(refund).await;
        }
        let row = match verdict {
            PasswordVerdict::Local => row,
            PasswordVerdict::MustChange { user, reason } => {
                Refusal::Password.count();
                if let Some(address) = requester.address {
                    let user = user.as_str();
                    let event = Event::PasswordMustChange {
                        user,
                        reason,
                        address,
                    };
                    self.security_log.report(event);
                }
                return Err(Error::Invalid {
                    field: "password",
                    message: text!("signin-directory-password-expired"),
                });
            }
            PasswordVerdict::Restricted { user } => {
                Refusal::Password.count();
                if let Some(address) = requester.address {
                    self.security_log
                        .report(Event::SignInRestricted(&user, address));
                }
                return Err(Error::Invalid {
                    field: "password",
                    message: text!("signin-directory-restricted"),
                });
            }
            PasswordVerdict::Refused | PasswordVerdict::Unchecked => {
                // costs as much as an unknown name. The directory may have seen the guess, so an
                // overloaded pool must not refund the attempt.
                if let Ok((_, wait)) = self.hash_pool.verify(password, None, requester).await {
                    tokio::time::sleep(wait).await;
                }
                self.ldap.delay_refusal(started).await;
                return Err(Error::InvalidCredentials);
            }
            PasswordVerdict::Accepted(row, epoch) => {
                return Ok(VerifiedUser {
                    row,
                    needs_rehash: false,
                    later_epoch: Some(epoch),
                });
            }
        };
        let stored = row
            .as_ref()
            .map(|row| row.password_hash.as_str())
            .filter(|hash| !hash.is_empty());
        let (check, wait) = self.hash_pool.verify(password, stored, requester).await?;
        match row.filter(|row| check.is_match && !row.user.disabled) {
            Some(row) => Ok(VerifiedUser {
                row,
                needs_rehash: check.needs_rehash,
                later_epoch: None,
            }),
            None => {
                // waits without blocking a thread or the log
                tokio::time::sleep(wait).await;
                self.ldap.delay_refusal(started).await;
                Err(Error::InvalidCredentials)
            }
        }
    }

    /// Replaces an imported or weaker hash and returns the new one. The sign-in continues if this
    /// fails.
    async fn rehash_password(
        &self,
        row: &UserRow,
        password: &str,
        requester: Requester<'_>,
    ) -> Option<String> {
        let new_hash = async {
            let hash = self.hash_pool.hash(password, requester).await?;
            let only_if = Some(row.password_hash.clone());
            let change = UserChange::SetPassword {
                user: row.user.id.clone(),
                hash: hash.clone(),
                only_if,
            };
            Ok::<_, Error>(
                (self
                    .users
                    .change_user(change, None, Event::PasswordRehashed(&row.user.id))
                    .await?
                    == UserOutcome::Done)
                    .then_some(hash),
            )
        };
        new_hash.await.unwrap_or_else(|e| {
            let user = &row.user.id;
            tracing::warn!(user, error = %e, "could not upgrade a password hash; the next sign-in tries again");
            None
        })
    }
}
