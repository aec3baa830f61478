//! Bare hashes: hex, base64 or plain text that does not name its scheme.
//!
//! The operator names it with `--hash-scheme`. Only these hashes use the column with the salt.

use super::{Reading, unsupported_error};
use crate::bounds::damaged_hash_error;
use crate::digest::DigestKind;
use crate::encoding::{decode_any_base64, decode_hex_or_base64};
use crate::imported::ImportedHash;
use crate::recipe::{Method, Recipe};

/// The values of `--hash-scheme`, each with its meaning.
pub const HASH_SCHEMES: &[(&str, &str)] = &[
    ("md5", "MD5 of the password, in hex or base64"),
    ("md5-salt-first", "MD5 of the salt and then the password"),
    ("md5-salt-last", "MD5 of the password and then the salt"),
    ("sha1", "SHA-1 of the password, in hex or base64"),
    ("sha1-salt-first", "SHA-1 of the salt and then the password"),
    ("sha1-salt-last", "SHA-1 of the password and then the salt"),
    ("sha256", "SHA-256 of the password, in hex or base64"),
    (
        "sha256-salt-first",
        "SHA-256 of the salt and then the password",
    ),
    (
        "sha256-salt-last",
        "SHA-256 of the password and then the salt",
    ),
    ("sha512", "SHA-512 of the password, in hex or base64"),
    (
        "sha512-salt-first",
        "SHA-512 of the salt and then the password",
    ),
    (
        "sha512-salt-last",
        "SHA-512 of the password and then the salt",
    ),
    (
        "symfony",
        "Symfony's and FOSUserBundle's SHA-512 with 5000 iterations",
    ),
    (
        "symfony-pbkdf2",
        "Symfony's PBKDF2 with SHA-512, 1000 iterations and 40 bytes",
    ),
    ("aspnet", "ASP.NET Identity, versions 2 and 3"),
    (PLAIN, "the password itself, not hashed"),
];

pub const PLAIN: &str = "plain";

/// The default of Symfony's `MessageDigestPasswordHasher`.
const SYMFONY_ROUNDS: u32 = 5_000;
/// The defaults of Symfony's `Pbkdf2PasswordHasher`.
const SYMFONY_PBKDF2_ROUNDS: u32 = 1_000;
const SYMFONY_PBKDF2_BYTES: usize = 40;
/// Version 2 of ASP.NET Identity has no parameters in its hashes.
const ASPNET_2_ROUNDS: u32 = 1_000;

/// Accepts the values of `--hash-scheme`, and the empty text.
pub fn check_scheme(scheme: &str) -> Result<(), String> {
    if scheme.is_empty() || HASH_SCHEMES.iter().any(|(name, _)| *name == scheme) {
        return Ok(());
    }
    Err(format!(
        "the value of --hash-scheme is unknown; hint: use one of {}",
        scheme_names()
    ))
}

pub fn read(text: &str, salt: &str, scheme: &str) -> Reading {
    let hash = text.trim();
    let decode =
        |length| decode_hex_or_base64(hash, length).ok_or_else(|| wrong_scheme_error(hash, scheme));
    match scheme {
        "" => Err(missing_scheme_error(hash)),
        PLAIN => ImportedHash::from_plain_text(text),
        "aspnet" => read_aspnet(hash).unwrap_or_else(|| Err(wrong_scheme_error(hash, scheme))),
        "symfony" => {
            let recipe = symfony_recipe(salt);
            let hash = decode(recipe.length)?;
            ImportedHash::from_recipe(recipe, &hash)
        }
        "symfony-pbkdf2" => {
            let hash = decode(SYMFONY_PBKDF2_BYTES)?;
            ImportedHash::from_pbkdf2(
                DigestKind::Sha512,
                SYMFONY_PBKDF2_ROUNDS,
                salt.as_bytes(),
                &hash,
            )
        }
        _ => {
            let recipe = digest_recipe(scheme, salt)?;
            let hash = decode(recipe.length)?;
            ImportedHash::from_recipe(recipe, &hash)
        }
    }
}

fn digest_recipe(scheme: &str, salt: &str) -> Result<Recipe, String> {
    let (name, position) = scheme.split_once('-').unwrap_or((scheme, ""));
    let digest = DigestKind::from_name(name).ok_or_else(|| unsupported_error("this digest"))?;
    if position.is_empty() && !salt.is_empty() {
        return Err(format!(
            "the password hash has a salt, but --hash-scheme {scheme} uses none; \
             hint: use {name}-salt-first or {name}-salt-last"
        ));
    }
    if !position.is_empty() && salt.is_empty() {
        return Err(format!(
            "the password hash has no salt, but --hash-scheme {scheme} needs one; \
             hint: add the column with the salt, or use {name}"
        ));
    }
    let method = if position == "salt-last" {
        Method::SaltLast
    } else {
        Method::SaltFirst
    };
    Ok(Recipe::new(method, digest, salt.as_bytes()))
}

/// Symfony puts the salt in braces, unless PHP takes it for false.
fn symfony_recipe(salt: &str) -> Recipe {
    let salt = match salt {
        "" | "0" => String::new(),
        _ => format!("{{{salt}}}"),
    };
    Recipe {
        rounds: SYMFONY_ROUNDS,
        ..Recipe::new(Method::Symfony, DigestKind::Sha512, salt.as_bytes())
    }
}

/// The first byte is 0 for version 2 and 1 for version 3. In version 3, three big-endian numbers
/// follow: digest, rounds and the length of the salt. Both end with salt and hash.
fn read_aspnet(text: &str) -> Option<Reading> {
    let bytes = decode_any_base64(text)?;
    match bytes.split_first()? {
        (0, rest) if rest.len() == 16 + 32 => {
            let (salt, hash) = rest.split_at(16);
            Some(ImportedHash::from_pbkdf2(
                DigestKind::Sha1,
                ASPNET_2_ROUNDS,
                salt,
                hash,
            ))
        }
        (1, rest) => {
            let (digest, rest) = rest.split_first_chunk()?;
            let (rounds, rest) = rest.split_first_chunk()?;
            let (salt_length, rest) = rest.split_first_chunk()?;
            let digest = match u32::from_be_bytes(*digest) {
                0 => DigestKind::Sha1,
                1 => DigestKind::Sha256,
                2 => DigestKind::Sha512,
                _ => return None,
            };
            let Some((salt, hash)) =
                rest.split_at_checked(u32::from_be_bytes(*salt_length) as usize)
            else {
                return Some(Err(damaged_hash_error("ASP.NET")));
            };
            Some(ImportedHash::from_pbkdf2(
                digest,
                u32::from_be_bytes(*rounds),
                salt,
                hash,
            ))
        }
        _ => None,
    }
}

/// What a bare text looks like, by its length and alphabet.
fn appearance(text: &str) -> &'static str {
    if matches!(read_aspnet(text), Some(Ok(_))) {
        return "a hash of ASP.NET Identity";
    }
    let by_length = [
        (16, "MD5"),
        (20, "SHA-1"),
        (32, "SHA-256"),
        (SYMFONY_PBKDF2_BYTES, "Symfony's PBKDF2"),
        (64, "SHA-512 or a hash of Symfony"),
    ];
    by_length
        .into_iter()
        .find(|(length, _)| decode_hex_or_base64(text, *length).is_some())
        .map_or("plain text or an unknown kind of hash", |(_, name)| name)
}

fn missing_scheme_error(text: &str) -> String {
    format!(
        "the password hash does not name its scheme, and looks like {}; hint: name it with --hash-scheme, one of {}",
        appearance(text),
        scheme_names()
    )
}

fn wrong_scheme_error(text: &str, scheme: &str) -> String {
    format!(
        "the password hash does not fit --hash-scheme {scheme}, and looks like {}; hint: use one of {}",
        appearance(text),
        scheme_names()
    )
}

fn scheme_names() -> String {
    let names: Vec<&str> = HASH_SCHEMES.iter().map(|(name, _)| *name).collect();
    names.join(", ")
}
