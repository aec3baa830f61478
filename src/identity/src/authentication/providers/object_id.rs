//! Object id: recognizes accounts at Microsoft after a new registration of the app.
//!
//! Microsoft's `sub` differs for each client id, while `oid` stays. So these accounts are linked by
//! `oid`. A link by `sub` becomes one by `oid` at its next sign-in.
//!
//! Any registration that the settings name now finds the account, but only in the same tenant: the
//! issuer is a part of the link, and contains the tenant's id.

use sojourn_base::error::{Error, Result};
use sojourn_base::limits;
use sojourn_store::state::codec::Framed;
use sojourn_store::state::{ProviderAccount, UserChange};

use super::Providers;
use super::groups::{groups_from, set_groups};
use super::profile::ProviderProfile;
use crate::audit::security_log::event::Event;

impl Providers {
    /// Makes the object id the subject of the profile, and of its link if there is one.
    ///
    /// # Errors
    /// `InvalidCredentials` if the linked user is disabled.
    pub(super) async fn switch_to_object_id(&self, profile: &mut ProviderProfile) -> Result<()> {
        let Some(object_id) = profile.object_id.clone() else {
            return Ok(());
        };
        let by_subject = self.find_linked_account(profile).await?;
        profile.subject = object_id;
        match by_subject {
            Some(old) if self.find_linked_account(profile).await?.is_none() => {
                self.replace_subject(old, &profile.subject).await
            }
            _ => Ok(()),
        }
    }

    async fn replace_subject(&self, old: ProviderAccount, subject: &str) -> Result<()> {
        let user = self.users.load(old.user.clone()).await?;
        if user.disabled {
            return Err(Error::InvalidCredentials);
        }
        let new = ProviderAccount {
            subject: subject.to_owned(),
            ..old.clone()
        };
        let changes = vec![
            UserChange::UnlinkProvider {
                user: old.user,
                issuer: old.issuer,
                subject: old.subject,
            },
            UserChange::LinkProvider {
                account: Framed(new),
                max: limits::openid::PROVIDER_ACCOUNTS_PER_USER_MAX,
            },
            // they end with the old link
            set_groups(&old.provider, &user, groups_from(&old.provider, &user)),
        ];
        match self
            .users
            .apply_user_change(
                UserChange::Together(changes),
                None,
                Event::UpdatedByProvider(&user.id),
            )
            .await
        {
            // another tab was faster, or the user has disconnected the account
            Err(Error::NotFound(_)) => Ok(()),
            changed => changed,
        }
    }
}
