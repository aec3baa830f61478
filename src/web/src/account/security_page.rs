//! The content of the security page. Every form that leads back to it can show its error there.

use serde::Serialize;
use sojourn_base::error::{Error, Result};
use sojourn_base::text::Text;
use sojourn_identity::{FactorType, FactorView, ProviderButton, SecondStep, Visitor};

use super::paths::{CONFIRM_PATH, PROVED, security_path};
use super::provider_row::{ProviderRow, list_rows};
use crate::layout::device::passkey_name;
use crate::layout::time_format::DisplayTime;
use crate::layout::{FormError, RejectedForm, password_hint};
use crate::signin::destination::find_service;
use crate::signin::mail_code::MailForm;
use crate::signin::redirect::{next_query, submitted_redirect};
use crate::{HttpResponse, Owner, Page, Viewer, WebContext};

/// What the page shows besides the viewer.
#[derive(Debug, Clone, Default, Serialize)]
pub struct SecurityPage {
    pub notice: Option<Text>,
    /// Whether the notice reports a loss, and not a success.
    pub is_warning: bool,
    /// The validated page to continue at; empty if the person came for this one.
    pub next: String,
    /// The service that sent the person here.
    pub service: Option<String>,
    pub second_step: SecondStep,
    /// Whether this browser can enter the code that confirms new factors.
    pub takes_mailed_code: bool,
    pub passkeys: Vec<FactorRow>,
    /// The authenticator app.
    pub app: Option<FactorRow>,
    pub recovery_codes: Option<FactorRow>,
    /// The id of the factor that cannot be removed, because a second factor is required.
    pub required_factor: Option<String>,
    /// Whether a factor counts only after the link in a mail was opened.
    pub waits_for_mail: bool,
    /// Whether the policy demands a second factor that the session has not proved.
    pub must_add_factor: bool,
    /// The query that takes the page to continue at to the pages that add a factor.
    pub next_query: String,
    /// Accounts at providers.
    pub provider_accounts: Vec<ProviderRow>,
    /// Providers at which the person can connect an account.
    pub providers: Vec<ProviderButton>,
    /// The error in a form that changes factors or accounts at providers.
    pub factor_error: Option<FormError>,
    pub has_password: bool,
    /// Whether the LDAP directory has the password.
    pub is_in_directory: bool,
    pub password_hint: Text,
    pub password_error: Option<FormError>,
    /// Where the person must first prove who they are, to change the password; `None` if that was
    /// done just now, or is not necessary.
    pub password_step_up_path: Option<String>,
    /// Whether the person came here to change the password.
    pub is_at_password: bool,
    /// How many tokens can end with the password.
    pub tokens: usize,
}

impl SecurityPage {
    /// The page without notices and errors. `next` is validated.
    pub(super) async fn load(context: &WebContext, visitor: &Visitor, next: &str) -> Result<Self> {
        let page = Self {
            must_add_factor: visitor.must_add_factor,
            next: next.to_owned(),
            next_query: next_query(next),
            service: find_service(context, next).await,
            second_step: context.identity.factors.find_second_step(visitor).await?,
            has_password: context.identity.accounts.has_password(visitor).await?,
            is_in_directory: context
                .identity
                .ldap
                .manages(&visitor.require_account_cookie()?.0.id)
                .await?,
            password_hint: password_hint(&context.settings),
            provider_accounts: list_rows(context, visitor).await?,
            providers: context.identity.providers.provider_buttons(),
            required_factor: context
                .identity
                .factors
                .find_required_factor(visitor)
                .await?,
            tokens: context
                .identity
                .tokens
                .list_own_tokens(visitor)
                .await?
                .len(),
            ..Self::default()
        };
        let mut page = page.with_factors(context.identity.factors.list_factors(visitor).await?);
        let needs_step_up = page.second_step.is_demanded() || !page.has_password;
        if needs_step_up
            && visitor
                .require_recent_authentication(context.identity.now())
                .is_err()
        {
            let next = security_path(PROVED, next);
            page.password_step_up_path = Some(format!("{CONFIRM_PATH}{}", next_query(&next)));
        }
        Ok(page)
    }

    pub fn with_factors(mut self, factors: Vec<FactorView>) -> Self {
        for factor in factors {
            self.waits_for_mail |= !factor.confirmed;
            match factor.kind {
                FactorType::Passkey => self.passkeys.push(FactorRow::of(factor)),
                FactorType::Totp => self.app = Some(FactorRow::of(factor)),
                FactorType::RecoveryCodes => self.recovery_codes = Some(FactorRow::of(factor)),
                // `provider_accounts` has them
                FactorType::Provider => {}
            }
        }
        self
    }

    pub(super) fn has_confirmed_factor(&self) -> bool {
        self.passkeys
            .iter()
            .chain(&self.app)
            .any(|factor| factor.is_confirmed)
    }
}

impl Page for SecurityPage {
    const TEMPLATE: &'static str = "security.html";
}

/// A passkey, the authenticator app, or the set of recovery codes.
#[derive(Debug, Clone, Serialize)]
pub struct FactorRow {
    id: String,
    name: Text,
    created: DisplayTime,
    used: Option<DisplayTime>,
    is_confirmed: bool,
    /// Recovery codes that are left.
    left: usize,
}

impl FactorRow {
    pub fn of(factor: FactorView) -> Self {
        Self {
            created: DisplayTime::date(factor.created_at),
            used: factor.last_used.map(DisplayTime::utc_day),
            is_confirmed: factor.confirmed,
            id: factor.id,
            name: passkey_name(factor.name),
            left: factor.left,
        }
    }
}

/// The page with the reason why a change of the factors was refused.
pub(super) async fn reject_factor_form(
    context: &WebContext,
    viewer: &Viewer<'_>,
    error: Error,
) -> Result<HttpResponse> {
    show_refusal(context, viewer, RejectedForm::from_error(error, &[])?).await
}

/// The page with this reason.
pub(crate) async fn show_refusal(
    context: &WebContext,
    viewer: &Viewer<'_>,
    refusal: RejectedForm,
) -> Result<HttpResponse> {
    let next = submitted_redirect(&context.settings, &viewer.request.parse_form()?)?;
    viewer
        .refuse_with(refusal, async |factor_error| {
            Ok(SecurityPage {
                factor_error,
                ..SecurityPage::load(context, viewer, &next).await?
            })
        })
        .await
}

/// The form that asks for the mail about a new factor. Only the policy makes people wait for it.
pub(super) fn confirmation_form(owner: &Owner<'_>, form: MailForm) -> MailForm {
    if owner.must_add_factor {
        form
    } else {
        form.leaving_early()
    }
}
