//! Signing keys: sign ID tokens, and apps check them with their public halves.
//!
//! All nodes share the keys through one setting in the log. Their private halves are encrypted with
//! the data key. The first key is created when it is needed. Every 90 days another one takes over,
//! and it is published a day before that, because apps cache the keys. Each key says from when on
//! it signs, so no write is needed at that moment. The previous key remains published for the
//! tokens that it has signed. After a leak, an operator replaces all keys at once, and so does a restore.
//!
//! The crate `rsa` only creates keys. `ring` signs in constant time.

use std::sync::Arc;
use std::time::Duration;

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use bytes::Bytes;
use parking_lot::Mutex;
use ring::rand::SystemRandom;
use ring::rsa::PublicKeyComponents;
use ring::signature::{RSA_PKCS1_2048_8192_SHA256, RSA_PKCS1_SHA256, RsaKeyPair};
use rsa::pkcs1::EncodeRsaPrivateKey as _;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use sojourn_base::clock::Millis;
use sojourn_base::error::{Error, Result};
use sojourn_base::{limits, random};
use sojourn_store::decide::{CompareAndSet, Op, Outcome};
use sojourn_store::replicated_log::ReplicatedLog;
use sojourn_store::state::codec::{self, Framed};
use sojourn_store::state::{Entry, Key, NEVER, State};

use crate::local::sealed::{decrypt, encrypt};

/// The name of the setting in the log.
const SETTING: &str = "signing_keys";
/// Bits of a key. Every app supports this length.
const KEY_BITS: usize = 2_048;
/// How many older keys stay when another one is added: the one that signs, and the one before.
const OLDER_KEYS: usize = 2;

/// The value of the setting: all keys, oldest first.
#[derive(Default, Serialize, Deserialize)]
struct StoredKeys(Vec<Framed<StoredKey>>);

#[derive(Clone, Serialize, Deserialize)]
struct StoredKey {
    id: String,
    /// The private key (PKCS #1), encrypted.
    #[serde(with = "serde_bytes")]
    sealed: Vec<u8>,
    /// Before this time, the key is only published.
    signs_from: Millis,
}

/// The decrypted keys, and the value that they came from.
pub struct SigningKeys {
    value: Vec<u8>,
    /// Oldest first, at least one.
    keys: Vec<SigningKey>,
}

struct SigningKey {
    id: String,
    signs_from: Millis,
    pair: RsaKeyPair,
}

/// The decrypted keys of this node.
#[derive(Default)]
pub(crate) struct SigningKeyCache {
    loaded: Mutex<Option<Arc<SigningKeys>>>,
    /// Held while a key is created, so that many requests create only one.
    creation: tokio::sync::Mutex<()>,
}

impl SigningKeys {
    /// Decrypts the keys. `None` if one of them belongs to another data key.
    fn open(value: &[u8], data_key: &[u8; 32]) -> Result<Option<Self>> {
        let StoredKeys(stored) =
            codec::decode(value).map_err(|e| Error::internal("reading the signing keys", e))?;
        let mut keys = Vec::with_capacity(stored.len());
        for Framed(StoredKey {
            id,
            sealed,
            signs_from,
        }) in stored
        {
            let Some(private_key) = decrypt(data_key, encryption_context(&id).as_bytes(), &sealed)
            else {
                return Ok(None);
            };
            let pair = RsaKeyPair::from_der(&private_key)
                .map_err(|e| Error::internal("reading a signing key", e))?;
            keys.push(SigningKey {
                id,
                signs_from,
                pair,
            });
        }
        Ok((!keys.is_empty()).then(|| Self {
            value: value.to_vec(),
            keys,
        }))
    }

    /// The newest key whose time has come.
    fn current(&self, now: Millis) -> &SigningKey {
        self.keys
            .iter()
            .rev()
            .find(|key| key.signs_from <= now)
            .unwrap_or(&self.keys[0])
    }

    /// The id of the key that signs now.
    pub fn current_id(&self, now: Millis) -> &str {
        &self.current(now).id
    }

    /// Whether another key must be added, which then signs after the usual notice.
    fn needs_successor(&self, now: Millis) -> bool {
        let newest = self
            .keys
            .iter()
            .map(|key| key.signs_from)
            .max()
            .unwrap_or_default();
        now >= newest.saturating_add(
            millis(limits::openid::SIGNING_KEY_LIFETIME)
                - millis(limits::openid::SIGNING_KEY_NOTICE),
        )
    }

    /// A JSON web token (RFC 7519) with these claims. `kind` is the value of `typ` in its header.
    pub fn sign(&self, kind: &str, claims: &Value, now: Millis) -> Result<String> {
        let key = self.current(now);
        let header = json!({"alg": "RS256", "typ": kind, "kid": key.id});
        let [header, claims] =
            [&header, claims].map(|part| URL_SAFE_NO_PAD.encode(part.to_string()));
        let signed = format!("{header}.{claims}");
        let mut signature = vec![0; key.pair.public().modulus_len()];
        key.pair
            .sign(
                &RSA_PKCS1_SHA256,
                &SystemRandom::new(),
                signed.as_bytes(),
                &mut signature,
            )
            .map_err(|e| Error::internal("signing a token", e))?;
        Ok(format!("{signed}.{}", URL_SAFE_NO_PAD.encode(signature)))
    }

    /// The encoded claims of a token of this `kind`, if one of the keys has signed it.
    pub fn verify_token<'t>(&self, kind: &str, token: &'t str) -> Option<&'t str> {
        let (signed, signature) = token.rsplit_once('.')?;
        let (header, claims) = signed.split_once('.')?;
        let header: Value = serde_json::from_slice(&URL_SAFE_NO_PAD.decode(header).ok()?).ok()?;
        let signature = URL_SAFE_NO_PAD.decode(signature).ok()?;
        let id = header["kid"].as_str().filter(|_| header["typ"] == kind)?;
        self.verify(id, signed.as_bytes(), &signature)
            .then_some(claims)
    }

    /// Whether the key with this id has signed `message`.
    pub fn verify(&self, id: &str, message: &[u8], signature: &[u8]) -> bool {
        let key = self.keys.iter().find(|key| key.id == id);
        key.is_some_and(|key| {
            let public: PublicKeyComponents<Vec<u8>> = key.pair.public().into();
            public
                .verify(&RSA_PKCS1_2048_8192_SHA256, message, signature)
                .is_ok()
        })
    }

    /// The public halves (RFC 7517), newest first.
    fn to_json(&self) -> Value {
        let describe = |key: &SigningKey| {
            let public: PublicKeyComponents<Vec<u8>> = key.pair.public().into();
            let [n, e] = [public.n, public.e].map(|number| URL_SAFE_NO_PAD.encode(number));
            json!({"kty": "RSA", "use": "sig", "alg": "RS256", "kid": key.id, "n": n, "e": e})
        };
        json!({"keys": self.keys.iter().rev().map(describe).collect::<Vec<_>>()})
    }
}

/// Returns a new private key (PKCS #1). May block.
pub(crate) type KeyGenerator = Arc<dyn Fn() -> Result<Vec<u8>> + Send + Sync>;

/// Creates, rotates and loads the keys that sign ID tokens.
pub struct SigningKeyStore {
    pub(crate) state: Arc<State>,
    pub(crate) log: Arc<dyn ReplicatedLog>,
    pub(crate) signing_key_cache: SigningKeyCache,
    pub(crate) key_generator: KeyGenerator,
}

impl SigningKeyStore {
    /// The public keys that apps check ID tokens with, as a JSON Web Key Set.
    ///
    /// # Errors
    /// `Unavailable` if there is no key yet, and none can be created now.
    pub async fn signing_keys(&self) -> Result<Value> {
        Ok(self.load_signing_keys().await?.to_json())
    }

    /// The keys of the cluster. The first call creates one.
    pub(crate) async fn load_signing_keys(&self) -> Result<Arc<SigningKeys>> {
        if let Some(keys) = self.read_signing_keys().await? {
            return Ok(keys);
        }
        let _creation = self.signing_key_cache.creation.lock().await;
        // another request or node may have created it meanwhile
        self.log.refresh().await?;
        if let Some(keys) = self.read_signing_keys().await? {
            return Ok(keys);
        }
        self.add_signing_key(self.log.now(), OLDER_KEYS).await?;
        let unreadable =
            || Error::Internal("the signing keys cannot be read after one was created".into());
        self.read_signing_keys().await?.ok_or_else(unreadable)
    }

    /// `None` if there is no key, or if they were encrypted with a data key that is lost.
    async fn read_signing_keys(&self) -> Result<Option<Arc<SigningKeys>>> {
        let Some(entry) = self
            .state
            .live_entry(&Key::setting(SETTING), self.log.now())
        else {
            return Ok(None);
        };
        let loaded = self.signing_key_cache.loaded.lock().clone();
        if let Some(keys) = loaded.filter(|keys| keys.value == entry.value()) {
            return Ok(Some(keys));
        }
        let opened = SigningKeys::open(entry.value(), &self.log.data_key().await?)?.map(Arc::new);
        *self.signing_key_cache.loaded.lock() = opened.clone();
        Ok(opened)
    }

    /// Adds the next key in time. Only the leader calls this.
    ///
    /// # Errors
    /// Those of the log; `Internal` if no key can be created.
    pub async fn rotate_signing_keys(&self) -> Result<()> {
        match self.read_signing_keys().await? {
            Some(keys) if keys.needs_successor(self.log.now()) => {
                let notice = millis(limits::openid::SIGNING_KEY_NOTICE);
                let signs_from = self.log.now().saturating_add(notice);
                self.add_signing_key(signs_from, OLDER_KEYS).await.map(drop)
            }
            // after a restore, the first sign-in must not wait for a new key
            None if self.has_had_keys() => self.load_signing_keys().await.map(drop),
            _ => Ok(()),
        }
    }

    fn has_had_keys(&self) -> bool {
        let key = Key::setting(SETTING);
        self.state.live_entry(&key, self.log.now()).is_some()
    }

    /// Replaces all keys with one that signs at once. The others are no longer published.
    ///
    /// # Errors
    /// Those of the log; `Unavailable` if another node changes the keys at the same time.
    pub async fn replace_signing_keys(&self) -> Result<()> {
        self.log.refresh().await?;
        if self.add_signing_key(self.log.now(), 0).await? {
            return Ok(());
        }
        let why = "another node has just changed the signing keys\nhint: run the command again";
        Err(Error::Unavailable(why.into()))
    }

    /// Keeps this many of the newest keys. Returns `false` if another node has added one meanwhile.
    async fn add_signing_key(&self, signs_from: Millis, kept: usize) -> Result<bool> {
        let data_key = self.log.data_key().await?;
        let generate = self.key_generator.clone();
        let generated = tokio::task::spawn_blocking(move || generate()).await;
        let private_key = generated.map_err(|e| Error::internal("creating a signing key", e))??;
        let id = random::token::<9>();
        let sealed = encrypt(&data_key, encryption_context(&id).as_bytes(), &private_key);
        let current = self
            .state
            .live_entry(&Key::setting(SETTING), self.log.now());
        let StoredKeys(mut keys) = match &current {
            // keys of another data key are useless
            Some(entry) if SigningKeys::open(entry.value(), &data_key)?.is_some() => {
                codec::decode(entry.value())
                    .map_err(|e| Error::internal("reading the signing keys", e))?
            }
            _ => StoredKeys::default(),
        };
        keys.drain(..keys.len().saturating_sub(kept));
        keys.push(Framed(StoredKey {
            id: id.clone(),
            sealed,
            signs_from,
        }));
        let swap = CompareAndSet {
            key: Key::setting(SETTING),
            expected: current.map(|entry| Bytes::copy_from_slice(entry.value())),
            value: Some(codec::encode(&StoredKeys(keys)).into()),
        };
        match self.log.submit(Op::CompareAndSet(swap)).await? {
            Outcome::Done => {
                tracing::info!(key = id, signs_from, "created a key that signs ID tokens");
                Ok(true)
            }
            Outcome::Gone => self.log.refresh().await.map(|()| false),
            other => Err(Error::Internal(format!(
                "unexpected outcome of a new signing key: {other:?}"
            ))),
        }
    }
}

/// Removes all keys from a restored state. They may have been withdrawn after the backup, and a copy must not sign
/// tokens that the apps of its original accept. The empty list tells the leader to create a new one.
pub(crate) fn remove_signing_keys(state: &State) {
    let generation = state.generation();
    let key = Key::setting(SETTING);
    if generation.entries.get(&key).is_some() {
        let empty = Entry::plain(&codec::encode(&StoredKeys::default()), NEVER, state.stamp());
        generation.entries.put(&key, &empty, state.applied());
    }
}

/// Binds an encrypted key to its id.
fn encryption_context(id: &str) -> String {
    format!("signing key {id}")
}

pub(crate) fn generate_key() -> Result<Vec<u8>> {
    let key = rsa::PrivateKey::new(&mut getrandom::SysRng, KEY_BITS)
        .map_err(|e| Error::internal("creating a signing key", e))?;
    let encoded = key
        .to_pkcs1_der()
        .map_err(|e| Error::internal("encoding a signing key", e))?;
    Ok(encoded.as_bytes().to_vec())
}

fn millis(duration: Duration) -> i64 {
    i64::try_from(duration.as_millis()).unwrap_or(i64::MAX)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::wiring::Identity;

    const DAY: i64 = 86_400_000;

    #[tokio::test]
    async fn next_key_is_published_before_it_signs() {
        let (identity, log) = Identity::with_in_memory_log();
        let ids = |keys: &Value| -> Vec<String> {
            let keys = keys["keys"].as_array().expect("list the keys").iter();
            keys.map(|key| key["kid"].as_str().expect("read the id").to_owned())
                .collect()
        };
        let signing_id = async || {
            let keys = identity
                .signing_keys
                .load_signing_keys()
                .await
                .expect("load the keys");
            keys.current(identity.now()).id.clone()
        };
        let first = identity
            .signing_keys
            .signing_keys()
            .await
            .expect("create the first key");
        assert_eq!(
            identity
                .signing_keys
                .signing_keys()
                .await
                .expect("read the keys"),
            first
        );
        identity
            .signing_keys
            .rotate_signing_keys()
            .await
            .expect("rotate the keys");
        assert_eq!(ids(&first), [signing_id().await], "the key is new");
        log.advance(89 * DAY);
        identity
            .signing_keys
            .rotate_signing_keys()
            .await
            .expect("rotate the keys");
        let both = ids(&identity
            .signing_keys
            .signing_keys()
            .await
            .expect("read the keys"));
        assert_eq!(
            (both.len(), signing_id().await),
            (2, both[1].clone()),
            "the next key does not sign yet"
        );
        log.advance(DAY);
        assert_eq!(signing_id().await, both[0]);
        for _ in 0..2 {
            log.advance(90 * DAY);
            identity
                .signing_keys
                .rotate_signing_keys()
                .await
                .expect("rotate the keys");
        }
        let later = ids(&identity
            .signing_keys
            .signing_keys()
            .await
            .expect("read the keys"));
        assert!(
            later.len() == 3 && !later.contains(&both[1]),
            "the oldest key was removed: {later:?}"
        );
    }

    #[tokio::test]
    async fn replaced_key_signs_no_cached_identity() {
        let (identity, _) = Identity::with_in_memory_log();
        let sign = async || {
            let token = identity
                .signed_identities
                .token_for_machine("till", "a.example");
            let token = token.await.expect("sign the identity");
            String::from_utf8_lossy(&token).into_owned()
        };
        let old = sign().await;
        let store = &identity.signing_keys;
        store
            .replace_signing_keys()
            .await
            .expect("replace the keys");
        let keys = store.load_signing_keys().await.expect("load the keys");
        assert!(keys.verify_token("at+jwt", &old).is_none());
        assert!(keys.verify_token("at+jwt", &sign().await).is_some());
    }

    #[tokio::test]
    async fn keys_are_encrypted_with_the_data_key() {
        let (identity, _) = Identity::with_in_memory_log();
        identity
            .signing_keys
            .signing_keys()
            .await
            .expect("create the first key");
        let entry = identity
            .replica
            .state
            .live_entry(&Key::setting(SETTING), identity.now())
            .expect("find the setting");
        let is_readable = |data_key| {
            SigningKeys::open(entry.value(), data_key)
                .expect("read the keys")
                .is_some()
        };
        assert!(is_readable(&[7; 32]) && !is_readable(&[8; 32]));
    }

    #[tokio::test]
    async fn signature_is_valid_for_its_message_only() {
        let (identity, _) = Identity::with_in_memory_log();
        let keys = identity
            .signing_keys
            .load_signing_keys()
            .await
            .expect("create the first key");
        let token = keys
            .sign("JWT", &json!({"sub": "u1"}), identity.now())
            .expect("sign the claims");
        let (message, signature) = token.rsplit_once('.').expect("split the token");
        let signature = URL_SAFE_NO_PAD
            .decode(signature)
            .expect("decode the signature");
        let id = &keys.keys[0].id;
        assert!(keys.verify(id, message.as_bytes(), &signature));
        assert!(!keys.verify("other", message.as_bytes(), &signature));
        assert!(!keys.verify(id, &message.as_bytes()[1..], &signature));
        assert!(!keys.verify(id, message.as_bytes(), &signature[1..]));
    }
}
