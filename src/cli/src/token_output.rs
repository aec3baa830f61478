//! What the commands for join tokens and connector tokens share.

use std::io::{self, Write};
use std::net::SocketAddr;
use std::path::Path;

use sojourn_control::protocol::Password;
use sojourn_node::private_file::PrivateFile;

use crate::Failure;

/// Whether only this machine can reach `host:port`.
pub fn is_loopback(address: &str) -> bool {
    let socket = address.parse::<SocketAddr>();
    socket.is_ok_and(|socket| socket.ip().is_loopback()) || address.starts_with("localhost:")
}

/// Replaces the file in one step: nodes with `--founder` may be waiting for it.
pub fn write_token(
    kind: &str,
    token: &Password,
    path: &Path,
    out: &mut dyn Write,
) -> Result<(), Failure> {
    let write = || -> io::Result<()> {
        let mut file = PrivateFile::create(path)?;
        writeln!(file, "{}", token.0)?;
        file.persist()
    };
    write().map_err(|e| {
        Failure::because(
            format!("cannot write {}", path.display()),
            e,
            "the directory must exist, and this user must be allowed to write there",
        )
    })?;
    Ok(writeln!(out, "the {kind} is in {}", path.display())?)
}
