//! `sojourn connect`: runs a connector until a signal stops it, or checks a running one.
//!
//! It reads no configuration file and writes nothing, so it runs as any user on a read-only machine.

use std::io::{self, Write};
use std::path::PathBuf;

use clap::Args;
use sojourn_base::config::{ListenAddress, read_secret_file};
use sojourn_base::error::Error;
use sojourn_base::listen::Port;
use sojourn_base::logging;
use sojourn_connector::ConnectorSettings;
use sojourn_connector::token::ConnectorToken;
use tracing::info;

use crate::Failure;
use crate::serve::{listen_for_signals, raise_open_file_limit, survive_other_signals};

const TOKEN_HINT: &str = "`sojourn cluster token --connector` prints it on any node";

#[derive(Debug, Args)]
pub(super) struct ConnectArgs {
    /// Read the token of `sojourn cluster token --connector` from this file [env: SOJOURN_CONNECT has
    /// the token itself]
    #[arg(long, value_name = "FILE")]
    token_file: Option<PathBuf>,
    /// Address for apps, or the path of a Unix socket [default: 127.0.0.1:3003]
    #[arg(long, value_name = "ADDRESS", value_parser = parse_listen)]
    listen: Option<ListenAddress>,
    /// Cluster port of a node, in place of the token's addresses; can be repeated
    #[arg(long, value_name = "HOST:PORT", value_parser = parse_node)]
    node: Vec<String>,
    /// Check that a node answers through the running connector; exit with status 1 if none does
    #[arg(long)]
    check: bool,
}

fn parse_listen(text: &str) -> Result<ListenAddress, String> {
    ListenAddress::parse(text).map_err(|hint| match hint.as_str() {
        "" => "write an IP address with a port, such as 127.0.0.1:3003".to_owned(),
        _ => hint,
    })
}

fn parse_node(text: &str) -> Result<String, &'static str> {
    let is_host = |host: &str| !host.is_empty() && !host.contains(['/', ',', ' ']);
    match text.rsplit_once(':') {
        Some((host, port)) if is_host(host) && port.parse::<u16>().is_ok() => Ok(text.to_owned()),
        _ => Err("write one host with its cluster port, such as 10.0.0.1:3001"),
    }
}

impl ConnectArgs {
    pub(super) fn run(self, out: &mut dyn Write) -> Result<(), Failure> {
        let address = self
            .listen
            .clone()
            .unwrap_or(ListenAddress::AUTOMATIC_REDIS);
        // one thread relays more commands than a cluster runs, and no wake-up crosses to another
        let runtime = tokio::runtime::Builder::new_current_thread()
            .enable_all()
            .build();
        let runtime = runtime
            .map_err(|e| Failure::because("cannot start", e, "check the limit of open files"))?;
        if self.check {
            let checked = runtime.block_on(sojourn_connector::check(&address));
            checked.map_err(|error| explain_check(&address, error))?;
            return Ok(writeln!(out, "ready")?);
        }
        logging::init().map_err(Failure::Usage)?;
        let result = runtime.block_on(self.serve(&address));
        // a lookup of a name cannot be cancelled
        runtime.shutdown_background();
        logging::flush();
        result
    }

    async fn serve(self, address: &ListenAddress) -> Result<(), Failure> {
        let settings = ConnectorSettings {
            token: self.read_token()?,
            nodes: self.node,
        };
        raise_open_file_limit();
        let mut signals = listen_for_signals()?;
        survive_other_signals()?;
        let port = Port::bind(address).and_then(|mut port| port.open().map(|()| port));
        let port = port.map_err(|error| explain_port(address, error))?;
        if !address.is_local() {
            tracing::warn!(
                "apps on other machines reach this connector without TLS; hint: run a connector on each machine"
            );
        }
        info!(address = %port.address(), "listening for apps");
        let stop = Box::pin(async move {
            let signal = signals.recv().await;
            info!(signal, "stopping after the running commands");
        });
        Ok(sojourn_connector::serve(port, settings, stop).await?)
    }

    fn read_token(&self) -> Result<ConnectorToken, Failure> {
        let variable = std::env::var_os("SOJOURN_CONNECT").filter(|value| !value.is_empty());
        let text = match (&self.token_file, variable) {
            (Some(file), _) => read_secret_file(file).map_err(|why| {
                Failure::Other(format!(
                    "{why}\n  hint: this file needs the token; {TOKEN_HINT}"
                ))
            })?,
            (None, Some(text)) => text.to_string_lossy().into_owned(),
            (None, None) => {
                let why = format!(
                    "a connector needs its token, in --token-file or SOJOURN_CONNECT\n  hint: {TOKEN_HINT}"
                );
                return Err(Failure::Usage(why));
            }
        };
        text.parse()
            .map_err(|e: Error| Failure::Usage(e.to_string()))
    }
}

fn explain_port(address: &ListenAddress, error: io::Error) -> Failure {
    let hint = if error.kind() == io::ErrorKind::AddrInUse {
        "if a node runs on this machine, set its redis.listen = \"\" and restart it; otherwise stop the program that \
         uses this address, or choose another with --listen"
    } else {
        "choose another address with --listen"
    };
    Failure::because(format!("cannot listen at {address}"), error, hint)
}

fn explain_check(address: &ListenAddress, error: io::Error) -> Failure {
    if error.kind() == io::ErrorKind::TimedOut {
        let why = format!("no node answers through the connector at {address}");
        return Failure::Other(format!("{why}\n  hint: the connector's log says why"));
    }
    let hint = "start `sojourn connect`, or name its address with --listen";
    Failure::because(format!("no connector answers at {address}"), error, hint)
}
