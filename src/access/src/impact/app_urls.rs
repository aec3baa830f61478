//! App URLs: finds the URLs that do not cover the pages that their author has in mind.
//!
//! An app's URL is a path prefix. `/db/index.php` covers only that page, and `/admin/*` is no prefix at all.

use sojourn_base::config::{AppConfig, SettingsProblem, Target};
use sojourn_base::error::Result;

use super::Change;
use crate::entries::{is_behind_proxy, target_of_url};
use crate::{AccessEntries, EditKind, invalid_setting, split_web_uri};

/// The file extensions of pages. Not every dot marks one: `/api/v1.2` is a folder.
const PAGE_EXTENSIONS: [&str; 15] = [
    "action", "asp", "aspx", "cfm", "cgi", "do", "htm", "html", "jsf", "jsp", "php", "pl", "py",
    "shtml", "xhtml",
];

/// Warns of the URLs in a file that are a page, or that no rule can name.
pub fn list_url_problems(entries: &AccessEntries) -> Vec<SettingsProblem> {
    let apps = entries.apps.iter().filter(|app| is_behind_proxy(app));
    apps.filter_map(|app| describe_invalid_path(app).or_else(|| describe_page(app)))
        .collect()
}

/// Refuses a new URL whose path no rule can name, and returns a warning for each one that is a page.
pub(super) fn check(change: &Change<'_>, entries: &AccessEntries) -> Result<Vec<String>> {
    let is_founding = change.intent.kind == EditKind::File && change.old_values.is_empty();
    let may_refuse = !is_founding && change.intent.kind != EditKind::Undo;
    let mut warnings = Vec::new();
    for app in entries.apps.iter().filter(|app| is_behind_proxy(app)) {
        let earlier = change.before.app(&app.name);
        if earlier.is_some_and(|old| old.url == app.url) {
            continue;
        }
        match describe_invalid_path(app) {
            Some(problem) if may_refuse => return Err(invalid_setting("url", problem)),
            Some(problem) => warnings.push(problem.to_string()),
            None => warnings.extend(describe_page(app).as_ref().map(ToString::to_string)),
        }
    }
    Ok(warnings)
}

/// With such a path, the app is treated as if its URL were the host.
fn describe_invalid_path(app: &AppConfig) -> Option<SettingsProblem> {
    if target_of_url(app).is_some_and(|url| !url.path.is_empty()) {
        return None;
    }
    let (host, path) = split_web_uri(&app.url)?;
    Target::parse(host).ok()?;
    let problem = Target::parse(&format!("{host}{path}")).err()?;
    let message = format!(
        "access rules cannot name the path {path} of the app {}, so the app would cover its whole host",
        app.name
    );
    Some(SettingsProblem::new(message, problem.hint))
}

fn describe_page(app: &AppConfig) -> Option<SettingsProblem> {
    let url = target_of_url(app)?;
    let (folder, page) = url.path.rsplit_once('/')?;
    let (_, extension) = page.rsplit_once('.')?;
    if !PAGE_EXTENSIONS.contains(&extension.to_ascii_lowercase().as_str()) {
        return None;
    }
    let name = &app.name;
    let folder = format!("{}{folder}/", url.scope);
    Some(SettingsProblem::new(
        format!(
            "the URL of the app {name} is a single page, so its groups may not protect the other pages in {folder}"
        ),
        format!("give the app the URL of its folder, {folder}"),
    ))
}
