//! Lost device: the page after a sign-in with a recovery code.
//!
//! People tick what they have lost, and replace it by a passkey on this device. Both are one
//! change: if the last factor were removed first, the account would lose its second step and its
//! recovery codes.

use serde::Serialize;
use sojourn_base::error::{Error, Result};
use sojourn_base::text::{Text, text};
use sojourn_identity::{FactorType, PasskeyChallenge, PasskeyOccasion, SecondStep};

use super::new_factor::added_response;
use super::paths::{AFTER_RECOVERY_CODE, redirect_to_security};
use crate::layout::FormError;
use crate::layout::device::passkey_name;
use crate::layout::time_format::DisplayTime;
use crate::server::response;
use crate::signin::destination::find_service;
use crate::signin::passkey_answer::parse_passkey_answer;
use crate::signin::redirect::{next_query, submitted_redirect, target_or_home};
use crate::{HttpResponse, Owner, Page, WebContext};

/// Asks what was lost. `next` is validated.
pub(super) async fn show_question(
    context: &WebContext,
    owner: &Owner<'_>,
    next: String,
) -> Result<HttpResponse> {
    owner.show(&LostDevicePage::load(context, owner, next).await?)
}

/// `POST /account/security/lost`: removes each factor that has a field `lost-<id>`. With `state`
/// and `response`, a new passkey takes their place.
pub async fn submit_loss(context: &WebContext, owner: &Owner<'_>) -> Result<HttpResponse> {
    let form = owner.request.parse_form()?;
    let next = submitted_redirect(&context.settings, &form)?;
    let identity = &context.identity;
    let factors = identity.factors.list_factors(owner).await?;
    let lost: Vec<&str> = factors
        .iter()
        .map(|factor| factor.id.as_str())
        .filter(|id| form.is_checked(&format!("lost-{id}")))
        .collect();
    let result = if form.has_field("response") {
        let occasion = PasskeyOccasion::Replacement { lost: &lost };
        let answer = parse_passkey_answer(&form);
        identity
            .factors
            .add_passkey_on(occasion, form.text("state")?, &answer, owner.browser())
            .await
            .and_then(|added| added_response(owner, added, &next))
    } else if lost.is_empty() {
        Err(Error::BadRequest(text!("lost-nothing-chosen")))
    } else {
        let removed = identity
            .factors
            .remove_factors(&lost, owner.browser())
            .await;
        removed.and_then(|grant| {
            let response = redirect_to_security("removed", &next)?;
            response::set_session_cookies(response, &context.settings, &grant)
        })
    };
    match result {
        Ok(response) => Ok(response),
        // the challenge has expired
        Err(Error::NotFound(_)) => redirect_to_security(AFTER_RECOVERY_CODE, &next),
        Err(error) => {
            owner
                .refuse(error, &[], async |form_error| {
                    let mut page = LostDevicePage::load(context, owner, next).await?;
                    page.form_error = form_error;
                    for device in &mut page.devices {
                        device.is_lost = lost.contains(&device.id.as_str());
                    }
                    Ok(page)
                })
                .await
        }
    }
}

/// What the page shows besides the viewer.
#[derive(Debug, Clone, Serialize)]
pub struct LostDevicePage {
    devices: Vec<DeviceRow>,
    codes_left: usize,
    /// For the new passkey, if the session may add one that counts.
    challenge: Option<PasskeyChallenge>,
    /// Whether the policy keeps the last factor.
    needs_factor: bool,
    /// The validated page afterwards; empty for the default page.
    next: String,
    next_query: String,
    /// Where people continue who have lost nothing.
    target: String,
    /// The service that sent the person here.
    service: Option<String>,
    form_error: Option<FormError>,
}

/// A passkey, or the authenticator app.
#[derive(Debug, Clone, Serialize)]
struct DeviceRow {
    id: String,
    kind: FactorType,
    name: Text,
    created: DisplayTime,
    is_lost: bool,
}

impl LostDevicePage {
    async fn load(context: &WebContext, owner: &Owner<'_>, next: String) -> Result<Self> {
        let identity = &context.identity;
        let (sets, devices): (Vec<_>, Vec<_>) = identity
            .factors
            .list_factors(owner)
            .await?
            .into_iter()
            .partition(|factor| factor.kind == FactorType::RecoveryCodes);
        let (_, session) = owner.require_account_cookie()?;
        let challenge = match identity.factors.begin_passkey(owner).await {
            Err(Error::StepUpRequired) => None,
            challenge => {
                let exceeds_password = session.meta().authentication().exceeds_password();
                exceeds_password.then_some(challenge?)
            }
        };
        // people who go back to this page must not find the replacement ticked
        let signed_in_at = session.meta().started_at;
        let is_lost = matches!(&devices[..], [only] if only.created_at <= signed_in_at);
        let devices = devices.into_iter().map(|factor| DeviceRow {
            created: DisplayTime::date(factor.created_at),
            id: factor.id,
            kind: factor.kind,
            name: passkey_name(factor.name),
            is_lost,
        });
        Ok(Self {
            devices: devices.collect(),
            codes_left: sets.iter().map(|set| set.left).sum(),
            challenge,
            needs_factor: identity.factors.find_second_step(owner).await? == SecondStep::ByPolicy,
            next_query: next_query(&next),
            target: target_or_home(&next, &context.settings).to_owned(),
            service: find_service(context, &next).await,
            next,
            form_error: None,
        })
    }
}

impl Page for LostDevicePage {
    const TEMPLATE: &'static str = "lost-device.html";
}
