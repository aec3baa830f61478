//! App backend: what the app's secret may do with accounts, for `sojourn app add` and `set`.

use clap::Args;
use clap::builder::PossibleValuesParser;
use sojourn_base::backend_rights::UsersRight;
use sojourn_base::config::{Member, SettingValues};

use crate::Failure;
use crate::settings::setting_input::enter_text;
use crate::terminal::headings;

/// The names of the options here, for the rules of clap.
pub(super) const BACKEND_FLAGS: &[&str] = &["users", "user_groups", "own_form", "webhook"];

#[derive(Debug, Default, PartialEq, Eq, Args)]
pub(super) struct BackendFlags {
    /// What the app's secret may do at /api/v1/users: read all accounts, or also manage plain ones
    #[arg(long, value_name = "RIGHT", value_parser = PossibleValuesParser::new(UsersRight::NAMES.iter().copied()), help_heading = headings::BACKEND)]
    users: Option<String>,
    /// Groups that the app may assign to users, separated by commas; '' for none
    #[arg(long, value_name = "GROUPS", help_heading = headings::BACKEND)]
    user_groups: Option<String>,
    /// Let the app relay sign-ins from its own form, and name each visitor's IP address
    #[arg(long, value_name = "BOOL", num_args = 0..=1, require_equals = true, default_missing_value = "true", help_heading = headings::BACKEND)]
    own_form: Option<bool>,
    /// URL that Sojourn calls when an account is created, changed or deleted; needs --users; '' for none
    #[arg(long, value_name = "URL", help_heading = headings::BACKEND)]
    webhook: Option<String>,
}

impl BackendFlags {
    /// Adds the given options to the values of an app.
    pub(crate) fn enter(&self, app: &str, values: &mut SettingValues) -> Result<(), Failure> {
        let own_form = self.own_form.map(|is_on| is_on.to_string());
        let texts = [
            (Member::AppUsers, &self.users),
            (Member::AppUserGroups, &self.user_groups),
            (Member::AppOwnForm, &own_form),
            (Member::AppWebhook, &self.webhook),
        ];
        for (member, text) in texts {
            if let Some(text) = text {
                enter_text(values, member.of(app), text)?;
            }
        }
        Ok(())
    }
}
