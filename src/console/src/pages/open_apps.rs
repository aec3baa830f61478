//! Open apps: the titles for the warning that people may still be signed in to some apps.
//!
//! After a deletion or a change of several people, the list cannot look these apps up. So the
//! redirect carries their names.

use sojourn_web::WebContext;
use sojourn_web::server::form::Form;

use super::settings_frame::with_query;

const PARAMETER: &str = "open";

/// For the accounts with these ids.
pub(super) async fn load_titles(context: &WebContext, ids: &[String]) -> Vec<String> {
    let names = context.identity.open_apps.find_open_apps(ids).await;
    to_titles(context, names)
}

pub(super) fn add_to_url(url: &str, names: &[String]) -> String {
    if names.is_empty() {
        return url.to_owned();
    }
    with_query(url, PARAMETER, &names.join(","))
}

/// Ignores unknown names, so that a link cannot put its own words on the page.
pub(super) fn read_titles(context: &WebContext, query: &Form) -> Vec<String> {
    let mut names = context.identity.open_apps.list_possibly_open_apps();
    names.retain(|name| query.raw(PARAMETER).split(',').any(|it| it == name));
    to_titles(context, names)
}

pub(super) fn to_titles(context: &WebContext, mut names: Vec<String>) -> Vec<String> {
    for name in &mut names {
        let app = context.settings.apps.iter().find(|app| app.name == *name);
        if let Some(app) = app {
            name.clone_from(&app.title);
        }
    }
    names
}
