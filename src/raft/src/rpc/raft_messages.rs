//! Raft messages: the layouts of openraft's requests and responses between nodes.
//!
//! Nodes of different versions exchange them during a rolling upgrade, so a test pins their bytes.

use openraft::raft::{
    AppendEntriesRequest, AppendError, AppendResult, ConflictHint, TransferLeaderError,
    TransferLeaderRequest, VoteRequest, VoteResponse,
};
use serde::{Deserialize, Serialize};

use crate::stable::{Stable, StableLayout};
use crate::types::{LogEntry, LogId, NodeId, SnapshotMeta, StoredMembership, TypeConfig, Vote};

pub type AppendRequest = AppendEntriesRequest<TypeConfig>;

/// A position in the log; `None` is before the first entry.
type Position = Stable<Option<LogId>>;

impl StableLayout for AppendRequest {
    type Layout = (Stable<Vote>, Position, Vec<Stable<LogEntry>>, Position);

    fn to_layout(&self) -> Self::Layout {
        (
            Stable(self.vote),
            Stable(self.prev_log_id),
            self.entries.iter().cloned().map(Stable).collect(),
            Stable(self.leader_commit),
        )
    }

    fn from_layout((vote, previous, entries, committed): Self::Layout) -> Option<Self> {
        Some(Self {
            vote: vote.0,
            prev_log_id: previous.0,
            entries: entries.into_iter().map(|entry| entry.0).collect(),
            leader_commit: committed.0,
        })
    }
}

/// A follower's answer to an [`AppendRequest`].
#[derive(Debug, Serialize, Deserialize)]
pub enum AppendResponse {
    Success,
    /// The follower has the entries up to this one.
    PartialSuccess(Position),
    /// The follower lacks the entry before those of the request.
    Conflict,
    HigherVote(Stable<Vote>),
    /// A conflict, with entries that the follower has. They save the leader a binary search, in
    /// which each step is a round trip.
    ConflictWithHint(Vec<Stable<LogId>>),
}

impl AppendResponse {
    pub fn new(result: AppendResult<TypeConfig>) -> Self {
        match result {
            Ok(_) => Self::Success,
            Err(AppendError::Conflict {
                hint: Some(hint), ..
            }) => Self::ConflictWithHint(hint.log_ids.into_iter().map(Stable).collect()),
            Err(AppendError::Conflict { .. }) => Self::Conflict,
            Err(AppendError::HigherVote(vote)) => Self::HigherVote(Stable(vote)),
        }
    }

    /// `None` for a conflict at the start of the log, where none is possible.
    pub fn into_result(self, request: &AppendRequest) -> Option<AppendResult<TypeConfig>> {
        let hint = match self {
            Self::Success => return Some(Ok(request.last_log_id())),
            Self::PartialSuccess(last) => return Some(Ok(last.0)),
            Self::HigherVote(vote) => return Some(Err(AppendError::HigherVote(vote.0))),
            Self::Conflict => None,
            Self::ConflictWithHint(ids) => {
                Some(ConflictHint::new(ids.into_iter().map(|id| id.0).collect()))
            }
        };
        let log_id = request.prev_log_id?;
        Some(Err(AppendError::Conflict { log_id, hint }))
    }
}

/// Asks for a vote or a pre-vote.
#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
pub struct Candidacy {
    pub vote: Stable<Vote>,
    pub last_log_id: Position,
    /// Whether the leader of the previous term hands leadership to the candidate.
    pub is_handover: bool,
}

impl Candidacy {
    pub fn new(request: &VoteRequest<TypeConfig>) -> Self {
        Self {
            vote: Stable(request.vote),
            last_log_id: Stable(request.last_log_id),
            is_handover: request.leadership_transfer_from.is_some(),
        }
    }

    /// The request for a voter whose vote is `own`. A term has one leader, so a voter of the
    /// previous term knows who hands leadership over.
    pub fn into_request(self, own: Option<Vote>) -> VoteRequest<TypeConfig> {
        let Stable(vote) = self.vote;
        let previous_term = vote.leader_id.term.checked_sub(1);
        VoteRequest {
            vote,
            last_log_id: self.last_log_id.0,
            leadership_transfer_from: own
                .filter(|own| self.is_handover && Some(own.leader_id.term) == previous_term),
        }
    }
}

impl StableLayout for VoteResponse<TypeConfig> {
    type Layout = (Stable<Vote>, bool, Position);

    fn to_layout(&self) -> Self::Layout {
        (
            Stable(self.vote),
            self.vote_granted,
            Stable(self.last_log_id),
        )
    }

    fn from_layout((vote, is_granted, last): Self::Layout) -> Option<Self> {
        Some(Self::new(vote.0, last.0, is_granted))
    }
}

impl StableLayout for TransferLeaderRequest<TypeConfig> {
    type Layout = (Stable<Vote>, NodeId, Position);

    fn to_layout(&self) -> Self::Layout {
        let last = self.last_log_id().copied();
        (
            Stable(*self.from_leader()),
            *self.to_node_id(),
            Stable(last),
        )
    }

    fn from_layout((leader, successor, last): Self::Layout) -> Option<Self> {
        Some(Self::new(leader.0, successor, last.0))
    }
}

/// Why a successor does not take over: what the leader expected, and what the successor has.
#[derive(Serialize, Deserialize)]
pub enum HandoverRefusal {
    VoteChanged(Stable<(Vote, Vote)>),
    LogNotFlushed(Stable<(Option<LogId>, Option<LogId>)>),
}

impl StableLayout for TransferLeaderError<TypeConfig> {
    type Layout = HandoverRefusal;

    fn to_layout(&self) -> Self::Layout {
        match *self {
            Self::VoteChanged { expected, actual } => {
                HandoverRefusal::VoteChanged(Stable((expected, actual)))
            }
            Self::LogNotFlushed { expected, actual } => {
                HandoverRefusal::LogNotFlushed(Stable((expected, actual)))
            }
        }
    }

    fn from_layout(refusal: Self::Layout) -> Option<Self> {
        Some(match refusal {
            HandoverRefusal::VoteChanged(Stable((expected, actual))) => {
                Self::VoteChanged { expected, actual }
            }
            HandoverRefusal::LogNotFlushed(Stable((expected, actual))) => {
                Self::LogNotFlushed { expected, actual }
            }
        })
    }
}

impl StableLayout for SnapshotMeta {
    /// The string is always empty.
    type Layout = (Position, Stable<StoredMembership>, String);

    fn to_layout(&self) -> Self::Layout {
        let membership = self.last_membership.clone();
        (Stable(self.last_log_id), Stable(membership), String::new())
    }

    fn from_layout((last, membership, _): Self::Layout) -> Option<Self> {
        Some(Self {
            last_log_id: last.0,
            last_membership: membership.0,
        })
    }
}

#[cfg(test)]
mod tests;
