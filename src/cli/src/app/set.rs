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
use sojourn_control::protocol::{
    AppChange, AppDetails, AppView, ChangedApp, FindingKind, OauthChange, OauthDetails,
};

use super::backend::BACKEND_FLAGS;
use super::deploy::{wait_for_deploy, wait_until_ready};
use super::profile::{AppProfileArgs, OPTIONS, are_in_cluster, list_views};
use super::redis::{SESSION_FLAGS, parse_prefix};
use crate::settings::change_output::{
    drop_repeated, print_change, print_dns_hint, print_warnings, warn_of_session_access,
};
use crate::settings::rule_flags::RULE_FLAGS;
use crate::terminal::headings;
use crate::terminal::output::replace_control_chars;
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
        let name = self.name.clone();
        let waits = self.wait;
        let limit = self
            .wait_timeout
            .map_or(DEPLOY_TIMEOUT, |secs| Duration::from_secs(secs.into()));
        let before = find_app(common, &name)?;
        let view = list_views(common)?.into_iter().find(|app| app.name == name);
        let earlier_route = view.as_ref().and_then(AppView::route);
        // only a change of the settings reports what a new callback does to access
        let is_client = view
            .as_ref()
            .is_some_and(|app| app.has_any(Member::AppCallbacks));
        let moves = is_client && self.callback.is_some() && are_in_cluster(common);
        // the same goes for a logout URL that does not lead to the app's site
        let has_via = earlier_route
            .as_ref()
            .is_some_and(|route| route.via.is_some());
        let moves_site_logout =
            is_client && has_via && self.logout_url.is_some() && are_in_cluster(common);
        let has_groups = |app: &AppView| app.groups.as_ref().is_some_and(|it| !it.is_empty());
        let has_further_grants =
            |app: &AppView| app.is_on(Member::AppMachine) || app.is_on(Member::AppDevice);
        let client = before.as_ref().and_then(|app| app.oauth.as_ref());
        let has_backend = client.is_some_and(|it| !it.backend.is_empty());
        let prints_values = self.profile.is_given()
            || self.machine.or(self.device).or(self.redis).is_some()
            || self.share.is_some()
            || before.as_ref().is_some_and(|app| app.has_namespace)
            || has_backend
            || view.as_ref().is_some_and(has_further_grants)
            || view.is_some_and(|app| before.is_none() || moves && has_groups(&app));
        let mut has_warned = false;
        if prints_values || moves || moves_site_logout {
            let mut change = self.into_app_change()?;
            if waits {
                wait_until_ready(common, &mut change, limit)?;
            }
            let mut changed: ChangedApp = common.call_node(AppRequest::from(change))?;
            drop_repeated(&mut changed.change.access, &changed.app);
            has_warned = changed.change.has_finding(FindingKind::SessionAccess);
            if prints_values {
                print_change(&changed.change, out)?;
                print_dns_hint(&changed);
            } else {
                print_warnings(&changed.change);
            }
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
        } else {
            common.call_node::<()>(self.into_request())?;
        }
        let after = find_app(common, &name)?;
        if !prints_values {
            print_differences(&name, before.as_ref(), after.as_ref(), out)?;
        }
        let saw_sessions = before.is_some_and(|app| app.sees_sessions);
        if let Some(app) = after.filter(|app| app.sees_sessions && !saw_sessions && !has_warned) {
            warn_of_session_access(&app);
        }
        Ok(())
    }

    fn into_app_change(mut self) -> Result<AppChange, Failure> {
        let name = self.name.clone();
        let profile = std::mem::take(&mut self.profile);
        let redis = self.redis;
        let share = self.share;
        // a namespace replaces them
        let prefixes = self.prefix.take().or((redis == Some(true)).then(Vec::new));
        let machine = self.machine;
        let device = self.device;
        let oauth = self.into_change();
        let choose = |is_second: bool, first: &str, second: &str| {
            if is_second { second } else { first }.into()
        };
        let members = [
            (Member::AppRedis, redis.map(Into::into)),
            (Member::AppShare, share.map(Into::into)),
            (Member::AppPrefixes, prefixes.map(Into::into)),
            (Member::AppCallbacks, oauth.callbacks.map(Into::into)),
            (Member::AppMachine, machine.map(Into::into)),
            (Member::AppDevice, device.map(Into::into)),
            (Member::AppLogoutUrl, oauth.logout_url.map(Into::into)),
            (
                Member::AppPostLogoutUrls,
                oauth.post_logout_urls.map(Into::into),
            ),
            (
                Member::AppPreferredUsername,
                oauth
                    .gets_usernames
                    .map(|it| choose(it, "email", "username")),
            ),
            (
                Member::AppGroupsClaim,
                oauth
                    .always_gets_groups
                    .map(|it| choose(it, "asked", "always")),
            ),
        ];
        Ok(AppChange {
            is_new: Some(false),
            ..profile.to_change(&name, members)?
        })
    }

    fn into_request(mut self) -> AppRequest {
        let name = self.name.clone();
        match self.prefix.take() {
            Some(prefixes) => AppRequest::SetPrefixes { name, prefixes },
            None => AppRequest::Set {
                name,
                change: self.into_change(),
            },
        }
    }

    fn into_change(mut self) -> OauthChange {
        if let Some(urls) = &mut self.post_logout_url {
            urls.retain(|url| !url.is_empty());
        }
        OauthChange {
            callbacks: self.callback,
            logout_url: self.logout_url,
            post_logout_urls: self.post_logout_url,
            gets_usernames: self
                .preferred_username
                .map(|what| what == PreferredUsername::Username),
            always_gets_groups: self.groups.map(|when| when == GroupsDelivery::Always),
        }
    }
}

fn print_differences(
    name: &str,
    before: Option<&AppDetails>,
    after: Option<&AppDetails>,
    out: &mut dyn Write,
) -> std::io::Result<()> {
    let was = describe(before);
    let is = describe(after);
    if was == is {
        let name = replace_control_chars(name);
        writeln!(out, "{name} has these settings already")?;
    }
    for ((option, was), (_, is)) in was.into_iter().zip(is) {
        if was != is {
            writeln!(out, "{option}: {is} (was {was})")?;
        }
    }
    Ok(())
}

/// `None` for an unknown app: the node refuses to change it, and says why.
fn find_app(common: &CommonArgs, name: &str) -> Result<Option<AppDetails>, Failure> {
    let apps: Vec<AppDetails> = common.call_node(AppRequest::List)?;
    Ok(apps.into_iter().find(|app| app.name == name))
}

/// Each option with its value.
fn describe(app: Option<&AppDetails>) -> [(&'static str, String); 6] {
    let oauth: OauthDetails = app.and_then(|app| app.oauth.clone()).unwrap_or_default();
    let or_none = |text: String| if text.is_empty() { "none".into() } else { text };
    let preferred = if oauth.gets_usernames {
        "username"
    } else {
        "email"
    };
    let groups = if oauth.always_gets_groups {
        "always"
    } else {
        "asked"
    };
    [
        (
            "prefix",
            app.map(AppDetails::prefix_list).unwrap_or_default(),
        ),
        ("callback", oauth.callbacks.join(" ")),
        ("logout-url", or_none(oauth.logout_url.clone())),
        ("post-logout-url", or_none(oauth.post_logout_urls.join(" "))),
        ("preferred-username", preferred.to_owned()),
        ("groups", groups.to_owned()),
    ]
}
