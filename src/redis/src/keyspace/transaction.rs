//! Transaction: has the leader run commands as one step, unless a watched key has changed.

use bytes::Bytes;
use sojourn_base::error::{Error, Result};
use sojourn_store::decide::redis::replace_repeated_scripts;
use sojourn_store::decide::{Commands, LaneStep, Outcome};
use sojourn_store::replicated_log::ReplicatedLog;

use super::lane::{Lane, submit_commands};
use super::script_cache::NO_SCRIPT;
use super::{Call, Keyspace, Refusal, Reply, Scope, WatchedKey};

/// Keys that `WATCH` reads before it yields to other clients on the thread.
const WATCHES_PER_TURN: usize = 200;

/// What has become of a transaction.
pub enum TransactionResult {
    /// One reply for each command.
    Replies(Vec<Reply>),
    /// Nothing was done, because a watched key has changed.
    WatchedKeyChanged,
    /// Nothing was done, because of a limit.
    Refused(Refusal),
    /// Nothing was done, because a script is unknown that the client behind a connector has sent. Libraries do not
    /// look for `NOSCRIPT` inside a transaction, but send their scripts again on a new connection.
    ScriptLost,
}

impl TransactionResult {
    /// The reply to the last command, or the error that has refused the transaction.
    pub fn into_last_reply(self) -> Option<Reply> {
        match self {
            Self::Replies(replies) => replies.into_iter().next_back(),
            Self::WatchedKeyChanged => None,
            Self::ScriptLost => Some(Reply::err(NO_SCRIPT)),
            Self::Refused(refusal) => Some(refusal.error),
        }
    }
}

impl Keyspace {
    /// Reads the versions of keys, for `WATCH`.
    ///
    /// # Errors
    /// `Unavailable` if no leader answers.
    pub async fn watch(&self, scope: &Scope, keys: &[Bytes]) -> Result<Vec<WatchedKey>> {
        self.ensure_fresh().await?;
        let generation = self.state.generation();
        let reader = self.reader(&generation, scope);
        let watch_key = |raw: &Bytes| {
            let mut key = reader.watch_key(raw);
            key.detect_brief_existence(&generation.entries);
            key
        };
        let mut watched = Vec::with_capacity(keys.len());
        for chunk in keys.chunks(WATCHES_PER_TURN) {
            let watch = || watched.extend(chunk.iter().map(watch_key));
            self.state.read_keys(scope.keys(), watch).await?;
            tokio::task::yield_now().await;
        }
        Ok(watched)
    }

    /// Runs a client's commands as one step. `lane` is for a client behind a connector.
    ///
    /// # Errors
    /// `Unavailable`, `OutcomeUnknown`.
    pub async fn transact(
        &self,
        scope: &Scope,
        mut calls: Vec<Call>,
        watched: Vec<WatchedKey>,
        lane: Option<&Lane>,
    ) -> Result<TransactionResult> {
        for unknown in self.resolve_scripts(scope, &mut calls, lane).await {
            if let (Some(lane), Some(hash)) = (lane, &unknown.hash)
                && lane.sent_scripts.lock().may_contain(hash)
            {
                return Ok(TransactionResult::ScriptLost);
            }
            // the leader makes the error, so that it is among the replies that a lane records
            calls[unknown.at] =
                Call::new(["eval", &format!("return {{err = '{NO_SCRIPT}'}}"), "0"]);
        }
        let step = lane.and_then(Lane::write);
        let published = self.find_published(&calls);
        if self.log.is_upgraded() {
            replace_repeated_scripts(&mut calls);
        }
        let mut result = submit_transaction(&*self.log, scope, calls, watched, step).await?;
        if let TransactionResult::Replies(replies) = &mut result {
            self.count_receivers(scope, published, replies).await;
        }
        Ok(result)
    }
}

/// Sends commands to the leader as they are.
pub(super) async fn submit_transaction(
    log: &dyn ReplicatedLog,
    scope: &Scope,
    calls: Vec<Call>,
    watched: Vec<WatchedKey>,
    step: Option<LaneStep>,
) -> Result<TransactionResult> {
    let commands = Commands {
        scope: scope.clone(),
        calls,
        watched,
        is_atomic: true,
    };
    match submit_commands(log, commands, step).await? {
        Outcome::Replies(replies) => Ok(TransactionResult::Replies(replies)),
        Outcome::Aborted => Ok(TransactionResult::WatchedKeyChanged),
        Outcome::Refused(refusal) => Ok(TransactionResult::Refused(refusal)),
        Outcome::Full => Err(Error::Full),
        other => Err(Error::Internal(format!(
            "unexpected outcome of a transaction: {other:?}"
        ))),
    }
}
