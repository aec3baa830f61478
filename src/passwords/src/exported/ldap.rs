//! LDAP: the values of `userPassword` in OpenLDAP and 389 Directory Server, `{NAME}…`.
//!
//! The digests follow RFC 2307. The salted ones hash password and salt, and encode digest and salt.

use super::{Reading, crypt, unsupported_error};
use crate::bounds::damaged_hash_error;
use crate::digest::DigestKind;
use crate::encoding::{decode_any_base64, decode_hex_or_base64};
use crate::imported::ImportedHash;
use crate::recipe::{Method, Recipe};

/// The sizes in 389 Directory Server's `{PBKDF2_SHA256}`.
const DS_389_SALT_BYTES: usize = 64;
const DS_389_HASH_BYTES: usize = 256;

/// Reads what follows `{name}`. The name is in lower case.
pub fn read(name: &str, text: &str) -> Reading {
    let hash = text.trim();
    match name {
        "clear" | "cleartext" => ImportedHash::from_plain_text(text),
        "md5" => read_digest(DigestKind::Md5, hash),
        "sha" => read_digest(DigestKind::Sha1, hash),
        "sha256" => read_digest(DigestKind::Sha256, hash),
        "sha384" => read_digest(DigestKind::Sha384, hash),
        "sha512" => read_digest(DigestKind::Sha512, hash),
        "smd5" => read_salted_digest(DigestKind::Md5, hash),
        "ssha" => read_salted_digest(DigestKind::Sha1, hash),
        "ssha256" => read_salted_digest(DigestKind::Sha256, hash),
        "ssha384" => read_salted_digest(DigestKind::Sha384, hash),
        "ssha512" => read_salted_digest(DigestKind::Sha512, hash),
        "argon2" => ImportedHash::from_stored(hash),
        "crypt" => crypt::read(hash).unwrap_or_else(|| Err(unsupported_error("DES crypt"))),
        "pbkdf2_sha256" => {
            read_389_pbkdf2(hash).unwrap_or_else(|| Err(damaged_hash_error("pbkdf2")))
        }
        _ if name.starts_with("pbkdf2") => crypt::read_pbkdf2(name, hash),
        "sasl" => Err(unsupported_error(
            "{SASL}, which leaves the password to another server,",
        )),
        "kerberos" | "k5key" => Err(unsupported_error("a password that Kerberos checks")),
        "gost_yescrypt" => Err(unsupported_error("yescrypt")),
        _ => Err(unsupported_error(
            "the scheme that the password hash names in braces",
        )),
    }
}

/// Whether the text is a `{CRYPT}` that no password matches, as a locked account has it.
pub fn is_locked(text: &str) -> bool {
    super::split_braces(text).is_some_and(|(name, rest)| {
        name.eq_ignore_ascii_case("crypt") && (rest == "x" || rest.starts_with(['!', '*']))
    })
}

fn read_digest(digest: DigestKind, text: &str) -> Reading {
    let hash = decode_hex_or_base64(text, digest.length())
        .ok_or_else(|| damaged_hash_error(digest.name()))?;
    ImportedHash::from_recipe(Recipe::new(Method::SaltLast, digest, &[]), &hash)
}

fn read_salted_digest(digest: DigestKind, text: &str) -> Reading {
    let bytes = decode_any_base64(text)
        .filter(|bytes| bytes.len() > digest.length())
        .ok_or_else(|| damaged_hash_error(digest.name()))?;
    let (hash, salt) = bytes.split_at(digest.length());
    ImportedHash::from_recipe(Recipe::new(Method::SaltLast, digest, salt), hash)
}

/// The rounds as a big-endian number, the salt and the hash, together in base64.
fn read_389_pbkdf2(text: &str) -> Option<Reading> {
    let bytes = decode_any_base64(text)?;
    let (rounds, rest) = bytes.split_first_chunk()?;
    let (salt, hash) = rest.split_at_checked(DS_389_SALT_BYTES)?;
    (hash.len() == DS_389_HASH_BYTES).then(|| {
        ImportedHash::from_pbkdf2(DigestKind::Sha256, u32::from_be_bytes(*rounds), salt, hash)
    })
}
