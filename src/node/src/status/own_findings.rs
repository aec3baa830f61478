//! Own findings: publishes what only this node can see, for `surroundings_checks`, `request_checks` and
//! `sign_out_checks`.
//!
//! A node that has nothing to report adds no note.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use parking_lot::Mutex;
use sojourn_base::clock::Millis;
use sojourn_base::config::{Config, Origin};
use sojourn_identity::Identity;
use sojourn_raft::RaftLog;
use sojourn_store::replicated_log::ReplicatedLog as _;
use sojourn_web::WebServer;

use super::checks::request_checks::{ProviderResult, RecentRequests, RequestsNote};
use super::checks::sign_out_checks::SignOutsNote;
use super::checks::surroundings_checks::{Surroundings, SurroundingsNote, TemporaryData};
use super::notes::StatusNote;
use crate::data_dir::find_temporary_file_system;
use crate::founding::DoubtfulFounding;

/// A node that has run for this long no longer keeps crashing.
const STABLE_TIME: Duration = Duration::from_mins(15);
/// RFC 2606 reserves these for examples and tests.
const TRIAL_DOMAINS: [&str; 5] = [
    ".example.com",
    ".example.net",
    ".example.org",
    ".example",
    ".test",
];

/// Why the last heartbeat of this node has failed.
pub type HeartbeatFailure = Arc<Mutex<Option<String>>>;

#[derive(Clone, Copy)]
pub struct StartFacts {
    /// Whether this start has created the cluster.
    pub has_founded: bool,
    pub has_empty_token: bool,
    pub keeps_crashing: bool,
}

struct SurroundingsWatch {
    start: StartFacts,
    /// An uptime of this node.
    stable_at: Duration,
    temporary_file_system: Option<&'static str>,
    /// Removed members may keep calling.
    has_had_members: AtomicBool,
    /// `None` once it is confirmed.
    doubtful_founding: Mutex<Option<DoubtfulFounding>>,
    heartbeat_failure: HeartbeatFailure,
}

impl SurroundingsWatch {
    fn read(&self, log: &RaftLog, config: &Config) -> Surroundings {
        self.has_had_members
            .fetch_or(!log.is_single_node(), Ordering::Relaxed);
        let is_alone = !self.has_had_members.load(Ordering::Relaxed);
        let file_system = self
            .temporary_file_system
            .filter(|_| config.alerts.requires_volume);
        let mut doubtful_founding = self.doubtful_founding.lock();
        doubtful_founding.take_if(|founding| founding.is_confirmed(log, config));
        Surroundings {
            temporary_data: file_system.map(|name| TemporaryData {
                file_system: name.to_owned(),
                is_trial: is_trial(&config.public_url),
            }),
            keeps_crashing: self.start.keeps_crashing && log.uptime() < self.stable_at,
            is_expected_elsewhere: self.start.has_founded
                && is_alone
                && log.links().has_persistent_callers()
                && has_no_accounts(log),
            is_alone_despite_peers: is_alone && !config.cluster.peers.is_empty(),
            is_alone_with_empty_token: is_alone && self.start.has_empty_token,
            is_founding_unconfirmed: doubtful_founding.is_some(),
            heartbeat_failure: self.heartbeat_failure.lock().clone(),
        }
    }
}

fn is_trial(public_url: &Origin) -> bool {
    let host = format!(".{}", public_url.host());
    public_url.is_local() || TRIAL_DOMAINS.iter().any(|domain| host.ends_with(domain))
}

fn has_no_accounts(log: &RaftLog) -> bool {
    let first = log.state().generation().users.list("", 1);
    first.is_ok_and(|rows| rows.is_empty())
}

/// Returns where the heartbeat leaves its failure.
pub fn watch_surroundings(
    identity: &Identity,
    log: &Arc<RaftLog>,
    start: StartFacts,
    doubtful_founding: Option<DoubtfulFounding>,
) -> HeartbeatFailure {
    let heartbeat_failure = HeartbeatFailure::default();
    let config = identity.config.snapshot();
    if config.development.is_some() {
        // test runners kill `sojourn dev`, and its data is meant to be discarded
        return heartbeat_failure;
    }
    let watch = SurroundingsWatch {
        start,
        stable_at: log.uptime() + STABLE_TIME,
        temporary_file_system: find_temporary_file_system(&config.data),
        has_had_members: AtomicBool::new(false),
        doubtful_founding: Mutex::new(doubtful_founding),
        heartbeat_failure: heartbeat_failure.clone(),
    };
    let config = Arc::downgrade(&identity.config);
    let weak_log = Arc::downgrade(log);
    StatusNote::publish(log, move || {
        let Some((config, log)) = config.upgrade().zip(weak_log.upgrade()) else {
            return Vec::new();
        };
        let surroundings = watch.read(&log, &config.snapshot());
        if surroundings == Surroundings::default() {
            return Vec::new();
        }
        vec![StatusNote::Surroundings(SurroundingsNote { surroundings })]
    });
    heartbeat_failure
}

pub fn watch_requests(identity: &Arc<Identity>, log: &Arc<RaftLog>, server: &Arc<WebServer>) {
    let identity = Arc::downgrade(identity);
    let server = Arc::downgrade(server);
    let weak_log = Arc::downgrade(log);
    StatusNote::publish(log, move || {
        let (Some(identity), Some(server), Some(log)) =
            (identity.upgrade(), server.upgrade(), weak_log.upgrade())
        else {
            return Vec::new();
        };
        let recent_requests = read_requests(&identity, &server, log.now());
        if recent_requests == RecentRequests::default() {
            return Vec::new();
        }
        vec![StatusNote::Requests(RequestsNote { recent_requests })]
    });
}

pub fn watch_sign_outs(identity: &Identity, log: &RaftLog) {
    let lost_access = Arc::downgrade(&identity.lost_access);
    StatusNote::publish(log, move || {
        let held = lost_access.upgrade().map(|service| service.list_held());
        let held = held.filter(|held| !held.is_empty());
        let note = held.map(|held_sign_outs| SignOutsNote { held_sign_outs });
        note.map(StatusNote::SignOuts).into_iter().collect()
    });
}

fn read_requests(identity: &Identity, server: &WebServer, now: Millis) -> RecentRequests {
    let results = identity.providers.list_health().into_iter();
    let results = results.map(|(name, health, age)| ProviderResult {
        name,
        health,
        at: now - age.as_millis() as Millis,
    });
    RecentRequests {
        providers: results.collect(),
        is_directory_down: identity.ldap.is_down(),
        refused_origin: server.refused_origin(),
        untrusted_proxy: server.untrusted_proxy(),
    }
}
