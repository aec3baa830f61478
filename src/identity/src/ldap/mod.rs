//! LDAP: people from a directory, such as Active Directory or OpenLDAP. Sojourn never writes to it.
//!
//! # Terms
//!
//! - An **entry** is a user or a group in the directory. An **account** is a user in Sojourn.
//! - A **link** ties an account to the **stable ID** of an entry, such as its `entryUUID`. An account without
//!   a link is **local**, or **unlinked**.
//! - A **leaver** is a user whose entry is disabled or gone. An entry is **missing** if the sync does not
//!   find it, which a wrong `user_filter` can also cause.
//! - A **password stamp** has the time of the last password change, such as `pwdChangedTime`, and a digest of
//!   `userPassword`. Each account stores one, and a later time or another digest signs the user out.
//! - A **gap** is something that the directory does not show or no longer has, such as an app's group.
//! - A **plan** lists the changes of one sync. Each **step** of the plan changes one account.
//! - A **held** change is planned but not written, usually until an operator runs
//!   `sojourn ldap sync --confirm`. Example: disabling 40 of 100 accounts because their entries are missing.
//! - The **primary server** is the first in `urls`, and the others are **fallback servers**. A fallback
//!   server or a new primary server may **lag**: replication may not have brought it the latest changes.
//!
//! # One sync
//!
//! 1. `accounts` loads the linked accounts before the directory is read. So an account that another node
//!    creates meanwhile is never taken for one whose entry is missing.
//! 2. `read` gets all users and groups from one server (`connection`). `entry` and `posix` interpret them by
//!    the rules in `dialects`, which `user import` shares.
//! 3. `plan` compares entries and accounts, as a pure function. `matching` finds the account of each entry,
//!    and `memberships` resolves nested groups.
//! 4. `decision` holds likely mistakes (`held_changes`), grants by a server that may lag (`fallback`), and
//!    what an upgrade may have newly found (`confirmation`). It also tracks the entries of `unlinked` accounts.
//! 5. `sync` writes what the next sync must know (`record`, `sync_state`), each `step`, and the result
//!    (`status`). Operators see a `report`.
//!
//! `sign_in` asks the directory whenever a linked account authenticates. `servers` chooses the server. A
//! learner at an edge site has the leader ask instead (`relay`).
//!
//! # Decisions
//!
//! - **Accounts are found by the entry's stable ID,** never by its name or email address. The link is a
//!   [`ProviderAccount`] with one constant issuer, so renaming the directory unlinks nobody.
//! - **A new account's id is derived from the stable ID,** so that a restore gives a joiner the same id again.
//! - **A link takes effect only while the settings name a directory.** Removing the directory writes nothing,
//!   so an undo restores everything.
//! - **After a complete read, the account of a disabled or removed entry is disabled, or `status` names it.**
//! - **Only the first server in `urls` grants access,** because the others may lag. A server that becomes the
//!   first is not trusted at once (`primary_server`).
//! - **An error discards the whole read** (`read` has one exception), and changes that a partial read could
//!   cause are held. Disabling revokes keys for good, so an outage or a wrong filter must not disable
//!   anybody.
//! - **Each write requires the account to be unchanged since planning.** So any node can sync, also while
//!   another one does. The next sync repeats what was refused.

mod accounts;
mod confirmation;
mod connection;
mod decision;
pub mod dialects;
pub mod distinguished_name;
mod entry;
mod fallback;
mod gaps;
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

use std::sync::Arc;

pub use connection::{BadResponse, check_response};
pub(crate) use connection::{FILTER_HINT, is_valid_filter};
pub use gaps::{LdapGap, LdapGapKind};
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

/// The URI scheme of [`ProviderAccount::LDAP_ISSUER`], by which a sync finds all links to the directory.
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
    /// The current settings of the LDAP directory; `None` if none is configured.
    pub fn directory(&self) -> Option<LdapConfig> {
        self.config.load().ldap.clone()
    }

    /// Whether this user is linked to the directory, which then owns their password, name and email address.
    ///
    /// # Errors
    /// `Internal`.
    pub async fn manages(&self, user: &str) -> Result<bool> {
        Ok(self.find_link(user).await?.is_some())
    }

    /// The directory's name as stored in this user's link, such as `corp`; `None` for a local user.
    pub(crate) async fn find_provider(&self, user: &str) -> Result<Option<String>> {
        Ok(self.find_link(user).await?.map(|(_, link)| link.provider))
    }

    /// Fails with `Conflict` if the user is linked to the directory.
    ///
    /// Call it before changing what the directory owns, such as the password or the email address.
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

    /// Refuses to change the name or username of a linked user, because the next sync would undo the change.
    ///
    /// Unchanged values pass, because a form sends all of its fields. So does adding a missing username.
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

    /// Refuses to delete a linked account unless the account is disabled and its entry is disabled or gone.
    ///
    /// Otherwise the next sync would create a new, enabled account for the entry.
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
