//! Intent: what the author of a change of the settings asked for, which old and new settings cannot show.

use std::collections::BTreeSet;

use serde::de::Error as _;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use sojourn_base::config::{SettingValues, Target, ValueKey, ViaNodes, Who};

/// Somebody whom an app or a rule admits only because another one does.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct CopiedPermit {
    pub entry: ValueKey,
    /// The URL of that app, or the target of that rule. Whichever entry decides there is the source.
    #[serde(serialize_with = "write_target", deserialize_with = "read_target")]
    pub source: Target,
    pub who: Who,
}

fn write_target<S: Serializer>(target: &Target, serializer: S) -> Result<S::Ok, S::Error> {
    ValueKey::Rule(target.clone()).serialize(serializer)
}

fn read_target<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Target, D::Error> {
    match ValueKey::deserialize(deserializer)? {
        ValueKey::Rule(target) => Ok(target),
        key => Err(D::Error::custom(format!("{key} is no target"))),
    }
}

/// How a change of the settings was made.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum EditKind {
    /// A command such as `sojourn app set`, a form in the console, or an API call.
    #[default]
    Command,
    /// A configuration file: at a start, by `sojourn settings apply`, or in a restore.
    File,
    Undo,
}

#[derive(Debug, Clone, Default)]
pub struct Intent {
    pub kind: EditKind,
    /// Every setting that the change sets or removes, even if the stored value stays the same.
    pub entered: SettingValues,
    /// Whether a move may admit somebody new, as with `--accept-gains`.
    pub accepts_gains: bool,
    /// Whether a file may lift the restrictions of the entries that it takes over.
    pub accepts_lifted_restrictions: bool,
    /// The apps and rules that a file has owned before the change.
    pub earlier_file_entries: BTreeSet<ValueKey>,
    /// The rules that a file owns. They neither move nor end with their app, and no other entry ends them.
    pub file_rules: BTreeSet<Target>,
    /// The names of the apps that a file owns.
    pub file_apps: BTreeSet<String>,
    /// What a revocation must reach besides its own entry.
    pub copies: BTreeSet<CopiedPermit>,
    /// The id of the node that connects to each app's upstream (the setting `via`), before and after the change.
    pub via_nodes: [ViaNodes; 2],
    /// Those of these nodes that are permanent learners after the change.
    pub edge_sites: BTreeSet<u64>,
    /// For an undo: the id of the node that each app's `via` setting meant before the change that is undone.
    pub restored_via_nodes: ViaNodes,
}

impl Intent {
    /// Whether a file owns this app or rule after the change.
    pub(crate) fn is_of_file(&self, entry: &ValueKey) -> bool {
        match entry {
            ValueKey::Rule(target) => self.file_rules.contains(target),
            _ => self.file_apps.contains(entry.name()),
        }
    }
}
