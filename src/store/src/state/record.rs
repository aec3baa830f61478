//! Record: what the replicated log carries, and the effects of each `Op`.
//!
//! The leader decides an `Op` once (module `decide`). The resulting [`Change`] is its whole effect:
//! store this entry with this absolute deadline, remove these keys, or replace these members of a
//! large collection. It contains no condition. Replaying changes in log order therefore gives the same
//! state on every node, whatever each node has removed meanwhile. Only [`UserChange`]s are checked when they are
//! applied, by SQLite, which is deterministic. Effects on entries never depend on the result.
//!
//! These types contain password hashes and session ids, which libraries could log. `Debug`
//! therefore prints only their kind.

use std::fmt;

use serde::{Deserialize, Serialize};
use sojourn_base::clock::Millis;

use super::cache::collection_edit::CollectionEdit;
use super::codec::{self, Framed};
use super::profile::{Profile, stored_names};
use super::sqlite::activity::{ActivityEvent, ActivityKind};
use super::sqlite::deliveries::DeliveryReport;
use super::sqlite::history::RecordedChange;
use super::{
    AccountStatus, Entry, Factor, Key, Notification, PersonalAccessToken, ProviderAccount, Role,
    User, UserEdit,
};

/// The content of one log entry.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Record {
    /// Cluster time of the decision.
    pub stamp: Millis,
    /// The changes, in the order of their decisions.
    pub changes: Vec<Change>,
}

/// Prints only the size of a record, because its values are secret.
impl fmt::Display for Record {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} changes at {}", self.changes.len(), self.stamp)
    }
}

/// The effect of one `Op`.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct Change {
    /// Effects on entries, in order.
    pub effects: Vec<Effect>,
    /// A change to users. Its result is known when it is applied.
    pub user_change: Option<UserChange>,
}

impl Change {
    pub fn is_empty(&self) -> bool {
        self.effects.is_empty() && self.user_change.is_none()
    }
}

/// The effect on one key, or a notification.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub enum Effect {
    /// Stores this entry under the key, and replaces any other.
    Put(Key, Entry),
    Remove(Key),
    /// Notifies subscribers. Nothing is stored.
    Notify(Notification),
    /// Stores a large collection under the key, and replaces any other entry.
    Edit(Key, Box<Framed<CollectionEdit>>),
}

impl Effect {
    pub fn edit(key: Key, edit: CollectionEdit) -> Self {
        Self::Edit(key, Box::new(Framed(edit)))
    }

    /// The key that it changes; `None` for a notification.
    pub fn key(&self) -> Option<&Key> {
        match self {
            Self::Put(key, _) | Self::Remove(key) | Self::Edit(key, _) => Some(key),
            Self::Notify(_) => None,
        }
    }

    /// Approximate size of its key and value.
    pub fn approx_bytes(&self) -> usize {
        match self {
            Self::Put(key, entry) => key.as_bytes().len() + entry.len(),
            Self::Edit(key, edit) => key.as_bytes().len() + edit.approx_bytes(),
            Self::Remove(key) => key.as_bytes().len(),
            Self::Notify(
                Notification::Message { channel, payload }
                | Notification::ShardMessage { channel, payload },
            ) => channel.len() + payload.len(),
            Self::Notify(Notification::Origin { .. } | Notification::Evicted { .. }) => 0,
            Self::Notify(Notification::Session { key, .. }) => key.as_bytes().len(),
        }
    }
}

/// A new user from a sign-up, an operator or an import. `identity` has normalised and checked all
/// texts.
///
/// It cannot grow, because older variants of [`UserChange`] contain it without a frame.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct NewUser {
    /// Unique, never reused.
    pub id: String,
    /// Normalised; unique.
    pub email: String,
    #[serde(with = "stored_names")]
    pub profile: Profile,
    /// A PHC string, or the format of another hash scheme; empty: no password yet.
    pub password_hash: String,
    /// Milliseconds since the Unix epoch.
    pub created_at: Millis,
    pub admin: bool,
    /// Whether the user is approved, and so passes forward-auth.
    pub approved: bool,
    /// Whether the user has proved that the address is theirs.
    pub verified: bool,
}

impl From<NewUser> for User {
    fn from(new: NewUser) -> Self {
        Self {
            id: new.id,
            email: new.email,
            profile: new.profile,
            created_at: new.created_at,
            admin: new.admin,
            approved: new.approved,
            verified: new.verified,
            ..Self::default()
        }
    }
}

/// The purpose of a one-time link.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum LinkUse {
    /// Makes the first admin; refused if an admin exists.
    FirstAdmin,
    /// Sets the password of the user with this id.
    SetPassword(String),
}

/// A change to users. SQLite checks it when it is applied.
///
/// The log stores the number of each variant: add new ones at the end. A node that cannot read one
/// stops, so `Op::needs_upgrade` must hold it back until the upgrade is complete. A variant and the structs in it
/// cannot grow, because other values follow them. For a new field, add a variant with a
/// `codec::Framed<…>`.
#[derive(Clone, PartialEq, Serialize, Deserialize)]
pub enum UserChange {
    /// Adds a user; `Conflict` if the address or the id is taken.
    Add(NewUser),
    /// Adds all users whose address and id are free.
    Import(Vec<NewUser>),
    /// Replaces the password hash.
    ///
    /// With `only_if`, the hash must still have that value: the user changes the password, or a
    /// sign-in upgrades the hash. Without it, an operator sets the password, which also ends the
    /// user's tokens and one-time links.
    SetPassword {
        user: String,
        hash: String,
        only_if: Option<String>,
    },
    /// Changes the names.
    SetNames {
        user: String,
        #[serde(with = "stored_names")]
        profile: Profile,
    },
    /// Disables or enables the account. Enabling removes its expiry date.
    SetDisabled { user: String, disabled: bool },
    /// Approves the account, so that it passes forward-auth.
    Approve { user: String },
    /// Deletes the user, with all links, tokens, factors and accounts at providers.
    Delete { user: String },
    /// Adds a one-time link by its digest. It is valid until `expires_at` (cluster time).
    AddLink {
        digest: [u8; 32],
        usage: LinkUse,
        expires_at: Millis,
        now: Millis,
    },
    /// Uses a link to set the password of `user`, and ends their tokens. `InvalidLink` if it is
    /// another user's, unknown, used or expired.
    SpendLink {
        digest: [u8; 32],
        user: String,
        hash: String,
        now: Millis,
    },
    /// Uses a link to add the first admin.
    SpendAdminLink {
        digest: [u8; 32],
        user: NewUser,
        now: Millis,
    },
    /// Adds a token to an enabled user; `TooManyTokens` if they have `max` already.
    AddToken {
        #[serde(with = "super::token::first_fields")]
        token: Box<PersonalAccessToken>,
        max: u32,
    },
    /// Deletes a token; with `user`, only if it is theirs.
    DeleteToken { id: String, user: Option<String> },
    /// Records the days on which tokens (by id) were last used.
    TouchTokens(Vec<(String, Millis)>),
    /// Replaces the user's groups.
    SetGroups { user: String, groups: Vec<String> },
    /// Changes the status of an account. A new admin loses their role and their expiry date.
    SetStatus { user: String, status: AccountStatus },
    /// Uses a link to make an existing user the first admin.
    SpendAdminLinkFor {
        digest: [u8; 32],
        user: String,
        now: Millis,
    },
    /// Adds a factor to an enabled user; `TooManyFactors` if they have `max` already, `Conflict` if
    /// the passkey is registered. New recovery codes replace the old ones, and an unconfirmed
    /// authenticator app an older unconfirmed one.
    AddFactor { factor: Framed<Factor>, max: u32 },
    /// Removes one factor of the user, or all.
    RemoveFactors { user: String, id: Option<String> },
    /// Confirms all factors of the user.
    ConfirmFactors { user: String },
    /// Records the day on which a factor was used, and the counter of a passkey. Removes the used
    /// recovery code; `Conflict` if it is none of the user's codes.
    UseFactor {
        user: String,
        id: String,
        day: Millis,
        counter: u32,
        recovery_digest: Option<[u8; 32]>,
    },
    /// Replaces the user's address by one that was verified; `Conflict` if another user has it.
    SetEmail { user: String, email: String },
    /// Applies all of these changes or none. The outcome is the first one that is not `Done`.
    Together(#[serde(deserialize_with = "codec::deserialize_nested")] Vec<UserChange>),
    /// Links an account at a provider to an enabled user; `Conflict` if it is another user's,
    /// `TooManyFactors` if the user has `max` already. An account that the user has linked before
    /// is replaced.
    LinkProvider {
        account: Framed<ProviderAccount>,
        max: u32,
    },
    /// Removes an account of the user, and the groups from its provider.
    UnlinkProvider {
        user: String,
        issuer: String,
        subject: String,
    },
    /// Records the day on which a user signed in with an account, and its present address.
    TouchProvider {
        issuer: String,
        subject: String,
        day: Millis,
        email: String,
    },
    /// Replaces the groups that a provider has given to the user. `groups` are the provider's names
    /// for them; the user gets each with the prefix `<provider>:`, as long as they have less than
    /// `max` groups in all. `Conflict` if the name of the provider contains a colon or a comma.
    SetProviderGroups {
        user: String,
        provider: String,
        groups: Vec<String>,
        max: u32,
    },
    /// Adds a user with an account at a provider; `Conflict` if the address, the id or the account
    /// is taken.
    AddLinkedUser {
        user: Framed<NewUser>,
        account: Framed<ProviderAccount>,
    },
    /// Removes all accounts of the user at providers, and the groups from there. The link to an LDAP
    /// directory stays.
    UnlinkAllProviders { user: String },
    /// Adds a user with all fields; `Conflict` if the address or the id is taken, or
    /// `UsernameTaken`.
    Create {
        user: Framed<User>,
        password_hash: String,
    },
    /// Changes some fields of a user; `UsernameTaken`, or `TooManyGroups` if they would be in more
    /// than `groups_max`, or `AdminCannotExpire`.
    Edit {
        user: String,
        edit: Framed<UserEdit>,
        groups_max: u32,
    },
    /// Applies each of these changes, whatever becomes of the others.
    Each(#[serde(deserialize_with = "codec::deserialize_nested")] Vec<UserChange>),
    /// Records the day of a sign-in in the user's history. Always `Done`.
    RecordSignIn { user: String, day: Millis },
    /// Adds a change to the user's history, which keeps the newest `max`. Always `Done`.
    RecordChange {
        user: String,
        change: Framed<RecordedChange>,
        max: u32,
    },
    /// Confirms one factor of the user.
    ConfirmFactor { user: String, id: String },
    /// Removes the factors of the user that are not confirmed, if there are any.
    RemoveUnconfirmedFactors { user: String },
    /// Makes all confirmed passkeys of the user compulsory, or optional.
    DemandSecondStep { user: String, is_demanded: bool },
    /// Keeps the user's id, in lower case, from becoming the user name of another. Always `Done`.
    ReserveId { user: String },
    /// Replaces the user's role, also that of an admin. Like an admin, a user with a role is
    /// approved and verified.
    SetRole { user: String, role: Option<Role> },
    /// Changes nothing; `HasRole` if the user is an admin or has another role. It guards the changes
    /// that follow it in `Together`.
    RequireNoRole { user: String },
    /// Changes nothing; `Conflict` unless the account is enabled and has expired at the date `now`.
    RequireExpired { user: String, now: Millis },
    /// Applies `change`, and stores the event with the values that differ if it took effect. The
    /// outcome is that of `change`; without one, `Recorded`.
    Record {
        event: Box<Framed<ActivityEvent>>,
        #[serde(deserialize_with = "codec::deserialize_nested")]
        change: Option<Box<UserChange>>,
    },
    /// Stores events that belong to no change. Always `Done`.
    RecordAll(Vec<Framed<ActivityEvent>>),
    /// Deletes the events of one kind with ids from `from` to `to`. Always `Done`.
    TrimActivity {
        kind: ActivityKind,
        from: i64,
        to: i64,
    },
    /// Removes the IP addresses and the values of a person from their events. Always `Done`.
    ForgetActivity { user: String },
    /// Like `AddToken`, for a key or a guest link.
    AddKey {
        key: Box<Framed<PersonalAccessToken>>,
        max: u32,
    },
    /// Like `RecordAll`, but applies `ForgetActivity` to the events whose accounts were forgotten while
    /// they waited.
    RecordQueued(Vec<Framed<ActivityEvent>>),
    /// Changes nothing; `Conflict` unless the stored user [is the same](User::is_same_for_sync) as this
    /// one. It guards the changes that follow it in `Together`.
    RequireUnchanged(Box<Framed<User>>),
    /// Stores what a sync with an LDAP directory remembers. Clearing `disabled_by_sync` enables the
    /// account, and keeps its expiry date.
    SetSyncState {
        user: String,
        password_stamp: String,
        disabled_by_sync: bool,
    },
    /// Changes nothing; `NotPlain` unless the account [is plain](User::is_plain_for) for this app. It
    /// guards the changes that follow it in `Together`.
    RequirePlain {
        user: String,
        app: String,
        groups: Vec<String>,
    },
    /// Follows the `SetDisabled` of an app. Every `SetDisabled` removes the mark.
    MarkDisabledByApp { user: String, app: String },
    /// Names the apps for which webhooks are queued, and drops the queues of all others. Always `Done`.
    SetReceivers(Vec<String>),
    /// Removes accepted and expired events from an app's queue, and moves failed ones to its end. Always `Done`.
    Delivered(Box<Framed<DeliveryReport>>),
}

impl UserChange {
    /// Whether it changes only histories, the audit log and the queue of webhooks, which no cache contains.
    pub(super) fn is_bookkeeping(&self) -> bool {
        match self {
            Self::Record { change, .. } => change.iter().all(|change| change.is_bookkeeping()),
            Self::Each(changes) => changes.iter().all(Self::is_bookkeeping),
            _ => matches!(
                self,
                Self::RecordSignIn { .. }
                    | Self::RecordAll(_)
                    | Self::RecordQueued(_)
                    | Self::TrimActivity { .. }
                    | Self::ForgetActivity { .. }
                    | Self::SetReceivers(_)
                    | Self::Delivered(_)
            ),
        }
    }
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum UserOutcome {
    Done,
    /// The number of imported users that were added. The addresses or ids of the others were taken.
    Imported(u64),
    /// The address, the id, the passkey or the account at a provider is taken, the password hash
    /// has changed, or the recovery code was used.
    Conflict,
    NotFound,
    /// The link is unknown, used or expired.
    InvalidLink,
    AdminExists,
    /// The user has the maximum number of tokens.
    TooManyTokens,
    /// The user has the maximum number of factors, or of accounts at providers.
    TooManyFactors,
    /// The user name is or was another user's, or it is another user's id.
    UsernameTaken,
    TooManyGroups,
    /// The outcomes of [`UserChange::Each`], in its order.
    Each(#[serde(deserialize_with = "codec::deserialize_nested")] Vec<UserOutcome>),
    /// The user is an admin, or has another role.
    HasRole,
    AdminCannotExpire,
    /// An event was stored, and no user was changed.
    Recorded,
    /// The app may not change this account.
    NotPlain,
}

impl fmt::Debug for NewUser {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "NewUser({})", self.id)
    }
}

impl fmt::Debug for UserChange {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Add(_) => "Add",
            Self::Import(_) => "Import",
            Self::SetPassword { .. } => "SetPassword",
            Self::SetNames { .. } => "SetNames",
            Self::SetDisabled { .. } => "SetDisabled",
            Self::Approve { .. } => "Approve",
            Self::Delete { .. } => "Delete",
            Self::AddLink { .. } => "AddLink",
            Self::SpendLink { .. } => "SpendLink",
            Self::SpendAdminLink { .. } => "SpendAdminLink",
            Self::AddToken { .. } => "AddToken",
            Self::DeleteToken { .. } => "DeleteToken",
            Self::TouchTokens(_) => "TouchTokens",
            Self::SetGroups { .. } => "SetGroups",
            Self::SetStatus { .. } => "SetStatus",
            Self::SpendAdminLinkFor { .. } => "SpendAdminLinkFor",
            Self::AddFactor { .. } => "AddFactor",
            Self::RemoveFactors { .. } => "RemoveFactors",
            Self::ConfirmFactors { .. } => "ConfirmFactors",
            Self::UseFactor { .. } => "UseFactor",
            Self::SetEmail { .. } => "SetEmail",
            Self::Together(_) => "Together",
            Self::LinkProvider { .. } => "LinkProvider",
            Self::UnlinkProvider { .. } => "UnlinkProvider",
            Self::TouchProvider { .. } => "TouchProvider",
            Self::SetProviderGroups { .. } => "SetProviderGroups",
            Self::AddLinkedUser { .. } => "AddLinkedUser",
            Self::UnlinkAllProviders { .. } => "UnlinkAllProviders",
            Self::Create { .. } => "Create",
            Self::Edit { .. } => "Edit",
            Self::Each(_) => "Each",
            Self::RecordSignIn { .. } => "RecordSignIn",
            Self::RecordChange { .. } => "RecordChange",
            Self::ConfirmFactor { .. } => "ConfirmFactor",
            Self::RemoveUnconfirmedFactors { .. } => "RemoveUnconfirmedFactors",
            Self::DemandSecondStep { .. } => "DemandSecondStep",
            Self::ReserveId { .. } => "ReserveId",
            Self::SetRole { .. } => "SetRole",
            Self::RequireNoRole { .. } => "RequireNoRole",
            Self::RequirePlain { .. } => "RequirePlain",
            Self::MarkDisabledByApp { .. } => "MarkDisabledByApp",
            Self::RequireExpired { .. } => "RequireExpired",
            Self::Record { .. } => "Record",
            Self::RecordAll(_) => "RecordAll",
            Self::TrimActivity { .. } => "TrimActivity",
            Self::ForgetActivity { .. } => "ForgetActivity",
            Self::AddKey { .. } => "AddKey",
            Self::RecordQueued(_) => "RecordQueued",
            Self::RequireUnchanged(_) => "RequireUnchanged",
            Self::SetSyncState { .. } => "SetSyncState",
            Self::SetReceivers(_) => "SetReceivers",
            Self::Delivered(_) => "Delivered",
        })
    }
}
