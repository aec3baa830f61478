//! New password: the form behind a mailed link to recover an account, or to enter an imported one.
//!
//! The link proves only who reads the mail. So an account with a second factor asks for it, too.

use serde::Serialize;
use sojourn_base::error::Result;
use sojourn_base::text::Text;
use sojourn_identity::{
    FactorAuthentication, MailLink, MailLinkPurpose, PasskeyChallenge, ProviderButton,
};

use super::link_paths::{find_next, form_path, offered_providers};
use super::passkey_answer::parse_passkey_answer;
use super::redirect::sign_in_with_notice;
use super::second_factor::{PresentedFactor, reject_factor};
use super::signed_in::signed_in_response;
use crate::account::paths::{RECOVERED, SECURITY_PATH, security_path};
use crate::layout::{FormError, password_hint};
use crate::server::response;
use crate::{HttpResponse, Page, Request, Viewer, WebContext};

/// Shows the form. Query: `with=passkey` (the second factor is a passkey).
pub(super) fn show_form(
    context: &WebContext,
    viewer: &Viewer<'_>,
    link: &MailLink,
) -> Result<HttpResponse> {
    let uses_passkey = viewer.request.parse_query()?.text("with")? == "passkey";
    viewer.show(&NewPasswordPage::of(
        context,
        viewer.request,
        link,
        uses_passkey,
    ))
}

/// Sets the password and signs in.
pub(super) async fn submit_form(
    context: &WebContext,
    viewer: &Viewer<'_>,
    link: &MailLink,
) -> Result<HttpResponse> {
    let form = viewer.request.parse_form()?;
    let uses_passkey = form.has_field("response");
    let answer = parse_passkey_answer(&form);
    let second = match form.text("code")? {
        _ if uses_passkey => Some(FactorAuthentication::Passkey {
            state: form.raw("state"),
            response: &answer,
        }),
        code if code.trim().is_empty() => None,
        code => Some(FactorAuthentication::Code(code)),
    };
    let token = viewer.request.param("token");
    let password = form.raw("password");
    let next = find_next(context, viewer, link);
    let presented = if uses_passkey {
        PresentedFactor::Passkey
    } else {
        PresentedFactor::of_code(form.text("code")?)
    };
    match context
        .identity
        .accounts
        .complete_recovery(token, password, second, viewer.browser())
        .await
    {
        Ok(Some(granted)) => {
            // the other factors are gone, and after a recovery code all are
            let target = match (link.needs_second_factor, presented) {
                (true, PresentedFactor::RecoveryCode) => security_path(RECOVERED, &next),
                (true, _) if next.is_empty() => SECURITY_PATH.to_owned(),
                _ => next,
            };
            signed_in_response(context, viewer, &target, &granted)
        }
        Ok(None) => response::redirect(&sign_in_with_notice("done", &next)),
        Err(error) => {
            viewer
                .refuse_with(reject_factor(error, presented)?, async |form_error| {
                    Ok(NewPasswordPage {
                        form_error,
                        ..NewPasswordPage::of(context, viewer.request, link, uses_passkey)
                    })
                })
                .await
        }
    }
}

/// What the form shows.
#[derive(Debug, Clone, Serialize)]
pub struct NewPasswordPage {
    pub path: String,
    pub email: String,
    pub password_hint: Text,
    /// Whether the account has never had a password.
    pub is_first: bool,
    pub needs_second_factor: bool,
    pub has_passkey: bool,
    pub has_recovery_codes: bool,
    pub keeps_recovery_codes: bool,
    pub has_provider_accounts: bool,
    /// The challenge, if the person uses a passkey instead of a code.
    pub passkey: Option<PasskeyChallenge>,
    pub providers: Vec<ProviderButton>,
    pub form_error: Option<FormError>,
}

impl NewPasswordPage {
    pub(super) fn load(context: &WebContext, link: &MailLink, path: String) -> Self {
        Self {
            path,
            email: link.email.clone(),
            password_hint: password_hint(&context.settings),
            is_first: link.purpose == MailLinkPurpose::Welcome,
            needs_second_factor: link.needs_second_factor,
            has_passkey: link.has_passkey,
            has_recovery_codes: link.has_recovery_codes,
            keeps_recovery_codes: link.keeps_recovery_codes,
            has_provider_accounts: link.has_provider_accounts,
            passkey: None,
            providers: offered_providers(context, link),
            form_error: None,
        }
    }

    fn of(context: &WebContext, request: &Request, link: &MailLink, uses_passkey: bool) -> Self {
        let uses_passkey = uses_passkey && link.needs_second_factor && link.has_passkey;
        let passkey = uses_passkey.then(|| context.identity.factors.passkey_request());
        Self {
            passkey,
            ..Self::load(context, link, form_path(request))
        }
    }
}

impl Page for NewPasswordPage {
    const TEMPLATE: &'static str = "new-password.html";
}
