//! Restored copy: notices that a restored node is configured for another public URL than its backup, and holds it.
//!
//! [`hold`] says what that stops. It is stored in the log, so it also applies to nodes that join, and to a restore of
//! the copy's own backup.

use sojourn_base::config::{Setting, ValueKey};
use sojourn_base::error::{Error, Result};
use sojourn_store::decide::{CompareAndSet, Op, Outcome};
use sojourn_store::jobs::hold;
use sojourn_store::state::Key;

use super::Settings;
use super::last_start::LastStart;

impl Settings {
    /// Holds a restored cluster if it is a copy. `last` is the start that its backup remembers.
    ///
    /// # Errors
    /// Those of the log.
    pub async fn hold_if_copy(&self, last: Option<&LastStart>) -> Result<()> {
        self.log.refresh().await?;
        let stored = self.settings_store.stored_settings();
        let key = ValueKey::Setting(Setting::PublicUrl);
        // an unchanged file is no copy, even if an admin has changed the URL in the cluster
        let is_edited = last
            .and_then(|last| last.has_other_value(&key, &self.own_values))
            .unwrap_or_else(|| self.own_values.values.contains(&key));
        if !stored.is_in_cluster() || !is_edited {
            return Ok(());
        }
        let (backup, _) = self.own_config.with_shared(&stored.values);
        if backup.public_url == self.own_config.public_url {
            return Ok(());
        }
        let hold = Op::PutSetting {
            name: hold::SETTING.to_owned(),
            value: backup.public_url.to_string().into(),
            only_if_absent: true,
        };
        self.log.submit(hold).await.map(drop)
    }

    /// See [`hold::find_original`].
    pub fn find_original(&self) -> Option<String> {
        hold::find_original(&self.state)
    }

    /// Lets a restored copy act outside the cluster.
    ///
    /// # Errors
    /// `Conflict` if the cluster is not held; those of the log.
    pub async fn activate_copy(&self) -> Result<()> {
        self.log.refresh().await?;
        let is_active = || {
            let why = "this cluster is already active: only a restored copy with another public_url waits for this \
                       command\nhint: `sojourn status` says what else may be wrong";
            Error::Conflict(why.into())
        };
        let original = self.find_original().ok_or_else(is_active)?;
        let release = CompareAndSet {
            key: Key::setting(hold::SETTING),
            expected: Some(original.into()),
            value: None,
        };
        match self.log.submit(Op::CompareAndSet(release)).await? {
            Outcome::Done => Ok(()),
            _ => Err(is_active()),
        }
    }
}
