//! Check: finds out whether a node answers through a running connector.

use std::io;
use std::time::Duration;

use sojourn_base::config::ListenAddress;
use sojourn_base::listen::ClientStream;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpStream, UnixStream};
use tokio::time::timeout;

const CHECK_TIMEOUT: Duration = Duration::from_secs(2);

/// Checks that a node answers through the connector at this address.
///
/// # Errors
/// `TimedOut` if the connector runs and no node serves. Any other if it cannot be reached.
pub async fn check(address: &ListenAddress) -> io::Result<()> {
    let ping = async {
        let mut stream = match (address, address.tcp()) {
            (ListenAddress::Unix(path), _) => ClientStream::Unix(UnixStream::connect(path).await?),
            (_, address) => ClientStream::Tcp(TcpStream::connect(address.as_slice()).await?),
        };
        stream.write_all(b"PING\r\n").await?;
        // the connector writes nothing itself, so even `NOAUTH` comes from a node
        match stream.read_u8().await? {
            b'+' | b'-' => Ok(()),
            _ => Err(io::Error::other("another program answers there")),
        }
    };
    timeout(CHECK_TIMEOUT, ping).await?
}
