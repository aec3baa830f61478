//! Settings messages: requests about the cluster's settings and groups at the control socket. `identity`
//! has what they show.

use serde::{Deserialize, Serialize};
use sojourn_base::config::ValueKey;
use sojourn_identity::settings::{AccessQuestion, ChosenFile, GroupChange, SettingsEdit};

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "ask")]
pub enum SettingsRequest {
    /// All shared settings. Response: `Settings`.
    #[serde(rename = "settings_show")]
    Show,
    /// Changes values. Response: `SettingsChanged`.
    #[serde(rename = "settings_change")]
    Change(SettingsEdit),
    /// Makes the values of a file count. Response: `SettingsChanged`.
    #[serde(rename = "settings_apply")]
    Apply(ChosenFile),
    /// Resolves this node's conflicts in favour of its file. Response: `SettingsChanged`.
    #[serde(rename = "settings_apply_conflicts")]
    ApplyConflicts { is_dry_run: bool },
    /// Whether a person may open something. Response: `AccessCheck`.
    #[serde(rename = "settings_check")]
    Check(AccessQuestion),
    /// Decides for the cluster's values where files differ. Response: `Done`.
    #[serde(rename = "settings_keep")]
    Keep,
    /// Hands apps and rules from the configuration file to the cluster. Response: `Done`.
    #[serde(rename = "settings_release")]
    Release { entries: Vec<ValueKey> },
    /// The last changes. Response: `SettingsChanges`.
    #[serde(rename = "settings_history")]
    History,
    /// Takes back a change, or the last one. Response: `SettingsChanged`.
    #[serde(rename = "settings_undo")]
    Undo {
        revision: Option<u64>,
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        accepts_gains: bool,
    },
    /// Makes the changes on trial final. Response: `Done`.
    #[serde(rename = "settings_confirm")]
    Confirm,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "ask")]
pub enum GroupRequest {
    /// All groups. Response: `Groups`.
    #[serde(rename = "group_list")]
    List,
    /// One group. Response: `Group`.
    #[serde(rename = "group_show")]
    Show { name: String },
    /// A page of its members, by e-mail address, after this cursor. Response: `Users`.
    #[serde(rename = "group_members")]
    Members { name: String, after: Option<String> },
    /// Response: `SettingsChanged`.
    #[serde(rename = "group_change")]
    Change { name: String, change: GroupChange },
}
