//! Spring Security: the hashes of `DelegatingPasswordEncoder`, `{name}…`.
//!
//! LDAP uses the names `md5`, `sha256` and `pbkdf2` for other hashes. What follows the name tells
//! them apart. Spring's PBKDF2 and `{sha256}` do not record their rounds or the app's secret, so
//! they work only if the app kept Spring's defaults.

use super::{Reading, ldap, split_braces, unsupported_error};
use crate::bounds::damaged_hash_error;
use crate::digest::DigestKind;
use crate::encoding::{decode_any_base64, decode_hex, decode_hex_or_base64};
use crate::imported::{ImportedHash, ScryptParams};
use crate::recipe::{Method, Recipe};

/// The bytes of hash after the salt, in `{pbkdf2}` and `{sha256}`.
const HASH_BYTES: usize = 32;
/// The salt of `{sha256}`, and of `{pbkdf2}` before Spring Security 5.8.
const OLD_SALT_BYTES: usize = 8;
const SALT_BYTES: usize = 16;
/// With SHA-1, before Spring Security 5.8.
const OLD_PBKDF2_ROUNDS: u32 = 185_000;
/// With SHA-256.
const PBKDF2_ROUNDS: u32 = 310_000;
const SHA256_ROUNDS: u32 = 1_024;

/// Reads what follows `{name}`; `None` if the hash is not Spring's. The name is in lower case.
pub fn read(name: &str, text: &str) -> Option<Reading> {
    let hash = text.trim();
    let damaged = |scheme| Err(damaged_hash_error(scheme));
    Some(match name.trim_suffix("@springsecurity_v5_8") {
        "noop" => ImportedHash::from_plain_text(text),
        "bcrypt" | "argon2" => ImportedHash::from_stored(hash),
        "scrypt" => read_scrypt(hash).unwrap_or_else(|| damaged("scrypt")),
        "pbkdf2" if !hash.contains('$') => read_pbkdf2(hash),
        "sha256" => return read_iterated_sha256(hash),
        "md5" => read_digest(DigestKind::Md5, hash),
        "sha-1" => read_digest(DigestKind::Sha1, hash),
        "sha-256" => read_digest(DigestKind::Sha256, hash),
        "md4" => Err(unsupported_error("MD4")),
        "ldap" => match split_braces(hash) {
            Some((name, rest)) => ldap::read(&name.to_ascii_lowercase(), rest),
            None => damaged("LDAP"),
        },
        _ => return None,
    })
}

/// `$PARAMETERS$SALT$HASH`. The parameters are one number in hex: 16 bits for the exponent of the
/// cost, and 8 each for the block size and the lanes.
fn read_scrypt(text: &str) -> Option<Reading> {
    let ["", params, salt, hash] = text.split('$').collect::<Vec<_>>()[..] else {
        return None;
    };
    let bits = u32::from_str_radix(params, 16).ok()?;
    let params = ScryptParams {
        log_n: bits >> 16,
        block: bits >> 8 & 0xff,
        lanes: bits & 0xff,
    };
    Some(ImportedHash::from_scrypt(
        params,
        &decode_any_base64(salt)?,
        &decode_any_base64(hash)?,
    ))
}

/// Salt and hash. The length of the salt tells the defaults apart, because apps also register the
/// newer ones under the plain name.
fn read_pbkdf2(text: &str) -> Reading {
    if let Some(bytes) = decode_hex_or_base64(text, OLD_SALT_BYTES + HASH_BYTES) {
        let (salt, hash) = bytes.split_at(OLD_SALT_BYTES);
        return ImportedHash::from_pbkdf2(DigestKind::Sha1, OLD_PBKDF2_ROUNDS, salt, hash);
    }
    if let Some(bytes) = decode_hex_or_base64(text, SALT_BYTES + HASH_BYTES) {
        let (salt, hash) = bytes.split_at(SALT_BYTES);
        return ImportedHash::from_pbkdf2(DigestKind::Sha256, PBKDF2_ROUNDS, salt, hash);
    }
    Err(unsupported_error(
        "Spring's PBKDF2 with other settings than its defaults",
    ))
}

/// `StandardPasswordEncoder`: salt and hash in hex.
fn read_iterated_sha256(text: &str) -> Option<Reading> {
    let bytes = decode_hex(text).filter(|bytes| bytes.len() == OLD_SALT_BYTES + HASH_BYTES)?;
    let (salt, hash) = bytes.split_at(OLD_SALT_BYTES);
    let recipe = Recipe {
        rounds: SHA256_ROUNDS,
        ..Recipe::new(Method::SaltFirst, DigestKind::Sha256, salt)
    };
    Some(ImportedHash::from_recipe(recipe, hash))
}

/// `MessageDigestPasswordEncoder`: an optional `{salt}`, whose braces are hashed too, and the hash.
/// Without a salt, LDAP's `{MD5}` is the same.
fn read_digest(digest: DigestKind, text: &str) -> Reading {
    let hash = split_braces(text).map_or(text, |(_, hash)| hash);
    let salt = &text.as_bytes()[..text.len() - hash.len()];
    let hash = decode_hex_or_base64(hash, digest.length())
        .ok_or_else(|| damaged_hash_error(digest.name()))?;
    ImportedHash::from_recipe(Recipe::new(Method::SaltLast, digest, salt), &hash)
}
