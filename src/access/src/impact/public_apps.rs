//! Public apps: refuses a change that makes an app public unless its author has said so.
//!
//! Inside a public site, an app at `/api/reports` needs a sign-in only because it inherits the groups of the app at
//! `/api`. Whatever takes these away would open it: a file without `api`, an undo, or a command for `api`.
//! A file without `api` would also open `/api` itself, where its service may still be running.
//! A new app without groups at `/stats` would be public from the start.
//!
//! Only a public rule for the app's own URL says that it is meant to be public. The rule for the site does not.

use std::collections::{BTreeMap, BTreeSet};

use sojourn_base::config::{
    AppConfig, Collection, SettingValues, SettingsProblem, Target, ValueKey,
};
use sojourn_base::error::Result;

use super::Snapshot;
use super::upstreams::share_server;
use crate::edit::{EditKind, Intent};
use crate::entries::{is_behind_proxy, target_of_url};
use crate::table::Table;
use crate::table::rows::list_covering;
use crate::{AccessRules, AccessTarget, OTHER_METHOD, Routing, invalid_setting};

/// The method of CORS preflight requests. They have no credentials, so one public rule serves all apps of a host.
const PREFLIGHT: &str = "OPTIONS";

/// A change of the settings, and what its author has entered.
pub(super) struct Change<'a> {
    pub intent: &'a Intent,
    /// The settings as admins wrote them, before and after the change.
    pub old_values: &'a SettingValues,
    pub values: &'a SettingValues,
}

/// A page of an app, and where that page was before the change.
struct Page {
    now: Target,
    earlier: Target,
}

/// Refuses the change if a new app, or a page of an existing one, needs no sign-in, and nobody asked for that.
pub(super) fn check(
    before: &Snapshot<'_>,
    after: &Snapshot<'_>,
    change: &Change<'_>,
) -> Result<()> {
    if !after.values.rules().any(|(_, row)| row.is_public()) {
        return Ok(());
    }
    let mut methods = BTreeSet::from([OTHER_METHOD]);
    for (target, _) in before.values.rules().chain(after.values.rules()) {
        methods.extend(target.methods.iter().map(String::as_str));
    }
    let covered = map_covered_pages(before);
    let list_unasked = |page: &Page| {
        let mut opened = page.list_opened(&methods, before, after);
        opened.retain(|request| !change.has_public_rule_for(request));
        opened
    };
    for app in after.apps.iter().filter(|app| is_behind_proxy(app)) {
        if change.adds_service(app, before)
            && let Some(request) = find_unasked_request(app, &after.rules, change.values)
        {
            return Err(invalid_setting("", describe_new(app, &request, change)));
        }
        for page in list_pages(app, before, &covered) {
            let mut opened = list_unasked(&page).into_iter();
            if let Some(request) = opened.find(|request| !change.names(app, request, before)) {
                return Err(invalid_setting("", describe_refusal(app, &request, change)));
            }
        }
    }
    // a command keeps the rule for an app's former URL, or names that URL
    if change.intent.kind != EditKind::Command {
        for (name, url) in list_vacated(before, after) {
            if let Some(request) = list_unasked(&Page::staying_at(url)).first() {
                return Err(invalid_setting("", describe_vacated(name, request, change)));
            }
        }
    }
    Ok(())
}

/// Warns of each app that is public only because of the site around it. `table` was computed from `values`.
///
/// A change cannot add such an app, but a cluster can have it from its first file or from an earlier version.
pub fn list_unasked_public_apps(table: &Table, values: &SettingValues) -> Vec<SettingsProblem> {
    if !values.rules().any(|(_, rule)| rule.is_public()) {
        return Vec::new();
    }
    let rules = table.rules();
    let mut problems = Vec::new();
    for app in &table.apps {
        if let Some(request) = find_unasked_request(app, &rules, values) {
            let name = &app.name;
            problems.push(SettingsProblem::new(
                format!("the app {name} is public, because it has no groups and a public rule covers {request}"),
                suggest_lines(name, &request),
            ));
        }
    }
    problems
}

/// A request for the app's URL that needs no sign-in, although `values` have no public rule for exactly that URL.
pub fn find_unasked_request(
    app: &AppConfig,
    rules: &AccessRules,
    values: &SettingValues,
) -> Option<Target> {
    let url = target_of_url(app).filter(|_| is_behind_proxy(app))?;
    let mut methods = BTreeSet::from([OTHER_METHOD]);
    rules.list_named(&url.scope.to_string(), &mut BTreeSet::new(), &mut methods);
    methods
        .into_iter()
        .filter(|method| *method != PREFLIGHT && is_public(rules, &url, method))
        .map(|method| request_for(&url, method))
        .find(|request| !find_public_rule(request, values).is_some_and(|rule| is_at(rule, request)))
}

fn request_for(page: &Target, method: &str) -> Target {
    let mut request = page.clone();
    if method != OTHER_METHOD {
        request.methods.push(method.to_owned());
    }
    request
}

/// The most specific public rule that covers a request.
fn find_public_rule<'a>(request: &Target, values: &'a SettingValues) -> Option<&'a Target> {
    let mut covering = list_covering(request, values).into_iter();
    Some(covering.find(|rule| rule.policy.is_public())?.target)
}

impl Page {
    fn staying_at(target: Target) -> Self {
        Self {
            now: target.clone(),
            earlier: target,
        }
    }

    /// The requests for this page that needed a sign-in before the change, and need none after it.
    fn list_opened(
        &self,
        methods: &BTreeSet<&str>,
        before: &Snapshot<'_>,
        after: &Snapshot<'_>,
    ) -> Vec<Target> {
        let mut requests = Vec::new();
        for &method in methods {
            if is_public(&after.rules, &self.now, method)
                && !is_public(&before.rules, &self.earlier, method)
            {
                requests.push(request_for(&self.now, method));
            }
        }
        requests
    }
}

/// The URLs that apps have left, now or earlier, and at which a proxy may still reach their services.
fn list_vacated<'a>(before: &'a Snapshot<'_>, after: &Snapshot<'_>) -> Vec<(&'a str, Target)> {
    let mut vacated = Vec::new();
    for app in before.apps.iter().filter(|app| is_behind_proxy(app)) {
        if let Some(url) = target_of_url(app)
            && is_still_served(app, &url, after)
        {
            vacated.push((app.name.as_str(), url));
        }
    }
    for app in before.table.hosts.values().flatten() {
        if app.is_removed && !app.access.is_client && !app.access.is_routed_by_path {
            vacated.push((app.name.as_str(), app.url.clone()));
        }
    }
    let occupied = map_covered_pages(after);
    vacated.retain(|(_, url)| !occupied.contains_key(&to_lowercase(url)));
    vacated
}

/// Only the built-in proxy knows where a request for an app's former `url` goes now.
fn is_still_served(app: &AppConfig, url: &Target, after: &Snapshot<'_>) -> bool {
    let Some(route) = &app.route else {
        return true;
    };
    let host = url.scope.to_string();
    let probe = AccessTarget::probe(&host, &url.path, OTHER_METHOD);
    matches!(after.routes.find(&probe), Routing::App(outer) if share_server(route, &outer.route))
}

/// By the URL of an app in lower case: that URL, and what else the app covers there, such as its whole host.
fn map_covered_pages(snapshot: &Snapshot<'_>) -> BTreeMap<Target, BTreeSet<Target>> {
    let mut covered: BTreeMap<Target, BTreeSet<Target>> = BTreeMap::new();
    for app in snapshot.apps {
        let Some(url) = target_of_url(app) else {
            continue;
        };
        let pages = covered.entry(to_lowercase(&url)).or_default();
        let places = snapshot.table.places_of(&app.name);
        pages.extend(places.filter(|place| place.scope == url.scope).cloned());
        pages.insert(url);
    }
    covered
}

/// The pages that were `covered` at the app's URL, under whatever name, and its start page if it has moved.
fn list_pages(
    app: &AppConfig,
    before: &Snapshot<'_>,
    covered: &BTreeMap<Target, BTreeSet<Target>>,
) -> Vec<Page> {
    let Some(url) = target_of_url(app) else {
        return Vec::new();
    };
    let staying = covered.get(&to_lowercase(&url)).into_iter().flatten();
    let staying = staying.cloned().map(Page::staying_at);
    let earlier_url = before.app(&app.name).and_then(target_of_url);
    let start = earlier_url.map(|earlier| Page { now: url, earlier });
    start.into_iter().chain(staying).collect()
}

fn to_lowercase(url: &Target) -> Target {
    Target {
        path: url.path.to_ascii_lowercase(),
        ..url.clone()
    }
}

fn is_public(rules: &AccessRules, url: &Target, method: &str) -> bool {
    let host = url.scope.to_string();
    let probe = AccessTarget::probe(&host, &url.path, method);
    rules.rule_on(&probe).audience().to_view().public
}

impl Change<'_> {
    fn is_file(&self) -> bool {
        match self.intent.kind {
            EditKind::File | EditKind::Replace => true,
            EditKind::Command | EditKind::UndoLast | EditKind::UndoEarlier => false,
        }
    }

    /// Whether the change puts an app behind a proxy for the first time.
    fn adds_service(&self, app: &AppConfig, before: &Snapshot<'_>) -> bool {
        let earlier = before.app(&app.name).filter(|old| is_behind_proxy(old));
        let is_exempt = self.intent.is_first || self.intent.kind == EditKind::UndoLast;
        earlier.and_then(target_of_url).is_none() && !is_exempt
    }

    /// Whether the author has asked for this `request` to be public, by a rule for exactly this page.
    ///
    /// For a preflight request, a new rule around the page is enough.
    fn has_public_rule_for(&self, request: &Target) -> bool {
        let Some(rule) = find_public_rule(request, self.values) else {
            return false;
        };
        let old = self.old_values.policy_at(rule);
        let is_new = !old.is_some_and(|old| old.is_public());
        let is_new_for_preflight = is_new && request.methods == [PREFLIGHT];
        is_at(rule, request) || is_new_for_preflight
    }

    /// Whether the change sets or removes a setting of the app, or the rule for its URL or for all that it covers.
    fn names(&self, app: &AppConfig, url: &Target, before: &Snapshot<'_>) -> bool {
        match self.intent.kind {
            EditKind::Command | EditKind::UndoLast => {}
            // a file repeats all its apps, and an earlier change also holds what Sojourn wrote for others
            EditKind::File | EditKind::Replace | EditKind::UndoEarlier => return false,
        }
        let table = Collection::Apps.of(&app.name);
        self.intent.entered.keys().any(|key| {
            let ValueKey::Rule(rule) = key else {
                return key.table() == table;
            };
            is_at(rule, url) || before.table.places_of(&app.name).any(|place| place == rule)
        })
    }
}

/// Whether a rule is for exactly this host and path, whatever its methods.
fn is_at(rule: &Target, url: &Target) -> bool {
    rule.scope == url.scope && rule.path.eq_ignore_ascii_case(&url.path)
}

fn suggest_lines(name: &str, request: &Target) -> String {
    format!(
        "to require a sign-in, add groups to [apps.{name}], where groups = [] admits every approved user; to open it, \
         add an [[access]] rule with public = true for {request}"
    )
}

fn describe_new(app: &AppConfig, request: &Target, change: &Change<'_>) -> SettingsProblem {
    let name = &app.name;
    let message = format!(
        "the app {name} would be public, because it has no groups and a public rule covers {request}"
    );
    let hint = if change.is_file() {
        suggest_lines(name, request)
    } else {
        format!(
            "to require a sign-in, give it groups, with --allow GROUPS or --allow-everyone; to open it, first run \
             `sojourn settings allow '{request}' --public`"
        )
    };
    SettingsProblem::new(message, hint)
}

fn describe_refusal(app: &AppConfig, request: &Target, change: &Change<'_>) -> SettingsProblem {
    let name = &app.name;
    let message = format!(
        "this change would make the app {name} public: {request} would no longer need a sign-in"
    );
    let hint = if change.is_file() {
        suggest_lines(name, request)
    } else {
        format!(
            "to keep it closed, first run `sojourn app set {name} --allow GROUPS`; to open it, first run `sojourn \
             settings allow '{request}' --public`"
        )
    };
    SettingsProblem::new(message, hint)
}

fn describe_vacated(name: &str, request: &Target, change: &Change<'_>) -> SettingsProblem {
    let message = format!(
        "this change would make {request} public, where the service of the app {name} may still be running"
    );
    let hint = if change.is_file() {
        format!(
            "to keep it closed, give the file [apps.{name}] at that URL, or an [[access]] rule with groups for \
             {request}; to open it, add a rule with public = true, or run `sojourn app remove {name}` and \
             `sojourn settings unset 'access.{request}'`"
        )
    } else {
        format!(
            "to keep it closed, use `sojourn app remove` or `sojourn app set --url` instead; to open it, then run \
             `sojourn settings unset 'access.{request}'`"
        )
    };
    SettingsProblem::new(message, hint)
}
