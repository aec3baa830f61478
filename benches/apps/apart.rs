//! Apart: apps and bare commands on three machines with a round trip of 1 ms, which proxies in this process add.
//!
//! The peer has two replicas. It is Valkey if `valkey-server` is on the `PATH`, and otherwise Redis. An app beside
//! the leader is compared with one beside the primary, and an app beside a follower with one beside a replica.
//!
//! Each value of `redis.reads` has a cluster of its own, and so has an earlier release. They take turns with the peer.
//!
//! The row `apart django-read follower` keeps the app busy. `apart django-read follower x1` and `… x4` have one
//! worker and four, so they show how long a request waits for the store. A worker serves one request at a time.
//! Gunicorn has a process for each, and Express serves them all in one.
//!
//! | variable | effect |
//! |---|---|
//! | `READS=fresh` | the values of `redis.reads`, instead of `fresh,leased` |
//! | `EARLIER_PROGRAM=PATH` | also measures this binary, with its default settings |
//! | `MACHINES=5` | the number of voters, and of the peer's servers |

use std::env;
use std::path::Path;

use crate::kit::node::{ScratchDir, program};
use crate::peer::Peer;
use crate::store::Store;
use crate::{WORKLOADS, Workload, bare, compare, kit, new_table, warn_of_new_leader};

/// Which node is on the app's machine.
#[derive(Clone, Copy, PartialEq)]
pub enum Place {
    Follower,
    Leader,
}

impl Place {
    pub fn name(self) -> &'static str {
        match self {
            Self::Follower => "follower",
            Self::Leader => "leader",
        }
    }
}

/// One cluster, as apps reach it from two of its machines.
pub struct Stores {
    pub leader: Store,
    pub follower: Store,
}

impl Stores {
    fn beside(&self, place: Place) -> Store {
        match place {
            Place::Follower => self.follower.clone(),
            Place::Leader => self.leader.clone(),
        }
    }
}

/// The selected rows of one place.
pub struct Rows {
    place: Place,
    workloads: Vec<Workload>,
    bare: Vec<bare::Row>,
}

impl Rows {
    fn select(place: Place) -> Self {
        let is_selected = |name: &str, load: String| {
            kit::is_selected(&format!("apart {name} {}{load}", place.name()))
        };
        let mut workloads = all_workloads();
        workloads.retain(|workload| is_selected(workload.name, workload.suffix()));
        let bare = bare::Row::all()
            .filter(|row| is_selected(row.commands_name(), row.suffix()))
            .collect();
        Self {
            place,
            workloads,
            bare,
        }
    }

    pub fn has_apps(&self) -> bool {
        !self.workloads.is_empty()
    }
}

/// Leaves out a place without rows.
pub fn select_rows() -> Vec<Rows> {
    [Place::Follower, Place::Leader]
        .into_iter()
        .map(Rows::select)
        .filter(|rows| rows.has_apps() || !rows.bare.is_empty())
        .collect()
}

/// In an order in which neighbours can share the processes of their app.
fn all_workloads() -> Vec<Workload> {
    let mut all = Vec::new();
    for group in WORKLOADS.chunk_by(|one, next| one.framework == next.framework) {
        for workers in [1, 4] {
            let sessions = group.iter().filter(|workload| workload.is_about_sessions());
            all.extend(sessions.map(|workload| workload.with_workers(workers)));
        }
        all.extend_from_slice(group);
    }
    all
}

pub async fn compare_with_replicas(selection: &[Rows], scratch: &ScratchDir) {
    let Some(peer) = Peer::valkey_or_redis() else {
        return println!("{}", kit::redis::MISSING);
    };
    let machines = env::var("MACHINES").map_or(3, |text| text.parse().expect("parse MACHINES"));
    println!(
        "\n{machines} machines with a round trip of 1 ms; the peer is {} {}\n",
        peer.program, peer.version
    );
    let clusters = start_clusters(&peer, machines, scratch);
    for rows in selection {
        let stores: Vec<Store> = clusters
            .iter()
            .map(|cluster| cluster.beside(rows.place))
            .collect();
        if rows.has_apps() {
            let mut table = new_table("app beside");
            compare(&rows.workloads, &stores, scratch, &mut table).await;
            table.print();
        }
        if !rows.bare.is_empty() {
            bare::compare(&rows.bare, rows.place, &stores).await;
        }
        warn_of_new_leader(&stores);
    }
}

/// The peer comes first.
fn start_clusters(peer: &Peer, machines: usize, scratch: &ScratchDir) -> Vec<Stores> {
    let mut clusters = vec![Store::peer_apart(scratch, peer, machines)];
    if let Some(earlier) = env::var_os("EARLIER_PROGRAM") {
        let binary = Path::new(&earlier);
        clusters.push(Store::sojourn_apart(
            scratch, "earlier", machines, binary, None,
        ));
    }
    let binary = program();
    let read_modes = env::var("READS").unwrap_or_else(|_| "fresh,leased".to_owned());
    for reads in read_modes.split(',') {
        clusters.push(Store::sojourn_apart(
            scratch,
            reads,
            machines,
            &binary,
            Some(reads),
        ));
    }
    clusters
}
