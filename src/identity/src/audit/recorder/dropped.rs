//! Dropped events: remembers that the audit log lacks events, for its readers and for `status`.
//!
//! It is one entry among the settings, not an event: a flood could displace an event. It names nobody,
//! so it needs no erasure.

use serde::{Deserialize, Serialize};
use sojourn_base::clock::{Millis, format_rfc3339, rfc3339};
use sojourn_base::error::{Error, Result};
use sojourn_store::decide::{CompareAndSet, Op, Outcome};
use sojourn_store::replicated_log::ReplicatedLog;
use sojourn_store::state::codec::{self, Framed};
use sojourn_store::state::sqlite::activity::ActivityKind;
use sojourn_store::state::{Key, State};
use utoipa::ToSchema;

/// Events of one kind were dropped before `activity.keep` was over.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct DroppedEvents {
    /// `changes`, `accounts`, `visits` or `refusals`.
    #[schema(value_type = String)]
    pub kind: ActivityKind,
    /// The time of the newest event that is missing. The kind is complete after it.
    #[serde(with = "rfc3339")]
    #[schema(value_type = String, format = DateTime)]
    pub until: Millis,
    /// When events were last dropped.
    #[serde(with = "rfc3339")]
    #[schema(value_type = String, format = DateTime)]
    pub dropped_at: Millis,
}

/// For each kind, the date of the newest event that was dropped.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Losses([Option<Millis>; ActivityKind::ALL.len()]);

/// It is a frame: add new fields at the end.
#[derive(Serialize, Deserialize)]
struct StoredLoss {
    kind: ActivityKind,
    until: Millis,
    dropped_at: Millis,
}

fn key() -> Key {
    Key::setting("activity_dropped")
}

fn read_bytes(state: &State) -> Option<Vec<u8>> {
    Some(state.generation().entries.get(&key())?.value().to_vec())
}

fn decode(bytes: Option<&[u8]>) -> Vec<Framed<StoredLoss>> {
    let decoded = bytes.and_then(|bytes| codec::decode(bytes).ok());
    decoded.unwrap_or_default()
}

impl DroppedEvents {
    /// The kinds that have ever lost events.
    pub fn of_state(state: &State) -> Vec<Self> {
        let stored = decode(read_bytes(state).as_deref()).into_iter();
        let show = |Framed(loss): Framed<StoredLoss>| Self {
            kind: loss.kind,
            until: loss.until,
            dropped_at: loss.dropped_at,
        };
        stored.map(show).collect()
    }
}

impl std::fmt::Display for DroppedEvents {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(
            f,
            "the audit log had no room for all events of the kind {}: some up to {} were dropped",
            self.kind.name(),
            format_rfc3339(self.until)
        )
    }
}

impl Losses {
    pub fn add(&mut self, kind: ActivityKind, at: Millis) {
        let until = &mut self.0[kind as usize];
        *until = Some(at).max(*until);
    }

    /// Adds them to those that the cluster knows.
    ///
    /// # Errors
    /// Those of the log; `Unavailable` also if another node came first.
    pub async fn publish(self, state: &State, log: &dyn ReplicatedLog) -> Result<()> {
        if self == Self::default() {
            return Ok(());
        }
        let expected = read_bytes(state);
        let mut stored = decode(expected.as_deref());
        for (kind, until) in ActivityKind::ALL.into_iter().zip(self.0) {
            let Some(until) = until else { continue };
            let earlier = stored.extract_if(.., |it| it.kind == kind);
            let until = earlier.map(|it| it.until).fold(until, Millis::max);
            stored.push(Framed(StoredLoss {
                kind,
                until,
                dropped_at: log.to_date(log.now()),
            }));
        }
        stored.sort_by_key(|it| it.kind as usize);
        let swap = CompareAndSet {
            key: key(),
            expected: expected.map(Into::into),
            value: Some(codec::encode(&stored).into()),
        };
        if log.submit(Op::CompareAndSet(swap)).await? == Outcome::Done {
            return Ok(());
        }
        let why = "another node has dropped events at the same time";
        Err(Error::Unavailable(why.into()))
    }
}
