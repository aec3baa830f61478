//! Detail: a named value of an event in the audit log.
//!
//! Keys are stored and shown as text. Most are a [`DetailKey`]; the others name a setting, or an
//! attribute of an account.

use serde::{Deserialize, Serialize};

const ATTRIBUTE_PREFIX: &str = "attributes.";

/// A value before and after a change. A fact that is no change has only `after`.
#[derive(Debug, Clone, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Detail {
    pub key: String,
    pub before: String,
    pub after: String,
}

impl Detail {
    pub fn fact(key: DetailKey, value: impl ToString) -> Self {
        Self::change(key, String::new(), value.to_string())
    }

    pub(super) fn change(key: DetailKey, before: String, after: String) -> Self {
        let key = key.name().to_owned();
        Self { key, before, after }
    }

    pub(super) fn attribute_change(name: &str, before: String, after: String) -> Self {
        let key = format!("{ATTRIBUTE_PREFIX}{name}");
        Self { key, before, after }
    }

    pub fn find(details: &[Self], key: DetailKey) -> Option<&Self> {
        details.iter().find(|detail| detail.is(key))
    }

    pub fn is(&self, key: DetailKey) -> bool {
        self.key == key.name()
    }

    /// `None` for a setting, an attribute, or a key from a later version.
    pub fn fixed_key(&self) -> Option<DetailKey> {
        DetailKey::ALL.iter().copied().find(|key| self.is(*key))
    }

    /// The name of the attribute that has changed, if it is one.
    pub fn attribute(&self) -> Option<&str> {
        self.key.strip_prefix(ATTRIBUTE_PREFIX)
    }

    pub fn bytes(&self) -> usize {
        self.key.len() + self.before.len() + self.after.len()
    }
}

macro_rules! detail_keys {
    ($($(#[$doc:meta])* $variant:ident = $name:literal;)*) => {
        /// The fixed keys of details. Their names are stored and published, so they never change.
        #[derive(Debug, Clone, Copy, PartialEq, Eq)]
        pub enum DetailKey {
            $($(#[$doc])* $variant),*
        }

        impl DetailKey {
            const ALL: &[Self] = &[$(Self::$variant),*];

            pub fn name(self) -> &'static str {
                match self {
                    $(Self::$variant => $name),*
                }
            }
        }
    };
}

detail_keys! {
    // the values of an account
    Email = "email";
    FirstName = "first_name";
    LastName = "last_name";
    Username = "username";
    Admin = "admin";
    Approved = "approved";
    Verified = "verified";
    Disabled = "disabled";
    Role = "role";
    ExpiresAt = "expires_at";
    Language = "language";
    Groups = "groups";
    Password = "password";
    // sign-ins and credentials
    Methods = "methods";
    Device = "device";
    Purpose = "purpose";
    Factor = "factor";
    Replaces = "replaces";
    MfaRequired = "mfa_required";
    Provider = "provider";
    Session = "session";
    Token = "token";
    Name = "name";
    Kind = "kind";
    Scopes = "scopes";
    Opens = "opens";
    Uses = "uses";
    Resource = "resource";
    Callback = "callback";
    ClientId = "client_id";
    DeviceAddress = "device_address";
    // changes by admins and operators, and refusals
    Invitation = "invitation";
    Invited = "invited";
    AccountExpiresAt = "account_expires_at";
    Source = "source";
    Revision = "revision";
    Node = "node";
    Uid = "uid";
    Command = "command";
    Reason = "reason";
    Request = "request";
    Host = "host";
    ValidUntil = "valid_until";
    /// How many further details did not fit into the event.
    Omitted = "…";
}
