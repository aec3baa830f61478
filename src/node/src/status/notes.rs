//! Notes: what a node adds to its status for the other nodes.
//!
//! Each note is a line of JSON in the node's answer (`raft` passes the lines on as they are). Nodes
//! skip lines and members that they do not know, so that a newer program can write more.

use std::path::PathBuf;

use serde::{Deserialize, Serialize};
use sojourn_control::protocol::{ConnectorDetails, UnauthenticatedRedisClient};
use sojourn_raft::RaftLog;

use super::checks::certificate_checks::CertificatesNote;
use super::checks::connector_checks::ConnectorLinksNote;
use super::checks::https_checks::CoverageNote;
use super::checks::job_checks::JobsNote;
use super::checks::link_checks::LinksNote;
use super::checks::redis_checks::RefusalsNote;
use super::checks::redis_port_checks::RedisPortNote;
use super::checks::request_checks::RequestsNote;
use super::checks::settings_checks::SettingsNote;
use super::checks::sign_out_checks::SignOutsNote;
use super::checks::site_checks::LostWritesNote;
use super::checks::surroundings_checks::SurroundingsNote;
use super::observation::SilenceNote;
use super::self_report::SelfReport;
use super::upstream_note::UpstreamsNote;
use crate::migrate::MigrationNote;
use crate::redis_endpoints::RedisEndpoints;

/// A note in a node's status. Its line does not name its kind: each kind has members that the others
/// lack.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(untagged)]
pub enum StatusNote {
    SelfReport(SelfReport),
    RedisEndpoints(RedisEndpoints),
    /// A client of the node that is refused as soon as there is an app.
    UnauthenticatedClient(UnauthenticatedRedisClient),
    Settings(SettingsNote),
    Coverage(CoverageNote),
    Upstreams(UpstreamsNote),
    Certificates(CertificatesNote),
    Jobs(JobsNote),
    Links(LinksNote),
    LostWrites(LostWritesNote),
    Silence(SilenceNote),
    Refusals(RefusalsNote),
    Surroundings(SurroundingsNote),
    Requests(RequestsNote),
    RedisPort(RedisPortNote),
    Connectors(ConnectorsNote),
    SignOuts(SignOutsNote),
    ConnectorLinks(ConnectorLinksNote),
    Migration(MigrationNote),
}

/// The connectors that send their new clients to a node.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ConnectorsNote {
    pub connectors: Vec<ConnectorDetails>,
}

impl StatusNote {
    /// Adds notes to the status of this node. `current` is called for each answer.
    pub fn publish(log: &RaftLog, current: impl Fn() -> Vec<Self> + Send + Sync + 'static) {
        log.add_operator_notes(Box::new(move || Self::encode_all(&current())));
    }

    /// The source of the note about lost writes, which a node has while it still copies the data.
    pub fn lost_writes_in(data: PathBuf) -> impl Fn() -> Vec<String> {
        // only a start sets data aside, so other nodes need not read their disks
        let had_any = LostWritesNote::of(&data).is_some();
        move || {
            let note = had_any.then(|| LostWritesNote::of(&data)).flatten();
            Self::encode_all(note.map(Self::LostWrites).as_slice())
        }
    }

    fn encode_all(notes: &[Self]) -> Vec<String> {
        notes
            .iter()
            .filter_map(|note| serde_json::to_string(note).ok())
            .collect()
    }

    /// The notes that this program knows, from the lines in a node's status.
    pub fn decode_all(lines: &[String]) -> Vec<Self> {
        lines
            .iter()
            .filter_map(|line| serde_json::from_str(line).ok())
            .collect()
    }

    /// The first note in these lines that `select` accepts.
    pub fn find<T>(lines: &[String], select: fn(Self) -> Option<T>) -> Option<T> {
        Self::decode_all(lines).into_iter().find_map(select)
    }

    /// What a node reports about itself, if its program does so.
    pub fn find_self_report(lines: &[String]) -> Option<SelfReport> {
        Self::find(lines, Self::into_self_report)
    }

    /// Where apps reach a node, if it has a Redis port and its program reports that.
    pub fn find_redis_endpoints(lines: &[String]) -> Option<RedisEndpoints> {
        Self::find(lines, Self::into_redis_endpoints)
    }
}

/// Defines for each kind of note the function that selects it.
macro_rules! selectors {
    ($($name:ident: $kind:ident($note:ty);)*) => {
        impl StatusNote {$(
            pub fn $name(self) -> Option<$note> {
                match self {
                    Self::$kind(note) => Some(note),
                    _ => None,
                }
            }
        )*}
    };
}

selectors! {
    into_self_report: SelfReport(SelfReport);
    into_redis_endpoints: RedisEndpoints(RedisEndpoints);
    into_unauthenticated_client: UnauthenticatedClient(UnauthenticatedRedisClient);
    into_settings: Settings(SettingsNote);
    into_coverage: Coverage(CoverageNote);
    into_upstreams: Upstreams(UpstreamsNote);
    into_certificates: Certificates(CertificatesNote);
    into_links: Links(LinksNote);
    into_lost_writes: LostWrites(LostWritesNote);
    into_silence: Silence(SilenceNote);
    into_refusals: Refusals(RefusalsNote);
    into_jobs: Jobs(JobsNote);
    into_surroundings: Surroundings(SurroundingsNote);
    into_requests: Requests(RequestsNote);
    into_redis_port: RedisPort(RedisPortNote);
    into_connectors: Connectors(ConnectorsNote);
    into_connector_links: ConnectorLinks(ConnectorLinksNote);
    into_sign_outs: SignOuts(SignOutsNote);
    into_migration: Migration(MigrationNote);
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use sojourn_control::protocol::NodeResources;

    use super::*;

    #[test]
    fn notes_keep_their_json_lines() {
        let notes = vec![
            StatusNote::UnauthenticatedClient(UnauthenticatedRedisClient {
                node: 1,
                id: 7,
                address: "10.0.0.1:9".to_owned(),
                name: "cart".to_owned(),
                command: "GET".to_owned(),
            }),
            StatusNote::SelfReport(SelfReport {
                node_name: "one".to_owned(),
                clock_offset_ms: -3,
                settings_key: "a2V5".to_owned(),
                settings: BTreeMap::from([("web.url".to_owned(), "dXJs".to_owned())]),
                resources: NodeResources {
                    disk_free: 5,
                    ..NodeResources::default()
                },
            }),
        ];
        let lines = [
            r#"{"node":1,"id":7,"address":"10.0.0.1:9","name":"cart","command":"GET"}"#,
            r#"{"node_name":"one","clock_offset_ms":-3,"settings_key":"a2V5","settings":{"web.url":"dXJs"},"resources":{"disk_free":5,"disk_size":0,"memory_used":0,"memory_limit":0,"entries_used":0,"entries_limit":0,"certificate":null,"has_backup_folder":false}}"#,
        ]
        .map(str::to_owned);
        assert_eq!(StatusNote::encode_all(&notes), lines);
        assert_eq!(StatusNote::decode_all(&lines), notes);
        assert_eq!(StatusNote::find_self_report(&lines[..1]), None);
        assert!(
            StatusNote::find_self_report(&lines).is_some_and(|report| report.node_name == "one")
        );
    }

    #[test]
    fn unknown_lines_and_members_are_skipped() {
        let lines = [
            "not JSON",
            r#"{"disk_free":12}"#,
            r#"{"node_name":"two","disk_free":12}"#,
        ]
        .map(str::to_owned);
        let report = SelfReport {
            node_name: "two".to_owned(),
            ..SelfReport::default()
        };
        assert_eq!(
            StatusNote::decode_all(&lines),
            [StatusNote::SelfReport(report)]
        );
    }
}
