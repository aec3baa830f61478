//! `sojourn cluster remove --stolen`: prints what is withdrawn, what is under way, and what is left to do.

use std::io::Write;

use sojourn_control::ClusterRequest;
use sojourn_control::protocol::StolenReport;

use super::terminal::{hints, output};
use super::{CommonArgs, Failure};

const WITHDRAWN: [&str; 4] = [
    "all sessions, their cookies and the generated cookie secret",
    "access tokens and refresh tokens of apps, agents and service accounts",
    "invitations, emailed links and codes, unfinished sign-ins and join tokens",
    "the signing keys",
];

const LEFT: [&str; 9] = [
    "passwords: the node had their hashes; `sojourn user link EMAIL` lets a user set a new one",
    "TOTP and recovery codes: `sojourn user reset-factors EMAIL`",
    "apps: revoke their own sessions and what they store at the Redis port, and have them fetch the signing keys",
    "connectors: the node can pose as a node to them; `sojourn cluster token --connector --new` replaces their token",
    "identity providers: revoke the tokens that Sojourn has kept for users",
    "files on that machine: replace its certificate files, and the secrets in its configuration",
    "certificates: look for others of your hosts in the CA's logs, and revoke them",
    "if it ran after the theft: replace app secrets, personal tokens, keys and guest links",
    "look for changes by the thief: `sojourn cluster status`, `sojourn activity`, `sojourn settings history`",
];

pub(super) fn remove(
    common: &CommonArgs,
    node: String,
    is_unlisted: bool,
    out: &mut dyn Write,
) -> Result<(), Failure> {
    let request = ClusterRequest::RemoveStolen { node, is_unlisted };
    let report: StolenReport = common.call_node(request)?;
    writeln!(out, "node {} is removed from the cluster", report.id)?;
    let mut withdrawn = Vec::from(WITHDRAWN.map(str::to_owned));
    let mut pending = Vec::new();
    for node in &report.unconfirmed {
        pending.push(format!(
            "node {} ({}) has not confirmed this, and may trust the stolen node and its secrets until it catches up",
            node.id, node.name
        ));
    }
    if report.is_secret_rotated {
        withdrawn.push("the cluster secret".to_owned());
    } else {
        let task = "rotate the cluster secret; that needs all nodes, and none can join meanwhile";
        pending.push(task.to_owned());
    }
    for key in report.acme_keys {
        pending.push(match key.last_error {
            Some(error) => format!("{}: {error}", key.task),
            None => key.task,
        });
    }
    let mut left = Vec::new();
    for id in report.secret_set_on {
        left.push(format!(
            "remove the setting `secret` before you restart node {id}"
        ));
    }
    for name in report.settings {
        left.push(format!("replace the secret setting {name}"));
    }
    left.extend(LEFT.map(str::to_owned));
    print_section(out, "withdrawn", &withdrawn)?;
    print_section(out, "in progress (repeat the command to check)", &pending)?;
    print_section(out, "left for you to do", &left)
}

fn print_section(out: &mut dyn Write, title: &str, lines: &[String]) -> Result<(), Failure> {
    if !lines.is_empty() {
        writeln!(out, "\n{title}:")?;
    }
    for line in lines {
        let line = output::replace_control_chars(&hints::complete(line));
        writeln!(out, "  {line}")?;
    }
    Ok(())
}
