//! Connection: a client that records each of its commands, with the reply.

use std::cell::Cell;
use std::net::SocketAddr;
use std::time::Instant;

use super::command::{Command, Reply};
use super::history::{Exchange, Span};
use crate::fixtures::redis::wire::RespClient;
use crate::harness::eventually;

/// A cluster or a redis-server, as one app sees it.
pub struct Server {
    addresses: Vec<SocketAddr>,
    user: String,
    password: String,
    connection_count: Cell<usize>,
}

impl Server {
    pub fn new(addresses: Vec<SocketAddr>, user: &str, password: &str) -> Self {
        Self {
            addresses,
            user: user.to_owned(),
            password: password.to_owned(),
            connection_count: Cell::new(0),
        }
    }

    /// The node at this position, if the list of nodes is repeated without end.
    pub fn node_at(&self, position: usize) -> usize {
        position % self.addresses.len()
    }

    /// Connects a client that records nothing.
    pub async fn connect_unrecorded(&self, node: usize) -> RespClient {
        let mut client = RespClient::connect(self.addresses[node]).await;
        eventually("the node knows the app", async || {
            client.run(&["AUTH", &self.user, &self.password]).await == "+OK"
        })
        .await;
        client
    }

    pub async fn connect(&self, node: usize) -> Connection {
        let id = self.connection_count.get();
        self.connection_count.set(id + 1);
        Connection {
            client: self.connect_unrecorded(node).await,
            node,
            id,
            exchanges: Vec::new(),
            name_count: 0,
        }
    }
}

pub struct Connection {
    client: RespClient,
    node: usize,
    id: usize,
    exchanges: Vec<Exchange>,
    name_count: usize,
}

impl Connection {
    /// A name that no connection to this server has got before.
    pub fn unique_name(&mut self) -> String {
        self.name_count += 1;
        format!("{}.{}", self.id, self.name_count)
    }

    pub async fn run(&mut self, command: Command) -> Reply {
        self.pipeline(vec![command]).await;
        let exchange = self.exchanges.last().expect("find the exchange");
        exchange.reply.clone()
    }

    /// Sends the commands at once, and waits for all replies.
    pub async fn pipeline(&mut self, commands: Vec<Command>) {
        let request: Vec<u8> = commands.iter().flat_map(Command::encode).collect();
        let sent = Instant::now();
        self.client.send_bytes(&request).await;
        for command in commands {
            let reply = self.client.read_reply().await;
            let replied = Instant::now();
            // the rules assume that a command with an error changed nothing
            assert!(!reply.starts_with("-ERR"), "{command:?} failed: {reply}");
            self.exchanges.push(Exchange {
                node: self.node,
                connection: self.id,
                position: self.exchanges.len(),
                command,
                reply: Reply::parse(&reply),
                span: Span { sent, replied },
            });
        }
    }

    pub fn into_exchanges(self) -> Vec<Exchange> {
        self.exchanges
    }
}
