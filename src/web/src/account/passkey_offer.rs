//! Passkey offer: after a sign-in with a password, one page asks whether to create a passkey.
//!
//! Only `app.js` can know whether a device creates passkeys. It adds a field to the sign-in form,
//! so other clients never get here. A cookie remembers that the browser was asked, whatever the
//! answer was.

use serde::Serialize;
use sojourn_base::error::{Error, Result};
use sojourn_base::limits;
use sojourn_identity::{PasskeyChallenge, PasskeyOccasion, User};

use super::new_factor::added_response;
use super::paths::OFFER_PATH;
use crate::layout::FormError;
use crate::server::form::Form;
use crate::server::response;
use crate::signin::destination::find_service;
use crate::signin::passkey_answer::parse_passkey_answer;
use crate::signin::redirect::{next_query, requested_redirect, submitted_redirect, target_or_home};
use crate::{HttpResponse, Owner, Page, Viewer, WebContext, WebSettings};

/// The field by which `app.js` says that the device creates passkeys.
const CAPABLE_FIELD: &str = "creates_passkeys";

/// Whether the sign-in by this form leads to the offer. `next` is validated.
pub(crate) async fn is_due(
    context: &WebContext,
    viewer: &Viewer<'_>,
    form: &Form,
    user: &User,
    next: &str,
) -> bool {
    if !form.has_field(CAPABLE_FIELD) || viewer.request.has_cookie(context.settings.offer_cookie) {
        return false;
    }
    // on other pages of ours, people are in the middle of something: a new factor ends mailed links
    let is_leaving = matches!(next, "" | "/") || find_service(context, next).await.is_some();
    // the sign-in has succeeded, also if this fails
    is_leaving
        && context
            .identity
            .factors
            .may_offer_passkey(user)
            .await
            .unwrap_or(false)
}

/// Path and query of the offer, which leads on to `next`.
pub(crate) fn offer_path(next: &str) -> String {
    format!("{OFFER_PATH}{}", next_query(next))
}

/// Adds the cookie that keeps further offers away from this browser.
pub(crate) fn mark_offered(response: HttpResponse, settings: &WebSettings) -> Result<HttpResponse> {
    let name = settings.offer_cookie;
    response::set_step_cookie(response, settings, name, "1", limits::PASSKEY_OFFER_PAUSE)
}

/// `GET /account/security/offer`. Query: `next`.
pub async fn show_offer(context: &WebContext, owner: &Owner<'_>) -> Result<HttpResponse> {
    let next = requested_redirect(&context.settings, &owner.request.parse_query()?)?;
    let has_recent_authentication = owner
        .require_recent_authentication(context.identity.now())
        .is_ok();
    // people come back here by the button of their browser
    if !has_recent_authentication
        || !context
            .identity
            .factors
            .may_offer_passkey(&owner.user)
            .await?
    {
        return response::redirect(target_or_home(&next, &context.settings));
    }
    owner.show(&OfferPage::load(context, owner, next).await?)
}

/// `POST /account/security/offer`
pub async fn accept_offer(context: &WebContext, owner: &Owner<'_>) -> Result<HttpResponse> {
    let form = owner.request.parse_form()?;
    let next = submitted_redirect(&context.settings, &form)?;
    let answer = parse_passkey_answer(&form);
    let state = form.text("state")?;
    match context
        .identity
        .factors
        .add_passkey_on(PasskeyOccasion::Offered, state, &answer, owner.browser())
        .await
    {
        Ok(added) => added_response(owner, added, target_or_home(&next, &context.settings)),
        // expired, or sent twice: the page finds out
        Err(Error::NotFound(_) | Error::Conflict(_)) => response::redirect(&offer_path(&next)),
        Err(error) => {
            owner
                .refuse(error, &[], async |form_error| {
                    Ok(OfferPage {
                        form_error,
                        ..OfferPage::load(context, owner, next).await?
                    })
                })
                .await
        }
    }
}

/// What the page shows besides the viewer.
#[derive(Debug, Clone, Serialize)]
pub struct OfferPage {
    challenge: PasskeyChallenge,
    /// The validated page afterwards; empty for the default page.
    next: String,
    /// Where people continue who decline.
    target: String,
    /// The service that sent the person here.
    service: Option<String>,
    /// Whether a mailed link must confirm the passkey.
    needs_confirmation: bool,
    form_error: Option<FormError>,
}

impl OfferPage {
    async fn load(context: &WebContext, owner: &Owner<'_>, next: String) -> Result<Self> {
        Ok(Self {
            challenge: context.identity.factors.begin_passkey(owner).await?,
            target: target_or_home(&next, &context.settings).to_owned(),
            service: find_service(context, &next).await,
            needs_confirmation: context.identity.outbox.is_enabled(),
            next,
            form_error: None,
        })
    }
}

impl Page for OfferPage {
    const TEMPLATE: &'static str = "passkey-offer.html";
}
