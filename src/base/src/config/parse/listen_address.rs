//! Listen address: where the Redis port or the Sentinel port accepts connections.
//!
//! Redis listens on both addresses of `localhost` and on Unix sockets, and apps rely on that: some
//! try only IPv6, and many PHP programs are set up with a path.

use std::fmt;
use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::path::PathBuf;

/// Longest path of a Unix socket that every system accepts.
const SOCKET_PATH_BYTES_MAX: usize = 103;

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ListenAddress {
    Tcp(SocketAddr),
    /// This port at 127.0.0.1, and at ::1 if the machine has IPv6.
    Localhost(u16),
    /// The path of a Unix socket.
    Unix(PathBuf),
}

impl ListenAddress {
    /// That of `redis.listen = "auto"`. Not 6379: a Redis server still needs that while its apps move.
    pub const AUTOMATIC_REDIS: Self =
        Self::Tcp(SocketAddr::new(IpAddr::V4(Ipv4Addr::LOCALHOST), 3003));

    /// Reads an address with a port.
    pub(crate) fn parse_tcp(text: &str) -> Result<Self, String> {
        let address = parse_address(text)?;
        if text.starts_with("localhost:") {
            Ok(Self::Localhost(address.port()))
        } else {
            Ok(Self::Tcp(address))
        }
    }

    /// Reads an address with a port, or an absolute path.
    ///
    /// # Errors
    /// A hint, which may be empty.
    pub fn parse(text: &str) -> Result<Self, String> {
        if !text.starts_with('/') {
            return Self::parse_tcp(text);
        }
        if text.len() > SOCKET_PATH_BYTES_MAX {
            return Err(format!(
                "choose a path of at most {SOCKET_PATH_BYTES_MAX} bytes"
            ));
        }
        Ok(Self::Unix(text.into()))
    }

    /// The address for TCP; of `localhost` the one for IPv4.
    pub fn tcp(&self) -> Option<SocketAddr> {
        match self {
            Self::Tcp(address) => Some(*address),
            Self::Localhost(port) => Some((Ipv4Addr::LOCALHOST, *port).into()),
            Self::Unix(_) => None,
        }
    }

    /// Whether only this machine can connect.
    pub fn is_local(&self) -> bool {
        self.tcp()
            .is_none_or(|address| address.ip().to_canonical().is_loopback())
    }
}

impl fmt::Display for ListenAddress {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Tcp(address) => write!(f, "{address}"),
            Self::Localhost(port) => write!(f, "localhost:{port}"),
            Self::Unix(path) => write!(f, "{}", path.display()),
        }
    }
}

/// Reads an IP address or `localhost` with a port. The error is a hint, and may be empty.
pub(crate) fn parse_address(text: &str) -> Result<SocketAddr, String> {
    let loopback = text
        .strip_prefix("localhost:")
        .map(|port| format!("127.0.0.1:{port}"));
    loopback
        .as_deref()
        .unwrap_or(text)
        .parse()
        .map_err(|_| match text.strip_prefix(':') {
            Some(port) => format!("write \"0.0.0.0:{port}\" to listen on every address"),
            None if text.parse::<IpAddr>().is_ok() => "add a port".into(),
            None if text.parse::<u16>().is_ok() => format!("write \"127.0.0.1:{text}\""),
            None => String::new(),
        })
}
