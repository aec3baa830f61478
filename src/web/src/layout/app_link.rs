//! App link: leads from the account pages back to the app that opened `/account?next=URL`.
//!
//! A cookie keeps the URL across tabs, forms and re-authentication. It is validated whenever it is read.

use percent_encoding::{NON_ALPHANUMERIC, percent_decode_str, utf8_percent_encode};
use serde::Serialize;
use sojourn_base::error::Result;
use sojourn_base::limits;

use crate::account::paths::PROFILE_PATH;
use crate::server::response;
use crate::signin::redirect::{fit_link, other_service, validate_own_page, validate_redirect};
use crate::start::titles::{find_title_by_url, is_origin_of_app};
use crate::url_origin::origin_of;
use crate::{HttpResponse, Request, WebSettings};

#[derive(Debug, Clone, Serialize)]
pub(crate) struct AppLink {
    url: String,
    /// The app's title, or else its host.
    title: String,
}

impl AppLink {
    /// The link for the page that answers this request.
    pub(crate) fn find(request: &Request, settings: &WebSettings) -> Option<Self> {
        let next = read_query(request).or_else(|| {
            let kept = request.cookie(&cookie_name(settings))?;
            Some(percent_decode_str(kept).decode_utf8().ok()?.into_owned())
        })?;
        let url =
            validate_redirect(&next, settings).or_else(|| validate_app_url(&next, settings))?;
        let host = other_service(&url, settings)?;
        let title = find_title_by_url(&settings.apps, &url)
            .unwrap_or(host)
            .to_owned();
        Some(Self { url, title })
    }

    /// Keeps the URL of this request's query for the next pages. One that is not allowed removes the link.
    pub(crate) fn remember(
        reply: HttpResponse,
        request: &Request,
        settings: &WebSettings,
    ) -> Result<HttpResponse> {
        if read_query(request).is_none() {
            return Ok(reply);
        }
        let url = Self::find(request, settings)
            .map(|link| link.url)
            .unwrap_or_default();
        let url = fit_link(&url, limits::APP_LINK_BYTES_MAX);
        let value = utf8_percent_encode(url, NON_ALPHANUMERIC).to_string();
        let name = cookie_name(settings);
        response::set_step_cookie(reply, settings, &name, &value, limits::APP_LINK_LIFETIME)
    }
}

fn cookie_name(settings: &WebSettings) -> String {
    format!("{}-app", settings.account_cookie)
}

fn read_query(request: &Request) -> Option<String> {
    if &*request.path != PROFILE_PATH {
        return None;
    }
    let query = request.parse_query().ok()?;
    query
        .has_field("next")
        .then(|| query.raw("next").to_owned())
}

/// Accepts the pages of apps that `web.redirect_domains` does not cover, such as OIDC clients.
pub(crate) fn validate_app_url(url: &str, settings: &WebSettings) -> Option<String> {
    let origin = origin_of(url);
    let page = url[origin.len()..].trim_start_matches('/');
    let page = validate_own_page(&format!("/{page}"))?;
    is_origin_of_app(&settings.apps, origin).then(|| format!("{origin}{page}"))
}
