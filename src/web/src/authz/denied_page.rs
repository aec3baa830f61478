//! Denied page: what a browser shows when a proxy does not let it through to a service.
//!
//! The proxy sends this page from the service's own address, where our style sheet cannot be
//! loaded. The page therefore contains its style, which its own content security policy allows by
//! hash. Only the logo comes from this server.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use hyper::StatusCode;
use hyper::header::{self, HeaderValue};
use minijinja::value::{Serde, Value};
use serde::Serialize;
use sha2::{Digest as _, Sha256};
use sojourn_base::error::{Error, Result};
use sojourn_base::text::{Text, text};
use sojourn_languages::Language;

use crate::layout::TEMPLATE_ENVIRONMENT;
use crate::layout::branding::PageBrand;
use crate::layout::error_page::default_texts;
use crate::server::response;
use crate::signin::redirect::next_query;
use crate::{HttpResponse, ProblemDetails, WebSettings};

static INLINE_STYLE: &str = include_str!("../../../../templates/authz/refused.css");

/// The content of the page.
#[derive(Debug, Clone, Serialize)]
pub struct AccessDeniedPage {
    title: Text,
    /// The address of the user who is signed in.
    email: Option<String>,
    explanation: Text,
    advice: Text,
    /// Path and label of the link to this server.
    link: (String, Text),
    /// Path and query of the page that leads to another account.
    other_account: Option<String>,
}

/// Who was refused what.
#[derive(Debug, Clone, Copy, Default)]
pub struct Refused<'a> {
    /// The address of the user who is signed in.
    pub email: Option<&'a str>,
    /// The title or name of the app, if the URL belongs to one.
    pub app: Option<&'a str>,
    /// The validated URL to which people return with another account; may be empty.
    pub next: &'a str,
}

impl Refused<'_> {
    fn other_account(self) -> Option<String> {
        self.email
            .map(|_| format!("/logout{}", next_query(self.next)))
    }
}

/// For users whose account waits for approval.
pub fn waiting_for_approval(refused: Refused<'_>) -> AccessDeniedPage {
    AccessDeniedPage {
        title: text!("proxy-waiting-title"),
        email: refused.email.map(str::to_owned),
        explanation: match refused.app {
            Some(app) => text!("proxy-waiting-for-app", app = app),
            None => text!("proxy-waiting-explanation"),
        },
        advice: text!("proxy-waiting-advice"),
        link: ("/account".to_owned(), text!("proxy-to-account")),
        other_account: refused.other_account(),
    }
}

/// For users without access.
pub fn forbidden(refused: Refused<'_>) -> AccessDeniedPage {
    AccessDeniedPage {
        title: text!("proxy-forbidden-title"),
        email: refused.email.map(str::to_owned),
        explanation: match refused.app {
            Some(app) => text!("proxy-forbidden-in-app", app = app),
            None => text!("proxy-forbidden-explanation"),
        },
        advice: text!("proxy-forbidden-advice"),
        link: ("/".to_owned(), text!("proxy-to-server")),
        other_account: refused.other_account(),
    }
}

/// For people outside the networks of a rule. Another account would not help them.
pub fn outside_networks(refused: Refused<'_>) -> AccessDeniedPage {
    AccessDeniedPage {
        explanation: text!("proxy-network-explanation"),
        advice: text!("proxy-network-advice"),
        other_account: None,
        ..forbidden(refused)
    }
}

/// For a page that no app or rule covers. Neither a sign-in nor another account would help.
pub fn not_set_up() -> AccessDeniedPage {
    AccessDeniedPage {
        explanation: text!("proxy-uncovered-explanation"),
        advice: text!("proxy-uncovered-advice"),
        ..forbidden(Refused::default())
    }
}

/// Like [`form_not_sent`], for people who are signed in but must confirm that it is them.
pub fn form_needs_step_up(enter_path: String) -> AccessDeniedPage {
    AccessDeniedPage {
        title: text!("confirm-title"),
        email: None,
        explanation: text!("proxy-proof-explanation"),
        advice: text!("proxy-proof-advice"),
        link: (enter_path, text!("confirm-title")),
        other_account: None,
    }
}

/// For a request that can be understood in more than one way.
pub fn ambiguous_request(reason: Text) -> AccessDeniedPage {
    AccessDeniedPage {
        title: text!("proxy-ambiguous-title"),
        email: None,
        explanation: reason,
        advice: text!("proxy-ambiguous-advice"),
        link: ("/".to_owned(), text!("proxy-to-server")),
        other_account: None,
    }
}

/// For people who are not signed in. `sign_in_path` must be safe in an attribute.
pub fn sign_in_required(sign_in_path: String) -> AccessDeniedPage {
    AccessDeniedPage {
        title: text!("error-401-title"),
        email: None,
        explanation: text!("error-401-explanation"),
        advice: text!("proxy-sign-in-advice"),
        link: (sign_in_path, text!("error-page-sign-in")),
        other_account: None,
    }
}

/// For people who sent a form after their session ended. A redirect would hide that nothing was
/// saved, and the service's `form-action` may forbid it.
pub fn form_not_sent(sign_in_path: String) -> AccessDeniedPage {
    AccessDeniedPage {
        explanation: text!("proxy-form-explanation"),
        advice: text!("proxy-form-advice"),
        ..sign_in_required(sign_in_path)
    }
}

/// For a browser that brings a ticket to `host`, but not the cookie that it was given there.
pub fn cookies_missing(host: &str) -> AccessDeniedPage {
    AccessDeniedPage {
        title: text!("proxy-entry-title"),
        email: None,
        explanation: text!("proxy-cookies-explanation", host = host),
        advice: text!("proxy-cookies-advice"),
        link: ("/".to_owned(), text!("proxy-to-server")),
        other_account: None,
    }
}

/// For a guest whose link had its last use taken between the button and the host.
pub fn guest_link_used_up() -> AccessDeniedPage {
    AccessDeniedPage {
        title: text!("guest-used-title"),
        explanation: text!("guest-used-text"),
        advice: text!("proxy-forbidden-advice"),
        ..forbidden(Refused::default())
    }
}

/// For people at a host whose proxy does not pass on our cookies and redirects.
pub fn proxy_drops_answer(host: &str) -> AccessDeniedPage {
    AccessDeniedPage {
        explanation: text!("proxy-setup-explanation", host = host),
        advice: text!("proxy-setup-advice"),
        ..cookies_missing(host)
    }
}

/// A problem as a page that any host can show.
pub fn problem_response(
    settings: &WebSettings,
    language: &'static Language,
    problem: &ProblemDetails,
) -> HttpResponse {
    let (title, _, advice) = default_texts(problem.status);
    let page = AccessDeniedPage {
        title,
        explanation: problem.detail.clone().into_sentence(),
        advice: advice.unwrap_or_else(|| text!("error-page-retry-soon")),
        ..forbidden(Refused::default())
    };
    problem.with_headers(page_response(settings, language, problem.status, &page))
}

#[derive(Serialize)]
struct AccessDeniedTemplate<'a> {
    lang: &'static str,
    dir: &'static str,
    brand: &'a PageBrand,
    public_url: &'a str,
    style: String,
    page: &'a AccessDeniedPage,
}

/// The page as a 403 response.
pub fn denied_response(
    settings: &WebSettings,
    language: &'static Language,
    page: &AccessDeniedPage,
) -> HttpResponse {
    page_response(settings, language, StatusCode::FORBIDDEN, page)
}

/// The page with any status.
pub fn page_response(
    settings: &WebSettings,
    language: &'static Language,
    status: StatusCode,
    page: &AccessDeniedPage,
) -> HttpResponse {
    let rendered = render_denied_page(settings, language, page);
    match rendered.and_then(|html| Ok((html, security_policy(settings)?))) {
        Ok((html, policy)) => {
            let mut response = response::html(status, html);
            response
                .headers_mut()
                .insert(header::CONTENT_SECURITY_POLICY, policy);
            response
        }
        Err(error) => ProblemDetails::from_error(error, "refused").to_json(),
    }
}

fn inline_style(settings: &WebSettings) -> String {
    format!("{INLINE_STYLE}{}", settings.branding.accent_rules)
}

fn security_policy(settings: &WebSettings) -> Result<HeaderValue> {
    let digest = STANDARD.encode(Sha256::digest(inline_style(settings)));
    let text = format!(
        "default-src 'none'; style-src 'sha256-{digest}'; img-src {}; form-action 'none'; frame-ancestors 'none'; \
         base-uri 'none'",
        settings.origin()
    );
    HeaderValue::try_from(text)
        .map_err(|e| Error::internal("cannot write the policy as a header", e))
}

pub(crate) fn render_denied_page(
    settings: &WebSettings,
    language: &'static Language,
    page: &AccessDeniedPage,
) -> Result<String> {
    let brand = &*settings.branding.page;
    let public_url = &*settings.public_url;
    let template_data = AccessDeniedTemplate {
        lang: language.tag,
        dir: language.direction(),
        brand,
        public_url,
        style: inline_style(settings),
        page,
    };
    let template = TEMPLATE_ENVIRONMENT
        .get_template("refused.html")
        .map_err(|e| Error::internal("cannot find a page template", e))?;
    settings
        .languages
        .speak(language, || {
            template.render(Value::from(Serde(&template_data)))
        })
        .map(|html| language.finish_html(html))
        .map_err(|e| Error::internal("cannot render a page", e))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn denied_page_is_self_contained_and_escapes_text() {
        let settings = WebSettings::with_public_url("https://login.example.com");
        let hostile = "\"'><img src=x onerror=alert(1)>";
        let refused = Refused {
            email: Some(hostile),
            app: Some(hostile),
            next: hostile,
        };
        for page in [
            waiting_for_approval(refused),
            forbidden(refused),
            forbidden(Refused::default()),
            not_set_up(),
            ambiguous_request(hostile.into()),
        ] {
            let response = denied_response(&settings, Language::english(), &page);
            let html = String::from_utf8_lossy(response.body()).into_owned();
            assert!(
                !html.contains("<img") && !html.contains("<script") && html.len() < 8 << 10,
                "{html}"
            );
            assert!(
                html.contains("href=\"https://login.example.com/") && !html.contains("href=\"/"),
                "{html}"
            );
            // the hash must match the text between the tags exactly
            let style = html
                .split("<style>")
                .nth(1)
                .and_then(|rest| rest.split("</style>").next())
                .expect("find the style element");
            let digest = STANDARD.encode(Sha256::digest(style));
            let policy = response.headers()[header::CONTENT_SECURITY_POLICY]
                .to_str()
                .expect("read the policy");
            assert!(
                policy.contains(&format!("style-src 'sha256-{digest}'"))
                    && !policy.contains("unsafe"),
                "{policy}"
            );
        }
    }
}
