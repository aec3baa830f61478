//! Imported hashes: what an account stores for the hash of another program.
//!
//! A slow hash is stored at once, if possible in its standard form.
//! A fast hash is wrapped: the account stores its recipe and argon2id of it, so a stolen database
//! is as hard to attack as one with our own hashes. Plain text is hashed like a new password.
//! Fast are digests and HMACs, however often repeated, MD5-crypt, phpass, PBKDF2 with MD5, and
//! PBKDF2 and SHA-crypt below 10,000 rounds. argon2, bcrypt and scrypt are slow at any cost.

use base64::Engine as _;
use sojourn_base::error::Result;
use sojourn_base::{limits, random};

use super::bounds::{ACCEPTED_HASH_BYTES, damaged_hash_error};
use super::digest::DigestKind;
use super::encoding::BASE64;
use super::hash::{PasswordHash, SALT_BYTES, parse_hash};
use super::recipe::{Method, Recipe};
use super::{HashPool, Requester, scheme_name};

/// A well-formed hash of another program, ready for [`HashPool::to_stored`]. Hidden from `Debug`.
#[derive(Clone, PartialEq, Eq)]
pub struct ImportedHash(Form);

#[derive(Clone, PartialEq, Eq)]
enum Form {
    /// `parse_hash` has accepted the text.
    Slow(String),
    /// One of the recipes derives `hash` from the password.
    Fast {
        recipes: Vec<Recipe>,
        hash: Vec<u8>,
    },
    Plain(String),
}

impl ImportedHash {
    /// Whether it is a fast hash or plain text. Storing either costs one argon2id.
    pub fn is_fast(&self) -> bool {
        !matches!(self.0, Form::Slow(_))
    }

    /// What [`scheme_name`] says about it once it is stored.
    pub fn scheme_name(&self) -> &'static str {
        match &self.0 {
            Form::Slow(text) => scheme_name(text),
            Form::Fast { .. } => "wrapped",
            Form::Plain(_) => "argon2id",
        }
    }

    /// Whether this is known to be the stored hash. For a fast one, only argon2id could tell.
    pub fn is_stored_as(&self, stored: &str) -> bool {
        matches!(&self.0, Form::Slow(text) if text == stored)
    }

    /// Takes a text in one of the stored forms.
    pub(super) fn from_stored(text: &str) -> Result<Self, String> {
        let parsed = parse_hash(text)?;
        let hash = parsed.hash();
        let recipe = match &parsed {
            PasswordHash::Pbkdf2 {
                digest,
                rounds,
                salt,
                ..
            } => Some(pbkdf2_recipe(*digest, *rounds, salt, hash)),
            PasswordHash::Imported { recipe, .. } => Some(recipe.clone()),
            PasswordHash::Argon2(_)
            | PasswordHash::Bcrypt { .. }
            | PasswordHash::Scrypt(_)
            | PasswordHash::FirebaseScrypt(_)
            | PasswordHash::Wrapped { .. } => None,
        };
        if let Some(recipe) = recipe.filter(Recipe::is_fast) {
            let hash = &hash[..recipe.length];
            return Self::from_fast_recipes(vec![recipe], hash);
        }
        Ok(Self(Form::Slow(text.to_owned())))
    }

    /// Takes a hash with the recipe that derives it.
    pub(super) fn from_recipe(recipe: Recipe, hash: &[u8]) -> Result<Self, String> {
        if recipe.is_fast() {
            return Self::from_fast_recipes(vec![recipe], hash);
        }
        recipe.check()?;
        let hash = BASE64.encode(hash);
        let has_phc_form = recipe.method == Method::Pbkdf2
            && matches!(recipe.digest, DigestKind::Sha256 | DigestKind::Sha512)
            && !recipe.salt.is_empty();
        if has_phc_form {
            let digest = recipe.digest.name();
            let salt = BASE64.encode(&recipe.salt);
            return Self::from_stored(&format!(
                "$pbkdf2-{digest}$i={}${salt}${hash}",
                recipe.rounds
            ));
        }
        Self::from_stored(&format!("$imported${}${hash}", recipe.to_text()))
    }

    /// Takes a fast hash with its recipe, or with two recipes of one round if it has two readings.
    pub(super) fn from_fast_recipes(recipes: Vec<Recipe>, hash: &[u8]) -> Result<Self, String> {
        for recipe in &recipes {
            recipe.check()?;
            if hash.len() != recipe.length {
                return Err(damaged_hash_error(recipe.digest.name()));
            }
        }
        Ok(Self(Form::Fast {
            recipes,
            hash: hash.to_vec(),
        }))
    }

    pub(super) fn from_pbkdf2(
        digest: DigestKind,
        rounds: u32,
        salt: &[u8],
        hash: &[u8],
    ) -> Result<Self, String> {
        let recipe = pbkdf2_recipe(digest, rounds, salt, hash);
        let hash = &hash[..recipe.length];
        Self::from_recipe(recipe, hash)
    }

    pub(super) fn from_scrypt(
        params: ScryptParams,
        salt: &[u8],
        hash: &[u8],
    ) -> Result<Self, String> {
        Self::from_stored(&format!("$scrypt${}", params.to_text(salt, hash)))
    }

    pub(super) fn from_plain_text(password: &str) -> Result<Self, String> {
        if password.is_empty() {
            return Err("the password is empty; hint: leave the field empty for an account without a password".into());
        }
        if password.len() > limits::PASSWORD_BYTES_MAX {
            return Err(format!(
                "the password is longer than {} bytes",
                limits::PASSWORD_BYTES_MAX
            ));
        }
        Ok(Self(Form::Plain(password.to_owned())))
    }
}

/// Covers only the first block of the hash. Each further block would cost the node all rounds
/// again, but an attacker nothing.
fn pbkdf2_recipe(digest: DigestKind, rounds: u32, salt: &[u8], hash: &[u8]) -> Recipe {
    Recipe {
        rounds,
        length: hash.len().min(digest.length()),
        ..Recipe::new(Method::Pbkdf2, digest, salt)
    }
}

/// The parameters of scrypt as a program names them, not yet checked.
#[derive(Clone, Copy)]
pub(super) struct ScryptParams {
    pub log_n: u32,
    pub block: u32,
    pub lanes: u32,
}

impl ScryptParams {
    /// Takes RFC 7914's N, r and p; `None` unless N is a power of two.
    pub fn from_cost(cost: u32, block: u32, lanes: u32) -> Option<Self> {
        cost.is_power_of_two().then(|| Self {
            log_n: cost.ilog2(),
            block,
            lanes,
        })
    }

    /// The parts of a stored hash that follow the name of its scheme.
    pub fn to_text(self, salt: &[u8], hash: &[u8]) -> String {
        let Self {
            log_n,
            block,
            lanes,
        } = self;
        // a shorter output of scrypt is the beginning of a longer one
        let hash = BASE64.encode(&hash[..hash.len().min(*ACCEPTED_HASH_BYTES.end())]);
        format!(
            "ln={log_n},r={block},p={lanes}${}${hash}",
            BASE64.encode(salt)
        )
    }
}

impl HashPool {
    /// The text that an account stores for `hash`. Only a fast hash needs the threads.
    ///
    /// # Errors
    /// `Unavailable` if the queue is full; `Internal` if a thread fails.
    pub async fn to_stored(&self, hash: ImportedHash, requester: Requester<'_>) -> Result<String> {
        match hash.0 {
            Form::Slow(text) => Ok(text),
            Form::Plain(password) => self.hash(&password, requester).await,
            Form::Fast { recipes, hash } => {
                let salt = random::bytes::<SALT_BYTES>();
                let cost = self.cost;
                let wrapper = self
                    .pool
                    .run(self.fairness_keys(requester), move |memory| {
                        memory.hash(&hash, &salt, cost)
                    })
                    .await??;
                let recipes: Vec<String> = recipes.iter().map(Recipe::to_text).collect();
                Ok(format!("$wrapped${}{wrapper}", recipes.join(";")))
            }
        }
    }
}

impl std::fmt::Debug for ImportedHash {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("ImportedHash").finish_non_exhaustive()
    }
}
