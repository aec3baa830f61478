//! Redis server: runs the real redis-server, as a reference, a peer or the source of an import.

use std::net::{SocketAddr, TcpStream};
use std::path::Path;
use std::process::{Command, Stdio};
use std::{fs, io};

use tempfile::TempDir;

use super::ports::free_address;
use super::process::Process;
use super::resp::RespConnection;
use super::wait::until;

/// A redis-server that saves nothing unless it is told to. It is killed when this is dropped.
pub struct RedisServer {
    pub address: SocketAddr,
    process: Process,
    command: Command,
    temporary_dir: Option<TempDir>,
}

impl RedisServer {
    /// Starts a server with these arguments, at a free port and in a temporary directory.
    pub fn start(args: &[&str]) -> Self {
        let dir = tempfile::tempdir().expect("create a directory");
        let mut server = Self::start_in(dir.path(), free_address(), "", args)
            .expect("start redis-server; hint: apt-get install redis-server");
        server.temporary_dir = Some(dir);
        server
    }

    /// Starts a server with these lines in its configuration file. Fails if it is not installed.
    pub fn start_in(
        dir: &Path,
        address: SocketAddr,
        config: &str,
        args: &[&str],
    ) -> io::Result<Self> {
        let file = dir.join("redis.conf");
        let config = format!(
            "bind {}\nport {}\nsave ''\n{config}",
            address.ip(),
            address.port()
        );
        fs::create_dir_all(dir).expect("create a directory");
        fs::write(&file, config).expect("write the configuration");
        let mut command = Command::new("redis-server");
        command.arg(file).args(args).arg("--dir").arg(dir);
        command.stdin(Stdio::null()).stdout(Stdio::null());
        Ok(Self {
            address,
            process: spawn(&mut command, address)?,
            command,
            temporary_dir: None,
        })
    }

    /// Kills it, and starts it again with the data of the last `SAVE`.
    pub fn restart(&mut self) {
        self.process.kill();
        self.process = spawn(&mut self.command, self.address).expect("restart redis-server");
    }

    pub fn pid(&self) -> u32 {
        self.process.id()
    }
}

/// Returns once the server has loaded its data.
fn spawn(command: &mut Command, address: SocketAddr) -> io::Result<Process> {
    let mut process = Process::killed_on_drop(command.spawn()?);
    until("redis-server listens", || {
        assert!(!process.has_ended(), "{command:?} has ended");
        TcpStream::connect(address).is_ok()
    });
    until("redis-server has loaded its data", || {
        let reply = RespConnection::to(address).call(&["DBSIZE"]);
        !reply.is_err_and(|error| error.starts_with("-LOADING"))
    });
    Ok(process)
}
