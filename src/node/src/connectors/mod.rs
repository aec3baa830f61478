//! Connectors: admits `sojourn connect` at the cluster port, and tells it how this node is.
//!
//! A connector must leave a node without a leader before its apps time out, which is sooner than a
//! command would fail there. So while any is linked, the node asks the leader several times a second.

mod refusals;
pub mod tokens;

use std::net::IpAddr;
use std::sync::Arc;
use std::time::{Duration, Instant};

use parking_lot::Mutex;
use sojourn_base::limits::connector::MISSING_LINK_MS_MAX;
use sojourn_base::listen::wait_for_stop;
use sojourn_connector::frames::{Members, Pong};
use sojourn_control::protocol::ConnectorDetails;
use sojourn_raft::{ConnectorAdmission, RaftLog};
use sojourn_redis::resp::RedisContext;
use sojourn_redis::resp::connectors::{ConnectorHost, Connectors};
use sojourn_store::replicated_log::ReplicatedLog as _;
use tokio::time::sleep;

use crate::RunningNode;
use crate::status::{ConnectorLinksNote, ConnectorsNote, LastingLink, StatusNote};
use refusals::Refusals;
use tokens::Salt;

const PROBE_INTERVAL: Duration = Duration::from_millis(100);
/// A node serves if a leader has confirmed it within this many times `cluster.round_trip`.
const CONFIRMED_WITHIN_ROUND_TRIPS: u32 = 4;

struct ConnectorService {
    log: Arc<RaftLog>,
    name: String,
    connectors: Arc<Connectors>,
    confirmed_at: Mutex<Option<Instant>>,
    refusals: Mutex<Refusals>,
    /// The last uptime at which this node was seen not to serve as a voter.
    absent_at: Mutex<Duration>,
}

/// What the link of one connector sees of this node.
struct Host {
    service: Arc<ConnectorService>,
    /// That of the connector's token.
    salt: Salt,
}

impl RunningNode {
    /// Serves connectors until the Redis port stops.
    pub(crate) fn serve_connectors(&self, name: &str, context: Arc<RedisContext>) {
        let stop = self.redis_stop_signal.subscribe();
        let service = Arc::new(ConnectorService {
            log: self.log.clone(),
            name: name.to_owned(),
            connectors: Connectors::new(context, &self.log.cluster_id(), stop.clone()),
            confirmed_at: Mutex::default(),
            refusals: Mutex::default(),
            absent_at: Mutex::new(self.log.uptime()),
        });
        let weak = Arc::downgrade(&service);
        let gate = move |protocol: &[u8], address| weak.upgrade()?.admit(protocol, address);
        self.log.links().admit_connectors(Box::new(gate));
        let weak = Arc::downgrade(&service);
        StatusNote::publish(&self.log, move || {
            let Some(service) = weak.upgrade() else {
                return Vec::new();
            };
            let users = service.note().map(StatusNote::Connectors);
            let links = service.links_note().map(StatusNote::ConnectorLinks);
            users.into_iter().chain(links).collect()
        });
        self.servers.spawn_essential("connectors", async move {
            tokio::select! {
                () = service.probe_leader() => {}
                () = wait_for_stop(stop) => {}
            }
            // their last commands need the log
            service.connectors.wait_for_links(false).await;
        });
    }
}

impl ConnectorService {
    fn admit(self: Arc<Self>, protocol: &[u8], address: IpAddr) -> Option<ConnectorAdmission> {
        let data_key = self.log.known_data_key()?;
        let token = tokens::read_salts(&self.log).into_iter().find_map(|salt| {
            let keys = tokens::derive_keys(&data_key, &salt).ok()?;
            (keys.protocol() == protocol).then_some((salt, keys))
        });
        let Some((salt, keys)) = token else {
            self.refusals.lock().add(address, self.log.now());
            return None;
        };
        self.refusals.lock().remove(address);
        let connectors = self.connectors.clone();
        let host = Arc::new(Host {
            service: self,
            salt,
        });
        Some(ConnectorAdmission {
            tls: keys.server_config().ok()?,
            serve: Box::new(move |stream, address| connectors.serve(stream, address, host)),
        })
    }

    /// Never returns.
    async fn probe_leader(&self) {
        loop {
            self.connectors.wait_for_links(true).await;
            if self.log.is_voter() && self.log.refresh().await.is_ok() {
                *self.confirmed_at.lock() = Some(Instant::now());
            }
            sleep(PROBE_INTERVAL).await;
        }
    }

    /// `None` if no connector uses this node.
    fn note(&self) -> Option<ConnectorsNote> {
        let voters = self.log.links().voter_addresses();
        let is_outdated = |addresses: &[String]| {
            let named = voters.iter().filter(|voter| addresses.contains(voter));
            // with fewer than three voters, none may fail anyway
            let needed = if voters.len() < 3 { 1 } else { 2 };
            !addresses.is_empty() && named.count() < needed
        };
        let linked = self.connectors.list().into_iter();
        let connectors = linked
            .filter(|connector| connector.is_using_node)
            .map(|connector| ConnectorDetails {
                id: connector.hello.id,
                machine: connector.hello.machine,
                address: connector.address.to_string(),
                version: connector.hello.version,
                node: self.name.clone(),
                has_previous_token: connector.has_previous_token,
                has_outdated_token: is_outdated(&connector.hello.token_addresses),
            });
        let connectors: Vec<_> = connectors.collect();
        (!connectors.is_empty()).then_some(ConnectorsNote { connectors })
    }

    /// `None` if the cluster has nothing to do with connectors.
    fn links_note(&self) -> Option<ConnectorLinksNote> {
        let now = self.log.now();
        let mut absent_at = self.absent_at.lock();
        if !self.log.is_voter() {
            *absent_at = self.log.uptime();
        }
        let voter_for = self.log.uptime().saturating_sub(*absent_at);
        let is_settled = voter_for >= Duration::from_millis(MISSING_LINK_MS_MAX.unsigned_abs());
        let linked = self.connectors.list().into_iter();
        let lasting = linked.filter(|connector| now - connector.linked_at >= MISSING_LINK_MS_MAX);
        let lasting = lasting.map(|connector| LastingLink {
            id: connector.hello.id,
            machine: connector.hello.machine,
            address: connector.address,
        });
        let refused_connectors = self.refusals.lock().list(now);
        let has_token = !tokens::read_salts(&self.log).is_empty();
        (has_token || !refused_connectors.is_empty()).then(|| ConnectorLinksNote {
            refused_connectors,
            lasting_links: lasting.collect(),
            recent_ids: is_settled.then(|| self.connectors.list_recent_ids()),
        })
    }
}

impl ConnectorHost for Host {
    fn pong(&self) -> Pong {
        let log = &self.service.log;
        let age_max = log.links().timers().round_trip * CONFIRMED_WITHIN_ROUND_TRIPS;
        let confirmed_at = *self.service.confirmed_at.lock();
        if confirmed_at.is_none_or(|at| at.elapsed() > age_max) {
            return Pong::default();
        }
        Pong {
            time: log.now(),
            is_serving: true,
            is_leader: log.is_leader(),
            is_draining: log.is_draining(),
            has_records: true,
            takes_subscribers: true,
        }
    }

    fn members(&self) -> Members {
        Members {
            name: self.service.name.clone(),
            voters: self.service.log.links().voter_addresses(),
        }
    }

    fn is_token_previous(&self) -> bool {
        tokens::read_salts(&self.service.log).first() != Some(&self.salt)
    }

    fn is_token_valid(&self) -> bool {
        tokens::read_salts(&self.service.log).contains(&self.salt)
    }
}
