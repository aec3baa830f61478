//! Program: runs `sojourn` without anything that differs between machines, and starts a node.

use std::io::{Read, Write};
use std::net::{SocketAddr, TcpStream};
use std::os::unix::process::CommandExt;
use std::path::Path;
use std::process::{Command, Stdio};

use crate::kit::node::{NodeProcess, NodeSetup};
use crate::kit::ports::free_address;
use crate::kit::wait::PATIENCE;

/// The program, without environment variables and without a terminal.
pub fn sojourn(directory: &Path) -> Command {
    let mut command = Command::new(env!("CARGO_BIN_EXE_sojourn"));
    command.arg0("sojourn").env_clear();
    command.current_dir(directory).stdin(Stdio::null());
    command
}

/// A new single node on free loopback ports. It stops when it is dropped.
pub struct Node {
    pub web: SocketAddr,
    pub redis: SocketAddr,
    pub metrics: SocketAddr,
    _process: NodeProcess,
    _setup: NodeSetup,
}

impl Node {
    pub fn start() -> Self {
        let [web, redis, metrics] = [(); 3].map(|()| free_address());
        let setup = NodeSetup::new()
            .without_settings()
            .with("SOJOURN_WEB_LISTEN", &web.to_string())
            .with("SOJOURN_CLUSTER_LISTEN", "127.0.0.1:0")
            .with("SOJOURN_REDIS_LISTEN", &redis.to_string())
            .with("SOJOURN_METRICS_LISTEN", &metrics.to_string());
        Self {
            web,
            redis,
            metrics,
            _process: setup.start(),
            _setup: setup,
        }
    }
}

/// The body of a successful response. With HTTP/1.0, it is never chunked.
pub fn http_get(address: SocketAddr, path: &str) -> String {
    let mut stream = TcpStream::connect(address).expect("connect to the node");
    stream
        .set_read_timeout(Some(PATIENCE))
        .expect("set a timeout");
    let request = format!("GET {path} HTTP/1.0\r\nHost: {address}\r\n\r\n");
    stream
        .write_all(request.as_bytes())
        .expect("send a request");
    let mut response = String::new();
    stream
        .read_to_string(&mut response)
        .expect("read the response");
    let (head, body) = response.split_once("\r\n\r\n").expect("find the body");
    assert_eq!(head.split(' ').nth(1), Some("200"), "{path}: {response}");
    body.to_owned()
}
