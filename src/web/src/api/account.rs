//! Account: users change their address, read or delete all their data, and prove again who they
//! are.
//!
//! These routes require the account cookie. Changes also require a recent authentication, which
//! `/api/v1/confirm` renews.

use hyper::StatusCode;
use serde::Deserialize;
use sojourn_base::error::{Error, Result};
use sojourn_base::text::text;
use sojourn_identity::{EmailChange, FactorAuthentication, Reauthentication};
use utoipa::ToSchema;

use super::STEP_UP_NEEDED;
use super::signin::MailedBody;
use crate::server::response;
use crate::{HttpResponse, Request, WebContext};

/// Everything that is stored about the user, without secrets. Members may be added.
#[utoipa::path(get, path = "/api/v1/account", tag = "account", operation_id = "exportAccount", security(("session" = [], "own" = [])), responses(
    (status = 200, description = "the data", body = serde_json::Value),
))]
pub async fn export(context: &WebContext, request: &Request) -> Result<HttpResponse> {
    let visitor = context.identify_visitor(request).await?;
    response::json(
        StatusCode::OK,
        &context.identity.accounts.export_own_data(&visitor).await?,
    )
}

/// Deletes the user's account with all of its sessions and tokens.
#[utoipa::path(delete, path = "/api/v1/account", tag = "account", operation_id = "deleteAccount", security(("session" = [], "own" = [])), responses(
    (status = 204, description = "deleted"),
    (status = 403, description = STEP_UP_NEEDED),
    (status = 409, description = "the user is the only admin"),
))]
pub async fn delete(context: &WebContext, request: &Request) -> Result<HttpResponse> {
    let visitor = context.identify_visitor(request).await?;
    context
        .identity
        .accounts
        .delete_own_account(&visitor)
        .await?;
    response::clear_session_cookies(response::no_content(), &context.settings)
}

/// Changes the user's email address. If email is configured, the user must first open a link that
/// is sent to the new address.
#[utoipa::path(post, path = "/api/v1/email", tag = "account", operation_id = "changeEmail", security(("session" = [], "own" = [])),
    request_body = EmailBody,
    responses(
        (status = 202, description = "a link is sent to the email address", body = MailedBody),
        (status = 204, description = "changed; `Set-Cookie` replaces the cookies of the session"),
        (status = 403, description = STEP_UP_NEEDED),
        (status = 409, description = "the email address already has an account, or the user has authenticated only with a password"),
        (status = 422, description = "the email address is invalid, or is the current one"),
        (status = 429, description = "too many emails to this address"),
    ))]
pub async fn change_email(context: &WebContext, request: &Request) -> Result<HttpResponse> {
    let visitor = context.identify_visitor(request).await?;
    let EmailBody { email } = request.parse_body()?;
    match context
        .identity
        .accounts
        .change_email(&visitor, &email, &request.client(&context.settings), None)
        .await?
    {
        EmailChange::Done(grant) => {
            response::set_session_cookies(response::no_content(), &context.settings, &grant)
        }
        // only our own page takes the code that is sent there
        EmailChange::NeedsCurrentAddress => {
            Err(Error::Conflict(text!("refusal-email-change-needs-proof")))
        }
        EmailChange::MailSent(_) => {
            let message = "To continue, open the link that we have sent to this address.";
            response::json(
                StatusCode::ACCEPTED,
                &MailedBody {
                    message: message.into(),
                },
            )
        }
    }
}

/// Re-authenticates the user, which allows sensitive changes for the next ten minutes. Users with
/// nothing but a passkey confirm at `/account/confirm`.
#[utoipa::path(post, path = "/api/v1/confirm", tag = "session", operation_id = "confirmUser", security(("session" = [], "own" = [])),
    request_body = ProofBody,
    responses(
        (status = 204, description = "confirmed; `Set-Cookie` renews the account cookie"),
        (status = 401, description = "not signed in, or the password or the code is wrong"),
        (status = 422, description = "the password is not enough, because the account has a second factor"),
        (status = 429, description = "too many attempts"),
    ))]
pub async fn confirm(context: &WebContext, request: &Request) -> Result<HttpResponse> {
    let visitor = context.identify_visitor(request).await?;
    let ProofBody { password, code } = request.parse_body()?;
    let authentication = if code.is_empty() {
        Reauthentication::Password(&password)
    } else {
        Reauthentication::Factor(FactorAuthentication::Code(&code))
    };
    let grant = context
        .identity
        .sign_in
        .prove_again(&visitor, authentication, &request.client(&context.settings))
        .await?;
    response::set_session_cookies(response::no_content(), &context.settings, &grant)
}

/// A new address.
#[derive(Default, Deserialize, ToSchema)]
#[serde(default)]
pub struct EmailBody {
    #[schema(example = "ada@example.com", required = true)]
    pub email: String,
}

// No `Debug`, so that no password reaches a log.

/// A password or a code.
#[derive(Default, Deserialize, ToSchema)]
#[serde(default)]
pub struct ProofBody {
    /// Not accepted if the account has a second factor.
    #[schema(format = Password)]
    pub password: String,
    /// The code that an authenticator app shows, or a recovery code. The password is ignored then.
    #[schema(example = "123456")]
    pub code: String,
}
