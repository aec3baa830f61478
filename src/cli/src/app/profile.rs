//! App profile: what people see of an app and who may enter it, for `sojourn app add`, `set` and `show`.

use std::collections::BTreeMap;

use clap::Args;
use serde_json::Value as Json;
use sojourn_base::config::{Aspect, Member, SettingValues};
use sojourn_control::AppRequest;
use sojourn_control::protocol::{AppChange, AppSelection, AppView, Enforcer, RuleView};

use super::backend::BackendFlags;
use super::redis::SessionFlags;
use crate::settings::rule_flags::RuleFlags;
use crate::settings::setting_input::enter_text;
use crate::terminal::headings;
use crate::{CommonArgs, Failure};

/// The names of the options here besides those of a rule, for the rules of clap.
pub(super) const OPTIONS: [&str; 12] = [
    "url",
    "whole_host",
    "upstream",
    "health",
    "upstream_cert",
    "via",
    "strip_path",
    "title",
    "description",
    "logo",
    "allow",
    "allow_everyone",
];

#[derive(Debug, Default, PartialEq, Eq, Args)]
pub(super) struct AppProfileArgs {
    /// URL at which users open the app
    #[arg(long, value_name = "URL")]
    url: Option<String>,
    /// Let an app at a path also cover the rest of its host, such as /static
    #[arg(long, value_name = "BOOL", num_args = 0..=1, require_equals = true, default_missing_value = "true", help_heading = headings::ACCESS)]
    whole_host: Option<bool>,
    /// Make the change even if a new URL admits somebody whom the old one refused
    #[arg(long, help_heading = headings::ACCESS)]
    accept_gains: bool,
    /// Server to which the built-in reverse proxy passes allowed requests; repeat it for each instance; '' for none
    #[arg(long, value_name = "URL", help_heading = headings::PROXY)]
    upstream: Option<Vec<String>>,
    /// Path that answers 2xx or 3xx when an upstream is ready; '' to accept any status
    #[arg(long, value_name = "PATH", help_heading = headings::PROXY)]
    health: Option<String>,
    /// Accept only the upstream certificate with this SHA-256 fingerprint; can be repeated; '' for any from a trusted CA
    #[arg(long, value_name = "FINGERPRINT", help_heading = headings::PROXY)]
    upstream_cert: Option<Vec<String>>,
    /// Name or id of the only node that connects to the upstreams, such as an edge site; '' for every node
    #[arg(long, value_name = "NODE", help_heading = headings::PROXY)]
    via: Option<String>,
    /// Remove the path of the app's URL from each request to the upstream, and send it in X-Forwarded-Prefix
    #[arg(long, value_name = "BOOL", num_args = 0..=1, require_equals = true, default_missing_value = "true", help_heading = headings::PROXY)]
    strip_path: Option<bool>,
    /// Display name of the app
    #[arg(long, value_name = "TEXT")]
    title: Option<String>,
    /// One-line description, shown below the display name
    #[arg(long, value_name = "TEXT")]
    description: Option<String>,
    /// An SVG, PNG, WebP or JPEG file, which is uploaded; '' for none
    #[arg(long, value_name = "FILE")]
    logo: Option<String>,
    /// Allow only members of these groups, separated by commas
    #[arg(long, value_name = "GROUPS", value_delimiter = ',')]
    allow: Option<Vec<String>>,
    /// Allow every approved user
    #[arg(long, conflicts_with = "allow")]
    allow_everyone: bool,
    #[command(flatten)]
    sessions: SessionFlags,
    #[command(flatten)]
    backend: BackendFlags,
    #[command(flatten)]
    rule: RuleFlags,
}

impl AppProfileArgs {
    /// The change of an app by these options, and by further members of its table.
    pub(super) fn to_change(
        &self,
        name: &str,
        members: impl IntoIterator<Item = (Member, Option<Json>)>,
    ) -> Result<AppChange, Failure> {
        let mut values = SettingValues::default();
        let upstreams = self.upstream.as_ref().map(|all| all.join(","));
        let fingerprints = self.upstream_cert.as_ref().map(|all| all.join(","));
        let texts = [
            (Member::AppUrl, &self.url),
            (Member::AppUpstream, &upstreams),
            (Member::AppHealth, &self.health),
            (Member::AppUpstreamCert, &fingerprints),
            (Member::AppVia, &self.via),
            (Member::AppTitle, &self.title),
            (Member::AppDescription, &self.description),
            (Member::AppLogo, &self.logo),
        ];
        for (member, text) in texts {
            if let Some(text) = text {
                enter_text(&mut values, member.of(name), text)?;
            }
        }
        let flags = [
            (Member::AppStripPath, self.strip_path.map(Json::from)),
            (Member::AppWholeHost, self.whole_host.map(Json::from)),
        ];
        for (member, value) in flags.into_iter().chain(members) {
            if let Some(value) = value {
                values.enter(member.of(name), value)?;
            }
        }
        self.sessions.enter(name, &mut values)?;
        self.backend.enter(name, &mut values)?;
        let groups = self.allow.as_ref();
        let groups = groups.map(|names| names.iter().map(|name| name.trim().to_owned()).collect());
        Ok(AppChange {
            name: name.to_owned(),
            values,
            groups: groups.or(self.allow_everyone.then(Vec::new)),
            options: self.rule.to_edit(),
            accepts_gains: self.accept_gains,
            ..AppChange::default()
        })
    }
}

/// The selected apps as the settings have them.
pub(super) fn list_views(
    common: &CommonArgs,
    selection: AppSelection,
) -> Result<Vec<AppView>, Failure> {
    common.call_node(AppRequest::Show { selection })
}

pub(super) fn find_view(common: &CommonArgs, name: &str) -> Result<Option<AppView>, Failure> {
    let views = list_views(common, AppSelection::Named(name.to_owned()))?;
    Ok(views.into_iter().find(|view| view.name == name))
}

/// Who may enter an app, in words.
pub(super) fn describe_entry(app: &AppView) -> String {
    let by_rules = match &app.groups {
        _ if !app.has_entry() => return String::new(),
        _ if app.closed => "nobody (closed)".to_owned(),
        _ if app.is_public => "public".to_owned(),
        None => "see its rules".to_owned(),
        Some(groups) => describe_groups(groups) + &app.options.suffix(),
    };
    match app.enforced_by {
        Some(Enforcer::App) => format!("the app decides; behind a proxy: {by_rules}"),
        Some(Enforcer::Sojourn | Enforcer::Proxy) | None => by_rules,
    }
}

fn describe_groups(groups: &[String]) -> String {
    match groups {
        [] => "every approved user".to_owned(),
        groups => groups.join(", "),
    }
}

pub(crate) fn describe_rule(rule: &RuleView) -> String {
    let who = if rule.public {
        "public".to_owned()
    } else if rule.closed {
        "closed".to_owned()
    } else if rule.clients_only {
        "no person".to_owned()
    } else {
        describe_groups(&rule.groups)
    };
    match rule.phrases().as_slice() {
        [] => format!("{}: {who}", rule.door),
        phrases => format!("{}: {who} ({})", rule.door, phrases.join(", ")),
    }
}

/// Where each value comes from, such as "MFA, from *.example.com".
pub(crate) fn describe_sources(sources: &BTreeMap<String, String>) -> Vec<String> {
    let describe = |aspect: Aspect| {
        let what = if aspect == Aspect::Factor {
            "MFA".to_owned()
        } else {
            aspect.name().replace('_', " ")
        };
        Some(format!("{what}, from {}", sources.get(aspect.name())?))
    };
    Aspect::ALL.into_iter().filter_map(describe).collect()
}

pub(super) fn app_not_found() -> Failure {
    Failure::Other("app not found\n  hint: `sojourn app list` shows all apps".into())
}
