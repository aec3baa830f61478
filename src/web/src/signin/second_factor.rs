//! Second factor: the page after the password, for accounts with an authenticator app or a passkey.
//!
//! A cookie contains the pending sign-in, sealed. So any node can show and finish it, and nothing
//! is stored before. People who needed a recovery code continue at a page that asks about the
//! device that they may have lost.

use serde::Serialize;
use sojourn_base::error::{Error, Result};
use sojourn_base::text::text;
use sojourn_identity::{FactorAuthentication, PasskeyChallenge, PendingSignIn};

use super::destination::find_service;
use super::passkey_answer::parse_passkey_answer;
use super::redirect::{next_query, other_service, requested_redirect, validate_redirect};
use super::signed_in::signed_in_response;
use crate::account::paths::{AFTER_RECOVERY_CODE, security_path};
use crate::layout::{FormError, RejectedForm};
use crate::server::response;
use crate::{HttpResponse, Page, Request, Viewer, WebContext, WebSettings};

/// The value of the field `use` on the page for recovery codes.
const RECOVERY: &str = "recovery";

/// What a person has presented as the second factor.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum PresentedFactor {
    Passkey,
    AppCode,
    RecoveryCode,
}

impl PresentedFactor {
    /// Codes of apps have only digits.
    pub(super) fn of_code(code: &str) -> Self {
        if code.chars().any(char::is_alphabetic) {
            Self::RecoveryCode
        } else {
            Self::AppCode
        }
    }
}

/// `GET /login/verify`. Query: `next` (the page after sign-in), `use=recovery` (ask for a recovery
/// code).
pub async fn show_second_factor(context: &WebContext, viewer: &Viewer<'_>) -> Result<HttpResponse> {
    let queries = viewer.request.parse_query()?;
    let next = requested_redirect(&context.settings, &queries)?;
    let Some(pending) = find_pending_sign_in(context, viewer.request).await? else {
        return restart_sign_in(context, &next);
    };
    let uses_recovery_code = queries.text("use")? == RECOVERY;
    let page = SecondFactorPage {
        uses_recovery_code,
        ..SecondFactorPage::load(context, &pending, next).await
    };
    viewer.show(&page)
}

/// `POST /login/verify`: a code, or the answer of a passkey.
pub async fn submit_second_factor(
    context: &WebContext,
    viewer: &Viewer<'_>,
) -> Result<HttpResponse> {
    let form = viewer.request.parse_form()?;
    let next = validate_redirect(form.text("next")?, &context.settings).unwrap_or_default();
    let code = form.text("code")?;
    let answer = parse_passkey_answer(&form);
    let uses_recovery_code = form.text("use")? == RECOVERY;
    let (presented, factor) = if form.has_field("response") {
        (
            PresentedFactor::Passkey,
            FactorAuthentication::Passkey {
                state: form.raw("state"),
                response: &answer,
            },
        )
    } else if uses_recovery_code {
        (
            PresentedFactor::RecoveryCode,
            FactorAuthentication::Code(code),
        )
    } else {
        (
            PresentedFactor::of_code(code),
            FactorAuthentication::Code(code),
        )
    };
    let error = match context
        .identity
        .sign_in
        .finish(
            pending_token(context, viewer.request),
            factor,
            viewer.browser(),
        )
        .await
    {
        Ok((_, granted)) if granted.has_used_recovery_code() => {
            let next = security_path(AFTER_RECOVERY_CODE, &next);
            return signed_in_response(context, viewer, &next, &granted);
        }
        Ok((_, granted)) => return signed_in_response(context, viewer, &next, &granted),
        Err(Error::NotSignedIn) => return restart_sign_in(context, &next),
        Err(error) => error,
    };
    let refusal = reject_factor(error, presented)?;
    let Some(pending) = find_pending_sign_in(context, viewer.request).await? else {
        return restart_sign_in(context, &next);
    };
    viewer
        .refuse_with(refusal, async |form_error| {
            Ok(SecondFactorPage {
                uses_recovery_code,
                form_error,
                ..SecondFactorPage::load(context, &pending, next).await
            })
        })
        .await
}

/// The pending sign-in of the request's cookie; `None` if it has expired.
async fn find_pending_sign_in(
    context: &WebContext,
    request: &Request,
) -> Result<Option<PendingSignIn>> {
    match context
        .identity
        .sign_in
        .pending_sign_in(pending_token(context, request))
        .await
    {
        Err(Error::NotSignedIn) => Ok(None),
        pending => pending.map(Some),
    }
}

/// The token of the pending sign-in; empty without one, which is as good as an expired one.
fn pending_token<'a>(context: &WebContext, request: &'a Request) -> &'a str {
    request
        .cookie(context.settings.pending_cookie)
        .unwrap_or_default()
}

/// Sends the person back to the password.
fn restart_sign_in(context: &WebContext, next: &str) -> Result<HttpResponse> {
    let response = response::redirect(&format!(
        "/login?expired{}",
        next_query(next).replacen('?', "&", 1)
    ))?;
    response::clear_pending_cookie(response, &context.settings)
}

/// Maps an error to a form that asks for a second factor.
pub(super) fn reject_factor(error: Error, presented: PresentedFactor) -> Result<RejectedForm> {
    let is_refused = matches!(error, Error::InvalidCredentials);
    let refusal = RejectedForm::from_error(error, &["code", "password"])?;
    if !is_refused {
        return Ok(refusal);
    }
    let (field, message) = match presented {
        PresentedFactor::Passkey => ("", text!("second-step-wrong-passkey")),
        PresentedFactor::AppCode => ("code", text!("second-step-wrong-app-code")),
        PresentedFactor::RecoveryCode => ("code", text!("second-step-wrong-recovery-code")),
    };
    Ok(RejectedForm {
        error: FormError { field, message },
        ..refusal
    })
}

/// What the page for the second factor shows.
#[derive(Debug, Clone, Default, Serialize)]
pub struct SecondFactorPage {
    /// The validated page after sign-in; empty for the default page.
    pub next: String,
    pub next_query: String,
    /// The service that sent the person here.
    pub service: Option<String>,
    pub has_totp: bool,
    pub has_recovery_codes: bool,
    /// Whether the form asks for a recovery code instead of one from the app.
    pub uses_recovery_code: bool,
    /// The challenge, if the account has a passkey.
    pub passkey: Option<PasskeyChallenge>,
    pub form_error: Option<FormError>,
}

impl SecondFactorPage {
    pub fn new(pending: &PendingSignIn, next: String, settings: &WebSettings) -> Self {
        let PendingSignIn {
            has_totp,
            has_recovery_codes,
            ..
        } = *pending;
        let service = other_service(&next, settings).map(str::to_owned);
        let next_query = next_query(&next);
        Self {
            next_query,
            service,
            next,
            has_totp,
            has_recovery_codes,
            ..Self::default()
        }
    }

    async fn load(context: &WebContext, pending: &PendingSignIn, next: String) -> Self {
        let passkey = pending
            .has_passkey
            .then(|| context.identity.factors.passkey_request());
        let service = find_service(context, &next).await;
        Self {
            passkey,
            service,
            ..Self::new(pending, next, &context.settings)
        }
    }
}

impl Page for SecondFactorPage {
    const TEMPLATE: &'static str = "verify.html";
}
