//! Executes `sojourn cluster remove --stolen`: finds the node, starts the leader's job, and reports on it.

use std::time::{Duration, Instant};

use sojourn_base::error::{Error, Result};
use sojourn_certificates::Certificates;
use sojourn_control::protocol::StolenReport;
use sojourn_identity::Identity;
use sojourn_raft::RaftLog;
use sojourn_store::replicated_log::ReplicatedLog as _;

use crate::status;
use crate::stolen::Withdrawal;

/// How long the command waits for the leader's steps, and then for the nodes that answer.
const STEPS_TIMEOUT: Duration = Duration::from_secs(120);
const NODES_TIMEOUT: Duration = Duration::from_secs(10);
const POLL_INTERVAL: Duration = Duration::from_millis(250);

/// # Errors
/// `Conflict` if nothing was changed; `Unavailable` if the steps are not complete yet; those of the log.
pub async fn remove(
    identity: &Identity,
    certificates: &Certificates,
    log: &RaftLog,
    called: &str,
    is_unlisted: bool,
) -> Result<StolenReport> {
    log.refresh().await?;
    let id = find_node(log, called, is_unlisted).await?;
    if id == log.node_id() {
        let why = "a node cannot report itself as stolen\nhint: run the command on another node";
        return Err(Error::Conflict(why.into()));
    }
    Withdrawal::begin(log, id).await?;
    let withdrawal = wait_for_steps(log).await?;
    // the log of a restored cluster may be shorter
    let index = withdrawal.index.min(log.state().applied());
    let started = Instant::now();
    loop {
        let is_secret_rotated = log.rotate_away_from(&withdrawal.authority).await;
        let is_secret_rotated = is_secret_rotated.unwrap_or(false);
        let mut unconfirmed = status::list_nodes(log).await;
        unconfirmed.retain(|node| node.applied.is_none_or(|applied| applied < index));
        let can_advance = unconfirmed.iter().any(|node| node.answers)
            || unconfirmed.is_empty() && !is_secret_rotated;
        if !can_advance || started.elapsed() >= NODES_TIMEOUT {
            return Ok(StolenReport {
                id,
                unconfirmed,
                is_secret_rotated,
                secret_set_on: log.rotation_progress().await.configured_on,
                acme_keys: certificates.list_stolen_keys()?,
                settings: identity.settings_store.list_readable_secrets(),
            });
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

async fn wait_for_steps(log: &RaftLog) -> Result<Withdrawal> {
    let started = Instant::now();
    while started.elapsed() < STEPS_TIMEOUT {
        let (_, withdrawal) = Withdrawal::read(log)?;
        if withdrawal.next_step.is_none() {
            return Ok(withdrawal);
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
    let why = "the node is removed, and the leader is still withdrawing its secrets\nhint: run the command again; \
               `sojourn status` shows whether the job stolen_nodes fails";
    Err(Error::Unavailable(why.into()))
}

/// Also looks among removed nodes. So a repeated command does not remove a replacement of the same name.
async fn find_node(log: &RaftLog, called: &str, is_unlisted: bool) -> Result<u64> {
    let members = status::list_nodes(log).await;
    let mut names = log.node_names();
    names.extend(members.iter().map(|node| (node.id, node.name.clone())));
    // names are never numbers
    if let Ok(id) = called.parse::<u64>()
        && (is_unlisted || names.contains_key(&id) || Withdrawal::read(log)?.1.nodes.contains(&id))
    {
        return Ok(id);
    }
    names.retain(|_, name| !name.is_empty() && name.eq_ignore_ascii_case(called));
    let ids: Vec<u64> = names.into_keys().collect();
    let why = match ids[..] {
        [id] => return Ok(id),
        [] => format!(
            "no node is called {called}\nhint: `sojourn cluster status` lists all nodes; for a removed node that the \
             cluster has forgotten, give its id and --unlisted"
        ),
        [..] => {
            let described = ids.iter().map(|id| {
                let is_member = members.iter().any(|node| node.id == *id);
                format!("{id} ({})", if is_member { "member" } else { "removed" })
            });
            let described = described.collect::<Vec<_>>().join(", ");
            format!("several nodes are called {called}\nhint: use the id: {described}")
        }
    };
    Err(Error::Conflict(why.into()))
}
