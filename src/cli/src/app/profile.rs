//! App profile: what people see of an app and who may enter it, for `sojourn app add`, `set` and `show`.

use std::io::Write;

use clap::Args;
use serde::Serialize;
use serde_json::Value as Json;
use sojourn_base::config::{Collection, Member, SettingValues};
use sojourn_control::protocol::{
    AppChange, AppDetails, AppView, ClusterFinding, ClusterReport, Enforcer, RuleView,
    SettingsView, UpstreamOnNode, UpstreamReport, describe_sources,
};
use sojourn_control::{AppRequest, ClusterRequest, ControlError, SettingsRequest};

use super::backend::BackendFlags;
use super::redis::SessionFlags;
use super::webhook::describe_queue;
use crate::settings::rule_flags::RuleFlags;
use crate::settings::setting_input::enter_text;
use crate::terminal::headings;
use crate::terminal::output;
use crate::{CommonArgs, Failure};

/// The names of the options here besides those of a rule, for the rules of clap.
pub(super) const OPTIONS: [&str; 11] = [
    "url",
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
    pub(crate) fn is_given(&self) -> bool {
        *self != Self::default()
    }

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
        if let Some(strips_path) = self.strip_path {
            values.enter(Member::AppStripPath.of(name), strips_path.into())?;
        }
        for (member, value) in members {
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
            ..AppChange::default()
        })
    }
}

/// All apps as the settings have them; none if the node runs an older version.
pub(super) fn list_views(common: &CommonArgs) -> Result<Vec<AppView>, Failure> {
    match common.connect()?.call(AppRequest::ShowAll) {
        Err(ControlError::UnknownRequest) => Ok(Vec::new()),
        views => Ok(views?),
    }
}

/// Empty if the app has no upstream, or the node runs an older version.
fn list_states(common: &CommonArgs, app: &AppView) -> Result<Vec<UpstreamOnNode>, Failure> {
    if app.route().is_none() {
        return Ok(Vec::new());
    }
    let request = AppRequest::Upstreams {
        name: app.name.clone(),
        applied_min: 0,
    };
    let report: Result<UpstreamReport, _> = common.connect()?.call(request);
    match report {
        Err(ControlError::UnknownRequest) => Ok(Vec::new()),
        report => Ok(report?.states),
    }
}

/// Whether the cluster has settings.
pub(super) fn are_in_cluster(common: &CommonArgs) -> bool {
    let settings = common.call_node::<SettingsView>(SettingsRequest::Show);
    settings.is_ok_and(|settings| settings.in_cluster)
}

/// Who may enter an app, in words.
pub(super) fn describe_entry(app: &AppView) -> String {
    let by_rules = match &app.groups {
        _ if !app.has_entry() => return String::new(),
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

#[derive(Serialize)]
struct ShownApp<'a> {
    #[serde(flatten)]
    app: &'a AppView,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    upstreams: Vec<UpstreamOnNode>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    findings: Vec<ClusterFinding>,
}

/// The problems and notes of `sojourn status` about an app that uses the Redis port.
fn list_findings(common: &CommonArgs, app: &AppView) -> Result<Vec<ClusterFinding>, Failure> {
    if !app.is_on(Member::AppRedis) && !app.has_any(Member::AppPrefixes) {
        return Ok(Vec::new());
    }
    let report: ClusterReport = common.call_node(ClusterRequest::Report)?;
    let findings = report.problems.into_iter().chain(report.notes);
    Ok(findings
        .filter(|finding| finding.app.as_ref() == Some(&app.name))
        .collect())
}

pub(super) fn app_not_found() -> Failure {
    Failure::Other("app not found\n  hint: `sojourn app list` shows all apps".into())
}

/// The memory of an app that uses the Redis port, in words.
fn describe_memory(common: &CommonArgs, name: &str) -> Result<Option<String>, Failure> {
    let apps: Vec<AppDetails> = common.call_node(AppRequest::List)?;
    let app = apps.iter().find(|app| app.name == name && app.uses_redis());
    Ok(app.map(|app| {
        let used = indicatif::BinaryBytes(app.used_bytes);
        format!("{used}; it may use {} % of sessions.memory_max", app.share)
    }))
}

pub(super) fn print_app(
    common: &CommonArgs,
    name: &str,
    json: bool,
    out: &mut dyn Write,
) -> Result<(), Failure> {
    let apps: Vec<AppView> = common.call_node(AppRequest::ShowAll)?;
    let app = apps
        .iter()
        .find(|app| app.name == name)
        .ok_or_else(app_not_found)?;
    let upstreams = list_states(common, app)?;
    let findings = list_findings(common, app)?;
    if json {
        return Ok(output::print_json(
            out,
            &ShownApp {
                app,
                upstreams,
                findings,
            },
        )?);
    }
    let mut pairs = vec![("name", app.name.clone())];
    for key in Collection::Apps.of(name).members() {
        let value = app
            .settings
            .get(key.field())
            .filter(|it| **it != key.show(None));
        let text = value.map(|it| it.as_str().map_or_else(|| it.to_string(), str::to_owned));
        pairs.extend(text.map(|text| (key.field(), text)));
    }
    pairs.extend(upstreams.iter().map(|it| ("state", it.to_string())));
    if let Some(memory) = describe_memory(common, name)? {
        let redis_use = super::redis::find_use(common, name);
        pairs.extend(redis_use.map(|found| ("redis address", found.address)));
        pairs.push(("memory", memory));
    }
    for finding in findings {
        pairs.extend([("status", finding.message), ("hint", finding.hint)]);
    }
    pairs.extend(app.webhook.iter().flat_map(describe_queue));
    if app.has_entry() {
        pairs.push(("may enter", describe_entry(app)));
        pairs.push(("decided by", app.decided_by.join(" and ")));
    }
    if let Some(explanation) = &app.explanation {
        pairs.push(("because", explanation.message.clone()));
        pairs.push(("hint", explanation.hint.clone()));
    }
    pairs.extend(
        describe_sources(&app.from)
            .into_iter()
            .map(|it| ("source", it)),
    );
    pairs.extend(app.exempt.iter().map(|page| ("exempt", page.clone())));
    pairs.extend(app.rules.iter().map(|rule| ("rule", describe_rule(rule))));
    Ok(output::print_pairs(out, &pairs)?)
}
