//! Lanes: makes a write run once, although a connector may send it to several nodes.
//!
//! A lane is a connector's stream of commands, and a write is known by its position there. The leader
//! records the last write of each lane with its replies, in the same `Change`. One is enough, because a
//! node submits a write only when the connector has all earlier replies. These are the client sessions of Raft
//! (Ongaro, "Consensus: Bridging Theory and Practice", section 6.3), with the position as the serial number.
//!
//! The node to which a lane moves first raises its generation. From then on, the record says for good
//! whether the unanswered write has run, because the leader refuses older generations. It also refuses a
//! write after its deadline, which comes before the record expires.

use serde::{Deserialize, Serialize};
use sojourn_base::clock::Millis;
use sojourn_base::fault_injection::{self, Fault};
use sojourn_base::limits::connector::{APP_RECORD_BYTES_MAX, RECORD_MS, RECORDED_REPLY_BYTES_MAX};

use super::lane_step::{LaneAction, LaneStep};
use super::redis::{Commands, Reply, run_commands};
use super::{Outcome, Overlay};
use crate::state::cache::memory_usage::MemoryOwner;
use crate::state::{Change, Effect, Entry, codec};

/// Such a reply needs much less memory than the record itself.
const ALWAYS_KEPT_BYTES: usize = 64;

/// What the cluster remembers of a lane. Its entry has the generation first, so that a write need not
/// decode the replies to the one before.
#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct LaneRecord {
    /// The position of its last write.
    pub position: Option<u64>,
    /// The replies to that write, unless they were dropped.
    pub replies: Option<Vec<Reply>>,
}

impl LaneRecord {
    pub fn decode(entry: &Entry) -> Option<Self> {
        codec::decode(entry.value().get(size_of::<u64>()..)?).ok()
    }

    fn generation_in(entry: &Entry) -> Option<u64> {
        entry.value().first_chunk().copied().map(u64::from_le_bytes)
    }

    fn to_entry(&self, generation: u64, now: Millis) -> Entry {
        let value = [&generation.to_le_bytes()[..], &codec::encode(self)].concat();
        Entry::plain(&value, now + RECORD_MS, now)
    }
}

/// Runs the commands and records them. `Gone` if the lane has moved on, or the step is late.
pub(super) fn run_in_lane(
    view: &mut Overlay<'_>,
    commands: &Commands,
    step: &LaneStep,
    change: &mut Change,
) -> Outcome {
    let app = commands.scope.app_name();
    let key = step.record_key(app);
    let earlier = view.live(&key);
    let generation = earlier.as_ref().and_then(LaneRecord::generation_in);
    let has_moved_on = generation.is_some_and(|generation| generation > step.generation);
    if (has_moved_on || view.now >= step.deadline)
        && !fault_injection::is_injected(Fault::OldGeneration)
    {
        return Outcome::Gone;
    }
    let used = view.bytes_used_by(MemoryOwner::lanes_of(app.as_bytes()));
    if earlier.is_none() && used >= 2 * APP_RECORD_BYTES_MAX {
        return Outcome::Full;
    }
    let outcome = run_commands(view, commands, change);
    let Outcome::Replies(replies) = &outcome else {
        return outcome;
    };
    let record = match step.action {
        LaneAction::Move => earlier
            .as_ref()
            .and_then(LaneRecord::decode)
            .unwrap_or_default(),
        LaneAction::Write { .. } if fault_injection::is_injected(Fault::NoLaneRecord) => {
            return outcome;
        }
        // nothing has happened, so the commands may as well run again
        LaneAction::Write { .. } if change.is_empty() => return outcome,
        LaneAction::Write { position } => LaneRecord {
            position: Some(position),
            replies: has_room_for(replies, used).then(|| replies.clone()),
        },
        LaneAction::Unrepeatable { position } => LaneRecord {
            position: Some(position),
            replies: None,
        },
    };
    let effect = Effect::Put(key, record.to_entry(step.generation, view.now));
    view.stage(&effect);
    change.effects.push(effect);
    outcome
}

fn has_room_for(replies: &[Reply], used_bytes: u64) -> bool {
    let bytes: usize = replies.iter().map(Reply::approx_encoded_bytes).sum();
    let fits =
        bytes <= RECORDED_REPLY_BYTES_MAX && used_bytes + bytes as u64 <= APP_RECORD_BYTES_MAX;
    fits || bytes <= ALWAYS_KEPT_BYTES
}
