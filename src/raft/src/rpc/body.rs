//! Body: reads requests from peers, within limits of size and time.
//!
//! A snapshot is written to a temporary file, which is removed unless the snapshot is installed.

use std::io;
use std::path::{Path, PathBuf};
use std::time::Duration;

use bytes::Buf as _;
use http_body_util::{BodyExt as _, LengthLimitError, Limited};
use hyper::StatusCode;
use serde::de::DeserializeOwned;
use sojourn_store::state::codec;
use tokio::io::AsyncWriteExt as _;
use tokio::time::timeout;

use crate::hand_off::hand_off_if_long;
use crate::stable::Stable;
use crate::transport::opener::RpcBody;
use crate::transport::refusal::RpcRefusal;
use crate::types::{SnapshotMeta, Vote};

/// Most bytes of the header of a snapshot.
const HEADER_BYTES_MAX: u32 = 1 << 20;

/// How long a request without log entries may take to arrive, and how long a snapshot may pause.
const READ_TIMEOUT: Duration = Duration::from_secs(20);

/// The vote of the leader, what its snapshot contains, and how long its records of leases still run.
pub type SnapshotHeader = (Stable<(Vote, SnapshotMeta)>, Duration);

/// A temporary file, removed on drop unless it was renamed.
#[derive(Debug)]
pub struct TempFile(pub PathBuf);

impl Drop for TempFile {
    fn drop(&mut self) {
        // fails for an installed snapshot, which was renamed
        let _ = std::fs::remove_file(&self.0);
    }
}

/// Writes a snapshot to `path`, syncs it to disk, and returns its header.
pub async fn receive_snapshot(mut body: RpcBody, path: &Path) -> io::Result<SnapshotHeader> {
    let mut header = Vec::new();
    let mut header_end = None;
    let mut file = tokio::fs::File::create(path).await?;
    let timed_out = |_| io::Error::from(io::ErrorKind::TimedOut);
    while let Some(frame) = timeout(READ_TIMEOUT, body.frame())
        .await
        .map_err(timed_out)?
    {
        let Ok(mut data) = frame.map_err(io::Error::other)?.into_data() else {
            continue;
        };
        while !data.is_empty() {
            let missing = header_end.unwrap_or(4_usize).saturating_sub(header.len());
            if missing > 0 {
                let taken = missing.min(data.len());
                header.extend_from_slice(&data[..taken]);
                data.advance(taken);
            } else {
                file.write_all(&data).await?;
                break;
            }
            if header_end.is_none() && header.len() == 4 {
                let length = u32::from_le_bytes([header[0], header[1], header[2], header[3]]);
                if length == 0 || length > HEADER_BYTES_MAX {
                    return Err(io::Error::new(
                        io::ErrorKind::InvalidData,
                        "the snapshot's header has an invalid length",
                    ));
                }
                header_end = Some(4 + length as usize);
            }
        }
    }
    file.sync_all().await?;
    if header_end != Some(header.len()) {
        return Err(io::Error::new(
            io::ErrorKind::UnexpectedEof,
            "the snapshot ended in its header",
        ));
    }
    codec::decode(&header[4..])
}

/// Reads and decodes a request of at most `bytes_max` bytes.
pub async fn decode_body<T: DeserializeOwned>(
    body: RpcBody,
    bytes_max: usize,
) -> Result<T, RpcRefusal> {
    decode_body_within(body, bytes_max, READ_TIMEOUT).await
}

/// Like [`decode_body`], with another time limit.
pub async fn decode_body_within<T: DeserializeOwned>(
    body: RpcBody,
    bytes_max: usize,
    limit: Duration,
) -> Result<T, RpcRefusal> {
    let malformed = |why: String| RpcRefusal {
        status: StatusCode::BAD_REQUEST,
        reason: why,
    };
    let mut body = match timeout(limit, Limited::new(body, bytes_max).collect()).await {
        Ok(Ok(body)) => body.aggregate(),
        Ok(Err(e)) if e.is::<LengthLimitError>() => {
            let why = format!("the request has more than {bytes_max} bytes");
            return Err(RpcRefusal {
                status: StatusCode::PAYLOAD_TOO_LARGE,
                reason: why,
            });
        }
        Ok(Err(e)) => return Err(malformed(e.to_string())),
        Err(_) => {
            return Err(RpcRefusal {
                status: StatusCode::REQUEST_TIMEOUT,
                reason: "the request took too long".into(),
            });
        }
    };
    let bytes = body.remaining();
    hand_off_if_long(bytes, || codec::decode(&body.copy_to_bytes(bytes)))
        .map_err(|e| malformed(e.to_string()))
}
