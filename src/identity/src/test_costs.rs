//! Cheap cryptography for tests that are not about its cost.

use std::num::NonZeroU32;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use parking_lot::Mutex;
use sojourn_base::error::Result;
use sojourn_passwords::{Argon2Cost, Argon2Memory, PasswordHash};

use crate::crypto_costs::CryptoCosts;
use crate::oidc::signing_keys::generate_key;

/// The signing keys that the tests of this process share.
static KEY_POOL: Mutex<Vec<Vec<u8>>> = Mutex::new(Vec::new());

thread_local! {
    /// How many keys the test on this thread has taken. So its sites and rotations get different ones.
    static KEYS_TAKEN: Arc<AtomicUsize> = Arc::default();
}

impl CryptoCosts {
    /// The lowest costs that the algorithms allow, and signing keys that other tests use too.
    pub fn insecure_for_tests() -> Self {
        let taken = KEYS_TAKEN.with(Arc::clone);
        Self {
            passwords: Argon2Cost::insecure_for_tests(),
            compare_hash: Argon2Memory::matches,
            recovery_code_iterations: NonZeroU32::MIN,
            key_generator: Arc::new(move || pooled_key(taken.fetch_add(1, Ordering::Relaxed))),
        }
    }

    /// For data that the real program has written: its costs, but this process derives each hash only once.
    pub fn cached_for_tests() -> Self {
        Self {
            compare_hash: compare_once,
            key_generator: Self::insecure_for_tests().key_generator,
            ..Self::production()
        }
    }
}

fn compare_once(memory: &mut Argon2Memory, password: &[u8], hash: &PasswordHash) -> Result<bool> {
    static RESULTS: Mutex<Vec<(Vec<u8>, PasswordHash, bool)>> = Mutex::new(Vec::new());
    let mut results = RESULTS.lock();
    if let Some((.., is_match)) = results.iter().find(|it| it.0 == password && it.1 == *hash) {
        return Ok(*is_match);
    }
    let is_match = memory.matches(password, hash)?;
    results.push((password.to_vec(), hash.clone(), is_match));
    Ok(is_match)
}

fn pooled_key(index: usize) -> Result<Vec<u8>> {
    let mut pool = KEY_POOL.lock();
    while pool.len() <= index {
        pool.push(generate_key()?);
    }
    Ok(pool[index].clone())
}
