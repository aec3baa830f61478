//! Stored hashes: the texts that an account can hold, and what each may cost to verify.
//!
//! New hashes are argon2id with OWASP's minimum parameters. Imports also store argon2 and scrypt (PHC),
//! bcrypt (`$2a$ $2b$ $2y$`), PBKDF2 (PHC, passlib, Django), and hashes with their recipe. The cost of
//! verifying is checked when a hash is parsed. So a hash that would take a gigabyte or a minute is
//! refused at import and never computed. Deliberately absent: `$2x$`, peppered argon2.

use base64::Engine as _;

use super::bounds::{
    ACCEPTED_HASH_BYTES, ACCEPTED_SALT_BYTES, PBKDF2_ROUNDS_MAX, costly_hash_error,
    damaged_hash_error,
};
use super::digest::DigestKind;
use super::encoding::{BASE64, BCRYPT64, parse_decimal};
use super::recipe::Recipe;

/// Bytes of salt (NIST SP 800-63B-4 asks for 4 or more, RFC 9106 recommends 16).
pub const SALT_BYTES: usize = 16;
/// Bytes of hash.
pub const HASH_BYTES: usize = 32;

/// The longest stored hash, bytes.
const HASH_TEXT_MAX: usize = 512;
/// The most memory of one verification, in bytes.
const MEMORY_MAX: u64 = 1 << 30;
/// The most memory traffic (memory × passes) of one verification, in bytes: a few seconds.
const TRAFFIC_MAX: u64 = 8 << 30;
/// The most memory traffic of the argon2 around a fast hash. It runs once for each recipe.
const WRAPPER_TRAFFIC_MAX: u64 = TRAFFIC_MAX / 8;
/// bcrypt's cost is an exponent of two: 16 takes about four seconds.
const BCRYPT_COST_MAX: u32 = 16;

/// A parsed password hash.
#[derive(Clone, PartialEq, Eq)]
pub enum PasswordHash {
    /// RFC 9106.
    Argon2(Argon2Hash),
    /// OpenBSD's bcrypt; ignores everything after 72 bytes of password.
    Bcrypt {
        input: BcryptInput,
        cost: u32,
        salt: [u8; 16],
        hash: Vec<u8>,
    },
    /// RFC 7914.
    Scrypt(ScryptHash),
    /// `$firebase-scrypt$…`, with the parts of `$scrypt$…`. The hash is the key stream of
    /// AES-256-CTR under the key that scrypt derives.
    FirebaseScrypt(ScryptHash),
    /// RFC 8018.
    Pbkdf2 {
        digest: DigestKind,
        rounds: u32,
        salt: Vec<u8>,
        hash: Vec<u8>,
    },
    /// `$imported$RECIPE$HASH`: a slow hash that has none of the forms above.
    Imported { recipe: Recipe, hash: Vec<u8> },
    /// `$wrapped$RECIPE$argon2id$…`: argon2id of a fast hash. If the exported text had two
    /// readings, there are two recipes with `;` between them, and either may match.
    Wrapped {
        recipes: Vec<Recipe>,
        wrapper: Argon2Hash,
    },
}

/// What a program gives to bcrypt.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum BcryptInput {
    Password,
    /// `$2y$`, which PHP writes: the password. Symfony replaces one that is longer than 72 bytes or
    /// contains NUL by its SHA-512 in base64. The hash does not show that, so both are tried.
    Php,
    /// Django's `bcrypt_sha256`: SHA-256 in hex.
    Sha256Hex,
    /// passlib's `$bcrypt-sha256$`, version 1: SHA-256 in base64.
    Sha256Base64,
    /// Its version 2: HMAC-SHA-256 in base64, with the text of the salt as the key.
    HmacBase64,
}

/// A parsed scrypt hash. The cost is two to the power of `log_n`.
#[derive(Clone, PartialEq, Eq)]
pub struct ScryptHash {
    pub log_n: u8,
    pub block: u32,
    pub lanes: u32,
    pub salt: Vec<u8>,
    pub hash: Vec<u8>,
}

/// A parsed argon2 hash.
#[derive(Clone, PartialEq, Eq)]
pub struct Argon2Hash {
    pub kind: Argon2Kind,
    /// 0x10 or 0x13.
    pub version: u32,
    pub memory_kib: u32,
    pub passes: u32,
    pub lanes: u32,
    pub salt: Vec<u8>,
    pub hash: Vec<u8>,
}

/// The variant of argon2.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Argon2Kind {
    D,
    I,
    Id,
}

/// The scheme of a stored hash, for display; empty without a hash.
pub fn scheme_name(stored: &str) -> &'static str {
    match parse_hash(stored) {
        _ if stored.is_empty() => "",
        Ok(PasswordHash::Argon2(_)) if stored.starts_with("$argon2id$") => "argon2id",
        Ok(PasswordHash::Argon2(_)) => "argon2",
        Ok(PasswordHash::Bcrypt { input, .. }) if input.is_digest() => "bcrypt-sha256",
        Ok(PasswordHash::Bcrypt { .. }) => "bcrypt",
        Ok(PasswordHash::Scrypt(_)) => "scrypt",
        Ok(PasswordHash::FirebaseScrypt(_)) => "firebase-scrypt",
        Ok(PasswordHash::Imported { recipe, .. }) => recipe.method.name(),
        Ok(PasswordHash::Wrapped { .. }) => "wrapped",
        Ok(PasswordHash::Pbkdf2 { .. }) => "pbkdf2",
        Err(_) => "unknown",
    }
}

/// Parses a stored hash.
///
/// # Errors
/// Why the hash is refused: unknown scheme, damaged, or too costly to verify. Never quotes the
/// hash.
pub fn parse_hash(text: &str) -> Result<PasswordHash, String> {
    if text.len() > HASH_TEXT_MAX {
        return Err(format!(
            "the password hash is longer than {HASH_TEXT_MAX} bytes"
        ));
    }
    let parts: Vec<&str> = text.split('$').collect();
    let parsed = match parts[..] {
        ["", "argon2d", ref rest @ ..] => {
            parse_argon2(Argon2Kind::D, rest).map(PasswordHash::Argon2)
        }
        ["", "argon2i", ref rest @ ..] => {
            parse_argon2(Argon2Kind::I, rest).map(PasswordHash::Argon2)
        }
        ["", "argon2id", ref rest @ ..] => {
            parse_argon2(Argon2Kind::Id, rest).map(PasswordHash::Argon2)
        }
        ["", "2a" | "2b", cost, rest] => parse_bcrypt(BcryptInput::Password, cost, rest),
        ["", "2y", cost, rest] => parse_bcrypt(BcryptInput::Php, cost, rest),
        ["bcrypt_sha256", "", "2a" | "2b" | "2y", cost, rest] => {
            parse_bcrypt(BcryptInput::Sha256Hex, cost, rest)
        }
        ["", "bcrypt-sha256", params, salt, hash] => parse_passlib_bcrypt(params, salt, hash),
        ["", "scrypt", params, salt, hash] => {
            parse_scrypt(params, salt, hash).map(PasswordHash::Scrypt)
        }
        ["", "firebase-scrypt", params, salt, hash] => {
            parse_scrypt(params, salt, hash).map(PasswordHash::FirebaseScrypt)
        }
        ["", "imported", recipe, hash] => parse_imported(recipe, hash),
        ["", "wrapped", recipes, "argon2id", ref rest @ ..] => parse_wrapped(recipes, rest),
        ["", "pbkdf2-sha256", params, salt, hash] => {
            parse_pbkdf2(DigestKind::Sha256, params, salt, hash)
        }
        ["", "pbkdf2-sha512", params, salt, hash] => {
            parse_pbkdf2(DigestKind::Sha512, params, salt, hash)
        }
        ["pbkdf2_sha256", rounds, salt, hash] => parse_django(rounds, salt, hash),
        _ => Err("the password hash is damaged, or its scheme is unknown".into()),
    }?;
    if !ACCEPTED_HASH_BYTES.contains(&parsed.hash().len()) {
        return Err("the password hash is damaged: its length is wrong".into());
    }
    Ok(parsed)
}

impl BcryptInput {
    fn is_digest(self) -> bool {
        match self {
            Self::Password | Self::Php => false,
            Self::Sha256Hex | Self::Sha256Base64 | Self::HmacBase64 => true,
        }
    }
}

impl PasswordHash {
    /// The hash that the correct password derives.
    pub(super) fn hash(&self) -> &[u8] {
        match self {
            Self::Argon2(argon2)
            | Self::Wrapped {
                wrapper: argon2, ..
            } => &argon2.hash,
            Self::Scrypt(scrypt) | Self::FirebaseScrypt(scrypt) => &scrypt.hash,
            Self::Bcrypt { hash, .. } | Self::Imported { hash, .. } | Self::Pbkdf2 { hash, .. } => {
                hash
            }
        }
    }

    /// The memory that a derivation needs.
    pub(super) fn memory_bytes(&self) -> u64 {
        match self {
            Self::Argon2(argon2)
            | Self::Wrapped {
                wrapper: argon2, ..
            } => u64::from(argon2.memory_kib) * 1_024,
            Self::Scrypt(scrypt) | Self::FirebaseScrypt(scrypt) => {
                scrypt_bytes(scrypt.log_n, scrypt.block, scrypt.lanes).unwrap_or(u64::MAX)
            }
            Self::Bcrypt { .. } | Self::Pbkdf2 { .. } | Self::Imported { .. } => 0,
        }
    }
}

fn parse_argon2(kind: Argon2Kind, rest: &[&str]) -> Result<Argon2Hash, String> {
    let (version, params, salt, hash) = match rest {
        ["v=19", params, salt, hash] => (0x13, params, salt, hash),
        ["v=16", params, salt, hash] | [params, salt, hash] => (0x10, params, salt, hash),
        _ => return Err(damaged_hash_error("argon2")),
    };
    let [memory_kib, passes, lanes] = parse_params(params, ["m", "t", "p"])?;
    let traffic = (u64::from(memory_kib) * 1_024).saturating_mul(u64::from(passes));
    if u64::from(memory_kib) * 1_024 > MEMORY_MAX || traffic > TRAFFIC_MAX || lanes > 255 {
        return Err(costly_hash_error("argon2"));
    }
    let salt = decode_base64(salt)?;
    if passes == 0 || lanes == 0 || memory_kib < 8 * lanes || salt.len() < 8 {
        return Err(damaged_hash_error("argon2"));
    }
    Ok(Argon2Hash {
        kind,
        version,
        memory_kib,
        passes,
        lanes,
        salt,
        hash: decode_base64(hash)?,
    })
}

fn parse_imported(recipe: &str, hash: &str) -> Result<PasswordHash, String> {
    let recipe = Recipe::parse(recipe)?;
    let hash = decode_base64(hash)?;
    if hash.len() != recipe.length {
        return Err(damaged_hash_error(recipe.method.name()));
    }
    Ok(PasswordHash::Imported { recipe, hash })
}

fn parse_wrapped(recipes: &str, wrapper: &[&str]) -> Result<PasswordHash, String> {
    let recipes: Vec<Recipe> = recipes
        .splitn(2, ';')
        .map(Recipe::parse)
        .collect::<Result<_, _>>()?;
    let wrapper = parse_argon2(Argon2Kind::Id, wrapper)?;
    let traffic = u64::from(wrapper.memory_kib) * 1_024 * u64::from(wrapper.passes);
    let has_costly_pair = recipes.len() > 1 && recipes.iter().any(|recipe| recipe.rounds > 1);
    if traffic > WRAPPER_TRAFFIC_MAX || has_costly_pair {
        return Err(costly_hash_error("wrapped"));
    }
    Ok(PasswordHash::Wrapped { recipes, wrapper })
}

fn parse_passlib_bcrypt(params: &str, salt: &str, hash: &str) -> Result<PasswordHash, String> {
    let (input, cost) = match params.split(',').collect::<Vec<_>>()[..] {
        ["2a" | "2b", cost] => (BcryptInput::Sha256Base64, Some(cost)),
        ["v=2", "t=2b", cost] => (BcryptInput::HmacBase64, cost.strip_prefix("r=")),
        _ => return Err(damaged_hash_error("bcrypt")),
    };
    let cost = cost.ok_or_else(|| damaged_hash_error("bcrypt"))?;
    parse_bcrypt(input, cost, &format!("{salt}{hash}"))
}

fn parse_bcrypt(
    input: BcryptInput,
    cost: &str,
    salt_and_hash: &str,
) -> Result<PasswordHash, String> {
    let cost = parse_decimal(cost)
        .filter(|c| *c >= 4)
        .ok_or_else(|| damaged_hash_error("bcrypt"))?;
    if cost > BCRYPT_COST_MAX {
        return Err(costly_hash_error("bcrypt"));
    }
    let Some((salt, hash)) = salt_and_hash
        .split_at_checked(22)
        .filter(|(_, hash)| hash.len() == 31)
    else {
        return Err(damaged_hash_error("bcrypt"));
    };
    let salt = BCRYPT64
        .decode(salt)
        .ok()
        .and_then(|s| s.try_into().ok())
        .ok_or_else(|| damaged_hash_error("bcrypt"))?;
    let hash = BCRYPT64
        .decode(hash)
        .map_err(|_| damaged_hash_error("bcrypt"))?;
    Ok(PasswordHash::Bcrypt {
        input,
        cost,
        salt,
        hash,
    })
}

fn parse_scrypt(params: &str, salt: &str, hash: &str) -> Result<ScryptHash, String> {
    let [log_n, block, lanes] = parse_params(params, ["ln", "r", "p"])?;
    if log_n == 0 || block == 0 || lanes == 0 {
        return Err(damaged_hash_error("scrypt"));
    }
    let log_n = u8::try_from(log_n).map_err(|_| costly_hash_error("scrypt"))?;
    let memory = scrypt_bytes(log_n, block, lanes)
        .filter(|m| *m <= MEMORY_MAX)
        .ok_or_else(|| costly_hash_error("scrypt"))?;
    if memory.saturating_mul(u64::from(lanes)) > TRAFFIC_MAX {
        return Err(costly_hash_error("scrypt"));
    }
    Ok(ScryptHash {
        log_n,
        block,
        lanes,
        salt: decode_base64(salt)?,
        hash: decode_base64(hash)?,
    })
}

/// 128 bytes × block size × (2^log_n + lanes); `None` on overflow.
fn scrypt_bytes(log_n: u8, block: u32, lanes: u32) -> Option<u64> {
    let n = 1u64.checked_shl(u32::from(log_n))?;
    n.checked_add(u64::from(lanes))?
        .checked_mul(u64::from(block))?
        .checked_mul(128)
}

fn parse_pbkdf2(
    digest: DigestKind,
    params: &str,
    salt: &str,
    hash: &str,
) -> Result<PasswordHash, String> {
    let hash = decode_base64(hash)?;
    let rounds = match params.split_once(',') {
        // PHC's optional length; it must agree with the hash
        Some((rounds, length)) => {
            if length
                .strip_prefix("l=")
                .and_then(parse_decimal)
                .map(|l| l as usize)
                != Some(hash.len())
            {
                return Err(damaged_hash_error("pbkdf2"));
            }
            rounds
        }
        None => params,
    };
    let rounds = parse_rounds(rounds.trim_prefix("i="))?;
    Ok(PasswordHash::Pbkdf2 {
        digest,
        rounds,
        salt: decode_base64(salt)?,
        hash,
    })
}

/// Django uses the salt as text, without decoding it.
fn parse_django(rounds: &str, salt: &str, hash: &str) -> Result<PasswordHash, String> {
    if !ACCEPTED_SALT_BYTES.contains(&salt.len()) {
        return Err(damaged_hash_error("pbkdf2"));
    }
    let rounds = parse_rounds(rounds)?;
    let salt = salt.as_bytes().to_vec();
    Ok(PasswordHash::Pbkdf2 {
        digest: DigestKind::Sha256,
        rounds,
        salt,
        hash: decode_base64(hash)?,
    })
}

fn parse_rounds(rounds: &str) -> Result<u32, String> {
    let rounds = parse_decimal(rounds)
        .filter(|r| *r > 0)
        .ok_or_else(|| damaged_hash_error("pbkdf2"))?;
    if rounds > PBKDF2_ROUNDS_MAX {
        Err(costly_hash_error("pbkdf2"))
    } else {
        Ok(rounds)
    }
}

/// The values of `a=1,b=2,c=3`: exactly these names, each once, in any order.
fn parse_params<const N: usize>(params: &str, names: [&str; N]) -> Result<[u32; N], String> {
    let mut found = [None; N];
    for param in params.split(',') {
        let (name, value) = param
            .split_once('=')
            .ok_or("the parameters of the password hash are damaged")?;
        let Some(at) = names.iter().position(|n| *n == name) else {
            return Err("the password hash has a parameter that is not supported".into());
        };
        if found[at]
            .replace(parse_decimal(value).ok_or("the parameters of the password hash are damaged")?)
            .is_some()
        {
            return Err("the password hash gives a parameter twice".into());
        }
    }
    let mut out = [0; N];
    for (to, from) in out.iter_mut().zip(found) {
        *to = from.ok_or("the password hash lacks a parameter")?;
    }
    Ok(out)
}

/// Base64, padded or not; passlib writes `.` for `+`.
fn decode_base64(text: &str) -> Result<Vec<u8>, String> {
    let bytes = BASE64
        .decode(text.replace('.', "+"))
        .map_err(|_| "the password hash is damaged: bad base64")?;
    if ACCEPTED_SALT_BYTES.contains(&bytes.len()) {
        Ok(bytes)
    } else {
        Err("the password hash is damaged: a part is empty or too long".into())
    }
}

/// Prints only the scheme, because hashes are secret.
impl std::fmt::Debug for PasswordHash {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(match self {
            Self::Argon2(_) => "Argon2",
            Self::Bcrypt { .. } => "Bcrypt",
            Self::Scrypt(_) => "Scrypt",
            Self::FirebaseScrypt(_) => "FirebaseScrypt",
            Self::Imported { .. } => "Imported",
            Self::Wrapped { .. } => "Wrapped",
            Self::Pbkdf2 { .. } => "Pbkdf2",
        })
    }
}
