//! Crypto costs: the cryptography that is slow on purpose, as a value that tests can replace.
//!
//! The fields are private to this crate, and the program only ever calls [`CryptoCosts::production`].
//! No setting, variable or Cargo feature changes what that returns.

use std::num::NonZeroU32;
use std::sync::Arc;

use sojourn_passwords::{Argon2Cost, Argon2Memory, CompareHash};

use crate::authentication::factors::recovery_codes;
use crate::oidc::signing_keys::{KeyGenerator, generate_key};

#[derive(Clone)]
pub struct CryptoCosts {
    pub(crate) passwords: Argon2Cost,
    pub(crate) compare_hash: CompareHash,
    /// Stored hashes do not record this number, so codes work only with the one that hashed them.
    pub(crate) recovery_code_iterations: NonZeroU32,
    pub(crate) key_generator: KeyGenerator,
}

impl CryptoCosts {
    pub fn production() -> Self {
        Self {
            passwords: Argon2Cost::PRODUCTION,
            compare_hash: Argon2Memory::matches,
            recovery_code_iterations: recovery_codes::ITERATIONS,
            key_generator: Arc::new(generate_key),
        }
    }
}
