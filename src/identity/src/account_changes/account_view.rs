//! Account view: an account as the command line, the control socket, the pages and the JSON API
//! show it.
//!
//! Its JSON is that of the control socket and of `--json`. The JSON API and the export of one's own
//! data write times as text, and have other names for a few members: see `console::api::users` and
//! `own_account`.

use serde::{Deserialize, Serialize};
use sojourn_base::clock::Millis;
use sojourn_passwords::scheme_name;
use sojourn_store::state::{Role, User, UserRow};

use crate::account_changes::accounts::history::HistoryView;
use crate::{Attributes, FactorView, LiveSession, Profile, ProviderAccountView};

/// An account as operators and admins see it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct AccountView {
    pub id: String,
    pub email: String,
    /// Empty if there is none.
    #[serde(default)]
    pub username: String,
    #[serde(flatten)]
    pub profile: Profile,
    #[serde(default)]
    pub attributes: Attributes,
    /// Milliseconds since the Unix epoch.
    pub created_at: Millis,
    pub admin: bool,
    /// Admins have none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub role: Option<Role>,
    /// The date on which the account is disabled, in milliseconds since the Unix epoch.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub expires_at: Option<Millis>,
    /// The tag of the language for emails; empty if it is unknown.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub language: String,
    /// Whether the user may open services behind a proxy.
    pub approved: bool,
    /// Whether the address is known to be the user's.
    pub verified: bool,
    /// Whether the user cannot sign in.
    pub disabled: bool,
    #[serde(default)]
    pub groups: Vec<String>,
    /// Whether `users.mfa` demands a second factor that the account does not have.
    #[serde(default)]
    pub lacks_factor: bool,
    /// The LDAP directory that has the password; present only if a command asked for this account.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub directory: Option<String>,
    /// The scheme of the password hash (`argon2id`, `bcrypt`, …); empty without a password.
    pub password_scheme: String,
    /// Passkeys, authenticator app, recovery codes and accounts at providers; present only if a
    /// command asked for this account.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub factors: Option<Vec<FactorView>>,
    /// See [`crate::OpenApps::find_open_apps`]; filled only for off-boarding.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub open_apps: Vec<String>,
}

/// An account with the ways to sign in and the live sessions.
pub struct AccountOverview {
    pub account: AccountView,
    /// Whether a sync with the directory or an app has disabled it, and may enable it again.
    pub is_provisionally_disabled: bool,
    /// Oldest first.
    pub factors: Vec<FactorView>,
    /// The accounts at providers with which the user signs in.
    pub providers: Vec<ProviderAccountView>,
    /// The live sessions, newest first.
    pub sessions: Vec<LiveSession>,
    pub history: HistoryView,
}

impl AccountView {
    /// The account without its factors.
    pub(crate) fn of(row: &UserRow, lacks_factor: bool) -> Self {
        Self {
            lacks_factor,
            ..Self::of_user(&row.user, scheme_name(&row.password_hash))
        }
    }

    pub(crate) fn of_user(user: &User, password_scheme: &str) -> Self {
        Self {
            id: user.id.clone(),
            email: user.email.clone(),
            profile: user.profile.clone(),
            username: user.username.clone(),
            attributes: user.attributes.clone(),
            created_at: user.created_at,
            admin: user.admin,
            role: user.role,
            expires_at: user.expires_at,
            language: user.language.clone(),
            approved: user.approved,
            verified: user.verified,
            disabled: user.disabled,
            groups: user.groups.clone(),
            lacks_factor: false,
            directory: None,
            password_scheme: password_scheme.to_owned(),
            factors: None,
            open_apps: Vec::new(),
        }
    }
}

impl AccountOverview {
    /// The account with all factors, as commands show it.
    pub fn into_view(self) -> AccountView {
        let providers = self.providers.into_iter().map(FactorView::from);
        AccountView {
            factors: Some(self.factors.into_iter().chain(providers).collect()),
            ..self.account
        }
    }
}
