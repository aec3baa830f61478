//! Refusal: why this node has rejected a request of another node.
//!
//! The status tells the caller's program what to do, and the reason its operator.

use bytes::Bytes;
use hyper::StatusCode;

/// The encoded response to a request, or why it was rejected.
pub type RpcResult = Result<Bytes, RpcRefusal>;

/// A rejected request. It had no effect.
#[derive(Debug)]
pub struct RpcRefusal {
    pub status: StatusCode,
    pub reason: String,
}

impl RpcRefusal {
    /// The caller may not do this. The refusal is logged, and the caller's authorization is checked
    /// again.
    pub fn forbidden(reason: String) -> Self {
        Self {
            status: StatusCode::FORBIDDEN,
            reason,
        }
    }

    /// Not possible at the moment; the caller may retry.
    pub fn unavailable(why: &dyn std::fmt::Display) -> Self {
        Self {
            status: StatusCode::SERVICE_UNAVAILABLE,
            reason: why.to_string(),
        }
    }

    /// An internal error of this node.
    pub fn internal(why: &dyn std::fmt::Display) -> Self {
        Self {
            status: StatusCode::INTERNAL_SERVER_ERROR,
            reason: why.to_string(),
        }
    }
}

pub fn to_status_and_body(result: RpcResult) -> (StatusCode, Bytes) {
    match result {
        Ok(body) => (StatusCode::OK, body),
        Err(refusal) => (refusal.status, Bytes::from(refusal.reason)),
    }
}
