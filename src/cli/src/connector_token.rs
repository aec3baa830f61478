//! `sojourn cluster token --connector`: prints the token of connectors, or replaces it.

use std::io::Write;
use std::path::Path;

use clap::Args;
use sojourn_connector::token::ConnectorToken;
use sojourn_control::ClusterRequest;
use sojourn_control::protocol::{ClusterReport, ConnectorTokenStep, Password};

use crate::terminal::output::replace_control_chars;
use crate::token_output::{is_loopback, write_token};
use crate::{CommonArgs, Failure};

#[derive(Debug, Args)]
pub(super) struct ConnectorTokenFlags {
    /// Print the token for `sojourn connect` instead. It stays the same until you replace it
    #[arg(long, conflicts_with_all = ["uses", "ttl"])]
    pub connector: bool,
    /// With --connector: replace the token, and disconnect the connectors that have the old one
    #[arg(long, requires = "connector")]
    new: bool,
    /// With --new: keep the old token valid until --finish
    #[arg(long, requires = "new")]
    overlap: bool,
    /// With --connector: revoke the old token after --new --overlap
    #[arg(long, requires = "connector", conflicts_with_all = ["new", "overlap", "file"])]
    finish: bool,
}

impl ConnectorTokenFlags {
    pub(super) fn run(
        &self,
        common: &CommonArgs,
        file: Option<&Path>,
        out: &mut dyn Write,
    ) -> Result<(), Failure> {
        let step = match self {
            Self { finish: true, .. } => ConnectorTokenStep::Finish,
            Self { overlap: true, .. } => ConnectorTokenStep::Overlap,
            Self { new: true, .. } => ConnectorTokenStep::Replace,
            _ => ConnectorTokenStep::Show,
        };
        if step == ConnectorTokenStep::Finish {
            warn_of_previous_tokens(common);
        }
        let token: Password = common.call_node(ClusterRequest::ConnectorToken { step })?;
        let hint = match step {
            ConnectorTokenStep::Finish => {
                return Ok(writeln!(out, "the previous connector token is revoked")?);
            }
            ConnectorTokenStep::Show => {
                "on each machine with apps, run `sojourn connect --token-file FILE`"
            }
            ConnectorTokenStep::Replace => {
                "the previous token is revoked; restart each connector with this one"
            }
            ConnectorTokenStep::Overlap => {
                "restart each connector with this token, which interrupts the apps on its machine; then run `sojourn cluster token --connector --finish`"
            }
        };
        match file {
            Some(file) => write_token("connector token", &token, file, out)?,
            None => writeln!(out, "{}", token.0)?,
        }
        if let Ok(ConnectorToken { addresses, .. }) = &token.0.parse() {
            eprintln!(
                "  note: connectors will connect to {}",
                addresses.join(", ")
            );
            if addresses.iter().all(|address| is_loopback(address)) {
                eprintln!(
                    "  hint: only this machine can reach that; for apps elsewhere, restart each node with its private \
                     IP address in cluster.listen (--cluster-listen), and print the token again"
                );
            }
        }
        eprintln!("  hint: {hint}");
        Ok(())
    }
}

fn warn_of_previous_tokens(common: &CommonArgs) {
    let report: ClusterReport = common.call_node(ClusterRequest::Report).unwrap_or_default();
    for connector in report
        .connectors
        .iter()
        .filter(|connector| connector.has_previous_token)
    {
        let machine = replace_control_chars(&connector.machine);
        eprintln!(
            "warning: the connector on {machine} still has the previous token, so its apps fail from now on\n  hint: \
             restart it with the token that `sojourn cluster token --connector` prints"
        );
    }
}
