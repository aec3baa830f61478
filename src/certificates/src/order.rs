//! Order: the leader's attempt to get the certificate of one host.
//!
//! 1. Store the attempt and the earliest time of the next one.
//! 2. Create the order. Store its URL, a new key, and the digest that answers its challenge.
//! 3. Pass the `validation`.
//! 4. Store that the order must be kept. Finalize it, check the chain, and store it.
//!
//! With a stored order, the status at the CA says where to continue.

use std::sync::Arc;
use std::time::Duration;

use instant_acme::{Error as AcmeError, Identifier, NewOrder, Order, OrderStatus};
use sojourn_base::clock::Millis;
use sojourn_base::config::AcmeConfig;
use sojourn_base::error::{Hinted, Result};
use sojourn_identity::Event;

use super::account::OpenAccount;
use super::authority::Failure;
use super::record::{HostRecord, Issued, PendingOrder, StoredRecord, open_key, seal_key};
use super::validation::{POLLING, Validation, read_digest};
use super::{Certificates, x509};

/// Let's Encrypt sometimes responds with 404 for an order or a certificate that it has just created.
const DOWNLOAD_PAUSES: [Duration; 2] = [Duration::from_secs(1), Duration::from_secs(3)];

/// What the leader has to do for a host.
pub enum DueTask {
    Order(String),
    Advice(String),
}

impl Certificates {
    /// The order that has been due for the longest time, or else a request for advice.
    ///
    /// # Errors
    /// `Internal` if a record cannot be read.
    pub fn find_due_task(&self) -> Result<Option<DueTask>> {
        let situation = self.situation(self.directory())?;
        let mut due = Vec::new();
        for host in self.wanted_hosts()? {
            let record = &self.load(&host)?.record;
            if record.due_at(&situation) <= situation.now {
                due.push((record.planned_at(&situation), DueTask::Order(host)));
            } else if record.is_advice_due(&situation) {
                due.push((Millis::MAX, DueTask::Advice(host)));
            }
        }
        let first = due.into_iter().min_by_key(|(at, _)| *at);
        Ok(first.map(|(_, task)| task))
    }

    /// Removes the records of hosts that the settings no longer have, once their certificates have
    /// expired and their waits are over. Only the leader calls this.
    ///
    /// # Errors
    /// Those of the log.
    pub async fn remove_unused(&self) -> Result<()> {
        let wanted = self.wanted_hosts()?;
        let now = self.log.now();
        let mut unused = self.stored_hosts()?;
        unused.retain(|host| !wanted.contains(host) && self.log.known_data_key().is_some());
        for host in unused {
            let stored = self.load(&host)?;
            let issued = stored.record.issued.as_ref();
            let is_valid = issued.is_some_and(|it| it.not_after >= self.log.to_date(now));
            let renewal = stored.record.renewal.as_ref();
            let is_waiting = renewal.is_some_and(|it| it.retry_at > now);
            if !is_valid && !is_waiting {
                let removal = self.replacement(&host, &stored, None)?;
                self.submit_swap(removal).await?;
            }
        }
        Ok(())
    }

    /// Makes one attempt, and stores its result. Only the leader calls this.
    ///
    /// # Errors
    /// Those of the log. A failure at the CA is a result.
    pub async fn attempt(&self, task: &DueTask) -> Result<()> {
        match task {
            DueTask::Order(host) => self.attempt_order(host).await,
            DueTask::Advice(host) => self.update_advice(host).await,
        }
    }

    async fn attempt_order(&self, host: &str) -> Result<()> {
        let acme = self.config.snapshot().acme.clone();
        let directory = acme.directory.to_string();
        // first, so that a record is not taken for empty because this node lacks the key
        let data_key = self.log.data_key().await?;
        let mut stored = self.load(host)?;
        let mut situation = self.situation(directory)?;
        if !acme.accepts_terms || stored.record.due_at(&situation) > situation.now {
            return Ok(());
        }
        if let Some(restored) = stored.record.restored(&situation) {
            return self.store(host, &mut stored, restored, None).await;
        }
        let begun = stored.record.begun(&situation);
        self.store(host, &mut stored, begun, None).await?;
        match self.obtain(host, &acme, &data_key, &mut stored).await {
            Ok(issued) => {
                let event = Event::CertificateIssued {
                    host,
                    expires_at: issued.not_after,
                };
                let succeeded = stored.record.succeeded(issued);
                self.store(host, &mut stored, succeeded, Some(event)).await
            }
            Err(failure) => {
                let renewal = stored.record.renewal.as_ref();
                let event = Event::CertificateFailed {
                    host,
                    reason: &Hinted::parse(&failure).in_one_line(),
                    is_first: renewal.is_none_or(|it| it.failing_since.is_none()),
                };
                situation.now = self.log.now();
                let failed = stored.record.failed(&failure, &situation);
                self.store(host, &mut stored, failed, Some(event)).await
            }
        }
    }

    async fn obtain(
        &self,
        host: &str,
        acme: &AcmeConfig,
        data_key: &[u8; 32],
        stored: &mut Arc<StoredRecord>,
    ) -> Result<Issued, Failure> {
        if stored.record.is_fresh_start() {
            self.register_again(&acme.directory.to_string(), data_key)
                .await?;
        }
        let open = self.open_account(acme, data_key).await?;
        let issued = self.run_order(host, acme, &open, data_key, stored).await;
        issued.map_err(Failure::of_order)
    }

    async fn create_order(
        &self,
        host: &str,
        acme: &AcmeConfig,
        open: &OpenAccount,
        record: &HostRecord,
    ) -> Result<Order, Failure> {
        let names = [Identifier::Dns(host.to_owned())];
        let directory = acme.directory.to_string();
        let old = record.issued.as_ref().filter(|old| {
            old.directory == directory && record.window().is_some() && !record.is_fresh_start()
        });
        if let Some(identifier) = old.and_then(|old| old.identifier()) {
            let replacing = NewOrder::new(&names).replaces(identifier);
            let created = open.account.new_order(&replacing).await;
            match created.map_err(Failure::from) {
                // a discarded order has already replaced it, or it belongs to another account
                Err(failure) if !failure.is_temporary => {}
                result => return result,
            }
        }
        let created = open.account.new_order(&NewOrder::new(&names)).await;
        self.forget_if_refused(open, created).await
    }

    async fn run_order(
        &self,
        host: &str,
        acme: &AcmeConfig,
        open: &OpenAccount,
        data_key: &[u8; 32],
        stored: &mut Arc<StoredRecord>,
    ) -> Result<Issued, Failure> {
        let account = &open.account;
        let pending = stored.record.pending_order();
        let pending = pending
            .filter(|it| it.account.as_deref().is_none_or(|url| url == account.id()))
            .and_then(|it| Some((it.url.clone(), open_key(data_key, host, &it.sealed_key)?)));
        let validation = Validation {
            host,
            account,
            dns: acme.dns.as_ref(),
            is_resumed: pending.is_some(),
        };
        let (mut order, key) = match pending {
            Some((url, key)) => (account.order(url).await?, key),
            None => {
                let mut order = self.create_order(host, acme, open, &stored.record).await?;
                let key = x509::generate_key()?;
                let ordered = stored.record.ordered(PendingOrder {
                    url: order.url().to_owned(),
                    sealed_key: seal_key(data_key, host, &key),
                    challenge: read_digest(&mut order).await?,
                    account: Some(account.id().to_owned()),
                    kept_until: None,
                });
                self.store(host, stored, ordered, None).await?;
                (order, key)
            }
        };
        let pem = async {
            validation.pass(&mut order).await?;
            let finalizing = stored.record.finalizing(self.log.now());
            self.store(host, stored, finalizing, None).await?;
            finalize(&mut order, host, &key).await
        };
        let pem = pem.await;
        let pem = pem.map_err(|mut failure| {
            failure.is_order_invalid = order.state().status == OrderStatus::Invalid;
            failure
        })?;
        let checked = x509::check_chain(&pem, host, &key)
            .map_err(|why| Failure::lasting(&format!("the certificate from the CA {why}")))?;
        let date = self.log.to_date(self.log.now());
        let old = stored.record.issued.as_ref();
        if checked.not_after < date && old.is_some_and(|old| old.not_after >= date) {
            return Err(Failure::lasting("the certificate from the CA has expired")
                .with_hint("check the clocks of the nodes and of the CA"));
        }
        Ok(Issued {
            directory: acme.directory.to_string(),
            chain: checked.chain.iter().map(|it| it.to_vec().into()).collect(),
            sealed_key: seal_key(data_key, host, &key),
            not_before: checked.not_before,
            not_after: checked.not_after,
            received_at: self.log.now(),
        })
    }
}

/// Finalizes the order unless that is done, and downloads the chain.
async fn finalize(order: &mut Order, host: &str, key: &[u8]) -> Result<String, Failure> {
    if order.state().status == OrderStatus::Ready {
        let request = x509::signing_request(host, key)?;
        order.finalize_csr(&request).await?;
    }
    for pause in DOWNLOAD_PAUSES {
        let polled = order.poll_certificate(&POLLING).await;
        if !matches!(&polled, Err(AcmeError::Api(problem)) if problem.status == Some(404)) {
            return Ok(polled?);
        }
        tokio::time::sleep(pause).await;
    }
    Ok(order.poll_certificate(&POLLING).await?)
}
