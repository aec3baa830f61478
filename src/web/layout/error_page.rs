//! Error page: what happened, what the person can do, and one link. Programs get
//! `application/problem+json` instead.

use hyper::StatusCode;
use serde::Serialize;

use super::{Page, render_page, time_format};
use crate::error::Result;
use crate::web::WebSettings;

/// The content of an error page.
#[derive(Debug, Clone, Serialize)]
pub struct ErrorPage {
    status: u16,
    title: &'static str,
    explanation: String,
    advice: String,
    link: ErrorPageLink,
}

impl Page for ErrorPage {
    const TEMPLATE: &'static str = "error.html";
}

/// The link of an error page.
#[derive(Debug, Clone, Copy, Serialize)]
struct ErrorPageLink {
    href: &'static str,
    label: &'static str,
}

/// Waits up to this many seconds are shown as "a moment".
const BRIEF_WAIT_SECS: u64 = 5;

const START: ErrorPageLink = ErrorPageLink {
    href: "/",
    label: "Go to the start",
};
const SIGN_IN: ErrorPageLink = ErrorPageLink {
    href: "/login",
    label: "Sign in",
};

/// The page for a status. `detail` is a sentence for the person, or empty. `retry_after_secs` is
/// the value of the `Retry-After` header.
///
/// # Errors
/// `Internal` if the template does not match its data.
pub fn render_error(
    settings: &WebSettings,
    status: StatusCode,
    detail: &str,
    retry_after_secs: Option<u64>,
) -> Result<String> {
    let (title, explanation, advice, link) = default_texts(status);
    // these two always have the same text; the waiting time is shown below
    let has_fixed_text = matches!(
        status,
        StatusCode::TOO_MANY_REQUESTS | StatusCode::GATEWAY_TIMEOUT
    );
    let explanation = if has_fixed_text || detail.is_empty() {
        explanation.to_owned()
    } else {
        to_sentence(detail)
    };
    let advice = match retry_after_secs {
        Some(secs) if secs > BRIEF_WAIT_SECS => {
            format!("Please try again in {}.", time_format::format_wait(secs))
        }
        Some(_) => "Please try again in a moment.".to_owned(),
        None => advice.to_owned(),
    };
    let page = ErrorPage {
        status: status.as_u16(),
        title,
        explanation,
        advice,
        link,
    };
    render_page(&page, settings, None)
}

impl ErrorPage {
    /// The page for an invalid one-time link, whatever the reason.
    pub(crate) fn invalid_link() -> Self {
        Self {
            status: StatusCode::NOT_FOUND.as_u16(),
            title: "This link does not work",
            explanation: "It was already used, or it has expired.".to_owned(),
            advice: "Ask the person who sent it for a new one.".to_owned(),
            link: START,
        }
    }
}

/// Title, what happened, what to do, and the link.
fn default_texts(status: StatusCode) -> (&'static str, &'static str, &'static str, ErrorPageLink) {
    match status.as_u16() {
        400 => (
            "Invalid request",
            "The request has an invalid format.",
            "Go back and try again. If that does not help, clear the cookies of this site.",
            START,
        ),
        401 => (
            "Please sign in",
            "This page is for people who are signed in.",
            "",
            SIGN_IN,
        ),
        403 => (
            "Not allowed",
            "You do not have permission to do this.",
            "If you followed a link from another site, start from the home page of this site.",
            START,
        ),
        404 => (
            "Page not found",
            "There is no page at this address. It may have moved, or the link was already used.",
            "Check the address for mistakes.",
            START,
        ),
        405 => (
            "Method not allowed",
            "This address does not support this request method.",
            "",
            START,
        ),
        413 => (
            "Too large",
            "The request is larger than this server accepts.",
            "Send less data.",
            START,
        ),
        415 => (
            "Unsupported type",
            "This page does not accept data of this type.",
            "",
            START,
        ),
        422 => (
            "Invalid input",
            "One of the values that you sent is not allowed.",
            "Go back and change it.",
            START,
        ),
        429 => (
            "Too many attempts",
            "There were too many attempts.",
            "Please wait a while and try again.",
            START,
        ),
        431 => (
            "Too many cookies",
            "Your browser sends too many cookies.",
            "Delete the cookies of this site and of the other sites of its domain.",
            START,
        ),
        503 => (
            "Temporarily unavailable",
            "This could not be done right now. Nothing was changed.",
            "Please try again in a moment.",
            START,
        ),
        504 => (
            "Unknown result",
            "The server took too long. Your request may or may not have been carried out.",
            "Check before you try again.",
            START,
        ),
        _ if status.is_client_error() => (
            "Request refused",
            "The server refused this request.",
            "Go back and try something else.",
            START,
        ),
        _ => (
            "Server error",
            "An internal error occurred. If it persists, tell the operator of this site.",
            "You can try again.",
            START,
        ),
    }
}

/// An error message as a sentence: capital first, full stop last.
pub fn to_sentence(fragment: &str) -> String {
    let mut letters = fragment.chars();
    let first = letters
        .next()
        .map(|c| c.to_uppercase().to_string())
        .unwrap_or_default();
    let end = if fragment.ends_with(['.', '!', '?']) {
        ""
    } else {
        "."
    };
    format!("{first}{}{end}", letters.as_str())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_status_has_its_own_text_and_link() {
        let mut seen = std::collections::HashSet::new();
        for status in [400, 401, 403, 404, 405, 413, 415, 422, 429, 500, 503, 504] {
            let code = StatusCode::from_u16(status).expect("parse the status");
            let (title, explanation, _, link) = default_texts(code);
            assert!(seen.insert(title), "{status} shares its title");
            assert!(explanation.ends_with('.') && link.href.starts_with('/'));
        }
        assert_eq!(default_texts(StatusCode::IM_A_TEAPOT).0, "Request refused");
        assert_eq!(default_texts(StatusCode::BAD_GATEWAY).0, "Server error");
    }

    #[test]
    fn waiting_time_is_shown_once_in_words() {
        let settings = WebSettings::with_public_url("http://localhost:3000");
        let page = |status, detail, wait| {
            render_error(&settings, status, detail, Some(wait)).expect("render the page")
        };
        let html = page(
            StatusCode::TOO_MANY_REQUESTS,
            "Too many attempts. Try again in 600 s.",
            600,
        );
        assert!(html.contains("try again in 10 minutes"));
        assert!(!html.contains("600 s"));
        let html = page(StatusCode::SERVICE_UNAVAILABLE, "not done: no leader", 1);
        assert!(html.contains("Not done: no leader.") && html.contains("in a moment"));
    }
}
