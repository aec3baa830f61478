//! Front: starts proxies; nginx, Caddy and Traefik also with the files in `cluster/examples`.

use std::io::{Read as _, Write as _};
use std::net::TcpStream;
use std::os::unix::fs::PermissionsExt;
use std::process::{Command, Stdio};

use tempfile::TempDir;

use crate::fixtures::processes::free_address;
use crate::harness::program::NodeProcess;
use crate::kit::process::Process;
use crate::kit::wait::until;

/// A proxy process in front of a service.
pub struct RunningProxy {
    pub name: &'static str,
    pub url: String,
    /// On SIGTERM, the proxy also ends its workers.
    _process: Process,
    _dir: TempDir,
}

/// The hosts that a proxy serves unless a test names others.
const HOSTS: [&str; 3] = ["app.example.com", "127.0.0.1", "localhost"];

/// A proxy that has a configuration in `cluster/examples`.
#[derive(Clone, Copy)]
pub enum ExampleProxy {
    Nginx,
    Caddy,
    Traefik,
}

impl ExampleProxy {
    /// Starts it for `hosts`, in front of the service at one address. It asks the node at the other.
    pub fn start(self, node: &str, service: &str, hosts: &[&str]) -> RunningProxy {
        self.start_with(node, service, hosts, |config| config)
    }

    /// Starts it with a changed configuration; for Traefik, that is the dynamic one.
    pub fn start_with(
        self,
        node: &str,
        service: &str,
        hosts: &[&str],
        change: impl Fn(String) -> String,
    ) -> RunningProxy {
        match self {
            Self::Nginx => start_nginx(node, service, hosts, change),
            Self::Caddy => start_caddy(node, service, hosts, change),
            Self::Traefik => start_traefik(node, service, hosts, change),
        }
    }
}

fn start_nginx(
    node: &str,
    service: &str,
    hosts: &[&str],
    change: impl Fn(String) -> String,
) -> RunningProxy {
    let dir = dir();
    let listen = free_address();
    let temp_path = dir.path().join("nginx").display().to_string();
    let config = replace_all(
        include_str!("../../../../cluster/examples/nginx-auth.conf"),
        &[
            ("127.0.0.1:3000", node),
            ("127.0.0.1:9000", service),
            ("127.0.0.1:8081", &listen),
            (
                "server_name app.example.com",
                &format!("server_name {}", hosts.join(" ")),
            ),
            (
                "$host != app.example.com",
                &format!("$host !~ ^({})$", hosts.join("|")),
            ),
            ("/tmp/sojourn-nginx-auth", &temp_path),
        ],
    );
    let file = dir.path().join("nginx.conf");
    std::fs::write(&file, change(config)).expect("write the file");
    let file = file.display().to_string();
    let prefix = dir.path().display().to_string();
    RunningProxy::run(
        "nginx",
        &["-p", &prefix, "-c", &file, "-e", "stderr"],
        (dir, listen),
    )
}

fn start_caddy(
    node: &str,
    service: &str,
    hosts: &[&str],
    change: impl Fn(String) -> String,
) -> RunningProxy {
    let dir = dir();
    let listen = free_address();
    let (_, port) = listen.split_once(':').expect("read the port");
    let sites: Vec<String> = hosts
        .iter()
        .map(|host| format!("http://{host}:{port}"))
        .collect();
    let config = replace_all(
        include_str!("../../../../cluster/examples/Caddyfile"),
        &[
            ("127.0.0.1:3000", node),
            ("127.0.0.1:9000", service),
            (
                "app.example.com {\n",
                &format!("{} {{\n\tbind 127.0.0.1\n", sites.join(", ")),
            ),
        ],
    );
    let file = dir.path().join("Caddyfile");
    std::fs::write(&file, change(config)).expect("write the file");
    let file = file.display().to_string();
    RunningProxy::run(
        "caddy",
        &["run", "--adapter", "caddyfile", "--config", &file],
        (dir, listen),
    )
}

fn start_traefik(
    node: &str,
    service: &str,
    hosts: &[&str],
    change: impl Fn(String) -> String,
) -> RunningProxy {
    let dir = dir();
    let listen = free_address();
    let rules: Vec<String> = hosts.iter().map(|host| format!("Host(`{host}`)")).collect();
    let dynamic = replace_all(
        include_str!("../../../../cluster/examples/traefik-dynamic.yml"),
        &[
            ("127.0.0.1:3000", node),
            ("127.0.0.1:9000", service),
            (
                "Host(`app.example.com`)",
                &format!("({})", rules.join(" || ")),
            ),
        ],
    );
    let config = replace_all(
        include_str!("../../../../cluster/examples/traefik.yml"),
        &[("127.0.0.1:8082", &listen), ("cluster/examples/", "")],
    );
    let config = config + "global:\n  checkNewVersion: false\n  sendAnonymousUsage: false\n";
    std::fs::write(dir.path().join("traefik-dynamic.yml"), change(dynamic))
        .expect("write the file");
    std::fs::write(dir.path().join("traefik.yml"), config).expect("write the file");
    let proxy = RunningProxy::run("traefik", &["--configFile=traefik.yml"], (dir, listen));
    let request = format!(
        "GET / HTTP/1.1\r\nHost: {}\r\nConnection: close\r\n\r\n",
        hosts[0]
    );
    until("Traefik has read its routes", || {
        !proxy.raw(&request).starts_with("HTTP/1.1 404")
    });
    proxy
}

impl RunningProxy {
    /// Starts nginx in front of the service at this address. It asks the node to authorize each
    /// request.
    pub fn nginx(node: &NodeProcess, service: &str) -> Self {
        Self::nginx_with(node, service, |config| config)
    }

    /// Starts nginx with a changed configuration.
    pub fn nginx_with(
        node: &NodeProcess,
        service: &str,
        change: impl Fn(String) -> String,
    ) -> Self {
        start_nginx(
            node.url.trim_start_matches("http://"),
            service,
            &HOSTS,
            change,
        )
    }

    /// The same as [`RunningProxy::nginx`] with Caddy.
    pub fn caddy(node: &NodeProcess, service: &str) -> Self {
        ExampleProxy::Caddy.start(node.url.trim_start_matches("http://"), service, &HOSTS)
    }

    /// The same with Traefik.
    pub fn traefik(node: &NodeProcess, service: &str) -> Self {
        ExampleProxy::Traefik.start(node.url.trim_start_matches("http://"), service, &HOSTS)
    }

    /// Sends bytes on a new connection. Returns everything that the proxy sends until it closes the
    /// connection.
    pub fn raw(&self, request: &str) -> String {
        let mut stream = TcpStream::connect(self.url.trim_start_matches("http://"))
            .expect("connect to the proxy");
        stream
            .write_all(request.as_bytes())
            .expect("send the request");
        let mut response = Vec::new();
        stream
            .read_to_end(&mut response)
            .expect("read the response");
        String::from_utf8_lossy(&response).into_owned()
    }

    /// Starts this program, and waits until it listens. `dir` contains its files.
    pub fn run(name: &'static str, args: &[&str], (dir, listen): (TempDir, String)) -> Self {
        let mut command = Command::new(name);
        command
            .args(args)
            .current_dir(dir.path())
            .env("HOME", dir.path())
            .env("XDG_DATA_HOME", dir.path());
        command
            .env("XDG_CONFIG_HOME", dir.path())
            .stdin(Stdio::null())
            .stdout(Stdio::null());
        let process = command
            .stderr(Stdio::null())
            .spawn()
            .map(Process::terminated_on_drop);
        let process = process
            .unwrap_or_else(|e| panic!("{name}: {e}\nhint: apt-get install it, as tests/all does"));
        let proxy = Self {
            name,
            url: format!("http://{listen}"),
            _process: process,
            _dir: dir,
        };
        until("the proxy listens", || TcpStream::connect(&listen).is_ok());
        proxy
    }
}

/// Creates a directory that all users can read. If nginx runs as root, its workers run as another
/// user.
pub fn dir() -> TempDir {
    let dir = tempfile::tempdir().expect("create a directory");
    std::fs::set_permissions(dir.path(), PermissionsExt::from_mode(0o755)).expect("set the mode");
    dir
}

/// Replaces each first text by the second one. Panics if the file does not contain it.
pub fn replace_all(file: &str, replacements: &[(&str, &str)]) -> String {
    replacements
        .iter()
        .fold(file.to_owned(), |config, (old, new)| {
            assert!(config.contains(old), "the file does not contain {old}");
            config.replace(old, new)
        })
}
