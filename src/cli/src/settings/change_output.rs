//! Change output: how commands print a change of the settings, and what it does to access.

use std::io::{self, Write};

use serde_json::Value as Json;
use sojourn_base::config::{Member, Target};
use sojourn_control::protocol::{
    AccessChange, AppDetails, AppView, ChangedApp, FindingKind, SettingsChange, SettingsFinding,
    ValueChange,
};

use crate::terminal::output::{format_time, replace_control_chars};

/// Changes of access that are printed one by one.
const ACCESS_LINES_MAX: usize = 20;

pub(crate) fn describe(value: &Json) -> String {
    match value {
        Json::Null => "none".to_owned(),
        value => value.to_string(),
    }
}

pub(super) fn describe_change(ValueChange { key, before, after }: &ValueChange) -> String {
    let line = match (before, after) {
        (Json::Null, Json::Object(members)) if members.is_empty() => format!("{key}: added"),
        (Json::Object(members), Json::Null) if members.is_empty() => format!("{key}: removed"),
        // such as a `via` that now means a new node with the same name
        _ if before == after => format!("{key}: {} (set again)", describe(after)),
        _ => format!("{key}: {} (was {})", describe(after), describe(before)),
    };
    replace_control_chars(&line)
}

/// Warns if the end of a rotation has revoked a secret that was in use. `app` is from before that.
pub(crate) fn warn_of_used_secret(app: &AppDetails, is_undone: bool) {
    let used_at = if is_undone {
        app.new_secret_used_at
    } else {
        app.previous_secret_used_at
    };
    if let Some(time) = used_at.map(format_time) {
        eprintln!("warning: the revoked secret was last used at about {time}");
        eprintln!(
            "  hint: a copy of the app that still has it is refused from now on; the log names its IP address"
        );
    }
}

/// Prints on standard error who gains and who loses access, and what else is unsafe.
pub(crate) fn print_warnings(change: &SettingsChange) {
    let shown = &change.access[..change.access.len().min(ACCESS_LINES_MAX)];
    for line in shown {
        eprintln!("warning: {}", replace_control_chars(&line.to_string()));
    }
    let rest = &change.access[shown.len()..];
    if !rest.is_empty() {
        let opened = rest.iter().filter(|it| it.opens).count();
        eprintln!(
            "warning: access changes in {} more places, {opened} of which open; --json lists all",
            rest.len()
        );
    }
    change.findings.iter().for_each(print_finding);
    if !change.empty_groups.is_empty() {
        let groups = change.empty_groups.join("\", \"");
        eprintln!(
            "warning: nobody is in \"{groups}\" yet\n  hint: check the spelling, or add people with `sojourn group join`"
        );
    }
}

pub(crate) fn print_finding(finding: &SettingsFinding) {
    let label = if finding.kind == FindingKind::SessionAccess {
        "caution"
    } else if finding.is_warning() {
        "warning"
    } else {
        "note"
    };
    eprintln!("{label}: {}", replace_control_chars(&finding.message));
    if !finding.hint.is_empty() {
        eprintln!("  hint: {}", replace_control_chars(&finding.hint));
    }
}

/// Whether a change of access is just what `--allow` has asked for a new app.
pub(crate) fn is_requested(change: &AccessChange, app: &AppView) -> bool {
    let after = &change.after;
    let has_its_audience =
        !after.public && !after.has_no_people() && app.groups == Some(after.groups.concat());
    let is_own =
        change.app().or(change.device_app()) == Some(&app.name) || change.upstream().is_some();
    let is_first_opening = is_own && change.opens && change.before.is_nobody();
    let is_new_at_url = is_at_url(change, app) && (!change.opens || change.before.is_nobody());
    has_its_audience && (is_first_opening || is_new_at_url)
}

/// Removes the change at an app's URL if the change of the app itself says the same.
pub(crate) fn drop_repeated(changes: &mut Vec<AccessChange>, app: &AppView) {
    let own = changes
        .iter()
        .find(|change| change.app() == Some(&app.name));
    let Some(own) = own.cloned() else { return };
    changes.retain(|change| {
        !(is_at_url(change, app) && change.before == own.before && change.after == own.after)
    });
}

fn is_at_url(change: &AccessChange, app: &AppView) -> bool {
    target_of_url(app.text(Member::AppUrl)).is_some_and(|place| place.to_string() == change.target)
}

fn target_of_url(url: &str) -> Option<Target> {
    let (_, rest) = url.split_once("://")?;
    let (authority, path) = rest.split_once('/').unwrap_or((rest, ""));
    let host = authority.split(':').next()?;
    Target::parse(&format!("{host}/{path}")).ok()
}

pub(super) fn print_values(change: &SettingsChange, out: &mut dyn Write) -> io::Result<()> {
    print_warnings(change);
    // unsetting a password that is not set changes no value, but opens the port
    if change.values.is_empty() && change.has_finding(FindingKind::OpenRedisPort) {
        return writeln!(out, "the Redis port opens to local clients again");
    }
    if change.values.is_empty() {
        return writeln!(out, "nothing changes: the settings are so already");
    }
    let mut lines = change.values.iter().map(describe_change);
    lines.try_for_each(|line| writeln!(out, "{line}"))
}

/// Prints what a change has replaced, and how to undo it.
pub(crate) fn print_change(change: &SettingsChange, out: &mut dyn Write) -> io::Result<()> {
    print_values(change, out)?;
    print_undo_hint(change);
    Ok(())
}

pub(crate) fn print_undo_hint(change: &SettingsChange) {
    // the first settings of a cluster replace none
    if !change.values.is_empty() && change.revision > 1 {
        let number = change.revision;
        eprintln!("  hint: `sojourn settings undo {number}` takes this back");
    }
}

/// Says what is left to do if a change has put a host behind the built-in proxy.
pub(crate) fn print_dns_hint(ChangedApp { app, change, .. }: &ChangedApp) {
    let find = |member: Member| {
        let key = member.of(&app.name).to_string();
        change.values.iter().find(|value| value.key == key)
    };
    let had_none = |it: &ValueChange| it.before.is_null() || it.before == "";
    let is_new = find(Member::AppUpstream).is_some_and(had_none) || find(Member::AppUrl).is_some();
    let Some(route) = app.route().filter(|_| is_new) else {
        return;
    };
    let url = format!("{}{}", route.origin, route.path);
    let host = route.origin.host();
    if route.origin.has_dns_name() {
        eprintln!("  hint: point the DNS records of {host} at Sojourn, then open {url}");
    } else if !change.has_finding(FindingKind::WrongPort) {
        eprintln!("  hint: open {url}");
    }
}
