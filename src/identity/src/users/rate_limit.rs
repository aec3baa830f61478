//! Rate limit: who may try a password, and how often something else may be attempted.
//!
//! Attempts are counted in the log, so that limits hold on every node and after restarts. An
//! attempt is counted *before* the password is hashed, so a burst cannot slip through, and a
//! refused attempt costs neither a hash nor a log entry. A completed sign-in refunds its attempts,
//! and so does a 503, so that an overload locks no user out. If the account has a second factor,
//! the correct password alone refunds nothing: otherwise an attacker who knows it could guess codes
//! forever. Waits double up to a maximum.
//!
//! Accounts are counted by normalized address, whether known or not, and clients by IP address. An
//! IPv6 client counts by its /64, which is what one customer gets, and by its /48, which tunnels
//! give away for free.
//!
//! # Device cookie
//!
//! Too many wrong passwords make an account wait, whatever their source. So that attackers cannot
//! lock the owner out, a sign-in sets a *device cookie* (OWASP, "Device cookies"), and attempts
//! that carry it are counted separately.
//!
//! The cookie contains a signed slot for each of the accounts last used: a slot number, and a MAC
//! over slot, address and password hash. The key is derived from the cluster secret, so every node
//! accepts the cookie and no app can forge one. It proves that this browser signed in with the
//! current password, and grants nothing: a stolen cookie is worth ten more guesses. Another kind of
//! MAC proves a sign-in with two factors. Only these browsers have attempts of their own at the
//! second factor, because an intruder may have collected slots before the account had one.
//!
//! A new password invalidates all slots of the account. Otherwise an intruder could sign in a
//! thousand times, keep the cookies, and guess ten thousand times at the password that replaces the
//! known one. `cluster rotate-secret` invalidates all slots, too; the next sign-in sets new ones.
//! An account has few slots, which bounds guesses and memory.

use std::fmt;
use std::net::{IpAddr, Ipv4Addr};
use std::sync::Arc;

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use hmac::{Hmac, KeyInit as _, Mac as _};
use sha2::{Digest as _, Sha256};
use sojourn_base::error::{Error, Result};
use sojourn_base::listen::connection_limit::{client_network, site_network};
use sojourn_base::{hex, limits, random};
use sojourn_store::decide::{AttemptBudget, Op, Outcome, RefundAttempts};
use sojourn_store::replicated_log::ReplicatedLog;
use sojourn_store::state::{Key, UserRow};
use subtle::ConstantTimeEq as _;

use crate::Client;
use crate::audit::security_log::SecurityLog;
use crate::audit::security_log::event::Event;
use crate::local::metrics::Refusal;
use crate::users::attempt_queue::{AttemptQueues, Place};
use crate::users::user_store::UserStore;

/// Purpose from which the log derives the key.
const KEY_PURPOSE: &str = "sojourn device cookie";

/// A slot number and the first half of its MAC.
type SignedSlot = [u8; 17];

/// The value of the device cookie, as received or to be set. Empty without one.
#[derive(Clone, Default, PartialEq, Eq)]
pub struct DeviceCookie(pub String);

/// What a slot of the device cookie proves.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum DeviceTrust {
    /// A sign-in with the password.
    Password,
    /// A sign-in with two factors.
    TwoFactors,
}

/// Never prints the cookie.
impl fmt::Debug for DeviceCookie {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "DeviceCookie({} bytes)", self.0.len())
    }
}

impl DeviceCookie {
    fn signed_slots(&self) -> impl Iterator<Item = SignedSlot> {
        let decoded = |text: &str| URL_SAFE_NO_PAD.decode(text).ok()?.try_into().ok();
        self.0
            .split('.')
            .take(limits::DEVICE_ACCOUNTS_MAX)
            .filter_map(decoded)
    }
}

/// An account and the hash of its current password.
#[derive(Clone, Copy)]
pub(crate) struct DeviceAccount<'a> {
    pub email: &'a str,
    pub password_hash: &'a str,
}

/// Counts attempts in the log, so that limits hold on every node.
pub struct RateLimits {
    pub(crate) queues: AttemptQueues,
    /// False only for `sojourn dev` without `--limits`.
    pub(crate) are_enabled: bool,
    pub(crate) log: Arc<dyn ReplicatedLog>,
    pub(crate) security_log: Arc<SecurityLog>,
    pub(crate) users: Arc<UserStore>,
}

impl RateLimits {
    /// Counts an attempt at the password of `email`. `device_key` is where a browser that signed in
    /// before is counted; see [`find_device_attempts_key`](Self::find_device_attempts_key). Returns
    /// where the attempt was counted.
    ///
    /// # Errors
    /// `RateLimited` if the account or the client has to wait.
    pub(crate) async fn consume_password_attempt(
        &self,
        email: &str,
        client: &Client,
        device_key: Option<Key>,
    ) -> Result<ConsumedAttempt> {
        let (account_key, address_keys) = match device_key {
            Some(key) => (key, Vec::new()),
            None => (account_key(email), address_keys("address", client)),
        };
        let mut budgets = vec![budget(
            limits::ACCOUNT_PASSWORD_ATTEMPTS,
            account_key.clone(),
        )];
        if !address_keys.is_empty() {
            budgets.append(&mut address_budgets(
                limits::ADDRESS_PASSWORD_ATTEMPTS,
                "address",
                client,
            ));
        }
        let count = || self.submit_attempts(budgets.clone());
        let (outcome, place) = self.queues.admit(&account_key, count).await?;
        self.check_outcome("password", client, outcome)?;
        Ok(ConsumedAttempt {
            _place: place,
            account_keys: vec![account_key],
            address_keys,
        })
    }

    /// Also counts an attempt with a Windows logon name or a user name for its user.
    ///
    /// False if the account has to wait. Treat the name as unknown then: a wait for a new spelling
    /// would tell that it exists.
    pub(crate) async fn extend_password_attempt(
        &self,
        consumed: &mut ConsumedAttempt,
        user: &str,
        client: &Client,
        device_key: Option<Key>,
    ) -> Result<bool> {
        let key = device_key.unwrap_or_else(|| Key::attempts("logon-name", user));
        let budget = budget(limits::ACCOUNT_PASSWORD_ATTEMPTS, key);
        self.extend(&mut consumed.account_keys, budget, client)
            .await
    }

    /// Also counts an attempt for the app that relays it. False if the app has to wait.
    pub(crate) async fn extend_to_app(
        &self,
        consumed: &mut ConsumedAttempt,
        app: &str,
        client: &Client,
    ) -> Result<bool> {
        let budget = budget(
            limits::OWN_FORM_ROLE_ATTEMPTS,
            Key::attempts("own-form", app),
        );
        self.extend(&mut consumed.address_keys, budget, client)
            .await
    }

    async fn extend(
        &self,
        keys: &mut Vec<Key>,
        budget: AttemptBudget,
        client: &Client,
    ) -> Result<bool> {
        let key = budget.key.clone();
        let counted = self
            .consume_attempts("password", client, vec![budget])
            .await;
        if matches!(counted, Err(Error::RateLimited { .. })) {
            return Ok(false);
        }
        counted?;
        keys.push(key);
        Ok(true)
    }

    /// Counts an attempt at a code of the account's second factor.
    ///
    /// # Errors
    /// `RateLimited` if the account has to wait.
    pub(crate) async fn consume_factor_attempt(
        &self,
        row: &UserRow,
        client: &Client,
    ) -> Result<ConsumedAttempt> {
        let account = DeviceAccount::of(row);
        let key = match self.find_slot(&client.device_cookie, account, DeviceTrust::TwoFactors) {
            Some(slot) => device_factor_key(account, slot),
            None => Key::attempts("factor", &row.user.id),
        };
        let budgets = vec![budget(limits::SECOND_FACTOR_ATTEMPTS, key.clone())];
        self.consume_attempts("second factor", client, budgets)
            .await?;
        Ok(ConsumedAttempt {
            _place: None,
            account_keys: vec![key],
            address_keys: Vec::new(),
        })
    }

    /// Counts an attempt with a passkey. It counts only for the client's networks: a passkey cannot
    /// be guessed, and attempts of others must not keep the owner out.
    ///
    /// # Errors
    /// `RateLimited` if the client has to wait.
    pub(crate) async fn consume_passkey_attempt(&self, client: &Client) -> Result<ConsumedAttempt> {
        let budgets = address_budgets(limits::ADDRESS_PASSWORD_ATTEMPTS, "passkey", client);
        self.consume_attempts("passkey", client, budgets).await?;
        Ok(ConsumedAttempt {
            _place: None,
            account_keys: Vec::new(),
            address_keys: address_keys("passkey", client),
        })
    }

    /// Counts the answer of a provider. Each one causes requests to the provider, and anyone can
    /// invent codes.
    ///
    /// # Errors
    /// `RateLimited` if the client has to wait.
    pub(crate) async fn consume_provider_attempt(
        &self,
        client: &Client,
    ) -> Result<ConsumedAttempt> {
        let budgets = address_budgets(limits::ADDRESS_PASSWORD_ATTEMPTS, "provider", client);
        self.consume_attempts("provider", client, budgets).await?;
        Ok(ConsumedAttempt {
            _place: None,
            account_keys: Vec::new(),
            address_keys: address_keys("provider", client),
        })
    }

    /// The key for attempts from this browser, if it signed in to the account before. `login` is
    /// its address or its user name.
    pub(crate) async fn find_device_attempts_key(
        &self,
        login: &str,
        client: &Client,
    ) -> Result<Option<Key>> {
        if client.device_cookie.0.is_empty() {
            return Ok(None);
        }
        let row = self.users.find_by_login(login.to_owned()).await?;
        // an unknown address takes the same time
        let unknown = DeviceAccount {
            email: login,
            password_hash: "",
        };
        let account = row.as_deref().map_or(unknown, DeviceAccount::of);
        let slot = self
            .find_device_slot(&client.device_cookie, account)
            .filter(|_| row.is_some());
        Ok(slot.map(|slot| device_attempts_key(account, slot)))
    }

    /// Counts an attempt to sign up.
    ///
    /// # Errors
    /// `RateLimited` if the client has to wait.
    pub(crate) async fn consume_sign_up_attempt(&self, client: &Client) -> Result<()> {
        self.consume_attempts(
            "sign-up",
            client,
            address_budgets(limits::SIGN_UP_ATTEMPTS, "signup", client),
        )
        .await
    }

    /// Counts an attempt to create a token. Each token is a write and a line in the security log.
    ///
    /// # Errors
    /// `RateLimited` if the account has to wait.
    pub(crate) async fn try_add_token(&self, user: &str, client: &Client) -> Result<()> {
        self.consume_attempts(
            "token",
            client,
            vec![budget(
                limits::TOKEN_CREATION_ATTEMPTS,
                Key::attempts("token", user),
            )],
        )
        .await
    }

    /// Counts the fetch of an agent's metadata document. `address` is only logged.
    ///
    /// # Errors
    /// `RateLimited` if the account has to wait.
    pub(crate) async fn consume_document_fetch(
        &self,
        user: &str,
        address: Option<IpAddr>,
    ) -> Result<()> {
        let client = Client {
            address: address.unwrap_or(Ipv4Addr::UNSPECIFIED.into()),
            user_agent: String::new(),
            device_cookie: DeviceCookie::default(),
            language: None,
            remember: None,
        };
        let key = Key::attempts("document", user);
        let budgets = vec![budget(limits::AGENT_DOCUMENT_ATTEMPTS, key)];
        self.consume_attempts("agent document", &client, budgets)
            .await
    }

    /// Counts a new set of recovery codes.
    ///
    /// # Errors
    /// `RateLimited` if the account has to wait.
    pub(crate) async fn consume_code_set(&self, user: &str, client: &Client) -> Result<()> {
        let budgets = vec![budget(
            limits::RECOVERY_CODE_SETS,
            Key::attempts("codes", user),
        )];
        self.consume_attempts("recovery codes", client, budgets)
            .await
    }

    /// Counts wrong credentials of an app.
    ///
    /// # Errors
    /// `RateLimited` if the client has to wait.
    pub(crate) async fn count_failed_app_login(&self, client: &Client) -> Result<()> {
        self.consume_attempts(
            "app",
            client,
            address_budgets(limits::APP_CREDENTIAL_ATTEMPTS, "app", client),
        )
        .await
    }

    /// Returns `outcome` unchanged, but refunds the attempt if Sojourn was overloaded or
    /// unavailable.
    pub(crate) async fn refund_if_overloaded<T>(
        &self,
        outcome: Result<T>,
        keys: Vec<Key>,
    ) -> Result<T> {
        if matches!(
            outcome,
            Err(Error::Unavailable(_) | Error::Full | Error::ClientQuotaExceeded)
        ) {
            self.refund_attempts(RefundAttempts {
                reset: Vec::new(),
                decrement: keys,
            })
            .await;
        }
        outcome
    }

    /// Logs a refusal and returns it, with the wait in whole seconds, rounded up.
    pub(crate) fn rate_limit_error(
        &self,
        what: &'static str,
        client: &Client,
        wait_ms: i64,
    ) -> Error {
        if !matches!(what, "mail" | "session") {
            Refusal::TooManyTries.count();
        }
        Event::RateLimited {
            address: client.address,
            what,
            wait_ms,
        }
        .log_limited(self.security_log.allow(what));
        Error::RateLimited {
            retry_after_secs: wait_ms.max(0).unsigned_abs().div_ceil(1_000).max(1),
        }
    }

    /// Refunds attempts, if the log accepts writes.
    pub(crate) async fn refund_attempts(&self, refund: RefundAttempts) {
        if let Err(error) = self.log.submit(Op::RefundAttempts(refund)).await {
            tracing::debug!(%error, "could not refund an attempt");
        }
    }

    /// Counts one attempt in all of these budgets, or in none. `what` names them in the log.
    pub(crate) async fn consume_attempts(
        &self,
        what: &'static str,
        client: &Client,
        budgets: Vec<AttemptBudget>,
    ) -> Result<()> {
        let outcome = self.submit_attempts(budgets).await?;
        self.check_outcome(what, client, outcome)
    }

    async fn submit_attempts(&self, budgets: Vec<AttemptBudget>) -> Result<Outcome> {
        if !self.are_enabled {
            return Ok(Outcome::Done);
        }
        self.log.submit(Op::ConsumeAttempts(budgets)).await
    }

    fn check_outcome(&self, what: &'static str, client: &Client, outcome: Outcome) -> Result<()> {
        match outcome {
            Outcome::RateLimited { wait_ms } => Err(self.rate_limit_error(what, client, wait_ms)),
            Outcome::Full => Err(Error::Full),
            _ => Ok(()),
        }
    }

    /// This browser's slot, if it signed in to the account with the current password before.
    pub(crate) fn find_device_slot(
        &self,
        cookie: &DeviceCookie,
        account: DeviceAccount<'_>,
    ) -> Option<u8> {
        [DeviceTrust::Password, DeviceTrust::TwoFactors]
            .into_iter()
            .find_map(|trust| self.find_slot(cookie, account, trust))
    }

    fn find_slot(
        &self,
        cookie: &DeviceCookie,
        account: DeviceAccount<'_>,
        trust: DeviceTrust,
    ) -> Option<u8> {
        let key = self.log.derived_key(KEY_PURPOSE);
        let is_valid = |signed: &SignedSlot| {
            bool::from(sign_slot(&key, signed[0], account, trust).ct_eq(signed))
        };
        cookie.signed_slots().find(is_valid).map(|signed| signed[0])
    }

    /// The cookie for a browser that has just signed in to the account. Keeps its slots for other
    /// accounts.
    pub(crate) fn issue_device_cookie(
        &self,
        cookie: &DeviceCookie,
        account: DeviceAccount<'_>,
    ) -> DeviceCookie {
        self.issue_trusted_device_cookie(cookie, account, DeviceTrust::Password)
    }

    /// Like [`issue_device_cookie`](Self::issue_device_cookie), after a sign-in that proves
    /// `trust`.
    pub(crate) fn issue_trusted_device_cookie(
        &self,
        cookie: &DeviceCookie,
        account: DeviceAccount<'_>,
        trust: DeviceTrust,
    ) -> DeviceCookie {
        let key = self.log.derived_key(KEY_PURPOSE);
        let slot = self
            .find_device_slot(cookie, account)
            .unwrap_or_else(|| random::bytes::<1>()[0]);
        let own = [DeviceTrust::Password, DeviceTrust::TwoFactors]
            .map(|trust| sign_slot(&key, slot, account, trust));
        let others = cookie
            .signed_slots()
            .filter(|other| !own.contains(other))
            .take(limits::DEVICE_ACCOUNTS_MAX - 1);
        let signed_slots = std::iter::once(sign_slot(&key, slot, account, trust)).chain(others);
        let encoded: Vec<String> = signed_slots
            .map(|signed| URL_SAFE_NO_PAD.encode(signed))
            .collect();
        DeviceCookie(encoded.join("."))
    }
}

impl<'a> DeviceAccount<'a> {
    pub(crate) fn of(row: &'a UserRow) -> Self {
        Self {
            email: &row.user.email,
            // the password of an account from a directory has only a stamp here
            password_hash: match row.password_hash.as_str() {
                "" => &row.user.password_stamp,
                hash => hash,
            },
        }
    }
}

/// Where an attempt at a password or a second factor was counted.
pub struct ConsumedAttempt {
    /// Attempts that meet the limit wait until this is dropped.
    _place: Option<Place>,
    /// Attempts at the account: from all clients, or from one known browser.
    account_keys: Vec<Key>,
    /// Attempts from the client's networks, unless the browser is known, and through an app's form.
    address_keys: Vec<Key>,
}

impl ConsumedAttempt {
    /// The keys to refund if nothing was done.
    pub fn keys(&self) -> Vec<Key> {
        self.account_keys
            .iter()
            .chain(&self.address_keys)
            .cloned()
            .collect()
    }

    /// Refunds this attempt, and no earlier ones.
    pub(crate) fn refund_alone(&self) -> RefundAttempts {
        RefundAttempts {
            reset: Vec::new(),
            decrement: self.keys(),
        }
    }

    /// What is refunded if the directory is down. The client's networks still pay for the work.
    pub(crate) fn refund_in_outage(&self) -> RefundAttempts {
        RefundAttempts {
            reset: Vec::new(),
            decrement: self.account_keys.clone(),
        }
    }

    /// What a completed sign-in refunds.
    pub fn refund_on_success(&self) -> RefundAttempts {
        RefundAttempts {
            reset: self.account_keys.clone(),
            decrement: self.address_keys.clone(),
        }
    }
}

/// Where a sign-up is counted.
pub fn sign_up_keys(client: &Client) -> Vec<Key> {
    address_keys("signup", client)
}

/// The budgets that an anonymous session uses.
pub fn anonymous_session_budgets(client: &Client) -> Vec<AttemptBudget> {
    address_budgets(limits::ANONYMOUS_SESSION_ATTEMPTS, "anonymous", client)
}

fn account_key(email: &str) -> Key {
    Key::attempts("account", &hash_email(email))
}

/// A new password starts new counts, because someone who knew the old one may have used up many
/// slots.
fn device_attempts_key(
    DeviceAccount {
        email,
        password_hash,
    }: DeviceAccount<'_>,
    slot: u8,
) -> Key {
    Key::attempts(
        "device",
        &format!(
            "{}:{slot}",
            hash_email(&format!("{email}\0{password_hash}"))
        ),
    )
}

/// Attempts at the second factor from one browser.
fn device_factor_key(
    DeviceAccount {
        email,
        password_hash,
    }: DeviceAccount<'_>,
    slot: u8,
) -> Key {
    Key::attempts(
        "device",
        &format!(
            "factor:{}:{slot}",
            hash_email(&format!("{email}\0{password_hash}"))
        ),
    )
}

fn sign_slot(key: &[u8], slot: u8, account: DeviceAccount<'_>, trust: DeviceTrust) -> SignedSlot {
    let mac = Hmac::<Sha256>::new_from_slice(key).expect("HMAC takes keys of any length");
    let mac = mac
        .chain_update([slot])
        .chain_update(account.email)
        .chain_update([0]);
    let mac = mac.chain_update(account.password_hash);
    // no password hash contains a NUL
    let suffix: &[u8] = if trust == DeviceTrust::TwoFactors {
        b"\0two factors"
    } else {
        b""
    };
    let mac = mac.chain_update(suffix).finalize().into_bytes();
    std::array::from_fn(|at| if at == 0 { slot } else { mac[at - 1] })
}

/// Hashed because the input may be long, or a password typed into the wrong field.
fn hash_email(email: &str) -> String {
    hex::encode(&Sha256::digest(email)[..16])
}

/// Where attempts from the client's address are counted, the smallest network first.
fn address_keys(kind: &str, client: &Client) -> Vec<Key> {
    let customer = client_network(client.address);
    let mut keys = vec![Key::attempts(kind, &customer.to_string())];
    if customer.is_ipv6() {
        keys.push(Key::attempts(
            kind,
            &format!("{}/48", site_network(customer)),
        ));
    }
    keys
}

pub(crate) fn address_budgets(
    policy: limits::ThrottlePolicy,
    kind: &str,
    client: &Client,
) -> Vec<AttemptBudget> {
    let free = [
        policy.free_attempts,
        policy.free_attempts * limits::SITE_ATTEMPTS_FACTOR,
    ];
    let keys_and_limits = address_keys(kind, client).into_iter().zip(free);
    keys_and_limits
        .map(|(key, free)| {
            budget(
                limits::ThrottlePolicy {
                    free_attempts: free,
                    ..policy
                },
                key,
            )
        })
        .collect()
}

pub(crate) fn budget(policy: limits::ThrottlePolicy, key: Key) -> AttemptBudget {
    AttemptBudget {
        key,
        free_attempts: policy.free_attempts,
        backoff_ms: policy.first_wait_secs * 1_000,
        backoff_max_ms: policy.wait_max_secs * 1_000,
        forget_after_ms: policy.remembered_secs * 1_000,
    }
}

/// A budget that refuses nothing. Its entry only shows that something happened within this time.
pub(crate) fn marker_budget(key: Key, lifetime_ms: i64) -> AttemptBudget {
    AttemptBudget {
        key,
        free_attempts: 1,
        backoff_ms: 0,
        backoff_max_ms: 0,
        forget_after_ms: lifetime_ms,
    }
}

#[cfg(test)]
mod tests {
    use hkdf::Hkdf;

    use super::*;
    use crate::wiring::Identity;

    const ADA: DeviceAccount<'static> = DeviceAccount {
        email: "ada@example.com",
        password_hash: "$argon2id$1",
    };

    #[tokio::test]
    async fn device_cookie_fits_one_account_and_password() {
        let (identity, _) = Identity::with_in_memory_log();
        let cookie = identity
            .rate_limits
            .issue_device_cookie(&DeviceCookie::default(), ADA);
        assert!(
            identity
                .rate_limits
                .find_device_slot(&cookie, ADA)
                .is_some()
        );
        for other in [
            DeviceAccount {
                email: "eve@example.com",
                ..ADA
            },
            DeviceAccount {
                password_hash: "$argon2id$2",
                ..ADA
            },
        ] {
            assert_eq!(
                identity.rate_limits.find_device_slot(&cookie, other),
                None,
                "{}",
                other.email
            );
        }
        for bad in [
            "",
            ".",
            "AAAA",
            &format!("{}A", cookie.0),
            &cookie.0[1..],
            &"A".repeat(10_000),
        ] {
            assert_eq!(
                identity
                    .rate_limits
                    .find_device_slot(&DeviceCookie(bad.to_owned()), ADA),
                None,
                "{bad}"
            );
        }
    }

    #[tokio::test]
    async fn app_cannot_forge_device_cookie() {
        let (identity, log) = Identity::with_in_memory_log();
        let accepts = |key: &[u8]| {
            let forged = URL_SAFE_NO_PAD.encode(sign_slot(key, 7, ADA, DeviceTrust::Password));
            identity
                .rate_limits
                .find_device_slot(&DeviceCookie(forged), ADA)
                == Some(7)
        };
        assert!(
            accepts(&sojourn_store::replicated_log::ReplicatedLog::derived_key(
                &*log,
                KEY_PURPOSE
            )),
            "the cluster's key is accepted"
        );
        let secret = crate::test_log::COOKIE_SECRET;
        let mut derived = [0; 32];
        Hkdf::<Sha256>::new(None, secret)
            .expand(KEY_PURPOSE.as_bytes(), &mut derived)
            .expect("32 bytes");
        assert!(
            !accepts(secret) && !accepts(&derived),
            "apps know the cookie secrets"
        );
    }

    #[tokio::test]
    async fn only_two_factors_earn_their_slot() {
        let (identity, _) = Identity::with_in_memory_log();
        let trusted = |cookie: &DeviceCookie| {
            identity
                .rate_limits
                .find_slot(cookie, ADA, DeviceTrust::TwoFactors)
        };
        let plain = identity
            .rate_limits
            .issue_device_cookie(&DeviceCookie::default(), ADA);
        assert_eq!(trusted(&plain), None);
        let upgraded =
            identity
                .rate_limits
                .issue_trusted_device_cookie(&plain, ADA, DeviceTrust::TwoFactors);
        assert_eq!(
            trusted(&upgraded),
            identity.rate_limits.find_device_slot(&plain, ADA)
        );
        assert_eq!(
            upgraded.signed_slots().count(),
            1,
            "the new slot replaces the old one"
        );
        assert!(
            identity
                .rate_limits
                .find_device_slot(&upgraded, ADA)
                .is_some(),
            "the browser is also known at the password"
        );
    }

    #[tokio::test]
    async fn browser_is_remembered_for_its_last_accounts() {
        let (identity, _) = Identity::with_in_memory_log();
        let emails: Vec<String> = (0..=limits::DEVICE_ACCOUNTS_MAX)
            .map(|n| format!("user{n}@example.com"))
            .collect();
        let account = |email| DeviceAccount { email, ..ADA };
        let mut cookie = DeviceCookie::default();
        for email in emails.iter().chain([&emails[1], &emails[1]]) {
            cookie = identity
                .rate_limits
                .issue_device_cookie(&cookie, account(email));
        }
        let known: Vec<bool> = emails
            .iter()
            .map(|email| {
                identity
                    .rate_limits
                    .find_device_slot(&cookie, account(email))
                    .is_some()
            })
            .collect();
        assert_eq!(known, [false, true, true, true, true]);
        let slot = identity
            .rate_limits
            .find_device_slot(&cookie, account(&emails[1]));
        let again = identity
            .rate_limits
            .issue_device_cookie(&cookie, account(&emails[1]));
        assert_eq!(
            identity
                .rate_limits
                .find_device_slot(&again, account(&emails[1])),
            slot,
            "a repeated sign-in keeps its slot"
        );
    }
}
