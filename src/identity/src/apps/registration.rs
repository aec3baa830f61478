//! Registration: how a new app connects, as values of the settings.

use serde::Deserialize;
use serde_json::Value as Json;
use sojourn_base::config::{Member, SettingValues, SettingsProblem};
use sojourn_base::error::{Error, Result};
use sojourn_base::limits;
use sojourn_store::decide::redis::IMPORT_APP_NAME;

use super::oauth_clients::OauthDetails;

/// The Redis user whose password gives access to all keys.
const DEFAULT_USER_NAME: &str = "default";

/// An app to add.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
pub struct AppRegistration {
    pub name: String,
    /// The prefixes of its keys, one on each line; empty if it has none.
    pub prefix: String,
    /// Whether it can sign users in by writing them into a session.
    pub may_sign_in: bool,
    /// The memory limit of its entries, in percent of `sessions.memory_max`.
    pub share: u8,
    /// Set if the app uses OpenID Connect, or may read tokens of providers.
    pub oauth: Option<OauthDetails>,
}

impl AppRegistration {
    /// The members of the app's table, without a secret and the rights of its backend.
    ///
    /// # Errors
    /// Those of [`SettingValues::enter`].
    pub fn to_values(&self) -> std::result::Result<SettingValues, SettingsProblem> {
        let oauth = self.oauth.clone().unwrap_or_default();
        let has_own_pages = oauth.post_logout_urls != oauth.start_pages();
        let gets_email = oauth.signs_people_in() && !oauth.gets_usernames;
        let has_callbacks = !oauth.callbacks.is_empty();
        let members: [(Member, Option<Json>); 13] = [
            (Member::AppPrefixes, Some(self.prefix.lines().collect())),
            (Member::AppMaySignIn, Some(self.may_sign_in.into())),
            (Member::AppShare, Some(self.share.into())),
            (
                Member::AppCallbacks,
                has_callbacks.then(|| oauth.callbacks.into()),
            ),
            (Member::AppLogoutUrl, Some(oauth.logout_url.into())),
            (
                Member::AppPostLogoutUrls,
                has_own_pages.then(|| oauth.post_logout_urls.into()),
            ),
            (
                Member::AppPublic,
                Some((oauth.public && !oauth.native).into()),
            ),
            (Member::AppNative, Some(oauth.native.into())),
            (Member::AppMachine, oauth.machine.then(|| true.into())),
            (Member::AppDevice, oauth.device.then(|| true.into())),
            (Member::AppMayReadTokens, Some(oauth.may_read_tokens.into())),
            (
                Member::AppPreferredUsername,
                gets_email.then(|| "email".into()),
            ),
            (
                Member::AppGroupsClaim,
                oauth.always_gets_groups.then(|| "always".into()),
            ),
        ];
        let mut values = SettingValues::default();
        for (member, value) in members {
            if let Some(value) = value {
                values.enter(member.of(&self.name), value)?;
            }
        }
        Ok(values)
    }

    pub(super) fn check_name_and_share(&self) -> Result<()> {
        let refuse = |field, message: String| {
            Err(Error::Invalid {
                field,
                message: message.into(),
            })
        };
        let is_valid = |c: u8| c.is_ascii_alphanumeric() || b"._-".contains(&c);
        let AppRegistration { name, share, .. } = self;
        if name.is_empty() || name.len() > limits::APP_NAME_BYTES_MAX || !name.bytes().all(is_valid)
        {
            let max = limits::APP_NAME_BYTES_MAX;
            return refuse(
                "name",
                format!("an app's name has 1 to {max} letters, digits, dots, - and _"),
            );
        }
        // a client id may be fixed in the app; a user of the Redis port is always configured
        if !self.prefix.is_empty() && name.bytes().any(|c| c.is_ascii_uppercase()) {
            return refuse(
                "name",
                "an app with a prefix has only lower-case letters in its name".into(),
            );
        }
        if name == DEFAULT_USER_NAME {
            return refuse(
                "name",
                format!(
                    "the name {DEFAULT_USER_NAME} is reserved for the password with access to all keys"
                ),
            );
        }
        if name == IMPORT_APP_NAME {
            return refuse(
                "name",
                format!(
                    "the name {IMPORT_APP_NAME} is reserved for keys imported from another store"
                ),
            );
        }
        if !(1..=100).contains(share) {
            return refuse("share", "a share is 1 to 100 percent".into());
        }
        Ok(())
    }
}
