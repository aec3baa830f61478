//! In files: what nodes agree on while they use their own settings files.
//!
//! `memory_max` and, unless configured, the secret of the session cookie are stored in the
//! replicated state. A node reads them from its own state at the start, so that it needs no leader.
//! It asks the leader only if one is missing or changed.

use std::time::Duration;

use bytes::Bytes;
use sojourn_base::config::Config;
use sojourn_base::error::{Error, Result};
use sojourn_base::random;
use sojourn_identity::settings::are_in_cluster;
use sojourn_raft::RaftLog;
use sojourn_store::decide::Op;
use sojourn_store::replicated_log::ReplicatedLog as _;
use sojourn_store::state::{Key, State};

/// Pause before the leader is asked again.
const RETRY_INTERVAL: Duration = Duration::from_millis(500);

/// Agrees on the settings with the cluster, unless it has settings of its own.
///
/// # Errors
/// `Internal` and `Unavailable` on a single node; `Conflict` if this node was removed from its
/// cluster.
pub async fn agree_on_settings(log: &RaftLog, state: &State, config: &Config) -> Result<()> {
    agree_on_memory_max(log, state, config).await?;
    if !config.sessions.secrets.is_empty() {
        return Ok(());
    }
    while read_setting(state, "cookie_secret").is_none() {
        let new_secret = random::token::<32>().into_bytes();
        match log
            .submit(setting_op("cookie_secret", new_secret, true))
            .await
        {
            // another node may have stored one, which this node has yet to apply
            Ok(_) => _ = log.refresh().await,
            // safe to repeat: the first secret that the leader accepts is the one for all nodes
            Err(e @ (Error::Unavailable(_) | Error::OutcomeUnknown)) if !log.is_single_node() => {
                tracing::warn!(error = %e, "waiting for the leader, to read the secret of the session cookie");
                tokio::select! {
                    () = tokio::time::sleep(RETRY_INTERVAL) => {}
                    removal = log.wait_for_removal() => return Err(removal.into()),
                }
            }
            Err(e) => return Err(e),
        }
    }
    Ok(())
}

/// A node that has just joined accepts the cluster's value. Any other node writes its own value if
/// it differs; if that fails in a cluster, the node starts anyway.
async fn agree_on_memory_max(log: &RaftLog, state: &State, config: &Config) -> Result<()> {
    let configured = config.sessions.memory_max.to_le_bytes().to_vec();
    match read_setting(state, "memory_max") {
        Some(existing) if existing == configured || are_in_cluster(state) => return Ok(()),
        Some(_) if log.has_just_joined() => {
            tracing::warn!("sessions.memory_max differs from the cluster's value, which is kept");
            return Ok(());
        }
        // the cluster may have got settings while this node was down
        Some(_) if log.refresh().await.is_ok() && are_in_cluster(state) => return Ok(()),
        _ => {}
    }
    match log
        .submit(setting_op("memory_max", configured, false))
        .await
    {
        Err(e) if !log.is_single_node() => {
            tracing::warn!(error = %e, "sessions.memory_max differs from the cluster's value and could not be changed");
            Ok(())
        }
        set => set.map(|_| ()),
    }
}

fn read_setting(state: &State, name: &str) -> Option<Vec<u8>> {
    state
        .generation()
        .entries
        .get(&Key::setting(name))
        .map(|entry| entry.value().to_vec())
}

fn setting_op(name: &str, value: Vec<u8>, only_if_absent: bool) -> Op {
    Op::PutSetting {
        name: name.into(),
        value: Bytes::from(value),
        only_if_absent,
    }
}
