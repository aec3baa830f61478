//! Target: the node into which an import copies. Every request is safe to repeat, so this reconnects and
//! retries while the node is unavailable.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use sojourn_control::AppRequest;
use sojourn_control::protocol::{
    AppDetails, Base64Bytes, EarlierImports, FailureKind, Health, ImportSourcesChange, ImportedKey,
    ImportedKeysPage, ImportedValue, KeyImportChunk, MoveState, MovedKey, NodeStatus, SourceQueue,
    UnexpectedResponse,
};
use sojourn_control::{ControlClient, ControlError, ControlResponse, NodeRequest};

use super::RedisImportArgs;
use super::finish::to_extent;
use crate::{CommonArgs, Failure};

/// How long either side may be unavailable. With `--follow`, the import waits until Ctrl-C.
pub(super) const OUTAGE_MAX: Duration = Duration::from_secs(30);
pub(super) const RETRY_PAUSE: Duration = Duration::from_secs(1);

pub(super) struct ImportTarget<'a> {
    common: &'a CommonArgs,
    args: &'a RedisImportArgs,
    node: ControlClient,
    /// The ID of its cluster, which a restore changes.
    cluster: String,
    has_reconnected: bool,
    /// Whether the cluster could store streams when the move began.
    pub takes_streams: bool,
    is_interrupted: Arc<AtomicBool>,
}

impl<'a> ImportTarget<'a> {
    pub fn connect(
        common: &'a CommonArgs,
        args: &'a RedisImportArgs,
        is_interrupted: Arc<AtomicBool>,
    ) -> Result<Self, Failure> {
        let (node, cluster) = connect_to_cluster(common)?;
        Ok(Self {
            common,
            args,
            node,
            cluster,
            has_reconnected: false,
            takes_streams: false,
            is_interrupted,
        })
    }

    /// Warns if `--app` seems to be forgotten.
    pub fn check_app(&mut self) -> Result<(), Failure> {
        if self.args.app.is_some() {
            return Ok(());
        }
        let apps: Vec<AppDetails> = self.node.call(AppRequest::List)?;
        let has_prefixes = apps.iter().any(|app| !app.prefixes.is_empty());
        if let Some(app) = apps.iter().find(|app| app.has_namespace && !has_prefixes) {
            eprintln!(
                "warning: no app will see these keys, because each has a namespace\n  hint: name the app, as in --app {}",
                app.name
            );
        }
        Ok(())
    }

    pub fn write(&mut self, db: u8, keys: &[&ImportedKey]) -> Result<Vec<MovedKey>, Failure> {
        let args = self.args;
        let results = self.call(|delay| {
            NodeRequest::MoveKeys(KeyImportChunk {
                app: args.app.clone(),
                db,
                may_sign_in: args.may_sign_in,
                keys: after_delay(keys, delay),
            })
        });
        match (results, &args.app) {
            (Err(Failure::Control(ControlError::Refused(failure))), Some(app))
                if failure.kind == FailureKind::Full =>
            {
                Err(Failure::because(
                    "cannot copy all keys",
                    "the app has reached its memory limit, or the whole store is full",
                    &format!(
                        "raise the limit with `sojourn app set {app} --share PERCENT`, raise sessions.memory_max, or name the \
                         app's cache with --cache PREFIX there; then run the command again"
                    ),
                ))
            }
            (results, _) => results,
        }
    }

    /// The node closes a connection that is idle for a minute, and reconnecting would delay the next change.
    pub fn keep_alive(&mut self) -> Result<(), Failure> {
        let _: Health = self.call(|_| NodeRequest::Health)?;
        Ok(())
    }

    /// Leaves out the keys of earlier imports, unless with `--overwrite`: the app may have flushed them since.
    pub fn begin_move(&mut self, earlier: &EarlierImports) -> Result<(), Failure> {
        self.takes_streams = earlier.takes_streams;
        let mut extent = to_extent(self.args);
        extent.prefixes.retain(|prefix| {
            let mut sources = earlier.sources.iter();
            self.args.overwrite || !sources.any(|source| prefix.starts_with(&source.prefix))
        });
        self.call(|_| NodeRequest::BeginMove(extent.clone()))
    }

    pub fn describe_move(&mut self) -> Result<MoveState, Failure> {
        let extent = to_extent(self.args);
        let mut state: MoveState = self.call(|_| NodeRequest::MoveState(extent.clone()))?;
        // a restarted node has forgotten its evictions
        state.has_evicted |= self.has_reconnected;
        Ok(state)
    }

    pub fn describe_earlier(&mut self) -> Result<EarlierImports, Failure> {
        let app = &self.args.app;
        self.call(|_| NodeRequest::EarlierImports { app: app.clone() })
    }

    pub fn list_imported(&mut self, db: u8, cursor: u64) -> Result<ImportedKeysPage, Failure> {
        let app = &self.args.app;
        self.call(|_| NodeRequest::ImportedKeys {
            app: app.clone(),
            db,
            cursor,
        })
    }

    /// How many elements of this list or sorted set the key lacks on the node.
    pub fn count_missing_elements(
        &mut self,
        db: u8,
        key: Base64Bytes,
        holds: ImportedValue,
    ) -> Result<u64, Failure> {
        let app = self.args.app.clone();
        let queue = SourceQueue {
            app,
            db,
            key,
            holds,
        };
        self.call(|_| NodeRequest::MissingElements(queue.clone()))
    }

    pub fn change_sources(&mut self, change: &ImportSourcesChange) -> Result<(), Failure> {
        if *change == ImportSourcesChange::default() {
            return Ok(());
        }
        let app = &self.args.app;
        self.call(|_| NodeRequest::ChangeImportSources {
            app: app.clone(),
            change: change.clone(),
        })
    }

    /// `request` gets the time since the first attempt.
    fn call<T>(&mut self, request: impl Fn(Duration) -> NodeRequest) -> Result<T, Failure>
    where
        T: TryFrom<ControlResponse, Error = UnexpectedResponse>,
    {
        let started_at = Instant::now();
        let mut failures = 0;
        loop {
            let error = match self.node.call(request(started_at.elapsed())) {
                Ok(response) => return Ok(response),
                Err(error) => error,
            };
            failures += 1;
            let is_passing = match &error {
                ControlError::Refused(failure) => matches!(
                    failure.kind,
                    FailureKind::NotDone | FailureKind::FateUnknown
                ),
                ControlError::ConnectionFailed(_) => true,
                _ => false,
            };
            // the node closes an idle connection after a minute, so the first failure means nothing
            let is_outage = failures > 1;
            let is_late = !self.args.follow && started_at.elapsed() >= OUTAGE_MAX;
            let gives_up = is_late || self.is_interrupted.load(Ordering::Relaxed);
            if !is_passing || (is_outage && gives_up) {
                return Err(error.into());
            }
            if failures == 2 {
                eprintln!("the node is unavailable; retrying");
            }
            if is_outage {
                std::thread::sleep(RETRY_PAUSE);
            }
            self.reconnect()?;
        }
    }

    /// Replaces the connection if the node answers again.
    ///
    /// # Errors
    /// If the node has other data now, in which the keys that this command has copied may be missing.
    fn reconnect(&mut self) -> Result<(), Failure> {
        let Ok((node, cluster)) = connect_to_cluster(self.common) else {
            return Ok(());
        };
        if cluster != self.cluster {
            let why = "it was restored, or belongs to a new cluster";
            return Err(Failure::because(
                "the node has other data now",
                why,
                "run the command again",
            ));
        }
        self.node = node;
        self.has_reconnected = true;
        Ok(())
    }
}

/// Connects to the node, and asks for the ID of its cluster.
fn connect_to_cluster(common: &CommonArgs) -> Result<(ControlClient, String), Failure> {
    let mut node = common.connect()?;
    let status: NodeStatus = node.call(NodeRequest::Status)?;
    Ok((node, status.cluster))
}

/// The keys with shorter times to live, so that a delay extends none.
fn after_delay(keys: &[&ImportedKey], delay: Duration) -> Vec<ImportedKey> {
    let delay_ms = i64::try_from(delay.as_millis()).unwrap_or(i64::MAX);
    let mut keys: Vec<ImportedKey> = keys.iter().copied().cloned().collect();
    for key in &mut keys {
        key.ttl_ms = key.ttl_ms.map(|ttl_ms| ttl_ms.saturating_sub(delay_ms));
    }
    keys
}
