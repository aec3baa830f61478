//! User store: finds accounts in SQLite, and submits changes of them to the log.

pub(crate) mod app_invitation;
pub(crate) mod changes;
mod history;
mod language;
pub(crate) mod replaceable;

use std::sync::Arc;

use sojourn_base::error::{Error, ObjectKind, Result};
use sojourn_base::text::text;
use sojourn_store::replicated_log::ReplicatedLog;
use sojourn_store::state::{Factor, ProviderAccount, State, User, UserRow};

use crate::audit::recorder::Recorder;
use crate::users::email_address::normalize_email;
use crate::users::username::normalize_username;

/// Reads accounts and submits their changes.
pub struct UserStore {
    pub(crate) state: Arc<State>,
    pub(crate) log: Arc<dyn ReplicatedLog>,
    pub(crate) recorder: Arc<Recorder>,
}

impl UserStore {
    /// Runs a query on the SQLite database, outside the async threads.
    pub(crate) async fn query<T: Send + 'static>(
        &self,
        query: impl FnOnce(&sojourn_store::state::Users) -> std::io::Result<T> + Send + 'static,
    ) -> Result<T> {
        let generation = self.state.generation();
        let read = tokio::task::spawn_blocking(move || query(&generation.users)).await;
        read.map_err(|e| Error::internal("reading users", e))?
            .map_err(|e| Error::internal("reading users", e))
    }

    /// Whether the account's expiry date has come while no leader can disable it on this node.
    pub(crate) fn has_expired_in_outage(&self, user: &User) -> bool {
        user.expires_at
            .is_some_and(|date| self.log.is_cut_off() && date <= self.log.to_date(self.log.now()))
    }

    pub(crate) async fn find_by_email(&self, email: String) -> Result<Option<Arc<UserRow>>> {
        self.query(move |users| users.by_email(&email)).await
    }

    pub(crate) async fn find_by_id(&self, id: String) -> Result<Option<Arc<UserRow>>> {
        self.query(move |users| users.by_id(&id)).await
    }

    /// The user with this normalised address or user name.
    pub(crate) async fn find_by_login(&self, login: String) -> Result<Option<Arc<UserRow>>> {
        if login.contains('@') {
            self.find_by_email(login).await
        } else {
            self.query(move |users| users.by_username(&login)).await
        }
    }

    /// The account with this address or user name.
    ///
    /// # Errors
    /// `NotFound` for an address; `Invalid` for anything else.
    pub async fn require_account(&self, login: &str) -> Result<Arc<UserRow>> {
        let Ok(username) = normalize_username(login) else {
            let row = self.find_by_email(normalize_email(login)?).await?;
            return row.ok_or(Error::NotFound(ObjectKind::User));
        };
        let row = self.find_by_login(username).await?;
        row.ok_or_else(|| Error::Invalid {
            field: "email",
            message: text!("refusal-login-unknown"),
        })
    }

    /// The user after a change that was just applied.
    pub(crate) async fn load(&self, id: String) -> Result<Arc<User>> {
        self.find_by_id(id)
            .await?
            .map(|row| row.user.clone())
            .ok_or(Error::NotFound(ObjectKind::User))
    }

    /// Whether any account has, or had, a user name.
    ///
    /// # Errors
    /// `Internal`.
    pub async fn has_usernames(&self) -> Result<bool> {
        self.query(|users| users.has_usernames()).await
    }

    pub(crate) async fn factors_of(&self, user: &str) -> Result<Vec<Factor>> {
        let user = user.to_owned();
        self.query(move |users| users.factors_of(&user)).await
    }

    /// Whether a factor of this user waits for a mailed link.
    pub(crate) async fn has_unconfirmed_factor(&self, user: &str) -> Result<bool> {
        let factors = self.factors_of(user).await?;
        Ok(factors.iter().any(|factor| !factor.confirmed))
    }

    /// Whether the user has a passkey or an app that counts as a second factor, demanded or not.
    pub(crate) async fn has_confirmed_device(&self, user: &str) -> Result<bool> {
        let factors = self.factors_of(user).await?;
        Ok(factors.iter().any(Factor::is_confirmed_device))
    }

    pub(crate) async fn has_second_factor(&self, user: &str) -> Result<bool> {
        if self.state.current().users.has_cached_second_factor(user) {
            return Ok(true);
        }
        let user = user.to_owned();
        self.query(move |users| users.has_second_factor(&user))
            .await
    }

    pub(crate) async fn provider_accounts_of(&self, user: &str) -> Result<Vec<ProviderAccount>> {
        let user = user.to_owned();
        self.query(move |users| users.provider_accounts_of(&user))
            .await
    }
}
