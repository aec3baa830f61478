//! Person: what the index keeps of one account.

use sojourn_base::clock::Millis;
use sojourn_store::state::{Factor, Role, UserSummary};

use super::folding::{Spellings, fold};
use crate::permission::Permission;

pub(crate) struct Person {
    pub email: String,
    /// The full name.
    pub name: String,
    /// The folded name, or without a name the email address.
    pub sort_key: String,
    /// All that a search finds, folded.
    pub words: String,
    /// Present and former user names, separated by spaces.
    usernames: String,
    pub groups: Vec<String>,
    pub is_admin: bool,
    /// `None` for an admin.
    pub role: Option<Role>,
    pub created_at: Millis,
    /// The start of the day, UTC.
    pub last_sign_in: Option<Millis>,
    pub is_approved: bool,
    pub is_disabled: bool,
    pub has_second_factor: bool,
    pub can_sign_in: bool,
    pub expires: bool,
}

impl Person {
    pub fn of(summary: &UserSummary) -> Self {
        let user = &summary.row.user;
        let name = user.profile.full_name();
        let groups = user.groups.join(" ");
        let is_admin = Permission::Manage.is_held_by(user);
        let mut person = Self {
            email: user.email.clone(),
            sort_key: fold(if name.is_empty() { &user.email } else { &name }),
            words: Spellings::of(&format!("{name} {} {groups}", user.email)).into_text(),
            name,
            usernames: String::new(),
            groups: user.groups.clone(),
            is_admin,
            role: user.role.filter(|_| !is_admin),
            created_at: user.created_at,
            last_sign_in: summary.last_sign_in,
            is_approved: user.approved,
            is_disabled: user.disabled,
            has_second_factor: summary.factors.iter().any(Factor::is_confirmed_device),
            can_sign_in: can_sign_in(summary),
            expires: user.expires_at.is_some(),
        };
        person.remember_username(&user.username);
        person
    }

    pub fn usernames(&self) -> impl Iterator<Item = &str> {
        self.usernames.split_whitespace()
    }

    pub fn remember_username(&mut self, name: &str) {
        if !name.is_empty() && !self.usernames().any(|known| known == name) {
            self.usernames = format!("{} {name}", self.usernames);
            self.words = [&self.words, " ", name].concat();
        }
    }

    /// Whether the account is approved and enabled.
    pub fn is_active(&self) -> bool {
        self.is_approved && !self.is_disabled
    }
}

/// Whether the user has a password, a factor or an account at an identity provider.
pub(crate) fn can_sign_in(summary: &UserSummary) -> bool {
    !summary.row.password_hash.is_empty() || !summary.factors.is_empty() || summary.has_provider
}
