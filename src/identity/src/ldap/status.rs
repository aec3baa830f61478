//! Status: the time and the result of the last sync, which all nodes know.
//!
//! The record exists while the settings name a directory. The log stores the structs: add new fields at the
//! end.

use std::io;

use serde::{Deserialize, Serialize};
use sojourn_base::clock::Millis;
use sojourn_base::error::Error;
use sojourn_store::state::codec::{self, Framed};
use sojourn_store::state::{Key, State, Users};

use super::SCHEME;
use super::accounts::load_link;
use super::gaps::{LdapGap, LdapGapKind};

pub(super) const RECORD_NAME: &str = "ldap_sync";
/// The hint for changes that are held because only a fallback server could be read.
///
/// `is_confirmable` recognises that case by this text, because the last release could not decode a new
/// `LdapProblemKind`.
pub(super) const FALLBACK_HINT: &str = "that one may lag, so repair the first server; if it is gone for good, change the order of urls";

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct LdapStatus {
    /// The name of the directory in the settings.
    pub provider: String,
    /// When the last sync ended, with or without success, in cluster time.
    pub attempted_at: Millis,
    /// When the last complete sync began, in cluster time.
    ///
    /// A sync is complete if it succeeds, finds users, and disables every account whose entry is missing.
    pub completed_at: Option<Millis>,
    /// Why the last sync failed or held changes; `None` if it did neither.
    pub problem: Option<Framed<LdapProblem>>,
    /// How many active users the last complete sync found in the directory.
    pub users: u64,
    /// How many conflicts the last complete sync found among entries, such as a shared email address.
    pub conflicts: u64,
    /// Whether the last sync has read another server than the first in `urls`.
    pub is_from_fallback: bool,
    /// Whether the first server showed no time of any password change when it was last read.
    ///
    /// This field and the following ones stay empty until the cluster's upgrade is complete.
    pub lacks_change_times: bool,
    /// What the first server did not show or have when it was last read.
    pub gaps: Vec<Framed<LdapGap>>,
    /// Whether the first server has been seen to write the time of a password change, and still shows one.
    pub maintains_change_times: bool,
}

/// Why a sync or a sign-in could not use the directory, or why a sync held changes.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct LdapProblem {
    pub kind: LdapProblemKind,
    pub message: String,
    pub hint: String,
}

/// What went wrong with the directory. The log stores the number of each variant: add new ones at the end.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum LdapProblemKind {
    /// The server is down, busy, too slow or does not speak LDAP. Another server in `urls` may still answer.
    Unreachable,
    /// The server refuses the service account `bind_dn`.
    ///
    /// A wrong password goes to at most two servers, because each refusal counts towards a lockout.
    BindRefused,
    /// A search or a write has failed.
    Failed,
    /// The sync has held some changes, such as disabling many accounts at once.
    Held,
}

impl LdapProblem {
    pub(super) fn new(kind: LdapProblemKind, message: String, hint: &str) -> Self {
        let hint = hint.to_owned();
        Self {
            kind,
            message,
            hint,
        }
    }

    pub(super) fn unreachable(message: String, hint: &str) -> Self {
        Self::new(LdapProblemKind::Unreachable, message, hint)
    }

    pub(super) fn failed(message: String, hint: &str) -> Self {
        Self::new(LdapProblemKind::Failed, message, hint)
    }

    /// Whether `sojourn ldap sync --confirm` would apply any held change.
    ///
    /// It would not if the changes are held only because the primary server cannot be read.
    pub fn is_confirmable(&self) -> bool {
        self.kind == LdapProblemKind::Held && self.hint != FALLBACK_HINT
    }

    /// Whether this problem also keeps users from signing in with their directory password.
    pub(super) fn is_outage(&self) -> bool {
        match self.kind {
            LdapProblemKind::Unreachable | LdapProblemKind::BindRefused => true,
            LdapProblemKind::Failed | LdapProblemKind::Held => false,
        }
    }
}

impl From<LdapProblem> for Error {
    fn from(LdapProblem { message, hint, .. }: LdapProblem) -> Self {
        Self::Conflict(format!("{message}\nhint: {hint}").into())
    }
}

impl LdapStatus {
    /// Loads the stored result of the last sync. `None` if there is no directory, or no sync has run yet.
    pub fn of_state(state: &State) -> Option<Self> {
        let entry = state.current().entries.get(&Key::setting(RECORD_NAME))?;
        codec::decode(entry.value()).ok()
    }

    pub fn find_gap(&self, kind: LdapGapKind) -> Option<&LdapGap> {
        let mut gaps = self.gaps.iter().map(|gap| &**gap);
        gaps.find(|gap| gap.kind == kind)
    }

    /// Whether any account is not linked to a directory. Blocks.
    ///
    /// # Errors
    /// If the users' database fails.
    pub fn has_local_accounts(users: &Users) -> io::Result<bool> {
        Ok(users.count()? > users.provider_accounts_at(SCHEME)?.len() as u64)
    }

    /// Whether there are admins, and all of them need the directory to sign in. Blocks.
    ///
    /// # Errors
    /// If the users' database fails.
    pub fn are_all_admins_linked(users: &Users) -> io::Result<bool> {
        let admins = users.list_active_admins()?;
        for row in &admins {
            if load_link(users, &row.user.id)?.is_none() {
                return Ok(false);
            }
        }
        Ok(!admins.is_empty())
    }
}
