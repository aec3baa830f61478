//! Peer: runs Redis or Valkey with `appendfsync always`.

use std::fs;
use std::net::{SocketAddr, TcpStream};
use std::path::Path;
use std::process::{Command, Stdio};

use crate::kit::cluster::wait_until;
use crate::kit::shared::ports::free_address;
use crate::kit::shared::process::Process;

/// An installed server program.
pub struct Peer {
    pub program: &'static str,
    pub version: String,
}

/// A running primary or replica; killed when dropped.
pub struct PeerServer {
    process: Process,
    pub address: SocketAddr,
}

impl Peer {
    /// `None` if redis-server is not on the `PATH`.
    pub fn redis() -> Option<Self> {
        Self::find("redis-server")
    }

    /// Valkey if it is on the `PATH`, and otherwise Redis.
    pub fn valkey_or_redis() -> Option<Self> {
        Self::find("valkey-server").or_else(Self::redis)
    }

    fn find(program: &'static str) -> Option<Self> {
        let output = Command::new(program).arg("--version").output().ok()?;
        let text = String::from_utf8_lossy(&output.stdout);
        let version = text.split(' ').find_map(|word| word.strip_prefix("v="))?;
        Some(Self {
            program,
            version: version.to_owned(),
        })
    }

    /// Starts a server without data in `dir`. With a `primary`, it is a replica.
    pub fn start(&self, dir: &Path, primary: Option<SocketAddr>) -> PeerServer {
        fs::create_dir_all(dir).expect("create a directory");
        let address = free_address();
        let mut command = Command::new(self.program);
        command
            .args(["--bind", "127.0.0.1", "--save", ""])
            .args(["--appendonly", "yes", "--appendfsync", "always"])
            .args(["--repl-diskless-sync-delay", "0"])
            .arg("--port")
            .arg(address.port().to_string())
            .arg("--dir")
            .arg(dir)
            .stdin(Stdio::null())
            .stdout(Stdio::null());
        if let Some(primary) = primary {
            command
                .arg("--replicaof")
                .arg(primary.ip().to_string())
                .arg(primary.port().to_string());
        }
        let mut process = Process::killed_on_drop(command.spawn().expect("start the peer"));
        wait_until("the peer listens", || {
            assert!(!process.has_ended(), "{command:?} has ended");
            TcpStream::connect(address).is_ok()
        });
        PeerServer { process, address }
    }
}

impl PeerServer {
    pub fn pid(&self) -> u32 {
        self.process.id()
    }
}
