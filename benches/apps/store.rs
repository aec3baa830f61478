//! Store: the servers that an app uses, and the counters of their work.

use std::net::SocketAddr;
use std::path::Path;
use std::rc::Rc;
use std::time::Duration;

use crate::apart::Stores;
use crate::kit::cluster::{Cluster, wait_until};
use crate::kit::delay::start_proxy;
use crate::kit::node::{self, ScratchDir};
use crate::kit::redis;
use crate::kit::shared::cluster;
use crate::kit::shared::node::NodeSetup;
use crate::kit::shared::ports::free_address;
use crate::peer::{Peer, PeerServer};

/// The time from one machine to another and back, in a data centre with several zones.
const ROUND_TRIP: Duration = Duration::from_millis(1);
/// The app whose namespace holds the keys on Sojourn.
const APP_NAME: &str = "shop";

enum Servers {
    /// A primary and its replicas.
    Redis(Vec<PeerServer>),
    Sojourn {
        cluster: Cluster,
        /// The index of the node that led at the start.
        leader: usize,
        /// The password of [`APP_NAME`].
        password: String,
    },
}

/// Redis or Sojourn, as an app on one of the machines reaches it. The servers are killed when their last store is dropped.
#[derive(Clone)]
pub struct Store {
    servers: Rc<Servers>,
    pub name: String,
    pub redis_port: SocketAddr,
}

impl Store {
    /// `None` if redis-server is not installed.
    pub fn redis(scratch: &ScratchDir) -> Option<Self> {
        let redis = Peer::redis()?.start(&scratch.path("redis"), None);
        Some(Self {
            name: "redis".to_owned(),
            redis_port: redis.address,
            servers: Rc::new(Servers::Redis(vec![redis])),
        })
    }

    /// Starts a cluster without any delay. Apps use a follower if it has one.
    pub fn sojourn(scratch: &ScratchDir, name: &str, nodes: usize) -> Self {
        let follower = Self::start_cluster(scratch, name, nodes, |setup| setup).follower;
        follower.at(name, follower.redis_port)
    }

    /// Starts the peer on several machines, for an app beside the primary and one beside a replica.
    /// Both use the primary, because a replica may have old data.
    pub fn peer_apart(scratch: &ScratchDir, peer: &Peer, machines: usize) -> Stores {
        let primary = peer.start(&scratch.path("primary"), None);
        let near = primary.address;
        let far = start_proxy(near, ROUND_TRIP / 2);
        let mut servers = vec![primary];
        for number in 1..machines {
            let dir = scratch.path(&format!("replica-{number}"));
            servers.push(peer.start(&dir, Some(far)));
        }
        wait_until("the replicas are online", || {
            online_replicas(near) == machines - 1
        });
        let leader = Self {
            servers: Rc::new(Servers::Redis(servers)),
            name: "primary".to_owned(),
            redis_port: near,
        };
        let follower = leader.at("replica", far);
        Stores { leader, follower }
    }

    /// Starts a cluster of `binary` on several machines. `reads` is a value of `redis.reads`.
    pub fn sojourn_apart(
        scratch: &ScratchDir,
        name: &str,
        machines: usize,
        binary: &Path,
        reads: Option<&str>,
    ) -> Stores {
        Self::start_cluster(scratch, name, machines, |mut setup| {
            setup.set_binary(binary);
            if let Some(reads) = reads {
                setup = setup.with("SOJOURN_REDIS_READS", reads);
            }
            let announced = start_proxy(setup.cluster_address(), ROUND_TRIP / 2);
            setup.with("SOJOURN_CLUSTER_ADVERTISE", &announced.to_string())
        })
    }

    /// The follower is the node after the leader.
    fn start_cluster(
        scratch: &ScratchDir,
        name: &str,
        nodes: usize,
        configure: impl Fn(NodeSetup) -> NodeSetup,
    ) -> Stores {
        let mut redis_ports = Vec::new();
        let cluster = Cluster::from_setups((0..nodes).map(|at| {
            redis_ports.push(free_address());
            let setup = NodeSetup::measured(&scratch.path(&format!("{name}-{at}")));
            configure(setup.with("SOJOURN_REDIS_LISTEN", &redis_ports[at].to_string()))
        }));
        let leader = cluster.leader();
        let password = add_app(&cluster.setups[leader]);
        let servers = Rc::new(Servers::Sojourn {
            cluster,
            leader,
            password,
        });
        let store_at = |role: &str, at: usize| Self {
            servers: servers.clone(),
            name: format!("{role}, {name}"),
            redis_port: redis_ports[at],
        };
        Stores {
            leader: store_at("leader", leader),
            follower: store_at("follower", (leader + 1) % nodes),
        }
    }

    /// The same servers, at another port.
    pub fn at(&self, name: &str, redis_port: SocketAddr) -> Self {
        Self {
            servers: self.servers.clone(),
            name: name.to_owned(),
            redis_port,
        }
    }

    /// The username and password that a client needs; `None` for Redis.
    pub fn credentials(&self) -> Option<(&str, &str)> {
        match &*self.servers {
            Servers::Redis(_) => None,
            Servers::Sojourn { password, .. } => Some((APP_NAME, password)),
        }
    }

    pub fn url(&self) -> String {
        match self.credentials() {
            Some((name, password)) => format!("redis://{name}:{password}@{}", self.redis_port),
            None => format!("redis://{}", self.redis_port),
        }
    }

    /// How many replicas a client must `WAIT` for, so that a majority of the machines has its write.
    pub fn replicas_to_wait_for(&self) -> usize {
        match &*self.servers {
            Servers::Redis(servers) => servers.len() / 2,
            Servers::Sojourn { .. } => 0,
        }
    }

    /// Whether the leader has changed, so that apps may no longer be using a follower.
    pub fn has_new_leader(&self) -> bool {
        self.first_leader()
            .is_some_and(|node| !cluster::leads(node))
    }

    /// How many log entries Raft has committed; `None` for Redis.
    ///
    /// The metrics cannot tell, because they are up to a second old.
    pub fn commits(&self) -> Option<f64> {
        let nodes = cluster::nodes(self.first_leader()?);
        let leader = nodes.iter().find(|node| node["role"] == "leader")?;
        leader["applied"].as_f64()
    }

    pub fn first_leader(&self) -> Option<&NodeSetup> {
        match &*self.servers {
            Servers::Redis(_) => None,
            Servers::Sojourn {
                cluster, leader, ..
            } => Some(&cluster.setups[*leader]),
        }
    }

    /// The processor time of all servers together.
    pub fn cpu(&self) -> Duration {
        match &*self.servers {
            Servers::Redis(servers) => servers.iter().map(PeerServer::pid).map(node::cpu).sum(),
            Servers::Sojourn { cluster, .. } => cluster.pids().into_iter().map(node::cpu).sum(),
        }
    }
}

/// Adds an app with a namespace, as the manual does, and returns its password.
fn add_app(node: &NodeSetup) -> String {
    let url = node.done(&["app", "add", APP_NAME, "--redis"]);
    let (credentials, _address) = url.split_once('@').expect("find the credentials");
    let (_user, password) = credentials.rsplit_once(':').expect("find the password");
    password.to_owned()
}

fn online_replicas(primary: SocketAddr) -> usize {
    let mut connection = redis::connect(primary).expect("connect to the primary");
    let info = ::redis::cmd("INFO")
        .arg("replication")
        .query::<String>(&mut connection);
    let info = info.expect("ask for the replicas");
    info.matches("state=online").count()
}
