//! Process: runs `sojourn connect`, with its log beside those of the nodes.
//!
//! The token has the addresses that the nodes advertise, so a connector reaches them only through
//! the proxies of `network`.

use std::fs::{self, File};
use std::net::SocketAddr;
use std::path::PathBuf;
use std::process::Stdio;

use tokio::net::TcpStream;

use crate::harness::{eventually, free_address};
use crate::history::cluster::FaultyCluster;
use crate::history::node::program;
use crate::kit::process::Process;

/// A running connector. It is killed when this is dropped.
pub struct ConnectorProcess {
    child: Process,
    /// Where it accepts clients.
    pub address: SocketAddr,
    log: PathBuf,
}

impl ConnectorProcess {
    /// Starts a connector as this party of the network, and waits until its port is open.
    pub async fn start(cluster: &FaultyCluster, party: usize, token: &str) -> Self {
        let address = free_address();
        let log = cluster
            .data(0)
            .with_file_name(format!("connector{}.log", address.port()));
        let child = program()
            .args(["connect", "--listen", &address.to_string()])
            .env("SOJOURN_CONNECT", token)
            .stdout(Stdio::null())
            .stderr(File::create(&log).expect("create the log file"))
            .spawn()
            .map(Process::killed_on_drop)
            .expect("start the connector");
        cluster.network.set_pid(party, child.id());
        let mut connector = Self {
            child,
            address,
            log,
        };
        eventually("the connector listens", async || {
            assert_eq!(connector.early_end(), None, "{}", connector.read_log());
            TcpStream::connect(address).await.is_ok()
        })
        .await;
        connector
    }

    /// A violation if the process has ended.
    pub fn early_end(&mut self) -> Option<String> {
        let status = self.child.try_wait().expect("ask for the exit status")?;
        Some(format!("connector {} ended: {status}", self.address))
    }

    pub fn summary(&self) -> String {
        let moves = self.read_log().matches("moved to another node").count();
        format!("connector {} logged {moves} moves", self.address)
    }

    fn read_log(&self) -> String {
        fs::read_to_string(&self.log).expect("read the connector's log")
    }
}

/// Creates the token for connectors, as an operator does.
pub async fn create_token(cluster: &FaultyCluster) -> String {
    let output = cluster
        .run_command(0, &["cluster", "token", "--connector"])
        .await;
    let text = String::from_utf8_lossy(&output.stdout);
    let mut words = text.split_whitespace();
    let token = words.find(|word| word.starts_with("sojourn-connect-"));
    token
        .unwrap_or_else(|| panic!("no token for connectors: {output:?}"))
        .to_owned()
}
