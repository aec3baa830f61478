//! Switch: the form at the bottom of each page that changes the language, and returns to the page.
//!
//! The page travels in the body of the form. In a URL, a long return URL within it would be encoded
//! once more, and no longer fit. Only a path on this server is accepted.

use std::time::Duration;

use hyper::{StatusCode, header};
use serde::Serialize;
use sojourn_base::error::{Error, Result};
use sojourn_base::limits;
use sojourn_base::locale::Locale;
use sojourn_base::text::text;
use sojourn_languages::Language;

use crate::account::paths::CONFIRM_PATH;
use crate::oauth::request_url::{ANSWER_FIELDS, AUTHORIZE_PATH, CONFIRMED, encode_fields};
use crate::server::form::Form;
use crate::server::request::is_unsafe;
use crate::server::response;
use crate::signin::redirect::{
    next_query, requested_redirect, submitted_redirect, validate_own_page,
};
use crate::{HttpResponse, Request, Viewer, WebContext, WebSettings};

/// The field that has the page to return to.
const PAGE_FIELD: &str = "page";
/// The field that has the hidden fields of the page for re-authentication instead.
pub(crate) const STEP_FIELD: &str = "step";

/// How the switch shows a page again.
pub enum ReturnTo {
    /// By the URL of the request. After a form, by that of the page which has the form.
    Request,
    /// By this path and query.
    Page(String),
    /// By posting these URL-encoded fields to the page for re-authentication. They hold a form that
    /// waits, which must not come from a URL.
    Confirmation(String),
    /// Not at all, for example because it shows a secret only once. The page has no switch.
    Nowhere,
}

/// The switch as the frame of a page shows it.
#[derive(Debug, Clone, Serialize)]
pub(crate) struct LanguageSwitch {
    /// The name of the page's language.
    current: &'static str,
    /// The tags and the names of all offered languages.
    choices: Vec<(&'static str, &'static str)>,
    /// The name and the value of the hidden field that leads back.
    field: &'static str,
    value: String,
}

impl LanguageSwitch {
    /// `None` if there is nothing to choose, or the page cannot be shown again.
    pub fn new(
        request: &Request,
        settings: &WebSettings,
        language: &Language,
        return_to: ReturnTo,
    ) -> Option<Self> {
        if !settings.languages.has_choice() {
            return None;
        }
        let (field, value) = match return_to {
            ReturnTo::Request => (PAGE_FIELD, find_page(request, settings)),
            ReturnTo::Page(page) => (PAGE_FIELD, page),
            ReturnTo::Confirmation(fields) => (STEP_FIELD, fields),
            ReturnTo::Nowhere => return None,
        };
        let offered = settings.languages.offered().iter();
        Some(Self {
            current: language.locale.map_or(language.tag, Locale::own_name),
            choices: offered.map(|it| (it.tag(), it.own_name())).collect(),
            field,
            value,
        })
    }
}

/// The URL that shows the page of this request. Of a form, it keeps only the return URL, or the
/// request of an app.
///
/// Empty for the links of operators, whose secret no page may contain. The switch then returns to
/// the `Referer`.
pub(crate) fn find_page(request: &Request, settings: &WebSettings) -> String {
    if request.path.starts_with("/link/") {
        return String::new();
    }
    if !is_unsafe(&request.method) {
        return without_refused_return_url(request, settings);
    }
    let form = request.parse_form().unwrap_or_default();
    let (path, answers): (&str, &[&str]) = match &*request.path {
        "/consent" => (AUTHORIZE_PATH, &ANSWER_FIELDS),
        "/oauth/logout" => (&request.path, &[CONFIRMED]),
        path => {
            let page = request.form_page.unwrap_or(path);
            let next = submitted_redirect(settings, &form).unwrap_or_default();
            return format!("{page}{}", next_query(&next));
        }
    };
    let mut fields = form.into_fields();
    fields.retain(|(name, _)| !answers.contains(&&**name));
    format!("{path}?{}", encode_fields(&fields))
}

/// Path and query of the request. No page repeats a return URL that is not allowed.
fn without_refused_return_url(request: &Request, settings: &WebSettings) -> String {
    let is_kept = |field: &&str| {
        let is_return_url = matches!(field.split('=').next(), Some("next" | "rd"));
        let target = || requested_redirect(settings, &Form::parse(field.as_bytes())?);
        !is_return_url || target().is_ok_and(|target| !target.is_empty())
    };
    let fields: Vec<&str> = request.query.split('&').filter(is_kept).collect();
    match fields.join("&").as_str() {
        "" => request.path.clone(),
        query => format!("{}?{query}", request.path),
    }
}

/// The page to return to: the one that the form names, or else the one that has sent it.
fn read_page(form: &Form, request: &Request, settings: &WebSettings) -> Option<String> {
    validate_own_page(match form.raw(PAGE_FIELD) {
        "" => request
            .header(header::REFERER)?
            .strip_prefix(settings.origin())?,
        page => page,
    })
}

/// `POST /language`. Fields: `language`, a tag, or empty to follow the browser; `page` or `step`.
pub(super) async fn switch_language(
    context: &WebContext,
    viewer: &Viewer<'_>,
) -> Result<HttpResponse> {
    let settings = viewer.settings;
    let form = viewer.request.parse_form()?;
    let choice = read_choice(form.text("language")?, settings)?;
    let is_in_account = viewer.is_owner() && store_choice(context, viewer, choice).await?;
    let response = if form.has_field(STEP_FIELD) {
        // browsers then send the same form there
        let mut response = response::redirect(CONFIRM_PATH)?;
        *response.status_mut() = StatusCode::TEMPORARY_REDIRECT;
        response
    } else {
        let page = read_page(&form, viewer.request, settings);
        response::redirect(page.as_deref().unwrap_or("/"))?
    };
    // a cookie would outlast the session, and reach the account of whoever signs in here next
    let (tag, lifetime) = match choice.filter(|_| !is_in_account) {
        Some(locale) => (locale.tag(), limits::LANGUAGE_COOKIE_LIFETIME),
        None => ("", Duration::ZERO),
    };
    response::set_step_cookie(response, settings, settings.language_cookie, tag, lifetime)
}

fn read_choice(tag: &str, settings: &WebSettings) -> Result<Option<Locale>> {
    let offered = Locale::from_tag(tag).filter(|it| settings.languages.offered().contains(it));
    if offered.is_none() && !tag.is_empty() {
        return Err(Error::Invalid {
            field: "language",
            message: text!("language-unknown"),
        });
    }
    Ok(offered)
}

/// Returns whether the account has a choice now.
async fn store_choice(
    context: &WebContext,
    viewer: &Viewer<'_>,
    choice: Option<Locale>,
) -> Result<bool> {
    let accounts = &context.identity.accounts;
    if let Some(locale) = choice {
        accounts.choose_language(viewer, locale).await?;
        return Ok(true);
    }
    let of_browser = viewer.request.browser_language(viewer.settings);
    accounts
        .follow_browser_language(viewer, of_browser.and_then(|it| it.locale))
        .await?;
    Ok(false)
}
