//! Validation: proves to the CA that the cluster controls a host.
//!
//! A leader with `acme.dns_command` uses DNS-01. It never looks up the record itself, because with
//! split DNS its resolver does not see what the CA sees. Any other leader uses TLS-ALPN-01: the CA
//! connects to any nodes, which answer in `serving`.

use instant_acme::{
    Account, AuthorizationStatus, ChallengeStatus, ChallengeType, Error as AcmeError,
    KeyAuthorization, Order, OrderStatus, RetryPolicy,
};
use sojourn_base::config::DnsCommand;
use sojourn_base::limits::certificates::ORDER_STEP_TIMEOUT;
use sojourn_base::subprocess;
use std::process::Stdio;
use tokio::process::Command;

use super::authority::Failure;

/// How Pebble refuses to start a challenge that is not pending.
const MALFORMED: &str = "urn:ietf:params:acme:error:malformed";

pub(super) const POLLING: RetryPolicy = RetryPolicy::new().backoff(1.5).timeout(ORDER_STEP_TIMEOUT);

const TLS_HINT: &str = "check all addresses in the host's DNS records: port 443 of each must reach a \
                        running node with web.acme, and a load balancer must pass TCP through; in a \
                        private network, set acme.dns_command on every voter";
const DNS_HINT: &str = "acme.dns_command must change the zone that the CA sees; if its name servers \
                        need more time, raise acme.dns_wait";
const COMMAND_HINT: &str =
    "try it on the leader, as the node's user; acme.dns_timeout limits its time";

pub(super) struct Validation<'a> {
    pub host: &'a str,
    pub account: &'a Account,
    pub dns: Option<&'a DnsCommand>,
    /// Whether an earlier attempt may have left its TXT record.
    pub is_resumed: bool,
}

struct Challenge {
    answer: KeyAuthorization,
    /// Whether the CA waits to be told to validate it.
    is_pending: bool,
}

struct TxtRecord<'a> {
    command: &'a DnsCommand,
    name: String,
    value: String,
}

/// The digest that answers TLS-ALPN-01, if the CA offers it and remembers no earlier validation.
pub(super) async fn read_digest(order: &mut Order) -> Result<Option<[u8; 32]>, Failure> {
    let challenge = read_challenge(order, ChallengeType::TlsAlpn01).await?;
    let digest = challenge
        .as_ref()
        .filter(|it| it.is_pending)
        .map(|it| it.answer.digest());
    Ok(digest.and_then(|it| it.as_ref().try_into().ok()))
}

async fn read_challenge(
    order: &mut Order,
    kind: ChallengeType,
) -> Result<Option<Challenge>, Failure> {
    let mut authorizations = order.authorizations();
    let Some(mut authorization) = authorizations.next().await.transpose()? else {
        return Ok(None);
    };
    let is_needed = authorization.status == AuthorizationStatus::Pending;
    let challenge = authorization.challenge(kind);
    Ok(challenge.map(|it| Challenge {
        answer: it.key_authorization(),
        is_pending: is_needed && it.status == ChallengeStatus::Pending,
    }))
}

impl Validation<'_> {
    /// Has the CA validate the host, unless it has done so, and waits for the result.
    pub async fn pass(&self, order: &mut Order) -> Result<(), Failure> {
        if matches!(
            order.state().status,
            OrderStatus::Processing | OrderStatus::Valid
        ) {
            return Ok(());
        }
        let challenge = read_challenge(order, self.kind()).await?;
        let Some((command, challenge)) = self.dns.zip(challenge) else {
            return self.ask_ca(order).await;
        };
        let record = TxtRecord {
            command,
            name: format!("_acme-challenge.{}.", self.host.trim_start_matches("*.")),
            value: challenge.answer.dns_value(),
        };
        let result = async {
            if challenge.is_pending {
                // some DNS providers refuse to add a record twice
                if self.is_resumed {
                    record.clean_up().await;
                }
                record.present().await?;
            }
            self.ask_ca(order).await
        };
        let result = result.await;
        if challenge.is_pending || self.is_resumed {
            record.clean_up().await;
        }
        result
    }

    fn kind(&self) -> ChallengeType {
        self.dns
            .map_or(ChallengeType::TlsAlpn01, |_| ChallengeType::Dns01)
    }

    fn hint(&self) -> &'static str {
        self.dns.map_or(TLS_HINT, |_| DNS_HINT)
    }

    async fn ask_ca(&self, order: &mut Order) -> Result<(), Failure> {
        if order.state().status == OrderStatus::Pending {
            self.start(order).await?;
            let polled = order.poll_ready(&POLLING).await;
            if order.state().status != OrderStatus::Invalid {
                polled?;
            }
        }
        if order.state().status != OrderStatus::Invalid {
            return Ok(());
        }
        // most CAs put the reason only into the challenge, of which `order` has an old copy
        let mut current = self.account.order(order.url().to_owned()).await?;
        let mut authorizations = current.authorizations();
        let authorization = authorizations.next().await.transpose()?;
        let mut challenges = authorization.iter().flat_map(|it| &it.challenges);
        Err(match challenges.find_map(|it| it.error.as_ref()) {
            Some(problem) => Failure::from(problem).with_hint(self.hint()),
            None => match &order.state().error {
                Some(problem) => Failure::from(problem),
                None => Failure::lasting("the order has expired, or the CA has rejected it"),
            },
        })
    }

    async fn start(&self, order: &mut Order) -> Result<(), Failure> {
        let mut authorizations = order.authorizations();
        let authorization = authorizations.next().await.transpose()?;
        let pending = authorization.filter(|it| it.status == AuthorizationStatus::Pending);
        let Some(mut authorization) = pending else {
            return Ok(());
        };
        let Some(mut challenge) = authorization.challenge(self.kind()) else {
            return Err(self.describe_missing_challenge());
        };
        if challenge.status != ChallengeStatus::Pending {
            return Ok(());
        }
        match challenge.set_ready().await {
            Ok(()) => Ok(()),
            // a validation that the previous leader began may have ended just now; the order's status tells
            Err(AcmeError::Api(problem)) if problem.r#type.as_deref() == Some(MALFORMED) => Ok(()),
            // some CAs validate before they respond
            Err(AcmeError::Api(problem)) => Err(Failure::from(&problem).with_hint(self.hint())),
            Err(other) => Err(other.into()),
        }
    }

    fn describe_missing_challenge(&self) -> Failure {
        if self.dns.is_none() && self.host.starts_with("*.") {
            return Failure::lasting("a wildcard needs acme.dns_command, and the leader has none")
                .with_hint("set it in the configuration file of every voter");
        }
        let name = self.dns.map_or("TLS-ALPN-01", |_| "DNS-01");
        Failure::lasting(&format!("the CA does not offer the challenge {name}"))
            .with_hint("enable it at the CA, or choose another with acme.directory")
    }
}

impl TxtRecord<'_> {
    async fn present(&self) -> Result<(), Failure> {
        let result = self.run("present").await;
        result.map_err(|why| Failure::temporary(&why).with_hint(COMMAND_HINT))?;
        tokio::time::sleep(self.command.wait).await;
        Ok(())
    }

    /// A record that stays is no reason to go without a certificate.
    async fn clean_up(&self) {
        if let Err(reason) = self.run("cleanup").await {
            tracing::warn!(
                record = self.name,
                reason,
                "cannot remove the TXT record of an ACME challenge"
            );
        }
    }

    /// The arguments are those of lego's provider `exec`.
    async fn run(&self, action: &str) -> Result<(), String> {
        let mut command = Command::new(&self.command.program);
        command.arg(action).arg(&self.name).arg(&self.value);
        let result = subprocess::run(command, Stdio::piped(), self.command.timeout).await;
        let program = self.command.program.display();
        result.map_err(|why| format!("acme.dns_command ({program} {action}) {why}"))
    }
}
