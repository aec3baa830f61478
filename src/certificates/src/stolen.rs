//! Stolen keys: the accounts and certificates that a stolen node held, until their CA has withdrawn them.
//!
//! One write lists them and requests a new certificate for each host. An account gets its new key at
//! once. A certificate is revoked only after its replacement has arrived, so that browsers never get a
//! revoked one. Failures are retried like orders.

use std::collections::BTreeSet;

use bytes::Bytes;
use serde::{Deserialize, Serialize};
use sojourn_base::clock::Millis;
use sojourn_base::error::{Error, Hinted, Result};
use sojourn_store::decide::{CompareAndSet, Op};
use sojourn_store::state::Key;
use sojourn_store::state::codec::{self, Framed};

use super::Certificates;
use super::account::account_key;
use super::authority::Failure;
use super::record::{Issued, open_key};
use super::schedule::{AT_ONCE, millis, wait_after};

const SETTING: &str = "acme_stolen";

/// A frame: add new fields at the end.
#[derive(Default, Serialize, Deserialize)]
struct StolenKeys {
    /// Rises with each write, so that no two values are equal.
    revision: u64,
    keys: Vec<Framed<StolenKey>>,
}

#[derive(Serialize, Deserialize)]
struct StolenKey {
    owner: KeyOwner,
    attempts: u32,
    retry_at: Millis,
    last_error: Option<String>,
}

#[derive(PartialEq, Serialize, Deserialize)]
enum KeyOwner {
    Account {
        directory: String,
    },
    Certificate {
        host: String,
        issued: Framed<Issued>,
    },
}

/// A stolen key that its CA still accepts.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct StolenKeyView {
    /// What the leader has yet to do, in words.
    pub task: String,
    pub last_error: Option<String>,
    /// Failed attempts, also those to replace a certificate before its revocation.
    #[serde(default)]
    pub failures: u32,
}

impl StolenKeys {
    fn add(&mut self, owner: KeyOwner) {
        self.keys.retain(|known| known.owner != owner);
        self.keys.push(Framed(StolenKey {
            owner,
            attempts: 0,
            retry_at: AT_ONCE,
            last_error: None,
        }));
    }

    fn into_swap(mut self, expected: Option<Bytes>) -> CompareAndSet {
        self.revision += 1;
        CompareAndSet {
            key: Key::setting(SETTING),
            expected,
            value: Some(codec::encode(&self).into()),
        }
    }
}

impl KeyOwner {
    fn describe_task(&self) -> String {
        match self {
            Self::Account { directory } => {
                format!("change the key of the ACME account at {directory}")
            }
            Self::Certificate { host, .. } => {
                format!("replace and revoke the certificate of {host}")
            }
        }
    }
}

impl Certificates {
    /// Has the leader replace and revoke all certificates, and change the keys of their accounts.
    ///
    /// # Errors
    /// Those of the log; `Unavailable` if an order advances at the same time.
    pub async fn mark_keys_stolen(&self) -> Result<()> {
        // without it, records would be read and written without their certificates
        self.log.data_key().await?;
        let (expected, mut stolen) = self.read_stolen_keys()?;
        let mut directories = BTreeSet::from([self.directory()]);
        let mut swaps = Vec::new();
        for host in self.stored_hosts()? {
            let stored = self.load(&host)?;
            let mut requested = stored.record.requested();
            let former = requested.former.take();
            swaps.push(stored.swap(&host, Some(requested)));
            for mut issued in stored.record.issued.iter().cloned().chain(former) {
                let host = host.clone();
                issued.0.chain.truncate(1);
                directories.insert(issued.directory.clone());
                stolen.add(KeyOwner::Certificate { host, issued });
            }
        }
        directories.retain(|it| self.read_value(&account_key(it)).is_some());
        for directory in directories {
            stolen.add(KeyOwner::Account { directory });
        }
        swaps.push(stolen.into_swap(expected));
        self.submit_swap(Op::CompareAndSetAll(swaps)).await
    }

    /// # Errors
    /// `Internal` if a record cannot be read.
    pub fn list_stolen_keys(&self) -> Result<Vec<StolenKeyView>> {
        let mut views = Vec::new();
        for Framed(key) in self.read_stolen_keys()?.1.keys {
            let mut view = StolenKeyView {
                task: key.owner.describe_task(),
                last_error: key.last_error,
                failures: key.attempts,
            };
            if let KeyOwner::Certificate { host, issued } = &key.owner
                && self.is_served(host, issued)
                && let Some(renewal) = &self.load(host)?.record.renewal
            {
                view.failures = renewal.failures();
                view.last_error = renewal
                    .last_error
                    .as_ref()
                    .map(|it| Hinted::parse(it).without_label());
            }
            views.push(view);
        }
        Ok(views)
    }

    /// Makes one attempt if a key is due, and stores its result. Only the leader calls this.
    ///
    /// # Errors
    /// Those of the log. A failure at the CA is a result.
    pub async fn withdraw_stolen_key(&self) -> Result<()> {
        let (expected, mut stolen) = self.read_stolen_keys()?;
        if stolen.keys.is_empty() {
            return Ok(());
        }
        let data_key = self.log.data_key().await?;
        // accounts are at the end, and need their new key before the first order
        let Some(at) = stolen.keys.iter().rposition(|key| self.is_due(key)) else {
            return Ok(());
        };
        let Framed(mut key) = stolen.keys.remove(at);
        let task = key.owner.describe_task();
        match self.withdraw(&key.owner, &data_key).await {
            Ok(()) => tracing::info!(task, "a stolen key is no longer valid at the CA"),
            Err(failure) => {
                let reason = Hinted::parse(&failure).without_label();
                tracing::warn!(task, reason, "the CA still accepts a stolen key");
                key.attempts = key.attempts.saturating_add(1);
                let wait = wait_after(key.attempts).max(millis(failure.asked_wait));
                key.retry_at = self.log.now().saturating_add(wait);
                key.last_error = Some(reason);
                stolen.keys.insert(at, Framed(key));
            }
        }
        self.submit_swap(Op::CompareAndSet(stolen.into_swap(expected)))
            .await
    }

    fn is_due(&self, key: &StolenKey) -> bool {
        key.retry_at <= self.log.now()
            && match &key.owner {
                KeyOwner::Account { .. } => true,
                KeyOwner::Certificate { host, issued } => {
                    self.has_expired(issued) || !self.is_served(host, issued)
                }
            }
    }

    fn has_expired(&self, issued: &Issued) -> bool {
        issued.not_after < self.log.to_date(self.log.now())
    }

    fn is_served(&self, host: &str, issued: &Issued) -> bool {
        let config = self.config.snapshot();
        let mut hosts = config.certificate_hosts();
        hosts.retain(|it| it.ends_with(host.trim_start_matches('*')));
        let stolen = issued.chain.first().map(|der| &der[..]);
        let mut served = hosts.into_iter().filter_map(|it| self.find_covering(it));
        served.any(|it| it.cert.first().map(|der| &der[..]) == stolen)
    }

    async fn withdraw(&self, owner: &KeyOwner, data_key: &[u8; 32]) -> Result<(), Failure> {
        match owner {
            KeyOwner::Account { directory } => self.replace_account_key(directory, data_key).await,
            KeyOwner::Certificate { issued, .. } if self.has_expired(issued) => Ok(()),
            KeyOwner::Certificate { host, issued } => {
                self.remove_from_record(host, issued).await?;
                let key = open_key(data_key, host, &issued.sealed_key);
                let Some((certificate, key)) = issued.chain.first().zip(key) else {
                    return Err(Failure::lasting("its key cannot be decrypted"));
                };
                let authority = self.authority(&issued.directory)?;
                authority.revoke(certificate, &key).await
            }
        }
    }

    /// An unused certificate gets no replacement, so it would be served again if its host returned.
    async fn remove_from_record(&self, host: &str, issued: &Issued) -> Result<()> {
        let mut stored = self.load(host)?;
        let mut record = stored.record.clone();
        let removed = record.issued.take();
        if removed.is_none_or(|it| it.chain.first() != issued.chain.first()) {
            return Ok(());
        }
        record.advice = None;
        self.store(host, &mut stored, record, None).await
    }

    fn read_stolen_keys(&self) -> Result<(Option<Bytes>, StolenKeys)> {
        let value = self.read_value(&Key::setting(SETTING));
        let stolen = value.as_deref().map(codec::decode).transpose();
        let stolen = stolen.map_err(|e| Error::internal("reading the list of stolen keys", e))?;
        Ok((value, stolen.unwrap_or_default()))
    }
}
