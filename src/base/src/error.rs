//! Error: everything that can go wrong, sorted by what the caller can do about it.
//!
//! `identity`, `keyspace` and `raft` return these errors. `web` translates them into an HTTP
//! status, `keyspace::error_reply` into a Redis error, and `control` into a message for the command
//! line. `Internal` is logged there, once. If the leader refuses an operation, that is an
//! `Outcome`, not an error.

mod hinted;
mod object_kind;
pub mod shell_word;

use std::fmt::Display;
use std::io;

use crate::text::Text;
pub use hinted::Hinted;
pub use object_kind::ObjectKind;

/// The result of an operation.
pub type Result<T, E = Error> = std::result::Result<T, E>;

/// Why an operation failed. Messages are lower-case fragments, except those of `Invalid` and
/// `BadRequest`: these are whole sentences, which the sender of the input reads. A message that a
/// page shows is a named [`Text`], and also a whole sentence.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// The input cannot be parsed: wrong format, wrong type, or missing. HTTP 400.
    #[error("{0}")]
    BadRequest(Text),
    /// The caller is not signed in. HTTP 401.
    #[error("not signed in")]
    NotSignedIn,
    /// The e-mail address or the password is wrong. The answer hides which. HTTP 401.
    #[error("invalid credentials")]
    InvalidCredentials,
    /// The token is invalid or has expired. HTTP 401.
    #[error("the token is invalid or has expired")]
    InvalidToken,
    /// The token works only once its owner has a second factor. HTTP 401.
    #[error(
        "the token's owner has no second factor, which users.mfa requires; the token works once they add one"
    )]
    TokenNeedsFactor,
    /// The caller is signed in but lacks the permission. HTTP 403.
    #[error("{0}")]
    Forbidden(Text),
    /// The user must first re-authenticate, because their last authentication is too old. HTTP 403.
    #[error("a recent proof of who you are is required")]
    StepUpRequired,
    /// The object does not exist, or belongs to another user. HTTP 404.
    #[error("{0} not found")]
    NotFound(ObjectKind),
    /// The current state does not allow it, for example because an address is taken. HTTP 409.
    #[error("{0}")]
    Conflict(Text),
    /// The input breaks a rule; `field` names what to change. HTTP 422.
    #[error("{message}")]
    Invalid { field: &'static str, message: Text },
    /// Too many attempts. HTTP 429.
    #[error("too many attempts, try again in {retry_after_secs} s")]
    RateLimited { retry_after_secs: u64 },
    /// The store has reached `memory_max`; nothing was changed. HTTP 503.
    #[error("the session store is full")]
    Full,
    /// The client's sessions have reached the share of one address or account; nothing was changed.
    /// HTTP 429: a load balancer would take 503 for a fault of the node.
    #[error("this client's sessions have reached their memory limit")]
    ClientQuotaExceeded,
    /// The operation was not carried out and may be sent again. HTTP 503 with `Retry-After`.
    #[error("not done: {0}")]
    Unavailable(String),
    /// The operation may have been carried out. HTTP 504; it is never retried for the caller.
    #[error("outcome unknown")]
    OutcomeUnknown,
    /// A disk or a quota is full. A node that ends with this starts again when there is room. For
    /// clients it is the same as `Internal`.
    #[error("{0}")]
    DiskFull(String),
    /// A bug or a failure of the machine. HTTP 500; the detail goes to the log, not to the caller.
    #[error("{0}")]
    Internal(String),
}

impl Error {
    /// An internal error with the text `context: cause`.
    pub fn internal(context: &str, cause: impl Display) -> Self {
        Self::Internal(format!("{context}: {cause}"))
    }

    /// `DiskFull` or `Internal` with this message, by the kind of `cause`.
    pub fn from_io(cause: &io::Error, message: String) -> Self {
        if is_disk_full(cause) {
            Self::DiskFull(message)
        } else {
            Self::Internal(message)
        }
    }

    /// The error of a request that fails after an earlier write of it took effect: then "not done"
    /// would be wrong.
    #[must_use]
    pub fn after_earlier_write(self) -> Self {
        match self {
            Self::Unavailable(_) | Self::Full => Self::OutcomeUnknown,
            other => other,
        }
    }
}

/// Whether an operation has failed because a disk or a quota is full.
pub fn is_disk_full(error: &io::Error) -> bool {
    matches!(
        error.kind(),
        io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded
    )
}
