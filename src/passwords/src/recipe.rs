//! Recipes: how another program derives a hash from a password, without the hash itself.
//!
//! A recipe is stored as `METHOD,DIGEST,ROUNDS,LENGTH,SALT`, with the salt in base64. Stored hashes
//! contain the names of methods, so a name never changes its meaning.

use base64::Engine as _;
use sojourn_base::error::{Error, Result};

use super::bounds::{
    ACCEPTED_HASH_BYTES, ACCEPTED_SALT_BYTES, PBKDF2_ROUNDS_MAX, costly_hash_error,
    damaged_hash_error,
};
use super::digest::DigestKind;
use super::encoding::{BASE64, parse_decimal};

/// With fewer rounds, PBKDF2 and SHA-crypt count as fast. NIST SP 800-63B (2017) names this number
/// as the usual minimum for PBKDF2.
const SLOW_ROUNDS_MIN: u32 = 10_000;
/// The most rounds of all methods but PBKDF2. They hash the password again in each round, so the
/// longest password takes a few seconds. passlib's defaults stay below this.
const ROUNDS_MAX: u32 = 1 << 20;
/// The rounds of MD5-crypt, which cannot be chosen.
pub const MD5_CRYPT_ROUNDS: u32 = 1_000;

/// Everything that is needed to derive a hash from a password.
#[derive(Clone, PartialEq, Eq)]
pub struct Recipe {
    pub method: Method,
    pub digest: DigestKind,
    pub rounds: u32,
    /// The bytes of the hash.
    pub length: usize,
    /// May be empty.
    pub salt: Vec<u8>,
}

/// How password and salt go into the digest.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Method {
    /// Salt, then password. Further rounds hash the digest alone.
    SaltFirst,
    /// Password, then salt. Further rounds hash the digest alone.
    SaltLast,
    /// The salt is the key.
    Hmac,
    Pbkdf2,
    /// Password, then salt. Further rounds hash the digest and both again.
    Symfony,
    /// Salt, then password. Each round after that hashes the digest and the password.
    Phpass,
    /// `$1$` of crypt(3).
    Md5Crypt,
    /// Apache's `$apr1$`, which differs from `$1$` only in this prefix.
    ApacheMd5Crypt,
    /// `$5$` and `$6$` of crypt(3).
    ShaCrypt,
}

impl Method {
    const ALL: [Self; 9] = [
        Self::SaltFirst,
        Self::SaltLast,
        Self::Hmac,
        Self::Pbkdf2,
        Self::Symfony,
        Self::Phpass,
        Self::Md5Crypt,
        Self::ApacheMd5Crypt,
        Self::ShaCrypt,
    ];

    pub fn name(self) -> &'static str {
        match self {
            Self::SaltFirst => "salt-first",
            Self::SaltLast => "salt-last",
            Self::Hmac => "hmac",
            Self::Pbkdf2 => "pbkdf2",
            Self::Symfony => "symfony",
            Self::Phpass => "phpass",
            Self::Md5Crypt => "md5-crypt",
            Self::ApacheMd5Crypt => "apr1",
            Self::ShaCrypt => "sha-crypt",
        }
    }
}

impl Recipe {
    /// A recipe with one round whose hash is a whole digest.
    pub fn new(method: Method, digest: DigestKind, salt: &[u8]) -> Self {
        Self {
            method,
            digest,
            rounds: 1,
            length: digest.length(),
            salt: salt.to_vec(),
        }
    }

    /// Reads the stored text of a recipe.
    ///
    /// # Errors
    /// The recipe is damaged, or too costly to follow.
    pub fn parse(text: &str) -> Result<Self, String> {
        let recipe = Self::parse_unchecked(text).ok_or_else(|| damaged_hash_error("imported"))?;
        recipe.check()?;
        Ok(recipe)
    }

    fn parse_unchecked(text: &str) -> Option<Self> {
        let [method, digest, rounds, length, salt] = text.split(',').collect::<Vec<_>>()[..] else {
            return None;
        };
        Some(Self {
            method: Method::ALL
                .into_iter()
                .find(|known| known.name() == method)?,
            digest: DigestKind::from_name(digest)?,
            rounds: parse_decimal(rounds)?,
            length: parse_decimal(length)? as usize,
            salt: BASE64.decode(salt).ok()?,
        })
    }

    /// The text that [`Recipe::parse`] reads.
    pub fn to_text(&self) -> String {
        let method = self.method.name();
        let digest = self.digest.name();
        let salt = BASE64.encode(&self.salt);
        format!("{method},{digest},{},{},{salt}", self.rounds, self.length)
    }

    /// Checks that [`Recipe::derive`] can follow this recipe in a few seconds.
    ///
    /// # Errors
    /// The recipe is damaged, or too costly to follow.
    pub fn check(&self) -> Result<(), String> {
        let rounds_max = if self.method == Method::Pbkdf2 {
            PBKDF2_ROUNDS_MAX
        } else {
            ROUNDS_MAX
        };
        if self.rounds > rounds_max {
            return Err(costly_hash_error(self.method.name()));
        }
        if self.salt.len() > *ACCEPTED_SALT_BYTES.end() {
            return Err(format!(
                "the salt of the password hash is longer than {} bytes",
                ACCEPTED_SALT_BYTES.end()
            ));
        }
        let fits_method = match self.method {
            Method::SaltFirst
            | Method::SaltLast
            | Method::Pbkdf2
            | Method::Symfony
            | Method::Phpass => self.rounds > 0,
            Method::Hmac => self.rounds == 1,
            Method::Md5Crypt | Method::ApacheMd5Crypt => {
                self.digest == DigestKind::Md5 && self.rounds == MD5_CRYPT_ROUNDS
            }
            Method::ShaCrypt => {
                matches!(self.digest, DigestKind::Sha256 | DigestKind::Sha512)
                    && self.rounds >= sha_crypt::Params::ROUNDS_MIN
            }
        };
        let lengths = *ACCEPTED_HASH_BYTES.start()..=self.digest.length();
        if !fits_method || !lengths.contains(&self.length) {
            return Err(damaged_hash_error(self.method.name()));
        }
        Ok(())
    }

    /// Whether guessing is so cheap that the hash must not be stored as it is.
    pub fn is_fast(&self) -> bool {
        match self.method {
            Method::Pbkdf2 | Method::ShaCrypt => {
                self.rounds < SLOW_ROUNDS_MIN || self.digest == DigestKind::Md5
            }
            Method::SaltFirst
            | Method::SaltLast
            | Method::Hmac
            | Method::Symfony
            | Method::Phpass
            | Method::Md5Crypt
            | Method::ApacheMd5Crypt => true,
        }
    }

    /// Derives the hash of `password`.
    ///
    /// # Errors
    /// `Internal` if the library refuses parameters that [`Recipe::check`] accepted.
    pub fn derive(&self, password: &[u8]) -> Result<Vec<u8>> {
        let salt = &self.salt[..];
        let mut hash = match self.method {
            Method::SaltFirst => self.iterate(&[salt, password], &[], self.rounds),
            Method::SaltLast => self.iterate(&[password, salt], &[], self.rounds),
            Method::Hmac => self.digest.hmac(salt, password),
            Method::Pbkdf2 => self.digest.pbkdf2(password, salt, self.rounds, self.length),
            Method::Symfony => {
                let salted = [password, salt].concat();
                self.iterate(&[&salted], &salted, self.rounds)
            }
            Method::Phpass => self.iterate(&[salt, password], password, self.rounds + 1),
            Method::Md5Crypt => md5_crypt(password, b"$1$", salt),
            Method::ApacheMd5Crypt => md5_crypt(password, b"$apr1$", salt),
            Method::ShaCrypt => self.sha_crypt(password)?,
        };
        hash.truncate(self.length);
        Ok(hash)
    }

    /// Computes `count` digests: first of `start`, then each of the one before it and `suffix`.
    fn iterate(&self, start: &[&[u8]], suffix: &[u8], count: u32) -> Vec<u8> {
        let mut hash = self.digest.digest(start);
        for _ in 1..count {
            hash = self.digest.digest(&[&hash, suffix]);
        }
        hash
    }

    fn sha_crypt(&self, password: &[u8]) -> Result<Vec<u8>> {
        let params =
            sha_crypt::Params::new(self.rounds).map_err(|e| Error::internal("SHA-crypt", e))?;
        if self.digest == DigestKind::Sha256 {
            Ok(sha_crypt::sha256_crypt(password, &self.salt, params).to_vec())
        } else {
            Ok(sha_crypt::sha512_crypt(password, &self.salt, params).to_vec())
        }
    }
}

/// FreeBSD's MD5-crypt. RustCrypto has no crate for it.
fn md5_crypt(password: &[u8], prefix: &[u8], salt: &[u8]) -> Vec<u8> {
    let md5 = DigestKind::Md5;
    let filler = md5.digest(&[password, salt, password]);
    let mut start = [password, prefix, salt].concat();
    start.extend(filler.iter().cycle().take(password.len()));
    let mut length_bits = password.len();
    while length_bits > 0 {
        start.push(if length_bits & 1 == 1 { 0 } else { password[0] });
        length_bits >>= 1;
    }
    let mut hash = md5.digest(&[&start]);
    for round in 0..MD5_CRYPT_ROUNDS {
        let mut parts = [&hash, salt, password, password];
        if round % 2 == 1 {
            parts.swap(0, 3);
        }
        if round % 3 == 0 {
            parts[1] = &[];
        }
        if round % 7 == 0 {
            parts[2] = &[];
        }
        hash = md5.digest(&parts);
    }
    hash
}
