//! Keycloak: a credential of the type `password` in the export of a realm.
//!
//! `secretData` has the hash and the salt, and `credentialData` the algorithm and its parameters.

use std::collections::HashMap;

use base64::Engine as _;
use serde::Deserialize;

use super::{Reading, unsupported_error};
use crate::bounds::damaged_hash_error;
use crate::digest::DigestKind;
use crate::encoding::{BASE64, decode_any_base64, parse_decimal};
use crate::imported::ImportedHash;

#[derive(Deserialize)]
struct SecretData {
    value: String,
    salt: Option<String>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct CredentialData {
    algorithm: String,
    hash_iterations: u32,
    additional_parameters: Option<HashMap<String, Vec<String>>>,
}

pub fn read(secret_data: &str, credential_data: &str) -> Reading {
    if secret_data.trim().is_empty() {
        return Err(
            "the Keycloak credential has no secretData; hint: export with `kc.sh export`, \
             because the admin console and the API leave it out"
                .into(),
        );
    }
    // serde's messages may quote values
    let damaged = || damaged_hash_error("Keycloak");
    let secret: SecretData = serde_json::from_str(secret_data).map_err(|_| damaged())?;
    let credential: CredentialData =
        serde_json::from_str(credential_data).map_err(|_| damaged())?;
    let digest = match credential.algorithm.as_str() {
        "pbkdf2" => DigestKind::Sha1,
        "pbkdf2-sha256" => DigestKind::Sha256,
        "pbkdf2-sha512" => DigestKind::Sha512,
        "argon2" => {
            return ImportedHash::from_stored(
                &argon2_text(&secret, &credential).ok_or_else(damaged)?,
            );
        }
        _ => {
            return Err(unsupported_error(
                "an algorithm of Keycloak other than argon2 and PBKDF2",
            ));
        }
    };
    let (salt, hash) = secret.salt_and_hash().ok_or_else(damaged)?;
    ImportedHash::from_pbkdf2(digest, credential.hash_iterations, &salt, &hash)
}

impl SecretData {
    fn salt_and_hash(&self) -> Option<(Vec<u8>, Vec<u8>)> {
        let salt = decode_any_base64(self.salt.as_ref()?)?;
        Some((salt, decode_any_base64(&self.value)?))
    }
}

/// The same hash as a PHC string.
fn argon2_text(secret: &SecretData, credential: &CredentialData) -> Option<String> {
    let parameters = credential.additional_parameters.as_ref()?;
    let parameter = |name: &str| Some(parameters.get(name)?.first()?.as_str());
    let kind = parameter("type").filter(|kind| ["d", "i", "id"].contains(kind))?;
    let version = match parameter("version")? {
        "1.0" => 16,
        "1.3" => 19,
        _ => return None,
    };
    let memory = parse_decimal(parameter("memory")?)?;
    let lanes = parse_decimal(parameter("parallelism")?)?;
    let passes = credential.hash_iterations;
    let (salt, hash) = secret.salt_and_hash()?;
    let salt = BASE64.encode(salt);
    let hash = BASE64.encode(hash);
    Some(format!(
        "$argon2{kind}$v={version}$m={memory},t={passes},p={lanes}${salt}${hash}"
    ))
}
