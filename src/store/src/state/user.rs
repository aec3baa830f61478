//! User: a person with an account, as all modules see them.

use std::any::Any;
use std::collections::BTreeMap;
use std::sync::{Arc, OnceLock};

use serde::{Deserialize, Serialize};
use sojourn_base::clock::Millis;

use super::profile::{Profile, stored_names};
use super::provider_account::ProviderAccount;

/// A person with an account. Does not contain the password hash.
///
/// It is stored as a frame: add new fields before `extension`. Zero, empty and `None` must mean "as
/// before".
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct User {
    pub id: String,
    /// The normalised e-mail address.
    pub email: String,
    #[serde(with = "stored_names")]
    pub profile: Profile,
    pub groups: Vec<String>,
    /// Milliseconds since the Unix epoch.
    pub created_at: Millis,
    pub admin: bool,
    pub approved: bool,
    pub verified: bool,
    pub disabled: bool,
    /// The normalised user name; empty if there is none.
    pub username: String,
    pub attributes: Attributes,
    /// Admins have none.
    pub role: Option<Role>,
    /// The date on which the account is disabled, in milliseconds since the Unix epoch. Admins have
    /// none.
    pub expires_at: Option<Millis>,
    /// The tag of the language for emails; empty if it is unknown.
    pub language: String,
    /// Whether the user chose that language. Only then does it apply to pages in every browser.
    pub has_chosen_language: bool,
    /// What reveals a new password in the user's LDAP directory, such as the time of the last change.
    pub password_stamp: String,
    /// Whether only a sync with that directory has disabled the account, so that a sync may enable it.
    pub disabled_by_sync: bool,
    /// The name and creation time of the app that alone has disabled the account, and so may enable it; or empty.
    pub disabled_by_app: String,
    /// Whether the backend of an app has created the account.
    pub created_by_app: bool,
    /// The name and creation time of that app; empty if it was not recorded.
    pub creator_app: String,
    /// A value that another module caches with this user. It is not stored.
    #[serde(skip)]
    pub extension: UserExtension,
}

impl User {
    /// Whether the account is still enabled, although its expiry date has come.
    pub fn is_due_to_expire(&self, now: Millis) -> bool {
        !self.disabled && self.expires_at.is_some_and(|date| date <= now)
    }

    /// Whether this app, which may assign `groups`, may change the account. `links` are the user's. Log
    /// entries are applied by this rule, so it must never change.
    pub fn is_plain_for(&self, app: &str, groups: &[String], links: &[ProviderAccount]) -> bool {
        !self.admin
            && self.role.is_none()
            && self.expires_at.is_none()
            && (!self.disabled || self.disabled_by_app == app)
            && self.groups.iter().all(|group| groups.contains(group))
            && !links.iter().any(ProviderAccount::is_in_directory)
    }

    /// Whether a sync or an app can undo the disabling. They cannot once an admin disables it too.
    pub fn is_provisionally_disabled(&self) -> bool {
        self.disabled_by_sync || !self.disabled_by_app.is_empty()
    }

    /// Whether both are equal in all that a sync with an LDAP directory depends on. Log entries are
    /// applied by this rule, so it must never change.
    ///
    /// What people edit themselves is left out, so that they cannot keep a sync from disabling them.
    pub fn is_same_for_sync(&self, other: &Self) -> bool {
        self.email == other.email
            && self.verified == other.verified
            && self.approved == other.approved
            && self.admin == other.admin
            && self.role == other.role
            && self.disabled == other.disabled
            && self.disabled_by_sync == other.disabled_by_sync
            && self.expires_at == other.expires_at
            && self.password_stamp == other.password_stamp
            && self.username == other.username
            && self.groups == other.groups
    }
}

/// A role with some of an admin's permissions.
///
/// The log stores the number of each variant: add new ones at the end, with a step of the format.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Role {
    /// Helps people with their accounts.
    Support,
    /// Reads everything, and changes nothing.
    Auditor,
}

impl Role {
    /// Its name in commands and in JSON.
    pub fn name(self) -> &'static str {
        match self {
            Self::Support => "support",
            Self::Auditor => "auditor",
        }
    }
}

/// When an account is disabled by itself.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Expiry {
    Never,
    /// Milliseconds since the Unix epoch.
    At(Millis),
}

impl Expiry {
    pub fn date(self) -> Option<Millis> {
        match self {
            Self::Never => None,
            Self::At(date) => Some(date),
        }
    }
}

/// A new language for an account, by its tag.
///
/// The log stores the number of each variant: add new ones at the end, with a step of the format.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum LanguageEdit {
    /// Replaces the language, also one that the user chose. An empty tag removes it.
    Set(String),
    /// The user's own choice.
    Choose(String),
    /// Takes effect only if the account has no language.
    Guess(String),
}

impl LanguageEdit {
    pub fn tag(&self) -> &str {
        let (Self::Set(tag) | Self::Choose(tag) | Self::Guess(tag)) = self;
        tag
    }

    fn apply(self, user: &mut User) {
        (user.language, user.has_chosen_language) = match self {
            Self::Guess(_) if !user.language.is_empty() => return,
            Self::Set(tag) | Self::Guess(tag) => (tag, false),
            Self::Choose(tag) => (tag, true),
        };
    }
}

/// The texts of the attributes that the operator has defined, by their names.
pub type Attributes = BTreeMap<String, String>;

/// Changes to some fields of a user. What it does not name stays, so that edits at the same time do
/// not undo each other.
///
/// It is stored as a frame: add new fields at the end. Zero, empty and `None` must mean "no change".
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct UserEdit {
    pub first_name: Option<String>,
    pub last_name: Option<String>,
    /// An empty text removes the user name.
    pub username: Option<String>,
    /// An empty text removes the attribute.
    pub attributes: Attributes,
    pub add_groups: Vec<String>,
    pub remove_groups: Vec<String>,
    pub expiry: Option<Expiry>,
    pub language: Option<LanguageEdit>,
}

impl UserEdit {
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    /// The user after this edit.
    pub fn apply(&self, mut user: User) -> User {
        let Self {
            first_name,
            last_name,
            username,
            attributes,
            add_groups,
            remove_groups,
            expiry,
            language,
        } = self.clone();
        user.profile.first_name = first_name.unwrap_or(user.profile.first_name);
        user.profile.last_name = last_name.unwrap_or(user.profile.last_name);
        user.username = username.unwrap_or(user.username);
        user.attributes.extend(attributes);
        user.attributes.retain(|_, text| !text.is_empty());
        user.groups.extend(add_groups);
        user.groups.retain(|group| !remove_groups.contains(group));
        user.groups.sort();
        user.groups.dedup();
        user.expires_at = expiry.map_or(user.expires_at, Expiry::date);
        if let Some(language) = language {
            language.apply(&mut user);
        }
        user
    }
}

/// Changes to the status of an account; `None` keeps the current value.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct AccountStatus {
    pub admin: Option<bool>,
    pub approved: Option<bool>,
    pub verified: Option<bool>,
}

impl AccountStatus {
    /// An approved admin with a verified address.
    pub const ADMIN: Self = Self {
        admin: Some(true),
        approved: Some(true),
        verified: Some(true),
    };
}

/// A user as stored in the database.
#[derive(Clone, PartialEq, Eq)]
pub struct UserRow {
    pub user: Arc<User>,
    /// Empty: no password yet.
    pub password_hash: String,
}

/// Leaves out the password hash.
impl std::fmt::Debug for UserRow {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        self.user.fmt(f)
    }
}

/// A value that another module derives from a user and caches with the row, such as rendered
/// responses. A clone starts without it, because users are cloned to be changed.
#[derive(Debug, Default)]
pub struct UserExtension(OnceLock<Box<dyn Any + Send + Sync>>);

impl UserExtension {
    /// The value, which is initialised with its default. `None` if a value of another type is
    /// stored.
    pub fn get_or_default<T: Any + Default + Send + Sync>(&self) -> Option<&T> {
        let value = self.0.get_or_init(|| Box::new(T::default()));
        (**value).downcast_ref()
    }
}

impl Clone for UserExtension {
    fn clone(&self) -> Self {
        Self::default()
    }
}

/// The cached value does not affect equality.
impl PartialEq for UserExtension {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}

impl Eq for UserExtension {}

#[cfg(any(test, feature = "test-helpers"))]
impl User {
    /// A verified and approved user without names and groups.
    pub fn for_tests() -> Self {
        Self {
            id: "u1".into(),
            email: "ada@example.com".into(),
            approved: true,
            verified: true,
            ..Self::default()
        }
    }
}
