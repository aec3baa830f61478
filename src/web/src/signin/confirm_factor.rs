//! Confirm factor: the form behind the mailed link for a new passkey or app.
//!
//! The mail may be about an intruder's factor. So the form asks for the new passkey or for a code,
//! unless this session has added the passkey.

use serde::Serialize;
use sojourn_base::error::Result;
use sojourn_identity::{FactorAuthentication, PasskeyChallenge};

use super::link_paths::form_path;
use super::passkey_answer::parse_passkey_answer;
use super::redirect::target_or_home;
use crate::account::paths::security_path;
use crate::layout::FormError;
use crate::server::response;
use crate::{HttpResponse, Page, Viewer, WebContext};

/// Shows the form. The viewer is signed in to the account of the link. `next` is validated.
pub(super) async fn show_form(
    context: &WebContext,
    viewer: &Viewer<'_>,
    next: &str,
) -> Result<HttpResponse> {
    viewer.show(&ConfirmFactorPage::load(context, viewer, next, None).await?)
}

/// Confirms the viewer's own new factors. `next` is validated.
pub(super) async fn submit_form(
    context: &WebContext,
    viewer: &Viewer<'_>,
    next: &str,
) -> Result<HttpResponse> {
    let form = viewer.request.parse_form()?;
    let answer = parse_passkey_answer(&form);
    let (factor, fields): (_, &[&str]) = if form.has_field("response") {
        let passkey = FactorAuthentication::Passkey {
            state: form.raw("state"),
            response: &answer,
        };
        (passkey, &[])
    } else if form.has_field("code") {
        (FactorAuthentication::Code(form.text("code")?), &["code"])
    } else {
        (FactorAuthentication::Code(""), &[])
    };
    match context
        .identity
        .accounts
        .confirm_mail_link(viewer.request.param("token"), factor, viewer.browser())
        .await
    {
        Ok(grant) => {
            let response = if next.is_empty() {
                response::redirect(&security_path("confirmed", ""))?
            } else {
                response::redirect(next)?
            };
            match &grant {
                Some(grant) => response::set_session_cookies(response, &context.settings, grant),
                None => Ok(response),
            }
        }
        Err(error) => {
            viewer
                .refuse(error, fields, async |form_error| {
                    ConfirmFactorPage::load(context, viewer, next, form_error).await
                })
                .await
        }
    }
}

/// What the page shows besides the viewer.
#[derive(Debug, Clone, Serialize)]
pub struct ConfirmFactorPage {
    path: String,
    /// Where people continue if they do not confirm.
    onward: String,
    /// Whether a code of the new app, or a new recovery code, confirms it.
    takes_code: bool,
    /// Whether the password alone is not enough afterwards.
    begins_second_step: bool,
    /// The challenge, if the new passkey confirms itself.
    passkey: Option<PasskeyChallenge>,
    form_error: Option<FormError>,
}

impl ConfirmFactorPage {
    async fn load(
        context: &WebContext,
        viewer: &Viewer<'_>,
        next: &str,
        form_error: Option<FormError>,
    ) -> Result<Self> {
        let identity = &context.identity;
        let ways = identity.factors.find_confirmation_ways(viewer).await?;
        Ok(Self {
            path: form_path(viewer.request),
            onward: target_or_home(next, &context.settings).to_owned(),
            takes_code: ways.takes_code,
            begins_second_step: ways.begins_second_step,
            passkey: ways
                .takes_passkey
                .then(|| identity.factors.passkey_request()),
            form_error,
        })
    }
}

impl Page for ConfirmFactorPage {
    const TEMPLATE: &'static str = "confirm-factor.html";
}
