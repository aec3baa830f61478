//! Elections: answers requests for votes so that disks of any speed elect a leader.
//!
//! openraft waits for a vote for a fixed time, and its own task stands still while it writes one.
//! So the term of the election is written before openraft gets the request; `redb_log::terms` explains
//! why the vote itself need not be.

use openraft::raft::{
    TransferLeaderError, TransferLeaderRequest, TransferLeaderResponse, VoteRequest, VoteResponse,
};
use tokio::time::Instant;

use crate::Raft;
use crate::membership::requests::HANDOVER_TIMEOUT;
use crate::redb_log::LogStore;
use crate::transport::refusal::RpcRefusal;
use crate::types::{TypeConfig, Vote};

/// Writes the term of a vote to disk, unless it is there.
///
/// # Errors
/// `Internal`, if the log has failed.
pub async fn write_term(store: &LogStore, vote: &Vote) -> Result<(), RpcRefusal> {
    store
        .expect_term(vote.leader_id.term)
        .await
        .map_err(|e| RpcRefusal::internal(&e))
}

/// Tells a candidate whether this node would vote for it. Says yes only when the vote needs no
/// disk.
///
/// # Errors
/// `Internal`, if the log has failed.
pub async fn pre_vote(
    raft: &Raft,
    store: &LogStore,
    request: VoteRequest<TypeConfig>,
) -> Result<VoteResponse<TypeConfig>, RpcRefusal> {
    let vote = request.vote;
    let response = raft
        .pre_vote(request)
        .await
        .map_err(|e| RpcRefusal::internal(&e))?;
    if response.vote_granted {
        write_term(store, &vote).await?;
    }
    Ok(response)
}

/// Votes for a candidate, or refuses to. Writes the term first if this node is likely to vote in
/// it: a refused request must leave nothing on disk, because this node could not follow its leader
/// after a restart in a higher term.
///
/// # Errors
/// `Internal`, if the log has failed.
pub async fn vote(
    raft: &Raft,
    store: &LogStore,
    request: VoteRequest<TypeConfig>,
) -> Result<VoteResponse<TypeConfig>, RpcRefusal> {
    if request.leadership_transfer_from.is_some() {
        // openraft would refuse a pre-vote, because the leader is still there
        write_term(store, &request.vote).await?;
    } else {
        pre_vote(raft, store, request.clone()).await?;
    }
    raft.vote(request)
        .await
        .map_err(|e| RpcRefusal::internal(&e))
}

/// Prepares this node for an election in the next term. Stands for it if the leader has chosen this
/// node.
///
/// # Errors
/// `Internal`, if the log has failed.
pub async fn accept_transfer(
    raft: Raft,
    store: LogStore,
    request: TransferLeaderRequest<TypeConfig>,
) -> Result<TransferLeaderResponse<TypeConfig>, RpcRefusal> {
    let accept = async move {
        let next_term = request.from_leader().leader_id.term + 1;
        store
            .expect_term(next_term)
            .await
            .map_err(|e| RpcRefusal::internal(&e))?;
        let deadline = Instant::now() + HANDOVER_TIMEOUT;
        loop {
            let response = raft.handle_transfer_leader(request.clone()).await;
            match response.map_err(|e| RpcRefusal::internal(&e))? {
                // openraft has waited a little for the disk
                Err(TransferLeaderError::LogNotFlushed { .. }) if Instant::now() < deadline => {}
                response => return Ok(response),
            }
        }
    };
    // a task, because the leader stops waiting for the response before a slow disk has written
    // anything
    tokio::spawn(accept)
        .await
        .map_err(|e| RpcRefusal::internal(&e))?
}
