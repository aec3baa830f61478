//! `sojourn connect`: runs a connector until a signal stops it, or checks a running one.
//!
//! It reads no configuration file and writes nothing, so it runs as any user on a read-only machine.
//! Under a service manager with a socket store, its socket outlasts a restart, and it waits for an
//! address that is in use, so that it can take over from a node.

use std::io::{self, Write};
use std::path::PathBuf;
use std::sync::Arc;

use clap::Args;
use sojourn_base::config::{ListenAddress, read_secret_file};
use sojourn_base::error::Error;
use sojourn_base::listen::{KeptSocket, Port};
use sojourn_base::logging;
use sojourn_connector::ConnectorSettings;
use sojourn_connector::check::{Route, check};
use sojourn_connector::token::ConnectorToken;
use tracing::{info, warn};

use crate::Failure;
use crate::serve::systemd::ServiceManager;
use crate::serve::{
    listen_for_signals, raise_open_file_limit, socket_store, survive_other_signals,
};

const TOKEN_HINT: &str = "`sojourn cluster token --connector` prints it on any node";
const IN_USE_HINT: &str = "if a node runs on this machine, set its redis.listen = \"\" and restart it; otherwise stop \
                           the program that uses this address, or choose another with --listen";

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
            let route = runtime.block_on(check(&address));
            return report_check(&address, route, out);
        }
        logging::init().map_err(Failure::Usage)?;
        let kept_socket = socket_store::open().map(Arc::new);
        let result = runtime.block_on(self.serve(&address, kept_socket.clone()));
        if let (Err(_), Some(kept)) = (&result, kept_socket) {
            // clients would wait for as long as each start fails
            kept.release();
        }
        // a lookup of a name cannot be cancelled
        runtime.shutdown_background();
        logging::flush();
        result
    }

    async fn serve(
        self,
        address: &ListenAddress,
        kept_socket: Option<Arc<KeptSocket>>,
    ) -> Result<(), Failure> {
        let settings = ConnectorSettings {
            token: self.read_token()?,
            nodes: self.node,
        };
        raise_open_file_limit();
        let mut signals = listen_for_signals()?;
        survive_other_signals()?;
        let port = open_port(address, kept_socket).map_err(|error| explain_port(address, error))?;
        if !address.is_local() {
            warn!(
                "apps on other machines reach this connector without TLS; hint: run a connector on each machine"
            );
        }
        ServiceManager::from_environment().notify("READY=1");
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

/// The port is still closed if the connector has to wait for the address.
fn open_port(address: &ListenAddress, kept_socket: Option<Arc<KeptSocket>>) -> io::Result<Port> {
    // a store has room for one socket, and systemd deletes the directory of a Unix socket at each stop
    let can_be_kept = matches!(address, ListenAddress::Tcp(tcp) if tcp.port() != 0);
    if let Some(kept) = &kept_socket {
        kept.release_unless_at(can_be_kept.then_some(address));
    }
    if kept_socket.is_none() || !can_be_kept {
        let mut port = Port::bind(address)?;
        return port.open().map(|()| port);
    }
    let mut port = Port::unbound(address.clone(), kept_socket);
    match port.open() {
        Err(error) if error.kind() == io::ErrorKind::AddrInUse => {
            warn!(%address, "waiting until the address is free; hint: {IN_USE_HINT}");
            Ok(port)
        }
        opened => opened.map(|()| port),
    }
}

fn explain_port(address: &ListenAddress, error: io::Error) -> Failure {
    let hint = if error.kind() == io::ErrorKind::AddrInUse {
        IN_USE_HINT
    } else {
        "choose another address with --listen"
    };
    Failure::because(format!("cannot listen at {address}"), error, hint)
}

fn report_check(
    address: &ListenAddress,
    route: io::Result<Route>,
    out: &mut dyn Write,
) -> Result<(), Failure> {
    match route.map_err(|error| explain_check(address, error))? {
        Route::Connector => Ok(writeln!(out, "ready")?),
        Route::Direct => Err(Failure::Other(format!(
            "a node answers at {address} itself, so apps there have no failover\n  hint: set redis.listen = \"\" on \
             this node and restart it; then start `sojourn connect`"
        ))),
    }
}

fn explain_check(address: &ListenAddress, error: io::Error) -> Failure {
    if error.kind() == io::ErrorKind::TimedOut {
        let why = format!("no node answers through the connector at {address}");
        return Failure::Other(format!("{why}\n  hint: the connector's log says why"));
    }
    let hint = "start `sojourn connect`, or name its address with --listen";
    Failure::because(format!("no connector answers at {address}"), error, hint)
}
