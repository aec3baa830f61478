//! `sojourn cluster`: status and membership of the cluster, its secret and the format that it
//! writes.
//!
//! Every command works on any running node, which forwards it to the leader if necessary.

use std::collections::BTreeMap;
use std::io::Write;
use std::path::PathBuf;

use clap::Subcommand;
use serde::Serialize;
use sojourn_base::config::parse_duration_flag;
use sojourn_control::ClusterRequest;
use sojourn_control::protocol::{
    AccessChange, ClusterFinding, ClusterNodeDetails, ClusterReport, MAJORITY_LOST, Password, Role,
    RotationProgress, UpgradeReport, UpgradeStatus, describe_member,
};
use sojourn_node::JoinToken;

use super::connector_token::ConnectorTokenFlags;
use super::status::print_finding;
use super::terminal::{hints, output};
use super::token_output::{is_loopback, write_token};
use super::{CommonArgs, Failure, stolen};

const ERASE_HINT: &str =
    "its data directory still has the cluster's secret and all accounts, so erase it";

#[derive(Debug, Subcommand)]
pub(super) enum ClusterCommand {
    /// List the nodes with name, role, address, progress and version, and show problems and whether
    /// the cluster can be upgraded
    #[command(after_help = "\
Example:
  sojourn cluster status --data n1

Exit status: 0 success, 1 quorum is lost or the node does not answer. `sojourn status` also fails for other \
problems.")]
    Status {
        /// Print JSON
        #[arg(long)]
        json: bool,
    },
    /// Create a join token for a new node, or print the token for connectors
    #[command(after_help = "\
Example, for a second node on the same machine:
  SOJOURN_METRICS_LISTEN=127.0.0.1:3012 sojourn serve --data n2 --listen 127.0.0.1:3010 \\
    --cluster-listen 127.0.0.1:3011 --join $(sojourn cluster token --data n1)

Keep the token secret like a password: with it, a node can join the cluster and read all data. It works \
through any of the present voters, and through the new node's cluster.peers.

Example, for `sojourn connect`:
  sojourn cluster token --connector --file connector-token

That token opens nothing without an app's password, and does not expire.")]
    Token {
        /// Number of nodes that can join with the token; at most 100
        #[arg(long, value_name = "N", default_value_t = 1)]
        uses: u32,
        /// How long the token is valid; at most 7d
        #[arg(long, value_name = "TIME", default_value = "1h", value_parser = parse_duration_flag)]
        ttl: u64,
        /// Write the token to this file, for --join-file or --token-file, instead of printing it. The file is
        /// written atomically, and only its owner can read it
        #[arg(long, value_name = "FILE")]
        file: Option<PathBuf>,
        #[command(flatten)]
        flags: ConnectorTokenFlags,
    },
    /// Turn a learner into a voter
    #[command(after_help = "Example:\n  sojourn cluster promote node-2")]
    Promote {
        /// Name or id of the node, from `sojourn cluster status`
        #[arg(value_name = "NODE")]
        node: String,
    },
    /// Remove nodes, running or not; they can only come back as new nodes
    #[command(after_help = "\
Examples:
  sojourn cluster remove node-4 node-5
  sojourn cluster remove shop --stolen

--stolen also works for a node that is already removed. Repeat the command to see the progress; that signs nobody out \
again.")]
    Remove {
        /// Names or ids of the nodes, from `sojourn cluster status`
        #[arg(value_name = "NODE", required = true)]
        nodes: Vec<String>,
        /// Also sign everyone out, replace the keys and certificates that the node held, and list
        /// what remains to do
        #[arg(long)]
        stolen: bool,
        /// With --stolen: accept the id of a removed node that the cluster has forgotten
        #[arg(long, requires = "stolen")]
        unlisted: bool,
    },
    /// Transfer leadership to another voter
    #[command(after_help = "Example:\n  sojourn cluster transfer node-2")]
    Transfer {
        /// Name or id of the node, from `sojourn cluster status`
        #[arg(value_name = "NODE")]
        node: String,
    },
    /// Rotate the cluster secret without downtime
    #[command(after_help = "\
Example:
  sojourn cluster rotate-secret

Users stay signed in, and no node restarts. If a node is down, the rotation waits until it returns or is removed, and \
then continues by itself. Run the command again to see the progress. Join tokens, invitations and other links in emails \
from before the rotation become invalid. For a lost or stolen machine, use `sojourn cluster remove NODE --stolen`.")]
    RotateSecret,
    /// Replace the keys that sign ID tokens and identities now, and stop publishing the old ones
    #[command(after_help = "\
Example:
  sojourn cluster rotate-signing-keys

The keys are rotated automatically every 90 days. Use this command after a leak, for example of a backup. Users stay \
signed in. An app that caches the keys trusts the old ones, and may refuse new tokens, until it fetches them again.")]
    RotateSigningKeys,
    /// Let a restored copy with another `public_url` act as production
    #[command(after_help = "\
Example:
  sojourn cluster activate

Until then, such a copy sends no email, webhook, heartbeat or logout token, orders no certificate, and makes no \
scheduled backup. Run this command only if the copy replaces the original cluster. It then sends everything that has \
waited, to real users and apps. That cannot be undone.")]
    Activate,
    /// Complete an upgrade now: switch to the newest data format, and convert old data
    #[command(after_help = "\
Examples:
  sojourn cluster upgrade --check
  sojourn cluster upgrade

First start the new version on every node. The cluster then completes the upgrade by itself after an hour; this \
command does not wait. Until then, you can downgrade any node to the previous version. Afterwards, you cannot.

Data from before the previous release is not served until you run this command, for which a quorum is enough. Read \
the upgrade notes first. A cluster without cluster-wide settings also waits for it, and takes the file of this node.")]
    Upgrade {
        /// Change nothing; show what the upgrade waits for, and where it will change access
        #[arg(long)]
        check: bool,
        /// Print JSON
        #[arg(long)]
        json: bool,
    },
    /// Remove this node from its cluster and stop it
    #[command(after_help = "Example:\n  sojourn cluster leave --data n3")]
    Leave,
}

impl ClusterCommand {
    pub(super) fn run(self, common: &CommonArgs, out: &mut dyn Write) -> Result<(), Failure> {
        let (request, result) = match self {
            Self::Status { json } => return print_status(common, json, out),
            Self::Token { file, flags, .. } if flags.connector => {
                return flags.run(common, file.as_deref(), out);
            }
            Self::Token {
                uses, ttl, file, ..
            } => {
                let token = common.call_node(ClusterRequest::Token { uses, ttl_ms: ttl })?;
                print_join_address(&token);
                return match file {
                    Some(file) => write_token("join token", &token, &file, out),
                    None => print_join_token(&token, out),
                };
            }
            Self::RotateSecret => return rotate_secret(common, out),
            Self::RotateSigningKeys => (
                ClusterRequest::RotateSigningKeys,
                "a new key signs tokens, and the old keys are no longer published".into(),
            ),
            Self::Activate => (
                ClusterRequest::Activate,
                "this cluster now acts as production, and sends what has waited".into(),
            ),
            Self::Upgrade { check, json } => return upgrade(common, check, json, out),
            Self::Promote { node } => {
                let id = find_node_id(common, &node)?;
                (
                    ClusterRequest::Promote { id },
                    format!("node {node} is now a voter"),
                )
            }
            Self::Remove {
                nodes,
                stolen: true,
                unlisted,
            } => {
                let why = "--stolen takes one node\n  hint: remove all of them without it first, then repeat it for each";
                let [node] =
                    <[String; 1]>::try_from(nodes).map_err(|_| Failure::Usage(why.into()))?;
                return stolen::remove(common, node, unlisted, out);
            }
            Self::Remove { nodes, .. } => return remove_nodes(common, &nodes, out),
            Self::Transfer { node } => {
                let id = find_node_id(common, &node)?;
                (
                    ClusterRequest::Transfer { id },
                    format!("node {node} is now the leader"),
                )
            }
            Self::Leave => (
                ClusterRequest::Leave,
                "this node has left the cluster and is stopping".into(),
            ),
        };
        let retires_node = matches!(request, ClusterRequest::Leave);
        common.call_node::<()>(request)?;
        writeln!(out, "{result}")?;
        if retires_node {
            eprintln!("  hint: {ERASE_HINT}");
        }
        Ok(())
    }
}

/// Removes nobody if a name is wrong, and stops at the first refusal.
fn remove_nodes(
    common: &CommonArgs,
    called: &[String],
    out: &mut dyn Write,
) -> Result<(), Failure> {
    let mut removals = BTreeMap::new();
    for name in called {
        removals.insert(find_node_id(common, name)?, name);
    }
    let mut removals = Vec::from_iter(removals);
    if removals.len() > 1 {
        let nodes: Vec<ClusterNodeDetails> = common.call_node(ClusterRequest::Status)?;
        let is_member = |id: &u64| nodes.iter().any(|node| node.id == *id);
        if let Some((_, name)) = removals.iter().find(|(id, _)| !is_member(id)) {
            return Err(unknown_node(name));
        }
        // the quorum may need a node until the silent ones are gone, and this node runs the command
        removals.sort_by_key(|(id, _)| {
            let node = nodes.iter().find(|node| node.id == *id);
            node.map(|node| (node.is_this, node.answers))
        });
    }
    for (id, name) in removals {
        common.call_node::<()>(ClusterRequest::Remove { id })?;
        writeln!(out, "node {name} was removed from the cluster")?;
        eprintln!("  hint: {ERASE_HINT}");
    }
    Ok(())
}

fn unknown_node(called: &str) -> Failure {
    Failure::Other(format!(
        "no node is called {called}\n  hint: `sojourn cluster status` lists all nodes"
    ))
}

/// The id of the node that an operator names.
fn find_node_id(common: &CommonArgs, called: &str) -> Result<u64, Failure> {
    // names are never numbers
    if let Ok(id) = called.parse() {
        return Ok(id);
    }
    let nodes: Vec<ClusterNodeDetails> = common.call_node(ClusterRequest::Status)?;
    let found: Vec<ClusterNodeDetails> = nodes
        .into_iter()
        .filter(|node| node.is_called(called))
        .collect();
    match &found[..] {
        [node] => Ok(node.id),
        [] => Err(unknown_node(called)),
        several => {
            let ids: Vec<String> = several
                .iter()
                .map(|node| describe_member(node.id, &node.address))
                .collect();
            let hint = format!(
                "use the id: {}; cluster.name gives a node its own name",
                ids.join(", ")
            );
            Err(Failure::Other(format!(
                "{} nodes are called {called}\n  hint: {hint}",
                several.len()
            )))
        }
    }
}

/// A node in the output of `status`.
#[derive(Serialize)]
struct ListedNode {
    #[serde(flatten)]
    details: ClusterNodeDetails,
    /// The format that its cluster writes.
    #[serde(skip_serializing_if = "Option::is_none")]
    format: Option<u32>,
    /// Why an upgrade waits for this node.
    #[serde(skip_serializing_if = "Option::is_none")]
    blocks_upgrade: Option<String>,
}

impl ListedNode {
    fn new(details: ClusterNodeDetails, report: Option<&UpgradeStatus>) -> Self {
        let block = report.and_then(|report| {
            report
                .blocked_by
                .iter()
                .find(|block| block.id == details.id)
        });
        let blocks_upgrade = block.map(|block| block.reason.clone());
        Self {
            details,
            format: report.map(|report| report.format),
            blocks_upgrade,
        }
    }
}

fn print_status(common: &CommonArgs, json: bool, out: &mut dyn Write) -> Result<(), Failure> {
    let mut node = common.connect()?;
    let nodes: Vec<ClusterNodeDetails> = node.call(ClusterRequest::Status)?;
    // the list is useful without these answers
    let problems = node
        .call(ClusterRequest::Report)
        .map_or_else(|_| Vec::new(), |report: ClusterReport| report.problems);
    let upgrade: Option<UpgradeReport> = node.call(ClusterRequest::Upgrade { check: true }).ok();
    let upgrade_status = upgrade.as_ref().map(|report| &report.status);
    let nodes: Vec<ListedNode> = nodes
        .into_iter()
        .map(|node| ListedNode::new(node, upgrade_status))
        .collect();
    let header = [
        "ID", "NAME", "ROLE", "ADDRESS", "APPLIED", "LAG", "ANSWERS", "VERSION", "",
    ];
    output::print_list(out, json, [Ok(nodes)], &header, |node| {
        node_row(node.details)
    })?;
    if !json {
        print_details(out, &problems, upgrade.as_ref())?;
    }
    match problems
        .into_iter()
        .find(|problem| problem.kind == MAJORITY_LOST)
    {
        Some(problem) => Err(Failure::Other(format!(
            "{}\n  hint: {}",
            problem.message, problem.hint
        ))),
        None => Ok(()),
    }
}

/// Prints what the table of nodes does not show. The loss of the majority makes the command fail,
/// and comes last.
fn print_details(
    out: &mut dyn Write,
    problems: &[ClusterFinding],
    upgrade: Option<&UpgradeReport>,
) -> Result<(), Failure> {
    let others: Vec<&ClusterFinding> = problems
        .iter()
        .filter(|problem| problem.kind != MAJORITY_LOST)
        .collect();
    if !others.is_empty() || upgrade.is_some() {
        writeln!(out)?;
    }
    others
        .into_iter()
        .try_for_each(|problem| print_finding(out, "problem", problem))?;
    let Some(upgrade) = upgrade else {
        return Ok(());
    };
    let mut lines = describe_upgrade(upgrade);
    let has_changes = upgrade.access.iter().flatten().next().is_some();
    if has_changes || !upgrade.steps.is_empty() {
        lines.push("`sojourn cluster upgrade --check` lists where access will change".into());
    }
    print_lines(out, &lines)
}

fn node_row(node: ClusterNodeDetails) -> Vec<String> {
    let or_unknown =
        |number: Option<u64>| number.map_or_else(|| "?".into(), |number| number.to_string());
    let role = match node.role {
        Role::Leader => "leader",
        Role::Voter => "voter",
        Role::Learner => "learner",
    };
    let answers = node
        .answered_in_ms
        .map_or_else(|| "no".into(), |ms| format!("in {ms} ms"));
    vec![
        node.id.to_string(),
        if node.name.is_empty() {
            "-".into()
        } else {
            node.name
        },
        role.into(),
        if node.address.is_empty() {
            "-".into()
        } else {
            node.address
        },
        or_unknown(node.applied),
        or_unknown(node.lag),
        answers,
        node.version.unwrap_or_else(|| "?".into()),
        match (node.is_this, node.holds_up_rotation) {
            (true, false) => "this node",
            (false, false) => "",
            (true, true) => "this node; the secret rotation waits for it",
            (false, true) => "the secret rotation waits for it",
        }
        .into(),
    ]
}

fn rotate_secret(common: &CommonArgs, out: &mut dyn Write) -> Result<(), Failure> {
    let rotation: RotationProgress = common.call_node(ClusterRequest::RotateSecret)?;
    if rotation.waits_for.is_empty() {
        writeln!(
            out,
            "the cluster has a new secret; earlier join tokens are invalid"
        )?;
        eprintln!(
            "  hint: so are open invitations; repeat `sojourn user invite` and `sojourn user import --invite`"
        );
    } else {
        for (id, address) in rotation.waits_for {
            let node = describe_member(id, &address);
            writeln!(out, "the rotation waits for node {node}")?;
        }
        let hint = "it continues by itself when these nodes return or are removed; `sojourn cluster status` shows the progress";
        writeln!(out, "{}", hints::complete(hint))?;
    }
    eprintln!(
        "  hint: a service account that keeps its token after a 401, as Prometheus does, is refused for up to five minutes"
    );
    for id in rotation.configured_on {
        eprintln!(
            "  hint: the settings of node {id} contain a secret; remove it before you restart that node"
        );
    }
    Ok(())
}

fn upgrade(
    common: &CommonArgs,
    check: bool,
    json: bool,
    out: &mut dyn Write,
) -> Result<(), Failure> {
    let mut report: UpgradeReport = common.call_node(ClusterRequest::Upgrade { check })?;
    while report.is_converting && !check {
        let migration = report.waits_for.join("; ");
        eprintln!("waiting for {}", output::replace_control_chars(&migration));
        // the node takes its time to answer
        report = UpgradeReport {
            access: report.access,
            steps: report.steps,
            ..common.call_node(ClusterRequest::Upgrade { check })?
        };
    }
    let is_raised = report.status.format >= report.status.newest;
    if json {
        output::print_json(out, &report)?;
    } else {
        let mut lines = describe_upgrade(&report);
        for change in report.access.iter().flatten() {
            lines.push(if is_raised {
                change.to_string()
            } else {
                describe_future_change(change)
            });
        }
        lines.extend(
            report
                .steps
                .iter()
                .map(|step| format!("the upgrade {step}")),
        );
        print_lines(out, &lines)?;
    }
    if check || report.is_complete() {
        return Ok(());
    }
    let hint = if is_raised {
        "the leader keeps trying, and its log has the details; run the command again to wait for it"
    } else {
        "start the new version on these nodes, or remove them; then run the command again"
    };
    Err(Failure::Other(format!(
        "the upgrade to format {} was not completed\n  hint: {hint}",
        report.status.newest
    )))
}

fn print_lines(out: &mut dyn Write, lines: &[String]) -> Result<(), Failure> {
    for line in lines {
        let line = hints::complete(line);
        writeln!(out, "{}", output::replace_control_chars(&line))?;
    }
    Ok(())
}

/// Which format the cluster writes, to which version nodes can go back, and what an upgrade waits
/// for.
fn describe_upgrade(report: &UpgradeReport) -> Vec<String> {
    let UpgradeStatus {
        format,
        format_version,
        newest,
        blocked_by,
    } = &report.status;
    let is_newest = format >= newest;
    let downgrade = if is_newest {
        format!("cannot go back to versions before {format_version}")
    } else if format + 1 == *newest && !format_version.is_empty() {
        format!("can still go back to version {format_version}")
    } else {
        "can still go back to the previous version".into()
    };
    let mut lines = vec![format!(
        "the cluster writes format {format}; nodes {downgrade}"
    )];
    lines.extend(blocked_by.iter().map(|block| {
        format!(
            "the upgrade to format {newest} waits for node {}: {}",
            describe_member(block.id, &block.address),
            block.reason
        )
    }));
    for cause in &report.waits_for {
        lines.push(format!("the upgrade to format {newest} waits for {cause}"));
    }
    if is_newest || !report.waits_for.is_empty() {
        return lines;
    }
    // only a node that still runs the last release reports gains, and it leaves `waits_for` empty
    if report.access.iter().flatten().any(|change| change.opens) {
        lines.push(format!(
            "the upgrade to format {newest} waits for `sojourn cluster upgrade`, because someone would gain access"
        ));
    } else if blocked_by.is_empty() {
        lines.push(format!(
            "it will write format {newest} within an hour, or now with `sojourn cluster upgrade`"
        ));
    }
    lines
}

/// Who will pass at a page or an app after the upgrade, and who passes now.
fn describe_future_change(change: &AccessChange) -> String {
    let target = match change.app() {
        Some(name) => format!("the app {name}"),
        None => change.target.clone(),
    };
    let effect = if change.after.is_nobody() {
        "closed to everyone".to_owned()
    } else if change.opens {
        format!("open to {}", change.after)
    } else {
        format!("limited to {}", change.after)
    };
    format!("{target} will be {effect} (now: {})", change.before)
}

/// Prints only the token to standard output, for scripts. The hint goes to standard error.
fn print_join_token(token: &Password, out: &mut dyn Write) -> Result<(), Failure> {
    writeln!(out, "{}", token.0)?;
    eprintln!(
        "  hint: start the new node with --join TOKEN, or write the token to a file and use --join-file FILE"
    );
    Ok(())
}

fn print_join_address(Password(token): &Password) {
    let Ok(JoinToken { addresses, .. }) = &token.parse() else {
        return;
    };
    eprintln!(
        "  note: the new node will connect to {}",
        addresses.join(" or ")
    );
    if addresses.iter().all(|address| is_loopback(address)) {
        eprintln!(
            "  hint: only this machine can reach that; for a node elsewhere, restart this one with its private IP \
             address in cluster.listen (--cluster-listen), and create a new token"
        );
    }
}
