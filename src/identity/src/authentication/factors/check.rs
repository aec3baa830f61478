//! Check: verifies a code or a passkey of a user.
//!
//! Nothing is written here. The caller's `Op` contains the conditions and the change of the result,
//! so that the authentication and what it permits are one step: two nodes cannot accept the same
//! code.

use std::net::IpAddr;

use serde_json::Value;
use sha2::{Digest as _, Sha256};
use sojourn_base::clock::{Millis, start_of_day};
use sojourn_base::error::{Error, Result};
use sojourn_base::limits;
use sojourn_base::text::text;
use sojourn_store::decide::Condition;
use sojourn_store::state::{AuthMethods, Factor, FactorKind, Key, UserChange};

use super::passkey::{Checked, PublicKey, read_credential_id};
use super::{Factors, recovery_codes, totp};
use crate::User;
use crate::audit::security_log::event::Event;
use crate::authentication::checked_authentication::CheckedAuthentication;
use crate::local::sealed::decrypt;

/// What a user presents as a factor.
#[derive(Clone, Copy)]
pub enum FactorAuthentication<'a> {
    /// The code of an authenticator app, or a recovery code.
    Code(&'a str),
    /// The browser's response to a [`PasskeyChallenge`](super::PasskeyChallenge), with its `state`.
    Passkey { state: &'a str, response: &'a Value },
}

impl<'a> From<&'a str> for FactorAuthentication<'a> {
    fn from(code: &'a str) -> Self {
        Self::Code(code)
    }
}

/// The use of a factor.
pub(super) struct FactorUse {
    methods: AuthMethods,
    /// The first use of this code or challenge.
    pub unused: Condition,
    /// The id of the factor.
    pub id: String,
    counter: u32,
    recovery_digest: Option<[u8; 32]>,
}

impl FactorUse {
    /// What an `Op` must contain to use up the code or challenge.
    pub fn into_authentication(self, user: &User, now: Millis) -> CheckedAuthentication {
        CheckedAuthentication {
            methods: self.methods,
            conditions: vec![self.unused],
            change: Some(UserChange::UseFactor {
                user: user.id.clone(),
                id: self.id,
                day: start_of_day(now),
                counter: self.counter,
                recovery_digest: self.recovery_digest,
            }),
        }
    }
}

impl Factors {
    /// Verifies a factor of `user`, whose epoch was read before. Factors that are not confirmed do
    /// not count.
    ///
    /// The caller has counted the attempt in the log. So this node has applied all earlier changes
    /// of the factors.
    ///
    /// # Errors
    /// `InvalidCredentials` if the code or passkey response is wrong, expired or used.
    pub(crate) async fn check_factor(
        &self,
        user: &User,
        epoch: u64,
        presented: FactorAuthentication<'_>,
        address: IpAddr,
    ) -> Result<CheckedAuthentication> {
        let mut factors = self.users.factors_of(&user.id).await?;
        factors.retain(|factor| factor.confirmed);
        self.check_among(&factors, user, epoch, presented, address)
            .await
    }

    /// Verifies a passkey that signs in alone. If it is not confirmed, it replaces only the
    /// password. Otherwise like [`check_factor`](Self::check_factor).
    ///
    /// # Errors
    /// `InvalidCredentials` if the answer is wrong, expired or used; `Forbidden` if the passkey
    /// works only once it is confirmed.
    pub(crate) async fn check_sole_passkey(
        &self,
        user: &User,
        epoch: u64,
        state: &str,
        response: &Value,
        address: IpAddr,
    ) -> Result<CheckedAuthentication> {
        let factors = self.users.factors_of(&user.id).await?;
        let presented = FactorAuthentication::Passkey { state, response };
        let checked = self
            .check_among(&factors, user, epoch, presented, address)
            .await?;
        let id = read_credential_id(response).ok();
        let passkey = factors
            .iter()
            .find(|factor| factor.credential_id() == id.as_deref())
            .ok_or(Error::InvalidCredentials)?;
        if passkey.confirmed {
            return Ok(checked);
        }
        // a stored one that is not optional may have outlived its password
        if !passkey.is_optional || self.second_step(user, &factors).is_demanded() {
            self.log_refused_passkey(user, "the passkey is not confirmed", address);
            return Err(Error::Forbidden(text!("refusal-passkey-unconfirmed")));
        }
        Ok(CheckedAuthentication {
            methods: AuthMethods::UNCONFIRMED_PASSKEY,
            ..checked
        })
    }

    async fn check_among(
        &self,
        factors: &[Factor],
        user: &User,
        epoch: u64,
        presented: FactorAuthentication<'_>,
        address: IpAddr,
    ) -> Result<CheckedAuthentication> {
        let used = match presented {
            FactorAuthentication::Code(code) => {
                self.check_code(factors, &normalize_code(code)).await?
            }
            FactorAuthentication::Passkey { state, response } => {
                let checked = self.check_passkey(user, factors, state, response);
                checked
                    .inspect_err(|reason| self.log_refused_passkey(user, reason, address))
                    .ok()
            }
        };
        let used = used.ok_or(Error::InvalidCredentials)?;
        let mut checked = used.into_authentication(user, self.log.now());
        checked.conditions.push(Condition::Epoch {
            user: user.id.clone(),
            epoch,
        });
        Ok(checked)
    }

    pub(super) async fn check_code(
        &self,
        factors: &[Factor],
        code: &str,
    ) -> Result<Option<FactorUse>> {
        for factor in factors {
            let found = match &factor.kind {
                FactorKind::Totp { sealed_seed } if !recovery_codes::is_well_formed(code) => {
                    self.check_totp(&factor.id, sealed_seed, code).await?
                }
                FactorKind::RecoveryCodes { digests } if recovery_codes::is_well_formed(code) => {
                    let iterations = self.recovery_code_iterations;
                    let digest =
                        recovery_codes::hash(&factor.id, vec![code.to_owned()], iterations)
                            .await?
                            .pop();
                    digest
                        .filter(|digest| digests.contains(digest))
                        .map(|digest| FactorUse {
                            methods: AuthMethods::RECOVERY_CODE,
                            unused: unused_code(digest),
                            id: factor.id.clone(),
                            counter: 0,
                            recovery_digest: Some(digest),
                        })
                }
                _ => None,
            };
            if found.is_some() {
                return Ok(found);
            }
        }
        Ok(None)
    }

    async fn check_totp(
        &self,
        id: &str,
        sealed_seed: &[u8],
        code: &str,
    ) -> Result<Option<FactorUse>> {
        let Some(seed) = decrypt(&self.log.data_key().await?, &seed_context(id), sealed_seed)
        else {
            let hint = "the data key was replaced; reset the user's factors";
            tracing::error!(
                factor = id,
                hint,
                "the seed of an authenticator app cannot be decrypted"
            );
            return Ok(None);
        };
        let step = totp::matching_step(&seed, code, self.log.wall_clock());
        Ok(step.map(|step| FactorUse {
            methods: AuthMethods::TOTP,
            unused: unused_step(id, step),
            id: id.to_owned(),
            counter: 0,
            recovery_digest: None,
        }))
    }

    pub(super) fn check_passkey(
        &self,
        user: &User,
        factors: &[Factor],
        state: &str,
        response: &Value,
    ) -> Checked<FactorUse> {
        let challenge = self
            .unseal_challenge(state, "")
            .map_err(|_| "the challenge has expired")?;
        let requested_id = read_credential_id(response)?;
        let factor = factors
            .iter()
            .find(|factor| factor.credential_id() == Some(requested_id.as_slice()));
        let Some(Factor {
            id,
            kind:
                FactorKind::Passkey {
                    algorithm,
                    public_key,
                    counter: highest,
                    ..
                },
            ..
        }) = factor
        else {
            return Err("the passkey is unknown");
        };
        let key = PublicKey {
            algorithm: *algorithm,
            der: public_key.clone(),
        };
        let site = self.passkey_site();
        let site = site.relying_party();
        let counter = site.check_answer(response, &challenge.content.challenge, &user.id, &key)?;
        // synced passkeys always report 0; others may be copies, or restored from a backup
        if counter <= *highest && *highest > 0 {
            Event::PasskeyCounterStalled {
                user: &user.id,
                factor: id,
            }
            .log();
        }
        let methods = AuthMethods::PASSKEY;
        let unused = challenge.unused(self.log.now());
        Ok(FactorUse {
            methods,
            unused,
            id: id.clone(),
            counter,
            recovery_digest: None,
        })
    }
}

/// A typed code without spaces and hyphens, in lower case.
pub(super) fn normalize_code(code: &str) -> String {
    code.chars()
        .filter(|c| !c.is_whitespace() && *c != '-')
        .map(|c| c.to_ascii_lowercase())
        .collect()
}

/// The condition under which the code of this step is used for the first time.
pub(super) fn unused_step(id: &str, step: u64) -> Condition {
    unused_code(
        Sha256::new()
            .chain_update(id)
            .chain_update(step.to_be_bytes())
            .finalize()
            .into(),
    )
}

fn unused_code(digest: [u8; 32]) -> Condition {
    let ttl_ms = i64::try_from(limits::USED_CODE_MEMORY.as_millis()).unwrap_or(i64::MAX);
    Condition::Unused {
        key: Key::used(&digest),
        ttl_ms,
    }
}

/// What binds an encrypted seed to its factor.
pub(super) fn seed_context(id: &str) -> Vec<u8> {
    format!("seed of the authenticator app {id}").into_bytes()
}
