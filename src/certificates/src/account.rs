//! Account: the cluster's account at a CA, with one record for each directory URL.
//!
//! The first order creates it. If the CA no longer accepts it, the next attempt creates another. Not
//! every CA says that it has lost an account, so repeated failures also register its key again.

use bytes::Bytes;
use instant_acme::{Account, Error as AcmeError, Key as AccountKey, NewAccount};
use serde::{Deserialize, Serialize};
use serde_bytes::ByteBuf;
use sojourn_base::config::AcmeConfig;
use sojourn_base::error::{Hinted, Result};
use sojourn_identity::{decrypt, encrypt};
use sojourn_store::decide::{CompareAndSet, Op};
use sojourn_store::state::{Key, codec};
use tokio_rustls::rustls::pki_types::PrivateKeyDer;

use super::Certificates;
use super::authority::{Authority, Failure, problem_kind};

/// A frame: add new fields at the end.
#[derive(Serialize, Deserialize)]
struct AccountRecord {
    url: String,
    /// PKCS #8, encrypted with the data key.
    sealed_key: ByteBuf,
    /// What the CA was last told.
    email: Option<String>,
}

pub(super) struct OpenAccount {
    pub account: Account,
    key: Key,
    /// Of its record.
    value: Bytes,
}

pub(super) fn account_key(directory: &str) -> Key {
    Key::setting(&format!("acme_account:{directory}"))
}

impl Certificates {
    pub(super) fn authority(&self, directory: &str) -> Result<Authority, Failure> {
        let invalid = |_| Failure::lasting("the URL of the CA is invalid");
        Ok(Authority {
            http_client: self.http_client.clone(),
            directory: directory.parse().map_err(invalid)?,
            date: self.log.to_date(self.log.now()),
        })
    }

    pub(super) async fn open_account(
        &self,
        acme: &AcmeConfig,
        data_key: &[u8; 32],
    ) -> Result<OpenAccount, Failure> {
        let directory = acme.directory.to_string();
        let key = account_key(&directory);
        let builder = Account::builder_with_http(Box::new(self.authority(&directory)?));
        let contact = acme.email.as_ref().map(|email| format!("mailto:{email}"));
        let contact = contact.as_deref();
        let stored = self.read_value(&key);
        let known = stored
            .clone()
            .and_then(|value| Some((read_account(&value, &key, data_key)?, value)));
        let (account, sealed_key) = match known {
            Some(((record, private_key), value)) => {
                let account = builder.from_parts(record.url, private_key.into(), directory);
                let open = OpenAccount {
                    account: account.await?,
                    key: key.clone(),
                    value,
                };
                if record.email == acme.email {
                    return Ok(open);
                }
                let updated = open.account.update_contacts(contact.as_slice()).await;
                self.forget_if_refused(&open, updated).await?;
                (open.account, record.sealed_key)
            }
            None => {
                let new = NewAccount {
                    contact: contact.as_slice(),
                    terms_of_service_agreed: acme.accepts_terms,
                    only_return_existing: false,
                };
                let (account, credentials) = builder.create(&new, directory, None).await?;
                let private_key = credentials.private_key().secret_pkcs8_der();
                let sealed_key = encrypt(data_key, key.as_bytes(), private_key);
                (account, sealed_key.into())
            }
        };
        let value = Bytes::from(codec::encode(&AccountRecord {
            url: account.id().to_owned(),
            sealed_key,
            email: acme.email.clone(),
        }));
        self.swap_account(&key, stored, Some(value.clone())).await?;
        Ok(OpenAccount {
            account,
            key,
            value,
        })
    }

    /// Registers the stored key. A CA that knows it only returns its account (RFC 8555, section 7.3.1).
    pub(super) async fn register_again(
        &self,
        directory: &str,
        data_key: &[u8; 32],
    ) -> Result<(), Failure> {
        let key = account_key(directory);
        let stored = self.read_value(&key);
        let known = stored
            .as_deref()
            .and_then(|it| read_account(it, &key, data_key));
        let Some((mut record, private_key)) = known else {
            return Ok(());
        };
        let signer = AccountKey::from_pkcs8_der(private_key.as_slice().into())?;
        let pair = (signer, PrivateKeyDer::Pkcs8(private_key.into()));
        let builder = Account::builder_with_http(Box::new(self.authority(directory)?));
        let value = match builder.create_from_key(pair, directory.to_owned()).await {
            Ok((account, _)) if account.id() == record.url => return Ok(()),
            Ok((account, _)) => {
                account.id().clone_into(&mut record.url);
                record.email = None;
                Some(Bytes::from(codec::encode(&record)))
            }
            // it is deactivated, or the CA has lost it and demands a contact for a new one
            Err(AcmeError::Api(problem))
                if ["unauthorized", "invalidContact"].contains(&problem_kind(&problem)) =>
            {
                None
            }
            Err(other) => return Err(other.into()),
        };
        Ok(self.swap_account(&key, stored, value).await?)
    }

    /// Gives the account at this CA a new key (RFC 8555, section 7.3.5).
    ///
    /// The CA refuses if it lacks that feature, or if a thief or an interrupted attempt has changed the
    /// key. The account is then deactivated, if possible, and the next order creates another.
    pub(super) async fn replace_account_key(
        &self,
        directory: &str,
        data_key: &[u8; 32],
    ) -> Result<(), Failure> {
        let key = account_key(directory);
        let stored = self.read_value(&key);
        let known = stored
            .as_deref()
            .and_then(|it| read_account(it, &key, data_key));
        let Some((mut record, private_key)) = known else {
            return Ok(());
        };
        let builder = Account::builder_with_http(Box::new(self.authority(directory)?));
        let account =
            builder.from_parts(record.url.clone(), private_key.into(), directory.to_owned());
        let mut account = account.await?;
        let value = match account.update_key().await.map_err(Failure::from) {
            Ok(credentials) => {
                let private_key = credentials.private_key().secret_pkcs8_der();
                record.sealed_key = encrypt(data_key, key.as_bytes(), private_key).into();
                Some(Bytes::from(codec::encode(&record)))
            }
            Err(failure) if failure.is_temporary => return Err(failure),
            Err(failure) => {
                account.deactivate().await?;
                let reason = Hinted::parse(failure).message;
                tracing::warn!(
                    account = record.url,
                    reason,
                    "the CA refuses a new key for the ACME account, so the next order creates another account"
                );
                None
            }
        };
        Ok(self.swap_account(&key, stored, value).await?)
    }

    /// Removes the account if `result` says that the CA has lost or deactivated it (RFC 8555, section
    /// 7.3.6). Not for the result of a validation, which is also `unauthorized` if it fails.
    pub(super) async fn forget_if_refused<T>(
        &self,
        open: &OpenAccount,
        result: Result<T, AcmeError>,
    ) -> Result<T, Failure> {
        if let Err(AcmeError::Api(problem)) = &result
            && ["accountDoesNotExist", "unauthorized"].contains(&problem_kind(problem))
        {
            self.swap_account(&open.key, Some(open.value.clone()), None)
                .await?;
            return Err(Failure::from(problem).with_hint("the next attempt creates a new account"));
        }
        Ok(result?)
    }

    async fn swap_account(
        &self,
        key: &Key,
        expected: Option<Bytes>,
        value: Option<Bytes>,
    ) -> Result<()> {
        let swap = CompareAndSet {
            key: key.clone(),
            expected,
            value,
        };
        self.submit_swap(Op::CompareAndSet(swap)).await
    }
}

/// The record and its private key; `None` if it was encrypted with a data key that is lost.
fn read_account(value: &[u8], key: &Key, data_key: &[u8; 32]) -> Option<(AccountRecord, Vec<u8>)> {
    let record: AccountRecord = codec::decode(value).ok()?;
    let private_key = decrypt(data_key, key.as_bytes(), &record.sealed_key)?;
    Some((record, private_key))
}
