//! Auth0: the member `custom_password_hash` of a user.
//!
//! It describes a hash that Auth0 took over from yet another program. Auth0's own hashes are bcrypt
//! in a text of their own.

use serde::Deserialize;

use super::{Reading, read_named, unsupported_error};
use crate::bounds::damaged_hash_error;
use crate::digest::DigestKind;
use crate::encoding::{decode_any_base64, decode_hex};
use crate::imported::{ImportedHash, ScryptParams};
use crate::recipe::{Method, Recipe};

/// Auth0's defaults for scrypt.
const SCRYPT_COST: u32 = 16_384;
const SCRYPT_BLOCK: u32 = 8;
const SCRYPT_LANES: u32 = 1;

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct CustomHash {
    algorithm: String,
    hash: Hash,
    salt: Option<Salt>,
    password: Option<Password>,
    cost: Option<u32>,
    block_size: Option<u32>,
    parallelization: Option<u32>,
}

#[derive(Deserialize)]
struct Hash {
    #[serde(flatten)]
    bytes: Encoded,
    /// The digest and the key of an HMAC.
    digest: Option<String>,
    key: Option<Encoded>,
}

#[derive(Deserialize)]
struct Salt {
    #[serde(flatten)]
    bytes: Encoded,
    #[serde(default)]
    position: Position,
}

#[derive(Deserialize, Default, Clone, Copy)]
#[serde(rename_all = "lowercase")]
enum Position {
    #[default]
    Prefix,
    Suffix,
}

#[derive(Deserialize)]
struct Password {
    encoding: Option<String>,
}

#[derive(Deserialize)]
struct Encoded {
    value: String,
    encoding: Option<String>,
}

pub fn read(json: &str) -> Reading {
    // serde's messages may quote values
    let custom: CustomHash = serde_json::from_str(json).map_err(|_| damaged_error())?;
    let password_encoding = custom
        .password
        .as_ref()
        .and_then(|password| password.encoding.as_deref());
    if !matches!(password_encoding, None | Some("utf8")) {
        return Err(unsupported_error("a password.encoding other than utf8"));
    }
    match custom.algorithm.as_str() {
        "argon2" | "bcrypt" | "ldap" | "pbkdf2" | "hmac" if custom.salt.is_some() => Err(
            unsupported_error("a separate salt for argon2, bcrypt, LDAP, PBKDF2 or HMAC"),
        ),
        "argon2" | "bcrypt" | "ldap" | "pbkdf2" => {
            read_named(&custom.hash.bytes.value).unwrap_or_else(|| Err(damaged_error()))
        }
        "hmac" => read_hmac(&custom.hash),
        "scrypt" => read_scrypt(&custom),
        _ => read_digest(&custom),
    }
}

fn read_hmac(hash: &Hash) -> Reading {
    let digest = digest_named(hash.digest.as_deref().ok_or_else(damaged_error)?)?;
    let key = hash.key.as_ref().ok_or_else(damaged_error)?.decode()?;
    ImportedHash::from_recipe(Recipe::new(Method::Hmac, digest, &key), &hash.decode()?)
}

fn read_scrypt(custom: &CustomHash) -> Reading {
    let params = ScryptParams::from_cost(
        custom.cost.unwrap_or(SCRYPT_COST),
        custom.block_size.unwrap_or(SCRYPT_BLOCK),
        custom.parallelization.unwrap_or(SCRYPT_LANES),
    );
    let salt = custom
        .salt
        .as_ref()
        .ok_or_else(|| unsupported_error("scrypt without a salt"))?;
    ImportedHash::from_scrypt(
        params.ok_or_else(damaged_error)?,
        &salt.bytes.decode()?,
        &custom.hash.decode()?,
    )
}

fn read_digest(custom: &CustomHash) -> Reading {
    let digest = digest_named(&custom.algorithm)?;
    let recipe = match &custom.salt {
        None => Recipe::new(Method::SaltFirst, digest, &[]),
        Some(salt) => {
            let method = match salt.position {
                Position::Prefix => Method::SaltFirst,
                Position::Suffix => Method::SaltLast,
            };
            Recipe::new(method, digest, &salt.bytes.decode()?)
        }
    };
    ImportedHash::from_recipe(recipe, &custom.hash.decode()?)
}

fn digest_named(name: &str) -> Result<DigestKind, String> {
    DigestKind::from_name(name).ok_or_else(|| {
        unsupported_error(match name {
            "md4" => "MD4",
            "ripemd160" => "RIPEMD-160",
            "whirlpool" => "Whirlpool",
            _ => "the algorithm of this custom_password_hash",
        })
    })
}

impl Hash {
    /// Unlike a salt or a key, a digest is never text.
    fn decode(&self) -> Result<Vec<u8>, String> {
        match self.bytes.encoding.as_deref() {
            Some("hex" | "base64") => self.bytes.decode(),
            _ => Err(
                "the custom_password_hash does not say how its hash is encoded; \
                 hint: set hash.encoding to hex or base64"
                    .into(),
            ),
        }
    }
}

impl Encoded {
    fn decode(&self) -> Result<Vec<u8>, String> {
        let bytes = match self.encoding.as_deref() {
            None | Some("utf8") => Some(self.value.as_bytes().to_vec()),
            Some("hex") => decode_hex(&self.value),
            Some("base64") => decode_any_base64(&self.value),
            Some(_) => None,
        };
        bytes.ok_or_else(damaged_error)
    }
}

fn damaged_error() -> String {
    damaged_hash_error("Auth0")
}
