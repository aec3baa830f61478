//! Lane step: where in a connector's lane the commands of an `Op` belong. `lanes` decides such Ops.

use serde::{Deserialize, Serialize};
use sojourn_base::clock::Millis;

use crate::state::Key;
use crate::state::key::LaneId;

/// Where in a lane some commands belong.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct LaneStep {
    pub lane: LaneId,
    pub generation: u64,
    /// The cluster time from which on the step is refused.
    pub deadline: Millis,
    pub action: LaneAction,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum LaneAction {
    /// Only raises the generation.
    Move,
    /// Records the commands with their replies, if they have any effect.
    Write { position: u64 },
    /// Records that a command has begun whose reply the leader cannot know.
    Unrepeatable { position: u64 },
}

impl LaneStep {
    /// The same write, if its replies are not those that the client gets.
    #[must_use]
    pub fn unrepeatable(self) -> Self {
        let LaneAction::Write { position } = self.action else {
            return self;
        };
        let action = LaneAction::Unrepeatable { position };
        Self { action, ..self }
    }

    pub fn record_key(&self, app: &str) -> Key {
        Key::lane(&self.lane, app)
    }
}
