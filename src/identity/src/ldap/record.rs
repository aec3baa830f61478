//! Record: a value that syncs keep in the replicated log, and write only when it changes.
//!
//! Each record has a separate key, such as `ldap_server`. Like links, records
//! survive when the directory is renamed or removed, so an undo restores everything.

use bytes::Bytes;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use sha2::{Digest as _, Sha256};
use sojourn_base::error::{Error, Result};
use sojourn_store::decide::{CompareAndSet, Op, Outcome};
use sojourn_store::replicated_log::ReplicatedLog;
use sojourn_store::state::{Key, State, codec};

/// A short hash that is stored in place of an ID or a name, so records stay small and have no personal data.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(super) struct Fingerprint([u8; 8]);

impl Fingerprint {
    pub fn of(text: &str) -> Self {
        let mut first = [0; 8];
        first.copy_from_slice(&Sha256::digest(text)[..8]);
        Self(first)
    }
}

/// A snapshot of a value that syncs keep in the log. `replace` uses it for a compare-and-set.
pub(super) struct Record {
    key: Key,
    frame: Option<Bytes>,
}

impl Record {
    pub fn load(state: &State, name: &str) -> Self {
        let key = Key::setting(name);
        let entry = state.current().entries.get(&key);
        let frame = entry.map(|entry| Bytes::copy_from_slice(entry.value()));
        Self { key, frame }
    }

    pub fn decode<T: DeserializeOwned>(&self) -> Option<T> {
        codec::decode(self.frame.as_deref()?).ok()
    }

    /// Stores `value`, unless another node has changed the record since `load`: then returns `false`.
    pub async fn replace<T: Serialize>(self, log: &dyn ReplicatedLog, value: &T) -> Result<bool> {
        let value = Some(Bytes::from(codec::encode(value)));
        if value == self.frame {
            return Ok(true);
        }
        let swap = CompareAndSet {
            key: self.key,
            expected: self.frame,
            value,
        };
        match log.submit(Op::CompareAndSet(swap)).await? {
            Outcome::Done => Ok(true),
            Outcome::Gone => log.refresh().await.map(|()| false),
            other => Err(Error::Internal(format!(
                "unexpected outcome of a sync: {other:?}"
            ))),
        }
    }
}
