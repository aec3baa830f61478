//! Record: what the log contains about one host, and the list of the hosts that have one.
//!
//! These are frames: add new fields at the end. Private keys are encrypted with the data key, which
//! survives a rotation of the cluster secret and a restore. If it is lost, a certificate is treated as
//! missing, and the leader orders another.

use std::collections::HashMap;
use std::sync::Arc;

use bytes::Bytes;
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use serde_bytes::ByteBuf;
use sojourn_base::clock::Millis;
use sojourn_base::error::{Error, Result};
use sojourn_identity::{Event, decrypt, encrypt};
use sojourn_store::decide::{CompareAndSet, Op, Outcome};
use sojourn_store::state::Key;
use sojourn_store::state::codec::{self, Framed};
use tokio_rustls::rustls::sign::CertifiedKey;

use super::{Certificates, x509};

#[derive(Clone, Default, Serialize, Deserialize)]
pub(super) struct HostRecord {
    /// Rises with each write, so that no two values are equal.
    pub revision: u64,
    pub issued: Option<Framed<Issued>>,
    /// `None` after a success, until the next renewal begins.
    pub renewal: Option<Framed<Renewal>>,
    /// About `issued`.
    pub advice: Option<Framed<Advice>>,
    /// Whether `issued` has replaced a certificate that was itself new.
    pub is_reissued: bool,
    /// The certificate of the previous CA, which returns if the change of the CA is undone.
    pub former: Option<Framed<Issued>>,
}

/// The CA's renewal information.
#[derive(Clone, Serialize, Deserialize)]
pub(super) struct Advice {
    /// The dates between which to renew; `None` if the CA has never named any.
    pub window: Option<(Millis, Millis)>,
    pub ask_again_at: Millis,
}

#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
pub(super) struct Issued {
    /// The URL of its CA.
    pub directory: String,
    /// DER, the host's own certificate first.
    pub chain: Vec<ByteBuf>,
    pub sealed_key: ByteBuf,
    /// Dates, as in the certificate.
    pub not_before: Millis,
    pub not_after: Millis,
    pub received_at: Millis,
}

/// The attempts to get the next certificate from one CA.
#[derive(Clone, Default, Serialize, Deserialize)]
pub(super) struct Renewal {
    /// The URL of the CA.
    pub directory: String,
    /// Also those that a crash has interrupted.
    pub attempts: u32,
    /// Whether the last attempt has no result yet.
    pub is_running: bool,
    pub retry_at: Millis,
    pub order: Option<Framed<PendingOrder>>,
    pub failing_since: Option<Millis>,
    pub last_error: Option<String>,
    /// The end of a wait that the CA has asked of all hosts.
    pub ca_paused_until: Option<Millis>,
    /// Whether a change of the CA is its only reason.
    pub is_only_for_new_ca: bool,
}

#[derive(Clone, Default, Serialize, Deserialize)]
pub(super) struct PendingOrder {
    pub url: String,
    pub sealed_key: ByteBuf,
    /// SHA-256 of the key authorization for TLS-ALPN-01; `None` if the CA does not ask for it.
    pub challenge: Option<[u8; 32]>,
    /// The URL of the account that has placed it.
    pub account: Option<String>,
    /// Set before it is finalized. Until that time, a failure discards it only if the CA calls it invalid.
    pub kept_until: Option<Millis>,
}

/// A record as this node has read it.
#[derive(Default)]
pub(super) struct StoredRecord {
    /// `None` if the host has no record.
    value: Option<Bytes>,
    /// Without `issued` if its key cannot be decrypted.
    pub record: HostRecord,
    pub certificate: Option<Arc<CertifiedKey>>,
}

impl StoredRecord {
    /// Replaces or removes it, and leaves the list of hosts as it is.
    pub fn swap(&self, host: &str, new: Option<HostRecord>) -> CompareAndSet {
        let revision = self.record.revision + 1;
        CompareAndSet {
            key: record_key(host),
            expected: self.value.clone(),
            value: new.map(|new| codec::encode(&HostRecord { revision, ..new }).into()),
        }
    }
}

/// Saves handshakes from decoding and decrypting. It has only hosts with a record.
#[derive(Default)]
pub(crate) struct RecordCache(Mutex<HashMap<String, Arc<StoredRecord>>>);

pub(super) fn record_key(host: &str) -> Key {
    Key::setting(&format!("certificate:{host}"))
}

fn hosts_key() -> Key {
    Key::setting("certificate_hosts")
}

/// Encrypts the private key (PKCS #8) of a host.
pub(super) fn seal_key(data_key: &[u8; 32], host: &str, key: &[u8]) -> ByteBuf {
    encrypt(data_key, record_key(host).as_bytes(), key).into()
}

pub(super) fn open_key(data_key: &[u8; 32], host: &str, sealed: &[u8]) -> Option<Vec<u8>> {
    decrypt(data_key, record_key(host).as_bytes(), sealed)
}

impl Certificates {
    pub(super) fn read_value(&self, key: &Key) -> Option<Bytes> {
        let entry = self.state.live_entry(key, self.log.now())?;
        Some(Bytes::copy_from_slice(entry.value()))
    }

    /// The record of a host in this node's state, or an empty one.
    pub(super) fn load(&self, host: &str) -> Result<Arc<StoredRecord>> {
        let Some(value) = self.read_value(&record_key(host)) else {
            self.cache.0.lock().remove(host);
            return Ok(Arc::default());
        };
        let cached = self.cache.0.lock().get(host).cloned();
        if let Some(cached) = cached.filter(|it| it.value.as_ref() == Some(&value)) {
            return Ok(cached);
        }
        let mut record: HostRecord = codec::decode(&value)
            .map_err(|e| Error::internal("reading the record of a certificate", e))?;
        let certificate = record.issued.as_ref().and_then(|it| self.open(host, it));
        let unreadable = record.issued.take_if(|_| certificate.is_none());
        let stored = Arc::new(StoredRecord {
            value: Some(value),
            record,
            certificate,
        });
        // otherwise this node may still get the data key
        if unreadable.is_none() {
            self.cache.0.lock().insert(host.to_owned(), stored.clone());
        }
        Ok(stored)
    }

    fn open(&self, host: &str, issued: &Issued) -> Option<Arc<CertifiedKey>> {
        let key = open_key(&self.log.known_data_key()?, host, &issued.sealed_key)?;
        let chain = issued.chain.iter().map(|der| der.to_vec().into());
        x509::pair(chain.collect(), &key).ok().map(Arc::new)
    }

    /// The hosts that have a record.
    pub(super) fn stored_hosts(&self) -> Result<Vec<String>> {
        decode_hosts(self.read_value(&hosts_key()).as_deref())
    }

    /// The `Op` that replaces or removes a record, unless it has changed since it was read.
    pub(super) fn replacement(
        &self,
        host: &str,
        old: &StoredRecord,
        new: Option<HostRecord>,
    ) -> Result<Op> {
        let listed = self.read_value(&hosts_key());
        let mut hosts = decode_hosts(listed.as_deref())?;
        let changes_list = old.value.is_some() != new.is_some();
        hosts.retain(|known| known != host);
        hosts.extend(new.as_ref().map(|_| host.to_owned()));
        let mut swaps = vec![old.swap(host, new)];
        if changes_list {
            swaps.push(CompareAndSet {
                key: hosts_key(),
                expected: listed,
                value: Some(codec::encode(&hosts).into()),
            });
        }
        Ok(Op::CompareAndSetAll(swaps))
    }

    /// Replaces a record, and `stored` with it.
    ///
    /// # Errors
    /// `Unavailable` if another node or an admin has changed it; those of the log.
    pub(super) async fn store(
        &self,
        host: &str,
        stored: &mut Arc<StoredRecord>,
        new: HostRecord,
        event: Option<Event<'_>>,
    ) -> Result<()> {
        let op = self.replacement(host, stored, Some(new))?;
        let op = match event {
            Some(event) => self.recorder.with_event(op, event),
            None => op,
        };
        self.submit_swap(op).await?;
        event.into_iter().for_each(Event::log);
        let current = self.load(host)?;
        if current.record.revision != stored.record.revision + 1 {
            return Err(displaced());
        }
        *stored = current;
        Ok(())
    }

    pub(super) async fn submit_swap(&self, op: Op) -> Result<()> {
        match self.log.submit(op).await? {
            Outcome::Done => Ok(()),
            Outcome::Gone => Err(displaced()),
            other => Err(Error::Internal(format!(
                "unexpected outcome of a change of a certificate: {other:?}"
            ))),
        }
    }
}

fn displaced() -> Error {
    Error::Unavailable("another node or an admin has just changed the certificate".into())
}

fn decode_hosts(value: Option<&[u8]>) -> Result<Vec<String>> {
    let hosts = value.map(codec::decode).transpose();
    let hosts = hosts.map_err(|e| Error::internal("reading the hosts with certificates", e))?;
    Ok(hosts.unwrap_or_default())
}
