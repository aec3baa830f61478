//! Security: the ways to sign in to an account: passkeys, authenticator app, recovery codes,
//! accounts at providers, and password.
//!
//! If the operator's policy demands a second factor that is missing, this is the only page of the
//! account, and it says what to do. `next` is then the page that the person wanted.

use hyper::StatusCode;
use serde::Serialize;

use super::confirm::CONFIRM_PATH;
use super::providers::{ProviderRow, list_rows};
use super::{Notice, SECURITY_PATH, redirect_with_notice, requested_notice};
use crate::error::{Error, Result};
use crate::identity::{
    FactorType, FactorView, PasswordChange, ProviderButton, SignIn, SignInStep, Visitor,
};
use crate::text::Text;
use crate::web::layout::time_format::DisplayTime;
use crate::web::layout::{FormError, RejectedForm, password_hint};
use crate::web::server::body::Form;
use crate::web::server::response;
use crate::web::signin::{next_query, requested_redirect, target_or_home};
use crate::web::{HttpResponse, Owner, Page, Request, Viewer, WebContext};

/// Where people continue after a sign-in with a recovery code. The page then asks whether they have
/// lost a device.
pub(crate) const ASK_ABOUT_DEVICE: &str = "/account/security?did=recovery";

/// The notice for people who return from a proof, to change their password.
const PROVED: &str = "proved";

const CONFIRMED: &str = "It is confirmed, and counts from now on.";
const NOTHING_TO_CONFIRM: &str = "There is nothing to confirm: what you added was removed.";

const NOTICES: [Notice; 9] = [
    (
        "password",
        "Your password is changed, and your other sessions have ended.",
    ),
    (
        "disconnected",
        "Your password is changed, and your other sessions have ended. Your accounts elsewhere are disconnected: \
         connect them again if you sign in with them. Groups from there come back when you next sign in with them.",
    ),
    (
        "added",
        "You can sign in with it from now on. Your other sessions have ended.",
    ),
    (
        "removed",
        "It is removed, and your other sessions have ended.",
    ),
    (
        "mail",
        "We have sent you a mail. Open the link in it to finish.",
    ),
    // a mailed link leads here
    ("confirmed", CONFIRMED),
    (
        "shown",
        "These codes were shown once. Make new ones if you did not save them.",
    ),
    (PROVED, "Thank you. Now enter the new password."),
    ("expired", "That took too long. Please start again."),
];

/// `GET /account/security`. Query: `did` (a notice), `next` (the page to continue at once a second
/// factor is there, or after a sign-in with a recovery code).
pub async fn show_security(context: &WebContext, owner: &Owner<'_>) -> Result<HttpResponse> {
    let queries = owner.request.parse_query()?;
    let next = requested_redirect(&context.settings, &queries)?;
    let mut page = SecurityPage::load(context, owner, &next).await?;
    if page.must_add_factor && page.has_confirmed_factor() {
        // a mailed link has confirmed it meanwhile: the session only has to prove it
        let next = target_or_home(&next, &context.settings);
        return response::redirect(&format!("{CONFIRM_PATH}{}", next_query(next)));
    }
    page.notice = match requested_notice(owner.request, &NOTICES)? {
        Some(CONFIRMED) if !page.has_confirmed_factor() => Some(NOTHING_TO_CONFIRM),
        notice => notice,
    };
    let did = queries.text("did")?;
    if did == "recovery" {
        page.continue_at = Some(target_or_home(&next, &context.settings).to_owned());
    }
    page.is_at_password = did == PROVED;
    owner.show(&page)
}

/// `POST /account/password`
pub async fn change_password(context: &WebContext, request: &Request) -> Result<HttpResponse> {
    let form = request.parse_form()?;
    let Some(owner) = context.find_owner(request).await? else {
        let repeated = finish_repeated_change(context, request, &form).await?;
        return repeated.ok_or(Error::NotSignedIn);
    };
    let change = PasswordChange {
        current: form.raw("current"),
        new: form.raw("new"),
        ends_tokens: form.is_checked("end_tokens"),
    };
    let has_accounts = async || {
        let accounts = context.identity.list_provider_accounts(&owner).await;
        accounts.map(|accounts| !accounts.is_empty())
    };
    let had_accounts = has_accounts().await?;
    let error = match context
        .identity
        .change_password(&owner, change, &owner.client)
        .await
    {
        Ok(grant) => {
            let notice = if had_accounts && !has_accounts().await? {
                "disconnected"
            } else {
                "password"
            };
            let response = redirect_with_notice(SECURITY_PATH, notice)?;
            return response::set_session_cookies(response, &context.settings, &grant);
        }
        Err(error) => error,
    };
    let owner_now = context.find_owner(request).await?;
    let is_signed_out = owner_now.is_none();
    // an equal request has set the password, and is about to replace the cookies
    let has_changed = owner_now.is_some_and(|now| epoch_of(&now) != epoch_of(&owner));
    if (is_signed_out || has_changed || matches!(error, Error::Conflict(_)))
        && let Some(response) = finish_repeated_change(context, request, &form).await?
    {
        return Ok(response);
    }
    if is_signed_out {
        return Err(Error::NotSignedIn);
    }
    owner
        .refuse_with(reject_password_form(error)?, async |password_error| {
            Ok(SecurityPage {
                password_error,
                ..SecurityPage::load(context, &owner, "").await?
            })
        })
        .await
}

/// The epoch of the visitor's session, which rises with each change of credentials.
fn epoch_of(visitor: &Visitor) -> Option<u64> {
    visitor.session.as_ref()?.meta().epoch()
}

/// The answer to a form for a new password that was sent twice, by a double click. `None` if it was
/// not.
///
/// The first request has set the password, and given the session new cookies. If the browser drops
/// that answer, it has only the old ones. So it is signed in with the new password, as on the
/// sign-in page. A thief with a copy of the old cookies does not have that password.
async fn finish_repeated_change(
    context: &WebContext,
    request: &Request,
    form: &Form,
) -> Result<Option<HttpResponse>> {
    let email = form.text("username")?.to_owned();
    let password = form.raw("new").to_owned();
    if email.is_empty() || password.is_empty() {
        return Ok(None);
    }
    let sign_in = SignIn {
        email,
        password,
        remember: false,
    };
    match context
        .identity
        .sign_in(
            sign_in,
            &Visitor::default(),
            &request.client(&context.settings),
        )
        .await
    {
        Ok(SignInStep::SignedIn(_, grant)) => {
            let response = redirect_with_notice(SECURITY_PATH, "password")?;
            response::set_session_cookies(response, &context.settings, &grant).map(Some)
        }
        Ok(SignInStep::SecondFactor(_)) => Err(Error::NotSignedIn),
        Err(_) => Ok(None),
    }
}

/// Maps an error to a field of the password form. `identity` calls the new password "password";
/// here it is `new`.
fn reject_password_form(error: Error) -> Result<RejectedForm> {
    match error {
        Error::Forbidden(_) => Ok(RejectedForm {
            status: StatusCode::FORBIDDEN,
            error: FormError {
                field: "current",
                message: "This is not your current password.".into(),
            },
            retry_after_secs: None,
        }),
        Error::Invalid { message, field } => {
            let field = if field == "current" { field } else { "new" };
            RejectedForm::from_error(Error::Invalid { field, message }, &["current", "new"])
        }
        other => RejectedForm::from_error(other, &[]),
    }
}

/// `POST /account/security/factors/{id}/remove`
pub async fn remove_factor(context: &WebContext, owner: &Owner<'_>) -> Result<HttpResponse> {
    match context
        .identity
        .remove_factor(owner, owner.request.param("id"), &owner.client)
        .await
    {
        Ok(grant) => response::set_session_cookies(
            redirect_with_notice(SECURITY_PATH, "removed")?,
            &context.settings,
            &grant,
        ),
        // the button was pressed twice: the result is what the person wanted
        Err(Error::NotFound(_)) => redirect_with_notice(SECURITY_PATH, "removed"),
        Err(error) => reject_factor_form(context, owner, error).await,
    }
}

/// `POST /account/security/mail`: sends the mail that confirms the first factor again.
pub async fn send_confirmation(context: &WebContext, owner: &Owner<'_>) -> Result<HttpResponse> {
    match context.identity.resend_factor_confirmation(owner).await {
        Ok(()) => redirect_with_notice(SECURITY_PATH, "mail"),
        // the link was opened meanwhile, or the factor was removed: the page finds out
        Err(Error::NotFound(_)) => redirect_with_notice(SECURITY_PATH, "confirmed"),
        Err(error) => reject_factor_form(context, owner, error).await,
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
    viewer
        .refuse_with(refusal, async |factor_error| {
            Ok(SecurityPage {
                factor_error,
                ..SecurityPage::load(context, viewer, "").await?
            })
        })
        .await
}

/// What the page shows besides the viewer.
#[derive(Debug, Clone, Default, Serialize)]
pub struct SecurityPage {
    pub notice: Option<&'static str>,
    /// The page to continue at after a sign-in with a recovery code.
    pub continue_at: Option<String>,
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
    pub password_hint: Text,
    pub password_error: Option<FormError>,
    /// Where the person must first prove who they are, to change the password; `None` if that was
    /// done just now, or is not necessary.
    pub password_proof_path: Option<String>,
    /// Whether the person came here to change the password.
    pub is_at_password: bool,
    /// How many tokens can end with the password.
    pub tokens: usize,
}

/// A passkey, the authenticator app, or the set of recovery codes.
#[derive(Debug, Clone, Serialize)]
pub struct FactorRow {
    id: String,
    name: String,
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
            used: factor.last_used.map(DisplayTime::date),
            is_confirmed: factor.confirmed,
            id: factor.id,
            name: factor.name,
            left: factor.left,
        }
    }
}

impl SecurityPage {
    /// The page without notices and errors. `next` is validated.
    async fn load(context: &WebContext, visitor: &Visitor, next: &str) -> Result<Self> {
        let page = Self {
            must_add_factor: visitor.must_add_factor,
            next_query: next_query(next),
            has_password: context.identity.has_password(visitor).await?,
            password_hint: password_hint(&context.settings),
            provider_accounts: list_rows(context, visitor).await?,
            providers: context.identity.provider_buttons(),
            required_factor: context.identity.find_required_factor(visitor).await?,
            tokens: context.identity.list_own_tokens(visitor).await?.len(),
            ..Self::default()
        };
        let mut page = page.with_factors(context.identity.list_factors(visitor).await?);
        let needs_proof = page.has_confirmed_factor() || !page.has_password;
        if needs_proof
            && visitor
                .require_recent_proof(context.identity.now())
                .is_err()
        {
            let next = format!("{SECURITY_PATH}?did={PROVED}");
            page.password_proof_path = Some(format!("{CONFIRM_PATH}{}", next_query(&next)));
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

    fn has_confirmed_factor(&self) -> bool {
        self.passkeys
            .iter()
            .chain(&self.app)
            .any(|factor| factor.is_confirmed)
    }
}

impl Page for SecurityPage {
    const TEMPLATE: &'static str = "security.html";
}
