//! Order: the leader's attempt to get the certificate of one host.
//!
//! 1. Store the attempt and the earliest time of the next one.
//! 2. Create the order. Store its URL, a new key, and the digest that answers its challenge.
//! 3. Tell the CA to validate. It connects to any nodes, which answer in `serving`.
//! 4. Finalize the order, check the chain, and store it.
//!
//! With a stored order, the status at the CA says where to continue.

use std::sync::Arc;

use instant_acme::{
    Account, AuthorizationStatus, ChallengeStatus, ChallengeType, Error as AcmeError, Identifier,
    NewOrder, Order, OrderStatus, RetryPolicy,
};
use sojourn_base::config::AcmeConfig;
use sojourn_base::error::{Hinted, Result};
use sojourn_base::limits::certificates::ORDER_STEP_TIMEOUT;
use sojourn_store::state::format;

use super::authority::Failure;
use super::record::{Issued, PendingOrder, StoredRecord, open_key, seal_key};
use super::{Certificates, x509};
use crate::audit::security_log::event::Event;

const POLLING: RetryPolicy = RetryPolicy::new().backoff(1.5).timeout(ORDER_STEP_TIMEOUT);

const VALIDATION_HINT: &str = "check all addresses in the host's DNS records: port 443 of each must reach a \
                               running node with web.acme, and a load balancer must pass TCP through";

impl Certificates {
    /// The host that has been due for the longest time, if any.
    ///
    /// # Errors
    /// `Internal` if a record cannot be read.
    pub fn find_due_host(&self) -> Result<Option<String>> {
        if self.log.format() < format::CERTIFICATES {
            return Ok(None);
        }
        let directory = self.directory();
        let mut due = Vec::new();
        for host in self.wanted_hosts() {
            let record = &self.load(&host)?.record;
            due.push((record.due_at(&directory, self.log.unix_epoch()), host));
        }
        due.retain(|(at, _)| *at <= self.log.now());
        let first = due.into_iter().min_by_key(|(at, _)| *at);
        Ok(first.map(|(_, host)| host))
    }

    /// Removes the records of hosts that the settings no longer have, once their certificates have
    /// expired and their waits are over. Only the leader calls this.
    ///
    /// # Errors
    /// Those of the log.
    pub async fn remove_unused(&self) -> Result<()> {
        let wanted = self.wanted_hosts();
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

    /// Makes one attempt if the host is due, and stores its result. Only the leader calls this.
    ///
    /// # Errors
    /// Those of the log. A failure at the CA is a result.
    pub async fn attempt(&self, host: &str) -> Result<()> {
        let acme = self.config.load().acme.clone();
        let directory = acme.directory.to_string();
        // first, so that a record is not taken for empty because this node lacks the key
        let data_key = self.log.data_key().await?;
        let mut stored = self.load(host)?;
        let due_at = stored.record.due_at(&directory, self.log.unix_epoch());
        if !acme.accepts_terms || due_at > self.log.now() {
            return Ok(());
        }
        let begun = stored.record.begun(&directory, self.log.now());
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
                let failed = stored.record.failed(&failure, self.log.now());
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
        let open = self.open_account(acme, data_key).await?;
        let pending = stored.record.pending_order();
        let pending = pending
            .and_then(|it| Some((it.url.clone(), open_key(data_key, host, &it.sealed_key)?)));
        let (mut order, key) = match pending {
            Some((url, key)) => (open.account.order(url).await?, key),
            None => {
                let names = [Identifier::Dns(host.to_owned())];
                let created = open.account.new_order(&NewOrder::new(&names)).await;
                let mut order = self.forget_if_refused(&open, created).await?;
                let key = x509::generate_key()?;
                let ordered = stored.record.ordered(PendingOrder {
                    url: order.url().to_owned(),
                    sealed_key: seal_key(data_key, host, &key),
                    challenge: read_challenge(&mut order).await?,
                });
                self.store(host, stored, ordered, None).await?;
                (order, key)
            }
        };
        validate(&open.account, &mut order).await?;
        if order.state().status == OrderStatus::Ready {
            let request = x509::signing_request(host, &key)?;
            order.finalize_csr(&request).await?;
        }
        let pem = order.poll_certificate(&POLLING).await?;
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

/// The digest that answers the order's challenge; `None` if the CA remembers an earlier validation.
async fn read_challenge(order: &mut Order) -> Result<Option<[u8; 32]>, Failure> {
    let mut authorizations = order.authorizations();
    let authorization = authorizations.next().await.transpose()?;
    let pending = authorization.filter(|it| it.status == AuthorizationStatus::Pending);
    let Some(mut authorization) = pending else {
        return Ok(None);
    };
    let Some(challenge) = authorization.challenge(ChallengeType::TlsAlpn01) else {
        return Err(
            Failure::lasting("the CA does not offer the challenge TLS-ALPN-01")
                .with_hint("enable it at the CA, or choose another with acme.directory"),
        );
    };
    let digest = challenge.key_authorization().digest();
    Ok(digest.as_ref().try_into().ok())
}

/// Has the CA validate the host, unless it has done so, and waits for the result.
async fn validate(account: &Account, order: &mut Order) -> Result<(), Failure> {
    if order.state().status == OrderStatus::Pending {
        start_validation(order).await?;
        let polled = order.poll_ready(&POLLING).await;
        if order.state().status != OrderStatus::Invalid {
            polled?;
        }
    }
    if order.state().status != OrderStatus::Invalid {
        return Ok(());
    }
    // most CAs put the reason only into the challenge, of which `order` has an old copy
    let mut current = account.order(order.url().to_owned()).await?;
    let mut authorizations = current.authorizations();
    let authorization = authorizations.next().await.transpose()?;
    let mut challenges = authorization.iter().flat_map(|it| &it.challenges);
    Err(match challenges.find_map(|it| it.error.as_ref()) {
        Some(problem) => Failure::from(problem).with_hint(VALIDATION_HINT),
        None => match &order.state().error {
            Some(problem) => Failure::from(problem),
            None => Failure::lasting("the order has expired, or the CA has rejected it"),
        },
    })
}

async fn start_validation(order: &mut Order) -> Result<(), Failure> {
    let mut authorizations = order.authorizations();
    let Some(mut authorization) = authorizations.next().await.transpose()? else {
        return Ok(());
    };
    let challenge = authorization.challenge(ChallengeType::TlsAlpn01);
    let Some(mut challenge) = challenge.filter(|it| it.status == ChallengeStatus::Pending) else {
        return Ok(());
    };
    challenge.set_ready().await.map_err(|error| match error {
        // some CAs validate before they respond
        AcmeError::Api(problem) => Failure::from(&problem).with_hint(VALIDATION_HINT),
        other => other.into(),
    })
}
