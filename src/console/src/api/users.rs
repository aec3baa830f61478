//! Users: programs of admins and the backends of apps list, create, change and delete accounts.
//!
//! These routes need a token with the scope `admin`, and ignore cookies. They offer most actions of
//! `/admin`, under the same names. The token of support or of an auditor can do what its owner can.
//! They also take the secret of an app with `users`, which never learns how or where people sign in.

use std::collections::BTreeMap;
use std::sync::Arc;

use hyper::StatusCode;
use serde::{Deserialize, Serialize};
use sojourn_base::clock::format_rfc3339;
use sojourn_base::error::{Error, Result};
use sojourn_base::limits;
use sojourn_identity::{
    AccountOverview, AccountView, Actor, AdminAction, AppReturn, Attributes, Backend, LanguageEdit,
    OneTimeLink, PeopleFilter, Profile, Role, Scopes, User, UserEdit, parse_expiry,
};
use sojourn_web::api::app_return::find_app_return;
use sojourn_web::api::factors::FactorBody;
use sojourn_web::api::profile::profile_schema;
use sojourn_web::api::session::ListedBody;
use sojourn_web::server::{authenticate, response};
use sojourn_web::{HttpResponse, Request, WebContext};
use utoipa::ToSchema;

use crate::pages::action_names::{Action, warns_of_open_apps};
use crate::pages::actions::run_action;

/// The admin whose token the request has. This node catches up first, because no cookie tells that
/// the program has just changed something on another one.
pub(super) async fn authenticate_admin(
    context: &WebContext,
    request: &Request,
) -> Result<Arc<User>> {
    let admin = authenticate::verify_token(context, request, Scopes::ADMIN)
        .await?
        .ok_or(Error::NotSignedIn)?;
    context.identity.replica.catch_up().await?;
    Ok(admin)
}

/// Who calls the routes of this file.
enum Caller {
    Token(Arc<User>),
    App(Backend),
}

impl Caller {
    /// A 401 has no `Basic` challenge: a browser would ask for the secret, and then also send it with the
    /// forms of other sites.
    async fn authenticate(context: &WebContext, request: &Request) -> Result<Self> {
        if authenticate::has_token(request) || authenticate::basic_credentials(request).is_none() {
            return authenticate_admin(context, request).await.map(Self::Token);
        }
        // first, so that the secret and the rights are current too. After a webhook, a stale account would
        // stay in the app's copy.
        context.identity.replica.catch_up().await?;
        let backend = authenticate::verify_backend(context, request).await?;
        backend.map(Self::App).ok_or(Error::NotSignedIn)
    }

    fn find_return(&self, context: &WebContext, next: Option<&str>) -> Result<AppReturn> {
        let app = self.actor().backend().map(|backend| backend.name.as_str());
        find_app_return(context, app, next.unwrap_or_default())
    }

    fn actor(&self) -> Actor<'_> {
        match self {
            Self::Token(owner) => Actor::Token(owner),
            Self::App(backend) => Actor::App(backend),
        }
    }
}

async fn show_to_app(context: &WebContext, actor: Actor<'_>, id: &str) -> Result<HttpResponse> {
    let administration = &context.identity.administration;
    let account = administration.look_up_account(actor, id).await?;
    response::json(StatusCode::OK, &ManagedUserBody::of(&account))
}

/// Lists accounts by email address, with pagination.
#[utoipa::path(get, path = "/api/v1/users", tag = "admin", operation_id = "listUsers", security(("token" = ["admin"]), ("app" = [])),
    params(
        ("q" = Option<String>, Query, description = "a part of the address or username to search for"),
        ("view" = Option<String>, Query, description = "only one kind of account: `waiting`, `no-factor`, `cannot-sign-in`, `away`, `expiring`, `disabled`, `admins` or `new`"),
        ("role" = Option<String>, Query, description = "only people with this role: `admin`, `support`, `auditor` or `any`"),
        ("group" = Option<String>, Query, description = "only members of any of these groups, separated by commas"),
        ("no_sign_in_since" = Option<String>, Query, description = "only people who have not signed in since a date such as `2026-01-31`, or for days such as `90d`"),
        ("after" = Option<String>, Query, description = "`next` of the page before"),
    ),
    responses(
        (status = 200, description = "a page of accounts", body = UserPageBody),
        (status = 400, description = "a filter is malformed"),
    ))]
pub async fn list(context: &WebContext, request: &Request) -> Result<HttpResponse> {
    let caller = Caller::authenticate(context, request).await?;
    let queries = request.parse_query()?;
    let part = queries.text("q")?;
    let filter = PeopleFilter::from_parameters(|name| queries.text(name))?;
    let after = queries.text("after")?;
    let actor = caller.actor();
    let found = context
        .identity
        .administration
        .search_accounts(actor, filter, part, after, limits::API_PAGE_ACCOUNTS)
        .await?;
    let users = found.users.iter().map(ManagedUserBody::of).collect();
    response::json(
        StatusCode::OK,
        &UserPageBody {
            users,
            next: found.next_after.as_deref(),
        },
    )
}

/// Shows an account, how its user signs in, and where.
#[utoipa::path(get, path = "/api/v1/users/{id}", tag = "admin", operation_id = "getUser", security(("token" = ["admin"]), ("app" = [])),
    params(("id" = String, Path, description = "the id, the email address or the username")),
    responses(
        (status = 200, description = "the account", body = UserDetailsBody),
        (status = 404, description = "there is no such account"),
        (status = 409, description = "this is the id of one account and the address of another"),
    ))]
pub async fn show(context: &WebContext, request: &Request) -> Result<HttpResponse> {
    let caller = Caller::authenticate(context, request).await?;
    let actor = caller.actor();
    let id = context
        .identity
        .administration
        .find_account_id(actor, request.param("id"))
        .await?;
    if actor.backend().is_some() {
        return show_to_app(context, actor, &id).await;
    }
    let identity = &context.identity;
    let mut overview = identity.administration.show_account(actor, &id).await?;
    if overview.account.disabled {
        overview.account.open_apps = identity.open_apps.find_open_apps(&[id]).await;
    }
    response::json(StatusCode::OK, &UserDetailsBody::of(&overview, None))
}

/// Changes an account.
///
/// `approve` lets the user open services behind a proxy, and `verify` also confirms the email
/// address. `disable` revokes all sessions and tokens; `enable` allows sign-in again, and removes
/// the expiry date. `make-admin`, `make-support` and `make-auditor` replace the user's role.
/// `remove-role` removes any role, and `remove-admin` only that of an admin. A user who loses a
/// role is signed out, and the
/// invitations and password links that they issued are revoked. `end-sessions` revokes all
/// sessions, and `reset-factors` also revokes keys and tokens, and removes passkeys, apps and codes.
/// `recover` emails a link to set a new password; if no mail server is configured, the response contains the link.
///
/// After `disable`, `end-sessions` and `reset-factors`, `open_apps` names the apps in which the user
/// may still be signed in.
///
/// Support can use `approve`, `disable`, `end-sessions`, `reset-factors` and `recover`, for accounts
/// without a role, and never gets a link. An app with `users = "manage"` can use `disable`, `enable`
/// and `end-sessions`, for plain accounts.
#[utoipa::path(post, path = "/api/v1/users/{id}/{action}", tag = "admin", operation_id = "changeUser", security(("token" = ["admin"]), ("app" = [])),
    params(
        ("id" = String, Path, description = "the id, the email address or the username"),
        ("action" = String, Path, description = "one of the names above"),
    ),
    responses(
        (status = 200, description = "the account as it is now", body = UserDetailsBody),
        (status = 204, description = "`disable` has withdrawn the invitation of an email address without an account"),
        (status = 404, description = "there is no such account or action"),
        (status = 409, description = "admins cannot take away their own access; or the account is disabled"),
        (status = 429, description = "too many emails to this address"),
    ))]
pub async fn change(context: &WebContext, request: &Request) -> Result<HttpResponse> {
    let caller = Caller::authenticate(context, request).await?;
    let identity = &context.identity;
    let actor = caller.actor();
    let name = request.param("id");
    let id = match identity.administration.find_account_id(actor, name).await {
        Err(error) if request.param("action") == "disable" => {
            return withdraw_instead(context, actor, name, error).await;
        }
        found => found?,
    };
    let action = Action::parse(request.param("action"))?;
    // first, because the action ends the grants, which show the newest visits
    let open_apps = if warns_of_open_apps(request.param("action")) {
        let ids = std::slice::from_ref(&id);
        identity.open_apps.find_open_apps(ids).await
    } else {
        Vec::new()
    };
    let link = run_action(identity, actor, &id, action).await?;
    if actor.backend().is_some() {
        return show_to_app(context, actor, &id).await;
    }
    let mut overview = identity.administration.show_account(actor, &id).await?;
    overview.account.open_apps = open_apps;
    response::json(
        StatusCode::OK,
        &UserDetailsBody::of(&overview, link.as_ref()),
    )
}

/// Changes the names, the username, the attributes, single groups or the expiry date of an
/// account. What the body does not name stays. Support can change only the first and last name.
/// After an expiry date was set, `open_apps` names the apps in which the user may stay signed in beyond it.
///
/// An app with `users = "manage"` can change the names, the language and editable attributes of plain
/// accounts. A request that changes only its `user_groups` works for every account.
#[utoipa::path(patch, path = "/api/v1/users/{id}", tag = "admin", operation_id = "editUser", security(("token" = ["admin"]), ("app" = [])),
    params(("id" = String, Path, description = "the id, the email address or the username")),
    request_body = UserEditBody,
    responses(
        (status = 200, description = "the account as it is now", body = UserDetailsBody),
        (status = 404, description = "there is no such account"),
        (status = 409, description = "this is the id of one account and the address of another"),
        (status = 422, description = "a field is invalid, or the username is taken"),
    ))]
pub async fn edit(context: &WebContext, request: &Request) -> Result<HttpResponse> {
    let caller = Caller::authenticate(context, request).await?;
    let identity = &context.identity;
    let actor = caller.actor();
    let id = identity
        .administration
        .find_account_id(actor, request.param("id"))
        .await?;
    let body: UserEditBody = request.parse_body()?;
    let edit: UserEdit = body.try_into()?;
    let has_expiry = edit.expiry.is_some();
    identity
        .accounts
        .edit_account_as_admin(actor, &id, edit)
        .await?;
    if actor.backend().is_some() {
        return show_to_app(context, actor, &id).await;
    }
    let mut overview = identity.administration.show_account(actor, &id).await?;
    if has_expiry && overview.account.expires_at.is_some() {
        overview.account.open_apps = identity.open_apps.find_open_apps(&[id]).await;
    }
    response::json(StatusCode::OK, &UserDetailsBody::of(&overview, None))
}

/// Creates an account without a password. Its owner gets an email with a link to set one.
///
/// With an admin's token, the account is approved and its email address is verified. An app needs
/// `users = "manage"`, and its accounts are approved only if `users.auto_approve` is on.
#[utoipa::path(post, path = "/api/v1/users", tag = "admin", operation_id = "createUser", security(("token" = ["admin"]), ("app" = [])),
    request_body = NewUserBody,
    responses(
        (status = 201, description = "the new account", body = CreatedUserBody),
        (status = 409, description = "the email address has an account or an open invitation, or too many emails are queued"),
        (status = 422, description = "a field is invalid, or the username is taken"),
    ))]
pub async fn create(context: &WebContext, request: &Request) -> Result<HttpResponse> {
    let caller = Caller::authenticate(context, request).await?;
    let body: NewUserBody = request.parse_body()?;
    let edit = UserEdit {
        first_name: body.first_name,
        last_name: body.last_name,
        username: body.username,
        attributes: body.attributes,
        add_groups: body.groups,
        language: body.language.map(LanguageEdit::Set),
        ..UserEdit::default()
    };
    let app = caller.find_return(context, body.next.as_deref())?;
    let invites = body.invite.unwrap_or(true);
    let administration = &context.identity.administration;
    let created = administration
        .create_account(caller.actor(), &body.email, edit, invites, &app)
        .await?;
    let answer = CreatedUserBody {
        user: ManagedUserBody::of(&created.account),
        invited: created.is_invited,
    };
    response::json(StatusCode::CREATED, &answer)
}

/// Emails an invitation to the owner of an account that has no way to sign in yet.
///
/// An app needs `users = "manage"`, and can invite only to plain accounts that it has created.
#[utoipa::path(post, path = "/api/v1/users/{id}/invite", tag = "admin", operation_id = "inviteAccountOwner", security(("token" = ["admin"]), ("app" = [])),
    params(("id" = String, Path, description = "the id, the email address or the username")),
    request_body = Option<InviteUserBody>,
    responses(
        (status = 204, description = "the email is queued"),
        (status = 404, description = "there is no such account"),
        (status = 409, description = "the account is in use, disabled or not the app's; an admin's invitation is still valid; or email is off"),
        (status = 422, description = "`next` is invalid"),
        (status = 429, description = "too many emails to this address"),
    ))]
pub async fn invite(context: &WebContext, request: &Request) -> Result<HttpResponse> {
    let caller = Caller::authenticate(context, request).await?;
    let actor = caller.actor();
    let administration = &context.identity.administration;
    let id = administration
        .find_account_id(actor, request.param("id"))
        .await?;
    let body = if request.body.is_empty() {
        InviteUserBody::default()
    } else {
        request.parse_body()?
    };
    let app = caller.find_return(context, body.next.as_deref())?;
    administration.invite_again(actor, &id, &app).await?;
    Ok(response::no_content())
}

/// Deletes an account, and revokes its sessions and tokens.
///
/// An app needs `users = "manage"`, and can delete only plain accounts.
#[utoipa::path(delete, path = "/api/v1/users/{id}", tag = "admin", operation_id = "deleteUser", security(("token" = ["admin"]), ("app" = [])),
    params(("id" = String, Path, description = "the id, the email address or the username")),
    responses(
        (status = 204, description = "the account is deleted, and for an admin the header `Sojourn-Open-Apps` names the apps in which the user may still be signed in, if there are any; or the email address has none, and its invitation is withdrawn"),
        (status = 404, description = "there is no such account"),
        (status = 409, description = "admins cannot delete their own account; or the LDAP directory would add it again"),
    ))]
pub async fn delete(context: &WebContext, request: &Request) -> Result<HttpResponse> {
    let caller = Caller::authenticate(context, request).await?;
    let actor = caller.actor();
    let administration = &context.identity.administration;
    let name = request.param("id");
    let id = match administration.find_account_id(actor, name).await {
        Ok(id) => id,
        Err(error) => return withdraw_instead(context, actor, name, error).await,
    };
    let open_apps = match actor.backend() {
        Some(_) => Vec::new(),
        None => {
            context
                .identity
                .open_apps
                .find_open_apps(std::slice::from_ref(&id))
                .await
        }
    };
    administration
        .change_account_as_admin(actor, &id, AdminAction::Delete)
        .await?;
    let mut response = response::no_content();
    if !open_apps.is_empty() {
        let names = open_apps.join(", ").parse();
        let names = names.map_err(|e| Error::internal("naming the open apps", e))?;
        response.headers_mut().insert("sojourn-open-apps", names);
    }
    Ok(response)
}

/// Withdraws the invitation of an email address that has no account. Otherwise returns the `error` of the lookup.
async fn withdraw_instead(
    context: &WebContext,
    actor: Actor<'_>,
    name: &str,
    error: Error,
) -> Result<HttpResponse> {
    let invitations = &context.identity.invitations;
    // an app must not learn whom admins have invited
    let may_be_invited = matches!(error, Error::NotFound(_)) && actor.backend().is_none();
    if !may_be_invited || !invitations.withdraw_if_invited(actor, name).await? {
        return Err(error);
    }
    Ok(response::no_content())
}

/// An account to create.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewUserBody {
    #[serde(default)]
    #[schema(required = true)]
    pub email: String,
    pub first_name: Option<String>,
    pub last_name: Option<String>,
    /// An app cannot set it.
    pub username: Option<String>,
    #[serde(default)]
    pub attributes: BTreeMap<String, String>,
    #[serde(default)]
    pub groups: Vec<String>,
    /// The language of the account's emails.
    #[schema(example = "de")]
    pub language: Option<String>,
    /// `false`: send no email.
    pub invite: Option<bool>,
    /// Where an app's invitation ends: a path, or a URL at the app's origin. The default is the app's URL.
    pub next: Option<String>,
}

/// An invitation to an existing account.
#[derive(Default, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct InviteUserBody {
    /// Where an app's invitation ends: a path, or a URL at the app's origin. The default is the app's URL.
    pub next: Option<String>,
}

/// A new account.
#[derive(Serialize, ToSchema)]
pub struct CreatedUserBody<'a> {
    #[serde(flatten)]
    pub user: ManagedUserBody<'a>,
    /// Whether the welcome email is queued. Without a mail server, it never is.
    pub invited: bool,
}

/// Changes to an account. An empty text removes a value.
#[derive(Default, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct UserEditBody {
    pub first_name: Option<String>,
    pub last_name: Option<String>,
    pub username: Option<String>,
    pub attributes: BTreeMap<String, String>,
    pub add_groups: Vec<String>,
    pub remove_groups: Vec<String>,
    /// When the account is disabled: an RFC 3339 time, or a date, which means the end of that day in
    /// UTC.
    #[schema(example = "2030-01-31")]
    pub expires_at: Option<String>,
    /// The language of the account's emails.
    #[schema(example = "de")]
    pub language: Option<String>,
}

impl TryFrom<UserEditBody> for UserEdit {
    type Error = Error;

    fn try_from(body: UserEditBody) -> Result<Self> {
        Ok(Self {
            first_name: body.first_name,
            last_name: body.last_name,
            username: body.username,
            attributes: body.attributes,
            add_groups: body.add_groups,
            remove_groups: body.remove_groups,
            expiry: body.expires_at.as_deref().map(parse_expiry).transpose()?,
            language: body.language.map(LanguageEdit::Set),
        })
    }
}

/// An account as admins see it.
#[derive(Serialize, ToSchema)]
pub struct ManagedUserBody<'a> {
    pub id: &'a str,
    pub email: &'a str,
    /// Whether the user or an admin has confirmed that the address belongs to the account.
    pub email_verified: bool,
    /// The username, if there is one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub username: Option<&'a str>,
    #[serde(flatten)]
    #[schema(schema_with = profile_schema)]
    pub profile: &'a Profile,
    pub groups: &'a [String],
    /// The attributes that the user has, if any.
    #[serde(skip_serializing_if = "Attributes::is_empty")]
    #[schema(value_type = BTreeMap<String, String>, required = false)]
    pub attributes: &'a Attributes,
    pub admin: bool,
    /// `support` or `auditor`, if the user has such a role.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub role: Option<&'static str>,
    /// When the account is disabled, if it expires.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(format = DateTime)]
    pub expires_at: Option<String>,
    /// The language of the account's emails, if it is known.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub language: Option<&'a str>,
    /// Whether the user may open services behind a proxy.
    pub approved: bool,
    /// Whether the user cannot sign in.
    pub disabled: bool,
    #[schema(format = DateTime)]
    pub created_at: String,
}

impl<'a> ManagedUserBody<'a> {
    pub fn of(account: &'a AccountView) -> Self {
        Self {
            id: &account.id,
            email: &account.email,
            email_verified: account.verified,
            profile: &account.profile,
            groups: &account.groups,
            username: Some(&*account.username).filter(|name| !name.is_empty()),
            attributes: &account.attributes,
            admin: account.admin,
            role: account.role.map(Role::name),
            expires_at: account.expires_at.map(format_rfc3339),
            language: Some(&*account.language).filter(|tag| !tag.is_empty()),
            approved: account.approved,
            disabled: account.disabled,
            created_at: format_rfc3339(account.created_at),
        }
    }
}

/// A page of accounts, sorted by address.
#[derive(Serialize, ToSchema)]
pub struct UserPageBody<'a> {
    pub users: Vec<ManagedUserBody<'a>>,
    /// The parameter `after` for the next page, if there is one.
    #[schema(required = true)]
    pub next: Option<&'a str>,
}

/// An account with the ways to sign in and the live sessions. An app gets only the account.
#[derive(Serialize, ToSchema)]
pub struct UserDetailsBody<'a> {
    #[serde(flatten)]
    pub user: ManagedUserBody<'a>,
    #[schema(required = false)]
    pub has_password: bool,
    #[schema(required = false)]
    pub factors: Vec<FactorBody<'a>>,
    #[schema(required = false)]
    pub sessions: Vec<ListedBody<'a>>,
    /// The OIDC apps in which the user may stay signed in after their sessions are revoked, because
    /// these apps have no logout URL. Present only if there are any, and only after `disable`,
    /// `end-sessions` and `reset-factors`, or when you get a disabled account.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub open_apps: Option<&'a [String]>,
    /// A new link to set the password. It appears only in this response.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub link: Option<HandoverLinkBody<'a>>,
}

impl<'a> UserDetailsBody<'a> {
    pub fn of(overview: &'a AccountOverview, link: Option<&'a OneTimeLink>) -> Self {
        Self {
            user: ManagedUserBody::of(&overview.account),
            has_password: !overview.account.password_scheme.is_empty(),
            factors: overview.factors.iter().map(FactorBody::of).collect(),
            sessions: overview.sessions.iter().map(ListedBody::of).collect(),
            open_apps: Some(overview.account.open_apps.as_slice()).filter(|it| !it.is_empty()),
            link: link.map(HandoverLinkBody::of),
        }
    }
}

/// A one-time link for the user. Anyone who has it can use it.
#[derive(Serialize, ToSchema)]
pub struct HandoverLinkBody<'a> {
    pub url: &'a str,
    #[schema(format = DateTime)]
    pub expires_at: String,
}

impl<'a> HandoverLinkBody<'a> {
    pub fn of(link: &'a OneTimeLink) -> Self {
        Self {
            url: &link.url,
            expires_at: format_rfc3339(link.expires_at),
        }
    }
}
