//! Firebase: its modified scrypt.
//!
//! Firebase derives a key with scrypt, and encrypts the project's signer key with it in
//! AES-256-CTR. So the hash is the signer key XOR a key stream. The account stores only that key
//! stream: it is enough to verify a password, and the signer key stays out of the database.

use super::{Reading, unsupported_error};
use crate::bounds::damaged_hash_error;
use crate::encoding::{decode_any_base64, parse_decimal};
use crate::imported::{ImportedHash, ScryptParams};

const PARAMETERS_HINT: &str = "save the \"Password hash parameters\" of Firebase's console in a file, \
    and name it with --firebase-parameters";

/// What all hashes of a project share.
struct Project {
    signer_key: Vec<u8>,
    salt_separator: Vec<u8>,
    scrypt: ScryptParams,
}

pub fn read(hash: &str, salt: &str, parameters: &str) -> Reading {
    let damaged = || damaged_hash_error("Firebase");
    let hash = decode_any_base64(hash.trim()).ok_or_else(damaged)?;
    if hash == b"REDACTED" {
        return Err("Firebase has left the password hash out; \
             hint: export with an account that may read password hashes"
            .into());
    }
    let project = Project::parse(parameters)?;
    let mut salt = decode_any_base64(salt.trim())
        .filter(|salt| !salt.is_empty())
        .ok_or_else(damaged)?;
    salt.extend(project.salt_separator);
    if hash.len() != project.signer_key.len() {
        return Err(format!(
            "the Firebase hash and the signer key differ in length; hint: {PARAMETERS_HINT}"
        ));
    }
    let key_stream: Vec<u8> = hash
        .iter()
        .zip(project.signer_key)
        .map(|(hash, key)| hash ^ key)
        .collect();
    ImportedHash::from_stored(&format!(
        "$firebase-scrypt${}",
        project.scrypt.to_text(&salt, &key_stream)
    ))
}

impl Project {
    fn parse(text: &str) -> Result<Self, String> {
        if text.trim().is_empty() {
            return Err(format!(
                "a Firebase hash needs the parameters of its project; hint: {PARAMETERS_HINT}"
            ));
        }
        if find_value(text, "algorithm").is_some_and(|algorithm| algorithm != "SCRYPT") {
            return Err(unsupported_error(
                "an algorithm of Firebase other than SCRYPT",
            ));
        }
        let missing =
            |name| format!("the Firebase parameters have no valid {name}; hint: {PARAMETERS_HINT}");
        let bytes = |name| {
            find_value(text, name)
                .and_then(decode_any_base64)
                .ok_or_else(|| missing(name))
        };
        let number = |name| {
            find_value(text, name)
                .and_then(parse_decimal)
                .ok_or_else(|| missing(name))
        };
        Ok(Self {
            signer_key: bytes("base64_signer_key")?,
            salt_separator: bytes("base64_salt_separator")?,
            scrypt: ScryptParams {
                log_n: number("mem_cost")?,
                block: number("rounds")?,
                lanes: 1,
            },
        })
    }
}

/// The value in `name: value`. Either may stand in quotes.
fn find_value<'a>(text: &'a str, name: &str) -> Option<&'a str> {
    let unquote = |part: &'a str| part.trim().trim_matches('"');
    text.split(['{', '}', ',', '\n'])
        .filter_map(|member| member.split_once(':'))
        .find(|(key, _)| unquote(key) == name)
        .map(|(_, value)| unquote(value))
}
