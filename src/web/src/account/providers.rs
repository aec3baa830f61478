//! Providers: connects and removes the accounts at other providers with which a user signs in.
//!
//! Connecting begins and ends with a form of our own pages, and the last page names the provider's
//! account. So another site cannot connect an attacker's account.

use serde::Serialize;
use sojourn_base::error::{Error, Result};
use sojourn_identity::{ProviderButton, ProviderLink, Visitor};

use super::paths::{SECURITY_PATH, redirect_to_security};
use super::redirect_with_notice;
use super::security_page::{reject_factor_form, show_refusal};
use crate::layout::RejectedForm;
use crate::oauth::departure::redirect_to_origin;
use crate::server::response;
use crate::signin::provider_cookies::{begin_trip, read_next_cookie, read_provider_cookie};
use crate::signin::redirect::{submitted_redirect, validate_redirect};
use crate::signin::step_cookies::StepCookies;
use crate::{HttpResponse, Owner, Page, WebContext};

/// `POST /auth/{name}`: sends the person to the provider, to connect an account there.
pub async fn begin_link(context: &WebContext, owner: &Owner<'_>) -> Result<HttpResponse> {
    let provider = context
        .identity
        .providers
        .begin_provider_sign_in(owner.request.param("name"), "", Some(owner))
        .await?;
    let response = redirect_to_origin(owner, &provider.url)?;
    let next = submitted_redirect(&context.settings, &owner.request.parse_form()?)?;
    begin_trip(response, &context.settings, owner.request, &provider, &next)
}

/// `POST /account/confirm/{name}`: people without a password prove with a connected account who
/// they are. `next` is the page to continue at.
pub async fn begin_step_up(context: &WebContext, owner: &Owner<'_>) -> Result<HttpResponse> {
    let next = validate_redirect(owner.request.parse_form()?.text("next")?, &context.settings)
        .unwrap_or_default();
    let provider = context
        .identity
        .providers
        .begin_provider_step_up(owner.request.param("name"), "", owner)
        .await?;
    let response = redirect_to_origin(owner, &provider.url)?;
    begin_trip(response, &context.settings, owner.request, &provider, &next)
}

/// `GET /auth/link`: names the provider's account before it is connected.
pub async fn show_link(context: &WebContext, owner: &Owner<'_>) -> Result<HttpResponse> {
    let token = read_provider_cookie(owner.request, &context.settings);
    let next = read_next_cookie(owner.request, &context.settings);
    match context.identity.providers.read_provider_link(token) {
        Ok(link) => owner.show(&LinkPage::new(link, token, next)),
        Err(Error::NotFound(_)) => continue_without_link(&next),
        Err(error) => Err(error),
    }
}

/// `POST /auth/link`
pub async fn confirm_link(context: &WebContext, owner: &Owner<'_>) -> Result<HttpResponse> {
    let form = owner.request.parse_form()?;
    let next = read_next_cookie(owner.request, &context.settings);
    let response = match context
        .identity
        .providers
        .confirm_provider_link(owner, form.raw("token"), &owner.client)
        .await
    {
        Ok(grant) => {
            let response = if next.is_empty() {
                redirect_with_notice(SECURITY_PATH, "added")
            } else {
                response::redirect(&next)
            };
            response::set_session_cookies(response?, &context.settings, &grant)?
        }
        Err(Error::NotFound(_)) => continue_without_link(&next)?,
        // the form continues after the step-up, and needs the cookies
        Err(error @ (Error::StepUpRequired | Error::NotSignedIn)) => return Err(error),
        Err(error) => show_refusal(context, owner, RejectedForm::from_refusal(error)?).await?,
    };
    StepCookies::of_link(&context.settings).clear(response)
}

/// The person is signed in, so they can continue to a service. The account can be connected later.
fn continue_without_link(next: &str) -> Result<HttpResponse> {
    if next.is_empty() {
        redirect_with_notice(SECURITY_PATH, "expired")
    } else {
        response::redirect(next)
    }
}

/// `POST /account/security/providers/{id}/remove`
pub async fn remove(context: &WebContext, owner: &Owner<'_>) -> Result<HttpResponse> {
    let next = submitted_redirect(&context.settings, &owner.request.parse_form()?)?;
    match context
        .identity
        .providers
        .unlink_provider(owner, owner.request.param("id"), &owner.client)
        .await
    {
        Ok(grant) => {
            let response = redirect_to_security("removed", &next)?;
            response::set_session_cookies(response, &context.settings, &grant)
        }
        // the button was pressed twice: the result is what the person wanted
        Err(Error::NotFound(_)) => redirect_to_security("removed", &next),
        Err(error) => reject_factor_form(context, owner, error).await,
    }
}

/// The providers with whose accounts the visitor can prove who they are.
pub(super) async fn list_step_up_methods(
    context: &WebContext,
    visitor: &Visitor,
) -> Result<Vec<ProviderButton>> {
    let accounts = context
        .identity
        .providers
        .list_provider_accounts(visitor)
        .await?;
    let is_connected = |button: &ProviderButton| {
        accounts
            .iter()
            .any(|account| account.provider == button.name)
    };
    Ok(context
        .identity
        .providers
        .provider_buttons()
        .into_iter()
        .filter(is_connected)
        .collect())
}

/// The question before an account is connected. It contains the token, so it has no `Debug`.
#[derive(Clone, Serialize)]
pub struct LinkPage {
    provider: String,
    account: String,
    token: String,
    /// The page for people who do not want to connect it.
    back: String,
}

impl LinkPage {
    pub fn new(link: ProviderLink, token: &str, next: String) -> Self {
        let ProviderLink {
            provider, account, ..
        } = link;
        let back = if next.is_empty() {
            SECURITY_PATH.to_owned()
        } else {
            next
        };
        Self {
            provider,
            account,
            token: token.to_owned(),
            back,
        }
    }
}

impl Page for LinkPage {
    const TEMPLATE: &'static str = "connect.html";
}
