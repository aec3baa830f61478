//! Secret page: lets a browser reload a page that shows a new secret, without making another.
//!
//! A handler [marks](mark) its response. The cluster keeps that for five minutes, encrypted for the session, and the
//! browser is redirected to `PAGE?did=shown&once=ID`. There it gets the kept page, or else `PAGE` itself, which says
//! how to replace the secret. The same form leads there again for a day, or until the user sends another.
//!
//! The secret must reach its owner. So the marked response is sent as it is if it cannot be kept, and during an
//! upgrade. A form without a stamp gets it, too: nothing tells its repetition from a new request.

use hyper::{StatusCode, header};
use sojourn_base::error::Result;
use sojourn_identity::{Session, User};

use super::request::is_unsafe;
use super::response;
use super::route::Route;
use crate::{HttpResponse, Request, WebContext};

/// The value of `did` for which a page says that the secret is no longer shown, and how to replace it.
pub const SHOWN: &str = "shown";

const ID_PARAMETER: &str = "once=";

/// The extension of a marked response: the path and query of the page on which its secret can be replaced.
#[derive(Clone)]
struct ReplacedAt(String);

/// Marks the response to a form as one that shows a new secret. `page` follows it, and must know [`SHOWN`].
pub fn mark(mut response: HttpResponse, page: &str) -> HttpResponse {
    let replaced_at = ReplacedAt(page.to_owned());
    response.extensions_mut().insert(replaced_at);
    response
}

/// Keeps a marked response, and returns the redirect to it. Any other response stays as it is.
pub(super) async fn keep(
    context: &WebContext,
    user: &User,
    session: &Session,
    form_id: &str,
    shown: HttpResponse,
) -> Result<HttpResponse> {
    let Some(ReplacedAt(page)) = shown.extensions().get::<ReplacedAt>() else {
        return Ok(shown);
    };
    let separator = if page.contains('?') { '&' } else { '?' };
    let url = format!("{page}{separator}did={SHOWN}&{ID_PARAMETER}{form_id}");
    // new recovery codes come with a new session id
    let session = shown.extensions().get::<Session>().unwrap_or(session);
    let pages = &context.identity.secret_pages;
    let kept = pages.keep(user, session, form_id, &url, shown.body()).await;
    if let Err(error) = &kept {
        tracing::warn!(user = user.id, %error, "a page with a new secret cannot be loaded again");
    }
    if kept.is_err() || !pages.are_shown_by_all_nodes() {
        return Ok(shown);
    }
    let mut redirect = response::redirect(&url)?;
    for cookie in shown.headers().get_all(header::SET_COOKIE) {
        let headers = redirect.headers_mut();
        headers.append(header::SET_COOKIE, cookie.clone());
    }
    Ok(redirect)
}

/// The id of the form whose kept page the request asks for.
pub(super) fn requested_id(request: &Request) -> Option<&str> {
    if is_unsafe(&request.method) {
        return None;
    }
    let mut parameters = request.query.split('&');
    parameters.find_map(|parameter| parameter.strip_prefix(ID_PARAMETER))
}

/// Shows the kept page, or else that of the route.
pub(super) async fn show(
    context: &WebContext,
    route: &Route,
    request: &Request,
    form_id: &str,
) -> Result<HttpResponse> {
    let visitor = context.identify_visitor(request).await?;
    match context.identity.secret_pages.find_page(&visitor, form_id) {
        Some(page) => Ok(response::html(StatusCode::OK, page)),
        None => (route.handler)(context, request).await,
    }
}

#[cfg(test)]
mod tests {
    use sojourn_identity::Identity;
    use sojourn_store::state::format;

    use super::*;
    use crate::test_browser::{ORIGIN, TestBrowser, location, read_after, text};

    const TOKENS: &str = "/account/tokens";
    const TOKEN: &str = "id=\"new-token\">";

    #[tokio::test]
    async fn secret_needs_no_redirect_during_an_upgrade() {
        let (identity, log) = Identity::with_in_memory_log();
        let context = WebContext::with_identity(identity, ORIGIN);
        let mut browser = TestBrowser::of_ada(&context).await;
        log.set_format(format::PREVIOUS);
        let page = text(&browser.get(TOKENS).await);
        let stamp = read_after(&page, "name=\"sojourn_stamp\" value=\"");
        let form = [
            ("sojourn_stamp", stamp.as_str()),
            ("name", "ci"),
            ("scope_profile", "yes"),
        ];

        let created = browser.post(TOKENS, &form).await;
        assert_eq!(created.status(), StatusCode::CREATED);
        let repeated = browser.post(TOKENS, &form).await;
        let reloaded = browser.get(location(&repeated)).await;
        assert_eq!(
            read_after(&text(&reloaded), TOKEN),
            read_after(&text(&created), TOKEN)
        );
    }
}
