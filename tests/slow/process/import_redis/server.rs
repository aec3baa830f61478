//! What the tests ask of the Redis server from which they import.

use redis::Value;

use super::shop::query;
use crate::kit::redis_server::RedisServer;
use crate::kit::resp::RespConnection;

/// The options with which a server announces every change.
pub const EVENTS: [&str; 2] = ["--notify-keyspace-events", "KA"];

impl RedisServer {
    pub fn port(&self) -> u16 {
        self.address.port()
    }

    /// The URL without a database.
    pub fn server_url(&self) -> String {
        format!("redis://{}", self.address)
    }

    pub fn url(&self, db: u8) -> String {
        format!("redis://{}/{db}", self.address)
    }

    /// How often the server has run this command.
    pub fn count_calls(&self, command: &str) -> u64 {
        let stats: String = query(&self.server_url(), "INFO commandstats");
        let start = format!("cmdstat_{command}:calls=");
        let calls = stats
            .lines()
            .find_map(|line| line.strip_prefix(&start)?.split(',').next());
        calls.map_or(0, |calls| calls.parse().expect("read the count"))
    }

    /// Sends each line as an inline command, asserts that it succeeds and returns the replies.
    pub fn run(&self, lines: &[&str]) -> Vec<Value> {
        let mut connection = RespConnection::to(self.address);
        let mut replies = Vec::new();
        for line in lines {
            connection.write(format!("{line}\r\n").as_bytes());
            let reply = connection.read();
            assert!(!matches!(reply, Value::ServerError(_)), "{line}: {reply:?}");
            replies.push(reply);
        }
        replies
    }
}
