//! The port in a rule's target: rules ignore it, so one for `git.example.com:9100` would change the app on port 443.
//!
//! A parsed [`Target`] has no port, so these checks need the text as its author has typed it.

use sojourn_access::{AccessEntries, invalid_setting};
use sojourn_base::config::{SettingsProblem, Target};
use sojourn_base::error::Result;

use super::app_names::find_named_app;

/// Runs [`check_port`] for those of the typed `keys` that name a rule.
pub(super) fn check_keys(keys: &[String], entries: &AccessEntries) -> Result<()> {
    for target in keys.iter().filter_map(|key| key.strip_prefix("access.")) {
        let unquoted = serde_json::from_str::<String>(target.trim_end_matches('.')).ok();
        check_port("place", unquoted.as_deref().unwrap_or(target), entries)?;
    }
    Ok(())
}

/// Refuses a target with a port if its host has apps, and all of them are on other ports.
pub(super) fn check_port(field: &'static str, typed: &str, entries: &AccessEntries) -> Result<()> {
    let Some(port) = find_port(typed) else {
        return Ok(());
    };
    let target = Target::parse(typed).map_err(|problem| invalid_setting(field, problem))?;
    let urls = list_app_urls(&target, entries);
    let Some(url) = urls.first() else {
        return Ok(());
    };
    if urls.iter().any(|url| port_of_url(url) == port) {
        return Ok(());
    }
    let message = format!(
        "rules ignore ports, so this would also apply to the app at {}",
        find_authority(url)
    );
    let hint = format!(
        "give the service on port {port} a host of its own, or leave out the port to change the rule for all ports"
    );
    Err(invalid_setting(field, SettingsProblem::new(message, hint)))
}

/// The URLs and callbacks by which apps cover the host of `target`, or those of the app that it names.
fn list_app_urls<'e>(target: &Target, entries: &'e AccessEntries) -> Vec<&'e str> {
    let named = find_named_app(entries, target);
    let is_at_host =
        |url: &str| Target::parse(find_authority(url)).is_ok_and(|site| site.scope == target.scope);
    let mut urls = Vec::new();
    for app in &entries.apps {
        let is_named = named.is_some_and(|named| named.name == app.name);
        let mut own = vec![app.url.as_str()];
        if !target.scope.is_loopback() {
            own.extend(app.connection.callbacks.iter().map(String::as_str));
        }
        own.retain(|url| !url.is_empty() && (is_named || is_at_host(url)));
        urls.extend(own);
    }
    urls
}

fn port_of_url(url: &str) -> u16 {
    find_port(url).unwrap_or(if url.starts_with("https://") { 443 } else { 80 })
}

fn find_port(place: &str) -> Option<u16> {
    let (_host, port) = find_authority(place).rsplit_once(':')?;
    port.parse().ok()
}

/// What stands between the scheme and the path.
fn find_authority(place: &str) -> &str {
    let with_scheme = place.split_once("://");
    let with_scheme = with_scheme.filter(|(scheme, _)| !scheme.contains('/'));
    let rest = with_scheme.map_or(place, |(_, rest)| rest);
    rest.split_once('/').map_or(rest, |(start, _)| start)
}
