//! Next step: the form or page that continues after re-authentication.

use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use serde::Serialize;
use sojourn_base::error::Result;

use super::paths::{
    APPS_PATH, EMAIL_PATH, PROFILE_PATH, PROVED, SECURITY_PATH, SESSIONS_PATH, TOKENS_PATH,
    security_path,
};
use crate::oauth::request_url::encode_fields;
use crate::server::form::Form;
use crate::signin::redirect::{next_query, validate_redirect};
use crate::{Request, WebSettings};

/// The fields of our forms that contain a password. They are never sent back to the browser.
pub(super) const PASSWORD_FIELDS: [&str; 3] = ["password", "current", "new"];

/// What follows the re-authentication: a form, or a page.
#[derive(Clone, Default, Serialize)]
pub struct NextStep {
    /// The path to which the original form was sent; empty to open a page.
    pub action: String,
    /// The fields of that form, URL-encoded.
    pub fields: String,
    /// The page; empty for the default page. With `action`, the way back of that form.
    pub next: String,
    /// Whether that page needs a second factor, so that a password would not help.
    pub needs_factor: bool,
}

impl NextStep {
    /// The step that sends the form of `request` again.
    pub(super) fn of_form(request: &Request) -> Result<Self> {
        let form = request.parse_form()?;
        // it is validated where it is used
        let next = form.raw("next").to_owned();
        let (passwords, fields): (Vec<_>, Vec<_>) = form
            .into_fields()
            .into_iter()
            .partition(|(name, _)| PASSWORD_FIELDS.contains(&&**name));
        if !passwords.is_empty() {
            // the person must enter it again
            return Ok(Self {
                next: security_path(PROVED, &next),
                ..Self::default()
            });
        }
        let encode = |text: &str| utf8_percent_encode(text, NON_ALPHANUMERIC).to_string();
        let fields = fields
            .iter()
            .map(|(name, value)| format!("{}={}", encode(name), encode(value)));
        let fields = fields.collect::<Vec<_>>().join("&");
        Ok(Self {
            action: request.path.clone(),
            fields,
            next,
            needs_factor: false,
        })
    }

    /// Reads the hidden fields of the step-up form.
    pub(super) fn parse(form: &Form, settings: &WebSettings) -> Result<Self> {
        Ok(Self {
            action: form.text("action")?.to_owned(),
            fields: form.text("fields")?.to_owned(),
            next: validate_redirect(form.text("next")?, settings).unwrap_or_default(),
            needs_factor: form.raw("factor") == "2",
        })
    }

    /// The URL-encoded fields that [`NextStep::parse`] reads.
    pub(super) fn to_fields(&self) -> String {
        let factor = if self.needs_factor { "2" } else { "" };
        let fields = [
            ("action", &*self.action),
            ("fields", &self.fields),
            ("next", &self.next),
            ("factor", factor),
        ];
        encode_fields(&fields.map(|(name, value)| (name.to_owned(), value.to_owned())))
    }

    /// The page for people who open a mailed link, which cannot carry the form.
    pub(super) fn page_after_link(&self) -> String {
        if self.action == EMAIL_PATH {
            return format!("{PROFILE_PATH}?did={PROVED}");
        }
        self.return_page()
    }

    /// The page for people who return from a provider: the next page, or the one that has the form.
    pub(super) fn return_page(&self) -> String {
        const PAGES: [&str; 6] = [
            SECURITY_PATH,
            SESSIONS_PATH,
            APPS_PATH,
            TOKENS_PATH,
            PROFILE_PATH,
            "/admin",
        ];
        if self.action.is_empty() && !self.next.is_empty() {
            return self.next.clone();
        }
        let page = PAGES
            .into_iter()
            .find(|page| self.action.starts_with(page))
            .unwrap_or(SECURITY_PATH);
        format!("{page}{}", next_query(&self.next))
    }
}
