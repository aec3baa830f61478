//! Client: the endpoints that apps call themselves: metadata, keys, tokens and claims.
//!
//! They ignore cookies. Errors have the JSON form that OAuth clients read (RFC 6749, section 5.2).
//! Only those that the server finds before a handler runs, such as a body that is too long, are
//! problem details.

use hyper::StatusCode;
use hyper::header::{self, HeaderValue};
use serde::Serialize;
use serde_json::{Map, Value};
use sojourn_base::error::{Error, Result};
use sojourn_identity::{Client, ClientRequest, DEVICE_GRANT_TYPE, MACHINE_GRANT_TYPE, OauthError};
use utoipa::ToSchema;

use super::request_url::parse_parameters;
use crate::server::authenticate::{BASIC_CHALLENGE, basic_credentials, read_token};
use crate::server::problem::INVALID_TOKEN_CHALLENGE;
use crate::server::response;
use crate::{HttpResponse, ProblemDetails, Request, WebContext};

/// How long clients may keep metadata and keys. A new key is published a day before it signs.
const METADATA_MAX_AGE_SECS: u32 = 3_600;

const SCOPE_CHALLENGE: HeaderValue =
    HeaderValue::from_static("Bearer realm=\"sojourn\", error=\"insufficient_scope\"");

/// The endpoints and what they support (OpenID Connect Discovery 1.0).
#[utoipa::path(get, path = "/.well-known/openid-configuration", tag = "openid", operation_id = "getOpenidConfiguration", responses(
    (status = 200, description = "the provider's metadata", body = serde_json::Value),
))]
pub async fn configuration(context: &WebContext, _request: &Request) -> Result<HttpResponse> {
    metadata_response(&context.identity.oauth.openid_configuration())
}

/// The public keys that verify ID tokens and logout tokens (RFC 7517).
#[utoipa::path(get, path = "/oauth/jwks", tag = "openid", operation_id = "getSigningKeys", responses(
    (status = 200, description = "a JSON Web Key Set", body = serde_json::Value),
    (status = 503, description = "there are no keys yet, and this node cannot create them"),
))]
pub async fn signing_keys(context: &WebContext, _request: &Request) -> Result<HttpResponse> {
    metadata_response(&context.identity.signing_keys.signing_keys().await?)
}

fn metadata_response(metadata: &Value) -> Result<HttpResponse> {
    Ok(response::asset(
        "application/json",
        response::encode_json(metadata)?,
        METADATA_MAX_AGE_SECS,
    ))
}

/// Exchanges an authorization code, a device code, a refresh token or the secret of a machine for new tokens.
#[utoipa::path(post, path = "/oauth/token", tag = "openid", operation_id = "exchangeToken", security(("app" = []), ()),
    request_body(content = TokenRequestBody, content_type = "application/x-www-form-urlencoded"),
    responses(
        (status = 200, description = "the tokens", body = TokensBody),
        (status = 400, description = "the request, the code, the refresh token or the resource is invalid, or the user has not allowed the device yet", body = OauthErrorBody),
        (status = 401, description = "the client ID or the secret is wrong", body = OauthErrorBody),
        (status = 429, description = "too many wrong secrets", body = OauthErrorBody),
    ))]
pub async fn exchange_token(context: &WebContext, request: &Request) -> Result<HttpResponse> {
    let oauth = &context.identity.oauth;
    let tokens = async {
        let mut call = AppCall::read(context, request)?;
        if call.has_grant_type(MACHINE_GRANT_TYPE) {
            call.add_resource_of_url(request)?;
            return secret_response(&oauth.issue_machine_token(call.as_request()).await?);
        }
        if call.has_grant_type(DEVICE_GRANT_TYPE) {
            let poll = context
                .identity
                .device_flow
                .redeem_device_code(call.as_request());
            return secret_response(&Box::pin(poll).await?);
        }
        secret_response(&oauth.exchange_token(call.as_request()).await?)
    };
    Ok(tokens
        .await
        .unwrap_or_else(|error| error_response(error, "/oauth/token")))
}

/// Begins the sign-in of a program without a browser (RFC 8628). The app needs `device`.
#[utoipa::path(post, path = "/oauth/device", tag = "openid", operation_id = "authorizeDevice", security(("app" = []), ()),
    request_body(content = DeviceRequestBody, content_type = "application/x-www-form-urlencoded"),
    responses(
        (status = 200, description = "the codes", body = DeviceCodesBody),
        (status = 400, description = "the app may not use the device flow, a parameter is invalid, or the rules refuse the network of the device", body = OauthErrorBody),
        (status = 401, description = "the client ID or the secret is wrong", body = OauthErrorBody),
        (status = 429, description = "too many open requests, or too many wrong secrets", body = OauthErrorBody),
    ))]
pub async fn authorize_device(context: &WebContext, request: &Request) -> Result<HttpResponse> {
    let flow = &context.identity.device_flow;
    let address = request.address_for_rules(&context.settings.trusted_proxies);
    let codes = async {
        let call = AppCall::read(context, request)?;
        secret_response(&flow.authorize_device(call.as_request(), address).await?)
    };
    Ok(codes
        .await
        .unwrap_or_else(|error| error_response(error, "/oauth/device")))
}

fn secret_response(body: &impl Serialize) -> Result<HttpResponse, OauthError> {
    let mut response = response::json(StatusCode::OK, body)?;
    // RFC 6749, section 5.1, demands it beside `Cache-Control`
    let headers = response.headers_mut();
    headers.insert(header::PRAGMA, HeaderValue::from_static("no-cache"));
    Ok(response)
}

/// Revokes the access that a token gives. An unknown token is not an error.
#[utoipa::path(post, path = "/oauth/revoke", tag = "openid", operation_id = "revokeToken", security(("app" = []), ()),
    request_body(content = RevocationBody, content_type = "application/x-www-form-urlencoded"),
    responses(
        (status = 200, description = "the token is invalid now"),
        (status = 400, description = "the request is invalid", body = OauthErrorBody),
        (status = 401, description = "the client ID or the secret is wrong", body = OauthErrorBody),
    ))]
pub async fn revoke_token(context: &WebContext, request: &Request) -> Result<HttpResponse> {
    let revoked = async {
        context
            .identity
            .oauth
            .revoke_app_token(AppCall::read(context, request)?.as_request())
            .await
    };
    match revoked.await {
        Ok(()) => Ok(response::empty(StatusCode::OK)),
        Err(error) => Ok(error_response(error, "/oauth/revoke")),
    }
}

/// A request that an app sent itself.
struct AppCall {
    /// The app's ID and secret from the header.
    basic: Option<(String, String)>,
    fields: Vec<(String, String)>,
    client: Client,
}

impl AppCall {
    fn read(context: &WebContext, request: &Request) -> Result<Self, OauthError> {
        let fields = parse_parameters(&request.body)
            .map_err(invalid_request)?
            .into_fields();
        Ok(Self {
            basic: basic_credentials(request),
            fields,
            client: request.client(&context.settings),
        })
    }

    fn has_grant_type(&self, grant_type: &str) -> bool {
        let mut fields = self.fields.iter();
        fields.any(|(name, value)| name == "grant_type" && value == grant_type)
    }

    /// Many libraries cannot send further fields, but all of them take a token URL.
    fn add_resource_of_url(&mut self, request: &Request) -> Result<(), OauthError> {
        let query = parse_parameters(request.query.as_bytes()).map_err(invalid_request)?;
        let fields = query.into_fields().into_iter();
        self.fields
            .extend(fields.filter(|(name, _)| name == "resource"));
        Ok(())
    }

    fn as_request(&self) -> ClientRequest<'_> {
        let basic = self
            .basic
            .as_ref()
            .map(|(id, secret)| (id.as_str(), secret.as_str()));
        ClientRequest {
            basic,
            fields: &self.fields,
            client: &self.client,
        }
    }
}

/// The claims about the user that the scopes of an access token allow.
#[utoipa::path(get, path = "/oauth/userinfo", tag = "openid", operation_id = "getUserinfo", security(("access" = [])), responses(
    (status = 200, description = "the claims", body = serde_json::Value),
    (status = 401, description = "the access token is missing, invalid or expired", body = OauthErrorBody),
    (status = 403, description = "the token has no scope `openid`", body = OauthErrorBody),
))]
pub async fn userinfo(context: &WebContext, request: &Request) -> Result<HttpResponse> {
    claims_response(
        context
            .identity
            .oauth
            .userinfo(read_token(request).unwrap_or_default())
            .await,
    )
}

/// Like `GET`. The access token may also be a field of a form (RFC 6750, section 2.2).
#[utoipa::path(post, path = "/oauth/userinfo", tag = "openid", operation_id = "postUserinfo", security(("access" = [])), responses(
    (status = 200, description = "the claims", body = serde_json::Value),
    (status = 401, description = "the access token is missing, invalid or expired", body = OauthErrorBody),
    (status = 403, description = "the token has no scope `openid`", body = OauthErrorBody),
))]
pub async fn userinfo_by_form(context: &WebContext, request: &Request) -> Result<HttpResponse> {
    let form = match request.parse_form() {
        Ok(form) => form,
        Err(error) => return Ok(error_response(invalid_request(error), "/oauth/userinfo")),
    };
    let token = read_token(request).unwrap_or_else(|| form.raw("access_token"));
    claims_response(context.identity.oauth.userinfo(token).await)
}

fn claims_response(claims: Result<Map<String, Value>, OauthError>) -> Result<HttpResponse> {
    match claims {
        Ok(claims) => response::json(StatusCode::OK, &claims),
        Err(error) => Ok(error_response(error, "/oauth/userinfo")),
    }
}

fn invalid_request(error: Error) -> OauthError {
    OauthError::Refused {
        code: "invalid_request",
        description: error.to_string(),
    }
}

/// The response of `route` to an error. Logs internal errors.
pub(super) fn error_response(error: OauthError, route: &str) -> HttpResponse {
    let (code, description, mut response) = match error {
        OauthError::Refused { code, description } => (code, description, refusal_response(code)),
        OauthError::Failed(error) => {
            let problem = ProblemDetails::from_error(error, route);
            let is_internal = problem.status == StatusCode::INTERNAL_SERVER_ERROR;
            let code = if is_internal {
                "server_error"
            } else {
                "temporarily_unavailable"
            };
            (code, problem.detail.to_string(), problem.to_json())
        }
    };
    let body = OauthErrorBody {
        error: code,
        error_description: &description,
    };
    response.headers_mut().insert(
        header::CONTENT_TYPE,
        HeaderValue::from_static("application/json"),
    );
    *response.body_mut() = response::encode_json(&body).unwrap_or_default();
    response
}

/// Status and headers for an error code.
fn refusal_response(code: &str) -> HttpResponse {
    let (status, challenge) = match code {
        "invalid_client" => (StatusCode::UNAUTHORIZED, Some(BASIC_CHALLENGE)),
        "invalid_token" => (
            StatusCode::UNAUTHORIZED,
            Some(INVALID_TOKEN_CHALLENGE.clone()),
        ),
        "insufficient_scope" => (StatusCode::FORBIDDEN, Some(SCOPE_CHALLENGE)),
        _ => (StatusCode::BAD_REQUEST, None),
    };
    let mut response = response::empty(status);
    if let Some(challenge) = challenge {
        response
            .headers_mut()
            .insert(header::WWW_AUTHENTICATE, challenge);
    }
    response
}

/// An error as OAuth clients read it.
#[derive(Debug, Serialize, ToSchema)]
pub struct OauthErrorBody<'a> {
    /// A code of RFC 6749 or RFC 6750.
    #[schema(example = "invalid_grant")]
    pub error: &'a str,
    /// A sentence for the developer of the app.
    pub error_description: &'a str,
}

/// What an app sends for tokens. A confidential app sends its name and secret in the header, or as
/// `client_id` and `client_secret`.
#[derive(ToSchema)]
pub struct TokenRequestBody {
    /// `authorization_code`, `refresh_token`, `client_credentials` or `urn:ietf:params:oauth:grant-type:device_code`.
    pub grant_type: String,
    /// The authorization code.
    pub code: Option<String>,
    /// The redirect URI of the authorization request.
    pub redirect_uri: Option<String>,
    /// The secret behind the code challenge (PKCE).
    pub code_verifier: Option<String>,
    pub refresh_token: Option<String>,
    /// From `/oauth/device`.
    pub device_code: Option<String>,
    /// For an AI agent: the resource of the authorization request (RFC 8707). For a service account: the URL of the
    /// service, unless the rules name the service account on only one host. A service account can also send it in the query.
    pub resource: Option<String>,
    /// For a service account: the same as `resource`.
    pub audience: Option<String>,
    pub client_id: Option<String>,
    #[schema(format = Password)]
    pub client_secret: Option<String>,
}

/// The tokens of an app.
#[derive(ToSchema)]
pub struct TokensBody {
    /// For `/oauth/userinfo` only. That of an AI agent or a service account is only for its resource.
    pub access_token: String,
    /// Always `Bearer`.
    pub token_type: String,
    /// Lifetime of the access token in seconds.
    pub expires_in: i64,
    /// A service account gets none.
    pub refresh_token: Option<String>,
    /// Who has signed in, as a signed JSON Web Token. Only with the scope `openid`.
    pub id_token: Option<String>,
    /// The scopes, separated by spaces. A service account has none.
    pub scope: Option<String>,
}

/// What a device sends. An app with a secret authenticates as for tokens.
#[derive(ToSchema)]
pub struct DeviceRequestBody {
    pub client_id: Option<String>,
    #[schema(format = Password)]
    pub client_secret: Option<String>,
    /// The scopes, separated by spaces.
    pub scope: Option<String>,
    /// The URL of a service whose rule has `device_tokens`. The access token then opens its host.
    pub resource: Option<String>,
    /// `2` asks the user for a second factor.
    pub acr_values: Option<String>,
    /// The oldest authentication that the app accepts, in seconds.
    pub max_age: Option<u32>,
    /// `login` asks the user to authenticate again.
    pub prompt: Option<String>,
    /// The ID token repeats it.
    pub nonce: Option<String>,
}

/// The codes of a device.
#[derive(ToSchema)]
pub struct DeviceCodesBody {
    /// The device polls `/oauth/token` with it.
    pub device_code: String,
    /// The user types it at `verification_uri`.
    #[schema(example = "BCDF-GHJK")]
    pub user_code: String,
    pub verification_uri: String,
    /// Lifetime of both codes in seconds.
    pub expires_in: i64,
    /// Seconds to wait between two polls.
    pub interval: i64,
}

/// The token to revoke.
#[derive(ToSchema)]
pub struct RevocationBody {
    /// An access token or a refresh token.
    pub token: String,
    /// Optional and ignored.
    pub token_type_hint: Option<String>,
}
