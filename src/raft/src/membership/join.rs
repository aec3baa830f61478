//! Join: how a new node becomes a member of an existing cluster.
//!
//! 1. The node creates its log, and with it its id and key.
//! 2. It connects with the token's key, and binds one use of the token to its own key.
//! 3. It connects with its own key, gets the cluster's secret, and opens its cluster port.
//! 4. It asks to become a member.
//!
//! Any member can serve any step, so each request goes to the token's addresses in the order in which they answer.
//!
//! A node that crashes before step 4 leaves no entry in the membership, and can continue with the
//! key to which the token is bound. A data directory that was made to join never founds a cluster
//! of its own.

use std::net::SocketAddr;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use futures_util::StreamExt as _;
use futures_util::stream::FuturesUnordered;
use hyper::HeaderMap;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use sojourn_base::error::{Error, Hinted, Result};
use tokio::time::{sleep, timeout};

use crate::redb_log::{LogStore, NodeIdentity, log_path};
use crate::rpc::routes;
use crate::transport::connection::{CallError, PeerConnection};
use crate::transport::format_headers::FormatHeaders;
use crate::transport::join_token::JoinToken;
use crate::transport::keys::{Ed25519PublicKey, PrivateKey};
use crate::transport::opener::{LinkTimers, Opener, PeerEndpoint};
use crate::transport::tls::{self, Dialer};
use crate::types::{Member, NodeId};
use crate::{io_error, run_blocking};

/// How long a node that the token names may take to answer.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(15);
/// How long the nodes that answer get to replace a leader that does not.
const ELECTION_PAUSE: Duration = Duration::from_secs(2);

/// What a node that may join learns about the cluster. Never printed.
#[derive(Clone, Serialize, Deserialize)]
pub struct JoinInfo {
    pub secret: String,
    /// The cluster's id.
    pub cluster: [u8; 16],
}

/// The request of a node to become a member.
#[derive(Clone, Serialize, Deserialize)]
pub struct JoinRequest {
    pub id: NodeId,
    pub member: Member,
    /// The certificate authority that follows from the secret that the node got.
    pub authority: Ed25519PublicKey,
}

/// Creates the log of a node that joins with this token, unless it exists, and returns the
/// cluster's secret.
///
/// # Errors
/// `Conflict` when the directory belongs to another cluster; `Unavailable` and `Forbidden` from the
/// cluster; `Internal` when the disk fails.
pub async fn prepare_join(dir: &Path, token: &JoinToken) -> Result<String> {
    let identity = if log_path(dir).exists() {
        open_identity(dir, None).await?
    } else {
        let cluster = ask_cluster_id(token).await?;
        let identity = open_identity(dir, Some(NodeIdentity::generate_joiner(cluster))).await?;
        bind_token(token, &PrivateKey::from_seed(&identity.seed)).await?;
        identity
    };
    let own = PrivateKey::from_seed(&identity.seed);
    if identity.is_joiner {
        let info: JoinInfo = call_bound(token, &own, routes::JOIN_INFO, &()).await?;
        if info.cluster == identity.cluster {
            return Ok(info.secret);
        }
    }
    Err(Error::Conflict(
        "the data directory holds a node of another cluster\nhint: a node joins with an empty data directory".into(),
    ))
}

/// Succeeds only for a token that is valid, and costs it no use.
pub(super) async fn ask_cluster_id(token: &JoinToken) -> Result<[u8; 16]> {
    call_token_node(token, &token.private_key(), routes::CLUSTER_ID, &()).await
}

/// Whether the log in `dir` was created to join an existing cluster.
///
/// # Errors
/// `Internal` when it cannot be read.
pub async fn was_made_to_join(dir: &Path) -> Result<bool> {
    open_identity(dir, None)
        .await
        .map(|identity| identity.is_joiner)
}

/// Reads the identity of the node in `dir`. With `new`, creates a log with that identity if there
/// is none.
pub(super) async fn open_identity(dir: &Path, new: Option<NodeIdentity>) -> Result<NodeIdentity> {
    let file = log_path(dir);
    let open = move || match new {
        Some(identity) => LogStore::open_with_identity(file, identity),
        None => LogStore::open(file),
    };
    let store = run_blocking(open).await?;
    let identity = store.identity();
    store.close().await.map_err(io_error)?;
    Ok(identity)
}

/// Asks the cluster to make this node a member.
pub(crate) async fn request_membership(
    token: &JoinToken,
    own: &PrivateKey,
    request: &JoinRequest,
) -> Result<()> {
    call_bound(token, own, routes::JOIN, request).await
}

/// Binds one use of the token to this node's key.
async fn bind_token(token: &JoinToken, own: &PrivateKey) -> Result<()> {
    let token_key = token.private_key();
    let Err(error) =
        call_token_node::<_, ()>(token, &token_key, routes::BIND_TOKEN, &own.public_key()).await
    else {
        return Ok(());
    };
    // one node may have bound the last use without confirming it, and the others then refuse the token
    let info = call_token_node::<_, JoinInfo>(token, own, routes::JOIN_INFO, &()).await;
    info.map(drop).map_err(|_| error)
}

/// Sends a request with this node's own key, and binds the token to the key only if that is
/// refused.
///
/// When a node continues after a crash, the token is bound to it already and may have no use left.
async fn call_bound<Q: Serialize, A: DeserializeOwned>(
    token: &JoinToken,
    own: &PrivateKey,
    route: &str,
    request: &Q,
) -> Result<A> {
    let error = match call_token_node(token, own, route, request).await {
        Ok(response) => return Ok(response),
        Err(error) => error,
    };
    bind_token(token, own).await.map_err(|_| error)?;
    call_token_node(token, own, route, request).await
}

/// Sends a request with this key to the nodes that the token names, until one carries it out. A single
/// refusal is not final, because that node may be behind or cut off.
///
/// If one is cut off, the others are asked twice. It may have been the leader, and they learn of its last
/// commits, such as this token, only from the next one.
async fn call_token_node<Q: Serialize, A: DeserializeOwned>(
    token: &JoinToken,
    key: &PrivateKey,
    route: &str,
    request: &Q,
) -> Result<A> {
    let mut dialer = tls::build_joining_dialer(&token.authority, key)?;
    dialer.proxy.clone_from(&token.proxy);
    let is_cut_off = |(_, error): &(&str, CallError)| {
        matches!(error, CallError::NotSent(_) | CallError::Unavailable(_))
    };
    let mut failures = match call_any(&token.addresses, &dialer, route, request).await {
        Ok(response) => return Ok(response),
        Err(failures) => failures,
    };
    if failures.iter().any(is_cut_off) && !failures.iter().all(is_cut_off) {
        sleep(ELECTION_PAUSE).await;
        failures = match call_any(&token.addresses, &dialer, route, request).await {
            Ok(response) => return Ok(response),
            Err(failures) => failures,
        };
    }
    // the node that was reached best knows most about the cause
    let best = failures.into_iter().min_by_key(|(_, error)| match error {
        CallError::Refused { .. } => 0,
        CallError::Unavailable(_) => 1,
        CallError::OutcomeUnknown(_) => 2,
        CallError::Untrusted(_) => 3,
        CallError::NotSent(_) => 4,
    });
    let (address, error) =
        best.ok_or_else(|| Error::Internal("the join token has no address".into()))?;
    Err(explain_failure(token, address, error))
}

/// Returns the first success, or else the failure at each address.
async fn call_any<'a, Q: Serialize, A: DeserializeOwned>(
    addresses: &'a [String],
    dialer: &Dialer,
    route: &str,
    request: &Q,
) -> Result<A, Vec<(&'a str, CallError)>> {
    let mut openings = FuturesUnordered::new();
    for address in addresses {
        openings.push(connect(address, dialer.clone()));
    }
    let mut failures = Vec::new();
    while let Some((address, opened)) = openings.next().await {
        let answer = match opened {
            Ok(connection) => {
                let answer = timeout(RESPONSE_TIMEOUT, connection.call(route, request)).await;
                match answer {
                    // a node closes the connection of an invalid token only after the handshake
                    Ok(Err(CallError::NotSent(_))) | Err(_) => {
                        Err(CallError::OutcomeUnknown(address.to_owned()))
                    }
                    Ok(answer) => answer,
                }
            }
            Err(error) => Err(error),
        };
        match answer {
            Ok(response) => return Ok(response),
            Err(error) => failures.push((address, error)),
        }
    }
    Err(failures)
}

async fn connect(address: &str, dialer: Dialer) -> (&str, Result<Arc<PeerConnection>, CallError>) {
    let endpoint = PeerEndpoint {
        address: address.to_owned(),
        key: None,
    };
    // the cluster refuses this node if it writes a newer format than this program reads
    let formats = FormatHeaders::without_data();
    let timers = LinkTimers::answering_within(RESPONSE_TIMEOUT / 2);
    let opener = Opener::new(endpoint, dialer, timers);
    let connection = PeerConnection::new(opener, HeaderMap::new(), formats);
    let opened = connection.open().await;
    (address, opened.map(|_| connection))
}

fn explain_failure(token: &JoinToken, address: &str, error: CallError) -> Error {
    let hint = "check that the node runs; if the token was used or has expired, `sojourn cluster token` prints a new one";
    let why = match error {
        CallError::Refused { reason, .. } => {
            return Error::Forbidden(format!("the cluster refused: {reason}").into());
        }
        CallError::Untrusted(_) => {
            let why = format!(
                "{address} belongs to another cluster than the token, or the cluster's secret was rotated after the \
                 token was made\nhint: `sojourn cluster token` prints a new one; if that is an HTTPS port, its node \
                 needs cluster.accept_on_https"
            );
            return Error::Forbidden(why.into());
        }
        CallError::Unavailable(reason) => {
            let hint = "the cluster may have no quorum; run `sojourn status` on a member, and start this node again";
            Hinted::parse(reason).or_hint(hint).to_string()
        }
        CallError::NotSent(_) => format!(
            "{error}\nhint: {}; also {hint}; if the nodes were replaced, name a present one in cluster.peers",
            explain_how_to_reach(token, address)
        ),
        CallError::OutcomeUnknown(_) => format!("{error}\nhint: {hint}"),
    };
    Error::Unavailable(format!("this node cannot join the cluster: {why}"))
}

/// What to check if no connection reaches a node that the token names.
fn explain_how_to_reach(token: &JoinToken, address: &str) -> &'static str {
    let is_loopback = match address.parse::<SocketAddr>() {
        Ok(address) => address.ip().to_canonical().is_loopback(),
        Err(_) => address.starts_with("localhost:"),
    };
    if is_loopback {
        "the token has a loopback address, which no other machine reaches: on the node that created it, set \
         cluster.listen or cluster.advertise to a reachable one, restart it, and create a new token"
    } else if token.proxy.is_some() {
        "outbound.proxy must allow CONNECT to this address; if it allows only port 443, see cluster.accept_on_https"
    } else {
        "if a firewall allows only port 443 or an HTTP proxy, see cluster.accept_on_https and cluster.use_outbound_proxy"
    }
}
