//! The modular crypt format: `$name$…`, as crypt(3), PHP, passlib and Authelia write it.
//!
//! argon2, bcrypt and scrypt are stored in this form already.

use super::{Reading, unsupported_error};
use crate::bounds::damaged_hash_error;
use crate::digest::DigestKind;
use crate::encoding::{decode_any_base64, parse_decimal};
use crate::imported::ImportedHash;
use crate::recipe::{MD5_CRYPT_ROUNDS, Method, Recipe};

/// The rounds of SHA-crypt if the hash names none.
const SHA_CRYPT_ROUNDS: u32 = 5_000;
/// The order in which MD5-crypt encodes the bytes of its digest.
const MD5_CRYPT_ORDER: [usize; 16] = [12, 6, 0, 13, 7, 1, 14, 8, 2, 15, 9, 3, 5, 10, 4, 11];

/// `None` unless the text begins with `$name$`.
pub fn read(text: &str) -> Option<Reading> {
    let (name, rest) = text.strip_prefix('$')?.split_once('$')?;
    let damaged = |scheme| Err(damaged_hash_error(scheme));
    let unsupported = |scheme| Err(unsupported_error(scheme));
    Some(match name {
        "argon2d" | "argon2i" | "argon2id" | "2a" | "2b" | "2y" | "bcrypt-sha256" | "scrypt"
        | "firebase-scrypt" | "imported" | "wrapped" => ImportedHash::from_stored(text),
        "1" => read_md5_crypt(Method::Md5Crypt, rest).unwrap_or_else(|| damaged("MD5-crypt")),
        "apr1" => {
            read_md5_crypt(Method::ApacheMd5Crypt, rest).unwrap_or_else(|| damaged("MD5-crypt"))
        }
        "5" => read_sha_crypt(DigestKind::Sha256, rest).unwrap_or_else(|| damaged("SHA-crypt")),
        "6" => read_sha_crypt(DigestKind::Sha512, rest).unwrap_or_else(|| damaged("SHA-crypt")),
        "P" | "H" => read_phpass(rest).unwrap_or_else(|| damaged("phpass")),
        "pbkdf2-sha256" | "pbkdf2-sha512" => {
            ImportedHash::from_stored(text).or_else(|_| read_pbkdf2(name, rest))
        }
        _ if name.starts_with("pbkdf2") => read_pbkdf2(name, rest),
        "y" | "gy" => unsupported("yescrypt"),
        "7" => unsupported("the scrypt of crypt(3)"),
        "2" | "2x" => unsupported("this outdated variant of bcrypt"),
        "S" => unsupported("the hash of Drupal 7"),
        "wp" => unsupported("the bcrypt of WordPress 6.8"),
        _ => unsupported("the scheme that the password hash names between $ signs"),
    })
}

/// Reads `ROUNDS$SALT$HASH` for the name `pbkdf2` or `pbkdf2-DIGEST`. The rounds may have PHC's
/// form, `i=ROUNDS,l=LENGTH`.
pub fn read_pbkdf2(name: &str, text: &str) -> Reading {
    let digest = match name.strip_prefix("pbkdf2-") {
        Some(digest) => DigestKind::from_name(digest),
        None => (name == "pbkdf2").then_some(DigestKind::Sha1),
    };
    let digest = digest.ok_or_else(|| unsupported_error("PBKDF2 with this digest"))?;
    read_pbkdf2_parts(digest, text).unwrap_or_else(|| Err(damaged_hash_error("pbkdf2")))
}

fn read_pbkdf2_parts(digest: DigestKind, text: &str) -> Option<Reading> {
    let [params, salt, hash] = text.split('$').collect::<Vec<_>>()[..] else {
        return None;
    };
    let hash = decode_any_base64(hash)?;
    let rounds = params
        .strip_suffix(&format!(",l={}", hash.len()))
        .unwrap_or(params);
    let rounds = parse_decimal(rounds.trim_prefix("i="))?;
    Some(ImportedHash::from_pbkdf2(
        digest,
        rounds,
        &decode_any_base64(salt)?,
        &hash,
    ))
}

fn read_md5_crypt(method: Method, text: &str) -> Option<Reading> {
    let (salt, hash) = text.split_once('$').filter(|(salt, _)| salt.len() <= 8)?;
    let recipe = Recipe {
        rounds: MD5_CRYPT_ROUNDS,
        ..Recipe::new(method, DigestKind::Md5, salt.as_bytes())
    };
    Some(ImportedHash::from_recipe(
        recipe,
        &decode_shuffled(hash, &MD5_CRYPT_ORDER)?,
    ))
}

fn read_sha_crypt(digest: DigestKind, text: &str) -> Option<Reading> {
    let (rounds, salt, hash) = match text.split('$').collect::<Vec<_>>()[..] {
        [salt, hash] => (SHA_CRYPT_ROUNDS, salt, hash),
        [rounds, salt, hash] => (parse_decimal(rounds.strip_prefix("rounds=")?)?, salt, hash),
        _ => return None,
    };
    if salt.len() > 16 {
        return None;
    }
    let recipe = Recipe {
        rounds,
        ..Recipe::new(Method::ShaCrypt, digest, salt.as_bytes())
    };
    Some(ImportedHash::from_recipe(
        recipe,
        &decode_shuffled(hash, &sha_crypt_order(digest))?,
    ))
}

/// The order in which SHA-crypt encodes the bytes of its digest: one from each third, in an order
/// that rotates, and at the end those that are left over.
fn sha_crypt_order(digest: DigestKind) -> Vec<usize> {
    let third = digest.length() / 3;
    let group = |at: usize| {
        let mut group = [at + 2 * third, at + third, at];
        if digest == DigestKind::Sha256 {
            group.rotate_left(at % 3);
        } else {
            group.rotate_right(at % 3);
        }
        group
    };
    (0..third)
        .flat_map(group)
        .chain(3 * third..digest.length())
        .collect()
}

/// One character for the exponent of the rounds, eight of salt, then the hash.
fn read_phpass(text: &str) -> Option<Reading> {
    let (settings, hash) = text.split_at_checked(9)?;
    let (exponent, salt) = settings.as_bytes().split_first()?;
    let recipe = Recipe {
        rounds: 1u32.checked_shl(digit_value(*exponent)?)?,
        ..Recipe::new(Method::Phpass, DigestKind::Md5, salt)
    };
    let hash = decode_crypt64(hash, recipe.length)?;
    Some(ImportedHash::from_recipe(recipe, &hash))
}

/// Decodes a digest whose bytes are encoded in the given order.
fn decode_shuffled(text: &str, order: &[usize]) -> Option<Vec<u8>> {
    let mut digest = vec![0; order.len()];
    for (byte, at) in decode_crypt64(text, order.len())?.into_iter().zip(order) {
        digest[*at] = byte;
    }
    Some(digest)
}

/// Decodes exactly `length` bytes of crypt(3)'s base64, which has the lowest bits first.
fn decode_crypt64(text: &str, length: usize) -> Option<Vec<u8>> {
    if text.len() != (length * 8).div_ceil(6) {
        return None;
    }
    let mut bytes = Vec::new();
    for group in text.as_bytes().chunks(4) {
        let bits = group
            .iter()
            .try_rfold(0, |bits, digit| Some(bits << 6 | digit_value(*digit)?))?;
        bytes.extend(&bits.to_le_bytes()[..3]);
    }
    bytes.truncate(length);
    Some(bytes)
}

fn digit_value(digit: u8) -> Option<u32> {
    let value = base64::alphabet::CRYPT.as_str().find(char::from(digit))?;
    u32::try_from(value).ok()
}
