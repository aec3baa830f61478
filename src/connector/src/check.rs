//! Check: finds out whether a node answers through a running connector.
//!
//! A node's own Redis port may have the connector's address, and only the node knows by which way a command
//! has come. So the check sends a `PING` with a question, which a node answers without a password.

use std::io;
use std::time::Duration;

use sojourn_base::config::ListenAddress;
use sojourn_base::listen::ClientStream;
use tokio::io::{AsyncBufReadExt as _, AsyncReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::{TcpStream, UnixStream};
use tokio::time::timeout;

const CHECK_TIMEOUT: Duration = Duration::from_secs(2);
const LINE_BYTES_MAX: u64 = 1 << 10;

/// The argument of the `PING`.
pub const QUESTION: &str = "sojourn-route";

/// Who has answered a check.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Route {
    /// A node, through a connector.
    Connector,
    /// A node, at its own Redis port.
    Direct,
}

/// What a node replies to the [`QUESTION`].
pub fn answer(is_behind_connector: bool) -> &'static str {
    if is_behind_connector {
        "connector"
    } else {
        "direct"
    }
}

/// Asks who answers at this address.
///
/// # Errors
/// `TimedOut` if a connector runs and no node serves. Any other if neither can be reached.
pub async fn check(address: &ListenAddress) -> io::Result<Route> {
    timeout(CHECK_TIMEOUT, find_route(address)).await?
}

async fn find_route(address: &ListenAddress) -> io::Result<Route> {
    let mut stream = BufReader::new(match (address, address.tcp()) {
        (ListenAddress::Unix(path), _) => ClientStream::Unix(UnixStream::connect(path).await?),
        (_, address) => ClientStream::Tcp(TcpStream::connect(address.as_slice()).await?),
    });
    let reply = ask(&mut stream, &format!("PING {QUESTION}")).await?;
    if reply.strip_prefix('+') == Some(answer(true)) {
        return Ok(Route::Connector);
    }
    // every node names one of its settings in this error, and Redis does not
    if !ask(&mut stream, "SENTINEL")
        .await
        .is_ok_and(|error| error.contains("redis.sentinel_listen"))
    {
        return Err(io::Error::other("another program answers there"));
    }
    Ok(Route::Direct)
}

/// Returns the last line of the reply, which is a status, an error or a short text.
async fn ask(stream: &mut BufReader<ClientStream>, command: &str) -> io::Result<String> {
    stream
        .write_all(format!("{command}\r\n").as_bytes())
        .await?;
    let mut lines = stream.take(LINE_BYTES_MAX).lines();
    let line = match lines.next_line().await? {
        Some(length) if length.starts_with('$') => lines.next_line().await?,
        line => line,
    };
    line.ok_or_else(|| io::Error::other("the connection was closed"))
}
