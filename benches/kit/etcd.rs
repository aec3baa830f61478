//! etcd: the peer for benches of replicated writes. Three members with default settings run on this
//! machine. A quorum fsyncs every put before it is acknowledged.
//!
//! The client speaks gRPC over HTTP/2, like etcd's own clients, but builds the messages by hand: it
//! shares the cores with etcd, and a generated client would need more processor time.

use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use bytes::Bytes;
use http_body_util::{BodyExt as _, Full};
use hyper::Request;
use hyper::client::conn::http2::{Builder, SendRequest};
use hyper_util::rt::{TokioExecutor, TokioIo};
use tokio::net::TcpStream;

use super::delay::start_proxy;
use super::node::{post, reply};
use super::shared::ports::free_address;
use super::shared::process::Process;

/// Printed if etcd is not installed.
pub const MISSING: &str =
    "  no etcd on this machine: without a peer\n  hint: apt-get install etcd-server\n";
/// How long the members may take to elect a leader.
const ELECTION_TIMEOUT: Duration = Duration::from_secs(30);

struct Member {
    name: String,
    data: PathBuf,
    client: SocketAddr,
    peer: SocketAddr,
    /// Where the other members connect: `peer`, or a proxy in front of it.
    advertised: SocketAddr,
    process: Option<Process>,
}

/// A cluster of three members.
pub struct Etcd {
    members: Vec<Member>,
    round_trip: Option<Duration>,
}

impl Etcd {
    /// Starts three members in `dir`; `None` if etcd is not installed.
    pub fn start(dir: &Path) -> Option<Self> {
        Self::start_with(dir, None)
    }

    /// Like [`Etcd::start`], with this round trip between any two members and timers that suit it.
    pub fn start_apart(dir: &Path, round_trip: Duration) -> Option<Self> {
        Self::start_with(dir, Some(round_trip))
    }

    fn start_with(dir: &Path, round_trip: Option<Duration>) -> Option<Self> {
        Command::new("etcd")
            .arg("--version")
            .stdout(Stdio::null())
            .stderr(Stdio::null())
            .status()
            .ok()?;
        std::fs::create_dir_all(dir).ok()?;
        let member = |n: usize| {
            let name = format!("n{n}");
            let data = dir.join(format!("etcd-{n}"));
            let peer = free_address();
            Member {
                name,
                data,
                client: free_address(),
                peer,
                advertised: round_trip.map_or(peer, |time| start_proxy(peer, time / 2)),
                process: None,
            }
        };
        let mut etcd = Self {
            members: (1..=3).map(member).collect(),
            round_trip,
        };
        (0..3).for_each(|at| etcd.spawn(at));
        etcd.leader();
        Some(etcd)
    }

    fn spawn(&mut self, at: usize) {
        let all = self
            .members
            .iter()
            .map(|m| format!("{}=http://{}", m.name, m.advertised))
            .collect::<Vec<_>>()
            .join(",");
        let member = &mut self.members[at];
        let client = format!("http://{}", member.client);
        let peer = format!("http://{}", member.peer);
        let advertised = format!("http://{}", member.advertised);
        let log =
            std::fs::File::create(member.data.with_extension("log")).expect("create the log file");
        let process = Command::new("etcd")
            .args([
                "--name",
                &member.name,
                "--initial-cluster",
                &all,
                "--initial-cluster-state",
                "new",
            ])
            .args([
                "--listen-client-urls",
                &client,
                "--advertise-client-urls",
                &client,
            ])
            .args([
                "--listen-peer-urls",
                &peer,
                "--initial-advertise-peer-urls",
                &advertised,
            ])
            .args(self.round_trip.into_iter().flat_map(recommended_timers))
            .arg("--data-dir")
            .arg(&member.data)
            .stdin(Stdio::null())
            .stdout(Stdio::null())
            .stderr(log)
            .spawn()
            .map(Process::killed_on_drop);
        member.process = Some(process.expect("start etcd"));
    }

    /// The address of a member for clients.
    pub fn address(&self, at: usize) -> SocketAddr {
        self.members[at].client
    }

    /// The process ids of the running members.
    pub fn pids(&self) -> Vec<u32> {
        self.members
            .iter()
            .filter_map(|member| member.process.as_ref().map(|process| process.id()))
            .collect()
    }

    /// The index of the leader; waits for an election if necessary.
    pub fn leader(&self) -> usize {
        let start = Instant::now();
        loop {
            let running = (0..3).filter(|at| self.members[*at].process.is_some());
            if let Some(leader) = running.into_iter().find(|at| self.leads(*at)) {
                return leader;
            }
            assert!(
                start.elapsed() < ELECTION_TIMEOUT,
                "etcd elected no leader in time"
            );
            std::thread::sleep(Duration::from_millis(20));
        }
    }

    fn leads(&self, at: usize) -> bool {
        self.status(at).is_some_and(|(own, leader)| own == leader)
    }

    /// The id of a member, and the id of its current leader.
    fn status(&self, at: usize) -> Option<(String, String)> {
        let reply = reply(
            self.members[at].client,
            &post("/v3/maintenance/status", "{}", "close"),
        )?;
        let field = |name: &str| {
            let rest = reply.split_once(&format!("\"{name}\":\""))?.1;
            rest.split_once('"').map(|(value, _)| value.to_owned())
        };
        Some((field("member_id")?, field("leader")?))
    }

    /// Kills a member with SIGKILL.
    pub fn kill(&mut self, at: usize) {
        if let Some(mut process) = self.members[at].process.take() {
            process.kill();
        }
    }

    /// Restarts a killed member and waits until all members have the same leader.
    pub fn heal(&mut self, at: usize) {
        self.spawn(at);
        let start = Instant::now();
        loop {
            let leaders: Vec<_> = (0..3)
                .filter_map(|at| self.status(at))
                .map(|(_, leader)| leader)
                .collect();
            if leaders.len() == 3
                && leaders[0] != "0"
                && leaders.iter().all(|leader| *leader == leaders[0])
            {
                return;
            }
            assert!(
                start.elapsed() < ELECTION_TIMEOUT,
                "the members of etcd have no common leader"
            );
            std::thread::sleep(Duration::from_millis(50));
        }
    }
}

/// The flags that <https://etcd.io/docs/v3.5/tuning/> recommends: a heartbeat about every round
/// trip, and an election timeout of at least ten. The shortest gives etcd its fastest failover.
fn recommended_timers(round_trip: Duration) -> [String; 2] {
    let ms = round_trip.as_millis();
    [
        format!("--heartbeat-interval={ms}"),
        format!("--election-timeout={}", 10 * ms),
    ]
}

/// A connection to a member. Clones share the connection.
#[derive(Clone)]
pub struct Client {
    sender: SendRequest<Full<Bytes>>,
    uri: hyper::Uri,
}

impl Client {
    /// Connects to a member.
    ///
    /// # Errors
    /// The member does not answer.
    pub async fn connect(address: SocketAddr) -> Result<Self, String> {
        let stream = TcpStream::connect(address)
            .await
            .map_err(|e| e.to_string())?;
        stream.set_nodelay(true).map_err(|e| e.to_string())?;
        let builder = Builder::new(TokioExecutor::new());
        let (sender, connection) = builder
            .handshake(TokioIo::new(stream))
            .await
            .map_err(|e| e.to_string())?;
        tokio::spawn(connection);
        let uri = format!("http://{address}/etcdserverpb.KV/Put")
            .parse()
            .map_err(|e| format!("{e}"))?;
        Ok(Self { sender, uri })
    }

    /// Sends a request made by [`put`] and waits until it is acknowledged.
    ///
    /// # Errors
    /// The member does not acknowledge it.
    pub async fn put(&mut self, request: Bytes) -> Result<(), String> {
        let request = Request::post(self.uri.clone())
            .header("content-type", "application/grpc")
            .header("te", "trailers")
            .body(Full::new(request))
            .map_err(|e| e.to_string())?;
        let response = self
            .sender
            .send_request(request)
            .await
            .map_err(|e| e.to_string())?;
        let headers = response.headers().get("grpc-status").cloned();
        let body = response
            .into_body()
            .collect()
            .await
            .map_err(|e| e.to_string())?;
        let status = headers.or_else(|| {
            body.trailers()
                .and_then(|trailers| trailers.get("grpc-status"))
                .cloned()
        });
        match status {
            Some(status) if status == "0" => Ok(()),
            other => Err(format!("grpc-status {other:?}")),
        }
    }
}

/// Encodes a `PutRequest` of etcd's API with the prefix of gRPC. Key (field 1) and value (field 2)
/// must be shorter than 16 KiB.
pub fn put(key: &str, value: &[u8]) -> Bytes {
    let mut message = Vec::new();
    for (tag, bytes) in [(0x0a, key.as_bytes()), (0x12, value)] {
        message.push(tag);
        if bytes.len() >= 0x80 {
            message.push(bytes.len() as u8 | 0x80);
            message.push((bytes.len() >> 7) as u8);
        } else {
            message.push(bytes.len() as u8);
        }
        message.extend_from_slice(bytes);
    }
    let mut framed = vec![0];
    framed.extend_from_slice(&(message.len() as u32).to_be_bytes());
    framed.extend_from_slice(&message);
    framed.into()
}
