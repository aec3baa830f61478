//! Django and Werkzeug (Flask): `name$…`. Both use the salt as text, without decoding it.
//!
//! `md5$SALT$HEX` and `sha1$SALT$HEX` are a digest of salt and password in Django, and an HMAC in
//! Werkzeug before version 2.3. The text does not show which, so the stored hash accepts both.

use super::{Reading, unsupported_error};
use crate::bounds::damaged_hash_error;
use crate::digest::DigestKind;
use crate::encoding::{decode_any_base64, decode_hex, parse_decimal};
use crate::imported::{ImportedHash, ScryptParams};
use crate::recipe::{Method, Recipe};

/// `None` unless the text begins with a name that one of the two programs uses.
pub fn read(text: &str) -> Option<Reading> {
    if let Some(password) = text.strip_prefix("plain$$") {
        return Some(ImportedHash::from_plain_text(password));
    }
    let text = text.trim_end();
    let (method, rest) = text.split_once('$')?;
    let parts: Vec<&str> = rest.split('$').collect();
    let (scheme, reading) = match method.split(':').collect::<Vec<_>>()[..] {
        ["pbkdf2_sha256" | "bcrypt_sha256"] => return Some(ImportedHash::from_stored(text)),
        ["argon2"] => return Some(ImportedHash::from_stored(&format!("${rest}"))),
        ["bcrypt"] => return Some(ImportedHash::from_stored(rest)),
        ["crypt"] => return Some(Err(unsupported_error("DES crypt"))),
        ["pbkdf2_sha1"] => ("pbkdf2", read_django_pbkdf2_sha1(&parts)),
        ["scrypt"] => ("scrypt", read_django_scrypt(&parts)),
        ["scrypt", ref params @ ..] => ("scrypt", read_werkzeug_scrypt(params, &parts)),
        ["pbkdf2", ref params @ ..] => ("pbkdf2", read_werkzeug_pbkdf2(params, &parts)),
        _ => {
            let digest = DigestKind::from_name(method)?;
            (digest.name(), read_digest(digest, &parts))
        }
    };
    Some(reading.unwrap_or_else(|| Err(damaged_hash_error(scheme))))
}

fn read_django_pbkdf2_sha1(parts: &[&str]) -> Option<Reading> {
    let [rounds, salt, hash] = parts else {
        return None;
    };
    let hash = decode_any_base64(hash)?;
    Some(ImportedHash::from_pbkdf2(
        DigestKind::Sha1,
        parse_decimal(rounds)?,
        salt.as_bytes(),
        &hash,
    ))
}

fn read_django_scrypt(parts: &[&str]) -> Option<Reading> {
    let [cost, salt, block, lanes, hash] = parts else {
        return None;
    };
    let params = parse_scrypt_params(&[cost, block, lanes])?;
    Some(ImportedHash::from_scrypt(
        params,
        salt.as_bytes(),
        &decode_any_base64(hash)?,
    ))
}

fn read_werkzeug_scrypt(params: &[&str], parts: &[&str]) -> Option<Reading> {
    let [salt, hash] = parts else {
        return None;
    };
    Some(ImportedHash::from_scrypt(
        parse_scrypt_params(params)?,
        salt.as_bytes(),
        &decode_hex(hash)?,
    ))
}

fn parse_scrypt_params(params: &[&str]) -> Option<ScryptParams> {
    let [cost, block, lanes] = params else {
        return None;
    };
    ScryptParams::from_cost(
        parse_decimal(cost)?,
        parse_decimal(block)?,
        parse_decimal(lanes)?,
    )
}

fn read_werkzeug_pbkdf2(params: &[&str], parts: &[&str]) -> Option<Reading> {
    let ([digest, rounds], [salt, hash]) = (params, parts) else {
        return None;
    };
    let Some(digest) = DigestKind::from_name(digest) else {
        return Some(Err(unsupported_error("PBKDF2 with this digest")));
    };
    // a column that is too short cuts the hash; Werkzeug itself then refuses every password
    let hash = decode_hex(hash).filter(|hash| hash.len() == digest.length())?;
    Some(ImportedHash::from_pbkdf2(
        digest,
        parse_decimal(rounds)?,
        salt.as_bytes(),
        &hash,
    ))
}

fn read_digest(digest: DigestKind, parts: &[&str]) -> Option<Reading> {
    let [salt, hash] = parts else {
        return None;
    };
    let methods: &[Method] = if salt.is_empty() {
        &[Method::SaltFirst]
    } else if matches!(digest, DigestKind::Md5 | DigestKind::Sha1) {
        &[Method::SaltFirst, Method::Hmac]
    } else {
        &[Method::Hmac]
    };
    let recipes = methods
        .iter()
        .map(|method| Recipe::new(*method, digest, salt.as_bytes()))
        .collect();
    Some(ImportedHash::from_fast_recipes(recipes, &decode_hex(hash)?))
}
