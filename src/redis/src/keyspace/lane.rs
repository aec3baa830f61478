//! Lane: submits the writes of a client behind a connector so that each runs once.
//!
//! The leader records them by their position in the connector's lane (`decide::lanes`). When the client
//! arrives from another node, the record says whether its first unanswered command has run.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicI64, AtomicU64, Ordering};

use parking_lot::Mutex;
use sojourn_base::clock::Millis;
use sojourn_base::error::{Error, Result};
use sojourn_base::limits::BULK_BYTES_BEFORE_UPGRADE_MAX;
use sojourn_base::limits::connector::{LEASE_MS, REPEAT_MS};
use sojourn_store::decide::{
    Commands, LaneAction, LaneRecord, LaneStep, Op, Outcome, ScriptHash, hash_script,
};
use sojourn_store::replicated_log::ReplicatedLog;
use sojourn_store::state::codec::Framed;
use sojourn_store::state::key::LaneId;

use super::resolved_ids::ResolvedIds;
use super::script_calls::script_text;
use super::{Call, Keyspace, Refusal, Reply, Scope, SentScripts, errors};

/// A lane, for as long as this node serves one client in it.
pub struct Lane {
    pub id: LaneId,
    pub generation: u64,
    /// Otherwise its writes are those of a direct client.
    pub is_recorded: bool,
    /// The last cluster time at which the connector certainly still used this node.
    pub confirmed_at: Arc<AtomicI64>,
    /// Where the first unanswered command begins.
    pub position: AtomicU64,
    pub sent_scripts: Mutex<SentScripts>,
    /// Those of the last `XREAD BLOCK` with `$` or `+`.
    pub resolved_ids: Mutex<Option<ResolvedIds>>,
    /// Whether a command may have changed the connection since the last checkpoint.
    pub may_have_changed: AtomicBool,
}

/// What has become of the first unanswered command of a client that has moved here.
pub enum FirstCommand {
    NotRun,
    /// The replies of the step that began with it.
    Ran(Vec<Reply>),
    /// It may have run, and has no reply.
    Unknown,
}

impl Lane {
    /// The step for the client's next write.
    pub fn write(&self) -> Option<LaneStep> {
        let position = self.position.load(Ordering::Relaxed);
        let step = self.step(LaneAction::Write { position });
        self.is_recorded.then_some(step)
    }

    /// Notes that the client has sent the text of this script.
    pub(super) fn add_script(&self, hash: &ScriptHash) {
        let mut sent = self.sent_scripts.lock();
        if !sent.may_contain(hash) {
            sent.add(hash);
            self.may_have_changed.store(true, Ordering::Relaxed);
        }
    }

    fn step(&self, action: LaneAction) -> LaneStep {
        let confirmed_at = self.confirmed_at.load(Ordering::Relaxed);
        LaneStep {
            lane: self.id,
            generation: self.generation,
            deadline: confirmed_at.saturating_add(LEASE_MS),
            action,
        }
    }

    /// Records that the client's next command begins, for one that takes several steps or other Ops. If
    /// the client moves before the reply, its connection closes.
    ///
    /// # Errors
    /// `Unavailable`, `OutcomeUnknown`, `Full`.
    pub async fn begin_unrepeatable(&self, keyspace: &Keyspace, scope: &Scope) -> Result<()> {
        match self.write() {
            Some(step) => submit_empty(&*keyspace.log, scope, step.unrepeatable()).await,
            None => Ok(()),
        }
    }

    /// Shuts out the nodes that the client has left, and looks for its first unanswered command.
    /// That has not run before the cluster time `since`.
    ///
    /// # Errors
    /// `Unavailable`, `OutcomeUnknown`, `Full`.
    pub async fn take_over(
        &self,
        keyspace: &Keyspace,
        scope: &Scope,
        since: Millis,
    ) -> Result<FirstCommand> {
        let step = self.step(LaneAction::Move);
        submit_empty(&*keyspace.log, scope, step).await?;
        let key = step.record_key(scope.app_name());
        let entry = keyspace.state.current().entries.get(&key);
        // after that time, a missing write may only have been forgotten
        let entry = entry.filter(|entry| entry.stamp() < since.saturating_add(REPEAT_MS));
        let Some(record) = entry.as_ref().and_then(LaneRecord::decode) else {
            return Ok(FirstCommand::Unknown);
        };
        Ok(
            if record.position == Some(self.position.load(Ordering::Relaxed)) {
                record
                    .replies
                    .map_or(FirstCommand::Unknown, FirstCommand::Ran)
            } else {
                FirstCommand::NotRun
            },
        )
    }
}

/// Completes the recorded replies of these commands, as the node that ran them would have.
pub async fn complete_replies(
    keyspace: &Keyspace,
    scope: &Scope,
    lane: &Lane,
    calls: &[Call],
    replies: &mut [Reply],
) {
    for text in calls.iter().filter_map(script_text) {
        lane.add_script(&hash_script(text));
    }
    let published = keyspace.find_published(calls);
    keyspace.count_receivers(scope, published, replies).await;
}

pub(super) async fn submit_empty(
    log: &dyn ReplicatedLog,
    scope: &Scope,
    step: LaneStep,
) -> Result<()> {
    let commands = Commands {
        scope: scope.clone(),
        calls: Vec::new(),
        watched: Vec::new(),
        is_atomic: false,
    };
    match submit_commands(log, commands, Some(step)).await? {
        Outcome::Replies(_) => Ok(()),
        Outcome::Full => Err(Error::Full),
        other => Err(Error::Internal(format!(
            "unexpected outcome of a step of a lane: {other:?}"
        ))),
    }
}

/// Has the leader run commands: as a step of a lane, or else for a direct client.
pub(super) async fn submit_commands(
    log: &dyn ReplicatedLog,
    commands: Commands,
    step: Option<LaneStep>,
) -> Result<Outcome> {
    if commands.approx_bytes() > BULK_BYTES_BEFORE_UPGRADE_MAX && !log.is_upgraded() {
        let error = errors::too_large_before_upgrade();
        return Ok(if commands.is_atomic {
            Outcome::Refused(Refusal { at: 0, error })
        } else {
            // so large a command is alone in its batch
            Outcome::Replies(vec![error])
        });
    }
    let commands = Box::new(commands);
    let op = match step {
        Some(step) => Op::RunInLane(commands, Box::new(Framed(step))),
        None => Op::RunCommands(commands),
    };
    match log.submit(op).await? {
        // if the client has moved to a node that runs them, it does not get this error
        Outcome::Gone => Err(Error::Unavailable(
            "the connector has not confirmed this node in time".into(),
        )),
        outcome => Ok(outcome),
    }
}
