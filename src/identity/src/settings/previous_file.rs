//! Previous file: what a node remembers of the apps and rules of the last file that the cluster had all of.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use sojourn_base::config::{OwnValues, ValueKey};

/// Stands for the digest of an entry that the node knows only by its key. It matches no entry.
const UNKNOWN: &str = "unknown";

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct PreviousFile {
    /// The digest of what each entry means, by its key.
    pub digests: BTreeMap<String, String>,
    /// The digests of the apps' URLs.
    pub urls: BTreeSet<String>,
    /// The revision of the cluster's settings at that time.
    pub revision: u64,
    /// Whether the node has only remembered it, as after a join, so that the cluster may never have had it.
    pub is_assumed: bool,
    /// What the last start has found.
    pub standing: Standing,
    /// Whether that start was before the upgrade had stored the entries.
    pub is_before_upgrade: bool,
}

/// How the entries of a node's file relate to those of the cluster.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Standing {
    /// The cluster has them all.
    #[default]
    Applied,
    /// The file is unedited, and the cluster has moved on.
    Differs,
    /// The cluster may never have had the file, and admits somebody whom the file refuses.
    Stricter(String),
    /// The file's edits wait, for this reason.
    Waits(String),
}

impl Standing {
    /// Why `status` fails, if it does.
    pub fn obstacle(&self) -> Option<&str> {
        match self {
            Self::Applied | Self::Differs => None,
            Self::Stricter(why) | Self::Waits(why) => Some(why),
        }
    }
}

impl PreviousFile {
    pub fn entries(&self) -> impl Iterator<Item = ValueKey> {
        self.digests.keys().filter_map(|key| key.parse().ok())
    }

    pub fn digest_of(&self, entry: &ValueKey) -> Option<&String> {
        self.digests.get(&entry.to_string())
    }

    /// Adds entries that the file has had, or has with an error. `status` fails while the file and the cluster differ in one.
    pub fn add_unknown(&mut self, entries: impl IntoIterator<Item = ValueKey>) {
        for entry in entries {
            self.digests.insert(entry.to_string(), UNKNOWN.to_owned());
        }
    }
}

/// The revision at which a node without a previous file remembers its `own` one, while the cluster is at the `present` one.
///
/// A file that is missing or invalid may be of any age. When it appears, it must not bring back what the cluster has removed.
pub(super) fn choose_revision(own: &OwnValues, present: u64) -> u64 {
    if own.has_file() && own.entry_problems.is_empty() {
        present
    } else {
        0
    }
}
