//! Sealed tokens: encrypted state that a browser or a mailed link carries, so that nothing is
//! stored for it.
//!
//! Anonymous requests must not write to the log. So pending sign-ins, challenges for passkeys and
//! mailed links are tokens that only this cluster can make and read, on any node. Each has a
//! purpose and a deadline. If a token must work only once, the `Op` has the condition
//! [`Unsealed::unused`]: the leader records the use and refuses another.
//!
//! The key is derived from the cluster secret, not the data key: backups contain the data key, and
//! must not enable anyone to forge links. `cluster rotate-secret` therefore invalidates all tokens.
//! So does a restore, even with the old secret: it changes a salt of the key.
//!
//! `cluster remove --stolen` changes the key through the log. A node that was cut off learns that only
//! when it catches up, so a token that signs somebody in must be read again after that.

use std::sync::Arc;
use std::time::Duration;

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use ring::aead::{AES_256_GCM, Aad, LessSafeKey, NONCE_LEN, Nonce, UnboundKey};
use ring::hkdf;
use serde::Serialize;
use serde::de::DeserializeOwned;
use sha2::{Digest as _, Sha256};
use sojourn_base::clock::Millis;
use sojourn_base::error::{Error, ObjectKind, Result};
use sojourn_base::{limits, random};
use sojourn_store::decide::Condition;
use sojourn_store::replicated_log::ReplicatedLog;
use sojourn_store::state::{Entry, Key, NEVER, State, codec};

use super::cookie::recent::RecentCookies;

/// Purpose from which the log derives the key.
const KEY_PURPOSE: &str = "sealed tokens";
const FORM_KEY_PURPOSE: &str = "sealed forms";
/// Bytes of the random salt at the beginning of each sealed text. With so many, a key is never used
/// twice.
const SALT_BYTES: usize = 16;

/// What a token is for. A token for one purpose is invalid for all others.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[repr(u8)]
pub(crate) enum Purpose {
    SecondFactor = 1,
    PasskeyChallenge,
    TotpSetup,
    SignUp,
    VerifyEmail,
    ChangeEmail,
    Recover,
    Invite,
    ConfirmFactor,
    Authorization,
    AuthorizationCode,
    Consent,
    ProviderSignIn,
    ProviderLink,
    Welcome,
    MailTicket,
    AppTry,
    Ticket,
    HostCookie,
    GuestCookie,
    DeviceApproval,
}

/// The content of a valid token.
#[derive(Debug)]
pub(crate) struct Unsealed<T> {
    pub content: T,
    pub expires_at: Millis,
    digest: [u8; 32],
}

impl<T> Unsealed<T> {
    /// Identifies the token, and so [`Key::used`].
    pub fn digest(&self) -> &[u8; 32] {
        &self.digest
    }

    /// The condition under which an `Op` is the first that uses the token.
    pub fn unused(&self, now: Millis) -> Condition {
        Condition::Unused {
            key: Key::used(&self.digest),
            ttl_ms: self.expires_at.saturating_sub(now).max(0),
        }
    }
}

/// Recently decrypted tokens of one purpose, for [`Sealer::read_cached`].
pub(crate) struct TokenCache<T> {
    purpose: Purpose,
    recent: RecentCookies<CachedToken<T>>,
}

#[derive(Clone)]
struct CachedToken<T> {
    content: T,
    expires_at: Millis,
    /// The key that has decrypted it. No other key would.
    key: [u8; 32],
}

impl<T: Clone> TokenCache<T> {
    pub fn new(purpose: Purpose) -> Self {
        Self {
            purpose,
            recent: RecentCookies::new(),
        }
    }
}

/// Identifies the cluster secret under which a link was sealed, and reveals nothing about it.
pub(crate) type SecretId = [u8; 4];

/// The salt is stored as the invitation epoch of the empty email address, which nobody has.
const SALT_OWNER: &str = "invitation:";

/// Revokes everything that was made with [`Sealer::token_key`], in a restored state.
pub(crate) fn replace_token_salt(state: &State) {
    let salt = Entry::plain(&random::bytes::<8>(), NEVER, state.stamp());
    let key = Key::epoch(SALT_OWNER);
    state.generation().entries.put(&key, &salt, state.applied());
}

/// Encrypts and authenticates the tokens that browsers and emails carry.
pub struct Sealer {
    pub(crate) state: Arc<State>,
    pub(crate) log: Arc<dyn ReplicatedLog>,
}

impl Sealer {
    /// A key for tokens that must survive neither a new cluster secret nor a restore.
    pub(crate) fn token_key(&self, purpose: &str) -> [u8; 32] {
        let salt = self.state.current().entries.epoch(SALT_OWNER);
        if salt == 0 {
            return self.log.derived_key(purpose);
        }
        self.log.derived_key(&format!("{purpose} {salt}"))
    }

    /// Identifies the secret that seals tokens now. A rotation and a restore change it.
    pub(crate) fn secret_id(&self) -> SecretId {
        let [a, b, c, d, ..] = self.log.derived_key("id of the cluster secret");
        [a, b, c, d]
    }

    /// Whether the cluster secret was replaced since it had this id. `false` if the id is unknown.
    pub(crate) fn is_former_secret(&self, id: Option<SecretId>) -> bool {
        id.is_some_and(|id| id != self.secret_id())
    }

    /// Encrypts the body of a form that may contain secrets, so that a page can send it again. Unlike a token, it
    /// has any length, and is valid for as long as its `owner` is.
    pub fn seal_form(&self, owner: &str, body: &[u8]) -> String {
        let key = self.token_key(FORM_KEY_PURPOSE);
        URL_SAFE_NO_PAD.encode(encrypt(&key, owner.as_bytes(), body))
    }

    /// `None` if the text is damaged, or has another owner.
    pub fn unseal_form(&self, owner: &str, text: &str) -> Option<Vec<u8>> {
        let sealed = URL_SAFE_NO_PAD.decode(text).ok()?;
        decrypt(&self.token_key(FORM_KEY_PURPOSE), owner.as_bytes(), &sealed)
    }

    /// Seals `content` into a token, which is text for URLs, forms and cookies.
    pub(crate) fn seal<T: Serialize>(
        &self,
        purpose: Purpose,
        ttl: Duration,
        content: &T,
    ) -> String {
        let ttl_ms = i64::try_from(ttl.as_millis()).unwrap_or(i64::MAX);
        let frame = codec::encode(&(self.log.now().saturating_add(ttl_ms), content));
        let token = URL_SAFE_NO_PAD.encode(encrypt(
            &self.token_key(KEY_PURPOSE),
            &[purpose as u8],
            &frame,
        ));
        debug_assert!(
            token.len() <= limits::SEALED_TOKEN_BYTES_MAX,
            "{purpose:?}: {} bytes",
            token.len()
        );
        token
    }

    /// Reads a token.
    ///
    /// # Errors
    /// `NotFound` if it is malformed, forged, for another purpose, or has expired: the answer does
    /// not tell which.
    pub(crate) fn unseal<T: DeserializeOwned>(
        &self,
        purpose: Purpose,
        token: &str,
    ) -> Result<Unsealed<T>> {
        let opened = self
            .open_unexpired::<T>(purpose, token)
            .ok_or(Error::NotFound(ObjectKind::Link))?;
        Ok(Unsealed {
            content: opened.content,
            expires_at: opened.expires_at,
            // of the bytes, because a text could have several spellings
            digest: Sha256::digest(&opened.sealed).into(),
        })
    }

    /// Like [`Sealer::unseal`], for a token whose use is not recorded, and which needs no digest.
    pub(crate) fn read<T: DeserializeOwned>(&self, purpose: Purpose, token: &str) -> Option<T> {
        Some(self.open_unexpired::<T>(purpose, token)?.content)
    }

    /// Like [`Sealer::read`], for a token that arrives with every request.
    ///
    /// Only the decryption is skipped. The key and the deadline are checked each time.
    pub(crate) fn read_cached<T: Clone + DeserializeOwned>(
        &self,
        cache: &TokenCache<T>,
        token: &str,
    ) -> Option<T> {
        let key = self.token_key(KEY_PURPOSE);
        let cached = cache.recent.get_or_verify(token, || {
            let opened = open_token::<T>(&key, cache.purpose, token)?;
            Some(CachedToken {
                content: opened.content,
                expires_at: opened.expires_at,
                key,
            })
        })?;
        let is_valid = cached.key == key && cached.expires_at > self.log.now();
        is_valid.then_some(cached.content)
    }

    fn open_unexpired<T: DeserializeOwned>(
        &self,
        purpose: Purpose,
        token: &str,
    ) -> Option<Opened<T>> {
        let opened = open_token(&self.token_key(KEY_PURPOSE), purpose, token);
        opened.filter(|opened| opened.expires_at > self.log.now())
    }

    /// The content of a token, even after its deadline. It must grant nothing.
    pub(crate) fn read_expired<T: DeserializeOwned>(
        &self,
        purpose: Purpose,
        token: &str,
    ) -> Option<T> {
        let unsealed = open_token(&self.token_key(KEY_PURPOSE), purpose, token)?;
        Some(unsealed.content)
    }
}

/// An authentic token, which may have expired.
struct Opened<T> {
    content: T,
    expires_at: Millis,
    sealed: Vec<u8>,
}

fn open_token<T: DeserializeOwned>(
    key: &[u8; 32],
    purpose: Purpose,
    token: &str,
) -> Option<Opened<T>> {
    if token.len() > limits::SEALED_TOKEN_BYTES_MAX {
        return None;
    }
    let sealed = URL_SAFE_NO_PAD.decode(token).ok()?;
    let frame = decrypt(key, &[purpose as u8], &sealed)?;
    let (expires_at, content) = codec::decode(&frame).ok()?;
    Some(Opened {
        content,
        expires_at,
        sealed,
    })
}

/// Encrypts and authenticates `content`. Only the same `context` decrypts it, so that a text cannot
/// be used in the place of another.
pub fn encrypt(key: &[u8; 32], context: &[u8], content: &[u8]) -> Vec<u8> {
    let salt = random::bytes::<SALT_BYTES>();
    let mut sealed = content.to_vec();
    let result =
        cipher(key, &salt).seal_in_place_append_tag(only_nonce(), Aad::from(context), &mut sealed);
    result.expect("encrypt a short text");
    [&salt[..], &sealed[..]].concat()
}

/// Reverses [`encrypt`]. `None` if the text was changed, or encrypted with another key or context.
pub fn decrypt(key: &[u8; 32], context: &[u8], sealed: &[u8]) -> Option<Vec<u8>> {
    let (salt, sealed) = sealed.split_at_checked(SALT_BYTES)?;
    let mut content = sealed.to_vec();
    let length = cipher(key, salt)
        .open_in_place(only_nonce(), Aad::from(context), &mut content)
        .ok()?
        .len();
    content.truncate(length);
    Some(content)
}

/// The cipher for one text. Random nonces alone could repeat: their 96 bits are too few for the
/// tokens of years.
fn cipher(key: &[u8; 32], salt: &[u8]) -> LessSafeKey {
    let derived = hkdf::Salt::new(hkdf::HKDF_SHA256, salt).extract(key);
    let key = derived
        .expand(&[], &AES_256_GCM)
        .expect("derive a key of 32 bytes");
    LessSafeKey::new(UnboundKey::from(key))
}

/// The nonce of the only text that is encrypted with a derived key.
fn only_nonce() -> Nonce {
    Nonce::assume_unique_for_key([0; NONCE_LEN])
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::wiring::Identity;

    const HOUR: Duration = Duration::from_secs(3_600);

    #[tokio::test]
    async fn token_is_valid_for_its_purpose_only() {
        let (identity, _) = Identity::with_in_memory_log();
        let content = ("ada".to_owned(), 7_u64);
        let token = identity.sealer.seal(Purpose::SignUp, HOUR, &content);
        let unsealed: Unsealed<(String, u64)> = identity
            .sealer
            .unseal(Purpose::SignUp, &token)
            .expect("read the token");
        assert_eq!(unsealed.content, content);
        assert_eq!(unsealed.expires_at, identity.now() + 3_600_000);
        let refused = identity
            .sealer
            .unseal::<(String, u64)>(Purpose::Recover, &token);
        assert!(
            matches!(refused, Err(Error::NotFound(ObjectKind::Link))),
            "{refused:?}"
        );
        assert_ne!(
            identity.sealer.seal(Purpose::SignUp, HOUR, &content),
            token,
            "each token has a salt of its own"
        );
    }

    #[tokio::test]
    async fn expired_and_changed_tokens_are_refused() {
        let (identity, _) = Identity::with_in_memory_log();
        let is_valid = |token: &str| {
            identity
                .sealer
                .unseal::<String>(Purpose::Invite, token)
                .is_ok()
        };
        let token = identity.sealer.seal(Purpose::Invite, HOUR, &"ada");
        assert!(is_valid(&token));
        assert!(!is_valid(&identity.sealer.seal(
            Purpose::Invite,
            Duration::ZERO,
            &"ada"
        )));
        for at in 0..token.len() {
            let other = if token.as_bytes()[at] == b'A' {
                'B'
            } else {
                'A'
            };
            assert!(
                !is_valid(&format!("{}{other}{}", &token[..at], &token[at + 1..])),
                "{at}"
            );
        }
        for bad in [
            "",
            "A",
            "ä",
            &token[1..],
            &format!("{token}A"),
            &format!("{token}="),
            &"A".repeat(1_000_000),
        ] {
            assert!(!is_valid(bad));
        }
    }

    #[tokio::test]
    async fn use_is_remembered_until_the_token_expires() {
        let (identity, _) = Identity::with_in_memory_log();
        let uses = ["ada", "ada"].map(|user| {
            let token = identity.sealer.seal(Purpose::Recover, HOUR, &user);
            let unsealed: Unsealed<String> = identity
                .sealer
                .unseal(Purpose::Recover, &token)
                .expect("read the token");
            unsealed.unused(identity.now())
        });
        let [
            Condition::Unused { key: first, ttl_ms },
            Condition::Unused { key: second, .. },
        ] = &uses
        else {
            panic!("expected two conditions")
        };
        assert!(*ttl_ms >= 3_600_000);
        assert_ne!(first, second);
    }

    #[test]
    fn text_is_decrypted_in_its_context_only() {
        let sealed = encrypt(&[1; 32], b"seed of ada", b"secret");
        assert_eq!(
            decrypt(&[1; 32], b"seed of ada", &sealed).as_deref(),
            Some(&b"secret"[..])
        );
        assert_eq!(decrypt(&[1; 32], b"seed of bob", &sealed), None);
        assert_eq!(decrypt(&[2; 32], b"seed of ada", &sealed), None);
        assert_eq!(decrypt(&[1; 32], b"seed of ada", &sealed[..20]), None);
        assert_eq!(decrypt(&[1; 32], b"seed of ada", b"short"), None);
    }
}
