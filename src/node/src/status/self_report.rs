//! Self-report: what a node tells the others about itself, beside its position in the log.
//!
//! It is one of the `notes` in the node's status.

use std::collections::BTreeMap;

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use ring::hmac;
use serde::{Deserialize, Serialize};
use sojourn_base::config::SettingDigest;
use sojourn_control::protocol::NodeResources;
use sojourn_raft::RaftLog;
use sojourn_store::replicated_log::ReplicatedLog as _;

/// The purpose of the key under which nodes compare settings.
const KEY_PURPOSE: &str = "digests of settings";
/// How many bytes of a digest are sent. They only have to tell the values of a few nodes apart.
const DIGEST_BYTES: usize = 8;

/// What a node reports about itself.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SelfReport {
    pub node_name: String,
    /// How far its wall clock is ahead of cluster time.
    #[serde(default)]
    pub clock_offset_ms: i64,
    /// Identifies the key of `settings`. It changes when the cluster's secret is rotated.
    #[serde(default)]
    pub settings_key: String,
    /// For each setting that must be equal on all nodes, a digest of its value under a key that
    /// only members have.
    #[serde(default)]
    pub settings: BTreeMap<String, String>,
    #[serde(default)]
    pub resources: NodeResources,
}

impl SelfReport {
    pub fn new(
        log: &RaftLog,
        name: &str,
        settings: &[SettingDigest],
        resources: NodeResources,
    ) -> Self {
        let key = hmac::Key::new(hmac::HMAC_SHA256, &log.derived_key(KEY_PURPOSE));
        let sign =
            |text: &[u8]| URL_SAFE_NO_PAD.encode(&hmac::sign(&key, text).as_ref()[..DIGEST_BYTES]);
        // the name is signed, too: settings with equal values do not look equal
        let digest = |(setting, digest): &SettingDigest| {
            (
                setting.to_string(),
                sign(&[setting.name().as_bytes(), b"\0", digest].concat()),
            )
        };
        Self {
            node_name: name.to_owned(),
            clock_offset_ms: log.clock_offset_ms(),
            settings_key: sign(b""),
            settings: settings.iter().map(digest).collect(),
            resources: NodeResources {
                // not read with the rest, whose job may wait for the same disk
                disk_wait_secs: Some(log.disk_wait().as_secs()).filter(|secs| *secs > 0),
                ..resources
            },
        }
    }
}
