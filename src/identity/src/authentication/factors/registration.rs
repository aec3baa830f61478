//! Registration: adds authenticator apps, passkeys and recovery codes to the visitor's account.
//!
//! Nothing is stored until the user has shown that the new factor works. The browser holds the seed
//! or the challenge in a sealed token meanwhile.

use std::fmt;
use std::net::IpAddr;

use serde::{Deserialize, Serialize};
use serde_json::Value;
use sojourn_base::clock::Millis;
use sojourn_base::error::{Error, ObjectKind, Result};
use sojourn_base::text::text;
use sojourn_base::{limits, random};
use sojourn_store::decide::Condition;
use sojourn_store::state::{AuthMethods, Factor, FactorKind, UserChange};

use super::check::{normalize_code, seed_context, unused_step};
use super::passkey::{NewPasskey, PublicKey};
use super::second_step::{demands_second_step, share_demand};
use super::{
    FactorOwner, Factors, PasskeyChallenge, add_change, known_passkey, recovery_codes,
    remove_change, too_many_factors, totp,
};
use crate::audit::security_log::event::Event;
use crate::email::outbox::{MailAsker, MailDetail, MailKind, MailTicket, MailedFactor};
use crate::local::metrics::Refusal;
use crate::local::sealed::{Purpose, encrypt};
use crate::local::uuid_v7::new_uuid;
use crate::{Browser, Client, SessionGrant, User, Visitor, users::person_name};

/// What sets up an authenticator app.
#[derive(Clone, Serialize)]
pub struct TotpSetup {
    /// The sealed seed, which comes back with the first code.
    pub setup: String,
    /// The seed to type into an app.
    pub secret: String,
    /// The seed as an `otpauth:` address, which opens the app on a phone.
    pub uri: String,
    /// The address as a QR code: an SVG element.
    pub qr_svg: String,
}

/// Prints nothing, because everything contains the seed.
impl fmt::Debug for TotpSetup {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("TotpSetup").finish_non_exhaustive()
    }
}

/// The content of a sealed seed.
#[derive(Serialize, Deserialize)]
struct SetupContent {
    user: String,
    /// The id of the future factor, under which its used codes are recorded.
    id: String,
    seed: [u8; totp::SEED_BYTES],
}

/// Why a passkey is added.
#[derive(Debug, Clone, Copy)]
pub enum PasskeyOccasion<'a> {
    /// The user has asked for it.
    Asked {
        name: &'a str,
        /// Where the mail that confirms it leads.
        next: &'a str,
    },
    /// It was offered after a sign-in. It comes without recovery codes, because the password stays
    /// a way in.
    Offered,
    /// It takes the place of the factors with these ids, and of their demand for a second step.
    Replacement { lost: &'a [&'a str] },
}

/// A factor that is about to be added.
struct Addition<'a> {
    factor: Factor,
    conditions: Vec<Condition>,
    /// The ids of the factors that it replaces.
    lost: &'a [&'a str],
    /// Whether it brings recovery codes to an account that has none.
    brings_codes: bool,
    /// Where the mail that confirms it leads.
    next: &'a str,
}

/// The result of adding a factor.
pub struct AddedFactor {
    /// A new set of codes, if the account had none. They cannot be shown again.
    pub recovery_codes: Option<Vec<String>>,
    /// Whether the factor counts only after the user has opened the link in a mail.
    pub needs_confirmation: bool,
    /// Lets the browser enter the code of that mail.
    pub ticket: Option<MailTicket>,
    /// New cookies for the session. If the factor counts, the session has proved it.
    pub grant: SessionGrant,
}

/// Never prints the codes.
impl fmt::Debug for AddedFactor {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self {
            needs_confirmation,
            grant,
            ..
        } = self;
        f.debug_struct("AddedFactor")
            .field("needs_confirmation", needs_confirmation)
            .field("grant", grant)
            .finish_non_exhaustive()
    }
}

impl Factors {
    /// Creates a seed for an authenticator app.
    ///
    /// # Errors
    /// As for [`Visitor::require_recent_authentication`].
    pub async fn begin_totp(&self, visitor: &Visitor) -> Result<TotpSetup> {
        let user = self.load_factor_owner(visitor).await?.user;
        let content = SetupContent {
            user: user.id.clone(),
            id: new_uuid(self.log.now()),
            seed: random::bytes(),
        };
        let uri = totp::otpauth_uri(
            &self.config.load().branding.name,
            &user.email,
            &content.seed,
        );
        Ok(TotpSetup {
            setup: self.sealer.seal(
                Purpose::TotpSetup,
                limits::FACTOR_CHALLENGE_LIFETIME,
                &content,
            ),
            secret: totp::format_secret(&content.seed),
            qr_svg: totp::qr_svg(&uri),
            uri,
        })
    }

    /// Adds the authenticator app that shows `code`. It replaces the previous one. A mail that
    /// confirms it leads to `next`.
    ///
    /// # Errors
    /// As for [`Visitor::require_recent_authentication`]; `NotFound` if `setup` is invalid or has expired;
    /// `Invalid` for `code`; `Conflict` if the app is there already, the account has too many
    /// factors, or has changed meanwhile.
    pub async fn add_totp(
        &self,
        visitor: &Visitor,
        setup: &str,
        code: &str,
        next: &str,
        browser: Browser<'_>,
    ) -> Result<AddedFactor> {
        let owner = self.load_factor_owner(visitor).await?;
        let setup = self
            .sealer
            .unseal::<SetupContent>(Purpose::TotpSetup, setup)
            .ok();
        let setup = setup
            .filter(|setup| setup.content.user == owner.user.id)
            .ok_or(Error::NotFound(ObjectKind::Setup))?;
        let unused = setup.unused(self.log.now());
        let SetupContent { id, seed, .. } = setup.content;
        if owner.factors.iter().any(|factor| factor.id == id) {
            return Err(already_added());
        }
        let code = normalize_code(code);
        let Some(step) = totp::matching_step(&seed, &code, self.log.wall_clock()) else {
            let message = text!("refusal-app-code-wrong");
            return Err(Error::Invalid {
                field: "code",
                message,
            });
        };
        let conditions = vec![unused, unused_step(&id, step)];
        let sealed_seed = encrypt(&self.log.data_key().await?, &seed_context(&id), &seed);
        let factor = self.new_factor(
            &owner,
            id,
            "Authenticator app",
            FactorKind::Totp { sealed_seed },
        );
        let addition = Addition {
            factor,
            conditions,
            lost: &[],
            brings_codes: true,
            next,
        };
        self.add_factor(&owner, addition, Browser { visitor, ..browser })
            .await
    }

    /// Whether to offer this user a passkey after a sign-in: they have no factor, and one would
    /// demand nothing of them.
    ///
    /// # Errors
    /// `Internal`.
    pub async fn may_offer_passkey(&self, user: &User) -> Result<bool> {
        Ok(user.approved
            && !self.config.demands_second_factor(user)
            && self.users.factors_of(&user.id).await?.is_empty())
    }

    /// Creates a challenge for a new passkey.
    ///
    /// # Errors
    /// As for [`Visitor::require_recent_authentication`].
    pub async fn begin_passkey(&self, visitor: &Visitor) -> Result<PasskeyChallenge> {
        let owner = self.load_factor_owner(visitor).await?;
        let (state, challenge) = self.seal_challenge(&owner.user.id);
        let known_ids = owner.factors.iter().filter_map(Factor::credential_id);
        let site = self.passkey_site();
        let options = site
            .relying_party()
            .creation_options(owner.user, known_ids, &challenge);
        Ok(PasskeyChallenge { state, options })
    }

    /// Adds the passkey that a browser has created for `state`. Without a name, it is called like
    /// the browser.
    ///
    /// # Errors
    /// As for [`Visitor::require_recent_authentication`]; `NotFound` if `state` is invalid or has expired;
    /// `Invalid` for `name` and `response`; `Conflict` if the passkey is known, the account has too
    /// many factors, or has changed meanwhile.
    pub async fn add_passkey(
        &self,
        visitor: &Visitor,
        state: &str,
        response: &Value,
        name: &str,
        browser: Browser<'_>,
    ) -> Result<AddedFactor> {
        let occasion = PasskeyOccasion::Asked { name, next: "" };
        self.add_passkey_on(occasion, state, response, Browser { visitor, ..browser })
            .await
    }

    /// Like [`add_passkey`](Self::add_passkey), for any occasion.
    ///
    /// # Errors
    /// As for [`add_passkey`](Self::add_passkey).
    pub async fn add_passkey_on(
        &self,
        occasion: PasskeyOccasion<'_>,
        state: &str,
        response: &Value,
        browser: Browser<'_>,
    ) -> Result<AddedFactor> {
        let owner = self.load_factor_owner(browser.visitor).await?;
        let (name, next, lost): (&str, &str, &[&str]) = match occasion {
            PasskeyOccasion::Asked { name, next } => (name, next, &[]),
            PasskeyOccasion::Offered => ("", "", &[]),
            PasskeyOccasion::Replacement { lost } => ("", "", lost),
        };
        let name = person_name::normalize("name", name)?;
        let address = browser.client.address;
        let kind = self
            .check_new_passkey(&owner, state, response, address)
            .await?;
        let unused = self
            .unseal_challenge(state, &owner.user.id)?
            .unused(self.log.now());
        let label = owner
            .session
            .entry
            .session_meta()
            .map(|meta| meta.client_label)
            .unwrap_or_default();
        let name = match (name.as_str(), label.as_str()) {
            ("", "" | "unknown") => "Passkey",
            ("", browser) => browser,
            (name, _) => name,
        };
        let is_optional = !owner.factors.iter().any(demands_second_step);
        let is_spare = is_optional && !self.config.demands_second_factor(owner.user);
        let addition = Addition {
            factor: Factor {
                is_optional,
                ..self.new_factor(&owner, new_uuid(self.log.now()), name, kind)
            },
            conditions: vec![unused],
            lost,
            brings_codes: !is_spare || !matches!(occasion, PasskeyOccasion::Offered),
            next,
        };
        self.add_factor(&owner, addition, browser).await
    }

    /// The passkey that a browser has created for `state`, if no account has it.
    async fn check_new_passkey(
        &self,
        owner: &FactorOwner<'_>,
        state: &str,
        response: &Value,
        address: IpAddr,
    ) -> Result<FactorKind> {
        let challenge = self.unseal_challenge(state, &owner.user.id)?;
        let site = self.passkey_site();
        let checked = site
            .relying_party()
            .check_new(response, &challenge.content.challenge);
        let NewPasskey {
            credential_id,
            key,
            counter,
        } = checked.map_err(|reason| {
            self.log_refused_passkey(owner.user, reason, address);
            let message = text!("refusal-passkey-unusable", reason = reason);
            Error::Invalid {
                field: "response",
                message,
            }
        })?;
        if key.is_long_rsa() {
            self.log.check_upgraded()?;
        }
        let PublicKey {
            algorithm,
            der: public_key,
        } = key;
        if owner
            .factors
            .iter()
            .any(|factor| factor.credential_id() == Some(credential_id.as_slice()))
        {
            return Err(already_added());
        }
        let id = credential_id.clone();
        if self
            .users
            .query(move |users| users.factor_by_credential(&id))
            .await?
            .is_some()
        {
            return Err(known_passkey());
        }
        Ok(FactorKind::Passkey {
            credential_id,
            algorithm,
            public_key,
            counter,
        })
    }

    /// Replaces the visitor's recovery codes, and returns the new ones, which cannot be shown
    /// again, and new cookies for the session.
    ///
    /// Not while the first factor waits for its mailed link: the link would also confirm the codes
    /// of an intruder.
    ///
    /// # Errors
    /// As for [`Visitor::require_recent_authentication`], also if the session has proved only the password;
    /// `Conflict` if the account has no other factor that counts; `RateLimited`.
    pub async fn create_recovery_codes(
        &self,
        visitor: &Visitor,
        client: &Client,
    ) -> Result<(Vec<String>, SessionGrant)> {
        let owner = self.load_factor_owner(visitor).await?;
        if !owner.factors.iter().any(Factor::is_confirmed_device) {
            let why = text!("refusal-recovery-codes-alone");
            return Err(Error::Conflict(why));
        }
        if self.has_only_password(&owner) {
            return Err(Error::StepUpRequired);
        }
        let (factor, codes) = self.new_code_set(&owner, true, client).await?;
        let user = owner.user;
        let event = Event::RecoveryCodesMade(&user.id);
        self.change_factors(&owner, add_change(factor), Vec::new(), event)
            .await?;
        self.outbox
            .queue_notice(
                MailKind::FactorAdded,
                user,
                vec![MailDetail::RecoveryCodesMade],
            )
            .await;
        let grant = self
            .renewal
            .replace_cookies_if_possible(AuthMethods::NONE, Browser { visitor, client })
            .await?;
        Ok((codes, grant))
    }

    /// Adds a factor, and perhaps the first recovery codes. `browser.visitor` is the owner.
    async fn add_factor(
        &self,
        owner: &FactorOwner<'_>,
        addition: Addition<'_>,
        browser: Browser<'_>,
    ) -> Result<AddedFactor> {
        let user = owner.user;
        let confirmed = !(self.outbox.is_enabled() && self.has_only_password(owner));
        // what waits for its link cannot take the place of what counts
        if !confirmed && !addition.lost.is_empty() {
            return Err(Error::StepUpRequired);
        }
        let mut factor = Factor {
            confirmed,
            ..addition.factor
        };
        let is_lost = |old: &Factor| addition.lost.contains(&old.id.as_str());
        let started_at = owner.session.meta().started_at;
        let (replaced, mut kept): (Vec<&Factor>, Vec<&Factor>) = owner
            .factors
            .iter()
            .partition(|old| is_lost(old) || is_replaced(old, &factor, started_at));
        let devices = kept.iter().filter(|old| !old.is_recovery_codes());
        if devices.count() >= limits::FACTORS_PER_USER_MAX as usize {
            return Err(too_many_factors());
        }
        let mut changes: Vec<UserChange> = replaced.iter().copied().map(remove_change).collect();
        let mut recovery_codes = None;
        // unconfirmed codes must not replace confirmed ones
        let serves = |old: &&Factor| old.is_recovery_codes() && (old.confirmed || !confirmed);
        if addition.brings_codes && !kept.iter().any(serves) {
            let (set, codes) = self.new_code_set(owner, confirmed, browser.client).await?;
            if factor.is_optional && !confirmed {
                factor.recovery_codes_id.clone_from(&set.id);
            }
            changes.push(add_change(set));
            recovery_codes = Some(codes);
        }
        changes.push(add_change(factor.clone()));
        kept.push(&factor);
        changes.extend(share_demand(&kept));
        let lost: Vec<&Factor> = replaced.into_iter().filter(|old| is_lost(old)).collect();
        let before = self.read_credentials(user).await?;
        let event = Event::FactorAdded {
            factor: &factor,
            lost: &lost,
            address: browser.client.address,
        };
        self.change_factors(
            owner,
            UserChange::Together(changes),
            addition.conditions,
            event,
        )
        .await?;
        let is_app = matches!(factor.kind, FactorKind::Totp { .. });
        let meta = owner.session.entry.session_meta();
        let client_label = meta.map(|meta| meta.client_label).unwrap_or_default();
        let mailed = MailedFactor::new(!is_app, &client_label);
        let removals = self.list_removals(user, &before).await;
        let ticket = self
            .report_added_factor(user, mailed, removals, confirmed, addition.next)
            .await;
        let proved = match (confirmed, is_app) {
            (false, _) => AuthMethods::NONE,
            (true, true) => AuthMethods::TOTP,
            (true, false) => AuthMethods::PASSKEY,
        };
        let grant = self
            .renewal
            .replace_cookies_if_possible(proved, browser)
            .await?;
        Ok(AddedFactor {
            recovery_codes,
            needs_confirmation: !confirmed,
            ticket,
            grant,
        })
    }

    /// Whether an attacker with the password alone could have begun the owner's session.
    fn has_only_password(&self, owner: &FactorOwner<'_>) -> bool {
        !owner.session.meta().authentication().exceeds_password()
            && !self.second_step(owner.user, &owner.factors).is_demanded()
    }

    /// Sends the mail about a new factor. Failures are only logged, because the factor is added,
    /// and the user must see the recovery codes.
    async fn report_added_factor(
        &self,
        user: &User,
        factor: MailedFactor,
        removals: Vec<MailDetail>,
        confirmed: bool,
        next: &str,
    ) -> Option<MailTicket> {
        let asker = (!confirmed).then_some(MailAsker {
            next,
            ..MailAsker::default()
        });
        let queued = self
            .outbox
            .queue_factor_mail(user, factor, removals, asker)
            .await;
        queued.unwrap_or_else(|error| {
            tracing::warn!(user = user.id, %error, "could not queue the mail about a new factor");
            None
        })
    }

    fn new_factor(
        &self,
        owner: &FactorOwner<'_>,
        id: String,
        name: &str,
        kind: FactorKind,
    ) -> Factor {
        let user = owner.user.id.clone();
        let name = name.to_owned();
        Factor {
            id,
            user,
            name,
            created_at: self.log.now(),
            last_used: None,
            confirmed: false,
            kind,
            is_optional: false,
            recovery_codes_id: String::new(),
        }
    }

    /// A new set of recovery codes, and the codes as the user sees them.
    pub(super) async fn new_code_set(
        &self,
        owner: &FactorOwner<'_>,
        confirmed: bool,
        client: &Client,
    ) -> Result<(Factor, Vec<String>)> {
        self.rate_limits
            .consume_code_set(&owner.user.id, client)
            .await?;
        let id = new_uuid(self.log.now());
        let codes = recovery_codes::generate();
        let shown = codes
            .iter()
            .map(|code| recovery_codes::format_code(code))
            .collect();
        let digests = recovery_codes::hash(&id, codes, self.recovery_code_iterations).await?;
        let factor = self.new_factor(
            owner,
            id,
            "Recovery codes",
            FactorKind::RecoveryCodes { digests },
        );
        Ok((
            Factor {
                confirmed,
                ..factor
            },
            shown,
        ))
    }

    /// Logs why a passkey was refused. The reason also shows operators that `public_url` is wrong.
    pub(super) fn log_refused_passkey(&self, user: &User, reason: &str, address: IpAddr) {
        Refusal::Passkey.count();
        let event = Event::PasskeyRefused {
            user: &user.id,
            reason,
            address,
        };
        self.security_log.report_limited(event, "refused passkey");
    }
}

/// Why a factor cannot be added twice. Browsers send the form again if people reload the page with
/// the recovery codes.
fn already_added() -> Error {
    let why = text!("refusal-factor-added-already");
    Error::Conflict(why)
}

/// Whether `old` is removed when `new` is added.
///
/// An account has one authenticator app. Factors that were never confirmed and are older than the
/// session may be an intruder's: the link that confirms the new factor would confirm them, too.
/// Each new factor ends all other sessions, so those of the same age as the session are from this
/// browser. Optional passkeys stay: their devices use them already, and each is confirmed alone.
fn is_replaced(old: &Factor, new: &Factor, session_started_at: Millis) -> bool {
    let are_apps = matches!(
        (&old.kind, &new.kind),
        (FactorKind::Totp { .. }, FactorKind::Totp { .. })
    );
    are_apps || !old.confirmed && !old.is_optional && old.created_at < session_started_at
}

#[cfg(test)]
mod tests {
    use super::*;

    fn factor(kind: FactorKind, created_at: i64, confirmed: bool) -> Factor {
        let id = String::new();
        let user = String::new();
        let name = String::new();
        Factor {
            id,
            user,
            name,
            created_at,
            last_used: None,
            confirmed,
            kind,
            is_optional: false,
            recovery_codes_id: String::new(),
        }
    }

    #[test]
    fn abandoned_factors_are_replaced() {
        let passkey = || {
            let credential_id = Vec::new();
            let public_key = Vec::new();
            FactorKind::Passkey {
                credential_id,
                algorithm: -7,
                public_key,
                counter: 0,
            }
        };
        let app = || FactorKind::Totp {
            sealed_seed: Vec::new(),
        };
        let new = factor(passkey(), 200, false);
        for (old, expected) in [
            (factor(passkey(), 99, false), true),
            (factor(passkey(), 100, false), false),
            (factor(passkey(), 99, true), false),
            (factor(app(), 150, false), false),
        ] {
            assert_eq!(
                is_replaced(&old, &new, 100),
                expected,
                "{} {}",
                old.created_at,
                old.confirmed
            );
        }
        assert!(
            is_replaced(&factor(app(), 150, true), &factor(app(), 200, true), 100),
            "there is one app"
        );
    }
}
