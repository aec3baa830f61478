//! Copied disk: notices that this node's data is a copy of a node that still runs.
//!
//! A copy would tell the cluster that the original has moved, or serve as a second single node. A node that
//! has only moved must start, so nothing but the original's own answer is taken for a sign of a copy.

use futures_util::future::join_all;
use sojourn_base::error::Result;
use tokio::time::timeout;

use crate::context::RaftContext;
use crate::transport::join_token::JoinToken;
use crate::types::Member;

/// Whether another process has this node's key. Call it before this one answers at its cluster port.
///
/// It looks at the address in the log, if that has changed. A single node also looks at those of its token,
/// because it was probably meant to join the original.
///
/// # Errors
/// `Internal` if the log has stopped.
pub async fn is_original_running(
    context: &RaftContext,
    own: &Member,
    token: Option<&JoinToken>,
) -> Result<bool> {
    let members = context.members_in_log().await?;
    let Some((_, recorded)) = members.iter().find(|(id, _)| *id == context.id) else {
        return Ok(false);
    };
    let mut addresses = vec![&recorded.address];
    if let Some(token) = token.filter(|_| members.len() == 1) {
        addresses.extend(&token.addresses);
    }
    addresses.retain(|address| !address.is_empty() && **address != own.address);
    let limit = context.tuning.timers.answer_timeout();
    let probes = addresses
        .into_iter()
        .map(|address| timeout(limit, context.connections.find_key_at(address)));
    let mut keys = join_all(probes).await.into_iter().flatten().flatten();
    Ok(keys.any(|key| own.public_key == key))
}
