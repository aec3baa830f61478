//! Settings: reconciles this node's configuration file with the cluster-wide settings.
//! `identity::settings` has the rules.
//!
//! A new cluster stores its leader's configuration as its first settings. The nodes of an older one use their local
//! configuration until `sojourn cluster upgrade` does that. At each start, a node submits what was edited since the
//! `last_start`. If no leader answers, it starts with the cluster's values and submits its edits later. It repeats that
//! once the upgrade has stored the apps and rules, or the cluster has caught up with the file, so that the file comes to
//! own them without a restart. A `restored` node has a first start of its own.

mod last_start;
pub mod restored;

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};

use parking_lot::Mutex;
use sojourn_base::error::{Error, Hinted, Result};
use sojourn_identity::Identity;
use sojourn_identity::settings::{ChosenFile, LastStart, SettingsChange, are_in_cluster};
use sojourn_raft::RaftLog;
use sojourn_store::jobs::Worker;
use sojourn_store::replicated_log::{BoxFuture, ReplicatedLog as _};

use super::migrate;
use super::status::{SettingsNote, StatusNote};

/// How often a node reads its file again while the apps and rules of its start wait.
const FILE_INTERVAL: Duration = Duration::from_secs(2);

#[derive(Clone)]
pub struct SettingsKeeper {
    identity: Arc<Identity>,
    log: Arc<RaftLog>,
    data: PathBuf,
    last_start: Option<LastStart>,
    progress: Arc<Mutex<Progress>>,
    /// What `maintain_settings` has last returned.
    checked_at: (u64, u64),
    /// The revision of the settings that this node's file was last compared with.
    compared_at: Option<u64>,
    file_read_at: Option<Instant>,
}

/// How far this start has come.
#[derive(Default)]
struct Progress {
    /// Set after the offer.
    start: Option<LastStart>,
    /// Why the cluster could not take this node's settings as its first ones.
    refusal: String,
}

impl Worker for SettingsKeeper {
    /// Completes the offer, and does what is due.
    fn run(&mut self) -> BoxFuture<'_, Result<()>> {
        Box::pin(async {
            let has_offered = self.progress.lock().start.is_some();
            let offered = if has_offered {
                self.follow_cluster().await
            } else {
                self.offer().await
            };
            let settings = &self.identity.settings;
            self.checked_at = settings.maintain_settings(self.checked_at).await?;
            offered
        })
    }
}

impl SettingsKeeper {
    /// Offers this node's edits if a leader answers.
    pub async fn start(identity: Arc<Identity>, log: Arc<RaftLog>, data: &Path) -> Self {
        let mut keeper = Self {
            identity,
            log,
            data: data.to_owned(),
            last_start: last_start::read(data),
            progress: Arc::default(),
            checked_at: Default::default(),
            compared_at: None,
            file_read_at: None,
        };
        keeper.publish_note();
        let last = keeper.last_start.as_ref();
        let has_edits = last.is_some_and(|last| keeper.identity.settings.has_edited_settings(last));
        // otherwise nothing is worth waiting for a leader
        let should_offer = has_edits || keeper.log.is_single_node() || keeper.log.has_just_joined();
        if should_offer && let Err(error) = keeper.offer().await {
            tracing::debug!(%error, "the edits of this node's file are submitted later");
        }
        keeper
    }

    async fn offer(&mut self) -> Result<()> {
        if !are_in_cluster(self.log.state()) && !self.found().await? {
            return Ok(());
        }
        let last = self.last_start.as_ref();
        let (start, change) = self.identity.settings.offer_settings(last).await?;
        log_warnings(change.as_ref());
        if last != Some(&start) {
            last_start::write(self.data.clone(), start.clone()).await;
        }
        let found = self.identity.settings.find_disagreements(Some(&start));
        let conflicts = found.conflicts.iter().map(|conflict| &conflict.key);
        let mut keys = conflicts.chain(&found.vanished).chain(&found.absent);
        if let Some(first) = keys.next() {
            tracing::warn!(
                count = keys.count() + 1,
                first,
                "the configuration of this node differs from the cluster's settings, which stay in effect; hint: `sojourn \
                 status` has the details"
            );
        }
        if !found.obstacle.is_empty() {
            tracing::warn!(
                "the apps and rules in this node's file are not in effect: {}; hint: `sojourn status` has the details",
                found.obstacle
            );
        }
        *self.progress.lock() = Progress {
            start: Some(start),
            refusal: String::new(),
        };
        Ok(())
    }

    /// Repeats the offer if the cluster now has the apps and rules of the file, or may take them.
    async fn follow_cluster(&mut self) -> Result<()> {
        let Some(first) = self.find_start_to_compare() else {
            return Ok(());
        };
        if self.take_applied_file(&first) {
            return Ok(());
        }
        if self.compared_at == Some(self.checked_at.0) {
            self.take_corrected_file(&first).await;
            return Ok(());
        }
        let settings = &self.identity.settings;
        if settings.has_caught_up(&first) {
            let (mut start, change) = settings.offer_settings(Some(&first)).await?;
            log_warnings(change.as_ref());
            if change.is_none_or(|change| change.values.is_empty()) {
                start.keep_revisions_of(&first);
            }
            if !self.take_applied_file(&first) {
                last_start::write(self.data.clone(), start.clone()).await;
                self.progress.lock().start = Some(start);
            }
        }
        self.compared_at = Some(self.checked_at.0);
        Ok(())
    }

    /// The record of this start, if a change of the settings or a `settings apply` may have settled it.
    fn find_start_to_compare(&self) -> Option<LastStart> {
        let has_changed = self.compared_at != Some(self.checked_at.0);
        let progress = self.progress.lock();
        let start = progress.start.as_ref()?;
        let is_due = start.has_waiting_entries() || has_changed && start.has_unsettled_entries();
        is_due.then(|| start.clone())
    }

    /// Whether `settings apply` has stored a newer version of this node's file, which then replaces that of the `start`.
    fn take_applied_file(&self, start: &LastStart) -> bool {
        let applied = last_start::read(&self.data).filter(|saved| saved.supersedes(start));
        let is_applied = applied.is_some();
        if is_applied {
            self.progress.lock().start = applied;
        }
        is_applied
    }

    /// Stops reporting the file of the `start` once it has been corrected, and another node has applied a copy.
    ///
    /// That is not saved, because `settings apply` may be saving its own record.
    async fn take_corrected_file(&mut self, start: &LastStart) {
        let is_recent = self
            .file_read_at
            .is_some_and(|at| at.elapsed() < FILE_INTERVAL);
        if is_recent || !start.has_waiting_entries() {
            return;
        }
        self.file_read_at = Some(Instant::now());
        if let Some(corrected) = self.identity.settings.find_corrected_file(start).await {
            self.progress.lock().start = Some(corrected);
        }
    }

    /// Stores the leader's configuration, unless `cluster upgrade` is to choose one. Returns whether it has.
    async fn found(&self) -> Result<bool> {
        if !self.log.is_leader() || !self.log.is_upgraded() || migrate::is_pending(&self.log) {
            return Ok(false);
        }
        match self.identity.settings.found_settings().await {
            Err(refusal @ (Error::Invalid { .. } | Error::Conflict(_))) => {
                self.progress.lock().refusal = Hinted::parse(refusal).without_label();
                Ok(false)
            }
            founded => founded.map(|()| true),
        }
    }

    fn publish_note(&self) {
        let identity = Arc::downgrade(&self.identity);
        let log = Arc::downgrade(&self.log);
        let progress = self.progress.clone();
        StatusNote::publish(&self.log, move || {
            let progress = progress.lock();
            let start = progress.start.as_ref();
            let note = identity.upgrade().map(|identity| {
                let disagreements = identity.settings.find_disagreements(start);
                let mut note = SettingsNote::new(disagreements, &progress.refusal);
                note.uses_own_file = log
                    .upgrade()
                    .is_some_and(|log| !are_in_cluster(log.state()));
                note
            });
            note.map(StatusNote::Settings).into_iter().collect()
        });
    }
}

fn log_warnings(change: Option<&SettingsChange>) {
    for warning in change.iter().flat_map(|change| &change.warnings) {
        tracing::warn!("{}", Hinted::parse(warning).in_one_line());
    }
}

/// Applies the flags and the file of `sojourn dev`, which win over what was changed while it last ran.
///
/// # Errors
/// Those of [`apply_file`].
pub async fn apply_development(identity: &Identity, data: &Path) -> Result<()> {
    let file = ChosenFile {
        replaces_entries: true,
        accepts_gains: true,
        ..ChosenFile::default()
    };
    apply_file(identity, data, &file).await.map(drop)
}

/// Applies a file. If it is the file of this node, the next start offers what was edited since.
///
/// # Errors
/// Those of [`sojourn_identity::Settings::apply_settings_file`].
pub async fn apply_file(
    identity: &Identity,
    data: &Path,
    file: &ChosenFile,
) -> Result<SettingsChange> {
    let last = last_start::read(data);
    let known = last.clone().unwrap_or_default();
    let change = identity.settings.apply_settings_file(file, &known).await?;
    if let Some(start) = last.and_then(|last| {
        identity
            .settings
            .record_applied_file(&last, file, change.revision)
    }) {
        last_start::write(data.to_owned(), start).await;
    }
    Ok(change)
}

/// Resolves the conflicts of this node's start in favour of its file.
///
/// # Errors
/// Those of [`sojourn_identity::Settings::apply_conflicts`].
pub async fn apply_conflicts(
    identity: &Identity,
    data: &Path,
    is_dry_run: bool,
) -> Result<SettingsChange> {
    let start = last_start::read(data).unwrap_or_default();
    identity.settings.apply_conflicts(&start, is_dry_run).await
}
