//! LDAP preview: what a sync would do with settings that are not saved yet.

use sojourn_base::config::SettingValues;
use sojourn_base::error::Result;

use super::{Settings, invalid_setting};
use crate::actor::Actor;
use crate::ldap::{LdapReport, no_directory_error};
use crate::permission::Permission;

impl Settings {
    /// Reports what an LDAP sync would do if `change` were saved. Reads the directory, and writes nothing.
    ///
    /// The change is checked like a real one, so the stored bind password reaches no other server.
    ///
    /// # Errors
    /// As for [`Settings::change_settings`] and [`crate::ldap::LdapSync::sync`].
    pub async fn preview_sync(
        &self,
        actor: Actor<'_>,
        change: &SettingValues,
    ) -> Result<LdapReport> {
        actor.require(Permission::Manage, self.log.now())?;
        self.log.refresh().await?;
        let before = self.settings_store.stored_settings();
        let mut draft = before.draft();
        if !change.is_empty() {
            self.apply_and_check(actor, &before, &mut draft, change)?;
        }
        self.preview_sync_of_file(&draft.values).await
    }

    /// Reports what an LDAP sync would do with the directory in `values`, such as those of an
    /// operator's file.
    ///
    /// # Errors
    /// `Invalid`; those of [`crate::ldap::LdapSync::sync`].
    pub async fn preview_sync_of_file(&self, values: &SettingValues) -> Result<LdapReport> {
        let directory = values.read_ldap().map_err(|it| invalid_setting("", it))?;
        let directory = directory.ok_or_else(no_directory_error)?;
        self.log.refresh().await?;
        self.ldap_sync.preview(&directory).await
    }
}
