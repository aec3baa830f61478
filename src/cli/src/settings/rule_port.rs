//! The port in a rule's target: rules ignore it, so one for `git.example.com:9100` would change the app on port 443.

use serde_json::Value as Json;
use sojourn_base::config::{Member, RuleScope, SettingsProblem, Target};
use sojourn_control::protocol::SettingsView;

/// Refuses a target with a port if its host has apps, and all of them are on other ports.
pub(super) fn check_port(typed: &str, settings: &SettingsView) -> Result<(), SettingsProblem> {
    let Some(port) = find_port(typed) else {
        return Ok(());
    };
    let host = Target::parse(typed)?.scope;
    let urls = list_app_urls(&host, settings);
    if urls.is_empty() || urls.iter().any(|url| port_of_url(url) == port) {
        return Ok(());
    }
    Err(SettingsProblem::new(
        format!("rules ignore ports, so this one would also apply to the app at {host}"),
        format!(
            "give the service on port {port} a host of its own, or leave out the port to set the rule for all ports"
        ),
    ))
}

/// The URLs and callbacks by which apps cover this host.
fn list_app_urls<'a>(host: &RuleScope, settings: &'a SettingsView) -> Vec<&'a str> {
    let mut urls = Vec::new();
    for setting in &settings.values {
        match (setting.key.member(), &setting.value) {
            (Some(Member::AppUrl), Json::String(url)) => urls.push(url.as_str()),
            (Some(Member::AppCallbacks), Json::Array(callbacks)) if !host.is_loopback() => {
                urls.extend(callbacks.iter().filter_map(Json::as_str));
            }
            _ => {}
        }
    }
    urls.retain(|url| Target::parse(find_authority(url)).is_ok_and(|site| site.scope == *host));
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
    let rest = place.split_once("://").map_or(place, |(_, rest)| rest);
    rest.split_once('/').map_or(rest, |(start, _)| start)
}
