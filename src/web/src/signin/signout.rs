//! Sign-out: a confirmation page, and the end of the session.
//!
//! `GET /logout` must not end the session (ASVS 3.5.3): links, images and browsers that prefetch
//! send it too. An app links to `/logout?next=…`, and people return to it after they sign out or
//! cancel.

use serde::Serialize;
use sojourn_base::error::Result;

use super::redirect::{requested_redirect, validate_redirect};
use crate::server::response;
use crate::{HttpResponse, Page, Viewer, WebContext};

/// `GET /logout`. Query: `next` (the page afterwards).
pub async fn show_sign_out(context: &WebContext, viewer: &Viewer<'_>) -> Result<HttpResponse> {
    let page = SignOutPage::new(requested_redirect(
        &context.settings,
        &viewer.request.parse_query()?,
    )?);
    if viewer.revocable_session().is_none() {
        return response::redirect(&page.back);
    }
    viewer.show(&page)
}

/// `POST /logout`
pub async fn submit_sign_out(context: &WebContext, viewer: &Viewer<'_>) -> Result<HttpResponse> {
    let next = validate_redirect(
        viewer.request.parse_form()?.text("next")?,
        &context.settings,
    )
    .unwrap_or_default();
    context.identity.sessions.sign_out(viewer).await?;
    response::clear_session_cookies(
        response::redirect(&SignOutPage::new(next).back)?,
        &context.settings,
    )
}

/// The content of the confirmation page.
#[derive(Debug, Clone, Serialize)]
pub struct SignOutPage {
    /// The app that asks to sign the person out.
    app: Option<String>,
    /// Where the form goes.
    action: &'static str,
    /// Its hidden fields.
    fields: Vec<(String, String)>,
    /// The page afterwards, if the person signs out here, and otherwise the start page.
    back: String,
}

impl SignOutPage {
    /// `next` is the validated page afterwards; empty for the default page.
    pub fn new(next: String) -> Self {
        if next.is_empty() {
            return Self {
                app: None,
                action: "/logout",
                fields: Vec::new(),
                back: "/".to_owned(),
            };
        }
        Self {
            fields: vec![("next".to_owned(), next.clone())],
            back: next,
            ..Self::new(String::new())
        }
    }

    /// The question after an app sent the person here. The fields are those of its request.
    pub fn for_app(app: Option<String>, mut fields: Vec<(String, String)>) -> Self {
        fields.push(("confirmed".to_owned(), "yes".to_owned()));
        Self {
            app,
            action: "/oauth/logout",
            fields,
            ..Self::new(String::new())
        }
    }
}

impl Page for SignOutPage {
    const TEMPLATE: &'static str = "logout.html";
}
