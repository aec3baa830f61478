//! Routes: `POST /dev/sessions` and `GET /dev/emails`, for the tests of an app.
//!
//! They act as the operator, so they belong to the node. Only a development server attaches them.

use std::sync::Arc;

use hyper::{Method, StatusCode};
use serde::Deserialize;
use serde_json::json;
use sojourn_base::config::DEV_APP;
use sojourn_base::error::{Error, Result};
use sojourn_base::limits::DEV_EMAIL_WAIT;
use sojourn_identity::{Identity, OperatorSignUp, User, UserEdit, normalize_email};
use sojourn_mail::Inbox;
use sojourn_raft::RaftLog;
use sojourn_store::jobs::Job;
use sojourn_web::dev::list_cookies;
use sojourn_web::server::authenticate::{invalid_app_response, verify_backend};
use sojourn_web::server::response;
use sojourn_web::server::route::AuthSource;
use sojourn_web::{BodyType, HttpResponse, Request, Route, WebContext, handler};

#[derive(Clone)]
struct Emails {
    inbox: Inbox,
    log: Arc<RaftLog>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct SessionBody {
    email: String,
    first_name: Option<String>,
    last_name: Option<String>,
    /// Replaces the user's groups.
    groups: Option<Vec<String>>,
    factor: Option<u8>,
}

pub fn attach(context: &mut WebContext, inbox: Inbox, log: Arc<RaftLog>) {
    let routes = [
        Route::json(
            Method::POST,
            "/dev/sessions",
            BodyType::Json,
            handler!(add_session),
        ),
        Route::json(
            Method::GET,
            "/dev/emails",
            BodyType::Empty,
            handler!(list_emails),
        ),
    ];
    let routes = routes.map(|route| route.with_auth_source(AuthSource::Header));
    context.console_routes.extend(routes);
    context.extensions.insert(Emails { inbox, log });
}

async fn is_from_dev_app(context: &WebContext, request: &Request) -> Result<bool> {
    match verify_backend(context, request).await {
        Err(Error::InvalidCredentials) => Ok(false),
        verified => Ok(verified?.is_some_and(|app| app.name == DEV_APP)),
    }
}

async fn add_session(context: &WebContext, request: &Request) -> Result<HttpResponse> {
    if !is_from_dev_app(context, request).await? {
        return Ok(invalid_app_response());
    }
    let body: SessionBody = request.parse_body()?;
    if !matches!(body.factor, None | Some(1 | 2)) {
        return Err(Error::BadRequest("`factor` must be 1 or 2".into()));
    }
    let identity = &context.identity;
    let email = normalize_email(&body.email)?;
    let user = prepare_user(identity, &email, &body).await?;
    let client = request.client(&context.settings);
    let sessions = &identity.sessions;
    let grant = sessions.begin_development_session(&user, body.factor == Some(2), &client);
    let cookies = list_cookies(context, grant.await?);
    let pairs = cookies.iter().map(|it| format!("{}={}", it.name, it.value));
    let cookie = pairs.collect::<Vec<_>>().join("; ");
    let user = json!({"id": user.id, "email": user.email});
    let session = json!({"cookie": cookie, "cookies": cookies, "user": user});
    response::json(StatusCode::CREATED, &session)
}

/// Adds the account first, because parallel tests ask for the same new user.
async fn prepare_user(identity: &Identity, email: &str, body: &SessionBody) -> Result<Arc<User>> {
    let accounts = &identity.administration;
    let mut account = OperatorSignUp {
        groups: body.groups.clone().unwrap_or_default(),
        ..OperatorSignUp::default()
    };
    email.clone_into(&mut account.form.email);
    account.form.profile.first_name = body.first_name.clone().unwrap_or_default();
    account.form.profile.last_name = body.last_name.clone().unwrap_or_default();
    let added = accounts.add_account(account).await;
    if !matches!(added, Err(Error::Conflict(_))) {
        return added;
    }
    let user = accounts.find_account(email).await?;
    // a disabled user gets no session, and a refusal changes nothing
    if user.disabled {
        return Ok(user);
    }
    let edit = UserEdit {
        first_name: body.first_name.clone(),
        last_name: body.last_name.clone(),
        ..UserEdit::default()
    };
    if let Some(groups) = &body.groups {
        accounts.set_account_groups(email, groups.clone()).await?;
    }
    if edit.is_empty() {
        return Ok(user);
    }
    identity.accounts.edit_account(email, edit).await
}

async fn list_emails(context: &WebContext, request: &Request) -> Result<HttpResponse> {
    if !is_from_dev_app(context, request).await? {
        return Ok(invalid_app_response());
    }
    let query = request.parse_query()?;
    let to = match query.text("to")? {
        "" => None,
        // an unencoded `+`, as in ada+1@example.com, arrives as a blank
        to => Some(normalize_email(&to.trim().replace(' ', "+"))?),
    };
    let after = match query.text("after")? {
        "" => Ok(0),
        id => id.parse::<u64>(),
    };
    let after = after.map_err(|_| Error::BadRequest("`after` must be an email's id".into()))?;
    let emails = context.extensions.get::<Emails>();
    let Emails { inbox, log } = emails.expect("it is attached with this route");
    // otherwise a test would get an older email, while the one that it has caused is still queued
    log.jobs().run_now(Job::Email).await?;
    let found = tokio::time::timeout(DEV_EMAIL_WAIT, inbox.wait_for(to.as_deref(), after)).await;
    response::json(StatusCode::OK, &found.unwrap_or_default())
}
