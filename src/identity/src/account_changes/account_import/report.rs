//! Report: what became of each row of an import, or would become of it.

use serde::{Deserialize, Serialize};

use super::row::RejectedRow;
use crate::{AccountView, OneTimeLink};

/// The result for some rows of a file, in their order.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct AccountImportReport {
    pub accounts: Vec<ImportedAccount>,
    /// Rows that break a rule.
    pub refused: Vec<RejectedRow>,
    /// See [`crate::OpenApps::find_for_import`]; filled only for a command.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub open_apps: Vec<String>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum RowResult {
    Added,
    Changed,
    Unchanged,
}

/// The account of one row.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ImportedAccount {
    pub line: u64,
    pub result: RowResult,
    /// The account afterwards. A dry run generates no id.
    #[serde(flatten)]
    pub account: AccountView,
    /// What changes in an account that exists, in words.
    pub changes: Vec<String>,
    /// Where the account stays different from the row, in words.
    pub left_alone: Vec<String>,
    /// Whether the person has no way to sign in yet.
    pub locked_out: bool,
    /// Whether an invitation is mailed.
    pub mailed: bool,
    /// An invitation that the operator hands over.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub link: Option<OneTimeLink>,
}
