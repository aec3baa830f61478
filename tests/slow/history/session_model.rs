//! Session model: the allowed behaviour of one session, for a linearizability checker.
//!
//! A session is alive and has data, or it has ended forever. A request with an unknown outcome is
//! modelled as one that returns after all others and is always valid: the checker may apply it at
//! any time after its start, or never.

use todc_utils::linearizability::WGLChecker;
use todc_utils::linearizability::history::{Action, History};
use todc_utils::specifications::Specification;

use super::record::{ActionResult, ClientAction, RecordedAction, SessionData};

struct SessionModel;

#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
enum ModelState {
    Alive(SessionData),
    Ended,
}

#[derive(Debug, Clone)]
struct ModelOperation(ClientAction, ActionResult);

impl Specification for SessionModel {
    type State = ModelState;
    type Operation = ModelOperation;

    fn init() -> ModelState {
        ModelState::Alive(SessionData { beers: 0, n: 0 })
    }

    fn apply(
        ModelOperation(action, result): &ModelOperation,
        state: &ModelState,
    ) -> (bool, ModelState) {
        let after = match (action, *state) {
            (action, _) if action.is_end() && *result != ActionResult::Gone => ModelState::Ended,
            (ClientAction::Add, ModelState::Alive(data)) => ModelState::Alive(SessionData {
                beers: data.beers + 1,
                ..data
            }),
            (ClientAction::Write(n), ModelState::Alive(data)) => {
                ModelState::Alive(SessionData { n: *n, ..data })
            }
            (_, state) => state,
        };
        let is_valid = match result {
            ActionResult::Unknown => true,
            ActionResult::Gone => *state == ModelState::Ended,
            ActionResult::Data(data) => after == ModelState::Alive(*data),
            ActionResult::Done => action.is_end() || matches!(state, ModelState::Alive(_)),
            ActionResult::Balances(_)
            | ActionResult::Taken
            | ActionResult::Refused
            | ActionResult::Unexpected(_) => false,
        };
        (is_valid, if is_valid { after } else { *state })
    }
}

/// Whether the requests on one session could have been carried out one after the other with the
/// recorded results.
pub fn is_linearizable(recorded: &[&RecordedAction]) -> bool {
    let is_relevant = |recorded: &&&RecordedAction| {
        !matches!(
            recorded.result,
            ActionResult::Refused | ActionResult::Unexpected(_)
        ) && recorded.action.is_linearizable()
    };
    let mut actions = Vec::new();
    for (process, recorded) in recorded.iter().filter(is_relevant).enumerate() {
        let operation = ModelOperation(recorded.action.clone(), recorded.result.clone());
        let ended_us = if recorded.result == ActionResult::Unknown {
            i64::MAX
        } else {
            recorded.ended_us
        };
        actions.push((
            recorded.began_us,
            0,
            process,
            Action::Call(operation.clone()),
        ));
        actions.push((ended_us, 1, process, Action::Response(operation)));
    }
    actions.sort_by_key(|(at, order, process, _)| (*at, *order, *process));
    let actions: Vec<_> = actions
        .into_iter()
        .map(|(_, _, process, action)| (process, action))
        .collect();
    actions.is_empty()
        || WGLChecker::<SessionModel>::is_linearizable(History::from_actions(actions))
}

impl ClientAction {
    /// Whether the action must see everything that was acknowledged before it began.
    fn is_linearizable(&self) -> bool {
        let is_write = matches!(self, Self::Add | Self::Write(_));
        is_write || self.is_end() || *self == Self::Read
    }

    /// Whether the action ends the session.
    pub fn is_end(&self) -> bool {
        matches!(self, Self::End | Self::EndByOther | Self::Expire)
    }
}
