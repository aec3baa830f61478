//! LDAP action: what a sync does to an account, as events and the report of the sync name it.

use serde::{Deserialize, Serialize};

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum LdapAction {
    Add,
    /// An existing account gets an entry.
    Link,
    Update,
    /// The password has changed in the directory.
    SignOut,
    Disable,
    Enable,
}

impl LdapAction {
    pub fn name(self) -> &'static str {
        match self {
            Self::Add => "add",
            Self::Link => "link",
            Self::Update => "update",
            Self::SignOut => "sign out",
            Self::Disable => "disable",
            Self::Enable => "enable",
        }
    }
}
