//! Example proxy: nginx or Caddy with its file from `cluster/examples`, for the host `app.example.com`.

use std::net::{SocketAddr, TcpStream};
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

use rustix::process::{Pid, Signal, kill_process};

use super::node::free_address;

/// How long the program may take to start.
const START_TIMEOUT: Duration = Duration::from_secs(10);

/// A running proxy; stopped when dropped.
pub struct ExampleProxy {
    process: Child,
    pub address: SocketAddr,
}

impl ExampleProxy {
    /// Starts nginx in `dir`; `None` if it is not installed.
    pub fn nginx(dir: &Path, node: SocketAddr, service: SocketAddr) -> Option<Self> {
        let address = free_address();
        // by default, nginx closes a connection after 1,000 requests
        let no_limit = "keepalive_requests 100000000;";
        let config = adapt(
            include_str!("../../cluster/examples/nginx-auth.conf"),
            &[
                ("127.0.0.1:3000", &node.to_string()),
                (
                    "server 127.0.0.1:9000;",
                    &format!("server {service}; keepalive 32;"),
                ),
                ("keepalive 32;", &format!("keepalive 32; {no_limit}")),
                ("access_log off;", &format!("access_log off; {no_limit}")),
                ("daemon off;", "daemon off; worker_processes auto;"),
                ("listen 127.0.0.1:8081", &format!("listen {address}")),
                ("default_server", "default_server reuseport"),
                ("/tmp/sojourn-nginx-auth", "nginx"),
            ],
        );
        let args = ["-p", ".", "-c", "config", "-e", "stderr"];
        Self::start("nginx", &args, dir, &config, address)
    }

    /// Starts Caddy in `dir`; `None` if it is not installed.
    pub fn caddy(dir: &Path, node: SocketAddr, service: SocketAddr) -> Option<Self> {
        let address = free_address();
        let site = format!(
            "http://app.example.com:{} {{\n\tbind 127.0.0.1\n",
            address.port()
        );
        let config = adapt(
            include_str!("../../cluster/examples/Caddyfile"),
            &[
                ("127.0.0.1:3000", &node.to_string()),
                ("127.0.0.1:9000", &service.to_string()),
                ("app.example.com {\n", &site),
            ],
        );
        let args = ["run", "--adapter", "caddyfile", "--config", "config"];
        Self::start("caddy", &args, dir, &config, address)
    }

    fn start(
        program: &str,
        args: &[&str],
        dir: &Path,
        config: &str,
        address: SocketAddr,
    ) -> Option<Self> {
        std::fs::create_dir_all(dir).expect("create a directory");
        std::fs::write(dir.join("config"), config).expect("write the configuration");
        let process = Command::new(program)
            .args(args)
            .current_dir(dir)
            .envs(["HOME", "XDG_DATA_HOME", "XDG_CONFIG_HOME"].map(|name| (name, dir)))
            .stdin(Stdio::null())
            .stdout(Stdio::null())
            .stderr(Stdio::null())
            .spawn()
            .ok()?;
        let proxy = Self { process, address };
        let start = Instant::now();
        while TcpStream::connect(address).is_err() {
            assert!(
                start.elapsed() < START_TIMEOUT,
                "{program} did not start in time"
            );
            std::thread::sleep(Duration::from_millis(5));
        }
        Some(proxy)
    }
}

impl Drop for ExampleProxy {
    fn drop(&mut self) {
        // SIGTERM, so that nginx also ends its workers; fails if the process has already ended
        let pid = Pid::from_raw(self.process.id().cast_signed()).expect("convert the process id");
        let _ = kill_process(pid, Signal::TERM);
        let _ = self.process.wait();
    }
}

fn adapt(example: &str, replacements: &[(&str, &str)]) -> String {
    let mut config = example.to_owned();
    for (old, new) in replacements {
        assert!(config.contains(old), "the example does not contain {old}");
        config = config.replace(old, new);
    }
    config
}
