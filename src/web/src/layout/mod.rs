//! Layout: templates, navigation, forms and errors that all pages share.
//!
//! Templates, the style sheet and the script are in `templates/` and compiled into the binary.
//! Every value is escaped. Each page is a plain struct, a [`Page`], which its template reads as
//! `page`. The template also has the title. `frame` adds what surrounds all pages, and `viewer`
//! answers requests with them. `parts.html` lists the macros for forms, messages and lists.
//! Neither templates nor handlers contain words: they name texts, see [`sojourn_languages`]. Only
//! the admin console is written in English, and has a frame of its own in `sojourn-console`.
//! `form_stamp` adds a hidden field to each form of a finished page.
//!
//! Every page works without scripts. One small script of our own improves them, and finds its work
//! by attributes. Pages contain no inline scripts and styles, so that the content security policy
//! can forbid both.

pub(crate) mod app_link;
pub mod assets;
pub mod attribute_fields;
pub mod branding;
pub mod device;
pub mod error_page;
pub mod form_stamp;
mod frame;
pub mod time_format;
pub mod viewer;

use std::sync::LazyLock;

use hyper::StatusCode;
use hyper::header::{self, HeaderValue};
use minijinja::value::{Serde, Value};
use minijinja::{Environment, UndefinedBehavior, context};
use serde::Serialize;
use sojourn_base::error::{Error, Result};
use sojourn_base::text::{Text, text};
use sojourn_identity::{User, Visitor};
use sojourn_languages::{Language, template_functions};

use super::language::switch::LanguageSwitch;
pub use super::language::switch::ReturnTo;
use super::server::response;
use super::server::route::pages;
use super::{HttpResponse, Request, Route, WebSettings};
use app_link::AppLink;
pub use frame::PageFrame;

/// The routes of the files that pages load.
pub(super) fn routes() -> Vec<Route> {
    pages! {
        GET "/style.css" => assets::serve_stylesheet();
        GET "/app.js" => assets::serve_script();
        GET "/favicon.svg" => assets::serve_favicon();
        GET "/assets/logo" => assets::serve_logo();
        GET "/assets/logo-dark" => assets::serve_dark_logo();
        GET "/assets/apps/{version}" => assets::serve_app_logo();
    }
}

/// The names and sources of templates in one folder of `templates`.
#[macro_export]
macro_rules! templates_in {
    [$folder:literal: $($name:literal),+ $(,)?] => {
        &[$((
            $name,
            include_str!(concat!(env!("CARGO_MANIFEST_DIR"), "/../../templates/", $folder, "/", $name)),
        )),+]
    };
}
pub(crate) use templates_in;

pub(super) const TEMPLATES: &[(&str, &str)] = templates_in![
    "layout": "base.html", "parts.html", "icons.html", "error.html", "outdated-form.html",
];

/// The hint beside the field for a new password.
pub(crate) fn password_hint(settings: &WebSettings) -> Text {
    text!("common-password-hint", count = settings.password_chars_min)
}

/// An error in a form: the name of the field, or "" for the whole form, and a message for the
/// person.
#[derive(Debug, Clone, Serialize)]
pub struct FormError {
    pub field: &'static str,
    pub message: Text,
}

impl FormError {
    pub(crate) fn whole_form(message: impl Into<Text>) -> Self {
        Self {
            field: "",
            message: message.into(),
        }
    }
}

/// A rejected form: the error on the page, and the status and headers of the response.
#[derive(Debug)]
pub struct RejectedForm {
    pub(crate) status: StatusCode,
    pub error: FormError,
    pub(crate) retry_after_secs: Option<u64>,
}

impl RejectedForm {
    /// Maps an error to a form with these fields.
    ///
    /// # Errors
    /// Returns errors that the person's input did not cause. They have a page of their own.
    pub fn from_error(error: Error, fields: &[&str]) -> Result<Self> {
        let (status, form_error) = match error {
            Error::InvalidCredentials => (
                StatusCode::UNAUTHORIZED,
                FormError::whole_form(text!("error-invalid-credentials")),
            ),
            Error::BadRequest(message) => (StatusCode::BAD_REQUEST, FormError::whole_form(message)),
            Error::Conflict(message) => (
                StatusCode::CONFLICT,
                FormError {
                    field: "email",
                    message: message.into_sentence(),
                },
            ),
            Error::Invalid { field, message } => (
                StatusCode::UNPROCESSABLE_ENTITY,
                FormError { field, message },
            ),
            Error::RateLimited { retry_after_secs } => {
                return Ok(Self::rate_limited(retry_after_secs));
            }
            other => return Err(other),
        };
        // a field that the form lacks could not show the message
        let field = if fields.contains(&form_error.field) {
            form_error.field
        } else {
            ""
        };
        Ok(Self {
            status,
            error: FormError {
                field,
                ..form_error
            },
            retry_after_secs: None,
        })
    }

    /// Like [`RejectedForm::from_error`] for a whole form, but also shows why something is
    /// forbidden.
    pub(crate) fn from_refusal(error: Error) -> Result<Self> {
        match error {
            Error::Forbidden(message) => {
                let error = FormError::whole_form(message.into_sentence());
                Ok(Self {
                    status: StatusCode::FORBIDDEN,
                    error,
                    retry_after_secs: None,
                })
            }
            error => Self::from_error(error, &[]),
        }
    }

    fn rate_limited(retry_after_secs: u64) -> Self {
        let message = text!(
            "error-wait",
            duration = time_format::format_wait(retry_after_secs)
        );
        let status = StatusCode::TOO_MANY_REQUESTS;
        Self {
            status,
            error: FormError::whole_form(message),
            retry_after_secs: Some(retry_after_secs),
        }
    }

    /// The page with the form and its error.
    pub fn to_response(&self, page: String) -> HttpResponse {
        let mut response = response::html(self.status, page);
        if let Some(secs) = self.retry_after_secs {
            response
                .headers_mut()
                .insert(header::RETRY_AFTER, HeaderValue::from(secs));
        }
        response
    }
}

/// The templates of this crate, with their filters and functions.
pub static TEMPLATE_ENVIRONMENT: LazyLock<Environment<'static>> = LazyLock::new(|| {
    let mut environment = Environment::new();
    environment.set_undefined_behavior(UndefinedBehavior::Strict);
    environment.add_filter("json", to_json);
    template_functions::add_to(&mut environment);
    for (name, source) in super::templates() {
        environment
            .add_template(name, source)
            .expect("compile a page template");
    }
    environment
});

/// The filter `json`: a value as JSON for an attribute, where the template escapes it.
fn to_json(value: &Value) -> std::result::Result<String, minijinja::Error> {
    serde_json::to_string(value).map_err(|e| {
        minijinja::Error::new(
            minijinja::ErrorKind::BadSerialization,
            "cannot write a value as JSON",
        )
        .with_source(e)
    })
}

/// What a page shows inside its frame.
pub trait Page: Serialize {
    /// The name of its template.
    const TEMPLATE: &'static str;

    /// How the language switch shows this page again.
    fn return_to(&self) -> ReturnTo {
        ReturnTo::Request
    }
}

/// Who reads a page, and in which language.
#[derive(Clone, Copy)]
pub struct Reader<'a> {
    language: &'static Language,
    /// Without it, the page has no language switch.
    request: Option<&'a Request>,
    /// Without it, the page's forms have no stamp.
    visitor: Option<&'a Visitor>,
    /// Whether the account pages leave out the tab for tokens.
    hides_tokens: bool,
}

impl<'a> Reader<'a> {
    /// The visitor who sent this request.
    pub fn of(request: &'a Request, settings: &WebSettings, visitor: &'a Visitor) -> Self {
        Self::with_default(
            request,
            settings,
            visitor,
            settings.languages.default_language(),
        )
    }

    /// The same, with another language for a visitor who names none that is offered.
    fn with_default(
        request: &'a Request,
        settings: &WebSettings,
        visitor: &'a Visitor,
        default: &'static Language,
    ) -> Self {
        let user = form_stamp::find_acting_user(visitor);
        // otherwise the switch would have no effect for those who cannot change their account
        let can_choose = visitor.has_account_cookie && !visitor.must_add_factor;
        let user = user.filter(|_| can_choose || !request.has_cookie(settings.language_cookie));
        Self {
            language: request.find_language(settings, user).unwrap_or(default),
            request: Some(request),
            visitor: Some(visitor),
            hides_tokens: false,
        }
    }

    /// Whoever sent this request, if the node has not looked them up.
    pub(crate) fn unidentified(request: &'a Request, settings: &WebSettings) -> Self {
        Self {
            request: Some(request),
            ..Self::in_language(request.language(settings, None))
        }
    }

    /// A reader who cannot change the language.
    pub fn in_language(language: &'static Language) -> Self {
        Self {
            language,
            request: None,
            visitor: None,
            hides_tokens: false,
        }
    }
}

/// Renders a page with the menu of a user, or for a guest.
///
/// # Errors
/// `Internal` if the template uses a value that the page does not have.
pub(crate) fn render_page<P: Page>(
    page: &P,
    settings: &WebSettings,
    user: Option<&User>,
    reader: Reader<'_>,
) -> Result<String> {
    let Reader {
        language,
        request,
        visitor,
        hides_tokens,
    } = reader;
    let switch = request
        .and_then(|request| LanguageSwitch::new(request, settings, language, page.return_to()));
    let mut frame = PageFrame::new(settings, user, language, switch);
    frame.app_link = request.and_then(|request| AppLink::find(request, settings));
    frame.hides_tokens = hides_tokens;
    frame.remember = request
        .and_then(Request::remember_choice)
        .unwrap_or(settings.remembers_by_default);
    let html = settings
        .languages
        .speak(language, || render_in_frame(page, &frame))?;
    let html = language.finish_html(html);
    Ok(match visitor {
        Some(visitor) => form_stamp::stamp_forms(&html, visitor),
        None => html,
    })
}

/// The page in the template that it names, inside its frame.
fn render_in_frame<P: Page>(page: &P, frame: &PageFrame) -> Result<String> {
    let view = context! {
        frame => Value::from(Serde(frame)),
        page => Value::from(Serde(page)),
    };
    render_template(&TEMPLATE_ENVIRONMENT, P::TEMPLATE, view)
}

/// Renders the template with this name.
///
/// # Errors
/// `Internal` if there is no such template, or it uses a value that `view` does not have.
pub fn render_template(templates: &Environment<'_>, name: &str, view: Value) -> Result<String> {
    let template = templates
        .get_template(name)
        .map_err(|e| Error::internal("cannot find a page template", e))?;
    template
        .render(view)
        .map_err(|e| Error::internal("cannot render a page", e))
}
