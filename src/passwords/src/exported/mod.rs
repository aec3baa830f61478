//! Exported hashes: reads password hashes in the forms that other programs write.
//!
//! Reading computes no slow hash, so a whole file can be checked before anything is stored. A text
//! that names its scheme is read by that name. Any other needs the operator's `--hash-scheme`,
//! because a wrong guess would lock people out without a message.
//! Messages name schemes in our own words, and never quote the text.

mod auth0;
mod bare;
mod crypt;
mod firebase;
mod keycloak;
mod ldap;
mod python;
mod spring;

pub use bare::HASH_SCHEMES;
use serde::{Deserialize, Serialize};

use sojourn_base::error::Hinted;

use super::imported::ImportedHash;

/// A password hash as another program exports it. Hidden from `Debug`.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ExportedHash {
    /// The text of a column.
    Text {
        hash: String,
        /// The text of a column with the salt; empty if there is none.
        #[serde(default)]
        salt: String,
        /// What the operator says about hashes that do not name their scheme (`--hash-scheme`); may be empty.
        #[serde(default)]
        scheme: String,
    },
    /// The members `secretData` and `credentialData` of a credential; each is JSON in a string.
    Keycloak {
        secret_data: String,
        credential_data: String,
    },
    /// The member `custom_password_hash`, as JSON.
    Auth0(String),
    /// `hash` and `salt` as exported, in base64. `parameters` is the text that Firebase's console shows
    /// (`hash_config { algorithm: SCRYPT, base64_signer_key: …, base64_salt_separator: …, rounds: 8, mem_cost: 14, }`),
    /// from the file of `--firebase-parameters`; empty if the operator named none.
    Firebase {
        hash: String,
        salt: String,
        parameters: String,
    },
}

/// The hash, or why it is refused.
type Reading = Result<ImportedHash, String>;

/// The length of the random text that Django writes after `!`.
const DJANGO_UNUSABLE_LENGTH: usize = 40;

impl ExportedHash {
    /// Reads the hash; `None` if the export says that the account has no password.
    ///
    /// # Errors
    /// A message for the operator, with a hint.
    pub fn read(&self) -> Result<Option<ImportedHash>, String> {
        let reading = match self {
            Self::Text { hash, salt, scheme } => read_text(hash, salt, scheme),
            Self::Keycloak {
                secret_data,
                credential_data,
            } => keycloak::read(secret_data, credential_data).map(Some),
            Self::Auth0(json) => auth0::read(json).map(Some),
            Self::Firebase { hash, .. } if hash.trim().is_empty() => Ok(None),
            Self::Firebase {
                hash,
                salt,
                parameters,
            } => firebase::read(hash, salt, parameters).map(Some),
        };
        reading.map_err(with_hint)
    }
}

fn read_text(text: &str, salt: &str, scheme: &str) -> Result<Option<ImportedHash>, String> {
    bare::check_scheme(scheme)?;
    if means_no_password(text.trim(), scheme) {
        return Ok(None);
    }
    read_named(text)
        .unwrap_or_else(|| bare::read(text, salt, scheme))
        .map(Some)
}

/// Django and crypt(3) mark an account without a usable password by `!` or `*` at the beginning.
/// A password in plain text may begin like that, too, so there only their exact forms count.
fn means_no_password(text: &str, scheme: &str) -> bool {
    let rest = text.trim_start_matches(['!', '*']);
    if rest.is_empty() || ldap::is_locked(text) {
        return true;
    }
    if !text.starts_with('!') {
        return false;
    }
    let is_from_django = rest.len() == DJANGO_UNUSABLE_LENGTH
        && rest.bytes().all(|byte| byte.is_ascii_alphanumeric());
    scheme != bare::PLAIN || is_from_django || read_named(rest).is_some()
}

/// Reads a text that names its scheme; `None` if it names none.
fn read_named(text: &str) -> Option<Reading> {
    // spaces at the end belong to a password in plain text
    let text = text.trim_start();
    if let Some((name, rest)) = split_braces(text) {
        let name = name.to_ascii_lowercase();
        return Some(spring::read(&name, rest).unwrap_or_else(|| ldap::read(&name, rest)));
    }
    python::read(text).or_else(|| crypt::read(text.trim_end()))
}

/// Splits `{name}rest`.
fn split_braces(text: &str) -> Option<(&str, &str)> {
    text.strip_prefix('{')?.split_once('}')
}

fn with_hint(message: String) -> String {
    Hinted::parse(message)
        .or_hint("compare it with the original, or import the account without a password")
        .in_one_line()
}

/// Refuses a scheme. `what` is our own text, never a part of the hash.
fn unsupported_error(what: &str) -> String {
    format!(
        "{what} is not supported; hint: import the account without a password, and invite its owner to choose one"
    )
}

impl std::fmt::Debug for ExportedHash {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("ExportedHash").finish_non_exhaustive()
    }
}
