//! `sojourn app set`: changes the URLs of an app that uses OpenID Connect, and what it receives.
//!
//! The command prints each earlier value, so that the operator can go back to it.

use std::io::Write;

use clap::builder::NonEmptyStringValueParser;
use clap::{ArgGroup, Args, ValueEnum};

use super::output::replace_control_chars;
use super::{CommonArgs, Failure};
use crate::control::AppRequest;
use crate::control::protocol::{AppDetails, OauthChange, OauthDetails};

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(super) enum PreferredUsername {
    /// The user name; for people without one, the e-mail address
    Username,
    /// The e-mail address
    Email,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(super) enum GroupsDelivery {
    /// If it asks for the scope groups
    Asked,
    /// Also if it does not ask for them
    Always,
}

#[derive(Debug, Args)]
#[command(group = ArgGroup::new("change").required(true).multiple(true))]
pub(super) struct AppSetArgs {
    /// Name of the app
    #[arg(value_parser = NonEmptyStringValueParser::new())]
    name: String,
    /// Where browsers return to the app after they signed in; can be repeated
    #[arg(long, value_name = "URL", group = "change")]
    callback: Option<Vec<String>>,
    /// Where Sojourn tells the app that a session has ended; '' for nowhere
    #[arg(long, value_name = "URL", group = "change")]
    logout_url: Option<String>,
    /// Where browsers return after the app signed them out; can be repeated; '' for nowhere
    #[arg(long, value_name = "URL", group = "change")]
    post_logout_url: Option<Vec<String>>,
    /// What the app receives as preferred_username
    #[arg(long, value_enum, value_name = "WHAT", group = "change")]
    preferred_username: Option<PreferredUsername>,
    /// When the app receives the user's groups
    #[arg(long, value_enum, value_name = "WHEN", group = "change")]
    groups: Option<GroupsDelivery>,
}

impl AppSetArgs {
    pub(super) fn run(self, common: &CommonArgs, out: &mut dyn Write) -> Result<(), Failure> {
        let name = self.name.clone();
        let before = find_details(common, &name)?;
        common.call_node::<()>(AppRequest::Set {
            name: name.clone(),
            change: self.into_change(),
        })?;
        let after = find_details(common, &name)?;
        if before == after {
            let name = replace_control_chars(&name);
            writeln!(out, "{name} has these settings already")?;
        }
        for ((option, was), (_, is)) in describe(&before).into_iter().zip(describe(&after)) {
            if was != is {
                writeln!(out, "{option}: {is} (was {was})")?;
            }
        }
        Ok(())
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

/// Empty for an unknown app: the node refuses to change it, and says why.
fn find_details(common: &CommonArgs, name: &str) -> Result<OauthDetails, Failure> {
    let apps: Vec<AppDetails> = common.call_node(AppRequest::List)?;
    let app = apps.into_iter().find(|app| app.name == name);
    Ok(app.and_then(|app| app.oauth).unwrap_or_default())
}

/// Each option with its value.
fn describe(oauth: &OauthDetails) -> [(&'static str, String); 5] {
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
        ("callback", oauth.callbacks.join(" ")),
        ("logout-url", or_none(oauth.logout_url.clone())),
        ("post-logout-url", or_none(oauth.post_logout_urls.join(" "))),
        ("preferred-username", preferred.to_owned()),
        ("groups", groups.to_owned()),
    ]
}
