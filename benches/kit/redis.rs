//! Redis: runs redis-server as a peer, and redis-benchmark to measure it and the Redis port of a
//! node.

use std::io::{BufRead as _, BufReader, Write as _};
use std::net::{SocketAddr, TcpStream};
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

use super::load::{LoadMeasurement, RESPONSE_TIMEOUT};
use super::lua::LuaScript;
use super::node::free_address;

/// Printed if these programs are not installed.
pub const MISSING: &str =
    "  no redis-server or redis-benchmark on this machine\n  hint: apt-get install redis-server\n";
/// How long redis-server may take to start.
const START_TIMEOUT: Duration = Duration::from_secs(10);

/// What redis-server stores on disk.
#[derive(Clone, Copy)]
pub enum RedisPersistence {
    /// Nothing.
    Nothing,
    /// Every write, with an fsync before it is acknowledged.
    Always,
}

/// A redis-server; killed when dropped.
pub struct Redis {
    process: Child,
    pub address: SocketAddr,
}

impl Redis {
    /// Starts a server in `dir`; `None` if it is not installed.
    pub fn start(dir: &Path, persistence: RedisPersistence) -> Option<Self> {
        let config = match persistence {
            RedisPersistence::Nothing => "appendonly no\n",
            RedisPersistence::Always => "appendonly yes\nappendfsync always\n",
        };
        Self::with_config(dir, free_address(), config, &[])
    }

    /// Like [`start`](Self::start), with this address, configuration file and arguments.
    pub fn with_config(
        dir: &Path,
        address: SocketAddr,
        config: &str,
        args: &[&str],
    ) -> Option<Self> {
        std::fs::create_dir_all(dir).expect("create a directory");
        let config = format!(
            "bind {}\nport {}\nsave ''\n{config}",
            address.ip(),
            address.port()
        );
        std::fs::write(dir.join("redis.conf"), config).expect("write the configuration");
        let process = Command::new("redis-server")
            .arg(dir.join("redis.conf"))
            .args(args)
            .arg("--dir")
            .arg(dir)
            .stdin(Stdio::null())
            .stdout(Stdio::null())
            .spawn()
            .ok()?;
        let redis = Self { process, address };
        let start = Instant::now();
        while TcpStream::connect(address).is_err() {
            assert!(
                start.elapsed() < START_TIMEOUT,
                "redis-server did not start in time"
            );
            std::thread::sleep(Duration::from_millis(5));
        }
        Some(redis)
    }

    pub fn pid(&self) -> u32 {
        self.process.id()
    }
}

impl Drop for Redis {
    fn drop(&mut self) {
        // fails if the process has already ended
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}

/// A connection for any command; `None` if the server does not accept it.
pub fn connect(address: SocketAddr) -> Option<redis::Connection> {
    let client = redis::Client::open(format!("redis://{address}")).expect("parse the URL");
    let connection = client.get_connection_with_timeout(RESPONSE_TIMEOUT).ok()?;
    connection.set_read_timeout(Some(RESPONSE_TIMEOUT)).ok()?;
    Some(connection)
}

/// A connection for commands whose reply is one line: a number, a status or an error.
pub struct RedisClient(BufReader<TcpStream>);

impl RedisClient {
    pub fn connect(address: SocketAddr) -> Self {
        let stream = TcpStream::connect(address).expect("connect to the server");
        stream.set_nodelay(true).expect("set TCP_NODELAY");
        Self(BufReader::new(stream))
    }

    /// Sends a command and waits for its reply. The error is the server's.
    pub fn call(&mut self, words: &[impl AsRef<str>]) -> Result<(), String> {
        let mut command = format!("*{}\r\n", words.len()).into_bytes();
        for word in words {
            let word = word.as_ref();
            write!(command, "${}\r\n{word}\r\n", word.len()).expect("encode a command");
        }
        let stream = self.0.get_mut();
        stream.write_all(&command).expect("send a command");
        let mut reply = String::new();
        self.0.read_line(&mut reply).expect("read a reply");
        if reply.starts_with(['+', ':']) {
            Ok(())
        } else {
            Err(reply.trim_end().to_owned())
        }
    }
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
