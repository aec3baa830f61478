//! `sojourn status`: whether all is well, in one line, and otherwise what to do.
//!
//! It needs no healthy cluster, and no running node: that is a problem like any other.

use std::io::Write;
use std::time::Duration;

use clap::Args;
use sojourn_base::error::Hinted;
use sojourn_control::ClusterRequest;
use sojourn_control::protocol::{
    ClusterFinding, ClusterReport, ConnectorDetails, FinishedBackup, Role,
};

use super::terminal::{hints, output};
use super::{CommonArgs, Failure};

#[derive(Debug, Args)]
pub(super) struct StatusArgs {
    /// Print JSON, with all nodes
    #[arg(long)]
    json: bool,
}

impl StatusArgs {
    pub(super) fn run(self, common: &CommonArgs, out: &mut dyn Write) -> Result<(), Failure> {
        let report = match common.call_node(ClusterRequest::Report) {
            Ok(report) => report,
            // wrong settings and arguments are no answer
            Err(failure) if failure.is_wrong_use() => return Err(failure),
            Err(failure) => ClusterReport::of_problem(unreachable_node(&failure)),
        };
        if self.json {
            output::print_json(out, &report)?;
        } else {
            print_report(out, &report)?;
        }
        if report.well {
            Ok(())
        } else {
            Err(Failure::Reported)
        }
    }
}

/// The problem that this machine's node gave no report.
fn unreachable_node(failure: &Failure) -> ClusterFinding {
    let Hinted { message, hint } = Hinted::parse(failure);
    ClusterFinding::new(
        "no_answer",
        message,
        hint.as_deref().unwrap_or("see the node's log for details"),
    )
}

fn print_report(out: &mut dyn Write, report: &ClusterReport) -> Result<(), Failure> {
    if report.well {
        writeln!(
            out,
            "all is well: {}",
            output::replace_control_chars(&describe_nodes(report))
        )?;
    }
    if let Some(last) = report
        .backup
        .as_ref()
        .and_then(|backup| backup.last.as_ref())
    {
        let FinishedBackup {
            node,
            file,
            bytes,
            begun_at,
        } = last;
        let age_ms = jiff::Timestamp::now()
            .as_millisecond()
            .saturating_sub(*begun_at);
        let age = Duration::from_millis(age_ms.max(0).unsigned_abs());
        let line = format!(
            "last backup: {}, {}, {file} on {node} ({} ago)",
            output::format_time(*begun_at),
            indicatif::BinaryBytes(*bytes),
            indicatif::HumanDuration(age)
        );
        writeln!(out, "{}", output::replace_control_chars(&line))?;
    }
    for connector in &report.connectors {
        let ConnectorDetails {
            machine,
            address,
            version,
            node,
            ..
        } = connector;
        let mut line = format!("connector: {machine} ({address}), version {version}, uses {node}");
        if connector.has_previous_token {
            line.push_str(", has the previous token");
        }
        writeln!(out, "{}", output::replace_control_chars(&line))?;
    }
    for (at, problem) in report.problems.iter().enumerate() {
        print_finding(out, if at == 0 { "not well" } else { "also" }, problem)?;
    }
    report
        .notes
        .iter()
        .try_for_each(|note| print_finding(out, "note", note))
}

/// Prints a finding in one line, and a hint below it.
pub(super) fn print_finding(
    out: &mut dyn Write,
    label: &str,
    finding: &ClusterFinding,
) -> Result<(), Failure> {
    let ClusterFinding { message, hint, .. } = finding;
    writeln!(out, "{label}: {}", output::replace_control_chars(message))?;
    Ok(writeln!(
        out,
        "  hint: {}",
        output::replace_control_chars(&hints::complete(hint))
    )?)
}

fn describe_nodes(report: &ClusterReport) -> String {
    let leader = report
        .nodes
        .iter()
        .find(|node| node.role == Role::Leader)
        .map(|node| node.name.as_str());
    match (report.nodes.len(), leader) {
        (1, _) => format!("{} runs as a single node", report.name),
        (count, Some(leader)) if !leader.is_empty() => format!("{count} nodes, and {leader} leads"),
        (count, _) => format!("{count} nodes"),
    }
}
