//! `sojourn app set`: changes what people see of an app, who may enter, its prefixes, its URLs, and
//! what it receives.
//!
//! The command prints each earlier value, so that the operator can go back to it.

use std::io::Write;
use std::time::Duration;

use clap::builder::NonEmptyStringValueParser;
use clap::{ArgGroup, Args, ValueEnum};
use sojourn_base::config::Member;
use sojourn_base::limits::proxy::DEPLOY_TIMEOUT;
use sojourn_control::AppRequest;
use sojourn_control::protocol::{AppChange, AppView, ChangedApp};

use super::backend::BACKEND_FLAGS;
use super::deploy::{wait_for_deploy, wait_until_ready};
use super::profile::{AppProfileArgs, OPTIONS, find_view};
use super::redis::{SESSION_FLAGS, parse_prefix};
use crate::settings::change_output::{drop_repeated, print_change, print_dns_hint};
use crate::settings::rule_flags::RULE_FLAGS;
use crate::terminal::headings;
use crate::{CommonArgs, Failure};

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(super) enum PreferredUsername {
    /// The username; for people without one, the email address
    Username,
    /// The email address
    Email,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(super) enum GroupsDelivery {
    /// Only if it requests the groups scope
    Asked,
    /// Even if it does not request the groups scope
    Always,
}

#[derive(Debug, Args)]
#[command(group = ArgGroup::new("servers").args(["upstream", "via", "health", "upstream_cert", "strip_path"]).multiple(true))]
#[command(group = ArgGroup::new("change").args(OPTIONS).args(SESSION_FLAGS).args(BACKEND_FLAGS).args(RULE_FLAGS).required(true).multiple(true))]
pub(crate) struct AppSetArgs {
    /// Name of the app
    #[arg(value_parser = NonEmptyStringValueParser::new())]
    name: String,
    /// Give the app a namespace at the Redis port, which its present password or client secret opens; an app with prefixes no longer sees its keys, which signs its users out
    #[arg(long, value_name = "BOOL", num_args = 0..=1, require_equals = true, default_missing_value = "true", group = "change", help_heading = headings::REDIS)]
    redis: Option<bool>,
    /// Memory limit of its keys, in percent of sessions.memory_max
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u8).range(1..=100), group = "change", help_heading = headings::REDIS)]
    share: Option<u8>,
    /// Prefix of the keys that the app may use at the Redis port; can be repeated
    #[arg(
        long,
        value_parser = parse_prefix,
        group = "change",
        conflicts_with_all = ["callback", "logout_url", "post_logout_url", "preferred_username", "groups"],
        help_heading = headings::REDIS
    )]
    prefix: Option<Vec<String>>,
    /// OIDC redirect URI, where the browser returns after sign-in; can be repeated
    #[arg(long, value_name = "URL", group = "change", help_heading = headings::OIDC)]
    callback: Option<Vec<String>>,
    /// OIDC back-channel logout URL; '' removes it
    #[arg(long, value_name = "URL", group = "change", help_heading = headings::OIDC)]
    logout_url: Option<String>,
    /// OIDC post-logout redirect URI; can be repeated; '' removes all
    #[arg(long, value_name = "URL", group = "change", help_heading = headings::OIDC)]
    post_logout_url: Option<Vec<String>>,
    /// What the app receives as preferred_username
    #[arg(long, value_enum, value_name = "WHAT", group = "change", help_heading = headings::OIDC)]
    preferred_username: Option<PreferredUsername>,
    /// When the app receives the user's groups
    #[arg(long, value_enum, value_name = "WHEN", group = "change", help_heading = headings::OIDC)]
    groups: Option<GroupsDelivery>,
    /// Let the app get tokens for itself, to call other services (client credentials)
    #[arg(long, value_name = "BOOL", num_args = 0..=1, require_equals = true, default_missing_value = "true", group = "change", help_heading = headings::OIDC)]
    machine: Option<bool>,
    /// Let people sign in to the app by typing a code in another browser (device flow)
    #[arg(long, value_name = "BOOL", num_args = 0..=1, require_equals = true, default_missing_value = "true", group = "change", help_heading = headings::OIDC)]
    device: Option<bool>,
    #[command(flatten)]
    profile: AppProfileArgs,
    /// Deploy: make the change only when its upstreams are up on every node, then wait until the removed ones may stop
    #[arg(long, requires = "servers", help_heading = headings::PROXY)]
    wait: bool,
    /// Fail if either step of --wait takes longer than this [default: 300]
    #[arg(long, value_name = "SECONDS", requires = "wait", help_heading = headings::PROXY)]
    wait_timeout: Option<u32>,
}

impl AppSetArgs {
    pub(crate) fn run(self, common: &CommonArgs, out: &mut dyn Write) -> Result<(), Failure> {
        let waits = self.wait;
        let limit = self
            .wait_timeout
            .map_or(DEPLOY_TIMEOUT, |secs| Duration::from_secs(secs.into()));
        let mut change = self.into_change()?;
        let mut earlier_route = None;
        if waits {
            let app = find_view(common, &change.name)?;
            earlier_route = app.as_ref().and_then(AppView::route);
            wait_until_ready(common, &mut change, limit)?;
        }
        let mut changed: ChangedApp = common.call_node(AppRequest::Change(change))?;
        drop_repeated(&mut changed.change.access, &changed.app);
        print_change(&changed.change, out)?;
        print_dns_hint(&changed);
        if let Some(secret) = changed.secret {
            writeln!(out, "secret: {secret}")?;
        }
        if let Some(url) = changed.redis_url {
            writeln!(out, "Redis URL: {url}")?;
        }
        if let Some(secret) = changed.webhook_secret {
            writeln!(out, "webhook secret: {secret}")?;
        }
        if waits {
            out.flush()?;
            wait_for_deploy(common, &changed.app, earlier_route, limit, out)?;
        }
        Ok(())
    }

    fn into_change(mut self) -> Result<AppChange, Failure> {
        // a namespace replaces them
        let prefixes = self.prefix.or((self.redis == Some(true)).then(Vec::new));
        if let Some(urls) = &mut self.post_logout_url {
            urls.retain(|url| !url.is_empty());
        }
        let username = self.preferred_username.map(|what| match what {
            PreferredUsername::Username => "username",
            PreferredUsername::Email => "email",
        });
        let groups = self.groups.map(|when| match when {
            GroupsDelivery::Asked => "asked",
            GroupsDelivery::Always => "always",
        });
        let members = [
            (Member::AppRedis, self.redis.map(Into::into)),
            (Member::AppShare, self.share.map(Into::into)),
            (Member::AppPrefixes, prefixes.map(Into::into)),
            (Member::AppCallbacks, self.callback.map(Into::into)),
            (Member::AppMachine, self.machine.map(Into::into)),
            (Member::AppDevice, self.device.map(Into::into)),
            (Member::AppLogoutUrl, self.logout_url.map(Into::into)),
            (
                Member::AppPostLogoutUrls,
                self.post_logout_url.map(Into::into),
            ),
            (Member::AppPreferredUsername, username.map(Into::into)),
            (Member::AppGroupsClaim, groups.map(Into::into)),
        ];
        Ok(AppChange {
            is_new: Some(false),
            ..self.profile.to_change(&self.name, members)?
        })
    }
}
