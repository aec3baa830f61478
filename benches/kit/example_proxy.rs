//! Example proxy: nginx or Caddy with its file from `cluster/examples`, for the host `app.example.com`.
//!
//! nginx can also run without forward auth, as the fastest proxy to compare with.

use std::net::{SocketAddr, TcpStream};
use std::path::Path;
use std::process::{Command, Stdio};

use super::http2::Certificate;
use super::shared::ports::free_address;
use super::shared::process::Process;
use super::shared::wait::until;

/// By default, nginx closes a connection after 1,000 requests.
const NO_LIMIT: &str = "keepalive_requests 100000000;";
/// By default, nginx writes a large response to the disk if its client is slower than the upstream.
const NO_FILES: &str = "proxy_max_temp_file_size 0;";
const NGINX_ARGS: [&str; 6] = ["-p", ".", "-c", "config", "-e", "stderr"];

/// A running proxy; stopped when dropped.
pub struct ExampleProxy {
    /// On SIGTERM, nginx also ends its workers.
    _process: Process,
    pub address: SocketAddr,
}

impl ExampleProxy {
    /// Starts nginx in `dir`; `None` if it is not installed.
    pub fn nginx(
        dir: &Path,
        node: SocketAddr,
        service: SocketAddr,
        tls: Option<&Certificate>,
    ) -> Option<Self> {
        let address = free_address();
        let (flags, certificate) = nginx_tls(tls);
        let settings = format!("access_log off; {NO_LIMIT} {NO_FILES} {certificate}");
        let config = adapt(
            include_str!("../../cluster/examples/nginx-auth.conf"),
            &[
                ("127.0.0.1:3000", &node.to_string()),
                (
                    "server 127.0.0.1:9000;",
                    &format!("server {service}; keepalive 32;"),
                ),
                ("keepalive 32;", &format!("keepalive 32; {NO_LIMIT}")),
                ("access_log off;", &settings),
                ("daemon off;", "daemon off; worker_processes auto;"),
                (
                    "listen 127.0.0.1:8081",
                    &format!("listen {address} {flags}"),
                ),
                ("default_server", "default_server reuseport"),
                ("/tmp/sojourn-nginx-auth", "nginx"),
            ],
        );
        Self::start("nginx", &NGINX_ARGS, dir, &config, address)
    }

    /// Starts an nginx that checks nothing, and names the same user in each request.
    pub fn unchecked_nginx(
        dir: &Path,
        service: SocketAddr,
        tls: Option<&Certificate>,
    ) -> Option<Self> {
        let address = free_address();
        let (flags, certificate) = nginx_tls(tls);
        let config = format!(
            "daemon off; worker_processes auto; pid nginx.pid; events {{}}
            http {{
                access_log off; {NO_LIMIT} {NO_FILES} {certificate}
                client_body_temp_path temp; proxy_temp_path temp; fastcgi_temp_path temp;
                uwsgi_temp_path temp; scgi_temp_path temp;
                upstream service {{ server {service}; keepalive 32; {NO_LIMIT} }}
                server {{
                    listen {address} {flags} reuseport;
                    proxy_buffer_size 32k;
                    proxy_buffers 8 32k;
                    proxy_http_version 1.1;
                    proxy_set_header Connection '';
                    proxy_set_header Host $host;
                    proxy_set_header X-Forwarded-For $remote_addr;
                    proxy_set_header X-Forwarded-Proto $scheme;
                    proxy_set_header Remote-User anyone;
                    location / {{ proxy_pass http://service; }}
                }}
            }}"
        );
        Self::start("nginx", &NGINX_ARGS, dir, &config, address)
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
            .map(Process::terminated_on_drop)
            .ok()?;
        until(&format!("{program} listens"), || {
            TcpStream::connect(address).is_ok()
        });
        Some(Self {
            _process: process,
            address,
        })
    }
}

/// The flags of `listen`, and the directives of the `http` block.
fn nginx_tls(tls: Option<&Certificate>) -> (&'static str, String) {
    let Some(Certificate { cert, key }) = tls else {
        return ("", String::new());
    };
    let files = format!("ssl_certificate '{cert}'; ssl_certificate_key '{key}';");
    ("ssl http2", format!("ssl_protocols TLSv1.3; {files}"))
}

fn adapt(example: &str, replacements: &[(&str, &str)]) -> String {
    let mut config = example.to_owned();
    for (old, new) in replacements {
        assert!(config.contains(old), "the example does not contain {old}");
        config = config.replace(old, new);
    }
    config
}
