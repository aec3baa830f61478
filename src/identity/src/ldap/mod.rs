//! LDAP: people from a directory, such as Active Directory or OpenLDAP. Sojourn never writes to it.
//!
//! # One sync
//!
//! 1. `accounts` loads the linked accounts. They are older than what follows, so an account that
//!    another node creates meanwhile is never taken for one whose entry is missing.
//! 2. `read` gets all users and groups from one server (`connection`). `entry` and `posix` interpret
//!    them by the rules in `dialects`, which `user import` shares.
//! 3. `plan` compares both, as a pure function. `matching` finds the account of each entry, and
//!    `memberships` resolves nested groups.
//! 4. `decision` takes out what waits for an admin: what is in `doubt`, and what only the `upgrade` has
//!    found. It also follows the `unlinked` accounts.
//! 5. `sync` writes each `record`, each `step`, and the result (`status`). Operators see a `report`.
//!
//! `sign_in` asks the directory whenever a linked account authenticates. `servers` chooses the server.
//! A learner has the leader ask for it (`relay`).
//!
//! # Decisions
//!
//! - **Accounts are found by the entry's stable ID,** never by its name or email address. The link is a
//!   [`ProviderAccount`] with one constant issuer, so renaming the directory frees nobody from it.
//! - **A link takes effect only while the settings name a directory.** Removing the directory writes
//!   nothing, so an undo restores everything.
//! - **After a complete read, the account of a disabled or removed entry is disabled, or `status` names it.**
//! - **Only the first server in `urls` lets anybody in,** because the others may lag behind it.
//!   A server that becomes the first has to earn that `trust`.
//! - **An error discards the whole read** (`read` has one exception),
//!   and changes that a partial read could cause are held.
//!   Disabling revokes keys for good, so an outage or a wrong filter must not do it.
//! - **Each write requires the account to be unchanged since planning.** So any node can sync, also
//!   while another one does. The next sync repeats what was refused.

mod accounts;
mod connection;
mod decision;
pub mod dialects;
pub mod distinguished_name;
mod entry;
mod fallback;
mod held_changes;
mod matching;
mod memberships;
mod password_stamp;
mod plan;
mod posix;
mod primary_server;
mod read;
mod record;
mod relay;
mod relay_time;
mod report;
mod rules;
mod server_text;
mod servers;
mod sign_in;
mod skip;
mod status;
mod step;
mod sync;
mod sync_state;
#[cfg(test)]
mod tests;
mod unlinked;
mod upgrade;

use std::sync::Arc;

pub use connection::{BadResponse, check_response};
pub(crate) use connection::{FILTER_HINT, is_valid_filter};
use parking_lot::Mutex;
pub use report::{LdapChange, LdapReport, LocalAccount};
pub(crate) use sign_in::{LogonName, PasswordVerdict};
pub use skip::SkippedEntry;
use sojourn_base::config::LdapConfig;
use sojourn_base::error::{Error, Result};
use sojourn_base::text::text;
use sojourn_store::replicated_log::ReplicatedLog;
use sojourn_store::state::{ProviderAccount, State};
pub use status::{LdapProblem, LdapProblemKind, LdapStatus};
pub(crate) use sync::no_directory_error;
pub use sync::{DoubtfulPlan, LdapSync};
use tokio::sync::Semaphore;
pub use unlinked::{UnlinkedLeaver, UnlinkedNames};

use crate::UserEdit;
pub use crate::audit::security_log::ldap_action::LdapAction;
use crate::local::http_client::HttpClient;
use crate::local::live_config::LiveConfig;
use crate::users::user_store::UserStore;

/// Begins [`ProviderAccount::LDAP_ISSUER`].
const SCHEME: &str = "ldap";

/// Asks the directory about the people who sign in.
pub struct Ldap {
    pub(crate) state: Arc<State>,
    pub(crate) log: Arc<dyn ReplicatedLog>,
    pub(crate) http_client: HttpClient,
    pub(crate) config: Arc<LiveConfig>,
    pub(crate) users: Arc<UserStore>,
    pub(crate) sign_in_slots: Semaphore,
    pub(crate) last_contact: Mutex<sign_in::Contact>,
}

impl Ldap {
    /// The directory in the settings.
    pub fn directory(&self) -> Option<LdapConfig> {
        self.config.load().ldap.clone()
    }

    /// Whether the directory has this user's password, name and email address.
    ///
    /// # Errors
    /// `Internal`.
    pub async fn manages(&self, user: &str) -> Result<bool> {
        Ok(self.find_link(user).await?.is_some())
    }

    /// The name that the directory has in this user's link, if it manages them.
    pub(crate) async fn find_provider(&self, user: &str) -> Result<Option<String>> {
        Ok(self.find_link(user).await?.map(|(_, link)| link.provider))
    }

    /// Refuses to change what the directory has, if it manages this user.
    pub(crate) async fn check_is_local(&self, user: &str) -> Result<()> {
        if self.config.load().ldap.is_none() {
            return Ok(());
        }
        // another node may have linked the account just now
        self.log.refresh().await?;
        if self.manages(user).await? {
            return Err(Error::Conflict(text!("refusal-directory-account")));
        }
        Ok(())
    }

    /// Refuses an edit that the next sync would take back. A form also sends the values that stay.
    pub(crate) async fn check_may_edit(&self, id: &str, edit: &UserEdit) -> Result<()> {
        if !self.manages(id).await? {
            return Ok(());
        }
        let before = self.users.load(id.to_owned()).await?;
        let after = edit.apply((*before).clone());
        // an account has no user name if that of its entry is invalid or taken
        let is_renamed = !before.username.is_empty() && before.username != after.username;
        if is_renamed || before.profile != after.profile {
            return Err(Error::Conflict(text!("refusal-directory-account")));
        }
        Ok(())
    }

    /// Refuses to delete a linked account unless it is disabled and its entry has left: that would get a new one.
    pub(crate) async fn check_may_delete(&self, id: &str) -> Result<()> {
        if self.config.load().ldap.is_none() {
            return Ok(());
        }
        self.log.refresh().await?;
        let Some((directory, link)) = self.find_link(id).await? else {
            return Ok(());
        };
        let user = self.users.load(id.to_owned()).await?;
        // an expired account stays disabled after its entry has returned
        let date = self.log.to_date(self.log.now());
        let is_known_leaver = user.disabled_by_sync && user.expires_at.is_none_or(|it| it > date);
        if is_known_leaver || user.disabled && self.has_left(&directory, &link).await? {
            return Ok(());
        }
        let why = "this account is linked to the directory, and the next sync would add it again, enabled \
                   and without its second factors\nhint: disable it instead; to delete it, remove or disable \
                   its entry, and sync first";
        Err(Error::Conflict(why.into()))
    }

    async fn find_link(&self, user: &str) -> Result<Option<(LdapConfig, ProviderAccount)>> {
        let Some(directory) = self.directory() else {
            return Ok(None);
        };
        let mut links = self.users.provider_accounts_of(user).await?.into_iter();
        let link = links.find(ProviderAccount::is_in_directory);
        Ok(link.map(|link| (directory, link)))
    }
}
