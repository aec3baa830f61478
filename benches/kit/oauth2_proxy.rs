//! oauth2-proxy: a peer for session checks. It keeps the session in an encrypted cookie, so a check
//! needs no server beside it.
//!
//! The user signs in with a password from a file. The provider is never asked.

use std::net::{SocketAddr, TcpStream};
use std::path::Path;
use std::process::{Command, Stdio};

use super::node::reply;
use super::shared::ports::free_address;
use super::shared::process::Process;
use super::shared::wait::until;

/// Printed if the program is not installed.
pub const MISSING: &str =
    "  no oauth2-proxy on this machine\n  hint: github.com/oauth2-proxy/oauth2-proxy/releases\n";
/// The SHA-1 of `secret`, as `htpasswd -s` writes it.
const PASSWORD_FILE: &str = "ada:{SHA}5en6G6MezRroT3XKqkdPOmY/BfQ=\n";

/// A running oauth2-proxy; killed when dropped.
pub struct Oauth2Proxy {
    _process: Process,
    pub address: SocketAddr,
}

impl Oauth2Proxy {
    /// Starts it in `dir`, without log lines for requests; `None` if it is not installed.
    pub fn start(dir: &Path, flags: &[&str]) -> Option<Self> {
        std::fs::create_dir_all(dir).expect("create a directory");
        let passwords = dir.join("passwords");
        std::fs::write(&passwords, PASSWORD_FILE).expect("write the password file");
        let address = free_address();
        let process = Command::new("oauth2-proxy")
            .args(["--http-address", &address.to_string()])
            .args(["--provider", "github", "--client-id", "bench"])
            .args(["--client-secret", "bench", "--email-domain", "*"])
            .args(["--cookie-secret", "0123456789abcdef0123456789abcdef"])
            .args(["--cookie-secure=false", "--set-xauthrequest"])
            .args(["--reverse-proxy", "--request-logging=false"])
            .args(["--auth-logging=false", "--standard-logging=false"])
            .args(flags)
            .arg("--htpasswd-file")
            .arg(&passwords)
            .stdin(Stdio::null())
            .stdout(Stdio::null())
            .stderr(Stdio::null())
            .spawn()
            .map(Process::killed_on_drop)
            .ok()?;
        until("oauth2-proxy listens", || {
            TcpStream::connect(address).is_ok()
        });
        Some(Self {
            _process: process,
            address,
        })
    }

    /// Signs the user in, and returns their cookie.
    pub fn sign_in(&self) -> String {
        let form = "username=ada&password=secret&rd=/";
        let request = format!(
            "POST /oauth2/sign_in HTTP/1.1\r\nhost: localhost\r\nconnection: close\r\n\
             content-type: application/x-www-form-urlencoded\r\ncontent-length: {}\r\n\r\n{form}",
            form.len()
        );
        let reply = reply(self.address, &request).expect("read the response");
        let cookie = reply
            .lines()
            .find_map(|line| line.strip_prefix("Set-Cookie: "));
        let value = cookie.and_then(|cookie| cookie.split(';').next());
        value.expect("find the cookie").to_owned()
    }
}
