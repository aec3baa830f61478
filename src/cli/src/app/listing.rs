//! `sojourn app list` and `sojourn app show`.

use std::collections::BTreeMap;
use std::io::Write;

use serde::Serialize;
use serde_json::Value as Json;
use sojourn_base::backend_rights::UsersRight;
use sojourn_base::config::{Collection, Member};
use sojourn_control::protocol::{
    AppDetails, AppSelection, AppView, ClusterFinding, ClusterReport, UpstreamOnNode,
    UpstreamReport,
};
use sojourn_control::{AppRequest, ClusterRequest};

use super::profile::{app_not_found, describe_entry, describe_rule, describe_sources, list_views};
use super::redis::find_use;
use super::webhook::describe_queue;
use crate::terminal::output::{self, format_time};
use crate::{CommonArgs, Failure};

const HEADER: [&str; 9] = [
    "NAME",
    "PREFIX",
    "USES",
    "SHARE",
    "CREATED",
    "CALLBACKS",
    "URL",
    "MAY ENTER",
    "",
];

/// An app as both commands print it.
#[derive(Serialize)]
struct ShownApp {
    #[serde(flatten)]
    app: AppView,
    /// `None` for an app that is only behind a proxy. Its `name` and `rotating` replace the equal ones of `app`.
    #[serde(flatten)]
    details: Option<AppDetails>,
    title: String,
    url: String,
    /// Text for one, and a list for several.
    #[serde(skip_serializing_if = "Option::is_none")]
    upstream: Option<Json>,
    #[serde(skip_serializing_if = "String::is_empty")]
    via: String,
    /// Only `show` asks all nodes for these and for `findings`.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    upstreams: Vec<UpstreamOnNode>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    findings: Vec<ClusterFinding>,
}

impl ShownApp {
    fn new(app: AppView, details: Option<AppDetails>) -> Self {
        let upstream = app.settings.get(Member::AppUpstream.name());
        Self {
            title: app.text(Member::AppTitle).to_owned(),
            url: app.text(Member::AppUrl).to_owned(),
            upstream: upstream.filter(|value| **value != "").cloned(),
            via: app.text(Member::AppVia).to_owned(),
            upstreams: Vec::new(),
            findings: Vec::new(),
            app,
            details,
        }
    }

    fn into_row(self) -> Vec<String> {
        let mut row = self.details.map_or_else(
            || {
                let mut row = vec![self.app.name.clone()];
                row.resize(6, String::new());
                row.push("behind a proxy".to_owned());
                row
            },
            app_row,
        );
        let upstreams = self.app.describe_upstreams();
        if let Some(remarks) = row.last_mut().filter(|_| !upstreams.is_empty()) {
            if !remarks.is_empty() {
                remarks.push_str(", ");
            }
            remarks.push_str("upstream ");
            remarks.push_str(&upstreams);
        }
        row.splice(6..6, [self.url, describe_entry(&self.app)]);
        row
    }
}

/// The selected apps by name. Those that are only behind a proxy come last.
fn load_apps(common: &CommonArgs, selection: AppSelection) -> Result<Vec<ShownApp>, Failure> {
    let details: Vec<AppDetails> = common.call_node(AppRequest::List)?;
    let details = details.into_iter().map(|app| (app.name.clone(), app));
    let mut details: BTreeMap<String, AppDetails> = details.collect();
    let mut apps = Vec::new();
    for view in list_views(common, selection)? {
        let own = details.remove(&view.name);
        apps.push(ShownApp::new(view, own));
    }
    apps.sort_by_key(|app| app.details.is_none());
    Ok(apps)
}

pub(super) fn print_apps(
    common: &CommonArgs,
    json: bool,
    out: &mut dyn Write,
) -> Result<(), Failure> {
    if json {
        let apps = load_apps(common, AppSelection::All)?;
        output::print_list(out, json, [Ok(apps)], &HEADER, ShownApp::into_row)?;
    } else {
        let apps = load_apps(common, AppSelection::AllWithoutRules)?;
        let rows = apps.into_iter().map(ShownApp::into_row).collect();
        output::print_filled_columns(out, &HEADER, rows)?;
    }
    Ok(())
}

fn app_row(app: AppDetails) -> Vec<String> {
    let uses_redis = app.uses_redis();
    let two_secrets = if app.has_password() {
        "has two passwords"
    } else {
        "has two client secrets"
    };
    let prefixes = app.prefix_list();
    let oauth = app.oauth.unwrap_or_default();
    let rights = [
        (app.has_namespace, "has a namespace"),
        (app.may_sign_in, "may sign in"),
        (app.sees_sessions, "sees sessions"),
        (oauth.signs_people_in(), "uses OpenID Connect"),
        (oauth.device, "uses the device flow"),
        (oauth.machine, "machine"),
        (oauth.backend.users == UsersRight::Read, "reads users"),
        (oauth.backend.users == UsersRight::Manage, "manages users"),
        (oauth.backend.own_form, "has its own sign-in form"),
        (!oauth.logout_url.is_empty(), "has a logout URL"),
        (oauth.gets_usernames, "gets user names"),
        (oauth.always_gets_groups, "always gets groups"),
        (oauth.public, "public"),
        (oauth.may_read_tokens, "reads tokens of providers"),
        (app.rotating, two_secrets),
    ];
    let rights: Vec<&str> = rights
        .iter()
        .filter(|(has_right, _)| *has_right)
        .map(|(_, name)| *name)
        .collect();
    let (used, share) = if uses_redis {
        (
            indicatif::BinaryBytes(app.used_bytes).to_string(),
            format!("{} %", app.share),
        )
    } else {
        (String::new(), String::new())
    };
    vec![
        app.name,
        prefixes,
        used,
        share,
        format_time(app.created_at),
        oauth.callbacks.join(" "),
        rights.join(", "),
    ]
}

pub(super) fn print_app(
    common: &CommonArgs,
    name: &str,
    json: bool,
    out: &mut dyn Write,
) -> Result<(), Failure> {
    let mut apps = load_apps(common, AppSelection::Named(name.to_owned()))?.into_iter();
    let mut shown = apps
        .find(|shown| shown.app.name == name)
        .ok_or_else(app_not_found)?;
    shown.upstreams = list_states(common, &shown.app)?;
    shown.findings = list_findings(common, &shown.app)?;
    if json {
        return Ok(output::print_json(out, &shown)?);
    }
    let ShownApp {
        app,
        details,
        upstreams,
        findings,
        ..
    } = shown;
    let mut pairs = vec![("name", app.name.clone())];
    for key in Collection::Apps.of(name).members() {
        let value = app
            .settings
            .get(key.field())
            .filter(|value| **value != key.show(None));
        let text = value.map(|value| {
            value
                .as_str()
                .map_or_else(|| value.to_string(), str::to_owned)
        });
        pairs.extend(text.map(|text| (key.field(), text)));
    }
    pairs.extend(upstreams.iter().map(|state| ("state", state.to_string())));
    if let Some(details) = details.filter(AppDetails::uses_redis) {
        let redis_use = find_use(common, name);
        pairs.extend(redis_use.map(|found| ("redis address", found.address)));
        let used = indicatif::BinaryBytes(details.used_bytes);
        let memory = format!(
            "{used}; it may use {} % of sessions.memory_max",
            details.share
        );
        pairs.push(("memory", memory));
    }
    for finding in findings {
        pairs.extend([("status", finding.message), ("hint", finding.hint)]);
    }
    pairs.extend(app.webhook.iter().flat_map(describe_queue));
    if app.has_entry() {
        pairs.push(("may enter", describe_entry(&app)));
        pairs.push(("decided by", app.decided_by.join(" and ")));
    }
    if app.owned_by_file {
        pairs.push(("owned by", "a configuration file".to_owned()));
    }
    pairs.extend(
        describe_sources(&app.from)
            .into_iter()
            .map(|source| ("source", source)),
    );
    pairs.extend(app.exempt.iter().map(|page| ("exempt", page.clone())));
    pairs.extend(app.rules.iter().map(|rule| ("rule", describe_rule(rule))));
    Ok(output::print_pairs(out, &pairs)?)
}

/// Empty if the app has no upstream.
fn list_states(common: &CommonArgs, app: &AppView) -> Result<Vec<UpstreamOnNode>, Failure> {
    if app.route().is_none() {
        return Ok(Vec::new());
    }
    let report: UpstreamReport = common.call_node(AppRequest::Upstreams {
        name: app.name.clone(),
        applied_min: 0,
    })?;
    Ok(report.states)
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
