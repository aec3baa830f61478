//! Connectors: admits `sojourn connect` at the cluster port, and tells it how this node is.
//!
//! A connector must leave a node without a leader before its apps time out, which is sooner than a
//! command would fail there. So while any is linked, the node asks the leader several times a second.

pub mod tokens;

use std::sync::Arc;
use std::time::{Duration, Instant};

use parking_lot::Mutex;
use sojourn_base::listen::wait_for_stop;
use sojourn_connector::frames::{Members, Pong};
use sojourn_control::protocol::ConnectorDetails;
use sojourn_raft::{ConnectorAdmission, RaftLog};
use sojourn_redis::resp::RedisContext;
use sojourn_redis::resp::connectors::{ConnectorHost, Connectors};
use sojourn_store::replicated_log::ReplicatedLog as _;
use sojourn_store::state::format;
use tokio::time::sleep;

use crate::RunningNode;
use crate::status::{ConnectorsNote, StatusNote};
use tokens::Salt;

const PROBE_INTERVAL: Duration = Duration::from_millis(100);
/// A node serves if a leader has confirmed it within this many times `cluster.round_trip`.
const CONFIRMED_WITHIN_ROUND_TRIPS: u32 = 4;

struct ConnectorService {
    log: Arc<RaftLog>,
    name: String,
    connectors: Arc<Connectors>,
    confirmed_at: Mutex<Option<Instant>>,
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
            connectors: Connectors::new(context, stop.clone()),
            confirmed_at: Mutex::default(),
        });
        let weak = Arc::downgrade(&service);
        let gate = move |protocol: &[u8]| weak.upgrade()?.admit(protocol);
        self.log.links().admit_connectors(Box::new(gate));
        let weak = Arc::downgrade(&service);
        StatusNote::publish(&self.log, move || {
            let note = weak.upgrade().and_then(|service| service.note());
            Vec::from_iter(note.map(StatusNote::Connectors))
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
    fn admit(self: Arc<Self>, protocol: &[u8]) -> Option<ConnectorAdmission> {
        let data_key = self.log.known_data_key()?;
        let (salt, keys) = tokens::read_salts(&self.log).into_iter().find_map(|salt| {
            let keys = tokens::derive_keys(&data_key, &salt).ok()?;
            (keys.protocol() == protocol).then_some((salt, keys))
        })?;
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
            !addresses.is_empty() && !addresses.iter().any(|address| voters.contains(address))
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
            has_records: log.format() >= format::LANES,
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
