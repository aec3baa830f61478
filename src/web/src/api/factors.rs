//! Factors: users add and remove authenticator apps, passkeys and recovery codes.
//!
//! All of this concerns the whole account, so it requires the account cookie. Changes also require
//! a recent authentication: if the response has the code `proof_required`, re-authenticate at
//! `/api/v1/confirm` and try again.

use hyper::StatusCode;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use sojourn_base::clock::format_rfc3339;
use sojourn_base::error::{Error, Result};
use sojourn_identity::{Browser, FactorType, FactorView};
use utoipa::ToSchema;

use super::STEP_UP_NEEDED;
use crate::server::response;
use crate::{HttpResponse, Request, WebContext};

/// Lists the user's factors, the oldest first.
#[utoipa::path(get, path = "/api/v1/factors", tag = "account", operation_id = "listFactors", security(("session" = [], "own" = [])), responses(
    (status = 200, description = "the factors", body = Vec<FactorBody>),
))]
pub async fn list(context: &WebContext, request: &Request) -> Result<HttpResponse> {
    let visitor = context.identify_visitor(request).await?;
    let factors = context.identity.factors.list_factors(&visitor).await?;
    response::json(
        StatusCode::OK,
        &factors.iter().map(FactorBody::of).collect::<Vec<_>>(),
    )
}

/// Starts enrolling a TOTP app or a passkey (WebAuthn). Stores nothing.
#[utoipa::path(post, path = "/api/v1/factors/begin", tag = "account", operation_id = "beginFactor", security(("session" = [], "own" = [])),
    request_body = FactorKindBody,
    responses(
        (status = 200, description = "what the app or the browser needs", body = FactorSetupBody),
        (status = 403, description = STEP_UP_NEEDED),
        (status = 422, description = "the kind is unknown"),
    ))]
pub async fn begin(context: &WebContext, request: &Request) -> Result<HttpResponse> {
    let visitor = context.identify_visitor(request).await?;
    let FactorKindBody { kind } = request.parse_body()?;
    let body = match kind.as_str() {
        "totp" => {
            let setup = context.identity.factors.begin_totp(&visitor).await?;
            FactorSetupBody {
                state: setup.setup,
                secret: Some(setup.secret),
                uri: Some(setup.uri),
                options: None,
            }
        }
        "passkey" => {
            let challenge = context.identity.factors.begin_passkey(&visitor).await?;
            FactorSetupBody {
                state: challenge.state,
                secret: None,
                uri: None,
                options: Some(challenge.options),
            }
        }
        _ => return Err(unknown_kind()),
    };
    response::json(StatusCode::OK, &body)
}

/// Adds the authenticator app that shows `code`, or the passkey of `response`. Revokes the user's
/// other sessions.
#[utoipa::path(post, path = "/api/v1/factors", tag = "account", operation_id = "addFactor", security(("session" = [], "own" = [])),
    request_body = NewFactorBody,
    responses(
        (status = 201, description = "added; `Set-Cookie` replaces the cookies of the session", body = AddedFactorBody),
        (status = 403, description = STEP_UP_NEEDED),
        (status = 404, description = "`state` is invalid or has expired"),
        (status = 409, description = "the account has too many factors, or has changed meanwhile"),
        (status = 422, description = "the code does not match, or the passkey cannot be used"),
        (status = 429, description = "too many new recovery codes"),
    ))]
pub async fn add(context: &WebContext, request: &Request) -> Result<HttpResponse> {
    let visitor = context.identify_visitor(request).await?;
    let client = request.client(&context.settings);
    let NewFactorBody {
        kind,
        state,
        code,
        response,
        name,
    } = request.parse_body()?;
    let browser = Browser {
        visitor: &visitor,
        client: &client,
    };
    let added = match kind.as_str() {
        "totp" => {
            context
                .identity
                .factors
                .add_totp(&visitor, &state, &code, "", browser)
                .await?
        }
        "passkey" => {
            context
                .identity
                .factors
                .add_passkey(&visitor, &state, &response, &name, browser)
                .await?
        }
        _ => return Err(unknown_kind()),
    };
    let body = AddedFactorBody {
        recovery_codes: added.recovery_codes,
        needs_confirmation: added.needs_confirmation,
    };
    response::set_session_cookies(
        response::json(StatusCode::CREATED, &body)?,
        &context.settings,
        &added.grant,
    )
}

fn unknown_kind() -> Error {
    Error::Invalid {
        field: "kind",
        message: "The kind must be `totp` or `passkey`.".into(),
    }
}

/// Removes one of the user's factors and revokes their other sessions.
#[utoipa::path(delete, path = "/api/v1/factors/{id}", tag = "account", operation_id = "removeFactor", security(("session" = [], "own" = [])),
    params(("id" = String, Path, description = "the id from the list")),
    responses(
        (status = 204, description = "removed; `Set-Cookie` replaces the cookies of the session"),
        (status = 403, description = STEP_UP_NEEDED),
        (status = 404, description = "the user has no such factor"),
        (status = 409, description = "it is the only way to sign in, or the last second factor although one is required"),
    ))]
pub async fn remove(context: &WebContext, request: &Request) -> Result<HttpResponse> {
    let visitor = context.identify_visitor(request).await?;
    let client = request.client(&context.settings);
    let grant = context
        .identity
        .factors
        .remove_factor(&visitor, request.param("id"), &client)
        .await?;
    response::set_session_cookies(response::no_content(), &context.settings, &grant)
}

/// Replaces the user's recovery codes. The new ones appear only in this response. The user must
/// have authenticated with more than the password.
#[utoipa::path(post, path = "/api/v1/recovery-codes", tag = "account", operation_id = "createRecoveryCodes", security(("session" = [], "own" = [])), responses(
    (status = 201, description = "the new codes; `Set-Cookie` replaces the cookies of the session", body = RecoveryCodesBody),
    (status = 403, description = STEP_UP_NEEDED),
    (status = 409, description = "the account has no other valid factor"),
    (status = 429, description = "too many new sets"),
))]
pub async fn create_recovery_codes(
    context: &WebContext,
    request: &Request,
) -> Result<HttpResponse> {
    let visitor = context.identify_visitor(request).await?;
    let client = request.client(&context.settings);
    let (recovery_codes, grant) = context
        .identity
        .factors
        .create_recovery_codes(&visitor, &client)
        .await?;
    let reply = response::json(StatusCode::CREATED, &RecoveryCodesBody { recovery_codes })?;
    response::set_session_cookies(reply, &context.settings, &grant)
}

/// Shows whether signing in with the password requires MFA.
#[utoipa::path(get, path = "/api/v1/second-step", tag = "account", operation_id = "showSecondStep", security(("session" = [], "own" = [])), responses(
    (status = 200, description = "what the next sign-in needs", body = SecondStepBody),
))]
pub async fn show_second_step(context: &WebContext, request: &Request) -> Result<HttpResponse> {
    let visitor = context.identify_visitor(request).await?;
    let step = context.identity.factors.find_second_step(&visitor).await?;
    let body = SecondStepBody {
        demanded: step.is_demanded(),
        recovery_codes: None,
    };
    response::json(StatusCode::OK, &body)
}

/// Requires MFA after the password, or lets the password work without a passkey again. A change
/// revokes the user's other sessions. The user must have authenticated with a passkey or a code.
#[utoipa::path(post, path = "/api/v1/second-step", tag = "account", operation_id = "chooseSecondStep", security(("session" = [], "own" = [])),
    request_body = SecondStepBody,
    responses(
        (status = 200, description = "chosen; `Set-Cookie` replaces the cookies of the session", body = SecondStepBody),
        (status = 403, description = STEP_UP_NEEDED),
        (status = 409, description = "the account has no confirmed factor, or MFA is required because of a TOTP app or the operator's policy"),
        (status = 429, description = "too many new recovery codes"),
    ))]
pub async fn choose_second_step(context: &WebContext, request: &Request) -> Result<HttpResponse> {
    let visitor = context.identify_visitor(request).await?;
    let browser = Browser {
        visitor: &visitor,
        client: &request.client(&context.settings),
    };
    let SecondStepBody { demanded, .. } = request.parse_body()?;
    let (recovery_codes, grant) = context
        .identity
        .factors
        .choose_second_step(demanded, browser)
        .await?;
    let body = SecondStepBody {
        demanded,
        recovery_codes,
    };
    let reply = response::json(StatusCode::OK, &body)?;
    response::set_session_cookies(reply, &context.settings, &grant)
}

/// An authenticator app, a passkey, or the set of recovery codes.
#[derive(Serialize, ToSchema)]
pub struct FactorBody<'a> {
    pub id: &'a str,
    /// `totp`, `passkey` or `recovery_codes`.
    #[schema(value_type = String)]
    pub kind: FactorType,
    pub name: &'a str,
    #[schema(format = DateTime)]
    pub created_at: String,
    /// The day (UTC) of its last use.
    #[schema(format = Date, required = true)]
    pub last_used: Option<String>,
    /// Whether it counts as a second factor. Otherwise it waits until the user opens the link in a
    /// mail. A passkey replaces the password meanwhile.
    pub confirmed: bool,
    /// The number of recovery codes that are left.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub codes_left: Option<usize>,
}

impl<'a> FactorBody<'a> {
    pub fn of(factor: &'a FactorView) -> Self {
        Self {
            id: &factor.id,
            kind: factor.kind,
            name: &factor.name,
            created_at: format_rfc3339(factor.created_at),
            last_used: factor
                .last_used
                .map(|day| format_rfc3339(day)[..10].to_owned()),
            confirmed: factor.confirmed,
            codes_left: (factor.kind == FactorType::RecoveryCodes).then_some(factor.left),
        }
    }
}

/// The kind of a new factor.
#[derive(Default, Deserialize, ToSchema)]
#[serde(default)]
pub struct FactorKindBody {
    /// `totp` or `passkey`.
    #[schema(example = "totp", required = true)]
    pub kind: String,
}

// No `Debug` below: the values are secrets.

/// What sets up a new factor.
#[derive(Serialize, ToSchema)]
pub struct FactorSetupBody {
    /// Comes back when the factor is added.
    pub state: String,
    /// The key to type into an authenticator app.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub secret: Option<String>,
    /// The key as an `otpauth:` address, for a QR code.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub uri: Option<String>,
    /// For `navigator.credentials.create`, with bytes in base64url.
    #[schema(value_type = Object, required = false)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub options: Option<Value>,
}

/// A new factor, and the proof that it works.
#[derive(Default, Deserialize, ToSchema)]
#[serde(default)]
pub struct NewFactorBody {
    /// `totp` or `passkey`.
    #[schema(example = "totp", required = true)]
    pub kind: String,
    /// From `/api/v1/factors/begin`.
    #[schema(required = true)]
    pub state: String,
    /// The code that the authenticator app shows.
    #[schema(example = "123456")]
    pub code: String,
    /// The new passkey, as `PublicKeyCredential.toJSON()` writes it.
    #[schema(value_type = Object)]
    pub response: Value,
    /// A name by which the user recognizes the passkey.
    #[schema(example = "phone")]
    pub name: String,
}

/// What the user must know about a new factor.
#[derive(Serialize, ToSchema)]
pub struct AddedFactorBody {
    /// The first recovery codes of the account. They appear only in this response.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub recovery_codes: Option<Vec<String>>,
    /// Whether the factor counts only after the user has opened the link in a mail.
    pub needs_confirmation: bool,
}

/// Whether the password alone is not enough to sign in.
#[derive(Serialize, Deserialize, ToSchema)]
pub struct SecondStepBody {
    pub demanded: bool,
    /// The first recovery codes of the account. They appear only in this response.
    #[serde(skip_deserializing, skip_serializing_if = "Option::is_none")]
    #[schema(read_only)]
    pub recovery_codes: Option<Vec<String>>,
}

/// New recovery codes.
#[derive(Serialize, ToSchema)]
pub struct RecoveryCodesBody {
    #[schema(example = json!(["abcde-fghjk"]))]
    pub recovery_codes: Vec<String>,
}
