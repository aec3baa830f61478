//! Joining: brings a new node into an existing cluster, also after an interrupted attempt.
//!
//! The log file records from its creation whether the node joins a cluster, and it is created
//! before the secret. So after a crash, no partial directory looks empty, and the node never forms
//! a cluster of its own. A restart with the same flags continues. A member ignores the token it
//! joined with. A removed node begins again if its token is newer than its removal.

use std::time::{Duration, Instant};

use sojourn_base::config::{ClusterConfig, Config, Secret};
use sojourn_base::error::{Error, Hinted, Result};
use sojourn_raft::{JoinToken, RaftLog};

use super::data_dir::DataDir;
use super::starting::{NodeProgress, NodeStage};

const PROGRESS_INTERVAL: Duration = Duration::from_secs(3);

/// How a node joins its cluster.
#[derive(Debug, Default)]
pub struct JoinOptions {
    /// The output of `sojourn cluster token`; `None` for a member, and for the first node of a
    /// cluster.
    pub token: Option<JoinToken>,
    /// Whether the node never becomes a voter.
    pub is_learner: bool,
    /// Whether `SOJOURN_JOIN` or a founder's token file exists and is empty, as after a failed lookup of a secret.
    pub has_empty_token: bool,
}

/// Whether a node has run here, or a backup was restored.
///
/// # Errors
/// The directory cannot be read.
pub fn has_data(directory: &DataDir) -> Result<bool> {
    // a directory with other files is damaged, not empty; the log says so when it is opened
    Ok(directory.has_file("log.redb")? || directory.has_file("snapshots")?)
}

/// Stores the cluster's secret in the data directory and returns it.
///
/// # Errors
/// `Conflict` if the directory belongs to another cluster or to a removed node; `Unavailable` or
/// `Forbidden` if the cluster refuses the node; `Internal`.
pub async fn obtain_secret(
    directory: &DataDir,
    config: &Config,
    token: Option<&JoinToken>,
) -> Result<String> {
    if let Some(token) = token
        && let Some(folder) = sojourn_raft::set_removed_data_aside(&config.data, token).await?
    {
        tracing::warn!(
            folder = %folder.display(),
            "this node was removed, so it has moved its data aside and joins as a new node; hint: delete that folder, \
             which still has all accounts and secrets"
        );
    }
    sojourn_raft::check_not_removed(&config.data)?;
    let has_log = directory.has_file("log.redb")?;
    let has_secret = directory.has_file("secret")?;
    match token {
        Some(token)
            if has_log
                && has_secret
                && sojourn_raft::is_token_for_cluster(
                    token,
                    &config.data,
                    &directory.read_secret()?,
                ) => {}
        Some(_) if has_log && has_secret => {
            return Err(Error::Conflict(
                "the data directory holds a node of another cluster than the token\nhint: start with an empty data \
                 directory to join"
                    .into(),
            ));
        }
        Some(token) => {
            tracing::info!(cluster = token.addresses.join(","), "joining");
            let secret = sojourn_raft::prepare_join(&config.data, token).await?;
            directory.store_secret(Some(&Secret::new(&secret)))?;
        }
        None if has_log
            && !has_secret
            && config.secret.is_none()
            && sojourn_raft::was_made_to_join(&config.data).await? =>
        {
            return Err(Error::Conflict(
                "this node began to join a cluster and does not have its secret\nhint: start it with --join TOKEN"
                    .into(),
            ));
        }
        None => {}
    }
    directory.store_secret(config.secret.as_ref())?;
    directory.read_secret()
}

/// Waits until a new node has everything that the cluster acknowledged, and has published its name.
///
/// The name lets `--via` find the node, and says which member it replaces.
///
/// # Errors
/// Those of [`while_member`].
pub async fn catch_up(log: &RaftLog, cluster: &ClusterConfig) -> Result<()> {
    let started = Instant::now();
    let mut last_report = started;
    let caught_up = async {
        while !log.catch_up().await {
            if last_report.elapsed() > PROGRESS_INTERVAL {
                last_report = Instant::now();
                let (applied, of) = log.replication_progress().await;
                tracing::info!(applied, of, "catching up with the cluster");
            }
        }
        // a cluster that waits for its upgrade takes no writes, so the job `status` publishes the name later
        while !log.node_names().contains_key(&log.node_id()) && !log.format_upgrade().is_awaited() {
            if let Err(error) = log
                .publish_name(&cluster.name, cluster.is_name_explicit)
                .await
            {
                tracing::info!(%error, "the cluster does not know the name of this node yet");
                tokio::time::sleep(PROGRESS_INTERVAL).await;
            }
        }
    };
    while_member(log, caught_up).await?;
    tracing::info!(
        applied = log.applied_index(),
        ms = started.elapsed().as_millis(),
        "caught up with the cluster"
    );
    Ok(())
}

/// Waits until a new node has replaced its predecessor, if it has one.
///
/// # Errors
/// Those of [`while_member`].
pub async fn take_seat(log: &RaftLog, is_newcomer: bool, progress: &NodeProgress) -> Result<()> {
    if is_newcomer {
        progress.set(NodeStage::Starting, "it waits for its seat in the cluster");
    }
    while_member(log, sojourn_raft::wait_for_seat(log, is_newcomer)).await
}

/// Completes a step that waits for the cluster.
///
/// # Errors
/// `Conflict` if the node was removed meanwhile; `Internal` if its log failed.
pub async fn while_member(log: &RaftLog, step: impl Future<Output = ()>) -> Result<()> {
    tokio::select! {
        biased;
        () = step => Ok(()),
        removal = log.wait_for_removal() => Err(removal.into()),
        why = log.wait_for_failure() => {
            let hinted = Hinted::parse(&why).or_hint("check the disk");
            Err(Error::from_io(&why, format!("the log failed: {hinted}")))
        }
    }
}
