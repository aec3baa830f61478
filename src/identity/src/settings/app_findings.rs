//! App findings: warns if a change gives an app more rights, or less protection, than its author may
//! expect.

use std::collections::{BTreeMap, BTreeSet};

use sojourn_access::{AccessEntries, Enforcer};
use sojourn_base::backend_rights::UsersRight;
use sojourn_base::config::{AppConfig, Config, ValueKey};
use sojourn_store::state::Entries;

use crate::apps::is_overlapping;
use crate::settings_store::{Draft, FindingKind, SettingsFinding};

/// Most apps that one warning names.
const NAMED_APPS_MAX: usize = 10;

/// Lists the warnings about apps for a change of `keys` that turns the `earlier` settings into `config`.
pub(super) fn list(
    earlier: &Config,
    config: &Config,
    draft: &Draft,
    keys: &BTreeSet<ValueKey>,
    entries: &Entries,
) -> Vec<SettingsFinding> {
    let earlier_apps: BTreeMap<&String, &AppConfig> =
        earlier.apps.iter().map(|app| (&app.name, app)).collect();
    let mut findings = Vec::new();
    for app in &config.apps {
        let old = earlier_apps.get(&app.name).copied();
        if sees_sessions(app, config) && !old.is_some_and(|old| sees_sessions(old, earlier)) {
            let prefixes = app.connection.prefixes.join(" ");
            findings.push(SettingsFinding::of_session_access(
                &app.name,
                &prefixes,
                app.connection.may_sign_in,
            ));
        }
        if old.is_none_or(|old| old.connection.prefixes != app.connection.prefixes) {
            findings.extend(warn_of_star(app));
        }
        findings.extend(old.and_then(|old| warn_of_other_keys(old, app)));
        findings.extend(warn_of_evictions(old, app));
        if old.is_some_and(|old| app.connection.share < old.connection.share) {
            findings.extend(warn_of_full_share(app, entries));
        }
        if Enforcer::of_app(app) == Enforcer::App {
            let was_enforced = old.is_some_and(|old| Enforcer::of_app(old) == Enforcer::Sojourn);
            if was_enforced || is_restricted(&app.name, draft, keys) {
                findings.push(warn_that_app_decides(&app.name));
            }
        }
        if old.is_none_or(|old| old.url != app.url || old.route.is_none()) {
            findings.extend(warn_of_port(app, config));
        }
    }
    findings
}

/// Warns of each app that newly keeps its sessions at an edge site. `is_site` is asked for the ID of a node.
pub(super) fn warn_of_outages(
    earlier: &Config,
    config: &Config,
    draft: &Draft,
    is_site: impl Fn(u64) -> bool,
) -> Vec<SettingsFinding> {
    let mut findings = Vec::new();
    for app in config.apps.iter().filter(|app| app.connection.uses_redis()) {
        let node = draft.record.via_nodes.get(&app.name);
        let Some(via) = app
            .via()
            .filter(|_| node.is_some_and(|node| is_site(*node)))
        else {
            continue;
        };
        let old = earlier.apps.iter().find(|old| old.name == app.name);
        let old_via = old
            .filter(|old| old.connection.uses_redis())
            .and_then(AppConfig::via);
        if old_via.is_some_and(|old| old.name == via.name) {
            continue;
        }
        let message = format!(
            "{} stops in an outage of the uplink: while {} is cut off, its Redis port is closed",
            app.name, via.name
        );
        let hint = "keep its sessions in a separate node at the site: see \"Apps with server-side sessions\" in \
                    docs/operate/edge-site.md";
        findings.push(SettingsFinding::new(
            FindingKind::SessionsNeedUplink,
            message,
            hint,
        ));
    }
    findings
}

/// Warns of each app that can newly create approved accounts, and names the other apps that these open.
/// `entries` are those of `config`.
pub(super) fn warn_of_approved_customers(
    earlier: &Config,
    config: &Config,
    entries: &AccessEntries,
) -> Vec<SettingsFinding> {
    let known = list_approving_apps(earlier);
    let mut apps = list_approving_apps(config);
    apps.retain(|app| !known.contains(app));
    if apps.is_empty() {
        return Vec::new();
    }
    let without_groups = list_apps_without_groups(entries);
    let mut findings = Vec::new();
    for app in apps {
        let mut others = without_groups.clone();
        others.retain(|other| *other != app);
        if others.is_empty() {
            continue;
        }
        let message = format!(
            "users.auto_approve approves the accounts that {app} creates, so they can also open {}",
            join_names(&others)
        );
        let hint = "limit what is not meant for them to a group, as with `sojourn app set NAME --allow GROUP`";
        findings.push(SettingsFinding::new(
            FindingKind::UnsafeValue,
            message,
            hint,
        ));
    }
    findings
}

/// The names of the apps that can create approved accounts.
fn list_approving_apps(config: &Config) -> Vec<&str> {
    if !config.users.auto_approve {
        return Vec::new();
    }
    let apps = config.apps.iter();
    apps.filter(|app| app.connection.backend.users == UsersRight::Manage)
        .map(|app| app.name.as_str())
        .collect()
}

/// The names of the apps that need a sign-in, but no group.
fn list_apps_without_groups(entries: &AccessEntries) -> Vec<&str> {
    let mut names = Vec::new();
    for app in &entries.apps {
        let Some(ruling) = entries.rule_on_app(&app.name) else {
            continue;
        };
        let audience = ruling.audience().to_view();
        if audience.groups.is_empty() && !audience.public {
            names.push(app.name.as_str());
        }
    }
    names
}

fn join_names(names: &[&str]) -> String {
    match names.split_at_checked(NAMED_APPS_MAX) {
        Some((named, rest)) if !rest.is_empty() => {
            format!("{} and {} more", named.join(", "), rest.len())
        }
        _ => names.join(", "),
    }
}

fn sees_sessions(app: &AppConfig, config: &Config) -> bool {
    let sessions = config.sessions.prefix.as_bytes();
    let mut prefixes = app.connection.prefixes.iter();
    prefixes.any(|prefix| is_overlapping(prefix.as_bytes(), sessions))
}

/// Warns if an app moves between prefixes and a namespace, because its keys stay behind.
fn warn_of_other_keys(old: &AppConfig, app: &AppConfig) -> Option<SettingsFinding> {
    let keeps_redis = old.connection.uses_redis() && app.connection.uses_redis();
    if !keeps_redis || old.connection.has_namespace == app.connection.has_namespace {
        return None;
    }
    let message = format!(
        "{} no longer sees the keys that it has written, so its users are signed out",
        app.name
    );
    let mut hint =
        "the keys are kept, and `sojourn settings undo` gives them back to the app".to_owned();
    if app.connection.has_namespace && !app.connection.has_sojourn_users {
        hint += "; if its sessions name users of Sojourn, add --sojourn-users, or a password reset no longer revokes them";
    }
    Some(SettingsFinding::new(
        FindingKind::UnsafeValue,
        message,
        hint,
    ))
}

/// Warns if more keys are a cache than before. Sojourn cannot tell which of them the app can compute again.
fn warn_of_evictions(old: Option<&AppConfig>, app: &AppConfig) -> Option<SettingsFinding> {
    let old = old.map(|old| &old.connection);
    let mut places = Vec::new();
    for prefix in &app.connection.cache_prefixes {
        if old.is_none_or(|old| !old.cache_prefixes.contains(prefix)) {
            places.push(format!("under {prefix}"));
        }
    }
    for number in &app.connection.cache_databases {
        if old.is_none_or(|old| !old.cache_databases.contains(number)) {
            places.push(format!("in database {number}"));
        }
    }
    if places.is_empty() {
        return None;
    }
    let message = format!(
        "when memory is short, the oldest strings and hashes of {} {} are evicted; that includes locks, job hashes \
         and sessions that Sojourn does not recognise",
        app.name,
        places.join(" and ")
    );
    let hint = "keep locks and queues outside the cache, and name unrecognised sessions with --session-prefix, \
                which wins over it";
    Some(SettingsFinding::new(
        FindingKind::UnsafeValue,
        message,
        hint,
    ))
}

/// Warns if the keys of an app that cannot be evicted already fill its share.
fn warn_of_full_share(app: &AppConfig, entries: &Entries) -> Option<SettingsFinding> {
    let mut records = entries.apps().into_iter();
    let keys = records.find(|record| record.name == app.name)?.keys;
    let used_bytes = entries.bytes_used_by_app(&keys);
    let kept_bytes = used_bytes.saturating_sub(entries.cached_bytes_of(&keys));
    if kept_bytes < entries.memory_max() / 100 * u64::from(app.connection.share) {
        return None;
    }
    let message = format!(
        "{} already uses more than this memory limit, so it can store no new sessions",
        app.name
    );
    let hint = "raise its memory limit, or sessions.memory_max";
    Some(SettingsFinding::new(
        FindingKind::UnsafeValue,
        message,
        hint,
    ))
}

/// In an ACL of Redis, `shop:*` is a pattern.
fn warn_of_star(app: &AppConfig) -> Option<SettingsFinding> {
    let prefixes = &app.connection.prefixes;
    let prefix = prefixes.iter().find(|prefix| prefix.ends_with('*'))?;
    let message = format!(
        "a prefix is no pattern: {} can use only keys that begin with {prefix}, including the star",
        app.name
    );
    Some(SettingsFinding::new(
        FindingKind::UnsafeValue,
        message,
        "remove the star",
    ))
}

/// Whether the change restricts the app `name`: sets its groups or options, or takes somebody's access
/// away.
fn is_restricted(name: &str, draft: &Draft, keys: &BTreeSet<ValueKey>) -> bool {
    let mut own = keys
        .iter()
        .filter(|key| key.is_own_access() && key.name() == name);
    let mut changes = draft.access.iter().flat_map(|report| &report.changes);
    // a new app without groups stores an empty list, which restricts nobody
    let restricts = |key: &ValueKey| {
        let list = draft.values.texts(key);
        draft.values.contains(key) && list.is_none_or(|items| !items.is_empty())
    };
    own.any(restricts) || changes.any(|change| change.closes && change.app() == Some(name))
}

fn warn_that_app_decides(name: &str) -> SettingsFinding {
    let caveat = Enforcer::App.caveat().unwrap_or_default();
    let message = format!("groups and conditions keep nobody out of {name}: {caveat}");
    let hint = "give the app an upstream, so that Sojourn is its proxy, or check the user's groups in its code";
    SettingsFinding::new(FindingKind::AppDecides, message, hint)
}

/// Warns if the URL of an app behind the built-in proxy has a port on which Sojourn does not listen.
/// Skipped if that URL or `public_url` has a DNS name, since a load balancer may then forward any port.
fn warn_of_port(app: &AppConfig, config: &Config) -> Option<SettingsFinding> {
    let route = app.route.as_ref()?;
    let public_url = &config.public_url;
    let port = public_url.port();
    let is_served = [port, config.web.listen.port()].contains(&route.origin.port());
    if is_served || route.origin.has_dns_name() || public_url.has_dns_name() {
        return None;
    }
    let scheme = if public_url.is_https() {
        "https"
    } else {
        "http"
    };
    let url = format!("{scheme}://{}:{port}{}", route.origin.host(), route.path);
    let message = format!(
        "{} does not lead to Sojourn, which is on port {port}",
        app.url
    );
    let hint = format!(
        "run `sojourn app set {} --url {url}`, then open {url}",
        app.name
    );
    Some(SettingsFinding::new(FindingKind::WrongPort, message, hint))
}
