//! Outage: kills the leader of Sojourn or etcd, and measures the time until a write through another
//! node is acknowledged.

use std::net::SocketAddr;
use std::time::{Duration, Instant};

use tokio::sync::mpsc;
use tokio::time::timeout;

use super::cluster::Cluster;
use super::etcd::{self, Client, Etcd};
use super::writes;

/// Time between two attempts to write after a kill.
const WRITE_INTERVAL: Duration = Duration::from_millis(20);
/// How long writes may be unavailable before the bench fails.
const FAILOVER_TIMEOUT: Duration = Duration::from_secs(30);
/// Pause between two kills.
pub const PAUSE: Duration = Duration::from_millis(500);

/// Kills the leader and returns how long no write was acknowledged. Then restarts the node.
pub fn kill_leader(
    runtime: &tokio::runtime::Runtime,
    cluster: &mut Cluster,
    leader: usize,
    cookie: &str,
) -> Duration {
    let through = cluster.setups[(leader + 1) % 3].web_address();
    let request =
        writes::patching(cookie, 1).replace("\r\ncookie: ", "\r\nconnection: close\r\ncookie: ");
    let killed = Instant::now();
    cluster.nodes[leader]
        .take()
        .expect("find the running leader")
        .kill();
    let outage = runtime.block_on(time_to_first_write(killed, || {
        let request = request.clone();
        async move {
            write_through(through, &request)
                .await
                .is_some_and(|reply| reply.starts_with(b"HTTP/1.1 200"))
        }
    }));
    cluster.heal(leader);
    outage
}

async fn write_through(address: SocketAddr, request: &str) -> Option<Vec<u8>> {
    use tokio::io::AsyncWriteExt as _;
    let mut stream = tokio::net::TcpStream::connect(address).await.ok()?;
    stream.write_all(request.as_bytes()).await.ok()?;
    let mut reply = Vec::new();
    writes::read_reply(&mut stream, &mut reply)
        .await
        .then_some(reply)
}

/// Kills the leader of etcd and returns how long no put was acknowledged. Then restarts the member.
pub fn kill_etcd_leader(runtime: &tokio::runtime::Runtime, etcd: &mut Etcd) -> Duration {
    let leader = etcd.leader();
    let through = etcd.address((leader + 1) % 3);
    let client = runtime
        .block_on(Client::connect(through))
        .expect("connect to etcd");
    let request = etcd::put("sess:failover", &[b'x'; writes::VALUE]);
    let killed = Instant::now();
    etcd.kill(leader);
    let outage = runtime.block_on(time_to_first_write(killed, || {
        let mut client = client.clone();
        let request = request.clone();
        async move { client.put(request).await.is_ok() }
    }));
    etcd.heal(leader);
    outage
}

/// Starts a write every [`WRITE_INTERVAL`], and returns the time from `killed` until the first one
/// succeeds.
async fn time_to_first_write<F: Future<Output = bool> + Send + 'static>(
    killed: Instant,
    write: impl Fn() -> F,
) -> Duration {
    let (sender, mut receiver) = mpsc::unbounded_channel();
    let mut ticks = tokio::time::interval(WRITE_INTERVAL);
    while killed.elapsed() < FAILOVER_TIMEOUT {
        ticks.tick().await;
        let sender = sender.clone();
        let write = write();
        tokio::spawn(async move {
            if write.await {
                // fails if an earlier write has already succeeded
                let _ = sender.send(killed.elapsed());
            }
        });
        if let Ok(Some(outage)) = timeout(WRITE_INTERVAL, receiver.recv()).await {
            return outage;
        }
    }
    panic!("no write was acknowledged within {FAILOVER_TIMEOUT:?}");
}
