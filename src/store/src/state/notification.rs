//! Notification: what a record publishes to subscribers of channels and of session events. It is
//! not stored.

use std::fmt;

use bytes::Bytes;
use serde::{Deserialize, Serialize};

use super::key::Key;

/// A notification. Every node delivers it to its own subscribers.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Notification {
    Message {
        channel: Bytes,
        payload: Bytes,
    },
    Session {
        what: SessionEvent,
        user: String,
        key: Key,
    },
    /// A message of `SPUBLISH`.
    ShardMessage {
        channel: Bytes,
        payload: Bytes,
    },
    /// Names the client that made this change, because it wants no invalidation for it
    /// (`CLIENT TRACKING … NOLOOP`).
    Origin {
        tracker: u64,
    },
    /// This change has evicted keys from the cache of an app.
    Evicted {
        app: String,
        keys: u64,
    },
}

/// What happened to a user's session.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum SessionEvent {
    SignIn,
    /// The user signed out, or replaced it by a new session.
    SignOut,
    /// Its deadline passed.
    Expired,
    /// It was ended by an operator, by a change of password, or from another session of the user.
    Revoked,
}

/// Prints no contents: messages belong to apps, and session keys are secrets.
impl fmt::Debug for Notification {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Message { payload, .. } => write!(f, "Message({} bytes)", payload.len()),
            Self::Session { what, .. } => write!(f, "Session({what:?})"),
            Self::ShardMessage { payload, .. } => {
                write!(f, "ShardMessage({} bytes)", payload.len())
            }
            Self::Origin { .. } => f.write_str("Origin"),
            Self::Evicted { keys, .. } => write!(f, "Evicted({keys} keys)"),
        }
    }
}
