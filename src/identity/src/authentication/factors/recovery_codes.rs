//! Recovery codes: ten codes on paper that replace a lost phone, each for one sign-in.
//!
//! A code has 49 random bits, which people can type. So the database contains slow hashes of the
//! codes, with the random id of the set as salt (OWASP ASVS 5.0, 6.5.2): all codes of one user
//! would take years to guess, even with a stolen database.

use std::num::NonZeroU32;

use ring::pbkdf2;
use sojourn_base::error::{Error, Result};
use sojourn_base::random;
use tokio::sync::Semaphore;

/// Codes in a set.
const CODE_COUNT: usize = 10;
/// Characters of a code, without the hyphen in its middle.
const CODE_CHARS: usize = 10;
/// Lower-case letters and digits that cannot be mistaken for each other: without 0, 1, i, l and o.
const ALPHABET: &[u8; 31] = b"23456789abcdefghjkmnpqrstuvwxyz";
/// One code takes about 20 ms.
pub const ITERATIONS: NonZeroU32 = NonZeroU32::new(100_000).expect("use a number above 0");

/// Codes are hashed one after another, so that guesses occupy at most one core.
static HASHING: Semaphore = Semaphore::const_new(1);

/// A new set of codes, without hyphens.
pub fn generate() -> Vec<String> {
    (0..CODE_COUNT).map(|_| generate_code()).collect()
}

fn generate_code() -> String {
    let mut code = String::with_capacity(CODE_CHARS);
    while code.len() < CODE_CHARS {
        let byte = random::bytes::<1>()[0];
        // 248 is 8 × 31: higher bytes would make some characters more likely
        if byte < 248 {
            code.push(char::from(ALPHABET[usize::from(byte) % ALPHABET.len()]));
        }
    }
    code
}

/// A code as users see it: `xxxxx-xxxxx`.
pub fn format_code(code: &str) -> String {
    let (start, end) = code.split_at(CODE_CHARS / 2);
    format!("{start}-{end}")
}

/// Whether this is a code without hyphens, so that other texts need no slow hash.
pub fn is_well_formed(code: &str) -> bool {
    code.len() == CODE_CHARS && code.bytes().all(|byte| ALPHABET.contains(&byte))
}

/// The hashes of `codes`, which the database stores. `set` is the id of the factor.
///
/// # Errors
/// `Internal` if the thread fails.
pub async fn hash(set: &str, codes: Vec<String>, iterations: NonZeroU32) -> Result<Vec<[u8; 32]>> {
    let _permit = HASHING
        .acquire()
        .await
        .map_err(|e| Error::internal("waiting to hash recovery codes", e))?;
    let set = set.to_owned();
    let hash_all = move || {
        codes
            .iter()
            .map(|code| hash_code(&set, code, iterations))
            .collect()
    };
    tokio::task::spawn_blocking(hash_all)
        .await
        .map_err(|e| Error::internal("hashing recovery codes", e))
}

fn hash_code(set: &str, code: &str, iterations: NonZeroU32) -> [u8; 32] {
    let mut hash = [0; 32];
    pbkdf2::derive(
        pbkdf2::PBKDF2_HMAC_SHA256,
        iterations,
        set.as_bytes(),
        code.as_bytes(),
        &mut hash,
    );
    hash
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn codes_are_different_and_readable() {
        let codes = generate();
        assert_eq!(codes.len(), 10);
        for (at, code) in codes.iter().enumerate() {
            assert!(
                is_well_formed(code) && !codes[..at].contains(code),
                "{code}"
            );
        }
        assert_eq!(format_code("abcde23456"), "abcde-23456");
        for bad in [
            "",
            "abcde2345",
            "abcde234567",
            "abcde-2345",
            "abcde2345o",
            "ABCDE23456",
            "ääääa",
        ] {
            assert!(!is_well_formed(bad), "{bad}");
        }
    }

    #[tokio::test]
    async fn hash_depends_on_the_set() {
        let codes = vec!["abcde23456".to_owned(), "abcde23457".to_owned()];
        let hashes = hash("set 1", codes.clone(), ITERATIONS)
            .await
            .expect("hash the codes");
        assert_ne!(hashes[0], hashes[1]);
        assert_eq!(
            hash("set 1", codes.clone(), ITERATIONS)
                .await
                .expect("hash the codes again"),
            hashes
        );
        assert_ne!(
            hash("set 2", codes, ITERATIONS)
                .await
                .expect("hash the codes for another set")[0],
            hashes[0]
        );
    }
}
