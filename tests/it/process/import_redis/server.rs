//! The Redis server from which the tests import.

use std::io::{BufRead as _, BufReader, Write as _};
use std::net::TcpStream;
use std::path::Path;
use std::process::{Child, Command, Stdio};

use tempfile::TempDir;

use super::shop::query;
use crate::process::cluster::until;

/// The options with which a server announces every change.
pub const EVENTS: [&str; 2] = ["--notify-keyspace-events", "KA"];

/// A Redis server that the test has started.
pub struct ImportSourceRedis {
    child: Child,
    dir: TempDir,
    args: Vec<String>,
    port: u16,
}

impl ImportSourceRedis {
    /// Starts a Redis server with these options.
    pub fn start(args: &[&str]) -> Self {
        let dir = tempfile::tempdir().expect("create a directory");
        let port = crate::harness::free_address().port();
        let args: Vec<String> = args.iter().map(|arg| (*arg).to_owned()).collect();
        let child = spawn(dir.path(), port, &args);
        Self {
            child,
            dir,
            args,
            port,
        }
    }

    /// Kills it, and starts it again with the data of the last `SAVE`.
    pub fn restart(&mut self) {
        self.child.kill().expect("kill redis-server");
        self.child.wait().expect("wait for redis-server");
        self.child = spawn(self.dir.path(), self.port, &self.args);
    }

    pub fn port(&self) -> u16 {
        self.port
    }

    /// The URL without a database.
    pub fn server_url(&self) -> String {
        format!("redis://127.0.0.1:{}", self.port)
    }

    pub fn url(&self, db: u8) -> String {
        format!("redis://127.0.0.1:{}/{db}", self.port)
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

    /// Sends one command per line. Returns the first line of each reply.
    pub fn run(&self, lines: &[&str]) -> Vec<String> {
        let mut stream =
            TcpStream::connect(("127.0.0.1", self.port)).expect("connect to redis-server");
        let mut read = BufReader::new(stream.try_clone().expect("clone the stream"));
        let mut replies = Vec::new();
        for line in lines {
            stream
                .write_all(format!("{line}\r\n").as_bytes())
                .expect("send the command");
            let mut reply = String::new();
            read.read_line(&mut reply).expect("read the reply");
            assert!(!reply.starts_with('-'), "{line}: {reply}");
            replies.push(reply.trim_end().to_owned());
        }
        replies
    }
}

impl Drop for ImportSourceRedis {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

/// Returns once the server has loaded its data.
fn spawn(dir: &Path, port: u16, args: &[String]) -> Child {
    let child = Command::new("redis-server")
        .args([
            "--port",
            &port.to_string(),
            "--bind",
            "127.0.0.1",
            "--save",
            "",
            "--appendonly",
            "no",
        ])
        .args(args)
        .current_dir(dir)
        .stdout(Stdio::null())
        .spawn()
        .expect("start redis-server");
    until("redis-server answers", || {
        let Ok(mut stream) = TcpStream::connect(("127.0.0.1", port)) else {
            return false;
        };
        let mut reply = String::new();
        stream.write_all(b"DBSIZE\r\n").expect("send the command");
        BufReader::new(stream)
            .read_line(&mut reply)
            .expect("read the reply");
        !reply.starts_with("-LOADING")
    });
    child
}
