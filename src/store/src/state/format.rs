//! Format: what the cluster writes to its log, to snapshots and between its nodes.
//!
//! All nodes write the format that the log names, so that older and newer programs can form one
//! cluster. A program reads all formats from [`OLDEST`] to [`NEWEST`]. `raft` raises the number
//! when every node can read the next format.

use std::io;

use serde::{Deserialize, Serialize};

/// The oldest format that this program reads and writes.
pub const OLDEST: u32 = 1;
/// The format of the last release. A node serves it until the upgrade is complete, and converts older data first.
pub const PREVIOUS: u32 = 15;
/// The newest format that this program reads and writes. Each of its steps has a name below.
/// Once it is released, a new step needs the next number and a new version in `Cargo.toml`.
pub const NEWEST: u32 = 16;
/// The version of all releases with formats 4 to 11. It does not say which of these a program reads.
pub const SHARED_VERSION: &str = "0.2.0";

/// Snapshots contain the users' database with rows of frames. Before, each field of a user had a
/// column. The log can change the status of an account, and Ops can require a live session.
pub const FRAMED_USERS: u32 = 2;
/// The log contains second factors, authentications in session metadata, records of used tokens,
/// and mails.
pub const ACCOUNTS: u32 = 3;
/// The log contains links to accounts at external providers, and apps that sign people in through
/// OpenID Connect, with their grants.
pub const OPENID: u32 = 4;
/// Users have user names and attributes, and password hashes of more schemes. The log contains
/// edits of users, and mails to people whose accounts were imported. Apps may get user names, and
/// groups that they did not ask for.
pub const USERNAMES: u32 = 5;
/// Queued mails carry the way back and a code. Passkeys may be optional. Users have a history.
pub const MAIL_CODES: u32 = 6;
/// The log contains lists, and apps with several prefixes.
pub const LISTS: u32 = 7;
/// The settings that concern all nodes live in the cluster, and change together with apps. Tokens may
/// have the scope `settings`.
pub const SETTINGS: u32 = 8;
/// OIDC clients can have an access rule of their own, and the settings can be locked.
pub const APP_RULES: u32 = 9;
/// The ids of deleted users stay reserved, like their user names.
pub const RESERVED_IDS: u32 = 9;
/// The kept tokens of an identity provider name their issuer.
pub const TOKEN_ISSUERS: u32 = 9;
/// The recipient of a queued recovery mail can be a user name.
pub const RECOVERY_BY_USERNAME: u32 = 9;
/// The keys of sealed tokens and access tokens depend on a salt that each restore replaces.
pub const TOKEN_SALT: u32 = 9;
/// The leader records that the mail server accepts no email, and which mails have hit its sending
/// limit.
pub const MAIL_OUTAGES: u32 = 9;
/// Invitations name the cluster secret that sealed them, and those of imports are listed.
pub const INVITATION_SECRETS: u32 = 9;
/// The log and snapshots contain edits of large collections.
pub const LARGE_COLLECTIONS: u32 = 9;
/// The log contains the events of the audit log. Users have a role and an expiry date, and tokens
/// may have the scope `activity`.
pub const ACTIVITY: u32 = 9;
/// Access rules have conditions, admit keys and guest passes, and sign identities. Sessions reach other
/// domains by tickets, and note when their newest authentication had no second factor.
pub const CONDITIONS: u32 = 9;
/// Users, invitations and queued mails have a language. The settings name the offered languages, and
/// replace texts.
pub const LANGUAGES: u32 = 9;
/// Access rules admit AI agents, whose grants name a resource.
pub const AGENTS: u32 = 9;
/// An agent's grant names the server that its resource is part of.
pub const AGENT_SERVERS: u32 = 10;
/// A grant remembers when each of its recent refresh tokens was replaced.
pub const REFRESH_TIMES: u32 = 10;
/// The use of a guest link is taken when its ticket arrives at the host.
pub const USES_ON_ARRIVAL: u32 = 10;
/// The leader tells a follower that it has refused a transaction as a whole.
pub const REFUSED_TRANSACTIONS: u32 = 10;
/// Queued events of the audit log lose their personal data if their account was forgotten meanwhile.
pub const LASTING_ERASURE: u32 = 10;
/// The settings remember who has changed the `members` of a group.
pub const MEMBER_AUTHORS: u32 = 10;
/// The cluster remembers that the audit log has dropped events before their time.
pub const DROPPED_EVENTS: u32 = 10;
/// Apps have an upstream. An older node would show Sojourn's own pages on their hosts.
pub const UPSTREAMS: u32 = 10;
/// Apps can be machines, which access rules name, and can use the device flow.
pub const MACHINES: u32 = 10;
/// The settings name an ACME certificate authority. The log contains its account and certificates.
pub const CERTIFICATES: u32 = 10;
/// The settings name an LDAP directory. The log contains what syncs with it change, and their events.
pub const LDAP_SOURCE: u32 = 10;
/// Syncs read the users, groups and marks of disabling of more kinds of LDAP servers, and remember what
/// waits for an admin.
pub const LDAP_DIALECTS: u32 = 11;
/// The members of a session patch may have any name. One of them crashes older programs.
pub const ANY_SESSION_MEMBER: u32 = 11;
/// The list of open invitations contains their languages.
pub const INVITATION_LANGUAGE: u32 = 11;
/// Apps store their groups and conditions, removed apps keep protecting their pages, and rules can inherit.
pub const OWN_ACCESS: u32 = 11;
/// Apps behind the built-in proxy have paths, several upstreams, health checks and pinned certificates.
pub const ROUTES: u32 = 11;
/// Learners connect outwards and may serve stale data for longer, apps can be reached through one node, and the
/// secrets of a stolen node can be withdrawn.
pub const SITES: u32 = 11;
/// Apps can manage users, relay their own sign-in form and receive webhooks. Devices get tokens for one host.
pub const OWN_APP: u32 = 11;
/// Admins get emails about problems. Certificates follow the CA's renewal information, and can be wildcards.
pub const ALERTS: u32 = 11;
/// A transaction tells the leader since when a watched key has been missing.
pub const WATCHED_MISSING_KEYS: u32 = 11;
/// Forwarded Ops name a term, and log entries carry the receipts of their Ops.
pub const RECEIPTS: u32 = 12;
/// An alert can be about one account or one identity provider.
pub const ALERT_SUBJECTS: u32 = 12;
/// Apps inherit from the apps around them, no rule above an app opens it, and nested wildcard rules reach apps.
/// Nothing new is stored, but all nodes must decide alike.
pub const NESTED_ACCESS: u32 = 12;
/// Apps can strip their path, and nodes probe the upstreams of a deploy before the settings list them.
pub const FLEETS: u32 = 12;
/// Accounts name the app that created them. Queued emails name an app, and say whether their recipient has an
/// account. A sign-in at an identity provider keeps the choice to stay signed in.
pub const CUSTOMERS: u32 = 12;
/// Learners ask the leader about the users of a directory.
pub const LDAP_RELAY: u32 = 12;
/// Password stamps contain a digest of `userPassword`. Syncs derive the ids of new accounts from their entries, and
/// first names from full names.
pub const LDAP_DIGESTS: u32 = 16;
/// Apps can have a namespace.
pub const NAMESPACES: u32 = 13;
/// Entries say whether an import wrote them, and the cluster remembers from which servers.
pub const IMPORT_MARKS: u32 = 13;
/// The cluster has rules for what a session is, and the entries of apps' sessions say whose they are.
pub const APP_SESSIONS: u32 = 13;
/// Nodes ask the leader whether a key has expired, and take elements for clients that have waited since before that.
pub const ORDERED_EXPIRY: u32 = 14;
/// An app's record has its previous password during a rotation. Older programs cannot read such a record.
pub const PASSWORD_OVERLAP: u32 = 14;
/// The entry of an invitation outlives its link. Older programs cannot read such an entry.
pub const EXPIRED_INVITATIONS: u32 = 14;
/// The leader records the last write of each lane of a connector, and refuses those of a node that the lane has left.
pub const LANES: u32 = 14;
/// Strings and the values of hashes can have 8 MiB, and transactions and scripts can write as much.
pub const LARGE_VALUES: u32 = 14;
/// Every leader knows `BITFIELD`, and gives scripts the libraries `bit` and `cmsgpack`.
pub const BIT_OPERATIONS: u32 = 14;
/// The cluster remembers which moves from Redis are finished, and the leader removes their records.
pub const FINISHED_IMPORTS: u32 = 14;
/// New nodes claim the seats of their predecessors, the leader removes silent members, and join tokens name all voters.
pub const SEATS: u32 = 14;
/// Apps can have a cache, from which the leader evicts keys.
pub const CACHES: u32 = 14;
/// The table of frameworks judges the sessions of apps, and a revocation leaves a bar.
pub const FRAMEWORKS: u32 = 14;
/// A user who may no longer open an OIDC app is signed out of it.
pub const LOST_ACCESS: u32 = 14;
/// The claim to a seat has a time, and lapses if both nodes keep running.
pub const CLAIM_TIMES: u32 = 15;
/// The leader asks a follower for its term to confirm a read.
pub const TERM_QUESTIONS: u32 = 15;
/// Each script of `EVAL` and `SCRIPT LOAD` has an entry of its own.
pub const STORED_SCRIPTS: u32 = 15;
/// A bar remembers the paths of its app's users, and keeps imports out by itself.
pub const BAR_PATHS: u32 = 15;
/// A session with an ID token of this cluster records its subject, beside the app's own ID.
pub const TOKEN_SUBJECTS: u32 = 15;
/// Every leader records an app's first write to the keys that an import copies.
pub const FIRST_WRITES: u32 = 15;
/// An app with the whole host does not take the `clients` and `public_networks` of another such app.
pub const SHARED_HOSTS: u32 = 15;
/// A session with grants is kept after its idle timeout. After a restore, logout tokens can name a user.
pub const LASTING_GRANTS: u32 = 16;
/// Passkeys can have RSA keys of more than 2048 bits. Older programs cannot verify their signatures.
pub const LONG_RSA_PASSKEYS: u32 = 16;
/// The leader records since when the mail server has accepted no email, not counting single recipients.
pub const MAIL_STALLS: u32 = 16;
/// Every leader has this program's table of frameworks, which knows the sessions of Roundcube 1.7.
pub const PRESENT_TABLE: u32 = 16;
/// The bar of a session that Django also has in SQL reads as an empty session, and the cluster records such apps.
pub const SQL_SESSIONS: u32 = 16;

/// Why a change that older programs cannot read is refused, and what to do.
pub const UPGRADE_NEEDED: &str = "not available until every node runs the new version\nhint: `sojourn cluster status` \
                                  shows which nodes do not; then `sojourn cluster upgrade` completes the upgrade";

/// The format that a cluster writes. It is stored under `Key::setting("format")`.
///
/// Never add a field: older programs must be able to read which version they lack.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ClusterFormat {
    pub number: u32,
    /// The version of the program that raised the number; empty for [`OLDEST`].
    pub version: String,
}

impl ClusterFormat {
    /// Whether the upgrade is complete, so that a node may write what the last release cannot read.
    pub fn is_upgraded(&self) -> bool {
        self.number >= NEWEST
    }
}

/// The format of a log that names none.
impl Default for ClusterFormat {
    fn default() -> Self {
        Self {
            number: OLDEST,
            version: String::new(),
        }
    }
}

/// Checks that a program that reads formats up to `newest` can read what a cluster writes in format
/// `number`.
///
/// # Errors
/// `Unsupported`. The message names the version of the program that introduced the format.
pub fn check_readable(number: u32, version: &str, newest: u32) -> io::Result<()> {
    if number <= newest {
        return Ok(());
    }
    let needed = match version {
        SHARED_VERSION => "the release that the other nodes run".to_owned(),
        _ => format!("version {version} or newer"),
    };
    let why = format!(
        "the cluster writes format {number}, which Sojourn {version} introduced, but this program reads only up to \
         format {newest}\nhint: start {needed}"
    );
    Err(io::Error::new(io::ErrorKind::Unsupported, why))
}

#[cfg(test)]
mod tests;
