//! Founding: keeps a node that was meant to join a cluster from passing for one.
//!
//! A node without data or token founds a cluster, unless it finds signs of an existing one. If the signs leave
//! doubt, it starts, and `status` fails until somebody shows that the new cluster is intended. Otherwise a
//! rebuild without a token would go on, and destroy one machine after the other.

use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::time::Duration;

use sojourn_base::config::{Config, Setting};
use sojourn_base::error::{Error, Result};
use sojourn_base::listen::Handover;
use sojourn_identity::ldap::LdapStatus;
use sojourn_raft::RaftLog;
use sojourn_store::replicated_log::ReplicatedLog as _;
use sojourn_store::state::files::write_private_file;
use tokio::net::TcpListener;

pub const JOIN_HINT: &str = "to join another cluster, empty the data directory, and start with the output of \
                             `sojourn cluster token` in --join or SOJOURN_JOIN; if this is the first node, add an \
                             account, an app or a node";
/// Exists from a doubtful founding until somebody has confirmed it.
const MARKER_FILE: &str = "founded-alone";

/// How long a node without data looks for members that expect it. They dial several times a second,
/// but may need longer to notice that another machine is back. Only programs on this machine can
/// know a loopback address.
const EXPECTED_WAIT: Duration = Duration::from_secs(2);
const EXPECTED_WAIT_ON_LOOPBACK: Duration = Duration::from_millis(500);
/// The wait at the default address, which every first try of Sojourn has. A leader dials four times
/// meanwhile. Members without a leader dial less often, so the node can miss them.
const EXPECTED_WAIT_BY_DEFAULT: Duration = Duration::from_millis(200);

/// Checks that a node without data or token may found a cluster, and records any doubt.
///
/// # Errors
/// `Conflict` if a member of a cluster expects a node here, or answers at one of `cluster.peers`.
pub async fn prepare(
    config: &Config,
    has_empty_token: bool,
    cluster_port: Option<&TcpListener>,
    handover: &Handover,
) -> Result<()> {
    // first, because this node may be among its peers, and would take its own call for that of a member
    if let Some(cluster_port) = cluster_port {
        check_not_expected(config, cluster_port, handover).await?;
    }
    let peers = &config.cluster.peers;
    if let Some(peer) = sojourn_raft::find_member_among(peers, config.proxy_to_nodes()).await? {
        let why = format!(
            "this node has no data and no join token, but a member of a cluster answers at {peer}, which is in \
             cluster.peers\nhint: start it with the output of `sojourn cluster token` in --join, --join-file or \
             SOJOURN_JOIN; to found another cluster, unset cluster.peers"
        );
        return Err(Error::Conflict(why.into()));
    }
    let cause = if has_empty_token {
        "its join token is empty"
    } else if !peers.is_empty() {
        "none of cluster.peers answers"
    } else {
        return Ok(());
    };
    tracing::warn!("this node has founded its own cluster, because {cause}; hint: {JOIN_HINT}");
    let marker = config.data.join(MARKER_FILE);
    write_private_file(&marker, b"")
        .map_err(|error| Error::from_io(&error, format!("{MARKER_FILE}: {error}")))
}

/// Checks that nobody expects another node at this address.
///
/// Otherwise a member whose disk is not mounted would serve as a stranger, and people would be
/// signed out there. No other node can know a port that the system chooses, so that there is
/// nothing to wait for.
async fn check_not_expected(
    config: &Config,
    cluster_port: &TcpListener,
    handover: &Handover,
) -> Result<()> {
    let Some(address) = config.cluster.listen.filter(|address| address.port() != 0) else {
        return Ok(());
    };
    let wait = if config.cluster.accepts_on_https {
        EXPECTED_WAIT
    } else {
        expected_wait(address, config.cluster.advertise.as_deref())
    };
    match sojourn_raft::find_expecting_member(cluster_port, handover, wait).await {
        None => Ok(()),
        Some(member) => Err(Error::Conflict(format!(
            "{} holds no data, but a cluster expects one of its nodes at this address: {member} tries to reach it\nhint: \
             mount the disk of this node; if its data is lost, start it with --join TOKEN",
            config.data.display()
        ).into())),
    }
}

/// How long a node with these addresses looks for members that expect it.
fn expected_wait(listen: SocketAddr, advertise: Option<&str>) -> Duration {
    let is_default = Setting::ClusterListen.default_value() == listen.to_string().as_str();
    if is_default && advertise.is_none() {
        EXPECTED_WAIT_BY_DEFAULT
    } else if listen.ip().to_canonical().is_loopback() {
        EXPECTED_WAIT_ON_LOOPBACK
    } else {
        EXPECTED_WAIT
    }
}

/// A founding that nobody has confirmed yet.
pub struct DoubtfulFounding {
    marker: PathBuf,
    apps_in_file: BTreeSet<String>,
}

impl DoubtfulFounding {
    /// `config` is that of this node, without the cluster's settings.
    pub fn find(config: &Config) -> Option<Self> {
        let marker = config.data.join(MARKER_FILE);
        marker.exists().then(|| {
            let own = config.own_values().values;
            Self {
                marker,
                apps_in_file: own.names_in(Setting::Apps).map(str::to_owned).collect(),
            }
        })
    }

    /// Whether somebody has added a node, an app or an account. The answer then lasts, also through restarts.
    ///
    /// Every rebuilt machine has the file, so its apps and the accounts of its LDAP directory show nothing.
    pub fn is_confirmed(&self, log: &RaftLog, config: &Config) -> bool {
        let generation = log.state().generation();
        let records = generation.entries.apps();
        let in_settings = config.apps.iter().map(|app| &app.name);
        let mut apps = in_settings.chain(records.iter().map(|app| &app.name));
        let is_confirmed = !log.is_single_node()
            || apps.any(|name| !self.apps_in_file.contains(name))
            || LdapStatus::has_local_accounts(&generation.users).unwrap_or(false);
        if is_confirmed && let Err(error) = std::fs::remove_file(&self.marker) {
            tracing::warn!(%error, "cannot delete {MARKER_FILE}; hint: check the data directory");
        }
        is_confirmed
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_default_address_has_shortest_wait() {
        for (listen, advertise, expected) in [
            ("127.0.0.1:3001", None, EXPECTED_WAIT_BY_DEFAULT),
            (
                "127.0.0.1:3001",
                Some("one:3001"),
                EXPECTED_WAIT_ON_LOOPBACK,
            ),
            ("127.0.0.1:3011", None, EXPECTED_WAIT_ON_LOOPBACK),
            ("0.0.0.0:3001", None, EXPECTED_WAIT),
        ] {
            let address = listen.parse().expect("parse the address");
            assert_eq!(expected_wait(address, advertise), expected, "{listen}");
        }
    }
}
