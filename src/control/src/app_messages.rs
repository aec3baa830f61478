//! App messages: requests about apps and personal access tokens at the control socket. `identity` has
//! what they show.

use serde::{Deserialize, Serialize};

/// A Redis client that connected without credentials. It is refused as soon as there is an app.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct UnauthenticatedRedisClient {
    /// The id of the node it is connected to.
    pub node: u64,
    pub id: u64,
    pub address: String,
    /// Set by `CLIENT SETNAME`; may be empty.
    pub name: String,
    pub command: String,
}

/// Where an app reaches the Redis port, and whether it does.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RedisUse {
    /// The host and port in its URL, or the path of a socket.
    pub address: String,
    /// Whether it has connected to any node since that started, or some node cannot tell.
    pub may_have_clients: bool,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct TokenAddRequest {
    /// E-mail address of the token's account.
    pub email: String,
    pub name: String,
    pub scopes: Vec<String>,
    /// Lifetime; `None` if the token does not expire.
    pub lifetime_ms: Option<u64>,
}
