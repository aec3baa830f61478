//! Derivation: computes new hashes, and compares passwords with stored ones.
//!
//! Everything here is slow on purpose, and runs only on the threads of the `HashPool`.

use aes::Aes256;
use aes::cipher::{BlockCipherEncrypt as _, KeyInit as _};
use argon2::{Algorithm, Argon2, Block, Params, Version};
use base64::Engine as _;
use base64::engine::general_purpose::{STANDARD, STANDARD_NO_PAD};
use parking_lot::Mutex;
use sojourn_base::error::{Error, Result};
use subtle::{Choice, ConstantTimeEq as _};

use super::cost::{Argon2Cost, LANES};
use super::digest::DigestKind;
use super::encoding::{BCRYPT64, encode_hex};
use super::hash::{Argon2Hash, Argon2Kind, BcryptInput, HASH_BYTES, PasswordHash, ScryptHash};

/// Most memory that a thread keeps.
const MEMORY_KIB: u32 = Argon2Cost::PRODUCTION.memory_kib;
/// bcrypt ignores what follows.
const BCRYPT_KEY_BYTES: usize = 72;

/// The memory of one thread, allocated for its first hash and reused.
#[derive(Default)]
pub struct Argon2Memory {
    pub(super) blocks: Vec<Block>,
}

/// KiB that [`Argon2Memory`] reserves. More than 32 MiB, although only the first 19 are used: when
/// a smaller block is freed, glibc raises its threshold for separate mappings, and the next such
/// block would stay with the process. Untouched address space costs nothing.
const RESERVED_KIB: usize = 33 * 1_024;

/// Locked while a hash runs that needs more than a thread's own memory, so that only one such hash
/// runs at a time.
static LARGE_HASH_LOCK: Mutex<()> = Mutex::new(());

impl Argon2Memory {
    /// Hashes `password`, as a PHC string.
    pub fn hash(&mut self, password: &[u8], salt: &[u8], cost: Argon2Cost) -> Result<String> {
        let Argon2Cost { memory_kib, passes } = cost;
        let mut out = [0; HASH_BYTES];
        let params =
            Params::new(memory_kib, passes, LANES, Some(HASH_BYTES)).map_err(argon2_error)?;
        self.argon2(
            Argon2::new(Algorithm::Argon2id, Version::V0x13, params),
            password,
            salt,
            &mut out,
        )?;
        let salt = STANDARD_NO_PAD.encode(salt);
        let hash = STANDARD_NO_PAD.encode(out);
        Ok(format!(
            "$argon2id$v=19$m={memory_kib},t={passes},p={LANES}${salt}${hash}"
        ))
    }

    /// Whether `password` derives the hash. Compares in constant time.
    pub fn matches(&mut self, password: &[u8], hash: &PasswordHash) -> Result<bool> {
        let is_large = hash.memory_bytes() > u64::from(MEMORY_KIB) * 1_024;
        let _one_at_a_time = is_large.then(|| LARGE_HASH_LOCK.lock());
        let mut is_match = Choice::from(0);
        for derived in self.derive(password, hash)? {
            is_match |= derived.ct_eq(hash.hash());
        }
        Ok(is_match.into())
    }

    /// Derives a hash from `password`, once for each reading of the stored hash.
    ///
    /// # Errors
    /// `Internal` if the library refuses parameters that `parse_hash` accepted.
    fn derive(&mut self, password: &[u8], hash: &PasswordHash) -> Result<Vec<Vec<u8>>> {
        let length = hash.hash().len();
        Ok(match hash {
            PasswordHash::Argon2(argon2) => vec![self.derive_argon2(password, argon2)?],
            PasswordHash::Bcrypt {
                input, cost, salt, ..
            } => bcrypt_inputs(*input, password, salt)
                .iter()
                .map(|input| bcrypt::bcrypt(*cost, *salt, &bcrypt_key(input))[..length].to_vec())
                .collect(),
            PasswordHash::Scrypt(scrypt) => {
                let mut out = vec![0; length];
                derive_scrypt(password, scrypt, &mut out)?;
                vec![out]
            }
            PasswordHash::FirebaseScrypt(scrypt) => {
                let mut key = [0; 32];
                derive_scrypt(password, scrypt, &mut key)?;
                vec![aes_key_stream(key, length)]
            }
            PasswordHash::Pbkdf2 {
                digest,
                rounds,
                salt,
                ..
            } => vec![digest.pbkdf2(password, salt, *rounds, length)],
            PasswordHash::Imported { recipe, .. } => vec![recipe.derive(password)?],
            PasswordHash::Wrapped { recipes, wrapper } => recipes
                .iter()
                .map(|recipe| self.derive_argon2(&recipe.derive(password)?, wrapper))
                .collect::<Result<_>>()?,
        })
    }

    fn derive_argon2(&mut self, password: &[u8], argon2: &Argon2Hash) -> Result<Vec<u8>> {
        let mut out = vec![0; argon2.hash.len()];
        self.argon2(argon2_for(argon2)?, password, &argon2.salt, &mut out)?;
        Ok(out)
    }

    fn argon2(
        &mut self,
        context: Argon2<'_>,
        password: &[u8],
        salt: &[u8],
        out: &mut [u8],
    ) -> Result<()> {
        let count = context.params().block_count();
        if count > MEMORY_KIB as usize {
            return context
                .hash_password_into(password, salt, out)
                .map_err(argon2_error);
        }
        if self.blocks.len() < count {
            self.blocks.reserve_exact(RESERVED_KIB - self.blocks.len());
            self.blocks.resize(count, Block::new());
        }
        context
            .hash_password_into_with_memory(password, salt, out, &mut self.blocks[..count])
            .map_err(argon2_error)
    }
}

fn argon2_for(argon2: &Argon2Hash) -> Result<Argon2<'static>> {
    let algorithm = match argon2.kind {
        Argon2Kind::D => Algorithm::Argon2d,
        Argon2Kind::I => Algorithm::Argon2i,
        Argon2Kind::Id => Algorithm::Argon2id,
    };
    let version = if argon2.version == 0x13 {
        Version::V0x13
    } else {
        Version::V0x10
    };
    let params = Params::new(
        argon2.memory_kib,
        argon2.passes,
        argon2.lanes,
        Some(argon2.hash.len()),
    )
    .map_err(argon2_error)?;
    Ok(Argon2::new(algorithm, version, params))
}

fn argon2_error(cause: argon2::Error) -> Error {
    Error::internal("argon2", cause)
}

fn derive_scrypt(password: &[u8], scrypt: &ScryptHash, out: &mut [u8]) -> Result<()> {
    let params = scrypt::Params::new(scrypt.log_n, scrypt.block, scrypt.lanes)
        .map_err(|e| Error::internal("scrypt", e))?;
    scrypt::scrypt(password, &scrypt.salt, &params, out).map_err(|e| Error::internal("scrypt", e))
}

/// The first bytes of AES-256-CTR's key stream, with a counter that starts at zero.
fn aes_key_stream(key: [u8; 32], length: usize) -> Vec<u8> {
    let cipher = Aes256::new(&key.into());
    let encrypt = |counter: u128| {
        let mut block = counter.to_be_bytes().into();
        cipher.encrypt_block(&mut block);
        block
    };
    (0..).flat_map(encrypt).take(length).collect()
}

/// What the program that wrote the hash may have given to bcrypt for this password.
fn bcrypt_inputs(input: BcryptInput, password: &[u8], salt: &[u8]) -> Vec<Vec<u8>> {
    let sha256 = || DigestKind::Sha256.digest(&[password]);
    match input {
        BcryptInput::Php if password.len() > BCRYPT_KEY_BYTES || password.contains(&0) => {
            let symfony = STANDARD.encode(DigestKind::Sha512.digest(&[password]));
            vec![password.to_vec(), symfony.into_bytes()]
        }
        BcryptInput::Password | BcryptInput::Php => vec![password.to_vec()],
        BcryptInput::Sha256Hex => vec![encode_hex(&sha256()).into_bytes()],
        BcryptInput::Sha256Base64 => vec![STANDARD.encode(sha256()).into_bytes()],
        BcryptInput::HmacBase64 => {
            let hmac = DigestKind::Sha256.hmac(BCRYPT64.encode(salt).as_bytes(), password);
            vec![STANDARD.encode(hmac).into_bytes()]
        }
    }
}

/// bcrypt's key: the password and a closing NUL, cut at 72 bytes. A NUL inside the password does
/// not end it, as it would in C, because then a prefix of the password could sign in.
fn bcrypt_key(password: &[u8]) -> Vec<u8> {
    password
        .iter()
        .copied()
        .chain([0])
        .take(BCRYPT_KEY_BYTES)
        .collect()
}
