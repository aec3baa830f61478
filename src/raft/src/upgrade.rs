//! Upgrade: has the cluster write a newer format, once every node can read it.
//!
//! The log contains the format's number. The leader raises it after all members, learners included,
//! have reported that they can read the newer format; no node can join meanwhile. Before that, each
//! node can go back to the previous version of the program, afterwards none can. So the leader
//! waits until all have run for an hour and its guard agrees, unless an operator asks for
//! the upgrade. Every node then notes the format in its data directory, where an older program finds
//! it first.
//!
//! Data from before the previous format is not served until the upgrade. So for such data, a quorum is
//! enough, and only an operator can ask.
//!
//! The entry that raises the format also sets a marker, which says that old data may need converting.
//! The modules above do that, and remove it.

use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures_util::future::join_all;
use sojourn_base::error::{Error, Result};
use sojourn_base::fault_injection::{self, Fault};
use sojourn_store::decide::{CompareAndSet, Op, Outcome};
use sojourn_store::replicated_log::{
    ReplicatedLog as _, UpgradeBlock, UpgradeStatus, describe_member,
};
use sojourn_store::state::format::{ClusterFormat, NEWEST, check_readable};
use sojourn_store::state::{Key, State, codec, files};

use super::context::RaftContext;
use super::log_jobs::LogWorker;
use super::membership::requests::{MembershipController, MembershipRequest};
use super::rpc::messages::FormatReport;
use super::rpc::relay::{self, Report};
use super::transport::connection::CallError;
use super::transport::format_headers::{format_text, parse_format};
use super::types::{Member, NodeId};
use super::upgrade_trigger::UpgradeTrigger;
use super::{RaftLog, run_blocking, stamp};

/// The file in the data directory with the format that the cluster writes. Without it, only the
/// log tells.
const FORMAT_FILE: &str = "format";
/// The name of the marker. Its value is the format before the upgrade.
const MARKER_SETTING: &str = "upgraded_from";
/// How often the leader asks whether all members can read a newer format.
const CHECK_INTERVAL: Duration = Duration::from_secs(60);
/// How long every node must have run before the leader raises the format by itself.
const UPTIME_MIN: Duration = Duration::from_secs(3_600);

/// Checks that this program can read the data directory `dir`. Must run before any other file there
/// is opened.
///
/// # Errors
/// `Conflict` names the version that the directory needs; `Internal` when the disk fails.
pub fn check_format(dir: &Path) -> Result<()> {
    read_format(dir, NEWEST).map(drop)
}

/// Reads which format the cluster of the node in `dir` writes, for a program that reads formats up
/// to `newest`.
///
/// # Errors
/// Those of [`check_format`].
pub fn read_format(dir: &Path, newest: u32) -> Result<ClusterFormat> {
    let path = dir.join(FORMAT_FILE);
    let text = match fs::read_to_string(&path) {
        Ok(text) => text,
        Err(e) if e.kind() == io::ErrorKind::NotFound => return Ok(ClusterFormat::default()),
        Err(e) => {
            return Err(Error::Internal(format!(
                "{}: {e}\nhint: check the data directory",
                path.display()
            )));
        }
    };
    let (number, version) = parse_format(text.trim());
    let readable = check_readable(number, version, newest);
    readable.map_err(|reason| Error::Conflict(format!("{}: {reason}", path.display()).into()))?;
    Ok(ClusterFormat {
        number,
        version: version.to_owned(),
    })
}

/// Follows the format in the log: notes it in the data directory `dir`, and names it in messages
/// from then on.
///
/// # Errors
/// `Conflict` if this node cannot read the format; `Internal` when the disk fails. The node must
/// stop then.
pub async fn follow_format(context: &RaftContext, dir: &Path) -> Result<()> {
    let format = context.state.format();
    if format.number <= context.formats.written() {
        return Ok(());
    }
    let path = dir.join(FORMAT_FILE);
    let text = format!("{}\n", format_text(&format));
    run_blocking(move || files::write_private_file(&path, text.as_bytes())).await?;
    check_readable(format.number, &format.version, context.formats.newest)
        .map_err(|e| Error::Conflict(e.to_string().into()))?;
    context.formats.set_written(format);
    Ok(())
}

/// Follows the format in the log, and raises it while this node leads.
pub struct FormatUpgrader {
    dir: PathBuf,
    /// The uptime at which the members were last asked.
    checked_at: Duration,
}

impl FormatUpgrader {
    pub fn new(dir: PathBuf) -> Self {
        Self {
            dir,
            checked_at: Duration::ZERO,
        }
    }
}

impl LogWorker for FormatUpgrader {
    async fn run(&mut self, log: &Arc<RaftLog>) -> Result<()> {
        let context = &log.context;
        if let Err(e) = follow_format(context, &self.dir).await {
            if matches!(e, Error::DiskFull(_)) {
                log.store.full_disk().set();
            }
            log.store.fail(&e.to_string());
            return Ok(());
        }
        let uptime = context.clock.uptime();
        let is_due = uptime >= UPTIME_MIN && uptime - self.checked_at >= CHECK_INTERVAL;
        if is_due
            && log.op_queues.may_propose()
            && !context.awaits_upgrade()
            && context.formats.written() < context.formats.newest
        {
            self.checked_at = uptime;
            let controller = &log.membership.controller;
            if let Err(e) = controller.upgrade_format(UpgradeTrigger::Automatic).await {
                tracing::debug!(error = %e, "the cluster cannot write a newer format yet");
            }
        }
        Ok(())
    }
}

/// Which formats this node reads, for the leader.
pub fn report_format(context: &RaftContext) -> FormatReport {
    FormatReport {
        newest: context.formats.newest,
        uptime_secs: context.clock.uptime().as_secs(),
        version: env!("CARGO_PKG_VERSION").into(),
    }
}

impl RaftLog {
    /// The upgrade of its cluster to the newest format.
    pub fn format_upgrade(&self) -> Upgrade<'_> {
        Upgrade(self)
    }
}

/// The upgrade of a cluster, as one of its nodes sees it.
#[derive(Clone, Copy)]
pub struct Upgrade<'a>(&'a RaftLog);

impl Upgrade<'_> {
    /// Lets `guard` decide whether this node may raise the format by itself. Until the first call, it
    /// may not. Later calls have no effect.
    pub fn set_guard(self, guard: impl Fn() -> bool + Send + Sync + 'static) {
        let _ = self.0.context.upgrade_guard.set(Box::new(guard));
    }

    /// Whether the cluster's data is too old to serve, as far as this node knows. It takes no writes then.
    pub fn is_awaited(self) -> bool {
        self.0.context.awaits_upgrade()
    }

    /// The newest format that an older program reads, if this node refuses one because of such data.
    pub fn newest_of_older_node(self) -> Option<u32> {
        self.0.context.formats.newest_of_older_peer()
    }

    /// Which format the cluster writes, and which nodes prevent a newer one.
    pub async fn status(self) -> UpgradeStatus {
        let context = &self.0.context;
        let format = context.state.format();
        let newest = context.formats.newest;
        let mut blocked_by = Vec::new();
        if format.number < newest {
            let members = context.members.all().into_iter();
            let members = members.map(|(id, member, _)| (id, member)).collect();
            blocked_by = find_blocks(context, members, Duration::ZERO).await;
        }
        if context.awaits_upgrade() && has_quorum_without(context, &blocked_by) {
            blocked_by.clear();
        }
        UpgradeStatus {
            format: format.number,
            format_version: format.version,
            newest,
            blocked_by,
        }
    }

    /// Has the cluster write the newest format that this node reads. Does not wait until all nodes
    /// have run for an hour, and does not ask the guard.
    ///
    /// # Errors
    /// Those of [`RaftLog::change_membership`]; `Conflict` names a node that prevents it.
    pub async fn raise_format(self) -> Result<()> {
        let log = self.0;
        log.change_membership(MembershipRequest::UpgradeFormat)
            .await?;
        log.refresh().await
    }

    /// The format before the upgrade, from then until [`Self::end_conversion`].
    pub fn converts_from(self) -> Option<u32> {
        let state = &self.0.context.state;
        let marker = read_value(state, &Key::setting(MARKER_SETTING))?;
        let from = codec::decode(&marker).ok();
        from.filter(|_| state.format().is_upgraded())
    }

    /// Records that all old data is converted.
    ///
    /// # Errors
    /// Those of [`submit`](sojourn_store::replicated_log::ReplicatedLog::submit).
    pub async fn end_conversion(self) -> Result<()> {
        let removal = replace_setting(&self.0.context.state, MARKER_SETTING, None);
        self.0.submit(Op::CompareAndSet(removal)).await.map(drop)
    }
}

impl MembershipController {
    /// Has the cluster write the newest format that this node reads. Only the leader can. No node
    /// can join meanwhile.
    ///
    /// # Errors
    /// `Conflict` names a member that cannot read the format, or what an automatic upgrade waits for;
    /// `Unavailable` on a node that does not lead; errors of
    /// [`submit`](sojourn_store::replicated_log::ReplicatedLog::submit).
    pub async fn upgrade_format(&self, trigger: UpgradeTrigger) -> Result<()> {
        let context = &self.context;
        let _membership_lock = context.members.change_lock.lock().await;
        if !self.op_queues.may_propose() {
            return Err(Error::Unavailable("this node does not lead".into()));
        }
        let newest = context.formats.newest;
        if context.state.format().number >= newest {
            return Ok(());
        }
        let uptime_min = match trigger {
            UpgradeTrigger::Automatic => UPTIME_MIN,
            UpgradeTrigger::Explicit => Duration::ZERO,
        };
        // only this program can commit anything to such data, and it serves nobody meanwhile
        let blocks = if context.awaits_upgrade() {
            Vec::new()
        } else {
            find_blocks(context, context.members_in_log().await?, uptime_min).await
        };
        if let Some(UpgradeBlock {
            id,
            address,
            reason,
        }) = blocks.first()
            && !fault_injection::is_injected(Fault::EarlyUpgrade)
        {
            let node = describe_member(*id, address);
            return Err(Error::Conflict(
                format!("the upgrade waits for node {node}: {reason}").into(),
            ));
        }
        // asked last, because the state may change while the members answer
        if trigger == UpgradeTrigger::Automatic && !allows_automatic_upgrade(context) {
            return Err(Error::Conflict("the upgrade waits for an operator".into()));
        }
        let state = &context.state;
        let is_new_cluster = state.applied() == 0;
        if context.awaits_upgrade() && context.members.voters() == [context.id] {
            // its start has left this out
            stamp::expire_after_downtime(context).await?;
        }
        let format = ClusterFormat {
            number: newest,
            version: env!("CARGO_PKG_VERSION").into(),
        };
        let mut swaps = Vec::new();
        // first, so that a reader who finds the new format also finds the marker
        if !is_new_cluster {
            let from = codec::encode(&state.format().number);
            swaps.push(replace_setting(state, MARKER_SETTING, Some(from)));
        }
        swaps.push(replace_setting(
            state,
            "format",
            Some(codec::encode(&format)),
        ));
        match self.op_queues.submit(Op::CompareAndSetAll(swaps)).await? {
            Outcome::Done if is_new_cluster => {}
            Outcome::Done => tracing::info!(
                format = newest,
                "the cluster was upgraded; no node can go back now"
            ),
            _ => {
                return Err(Error::Unavailable(
                    "another node has just changed the format".into(),
                ));
            }
        }
        Ok(())
    }
}

fn allows_automatic_upgrade(context: &RaftContext) -> bool {
    context.upgrade_guard.get().is_some_and(|guard| guard())
}

fn read_value(state: &State, key: &Key) -> Option<Bytes> {
    let entry = state.generation().entries.get(key)?;
    Some(Bytes::copy_from_slice(entry.value()))
}

/// The write that replaces the present value of a setting.
fn replace_setting(state: &State, name: &str, value: Option<Vec<u8>>) -> CompareAndSet {
    let key = Key::setting(name);
    CompareAndSet {
        expected: read_value(state, &key),
        key,
        value: value.map(Bytes::from),
    }
}

fn has_quorum_without(context: &RaftContext, blocks: &[UpgradeBlock]) -> bool {
    let voters = context.members.voters();
    let missing = blocks.iter().filter(|block| voters.contains(&block.id));
    2 * missing.count() < voters.len()
}

/// Finds the members that cannot read this node's newest format, do not answer, or have not run for
/// `uptime_min`.
async fn find_blocks(
    context: &RaftContext,
    members: Vec<(NodeId, Member)>,
    uptime_min: Duration,
) -> Vec<UpgradeBlock> {
    let newest = context.formats.newest;
    let requests = members.into_iter().map(|(id, member)| async move {
        let report = if id == context.id {
            Ok(report_format(context))
        } else {
            relay::ask(context, id, &member, Report::Format).await
        };
        let reason = match report {
            Ok(FormatReport {
                newest: readable,
                version,
                ..
            }) if readable < newest => {
                format!("version {version} reads only up to format {readable}")
            }
            Ok(report) if report.uptime_secs < uptime_min.as_secs() => {
                "it has run for less than an hour".into()
            }
            Ok(_) => return None,
            Err(CallError::OutcomeUnknown(_)) => "it does not answer".into(),
            Err(e) => e.to_string(),
        };
        Some(UpgradeBlock {
            id,
            address: member.address,
            reason,
        })
    });
    join_all(requests).await.into_iter().flatten().collect()
}
