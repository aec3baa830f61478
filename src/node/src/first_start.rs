//! First start: tries what a node's configuration does to a backup, before `sojourn restore` uses it.

use std::path::Path;
use std::sync::Arc;

use sojourn_base::clock::SystemClock;
use sojourn_base::config::Config;
use sojourn_base::error::{Error, Hinted, Result};
use sojourn_base::listen::Handover;
use sojourn_base::random;
use sojourn_identity::settings::FileEffects;
use sojourn_identity::{Identity, IdentitySettings};
use sojourn_raft::RaftLog;
use sojourn_store::jobs::hold;
use sojourn_store::replicated_log::ReplicatedLog as _;

use super::settings::restored::{PendingRestore, RestoredAccess};
use super::{JoinOptions, NodeProgress, Tuning, migrate, open_state, raft_settings};

/// What the first start after a restore finds.
pub struct FirstStart {
    /// What taking the file's apps and rules changes, or why they are refused. `None` if the file has none.
    pub file: Option<Result<FileEffects, String>>,
    /// Whether the backup is from before files owned apps and rules, so that it cannot tell what the file has deleted.
    pub is_old: bool,
    /// Why the cluster will be held as a copy, and what that means.
    pub hold: Option<String>,
}

impl FirstStart {
    /// One line for each app that the file removes, and for each change of access.
    pub fn describe_file(&self) -> Vec<String> {
        let Some(Ok(effects)) = &self.file else {
            return Vec::new();
        };
        let removed = effects.removed_apps.iter();
        let removed = removed.map(|name| format!("the app {name} is removed"));
        let changes = effects.access.iter().map(ToString::to_string);
        removed.chain(changes).collect()
    }

    /// Why a restore with this choice is refused, with a hint; `None` if it is not.
    pub fn find_refusal(&self, access: Option<RestoredAccess>) -> Option<Hinted> {
        const CHOOSE: &str = "add --access file if the file is newer than the backup, or --access backup to keep the apps \
                              and rules of the backup";
        let (message, hint) = match (self.file.as_ref()?, access) {
            (_, Some(RestoredAccess::Backup)) | (Ok(_), Some(RestoredAccess::File)) => return None,
            (Err(why), Some(RestoredAccess::File) | None) => (
                format!("the apps and rules of the configuration file are refused: {why}"),
                "correct the file, or keep the apps and rules of the backup with --access backup",
            ),
            (Ok(effects), None) if effects.needs_choice() => (
                "the configuration file admits somebody whom the backup refuses, or removes an app".to_owned(),
                CHOOSE,
            ),
            (Ok(_), None) if self.is_old => (
                "the backup is from an earlier release, and the configuration file has apps or rules".to_owned(),
                CHOOSE,
            ),
            (Ok(_), None) => return None,
        };
        let hint = Some(hint.to_owned());
        Some(Hinted { message, hint })
    }
}

/// Does what the first start with `config` does to the settings, in the restored copy at `data`.
///
/// That includes the upgrade that an old backup waits for. The copy has no ports, peers or jobs, so it
/// reaches no other machine. Blocks.
///
/// # Errors
/// Why the node would not start.
pub fn try_first_start(mut config: Config, data: &Path) -> Result<FirstStart> {
    data.clone_into(&mut config.data);
    config.cluster.peers.clear();
    let has_entries = config.own_values().has_entries();
    let pending = PendingRestore::read(data)?.unwrap_or_default();
    let runtime = tokio::runtime::Builder::new_multi_thread()
        .worker_threads(1)
        .enable_all()
        .build();
    let runtime = runtime.map_err(|error| Error::internal("starting the runtime", error))?;
    runtime.block_on(async {
        let tuning = Tuning::production();
        let state = open_state(data).await?;
        let settings = raft_settings(
            &config,
            random::token::<32>(),
            None,
            Handover::default(),
            JoinOptions::default(),
            NodeProgress::default(),
            tuning.log,
        );
        let log = RaftLog::open(data, state.clone(), Arc::new(SystemClock), settings).await?;
        let settings = IdentitySettings {
            config,
            hash_threads: 1,
            costs: tuning.costs,
            events: Arc::default(),
            conversion: Some(migrate::conversion(&log)),
        };
        let start = match Identity::open(state, log.clone(), settings) {
            Ok(identity) => inspect(&identity, &log, &pending, has_entries).await,
            Err(error) => Err(error),
        };
        log.shutdown().await;
        start
    })
}

async fn inspect(
    identity: &Identity,
    log: &RaftLog,
    pending: &PendingRestore,
    has_entries: bool,
) -> Result<FirstStart> {
    let settings = &identity.settings;
    let last = pending.last_start.as_ref();
    let is_old = !log.is_upgraded() || migrate::is_pending(log);
    let converted = migrate::convert_settings(identity, log).await;
    let mut start = FirstStart {
        file: None,
        is_old,
        hold: None,
    };
    if converted.is_ok() {
        settings.hold_if_copy(last).await?;
        let original = settings.find_original();
        start.hold = original.map(|original| hold::describe(&original));
    }
    if !has_entries {
        return converted.map(|()| start);
    }
    let effects = match converted {
        Ok(()) => settings.take_file_entries(last, true).await,
        Err(error) => Err(error),
    };
    start.file = Some(match effects {
        Err(refusal @ (Error::Invalid { .. } | Error::Conflict(_))) => {
            Err(Hinted::parse(refusal).without_label())
        }
        effects => Ok(effects?),
    });
    Ok(start)
}
