//! Activity: the events of the audit log, in a table of the users' database.
//!
//! The log feeds the table, so snapshots, backups and repairs need no code of their own for it. An
//! event is stored in the same transaction as its change (`recording`). Searches scan the table
//! (`scan`), because indexes would make every start several times slower.

mod detail;
mod queries;
mod recording;
mod scan;
#[cfg(test)]
mod tests;

use std::io;

use rusqlite::types::ValueRef;
use serde::{Deserialize, Serialize};
use sojourn_base::clock::Millis;

pub use self::detail::{Detail, DetailKey};
pub(crate) use self::recording::{forget, record, record_all, record_queued, trim};
pub use self::scan::{ActivityFilter, EventSummary, IDS_PER_READ, Lifetime};
use super::frame_rows::FrameRow;
use crate::state::codec;

/// One entry of the audit log. It names people by their ids.
///
/// It is stored as a frame: add new fields at the end.
#[derive(Debug, Clone, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct ActivityEvent {
    /// Rises with each stored event; 0 before it is stored.
    pub id: i64,
    /// Milliseconds since the Unix epoch.
    pub at: Millis,
    pub action: Action,
    pub way: Way,
    /// The admin who acted; empty if `user` did, or nobody with an account.
    pub actor: String,
    /// The account that it is about, or empty.
    pub user: String,
    /// The name of an app, or a host if no single app is known there, or empty.
    pub app: String,
    /// The client's IP address, or empty.
    pub address: String,
    /// How many equal refusals, imported accounts, or sessions in a sign-out of everybody it stands for.
    pub count: u32,
    pub details: Vec<Detail>,
}

/// How an event came about. The log stores the number of each variant: add new ones at the end.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Way {
    /// The person did it themselves.
    #[serde(rename = "self")]
    Own,
    /// An admin page.
    Page,
    /// An admin's token.
    Api,
    Command,
    /// A node started with an edited configuration file.
    File,
    /// Sojourn did what was due, or what an identity provider reported.
    System,
    /// Forward auth.
    Proxy,
    Oidc,
    /// A sync with the LDAP directory.
    Directory,
}

impl Way {
    pub fn name(self) -> &'static str {
        match self {
            Self::Own => "self",
            Self::Page => "page",
            Self::Api => "api",
            Self::Command => "command",
            Self::File => "file",
            Self::System => "system",
            Self::Proxy => "proxy",
            Self::Oidc => "oidc",
            Self::Directory => "directory",
        }
    }
}

/// Each kind has its own share of the audit log, so that frequent events cannot push out others.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ActivityKind {
    /// What admins and operators change.
    Changes,
    /// Sign-ins, and what people change themselves.
    Accounts,
    Visits,
    Refusals,
}

impl ActivityKind {
    pub const ALL: [Self; 4] = [Self::Changes, Self::Accounts, Self::Visits, Self::Refusals];

    pub fn name(self) -> &'static str {
        match self {
            Self::Changes => "changes",
            Self::Accounts => "accounts",
            Self::Visits => "visits",
            Self::Refusals => "refusals",
        }
    }

    /// Its share of an audit log of this size.
    pub fn share_of(self, bytes: u64) -> u64 {
        let eighths = match self {
            Self::Changes | Self::Accounts => 2,
            Self::Visits => 3,
            Self::Refusals => 1,
        };
        bytes / 8 * eighths
    }
}

macro_rules! actions {
    ($($variant:ident = $name:literal in $kind:ident;)*) => {
        /// What happened. The log stores the number of each variant: add new ones at the end.
        #[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
        pub enum Action {
            $(#[serde(rename = $name)] $variant),*
        }

        impl Action {
            pub const ALL: &[Self] = &[$(Self::$variant),*];

            pub fn name(self) -> &'static str {
                match self {
                    $(Self::$variant => $name),*
                }
            }

            pub fn kind(self) -> ActivityKind {
                match self {
                    $(Self::$variant => ActivityKind::$kind),*
                }
            }
        }
    };
}

actions! {
    SignedIn = "signed_in" in Accounts;
    SignedUp = "signed_up" in Accounts;
    Entered = "entered" in Visits;
    Refused = "refused" in Refusals;
    AccountChanged = "account.changed" in Accounts;
    AccountPasswordSet = "account.password_set" in Accounts;
    AccountLinkUsed = "account.link_used" in Accounts;
    AccountFactorAdded = "account.factor_added" in Accounts;
    AccountFactorRemoved = "account.factor_removed" in Accounts;
    AccountProviderLinked = "account.provider_linked" in Accounts;
    AccountProviderUnlinked = "account.provider_unlinked" in Accounts;
    AccountTokenAdded = "account.token_added" in Accounts;
    AccountTokenRevoked = "account.token_revoked" in Accounts;
    AccountAppDisconnected = "account.app_disconnected" in Accounts;
    AccountSessionsRevoked = "account.sessions_revoked" in Accounts;
    AccountDeleted = "account.deleted" in Accounts;
    UserAdded = "user.added" in Changes;
    UserChanged = "user.changed" in Changes;
    UserApproved = "user.approved" in Changes;
    UserDisabled = "user.disabled" in Changes;
    UserEnabled = "user.enabled" in Changes;
    UserPasswordSet = "user.password_set" in Changes;
    UserLinkMade = "user.link_made" in Changes;
    UserFactorsReset = "user.factors_reset" in Changes;
    UserSessionsRevoked = "user.sessions_revoked" in Changes;
    UserDeleted = "user.deleted" in Changes;
    UsersImported = "user.imported" in Changes;
    InvitationMade = "invitation.made" in Changes;
    InvitationWithdrawn = "invitation.withdrawn" in Changes;
    TokenAdded = "token.added" in Changes;
    TokenRevoked = "token.revoked" in Changes;
    SettingsChanged = "settings.changed" in Changes;
    SettingsConfirmed = "settings.confirmed" in Changes;
    BackupMade = "backup.made" in Changes;
    CommandRun = "command.run" in Changes;
    ActivityForgotten = "activity.forgotten" in Changes;
    KeyUsed = "key.used" in Visits;
    GuestLinkUsed = "guest_link.used" in Visits;
    AccountAgentAllowed = "account.agent_allowed" in Accounts;
    AccountAgentRevoked = "account.agent_revoked" in Accounts;
    AgentRevoked = "agent.revoked" in Changes;
    AgentUsed = "agent.used" in Visits;
    CertificateIssued = "certificate.issued" in Changes;
    CertificateFailed = "certificate.failed" in Changes;
    CertificateRequested = "certificate.requested" in Changes;
    UserLinked = "user.linked" in Changes;
    LdapSyncFailed = "ldap.sync_failed" in Changes;
    LdapSyncHeld = "ldap.sync_held" in Changes;
    MachineTokenIssued = "machine.token_issued" in Visits;
    AccountDeviceAllowed = "account.device_allowed" in Accounts;
    AccountDeviceDenied = "account.device_denied" in Accounts;
    SessionsRevoked = "session.revoked" in Changes;
    SessionRead = "session.read" in Changes;
    NodeRemoved = "node.removed" in Changes;
}

impl Action {
    pub fn is_deletion(self) -> bool {
        matches!(self, Self::UserDeleted | Self::AccountDeleted)
    }

    /// Whether its event would say nothing without a value that has changed.
    fn needs_details(self) -> bool {
        matches!(self, Self::UserChanged | Self::AccountChanged)
    }
}

impl ActivityEvent {
    pub fn new(action: Action, way: Way) -> Self {
        Self {
            id: 0,
            at: 0,
            action,
            way,
            actor: String::new(),
            user: String::new(),
            app: String::new(),
            address: String::new(),
            count: 1,
            details: Vec::new(),
        }
    }

    pub fn approx_bytes(&self) -> usize {
        256 + self.details.iter().map(Detail::bytes).sum::<usize>()
    }
}

impl FrameRow for ActivityEvent {
    const TABLE: &'static str = "activity";

    // only deletions are indexed: they name the older events of their accounts
    const SCHEMA: &'static str = "
        CREATE TABLE activity (
            frame BLOB NOT NULL, crc INTEGER NOT NULL, id INTEGER PRIMARY KEY, at INTEGER NOT NULL,
            action INTEGER NOT NULL, count INTEGER NOT NULL, user TEXT NOT NULL, actor TEXT NOT NULL,
            app TEXT NOT NULL, address TEXT NOT NULL, is_deletion INTEGER NOT NULL
        ) STRICT;
        CREATE INDEX activity_deletions ON activity (user) WHERE is_deletion = 1;
    ";

    fn encode(&self) -> Vec<u8> {
        codec::encode(self)
    }

    fn decode(frame: &[u8]) -> io::Result<Self> {
        codec::decode(frame)
    }

    fn columns(&self) -> Vec<ValueRef<'_>> {
        vec![
            ValueRef::Integer(self.id),
            ValueRef::Integer(self.at),
            ValueRef::Integer(self.action as i64),
            ValueRef::Integer(self.count.into()),
            self.user.as_str().into(),
            self.actor.as_str().into(),
            self.app.as_str().into(),
            self.address.as_str().into(),
            ValueRef::Integer(self.action.is_deletion().into()),
        ]
    }
}
