//! Indexer: has the leader judge the existing keys again, after an upgrade or a change of the session rules.

use std::sync::Arc;

use sojourn_base::error::{Error, Result};
use sojourn_store::decide::{CompareAndSet, Op, Outcome, find_misjudged_keys};
use sojourn_store::jobs::Worker;
use sojourn_store::replicated_log::BoxFuture;
use sojourn_store::state::Key;

use super::{SessionDirectory, first_batch};

struct Indexer {
    directory: Arc<SessionDirectory>,
    /// The version of the apps for which the rules were last derived, and whether the upgrade was complete.
    checked: Option<(u64, bool)>,
}

impl SessionDirectory {
    pub fn index_worker(self: &Arc<Self>) -> impl Worker + use<> {
        Indexer {
            directory: self.clone(),
            checked: None,
        }
    }

    /// Stores the rules that follow from the settings, and returns once every key has been judged by them.
    ///
    /// # Errors
    /// Those of the log.
    pub async fn complete_index(&self) -> Result<()> {
        self.settings_store.store_session_rules().await?;
        while let Some(revision) = self.unapplied_revision() {
            self.apply_rules(revision).await?;
        }
        Ok(())
    }

    /// The revision of the rules, unless all keys have been judged by it.
    fn unapplied_revision(&self) -> Option<u64> {
        let rules = self.state.generation().entries.sessions().rules?;
        (!rules.are_applied()).then_some(rules.revision)
    }

    async fn apply_rules(&self, revision: u64) -> Result<()> {
        // writes that were decided by the earlier rules must be there before the scan
        self.log.submit(Op::JudgeSessions(Vec::new())).await?;
        self.log.refresh().await?;
        let keys = self
            .read(|live| find_misjudged_keys(live.entries, live.now))
            .await?;
        let mut rest = keys.as_slice();
        while !rest.is_empty() {
            match self
                .log
                .submit(Op::JudgeSessions(first_batch(rest)))
                .await?
            {
                Outcome::Ended(count @ 1..) => rest = &rest[rest.len().min(count as usize)..],
                other => {
                    return Err(Error::Internal(format!(
                        "unexpected outcome of indexing: {other:?}"
                    )));
                }
            }
        }
        let key = Key::judged_revision();
        let earlier = self.state.generation().entries.get(&key);
        let swap = CompareAndSet {
            key,
            expected: earlier.map(|entry| entry.value().to_vec().into()),
            value: Some(revision.to_le_bytes().to_vec().into()),
        };
        self.log.submit(Op::CompareAndSet(swap)).await?;
        if !keys.is_empty() {
            tracing::info!(keys = keys.len(), "indexed the sessions of apps");
        }
        Ok(())
    }
}

impl Worker for Indexer {
    fn run(&mut self) -> BoxFuture<'_, Result<()>> {
        Box::pin(async {
            let directory = &self.directory;
            let inputs = (directory.state.apps_version(), directory.log.is_upgraded());
            let has_rules = directory
                .state
                .generation()
                .entries
                .sessions()
                .rules
                .is_some();
            if !has_rules || self.checked != Some(inputs) {
                directory.settings_store.store_session_rules().await?;
                self.checked = Some(inputs);
            }
            match directory.unapplied_revision() {
                Some(revision) => directory.apply_rules(revision).await,
                None => Ok(()),
            }
        })
    }
}
