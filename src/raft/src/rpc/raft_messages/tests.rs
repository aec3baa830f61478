//! Tests of the bytes that are stored and sent.

use std::collections::{BTreeMap, BTreeSet};

use openraft::EntryPayload;
use serde::de::DeserializeOwned;
use sojourn_base::hex;
use sojourn_store::decide::Outcome;
use sojourn_store::state::{Change, Effect, Key, Record, codec};

use super::*;
use crate::receipt::{AttemptId, Receipt};
use crate::types::{Member, Membership, Proposal};

fn stable_hex_of<T: StableLayout + Clone>(value: &T) -> String {
    hex_of(&Stable(value.clone()))
}

fn hex_of<T: Serialize + DeserializeOwned>(value: &T) -> String {
    let frame = codec::encode(value);
    let read: T = codec::decode(&frame).expect("decode the frame");
    assert_eq!(codec::encode(&read), frame);
    hex::encode(&frame)
}

/// If these bytes change, this program can read neither old data nor older nodes.
#[test]
fn encoding_of_openraft_types_is_stable() {
    let vote = Vote::new_committed(3, 7);
    let id = LogId::new_term_index(3, 258);
    let entry = |payload| LogEntry {
        log_id: id,
        payload,
    };
    let change = Change {
        effects: vec![Effect::Remove(Key::new("a"))],
        user_change: None,
    };
    let record = Record {
        stamp: 7,
        changes: vec![change],
    };
    let voter = Member {
        address: "n:1".into(),
        public_key: vec![0xab],
        is_permanent_learner: false,
    };
    let learner = Member {
        is_permanent_learner: true,
        ..Member::default()
    };
    let membership = Membership::new(
        vec![BTreeSet::from([7])],
        BTreeMap::from([(7, voter), (8, learner)]),
    );
    let membership = membership.expect("create the membership");
    let last_membership = StoredMembership::new(Some(id), membership.clone());
    let append = AppendEntriesRequest::<TypeConfig> {
        vote,
        prev_log_id: Some(id),
        entries: vec![entry(EntryPayload::Blank)],
        leader_commit: None,
    };
    let vote_request = VoteRequest::<TypeConfig> {
        leadership_transfer_from: Some(vote),
        ..VoteRequest::new(vote, Some(id))
    };
    let table = [
        (stable_hex_of(&vote), "0103010701"),
        (stable_hex_of(&id), "0103fb0201"),
        (stable_hex_of(&entry(EntryPayload::Blank)), "0103fb020100"),
        (
            stable_hex_of(&entry(EntryPayload::Normal(record.into()))),
            "0103fb0201010e010101016100",
        ),
        (
            stable_hex_of(&entry(EntryPayload::Membership(membership))),
            "0103fb0201020101070207036e3a3101ab0008000001",
        ),
        (
            stable_hex_of(&last_membership),
            "010103fb02010101070207036e3a3101ab0008000001",
        ),
        (
            stable_hex_of(&SnapshotMeta {
                last_log_id: Some(id),
                last_membership,
            }),
            "010103fb02010103fb02010101070207036e3a3101ab000800000100",
        ),
        (stable_hex_of(&append), "01030107010103fb02010103fb02010000"),
        (hex_of(&AppendResponse::Success), "0100"),
        (
            hex_of(&AppendResponse::PartialSuccess(Stable(Some(id)))),
            "01010103fb0201",
        ),
        (hex_of(&AppendResponse::Conflict), "0102"),
        (
            hex_of(&AppendResponse::HigherVote(Stable(vote))),
            "010303010701",
        ),
        (
            hex_of(&Candidacy::new(&vote_request)),
            "01030107010103fb020101",
        ),
        (
            stable_hex_of(&VoteResponse::<TypeConfig>::new(vote, None, true)),
            "01030107010100",
        ),
        (
            stable_hex_of(&TransferLeaderRequest::<TypeConfig>::new(vote, 8, Some(id))),
            "0103010701080103fb0201",
        ),
        (
            // the response to a snapshot
            stable_hex_of(&vote),
            "0103010701",
        ),
    ];
    let (encoded, expected): (Vec<String>, Vec<&str>) = table.into_iter().unzip();
    assert_eq!(encoded, expected);
}

#[test]
fn handover_overrides_only_the_lease_of_its_leader() {
    let candidacy = |is_handover| Candidacy {
        vote: Stable(Vote::new(4, 8)),
        last_log_id: Stable(None),
        is_handover,
    };
    for (is_handover, term, overrides) in [
        (true, 3, true),
        (true, 2, false),
        (true, 4, false),
        (false, 3, false),
    ] {
        let own = Vote::new_committed(term, 7);
        let request = candidacy(is_handover).into_request(Some(own));
        assert_eq!(request.leadership_transfer_from, overrides.then_some(own));
    }
}

#[test]
fn encoding_of_conflicts_is_stable() {
    let id = LogId::new_term_index(3, 258);
    let conflict = |hint| AppendResponse::new(Err(AppendError::Conflict { log_id: id, hint }));
    assert_eq!(hex_of(&conflict(None)), "0102");
    let hint = ConflictHint::new(vec![id]);
    assert_eq!(hex_of(&conflict(Some(hint))), "01040103fb0201");
}

#[test]
fn encoding_of_receipts_is_stable() {
    let attempt = AttemptId {
        batch: 9,
        position: 4,
    };
    let record = Record {
        stamp: 7,
        changes: Vec::new(),
    };
    let proposal = Proposal {
        receipts: [Receipt::new(attempt, 5, &Outcome::Ended(6))].into(),
        ..record.into()
    };
    let entry = LogEntry {
        log_id: LogId::new_term_index(3, 8),
        payload: EntryPayload::Normal(proposal),
    };
    assert_eq!(stable_hex_of(&entry), "010308030e00010904050103010206");
}
