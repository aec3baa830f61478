//! The language that an OIDC client asks for with `ui_locales`.
//!
//! A sign-in can lead through many pages, an identity provider and an email. A cookie carries the
//! language along, until the browser returns to the app or another app sends it here.

use std::time::Duration;

use sojourn_base::error::Result;
use sojourn_base::limits;
use sojourn_languages::Language;

use crate::oauth::request_url::parse_parameters;
use crate::server::request::is_unsafe;
use crate::server::response;
use crate::{HttpResponse, Request, Viewer, WebSettings};

/// The language of the app that has sent this request, or whose sign-in is under way.
pub(super) fn find_language(
    request: &Request,
    settings: &WebSettings,
) -> Option<&'static Language> {
    if !matches!(&*request.path, "/oauth/authorize" | "/oauth/logout") {
        return settings
            .languages
            .find(request.cookie(settings.app_language_cookie)?);
    }
    let fields = if is_unsafe(&request.method) {
        parse_parameters(&request.body)
    } else {
        parse_parameters(request.query.as_bytes())
    };
    settings
        .languages
        .find_first(fields.ok()?.raw("ui_locales"))
}

/// Keeps the app's language for the next pages, unless this response returns to the app.
pub(crate) fn remember(
    response: HttpResponse,
    viewer: &Viewer<'_>,
    returns_to_app: bool,
) -> Result<HttpResponse> {
    let Viewer {
        request, settings, ..
    } = viewer;
    let name = settings.app_language_cookie;
    let is_needed = !returns_to_app && settings.languages.has_choice();
    let (tag, lifetime) = match find_language(request, settings).filter(|_| is_needed) {
        Some(language) => (language.tag, limits::APP_LANGUAGE_LIFETIME),
        None if request.has_cookie(name) => ("", Duration::ZERO),
        None => return Ok(response),
    };
    response::set_step_cookie(response, settings, name, tag, lifetime)
}
