//! Clock follower: lets cluster time jump forward on the leader without ending new sessions too
//! early.
//!
//! Sessions that began while cluster time was in doubt are postponed before the jump
//! (`cluster_clock` explains why). Cluster time jumps only when all of them are. If one attempt
//! fails, the next one, a second later, continues.

use std::collections::{HashMap, HashSet};
use std::sync::Arc;

use sojourn_base::clock::Millis;
use sojourn_base::error::{Error, Result};
use sojourn_store::decide::{Op, Postponement};
use sojourn_store::replicated_log::ReplicatedLog as _;
use sojourn_store::state::codec::Framed;
use sojourn_store::state::{Entry, Key, NEVER};

use super::cluster_clock::ClockJump;
use super::log_jobs::LogWorker;
use super::propose::proposer;
use super::stamp::write_stamp;
use super::{RaftLog, run_blocking};

/// How often sessions are searched before a jump. New ones begin during each search, so on a busy
/// cluster none finds nothing.
const SEARCHES_MAX: usize = 10;

/// Follows the wall clocks while this node leads.
#[derive(Default)]
pub struct ClockFollower {
    /// The sessions that need nothing more before the next jump, each with its start.
    done: HashSet<(Key, Millis)>,
}

impl LogWorker for ClockFollower {
    /// Compares the wall clocks with cluster time, which may jump then. A stamp in the log tells
    /// the other nodes. Sessions that have ended by the right time end with it.
    async fn run(&mut self, log: &Arc<RaftLog>) -> Result<()> {
        if log.context.awaits_upgrade() {
            return Ok(());
        }
        let clock = &log.context.clock;
        let mut other_voters = log.context.members.voters();
        other_voters.retain(|id| *id != log.context.id);
        let Some(jump) = clock.follow_wall_clocks(&other_voters) else {
            return Ok(());
        };
        self.postpone_sessions(log, &jump).await?;
        self.done.clear();
        clock.jump(&jump);
        write_stamp(&log.context).await;
        tracing::warn!(
            by_secs = jump.by_ms / 1_000,
            "cluster time has jumped forward with the wall clocks, because the machine was paused, or started with a \
             clock that was behind; sessions that should have ended meanwhile have ended now"
        );
        Ok(())
    }
}

impl ClockFollower {
    /// Postpones the sessions that began while cluster time was in doubt, also those that begin
    /// meanwhile.
    async fn postpone_sessions(&mut self, log: &RaftLog, jump: &ClockJump) -> Result<()> {
        for _ in 0..SEARCHES_MAX {
            let found = self.find_sessions(log, jump.doubtful_since).await?;
            if found.is_empty() {
                break;
            }
            let keys = found.keys().cloned().collect();
            for keys in proposer::chunk_keys(keys, &log.context.state.generation().entries) {
                let starts = keys.iter().map(|key| found[key]).collect();
                self.postpone(
                    log,
                    Postponement {
                        keys,
                        starts,
                        by_ms: jump.by_ms,
                    },
                )
                .await?;
            }
        }
        ensure_leading(log)
    }

    /// The sessions to postpone, each with its start.
    ///
    /// A start in the future means that an earlier leader postponed the session, and did not get as
    /// far as the jump.
    async fn find_sessions(&self, log: &RaftLog, since: Millis) -> Result<HashMap<Key, Millis>> {
        let in_doubt = since..=log.context.clock.now();
        let generation = log.context.state.generation();
        let start_in_doubt = move |entry: &Entry| {
            let started_at = entry.session_meta_ref()?.started_at;
            (entry.deadline() != NEVER && in_doubt.contains(&started_at)).then_some(started_at)
        };
        let find = move || {
            let entries = generation.entries.iter();
            Ok(entries
                .filter_map(|(key, entry)| Some((key, start_in_doubt(&entry)?)))
                .collect::<Vec<_>>())
        };
        let found = run_blocking(find).await?;
        Ok(found
            .into_iter()
            .filter(|session| !self.done.contains(session))
            .collect())
    }

    async fn postpone(&mut self, log: &RaftLog, postponement: Postponement) -> Result<()> {
        // another leader plans its own jump
        ensure_leading(log)?;
        let by_ms = postponement.by_ms;
        let sessions: Vec<_> = postponement
            .keys
            .iter()
            .cloned()
            .zip(postponement.starts.iter().copied())
            .collect();
        // at once, because the Op may be carried out although it fails here
        self.done.extend(
            sessions
                .iter()
                .map(|(key, start)| (key.clone(), start.saturating_add(by_ms))),
        );
        log.submit(Op::PostponeSessions(Framed(postponement)))
            .await?;
        // a session that has ended keeps its start
        self.done.extend(sessions);
        Ok(())
    }
}

fn ensure_leading(log: &RaftLog) -> Result<()> {
    if log.op_queues.may_propose() {
        Ok(())
    } else {
        Err(Error::Unavailable("this node does not lead".into()))
    }
}
