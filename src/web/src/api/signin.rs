//! Sign-in: sign-up, sign-in and sign-out. All accept JSON; sign-up and sign-in also accept forms,
//! for pages of other programs on the same origin.
//!
//! An account with a second factor signs in by two requests. A cookie connects them.
//! The backend of an app can relay all of them; see `own_form`.

use hyper::StatusCode;
use serde::{Deserialize, Serialize};
use sojourn_base::clock::format_rfc3339;
use sojourn_base::error::{Error, Result};
use sojourn_base::text::{Text, text};
use sojourn_identity::{
    Browser, Client, FactorAuthentication, MailAsker, PasswordSignIn, PendingSignIn, Profile,
    SessionGrant, SignInStep, SignUp, User,
};
use utoipa::ToSchema;

use super::app_return::find_app_return;
use super::own_form::{Sender, explain_to_app, translate};
use super::profile::{new_profile_schema, profile_schema};
use crate::server::problem::{SECOND_FACTOR_REQUIRED, USE_SIGN_IN_PAGE};
use crate::server::request::MediaType;
use crate::server::response;
use crate::signin::signed_in::set_signed_in_cookies;
use crate::{HttpResponse, ProblemDetails, Request, WebContext};

/// Creates an account. Starts no session. If email is configured, it sends a link to create the
/// account instead, and ignores all fields but `email` and `next`. The response is the same for every address
/// then, whether it has an account or not.
#[utoipa::path(post, path = "/api/v1/signup", tag = "account", operation_id = "signUp",
    params(("Sojourn-Client-Address" = Option<String>, Header, description = "the visitor's IP address; needs the secret of an app with `own_form`")),
    request_body(content((SignUpBody = "application/json"), (SignUpBody = "application/x-www-form-urlencoded"))),
    responses(
        (status = 201, description = "created", body = SignedUpBody),
        (status = 202, description = "a link is sent to the email address", body = MailedBody),
        (status = 400, description = "a field is missing or cannot be read"),
        (status = 403, description = "sign-up is closed"),
        (status = 409, description = "the email address already has an account"),
        (status = 422, description = "a field is invalid"),
        (status = 429, description = "too many attempts"),
    ))]
pub async fn signup(context: &WebContext, request: &Request) -> Result<HttpResponse> {
    let result = sign_up(context, request).await;
    result.or_else(|error| explain_to_app(context, request, error))
}

async fn sign_up(context: &WebContext, request: &Request) -> Result<HttpResponse> {
    let SignUpBody {
        email,
        password,
        profile,
        username,
        next,
    } = request.parse_body()?;
    let Sender { app, client } = Sender::of(context, request).await?;
    if context.identity.outbox.is_enabled() {
        if email.trim().is_empty() {
            return Err(Error::BadRequest(text!("refusal-fields-missing")));
        }
        let next = if app.is_some() { next.as_str() } else { "" };
        let app = find_app_return(context, app.as_deref(), next)?;
        let asker = MailAsker {
            once: "",
            next: &app.next,
            app_title: &app.title,
            is_own_form: true,
        };
        context
            .identity
            .accounts
            .request_sign_up(&email, &client, Some(asker))
            .await?;
        let message = translate(context, request, &text!("signup-link-sent"));
        return response::json(StatusCode::ACCEPTED, &MailedBody { message });
    }
    let form = SignUp {
        email,
        password,
        profile,
        username,
    };
    let user = context.identity.accounts.sign_up(form, &client).await?;
    let body = SignedUpBody {
        message: "new user created!",
        user: UserBody::of(&user),
    };
    response::json(StatusCode::CREATED, &body)
}

/// Starts a session and revokes the browser's previous one. A form is redirected with 303 to
/// `/home`, `/login/verify` or `/login?failed`.
///
/// If the account has a second factor, the response is a 403 problem with the code
/// `second_factor_required`. Its `Set-Cookie` contains the pending sign-in for 10 minutes. Send a
/// code to `/api/v1/signin/verify` next.
#[utoipa::path(post, path = "/api/v1/signin", tag = "session", operation_id = "signIn",
    params(("Sojourn-Client-Address" = Option<String>, Header, description = "the visitor's IP address; needs the secret of an app with `own_form`")),
    request_body(content((SignInBody = "application/json"), (SignInBody = "application/x-www-form-urlencoded"))),
    responses(
        (status = 200, description = "signed in; the cookie is in `Set-Cookie`", body = SignedInBody),
        (status = 303, description = "the response to a form, signed in or not"),
        (status = 400, description = "a field is missing or cannot be read"),
        (status = 401, description = "wrong email address or password"),
        (status = 403, description = "a second factor must follow (code `second_factor_required`), or an app's form cannot sign this user in (code `use_sign_in_page`)"),
        (status = 422, description = "the password is correct, but the LDAP directory demands a new one"),
        (status = 429, description = "too many attempts"),
        (status = 503, description = "the session store is full, or no leader is available; nothing was changed"),
    ))]
pub async fn signin(context: &WebContext, request: &Request) -> Result<HttpResponse> {
    let result = begin_sign_in(context, request).await;
    result.or_else(|error| explain_to_app(context, request, error))
}

async fn begin_sign_in(context: &WebContext, request: &Request) -> Result<HttpResponse> {
    let is_form = request.media_type() == MediaType::Form;
    let sender = Sender::of(context, request).await?;
    match sign_in_with_password(context, request, &sender).await {
        Err(Error::Forbidden(why)) if sender.app.is_some() => Ok(sign_in_page_response(why)),
        Err(Error::InvalidCredentials | Error::BadRequest(_) | Error::Invalid { .. })
            if is_form =>
        {
            response::redirect("/login?failed")
        }
        result => result,
    }
}

async fn sign_in_with_password(
    context: &WebContext,
    request: &Request,
    sender: &Sender,
) -> Result<HttpResponse> {
    let SignInBody {
        email,
        password,
        remember,
    } = request.parse_body()?;
    let visitor = sender.identify(context, request).await?;
    let form = PasswordSignIn { email, password };
    let client = &Client {
        remember: remember.or_else(|| request.remember_choice()),
        ..sender.client.clone()
    };
    let browser = Browser {
        visitor: &visitor,
        client,
    };
    match context
        .identity
        .sign_in
        .with_password_via(sender.app.as_deref(), form, browser)
        .await?
    {
        SignInStep::SignedIn(user, granted) => {
            signed_in_response(context, request, &user, &granted)
        }
        SignInStep::SecondFactor(pending) => second_factor_response(context, request, &pending),
    }
}

fn sign_in_page_response(why: Text) -> HttpResponse {
    let problem = ProblemDetails {
        code: Some(USE_SIGN_IN_PAGE),
        ..ProblemDetails::new(StatusCode::FORBIDDEN, why.into_sentence())
    };
    problem.to_json()
}

fn signed_in_response(
    context: &WebContext,
    request: &Request,
    user: &User,
    granted: &SessionGrant,
) -> Result<HttpResponse> {
    let reply = if request.media_type() == MediaType::Form {
        response::redirect("/home")?
    } else {
        let expires_in = granted.session.expires_in_secs(context.identity.now());
        let session = BegunBody {
            id: granted.session.handle(),
            expires_in,
        };
        response::json(
            StatusCode::OK,
            &SignedInBody {
                user: UserBody::of(user),
                session,
            },
        )?
    };
    set_signed_in_cookies(reply, context, request, granted)
}

fn second_factor_response(
    context: &WebContext,
    request: &Request,
    pending: &PendingSignIn,
) -> Result<HttpResponse> {
    let reply = if request.media_type() == MediaType::Form {
        response::redirect("/login/verify")?
    } else {
        let code = if pending.has_totp {
            "a code from the authenticator app or "
        } else {
            ""
        };
        let detail = format!(
            "This account has a second factor. Send {code}a recovery code to /api/v1/signin/verify."
        );
        ProblemDetails {
            code: Some(SECOND_FACTOR_REQUIRED),
            ..ProblemDetails::new(StatusCode::FORBIDDEN, detail)
        }
        .to_json()
    };
    response::set_pending_cookie(reply, &context.settings, &pending.token)
}

/// Finishes a sign-in with the second factor, and starts the session.
#[utoipa::path(post, path = "/api/v1/signin/verify", tag = "session", operation_id = "verifySignIn", security(("pending" = [])),
    params(("Sojourn-Client-Address" = Option<String>, Header, description = "the visitor's IP address; needs the secret of an app with `own_form`")),
    request_body = VerifySignInBody,
    responses(
        (status = 200, description = "signed in; the cookie is in `Set-Cookie`", body = SignedInBody),
        (status = 400, description = "the code is missing"),
        (status = 401, description = "the code is wrong or was already used, or the sign-in has expired and must start again"),
        (status = 403, description = "an app's form cannot sign this user in (code `use_sign_in_page`)"),
        (status = 429, description = "too many attempts"),
    ))]
pub async fn verify(context: &WebContext, request: &Request) -> Result<HttpResponse> {
    let result = finish_sign_in(context, request).await;
    result.or_else(|error| explain_to_app(context, request, error))
}

async fn finish_sign_in(context: &WebContext, request: &Request) -> Result<HttpResponse> {
    let VerifySignInBody { code } = request.parse_body()?;
    let sender = Sender::of(context, request).await?;
    let visitor = sender.identify(context, request).await?;
    let browser = Browser {
        visitor: &visitor,
        client: &sender.client,
    };
    let pending = request
        .cookie(context.settings.pending_cookie)
        .ok_or(Error::NotSignedIn)?;
    if sender.app.is_some() {
        match context.identity.sign_in.check_relayed_step(pending).await {
            Err(Error::Forbidden(why)) => return Ok(sign_in_page_response(why)),
            checked => checked?,
        }
    }
    let (user, granted) = context
        .identity
        .sign_in
        .finish(pending, FactorAuthentication::Code(&code), browser)
        .await?;
    signed_in_response(context, request, &user, &granted)
}

/// Revokes the session of the cookie, if there is one, and removes the cookies.
#[utoipa::path(post, path = "/api/v1/signout", tag = "session", operation_id = "signOut", security(("session" = [])),
    params(("Sojourn-Client-Address" = Option<String>, Header, description = "the visitor's IP address; needs the secret of an app with `own_form`")),
    responses(
    (status = 204, description = "the browser has no session now"),
))]
pub async fn signout(context: &WebContext, request: &Request) -> Result<HttpResponse> {
    let result = sign_out(context, request).await;
    result.or_else(|error| explain_to_app(context, request, error))
}

async fn sign_out(context: &WebContext, request: &Request) -> Result<HttpResponse> {
    let sender = Sender::of(context, request).await?;
    let visitor = sender.identify(context, request).await?;
    context.identity.sessions.sign_out(&visitor).await?;
    response::clear_session_cookies(response::no_content(), &context.settings)
}

// Structs with a password have no `Debug`, so that no password reaches a log.

/// The fields of a new account.
#[derive(Default, Deserialize, ToSchema)]
#[serde(default)]
pub struct SignUpBody {
    #[schema(example = "ada@example.com", required = true)]
    pub email: String,
    /// At least 8 characters, unless the operator requires more. Common passwords are refused.
    /// Required unless email is configured.
    #[schema(format = Password)]
    pub password: String,
    #[serde(flatten)]
    #[schema(schema_with = new_profile_schema)]
    pub profile: Profile,
    /// Ignored unless `users.signup_username` asks for it.
    pub username: String,
    /// Where the emailed link leads in the end: a path, or a URL at the app's origin. Ignored without the
    /// secret of an app with `own_form`.
    pub next: String,
}

/// The credentials for a sign-in.
#[derive(Default, Deserialize, ToSchema)]
#[serde(default)]
pub struct SignInBody {
    /// The email address, or the username.
    #[schema(example = "ada@example.com", required = true)]
    pub email: String,
    #[schema(format = Password, required = true)]
    pub password: String,
    /// Whether the session continues after the browser is closed. Without it, `sessions.remember_by_default`
    /// decides.
    pub remember: Option<bool>,
}

/// The second factor of a sign-in.
#[derive(Default, Deserialize, ToSchema)]
#[serde(default)]
pub struct VerifySignInBody {
    /// The code that an authenticator app shows, or a recovery code.
    #[schema(example = "123456", required = true)]
    pub code: String,
}

/// A mail is on its way.
#[derive(Serialize, ToSchema)]
pub struct MailedBody {
    /// A sentence for people.
    pub message: String,
}

/// A new account.
#[derive(Serialize, ToSchema)]
pub struct SignedUpBody<'a> {
    /// Always `new user created!`.
    pub message: &'static str,
    pub user: UserBody<'a>,
}

/// A new session. Its cookie is in `Set-Cookie`.
#[derive(Serialize, ToSchema)]
pub struct SignedInBody<'a> {
    pub user: UserBody<'a>,
    pub session: BegunBody,
}

/// An account.
#[derive(Serialize, ToSchema)]
pub struct UserBody<'a> {
    pub id: &'a str,
    pub email: &'a str,
    /// The username, if there is one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub username: Option<&'a str>,
    #[serde(flatten)]
    #[schema(schema_with = profile_schema)]
    pub profile: &'a Profile,
    #[schema(format = DateTime)]
    pub created_at: String,
}

impl<'a> UserBody<'a> {
    pub fn of(user: &'a User) -> Self {
        let User {
            id,
            email,
            profile,
            created_at,
            ..
        } = user;
        Self {
            id,
            email,
            username: Some(&*user.username).filter(|name| !name.is_empty()),
            profile,
            created_at: format_rfc3339(*created_at),
        }
    }
}

/// A session by its handle.
#[derive(Serialize, ToSchema)]
pub struct BegunBody {
    /// The handle of the session, which is not the session id.
    pub id: String,
    /// Seconds until the session ends if it is not used.
    pub expires_in: i64,
}
