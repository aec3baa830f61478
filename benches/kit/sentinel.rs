//! Sentinel: a Redis master with two replicas and three sentinels, and how clients find a master.

use std::net::SocketAddr;
use std::path::{Path, PathBuf};

use redis::{Connection, InfoDict, Value};

use super::cluster::wait_until;
use super::redis::connect;
use super::shared::ports::free_address;
use super::shared::redis_server::RedisServer;

const MASTER_NAME: &str = "mymaster";
/// When sentinels consider a silent master down. The default is 30 seconds.
pub const DOWN_AFTER_MILLIS: u64 = 1_000;
/// After a split vote, sentinels wait twice this long. The default is three minutes.
const FAILOVER_TIMEOUT_MILLIS: u64 = 3_000;
const REPLICAS: usize = 2;

/// Three servers with `appendfsync always`, and their sentinels.
pub struct ReplicatedRedis {
    dir: PathBuf,
    servers: Vec<RedisServer>,
    sentinels: Vec<RedisServer>,
}

impl ReplicatedRedis {
    /// Starts all six processes in `dir`; `None` if redis-server is not installed.
    pub fn start(dir: &Path) -> Option<Self> {
        let master = free_address();
        let mut servers = vec![start_server(dir, master, None)?];
        for _ in 0..REPLICAS {
            servers.push(start_server(dir, free_address(), Some(master))?);
        }
        // sentinels ask the master for its replicas only every ten seconds
        wait_until("the replicas are in sync", || has_all_replicas(master));
        let sentinels = (0..3).map(|_| start_sentinel(dir, master));
        let redis = Self {
            dir: dir.to_owned(),
            servers,
            sentinels: sentinels.collect::<Option<_>>()?,
        };
        redis.wait_until_healthy(master);
        Some(redis)
    }

    pub fn sentinel_addresses(&self) -> Vec<SocketAddr> {
        let sentinels = self.sentinels.iter();
        sentinels.map(|sentinel| sentinel.address).collect()
    }

    /// Kills the master with SIGKILL, and returns its address.
    pub fn kill_master(&mut self) -> SocketAddr {
        let master = self.master();
        self.servers.retain(|server| server.address != master);
        master
    }

    /// Restarts a killed server as a replica, and waits until another failover is possible.
    pub fn heal(&mut self, killed: SocketAddr) {
        wait_until("there is a new master", || self.master() != killed);
        let master = self.master();
        let server = start_server(&self.dir, killed, Some(master));
        self.servers.push(server.expect("restart redis-server"));
        self.wait_until_healthy(master);
    }

    fn master(&self) -> SocketAddr {
        ask_for_master(self.sentinels[0].address).expect("ask a sentinel for the master")
    }

    fn wait_until_healthy(&self, master: SocketAddr) {
        wait_until("the replicas are in sync", || has_all_replicas(master));
        let expected = format!("status=ok,address={master},slaves={REPLICAS},sentinels=3");
        for sentinel in &self.sentinels {
            wait_until("the sentinel knows all servers and sentinels", || {
                read_info(sentinel.address, "master0").is_some_and(|line| line.ends_with(&expected))
            });
        }
    }
}

fn start_server(
    dir: &Path,
    address: SocketAddr,
    master: Option<SocketAddr>,
) -> Option<RedisServer> {
    let mut config = "appendonly yes\nappendfsync always\nrepl-diskless-sync-delay 0\n".to_owned();
    if let Some(master) = master {
        config += &format!("replicaof {} {}\n", master.ip(), master.port());
    }
    RedisServer::start_in(&dir.join(address.port().to_string()), address, &config, &[]).ok()
}

fn start_sentinel(dir: &Path, master: SocketAddr) -> Option<RedisServer> {
    let config = format!(
        "sentinel monitor {MASTER_NAME} {} {} 2\n\
         sentinel down-after-milliseconds {MASTER_NAME} {DOWN_AFTER_MILLIS}\n\
         sentinel failover-timeout {MASTER_NAME} {FAILOVER_TIMEOUT_MILLIS}\n",
        master.ip(),
        master.port()
    );
    let address = free_address();
    let dir = dir.join(address.port().to_string());
    RedisServer::start_in(&dir, address, &config, &["--sentinel"]).ok()
}

fn has_all_replicas(master: SocketAddr) -> bool {
    (0..REPLICAS).all(|number| {
        read_info(master, &format!("slave{number}"))
            .is_some_and(|line| line.contains("state=online"))
    })
}

fn read_info(server: SocketAddr, field: &str) -> Option<String> {
    let info: InfoDict = redis::cmd("INFO").query(&mut connect(server)?).ok()?;
    info.get(field)
}

fn ask_for_master(sentinel: SocketAddr) -> Option<SocketAddr> {
    let (host, port): (String, u16) = redis::cmd("SENTINEL")
        .arg("get-master-addr-by-name")
        .arg(MASTER_NAME)
        .query(&mut connect(sentinel)?)
        .ok()?;
    Some(SocketAddr::new(host.parse().ok()?, port))
}

/// Connects to the server that this sentinel names, if `ROLE` confirms that it is a master.
pub fn connect_to_master(sentinel: SocketAddr) -> Option<Connection> {
    let mut connection = connect(ask_for_master(sentinel)?)?;
    let role: Vec<Value> = redis::cmd("ROLE").query(&mut connection).ok()?;
    let is_master = matches!(role.first()?, Value::BulkString(name) if name == b"master");
    is_master.then_some(connection)
}
