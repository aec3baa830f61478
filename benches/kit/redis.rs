//! Redis: runs redis-server as a peer, and redis-benchmark to measure it and the Redis port of a
//! node.

use std::net::SocketAddr;
use std::path::Path;
use std::process::{Command, Stdio};

use super::load::{LoadMeasurement, RESPONSE_TIMEOUT};
use super::lua::LuaScript;
use super::shared::ports::free_address;
use super::shared::redis_server::RedisServer;

/// Printed if these programs are not installed.
pub const MISSING: &str =
    "  no redis-server or redis-benchmark on this machine\n  hint: apt-get install redis-server\n";

/// What redis-server stores on disk.
#[derive(Clone, Copy)]
pub enum RedisPersistence {
    /// Nothing.
    Nothing,
    /// Every write, with an fsync before it is acknowledged.
    Always,
}

impl RedisServer {
    /// Starts a server in `dir`; `None` if it is not installed.
    pub fn peer(dir: &Path, persistence: RedisPersistence) -> Option<Self> {
        let config = match persistence {
            RedisPersistence::Nothing => "appendonly no\n",
            RedisPersistence::Always => "appendonly yes\nappendfsync always\n",
        };
        Self::start_in(dir, free_address(), config, &[]).ok()
    }
}

/// A connection for any command; `None` if the server does not accept it.
pub fn connect(address: SocketAddr) -> Option<redis::Connection> {
    let client = redis::Client::open(format!("redis://{address}")).expect("parse the URL");
    let connection = client.get_connection_with_timeout(RESPONSE_TIMEOUT).ok()?;
    connection.set_read_timeout(Some(RESPONSE_TIMEOUT)).ok()?;
    Some(connection)
}

/// The command that redis-benchmark sends.
#[derive(Clone, Copy)]
pub enum RedisTest {
    Get,
    Set,
    /// Adds new members to one set.
    Sadd,
    Eval(LuaScript),
    EvalSha(LuaScript),
}

impl RedisTest {
    pub fn name(self) -> String {
        match self {
            Self::Get => "GET".to_owned(),
            Self::Set => "SET".to_owned(),
            Self::Sadd => "SADD".to_owned(),
            Self::Eval(script) => format!("EVAL {}", script.name()),
            Self::EvalSha(script) => format!("EVALSHA {}", script.name()),
        }
    }
}

/// Loads a script into a server, and returns its hash.
fn load_script(address: SocketAddr, script: LuaScript) -> String {
    let mut connection = connect(address).expect("connect to the server");
    redis::cmd("SCRIPT")
        .arg("LOAD")
        .arg(script.text())
        .query(&mut connection)
        .expect("load the script")
}

/// Arguments of redis-benchmark.
#[derive(Clone, Copy)]
pub struct RedisBenchmark {
    pub test: RedisTest,
    pub connections: usize,
    /// Commands that each connection sends at once.
    pub pipeline: usize,
    pub requests: u64,
}

impl RedisBenchmark {
    /// The set to which `sadd` adds members.
    pub const SET_KEY: &str = "collection";

    /// How many different keys or members the commands name.
    fn random_values(&self) -> &'static str {
        match self.test {
            RedisTest::Sadd => "2000000000",
            _ => "10000",
        }
    }

    /// The last arguments of redis-benchmark. Loads the script that they name by its hash.
    fn prepare_command(&self, address: SocketAddr) -> Vec<String> {
        let words: &[&str] = match self.test {
            RedisTest::Get => &["-t", "get"],
            RedisTest::Set => &["-t", "set"],
            RedisTest::Sadd => &["sadd", Self::SET_KEY, "new:__rand_int__"],
            RedisTest::Eval(script) => &["eval", &script.text(), "1", script.key()],
            RedisTest::EvalSha(script) => {
                &["evalsha", &load_script(address, script), "1", script.key()]
            }
        };
        words.iter().map(|word| (*word).to_owned()).collect()
    }

    /// Runs redis-benchmark with 10,000 keys and values of 300 bytes; `None` if it is not
    /// installed.
    pub fn run(&self, address: SocketAddr) -> Option<LoadMeasurement> {
        let numbers = [self.connections as u64, self.pipeline as u64, self.requests]
            .map(|number| number.to_string());
        let output = Command::new("redis-benchmark")
            .args([
                "-h",
                "127.0.0.1",
                "-p",
                &address.port().to_string(),
                "--csv",
            ])
            .args([
                "-d",
                "300",
                "-r",
                self.random_values(),
                "-c",
                &numbers[0],
                "-P",
                &numbers[1],
                "-n",
                &numbers[2],
            ])
            .args(self.prepare_command(address))
            .stdin(Stdio::null())
            .output()
            .ok()?;
        let csv = String::from_utf8_lossy(&output.stdout);
        assert!(
            output.status.success(),
            "{csv}{}",
            String::from_utf8_lossy(&output.stderr)
        );
        // "test","rps","avg_latency_ms","min_latency_ms","p50_latency_ms","p95_latency_ms","p99_latency_ms","max…"
        let row = csv.lines().rfind(|line| line.ends_with('"'));
        let cells: Vec<f64> = row
            .unwrap_or_else(|| panic!("redis-benchmark printed no rate: {csv}"))
            .split(',')
            .filter_map(|cell| cell.trim_matches('"').parse().ok())
            .collect();
        Some(LoadMeasurement {
            per_second: cells[0],
            p50_us: cells[3] * 1_000.0,
            p99_us: cells[5] * 1_000.0,
        })
    }
}
