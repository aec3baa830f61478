//! Network: proxies in front of the nodes that can delay, throttle and hold back messages.
//!
//! Each node advertises the port of a proxy to its peers. The proxy finds out which node or
//! connector has connected by the kernel's socket tables, so it needs no privileges. While a
//! direction is blocked, bytes wait and are delivered later, as TCP would do. Bytes for a process
//! that has died in the meantime are lost.

use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU32, AtomicU64, Ordering};
use std::time::Duration;

use parking_lot::Mutex;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpStream;
use tokio::net::tcp::{OwnedReadHalf, OwnedWriteHalf};
use tokio::sync::mpsc;
use tokio::time::Instant;

/// The maximum number of nodes at one time.
pub const SLOTS: usize = 7;
/// A connector that loses its link to a node whenever the other nodes do.
pub const FAR_CONNECTOR: usize = SLOTS;
/// A connector that still reaches a node which is cut off, and must notice that it has no leader.
const NEAR_CONNECTOR: usize = SLOTS + 1;
pub const CONNECTORS: [usize; 2] = [FAR_CONNECTOR, NEAR_CONNECTOR];
/// The parties of the network are the slots of the nodes, and then the connectors.
const PARTIES: usize = SLOTS + CONNECTORS.len();
/// How often a waiting connection checks whether its direction is open again.
const POLL_INTERVAL: Duration = Duration::from_millis(5);
/// The most bytes that a proxy passes on at once.
const CHUNK_BYTES: usize = 64 << 10;
/// The same on a thin link, where connections take turns packet by packet.
const PACKET_BYTES: usize = 1_500;
/// How many chunks of one connection and direction can be on their way.
const CHUNKS_IN_FLIGHT: usize = 256;

/// Sender and receiver of bytes, by party. `None` is an unknown process.
type Direction = (Option<usize>, Option<usize>);

/// Bytes on their way, and when they arrive. No bytes mean the end of the connection.
type Chunk = (Instant, Vec<u8>);

/// The round trip between any two nodes without a fault: `TEST_ROUND_TRIP_MS`, or zero.
pub fn base_round_trip() -> Duration {
    Duration::from_millis(super::env_number("TEST_ROUND_TRIP_MS").unwrap_or(0))
}

/// Sender and receiver, by party.
pub type Directions = Vec<(usize, usize)>;

pub fn incoming(victim: usize) -> Directions {
    (0..SLOTS)
        .filter(|at| *at != victim)
        .chain([FAR_CONNECTOR])
        .map(|at| (at, victim))
        .collect()
}

pub fn outgoing(victim: usize) -> Directions {
    (0..SLOTS)
        .filter(|at| *at != victim)
        .chain([FAR_CONNECTOR])
        .map(|at| (victim, at))
        .collect()
}

pub fn both_directions(victim: usize) -> Directions {
    [incoming(victim), outgoing(victim)].concat()
}

/// The link between one node and all others.
#[derive(Debug, Clone, Copy)]
pub struct NodeLink {
    /// Is added to the base round trip.
    pub round_trip: Duration,
    /// In each direction, for all connections together.
    pub bits_per_sec: Option<u32>,
}

/// The connections from each party to each node.
#[derive(Default)]
pub struct FaultyNetwork {
    /// By sender and receiver.
    is_blocked: [[AtomicBool; PARTIES]; PARTIES],
    base_round_trip: Duration,
    /// The node that has a slow link, and that link.
    slow_link: Mutex<Option<(usize, NodeLink)>>,
    /// Until when the slow link is busy: towards its node, and from it.
    busy_until: Mutex<[Option<Instant>; 2]>,
    pids: [AtomicU32; PARTIES],
    delayed_chunks: AtomicU64,
}

impl FaultyNetwork {
    pub fn new(base_round_trip: Duration) -> Self {
        Self {
            base_round_trip,
            ..Self::default()
        }
    }

    /// Puts the node of this slot behind a slow link.
    pub fn slow_down(&self, slot: usize, link: NodeLink) {
        *self.slow_link.lock() = Some((slot, link));
    }

    /// Registers the process that now runs this party.
    pub fn set_pid(&self, party: usize, pid: u32) {
        self.pids[party].store(pid, Ordering::SeqCst);
    }

    /// Holds back all bytes that `from` sends to `to`.
    pub fn block(&self, from: usize, to: usize) {
        self.is_blocked[from][to].store(true, Ordering::SeqCst);
    }

    /// Opens all directions again, at full speed.
    pub fn unblock_all(&self) {
        *self.slow_link.lock() = None;
        self.is_blocked
            .iter()
            .flatten()
            .for_each(|is_blocked| is_blocked.store(false, Ordering::SeqCst));
    }

    /// How many chunks of bytes have had to wait for a fault so far.
    pub fn delayed_chunks(&self) -> u64 {
        self.delayed_chunks.load(Ordering::SeqCst)
    }

    /// Opens a proxy for the node of `slot`, which listens on `target`. Returns the address of the
    /// proxy.
    pub async fn open_proxy(self: &Arc<Self>, slot: usize, target: SocketAddr) -> SocketAddr {
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0")
            .await
            .expect("open a port");
        let network = self.clone();
        let address = listener.local_addr().expect("read the port's address");
        tokio::spawn(async move {
            while let Ok((stream, client)) = listener.accept().await {
                tokio::spawn(
                    network
                        .clone()
                        .forward(stream, (client, address), (slot, target)),
                );
            }
        });
        address
    }

    async fn forward(
        self: Arc<Self>,
        stream: TcpStream,
        ends: (SocketAddr, SocketAddr),
        (slot, target): (usize, SocketAddr),
    ) {
        let network = self.clone();
        let from = tokio::task::spawn_blocking(move || network.find_client(ends))
            .await
            .ok()
            .flatten();
        self.wait_until_open((from, Some(slot))).await;
        // TCP's handshake
        wait_until(Instant::now() + self.round_trip((from, Some(slot)))).await;
        let Ok(target) = TcpStream::connect(target).await else {
            return;
        };
        let _ = (stream.set_nodelay(true), target.set_nodelay(true));
        let (client_read, client_write) = stream.into_split();
        let (target_read, target_write) = target.into_split();
        tokio::join!(
            self.copy(client_read, target_write, (from, Some(slot))),
            self.copy(target_read, client_write, (Some(slot), from))
        );
    }

    async fn copy(&self, read: OwnedReadHalf, write: OwnedWriteHalf, direction: Direction) {
        let (sender, receiver) = mpsc::channel(CHUNKS_IN_FLIGHT);
        tokio::join!(
            self.send(read, sender, direction),
            self.deliver(receiver, write, direction)
        );
    }

    /// Reads as fast as the link allows, and decides when each chunk arrives.
    async fn send(
        &self,
        mut read: OwnedReadHalf,
        chunks: mpsc::Sender<Chunk>,
        direction: Direction,
    ) {
        let mut buffer = vec![0; CHUNK_BYTES];
        while let Ok(count @ 1..) = read.read(&mut buffer).await {
            let rate = self
                .slow_link_of(direction)
                .and_then(|(_, link)| link.bits_per_sec);
            let size = rate.map_or(CHUNK_BYTES, |_| PACKET_BYTES);
            for bytes in buffer[..count].chunks(size) {
                let sent = self.occupy_link(direction, bytes.len());
                wait_until(sent).await;
                let arrival = sent + self.round_trip(direction) / 2;
                if chunks.send((arrival, bytes.to_vec())).await.is_err() {
                    return;
                }
            }
        }
        let arrival = Instant::now() + self.round_trip(direction) / 2;
        // fails if the receiver has closed the connection
        let _ = chunks.send((arrival, Vec::new())).await;
    }

    async fn deliver(
        &self,
        mut chunks: mpsc::Receiver<Chunk>,
        mut write: OwnedWriteHalf,
        direction: Direction,
    ) {
        while let Some((arrival, bytes)) = chunks.recv().await {
            wait_until(arrival).await;
            self.wait_until_open(direction).await;
            if write.write_all(&bytes).await.is_err() {
                break;
            }
        }
        // the end of a connection is held back as well: peers must not notice that a blocked node
        // has died
        self.wait_until_open(direction).await;
        let _ = write.shutdown().await;
    }

    /// The slow link and its node, if this direction crosses it.
    fn slow_link_of(&self, (from, to): Direction) -> Option<(usize, NodeLink)> {
        let slow_link = *self.slow_link.lock();
        slow_link.filter(|(slot, _)| [from, to].contains(&Some(*slot)))
    }

    fn round_trip(&self, direction: Direction) -> Duration {
        let slow_link = self.slow_link_of(direction);
        self.base_round_trip + slow_link.map_or(Duration::ZERO, |(_, link)| link.round_trip)
    }

    /// Queues bytes behind those of all other connections. Returns when the last one is sent.
    fn occupy_link(&self, direction: Direction, bytes: usize) -> Instant {
        let now = Instant::now();
        let Some((slot, link)) = self.slow_link_of(direction) else {
            return now;
        };
        self.delayed_chunks.fetch_add(1, Ordering::SeqCst);
        let Some(bits_per_sec) = link.bits_per_sec else {
            return now;
        };
        let way = usize::from(direction.0 == Some(slot));
        let mut busy_until = self.busy_until.lock();
        let start = busy_until[way].map_or(now, |until| until.max(now));
        let sent = start + Duration::from_secs(8 * bytes as u64) / bits_per_sec;
        busy_until[way] = Some(sent);
        sent
    }

    async fn wait_until_open(&self, direction: Direction) {
        let (Some(from), Some(to)) = direction else {
            return;
        };
        let mut has_waited = false;
        while self.is_blocked[from][to].load(Ordering::SeqCst) {
            if !has_waited {
                self.delayed_chunks.fetch_add(1, Ordering::SeqCst);
            }
            has_waited = true;
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }

    /// The party whose process owns the client's end of this connection.
    fn find_client(&self, (client, proxy): (SocketAddr, SocketAddr)) -> Option<usize> {
        let table = std::fs::read_to_string("/proc/net/tcp").ok()?;
        let local = format!(":{:04X}", client.port());
        let remote = format!(":{:04X}", proxy.port());
        let inode = table.lines().find_map(|line| {
            let fields: Vec<&str> = line.split_whitespace().collect();
            let is_client = fields.get(1)?.ends_with(&local) && fields.get(2)?.ends_with(&remote);
            is_client.then(|| fields.get(9).copied())?
        })?;
        let socket = format!("socket:[{inode}]");
        (0..PARTIES).find(|party| {
            let pid = self.pids[*party].load(Ordering::SeqCst);
            let files = std::fs::read_dir(format!("/proc/{pid}/fd"));
            pid != 0
                && files.is_ok_and(|files| {
                    let targets = files
                        .flatten()
                        .filter_map(|file| std::fs::read_link(file.path()).ok());
                    targets
                        .into_iter()
                        .any(|target| target.as_os_str() == socket.as_str())
                })
        })
    }
}

/// Unlike tokio's timer, this does not round a time that has just passed up to a millisecond.
async fn wait_until(time: Instant) {
    if time > Instant::now() {
        tokio::time::sleep_until(time).await;
    }
}
