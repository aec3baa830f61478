//! Tokens: users list, create and end their personal access tokens, and apps verify them (RFC
//! 7662).
//!
//! For users, these routes require the account cookie, like everything that concerns the whole
//! account, and changes also a recent authentication. A token can neither create nor end tokens.

use hyper::StatusCode;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};
use sojourn_base::clock::format_rfc3339;
use sojourn_base::error::{Error, Result};
use sojourn_identity::{
    AccessTokenRequest, IntrospectionResult, IssuedToken, MachineClaims, TokenDetails, TokenHolder,
};
use utoipa::ToSchema;

use super::STEP_UP_NEEDED;
use super::profile::AccountStatusBody;
use crate::server::{authenticate, response};
use crate::{HttpResponse, Request, WebContext};

/// Lists the user's tokens, keys and guest links, the oldest first, without their secrets.
#[utoipa::path(get, path = "/api/v1/tokens", tag = "token", operation_id = "listTokens", security(("session" = [], "own" = [])), responses(
    (status = 200, description = "the tokens", body = Vec<TokenBody>),
))]
pub async fn list(context: &WebContext, request: &Request) -> Result<HttpResponse> {
    let visitor = context.identify_visitor(request).await?;
    let tokens = context.identity.tokens.list_own_tokens(&visitor).await?;
    response::json(
        StatusCode::OK,
        &tokens.iter().map(TokenBody::of).collect::<Vec<_>>(),
    )
}

/// Creates a token. Its secret appears only in this response.
#[utoipa::path(post, path = "/api/v1/tokens", tag = "token", operation_id = "addToken", security(("session" = [], "own" = [])),
    request_body = NewTokenBody,
    responses(
        (status = 201, description = "created", body = IssuedTokenBody),
        (status = 403, description = STEP_UP_NEEDED),
        (status = 409, description = "the account has the maximum number of tokens"),
        (status = 422, description = "the name, a scope or the lifetime is invalid"),
        (status = 429, description = "the account created too many tokens"),
    ))]
pub async fn add(context: &WebContext, request: &Request) -> Result<HttpResponse> {
    let visitor = context.identify_visitor(request).await?;
    visitor.require_account_cookie()?;
    let NewTokenBody {
        name,
        scopes,
        expires_in,
    } = request.parse_body()?;
    let lifetime_ms = expires_in.map(|secs| secs.saturating_mul(1_000));
    let token_request = AccessTokenRequest {
        name,
        scopes,
        lifetime_ms,
    };
    let client = request.client(&context.settings);
    let issued = context
        .identity
        .tokens
        .add_token(&visitor, token_request, &client)
        .await?;
    response::json(StatusCode::CREATED, &IssuedTokenBody::of(&issued))
}

/// Revokes one of the user's tokens.
#[utoipa::path(delete, path = "/api/v1/tokens/{id}", tag = "token", operation_id = "endToken", security(("session" = [], "own" = [])),
    params(("id" = String, Path, description = "the id from the list; not the token itself")),
    responses(
        (status = 204, description = "revoked"),
        (status = 403, description = STEP_UP_NEEDED),
        (status = 404, description = "the user has no such token"),
    ))]
pub async fn end(context: &WebContext, request: &Request) -> Result<HttpResponse> {
    let visitor = context.identify_visitor(request).await?;
    context
        .identity
        .tokens
        .end_own_token(&visitor, request.param("id"))
        .await?;
    Ok(response::no_content())
}

/// Whether a personal access token, the access token of an app or a service account, or the value of a session
/// cookie is valid, and whose it is (RFC 7662). For apps, which send their name and their password or client
/// secret.
#[utoipa::path(post, path = "/oauth/introspect", tag = "token", operation_id = "introspect", security(("app" = [])),
    request_body(content = IntrospectBody, content_type = "application/x-www-form-urlencoded"),
    responses(
        (status = 200, description = "the owner and the scopes; only `active: false` if the token is invalid", body = IntrospectedBody),
        (status = 400, description = "`token` is missing"),
        (status = 401, description = "the app's name or password is wrong"),
        (status = 429, description = "too many wrong credentials"),
    ))]
pub async fn introspect(context: &WebContext, request: &Request) -> Result<HttpResponse> {
    let form = request.parse_form()?;
    let Some((name, password)) = authenticate::client_credentials(request) else {
        return Ok(authenticate::invalid_app_response());
    };
    let client = request.client(&context.settings);
    let result = context
        .identity
        .oauth
        .introspect(
            &name,
            &password,
            form.raw("token"),
            form.raw("resource"),
            &client,
        )
        .await;
    match result {
        Err(Error::InvalidCredentials) => Ok(authenticate::invalid_app_response()),
        _ if form.raw("token").is_empty() => {
            Err(Error::BadRequest("The field `token` is missing.".into()))
        }
        result => match result? {
            Some(TokenHolder::User(result)) => {
                response::json(StatusCode::OK, &describe_token(&result))
            }
            Some(TokenHolder::Machine(claims)) => {
                response::json(StatusCode::OK, &IntrospectedBody::of_machine(&claims))
            }
            None => response::json(StatusCode::OK, &IntrospectedBody::INACTIVE),
        },
    }
}

/// The members of [`IntrospectedBody`], and the claims of an app's token. The claim of an attribute
/// can neither replace one of these members, nor fill one that is absent.
fn describe_token(result: &IntrospectionResult) -> Map<String, Value> {
    let claims = result.app.as_ref().map(|app| app.claims.clone());
    let mut members = claims.unwrap_or_default();
    members.retain(|name, _| !IntrospectedBody::UNRESERVED_MEMBERS.contains(&name.as_str()));
    if let Value::Object(own) = json!(IntrospectedBody::of(result)) {
        members.extend(own);
    }
    members
}

/// The properties of a new token.
#[derive(Deserialize, ToSchema)]
#[serde(default)]
pub struct NewTokenBody {
    /// A name by which its owner recognizes it.
    #[schema(example = "laptop", required = true)]
    pub name: String,
    /// Any of `profile`, `sessions` and, for admins, `admin`.
    #[schema(example = json!(["profile"]))]
    pub scopes: Vec<String>,
    /// Lifetime in seconds; without it, the token is valid until it is ended.
    pub expires_in: Option<i64>,
}

impl Default for NewTokenBody {
    fn default() -> Self {
        Self {
            name: String::new(),
            scopes: vec!["profile".to_owned()],
            expires_in: None,
        }
    }
}

/// The properties of a token, without its secret.
#[derive(Serialize, ToSchema)]
pub struct TokenBody<'a> {
    pub id: &'a str,
    pub name: &'a str,
    pub scopes: Vec<&'a str>,
    #[schema(format = DateTime)]
    pub created_at: String,
    /// The day (UTC) of its last use.
    #[schema(format = Date, required = true)]
    pub last_used: Option<String>,
    #[schema(format = DateTime, required = true)]
    pub expires_at: Option<String>,
    /// What a key or a guest link opens. They have no scopes.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schema(required = false)]
    pub only: Vec<&'a str>,
    /// How many more browsers a guest link admits.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub uses_left: Option<u32>,
}

impl<'a> TokenBody<'a> {
    pub fn of(token: &'a TokenDetails) -> Self {
        Self {
            id: &token.id,
            name: &token.name,
            scopes: token.scopes.iter().map(String::as_str).collect(),
            created_at: format_rfc3339(token.created_at),
            last_used: token
                .last_used
                .map(|day| format_rfc3339(day)[..10].to_owned()),
            expires_at: token.expires_at.map(format_rfc3339),
            only: token.only.iter().map(String::as_str).collect(),
            uses_left: token.guest_link.as_ref().map(|link| link.uses_left),
        }
    }
}

/// A new token with its secret.
#[derive(Serialize, ToSchema)]
pub struct IssuedTokenBody<'a> {
    /// The token itself. It appears only in this response.
    #[schema(example = "sjt_…")]
    pub token: &'a str,
    #[serde(flatten)]
    pub known_as: TokenBody<'a>,
}

impl<'a> IssuedTokenBody<'a> {
    pub fn of(issued: &'a IssuedToken) -> Self {
        Self {
            token: &issued.secret,
            known_as: TokenBody::of(&issued.token),
        }
    }
}

/// A token that an app received.
#[derive(ToSchema)]
pub struct IntrospectBody {
    /// A personal access token, the access token of an app or a service account, or the value of the session cookie.
    pub token: String,
    /// For the token of a service account: the URL of the service that received it. Without it, the token must be for a
    /// host of the app.
    pub resource: Option<String>,
    /// Optional and ignored.
    pub token_type_hint: Option<String>,
}

/// The validity and the owner of a token (RFC 7662). An app that asks about its own access token
/// also gets the claims of userinfo, such as `name` and `groups`.
#[derive(Default, Serialize, ToSchema)]
pub struct IntrospectedBody<'a> {
    pub active: bool,
    /// The id of the user, or `client:NAME` for a service account.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub sub: Option<&'a str>,
    /// The app that got an access token by OpenID Connect, or the service account.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub client_id: Option<&'a str>,
    /// For a service account: `https://HOST`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub aud: Option<&'a str>,
    /// For a service account: the issuer.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub iss: Option<&'a str>,
    /// `preferred_username` if the response has this claim; otherwise as `email`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub username: Option<&'a str>,
    /// As in the profile, like the next three members. The token of an app shows only what its
    /// scopes permit.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub email: Option<&'a str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub unverified_email: Option<&'a str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub email_verified: Option<bool>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub approved: Option<bool>,
    /// The scopes of a token, separated by spaces.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub scope: Option<String>,
    /// When it expires, seconds since the Unix epoch.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub exp: Option<i64>,
    /// When it was created, seconds since the Unix epoch.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub iat: Option<i64>,
    /// `Bearer`, or `session`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub token_type: Option<&'static str>,
}

impl<'a> IntrospectedBody<'a> {
    /// The members whose names the settings also allow for the claim of an attribute.
    const UNRESERVED_MEMBERS: [&'static str; 5] = [
        "active",
        "username",
        "unverified_email",
        "approved",
        "token_type",
    ];

    /// The response for an invalid or expired token.
    pub const INACTIVE: Self = Self {
        active: false,
        sub: None,
        client_id: None,
        aud: None,
        iss: None,
        username: None,
        email: None,
        unverified_email: None,
        email_verified: None,
        approved: None,
        scope: None,
        exp: None,
        iat: None,
        token_type: None,
    };

    fn of_machine(claims: &'a MachineClaims) -> Self {
        Self {
            active: true,
            sub: Some(&claims.sub),
            client_id: Some(claims.name()),
            aud: Some(&claims.aud),
            iss: Some(&claims.iss),
            exp: Some(claims.exp),
            iat: Some(claims.iat),
            token_type: Some("Bearer"),
            ..Self::INACTIVE
        }
    }

    pub fn of(result: &'a IntrospectionResult) -> Self {
        let AccountStatusBody {
            email,
            unverified_email,
            email_verified,
            approved,
        } = AccountStatusBody::of(&result.user);
        let common = Self {
            active: true,
            sub: Some(&result.user.id),
            exp: result.expires_at.map(|at| at.div_euclid(1_000)),
            iat: Some(result.issued_at.div_euclid(1_000)),
            ..Self::INACTIVE
        };
        if let Some(app) = &result.app {
            let has_email = app.scopes.contains(&"email");
            let email = email.filter(|_| has_email);
            let username = app.claims.get("preferred_username").and_then(Value::as_str);
            return Self {
                client_id: Some(&app.client_id),
                username: username.or(email),
                email,
                email_verified: has_email.then_some(email_verified),
                scope: Some(app.scopes.join(" ")),
                token_type: Some("Bearer"),
                ..common
            };
        }
        Self {
            username: email,
            email,
            unverified_email,
            email_verified: Some(email_verified),
            approved: Some(approved),
            scope: result
                .scopes
                .map(|scopes| scopes.names().collect::<Vec<_>>().join(" ")),
            token_type: Some(if result.scopes.is_some() {
                "Bearer"
            } else {
                "session"
            }),
            ..common
        }
    }
}
