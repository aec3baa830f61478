//! Seats: which members a new node may replace.
//!
//! A node claims its predecessors once, when it first publishes its name. They are the members of its role
//! that have its address, or the name that the operator has given it. So only a newer node replaces an older
//! one, and nobody loses a seat because a member is renamed or moves. `silence` acts on the claims.
//! A name may also have been copied by mistake, so a claim lapses if both nodes keep running.

use std::collections::BTreeMap;

use bytes::Bytes;
use serde::{Deserialize, Serialize};
use sojourn_base::clock::Millis;
use sojourn_base::limits::SEAT_CLAIM_TIME;
use sojourn_store::decide::CompareAndSet;
use sojourn_store::state::codec::{self, Framed};
use sojourn_store::state::{Key, State};

use crate::RaftLog;
use crate::context::RaftContext;
use crate::types::{Member, NodeId};

const SETTING: &str = "seats";

/// A frame: add new fields at the end.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
struct Seat {
    /// Its `cluster.name`. Empty if the name comes from the machine, because cloned images share that.
    explicit_name: String,
    predecessors: Vec<NodeId>,
    /// When a leader first saw the claim, in cluster time.
    claimed_at: Option<Millis>,
}

/// A member, and the newer one that replaces it once it is silent.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Claim {
    pub predecessor: NodeId,
    pub successor: NodeId,
}

/// The claims that the leader would act on.
pub fn list_claims(log: &RaftLog) -> Vec<Claim> {
    let context = &log.context;
    let (_, seats) = read_seats(&context.state);
    let mut claims = list_stored_claims(context, &seats);
    claims.retain(|claim| list_predecessors(context, claim.successor).contains(&claim.predecessor));
    claims
}

type Seats = BTreeMap<NodeId, Framed<Seat>>;

/// The encoded entry, and its content.
fn read_seats(state: &State) -> (Option<Bytes>, Seats) {
    let entry = state.generation().entries.get(&Key::setting(SETTING));
    let encoded = entry.map(|entry| Bytes::copy_from_slice(entry.value()));
    let seats = encoded.as_ref().and_then(|bytes| codec::decode(bytes).ok());
    (encoded, seats.unwrap_or_default())
}

/// The members whose seats `successor` has claimed. A claim has no effect once one of the two is renamed or moves.
pub fn list_predecessors(context: &RaftContext, successor: NodeId) -> Vec<NodeId> {
    let (_, seats) = read_seats(&context.state);
    let Some((seat, own)) = seats.get(&successor).zip(context.members.get(successor)) else {
        return Vec::new();
    };
    let mut matching = list_same_seats(context, &seats, &own, &seat.explicit_name);
    matching.retain(|id| seat.predecessors.contains(id));
    matching
}

/// The members that have the seat of `own`, which has this explicit name.
fn list_same_seats(context: &RaftContext, seats: &Seats, own: &Member, name: &str) -> Vec<NodeId> {
    let members = context.members.all().into_iter();
    let matching = members.filter(|(id, other, _)| {
        let other_name = seats.get(id).map_or("", |seat| &seat.explicit_name);
        other != own && is_same_seat(own, name, other, other_name)
    });
    matching.map(|(id, ..)| id).collect()
}

/// The write that brings this node's seat up to date, if it needs one.
pub fn plan_seat(
    context: &RaftContext,
    explicit_name: &str,
    is_new: bool,
) -> Option<CompareAndSet> {
    let (expected, mut seats) = read_seats(&context.state);
    let Framed(known) = seats.remove(&context.id).unwrap_or_default();
    let mut seat = Seat {
        explicit_name: explicit_name.to_owned(),
        ..known.clone()
    };
    if is_new {
        let own = context.members.get(context.id)?;
        seat.predecessors = list_same_seats(context, &seats, &own, explicit_name);
    }
    if seat == known {
        return None;
    }
    seats.retain(|id, _| context.members.contains(*id));
    seats.insert(context.id, Framed(seat));
    Some(replace_seats(expected, &seats))
}

fn replace_seats(expected: Option<Bytes>, seats: &Seats) -> CompareAndSet {
    CompareAndSet {
        key: Key::setting(SETTING),
        expected,
        value: Some(codec::encode(seats).into()),
    }
}

/// The claims between present members. These include the ones that a change of a name could revive.
fn list_stored_claims(context: &RaftContext, seats: &Seats) -> Vec<Claim> {
    let mut claims = Vec::new();
    for (&successor, seat) in seats {
        for &predecessor in &seat.predecessors {
            if context.members.contains(successor) && context.members.contains(predecessor) {
                claims.push(Claim {
                    predecessor,
                    successor,
                });
            }
        }
    }
    claims
}

/// The write that gives each new claim its time, and deletes the old ones between two nodes that run.
///
/// An old claim on a silent node stays, because its successor may have waited for a quorum all that time.
pub fn plan_lapses(
    context: &RaftContext,
    is_running: impl Fn(NodeId) -> bool,
) -> Option<CompareAndSet> {
    let now = context.clock.now();
    let (expected, known) = read_seats(&context.state);
    let mut seats = known.clone();
    for claim in list_stored_claims(context, &known) {
        let Framed(seat) = seats.get_mut(&claim.successor)?;
        let age_ms = now - *seat.claimed_at.get_or_insert(now);
        let is_old = age_ms >= SEAT_CLAIM_TIME.as_millis() as Millis;
        if is_old && is_running(claim.predecessor) && is_running(claim.successor) {
            seat.predecessors.retain(|id| *id != claim.predecessor);
        }
    }
    (seats != known).then(|| replace_seats(expected, &seats))
}

fn is_same_seat(one: &Member, one_name: &str, other: &Member, other_name: &str) -> bool {
    let has_same_name = !one_name.is_empty() && one_name == other_name;
    // nobody needs to reach a learner, so many of them have the default address, or the same private one
    let has_same_address = !one.is_permanent_learner && one.address == other.address;
    one.is_permanent_learner == other.is_permanent_learner && (has_same_name || has_same_address)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn seat_needs_role_and_name_or_address() {
        let member = |address: &str, is_permanent_learner| Member {
            address: address.into(),
            public_key: Vec::new(),
            is_permanent_learner,
        };
        let [voter, other_voter] = ["a:1", "b:1"].map(|address| member(address, false));
        let learner = member("a:1", true);
        assert!(is_same_seat(&voter, "", &voter, ""));
        assert!(is_same_seat(&voter, "new", &voter, "old"));
        assert!(is_same_seat(&voter, "n1", &other_voter, "n1"));
        assert!(is_same_seat(&learner, "web", &learner, "web"));

        assert!(!is_same_seat(&voter, "", &other_voter, ""));
        assert!(!is_same_seat(&voter, "n1", &other_voter, "n2"));
        assert!(!is_same_seat(&learner, "", &learner, ""));
        assert!(!is_same_seat(&voter, "n1", &learner, "n1"));
        assert!(!is_same_seat(&learner, "n1", &voter, "n1"));
    }
}
