//! Departure: leads people to another origin: back to an app, or to a provider where they sign in.
//!
//! After a form, browsers compare every redirect with `form-action` of the page that had the form,
//! until a page is shown. That includes the redirects of the app, which we do not know. So if one
//! of our pages led here, the answer is a page that continues by itself: that is no longer part of
//! the form. Other clients get an ordinary redirect.

use hyper::header::{self, HeaderValue};
use serde::Serialize;
use sojourn_base::error::{Error, Result};
use sojourn_base::text::text;
use sojourn_identity::FormAnswer;

use super::{MessageLink, MessagePage};
use crate::layout::ReturnTo;
use crate::server::request::is_from_own_page;
use crate::server::response;
use crate::{HttpResponse, Page, Viewer};

/// The policy of other pages, without `form-action`: it would also judge the redirects with which
/// the app answers. The page has only this form, and escapes all that is in it.
const FORM_POST_POLICY: HeaderValue = HeaderValue::from_static(
    "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; frame-ancestors 'none'; base-uri 'none'",
);

/// Redirects to `url`, which `identity` has checked.
///
/// # Errors
/// `BadRequest` if `url` cannot be written in a header.
pub(crate) fn redirect_to_origin(viewer: &Viewer<'_>, url: &str) -> Result<HttpResponse> {
    if !is_from_own_page(viewer.request, viewer.settings) {
        return response::redirect(url);
    }
    let refresh = HeaderValue::from_bytes(format!("0;url={url}").as_bytes())
        .map_err(|_| Error::BadRequest(text!("error-redirect")))?;
    let mut response = viewer.show(&departure_page(url))?;
    response.headers_mut().insert(header::REFRESH, refresh);
    Ok(response)
}

/// Shows a page that posts an answer to an app.
///
/// # Errors
/// Those of [`Viewer::show`].
pub(super) fn post_to_origin(viewer: &Viewer<'_>, answer: FormAnswer) -> Result<HttpResponse> {
    let page = FormPostPage {
        host: find_host(&answer.url).unwrap_or_default().to_owned(),
        answer,
    };
    let mut response = viewer.show(&page)?;
    response
        .headers_mut()
        .insert(header::CONTENT_SECURITY_POLICY, FORM_POST_POLICY);
    Ok(response)
}

#[derive(Serialize)]
struct FormPostPage {
    host: String,
    answer: FormAnswer,
}

impl Page for FormPostPage {
    const TEMPLATE: &'static str = "form_post.html";

    fn return_to(&self) -> ReturnTo {
        ReturnTo::Nowhere
    }
}

/// The page that people see for a moment, or longer if their browser asks before it opens a native
/// app.
pub(crate) fn departure_page(url: &str) -> MessagePage {
    let link = MessageLink {
        href: url.to_owned(),
        label: text!("oauth-continue"),
    };
    let text = match find_host(url) {
        Some(host) => text!("oauth-continue-at", host = host),
        None => text!("oauth-continue-in-app"),
    };
    MessagePage {
        title: text!("oauth-departure-title"),
        text,
        link: Some(link),
        ..MessagePage::default()
    }
}

/// The host of a web address. Native apps have addresses of their own.
fn find_host(url: &str) -> Option<&str> {
    let authority = url
        .strip_prefix("https://")
        .or_else(|| url.strip_prefix("http://"))?;
    authority.split(['/', '?', '#']).next()
}

#[cfg(test)]
mod tests {
    use hyper::StatusCode;

    use super::*;
    use crate::WebContext;
    use crate::test_browser::{plain, with};

    const CALLBACK: &str = "https://wiki.example.com/cb?code=a&state=b";

    async fn respond(name: &'static str, value: &str) -> HttpResponse {
        let context = WebContext::with_stub_identity("https://id.example.com");
        let request = with(plain(), header::HeaderName::from_static(name), value);
        let viewer = context.anyone(&request).await.expect("identify the viewer");
        redirect_to_origin(&viewer, CALLBACK).expect("leave the origin")
    }

    #[tokio::test]
    async fn forms_lead_away_by_a_page() {
        for (name, value) in [
            ("sec-fetch-site", "same-origin"),
            ("referer", "https://id.example.com/login?next=x"),
        ] {
            let response = respond(name, value).await;
            assert_eq!(response.status(), StatusCode::OK, "{name}");
            assert_eq!(
                response.headers()[header::REFRESH],
                format!("0;url={CALLBACK}")
            );
            assert!(!response.headers().contains_key(header::LOCATION));
            let page = String::from_utf8_lossy(response.body()).into_owned();
            assert!(
                page.contains("You continue at wiki.example.com.")
                    && page.contains("id=\"continue\""),
                "{page}"
            );
        }
    }

    #[tokio::test]
    async fn other_requests_are_redirected() {
        for (name, value) in [
            ("sec-fetch-site", "cross-site"),
            ("sec-fetch-site", "same-site"),
            ("sec-fetch-site", "none"),
            ("referer", "https://id.example.com.evil.example/"),
            ("accept", "*/*"),
        ] {
            let response = respond(name, value).await;
            assert_eq!(response.status(), StatusCode::SEE_OTHER, "{name}: {value}");
            assert_eq!(response.headers()[header::LOCATION], CALLBACK);
        }
    }

    #[test]
    fn native_app_has_no_host() {
        assert_eq!(find_host("com.example.app:/cb?code=a"), None);
        assert_eq!(
            find_host("http://127.0.0.1:8080/cb"),
            Some("127.0.0.1:8080")
        );
        assert_eq!(find_host("https://a.example?x=1"), Some("a.example"));
    }
}
