//! App invitation: a plain account that an app has created, and that has never had a way to sign in.
//!
//! The owner of its email address takes it over by a sign-up or by the app's link, and keeps its ID and
//! groups. A sign-up's code is shorter than that of a recovery, so no other account qualifies.

use std::io;
use std::sync::Arc;

use sojourn_base::backend_rights::UsersRight;
use sojourn_base::config::{AppConfig, Config};
use sojourn_base::error::Result;
use sojourn_store::decide::Condition;
use sojourn_store::state::{AccountStatus, User, UserChange, UserRow, Users};

use super::UserStore;

pub(crate) struct AppInvitation {
    pub user: Arc<User>,
    /// The user's epoch, read before the account.
    epoch: u64,
    /// The groups that the app may assign.
    groups: Vec<String>,
}

impl AppInvitation {
    /// The condition under which nobody has accepted it meanwhile.
    pub fn still_open(&self) -> Condition {
        Condition::Epoch {
            user: self.user.id.clone(),
            epoch: self.epoch,
        }
    }

    /// Applies `changes` and verifies the email address, unless the account is no longer plain.
    pub fn accept(&self, changes: Vec<UserChange>, approves: bool) -> UserChange {
        let require = UserChange::RequirePlain {
            user: self.user.id.clone(),
            app: self.user.creator_app.clone(),
            groups: self.groups.clone(),
        };
        let status = AccountStatus {
            verified: Some(true),
            approved: approves.then_some(true),
            ..AccountStatus::default()
        };
        let verify = UserChange::SetStatus {
            user: self.user.id.clone(),
            status,
        };
        UserChange::Together([vec![require, verify], changes].concat())
    }
}

impl UserStore {
    /// The open invitation of an app for this email address.
    pub(crate) async fn find_app_invitation(
        &self,
        email: &str,
        config: &Config,
    ) -> Result<Option<AppInvitation>> {
        let holder = self.find_by_email(email.to_owned()).await?;
        let Some(holder) = holder.filter(|row| row.user.created_by_app) else {
            return Ok(None);
        };
        let epoch = self.state.epoch(&holder.user.id, self.log.now());
        let unused = self
            .query(move |users| find_unused_account(users, &holder.user.id))
            .await?;
        let Some(user) = unused.filter(|user| user.email == email && !user.disabled) else {
            return Ok(None);
        };
        let creator = config.apps.iter().find(|app| is_invited_by(&user, app));
        Ok(creator.map(|app| AppInvitation {
            user,
            epoch,
            groups: app.connection.backend.user_groups.clone(),
        }))
    }
}

/// Whether the user has a password, a factor or an account at a provider.
pub(crate) fn can_sign_in(users: &Users, row: &UserRow) -> io::Result<bool> {
    Ok(!row.password_hash.is_empty()
        || !users.factors_of(&row.user.id)?.is_empty()
        || !users.provider_accounts_of(&row.user.id)?.is_empty())
}

fn find_unused_account(users: &Users, id: &str) -> io::Result<Option<Arc<User>>> {
    let Some(row) = users.by_id(id)? else {
        return Ok(None);
    };
    // an operator can issue a token to an account that never signs in
    let is_used = can_sign_in(users, &row)?
        || !users.tokens_of(id)?.is_empty()
        || users.history_of(id)?.last_sign_in.is_some();
    Ok((!is_used).then(|| row.user.clone()))
}

/// If an account does not name its creator, any app that manages it qualifies.
fn is_invited_by(user: &User, app: &AppConfig) -> bool {
    let rights = &app.connection.backend;
    let creator = user.creator_app.rsplit_once('@');
    creator.is_none_or(|(name, _)| name == app.name)
        && rights.users == UsersRight::Manage
        && user.is_plain_for(&user.creator_app, &rights.user_groups, &[])
}
