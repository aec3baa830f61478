//! Data key: encrypts what the cluster must be able to decrypt years later, such as secrets of
//! authenticator apps.
//!
//! It is random and never changes. The log contains it only encrypted ("wrapped") by a key that is
//! derived from the cluster secret. Each change is a compare-and-set, so a deposed leader cannot
//! undo what its successor has written.
//!
//! A rotation of the secret wraps it for both secrets before any node drops the old one, and for
//! the new one alone afterwards. Both steps can be repeated, so the next leader continues after a
//! crash. A backup contains the key itself, because the restored cluster has another secret. The
//! first leader there wraps it again.

use bytes::Bytes;
use ring::aead::{AES_256_GCM, Aad, LessSafeKey, NONCE_LEN, Nonce, UnboundKey};
use serde::{Deserialize, Serialize};
use sojourn_base::error::{Error, Result};
use sojourn_base::random;
use sojourn_store::decide::{CompareAndSet, Op, Outcome};
use sojourn_store::replicated_log::ReplicatedLog as _;
use sojourn_store::state::{Change, Effect, Entry, Key, NEVER, Record, codec};

use super::rotation::current_rotation;
use crate::RaftLog;

/// The purpose of the keys that wrap the data key.
const WRAPPING_PURPOSE: &str = "wrap the data key";

/// The key of the log entry with the data key.
fn entry_key() -> Key {
    Key::setting("data_key")
}

/// The data key as its log entry contains it.
#[derive(Serialize, Deserialize)]
enum StoredDataKey {
    /// Encrypted, once for each secret that a node may have. Each item is the nonce, then the
    /// ciphertext with its tag.
    Wrapped(Vec<Vec<u8>>),
    /// The key itself: in a backup, and after a restore until the first leader has wrapped it.
    Plain([u8; 32]),
}

impl StoredDataKey {
    fn wrap(data_key: &[u8; 32], wrapping_keys: &[[u8; 32]]) -> Self {
        Self::Wrapped(
            wrapping_keys
                .iter()
                .map(|wrapping_key| encrypt(data_key, wrapping_key))
                .collect(),
        )
    }

    fn decode(value: &[u8]) -> Option<Self> {
        codec::decode(value)
            .inspect_err(|e| tracing::error!(error = %e, "cannot decode the data key"))
            .ok()
    }

    /// The data key, if one of these keys decrypts it.
    fn open(&self, wrapping_keys: &[[u8; 32]]) -> Option<[u8; 32]> {
        match self {
            Self::Plain(data_key) => Some(*data_key),
            Self::Wrapped(copies) => copies
                .iter()
                .find_map(|copy| wrapping_keys.iter().find_map(|key| decrypt(copy, key))),
        }
    }

    /// Whether each of these keys decrypts it, and no other.
    fn is_wrapped_for(&self, wrapping_keys: &[[u8; 32]]) -> bool {
        let Self::Wrapped(copies) = self else {
            return false;
        };
        let is_used = |key: &[u8; 32]| copies.iter().any(|copy| decrypt(copy, key).is_some());
        copies.len() == wrapping_keys.len() && wrapping_keys.iter().all(is_used)
    }
}

fn encrypt(data_key: &[u8; 32], wrapping_key: &[u8; 32]) -> Vec<u8> {
    let nonce = random::bytes::<NONCE_LEN>();
    let mut sealed = data_key.to_vec();
    let unique = Nonce::assume_unique_for_key(nonce);
    cipher(wrapping_key)
        .seal_in_place_append_tag(unique, Aad::empty(), &mut sealed)
        .expect("encrypt 32 bytes");
    [&nonce[..], &sealed[..]].concat()
}

fn decrypt(wrapped: &[u8], wrapping_key: &[u8; 32]) -> Option<[u8; 32]> {
    let (nonce, sealed) = wrapped.split_first_chunk::<NONCE_LEN>()?;
    let nonce = Nonce::assume_unique_for_key(*nonce);
    let mut sealed = sealed.to_vec();
    let opened = cipher(wrapping_key)
        .open_in_place(nonce, Aad::empty(), &mut sealed)
        .ok()?;
    <[u8; 32]>::try_from(&*opened).ok()
}

fn cipher(key: &[u8; 32]) -> LessSafeKey {
    LessSafeKey::new(UnboundKey::new(&AES_256_GCM, key).expect("use a key of 32 bytes"))
}

impl RaftLog {
    /// See [`ReplicatedLog::data_key`](sojourn_store::replicated_log::ReplicatedLog::data_key).
    pub async fn find_or_create_data_key(&self) -> Result<[u8; 32]> {
        if let Some(data_key) = self.open_data_key() {
            return Ok(data_key);
        }
        // after a restart, this node may lack the entry, or have it as it was before a rotation
        self.refresh().await?;
        if self.stored_data_key().is_none()
            && self.replace_data_key(None, &random::bytes()).await? != Outcome::Done
        {
            // another node has just created it
            self.refresh().await?;
        }
        self.open_data_key().ok_or_else(|| {
            Error::Internal(
                "the data key was encrypted with another cluster secret than this node has\nhint: put the former \
                 secret back into the file `secret` in the data directory; if it is lost, `sojourn cluster \
                 rotate-secret` creates a new data key, and users must set up their authenticator apps again"
                    .into(),
            )
        })
    }

    /// Wraps the data key for exactly the secrets that nodes may have from now on. Only the leader
    /// calls this, during a rotation or after a restore.
    ///
    /// Creates the key if there is none. Otherwise a node that has not seen the rotation yet could
    /// create one for the old secret alone, after the other nodes have dropped it.
    pub async fn wrap_data_key_again(&self) -> Result<()> {
        let expected = self.stored_data_key();
        let wrapping_keys = self.wrapping_keys();
        let stored = expected.as_deref().and_then(StoredDataKey::decode);
        if stored
            .as_ref()
            .is_some_and(|stored| stored.is_wrapped_for(&wrapping_keys))
        {
            return Ok(());
        }
        let data_key = stored.and_then(|stored| stored.open(&wrapping_keys)).unwrap_or_else(|| {
            if expected.is_some() {
                tracing::error!(
                    "the data key was encrypted with a secret that is lost, and is replaced; hint: users must set up \
                     their authenticator apps again"
                );
            }
            random::bytes()
        });
        match self.replace_data_key(expected, &data_key).await? {
            Outcome::Done => Ok(()),
            _ => Err(Error::Unavailable(
                "another node has just changed the data key".into(),
            )),
        }
    }

    /// Wraps the data key after a restore. Does nothing if that was done before.
    pub async fn wrap_restored_data_key(&self) -> Result<()> {
        let stored = self
            .stored_data_key()
            .as_deref()
            .and_then(StoredDataKey::decode);
        if !matches!(stored, Some(StoredDataKey::Plain(_))) {
            return Ok(());
        }
        self.wrap_data_key_again().await?;
        // replaces the snapshot that the restore has written, which contains the key itself
        let started = self.context.raft.trigger().snapshot().await;
        started.map_err(|e| Error::internal("cannot write a snapshot without the data key", e))
    }

    /// The record at the end of a backup that puts the data key itself in the place of the wrapped
    /// one. `None` if there is no data key.
    pub fn data_key_for_backup(&self) -> Option<Record> {
        self.stored_data_key()?;
        let Some(data_key) = self.open_data_key() else {
            tracing::error!(
                "the backup lacks the data key, because it was encrypted with another cluster secret"
            );
            return None;
        };
        let value = codec::encode(&StoredDataKey::Plain(data_key));
        let stamp = self.context.state.stamp();
        let effects = vec![Effect::Put(entry_key(), Entry::plain(&value, NEVER, stamp))];
        Some(Record {
            stamp,
            changes: vec![Change {
                effects,
                user_change: None,
            }],
        })
    }

    fn stored_data_key(&self) -> Option<Bytes> {
        let entry = self.context.state.generation().entries.get(&entry_key())?;
        Some(Bytes::copy_from_slice(entry.value()))
    }

    /// See [`ReplicatedLog::known_data_key`](sojourn_store::replicated_log::ReplicatedLog::known_data_key).
    pub fn open_data_key(&self) -> Option<[u8; 32]> {
        StoredDataKey::decode(&self.stored_data_key()?)?.open(&self.wrapping_keys())
    }

    fn wrapping_keys(&self) -> Vec<[u8; 32]> {
        let rotation = current_rotation(&self.context.state);
        self.context
            .cluster_secret
            .derived_keys(WRAPPING_PURPOSE, rotation.as_ref())
    }

    async fn replace_data_key(
        &self,
        expected: Option<Bytes>,
        data_key: &[u8; 32],
    ) -> Result<Outcome> {
        let value = codec::encode(&StoredDataKey::wrap(data_key, &self.wrapping_keys()));
        self.submit(Op::CompareAndSet(CompareAndSet {
            key: entry_key(),
            expected,
            value: Some(value.into()),
        }))
        .await
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const KEYS: [[u8; 32]; 3] = [[1; 32], [2; 32], [3; 32]];

    #[test]
    fn each_wrapping_key_opens_the_data_key() {
        let stored = StoredDataKey::wrap(&[9; 32], &KEYS[..2]);
        let opened = KEYS.map(|key| stored.open(&[key]));
        assert_eq!(opened, [Some([9; 32]), Some([9; 32]), None]);
        assert_eq!(stored.open(&[KEYS[2], KEYS[1]]), Some([9; 32]));
        let wrapped_for =
            [&KEYS[..1], &KEYS[..2], &KEYS[1..], &KEYS].map(|keys| stored.is_wrapped_for(keys));
        assert_eq!(wrapped_for, [false, true, false, false]);
        assert!(!StoredDataKey::Plain([9; 32]).is_wrapped_for(&KEYS[..1]));
    }

    #[test]
    fn damaged_data_key_is_refused() {
        let wrapped = encrypt(&[9; 32], &KEYS[0]);
        for at in 0..wrapped.len() {
            let mut damaged = wrapped.clone();
            damaged[at] ^= 1;
            assert_eq!(decrypt(&damaged, &KEYS[0]), None);
            assert_eq!(decrypt(&wrapped[..at], &KEYS[0]), None);
        }
    }
}
