//! Report: sign-outs from one app, as commands, `status` and the console show them.

use serde::{Deserialize, Serialize};

pub(super) const NAMED_USERS_MAX: usize = 20;

/// The users who are signed in to an OIDC app, although its rules refuse them.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SignOuts {
    pub app: String,
    /// 0 if only [`Self::is_restored`] is reported.
    pub count: usize,
    /// The email addresses of the first twenty.
    pub users: Vec<String>,
    /// Whether they stay signed in until an operator confirms.
    pub is_held: bool,
    /// Whether the app has a logout URL, or sessions in which Sojourn finds its users. Otherwise only their tokens are
    /// revoked.
    pub is_reachable: bool,
    /// Whether the app may have sessions that began after a restored backup, and that no sign-out is sure to end.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_restored: bool,
    /// Whether their logout tokens wait until this restored copy is activated.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub needs_activation: bool,
}

impl SignOuts {
    /// For an app in which users may remain of whom a restored cluster does not know.
    pub(super) fn of_unknown_users(app: String) -> Self {
        Self {
            app,
            is_restored: true,
            ..Self::default()
        }
    }

    /// Such as "2 users (ada@example.com, bob@example.com)", or one email address.
    pub fn name_users(&self) -> String {
        let named = self.users.join(", ");
        match self.count {
            1 => named,
            count if count > self.users.len() => format!("{count} users ({named}, …)"),
            count => format!("{count} users ({named})"),
        }
    }

    /// What `status` and commands say while they are held.
    pub fn describe_hold(&self) -> String {
        let users = self.name_users();
        let app = &self.app;
        format!("sign-outs from the app {app} wait for a confirmation: it now refuses {users}")
    }
}
