//! Destination: names the service that a user is signing in to.

use super::redirect::other_service;
use crate::authz::arrival_url::final_page;
use crate::oauth::request_url::{RESTART_PATH, parse_authorization, parse_query_of};
use crate::start::titles::{find_title_by_url, title_of_app};
use crate::{WebContext, WebSettings};

/// The service at which people continue after they sign in, for the page that they see before:
/// the title of an app, or else its host or its name. `None` if they stay here.
pub(crate) async fn find_service(context: &WebContext, next: &str) -> Option<String> {
    if let Some(host) = other_service(next, &context.settings) {
        let title = find_title_by_url(&context.settings.apps, &final_page(next));
        return Some(title.unwrap_or(host).to_owned());
    }
    let fields = parse_authorization(next).or_else(|| parse_query_of(RESTART_PATH, next))?;
    let identity = &context.identity;
    // without a leader, the page is shown without the name
    let app = identity.apps.find_oauth_app(fields.raw("client_id")).await;
    match app.ok()? {
        Some(app) => Some(title_of_app(&context.settings.apps, &app.name)),
        None => Some(
            identity
                .agents
                .find_resource(fields.raw("resource"))?
                .host(),
        ),
    }
}

/// The host at which people continue, if [`find_service`] names an app's title instead.
pub(crate) fn find_titled_host(settings: &WebSettings, next: &str) -> Option<String> {
    find_title_by_url(&settings.apps, &final_page(next))?;
    other_service(next, settings).map(str::to_owned)
}

/// The title of the app at which people continue. Unlike a host, it always comes from the settings.
pub(super) fn find_app_title<'a>(settings: &'a WebSettings, next: &str) -> Option<&'a str> {
    let Some(fields) = parse_query_of(RESTART_PATH, next) else {
        return find_title_by_url(&settings.apps, &final_page(next));
    };
    let app = settings
        .apps
        .iter()
        .find(|app| app.name == fields.raw("client_id"))?;
    Some(&app.title)
}
