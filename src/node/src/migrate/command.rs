//! Command: `sojourn cluster upgrade`, on a node that serves or one that waits.
//!
//! It can be repeated on any node, and then does what is left.

use std::sync::Arc;
use std::time::Duration;

use sojourn_base::error::{Error, Hinted, Result};
use sojourn_control::protocol::UpgradeReport;
use sojourn_identity::Identity;
use sojourn_identity::settings::are_in_cluster;
use sojourn_raft::RaftLog;
use sojourn_store::replicated_log::ReplicatedLog as _;
use sojourn_store::state::format::PREVIOUS;
use tokio::time::sleep;

use super::entries;
use super::hold::{Hold, MigrationNote, has_old_data, is_pending};
use crate::status::StatusNote;

/// How long one request waits for the migrations. The command line then asks again.
const MIGRATIONS_WAIT: Duration = Duration::from_secs(15);
const POLL_INTERVAL: Duration = Duration::from_millis(20);
/// How often the leader is asked whether a migration has failed.
const FAILURE_INTERVAL: Duration = Duration::from_millis(500);

/// Leaves the upgrade to an operator while something holds it.
pub fn guard_upgrade(log: &Arc<RaftLog>) {
    let weak_log = Arc::downgrade(log);
    log.format_upgrade().set_guard(move || {
        let log = weak_log.upgrade();
        log.is_some_and(|log| Hold::find(&log).is_none())
    });
}

/// Reports what the upgrade waits for. `identity` is `None` until the node has read its data.
pub async fn check(identity: Option<&Identity>, log: &RaftLog) -> UpgradeReport {
    let status = log.format_upgrade().status().await;
    let hold = Hold::find(log);
    let is_migrating = hold == Some(Hold::Migrations);
    let note = if is_migrating {
        ask_leader(log).await
    } else {
        None
    };
    let mut waits_for = Vec::from_iter(hold.map(|hold| hold.describe_upgrade(note.as_ref())));
    if matches!(hold, Some(Hold::OldData | Hold::NoSettings))
        && let Some(identity) = identity
        && let Err(refusal @ (Error::Invalid { .. } | Error::Conflict(_))) =
            identity.settings.found_converted(true).await
    {
        let refusal = Hinted::parse(&refusal).without_label();
        waits_for.push(format!("a correction of this node's file: {refusal}"));
    }
    let old = identity.and_then(|identity| identity.settings.old_settings());
    let report = old.map(|old| entries::describe(&old)).unwrap_or_default();
    // older data was decided by other rules, and without settings each node has its own
    let is_comparable = log.format() >= PREVIOUS && are_in_cluster(log.state());
    UpgradeReport {
        status,
        access: is_comparable.then_some(report.losses),
        steps: report.steps,
        waits_for,
        is_converting: is_migrating && note.is_none_or(|note| note.failure.is_none()),
    }
}

/// Completes the upgrade, or reports what it waits for.
///
/// # Errors
/// Those of [`begin`].
pub async fn upgrade(identity: &Identity, log: &RaftLog) -> Result<UpgradeReport> {
    // without a leader, the report says who is missing
    let _ = log.refresh().await;
    let before = check(Some(identity), log).await;
    if !before.status.blocked_by.is_empty() {
        return Ok(before);
    }
    begin(identity, log).await?;
    tokio::select! {
        () = wait_for_migrations(log) => {}
        () = wait_for_failure(log) => {}
        () = sleep(MIGRATIONS_WAIT) => {}
    }
    Ok(UpgradeReport {
        access: before.access,
        steps: before.steps,
        ..check(Some(identity), log).await
    })
}

/// Raises the format, and stores this node's file if the cluster has no settings.
///
/// # Errors
/// Those of the log; `Invalid` or `Conflict` if the cluster refuses the file, and then nothing has changed.
async fn begin(identity: &Identity, log: &RaftLog) -> Result<()> {
    log.refresh().await?;
    if !has_old_data(log) {
        // a new cluster, whose file was refused
        if !are_in_cluster(log.state()) {
            identity.settings.found_settings().await?;
        }
        return Ok(());
    }
    // first, so that a refusal still allows a downgrade
    identity.settings.found_converted(true).await?;
    if !log.is_upgraded() {
        log.format_upgrade().raise_format().await?;
        // a leader with the last release raises it only to its own format
        log.check_upgraded()?;
    }
    identity.settings.found_converted(false).await
}

/// Does to the settings of a single node what an upgrade would, so that its entries can change.
/// It asks no operator, and afterwards the old binary no longer opens the data.
///
/// # Errors
/// Those of [`begin`].
pub async fn convert_settings(identity: &Identity, log: &RaftLog) -> Result<()> {
    if !has_old_data(log) {
        return Ok(());
    }
    begin(identity, log).await?;
    entries::run(identity, log).await
}

async fn wait_for_migrations(log: &RaftLog) {
    while is_pending(log) {
        sleep(POLL_INTERVAL).await;
    }
}

async fn wait_for_failure(log: &RaftLog) {
    loop {
        sleep(FAILURE_INTERVAL).await;
        let note = ask_leader(log).await;
        if note.is_some_and(|note| note.failure.is_some()) {
            return;
        }
    }
}

async fn ask_leader(log: &RaftLog) -> Option<MigrationNote> {
    let members = log.member_statuses().await.into_iter();
    let mut statuses = members.filter_map(|member| member.status);
    statuses.find_map(|status| StatusNote::find(&status.notes, StatusNote::into_migration))
}
